//! Restarts the tasks that read the SIP sockets after a panic. Only the datagram or connection that caused it is lost.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;

use super::counters::Counters;

/// Keeps a task that panics at once from spinning.
const BACKOFF: Duration = Duration::from_millis(10);

/// Runs `work` until it returns.
pub(super) async fn restarting<F: Future<Output = ()>>(counters: &Counters, work: impl Fn() -> F) {
    while AssertUnwindSafe(work()).catch_unwind().await.is_err() {
        tracing::error!("a SIP socket's task panicked and will be restarted");
        counters.restarts.add();
        tokio::time::sleep(BACKOFF).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_is_restarted_and_counted() {
        let counters = Counters::default();
        restarting(&counters, async || assert_eq!(counters.read().restarts, 2, "two runs panic")).await;
        assert_eq!(counters.read().restarts, 2);
    }
}
