//! Makes every authenticated write honour `Idempotency-Key`.
//!
//! Most handlers propose their command with the key, and `apply` runs it once. Others act outside the state machine:
//! they issue a join token, transfer leadership or control a call. [`middleware`] stores their successful response
//! under the key, and gives it to each repetition without running the handler again.
//!
//! A response may hold a secret, such as a join token, and the state goes into backups. Its body is therefore encrypted
//! with a key from the request's bearer token, of which the cluster has only a hash.
//!
//! Only a handler's extractor reads the body, after it has checked the rights. It then calls [`admit`].

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tandem_cluster::MessageKey;
use tandem_state::command::IdempotencyKey;
use tandem_state::nodes::CachedOutcome;
use tandem_state::outcome::StoredResponse;
use tandem_state::{Command, Principal, Reply};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::api::Api;
use crate::freshness::catch_up;
use crate::problem::Problem;
use crate::response::APPLIED;
use crate::session::bearer;
use crate::token;

/// The state machine version that has `Command::StoreResponse`.
const STORES_SINCE: u16 = 5;
/// The longest body that is stored. Encrypted and in base 64, it fits [`StoredResponse::BYTES_MAX`].
const BODY_BYTES_MAX: usize = 2_048;
/// Without a quorum, the request goes on after this time, and its handler decides whether it needs one.
const CATCH_UP_WAIT: Duration = Duration::from_secs(1);

/// A key, and who sent it.
type Row = (Principal, String);

/// The keys of the requests that this node is handling. Each has a task, and connections are limited.
#[derive(Clone, Default)]
pub(crate) struct Running(Arc<watch::Sender<BTreeSet<Row>>>);

/// The right to handle a key's request at this node.
struct Turn(Running, Row);

impl Running {
    /// Waits until an earlier request with this key has ended.
    async fn turn(self, row: Row) -> Turn {
        let mut changes = self.0.subscribe();
        while !self.0.send_if_modified(|rows| rows.insert(row.clone())) {
            let _ = changes.changed().await;
        }
        Turn(self, row)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.0.0.send_modify(|rows| {
            rows.remove(&self.1);
        });
    }
}

/// The state that the middleware shares with a request's extractors.
#[derive(Default)]
struct Attempt {
    /// The outcome that the key already has.
    earlier: Option<CachedOutcome>,
    /// The key with the request's hash, once [`admit`] has accepted it.
    key: OnceLock<IdempotencyKey>,
    is_repeatable: AtomicBool,
}

/// The extractor of a handler that may run again for a repetition, because it only reads or tests. Its response is not
/// stored, and uses none of the limited keys.
pub(crate) struct Repeatable;

impl FromRequestParts<Api> for Repeatable {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &Api) -> Result<Self, Infallible> {
        if let Some(attempt) = parts.extensions.get::<Arc<Attempt>>() {
            attempt.is_repeatable.store(true, Ordering::Relaxed);
        }
        Ok(Repeatable)
    }
}

/// Lets a request reach its handler, unless its key belongs to another request or has a stored response.
pub(crate) fn admit(parts: &Parts, key: IdempotencyKey) -> Result<IdempotencyKey, Problem> {
    let Some(attempt) = parts.extensions.get::<Arc<Attempt>>() else { return Ok(key) };
    if attempt.earlier.as_ref().is_some_and(|earlier| earlier.body_hash != key.body_hash) {
        return Err(Problem::key_reused());
    }
    let _ = attempt.key.set(key.clone());
    match &attempt.earlier {
        // The middleware replaces this error with the response.
        Some(CachedOutcome { outcome: Ok(Reply::Response(_)), .. }) => Err(Problem::internal()),
        Some(_) | None => Ok(key),
    }
}

pub(crate) async fn middleware(
    State((api, running)): State<(Api, Running)>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, body) = request.into_parts();
    let row = row_of(&api, &parts).await;
    let request = Request::from_parts(parts, body);
    let Some((row, cipher)) = row else { return next.run(request).await };
    let turn = running.turn(row).await;
    // A client repeats a request when it has given up on it, so the response must be stored after a disconnect too.
    let task = tokio::spawn(async move {
        let response =
            timeout(api.limits.request_timeout, handle(&api, &turn.1, &cipher, request, next)).await;
        drop(turn);
        response
    });
    match task.await {
        Ok(Ok(response)) => response,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        Ok(Err(_)) | Err(_) => {
            Problem::timeout("the request timed out; a change may still be applied").into_response()
        }
    }
}

/// The row of a write that has a key and a valid token, and the cipher for its response.
async fn row_of(api: &Api, parts: &Parts) -> Option<(Row, MessageKey)> {
    let key = parts.headers.get("idempotency-key").filter(|_| !parts.method.is_safe())?.to_str().ok()?;
    let secret = bearer(parts).ok()?;
    let mut view = api.cluster.view();
    if token::find(&view, secret).is_none() {
        view = api.consistent_view().await.ok()?;
    }
    let (_, token) = token::find(&view, secret)?;
    let name = if token.user.is_empty() { &token.id } else { &token.user };
    Some((
        (Principal::Token(name.clone()), key.to_owned()),
        MessageKey::derive(secret.as_bytes(), "stored responses"),
    ))
}

async fn handle(api: &Api, row: &Row, cipher: &MessageKey, mut request: Request, next: Next) -> Response {
    // The first request may have gone to another node.
    let _ = timeout(CATCH_UP_WAIT, catch_up(api)).await;
    let outcome_now = || api.cluster.view().nodes.idempotency().get(row).cloned();
    let attempt = Arc::new(Attempt { earlier: outcome_now(), ..Attempt::default() });
    request.extensions_mut().insert(Arc::clone(&attempt));
    let is_dry_run =
        request.uri().query().is_some_and(|query| query.split('&').any(|one| one == "dry_run=true"));
    let is_delete = request.method() == Method::DELETE;
    let response = next.run(request).await;
    let Some(key) = attempt.key.get() else { return response };
    let leaves_no_trace = is_dry_run || attempt.is_repeatable.load(Ordering::Relaxed);
    match attempt.earlier.as_ref().map(|earlier| &earlier.outcome) {
        Some(Ok(Reply::Response(stored))) => replay(api, cipher, stored),
        // The handler misses what the first request has deleted.
        Some(Ok(_)) if is_delete && response.status() == StatusCode::NOT_FOUND => {
            replay(api, cipher, &no_content())
        }
        None if response.status().is_success() && !leaves_no_trace && outcome_now().is_none() => {
            store(api, cipher, row.0.clone(), key.clone(), response).await
        }
        Some(_) | None => response,
    }
}

/// Stores a response, and returns it. If another node has stored one first, returns that.
async fn store(
    api: &Api,
    cipher: &MessageKey,
    principal: Principal,
    key: IdempotencyKey,
    response: Response,
) -> Response {
    if api.cluster.view().apply_version < STORES_SINCE {
        return response;
    }
    let (parts, mut body) = response.into_parts();
    let is_json = parts.headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    let bytes = body.size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    // If the body cannot be kept, a repetition gets none.
    let mut own = no_content();
    if bytes.is_some_and(|bytes| bytes == 0 || (is_json && bytes <= BODY_BYTES_MAX)) {
        let bytes = to_bytes(body, BODY_BYTES_MAX).await.unwrap_or_default();
        if bytes.is_empty() {
            own.status = parts.status.as_u16();
        } else if let Ok(encrypted) = cipher.encrypt(&bytes) {
            own = StoredResponse { status: parts.status.as_u16(), body: STANDARD.encode(encrypted) };
        }
        body = Body::from(bytes);
    }
    let committed = api.cluster.propose(principal, Some(key), Command::StoreResponse(own.clone())).await;
    match committed.map(|committed| committed.outcome) {
        Ok(Ok(Reply::Response(first))) if first != own => replay(api, cipher, &first),
        // The action has succeeded, whether or not its response is stored.
        Ok(_) | Err(_) => Response::from_parts(parts, body),
    }
}

fn no_content() -> StoredResponse {
    StoredResponse { status: StatusCode::NO_CONTENT.as_u16(), body: String::new() }
}

fn replay(api: &Api, cipher: &MessageKey, stored: &StoredResponse) -> Response {
    let body = match stored.body.is_empty() {
        true => Some(Vec::new()),
        false => STANDARD.decode(&stored.body).ok().and_then(|encrypted| cipher.decrypt(&encrypted)),
    };
    let Some(body) = body else {
        let detail =
            "this request has already succeeded, and only the token that sent it can get its response again";
        return Problem::conflict(detail).into_response();
    };
    let status = StatusCode::from_u16(stored.status).unwrap_or(StatusCode::OK);
    let json =
        (!body.is_empty()).then(|| [(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    (status, [(APPLIED, api.cluster.applied().to_string())], json, Body::from(body)).into_response()
}
