//! Runs blocking work off the threads that serve connections and calls, within the share of the request's client.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, LazyLock};

use tokio::sync::oneshot;

use crate::problem::Problem;
use crate::shares::{Client, Permit, Shares, Sizes};

/// The nice value of [`Priority::Low`].
const LOW_NICE: i32 = 10;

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
static WORKERS: LazyLock<Shares> =
    LazyLock::new(|| Shares::new("workers", Sizes { each_tenant: 2, all_tenants: 8, operators: 4 }));

/// Runs a handler, whose calls of [`blocking`] then count against the share of `client`.
pub(crate) async fn on_behalf_of<T>(
    client: Client,
    memory: Option<Permit>,
    handler: impl Future<Output = T>,
) -> T {
    ORIGIN.scope(Origin { client, _memory: memory.map(Arc::new) }, handler).await
}

/// The client of the request that is being handled.
pub(crate) fn client() -> Client {
    ORIGIN.try_with(|origin| origin.client).unwrap_or(DETACHED)
}

/// Runs a file read or a conversion on the blocking pool.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let permit = match WORKERS.take_at_once(client(), 1) {
        Some(permit) => permit,
        None => {
            metrics::counter!("tandem_api_reads_waited_total").increment(1);
            WORKERS.take(client(), 1).await?
        }
    };
    spawn(permit, Priority::Normal, work).await
}

/// How work competes for the CPU.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Priority {
    Normal,
    /// Calls go first. The work must not hold a lock for long, or start threads, which would inherit this.
    Low,
}

/// Runs blocking work with a permit of `pool`.
pub(crate) async fn run<T: Send + 'static>(
    pool: &Shares,
    priority: Priority,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    spawn(pool.take(client(), 1).await?, priority, work).await
}

async fn spawn<T: Send + 'static>(
    permit: Permit,
    priority: Priority,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let (origin, (sender, result)) = (ORIGIN.try_with(Origin::clone).ok(), oneshot::channel());
    start(
        priority,
        Box::new(move || {
            let _held = (permit, origin);
            drop(sender.send(work()));
        }),
    )?;
    result.await.map_err(|_| Problem::internal())
}

fn start(priority: Priority, job: Box<dyn FnOnce() + Send>) -> Result<(), Problem> {
    match priority {
        Priority::Normal => drop(tokio::task::spawn_blocking(job)),
        // A thread of its own, because an unprivileged thread cannot get its priority back.
        Priority::Low => {
            let thread = std::thread::Builder::new().name("api-search".to_owned()).spawn(|| {
                // On Linux this affects only the calling thread.
                let _ = rustix::process::setpriority_process(None, LOW_NICE);
                job();
            });
            thread.map_err(|_| Problem::unavailable("the node cannot start a thread; try again shortly"))?;
        }
    }
    Ok(())
}
