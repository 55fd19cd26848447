//! Sends the clients of a tenant that has moved to its new cluster. Operators can still read the old copy.

use axum::http::Method;
use axum::response::{IntoResponse as _, Redirect, Response};
use tandem_state::config::UserRole;
use tandem_state::{State, TenantId};

use crate::problem::{ErrorCode, Problem};
use crate::session::Session;

/// Fails with 409 if the session's own tenant has moved, or if it is being handed over and the request is a change.
pub fn check(Session { identity, view, .. }: &Session, method: &Method) -> Result<(), Problem> {
    let is_allowed =
        identity.role == UserRole::Operator || (method.is_safe() && !view.has_moved(identity.owner));
    if is_allowed { Ok(()) } else { refuse_if_leaving(view, identity.owner) }
}

/// Fails with 409 if the tenant has moved. For a link, which has no session.
pub fn check_link(view: &State, tenant: TenantId) -> Result<(), Problem> {
    if view.has_moved(tenant) { refuse_if_leaving(view, tenant) } else { Ok(()) }
}

fn refuse_if_leaving(view: &State, tenant: TenantId) -> Result<(), Problem> {
    match view.tenant(tenant).and_then(|own| view.moves.refusal_for(own)) {
        Some(refusal) => Err(Problem::new(ErrorCode::TenantMoved, Problem::from(refusal).detail)),
        None => Ok(()),
    }
}

/// The redirect to the same path in the new cluster, if the tenant has moved.
pub fn redirect(view: &State, tenant: TenantId, path: &str) -> Option<Response> {
    let (_, departure) = view.moves.departure_of(view.tenant(tenant).filter(|_| view.has_moved(tenant))?)?;
    let url = format!("{}{path}", departure.to.first_url());
    url.bytes().all(|byte| byte.is_ascii_graphic()).then(|| Redirect::temporary(&url).into_response())
}
