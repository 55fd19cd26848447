//! Web Push (RFC 8030) with VAPID (RFC 8292). The phone names the URL, so the SSRF rule of its tenant applies.

use reqwest::{Method, Url};
use serde_json::json;

use super::encryption::Receiver;
use super::{Delivery, Push, RESPONSE_BYTES_MAX, TIMEOUT, keys};
use crate::RemoteError;

const VAPID_LIFETIME_S: u64 = 12 * 3_600;

pub(super) async fn send(push: &Push<'_>) -> Result<Delivery, RemoteError> {
    let mut request = push
        .egress
        .request(push.tenant, Method::POST, &push.address.token)?
        .header("TTL", &push.notification.wait_seconds)
        .header("Urgency", "high")
        .header("Authorization", authorization(push)?);
    // RFC 8599 defines no keys, so a phone without them gets a message without content.
    request = match push.address.keys.as_str() {
        "" => request.header("Content-Length", "0"),
        keys => {
            let text = json!(push.notification).to_string();
            let body = Receiver::parse(keys).and_then(|receiver| receiver.encrypt(text.as_bytes()));
            let body = body.ok_or("a phone has registered with invalid Web Push keys")?;
            request
                .header("Content-Encoding", "aes128gcm")
                .header("Content-Type", "application/octet-stream")
                .body(body)
        }
    };
    let response = crate::send(request, TIMEOUT, RESPONSE_BYTES_MAX).await?;
    match response.status.as_u16() {
        404 | 410 => Ok(Delivery::DeadToken),
        _ => response.success().map(|_| Delivery::Accepted),
    }
}

fn authorization(push: &Push<'_>) -> Result<String, String> {
    let origin = Url::parse(&push.address.token).map_err(|_| "a subscription's URL is invalid")?.origin();
    let claims = json!({"aud": origin.ascii_serialization(), "exp": push.now_s() + VAPID_LIFETIME_S, "sub": contact(push)});
    let token = keys::es256(&push.service.private_key, None, &claims)?;
    Ok(format!("vapid t={token}, k={}", push.service.public_key))
}

/// Apple and Mozilla require a contact. Without the provider's address, the tenant's domain names the sender.
fn contact(push: &Push<'_>) -> String {
    if !push.service.email.is_empty() {
        return format!("mailto:{}", push.service.email);
    }
    let view = push.egress.cluster().view();
    format!("https://{}", view.tenant(push.tenant).map(|tenant| tenant.domain.as_str()).unwrap_or_default())
}
