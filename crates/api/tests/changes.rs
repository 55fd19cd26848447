//! The change history, and undo.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

const ACME: &str = "/v1/tenants/acme";

async fn latest(node: &Node, token: &str) -> Value {
    node.request("GET", &format!("{ACME}/changes?limit=1"), token, None, &[]).await.body["items"][0].clone()
}

/// Returns the entry of the change.
async fn patch(node: &Node, token: &str, path: &str, fields: Value) -> Value {
    let reply = node.send("PATCH", &format!("{ACME}{path}"), token, fields).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    latest(node, token).await
}

async fn undo(node: &Node, token: &str, change: &Value) -> Reply {
    node.request("POST", &format!("{ACME}/changes/{}/undo", change["id"]), token, None, &[]).await
}

fn rows(change: &Value) -> Vec<String> {
    let row = |one: &Value| format!("{} {} {}", one["path"].as_str().unwrap(), one["before"], one["after"]);
    change["fields"].as_array().unwrap().iter().map(row).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_undo_keeps_later_changes_of_other_fields_and_names_a_conflict() {
    let node = Node::with_tenants().await;
    let (admin, ann) = (node.tenant_token("acme").await, "/extensions/101");
    let first =
        patch(&node, &admin, ann, json!({"name": "Anne", "forward": {"always": "+447700900123"}})).await;
    assert_eq!(first["principal"], "token:acme-admin");
    assert_eq!(rows(&first), [r#"name "Ann" "Anne""#, r#"forward.always null "+447700900123""#]);
    patch(&node, &admin, ann, json!({"forward": {"busy": "voicemail"}})).await;
    let third = patch(&node, &node.operator, ann, json!({"name": "Annie"})).await;
    assert_eq!(latest(&node, &admin).await["principal"], "provider");
    let refused = undo(&node, &admin, &first).await;
    assert_eq!(
        (refused.status, &refused.body["errors"]),
        (409, &json!(["extension acme/101 name has changed since"]))
    );
    assert_eq!(
        refused.body["messages"][0]["params"],
        json!({"kind": "extension", "tenant": "acme", "key": "101", "path": "name"})
    );
    for change in [&third, &first] {
        let reply = undo(&node, &admin, change).await;
        assert_eq!(reply.status, 204, "{}", reply.text);
    }
    let now = node.get(&format!("{ACME}{ann}")).await;
    assert!(
        now.body["name"] == "Ann" && now.body["forward"]["busy"] == "voicemail" && !now.text.contains("7700")
    );
    assert_eq!(undo(&node, &admin, &first).await.status, 409);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_is_one_entry_and_its_undo_restores_the_export_with_its_secrets() {
    let node = Node::with_tenants().await;
    node.apply(json!({"tenants": [{"name": "acme", "queues": [{"name": "sales", "agents": ["101"]}],
        "ring_groups": [{"name": "all", "members": [{"to": "101"}]}]}]}))
        .await;
    let export = async || node.get("/v1/config?with_secrets=true").await.body;
    let before = export().await;
    let file = json!({"tenants": [{"name": "acme", "blocklist": ["anonymous"], "ring_groups": [],
        "extensions": [{"number": "102", "password": "very-secret"}],
        "queues": [{"name": "sales", "agents": ["102"], "priority": 3, "display_name": "Sales"}],
        "numbers": [{"number": "+441", "to": {"queue": "sales"}}]},
        {"name": "globex", "extensions": [{"number": "101", "call_barring": ["deny +."], "allow": []}]}]});
    let applied = node.send("POST", "/v1/config?prune=true", &node.operator, file).await;
    assert!(rows(&applied.body).contains(&r#"agents ["101"] ["102"]"#.to_owned()), "{}", applied.text);
    let (after, own) = (export().await, latest(&node, &node.operator).await);
    assert!(!own.to_string().contains("globex"));
    // The undo is an action too.
    for expected in [&before, &after, &before] {
        let id = node.get("/v1/changes").await.body["items"][0]["id"].to_string();
        for _ in 0..2 {
            let reply = node
                .request(
                    "POST",
                    &format!("/v1/changes/{id}/undo"),
                    &node.operator,
                    None,
                    &[("idempotency-key", &id)],
                )
                .await;
            assert_eq!(reply.status, 204, "{}", reply.text);
        }
        assert_eq!(export().await, *expected);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_undo_needs_the_rights_for_the_change_and_takes_back_no_secret() {
    let node = Node::with_tenants().await;
    let (admin, other) = (node.tenant_token("acme").await, node.tenant_token("globex").await);
    let support =
        node.send("POST", "/v1/tokens", &node.operator, json!({"role": "support"})).await.field("token");
    for (path, fields, token, status) in [
        ("", json!({"limits": {"calls": 2}}), &admin, 403),
        ("", json!({"blocklist": ["anonymous"]}), &admin, 204),
        ("/extensions/101", json!({"email": "ann@acme.example"}), &support, 403),
        ("/extensions/101", json!({"do_not_disturb": true}), &support, 204),
        ("/extensions/101", json!({"password": "another-long-secret"}), &admin, 409),
    ] {
        let change = patch(&node, &node.operator, path, fields).await;
        let foreign = format!("/v1/tenants/globex/changes/{}/undo", change["id"]);
        assert_eq!(node.request("POST", &foreign, &other, None, &[]).await.status, 404);
        let reply = undo(&node, token, &change).await;
        assert_eq!(reply.status, status, "{change}: {}", reply.text);
    }
    assert_eq!(rows(&latest(&node, &admin).await), ["password_digest null null"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_have_each_action_once_and_a_resource_has_its_own() {
    let node = Node::with_tenants().await;
    let many = Vec::from_iter(
        (200..450).map(|number| json!({"number": number.to_string(), "password": "very-secret"})),
    );
    node.apply(json!({"tenants": [{"name": "acme", "extensions": many}]})).await;
    patch(&node, &node.operator, "/extensions/200", json!({"name": "Bob"})).await;
    let (mut sizes, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(from) = cursor {
        let page = node.get(&format!("{ACME}/changes?limit=1{from}")).await.body;
        let whole = node.get(&format!("{ACME}/changes/{}", page["items"][0]["id"])).await.body;
        sizes.push((
            rows(&page["items"][0]).len(),
            page["items"][0]["truncated"] == true,
            rows(&whole).len(),
        ));
        cursor = page["next_cursor"].as_str().map(|next| format!("&cursor={next}"));
    }
    assert_eq!(sizes, [(1, false, 1), (100, true, 250), (3, false, 3)]);
    let own = node.get(&format!("{ACME}/changes?kind=extension&key=200")).await.body;
    assert_eq!(Vec::from_iter(own["items"].as_array().unwrap().iter().map(|one| rows(one).len())), [1, 1]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_undo_removes_a_new_calendar_and_does_not_offer_to_return_a_lost_link() {
    let node = Node::with_tenants().await;
    let (admin, ann) = (node.tenant_token("acme").await, "/extensions/101");
    let calendar = async || node.get(&format!("{ACME}{ann}")).await.body["calendar"].clone();
    let link = json!({"calendar": {"url": "https://calendar.example/ann.ics"}});
    let added = patch(&node, &admin, ann, link.clone()).await;
    let narrowed = patch(&node, &admin, ann, json!({"calendar": {"except": ["102"]}})).await;
    assert_eq!(undo(&node, &admin, &narrowed).await.status, 204);
    assert_eq!(calendar().await, link["calendar"]);
    assert_eq!(undo(&node, &admin, &added).await.status, 204);
    assert_eq!(calendar().await, Value::Null);
    let other = json!({"url": "https://calendar.example/other.ics", "except": ["102"]});
    for replacement in [other, Value::Null] {
        patch(&node, &admin, ann, link.clone()).await;
        let lost = patch(&node, &admin, ann, json!({"calendar": replacement})).await;
        assert!(lost["irreversible"].is_string(), "{lost}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_several_extensions_is_one_entry_or_changes_none() {
    let node = Node::with_tenants().await;
    let ben = json!({"number": "102", "password": "very-secret"});
    node.apply(json!({"tenants": [{"name": "acme", "extensions": [ben]}]})).await;
    let (admin, path) = (node.tenant_token("acme").await, format!("{ACME}/extension-changes"));
    let change = async |last: &str, patch: Value| {
        node.send("POST", &path, &admin, json!({"numbers": ["101", last], "patch": patch})).await.status
    };
    let groups = async || {
        let list = node.get(&format!("{ACME}/extensions")).await;
        list.column("group").join(",")
    };
    assert_eq!(change("777", json!({"group": "sales"})).await, 404);
    assert_eq!(change("102", json!({"password": "the-same-for-all"})).await, 422);
    assert_eq!(groups().await, ",");
    assert_eq!(change("102", json!({"group": "sales"})).await, 204);
    assert_eq!(groups().await, "sales,sales");
    assert_eq!(undo(&node, &admin, &latest(&node, &admin).await).await.status, 204);
    assert_eq!(groups().await, ",");
    node.stop().await;
}
