//! Tests the removal of a person.

use serde_json::json;

use crate::node::Node;

const ACME: &str = "/v1/tenants/acme";

#[tokio::test(flavor = "multi_thread")]
async fn a_successor_gets_what_only_the_leaver_had_and_an_undo_returns_it() {
    let node = Node::with_tenants().await;
    let colleague =
        |number: &str| json!({"number": number, "password": "very-secret", "forward": {"busy": "101"}});
    node.apply(json!({"tenants": [{"name": "acme", "extensions": [colleague("102"), colleague("103")],
        "users": [{"email": "ann@acme.example", "extension": "101"}],
        "devices": [{"mac": "001565aabbcc", "vendor": "yealink", "model": "t54w", "extension": "101"}],
        "queues": [{"name": "desk", "agents": ["101", "103"], "overflow": {"mailbox": "101"}}],
        "ring_groups": [{"name": "sales", "members": [{"to": "101"}]}],
        "night_modes": [{"name": "main", "extensions": ["101"]}],
        "mailboxes": [{"number": "290", "members": ["101", "102"]}],
        "rooms": [{"name": "board", "moderators": ["101"]}],
        "flows": [{"name": "main", "start": "a", "steps": {"a": {"dial": {"to": ["101", "103"]}, "then": {"no_answer": "b"}},
            "b": {"voicemail": {"of": "101"}}}}]}]}))
    .await;
    let (admin, before) = (node.tenant_token("acme").await, node.get("/v1/config").await.body);
    let remove = async |body| node.send("POST", &format!("{ACME}/people/101/remove"), &admin, body).await;
    for body in [json!({}), json!({"successor": "101"}), json!({"successor": "199"})] {
        assert_eq!(remove(body).await.body["field"], "successor");
    }
    let planned = remove(json!({"successor": "102", "dry_run": true})).await;
    assert_eq!(
        (planned.status, node.get("/v1/config").await.body),
        (200, before.clone()),
        "{}",
        planned.text
    );
    assert_eq!(remove(json!({"successor": "102"})).await.body, planned.body);
    assert_eq!(node.get(&format!("{ACME}/registrations/ended/101")).await.status, 404);
    let acme = node.get("/v1/config").await.body["tenants"][0].clone();
    assert!(!acme.to_string().contains("\"101\""), "{acme}");
    for (path, expected) in [
        ("/numbers/0/to/extension", json!("102")),
        ("/queues/0/agents", json!(["103"])),
        ("/night_modes/0/extensions", json!(["102"])),
        ("/extensions/1/forward/busy", json!("102")),
        ("/flows/0/steps/b/voicemail/of", json!("102")),
    ] {
        assert_eq!(acme.pointer(path), Some(&expected), "{path}");
    }
    let id = node.get(&format!("{ACME}/changes")).await.body["items"][0]["id"].to_string().replace('"', "");
    let undone = node.request("POST", &format!("{ACME}/changes/{id}/undo"), &admin, None, &[]).await;
    assert_eq!(node.get("/v1/config").await.body, before, "{}", undone.text);
    node.stop().await;
}
