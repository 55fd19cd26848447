//! Supervision of the cluster's background tasks. A task that panics is either restarted, or aborts the process so that
//! the other nodes take over its calls.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;

use crate::node::Node;

const BACKOFF_MIN: Duration = Duration::from_millis(100);
const BACKOFF_MAX: Duration = Duration::from_secs(30);

/// Spawns a task that the node needs and that cannot be restarted. A panic aborts the process.
pub(super) fn abort_on_panic(name: &'static str, work: impl Future<Output = ()> + Send + 'static) {
    tokio::spawn(async move {
        if AssertUnwindSafe(work).catch_unwind().await.is_err() {
            tracing::error!(task = name, "a critical task panicked; aborting the node");
            std::process::abort();
        }
    });
}

/// Like [`abort_on_panic`], and cancels the task when the node stops.
pub(super) fn critical(node: &Node, name: &'static str, work: impl Future<Output = ()> + Send + 'static) {
    let mut stop = node.stop.subscribe();
    abort_on_panic(name, async move {
        tokio::select! {
            () = work => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    });
}

/// Spawns housekeeping, which is restarted after a panic.
pub(super) fn restarted<F>(node: &Arc<Node>, name: &'static str, work: fn(Arc<Node>) -> F)
where
    F: Future<Output = ()> + Send + 'static,
{
    let own = Arc::clone(node);
    critical(node, name, restarting(name, move || work(Arc::clone(&own))));
}

async fn restarting<F: Future<Output = ()>>(name: &'static str, work: impl Fn() -> F) {
    let restarts = metrics::counter!("tandem_service_restarts_total", "service" => name);
    let mut wait = BACKOFF_MIN;
    while AssertUnwindSafe(work()).catch_unwind().await.is_err() {
        tracing::error!(service = name, ?wait, "a service panicked and will be restarted");
        restarts.increment(1);
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(BACKOFF_MAX);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test]
    async fn housekeeping_runs_again_after_a_panic() {
        let runs = Cell::new(0);
        restarting("flaky", async || assert!(runs.replace(runs.get() + 1) == 2, "two runs panic")).await;
        assert_eq!(runs.get(), 3);
    }
}
