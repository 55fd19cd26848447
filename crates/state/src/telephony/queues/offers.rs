//! Chooses the next caller of a queue, and the agents to ring for it.

use super::misses::{is_blocked, is_still_quiet};
use super::{Queued, legacy, old_system};
use crate::calls::{Call, LegDirection, LegRecord};
use crate::config::{Queue, QueueAgent, QueueStrategy};
use crate::ids::TenantId;
use crate::tables::State;

/// How many waiting callers are searched for one that an idle agent can take.
const SKILL_SEARCH_MAX: usize = 100;
/// The longest that an offer to all waits for the end of a call that was linked to the caller's.
const UNLINKING_MS: u64 = 1_000;

/// Whether agents still ring, or have yet to confirm, for an offer that a takeover has withdrawn, or the transferor is
/// an agent who has yet to be hung up. A new offer to all would leave them out.
fn awaits_withdrawn_offer(state: &State, queue: &Queue, call: &Call) -> bool {
    if legacy::ignores_withdrawn_offers(state) || queue.strategy != QueueStrategy::RingAll {
        return false;
    }
    let legs = call.legs.iter().filter_map(|leg| state.calls.legs().get(leg));
    let is_awaited = |leg: &LegRecord| {
        leg.direction == LegDirection::Out
            || (!legacy::overlooks_transferors(state) && !call.bridge.is_empty())
    };
    // The transferor may be in a call whose link has just been hung up.
    let is_recent = call.queued.as_ref().is_some_and(|one| state.time.since_ms(one.since) < UNLINKING_MS);
    let others =
        state.calls.of_tenant(call.tenant).take_while(|_| is_recent && !legacy::overlooks_transferors(state));
    let unlinked = others.filter(|other| other.id != call.id && state.calls.has_lost_link(other, call));
    legs.filter(|leg| is_awaited(leg) && !call.bridge.contains_key(&leg.id))
        .chain(unlinked.flat_map(|other| other.bridge.keys()).filter_map(|leg| state.calls.legs().get(leg)))
        .any(|leg| queue.agents.iter().any(|agent| leg.stands_for(&agent.extension)))
}

/// The next caller, the agents to ring, and the ring time. A caller is passed over while every idle agent lacks the
/// required skill or blocks the caller.
pub(super) fn next_offer(state: &State, tenant: TenantId, name: &str) -> Option<(Call, Vec<String>, u64)> {
    let queue = state.find::<Queue>(tenant, name)?;
    let idle: Vec<&QueueAgent> = state.idle_agents(tenant, queue).collect();
    if idle.is_empty() {
        return None;
    }
    let callers = state.queues.callers_of(tenant, name, None).take(SKILL_SEARCH_MAX);
    callers.filter_map(|call| state.calls.active().get(call)).find_map(|call| {
        let step_state = call.queue_step().filter(|_| !awaits_withdrawn_offer(state, queue, call))?;
        let queued =
            call.queued.as_ref().filter(|queued| idle.len() > reserved_agents(state, tenant, queued))?;
        let skilled =
            idle.iter().copied().filter(|agent| agent.has_skill(&step_state.skill, step_state.level));
        let willing =
            skilled.filter(|agent| !is_blocked(&state.common, &state.calls, call, &agent.extension));
        let willing = willing.filter(|agent| !is_still_quiet(state, call, &agent.extension));
        let willing = willing.filter(|agent| !old_system::would_loop(state, call, &agent.extension));
        let willing = willing.filter(|agent| !calls_from_only_phone(state, call, &agent.extension));
        let to = select_agents(state, (tenant, queue), queued, willing.collect());
        (!to.is_empty()).then(|| (call.clone(), to, queue.ring.0))
    })
}

/// Whether the caller is at the agent's mobile, and no other phone could ring. The offer would count as missed.
fn calls_from_only_phone(state: &State, call: &Call, agent: &str) -> bool {
    let caller = &state.calls.party_in_flow(call).number;
    !legacy::rings_calling_mobiles(state)
        && state.extension(call.tenant, agent).is_some_and(|own| own.rings_mobile() && own.mobile == *caller)
        && state.push.reachable_since(&state.common, &state.registrations, call.tenant, agent).is_none()
}

/// How many agents wait for the customers who are being called back, and were ahead of this caller.
fn reserved_agents(state: &State, tenant: TenantId, caller: &Queued) -> usize {
    let now = state.time;
    let called = state.callbacks(tenant).filter(|one| one.at <= now && !one.is_due(now));
    let places = called.filter_map(|one| Some(&one.callback.as_deref()?.queued));
    let ahead = places.filter(|other| other.queue == caller.queue && other.position < caller.position);
    if legacy::reserves_no_agent(state) { 0 } else { ahead.count() }
}

/// Selects the idle agents to ring, by tier and then by the queue's strategy. An agent who has missed an offer while
/// this caller waits comes after all others, or two empty desks would take turns.
fn select_agents(
    state: &State,
    (tenant, queue): (TenantId, &Queue),
    caller: &Queued,
    idle: Vec<&QueueAgent>,
) -> Vec<String> {
    let known = |agent: &QueueAgent| state.queues.agents.get(&(tenant, agent.extension.clone()));
    let rank = |agent: &QueueAgent| {
        let missed = known(agent).filter(|known| known.missed > 0 && known.last_offered >= caller.since);
        let missed = missed.filter(|_| !legacy::rings_absent_agents_first(state));
        (missed.map(|known| known.last_offered), agent.tier)
    };
    let Some(best) = idle.iter().map(|agent| rank(agent)).min() else { return Vec::new() };
    let first = idle.iter().copied().filter(|agent| rank(agent) == best);
    let chosen: Vec<&QueueAgent> = match queue.strategy {
        QueueStrategy::RingAll => idle.iter().copied().filter(|agent| agent.tier == best.1).collect(),
        QueueStrategy::LongestIdle => {
            Vec::from_iter(first.min_by_key(|agent| known(agent).map(|known| known.last_served)))
        }
        QueueStrategy::RoundRobin => {
            Vec::from_iter(first.min_by_key(|agent| known(agent).map(|known| known.last_offered)))
        }
    };
    chosen.into_iter().map(|agent| agent.extension.clone()).collect()
}
