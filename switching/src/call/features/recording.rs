//! Two who talk are recorded, or a room by who is there longest: the log says whether, here it is done, part by part. Whoever presses `*1` is told what came of it.

use tandem_media::plan::{Clip, EndId, MediaPlan, NodePlan, Sound};
use tandem_state::bounds::cut_party;
use tandem_state::config::{Recording, Taken};
use tandem_state::event::TapeStep;
use tandem_state::{InteractionId, LegId, Party};

use crate::call::leg::Stage;
use crate::call::{Call, Chore, Phase};
use crate::machine::Now;

/// A recording, for as long as its call is here.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Tape {
    /// The log wants it: of calls of this queue, as a part of this conversation.
    wanted: Option<(String, InteractionId)>,
    part: Option<Part>,
    /// So many parts have begun here.
    parts: u32,
    /// Who has pressed the key, and hears soon what came of it.
    by: Option<LegId>,
    /// He hears it now.
    told: Option<(LegId, &'static str)>,
}

/// What is recorded now.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Part {
    /// As plans name it.
    recording: u128,
    /// Of the caller and this one; himself: and all others in his room.
    winner: LegId,
    until_ms: u64,
}

/// The longest part: a file that can still be sent and held as a whole.
const PART_MS: u64 = 30 * 60_000;
/// A clip that is no other's.
const CLIP: u32 = u32::MAX - 2;

impl Call {
    /// The log has decided whether it is recorded.
    pub(in crate::call) fn taped(&mut self, what: TapeStep) {
        let told = match what {
            TapeStep::Started { queue, interaction } => {
                self.tape.wanted = Some((queue, interaction));
                "recording-on"
            }
            TapeStep::Stopped => {
                self.tape.wanted = None;
                "recording-off"
            }
            TapeStep::Refused(_) => "recording-refused",
        };
        if let Some(by) = self.tape.by.take() {
            self.tape.told = Some((by, told));
            self.set_media();
        }
    }

    /// Somebody who talks hears this instead of the other one, and then him again.
    pub(in crate::call) fn tell_beside(&mut self, id: LegId, prompt: &'static str) {
        self.tape.told = Some((id, prompt));
    }

    /// Another node has recorded it until now.
    pub(in crate::call) fn goes_on_taping(&mut self, queue: String) {
        self.tape.wanted = Some((queue, self.interaction));
    }

    /// Somebody who talks wants it recorded, or no longer.
    pub(in crate::call) fn wants_tape(&mut self, id: LegId) {
        let by = self.leg(id).filter(|leg| leg.line.is_none()).map(|leg| leg.party.number.clone());
        if let Some(by) = by {
            self.tape.by = Some(id);
            self.put(Chore::Tape { by });
        }
    }

    /// Begins and ends parts, as far as that is due.
    pub(in crate::call) fn follow_tape(&mut self, now: Now) {
        if self.tape.wanted.is_none() && self.tape.part.is_none() {
            return;
        }
        let winner = match self.phase {
            Phase::Talking { winner, .. } if self.tape.wanted.is_some() => Some(winner),
            _ if self.tape.wanted.is_some() && self.room().is_some() => Some(self.caller.id),
            _ => None,
        };
        let goes_on = |part: &Part| Some(part.winner) == winner && now.steady_ms < part.until_ms;
        if self.tape.part.as_ref().is_some_and(goes_on) || (self.tape.part.is_none() && winner.is_none()) {
            return;
        }
        self.end_part();
        if let Some(winner) = winner {
            self.begin_part(now, winner);
        }
        self.set_media();
    }

    fn begin_part(&mut self, now: Now, winner: LegId) {
        let room = self.room().map(|room| room.0.split_once('/').map_or("", |(_, name)| name).to_owned());
        let callee = match room {
            Some(name) => Party { number: String::new(), name },
            None => self.leg(winner).map(|leg| leg.party.clone()).unwrap_or_default(),
        };
        let parties = [&self.caller.party, &callee].map(cut_party).into();
        let number = self.tape.parts;
        let Some((queue, interaction)) = self.tape.wanted.clone() else { return };
        self.tape.parts += 1;
        // The names below that of the call's own recordings are free, but for the caller's name.
        let recording = self.id.0.wrapping_sub(2 + u128::from(number));
        self.tape.part = Some(Part { recording, winner, until_ms: now.steady_ms.saturating_add(PART_MS) });
        let taken = Taken::Call(Recording {
            id: Recording::id_of(now.cluster, self.id, self.epoch, number),
            call: self.id,
            interaction,
            start: now.cluster,
            parties,
            queue,
            ..Recording::default()
        });
        self.put(Chore::Record { recording, epoch: self.epoch, taken: Box::new(taken) });
    }

    /// What records his room.
    pub(in crate::call) fn tape_of_room(&self) -> Option<NodePlan> {
        let part = self.tape.part.as_ref().filter(|part| part.winner == self.caller.id)?;
        let of = [self.caller.media.end, EndId::ROOM];
        Some(NodePlan::Conversation { of, recording: part.recording })
    }

    pub(in crate::call) fn end_part(&mut self) {
        if let Some(part) = self.tape.part.take() {
            self.put(Chore::Recorded(part.recording));
        }
    }

    pub(in crate::call) fn tape_at(&self) -> Option<u64> {
        self.tape.part.as_ref().map(|part| part.until_ms)
    }

    /// Adds to the plan of two who talk what records them, and what one of them is told of that.
    pub(in crate::call) fn tape_into(&self, plan: &mut MediaPlan, winner: LegId) {
        let ends = [self.caller.id, winner].map(|id| self.leg_of(id).map(|leg| leg.media.end));
        if let (Some(part), [Some(left), Some(right)]) = (&self.tape.part, ends) {
            plan.nodes.push(NodePlan::Conversation { of: [left, right], recording: part.recording });
        }
        let told = self.tape.told.and_then(|(id, name)| Some((self.leg_of(id)?, name)));
        if let Some((leg, name)) = told.filter(|(leg, _)| leg.stage == Stage::Confirmed) {
            let sounds = vec![Sound { name: name.to_owned(), samples: None }];
            plan.speak_to(leg.media.end, Clip { id: CLIP, sounds, repeats: false });
        }
    }

    /// Whether the plan of two who talk needs to know their codecs.
    pub(in crate::call) fn is_taped(&self) -> bool {
        self.tape.part.is_some() || self.tape.told.is_some()
    }

    /// He has heard it. False if it was another clip.
    pub(in crate::call) fn has_heard_of_tape(&mut self, clip: u32) -> bool {
        let is_it = clip == CLIP && self.tape.told.take().is_some();
        if is_it {
            self.set_media();
        }
        is_it
    }
}
