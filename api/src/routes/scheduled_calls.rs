//! Calls that Tandem originates: click-to-call, wake-up calls, conference dial-out and queue callbacks. The API calls
//! them `appointments`.

use serde_json::{Map, Value};
use tandem_state::config::{Appointment, UserRole};

use super::{Shared, resources};
use crate::change::{Change, Order};
use crate::freshness::Freshness;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{Answer, Gone};
use crate::session::Session;

/// List a tenant's scheduled calls
///
/// Returns the pending calls, including wake-up calls and queue callbacks. A completed call leaves the list and has a
/// CDR.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments", tag = "appointments",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<Appointment>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<Value>>, Problem> {
    resources::list::<Appointment>(&session, &tenant, &page)
}

/// Get a scheduled call
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness), responses((status = 200, body = Appointment)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<Value>, Problem> {
    resources::show::<Appointment>(&session, &tenant, &id)
}

/// Originate or schedule a call
///
/// Tandem calls one party and, on answer, connects it to the destination. Without `at`, the call starts at once
/// (click-to-call). For example, `{"calls":"101","to":{"number":"+442079460000"}}` rings extension 101 and then dials
/// the number. Users and supervisors can schedule calls only for their own extension.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = Appointment,
    responses((status = 200, body = Appointment)))]
pub(crate) async fn put(
    api: Shared,
    Path(place): Path<(String, String)>,
    change: Change<Map<String, Value>>,
) -> Result<Answer<Value>, Problem> {
    let who = &change.session.who;
    let said = |field| change.body.get(field).and_then(Value::as_str).filter(|said| !said.is_empty());
    if who.role < UserRole::TenantAdmin && said("by").or_else(|| said("calls")) != Some(&who.extension) {
        return Err(Problem::forbidden("`by`, or `calls` if `by` is omitted, must be your own extension"));
    }
    may_change(&change.session, &place)?;
    resources::put::<Appointment>(&api, place, change).await
}

/// Cancel a scheduled call
///
/// Also cancels a queue callback, or stops the ringing of a call that has started.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 204, description = "The call is cancelled")))]
pub(crate) async fn remove(
    api: Shared,
    Path(place): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    may_change(&order.session, &place)?;
    resources::remove::<Appointment>(&api, place, order).await
}

/// A supervisor can see other users' scheduled calls, but cannot change them. Queue callbacks are exempt.
fn may_change(session: &Session, (tenant, id): &(String, String)) -> Result<(), Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let known = session.view.find::<Appointment>(tenant, id).filter(|one| one.callback.is_none());
    let is_others = known.is_some_and(|one| one.maker() != session.who.extension);
    if session.who.role == UserRole::Supervisor && is_others {
        return Err(Problem::forbidden("the scheduled call belongs to another user"));
    }
    Ok(())
}
