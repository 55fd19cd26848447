//! Billing without a quorum: a call is never billed for longer than it lasted, and the carrier gets a BYE.

use crate::support::carrier::{add_carrier, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::talk::{ConnectedCall, two_phones};
use crate::support::timing::Moment;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::ops::RangeInclusive;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// An outbound call on this node, at one cent a second, and the time of its answer.
fn paid_call(demo: &Demo, node: u8, balance: &str) -> (ConnectedCall, Moment) {
    let tenant = json!({"name": "acme", "account": {"balance": balance, "rate_deck": "retail"}});
    let mut callee =
        add_carrier(demo, json!({"rate_decks": [deck("retail", "+49", "0.60", "1/1")], "tenants": [tenant]}));
    callee.set_server(demo.sip(node));
    let mut caller = Phone::registered(demo, &demo.account_of("acme", "101"), node);
    let mut out = caller.call("+4930123");
    let mut inc = callee.ring_incoming();
    let (answer, answered) = Moment::of(|| {
        callee.answer(&mut inc, 200, "OK");
        caller.expect(&mut out, 200)
    });
    (ConnectedCall { caller, out, callee, inc, answer }, answered)
}

/// Asserts that a bill is within a second of the talk time.
#[track_caller]
fn assert_billed(cdr: &Value, talked: &RangeInclusive<Duration>) {
    let billed_s = cdr["billed_s"].as_u64().expect("seconds");
    assert!(
        billed_s + 1 >= talked.start().as_secs() && billed_s <= talked.end().as_secs() + 1,
        "{talked:?}: {cdr}"
    );
}

/// Restarts the nodes and expects a BYE at the carrier. Returns the CDR.
fn ends_after_restart(demo: &Demo, nodes: &[u8], talk: &mut ConnectedCall) -> Value {
    nodes.iter().for_each(|node| demo.restart(*node));
    assert!(talk.callee.receives("BYE", 3 * SOON), "the carrier got no BYE");
    eventually(3 * SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop())
}

#[test]
fn a_call_that_ends_without_a_quorum_is_billed_until_then() {
    let demo = Demo::start();
    let (mut talk, answered) = paid_call(&demo, 1, "9.00");
    [2, 3].into_iter().for_each(|node| demo.kill(node));
    sleep(Duration::from_secs(8));
    let ((), ended) = Moment::of(|| talk.caller.hang_up(&mut talk.out));
    // Wait longer than a SIP transaction timeout.
    sleep(Duration::from_secs(36));
    let cdr = ends_after_restart(&demo, &[2, 3], &mut talk);
    assert_billed(&cdr, &answered.until(ended));
    assert_eq!(cdr["cause"], "normal_clearing");
}

#[test]
fn a_call_that_survives_a_short_outage_of_all_nodes_is_billed_in_full() {
    let demo = Demo::start();
    let (mut talk, answered) = paid_call(&demo, 1, "9.00");
    demo.kill_watchdogs(&[1, 2, 3]);
    sleep(Duration::from_secs(3));
    (1..=3).for_each(|node| demo.restart(node));
    for (phone, call) in [(&mut talk.caller, &mut talk.out), (&mut talk.callee, &mut talk.inc)] {
        let reinvite = phone.accept_takeover_reinvite(call);
        call.leg.refresh(&reinvite);
    }
    sleep(Duration::from_secs(2));
    let ((), ended) = Moment::of(|| talk.hang_up());
    assert_billed(&eventually(SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop()), &answered.until(ended));
}

#[test]
fn a_call_that_ends_while_all_nodes_are_frozen_is_billed_until_they_froze() {
    let demo = Demo::start();
    let (mut talk, answered) = paid_call(&demo, 1, "9.00");
    sleep(Duration::from_secs(3));
    let ((), frozen) = Moment::of(|| (1..=3).for_each(|node| demo.signal(node, "-STOP")));
    let thawed = std::thread::scope(|scope| {
        let thaw = scope.spawn(|| {
            sleep(Duration::from_secs(4));
            let thawed = Instant::now();
            (1..=3).for_each(|node| demo.signal(node, "-CONT"));
            thawed
        });
        talk.callee.hang_up(&mut talk.inc);
        thaw.join().expect("the nodes continue")
    });
    // The time from the end of the freeze until the node reads the BYE is billed.
    let (least, most) = answered.until(frozen).into_inner();
    let talked = least..=most + thawed.elapsed();
    assert_billed(&eventually(3 * SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop()), &talked);
}

/// The first of these nodes owns the call. All of them stay down for longer than its credit lasts.
fn assert_billed_until_outage(demo: &Demo, nodes: &[u8], kill: impl FnOnce(), outage_s: u64) {
    let (mut talk, answered) = paid_call(demo, nodes[0], "0.20");
    let talked_s = answered.until(Moment::of(kill).1).end().as_secs();
    sleep(Duration::from_secs(outage_s));
    let cdr = ends_after_restart(demo, nodes, &mut talk);
    let billed_s = cdr["billed_s"].as_u64().expect("seconds");
    assert!(billed_s <= talked_s + 2 && cdr["cause"] == "node_lost", "{talked_s} s: {cdr}");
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

#[test]
fn a_held_call_whose_bye_is_lost_with_a_node_is_billed_until_the_loss() {
    let demo = Demo::start();
    let (caller, callee) = two_phones(&demo, (1, 2));
    let (mut talk, answered) = Moment::of(|| ConnectedCall::between(caller, callee));
    talk.renegotiate("sendonly");
    sleep(Duration::from_secs(3));
    // The callee hangs up as its node is lost. The call's node learns of that from the response to its re-INVITE.
    let ((), lost) = Moment::of(|| demo.kill_watchdogs(&[2]));
    sleep(Duration::from_secs(6));
    talk.callee.rejects_reinvites = true;
    eventually(3 * SOON, "a BYE for the caller", || {
        talk.callee.next(Duration::from_millis(50), |_| false);
        talk.caller.receives("BYE", Duration::from_millis(50)).then_some(())
    });
    let cdr = eventually(3 * SOON, "the CDR", || demo.items(1, "/v1/cdrs").pop());
    let (least, most) = answered.until(lost).into_inner();
    // The node last renewed its lease before the loss.
    assert_billed(&cdr, &(least - Duration::from_secs(2)..=most));
}
