//! Answered calls under harder faults: several nodes fail at once, a node returns during the takeover, or the follower
//! actor panics. Audio must also still flow two minutes after a takeover.
#![allow(clippy::indexing_slicing, clippy::print_stdout, reason = "a test may panic, and prints its results")]

use crate::support::demo::Demo;
use crate::support::standing_calls::{
    CALLS, assert_calls_survived, calls_owned_by, cdr_epochs, run_with_fault, run_with_fault_for,
    town_apply_file,
};
use crate::support::{SOON, eventually};
use std::time::Duration;

const LONG: Duration = Duration::from_secs(30);

/// No late timer of the previous owner, the phones or the media interrupts the audio after a takeover.
#[test]
fn audio_still_flows_two_minutes_after_a_takeover() {
    let demo = Demo::start_with(&town_apply_file());
    let report = run_with_fault_for(&demo, (1, 1), 1, Duration::from_secs(125), || demo.kill(1));
    assert_calls_survived(&demo, &report, &[2, 3], 1, Duration::from_millis(1_500));
    assert_eq!(cdr_epochs(&demo, 2), [2; CALLS]);
}

/// A frozen process resumes just as the other nodes take over its calls.
#[test]
fn calls_move_once_when_their_node_returns_during_the_takeover() {
    let demo = Demo::start_with(&town_apply_file());
    let report = run_with_fault(&demo, (1, 1), 1, || {
        demo.signal(1, "-STOP");
        eventually(SOON, "the takeover of n1's calls starts", || {
            (calls_owned_by(&demo, 2, 1)? < CALLS as u64).then_some(())
        });
        demo.signal(1, "-CONT");
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_millis(3_500));
    assert_eq!(report["surprises"], serde_json::json!({}), "{report}");
    assert_eq!(cdr_epochs(&demo, 1), [2; CALLS], "no call moved twice");
}

/// Both sites lose power, so no watchdog sends an exit notice. After the restart, the first node to hold a lease takes
/// over all calls, and their audio resumes.
#[test]
fn calls_survive_a_simultaneous_crash_of_all_nodes() {
    let demo = Demo::start_with(&town_apply_file());
    let report = run_with_fault_for(&demo, (1, 2), 1, Duration::from_secs(20), || {
        demo.kill_watchdogs(&[1, 2, 3]);
        [1, 2, 3].into_iter().for_each(|node| demo.restart(node));
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_secs(10));
    assert!(cdr_epochs(&demo, 1).iter().all(|epoch| *epoch > 1));
}

/// All processes freeze until every lease has expired, then resume with their calls still in memory. A node may
/// therefore be assigned a call that it still has.
#[test]
fn calls_survive_a_simultaneous_freeze_of_all_nodes() {
    let demo = Demo::start_with(&town_apply_file());
    let report = run_with_fault_for(&demo, (1, 2), 1, Duration::from_secs(20), || {
        [1, 2, 3].into_iter().for_each(|node| demo.signal(node, "-STOP"));
        std::thread::sleep(Duration::from_secs(4));
        [1, 2, 3].into_iter().for_each(|node| demo.signal(node, "-CONT"));
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_secs(10));
    assert_eq!(report["surprises"], serde_json::json!({}), "{report}");
}

/// Adds a node through `via`, and waits until it is a ready voter.
fn join_node(demo: &Demo, node: u8, via: u8) {
    demo.join_node(node, via);
    demo.restart(node);
    eventually(LONG, &format!("n{node} votes and may take calls"), || {
        let is_ready = demo.get(node, "/readyz").is_ok_and(|(status, _)| status == 200);
        (is_ready && demo.voters(via).contains(&format!("n{node}"))).then_some(())
    });
}

/// Two of five nodes die at the same moment: the calls' owner, and the leader that would declare it down.
#[test]
fn leader_and_owner_die_together() {
    let demo = Demo::start_with(&town_apply_file());
    join_node(&demo, 4, 3);
    join_node(&demo, 5, 3);
    let report = run_with_fault(&demo, (1, 1), 1, || {
        let _ = demo.cli(3, &["cluster", "transfer-leader", "n2"]);
        eventually(SOON, "n2 leads", || (demo.leader(3)? == 2).then_some(()));
        let pids = [demo.pid(1), demo.pid(2)];
        let kill = |pid: u32| std::process::Command::new("kill").args(["-KILL", &pid.to_string()]).spawn();
        let killed: Vec<_> = pids.iter().map(|pid| kill(*pid).expect("kill")).collect();
        killed.into_iter().for_each(|mut kill| drop(kill.wait()));
        pids.into_iter().for_each(|pid| demo.await_exit(pid));
    });
    assert_calls_survived(&demo, &report, &[3, 4, 5], 1, Duration::from_millis(3_000));
    let takeovers = [3, 4, 5].map(|node| demo.metric(node, "tandem_calls_taken_over_total").unwrap_or(0.0));
    assert_eq!(takeovers.iter().sum::<f64>(), CALLS as f64, "each call resumes once: {takeovers:?}");
    // If the owner's exit notice is committed before the other one arrives, the calls pass through the dead leader.
    let epochs = cdr_epochs(&demo, 3);
    assert!(epochs == [2; CALLS] || epochs == [3; CALLS], "{epochs:?}");
}

/// A node that joins under load receives all calls, and takes over those of the next node that dies.
#[test]
fn a_node_that_joins_under_load_can_take_over_all_calls() {
    let demo = Demo::start_with(&town_apply_file());
    let ids = |node: u8| -> Vec<String> {
        let calls = demo.items(node, "/v1/calls");
        calls.iter().filter_map(|call| Some(call["id"].as_str()?.to_owned())).collect()
    };
    let phones = |node: u8| demo.items(node, "/v1/registrations").len();
    let report = run_with_fault_for(&demo, (1, 1), 1, Duration::from_secs(20), || {
        join_node(&demo, 4, 3);
        assert_eq!((ids(4), phones(4)), (ids(2), phones(2)));
        assert_eq!(ids(4).len(), CALLS);
        let hashes = demo.json(2, &["cluster", "hash"]);
        assert_eq!(hashes["equal"], true, "{hashes}");
        for node in [2, 3] {
            let (code, _, error) = demo.cli(3, &["node", "drain", &format!("n{node}")]);
            assert_eq!(code, 0, "{error}");
        }
        demo.kill(1);
        eventually(SOON, "n4 has all calls", || (calls_owned_by(&demo, 2, 4)? == CALLS as u64).then_some(()));
    });
    assert_calls_survived(&demo, &report, &[2, 3, 4], 1, Duration::from_millis(3_000));
}

/// The follower actor panics and reconciles. That must not end any answered, held or ringing call.
#[test]
fn reconciler_never_ends_a_live_call() {
    use crate::support::phone::Phone;
    use crate::support::talk::ConnectedCall;

    let demo = Demo::start();
    let mut talk = ConnectedCall::begin(&demo, (1, 2));
    let mut held = ConnectedCall::begin(&demo, (1, 1));
    held.renegotiate("sendonly");
    let (a, b) = (demo.account(), demo.account());
    let mut caller = Phone::registered(&demo, &a, 1);
    let mut callee = Phone::registered(&demo, &b, 1);
    demo.await_registrations(1, &b, 1);
    let mut out = caller.call(&b.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 180, "Ringing");
    caller.await_response(&mut out, 180);
    let restarts = || demo.metric(1, "tandem_actor_restarts_total{kind=\"follower\"}").unwrap_or(0.0);
    for nth in 1..=5 {
        assert_eq!(demo.fault(1, "panic follower"), "done");
        // The follower panics at the next event, and loses that event.
        let _ = Phone::registered(&demo, &demo.account(), 2);
        eventually(SOON, "the follower restarts", || (restarts() >= f64::from(nth)).then_some(()));
        assert_eq!(demo.items(2, "/v1/calls").len(), 3);
    }
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
    talk.hang_up();
    held.hang_up();
    eventually(SOON, "three CDRs", || (demo.items(2, "/v1/cdrs").len() == 3).then_some(()));
    for cdr in demo.items(2, "/v1/cdrs") {
        assert_eq!((&cdr["cause"], &cdr["epoch"]), (&"normal_clearing".into(), &1.into()), "{cdr}");
    }
}
