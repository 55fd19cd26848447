//! The requests and responses of the supplier and redirect fakes, each of which is one function of its state.

use std::sync::{Arc, Mutex};

use axum::body::Bytes;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::IntoResponse;
use axum::routing::any;
use axum::{Json, Router};
pub(crate) use base16ct::lower::encode_string as hex;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use crate::lock;

/// A status and a JSON body. `Null` stands for an empty body.
pub(crate) type Reply = (u16, Value);
/// The reply to a request that was carried out, or to one that was refused.
pub(crate) type Outcome = Result<Reply, Reply>;

/// A request, with its path relative to the fake.
pub(crate) struct Call {
    pub(crate) method: Method,
    path: String,
    pub(crate) query: Pairs,
    headers: HeaderMap,
    pub(crate) body: Bytes,
}

/// The decoded fields of a query or a form.
pub(crate) struct Pairs(pub(crate) Vec<(String, String)>);

impl Pairs {
    pub(crate) fn parse(encoded: &[u8]) -> Self {
        Self(form_urlencoded::parse(encoded).into_owned().collect())
    }

    /// A field's value, or the empty string.
    pub(crate) fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value)
    }

    /// Whether a filter is absent or has this value.
    pub(crate) fn allows(&self, name: &str, value: &str) -> bool {
        ["", value].contains(&self.get(name))
    }

    pub(crate) fn number(&self, name: &str) -> Option<usize> {
        self.get(name).parse().ok()
    }
}

impl Call {
    pub(crate) fn segments(&self) -> Vec<&str> {
        self.path.trim_matches('/').split('/').collect()
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    pub(crate) fn has_basic_auth(&self, user: &str, password: &str) -> bool {
        self.header("authorization")
            == format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")))
    }

    pub(crate) fn bearer(&self) -> &str {
        self.header("authorization").strip_prefix("Bearer ").unwrap_or_default()
    }

    /// The body, or `Null` unless it is JSON and declared as such.
    pub(crate) fn json(&self) -> Value {
        let is_json = self.header("content-type").starts_with("application/json");
        serde_json::from_slice(&self.body).ok().filter(|_| is_json).unwrap_or_default()
    }

    /// The body's fields, or none unless it is declared as a form.
    pub(crate) fn form(&self) -> Pairs {
        let is_form = self.header("content-type").starts_with("application/x-www-form-urlencoded");
        if is_form { Pairs::parse(&self.body) } else { Pairs(Vec::new()) }
    }

    /// The parts of a `multipart/form-data` body, as text.
    pub(crate) fn multipart(&self) -> Pairs {
        let Some((_, boundary)) = self.header("content-type").split_once("boundary=") else {
            return Pairs(Vec::new());
        };
        let field = |part: &str| {
            let (head, content) = part.split_once("\r\n\r\n")?;
            Some((head.split('"').nth(1)?.to_owned(), content.strip_suffix("\r\n")?.to_owned()))
        };
        Pairs(String::from_utf8_lossy(&self.body).split(&format!("--{boundary}")).filter_map(field).collect())
    }
}

/// Serves every path with one function.
pub(crate) fn router<S: Send + 'static>(
    state: Arc<Mutex<S>>,
    answer: fn(&mut S, &Call) -> Outcome,
) -> Router {
    let handle = move |method: Method, uri: Uri, headers: HeaderMap, body: Bytes| {
        let query = Pairs::parse(uri.query().unwrap_or_default().as_bytes());
        let call = Call { method, path: uri.path().replace("%2B", "+"), query, headers, body };
        let (Ok((status, body)) | Err((status, body))) = answer(&mut lock(&state), &call);
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        std::future::ready(if body.is_null() {
            status.into_response()
        } else {
            (status, Json(body)).into_response()
        })
    };
    Router::new().route("/{*path}", any(handle)).layer(axum::extract::DefaultBodyLimit::disable())
}

/// The string at a JSON pointer, or the empty string.
pub(crate) fn text<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The array at a JSON pointer, or an empty one.
pub(crate) fn items<'a>(value: &'a Value, pointer: &str) -> &'a [Value] {
    value.pointer(pointer).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
}

/// The first of these JSON pointers that has no text.
pub(crate) fn first_missing<'a>(value: &Value, pointers: &[&'a str]) -> Option<&'a str> {
    pointers.iter().copied().find(|pointer| text(value, pointer).is_empty())
}

/// Merges the fields of `patch` into `target`, at every depth.
pub(crate) fn merge(target: &mut Value, patch: Value) {
    match (target, patch) {
        (Value::Object(fields), Value::Object(patch)) => {
            for (name, value) in patch {
                merge(fields.entry(name).or_insert(Value::Null), value);
            }
        }
        (target, patch) => *target = patch,
    }
}

/// 32 random hexadecimal digits, so that IDs do not repeat after a restart.
pub(crate) fn random_id() -> String {
    let random = ring::rand::generate::<[u8; 16]>(&ring::rand::SystemRandom::new());
    hex(&random.map(ring::rand::Random::expose).unwrap_or_default())
}

pub(crate) fn uuid() -> String {
    let mut id = random_id();
    id.replace_range(12..13, "4");
    id.replace_range(16..17, "8");
    for position in [20, 16, 12, 8] {
        id.insert(position, '-');
    }
    id
}

/// Escapes text for HTML.
pub(crate) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}
