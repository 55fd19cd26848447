//! Registration avalanche: after a power cut, all phones of a town register in the same second. Tandem admits them at
//! the Raft commit rate and defers the rest with Retry-After, and no node is declared down meanwhile.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints its measurements"
)]

use crate::support;
use crate::support::demo::Demo;
use crate::support::eventually;
use serde_json::Value;
use std::fmt::Write as _;
use std::net::SocketAddrV4;
use std::time::Duration;
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::register::{self, Options, Phones};

const PHONES: usize = 3_000;
const FIRST: u64 = 1_000;
const PASSWORD: &str = "phones-Secret-1";

/// A tenant whose extensions all have one password.
fn town_apply_file() -> String {
    let mut text = String::from(
        "tenants:\n  - name: town\n    domain: town.example\n    timezone: Europe/London\n    extensions:\n",
    );
    for number in FIRST..FIRST + PHONES as u64 {
        let _ = writeln!(
            text,
            "      - {{number: \"{number}\", name: Phone {number}, password: \"{PASSWORD}\"}}"
        );
    }
    text
}

fn options(demo: &Demo) -> Options {
    let phones = Phones {
        local: SocketAddrV4::new(demo.host(), 0),
        targets: vec![demo.sip(1)],
        domain: "town.example".to_owned(),
        first: FIRST,
        count: PHONES,
        password: PASSWORD.to_owned(),
        algorithm: Algorithm::First,
    };
    Options {
        phones,
        rate: 500.0,
        rounds: 1,
        fresh: false,
        avalanche: Some(Duration::from_secs(240)),
        keep_nonce: true,
        unregister: false,
        expires: 300,
        pids: Vec::new(),
    }
}

fn epochs(demo: &Demo) -> Vec<Value> {
    let nodes = eventually(support::SOON, "n1 shows all three nodes as up", || {
        let nodes = demo.status(1)?["nodes"].as_array()?.clone();
        (nodes.len() == 3 && nodes.iter().all(|node| node["state"] == "up")).then_some(nodes)
    });
    nodes.iter().map(|node| node["epoch"].clone()).collect()
}

/// The sum of a counter over all nodes.
fn counter_sum(demo: &Demo, name: &str) -> f64 {
    (1..=3).filter_map(|node| demo.metric(node, name)).sum()
}

#[test]
fn an_avalanche_is_admitted_at_the_raft_commit_rate_and_refreshes_write_no_entries() {
    let demo = Demo::start_with(&town_apply_file());
    let before = epochs(&demo);
    let events = demo.events(1);
    // Slow the disks, or so few phones would not overload the Raft log.
    for node in 1..=3 {
        assert_eq!(demo.fault(node, "disk slow 300"), "done");
    }
    let report = register::run(&options(&demo)).expect("the phones bind their address");
    println!("{report}");

    let avalanche = &report["avalanche"];
    assert_eq!(avalanche["back"], PHONES, "{report}");
    assert_eq!(demo.status(1).expect("n1 answers")["nodes"].as_array().map(Vec::len), Some(3));
    let registrations: u64 = (1..=3)
        .map(|node| {
            let status = demo.status(node).expect("the node answers");
            status["nodes"][usize::from(node) - 1]["registrations"].as_u64().expect("a count")
        })
        .sum();
    assert_eq!(registrations, PHONES as u64);
    let admitted = counter_sum(&demo, "tandem_register_admitted_total");
    let expected = PHONES as f64..1.1 * PHONES as f64;
    assert!(
        expected.contains(&admitted),
        "each phone costs one Raft entry and a refresh costs none: {admitted}"
    );
    let deferred = counter_sum(&demo, "tandem_register_deferred_total");
    assert!(deferred >= avalanche["deferred"].as_u64().expect("a count") as f64, "{deferred}: {report}");
    assert!(
        avalanche["deferred"].as_u64() > Some(0),
        "no REGISTER was deferred, so there was no overload: {report}"
    );

    // On a busy machine, a few refreshes may hit a brief loss of quorum.
    assert!(report["registered"].as_u64() >= Some(PHONES as u64 * 9 / 10), "{report}");
    let down = events.received().into_iter().filter(|event| event["event"] == "node.down");
    assert_eq!(down.collect::<Vec<Value>>(), Vec::<Value>::new());
    assert_eq!(epochs(&demo), before, "a healthy node lost its lease");
}
