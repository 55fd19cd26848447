//! Moves the running durations and deadlines with a step that an operator has made. Records of the past, and dates of
//! the calendar, stay as they are.

use imbl::OrdMap;
use tandem_encoding::Record;

use crate::archive::Stream;
use crate::calls::Call;
use crate::config::{Resource, Rows};
use crate::ids::ClusterTime;
use crate::registrations::expiry;
use crate::tables::State;
use crate::tenants::PinFailures;

/// `state.time` is the time after the step.
pub(super) fn running_times(state: &mut State, by_ms: i64) {
    calls(state, by_ms);
    leases_and_registrations(state, by_ms);
    state.trunks.health.shift_times(by_ms);
    state.counterparts.errors.shift_times(by_ms);
    state.webhooks.backlogs.shift_times(by_ms);
    state.commerce.work.shift_times(by_ms);
    state.config.appointments.shift_times(by_ms);
    if by_ms < 0 {
        lockouts_and_sessions(state, by_ms);
        accounts(state, by_ms);
    }
}

fn calls(state: &mut State, by_ms: i64) {
    for mut call in state.calls.active().values().cloned().collect::<Vec<Call>>() {
        call.shift_times(by_ms);
        state.put_call(call);
    }
    state.calls.legs.0.shift_times(by_ms);
    state.streams.active.shift_times(by_ms);
    state.queues.agents.shift_times(by_ms);
    // The hour of a callback must not grow. It ends if the time has really passed.
    state.emergency.calls.0.shift_times(by_ms.min(0));
    state.emergency.addresses.shift_times(by_ms.min(0));
}

fn leases_and_registrations(state: &mut State, by_ms: i64) {
    let (nodes, tables) = (&mut state.nodes, &mut state.registrations);
    nodes.leases.shift_times(by_ms);
    nodes.idempotency.shift_times(by_ms);
    let keys = nodes.idempotency.iter();
    nodes.key_expiries =
        keys.map(|((by, key), kept)| ((kept.expires, by.clone(), key.clone()), ())).collect();
    tables.bindings.0.shift_times(by_ms);
    tables.expiries = tables.bindings.iter().map(|(row, one)| (expiry(row, one.spec.expires), ())).collect();
    tables.failures.shift_times(by_ms);
    tables.failing_hosts.shift_times(by_ms);
    state.config.watches.shift_times(by_ms);
}

/// A state that began in the time that is set back must not last until that time comes again.
fn lockouts_and_sessions(state: &mut State, by_ms: i64) {
    let (now, config) = (state.time, &mut state.config);
    let is_ahead = |failures: [PinFailures; 2]| failures.iter().any(|one| one.since > now);
    shift_if(&mut config.tokens, by_ms, |token| token.created > now);
    shift_if(&mut config.extensions, by_ms, |one| is_ahead([one.pin_failures, one.remote_pin_failures]));
    shift_if(&mut config.rooms, by_ms, |one| {
        is_ahead([one.internal_pin_failures, one.external_pin_failures])
    });
}

fn shift_if<T: Resource>(rows: &mut Rows<T>, by_ms: i64, is_shifted: impl Fn(&T) -> bool) {
    for (key, mut row) in rows.clone().into_iter().filter(|(_, row)| is_shifted(row)) {
        row.shift_times(by_ms);
        rows.insert(key, row);
    }
}

fn accounts(state: &mut State, by_ms: i64) {
    let (now, next_cdr) = (state.time, state.archive.heads().get(&Stream::Cdrs).map_or(0, |head| head.count));
    let set_back = |(tenant, mut account): (_, crate::Account)| {
        account.callers.shift_times(by_ms);
        account.forwarded.shift_times(by_ms);
        // The day is opened again, and keeps its spend.
        account.day.ends = ClusterTime(0);
        account.bill_early_usage(now, next_cdr);
        (tenant, account)
    };
    state.billing.accounts =
        state.billing.accounts().clone().into_iter().map(set_back).collect::<OrdMap<_, _>>();
}
