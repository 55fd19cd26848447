//! The loop that runs every job.
//!
//! Each task has a key and runs independently, so a slow destination delays no other. A key never runs twice
//! concurrently.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{Id, JoinError, JoinSet};
use tokio::time::Instant;

/// Recurring work. Its progress is in the replicated state or on disk, so that the next leader continues it.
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
    /// Whether a failure shows in an alert of its own. If not, a task that keeps failing raises `job_failing`.
    const HAS_OWN_ALERT: bool = false;

    /// The tasks that exist now, in the order in which they start.
    fn keys(&self) -> Vec<Self::Key>;

    /// Runs one task, which has failed `failures` times in a row. The task bounds its own time.
    fn run(&self, key: &Self::Key, failures: u32) -> impl Future<Output = Result<(), String>> + Send;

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
    tasks: JoinSet<Result<(), String>>,
    running: HashMap<Id, J::Key>,
    finished: BTreeMap<J::Key, Finished>,
    next_round: Instant,
}

/// Runs a job for ever. Dropping the future cancels its tasks. After each round, `alert` gets the error of a task that
/// keeps failing.
pub async fn run<J: Job>(job: Arc<J>, is_leader: impl Fn() -> bool, alert: impl Fn(Option<&str>)) {
    let mut runner = Runner {
        job,
        tasks: JoinSet::new(),
        running: HashMap::new(),
        finished: BTreeMap::new(),
        next_round: Instant::now() + J::INTERVAL,
    };
    // The series start at 0, so that an alert sees the first failure as an increase.
    ["ok", "error"].into_iter().for_each(|result| count::<J>(result, 0));
    loop {
        tokio::select! {
            Some(joined) = runner.tasks.join_next_with_id() => runner.finish(joined),
            () = tokio::time::sleep_until(runner.next_round) => runner.next_round = Instant::now() + J::INTERVAL,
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
        let keys = if is_active { self.job.keys() } else { Vec::new() };
        let present: BTreeSet<&J::Key> = keys.iter().collect();
        self.finished.retain(|key, _| present.contains(key));
        let failures = self.finished.iter().filter_map(|(key, last)| Some((key, last.failure.as_ref()?)));
        self.job.report(failures.collect());
        let now = Instant::now();
        for key in keys {
            if self.running.len() >= J::CONCURRENCY {
                return;
            }
            let is_due = self.finished.get(&key).is_none_or(|last| last.not_before <= now);
            if is_due
                && !self.running.values().any(|other| *other == key)
                && J::may_start(&key, self.running.values())
            {
                self.start(key);
            }
        }
    }

    fn start(&mut self, key: J::Key) {
        let failures = self.last_failure(&key).map_or(0, |failure| failure.count);
        let (job, task_key) = (Arc::clone(&self.job), key.clone());
        let task = self.tasks.spawn(async move { job.run(&task_key, failures).await });
        self.running.insert(task.id(), key);
    }

    /// A panic in a task counts as its failure.
    fn finish(&mut self, joined: Result<(Id, Result<(), String>), JoinError>) {
        let (id, result) = joined.unwrap_or_else(|panic| (panic.id(), Err(panic.to_string())));
        let Some(key) = self.running.remove(&id) else { return };
        count::<J>(if result.is_ok() { "ok" } else { "error" }, 1);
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

    fn failure_of(&self, key: &J::Key, error: String) -> Failure {
        let last = self.last_failure(key);
        let before = last.map_or(0, |last| last.count);
        let wait = J::RETRY.saturating_mul(1 << before.min(16)).min(J::RETRY_MAX);
        let failure = Failure { error, count: before.saturating_add(1), wait };
        self.job.log_failure(key, &failure, last.is_some_and(|last| last.error == failure.error));
        failure
    }

    fn last_failure(&self, key: &J::Key) -> Option<&Failure> {
        self.finished.get(key)?.failure.as_ref()
    }
}

fn count<J: Job>(result: &'static str, tasks: u64) {
    metrics::counter!("tandem_job_tasks_total", "service" => J::NAME, "result" => result).increment(tasks);
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::*;

    /// A job whose keys select how their tasks behave.
    struct Scripted {
        keys: Vec<&'static str>,
        began: Instant,
        starts: Mutex<Vec<(&'static str, u64)>>,
        reported: Mutex<Vec<(&'static str, u32)>>,
        is_leader: AtomicBool,
    }

    impl Job for Scripted {
        type Key = &'static str;
        const NAME: &'static str = "scripted";
        const INTERVAL: Duration = Duration::from_secs(1);
        const RETRY: Duration = Duration::from_secs(2);
        const RETRY_MAX: Duration = Duration::from_secs(8);
        const CONCURRENCY: usize = 2;

        fn keys(&self) -> Vec<&'static str> {
            self.keys.clone()
        }

        async fn run(&self, key: &&'static str, _: u32) -> Result<(), String> {
            self.starts.lock().unwrap().push((key, self.began.elapsed().as_secs()));
            match *key {
                "fails" => Err("refused".to_owned()),
                "panics" => panic!("a fault in the task"),
                "succeeds" => Ok(()),
                _ => std::future::pending().await,
            }
        }

        fn log_failure(&self, _: &&'static str, _: &Failure, _: bool) {}

        fn report(&self, failures: Vec<(&&'static str, &Failure)>) {
            *self.reported.lock().unwrap() =
                failures.iter().map(|(key, failure)| (**key, failure.count)).collect();
        }
    }

    impl Scripted {
        fn start(keys: &[&'static str]) -> Arc<Scripted> {
            let job = Arc::new(Scripted {
                keys: keys.to_vec(),
                began: Instant::now(),
                starts: Mutex::default(),
                reported: Mutex::default(),
                is_leader: AtomicBool::new(true),
            });
            let shared_job = Arc::clone(&job);
            tokio::spawn(run(Arc::clone(&job), move || shared_job.is_leader.load(Ordering::SeqCst), |_| ()));
            job
        }

        /// The seconds at which a key has started, up to `second`.
        async fn starts_until(&self, key: &str, second: u64) -> Vec<u64> {
            tokio::time::sleep_until(self.began + Duration::from_millis(second * 1_000 + 500)).await;
            self.starts.lock().unwrap().iter().filter(|(of, _)| *of == key).map(|(_, at)| *at).collect()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_backoff_doubles_up_to_its_limit_after_an_error_or_a_panic() {
        let job = Scripted::start(&["fails", "panics"]);
        assert_eq!(job.starts_until("fails", 24).await, [1, 3, 7, 15, 23]);
        assert_eq!(job.starts_until("panics", 24).await, [1, 3, 7, 15, 23]);
        assert_eq!(*job.reported.lock().unwrap(), [("fails", 5), ("panics", 5)]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_task_that_hangs_runs_once_and_delays_no_other() {
        let job = Scripted::start(&["hangs", "succeeds"]);
        assert_eq!(job.starts_until("succeeds", 3).await, [1, 2, 3]);
        assert_eq!(job.starts_until("hangs", 3).await, [1]);
    }

    #[tokio::test(start_paused = true)]
    async fn no_more_tasks_run_than_the_job_allows() {
        let job = Scripted::start(&["hangs", "hangs too", "succeeds"]);
        assert_eq!(job.starts_until("hangs too", 3).await, [1]);
        assert!(job.starts_until("succeeds", 3).await.is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_leader_starts_tasks_and_a_new_term_has_no_backoff() {
        let job = Scripted::start(&["fails"]);
        assert_eq!(job.starts_until("fails", 7).await, [1, 3, 7]);
        job.is_leader.store(false, Ordering::SeqCst);
        assert_eq!(job.starts_until("fails", 9).await, [1, 3, 7]);
        assert!(job.reported.lock().unwrap().is_empty());
        job.is_leader.store(true, Ordering::SeqCst);
        assert_eq!(job.starts_until("fails", 10).await, [1, 3, 7, 10]);
    }
}
