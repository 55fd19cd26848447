//! A tenant's archive has the audio that only a bucket holds, and names what the bucket has lost.

use serde_json::{Value, json};

use super::seaweedfs::SeaweedFs;
use super::{MESSAGES, Message, PASSPHRASE, STORE, add_mailbox, await_store, call};
use crate::support::demo::Demo;
use crate::support::{SOON, eventually};

#[track_caller]
pub(super) fn tandem(demo: &Demo, arguments: &[&str]) -> String {
    let api = format!("TANDEM_API=http://127.0.{}.1:8080", demo.net);
    let (code, out, error) = demo.cli_with_env(&[api, format!("TANDEM_PASSPHRASE={PASSPHRASE}")], arguments);
    assert_eq!(code, 0, "{error}");
    out + &error
}

#[test]
fn a_deleted_tenant_returns_from_a_backup_with_the_audio_of_its_bucket() {
    let demo = Demo::start();
    let s3 = SeaweedFs::start(demo.host());
    add_mailbox(&demo);
    call(&demo, 1, "PUT", STORE, &s3.store(json!({})));
    let message = Message::leave(&demo, 500.0);
    message.await_move(&demo);
    let [backup, live, whole, late] =
        ["backup", "live", "whole", "late"].map(|name| demo.dir.join(name).display().to_string());
    tandem(&demo, &["backup", &backup]);
    assert!(tandem(&demo, &["tenant", "export", "acme", &live]).contains("files: 1"));
    assert!(
        tandem(&demo, &["tenant", "export", "acme", &whole, "--from-backup", &backup]).contains("files: 1")
    );

    call(&demo, 1, "DELETE", "/v1/tenants/acme", &Value::Null);
    let entry = call(&demo, 1, "GET", "/v1/trash?consistent=true", &Value::Null)["items"][0]["id"].clone();
    call(&demo, 1, "DELETE", &format!("/v1/trash/{entry}"), &Value::Null);
    await_store(&demo, 1, "the purge", |store| store["stored_files"] == 0);
    eventually(SOON, "an empty bucket", || s3.names("files").is_empty().then_some(()));
    let printed = tandem(&demo, &["tenant", "export", "acme", &late, "--from-backup", &backup]);
    assert!(printed.contains("1 messages and recordings stay behind"), "{printed}");
    tandem(&demo, &["tenant", "import", &late]);
    assert_eq!(call(&demo, 1, "GET", MESSAGES, &Value::Null)["items"], json!([]));
    tandem(&demo, &["tenant", "import", &whole, "--replace"]);
    message.assert_download(&demo, 1);
}
