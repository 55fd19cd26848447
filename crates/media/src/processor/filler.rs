//! Passes a far end's hold announcement or early media on, and fills its silence with a clip. Many send silent packets
//! instead of none, so the level decides.

use std::collections::VecDeque;

use super::jitter_buffer::JitterBuffer;
use super::player::Player;
use super::{DecodedPacket, Event, Frame, PayloadKind, Processor};
use crate::band::Pcm;
use crate::plan::{EndId, ProcessorPlan};

/// The mean amplitude from which audio is more than line noise: about -48 dBov.
const AUDIBLE: u32 = 130;
/// The frames of silence after which the clip returns. The pauses in an announcement are shorter.
const PAUSE_FRAMES: u32 = 250;
const BUFFER_FRAMES: usize = 10;
/// The frames that are collected against jitter, at first and after the buffer has run dry.
const LEAD_FRAMES: usize = 3;

#[derive(Debug)]
pub(super) struct Filler {
    from: EndId,
    player: Player,
    resumes: bool,
    buffer: JitterBuffer,
    is_flowing: bool,
    /// The frames since the source was last audible. `None` while the clip plays.
    quiet_frames: Option<u32>,
}

impl Filler {
    pub(super) fn new(from: EndId, player: Player, resumes: bool) -> Filler {
        let buffer = JitterBuffer::with_capacity(BUFFER_FRAMES);
        Filler { from, player, resumes, buffer, is_flowing: false, quiet_frames: None }
    }
}

impl Processor for Filler {
    fn update(&mut self, plan: &ProcessorPlan) -> bool {
        let ProcessorPlan::Filler { from, to, clip, resumes } = plan else { return false };
        (*from, *resumes) == (self.from, self.resumes)
            && self.player.update(&ProcessorPlan::Player { to: *to, clip: clip.clone() })
    }

    fn on_packet(&mut self, packet: DecodedPacket<'_>, _: &mut VecDeque<Event>) {
        if packet.end != self.from || packet.kind != PayloadKind::Audio || packet.samples.is_empty() {
            return;
        }
        let sum: u32 = packet.samples.iter().map(|sample| u32::from(sample.unsigned_abs())).sum();
        if sum / u32::try_from(packet.samples.len()).unwrap_or(1) >= AUDIBLE {
            self.quiet_frames = Some(0);
        }
        self.buffer.set_band(packet.native().0);
        self.buffer.push(packet);
    }

    fn poll_frame(&mut self, now_us: u64, events: &mut VecDeque<Event>) -> Option<Frame> {
        let own = self.player.poll_frame(now_us, events)?;
        self.is_flowing = self.buffer.frames() >= if self.is_flowing { 1 } else { LEAD_FRAMES };
        let far = self.is_flowing.then(|| self.buffer.pop_frame()).flatten();
        let quiet_frames = self.quiet_frames.map(|frames| frames.saturating_add(1));
        self.quiet_frames = quiet_frames.filter(|frames| !self.resumes || *frames < PAUSE_FRAMES);
        let samples = self.quiet_frames.map(|_| far.unwrap_or_else(|| Pcm::silence(self.buffer.band())));
        Some(Frame { samples: samples.unwrap_or(own.samples), ..own })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audio::Audio;
    use crate::band::Band;
    use crate::plan::{AudioSegment, Clip};
    use crate::processor::{FRAME, FRAME_US};

    const MUSIC: i16 = 7;

    /// The first sample of each frame, while the far end sends these levels for so many frames each.
    fn heard(resumes: bool, sent: &[(i16, usize)]) -> Vec<i16> {
        let samples = Some(Audio { band: Band::Narrow, samples: vec![MUSIC; FRAME].into() });
        let clip =
            Clip { id: 1, segments: vec![AudioSegment { name: String::new(), samples }], repeats: true };
        let mut filler = Filler::new(EndId(0), Player::new(EndId(1), Some(clip)), resumes);
        let levels = sent.iter().flat_map(|(level, frames)| std::iter::repeat_n(*level, *frames));
        let frames = levels.zip(0..).map(|(level, number)| {
            filler.on_packet(DecodedPacket::narrowband(EndId(0), 0, &[level; FRAME]), &mut VecDeque::new());
            filler.poll_frame(number * FRAME_US, &mut VecDeque::new()).unwrap().samples[0]
        });
        let mut heard: Vec<i16> = frames.collect();
        heard.dedup();
        heard
    }

    #[test]
    fn the_clip_fills_only_a_long_silence() {
        let announcement = [(8, 20), (900, 50), (8, 100), (800, 50), (8, 300)];
        assert_eq!(heard(true, &announcement), [MUSIC, 8, 900, 8, 800, 8, MUSIC]);
        assert_eq!(heard(false, &announcement), [MUSIC, 8, 900, 8, 800, 8]);
    }
}
