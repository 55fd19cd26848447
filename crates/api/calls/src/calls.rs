//! Active calls and their control, conferences and call flows.
//!
//! Active calls: list, inspect and hang up, and the busy state of extensions (BLF).

mod blocklist;
pub(crate) mod call_control;
pub(crate) mod call_handling;
pub(crate) mod conferences;
pub(crate) mod explain;
mod feature_codes;
pub(crate) mod flow_simulation;
pub(crate) mod hours;
pub(crate) mod parking;
mod ring_groups;
pub(crate) mod scheduled_calls;
pub(crate) mod streams;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::audit_queue::PendingAudit;
use tandem_api_core::change::{WriteRequest, audit};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::guards::calls::involves;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{BusyView, CallView};
use tandem_state::{Call, CallId, LegDirection, State, TenantId};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(busy), Access::USER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(show_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(hangup_any), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(hangup), Access::USER, BodyLimit::None, ListKind::No);
    ring_groups::add_to(table);
    blocklist::add_to(table);
    call_control::add_to(table);
    call_handling::add_to(table);
    conferences::add_to(table);
    explain::add_to(table);
    feature_codes::add_to(table);
    flow_simulation::add_to(table);
    hours::add_to(table);
    parking::add_to(table);
    scheduled_calls::add_to(table);
    streams::add_to(table);
}

/// List all active calls
///
/// Returns the active calls of all tenants.
#[utoipa::path(get, path = "/v1/calls", tag = "calls", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<CallView>)))]
pub(crate) async fn list_all(list: Listing) -> Listed {
    list.with_lone_rows().read(move |session, page| page_of_calls(session, None, page)).await
}

/// List a tenant's active calls
///
/// Users see only the calls of their own extension.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls", tag = "calls",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<CallView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.with_lone_rows()
        .read(move |session, page| {
            let (tenant, _) = session.tenant(&tenant)?;
            page_of_calls(session, Some(tenant), page)
        })
        .await
}

/// List busy extensions
///
/// Returns the extensions that are ringing or on a call, as for a BLF panel. Every user of the tenant may read this. It
/// does not reveal the other party.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/busy", tag = "calls",
    params(("tenant" = String, Path), ReadConsistency),
    responses((status = 200, body = List<BusyView>)))]
pub(crate) async fn busy(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        let (tenant, _) = session.tenant(&tenant)?;
        let view = &session.view;
        let legs =
            view.calls.legs().values().filter_map(|leg| Some((leg, view.calls.active().get(&leg.call)?)));
        let mut found: BTreeMap<&str, bool> = BTreeMap::new();
        for (leg, call) in legs.filter(|(_, call)| call.tenant == tenant) {
            if view.extension(tenant, &leg.party.number).is_some() {
                let is_caller = leg.direction == LegDirection::In;
                let talks = leg.answered.is_some() || (is_caller && call.answer.is_some());
                *found.entry(&leg.party.number).or_default() |= talks;
            }
        }
        let items = found.into_iter().map(|(number, talks)| BusyView { number: number.to_owned(), talks });
        Ok(List { items: items.collect(), next_cursor: None })
    })
    .await
}

/// Get an active call of any tenant
#[utoipa::path(get, path = "/v1/calls/{id}", tag = "calls", params(("id" = String, Path), ReadConsistency),
    responses((status = 200, body = CallView)))]
pub(crate) async fn show_any(
    session: Session,
    Path(id): Path<String>,
) -> Result<JsonResponse<CallView>, Problem> {
    let call = find(&session.view, None, &id)?;
    Ok(session.respond(call_view(&session, call)))
}

/// Get a tenant's active call
///
/// Returns 404 once the call has ended. Its CDRs are then available.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls/{id}", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
        responses((status = 200, body = CallView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<CallView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let call = find_visible(&session, tenant, &id)?;
    Ok(session.respond(call_view(&session, call)))
}

/// Hang up a call of any tenant
///
/// The request is safe to repeat. It returns 404 once the call has ended.
#[utoipa::path(delete, path = "/v1/calls/{id}", tag = "calls", params(("id" = String, Path)),
    responses((status = 204, description = "The node that owns the call has accepted the hang-up")))]
pub(crate) async fn hangup_any(
    api: Shared,
    Path(id): Path<String>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    hang_up(&api, &order.session, None, &id).await
}

/// Hang up a tenant's call
///
/// The request is safe to repeat. It returns 404 once the call has ended. A supervisor with `queues` can hang up only
/// the own calls and those of these queues.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/calls/{id}", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The node that owns the call has accepted the hang-up")))]
pub(crate) async fn hangup(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<NoContent, Problem> {
    let (tenant, _) = order.session.tenant(&tenant)?;
    find_controllable(&order.session, tenant, &id)?;
    hang_up(&api, &order.session, Some(tenant), &id).await
}

async fn hang_up(
    api: &Api,
    session: &Session,
    tenant: Option<TenantId>,
    id: &str,
) -> Result<NoContent, Problem> {
    let call = find(&session.view, tenant, id)?.id;
    let slot = api.audit_queue.reserve().ok_or_else(|| {
        Problem::unavailable(
            "too many hang-ups are in progress or waiting for their audit records; check that the cluster has a quorum",
        )
    })?;
    tracing::info!(%call, token = session.token_id, "hang-up requested through the API");
    api.switch.hangup(call, session.principal()).await?;
    if let Some(pending) = slot.into_pending(&session.token_id, call) {
        tokio::spawn(retry_audit(api.clone(), session.clone(), call, pending));
    }
    Ok(NoContent { position: session.view.position })
}

/// Retries a hang-up's audit record until Raft commits it, because the call ends even without a quorum. The retries
/// stop after some minutes or when the process exits. After a longer outage, only this node's log records the hang-up.
async fn retry_audit(api: Api, session: Session, call: CallId, pending: PendingAudit) {
    for _ in 0..AUDIT_TRIES_MAX {
        match audit(&api, &session, format!("hang up call {call}")).await {
            Ok(()) => return drop(pending),
            Err(problem) => {
                tracing::warn!(%call, ?problem, "cannot write the audit record of a hang-up; retrying")
            }
        }
        tokio::time::sleep(AUDIT_RETRY).await;
    }
    tracing::error!(%call, token = session.token_id, "gave up writing the audit record of a hang-up");
}

const AUDIT_TRIES_MAX: u32 = 60;
const AUDIT_RETRY: Duration = Duration::from_secs(2);

fn find<'a>(state: &'a State, tenant: Option<TenantId>, id: &str) -> Result<&'a Call, Problem> {
    let call = id.parse().ok().and_then(|id: CallId| state.calls.active().get(&id));
    let call = call.filter(|call| tenant.is_none_or(|tenant| call.tenant == tenant));
    call.ok_or_else(|| Problem::not_found("no such active call; if it has ended, see `tandem cdrs`"))
}

/// Finds a call that the session may see. Users get 404 for other extensions' calls.
pub(super) fn find_visible<'a>(
    session: &'a Session,
    tenant: TenantId,
    id: &str,
) -> Result<&'a Call, Problem> {
    let call = find(&session.view, Some(tenant), id)?;
    match session.only_extension().is_none_or(|extension| involves(&session.view, call, extension)) {
        true => Ok(call),
        false => find(&session.view, Some(tenant), ""),
    }
}

/// Finds a call that the session may act on. A supervisor sees all calls, but acts only within `queues`.
pub(super) fn find_controllable<'a>(
    session: &'a Session,
    tenant: TenantId,
    id: &str,
) -> Result<&'a Call, Problem> {
    let call = Some(find_visible(session, tenant, id)?).filter(|call| is_in_own_queues(session, call));
    call.ok_or_else(|| Problem::not_found("no such call in your queues"))
}

fn is_in_own_queues(session: &Session, call: &Call) -> bool {
    let (queue, extension) =
        (call.queued.as_ref().map_or("", |queued| &queued.queue), &session.identity.extension);
    // An anonymous party has no number either.
    session.identity.can_see_queue(queue)
        || (!extension.is_empty() && involves(&session.view, call, extension))
}

fn call_view(session: &Session, call: &Call) -> CallView {
    let may_hang_up = session.identity.limited_to.is_none() && is_in_own_queues(session, call);
    CallView { may_hang_up, ..CallView::of(&session.view, call) }
}

fn page_of_calls(
    session: &Session,
    tenant: Option<TenantId>,
    page: &PageQuery,
) -> Result<List<CallView>, Problem> {
    let (state, only) = (&*session.view, session.only_extension());
    let after: Option<CallId> = page.after::<String>()?.and_then(|id| id.parse().ok());
    let from = after.map_or(Bound::Unbounded, Bound::Excluded);
    let following = state.calls.active().range((from, Bound::Unbounded)).map(|(_, call)| call);
    let following = following.filter(|call| tenant.is_none_or(|tenant| call.tenant == tenant));
    let following = following.filter(|call| only.is_none_or(|extension| involves(state, call, extension)));
    let following = following.filter(|call| state.calls.is_listed(call));
    let (calls, next_cursor) = page.paginate(following, |call| call.id.to_string())?;
    Ok(List { items: calls.into_iter().map(|call| call_view(session, call)).collect(), next_cursor })
}
