//! Leases with real processes: a node that dies or hangs is declared down in time, other nodes take over its calls, and
//! it rejoins automatically with a higher epoch.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support::demo::{Account, Demo, Events};
use crate::support::phone::{Call, Phone};
use crate::support::timing;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::path::Path;
use std::time::{Duration, Instant};

/// Lease, margin and one second of slack.
const DOWN_DETECTION_LIMIT: Duration = Duration::from_millis(1_800 + 200 + 1_000);

/// Waits until `node` holds a lease, and returns its epoch.
#[track_caller]
fn await_up(demo: &Demo, via: u8, node: u8) -> u64 {
    eventually(SOON, &format!("n{node} is up"), || {
        let member = demo.member(via, node)?;
        let has_lease = member["state"] == "up" && member["lease_ms"].as_u64()? > 0;
        member["epoch"].as_u64().filter(|_| has_lease)
    })
}

/// Waits until the end of the node's lease of `epoch` is committed. Returns the time elapsed from `since`.
#[track_caller]
fn await_down(demo: &Demo, via: u8, node: u8, epoch: u64, since: Instant) -> Duration {
    eventually(SOON, &format!("n{node} is declared down"), || {
        let member = demo.member(via, node)?;
        let ended = member["state"] == "down" && member["lease_ms"] == 0 && member["epoch"] == epoch + 1;
        ended.then_some(())
    });
    since.elapsed()
}

/// Sets up an answered call that is owned by node `at`, where the caller is registered.
fn connect_call(demo: &Demo, at: u8, other: u8) -> (Phone, Phone, Call) {
    let (caller, callee) = (demo.account(), demo.account());
    let mut caller = Phone::registered(demo, &caller, at);
    let mut callee = Phone::registered(demo, &callee, other);
    demo.await_registrations(at, &callee.account, 1);
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    callee.await_ack(&inc);
    (caller, callee, inc)
}

/// Waits until another node has taken over the call of the node `old_owner`.
fn await_takeover(demo: &Demo, via: u8, old_owner: &str) {
    eventually(SOON, "another node takes over the call", || {
        let calls = demo.items(via, "/v1/calls");
        let [call] = calls.as_slice() else { return None };
        (call["node"] != old_owner && call["epoch"].as_u64()? > 1).then_some(())
    });
}

/// Checks that the call has exactly one CDR, identical on these nodes.
fn assert_one_cdr(demo: &Demo, nodes: &[u8], caller: &Account, callee: &Account) {
    let cdrs = nodes.iter().map(|node| {
        eventually(SOON, &format!("the CDR on n{node}"), || {
            let found = demo.cdrs(*node, caller, &callee.number);
            assert!(found.len() <= 1, "{found:?}");
            found.into_iter().next()
        })
    });
    let cdrs: Vec<Value> = cdrs.collect();
    assert!(cdrs.iter().all(|cdr| *cdr == cdrs[0] && cdr["cause"] == "normal_clearing"), "{cdrs:?}");
}

fn has_event(events: &Events, name: &str, expected: &Value) -> bool {
    let fields = expected.as_object().expect("an object");
    let is_match =
        |event: &Value| event["event"] == name && fields.iter().all(|(key, value)| event[key] == *value);
    events.received().iter().any(is_match)
}

#[track_caller]
fn await_event(events: &Events, name: &str, expected: Value) {
    eventually(SOON, &format!("{name} {expected} among the events"), || {
        has_event(events, name, &expected).then_some(())
    });
}

/// Waits until the output of `cluster status --watch` contains `text`.
#[track_caller]
fn await_output(output_file: &Path, text: &str) {
    eventually(SOON, &format!("{text:?} in {}", output_file.display()), || {
        std::fs::read_to_string(output_file).ok()?.contains(text).then_some(())
    });
}

#[track_caller]
fn await_registration_accepted(demo: &Demo, node: u8) {
    let mut phone = Phone::new(demo, &demo.account(), node);
    eventually(SOON, &format!("n{node} accepts registrations"), || {
        let contact = phone.contact();
        let answer = phone.try_register(&contact, 600, Duration::from_millis(500))?;
        (answer.status() == Some(200)).then_some(())
    });
}

#[test]
fn a_killed_or_paused_node_is_declared_down_in_time_and_rejoins_with_a_higher_epoch() {
    let demo = Demo::start();
    let first_epoch = await_up(&demo, 1, 3);
    let events = demo.events(1);

    // Kill n3 while `cluster status --watch` is connected to it.
    let (watcher, output_file) = demo.watch_status(&[3, 1]);
    await_output(&output_file, "quorum    yes");
    let (caller, mut callee, mut call) = connect_call(&demo, 3, 2);
    let killed = Instant::now();
    demo.kill(3);
    let took = await_down(&demo, 1, 3, first_epoch, killed);
    assert!(took <= timing::limit(DOWN_DETECTION_LIMIT), "declared down after {took:?}");
    println!("killed: declared down after {took:?}");
    await_takeover(&demo, 1, "n3");
    let answer = callee.bye(&mut call);
    assert_eq!(answer.status(), Some(200), "n2 knows the call's new owner: {}", answer.start);
    assert_one_cdr(&demo, &[1, 2], &caller.account, &callee.account);
    await_event(&events, "node.down", json!({"node": "n3", "cause": "died"}));
    demo.restart(3);
    assert_eq!(await_up(&demo, 1, 3), first_epoch + 1);
    await_event(&events, "node.up", json!({"node": "n3"}));
    await_event(&events, "node.returned", json!({"node": "n3", "epoch": first_epoch + 1, "restarted": true}));
    assert!(!has_event(&events, "node.fenced", &json!({})), "a node that is known to be dead is not fenced");
    for line in
        ["n3 down (died)", "1 call n3 -> n", &format!("n3 returned, epoch {} (restarted)", first_epoch + 1)]
    {
        await_output(&output_file, line);
    }
    drop(watcher);
    await_registration_accepted(&demo, 3);
    assert_one_cdr(&demo, &[1, 2, 3], &caller.account, &callee.account);

    // Pause n3.
    let (mut caller, mut callee, mut call) = connect_call(&demo, 3, 2);
    let mut over_tcp = Phone::over_tcp(&demo, &demo.account(), 3);
    over_tcp.register();
    let (_watcher, output_file) = demo.watch_status(&[1]);
    await_output(&output_file, "quorum    yes");
    let paused = Instant::now();
    demo.signal(3, "-STOP");
    let took = await_down(&demo, 1, 3, first_epoch + 1, paused);
    assert!(took <= timing::limit(DOWN_DETECTION_LIMIT), "declared down after {took:?}");
    await_takeover(&demo, 1, "n3");
    std::thread::sleep(Duration::from_secs(4).saturating_sub(paused.elapsed()));
    demo.signal(3, "-CONT");
    let resumed = Instant::now();
    assert_eq!(await_up(&demo, 1, 3), first_epoch + 2);
    await_event(&events, "node.fenced", json!({"node": "n3", "epoch": first_epoch + 1, "cause": "expired"}));
    await_event(&events, "node.down", json!({"node": "n3", "cause": "expired"}));
    await_event(
        &events,
        "node.returned",
        json!({"node": "n3", "epoch": first_epoch + 2, "restarted": false}),
    );
    for line in ["n3 down (silent)", "1 call n3 -> n", &format!("n3 returned, epoch {}\n", first_epoch + 2)] {
        await_output(&output_file, line);
    }
    println!("paused: declared down after {took:?}, up again {:?} after SIGCONT", resumed.elapsed());
    await_registration_accepted(&demo, 3);
    eventually(SOON, "n3 drops the call and its media session", || {
        let gone = demo.metric(3, "tandem_calls_active")? == 0.0
            && demo.metric(3, "tandem_rtp_sessions")? == 0.0
            && demo.metric(3, "tandem_calls_lost_total")? == 1.0;
        gone.then_some(())
    });
    assert!(over_tcp.await_connection_closed(SOON), "a phone whose binding is lost has to register again");
    demo.await_registrations(1, &over_tcp.account, 0);
    let wait = Duration::from_millis(300);
    assert!(
        !caller.receives("BYE", wait) && !callee.receives("BYE", wait),
        "n3 sent BYE for a call that it no longer owns"
    );
    assert_eq!(callee.bye(&mut call).status(), Some(200));
    assert_one_cdr(&demo, &[1, 2, 3], &caller.account, &callee.account);

    // The other nodes were never declared down.
    assert_eq!((await_up(&demo, 2, 1), await_up(&demo, 2, 2)), (first_epoch, first_epoch));
    assert_eq!(demo.metric(3, "tandem_node_epoch"), Some(3.0), "it began with epoch {first_epoch}");
    assert!(demo.metric(1, "tandem_lease_renewals_total").is_some_and(|count| count > 5.0));
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}
