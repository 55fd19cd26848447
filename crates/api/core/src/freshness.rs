//! Read consistency. `at_least=N` waits for a Raft log position, and `consistent=true` gets a read index from the
//! quorum. A request with an unknown token is checked again after this node has caught up.

use std::sync::Arc;
use std::time::Duration;

use axum::http::request::Parts;
use serde::Deserialize;
use tandem_state::commerce::Payment;
use tandem_state::{State, TenantId};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep, timeout};
use utoipa::IntoParams;

use crate::api::Api;
use crate::problem::Problem;
use crate::query::parse;

/// Query parameters that select the read consistency.
#[derive(Debug, Clone, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ReadConsistency {
    /// Wait until the node has applied this Raft log position. Pass the `X-Tandem-Applied` header of an earlier
    /// response to read your own writes at any node.
    #[param(value_type = Option<u64>)]
    at_least: Option<String>,
    /// If `true`, the response reflects every write that any node acknowledged before this request. Requires a quorum.
    #[param(value_type = Option<bool>)]
    consistent: Option<String>,
}

impl ReadConsistency {
    /// Parses the request's query string.
    pub fn of(parts: &Parts) -> Result<ReadConsistency, Problem> {
        parse(parts)
    }

    /// Waits until this node's view meets the requested consistency.
    pub async fn wait(&self, api: &Api) -> Result<(), Problem> {
        let at_least = match &self.at_least {
            Some(text) => text
                .parse()
                .map_err(|_| Problem::bad_parameter("at_least", "at_least must be a Raft log position"))?,
            None => 0,
        };
        let confirmed = match self.consistent.as_deref() {
            Some("true") => api.cluster.read_index().await?,
            Some("false") | None => 0,
            Some(_) => return Err(Problem::bad_parameter("consistent", "consistent must be true or false")),
        };
        let position = at_least.max(confirmed);
        let is_applied = api.cluster.view().position >= position
            || api.cluster.wait_applied(position, api.limits.wait_timeout).await;
        if is_applied { Ok(()) } else { Err(Problem::not_applied(position)) }
    }
}

/// Returns a view with every write that any node has acknowledged so far, without the delay of [`ConsistentReads`]. It
/// is for authenticated requests.
pub async fn catch_up(api: &Api) -> Result<Arc<State>, Problem> {
    ReadConsistency { at_least: None, consistent: Some("true".to_owned()) }.wait(api).await?;
    Ok(api.cluster.view())
}

/// Batches consistent reads: concurrent callers share one read index request. Holds the time of the last request, and
/// whether it succeeded.
#[derive(Debug, Default)]
pub(crate) struct ConsistentReads(Mutex<Option<(Instant, bool)>>);

/// Delay before a read index request. A node usually catches up within it, and invalid tokens cost the leader at most
/// one request per delay.
const BATCH_DELAY: Duration = Duration::from_millis(20);
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(1);

impl ConsistentReads {
    /// Returns a view with every write that any node has acknowledged so far. Fails without a quorum.
    pub(crate) async fn view(&self, api: &Api) -> Result<Arc<State>, Problem> {
        let arrived_at = Instant::now();
        let mut last = self.0.lock().await;
        if last.is_none_or(|(requested_at, _)| requested_at < arrived_at) {
            sleep(BATCH_DELAY).await;
            let requested_at = Instant::now();
            let caught_up = async {
                let position = api.cluster.read_index().await.ok()?;
                api.cluster.wait_applied(position, READ_INDEX_TIMEOUT).await.then_some(requested_at)
            };
            let caught_up = timeout(READ_INDEX_TIMEOUT, caught_up).await.ok().flatten();
            // After a failure, record the end time, so that callers that arrived meanwhile fail without another wait.
            *last = Some((caught_up.unwrap_or_else(Instant::now), caught_up.is_some()));
        }
        match *last {
            Some((_, true)) => Ok(api.cluster.view()),
            Some((_, false)) | None => Err(Problem::unavailable(
                "cannot verify the credentials without a quorum; see `tandem cluster status`",
            )),
        }
    }
}

/// The longest time that a response waits for the gateway.
const GATEWAY_WAIT: Duration = Duration::from_secs(10);

pub async fn wait_until(
    api: &Api,
    tenant: TenantId,
    id: u64,
    is_ready: impl Fn(&Payment) -> bool,
) -> Arc<State> {
    let deadline = Instant::now() + GATEWAY_WAIT;
    loop {
        let (view, left) = (api.cluster.view(), deadline.saturating_duration_since(Instant::now()));
        let is_over = left.is_zero() || view.commerce.payment(tenant, id).is_none_or(&is_ready);
        if is_over || !api.cluster.wait_applied(view.position + 1, left).await {
            return view;
        }
    }
}
