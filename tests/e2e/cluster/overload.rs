//! Overload: a node is offered far more calls than it can set up. It refuses the excess, and finishes the rest.

#![allow(clippy::print_stdout, reason = "a test prints its measurements")]

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use serde_json::json;
use std::net::SocketAddrV4;
use std::time::Duration;
use tandem_state::alerts::AlertKind;
use tandem_test_phones::calls::{self, HangupSide, Options};
use tandem_test_phones::digest::Algorithm;
use tandem_test_phones::register::Phones;

const PAIRS: usize = 1_500;
const CALLS: usize = 3_000;
const PASSWORD: &str = "phones-Secret-1";

fn flood(demo: &Demo) -> Options {
    let phones = |first| Phones {
        local: SocketAddrV4::new(demo.host(), 5070),
        targets: vec![demo.sip(1)],
        domain: "town.example".to_owned(),
        first,
        count: PAIRS,
        password: PASSWORD.to_owned(),
        algorithm: Algorithm::First,
    };
    Options {
        callers: phones(1_000),
        callees: phones(1_000 + PAIRS as u64),
        prefix: String::new(),
        calls: CALLS,
        rate: 5_000.0,
        hold: Duration::from_millis(200),
        plateau: false,
        rtp: false,
        browsers: false,
        rtp_port: 30_000,
        ring: Duration::ZERO,
        hangup_side: HangupSide::Caller,
        register: true,
        pids: Vec::new(),
        timeout: Duration::from_secs(32),
        monitor: None,
    }
}

#[test]
fn an_overloaded_node_refuses_new_calls_and_keeps_its_lease_and_its_calls() {
    let demo = Demo::start();
    let extensions =
        (1_000..1_000 + 2 * PAIRS).map(|n| json!({"number": n.to_string(), "password": PASSWORD}));
    let extensions: Vec<_> = extensions.collect();
    demo.apply(&json!({"tenants": [{"name": "town", "domain": "town.example", "extensions": extensions}]}));
    let mut established = ConnectedCall::begin(&demo, (1, 1));
    let epoch = demo.metric(1, "tandem_node_epoch");

    let flood = flood(&demo);
    let report = calls::run(&flood).unwrap();
    println!("{report}");

    let (ok, refused) =
        (report["ok"].as_u64().unwrap(), &report["failures"]["INVITE: 503 Service Unavailable"]);
    assert!(ok >= 20, "{report}");
    assert_eq!(
        refused.as_u64(),
        Some(CALLS as u64 - ok),
        "each call is either completed or refused: {report}"
    );
    assert!(demo.metric(1, "tandem_calls_shed_total").is_some_and(|shed| shed > 0.0));
    let (level, what) = eventually(SOON, "doctor's warning", || demo.doctor_finding(2, 1, "overload"));
    assert!(
        level == "warning" && what.contains(&format!("from {}", flood.callees.local.ip())),
        "{level}: {what}"
    );
    assert_eq!(demo.doctor_finding(2, 2, "overload"), None);
    await_raised(&demo, 2, AlertKind::NodeOverloaded);
    let alerts = demo.items(2, "/v1/alerts");
    let overloaded = alerts.iter().filter(|alert| alert["kind"] == "node_overloaded");
    assert_eq!(overloaded.map(|alert| &alert["subject"]).collect::<Vec<_>>(), ["n1"]);
    assert!(demo.logs().contains("this node is overloaded"));
    assert_eq!(demo.metric(1, "tandem_node_epoch"), epoch);
    established.hang_up();
    eventually(SOON, "no call remains", || demo.items(2, "/v1/calls").is_empty().then_some(()));
    await_cleared(&demo, 2, AlertKind::NodeOverloaded);
}
