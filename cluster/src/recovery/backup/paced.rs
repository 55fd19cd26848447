//! Leaves CPU time to calls while a backup is written.
//!
//! At full speed, a backup keeps two cores busy: one reads and encrypts, and one sends and stores. The set-up of a call
//! wakes many threads, and each would wait for the end of a time slice.

use std::io::{self, Write};
use std::time::{Duration, Instant};

/// The work between two pauses.
const SLICE: Duration = Duration::from_millis(1);
/// A pause is this many times as long as the work before it.
const PAUSE_FACTOR: u32 = 4;
/// A wait for a file from another node counts as work, and must not be multiplied.
const PAUSE_MAX: Duration = Duration::from_millis(50);

/// Pauses its caller between writes while `is_busy`. The time that `to` takes is not the caller's work.
pub(super) struct Paced<W, F> {
    to: W,
    is_busy: F,
    resumed: Instant,
    worked: Duration,
}

impl<W: Write, F: Fn() -> bool> Paced<W, F> {
    pub(super) fn new(to: W, is_busy: F) -> Paced<W, F> {
        Paced { to, is_busy, resumed: Instant::now(), worked: Duration::ZERO }
    }

    fn pause_after(&mut self, work: Duration) -> Option<Duration> {
        self.worked += work;
        let worked = (self.worked >= SLICE).then(|| std::mem::take(&mut self.worked))?;
        (self.is_busy)().then(|| (worked * PAUSE_FACTOR).min(PAUSE_MAX))
    }
}

impl<W: Write, F: Fn() -> bool> Write for Paced<W, F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if let Some(pause) = self.pause_after(self.resumed.elapsed()) {
            std::thread::sleep(pause);
        }
        let written = self.to.write(bytes);
        self.resumed = Instant::now();
        written
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_pauses_in_proportion_to_its_work_and_only_during_calls() {
        let pauses = |is_busy: bool| {
            let mut paced = Paced::new(io::sink(), || is_busy);
            [600, 600, 600, 5_000_000].map(|us| paced.pause_after(Duration::from_micros(us)))
        };
        assert_eq!(pauses(true), [None, Some(Duration::from_micros(4_800)), None, Some(PAUSE_MAX)]);
        assert_eq!(pauses(false), [None; 4]);
    }
}
