//! The tasks of commerce, which act at suppliers, gateways, redirect services and mail relays.

use std::collections::BTreeMap;
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::commerce::{Action, TenantAction, Work};
use tandem_state::outbox::{Task, TaskResult};
use tandem_state::{State, TenantId};

use super::{Handler, Key};
use crate::runner::Failure;

/// The most tasks that run at once for one supplier, gateway or service.
const PER_DESTINATION: usize = 4;
/// The limit for one run, beyond the timeouts of its requests.
const RUN_TIMEOUT: Duration = Duration::from_secs(300);

/// Carries out some kinds of [`Work`].
pub(crate) trait Worker: Send + Sync + 'static {
    /// The name in logs, metrics and `tandem doctor`.
    const NAME: &'static str;
    /// The advice of `tandem doctor` while a task fails.
    const ADVICE: &'static str;

    /// The name of the system that a task talks to, or `None` if the task is another worker's.
    fn destination(&self, view: &State, work: &Work) -> Option<String>;

    /// Advances a task. It may run again at any point, also on another node, so it must look an action up before it
    /// repeats it. After `Ok`, the task is removed, or polled while its record waits for the other system.
    fn perform(&self, egress: &Egress, work: &Work) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// Whether a task ends with this failure, which `perform` has made visible. Any other failing task stays in
    /// `GET /v1/tasks` with its error, for an operator.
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
    crate::commit(cluster, Action::Tenant(tenant, action).into()).await
}

/// The handler of one worker's tasks.
pub(crate) struct Commerce<W>(pub(crate) W);

impl<W: Worker> Handler for Commerce<W> {
    const NAME: &'static str = W::NAME;
    const INTERVAL: Duration = Duration::from_millis(250);
    const CONCURRENCY: usize = 32;

    fn due(&self, view: &State) -> Vec<(Task, String)> {
        let own = view.outbox.work().filter_map(|(work, _)| Some((work, self.0.destination(view, work)?)));
        own.map(|(work, destination)| (Task::Commerce(work.clone()), destination)).collect()
    }

    async fn perform(&self, egress: &Egress, key: &Key, _: u32) -> Result<TaskResult, RemoteError> {
        let Task::Commerce(work) = &key.task else { return Err("not a task of commerce".into()) };
        match tokio::time::timeout(RUN_TIMEOUT, self.0.perform(egress, work)).await {
            Ok(Ok(())) if egress.cluster().view().commerce.is_outstanding(work) => {
                Ok(TaskResult::Pending(String::new()))
            }
            Ok(Ok(())) => Ok(TaskResult::Done),
            Ok(Err(error)) if W::drops(work, &error) => Ok(TaskResult::GivenUp(error.text)),
            Ok(Err(error)) => Err(error),
            Err(_) => Err(RemoteError::new(ErrorKind::OutcomeUnknown, "the task timed out")),
        }
    }

    fn may_start<'a>(key: &Key, running: impl Iterator<Item = &'a Key>) -> bool {
        running.filter(|other| other.destination == key.destination).count() < PER_DESTINATION
    }

    fn warn(&self, cluster: &Cluster, failures: Vec<(&Key, &Failure)>) {
        let last: BTreeMap<&str, &str> =
            failures.iter().map(|(key, one)| (key.destination.as_str(), one.error.as_str())).collect();
        let faults = last.into_iter().map(|(destination, why)| format!("{destination}: {why}"));
        cluster.warn(W::NAME, faults, W::ADVICE);
    }
}
