//! Mixed releases in one cluster: the state machine version stays at the highest that all nodes support, and advances
//! automatically once the last node is upgraded. A test build imitates the older release.

use crate::support::demo::{Demo, release_with_apply_version};
use crate::support::subnet;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use std::time::Duration;

const LONG: Duration = Duration::from_secs(40);
/// A version without drain reasons.
const OLDER: u16 = 1;
const NEWER: u16 = tandem_state::tables::NEWEST_APPLY_VERSION;

/// Has fields that the older version does not know.
const NEWER_FIELDS: &str = r#"{"tenants": [{"name": "early", "domain": "early.example", "extensions": [
    {"number": "101", "password": "a-long-one-please", "pin": "4711", "asks_pin": true}]}]}"#;

/// Stops a node gracefully, as an upgrade does.
pub(super) fn stop(demo: &Demo, node: u8) {
    let process = demo.pid(node);
    demo.signal(node, "-TERM");
    demo.await_exit(process);
}

/// Waits until a node is up and a voter.
pub(super) fn await_rejoined(demo: &Demo, via: u8, node: u8) {
    eventually(LONG, &format!("n{node} is back"), || {
        let member = demo.member(via, node)?;
        let votes = matches!(member["raft"].as_str(), Some("leader" | "follower"));
        (member["state"] == "up" && votes && demo.status(node)?["quorum"] == true).then_some(())
    });
}

/// Waits until doctor on `node` reports this state machine version. Returns the finding's text.
fn await_apply_version(demo: &Demo, node: u8, version: u16) -> String {
    let wanted = format!("state machine version {version} is active");
    eventually(LONG, &format!("at n{node}: {wanted}"), || {
        let (_, text) = demo.doctor_finding(node, node, "versions")?;
        text.contains(&wanted).then_some(text)
    })
}

/// Checks that calls, registrations and configuration changes work between the releases, in both directions.
pub(super) fn assert_service_works(demo: &Demo, numbers: [&str; 2]) {
    for ((caller, callee), number) in [(1, 3), (3, 2)].into_iter().zip(numbers) {
        let mut call = ConnectedCall::begin(demo, (caller, callee));
        call.hang_up();
        let cdr = demo.cdr(&call.caller.account, &call.callee.account.number);
        assert_eq!(cdr["status"], "answered", "{cdr}");
        let path = format!("/v1/tenants/acme/numbers/%2B{number}");
        let (status, body) =
            demo.request(caller, "PUT", &path, r#"{"to":{"extension":"101"}}"#).expect("the API answers");
        assert_eq!(status, 200, "{body}");
        let read = format!("{path}?consistent=true");
        let (status, body) = demo.get(callee, &read).expect("the API answers");
        assert!(status == 200 && body.contains("101"), "{body}");
    }
    let (code, _, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{error}");
}

/// Drains n2 with a reason, and returns the reason that the cluster status shows.
fn drain_reason_shown(demo: &Demo, via: u8) -> String {
    let (code, _, error) = demo.cli(via, &["node", "drain", "n2", "--reason", "new kernel"]);
    assert_eq!(code, 0, "{error}");
    let shown = demo.member(via, 2).expect("n2 is a member")["drain_reason"].as_str().map(str::to_owned);
    let (code, _, error) = demo.cli(via, &["node", "undrain", "n2"]);
    assert_eq!(code, 0, "{error}");
    shown.expect("a text")
}

#[test]
fn the_apply_version_advances_after_the_last_upgrade_and_then_rejects_older_nodes() {
    let demo = Demo::start_new_with_env(subnet(), &release_with_apply_version(OLDER));
    for node in 1..=3 {
        await_apply_version(&demo, node, OLDER);
    }
    for node in [1, 2] {
        stop(&demo, node);
        demo.restart(node);
        await_rejoined(&demo, 3, node);
    }
    assert_service_works(&demo, ["442070000001", "442070000002"]);
    for node in [1, 2] {
        let text = await_apply_version(&demo, node, OLDER);
        assert!(text.ends_with(&format!("this release has {NEWER}")), "{text}");
    }
    assert_eq!(drain_reason_shown(&demo, 1), "", "a node of the older release could not read it");
    let (status, body) = demo.request(1, "POST", "/v1/config", NEWER_FIELDS).expect("the API answers");
    assert!(status == 409 && body.contains("finish the upgrade"), "{status}: {body}");
    assert_eq!(demo.get(1, "/v1/tenants/early?consistent=true").expect("the API answers").0, 404);
    let (status, body) = demo
        .request(1, "POST", "/v1/tokens", r#"{"tenant": "acme", "extension": "101", "once": true}"#)
        .expect("the API answers");
    assert_eq!(status, 409, "a one-time token must not become a reusable one: {body}");

    stop(&demo, 3);
    demo.restart(3);
    for node in 1..=3 {
        await_apply_version(&demo, node, NEWER);
    }
    await_rejoined(&demo, 1, 3);
    assert_eq!(drain_reason_shown(&demo, 3), "new kernel");
    assert_eq!(demo.request(1, "POST", "/v1/config", NEWER_FIELDS).expect("the API answers").0, 200);
    assert_service_works(&demo, ["442070000003", "442070000004"]);

    stop(&demo, 3);
    demo.restart_with_env(3, &release_with_apply_version(OLDER));
    eventually(LONG, "n3 exits on the older release and logs why", || {
        let log = std::fs::read_to_string(demo.dir.join("n3/by-hand.log")).ok()?;
        let why = format!(
            "cluster has state machine version {NEWER}, but this release supports at most {OLDER}: install a newer one"
        );
        (log.contains(&why) && demo.get(3, "/healthz").is_err()).then_some(())
    });
    eventually(SOON, "the other nodes keep a quorum", || (demo.status(1)?["quorum"] == true).then_some(()));
    demo.restart(3);
    await_rejoined(&demo, 1, 3);
    await_apply_version(&demo, 3, NEWER);
    assert_service_works(&demo, ["442070000005", "442070000006"]);
}

#[test]
fn the_preview_of_an_erasure_tells_what_the_active_version_does_to_an_sms_opt_out() {
    for (version, is_kept) in [(5, false), (6, true)] {
        let demo = Demo::start_new_with_env(subnet(), &release_with_apply_version(version));
        await_apply_version(&demo, 1, version);
        let entry = "/v1/tenants/acme/sms-opt-outs/+447700900123";
        assert_eq!(demo.request(1, "PUT", entry, "").unwrap().0, 200);
        let (code, shown, error) =
            demo.cli(1, &["erase", "--tenant", "acme", "--number", "+447700900123", "--yes"]);
        assert_eq!(code, 0, "{error}");
        assert_eq!(shown.contains("keep, so that the number gets no SMS"), is_kept, "{shown}");
        assert_eq!(demo.get(1, entry).unwrap().0 == 200, is_kept);
    }
}

#[test]
fn a_held_version_lets_the_nodes_go_back_to_the_previous_release_until_it_is_raised() {
    let previous = release_with_apply_version(NEWER - 1);
    let demo = Demo::start_new_with_env(subnet(), &previous);
    let replace = |node: u8, settings: &[String]| {
        stop(&demo, node);
        demo.restart_with_env(node, &settings.to_vec());
        await_rejoined(&demo, node % 3 + 1, node);
    };
    let version = |flags: &[&str]| {
        let shown = demo.json(1, &[&["cluster", "version"], flags].concat());
        (shown["active"].as_u64().and_then(|active| u16::try_from(active).ok()), shown["held"] == true)
    };
    replace(1, &["TANDEM_HOLD_VERSION=1".to_owned()]);
    (2..=3).for_each(|node| replace(node, &[]));
    // The hold outlasts the variable, and is not the leader's alone.
    replace(1, &[]);
    assert_service_works(&demo, ["442079460001", "442079460002"]);
    assert_eq!(version(&[]), (Some(NEWER - 1), true));
    assert_eq!(version(&["--hold"]), (Some(NEWER - 1), true));
    assert_eq!(demo.json(2, &["cluster", "version"])["nodes"][2]["holds"], true);

    replace(3, &previous);
    stop(&demo, 3);
    let (code, _, error) = demo.cli(1, &["cluster", "version", "--raise"]);
    assert!(code == 1 && error.contains("node n3 does not answer"), "{error}");
    demo.restart(3);
    await_rejoined(&demo, 1, 3);
    assert_eq!(version(&["--raise"]), (Some(NEWER), false));
}

#[test]
fn an_older_release_cannot_join_and_leaves_the_token_unused() {
    let demo = Demo::start();
    await_apply_version(&demo, 1, NEWER);
    let (_, token, _) = demo.cli(1, &["cluster", "invite"]);
    let config = demo.config_of(4).to_string_lossy().into_owned();
    let join = ["cluster", "join", token.trim(), "--config", &config];
    let (code, _, error) = demo.cli_with_env(&release_with_apply_version(OLDER), &join);
    assert!(code != 0 && error.contains("upgrade this node first"), "{error}");
    let (code, _, error) = demo.cli(1, &join);
    assert_eq!(code, 0, "{error}");
}
