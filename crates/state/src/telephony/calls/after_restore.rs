//! Holds scheduled calls back after a restore. The new cluster has no registrations, so a call that is placed at once
//! would fail, and use up a try.
//!
//! A held call has its `dispatched_at` in the future, at the end of its wait.

use crate::config::{ScheduledCall, ScheduledTarget};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// The longest registration that a node grants. Every phone has sent a REGISTER by then.
const WAIT_MS: u64 = 3_600_000;

/// Holds the calls whose phone was registered in `backup`. `now` is the time of the restore.
pub fn hold_scheduled_calls(state: &mut State, backup: &State, now: ClusterTime) {
    let until = now.max(state.time).plus_ms(WAIT_MS);
    let held =
        select(state.config().appointments.iter().map(|((tenant, _), one)| (*tenant, one)), |tenant, one| {
            one.due_at().is_some_and(|at| at < until) && has_phone(backup, tenant, one)
        });
    for (tenant, one) in held {
        state.common.put_resource(tenant, ScheduledCall { dispatched_at: Some(until), ..one });
    }
}

/// Ends the wait of the calls whose phone has registered.
pub(super) fn release_scheduled_calls(state: &mut State, now: ClusterTime) {
    let held = state.index().dispatched_calls.range((now.plus_ms(1), TenantId(0), String::new())..);
    let held = held.filter_map(|((_, tenant, id), ())| Some((*tenant, state.find(*tenant, id)?)));
    let released = select(held, |tenant, one| has_phone(state, tenant, one));
    for (tenant, one) in released {
        state.common.put_resource(tenant, ScheduledCall { dispatched_at: None, ..one });
    }
}

/// A queue callback is left out, because it waits for an agent's phone anyway.
fn select<'a>(
    all: impl Iterator<Item = (TenantId, &'a ScheduledCall)>,
    is_wanted: impl Fn(TenantId, &ScheduledCall) -> bool,
) -> Vec<(TenantId, ScheduledCall)> {
    let wanted =
        all.filter(|(tenant, one)| one.call.is_none() && one.callback.is_none() && is_wanted(*tenant, one));
    wanted.map(|(tenant, one)| (tenant, one.clone())).collect()
}

/// Whether the first extension that the call rings is registered.
fn has_phone(state: &State, tenant: TenantId, one: &ScheduledCall) -> bool {
    let number = match &one.to {
        ScheduledTarget::Number(to) if state.extension(tenant, &one.calls).is_none() => to,
        _ => &one.calls,
    };
    state.registrations.bindings_of(tenant, number).next().is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::ConfigChange;
    use crate::fixture::*;
    use crate::{Command, EventKind};

    /// The IDs of the calls that a tick dispatches.
    fn tick(state: &mut State, now: u64) -> Vec<String> {
        let proposal = propose(1, 100 + state.position, Command::Tick);
        let applied = run_at(state, now, proposal);
        let due = applied.events.into_iter().filter_map(|event| match event.kind {
            EventKind::ScheduledCallDue { id, .. } => Some(id),
            _ => None,
        });
        due.collect()
    }

    #[test]
    fn an_overdue_call_waits_for_its_phone_for_at_most_an_hour() {
        let (mut state, mut backup) = (started().at_version(5), started());
        run(&mut backup, propose(1, 80, bind("101", 1)));
        run(&mut backup, propose(1, 81, bind("102", 1)));
        let call = |id: &str, calls: &str| {
            let (id, calls, by) = (id.into(), calls.into(), "101".into());
            ConfigChange::put("acme", ScheduledCall { id, calls, by, ..ScheduledCall::default() })
        };
        let calls = vec![call("back", "101"), call("gone", "102"), call("pstn", "+442079460000")];
        assert!(run(&mut state, propose(1, 80, configure(calls))).outcomes[0].is_ok());

        hold_scheduled_calls(&mut state, &backup, ClusterTime(50_000));
        assert_eq!(tick(&mut state, 60_000), ["pstn"]);
        run_at(&mut state, 60_500, propose(1, 90, bind("101", 1)));
        assert_eq!(tick(&mut state, 61_000), ["back"]);
        assert!(!tick(&mut state, 50_000 + WAIT_MS).contains(&"gone".to_owned()));
        assert!(tick(&mut state, 61_000 + WAIT_MS).contains(&"gone".to_owned()));
    }
}
