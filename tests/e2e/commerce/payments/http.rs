//! A blocking HTTP client for the nodes and the gateways. It waits longer than a node waits for its gateway.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::Value;

use crate::support::SOON;

#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) location: String,
    pub(crate) text: String,
    pub(crate) json: Value,
}

impl Reply {
    /// The body of a successful response.
    #[track_caller]
    pub(crate) fn ok(self) -> Value {
        assert!((200..300).contains(&self.status), "{} {}", self.status, self.text);
        self.json
    }
}

/// Sends a request. The body is JSON if it starts with a brace, and otherwise a form.
pub(crate) fn send(method: &str, url: &str, headers: &[(&str, &str)], body: &str) -> Reply {
    let (host, path) = url.strip_prefix("http://").and_then(|rest| rest.split_once('/')).expect("a URL");
    let kind = if body.starts_with('{') { "application/json" } else { "application/x-www-form-urlencoded" };
    let length = body.len().to_string();
    let own = [("Host", host), ("Content-Type", kind), ("Content-Length", &length)];
    let lines: Vec<String> =
        own.iter().chain(headers).map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    let mut stream = TcpStream::connect(host).expect("the server listens");
    stream.set_read_timeout(Some(6 * SOON)).expect("a timeout");
    let request = format!("{method} /{path} HTTP/1.0\r\n{}\r\n{body}", lines.concat());
    stream.write_all(request.as_bytes()).expect("the request is sent");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");
    parse(&response)
}

fn parse(response: &str) -> Reply {
    let (head, text) = response.split_once("\r\n\r\n").expect("a complete response");
    Reply {
        status: head.get(9..12).and_then(|code| code.parse().ok()).expect("a status"),
        location: head
            .lines()
            .find_map(|line| line.strip_prefix("location: "))
            .unwrap_or_default()
            .to_owned(),
        text: text.to_owned(),
        json: serde_json::from_str(text).unwrap_or_default(),
    }
}
