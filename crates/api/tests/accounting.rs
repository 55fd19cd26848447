//! Tests the journal, the reports on money and the import of bank statements. No job runs, so no invoice is issued.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

/// The tenant `shop` owes 30.00. `resold` is a customer of `partner`, and has 5.00. Returns the reseller's token too.
async fn start() -> (Node, String) {
    let node = Node::start().await;
    let tenant = |name: &str, balance: &str, reseller: &str| {
        json!({"name": name, "domain": format!("{name}.example"), "currency": "GBP", "reseller": reseller,
            "account": {"rate_deck": "retail", "balance": balance, "credit_limit": "100"}})
    };
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "tenants": [tenant("shop", "-30", ""), tenant("partner", "0", ""), tenant("resold", "5", "partner")],
    }))
    .await;
    let body = json!({"tenant": "partner", "role": "reseller"});
    let token = node.send("POST", "/v1/tokens", &node.operator, body).await.field("token");
    (node, token)
}

async fn post(node: &Node, path: &str, body: Value) -> Reply {
    let reply = node.send("POST", path, &node.operator, body).await;
    assert!(reply.status < 300, "{path}: {}", reply.text);
    reply
}

async fn import(node: &Node, token: &str, query: &str, rows: &[&str]) -> Value {
    let today = node.cluster.now().rfc3339();
    let lines: Vec<String> =
        rows.iter().map(|row| format!("{},{row}\n", today.get(..10).unwrap_or_default())).collect();
    let file = format!("Date,Name,Reference,Amount\n{}", lines.concat());
    let head = format!("POST /v1/bank-statements{query} HTTP/1.1\r\nhost: x\r\nconnection: close");
    let request =
        format!("{head}\r\ncontent-length: {}\r\nauthorization: Bearer {token}\r\n\r\n{file}", file.len());
    let reply = node.raw(request.as_bytes()).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply.body
}

#[tokio::test(flavor = "multi_thread")]
async fn a_period_begins_with_its_balances_and_keeps_a_deleted_tenant() {
    let (node, _) = start().await;
    let cut = node.cluster.view().time.plus_ms(1);
    while node.cluster.now() <= cut.plus_ms(5) {
        tokio::task::yield_now().await;
    }
    let cut = cut.rfc3339();
    post(&node, "/v1/tenants/shop/bank-transfers", json!({"amount": "30", "value_date": "2026-01-14"})).await;
    let shop = format!("shop#{}", node.tenant_id("shop"));
    assert_eq!(node.get(&format!("/v1/tenants/shop/ledger?since={cut}")).await.column("kind"), ["top_up"]);
    assert_eq!(node.get(&format!("/v1/tenants/shop/ledger?until={cut}")).await.column("kind"), ["opening"]);
    assert_eq!(node.get(&format!("/v1/payments?since={cut}")).await.column("value_date"), ["2026-01-14"]);
    assert!(node.get(&format!("/v1/payments?until={cut}")).await.column("id").is_empty());
    assert_eq!(node.request("DELETE", "/v1/tenants/shop", &node.operator, None, &[]).await.status, 204);

    let journal = node.get(&format!("/v1/journal?since={cut}&own=true")).await;
    assert_eq!(journal.column("kind"), ["brought_forward", "top_up"]);
    assert_eq!(journal.column("debit"), [format!("assets:receivable:{shop}"), "assets:payments".to_owned()]);
    assert_eq!(journal.body["items"][1]["value_date"], "2026-01-14");
    let first = node.get(&format!("/v1/journal?since={cut}&own=true&limit=1")).await;
    let rest =
        node.get(&format!("/v1/journal?since={cut}&own=true&cursor={}", first.field("next_cursor"))).await;
    assert_eq!(rest.column("kind"), ["top_up"]);
    assert_eq!(node.get(&format!("/v1/journal?until={cut}&format=csv")).await.text.lines().count(), 3);
    let text = node.get(&format!("/v1/journal?since={cut}&format=ledger")).await.text;
    assert!(text.contains("    resellers:partner:assets:receivable:resold  = -5.00 GBP\n"), "{text}");
    let before = node.get(&format!("/v1/reports/balances?until={cut}&tenant=shop")).await;
    assert_eq!((before.column("tenant"), before.column("balance")), (vec![shop.as_str()], vec!["-30.00"]));
    assert_eq!(node.get("/v1/reports/balances?tenant=shop").await.column("balance"), ["0.00"]);
    assert_eq!(node.get("/v1/journal?since=2027-02-01&until=2027-01-01").await.status, 400);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_and_the_provider_each_get_their_own_sales_and_receivables() {
    let (node, token) = start().await;
    post(&node, "/v1/tenants/resold/charges", json!({"amount": "7", "text": "Visit"})).await;
    post(&node, "/v1/tenants/shop/charges", json!({"amount": "50", "text": "Installation"})).await;
    let get = async |path: &str| node.request("GET", path, &token, None, &[]).await;
    assert_eq!(
        get("/v1/journal").await.column("credit"),
        ["assets:receivable:resold", "revenues:other_revenue"]
    );
    assert_eq!(get("/v1/journal?tenant=shop").await.status, 404);
    assert_eq!(get("/v1/reports/balances").await.column("balance"), ["-2.00"]);
    assert_eq!(get("/v1/reports/receivables").await.column("uninvoiced"), ["2.00"]);
    assert_eq!(get("/v1/reports/sales").await.column("one_off"), ["7.00"]);
    assert_eq!(node.get("/v1/reports/sales").await.column("one_off"), ["50.00"]);
    assert_eq!(node.get("/v1/reports/receivables?own=true").await.column("total"), ["80.00"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_gets_the_entries_of_its_own_time_and_no_others() {
    let (node, token) = start().await;
    for (reseller, amount) in [("partner", "7"), ("", "11")] {
        node.apply(json!({"tenants": [{"name": "shop", "reseller": reseller}]})).await;
        post(&node, "/v1/tenants/shop/charges", json!({"amount": amount, "text": "Visit"})).await;
    }
    let journal = node.request("GET", "/v1/journal", &token, None, &[]).await;
    let rows = journal.body["items"].as_array().unwrap().iter().filter(|row| row["tenant"] == "shop");
    let balances: Vec<&str> = rows.map(|row| row["balance"].as_str().unwrap()).collect();
    assert_eq!(balances, ["-30.00", "-37.00", "0.00"]);
    let own = node.get("/v1/journal?own=true&tenant=shop").await;
    assert_eq!(own.column("kind"), ["opening", "issuer_transfer", "issuer_transfer", "charge"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_misspelt_parameter_is_refused_instead_of_widening_a_report() {
    let (node, _) = start().await;
    for route in ["journal", "reports/balances", "reports/receivables", "reports/tax", "reports/sales"] {
        assert_eq!(
            node.get(&format!("/v1/{route}?until=2026-01-01&format=csv&limit=100&q=")).await.status,
            200,
            "{route}"
        );
        let refused = node.get(&format!("/v1/{route}?before=2026-01-01")).await;
        assert_eq!((refused.status, refused.body["field"].as_str()), (400, Some("before")), "{route}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_issuer_warns_of_its_invoice() {
    let (node, _) = start().await;
    let by = |issuer: &str| {
        let account = json!({"rate_deck": "retail", "credit_limit": "50", "invoices": {"issuer": issuer}});
        json!({"issuers": [{"name": issuer, "address": ["Provider Ltd"]}],
            "tenants": [{"name": "shop", "account": account}]})
    };
    for (issuer, is_warned) in [("us", false), ("them", true)] {
        let applied = post(&node, "/v1/config", by(issuer)).await;
        assert_eq!(applied.text.contains("so far at once"), is_warned, "{}", applied.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn overlapping_statements_keep_each_transfer_once_and_staff_book_it_once() {
    let (node, token) = start().await;
    let counts = |result: &Value| [result["unassigned"].clone(), result["known"].clone()];
    let transfer = "Shop Ltd,Top-up,10.00";
    assert_eq!(counts(&import(&node, &node.operator, "?dry_run=true", &[transfer]).await), [1, 0]);
    assert_eq!(counts(&import(&node, &node.operator, "", &[transfer]).await), [1, 0]);
    let later = import(&node, &node.operator, "", &[transfer, "Landlord,Rent,-9.00", transfer]).await;
    assert_eq!(counts(&later), [1, 1]);
    assert_eq!(counts(&import(&node, &node.operator, "", &[transfer, transfer]).await), [0, 2]);

    let waiting = node.get("/v1/bank-transfers?unassigned=true").await;
    let ids = waiting.column("id");
    assert_eq!((ids.len(), later["transfers"][0]["similar_to"].as_str()), (2, Some(ids[1])));
    let assign = format!("/v1/bank-transfers/{}/assign", ids[0]);
    let parts = json!({"parts": [{"tenant": "shop"}, {"tenant": "partner", "amount": "4"}]});
    assert_eq!(
        node.send("POST", &assign, &token, parts.clone()).await.status,
        404,
        "it is not the reseller's"
    );
    assert_eq!(post(&node, &assign, parts.clone()).await.field("state"), "booked");
    assert_eq!(node.send("POST", &assign, &node.operator, parts).await.status, 409);
    post(&node, &format!("/v1/bank-transfers/{}/ignore", ids[1]), json!({})).await;
    assert!(node.get("/v1/bank-transfers?unassigned=true").await.column("id").is_empty());
    assert_eq!(node.get("/v1/tenants/shop/account").await.field("balance"), "-24.00");
    assert_eq!(counts(&import(&node, &token, "", &[transfer]).await), [1, 0], "a reseller has its own bank");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_seller_keeps_its_own_mapping_for_a_banks_layout() {
    let (node, token) = start().await;
    let text = |result: Value| result["transfers"][0]["text"].clone();
    import(&node, &token, "?map=ignore%3DReference&save_map=true&dry_run=true", &["Ann,first,1.00"]).await;
    assert_eq!(
        text(import(&node, &token, "", &["Ann,first,1.00"]).await),
        "first",
        "a dry run saves nothing"
    );
    import(&node, &token, "?map=ignore%3DReference&save_map=true", &["Ann,second,2.00"]).await;
    assert_eq!(text(import(&node, &token, "", &["Ann,third,3.00"]).await), "");
    assert_eq!(text(import(&node, &node.operator, "", &["Ann,third,3.00"]).await), "third");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_seller_closes_its_own_books_and_never_the_future() {
    let (node, token) = start().await;
    node.apply(json!({"issuers": [{"name": "us", "address": ["We"]}]})).await;
    let close = async |token: &str, body| node.send("POST", "/v1/closed-periods", token, body).await.status;
    assert_eq!(
        close(&token, json!({"issuer": "us", "until": "2026-02-01"})).await,
        404,
        "it invoices none of its customers"
    );
    assert_eq!(close(&token, json!({"until": "2026-02-01"})).await, 201);
    for (until, status) in [("2026-01-01", 409), ("2999-01-01", 422), ("February", 422)] {
        assert_eq!(close(&token, json!({ "until": until })).await, status, "{until}");
    }
    assert_eq!(close(&node.operator, json!({"issuer": "them", "until": "2026-01-01"})).await, 404);
    assert_eq!(close(&node.operator, json!({"issuer": "us", "until": "2026-01-01"})).await, 201);
    assert_eq!(
        node.request("GET", "/v1/closed-periods", &token, None, &[]).await.column("until"),
        ["2026-02-01"]
    );
    for tenant in ["shop", "resold"] {
        let transfer = json!({"amount": "1", "value_date": "2026-01-14"});
        post(&node, &format!("/v1/tenants/{tenant}/bank-transfers"), transfer).await;
    }
    for (tenant, date) in [("shop", "2026-01-14"), ("resold", "2026-02-01")] {
        let journal = node.get(&format!("/v1/journal?until=2026-03-01&summary=true&tenant={tenant}")).await;
        assert_eq!(journal.column("date"), [date]);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quote_names_the_credit_without_which_the_order_is_refused() {
    let node = Node::start().await;
    let invoices = json!({"issuer": "us", "pricing": "net", "tax_percent": "20"});
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "issuers": [{"name": "us", "address": ["We"]}],
        "plans": [{"name": "team", "currency": "GBP", "monthly": "10", "per_extension": "2"}],
        "products": [{"name": "fax", "kind": "addon", "currency": "GBP", "setup": "5", "monthly": "3"}],
        "tenants": [{"name": "shop", "domain": "shop.example", "currency": "GBP",
            "account": {"rate_deck": "retail", "balance": "4", "plans": ["team"], "invoices": invoices}}],
    }))
    .await;
    let quote = async |body| {
        let reply = post(&node, "/v1/tenants/shop/quote", body).await;
        ["monthly_before", "monthly_after", "one_time", "credit_missing"].map(|name| reply.field(name))
    };
    assert_eq!(quote(json!({"extensions": 12})).await, ["12.00", "40.80", "0.00", "0.00"]);
    let order = json!({"items": [{"product": "fax"}]});
    assert_eq!(quote(order.clone()).await, ["12.00", "15.60", "6.00", "5.60"]);
    for (amount, status) in [("5.59", 402), ("0.01", 201)] {
        post(&node, "/v1/tenants/shop/bank-transfers", json!({ "amount": amount })).await;
        assert_eq!(
            node.send("POST", "/v1/tenants/shop/orders", &node.operator, order.clone()).await.status,
            status
        );
    }
    assert_eq!(
        node.send("POST", "/v1/tenants/shop/quote", &node.operator, order).await.status,
        409,
        "it has the add-on"
    );
    node.stop().await;
}
