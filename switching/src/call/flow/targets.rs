//! Dialling from a call flow: a step names numbers, the node resolves them to phones or trunks, and the flow continues
//! if none answers.

use std::net::SocketAddr;

use tandem_callflow::Event;
use tandem_media::plan::EndId;
use tandem_state::bounds::ATTEMPTS_MAX;
use tandem_state::{Attempt, AttemptEnd, CallDirection, CallId, Cause, LegDirection, LegId, Party};

use super::position::Place;
use super::{RINGING, UNNUMBERED};
use crate::call::failover::retarget::Refresh;
use crate::call::features::confirmation::Asked;
use crate::call::leg::{Leg, Stage};
use crate::call::setup::{SetupTarget, callee_leg};
use crate::call::{Call, Chore, Phase, Ringing};
use crate::machine::Now;
use crate::refusal;

/// A request to resolve numbers to the targets that a call in progress rings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wanted {
    /// The party on whose behalf the numbers are dialled.
    pub from: Party,
    /// The original caller, if `from` forwards or transfers that caller.
    pub first: Option<Party>,
    /// The numbers, as `from` would dial them.
    pub to: Vec<String>,
    /// The caller has entered the PIN that outbound calls require.
    pub is_proved: bool,
    /// `from` made this call and it has no trunk leg yet, so it must not be counted twice against `from`'s call limit.
    pub is_own_call: bool,
    /// Attended transfer: this call's ID and a leg of another call. The target is that leg's peer, whose dialog the new
    /// one replaces.
    pub instead_of: Option<(CallId, LegId)>,
    /// Free media ends for the targets, each with its local RTP address.
    pub ends: Vec<(EndId, SocketAddr)>,
}

/// The result of resolving one number.
#[derive(Debug, Clone)]
pub struct Sought {
    pub to: Party,
    /// The targets to ring; empty if none is available.
    pub phones: Vec<SetupTarget>,
    /// The start of the call flow to which the number leads instead.
    pub place: Option<Place>,
    /// The failure cause if `phones` is empty.
    pub cause: Cause,
}

impl Call {
    pub(in crate::call) fn wait_for_targets(&mut self, now: Now, ring_ms: u64) {
        let ring_until_ms = now.steady_ms.saturating_add(ring_ms);
        self.phase = Phase::Dialling { ringing: Ringing::No, ring_until_ms };
    }

    /// Asks the node to resolve these numbers, so that their phones can be rung.
    pub(in crate::call) fn seek(&mut self, now: Now, to: Vec<String>, ring_ms: u64) {
        let until_ms = now.steady_ms.saturating_add(ring_ms);
        match &mut self.phase {
            // Other targets are already ringing.
            Phase::Dialling { ring_until_ms, .. } if self.callees.iter().any(Leg::is_open_attempt) => {
                *ring_until_ms = (*ring_until_ms).max(until_ms);
            }
            _ => {
                self.best_cause = Cause::Unreachable;
                self.early = None;
                self.wait_for_targets(now, ring_ms);
                let is_up = self.caller.stage == Stage::Confirmed;
                if let Some(running) =
                    self.running.as_mut().filter(|running| is_up && running.is_ringing_heard)
                {
                    running.play([RINGING.to_owned()].into_iter(), true);
                }
            }
        }
        let ends = self.free_ends();
        let instead_of =
            self.transfer.as_ref().and_then(|transfer| transfer.replaces).map(|leg| (self.id, leg));
        let payer = self.payer();
        let first = payer.as_ref().map(|_| self.caller.party.clone());
        let from = payer.unwrap_or_else(|| self.from.clone());
        let is_proved = self.running.as_ref().is_some_and(|running| running.place.is_guarded());
        let is_inside =
            self.direction == CallDirection::Internal && self.legs_in_use().all(|leg| leg.line.is_none());
        let is_own_call = is_inside && from.number == self.from.number;
        self.put(Chore::Seek(Box::new(Wanted { from, first, to, is_proved, is_own_call, instead_of, ends })));
    }

    /// The party that forwards or transfers the caller. Its permissions and limits apply to a resulting outbound call
    /// (decision 0044).
    fn payer(&self) -> Option<Party> {
        let redirected = self.running.as_ref().and_then(|running| running.redirected.0.clone());
        let transferred = || self.transfer.as_ref().map(|transfer| transfer.party.clone());
        let by_flow = || {
            let place = &self.running.as_deref()?.place;
            let is_callees = place.is_callees() || self.direction == CallDirection::Inbound;
            let first = if is_callees { &self.to } else { &self.from };
            (!place.is_put_through()).then(|| place.payer.as_ref().unwrap_or(first).clone())
        };
        // After a takeover, the payer is known only from earlier attempts.
        let before = || self.tries.iter().rev().find_map(|attempt| attempt.by.clone());
        redirected.or_else(transferred).or_else(by_flow).or_else(before)
    }

    /// Drops the legs that have ended, and returns their media ends for reuse.
    pub(in crate::call) fn free_ends(&mut self) -> Vec<(EndId, SocketAddr)> {
        let is_done = |leg: &mut Leg| leg.is_over() && leg.parting.is_none();
        let done: Vec<Leg> = self.callees.extract_if(.., is_done).collect();
        for leg in &done {
            self.gone.push(leg.id);
            self.put(Chore::Forget(leg.id));
        }
        self.spare.extend(done.iter().flat_map(|leg| &leg.media.lines).map(|line| (line.end, line.here)));
        done.into_iter().map(|leg| (leg.media.end, leg.media.here)).collect()
    }

    /// Rings the resolved targets. Each number is a separate attempt.
    pub(in crate::call) fn found(&mut self, now: Now, sought: Vec<Sought>) {
        let (Some(running), Phase::Dialling { .. }) = (self.running.clone(), &self.phase) else { return };
        if let [Sought { to, place: Some(place), .. }] = &sought[..] {
            // If a tenant's flow is ringing other targets too, they keep ringing.
            let is_alone = running.place.is_put_through();
            if is_alone || !self.callees.iter().any(Leg::is_open_attempt) {
                return self.lead_into(now, to.clone(), place.clone());
            }
        }
        let first = self.callees.len();
        for Sought { to, phones, place, cause } in sought {
            let number = self.next_attempt();
            // Leave one attempt for a later local answer.
            if number >= ATTEMPTS_MAX {
                break;
            }
            if phones.is_empty() && refusal::weight(cause) >= refusal::weight(self.best_cause) {
                self.best_cause = cause;
            }
            let end = phones.is_empty().then_some(AttemptEnd { at: now.cluster, cause });
            let (start, answer, quality) = (now.cluster, None, None);
            let line = phones.first().and_then(|phone| phone.target.line.as_ref());
            // In an originated call, the party that Tandem called is responsible for the onward call.
            let is_called = self.caller.direction == LegDirection::Out;
            let maker = || self.payer().or_else(|| is_called.then(|| self.from.clone()));
            let is_outside = line.is_some() || (to.number.starts_with('+') && place.is_none());
            let by = is_outside.then(maker).flatten();
            let charge = line.and_then(|line| line.charge.clone());
            let brought = self.caller.line.as_ref().filter(|_| !is_called && !is_outside);
            let trunk = line.or(brought).map(|line| line.trunk.clone()).unwrap_or_default();
            for phone in phones {
                let mut leg = callee_leg(&running.shown, &running.domain, &to, &phone);
                leg.count_from(self.epoch);
                if running.is_asked(&leg) || self.summons.is_some() {
                    // The leg is first connected to Tandem, so it is offered Tandem's codecs.
                    (leg.asked, leg.is_offered_ours) = (Asked::Due, true);
                }
                self.callees.push(leg);
            }
            let attempt =
                Attempt { number, to, start, answer, end, quality, trunk, by, charge, carriers: Vec::new() };
            self.owe(&attempt);
            self.tries.push(attempt);
        }
        for index in first..self.callees.len() {
            self.ring(now, index);
        }
        self.pay();
        if !self.callees.iter().any(Leg::is_open_attempt) {
            return self.dial_over(now, self.best_cause);
        }
        self.running.iter_mut().for_each(|running| running.is_news = true);
        self.tell_progress();
    }

    /// Sends the caller into another call flow. No phone has to answer for that.
    fn lead_into(&mut self, now: Now, to: Party, place: Place) {
        if !self.running.as_mut().is_some_and(|running| running.may_be_led_on(now)) {
            return self.finish(now, Cause::Unreachable);
        }
        let payer = if place.is_callees() { Some(to.clone()) } else { self.payer() };
        let place = place.paid_by(payer.as_ref());
        self.leave_dial(now, None, Cause::AnsweredElsewhere);
        self.end_tries(now, Cause::AnsweredElsewhere);
        if let Some(transfer) = &self.transfer {
            let number = transfer.party.number.clone();
            self.end_talks(now.cluster, |to| to.number == number);
        }
        // An unanswered caller is answered when the flow first plays something.
        let was_answered = self.caller.stage == Stage::Confirmed;
        let (number, answer) =
            if was_answered { (self.next_attempt(), Some(now.cluster)) } else { (UNNUMBERED, None) };
        let (start, trunk) = (now.cluster, self.attempt.trunk.clone());
        let own = Attempt {
            number,
            to,
            start,
            answer,
            end: None,
            quality: None,
            trunk,
            by: None,
            charge: None,
            carriers: Vec::new(),
        };
        let mut former = std::mem::replace(&mut self.attempt, own);
        if former.answer.is_none() {
            former.end.get_or_insert(AttemptEnd { at: now.cluster, cause: Cause::AnsweredElsewhere });
        }
        self.tries.extend(Some(former).filter(|former| former.number != UNNUMBERED));
        match was_answered {
            true => self.phase = Phase::Served { until_ms: self.end_ms(now) },
            false => self.wait_for_targets(now, self.settings.ring_ms),
        }
        self.transferred(now);
        if let Some(running) = &mut self.running {
            (running.place, running.redirected.0, running.is_news) = (place, None, true);
        }
        self.run(now, Event::Began);
    }

    /// No target answered: a plain call ends, and a call flow continues.
    pub(in crate::call) fn dial_over(&mut self, now: Now, cause: Cause) {
        if self.running.is_none() {
            return self.finish(now, cause);
        }
        self.leave_dial(now, None, cause);
        self.end_tries(now, cause);
        if self.transfer.is_some() {
            return self.transfer_failed(now, cause);
        }
        match self.caller.stage {
            Stage::Confirmed => self.phase = Phase::Served { until_ms: self.end_ms(now) },
            _ => self.wait_for_targets(now, self.settings.ring_ms),
        }
        if let Some(running) = &mut self.running {
            running.clip = running.clip.take().filter(|_| !running.is_ringing_heard);
            running.cause = Some(cause);
        }
        let is_pbx = self.running.as_ref().is_some_and(|running| running.place.pbx().is_some());
        let outcome = match cause {
            // A PBX that rejects the number is not down.
            Cause::UnknownNumber if is_pbx => "declined",
            Cause::Busy => "busy",
            Cause::NoAnswer => "no_answer",
            Cause::Declined => "declined",
            _ => "unreachable",
        };
        self.run(now, Event::Unanswered(outcome));
    }

    /// Bridges an already answered caller to the leg that took the call. If their codecs differ, the caller gets a
    /// re-INVITE.
    pub(in crate::call) fn join(&mut self, now: Now, winner: LegId) {
        self.acknowledge_if_due(winner);
        self.phase = Phase::Talking { winner, until_ms: self.end_ms(now) };
        self.running = None;
        self.answer_joiner(now, winner);
        // A pickup leg was answered with the caller's codecs, but the caller may still be on hold.
        let theirs = self.leg(winner).and_then(|leg| match leg.direction {
            LegDirection::Out => leg.media.remote.clone(),
            LegDirection::In => leg.media.local.clone(),
        });
        let is_asked = self.leg(winner).is_some_and(|leg| leg.direction == LegDirection::Out);
        let is_fine = |theirs: &str| match is_asked {
            true => self.caller.speaks_like(theirs),
            false => !self.caller.is_told_to_wait(),
        };
        if let Some(theirs) = theirs.filter(|theirs| !is_fine(theirs)) {
            self.give_lines(self.caller.id, &theirs);
            self.caller.local_description(&theirs);
            self.caller.may_refuse = true;
            self.caller.refresh = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
            self.refresh_due(now);
        }
        self.set_media();
        self.transferred(now);
    }
}
