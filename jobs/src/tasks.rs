//! The driver of queues whose items are independent of each other: commerce, e-mail, transcripts and emergency
//! addresses. Each item is a key of the runner with a back-off of its own, so a failing one delays no other.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;

use crate::runner::Job;

/// The longest wait for this node to apply what the cluster has committed.
const CATCH_UP_MAX: Duration = Duration::from_secs(300);

/// A queue of tasks in the replicated state. Its [`Job::run`] is [`run`].
pub(crate) trait Tasks: Job<RemoteError> {
    /// Advances a task that has failed `failures` times in a row, and removes it when it is done. The task may be gone
    /// already, and may run again at any point, also on another node.
    fn perform(
        &self,
        task: &Self::Key,
        failures: u32,
    ) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// Ends a task after this failure, if retries are useless, and records that where somebody will see it. Returns
    /// false if the task stays in the queue.
    fn skip(
        &self,
        _task: &Self::Key,
        _error: &RemoteError,
        _failures: u32,
    ) -> impl Future<Output = Result<bool, String>> + Send {
        std::future::ready(Ok(false))
    }
}

/// One try of a task.
pub(crate) async fn run<T: Tasks>(
    queue: &T,
    cluster: &Cluster,
    task: &T::Key,
    failures: u32,
) -> Result<(), RemoteError> {
    // A deposed leader must not act, and a new one must see all that its predecessor committed.
    let position = cluster.read_index().await.map_err(|error| error.to_string())?;
    if !cluster.wait_applied(position, CATCH_UP_MAX).await {
        return Ok(());
    }
    let Err(error) = queue.perform(task, failures).await else { return Ok(()) };
    if !queue.skip(task, &error, failures).await? {
        return Err(error);
    }
    crate::count_skipped(T::NAME);
    Ok(())
}
