//! Sound that came, until its turn.

use std::collections::VecDeque;

use super::FRAME;

/// What a far party said and nobody has heard yet. What is too much is dropped, for it would stay behind for good.
#[derive(Debug)]
pub(super) struct Waiting {
    samples: VecDeque<i16>,
    max: usize,
}

impl Waiting {
    /// Of so many frames.
    pub(super) fn of(frames: usize) -> Waiting {
        Waiting { samples: VecDeque::with_capacity(frames * FRAME), max: frames * FRAME }
    }

    pub(super) fn put(&mut self, samples: &[i16]) {
        self.samples.extend(samples);
        let too_many = self.samples.len().saturating_sub(self.max);
        self.samples.drain(..too_many);
    }

    /// So many whole frames are there.
    pub(super) fn frames(&self) -> usize {
        self.samples.len() / FRAME
    }

    /// The next 20 ms.
    pub(super) fn take(&mut self) -> Option<[i16; FRAME]> {
        (self.samples.len() >= FRAME).then(|| {
            let mut said = [0; FRAME];
            said.iter_mut().zip(self.samples.drain(..FRAME)).for_each(|(to, from)| *to = from);
            said
        })
    }
}
