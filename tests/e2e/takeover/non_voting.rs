//! A cluster of three voters and two non-voting nodes, which carry calls and do not count towards the quorum.

use crate::support::demo::Demo;
use crate::support::standing_calls::{
    CALLS, assert_calls_survived, calls_owned_by, cdr_epochs, restart_and_await_up, run_with_fault,
    town_apply_file,
};
use crate::support::{SOON, eventually};
use std::time::Duration;

const LONG: Duration = Duration::from_secs(30);
/// The longest audio gap that a takeover may cause.
const GAP: Duration = Duration::from_secs(3);

/// The voters n1 and n2 are in east. The voter n3 and the non-voting n4 and n5 are in west.
#[test]
fn non_voting_nodes_carry_calls_and_commits_do_not_wait_for_them() {
    let demo = Demo::start_with(&town_apply_file());
    run(&demo, &["cluster", "transfer-leader", "n2"]);
    join_non_voting(&demo, 4);
    join_non_voting(&demo, 5);
    assert_reported_as_non_voting(&demo);
    assert_can_be_drained(&demo);

    // A voter dies, and the non-voting nodes of its site take over its calls.
    let report = run_with_fault(&demo, (3, 2), 3, || kill_and_await_takeover(&demo, 3, &[4, 5]));
    assert_calls_survived(&demo, &report, &[1, 2, 4, 5], 1, GAP);
    assert_eq!(cdr_epochs(&demo, 4), [2; CALLS]);

    // The phones register and call at the non-voting nodes, and one of these dies.
    let report = run_with_fault(&demo, (4, 5), 4, || kill_and_await_takeover(&demo, 4, &[5]));
    assert_calls_survived(&demo, &report, &[1, 2, 5], 2, GAP);
    assert_eq!(cdr_epochs(&demo, 5), [2; CALLS]);

    // Three of the five nodes are down, and the two remaining voters still commit the CDRs and a removal.
    let report = run_with_fault(&demo, (1, 2), 1, || demo.kill(5));
    assert_calls_survived(&demo, &report, &[1, 2], 3, GAP);
    run(&demo, &["cluster", "remove", "n4"]);
    eventually(SOON, "n4 is no member", || (demo.status(2)?["nodes"].as_array()?.len() == 4).then_some(()));

    restart_and_await_up(&demo, 5);
    assert_makes_no_quorum(&demo);
    run(&demo, &["cluster", "promote", "n5"]);
    eventually(LONG, "n5 votes", || (demo.voters(2) == ["n1", "n2", "n5"]).then_some(()));
}

/// Runs a command against n2, which must succeed. Returns its output.
#[track_caller]
fn run(demo: &Demo, arguments: &[&str]) -> String {
    let (code, out, error) = demo.cli(2, arguments);
    assert_eq!(code, 0, "{arguments:?}: {out}{error}");
    out
}

fn await_ready(demo: &Demo, node: u8) {
    eventually(LONG, &format!("n{node} is ready and up"), || {
        let is_ready = demo.get(node, "/readyz").ok()?.0 == 200;
        (is_ready && demo.member(2, node)?["state"] == "up").then_some(())
    });
}

fn join_non_voting(demo: &Demo, node: u8) {
    let token = eventually(LONG, "the newest state machine version allows the invitation", || {
        let (code, token, error) = demo.cli(2, &["cluster", "invite", "--non-voting"]);
        assert!(code == 0 || error.contains("upgrade every node first"), "{error}");
        (code == 0).then_some(token)
    });
    let config = demo.config_of(node);
    run(demo, &["cluster", "join", token.trim(), "--config", &config.to_string_lossy()]);
    demo.restart(node);
    await_ready(demo, node);
}

fn assert_reported_as_non_voting(demo: &Demo) {
    let member = demo.member(2, 4).expect("n4 is a member");
    assert!(member["role"] == "full" && member["non_voting"] == true, "{member}");
    let status = run(demo, &["cluster", "status"]);
    assert!(status.contains("n4: does not vote") && !status.contains("n3: does not vote"), "{status}");
    eventually(LONG, "doctor names the non-voting nodes", || {
        let (level, what) = demo.doctor_finding(2, 2, "voters")?;
        (level == "ok" && what == "3 of 5 nodes vote; non-voting: n4, n5").then_some(())
    });
    eventually(SOON, "two learners", || (demo.metric(2, "tandem_raft_learners")? == 2.0).then_some(()));
    let (code, _, error) = demo.cli(2, &["cluster", "transfer-leader", "n4"]);
    assert!(code == 1 && error.contains("only a voter can lead"), "{error}");
    let (code, _, error) = demo.cli(2, &["cluster", "invite", "--role", "witness", "--non-voting"]);
    assert!(code != 0 && error.contains("a witness must vote"), "{error}");
}

fn assert_can_be_drained(demo: &Demo) {
    run(demo, &["node", "drain", "n4"]);
    eventually(SOON, "n4 drains", || (demo.member(2, 4)?["state"] == "draining").then_some(()));
    run(demo, &["node", "undrain", "n4"]);
    await_ready(demo, 4);
}

fn kill_and_await_takeover(demo: &Demo, node: u8, successors: &[u8]) {
    demo.kill(node);
    eventually(SOON, &format!("the nodes {successors:?} own all calls"), || {
        let owned: Option<u64> = successors.iter().map(|node| calls_owned_by(demo, 2, *node)).sum();
        (owned? == CALLS as u64).then_some(())
    });
}

/// Stops n1 while n3 is down, and starts it again. Meanwhile n2 still reaches n5, but the two are no quorum.
fn assert_makes_no_quorum(demo: &Demo) {
    await_ready(demo, 5);
    demo.kill_watchdogs(&[1]);
    eventually(LONG, "n5 reports no quorum", || (demo.metric(5, "tandem_quorum")? == 0.0).then_some(()));
    eventually(LONG, "n2 reports no quorum", || (demo.status(2)?["quorum"] == false).then_some(()));
    demo.restart(1);
    await_ready(demo, 1);
    await_ready(demo, 5);
    assert_eq!(demo.member(2, 5).expect("n5 is a member")["raft"], "learner");
}
