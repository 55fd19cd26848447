//! Keeps a dozen calls of one tenant connected while a test injects a fault into their node, and checks that they
//! survive.

#![allow(clippy::print_stdout, reason = "a test prints its measurements")]

use serde_json::Value;
use std::fmt::Write as _;
use std::net::SocketAddrV4;
use std::time::Duration;

use tandem_test_phones::calls::{self, HangupSide, Options};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::register::Phones;

use super::demo::Demo;
use super::{SOON, eventually};

/// The number of concurrent calls.
pub const CALLS: usize = 12;
const PASSWORD: &str = "phones-Secret-1";
const CALLERS: u64 = 1_000;
const CALLEES: u64 = 2_000;

/// The apply file of a tenant whose callers and callees all have the same password.
pub fn town_apply_file() -> String {
    let mut text = String::from(
        "tenants:\n  - name: town\n    domain: town.example\n    timezone: Europe/London\n    extensions:\n",
    );
    for number in [CALLERS, CALLEES].into_iter().flat_map(|first| first..first + CALLS as u64) {
        let _ = writeln!(
            text,
            "      - {{number: \"{number}\", name: Phone {number}, password: \"{PASSWORD}\"}}"
        );
    }
    text
}

fn phones(demo: &Demo, first: u64, node: u8) -> Phones {
    Phones {
        local: SocketAddrV4::new(demo.host(), 0),
        targets: vec![demo.sip(node)],
        domain: "town.example".to_owned(),
        first,
        count: CALLS,
        password: PASSWORD.to_owned(),
        algorithm: Algorithm::First,
    }
}

/// Load generator options: callers at one node call phones registered at the other, and stay connected for `hold`.
fn load_options(demo: &Demo, nodes: (u8, u8), hold: Duration) -> Options {
    let callers = phones(demo, CALLERS, nodes.0);
    let callees = Phones { local: SocketAddrV4::new(demo.host(), 5060), ..phones(demo, CALLEES, nodes.1) };
    Options {
        prefix: String::new(),
        callers,
        callees,
        calls: CALLS,
        rate: 20.0,
        hold,
        plateau: true,
        rtp: true,
        browsers: false,
        rtp_port: 30_000,
        ring: Duration::ZERO,
        hangup_side: HangupSide::Both,
        register: true,
        pids: Vec::new(),
        timeout: Duration::from_secs(15),
        monitor: None,
    }
}

pub fn calls_owned_by(demo: &Demo, via: u8, node: u8) -> Option<u64> {
    demo.member(via, node)?["calls"].as_u64()
}

/// The default call duration.
pub const HOLD: Duration = Duration::from_secs(8);

/// Sets up calls that last [`HOLD`], and runs `inject_fault` once the node `victim` owns them all. Returns the load
/// generator's report.
pub fn run_with_fault(demo: &Demo, nodes: (u8, u8), victim: u8, inject_fault: impl FnOnce()) -> Value {
    run_with_fault_for(demo, nodes, victim, HOLD, inject_fault)
}

/// Like [`run_with_fault`], with calls that last `hold`.
pub fn run_with_fault_for(
    demo: &Demo,
    nodes: (u8, u8),
    victim: u8,
    hold: Duration,
    inject_fault: impl FnOnce(),
) -> Value {
    let options = load_options(demo, nodes, hold);
    let mut report = std::thread::scope(|scope| {
        let load = scope.spawn(|| calls::run(&options).expect("the phones bind their addresses"));
        eventually(Duration::from_secs(20), "all calls are up", || {
            (calls_owned_by(demo, 2, victim)? == CALLS as u64).then_some(())
        });
        // The phones wait for a second before they start to measure RTP.
        std::thread::sleep(Duration::from_millis(2_500));
        inject_fault();
        load.join().expect("the load generator finishes")
    });
    report["hold_s"] = hold.as_secs().into();
    println!("{report}");
    report
}

/// Checks that every call survived and ended normally, had no audio gap as long as `gap`, and has one CDR that is
/// identical on all `live_nodes`.
pub fn assert_calls_survived(demo: &Demo, report: &Value, live_nodes: &[u8], rounds: usize, gap: Duration) {
    assert_eq!((&report["ok"], &report["failed"]), (&CALLS.into(), &0.into()), "{report}");
    let rtp = &report["rtp"];
    assert_eq!(rtp["silent"], 0, "{report}");
    let longest = rtp["longest_gap_ms"]["max"].as_f64().expect("a number");
    assert!(
        longest < super::timing::limit(gap).as_secs_f64() * 1e3,
        "a phone received no RTP for {longest} ms: {report}"
    );
    eventually(SOON, "no call remains", || demo.items(live_nodes[0], "/v1/calls").is_empty().then_some(()));
    let cdrs_of = |node: &u8| {
        eventually(SOON, "one CDR per call", || {
            let cdrs = demo.items(*node, "/v1/tenants/town/cdrs?limit=200");
            assert!(cdrs.len() <= CALLS * rounds, "a call has two CDRs: {cdrs:?}");
            (cdrs.len() == CALLS * rounds).then(|| cdrs[..CALLS].to_vec())
        })
    };
    let seen: Vec<Vec<Value>> = live_nodes.iter().map(cdrs_of).collect();
    assert!(seen.iter().all(|cdrs| *cdrs == seen[0]), "{seen:?}");
    for cdr in &seen[0] {
        assert_eq!((&cdr["cause"], &cdr["status"]), (&"normal_clearing".into(), &"answered".into()), "{cdr}");
        let (billed, hold_s) = (cdr["billed_s"].as_u64().expect("a number"), report["hold_s"].as_u64());
        let hold_s = hold_s.expect("a number");
        assert!((hold_s..=hold_s + 4).contains(&billed), "{cdr}");
    }
}

pub fn cdr_epochs(demo: &Demo, node: u8) -> Vec<u64> {
    let cdrs = demo.items(node, "/v1/tenants/town/cdrs?limit=200");
    cdrs[..CALLS].iter().filter_map(|cdr| cdr["epoch"].as_u64()).collect()
}

pub fn restart_and_await_up(demo: &Demo, node: u8) {
    demo.restart(node);
    let via = if node == 2 { 3 } else { 2 };
    eventually(Duration::from_secs(20), "the node is up again", || {
        (demo.member(via, node)?["state"] == "up" && demo.member(via, node)?["lease_ms"].as_u64()? > 0)
            .then_some(())
    });
}
