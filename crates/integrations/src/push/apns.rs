//! VoIP notifications through the Apple Push Notification service (APNs).

use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use tandem_transport::http::{HttpClient, Policy};

use super::{Delivery, Push, RESPONSE_BYTES_MAX, TIMEOUT, keys};
use crate::RemoteError;
use crate::access_token::{AccessToken, error_code};

const URL: &str = "https://api.push.apple.com";
/// Apple refuses a token that is older than an hour, and a new one within 20 minutes.
const TOKEN_LIFETIME: Duration = Duration::from_secs(40 * 60);

pub(super) async fn send(push: &Push<'_>) -> Result<Delivery, RemoteError> {
    let service = push.service;
    let account = [service.team_id.as_str(), &service.key_id, &service.private_key.0];
    let token = push.tokens.get(&account, async { sign(push) }).await?;
    let url = format!("{}/3/device/{}", push.base_url(URL), push.address.token);
    let http =
        push.apns_clients.get([service.team_id.clone(), service.key_id.clone()], |_| HttpClient::default());
    let request = http.request(Policy::Provider, Method::POST, &url)?.bearer_auth(token);
    let request = request
        .header("apns-topic", format!("{}.voip", service.app))
        .header("apns-push-type", "voip")
        .header("apns-priority", "10")
        .header("apns-expiration", "0")
        .json(&json!({"aps": {}, "call": push.notification}));
    let response = crate::send(request, TIMEOUT, RESPONSE_BYTES_MAX).await?;
    let body = response.json().unwrap_or_default();
    match (response.status.as_u16(), body.get("reason").and_then(Value::as_str).unwrap_or_default()) {
        (200, _) => Ok(Delivery::Accepted),
        // `BadDeviceToken` is not final: a service with the wrong URL gets it for every phone.
        (410, _) => Ok(Delivery::DeadToken),
        (_, reason) => {
            if reason == "ExpiredProviderToken" {
                push.tokens.forget(&account).await;
            }
            Err(response.error(format!("APNs responded with {}{}", response.status, error_code(reason))))
        }
    }
}

fn sign(push: &Push<'_>) -> Result<AccessToken, RemoteError> {
    let claims = json!({"iss": push.service.team_id, "iat": push.now_s()});
    Ok(AccessToken::new(
        keys::es256(&push.service.private_key, Some(&push.service.key_id), &claims)?,
        TOKEN_LIFETIME,
    ))
}
