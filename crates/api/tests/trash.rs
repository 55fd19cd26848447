//! Tests the routes of the trash, and who may use them.

use serde_json::json;

use crate::node::{Node, Reply};

async fn call(node: &Node, method: &str, path: &str, token: &str) -> Reply {
    node.request(method, path, token, None, &[]).await
}

/// Deletes a tenant or resource, and returns the ID of its entry.
async fn delete(node: &Node, path: &str) -> u64 {
    let reply = call(node, "DELETE", path, &node.operator).await;
    assert_eq!(reply.status, 204, "{}", reply.text);
    node.get("/v1/trash").await.body["items"][0]["id"].as_u64().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_restores_only_what_it_could_create_in_its_own_tenant() {
    let node = Node::with_tenants().await;
    let (acme, globex) = (node.tenant_token("acme").await, node.tenant_token("globex").await);
    let did = delete(&node, "/v1/tenants/acme/numbers/+441").await;
    let ann = delete(&node, "/v1/tenants/acme/extensions/101").await;
    let own = call(&node, "GET", "/v1/tenants/acme/trash", &acme).await;
    assert_eq!((own.column("kind"), own.column("key")), (vec!["extension", "number"], vec!["101", "+441"]));
    assert!(
        own.body["items"][0]["needs_operator"] == false && own.body["items"][1]["needs_operator"] == true
    );
    assert_eq!(node.get("/v1/trash?since=2000-01-01T00:00:00Z").await.column("key"), ["101", "+441"]);
    assert_eq!(node.get("/v1/trash?until=2000-01-01T00:00:00Z").await.body["items"], json!([]));
    assert_eq!(call(&node, "GET", "/v1/tenants/globex/trash", &globex).await.body["items"], json!([]));

    for (method, path, token, status) in [
        ("POST", format!("/v1/tenants/globex/trash/{ann}/restore"), &globex, 404),
        ("DELETE", format!("/v1/tenants/globex/trash/{ann}"), &globex, 404),
        ("POST", format!("/v1/tenants/acme/trash/{did}/restore"), &acme, 403),
        ("DELETE", format!("/v1/tenants/acme/trash/{did}"), &acme, 403),
        ("POST", format!("/v1/trash/{did}/restore"), &node.operator, 409),
        ("POST", format!("/v1/tenants/acme/trash/{ann}/restore"), &acme, 200),
        ("POST", format!("/v1/tenants/acme/trash/{ann}/restore"), &acme, 404),
        ("POST", format!("/v1/trash/{did}/restore"), &node.operator, 200),
    ] {
        let reply = call(&node, method, &path, token).await;
        assert_eq!(reply.status, status, "{method} {path}: {}", reply.text);
    }
    assert_eq!(node.get("/v1/tenants/acme/extensions/101").await.field("name"), "Ann");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_returns_once_its_conflicts_are_gone_and_its_tokens_stay_revoked() {
    let node = Node::with_tenants().await;
    let (id, token) = (node.tenant_id("acme"), node.tenant_token("acme").await);
    let restore = format!("/v1/trash/{}/restore", delete(&node, "/v1/tenants/acme").await);
    node.apply(json!({"tenants": [{"name": "acme", "domain": "acme.example"}]})).await;
    let refused = call(&node, "POST", &restore, &node.operator).await;
    assert_eq!(
        (refused.status, refused.body["errors"].as_array().unwrap().len()),
        (409, 2),
        "{}",
        refused.text
    );

    let namesake = format!("/v1/trash/{}", delete(&node, "/v1/tenants/acme").await);
    assert_eq!(call(&node, "DELETE", &namesake, &node.operator).await.status, 204);
    for _ in 0..2 {
        let reply =
            node.request("POST", &restore, &node.operator, None, &[("idempotency-key", "undo")]).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
    }
    assert_eq!(node.tenant_id("acme"), id);
    assert_eq!(node.get("/v1/trash").await.body["items"], json!([]));
    assert_eq!(call(&node, "GET", "/v1/tenants/acme/extensions", &token).await.status, 401);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_can_skip_what_conflicts_and_names_it() {
    let node = Node::with_tenants().await;
    let restore = format!("/v1/trash/{}/restore", delete(&node, "/v1/tenants/acme").await);
    let did = json!({"to": {"extension": "101"}});
    assert_eq!(node.send("PUT", "/v1/tenants/globex/numbers/+441", &node.operator, did).await.status, 200);
    assert_eq!(call(&node, "POST", &restore, &node.operator).await.status, 409);
    let reply = call(&node, "POST", &format!("{restore}?skip_conflicts=true"), &node.operator).await;
    assert_eq!(reply.body, json!({"left_out": ["number +441"]}));
    assert_eq!(node.get("/v1/tenants/acme/extensions/101").await.field("name"), "Ann");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_preview_of_a_persons_data_covers_the_trash() {
    let node = Node::with_tenants().await;
    let contact = json!({"name": "Dana", "numbers": [{"number": "+442079460321"}]});
    assert_eq!(node.send("PUT", "/v1/tenants/acme/contacts/dana", &node.operator, contact).await.status, 200);
    for path in ["contacts/dana", "numbers/+441", "extensions/101"] {
        delete(&node, &format!("/v1/tenants/acme/{path}")).await;
    }
    let dana = node.get("/v1/tenants/acme/personal-data?number=%2B442079460321").await.body;
    assert_eq!((&dana["names"], &dana["contacts"]), (&json!(["Dana"]), &json!(1)));
    let ann = node.get("/v1/tenants/acme/personal-data?number=101").await.body;
    assert_eq!((&ann["names"], &ann["deleted_extensions"]), (&json!(["Ann"]), &json!(1)));
    node.stop().await;
}
