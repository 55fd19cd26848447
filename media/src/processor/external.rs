//! Exchanges the media of one end with an external program.

use std::collections::VecDeque;

use super::jitter_buffer::Waiting;
use super::{Event, FRAME, FRAME_US, Frame, Heard, HeardKind, Node};
use crate::external::{T38, Wire};
use crate::plan::{EndId, NodePlan};

/// Jitter buffer capacity in frames. It is large because a fax modem tolerates delay but not gaps.
const WAITING_MAX: usize = 25;
/// Frames to buffer before playout starts.
const FIRST: usize = 3;

/// The processor for [`ProcessorPlan::External`].
#[derive(Debug)]
pub(super) struct Wired {
    end: EndId,
    wire: Option<Wire>,
    t38: Option<T38>,
    waiting: Waiting,
    /// Nonzero while the jitter buffer is refilling.
    missing: usize,
    next_us: Option<u64>,
    frames: u32,
}

impl Wired {
    pub(super) fn new(end: EndId, wire: Option<Wire>, t38: Option<T38>) -> Wired {
        Wired { end, wire, t38, waiting: Waiting::of(WAITING_MAX), missing: FIRST, next_us: None, frames: 0 }
    }

    /// Advances the clock by one frame, if one is due.
    fn next_frame(&mut self, now_us: u64) -> Option<()> {
        let due_us = self.next_us.get_or_insert(now_us);
        (*due_us <= now_us).then(|| *due_us += FRAME_US)
    }

    fn take(&mut self) -> Option<[i16; FRAME]> {
        if self.missing > 0 {
            self.missing = if self.waiting.frames() >= FIRST { 0 } else { self.missing };
            return None;
        }
        let next = self.waiting.take();
        self.missing = if next.is_none() { FIRST } else { 0 };
        next
    }
}

impl Node for Wired {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        *plan == NodePlan::Wired { end: self.end, wire: self.wire.clone(), t38: self.t38 }
    }

    fn datagram_wire(&self) -> Option<(EndId, &Wire)> {
        self.t38.and(self.wire.as_ref()).map(|wire| (self.end, wire))
    }

    fn hear(&mut self, heard: Heard<'_>, _: &mut VecDeque<Event>) {
        if heard.end == self.end && heard.kind == HeardKind::Sound {
            self.waiting.put(heard.samples);
        }
    }

    fn speak(&mut self, now_us: u64, _: &mut VecDeque<Event>) -> Option<Frame> {
        if let Some(agreed) = self.t38 {
            while self.next_frame(now_us).is_some() {
                self.wire.iter().for_each(|wire| wire.0.tick(agreed));
            }
            return None;
        }
        self.next_frame(now_us)?;
        let heard = self.take().unwrap_or([0; FRAME]);
        let samples = self.wire.as_ref().and_then(|wire| wire.0.pass(heard)).unwrap_or([0; FRAME]);
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.end, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::external::Speaks;

    /// Echoes its input at twice the amplitude.
    #[derive(Debug)]
    struct Louder;

    impl Speaks for Louder {
        fn pass(&self, heard: [i16; FRAME]) -> Option<[i16; FRAME]> {
            Some(heard.map(|sample| sample * 2))
        }

        fn tick(&self, _: T38) {}

        fn hear_datagram(&self, _: &[u8]) {}

        fn next_datagram(&self, _: &mut [u8]) -> Option<usize> {
            None
        }
    }

    #[test]
    fn a_program_hears_the_far_party_and_speaks_to_it() {
        let mut events = VecDeque::new();
        let mut node = Wired::new(EndId(0), Some(Wire(Arc::new(Louder))), None);
        let mut said = Vec::new();
        for frame in 0..6_u64 {
            let samples = [i16::try_from(frame).unwrap() + 1; FRAME];
            let heard =
                Heard { end: EndId(0), time: 0, payload: &[], samples: &samples, kind: HeardKind::Sound };
            node.hear(heard, &mut events);
            said.push(node.speak(frame * FRAME_US, &mut events).unwrap().samples[0]);
        }
        assert_eq!(said, [0, 0, 0, 2, 4, 6], "the first three frames fill the jitter buffer");
    }
}
