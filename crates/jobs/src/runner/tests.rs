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

    async fn run(&self, key: &&'static str, _: u32) -> Result<(), RemoteError> {
        self.starts.lock().unwrap().push((key, self.began.elapsed().as_secs()));
        match *key {
            "fails" => Err("refused".into()),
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
        tokio::spawn(run(
            Arc::clone(&job),
            Polls::from_now(),
            move || shared_job.is_leader.load(Ordering::SeqCst),
            |_| (),
        ));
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

/// A job with a pool of four. A key is a tenant, a number, and the seconds that its task takes.
struct Shared {
    keys: Mutex<Vec<(u8, u8, u64)>>,
    starts: Mutex<Vec<(u8, u8)>>,
}

impl Job for Shared {
    type Key = (u8, u8, u64);
    const NAME: &'static str = "shared";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(60);
    const CONCURRENCY: usize = 4;

    fn keys(&self) -> Vec<Self::Key> {
        self.keys.lock().unwrap().clone()
    }

    fn tenant(key: &Self::Key) -> Option<TenantId> {
        Some(TenantId(key.0.into()))
    }

    /// A task of 0 s fails, and asks for a wait of 30 s.
    async fn run(&self, key: &Self::Key, _: u32) -> Result<(), RemoteError> {
        self.starts.lock().unwrap().push((key.0, key.1));
        if key.2 == 0 {
            return Err(RemoteError { retry_after: Duration::from_secs(30), ..RemoteError::from("busy") });
        }
        tokio::time::sleep(Duration::from_secs(key.2)).await;
        self.keys.lock().unwrap().retain(|other| other != key);
        Ok(())
    }

    fn log_failure(&self, _: &Self::Key, _: &Failure, _: bool) {}
}

impl Shared {
    fn start(keys: impl IntoIterator<Item = (u8, u8, u64)>) -> Arc<Shared> {
        let job = Arc::new(Shared { keys: Mutex::new(keys.into_iter().collect()), starts: Mutex::default() });
        tokio::spawn(run(Arc::clone(&job), Polls::from_now(), || true, |_| ()));
        job
    }

    async fn starts_after(&self, millis: u64) -> Vec<(u8, u8)> {
        tokio::time::sleep(Duration::from_millis(millis)).await;
        self.starts.lock().unwrap().clone()
    }
}

#[tokio::test(start_paused = true)]
async fn a_tenant_with_slow_tasks_leaves_room_for_another() {
    let job = Shared::start((0..10).map(|number| (1, number, 1_000)));
    assert_eq!(job.starts_after(1_500).await, [(1, 0), (1, 1), (1, 2)]);
    job.keys.lock().unwrap().push((2, 0, 1));
    assert_eq!(job.starts_after(1_000).await.last(), Some(&(2, 0)));
}

#[tokio::test(start_paused = true)]
async fn more_tenants_than_places_take_turns() {
    let job = Shared::start((1..=6).flat_map(|tenant| (0..5).map(move |number| (tenant, number, 10))));
    let starts = job.starts_after(11_500).await;
    assert!((1..=6).all(|tenant| starts.contains(&(tenant, 0))), "{starts:?}");
}

#[tokio::test(start_paused = true)]
async fn tasks_that_wait_for_retry_after_take_no_place() {
    let job = Shared::start((0..4).map(|number| (1, number, 0)).chain([(1, 9, 1)]));
    assert_eq!(job.starts_after(29_500).await, [(1, 0), (1, 1), (1, 2), (1, 3), (1, 9)]);
    assert_eq!(job.starts_after(3_000).await.len(), 9);
}
