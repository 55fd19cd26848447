//! Call monitoring (listen, whisper, barge): which calls a supervisor may monitor, and the mode of a monitored call.

use tandem_callflow::MonitorTarget;
use tandem_state::config::{Queue, User, UserRole};
use tandem_state::{CallId, State, TenantId};

use crate::call::Monitoring;
use crate::features::linked_calls;

/// The call of extension `of`, if the user of extension `by` may monitor it. That needs the supervisor role or higher.
/// A user who is limited to certain queues may monitor only their agents.
pub(crate) fn monitor_target(
    state: &State,
    tenant: TenantId,
    by: Option<&str>,
    of: &str,
) -> Option<MonitorTarget> {
    let serves = |name: &String| state.find::<Queue>(tenant, name).is_some_and(|queue| queue.has_agent(of));
    let may = |user: &User| {
        user.role >= UserRole::Supervisor && (user.queues.is_empty() || user.queues.iter().any(serves))
    };
    let mut own = state.all_of::<User>(tenant).filter(|user| by.is_some() && user.extension.as_deref() == by);
    if !own.any(may) || by == Some(of) {
        return None;
    }
    linked_calls::bridged_legs(state, tenant, of)
        .next()
        .map(|(call, leg)| MonitorTarget { call: call.id.0, leg: leg.id.0 })
}

/// How a call is monitored, in the most intrusive mode among its supervisors. `None` if it is not monitored.
pub(crate) fn monitoring_of(state: &State, call: CallId) -> Option<Monitoring> {
    let (_, supervisor) = state.monitors_of(call).max_by_key(|(_, supervisor)| supervisor.mode)?;
    let call = state.calls.active.get(&call)?;
    let queue = call.queued.as_ref().and_then(|queued| state.find::<Queue>(call.tenant, &queued.queue));
    let plays_beep = queue.is_some_and(|queue| queue.tells_agents);
    Some(Monitoring { agent: supervisor.agent.clone(), mode: supervisor.mode, plays_beep })
}
