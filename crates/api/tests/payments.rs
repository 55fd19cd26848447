//! Tests who may pay, enter and refund payments, and what bad requests are told. No job runs, so no gateway is called.

use std::time::Duration;

use crate::node::{Node, Reply};
use serde_json::{Value, json};
use tandem_state::Principal;
use tandem_state::commerce::{Action, GatewayReport, TenantAction};

const PASSWORD: &str = "a-long-one-please";
const TRANSFERS: &str = "/v1/tenants/acme/bank-transfers";

/// Starts a node where acme and the reseller globex are direct customers with a gateway, and shop is globex's customer.
async fn start() -> Node {
    let node = Node::with_tenants().await;
    let tenant = |name: &str| json!({"name": name, "currency": "GBP", "account": {"rate_deck": "retail"}});
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "payment_gateways": [{"name": "card", "kind": "stripe", "url": "http://127.0.0.1:9", "secret_key": "sk_test_1",
            "minimum": "1.00"}],
        "tenants": [tenant("acme"), tenant("globex")],
        "users": [{"email": "rita@globex.example", "role": "reseller", "tenant": "globex", "password": PASSWORD}],
    }))
    .await;
    let shop = json!({"name": "shop", "domain": "shop.example", "currency": "GBP", "reseller": "globex",
        "account": {"rate_deck": "retail"}});
    node.apply(json!({"tenants": [shop]})).await;
    node
}

/// Does the job's part: waits for a payment, and reports its page. Returns its return URL.
async fn open_page(node: &Node) -> String {
    loop {
        let view = node.cluster.view();
        if let Some(((tenant, id), payment)) = view.commerce.payments().iter().next() {
            let (session, checkout_url) = ("cs_1".into(), "https://pay.example/cs_1".into());
            let report = Box::new(GatewayReport { session, checkout_url, ..GatewayReport::default() });
            let command = Action::Tenant(*tenant, TenantAction::ReportPayment(*id, report)).into();
            node.cluster.propose(Principal::Node(node.cluster.node_id()), None, command).await.unwrap();
            return payment.request.return_url.clone();
        }
        assert!(node.cluster.wait_applied(view.position + 1, Duration::from_secs(20)).await);
    }
}

async fn post_with_key(node: &Node, path: &str, token: &str, body: &Value) -> Reply {
    node.request("POST", path, token, Some(body), &[("idempotency-key", "once")]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payment_waits_for_its_page_and_a_repeated_request_gets_the_same_one() {
    let node = start().await;
    let (admin, body) = (node.tenant_token("acme").await, json!({"amount": "20"}));
    let pay = || post_with_key(&node, "/v1/tenants/acme/payments", &admin, &body);
    let (created, return_url) = tokio::join!(pay(), open_page(&node));
    assert_eq!((created.status, created.field("checkout_url")), (201, "https://pay.example/cs_1".into()));
    assert_eq!((created.field("state"), created.field("amount")), ("pending".into(), "20.00".into()));
    let own_url = node.cluster.view().nodes.records().values().next().unwrap().api_url.clone();
    assert_eq!(return_url, format!("{own_url}/t/acme/billing"));
    assert_eq!(pay().await.body, created.body);
    assert_eq!(created.body["gateway"], Value::Null, "only staff see the gateway");
    assert_eq!(node.get("/v1/payments").await.column("gateway"), ["card"]);
    assert_eq!(node.get(&format!("/v1/tenants/globex/payments/{}", created.field("id"))).await.status, 404);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bad_request_names_its_field_and_starts_nothing() {
    let node = start().await;
    for (body, field) in [
        (json!({}), "amount"),
        (json!({"amount": "-5.00"}), "amount"),
        (json!({"amount": "0.50"}), "amount"),
        (json!({"amount": "5.001"}), "amount"),
        (json!({"invoice": "17"}), "invoice"),
        (json!({"amount": "5.00", "invoice": "17"}), "invoice"),
        (json!({"amount": "5.00", "card": "pm_unknown"}), "card"),
        (json!({"amount": "5.00", "return_url": "/billing"}), "return_url"),
    ] {
        let reply = node.send("POST", "/v1/tenants/acme/payments", &node.operator, body.clone()).await;
        assert_eq!((reply.status, &reply.body["field"]), (422, &json!(field)), "{body}: {}", reply.text);
    }
    let without_gateway =
        node.send("POST", "/v1/tenants/shop/payments", &node.operator, json!({"amount": "5"})).await;
    assert_eq!(without_gateway.status, 409, "{}", without_gateway.text);
    assert_eq!(node.get("/v1/tenants/shop/payment-settings").await.body["available"], false);
    assert!(node.get("/v1/payments").await.column("id").is_empty());
    for (gateway, status) in [("card", 400), ("other", 404)] {
        let unsigned =
            node.send("POST", &format!("/v1/payment-gateways/{gateway}/webhook"), "", json!({})).await;
        assert_eq!(unsigned.status, status, "{}", unsigned.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_transfer_is_entered_once_and_refunded_once() {
    let node = start().await;
    let transfer = json!({"amount": "30.00", "reference": "FP-1"});
    let id = node.send("POST", TRANSFERS, &node.operator, transfer.clone()).await.field("id");
    assert_eq!(node.send("POST", TRANSFERS, &node.operator, transfer).await.status, 409);
    assert_eq!(node.get("/v1/tenants/acme/account").await.field("balance"), "30.00");

    let (refunds, all) = (format!("/v1/tenants/acme/payments/{id}/refunds"), json!({"reason": "paid twice"}));
    let too_much =
        node.send("POST", &refunds, &node.operator, json!({"amount": "31", "reason": "typo"})).await;
    assert_eq!((too_much.status, &too_much.body["field"]), (422, &json!("amount")));
    for _ in 0..2 {
        assert_eq!(post_with_key(&node, &refunds, &node.operator, &all).await.field("refunded"), "30.00");
    }
    assert_eq!(node.send("POST", &refunds, &node.operator, all).await.status, 409);
    assert_eq!(node.get("/v1/tenants/acme/account").await.field("balance"), "0.00");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_is_staff_only_for_its_customers() {
    let node = start().await;
    let rita = node.log_in("rita@globex.example", PASSWORD).await.field("token");
    let admin = node.tenant_token("shop").await;
    for (tenant, token, status) in
        [("shop", &rita, 201), ("globex", &rita, 403), ("acme", &rita, 404), ("shop", &admin, 403)]
    {
        let (path, amount) = (format!("/v1/tenants/{tenant}/bank-transfers"), json!({"amount": "5.00"}));
        let id = node.send("POST", &path, &node.operator, amount.clone()).await.field("id");
        assert_eq!(node.send("POST", &path, token, amount).await.status, status, "{tenant}");
        let refunds = format!("/v1/tenants/{tenant}/payments/{id}/refunds");
        assert_eq!(
            node.send("POST", &refunds, token, json!({"reason": "why not"})).await.status,
            status,
            "{tenant}"
        );
    }
    assert_eq!(node.request("GET", "/v1/payments", &rita, None, &[]).await.column("tenant"), ["shop"; 3]);
    let first = node.get("/v1/payments?limit=2").await;
    let rest = node.get(&format!("/v1/payments?cursor={}", first.field("next_cursor"))).await;
    assert_eq!(
        [first.column("tenant"), rest.column("tenant")].concat(),
        ["shop", "acme", "globex", "shop", "shop"]
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn payment_settings_are_checked_and_stored() {
    let node = start().await;
    let admin = node.tenant_token("acme").await;
    let put = |body: Value| node.send("PUT", "/v1/tenants/acme/payment-settings", &admin, body);
    let top_up = |limit: &str| json!({"below": "5.00", "amount": "20.00", "daily_limit": limit});
    assert_eq!(put(json!({"auto_top_up": top_up("10.00")})).await.body["field"], "auto_top_up.daily_limit");
    assert_eq!(put(json!({"default_card": "pm_unknown"})).await.body["field"], "default_card");
    let stored = put(json!({"auto_top_up": top_up("60.00"), "auto_pay": false})).await.body;
    assert_eq!((&stored["auto_top_up"], &stored["minimum"]), (&top_up("60.00"), &json!("1.00")));
    let switched_off = put(json!({})).await.body;
    assert_eq!((&switched_off["auto_top_up"], &switched_off["auto_pay"]), (&Value::Null, &json!(false)));
    node.stop().await;
}
