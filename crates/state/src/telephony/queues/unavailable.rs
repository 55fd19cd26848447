//! Why agents take no call, for `explain` and for a call's timeline.

use super::distribution::reachable_since;
use super::legacy;
use crate::calls::{Call, Decision, DecisionKind};
use crate::config::Queue;
use crate::{AgentState, State, TenantId};

/// The most agents that a timeline names for one stay in a queue.
const NOTED_MAX: usize = 10;

impl Queue {
    /// `None` for an idle agent. The reasons are a part of the API.
    pub fn why_unavailable(&self, state: &State, tenant: TenantId, agent: &str) -> Option<&'static str> {
        let is_dnd = || state.extension(tenant, agent).is_some_and(|own| own.is_dnd(state.time, ""));
        Some(match self.agent_state(state, tenant, agent).0 {
            AgentState::Idle => return None,
            AgentState::Offered | AgentState::Talking => "busy",
            AgentState::WrapUp => "wrap_up",
            AgentState::Paused if is_dnd() => "dnd",
            AgentState::Paused => "paused",
            AgentState::Away if reachable_since(state, tenant, agent).is_none() => "unreachable",
            AgentState::Away => "logged_out",
        })
    }
}

/// The decisions for a changed call that has just joined a queue without an idle agent.
pub(crate) fn skipped_agents(state: &State, call: &Call) -> Option<Vec<Decision>> {
    let queued = call.queued.as_ref().filter(|_| !legacy::predates_log(state))?;
    let former = state.calls.active().get(&call.id).and_then(|former| former.queued.as_ref());
    let is_new = former.is_none_or(|former| former.queue != queued.queue);
    let queue = state.find::<Queue>(call.tenant, &queued.queue).filter(|_| is_new)?;
    let skipped = queue.agents.iter().map(|agent| {
        let reason = queue.why_unavailable(state, call.tenant, &agent.extension)?;
        Some(Decision::by(DecisionKind::Skipped, &agent.extension).with_result(reason))
    });
    let mut all: Vec<Decision> = skipped.collect::<Option<_>>()?;
    all.truncate(NOTED_MAX);
    Some(all)
}
