//! Agents whose phones are still on the system from which their tenant is being moved. The fallback trunk reaches them.

use crate::calls::{Call, Calls, LegRecord};
use crate::ids::TenantId;
use crate::tables::State;

fn legs_of<'a>(calls: &'a Calls, call: &'a Call) -> impl Iterator<Item = &'a LegRecord> {
    call.legs.iter().filter_map(move |leg| calls.legs().get(leg))
}

/// The name of the fallback trunk, if it takes the calls of this extension.
pub(super) fn trunk_to<'a>(state: &'a State, tenant: TenantId, number: &str) -> Option<&'a str> {
    let trunk = state.fallback_trunk(tenant)?;
    let is_here = state.push.reachable_since(&state.common, &state.registrations, tenant, number).is_some();
    (!is_here && state.extension(tenant, number).is_some()).then_some(trunk.name.as_str())
}

/// Whether the agent is in a call that runs over the fallback trunk. Calls within the old system are unknown here.
pub(super) fn is_on_call(state: &State, tenant: TenantId, number: &str) -> bool {
    trunk_to(state, tenant, number).is_some_and(|trunk| {
        let mut legs = state.calls.of_tenant(tenant).flat_map(|call| legs_of(&state.calls, call));
        legs.any(|leg| leg.trunk == trunk && leg.party.number == number)
    })
}

/// Whether an offer would send the caller back to the old system, which loop protection refuses.
pub(super) fn would_loop(state: &State, call: &Call, agent: &str) -> bool {
    trunk_to(state, call.tenant, agent)
        .is_some_and(|trunk| legs_of(&state.calls, call).any(|leg| leg.inbound_trunk() == Some(trunk)))
}
