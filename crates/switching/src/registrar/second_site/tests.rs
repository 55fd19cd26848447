//! Tests of a phone that is registered at two sites: its bindings, and the paths on which calls reach it.

use tandem_state::{NewBinding, NodeId, NodeRecord, Revision, TenantId};

use super::*;
use crate::fixture::{self, here};
use crate::registrar::contact_values;
use crate::routing::reconnect::{Phone, signalling_paths};

const EAST: u64 = 1;
const WEST: u64 = 2;
const MAC: &str = "001565aabbcc";

fn two_sites() -> State {
    let mut state = fixture::state();
    let west =
        NodeRecord { id: NodeId(WEST), site: "far".into(), ..state.nodes.records()[&NodeId(EAST)].clone() };
    state.nodes.edit().records.insert(west.id, west);
    let lease = state.nodes.leases()[&NodeId(EAST)];
    state.nodes.edit().leases.insert(NodeId(WEST), lease);
    state
}

/// A flow through a NAT that has another port for each node.
fn flow(node: u64) -> Flow {
    let remote = ([192, 0, 2, 1], 40_000 + u16::try_from(node).unwrap()).into();
    Flow { node: NodeId(node), remote, ..fixture::flow(0) }
}

/// Registers 101 at a node, and returns the nodes of its bindings.
fn register(state: &mut State, node: u64, call_id: &str, key: &BindingKey, device: &str) -> Vec<u64> {
    let (flow, bound) = (flow(node), state.registrations.bindings_of(TenantId(1), "101").collect::<Vec<_>>());
    let key =
        Registration { key: key.clone(), call_id, flow: &flow, is_removal: false }.resolve(state, &bound);
    state.common.position += 1;
    let (call_id, device) = (call_id.to_owned(), device.to_owned());
    let spec = NewBinding { key: key.clone(), call_id, flow, device, ..fixture::binding() };
    let binding = Binding { spec, revision: Revision(state.position), since: ClusterTime(0) };
    state.registrations.edit().bindings.insert((TenantId(1), "101".into(), key), binding);
    state.registrations.bindings_of(TenantId(1), "101").map(|binding| binding.spec.flow.node.0).collect()
}

fn identified() -> [(BindingKey, &'static str); 2] {
    [(BindingKey::Instance("urn:uuid:1".into(), 0), ""), (fixture::binding().key, MAC)]
}

#[test]
fn a_phone_with_an_instance_or_a_device_keeps_one_binding_at_each_site() {
    for (key, device) in identified() {
        let mut state = two_sites();
        register(&mut state, EAST, "a", &key, device);
        for (node, call_id) in [(WEST, "b"), (EAST, "a"), (WEST, "b"), (WEST, "rebooted"), (EAST, "too")] {
            assert_eq!(register(&mut state, node, call_id, &key, device), [EAST, WEST], "{call_id}");
        }
        let expiring = state
            .registrations
            .bindings_of(TenantId(1), "101")
            .cloned()
            .zip([9_000, 60_000].map(ClusterTime));
        let listed = contact_values(&expiring.collect::<Vec<_>>(), ClusterTime(0));
        assert!(
            matches!(&listed[..], [one] if one.contains("expires=60") && !one.contains("reg-id")),
            "{listed:?}"
        );
    }
}

/// The contacts of a 200 from west, which grants 60 s and knows only the coarse expiry of the other bindings.
fn listed_at_west(state: &State) -> Vec<String> {
    let is_own = |binding: &Binding| binding.spec.flow.node == NodeId(WEST);
    let expires = |binding: &Binding| ClusterTime(if is_own(binding) { 60_000 } else { 480_000 });
    let bound = state.registrations.bindings_of(TenantId(1), "101");
    let mut bindings: Vec<_> = bound.map(|binding| (binding.clone(), expires(binding))).collect();
    put_own_first(&mut bindings, is_own);
    contact_values(&bindings, ClusterTime(0))
}

#[test]
fn a_phone_never_reads_the_coarse_expiry_of_its_other_flow() {
    for (key, device) in identified() {
        let mut state = two_sites();
        register(&mut state, EAST, "a", &key, device);
        register(&mut state, WEST, "b", &key, device);
        let listed = listed_at_west(&state);
        assert!(matches!(&listed[..], [one] if one.contains("expires=60")), "{listed:?}");
    }
    let mut state = two_sites();
    register(&mut state, EAST, "a", &BindingKey::Instance("urn:uuid:1".into(), 1), "");
    register(&mut state, WEST, "b", &BindingKey::Instance("urn:uuid:1".into(), 2), "");
    let listed = listed_at_west(&state);
    assert!(matches!(&listed[..], [own, _] if own.ends_with("reg-id=2")), "{listed:?}");
    assert!(listed.iter().all(|contact| contact.contains("expires=60")), "{listed:?}");
}

#[test]
fn a_phone_that_moves_replaces_its_binding() {
    let (key, mut state) = (fixture::binding().key, two_sites());
    register(&mut state, EAST, "a", &key, "");
    assert_eq!(register(&mut state, WEST, "b", &key, MAC), [WEST], "nothing identified the phone");
    assert_eq!(register(&mut state, EAST, "b", &key, MAC), [EAST], "the registration is the same");
    state.nodes.edit().leases.remove(&NodeId(EAST));
    assert_eq!(register(&mut state, WEST, "c", &key, MAC), [WEST], "its site is lost");
}

#[test]
fn after_the_loss_of_a_site_a_leg_goes_to_the_other_flow_first() {
    for (key, device) in identified() {
        let mut state = two_sites();
        register(&mut state, WEST, "b", &key, device);
        register(&mut state, EAST, "a", &key, device);
        state.nodes.edit().leases.remove(&NodeId(EAST));
        let (contact, node) = ("sip:another@10.0.0.1", fixture::Node { here: here(), ..Default::default() });
        let phone = Phone { number: "101", contact, route: None, flow: &flow(EAST), trunk: "" };
        assert_eq!(signalling_paths(&node.context(&state, 0), TenantId(1), &phone)[0].flow, flow(WEST));
    }
}
