//! Which calls supervisors may hear, and what those calls are told of them.

use tandem_callflow::Observed;
use tandem_state::config::{Queue, User, UserRole};
use tandem_state::{CallId, State, TenantId};

use crate::call::Heard;
use crate::features::linked_calls;

/// The call of an extension, if whoever has `by` may hear it: a supervisor or more, of one of its queues where he has only some.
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

/// What a call has to know of those who hear it: what the one does who does most. `None`: nobody hears it.
pub(crate) fn heard(state: &State, call: CallId) -> Option<Heard> {
    let (_, observer) = state.observers(call).max_by_key(|(_, observer)| observer.joins)?;
    let call = state.calls.active.get(&call)?;
    let queue = call.queued.as_ref().and_then(|queued| state.find::<Queue>(call.tenant, &queued.queue));
    let is_told = queue.is_some_and(|queue| queue.tells_agents);
    Some(Heard { agent: observer.agent.clone(), joins: observer.joins, is_told })
}
