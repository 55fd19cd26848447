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
    pub(super) fn take_from_flow(&mut self, now: Now, winner: LegId) {
        let number = self.leg(winner).map(|leg| leg.party.number.clone());
        let is_it = |attempt: &Attempt| attempt.end.is_none() && Some(&attempt.to.number) == number.as_ref();
        let Some(at) = self.tries.iter().position(is_it) else {
            // The winner is another phone of the party that was called first.
            return self.end_tries(now, Cause::AnsweredElsewhere);
        };
        let taken = self.tries.remove(at);
        self.end_tries(now, Cause::AnsweredElsewhere);
        match self.transfer.as_ref().map(|transfer| transfer.party.number.clone()) {
            // A callee who is being transferred is still in the call.
            Some(number) => self.end_talks(now.cluster, |to| to.number == number),
            None if self.attempt.answer.is_none() => {
                self.end_attempt(now.cluster, Cause::AnsweredElsewhere);
            }
            // Tandem originated this attempt, and its party is the caller.
            None if self.caller.direction == LegDirection::Out && self.caller.party == self.attempt.to => {}
            None => {
                let number = self.attempt.to.number.clone();
                self.end_talks(now.cluster, |to| to.number == number);
            }
        }
        let own = std::mem::replace(&mut self.attempt, taken);
        self.tries.extend(Some(own).filter(|own| own.number != UNNUMBERED));
    }

    /// Ends an extension's attempt with the most significant cause, once its last phone has failed.
    pub(super) fn end_try_of(&mut self, now: Now, failed: LegId) {
        let Some(number) = self.leg(failed).map(|leg| leg.party.number.clone()) else { return };
        let phones = || self.callees.iter().filter(|leg| leg.party.number == number);
        if phones().any(Leg::is_open_attempt) {
            return;
        }
        let cause = phones().filter_map(|leg| leg.failed).max_by_key(|cause| refusal::weight(*cause));
        let is_it = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        if let (Some(attempt), Some(cause)) = (self.tries.iter_mut().find(is_it), cause) {
            attempt.end = Some(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Marks an attempt as answered while answer confirmation is pending. It is billed whether or not the callee
    /// accepts.
    pub(super) fn answer_asked(&mut self, now: Now, number: &str) {
        let is_his = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        if let Some(attempt) = self.tries.iter_mut().find(is_his) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Ends an attempt that waits for answer confirmation, if `id` was its last open leg.
    pub(super) fn end_asked(&mut self, now: Now, id: LegId, cause: Cause) {
        let Some(number) =
            self.leg(id).filter(|leg| leg.is_open_attempt()).map(|leg| leg.party.number.clone())
        else {
            return;
        };
        let is_open = |leg: &Leg| leg.id != id && leg.party.number == number && leg.is_open_attempt();
        if self.callees.iter().any(is_open) {
            return;
        }
        let is_his = |attempt: &&mut Attempt| attempt.answer.is_some() && attempt.to.number == number;
        for attempt in self.tries.iter_mut().filter(is_his) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the other attempts that were not answered.
    pub(super) fn end_tries(&mut self, now: Now, cause: Cause) {
        for attempt in self.tries.iter_mut().filter(|attempt| attempt.answer.is_none()) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the answered attempts whose party matches. A charged attempt stays open while its trunk leg is up, whatever
    /// that leg is bridged to, because the carrier bills until then.
    pub(super) fn end_talks(&mut self, at: ClusterTime, is_it: impl Fn(&Party) -> bool) {
        let legs = std::iter::once(&self.caller).chain(&self.callees);
        let outside = legs.filter(|leg| leg.line.is_some() && leg.stage == Stage::Confirmed);
        let outside: Vec<String> = outside.map(|leg| leg.party.number.clone()).collect();
        let is_charged = |attempt: &Attempt| attempt.charge.is_some() && outside.contains(&attempt.to.number);
        let all = self.tries.iter_mut().chain([&mut self.attempt]);
        for attempt in all.filter(|attempt| attempt.answer.is_some() && is_it(&attempt.to)) {
            if !is_charged(attempt) {
                attempt.end.get_or_insert(AttemptEnd { at, cause: Cause::NormalClearing });
            }
        }
    }

    /// Ends all answered attempts when the call ends. Charged attempts get `cause`, the others normal clearing.
    pub(super) fn end_all_talks(&mut self, at: ClusterTime, cause: Cause) {
        for attempt in
            self.attempts_mut().filter(|attempt| attempt.answer.is_some() || attempt.is_inbound_charge())
        {
            let cause = if attempt.charge.is_some() { cause } else { Cause::NormalClearing };
            attempt.end.get_or_insert(AttemptEnd { at, cause });
        }
    }

    /// Marks the current attempt and the inbound attempt as answered.
    pub(super) fn answer_attempt(&mut self, now: Now) {
        for attempt in self.inbound.as_deref_mut().into_iter().chain([&mut self.attempt]) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Undoes the answer, because the caller never received the 200.
    pub(super) fn forget_answer(&mut self) {
        self.attempt.answer = None;
        self.inbound.iter_mut().for_each(|inbound| inbound.answer = None);
    }

    /// The attempts that become CDRs.
    pub(super) fn attempts(&self) -> impl Iterator<Item = &Attempt> {
        let all = self.tries.iter().chain([&self.attempt]).chain(self.inbound.as_deref());
        all.filter(|attempt| attempt.number != UNNUMBERED)
    }

    pub(super) fn attempts_mut(&mut self) -> impl Iterator<Item = &mut Attempt> {
        self.tries.iter_mut().chain([&mut self.attempt]).chain(self.inbound.as_deref_mut())
    }

    pub(super) fn next_attempt(&self) -> u32 {
        self.attempts().map(|attempt| attempt.number).max().unwrap_or(0) + 1
    }

    /// Restores the attempts after a takeover. The last answered one becomes the current attempt.
    pub(super) fn take_attempts(&mut self, mut made: BTreeMap<u32, Attempt>) {
        self.inbound =
            made.extract_if(.., |_, one| one.is_inbound_charge()).next().map(|(_, one)| Box::new(one));
        let is_up = |attempt: &&Attempt| attempt.answer.is_some() && attempt.end.is_none();
        let answered = made.values().rev().find(is_up);
        let answered = answered.or_else(|| made.values().rev().find(|attempt| attempt.answer.is_some()));
        let present = answered.or_else(|| made.values().next_back().filter(|_| self.running.is_none()));
        if let Some(present) = present.map(|attempt| attempt.number).and_then(|number| made.remove(&number)) {
            self.attempt = present;
        }
        self.tries = made.into_values().collect();
    }
}
