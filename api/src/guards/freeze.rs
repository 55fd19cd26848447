//! The users and tokens of a frozen or terminated tenant can only read and pay. Logging in needs no bearer token, so it
//! keeps working, and with it the browser phone and its emergency calls.

use axum::http::Method;
use tandem_state::State;
use tandem_state::config::UserRole;

use crate::problem::Problem;
use crate::session::TokenIdentity;

/// Fails with 403 if the identity's own tenant is frozen and the operation is not allowed then.
pub(crate) fn check(
    view: &State,
    identity: &TokenIdentity,
    method: &Method,
    route: &str,
) -> Result<(), Problem> {
    let is_frozen = identity.role != UserRole::Operator && view.customer(identity.owner).is_frozen();
    if !is_frozen || is_allowed_while_frozen(method, route) {
        return Ok(());
    }
    Err(Problem::forbidden("the account is frozen, so you can only read and pay; contact your provider"))
}

/// Reading, paying, and revoking a token that has leaked.
fn is_allowed_while_frozen(method: &Method, route: &str) -> bool {
    matches!(
        (method.as_str(), route.strip_prefix("/v1/tenants/{tenant}/").unwrap_or_default()),
        ("GET" | "HEAD", _)
            | ("POST", "payments" | "payments/{id}/cancel" | "cards")
            | ("PUT", "payment-settings")
            | ("DELETE", "cards/{id}" | "tokens/{id}")
    )
}
