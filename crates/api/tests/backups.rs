//! Tests the limit on concurrent backups.

use crate::node::{Node, Reply};
use serde_json::json;
use tandem_api::Limits;

async fn back_up(node: &Node) -> Reply {
    let body = json!({"passphrase": "correct-horse-battery-staple"});
    node.request("POST", "/v1/cluster/backup", &node.operator, Some(&body), &[]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_beyond_the_limit_is_refused() {
    let node = Node::start_with(Limits { backups_max: 0, ..Limits::default() }).await;
    let refused = back_up(&node).await;
    assert_eq!((refused.status, refused.header("retry-after")), (429, Some("60")), "{}", refused.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_finished_backup_frees_its_slot() {
    let node = Node::start_with(Limits { backups_max: 1, ..Limits::default() }).await;
    for _ in 0..2 {
        let backup = back_up(&node).await;
        assert!(backup.status == 200 && backup.text.contains("TANDEMB1"), "{}", backup.status);
    }
    node.stop().await;
}
