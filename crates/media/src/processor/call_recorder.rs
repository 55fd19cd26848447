//! Stereo call recording at 8 kHz. Each party has its own channel, and one clock keeps the channels aligned.

use std::collections::VecDeque;

use super::jitter_buffer::JitterBuffer;
use super::{DecodedPacket, Event, FRAME_US, Frame, PayloadKind, Processor};
use crate::band::{Band, Pcm};
use crate::g711::Law;
use crate::plan::{EndId, ProcessorPlan};
use crate::track::Track;

/// Chunk size in octets: one second of both channels.
const CHUNK_LEN: usize = 16_000;
/// Jitter buffer capacity in frames.
const BUFFER_FRAMES: usize = 10;
/// Maximum length of the silence that is inserted after a stall.
const LATE_MAX_US: u64 = 60_000_000;

/// Records two ends.
#[derive(Debug)]
pub(super) struct CallRecorder {
    of: [EndId; 2],
    recording: u128,
    buffer: [JitterBuffer; 2],
    audio: Vec<u8>,
    next_us: Option<u64>,
}

impl CallRecorder {
    pub(super) fn new(of: [EndId; 2], recording: u128) -> Self {
        let buffer = of.map(|_| JitterBuffer::with_capacity(BUFFER_FRAMES));
        CallRecorder { of, recording, buffer, audio: Vec::with_capacity(CHUNK_LEN), next_us: None }
    }

    /// Appends 20 ms of both channels.
    fn record_frame(&mut self, events: &mut VecDeque<Event>) {
        let [left, right] =
            self.buffer.each_mut().map(|buffer| buffer.pop_frame().unwrap_or(Pcm::silence(Band::Narrow)));
        let both = left.iter().zip(right.iter()).flat_map(|(left, right)| [*left, *right]);
        self.audio.extend(both.map(|sample| Law::Mu.encode(sample)));
        if self.audio.len() >= CHUNK_LEN {
            let audio = Track::narrowband(std::mem::replace(&mut self.audio, Vec::with_capacity(CHUNK_LEN)));
            events.push_back(Event::Recorded { recording: self.recording, audio, is_last: false });
        }
    }
}

impl Processor for CallRecorder {
    /// The recording continues when a handover replaces one of its ends.
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        match plan {
            ProcessorPlan::CallRecorder { of, recording } if *recording == self.recording => self.of = *of,
            _ => return false,
        }
        true
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        let side = self.of.iter().zip(&mut self.buffer).find(|(end, _)| **end == packet.end);
        if let Some((_, buffer)) = side.filter(|_| packet.kind == PayloadKind::Audio) {
            buffer.push(packet);
        }
    }

    fn needs_conference_mix(&self, end: EndId) -> bool {
        self.of.contains(&EndId::CONFERENCE) && self.of.contains(&end)
    }

    /// Produces no frames; the 20 ms tick only drives the recording.
    fn poll_frame(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let due_us = *self.next_us.get_or_insert(now_us);
        let mut due_us = due_us.max(now_us.saturating_sub(LATE_MAX_US));
        while due_us <= now_us {
            self.record_frame(events);
            due_us += FRAME_US;
        }
        self.next_us = Some(due_us);
        None
    }

    fn finish(&mut self, events: &mut VecDeque<Event>) {
        let audio = Track::narrowband(std::mem::take(&mut self.audio));
        events.push_back(Event::Recorded { recording: self.recording, audio, is_last: true });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_party_has_a_channel_and_a_silent_party_is_recorded_as_silence() {
        let of = [EndId(0), EndId(1)];
        let (mut recorder, mut events) = (CallRecorder::new(of, 7), VecDeque::new());
        for frame in 0..60 {
            for (end, sample) in [(0, 1_000), (1, -1_000)] {
                if end == 0 || frame < 10 {
                    recorder.on_packet(DecodedPacket::narrowband(EndId(end), 0, &[sample; 160]), &mut events);
                }
            }
            assert_eq!(recorder.poll_frame(frame * FRAME_US, &mut events), None);
        }
        recorder.finish(&mut events);
        let chunks = events.into_iter().map(|event| match event {
            Event::Recorded { recording: 7, audio, is_last } => (audio.narrow, is_last),
            other => panic!("{other:?}"),
        });
        let chunks: Vec<(Vec<u8>, bool)> = chunks.collect();
        let lengths: Vec<(usize, bool)> =
            chunks.iter().map(|(audio, is_last)| (audio.len(), *is_last)).collect();
        assert_eq!(lengths, [(16_000, false), (3_200, true)]);
        let (left, right, silence) = (Law::Mu.encode(1_000), Law::Mu.encode(-1_000), Law::Mu.encode(0));
        assert_eq!((chunks[0].0[0], chunks[0].0[1]), (left, right));
        assert_eq!((chunks[1].0[0], chunks[1].0[1]), (left, silence));
    }
}
