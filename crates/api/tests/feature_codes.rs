//! Tests a tenant's feature codes, its blocklist, and the searches and reports by account code.

use crate::node::Node;
use crate::node::cdrs::cdr;
use serde_json::{Value, json};
use tandem_state::Cdr;

const CODES: &str = "/v1/tenants/acme/feature-codes";
const BLOCKLIST: &str = "/v1/tenants/acme/blocklist";

#[tokio::test]
async fn an_administrator_changes_the_codes_and_apply_names_collisions() {
    let node = Node::with_tenants().await;
    let admin = node.tenant_token("acme").await;
    assert_eq!(node.get(CODES).await.body["active"]["park"], "*5");
    let saved = node.send("PUT", CODES, &admin, json!({"preset": "freepbx", "codes": {"monitor": ""}})).await;
    assert_eq!(saved.body["active"]["park"], "7", "{}", saved.text);
    assert!(saved.body["active"].get("monitor").is_none());
    let taken = node.send("PUT", CODES, &admin, json!({"codes": {"directory": "101"}})).await;
    assert!(
        taken.text.contains("directory collides with the extension or internal number 101"),
        "{}",
        taken.text
    );

    let apply =
        async |acme: Value| node.send("POST", "/v1/config", &node.operator, json!({"tenants": [acme]})).await;
    let twice = apply(json!({"name": "acme", "feature_codes": {"codes": {"dnd_on": "*78"}}})).await;
    assert!(twice.text.contains("speed_dial (*7) collides with dnd_on (*78)"), "{}", twice.text);
    let hiding =
        apply(json!({"name": "acme", "extensions": [{"number": "71", "password": "very-secret"}]})).await;
    assert!(
        hiding.text.contains("park collides with the extension or internal number 71"),
        "{}",
        hiding.text
    );
    assert_eq!(node.get(CODES).await.body["preset"], "freepbx", "a file without the key keeps the table");
    node.stop().await;
}

#[tokio::test]
async fn the_blocklist_takes_national_numbers_and_is_named_in_an_erasures_preview() {
    let node = Node::with_tenants().await;
    let admin = node.tenant_token("acme").await;
    let rules = json!({"country": "44", "national": "0"});
    node.apply(
        json!({"tenants": [{"name": "acme", "dial_rules": rules, "blocklist": ["0870*", "anonymous"]}]}),
    )
    .await;
    let change = json!({"add": ["020 7946 0999"], "remove": ["anonymous"]});
    let changed = node.send("POST", BLOCKLIST, &admin, change).await;
    assert_eq!(changed.body, json!({"callers": ["+442079460999", "+44870*"]}));
    let refused = node.send("POST", BLOCKLIST, &admin, json!({"add": ["+441", "spam"]})).await;
    assert!(refused.text.contains("cannot have spam"), "{}", refused.text);
    assert_eq!(node.get(BLOCKLIST).await.body, changed.body);
    let preview = node.get("/v1/tenants/acme/personal-data?number=02079460999").await;
    assert_eq!(preview.body["configured_in"], json!(["tenant acme"]), "{}", preview.text);
    node.stop().await;
}

#[tokio::test]
async fn an_erasures_preview_names_the_rotas_and_rooms_that_call_the_person() {
    let node = Node::with_tenants().await;
    let rotas = json!([{"name": "duty", "members": ["+442079460999"]}]);
    let rooms = json!([{"name": "all", "pages": true, "calls": ["+442079460999"]}]);
    node.apply(json!({"tenants": [{"name": "acme", "rotas": rotas, "rooms": rooms}]})).await;
    let preview = node.get("/v1/tenants/acme/personal-data?number=%2B442079460999").await;
    let named = preview.body["configured_in"].to_string();
    assert!(named.contains("rota duty") && named.contains("room all"), "{}", preview.text);
    node.stop().await;
}

#[tokio::test]
async fn calls_are_listed_exported_and_summed_by_account_code() {
    let node = Node::with_tenants().await;
    let tenants = [node.tenant_id("acme")];
    let coded = (0..).zip(["4711", "", "4711", "12"]);
    node.archive(coded.map(|(nth, code)| Cdr { account_code: code.to_owned(), ..cdr(nth, &tenants) })).await;
    let listed = node.get("/v1/tenants/acme/cdrs?account_code=4711").await;
    assert_eq!(listed.column("account_code"), ["4711", "4711"]);
    let file = node.get("/v1/tenants/acme/cdrs?account_code=12&format=csv&columns=account_code").await;
    assert!(file.text.contains("account_code\r\n12\r\n"), "{}", file.text);
    let report = node.get("/v1/tenants/acme/reports/traffic?by=account_code").await;
    assert_eq!(report.column("key"), ["12", "4711"], "{}", report.text);
    assert_eq!(report.body["items"][1]["attempts"], 2);
    node.stop().await;
}

#[tokio::test]
async fn an_omitted_field_keeps_its_value() {
    let node = Node::with_tenants().await;
    let put = async |body: Value| node.send("PUT", CODES, &node.operator, body).await.body;
    let (codes, caller_ids) = (json!({"monitor": ""}), json!({"1": "+441"}));
    put(json!({"codes": codes, "caller_ids": caller_ids})).await;
    let kept = put(json!({"preset": "freepbx"})).await;
    assert_eq!([&kept["codes"], &kept["caller_ids"]], [&codes, &caller_ids]);
    let cleared = put(json!({"caller_ids": {}})).await;
    assert_eq!([&cleared["preset"], &cleared["caller_ids"]], [&json!("freepbx"), &json!({})]);
    node.stop().await;
}

#[tokio::test]
async fn account_codes_are_required_only_while_they_can_be_dialled() {
    let node = Node::with_tenants().await;
    let put = async |body: Value| node.send("PUT", CODES, &node.operator, body).await;
    let rule = json!({"required": true, "allowed": ["12", "4711"]});
    put(json!({"account_codes": {"required": true, "allowed": ["4711", "12", "12"]}})).await;
    assert_eq!(put(json!({"preset": "freepbx"})).await.body["account_codes"], rule);
    for bad in [json!({"codes": {"account_code": ""}}), json!({"account_codes": {"allowed": ["12a"]}})] {
        assert_eq!(put(bad).await.status, 422);
    }
    let cleared = put(json!({"account_codes": {}})).await;
    assert_eq!(cleared.body["account_codes"], json!({"required": false, "allowed": []}));
    node.stop().await;
}
