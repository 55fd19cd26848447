//! A Web Push service (npm `web-push-testing`), and a phone that sleeps between calls.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddrV4, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};

use super::demo::{Account, ChildGuard, Demo};
use super::phone::Phone;
use super::{SOON, eventually};

pub struct WebPush {
    address: SocketAddrV4,
    /// Tandem's VAPID key.
    pub public_key: String,
    _process: ChildGuard,
}

/// A browser's subscription.
pub struct Subscription {
    id: String,
    /// The `pn-*` parameters of its Contact.
    pub parameters: String,
}

impl WebPush {
    /// Starts the service, which is installed if it is missing, and switches Web Push on in the cluster.
    pub fn start(demo: &Demo) -> WebPush {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("../web-push");
        let install = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tools/npm-server.sh");
        assert!(Command::new(install).arg("web-push").arg(&folder).status().expect("a shell").success());
        let address = SocketAddrV4::new(demo.host(), 8090);
        let (server, host) = (folder.join("server.mjs").display().to_string(), address.ip().to_string());
        let process =
            ChildGuard::start(Path::new("node"), &[&server, &host, "8090"], Stdio::null(), Stdio::inherit());
        demo.apply(&json!({"push_services": [{"name": "web", "wait": "2m"}]}));
        let public_key = service(demo, "web")["public_key"].as_str().expect("a generated key").to_owned();
        eventually(Duration::from_secs(60), "the push service listens", || TcpStream::connect(address).ok());
        WebPush { address, public_key, _process: process }
    }

    /// Lets tenants reach the service, whose address is private.
    pub fn allow(&self, demo: &Demo) {
        demo.apply(&json!({"inner_networks": [{"network": format!("{}/32", self.address.ip())}]}));
        demo.await_applied();
    }

    pub fn subscribe(&self) -> Subscription {
        let data = self.post("/subscribe", &json!({"applicationServerKey": self.public_key}));
        let text = |pointer: &str| data.pointer(pointer).and_then(Value::as_str).expect("a subscription");
        let (url, key, auth) = (text("/endpoint"), text("/keys/p256dh"), text("/keys/auth"));
        let parameters = format!(";pn-provider=webpush;pn-prid={url};pn-param={key}.{auth}");
        Subscription { id: text("/clientHash").to_owned(), parameters }
    }

    /// The decrypted messages of a subscription, oldest first.
    pub fn messages(&self, subscription: &Subscription) -> Vec<Value> {
        let data = self.post("/get-notifications", &json!({"clientHash": subscription.id}));
        let texts = data["messages"].as_array().expect("a list").iter().filter_map(Value::as_str);
        texts.map(|text| serde_json::from_str(text).expect("JSON")).collect()
    }

    /// Waits for a subscription's message with this number, counted from 1.
    #[track_caller]
    pub fn await_message(&self, subscription: &Subscription, number: usize) -> Value {
        eventually(SOON * 2, "a push notification", || {
            self.messages(subscription).into_iter().nth(number - 1)
        })
    }

    pub fn expire(&self, subscription: &Subscription) {
        self.post(&format!("/expire-subscription/{}", subscription.id), &json!({}));
    }

    fn post(&self, path: &str, body: &Value) -> Value {
        let (mut stream, mut response) =
            (TcpStream::connect(self.address).expect("the service"), String::new());
        let body = body.to_string();
        let headers = format!("Content-Type: application/json\r\nContent-Length: {}", body.len());
        write!(stream, "POST {path} HTTP/1.1\r\nHost: push\r\nConnection: close\r\n{headers}\r\n\r\n{body}")
            .expect("a request");
        stream.read_to_string(&mut response).expect("a response");
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        let (_, body) = response.split_once("\r\n\r\n").expect("a body");
        serde_json::from_str::<Value>(body).unwrap_or_default()["data"].clone()
    }
}

/// A push service as node 2 shows it.
pub fn service(demo: &Demo, name: &str) -> Value {
    let (status, body) =
        demo.get(2, &format!("/v1/push-services/{name}?consistent=true")).expect("the node answers");
    assert_eq!(status, 200, "{body}");
    serde_json::from_str(&body).expect("JSON")
}

/// The phone's Contact with these URI parameters.
pub fn push_contact(phone: &Phone, parameters: &str) -> String {
    phone.contact().replace('>', &format!("{parameters}>"))
}

/// Connects to a node and registers, as an app does when it wakes up.
#[track_caller]
pub fn wake_up(demo: &Demo, account: &Account, node: u8, parameters: &str) -> Phone {
    let mut phone = Phone::over_tcp(demo, account, node);
    let response = phone.register_as(&push_contact(&phone, parameters), 600);
    assert_eq!(response.status(), Some(200), "{response:?}");
    phone
}

/// Closes the phone's connection, and waits until every node knows. Returns its entry in the list of registrations.
#[track_caller]
pub fn fall_asleep(demo: &Demo, phone: Phone) -> Value {
    let account = phone.account.clone();
    drop(phone);
    let listed = eventually(SOON, "the phone is listed as asleep", || {
        let mut all = demo.items(2, "/v1/tenants/acme/registrations?consistent=true").into_iter();
        all.find(|one| one["number"] == account.number.as_str() && one["state"] == "asleep")
    });
    demo.await_applied();
    listed
}
