//! Changes of plan, shipments, and a reseller's own issuers, plans and rate decks.

use serde_json::{Value, json};

use crate::node::Reply;
use crate::node::shop::{Shop, address};

async fn get(shop: &Shop, token: &str, path: &str) -> Reply {
    shop.node.request("GET", path, token, None, &[]).await
}

fn plan() -> Value {
    json!({"currency": "GBP", "monthly": "7.00", "public": true})
}

/// A shop in which Rita owns the issuer, plan and rate deck `globex.own`. Returns the token of a second reseller.
async fn with_two_resellers() -> (Shop, String) {
    let shop = Shop::open().await;
    let deck = json!({"currency": "GBP", "markup": {"on": "retail", "percent": "20"}});
    for (list, body) in [("issuers", json!({"address": ["Globex"]})), ("plans", plan()), ("rate-decks", deck)]
    {
        let put = shop.node.send("PUT", &format!("/v1/{list}/globex.own"), &shop.rita, body).await;
        assert_eq!((put.status, put.body["reseller"].as_str()), (200, Some("globex")), "{}", put.text);
    }
    let rival = json!({"tenant": "acme", "role": "reseller"});
    let rival = shop.node.send("POST", "/v1/tokens", &shop.operator, rival).await.field("token");
    (shop, rival)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_downgrade_is_shown_until_the_tenant_keeps_its_plan() {
    let shop = Shop::open().await;
    assert_eq!(shop.order(&shop.acme, "acme", json!([{"plan": "team"}])).await.status, 201);
    assert_eq!(shop.get(&shop.acme, "acme/catalog").await.body["plans"][0]["starts_next_month"], true);
    let order = shop.order(&shop.acme, "acme", json!([{"plan": "solo"}])).await;
    assert_eq!(order.body["next_plan"]["name"], "solo", "{}", order.text);
    let paid = shop.get(&shop.acme, "acme/subscriptions").await;
    assert_eq!((paid.column("name"), &paid.body["next_plan"]["order"]), (vec!["team"], &order.body["id"]));
    let keep = "acme/subscriptions/keep-plan";
    let kept = shop.call("POST", &shop.acme, keep).await;
    assert_eq!((kept.status, &kept.body["next_plan"]), (200, &Value::Null));
    assert_eq!(shop.get(&shop.acme, "acme/orders").await.column("state"), ["cancelled", "completed"]);
    shop.call("POST", &shop.acme, keep).await.assert_problem(409, "no change of plan");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_ship_the_handsets_of_orders_with_and_without_an_address() {
    let shop = Shop::open().await;
    let handsets = ["001565aabb10", "001565aabb11"].map(|mac| json!({"mac": mac, "product": "t54w"}));
    shop.node.apply(json!({"handsets": handsets})).await;
    let order = async |address: Value| {
        let body = json!({"items": [{"product": "t54w"}], "delivery_address": address});
        shop.send("POST", &shop.acme, "acme/orders", body).await
    };
    let refused = order(json!({"name": "Acme"})).await;
    assert_eq!((refused.status, refused.body["field"].as_str()), (422, Some("delivery_address")));
    let first = order(address()).await;
    assert_eq!(first.body["shipment"]["address"], address());
    let second = shop.order(&shop.acme, "acme", json!([{"product": "t54w"}])).await;
    assert_eq!(
        (second.field("state"), &second.body["shipment"]["state"]),
        ("completed".into(), &json!("to_ship"))
    );
    let path = |action: &str| format!("acme/orders/{}/{action}", second.field("id"));
    assert_eq!(shop.send("PUT", &shop.acme, &path("delivery-address"), address()).await.status, 200);

    let tracking = json!({"courier": "DHL", "tracking_number": " 0034 "});
    assert_eq!(shop.send("POST", &shop.acme, &path("ship"), tracking.clone()).await.status, 403);
    let script = json!({"tracking_url": "javascript:void(0)"});
    shop.send("POST", &shop.operator, &path("ship"), script).await.assert_problem(422, "tracking_url");
    let shipped = shop.send("POST", &shop.operator, &path("ship"), tracking).await.body;
    assert_eq!([&shipped["shipment"]["state"], &shipped["shipment"]["tracking_number"]], ["shipped", "0034"]);
    assert_eq!(shop.node.get("/v1/shipments").await.column("id"), [first.field("id")]);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_bills_its_customer_by_its_own_issuer_plan_and_rate_deck() {
    let (shop, _) = with_two_resellers().await;
    let account = json!({"rate_deck": "globex.own", "invoices": {"issuer": "globex.own"}});
    let customer = json!({"domain": "cafe.example", "account": account});
    let created = shop.node.send("PUT", "/v1/tenants/cafe", &shop.rita, customer).await;
    assert_eq!(created.status, 200, "{}", created.text);
    assert_eq!(shop.order(&shop.kiosk, "kiosk", json!([{"plan": "globex.own"}])).await.status, 201);
    for list in ["issuers", "plans", "rate-decks"] {
        assert_eq!(get(&shop, &shop.rita, &format!("/v1/{list}")).await.column("name"), ["globex.own"]);
    }
    let spare = "/v1/plans/globex.spare";
    assert_eq!(shop.node.send("PUT", spare, &shop.rita, plan()).await.status, 200);
    assert_eq!(shop.node.request("DELETE", spare, &shop.rita, None, &[]).await.status, 204);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_neither_sees_nor_uses_what_another_owns() {
    let (shop, rival) = with_two_resellers().await;
    for path in ["/v1/issuers", "/v1/plans", "/v1/rate-decks", "/v1/offers", "/v1/tenants/acme/catalog"] {
        let reply = get(&shop, &rival, path).await;
        assert!(reply.status == 200 && !reply.text.contains("globex"), "{path}: {}", reply.text);
    }
    for path in ["/v1/plans/globex.own", "/v1/plans/team", "/v1/issuers/globex.own", "/v1/rate-decks/retail"]
    {
        assert_eq!(get(&shop, &rival, path).await.status, 404, "{path}");
        assert_eq!(shop.node.request("DELETE", path, &rival, None, &[]).await.status, 404, "{path}");
    }
    for list in ["rates", "versions"] {
        let status = async |token: &str, deck: &str| {
            get(&shop, token, &format!("/v1/rate-decks/{deck}/{list}")).await.status
        };
        assert_eq!(status(&shop.rita, "globex.own").await, 200, "{list}");
        assert_eq!([status(&rival, "globex.own").await, status(&rival, "retail").await], [404; 2], "{list}");
    }
    for name in ["globex.own", "globex.unused", "team"] {
        shop.node
            .send("PUT", &format!("/v1/plans/{name}"), &rival, plan())
            .await
            .assert_problem(422, "acme.");
    }
    for account in [
        json!({"rate_deck": "globex.own"}),
        json!({"rate_deck": "retail", "plans": ["globex.own"]}),
        json!({"rate_deck": "retail", "invoices": {"issuer": "globex.own"}}),
    ] {
        let customer = json!({"domain": "cafe.example", "account": account});
        shop.node.send("PUT", "/v1/tenants/cafe", &rival, customer).await.assert_problem(422, "not offered");
    }
    let deck = json!({"currency": "GBP", "markup": {"on": "globex.own", "percent": "0"}});
    shop.node
        .send("PUT", "/v1/rate-decks/acme.copy", &rival, deck)
        .await
        .assert_problem(422, "offered to you");
    shop.order(&shop.acme, "acme", json!([{"plan": "globex.own"}])).await.assert_problem(422, "not on sale");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_builds_a_special_price_on_its_own_markup() {
    let (shop, _) = with_two_resellers().await;
    let rate = |prefix: &str, price: &str| json!({"prefix": prefix, "per_minute": price});
    let retail = json!({"name": "retail", "rates": [rate("+33", "0.10"), rate("+44", "0.05")]});
    shop.node.apply(json!({"rate_decks": [retail]})).await;
    let put = async |name: &str, on: &str| {
        let deck = json!({"currency": "GBP", "markup": {"on": on, "percent": "10"},
            "rates": [rate("+44", "0.055"), rate("+49", "0.20")]});
        shop.node.send("PUT", &format!("/v1/rate-decks/{name}"), &shop.rita, deck).await
    };
    assert_eq!(put("globex.kiosk", "globex.own").await.status, 200);
    let rates = get(&shop, &shop.rita, "/v1/rate-decks/globex.kiosk/rates").await;
    assert_eq!(
        (rates.column("per_minute"), &rates.body["total"]),
        (vec!["0.132", "0.055", "0.20"], &json!(3))
    );
    put("globex.own", "globex.kiosk").await.assert_problem(422, "leads back");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_rise_names_its_customers_and_shows_in_their_subscriptions() {
    let shop = Shop::open().await;
    let patch = async |path: &str, body: Value| shop.node.send("PATCH", path, &shop.operator, body).await;
    assert_eq!(shop.order(&shop.acme, "acme", json!([{"plan": "team"}])).await.status, 201);
    let plan = patch("/v1/plans/team", json!({"monthly": "22.00"})).await;
    let warning = plan.header("x-tandem-warning").unwrap();
    assert!(warning.starts_with("plan team: customers who pay") && warning.contains("-01: 1;"), "{warning}");

    let changes = |percent: &str| json!([{"from": "2100-01-01T00:00:00Z", "percent": percent}]);
    let rates = json!([{"prefix": "+44", "per_minute": "0.02"}]);
    patch("/v1/rate-decks/retail", json!({"price_changes": changes("-100")}))
        .await
        .assert_problem(422, "-99");
    let deck = patch("/v1/rate-decks/retail", json!({"rates": rates, "price_changes": changes("5")})).await;
    assert!(deck.header("x-tandem-warning").unwrap().contains("from 2100-01-01: 3;"), "{}", deck.text);
    for (query, price) in [("", "0.02"), ("?at=2100-01-01T00:00:00Z", "0.021")] {
        let rates = shop.node.get(&format!("/v1/rate-decks/retail/rates{query}")).await;
        assert_eq!(rates.column("per_minute"), [price]);
    }

    let own = shop.get(&shop.acme, "acme/subscriptions").await.body;
    assert_eq!(own["coming_prices"][0]["monthly"], "22.00");
    let rise = json!({"from": "2100-01-01T00:00:00.000Z", "percent": "5.00", "partial": false});
    assert_eq!(own["coming_call_prices"], json!([rise]));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_imports_a_few_future_rate_sheets_into_its_own_deck_only() {
    let (shop, rival) = with_two_resellers().await;
    let import = async |token: &str, deck: &str, year: u32| {
        let file = "prefix,per_minute\n4420,0.012\n";
        let request = format!(
            "POST /v1/rate-decks/{deck}/versions?since={year}-01-01T00:00:00Z HTTP/1.1\r\nhost: x\r\n\
             connection: close\r\nauthorization: Bearer {token}\r\ncontent-length: {}\r\n\r\n{file}",
            file.len()
        );
        shop.node.raw(request.as_bytes()).await.status
    };
    assert_eq!(
        [import(&rival, "globex.own", 2060).await, import(&shop.rita, "retail", 2060).await],
        [404; 2]
    );
    for (year, status) in [(2020, 400), (2060, 200), (2061, 200), (2062, 200), (2063, 409)] {
        assert_eq!(import(&shop.rita, "globex.own", year).await, status, "{year}");
    }
    let versions = "/v1/rate-decks/globex.own/versions";
    let path = format!("{versions}/{}", get(&shop, &shop.rita, versions).await.column("id")[0]);
    for (token, status) in [(&rival, 404), (&shop.rita, 204)] {
        assert_eq!(shop.node.request("DELETE", &path, token, None, &[]).await.status, status);
    }
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_cannot_lower_what_it_owes_the_provider() {
    let (shop, _) = with_two_resellers().await;
    shop.node.apply(json!({"plans": [{"name": "globex.own", "reseller_monthly": "2.00"}]})).await;
    let put = async |body: Value| shop.node.send("PUT", "/v1/plans/globex.own", &shop.rita, body).await;
    put(json!({"currency": "GBP", "reseller_monthly": "1.00"}))
        .await
        .assert_problem(422, "only your provider");
    put(json!({"currency": "GBP", "features": ["menu"]})).await.assert_problem(422, "base plan");
    assert_eq!(put(plan()).await.field("reseller_monthly"), "2.00");
    shop.node.stop().await;
}
