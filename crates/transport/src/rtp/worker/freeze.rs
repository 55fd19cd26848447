//! Detects that the process was frozen (SIGSTOP, a paused VM) and prevents stale media from being sent.

use std::sync::Arc;

use crate::clock::Clock;

/// A delay this long indicates a freeze rather than CPU load.
const STALL_US: u64 = 500_000;

/// Detects stalls. A worker sends nothing between a stall and the next [`StallDetector::check`].
///
/// Each check is compared with the previous one, so no stall goes unnoticed. One stale datagram can still be sent if
/// the process stops in the few instructions between the comparison and the system call.
pub(super) struct StallDetector {
    clock: Arc<dyn Clock>,
    awake_us: u64,
}

impl StallDetector {
    pub(super) fn new(clock: Arc<dyn Clock>) -> Self {
        StallDetector { awake_us: clock.monotonic_us(), clock }
    }

    /// The time of the last check.
    pub(super) fn awake_us(&self) -> u64 {
        self.awake_us
    }

    /// Reads the clock. After a stall, returns the delay in microseconds. A sleep until `asleep_until_us` was intended.
    pub(super) fn check(&mut self, asleep_until_us: u64) -> Option<u64> {
        let due_us = self.awake_us.max(asleep_until_us);
        self.awake_us = self.clock.monotonic_us();
        Some(self.awake_us.saturating_sub(due_us)).filter(|late_us| *late_us >= STALL_US)
    }

    /// Whether the worker has stalled since the last check.
    pub(super) fn has_stalled(&self) -> bool {
        self.clock.monotonic_us().saturating_sub(self.awake_us) >= STALL_US
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::ManualClock;

    #[test]
    fn a_stall_lasts_until_the_next_check() {
        let clock = Arc::new(ManualClock::default());
        let mut detector = StallDetector::new(clock.clone());
        clock.advance_us(STALL_US - 1);
        assert!(!detector.has_stalled());
        clock.advance_us(1);
        assert!(detector.has_stalled());
        assert_eq!(detector.check(0), Some(STALL_US));
        assert!(!detector.has_stalled());
    }

    #[test]
    fn an_intended_sleep_is_not_a_stall() {
        let clock = Arc::new(ManualClock::default());
        let mut detector = StallDetector::new(clock.clone());
        clock.advance_us(10 * STALL_US);
        assert_eq!([detector.check(10 * STALL_US), detector.check(0)], [None, None]);
    }
}
