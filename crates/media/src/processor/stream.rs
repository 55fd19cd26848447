//! Copies the audio of one party to an audio stream, and plays the stream's audio to that party.
//!
//! Received audio passes on at once, without a jitter buffer: the server gets it over TCP, and buffers it anyway.

use std::collections::VecDeque;

use super::jitter_buffer::JitterBuffer;
use super::{DecodedPacket, Event, FRAME_US, Frame, PayloadKind, Processor};
use crate::band::{Band, Pcm, Resampler, in_band};
use crate::external::{Direction, StreamLink};
use crate::plan::{EndId, ProcessorPlan, StreamPlan};

/// Holds the longest packet and the rest of the one before.
const BUFFER_FRAMES: usize = 8;
/// A track without audio for this long is filled with silence, because speech detection needs a continuous signal.
const GAP_US: u64 = 120_000;
/// After a stall, at most this much is caught up.
const LATE_MAX_US: u64 = 200_000;
/// A packet that is up to this many samples behind the newest one was reordered, and is dropped.
const REORDERED_MAX: u32 = 1_600;

/// The processor for [`ProcessorPlan::Stream`].
#[derive(Debug)]
pub(super) struct StreamProcessor {
    plan: StreamPlan,
    inbound: Feed,
    outbound: Feed,
    next_us: Option<u64>,
    frames: u32,
}

/// One direction of the party's audio, on its way to the stream.
#[derive(Debug)]
struct Feed {
    direction: Direction,
    buffer: JitterBuffer,
    resampler: Option<Box<Resampler>>,
    /// The timestamp of the newest packet.
    newest: Option<u32>,
    /// Audio has passed since the last poll.
    has_audio: bool,
    /// The time up to which the stream has audio or silence.
    filled_us: Option<u64>,
    is_silent: bool,
}

impl Feed {
    fn new(direction: Direction, band: Band) -> Feed {
        let mut buffer = JitterBuffer::with_capacity(BUFFER_FRAMES);
        buffer.set_band(band);
        Feed {
            direction,
            buffer,
            resampler: None,
            newest: None,
            has_audio: false,
            filled_us: None,
            is_silent: true,
        }
    }

    fn push_packet(&mut self, packet: DecodedPacket<'_>, link: &StreamLink) {
        if self.newest.is_some_and(|newest| (1..=REORDERED_MAX).contains(&newest.wrapping_sub(packet.time))) {
            return;
        }
        (self.newest, self.has_audio) = (Some(packet.time), true);
        self.buffer.push(packet);
        while let Some(frame) = self.buffer.pop_frame() {
            link.0.deliver(self.direction, &frame);
        }
    }

    fn push_frame(&mut self, frame: &Pcm, link: &StreamLink) {
        self.has_audio = true;
        in_band(self.buffer.band(), frame, &mut self.resampler, |samples| {
            link.0.deliver(self.direction, samples)
        });
    }

    fn fill_gap(&mut self, now_us: u64, link: &StreamLink) {
        if std::mem::take(&mut self.has_audio) {
            (self.filled_us, self.is_silent) = (Some(now_us), false);
        }
        let filled_us = self.filled_us.get_or_insert(now_us);
        *filled_us = (*filled_us).max(now_us.saturating_sub(LATE_MAX_US));
        self.is_silent |= now_us >= *filled_us + GAP_US;
        while self.is_silent && *filled_us + FRAME_US <= now_us {
            *filled_us += FRAME_US;
            link.0.deliver(self.direction, &Pcm::silence(self.buffer.band()));
        }
    }
}

impl StreamProcessor {
    pub(super) fn new(plan: StreamPlan) -> StreamProcessor {
        let band = plan.link.as_ref().map_or(Band::Narrow, |link| link.0.band());
        let (inbound, outbound) = (Feed::new(Direction::Inbound, band), Feed::new(Direction::Outbound, band));
        StreamProcessor { plan, inbound, outbound, next_us: None, frames: 0 }
    }
}

impl Processor for StreamProcessor {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        match plan {
            ProcessorPlan::Stream(plan) if plan.link == self.plan.link => self.plan = plan.clone(),
            _ => return false,
        }
        true
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        let Some(link) = self.plan.link.as_ref().filter(|_| packet.kind == PayloadKind::Audio) else {
            return;
        };
        if packet.end == self.plan.of {
            self.inbound.push_packet(packet, link);
        } else if Some(packet.end) == self.plan.peer {
            self.outbound.push_packet(packet, link);
        }
    }

    fn follows_audio_to(&self, end: EndId) -> bool {
        end == self.plan.of
    }

    fn on_frame(&mut self, frame: &Pcm) {
        self.plan.link.iter().for_each(|link| self.outbound.push_frame(frame, link));
    }

    fn poll_frame(&mut self, now_us: u64, _: &mut VecDeque<Event>) -> Option<Frame> {
        let link = self.plan.link.as_ref()?;
        self.inbound.fill_gap(now_us, link);
        self.outbound.fill_gap(now_us, link);
        let due_us = self.next_us.filter(|due_us| due_us + LATE_MAX_US >= now_us).unwrap_or(now_us);
        if !self.plan.plays || due_us > now_us {
            return None;
        }
        (self.next_us, self.frames) = (Some(due_us + FRAME_US), self.frames.wrapping_add(1));
        let mut samples = Pcm::silence(link.0.band());
        link.0.next_frame(&mut samples);
        Some(Frame { to: self.plan.of, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, mpsc};

    use super::*;
    use crate::external::StreamMedia;
    use crate::plan::{Clip, EndPlan, MediaPlan};

    /// Reports the direction, length and last sample of each frame, and plays a constant.
    #[derive(Debug)]
    struct Probe(Band, mpsc::Sender<(Direction, usize, i16)>);

    impl StreamMedia for Probe {
        fn band(&self) -> Band {
            self.0
        }

        fn is_duplex(&self) -> bool {
            true
        }

        fn deliver(&self, direction: Direction, frame: &[i16]) {
            self.1.send((direction, frame.len(), *frame.last().unwrap())).unwrap();
        }

        fn next_frame(&self, frame: &mut [i16]) {
            frame.fill(7);
        }
    }

    fn processor(band: Band) -> (StreamProcessor, mpsc::Receiver<(Direction, usize, i16)>) {
        let (sender, frames) = mpsc::channel();
        let link = Some(StreamLink(Arc::new(Probe(band, sender))));
        (StreamProcessor::new(StreamPlan { of: EndId(0), peer: Some(EndId(1)), plays: true, link }), frames)
    }

    #[test]
    fn packets_pass_at_once_in_frames_of_the_stream_and_late_ones_are_dropped() {
        let ((mut processor, frames), mut events) = (processor(Band::Wide), VecDeque::new());
        for (end, time) in [(0, 0), (0, 240), (0, 100), (1, 0), (2, 0)] {
            processor.on_packet(DecodedPacket::narrowband(EndId(end), time, &[0; 240]), &mut events);
        }
        let (inbound, outbound) = ((Direction::Inbound, 320, 0), (Direction::Outbound, 320, 0));
        assert_eq!(frames.try_iter().collect::<Vec<_>>(), [inbound, inbound, inbound, outbound]);
    }

    #[test]
    fn a_party_that_stops_sending_is_streamed_as_silence_and_hears_one_frame_per_tick() {
        let ((mut processor, frames), mut events) = (processor(Band::Narrow), VecDeque::new());
        processor.on_packet(DecodedPacket::narrowband(EndId(0), 0, &[5; 160]), &mut events);
        for tick in 0..50 {
            assert_eq!(processor.poll_frame(tick * FRAME_US, &mut events).unwrap().samples[0], 7);
            assert_eq!(processor.poll_frame(tick * FRAME_US, &mut events), None);
        }
        let inbound = frames.try_iter().filter(|(direction, ..)| *direction == Direction::Inbound);
        assert_eq!(inbound.map(|(.., sample)| sample).collect::<Vec<_>>(), [vec![5], vec![0; 49]].concat());
    }

    #[test]
    fn a_bot_replaces_silence_but_not_a_prompt() {
        let link = processor(Band::Narrow).0.plan.link.unwrap();
        let attached = |clip: Option<Clip>| {
            let processors =
                vec![ProcessorPlan::Player { to: EndId(0), clip }, ProcessorPlan::stream(EndId(0), true)];
            let mut plan = MediaPlan {
                ends: vec![EndPlan::symmetric(EndId(0), None)],
                processors,
                ..MediaPlan::default()
            };
            plan.attach_streams(std::slice::from_ref(&link));
            let plays = matches!(plan.processors.last(), Some(ProcessorPlan::Stream(stream)) if stream.plays);
            (plan.processors.len(), plays)
        };
        assert_eq!([attached(None), attached(Some(Clip::default()))], [(1, true), (2, false)]);
    }
}
