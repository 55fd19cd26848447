//! Exchanges the media of one end with an external program.

use std::collections::VecDeque;

use super::jitter_buffer::JitterBuffer;
use super::{DecodedPacket, Event, FRAME, FRAME_US, Frame, PayloadKind, Processor};
use crate::band::{Band, Pcm};
use crate::external::{ExternalLink, T38};
use crate::plan::{EndId, ProcessorPlan};

/// Jitter buffer capacity in frames. It is large because a fax modem tolerates delay but not gaps.
const BUFFER_FRAMES: usize = 25;
/// Frames to buffer before playout starts.
const PREFILL_FRAMES: usize = 3;

/// The processor for [`ProcessorPlan::External`].
#[derive(Debug)]
pub(super) struct ExternalProcessor {
    end: EndId,
    link: Option<ExternalLink>,
    t38: Option<T38>,
    buffer: JitterBuffer,
    /// Nonzero while the jitter buffer is refilling.
    missing: usize,
    next_us: Option<u64>,
    frames: u32,
}

impl ExternalProcessor {
    pub(super) fn new(end: EndId, link: Option<ExternalLink>, t38: Option<T38>) -> ExternalProcessor {
        ExternalProcessor {
            end,
            link,
            t38,
            buffer: JitterBuffer::with_capacity(BUFFER_FRAMES),
            missing: PREFILL_FRAMES,
            next_us: None,
            frames: 0,
        }
    }

    /// Advances the clock by one frame, if one is due.
    fn next_frame(&mut self, now_us: u64) -> Option<()> {
        let due_us = self.next_us.get_or_insert(now_us);
        (*due_us <= now_us).then(|| *due_us += FRAME_US)
    }

    fn take(&mut self) -> Option<[i16; FRAME]> {
        if self.missing > 0 {
            self.missing = if self.buffer.frames() >= PREFILL_FRAMES { 0 } else { self.missing };
            return None;
        }
        let next = self.buffer.pop_frame().and_then(|frame| frame.first_chunk().copied());
        self.missing = if next.is_none() { PREFILL_FRAMES } else { 0 };
        next
    }
}

impl Processor for ExternalProcessor {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        *plan == ProcessorPlan::External { end: self.end, link: self.link.clone(), t38: self.t38 }
    }

    fn datagram_link(&self) -> Option<(EndId, &ExternalLink)> {
        self.t38.and(self.link.as_ref()).map(|link| (self.end, link))
    }

    fn on_packet(&mut self, received: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        if received.end == self.end && received.kind == PayloadKind::Audio {
            self.buffer.push(received);
        }
    }

    fn poll_frame(&mut self, now_us: u64, _: &mut VecDeque<Event>) -> Option<Frame> {
        if let Some(params) = self.t38 {
            while self.next_frame(now_us).is_some() {
                self.link.iter().for_each(|link| link.0.tick(params));
            }
            return None;
        }
        self.next_frame(now_us)?;
        let received = self.take().unwrap_or([0; FRAME]);
        let samples =
            self.link.as_ref().and_then(|link| link.0.exchange_audio(received)).unwrap_or([0; FRAME]);
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.end, number: self.frames, samples: Pcm::new(Band::Narrow, samples) })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::external::ExternalMedia;

    /// Echoes its input at twice the amplitude.
    #[derive(Debug)]
    struct Amplifier;

    impl ExternalMedia for Amplifier {
        fn exchange_audio(&self, received: [i16; FRAME]) -> Option<[i16; FRAME]> {
            Some(received.map(|sample| sample * 2))
        }

        fn tick(&self, _: T38) {}

        fn receive_datagram(&self, _: &[u8]) {}

        fn next_datagram(&self, _: &mut [u8]) -> Option<usize> {
            None
        }
    }

    #[test]
    fn an_external_program_exchanges_audio_with_the_remote_party() {
        let mut events = VecDeque::new();
        let mut processor = ExternalProcessor::new(EndId(0), Some(ExternalLink(Arc::new(Amplifier))), None);
        let mut sent = Vec::new();
        for frame in 0..6_u64 {
            let samples = [i16::try_from(frame).unwrap() + 1; FRAME];
            let received = DecodedPacket::narrowband(EndId(0), 0, &samples);
            processor.on_packet(received, &mut events);
            sent.push(processor.poll_frame(frame * FRAME_US, &mut events).unwrap().samples[0]);
        }
        assert_eq!(sent, [0, 0, 0, 2, 4, 6], "the first three frames fill the jitter buffer");
    }
}
