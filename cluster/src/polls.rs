//! One grid of times for a node's polling loops, so that one wake-up of a thread serves them all.

use std::time::Duration;

use tokio::time::{Instant, Sleep};

const GRAIN: Duration = Duration::from_millis(100);

/// The times at which a node polls.
#[derive(Debug, Clone, Copy)]
pub struct Polls {
    origin: Instant,
}

impl Polls {
    pub fn from_now() -> Polls {
        Polls { origin: Instant::now() }
    }

    /// The last time of the grid within `interval` from now. A shorter interval than the grid's is exact.
    pub fn next(self, interval: Duration) -> Instant {
        let due = Instant::now() + interval;
        let past_grid = due.duration_since(self.origin).as_nanos() % GRAIN.as_nanos();
        if interval < GRAIN { due } else { due - Duration::from_nanos(u64::try_from(past_grid).unwrap_or(0)) }
    }

    /// Sleeps until [`Polls::next`].
    pub fn pause(self, interval: Duration) -> Sleep {
        tokio::time::sleep_until(self.next(interval))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn loops_that_begin_at_different_times_wake_together_and_never_late() {
        let (polls, began) = (Polls::from_now(), Instant::now());
        let mut woken = Vec::new();
        for (work_ms, interval_ms) in [(30, 100), (0, 100), (70, 250), (1, 1_000), (10, 20)] {
            tokio::time::sleep(Duration::from_millis(work_ms)).await;
            polls.pause(Duration::from_millis(interval_ms)).await;
            woken.push(began.elapsed().as_millis());
        }
        assert_eq!(woken, [100, 200, 500, 1_500, 1_530]);
    }
}
