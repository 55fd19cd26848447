//! Attended transfer by keys. The transferee hears music while the transferor talks to the target. The target's leg
//! waits as one that has yet to confirm, and the transferor's BYE confirms it.

use tandem_media::plan::{EndId, EndPlan, MediaPlan, ProcessorPlan};
use tandem_state::{Cause, LegId};

use super::Transfers;
use crate::call::attempts::Attempts;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::media::plan::MediaPlanner;
use crate::call::media::{music_on_hold, ringback};
use crate::machine::Now;

/// The transferor's key that ends the consultation, and returns to the transferee.
const RETURN_KEY: char = '*';
/// The transferor returns to the transferee after this long.
const CONSULTATION_MAX_MS: u64 = 30 * 60_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Announcing {
    Ringing,
    /// The transferor talks to this leg.
    To(LegId),
    GivenUp,
}

impl Transfers {
    pub(in crate::call) fn set_attended_code(&mut self, code: String) {
        self.attended_code = code;
    }

    fn announcing(&self) -> Option<Announcing> {
        self.current.as_ref()?.announcing
    }

    /// Whether the transferor has stayed to talk to the target.
    pub(in crate::call) fn is_announcing(&self) -> bool {
        self.announcing().is_some()
    }

    /// Whether the transferor has talked to the target or given up, so that no further phone may ring.
    pub(in crate::call) fn has_consulted(&self) -> bool {
        self.announcing().is_some_and(|announcing| announcing != Announcing::Ringing)
    }

    fn consulted<'l>(&self, legs: &'l Legs) -> Option<&'l Leg> {
        let Announcing::To(id) = self.announcing()? else { return None };
        legs.find_leg(id).filter(|leg| leg.awaits_confirmation())
    }

    fn announcer<'l>(&self, legs: &'l Legs) -> Option<&'l Leg> {
        legs.find_leg(self.current.as_ref().filter(|_| self.is_announcing())?.transferor_leg)
    }

    /// The transferor and the target, while they talk.
    pub(in crate::call) fn consulting_legs(&self, legs: &Legs) -> Option<[LegId; 2]> {
        Some([self.announcer(legs)?.id, self.consulted(legs)?.id])
    }

    fn set_announcing(&mut self, announcing: Option<Announcing>) {
        self.current.iter_mut().for_each(|transfer| transfer.announcing = announcing);
    }

    /// Connects the leg that has answered to the transferor. False if it is to get the transferee at once.
    pub(in crate::call) fn begin_consultation(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let Some(leg) = legs.leg_mut(id).filter(|_| self.is_announcing()) else { return false };
        leg.store_negotiated_codec();
        if !leg.has_own_codec() || !leg.dialog.is_confirmed() {
            self.set_announcing(None);
            return false;
        }
        let (number, until_ms) =
            (leg.party.number.clone(), now.steady_ms.saturating_add(CONSULTATION_MAX_MS));
        leg.confirmation = AnswerConfirmation::PendingUntil(until_ms);
        self.set_announcing(Some(Announcing::To(id)));
        legs.send_ack_if_due(id);
        attempts.answer_unconfirmed(now, &number);
        self.release_callees(legs, attempts, now, Some(id), Cause::AnsweredElsewhere);
        legs.end_ring_time(until_ms);
        legs.request(Due::Media);
        legs.request(Due::Checkpoint(None));
        true
    }

    /// The transferor hangs up. Returns the leg that it has talked to, which now takes the call.
    pub(in crate::call) fn end_consultation(&mut self, legs: &mut Legs) -> Option<LegId> {
        let consulted = self.consulted(legs).map(|leg| leg.id);
        if self.is_announcing() {
            legs.request(Due::Media);
        }
        self.set_announcing(None);
        legs.leg_mut(consulted?)?.confirmation = AnswerConfirmation::NotRequired;
        consulted
    }

    /// Handles a key of the transferor or of the target. False for a key of any other party.
    pub(in crate::call) fn on_consultation_key(&mut self, legs: &mut Legs, end: EndId, digit: char) -> bool {
        let Some(own) = self.announcer(legs).map(|leg| leg.media.end) else { return false };
        let consulted = self.consulted(legs).map(|leg| (leg.id, leg.media.end));
        if end != own {
            return end == legs.caller.media.end || consulted.is_some_and(|(_, other)| other == end);
        }
        if digit == RETURN_KEY {
            self.set_announcing(Some(Announcing::GivenUp));
            let cause = if consulted.is_some() { Cause::NormalClearing } else { Cause::Cancelled };
            legs.request(Due::DialFailed(cause));
        } else if let Some((id, _)) = consulted {
            legs.send_dtmf_in_media(id, digit);
        }
        true
    }
}

impl MediaPlanner<'_> {
    /// Adds a transferor who waits for the target or talks to it. False if there is none.
    pub(in crate::call) fn add_consultation(&self, plan: &mut MediaPlan) -> bool {
        let Some(own) = self.transfers.announcer(self.legs) else { return false };
        let near = own.media.end;
        plan.play_to(self.legs.caller.media.end, music_on_hold());
        plan.ends.push(EndPlan { payloads: own.payloads(), ..own.end_plan() });
        plan.processors.push(ProcessorPlan::DtmfDetector { of: near });
        if let Some(far) = self.transfers.consulted(self.legs) {
            let (id, far) = (far.id, far.media.end);
            plan.processors.retain(|processor| processor.plays_to() != Some(far));
            let both = [(near, far), (far, near)].map(|(from, to)| ProcessorPlan::Transcoder { from, to });
            plan.processors.extend(both);
            self.add_recording_to(plan, id);
        } else if let Some(callee) = self.flow.early_callee(self.legs, self.dialling) {
            self.add_early_media(plan, [own, callee], Some(ringback()));
        } else {
            plan.play_to(near, ringback());
        }
        true
    }
}
