//! Connects the remote party of one end to a [conference](crate::conference).

use std::collections::VecDeque;

use super::jitter_buffer::JitterBuffer;
use super::{DecodedPacket, Event, PayloadKind, Processor};
use crate::audio::Audio;
use crate::band::{Band, Pcm};
use crate::conference::ConferenceMixer;
use crate::plan::{AudioSegment, ConferenceId, EndId, ListenMode, ProcessorPlan, SpeakMode};

/// Jitter buffer capacity in frames.
const BUFFER_FRAMES: usize = 4;
/// Noise gate: audio that peaks at or below this amplitude is left out of the mix.
const NOISE_GATE: u16 = 200;
/// Frames for which the noise gate stays open after the last speech.
const HANGOVER_FRAMES: u32 = 25;

/// One conference participant.
#[derive(Debug)]
pub(crate) struct Participant {
    pub(crate) end: EndId,
    pub(crate) conference: ConferenceId,
    says: SpeakMode,
    hears: ListenMode,
    chimes: bool,
    buffer: JitterBuffer,
    /// The participant's contribution to the current frame.
    contribution: Option<Pcm>,
    /// Frames until the noise gate closes.
    hangover: u32,
    /// The number of frames sent to the participant.
    frames: u32,
    is_due: bool,
    /// The recorded name, until it is queued for announcement.
    name: Option<Audio>,
}

impl Participant {
    pub(super) fn new(
        end: EndId,
        (conference, says, hears, chimes): (ConferenceId, SpeakMode, ListenMode, bool),
        name: Option<&AudioSegment>,
    ) -> Participant {
        let (buffer, name) =
            (JitterBuffer::with_capacity(BUFFER_FRAMES), name.and_then(|name| name.samples.clone()));
        Participant {
            end,
            conference,
            says,
            hears,
            chimes,
            buffer,
            contribution: None,
            hangover: 0,
            frames: 0,
            is_due: false,
            name,
        }
    }

    /// The band in which the participant speaks and listens.
    pub(crate) fn band(&self) -> Band {
        self.buffer.band()
    }

    pub(crate) fn set_band(&mut self, band: Band) {
        self.buffer.set_band(band);
    }

    /// Adds the participant's next 20 ms to the mix.
    pub(crate) fn contribute(&mut self, conference: &mut ConferenceMixer) {
        self.contribution = self.buffer.pop_frame();
        let is_loud = |frame: &Pcm| frame.iter().any(|sample| sample.unsigned_abs() > NOISE_GATE);
        let is_loud = self.contribution.as_ref().is_some_and(is_loud);
        self.hangover = if is_loud { HANGOVER_FRAMES } else { self.hangover.saturating_sub(1) };
        if self.hangover == 0 || self.says == SpeakMode::Nothing {
            self.contribution = None;
        }
        conference.add_participant(self.band(), self.chimes);
        self.contribution
            .iter()
            .for_each(|audio| conference.add_audio(audio, self.says == SpeakMode::Whisper));
        self.name.take().into_iter().for_each(|name| conference.announce(name));
        self.is_due = true;
    }

    /// Returns true once for each mix.
    pub(crate) fn take_due_mix(&mut self) -> bool {
        std::mem::take(&mut self.is_due)
    }

    /// The number of the next frame for the participant. `None` if it does not hear the conference.
    pub(crate) fn next_frame(&mut self) -> Option<u32> {
        (self.hears != ListenMode::Nothing).then(|| {
            self.frames = self.frames.wrapping_add(1);
            self.frames
        })
    }

    /// The participant's individual mix, or `None` if it gets the mix that silent participants share.
    pub(crate) fn individual_mix(&self, conference: &ConferenceMixer) -> Option<Pcm> {
        let hears_whispers = self.hears == ListenMode::AllAndWhispers;
        match &self.contribution {
            // Subtract the participant's own audio.
            Some(own) if hears_whispers || self.says == SpeakMode::All => {
                Some(conference.mix_minus(own, hears_whispers))
            }
            _ => hears_whispers.then(|| conference.full_mix(self.band(), true)),
        }
    }
}

impl Processor for Participant {
    /// A participant that stays in the same conference continues without a gap.
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        let ProcessorPlan::Participant { end, conference, says, hears, chimes, .. } = plan else {
            return false;
        };
        if (*end, conference) != (self.end, &self.conference) {
            return false;
        }
        (self.says, self.hears, self.chimes) = (*says, *hears, *chimes);
        true
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        if packet.end == self.end && packet.kind == PayloadKind::Audio {
            self.buffer.push(packet);
        }
    }

    fn as_participant(&mut self) -> Option<&mut Participant> {
        Some(self)
    }
}
