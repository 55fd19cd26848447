//! Makes every authenticated write honour `Idempotency-Key`.
//!
//! Most handlers propose their command with the key, and `apply` runs it once. Others act outside the state machine:
//! they issue a join token, transfer leadership or control a call, and take a cluster-wide lock with [`Exclusive`].
//! [`middleware`] stores each successful response under the key, and gives it to each repetition without running the
//! handler again.
//!
//! A response may hold a secret, such as a join token, and the state goes into backups. Its body is therefore encrypted
//! with a key from the request's bearer token, of which the cluster has only a hash.
//!
//! Only a handler's extractor reads the body, after it has checked the rights. It then calls [`admit`].

mod stored;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tandem_cluster::MessageKey;
use tandem_state::command::IdempotencyKey;
use tandem_state::nodes::{CachedOutcome, legacy};
use tandem_state::outcome::StoredResponse;
use tandem_state::{Command, Principal, Refusal, Reply};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::api::Api;
use crate::change::internal_key;
use crate::freshness::catch_up;
use crate::problem::Problem;
use crate::session::bearer;
use crate::token;

/// How often a request looks whether another node has released its key.
const LOCK_POLL: Duration = Duration::from_millis(20);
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
struct Attempt {
    row: Row,
    cipher: MessageKey,
    /// The outcome that the key already has.
    earlier: OnceLock<CachedOutcome>,
    /// The key with the request's hash, once [`admit`] has accepted it.
    key: OnceLock<IdempotencyKey>,
    /// The lock that the request may hold.
    lock: OnceLock<IdempotencyKey>,
    is_repeatable: AtomicBool,
}

impl Attempt {
    fn outcome_now(&self, api: &Api) -> Option<CachedOutcome> {
        api.cluster.view().nodes.idempotency().get(&self.row).cloned()
    }

    /// Looks for an earlier request's outcome, and returns whether there is one.
    fn find_earlier(&self, api: &Api) -> bool {
        self.outcome_now(api).is_some_and(|earlier| self.earlier.set(earlier).is_ok())
            || self.earlier.get().is_some()
    }

    /// The response that takes the place of the handler's. A command's handler can run again for another token of the
    /// same user, which cannot decrypt the first response.
    fn first_response(&self) -> Option<&StoredResponse> {
        match self.earlier.get()? {
            CachedOutcome { outcome: Ok(Reply::Response(first)), .. } => Some(first),
            earlier => earlier.response.as_ref().filter(|first| stored::is_readable(&self.cipher, first)),
        }
    }
}

/// The extractor of a handler that acts outside the state machine. It waits until no other node handles the key.
pub struct Exclusive;

impl FromRequestParts<Api> for Exclusive {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let Some(attempt) = parts.extensions.get::<Arc<Attempt>>().cloned() else { return Ok(Exclusive) };
        // Without a quorum, the handler decides whether it can act.
        if legacy::predates_stored_responses(&api.cluster.view()) || !api.cluster.has_quorum() {
            return Ok(Exclusive);
        }
        let (principal, key) = &attempt.row;
        let holder = token::hash(&token::random_id().map_err(|_| Problem::internal())?);
        let name = internal_key(&format!("lock {}", token::hex(&token::hash(key))));
        let (row, lock) =
            ((principal.clone(), name.key.clone()), IdempotencyKey { body_hash: holder, ..name });
        while !attempt.find_earlier(api) {
            if api.cluster.view().nodes.idempotency().contains_key(&row) {
                tokio::time::sleep(LOCK_POLL).await;
                continue;
            }
            let lock = attempt.lock.get_or_init(|| lock.clone()).clone();
            let taken = api
                .cluster
                .propose(principal.clone(), Some(lock), Command::LockKey { is_held: true })
                .await?;
            if taken.outcome != Err(Refusal::KeyReused) {
                taken.outcome?;
                // The previous holder has stored its response before it released the lock.
                attempt.find_earlier(api);
                break;
            }
        }
        Ok(Exclusive)
    }
}

/// The extractor of a handler that runs again for a repetition, because it only reads or tests, or because it shows a
/// secret only once. Its response is not stored.
pub struct Repeatable;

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
pub fn admit(parts: &Parts, key: IdempotencyKey) -> Result<IdempotencyKey, Problem> {
    let Some(attempt) = parts.extensions.get::<Arc<Attempt>>() else { return Ok(key) };
    if attempt.earlier.get().is_some_and(|earlier| earlier.body_hash != key.body_hash) {
        return Err(Problem::key_reused());
    }
    let _ = attempt.key.set(key.clone());
    // The middleware replaces this error with the response.
    if attempt.first_response().is_some() { Err(Problem::internal()) } else { Ok(key) }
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
    let allowed = crate::router::time_allowed(&api.limits, &request);
    let turn = running.turn(row).await;
    // A client repeats a request when it has given up on it, so the response must be stored after a disconnect too.
    let task = tokio::spawn(async move {
        let response = timeout(allowed, handle(&api, turn.1.clone(), cipher, request, next)).await;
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

async fn handle(api: &Api, row: Row, cipher: MessageKey, request: Request, next: Next) -> Response {
    // The first request may have gone to another node.
    let _ = timeout(CATCH_UP_WAIT, catch_up(api)).await;
    let (earlier, key, lock, is_repeatable) = Default::default();
    let attempt = Arc::new(Attempt { row, cipher, earlier, key, lock, is_repeatable });
    attempt.find_earlier(api);
    let response = respond(api, &attempt, request, next).await;
    if let Some(lock) = attempt.lock.get().cloned() {
        let (cluster, principal) = (api.cluster.clone(), attempt.row.0.clone());
        // If this fails, the lock expires.
        tokio::spawn(async move {
            cluster.propose(principal, Some(lock), Command::LockKey { is_held: false }).await
        });
    }
    response
}

async fn respond(api: &Api, attempt: &Arc<Attempt>, mut request: Request, next: Next) -> Response {
    request.extensions_mut().insert(Arc::clone(attempt));
    let is_dry_run =
        request.uri().query().is_some_and(|query| query.split('&').any(|one| one == "dry_run=true"));
    let is_delete = request.method() == Method::DELETE;
    let response = next.run(request).await;
    let Some(key) = attempt.key.get() else { return response };
    if let Some(first) = attempt.first_response() {
        return stored::replay(api, &attempt.cipher, first);
    }
    let has_succeeded = attempt.earlier.get().is_some_and(|earlier| earlier.outcome.is_ok());
    if has_succeeded && is_delete && response.status() == StatusCode::NOT_FOUND {
        // The handler misses what the first request has deleted.
        return stored::replay(api, &attempt.cipher, &stored::no_content());
    }
    let leaves_no_trace = is_dry_run || attempt.is_repeatable.load(Ordering::Relaxed);
    if leaves_no_trace
        || !response.status().is_success()
        || legacy::predates_stored_responses(&api.cluster.view())
    {
        return response;
    }
    store(api, attempt, key.clone(), response).await
}

/// Stores a response, and returns it. If another node has stored one first, returns that.
async fn store(api: &Api, attempt: &Attempt, key: IdempotencyKey, response: Response) -> Response {
    let (response, own) = stored::capture(&attempt.cipher, response).await;
    // If the response cannot be kept, a command's handler can run again, but an action's repetition gets no body.
    let Some(own) = own.or_else(|| attempt.outcome_now(api).is_none().then(stored::no_content)) else {
        return response;
    };
    let committed =
        api.cluster.propose(attempt.row.0.clone(), Some(key), Command::StoreResponse(own.clone())).await;
    match committed.map(|committed| committed.outcome) {
        Ok(Ok(Reply::Response(first))) if first != own && stored::is_readable(&attempt.cipher, &first) => {
            stored::replay(api, &attempt.cipher, &first)
        }
        // The request has succeeded, whether or not its response is stored.
        Ok(_) | Err(_) => response,
    }
}
