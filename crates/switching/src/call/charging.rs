//! Online charging. No INVITE goes to a carrier before Raft has committed a reservation for the first interval. The
//! call extends the reservation before it runs out, and ends with the paid time if that is refused.
//!
//! [`Credit`] holds the state. This file connects it to the call's attempts and legs.

mod credit;
mod pacing;

use tandem_state::{Attempt, CallChange, Cause, Charge, ClusterTime, LegId, Refusal, Reply};

pub(super) use self::credit::Credit;
use self::credit::{CreditAction, Outcome, lacks_credit};
pub(super) use self::pacing::{Pacing, Retry};
use super::attempts::Attempts;
use super::leg::Leg;
use super::legs::Legs;
use super::{Call, Creation, Output, Phase, Proposal};
use crate::machine::Now;
use crate::refusal;

impl Attempts {
    /// Requires a reservation for an attempt that is charged, or that needs a channel of a trunk with a channel limit.
    pub(super) fn require_reservation(&mut self, legs: &Legs, attempt: &Attempt) {
        let has_channel_limit =
            |leg: &Leg| leg.route.has_channel_limit() && leg.party.number == attempt.to.number;
        if attempt.charge.is_some() || legs.callees.iter().any(has_channel_limit) {
            self.credit.require(attempt.number);
        }
    }

    /// `CreateCall` also makes the first reservation, which saves a log entry.
    pub(super) fn reserve_with_creation(&mut self, legs: &Legs) {
        let own = (*self.current).clone();
        self.require_reservation(legs, &own);
        self.credit.request_all();
    }

    fn needs_reservation(&self, legs: &Legs, id: LegId) -> bool {
        let Some(leg) = legs.callees.iter().find(|leg| leg.id == id) else { return false };
        let is_unreserved = |attempt: &Attempt| {
            attempt.to.number == leg.party.number && self.credit.is_unreserved(attempt.number)
        };
        let is_caller_unpaid = self.inbound.is_some() && legs.creation == Creation::Pending;
        is_caller_unpaid || self.all().any(is_unreserved)
    }

    /// The attempts for an ordinary checkpoint. A reservation has its own proposal, because a refused one is not
    /// stored.
    pub(super) fn for_checkpoint(&self) -> impl Iterator<Item = &Attempt> {
        self.all().filter(|attempt| attempt.end.is_some() || !self.credit.is_unreserved(attempt.number))
    }

    /// Sends a leg's first INVITE as soon as its reservation is committed.
    pub(super) fn invite_when_reserved(&mut self, legs: &mut Legs, id: LegId, request: Output) {
        if !self.needs_reservation(legs, id) {
            return legs.emit(request);
        }
        legs.leg_mut(id).into_iter().for_each(|leg| leg.invite.suspend_timer());
        self.credit.hold(id, request);
    }

    /// Proposes the missing reservations.
    pub(super) fn propose_reservations(&mut self, legs: &mut Legs) {
        if legs.creation != Creation::Created || !self.credit.can_request() {
            return;
        }
        self.credit.request_all();
        // Ended attempts are included, which releases their reservations.
        let is_included =
            |attempt: &&Attempt| attempt.end.is_some() || self.credit.is_requested(attempt.number);
        let attempts = self.all().filter(is_included).cloned().collect();
        legs.propose_checkpoint(Proposal::Reserve, CallChange { attempts, ..CallChange::default() });
    }

    /// Halves the first interval if credit was short. False if it cannot get shorter.
    pub(super) fn retry_shorter_reservation(&mut self, outcome: Option<&Result<Reply, Refusal>>) -> bool {
        if !lacks_credit(outcome) {
            return false;
        }
        let all = self.others.iter_mut().chain([&mut *self.current]);
        let requested = all.filter(|attempt| self.credit.is_requested(attempt.number));
        let mut is_less = false;
        for charge in requested.filter_map(|attempt| attempt.charge.as_mut()) {
            let less = (charge.paid_s / 2).max(charge.tariff.increments.first_s);
            is_less |= less < charge.paid_s;
            charge.paid_s = less.min(charge.paid_s);
        }
        is_less
    }

    /// The answered attempts that are charged: number, answer time and charge.
    fn charged(&self) -> impl Iterator<Item = (u32, ClusterTime, &Charge)> {
        let open = self.all().filter(|attempt| attempt.end.is_none());
        open.filter_map(|attempt| Some((attempt.number, attempt.answer?, attempt.charge.as_ref()?)))
    }

    /// Updates the end of the paid time from the attempts.
    pub(super) fn update_paid_time(&mut self, now: Now) {
        let ends = self.charged().map(|(_, answer, charge)| answer.plus_ms(u64::from(charge.paid_s) * 1_000));
        let end = ends.min();
        self.credit.set_paid_until(now, end);
    }

    pub(super) fn on_reservation_extended(&mut self, outcome: Outcome) {
        let Some(seconds) = self.credit.on_extended(outcome) else { return };
        let open = self.all_mut().filter(|attempt| attempt.end.is_none() && attempt.answer.is_some());
        for charge in open.filter_map(|attempt| attempt.charge.as_mut()) {
            charge.paid_s += seconds;
        }
    }
}

impl Call {
    /// Moves the legs of a trunk without a free channel to their next trunks. False if no leg is left.
    pub(super) fn fail_over_full_trunks(
        &mut self,
        now: Now,
        outcome: Option<&Result<Reply, Refusal>>,
    ) -> bool {
        let Some(Err(Refusal::TrunkFull(full))) = outcome else { return false };
        let at_full = self
            .attempts
            .credit
            .release(|id| self.legs.callees.iter().any(|leg| leg.id == id && leg.uses_trunk(full)));
        if at_full.is_empty() && self.legs.creation == Creation::Pending {
            // The full trunk is the one on which the call arrived.
            return false;
        }
        let mut unroutable = Vec::new();
        for (id, request) in at_full {
            self.legs.leg_mut(id).into_iter().for_each(|leg| leg.route.skip(full));
            if !self.dialling.dial_next_flow(&mut self.legs, &mut self.attempts, now, id) {
                unroutable.push((id, request));
            }
        }
        if !self.attempts.credit.holds_any() {
            unroutable.into_iter().for_each(|(id, request)| self.attempts.credit.hold(id, request));
            return false;
        }
        for (id, _) in unroutable {
            self.dialling.on_target_failed(&mut self.legs, &mut self.attempts, now, id, Cause::LimitReached);
            self.follow_up(now);
        }
        true
    }

    /// Sends the INVITEs whose reservation was committed, and fails the legs whose reservation was refused.
    pub(super) fn on_reservation_outcome(&mut self, now: Now, outcome: Outcome) {
        let paced = self.dialling.pace(&mut self.legs, &mut self.attempts, now, &outcome);
        if paced == Some(Retry::Later) {
            return;
        }
        if paced.is_some()
            || self.attempts.retry_shorter_reservation(outcome.as_ref())
            || self.fail_over_full_trunks(now, outcome.as_ref())
        {
            self.attempts.credit.withdraw_request();
            return self.attempts.propose_reservations(&mut self.legs);
        }
        self.attempts.credit.settle(&outcome);
        let refused = match outcome {
            Some(Ok(_)) => None,
            Some(Err(refused)) => Some(refusal::cause_of_refusal(&refused)),
            None => Some(Cause::Internal),
        };
        for (id, request) in self.attempts.credit.release(|_| true) {
            match refused {
                _ if self.attempts.needs_reservation(&self.legs, id) => {
                    self.attempts.credit.hold(id, request)
                }
                Some(cause) => {
                    self.dialling.on_target_failed(&mut self.legs, &mut self.attempts, now, id, cause)
                }
                None => {
                    self.legs.leg_mut(id).into_iter().for_each(|leg| leg.invite.start_timer(now));
                    self.legs.emit(request);
                }
            }
            self.follow_up(now);
        }
        self.attempts.propose_reservations(&mut self.legs);
    }

    pub(super) fn on_credit_timer(&mut self, now: Now) {
        if self.attempts.pacing.take_due(now) {
            match (self.legs.creation, matches!(self.legs.phase, Phase::Ending { .. } | Phase::Over)) {
                (Creation::Pending, false) => self.legs.propose_creation(self.record().create_command()),
                (Creation::Pending, true) => {
                    self.legs.creation = Creation::Missing;
                    self.propose_end_when_ready();
                }
                (_, false) => {
                    self.attempts.credit.withdraw_request();
                    self.attempts.propose_reservations(&mut self.legs);
                }
                (_, true) => {}
            }
        }
        match self.attempts.credit.handle_timeout(now) {
            Some(CreditAction::Extend(seconds)) => {
                let paid_s = self
                    .attempts
                    .charged()
                    .map(|(number, _, charge)| (number, charge.paid_s + seconds))
                    .collect();
                self.legs
                    .propose_checkpoint(Proposal::Extend, CallChange { paid_s, ..CallChange::default() });
            }
            // The paid time of a mobile that has yet to confirm must not end the conversation.
            Some(CreditAction::HangUp { cause, .. })
                if self.mobility.abandon(
                    &mut self.legs,
                    &mut self.attempts,
                    &mut self.recorder,
                    now,
                    cause,
                ) => {}
            Some(CreditAction::HangUp { cause, late_ms }) => {
                self.attempts.outage_ms = self.attempts.outage_ms.max(late_ms);
                self.finish(now, cause);
            }
            None => {}
        }
    }
}
