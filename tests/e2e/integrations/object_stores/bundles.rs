//! Older recordings and messages are in bundles, on the nodes or in a bucket. A user sees no difference.

use std::time::Duration;

use serde_json::{Value, json};

use super::personal_data::{erase, latest_erasure};
use super::seaweedfs::SeaweedFs;
use super::tenant_archive::tandem;
use super::{
    MESSAGES, Message, PASSPHRASE, STORE, add_mailbox, await_store, call, downloaded_hash, restore, send,
};
use crate::calls::recordings::{enable_recording, talk};
use crate::calls::voicemail::await_mwi;
use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::speech::{SpeechServer, hang_up_after};
use crate::support::{SOON, eventually};

const RECORDINGS: &str = "/v1/tenants/acme/recordings";

/// A recording as the API lists it, and the hash of its audio.
type Seen = (Value, String);

fn path_of((one, _): &Seen) -> String {
    format!("{RECORDINGS}/{}", one["id"].as_str().unwrap())
}

fn recordings(demo: &Demo, node: u8) -> Vec<Seen> {
    let list = call(demo, node, "GET", &format!("{RECORDINGS}?consistent=true"), &Value::Null);
    let with_hash = |one: &Value| {
        let seen = (one.clone(), String::new());
        (one.clone(), downloaded_hash(demo, node, &path_of(&seen)))
    };
    list["items"].as_array().unwrap().iter().map(with_hash).collect()
}

/// Records one call to each of three extensions, and lets 100 days pass. Returns the callees too.
fn old_recordings(demo: &Demo) -> (Vec<Seen>, [Account; 3]) {
    let callees = [(); 3].map(|()| demo.account());
    for (nth, callee) in callees.iter().enumerate() {
        let caller = demo.account();
        enable_recording(demo, &caller, &json!({}));
        let (ann, _bob) = talk(demo, &caller, callee, (1, 2));
        // The lengths differ, or equal recordings would share one file.
        hang_up_after(&ann, 4.0 + 2.0 * nth as f64);
        eventually(SOON * 3, "the recording", || (demo.items(1, RECORDINGS).len() == nth + 1).then_some(()));
    }
    let seen = recordings(demo, 1);
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(100 * 86_400));
    (seen, callees)
}

#[track_caller]
fn await_folders(demo: &Demo, nodes: &[u8], files: usize) {
    let count = |node: &u8| {
        let mut left = vec![demo.dir.join(format!("n{node}/data/files/bundles"))];
        let mut found = 0;
        while let Some(path) = left.pop() {
            found += usize::from(path.file_name().unwrap().len() == 64);
            left.extend(std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path()));
        }
        found
    };
    eventually(SOON * 9, &format!("{files} files in bundles"), || {
        nodes.iter().all(|node| count(node) == files).then_some(())
    });
}

#[track_caller]
fn await_erasure(demo: &Demo, person: &Account) {
    erase(demo, "acme", &person.number);
    eventually(SOON * 18, "the erasure", || latest_erasure(demo).filter(|one| one["completed"].is_string()));
}

#[test]
fn bundled_recordings_are_played_transcribed_erased_deleted_and_expired() {
    let (demo, speech) = (Demo::start(), SpeechServer::with_tones("bundle-speech"));
    let (seen, callees) = old_recordings(&demo);
    await_folders(&demo, &[1, 2, 3], 3);
    assert_eq!(recordings(&demo, 3), seen);
    assert_eq!(demo.items(2, &format!("{RECORDINGS}?sort=-start&limit=1")).first(), Some(&seen[2].0));
    let history = format!("/v1/tenants/acme/interactions/{}", seen[1].0["interaction"].as_str().unwrap());
    assert_eq!(call(&demo, 2, "GET", &history, &Value::Null)["recordings"], json!([seen[1].0]));
    assert_eq!(demo.json(1, &["erase", "--tenant", "acme", "--number", &callees[1].number])["recordings"], 1);

    let service = speech.resource("2s", "1s");
    demo.apply(&json!({"speech_services": [service], "tenants": [{"name": "acme", "speech": {"service": service["name"]}}]}));
    demo.await_applied();
    let transcript = format!("{}/transcript", path_of(&seen[0]));
    assert_eq!(call(&demo, 2, "POST", &transcript, &Value::Null)["status"], "pending");
    await_folders(&demo, &[1, 2, 3], 4);
    assert!(!call(&demo, 3, "GET", &transcript, &Value::Null)["turns"].as_array().unwrap().is_empty());

    await_erasure(&demo, &callees[1]);
    await_folders(&demo, &[1, 2, 3], 3);
    assert!((1..=3).all(|node| !demo.dir.join(format!("n{node}/data/files/{}", seen[1].1)).exists()));
    assert_eq!(send(&demo, 1, "GET", &path_of(&seen[1]), &Value::Null).0, 404);

    let leader = demo.leader(1).unwrap();
    let left = Vec::from_iter((1..=3).filter(|node| *node != leader));
    demo.kill(leader);
    eventually(SOON * 3, "the deletion", || {
        matches!(send(&demo, left[0], "DELETE", &path_of(&seen[2]), &Value::Null).0, 204 | 404).then_some(())
    });
    assert_eq!(
        Vec::from_iter(recordings(&demo, left[1]).into_iter().map(|(_, hash)| hash)),
        [seen[0].1.clone()]
    );
    let audit = demo.items(left[0], "/v1/audit?q=remove+recording");
    assert_eq!(audit.len(), 1, "{audit:?}");
    call(
        &demo,
        left[0],
        "POST",
        "/v1/config",
        &json!({"tenants": [{"name": "acme", "recording": {"keep": "30d"}}]}),
    );
    await_folders(&demo, &left, 0);
    assert_eq!(recordings(&demo, left[0]), []);
}

#[test]
fn bundled_recordings_move_to_a_bucket_and_back_and_travel_with_their_tenant() {
    let demo = Demo::start();
    let (s3, (seen, callees)) = (SeaweedFs::start(demo.host()), old_recordings(&demo));
    await_folders(&demo, &[1, 2, 3], 3);
    let [backup, live, of_backup] =
        ["backup", "live", "of-backup"].map(|name| demo.dir.join(name).display().to_string());
    tandem(&demo, &["backup", &backup]);
    assert!(
        tandem(&demo, &["tenant", "export", "acme", &of_backup, "--from-backup", &backup])
            .contains("files: 3")
    );
    let await_objects = |count: usize| {
        eventually(SOON * 9, &format!("{count} objects in bundles"), || {
            (s3.names("bundles").len() == count && s3.names("files").is_empty()).then_some(())
        });
        await_store(&demo, 1, "the count", |store| store["stored_files"] == count);
    };

    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    await_objects(3);
    await_folders(&demo, &[1, 2, 3], 0);
    assert_eq!(recordings(&demo, 2), seen);
    assert_eq!(send(&demo, 1, "DELETE", STORE, &Value::Null).0, 422, "the store holds files");
    await_erasure(&demo, &callees[0]);
    assert_eq!(s3.names("bundles").len(), 2);
    assert!(tandem(&demo, &["tenant", "export", "acme", &live]).contains("files: 2"));

    call(&demo, 1, "PUT", STORE, &s3.store(json!({"files": "return"})));
    await_objects(0);
    await_folders(&demo, &[1, 2, 3], 2);
    assert_eq!(recordings(&demo, 3), seen[1..]);

    // The deleted tenant's bundle is still there, and must not list its recordings a second time.
    call(&demo, 1, "DELETE", "/v1/tenants/acme", &Value::Null);
    tandem(&demo, &["tenant", "import", &live]);
    assert_eq!(recordings(&demo, 1), seen[1..]);
    tandem(&demo, &["tenant", "import", &of_backup, "--replace"]);
    await_folders(&demo, &[1, 2, 3], 3);
    assert_eq!(recordings(&demo, 1), seen);
}

#[test]
fn bundled_voicemail_keeps_its_mwi_and_is_heard_forwarded_and_deleted_and_returns_with_its_mailbox() {
    let demo = Demo::start();
    let (desk, colleague) = (add_mailbox(&demo), demo.account());
    let [first, second] = [500.0, 1_300.0].map(|hertz| Message::leave(&demo, hertz));
    let listed =
        || call(&demo, 2, "GET", &format!("{MESSAGES}?consistent=true"), &Value::Null)["items"].clone();
    let before = listed();
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(100 * 86_400));
    await_folders(&demo, &[1, 2, 3], 2);
    let unread = format!("{MESSAGES}?filter=readers:{},heard:false&limit=1", desk.number);
    assert_eq!(
        (listed(), &call(&demo, 3, "GET", &unread, &Value::Null)["total"]),
        (before.clone(), &json!(2))
    );

    for path in ["numbers/600", "flows/box"] {
        call(&demo, 1, "DELETE", &format!("/v1/tenants/acme/{path}"), &Value::Null);
    }
    call(&demo, 1, "DELETE", &format!("/v1/tenants/acme/extensions/{}", desk.number), &Value::Null);
    let entry = call(&demo, 1, "GET", "/v1/trash?consistent=true", &Value::Null)["items"][0].clone();
    assert_eq!((&entry["audio_files"], listed()), (&json!(2), json!([])));
    call(&demo, 1, "POST", &format!("/v1/trash/{}/restore", entry["id"]), &Value::Null);
    assert_eq!(listed(), before);
    demo.await_applied();
    let mut desk_phone = Phone::registered(&demo, &desk, 2);
    await_mwi(&mut desk_phone, "yes", "2/0");
    assert_eq!(call(&demo, 3, "PUT", &second.path, &json!({"heard": true}))["heard"], true);
    await_mwi(&mut desk_phone, "yes", "1/1");

    let copy = call(&demo, 2, "POST", &format!("{}/forward", first.path), &json!({"to": colleague.number}));
    await_folders(&demo, &[1, 2, 3], 3);
    let owner = Baresip::start(&desk, demo.host(), demo.sip(3), 900.0);
    demo.await_registrations(3, &desk, 2);
    owner.command("dial", &format!("sip:*97@{}", desk.domain));
    eventually(SOON * 3, "the message plays", || {
        let heard = owner.received_audio().filter(|heard| heard.last_second().energy_share(500.0) > 0.8)?;
        (heard.samples.len() > 4 * heard.rate as usize).then_some(())
    });
    owner.command("sndcode", "3");
    await_mwi(&mut desk_phone, "no", "0/1");
    assert_eq!(send(&demo, 3, "GET", &format!("{}?consistent=true", first.path), &Value::Null).0, 404);
    assert_eq!(
        downloaded_hash(&demo, 1, &format!("{MESSAGES}/{}", copy["id"].as_str().unwrap())),
        first.hash
    );

    demo.apply(&json!({"retention": [{"name": "voicemail", "keep": "30d"}]}));
    await_folders(&demo, &[1, 2, 3], 0);
    assert_eq!(listed(), json!([]));
}

#[test]
fn a_backup_finds_the_audio_that_was_bundled_in_its_bucket_afterwards() {
    let demo = Demo::start();
    let s3 = SeaweedFs::start(demo.host());
    add_mailbox(&demo);
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    let message = Message::leave(&demo, 500.0);
    message.await_move(&demo);
    let [backup, archive] = ["backup", "archive"].map(|name| demo.dir.join(name).display().to_string());
    tandem(&demo, &["backup", &backup]);
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(100 * 86_400));
    eventually(SOON * 9, "the bundle", || {
        (s3.names("bundles").len() == 1 && s3.names("files").is_empty()).then_some(())
    });
    message.assert_download(&demo, 2);
    assert!(
        tandem(&demo, &["tenant", "export", "acme", &archive, "--from-backup", &backup]).contains("files: 1")
    );
}

#[test]
fn a_restored_cluster_keeps_the_audio_that_entered_one_of_its_bundles_after_the_backup() {
    let demo = Demo::start();
    let (s3, _) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    let await_objects = |in_bundles: usize, others: usize| {
        eventually(SOON * 9, &format!("{in_bundles} objects in bundles, and {others} others"), || {
            ((s3.names("bundles").len(), s3.names("files").len()) == (in_bundles, others)).then_some(())
        });
    };
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    let first = Message::leave(&demo, 500.0);
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(100 * 86_400));
    await_objects(1, 0);
    let second = Message::leave(&demo, 1_300.0);
    await_store(&demo, 1, "the move", |store| store["stored_files"] == 2);
    second.await_disks(&demo, &[1, 2, 3], false);
    let with_backups = json!({"backup_interval": "1d", "backup_passphrase": PASSPHRASE});
    call(&demo, 1, "PUT", STORE, &s3.store(with_backups));
    await_store(&demo, 1, "the backup", |store| store["backups"][0].is_object());
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(200 * 86_400));
    await_objects(2, 0);

    let restored = restore(&demo, &s3);
    // The original still runs, so the copy would leave the bucket alone.
    call(&restored, 1, "POST", "/v1/cluster/drill/end", &Value::Null);
    call(&restored, 1, "PUT", STORE, &s3.store(json!({})));
    super::trash::purge(&restored, &first.path);
    await_objects(0, 1);
    second.assert_download(&restored, 1);
}
