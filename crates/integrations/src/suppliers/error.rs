//! Classifies the suppliers' failures, and words them for customers.

use reqwest::RequestBuilder;
use serde_json::Value;

use crate::http::{ApiResponse, call_api};
use crate::wire::{items, text};
use crate::{ErrorKind, RemoteError};

pub const UNAVAILABLE: &str = "the carrier could not deliver the number; choose another one";
pub(super) const BAD_ADDRESS: &str = "the carrier does not accept the address; correct it and order again";
pub(super) const BAD_ANSWERS: &str = "the carrier does not accept the regulatory information";
pub(super) const NO_ANSWERS: &str =
    "the carrier needs all regulatory information with the order; order again with it";
pub const UNREACHABLE: &str = "the carrier could not be reached; try again later";

pub type Result<T> = std::result::Result<T, RemoteError>;

/// The supplier's own explanation, if it has definitely refused the request.
pub(super) fn refusal(error: &RemoteError) -> Option<&str> {
    error.text.split_once(": ").filter(|_| error.is_rejected()).map(|(_, explanation)| explanation)
}

/// The reason for the customer, if [`Refusals::or_decline`] has failed the order.
pub fn decline_reason(error: &RemoteError) -> Option<&'static str> {
    [UNAVAILABLE, BAD_ADDRESS, BAD_ANSWERS, NO_ANSWERS].into_iter().find(|reason| error.text == *reason)
}

/// Fails an order for one of the reasons that [`decline_reason`] knows.
pub(super) fn declined(reason: &'static str) -> RemoteError {
    RemoteError::new(ErrorKind::Rejected, reason)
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
        if let Err(error) = &self
            && let Some(why) = refusal(error)
        {
            tracing::warn!(status = error.status, why, step, "a number supplier refused a request");
            return Ok(None);
        }
        self.map(Some)
    }

    fn unless_missing(self) -> Result<Option<T>> {
        match self {
            Err(error) if error.is_rejected() && error.status == Some(404) => Ok(None),
            other => other.map(Some),
        }
    }

    fn or_decline(self, reason: &'static str) -> Result<T> {
        self.unless_refused("order")?.ok_or_else(|| declined(reason))
    }
}

/// Sends a request, and returns the body of a successful response.
pub(super) async fn exchange(request: RequestBuilder) -> Result<Value> {
    classify(call_api(request).await?)
}

fn classify(ApiResponse { status, body }: ApiResponse) -> Result<Value> {
    if status.is_success() {
        return Ok(body);
    }
    let text = format!("the supplier responded with {status}: {}", explanation(&body));
    // Wrong credentials and an empty account are the provider's to repair, and say nothing about the number.
    let kind = if matches!(status.as_u16(), 401..=403) { ErrorKind::Retry } else { ErrorKind::Rejected };
    Err(RemoteError::of_status(status.as_u16(), text).with_kind(kind))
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
pub(super) fn malformed(pointer: &str) -> RemoteError {
    RemoteError::new(
        ErrorKind::OutcomeUnknown,
        format!("the supplier's response lacks {pointer}; check the supplier's url"),
    )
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
    use reqwest::StatusCode;
    use serde_json::json;

    use super::*;

    fn classified(status: u16, body: Value) -> Result<Value> {
        classify(ApiResponse { status: StatusCode::from_u16(status).unwrap(), body })
    }

    #[test]
    fn a_problem_with_the_providers_account_does_not_fail_an_order() {
        for status in [401, 402, 403] {
            let result = classified(status, json!({"message": "Authenticate"})).or_decline(UNAVAILABLE);
            assert!(
                matches!(result, Err(error) if !error.is_rejected() && error.text.ends_with("Authenticate"))
            );
        }
    }

    #[test]
    fn a_refusal_keeps_the_suppliers_explanation() {
        let body =
            json!({"errors": [{"title": "Invalid", "detail": "Not available"}, {"title": "Too late"}]});
        assert_eq!(refusal(&classified(422, body).unwrap_err()), Some("Not available; Too late"));
        let error = classified(422, Value::Null).or_decline(BAD_ADDRESS).unwrap_err();
        assert_eq!((decline_reason(&error), refusal(&error)), (Some(BAD_ADDRESS), None));
        assert!(matches!(classified(404, Value::Null).unless_missing(), Ok(None)));
        assert!(classified(422, Value::Null).unless_missing().is_err());
    }

    #[test]
    fn texts_for_customers_do_not_name_the_supplier() {
        let text = "Telnyx needs a bill.\nSee https://www.twilio.com/docs, please.";
        assert_eq!(anonymous(text), "[carrier] needs a bill.\nSee [carrier], please.");
    }
}
