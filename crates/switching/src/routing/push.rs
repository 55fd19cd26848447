//! Call targets that a push notification can wake (RFC 8599).
//!
//! Such a phone is notified of every call. If it has a binding, it gets its INVITE at once, because it may be awake.
//! Otherwise the INVITE waits until the phone registers.

use std::sync::Arc;

use tandem_state::config::PushService;
use tandem_state::push::{PushAddress, PushBinding};
use tandem_state::{Binding, Flow, Revision, State, TenantId};

use super::{Target, ThisNode, phones, sent_by};
use crate::call::{Call, Input};
use crate::context::NodeContext;

/// How a call wakes a phone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PushTarget {
    /// The extension that the phone registers as.
    pub number: String,
    pub address: PushAddress,
    /// How long the call waits for the phone.
    pub wait_ms: u64,
    /// The phone has no usable binding, so the target's flow is only a placeholder.
    pub is_asleep: bool,
    /// The log position at which the call was routed. A later binding shows that the phone has woken up.
    pub routed_at: Revision,
}

fn push_target(state: &State, one: &PushBinding, is_asleep: bool) -> Option<Arc<PushTarget>> {
    let wait_ms = state.find::<PushService>(TenantId::PROVIDER, &one.address.service)?.wait_ms();
    let (number, address) = (one.last.spec.number.clone(), one.address.clone());
    Some(Arc::new(PushTarget { number, address, wait_ms, is_asleep, routed_at: Revision(state.position) }))
}

/// The way to wake the phone of this binding, if it has one.
pub(super) fn of_binding(state: &State, Binding { spec, .. }: &Binding) -> Option<Arc<PushTarget>> {
    let own = state
        .push
        .push_bindings_of(&state.common, spec.tenant, &spec.number)
        .find(|one| one.last.spec.key.is_same_phone(&spec.key));
    push_target(state, own?, false)
}

/// Adds a target for each phone of the extension that has a push binding and is not among `targets`.
pub(super) fn add_sleeping(
    state: &State,
    here: &ThisNode,
    tenant: TenantId,
    number: &str,
    targets: &mut Vec<Target>,
) {
    for one in state.push.push_bindings_of(&state.common, tenant, number) {
        if targets.iter().filter_map(|target| target.push.as_ref()).any(|push| push.address == one.address) {
            continue;
        }
        let flow = Flow { node: here.node, connection: 0, ..one.last.spec.flow.clone() };
        let target = Target::new(flow.clone(), sent_by(state, &flow), one.last.spec.contact.clone());
        targets.extend(push_target(state, one, true).map(|push| Target { push: Some(push), ..target }));
    }
}

/// The inputs for a call whose legs wait for phones that have registered since they were routed.
pub fn woken_phones(ctx: &NodeContext<'_>, call: &Call) -> Vec<Input> {
    let woken = |(leg, push)| {
        let binding = newest_binding(ctx.view, call.tenant(), push)?;
        let target = Box::new(phones::target(ctx.view, ctx.here, binding)?);
        Some(Input::PhoneWoke { leg, revision: binding.revision, target })
    };
    call.legs_awaiting_push().filter_map(woken).collect()
}

/// The phone may have woken up under another key, so its token identifies it.
fn newest_binding<'a>(state: &'a State, tenant: TenantId, push: &'a PushTarget) -> Option<&'a Binding> {
    let has_token = |binding: &&Binding| {
        let mut own = state.push.push_bindings_of(&state.common, tenant, &push.number);
        own.any(|one| one.address == push.address && one.last.spec.key == binding.spec.key)
    };
    let bindings = state
        .registrations
        .bindings_of(tenant, &push.number)
        .filter(|binding| binding.revision > push.routed_at);
    bindings.filter(has_token).max_by_key(|binding| binding.revision)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::here;
    use crate::registrar::push::tests::{APNS, registers, state};
    use crate::routing::route;

    const ACME: TenantId = TenantId(1);

    /// For each target of a call to 101: whether it can be woken, and whether it is asleep.
    fn sleepers(state: &State) -> Vec<Option<bool>> {
        let targets = route(state, &here(), ACME, "102", "101").unwrap().targets;
        targets.iter().map(|target| target.push.as_ref().map(|push| push.is_asleep)).collect()
    }

    #[test]
    fn a_phone_is_one_target_whether_it_is_awake_or_its_node_is_lost() {
        let mut state = state();
        registers(&mut state, 1, &format!("<{APNS}>"), 1).unwrap();
        registers(&mut state, 2, "<sip:desk@192.0.2.2>", 0).unwrap();
        assert_eq!(sleepers(&state), [None, Some(false)]);
        *state.nodes.edit().leases = Default::default();
        assert_eq!(sleepers(&state), [None, Some(true)]);
    }

    #[test]
    fn a_later_binding_with_the_same_token_is_the_woken_phone() {
        let mut state = state();
        registers(&mut state, 1, &format!("<{APNS}>"), 1).unwrap();
        let push = route(&state, &here(), ACME, "102", "101").unwrap().targets.remove(0).push.unwrap();
        registers(&mut state, 2, "<sip:desk@192.0.2.2>", 0).unwrap();
        assert_eq!(newest_binding(&state, ACME, &push), None);
        registers(&mut state, 3, &format!("<{}>", APNS.replace("192.0.2.1", "192.0.2.9")), 2).unwrap();
        assert_eq!(newest_binding(&state, ACME, &push).unwrap().spec.contact, "sip:101@192.0.2.9");
    }
}
