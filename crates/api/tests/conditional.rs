//! Tests `ETag`, conditional writes and `PATCH`.

use futures_util::future::join_all;
use serde_json::{Value, json};
use tandem_state::config::{Extension, Trunk};
use tandem_state::{Command, Principal, TenantId};

use crate::node::{Node, Reply};

const ANN: &str = "/v1/tenants/acme/extensions/101";

async fn write(node: &Node, method: &str, path: &str, body: Value, headers: &[(&str, &str)]) -> Reply {
    node.request(method, path, &node.operator, Some(&body), headers).await
}

async fn patch(node: &Node, path: &str, body: Value) -> Reply {
    write(node, "PATCH", path, body, &[("content-type", "application/merge-patch+json")]).await
}

#[track_caller]
fn etag(reply: &Reply) -> String {
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.header("etag").unwrap().to_owned()
}

fn stored_ann(node: &Node) -> Extension {
    let view = node.cluster.view();
    view.find::<Extension>(view.tenant_by_name("acme").unwrap().0, "101").unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_with_a_stale_tag_gets_412_and_changes_nothing() {
    let node = Node::with_tenants().await;
    node.apply(json!({"trunks": [{"name": "a", "proxy": "sip:a.example"}]})).await;
    let changes = [
        ("/v1/tenants/acme/numbers/+441", json!({"to": {"extension": "102"}})),
        (ANN, json!({"password": "another-long-secret"})),
        ("/v1/trunks/a", json!({"proxy": "sip:b.example"})),
        ("/v1/tenants/globex", json!({"domain": "other.example"})),
    ];
    let create = async || {
        let body = json!({"password": "a-long-one-please"});
        write(&node, "PUT", "/v1/tenants/acme/extensions/102", body, &[("if-none-match", "*")]).await
    };
    assert_eq!((create().await.status, create().await.status), (200, 412));
    for (path, change) in changes {
        let old = etag(&node.get(path).await);
        let new = etag(&write(&node, "PUT", path, change.clone(), &[("if-match", &old)]).await);
        assert_ne!(new, old, "{path}");
        for method in ["PUT", "PATCH", "DELETE"] {
            let reply = write(&node, method, path, change.clone(), &[("if-match", &old)]).await;
            assert_eq!(
                (reply.status, &reply.body["code"]),
                (412, &json!("precondition_failed")),
                "{method} {path}"
            );
        }
        assert_eq!(etag(&node.get(path).await), new, "{path}");
        assert_eq!(
            write(&node, "DELETE", path, json!({}), &[("if-match", &new)]).await.status,
            204,
            "{path}"
        );
        assert_eq!(write(&node, "PUT", path, change, &[("if-match", "*")]).await.status, 412, "{path}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tag_of_a_new_account_covers_the_defaults_that_it_gets() {
    let node = Node::with_tenants().await;
    node.apply(json!({"rate_decks": [{"name": "retail", "currency": "USD", "rates": []}]})).await;
    let (path, body) =
        ("/v1/tenants/new", json!({"domain": "new.example", "account": {"rate_deck": "retail"}}));
    let created = write(&node, "PUT", path, body, &[]).await;
    assert_eq!(etag(&created), etag(&node.get(path).await));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn of_simultaneous_writes_with_one_tag_only_one_succeeds_and_its_repetition_too() {
    let node = Node::with_tenants().await;
    let tag = etag(&node.get(ANN).await);
    let (at, tag) = (&node, tag.as_str());
    let rename = |number: usize| async move {
        let name = format!("Name {number}");
        write(at, "PUT", ANN, json!({"name": name}), &[("if-match", tag), ("idempotency-key", &name)]).await
    };
    let statuses: Vec<u16> = join_all((0..12).map(rename)).await.iter().map(|reply| reply.status).collect();
    assert_eq!(statuses.iter().filter(|status| **status == 412).count(), 11, "{statuses:?}");
    let winner = statuses.iter().position(|status| *status == 200).unwrap();
    assert_eq!(etag(&rename(winner).await), etag(&node.get(ANN).await));
    assert_eq!(stored_ann(&node).name, format!("Name {winner}"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_patches_all_apply() {
    let node = Node::with_tenants().await;
    let at = &node;
    let add = |key: usize| async move {
        let key = key.to_string();
        let body = json!({"speed_dials": {key.as_str(): "101"}});
        write(at, "PATCH", ANN, body, &[("idempotency-key", &key)]).await.status
    };
    assert_eq!(join_all((0..20).map(add)).await, [200; 20]);
    assert_eq!(stored_ann(&node).speed_dials.len(), 20);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_patch_keeps_secrets_and_null_resets_even_a_field_that_a_put_keeps() {
    let node = Node::with_tenants().await;
    etag(&patch(&node, ANN, json!({"pin": "258046", "group": "sales"})).await);
    let before = stored_ann(&node);
    let reply = patch(&node, ANN, json!({"group": null})).await;
    assert!(!reply.text.contains("258046"), "{}", reply.text);
    assert_eq!(stored_ann(&node), Extension { group: String::new(), ..before });
    etag(&patch(&node, ANN, json!({"pin": null})).await);
    assert_eq!(stored_ann(&node).pin(), "");
    assert_eq!(patch(&node, ANN, json!({"password_digest": null})).await.status, 422);
    assert_eq!(patch(&node, ANN, json!({"nmae": "Ann"})).await.status, 422);
    assert_eq!(patch(&node, "/v1/tenants/acme/extensions/109", json!({})).await.status, 404);

    assert_eq!(
        patch(&node, "/v1/tenants/acme", json!({"main_number": "+441"})).await.field("main_number"),
        "+441"
    );
    let reply = patch(&node, "/v1/tenants/acme", json!({"main_number": null})).await;
    assert_eq!((reply.status, &reply.body["main_number"]), (200, &Value::Null), "{}", reply.text);

    let auth = json!({"username": "u", "password": "carrier-secret"});
    node.apply(json!({"trunks": [{"name": "a", "proxy": "sip:a.example", "auth": auth}]})).await;
    etag(&patch(&node, "/v1/trunks/a", json!({"channels": 3})).await);
    let trunk = node.cluster.view().find::<Trunk>(TenantId::PROVIDER, "a").unwrap().clone();
    assert_eq!((trunk.channels, trunk.auth.unwrap().password.0), (Some(3), "carrier-secret".to_owned()));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn statistics_do_not_change_a_tag() {
    let node = Node::with_tenants().await;
    node.apply(json!({"trunks": [{"name": "a", "proxy": "sip:a.example",
        "auth": {"username": "u", "password": "carrier-secret", "register": true}}]}))
        .await;
    let before = node.get("/v1/trunks/a").await;
    let failed = Command::SetTrunkRegistration { trunk: "a".into(), failure: Some(403), flow: None };
    node.cluster
        .propose(Principal::Node(node.cluster.node_id()), None, failed)
        .await
        .unwrap()
        .outcome
        .unwrap();
    let after = node.get("/v1/trunks/a").await;
    assert_ne!(before.body, after.body);
    assert_eq!(etag(&before), etag(&after));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_route_for_a_part_of_a_resource_undoes_no_simultaneous_change() {
    const ACME: &str = "/v1/tenants/acme";
    let node = Node::with_tenants().await;
    let writes = [
        ("PUT", "/v1/tenants/acme/brand", json!({"name": "Acme Voice"})),
        ("PUT", "/v1/tenants/acme/emergency", json!({"main_number": "+441"})),
        ("PUT", "/v1/tenants/acme/speech", json!({"language": "es"})),
        ("PUT", "/v1/tenants/acme/reach/101", json!({"do_not_disturb": true})),
        ("PATCH", ANN, json!({"group": "sales"})),
    ];
    for reply in join_all(writes.map(|(method, path, body)| write(&node, method, path, body, &[]))).await {
        assert_eq!(reply.status, 200, "{}", reply.text);
    }
    let (acme, ann) = (node.get(ACME).await, stored_ann(&node));
    assert_eq!([acme.field("main_number"), acme.field("language")], ["+441", "es"]);
    assert_eq!(acme.body["brand"]["name"], "Acme Voice");
    assert_eq!((ann.do_not_disturb, ann.group.as_str()), (true, "sales"));
    node.stop().await;
}
