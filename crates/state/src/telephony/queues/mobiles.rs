//! Agents who take queue calls on a mobile. `apply` knows no time zones, so the leader reports the mobiles' hours.

use std::collections::BTreeSet;

use crate::apply::ApplyStep;
use crate::ids::TenantId;
use crate::tables::State;

/// Whether a queue can ring the agent's mobile.
pub(super) fn rings(state: &State, tenant: TenantId, number: &str) -> bool {
    state.extension(tenant, number).is_some_and(|own| {
        own.rings_mobile() && (own.mobile_hours.is_none() || is_in_hours(state, tenant, number))
    })
}

fn is_in_hours(state: &State, tenant: TenantId, number: &str) -> bool {
    state.queues.agents.get(&(tenant, number.to_owned())).is_some_and(|agent| agent.is_in_mobile_hours)
}

pub(super) fn set_in_hours(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    (tenant, number): (TenantId, &str),
    is_in: bool,
) {
    if state.is_agent(tenant, number) {
        state.queues.agents.entry((tenant, number.to_owned())).or_default().is_in_mobile_hours = is_in;
        state.distribute_calls(step, tenant);
    }
}

/// The agents whose mobile's hours have begun (`true`) or ended since the last report. Not for `apply`.
pub fn unreported_hours(state: &State) -> BTreeSet<(TenantId, String, bool)> {
    let change = |tenant: TenantId, number: &str| {
        let own = state.extension(tenant, number).filter(|own| own.mobile_hours.is_some())?;
        let is_in = own.rings_mobile_at(state.time, &state.tenant(tenant)?.timezone);
        (is_in != is_in_hours(state, tenant, number)).then(|| (tenant, number.to_owned(), is_in))
    };
    let queues = state.config().queues.iter();
    queues
        .flat_map(|((tenant, _), queue)| {
            queue.agents.iter().filter_map(move |one| change(*tenant, &one.extension))
        })
        .collect()
}
