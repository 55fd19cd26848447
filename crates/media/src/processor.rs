//! Processors generate or consume audio inside a session. To add one, add a file in `processor/`, a variant of
//! [`ProcessorPlan`] and a match arm in [`new`].

mod call_recorder;
mod comfort_noise;
mod dtmf;
mod external;
mod filler;
mod inband_dtmf;
mod jitter_buffer;
mod participant;
mod player;
mod recorder;
mod stream;
mod test_tone;
mod transcoder;

pub(crate) use dtmf::{event_code, event_digit};
pub(crate) use inband_dtmf::ToneDetector;

use std::collections::VecDeque;
use std::fmt::Debug;

use crate::band::{Band, Pcm};
use crate::external::ExternalLink;
use crate::plan::{EndId, ProcessorPlan};
use crate::track::Track;

/// Samples in a narrowband frame of 20 ms.
pub const FRAME: usize = 160;
/// Duration of a frame.
pub const FRAME_US: u64 = 20_000;

/// The silence after which a test tone counts as lost.
pub const TONE_LOST_MS: u64 = 140;

/// An event that a processor reports to the call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The remote party sent a DTMF digit: 0 to 9, `*`, `#` or A to D.
    Digit(EndId, char),
    /// Like `Digit`, but the relay has not passed it on. The call does, unless it is part of an in-call code.
    WithheldDigit(EndId, char),
    /// The clip with this ID has finished playing.
    Played(u32),
    /// After a takeover, the party at this end sends no RTP in spite of the keep-alives.
    Unheard(EndId),
    /// The party at this end sends RTP from a host that its signalling does not name.
    OtherHost(EndId, std::net::IpAddr),
    /// The tone that a trunk test expects has begun, or has been missing for [`TONE_LOST_MS`].
    Tone(bool),
    /// The next chunk of a recording.
    Recorded {
        /// The recording's ID.
        recording: u128,
        /// One second, or less in the final chunk.
        audio: Track,
        /// This is the final chunk.
        is_last: bool,
    },
}

/// A received RTP packet, decoded for the processors.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DecodedPacket<'a> {
    pub(crate) end: EndId,
    /// The RTP timestamp, converted to 8 kHz samples.
    pub(crate) time: u32,
    pub(crate) payload: &'a [u8],
    /// The decoded audio at 8 kHz.
    pub(crate) samples: &'a [i16],
    /// The same audio at 16 kHz. Empty for a narrowband codec.
    pub(crate) wide: &'a [i16],
    pub(crate) kind: PayloadKind,
    /// The sender pauses after this packet, with noise of this level (RMS).
    pub(crate) comfort_noise: Option<u16>,
}

impl<'a> DecodedPacket<'a> {
    /// A packet of narrowband audio.
    pub(crate) fn narrowband(end: EndId, time: u32, samples: &'a [i16]) -> Self {
        DecodedPacket {
            end,
            time,
            payload: &[],
            samples,
            wide: &[],
            kind: PayloadKind::Audio,
            comfort_noise: None,
        }
    }

    /// The audio in the band of its codec.
    fn native(&self) -> (Band, &'a [i16]) {
        if self.wide.is_empty() { (Band::Narrow, self.samples) } else { (Band::Wide, self.wide) }
    }
}

/// The kind of payload in a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PayloadKind {
    Audio,
    /// RFC 4733. A party that has negotiated these events sends no in-band tones.
    TelephoneEvent,
    Other,
}

/// 20 ms of audio to send to an end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Frame {
    pub(crate) to: EndId,
    /// The processor's frame counter.
    pub(crate) number: u32,
    pub(crate) samples: Pcm,
}

/// The interface of all processors.
pub(crate) trait Processor: Debug + Send {
    /// Adopts a new plan. Returns false if the plan describes a different processor.
    fn update(&mut self, plan: &ProcessorPlan) -> bool;

    /// Handles a packet received at any end of the session.
    fn on_packet(&mut self, _packet: DecodedPacket<'_>, _events: &mut VecDeque<Event>) {}

    /// Returns the next frame that is due. Call every 20 ms until it returns `None`.
    fn poll_frame(&mut self, _now_us: u64, _events: &mut VecDeque<Event>) -> Option<Frame> {
        None
    }

    /// The source and the destination, if this is a transcoder.
    fn transcodes(&self) -> Option<[EndId; 2]> {
        None
    }

    /// The samples that [`Processor::poll_frame`] would return, if they are known.
    fn peek_frame(&self) -> Option<Pcm> {
        None
    }

    /// The end whose T.38 datagrams go to an external program, and the link to that program.
    fn datagram_link(&self) -> Option<(EndId, &ExternalLink)> {
        None
    }

    /// Returns `self` if this is a [conference](crate::conference) participant.
    fn as_participant(&mut self) -> Option<&mut participant::Participant> {
        None
    }

    /// Whether this processor needs the conference mix that the participant at this end hears.
    fn needs_conference_mix(&self, _end: EndId) -> bool {
        false
    }

    /// Whether this processor needs the audio that the session generates for this end.
    fn follows_audio_to(&self, _end: EndId) -> bool {
        false
    }

    /// Handles 20 ms of that audio.
    fn on_frame(&mut self, _frame: &Pcm) {}

    /// Called when the processor is removed from the plan.
    fn finish(&mut self, _events: &mut VecDeque<Event>) {}
}

/// A node of a plan.
pub(crate) fn new(plan: &ProcessorPlan) -> Box<dyn Processor> {
    match plan {
        ProcessorPlan::Player { to, clip } => Box::new(player::Player::new(*to, clip.clone())),
        ProcessorPlan::Filler { from, to, clip, resumes } => {
            Box::new(filler::Filler::new(*from, player::Player::new(*to, clip.clone()), *resumes))
        }
        ProcessorPlan::TestTone { to, sends_hz, expects_hz } => {
            Box::new(test_tone::TestTone::new(*to, *sends_hz, *expects_hz))
        }
        ProcessorPlan::DtmfDetector { of } => Box::new(dtmf::DtmfDetector::new(*of)),
        ProcessorPlan::Participant { end, conference, says, hears, chimes, name } => Box::new(
            participant::Participant::new(*end, (conference.clone(), *says, *hears, *chimes), name.as_ref()),
        ),
        ProcessorPlan::Transcoder { from, to } => Box::new(transcoder::Transcoder::new(*from, *to)),
        ProcessorPlan::CallRecorder { of, recording } => {
            Box::new(call_recorder::CallRecorder::new(*of, *recording))
        }
        ProcessorPlan::External { end, link, t38 } => {
            Box::new(external::ExternalProcessor::new(*end, link.clone(), *t38))
        }
        ProcessorPlan::Stream(plan) => Box::new(stream::StreamProcessor::new(plan.clone())),
        ProcessorPlan::Recorder { of, recording } => Box::new(recorder::Recorder::new(*of, *recording)),
    }
}
