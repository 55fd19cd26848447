//! A simple FIFO jitter buffer for decoded audio.

use std::collections::VecDeque;

use super::DecodedPacket;
use crate::band::{Band, Pcm, Resampler};

/// Received samples that have not been consumed yet. On overflow the oldest are dropped, which bounds the delay.
#[derive(Debug)]
pub(super) struct JitterBuffer {
    band: Band,
    samples: VecDeque<i16>,
    frames_max: usize,
    /// For narrowband packets in a wideband buffer.
    resampler: Option<Box<Resampler>>,
}

impl JitterBuffer {
    /// Creates a narrowband buffer with a capacity in frames.
    pub(super) fn with_capacity(frames_max: usize) -> JitterBuffer {
        let band = Band::Narrow;
        let samples = VecDeque::with_capacity(frames_max * band.frame_len());
        JitterBuffer { band, samples, frames_max, resampler: None }
    }

    pub(super) fn band(&self) -> Band {
        self.band
    }

    /// Sets the band of the frames. A change empties the buffer.
    pub(super) fn set_band(&mut self, band: Band) {
        if std::mem::replace(&mut self.band, band) != band {
            self.samples.clear();
        }
    }

    pub(super) fn push(&mut self, packet: DecodedPacket<'_>) {
        match (self.band, packet.wide) {
            (Band::Narrow, _) => self.samples.extend(packet.samples),
            (Band::Wide, []) => {
                let resampler = self.resampler.get_or_insert_default();
                resampler.widen(packet.samples, |pair| self.samples.extend(pair));
            }
            (Band::Wide, wide) => self.samples.extend(wide),
        }
        let too_many = self.samples.len().saturating_sub(self.frames_max * self.band.frame_len());
        self.samples.drain(..too_many);
    }

    /// The number of complete frames in the buffer.
    pub(super) fn frames(&self) -> usize {
        self.samples.len() / self.band.frame_len()
    }

    /// The next 20 ms.
    pub(super) fn peek_frame(&self) -> Option<Pcm> {
        if self.frames() == 0 {
            return None;
        }
        let (older, newer) = self.samples.as_slices();
        let mut frame = Pcm::new(self.band, older.iter().copied());
        frame.iter_mut().skip(older.len()).zip(newer).for_each(|(to, sample)| *to = *sample);
        Some(frame)
    }

    /// Removes and returns the next 20 ms.
    pub(super) fn pop_frame(&mut self) -> Option<Pcm> {
        let frame = self.peek_frame()?;
        self.samples.drain(..frame.len());
        Some(frame)
    }
}
