//! The bindings whose connection was lost with its node. Nothing is routed over them while that node is down.
//!
//! The entry that ends a lease also moves the node's calls, which are silent until it is applied. It therefore removes
//! only the bindings of those calls and a few others. Ticks remove the rest, and at the latest the node's next lease.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::{BindingRow, NewBinding, Registrations, UnbindReason, legacy};
use crate::apply::ApplyStep;
use crate::calls::Calls;
use crate::config::Common;
use crate::ids::{ClusterTime, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::tables::slices::{FAILOVER_SLICE, SLICE};

const ALL: RangeInclusive<u64> = 0..=u64::MAX;

impl Registrations {
    /// The rows that the end of a node's lease removes, in key order.
    pub(crate) fn rows_lost_with(&self, common: &Common, calls: &Calls, node: NodeId) -> Vec<BindingRow> {
        let most = if legacy::handles_all_bindings_at_failover(common) { usize::MAX } else { FAILOVER_SLICE };
        let mut rows: BTreeSet<BindingRow> = self.rows_on(node, ALL).take(most).collect();
        let flows = calls.legs().values().map(|leg| &leg.flow);
        let numbers =
            flows.filter(|flow| flow.node == node && flow.is_connection()).map(|flow| flow.connection);
        // A proxy's connection has many bindings, but its legs follow none of them to another flow.
        let first_few = |number| self.rows_on(node, number..=number).take(FAILOVER_SLICE);
        rows.extend(BTreeSet::from_iter(numbers).into_iter().flat_map(first_few));
        rows.into_iter().collect()
    }

    /// The rows that the removal of a node removes. Other nodes go on sending to its UDP phones, as while it was down.
    /// A cluster that has lost all its nodes is a restored one, and keeps no binding.
    pub(crate) fn rows_removed_with(&self, common: &Common, nodes: &Nodes, node: NodeId) -> Vec<BindingRow> {
        if legacy::removes_udp_bindings_with_node(common) {
            return self.rows_where(|flow| flow.node == node);
        }
        let is_last = nodes.records().keys().all(|other| *other == node);
        self.rows_where(|flow| is_last || (flow.node == node && flow.is_connection()))
    }

    /// Removes a slice of the bindings of the nodes that are down.
    pub(crate) fn drop_lost_slice(&mut self, common: &Common, nodes: &Nodes, step: &mut ApplyStep<'_>) {
        if legacy::handles_all_bindings_at_failover(common) {
            return;
        }
        let down = nodes.records().keys().filter(|node| nodes.is_down(**node));
        let rows: Vec<_> = down.flat_map(|node| self.rows_on(*node, ALL)).take(SLICE).collect();
        self.drop_lost(common, step, &rows);
    }

    /// Removes the bindings that are left when their node returns, because they would then count as reachable.
    pub(crate) fn drop_lost_at(&mut self, common: &Common, step: &mut ApplyStep<'_>, node: NodeId) {
        if !legacy::handles_all_bindings_at_failover(common) {
            let rows = Vec::from_iter(self.rows_on(node, ALL));
            self.drop_lost(common, step, &rows);
        }
    }

    /// Removes the other lost bindings of an extension that registers, so that they use up none of its limits.
    pub(super) fn drop_lost_beside(
        &mut self,
        common: &Common,
        nodes: &Nodes,
        step: &mut ApplyStep<'_>,
        new: &NewBinding,
    ) {
        if legacy::handles_all_bindings_at_failover(common) {
            return;
        }
        let others =
            self.bindings_of(new.tenant, &new.number).map(|one| &one.spec).filter(|one| one.key != new.key);
        let lost = others.filter(|one| one.flow.is_connection() && nodes.is_down(one.flow.node));
        let rows = Vec::from_iter(lost.map(|one| (one.tenant, one.number.clone(), one.key.clone())));
        self.drop_lost(common, step, &rows);
    }

    pub(crate) fn drop_lost(&mut self, common: &Common, step: &mut ApplyStep<'_>, rows: &[BindingRow]) {
        for row in rows {
            let is_pbx = common.extension(row.0, &row.1).is_some_and(|extension| extension.pbx.is_some());
            if let Some(lost) =
                self.bindings.get(row).filter(|_| is_pbx && !legacy::forgets_lost_pbxs(common))
            {
                self.lost_pbxs.insert((row.0, row.1.clone()), lost.spec.clone());
            }
            self.drop_binding(step, row, UnbindReason::ConnectionLost);
        }
    }

    /// The binding that a PBX has lost with a node, while it would have lasted. A PBX may not notice the loss before
    /// its next refresh, but it listens at its Contact.
    pub fn lost_pbx(
        &self,
        nodes: &Nodes,
        tenant: TenantId,
        number: &str,
        now: ClusterTime,
    ) -> Option<&NewBinding> {
        let mut bound = self.bindings_of(tenant, number).map(|binding| &binding.spec);
        let lost = bound.find(|one| one.flow.is_connection() && nodes.is_down(one.flow.node));
        lost.or_else(|| self.lost_pbxs.get(&(tenant, number.to_owned())).filter(|one| one.expires > now))
    }

    pub(super) fn forget_lost_pbx(&mut self, tenant: TenantId, number: &str) {
        if !self.lost_pbxs.is_empty() {
            self.lost_pbxs.remove(&(tenant, number.to_owned()));
        }
    }

    /// The rows of the bindings on these connections of a node.
    fn rows_on(&self, node: NodeId, numbers: RangeInclusive<u64>) -> impl Iterator<Item = BindingRow> {
        let from = (node, *numbers.start(), None);
        let found = self.connected.range(from..).map(|(key, ())| key);
        found
            .take_while(move |(at, number, _)| *at == node && numbers.contains(number))
            .filter_map(|(.., binding)| Some(binding.as_ref()?.row()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Command;
    use crate::event::EventKind;
    use crate::fixture::*;
    use crate::registrations::{Binding, BindingKey, Transport};
    use crate::tables::{NEWEST_APPLY_VERSION, State};
    use crate::{Applied, CallChange, Revision};

    const PHONES: usize = FAILOVER_SLICE + SLICE + 50;

    /// Each phone has an extension of its own, from 1000 on, and the connection of that number at node 1.
    fn with_phones(version: u16) -> State {
        let mut state = started().at_version(version);
        for number in (1_000..).take(PHONES) {
            let Command::Bind { binding: mut spec, .. } = bind_tcp(&number.to_string(), 1) else { panic!() };
            spec.flow.connection = number;
            state.common.put_resource(spec.tenant, extension(&spec.number));
            state.registrations.put_binding(Binding { spec, revision: Revision(1), since: state.time });
        }
        state
    }

    fn removed(applied: &Applied) -> Vec<&str> {
        let numbers = applied.events.iter().filter_map(|event| match &event.kind {
            EventKind::RegistrationRemoved(one, UnbindReason::ConnectionLost) => {
                Some(one.spec.number.as_str())
            }
            _ => None,
        });
        numbers.collect()
    }

    fn lose_node(state: &mut State) -> Applied {
        run(state, propose(2, 0, end_lease(1, 1, 1)))
    }

    #[test]
    fn a_failover_removes_the_bindings_of_calls_and_a_slice_and_ticks_remove_the_rest() {
        let mut state = with_phones(NEWEST_APPLY_VERSION);
        let mut leg = leg(7, 2);
        (leg.flow.transport, leg.flow.connection) = (Transport::Tcp, 3_000);
        let change = CallChange { attempts: vec![attempt(1)], legs: vec![leg], ..CallChange::default() };
        assert!(run(&mut state, propose(2, 80, create_call_with(2, change))).outcomes[0].is_ok());
        assert_eq!(removed(&run(&mut state, propose(2, 81, Command::Tick))).len(), 0, "the node is up");

        let failover = lose_node(&mut state);
        assert_eq!(
            (removed(&failover).len(), removed(&failover).last()),
            (FAILOVER_SLICE + 1, Some(&"3000"))
        );
        let ticks = [82, 83, 84].map(|seq| removed(&run(&mut state, propose(2, seq, Command::Tick))).len());
        assert_eq!((ticks, state.registrations.bindings().len()), ([SLICE, 49, 0], 0));
    }

    #[test]
    fn a_node_returns_without_its_former_connections() {
        let mut state = with_phones(NEWEST_APPLY_VERSION);
        lose_node(&mut state);
        let returned = run(&mut state, propose(1, 0, renew(2, 2)));
        assert_eq!(
            (removed(&returned).len(), state.registrations.bindings().len()),
            (PHONES - FAILOVER_SLICE, 0)
        );
        assert!(!state.nodes.is_down(NodeId(1)));
    }

    #[test]
    fn a_lost_binding_does_not_keep_its_phone_from_registering_at_the_limit() {
        let mut state = with_phones(NEWEST_APPLY_VERSION);
        lose_node(&mut state);
        let limit = u32::try_from(PHONES - FAILOVER_SLICE).ok();
        run(&mut state, propose(2, 80, configure(vec![limited("acme", None, limit)]))).outcomes[0]
            .clone()
            .unwrap();
        let mut command = bind_tcp("3000", 1);
        if let Command::Bind { binding, .. } = &mut command {
            (binding.key, binding.flow) = (BindingKey::Contact("sip:new".into()), flow(2, Transport::Tcp));
        }
        let applied = run(&mut state, propose(2, 81, command));
        assert_eq!((applied.outcomes[0].is_ok(), removed(&applied)), (true, vec!["3000"]));
    }

    #[test]
    fn version_5_removes_all_at_the_failover_in_key_order() {
        let applied = lose_node(&mut with_phones(5));
        assert!(removed(&applied).len() == PHONES && removed(&applied).is_sorted());
    }

    #[test]
    fn a_removed_nodes_udp_phones_stay_registered_until_they_expire() {
        let after_removal = |version| {
            let mut state = started().at_version(version);
            run(&mut state, propose(1, 80, bind("101", 1)));
            run(&mut state, propose(1, 81, bind_tcp("102", 1)));
            run(&mut state, propose(2, 82, Command::NodeRemoved { node: NodeId(1) }));
            state
        };
        let numbers =
            |state: &State| Vec::from_iter(state.registrations.bindings().keys().map(|row| row.1.clone()));
        assert_eq!(numbers(&after_removal(6)), [""; 0]);
        let mut state = after_removal(7);
        assert_eq!(numbers(&state), ["101"]);
        let binding = state.registrations.bindings().values().next().unwrap();
        assert!(!state.nodes.is_flow_up(&binding.spec.flow), "routing sends from another node");
        run_at(&mut state, 10_100_000, propose(2, 83, Command::Tick));
        assert_eq!(numbers(&state), [""; 0]);
    }
}
