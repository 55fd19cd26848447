//! A seat: the far party of an end takes part in a [room](crate::conference).

use std::collections::VecDeque;
use std::sync::Arc;

use super::jitter_buffer::Waiting;
use super::{Event, FRAME, Heard, HeardKind, Node};
use crate::conference::Room;
use crate::plan::{EndId, Hears, NodePlan, RoomId, Says, Sound};

/// Frames that came early wait, up to so many.
const WAITING_MAX: usize = 4;
/// Whoever is no louder than this says nothing: rooms are full of breath.
const QUIET: u16 = 200;
/// So many frames he is listened to after his last word.
const LINGERS: u32 = 25;

/// One who takes part.
#[derive(Debug)]
pub(crate) struct Seat {
    pub(crate) end: EndId,
    pub(crate) room: RoomId,
    says: Says,
    hears: Hears,
    chimes: bool,
    waiting: Waiting,
    /// What he says now.
    said: Option<[i16; FRAME]>,
    /// For so many frames more he is heard.
    lingers: u32,
    /// Counts what he was told.
    frames: u32,
    is_due: bool,
    /// What he is called, until the others have heard it.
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

    /// Says what it has for the next 20 ms.
    pub(crate) fn say(&mut self, room: &mut Room) {
        self.said = self.waiting.take();
        let is_loud = self.said.iter().flatten().any(|sample| sample.unsigned_abs() > QUIET);
        self.lingers = if is_loud { LINGERS } else { self.lingers.saturating_sub(1) };
        self.said.take_if(|_| self.lingers == 0 || self.says == Says::Nothing);
        room.take(self.said.as_ref(), self.says == Says::Aside, self.chimes);
        self.name.take().into_iter().for_each(|name| room.announce(name));
        self.is_due = self.hears != Hears::Nothing;
    }

    /// Whether he has not heard yet what was said last; then its number, and he has.
    pub(crate) fn turn(&mut self) -> Option<u32> {
        std::mem::take(&mut self.is_due).then(|| {
            self.frames = self.frames.wrapping_add(1);
            self.frames
        })
    }

    /// What he alone hears; `None`: the same as all who say nothing.
    pub(crate) fn heard(&self, room: &Room) -> Option<[i16; FRAME]> {
        let hears_asides = self.hears == Hears::Asides;
        match &self.said {
            // Nobody hears himself.
            Some(own) if hears_asides || self.says == Says::All => Some(room.without(own, hears_asides)),
            _ => hears_asides.then(|| room.all(true)),
        }
    }
}

impl Node for Seat {
    /// Who stays goes on without a gap.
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
