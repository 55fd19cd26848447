//! Clock skew and cluster downtime: cluster time follows the clocks of a quorum.
#![allow(clippy::indexing_slicing, clippy::panic, reason = "a test may panic")]

use std::time::Duration;

use crate::support::demo::{Account, Demo, clock_off};
use crate::support::eventually;
use crate::support::phone::Phone;

const LONG: Duration = Duration::from_secs(30);

fn is_registered(demo: &Demo, node: u8, account: &Account) -> bool {
    demo.items(node, "/v1/registrations").iter().any(|one| one["number"] == account.number.as_str())
}

#[test]
fn after_a_stop_of_two_hours_time_has_gone_on_and_what_was_due_is_over() {
    let demo = Demo::start();
    let account = demo.account();
    drop(Phone::registered(&demo, &account, 1));
    demo.await_registrations(3, &account, 1);
    let (net, dir) = (demo.net, demo.dir.clone());
    demo.stop();
    drop(demo);
    // The monotonic clocks have not advanced, so only the wall clocks show how long the cluster was down.
    let demo = Demo::start_as(net, dir, &clock_off("+2h"));
    eventually(LONG, "cluster time matches the wall clocks", || {
        let (level, what) = demo.finding(2, 2, "cluster time")?;
        (level == "ok").then_some(what)
    });
    eventually(LONG, "the two-hour-old registration expires", || {
        (!is_registered(&demo, 2, &account)).then_some(())
    });
    let _again = Phone::registered(&demo, &account, 1);
    demo.await_registrations(3, &account, 1);
}

#[test]
fn a_short_stop_of_all_nodes_is_not_missing_from_cluster_time() {
    let demo = Demo::start();
    demo.kill_guards(&[1, 2, 3]);
    std::thread::sleep(Duration::from_secs(2));
    (1..=3).for_each(|node| demo.restart(node));
    // Slewing at 0.1% would take half an hour to catch up.
    eventually(LONG, "cluster time matches the wall clocks", || {
        let (_, what) = demo.finding(2, 2, "cluster time")?;
        what.split(' ').next()?.parse::<u64>().ok().filter(|off_ms| *off_ms < 1_000)
    });
}

#[test]
fn one_node_with_a_wrong_clock_bends_nothing_and_does_not_lead() {
    let demo = Demo::start();
    let account = demo.account();
    let _phone = Phone::registered(&demo, &account, 1);
    let process = demo.pid(2);
    demo.kill(2);
    demo.await_end(process);
    demo.restart_as(2, &clock_off("+2h"));
    eventually(LONG, "doctor reports the skew of n2", || {
        let (level, what) = demo.finding(1, 1, "clock")?;
        (level == "failure" && what.contains("off n2's clock")).then_some(())
    });
    // n2 detects its own clock skew and transfers leadership again.
    let (code, _, error) = demo.cli(1, &["cluster", "transfer-leader", "n2"]);
    assert_eq!(code, 0, "{error}");
    eventually(LONG, "n2 gives up leadership", || demo.leader(1).filter(|leader| *leader != 2));
    let (level, what) = demo.finding(1, 1, "cluster time").expect("a finding");
    assert_eq!(level, "ok", "{what}");
    assert!(is_registered(&demo, 1, &account), "cluster time must not jump by two hours");
}
