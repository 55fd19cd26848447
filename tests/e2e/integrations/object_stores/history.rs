//! Closed months of the archive in a bucket: searches, an outage, an erasure, a backup, a new node and the return.

use std::time::Duration;

use serde_json::{Value, json};

use super::personal_data::{erase, latest_erasure};
use super::seaweedfs::SeaweedFs;
use super::{PASSPHRASE, STORE, await_store, call, send};
use crate::support::demo::Demo;
use crate::support::disk_search::files_with;
use crate::support::{SOON, eventually};

const OFFICE: &str = "+442075866690";
const SENDER: &str = "+442079460321";
const SMS: &str = "/v1/tenants/acme/sms";
const TEXT: &str = "a remark from last month";

fn send_sms(demo: &Demo, text: &str) {
    call(demo, 1, "POST", "/v1/tenants/globex/sms", &json!({"from": SENDER, "to": OFFICE, "text": text}));
    eventually(SOON * 3, "the SMS", || texts(demo, 1).iter().any(|one| one == text).then_some(()));
}

fn texts(demo: &Demo, node: u8) -> Vec<Value> {
    demo.items(node, SMS).into_iter().map(|one| one["text"].clone()).collect()
}

fn erase_and_wait(demo: &Demo, number: &str) {
    erase(demo, "acme", number);
    eventually(SOON * 18, "the erasure", || latest_erasure(demo).filter(|one| one["completed"].is_string()));
}

fn segments_with_text(demo: &Demo, node: u8) -> usize {
    files_with(&demo.dir.join(format!("n{node}/data/archive/chat")), &[TEXT]).len()
}

/// The moved segments of chat, each after its node's ID.
fn chat_objects(s3: &SeaweedFs) -> Vec<String> {
    s3.names("history").into_iter().filter(|name| name.contains("/chat-")).collect()
}

#[test]
fn a_closed_month_moves_stays_readable_is_erased_there_and_returns() {
    let demo = Demo::start();
    let s3 = SeaweedFs::start(demo.host());
    let did = |number: &str| json!([{"number": number, "to": {"extension": "101"}, "sms": {}}]);
    demo.apply(&json!({"tenants": [{"name": "acme", "numbers": did(OFFICE)},
        {"name": "globex", "numbers": did(SENDER)}]}));
    demo.await_applied();
    send_sms(&demo, TEXT);
    // An erasure closes the segments, which would otherwise have to be full.
    erase_and_wait(&demo, "+442079460999");
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(34 * 86_400));
    send_sms(&demo, "new");
    let before = texts(&demo, 1);

    call(&demo, 1, "PUT", STORE, &s3.store(json!({"move_history_after": "0s"})));
    let await_moved =
        |node| eventually(SOON * 12, "the move", || (segments_with_text(&demo, node) == 0).then_some(()));
    [1, 2, 3].into_iter().for_each(await_moved);
    assert_eq!(chat_objects(&s3).len(), 3);
    assert!(send(&demo, 1, "DELETE", STORE, &Value::Null).1.contains("still holds history"));

    assert!(s3.signal("-STOP"));
    let (status, problem) = send(&demo, 2, "GET", SMS, &Value::Null);
    assert!(status == 503 && problem.contains(r#""waits_for":"object_store""#), "{status} {problem}");
    let file = demo.dir.join("sender.zip").display().to_string();
    let (_, _, error) = demo.cli(2, &["export-person", "--tenant", "acme", "--number", SENDER, &file]);
    assert!(
        error.contains("object store that is not available") && error.contains("list object_stores"),
        "{error}"
    );
    await_store(&demo, 1, "the error", |store| store["last_error"].is_string());
    assert!(s3.signal("-CONT"));
    assert_eq!(texts(&demo, 2), before);

    // A stopped node reads its objects for a backup, and its successor gets them from the peers' folders.
    let pid = demo.pid(3);
    demo.kill(3);
    demo.await_exit(pid);
    let mut backup = std::process::Command::new(env!("CARGO_BIN_EXE_tandem"));
    backup.args(["backup", "--config"]).args([demo.dir.join("n3/tandem.toml"), demo.dir.join("n3.tandem")]);
    let written = backup.env("TANDEM_PASSPHRASE", PASSPHRASE).output().unwrap();
    assert!(written.status.success(), "{written:?}");
    let (code, _, error) = demo.cli(1, &["cluster", "remove", "n3"]);
    assert_eq!(code, 0, "{error}");
    eventually(SOON * 6, "the deletion of n3's folder", || (chat_objects(&s3).len() == 2).then_some(()));
    demo.join_node(4, 1);
    demo.restart(4);
    eventually(SOON * 6, "n4 votes", || (demo.voters(1) == ["n1", "n2", "n4"]).then_some(()));
    eventually(SOON * 6, "n4 has the history", || (demo.get(4, SMS).ok()?.0 == 200).then_some(()));
    assert_eq!(texts(&demo, 4), before);

    // The sender has its own copy of the SMS.
    erase(&demo, "globex", OFFICE);
    erase_and_wait(&demo, SENDER);
    for name in s3.names("history") {
        let object = s3.request("GET", &format!("/live/history/{name}"), "").unwrap_or_default();
        assert!(!String::from_utf8_lossy(&object).contains(TEXT), "{name}");
    }

    assert!(!s3.names("history").is_empty());
    call(&demo, 1, "PUT", STORE, &s3.store(json!({"files": "return"})));
    eventually(SOON * 12, "the return", || {
        (send(&demo, 1, "DELETE", STORE, &Value::Null).0 < 300).then_some(())
    });
    assert_eq!((s3.names("history"), texts(&demo, 2).len()), (vec![], 2));
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}
