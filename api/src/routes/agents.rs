//! Who serves queues, and whether he gets calls from them now.

use serde::{Deserialize, Serialize};
use tandem_state::config::Queue;
use tandem_state::{Absence, AgentState, ClusterTime, Command, State, TenantId};
use utoipa::ToSchema;

use super::Shared;
use crate::change::{Change, carry_out};
use crate::freshness::Freshness;
use crate::page::List;
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Answer;
use crate::session::Session;
use crate::time::rfc3339;

/// Somebody who serves queues.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AgentView {
    /// His extension.
    extension: String,
    /// Its name.
    name: String,
    /// The queues that he serves.
    queues: Vec<String>,
    /// What he does: `idle`, `offered`, `talking`, `wrap_up`, `paused` or `away`.
    #[schema(value_type = String)]
    state: AgentState,
    /// Since when, if that is known.
    #[schema(format = DateTime)]
    since: Option<String>,
    /// Why he is paused, in his words or the switch's.
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
}

/// Whether somebody gets calls from queues.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Attendance {
    /// `idle`: he does. `paused`: not for a while. `away`: he has gone.
    state: Wanted,
    /// Why he is paused, such as `lunch`.
    #[serde(default)]
    reason: String,
}

#[derive(Debug, Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum Wanted {
    Idle,
    Paused,
    Away,
}

/// All who serve queues of a tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/agents", tag = "queues",
    params(("tenant" = String, Path), Freshness), responses((status = 200, body = List<AgentView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
) -> Result<Answer<List<AgentView>>, Problem> {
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
        session.only().is_none_or(|only| only == *agent) && session.sees_agent(tenant, agent)
    });
    let items = agents.into_iter().map(|agent| shown(view, tenant, agent)).collect();
    Ok(session.answer(List { items, next_cursor: None }))
}

/// An agent is back, pauses, or goes. He may say so himself; supervisors may say it of anybody.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/agents/{extension}", tag = "queues",
    params(("tenant" = String, Path), ("extension" = String, Path)), request_body = Attendance,
    responses((status = 200, body = AgentView)))]
pub(crate) async fn attend(
    api: Shared,
    Path((tenant, extension)): Path<(String, String)>,
    Change { session, key, body }: Change<Attendance>,
) -> Result<Answer<AgentView>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    if session.only().is_some_and(|only| only != extension) || !session.sees_agent(tenant, &extension) {
        return Err(Problem::not_found(format!("no agent {extension}")));
    }
    let absence = match body.state {
        Wanted::Idle => None,
        Wanted::Paused => Some(Absence::Paused(body.reason)),
        Wanted::Away => Some(Absence::Away),
    };
    let command = Command::Attend { tenant, number: extension.clone(), absence };
    let done = carry_out(&api, &session, key, command).await?;
    Ok(Answer::ok(done.position, shown(&api.cluster.view(), tenant, &extension)))
}

fn shown(view: &State, tenant: TenantId, extension: &str) -> AgentView {
    let (state, since) = view.agent(tenant, extension);
    let queues = view.all_of::<Queue>(tenant).filter(|queue| queue.is_served_by(extension));
    let known = view.queues.agents.get(&(tenant, extension.to_owned()));
    let reason = match known.and_then(|agent| agent.absence.as_ref()) {
        Some(Absence::Paused(reason)) => reason.clone(),
        _ if state != AgentState::Paused => String::new(),
        _ if view.extension(tenant, extension).is_some_and(|one| one.is_quiet(view.time, "")) => {
            "do not disturb".to_owned()
        }
        _ => "missed a call".to_owned(),
    };
    AgentView {
        extension: extension.to_owned(),
        name: view.extension(tenant, extension).map_or_else(String::new, |one| one.name.clone()),
        queues: queues.map(|queue| queue.name.clone()).collect(),
        state,
        since: (since != ClusterTime::default()).then(|| rfc3339(since)),
        reason,
    }
}
