//! The users and tokens of a frozen or terminated tenant can only read and pay. Logging in needs no bearer token, so it
//! keeps working, and with it the browser phone and its emergency calls.

use tandem_state::config::UserRole;
use tandem_state::message;

use crate::problem::{ErrorCode, Problem};
use crate::session::Session;

/// Fails with 403 if the session's own tenant is frozen.
pub fn check(Session { identity, view, .. }: &Session) -> Result<(), Problem> {
    if identity.role == UserRole::Operator || !view.commerce.customer(identity.owner).is_frozen() {
        return Ok(());
    }
    Err(Problem::new(
        ErrorCode::AccountFrozen,
        message!(ask_provider, "the account is frozen, so you can only read and pay; contact your provider"),
    ))
}
