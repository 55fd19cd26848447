//! The recording state of one call at this node.

use tandem_media::plan::{AudioSegment, Clip};
use tandem_state::event::RecordingEventKind;
use tandem_state::{CallId, InteractionId, LegId};

use crate::machine::Now;

/// The longest part. A part is one file, which must fit into memory and into one transfer between nodes.
const PART_MS: u64 = 30 * 60_000;
/// The clip id of announcements, which no call flow uses.
const CLIP: u32 = u32::MAX - 2;
/// The prompt that tells an outside callee of the recording.
const NOTICE: &str = "call-recorded";

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Recorder {
    /// Set while the replicated state says that the call is recorded: its queue, if any, and its interaction.
    enabled: Option<(String, InteractionId)>,
    part: Option<Part>,
    /// The numbers of the current part's parties.
    parties: [String; 2],
    /// Parts that began at this node.
    parts: u32,
    /// The leg that pressed `*1` and waits for the result.
    requester: Option<LegId>,
    /// The prompt that a leg hears instead of its peer.
    announcement: Option<(LegId, &'static str)>,
    /// The tenant tells outside callees that they are recorded.
    announces: bool,
    /// The last of those that has been told.
    told: Option<LegId>,
    /// The leg that is recorded in place of the caller's, while it consults the target of its transfer.
    transferor: Option<LegId>,
    /// `enabled` as it was when that transfer began. The replicated state records no caller who waits.
    before_transfer: Option<(String, InteractionId)>,
}

#[derive(Debug, Clone, Copy)]
struct Part {
    /// The id in media plans.
    recording: u128,
    /// The leg in the second channel. In a conference it is the caller's own, and the channel has the mix.
    peer: LegId,
    until_ms: u64,
}

/// A part that has just begun.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct NewPart {
    pub(super) recording: u128,
    pub(super) number: u32,
    pub(super) queue: String,
    pub(super) interaction: InteractionId,
}

impl Recorder {
    /// Applies the state machine's decision. True if an announcement begins, which changes the media plan.
    pub(super) fn apply_decision(&mut self, decision: RecordingEventKind) -> bool {
        let is_told = self.tell_requester(&decision);
        match decision {
            RecordingEventKind::Started { queue, interaction } => self.enable(queue, interaction),
            RecordingEventKind::Stopped => self.enabled = None,
            RecordingEventKind::Refused(_) => {}
        }
        is_told
    }

    pub(super) fn take_requester(&mut self) -> Option<LegId> {
        self.requester.take()
    }

    /// Announces a decision to the leg that pressed `*1`. False if no leg waits for one.
    pub(super) fn tell_requester(&mut self, decision: &RecordingEventKind) -> bool {
        let prompt = match decision {
            RecordingEventKind::Started { .. } => "recording-on",
            RecordingEventKind::Stopped => "recording-off",
            RecordingEventKind::Refused(_) => "recording-refused",
        };
        self.requester.take().map(|leg| self.announce(leg, prompt)).is_some()
    }

    pub(super) fn has_parties(&self, numbers: [&str; 2]) -> bool {
        self.parties == numbers
    }

    pub(super) fn set_parties(&mut self, numbers: [&str; 2]) {
        self.parties = numbers.map(str::to_owned);
    }

    pub(in crate::call) fn enable(&mut self, queue: String, interaction: InteractionId) {
        self.enabled = Some((queue, interaction));
    }

    pub(in crate::call) fn is_enabled(&self) -> bool {
        self.enabled.is_some()
    }

    /// This leg will hear the result of the next decision.
    pub(super) fn requested_by(&mut self, leg: LegId) {
        self.requester = Some(leg);
    }

    /// Plays a built-in prompt to a leg, in place of its peer's audio.
    pub(in crate::call) fn announce(&mut self, leg: LegId, prompt: &'static str) {
        self.announcement = Some((leg, prompt));
    }

    pub(super) fn transferor(&self) -> Option<LegId> {
        self.transferor
    }

    /// Follows an attended transfer by keys. Its consultation is recorded if the call was.
    pub(super) fn follow_transfer(&mut self, is_in_progress: bool, consulting: Option<LegId>) {
        let before = self.before_transfer.take().filter(|_| is_in_progress);
        self.before_transfer = before.or_else(|| self.enabled.as_ref().filter(|_| is_in_progress).cloned());
        self.transferor = consulting;
    }

    pub(super) fn records_consultation(&self) -> bool {
        self.transferor.is_some() && self.before_transfer.is_some()
    }

    pub(in crate::call) fn set_announces(&mut self, announces: bool) {
        self.announces = announces;
    }

    /// Tells an outside callee of the recording once, if the tenant wants that.
    pub(super) fn tell_called_party(&mut self, leg: LegId, has_heard: bool) {
        if self.announces && self.told.replace(leg) != Some(leg) && !has_heard {
            self.announce(leg, NOTICE);
        }
    }

    pub(super) fn is_telling_both(&self) -> bool {
        self.announcement.is_some_and(|(_, prompt)| prompt == NOTICE)
    }

    pub(super) fn announcement(&self) -> Option<(LegId, Clip)> {
        let (leg, name) = self.announcement?;
        let sources = vec![AudioSegment { name: name.to_owned(), samples: None }];
        Some((leg, Clip { id: CLIP, segments: sources, repeats: false }))
    }

    /// True if the clip that ended was the announcement.
    pub(super) fn on_played(&mut self, clip: u32) -> bool {
        clip == CLIP && self.announcement.take().is_some()
    }

    /// Whether the current part, or the absence of one, is right for this peer and time.
    pub(super) fn is_current(&self, now: Now, peer: Option<LegId>) -> bool {
        self.part.map(|part| part.peer) == peer
            && self.poll_timeout().is_none_or(|until| now.steady_ms < until)
    }

    pub(super) fn begin_part(&mut self, now: Now, call: CallId, peer: LegId) -> Option<NewPart> {
        let (queue, interaction) = self.enabled.clone().or_else(|| self.before_transfer.clone())?;
        let number = self.parts;
        self.parts += 1;
        // Voicemail uses the ids from the call's own upwards, and the caller's spoken name the one below it.
        let recording = call.0.wrapping_sub(2 + u128::from(number));
        self.part = Some(Part { recording, peer, until_ms: now.steady_ms.saturating_add(PART_MS) });
        Some(NewPart { recording, number, queue, interaction })
    }

    /// Continues the current part with the leg that has replaced `former` in a handover.
    pub(in crate::call) fn replace_peer(&mut self, former: LegId, new: LegId) {
        self.part.iter_mut().filter(|part| part.peer == former).for_each(|part| part.peer = new);
        self.announcement.take_if(|(leg, _)| *leg == former);
    }

    /// Ends the current part and returns its id.
    pub(super) fn end_part(&mut self) -> Option<u128> {
        self.part.take().map(|part| part.recording)
    }

    /// The id and the peer of the current part.
    pub(super) fn part(&self) -> Option<(u128, LegId)> {
        self.part.map(|part| (part.recording, part.peer))
    }

    /// Whether the media plan must decode the audio, to record it or to play an announcement.
    pub(in crate::call) fn needs_audio(&self) -> bool {
        self.part.is_some() || self.announcement.is_some()
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.part.map(|part| part.until_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::now;

    #[test]
    fn a_part_ends_when_the_peer_changes_or_after_half_an_hour() {
        let mut recorder = Recorder::default();
        assert_eq!(recorder.begin_part(now(0), CallId(100), LegId(1)), None);
        recorder.enable(String::new(), InteractionId(1));
        let first = recorder.begin_part(now(0), CallId(100), LegId(1)).unwrap();
        assert!(recorder.is_current(now(PART_MS - 1), Some(LegId(1))));
        assert!(!recorder.is_current(now(PART_MS), Some(LegId(1))));
        assert!(!recorder.is_current(now(1), Some(LegId(2))) && !recorder.is_current(now(1), None));
        assert_eq!(recorder.end_part(), Some(first.recording));
        let second = recorder.begin_part(now(PART_MS), CallId(100), LegId(1)).unwrap();
        assert!(second.number == 1 && second.recording != first.recording);
    }
}
