//! Transcodes between two parties that share no codec or packet time. Each frame is sent as soon as 20 ms have been
//! decoded.

use std::collections::VecDeque;

use super::comfort_noise::ComfortNoise;
use super::jitter_buffer::JitterBuffer;
use super::{DecodedPacket, Event, Frame, PayloadKind, Processor};
use crate::band::Pcm;
use crate::plan::{EndId, ProcessorPlan};

/// Maximum number of buffered frames. The oldest are dropped on overflow.
const BUFFER_FRAMES: usize = 10;
/// How far a late packet can be behind: one second.
const LATE_SAMPLES_MAX: i32 = 8_000;
const FRAME_SAMPLES: i32 = 160;

/// Transcodes one direction.
#[derive(Debug)]
pub(super) struct Transcoder {
    from: EndId,
    to: EndId,
    buffer: JitterBuffer,
    /// The next expected timestamp, in samples.
    next: Option<u32>,
    frames: u32,
    /// Set while the sender pauses, if it has described its background.
    noise: Option<ComfortNoise>,
    /// The samples by which the output's clock is ahead of the sender's. Noise follows the wall clock, and so goes on
    /// while the sender collects its next packet.
    lead: i32,
    /// The frames of noise that are left out to undo that lead.
    frames_to_skip: i32,
}

impl Transcoder {
    pub(super) fn new(from: EndId, to: EndId) -> Self {
        Transcoder {
            from,
            to,
            buffer: JitterBuffer::with_capacity(BUFFER_FRAMES),
            next: None,
            frames: 0,
            noise: None,
            lead: 0,
            frames_to_skip: 0,
        }
    }

    fn follow_noise(&mut self, level: Option<u16>) {
        if let Some(level) = level {
            self.noise = Some(ComfortNoise::updated(self.noise.take(), level));
        }
    }

    fn poll_noise(&mut self, now_us: u64) -> Option<Pcm> {
        let samples = self.noise.as_mut()?.poll(now_us)?;
        if self.frames_to_skip > 0 {
            self.frames_to_skip -= 1;
            return None;
        }
        self.lead = self.lead.saturating_add(FRAME_SAMPLES);
        Some(samples)
    }
}

impl Processor for Transcoder {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        *plan == ProcessorPlan::Transcoder { from: self.from, to: self.to }
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        if packet.end != self.from || packet.kind != PayloadKind::Audio {
            return;
        }
        let Some(length) = u32::try_from(packet.samples.len()).ok().filter(|length| *length > 0) else {
            return self.follow_noise(packet.comfort_noise);
        };
        let pause = packet.time.wrapping_sub(self.next.unwrap_or(packet.time)).cast_signed();
        self.lead = match pause {
            0.. if self.next.is_some() => self.lead.saturating_sub(pause),
            // The packet is late: the audio after it has already been sent.
            ..0 if pause >= -LATE_SAMPLES_MAX => return,
            // The sender has begun, or has restarted its timestamps, as after a change of its source.
            _ => 0,
        };
        self.next = Some(packet.time.wrapping_add(length));
        // Preserve gaps from loss or silence suppression in the output.
        let gap = self.lead.min(0) / -FRAME_SAMPLES;
        self.frames = self.frames.wrapping_add(gap.cast_unsigned());
        self.lead = (self.lead + gap * FRAME_SAMPLES).min(LATE_SAMPLES_MAX);
        (self.noise, self.frames_to_skip) = (None, self.lead.max(0) / FRAME_SAMPLES);
        self.follow_noise(packet.comfort_noise);
        self.buffer.set_band(packet.native().0);
        self.buffer.push(packet);
    }

    fn transcodes(&self) -> Option<[EndId; 2]> {
        Some([self.from, self.to])
    }

    fn peek_frame(&self) -> Option<Pcm> {
        self.buffer.peek_frame()
    }

    fn poll_frame(&mut self, now_us: u64, _: &mut VecDeque<Event>) -> Option<Frame> {
        let samples = self.buffer.pop_frame().or_else(|| self.poll_noise(now_us))?;
        self.frames = self.frames.wrapping_add(1);
        Some(Frame { to: self.to, number: self.frames, samples })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_sent_as_they_arrive_and_gaps_are_preserved() {
        let (mut transcoder, mut events) = (Transcoder::new(EndId(0), EndId(1)), VecDeque::new());
        let mut hear = |time: u32, length: usize| {
            let samples = vec![7; length];
            transcoder.on_packet(DecodedPacket::narrowband(EndId(0), time, &samples), &mut events);
            std::iter::from_fn(|| transcoder.poll_frame(0, &mut VecDeque::new()))
                .map(|frame| frame.number)
                .collect::<Vec<_>>()
        };
        assert_eq!(hear(1_000, 160), [1]);
        assert_eq!(hear(1_160, 240), [2]);
        assert_eq!(hear(1_400, 240), [3, 4]);
        assert_eq!(hear(1_960, 160), [7], "two frames were lost");
        assert!(hear(1_160, 160).is_empty(), "too late");
    }

    #[test]
    fn a_pause_with_comfort_noise_is_filled_until_the_speech_goes_on() {
        let (mut transcoder, mut events) = (Transcoder::new(EndId(0), EndId(1)), VecDeque::new());
        let sid = DecodedPacket { comfort_noise: Some(100), ..DecodedPacket::narrowband(EndId(0), 0, &[]) };
        transcoder.on_packet(sid, &mut events);
        let frames: Vec<Frame> =
            (0..=50).filter_map(|tick| transcoder.poll_frame(tick * 20_000, &mut events)).collect();
        let power = frames[49].samples.iter().map(|sample| i32::from(*sample).pow(2)).sum::<i32>() / 160;
        assert!(frames.len() == 50 && (80 * 80..120 * 120).contains(&power), "{} {power}", frames.len());
        transcoder.on_packet(DecodedPacket::narrowband(EndId(0), 8_000, &[7; 160]), &mut events);
        let next = [0, 1].map(|_| transcoder.poll_frame(1_100_000, &mut events).map(|frame| frame.number));
        assert_eq!(next, [Some(51), None]);
    }

    #[test]
    fn noise_that_outlasts_each_pause_does_not_make_the_clock_run_fast() {
        let (mut transcoder, mut events) = (Transcoder::new(EndId(0), EndId(1)), VecDeque::new());
        let mut last = 0;
        for tick in 0..1_000_u32 {
            // Each second has one packet of 60 ms, and then a SID that arrives 40 ms sooner after its audio.
            let packet = |samples| DecodedPacket::narrowband(EndId(0), tick * 160, samples);
            match tick % 50 {
                0 => transcoder.on_packet(packet(&[7; 480]), &mut events),
                1 => transcoder
                    .on_packet(DecodedPacket { comfort_noise: Some(100), ..packet(&[]) }, &mut events),
                _ => {}
            }
            let due = std::iter::from_fn(|| transcoder.poll_frame(u64::from(tick) * 20_000, &mut events));
            last = due.last().map_or(last, |frame| frame.number);
        }
        assert!(last.abs_diff(1_000) <= 3, "{last}");
    }
}
