//! Grandstream's GDMS. It has no redirect entries: a phone in the account gets a configuration that names its server.

use md5::{Digest, Md5};
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tandem_state::config::RedirectService;

use super::{Entry, post};
use crate::http::{ApiResponse, call_api};
use crate::wire::{FilePart, hex, items, multipart, scalar, sha256, text};
use crate::{ErrorKind, HttpClient, RemoteError};

const PUBLIC_URL: &str = "https://www.gdms.cloud/oapi";

/// Adds a handset to the site and sets its provisioning server, or clears the server of a former device.
pub(super) async fn update(
    http: &HttpClient,
    service: &RedirectService,
    entry: &Entry,
) -> Result<(), RemoteError> {
    let (session, mac) = (Session::open(http, service).await?, with_colons(&entry.mac));
    if !session.has(&mac).await? {
        if entry.url.is_none() {
            return Ok(());
        }
        if entry.serial.is_empty() {
            return Err(format!("the handset {} needs its serial number", entry.mac).into());
        }
        let site = service.site.parse::<u64>().map_or_else(|_| json!(service.site), Value::from);
        session
            .post("/v1.0.0/device/add", &json!([{"mac": mac, "sn": entry.serial, "siteId": site}]))
            .await?;
    }
    session.configure(&mac, &configuration(entry.url.as_deref().unwrap_or_default())).await
}

fn with_colons(mac: &str) -> String {
    mac.to_uppercase().as_bytes().chunks(2).map(String::from_utf8_lossy).collect::<Vec<_>>().join(":")
}

/// P212 is the protocol, HTTP (1) or HTTPS (2), and P237 the server's path.
fn configuration(url: &str) -> String {
    let (scheme, path) = url.trim_end_matches('/').split_once("://").unwrap_or_default();
    let (protocol, path) = (if scheme == "http" { 1 } else { 2 }, quick_xml::escape::escape(path));
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<gs_provision version=\"1\"><config version=\"1\">\
         <P212>{protocol}</P212><P237>{path}</P237></config></gs_provision>\n"
    )
}

fn md5(bytes: &[u8]) -> String {
    hex(&Md5::digest(bytes))
}

struct Session<'a> {
    http: &'a HttpClient,
    service: &'a RedirectService,
    token: String,
}

impl<'a> Session<'a> {
    async fn open(http: &'a HttpClient, service: &'a RedirectService) -> Result<Session<'a>, RemoteError> {
        let form = json!({
            "grant_type": "password",
            "username": service.username,
            "password": sha256(md5(service.password.0.as_bytes()).as_bytes()),
            "client_id": service.client_id,
            "client_secret": service.client_secret.0,
        });
        let request = post(http, service, PUBLIC_URL, "/oauth/token")?;
        let ApiResponse { status, body } = call_api(request.form(&form)).await?;
        match text(&body, "/access_token") {
            "" => Err(format!("the service refused the login ({status}); check its credentials").into()),
            token => Ok(Session { http, service, token: token.to_owned() }),
        }
    }

    /// The signature covers the sorted parameters, and then the digest of a JSON body.
    fn signed_text(&self, timestamp: &str, fields: &[(&str, &str)], body: Option<&str>) -> String {
        let RedirectService { client_id, client_secret, .. } = self.service;
        let mut pairs = vec![("access_token", self.token.as_str()), ("timestamp", timestamp)];
        pairs.extend([("client_id", client_id.as_str()), ("client_secret", client_secret.0.as_str())]);
        pairs.extend_from_slice(fields);
        pairs.sort_unstable();
        let pairs = pairs.iter().map(|(name, value)| format!("{name}={value}"));
        format!("&{}&", pairs.chain(body.map(|body| sha256(body.as_bytes()))).collect::<Vec<_>>().join("&"))
    }

    fn request(
        &self,
        path: &str,
        fields: &[(&str, &str)],
        body: Option<&str>,
    ) -> Result<RequestBuilder, RemoteError> {
        let timestamp = jiff::Timestamp::now().as_millisecond().to_string();
        let signature = sha256(self.signed_text(&timestamp, fields, body).as_bytes());
        let query = [("access_token", &self.token), ("timestamp", &timestamp), ("signature", &signature)];
        Ok(post(self.http, self.service, PUBLIC_URL, path)?.query(&query))
    }

    async fn post(&self, path: &str, body: &Value) -> Result<Value, RemoteError> {
        let request = self.request(path, &[], Some(&body.to_string()))?.json(body);
        accepted(call_api(request).await?)
    }

    async fn has(&self, mac: &str) -> Result<bool, RemoteError> {
        let listed =
            self.post("/v1.0.0/device/list", &json!({"mac": mac, "pageNum": 1, "pageSize": 10})).await?;
        Ok(items(&listed, "/data/result")
            .iter()
            .any(|one| with_colons(&text(one, "/mac").replace(':', "")) == mac))
    }

    async fn configure(&self, mac: &str, xml: &str) -> Result<(), RemoteError> {
        let request =
            self.request("/v1.0.0/device/config/xml", &[("mac", mac), ("xml", &md5(xml.as_bytes()))], None)?;
        let file =
            FilePart { field: "xml", name: "cfg.xml", media_type: "application/xml", bytes: xml.as_bytes() };
        accepted(call_api(multipart(request, &[("mac", mac)], &file)).await?).map(drop)
    }
}

/// A `retCode` of 0 can come with a list of phones that were refused.
fn accepted(ApiResponse { status, body }: ApiResponse) -> Result<Value, RemoteError> {
    let code = scalar(&body, "/retCode");
    if !status.is_success() || code != "0" {
        return Err(
            format!("the service refused the request ({status}): {code} {}", text(&body, "/msg")).into()
        );
    }
    match items(&body, "/data/errorDeviceList").first().map(|one| scalar(one, "/errorMsg")) {
        Some(why) => {
            let text = format!("the service refused the phone ({why}); check its serial number and owner");
            Err(RemoteError::new(ErrorKind::Rejected, text))
        }
        None => Ok(body),
    }
}

#[cfg(test)]
mod tests {
    use reqwest::StatusCode;
    use tandem_state::config::Secret;

    use super::*;

    #[test]
    fn the_signature_covers_the_sorted_parameters_and_the_body() {
        let service = RedirectService {
            client_id: "7".into(),
            client_secret: Secret("s".into()),
            ..Default::default()
        };
        let session = Session { http: &HttpClient::default(), service: &service, token: "t".into() };
        let empty = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        let start = "&access_token=t&client_id=7&client_secret=s";
        assert_eq!(session.signed_text("1", &[], Some("")), format!("{start}&timestamp=1&{empty}&"));
        let form = session.signed_text("1", &[("xml", "x"), ("mac", "m")], None);
        assert_eq!(form, format!("{start}&mac=m&timestamp=1&xml=x&"));
    }

    #[test]
    fn the_configuration_names_the_server_without_its_scheme() {
        assert!(
            configuration("https://p.example/provision/a&b/")
                .contains("<P212>2</P212><P237>p.example/provision/a&amp;b<")
        );
        assert!(configuration("").contains("<P237></P237>"));
        assert_eq!(with_colons("c074adaabbcc"), "C0:74:AD:AA:BB:CC");
    }

    #[test]
    fn a_refused_phone_is_found_behind_a_code_of_success() {
        let result = |body| accepted(ApiResponse { status: StatusCode::OK, body });
        let refused = json!({"retCode": 0, "data": {"errorDeviceList": [{"errorMsg": "30010"}]}});
        assert!(result(refused).unwrap_err().text.contains("30010"));
        assert!(result(Value::Null).is_err());
        assert!(result(json!({"retCode": 0, "data": {"errorDeviceList": []}})).is_ok());
    }
}
