//! An agent's workplace: the queues, the present call, and the calls that still take an outcome code.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::queue_call::QueueCallView;
use tandem_state::config::Queue;
use tandem_state::queues::QueueAction;
use tandem_state::queues::log::QueueCall;
use tandem_state::{Call, QueueStage, State, TenantId};
use utoipa::ToSchema;

use super::agents::{AgentView, agent_view};
use super::check_agent;

const LISTED_MAX: usize = 20;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(set_outcome), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// An agent's queues and latest queue calls.
#[derive(Debug, Serialize, ToSchema)]
struct WorkplaceView {
    /// Agent. The agent's state.
    agent: AgentView,
    /// Queues. Empty for an extension that is no agent.
    queues: Vec<WorkplaceQueue>,
    /// Calls. The present one, and those of the last 15 minutes, newest first.
    calls: Vec<WorkplaceCall>,
}

/// One of an agent's queues.
#[derive(Debug, Serialize, ToSchema)]
struct WorkplaceQueue {
    /// Name. The queue's name. Example: `"support"`.
    name: String,
    /// Display name. The name that people see. Example: `"Support"`.
    display_name: String,
    /// Waiting callers. With those for whom an agent rings. Example: `2`.
    waiting: usize,
    /// Longest wait. Of the callers who wait, in seconds. Example: `45`.
    wait_s: u64,
    /// Outcome codes. Those from which the agent chooses. Example: `["solved"]`.
    outcomes: Vec<String>,
}

/// How far an agent is with a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum WorkplaceStage {
    Ringing,
    Talking,
    Ended,
}

/// A queue call of an agent.
#[derive(Debug, Serialize, ToSchema)]
struct WorkplaceCall {
    /// ID. Identifies the caller's stay in the queue. Example: `"q900000000000011"`.
    id: String,
    /// Call ID. For call control. Example: `"3f2a9c0e5b7d41e8a6c4d2f0b1e39a57"`.
    call: String,
    /// Stage. How far the agent is with the call.
    stage: WorkplaceStage,
    /// Queue. The queue's name. Example: `"support"`.
    queue: String,
    /// Caller. The caller's number. Example: `"+447700900123"`.
    caller: String,
    /// Dialled number. The number that the caller had dialled. Example: `"+442079460601"`.
    dialled: String,
    /// Wait. The seconds until the answer, or until now. Example: `14`.
    wait_s: u64,
    /// Recording. The call is being recorded.
    recording: bool,
    /// Outcome code. The agent's choice, or empty. Example: `"solved"`.
    outcome: String,
    /// Note. The agent's note, or empty. Example: `"Sent a new router"`.
    note: String,
    /// Screen pop. The queue's URL for this call. Example: `"https://crm.example.com/search?phone=%2B447700900123"`.
    screen_pop: Option<String>,
}

/// An agent's summary of a call.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct OutcomeBody {
    /// Outcome code. One of the queue's `outcomes`, or empty. If omitted, it keeps its value. Example: `"solved"`.
    outcome: Option<String>,
    /// Note. Up to 1,000 bytes. If omitted, it keeps its value. Example: `"Sent a new router"`.
    note: Option<String>,
}

/// A queue call with the agents who ring for it, or the one who has answered it.
struct Assigned<'a> {
    agents: &'a [String],
    stage: WorkplaceStage,
    call: QueueCall,
}

impl<'a> Assigned<'a> {
    /// The active calls, and then the ended ones, newest first.
    fn all(view: &'a State, tenant: TenantId) -> impl Iterator<Item = Assigned<'a>> {
        let ended = view.queues.open_records(tenant).rev().filter_map(|(_, record)| {
            let call = record.call().filter(|call| call.result.is_answered())?.clone();
            Some(Assigned { agents: std::slice::from_ref(&record.agent), stage: WorkplaceStage::Ended, call })
        });
        view.calls.of_tenant(tenant).filter_map(|call| Assigned::active(view, call)).chain(ended)
    }

    fn active(view: &State, call: &'a Call) -> Option<Assigned<'a>> {
        let queued = call.queued.as_ref()?;
        let (agents, stage, until) = match &queued.stage {
            QueueStage::Offered(to) => (to.as_slice(), WorkplaceStage::Ringing, view.time),
            QueueStage::Served(by, at) => (std::slice::from_ref(by), WorkplaceStage::Talking, *at),
            QueueStage::Waiting | QueueStage::TurnedAway(_) => return None,
        };
        let (draft, waited_ms) = (queued.draft.as_deref()?.clone(), until.since_ms(queued.arrival()));
        Some(Assigned { agents, stage, call: QueueCall { call: call.id, waited_ms, ..draft } })
    }

    fn view(self, view: &State, tenant: TenantId, agent: &str) -> WorkplaceCall {
        let (stage, QueueCall { id, call, queue, caller, dialled, waited_ms, outcome, note, .. }) =
            (self.stage, self.call);
        let active = view.calls.active().get(&call).filter(|_| stage == WorkplaceStage::Talking);
        let (recording, call) =
            (active.is_some_and(|active| view.calls.is_recorded(active)), call.to_string());
        let screen_pop =
            view.find::<Queue>(tenant, &queue).and_then(|own| own.screen_pop.clone()).map(|url| {
                let values = Queue::PLACEHOLDERS.into_iter().zip([&caller, &dialled, &queue, agent, &call]);
                values.fold(url, |url, (name, value)| {
                    url.replace(name, &utf8_percent_encode(value, NON_ALPHANUMERIC).to_string())
                })
            });
        let (id, wait_s) = (QueueCallView::id(id), waited_ms / 1_000);
        WorkplaceCall {
            id,
            call,
            stage,
            queue,
            caller,
            dialled,
            wait_s,
            recording,
            outcome,
            note,
            screen_pop,
        }
    }
}

/// A supervisor sees an agent's work only in the own queues.
fn may_see(session: &Session, agent: &str, queue: &str) -> bool {
    agent == session.identity.extension
        || (session.only_extension().is_none() && session.identity.can_see_queue(queue))
}

/// Get an agent's workplace
///
/// Returns the agent's state, queues and latest queue calls. Users get only their own.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/agents/{extension}/workplace", tag = "queues",
    params(("tenant" = String, Path), ("extension" = String, Path), ReadConsistency),
    responses((status = 200, body = WorkplaceView)))]
async fn show(
    session: Session,
    Path((tenant, agent)): Path<(String, String)>,
) -> Result<JsonResponse<WorkplaceView>, Problem> {
    let ((tenant, _), view) = (session.tenant(&tenant)?, &*session.view);
    check_agent(&session, tenant, &agent)?;
    view.extension(tenant, &agent).ok_or_else(|| Problem::not_found(format!("no agent {agent}")))?;
    let queues = view
        .all_of::<Queue>(tenant)
        .filter(|queue| queue.has_agent(&agent) && may_see(&session, &agent, &queue.name));
    let queues = queues.map(|queue| {
        let (waiting, wait_s) = super::wallboard::load_of(view, tenant, &queue.name);
        let (name, display_name) = (queue.name.clone(), queue.label().to_owned());
        WorkplaceQueue { name, display_name, waiting, wait_s, outcomes: queue.outcome_codes().to_vec() }
    });
    let calls = Assigned::all(view, tenant)
        .filter(|one| one.agents.contains(&agent) && may_see(&session, &agent, &one.call.queue));
    let calls = calls.take(LISTED_MAX).map(|one| one.view(view, tenant, &agent)).collect();
    Ok(session.respond(WorkplaceView {
        agent: agent_view(view, tenant, &agent),
        queues: queues.collect(),
        calls,
    }))
}

/// Set a queue call's outcome code
///
/// Stores the outcome code and the note, during the call or up to 15 minutes after it. Agents can do this for their own
/// calls, and supervisors for those of their queues.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/queue-calls/{id}/outcome", tag = "queues",
    params(("tenant" = String, Path), ("id" = String, Path, description = "The ID of the queue call, or of its call.")),
    request_body = OutcomeBody, responses((status = 204, description = "The outcome code is stored")))]
async fn set_outcome(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<OutcomeBody>,
) -> Result<NoContent, Problem> {
    let ((tenant, _), view) = (session.tenant(&tenant)?, api.consistent_view().await?);
    let found = Assigned::all(&view, tenant).find(|Assigned { agents, stage, call }| {
        (QueueCallView::id(call.id) == id || call.call.to_string() == id)
            && *stage != WorkplaceStage::Ringing
            && agents.iter().any(|agent| !agent.is_empty() && may_see(&session, agent, &call.queue))
    });
    let call = found
        .ok_or_else(|| Problem::not_found(format!("no answered queue call {id} in the last 15 minutes")))?
        .call;
    let (outcome, note) = (body.outcome.unwrap_or(call.outcome), body.note.unwrap_or(call.note));
    let command = QueueAction::SetOutcome { id: call.id, outcome, note }.of(tenant);
    Ok(NoContent { position: execute(&api, &session, key, command).await?.position })
}
