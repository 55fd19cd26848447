//! Spaces the requests to a gateway evenly.

use std::time::Duration;

use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

pub(super) struct Pace {
    interval: Duration,
    /// The earliest time of the next request. Tasks wait at the lock in order.
    next_slot: Mutex<Instant>,
    paused_until: watch::Sender<Instant>,
}

impl Pace {
    pub(super) fn new(per_second: u32) -> Pace {
        let (now, interval) = (Instant::now(), Duration::from_secs(1) / per_second.max(1));
        Pace { interval, next_slot: Mutex::new(now), paused_until: watch::Sender::new(now) }
    }

    /// Allows no request for this long, also of the tasks that already wait.
    pub(super) fn pause(&self, pause: Duration) {
        self.paused_until.send_modify(|until| *until = (*until).max(Instant::now() + pause));
    }

    /// Waits until the rate allows a request. It is safe to cancel.
    pub(super) async fn wait(&self) {
        let mut next_slot = self.next_slot.lock().await;
        loop {
            let due = (*next_slot).max(*self.paused_until.borrow());
            if due <= Instant::now() {
                break;
            }
            tokio::time::sleep_until(due).await;
        }
        *next_slot = Instant::now() + self.interval;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The tenths of a second after which each of three simultaneous requests may go.
    async fn three_requests(pace: &Pace) -> [u128; 3] {
        let start = Instant::now();
        let request = || async move {
            pace.wait().await;
            start.elapsed().as_millis() / 100
        };
        let (first, second, third) = tokio::join!(request(), request(), request());
        let mut times = [first, second, third];
        times.sort_unstable();
        times
    }

    #[tokio::test(start_paused = true)]
    async fn requests_keep_to_the_rate_and_idle_time_allows_no_burst() {
        let pace = Pace::new(5);
        assert_eq!(three_requests(&pace).await, [0, 2, 4]);
        tokio::time::sleep(Duration::from_secs(60)).await;
        assert_eq!(three_requests(&pace).await, [0, 2, 4]);
    }

    #[tokio::test(start_paused = true)]
    async fn the_longest_pause_holds_up_the_requests_that_wait() {
        let pace = Pace::new(5);
        let throttle = async {
            tokio::time::sleep(Duration::from_millis(100)).await;
            pace.pause(Duration::from_secs(2));
            pace.pause(Duration::from_secs(1));
        };
        let (times, ()) = tokio::join!(three_requests(&pace), throttle);
        assert_eq!(times, [0, 21, 23]);
    }
}
