//! Applies `Bind` and `Unbind`: adds, refreshes and removes the bindings of SIP registrations.

use tandem_callflow::reason;

use crate::apply::ApplyStep;
use crate::bounds::*;
use crate::config::Common;
use crate::event::EventKind;
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::registrations::revocation::check_credentials;
use crate::registrations::{Binding, BindingKey, BindingRow, NewBinding, Registrations, UnbindReason};
use crate::tables::State;

impl State {
    pub(crate) fn bind(
        &mut self,
        step: &mut ApplyStep<'_>,
        node_epoch: NodeEpoch,
        requested: &NewBinding,
        replaces: Option<Revision>,
    ) -> Outcome {
        self.nodes.acting_node(step, node_epoch)?;
        if self.nodes.holder_of(&requested.flow) != step.origin.node {
            return Err(invalid("binding.flow.node", reason!(NotAllowed, "is not the proposing node")));
        }
        check_binding(requested)?;
        if requested.expires <= step.now {
            return Err(invalid("binding.expires", reason!(OutOfRange, "is in the past")));
        }
        self.check_extension_exists(requested.tenant, &requested.number)?;
        check_credentials(&self.common, requested)?;

        let row = (requested.tenant, requested.number.clone(), requested.key.clone());
        let former = self.registrations.bindings.get_shared(&row);
        check_binding_order(former.as_deref(), requested, replaces)?;
        if former.is_none() {
            self.registrations.drop_lost_beside(&self.common, &self.nodes, step, requested);
            self.push.check_registration_limit(&self.common, &self.registrations, step, requested)?;
            self.registrations.check_extension_limit(requested)?;
        }
        let spec = NewBinding {
            user_agent: truncate(&requested.user_agent, USER_AGENT_MAX).to_owned(),
            expires: requested.expires.min(step.now.plus_ms(BINDING_KEPT_MS)),
            ..requested.clone()
        };
        let since = former.as_ref().map_or(step.now, |former| former.since);
        let binding = Binding { spec, revision: Revision(step.position), since };
        self.registrations.forget_lost_pbx(row.0, &row.1);
        self.registrations.put_binding(binding.clone());
        self.distribute_calls(step, requested.tenant);
        if former.is_none() {
            crate::queues::presence::follow(self, requested.tenant, [requested.number.as_str()]);
        }
        match former {
            None => step.event(Some(requested.tenant), EventKind::RegistrationAdded(Box::new(binding))),
            Some(former) if is_moved(&former.spec, &binding.spec) => {
                step.event(Some(requested.tenant), EventKind::RegistrationChanged(Box::new(binding)));
            }
            Some(_) => {}
        }
        Ok(Reply::Bound(Revision(step.position)))
    }
}

impl Registrations {
    pub(crate) fn unbind(
        &mut self,
        nodes: &Nodes,
        step: &mut ApplyStep<'_>,
        node_epoch: NodeEpoch,
        row: &BindingRow,
        revision: Revision,
        reason: UnbindReason,
    ) -> Outcome {
        nodes.acting_node(step, node_epoch)?;
        let current = self.bindings.get(row).ok_or(Refusal::NoBinding)?.revision;
        if current != revision {
            return Err(Refusal::StaleRevision { current });
        }
        self.drop_binding(step, row, reason);
        Ok(Reply::Done)
    }

    /// Removes a binding, if it exists, and emits `registration.removed`.
    pub(crate) fn drop_binding(&mut self, step: &mut ApplyStep<'_>, row: &BindingRow, reason: UnbindReason) {
        if let Some(binding) = self.take_binding(row) {
            step.event(Some(row.0), EventKind::RegistrationRemoved(Box::new(binding), reason));
        }
    }

    fn check_extension_limit(&self, requested: &NewBinding) -> Result<(), Refusal> {
        if self.bindings_of(requested.tenant, &requested.number).count() >= BINDINGS_PER_EXTENSION_MAX {
            let limit = u32::try_from(BINDINGS_PER_EXTENSION_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "bindings of one extension".to_owned(), limit });
        }
        Ok(())
    }
}

impl Common {
    pub(crate) fn check_extension_exists(&self, tenant: TenantId, number: &str) -> Result<(), Refusal> {
        if self.tenant(tenant).is_none() {
            return Err(Refusal::NoTenant(tenant.to_string()));
        }
        self.extension(tenant, number).map(drop).ok_or_else(|| Refusal::NoExtension(excerpt(number)))
    }
}

/// Checks the CSeq order (RFC 3261 section 10.3) first, because a retry cannot fix it. Then checks that the
/// proposer saw the latest revision.
fn check_binding_order(
    former: Option<&Binding>,
    requested: &NewBinding,
    replaces: Option<Revision>,
) -> Result<(), Refusal> {
    let Some(former) = former else {
        // The binding to replace has been removed since, so the proposer must re-evaluate the request.
        return if replaces.is_some() { Err(Refusal::NoBinding) } else { Ok(()) };
    };
    if former.spec.call_id == requested.call_id && requested.cseq <= former.spec.cseq {
        return Err(Refusal::OutOfOrder);
    }
    if replaces != Some(former.revision) {
        return Err(Refusal::StaleRevision { current: former.revision });
    }
    Ok(())
}

/// Whether the contact, flow or path changed. A plain refresh emits no event.
fn is_moved(former: &NewBinding, now: &NewBinding) -> bool {
    former.contact != now.contact || former.flow != now.flow || former.path != now.path
}

pub(crate) fn check_binding(requested: &NewBinding) -> Result<(), Refusal> {
    match &requested.key {
        BindingKey::Instance(instance, _) => check_non_blank_len("binding.key", instance, CALL_ID_MAX)?,
        BindingKey::Contact(uri) => check_non_blank_len("binding.key", uri, URI_MAX)?,
    }
    check_non_blank_len("binding.contact", &requested.contact, URI_MAX)?;
    check_non_blank_len("binding.call_id", &requested.call_id, CALL_ID_MAX)?;
    if requested.path.len() > PATH_MAX {
        return Err(invalid("binding.path", reason!(BadList, "has more than {PATH_MAX} entries")));
    }
    for uri in &requested.path {
        check_non_blank_len("binding.path", uri, URI_MAX)?;
    }
    if requested.q_milli > 1000 {
        return Err(invalid("binding.q_milli", reason!(OutOfRange, "is above 1000")));
    }
    Ok(())
}

impl Registrations {
    pub(crate) fn expire_bindings(&mut self, step: &mut ApplyStep<'_>) {
        for _ in 0..EXPIRED_PER_TICK_MAX {
            let Some(((expires, binding), ())) = self.expiries.get_min().cloned() else {
                return;
            };
            if expires > step.now {
                return;
            }
            match self.take_binding(&binding.row()) {
                Some(binding) => {
                    let tenant = binding.spec.tenant;
                    let removed = EventKind::RegistrationRemoved(Box::new(binding), UnbindReason::Expired);
                    step.event(Some(tenant), removed);
                }
                None => drop(self.expiries.remove(&(expires, binding))),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::bounds::*;
    use crate::command::Command;
    use crate::fixture::*;
    use crate::*;

    fn outcome(state: &mut State, seq: u64, command: Command) -> Outcome {
        run(state, propose(1, seq, command)).outcomes.remove(0)
    }

    fn edited(command: Command, edit: impl FnOnce(&mut NewBinding, &mut Option<Revision>)) -> Command {
        let Command::Bind { node_epoch, mut binding, mut replaces } = command else { panic!("not a Bind") };
        edit(&mut binding, &mut replaces);
        Command::Bind { node_epoch, binding, replaces }
    }

    fn unbind(number: &str, revision: u64) -> Command {
        Command::Unbind {
            node_epoch: NodeEpoch(1),
            tenant: TenantId(1),
            number: number.into(),
            key: BindingKey::Contact(format!("sip:{number}@192.0.2.1")),
            revision: Revision(revision),
            reason: UnbindReason::Unregistered,
        }
    }

    #[test]
    fn a_new_binding_gets_the_log_position_as_its_revision() {
        let mut state = started();
        let applied = state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        assert_eq!(applied.outcomes, [Ok(Reply::Bound(Revision(50)))]);
        let binding = state.registrations.bindings_of(TenantId(1), "101").next().unwrap().clone();
        assert_eq!((binding.revision, binding.since), (Revision(50), ClusterTime(2000)));
        assert_eq!(applied.events[0].kind, EventKind::RegistrationAdded(Box::new(binding)));
        assert_eq!(applied.events[0].tenant, Some(TenantId(1)));
        assert_eq!(state.registrations.count_of(TenantId(1)), 1);
    }

    #[test]
    fn a_refresh_keeps_since_and_is_no_event_but_a_new_contact_is() {
        let mut state = started();
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        let refresh = edited(bind("101", 2), |_, replaces| *replaces = Some(Revision(50)));
        let applied = state.apply(51, &batch(3000, vec![propose(1, 91, refresh)]));
        assert_eq!((applied.outcomes, applied.events), (vec![Ok(Reply::Bound(Revision(51)))], vec![]));
        let moved = edited(bind("101", 3), |binding, replaces| {
            binding.contact = "sip:101@192.0.2.9".into();
            *replaces = Some(Revision(51));
        });
        let applied = state.apply(52, &batch(4000, vec![propose(1, 92, moved)]));
        let binding = state.registrations.bindings_of(TenantId(1), "101").next().unwrap().clone();
        assert_eq!(binding.since, ClusterTime(2000));
        assert_eq!(applied.events[0].kind, EventKind::RegistrationChanged(Box::new(binding)));
    }

    #[test]
    fn a_binding_is_listed_under_a_node_only_while_it_has_a_connection_to_it() {
        let mut state = started();
        let mut replaced = None;
        for (cseq, node, transport, counts) in
            [(1, 1, Transport::Tcp, [1, 0]), (2, 2, Transport::Tcp, [0, 1]), (3, 2, Transport::Udp, [0, 0])]
        {
            let command = edited(bind("101", cseq), |binding, replaces| {
                (binding.flow, *replaces) = (flow(node, transport), replaced);
            });
            assert!(run(&mut state, propose(node, 90 + u64::from(cseq), command)).outcomes[0].is_ok());
            replaced = Some(Revision(state.position));
            assert_eq!(
                [1, 2].map(|id| state
                    .registrations
                    .rows_lost_with(&state.common, &state.calls, NodeId(id))
                    .len()),
                counts
            );
        }
    }

    #[test]
    fn a_bind_that_knows_an_older_revision_is_refused_with_the_current_one() {
        let mut state = started();
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        let stale = Err(Refusal::StaleRevision { current: Revision(50) });
        assert_eq!(outcome(&mut state, 91, bind("101", 2)), stale);
        let old = edited(bind("101", 2), |_, replaces| *replaces = Some(Revision(7)));
        assert_eq!(outcome(&mut state, 92, old), stale);
    }

    #[test]
    fn within_one_call_id_a_lower_or_equal_cseq_is_refused_but_another_call_id_is_not() {
        let mut state = started();
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 5))]));
        for cseq in [4, 5] {
            let late = edited(bind("101", cseq), |_, replaces| *replaces = Some(Revision(50)));
            assert_eq!(outcome(&mut state, 91 + u64::from(cseq), late), Err(Refusal::OutOfOrder));
        }
        let rebooted = edited(bind("101", 1), |binding, replaces| {
            binding.call_id = "other".into();
            *replaces = Some(Revision(50));
        });
        assert!(outcome(&mut state, 99, rebooted).is_ok());
    }

    #[test]
    fn a_replace_does_not_recreate_a_removed_binding() {
        let mut state = started();
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        assert_eq!(outcome(&mut state, 91, unbind("101", 50)), Ok(Reply::Done));
        let late = edited(bind("101", 2), |_, replaces| *replaces = Some(Revision(50)));
        assert_eq!(outcome(&mut state, 92, late), Err(Refusal::NoBinding));
    }

    #[test]
    fn an_unbind_of_a_newer_binding_is_refused() {
        let mut state = started();
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        assert_eq!(
            outcome(&mut state, 91, unbind("101", 49)),
            Err(Refusal::StaleRevision { current: Revision(50) })
        );
        assert_eq!(outcome(&mut state, 92, unbind("102", 49)), Err(Refusal::NoBinding));
        let applied = run(&mut state, propose(1, 93, unbind("101", 50)));
        assert_eq!(applied.events[0].kind.name(), "registration.removed");
        assert!(
            state.registrations.bindings.is_empty()
                && state.registrations.per_tenant.is_empty()
                && state.registrations.expiries.is_empty()
        );
    }

    #[test]
    fn the_limit_of_registrations_refuses_a_new_binding_but_not_a_refresh() {
        let mut state = started();
        run(&mut state, propose(1, 80, configure(vec![limited("acme", None, Some(1))])));
        state.apply(50, &batch(2000, vec![propose(1, 90, bind("101", 1))]));
        let applied = run(&mut state, propose(1, 91, bind("102", 1)));
        assert_eq!(applied.outcomes, [Err(Refusal::LimitReached { name: "registrations".into(), limit: 1 })]);
        assert_eq!(applied.events[0].kind, EventKind::LimitHit("registrations".into()));
        let refresh = edited(bind("101", 2), |_, replaces| *replaces = Some(Revision(50)));
        assert!(outcome(&mut state, 92, refresh).is_ok());
    }

    #[test]
    fn one_extension_has_a_bounded_number_of_bindings() {
        let mut state = started();
        for n in 0..=BINDINGS_PER_EXTENSION_MAX {
            let other =
                edited(bind("101", 1), |binding, _| binding.key = BindingKey::Contact(format!("sip:{n}")));
            let expected = n < BINDINGS_PER_EXTENSION_MAX;
            assert_eq!(outcome(&mut state, 100 + n as u64, other).is_ok(), expected);
        }
    }

    #[test]
    fn stale_nodes_and_foreign_flows_are_refused() {
        let mut state = started();
        let Command::Bind { binding, .. } = bind("101", 1) else { panic!("not a Bind") };
        let stale = Command::Bind { node_epoch: NodeEpoch(2), binding, replaces: None };
        assert_eq!(outcome(&mut state, 90, stale), Err(Refusal::StaleNodeEpoch { current: NodeEpoch(1) }));
        let foreign = edited(bind("101", 1), |binding, _| binding.flow.node = NodeId(2));
        assert!(matches!(outcome(&mut state, 91, foreign), Err(Refusal::Invalid { .. })));
        let unknown = run(&mut state, propose(9, 1, bind("101", 1))).outcomes;
        assert_eq!(unknown, [Err(Refusal::StaleNodeEpoch { current: NodeEpoch(0) })]);
    }

    #[test]
    fn values_are_bounded() {
        let mut state = started();
        let edits: [fn(&mut NewBinding); 7] = [
            |b| b.contact = "x".repeat(URI_MAX + 1),
            |b| b.contact.clear(),
            |b| b.key = BindingKey::Contact(String::new()),
            |b| b.path = vec!["sip:p".into(); PATH_MAX + 1],
            |b| b.call_id.clear(),
            |b| b.q_milli = 1001,
            |b| b.expires = ClusterTime(1),
        ];
        for (n, edit) in edits.into_iter().enumerate() {
            let odd = edited(bind("101", 1), |binding, _| edit(binding));
            let refused = outcome(&mut state, 90 + n as u64, odd);
            assert!(matches!(refused, Err(Refusal::Invalid { .. })), "{n}: {refused:?}");
        }
        let long = edited(bind("101", 1), |binding, _| {
            binding.user_agent = "u".repeat(500);
            binding.expires = ClusterTime(u64::MAX);
        });
        assert!(outcome(&mut state, 99, long).is_ok());
        let kept = &state.registrations.bindings.values().next().unwrap().spec;
        assert_eq!(kept.user_agent.len(), USER_AGENT_MAX);
        assert_eq!(kept.expires, state.time.plus_ms(BINDING_KEPT_MS));
    }
}
