//! The CDRs of emergency calls that began without a quorum. The node [stores them](crate::alerts::memory), so that they
//! outlast its process.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, Principal, RefusedCall};

use crate::node::Node;

const RETRY: Duration = Duration::from_secs(1);

/// The CDRs of this node's emergency calls that the Raft log lacks.
#[derive(Debug, Default)]
pub struct EmergencyCdrs(Mutex<Cdrs>);

#[derive(Debug, Default)]
struct Cdrs {
    /// Their calls' machines propose these.
    running: Vec<RefusedCall>,
    /// An earlier process has left these.
    orphans: Vec<RefusedCall>,
}

impl EmergencyCdrs {
    fn cdrs(&self) -> MutexGuard<'_, Cdrs> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the CDRs of the calls that have a machine.
    pub fn set_running(&self, cdrs: Vec<RefusedCall>) {
        self.cdrs().running = cdrs;
    }

    pub(crate) fn recall(&self, cdrs: Vec<RefusedCall>) {
        self.cdrs().orphans = cdrs;
    }

    pub(crate) fn all(&self) -> Vec<RefusedCall> {
        let cdrs = self.cdrs();
        [cdrs.orphans.as_slice(), &cdrs.running].concat()
    }

    fn last_orphan(&self) -> Option<RefusedCall> {
        self.cdrs().orphans.last().cloned()
    }
}

/// Commits the CDRs that an earlier process has left.
pub(crate) async fn commit_orphans(node: Arc<Node>) {
    let cdrs = &node.shared.emergency_cdrs;
    while let Some(refused) = cdrs.last_orphan() {
        // With a lease, this node has applied all that its earlier process can have proposed.
        match node.lease().holds() && is_settled(&node, refused).await {
            true => drop(cdrs.cdrs().orphans.pop()),
            false => tokio::time::sleep(RETRY).await,
        }
    }
}

/// Proposes the CDR, unless the cluster knows its call.
async fn is_settled(node: &Arc<Node>, refused: RefusedCall) -> bool {
    let (view, archive, call) = (node.shared.view.load_full(), node.archive.clone(), refused.id);
    if view.calls.active().contains_key(&call) || view.tenant(refused.tenant).is_none() {
        return true;
    }
    let Ok(Ok(archived)) = tokio::task::spawn_blocking(move || archive.cdrs_of_call(call)).await else {
        return false;
    };
    if !archived.is_empty() {
        return true;
    }
    // A proposal with an unknown outcome is repeated under its key. One of an earlier epoch can no longer be applied.
    let node_epoch = node.epoch();
    let key =
        IdempotencyKey { key: format!("\u{1}emergency call {call} {}", node_epoch.0), body_hash: [0; 32] };
    let command = Command::RefuseCall { node_epoch, refused };
    node.propose(Principal::Node(node.id()), Some(key), command).await.is_ok_and(|done| done.outcome.is_ok())
}
