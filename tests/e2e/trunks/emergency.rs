//! Emergency calls whose carrier hangs, or that are still ringing when their node's lease expires.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::emergency::{assert_connects, caller_and_psap};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, timing};
use serde_json::json;
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};
use tandem_state::alerts::AlertKind;

fn await_replicated_call(demo: &Demo) {
    eventually(SOON, "the call is replicated", || demo.items(1, "/v1/calls").pop());
}

/// Returns once the node rejects a REGISTER for lack of a lease.
fn await_fenced(demo: &Demo, node: u8) {
    let mut probe = Phone::new(demo, &demo.account_of("acme", "102"), node);
    let rejected = || demo.metric(node, "tandem_sip_no_lease_total").unwrap_or(0.0);
    let before = rejected();
    eventually(SOON, "the lease expires", || {
        probe.try_register("", 0, SOON);
        (rejected() > before).then_some(())
    });
}

#[test]
fn a_ringing_emergency_call_connects_after_the_quorum_and_the_lease_are_lost() {
    let demo = Demo::start();
    let (mut ann, mut psap) = caller_and_psap(&demo, 3);
    let mut out = ann.call("999");
    let mut inc = psap.ring_incoming();
    await_replicated_call(&demo);
    [1, 2].into_iter().for_each(|node| demo.kill(node));
    await_fenced(&demo, 3);
    await_raised(&demo, 3, AlertKind::NoQuorum);

    psap.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    psap.await_ack(&inc);
    assert_eq!(psap.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", SOON));

    [1, 2].into_iter().for_each(|node| demo.restart(node));
    let cdr = eventually(3 * SOON, "the CDR", || demo.items(3, "/v1/cdrs").pop());
    assert_eq!(cdr["status"], "answered", "{cdr}");
    await_cleared(&demo, 3, AlertKind::NoQuorum);
}

/// n3 has no quorum, and dies after one emergency call and during a second.
fn lose_a_lone_node_with_emergency_calls(demo: &Demo) {
    let (mut ann, mut psap) = caller_and_psap(demo, 3);
    [1, 2].into_iter().for_each(|node| demo.kill(node));
    await_fenced(demo, 3);
    assert_connects(&mut ann, &mut psap);
    let mut out = ann.call("999");
    let mut inc = psap.ring_incoming();
    psap.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    // The file changes with the running call's length, and each version is at most one behind.
    let stored = || std::fs::read(demo.dir.join("n3/data/alerts")).unwrap_or_default();
    for _ in 0..3 {
        let before = stored();
        eventually(SOON, "the call is stored", || (stored() != before).then_some(()));
    }
    demo.kill(3);
}

fn assert_both_have_a_cdr(demo: &Demo) {
    let cdrs = eventually(3 * SOON, "the CDRs", || {
        demo.get(1, "/readyz").ok().filter(|(status, _)| *status == 200)?;
        Some(demo.items(1, "/v1/cdrs")).filter(|cdrs| cdrs.len() >= 2)
    });
    let mut ends = Vec::from_iter(cdrs.iter().map(|cdr| format!("{} {}", cdr["status"], cdr["cause"])));
    ends.sort();
    assert_eq!(ends, [r#""answered" "node_lost""#, r#""answered" "normal_clearing""#]);
}

#[test]
fn emergency_calls_without_a_quorum_get_their_cdrs_after_a_restart() {
    let demo = Demo::start();
    lose_a_lone_node_with_emergency_calls(&demo);
    [3, 1, 2].into_iter().for_each(|node| demo.restart(node));
    assert_both_have_a_cdr(&demo);
}

#[test]
fn a_salvage_brings_the_cdrs_of_emergency_calls_without_a_quorum() {
    let demo = Demo::start();
    lose_a_lone_node_with_emergency_calls(&demo);
    [1, 2].into_iter().for_each(|node| demo.restart(node));
    eventually(3 * SOON, "the quorum", || demo.get(1, "/readyz").ok().filter(|(status, _)| *status == 200));
    let (code, out, error) = demo.cli(1, &["salvage", &demo.dir.join("n3/data").to_string_lossy()]);
    assert_eq!((code, out.as_str()), (0, "2 CDRs brought over, 0 were known\n"), "{error}");
    assert_both_have_a_cdr(&demo);
}

#[test]
fn an_emergency_call_that_an_isolated_node_connected_continues_when_the_partition_heals() {
    let demo = Demo::start();
    let (mut ann, mut psap) = caller_and_psap(&demo, 3);
    let mut out = ann.call("999");
    let mut inc = psap.ring_incoming();
    await_replicated_call(&demo);
    for node in ["n1", "n2"] {
        assert_eq!(demo.fault(3, &format!("cut {node}")), "done");
    }
    // The successor dials again. The answer to the first INVITE crosses its CANCEL.
    let _redialled = psap.ring_incoming();
    psap.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    psap.await_ack(&inc);

    assert_eq!(demo.fault(3, "heal"), "done");
    let log = || std::fs::read_to_string(demo.dir.join("n3/tandem.log")).unwrap_or_default();
    let has_lease = || demo.get(3, "/readyz").is_ok_and(|(status, _)| status == 200);
    eventually(3 * SOON, "the node has a new lease", || has_lease().then_some(()));
    assert!(!log().contains("dropping a call"), "{}", log());
    assert_eq!(psap.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", SOON));
}

#[test]
fn an_emergency_call_leaves_a_hung_carrier_within_ten_seconds_and_the_next_does_not_wait() {
    let demo = Demo::start();
    let (mut ann, mut psap) = caller_and_psap(&demo, 1);
    let [first, backup] = [(); 2].map(|()| SocketAddrV4::new(demo.host(), 5060));
    let [proxy, backup_proxy] = [first, backup].map(|at| format!("sip:{at}"));
    demo.apply(&json!({"trunks": [
        {"name": "hung", "proxy": proxy, "backup_proxies": [backup_proxy], "prefixes": ["+"], "emergency_preferred": true},
    ]}));
    let [mut hung, _silent] = [first, backup].map(|at| Phone::at(&demo.account(), at, demo.sip(1)));

    let mut out = ann.call("999");
    let mut stuck = hung.incoming();
    let invited = Instant::now();
    hung.answer(&mut stuck, 100, "Trying");
    let mut inc = psap.incoming_within(3 * SOON).expect("the next trunk gets the call");
    assert!(invited.elapsed() < timing::limit(Duration::from_secs(10)), "{:?}", invited.elapsed());
    psap.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    psap.await_ack(&inc);
    assert_eq!(psap.bye(&mut inc).status(), Some(200));
    assert!(ann.receives("BYE", SOON));

    // The backup proxy has not failed yet, so it gets one chance.
    assert_connects(&mut ann, &mut psap);
    let began = Instant::now();
    assert_connects(&mut ann, &mut psap);
    assert!(began.elapsed() < timing::limit(Duration::from_secs(1)), "{:?}", began.elapsed());
}

#[test]
fn apply_and_doctor_warn_when_the_last_trunk_for_emergency_calls_goes() {
    let demo = Demo::start();
    caller_and_psap(&demo, 1);
    let no_route = "tenant acme: emergency calls have no route";
    let warns =
        || demo.doctor_finding(1, 1, "emergency calls").is_some_and(|(_, what)| what.contains(no_route));
    assert!(!warns());
    let inbound_only = json!({"trunks": [{"name": "a", "prefixes": []}]}).to_string();
    let (status, body) = demo.request(1, "POST", "/v1/config", &inbound_only).expect("the node answers");
    assert!(status == 200 && body.contains(no_route), "{body}");
    assert!(warns());
}

#[test]
fn another_node_places_the_emergency_call_that_the_carrier_ignores_or_forbids_from_the_first() {
    let demo = Demo::start();
    let (registered, mut psap) = caller_and_psap(&demo, 1);
    let unregistered = Phone::new(&demo, &demo.account_of("acme", "102"), 1);
    for (refusal, mut ann) in [(Some(403), unregistered), (None, registered)] {
        let mut out = ann.call("999");
        let mut first = psap.incoming();
        refusal.into_iter().for_each(|status| psap.answer(&mut first, status, "Forbidden"));
        let mut inc = std::iter::from_fn(|| psap.incoming_within(2 * SOON))
            .find(|next| next.invite.get("Call-ID") != first.invite.get("Call-ID"))
            .expect("another node tries");
        psap.answer(&mut inc, 200, "OK");
        ann.expect(&mut out, 200);
        eventually(SOON, "the call is at the other site", || {
            let calls = demo.items(1, "/v1/calls");
            calls.into_iter().find(|call| call["state"] == "answered" && call["node"] == "n3")
        });
        ann.hang_up(&mut out);
        psap.await_bye(&inc);
    }
    assert_eq!(demo.metric(1, "tandem_emergency_calls_passed_on_total"), Some(2.0));
}
