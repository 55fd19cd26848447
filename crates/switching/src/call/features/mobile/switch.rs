//! The end of a handover: the new leg replaces the former one, which is then hung up.

use tandem_state::calls::{MoveKind, MoveOutcome};
use tandem_state::{Attempt, AttemptEnd, Cause, LegId, LegRecord};

use super::HandoverStage;
use crate::call::attempts::Attempts;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::features::mobile::Mobility;
use crate::call::leg::Leg;
use crate::call::leg::SignallingPath;
use crate::call::legs::Legs;
use crate::call::{Call, CheckpointState, Phase};
use crate::machine::Now;

impl Mobility {
    /// Whether the extension has left this leg, which waits for its BYE.
    pub(in crate::call) fn has_left(&self, id: LegId) -> bool {
        let handover = self.handover.as_ref();
        handover.is_some_and(|handover| handover.former == id && handover.stage == HandoverStage::Committing)
    }
}

impl Legs {
    /// Gives the leg `id` the extension's identity and controls.
    fn take_over_party(&mut self, id: LegId, former: LegId, is_to_mobile: bool) {
        let Some(former) = self.leg_mut(former) else { return };
        former.refresh.cancel();
        former.pending_ping = None;
        let (party, control) = (former.party.clone(), former.control.clone());
        let Some(leg) = self.leg_mut(id) else { return };
        let mobile = if is_to_mobile { leg.party.number.clone() } else { String::new() };
        leg.party.continue_from(&party);
        leg.control.complete_handover(control, mobile);
        leg.confirmation = AnswerConfirmation::NotRequired;
        leg.store_negotiated_codec();
    }

    /// The phone on leg `id` has pulled the call from leg `former` with its own INVITE.
    pub(in crate::call) fn inherit_controls(&mut self, id: LegId, former: LegId) {
        let Some((party, control)) =
            self.find_leg(former).map(|leg| (leg.party.clone(), leg.control.clone()))
        else {
            return;
        };
        let Some(leg) = self.leg_mut(id).filter(|leg| leg.party.number == party.number) else { return };
        leg.party.withhold_if(party.is_private());
        leg.control.pull_from(control, &party.number);
    }
}

impl Attempts {
    /// Makes a winner that has rung as an extension's mobile that extension. As after a handover, the conversation is
    /// the extension's attempt, and the mobile's own goes on for its charge.
    pub(in crate::call) fn adopt_mobile(&mut self, legs: &mut Legs, now: Now, winner: LegId) {
        let Some(leg) = legs.leg_mut(winner) else { return };
        let Some(to) = leg.control.answer_as_mobile(&leg.party.number) else { return };
        leg.party.identify(to.clone());
        if self
            .others
            .iter()
            .any(|one| one.to.number == to.number && one.answer.is_none() && one.end.is_none())
        {
            return;
        }
        let (number, start, trunk) = (self.next_number(), now.cluster, self.inbound_trunk(legs));
        let (answer, end, quality, by, charge, carriers) = Default::default();
        self.others.push(Attempt { number, to, start, answer, end, quality, trunk, by, charge, carriers });
    }

    /// Stops billing the mobiles whose legs have ended while the call continues. Returns whether there were any.
    pub(in crate::call) fn end_left_mobiles(&mut self, legs: &mut Legs, now: Now) -> bool {
        let left = legs.callees.iter_mut().filter(|leg| leg.is_over());
        let numbers: Vec<String> = left.filter_map(|leg| leg.control.leave_mobile()).collect();
        for number in &numbers {
            self.end_mobile(now, number, Cause::NormalClearing);
        }
        !numbers.is_empty()
    }

    fn end_mobile(&mut self, now: Now, number: &str, cause: Cause) {
        for attempt in self.all_mut().filter(|attempt| attempt.by.is_some() && attempt.to.number == number) {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
    }

    /// Cleans up after a takeover: a handover that was still ringing fails.
    pub(in crate::call) fn resume_handover(
        &mut self,
        legs: &mut Legs,
        now: Now,
        others: &[(LegRecord, SignallingPath)],
    ) {
        // A transferor's leg may be at a mobile too.
        for number in others.iter().filter_map(|(leg, _)| leg.mobile()) {
            self.end_mobile(now, number, Cause::NodeLost);
        }
        let has_moved =
            |leg: &Leg| leg.control.last_move.as_ref().is_some_and(|one| one.kind == MoveKind::Handover);
        if legs.winner().is_none()
            || !legs.bridged_legs().any(|leg| has_moved(leg) || leg.control.is_mobile())
        {
            return;
        }
        let moves = legs.bridged_legs().filter_map(|leg| leg.control.last_move.clone());
        let ringing =
            moves.filter(|one| one.kind == MoveKind::Handover && one.outcome == MoveOutcome::Pending);
        for number in ringing.map(|one| one.to).collect::<Vec<_>>() {
            self.end_mobile(now, &number, Cause::NodeLost);
        }
        for leg in legs.all_mut() {
            leg.control.settle_move(MoveKind::Handover, MoveOutcome::Failed(Cause::NodeLost));
        }
        self.restore_conversation(legs);
    }

    /// A successor takes the last answered attempt for the conversation's, but a mobile's attempt may end before it.
    fn restore_conversation(&mut self, legs: &Legs) {
        let is_mobiles = legs.bridged_legs().any(|leg| leg.control.mobile == self.current.to.number);
        let is_replaced = is_mobiles || self.current.end.is_some();
        let is_up = |attempt: &&mut Attempt| attempt.answer.is_some() && attempt.end.is_none();
        if let Some(conversation) = self.others.iter_mut().rev().find(is_up).filter(|_| is_replaced) {
            std::mem::swap(&mut *self.current, conversation);
        }
    }
}

impl Call {
    /// Bridges the leg that has taken the call, once no relayed request is pending on the former one.
    pub(super) fn switch_when_ready(&mut self, now: Now) {
        let is_idle = self.offers.is_idle() && self.info_relay.is_idle();
        let Some(handover) = &mut self.mobility.handover else { return };
        let HandoverStage::Accepted { leg, at_ms } = handover.stage else { return };
        if !self.legs.callees.iter().any(|target| target.id == leg && target.awaits_confirmation()) {
            return handover.stage = HandoverStage::Ringing;
        }
        if at_ms.is_some_and(|at_ms| now.steady_ms < at_ms) {
            return;
        }
        handover.stage =
            if is_idle { HandoverStage::Committing } else { HandoverStage::Accepted { leg, at_ms: None } };
        let (former, is_to_mobile) = (handover.former, handover.mobile.is_some());
        if is_idle {
            self.legs.take_over_party(leg, former, is_to_mobile);
            self.replace_in_bridge(now, leg, former);
        }
    }

    fn replace_in_bridge(&mut self, now: Now, id: LegId, former: LegId) {
        let was_held = self.legs.is_held();
        match &mut self.legs.phase {
            Phase::Bridged { winner, .. } if *winner == former => *winner = id,
            _ => self.legs.swap_with_caller(id),
        }
        self.recorder.replace_peer(former, id);
        self.offers.note_joined();
        self.legs.release_handover_targets(&mut self.attempts, now, Cause::AnsweredElsewhere);
        self.legs.update_hold();
        // The former phone may have put the other party on hold.
        let peer = self.legs.peer_of(id).and_then(|peer| self.legs.find_leg(peer));
        if let Some(peer) = peer.filter(|peer| !peer.holds()).map(|peer| peer.id) {
            self.offers.take_off_hold(&mut self.legs, now, peer);
        }
        self.set_media();
        self.checkpoint((was_held && !self.legs.is_held()).then_some(tandem_state::CallEvent::Resumed));
    }

    /// Hangs up the former leg once the switch is committed. Until then a successor would continue the call with it.
    pub(super) fn release_former_leg(&mut self, now: Now) {
        let is_committed = self.checkpoint_state == CheckpointState::Idle;
        let Some(handover) = self.mobility.handover.take_if(|_| is_committed) else { return };
        self.legs.release_leg(&mut self.attempts, now, handover.former, Cause::NormalClearing);
        if self.legs.is_answered() {
            self.attempts.end_left_mobiles(&mut self.legs, now);
            self.checkpoint(None);
        }
    }
}

impl Leg {
    /// Whether this is one of the party's phones that ring, or its mobile.
    pub(in crate::call) fn rings_for(&self, number: &str) -> bool {
        self.is_open_attempt() && (self.party.number == number || self.control.rings_as_mobile_of(number))
    }

    /// The number at which the party was reached. An extension's leg at its mobile has the mobile's.
    pub(in crate::call) fn reached_number(&self) -> &str {
        if self.control.is_mobile() { &self.control.mobile } else { &self.party.number }
    }
}
