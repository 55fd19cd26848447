//! The floating-IP scripts of `deploy/cloud`, against the fakes in `cloud_scripts.py`.

use crate::support::namespace::{ip, isolated};
use std::process::Command;

#[test]
fn the_scripts_move_addresses_through_the_apis_of_aws_and_hetzner() {
    isolated(|| {
        ip("link add lan up type veth peer name peer");
        let tests = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/e2e/cluster/cloud_scripts.py");
        let output = Command::new("python3").arg(tests).output().expect("Python");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    });
}
