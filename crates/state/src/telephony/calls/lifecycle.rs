//! Applies `CreateCall`, `Checkpoint` and `EndCall`. Only a call's owner can create, change or end it.
//!
//! Times come from the owner, whose estimate of cluster time may be slightly off. They are clamped between the call's
//! start and the command's timestamp, so no CDR ends before it starts or lies in the future.

mod check;

use tandem_callflow::reason;

use super::steps::{admit, close_call, store_changed};
use crate::apply::ApplyStep;
use crate::billing::reservation::SPEND_CAP_SUFFIX;
use crate::bounds::*;
use crate::calls::{
    Attempt, AttemptEnd, Call, CallChange, CallEvent, CallPhase, Calls, Invite, LegRecord, NewCall, legacy,
};
use crate::config::{Common, ScheduledCall};
use crate::event::{CallInfo, EventKind};
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;
use crate::trunks::CarrierResponse;
use crate::trunks::channels::check_pbx_channels;

impl State {
    pub(crate) fn create_call(
        &mut self,
        step: &mut ApplyStep<'_>,
        node_epoch: NodeEpoch,
        new_call: &NewCall,
        invite: Option<&Invite>,
    ) -> Outcome {
        self.nodes.acting_node(step, node_epoch)?;
        if invite.is_some_and(|invite| invite.bytes().len() > INVITE_MAX) {
            return Err(invalid("invite", reason!(TooLong, "is longer than {INVITE_MAX} bytes")));
        }
        if new_call.owner != step.origin.node {
            return Err(invalid("call.owner", reason!(NotAllowed, "is not the proposing node")));
        }
        let limits = self.calling_tenant(new_call.tenant).map(|tenant| tenant.limits);
        let limits = limits.ok_or_else(|| Refusal::NoTenant(new_call.tenant.to_string()))?;
        if self.calls.active.contains_key(&new_call.id) {
            return Err(Refusal::Exists(format!("call {}", new_call.id)));
        }
        check::program(&new_call.program)?;
        let scheduled_call_id = new_call.program.scheduled_call();
        let scheduled = scheduled_call_id.and_then(|id| self.find::<ScheduledCall>(new_call.tenant, id));
        let call = Call {
            id: new_call.id,
            interaction: new_call.interaction,
            tenant: new_call.tenant,
            owner: new_call.owner,
            epoch: CallEpoch(1),
            direction: new_call.direction,
            from: truncate_party(&new_call.from),
            to: truncate_party(&new_call.to),
            start: new_call.start.min(step.now),
            answer: None,
            phase: CallPhase::Trying,
            program: new_call.program.clone(),
            legs: Default::default(),
            bridge: Default::default(),
            attempts: Default::default(),
            invite: invite.cloned(),
            queued: None,
            participant: None,
            recording: None,
            monitor: None,
            scheduled_call: scheduled_call_id.unwrap_or_default().to_owned(),
            is_forwarded: scheduled.is_some_and(|one| one.is_forwarded),
            owner_lost_at: None,
            former_endpoints: Vec::new(),
            timeline: Default::default(),
            trail: None,
            is_left_by_caller: false,
            inbound_rate: None,
            own_interaction: None,
            provenance: None,
            verification: None,
        };
        let change = validate_change(self, &call, &new_call.change, step.now);
        let change = change.inspect_err(|refusal| limit_hit(step, new_call.tenant, refusal))?;
        admit(self, step, new_call, &call, limits.calls)?;
        step.event(Some(new_call.tenant), EventKind::CallCreated(call_info(&call)));
        let epoch = call.epoch;
        store_changed(self, step, change, new_call.change.event);
        Ok(Reply::Created(epoch))
    }

    pub(crate) fn checkpoint(
        &mut self,
        step: &mut ApplyStep<'_>,
        id: CallId,
        epoch: CallEpoch,
        change: &CallChange,
    ) -> Outcome {
        let call = self.calls.owned_call(step, id, epoch)?;
        let changed = validate_change(self, call, change, step.now);
        // A refused extension of the reservation emits no event: the call ends with that cause.
        let is_longer = change.attempts.is_empty();
        let changed = changed.inspect_err(|refusal| {
            if !is_longer {
                limit_hit(step, call.tenant, refusal);
            }
        })?;
        let pin_verified =
            call.program.pin_extension().filter(|_| changed.call.program.pin_extension().is_none());
        if let Some(subject) = pin_verified.map(str::to_owned) {
            self.common.reset_pin_failures(changed.call.tenant, &subject, &changed.call.from.number);
        }
        store_changed(self, step, changed, change.event);
        Ok(Reply::Done)
    }

    /// Ends a call. Only the parts of the last change that outlive the call are applied: its attempts, timeline,
    /// provenance and event.
    pub(crate) fn end_call(
        &mut self,
        step: &mut ApplyStep<'_>,
        id: CallId,
        epoch: CallEpoch,
        change: &CallChange,
    ) -> Outcome {
        let former = self.calls.owned_call(step, id, epoch)?;
        let (_, attempts_max) = legacy::call_limits(self.apply_version);
        check::attempts(&change.attempts, attempts_max)?;
        let mut call = former.clone();
        merge_attempts(&mut call, &change.attempts, step.now);
        ignore_unconfirmed_answer(self, &mut call);
        change.timeline.iter().for_each(|timeline| call.timeline.merge(timeline));
        super::Provenance::merge(&mut call.provenance, change.provenance.as_deref());
        // The call ends anyway, and is not charged beyond its reservation.
        let is_paid =
            |call: &mut Call| self.billing.check_credit(&self.common, &self.commerce, former, call).is_ok();
        if !is_paid(&mut call) {
            let has_overtime = !legacy::drops_unpaid_end(self) && call.limit_paid_time(former);
            if !(has_overtime && is_paid(&mut call)) {
                call.attempts.clone_from(&former.attempts);
            }
        }
        if let Some(event) = change.event {
            step.event(Some(call.tenant), event_kind(event, call_info(&call)));
        }
        self.billing.count_barred_attempts(&self.common, &self.calls, step, &call);
        self.trunks.record_carrier_responses(&self.common, &self.calls, step, &call);
        // The stored call still has its open attempts, which name the destination of a party in a call flow.
        let parties = self.calls.event_parties(&self.common, id);
        self.put_call(call);
        let count = close_call(self, step, id, None, step.now, &change.media);
        super::media_fault::add_to_cdrs(step, id, &change.faults);
        step.name_last_parties(parties);
        Ok(Reply::Ended(count))
    }
}

impl Calls {
    pub(crate) fn owned_call(
        &self,
        step: &ApplyStep<'_>,
        id: CallId,
        epoch: CallEpoch,
    ) -> Result<&Call, Refusal> {
        let call = self.active.get(&id).ok_or(Refusal::NoCall)?;
        if call.epoch != epoch || call.owner != step.origin.node {
            return Err(Refusal::StaleCallEpoch { owner: call.owner, epoch: call.epoch });
        }
        Ok(call)
    }
}

/// Validates a change, and returns the changed call with the legs to store and to remove. Modifies no table.
pub(crate) fn validate_change(
    state: &State,
    call: &Call,
    change: &CallChange,
    now: ClusterTime,
) -> Result<ChangedCall, Refusal> {
    let (legs_max, attempts_max) = legacy::call_limits(state.apply_version);
    check::attempts(&change.attempts, attempts_max)?;
    let (former, mut call) = (call, call.clone());
    let mut legs = Vec::with_capacity(change.legs.len().min(legs_max));
    for leg in &change.legs {
        check::leg(leg, call.id)?;
        if state.calls.legs.get(&leg.id).is_some_and(|known| known.call != call.id) {
            return Err(Refusal::Exists(format!("leg {}", leg.id)));
        }
        let answered = leg.answered.map(|at| clamp_time(call.start, at, now));
        legs.push(LegRecord { party: truncate_party(&leg.party), answered, ..leg.clone() });
        call.legs.insert(leg.id);
    }
    legs.retain(|leg| !change.legs_removed.contains(&leg.id));
    let removed_legs: Vec<LegId> =
        change.legs_removed.iter().copied().filter(|id| call.legs.remove(id)).collect();
    if call.legs.len() > legs_max {
        let limit = u32::try_from(legs_max).unwrap_or(u32::MAX);
        return Err(Refusal::LimitReached { name: "legs of one call".to_owned(), limit });
    }
    if let Some(bridge) = &change.bridge {
        if !bridge.keys().all(|leg| call.legs.contains(leg)) {
            return Err(invalid(
                "change.bridge",
                reason!(UnknownReference, "joins a leg that the call does not have"),
            ));
        }
        call.bridge = bridge.clone();
    }
    call.bridge.retain(|leg, _| call.legs.contains(leg));
    if let Some(program) = &change.program {
        check::program(program)?;
        call.program = program.clone();
    }
    merge_attempts(&mut call, &change.attempts, now);
    change.timeline.iter().for_each(|timeline| call.timeline.merge(timeline));
    set_phase(&mut call, change.phase, now);
    ignore_unconfirmed_answer(state, &mut call);
    if change.program.is_some() || change.trail.is_some() {
        change.trail.as_deref().map_or(Ok(()), check::trail)?;
        call.trail.clone_from(&change.trail);
    }
    call.verification = call.verification.or(change.verification);
    call.inbound_rate = call.inbound_rate.take().or_else(|| change.inbound_rate.clone());
    super::Provenance::merge(&mut call.provenance, change.provenance.as_deref());
    call.extend_paid_time(&change.paid_s);
    check_pbx_channels(&state.common, &state.calls, former, &call)?;
    state.trunks.check_trunk_channels(&state.common, &state.calls, former, &call, &legs)?;
    state.trunks.check_call_rate(&state.common, former, &call, now)?;
    state.billing.check_credit(&state.common, &state.commerce, former, &mut call)?;
    Ok(ChangedCall { call, legs, removed_legs })
}

/// Emits `limit.hit` if the refusal is due to a spend limit.
fn limit_hit(step: &mut ApplyStep<'_>, tenant: TenantId, refusal: &Refusal) {
    if let Refusal::SpendLimit(name) = refusal {
        // The provider's spend cap is not disclosed to tenants.
        let audience = (!name.ends_with(SPEND_CAP_SUFFIX)).then_some(tenant);
        step.event(audience, EventKind::LimitHit(format!("{name} spending")));
    }
}

pub(crate) struct ChangedCall {
    pub(crate) call: Call,
    pub(super) legs: Vec<LegRecord>,
    pub(super) removed_legs: Vec<LegId>,
}

/// Clamps `at` between the two bounds; `earliest` wins if they are reversed.
pub(crate) fn clamp_time(earliest: ClusterTime, at: ClusterTime, latest: ClusterTime) -> ClusterTime {
    at.min(latest).max(earliest)
}

fn merge_attempts(call: &mut Call, attempts: &[Attempt], now: ClusterTime) {
    for reported in attempts {
        let start = clamp_time(call.start, reported.start, now);
        let answer = reported.answer.map(|at| clamp_time(start, at, now));
        let end = reported
            .end
            .as_ref()
            .map(|end| AttemptEnd { at: clamp_time(answer.unwrap_or(start), end.at, now), cause: end.cause });
        let trunk = truncate(&reported.trunk, NAME_MAX).to_owned();
        let by = reported.by.as_ref().map(truncate_party);
        // A stale copy of the attempt must not shorten its reservation.
        let paid = call.attempts.get(&reported.number).and_then(|known| known.charge.as_ref());
        let mut charge = reported.charge.clone();
        if let Some(charge) = &mut charge {
            charge.paid_s = charge.paid_s.max(paid.map_or(0, |paid| paid.paid_s));
            charge.keep_free_time_of(paid);
        }
        let to = truncate_party(&reported.to);
        let carriers = CarrierResponse::bounded(&reported.carriers);
        let attempt = Attempt { to, start, answer, end, trunk, by, charge, carriers, ..*reported };
        call.attempts.insert(attempt.number, attempt);
    }
    if call.answer.is_none() {
        call.answer = call.attempts.values().filter_map(|attempt| attempt.answer).min();
    }
}

/// A mobile that must confirm answers its own attempt, which is billed, while the caller still hears ringing.
fn ignore_unconfirmed_answer(common: &Common, call: &mut Call) {
    let is_forwarded = |attempt: &Attempt| attempt.answer.is_none() || attempt.by.is_some();
    let is_ringing = call.phase < CallPhase::Answered && call.scheduled_call.is_empty();
    if !legacy::counts_unconfirmed_answer(common) && is_ringing && call.attempts.values().all(is_forwarded) {
        call.answer = None;
    }
}

fn set_phase(call: &mut Call, phase: Option<CallPhase>, now: ClusterTime) {
    // A ringing checkpoint that arrives after the answer's must not revert the phase.
    let Some(phase) = phase.filter(|phase| *phase >= CallPhase::Answered || call.answer.is_none()) else {
        return;
    };
    call.phase = phase;
    if phase >= CallPhase::Answered && call.answer.is_none() {
        call.answer = Some(now);
    }
}

/// The fields of a call that events carry. [`crate::calls::Calls::name_parties`] completes them when the event is published.
pub(crate) fn call_info(call: &Call) -> CallInfo {
    CallInfo {
        id: call.id,
        interaction: call.interaction,
        node: call.owner,
        from: call.from.clone(),
        to: call.to.clone(),
        connected: None,
    }
}

pub(super) fn event_kind(event: CallEvent, call_info: CallInfo) -> EventKind {
    match event {
        CallEvent::Ringing => EventKind::CallRinging(call_info),
        CallEvent::Answered => EventKind::CallAnswered(call_info),
        CallEvent::Held => EventKind::CallHeld(call_info),
        CallEvent::Resumed => EventKind::CallResumed(call_info),
    }
}

#[cfg(test)]
mod tests;
