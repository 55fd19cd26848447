//! Detects that the whole process was frozen (SIGSTOP, a paused VM) from a gap between two clock readings.

use std::sync::{Mutex, PoisonError};

/// A longer gap between two readings is a stall. The limit exceeds both a lease and the scheduling delays of a busy
/// machine.
const STALL_MS: u64 = 2_500;
/// For this long after a stall, a received message may have waited in a socket buffer, or retransmit one that did.
const WAKING_MS: u64 = 2_000;

/// The last stall of this process.
#[derive(Debug, Default)]
pub(crate) struct Stalls(Mutex<ClockReadings>);

#[derive(Debug, Default)]
struct ClockReadings {
    read_ms: u64,
    woke_ms: u64,
    stalled_ms: u64,
}

impl Stalls {
    /// Records a reading of the monotonic clock. Returns the length of a stall that has just ended, or 0.
    pub(crate) fn record(&self, steady_ms: u64) -> u64 {
        let mut readings = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let gap_ms = steady_ms.saturating_sub(readings.read_ms);
        if gap_ms > STALL_MS {
            (readings.woke_ms, readings.stalled_ms) = (steady_ms, gap_ms);
        }
        readings.read_ms = readings.read_ms.max(steady_ms);
        let is_waking = (readings.woke_ms..readings.woke_ms + WAKING_MS).contains(&steady_ms);
        if is_waking { readings.stalled_ms } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stall_is_reported_briefly_and_not_to_an_earlier_reading() {
        let stalls = Stalls::default();
        let reported = [250, 2_750, 9_750, 2_749, 11_749, 11_750].map(|steady_ms| stalls.record(steady_ms));
        assert_eq!(reported, [0, 0, 7_000, 0, 7_000, 0]);
    }
}
