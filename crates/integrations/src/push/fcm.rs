//! Data messages through Firebase Cloud Messaging (FCM), with the HTTP v1 API and a service account.

use reqwest::Method;
use serde_json::{Value, json};
use tandem_state::TenantId;

use super::{Delivery, Push, RESPONSE_BYTES_MAX, TIMEOUT, keys};
use crate::RemoteError;
use crate::access_token::{AccessToken, error_code};

const URL: &str = "https://fcm.googleapis.com";
const TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";

pub(super) async fn send(push: &Push<'_>) -> Result<Delivery, RemoteError> {
    let service = push.service;
    let account = [service.email.as_str(), &service.token_url, &service.private_key.0];
    let token = push.tokens.get(&account, log_in(push)).await?;
    let url = format!("{}/v1/projects/{}/messages:send", push.base_url(URL), service.app);
    let request = push.egress.request(TenantId::PROVIDER, Method::POST, &url)?.bearer_auth(token);
    let response = crate::send(request.json(&message(push)), TIMEOUT, RESPONSE_BYTES_MAX).await?;
    if response.status == reqwest::StatusCode::UNAUTHORIZED {
        push.tokens.forget(&account).await;
    }
    let body = response.json().unwrap_or_default();
    match (response.status.as_u16(), reason(&body)) {
        (200, _) => Ok(Delivery::Accepted),
        // A 404 without this code means that the project is unknown.
        (404, "UNREGISTERED") => Ok(Delivery::DeadToken),
        (_, reason) => {
            Err(response.error(format!("FCM responded with {}{}", response.status, error_code(reason))))
        }
    }
}

/// FCM reserves the data key `from`, which is why a notification calls the number `caller`.
fn message(push: &Push<'_>) -> Value {
    let android = json!({"priority": "HIGH", "ttl": "0s"});
    json!({"message": {"token": push.address.token, "data": push.notification, "android": android}})
}

fn reason(body: &Value) -> &str {
    let details = body.pointer("/error/details").and_then(Value::as_array).into_iter().flatten();
    let mut codes = details.filter_map(|detail| detail.get("errorCode")).chain(body.pointer("/error/status"));
    codes.find_map(Value::as_str).unwrap_or_default()
}

/// Exchanges a signed assertion for an access token (RFC 7523).
async fn log_in(push: &Push<'_>) -> Result<AccessToken, RemoteError> {
    let (service, now_s) = (push.service, push.now_s());
    let url = if service.token_url.is_empty() { TOKEN_URL } else { &service.token_url };
    let claims =
        json!({"iss": service.email, "scope": SCOPE, "aud": url, "iat": now_s, "exp": now_s + 3_600});
    let assertion = keys::rs256(&service.private_key, &claims)?;
    let form =
        [("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"), ("assertion", assertion.as_str())];
    let request = push.egress.request(TenantId::PROVIDER, Method::POST, url)?.form(&form);
    AccessToken::from_response(crate::send(request, TIMEOUT, RESPONSE_BYTES_MAX).await?)
}
