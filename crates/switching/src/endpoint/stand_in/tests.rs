use tandem_state::config::{ConfigChange, DialRules, Tenant};
use tandem_state::{Command, LeaseRecord, State, TenantId};

use super::super::Input;
use super::super::tests::{Harness, request};
use super::*;
use crate::fixture::{self, flow};
use crate::requests::response::Answer;

const UNAVAILABLE: &str = "SIP/2.0 503 Service Unavailable";

/// Node 1 and node 2 at one site, and node 3 at another. 102 is an emergency number.
fn cluster() -> Harness {
    let (mut harness, mut state): (Harness, State) = (Harness::new(1), fixture::state());
    let rules = DialRules { country: "44".into(), emergency: vec!["102".into()], ..DialRules::default() };
    let tenant = Tenant { dial_rules: Some(rules), ..state.tenant(TenantId(1)).unwrap().clone() };
    fixture::apply(&mut state, 1_000, Command::Configure { changes: vec![ConfigChange::tenant(tenant)] });
    let own = state.nodes.records()[&NodeId(1)].clone();
    for (id, site) in [(NodeId(2), "east"), (NodeId(3), "west")] {
        state.nodes.edit().records.insert(id, NodeRecord { id, site: site.into(), ..own.clone() });
        state.nodes.edit().leases.insert(id, LeaseRecord { is_active: true, ..LeaseRecord::default() });
    }
    harness.state = state;
    harness
}

fn stepped_back() -> Harness {
    let mut harness = cluster();
    harness.node.lease.is_valid = false;
    harness.state.nodes.edit().leases.remove(&NodeId(1));
    harness
}

fn invite(flow: Flow) -> Request {
    let message = request("INVITE", 1, "");
    Request { key: ServerKey::of(&message), message, flow }
}

fn close(harness: &mut Harness, taker: Option<u64>) -> Vec<String> {
    harness.handle(Input::OfferClosed { invite: invite(flow(0)), taker: taker.map(NodeId) })
}

fn fail(harness: &mut Harness, flow: Flow) -> Vec<String> {
    let request = invite(flow.clone());
    assert_eq!(harness.handle(Input::StandIn { flow, message: request.message.clone() }), ["new INVITE"]);
    harness.handle(Input::Answer { request, answer: Answer::of(503).unless_another_node_can() })
}

#[test]
fn a_node_that_has_stepped_back_passes_the_invite_on_and_then_its_cancel() {
    let mut harness = stepped_back();
    assert_eq!(harness.receive("INVITE", 1, ""), ["offer to [2, 3]"]);
    assert_eq!(harness.receive("CANCEL", 1, ""), [""; 0]);
    assert_eq!(close(&mut harness, Some(3)), ["CANCEL for n3"]);
    assert_eq!(harness.receive("INVITE", 1, ""), ["INVITE for n3"]);
}

#[test]
fn it_places_the_call_itself_if_no_node_takes_it_or_there_is_no_quorum() {
    let mut harness = stepped_back();
    harness.receive("INVITE", 1, "");
    assert_eq!(close(&mut harness, None), ["new INVITE"]);
    harness.receive("INVITE", 2, "");
    harness.node.has_quorum = false;
    assert_eq!(harness.receive("INVITE", 3, ""), ["new INVITE"]);
}

#[test]
fn a_cancelled_call_that_no_node_takes_is_not_placed() {
    let mut harness = stepped_back();
    harness.receive("INVITE", 1, "");
    harness.receive("CANCEL", 1, "");
    assert_eq!(close(&mut harness, None)[0], UNAVAILABLE);
}

#[test]
fn a_failed_call_is_offered_to_the_other_site_first_and_only_once() {
    let mut harness = cluster();
    assert_eq!(fail(&mut harness, flow(0)), ["offer to [3, 2]"]);
    assert_eq!(close(&mut harness, None), [UNAVAILABLE]);
    assert_eq!(fail(&mut cluster(), Flow { node: NodeId(2), ..flow(0) }), [UNAVAILABLE]);
}
