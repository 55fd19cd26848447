//! Quorum loss: when two of three nodes die, the third promptly rejects new requests with 503 and keeps its calls. It
//! resumes service when the others return.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::talk::Talk;
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::time::{Duration, Instant};

/// The guaranteed time to detect the loss of quorum.
const AT_ONCE: Duration = Duration::from_secs(2);

/// Checks that REGISTER and INVITE from a new phone get 503 with Retry-After within two seconds of `since`.
fn refuses_at_once(demo: &Demo, node: u8, account: &Account, since: Instant) {
    let mut phone = Phone::new(demo, account, node);
    let contact = phone.contact();
    let refusal = eventually(timing::limit(AT_ONCE), "REGISTER is answered 503", || {
        let answer = phone.try_register(&contact, 600, Duration::from_millis(200))?;
        (answer.status() == Some(503)).then_some(answer)
    });
    let known = since.elapsed();
    assert!(known < timing::limit(AT_ONCE), "quorum loss detected after {known:?}");
    println!("n{node}: quorum loss detected after {known:?}");
    assert!(refusal.get("Retry-After").is_some(), "{refusal:?}");
    let asked = Instant::now();
    let mut call = phone.call("101");
    let refusal = phone.expect(&mut call, 503);
    assert!(
        asked.elapsed() < timing::limit(Duration::from_secs(1)),
        "INVITE was refused after {:?}",
        asked.elapsed()
    );
    assert!(refusal.get("Retry-After").is_some(), "{refusal:?}");
}

fn shows_no_quorum(demo: &Demo, node: u8) {
    let (status, body) = demo.get(node, "/readyz").expect("the API answers");
    assert_eq!(status, 503, "{body}");
    let (_, metrics) = demo.get(node, "/metrics").expect("the API answers");
    assert!(metrics.lines().any(|line| line == "tandem_quorum 0"), "{metrics}");
}

/// The remaining time of the node's lease.
fn lease_s(demo: &Demo, node: u8) -> f64 {
    demo.metric(node, "tandem_lease_remaining_seconds").expect("a metric")
}

fn serves_again(demo: &Demo, node: u8) {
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
    // The node may have served so far on the remainder of its old lease. The renewal must follow promptly.
    eventually(AT_ONCE, "its lease is renewed", || (lease_s(demo, node) > 1.3).then_some(()));
    Talk::begin(demo, (node, node)).end();
}

/// Kills the two other nodes during a call on `node`, then restarts them.
fn alone_and_back(demo: &Demo, node: u8) {
    let mut talk = Talk::begin(demo, (node, node));
    let stranger = demo.account();
    let others: Vec<u8> = (1..=3).filter(|other| *other != node).collect();
    others.iter().for_each(|other| demo.kill(*other));
    refuses_at_once(demo, node, &stranger, Instant::now());
    talk.caller.hang_up(&mut talk.out);
    // The node relays the BYE while it has a lease, which it may give up 0.2 s early. Otherwise it does so under the
    // next lease.
    let speaks = lease_s(demo, node) > 0.25;
    if speaks {
        talk.callee.ended(&talk.inc);
    }
    shows_no_quorum(demo, node);
    others.iter().for_each(|other| demo.restart(*other));
    if !speaks {
        talk.callee.ended(&talk.inc);
    }
    serves_again(demo, node);
    let cdr = demo.cdr(&talk.caller.account, &talk.callee.account.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
}

#[test]
fn a_node_alone_refuses_new_work_at_once_keeps_its_calls_and_serves_again_with_the_others() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    alone_and_back(&demo, leader);
    let leader = eventually(SOON, "a leader", || demo.leader(leader));
    alone_and_back(&demo, leader % 3 + 1);
}

#[cfg(feature = "faults")]
#[test]
fn a_node_whose_link_to_the_leader_is_cut_calls_nobody_down_who_works() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let (asked, third) = (leader % 3 + 1, (leader + 1) % 3 + 1);
    demo.fault(asked, &format!("cut n{leader}"));
    demo.fault(leader, &format!("cut n{asked}"));
    let lost = |node| demo.member(asked, node).is_some_and(|member| member["state"] == "down");
    eventually(SOON, "the node shows itself as down after its lease expires", || lost(asked).then_some(()));
    // Wait until its own timers for the other nodes' leases have expired too.
    std::thread::sleep(Duration::from_secs(2));
    let status = demo.status(asked).expect("a status");
    let shown = |node| demo.member(asked, node).expect("a member");
    assert_eq!(shown(third)["state"], "up", "{status}");
    assert_eq!(
        (&status["quorum"], &status["leader"]),
        (&true.into(), &format!("n{leader}").into()),
        "{status}"
    );
    assert_eq!(shown(leader)["raft"], "unreachable", "{status}");
}
