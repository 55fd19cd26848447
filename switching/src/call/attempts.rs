//! Call attempts: there is one for each called party, and each becomes a CDR.

use std::collections::BTreeMap;

use tandem_state::{Attempt, AttemptEnd, Cause, ClusterTime, LegDirection, LegId, Party};

use super::Call;
use super::flow::UNNUMBERED;
use super::leg::{Leg, Stage};
use crate::machine::Now;
use crate::refusal;

impl Call {
    /// Makes the attempt of the winning leg's extension the call's current attempt, and ends the others.
    pub(super) fn promote_winning_attempt(&mut self, now: Now, winner: LegId) {
        let number = self.leg_mut(winner).map(|leg| leg.party.number.clone());
        let is_match =
            |attempt: &Attempt| attempt.end.is_none() && Some(&attempt.to.number) == number.as_ref();
        let Some(at) = self.other_attempts.iter().position(is_match) else {
            // The winner is another phone of the party that was called first.
            return self.end_unanswered_attempts(now, Cause::AnsweredElsewhere);
        };
        let taken = self.other_attempts.remove(at);
        self.end_unanswered_attempts(now, Cause::AnsweredElsewhere);
        match self.transfer.as_ref().map(|transfer| transfer.transferor.number.clone()) {
            // A callee who is being transferred is still in the call.
            Some(number) => self.end_answered_attempts(now.cluster, |to| to.number == number),
            None if self.attempt.answer.is_none() => {
                self.end_attempt(now.cluster, Cause::AnsweredElsewhere);
            }
            // Tandem originated this attempt, and its party is the caller.
            None if self.caller.direction == LegDirection::Out && self.caller.party == self.attempt.to => {}
            None => {
                let number = self.attempt.to.number.clone();
                self.end_answered_attempts(now.cluster, |to| to.number == number);
            }
        }
        let own = std::mem::replace(&mut *self.attempt, taken);
        self.other_attempts.extend(Some(own).filter(|own| own.number != UNNUMBERED));
    }

    /// Ends an extension's attempt with the most significant cause, once its last phone has failed.
    pub(super) fn end_attempt_of_leg(&mut self, now: Now, failed: LegId) {
        let Some(number) = self.leg_mut(failed).map(|leg| leg.party.number.clone()) else { return };
        let phones = || self.callees.iter().filter(|leg| leg.party.number == number);
        if phones().any(Leg::is_open_attempt) {
            return;
        }
        let cause = phones().filter_map(|leg| leg.failed).max_by_key(|cause| refusal::weight(*cause));
        let is_match = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        if let (Some(attempt), Some(cause)) = (self.other_attempts.iter_mut().find(is_match), cause) {
            attempt.end = Some(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Marks an attempt as answered while answer confirmation is pending. It is billed whether or not the callee
    /// accepts.
    pub(super) fn answer_unconfirmed_attempt(&mut self, now: Now, number: &str) {
        let is_same_callee = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        if let Some(attempt) = self.other_attempts.iter_mut().find(is_same_callee) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Ends an attempt that waits for answer confirmation, if `id` was its last open leg.
    pub(super) fn end_unconfirmed_attempt(&mut self, now: Now, id: LegId, cause: Cause) {
        // A handover ends its attempt by itself.
        let leg = self.find_leg(id).filter(|leg| leg.is_open_attempt() && !leg.control.is_handover_target);
        let Some(number) = leg.map(|leg| leg.party.number.clone()) else {
            return;
        };
        let is_open = |leg: &Leg| leg.id != id && leg.party.number == number && leg.is_open_attempt();
        if self.callees.iter().any(is_open) {
            return;
        }
        let is_same_callee = |attempt: &&mut Attempt| attempt.answer.is_some() && attempt.to.number == number;
        for attempt in self.other_attempts.iter_mut().filter(is_same_callee) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the other attempts that were not answered.
    pub(super) fn end_unanswered_attempts(&mut self, now: Now, cause: Cause) {
        for attempt in self.other_attempts.iter_mut().filter(|attempt| attempt.answer.is_none()) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the answered attempts whose party matches. A charged attempt stays open while its trunk leg is up, whatever
    /// that leg is bridged to, because the carrier bills until then.
    pub(super) fn end_answered_attempts(&mut self, at: ClusterTime, is_match: impl Fn(&Party) -> bool) {
        let legs = std::iter::once(&self.caller).chain(&self.callees);
        let outside = legs.filter(|leg| leg.trunk_line.is_some() && leg.stage == Stage::Confirmed);
        let outside: Vec<String> = outside.map(|leg| leg.reached_number().to_owned()).collect();
        let is_charged = |attempt: &Attempt| attempt.charge.is_some() && outside.contains(&attempt.to.number);
        let all = self.other_attempts.iter_mut().chain([&mut *self.attempt]);
        for attempt in all.filter(|attempt| attempt.answer.is_some() && is_match(&attempt.to)) {
            if !is_charged(attempt) {
                attempt.end.get_or_insert(AttemptEnd { at, cause: Cause::NormalClearing });
            }
        }
    }

    /// Ends all answered attempts when the call ends. Charged attempts get `cause`, the others normal clearing.
    pub(super) fn end_all_answered_attempts(&mut self, at: ClusterTime, cause: Cause) {
        for attempt in
            self.attempts_mut().filter(|attempt| attempt.answer.is_some() || attempt.is_inbound_charge())
        {
            let cause = if attempt.charge.is_some() { cause } else { Cause::NormalClearing };
            attempt.end.get_or_insert(AttemptEnd { at, cause });
        }
    }

    /// Marks the current attempt and the inbound attempt as answered.
    pub(super) fn answer_attempt(&mut self, now: Now) {
        for attempt in self.inbound.as_deref_mut().into_iter().chain([&mut *self.attempt]) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Undoes the answer, because the caller never received the 200.
    pub(super) fn undo_answer(&mut self) {
        self.attempt.answer = None;
        self.inbound.iter_mut().for_each(|inbound| inbound.answer = None);
    }

    /// The attempts that become CDRs.
    pub(super) fn attempts(&self) -> impl Iterator<Item = &Attempt> {
        let all = self.other_attempts.iter().chain([&*self.attempt]).chain(self.inbound.as_deref());
        all.filter(|attempt| attempt.number != UNNUMBERED)
    }

    pub(super) fn attempts_mut(&mut self) -> impl Iterator<Item = &mut Attempt> {
        self.other_attempts.iter_mut().chain([&mut *self.attempt]).chain(self.inbound.as_deref_mut())
    }

    pub(super) fn next_attempt(&self) -> u32 {
        self.attempts().map(|attempt| attempt.number).max().unwrap_or(0) + 1
    }

    /// Restores the attempts after a takeover. The last answered one becomes the current attempt.
    pub(super) fn restore_attempts(&mut self, mut restored: BTreeMap<u32, Attempt>) {
        // The state machine keeps the attempts of streams by itself.
        restored.retain(|_, attempt| !attempt.is_stream());
        self.inbound =
            restored.extract_if(.., |_, one| one.is_inbound_charge()).next().map(|(_, one)| Box::new(one));
        let is_up = |attempt: &&Attempt| attempt.answer.is_some() && attempt.end.is_none();
        let answered = restored.values().rev().find(is_up);
        let answered = answered.or_else(|| restored.values().rev().find(|attempt| attempt.answer.is_some()));
        let present =
            answered.or_else(|| restored.values().next_back().filter(|_| self.flow_state.is_none()));
        if let Some(present) =
            present.map(|attempt| attempt.number).and_then(|number| restored.remove(&number))
        {
            *self.attempt = present;
        }
        self.other_attempts = restored.into_values().collect();
    }
}
