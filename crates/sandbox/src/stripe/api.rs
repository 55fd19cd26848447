//! The `/v1` routes: authentication, idempotency keys and dispatch.

use axum::Json;
use axum::extract::{Path, RawQuery, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};

use super::account::{Account, Answer, Error, text};
use super::{Shared, form};
use crate::lock;

/// The first request with an idempotency key, and its answer.
pub(super) struct Replay {
    request: (String, Value),
    answer: Answer,
}

pub(super) async fn handle(
    State(account): State<Shared>,
    Path(path): Path<String>,
    RawQuery(query): RawQuery,
    method: Method,
    headers: HeaderMap,
    body: String,
) -> Response {
    let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    if !header("authorization").starts_with("Bearer sk_test_") {
        let Error(_, error) = Error::invalid("api_key_invalid", "Invalid API Key provided.");
        return respond(Err(Error(StatusCode::UNAUTHORIZED, error)));
    }
    let mut account = lock(&account);
    match method {
        Method::POST => account.post_once(header("idempotency-key"), (path, form::parse(&body))),
        _ => respond(account.read(&path, &form::parse(&query.unwrap_or_default()))),
    }
}

pub(super) fn respond(answer: Answer) -> Response {
    match answer {
        Ok(object) => Json(object).into_response(),
        Err(Error(status, error)) => (status, Json(json!({"error": error}))).into_response(),
    }
}

impl Replay {
    fn repeat(&self, request: &(String, Value)) -> Response {
        if self.request != *request {
            let message = "A key can only be used with the parameters that it was first used with.";
            let error = json!({"type": "idempotency_error", "message": message});
            return respond(Err(Error(StatusCode::BAD_REQUEST, error)));
        }
        let mut response = respond(self.answer.clone());
        response.headers_mut().insert("idempotent-replayed", HeaderValue::from_static("true"));
        response
    }
}

impl Account {
    fn post_once(&mut self, key: &str, request: (String, Value)) -> Response {
        if key.is_empty() || self.ignores_keys {
            return respond(self.post(&request.0, &request.1));
        }
        if let Some(first) = self.replays.get(key) {
            return first.repeat(&request);
        }
        let mut answer = self.post(&request.0, &request.1);
        if let Some(left) = self.server_errors.checked_sub(1) {
            self.server_errors = left;
            answer = Err(Error(StatusCode::INTERNAL_SERVER_ERROR, json!({"type": "api_error"})));
        }
        self.replays.insert(key.to_owned(), Replay { request, answer: answer.clone() });
        respond(answer)
    }

    fn post(&mut self, path: &str, form: &Value) -> Answer {
        match path.split('/').collect::<Vec<_>>().as_slice() {
            ["customers"] => self.create_customer(form),
            ["checkout", "sessions"] => self.create_session(form),
            ["checkout", "sessions", id, "expire"] => self.expire_session(id),
            ["payment_intents"] => self.create_intent(form),
            ["payment_intents", id, "confirm"] => self.confirm_intent(id, form),
            ["payment_methods", id, "detach"] => self.detach_card(id),
            ["refunds"] => self.create_refund(form),
            _ => Err(Error::missing(path)),
        }
    }

    fn read(&self, path: &str, query: &Value) -> Answer {
        let kind = |plural: &str| plural.trim_end_matches('s').replace('/', ".");
        match path.rsplit_once('/') {
            Some((plural, id)) if plural != "checkout" => self.get(&kind(plural), id),
            _ => {
                let data = self.list(&kind(path), text(query, "/payment_intent"));
                Ok(json!({"object": "list", "data": data, "has_more": false}))
            }
        }
    }
}
