//! Call monitoring (listen, whisper, barge): which calls a supervisor may monitor, and the mode of a monitored call.

use tandem_callflow::Observed;
use tandem_state::config::{Queue, User, UserRole};
use tandem_state::{CallId, State, TenantId};

use crate::call::Heard;
use crate::features::linked_calls;

/// The call of extension `of`, if the user of extension `by` may monitor it. That needs the supervisor role or higher.
/// A user who is limited to certain queues may monitor only their agents.
pub(crate) fn observed(state: &State, tenant: TenantId, by: Option<&str>, of: &str) -> Option<Observed> {
    let serves =
        |name: &String| state.find::<Queue>(tenant, name).is_some_and(|queue| queue.is_served_by(of));
    let may = |user: &User| {
        user.role >= UserRole::Supervisor && (user.queues.is_empty() || user.queues.iter().any(serves))
    };
    let mut own = state.all_of::<User>(tenant).filter(|user| by.is_some() && user.extension.as_deref() == by);
    if !own.any(may) || by == Some(of) {
        return None;
    }
    linked_calls::talks(state, tenant, of)
        .next()
        .map(|(call, leg)| Observed { call: call.id.0, leg: leg.id.0 })
}

/// How a call is monitored, in the most intrusive mode among its supervisors. `None` if it is not monitored.
pub(crate) fn heard(state: &State, call: CallId) -> Option<Heard> {
    let (_, observer) = state.observers(call).max_by_key(|(_, observer)| observer.joins)?;
    let call = state.calls.active.get(&call)?;
    let queue = call.queued.as_ref().and_then(|queued| state.find::<Queue>(call.tenant, &queued.queue));
    let is_told = queue.is_some_and(|queue| queue.tells_agents);
    Some(Heard { agent: observer.agent.clone(), joins: observer.joins, is_told })
}
