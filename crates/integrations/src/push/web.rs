//! Web Push (RFC 8030) with VAPID (RFC 8292). The phone names the URL, so the SSRF rule of its tenant applies.

use reqwest::{Method, Url};
use serde_json::json;
use tandem_state::TenantId;
use tandem_state::config::MailRelay;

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
        403 if push.service.email.is_empty() => Err(response.error(format!(
            "the server responded with {}; give the push service an `email`",
            response.status
        ))),
        _ => response.success().map(|_| Delivery::Accepted),
    }
}

fn authorization(push: &Push<'_>) -> Result<String, RemoteError> {
    let origin = Url::parse(&push.address.token).map_err(|_| "a subscription's URL is invalid")?.origin();
    let claims = json!({"aud": origin.ascii_serialization(), "exp": push.now_s() + VAPID_LIFETIME_S, "sub": contact(push)});
    let token = keys::es256(&push.service.private_key, None, &claims)?;
    Ok(format!("vapid t={token}, k={}", push.service.public_key))
}

/// Apple and Mozilla require a contact, and Apple refuses a private name such as a `.local` domain. So the tenant's
/// domain is the last choice, after the service's address and the sender of the provider's e-mail.
fn contact(push: &Push<'_>) -> String {
    let view = push.egress.cluster().view();
    let senders = view.all_of::<MailRelay>(TenantId::PROVIDER).map(|relay| relay.from.as_str());
    let domain = view.tenant(push.tenant).map(|tenant| tenant.domain.as_str()).unwrap_or_default();
    first_contact(std::iter::once(push.service.email.as_str()).chain(senders), domain)
}

fn first_contact<'a>(mut addresses: impl Iterator<Item = &'a str>, domain: &str) -> String {
    let address = addresses.find(|address| !address.is_empty());
    address.map_or_else(|| format!("https://{domain}"), |address| format!("mailto:{address}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tenants_domain_is_the_contact_only_if_the_provider_has_no_address() {
        let contact = |addresses: [&str; 2]| first_contact(addresses.into_iter(), "acme.local");
        assert_eq!(contact(["push@p.example", "mail@p.example"]), "mailto:push@p.example");
        assert_eq!(contact(["", "mail@p.example"]), "mailto:mail@p.example");
        assert_eq!(contact(["", ""]), "https://acme.local");
    }
}
