//! Tests that change addresses and routes run in a network namespace of their own.

use std::process::Command;

use super::{SOON, eventually};

const IN_NAMESPACE_VAR: &str = "TANDEM_TEST_NAMESPACE";

/// Runs the calling test again in new network and mount namespaces, and calls `test` there.
#[allow(clippy::print_stdout, reason = "the output of the inner run")]
pub fn isolated(test: impl FnOnce()) {
    if std::env::var_os(IN_NAMESPACE_VAR).is_some() {
        ip("link set lo up");
        return test();
    }
    let name = std::thread::current().name().expect("the test thread's name").to_owned();
    let unshare = || {
        let mut command = Command::new("unshare");
        command.args(["--net", "--mount"]).args((!super::is_root()).then_some("--map-root-user"));
        command
    };
    assert!(
        unshare().arg("true").status().is_ok_and(|status| status.success()),
        "this test needs root or unprivileged user namespaces"
    );
    let test_binary = std::env::current_exe().expect("the test binary");
    let run = unshare()
        .arg(test_binary)
        .args([&name, "--exact", "--nocapture"])
        .env(IN_NAMESPACE_VAR, "1")
        .output()
        .expect("unshare");
    let output = String::from_utf8_lossy(&[run.stdout, run.stderr].concat()).into_owned();
    assert!(run.status.success() && output.contains(" 1 passed"), "{output}");
    println!("{output}");
}

/// In a test's namespace, waits until each link has its IPv6 link-local address. The kernel adds that up to 3 s after
/// the link comes up, and Chromium aborts its requests whenever an address changes.
pub fn await_stable_addresses() {
    if std::env::var_os(IN_NAMESPACE_VAR).is_none() {
        return;
    }
    let count = |arguments| ip(arguments).lines().count();
    eventually(SOON, "the link-local addresses", || {
        let usable = count("-6 -oneline address show scope link -tentative");
        (usable >= count("-oneline link show up type veth")).then_some(())
    });
}

/// Runs `ip`, which must succeed, and returns its output.
#[track_caller]
pub fn ip(arguments: &str) -> String {
    let output = Command::new("ip").args(arguments.split(' ')).output().expect("ip (Debian's iproute2)");
    assert!(output.status.success(), "ip {arguments}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}
