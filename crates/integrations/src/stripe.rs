//! Requests to Stripe's API.

use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use tandem_billing::stripe::text;
use tandem_state::config::PaymentGateway;
use tandem_transport::http::{HttpClient, Policy};

use crate::http::{ApiResponse, call_api, send_to_api};
use crate::{ErrorKind, RemoteError, Response};

const PUBLIC_URL: &str = "https://api.stripe.com";
const API_VERSION: &str = "2023-08-16";
/// The most idempotency keys for one operation. Stripe forgets each after a day.
const KEYS_MAX: u32 = 50;

/// The fields of a request, with nested names such as `metadata[key]`.
pub type Form = Vec<(String, String)>;

pub fn form<const N: usize>(fields: [(&str, &str); N]) -> Form {
    fields.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// The object that Stripe returned, or its definite refusal.
pub type Answer = Result<Value, Rejection>;

/// A request that Stripe has refused, and would refuse again.
#[derive(Debug)]
pub struct Rejection {
    status: StatusCode,
    body: Value,
}

impl Rejection {
    pub fn is_not_found(&self) -> bool {
        self.status == StatusCode::NOT_FOUND
    }

    pub fn message(&self) -> &str {
        text(&self.body, "/error/message")
    }

    /// The reason for the customer. Only messages about the card or the amount are meant for customers.
    pub fn for_customer(&self) -> &str {
        let is_about_amount = text(&self.body, "/error/code").starts_with("amount_too_");
        match is_about_amount || text(&self.body, "/error/type") == "card_error" {
            true => self.message(),
            false => "The payment gateway refused the request. Contact your provider.",
        }
    }
}

impl From<Rejection> for RemoteError {
    fn from(rejection: Rejection) -> RemoteError {
        let text = format!("the gateway responded with {}: {}", rejection.status, rejection.message());
        RemoteError::of_status(rejection.status.as_u16(), text).with_kind(ErrorKind::Rejected)
    }
}

/// A client for one gateway.
pub struct Stripe(pub PaymentGateway, pub HttpClient);

impl Stripe {
    fn request(&self, method: Method, path: &str) -> Result<RequestBuilder, RemoteError> {
        let base = if self.0.url.is_empty() { PUBLIC_URL } else { self.0.url.trim_end_matches('/') };
        let request = self.1.request(
            Policy::Provider,
            method,
            &format!("{}/v1/{path}", base.trim_end_matches("/v1")),
        )?;
        Ok(request.bearer_auth(&self.0.secret_key.0).header("stripe-version", API_VERSION))
    }

    pub async fn get(&self, path: &str) -> Result<Answer, RemoteError> {
        answer(call_api(self.request(Method::GET, path)?).await?)
    }

    /// The refunds or disputes of a PaymentIntent. A server that does not have the list has none.
    pub async fn list(&self, kind: &str, intent: &str) -> Result<Vec<Value>, RemoteError> {
        let request = self.request(Method::GET, kind)?.query(&[("payment_intent", intent), ("limit", "100")]);
        let list = match answer(call_api(request).await?)? {
            Err(rejection) if rejection.is_not_found() => Value::Null,
            other => other?,
        };
        let all = list.get("data").and_then(Value::as_array).into_iter().flatten();
        Ok(all.filter(|one| text(one, "/payment_intent") == intent).rev().cloned().collect())
    }

    /// Sends a request without an idempotency key, for an action that the object's state allows only once.
    pub async fn act(&self, path: &str, form: &Form) -> Result<Answer, RemoteError> {
        answer(call_api(self.request(Method::POST, path)?.form(form)).await?)
    }

    /// Creates an object under an idempotency key.
    ///
    /// Stripe replays a server error for as long as it remembers the key, and refuses changed parameters. Such a key is
    /// spent, and the next one in a fixed sequence is tried, so every leader arrives at the same one. The caller must
    /// therefore have looked the object up, unless an unused duplicate is harmless.
    pub async fn create(&self, path: &str, key: &str, form: &Form) -> Result<Answer, RemoteError> {
        for attempt in 0..KEYS_MAX {
            let request =
                self.request(Method::POST, path)?.header("idempotency-key", format!("{key}-{attempt}"));
            let sent = send_to_api(request.form(form)).await?;
            if is_replayed_error(&sent) {
                continue;
            }
            let response = ApiResponse::of(&sent)?;
            if response.status != StatusCode::BAD_REQUEST
                || text(&response.body, "/error/type") != "idempotency_error"
            {
                return answer(response);
            }
        }
        Err(unknown("the gateway has answered every attempt with a server error"))
    }
}

fn unknown(text: &str) -> RemoteError {
    RemoteError::new(ErrorKind::OutcomeUnknown, text)
}

fn is_replayed_error(response: &Response) -> bool {
    response.status.is_server_error() && response.headers.contains_key("idempotent-replayed")
}

fn answer(ApiResponse { status, body }: ApiResponse) -> Result<Answer, RemoteError> {
    match status.as_u16() {
        200..=299 if body.is_object() => Ok(Ok(body)),
        200..=299 => Err(unknown("the response is not a JSON object; check the gateway's url")),
        // Stripe's message quotes a part of the key.
        401 | 403 => Err(format!("the gateway responded with {status}; check its secret_key").into()),
        409 => Err(unknown("the gateway is still working on an earlier request")),
        _ => Ok(Err(Rejection { status, body })),
    }
}
