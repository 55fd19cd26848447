//! Tests one-off charges, write-offs, and the books of a deleted tenant. No job runs, so no invoice is issued.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

async fn start(account: Value) -> Node {
    let node = Node::with_tenants().await;
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "issuers": [{"name": "us", "address": ["Provider Ltd"]}],
        "tenants": [{"name": "shop", "domain": "shop.example", "currency": "GBP", "account": account}],
    }))
    .await;
    node
}

async fn post(node: &Node, list: &str, body: Value) -> Reply {
    node.send("POST", &format!("/v1/tenants/shop/{list}"), &node.operator, body).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_charge_keeps_its_tax_and_its_tenant_until_it_is_invoiced() {
    let node = start(json!({"rate_deck": "retail", "invoices": {"issuer": "us", "tax_percent": "20"}})).await;
    for (amount, text, field) in [("0", "Visit", "amount"), ("5.001", "Visit", "amount"), ("5", " ", "text")]
    {
        assert_eq!(
            post(&node, "charges", json!({"amount": amount, "text": text})).await.body["field"],
            field
        );
    }
    let charged = post(&node, "charges", json!({"amount": "50", "text": "Installation"})).await;
    assert_eq!((charged.status, charged.field("balance")), (201, "-50.00".into()));
    let entry = node.get("/v1/tenants/shop/ledger").await.body["items"][0].clone();
    assert_eq!([&entry["kind"], &entry["issuer"], &entry["tax_percent"]], ["charge", "us", "20.00"]);
    assert_eq!(
        post(&node, "write-offs", json!({"reason": "insolvent"})).await.status,
        409,
        "it is not due yet"
    );
    post(&node, "bank-transfers", json!({"amount": "50"})).await;
    let refused = node.request("DELETE", "/v1/tenants/shop", &node.operator, None, &[]).await;
    assert!(refused.text.contains("not invoiced yet"), "{}", refused.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_ledger_and_the_payments_outlive_their_tenant() {
    let node = start(json!({"rate_deck": "retail", "balance": "-30", "credit_limit": "30"})).await;
    post(&node, "bank-transfers", json!({"amount": "20"})).await;
    assert_eq!(post(&node, "write-offs", json!({"reason": "insolvent"})).await.field("balance"), "0.00");
    let id = node.tenant_id("shop");
    assert_eq!(node.request("DELETE", "/v1/tenants/shop", &node.operator, None, &[]).await.status, 204);
    assert_eq!(node.get("/v1/payments").await.column("tenant"), [format!("shop#{id}")]);
    for name in ["shop".to_owned(), format!("shop%23{id}")] {
        let ledger = node.get(&format!("/v1/tenants/{name}/ledger")).await;
        assert_eq!(ledger.column("kind"), ["write_off", "top_up", "opening"]);
        assert_eq!(node.get(&format!("/v1/tenants/{name}/payments")).await.column("amount"), ["20.00"]);
    }
    let other = node.tenant_token("acme").await;
    assert_eq!(node.request("GET", "/v1/tenants/shop/ledger", &other, None, &[]).await.status, 404);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_peppol_id_stays_until_it_is_cleared() {
    let node = start(json!({"rate_deck": "retail", "invoices": {"issuer": "us"}})).await;
    let put = |body: Value| node.send("PUT", "/v1/tenants/shop/billing-details", &node.operator, body);
    assert_eq!(put(json!({"peppol_id": "0088:5790000435969"})).await.body["field"], "peppol_id");
    assert_eq!(put(json!({"peppol_id": "0088:5790000435968"})).await.status, 200);
    assert_eq!(put(json!({"buyer_reference": "PO-1"})).await.field("peppol_id"), "0088:5790000435968");
    assert_eq!(put(json!({"peppol_id": ""})).await.status, 200);
    assert_eq!(node.get("/v1/tenants/shop/billing-details").await.field("peppol_id"), "");
    let unknown =
        node.send("POST", "/v1/invoices/00000001/acknowledge-fault", &node.operator, Value::Null).await;
    assert_eq!(unknown.status, 404);
    node.stop().await;
}
