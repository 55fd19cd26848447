//! A tenant on probation fills every share, while another tenant and an operator work without a refusal.

mod node;
mod traffic;

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::{Value, json};
use tandem_state::shares::Share;

use self::traffic::Greedy;
use crate::commerce::signup::{shop, sign_up};
use crate::support::demo::Demo;
use crate::support::mails::MailServer;
use crate::support::sms::Smsc;
use crate::support::speech::SpeechServer;
use crate::support::talk::{ConnectedCall, two_phones};

const GREEDY: &str = "/v1/tenants/baker-ltd";
const DID: &str = "+442079460100";
const PASSWORD: &str = "a-long-one-please";
const LETTER: &str = include_str!("../../data/letter.pdf");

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

/// A request that adds a row. `#` stands for a number of four digits, and a relative path is the greedy tenant's.
struct Request {
    method: &'static str,
    path: &'static str,
    body: String,
    needs_operator: bool,
}

/// How the test drives a share to its limit.
enum Fill {
    Requests(Request),
    Logins,
    Traffic(fn(&mut Greedy<'_>)),
}

/// The limit to which a share is lowered to keep the test short, and how it is filled. `url` answers no request.
fn plan(share: Share, url: &str) -> (Option<u32>, Fill) {
    let send = |method, path, body: String, needs_operator| {
        Fill::Requests(Request { method, path, body, needs_operator })
    };
    let put = |path, body: Value| send("PUT", path, body.to_string(), false);
    let by_operator = |path, body: Value| send("PUT", path, body.to_string(), true);
    let address = json!({"name": "Baker Ltd", "street": "2 Main Street", "city": "London", "country": "GB"});
    let (secret, tomorrow) =
        ("0123456789abcdef01234567", jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24));
    match share {
        Share::Extensions => (None, put("extensions/#", json!({"password": "long-enough-#"}))),
        Share::Devices => (
            None,
            put("devices/00005e00#", json!({"extension": "101", "vendor": "yealink", "model": "t54w"})),
        ),
        Share::Numbers => (Some(20), put("numbers/7#", json!({"to": {"extension": "101"}}))),
        Share::Users => (None, put("users/u#@baker.example", json!({}))),
        Share::Tokens => (Some(10), Fill::Logins),
        Share::IdempotencyKeys => (Some(100), Fill::Traffic(traffic::idempotency_keys)),
        Share::Flows => (None, put("flows/f#", json!({"start": "bye", "steps": {"bye": {"hangup": {}}}}))),
        Share::Queues => (None, put("queues/q#", json!({}))),
        Share::RingGroups => (None, put("ring-groups/g#", json!({}))),
        Share::Mailboxes => (None, put("mailboxes/77#", json!({}))),
        Share::Rooms => (None, put("rooms/r#", json!({}))),
        Share::KeyProfiles => (None, put("key-profiles/k#", json!({}))),
        Share::Locations => (None, put("locations/l#", json!({"callback": DID, "address": address}))),
        Share::NightModes => (None, put("night-modes/n#", json!({}))),
        Share::Rotas => (None, put("rotas/r#", json!({"members": ["+447700900123"]}))),
        Share::HolidayLists => (None, put("holiday-lists/h#", json!({}))),
        Share::ChatGroups => (None, put("chat-groups/g#", json!({"members": ["101"]}))),
        Share::StreamTokens => (None, put("stream-tokens/s#", json!({"secret": secret}))),
        Share::Recorders => {
            (None, put("recorders/r#", json!({"uri": "sip:127.0.0.1:9", "extensions": ["999"]})))
        }
        Share::Prices => (Some(2), by_operator("prices/p#", json!({"kind": "product"}))),
        Share::Files => (None, send("PUT", "objects/letter#", LETTER.to_owned(), false)),
        Share::Voicemail => (Some(1), Fill::Traffic(traffic::voicemail)),
        Share::Recordings => (Some(1), Fill::Traffic(traffic::recordings)),
        Share::Subscriptions => (Some(2), Fill::Traffic(traffic::subscriptions)),
        Share::InstantMessages => (Some(2), Fill::Traffic(traffic::instant_messages)),
        Share::Contacts => {
            (Some(20), put("contacts/c#", json!({"name": "Dana", "numbers": [{"number": "+4930123#"}]})))
        }
        Share::ScheduledCalls => (
            Some(5),
            put("appointments/w#", json!({"calls": "101", "to": "wake_up", "at": tomorrow.to_string()})),
        ),
        Share::Webhooks => {
            (None, by_operator("webhooks/w#", json!({"url": url, "secret": secret, "paused": true})))
        }
        Share::IdentityProviders => {
            let provider = json!({"issuer": url, "client_id": "tandem", "domains": ["d#.example"]});
            (None, by_operator("identity-providers/i#", provider))
        }
        Share::Crms => {
            let crm = json!({"template": "espocrm", "url": url, "secrets": {"api_key": secret}});
            (None, by_operator("crms/c#", crm))
        }
        Share::MicrosoftApps => {
            let app = json!({"directory_id": "d", "client_id": "c", "client_secret": secret,
                "login_url": url, "graph_url": url});
            (None, by_operator("microsoft-apps/m#", app))
        }
        Share::PendingTranscripts => (Some(1), Fill::Traffic(traffic::pending_transcripts)),
        Share::ErasuresPerDay => {
            (None, send("POST", "erasures", json!({"number": "+44113496#"}).to_string(), false))
        }
        Share::PendingNotices => (Some(2), Fill::Traffic(traffic::pending_notices)),
        Share::SkippedDeliveries => (Some(2), Fill::Traffic(traffic::skipped_deliveries)),
        Share::InboundSmsPerMinute => (Some(3), Fill::Traffic(traffic::inbound_sms)),
        Share::IncompleteSms => (Some(2), Fill::Traffic(traffic::incomplete_sms)),
        Share::SmsOptOuts => (Some(20), send("PUT", "sms-opt-outs/+4930123#", String::new(), false)),
        Share::Calls => (Some(2), Fill::Traffic(traffic::calls)),
        Share::Customers => {
            let customer = json!({"domain": "c#.example", "currency": "GBP", "reseller": "baker-ltd",
                "account": {"rate_deck": "retail"}});
            (None, by_operator("/v1/tenants/c#", customer))
        }
        Share::Issuers => (
            None,
            by_operator(
                "/v1/issuers/baker-ltd.i#",
                json!({"reseller": "baker-ltd", "address": ["Baker Ltd"]}),
            ),
        ),
        Share::Plans => {
            (None, by_operator("/v1/plans/baker-ltd.p#", json!({"reseller": "baker-ltd", "currency": "GBP"})))
        }
        Share::RateDecks => (
            None,
            by_operator("/v1/rate-decks/baker-ltd.d#", json!({"reseller": "baker-ltd", "currency": "GBP"})),
        ),
        Share::Certificates => {
            (None, send("PUT", "certificates/baker-ltd.sip.lark.example", String::new(), false))
        }
        Share::TrashMb => (Some(0), Fill::Traffic(traffic::trash)),
    }
}

fn fill(client: &Client, share: &str, Request { method, path, body, .. }: &Request) {
    let path = if path.starts_with('/') { (*path).to_owned() } else { format!("{GREEDY}/{path}") };
    let mut responses = (1_000..2_000).map(|nth: u32| {
        let nth = nth.to_string();
        let body = if body == LETTER { body.clone() } else { body.replace('#', &nth) };
        client.send(method, &path.replace('#', &nth), &body)
    });
    let (status, problem) = responses.find(|(status, _)| *status >= 300).expect("a refusal");
    assert!(status == 409 && problem.to_string().contains(share), "{share}: {status} {problem}");
    let (used, limit) = client.share(share);
    assert_eq!(used, limit, "{share}");
}

/// Each login succeeds, also beyond the share.
fn flood_sessions(admin: &Client) {
    let link = || admin.expect("POST", &format!("{GREEDY}/tokens"), r#"{"extension": "101", "once": true}"#);
    for _ in 0..20 {
        admin.log_in(&json!({"token": link()["token"]}));
    }
    link();
    assert_eq!(admin.share("tokens"), (json!(10), json!(10)));
}

/// Gives the greedy tenant what it needs to fill its shares: products to resell, a mailbox, recording, speech and SMS.
fn equip(demo: &Demo, operator: &Client, speech: &SpeechServer, smsc: &Smsc) {
    let products =
        ["p1000", "p1001", "p1002"].map(|name| json!({"name": name, "kind": "addon", "currency": "GBP"}));
    speech.set_fault("hang", true);
    demo.apply(&json!({"products": products, "sms_gateways": [smsc.gateway],
        "speech_services": [speech.resource("30s", "5m")]}));
    let mailbox = json!({"start": "box", "steps": {"box": {"voicemail": {"of": "101", "greeting": "beep"}}}});
    let settings =
        json!({"recording": {}, "speech": {"service": "local", "voicemail": true, "recordings": true}});
    operator.expect("PATCH", GREEDY, &settings.to_string());
    operator.expect("PUT", &format!("{GREEDY}/flows/box"), &mailbox.to_string());
    operator.expect("PUT", &format!("{GREEDY}/numbers/600"), r#"{"to": {"flow": "box"}}"#);
    operator.expect("PATCH", &format!("{GREEDY}/numbers/{DID}"), r#"{"sms": {}}"#);
    smsc.await_count("binds", 1);
}

/// The other tenant's administrator and an operator log in, upload and change a setting. The other tenant makes a call.
fn work(demo: &Demo, root: &Client, round: u32) {
    for email in ["boss@acme.example", "olga@provider.example"] {
        let session = root.log_in(&json!({"email": email, "password": PASSWORD}));
        session.expect("PUT", &format!("/v1/tenants/acme/objects/{}{round}", &email[..4]), LETTER);
        session.expect("PUT", "/v1/tenants/acme/rooms/board", &json!({"members": 10 + round}).to_string());
    }
    let (caller, callee) = two_phones(demo, (1, 2));
    ConnectedCall::between(caller, callee).hang_up();
}

#[test]
fn a_tenant_at_its_shares_disturbs_neither_another_tenant_nor_an_operator() {
    let (demo, relay) = (Demo::start(), MailServer::start("shares-mails"));
    let (speech, smsc) = (SpeechServer::with_tones("shares-speech"), Smsc::start(&demo, false));
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", silent.local_addr().expect("an address"));
    demo.apply(&shop(&relay));
    let user = |email: &str, role: &str| json!([{"email": email, "role": role, "password": PASSWORD}]);
    demo.apply(&json!({"users": user("olga@provider.example", "operator"),
        "tenants": [{"name": "acme", "users": user("boss@acme.example", "tenant_admin")}]}));
    sign_up(&demo, &relay);
    demo.await_applied();
    let root = &Client { host: Ipv4Addr::new(127, 0, demo.net, 1), token: demo.token().to_owned() };
    assert_eq!(root.expect("GET", GREEDY, "")["limits"]["calls"], 30, "the default of a sign-up");
    equip(&demo, root, &speech, &smsc);
    let plans: Vec<_> = Share::ALL.iter().map(|share| (share.name(), plan(*share, &url))).collect();
    let lowered = plans.iter().filter_map(|(name, (limit, _))| Some(((*name).to_owned(), json!((*limit)?))));
    root.expect("PATCH", GREEDY, &json!({"shares": Value::Object(lowered.collect())}).to_string());
    let admin = &root.with(&root.expect("POST", &format!("{GREEDY}/tokens"), r#"{"role": "tenant_admin"}"#));
    let (status, problem) = admin.send("PATCH", &format!("{GREEDY}/extensions/101"), r#"{"calls": 100000}"#);
    assert!(status == 422 && problem.to_string().contains("100 calls"), "{status} {problem}");

    std::thread::scope(|scope| {
        for (share, (_, how)) in &plans {
            match how {
                Fill::Requests(request) => {
                    scope.spawn(move || {
                        fill(if request.needs_operator { root } else { admin }, share, request)
                    });
                }
                Fill::Logins => drop(scope.spawn(move || flood_sessions(admin))),
                Fill::Traffic(_) => {}
            }
        }
        work(&demo, root, 0);
        work(&demo, root, 1);
    });
    let mut greedy = Greedy::new(&demo, root, &smsc);
    for ((_, (_, how)), round) in plans.iter().zip(2..) {
        if let Fill::Traffic(drive) = how {
            drive(&mut greedy);
            work(&demo, root, round);
        }
    }
}
