//! The bindings of a node that is down. Their exact expiries were lost with it, but none is later than one granted
//! period from now, so their coarse expiries are cut to that.
//!
//! The entry that ends a lease also moves the node's calls, which are silent until it is applied. It therefore shortens
//! only one slice of the table, and each tick shortens another. A node that holds the bindings again expires them itself.

use super::{Binding, BindingKey, BindingRow, Registrations, legacy};
use crate::config::Common;
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::tables::slices::{FAILOVER_SLICE, SLICE, slice_of};

impl Registrations {
    /// Shortens the bindings of a node that is being lost, in the first slice.
    pub(crate) fn shorten_bindings_at(&mut self, common: &Common, nodes: &Nodes, node: NodeId) {
        if legacy::handles_all_bindings_at_failover(common) {
            return self.shorten_slice_in_turn(nodes, common.time, |holder| holder == node);
        }
        self.shorten_from((TenantId(0), String::new()), FAILOVER_SLICE, (nodes, node), common.time);
    }

    /// Shortens the bindings of a node that is down, in the next slice.
    pub(crate) fn shorten_orphans(&mut self, common: &Common, nodes: &Nodes) {
        if legacy::handles_all_bindings_at_failover(common) {
            if self.per_entry.keys().any(|entry| nodes.is_down(nodes.holder_at(*entry))) {
                self.shorten_slice_in_turn(nodes, common.time, |holder| nodes.is_down(holder));
            }
        } else if let Some((node, from)) = self.unshortened.get_min().cloned() {
            self.unshortened.remove(&node);
            if nodes.is_down(node) {
                self.shorten_from(from, SLICE, (nodes, node), common.time);
            }
        }
    }

    /// Visits `count` bindings from an extension on, and notes where to go on.
    fn shorten_from(
        &mut self,
        (tenant, number): (TenantId, String),
        count: usize,
        (nodes, node): (&Nodes, NodeId),
        now: ClusterTime,
    ) {
        let table = self.bindings.clone();
        let mut rows = table.range((tenant, number, BindingKey::FIRST)..);
        self.shorten(rows.by_ref().take(count), nodes, now, |holder| holder == node);
        match rows.next() {
            Some(((tenant, number, _), _)) => self.unshortened.insert(node, (*tenant, number.clone())),
            None => self.unshortened.remove(&node),
        };
    }

    fn shorten_slice_in_turn(&mut self, nodes: &Nodes, now: ClusterTime, is_lost: impl Fn(NodeId) -> bool) {
        let table = self.bindings.clone();
        self.shorten(slice_of(table.iter(), table.len(), now), nodes, now, is_lost);
    }

    /// A second visit of a binding changes nothing.
    fn shorten<'a>(
        &mut self,
        rows: impl Iterator<Item = (&'a BindingRow, &'a Binding)>,
        nodes: &Nodes,
        now: ClusterTime,
        is_lost: impl Fn(NodeId) -> bool,
    ) {
        let lost = rows
            .filter(|(_, one)| !one.spec.flow.is_connection() && is_lost(nodes.holder_of(&one.spec.flow)));
        for (_, binding) in lost.filter(|(_, one)| one.spec.expiry_without_refresh(now) < one.spec.expires) {
            let mut binding = binding.clone();
            binding.spec.expires = binding.spec.expiry_without_refresh(now);
            self.put_binding(binding);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::fixture::{bind, end_lease, propose, run_at, started};

    /// How many of three slices of bindings are shortened by a loss, and after each of the following seconds.
    fn shortened_at(version: u16) -> Vec<usize> {
        let (mut state, mut command) = (started().at_version(version), bind("101", 1));
        if let Command::Bind { binding, .. } = &mut command {
            binding.granted_s = 60;
        }
        run_at(&mut state, 1_000, propose(1, 90, command));
        let binding = state.registrations.bindings.values().next().unwrap();
        let mut many = Registrations::default();
        for nth in 0..3 * SLICE {
            let mut binding = binding.clone();
            binding.spec.number = nth.to_string();
            many.put_binding(binding);
        }
        let shortened = |many: &Registrations| {
            many.bindings.values().filter(|one| one.spec.expires <= ClusterTime(70_000)).count()
        };
        many.shorten_orphans(&state.common, &state.nodes);
        assert_eq!(shortened(&many), 0, "the node is up");

        run_at(&mut state, 2_000, propose(2, 0, end_lease(1, 1, 1)));
        many.shorten_bindings_at(&state.common, &state.nodes, NodeId(1));
        let mut counts = vec![shortened(&many)];
        for second in 3..6 {
            state.common.time = ClusterTime(second * 1_000);
            many.shorten_orphans(&state.common, &state.nodes);
            counts.push(shortened(&many));
        }
        assert!(many.unshortened.is_empty());
        counts
    }

    #[test]
    fn a_loss_shortens_one_slice_and_the_following_seconds_shorten_the_others() {
        assert_eq!(shortened_at(5), [SLICE, 2 * SLICE, 3 * SLICE, 3 * SLICE]);
        assert_eq!(
            shortened_at(6),
            [FAILOVER_SLICE, FAILOVER_SLICE + SLICE, FAILOVER_SLICE + 2 * SLICE, 3 * SLICE]
        );
    }
}
