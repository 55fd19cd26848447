//! Transcodes between two parties that share no codec. Each frame is sent as soon as 20 ms have been decoded.

use std::collections::VecDeque;

use super::{Event, FRAME, Frame, Heard, HeardKind, Node};
use crate::plan::{EndId, NodePlan};

/// Maximum number of buffered samples. The oldest are dropped on overflow.
const WAITING_MAX: usize = 10 * FRAME;

/// Transcodes one direction.
#[derive(Debug)]
pub(super) struct Transcoder {
    from: EndId,
    to: EndId,
    waiting: VecDeque<i16>,
    /// The next expected timestamp, in samples.
    next: Option<u32>,
    frames: u32,
}

impl Transcoder {
    pub(super) fn new(from: EndId, to: EndId) -> Self {
        Transcoder { from, to, waiting: VecDeque::with_capacity(WAITING_MAX), next: None, frames: 0 }
    }
}

impl Node for Transcoder {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        *plan == NodePlan::Transcoder { from: self.from, to: self.to }
    }

    fn hear(&mut self, heard: Heard<'_>, _: &mut VecDeque<Event>) {
        if heard.end != self.from || heard.kind != HeardKind::Sound {
            return;
        }
        let pause = heard.time.wrapping_sub(self.next.unwrap_or(heard.time));
        if pause.cast_signed() < 0 {
            // The packet is late: the audio after it has already been sent.
            return;
        }
        let length = u32::try_from(heard.samples.len()).unwrap_or(0);
        self.next = Some(heard.time.wrapping_add(length));
        // Preserve gaps from loss or silence suppression in the output.
        let frame = u32::try_from(FRAME).unwrap_or(1);
        self.frames = self.frames.wrapping_add(pause / frame);
        self.waiting.extend(heard.samples);
        let too_many = self.waiting.len().saturating_sub(WAITING_MAX);
        self.waiting.drain(..too_many);
    }

    fn speak(&mut self, _: u64, _: &mut VecDeque<Event>) -> Option<Frame> {
        if self.waiting.len() < FRAME {
            return None;
        }
        let mut samples = [0; FRAME];
        samples.iter_mut().zip(self.waiting.drain(..FRAME)).for_each(|(to, from)| *to = from);
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.to, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_leave_as_they_come_and_a_gap_stays_one() {
        let (mut transcoder, mut events) = (Transcoder::new(EndId(0), EndId(1)), VecDeque::new());
        let mut hear = |time: u32, length: usize| {
            let samples = vec![7; length];
            let kind = HeardKind::Sound;
            transcoder
                .hear(Heard { end: EndId(0), time, payload: &[], samples: &samples, kind }, &mut events);
            std::iter::from_fn(|| transcoder.speak(0, &mut VecDeque::new()))
                .map(|frame| frame.number)
                .collect::<Vec<_>>()
        };
        assert_eq!(hear(1_000, 160), [1]);
        assert_eq!(hear(1_160, 240), [2]);
        assert_eq!(hear(1_400, 240), [3, 4]);
        assert_eq!(hear(1_960, 160), [7], "two frames were lost");
        assert!(hear(1_160, 160).is_empty(), "too late");
    }
}
