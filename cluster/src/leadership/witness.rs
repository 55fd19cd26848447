//! A witness that wins an election transfers leadership to a full node, because only full nodes run jobs.
//!
//! A witness must be able to win: after the loss of a site, it may be the only voter with the newest log entries.

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tandem_state::{NodeId, Role};

use crate::leadership::transfer::{CLOCK_SKEW_MAX_MS, RETRY_INTERVAL, can_lead};
use crate::node::Node;

impl Node {
    pub(crate) fn is_witness(&self) -> bool {
        self.record.role == Role::Witness
    }

    /// Whether the state lists this member as a witness.
    pub(crate) fn is_known_witness(&self, id: NodeId) -> bool {
        self.shared.view.load().nodes.records().get(&id).is_some_and(|record| record.role == Role::Witness)
    }

    /// Returns whether a full node has taken over leadership from this witness.
    pub(super) async fn transfer_to_full_node(&self) -> bool {
        let Some(to) = self.full_successor().await.filter(|to| self.has_renewed(*to)) else { return false };
        tracing::info!(%to, "this witness transfers leadership to a full node");
        metrics::counter!("tandem_leader_handovers_total", "why" => "witness").increment(1);
        let transferred = self.transfer_leadership_to(to).await;
        if let Err(refused) = &transferred {
            tracing::warn!(?refused, "the leadership transfer failed");
            // Raft accepts no writes during a transfer, so failing attempts must not follow each other at once.
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        transferred.is_ok()
    }

    /// Whether a node's lease outlasts a transfer. Raft accepts no renewal during an election or a transfer. If one
    /// followed the other at once, all leases would lapse, and the lost leader would be declared down a second later.
    fn has_renewed(&self, id: NodeId) -> bool {
        let lease_ms = self.shared.view.load().nodes.leases().get(&id).map_or(0, |lease| lease.lease_ms);
        self.shared.leases.remaining_ms(id).is_none_or(|remaining_ms| remaining_ms > lease_ms / 2)
    }

    /// A healthy full voter that would keep leadership. The first one to answer is chosen if its clock agrees with this
    /// node's, so that a lost site does not delay the transfer.
    async fn full_successor(&self) -> Option<NodeId> {
        let others = self.voters().filter(|id| *id != self.id());
        let mut probes: FuturesUnordered<_> =
            others.map(|id| async move { (id, self.probe(id).await) }).collect();
        let (mut measured, mut candidates) = (Vec::new(), Vec::new());
        while let Some((id, probe)) = probes.next().await {
            let Some(probe) = probe else { continue };
            if can_lead(&probe) && !self.is_known_witness(id) {
                if probe.ahead_ms.unsigned_abs() <= CLOCK_SKEW_MAX_MS {
                    return Some(id);
                }
                candidates.push(id);
            }
            measured.push((id, probe));
        }
        let skewed = self.skewed_clocks(&measured);
        candidates.into_iter().find(|id| !skewed.contains_key(id))
    }
}
