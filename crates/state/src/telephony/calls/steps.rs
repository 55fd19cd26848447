//! The steps that a call's start, each change and its end take in other subjects.
//!
//! Each function lists its steps in their order. That order is part of the state hash, so only a new state machine
//! version can change it.

use super::cdr::{CdrFacts, write_cdrs};
use super::lifecycle::{ChangedCall, call_info, event_kind};
use super::scheduler::end_scheduled_call;
use crate::apply::ApplyStep;
use crate::calls::{Call, CallDirection, CallEvent, Cause, NewCall, legacy};
use crate::event::EventKind;
use crate::ids::{CallId, ClusterTime};
use crate::outcome::Refusal;
use crate::phones::endpoint::{PartyMedia, endpoints, remember_endpoints};
use crate::shares::{Share, TenantShares};
use crate::tables::State;

/// Refuses a new call that its tenant may not make now, or else counts it. [`store_changed`] follows.
pub(super) fn admit(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    new_call: &NewCall,
    call: &Call,
    tenants_limit: Option<u32>,
) -> Result<(), Refusal> {
    let is_emergency = state.is_emergency(new_call.tenant, &new_call.to.number);
    if !is_emergency && state.calls.has_copy_of(&state.common, call, &new_call.change.legs) {
        return Err(Refusal::merged_invite());
    }
    if state.commerce.is_call_suspended(
        &state.common,
        &state.emergency,
        new_call.tenant,
        new_call.direction,
        &new_call.to.number,
    ) {
        return Err(Refusal::Suspended);
    }
    if is_emergency {
        state.commerce.allow_emergency_callback(&state.common, new_call.tenant);
    }
    let is_page = super::paging::is_page(&call.scheduled_call);
    let tenants_limit = tenants_limit.filter(|_| !is_page);
    let used = match tenants_limit {
        Some(_) => state.calls.slots_of(&state.common, new_call.tenant),
        None => state.calls.count_of(new_call.tenant),
    };
    let is_called_back = || !state.emergency.calls().called_back_at(call.tenant, &call.to.number).is_empty();
    let share = || TenantShares::of(&state.common, &state.commerce, new_call.tenant).limit(Share::Calls);
    if let Some(limit) = tenants_limit.or_else(share).filter(|_| !is_emergency && !is_called_back())
        && used >= limit
    {
        return Err(step.limit_hit(new_call.tenant, "calls", limit));
    }
    let (placed, limit) = state.calls.calls_placed(&state.common, new_call.tenant, &call.from.number);
    // The first state machine version has no per-extension limit.
    let is_counted =
        call.direction != CallDirection::Inbound && !call.is_callback() && !is_emergency && !is_page;
    if !legacy::predates_extension_limit(state) && is_counted && placed >= limit {
        return Err(step.limit_hit(new_call.tenant, "calls of one extension", limit));
    }
    if let Some(subject) = call.program.pin_extension() {
        state.common.try_pin(step, call.tenant, subject, &call.from.number)?;
    }
    state.common.start_scheduled_call(call)?;
    Ok(())
}

/// Stores a validated change, also the first.
pub(super) fn store_changed(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    mut changed: ChangedCall,
    event: Option<CallEvent>,
) {
    state.calls.follow_leg_controls(step, &mut changed.call, &changed.legs);
    remember_endpoints(
        &state.common,
        &state.calls,
        &state.registrations,
        &mut changed.call,
        &changed.removed_legs,
    );
    let tenant = changed.call.tenant;
    let room = |call: &Call| call.participant.as_ref().map(|participant| participant.room.clone());
    let left = state.calls.active.get(&changed.call.id).and_then(room);
    let changes_parties = state.calls.changes_parties(&changed.call);
    if changes_parties {
        state.calls.note_parting(&state.common, changed.call.id);
    }
    for id in changed.removed_legs {
        state.calls.take_leg(&mut state.trunks, tenant, id);
    }
    for leg in changed.legs {
        state.calls.note_caller(&state.common, &changed.call, &leg);
        state.calls.put_leg(&mut state.trunks, tenant, leg);
    }
    if changes_parties {
        state.calls.note_meeting(&state.common, &changed.call);
    }
    if let Some(event) = event {
        step.event(Some(changed.call.tenant), event_kind(event, call_info(&changed.call)));
    }
    state.billing.count_calls_for_fraud(&state.common, &state.calls, step, &changed.call);
    state.billing.count_barred_attempts(&state.common, &state.calls, step, &changed.call);
    state.trunks.record_carrier_responses(&state.common, &state.calls, step, &changed.call);
    state.trunks.count_call_starts(
        &state.common,
        state.calls.active.get(&changed.call.id),
        &changed.call,
        step.now,
    );
    let mut call = changed.call;
    state.queues.sync_queue(&mut state.common, &state.calls, step, &mut call);
    state.conferences.sync_conference(
        &mut state.common,
        &state.calls,
        &state.nodes,
        &mut state.queues,
        step,
        &mut call,
    );
    crate::recordings::legacy::sync_separately(state, step, &mut call);
    state.calls.note_callers_departure(&state.common, &mut call);
    state.calls.sync_monitor(&state.common, step, &mut call);
    super::timeline::note_progress(&state.common, &state.calls, step.now, &mut call);
    for skipped in crate::queues::unavailable::skipped_agents(state, &call).unwrap_or_default() {
        call.timeline.note(step.now.since_ms(call.start), skipped);
    }
    let (entered, id) = (room(&call), call.id);
    let former_step = state.calls.active.get(&id).and_then(Call::streaming_step);
    state.put_call(call);
    if !crate::recordings::legacy::records_links_separately(state) {
        crate::recordings::conversation::sync(state, step, id);
    }
    state.sync_streams(step, id, former_step);
    if left != entered {
        left.iter().chain(&entered).for_each(|room| state.start_conference_recording(step, tenant, room));
    }
    state.distribute_calls(step, tenant);
}

/// Ends a call, and returns the number of its CDRs. The caller names the parties in the events.
pub(super) fn close_call(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    id: CallId,
    cause: Option<Cause>,
    at: ClusterTime,
    media: &[PartyMedia],
) -> u32 {
    let mut facts = CdrFacts::of(state, id);
    state.streams.remove_streams(&state.calls, step, id);
    facts.endpoints = endpoints(&state.common, &state.calls, &state.registrations, id);
    crate::registrations::verdicts::note_end(state, id, at);
    state.calls.note_parting(&state.common, id);
    let Some(mut call) = state.take_call(id) else { return 0 };
    facts.stream_attempts = call.attempts.split_off(crate::streams::STREAM_ATTEMPTS.start());
    state.queues.leave_queue(&state.common, &state.calls, step, &mut call);
    let room = call.participant.as_ref().map(|participant| participant.room.clone());
    state.conferences.leave_conference(&state.common, &state.calls, step, &mut call);
    room.iter().for_each(|room| state.start_conference_recording(step, call.tenant, room));
    let was_paused = crate::recordings::pause::is_paused(&call);
    state.recordings.end_recording(step, &mut call);
    if was_paused {
        crate::recordings::conversation::follow_pauses(state, step, call.tenant);
    }
    facts.took_inbound_call = call.monitor.as_ref().is_some_and(|monitor| monitor.is_inbound);
    state.end_monitor(step, &mut call);
    let last = write_cdrs(state, step, &mut call, facts, (cause, at), media);
    step.event(Some(call.tenant), EventKind::CallEnded(call_info(&call), last));
    end_scheduled_call(&mut state.common, &mut state.queues, step, &call, last);
    let parties = call.attempts.values().map(|attempt| &attempt.to).chain([&call.from]);
    crate::queues::presence::follow(state, call.tenant, parties.map(|party| party.number.as_str()));
    state.distribute_calls(step, call.tenant);
    u32::try_from(call.attempts.len()).unwrap_or(u32::MAX)
}
