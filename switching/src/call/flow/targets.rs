//! Whom a callflow rings: it names extensions, the node finds their phones, and the flow goes on when nobody answers.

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

/// Who is to be rung for a caller who was answered already.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wanted {
    /// For whom.
    pub from: Party,
    /// Who called first, if he leads that one on.
    pub first: Option<Party>,
    /// Their numbers, as he would dial them.
    pub to: Vec<String>,
    /// The caller has typed the PIN that is wanted for it.
    pub is_proved: bool,
    /// `from` has made this call, and it has no way to outside yet: that would be no second call of his.
    pub is_own_call: bool,
    /// Instead, for this call: the one who talks to this leg of another. He gets the new dialog in place of that one.
    pub instead_of: Option<(CallId, LegId)>,
    /// Ends of the media session that are free for them, each with our RTP address.
    pub ends: Vec<(EndId, SocketAddr)>,
}

/// Extensions that a callflow rings, and what was found of each.
#[derive(Debug, Clone)]
pub struct Sought {
    /// Who is called.
    pub to: Party,
    /// Its phones; none if it has none now.
    pub phones: Vec<SetupTarget>,
    /// The start of the callflow that the number leads to instead.
    pub place: Option<Place>,
    /// Why it has no phones that ring, if so.
    pub cause: Cause,
}

impl Call {
    pub(in crate::call) fn wait_for_targets(&mut self, now: Now, ring_ms: u64) {
        let ring_until_ms = now.steady_ms.saturating_add(ring_ms);
        self.phase = Phase::Dialling { ringing: Ringing::No, ring_until_ms };
    }

    /// The phones of these extensions are to ring; where they are, the node knows.
    pub(in crate::call) fn seek(&mut self, now: Now, to: Vec<String>, ring_ms: u64) {
        let until_ms = now.steady_ms.saturating_add(ring_ms);
        match &mut self.phase {
            // Beside others.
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

    /// The party that leads the caller on. Its rights and limits count where that leads to outside (decision 0044).
    fn payer(&self) -> Option<Party> {
        let redirected = self.running.as_ref().and_then(|running| running.redirected.0.clone());
        let transferred = || self.transfer.as_ref().map(|transfer| transfer.party.clone());
        let by_flow = || {
            let place = &self.running.as_deref()?.place;
            let is_callees = place.is_callees() || self.direction == CallDirection::Inbound;
            let first = if is_callees { &self.to } else { &self.from };
            (!place.is_put_through()).then(|| place.payer.as_ref().unwrap_or(first).clone())
        };
        // A successor knows it by what was tried before.
        let before = || self.tries.iter().rev().find_map(|attempt| attempt.by.clone());
        redirected.or_else(transferred).or_else(by_flow).or_else(before)
    }

    /// Forgets the legs that are over; others take their places in the media session.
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

    /// The phones that are to ring. Each extension is an attempt of its own.
    pub(in crate::call) fn found(&mut self, now: Now, sought: Vec<Sought>) {
        let (Some(running), Phase::Dialling { .. }) = (self.running.clone(), &self.phase) else { return };
        if let [Sought { to, place: Some(place), .. }] = &sought[..] {
            // Where a tenant's flow rings others too, they ring on.
            let is_alone = running.place.is_put_through();
            if is_alone || !self.callees.iter().any(Leg::is_open_attempt) {
                return self.lead_into(now, to.clone(), place.clone());
            }
        }
        let first = self.callees.len();
        for Sought { to, phones, place, cause } in sought {
            let number = self.next_attempt();
            // The switch itself may answer after that, which is one more.
            if number >= ATTEMPTS_MAX {
                break;
            }
            if phones.is_empty() && refusal::weight(cause) >= refusal::weight(self.best_cause) {
                self.best_cause = cause;
            }
            let end = phones.is_empty().then_some(AttemptEnd { at: now.cluster, cause });
            let (start, answer, quality) = (now.cluster, None, None);
            let line = phones.first().and_then(|phone| phone.target.line.as_ref());
            // Whom the switch has called makes the call that he is put through to.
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
                    // It hears the switch at first.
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

    /// A caller who is led on to a callflow: nobody has to answer for that.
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
        // One that was not answered yet is, when the flow has something to say.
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

    /// Nobody answered: a plain call is over, a callflow goes on.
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
            // A PBX that says so is not down.
            Cause::UnknownNumber if is_pbx => "declined",
            Cause::Busy => "busy",
            Cause::NoAnswer => "no_answer",
            Cause::Declined => "declined",
            _ => "unreachable",
        };
        self.run(now, Event::Unanswered(outcome));
    }

    /// A phone has taken over a caller who was answered before: both hear each other. Who was agreed with on another codec is asked to
    /// change it.
    pub(in crate::call) fn join(&mut self, now: Now, winner: LegId) {
        self.acknowledge_if_due(winner);
        self.phase = Phase::Talking { winner, until_ms: self.end_ms(now) };
        self.running = None;
        self.answer_joiner(now, winner);
        // Who took the call himself was told what the caller speaks. But that one may have been told to wait.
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
