//! Runs blocking work off the threads that serve connections and calls, within the share of the request's client.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, LazyLock};

use crate::problem::Problem;
use crate::shares::{Client, Permit, Shares, Sizes};

/// The request that a task serves.
#[derive(Clone)]
struct Origin {
    client: Client,
    /// Blocking work keeps the body's memory reserved, because a timeout of the request does not stop it.
    _memory: Option<Arc<Permit>>,
}

/// The origin of work that outlives its handler, such as an event stream.
const DETACHED: Origin = Origin { client: Client::Host(IpAddr::V4(Ipv4Addr::UNSPECIFIED)), _memory: None };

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
    ORIGIN.try_with(|origin| origin.client).unwrap_or(DETACHED.client)
}

/// Runs a file read or a conversion on the blocking pool.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let origin = ORIGIN.try_with(Origin::clone).unwrap_or(DETACHED);
    let permit = worker(origin.client).await?;
    let done = tokio::task::spawn_blocking(move || {
        let _held = (permit, origin);
        work()
    });
    done.await.map_err(|_| Problem::internal())
}

async fn worker(client: Client) -> Result<Permit, Problem> {
    if let Some(permit) = WORKERS.take_at_once(client, 1) {
        return Ok(permit);
    }
    metrics::counter!("tandem_api_reads_waited_total").increment(1);
    WORKERS.take(client, 1).await
}
