//! Quorum loss: when two of three nodes die, the third promptly rejects new requests with 503 and keeps its calls. It
//! resumes service when the others return.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::talk::ConnectedCall;
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::time::{Duration, Instant};

/// The guaranteed time to detect the loss of quorum.
const DETECTION_LIMIT: Duration = Duration::from_secs(2);

/// Checks that REGISTER and INVITE from a new phone get 503 with Retry-After within two seconds of `since`.
fn assert_prompt_503(demo: &Demo, node: u8, account: &Account, since: Instant) {
    let mut phone = Phone::new(demo, account, node);
    let contact = phone.contact();
    let refusal = eventually(timing::limit(DETECTION_LIMIT), "REGISTER is answered 503", || {
        let answer = phone.try_register(&contact, 600, Duration::from_millis(200))?;
        (answer.status() == Some(503)).then_some(answer)
    });
    let elapsed = since.elapsed();
    assert!(elapsed < timing::limit(DETECTION_LIMIT), "quorum loss detected after {elapsed:?}");
    println!("n{node}: quorum loss detected after {elapsed:?}");
    assert!(refusal.get("Retry-After").is_some(), "{refusal:?}");
    let requested_at = Instant::now();
    let mut call = phone.call("101");
    let refusal = phone.expect(&mut call, 503);
    assert!(
        requested_at.elapsed() < timing::limit(Duration::from_secs(1)),
        "INVITE was refused after {:?}",
        requested_at.elapsed()
    );
    assert!(refusal.get("Retry-After").is_some(), "{refusal:?}");
}

fn assert_reports_no_quorum(demo: &Demo, node: u8) {
    let (status, body) = demo.get(node, "/readyz").expect("the API answers");
    assert_eq!(status, 503, "{body}");
    let (_, metrics) = demo.get(node, "/metrics").expect("the API answers");
    assert!(metrics.lines().any(|line| line == "tandem_quorum 0"), "{metrics}");
}

/// The remaining time of the node's lease.
fn lease_s(demo: &Demo, node: u8) -> f64 {
    demo.metric(node, "tandem_lease_remaining_seconds").expect("a metric")
}

fn assert_service_resumes(demo: &Demo, node: u8) {
    let account = demo.account();
    let mut phone = Phone::new(demo, &account, node);
    let contact = phone.contact();
    eventually(Duration::from_secs(20), "REGISTER is accepted again", || {
        let answer = phone.try_register(&contact, 600, Duration::from_millis(500))?;
        (answer.status() == Some(200)).then_some(())
    });
    eventually(SOON, "the node is ready again", || {
        demo.get(node, "/readyz").is_ok_and(|(status, _)| status == 200).then_some(())
    });
    ConnectedCall::begin(demo, (node, node)).hang_up();
}

/// Kills the two other nodes during a call on `node`, and restarts them after a hang-up at the fenced node.
fn lose_and_regain_quorum(demo: &Demo, node: u8) {
    let mut call = ConnectedCall::begin(demo, (node, node));
    let new_account = demo.account();
    let others: Vec<u8> = (1..=3).filter(|other| *other != node).collect();
    others.iter().for_each(|other| demo.kill(*other));
    assert_prompt_503(demo, node, &new_account, Instant::now());
    assert_reports_no_quorum(demo, node);
    eventually(SOON, "the lease expires", || (lease_s(demo, node) == 0.0).then_some(()));
    call.caller.hang_up(&mut call.out);
    assert!(!call.callee.receives("BYE", Duration::from_millis(300)), "a fenced node sent a BYE");
    others.iter().for_each(|other| demo.restart(*other));
    call.callee.await_bye(&call.inc);
    assert_service_resumes(demo, node);
    let cdr = demo.cdr(&call.caller.account, &call.callee.account.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
}

#[test]
fn a_node_without_quorum_rejects_new_requests_keeps_its_calls_and_recovers() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    lose_and_regain_quorum(&demo, leader);
    let leader = eventually(SOON, "a leader", || demo.leader(leader));
    lose_and_regain_quorum(&demo, leader % 3 + 1);
}

/// The default lease ends at about the time when a node detects the loss of quorum, so this test uses the longest one.
#[test]
fn a_node_without_quorum_relays_a_bye_while_its_lease_counts_down() {
    let demo = Demo::start()
        .reconfigured(|_, config| config.replace("[cluster]\n", "[cluster]\nlease_ms = 15000\n"));
    let mut call = ConnectedCall::begin(&demo, (1, 1));
    demo.kill(2);
    demo.kill(3);
    assert_prompt_503(&demo, 1, &demo.account(), Instant::now());
    call.hang_up();
    for _ in 0..3 {
        let before = lease_s(&demo, 1);
        std::thread::sleep(Duration::from_millis(5));
        assert!(lease_s(&demo, 1) < before, "the gauge still shows {before} s");
    }
    let remaining = lease_s(&demo, 1);
    demo.restart(2);
    demo.restart(3);
    assert_service_resumes(&demo, 1);
    // The node may have served so far on the remainder of its old lease. The renewal must follow promptly.
    eventually(timing::limit(DETECTION_LIMIT), "its lease is renewed", || {
        (lease_s(&demo, 1) > remaining).then_some(())
    });
    let cdr = demo.cdr(&call.caller.account, &call.callee.account.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
}

#[test]
fn a_node_partitioned_from_the_leader_does_not_report_healthy_nodes_as_down() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let (requested_at, third) = (leader % 3 + 1, (leader + 1) % 3 + 1);
    demo.fault(requested_at, &format!("cut n{leader}"));
    demo.fault(leader, &format!("cut n{requested_at}"));
    let is_down = |node| demo.member(requested_at, node).is_some_and(|member| member["state"] == "down");
    eventually(SOON, "the node shows itself as down after its lease expires", || {
        is_down(requested_at).then_some(())
    });
    // Wait until its own timers for the other nodes' leases have expired too.
    std::thread::sleep(Duration::from_secs(2));
    let status = demo.status(requested_at).expect("a status");
    let member_status = |node| demo.member(requested_at, node).expect("a member");
    assert_eq!(member_status(third)["state"], "up", "{status}");
    assert_eq!(
        (&status["quorum"], &status["leader"]),
        (&true.into(), &format!("n{leader}").into()),
        "{status}"
    );
    assert_eq!(member_status(leader)["raft"], "unreachable", "{status}");
}

#[test]
fn a_new_demo_has_fast_detection_and_doctor_accepts_a_node_that_is_alone_at_its_site() {
    let net = crate::support::subnet();
    let demo = Demo::start_new_with_env(net, &vec!["TANDEM_NO_FAST_DETECTION=0".to_owned()]);
    for (node, text) in [(1, "two other voters"), (3, "it has no effect")] {
        eventually(SOON, text, || {
            demo.doctor_finding(1, node, "fast detection")
                .filter(|(level, what)| level == "ok" && what.contains(text))
        });
    }
}

#[test]
fn a_node_ignores_the_signals_of_reload_hooks() {
    let demo = Demo::start();
    let worker = demo.pid(1);
    let status = std::fs::read_to_string(format!("/proc/{worker}/status")).unwrap();
    let watchdog = status.lines().find_map(|line| line.strip_prefix("PPid:")).unwrap().trim();
    for signal in ["-HUP", "-USR1", "-USR2"] {
        demo.signal(1, signal);
        assert!(std::process::Command::new("kill").args([signal, watchdog]).status().unwrap().success());
    }
    eventually(SOON, "both log each signal", || {
        (demo.logs().matches("ignoring a signal").count() == 6).then_some(())
    });
    assert_eq!((demo.pid(1), demo.get(1, "/readyz").unwrap().0), (worker, 200));
}
