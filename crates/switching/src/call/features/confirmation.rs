//! Answer confirmation, as for follow-me: the callee hears who is calling and presses 1 to accept. Until then the leg
//! is not bridged to the caller. A mobile's voicemail sends no DTMF, so it never gets the call.

use tandem_media::plan::{AudioSegment, Clip, EndId, EndPlan, MediaPlan, ProcessorPlan};
use tandem_state::{CallId, Cause, LegId};

use crate::call::attempts::Attempts;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::media::plan::MediaPlanner;
use crate::call::signalling::dial::Dialling;
use crate::call::{Call, Phase};
use crate::machine::Now;

/// The answer confirmation state of a leg.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum AnswerConfirmation {
    /// Answering takes the call.
    #[default]
    NotRequired,
    /// The prompt starts when the callee answers.
    Required,
    /// The callee has answered and must confirm by this time.
    PendingUntil(u64),
}

/// How long the callee has to confirm.
const CONFIRM_TIMEOUT_MS: u64 = 20_000;
/// The same once the ring time is over: the prompt and a key. A mobile's mailbox would keep the caller waiting for nobody.
const LATE_CONFIRM_TIMEOUT_MS: u64 = 10_000;
/// The audio source name of the caller's recorded name in media plans.
pub const CALLER_NAME_SOURCE: &str = "the caller's name";
/// The clip ID of the confirmation prompt, which nothing else uses.
const CLIP: u32 = u32::MAX;

/// The recording ID of the caller's spoken name.
pub fn name_recording_id(call: CallId) -> u128 {
    call.0.wrapping_sub(1)
}

impl Leg {
    /// Whether the callee has answered and has yet to confirm.
    pub(in crate::call) fn awaits_confirmation(&self) -> bool {
        matches!(self.confirmation, AnswerConfirmation::PendingUntil(_)) && self.dialog.is_confirmed()
    }

    pub(in crate::call) fn confirmation_deadline_ms(&self) -> Option<u64> {
        match self.confirmation {
            AnswerConfirmation::PendingUntil(until_ms) if self.awaits_confirmation() => Some(until_ms),
            _ => None,
        }
    }
}

impl Dialling {
    /// Fails a leg whose callee did not accept the call or has hung up.
    pub(in crate::call) fn fail_confirmation(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        cause: Cause,
    ) {
        legs.release_leg(attempts, now, id, cause);
        let Some(leg) = legs.leg_mut(id) else { return };
        leg.failed = Some(cause);
        if leg.control.is_handover_target {
            return;
        }
        self.note_failure(cause);
        attempts.end_of_leg(legs, now, id);
        if !legs.callees.iter().any(Leg::is_open_attempt) {
            return legs.request(Due::DialFailed(self.best_cause()));
        }
        legs.request(Due::Media);
        legs.request(Due::TargetLeft);
    }

    /// Fails the legs whose confirmation has timed out.
    pub(in crate::call) fn expire_confirmations(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
    ) {
        let is_due =
            |leg: &&Leg| leg.confirmation_deadline_ms().is_some_and(|until_ms| until_ms <= now.steady_ms);
        let due: Vec<LegId> = legs.callees.iter().filter(is_due).map(|leg| leg.id).collect();
        for id in due {
            self.fail_confirmation(legs, attempts, now, id, Cause::NoAnswer);
        }
    }
}

impl Legs {
    /// The leg at this media end, if it has yet to confirm.
    pub(in crate::call) fn confirming_leg_at(&self, end: EndId) -> Option<LegId> {
        self.callees.iter().find(|leg| leg.media.end == end && leg.awaits_confirmation()).map(|leg| leg.id)
    }
}

impl MediaPlanner<'_> {
    /// The plan while a callee confirms and the caller, who is not answered, hears its own ringback.
    pub(in crate::call) fn unanswered_confirmation_plan(&self) -> Option<MediaPlan> {
        let has_answered = |leg: &Leg| matches!(leg.confirmation, AnswerConfirmation::PendingUntil(_));
        if !matches!(self.legs.phase, Phase::Dialling { .. }) || !self.legs.callees.iter().any(has_answered) {
            return None;
        }
        let (confirming, processors) = self.confirmation_plans();
        let ends = [self.legs.caller.end_plan()].into_iter().chain(confirming).collect();
        Some(MediaPlan { ends, processors, ..MediaPlan::default() })
    }

    /// The media ends, prompt players and DTMF detectors of the legs that have yet to confirm.
    pub(in crate::call) fn confirmation_plans(&self) -> (Vec<EndPlan>, Vec<ProcessorPlan>) {
        let confirming = self.legs.callees.iter().filter(|leg| leg.awaits_confirmation());
        let ends: Vec<EndPlan> =
            confirming.map(|leg| EndPlan { payloads: leg.payloads(), ..leg.end_plan() }).collect();
        let prompts = ["call-from", CALLER_NAME_SOURCE, "accept-call"];
        // A handover and a call from the mobile have no caller to name.
        let is_own = self
            .legs
            .callees
            .iter()
            .any(|leg| leg.control.rings_as_mobile_of(&self.legs.caller.party.number));
        let prompts = prompts.into_iter().skip(if self.mobility.is_active() || is_own { 2 } else { 0 });
        let segments = prompts.map(|name| AudioSegment { name: name.to_owned(), samples: None }).collect();
        let clip = Clip { id: CLIP, segments, repeats: true };
        let nodes = ends.iter().flat_map(|end| {
            [
                ProcessorPlan::Player { to: end.end, clip: Some(clip.clone()) },
                ProcessorPlan::DtmfDetector { of: end.end },
            ]
        });
        let nodes = nodes.collect();
        (ends, nodes)
    }
}

impl Call {
    /// Starts the confirmation prompt on a leg that has answered. In an originated call, only a user's own mobile
    /// hears it.
    pub(in crate::call) fn start_confirmation(&mut self, now: Now, id: LegId) {
        self.legs.send_ack(id, None);
        let is_mobile = |leg: &Leg| leg.control.rings_as_mobile_of(&self.legs.info.from.number);
        if self.dialling.is_originating() && !self.legs.find_leg(id).is_some_and(is_mobile) {
            return self.enter_originated_flow(now);
        }
        let until_ms = now.steady_ms.saturating_add(CONFIRM_TIMEOUT_MS);
        let Some(leg) = self.legs.leg_mut(id) else { return };
        leg.confirmation = AnswerConfirmation::PendingUntil(until_ms);
        let (number, is_handover) = (leg.party.number.clone(), leg.control.is_handover_target);
        if !leg.media.remote.is_known() {
            return self.dialling.fail_confirmation(
                &mut self.legs,
                &mut self.attempts,
                now,
                id,
                Cause::MediaNotAcceptable,
            );
        }
        self.attempts.answer_unconfirmed(now, &number);
        if is_handover {
            return self.mobility.on_answered(&mut self.legs, now, id, until_ms);
        }
        self.dialling.ring_back(&mut self.legs, now);
        self.flow.mark_changed();
        self.set_media();
        self.checkpoint_progress();
    }

    /// Stops the targets that ring. A callee who has just answered can still confirm.
    pub(in crate::call) fn on_ring_timeout(&mut self, now: Now) {
        if !self.flow.is_running() && self.dialling.wait_for_early_media(&mut self.legs, now) {
            return;
        }
        let is_awaited = !self.dialling.is_originating() && !self.transfers.has_consulted();
        for leg in self.legs.callees.iter_mut().filter(|_| is_awaited) {
            if let AnswerConfirmation::PendingUntil(until_ms) = &mut leg.confirmation {
                *until_ms = until_ms.saturating_sub(CONFIRM_TIMEOUT_MS - LATE_CONFIRM_TIMEOUT_MS);
            }
        }
        let deadlines = self.legs.callees.iter().filter_map(Leg::confirmation_deadline_ms);
        let Some(until_ms) = deadlines.max().filter(|until_ms| *until_ms > now.steady_ms) else {
            return self.on_dial_failed(now, Cause::NoAnswer);
        };
        self.legs.end_ring_time(until_ms);
        let ringing =
            self.legs.callees.iter().filter(|leg| leg.is_open_attempt() && !leg.awaits_confirmation());
        for id in ringing.map(|leg| leg.id).collect::<Vec<LegId>>() {
            self.dialling.fail_confirmation(&mut self.legs, &mut self.attempts, now, id, Cause::NoAnswer);
        }
    }

    /// Handles DTMF during confirmation: 1 accepts the call, any other digit declines it.
    pub(in crate::call) fn on_confirmation_dtmf(&mut self, now: Now, id: LegId, digit: char) {
        if self.mobility.is_active() {
            return self.mobility.on_dtmf(
                &mut self.legs,
                &mut self.attempts,
                &mut self.dialling,
                now,
                id,
                digit,
            );
        }
        if digit != '1' {
            return self.dialling.fail_confirmation(
                &mut self.legs,
                &mut self.attempts,
                now,
                id,
                Cause::Declined,
            );
        }
        if self.dialling.is_originating() {
            self.legs.leg_mut(id).into_iter().for_each(|leg| leg.confirmation = AnswerConfirmation::Required);
            return self.enter_originated_flow(now);
        }
        self.legs.leg_mut(id).into_iter().for_each(|leg| leg.confirmation = AnswerConfirmation::NotRequired);
        self.select_winner(now, id);
    }
}
