//! Signs and posts one message as Standard Webhooks (standardwebhooks.com) specifies.

use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use jiff::Timestamp;
use reqwest::Method;
use ring::hmac;
use serde_json::{Value, json};
use tandem_state::Counterpart;
use tandem_state::config::Webhook;
use tandem_state::webhook::{Delivery, DeliveryState};
use tandem_state::{ClusterTime, EventId, TenantId};

use crate::{Egress, RemoteError, Response};

const TIMEOUT: Duration = Duration::from_secs(15);
/// A response is read up to this size, so that its connection can be used again. Only its status counts.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;
/// The receivers' libraries accept a key without padding.
const KEY_BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// One value of `webhook-signature`.
pub fn signature(key: &[u8], id: &str, time: &str, body: &str) -> String {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), format!("{id}.{time}.{body}").as_bytes());
    format!("v1,{}", STANDARD.encode(tag))
}

/// A secret of the form `whsec_BASE64` stands for the decoded key.
fn key_of(secret: &str) -> Vec<u8> {
    let encoded = secret.strip_prefix("whsec_").map(|encoded| encoded.trim_end_matches('='));
    encoded.and_then(|encoded| KEY_BASE64.decode(encoded).ok()).unwrap_or_else(|| secret.as_bytes().to_vec())
}

/// An event for a webhook.
#[derive(Debug, Clone)]
pub struct Message {
    /// `None` for a test event or an alert.
    pub event: Option<EventId>,
    pub name: &'static str,
    pub at: ClusterTime,
    pub data: Value,
}

impl Message {
    /// The `webhook-id`, which is the same in each try and replay. It must not contain a dot. After
    /// `recovered_at`, the time tells an event from the one that the lost cluster had at its position.
    fn id(&self, recovered_at: Option<u64>) -> String {
        match self.event {
            Some(EventId { position, index }) if recovered_at.is_some_and(|at| position > at) => {
                format!("evt_{position}_{index}_{}", self.at.0)
            }
            Some(EventId { position, index }) => format!("evt_{position}_{index}"),
            None if self.name.starts_with("alert.") => format!("alert_{}", Timestamp::now().as_nanosecond()),
            None => format!("test_{}", Timestamp::now().as_microsecond()),
        }
    }
}

/// The result of one request.
#[derive(Debug, Clone)]
pub struct Attempt {
    /// The entry for the delivery log, as a first try.
    pub delivery: Delivery,
    pub error: Option<RemoteError>,
}

/// Posts a message, and reports the result as the webhook's last error.
pub async fn post(egress: &Egress, owner: TenantId, webhook: &Webhook, message: &Message) -> Attempt {
    let (began, at) = (Instant::now(), egress.cluster().view().time);
    let response = exchange(egress, owner, webhook, message).await;
    let status = response.as_ref().ok().map(|response| response.status.as_u16());
    let error = response.map_or_else(Some, |response| status_error(&response));
    let text = error.as_ref().map(|error| error.text.as_str());
    egress.report(Counterpart::of::<Webhook>(owner, &webhook.name), text);
    let delivery = Delivery {
        event: message.event,
        name: message.name.to_owned(),
        at,
        state: if error.is_some() { DeliveryState::Failed } else { DeliveryState::Delivered },
        status,
        tries: 1,
        error: text.unwrap_or_default().to_owned(),
        duration_ms: u32::try_from(began.elapsed().as_millis()).unwrap_or(u32::MAX),
        is_replay: false,
    };
    Attempt { delivery, error }
}

fn status_error(response: &Response) -> Option<RemoteError> {
    let status = response.status;
    let advice = if status.is_redirection() { "; correct the webhook's URL" } else { "" };
    (!status.is_success()).then(|| response.error(format!("the server responded with {status}{advice}")))
}

async fn exchange(
    egress: &Egress,
    owner: TenantId,
    webhook: &Webhook,
    message: &Message,
) -> Result<Response, RemoteError> {
    let body =
        json!({"type": message.name, "timestamp": message.at.rfc3339(), "data": message.data}).to_string();
    let recovered_at = egress.cluster().view().archive.recovered_at();
    let (id, time) = (message.id(recovered_at), Timestamp::now().as_second().to_string());
    let secrets = webhook.secrets(egress.cluster().view().time);
    let signatures: Vec<String> =
        secrets.map(|secret| signature(&key_of(secret), &id, &time, &body)).collect();
    let request = (egress.request(owner, Method::POST, &webhook.url)?.timeout(TIMEOUT))
        .header("content-type", "application/json")
        .header("user-agent", "Tandem")
        .header("webhook-id", id)
        .header("webhook-timestamp", time)
        .header("webhook-signature", signatures.join(" "));
    Ok(Response::truncated(request.body(body).send().await?, RESPONSE_BYTES_MAX).await)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_plain_or_base64_with_or_without_padding() {
        for secret in ["0123456789abcdef", "whsec_MDEyMzQ1Njc4OWFiY2RlZg==", "whsec_MDEyMzQ1Njc4OWFiY2RlZg"] {
            assert_eq!(key_of(secret), b"0123456789abcdef");
        }
    }

    #[test]
    fn only_events_after_a_recovery_have_their_time_in_the_id() {
        let event = Some(EventId { position: 120, index: 1 });
        let message = Message { event, name: "call.ended", at: ClusterTime(5_000), data: Value::Null };
        let ids = [None, Some(120), Some(119)].map(|recovered_at| message.id(recovered_at));
        assert_eq!(ids, ["evt_120_1", "evt_120_1", "evt_120_1_5000"]);
    }
}
