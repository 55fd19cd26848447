//! Sends a message through the API of Telnyx or Twilio. Both split it themselves, and neither has an idempotency key.

use std::time::Duration;

use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tandem_state::TenantId;
use tandem_state::config::SmsGatewayKind;
use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::{OPTED_OUT, OutboundSms};

use super::{Carrier, Submitted, text};
use crate::{ErrorKind, RemoteError, Response};

const TIMEOUT: Duration = Duration::from_secs(15);
const RESPONSE_BYTES_MAX: usize = 64 * 1024;
const RETRY_AFTER_MAX: Duration = Duration::from_secs(300);
/// Twilio repeats a webhook that gets a 5xx status or no response only if the URL's fragment asks for that.
const TWILIO_RETRIES: &str = "#rc=5&rp=ct,rt,5xx";

pub(super) async fn submit(carrier: &Carrier, id: MessageId, sms: &OutboundSms) -> Submitted {
    let request = match request(carrier, id, sms) {
        Ok(request) => request,
        Err(error) => return Submitted::Failed(error.with_kind(ErrorKind::Retry)),
    };
    match request.timeout(TIMEOUT).send().await.map_err(RemoteError::from) {
        Ok(head) => interpret(&Response::truncated(head, RESPONSE_BYTES_MAX).await),
        Err(error) if error.kind == ErrorKind::Retry => {
            Submitted::Failed(error.context("cannot connect to the gateway"))
        }
        Err(error) => Submitted::Failed(error.context("the gateway did not respond")),
    }
}

/// The status webhook's URL names the message, so that a webhook can make up for a lost response.
fn request(
    Carrier { egress, gateway }: &Carrier,
    id: MessageId,
    sms: &OutboundSms,
) -> Result<RequestBuilder, RemoteError> {
    let callback = format!("{}?sms={}-{}", gateway.webhook_url().unwrap_or_default(), id.thread, id.number);
    let post = |public: &str, path: &str| {
        let base = if gateway.url.is_empty() { public } else { gateway.url.trim_end_matches('/') };
        egress.request(TenantId::PROVIDER, Method::POST, &format!("{base}{path}"))
    };
    if gateway.kind == SmsGatewayKind::Telnyx {
        let body = json!({"from": sms.did, "to": sms.remote, "text": sms.text, "type": "SMS", "webhook_url": callback});
        return Ok(post("https://api.telnyx.com/v2", "/messages")?
            .bearer_auth(&gateway.secret.0)
            .json(&body));
    }
    let path = format!("/2010-04-01/Accounts/{}/Messages.json", gateway.account);
    let callback = callback + TWILIO_RETRIES;
    let form = [("From", &sms.did), ("To", &sms.remote), ("Body", &sms.text), ("StatusCallback", &callback)];
    Ok(post("https://api.twilio.com", &path)?
        .basic_auth(&gateway.account, Some(&gateway.secret.0))
        .form(&form))
}

/// The error codes for a sender's full queue. The gateway has not taken the message, whatever the HTTP status.
const TELNYX_QUEUE_FULL: &str = "40318";
const TWILIO_QUEUE_FULL: u64 = 21_611;
/// The error codes for a recipient that has sent STOP.
pub(super) const TELNYX_OPTED_OUT: &str = "40300";
pub(super) const TWILIO_OPTED_OUT: u64 = 21_610;

/// Of the server errors, only 503 says that the request was not carried out.
fn interpret(response: &Response) -> Submitted {
    let body = response.json().unwrap_or_default();
    let first =
        |pointers: &[&str]| pointers.iter().map(|pointer| text(&body, pointer)).find(|one| !one.is_empty());
    let status = format!("the gateway responded with {}", response.status);
    let is_queue_full = first(&["/errors/0/code"]) == Some(TELNYX_QUEUE_FULL)
        || body.get("code").is_some_and(|code| *code == TWILIO_QUEUE_FULL);
    let has_opted_out = first(&["/errors/0/code"]) == Some(TELNYX_OPTED_OUT)
        || body.get("code").is_some_and(|code| *code == TWILIO_OPTED_OUT);
    match response.status.as_u16() {
        200..=299 => match first(&["/data/id", "/sid"]) {
            Some(reference) => Submitted::Accepted(reference.to_owned()),
            None => Submitted::failed(ErrorKind::OutcomeUnknown, "the gateway's response has no message ID"),
        },
        code if code == 429 || is_queue_full => {
            let second = Duration::from_secs(1);
            Submitted::Throttled(response.retry_after().unwrap_or(second).clamp(second, RETRY_AFTER_MAX))
        }
        400..=499 if has_opted_out => Submitted::failed(ErrorKind::Rejected, OPTED_OUT),
        401 => Submitted::failed(ErrorKind::Retry, "the gateway rejects the provider's credentials"),
        503 => Submitted::failed(ErrorKind::Retry, status),
        500.. => Submitted::failed(ErrorKind::OutcomeUnknown, status),
        _ => Submitted::failed(
            ErrorKind::Rejected,
            first(&["/errors/0/detail", "/errors/0/title", "/message"]).map_or(status, Into::into),
        ),
    }
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;

    use super::*;

    fn outcome(status: u16, body: &str) -> Submitted {
        let status = StatusCode::from_u16(status).unwrap();
        interpret(&Response { status, headers: Default::default(), body: body.into() })
    }

    #[test]
    fn a_message_waits_while_the_gateways_queue_is_full() {
        for body in [r#"{"errors": [{"code": "40318", "title": "Queue full"}]}"#, r#"{"code": 21611}"#] {
            assert_eq!(outcome(400, body), Submitted::Throttled(Duration::from_secs(1)), "{body}");
        }
    }

    #[test]
    fn only_a_response_that_denies_the_submission_allows_another() {
        assert_eq!(outcome(201, r#"{"sid": "SM1"}"#), Submitted::Accepted("SM1".into()));
        assert_eq!(
            outcome(400, r#"{"message": "Unsubscribed"}"#),
            Submitted::failed(ErrorKind::Rejected, "Unsubscribed")
        );
        assert_eq!(outcome(429, ""), Submitted::Throttled(Duration::from_secs(1)));
        for status in [401, 503] {
            assert!(
                matches!(outcome(status, ""), Submitted::Failed(RemoteError { kind: ErrorKind::Retry, .. })),
                "{status}"
            );
        }
        for status in [200, 500, 502, 504] {
            assert!(
                matches!(
                    outcome(status, "<html>"),
                    Submitted::Failed(RemoteError { kind: ErrorKind::OutcomeUnknown, .. })
                ),
                "{status}"
            );
        }
    }
}
