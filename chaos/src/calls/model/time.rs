//! Timeouts, and what the loss of a node may do to a call.

use super::*;

pub(super) const RING_S: u64 = 60;
pub(super) const EARLY_MEDIA_RING_S: u64 = 180;
pub(super) const CONFIRMATION_S: u64 = 20;
const LATE_CONFIRMATION_S: u64 = 10;
pub(super) const ORIGINATE_RING_S: u64 = 30;
pub(super) const PARKED_S: u64 = 120;
pub(super) const PARK_RECALL_S: u64 = 20;

/// A timeout may come this much late. Queues work by the second.
const LATE_MS: u64 = 1_200;

/// The times between which something is due.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Timer {
    earliest_ms: u64,
    latest_ms: u64,
    length_ms: u64,
}

impl Timer {
    /// A timer that is due when either is.
    pub(super) fn or(self, other: Timer) -> Timer {
        Timer {
            earliest_ms: self.earliest_ms.min(other.earliest_ms),
            latest_ms: self.latest_ms.max(other.latest_ms),
            length_ms: self.length_ms.max(other.length_ms),
        }
    }

    /// A timer that is due when both are.
    pub(super) fn and(self, other: Timer) -> Timer {
        Timer { earliest_ms: self.earliest_ms.max(other.earliest_ms), ..self.or(other) }
    }

    pub(super) fn may_be_over(self) -> bool {
        self.earliest_ms == 0
    }

    pub(super) fn may_be_due(self, now_ms: u64) -> bool {
        self.earliest_ms <= now_ms
    }

    /// The timer may have run out already.
    pub(super) fn or_never(self) -> Timer {
        Timer { earliest_ms: 0, ..self }
    }
}

#[derive(Debug, Clone, Copy)]
enum Due {
    Call(Id),
    Confirmation(Id),
    Forward(Id),
    Delay(Id),
    Rest(Number),
}

impl Model {
    pub(super) fn timer(&self, seconds: u64) -> Timer {
        let length_ms = seconds * 1_000;
        Timer {
            earliest_ms: self.since_ms + length_ms,
            latest_ms: self.now_ms + length_ms + LATE_MS,
            length_ms,
        }
    }

    fn timers(&self) -> impl Iterator<Item = (Due, Timer)> {
        // "A call flow's step does not time out while its caller is held."
        let running = self.calls.values().filter(|call| !call.caller.is_held || !call.rings.is_empty());
        let calls = running.filter_map(|call| Some((Due::Call(call.id), call.timer?)));
        let rings =
            self.calls.values().flat_map(|call| &call.rings).filter_map(|ring| match ring.confirmation {
                Confirmation::Pending(timer) => Some((Due::Confirmation(ring.leg.id), timer)),
                _ => ring.forward.map(|(timer, _)| (Due::Forward(ring.leg.id), timer)),
            });
        let delays = self.calls.values().filter_map(|call| Some((Due::Delay(call.id), call.round.delay?)));
        calls
            .chain(rings)
            .chain(delays)
            .chain(self.rests.iter().map(|(agent, timer)| (Due::Rest(*agent), *timer)))
    }

    /// How long it is at least until something happens by itself.
    pub(in crate::calls) fn quiet_ms(&self) -> Option<u64> {
        self.timers().map(|(_, timer)| timer.earliest_ms.saturating_sub(self.now_ms)).min()
    }

    /// Fires the timers that must have fired, and any of those that may have, in any possible order.
    pub(super) fn run_timers(&mut self) {
        loop {
            let deadline_ms = self.timers().map(|(_, timer)| timer.latest_ms).min().unwrap_or(u64::MAX);
            let is_open = |(_, timer): &(Due, Timer)| timer.earliest_ms <= self.now_ms.min(deadline_ms);
            let mut open: Vec<Option<(Due, Timer)>> = self.timers().filter(is_open).map(Some).collect();
            if deadline_ms > self.now_ms {
                open.push(None);
            }
            let Some((due, timer)) = self.one_of(&open).flatten() else { return };
            self.since_ms = self.since_ms.max(timer.earliest_ms);
            match due {
                Due::Call(id) => self.change(id, Model::on_timeout),
                Due::Confirmation(leg) => {
                    self.change_at(leg, |model, call| model.dismiss(call, leg, Failure::NoAnswer))
                }
                Due::Forward(leg) => self.change_at(leg, |model, call| model.forward_unanswered(call, leg)),
                Due::Delay(id) => self.change(id, Model::ring_delayed),
                Due::Rest(agent) => self.end_rest(agent),
            }
            self.settle();
        }
    }

    /// The timeouts in the first `ms` of a step may come before its action takes effect.
    pub(super) fn run_timers_within(&mut self, ms: u64) {
        let until_ms = self.now_ms.min(self.since_ms + ms);
        if self.timers().any(|(_, timer)| timer.earliest_ms <= until_ms) && self.may() {
            let now_ms = std::mem::replace(&mut self.now_ms, until_ms);
            self.run_timers();
            self.now_ms = now_ms;
        }
    }

    /// Other agents may become idle at the same moment, so that a `ring_all` queue rings them together.
    fn end_rest(&mut self, agent: Number) {
        self.rests.remove(&agent);
        let rings_all = |call: &Call| match call.stage {
            Stage::Queue { number, .. } => self.setup.has(&Setting::RingAll { queue: number }),
            _ => false,
        };
        if !self.calls.values().any(rings_all) {
            return;
        }
        for (other, timer) in self.rests.clone() {
            if timer.earliest_ms <= self.now_ms && self.may() {
                self.rests.remove(&other);
            }
        }
    }

    /// Hangs up on a party that has not confirmed the call.
    pub(super) fn dismiss(&mut self, call: &mut Call, leg: Id, why: Failure) {
        if let Some(Ring { leg, .. }) = call.take_ring(leg) {
            self.release(&Leg { agent: None, ..leg }, why);
            self.on_ring_failed(call, why);
        }
    }

    fn on_timeout(&mut self, call: &mut Call) {
        // "The callee has 20 s for the key. Beyond the ring time, at which the others stop, it is 10 s."
        let cut_ms = (CONFIRMATION_S - LATE_CONFIRMATION_S) * 1_000;
        for ring in &mut call.rings {
            if let Confirmation::Pending(timer) = &mut ring.confirmation {
                timer.earliest_ms = timer.earliest_ms.saturating_sub(cut_ms).max(self.since_ms);
                timer.latest_ms = timer
                    .latest_ms
                    .saturating_sub(cut_ms)
                    .max(self.now_ms.min(call.timer.map_or(0, |own| own.latest_ms)));
            }
        }
        let is_pending = |ring: &Ring| matches!(ring.confirmation, Confirmation::Pending(_));
        if call.rings.iter().any(is_pending) {
            (call.timer, call.failure) = (None, Failure::NoAnswer);
            let others =
                Vec::from_iter(call.rings.iter().filter(|ring| !is_pending(ring)).map(|ring| ring.leg.id));
            return others.into_iter().for_each(|leg| self.dismiss(call, leg, Failure::NoAnswer));
        }
        self.stop_ringing(call);
        match call.stage {
            Stage::Parked { by: Some(by), is_recalling: false } => self.recall_parker(call, by),
            Stage::Parked { by: None, .. } | Stage::Menu(_) | Stage::Prompting | Stage::FreeSlot => {
                self.end(call, Failure::NoAnswer)
            }
            _ => self.on_ring_failed(call, Failure::NoAnswer),
        }
    }

    /// Another node starts a call's current step again. A conversation goes on as it was.
    pub(super) fn survive(&mut self, fault: &Fault) {
        for id in self.calls.keys().copied().collect::<Vec<Id>>() {
            let mut stopped = None;
            self.change(id, |model, call| {
                call.features.add(fault.keyword());
                model.prolong(call);
                model.move_prompt(call);
                model.move_round(call);
                if matches!(fault, Fault::Kill { .. }) && !call.rings.is_empty() && model.may() {
                    stopped = Some(call.timer);
                    model.stop_ringing(call);
                }
            });
            if let Some(timer) = stopped {
                // The phones are idle until they ring again.
                let has_waiting = |call: &Call| call.id != id && matches!(call.stage, Stage::Queue { .. });
                if self.calls.values().any(has_waiting) && self.may() {
                    self.settle();
                }
                self.change(id, |model, call| model.restart(call, timer));
            }
            self.settle();
        }
    }

    /// The call's timers may start again.
    pub(super) fn prolong(&self, call: &mut Call) {
        let forwards = call.rings.iter_mut().filter_map(|ring| Some(&mut ring.forward.as_mut()?.0));
        forwards
            .chain(&mut call.timer)
            .chain(&mut call.round.delay)
            .for_each(|timer| *timer = timer.or(self.timer(timer.length_ms / 1_000)));
    }

    /// The successor of a transferee's call hangs up on the transferor. Any transfer starts again as a blind one.
    pub(super) fn drop_transferor(&mut self, call: &mut Call) {
        let Some(transfer) = &mut call.transfer else { return };
        transfer.is_semi_attended = false;
        if let Some(transferor) = transfer.leg.take() {
            self.release(&transferor, Failure::Unreachable);
        }
        if let Payer::Caller(by) = call.payer {
            call.payer = Payer::Transferor(by);
        }
    }

    fn restart(&mut self, call: &mut Call, timer: Option<Timer>) {
        let is_semi_attended = call.transfer.as_ref().is_some_and(|transfer| transfer.is_semi_attended);
        let is_consultation_only = is_semi_attended && self.may();
        if !is_consultation_only {
            self.drop_transferor(call);
        }
        let is_direct = matches!(call.stage, Stage::Extension(_) | Stage::Outside(_));
        if let Some((to, history, payer)) = call.restart.take().filter(|_| is_direct && self.may()) {
            (call.history, call.payer, call.stage) = (history, payer, Stage::Outside(to));
            if !is_consultation_only {
                self.drop_transferor(call);
            }
        }
        match &mut call.stage {
            Stage::Queue { offered, .. } => offered.clear(),
            &mut Stage::Extension(number) => self.dial(call, Target::Internal(number)),
            &mut Stage::Outside(to) => self.dial(call, to),
            &mut Stage::Group { number, member } => {
                if !is_consultation_only {
                    self.complete_transfer(call);
                }
                // The group's rotation may be committed without the call's turn.
                if self.notes.has_early_kill && member == 0 && self.setup.rotates(number) && self.may() {
                    self.begin_round(call, number);
                }
                self.ring_group(call, number, member);
            }
            &mut Stage::Parked { by: Some(by), .. } => self.recall_parker(call, by),
            &mut Stage::Originating { from, to } => self.originate(call, from, to),
            _ => {}
        }
        call.timer = call.timer.map(|new| timer.map_or(new, |former| former.or(new)));
    }
}
