//! Tests the routes of a cut-over. The node has no switch, so `tests/e2e/tenants/cutover.rs` covers the dry run of old CDRs.

use serde_json::{Value, json};
use tandem_state::config::{ConfigChange, VoicemailMessage};
use tandem_state::{CallId, Command, Principal};

use crate::node::{Node, Reply};

const SHOP: &str = "/v1/tenants/shop";
const MP3: &[u8] = include_bytes!("data/tone.mp3");

fn import() -> Value {
    json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "tenants": [{"name": "shop", "domain": "shop.example", "currency": "GBP", "staged": true,
            "account": {"rate_deck": "retail"},
            "extensions": [{"number": "101", "logins": [{"username": "desk", "password": "very-secret"}]}]}],
    })
}

async fn imported() -> Node {
    let node = Node::with_tenants().await;
    node.apply(import()).await;
    node
}

async fn send(node: &Node, method: &str, path: &str, body: Value) -> Reply {
    node.send(method, &format!("{SHOP}/{path}"), &node.operator, body).await
}

async fn upload(node: &Node, mailbox: &str, file: &[u8]) -> Reply {
    let head = format!(
        "POST {SHOP}/migration/messages?mailbox={mailbox}&time=2020-01-02T09:00:00Z&from=0207&heard=true HTTP/1.1\r\n\
         host: x\r\nconnection: close\r\nauthorization: Bearer {}\r\ncontent-length: {}\r\n\r\n",
        node.operator,
        file.len()
    );
    node.raw(&[head.as_bytes(), file].concat()).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_warns_of_a_tenant_without_an_account_or_extensions() {
    let node = imported().await;
    let file = json!({"tenants": [{"name": "bare", "domain": "bare.example", "staged": true}]});
    assert_eq!(node.send("POST", "/v1/config", &node.operator, file).await.status, 200);
    let warnings = node.get("/v1/tenants/bare/migration").await.body["warnings"].to_string();
    assert!(warnings.contains("no `account`") && warnings.contains("no extension"), "{warnings}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_extension_that_came_without_a_login_is_a_missing_phone_only_once_it_has_a_password() {
    let node = imported().await;
    let locked = json!({"number": "102", "auth": "md5", "password_digest": {"sha256": "0".repeat(64)}});
    for (extension, missing) in [(locked, 1), (json!({"number": "102", "password": "very-secret"}), 2)] {
        node.apply(json!({"tenants": [{"name": "shop", "extensions": [extension]}]})).await;
        assert_eq!(node.get(&format!("{SHOP}/migration")).await.body["missing"], missing);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_activation_and_rollback_change_whether_a_tenant_is_staged() {
    let node = imported().await;
    let view = node.get(&format!("{SHOP}/migration")).await.body;
    assert_eq!([&view["state"], &view["phones"][0]["login"]], ["staged", "desk"]);
    assert_eq!([&view["arrived"], &view["missing"]], [0, 1]);
    let originated = send(&node, "POST", "calls", json!({"from": "101", "to": "101"})).await;
    assert_eq!(originated.status, 409, "{}", originated.text);
    assert_eq!(node.send("PATCH", SHOP, &node.operator, json!({"staged": false})).await.status, 422);

    assert_eq!(send(&node, "POST", "activate", json!({})).await.field("state"), "active");
    let again = node.send("POST", "/v1/config", &node.operator, import()).await;
    assert!(again.text.contains("tenant shop is active, and stays so"), "{}", again.text);
    assert_eq!(node.get(SHOP).await.body["staged"], Value::Null);
    assert_eq!(send(&node, "POST", "stage", json!({})).await.field("state"), "rolled_back");
    let audit = node.get("/v1/audit").await.text;
    assert!(
        audit.contains("activate the service for tenant shop") && audit.contains("stage the service"),
        "{audit}"
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_cannot_stage_a_customer() {
    let node = imported().await;
    send(&node, "POST", "activate", json!({})).await;
    let role = json!({"tenant": "shop", "role": "reseller"});
    let token = node.send("POST", "/v1/tokens", &node.operator, role).await.field("token");
    let customer = json!({"domain": "cafe.example", "account": {"rate_deck": "retail"}, "staged": true});
    let refused = node.send("PUT", "/v1/tenants/cafe", &token, customer).await;
    assert_eq!((refused.status, &refused.body["field"]), (422, &json!("staged")), "{}", refused.text);
    assert_eq!(node.send("POST", &format!("{SHOP}/stage"), &token, json!({})).await.status, 403);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_can_be_repeated_and_a_rollback_returns_only_what_is_new() {
    let node = imported().await;
    assert_eq!(node.get(&format!("{SHOP}/migration/report")).await.status, 404);
    let object = json!({"tenant": "shop", "kind": "extension", "source": "101", "result": "exact"});
    let report = json!({"format": 1, "system": "fusionpbx", "objects": [object]});
    for _ in 0..2 {
        assert_eq!(send(&node, "PUT", "migration/report", report.clone()).await.status, 200);
        let balance = send(&node, "PUT", "migration/balance", json!({"balance": "-7.50"})).await;
        assert_eq!(balance.field("opening_balance"), "-7.50");
        assert_eq!(upload(&node, "101", MP3).await.body["heard"], true);
    }
    assert_eq!(
        [upload(&node, "555", MP3).await.status, upload(&node, "101", b"%PDF-1").await.status],
        [404, 422]
    );
    assert_eq!(node.get(&format!("{SHOP}/migration/report")).await.body["objects"][0]["source"], "101");
    assert_eq!(node.get(&format!("{SHOP}/ledger")).await.column("amount"), ["-7.50", "0.00"]);
    let old = node.get(&format!("{SHOP}/messages")).await;
    assert_eq!(old.column("time"), ["2020-01-02T09:00:00.000Z"]);

    send(&node, "POST", "activate", json!({})).await;
    assert_eq!(send(&node, "PUT", "migration/balance", json!({"balance": "1"})).await.status, 409);
    send(&node, "POST", "charges", json!({"amount": "2", "text": "Installation"})).await;
    let view = node.cluster.view();
    let stored =
        view.all_of::<VoicemailMessage>(view.tenant_by_name("shop").unwrap().0).next().unwrap().clone();
    let new =
        VoicemailMessage { id: "new1".into(), call: CallId(1), time: view.time, heard: false, ..stored };
    let command = Command::Configure { changes: vec![ConfigChange::put("shop", new)] };
    node.cluster
        .propose(Principal::Node(node.cluster.node_id()), None, command)
        .await
        .unwrap()
        .outcome
        .unwrap();
    send(&node, "POST", "stage", json!({})).await;
    // The files of the ZIP are not compressed.
    let returns = node.get(&format!("{SHOP}/migration/returns")).await.text;
    for part in ["voicemail/101/new1.wav", "Installation", "\"balance_change\": \"-2.00\"", "\"messages\": 1"]
    {
        assert!(returns.contains(part), "{part}");
    }
    assert!(!returns.contains(old.column("id")[0]) && !returns.contains("opening balance"));
    node.stop().await;
}
