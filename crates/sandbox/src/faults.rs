//! The layer in front of all fakes: it logs requests, and makes chosen ones fail, wait or arrive twice.

use std::collections::VecDeque;
use std::net::{Shutdown, TcpStream};
use std::os::fd::AsFd;
use std::sync::{Arc, Mutex};

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::connect_info::Connected;
use axum::extract::{ConnectInfo, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::serve::IncomingStream;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use tokio::net::TcpListener;
use tokio::sync::oneshot;

use crate::lock;

const BODY_BYTES_MAX: usize = 32 * 1024 * 1024;
const LOGGED_BODY_BYTES_MAX: usize = 8 * 1024;
const LOGGED_REQUESTS_MAX: usize = 10_000;

/// A fault for the next requests that match. As JSON for `POST /faults`:
/// `{"method": "POST", "path": "/number_orders", "effect": {"status": 503}, "after": true, "times": 2}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// The HTTP method, or nothing for any method.
    #[serde(default)]
    pub method: String,
    /// A part of the request's path.
    pub path: String,
    pub effect: Effect,
    /// Whether the fake carries the request out before the effect.
    #[serde(default)]
    pub after: bool,
    #[serde(default = "once")]
    pub times: u32,
    /// The `Retry-After` header of an [`Effect::Status`], in seconds.
    #[serde(default)]
    pub retry_after: Option<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    /// Responds with this status.
    Status(u16),
    /// Closes the connection without a response.
    Drop,
    /// Waits for `Sandbox::release` or `POST /faults/release`, and then continues.
    Hold,
    /// Carries the request out twice and gives the second response, like a proxy that retries.
    Repeat,
}

fn once() -> u32 {
    1
}

impl Fault {
    /// A fault that hits one request before the fake sees it.
    pub fn before(method: &str, path: &str, effect: Effect) -> Self {
        Self { method: method.into(), path: path.into(), effect, after: false, times: 1, retry_after: None }
    }

    /// A fault that hits one request after the fake has carried it out.
    pub fn after(method: &str, path: &str, effect: Effect) -> Self {
        Self { after: true, ..Self::before(method, path, effect) }
    }

    pub fn times(self, times: u32) -> Self {
        Self { times, ..self }
    }

    pub fn retry_after(self, seconds: u32) -> Self {
        Self { retry_after: Some(seconds), ..self }
    }

    fn matches(&self, request: &Parts) -> bool {
        let has_method = self.method.is_empty() || self.method.eq_ignore_ascii_case(request.method.as_str());
        self.times > 0 && has_method && request.uri.path().contains(&self.path)
    }

    fn response(&self, status: u16) -> Response {
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = (status, "The sandbox injected this fault.").into_response();
        if let Some(seconds) = self.retry_after {
            response.headers_mut().insert("retry-after", seconds.into());
        }
        response
    }
}

/// A request that a fake has carried out or refused. A request that a fault kept from the fake is not logged.
#[derive(Debug, Clone, Serialize)]
pub struct LoggedRequest {
    pub method: String,
    pub path: String,
    pub query: String,
    /// The start of the body.
    pub body: String,
    /// The status of the fake's response, which a fault may have kept from the client.
    pub status: u16,
}

/// A second handle of a connection's socket, for [`Effect::Drop`].
#[derive(Clone)]
pub(crate) struct Connection(Option<Arc<TcpStream>>);

impl Connected<IncomingStream<'_, TcpListener>> for Connection {
    fn connect_info(stream: IncomingStream<'_, TcpListener>) -> Self {
        Self(stream.io().as_fd().try_clone_to_owned().ok().map(|socket| Arc::new(socket.into())))
    }
}

#[derive(Default)]
pub(crate) struct Faults {
    pending: Mutex<Vec<Fault>>,
    /// Dropping a sender releases its request.
    held: Mutex<Vec<oneshot::Sender<()>>>,
    log: Mutex<VecDeque<LoggedRequest>>,
}

impl Faults {
    /// Puts the layer around the fakes, and adds its control routes.
    pub(crate) fn around(self: Arc<Self>, fakes: Router) -> Router {
        type Shared = State<Arc<Faults>>;
        let add = |State(faults): Shared, Json(fault): Json<Fault>| async move { faults.add(fault) };
        let clear = |State(faults): Shared| async move { Json(faults.clear()) };
        let controls = Router::new()
            .route("/faults", post(add).delete(clear))
            .route("/faults/held", get(|State(faults): Shared| async move { Json(faults.held()) }))
            .route("/faults/release", post(|State(faults): Shared| async move { faults.release() }))
            .route("/requests", get(|State(faults): Shared| async move { Json(faults.requests()) }));
        fakes.layer(from_fn_with_state(self.clone(), intercept)).merge(controls.with_state(self))
    }

    pub(crate) fn add(&self, fault: Fault) {
        lock(&self.pending).push(fault);
    }

    pub(crate) fn clear(&self) -> Vec<Fault> {
        lock(&self.pending).drain(..).filter(|fault| fault.times > 0).collect()
    }

    pub(crate) fn held(&self) -> usize {
        lock(&self.held).len()
    }

    pub(crate) fn release(&self) {
        lock(&self.held).clear();
    }

    pub(crate) fn requests(&self) -> Vec<LoggedRequest> {
        lock(&self.log).iter().cloned().collect()
    }

    fn take(&self, request: &Parts) -> Option<Fault> {
        let mut pending = lock(&self.pending);
        let fault = pending.iter_mut().find(|fault| fault.matches(request))?;
        fault.times -= 1;
        Some(fault.clone())
    }

    async fn hold(&self) {
        let (release, released) = oneshot::channel();
        lock(&self.held).push(release);
        let _ = released.await;
    }

    fn record(&self, request: &Parts, body: &[u8], status: StatusCode) {
        let mut log = lock(&self.log);
        if log.len() == LOGGED_REQUESTS_MAX {
            log.pop_front();
        }
        log.push_back(LoggedRequest {
            method: request.method.to_string(),
            path: request.uri.path().into(),
            query: request.uri.query().unwrap_or_default().into(),
            body: String::from_utf8_lossy(body.get(..LOGGED_BODY_BYTES_MAX).unwrap_or(body)).into(),
            status: status.as_u16(),
        });
    }
}

async fn intercept(State(faults): State<Arc<Faults>>, request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    let Ok(body) = to_bytes(body, BODY_BYTES_MAX).await else {
        return StatusCode::PAYLOAD_TOO_LARGE.into_response();
    };
    // The server cancels a handler whose client is gone. In its own task the request is still carried out.
    let answered = tokio::spawn(Exchange { faults, head, body, next }.answer()).await;
    answered.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

struct Exchange {
    faults: Arc<Faults>,
    head: Parts,
    body: Bytes,
    next: Next,
}

impl Exchange {
    async fn answer(self) -> Response {
        let Some(fault) = self.faults.take(&self.head) else { return self.carry_out().await };
        let is_carried_out = fault.after || fault.effect == Effect::Repeat;
        let first = if is_carried_out { Some(self.carry_out().await) } else { None };
        match fault.effect {
            Effect::Status(status) => fault.response(status),
            Effect::Drop => self.hang_up(),
            Effect::Repeat => self.carry_out().await,
            Effect::Hold => {
                self.faults.hold().await;
                match first {
                    Some(response) => response,
                    None => self.carry_out().await,
                }
            }
        }
    }

    async fn carry_out(&self) -> Response {
        let request = Request::from_parts(self.head.clone(), Body::from(self.body.clone()));
        let response = self.next.clone().run(request).await;
        self.faults.record(&self.head, &self.body, response.status());
        response
    }

    /// Closes the connection, so the returned response reaches nobody.
    fn hang_up(&self) -> Response {
        if let Some(ConnectInfo(Connection(Some(socket)))) =
            self.head.extensions.get::<ConnectInfo<Connection>>()
        {
            let _ = socket.shutdown(Shutdown::Both);
        }
        StatusCode::BAD_GATEWAY.into_response()
    }
}
