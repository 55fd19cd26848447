//! The erasure of SMS, and of a fax and a voicemail message that are in a bucket.

use std::process::Command;

use serde_json::{Value, json};

use super::seaweedfs::SeaweedFs;
use super::{MESSAGES, Message, STORE, add_mailbox, await_store, call};
use crate::support::demo::Demo;
use crate::support::disk_search::files_with;
use crate::support::{SOON, eventually};

/// A DID of `globex`, which is the person for `acme`.
const DANA: &str = "+442079460321";
const OFFICE: &str = "+442075866690";
const TEXT: &str = "my private remark";

fn send_sms_and_fax(demo: &Demo, mailbox: &str) {
    demo.apply(&json!({"tenants": [
        {"name": "acme", "numbers": [{"number": OFFICE, "to": {"flow": "fax"}, "sms": {}}],
            "flows": [{"name": "fax", "start": "take", "steps": {"take": {"fax": {"of": mailbox}}}}]},
        {"name": "globex", "numbers": [{"number": DANA, "to": {"extension": "101"}, "sms": {}}]}]}));
    demo.await_applied();
    call(demo, 1, "POST", "/v1/tenants/globex/sms", &json!({"from": DANA, "to": OFFICE, "text": TEXT}));
    let letter = include_str!("../../../data/letter.pdf");
    assert_eq!(demo.request(1, "PUT", "/v1/tenants/globex/objects/letter", letter).unwrap().0, 200);
    let fax = json!({"calls": OFFICE, "to": {"fax": "letter"}, "by": "101"});
    call(demo, 1, "PUT", "/v1/tenants/globex/appointments/offer", &fax);
}

pub(super) fn erase(demo: &Demo, tenant: &str, number: &str) {
    eventually(SOON * 3, "the end of the person's call", || {
        let preview = demo.json(1, &["erase", "--tenant", tenant, "--number", number]);
        (preview["is_in_call"] == false).then_some(())
    });
    call(demo, 1, "POST", &format!("/v1/tenants/{tenant}/erasures"), &json!({"number": number}));
}

fn exported_chat(demo: &Demo) -> Value {
    let file = demo.dir.join("dana.zip");
    let (code, _, error) =
        demo.cli(1, &["export-person", "--tenant", "acme", "--number", DANA, file.to_str().unwrap()]);
    assert_eq!(code, 0, "{error}");
    let script = "import sys, zipfile; print(zipfile.ZipFile(sys.argv[1]).read('chat.json').decode())";
    let read = Command::new("python3").args(["-c", script]).arg(file).output().unwrap();
    serde_json::from_slice(&read.stdout).unwrap()
}

pub(super) fn latest_erasure(demo: &Demo) -> Option<Value> {
    demo.items(1, "/v1/tenants/acme/erasures").into_iter().next()
}

#[test]
fn an_erasure_removes_sms_faxes_and_moved_audio_and_waits_for_a_bucket_that_is_down() {
    let demo = Demo::start();
    let (s3, desk) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    send_sms_and_fax(&demo, &desk.number);
    let voicemail = Message::leave(&demo, 500.0);
    let caller = call(&demo, 1, "GET", &voicemail.path, &Value::Null)["from"].clone();
    eventually(SOON * 24, "the fax", || demo.items(1, MESSAGES).into_iter().find(|one| one["pages"] == 2));
    await_store(&demo, 1, "both moves", |store| store["stored_files"] == 2);
    let chat = exported_chat(&demo);
    assert_eq!([&chat[0]["from"], &chat[0]["to"], &chat[0]["text"]], [DANA, OFFICE, TEXT], "{chat}");
    let holders = || files_with(&demo.dir.join("n1/data"), &[TEXT]);
    assert!(!holders().is_empty());

    assert!(s3.signal("-STOP"));
    // The sender has its own copy of the SMS.
    erase(&demo, "globex", OFFICE);
    erase(&demo, "acme", DANA);
    erase(&demo, "acme", caller.as_str().unwrap());
    assert_eq!(call(&demo, 1, "GET", MESSAGES, &Value::Null)["items"], json!([]));
    let sms = call(&demo, 1, "GET", "/v1/tenants/acme/sms", &Value::Null);
    assert_eq!([&sms["items"][0]["from"], &sms["items"][0]["text"]], [&json!(""), &json!("")], "{sms}");
    let is_clean = |node: &Value| node["cleaned"].is_string();
    eventually(SOON * 18, "clean disks", || {
        latest_erasure(&demo).filter(|one| one["nodes"].as_array().unwrap().iter().all(is_clean))
    });
    eventually(SOON * 3, "the warning", || {
        let finding = demo.doctor_finding(1, 1, "erasure and retention");
        finding.filter(|(_, what)| what.contains("waits for the object store s3"))
    });
    assert!(latest_erasure(&demo).unwrap()["completed"].is_null());

    assert!(s3.signal("-CONT"));
    eventually(SOON * 18, "the completion", || {
        latest_erasure(&demo).filter(|one| one["completed"].is_string())
    });
    assert_eq!(s3.names("files"), [""; 0]);
    eventually(SOON * 18, "the last purge", || holders().is_empty().then_some(()));
}
