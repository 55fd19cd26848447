//! A node that learns of a higher generation of its cluster stays out for good.
//!
//! It stores that first. Then it stops Raft, tells the members of its own generation, which might still form a quorum,
//! and reports to the new generation how far it has got.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::Incarnation;
use tokio::sync::watch;

use super::identity::{Fork, Identity};
use super::lost::Progress;
use super::starts::Starts;
use crate::node::Node;
use crate::raft::log::Log;
use crate::rpc::Method;

const NOTICE_TIMEOUT: Duration = Duration::from_secs(2);

/// This node's generation, and whether a higher one has replaced it.
pub(crate) struct Generation {
    own: (u64, Fork),
    incarnation: Incarnation,
    data: PathBuf,
    log: Log,
    starts: Arc<Starts>,
    higher: watch::Sender<Option<u64>>,
}

/// The stored refusal of a node that a forced quorum has left behind.
pub(crate) fn refusal(higher: u64, own: u64) -> String {
    format!(
        "generation {higher} of this cluster was forced without this node, which is of generation {own}: run `tandem \
         salvage` on its data directory, and only then join the machine as a new node (`tandem runbook quorum-lost`)"
    )
}

impl Generation {
    pub(crate) fn new(
        identity: &Identity,
        incarnation: Incarnation,
        data: &Path,
        log: Log,
        starts: Arc<Starts>,
    ) -> Generation {
        let own = (identity.generation, identity.fork);
        Generation { own, incarnation, data: data.to_owned(), log, starts, higher: watch::Sender::new(None) }
    }

    pub(crate) fn progress(&self) -> Progress {
        let has_journal = crate::survival::has_journal(&self.data);
        Progress { incarnation: self.incarnation, log: self.log.last_entry(), has_journal }
    }

    /// Takes a member's word for its generation. Each forced quorum has a new fork ID, so a higher generation in this
    /// node's own fork is only a damaged `identity.json`.
    pub(crate) fn observe(&self, generation: u64, fork: Option<Fork>) {
        let (own, own_fork) = self.own;
        if generation > own && fork != Some(own_fork) && self.higher.borrow().is_none() {
            self.starts.note_refusal(refusal(generation, own));
            self.higher.send_replace(Some(generation));
        }
    }

    pub(crate) fn is_superseded(&self) -> bool {
        self.higher.borrow().is_some()
    }

    async fn superseded(&self) -> Option<u64> {
        *self.higher.subscribe().wait_for(Option::is_some).await.ok()?
    }
}

/// Waits for a higher generation, and makes the node exit.
pub(crate) async fn leave_when_superseded(node: Arc<Node>) {
    let Some(higher) = node.generation.superseded().await else { return };
    let _goodbye = node.shared.leases.leave();
    node.leave_raft().await;
    // The handshake with a member of the new generation fails, and carries this node's progress.
    let notices = node.others().into_iter().map(|id| {
        let node = &node;
        async move {
            let notice = node.peers.call(id, Method::Superseded, encode(&higher).into(), NOTICE_TIMEOUT);
            let _ = tokio::join!(notice, node.peers.probe_member(id));
        }
    });
    futures_util::future::join_all(notices).await;
    node.refusals.exit(refusal(higher, node.identity.generation));
}
