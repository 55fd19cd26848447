//! The `/control` routes, which stand for Stripe's dashboard, the customer's bank and an unreliable network.

use axum::extract::{Path, State};
use axum::response::Response;
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};

use super::Shared;
use super::account::{Account, Answer, Error, number, text};
use super::api::respond;
use super::webhooks::{Endpoint, client, send_events};
use crate::lock;

pub(super) fn routes() -> Router<Shared> {
    Router::new()
        .route("/control/endpoints", post(register))
        .route("/control/events", get(count_events))
        .route("/control/{action}", post(control))
}

async fn register(State(account): State<Shared>, Json(endpoint): Json<Endpoint>) -> Response {
    respond(add_endpoint(&account, endpoint))
}

fn add_endpoint(account: &Shared, endpoint: Endpoint) -> Answer {
    if !endpoint.is_local() {
        return Err(Error::invalid("url_invalid", "The sandbox sends events only to loopback addresses."));
    }
    let client = client().map_err(|error| Error::invalid("client_unavailable", &error.to_string()))?;
    if lock(account).webhooks.register(endpoint) {
        tokio::spawn(send_events(account.clone(), client));
    }
    Ok(json!({}))
}

async fn count_events(State(account): State<Shared>) -> Json<Value> {
    Json(json!({"undelivered": lock(&account).webhooks.undelivered()}))
}

async fn control(
    State(account): State<Shared>,
    Path(action): Path<String>,
    Json(body): Json<Value>,
) -> Response {
    respond(lock(&account).control(&action, &body))
}

impl Account {
    fn control(&mut self, action: &str, body: &Value) -> Answer {
        let is_set = |name: &str| body.get(name).and_then(Value::as_bool).unwrap_or_default();
        let times = u8::try_from(number(body, "/times")).unwrap_or(u8::MAX).max(1);
        match action {
            "hold-events" => self.webhooks.is_held = true,
            "release-events" => self.webhooks.release(times.into(), is_set("reversed")),
            "idempotency" => self.ignores_keys = is_set("ignored"),
            "server-errors" => self.server_errors = times.into(),
            "dispute" => return self.open_dispute(text(body, "/payment_intent")),
            "win-dispute" => return self.win_dispute(text(body, "/dispute")),
            "lose-dispute" => return self.lose_dispute(text(body, "/dispute")),
            "fail-refund" => return self.fail_refund(text(body, "/refund")),
            "end-debit" => return self.end_debit(text(body, "/payment_intent"), text(body, "/code")),
            "verify-account" => {
                let intent = text(body, "/setup_intent");
                return self.get("setup_intent", intent).map(|_| self.verify_account(intent));
            }
            "revoke-mandate" => return self.revoke_mandate(text(body, "/mandate")),
            _ => return Err(Error::missing(action)),
        }
        Ok(json!({}))
    }
}
