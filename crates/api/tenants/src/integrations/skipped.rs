//! The items that webhooks, CRMs and CDR feeds have refused: their list, their retry and their dismissal.

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute, is_repeated};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::integrations::skipped::SkippedDeliveryView;
use tandem_state::outbox::SkippedAction;
use utoipa::ToSchema;

const IDS_MAX: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list_all), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
    table.route(handler!(retry_any), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(dismiss_any), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
    table.route(handler!(retry), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(dismiss), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
}

/// A selection of skipped deliveries.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SkippedDeliveriesBody {
    /// IDs. From 1 to 1,000 IDs of the list. Those that have left it are ignored. Example: `[17, 18]`.
    ids: Vec<u64>,
}

/// List all skipped deliveries
///
/// Returns the events, calls and CDRs that any webhook, CRM or CDR feed has refused and still lacks, newest first.
#[utoipa::path(get, path = "/v1/skipped-deliveries", tag = "webhooks", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<SkippedDeliveryView>)))]
async fn list_all(list: Listing) -> Listed {
    list.read(move |session, page| {
        let before: u64 = page.after()?.unwrap_or(u64::MAX);
        read(session, page, session.view.outbox.skipped().range(..before).rev().map(|(id, _)| *id))
    })
    .await
}

/// List a tenant's skipped deliveries
///
/// Returns the events and calls that the tenant's webhooks and CRMs have refused and still lack, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/skipped-deliveries", tag = "webhooks",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<SkippedDeliveryView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let before: u64 = page.after()?.unwrap_or(u64::MAX);
        let own = session.view.outbox.skipped_of(session.tenant(&tenant)?.0);
        let mut ids: Vec<u64> = own.filter(|id| *id < before).collect();
        ids.sort_unstable();
        read(session, page, ids.into_iter().rev())
    })
    .await
}

fn read(
    session: &Session,
    page: &PageQuery,
    ids: impl Iterator<Item = u64>,
) -> Result<List<SkippedDeliveryView>, Problem> {
    let (found, next_cursor) = page.paginate(ids, |id| *id)?;
    let view =
        |id: u64| Some(SkippedDeliveryView::of(&session.view, id, session.view.outbox.skipped().get(&id)?));
    Ok(List { items: found.into_iter().filter_map(view).collect(), next_cursor })
}

/// Retry skipped deliveries
///
/// Sends each item once more. A delivered item leaves the list, and any other stays with its new error.
#[utoipa::path(post, path = "/v1/skipped-deliveries/retry", tag = "webhooks", request_body = SkippedDeliveriesBody,
    responses((status = 204, description = "The retries are queued")))]
async fn retry_any(api: Shared, request: JsonRequest<SkippedDeliveriesBody>) -> Result<NoContent, Problem> {
    act(&api, request, None, SkippedAction::Retry).await
}

/// Dismiss skipped deliveries
///
/// Takes items off the list. Their receivers do not get them.
#[utoipa::path(post, path = "/v1/skipped-deliveries/dismiss", tag = "webhooks", request_body = SkippedDeliveriesBody,
    responses((status = 204, description = "The items are dismissed")))]
async fn dismiss_any(api: Shared, request: JsonRequest<SkippedDeliveriesBody>) -> Result<NoContent, Problem> {
    act(&api, request, None, SkippedAction::Dismiss).await
}

/// Retry a tenant's skipped deliveries
///
/// Sends each item once more. A delivered item leaves the list, and any other stays with its new error.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/skipped-deliveries/retry", tag = "webhooks",
    params(("tenant" = String, Path)), request_body = SkippedDeliveriesBody,
    responses((status = 204, description = "The retries are queued")))]
async fn retry(
    api: Shared,
    Path(tenant): Path<String>,
    request: JsonRequest<SkippedDeliveriesBody>,
) -> Result<NoContent, Problem> {
    act(&api, request, Some(tenant.as_str()), SkippedAction::Retry).await
}

/// Dismiss a tenant's skipped deliveries
///
/// Takes items off the list. Their receivers do not get them.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/skipped-deliveries/dismiss", tag = "webhooks",
    params(("tenant" = String, Path)), request_body = SkippedDeliveriesBody,
    responses((status = 204, description = "The items are dismissed")))]
async fn dismiss(
    api: Shared,
    Path(tenant): Path<String>,
    request: JsonRequest<SkippedDeliveriesBody>,
) -> Result<NoContent, Problem> {
    act(&api, request, Some(tenant.as_str()), SkippedAction::Dismiss).await
}

/// Another tenant's ID counts as an unknown one.
async fn act(
    api: &Api,
    JsonRequest { mut session, key, body }: JsonRequest<SkippedDeliveriesBody>,
    tenant: Option<&str>,
    action: fn(Vec<u64>) -> SkippedAction,
) -> Result<NoContent, Problem> {
    // The list may have come from another node.
    session.view = api.consistent_view().await?;
    let owner = tenant.map(|name| session.tenant(name).map(|(id, _)| id)).transpose()?;
    let mut ids = body.ids;
    if !(1..=IDS_MAX).contains(&ids.len()) {
        return Err(Problem::invalid("ids", format!("give 1 to {IDS_MAX} IDs")));
    }
    ids.sort_unstable();
    ids.dedup();
    ids.retain(|id| {
        let skipped = session.view.outbox.skipped().get(id);
        skipped.is_some_and(|one| owner.is_none_or(|owner| owner == one.receiver.tenant))
    });
    if ids.is_empty() && !is_repeated(&session, key.as_ref()) {
        return Err(Problem::not_found("no skipped delivery has one of these IDs"));
    }
    Ok(NoContent { position: execute(api, &session, key, action(ids).into()).await?.position })
}
