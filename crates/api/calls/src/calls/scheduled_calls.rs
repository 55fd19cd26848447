//! Calls that Tandem originates: click-to-call, wake-up calls, conference dial-out and queue callbacks. The API calls
//! them `appointments`.

use serde_json::{Map, Value};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::{self, MergePatch, Replacement};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::Warned;
use tandem_callflow::reason;
use tandem_state::config::{Kind, Number, ScheduledCall, UserRole};
use tandem_state::message;
use tandem_state::numbers::dial_plan::leads_out;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(patch), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::USER, BodyLimit::None, ListKind::No);
}

/// List a tenant's scheduled calls
///
/// Returns the pending calls, including wake-up calls and queue callbacks. A completed call leaves the list and has a
/// CDR.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments", tag = "appointments",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<ScheduledCall>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.rows(move |session, page| resources::list(session, Kind::ScheduledCall, &tenant, page)).await
}

/// Get a scheduled call
#[utoipa::path(get, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
        responses((status = 200, body = ScheduledCall)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<Value>, Problem> {
    resources::show(&session, Kind::ScheduledCall, &tenant, &id)
}

/// Originate or schedule a call
///
/// Tandem calls one party and, on answer, connects it to the destination. Without `at`, the call starts at once
/// (click-to-call). For example, `{"calls":"101","to":{"number":"+442079460000"}}` rings extension 101 and then dials
/// the number. Users and supervisors can schedule calls only for their own extension.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = ScheduledCall,
    responses((status = 200, body = ScheduledCall)))]
pub(crate) async fn put(
    api: Shared,
    Path(path): Path<(String, String)>,
    change: JsonRequest<Map<String, Value>>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    resources::put_with(&api, Kind::ScheduledCall, path, change, |wanted| replace(&api, wanted)).await
}

/// Change fields of a scheduled call
#[utoipa::path(patch, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)),
    request_body(content = MergePatch, content_type = "application/merge-patch+json"),
    responses((status = 200, body = ScheduledCall)))]
pub(crate) async fn patch(
    api: Shared,
    path: Path<(String, String)>,
    change: JsonRequest<Map<String, Value>>,
) -> Result<Warned<JsonResponse<Value>>, Problem> {
    put(api, path, change).await
}

async fn replace(api: &Api, wanted: Replacement) -> Result<Warned<JsonResponse<Value>>, Problem> {
    let identity = &wanted.session.identity;
    let text_of = |field| wanted.body.get(field).and_then(Value::as_str).filter(|text| !text.is_empty());
    if identity.role < UserRole::TenantAdmin
        && text_of("by").or_else(|| text_of("calls")) != Some(&identity.extension)
    {
        return Err(Problem::forbidden(message!(
            only_own_extension,
            "`by`, or `calls` if `by` is omitted, must be your own extension"
        )));
    }
    may_change(&wanted.session, &wanted.tenant, &wanted.key)?;
    if let (Some(calls), None) = (text_of("calls"), text_of("at"))
        && wanted.body.get("to").is_some_and(|to| to.get("room").is_some())
    {
        check_invited(&wanted.session, &wanted.tenant, calls)?;
    }
    resources::replace(api, Kind::ScheduledCall, wanted).await
}

/// An invitation to a conference starts at once, so a number that leads nowhere is an error, and not only a warning.
fn check_invited(session: &Session, tenant: &str, number: &str) -> Result<(), Problem> {
    let (id, _) = session.tenant(tenant)?;
    let is_own =
        session.view.extension(id, number).is_some() || session.view.find::<Number>(id, number).is_some();
    // `apply` refuses an emergency number, with its own reason.
    if is_own || leads_out(&session.view, id, number) || session.view.is_emergency(id, number) {
        return Ok(());
    }
    Err(Problem::refused_value(
        "calls",
        &reason!(BadNumber as needs_number, "is not an extension, a number of the tenant or a PSTN number"),
    ))
}

/// Cancel a scheduled call
///
/// Also cancels a queue callback, or stops the ringing of a call that has started.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/appointments/{id}", tag = "appointments",
    params(("tenant" = String, Path), ("id" = String, Path)),
        responses((status = 204, description = "The call is cancelled")))]
pub(crate) async fn remove(
    api: Shared,
    Path(path): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    may_change(&order.session, &path.0, &path.1)?;
    resources::remove(&api, Kind::ScheduledCall, path, order).await
}

/// A supervisor can see other users' scheduled calls, but cannot change them. Queue callbacks are exempt.
fn may_change(session: &Session, tenant: &str, id: &str) -> Result<(), Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let known = session.view.find::<ScheduledCall>(tenant, id).filter(|one| one.callback.is_none());
    let belongs_to_another = known.is_some_and(|one| one.calling_extension() != session.identity.extension);
    if session.identity.role == UserRole::Supervisor && belongs_to_another {
        return Err(Problem::forbidden(message!(
            only_own_extension,
            "the scheduled call belongs to another user"
        )));
    }
    Ok(())
}
