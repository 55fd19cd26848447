//! Queue agents and their states: log in, pause and log out.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::edit;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_state::config::{Queue, QueueAgent};
use tandem_state::queues::{QueueAction, QueueLogin};
use tandem_state::{Absence, AgentState, ClusterTime, Command, State, TenantId};
use utoipa::ToSchema;

use super::{check_agent, visible_queue};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Whole);
    table.route(handler!(set_state), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(set_login), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(add_member), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
    table.route(handler!(remove_member), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// A queue agent and the agent's current state.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AgentView {
    /// Extension. The agent's extension number. Example: `"101"`.
    extension: String,
    /// Name. The extension's display name. Example: `"Ann"`.
    name: String,
    /// Queues. The queues that the agent is a member of. Example: `["support"]`.
    queues: Vec<String>,
    /// Logged in to. Those of them that the agent has not logged out of. Example: `["support"]`.
    logged_in: Vec<String>,
    /// State. `idle` (available), `offered` (ringing), `talking`, `wrap_up`, `paused`, or `away` (logged out or not
    /// registered). Example: `"idle"`.
    #[schema(value_type = String)]
    state: AgentState,
    /// Since. When the agent entered this state. `null` if unknown.
    #[schema(format = DateTime)]
    since: Option<String>,
    /// Pause reason. The reason that the agent gave, or `do not disturb` or `missed a call` for an automatic pause.
    /// Example: `"lunch"`.
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
}

/// A change of an agent's availability for queue calls.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Attendance)]
pub(crate) struct AgentStateBody {
    /// State. The agent's new state.
    state: AgentAvailability,
    /// Pause reason. Free text, used only with the state `paused`. Example: `"lunch"`.
    #[serde(default)]
    reason: String,
}

/// An agent's availability: `idle` takes queue calls, `paused` is on a break, and `away` is logged out.
#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = Wanted)]
enum AgentAvailability {
    Idle,
    Paused,
    Away,
}

/// List a tenant's agents
///
/// Returns the members of the tenant's queues, with their current states. Users see only themselves, and supervisors
/// see the agents of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/agents", tag = "queues",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<AgentView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        let (tenant, _) = session.tenant(&tenant)?;
        let view = &session.view;
        let mut agents: Vec<&str> = view
            .all_of::<Queue>(tenant)
            .flat_map(|queue| &queue.agents)
            .map(|agent| agent.extension.as_str())
            .collect();
        agents.sort_unstable();
        agents.dedup();
        agents.retain(|agent| {
            session.only_extension().is_none_or(|only| only == *agent) && session.can_see_agent(tenant, agent)
        });
        let items = agents.into_iter().map(|agent| agent_view(view, tenant, agent)).collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Set an agent's state
///
/// Makes the agent available, pauses the agent or logs the agent out. Users can set their own state, and supervisors
/// that of any agent in their queues.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/agents/{extension}", tag = "queues",
    params(("tenant" = String, Path), ("extension" = String, Path)), request_body = AgentStateBody,
    responses((status = 200, body = AgentView)))]
pub(crate) async fn set_state(
    api: Shared,
    Path((tenant, extension)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<AgentStateBody>,
) -> Result<JsonResponse<AgentView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    check_agent(&session, tenant, &extension)?;
    let absence = match body.state {
        AgentAvailability::Idle => None,
        AgentAvailability::Paused => Some(Absence::Paused(body.reason)),
        AgentAvailability::Away => Some(Absence::LoggedOut),
    };
    let command = Command::SetAgentStatus { tenant, number: extension.clone(), absence };
    let done = execute(&api, &session, key, command).await?;
    Ok(JsonResponse::ok(done.position, agent_view(&api.cluster.view(), tenant, &extension)))
}

/// An agent's login to one queue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct QueueLoginBody {
    /// Logged in. Whether the agent takes this queue's calls.
    logged_in: bool,
}

/// Log an agent in to one queue
///
/// Logs the agent in to this queue, or out of it, and leaves the others as they are. An agent who leaves the last one
/// is logged out. Users can do this for themselves, and supervisors in their queues.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/agents/{extension}/queues/{queue}", tag = "queues",
    params(("tenant" = String, Path), ("extension" = String, Path), ("queue" = String, Path)),
    request_body = QueueLoginBody, responses((status = 200, body = AgentView)))]
async fn set_login(
    api: Shared,
    Path((tenant, extension, queue)): Path<(String, String, String)>,
    JsonRequest { session, key, body }: JsonRequest<QueueLoginBody>,
) -> Result<JsonResponse<AgentView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    check_agent(&session, tenant, &extension)?;
    if extension != session.identity.extension {
        visible_queue(&session, tenant, &queue)?;
    }
    let login = QueueLogin { agent: extension.clone(), queue, is_logged_in: body.logged_in };
    let done = execute(&api, &session, key, QueueAction::SetLogin(login).of(tenant)).await?;
    Ok(JsonResponse::ok(done.position, agent_view(&api.cluster.view(), tenant, &extension)))
}

/// Add an agent to a queue
///
/// Makes the extension an agent, in the first tier and without skills. A supervisor who is limited to some queues can
/// only add an agent of another of them, because an agent's calls can be monitored.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/queues/{queue}/agents/{extension}", tag = "queues",
    params(("tenant" = String, Path), ("queue" = String, Path), ("extension" = String, Path)),
    responses((status = 204, description = "The extension is an agent")))]
async fn add_member(
    api: Shared,
    Path(path): Path<(String, String, String)>,
    request: WriteRequest,
) -> Result<NoContent, Problem> {
    set_member(api, path, request, true).await
}

/// Remove an agent from a queue
///
/// Takes the extension out of the queue, with its tier and skills. Supervisors can do this in their queues.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/queues/{queue}/agents/{extension}", tag = "queues",
    params(("tenant" = String, Path), ("queue" = String, Path), ("extension" = String, Path)),
    responses((status = 204, description = "The extension is no agent")))]
async fn remove_member(
    api: Shared,
    Path(path): Path<(String, String, String)>,
    request: WriteRequest,
) -> Result<NoContent, Problem> {
    set_member(api, path, request, false).await
}

async fn set_member(
    api: Shared,
    (name, queue, extension): (String, String, String),
    WriteRequest { session, key }: WriteRequest,
    is_member: bool,
) -> Result<NoContent, Problem> {
    let change = |session: &Session| -> Result<Queue, Problem> {
        let (tenant, _) = session.tenant(&name)?;
        let mut queue = visible_queue(session, tenant, &queue)?.clone();
        if !is_member {
            queue.agents.retain(|agent| agent.extension != extension);
        } else if !queue.has_agent(&extension) {
            let why = "only an administrator can add somebody who is in none of your queues";
            check_agent(session, tenant, &extension).map_err(|_| Problem::forbidden(why))?;
            queue.agents.push(QueueAgent { extension: extension.clone(), ..QueueAgent::default() });
        }
        Ok(queue)
    };
    Ok(NoContent { position: edit(&api, session, key, &name, change).await?.into_value().0 })
}

pub(super) fn agent_view(view: &State, tenant: TenantId, extension: &str) -> AgentView {
    agent_view_within(view, tenant, extension, &|_| true)
}

/// Names only some of the agent's queues.
pub(super) fn agent_view_within(
    view: &State,
    tenant: TenantId,
    extension: &str,
    is_shown: &dyn Fn(&str) -> bool,
) -> AgentView {
    let (state, since) = match view.agent(tenant, extension) {
        (AgentState::Talking, _) if view.calls.only_rings(&view.common, tenant, extension) => {
            (AgentState::Offered, ClusterTime::default())
        }
        (AgentState::Talking, _) => {
            let answer = |call: &tandem_state::Call| match &call.queued.as_ref()?.stage {
                tandem_state::QueueStage::Served(by, at) if by == extension => Some(*at),
                _ => None,
            };
            (AgentState::Talking, view.calls.of_tenant(tenant).find_map(answer).unwrap_or_default())
        }
        known => known,
    };
    let own =
        view.all_of::<Queue>(tenant).filter(|queue| queue.has_agent(extension) && is_shown(&queue.name));
    let queues = Vec::from_iter(own.map(|queue| queue.name.clone()));
    let logged_in = Vec::from_iter(
        queues.iter().filter(|queue| view.queues.is_logged_in(tenant, queue, extension)).cloned(),
    );
    let is_elsewhere = state == AgentState::Idle && logged_in.is_empty() && !queues.is_empty();
    let (state, since) =
        if is_elsewhere { (AgentState::Away, ClusterTime::default()) } else { (state, since) };
    let known = view.queues.agents().get(&(tenant, extension.to_owned()));
    let reason = match known.and_then(|agent| agent.absence.as_ref()) {
        Some(Absence::Paused(reason)) => reason.clone(),
        _ if state != AgentState::Paused => String::new(),
        _ if view.extension(tenant, extension).is_some_and(|one| one.is_dnd(view.time, "")) => {
            "do not disturb".to_owned()
        }
        _ => "missed a call".to_owned(),
    };
    AgentView {
        extension: extension.to_owned(),
        name: view.extension(tenant, extension).map_or_else(String::new, |one| one.name.clone()),
        logged_in,
        queues,
        state,
        since: (since != ClusterTime::default()).then(|| rfc3339(since)),
        reason,
    }
}
