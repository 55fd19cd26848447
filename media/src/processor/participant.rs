//! Connects the remote party of one end to a [conference](crate::conference).

use std::collections::VecDeque;
use std::sync::Arc;

use super::jitter_buffer::Waiting;
use super::{Event, FRAME, Heard, HeardKind, Node};
use crate::conference::Room;
use crate::plan::{EndId, Hears, NodePlan, RoomId, Says, Sound};

/// Jitter buffer capacity in frames.
const WAITING_MAX: usize = 4;
/// Noise gate: audio that peaks at or below this amplitude is left out of the mix.
const QUIET: u16 = 200;
/// Frames for which the noise gate stays open after the last speech.
const LINGERS: u32 = 25;

/// One conference participant.
#[derive(Debug)]
pub(crate) struct Seat {
    pub(crate) end: EndId,
    pub(crate) room: RoomId,
    says: Says,
    hears: Hears,
    chimes: bool,
    waiting: Waiting,
    /// The participant's contribution to the current frame.
    said: Option<[i16; FRAME]>,
    /// Frames until the noise gate closes.
    lingers: u32,
    /// The number of frames sent to the participant.
    frames: u32,
    is_due: bool,
    /// The recorded name, until it is queued for announcement.
    name: Option<Arc<[i16]>>,
}

impl Seat {
    pub(super) fn new(
        end: EndId,
        (room, says, hears, chimes): (RoomId, Says, Hears, bool),
        name: Option<&Sound>,
    ) -> Seat {
        let (waiting, name) = (Waiting::of(WAITING_MAX), name.and_then(|name| name.samples.clone()));
        Seat {
            end,
            room,
            says,
            hears,
            chimes,
            waiting,
            said: None,
            lingers: 0,
            frames: 0,
            is_due: false,
            name,
        }
    }

    /// Adds the participant's next 20 ms to the mix.
    pub(crate) fn say(&mut self, room: &mut Room) {
        self.said = self.waiting.take();
        let is_loud = self.said.iter().flatten().any(|sample| sample.unsigned_abs() > QUIET);
        self.lingers = if is_loud { LINGERS } else { self.lingers.saturating_sub(1) };
        self.said.take_if(|_| self.lingers == 0 || self.says == Says::Nothing);
        room.take(self.said.as_ref(), self.says == Says::Aside, self.chimes);
        self.name.take().into_iter().for_each(|name| room.announce(name));
        self.is_due = self.hears != Hears::Nothing;
    }

    /// Returns the next frame number if the current mix has not been sent to the participant yet, and marks it as sent.
    pub(crate) fn turn(&mut self) -> Option<u32> {
        std::mem::take(&mut self.is_due).then(|| {
            self.frames = self.frames.wrapping_add(1);
            self.frames
        })
    }

    /// The participant's individual mix, or `None` if it gets the mix that silent participants share.
    pub(crate) fn heard(&self, room: &Room) -> Option<[i16; FRAME]> {
        let hears_asides = self.hears == Hears::Asides;
        match &self.said {
            // Subtract the participant's own audio.
            Some(own) if hears_asides || self.says == Says::All => Some(room.without(own, hears_asides)),
            _ => hears_asides.then(|| room.all(true)),
        }
    }
}

impl Node for Seat {
    /// A participant that stays in the same conference continues without a gap.
    fn follow(&mut self, plan: &NodePlan) -> bool {
        let NodePlan::Seat { end, room, says, hears, chimes, .. } = plan else { return false };
        if (*end, room) != (self.end, &self.room) {
            return false;
        }
        (self.says, self.hears, self.chimes) = (*says, *hears, *chimes);
        true
    }

    fn hear(&mut self, heard: Heard<'_>, _: &mut VecDeque<Event>) {
        if heard.end == self.end && heard.kind == HeardKind::Sound {
            self.waiting.put(heard.samples);
        }
    }

    fn seat(&mut self) -> Option<&mut Seat> {
        Some(self)
    }
}
