//! The HTTP client for the systems that an operator configures: suppliers, gateways and redirect services.

use std::sync::LazyLock;
use std::time::Duration;

use reqwest::redirect::{Action, Attempt, Policy};
use reqwest::{Client, Method, RequestBuilder, StatusCode};
use serde_json::Value;

/// The limit for a whole exchange.
const TIMEOUT: Duration = Duration::from_secs(20);
const BODY_BYTES_MAX: usize = 8 * 1024 * 1024;
const REDIRECTS_MAX: usize = 3;

static CLIENT: LazyLock<Result<Client, String>> = LazyLock::new(|| {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let builder = || Client::builder().no_proxy().redirect(Policy::custom(follow)).timeout(TIMEOUT);
    // A host without CA certificates can still use plain HTTP.
    builder().build().or_else(|_| builder().tls_certs_only([]).build()).map_err(|error| error.to_string())
});

/// Follows only redirects that keep the method and the body, and only within the origin, which gets the credentials.
fn follow(attempt: Attempt<'_>) -> Action {
    let keeps_method = matches!(attempt.status().as_u16(), 307 | 308);
    let is_same_origin = attempt.previous().iter().all(|earlier| earlier.origin() == attempt.url().origin());
    if keeps_method && is_same_origin && attempt.previous().len() <= REDIRECTS_MAX {
        attempt.follow()
    } else {
        attempt.stop()
    }
}

/// The failure of a run. The task is tried again after a back-off.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TaskError {
    /// The cause, for the provider's staff. It contains no secret.
    pub why: String,
    /// The least wait that the other system has asked for.
    pub retry_after: Duration,
}

impl From<String> for TaskError {
    fn from(why: String) -> TaskError {
        TaskError { why, retry_after: Duration::ZERO }
    }
}

impl From<&str> for TaskError {
    fn from(why: &str) -> TaskError {
        why.to_owned().into()
    }
}

/// A response whose request was either carried out or definitely refused.
#[derive(Debug, Clone)]
pub(crate) struct Response {
    pub(crate) status: StatusCode,
    /// `Null` if the body is empty or not JSON.
    pub(crate) body: Value,
}

/// Starts a request.
pub(crate) fn request(method: Method, url: &str) -> Result<RequestBuilder, TaskError> {
    Ok(CLIENT.as_ref().map_err(Clone::clone)?.request(method, url))
}

/// Sends a request. An error means that the outcome is unknown or that the request should be repeated: a network
/// failure, a timeout, a redirect, 408, 429 or a server error.
pub(crate) async fn send(request: RequestBuilder) -> Result<Response, TaskError> {
    receive(request.send().await).await
}

/// The second half of [`send`], for a caller that looks at the headers first.
pub(crate) async fn receive(sent: reqwest::Result<reqwest::Response>) -> Result<Response, TaskError> {
    let mut response = sent.map_err(describe)?;
    let status = response.status();
    if status.is_server_error() || status.is_redirection() || matches!(status.as_u16(), 408 | 429) {
        let seconds = |name| response.headers().get(name)?.to_str().ok()?.parse().ok();
        let wait = seconds("retry-after").or_else(|| seconds("x-ratelimit-reset").filter(|_| status == 429));
        let retry_after = Duration::from_secs(wait.unwrap_or(0));
        return Err(TaskError { why: format!("the server responded with {status}"), retry_after });
    }
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(describe)? {
        bytes.extend_from_slice(&chunk);
        if bytes.len() > BODY_BYTES_MAX {
            return Err(format!("the response is larger than {BODY_BYTES_MAX} bytes").into());
        }
    }
    Ok(Response { status, body: serde_json::from_slice(&bytes).unwrap_or_default() })
}

/// Leaves out the URL, whose query can hold a token.
fn describe(error: reqwest::Error) -> TaskError {
    let error = error.without_url();
    let cause = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source()).last();
    match cause.filter(|_| !error.is_timeout()) {
        Some(cause) => format!("the request failed: {cause}").into(),
        None => "the server did not respond in time".into(),
    }
}
