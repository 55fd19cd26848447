//! The driver of the replicated outbox. Each task is a key of the runner with a back-off of its own, so a failing one
//! delays no other.
//!
//! A [`Handler`] advances one task as far as it can. This module commits the result, and polls a task that waits for
//! the other system.

mod commerce;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::outbox::{Task, TaskReport, TaskResult};
use tandem_state::{State, TenantId};
use tokio::time::Instant;

pub(crate) use self::commerce::{Commerce, Worker, report};
use crate::runner::{Failure, Job};

/// The longest wait for this node to apply what the cluster has committed.
const CATCH_UP_MAX: Duration = Duration::from_secs(300);
const RETRY: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(600);
/// A waiting task is polled at a twentieth of its age, within these bounds.
const POLL_MIN: Duration = Duration::from_secs(1);
const POLL_MAX: Duration = Duration::from_secs(300);

/// A task that is queued again, or that has another destination, has a new key and so runs at once.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) task: Task,
    version: u64,
    /// The name of the system that the task talks to.
    pub(crate) destination: String,
}

/// Carries out one kind of [`Task`].
pub(crate) trait Handler: Send + Sync + 'static {
    /// The name in logs, metrics and `tandem doctor`.
    const NAME: &'static str;
    const INTERVAL: Duration;
    /// The most tasks that run at once.
    const CONCURRENCY: usize;
    const PER_TENANT: usize = usize::MAX;
    /// Whether a failure shows in another alert than `job_failing`.
    const HAS_OWN_ALERT: bool = true;

    /// The tasks that may run now, with their destinations, in the order in which each tenant's start.
    fn due(&self, view: &State) -> Vec<(Task, String)>;

    /// Advances a task that has failed `failures` times in a row, and bounds its own time. It may run again at any
    /// point, also on another node. After an error, the task stays and is retried.
    fn perform(
        &self,
        egress: &Egress,
        key: &Key,
        failures: u32,
    ) -> impl Future<Output = Result<TaskResult, RemoteError>> + Send;

    /// Called once the result of a try is in the state.
    fn concluded(&self, _result: &TaskResult) {}

    /// Whether a task may start while these tasks are running.
    fn may_start<'a>(_key: &Key, _running: impl Iterator<Item = &'a Key>) -> bool {
        true
    }

    /// Shows the failing tasks in `tandem doctor`.
    fn warn(&self, _cluster: &Cluster, _failures: Vec<(&Key, &Failure)>) {}

    /// Called in each round in which this node is not the leader.
    fn stand_by(&self) {}
}

/// A deposed leader must not act, and a new one must see all that its predecessor committed.
pub(crate) async fn is_caught_up(cluster: &Cluster) -> Result<bool, RemoteError> {
    let position = cluster.read_index().await?;
    Ok(cluster.wait_applied(position, CATCH_UP_MAX).await)
}

/// The job of one handler.
pub(crate) struct Outbox<H> {
    egress: Egress,
    handler: H,
    /// The tasks that wait for the other system, until their next poll.
    not_before: Mutex<BTreeMap<Key, Instant>>,
}

impl<H: Handler> Outbox<H> {
    pub(crate) fn new(egress: &Egress, handler: H) -> Outbox<H> {
        Outbox { egress: egress.clone(), handler, not_before: Mutex::default() }
    }

    fn waits(&self) -> MutexGuard<'_, BTreeMap<Key, Instant>> {
        self.not_before.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Commits the result of a try, unless the state has it already.
    async fn conclude(&self, key: &Key, result: TaskResult) -> Result<(), RemoteError> {
        let (cluster, view) = (self.egress.cluster(), self.egress.cluster().view());
        let Some(status) = view.outbox.tasks().get(&key.task) else { return Ok(()) };
        let is_waiting = matches!(&result, TaskResult::Pending(error) if error.is_empty());
        let (is_known, is_skipped) = match &result {
            TaskResult::Pending(error) => (is_stored(error, &status.error), false),
            TaskResult::Done => (false, false),
            TaskResult::GivenUp(_) => (false, !matches!(key.task, Task::Redelivery(..))),
            TaskResult::Transcribed(transcript) => (false, !transcript.error.is_empty()),
        };
        let report = TaskReport { task: key.task.clone(), version: key.version, result: result.clone() };
        if !is_known && let Some(command) = report.into_command(&view.common) {
            crate::commit(cluster, command).await?;
        }
        self.handler.concluded(&result);
        if is_skipped {
            crate::count_skipped(H::NAME);
        }
        if is_waiting {
            let poll = Duration::from_millis(view.time.since_ms(status.since) / 20).clamp(POLL_MIN, POLL_MAX);
            self.waits().insert(key.clone(), Instant::now() + poll);
        }
        Ok(())
    }
}

/// The state keeps only the beginning of a long error.
fn is_stored(error: &str, stored: &str) -> bool {
    error.is_empty() == stored.is_empty() && error.starts_with(stored)
}

impl<H: Handler> Job for Outbox<H> {
    type Key = Key;
    const NAME: &'static str = H::NAME;
    const HAS_OWN_ALERT: bool = H::HAS_OWN_ALERT;
    const INTERVAL: Duration = H::INTERVAL;
    const RETRY: Duration = RETRY;
    const RETRY_MAX: Duration = RETRY_MAX;
    const CONCURRENCY: usize = H::CONCURRENCY;
    const PER_TENANT: usize = H::PER_TENANT;

    fn keys(&self) -> Vec<Key> {
        let (view, now, mut waits) = (self.egress.cluster().view(), Instant::now(), self.waits());
        waits.retain(|_, until| *until > now);
        let key = |(task, destination): (Task, String)| {
            let version = view.outbox.tasks().get(&task).filter(|_| !task.is_held(&view.common))?.version;
            Some(Key { task, version, destination })
        };
        self.handler.due(&view).into_iter().filter_map(key).filter(|key| !waits.contains_key(key)).collect()
    }

    /// A task that was queued again waits until its earlier run has ended.
    fn may_start<'a>(key: &Key, running: impl Iterator<Item = &'a Key>) -> bool {
        let running: Vec<&Key> = running.collect();
        running.iter().all(|other| other.task != key.task) && H::may_start(key, running.into_iter())
    }

    fn tenant(key: &Key) -> Option<TenantId> {
        key.task.tenant()
    }

    async fn run(&self, key: &Key, failures: u32) -> Result<(), RemoteError> {
        let cluster = self.egress.cluster();
        if !is_caught_up(cluster).await? || !cluster.view().outbox.tasks().contains_key(&key.task) {
            return Ok(());
        }
        let error = match self.handler.perform(&self.egress, key, failures).await {
            Ok(result) => return self.conclude(key, result).await,
            Err(error) => error,
        };
        self.conclude(key, TaskResult::Pending(error.text.clone())).await?;
        if error.status != Some(429) {
            return Err(error);
        }
        // A rate limit concerns all tasks for the destination, so this one keeps its place while it waits.
        tokio::time::sleep(error.retry_after.min(RETRY_MAX)).await;
        Err(RemoteError { retry_after: Duration::ZERO, ..error })
    }

    fn log_failure(&self, Key { task, destination, .. }: &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(
                service = H::NAME,
                destination,
                ?task,
                why = failure.error,
                "a task failed; will retry"
            );
        }
    }

    fn report(&self, failures: Vec<(&Key, &Failure)>) {
        self.handler.warn(self.egress.cluster(), failures);
    }

    fn stand_by(&self) {
        self.handler.stand_by();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_error_or_the_end_of_one_costs_a_log_entry() {
        assert!(is_stored("", "") && is_stored("503", "503") && is_stored("503 and a long text", "503 and"));
        assert!(!is_stored("503", "") && !is_stored("", "503") && !is_stored("429", "503"));
    }
}
