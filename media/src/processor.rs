//! Nodes: what makes or takes sound inside of a session. One more kind is a file in `node/`, a variant of
//! [`NodePlan`](crate::plan::NodePlan) and a line in [`new`].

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
/// How long a frame lasts.
pub const FRAME_US: u64 = 20_000;

/// What a node tells the call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The far party pressed 0 to 9, `*`, `#` or A to D.
    Digit(EndId, char),
    /// All of this clip was played.
    Played(u32),
    /// After a takeover, the party at this end sends no RTP in spite of the keep-alives.
    Unheard(EndId),
    /// More of a recording.
    Recorded {
        /// Which.
        recording: u128,
        /// Mu-law octets, 8,000 for each second, or twice as many of a conversation: one of each party in turn.
        sound: Vec<u8>,
        /// Nothing more follows.
        is_last: bool,
    },
}

/// A packet of a far party, as nodes hear it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Heard<'a> {
    pub(crate) end: EndId,
    /// Its timestamp, as if its clock counted samples.
    pub(crate) time: u32,
    pub(crate) payload: &'a [u8],
    /// The sound in it.
    pub(crate) samples: &'a [i16],
    pub(crate) kind: HeardKind,
}

/// What its payload type stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HeardKind {
    Sound,
    /// RFC 4733. A far party that has agreed to these presses no tones.
    TelephoneEvent,
    Other,
}

/// Sound for an end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Frame {
    pub(crate) to: EndId,
    /// Counts the frames of its node.
    pub(crate) number: u32,
    pub(crate) samples: [i16; FRAME],
}

/// What nodes have in common.
pub(crate) trait Node: Debug + Send {
    /// Goes on by another plan; false if that is of another node.
    fn follow(&mut self, plan: &NodePlan) -> bool;

    /// Hears a packet of an end.
    fn hear(&mut self, _heard: Heard<'_>, _events: &mut VecDeque<Event>) {}

    /// Its next frame, if one is due. To be asked every 20 ms until there is none.
    fn speak(&mut self, _now_us: u64, _events: &mut VecDeque<Event>) -> Option<Frame> {
        None
    }

    /// The end whose datagrams it exchanges with a program, and the wire to that program.
    fn datagram_wire(&self) -> Option<(EndId, &Wire)> {
        None
    }

    /// Itself, if it takes part in a [room](crate::conference).
    fn seat(&mut self) -> Option<&mut participant::Seat> {
        None
    }

    /// Whether it is to hear what is said in the room where an end of its session is.
    fn hears_room(&self) -> bool {
        false
    }

    /// The plan has it no more.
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
