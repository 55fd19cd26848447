//! Two histories never join.
//!
//! Raft assumes that no disk goes back in time. If a quorum's disks do, it commits other entries at the same positions.
//! The handshake refuses such a node ([`crate::membership::newest_seen`]), and this module has the two other defences:
//! what the refused node does, and the check of a leader's entries against those that this node has applied.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use openraft::raft::AppendEntriesRequest;
use tandem_state::NodeId;
use tandem_state::alerts::{Alert, AlertKind};
use tokio::sync::watch;

use super::halt::Reason;
use crate::node::Node;
use crate::raft::Types;
use crate::rpc::handshake::Refused;

/// How often the refusals are compared with the membership, from which an operator may remove the refusing node.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The peers that refuse this node as removed or as an older copy.
#[derive(Default)]
pub(crate) struct Refusals {
    by_peer: watch::Sender<BTreeMap<NodeId, Refused>>,
    /// The reason, once this node has to exit.
    fatal: watch::Sender<Option<String>>,
}

impl Refusals {
    pub(crate) fn refused_by(&self, peer: NodeId, why: &Refused) {
        self.by_peer.send_if_modified(|all| all.insert(peer, why.clone()).as_ref() != Some(why));
    }

    pub(crate) fn accepted_by(&self, peer: NodeId) {
        self.by_peer.send_if_modified(|all| all.remove(&peer).is_some());
    }

    pub(crate) fn is_refused(&self) -> bool {
        !self.by_peer.borrow().is_empty()
    }

    pub(crate) fn exit(&self, why: String) {
        self.fatal.send_replace(Some(why));
    }

    /// Resolves with the reason when this node has to exit.
    pub(crate) async fn fatal(&self) -> String {
        let why = self.fatal.subscribe().wait_for(Option::is_some).await.ok().and_then(|why| why.clone());
        why.unwrap_or_default()
    }
}

/// Acts on the peers' refusals.
///
/// A refused node exits and stays out, so that nothing is lost. But if it has already formed a quorum with others, both
/// histories have facts that the other lacks. Its exit would then only stop the calls, so it goes on and raises an alert.
pub(crate) async fn follow_refusals(node: Arc<Node>) {
    let mut by_peer = node.refusals.by_peer.subscribe();
    // A peer must get the chance to refuse this node before the first election.
    node.others().into_iter().for_each(|peer| node.peers.keep_connected(peer));
    loop {
        let refusals = by_peer.borrow_and_update().clone();
        if let Some(why) = fatal_refusal(&node, &refusals) {
            if !matches!(why, Refused::Removed(_)) {
                node.starts.note_refusal(why.to_string());
            }
            node.refusals.exit(why.to_string());
            return node.leave_raft().await;
        }
        node.shared.alerts.set("refusals", alerts(&node, &refusals));
        let _ = tokio::time::timeout(POLL_INTERVAL, by_peer.changed()).await;
    }
}

fn fatal_refusal<'a>(node: &Node, refusals: &'a BTreeMap<NodeId, Refused>) -> Option<&'a Refused> {
    let first = refusals.values().next()?;
    let membership = node.shared.membership.load();
    let accepting = membership.membership().voter_ids().filter(|id| !refusals.contains_key(&NodeId(*id)));
    let has_quorum = accepting.count() >= node.quorum_size();
    let is_fatal = |why: &&Refused| !node.starts.has_served_since(why);
    refusals.values().find(is_fatal).or((!has_quorum).then_some(first))
}

fn alerts(node: &Node, refusals: &BTreeMap<NodeId, Refused>) -> Vec<Alert> {
    let (view, members, own) = (node.shared.view.load(), node.others(), &node.record.name);
    let alert = |peer: &NodeId| {
        let peer = node.name_of(&view, *peer);
        let message = format!(
            "Node {peer} has the newest changes, and refuses node {own}, which runs on an older copy of its disk. \
             Changes that only {peer} has, such as payments, are missing from the cluster."
        );
        Alert::critical(AlertKind::StateDiverged, &peer, message)
    };
    refusals.keys().filter(|peer| members.contains(peer)).map(alert).collect()
}

impl Node {
    /// Halts this node if the leader has another entry where this node has applied one. Raft would overwrite it.
    pub(crate) fn check_history(&self, request: &AppendEntriesRequest<Types>) -> Result<(), String> {
        let applied = *self.shared.applied.borrow();
        let ids = request.prev_log_id.into_iter().chain(request.entries.iter().map(|entry| entry.log_id));
        if let Some(position) = self.log.contradiction(request.vote, ids, applied) {
            let why = format!(
                "the leader has another entry at position {position} of the Raft log, because a node was started \
                 from an older copy of its disk"
            );
            self.shared.halt.begin(Reason::Diverged(why));
        }
        if self.shared.halt.is_on() { Err("the node has halted".to_owned()) } else { Ok(()) }
    }
}
