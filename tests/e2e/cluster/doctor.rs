//! `tandem doctor` against real nodes: a healthy cluster, then one with a dead node.

use crate::support::demo::Demo;
use crate::support::{SOON, eventually};
use serde_json::Value;
use std::time::{Duration, Instant};

fn finding<'a>(reports: &'a Value, node: &str, check: &str) -> &'a Value {
    let report = reports.as_array().expect("a list").iter().find(|item| item["node"] == node);
    let findings =
        report.unwrap_or_else(|| panic!("no report from {node}"))["findings"].as_array().expect("findings");
    findings
        .iter()
        .find(|item| item["check"] == check)
        .unwrap_or_else(|| panic!("no {check} at {node}: {findings:#?}"))
}

#[test]
fn doctor_checks_every_node_and_gives_advice() {
    let demo = Demo::start();
    let (code, text, error) = demo.cli(2, &["doctor"]);
    assert_eq!(code, 0, "{text}{error}");
    let all: Value = demo.json(2, &["doctor"]);
    for node in ["n1", "n2", "n3"] {
        for check in ["quorum", "clock", "cluster time", "lease", "certificate", "versions", "phones"] {
            assert_eq!(finding(&all, node, check)["level"], "ok", "{check} at {node}: {all:#}");
        }
        // Disk speed and free space depend on the test machine, so their levels are not checked.
        assert!(finding(&all, node, "disk flush")["what"].as_str().expect("text").contains("ms, at worst"));
        assert!(finding(&all, node, "disk space")["what"].as_str().expect("text").contains("GB free"));
    }
    assert!(finding(&all, "n1", "port to n3")["what"].as_str().expect("text").contains("answers in"));

    demo.kill(3);
    let (code, text, error) = demo.cli(1, &["doctor"]);
    assert_eq!(code, 1, "{text}");
    assert!(error.contains("checks failed"), "{error}");
    for line in [
        ", quorum: bring the missing voters back",
        "n1,n2, port to n3: is the node running",
        "n3, API: is the node running?",
    ] {
        assert!(text.contains(line), "{line:?} is not in:\n{text}");
    }

    // The CLI times out quickly on a hung node.
    demo.signal(2, "-STOP");
    let started = Instant::now();
    let (code, _, error) = demo.cli(2, &["cluster", "status"]);
    demo.signal(2, "-CONT");
    assert!(code == 1 && error.contains("did not answer in time"), "{error}");
    assert!(started.elapsed() < Duration::from_secs(12), "{:?}", started.elapsed());
}

#[test]
fn a_missing_service_interface_is_named_and_raises_an_alert() {
    let demo = Demo::start().reconfigured(|node, config| match node {
        1 => format!("{config}[service]\naddresses = ['127.0.0.99']\ninterface = 'absent9'\n"),
        _ => config,
    });
    for check in ["service interface", "internal_error"] {
        eventually(SOON, check, || {
            demo.doctor_finding(1, 1, check).filter(|(_, what)| what.contains("service.interface is absent9"))
        });
    }
}
