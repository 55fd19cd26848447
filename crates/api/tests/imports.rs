//! Tests the imports of rate sheets, phones and DIDs. The crate `tandem-sheets` tests the file formats.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const VERSIONS: &str = "/v1/rate-decks/carrier/versions";
const DEVICES: &str = "/v1/tenants/acme/devices";

async fn post_declaring(node: &Node, path: &str, length: usize, file: &str) -> Reply {
    let head = format!("POST {path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: {length}");
    node.raw(format!("{head}\r\nauthorization: Bearer {}\r\n\r\n{file}", node.operator).as_bytes()).await
}

async fn post(node: &Node, path: &str, file: &str) -> Reply {
    post_declaring(node, path, file.len(), file).await
}

async fn apply_deck(node: &Node, deck: Value) {
    let file = json!({"rate_decks": [deck]});
    let reply = node.request("POST", "/v1/config", &node.operator, Some(&file), &[]).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
}

async fn count(node: &Node, path: &str) -> usize {
    node.get(path).await.body["items"].as_array().unwrap().len()
}

#[tokio::test]
async fn a_rate_sheet_creates_a_version_for_each_date_and_its_mapping_is_saved() {
    let node = Node::start().await;
    apply_deck(&node, json!({"name": "carrier", "currency": "GBP"})).await;
    let sheet = "Prices\nCode;Tariff A;Valid from;Tariff B\n33;0,014;2024-03-01;0\n33;0,019;2061-01-01;0,0\n";
    assert!(post(&node, VERSIONS, sheet).await.text.contains("both match per_minute"));

    let path = format!("{VERSIONS}?map=per_minute%3DTariff%20A&save_map=true&since=2060-01-01T00:00:00Z");
    let preview = post(&node, &format!("{path}&dry_run=true"), sheet).await.body;
    let column = json!({"number": 2, "header": "Tariff A", "field": "per_minute", "first_value": "0,014"});
    assert_eq!(preview["columns"][1], column, "{preview}");
    assert_eq!(preview["changes"][0]["after"]["per_minute"], "0.014");
    assert_eq!(preview["later"][0]["changed"], 1);
    assert!(preview["notes"][0].as_str().unwrap().contains("line 1"), "{preview}");
    assert_eq!(count(&node, VERSIONS).await, 0);
    assert_eq!(post(&node, &path, sheet).await.status, 200);
    assert_eq!(count(&node, VERSIONS).await, 2);

    // An apply file that omits the mapping keeps it, and an empty list removes it.
    let dry_run = format!("{VERSIONS}?dry_run=true");
    apply_deck(&node, json!({"name": "carrier", "currency": "GBP"})).await;
    let again = post(&node, &dry_run, sheet).await;
    assert!(again.status == 200 && again.text.contains("saved mapping applies"), "{}", again.text);
    assert!(again.text.contains("of an earlier import replaces these rates at 2060"), "{}", again.text);
    apply_deck(&node, json!({"name": "carrier", "currency": "GBP", "import_map": []})).await;
    assert_eq!(post(&node, &dry_run, sheet).await.status, 422);
}

#[tokio::test]
async fn an_exported_deck_imports_again_without_a_change() {
    let node = Node::start().await;
    let rates = json!([
        {"prefix": "+1212", "per_minute": "0.004", "jurisdiction": "intrastate", "name": "New York, NY"},
        {"prefix": "+1212", "per_minute": "0.003", "increments": "6/6", "off_peak": "0.002", "class": "mobile"},
        {"prefix": "+33", "per_minute": "0.01", "connect": "0.05", "minimum": "0.10", "origins": ["+32", "+49"]},
        {"prefix": "+3389", "barred": true},
    ]);
    apply_deck(&node, json!({"name": "carrier", "currency": "GBP", "rates": rates})).await;
    let page = node.get("/v1/rate-decks/carrier/rates?limit=1").await.body;
    assert_eq!((page["items"].as_array().unwrap().len(), &page["total"]), (2, &json!(3)), "{page}");
    let before = node.get("/v1/rate-decks/carrier/rates").await.body;
    let file = node.get("/v1/rate-decks/carrier/rates?format=csv").await.text;
    assert!(file.contains("+33,,32 49,,,0.01,,0.05,0.10,1/1,,GBP\r\n"), "{file}");

    let imported = post(&node, &format!("{VERSIONS}?since=2020-01-01T00:00:00Z"), &file).await;
    assert_eq!((imported.status, &imported.body["changes"]), (200, &json!([])), "{}", imported.text);
    assert!(node.get(VERSIONS).await.body["items"][0]["backdated_until"].is_string());
    assert_eq!(node.get("/v1/rate-decks/carrier/rates").await.body, before);
}

#[tokio::test]
async fn the_only_rates_of_a_deck_in_use_are_withdrawn_only_by_force() {
    let node = Node::start().await;
    node.add_carriers().await;
    let versions = "/v1/rate-decks/north/versions";
    assert_eq!(post(&node, versions, "prefix,per_minute\n4420,0.012\n").await.status, 200);
    let listed = node.get(versions).await;
    for (query, status) in [("", 409), ("?force=true", 204)] {
        let path = format!("{versions}/{}{query}", listed.column("id")[0]);
        let reply = node.request("DELETE", &path, &node.operator, None, &[]).await;
        assert_eq!(reply.status, status, "{}", reply.text);
    }
}

#[tokio::test]
async fn a_list_of_phones_is_previewed_mapped_and_checked() {
    let node = Node::with_tenants().await;
    let list = "MAC,Manufacturer,Desk\n0015.65aa.bbcc,Yealink Network Technology,101\n001565aabbcd,Nobody,\n";
    let path = format!("{DEVICES}?model=T54W&map=extension%3DDesk");
    let preview = post(&node, &format!("{path}&dry_run=true"), list).await.body;
    let first = json!({"mac": "001565aabbcc", "vendor": "yealink", "model": "t54w", "extension": "101"});
    assert_eq!(preview["devices"][0], first, "{preview}");
    assert!(
        preview["notes"][0].as_str().unwrap().contains("nobody has no provisioning template"),
        "{preview}"
    );
    let refused = post(&node, &path, &list.replace("101", "999")).await;
    assert_eq!(refused.body["detail"], "line 2: \"999\" is not an extension of the tenant");
    assert_eq!(count(&node, DEVICES).await, 0);
    assert_eq!(post(&node, &path, list).await.body["rows"], 2);
    assert_eq!(count(&node, DEVICES).await, 2);

    let too_large = post_declaring(&node, DEVICES, 257 << 20, "").await;
    assert!(too_large.status == 413 && too_large.text.contains("256 MiB"), "{}", too_large.text);
}

/// Imports `file` while one request after the other patches a row. Returns the rows afterwards.
async fn import_beside_patches(
    node: &Node,
    (path, file): (&str, &str),
    rows: &[String],
    patch: Value,
) -> Vec<String> {
    let patches = async {
        for row in rows {
            let reply = node.send("PATCH", row, &node.operator, patch.clone()).await;
            assert_eq!(reply.status, 200, "{}", reply.text);
        }
    };
    let (imported, ()) = tokio::join!(post(node, path, file), patches);
    assert_eq!(imported.status, 200, "{}", imported.text);
    let mut after = Vec::new();
    for row in rows {
        after.push(node.get(row).await.text);
    }
    after
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_of_phones_undoes_no_concurrent_change() {
    let node = Node::with_tenants().await;
    let macs: Vec<String> = (0..300).map(|at| format!("001565aa{at:04x}")).collect();
    let file = format!("mac\n{}\n", macs.join("\n"));
    assert_eq!(post(&node, &format!("{DEVICES}?vendor=yealink&model=t54w"), &file).await.status, 200);
    let rows: Vec<String> = macs.iter().take(40).map(|mac| format!("{DEVICES}/{mac}")).collect();
    let path = format!("{DEVICES}?model=t46u");
    for device in import_beside_patches(&node, (&path, &file), &rows, json!({"extension": "101"})).await {
        assert!(device.contains("t46u") && device.contains(r#""extension":"101""#), "{device}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_of_contacts_undoes_no_concurrent_change() {
    let (node, book) = (Node::with_tenants().await, "/v1/tenants/acme/phone-book");
    let file = |prefix: &str| {
        let lines: Vec<String> = (100..400).map(|at| format!("Person {at},{prefix}{at}")).collect();
        format!("Name,Phone\n{}\n", lines.join("\n"))
    };
    assert_eq!(post(&node, book, &file("+442079460")).await.body["added"], 300);
    let listed = node.get("/v1/tenants/acme/contacts?limit=40").await;
    let rows: Vec<String> =
        listed.column("id").iter().map(|id| format!("/v1/tenants/acme/contacts/{id}")).collect();
    let patch = json!({"numbers": [{"number": "+441134960000"}]});
    for contact in import_beside_patches(&node, (book, &file("+447700900")), &rows, patch).await {
        assert!(contact.contains("+441134960000"), "{contact}");
    }
    node.stop().await;
}

#[tokio::test]
async fn a_list_of_dids_adds_the_numbers_that_no_range_has() {
    let node = Node::start().await;
    let held = json!({"name": "did-442079460100", "first": "+442079460102", "last": "+442079460103"});
    let applied = node
        .request("POST", "/v1/config", &node.operator, Some(&json!({"number_ranges": [held]})), &[])
        .await;
    assert_eq!(applied.status, 200, "{}", applied.text);
    let list = "DDI,Town,Rental (GBP)\n020 7946 0100 - 0104,London,0.10\n02079460105,London,0.10\n";
    post(&node, "/v1/inventory", list).await.assert_problem(422, "--map country=44");
    let path = "/v1/inventory?map=country%3D44";
    post(&node, &format!("{path}&supplier=nobody"), list).await.assert_problem(404, "nobody");

    let preview = post(&node, &format!("{path}&dry_run=true"), list).await.body;
    assert_eq!([&preview["added"], &preview["known"], &preview["range_count"]], [4, 2, 2], "{preview}");
    assert_eq!(count(&node, "/v1/inventory").await, 2);
    assert_eq!(post(&node, path, list).await.body, preview);
    let inventory = node.get("/v1/inventory?state=available").await;
    assert_eq!(
        inventory.column("range")[1..5],
        ["did-442079460100-2", "did-442079460100", "did-442079460100", "did-442079460104"]
    );
    assert_eq!(
        (inventory.column("number").len(), &inventory.body["items"][5]["monthly_cost"]),
        (6, &json!("0.10"))
    );

    let again = post(&node, path, list).await.body;
    assert_eq!([&again["added"], &again["known"]], [0, 6], "{again}");
    node.stop().await;
}
