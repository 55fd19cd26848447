//! The rolling upgrade from the previous release while calls are active. The suite `upgrade` builds that release.

use std::path::PathBuf;
use std::time::Duration;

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

#[test]
fn a_rolling_upgrade_from_the_previous_release_drops_no_call() {
    let released = std::env::var_os("TANDEM_PREVIOUS").and_then(|path| std::fs::canonicalize(path).ok());
    let released =
        released.expect("TANDEM_PREVIOUS names the released binary; run `make chaos SUITE=upgrade`");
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
