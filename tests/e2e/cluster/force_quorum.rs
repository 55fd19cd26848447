//! Disaster recovery with `cluster force-quorum`: two of three nodes are lost permanently, and the runbook's commands
//! turn the third into a single-node cluster. A lost node that returns stops itself.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::{Demo, clock_offset, tandem};
use crate::support::eventually;
use crate::support::phone::Phone;
use serde_json::json;
use std::io::Write;
use std::process::{Command, Stdio};
use std::time::Duration;
use tandem_state::alerts::AlertKind;

const LONG: Duration = Duration::from_secs(20);

/// Runs `cluster force-quorum` on a node and types `answer` at the prompt. Returns the exit code and stderr.
pub(super) fn force_quorum(demo: &Demo, node: u8, lost: &[&str], answer: &str) -> (i32, String) {
    let config = demo.dir.join(format!("n{node}/tandem.toml"));
    let mut command = Command::new(tandem());
    command.args(["cluster", "force-quorum", "--config"]).arg(config);
    for name in lost {
        command.args(["--lost", name]);
    }
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("tandem starts");
    // The command may already have failed without reading stdin.
    let _ = writeln!(child.stdin.take().expect("stdin"), "{answer}");
    let output = child.wait_with_output().expect("tandem ends");
    (output.status.code().unwrap_or(-1), String::from_utf8_lossy(&output.stderr).into_owned())
}

#[test]
fn force_quorum_makes_the_survivor_a_single_node_cluster_and_keeps_lost_nodes_out() {
    let demo = Demo::start();
    let account = demo.account();
    let _phone = Phone::registered(&demo, &account, 3);
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();

    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert!(code == 1 && message.contains("in use by another process"), "n3 runs: {message}");
    demo.kill(3);
    // A call that is never replicated to n3.
    let (a, b) = (demo.account(), demo.account());
    let mut callee = Phone::registered(&demo, &b, 2);
    demo.await_registrations(1, &b, 1);
    Phone::new(&demo, &a, 1).try_call(&mut callee, Duration::from_secs(5)).expect("n1 and n2 are a quorum");
    eventually(LONG, "its CDR is at n1", || demo.cdrs(1, &a, &b.number).pop());
    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert!(code == 1 && message.contains("it is not lost"), "n1 and n2 run: {message}");
    demo.kill(1);
    demo.kill(2);
    let (code, message) = force_quorum(&demo, 3, &["n1"], &id);
    assert!(code == 1 && message.contains("n2 votes and was not named as lost"), "{message}");
    let (code, message) = force_quorum(&demo, 3, &["n1", "n2", "n9"], &id);
    assert!(code == 1 && message.contains("no voter is named n9"), "{message}");
    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], "yes");
    assert!(code == 1 && message.contains("nothing was changed"), "{message}");

    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert_eq!(code, 0, "{message}");
    assert!(message.contains("its log    ends at position"), "{message}");
    demo.restart(3);
    let status = eventually(LONG, "n3 is a single-node cluster", || {
        let status = demo.status(3)?;
        let nodes = status["nodes"].as_array()?;
        (status["quorum"] == true && nodes.len() == 1 && nodes[0]["state"] == "up").then_some(status)
    });
    assert_eq!((&status["generation"], status["leader"].as_str()), (&json!(2), Some("n3")), "{status}");
    let fork = status["fork"].as_str().expect("a fork ID").to_owned();
    let (code, out, error) = demo.cli(3, &["cluster", "status"]);
    assert!(code == 0 && out.contains(&format!("(generation 2, fork {fork})")), "{out}{error}");
    eventually(LONG, "n3 still has the registration", || {
        demo.items(3, "/v1/registrations")
            .iter()
            .any(|item| item["number"] == account.number.as_str())
            .then_some(())
    });
    let mut other = Phone::new(&demo, &demo.account(), 3);
    eventually(LONG, "n3 accepts registrations", || {
        let contact = other.contact();
        let answer = other.try_register(&contact, 600, Duration::from_millis(500))?;
        (answer.status() == Some(200)).then_some(())
    });

    assert!(demo.cdrs(3, &a, &b.number).is_empty(), "the call was not replicated to n3");
    let lost = demo.dir.join("n1/data").to_string_lossy().into_owned();
    let (code, out, error) = demo.cli(3, &["salvage", &lost]);
    assert_eq!((code, out.as_str()), (0, "1 CDRs brought over, 0 were known\n"), "{error}");
    let salvaged = demo.cdrs(3, &a, &b.number);
    assert_eq!(salvaged.len(), 1);
    assert_eq!(salvaged[0]["node"], "n1", "a lost node keeps its name");
    let (code, out, error) = demo.cli(3, &["salvage", &lost]);
    assert_eq!((code, out.as_str()), (0, "0 CDRs brought over, 1 were known\n"), "{error}");

    demo.restart(1);
    eventually(LONG, "the restarted n1 stops itself", || {
        let log = std::fs::read_to_string(demo.dir.join("n1/by-hand.log")).ok()?;
        let is_logged = log.contains("generation 2 of this cluster was forced without this node");
        (is_logged && demo.get(1, "/healthz").is_err()).then_some(())
    });
    let (code, _, error) = demo.cli(3, &["cluster", "hash"]);
    assert_eq!(code, 0, "{error}");
}

#[test]
fn an_old_majority_that_has_served_stays_out_for_good_and_is_alerted_until_it_is_salvaged() {
    let demo = Demo::start();
    demo.apply(&json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.60"}]}],
        "tenants": [{"name": "acme", "currency": "GBP", "account": {"balance": "50.00", "rate_deck": "retail"}}],
    }));
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();
    demo.kill_watchdogs(&[1, 2, 3]);
    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert_eq!(code, 0, "{message}");
    // With their clocks ahead, the salvaged payment is dated before its original.
    [1, 2].into_iter().for_each(|node| demo.restart_with_env(node, &clock_offset("+2h")));
    eventually(LONG, "the old majority has a quorum", || {
        (demo.get(1, "/readyz").ok()?.0 == 200).then_some(())
    });
    let (code, _, error) =
        demo.cli(1, &["account", "top-up", "acme", "7", "--reason", "at the old majority"]);
    assert_eq!(code, 0, "{error}");
    let (code, _, error) = demo.cli(1, &["token", "create", "--id", "only-there", "--role", "operator"]);
    assert_eq!(code, 0, "{error}");

    let old = [demo.pid(1), demo.pid(2)];
    demo.restart(3);
    old.into_iter().for_each(|pid| demo.await_exit(pid));
    await_raised(&demo, 3, AlertKind::LostNodeServed);
    demo.kill_watchdogs(&[3]);
    for node in [1, 2] {
        let config = demo.dir.join(format!("n{node}/tandem.toml"));
        let run = Command::new(tandem())
            .args(["node", "run", "--config"])
            .arg(config)
            .output()
            .expect("tandem runs");
        let error = String::from_utf8_lossy(&run.stderr);
        assert!(run.status.code() == Some(78) && error.contains("tandem salvage"), "{run:?}");
    }

    demo.restart(3);
    eventually(LONG, "n3 is back", || (demo.get(3, "/readyz").ok()?.0 == 200).then_some(()));
    await_raised(&demo, 3, AlertKind::LostNodeServed);
    let (code, _, error) = demo.cli(3, &["salvage", &demo.dir.join("n1/data").to_string_lossy()]);
    assert!(
        code == 0 && error.contains("1 payments brought over") && error.contains("only-there"),
        "{error}"
    );
    let (_, _, error) = demo.cli(3, &["salvage", &demo.dir.join("n1/data").to_string_lossy()]);
    assert!(error.contains("0 payments brought over"), "{error}");
    let (code, _, error) = demo.cli(3, &["salvage", "--accept-lost-writes", "n9"]);
    assert!(code == 1 && error.contains("no node that was declared lost"), "{error}");
    let (code, _, error) = demo.cli(3, &["salvage", "--accept-lost-writes", "n2"]);
    assert_eq!(code, 0, "{error}");
    await_cleared(&demo, 3, AlertKind::LostNodeServed);
}

#[test]
fn two_survivors_that_were_forced_apart_raise_an_alert_until_one_is_shut_down() {
    let demo = Demo::start();
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();
    demo.kill_watchdogs(&[1, 2, 3]);
    for (node, lost) in [(1, ["n2", "n3"]), (3, ["n1", "n2"])] {
        let (code, message) = force_quorum(&demo, node, &lost, &id);
        assert_eq!(code, 0, "{message}");
    }
    [1, 3].into_iter().for_each(|node| demo.restart(node));
    assert_eq!(await_raised(&demo, 1, AlertKind::ClusterForked)["subject"], "n1");
    assert_eq!(await_raised(&demo, 3, AlertKind::ClusterForked)["subject"], "n3");
    demo.kill_watchdogs(&[1]);
    await_cleared(&demo, 3, AlertKind::ClusterForked);
}

#[test]
fn a_chain_of_salvages_books_a_top_up_once_and_leaves_a_bank_transfer_to_staff() {
    let demo = Demo::start();
    demo.apply(&json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.60"}]}],
        "tenants": [{"name": "acme", "currency": "GBP", "account": {"balance": "50.00", "rate_deck": "retail"}}],
    }));
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();
    let serve = |node: u8| {
        demo.restart(node);
        eventually(LONG, "the node serves", || (demo.get(node, "/readyz").ok()?.0 == 200).then_some(()));
    };
    let salvage =
        |at: u8, of: u8| demo.cli(at, &["salvage", &demo.dir.join(format!("n{of}/data")).to_string_lossy()]);
    demo.kill_watchdogs(&[1, 2, 3]);
    for (node, lost) in [(1, ["n2", "n3"]), (2, ["n1", "n3"]), (3, ["n1", "n2"])] {
        let (code, message) = force_quorum(&demo, node, &lost, &id);
        assert_eq!(code, 0, "{message}");
    }

    serve(1);
    assert_eq!(demo.cli(1, &["account", "top-up", "acme", "7", "--reason", "bank transfer, typed"]).0, 0);
    let transfer = json!({"amount": "20.00", "reference": "May"}).to_string();
    let entered = demo.request(1, "POST", "/v1/tenants/acme/bank-transfers", &transfer).expect("a response");
    assert!(entered.0 < 300, "{entered:?}");
    demo.kill_watchdogs(&[1]);
    serve(2);
    let (code, out, _) = salvage(2, 1);
    assert!(code == 1 && out.contains("it is a bank transfer"), "{out}");
    demo.kill_watchdogs(&[2]);
    serve(3);
    for (of, booked) in [(2, "1 payments brought over"), (1, "0 payments brought over")] {
        let (_, _, error) = salvage(3, of);
        assert!(error.contains(booked), "{error}");
    }
    let (_, account) = demo.get(3, "/v1/tenants/acme/account").expect("a response");
    assert!(account.contains(r#""balance":"57.00""#), "{account}");
}

#[test]
fn a_backup_of_a_node_with_a_damaged_log_ends_before_the_damage() {
    let demo = Demo::start();
    let token =
        |id: &str| assert_eq!(demo.cli(1, &["token", "create", "--id", id, "--role", "operator"]).0, 0);
    let segment = demo.dir.join("n1/data/raft/00000000000000000000.seg");
    token("before");
    let intact = std::fs::read(&segment).expect("the log").len();
    ["after", "later", "last"].into_iter().for_each(token);
    demo.kill_watchdogs(&[1, 2, 3]);
    let mut bytes = std::fs::read(&segment).expect("the log");
    bytes[intact..intact + 64].fill(0);
    std::fs::write(&segment, &bytes).expect("the log");

    let run = |arguments: &[&str]| {
        let mut command = std::process::Command::new(crate::support::demo::tandem());
        let done =
            command.args(arguments).env("TANDEM_PASSPHRASE", "open sesame, please").output().expect("tandem");
        (done.status.success(), String::from_utf8_lossy(&done.stderr).into_owned())
    };
    let [file, config] =
        ["backup", "n1/tandem.toml"].map(|name| demo.dir.join(name).to_string_lossy().into_owned());
    let (is_done, error) = run(&["backup", &file, "--config", &config]);
    assert!(!is_done && error.contains("--skip-damaged"), "{error}");
    let (is_done, error) = run(&["backup", &file, "--config", &config, "--skip-damaged"]);
    assert!(is_done && error.contains("the changes after"), "{error}");
    assert_eq!(std::fs::read(&segment).expect("the log"), bytes);

    std::fs::rename(demo.dir.join("n1/data"), demo.dir.join("damaged")).expect("a move");
    let (is_done, error) = run(&["restore", &file, "--config", &config]);
    assert!(is_done, "{error}");
    demo.restart(1);
    let tokens = eventually(LONG, "the copy answers", || {
        demo.get(1, "/v1/tokens").ok().filter(|(status, _)| *status == 200)
    })
    .1;
    assert!(tokens.contains(r#""before""#) && !tokens.contains(r#""after""#), "{tokens}");
}

#[test]
fn a_salvage_brings_a_recording_and_a_lost_file_but_no_recording_that_was_deleted() {
    use crate::calls::recordings::{enable_recording, recorded, talk};
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    enable_recording(&demo, &a, &json!({}));
    let (ann, _bob) = talk(&demo, &a, &b, (1, 2));
    let end_call = || {
        eventually(LONG, "the call", || {
            demo.items(1, "/v1/calls").pop().filter(|call| call["state"] == "answered")
        });
        std::thread::sleep(std::time::Duration::from_secs(2));
        ann.hang_up();
        eventually(LONG, "its end", || demo.items(1, "/v1/calls").is_empty().then_some(()));
    };
    end_call();
    ann.dial(&b);
    end_call();
    let shared = recorded(&demo, 3, 2);
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();
    demo.kill_watchdogs(&[3]);
    eventually(LONG, "n3 is down", || demo.member(1, 3).filter(|member| member["state"] == "down"));
    ann.dial(&b);
    end_call();
    let all = recorded(&demo, 1, 3);
    demo.kill_watchdogs(&[1, 2]);

    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert_eq!(code, 0, "{message}");
    std::fs::remove_dir_all(demo.dir.join("n3/data/files")).expect("the files");
    demo.restart(3);
    eventually(LONG, "n3 serves", || (demo.get(3, "/readyz").ok()?.0 == 200).then_some(()));
    let deleted = &shared[0].0["id"];
    let path = format!("/v1/tenants/acme/recordings/{}", deleted.as_str().expect("an id"));
    assert_eq!(demo.request(3, "DELETE", &path, "").expect("a response").0, 204);
    // As a witness, n2 would have the rows without their files.
    std::fs::remove_dir_all(demo.dir.join("n2/data/files")).expect("the files");
    let (code, _, error) = demo.cli(3, &["salvage", &demo.dir.join("n2/data").to_string_lossy()]);
    assert!(
        code == 1
            && error.contains("1 recordings and messages brought over")
            && error.contains("lacks the files of 2"),
        "{error}"
    );
    for added in ["0 recordings and messages brought over", "and 0 files"] {
        let (_, out, error) = demo.cli(3, &["salvage", &demo.dir.join("n1/data").to_string_lossy()]);
        assert!(error.contains(added), "{out}{error}");
    }
    let ids = |found: Vec<(serde_json::Value, _)>| {
        Vec::from_iter(found.into_iter().map(|(one, _)| one["id"].clone()))
    };
    let mut expected = ids(all);
    expected.retain(|id| id != deleted);
    assert_eq!(ids(recorded(&demo, 3, 2)), expected);
}

#[test]
fn the_removal_of_a_node_with_the_only_copy_of_a_file_is_alerted_until_it_is_salvaged() {
    use crate::calls::recordings::{enable_recording, recorded, talk};
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    enable_recording(&demo, &a, &json!({}));
    let (ann, _bob) = talk(&demo, &a, &b, (1, 2));
    std::thread::sleep(std::time::Duration::from_secs(2));
    ann.hang_up();
    recorded(&demo, 1, 1);
    demo.kill_watchdogs(&[1, 2, 3]);
    for node in [2, 3] {
        std::fs::remove_dir_all(demo.dir.join(format!("n{node}/data/files"))).expect("the files");
        demo.restart(node);
    }
    let error = eventually(LONG, "the removal", || {
        let (code, _, error) = demo.cli(2, &["cluster", "remove", "n1"]);
        (code == 0).then_some(error)
    });
    assert!(error.contains("such as recording") && error.contains("tandem salvage"), "{error}");
    await_raised(&demo, 2, AlertKind::DataDamaged);
    let (_, _, error) = demo.cli(2, &["salvage", &demo.dir.join("n1/data").to_string_lossy()]);
    assert!(error.contains("and 1 files"), "{error}");
    recorded(&demo, 3, 1);
    await_cleared(&demo, 2, AlertKind::DataDamaged);
}

#[test]
fn the_first_node_founds_no_second_cluster_when_its_log_is_cut_off() {
    let demo = Demo::start();
    let (data, config) = (demo.dir.join("n1/data"), demo.dir.join("n1/tandem.toml"));
    std::thread::sleep(std::time::Duration::from_secs(1));
    demo.kill_watchdogs(&[1]);
    for bytes in [1_000, 0] {
        let segment = std::fs::File::options().write(true).open(data.join("raft/00000000000000000000.seg"));
        segment.and_then(|file| file.set_len(bytes)).expect("the log");
        let mut node = std::process::Command::new("timeout");
        let run = node
            .arg("20")
            .arg(crate::support::demo::tandem())
            .args(["node", "run", "--config"])
            .arg(&config)
            .output();
        let error = String::from_utf8_lossy(&run.expect("tandem runs").stderr).into_owned();
        assert!(error.contains("lacks the entries after"), "{bytes}: {error}");
    }
}

#[test]
fn a_salvage_brings_a_recording_that_has_entered_a_bundle() {
    use crate::calls::recordings::{enable_recording, recorded, talk};
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    enable_recording(&demo, &a, &json!({}));
    let id = demo.json(3, &["cluster", "status"])["cluster_id"].as_str().expect("an id").to_owned();
    let (ann, _bob) = talk(&demo, &a, &b, (1, 2));
    demo.kill_watchdogs(&[3]);
    std::thread::sleep(std::time::Duration::from_secs(3));
    ann.hang_up();
    let recording = recorded(&demo, 1, 1).remove(0).0["id"].as_str().expect("an id").to_owned();
    let audio_path = format!("/v1/tenants/acme/recordings/{recording}/sound");
    let audio = demo.download(1, &audio_path);
    demo.set_clocks_ahead(&[1, 2], std::time::Duration::from_secs(91 * 86_400));
    let bundles = || std::fs::read_dir(demo.dir.join("n1/data/files/bundles")).map_or(0, Iterator::count);
    eventually(2 * LONG, "the recording is in a bundle", || (bundles() > 0).then_some(()));
    demo.kill_watchdogs(&[1, 2]);

    let (code, message) = force_quorum(&demo, 3, &["n1", "n2"], &id);
    assert_eq!(code, 0, "{message}");
    // The survivor would finish the recording's first seconds by itself.
    std::fs::remove_dir_all(demo.dir.join("n3/data/recordings")).expect("the spool");
    demo.restart(3);
    eventually(LONG, "n3 serves", || (demo.get(3, "/readyz").ok()?.0 == 200).then_some(()));
    eventually(2 * LONG, "the survivor's own CDR of the call", || demo.items(3, "/v1/cdrs").pop());
    let (_, out, error) = demo.cli(3, &["salvage", &demo.dir.join("n1/data").to_string_lossy()]);
    assert!(error.contains("1 recordings and messages brought over, and 1 files"), "{out}{error}");
    // The survivor still had the call, and may have recorded a part of its own before the phones ended it.
    assert!(demo.download(3, &audio_path) == audio, "the salvaged recording has other audio");
}
