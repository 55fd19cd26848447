//! The stored form of a response: a line for each header that matters, an empty line and the JSON, all encrypted.

use axum::body::{Body, HttpBody, to_bytes};
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use tandem_cluster::MessageKey;
use tandem_state::outcome::StoredResponse;

use crate::api::Api;
use crate::problem::Problem;
use crate::response::APPLIED;
use crate::warnings::WARNING;

/// The longest body that is stored.
const BODY_BYTES_MAX: usize = 2_048;

pub(super) fn no_content() -> StoredResponse {
    StoredResponse { status: StatusCode::NO_CONTENT.as_u16(), body: String::new() }
}

/// Returns the response, and its stored form unless it is too large or not JSON.
pub(super) async fn capture(cipher: &MessageKey, response: Response) -> (Response, Option<StoredResponse>) {
    let is_json = response.headers().get(header::CONTENT_TYPE).is_some_and(|kind| kind == "application/json");
    let size = response.body().size_hint().exact().and_then(|bytes| usize::try_from(bytes).ok());
    if !size.is_some_and(|bytes| bytes == 0 || (is_json && bytes <= BODY_BYTES_MAX)) {
        return (response, None);
    }
    let (parts, body) = response.into_parts();
    let bytes = to_bytes(body, BODY_BYTES_MAX).await.unwrap_or_default();
    let mut plain = Vec::new();
    for name in [header::CONTENT_TYPE, header::CACHE_CONTROL, header::ETAG, WARNING] {
        for value in parts.headers.get_all(&name) {
            plain.extend(
                [name.as_str().as_bytes(), b":".as_slice(), value.as_bytes(), b"\n".as_slice()].concat(),
            );
        }
    }
    let body = if plain.is_empty() {
        Some(String::new())
    } else {
        plain.push(b'\n');
        plain.extend_from_slice(&bytes);
        cipher.encrypt(&plain).ok().map(|encrypted| STANDARD.encode(encrypted))
    };
    let body = body.filter(|body| body.len() <= StoredResponse::BYTES_MAX);
    let stored = body.map(|body| StoredResponse { status: parts.status.as_u16(), body });
    (Response::from_parts(parts, Body::from(bytes)), stored)
}

fn decrypt(cipher: &MessageKey, stored: &StoredResponse) -> Option<String> {
    if stored.body.is_empty() {
        return Some(String::new());
    }
    String::from_utf8(cipher.decrypt(&STANDARD.decode(&stored.body).ok()?)?).ok()
}

pub(super) fn is_readable(cipher: &MessageKey, stored: &StoredResponse) -> bool {
    decrypt(cipher, stored).is_some()
}

pub(super) fn replay(api: &Api, cipher: &MessageKey, stored: &StoredResponse) -> Response {
    let Some(plain) = decrypt(cipher, stored) else {
        let detail =
            "this request has already succeeded, and only the token that sent it can get its response again";
        return Problem::conflict(detail).into_response();
    };
    let (head, body) = plain.split_once("\n\n").unwrap_or_default();
    let status = StatusCode::from_u16(stored.status).unwrap_or(StatusCode::OK);
    let applied = [(APPLIED, api.cluster.applied().to_string())];
    let mut response = (status, applied, Body::from(body.to_owned())).into_response();
    for (name, value) in head.lines().filter_map(|line| line.split_once(':')) {
        if let (Ok(name), Ok(value)) = (HeaderName::try_from(name), HeaderValue::try_from(value)) {
            response.headers_mut().append(name, value);
        }
    }
    response
}
