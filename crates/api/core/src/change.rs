//! Write requests: extractors for the body and the `Idempotency-Key` header, and helpers that propose commands and
//! audit records.

use axum::body::Body;
use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};
use tandem_cluster::Committed;
use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, Refusal, Reply};

use crate::api::Api;
use crate::problem::{Problem, field};
use crate::session::Session;

/// Maximum length of an idempotency key.
const KEY_BYTES_MAX: usize = 255;

/// An authenticated write request with a JSON body.
#[derive(Debug)]
pub struct JsonRequest<T> {
    pub session: Session,
    pub key: Option<IdempotencyKey>,
    pub body: T,
}

/// A small JSON body that is read without authenticating the request, as for a login.
#[derive(Debug)]
pub struct SmallJson<T>(pub T);

/// An authenticated write request that needs no body.
#[derive(Debug)]
pub struct WriteRequest {
    pub session: Session,
    pub key: Option<IdempotencyKey>,
}

/// An authenticated write request whose body is a file.
#[derive(Debug)]
pub struct Upload {
    pub session: Session,
    pub key: Option<IdempotencyKey>,
    pub bytes: Vec<u8>,
}

/// The result of a command that was committed and accepted.
#[derive(Debug)]
pub struct CommandResult {
    pub position: u64,
    pub reply: Reply,
}

/// Proposes a command as the session's principal, and maps a refusal to a problem.
pub async fn execute(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    command: Command,
) -> Result<CommandResult, Problem> {
    crate::guards::check_changes(api, session, command.config_changes()).await?;
    let committed = propose(api, session, key, command).await?;
    let reply = committed.outcome.map_err(|refusal| match refusal {
        // Only operators may learn which tenant owns the value.
        Refusal::Taken { what, .. } if session.require_operator().is_err() => {
            Problem::new(crate::problem::ErrorCode::AlreadyInUse, format!("{what} is already in use"))
        }
        refusal => refusal.into(),
    })?;
    Ok(CommandResult { position: committed.position, reply })
}

/// A node in survival mode has long been without a quorum, so waiting for one would only leave the outcome unknown.
async fn propose(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    command: Command,
) -> Result<Committed, Problem> {
    if api.cluster.is_surviving() && !api.cluster.has_quorum() {
        return Err(Problem::survival_mode());
    }
    Ok(api.cluster.propose(session.principal(), key, command).await?)
}

/// Audits an action that does not change the state. Repeating it at the same log position writes only one record.
pub async fn audit(api: &Api, session: &Session, action: String) -> Result<(), Problem> {
    let key = internal_key(&format!("audit of {action} at {}", session.view.position));
    write_audit_record(api, session, Some(key), action).await
}

/// Builds an idempotency key for the API's own use. It shares the client's key space, so it starts with a character
/// that is invalid in a header: no client can claim it first.
pub fn internal_key(text: &str) -> IdempotencyKey {
    IdempotencyKey { key: format!("\u{1}{text}"), body_hash: [0; 32] }
}

/// Writes an audit record. If the state machine version does not support `Command::Audit` yet, as during an upgrade,
/// the record is skipped and the action is still allowed.
pub async fn write_audit_record(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    action: String,
) -> Result<(), Problem> {
    let committed = propose(api, session, key, Command::Audit { action }).await?;
    match committed.outcome {
        Ok(_) | Err(Refusal::NotInForce { .. }) => Ok(()),
        Err(refusal) => Err(refusal.into()),
    }
}

impl<T: DeserializeOwned> FromRequest<Api> for JsonRequest<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let session = Session::from_request_parts(&mut parts, api).await?;
        if !is_json(&parts.headers) {
            return Err(Problem::not_json());
        }
        let bytes = read_body(body).await?;
        let key = idempotency_key(&parts, &bytes)?;
        Ok(JsonRequest { session, key, body: from_json(&bytes)? })
    }
}

impl<T: DeserializeOwned> FromRequest<Api> for SmallJson<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Api) -> Result<Self, Problem> {
        // CSRF protection: a browser sends this content type cross-origin only after a CORS preflight.
        if !is_json(request.headers()) {
            return Err(Problem::not_json());
        }
        from_json(&read_body(request.into_body()).await?).map(SmallJson)
    }
}

impl FromRequest<Api> for WriteRequest {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let session = Session::from_request_parts(&mut parts, api).await?;
        let bytes = read_body(body).await?;
        let key = idempotency_key(&parts, &bytes)?;
        Ok(WriteRequest { session, key })
    }
}

impl FromRequest<Api> for Upload {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let session = Session::from_request_parts(&mut parts, api).await?;
        let bytes = read_body(body).await?;
        let key = idempotency_key(&parts, &bytes)?;
        Ok(Upload { session, key, bytes })
    }
}

/// The bytes of a body, which [`crate::gate`] has already received within the route's limit.
pub async fn read_body(body: Body) -> Result<Vec<u8>, Problem> {
    axum::body::to_bytes(body, usize::MAX).await.map(Vec::from).map_err(|_| Problem::internal())
}

fn is_json(headers: &HeaderMap) -> bool {
    let value = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let kind = value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    kind == "application/json" || (kind.starts_with("application/") && kind.ends_with("+json"))
}

fn from_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    // Serde would also accept an array for a struct.
    if !bytes.trim_ascii_start().starts_with(b"{") {
        return Err(Problem::bad_request("the request body must be a JSON object"));
    }
    field::parse(bytes)
}

pub fn idempotency_key(parts: &Parts, body: &[u8]) -> Result<Option<IdempotencyKey>, Problem> {
    let Some(value) = parts.headers.get("idempotency-key") else { return Ok(None) };
    let key = value.to_str().unwrap_or_default();
    if key.is_empty() || key.len() > KEY_BYTES_MAX {
        let detail = format!("an idempotency key must have 1 to {KEY_BYTES_MAX} printable ASCII characters");
        return Err(Problem::bad_parameter("Idempotency-Key", detail));
    }
    let target = parts.uri.path_and_query().map_or("", |target| target.as_str());
    let mut hash = Sha256::new();
    for part in [parts.method.as_str().as_bytes(), target.as_bytes(), body] {
        hash.update(u64::try_from(part.len()).unwrap_or(u64::MAX).to_be_bytes());
        hash.update(part);
    }
    let key = IdempotencyKey { key: key.to_owned(), body_hash: hash.finalize().into() };
    crate::idempotency::admit(parts, key).map(Some)
}

/// A stored outcome counts only if it outlasts the request by this much.
const KEY_MARGIN_MS: u64 = 60_000;

/// Whether the cluster already has the outcome of a request with this key, and will therefore not apply another.
pub fn is_repeated(session: &Session, key: Option<&IdempotencyKey>) -> bool {
    let kept =
        key.and_then(|key| session.view.nodes.idempotency().get(&(session.principal(), key.key.clone())));
    kept.is_some_and(|kept| kept.expires > session.view.time.plus_ms(KEY_MARGIN_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parts(method: &str, target: &str, key: &str) -> Parts {
        let request = Request::builder().method(method).uri(target).header("idempotency-key", key);
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn the_same_key_differs_by_method_path_and_body() {
        let hash = |method, target, body: &[u8]| {
            idempotency_key(&parts(method, target, "k"), body).unwrap().unwrap().body_hash
        };
        let first = hash("PUT", "/v1/a", b"{}");
        assert_eq!(first, hash("PUT", "/v1/a", b"{}"));
        assert_ne!(first, hash("POST", "/v1/a", b"{}"));
        assert_ne!(first, hash("PUT", "/v1/b", b"{}"));
        assert_ne!(first, hash("PUT", "/v1/a", b"{} "));
    }

    #[test]
    fn a_client_cannot_send_an_internal_idempotency_key() {
        let internal = internal_key("hang up call 1").key;
        assert!(axum::http::HeaderValue::from_str(&internal).is_err(), "{internal:?} can be sent");
        let mut parts = parts("PUT", "/", "k");
        // Bytes that are valid in a header value, but are not ASCII.
        let non_ascii = axum::http::HeaderValue::from_bytes(&[0x80, b'k']).unwrap();
        parts.headers.insert("idempotency-key", non_ascii);
        assert!(idempotency_key(&parts, b"").is_err());
    }

    #[test]
    fn keys_that_are_empty_or_too_long_are_refused() {
        assert!(idempotency_key(&parts("PUT", "/", ""), b"").is_err());
        assert!(idempotency_key(&parts("PUT", "/", &"k".repeat(256)), b"").is_err());
        assert!(idempotency_key(&parts("PUT", "/", &"k".repeat(255)), b"").is_ok());
    }
}
