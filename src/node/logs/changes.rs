//! Logs each change of the quorum, of this node's leadership and of the members' leases. The changes are sampled, so
//! one that is undone within a second may be missed.

use std::collections::BTreeMap;

use tandem_cluster::Cluster;
use tandem_state::NodeId;

/// The cluster as this node sees it at one moment.
#[derive(Debug, Clone, Default)]
pub(super) struct Sample {
    has_quorum: bool,
    is_leader: bool,
    is_down: BTreeMap<NodeId, bool>,
}

#[derive(Debug, PartialEq, Eq)]
enum Change {
    Quorum(bool),
    Leader(bool),
    Down(NodeId),
    Up(NodeId),
}

impl Sample {
    pub(super) fn of(cluster: &Cluster) -> Sample {
        let (view, has_quorum) = (cluster.view(), cluster.has_quorum());
        let is_down = view.nodes.records().keys().map(|node| (*node, view.nodes.is_down(*node))).collect();
        Sample { has_quorum, is_leader: has_quorum && cluster.is_leader(), is_down }
    }

    pub(super) fn log_changes_since(&self, before: &Sample) {
        for change in self.changes_since(before) {
            match change {
                Change::Quorum(true) => tracing::info!("this node has a quorum"),
                Change::Quorum(false) => tracing::warn!("this node has lost contact with the quorum"),
                Change::Leader(true) => tracing::info!("this node is the leader"),
                Change::Leader(false) => tracing::info!("this node is no longer the leader"),
                Change::Down(node) => tracing::warn!(%node, "a node is down"),
                Change::Up(node) => tracing::info!(%node, "a node is up"),
            }
        }
    }

    /// A new member has no lease at first, which is not reported.
    fn changes_since(&self, before: &Sample) -> Vec<Change> {
        let quorum = (self.has_quorum != before.has_quorum).then_some(Change::Quorum(self.has_quorum));
        let leader = (self.is_leader != before.is_leader).then_some(Change::Leader(self.is_leader));
        let members = self.is_down.iter().filter_map(|(node, is_down)| {
            let change = if *is_down { Change::Down(*node) } else { Change::Up(*node) };
            (before.is_down.get(node)? != is_down).then_some(change)
        });
        quorum.into_iter().chain(leader).chain(members).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_change_of_quorum_leadership_and_leases_is_reported_once() {
        let (one, two) = (NodeId(1), NodeId(2));
        let healthy = Sample { has_quorum: true, is_leader: true, is_down: [(one, false)].into() };
        let lost = Sample { is_down: [(one, true), (two, true)].into(), ..Sample::default() };
        assert_eq!(
            lost.changes_since(&healthy),
            [Change::Quorum(false), Change::Leader(false), Change::Down(one)]
        );
        assert_eq!(
            healthy.changes_since(&lost),
            [Change::Quorum(true), Change::Leader(true), Change::Up(one)]
        );
        assert!(lost.changes_since(&lost).is_empty());
    }
}
