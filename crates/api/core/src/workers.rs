//! Runs blocking work off the threads that serve connections and calls, within the share of the request's client.

pub(crate) mod yielding;

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Runtime};
use tokio::sync::oneshot;

use crate::problem::Problem;
use crate::shares::{Client, Permit, PoolSizes, Shares, Sizes};

/// The nice value of [`Priority::Low`].
const LOW_NICE: i32 = 10;
/// A client with a backlog pauses this many times as long as its work took, which leaves it a tenth of a core.
const PAUSE_FACTOR: u32 = 9;
/// Keeps a backlog of slow requests within their timeout.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// The request that a task serves.
#[derive(Clone)]
struct Origin {
    client: Client,
    /// Blocking work keeps the body's memory reserved, because a timeout of the request does not stop it.
    _memory: Option<Arc<Permit>>,
}

/// The client of work that outlives its handler, such as an event stream.
const DETACHED: Client = Client::Host(IpAddr::V4(Ipv4Addr::UNSPECIFIED));

tokio::task_local! {
    static ORIGIN: Origin;
}

/// The threads that read files and convert uploads.
static WORKERS: LazyLock<Shares> = LazyLock::new(|| {
    Shares::new("workers", WORKER_SIZES.get().copied().unwrap_or_else(|| PoolSizes::default().workers))
});
static WORKER_SIZES: OnceLock<Sizes> = OnceLock::new();

/// Sizes the pool of [`blocking`]. The first call in a process decides.
pub(crate) fn set_sizes(sizes: Sizes) {
    WORKER_SIZES.get_or_init(|| sizes);
}

/// The threads of [`Priority::Low`]. They are a pool of their own, because an unprivileged thread cannot get its
/// priority back. Only the runtime's blocking pool is used.
static LOW_PRIORITY: LazyLock<io::Result<Runtime>> = LazyLock::new(|| {
    let lower = || {
        // On Linux this affects only the calling thread.
        let _ = rustix::process::setpriority_process(None, LOW_NICE);
    };
    Builder::new_current_thread().thread_name("api-search").on_thread_start(lower).build()
});

/// Runs a handler, whose calls of [`blocking`] then count against the share of `client`.
pub async fn on_behalf_of<T>(client: Client, memory: Option<Permit>, handler: impl Future<Output = T>) -> T {
    ORIGIN.scope(Origin { client, _memory: memory.map(Arc::new) }, handler).await
}

/// The client of the request that is being handled.
pub fn client() -> Client {
    ORIGIN.try_with(|origin| origin.client).unwrap_or(DETACHED)
}

/// Runs a file read or a conversion on the blocking pool.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Problem> {
    let permit = match WORKERS.take_at_once(client(), 1) {
        Some(permit) => permit,
        None => {
            metrics::counter!("tandem_api_reads_waited_total").increment(1);
            WORKERS.take(client(), 1).await?
        }
    };
    spawn(permit, Priority::Normal, release, work).await
}

/// Like [`blocking`], for long work that changes nothing. Its argument tells whether the request has ended, by a
/// timeout or a disconnect.
pub async fn abandonable<T: Send + 'static>(
    work: impl FnOnce(&dyn Fn() -> bool) -> T + Send + 'static,
) -> Result<T, Problem> {
    let request = Arc::new(());
    let watcher = Arc::downgrade(&request);
    let result = blocking(move || work(&|| watcher.strong_count() == 0)).await;
    drop(request);
    result
}

/// A value that is built at its first use, which takes long. On a thread of the runtime, that would hold up calls and
/// the renewal of the node's lease.
pub async fn built<T: Send + Sync>(cell: &'static OnceLock<T>, build: fn() -> T) -> &'static T {
    if cell.get().is_none() {
        drop(tokio::task::spawn_blocking(move || cell.get_or_init(build)).await);
    }
    cell.get_or_init(build)
}

/// How work competes for the CPU.
#[derive(Debug, Clone, Copy)]
pub enum Priority {
    Normal,
    /// Calls go first, and the work yields at its [`yielding::step`]s. It must not hold a lock for long, or start
    /// threads, which would inherit this.
    Low,
}

/// Runs blocking work with a permit of `pool`.
pub async fn run<T: Send + 'static>(
    pool: &Shares,
    priority: Priority,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    spawn(pool.take(client(), 1).await?, priority, release, work).await
}

/// Like [`run`], but the client's waiting requests are delayed afterwards. A client that sends one request at a time is
/// never delayed.
pub async fn run_paced<T: Send + 'static>(
    pool: &Shares,
    priority: Priority,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    spawn(pool.take(client(), 1).await?, priority, keep_for_backlog, work).await
}

/// Decides whether a permit is kept for a pause after its work.
type Keep = fn(Permit) -> Option<Permit>;

fn release(_: Permit) -> Option<Permit> {
    None
}

fn keep_for_backlog(permit: Permit) -> Option<Permit> {
    permit.has_backlog().then(|| permit.into_own_share())
}

async fn spawn<T: Send + 'static>(
    permit: Permit,
    priority: Priority,
    keep: Keep,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let (origin, (sender, result)) = (ORIGIN.try_with(Origin::clone).ok(), oneshot::channel());
    let job = move || {
        let started = Instant::now();
        let done = work();
        // Before the response, or the client's next request would count as a backlog.
        let kept = keep(permit);
        let pause = started.elapsed().saturating_mul(PAUSE_FACTOR).min(PAUSE_MAX);
        drop((sender.send(done), origin));
        if kept.is_some() {
            std::thread::sleep(pause);
        }
    };
    start(priority, Box::new(job))?;
    result.await.map_err(|_| Problem::internal())
}

fn start(priority: Priority, job: Box<dyn FnOnce() + Send>) -> Result<(), Problem> {
    match priority {
        Priority::Normal => drop(tokio::task::spawn_blocking(job)),
        Priority::Low => drop(LOW_PRIORITY.as_ref().map_err(|_| Problem::internal())?.spawn_blocking(|| {
            yielding::begin();
            job();
        })),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tandem_state::TenantId;

    use super::*;

    const WORK: Duration = Duration::from_millis(10);

    fn pool() -> Shares {
        Shares::new("test", Sizes { each_tenant: 1, all_tenants: 1, operators: 1 })
    }

    #[tokio::test]
    async fn a_backlog_gets_a_tenth_of_a_core() {
        let (pool, (open, gate)) = (pool(), std::sync::mpsc::channel());
        let first = run_paced(&pool, Priority::Low, move || {
            gate.recv().unwrap();
            std::thread::sleep(WORK);
            Instant::now()
        });
        let (mut first, mut second) =
            (Box::pin(first), Box::pin(run_paced(&pool, Priority::Low, Instant::now)));
        assert!((&mut first).now_or_never().is_none() && (&mut second).now_or_never().is_none());
        open.send(()).unwrap();
        let ended = first.await.unwrap();
        assert!(pool.try_take(Client::Tenant(TenantId(1))).is_some(), "the pause delays no other client");
        assert!(second.await.unwrap() >= ended + WORK * PAUSE_FACTOR);
    }

    #[tokio::test]
    async fn work_learns_that_its_request_has_ended() {
        let ((report, mut reports), (open, gate)) =
            (tokio::sync::mpsc::unbounded_channel(), std::sync::mpsc::channel::<()>());
        let request = tokio::spawn(abandonable(move |is_abandoned| {
            report.send(is_abandoned()).unwrap();
            gate.recv().unwrap();
            report.send(is_abandoned()).unwrap();
        }));
        assert_eq!(reports.recv().await, Some(false));
        request.abort();
        assert!(request.await.is_err());
        open.send(()).unwrap();
        assert_eq!(reports.recv().await, Some(true));
    }

    #[tokio::test]
    async fn a_value_is_built_once_and_not_on_the_runtimes_thread() {
        static BUILDER: OnceLock<std::thread::ThreadId> = OnceLock::new();
        let builder = *built(&BUILDER, || std::thread::current().id()).await;
        assert_ne!(builder, std::thread::current().id());
        assert_eq!(*built(&BUILDER, || unreachable!()).await, builder);
    }

    #[tokio::test]
    async fn one_request_at_a_time_is_not_delayed() {
        let pool = pool();
        run_paced(&pool, Priority::Low, || std::thread::sleep(WORK)).await.unwrap();
        assert!(pool.try_take(client()).is_some());
    }
}
