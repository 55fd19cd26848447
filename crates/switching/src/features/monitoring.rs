//! Call monitoring (listen, whisper, barge): which calls a supervisor may monitor, and the mode of a monitored call.

use tandem_callflow::MonitorTarget;
use tandem_state::bounds::ACTION_MAX;
use tandem_state::calls::{audited_extension, audited_supervisor};
use tandem_state::config::{Queue, User, UserRole};
use tandem_state::{Call, CallId, Command, State, TenantId};

use crate::call::Monitoring;
use crate::features::linked_calls;

/// The call of extension `of`, if the user of extension `by` may monitor it. A supervisor who `resumes` a call gets
/// no other, and the agent may be waiting there after a transfer.
pub(crate) fn monitor_target(
    state: &State,
    tenant: TenantId,
    by: Option<&str>,
    of: &str,
    resumes: Option<CallId>,
) -> Option<MonitorTarget> {
    if !may_monitor(state, tenant, by, of) || by == Some(of) {
        return None;
    }
    let (call, leg) = match resumes {
        Some(id) => state
            .calls
            .active()
            .get(&id)
            .and_then(|call| Some((call, linked_calls::own_leg(state, call, of)?))),
        None => linked_calls::bridged_legs(state, tenant, of).next(),
    }?;
    Some(MonitorTarget { call: call.id.0, leg: leg.id.0 })
}

/// Monitoring needs the supervisor role or higher. A user who is limited to certain queues may monitor only their
/// agents.
fn may_monitor(state: &State, tenant: TenantId, by: Option<&str>, of: &str) -> bool {
    let serves = |name: &String| state.find::<Queue>(tenant, name).is_some_and(|queue| queue.has_agent(of));
    let may = |user: &User| {
        user.role >= UserRole::Supervisor && (user.queues.is_empty() || user.queues.iter().any(serves))
    };
    state.all_of::<User>(tenant).filter(|user| by.is_some() && user.extension.as_deref() == by).any(may)
}

/// The command that audits an attempt to monitor an extension without the right to.
pub(crate) fn refusal_audit(state: &State, tenant: TenantId, by: Option<&str>, of: &str) -> Option<Command> {
    if state.extension(tenant, of).is_none() || may_monitor(state, tenant, by, of) {
        return None;
    }
    let agent = audited_extension(state, tenant, of);
    let refused = |who: String| format!("{who} is refused monitoring of {agent}");
    let Some(by) = by else {
        return Some(Command::Audit { action: refused("an external caller".to_owned()) });
    };
    // An overlong record would be refused, and a truncated address would escape an erasure.
    let action = Some(refused(audited_supervisor(state, tenant, by))).filter(|text| text.len() <= ACTION_MAX);
    Some(Command::Audit { action: action.unwrap_or_else(|| refused(audited_extension(state, tenant, by))) })
}

/// The supervisors' calls whose agent has left this call to somebody else. They have no right to hear the rest.
pub(crate) fn supervisors_without_agent(state: &State, call: CallId) -> impl Iterator<Item = &Call> {
    let has_left = move |agent: &str| {
        state
            .calls
            .active()
            .get(&call)
            .is_some_and(|call| linked_calls::own_leg(state, call, agent).is_none())
    };
    let left = state.calls.monitors_of(call).filter(move |(_, session)| has_left(&session.agent));
    left.map(|(by, _)| by)
}

/// How a call is monitored, in the most intrusive mode among its supervisors. `None` if it is not monitored.
pub(crate) fn monitoring_of(state: &State, call: CallId) -> Option<Monitoring> {
    let (_, supervisor) = state.calls.monitors_of(call).max_by_key(|(_, supervisor)| supervisor.mode)?;
    let supervisors = state.calls.monitors_of(call).map(|(by, one)| (by.id, one.agent.clone())).collect();
    let call = state.calls.active().get(&call)?;
    let queue = call.queued.as_ref().and_then(|queued| state.find::<Queue>(call.tenant, &queued.queue));
    let plays_beep = queue.is_some_and(|queue| queue.tells_agents);
    Some(Monitoring { agent: supervisor.agent.clone(), mode: supervisor.mode, plays_beep, supervisors })
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tandem_state::config::ConfigChange;

    use super::*;
    use crate::fixture;

    #[test]
    fn an_attempt_is_audited_as_refused_only_if_the_caller_lacks_the_right() {
        let mut state = fixture::state();
        state.common.apply_version = 3;
        let mut audit_for = |role: &str| {
            let user = json!({"email": "ann@acme.example", "role": role, "extension": "101"});
            let changes = vec![ConfigChange::put("acme", serde_json::from_value::<User>(user).unwrap())];
            fixture::apply(&mut state, 1_000, Command::Configure { changes });
            refusal_audit(&state, TenantId(1), Some("101"), "102")
        };
        let action =
            "user ann@acme.example at extension acme/101 is refused monitoring of extension acme/102";
        assert_eq!(audit_for("user"), Some(Command::Audit { action: action.to_owned() }));
        assert_eq!(audit_for("supervisor"), None);
        assert!(refusal_audit(&state, TenantId(1), None, "102").is_some());
    }
}
