//! Time limits. Where many clusters share the cores, a process can stall for a second, so a limit gets slack and catches
//! only gross violations. In a suite of `make chaos`, a test with a limit runs alone, and the limit is exact.

use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

const SLACK: Duration = Duration::from_secs(3);

/// Whether exact limits apply.
pub fn is_exact() -> bool {
    let is = |name: &str, wanted: &str| std::env::var(name).is_ok_and(|value| value == wanted);
    let is_alone = is("NEXTEST_TEST_GROUP", "alone");
    assert!(
        is_alone || !is("NEXTEST_PROFILE", "suite"),
        "add this test to the group `alone` in .config/nextest.toml"
    );
    is_alone
}

/// The limit that applies in this run.
pub fn limit(exact: Duration) -> Duration {
    if is_exact() { exact } else { exact + SLACK }
}

/// Like [`limit`], for a limit in whole seconds, such as that of a billed duration.
pub fn seconds(exact: u64) -> u64 {
    limit(Duration::from_secs(exact)).as_secs()
}

/// The time of an event, which happened while an action ran. A stall makes it less exact, but not wrong.
#[derive(Clone, Copy)]
pub struct Moment {
    earliest: Instant,
    latest: Instant,
}

impl Moment {
    /// Runs the action that causes the event, and waits for it.
    pub fn of<T>(action: impl FnOnce() -> T) -> (T, Moment) {
        let earliest = Instant::now();
        (action(), Moment { earliest, latest: Instant::now() })
    }

    /// The shortest and the longest time from this event to a later one.
    pub fn until(self, later: Moment) -> RangeInclusive<Duration> {
        later.earliest - self.latest..=later.latest - self.earliest
    }
}
