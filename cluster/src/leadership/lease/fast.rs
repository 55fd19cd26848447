//! Carries the messages of fast detection (decision 0171): beats to this node's two observers, and the question of one
//! observer to the other.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_encoding::encode;
use tandem_state::nodes::lease::{BEAT_MS, Beat, PROMISE_MS, Suspicion};
use tandem_state::{NodeId, NodeRecord, Role};

use super::{Leases, boot_ms};
use crate::node::Node;
use crate::rpc::Method;
use crate::version::read_message;

/// A later answer is worth nothing.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(PROMISE_MS);
/// An expiry waits this long for the election that the silent node's leadership needs. Then it is proposed again.
const ELECTION_WAIT: Duration = Duration::from_millis(300);
const ELECTION_POLL: Duration = Duration::from_millis(2);

impl Leases {
    pub(crate) fn on_beat(&self, holder: NodeId, beat: Beat) {
        self.machines().observer.on_beat(boot_ms(), holder, beat);
    }

    pub(crate) fn is_silent(&self, holder: NodeId) -> bool {
        self.machines().observer.is_silent(boot_ms(), holder)
    }

    fn beat(&self, wanted: Option<[NodeId; 2]>) -> Option<(u64, Beat)> {
        let (mut machines, now_ms) = (self.machines(), boot_ms());
        let beat = machines.holder.beat(now_ms, self.incarnation, wanted);
        // The shorter lease is published before an observer learns of it.
        self.publish_and_wake(&mut machines, now_ms);
        Some((now_ms, beat?))
    }

    fn promised(&self, observer: NodeId, sent_ms: u64) {
        let (mut machines, now_ms) = (self.machines(), boot_ms());
        machines.holder.promised(now_ms, observer, sent_ms);
        self.publish_and_wake(&mut machines, now_ms);
    }

    fn publish_and_wake(&self, machines: &mut super::Machines, now_ms: u64) {
        self.publish(machines);
        if machines.holder.poll_timeout().is_some_and(|due_ms| due_ms <= now_ms) {
            self.wake.notify_one();
        }
    }
}

impl Node {
    /// Two other voters, of which the first can take over at this site. Beats between sites alone would be too late
    /// too often.
    pub(crate) fn wanted_observers(&self) -> Option<[NodeId; 2]> {
        let (view, membership) = (self.shared.view.load(), self.shared.membership.load());
        let voters = membership.membership().voter_ids().map(NodeId);
        let is_up = |id: &NodeId| *id != self.id() && !view.nodes.is_down(*id);
        let mut others: Vec<&NodeRecord> =
            voters.filter(is_up).filter_map(|id| view.nodes.records().get(&id)).collect();
        let is_successor = |other: &NodeRecord| other.site == self.record.site && other.role == Role::Full;
        others.sort_by_key(|other| !is_successor(other));
        let [near, second, ..] = others[..] else { return None };
        is_successor(near).then_some([near.id, second.id])
    }
}

/// Sends this node's beats, if it is set to.
pub(crate) async fn beat(node: Arc<Node>) {
    if !node.timing.has_fast_detection || node.identity.role != Role::Full {
        return;
    }
    loop {
        if let Some((sent_ms, beat)) = node.shared.leases.beat(node.wanted_observers()) {
            for observer in beat.observers {
                tokio::spawn(send_beat(Arc::clone(&node), observer, encode(&beat).into(), sent_ms));
            }
        }
        tokio::time::sleep(Duration::from_millis(BEAT_MS)).await;
    }
}

/// An older release does not answer, so the node never undertakes anything to it.
async fn send_beat(node: Arc<Node>, observer: NodeId, beat: Bytes, sent_ms: u64) {
    if node.peers.call(observer, Method::Beat, beat, ANSWER_TIMEOUT).await.is_ok() {
        node.shared.leases.promised(observer, sent_ms);
    }
}

/// Asks the other observer, and expires the lease if it agrees.
pub(super) async fn examine(node: Arc<Node>, suspicion: Suspicion) {
    let holder = suspicion.lease.node;
    let answer =
        node.peers.call(suspicion.other, Method::IsSilent, encode(&holder).into(), ANSWER_TIMEOUT).await;
    if !answer.is_ok_and(|answer| read_message::<bool>(&answer).unwrap_or(false)) {
        return;
    }
    let Some(lease) = node.shared.leases.machines().observer.confirm(boot_ms(), suspicion) else { return };
    metrics::counter!("tandem_fast_detections_total").increment(1);
    node.report_silent(holder);
    tracing::warn!(node = %holder, epoch = %lease.epoch, "no observer hears a node; declaring it down");
    let expired = async {
        while node.leader_hint() == Some(holder) || node.send_lease(lease.into()).await.is_err() {
            tokio::time::sleep(ELECTION_POLL).await;
        }
    };
    let _ = tokio::time::timeout(ELECTION_WAIT, expired).await;
}
