//! Decides, with hysteresis, whether the disk's flushes are slow.

use std::time::Duration;

/// Counts consecutive flushes that contradict the current state.
#[derive(Debug, Default)]
pub(crate) struct FlushLatency {
    slow: bool,
    in_a_row: u32,
}

/// A longer flush is slow: two of them no longer fit into a lease renewal or an election timeout.
const LIMIT: Duration = Duration::from_millis(250);
/// The consecutive slow flushes that raise the alarm.
const ALARM: u32 = 3;
/// The consecutive fast flushes that clear it.
const ALL_CLEAR: u32 = 20;

impl FlushLatency {
    /// Records a flush's duration. Returns whether the disk now counts as slow.
    pub(crate) fn record(&mut self, took: Duration) -> bool {
        let contradicts = (took > LIMIT) != self.slow;
        self.in_a_row = if contradicts { self.in_a_row + 1 } else { 0 };
        let threshold = if self.slow { ALL_CLEAR } else { ALARM };
        if self.in_a_row >= threshold {
            self.slow = !self.slow;
            self.in_a_row = 0;
        }
        self.slow
    }

    /// Whether the disk counts as slow, or its last flush was slow.
    pub(crate) fn is_slowing(&self) -> bool {
        self.slow || self.in_a_row > 0
    }

    /// Whether the disk counts as slow.
    pub(crate) fn is_slow(&self) -> bool {
        self.slow
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAST: Duration = Duration::from_millis(2);
    const SLOW: Duration = Duration::from_millis(251);

    #[test]
    fn three_slow_flushes_in_a_row_raise_the_alarm_and_two_do_not() {
        let mut latency = FlushLatency::default();
        let states: Vec<bool> = [SLOW, SLOW, FAST, SLOW, SLOW, SLOW].map(|took| latency.record(took)).into();
        assert_eq!(states, [false, false, false, false, false, true]);
    }

    #[test]
    fn twenty_fast_flushes_in_a_row_clear_the_alarm() {
        let mut latency = FlushLatency::default();
        for took in [SLOW; 3] {
            latency.record(took);
        }
        let slow_after = (0..19).map(|_| latency.record(FAST)).filter(|slow| *slow).count();
        assert_eq!((slow_after, latency.record(FAST), latency.is_slow()), (19, false, false));
    }
}
