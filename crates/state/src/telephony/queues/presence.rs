//! Makes the reports count an agent's time by the state that routing and the wallboard use, [`State::agent`].
//!
//! That state also changes by the clock and with the phones. The leader finds such changes with [`outdated_tenants`].

use std::collections::BTreeSet;

use super::misses::AUTOMATIC_PAUSE;
use super::{Absence, Agent, AgentState, Presence, legacy};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// The reason of the pause that DND is.
const DND: &str = "dnd";

/// The new state under which the agent's time counts, or `None` if the state is unchanged.
fn change(state: &State, tenant: TenantId, number: &str, agent: &Agent) -> Option<Presence> {
    if agent.counted_until == ClusterTime(0) || legacy::counts_only_absences(state) {
        return None;
    }
    let is_dnd = || state.extension(tenant, number).is_some_and(|own| own.is_dnd(state.time, ""));
    let present = match (state.agent(tenant, number).0, &agent.absence) {
        // An absence begins after the call, and one that has begun outlasts a call.
        (AgentState::Offered | AgentState::Talking, absence) if absence.is_some() || is_dnd() => return None,
        (AgentState::Idle | AgentState::Offered | AgentState::Talking | AgentState::WrapUp, _) => {
            Presence::Available
        }
        (AgentState::Away, _) | (AgentState::Paused, Some(Absence::LoggedOut)) => Presence::Away,
        (AgentState::Paused, Some(Absence::Paused(reason))) => Presence::Paused(reason.clone()),
        (AgentState::Paused, None) => {
            Presence::Paused(if is_dnd() { DND } else { AUTOMATIC_PAUSE }.to_owned())
        }
    };
    (present != agent.counted_as()).then_some(present)
}

/// Begins a new span for each of these extensions that is an agent whose state has changed.
pub(crate) fn follow<'n>(state: &mut State, tenant: TenantId, numbers: impl IntoIterator<Item = &'n str>) {
    // Most tenants have no agents, and their calls pay nothing.
    if state.queues.agents_of(tenant).next().is_none() {
        return;
    }
    let changed = numbers.into_iter().filter_map(|number| {
        let row = (tenant, number.to_owned());
        let presence = change(state, tenant, number, state.queues.agents.get(&row)?)?;
        Some((row.1, presence))
    });
    let changed = changed.collect();
    begin_spans(state, tenant, changed);
}

/// Like [`follow`], for all agents of the tenant.
pub(crate) fn follow_all(state: &mut State, tenant: TenantId) {
    let changed = changes(state, tenant, |_| true);
    begin_spans(state, tenant, changed);
}

/// Like [`follow`], after a change of settings such as DND. The phones of a tenant that has just arrived have yet to
/// register, so the leader notices who is away.
pub(crate) fn follow_settings(state: &mut State, tenant: TenantId) {
    let mut changed = changes(state, tenant, |_| true);
    changed.retain(|(_, presence)| *presence != Presence::Away);
    begin_spans(state, tenant, changed);
}

fn changes(state: &State, tenant: TenantId, is_chosen: impl Fn(&Agent) -> bool) -> Vec<(String, Presence)> {
    let chosen = state.queues.agents_of(tenant).filter(|(_, agent)| is_chosen(agent));
    chosen
        .filter_map(|(number, agent)| Some((number.clone(), change(state, tenant, number, agent)?)))
        .collect()
}

fn begin_spans(state: &mut State, tenant: TenantId, changed: Vec<(String, Presence)>) {
    for (number, presence) in changed {
        state.queues.count_available_time(&state.common, tenant, &number);
        state.queues.end_span(tenant, &number, state.common.time);
        state.queues.agents.entry((tenant, number)).or_default().presence = Some(presence);
    }
}

/// Like [`follow`], for the agents who have just been offered a call, or have missed one.
pub(super) fn follow_offers(state: &mut State, tenant: TenantId, now: ClusterTime) {
    let changed = changes(state, tenant, |agent| {
        let is_skipped = agent.absence.is_some() || (agent.missed > 0 && agent.wrap_up_until > now);
        agent.last_offered == now || (is_skipped && agent.is_counted_as_available())
    });
    begin_spans(state, tenant, changed);
}

/// The tenants in which an agent's time counts as something that the agent no longer is. Not for `apply`.
pub fn outdated_tenants(state: &State) -> BTreeSet<TenantId> {
    let all = state.queues.agents.iter().filter(|((tenant, _), _)| !state.is_staged(*tenant));
    let outdated = all.filter(|((tenant, number), agent)| change(state, *tenant, number, agent).is_some());
    outdated.map(|((tenant, _), _)| *tenant).collect()
}
