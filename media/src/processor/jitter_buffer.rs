//! A simple FIFO jitter buffer for decoded audio.

use std::collections::VecDeque;

use super::FRAME;

/// Received samples that have not been consumed yet. On overflow the oldest are dropped, which bounds the delay.
#[derive(Debug)]
pub(super) struct JitterBuffer {
    samples: VecDeque<i16>,
    max: usize,
}

impl JitterBuffer {
    /// Creates a buffer with a capacity in frames.
    pub(super) fn with_capacity(frames: usize) -> JitterBuffer {
        JitterBuffer { samples: VecDeque::with_capacity(frames * FRAME), max: frames * FRAME }
    }

    pub(super) fn push(&mut self, samples: &[i16]) {
        self.samples.extend(samples);
        let too_many = self.samples.len().saturating_sub(self.max);
        self.samples.drain(..too_many);
    }

    /// The number of complete frames in the buffer.
    pub(super) fn frames(&self) -> usize {
        self.samples.len() / FRAME
    }

    /// Removes and returns the next 20 ms.
    pub(super) fn pop_frame(&mut self) -> Option<[i16; FRAME]> {
        (self.samples.len() >= FRAME).then(|| {
            let mut frame = [0; FRAME];
            frame.iter_mut().zip(self.samples.drain(..FRAME)).for_each(|(to, from)| *to = from);
            frame
        })
    }
}
