//! Calls that the switch makes itself: wake-up calls, invitations into rooms, calls that a program begins, and callers who wait for their turn at
//! home.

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

/// The calls that the switch is still to make for a tenant. One that was made is gone; a CDR tells of it.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments", tag = "appointments",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<Appointment>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<Value>>, Problem> {
    resources::list::<Appointment>(&session, &tenant, &page)
}

/// One of them.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness), responses((status = 200, body = Appointment)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<Value>, Problem> {
    resources::show::<Appointment>(&session, &tenant, &id)
}

/// Has the switch call somebody, and put him through when he answers. Without `at` that is done at once: `{"calls": "101", "to": {"number":
/// "+442079460000"}}` rings 101, and then London.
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
        return Err(Problem::forbidden("`by` is your own extension, or you have yourself called"));
    }
    may_change(&change.session, &place)?;
    resources::put::<Appointment>(&api, place, change).await
}

/// Has it not call him.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 204, description = "it is removed")))]
pub(crate) async fn remove(
    api: Shared,
    Path(place): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    may_change(&order.session, &place)?;
    resources::remove::<Appointment>(&api, place, order).await
}

/// A supervisor sees what others have made, and leaves it alone.
fn may_change(session: &Session, (tenant, id): &(String, String)) -> Result<(), Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let known = session.view.find::<Appointment>(tenant, id).filter(|one| one.callback.is_none());
    let is_others = known.is_some_and(|one| one.maker() != session.who.extension);
    if session.who.role == UserRole::Supervisor && is_others {
        return Err(Problem::forbidden("it is somebody else's"));
    }
    Ok(())
}
