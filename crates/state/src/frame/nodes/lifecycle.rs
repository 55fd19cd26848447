//! Node start and removal.
//!
//! A higher incarnation proves that the former process is gone. Its lease ends, its connection-oriented bindings are
//! removed, and its calls fail over ([`crate::calls::failover`]). Its UDP bindings stay, because the node's address is
//! unchanged.

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::{HOST_MAX, NAME_MAX, NODES_MAX, check_non_blank_len, invalid};
use crate::event::EventKind;
use crate::ids::*;
use crate::nodes::NodeRecord;
use crate::nodes::lease::commands::on_node_restarted;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::BindingRow;
use crate::tables::State;

impl State {
    pub(crate) fn node_started(&mut self, step: &mut ApplyStep<'_>, node: &NodeRecord) -> Outcome {
        if node.id != step.origin.node || node.incarnation != step.origin.incarnation {
            return Err(invalid("node", reason!(NotAllowed, "only a node itself says that it started")));
        }
        check_node(node)?;
        if node.apply_version < self.apply_version {
            return Err(Refusal::TooOld { in_force: self.apply_version, newest: node.apply_version });
        }
        if let Some(other) =
            self.nodes.records.values().find(|other| other.name == node.name && other.id != node.id)
        {
            return Err(Refusal::Taken {
                what: format!("node name {}", node.name),
                owner: format!("node {}", other.id),
            });
        }
        let known = self.nodes.records.get(&node.id).cloned();
        if known.is_none() && self.nodes.records.len() >= NODES_MAX {
            let limit = u32::try_from(NODES_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "nodes".to_owned(), limit });
        }
        let is_new_incarnation = known.as_ref().is_none_or(|known| known.incarnation < node.incarnation);
        if is_new_incarnation {
            on_node_restarted(self, step, node.id);
        }
        let epoch = self.nodes.records.get(&node.id).map_or(NodeEpoch(1), |known| known.epoch);
        let kept = known.filter(|_| !is_new_incarnation).map(|known| (known.draining, known.drain_reason));
        let (draining, drain_reason) = kept.unwrap_or_default();
        self.nodes.records.insert(node.id, NodeRecord { epoch, draining, drain_reason, ..node.clone() });
        crate::certificates::remove_taken_names(self);
        Ok(Reply::Done)
    }

    pub(crate) fn node_removed(&mut self, step: &mut ApplyStep<'_>, node: NodeId) -> Outcome {
        if !self.nodes.records.contains_key(&node) {
            return Err(invalid("node", reason!(UnknownReference, "no such node")));
        }
        let at = self.nodes.lost_at(step, node);
        let lost = self.registrations.rows_removed_with(&self.common, &self.nodes, node);
        on_node_lost(self, step, node, at, false, &lost);
        // End the calls that still await a takeover: no node can take them.
        self.end_calls(step, node, at);
        self.nodes.remove_addresses(node);
        self.nodes.records.remove(&node);
        self.nodes.leases.remove(&node);
        self.nodes.close_window(node);
        step.event(None, EventKind::NodeRemoved(node));
        Ok(Reply::Done)
    }
}

/// Handles the loss of a node at time `at`: moves its service addresses, moves or ends its calls, and removes the
/// `lost` bindings. `exit_confirmed` means that its process is known to have exited.
pub(crate) fn on_node_lost(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    node: NodeId,
    at: ClusterTime,
    exit_confirmed: bool,
    lost: &[BindingRow],
) {
    state.registrations.shorten_bindings_at(&state.common, &state.nodes, node);
    state.nodes.fail_over_addresses(step, node);
    state.registrations.move_legs_to_other_flows(&state.common, &mut state.calls, &state.nodes, node, lost);
    state.fail_over_calls(step, node, at, exit_confirmed);
    state.registrations.drop_lost(&state.common, step, lost);
}

fn check_node(node: &NodeRecord) -> Result<(), Refusal> {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    for (field, text) in [("node.name", &node.name), ("node.site", &node.site)] {
        check_non_blank_len(field, text, NAME_MAX)?;
        if !text.bytes().all(plain) {
            return Err(invalid(field, reason!(BadName, "may have letters, digits, '.', '_' and '-' only")));
        }
    }
    if let Some(nat) = node.phone_access.as_ref().and_then(|access| access.nat.as_ref()) {
        nat.check()?;
    }
    check_non_blank_len("node.cluster_address", &node.cluster_address, HOST_MAX + 6)?;
    check_non_blank_len("node.sip_advertise", &node.sip_advertise, HOST_MAX)?;
    check_non_blank_len("node.api_url", &node.api_url, 2 * HOST_MAX)?;
    check_non_blank_len("node.version", &node.version, NAME_MAX)
}

#[cfg(test)]
mod tests {
    use crate::command::{Command, Proposal};
    use crate::fixture::*;
    use crate::*;

    fn restarted(id: u64, incarnation: u64) -> Proposal {
        let mut node = node(id);
        node.incarnation = Incarnation(incarnation);
        let mut proposal = propose(id, 1, Command::NodeStarted { node });
        proposal.origin.incarnation = Incarnation(incarnation);
        proposal
    }

    #[test]
    fn a_node_that_starts_has_epoch_one_and_is_announced_with_its_first_lease() {
        let mut state = State::default();
        let mut announced = node(1);
        announced.epoch = NodeEpoch(7);
        let applied = run(&mut state, propose(1, 1, Command::NodeStarted { node: announced }));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
        assert_eq!((&state.nodes.records[&NodeId(1)], applied.events.len()), (&node(1), 0));
        let applied = run(&mut state, propose(1, 0, renew(1, 1)));
        assert_eq!(applied.events[0].kind, EventKind::NodeUp(Box::new(node(1))));
        assert_eq!(applied.events.len(), 1);
    }

    #[test]
    fn a_repeated_announcement_replaces_the_record_without_an_event() {
        let mut state = started();
        run(&mut state, propose(1, 80, create_call(1)));
        let mut again = node(1);
        again.version = "0.2.0".into();
        let applied = run(&mut state, propose(1, 90, Command::NodeStarted { node: again }));
        assert_eq!(applied.events, []);
        assert_eq!(
            (state.nodes.records[&NodeId(1)].version.as_str(), state.calls.active().len()),
            ("0.2.0", 1)
        );
    }

    #[test]
    fn a_higher_incarnation_ends_the_calls_and_connections_of_the_former_one() {
        let mut state = started();
        run(&mut state, propose(1, 80, bind("101", 1)));
        run(&mut state, propose(1, 81, bind_tcp("102", 1)));
        run(&mut state, propose(1, 82, create_call(1)));
        run(&mut state, propose(2, 80, create_call(2)));
        let applied = run(&mut state, restarted(1, 2));
        let names: Vec<&str> = applied.events.iter().map(|e| e.kind.name()).collect();
        assert_eq!(names, ["node.down", "call.ended", "registration.removed"]);
        let cdrs = cdrs(&applied);
        assert_eq!((cdrs.len(), cdrs[0].cause, cdrs[0].node), (1, Cause::NodeLost, NodeId(1)));
        assert_eq!(state.calls.active().keys().collect::<Vec<_>>(), [&CallId(2)]);
        assert_eq!(
            state.registrations.bindings().values().map(|b| b.spec.number.as_str()).collect::<Vec<_>>(),
            ["101"]
        );
    }

    #[test]
    fn a_lower_incarnation_can_not_start() {
        let mut state = started();
        run(&mut state, restarted(1, 2));
        assert_eq!(run(&mut state, restarted(1, 1)).outcomes, [Err(Refusal::StaleIncarnation)]);
        assert_eq!(state.nodes.records[&NodeId(1)].incarnation, Incarnation(2));
    }

    #[test]
    fn a_release_below_the_active_state_machine_version_cannot_start() {
        let mut state = leased();
        let versioned = |incarnation, apply_version| {
            let mut proposal = restarted(1, incarnation);
            if let Command::NodeStarted { node } = &mut proposal.command {
                node.apply_version = apply_version;
            }
            proposal
        };
        run(&mut state, versioned(3, 3));
        let second = NodeRecord { apply_version: 3, ..node(2) };
        run(&mut state, propose(2, 90, Command::NodeStarted { node: second }));
        assert_eq!(
            run(&mut state, propose(2, 91, Command::RaiseApplyVersion { to: 3 })).outcomes,
            [Ok(Reply::Done)]
        );
        let before = (state.nodes.records.clone(), state.nodes.leases.clone());
        let refused = run(&mut state, versioned(4, 2));
        assert_eq!(refused.outcomes, [Err(Refusal::TooOld { in_force: 3, newest: 2 })]);
        assert_eq!(
            (refused.events, (state.nodes.records.clone(), state.nodes.leases.clone())),
            (vec![], before)
        );
        assert_eq!(run(&mut state, versioned(5, 4)).outcomes, [Ok(Reply::Done)]);
    }

    #[test]
    fn a_name_that_another_node_has_is_refused() {
        let mut state = started();
        let mut twin = node(3);
        twin.name = "n1".into();
        let outcome = run(&mut state, propose(3, 1, Command::NodeStarted { node: twin })).outcomes;
        let owner = "node 0000000000000001".to_owned();
        assert_eq!(outcome, [Err(Refusal::Taken { what: "node name n1".into(), owner })]);
    }

    #[test]
    fn a_node_can_announce_only_itself() {
        let mut state = started();
        let outcome = run(&mut state, propose(1, 90, Command::NodeStarted { node: node(2) })).outcomes;
        assert!(matches!(outcome[0], Err(Refusal::Invalid { .. })));
    }

    #[test]
    fn a_removed_node_loses_its_calls_and_bindings_and_cannot_return() {
        let mut state = started();
        run(&mut state, propose(1, 80, bind("101", 1)));
        run(&mut state, propose(1, 81, create_call(1)));
        let applied = run(&mut state, propose(2, 90, Command::NodeRemoved { node: NodeId(1) }));
        let names: Vec<&str> = applied.events.iter().map(|e| e.kind.name()).collect();
        assert_eq!(names, ["call.ended", "registration.removed", "node.removed"]);
        assert!(state.calls.active().is_empty() && state.registrations.bindings().is_empty());
        assert_eq!(run(&mut state, restarted(1, 9)).outcomes, [Err(Refusal::StaleIncarnation)]);
        let again = run(&mut state, propose(2, 91, Command::NodeRemoved { node: NodeId(1) })).outcomes;
        assert!(matches!(again[0], Err(Refusal::Invalid { .. })));
    }

    #[test]
    fn a_node_may_remove_itself() {
        let mut state = started();
        let remove = propose(1, 90, Command::NodeRemoved { node: NodeId(1) });
        assert_eq!(run(&mut state, remove.clone()).outcomes, [Ok(Reply::Done)]);
        assert_eq!(run(&mut state, remove).outcomes, [Err(Refusal::StaleIncarnation)]);
    }
}
