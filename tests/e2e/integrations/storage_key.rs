//! Encryption at rest: no secret is readable in a data directory, an upgrade migrates the stored ones, and a node
//! without its key changes nothing.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use crate::support::demo::{Demo, tandem};
use crate::support::{SOON, eventually};

/// The values in [`secrets`] that no file may contain.
const SECRETS: [&str; 7] = [
    "password-of-the-trunk",
    "password-of-the-relay",
    "the-secret-of-the-feed",
    "the-secret-of-the-device",
    "sk_test_of_the_gateway",
    "739182645501",
    "918273645502",
];

fn secrets() -> Value {
    let [trunk, relay, feed, device, gateway, room, pin] = SECRETS;
    json!({
        "trunks": [{"name": "private", "proxy": "sip:127.0.0.1:9", "auth": {"username": "u", "password": trunk}}],
        "mail_relays": [{"name": "private", "server": "smtp+tls://127.0.0.1:9", "from": "a@provider.example",
            "auth": {"username": "u", "password": relay}}],
        "cdr_feeds": [{"name": "private", "url": "http://127.0.0.1:9/", "secret": feed}],
        "payment_gateways": [{"name": "private", "kind": "stripe", "url": "http://127.0.0.1:9", "secret_key": gateway}],
        "tenants": [{"name": "private", "domain": "private.example",
            "extensions": [{"number": "101", "password": "a-long-one-please", "pin": pin}],
            "rooms": [{"name": "board", "pin": room}],
            "devices": [{"mac": "80:5e:c0:00:07:01", "vendor": "yealink", "model": "t54w", "extension": "101",
                "secret": device}]}],
    })
}

fn data(demo: &Demo, node: u8) -> PathBuf {
    demo.dir.join(format!("n{node}/data"))
}

fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()) {
        match path.is_dir() {
            true => found.extend(contents(&path)),
            false => found.extend(fs::read(&path).map(|bytes| (path, bytes))),
        }
    }
    found
}

/// The secrets that `grep` finds in a node's data directory.
fn readable(demo: &Demo, node: u8) -> Vec<&'static str> {
    let is_found = |secret: &&str| {
        Command::new("grep").args(["-rqsF", secret]).arg(data(demo, node)).status().unwrap().success()
    };
    SECRETS.into_iter().filter(is_found).collect()
}

#[track_caller]
fn await_finding(demo: &Demo, node: u8, level: &str, part: &str) {
    eventually(6 * SOON, &format!("doctor at n{node} says {level}: {part}"), || {
        demo.doctor_finding(node, node, "storage key")
            .filter(|found| found.0 == level && found.1.contains(part))
    });
}

fn stop(demo: &Demo, node: u8) {
    let process = demo.pid(node);
    demo.signal(node, "-TERM");
    demo.await_exit(process);
}

#[track_caller]
fn assert_has_the_secrets(demo: &Demo, node: u8) {
    eventually(6 * SOON, &format!("n{node} exports every secret"), || {
        let (_, export, _) = demo.cli(node, &["export", "--with-secrets"]);
        SECRETS.iter().all(|secret| export.contains(secret)).then_some(())
    });
    eventually(6 * SOON, "equal hashes", || (demo.cli(node, &["cluster", "hash"]).0 == 0).then_some(()));
}

#[test]
fn a_new_cluster_stores_no_readable_secret_and_a_node_without_its_key_changes_nothing() {
    let demo = Demo::start();
    demo.apply(&secrets());
    demo.await_applied();
    for node in 1..=3 {
        assert_eq!(readable(&demo, node), [""; 0]);
        await_finding(&demo, node, "ok", &format!("n{node}/storage.key"));
    }

    let (key, aside) = (demo.dir.join("n3/storage.key"), demo.dir.join("kept.key"));
    fs::rename(&key, &aside).unwrap();
    await_finding(&demo, 3, "failure", "does not exist");
    stop(&demo, 3);
    let before = contents(&data(&demo, 3));
    let refusals = |why: &str| {
        for command in ["node run", "cluster force-quorum --lost n1 --lost n2"] {
            let mut run = Command::new(tandem());
            let output =
                run.args(command.split(' ')).arg("--config").arg(demo.dir.join("n3/tandem.toml")).output();
            let (status, error) = output.map(|output| (output.status, output.stderr)).unwrap();
            let error = String::from_utf8_lossy(&error);
            assert!(!status.success() && error.contains(why) && !error.contains("damaged"), "{error}");
        }
    };
    refusals("storage.key does not exist");
    fs::copy(demo.dir.join("n2/storage.key"), &key).unwrap();
    refusals("storage.key holds another key");
    assert!(contents(&data(&demo, 3)) == before, "the directory was changed");

    let directory = data(&demo, 3).to_string_lossy().into_owned();
    let (code, out, error) = demo.cli(1, &["salvage", &directory]);
    assert!(
        code == 1 && out.contains("CDRs brought over") && error.contains("--storage-key"),
        "{out}{error}"
    );
    let (code, _, error) = demo.cli(1, &["salvage", &directory, "--storage-key", aside.to_str().unwrap()]);
    assert_eq!(code, 0, "{error}");

    fs::rename(&aside, &key).unwrap();
    demo.restart(3);
    assert_has_the_secrets(&demo, 3);
}

#[test]
fn an_upgrade_can_be_undone_until_its_end_and_then_encrypts_the_stored_secrets() {
    let older = crate::support::demo::release_with_apply_version(3);
    let demo = Demo::start_new_with_env(crate::support::subnet(), &older);
    demo.apply(&secrets());
    let replace = |node: u8, settings: &[String]| {
        stop(&demo, node);
        demo.restart_with_env(node, &settings.to_vec());
        eventually(6 * SOON, "the node is ready", || {
            demo.get(node, "/readyz").ok().filter(|got| got.0 == 200)
        });
    };
    // An older release has created no key.
    fs::remove_file(demo.dir.join("n1/storage.key")).unwrap();
    replace(1, &[]);
    await_finding(&demo, 1, "warning", "still stored unencrypted");
    assert_eq!(readable(&demo, 1), SECRETS);
    assert!(!data(&demo, 1).join("encryption.json").exists());
    replace(1, &older);

    (1..=3).for_each(|node| replace(node, &[]));
    await_finding(&demo, 1, "warning", "lies in the data directory");
    fs::rename(data(&demo, 1).join("storage.key"), demo.dir.join("n1/storage.key")).unwrap();
    for node in 1..=3 {
        await_finding(&demo, node, "ok", "encrypted");
        assert_eq!(readable(&demo, node), [""; 0]);
    }
    replace(1, &[]);
    assert_has_the_secrets(&demo, 1);

    // The log no longer starts at the beginning, so a new node gets a snapshot.
    demo.join_node(4, 1);
    demo.restart(4);
    assert_has_the_secrets(&demo, 4);
    assert_eq!(readable(&demo, 4), [""; 0]);
}
