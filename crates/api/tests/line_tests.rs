//! Tests the links of line tests: who sees them, what a prospect gets, and bad input.

use crate::node::Node;
use serde_json::{Value, json};

const LINKS: &str = "/v1/line-tests";

async fn reseller(node: &Node, tenant: &str) -> String {
    let body = json!({"tenant": tenant, "role": "reseller"});
    let created = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
    created.body["token"].as_str().unwrap().to_owned()
}

/// Creates a link, and returns its path for staff and its path for the prospect.
async fn create(node: &Node, token: &str, name: &str) -> (String, String) {
    let created = node.request("POST", LINKS, token, Some(&json!({"name": name, "calls": 4})), &[]).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let (_, secret) = created.body["url"].as_str().unwrap().split_once("/line-test/").unwrap();
    (format!("{LINKS}/{}", created.body["id"].as_str().unwrap()), format!("/v1/line-test-links/{secret}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_resellers_link_has_its_brand_and_is_hidden_from_other_resellers() {
    let node = Node::with_tenants().await;
    let (own, other) = (reseller(&node, "acme").await, reseller(&node, "globex").await);
    node.request("PUT", "/v1/tenants/acme/brand", &own, Some(&json!({"name": "Acme Voice"})), &[]).await;
    let (path, link) = create(&node, &own, "Bakery").await;
    create(&node, &node.operator, "Florist").await;

    let shown = node.request("GET", &link, "", None, &[]).await.body;
    assert_eq!((&shown["name"], &shown["brand"]["name"]), (&json!("Bakery"), &json!("Acme Voice")));
    let proxied = node.request("GET", &link, "", None, &[("x-forwarded-for", "203.0.113.7")]).await.body;
    assert_eq!((shown["nodes"].as_array().unwrap().len(), &proxied["nodes"]), (1, &json!([])));
    for (token, count) in [(&node.operator, 2), (&own, 1), (&other, 0)] {
        let listed = node.request("GET", LINKS, token, None, &[]).await;
        assert_eq!(listed.body["items"].as_array().unwrap().len(), count);
        assert!(!listed.text.contains("/line-test/"), "the link is shown once");
    }
    for method in ["GET", "DELETE"] {
        assert_eq!(node.request(method, &path, &other, None, &[]).await.status, 404, "{method}");
    }
    assert_eq!(node.request("DELETE", &path, &own, None, &[]).await.status, 204);
    assert_eq!(node.request("GET", &link, "", None, &[]).await.status, 404);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_input_names_its_field_and_a_node_without_media_starts_no_run() {
    let node = Node::with_tenants().await;
    let (path, link) = create(&node, &node.operator, "Bakery").await;
    let sessions = format!("{link}/sessions");
    let cases: [(&str, Value, &str); 6] = [
        (LINKS, json!({"name": " "}), "name"),
        (LINKS, json!({"name": "x", "calls": 101}), "calls"),
        (LINKS, json!({"name": "x", "valid_s": 0}), "valid_s"),
        (&sessions, json!({"calls": 5}), "calls"),
        (&sessions, json!({"calls": 2, "steady_calls": 3}), "steady_calls"),
        (&sessions, json!({"relayed": true}), "relayed"),
    ];
    for (path, body, field) in cases {
        let reply = node.request("POST", path, &node.operator, Some(&body), &[]).await;
        assert_eq!((reply.status, reply.body["field"].as_str()), (422, Some(field)), "{}", reply.text);
    }
    assert_eq!(node.request("POST", &sessions, "", Some(&json!({})), &[]).await.status, 503);
    assert_eq!(node.get(&path).await.body["runs"], json!([]));
    node.stop().await;
}
