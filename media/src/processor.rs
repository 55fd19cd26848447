//! Processors generate or consume audio inside a session. To add one, add a file in `processor/`, a variant of
//! [`ProcessorPlan`] and a match arm in [`new`].

mod call_recorder;
mod dtmf;
mod external;
mod inband_dtmf;
mod jitter_buffer;
mod participant;
mod player;
mod recorder;
mod transcoder;

pub(crate) use dtmf::named as digit_named;

use std::collections::VecDeque;
use std::fmt::Debug;

use crate::external::Wire;
use crate::plan::{EndId, NodePlan};

/// Samples in a frame of 20 ms.
pub const FRAME: usize = 160;
/// Duration of a frame.
pub const FRAME_US: u64 = 20_000;

/// An event that a processor reports to the call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The remote party sent a DTMF digit: 0 to 9, `*`, `#` or A to D.
    Digit(EndId, char),
    /// The clip with this ID has finished playing.
    Played(u32),
    /// After a takeover, the party at this end sends no RTP in spite of the keep-alives.
    Unheard(EndId),
    /// The next chunk of a recording.
    Recorded {
        /// The recording's ID.
        recording: u128,
        /// Mu-law audio: 8,000 octets per second, or twice that, interleaved, for a stereo call recording.
        sound: Vec<u8>,
        /// This is the final chunk.
        is_last: bool,
    },
}

/// A received RTP packet, decoded for the processors.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Heard<'a> {
    pub(crate) end: EndId,
    /// The RTP timestamp, converted to 8 kHz samples.
    pub(crate) time: u32,
    pub(crate) payload: &'a [u8],
    /// The decoded audio.
    pub(crate) samples: &'a [i16],
    pub(crate) kind: HeardKind,
}

/// The kind of payload in a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeardKind {
    Sound,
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
    pub(crate) samples: [i16; FRAME],
}

/// The interface of all processors.
pub(crate) trait Node: Debug + Send {
    /// Adopts a new plan. Returns false if the plan describes a different processor.
    fn follow(&mut self, plan: &NodePlan) -> bool;

    /// Handles a packet received at any end of the session.
    fn hear(&mut self, _heard: Heard<'_>, _events: &mut VecDeque<Event>) {}

    /// Returns the next frame that is due. Call every 20 ms until it returns `None`.
    fn speak(&mut self, _now_us: u64, _events: &mut VecDeque<Event>) -> Option<Frame> {
        None
    }

    /// The end whose T.38 datagrams go to an external program, and the link to that program.
    fn datagram_wire(&self) -> Option<(EndId, &Wire)> {
        None
    }

    /// Returns `self` if this is a [conference](crate::conference) participant.
    fn seat(&mut self) -> Option<&mut participant::Seat> {
        None
    }

    /// Whether this processor needs the conference mix that its session's participant hears.
    fn hears_room(&self) -> bool {
        false
    }

    /// Called when the processor is removed from the plan.
    fn end(&mut self, _events: &mut VecDeque<Event>) {}
}

/// A node of a plan.
pub(crate) fn new(plan: &NodePlan) -> Box<dyn Node> {
    match plan {
        NodePlan::Player { to, clip } => Box::new(player::Player::new(*to, clip.clone())),
        NodePlan::Digits { of } => Box::new(dtmf::Digits::new(*of)),
        NodePlan::Seat { end, room, says, hears, chimes, name } => {
            Box::new(participant::Seat::new(*end, (room.clone(), *says, *hears, *chimes), name.as_ref()))
        }
        NodePlan::Transcoder { from, to } => Box::new(transcoder::Transcoder::new(*from, *to)),
        NodePlan::Conversation { of, recording } => {
            Box::new(call_recorder::Conversation::new(*of, *recording))
        }
        NodePlan::Wired { end, wire, t38 } => Box::new(external::Wired::new(*end, wire.clone(), *t38)),
        NodePlan::Recorder { of, recording } => Box::new(recorder::Recorder::new(*of, *recording)),
    }
}
