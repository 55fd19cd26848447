//! Audio and backups in SeaweedFS, across an outage of the bucket and the loss of the leader.

mod bundles;
mod history;
mod personal_data;
mod seaweedfs;
mod tenant_archive;
mod trash;

use std::path::Path;

use serde_json::{Value, json};
use tandem_state::alerts::AlertKind;

use self::seaweedfs::SeaweedFs;
use crate::support::alerts::{await_cleared, await_raised};
use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo, EnvVars};
use crate::support::mails::MailServer;
use crate::support::speech::{SpeechServer, await_mail_text, await_transcript, hang_up_after};
use crate::support::{SOON, eventually, scratch, subnet, tone};

const STORE: &str = "/v1/object-stores/s3";
const MESSAGES: &str = "/v1/tenants/acme/messages";
const PASSPHRASE: &str = "open sesame, please";

fn send(demo: &Demo, node: u8, method: &str, path: &str, body: &Value) -> (u16, String) {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    demo.request(node, method, path, &body).expect("the node answers")
}

#[track_caller]
fn call(demo: &Demo, node: u8, method: &str, path: &str, body: &Value) -> Value {
    let (status, text) = send(demo, node, method, path, body);
    assert!(status < 300, "{path}: {status} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

#[track_caller]
fn await_store(demo: &Demo, node: u8, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
    eventually(SOON * 9, what, || serde_json::from_str(&demo.get(node, STORE).ok()?.1).ok().filter(&holds))
}

fn phone(demo: &Demo, account: &Account, node: u8, hertz: f64) -> Baresip {
    let phone = Baresip::start(account, demo.host(), demo.sip(node), hertz);
    demo.await_registrations(node, account, 1);
    phone
}

fn voicemail_steps(desk: &Account) -> Value {
    json!({"start": {"voicemail": {"of": desk.number, "greeting": "beep"}}})
}

fn add_mailbox(demo: &Demo) -> Account {
    let desk = demo.account();
    demo.apply(&json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "box"}}],
        "flows": [{"name": "box", "start": "start", "steps": voicemail_steps(&desk)}]}]}));
    demo.await_applied();
    desk
}

#[track_caller]
fn downloaded_hash(demo: &Demo, node: u8, message: &str) -> String {
    let bytes = demo.download(node, &format!("{message}/sound"));
    let hash = ring::digest::digest(&ring::digest::SHA256, &bytes);
    hash.as_ref().iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

/// A voicemail message, by its path in the API and its file's hash.
struct Message {
    path: String,
    hash: String,
}

impl Message {
    fn leave(demo: &Demo, hertz: f64) -> Message {
        let account = demo.account();
        let caller = phone(demo, &account, 1, hertz);
        caller.command("dial", &format!("sip:600@{}", account.domain));
        hang_up_after(&caller, 7.0);
        let message = eventually(SOON * 3, "the message", || {
            demo.items(1, MESSAGES).into_iter().find(|one| one["from"] == account.number.as_str())
        });
        demo.await_applied();
        let path = format!("{MESSAGES}/{}", message["id"].as_str().unwrap());
        Message { hash: downloaded_hash(demo, 1, &path), path }
    }

    fn is_on_disk(&self, demo: &Demo, node: u8) -> bool {
        demo.dir.join(format!("n{node}/data/files/{}", self.hash)).exists()
    }

    #[track_caller]
    fn await_disks(&self, demo: &Demo, nodes: &[u8], is_wanted: bool) {
        eventually(SOON * 9, &format!("the file is on the disks: {is_wanted}"), || {
            nodes.iter().all(|node| self.is_on_disk(demo, *node) == is_wanted).then_some(())
        });
    }

    #[track_caller]
    fn await_move(&self, demo: &Demo) {
        await_store(demo, 1, "the move", |store| store["stored_files"] == 1);
        self.await_disks(demo, &[1, 2, 3], false);
    }

    #[track_caller]
    fn assert_download(&self, demo: &Demo, node: u8) {
        assert_eq!(downloaded_hash(demo, node, &self.path), self.hash);
    }
}

#[test]
fn a_moved_voicemail_is_played_mailed_and_transcribed_and_its_object_goes_with_it() {
    let demo = Demo::start();
    let (s3, speech) = (SeaweedFs::start(demo.host()), SpeechServer::with_tones("s3-speech"));
    let (desk, mails) = (demo.account(), MailServer::start("s3-mails"));
    speech.serve(&demo, (&desk, &mails), &voicemail_steps(&desk));
    for (settings, error) in [
        (
            json!({"secret_access_key": "wrong"}),
            json!("cannot list the bucket: the secret access key is wrong"),
        ),
        (
            json!({"url": s3.url.replace("http:", "https:")}),
            json!("cannot list the bucket: the server does not use TLS on this port"),
        ),
        (json!({"files": "keep"}), Value::Null),
    ] {
        call(&demo, 2, "PUT", STORE, &s3.store(settings));
        assert_eq!(call(&demo, 2, "POST", &format!("{STORE}/test"), &json!({}))["error"], error);
    }
    assert!(!send(&demo, 2, "GET", STORE, &Value::Null).1.contains("tandem-secret"));

    // The mail waits for the transcript, so both read the audio after it has left the nodes.
    speech.set_fault("garbage", true);
    let message = Message::leave(&demo, 500.0);
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    message.await_move(&demo);
    speech.set_fault("garbage", false);
    assert_eq!(await_transcript(&demo, 3, "messages", "done")["transcript"]["text"], "A tone of 500 hertz.");
    assert!(
        await_mail_text(&mails).contains("500 hertz") && mails.mails()[0].contains("UklGR"),
        "text and WAV file"
    );
    for (method, body) in [("DELETE", Value::Null), ("PUT", s3.store(json!({"prefix": "elsewhere"})))] {
        let (status, text) = send(&demo, 1, method, STORE, &body);
        assert!(status / 100 == 4 && text.contains("holds files"), "{status} {text}");
    }

    let follower = demo.leader(1).expect("a leader") % 3 + 1;
    let owner = phone(&demo, &desk, follower, 900.0);
    owner.command("dial", &format!("sip:*97@{}", desk.domain));
    eventually(SOON * 3, "the message plays", || {
        owner.received_audio().filter(|heard| heard.last_second().energy_share(500.0) > 0.8)
    });
    owner.hang_up();
    message.assert_download(&demo, follower);
    assert!((1..=3).all(|node| !message.is_on_disk(&demo, node)));
    assert_eq!(demo.cli(1, &["cluster", "hash"]).0, 0);

    trash::purge(&demo, &message.path);
    await_store(&demo, 1, "the deletion", |store| {
        store["stored_files"] == 0 && store["last_error"].is_null()
    });
    assert_eq!(s3.names("files"), [""; 0]);
}

#[test]
fn an_outage_delays_only_the_move_and_the_next_leader_finishes_it_and_brings_files_back() {
    let demo = Demo::start();
    let (s3, desk) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    let first = Message::leave(&demo, 500.0);
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    first.await_move(&demo);

    assert!(s3.signal("-STOP"));
    let owner = phone(&demo, &desk, 2, 900.0);
    owner.command("dial", &format!("sip:*97@{}", desk.domain));
    let second = Message::leave(&demo, 700.0);
    await_store(&demo, 3, "the error", |store| store["last_error"] == "the request timed out");
    let end = tone::prompt("mailbox-end");
    eventually(SOON * 6, "the mailbox goes on", || {
        owner.received_audio().filter(|heard| heard.similarity_to(&end) > 0.8)
    });
    assert_eq!(call(&demo, 2, "GET", &first.path, &Value::Null)["heard"], false);
    second.await_disks(&demo, &[1, 2, 3], true);
    second.assert_download(&demo, 3);
    trash::purge(&demo, &first.path);

    let leader = demo.leader(1).expect("a leader");
    let others = [leader % 3 + 1, (leader + 1) % 3 + 1];
    demo.kill(leader);
    assert!(s3.signal("-CONT"));
    second.await_disks(&demo, &others, false);
    await_store(&demo, others[0], "one file", |store| {
        store["stored_files"] == 1 && store["last_error"].is_null()
    });
    eventually(SOON * 6, "only the second object is left", || {
        matches!(&s3.names("files")[..], [only] if only.starts_with(&second.hash)).then_some(())
    });
    second.assert_download(&demo, others[1]);

    call(&demo, others[0], "PUT", STORE, &s3.store(json!({"files": "return"})));
    await_store(&demo, others[0], "the return", |store| store["stored_files"] == 0);
    second.await_disks(&demo, &others, true);
    assert_eq!(s3.names("files"), [""; 0]);
    call(&demo, others[0], "DELETE", STORE, &Value::Null);
    second.assert_download(&demo, others[1]);
}

#[test]
fn a_moved_file_that_has_left_its_bucket_is_alerted_until_it_is_deleted() {
    let demo = Demo::start();
    let (s3, _) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    let message = Message::leave(&demo, 500.0);
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    message.await_move(&demo);
    s3.request("DELETE", &format!("/live/files/{}", s3.names("files")[0]), "")
        .expect("the object is deleted");
    assert_eq!(await_raised(&demo, 2, AlertKind::DataDamaged)["subject"], "s3");
    call(&demo, 1, "PUT", STORE, &s3.store(json!({"read_only": true})));
    eventually(std::time::Duration::from_secs(60), "the alert stays, as a warning", || {
        (await_raised(&demo, 2, AlertKind::DataDamaged)["severity"] == "warning").then_some(())
    });
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    trash::purge(&demo, &message.path);
    await_cleared(&demo, 2, AlertKind::DataDamaged);
}

/// Stores prompts that each fill a piece of a backup.
fn store_large_files(demo: &Demo, node: u8) {
    for (name, hertz) in [("a", 400.0), ("b", 800.0)] {
        let file = demo.dir.join("large.wav");
        tone::write_with_format(&file, hertz, 540, (16_000, 1));
        let (code, _, error) =
            demo.cli(node, &["objects", "put", "--tenant", "acme", name, file.to_str().unwrap()]);
        assert_eq!(code, 0, "{error}");
    }
}

/// Restores the newest backup as a cluster of one node.
fn restore(demo: &Demo, s3: &SeaweedFs) -> Demo {
    let net = subnet();
    let dir = scratch(&format!("s3-restored-{net}"));
    let config = std::fs::read_to_string(demo.dir.join("n1/tandem.toml")).unwrap();
    let path = dir.join("n1/tandem.toml");
    std::fs::create_dir_all(dir.join("n1")).unwrap();
    std::fs::write(&path, config.replace(&format!("127.0.{}.", demo.net), &format!("127.0.{net}."))).unwrap();
    let run = |address: &str, config: &Path| {
        let key = ["AWS_ACCESS_KEY_ID=tandem", "AWS_SECRET_ACCESS_KEY=tandem-secret"].map(str::to_owned);
        let settings = [&key[..], &[format!("TANDEM_PASSPHRASE={PASSPHRASE}")]].concat();
        demo.cli_with_env(
            &settings,
            &["restore", address, "--s3-url", &s3.url, "--config", config.to_str().unwrap()],
        )
    };
    let (code, _, error) = run("s3://audio/live/backups/other.tandem", &path);
    assert!(code == 1 && error.contains("the newest one is"), "{error}");
    let (code, _, error) = run("s3://audio/live", &path);
    assert!(code == 0 && error.contains("object store s3 is read-only"), "{error}");
    Demo::start_single(net, dir, demo.token(), &EnvVars::new())
}

#[test]
fn scheduled_backups_are_pruned_raise_an_alert_when_late_and_restore_from_the_bucket() {
    let demo = Demo::start();
    let (s3, _) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    let with_interval = |interval: &str| {
        s3.store(json!({"backup_interval": interval, "backup_keep": 2, "backup_passphrase": PASSPHRASE}))
    };
    let message = Message::leave(&demo, 500.0);
    call(&demo, 1, "PUT", STORE, &with_interval("1d"));
    let first = await_store(&demo, 1, "the first backup", |store| store["backups"][0].is_object());
    message.await_move(&demo);
    assert_eq!(s3.names("backups"), [first["backups"][0]["name"].as_str().unwrap()], "one node makes it");

    assert!(s3.signal("-STOP"));
    call(&demo, 1, "PUT", STORE, &with_interval("1s"));
    await_raised(&demo, 2, AlertKind::BackupTooOld);
    let (level, what) = demo.doctor_finding(1, 1, "backup to s3").expect("a finding");
    assert!(level == "warning" && what.contains("overdue"), "{what}");
    eventually(SOON, "the metrics", || {
        let [age, max] = ["age", "max_age"]
            .map(|name| demo.metric(3, &format!(r#"tandem_backup_{name}_seconds{{store="s3"}}"#)));
        (age? > max?).then_some(())
    });
    call(&demo, 1, "PUT", STORE, &with_interval("1d"));

    let leader = demo.leader(1).expect("a leader");
    let other = leader % 3 + 1;
    call(&demo, other, "POST", &format!("{STORE}/backup"), &json!({}));
    demo.kill(leader);
    assert!(s3.signal("-CONT"));
    await_store(&demo, other, "the next leader's backup", |store| store["backup_due"] == false);
    store_large_files(&demo, other);
    call(&demo, other, "POST", &format!("{STORE}/backup"), &json!({}));
    let last = await_store(&demo, other, "the third backup", |store| store["backup_due"] == false);
    let kept = [1, 0].map(|nth| last["backups"][nth]["name"].as_str().unwrap());
    eventually(SOON * 3, "the first backup is deleted", || (s3.names("backups") == kept).then_some(()));
    assert!(last["backups"][0]["bytes"].as_u64() > Some(32 << 20), "{last}");
    await_cleared(&demo, other, AlertKind::BackupTooOld);

    // The next backup reuses the prompts' pieces, and pruning keeps them.
    let back_up = || {
        call(&demo, other, "POST", &format!("{STORE}/backup"), &json!({}));
        await_store(&demo, other, "a backup", |store| store["backup_due"] == false);
    };
    let pieces = s3.names("backup-pieces");
    back_up();
    back_up();
    assert_eq!((pieces.len(), s3.names("backup-pieces")), (2, pieces.clone()));

    // The next leader finds a damaged piece, and replaces it. The alert stays while a kept backup needs it.
    demo.restart(leader);
    s3.request("PUT", &format!("/live/backup-pieces/{}", pieces[0]), "damaged")
        .expect("the piece is replaced");
    let before = demo.leader(other).expect("a leader");
    demo.kill(before);
    demo.restart(before);
    await_raised(&demo, other, AlertKind::JobFailing);
    assert!(demo.get(other, "/v1/alerts").expect("the alerts").1.contains(&pieces[0]));
    await_store(&demo, other, "the replacement", |store| store["backup_due"] == false);
    back_up();
    await_cleared(&demo, other, AlertKind::JobFailing);
    eventually(SOON * 3, "the damaged piece is deleted", || {
        Some(s3.names("backup-pieces")).filter(|left| left.len() == 2 && !left.contains(&pieces[0]))
    });

    let restored = restore(&demo, &s3);
    assert_eq!(call(&restored, 1, "GET", STORE, &Value::Null)["read_only"], true);
    assert!(!message.is_on_disk(&restored, 1));
    message.assert_download(&restored, 1);
    let prompt = "/v1/tenants/acme/objects/b";
    assert!(restored.download(1, prompt) == demo.download(other, prompt));

    s3.request("PUT", &format!("/live/files/{}", s3.names("files")[0]), "damaged")
        .expect("the object is replaced");
    assert_eq!(send(&demo, other, "GET", &format!("{}/sound", message.path), &Value::Null).0, 503);
    await_store(&demo, other, "the error", |store| {
        store["last_error"].to_string().contains("does not match its hash")
    });
}
