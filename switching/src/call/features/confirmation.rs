//! Answer confirmation, as for follow-me: the callee hears who is calling and presses 1 to accept. Until then the leg
//! is not bridged to the caller. A mobile's voicemail sends no DTMF, so it never gets the call.

use tandem_media::plan::{Clip, EndId, EndPlan, NodePlan, Sound};
use tandem_state::{CallId, Cause, LegId};

use crate::call::leg::{Leg, Stage};
use crate::call::{Call, Phase};
use crate::machine::Now;
use crate::refusal;

/// The answer confirmation state of a leg.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum Asked {
    /// Answering takes the call.
    #[default]
    No,
    /// The prompt starts when the callee answers.
    Due,
    /// The callee has answered and must confirm by this time.
    Until(u64),
}

/// How long the callee has to confirm.
const ASKED_MS: u64 = 20_000;
/// The audio source name of the caller's recorded name in media plans.
pub const NAME: &str = "the caller's name";
/// The clip ID of the confirmation prompt, which nothing else uses.
const CLIP: u32 = u32::MAX;

/// The recording ID of the caller's spoken name.
pub fn name_of(call: CallId) -> u128 {
    call.0.wrapping_sub(1)
}

impl Leg {
    /// Whether the callee has answered and has yet to confirm.
    pub(in crate::call) fn is_asked(&self) -> bool {
        matches!(self.asked, Asked::Until(_)) && self.stage == Stage::Confirmed
    }

    pub(in crate::call) fn asked_until_ms(&self) -> Option<u64> {
        match self.asked {
            Asked::Until(until_ms) if self.is_asked() => Some(until_ms),
            _ => None,
        }
    }
}

impl Call {
    /// Starts the confirmation prompt on a leg that has answered. An originated call skips the prompt.
    pub(in crate::call) fn ask_to_take(&mut self, now: Now, id: LegId) {
        self.acknowledge(id, None);
        if self.summons.is_some() {
            return self.put_through_summoned(now);
        }
        let until_ms = now.steady_ms.saturating_add(ASKED_MS);
        let Some(leg) = self.leg(id) else { return };
        leg.asked = Asked::Until(until_ms);
        let number = leg.party.number.clone();
        if leg.media.remote.is_none() {
            return self.not_taken(now, id, Cause::MediaNotAcceptable);
        }
        self.answer_asked(now, &number);
        // The other targets keep ringing until the callee has decided.
        if let Phase::Dialling { ring_until_ms, .. } = &mut self.phase {
            *ring_until_ms = (*ring_until_ms).max(until_ms);
        }
        self.running.iter_mut().for_each(|running| running.is_news = true);
        self.set_media();
        self.tell_progress();
    }

    /// The leg at this media end, if it has yet to confirm.
    pub(in crate::call) fn asked_at(&self, end: EndId) -> Option<LegId> {
        self.callees.iter().find(|leg| leg.media.end == end && leg.is_asked()).map(|leg| leg.id)
    }

    /// Handles DTMF during confirmation: 1 accepts the call, any other digit declines it.
    pub(in crate::call) fn asked_pressed(&mut self, now: Now, id: LegId, digit: char) {
        if digit != '1' {
            return self.not_taken(now, id, Cause::Declined);
        }
        self.leg(id).into_iter().for_each(|leg| leg.asked = Asked::No);
        self.won(now, id);
    }

    /// Fails a leg whose callee did not accept the call or has hung up.
    pub(in crate::call) fn not_taken(&mut self, now: Now, id: LegId, cause: Cause) {
        self.leave(now, id, cause);
        let Some(leg) = self.leg(id) else { return };
        leg.failed = Some(cause);
        if refusal::weight(cause) >= refusal::weight(self.best_cause) {
            self.best_cause = cause;
        }
        self.end_try_of(now, id);
        if !self.callees.iter().any(Leg::is_open_attempt) {
            return self.dial_over(now, self.best_cause);
        }
        self.set_media();
    }

    /// Fails the legs whose confirmation has timed out.
    pub(in crate::call) fn give_up_asked(&mut self, now: Now) {
        let is_due = |leg: &&Leg| leg.asked_until_ms().is_some_and(|until_ms| until_ms <= now.steady_ms);
        let due: Vec<LegId> = self.callees.iter().filter(is_due).map(|leg| leg.id).collect();
        for id in due {
            self.not_taken(now, id, Cause::NoAnswer);
        }
    }

    /// The media ends, prompt players and DTMF detectors of the legs that have yet to confirm.
    pub(in crate::call) fn plans_of_asked(&self) -> (Vec<EndPlan>, Vec<NodePlan>) {
        let asked = self.callees.iter().filter(|leg| leg.is_asked());
        let ends: Vec<EndPlan> =
            asked.map(|leg| EndPlan { payloads: leg.payloads(), ..leg.end_plan() }).collect();
        let sounds = ["call-from", NAME, "accept-call"];
        let sounds = sounds.map(|name| Sound { name: name.to_owned(), samples: None }).to_vec();
        let clip = Clip { id: CLIP, sounds, repeats: true };
        let nodes = ends.iter().flat_map(|end| {
            [NodePlan::Player { to: end.end, clip: Some(clip.clone()) }, NodePlan::Digits { of: end.end }]
        });
        let nodes = nodes.collect();
        (ends, nodes)
    }
}
