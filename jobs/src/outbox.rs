//! Runs the tasks of the commerce outbox, which act at suppliers, gateways, redirect services and mail relays.
//!
//! A [`Worker`] advances one task as far as it can. This module records its last error in the state, polls a task that
//! waits for the other system, and removes one that is done.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::commerce::{Action, TenantAction, Work};
use tandem_state::{State, TenantId};
use tokio::time::Instant;

use crate::runner::{Failure, Job};
use crate::tasks::{self, Tasks};

/// The most tasks that run at once for one supplier, gateway or service.
const PER_DESTINATION: usize = 4;
/// The limit for one run, beyond the timeouts of its requests.
const RUN_TIMEOUT: Duration = Duration::from_secs(300);
const RETRY_MAX: Duration = Duration::from_secs(600);
/// A waiting task is polled at a twentieth of its age, within these bounds.
const POLL_MIN: Duration = Duration::from_secs(1);
const POLL_MAX: Duration = Duration::from_secs(300);

/// Carries out some kinds of [`Work`].
pub(crate) trait Worker: Send + Sync + 'static {
    /// The name in logs, metrics and `tandem doctor`.
    const NAME: &'static str;
    /// The advice of `tandem doctor` while a task fails.
    const ADVICE: &'static str;

    /// The name of the system that a task talks to, or `None` if the task is another worker's.
    fn destination(&self, view: &State, work: &Work) -> Option<String>;

    /// Advances a task. It may run again at any point, also on another node, so it must look an action up before it
    /// repeats it. After `Ok`, the task is removed unless [`tandem_state::commerce::Commerce::is_outstanding`] holds; then it is polled.
    fn perform(&self, egress: &Egress, work: &Work) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// Whether a task ends with this failure, which `perform` has made visible.
    fn drops(_work: &Work, _error: &RemoteError) -> bool {
        false
    }
}

/// Commits a command for a tenant. Once this returns, this node's view has its result.
pub(crate) async fn report(
    cluster: &Cluster,
    tenant: TenantId,
    action: TenantAction,
) -> Result<(), RemoteError> {
    Ok(crate::commit(cluster, Action::Tenant(tenant, action).into()).await?)
}

/// A task, its version and its destination. A task that is queued again has a new key, and so runs at once.
type Key = (Work, u64, String);

/// The job of one worker.
pub(crate) struct Outbox<W> {
    cluster: Cluster,
    egress: Egress,
    worker: W,
    not_before: Mutex<BTreeMap<(Work, u64), Instant>>,
}

impl<W: Worker> Outbox<W> {
    pub(crate) fn new(egress: &Egress, worker: W) -> Outbox<W> {
        Outbox {
            cluster: egress.cluster().clone(),
            egress: egress.clone(),
            worker,
            not_before: Mutex::default(),
        }
    }

    fn waits(&self) -> MutexGuard<'_, BTreeMap<(Work, u64), Instant>> {
        self.not_before.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the result of a run, and returns the wait before the next.
    async fn conclude(
        &self,
        work: &Work,
        version: u64,
        result: &Result<(), RemoteError>,
    ) -> Result<Duration, String> {
        let view = self.cluster.view();
        let Some(status) = view.commerce.work().get(work) else { return Ok(Duration::ZERO) };
        let error = result.as_ref().err().map_or("", |error| error.text.as_str());
        if result.is_ok() && !view.commerce.is_outstanding(work) {
            crate::commit(&self.cluster, Action::Finish(work.clone(), version).into()).await?;
        } else if status.error.is_empty() != error.is_empty() || !error.starts_with(&status.error) {
            crate::commit(&self.cluster, Action::NoteError(work.clone(), error.to_owned()).into()).await?;
        }
        Ok(Duration::from_millis(view.time.since_ms(status.since) / 20).clamp(POLL_MIN, POLL_MAX))
    }
}

impl<W: Worker> Tasks for Outbox<W> {
    async fn perform(&self, (work, version, _): &Key, _: u32) -> Result<(), RemoteError> {
        if !self.cluster.view().commerce.work().contains_key(work) {
            return Ok(());
        }
        let result = tokio::time::timeout(RUN_TIMEOUT, self.worker.perform(&self.egress, work)).await;
        let result =
            result.unwrap_or_else(|_| Err(RemoteError::new(ErrorKind::OutcomeUnknown, "the task timed out")));
        if result.as_ref().is_err_and(|error| W::drops(work, error)) {
            return result;
        }
        let poll = self.conclude(work, *version, &result).await?;
        match result {
            Ok(()) => {
                self.waits().insert((work.clone(), *version), Instant::now() + poll);
                Ok(())
            }
            // A rate limit concerns all tasks for the destination, so this one keeps its place while it waits.
            Err(error) if error.status == Some(429) => {
                tokio::time::sleep(error.retry_after.min(RETRY_MAX)).await;
                Err(RemoteError { retry_after: Duration::ZERO, ..error })
            }
            Err(error) => Err(error),
        }
    }

    /// Any other failing task stays in `GET /v1/tasks` with its error, for an operator.
    async fn skip(&self, (work, version, _): &Key, error: &RemoteError, _: u32) -> Result<bool, String> {
        if !W::drops(work, error) {
            return Ok(false);
        }
        crate::commit(&self.cluster, Action::Finish(work.clone(), *version).into()).await.map(|()| true)
    }
}

impl<W: Worker> Job<RemoteError> for Outbox<W> {
    type Key = Key;
    const NAME: &'static str = W::NAME;
    const HAS_OWN_ALERT: bool = true;
    const INTERVAL: Duration = Duration::from_millis(250);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = RETRY_MAX;
    const CONCURRENCY: usize = 32;

    fn keys(&self) -> Vec<Key> {
        let (view, now, mut waits) = (self.cluster.view(), Instant::now(), self.waits());
        waits.retain(|_, until| *until > now);
        // A failing task stays listed, so that the runner keeps its back-off.
        let due = view.commerce.work().iter().filter(|(work, status)| {
            !status.error.is_empty() || !waits.contains_key(&((*work).clone(), status.version))
        });
        due.filter_map(|(work, status)| {
            Some((work.clone(), status.version, self.worker.destination(&view, work)?))
        })
        .collect()
    }

    fn may_start<'a>((work, _, destination): &Key, running: impl Iterator<Item = &'a Key>) -> bool {
        let same: Vec<&Key> = running.filter(|other| other.0 == *work || other.2 == *destination).collect();
        same.len() < PER_DESTINATION && same.iter().all(|other| other.0 != *work)
    }

    fn tenant((work, ..): &Key) -> Option<TenantId> {
        match work {
            Work::Order(tenant, _)
            | Work::Port(tenant, _)
            | Work::Payment(tenant, _)
            | Work::Mail(_, tenant, _) => Some(*tenant),
            Work::Release(_) | Work::DetachCard(..) | Work::Redirect(_) => None,
        }
    }

    async fn run(&self, task: &Key, failures: u32) -> Result<(), RemoteError> {
        tasks::run(self, &self.cluster, task, failures).await
    }

    fn log_failure(&self, (work, _, destination): &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(
                service = W::NAME,
                destination,
                ?work,
                why = failure.error,
                "a task failed; will retry"
            );
        }
    }

    fn report(&self, failures: Vec<(&Key, &Failure)>) {
        let last: BTreeMap<&str, &str> =
            failures.iter().map(|(key, one)| (key.2.as_str(), one.error.as_str())).collect();
        self.cluster.warn(
            W::NAME,
            last.into_iter().map(|(destination, why)| format!("{destination}: {why}")),
            W::ADVICE,
        );
    }
}
