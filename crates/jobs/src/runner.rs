//! The loop that runs every job.
//!
//! Each task has a key and runs independently, so a slow destination delays no other. A key never runs twice
//! concurrently. Tenants take turns in a job's pool, and its last quarter is kept for those without a running task.

mod scan;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::stream::{self, BoxStream, StreamExt};
use tandem_cluster::Polls;
use tandem_integrations::RemoteError;
use tandem_state::TenantId;
use tokio::task::{Id, JoinError, JoinSet};
use tokio::time::Instant;

use self::scan::Scan;

/// Recurring work. Its progress is in the replicated state or on disk, so that the next leader continues it.
///
/// A task fails with a [`RemoteError`], whose `retry_after` lengthens the back-off.
pub trait Job: Send + Sync + 'static {
    /// Names one task, such as a feed or an e-mail.
    type Key: Clone + Ord + Send + Sync + 'static;

    /// The name in logs and metrics.
    const NAME: &'static str;
    /// How often the runner asks for [`Job::keys`].
    const INTERVAL: Duration;
    /// If false, every node runs the job.
    const LEADER_ONLY: bool = true;
    /// The wait after a success, before the same key runs again.
    const PAUSE: Duration = Duration::ZERO;
    /// The wait after a first failure. It doubles with each further one, up to [`Job::RETRY_MAX`].
    const RETRY: Duration = Duration::ZERO;
    const RETRY_MAX: Duration = Self::RETRY;
    /// The most tasks that run at once.
    const CONCURRENCY: usize = usize::MAX;
    /// The most tasks of one tenant that run at once.
    const PER_TENANT: usize = usize::MAX;
    /// The most tasks that run at once after a failure, so that dead servers leave room for working ones.
    const RETRIES_MAX: usize = usize::MAX;
    /// Whether a failure shows in an alert of its own. If not, a task that keeps failing raises `job_failing`.
    const HAS_OWN_ALERT: bool = false;

    /// The tasks that exist now, in the order in which each tenant's start.
    fn keys(&self) -> Vec<Self::Key>;

    /// Runs one task, which has failed `failures` times in a row. The task bounds its own time.
    fn run(&self, key: &Self::Key, failures: u32) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// The tenant whose share of the pool a task uses.
    fn tenant(_key: &Self::Key) -> Option<TenantId> {
        None
    }

    /// Whether a task is a retry, for a job that stores its failures itself.
    fn is_retry(_key: &Self::Key) -> bool {
        false
    }

    /// Each item starts a round at once, for tasks that cannot wait for the interval.
    fn wakeups(&self) -> BoxStream<'static, ()> {
        stream::pending().boxed()
    }

    /// Whether a task may start while these tasks are running.
    fn may_start<'a>(_key: &Self::Key, _running: impl Iterator<Item = &'a Self::Key>) -> bool {
        true
    }

    /// Logs a failure. `is_repeat` is true if the task's previous run failed with the same error.
    fn log_failure(&self, key: &Self::Key, failure: &Failure, is_repeat: bool);

    /// Receives the tasks whose last run failed, after each round, to show them in `tandem doctor`.
    fn report(&self, _failures: Vec<(&Self::Key, &Failure)>) {}

    /// Called in each round in which this node is not the leader.
    fn stand_by(&self) {}
}

/// The last failure of a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    pub error: String,
    /// Failures in a row.
    pub count: u32,
    /// The back-off before the next try.
    pub wait: Duration,
}

/// A task that has run before.
struct Finished {
    not_before: Instant,
    failure: Option<Failure>,
    /// When its present series of failures began.
    failing_since: Option<Instant>,
}

/// A task that has failed for this long raises an alert. A shorter failure is often an election.
const FAILING_MAX: Duration = Duration::from_secs(10);

struct Runner<J: Job> {
    job: Arc<J>,
    scan: Scan,
    tasks: JoinSet<Result<(), RemoteError>>,
    running: HashMap<Id, J::Key>,
    /// The keys of `running` that are retries.
    retrying: BTreeSet<J::Key>,
    finished: BTreeMap<J::Key, Finished>,
    /// The number of the last start of each tenant that has tasks.
    last_start: BTreeMap<Option<TenantId>, u64>,
    starts: u64,
    next_round: Instant,
}

/// Runs a job for ever. Dropping the future cancels its tasks. After each round, `alert` gets the error of a task that
/// keeps failing.
pub async fn run<J: Job>(
    job: Arc<J>,
    polls: Polls,
    is_leader: impl Fn() -> bool,
    alert: impl Fn(Option<&str>),
) {
    let mut wakeups = job.wakeups().fuse();
    let mut runner = Runner::<J> {
        job,
        scan: Scan::default(),
        tasks: JoinSet::new(),
        running: HashMap::new(),
        retrying: BTreeSet::new(),
        finished: BTreeMap::new(),
        last_start: BTreeMap::new(),
        starts: 0,
        next_round: polls.next(J::INTERVAL),
    };
    // The series start at 0, so that an alert sees the first failure as an increase.
    ["ok", "error"].into_iter().for_each(|result| count(J::NAME, result, 0));
    loop {
        tokio::select! {
            Some(joined) = runner.tasks.join_next_with_id() => runner.finish(joined),
            Some(()) = wakeups.next() => {}
            () = tokio::time::sleep_until(runner.next_round) => runner.next_round = polls.next(J::INTERVAL),
        }
        while let Some(joined) = runner.tasks.try_join_next_with_id() {
            runner.finish(joined);
        }
        runner.start_due(!J::LEADER_ONLY || is_leader());
        alert(runner.lasting_error().filter(|_| !J::HAS_OWN_ALERT));
    }
}

impl<J: Job> Runner<J> {
    fn start_due(&mut self, is_active: bool) {
        if !is_active {
            self.job.stand_by();
        }
        let keys = if is_active { self.scan.run(|| self.job.keys()) } else { Vec::new() };
        let mut present: BTreeSet<&J::Key> = keys.iter().collect();
        self.finished.retain(|key, _| present.contains(key));
        let failures = self.finished.iter().filter_map(|(key, last)| Some((key, last.failure.as_ref()?)));
        self.job.report(failures.collect());
        let (now, busy) = (Instant::now(), BTreeSet::from_iter(self.running.values()));
        let mut due: BTreeMap<Option<TenantId>, VecDeque<J::Key>> = BTreeMap::new();
        // A key that is listed twice starts once.
        for key in keys.iter().filter(|key| present.remove(*key)) {
            let queue = due.entry(J::tenant(key)).or_default();
            if !busy.contains(key) && self.finished.get(key).is_none_or(|last| last.not_before <= now) {
                queue.push_back(key.clone());
            }
        }
        self.last_start.retain(|tenant, _| due.contains_key(tenant));
        self.start_in_turns(due);
    }

    /// The tenant with the fewest running tasks goes first, and among equals the one that has waited longest.
    fn start_in_turns(&mut self, mut due: BTreeMap<Option<TenantId>, VecDeque<J::Key>>) {
        let mut counts: BTreeMap<Option<TenantId>, usize> = BTreeMap::new();
        self.running.values().for_each(|key| *counts.entry(J::tenant(key)).or_default() += 1);
        let turn = |tenant: &Option<TenantId>| {
            (counts.get(tenant).copied().unwrap_or(0), self.last_start.get(tenant).copied(), *tenant)
        };
        let mut turns: BTreeSet<_> = due.keys().map(turn).collect();
        while let Some((running, _, tenant)) = turns.pop_first() {
            let Some(queue) = due.get_mut(&tenant).filter(|_| self.has_room(tenant, running)) else {
                continue;
            };
            let Some(key) = std::iter::from_fn(|| queue.pop_front()).find(|key| self.may_start(key)) else {
                continue;
            };
            self.start(key);
            turns.insert((running + 1, Some(self.starts), tenant));
        }
    }

    fn has_room(&self, tenant: Option<TenantId>, running: usize) -> bool {
        let reserve = if tenant.is_some() && running > 0 { J::CONCURRENCY / 4 } else { 0 };
        self.running.len() < J::CONCURRENCY - reserve && (tenant.is_none() || running < J::PER_TENANT)
    }

    fn may_start(&self, key: &J::Key) -> bool {
        (self.retrying.len() < J::RETRIES_MAX || !self.is_retry(key))
            && J::may_start(key, self.running.values())
    }

    fn is_retry(&self, key: &J::Key) -> bool {
        J::is_retry(key) || self.last_failure(key).is_some()
    }

    fn start(&mut self, key: J::Key) {
        let failures = self.last_failure(&key).map_or(0, |failure| failure.count);
        let (job, task_key) = (Arc::clone(&self.job), key.clone());
        let task = self.tasks.spawn(async move { job.run(&task_key, failures).await });
        if self.is_retry(&key) {
            self.retrying.insert(key.clone());
        }
        self.starts += 1;
        self.last_start.insert(J::tenant(&key), self.starts);
        self.running.insert(task.id(), key);
    }

    /// A panic in a task counts as its failure.
    fn finish(&mut self, joined: Result<(Id, Result<(), RemoteError>), JoinError>) {
        let (id, result) = joined.unwrap_or_else(|panic| (panic.id(), Err(panic.into())));
        let Some(key) = self.running.remove(&id) else { return };
        self.retrying.remove(&key);
        count(J::NAME, if result.is_ok() { "ok" } else { "error" }, 1);
        let failure = result.err().map(|error| self.failure_of(&key, error));
        let wait = failure.as_ref().map_or(J::PAUSE, |failure| failure.wait);
        // Never before the next round: a task that ends at once must not spin.
        let not_before = (Instant::now() + wait).max(self.next_round);
        let known = self.finished.get(&key).and_then(|last| last.failing_since);
        let failing_since = failure.as_ref().map(|_| known.unwrap_or_else(Instant::now));
        self.finished.insert(key, Finished { not_before, failure, failing_since });
    }

    fn lasting_error(&self) -> Option<&str> {
        let lasts = |last: &&Finished| last.failing_since.is_some_and(|since| since.elapsed() >= FAILING_MAX);
        let mut failures = self.finished.values().filter(lasts).filter_map(|last| last.failure.as_ref());
        failures.find(|failure| failure.count > 1).map(|failure| failure.error.as_str())
    }

    fn failure_of(&self, key: &J::Key, error: RemoteError) -> Failure {
        let last = self.last_failure(key);
        let before = last.map_or(0, |last| last.count);
        let wait = J::RETRY.saturating_mul(1 << before.min(16)).max(error.retry_after).min(J::RETRY_MAX);
        let failure = Failure { error: error.text, count: before.saturating_add(1), wait };
        self.job.log_failure(key, &failure, last.is_some_and(|last| last.error == failure.error));
        failure
    }

    fn last_failure(&self, key: &J::Key) -> Option<&Failure> {
        self.finished.get(key)?.failure.as_ref()
    }
}

fn count(service: &'static str, result: &'static str, tasks: u64) {
    metrics::counter!("tandem_job_tasks_total", "service" => service, "result" => result).increment(tasks);
}

#[cfg(test)]
mod tests;
