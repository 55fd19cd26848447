//! Comfort noise for a sender's pause. The other party's codec has no pauses, and its network may end a call without RTP.

use super::FRAME_US;
use crate::band::{Band, Pcm};

/// Louder noise would be no comfort: about -36 dBov.
const LEVEL_MAX: u16 = 500;

#[derive(Debug)]
pub(super) struct ComfortNoise {
    /// The RMS.
    level: u16,
    next_us: Option<u64>,
    random: u32,
}

impl ComfortNoise {
    /// The noise after a sender's update of its level.
    pub(super) fn updated(before: Option<ComfortNoise>, level: u16) -> ComfortNoise {
        ComfortNoise {
            level: level.min(LEVEL_MAX),
            ..before.unwrap_or(ComfortNoise { level, next_us: None, random: 1 })
        }
    }

    /// The frame that is due. The first follows the last speech by a frame.
    pub(super) fn poll(&mut self, now_us: u64) -> Option<Pcm> {
        let due_us =
            Some(*self.next_us.get_or_insert(now_us + FRAME_US / 2)).filter(|due_us| *due_us <= now_us)?;
        self.next_us = Some(due_us.max(now_us.saturating_sub(FRAME_US)) + FRAME_US);
        // Uniform noise peaks at 1.73 times its RMS.
        let peak = i32::from(self.level) * 7 / 4;
        let samples = std::iter::repeat_with(|| {
            self.random = self.random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            i16::try_from((self.random.cast_signed() >> 16) * peak / 32_768).unwrap_or(0)
        });
        Some(Pcm::new(Band::Narrow, samples.take(Band::Narrow.frame_len())))
    }
}
