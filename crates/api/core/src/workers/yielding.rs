//! Lets a long computation offer its core to other threads.
//!
//! A nice value only divides the CPU over time. A thread that wakes up can still wait for the rest of the running
//! thread's time slice, which is milliseconds, and the set-up of one call wakes many threads.

use std::cell::Cell;
use std::time::{Duration, Instant};

/// The time between two yields.
const SLICE: Duration = Duration::from_micros(100);
/// On a saturated node each yield costs a whole turn, so work that has taken this long stops yielding.
const PATIENCE: Duration = Duration::from_millis(500);
/// The clock is read once in this many steps.
const STEPS_PER_CHECK: u32 = 64;

thread_local! {
    static STEPS: Cell<u32> = const { Cell::new(0) };
    /// `None` on a thread that does not yield.
    static SCHEDULE: Cell<Option<Schedule>> = const { Cell::new(None) };
}

#[derive(Debug, Clone, Copy)]
struct Schedule {
    next: Instant,
    end: Instant,
}

/// Makes [`step`] yield on this thread, for the work that starts.
pub(super) fn begin() {
    let now = Instant::now();
    SCHEDULE.set(Some(Schedule { next: now + SLICE, end: now + PATIENCE }));
}

/// Marks a small step of a loop, such as one row. It has no effect at normal priority.
#[inline]
pub(crate) fn step() {
    if STEPS.replace(STEPS.get().wrapping_add(1)).is_multiple_of(STEPS_PER_CHECK) {
        yield_if_due(Instant::now());
    }
}

fn yield_if_due(now: Instant) -> bool {
    let Some(due) = SCHEDULE.get().filter(|at| (at.next..at.end).contains(&now)) else { return false };
    std::thread::yield_now();
    SCHEDULE.set(Some(Schedule { next: Instant::now() + SLICE, ..due }));
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shares::{PoolSizes, Pools};
    use crate::workers::{Priority, run};

    #[tokio::test]
    async fn only_work_of_low_priority_yields_and_not_for_ever() {
        let pool = Pools::new(&PoolSizes::default()).list_searches;
        let yields = || SCHEDULE.get().map(|at| [at.next - SLICE, at.end, at.next].map(yield_if_due));
        assert_eq!(run(&pool, Priority::Normal, yields).await.unwrap(), None);
        assert_eq!(run(&pool, Priority::Low, yields).await.unwrap(), Some([false, false, true]));
    }
}
