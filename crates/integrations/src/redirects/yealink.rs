//! Yealink's redirect service (RPS), through the YMCS API.

use reqwest::RequestBuilder;
use ring::rand::SystemRandom;
use serde_json::{Value, json};
use tandem_state::config::RedirectService;

use super::{Entry, post};
use crate::http::{ApiResponse, call_api};
use crate::wire::{hex, items, scalar, text};
use crate::{ErrorKind, HttpClient, RemoteError};

const PUBLIC_URL: &str = "https://eu-api.ymcs.yealink.com";
/// The error code for a phone that is in another organisation's account.
const FOREIGN: &str = "800004";

/// Replaces or removes a handset's entry.
pub(super) async fn update(
    http: &HttpClient,
    service: &RedirectService,
    entry: &Entry,
) -> Result<(), RemoteError> {
    let session = Session::open(http, service).await?;
    if session.has(&entry.mac).await? {
        session.post("/v2/rps/delDevices", &json!({"deviceIdType": "mac", "deviceIds": [entry.mac]})).await?;
    }
    let Some(url) = &entry.url else { return Ok(()) };
    let (path, body) = registration(entry, url);
    session.post(path, &body).await.map(drop)
}

/// Without a serial number, only an account that Yealink has enabled for it can add a phone.
fn registration(Entry { mac, serial, .. }: &Entry, url: &str) -> (&'static str, Value) {
    if serial.is_empty() {
        return ("/v2/rps/addDevicesByMac", json!([{"mac": mac, "uniqueServerUrl": url}]));
    }
    ("/v2/rps/devices", json!({"mac": mac, "sn": serial, "uniqueServerUrl": url}))
}

struct Session<'a> {
    http: &'a HttpClient,
    service: &'a RedirectService,
    token: String,
}

impl<'a> Session<'a> {
    async fn open(http: &'a HttpClient, service: &'a RedirectService) -> Result<Session<'a>, RemoteError> {
        let request = request(http, service, "/v2/token")?
            .basic_auth(&service.client_id, Some(&service.client_secret.0));
        let body = accepted(call_api(request.json(&json!({"grant_type": "client_credentials"}))).await?)?;
        match text(&body, "/access_token") {
            "" => Err("the service gave no access token; check its url".into()),
            token => Ok(Session { http, service, token: token.to_owned() }),
        }
    }

    async fn post(&self, path: &str, body: &Value) -> Result<Value, RemoteError> {
        accepted(call_api(request(self.http, self.service, path)?.bearer_auth(&self.token).json(body)).await?)
    }

    async fn has(&self, mac: &str) -> Result<bool, RemoteError> {
        let listed = self
            .post("/v2/rps/listDevices", &json!({"skip": 0, "limit": 10, "filter": {"mac": mac}}))
            .await?;
        Ok(items(&listed, "/data")
            .iter()
            .any(|one| text(one, "/mac").replace([':', '-'], "").eq_ignore_ascii_case(mac)))
    }
}

fn request(http: &HttpClient, service: &RedirectService, path: &str) -> Result<RequestBuilder, RemoteError> {
    let nonce: [u8; 16] =
        ring::rand::generate(&SystemRandom::new()).map_err(|_| "no random numbers")?.expose();
    let request = post(http, service, PUBLIC_URL, path)?;
    Ok(request.header("timestamp", jiff::Timestamp::now().as_millisecond()).header("nonce", hex(&nonce)))
}

/// A bulk operation reports its failures in the body of a successful response.
fn accepted(ApiResponse { status, body }: ApiResponse) -> Result<Value, RemoteError> {
    if status.is_success() && body.get("failureCount").and_then(Value::as_u64).unwrap_or(0) == 0 {
        return Ok(body);
    }
    let code = scalar(&body, "/code");
    if code == FOREIGN {
        return Err(RemoteError::new(
            ErrorKind::Rejected,
            "the phone is in another organisation's account; ask Yealink to release it",
        ));
    }
    let parts = [
        code.as_str(),
        text(&body, "/message"),
        text(&body, "/errors/0/msg"),
        text(&body, "/errors/0/errorInfo"),
    ];
    let why = parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
    Err(format!("the service refused the request ({status}): {why}").into())
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;

    use super::*;

    #[test]
    fn a_phone_is_registered_with_its_serial_number_if_it_has_one() {
        let mut entry = Entry { mac: "001565aabbcc".into(), serial: "81".into(), url: None };
        let expected = json!({"mac": "001565aabbcc", "sn": "81", "uniqueServerUrl": "https://p.example/"});
        assert_eq!(registration(&entry, "https://p.example/"), ("/v2/rps/devices", expected));
        entry.serial.clear();
        assert_eq!(registration(&entry, "https://p.example/").0, "/v2/rps/addDevicesByMac");
    }

    #[test]
    fn a_failure_is_found_in_a_refusal_and_in_a_bulk_result() {
        let why = |status, body| accepted(ApiResponse { status, body }).unwrap_err().text;
        assert!(why(StatusCode::BAD_REQUEST, json!({"code": "800004"})).contains("another organisation"));
        assert!(
            why(StatusCode::OK, json!({"failureCount": 1, "errors": [{"msg": "Bad MAC"}]}))
                .ends_with("Bad MAC")
        );
        assert!(accepted(ApiResponse { status: StatusCode::OK, body: json!({"failureCount": 0}) }).is_ok());
    }
}
