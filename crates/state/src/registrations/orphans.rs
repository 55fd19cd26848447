//! The bindings of a node that is down. Their exact expiries were lost with it, but none is later than one granted
//! period from now, so their coarse expiries are cut to that.
//!
//! The entry that ends a lease also moves the node's calls, which are silent until it is applied. It therefore shortens
//! only one slice of the table, and each tick shortens another. A node that holds the bindings again expires them itself.

use super::{Binding, BindingRow, Registrations};
use crate::ids::{ClusterTime, NodeId};
use crate::nodes::Nodes;
use crate::tables::slices::slice_of;

impl Registrations {
    /// Shortens the bindings of a node that is being lost, in one slice.
    pub(crate) fn shorten_bindings_at(&mut self, nodes: &Nodes, node: NodeId, now: ClusterTime) {
        self.shorten_slice(nodes, now, |holder| holder == node);
    }

    /// Shortens the bindings of all nodes that are down, in one slice.
    pub(crate) fn shorten_orphans(&mut self, nodes: &Nodes, now: ClusterTime) {
        if self.per_entry.keys().any(|entry| nodes.is_down(nodes.holder_at(*entry))) {
            self.shorten_slice(nodes, now, |holder| nodes.is_down(holder));
        }
    }

    /// A second visit of a binding changes nothing.
    fn shorten_slice(&mut self, nodes: &Nodes, now: ClusterTime, is_lost: impl Fn(NodeId) -> bool) {
        let shortened: Vec<(BindingRow, Binding)> = slice_of(self.bindings.iter(), self.bindings.len(), now)
            .filter(|(_, one)| !one.spec.flow.is_connection() && is_lost(nodes.holder_of(&one.spec.flow)))
            .filter(|(_, one)| one.spec.expiry_without_refresh(now) < one.spec.expires)
            .map(|(row, one)| (row.clone(), one.clone()))
            .collect();
        for (row, mut binding) in shortened {
            binding.spec.expires = binding.spec.expiry_without_refresh(now);
            self.put_binding(row, binding);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Registrations;
    use crate::command::Command;
    use crate::fixture::{bind, end_lease, propose, run_at, started};
    use crate::ids::{ClusterTime, NodeId};
    use crate::tables::slices::SLICE;

    #[test]
    fn a_loss_shortens_one_slice_and_the_following_seconds_shorten_the_others() {
        let (mut state, mut command) = (started().at_version(5), bind("101", 1));
        if let Command::Bind { binding, .. } = &mut command {
            binding.granted_s = 60;
        }
        run_at(&mut state, 1_000, propose(1, 90, command));
        let (row, binding) = state.registrations.bindings.iter().next().unwrap();
        let mut many = Registrations::default();
        for nth in 0..3 * SLICE {
            many.put_binding((row.0, nth.to_string(), row.2.clone()), binding.clone());
        }
        let shortened = |many: &Registrations| {
            many.bindings.values().filter(|one| one.spec.expires <= ClusterTime(70_000)).count()
        };
        many.shorten_orphans(&state.nodes, ClusterTime(1_000));
        assert_eq!(shortened(&many), 0, "the node is up");

        run_at(&mut state, 2_000, propose(2, 0, end_lease(1, 1, 1)));
        many.shorten_bindings_at(&state.nodes, NodeId(1), ClusterTime(2_000));
        assert_eq!(shortened(&many), SLICE);
        many.shorten_orphans(&state.nodes, ClusterTime(3_000));
        many.shorten_orphans(&state.nodes, ClusterTime(4_000));
        assert_eq!(shortened(&many), 3 * SLICE);
        let before = many.clone();
        many.shorten_orphans(&state.nodes, ClusterTime(5_000));
        assert!(many == before);
    }
}
