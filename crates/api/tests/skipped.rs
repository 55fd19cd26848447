//! Tests the list of skipped deliveries, and who may change it. This node runs no jobs.

use serde_json::json;
use tandem_state::config::Webhook;
use tandem_state::outbox::{Skipped, SkippedAction, SkippedItem};
use tandem_state::{ClusterTime, Counterpart, EventId, Principal};

use crate::node::Node;

const ACME: &str = "/v1/tenants/acme/skipped-deliveries";

/// Acme has the items 1 and 3, and Globex has item 2.
async fn with_skipped() -> Node {
    let node = Node::with_tenants().await;
    let webhooks =
        json!([{"name": "crm", "url": "https://crm.example/in", "secret": "0123456789abcdef01234567"}]);
    node.apply(json!({"tenants": [{"name": "acme", "webhooks": webhooks}, {"name": "globex", "webhooks": webhooks}]})).await;
    for (tenant, position) in ["acme", "globex", "acme"].into_iter().zip(1..) {
        let skipped = Skipped {
            receiver: Counterpart::of::<Webhook>(node.tenant_id(tenant), "crm"),
            item: SkippedItem::Event(EventId { position, index: 0 }),
            label: "call.ended".into(),
            at: ClusterTime(0),
            error: "422".into(),
        };
        let (by, command) =
            (Principal::Node(node.cluster.node_id()), SkippedAction::Add(Box::new(skipped)).into());
        node.cluster.propose(by, None, command).await.unwrap().outcome.unwrap();
    }
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_sees_retries_and_dismisses_only_its_own_items() {
    let node = with_skipped().await;
    let acme = node.tenant_token("acme").await;
    let own = node.request("GET", ACME, &acme, None, &[]).await;
    assert_eq!((own.column("item"), own.column("event")), (vec!["3.0", "1.0"], vec!["call.ended"; 2]));
    for (action, ids, status) in [
        ("retry", json!([2]), 404),
        ("dismiss", json!([2]), 404),
        ("retry", json!([]), 422),
        ("retry", json!([1, 2]), 204),
        ("dismiss", json!([2, 3]), 204),
    ] {
        let reply = node.send("POST", &format!("{ACME}/{action}"), &acme, json!({"ids": ids})).await;
        assert_eq!(reply.status, status, "{action} {ids}: {}", reply.text);
    }
    let all = node.get("/v1/skipped-deliveries").await;
    assert_eq!(all.column("tenant"), ["globex", "acme"]);
    assert!(all.body["items"][0]["retrying"] == false && all.body["items"][1]["retrying"] == true);
    assert_eq!(node.get("/v1/tasks").await.column("kind"), ["redelivery"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_dismisses_any_items_once() {
    let (node, body) = (with_skipped().await, json!({"ids": [1, 2, 3]}));
    for (key, status) in [("first", 204), ("first", 204), ("second", 404)] {
        let headers = [("idempotency-key", key)];
        let reply = node
            .request("POST", "/v1/skipped-deliveries/dismiss", &node.operator, Some(&body), &headers)
            .await;
        assert_eq!(reply.status, status, "{key}: {}", reply.text);
    }
    assert_eq!(node.get("/v1/skipped-deliveries").await.body["items"], json!([]));
    node.stop().await;
}
