//! Classifies the suppliers' failures, and words them for customers.

use reqwest::{RequestBuilder, StatusCode};
use serde_json::Value;

use crate::http::{self, Response, TaskError};
use crate::wire::{items, text};

pub const UNAVAILABLE: &str = "the carrier could not deliver the number; choose another one";
pub(super) const BAD_ADDRESS: &str = "the carrier does not accept the address; correct it and order again";
pub(super) const BAD_ANSWERS: &str = "the carrier does not accept the regulatory information";
pub const UNREACHABLE: &str = "the carrier could not be reached; try again later";

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Debug)]
pub enum Error {
    /// The supplier definitely refused the request, with this explanation.
    Refused(StatusCode, String),
    /// The order cannot succeed, for this reason, which the customer sees.
    Declined(&'static str),
    /// The outcome is unknown, or the provider's account needs attention.
    Retry(TaskError),
}

impl From<TaskError> for Error {
    fn from(error: TaskError) -> Error {
        Error::Retry(error)
    }
}

impl From<Error> for TaskError {
    fn from(error: Error) -> TaskError {
        match error {
            Error::Refused(status, why) => format!("the supplier responded with {status}: {why}").into(),
            Error::Declined(why) => why.into(),
            Error::Retry(error) => error,
        }
    }
}

/// Ways to handle a supplier's refusal.
pub trait Refusals<T> {
    /// Logs a refusal, and continues without the result.
    fn unless_refused(self, step: &str) -> Result<Option<T>>;

    /// Continues without the result after 404.
    fn unless_missing(self) -> Result<Option<T>>;

    /// Logs a refusal, and fails the order. The supplier's text can concern the provider's account, so the customer
    /// gets `reason` instead.
    fn or_decline(self, reason: &'static str) -> Result<T>;
}

impl<T> Refusals<T> for Result<T> {
    fn unless_refused(self, step: &str) -> Result<Option<T>> {
        if let Err(Error::Refused(status, why)) = &self {
            tracing::warn!(%status, why, step, "a number supplier refused a request");
            return Ok(None);
        }
        self.map(Some)
    }

    fn unless_missing(self) -> Result<Option<T>> {
        match self {
            Err(Error::Refused(StatusCode::NOT_FOUND, _)) => Ok(None),
            other => other.map(Some),
        }
    }

    fn or_decline(self, reason: &'static str) -> Result<T> {
        self.unless_refused("order")?.ok_or(Error::Declined(reason))
    }
}

/// Sends a request, and returns the body of a successful response.
pub(super) async fn exchange(request: RequestBuilder) -> Result<Value> {
    classify(http::send(request).await?)
}

fn classify(Response { status, body }: Response) -> Result<Value> {
    if status.is_success() {
        return Ok(body);
    }
    let refusal = Error::Refused(status, explanation(&body));
    // Wrong credentials and an empty account are the provider's to repair, and say nothing about the number.
    Err(if matches!(status.as_u16(), 401..=403) { Error::Retry(refusal.into()) } else { refusal })
}

/// Reads Telnyx's `errors` or Twilio's `message`.
fn explanation(body: &Value) -> String {
    let details = items(body, "/errors").iter().map(|one| match text(one, "/detail") {
        "" => text(one, "/title"),
        detail => detail,
    });
    let parts: Vec<&str> = details.chain([text(body, "/message")]).filter(|part| !part.is_empty()).collect();
    if parts.is_empty() { "no reason was given".to_owned() } else { parts.join("; ") }
}

/// The error for a successful response that lacks a field.
pub(super) fn malformed(pointer: &str) -> Error {
    Error::Retry(format!("the supplier's response lacks {pointer}; check the supplier's url").into())
}

/// A text that a response must have.
pub(super) fn required(body: &Value, pointer: &str) -> Result<String> {
    Some(text(body, pointer))
        .filter(|found| !found.is_empty())
        .map(str::to_owned)
        .ok_or_else(|| malformed(pointer))
}

/// A list that a response must have. A missing list must not pass for an empty one.
pub(super) fn required_list(body: &Value, pointer: &str) -> Result<Vec<Value>> {
    body.pointer(pointer).and_then(Value::as_array).cloned().ok_or_else(|| malformed(pointer))
}

/// Replaces each word that names a supplier, including its URLs and e-mail addresses.
pub(super) fn anonymous(text: &str) -> String {
    let replace = |piece: &str| {
        let word = piece.trim_end_matches(|c: char| c.is_whitespace() || ".,;:!?".contains(c));
        let is_name = ["telnyx", "twilio"].iter().any(|name| word.to_ascii_lowercase().contains(name));
        if is_name { piece.replacen(word, "[carrier]", 1) } else { piece.to_owned() }
    };
    text.split_inclusive(char::is_whitespace).map(replace).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn classified(status: u16, body: Value) -> Result<Value> {
        classify(Response { status: StatusCode::from_u16(status).unwrap(), body })
    }

    #[test]
    fn a_problem_with_the_providers_account_does_not_fail_an_order() {
        for status in [401, 402, 403] {
            let result = classified(status, json!({"message": "Authenticate"})).or_decline(UNAVAILABLE);
            assert!(matches!(result, Err(Error::Retry(error)) if error.why.ends_with("Authenticate")));
        }
    }

    #[test]
    fn a_refusal_keeps_the_suppliers_explanation() {
        let body =
            json!({"errors": [{"title": "Invalid", "detail": "Not available"}, {"title": "Too late"}]});
        assert!(
            matches!(classified(422, body), Err(Error::Refused(_, why)) if why == "Not available; Too late")
        );
        assert!(matches!(classified(404, Value::Null).unless_missing(), Ok(None)));
        assert!(classified(422, Value::Null).unless_missing().is_err());
    }

    #[test]
    fn texts_for_customers_do_not_name_the_supplier() {
        let text = "Telnyx needs a bill.\nSee https://www.twilio.com/docs, please.";
        assert_eq!(anonymous(text), "[carrier] needs a bill.\nSee [carrier], please.");
    }
}
