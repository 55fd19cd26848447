//! Audio in a bucket stays while its entry is in the trash, returns with it, and goes when it is purged.

use serde_json::{Value, json};

use super::seaweedfs::SeaweedFs;
use super::{Message, STORE, add_mailbox, await_store, call};
use crate::support::demo::Demo;

/// Deletes a resource that has one message, and returns the path of its entry in the trash.
fn delete(demo: &Demo, path: &str) -> String {
    call(demo, 1, "DELETE", path, &Value::Null);
    let entry = call(demo, 1, "GET", "/v1/trash?consistent=true", &Value::Null)["items"][0].clone();
    assert_eq!(entry["audio_files"], 1, "{entry}");
    format!("/v1/trash/{}", entry["id"])
}

pub(super) fn purge(demo: &Demo, path: &str) {
    call(demo, 1, "DELETE", &delete(demo, path), &Value::Null);
}

fn restore(demo: &Demo, entry: &str, message: &Message) {
    call(demo, 2, "POST", &format!("{entry}/restore"), &Value::Null);
    demo.await_applied();
    for node in 1..=3 {
        assert!(!message.is_on_disk(demo, node), "only the bucket has the audio");
        message.assert_download(demo, node);
    }
}

#[test]
fn moved_audio_returns_from_the_trash_and_leaves_the_bucket_when_it_is_purged() {
    let demo = Demo::start();
    let (s3, desk) = (SeaweedFs::start(demo.host()), add_mailbox(&demo));
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    let kept = Message::leave(&demo, 500.0);
    kept.await_move(&demo);
    add_mailbox(&demo);
    let other = Message::leave(&demo, 900.0);
    await_store(&demo, 1, "the second move", |store| store["stored_files"] == 2);

    let entry = delete(&demo, &format!("/v1/tenants/acme/extensions/{}", desk.number));
    // The removal of this object shows that the bucket was cleaned up after the extension's deletion.
    purge(&demo, &other.path);
    await_store(&demo, 1, "the removal of the other message", |store| store["stored_files"] == 1);
    assert_eq!(s3.names("files").len(), 1);
    restore(&demo, &entry, &kept);
    restore(&demo, &delete(&demo, "/v1/tenants/acme"), &kept);

    purge(&demo, "/v1/tenants/acme");
    await_store(&demo, 1, "the purge", |store| store["stored_files"] == 0 && store["last_error"].is_null());
    assert_eq!(s3.names("files"), [""; 0]);
}
