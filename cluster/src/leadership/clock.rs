//! Cluster time: how the leader timestamps entries, and how the other nodes estimate the time between entries.
//! [`Clock`] itself reads no system clock.

use tandem_state::ClusterTime;

/// Estimates cluster time from applied timestamps and the boot-time clock.
///
/// A timestamp arrives late by the commit latency and never early, so the largest recent offset between timestamp and
/// clock is the most accurate. The offset decays slowly, so that clock drift cannot accumulate.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clock {
    /// The timestamp minus boot time in microseconds, as of the boot time `at_us`.
    offset_us: i128,
    at_us: i128,
    last_ms: u64,
    /// Until the first timestamp, cluster time starts at 0.
    is_initialised: bool,
    /// The sum of the steps that the state has taken. Cluster time is the timestamp plus this.
    steps_ms: i64,
    /// This process has seen cluster time running, so a lag behind the wall clocks is no downtime.
    is_running: bool,
}

/// The slew and decay rates, as one part in this many.
const SLEW: i128 = 1000;
const DECAY: i128 = 500;

/// Within this difference, a clock shows the same time as the cluster.
pub(crate) const IN_STEP_MS: u64 = 250;

impl Clock {
    /// Records a timestamp that was applied at `boot_us` on the boot-time clock.
    pub(crate) fn observe(&mut self, stamp: ClusterTime, boot_us: u64) {
        let boot = i128::from(boot_us);
        let seen = i128::from(stamp.0) * 1000 - boot;
        let decayed = self.offset_us - (boot - self.at_us).max(0) / DECAY;
        self.offset_us = if self.is_initialised { decayed.max(seen) } else { seen };
        self.at_us = boot;
        self.is_initialised = true;
    }

    pub(crate) fn set_steps(&mut self, steps_ms: i64) {
        self.steps_ms = steps_ms;
    }

    pub(crate) fn steps_ms(&self) -> i64 {
        self.steps_ms
    }

    pub(crate) fn is_running(&self) -> bool {
        self.is_running
    }

    /// Notes that cluster time is running, if it is within `within_ms` of a time that is known to be.
    pub(crate) fn compare(&mut self, boot_us: u64, running_ms: u64, within_ms: u64) {
        self.is_running |= self.is_initialised && self.now(boot_us).0.abs_diff(running_ms) <= within_ms;
    }

    pub(crate) fn set_running(&mut self) {
        self.is_running = true;
    }

    /// Cluster time at `boot_us`. It goes back only by an operator's step.
    pub(crate) fn now(&mut self, boot_us: u64) -> ClusterTime {
        self.timestamp(boot_us).shifted(self.steps_ms)
    }

    /// The estimate of the leader's timestamp at `boot_us`. Monotonic.
    pub(crate) fn timestamp(&mut self, boot_us: u64) -> ClusterTime {
        self.initialise(boot_us);
        let ms = u64::try_from((self.offset_us + i128::from(boot_us)) / 1000).unwrap_or(0);
        self.last_ms = self.last_ms.max(ms);
        ClusterTime(self.last_ms)
    }

    /// The leader's timestamp: advances with the boot-time clock, and slews towards the wall clock at a bounded rate.
    pub(crate) fn stamp(&mut self, boot_us: u64, wall_ms: u64) -> ClusterTime {
        self.initialise(boot_us);
        let boot = i128::from(boot_us);
        let bound = (boot - self.at_us).clamp(0, 3_600_000_000) / SLEW;
        let error = (i128::from(wall_ms) - i128::from(self.steps_ms)) * 1000 - (self.offset_us + boot);
        self.offset_us += error.clamp(-bound, bound);
        self.at_us = boot;
        self.timestamp(boot_us)
    }

    fn initialise(&mut self, boot_us: u64) {
        if !self.is_initialised {
            self.observe(ClusterTime(0), boot_us);
        }
    }
}

/// `CLOCK_BOOTTIME` in microseconds: it advances during suspend and is never set.
pub(crate) fn boot_us() -> u64 {
    #[cfg(feature = "faults")]
    if let Some(boot_us) = crate::sim::boot_us() {
        return boot_us;
    }
    let now = rustix::time::clock_gettime(rustix::time::ClockId::Boottime);
    let seconds = u64::try_from(now.tv_sec).unwrap_or(0);
    seconds * 1_000_000 + u64::try_from(now.tv_nsec).unwrap_or(0) / 1000
}

/// The wall clock in milliseconds since the Unix epoch.
pub(crate) fn wall_ms() -> u64 {
    #[cfg(feature = "faults")]
    if let Some(wall_ms) = crate::sim::wall_ms() {
        return wall_ms;
    }
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    let ms = u64::try_from(since.as_millis()).unwrap_or(u64::MAX);
    ms.saturating_add_signed(WALL_OFFSET_MS.load(std::sync::atomic::Ordering::Relaxed))
}

static WALL_OFFSET_MS: std::sync::atomic::AtomicI64 = std::sync::atomic::AtomicI64::new(0);

/// Offsets this process's wall clock. Test builds simulate a wrongly set system clock with it, and the demo replays the
/// past days of its sample data. `tandem node run` of a release never calls it.
pub fn set_wall_clock_offset(by_ms: i64) {
    WALL_OFFSET_MS.store(by_ms, std::sync::atomic::Ordering::Relaxed);
}

/// The wall clock in seconds since the Unix epoch.
pub(crate) fn wall_s() -> u64 {
    wall_ms() / 1000
}

/// The median of the wall clocks, if a quorum of them is within 2 s of it.
pub(crate) fn median_of_quorum(mut walls_ms: Vec<u64>, quorum: usize) -> Option<u64> {
    const AGREE_MS: u64 = 2_000;
    walls_ms.sort_unstable();
    let median = *walls_ms.get(walls_ms.len().checked_sub(1)? / 2)?;
    let agreeing = walls_ms.iter().filter(|wall| wall.abs_diff(median) <= AGREE_MS).count();
    (agreeing >= quorum).then_some(median)
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: u64 = 1_000_000;

    #[test]
    fn time_advances_with_the_boot_clock_between_timestamps() {
        let mut clock = Clock::default();
        clock.observe(ClusterTime(5_000), 100 * S);
        assert_eq!(clock.now(103 * S), ClusterTime(8_000));
    }

    #[test]
    fn a_stamp_that_was_seen_late_does_not_set_time_back() {
        let mut clock = Clock::default();
        clock.observe(ClusterTime(5_000), 100 * S);
        clock.observe(ClusterTime(5_900), 101 * S);
        assert_eq!(clock.now(101 * S), ClusterTime(5_998));
        assert_eq!(Clock::default().now(101 * S), ClusterTime(0));
    }

    #[test]
    fn the_leader_slews_at_most_one_in_a_thousand_either_way() {
        for (wall, expected) in [(20_000, 15_010), (10_000, 14_990)] {
            let mut clock = Clock::default();
            clock.observe(ClusterTime(5_000), 100 * S);
            assert_eq!(clock.stamp(110 * S, wall), ClusterTime(expected));
        }
    }

    #[test]
    fn time_never_goes_back() {
        let mut clock = Clock::default();
        clock.observe(ClusterTime(5_000), 100 * S);
        assert_eq!(clock.now(110 * S), ClusterTime(15_000));
        assert_eq!(clock.stamp(110 * S, 0), ClusterTime(15_000));
    }

    #[test]
    fn a_step_moves_cluster_time_and_not_the_timestamps() {
        let mut clock = Clock::default();
        clock.observe(ClusterTime(50_000), 100 * S);
        clock.set_steps(-20_000);
        assert_eq!(clock.now(101 * S), ClusterTime(31_000));
        assert_eq!(
            clock.stamp(110 * S, 40_000),
            ClusterTime(60_000),
            "the wall clock agrees, so nothing slews"
        );
    }

    #[test]
    fn a_process_knows_that_time_runs_once_it_has_seen_it_agree_with_a_clock() {
        let mut clock = Clock::default();
        clock.observe(ClusterTime(5_000), 100 * S);
        clock.compare(100 * S, 9_000, IN_STEP_MS);
        assert!(!clock.is_running());
        clock.compare(100 * S, 5_100, IN_STEP_MS);
        clock.compare(100 * S, 900_000, IN_STEP_MS);
        assert!(clock.is_running());
    }

    #[test]
    fn the_median_counts_only_with_an_agreeing_quorum() {
        assert_eq!(median_of_quorum(vec![10_000, 90_000, 10_500], 2), Some(10_500));
        assert_eq!(median_of_quorum(vec![10_000, 90_000], 2), None);
        assert_eq!(median_of_quorum(vec![10_000, 50_000, 90_000], 2), None);
        assert_eq!(median_of_quorum(vec![7], 1), Some(7));
        assert_eq!(median_of_quorum(vec![], 1), None);
    }
}
