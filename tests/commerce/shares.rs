//! A tenant on probation fills its shares, while another tenant and an operator work without a refusal.
#![allow(clippy::indexing_slicing, reason = "tests")]

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};

use crate::signup::{shop, sign_up};
use crate::support::demo::Demo;
use crate::support::mails::MailServer;
use crate::support::talk::{ConnectedCall, two_phones};

const GREEDY: &str = "/v1/tenants/baker-ltd";
const PASSWORD: &str = "a-long-one-please";
const LETTER: &str = include_str!("../data/letter.pdf");

static NEXT_KEY: AtomicU32 = AtomicU32::new(0);

/// The holder of a token, at node 1.
struct Client {
    host: Ipv4Addr,
    token: String,
}

impl Client {
    /// Like the console, it sends an idempotency key with each request that has a token.
    fn send(&self, method: &str, path: &str, body: &str) -> (u16, Value) {
        let (host, length, key) = (self.host, body.len(), NEXT_KEY.fetch_add(1, Ordering::Relaxed));
        let credentials = match self.token.as_str() {
            "" => String::new(),
            token => format!("Authorization: Bearer {token}\r\nIdempotency-Key: k{key}\r\n"),
        };
        let request = format!(
            "{method} {path} HTTP/1.1\r\nHost: {host}:8080\r\n{credentials}Content-Type: application/json\r\n\
             Content-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        );
        let (mut stream, mut response) = (TcpStream::connect((host, 8080)).expect("a node"), String::new());
        stream.write_all(request.as_bytes()).expect("the node reads");
        stream.read_to_string(&mut response).expect("the node answers");
        let (_, text) = response.split_once("\r\n\r\n").expect("a response");
        (response[9..12].parse().expect("a status"), serde_json::from_str(text).unwrap_or_default())
    }

    #[track_caller]
    fn expect(&self, method: &str, path: &str, body: &str) -> Value {
        let (status, response) = self.send(method, path, body);
        assert!(status < 300, "{method} {path}: {status} {response}");
        response
    }

    /// The client that a response with a new token or session makes.
    fn with(&self, response: &Value) -> Client {
        Client { host: self.host, token: response["token"].as_str().expect("a token").to_owned() }
    }

    #[track_caller]
    fn log_in(&self, credentials: &Value) -> Client {
        let anonymous = Client { host: self.host, token: String::new() };
        self.with(&anonymous.expect("POST", "/v1/session", &credentials.to_string()))
    }

    /// The greedy tenant's use and limit of a share.
    fn share(&self, name: &str) -> (Value, Value) {
        let view = self.expect("GET", &format!("{GREEDY}/shares"), "");
        let share = view["shares"].as_array().expect("a list").iter().find(|one| one["name"] == name);
        share.map(|one| (one["used"].clone(), one["limit"].clone())).expect("the share")
    }
}

/// A share, and the method, path and body that add a row to it. `#` stands for a number of four digits.
fn requests() -> Vec<(&'static str, &'static str, &'static str, String)> {
    let address = json!({"name": "Baker Ltd", "street": "2 Main Street", "city": "London", "country": "GB"});
    let puts = [
        ("extensions", "extensions/#", json!({"password": "long-enough-#"})),
        ("numbers", "numbers/7#", json!({"to": {"extension": "101"}})),
        ("devices", "devices/00005e00#", json!({"extension": "101", "vendor": "yealink", "model": "t54w"})),
        ("users", "users/u#@baker.example", json!({})),
        ("flows", "flows/f#", json!({"start": "bye", "steps": {"bye": {"hangup": {}}}})),
        ("queues", "queues/q#", json!({})),
        ("rooms", "rooms/r#", json!({})),
        ("locations", "locations/l#", json!({"callback": "+442079460100", "address": address})),
        ("chat_groups", "chat-groups/g#", json!({"members": ["101"]})),
        ("stream_tokens", "stream-tokens/s#", json!({"secret": "0123456789abcdef"})),
        ("contacts", "contacts/c#", json!({"name": "Dana", "numbers": [{"number": "+4930123#"}]})),
    ];
    let mut all = Vec::from(puts.map(|(share, path, body)| (share, "PUT", path, body.to_string())));
    all.push(("files", "PUT", "objects/letter#", LETTER.to_owned()));
    all.push(("erasures_per_day", "POST", "erasures", json!({"number": "+44113496#"}).to_string()));
    all
}

fn fill(admin: &Client, (share, method, path, body): (&str, &str, &str, &str)) {
    let mut responses = (1_000..2_000).map(|nth: u32| {
        let nth = nth.to_string();
        let body = if body == LETTER { body.to_owned() } else { body.replace('#', &nth) };
        admin.send(method, &format!("{GREEDY}/{}", path.replace('#', &nth)), &body)
    });
    let (status, problem) = responses.find(|(status, _)| *status >= 300).expect("a refusal");
    assert!(status == 409 && problem.to_string().contains(share), "{share}: {status} {problem}");
    let (used, limit) = admin.share(share);
    assert_eq!(used, limit, "{share}");
}

/// Each login succeeds, also beyond the share.
fn flood_sessions(admin: &Client) {
    for _ in 0..20 {
        let link = admin.expect("POST", &format!("{GREEDY}/tokens"), r#"{"extension": "101", "once": true}"#);
        admin.log_in(&json!({"token": link["token"]}));
    }
    assert!(admin.share("tokens").0.as_u64().is_some_and(|used| used <= 10));
}

#[test]
fn a_tenant_at_its_shares_disturbs_neither_another_tenant_nor_an_operator() {
    let (demo, relay) = (Demo::start(), MailServer::start("shares-mails"));
    demo.apply(&shop(&relay));
    let user = |email: &str, role: &str| json!([{"email": email, "role": role, "password": PASSWORD}]);
    demo.apply(&json!({"users": user("olga@provider.example", "operator"),
        "tenants": [{"name": "acme", "users": user("boss@acme.example", "tenant_admin")}]}));
    sign_up(&demo, &relay);
    demo.await_applied();
    let root = Client { host: Ipv4Addr::new(127, 0, demo.net, 1), token: demo.token().to_owned() };
    assert_eq!(root.expect("GET", GREEDY, "")["limits"]["calls"], 30, "the default of a sign-up");
    // The largest shares are lowered to keep the test short.
    let lowered = json!({"shares": {"numbers": 20, "contacts": 20, "tokens": 10, "idempotency_keys": 100}});
    root.expect("PATCH", GREEDY, &lowered.to_string());
    let admin = root.with(&root.expect("POST", &format!("{GREEDY}/tokens"), r#"{"role": "tenant_admin"}"#));
    let (status, problem) = admin.send("PATCH", &format!("{GREEDY}/extensions/101"), r#"{"calls": 100000}"#);
    assert!(status == 422 && problem.to_string().contains("100 calls"), "{status} {problem}");

    let work = |round: u32| {
        for email in ["boss@acme.example", "olga@provider.example"] {
            let session = root.log_in(&json!({"email": email, "password": PASSWORD}));
            session.expect("PUT", &format!("/v1/tenants/acme/objects/{}{round}", &email[..4]), LETTER);
            session.expect(
                "PUT",
                "/v1/tenants/acme/rooms/board",
                &json!({"members": 10 + round}).to_string(),
            );
        }
        let (caller, callee) = two_phones(&demo, (1, 2));
        ConnectedCall::between(caller, callee).hang_up();
    };
    let (admin, requests) = (&admin, requests());
    std::thread::scope(|scope| {
        for (share, method, path, body) in &requests {
            scope.spawn(move || fill(admin, (*share, *method, *path, body.as_str())));
        }
        scope.spawn(move || flood_sessions(admin));
        work(0);
        work(1);
    });
    assert_eq!(admin.share("idempotency_keys"), (json!(100), json!(100)));
    work(2);
}
