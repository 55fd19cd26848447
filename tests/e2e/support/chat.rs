//! A user of the chat's API, as the console is one.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use serde_json::{Value, json};

use super::demo::{Account, Demo};
use super::{SOON, eventually};

pub struct ChatUser {
    /// The cluster's subnet.
    pub net: u8,
    token: String,
}

impl ChatUser {
    pub fn of(demo: &Demo, account: &Account) -> ChatUser {
        let body = json!({"tenant": account.tenant, "role": "user", "extension": account.number});
        let (status, created) = demo.request(1, "POST", "/v1/tokens", &body.to_string()).expect("a response");
        assert_eq!(status, 201, "{created}");
        let created: Value = serde_json::from_str(&created).expect("JSON");
        ChatUser { net: demo.net, token: created["token"].as_str().expect("a token").to_owned() }
    }

    /// The body of a successful response. `path` is below the chat of the tenant `acme`.
    pub fn request(&self, node: u8, method: &str, path: &str, body: &str) -> Option<Value> {
        let mut stream = TcpStream::connect(format!("127.0.{}.{node}:8080", self.net)).ok()?;
        let request = format!(
            "{method} /v1/tenants/acme/chat{path} HTTP/1.0\r\nAuthorization: Bearer {}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            self.token,
            body.len()
        );
        stream.write_all(request.as_bytes()).ok()?;
        let mut response = String::new();
        stream.read_to_string(&mut response).ok()?;
        let (head, body) = response.split_once("\r\n\r\n")?;
        head.split(' ').nth(1)?.starts_with('2').then(|| serde_json::from_str(body).unwrap_or_default())
    }

    #[track_caller]
    pub fn say(&self, node: u8, conversation: &str, text: &str) {
        let (path, body) = (format!("/conversations/{conversation}/messages"), json!({"text": text}));
        self.request(node, "POST", &path, &body.to_string()).expect("the message is accepted");
    }

    /// Waits until the node has exactly these messages, oldest first.
    #[track_caller]
    pub fn await_history(&self, node: u8, conversation: &str, expected: &[&str]) {
        eventually(SOON * 4, &format!("{expected:?} at node {node}"), || {
            let page = self.request(node, "GET", &format!("/conversations/{conversation}/history"), "")?;
            let texts = page["items"].as_array()?.iter().rev().filter_map(|message| message["text"].as_str());
            texts.eq(expected.iter().copied()).then_some(())
        });
    }

    #[track_caller]
    pub fn await_unread(&self, node: u8, count: u64) {
        eventually(SOON, &format!("{count} unread at node {node}"), || {
            (self.request(node, "GET", "", "")?["unread"] == count).then_some(())
        });
    }
}
