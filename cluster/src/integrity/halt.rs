//! A node that cannot follow the Raft log halts: it gives up its lease and leaves Raft, but keeps running.
//!
//! Without a lease it takes only emergency calls, which it routes from its last state. It still answers its peers and
//! the API, so its alert is seen. Nothing changes its data any more.

use std::path::Path;
use std::sync::Arc;

use tandem_state::alerts::{Alert, AlertKind};
use tandem_storage::segment::{SegmentError, replace_file};
use tokio::sync::watch;

use super::failed_entry::FailedEntry;
use crate::node::Node;

/// Holds the reason for a divergence, so that a restart does not end the halt.
const DIVERGED_FILE: &str = "diverged";

/// Why a node has halted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reason {
    /// Its state is not that of the cluster.
    Diverged(String),
    /// This ends with the process, because another release may apply the entry.
    ApplyFailed(FailedEntry),
}

/// Whether this node has halted. The first reason stays.
#[derive(Default)]
pub(crate) struct Halt(watch::Sender<Option<Reason>>);

impl Halt {
    pub(crate) fn begin(&self, reason: Reason) {
        self.0.send_if_modified(|known| known.is_none() && known.replace(reason).is_none());
    }

    pub(crate) fn is_on(&self) -> bool {
        self.0.borrow().is_some()
    }

    /// Resumes the halt of an earlier process.
    pub(crate) fn load(&self, data: &Path) -> Result<(), SegmentError> {
        let path = data.join(DIVERGED_FILE);
        match std::fs::read_to_string(&path) {
            Ok(why) => self.begin(Reason::Diverged(why)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(SegmentError::io(&path, error)),
        }
        Ok(())
    }

    async fn reason(&self) -> Option<Reason> {
        self.0.subscribe().wait_for(Option::is_some).await.ok()?.clone()
    }
}

/// Ends a stored halt, when an operator makes this node's state that of the cluster.
pub(crate) fn forget(data: &Path) -> Result<(), SegmentError> {
    let path = data.join(DIVERGED_FILE);
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(SegmentError::io(&path, error)),
        _ => Ok(()),
    }
}

impl Reason {
    fn alert(&self, node: &str) -> Alert {
        let (kind, what) = match self {
            Reason::Diverged(why) => (AlertKind::StateDiverged, format!("has diverged: {why}")),
            Reason::ApplyFailed(entry) => {
                (AlertKind::ApplyFailed, format!("has stopped applying changes, because {entry}"))
            }
        };
        let message = format!("Node {node} {what}. It takes only emergency calls, and keeps its data.");
        Alert::critical(kind, node, message)
    }
}

/// Waits for a halt, and carries it out.
pub(crate) async fn run(node: Arc<Node>) {
    let Some(reason) = node.shared.halt.reason().await else { return };
    let alert = reason.alert(&node.record.name);
    tracing::error!(alert = alert.kind.name(), "{}", alert.message);
    node.shared.alerts.set("halt", [alert]);
    tokio::join!(store(&node, reason), async {
        node.release_lease().await;
        node.leave_raft().await;
    });
}

async fn store(node: &Node, reason: Reason) {
    let Reason::Diverged(why) = reason else { return };
    let path = node.data.join(DIVERGED_FILE);
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || replace_file(&path, why.as_bytes())).await {
        tracing::error!(%error, "cannot record on disk that this node has diverged: do not restart it");
    }
}
