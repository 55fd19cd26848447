//! A minimal client for the nodes' HTTP API: one request per connection, with a timeout.

use serde_json::Value;
use std::io::{self, Read, Write};
use std::net::{SocketAddrV4, TcpStream};
use std::time::Duration;

/// The API client for one node.
#[derive(Debug, Clone)]
pub(crate) struct Api {
    /// The node's API address.
    pub(crate) address: SocketAddrV4,
    /// The operator's token.
    pub(crate) token: String,
}

/// An HTTP request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ApiRequest<'a> {
    /// The HTTP method.
    pub(crate) method: &'a str,
    /// The path, including the query string.
    pub(crate) path: &'a str,
    /// A JSON body, or empty.
    pub(crate) body: &'a str,
    /// The Idempotency-Key, or empty.
    pub(crate) idempotency_key: &'a str,
}

const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

impl Api {
    /// Sends a GET and returns the status and body.
    pub(crate) fn get(&self, path: &str, timeout: Duration) -> io::Result<(u16, String)> {
        self.request(ApiRequest { method: "GET", path, body: "", idempotency_key: "" }, timeout)
    }

    /// Fetches one JSON value. Returns `None` on any failure.
    pub(crate) fn value(&self, path: &str) -> Option<Value> {
        let (200, body) = self.get(path, Duration::from_secs(5)).ok()? else { return None };
        serde_json::from_str(&body).ok()
    }

    /// Fetches all pages of a list. Returns `None` if any page fails.
    pub(crate) fn items(&self, path: &str) -> Option<Vec<Value>> {
        let mut items = Vec::new();
        let mut cursor = String::new();
        loop {
            let page = self.value(&format!("{path}?limit=1000{cursor}"))?;
            items.extend(page.get("items")?.as_array()?.iter().cloned());
            match page.get("next_cursor").and_then(Value::as_str) {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return Some(items),
            }
        }
    }

    /// Sends a request and returns the status and body.
    pub(crate) fn request(&self, request: ApiRequest<'_>, timeout: Duration) -> io::Result<(u16, String)> {
        let mut stream = self.send(request)?;
        stream.set_read_timeout(Some(timeout))?;
        let mut text = String::new();
        stream.read_to_string(&mut text)?;
        let (head, body) = text.split_once("\r\n\r\n").ok_or(io::ErrorKind::UnexpectedEof)?;
        let status = head.get(9..12).and_then(|code| code.parse().ok()).ok_or(io::ErrorKind::InvalidData)?;
        Ok((status, body.to_owned()))
    }

    /// Sends a request and returns the connection for the caller to read. It uses HTTP/1.0, so the response body is not
    /// chunked and ends when the connection closes.
    pub(crate) fn send(&self, request: ApiRequest<'_>) -> io::Result<TcpStream> {
        let mut stream = TcpStream::connect_timeout(&self.address.into(), CONNECT_TIMEOUT)?;
        let ApiRequest { method, path, body, idempotency_key } = request;
        let mut head = format!(
            "{method} {path} HTTP/1.0\r\nHost: {}\r\nAuthorization: Bearer {}\r\n",
            self.address, self.token
        );
        if !body.is_empty() {
            head += &format!("Content-Type: application/json\r\nContent-Length: {}\r\n", body.len());
        }
        if !idempotency_key.is_empty() {
            head += &format!("Idempotency-Key: {idempotency_key}\r\n");
        }
        stream.write_all(format!("{head}\r\n{body}").as_bytes())?;
        Ok(stream)
    }
}
