//! The rolling upgrade from the previous release while calls are active, and the way back. The suite `upgrade` builds that release.

use std::path::PathBuf;
use std::time::Duration;

use tandem_state::tables::NEWEST_APPLY_VERSION;

use super::versions::{assert_service_works, await_rejoined, stop};
use crate::support::demo::{Demo, other_binary, tandem};
use crate::support::standing_calls::{
    CALLS, assert_calls_survived, calls_owned_by, restart_and_await_up, run_with_fault_for, town_apply_file,
};
use crate::support::{SOON, eventually, scratch, subnet};

/// The length of the calls. All three upgrades happen within it.
const HOLD: Duration = Duration::from_secs(40);

#[track_caller]
fn assert_cli_succeeds(demo: &Demo, node: u8, arguments: &[&str]) {
    let (code, out, error) = demo.cli(node, arguments);
    assert_eq!(code, 0, "{arguments:?}: {out}{error}");
}

fn binary_of(demo: &Demo, node: u8) -> PathBuf {
    std::fs::read_link(format!("/proc/{}/exe", demo.pid(node))).expect("the node runs")
}

fn upgrade(demo: &Demo, node: u8) {
    let (name, other) = (format!("n{node}"), node % 3 + 1);
    assert_cli_succeeds(demo, other, &["node", "drain", &name]);
    assert_eq!(calls_owned_by(demo, other, node), Some(0));
    let process = demo.pid(node);
    demo.signal(node, "-TERM");
    demo.await_exit(process);
    restart_and_await_up(demo, node);
    eventually(SOON * 2, "the node is ready", || (demo.get(node, "/readyz").ok()?.0 == 200).then_some(()));
    assert_eq!(binary_of(demo, node), tandem().canonicalize().expect("the binary"));
    assert_cli_succeeds(demo, other, &["node", "undrain", &name]);
}

fn released() -> PathBuf {
    let released = std::env::var_os("TANDEM_PREVIOUS").and_then(|path| std::fs::canonicalize(path).ok());
    released.expect("TANDEM_PREVIOUS names the released binary; run `make chaos SUITE=upgrade`")
}

#[test]
fn with_the_version_held_all_nodes_go_back_to_the_previous_release_with_all_data() {
    let previous = other_binary(&released());
    let demo = Demo::start_new_with_env(subnet(), &previous);
    let replace_all = |settings: &Vec<String>| {
        for node in 1..=3 {
            stop(&demo, node);
            demo.restart_with_env(node, settings);
            await_rejoined(&demo, node % 3 + 1, node);
            eventually(SOON * 2, "the node is ready", || {
                (demo.get(node, "/readyz").ok()?.0 == 200).then_some(())
            });
        }
    };
    replace_all(&vec!["TANDEM_HOLD_VERSION=1".to_owned()]);
    assert_service_works(&demo, ["442079460001", "442079460002"]);
    // The hold outlasts the variable.
    replace_all(&Vec::new());
    assert_eq!(demo.json(1, &["cluster", "version"])["active"], NEWEST_APPLY_VERSION - 1);
    let data =
        |node| ["/v1/tenants/acme/cdrs", "/v1/tenants/acme/numbers"].map(|path| demo.items(node, path));
    let mut before = data(1);
    // The previous release does not show this field, which is not stored.
    before[1].iter_mut().for_each(|number| drop(number.as_object_mut().unwrap().remove("emergency_trunk")));
    assert_eq!(before[0].len(), 2);

    replace_all(&previous);
    for node in 1..=3 {
        assert_eq!(binary_of(&demo, node), released());
        assert_eq!(data(node), before, "at n{node}");
    }
    assert_cli_succeeds(&demo, 1, &["cluster", "hash"]);
}

#[test]
fn a_rolling_upgrade_from_the_previous_release_drops_no_call() {
    let released = released();
    let net = subnet();
    let dir = scratch(&format!("demo-{net}"));
    std::fs::write(dir.join("apply.yaml"), town_apply_file()).expect("the apply file");
    let demo = Demo::start_with_env(net, dir, &other_binary(&released));
    let report = run_with_fault_for(&demo, (1, 2), 1, HOLD, || {
        for node in 1..=3 {
            assert_eq!(binary_of(&demo, node), released);
            upgrade(&demo, node);
            // Until the last round, n1 runs the new binary and n3 the released one.
            for via in [1, 3] {
                assert_cli_succeeds(&demo, via, &["cluster", "hash"]);
            }
            assert_eq!(demo.items(node, "/v1/calls?consistent=true").len(), CALLS, "after n{node}");
        }
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_millis(600));
    assert_cli_succeeds(&demo, 2, &["cluster", "hash"]);
}
