//! Stereo call recording. Each party has its own channel, and one clock keeps the channels aligned.

use std::collections::VecDeque;

use super::jitter_buffer::Waiting;
use super::{Event, FRAME, FRAME_US, Frame, Heard, HeardKind, Node};
use crate::g711::Law;
use crate::plan::{EndId, NodePlan};

/// Chunk size in octets: one second of both channels.
const PIECE: usize = 16_000;
/// Jitter buffer capacity in frames.
const WAITING_MAX: usize = 10;
/// Maximum length of the silence that is inserted after a stall.
const LATE_MAX_US: u64 = 60_000_000;

/// Records two ends.
#[derive(Debug)]
pub(super) struct Conversation {
    of: [EndId; 2],
    recording: u128,
    waiting: [Waiting; 2],
    sound: Vec<u8>,
    next_us: Option<u64>,
}

impl Conversation {
    pub(super) fn new(of: [EndId; 2], recording: u128) -> Self {
        let waiting = of.map(|_| Waiting::of(WAITING_MAX));
        Conversation { of, recording, waiting, sound: Vec::with_capacity(PIECE), next_us: None }
    }

    /// Appends 20 ms of both channels.
    fn take(&mut self, events: &mut VecDeque<Event>) {
        let [left, right] = self.waiting.each_mut().map(|waiting| waiting.take().unwrap_or([0; FRAME]));
        let both = left.into_iter().zip(right).flat_map(|(left, right)| [left, right]);
        self.sound.extend(both.map(|sample| Law::Mu.encode(sample)));
        if self.sound.len() >= PIECE {
            let sound = std::mem::replace(&mut self.sound, Vec::with_capacity(PIECE));
            events.push_back(Event::Recorded { recording: self.recording, sound, is_last: false });
        }
    }
}

impl Node for Conversation {
    fn follow(&mut self, plan: &NodePlan) -> bool {
        *plan == NodePlan::Conversation { of: self.of, recording: self.recording }
    }

    fn hear(&mut self, heard: Heard<'_>, _: &mut VecDeque<Event>) {
        let side = self.of.iter().zip(&mut self.waiting).find(|(end, _)| **end == heard.end);
        if let Some((_, waiting)) = side.filter(|_| heard.kind == HeardKind::Sound) {
            waiting.put(heard.samples);
        }
    }

    fn hears_room(&self) -> bool {
        self.of.contains(&EndId::ROOM)
    }

    /// Produces no frames; the 20 ms tick only drives the recording.
    fn speak(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let due_us = *self.next_us.get_or_insert(now_us);
        let mut due_us = due_us.max(now_us.saturating_sub(LATE_MAX_US));
        while due_us <= now_us {
            self.take(events);
            due_us += FRAME_US;
        }
        self.next_us = Some(due_us);
        None
    }

    fn end(&mut self, events: &mut VecDeque<Event>) {
        let sound = std::mem::take(&mut self.sound);
        events.push_back(Event::Recorded { recording: self.recording, sound, is_last: true });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_are_heard_side_by_side_and_who_is_silent_leaves_his_channel_empty() {
        let of = [EndId(0), EndId(1)];
        let (mut talk, mut events) = (Conversation::new(of, 7), VecDeque::new());
        for frame in 0..60 {
            for (end, sample) in [(0, 1_000), (1, -1_000)] {
                if end == 0 || frame < 10 {
                    let (samples, kind) = ([sample; FRAME], HeardKind::Sound);
                    let heard = Heard { end: EndId(end), time: 0, payload: &[], samples: &samples, kind };
                    talk.hear(heard, &mut events);
                }
            }
            assert_eq!(talk.speak(frame * FRAME_US, &mut events), None);
        }
        talk.end(&mut events);
        let pieces = events.into_iter().map(|event| match event {
            Event::Recorded { recording: 7, sound, is_last } => (sound, is_last),
            other => panic!("{other:?}"),
        });
        let pieces: Vec<(Vec<u8>, bool)> = pieces.collect();
        let lengths: Vec<(usize, bool)> =
            pieces.iter().map(|(sound, is_last)| (sound.len(), *is_last)).collect();
        assert_eq!(lengths, [(16_000, false), (3_200, true)]);
        let (left, right, silence) = (Law::Mu.encode(1_000), Law::Mu.encode(-1_000), Law::Mu.encode(0));
        assert_eq!((pieces[0].0[0], pieces[0].0[1]), (left, right));
        assert_eq!((pieces[1].0[0], pieces[1].0[1]), (left, silence));
    }
}
