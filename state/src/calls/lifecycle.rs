//! Applies `CreateCall`, `Checkpoint` and `EndCall`. Only a call's owner can create, change or end it.
//!
//! Times come from the owner, whose estimate of cluster time may be slightly off. They are clamped between the call's
//! start and the command's timestamp, so no CDR ends before it starts or lies in the future.

mod check;

use crate::apply::Step;
use crate::billing::reservation::OF_ALL;
use crate::bounds::*;
use crate::calls::{
    Attempt, AttemptEnd, Call, CallChange, CallDirection, CallNote, CallPhase, Invite, LegRecord, NewCall,
};
use crate::config::Appointment;
use crate::event::{CallFacts, EventKind};
use crate::ids::*;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::{FIRST_APPLY_VERSION, State};
use crate::trunks::Carried;

impl State {
    pub(crate) fn create_call(
        &mut self,
        step: &mut Step<'_>,
        node_epoch: NodeEpoch,
        asked: &NewCall,
        invite: Option<&Invite>,
    ) -> Outcome {
        self.acting_node(step, node_epoch)?;
        if invite.is_some_and(|invite| invite.bytes().len() > INVITE_MAX) {
            return Err(invalid("invite", format!("is longer than {INVITE_MAX} bytes")));
        }
        if asked.owner != step.origin.node {
            return Err(invalid("call.owner", "is not the proposing node"));
        }
        let limits = self.tenant(asked.tenant).map(|tenant| tenant.limits);
        let limits = limits.ok_or_else(|| Refusal::NoTenant(asked.tenant.to_string()))?;
        if self.calls.active.contains_key(&asked.id) {
            return Err(Refusal::Exists(format!("call {}", asked.id)));
        }
        check::program(&asked.program)?;
        let appointment = asked.program.appointment();
        let made_for = appointment.and_then(|id| self.find::<Appointment>(asked.tenant, id));
        let call = Call {
            id: asked.id,
            interaction: asked.interaction,
            tenant: asked.tenant,
            owner: asked.owner,
            epoch: CallEpoch(1),
            direction: asked.direction,
            from: cut_party(&asked.from),
            to: cut_party(&asked.to),
            start: asked.start.min(step.now),
            answer: None,
            phase: CallPhase::Trying,
            program: asked.program.clone(),
            legs: Default::default(),
            bridge: Default::default(),
            attempts: Default::default(),
            invite: invite.cloned(),
            queued: None,
            seat: None,
            tape: None,
            observes: None,
            appointment: appointment.unwrap_or_default().to_owned(),
            is_led_on: made_for.is_some_and(|one| one.is_led_on),
            lost: None,
        };
        let change = self.checked(&call, &asked.change, step.now);
        let change = change.inspect_err(|refusal| limit_hit(step, asked.tenant, refusal))?;
        let is_emergency = self.is_emergency(asked.tenant, &asked.to.number);
        let used = self.tenants.usage.get(&asked.tenant).map_or(0, |usage| usage.calls);
        if let Some(limit) = limits.calls.filter(|_| !is_emergency)
            && used >= limit
        {
            return Err(step.limit_hit(asked.tenant, "calls", limit));
        }
        let (made, limit) = self.calls_made(asked.tenant, &call.from.number);
        // The first state machine version has no per-extension limit.
        let is_counted = call.direction != CallDirection::Inbound && !call.is_callback() && !is_emergency;
        if self.apply_version > FIRST_APPLY_VERSION && is_counted && made >= limit {
            return Err(step.limit_hit(asked.tenant, "calls of one extension", limit));
        }
        if let Some(whose) = call.program.asks_pin_of() {
            self.try_pin(step, call.tenant, whose, &call.from.number)?;
        }
        self.begin_appointment(&call)?;
        step.event(Some(asked.tenant), EventKind::CallCreated(facts(&call)));
        let epoch = call.epoch;
        self.put_changed(step, change, asked.change.note);
        Ok(Reply::Created(epoch))
    }

    pub(crate) fn checkpoint(
        &mut self,
        step: &mut Step<'_>,
        id: CallId,
        epoch: CallEpoch,
        change: &CallChange,
    ) -> Outcome {
        let call = self.owned_call(step, id, epoch)?;
        let changed = self.checked(call, change, step.now);
        // A refused extension of the reservation emits no event: the call ends with that cause.
        let is_longer = change.attempts.is_empty();
        let changed = changed.inspect_err(|refusal| {
            if !is_longer {
                limit_hit(step, call.tenant, refusal);
            }
        })?;
        let proved = call.program.asks_pin_of().filter(|_| changed.call.program.asks_pin_of().is_none());
        if let Some(whose) = proved.map(str::to_owned) {
            self.forget_pin_tries(changed.call.tenant, &whose, &changed.call.from.number);
        }
        self.put_changed(step, changed, change.note);
        Ok(Reply::Done)
    }

    /// Ends a call. Only the parts of the last change that outlive the call are applied: its attempts and its event.
    pub(crate) fn end_call(
        &mut self,
        step: &mut Step<'_>,
        id: CallId,
        epoch: CallEpoch,
        change: &CallChange,
    ) -> Outcome {
        let former = self.owned_call(step, id, epoch)?;
        check::attempts(&change.attempts)?;
        let mut call = former.clone();
        take_attempts(&mut call, &change.attempts, step.now);
        // The call ends anyway, and is not charged beyond its reservation.
        if self.affords(former, &mut call).is_err() {
            call.attempts.clone_from(&former.attempts);
        }
        if let Some(note) = change.note {
            step.event(Some(call.tenant), noted(note, facts(&call)));
        }
        self.watch_barred_attempts(step, &call);
        self.hear_of_carriers(step, &call);
        self.put_call(call);
        Ok(Reply::Ended(self.finish_call(step, id, None)))
    }

    pub(crate) fn owned_call(&self, step: &Step<'_>, id: CallId, epoch: CallEpoch) -> Result<&Call, Refusal> {
        let call = self.calls.active.get(&id).ok_or(Refusal::NoCall)?;
        if call.epoch != epoch || call.owner != step.origin.node {
            return Err(Refusal::StaleCallEpoch { owner: call.owner, epoch: call.epoch });
        }
        Ok(call)
    }

    /// Validates a change, and returns the changed call with the legs to store and to remove. Modifies no table.
    pub(crate) fn checked(
        &self,
        call: &Call,
        change: &CallChange,
        now: ClusterTime,
    ) -> Result<Changed, Refusal> {
        check::attempts(&change.attempts)?;
        let (former, mut call) = (call, call.clone());
        let mut legs = Vec::new();
        for leg in &change.legs {
            check::leg(leg, call.id)?;
            if self.calls.legs.get(&leg.id).is_some_and(|known| known.call != call.id) {
                return Err(Refusal::Exists(format!("leg {}", leg.id)));
            }
            let answered = leg.answered.map(|at| between(call.start, at, now));
            legs.push(LegRecord { party: cut_party(&leg.party), answered, ..leg.clone() });
            call.legs.insert(leg.id);
        }
        legs.retain(|leg| !change.legs_gone.contains(&leg.id));
        let gone: Vec<LegId> = change.legs_gone.iter().copied().filter(|id| call.legs.remove(id)).collect();
        if call.legs.len() > LEGS_MAX {
            let limit = u32::try_from(LEGS_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "legs of one call".to_owned(), limit });
        }
        if let Some(bridge) = &change.bridge {
            if !bridge.keys().all(|leg| call.legs.contains(leg)) {
                return Err(invalid("change.bridge", "joins a leg that the call does not have"));
            }
            call.bridge = bridge.clone();
        }
        call.bridge.retain(|leg, _| call.legs.contains(leg));
        if let Some(program) = &change.program {
            check::program(program)?;
            call.program = program.clone();
        }
        take_attempts(&mut call, &change.attempts, now);
        take_phase(&mut call, change.phase, now);
        for (number, paid_s) in &change.paid_s {
            let charge = call.attempts.get_mut(number).and_then(|attempt| attempt.charge.as_mut());
            charge.into_iter().for_each(|charge| charge.paid_s = charge.paid_s.max(*paid_s));
        }
        self.has_channels(former, &call)?;
        self.has_trunks(former, &call, &legs)?;
        self.affords(former, &mut call)?;
        Ok(Changed { call, legs, gone })
    }

    pub(crate) fn put_changed(&mut self, step: &mut Step<'_>, changed: Changed, note: Option<CallNote>) {
        let tenant = changed.call.tenant;
        let room = |call: &Call| call.seat.as_ref().map(|seat| seat.room.clone());
        let left = self.calls.active.get(&changed.call.id).and_then(room);
        for id in changed.gone {
            self.take_leg(tenant, id);
        }
        for leg in changed.legs {
            self.put_leg(tenant, leg);
        }
        if let Some(note) = note {
            step.event(Some(changed.call.tenant), noted(note, facts(&changed.call)));
        }
        self.watch_calls(step, &changed.call);
        self.watch_barred_attempts(step, &changed.call);
        self.hear_of_carriers(step, &changed.call);
        let mut call = changed.call;
        self.follow_queue(step, &mut call);
        self.follow_room(step, &mut call);
        self.follow_tape(step, &mut call);
        self.follow_observer(step, &mut call);
        let entered = room(&call);
        self.put_call(call);
        if left != entered {
            left.iter().chain(&entered).for_each(|room| self.tape_room(step, tenant, room));
        }
        self.serve_queues(step, tenant);
    }
}

/// Emits `limit.hit` if the refusal is due to a spend limit.
fn limit_hit(step: &mut Step<'_>, tenant: TenantId, refusal: &Refusal) {
    if let Refusal::SpendLimit(name) = refusal {
        // The provider's spend cap is not disclosed to tenants.
        let whose = (!name.ends_with(OF_ALL)).then_some(tenant);
        step.event(whose, EventKind::LimitHit(format!("{name} spending")));
    }
}

pub(crate) struct Changed {
    pub(crate) call: Call,
    legs: Vec<LegRecord>,
    gone: Vec<LegId>,
}

/// Clamps `at` between the two bounds; `earliest` wins if they are reversed.
pub(crate) fn between(earliest: ClusterTime, at: ClusterTime, latest: ClusterTime) -> ClusterTime {
    at.min(latest).max(earliest)
}

fn take_attempts(call: &mut Call, attempts: &[Attempt], now: ClusterTime) {
    for asked in attempts {
        let start = between(call.start, asked.start, now);
        let answer = asked.answer.map(|at| between(start, at, now));
        let end = asked
            .end
            .as_ref()
            .map(|end| AttemptEnd { at: between(answer.unwrap_or(start), end.at, now), cause: end.cause });
        let trunk = cut(&asked.trunk, NAME_MAX).to_owned();
        let by = asked.by.as_ref().map(cut_party);
        // A stale copy of the attempt must not shorten its reservation.
        let paid = call.attempts.get(&asked.number).and_then(|known| known.charge.as_ref());
        let mut charge = asked.charge.clone();
        if let Some(charge) = &mut charge {
            charge.paid_s = charge.paid_s.max(paid.map_or(0, |paid| paid.paid_s));
            charge.free_s = paid.map_or(0, |paid| paid.free_s);
        }
        let to = cut_party(&asked.to);
        let carriers = asked.carriers.iter().take(CARRIERS_MAX);
        let carriers =
            carriers.map(|one| Carried { trunk: cut(&one.trunk, NAME_MAX).to_owned(), ..one.clone() });
        let carriers = carriers.collect();
        let attempt = Attempt { to, start, answer, end, trunk, by, charge, carriers, ..asked.clone() };
        call.attempts.insert(attempt.number, attempt);
    }
    if call.answer.is_none() {
        call.answer = call.attempts.values().filter_map(|attempt| attempt.answer).min();
    }
}

fn take_phase(call: &mut Call, phase: Option<CallPhase>, now: ClusterTime) {
    // A ringing checkpoint that arrives after the answer's must not revert the phase.
    let Some(phase) = phase.filter(|phase| *phase >= CallPhase::Answered || call.answer.is_none()) else {
        return;
    };
    call.phase = phase;
    if phase >= CallPhase::Answered && call.answer.is_none() {
        call.answer = Some(now);
    }
}

/// The fields of a call that events carry.
pub(crate) fn facts(call: &Call) -> CallFacts {
    CallFacts {
        id: call.id,
        interaction: call.interaction,
        node: call.owner,
        from: call.from.clone(),
        to: call.to.clone(),
    }
}

fn noted(note: CallNote, facts: CallFacts) -> EventKind {
    match note {
        CallNote::Ringing => EventKind::CallRinging(facts),
        CallNote::Answered => EventKind::CallAnswered(facts),
        CallNote::Held => EventKind::CallHeld(facts),
        CallNote::Resumed => EventKind::CallResumed(facts),
    }
}

#[cfg(test)]
mod tests;
