//! Sends the clients of a tenant that has moved to its new cluster. Operators can still read the old copy.

use axum::http::Method;
use axum::response::{IntoResponse as _, Redirect, Response};
use tandem_state::config::UserRole;
use tandem_state::{State, TenantId};

use crate::problem::{ErrorCode, Problem};
use crate::session::Session;

/// Fails with 409 if the session's own tenant has moved, or if it is being handed over and the request is a change.
pub(crate) fn check(Session { identity, view, .. }: &Session, method: &Method) -> Result<(), Problem> {
    let is_allowed =
        identity.role == UserRole::Operator || (method.is_safe() && !view.has_moved(identity.owner));
    let own = view.tenant(identity.owner).filter(|_| !is_allowed);
    match own.and_then(|own| view.moves.refusal_for(own)) {
        Some(refusal) => Err(Problem::new(ErrorCode::TenantMoved, Problem::from(refusal).detail)),
        None => Ok(()),
    }
}

/// The redirect to the same path in the new cluster, if the tenant has moved.
pub(crate) fn redirect(view: &State, tenant: TenantId, path: &str) -> Option<Response> {
    let (_, departure) = view.moves.departure_of(view.tenant(tenant).filter(|_| view.has_moved(tenant))?)?;
    let url = format!("{}{path}", departure.to.first_url());
    url.bytes().all(|byte| byte.is_ascii_graphic()).then(|| Redirect::temporary(&url).into_response())
}
