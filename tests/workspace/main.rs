//! Checks that dependencies between crates follow the design: the pure crates do no I/O, and openraft, sled and ractor
//! are each confined to the crates that own them. A new dependency edge needs a decision record in
//! `docs/internals/decisions/`, and then an entry here.
#![allow(clippy::indexing_slicing, reason = "a test may panic")]

mod alert_coverage;
mod cluster_key;
mod console_steps;
mod links;
mod lists;
mod messages;
mod sizes;
mod stored_fields;
mod versions;

use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

/// The workspace crates that the API's core and its crates of routes may depend on.
const API: &[&str] = &[
    "tandem-api-core",
    "tandem-fair-slots",
    "tandem-encoding",
    "tandem-media",
    "tandem-state",
    "tandem-billing",
    "tandem-sheets",
    "tandem-cluster",
    "tandem-callflow",
    "tandem-integrations",
];

/// The workspace crates that each crate may depend on.
const EDGES: [(&str, &[&str]); 30] = [
    ("tandem-sandbox", &[]),
    ("tandem-fair-slots", &[]),
    ("tandem-callflow", &["tandem-encoding"]),
    ("tandem-encoding", &["tandem-encoding-derive"]),
    ("tandem-encoding-derive", &[]),
    ("tandem-sip", &[]),
    ("tandem-media", &[]),
    ("tandem-kernel-relay", &[]),
    ("tandem-state", &["tandem-callflow", "tandem-fair-slots", "tandem-encoding"]),
    ("tandem-billing", &["tandem-state"]),
    ("tandem-sheets", &["tandem-state"]),
    ("tandem-pbx-import", &["tandem-state"]),
    ("tandem-reports", &["tandem-fair-slots", "tandem-encoding", "tandem-state"]),
    (
        "tandem-switching",
        &["tandem-callflow", "tandem-fair-slots", "tandem-sip", "tandem-media", "tandem-state"],
    ),
    ("tandem-transport", &["tandem-fair-slots", "tandem-sip", "tandem-media", "tandem-kernel-relay"]),
    ("tandem-storage", &["tandem-encoding", "tandem-reports", "tandem-state"]),
    (
        "tandem-cluster",
        &["tandem-fair-slots", "tandem-encoding", "tandem-reports", "tandem-state", "tandem-storage"],
    ),
    (
        "tandem-integrations",
        &[
            "tandem-billing",
            "tandem-callflow",
            "tandem-cluster",
            "tandem-media",
            "tandem-state",
            "tandem-transport",
        ],
    ),
    (
        "tandem-actors",
        &[
            "tandem-integrations",
            "tandem-callflow",
            "tandem-fair-slots",
            "tandem-encoding",
            "tandem-sip",
            "tandem-media",
            "tandem-state",
            "tandem-switching",
            "tandem-transport",
            "tandem-cluster",
        ],
    ),
    ("tandem-api-core", API),
    // No crate of routes uses another.
    ("tandem-api-admin", API),
    ("tandem-api-calls", API),
    ("tandem-api-money", API),
    ("tandem-api-tenants", API),
    (
        "tandem-api",
        &[
            "tandem-api-admin",
            "tandem-api-calls",
            "tandem-api-core",
            "tandem-api-money",
            "tandem-api-tenants",
            "tandem-callflow",
        ],
    ),
    // Background jobs do not depend on SIP.
    (
        "tandem-jobs",
        &[
            "tandem-billing",
            "tandem-cluster",
            "tandem-encoding",
            "tandem-integrations",
            "tandem-state",
            "tandem-transport",
        ],
    ),
    // The WebRTC test phones use the media crate's encryption.
    (
        "tandem-bench",
        &[
            "tandem-api",
            "tandem-billing",
            "tandem-cluster",
            "tandem-encoding",
            "tandem-integrations",
            "tandem-media",
            "tandem-state",
            "tandem-test-phones",
        ],
    ),
    ("tandem-test-phones", &["tandem-media"]),
    // The process-level chaos tests treat Tandem as a black box, as phones and operators do.
    ("tandem-chaos-process", &["tandem-test-phones"]),
    (
        "tandem-chaos",
        &[
            "tandem-billing",
            "tandem-callflow",
            "tandem-encoding",
            "tandem-sip",
            "tandem-media",
            "tandem-state",
            "tandem-reports",
            "tandem-switching",
            "tandem-transport",
            "tandem-cluster",
            "tandem-actors",
            "tandem-api",
        ],
    ),
];

/// The only crates that may depend on each of these libraries.
const OWNERS: [(&str, &[&str]); 3] = [
    ("openraft", &["tandem-cluster"]),
    ("sled", &["tandem-storage"]),
    ("ractor", &["tandem-actors", "tandem"]),
];

/// These crates must not depend on anything that does I/O, reads a clock, generates random numbers or locks.
const PURE: [&str; 9] = [
    "tandem-callflow",
    "tandem-fair-slots",
    "tandem-encoding",
    "tandem-sip",
    "tandem-media",
    "tandem-state",
    "tandem-billing",
    "tandem-sheets",
    "tandem-switching",
];
const IMPURE: [&str; 9] = [
    "tokio",
    "ractor",
    "openraft",
    "sled",
    "rand",
    "getrandom",
    "parking_lot",
    "chrono",
    "tracing-subscriber",
];

/// The name and normal dependencies (not dev or build dependencies) of every workspace crate.
fn crates() -> Vec<(String, BTreeSet<String>)> {
    let output = Command::new(env!("CARGO"))
        .args(["metadata", "--format-version", "1", "--no-deps", "--offline"])
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .expect("cargo metadata");
    let metadata: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let text = |value: &Value| value.as_str().expect("a name").to_owned();
    let normal = |package: &Value| {
        let all = package["dependencies"].as_array().expect("a list").iter();
        all.filter(|item| item["kind"].is_null()).map(|item| text(&item["name"])).collect()
    };
    metadata["packages"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|item| (text(&item["name"]), normal(item)))
        .collect()
}

#[test]
fn crates_depend_on_each_other_as_the_design_says() {
    for (name, dependencies) in crates() {
        if name == "tandem" {
            continue;
        }
        let allowed = EDGES.iter().find(|(crate_name, _)| *crate_name == name).map(|(_, allowed)| *allowed);
        let allowed = allowed.unwrap_or_else(|| panic!("{name} is missing from EDGES"));
        let wrong: Vec<&String> = dependencies
            .iter()
            .filter(|item| item.starts_with("tandem") && !allowed.contains(&item.as_str()))
            .collect();
        assert!(wrong.is_empty(), "{name} must not depend on {wrong:?}");
    }
}

#[test]
fn only_their_owners_depend_on_openraft_sled_and_ractor() {
    for (name, dependencies) in crates() {
        for (dependency, owners) in OWNERS {
            assert!(
                !dependencies.contains(dependency) || owners.contains(&name.as_str()),
                "{name} must not depend on {dependency}"
            );
        }
    }
}

#[test]
fn pure_crates_have_no_io_or_clock_dependencies() {
    for (name, dependencies) in crates() {
        if PURE.contains(&name.as_str()) {
            let wrong: Vec<&String> =
                dependencies.iter().filter(|item| IMPURE.contains(&item.as_str())).collect();
            assert!(wrong.is_empty(), "{name} is pure and must not depend on {wrong:?}");
        }
    }
}

/// Each third-party crate that a selection of targets compiles, with its features.
fn compiled(selection: &str) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .args(["tree", "--offline", "--prefix", "none", "--format", "{p} {f}"])
        .args(selection.split(' '))
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .expect("cargo tree");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8_lossy(&output.stdout).replace(" (*)", "");
    lines.lines().filter(|line| !line.starts_with("tandem")).map(str::to_owned).collect()
}

#[test]
fn the_demo_and_the_tests_compile_their_shared_dependencies_with_the_same_features() {
    let demo = compiled("--workspace -e normal,no-proc-macro --features tandem/faults,tandem/dev");
    let tests = compiled("--workspace -e normal,dev,no-proc-macro --features tandem/faults,tandem/dev");
    let built_twice: Vec<&String> = demo.difference(&tests).collect();
    assert!(
        built_twice.is_empty(),
        "the tests add features to {built_twice:?}: add them to `dev` in Cargo.toml"
    );
}
