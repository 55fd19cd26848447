//! The cluster's CA is replaced while calls are active.

use std::fs;
use std::time::Duration;

use serde_json::Value;

use crate::support::demo::Demo;
use crate::support::standing_calls::{
    assert_calls_survived, cdr_epochs, restart_and_await_up, run_with_fault, town_apply_file,
};
use crate::support::{SOON, eventually};

fn secrets(demo: &Demo, node: u8) -> Value {
    let text = fs::read_to_string(demo.dir.join(format!("n{node}/data/secrets.json"))).expect("the secrets");
    serde_json::from_str(&text).expect("JSON")
}

/// Stops n3, and gives it these secrets.
fn replace_secrets_of_n3(demo: &Demo, secrets: &Value) {
    let process = demo.pid(3);
    demo.signal(3, "-TERM");
    demo.await_exit(process);
    fs::write(demo.dir.join("n3/data/secrets.json"), secrets.to_string()).expect("the file is writable");
}

#[test]
fn no_call_notices_a_new_ca_and_a_certificate_of_the_old_one_is_refused() {
    let demo = Demo::start_with(&town_apply_file());
    let old = secrets(&demo, 3);
    let report = run_with_fault(&demo, (1, 2), 1, || {
        let made = demo.json(2, &["cluster", "rotate-ca"]);
        assert_eq!(made["fingerprint"].as_str().map(str::len), Some(64), "{made}");
    });
    assert_calls_survived(&demo, &report, &[1, 2, 3], 1, Duration::from_millis(300));
    assert!(cdr_epochs(&demo, 1).iter().all(|epoch| *epoch == 1), "no call has moved");
    let new = secrets(&demo, 3);
    assert!(new["ca_key"] != old["ca_key"] && new["certificate_key"] != old["certificate_key"]);
    assert!((1..=2).all(|node| secrets(&demo, node)["ca_certificate"] == new["ca_certificate"]));

    // With the old certificate, n3 trusts the new CA too, so the refusal is that of the other nodes.
    let mut outdated = old;
    outdated["other_ca_certificates"] = Value::Array(vec![new["ca_certificate"].clone()]);
    replace_secrets_of_n3(&demo, &outdated);
    demo.restart(3);
    eventually(SOON * 3, "the others refuse n3 on its connections and on theirs", || {
        let own = fs::read_to_string(demo.dir.join("n3/by-hand.log")).ok()?;
        let is_refused = own.contains("it rejects this node's certificate");
        (is_refused && demo.logs().contains("or by one that was replaced")).then_some(())
    });
    assert_eq!(demo.member(1, 3).expect("n3 is a member")["raft"], "unreachable");

    replace_secrets_of_n3(&demo, &new);
    restart_and_await_up(&demo, 3);
    let (code, out, error) = demo.cli(3, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}
