//! Calls fail over to another node: audio resumes in both directions, each call ends with one correct CDR, and nothing
//! is left behind.
#![allow(clippy::indexing_slicing, clippy::print_stdout, reason = "a test may panic, and prints its results")]

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::standing_calls::{
    CALLS, assert_calls_survived, calls_owned_by, cdr_epochs, restart_and_await_up, run_with_fault,
    town_apply_file,
};
use crate::support::talk::{ConnectedCall, RingingCall};
use crate::support::{SOON, eventually};
use serde_json::Value;
use std::time::Duration;

#[test]
fn calls_outlive_their_node() {
    let demo = Demo::start_with(&town_apply_file());
    let events = demo.events(2);

    // The worker dies and its watchdog reports it. Both phones of each call used this node.
    let report = run_with_fault(&demo, (1, 1), 1, || demo.kill(1));
    assert_calls_survived(&demo, &report, &[2, 3], 1, Duration::from_millis(1_000));
    assert_eq!(cdr_epochs(&demo, 2), [2; CALLS]);
    for metric in ["tandem_takeover_seconds_count", "tandem_takeover_audio_seconds_count"] {
        let measured: f64 = (2..=3).filter_map(|node| demo.metric(node, metric)).sum();
        assert_eq!(measured, CALLS as f64, "{metric}");
    }
    let moved = events.received().into_iter().filter(|event| event["event"] == "call.moved");
    let moved: Vec<Value> = moved.collect();
    assert_eq!(moved.len(), CALLS);
    assert!(
        moved.iter().all(|event| event["from_node"] == "n1" && event["call"]["node"] == "n2"),
        "{moved:?}"
    );
    restart_and_await_up(&demo, 1);

    // The callees use another flow node, which keeps relaying their SIP.
    let report = run_with_fault(&demo, (1, 3), 1, || demo.kill(1));
    assert_calls_survived(&demo, &report, &[2, 3], 2, Duration::from_millis(1_000));
    restart_and_await_up(&demo, 1);

    // The watchdog is killed with its worker, so there is no exit notice and the lease must expire.
    let report = run_with_fault(&demo, (3, 2), 3, || {
        demo.kill_watchdogs(&[3]);
    });
    assert_calls_survived(&demo, &report, &[1, 2], 3, Duration::from_millis(3_000));
    restart_and_await_up(&demo, 3);

    // A frozen process just goes silent. When it resumes, it sends nothing for calls that it has lost.
    let report = run_with_fault(&demo, (1, 2), 1, || {
        demo.signal(1, "-STOP");
        std::thread::sleep(Duration::from_secs(4));
        demo.signal(1, "-CONT");
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 4, Duration::from_millis(3_500));
    assert_eq!(report["surprises"], serde_json::json!({}), "{report}");
    let oldest = report["rtp"]["delay_ms"]["max"].as_f64().expect("a number");
    assert!(oldest < 2_500.0, "stale RTP was relayed after the freeze: {oldest} ms");
    let lost =
        eventually(SOON, "n1 drops the calls that it lost", || demo.metric(1, "tandem_calls_lost_total"));
    assert!(lost >= CALLS as f64, "{lost}");

    // Only the callees' flow node dies, which does not interrupt the audio.
    let report = run_with_fault(&demo, (1, 3), 1, || demo.kill(3));
    assert_calls_survived(&demo, &report, &[1, 2], 5, Duration::from_millis(300));
    assert_eq!(cdr_epochs(&demo, 1), [1; CALLS]);
}

/// Sets up a ringing call between two phones on n1, then kills n1. The phones switch to n2, which cancels the callee's
/// leg and calls it again.
fn ringing(demo: &Demo) -> RingingCall {
    let mut call = RingingCall::begin(demo, Phone::registered(demo, &demo.account(), 1), 1);
    demo.kill(1);
    call.caller.set_server(demo.sip(2));
    call.callee.set_server(demo.sip(2));
    call.await_new_invite();
    call
}

#[test]
fn a_ringing_call_can_be_answered_or_cancelled_after_a_takeover() {
    let demo = Demo::start();
    let RingingCall { mut caller, mut out, mut callee, mut inc } = ringing(&demo);
    callee.answer(&mut inc, 200, "OK");
    let ok = caller.expect(&mut out, 200);
    assert!(Call::rtp_address_of(&ok).ip() == demo.sip(2).ip(), "{ok:?}");
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
    let cdr = eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").first().cloned());
    assert_eq!((&cdr["status"], &cdr["node"], &cdr["epoch"]), (&"answered".into(), &"n2".into(), &2.into()));
    restart_and_await_up(&demo, 1);

    let RingingCall { mut caller, out, mut callee, inc } = ringing(&demo);
    caller.cancel(&out);
    callee.await_cancel(&inc);
    eventually(SOON, "no call is left over", || demo.items(2, "/v1/calls").is_empty().then_some(()));
    let cdrs =
        eventually(SOON, "two CDRs", || Some(demo.items(2, "/v1/cdrs")).filter(|cdrs| cdrs.len() == 2));
    assert_eq!(cdrs[0]["cause"], "cancelled");
}

/// A node is drained, and later stopped and restarted, while its calls continue on other nodes.
#[test]
fn a_rolling_restart_drops_no_call() {
    let demo = Demo::start_with(&town_apply_file());
    let report = run_with_fault(&demo, (1, 2), 1, || {
        let (code, out, errors) = demo.cli(1, &["node", "drain"]);
        assert_eq!(code, 0, "{out}{errors}");
        assert_eq!(demo.member(2, 1).expect("n1 is known")["state"], "draining");
        assert_eq!(
            calls_owned_by(&demo, 2, 2).unwrap_or(0) + calls_owned_by(&demo, 2, 3).unwrap_or(0),
            CALLS as u64
        );
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_millis(200));
    let log = std::fs::read_to_string(demo.dir.join("n1/tandem.log")).expect("n1's log");
    let moved =
        log.lines().filter(|line| line.contains("call moved to another node") && line.contains("INFO"));
    assert_eq!(moved.filter(|line| line.contains("n2") || line.contains("n3")).count(), CALLS, "{log}");
    assert!(!log.contains("dropping a call") && !log.contains("call ended"), "{log}");
    assert_eq!(demo.metric(1, "tandem_calls_handed_over_total"), Some(CALLS as f64));
    let (code, out, errors) = demo.cli(2, &["node", "undrain", "n1"]);
    assert_eq!(code, 0, "{out}{errors}");
    eventually(SOON, "n1 is undrained", || (demo.member(2, 1)?["state"] == "up").then_some(()));

    // SIGTERM without a previous drain: the node hands its calls over as it stops.
    let report = run_with_fault(&demo, (1, 2), 1, || {
        let worker = demo.pid(1);
        demo.signal(1, "-TERM");
        demo.await_exit(worker);
    });
    assert_calls_survived(&demo, &report, &[2, 3], 2, Duration::from_millis(600));
    restart_and_await_up(&demo, 1);
}

#[test]
fn a_drain_without_a_name_takes_only_the_first_url_and_its_reason_outlasts_the_stop() {
    let demo = Demo::start();
    let urls = [1, 2].map(|node| format!("http://{}:8080", demo.sip(node).ip())).join(",");
    assert_eq!(demo.cli(1, &["node", "drain", "--api", &urls, "--reason", "new kernel"]).0, 0);
    let worker = demo.pid(1);
    demo.signal(1, "-TERM");
    demo.await_exit(worker);
    let n1 = eventually(SOON, "n1 is down", || demo.member(2, 1).filter(|node| node["state"] == "down"));
    assert_eq!(n1["drain_reason"], "new kernel");
    assert_ne!(demo.cli(1, &["node", "drain", "--api", &urls]).0, 0);
    assert_eq!(demo.member(2, 2).expect("n2 is known")["state"], "up");
}

#[test]
fn a_tcp_phone_gets_the_bye_that_it_missed_when_it_registers_again() {
    let demo = Demo::start();
    for is_node_lost in [false, true] {
        let (a, b) = (demo.account(), demo.account());
        let mut caller = Phone::over_tcp(&demo, &a, 1);
        caller.register();
        let callee = Phone::registered(&demo, &b, 2);
        demo.await_registrations(1, &b, 1);
        let ConnectedCall { caller, out, mut callee, mut inc, .. } = ConnectedCall::between(caller, callee);
        callee.await_ack(&inc);
        if is_node_lost {
            demo.kill(1);
            callee.accept_takeover_reinvite(&inc);
        }
        drop(caller);
        demo.await_registrations(2, &a, 0);
        assert_eq!(callee.bye(&mut inc).status(), Some(200));
        eventually(SOON, "the CDR", || demo.cdrs(2, &a, &b.number).pop());

        let mut caller = Phone::over_tcp(&demo, &a, 3);
        caller.register();
        caller.await_bye(&out);
    }
}

#[test]
fn a_lost_nodes_registration_shows_its_granted_expiry() {
    let demo = Demo::start();
    let mut phone = Phone::new(&demo, &demo.account(), 1);
    for granted_s in [120, 300] {
        assert_eq!(phone.register_as(&phone.contact(), granted_s).status(), Some(200));
    }
    demo.kill(1);
    let shown = eventually(SOON, "the loss", || {
        demo.items(2, "/v1/tenants/acme/registrations").pop().filter(|one| one["state"] == "unproven")
    });
    let expires: jiff::Timestamp = shown["expires_at"].as_str().expect("a time").parse().expect("RFC 3339");
    assert!((270..=301).contains(&expires.duration_since(jiff::Timestamp::now()).as_secs()), "{shown}");
}

#[test]
fn a_tcp_phone_that_lost_its_node_gets_a_reinvite_when_it_registers_again() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut caller = Phone::over_tcp(&demo, &a, 1);
    caller.register();
    let callee = Phone::registered(&demo, &b, 2);
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { out, mut callee, mut inc, .. } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    demo.kill(1);
    callee.accept_takeover_reinvite(&inc);
    let mut caller = Phone::over_tcp(&demo, &a, 2);
    caller.register();
    caller.accept_takeover_reinvite(&out);
    callee.hang_up(&mut inc);
    assert!(caller.receives("BYE", SOON), "the BYE reaches the reconnected caller");
    let cdr = eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").first().cloned());
    assert_eq!((&cdr["cause"], &cdr["epoch"]), (&"normal_clearing".into(), &2.into()));
}

#[test]
fn a_bye_to_a_fenced_node_gets_200_and_reaches_the_new_owner() {
    let demo = Demo::start();
    let mut talk = ConnectedCall::begin(&demo, (1, 1));
    for node in ["n2", "n3"] {
        assert_eq!(demo.fault(1, &format!("cut {node}")), "done");
    }
    let other = eventually(SOON, "another node takes the call over", || {
        (2..=3).find(|node| calls_owned_by(&demo, 5 - node, *node) == Some(1))
    });
    assert_eq!(talk.caller.bye(&mut talk.out).status(), Some(200));
    assert_eq!(calls_owned_by(&demo, 5 - other, other), Some(1), "the new owner cannot know of the BYE yet");
    assert_eq!(demo.fault(1, "heal"), "done");
    eventually(SOON, "the call is over", || demo.items(other, "/v1/calls").is_empty().then_some(()));
    assert!(talk.callee.receives("BYE", SOON));
    let cdr = eventually(SOON, "the CDR", || demo.items(other, "/v1/cdrs").first().cloned());
    assert_eq!((&cdr["cause"], &cdr["epoch"]), (&"normal_clearing".into(), &2.into()));
}

/// Sets up a ringing call from n1 to a phone on n2, then partitions n1. The new owner calls the callee again.
fn ringing_on_partitioned_node(demo: &Demo) -> RingingCall {
    let mut call = RingingCall::begin(demo, Phone::registered(demo, &demo.account(), 1), 2);
    for node in ["n2", "n3"] {
        assert_eq!(demo.fault(1, &format!("cut {node}")), "done");
    }
    call.await_new_invite();
    call
}

#[test]
fn a_cancel_to_the_previous_owner_reaches_the_new_owner() {
    let demo = Demo::start();
    let cancel_and_check = |call: RingingCall, cdrs: usize| {
        let RingingCall { mut caller, mut out, mut callee, inc } = call;
        caller.cancel(&out);
        caller.expect(&mut out, 487);
        callee.await_cancel(&inc);
        eventually(SOON, "no call is left over", || demo.items(2, "/v1/calls").is_empty().then_some(()));
        let found = demo.items(2, "/v1/cdrs");
        assert_eq!((found.len(), &found[0]["cause"]), (cdrs, &"cancelled".into()), "{found:?}");
    };

    // CANCEL while the old owner is fenced: it is passed on when the partition heals.
    let call = ringing_on_partitioned_node(&demo);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            std::thread::sleep(Duration::from_millis(1_200));
            assert_eq!(demo.fault(1, "heal"), "done");
        });
        cancel_and_check(call, 1);
    });
    eventually(SOON, "n1 is up again", || (demo.member(2, 1)?["state"] == "up").then_some(()));

    // CANCEL after the old owner has rejoined and forgotten the INVITE.
    let call = ringing_on_partitioned_node(&demo);
    assert_eq!(demo.fault(1, "heal"), "done");
    eventually(SOON, "n1 has lost its call", || {
        (demo.member(1, 1)?["state"] == "up" && calls_owned_by(&demo, 1, 1)? == 0).then_some(())
    });
    cancel_and_check(call, 2);
}

#[test]
fn a_ringing_call_ends_when_the_callers_connection_dies_with_its_node() {
    let demo = Demo::start();
    let mut caller = Phone::over_tcp(&demo, &demo.account(), 1);
    caller.register();
    let mut call = RingingCall::begin(&demo, caller, 2);
    demo.kill(1);
    // The callee is called again until the new owner finds the caller's Contact unreachable.
    call.await_new_invite();
    call.callee.await_cancel(&call.inc);
    let cdr = eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").first().cloned());
    assert_eq!((&cdr["cause"], &cdr["status"]), (&"node_lost".into(), &"not_answered".into()), "{cdr}");
}

#[test]
fn nodes_that_all_stop_at_once_end_their_calls() {
    let demo = Demo::start();
    let mut talk = ConnectedCall::begin(&demo, (1, 3));
    let mut rings = RingingCall::begin(&demo, Phone::registered(&demo, &demo.account(), 1), 3);
    std::thread::scope(|scope| {
        scope.spawn(|| demo.stop());
        scope.spawn(|| assert!(talk.caller.receives("BYE", SOON), "the caller gets a BYE"));
        scope.spawn(|| assert!(talk.callee.receives("BYE", SOON), "the callee gets a BYE"));
        scope.spawn(|| rings.callee.await_cancel(&rings.inc));
        rings.caller.expect(&mut rings.out, 503);
    });
    let demo = Demo::start_existing(demo.net, demo.dir.clone());
    let cdrs = demo.items(2, "/v1/cdrs");
    assert_eq!(cdrs.len(), 2, "{cdrs:?}");
    assert!(cdrs.iter().all(|cdr| cdr["cause"] == "node_shutdown"), "{cdrs:?}");
}

#[test]
fn a_tcp_phone_on_a_drained_node_gets_its_reinvite_at_once() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let caller = Phone::registered(&demo, &a, 1);
    let mut callee = Phone::over_tcp(&demo, &b, 1);
    callee.register();
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { mut caller, mut out, mut callee, inc, .. } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    // The connection stays on the drained node, which may not know the call's new owner yet.
    let (code, text, errors) = demo.cli(1, &["node", "drain"]);
    assert_eq!(code, 0, "{text}{errors}");
    std::thread::scope(|scope| {
        scope.spawn(|| callee.accept_takeover_reinvite(&inc));
        caller.accept_takeover_reinvite(&out);
    });
    assert_eq!(caller.bye(&mut out).status(), Some(200));
    assert!(callee.receives("BYE", SOON));
}
