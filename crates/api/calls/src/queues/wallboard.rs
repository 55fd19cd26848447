//! The wallboard for a display, and the links that show it without a login.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::token;
use tandem_callflow::reason;
use tandem_state::config::Queue;
use tandem_state::config::Resource as _;
use tandem_state::queues::{DisplayLink, QueueAction};
use tandem_state::{QueueStats, State, StatsSubject, TenantId};
use utoipa::ToSchema;

use super::agents::{AgentView, agent_view_within};
use super::statistics::{StatsView, of_today};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(display), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(list_links), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
    table.route(handler!(create_link), Access::SUPERVISOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(revoke_link), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// Queues and agents at this moment. It names no caller.
#[derive(Debug, Serialize, ToSchema)]
struct WallboardView {
    /// Name. That of the display link, or else of the tenant. Example: `"Second floor"`.
    name: String,
    /// Time. The cluster's time, against which a display counts.
    #[schema(format = DateTime)]
    at: String,
    /// Queues. Their callers and today's totals.
    queues: Vec<WallboardQueue>,
    /// Agents. Those of these queues.
    agents: Vec<AgentView>,
}

/// A queue on the wallboard.
#[derive(Debug, Serialize, ToSchema)]
struct WallboardQueue {
    /// Name. The queue's name. Example: `"support"`.
    name: String,
    /// Display name. The name that people see. Example: `"Support"`.
    display_name: String,
    /// Waiting callers. With those for whom an agent rings. Example: `2`.
    waiting: usize,
    /// Longest wait. Of the callers who wait, in seconds. Example: `45`.
    wait_s: u64,
    /// Callbacks. The callers who have hung up, and wait to be called back. Example: `1`.
    callbacks: usize,
    /// Today. The totals since midnight.
    today: StatsView,
    /// Alerts. The keys of the queue's `thresholds` that are reached. Example: `["waiting"]`.
    alerts: Vec<String>,
}

/// A link that shows the wallboard without a login.
#[derive(Debug, Serialize, ToSchema)]
struct DisplayLinkView {
    /// ID. Identifies the link, and is no secret. Example: `"7b3d4c2e9c1f0e5a"`.
    id: String,
    /// Name. The display's heading. Example: `"Second floor"`.
    name: String,
    /// Queues. Empty for all. Example: `["support"]`.
    queues: Vec<String>,
    /// URL. Only the response that creates the link has it. Example: `"https://my.example.com/display/acme#secret"`.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
}

/// A new display link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DisplayLinkBody {
    /// Name. The display's heading. Example: `"Second floor"`.
    name: String,
    /// Queues. If omitted, all that you may see. Example: `["support"]`.
    #[serde(default)]
    queues: BTreeSet<String>,
}

/// The number of waiting callers, and the longest wait in seconds.
pub(super) fn load_of(view: &State, tenant: TenantId, queue: &str) -> (usize, u64) {
    let waiting = view.queues.waiting_in(&view.calls, tenant, queue);
    (waiting.len(), waiting.iter().map(|(_, one)| view.time.since_ms(one.since) / 1_000).max().unwrap_or(0))
}

impl WallboardQueue {
    fn of(view: &State, tenant: TenantId, queue: &Queue, today: QueueStats) -> WallboardQueue {
        let ((waiting, wait_s), limits) =
            (load_of(view, tenant, &queue.name), queue.thresholds.unwrap_or_default());
        let today = StatsView::from(today);
        let level = today.service_level_percent.zip(limits.service_level_percent);
        let reached = [
            ("waiting", waiting > 0 && limits.waiting.is_some_and(|limit| waiting >= limit as usize)),
            ("wait_s", waiting > 0 && limits.wait_s.is_some_and(|limit| wait_s >= limit.into())),
            ("service_level_percent", level.is_some_and(|(level, goal)| level < goal)),
        ];
        let alerts = reached
            .into_iter()
            .filter(|(_, is_reached)| *is_reached)
            .map(|(key, _)| key.to_owned())
            .collect();
        WallboardQueue {
            name: queue.name.clone(),
            display_name: queue.label().to_owned(),
            waiting,
            wait_s,
            callbacks: view.callbacks(tenant).filter(|one| one.queue() == Some(&queue.name)).count(),
            today,
            alerts,
        }
    }
}

fn board(
    view: &State,
    tenant: TenantId,
    name: String,
    only: &[String],
) -> Result<JsonResponse<WallboardView>, Problem> {
    let is_shown = |name: &str| only.is_empty() || only.iter().any(|one| one == name);
    let (shown, today) =
        (|| view.all_of::<Queue>(tenant).filter(|queue| is_shown(&queue.name)), of_today(view, tenant)?);
    let totals =
        |queue: &Queue| today.get(&StatsSubject::Queue(queue.name.clone())).copied().unwrap_or_default();
    let queues = shown().map(|queue| WallboardQueue::of(view, tenant, queue, totals(queue))).collect();
    let agents = BTreeSet::from_iter(shown().flat_map(|queue| &queue.agents).map(|agent| &agent.extension));
    let agents = agents.into_iter().map(|agent| agent_view_within(view, tenant, agent, &is_shown)).collect();
    Ok(JsonResponse::ok(
        view.position,
        WallboardView { name, at: tandem_api_core::time::rfc3339(view.time), queues, agents },
    ))
}

/// Get the wallboard
///
/// Returns the queues that you may see, with their agents, today's totals and the thresholds that they have reached.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/wallboard", tag = "queues",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = WallboardView)))]
async fn show(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<WallboardView>, Problem> {
    let (tenant, config) = session.tenant(&tenant)?;
    board(&session.view, tenant, config.label().to_owned(), &session.identity.queues)
}

/// Get the wallboard of a display link
///
/// Returns the wallboard of the link's queues. A revoked link gets 404. No token is required.
#[utoipa::path(get, path = "/v1/displays/{tenant}/{secret}", tag = "queues", security(()),
    params(("tenant" = String, Path), ("secret" = String, Path, description = "The part of the link after `#`.")),
    responses((status = 200, body = WallboardView)))]
async fn display(
    api: Shared,
    Path((tenant, secret)): Path<(String, String)>,
) -> Result<JsonResponse<WallboardView>, Problem> {
    let (view, hash) = (api.cluster.view(), token::hash(&secret));
    let found = view.tenant_by_name(&tenant).and_then(|(tenant, _)| {
        Some((tenant, view.queues.displays_of(tenant).find(|(_, link)| link.hash == hash)?.1))
    });
    let (tenant, link) =
        found.ok_or_else(|| Problem::not_found("this link has been revoked, or is incomplete"))?;
    tandem_api_core::guards::moved::check_link(&view, tenant)?;
    board(&view, tenant, link.name.clone(), &link.queues)
}

/// The links that show nothing beyond the session's queues.
fn links(session: &Session, tenant: TenantId) -> impl Iterator<Item = DisplayLinkView> {
    let own = &session.identity.queues;
    let is_own = |link: &DisplayLink| {
        own.is_empty() || (!link.queues.is_empty() && link.queues.iter().all(|queue| own.contains(queue)))
    };
    let all = session.view.queues.displays_of(tenant).filter(move |(_, link)| is_own(link));
    all.map(|(id, link)| DisplayLinkView {
        id: id.clone(),
        name: link.name.clone(),
        queues: link.queues.clone(),
        url: None,
    })
}

/// List the display links
///
/// Returns the links without their secrets. Supervisors see those of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/display-links", tag = "queues",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<DisplayLinkView>)))]
async fn list_links(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        Ok(List { items: links(session, session.tenant(&tenant)?.0).collect(), next_cursor: None })
    })
    .await
}

/// Create a display link
///
/// Returns a URL that shows the wallboard without a login, until it is revoked. A tenant can have 50.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/display-links", tag = "queues", params(("tenant" = String, Path)),
    request_body = DisplayLinkBody, responses((status = 201, body = DisplayLinkView)))]
async fn create_link(
    api: Shared,
    Path(tenant_name): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<DisplayLinkBody>,
) -> Result<JsonResponse<DisplayLinkView>, Problem> {
    let ((tenant, _), name) = (session.tenant(&tenant_name)?, body.name.trim().to_owned());
    if name.is_empty() {
        return Err(Problem::refused_value("name", &reason!(Required as required, "is missing")));
    }
    let queues =
        if body.queues.is_empty() { session.identity.queues.clone() } else { Vec::from_iter(body.queues) };
    queues.iter().try_for_each(|queue| super::visible_queue(&session, tenant, queue).map(drop))?;
    // A request that is repeated with its idempotency key gets the same link.
    let seed = match &key {
        Some(key) => format!("{} {} {:?}", session.token_id, key.key, key.body_hash),
        None => token::random_id().map_err(|_| Problem::internal())?,
    };
    let secret = token::hex(&api.cluster.derived_key(&format!("display of {tenant} {seed}")));
    let link = DisplayLink { name: name.clone(), hash: token::hash(&secret), queues: queues.clone() };
    let id = token::hex(link.hash.get(..8).unwrap_or_default());
    let done =
        execute(&api, &session, key, QueueAction::SetDisplay(id.clone(), Some(link)).of(tenant)).await?;
    let url =
        Some(format!("{}/display/{tenant_name}#{secret}", tandem_api_core::brands::console_of(&api, tenant)));
    Ok(JsonResponse::created(done.position, DisplayLinkView { id, name, queues, url }))
}

/// Revoke a display link
///
/// The display stops at its next refresh.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/display-links/{id}", tag = "queues",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The link is revoked")))]
async fn revoke_link(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    session.view = api.consistent_view().await?;
    let (tenant, _) = session.tenant(&tenant)?;
    if !links(&session, tenant).any(|link| link.id == id) {
        return Err(Problem::not_found(format!("no display link {id}")));
    }
    Ok(NoContent {
        position: execute(&api, &session, key, QueueAction::SetDisplay(id, None).of(tenant)).await?.position,
    })
}
