//! One tenant takes as much of a node's RTP ports as it can.

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use crate::support::alerts::await_raised;
use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::talk::{ConnectedCall, two_phones};
use crate::support::{SOON, eventually};

const REFUSALS: &str = "tandem_node_share_refusals_total{pool=\"rtp_ports\"}";

/// Ten port pairs, which carry five calls. Half of them are the reserve.
fn with_few_ports(_: u8, config: String) -> String {
    let line = config.lines().find(|line| line.starts_with("ports = ")).expect("a range of ports");
    let first: u16 = line.split(['"', '-']).nth(1).and_then(|port| port.parse().ok()).expect("a port");
    let narrowed = config.replace(line, &format!("ports = \"{first}-{}\"", first + 19));
    format!("{narrowed}\n[shares]\ncall_reserve_percent = 50\n")
}

#[test]
fn a_tenant_leaves_ports_for_others_and_even_alone_for_emergency_calls() {
    let demo = Demo::start().reconfigured(with_few_ports);
    let rules = json!({"country": "44", "emergency": ["999"]});
    let mut psap = add_carrier(&demo, json!({"tenants": [{"name": "acme", "dial_rules": rules}]}));
    let mut calls = Vec::from([(); 2].map(|()| ConnectedCall::begin(&demo, (1, 1))));
    let (mut caller, callee) = two_phones(&demo, (1, 1));
    let mut refused = caller.call(&callee.account.number);
    assert!(caller.expect(&mut refused, 503).get("Retry-After").is_some());
    assert_eq!(demo.metric(1, REFUSALS), Some(1.0));
    await_raised(&demo, 1, AlertKind::CallsLost);

    let [ann, bob] =
        ["101", "102"].map(|number| Phone::registered(&demo, &demo.account_of("globex", number), 1));
    let mut other = ConnectedCall::between(ann, bob);
    let mut emergency = caller.call("999");
    let inbound = answer_next_call(&mut psap);
    caller.expect(&mut emergency, 200);
    caller.hang_up(&mut emergency);
    psap.await_bye(&inbound);
    other.hang_up();

    let has_three_calls_free = || demo.metric(1, "tandem_rtp_port_pairs_free") == Some(6.0);
    let has_ended = |call: &Value| call["tenant"] != "globex";
    eventually(SOON, "the end of both calls", || {
        (has_three_calls_free() && demo.items(1, "/v1/calls").iter().all(has_ended)).then_some(())
    });
    assert_eq!(demo.request(1, "DELETE", "/v1/tenants/globex", "").expect("the node answers").0, 204);
    // A released port cools down for a second.
    std::thread::sleep(std::time::Duration::from_millis(1_100));
    calls.extend([(); 2].map(|()| ConnectedCall::begin(&demo, (1, 1))));
    let mut refused = caller.call(&callee.account.number);
    caller.expect(&mut refused, 503);
    let mut emergency = caller.call("999");
    answer_next_call(&mut psap);
    caller.expect(&mut emergency, 200);
    assert_eq!(demo.metric(1, "tandem_rtp_port_pairs_free"), Some(0.0));
}
