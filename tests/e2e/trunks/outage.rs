//! Billing without a quorum: a call is never billed for longer than it lasted, and the carrier gets a BYE.

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use serde_json::json;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// An outbound call on this node, at one cent a second.
fn paid_call(demo: &Demo, node: u8, balance: &str) -> ConnectedCall {
    let tenant = json!({"name": "acme", "account": {"balance": balance, "rate_deck": "retail"}});
    let mut callee =
        add_carrier(demo, json!({"rate_decks": [deck("retail", "+49", "0.60", "1/1")], "tenants": [tenant]}));
    callee.set_server(demo.sip(node));
    let mut caller = Phone::registered(demo, &demo.account_of("acme", "101"), node);
    let mut out = caller.call("+4930123");
    let inc = answer_next_call(&mut callee);
    let answer = caller.expect(&mut out, 200);
    ConnectedCall { caller, out, callee, inc, answer }
}

/// Restarts the nodes and expects a BYE at the carrier. Returns the billed seconds and the cause.
fn ends_after_restart(demo: &Demo, nodes: &[u8], talk: &mut ConnectedCall) -> (u64, String) {
    nodes.iter().for_each(|node| demo.restart(*node));
    assert!(talk.callee.receives("BYE", 3 * SOON), "the carrier got no BYE");
    let cdr = eventually(3 * SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    (cdr["billed_s"].as_u64().expect("seconds"), cdr["cause"].as_str().expect("a cause").to_owned())
}

#[test]
fn a_call_that_ends_without_a_quorum_is_billed_until_then() {
    let demo = Demo::start();
    let (mut talk, began) = (paid_call(&demo, 1, "9.00"), Instant::now());
    [2, 3].into_iter().for_each(|node| demo.kill(node));
    sleep(Duration::from_secs(8));
    talk.caller.hang_up(&mut talk.out);
    let talked_s = began.elapsed().as_secs();
    // Wait longer than a SIP transaction timeout.
    sleep(Duration::from_secs(36));
    let (billed_s, cause) = ends_after_restart(&demo, &[2, 3], &mut talk);
    assert!(
        billed_s.abs_diff(talked_s) <= 1 && cause == "normal_clearing",
        "{billed_s} s of {talked_s}, {cause}"
    );
}

#[test]
fn a_call_that_survives_a_short_outage_of_all_nodes_is_billed_in_full() {
    let demo = Demo::start();
    let (mut talk, began) = (paid_call(&demo, 1, "9.00"), Instant::now());
    demo.kill_watchdogs(&[1, 2, 3]);
    sleep(Duration::from_secs(3));
    (1..=3).for_each(|node| demo.restart(node));
    for (phone, call) in [(&mut talk.caller, &mut talk.out), (&mut talk.callee, &mut talk.inc)] {
        let reinvite = phone.accept_takeover_reinvite(call);
        call.leg.refresh(&reinvite);
    }
    sleep(Duration::from_secs(2));
    talk.hang_up();
    let talked_s = began.elapsed().as_secs();
    let cdr = eventually(SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    assert!(cdr["billed_s"].as_u64().expect("seconds").abs_diff(talked_s) <= 1, "{talked_s} s: {cdr}");
}

#[test]
fn a_call_that_ends_while_all_nodes_are_frozen_is_billed_until_they_froze() {
    let demo = Demo::start();
    let (mut talk, began) = (paid_call(&demo, 1, "9.00"), Instant::now());
    sleep(Duration::from_secs(3));
    let talked_s = began.elapsed().as_secs();
    (1..=3).for_each(|node| demo.signal(node, "-STOP"));
    std::thread::scope(|scope| {
        scope.spawn(|| {
            sleep(Duration::from_secs(4));
            (1..=3).for_each(|node| demo.signal(node, "-CONT"));
        });
        talk.callee.hang_up(&mut talk.inc);
    });
    let cdr = eventually(3 * SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    assert!(cdr["billed_s"].as_u64().expect("seconds").abs_diff(talked_s) <= 1, "{talked_s} s: {cdr}");
}

/// The first of these nodes owns the call. All of them stay down for longer than its credit lasts.
fn assert_billed_until_outage(demo: &Demo, nodes: &[u8], kill: impl FnOnce(), outage_s: u64) {
    let (mut talk, began) = (paid_call(demo, nodes[0], "0.20"), Instant::now());
    kill();
    let talked_s = began.elapsed().as_secs();
    sleep(Duration::from_secs(outage_s));
    let (billed_s, cause) = ends_after_restart(demo, nodes, &mut talk);
    assert!(billed_s <= talked_s + 2 && cause == "node_lost", "{billed_s} s of {talked_s}, {cause}");
}

#[test]
fn a_call_lost_with_all_nodes_is_billed_until_then_and_its_carrier_gets_a_late_bye() {
    let demo = Demo::start();
    assert_billed_until_outage(&demo, &[1, 2, 3], || demo.kill_watchdogs(&[1, 2, 3]), 66);
}

#[test]
fn a_call_whose_takeover_waits_on_an_isolated_leader_is_billed_until_the_outage() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let others: Vec<u8> = (1..=3).filter(|node| *node != leader).collect();
    assert_billed_until_outage(&demo, &others, || others.iter().rev().for_each(|node| demo.kill(*node)), 25);
}
