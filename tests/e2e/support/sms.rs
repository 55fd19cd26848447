//! An SMSC (npm `smpp`), and a tenant that pays for SMS.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use super::demo::{ChildGuard, Demo};
use super::{eventually, scratch};

/// The limit for a step, which may include a back-off and an election.
pub const PATIENCE: Duration = Duration::from_secs(60);
pub const DID: &str = "+447700900500";

/// Sends a request, and returns the response's status and body.
pub fn http(method: &str, url: &str, headers: &[(&str, String)], body: &str) -> (u16, String) {
    let (host, path) = url.strip_prefix("http://").and_then(|rest| rest.split_once('/')).expect("a URL");
    let headers: Vec<String> = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    let head = format!("{method} /{path} HTTP/1.0\r\n{}Content-Length: {}\r\n", headers.concat(), body.len());
    let (mut stream, mut response) = (TcpStream::connect(host).expect("the server listens"), String::new());
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream.write_all(format!("{head}\r\n{body}").as_bytes()).expect("a request");
    stream.read_to_string(&mut response).expect("a response");
    let (head, body) = response.split_once("\r\n\r\n").expect("a complete response");
    (head[9..12].parse().expect("a status"), body.to_owned())
}

/// See `tests/e2e/integrations/smsc/server.mjs` for its behaviour.
pub struct Smsc {
    /// The resource that binds to it.
    pub gateway: Value,
    control: String,
    _process: ChildGuard,
}

impl Smsc {
    /// Installs the SMSC if it is missing, and starts it.
    pub fn start(demo: &Demo, uses_tls: bool) -> Smsc {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../smsc");
        let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/npm-server.sh");
        assert!(Command::new(install).arg("smsc").arg(&folder).status().expect("a shell").success());
        let host = demo.host().to_string();
        let mut gateway = json!({"name": "smsc", "url": format!("smpp://{host}:2775"), "account": "tandem",
            "secret": "secret", "receipt_ids": "decimal", "enquire_link_s": 1, "per_second": 100});
        let mut arguments =
            vec![folder.join("server.mjs").display().to_string(), host.clone(), "2775".to_owned()];
        if uses_tls {
            let (made, dir) =
                (rcgen::generate_simple_self_signed([host.clone()]), scratch(&format!("smsc-{host}")));
            let made = made.expect("a certificate");
            for (name, pem) in [("key", made.signing_key.serialize_pem()), ("certificate", made.cert.pem())] {
                std::fs::write(dir.join(name), pem).expect("a file");
                arguments.push(dir.join(name).display().to_string());
            }
            (gateway["url"], gateway["ca"]) = (format!("smpps://{host}:2775").into(), made.cert.pem().into());
        }
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let _process = ChildGuard::start(Path::new("node"), &arguments, Stdio::null(), Stdio::inherit());
        eventually(PATIENCE, "the SMSC listens", || TcpStream::connect((host.as_str(), 2776)).ok());
        Smsc { gateway, control: format!("http://{host}:2776/"), _process }
    }

    fn record(&self) -> Value {
        serde_json::from_str(&http("GET", &self.control, &[], "").1).expect("JSON")
    }

    /// Waits until the SMSC has counted this many `binds` or `enquiries`.
    #[track_caller]
    pub fn await_count(&self, counter: &str, count: u64) {
        eventually(PATIENCE, counter, || self.record()[counter].as_u64().filter(|seen| *seen >= count));
    }

    /// The parts that the SMSC has taken for a number.
    pub fn submissions(&self, to: &str) -> Vec<Value> {
        let record = self.record();
        let all = record["submissions"].as_array().expect("a list").iter();
        all.filter(|one| one["to"] == to.trim_start_matches('+')).cloned().collect()
    }

    /// Sends a `deliver_sm`, by default to [`DID`]. Returns the response's status.
    pub fn deliver(&self, from: &str, mut fields: Value) -> u32 {
        fields["source_addr"] = from.trim_start_matches('+').into();
        if fields["destination_addr"].is_null() {
            fields["destination_addr"] = DID.trim_start_matches('+').into();
        }
        http("POST", &self.control, &[], &fields.to_string()).1.parse().expect("a status")
    }
}

/// The tenant `texter`, as one node shows it. It starts with 10.00, pays 0.05 a part, and has [`DID`].
#[derive(Clone, Copy)]
pub struct Texter<'a>(pub &'a Demo, pub u8);

impl Texter<'_> {
    pub fn create(self) {
        let deck =
            json!({"name": "texts", "currency": "GBP", "sms": [{"prefix": "+44", "per_part": "0.05"}]});
        let number = json!({"number": DID, "to": {"extension": "101"}, "sms": {"extensions": ["101"]}});
        self.0.apply(&json!({"rate_decks": [deck], "issuers": [{"name": "texts", "address": ["Texts Ltd"]}],
            "tenants": [{"name": "texter", "domain": "texter.example", "currency": "GBP",
                "dial_rules": {"country": "44", "international": "00", "national": "0"},
                "account": {"balance": "10.00", "rate_deck": "texts", "invoices": {"issuer": "texts"}},
                "extensions": [{"number": "101", "password": "texter-password"}], "numbers": [number]}]}));
        self.0.await_applied();
    }

    /// `null` while the node cannot answer.
    pub fn get(self, path: &str) -> Value {
        let response = self.0.get(self.1, &format!("/v1/tenants/texter{path}")).ok();
        let body = response.filter(|(status, _)| *status == 200).map(|(_, body)| body);
        body.map_or(Value::Null, |body| serde_json::from_str(&body).expect("JSON"))
    }

    /// Sends an SMS, and returns its ID.
    #[track_caller]
    pub fn send(self, to: &str, text: &str) -> String {
        let body = json!({"from": DID, "to": to, "text": text}).to_string();
        let (status, sms) =
            self.0.request(self.1, "POST", "/v1/tenants/texter/sms", &body).expect("a response");
        assert_eq!(status, 201, "{sms}");
        serde_json::from_str::<Value>(&sms).expect("JSON")["id"].as_str().expect("an ID").to_owned()
    }

    #[track_caller]
    pub fn await_state(self, id: &str, state: &str) -> Value {
        eventually(PATIENCE, &format!("SMS {id} is {state}"), || {
            Some(self.get(&format!("/sms/{id}"))).filter(|sms| sms["state"] == state)
        })
    }

    /// Waits until exactly these texts have come from a number, oldest first.
    #[track_caller]
    pub fn await_received(self, from: &str, expected: &[&str]) {
        eventually(PATIENCE, &format!("{expected:?} from {from}"), || {
            let page = self.get("/sms");
            let own = page["items"].as_array()?.iter().rev().filter(|sms| sms["from"] == from);
            own.filter_map(|sms| sms["text"].as_str()).eq(expected.iter().copied()).then_some(())
        });
    }

    #[track_caller]
    pub fn await_balance(self, balance: &str) {
        eventually(PATIENCE, &format!("a balance of {balance}"), || {
            (self.get("/account")["balance"] == balance).then_some(())
        });
    }

    /// Waits until the gateway's last error contains `part`.
    #[track_caller]
    pub fn await_gateway_error(self, gateway: &str, part: &str) {
        eventually(PATIENCE, part, || {
            let all = self.0.items(self.1, "/v1/sms-gateways");
            let own = all.iter().find(|one| one["name"] == gateway)?;
            own["last_error"].as_str()?.contains(part).then_some(())
        });
    }
}
