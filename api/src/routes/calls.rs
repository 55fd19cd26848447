//! Calls that are up: looking at them, hanging them up.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use tandem_state::{Call, CallId, LegDirection, State, TenantId};

use super::Shared;
use crate::api::Api;
use crate::audit_queue::Writing;
use crate::change::{Order, audit};
use crate::freshness::Freshness;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{Answer, Gone};
use crate::session::Session;
use crate::views::{BusyView, CallView};

type Calls = Result<Answer<List<CallView>>, Problem>;

/// Calls of all tenants.
#[utoipa::path(get, path = "/v1/calls", tag = "calls", params(PageQuery, Freshness),
    responses((status = 200, body = List<CallView>)))]
pub(crate) async fn list_all(session: Session, Query(page): Query<PageQuery>) -> Calls {
    session.operator()?;
    Ok(session.answer(cut(&session.view, None, None, &page)?))
}

/// A tenant's calls.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls", tag = "calls",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<CallView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Calls {
    let (tenant, _) = session.tenant(&tenant)?;
    let only = session.only();
    Ok(session.answer(cut(&session.view, Some(tenant), only, &page)?))
}

/// Which extensions of a tenant are in a call: all colleagues see that, and not with whom.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/busy", tag = "calls", params(("tenant" = String, Path), Freshness),
    responses((status = 200, body = List<BusyView>)))]
pub(crate) async fn busy(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<Answer<List<BusyView>>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let view = &session.view;
    let legs = view.calls.legs.values().filter_map(|leg| Some((leg, view.calls.active.get(&leg.call)?)));
    let mut found: BTreeMap<&str, bool> = BTreeMap::new();
    for (leg, call) in legs.filter(|(_, call)| call.tenant == tenant) {
        if view.extension(tenant, &leg.party.number).is_some() {
            let has_called = leg.direction == LegDirection::In;
            let talks = leg.answered.is_some() || (has_called && call.answer.is_some());
            *found.entry(&leg.party.number).or_default() |= talks;
        }
    }
    let items = found.into_iter().map(|(number, talks)| BusyView { number: number.to_owned(), talks });
    Ok(session.answer(List { items: items.collect(), next_cursor: None }))
}

/// One call of any tenant.
#[utoipa::path(get, path = "/v1/calls/{id}", tag = "calls", params(("id" = String, Path), Freshness),
    responses((status = 200, body = CallView)))]
pub(crate) async fn show_any(session: Session, Path(id): Path<String>) -> Result<Answer<CallView>, Problem> {
    session.operator()?;
    let call = find(&session.view, None, &id)?;
    Ok(session.answer(CallView::of(&session.view, call)))
}

/// One call of a tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls/{id}", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness), responses((status = 200, body = CallView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<CallView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let call = find_own(&session, tenant, &id)?;
    Ok(session.answer(CallView::of(&session.view, call)))
}

/// Hangs up a call of any tenant. Repeating it does no harm: a call that has ended is 404.
#[utoipa::path(delete, path = "/v1/calls/{id}", tag = "calls", params(("id" = String, Path)),
    responses((status = 204, description = "its owner has the order")))]
pub(crate) async fn hangup_any(api: Shared, Path(id): Path<String>, order: Order) -> Result<Gone, Problem> {
    order.session.operator()?;
    hang_up(&api, &order.session, None, &id).await
}

/// Hangs up a call of a tenant. Repeating it does no harm: a call that has ended is 404.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/calls/{id}", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "its owner has the order")))]
pub(crate) async fn hangup(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    let (tenant, _) = order.session.tenant(&tenant)?;
    find_own(&order.session, tenant, &id)?;
    hang_up(&api, &order.session, Some(tenant), &id).await
}

async fn hang_up(api: &Api, session: &Session, tenant: Option<TenantId>, id: &str) -> Result<Gone, Problem> {
    let call = find(&session.view, tenant, id)?.id;
    let place = api.audits.place().ok_or_else(|| {
        Problem::unavailable(
            "too many hang-ups are under way or wait to be written into the audit: is there a quorum?",
        )
    })?;
    tracing::info!(%call, token = session.token_id, "hang-up ordered");
    api.switch.hangup(call, session.principal()).await?;
    if let Some(writing) = place.done(&session.token_id, call) {
        tokio::spawn(keep_in_audit(api.clone(), session.clone(), call, writing));
    }
    Ok(Gone { position: session.view.position })
}

/// The call is ended whether or not there is a quorum. That it was is told to the log until that has it, some minutes at
/// most and no longer than this process runs: a hang-up in a longer outage is in this node's own log alone.
async fn keep_in_audit(api: Api, session: Session, call: CallId, writing: Writing) {
    for _ in 0..AUDIT_TRIES_MAX {
        match audit(&api, &session, format!("hang up call {call}")).await {
            Ok(()) => return drop(writing),
            Err(problem) => tracing::warn!(%call, ?problem, "a hang-up is not in the audit yet"),
        }
        tokio::time::sleep(AUDIT_PAUSE).await;
    }
    tracing::error!(%call, token = session.token_id, "a hang-up never came into the audit");
}

/// How often a hang-up is told to the audit ...
const AUDIT_TRIES_MAX: u32 = 60;
/// ... and how long after the try before.
const AUDIT_PAUSE: Duration = Duration::from_secs(2);

fn find<'a>(state: &'a State, tenant: Option<TenantId>, id: &str) -> Result<&'a Call, Problem> {
    let call = id.parse().ok().and_then(|id: CallId| state.calls.active.get(&id));
    let call = call.filter(|call| tenant.is_none_or(|tenant| call.tenant == tenant));
    call.ok_or_else(|| Problem::not_found("no such call, or it has ended: then `tandem cdrs` has it"))
}

/// For its user, a call of another extension is not there.
pub(super) fn find_own<'a>(session: &'a Session, tenant: TenantId, id: &str) -> Result<&'a Call, Problem> {
    let call = find(&session.view, Some(tenant), id)?;
    match session.only().is_none_or(|extension| is_of(&session.view, call, extension)) {
        true => Ok(call),
        false => find(&session.view, Some(tenant), ""),
    }
}

fn is_of(state: &State, call: &Call, extension: &str) -> bool {
    let mut legs = call.legs.iter().filter_map(|leg| state.calls.legs.get(leg));
    legs.any(|leg| leg.party.number == extension)
}

fn cut(
    state: &State,
    tenant: Option<TenantId>,
    only: Option<&str>,
    page: &PageQuery,
) -> Result<List<CallView>, Problem> {
    let after: Option<CallId> = page.after::<String>()?.and_then(|id| id.parse().ok());
    let from = after.map_or(Bound::Unbounded, Bound::Excluded);
    let following = state.calls.active.range((from, Bound::Unbounded)).map(|(_, call)| call);
    let following = following.filter(|call| tenant.is_none_or(|tenant| call.tenant == tenant));
    let following = following.filter(|call| only.is_none_or(|extension| is_of(state, call, extension)));
    let (calls, next_cursor) = page.cut(following, |call| call.id.to_string())?;
    Ok(List { items: calls.into_iter().map(|call| CallView::of(state, call)).collect(), next_cursor })
}
