//! API errors as RFC 9457 problem details, and the mapping of internal errors to HTTP status codes.

pub mod archives;
mod code;
pub mod field;

use axum::Json;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use tandem_callflow::{Reason, ReasonCode};
use tandem_cluster::archive::ArchiveError;
use tandem_cluster::{ProposeError, ReadError, StoreFileError};
use tandem_sheets::ImportError;
use tandem_state::config::ValidationError;
use tandem_state::config::diff::PlanError;
use tandem_state::{Message, Refusal};
use utoipa::ToSchema;

use self::code::Class;
use crate::refusal_text::{REFUSED_EARLIER, describe, render};
use crate::switch::HangupError;

pub use self::code::ErrorCode;

/// An error response (RFC 9457), sent as `application/problem+json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Problem {
    /// Type. A URI of the form `urn:tandem:problem:<name>` that identifies the kind of error.
    /// Example: `"urn:tandem:problem:invalid"`.
    #[serde(rename = "type")]
    #[schema(value_type = String)]
    pub kind: Box<str>,
    /// Code. A stable identifier of the reason, for programs. Later releases add codes, so handle an unknown one by its
    /// status. Example: `"invalid_value"`.
    #[serde(default)]
    #[schema(value_type = String, required = true)]
    pub code: ErrorCode,
    /// Reason. For most errors with the code `invalid_value`, `conflict` or `payment_required`, a stable identifier of
    /// what is wrong. With a reason and a `field`, `detail` continues the field's name, as in "is too long".
    /// Later releases add reasons, also to errors that have none. Example: `"bad_email"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub reason: Option<ReasonCode>,
    /// Title. A short summary, which is the same for all errors of this type. Example: `"Invalid value"`.
    #[schema(value_type = String)]
    pub title: Box<str>,
    /// Status. The HTTP status code. Example: `422`.
    pub status: u16,
    /// Detail. An explanation of this occurrence of the error.
    /// Example: `"role must be full or witness"`.
    pub detail: String,
    /// Field. The request field, parameter or header that caused the error, if there is one. A field is a path into the
    /// JSON body, such as `items[0].to`, or `body` for all of it. A refused deletion names a resource.
    /// Example: `"role"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// Subject. The field with the name of its resource, for people. Example: `"extension acme/101 name"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub subject: Option<Box<Subject>>,
    /// Errors. The individual messages when there are several, such as one for each fault of an imported file.
    /// Example: `["line 4: the MAC address is missing"]`.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub errors: Box<[String]>,
    /// Messages. Each of `errors`, or else `detail`, with its code and parameters. Omitted if `code` and `reason` say
    /// all that a client can use.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    #[schema(value_type = Vec<Message>)]
    pub messages: Box<[Message]>,
    /// Retry after. Seconds to wait before retrying, as in the `Retry-After` header. Example: `2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_s: Option<u32>,
    /// Waits for. With status 503, what the node lacks, if that has stopped the request before any change: `quorum` or
    /// `object_store`. Example: `"object_store"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub waits_for: Option<Awaited>,
}

/// The values of [`Problem::waits_for`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Awaited {
    Quorum,
    ObjectStore,
    /// A value of a later release.
    #[serde(other)]
    Other,
}

/// The text of [`Problem::subject`]. It is boxed, because every handler's result holds a problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject(pub String);

impl Problem {
    pub fn new(code: ErrorCode, detail: impl Into<Message>) -> Problem {
        let Class(status, name, title) = code.class();
        let message = detail.into();
        Problem {
            kind: format!("urn:tandem:problem:{name}").into(),
            title: title.into(),
            code,
            reason: None,
            status,
            detail: message.text.clone(),
            field: None,
            subject: None,
            errors: Box::default(),
            messages: Some(message).into_iter().filter(Message::has_code).collect(),
            retry_after_s: None,
            waits_for: None,
        }
    }

    /// The message of `detail`.
    pub fn message(&self) -> Message {
        let own = self.messages.first().filter(|_| self.errors.is_empty());
        Message { text: self.detail.clone(), ..own.cloned().unwrap_or_default() }
    }

    fn with_field(self, field: impl Into<String>) -> Problem {
        Problem { field: Some(field.into()), ..self }
    }

    /// Replaces the field with a path into the request, and keeps the former one as the subject.
    pub fn at_path(self, path: String) -> Problem {
        let subject = self.field.map(|name| Box::new(Subject(name)));
        Problem { field: Some(path), subject, ..self }
    }

    /// Appends to the detail.
    pub fn append_detail(self, more: &str) -> Problem {
        Problem { detail: format!("{}; {more}", self.detail), ..self }
    }

    fn with_retry_after(self, after_s: u32) -> Problem {
        Problem { retry_after_s: Some(after_s), ..self }
    }

    /// 503: a node in survival mode takes no change.
    pub(crate) fn survival_mode() -> Problem {
        let detail = "this node has no quorum, and is in survival mode; nothing was changed";
        Problem {
            waits_for: Some(Awaited::Quorum),
            ..Problem::new(ErrorCode::NoQuorum, detail).with_retry_after(10)
        }
    }

    /// 400: the request is malformed.
    pub fn bad_request(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::BadRequest, detail)
    }

    /// 400 for a named parameter.
    pub fn bad_parameter(name: &str, detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::BadParameter, detail).with_field(name)
    }

    /// 401: the token is missing or unknown.
    pub fn unauthorized(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::Unauthorized, detail)
    }

    /// 403: the token is valid but lacks the permission.
    pub fn forbidden(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::Forbidden, detail)
    }

    /// 404, also for other tenants' resources.
    pub fn not_found(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::NotFound, detail)
    }

    /// 405.
    pub(crate) fn method_not_allowed(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::MethodNotAllowed, detail)
    }

    /// 408: receiving or handling the request took too long.
    pub fn timeout(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::Timeout, detail)
    }

    /// 409.
    pub fn conflict(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::Conflict, detail)
    }

    /// 409 for a restore from the trash, with each conflict in `errors`.
    fn restore_conflicts(first: Vec<Refusal>, more: u32) -> Problem {
        let describe = |conflict: Refusal| match Problem::from(conflict) {
            Problem { field: Some(field), detail, .. } if !detail.contains(&field) => {
                format!("{field}: {detail}")
            }
            Problem { detail, .. } => detail,
        };
        let mut errors: Vec<String> = first.into_iter().map(describe).collect();
        errors.extend((more > 0).then(|| format!("{more} more conflicts")));
        let detail = format!("nothing was restored: {}", errors.join("; "));
        Problem { errors: errors.into(), ..Problem::conflict(detail) }
    }

    /// 402.
    pub(crate) fn payment_required(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::PaymentRequired, detail)
    }

    /// 412: the condition in this header is false.
    pub(crate) fn precondition_failed(header: &str, detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::PreconditionFailed, detail).with_field(header)
    }

    /// 413.
    pub fn too_large(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::TooLarge, detail)
    }

    /// 415.
    pub(crate) fn not_json() -> Problem {
        let detail = "send the body as JSON, with Content-Type: application/json";
        Problem::new(ErrorCode::UnsupportedMediaType, detail)
    }

    /// 422: the request is well-formed, but a value is invalid.
    pub fn invalid(field: impl Into<String>, detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::InvalidValue, detail).with_field(field)
    }

    /// 422 with a reason from the replicated state's validation.
    pub fn refused_value(field: impl Into<String>, why: &Reason) -> Problem {
        Problem { reason: why.code(), ..Problem::invalid(field, render(why)) }
    }

    /// 422: the idempotency key was used for a different request.
    pub(crate) fn key_reused() -> Problem {
        let detail =
            "this Idempotency-Key was used with another method, path or body within the last 24 hours";
        Problem::new(ErrorCode::IdempotencyKeyReused, detail).with_field("Idempotency-Key")
    }

    /// 429.
    pub fn too_many(detail: impl Into<Message>, after_s: u32) -> Problem {
        Problem::new(ErrorCode::TooManyRequests, detail).with_retry_after(after_s)
    }

    /// 500. The caller should log the cause.
    pub fn internal() -> Problem {
        let detail = "see the node's log for the cause";
        Problem::new(ErrorCode::Internal, detail)
    }

    /// 502: another node does not respond.
    pub fn unreachable(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::NodeUnreachable, detail).with_retry_after(2)
    }

    /// 503: no quorum, or overload.
    pub fn unavailable(detail: impl Into<Message>) -> Problem {
        Problem::new(ErrorCode::Unavailable, detail).with_retry_after(2)
    }

    /// 504: the requested Raft log position was not applied in time.
    pub fn not_applied(position: u64) -> Problem {
        let detail = format!("this node has not yet applied Raft log position {position}");
        Problem::new(ErrorCode::NodeBehind, detail).with_retry_after(1)
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let retry_after_s = self.retry_after_s;
        let mut response = (status, Json(&self)).into_response();
        if status == StatusCode::UNPROCESSABLE_ENTITY {
            response.extensions_mut().insert(self);
        }
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if let Some(seconds) = retry_after_s {
            headers.insert(header::RETRY_AFTER, seconds.into());
        }
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"tandem\""));
        }
        response
    }
}

impl From<ImportError> for Problem {
    fn from(bad: ImportError) -> Problem {
        let errors = if bad.0.len() > 1 { Message::texts(&bad.0).into() } else { Box::default() };
        let problem = Problem::invalid("body", bad.to_string());
        Problem { errors, messages: bad.0.into(), ..problem }
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Problem {
        let has_lost_text = refusal.has_lost_text();
        let (text, reason) = match &refusal {
            _ if has_lost_text => (REFUSED_EARLIER.into(), None),
            Refusal::Conflict(why) | Refusal::PaymentRequired(why) => {
                (why.message().cloned().unwrap_or_else(|| why.to_string().into()), why.code())
            }
            _ => (describe(&refusal), None),
        };
        let code = match refusal {
            Refusal::NoTenant(_)
            | Refusal::NoExtension(_)
            | Refusal::NoSuch(_)
            | Refusal::NoBinding
            | Refusal::NoCall => return Problem::not_found(text),
            Refusal::Invalid { field, .. } if has_lost_text => return Problem::invalid(field, text),
            Refusal::Invalid { field, why } => return Problem::refused_value(field, &why),
            Refusal::NotInForce { needs, current } => {
                let detail = format!(
                    "nothing was changed: this request needs state machine version {needs}, and version {current} is \
                     active; finish the upgrade of every node, and if the version is held, run `tandem cluster version \
                     --raise`"
                );
                return Problem::new(ErrorCode::UpgradePending, detail);
            }
            Refusal::RestoreConflicts { first, more } => return Problem::restore_conflicts(first, more),
            Refusal::KeyReused => return Problem::key_reused(),
            Refusal::OutcomeForgotten => ErrorCode::OutcomeUnknown,
            Refusal::StaleIncarnation
            | Refusal::StaleNodeEpoch { .. }
            | Refusal::StaleCallEpoch { .. }
            | Refusal::StaleRevision { .. }
            | Refusal::OutOfOrder
            | Refusal::NoLease { .. }
            | Refusal::StaleAttempt { .. }
            | Refusal::LeaseRenewed { .. }
            | Refusal::StaleClusterKey { .. } => ErrorCode::StaleRequest,
            Refusal::ResourceChanged => ErrorCode::ResourceChanged,
            Refusal::Exists(_) => ErrorCode::AlreadyExists,
            Refusal::Taken { .. } => ErrorCode::AlreadyInUse,
            Refusal::LimitReached { name, .. } if name.starts_with("customers_") => {
                let field = name.trim_start_matches("customers_");
                let why = format!(
                    "it bounds the sum of limits.{field} over all of the reseller's customers, so each of them, \
                     including the existing ones, needs that limit"
                );
                return Problem::new(ErrorCode::LimitReached, text).append_detail(&why);
            }
            Refusal::LimitReached { .. } => ErrorCode::LimitReached,
            Refusal::TrunkFull(_) | Refusal::TrunkAtRate { .. } => ErrorCode::TrunkFull,
            Refusal::NoCredit => ErrorCode::InsufficientCredit,
            Refusal::SpendLimit(_) => ErrorCode::SpendLimitReached,
            Refusal::ClassNotAllowed(_) => ErrorCode::NumberClassBarred,
            Refusal::ExtensionBlocked(_) => ErrorCode::ExtensionBlocked,
            Refusal::Busy(_) => ErrorCode::ActiveCalls,
            Refusal::TooOld { .. } | Refusal::Conflict(_) => ErrorCode::Conflict,
            Refusal::PaymentRequired(_) => return Problem { reason, ..Problem::payment_required(text) },
            Refusal::Suspended => ErrorCode::AccountSuspended,
        };
        Problem { reason, ..Problem::new(code, text) }
    }
}

impl From<ValidationError> for Problem {
    fn from(ValidationError { field, why }: ValidationError) -> Problem {
        Problem::refused_value(field, &why)
    }
}

impl From<ProposeError> for Problem {
    fn from(error: ProposeError) -> Problem {
        match error {
            ProposeError::TooLong => Problem::too_large(error.to_string()),
            ProposeError::Unknown { .. } => Problem::new(
                ErrorCode::NoQuorum,
                "no quorum responded in time; the change may still be applied, so retry with the same Idempotency-Key",
            ).with_retry_after(2),
            ProposeError::Overloaded | ProposeError::Stopped => Problem::unavailable(error.to_string()),
        }
    }
}

impl From<StoreFileError> for Problem {
    fn from(error: StoreFileError) -> Problem {
        match error {
            StoreFileError::TooLong => Problem::too_large(error.to_string()),
            StoreFileError::Disk(_) | StoreFileError::NoReplica => Problem::unavailable(error.to_string()),
        }
    }
}

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Problem {
        Problem::unavailable(error.to_string())
    }
}

impl From<ArchiveError> for Problem {
    fn from(error: ArchiveError) -> Problem {
        match error {
            ArchiveError::BadCursor => {
                Problem::bad_parameter("cursor", "invalid cursor; use the next_cursor of a previous response")
            }
            rebuilding @ ArchiveError::Rebuilding { .. } => Problem::unavailable(rebuilding.to_string()),
            ArchiveError::Unavailable(why) => {
                tracing::warn!(%why, "cannot read the archive");
                let detail = "these records are in an object store that is not available; try again later";
                Problem { waits_for: Some(Awaited::ObjectStore), ..Problem::unavailable(detail) }
            }
            ArchiveError::Damaged { .. } => Problem::unavailable(
                "these records are damaged on this node, and not repaired yet; use another node",
            ),
            ArchiveError::Storage(why) => {
                tracing::error!(%why, "cannot read the archive");
                Problem::internal()
            }
        }
    }
}

impl From<HangupError> for Problem {
    fn from(error: HangupError) -> Problem {
        match error {
            HangupError::NotFound => Problem::not_found("no such call, or it has ended"),
            HangupError::Unreachable(why) => Problem::unreachable(why),
            HangupError::Overloaded => Problem::unavailable("the node is overloaded; try again shortly"),
            HangupError::Refused(why) => Problem::conflict(why),
        }
    }
}

impl From<PlanError> for Problem {
    fn from(error: PlanError) -> Problem {
        Problem::refused_value(error.what, &error.why)
    }
}

#[cfg(test)]
mod tests {
    use tandem_callflow::reason;

    use super::*;

    #[test]
    fn a_missing_resource_maps_to_404_and_a_conflict_to_409() {
        assert_eq!(Problem::from(Refusal::NoTenant("x".into())).status, 404);
        assert_eq!(Problem::from(Refusal::Taken { what: "a".into(), owner: "b".into() }).status, 409);
        assert_eq!(Problem::from(Refusal::KeyReused).status, 422);
    }

    #[test]
    fn a_refusal_has_its_own_code_and_the_released_type() {
        let problem = serde_json::to_value(Problem::from(Refusal::Busy("tenant acme".into()))).unwrap();
        let expected = serde_json::json!({"type": "urn:tandem:problem:conflict", "code": "active_calls", "status": 409,
            "title": "Conflict with the current state", "detail": "tenant acme has active calls"});
        assert_eq!(problem, expected);
    }

    #[test]
    fn an_invalid_value_has_the_code_and_the_text_of_its_reason() {
        let error = tandem_state::config::check_email("email", "ann").unwrap_err();
        let problem = serde_json::to_value(Problem::from(error)).unwrap();
        assert_eq!(problem["code"], "invalid_value");
        assert_eq!(problem["reason"], "bad_email");
        assert_eq!(problem["detail"], "\"ann\" is not an e-mail address");
    }

    #[test]
    fn a_refusal_without_its_text_keeps_its_code_and_field_and_says_what_to_do() {
        for refusal in [
            Refusal::Invalid { field: "name".into(), why: reason!(Required, "is empty") },
            Refusal::Conflict(reason!(Unavailable, "out of stock")),
            Refusal::PaymentRequired(reason!(InsufficientCredit, "1.50 GBP is missing")),
        ] {
            let again = Problem::from(refusal.without_text());
            let first = Problem::from(refusal);
            assert!(first.reason.is_some(), "{first:?}");
            assert_eq!(again, Problem { detail: REFUSED_EARLIER.to_owned(), reason: None, ..first });
        }
    }

    #[test]
    fn a_client_reads_the_errors_of_other_releases() {
        for code in ["", r#""code": "of_a_later_release","#] {
            let text = format!(r#"{{{code} "type": "t", "title": "T", "status": 409, "detail": "d"}}"#);
            assert_eq!(serde_json::from_str::<Problem>(&text).unwrap().code, ErrorCode::Unknown);
        }
    }

    #[test]
    fn a_limit_of_one_does_not_stand_before_a_plural() {
        let detail = |limit| Problem::from(Refusal::LimitReached { name: "rooms".into(), limit }).detail;
        assert!(detail(1).contains("limit of 1 for rooms is reached"), "{}", detail(1));
        assert!(detail(2).contains("limit of 2 rooms is reached"), "{}", detail(2));
    }

    #[test]
    fn a_resellers_sum_names_the_limit_that_each_customer_needs() {
        let problem = Problem::from(Refusal::LimitReached { name: "customers_calls".into(), limit: 20 });
        assert_eq!(problem.code, ErrorCode::LimitReached);
        assert!(problem.detail.contains("the sum of limits.calls"), "{}", problem.detail);
    }

    #[test]
    fn a_503_has_a_retry_after_header() {
        let response = Problem::unavailable("no quorum").into_response();
        assert_eq!(response.status(), 503);
        assert_eq!(response.headers()[header::RETRY_AFTER], "2");
        assert_eq!(response.headers()[header::CONTENT_TYPE], "application/problem+json");
    }
}
