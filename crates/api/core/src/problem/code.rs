//! The stable codes of API errors. A released code is never renamed, and keeps its status.

use serde::{Deserialize, Serialize};

/// A class of error codes: the HTTP status, the last part of the problem's `type`, and its `title`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Class(pub(super) u16, pub(super) &'static str, pub(super) &'static str);

const BAD_REQUEST: Class = Class(400, "bad-request", "Bad request");
const UNAUTHORIZED: Class = Class(401, "unauthorized", "Authentication required");
const PAYMENT_REQUIRED: Class = Class(402, "payment-required", "Payment required");
const FORBIDDEN: Class = Class(403, "forbidden", "Permission denied");
const NOT_FOUND: Class = Class(404, "not-found", "Not found");
const METHOD_NOT_ALLOWED: Class = Class(405, "method-not-allowed", "Method not allowed");
const TIMEOUT: Class = Class(408, "timeout", "Request timed out");
const CONFLICT: Class = Class(409, "conflict", "Conflict with the current state");
const PRECONDITION_FAILED: Class = Class(412, "precondition-failed", "Precondition failed");
const TOO_LARGE: Class = Class(413, "too-large", "Request body too large");
const UNSUPPORTED_MEDIA_TYPE: Class = Class(415, "unsupported-media-type", "Unsupported media type");
const INVALID: Class = Class(422, "invalid", "Invalid value");
const KEY_REUSED: Class = Class(422, "key-reused", "Idempotency key already used");
const TOO_MANY: Class = Class(429, "too-many", "Too many requests");
const INTERNAL: Class = Class(500, "internal", "Internal error");
const UNREACHABLE: Class = Class(502, "unreachable", "Node unreachable");
const UNAVAILABLE: Class = Class(503, "unavailable", "Service unavailable");
const BEHIND: Class = Class(504, "behind", "Node is lagging");

macro_rules! codes {
    ($($code:ident: $class:ident, $meaning:literal;)*) => {
        /// The reason for an error, for programs.
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub enum ErrorCode {
            $(#[doc = $meaning] $code,)*
            /// A client's value for the code of a later release, or for an earlier release's error without one.
            #[default]
            #[serde(other)]
            Unknown,
        }

        impl ErrorCode {
            /// Each code that the API sends, with its HTTP status and its meaning. The manual lists these.
            pub const ALL: &'static [(ErrorCode, u16, &'static str)] = &[$((ErrorCode::$code, $class.0, $meaning)),*];

            pub(super) fn class(self) -> Class {
                match self {
                    $(ErrorCode::$code => $class,)*
                    ErrorCode::Unknown => INTERNAL,
                }
            }
        }
    };
}

codes! {
    BadRequest: BAD_REQUEST, "The request is malformed, such as a body that is not JSON.";
    BadParameter: BAD_REQUEST, "The parameter or header in `field` is invalid.";
    Unauthorized: UNAUTHORIZED, "The token or the login is missing, wrong or expired.";
    PaymentRequired: PAYMENT_REQUIRED, "The account cannot pay for the order.";
    AccountSuspended: PAYMENT_REQUIRED, "The account is restricted or suspended.";
    Forbidden: FORBIDDEN, "The token lacks the permission.";
    AccountFrozen: FORBIDDEN, "The account is frozen or terminated, so it can only read and pay.";
    PasswordRequired: FORBIDDEN, "The change grants access, and `X-Tandem-Password` is missing or wrong.";
    RecentLoginRequired: FORBIDDEN, "The change grants access, and a user without a password must log in again.";
    NotFound: NOT_FOUND, "The resource, or one that it refers to, does not exist or belongs to another tenant.";
    MethodNotAllowed: METHOD_NOT_ALLOWED, "The path does not have this method.";
    Timeout: TIMEOUT, "The request took too long. A change may still be applied.";
    Conflict: CONFLICT, "The request contradicts the current state.";
    AlreadyExists: CONFLICT, "A resource with this name or number exists.";
    AlreadyInUse: CONFLICT, "The domain, DID, MAC address or e-mail address belongs to another owner.";
    LimitReached: CONFLICT, "A limit of the tenant or the cluster is reached.";
    ActiveCalls: CONFLICT, "The resource has active calls.";
    ResourceChanged: CONFLICT, "Other requests kept changing the resource. Nothing was changed; try again.";
    StaleRequest: CONFLICT, "A call, registration, node or key changed while the request was under way.";
    OutcomeUnknown: CONFLICT, "The request may or may not have been applied, and is too old to retry.";
    UpgradePending: CONFLICT, "The request needs a state machine version that is not active yet.";
    InsufficientCredit: CONFLICT, "The account cannot pay for the call or message.";
    SpendLimitReached: CONFLICT, "A spend limit is reached.";
    NumberClassBarred: CONFLICT, "The tenant may not call this class of numbers.";
    ExtensionBlocked: CONFLICT, "Fraud detection has blocked the extension.";
    TrunkFull: CONFLICT, "All channels of the trunk are in use.";
    TenantMoved: CONFLICT, "The tenant has moved to another cluster, or is moving. `detail` names its URL.";
    PreconditionFailed: PRECONDITION_FAILED,
        "The condition in `If-Match` or `If-None-Match` is false; `field` names the header.";
    TooLarge: TOO_LARGE, "The body exceeds the limit that `detail` names.";
    UnsupportedMediaType: UNSUPPORTED_MEDIA_TYPE, "The body's `Content-Type` is not JSON.";
    InvalidValue: INVALID, "The value in `field` is invalid, or other resources refer to the one to delete.";
    IdempotencyKeyReused: KEY_REUSED, "The `Idempotency-Key` was used for another request.";
    TooManyRequests: TOO_MANY, "A rate limit is reached. Wait for `retry_after_s`.";
    Internal: INTERNAL, "The node failed; its log has the cause.";
    NodeUnreachable: UNREACHABLE, "Another node does not respond.";
    Unavailable: UNAVAILABLE, "The node cannot serve the request at present. Try again, or use another node.";
    NoQuorum: UNAVAILABLE,
        "No quorum responded. A change may still be applied, so retry with the same `Idempotency-Key`.";
    NodeBehind: BEHIND, "The node has not yet applied the requested Raft log position.";
}
