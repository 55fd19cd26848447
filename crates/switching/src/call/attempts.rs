//! Call attempts: there is one for each called party, and each becomes a CDR.

use std::collections::BTreeMap;

use tandem_state::bounds::{ATTEMPTS_MAX, GROUP_ATTEMPTS_MAX};
use tandem_state::{Attempt, AttemptEnd, Cause, ClusterTime, LegDirection, LegId, Party};

use super::charging::{Credit, Pacing};
use super::copy_on_write::CopyOnWrite;
use super::flow::UNNUMBERED;
use super::leg::Leg;
use super::legs::Legs;
use crate::machine::Now;
use crate::refusal;

/// A call's attempts, and the credit that they hold.
#[derive(Debug, Clone)]
pub(super) struct Attempts {
    pub(super) current: CopyOnWrite<Attempt>,
    /// The other attempts, made by a call flow.
    pub(super) others: Vec<Attempt>,
    /// The attempt that bills the whole inbound call, if the called DID pays for it (decision 0044).
    pub(super) inbound: Option<Box<Attempt>>,
    /// How long the call had no owner. If it ends before all phones have confirmed that it is still up, this time is
    /// not billed.
    pub(super) outage_ms: u64,
    /// The caller's peer when the call ended.
    pub(super) last_peer: Option<LegId>,
    pub(super) credit: Credit,
    pub(super) pacing: Pacing,
    /// The number of an attempt whose phone has redirected the call.
    redirected: Option<u32>,
    /// The highest attempt number.
    max: u32,
}

impl Attempts {
    pub(super) fn new(current: Attempt, inbound: Option<Box<Attempt>>) -> Attempts {
        Attempts {
            redirected: None,
            max: ATTEMPTS_MAX,
            current: current.into(),
            others: Vec::new(),
            inbound,
            outage_ms: 0,
            last_peer: None,
            credit: Credit::default(),
            pacing: Pacing::default(),
        }
    }
}

impl Attempts {
    /// The trunk that has brought the call, for an attempt within the tenant. With the trunk of an outbound attempt,
    /// one to the tenant's own DID would count as a PSTN call without a price.
    pub(super) fn inbound_trunk(&self, legs: &Legs) -> String {
        let own = self
            .all()
            .chain([&*self.current])
            .find(|attempt| attempt.by.is_none() && !attempt.trunk.is_empty());
        let line = legs.caller.trunk().filter(|_| legs.caller.direction == LegDirection::In);
        let trunk = line.map(|line| &line.trunk).or(own.map(|attempt| &attempt.trunk));
        trunk
            .filter(|_| legs.info.direction == tandem_state::CallDirection::Inbound)
            .cloned()
            .unwrap_or_default()
    }

    /// Ends the attempt of a carrier's leg that has left the call. Another leg may have reached the same number.
    pub(super) fn end_of_carrier_leg(&mut self, legs: &Legs, now: Now, id: LegId) {
        let leg = legs.find_leg(id).filter(|leg| leg.is_trunk() && leg.direction == LegDirection::Out);
        let Some((leg, answered)) = leg.and_then(|leg| Some((leg, leg.dialog.answered()?))) else { return };
        let attempts = self.others.iter_mut().chain([&mut *self.current]);
        let own = attempts.filter(|attempt| attempt.to.number == leg.reached_number());
        let distance =
            |attempt: &&mut Attempt| attempt.answer.map_or(u64::MAX, |at| at.0.abs_diff(answered.0));
        if let Some(attempt) = own.min_by_key(distance).filter(|attempt| attempt.answer.is_some()) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause: Cause::NormalClearing });
        }
    }

    /// Makes the attempt of the winning leg's extension the call's current attempt, and ends the others.
    pub(super) fn promote_winner(
        &mut self,
        legs: &mut Legs,
        now: Now,
        winner: LegId,
        transferor: Option<&str>,
    ) {
        let number = legs.leg_mut(winner).map(|leg| leg.party.number.clone());
        let is_match =
            |attempt: &Attempt| attempt.end.is_none() && Some(&attempt.to.number) == number.as_ref();
        let Some(at) = self.others.iter().rposition(is_match) else {
            // The winner is another phone of the party that was called first.
            return self.end_unanswered(now, Cause::AnsweredElsewhere);
        };
        let taken = self.others.remove(at);
        self.end_unanswered(now, Cause::AnsweredElsewhere);
        match transferor {
            // A callee who is being transferred is still in the call.
            Some(number) => self.end_answered(legs, now.cluster, |to| to.number == number),
            None if self.current.answer.is_none() => {
                self.end_current(now.cluster, self.cause_of_replacement());
            }
            // Tandem originated this attempt, and its party is the caller.
            None if legs.caller.direction == LegDirection::Out && *legs.caller.party == self.current.to => {}
            None => {
                let number = self.current.to.number.clone();
                self.end_answered(legs, now.cluster, |to| to.number == number);
            }
        }
        let own = std::mem::replace(&mut *self.current, taken);
        self.others.extend(Some(own).filter(|own| own.number != UNNUMBERED));
    }

    /// Notes that a phone of this party has redirected the call.
    pub(super) fn note_redirect(&mut self, by: &Party) {
        if self.current.to.number == by.number {
            self.redirected = Some(self.current.number);
        }
    }

    /// The cause of the unanswered current attempt when another one takes its place.
    fn cause_of_replacement(&self) -> Cause {
        if self.redirected == Some(self.current.number) { Cause::NoAnswer } else { Cause::AnsweredElsewhere }
    }

    /// Ends an extension's attempt with the most significant cause, once its last phone has failed.
    pub(super) fn end_of_leg(&mut self, legs: &mut Legs, now: Now, failed: LegId) {
        let Some(number) = legs.leg_mut(failed).map(|leg| leg.party.number.clone()) else { return };
        let phones = || legs.callees.iter().filter(|leg| leg.party.number == number);
        // The party has not rejected a call that rings where another of its phones has redirected it.
        let mut ringing = legs.callees.iter().filter(|leg| leg.is_open_attempt());
        if ringing.any(|leg| leg.party.number == number || leg.control.forwarders.contains(&number)) {
            return;
        }
        let cause = phones().filter_map(|leg| leg.failed).max_by_key(|cause| refusal::weight(*cause));
        // An earlier answered attempt to this number is that of a party who is still in the call.
        let attempts = self.others.iter_mut().rev().filter(|attempt| attempt.to.number == number);
        let own = attempts
            .enumerate()
            .find(|(newer, attempt)| attempt.end.is_none() && (*newer == 0 || attempt.answer.is_none()));
        if let (Some((_, attempt)), Some(cause)) = (own, cause) {
            attempt.end = Some(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Marks an attempt as answered while answer confirmation is pending. It is billed whether or not the callee
    /// accepts.
    pub(super) fn answer_unconfirmed(&mut self, now: Now, number: &str) {
        let is_same_callee = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        if let Some(attempt) = self.others.iter_mut().rfind(is_same_callee) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Ends an attempt that waits for answer confirmation, if `id` was its last open leg.
    pub(super) fn end_unconfirmed(&mut self, legs: &Legs, now: Now, id: LegId, cause: Cause) {
        // A handover ends its attempt by itself.
        let leg = legs.find_leg(id).filter(|leg| leg.is_open_attempt() && !leg.control.is_handover_target);
        let Some(number) = leg.map(|leg| leg.party.number.clone()) else {
            return;
        };
        let is_open = |leg: &Leg| leg.id != id && leg.party.number == number && leg.is_open_attempt();
        if legs.callees.iter().any(is_open) {
            return;
        }

        // The attempt that a winner has just replaced is last in the list, although it is older.
        let own = self.others.iter_mut().filter(|attempt| attempt.to.number == number);
        if let Some(attempt) = own.max_by_key(|attempt| attempt.number).filter(|one| one.answer.is_some()) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the other attempts that were not answered.
    pub(super) fn end_unanswered(&mut self, now: Now, cause: Cause) {
        for attempt in self.others.iter_mut().filter(|attempt| attempt.answer.is_none()) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Ends the answered attempts whose party matches. A charged attempt stays open while its trunk leg is up, whatever
    /// that leg is bridged to, because the carrier bills until then.
    pub(super) fn end_answered(&mut self, legs: &Legs, at: ClusterTime, is_match: impl Fn(&Party) -> bool) {
        let outside = legs.all().filter(|leg| leg.is_trunk() && leg.dialog.is_confirmed());
        let outside: Vec<String> = outside.map(|leg| leg.reached_number().to_owned()).collect();
        let is_charged = |attempt: &Attempt| attempt.charge.is_some() && outside.contains(&attempt.to.number);
        let all = self.others.iter_mut().chain([&mut *self.current]);
        for attempt in all.filter(|attempt| attempt.answer.is_some() && is_match(&attempt.to)) {
            if !is_charged(attempt) {
                attempt.end.get_or_insert(AttemptEnd { at, cause: Cause::NormalClearing });
            }
        }
    }

    /// Ends all answered attempts when the call ends. Charged attempts get `cause`, the others normal clearing.
    pub(super) fn end_all_answered(&mut self, at: ClusterTime, cause: Cause) {
        for attempt in
            self.all_mut().filter(|attempt| attempt.answer.is_some() || attempt.is_inbound_charge())
        {
            let cause = if attempt.charge.is_some() { cause } else { Cause::NormalClearing };
            attempt.end.get_or_insert(AttemptEnd { at, cause });
        }
    }

    /// Marks the current attempt and the inbound attempt as answered.
    pub(super) fn answer(&mut self, now: Now) {
        for attempt in self.inbound.as_deref_mut().into_iter().chain([&mut *self.current]) {
            attempt.answer.get_or_insert(now.cluster);
        }
    }

    /// Undoes the answer, because the caller never received the 200.
    pub(super) fn undo_answer(&mut self) {
        self.current.answer = None;
        self.inbound.iter_mut().for_each(|inbound| inbound.answer = None);
    }

    /// The attempts that become CDRs.
    pub(super) fn all(&self) -> impl Iterator<Item = &Attempt> {
        let all = self.others.iter().chain([&*self.current]).chain(self.inbound.as_deref());
        all.filter(|attempt| attempt.number != UNNUMBERED)
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Attempt> {
        self.others.iter_mut().chain([&mut *self.current]).chain(self.inbound.as_deref_mut())
    }

    pub(super) fn next_number(&self) -> u32 {
        self.all().map(|attempt| attempt.number).max().unwrap_or(0) + 1
    }

    /// Whether another party can be dialled. One attempt is left for a later local answer.
    pub(super) fn has_room(&self) -> bool {
        self.next_number() < self.max
    }

    /// Raises the limit for a ring group. Where there are groups, the replicated state accepts that many attempts.
    pub(super) fn allow_group(&mut self) {
        self.max = GROUP_ATTEMPTS_MAX;
    }

    /// Restores the attempts of a call that was still ringing, and ends those whose legs the lost node had. A mobile
    /// may have answered without confirming.
    pub(super) fn restore_ringing(
        &mut self,
        now: Now,
        mut restored: BTreeMap<u32, Attempt>,
        is_in_flow: bool,
    ) {
        let unconfirmed = restored.extract_if(.., |_, one| one.answer.is_some() && one.by.is_some());
        let mut unconfirmed: Vec<Attempt> = unconfirmed.map(|(_, one)| one).collect();
        for attempt in &mut unconfirmed {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause: Cause::NodeLost });
        }
        self.restore(restored, is_in_flow);
        self.end_unanswered(now, Cause::NodeLost);
        self.others.extend(unconfirmed);
    }

    /// Restores the attempts after a takeover. The last answered one becomes the current attempt.
    pub(super) fn restore(&mut self, mut restored: BTreeMap<u32, Attempt>, is_in_flow: bool) {
        // The state machine keeps the attempts of streams by itself.
        restored.retain(|_, attempt| !attempt.is_stream());
        if restored.keys().any(|number| *number > ATTEMPTS_MAX) {
            self.allow_group();
        }
        self.inbound =
            restored.extract_if(.., |_, one| one.is_inbound_charge()).next().map(|(_, one)| Box::new(one));
        let is_up = |attempt: &&Attempt| attempt.answer.is_some() && attempt.end.is_none();
        let answered = restored.values().rev().find(is_up);
        let answered = answered.or_else(|| restored.values().rev().find(|attempt| attempt.answer.is_some()));
        let present = answered.or_else(|| restored.values().next_back().filter(|_| !is_in_flow));
        if let Some(present) =
            present.map(|attempt| attempt.number).and_then(|number| restored.remove(&number))
        {
            *self.current = present;
        }
        self.others = restored.into_values().collect();
    }
}

impl Attempts {
    /// When an answered call reaches the maximum duration.
    pub(super) fn max_duration_deadline_ms(&self, legs: &Legs, now: Now) -> u64 {
        let answered = self.all().filter_map(|attempt| attempt.answer).min();
        let elapsed_ms = now.cluster.since_ms(answered.unwrap_or(now.cluster));
        now.steady_ms.saturating_add(legs.settings.duration_max_ms.saturating_sub(elapsed_ms))
    }

    /// Ends the current attempt. If it has already ended, the first cause is kept.
    pub(in crate::call) fn end_current(&mut self, at: ClusterTime, cause: Cause) {
        self.current.end.get_or_insert(AttemptEnd { at, cause });
    }

    /// Makes a call flow the current attempt. An unanswered caller is answered when the flow first plays something.
    pub(in crate::call) fn begin_flow(&mut self, legs: &Legs, now: Now, to: Party) {
        let was_answered = legs.caller.dialog.is_confirmed();
        let (number, answer) =
            if was_answered { (self.next_number(), Some(now.cluster)) } else { (UNNUMBERED, None) };
        let (start, trunk) = (now.cluster, self.inbound_trunk(legs));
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
        let cause = self.cause_of_replacement();
        let mut former = std::mem::replace(&mut *self.current, own);
        if former.answer.is_none() {
            former.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
        self.others.extend(Some(former).filter(|former| former.number != UNNUMBERED));
    }

    /// Records the trunk that was tried last for the CDR, and requests a channel on it if it has a limit. Between a
    /// tenant's own trunk and the provider's, the attempt also gets a new charge, which must be reserved.
    pub(super) fn record_trunk(&mut self, legs: &mut Legs, id: LegId) {
        let Some(leg) = legs.leg_mut(id) else { return };
        let Some((line, is_counted)) = leg.trunk().cloned().map(|line| (line, leg.route.has_channel_limit()))
        else {
            return;
        };
        let Some(attempt) = self.of_trunk_leg(legs, id) else { return };
        let (number, is_new) = (attempt.number, attempt.trunk != line.trunk);
        attempt.trunk.clone_from(&line.trunk);
        let charges = attempt.charge.as_ref().zip(line.charge.as_ref());
        let is_repriced = charges.is_some_and(|(old, new)| old.deck.is_empty() != new.deck.is_empty());
        if is_repriced {
            attempt.charge.clone_from(&line.charge);
        }
        if is_repriced || (is_new && is_counted) {
            self.credit.require(number);
        }
    }

    /// The attempt that a trunk leg belongs to.
    pub(super) fn of_trunk_leg(&mut self, legs: &mut Legs, id: LegId) -> Option<&mut Attempt> {
        let leg = legs.leg_mut(id).filter(|leg| leg.is_trunk())?;
        let number = leg.party.number.clone();
        let is_match = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        Some(self.others.iter_mut().rfind(is_match).unwrap_or(&mut *self.current))
    }

    /// The record of a carrier's response on a trunk leg, with the leg's Call-ID.
    fn response_of(&mut self, legs: &mut Legs, id: LegId) -> Option<&mut tandem_state::CarrierResponse> {
        let response = self.of_trunk_leg(legs, id)?.carrier()?;
        response.sip_call_id = String::from(&*legs.leg_mut(id)?.dialog.call_id);
        Some(response)
    }

    /// Records the post-dial delay and the carrier's rate. A response about the callee shows that the carrier accepted
    /// the call.
    pub(super) fn record_post_dial_delay(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let invited_at_ms = legs.leg_mut(id).map_or(0, |leg| leg.invite.sent_at_ms());
        let waited = u32::try_from(now.steady_ms.saturating_sub(invited_at_ms)).unwrap_or(u32::MAX);
        let line = legs.leg_mut(id).and_then(|leg| leg.trunk().cloned());
        if let Some(carried) = self.response_of(legs, id) {
            carried.pdd_ms.get_or_insert(waited);
            line.iter().for_each(|line| line.record_rating(carried));
        }
    }

    /// Records the status of a failure that concerns the callee.
    pub(super) fn record_rejection(&mut self, legs: &mut Legs, id: LegId, status: u16) {
        if let Some(carried) = self.of_trunk_leg(legs, id).and_then(Attempt::carrier) {
            carried.rejected = Some(status);
        }
    }

    /// Records a carrier's failure status. 408 stands for no response.
    pub(super) fn record_carrier_failure(&mut self, legs: &mut Legs, id: LegId, status: u16) {
        self.record_signature(legs, id);
        if let Some(carried) = self.response_of(legs, id) {
            carried.refused = Some(status);
        }
    }
}
