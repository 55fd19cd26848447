//! Online charging. No INVITE goes to a carrier before Raft has committed a reservation for the first interval. The
//! call extends the reservation before it runs out, and ends with the paid time if that is refused.
//!
//! [`Credit`] holds the state. This file connects it to the call's attempts and legs.

mod credit;

use tandem_state::{Attempt, CallChange, Cause, Charge, ClusterTime, LegId, Refusal, Reply};

pub(super) use self::credit::Credit;
use self::credit::{Due, Outcome, lacks_credit};
use super::leg::{Leg, Stage};
use super::signalling::dial::SILENT_MS;
use super::{Call, Creation, Output, Proposal};
use crate::machine::Now;
use crate::refusal;
use crate::routing::Target;

impl Call {
    /// Requires a reservation for an attempt that is charged, or that needs a channel of a trunk with a channel limit.
    pub(super) fn owe(&mut self, attempt: &Attempt) {
        let is_counted = |leg: &Leg| leg.is_counted && leg.party.number == attempt.to.number;
        if attempt.charge.is_some() || self.callees.iter().any(is_counted) {
            self.credit.require(attempt.number);
        }
    }

    /// `CreateCall` also makes the first reservation, which saves a log entry.
    pub(super) fn pay_by_creation(&mut self) {
        let own = self.attempt.clone();
        self.owe(&own);
        self.credit.request_all();
    }

    fn needs_reservation(&self, id: LegId) -> bool {
        let Some(leg) = self.callees.iter().find(|leg| leg.id == id) else { return false };
        let is_unreserved = |attempt: &Attempt| {
            attempt.to.number == leg.party.number && self.credit.is_unreserved(attempt.number)
        };
        let is_caller_unpaid = self.inbound.is_some() && self.create == Creation::Pending;
        is_caller_unpaid || self.attempts().any(is_unreserved)
    }

    /// The attempts for an ordinary checkpoint. A reservation has its own proposal, because a refused one is not stored.
    pub(super) fn known_attempts(&self) -> impl Iterator<Item = &Attempt> {
        self.attempts().filter(|attempt| attempt.end.is_some() || !self.credit.is_unreserved(attempt.number))
    }

    /// Sends a leg's first INVITE as soon as its reservation is committed.
    pub(super) fn open_when_paid(&mut self, id: LegId, request: Output) {
        if !self.needs_reservation(id) {
            return self.put(request);
        }
        self.leg(id).into_iter().for_each(|leg| leg.silent_until_ms = u64::MAX);
        self.credit.hold(id, request);
    }

    /// Proposes the missing reservations.
    pub(super) fn pay(&mut self) {
        if self.create != Creation::Created || !self.credit.can_request() {
            return;
        }
        self.credit.request_all();
        // Ended attempts are included, which releases their reservations.
        let is_included =
            |attempt: &&Attempt| attempt.end.is_some() || self.credit.is_requested(attempt.number);
        let attempts = self.attempts().filter(is_included).cloned().collect();
        self.propose_checkpoint(Proposal::Pay, CallChange { attempts, ..CallChange::default() });
    }

    /// Halves the first interval if credit was short. False if it cannot get shorter.
    pub(super) fn asks_for_less(&mut self, outcome: Option<&Result<Reply, Refusal>>) -> bool {
        if !lacks_credit(outcome) {
            return false;
        }
        let all = self.tries.iter_mut().chain([&mut self.attempt]);
        let requested = all.filter(|attempt| self.credit.is_requested(attempt.number));
        let mut is_less = false;
        for charge in requested.filter_map(|attempt| attempt.charge.as_mut()) {
            let less = (charge.paid_s / 2).max(charge.tariff.increments.first_s);
            is_less |= less < charge.paid_s;
            charge.paid_s = less.min(charge.paid_s);
        }
        is_less
    }

    /// Moves the legs of a trunk without a free channel to their next trunks. False if no leg is left.
    pub(super) fn turns_from_full(&mut self, now: Now, outcome: Option<&Result<Reply, Refusal>>) -> bool {
        let Some(Err(Refusal::TrunkFull(full))) = outcome else { return false };
        let at_full =
            self.credit.release(|id| self.callees.iter().any(|leg| leg.id == id && leg.is_by(full)));
        if at_full.is_empty() && self.create == Creation::Pending {
            // The full trunk is the one on which the call arrived.
            return false;
        }
        let mut unroutable = Vec::new();
        for (id, request) in at_full {
            let is_free = |next: &Target| next.line.as_ref().is_none_or(|line| line.trunk != *full);
            self.leg(id).into_iter().for_each(|leg| leg.next.retain(is_free));
            if !self.ring_by_next_flow(now, id) {
                unroutable.push((id, request));
            }
        }
        if !self.credit.holds_any() {
            unroutable.into_iter().for_each(|(id, request)| self.credit.hold(id, request));
            return false;
        }
        for (id, _) in unroutable {
            self.target_failed(now, id, Cause::LimitReached);
        }
        true
    }

    /// Sends the INVITEs whose reservation was committed, and fails the legs whose reservation was refused.
    pub(super) fn pay_decided(&mut self, now: Now, outcome: Outcome) {
        if self.asks_for_less(outcome.as_ref()) || self.turns_from_full(now, outcome.as_ref()) {
            self.credit.withdraw_request();
            return self.pay();
        }
        self.credit.settle(&outcome);
        let refused = match outcome {
            Some(Ok(_)) => None,
            Some(Err(refused)) => Some(refusal::cause_of_refusal(&refused)),
            None => Some(Cause::Internal),
        };
        for (id, request) in self.credit.release(|_| true) {
            match refused {
                _ if self.needs_reservation(id) => self.credit.hold(id, request),
                Some(cause) => self.target_failed(now, id, cause),
                None => {
                    self.leg(id).into_iter().for_each(|leg| leg.start_invite_timer(now));
                    self.put(request);
                }
            }
        }
        self.pay();
    }

    /// The answered attempts that are charged: number, answer time and charge.
    fn paying(&self) -> impl Iterator<Item = (u32, ClusterTime, &Charge)> {
        let open = self.attempts().filter(|attempt| attempt.end.is_none());
        open.filter_map(|attempt| Some((attempt.number, attempt.answer?, attempt.charge.as_ref()?)))
    }

    /// Updates the end of the paid time from the attempts.
    pub(super) fn watch_credit(&mut self, now: Now) {
        let ends = self.paying().map(|(_, answer, charge)| answer.plus_ms(u64::from(charge.paid_s) * 1_000));
        let end = ends.min();
        self.credit.set_paid_until(now, end);
    }

    pub(super) fn credit_due(&mut self, now: Now) {
        match self.credit.handle_timeout(now) {
            Some(Due::Extend(seconds)) => {
                let paid_s =
                    self.paying().map(|(number, _, charge)| (number, charge.paid_s + seconds)).collect();
                self.propose_checkpoint(Proposal::Stretch, CallChange { paid_s, ..CallChange::default() });
            }
            Some(Due::HangUp { cause, late_ms }) => {
                self.outage_ms = self.outage_ms.max(late_ms);
                self.finish(now, cause);
            }
            None => {}
        }
    }

    pub(super) fn stretched(&mut self, outcome: Outcome) {
        let Some(seconds) = self.credit.extended(outcome) else { return };
        let open = self.attempts_mut().filter(|attempt| attempt.end.is_none() && attempt.answer.is_some());
        for charge in open.filter_map(|attempt| attempt.charge.as_mut()) {
            charge.paid_s += seconds;
        }
    }
}

impl Leg {
    fn start_invite_timer(&mut self, now: Now) {
        if let Stage::Inviting { .. } = self.stage {
            self.silent_until_ms = now.steady_ms.saturating_add(SILENT_MS);
            self.asked_ms = now.steady_ms;
        }
    }
}
