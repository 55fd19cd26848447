//! Clock skew and cluster downtime: cluster time steps over a downtime, and otherwise only for an operator.

use std::time::Duration;
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::{Account, Demo, clock_offset};
use crate::support::eventually;
use crate::support::phone::Phone;

const LONG: Duration = Duration::from_secs(30);

fn is_registered(demo: &Demo, node: u8, account: &Account) -> bool {
    demo.items(node, "/v1/registrations").iter().any(|item| item["number"] == account.number.as_str())
}

#[test]
fn cluster_time_catches_up_and_registrations_expire_after_two_hours_of_downtime() {
    let demo = Demo::start();
    let account = demo.account();
    drop(Phone::registered(&demo, &account, 1));
    demo.await_registrations(3, &account, 1);
    let (net, dir) = (demo.net, demo.dir.clone());
    demo.stop();
    drop(demo);
    // The monotonic clocks have not advanced, so only the wall clocks show how long the cluster was down.
    let demo = Demo::start_with_env(net, dir, &clock_offset("+2h"));
    eventually(LONG, "cluster time matches the wall clocks", || {
        let (level, text) = demo.doctor_finding(2, 2, "cluster time")?;
        (level == "ok").then_some(text)
    });
    eventually(LONG, "the two-hour-old registration expires", || {
        (!is_registered(&demo, 2, &account)).then_some(())
    });
    let _phone = Phone::registered(&demo, &account, 1);
    demo.await_registrations(3, &account, 1);
    let unconfirmed_s = || demo.json(1, &["cluster", "time"])["unconfirmed_s"].as_u64().expect("seconds");
    assert!((7_200..7_300).contains(&unconfirmed_s()));
    assert_eq!(await_raised(&demo, 2, AlertKind::ClockSkew)["subject"], "cluster");
    demo.json(1, &["cluster", "time", "--set"]);
    assert_eq!(unconfirmed_s(), 0);
    await_cleared(&demo, 2, AlertKind::ClockSkew);
}

#[test]
fn a_running_cluster_steps_only_for_an_operator_and_no_step_is_billed() {
    let (demo, days) = (Demo::start(), Duration::from_secs(4 * 86_400));
    let (caller, callee) = (demo.account_of("acme", "101"), demo.account_of("acme", "102"));
    let (mut ann, mut bob) = (Phone::registered(&demo, &caller, 1), Phone::registered(&demo, &callee, 1));
    let began = std::time::Instant::now();
    let mut out = ann.call("102");
    let mut inc = bob.ring_incoming();
    bob.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    let ahead_s = || demo.json(1, &["cluster", "time"])["ahead_s"].as_i64().expect("the clocks agree");

    demo.set_wall_clocks(&[1, 2, 3], days);
    // Neither the leader nor its successor follows the clocks.
    let next = format!("n{}", demo.leader(1).expect("a leader") % 3 + 1);
    demo.json(1, &["cluster", "transfer-leader", &next]);
    demo.json(1, &["cluster", "hash"]);
    assert!((ahead_s() + 4 * 86_400).abs() < 5, "{}", ahead_s());

    for by in [days, Duration::ZERO, days / 2] {
        demo.set_clocks_ahead(&[1, 2, 3], by);
        assert!(ahead_s().abs() < 5);
        demo.json(1, &["cluster", "hash"]);
        assert!(is_registered(&demo, 1, &callee));
        ann.register();
    }
    ann.hang_up(&mut out);
    bob.await_bye(&inc);
    let billed_s = demo.cdr(&caller, "102")["billed_s"].as_u64().expect("seconds");
    assert!(billed_s <= began.elapsed().as_secs() + 1, "{billed_s}");
}

#[test]
fn cluster_time_includes_a_short_outage_of_all_nodes() {
    let demo = Demo::start();
    demo.kill_watchdogs(&[1, 2, 3]);
    std::thread::sleep(Duration::from_secs(2));
    (1..=3).for_each(|node| demo.restart(node));
    // Slewing at 0.1% would take half an hour to catch up.
    eventually(LONG, "cluster time matches the wall clocks", || {
        let (_, text) = demo.doctor_finding(2, 2, "cluster time")?;
        text.split(' ').next()?.parse::<u64>().ok().filter(|skew_ms| *skew_ms < 1_000)
    });
}

#[test]
fn a_node_with_clock_skew_neither_shifts_cluster_time_nor_stays_leader() {
    let demo = Demo::start();
    let account = demo.account();
    let _phone = Phone::registered(&demo, &account, 1);
    let process = demo.pid(2);
    demo.kill(2);
    demo.await_exit(process);
    demo.restart_with_env(2, &clock_offset("+2h"));
    eventually(LONG, "doctor reports the skew of n2", || {
        let (level, text) = demo.doctor_finding(1, 1, "clock")?;
        (level == "warning" && text.contains("off n2's clock")).then_some(())
    });
    assert_eq!(await_raised(&demo, 1, AlertKind::ClockSkew)["subject"], "n2");
    // n2 detects its own clock skew and transfers leadership again.
    let (code, _, error) = demo.cli(1, &["cluster", "transfer-leader", "n2"]);
    assert_eq!(code, 0, "{error}");
    eventually(LONG, "n2 gives up leadership", || demo.leader(1).filter(|leader| *leader != 2));
    let (level, text) = demo.doctor_finding(1, 1, "cluster time").expect("a finding");
    assert_eq!(level, "ok", "{text}");
    assert!(is_registered(&demo, 1, &account), "cluster time must not jump by two hours");
}
