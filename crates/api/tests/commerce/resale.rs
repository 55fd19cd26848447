//! A reseller's prices, its customers' orders, and the standing of customers.

use serde_json::json;

use crate::node::shop::{Shop, address, did};

const FIRST: &str = "+442079460100";

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_sets_its_own_prices_and_each_level_pays_its_own() {
    let shop = Shop::open().await;
    let price = json!({"setup": "5.00", "monthly": "3.00"});
    let globex_admin = shop.node.tenant_token("globex").await;
    for (token, tenant, status) in [
        (&shop.kiosk, "kiosk", 403),
        (&globex_admin, "globex", 403),
        (&shop.rita, "kiosk", 403),
        (&shop.rita, "globex", 200),
    ] {
        let reply = shop.send("PUT", token, &format!("{tenant}/prices/uk-did"), price.clone()).await;
        assert_eq!(reply.status, status, "{tenant}: {}", reply.text);
    }
    let offers = shop.node.request("GET", "/v1/offers", &shop.rita, None, &[]).await;
    assert_eq!(
        [&offers.body["products"][2]["setup"], &offers.body["products"][2]["reseller_setup"]],
        ["2.00", "1.50"]
    );
    assert_eq!(shop.get(&shop.kiosk, "kiosk/available-numbers?limit=1").await.column("setup"), ["5.00"]);
    let placed = shop.order(&shop.kiosk, "kiosk", json!([did(FIRST)])).await;
    assert_eq!([shop.balance("kiosk").await, shop.balance("globex").await], ["95.00", "98.50"]);
    for path in ["catalog", "orders", "subscriptions"] {
        let seen = shop.get(&shop.kiosk, &format!("kiosk/{path}")).await.text;
        assert!(seen.contains("\"3.00\"") && !seen.contains("1.50") && !seen.contains("0.70"), "{seen}");
    }
    let share = shop.get(&shop.rita, "globex/subscriptions").await;
    assert_eq!((share.column("customer"), share.field("monthly")), (vec!["kiosk"], "0.70".into()));

    let own = shop.order(&shop.rita, "globex", json!([did("+442079460101")])).await.field("id");
    assert_eq!(shop.order(&shop.acme, "acme", json!([did("+442079460102")])).await.status, 201);
    assert_eq!(shop.node.get("/v1/orders").await.column("tenant"), ["acme", "globex", "kiosk"]);
    assert_eq!(
        shop.node.request("GET", "/v1/orders", &shop.rita, None, &[]).await.column("tenant"),
        ["kiosk"]
    );
    assert_eq!(
        shop.call("POST", &shop.rita, &format!("globex/orders/{own}/cancel?undo=true")).await.status,
        403
    );
    let undo = |id: String| format!("kiosk/orders/{id}/cancel?undo=true");
    assert_eq!(shop.call("POST", &shop.rita, &undo(placed.field("id"))).await.field("state"), "cancelled");
    shop.node.apply(json!({"handsets": [{"mac": "001565aabb10", "product": "t54w"}]})).await;
    let handset = shop.order(&shop.kiosk, "kiosk", json!([{"product": "t54w"}])).await.field("id");
    shop.call("POST", &shop.rita, &undo(handset)).await.assert_problem(403, "handset");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_did_that_a_reseller_moves_keeps_its_product_and_emergency_address() {
    let shop = Shop::open().await;
    let item = json!({"number": FIRST, "extension": "101", "emergency_address": address()});
    assert_eq!(shop.order(&shop.rita, "globex", json!([item])).await.status, 201);
    let path = format!("kiosk/numbers/{FIRST}");
    let free = json!({"to": {"extension": "101"}, "product": ""});
    shop.send("PUT", &shop.rita, &path, free).await.assert_problem(403, "product");
    let moved = shop.send("PUT", &shop.rita, &path, did(FIRST)).await;
    assert_eq!((moved.field("product"), &moved.body["emergency_address"]), ("uk-did".into(), &address()));
    assert_eq!(shop.get(&shop.kiosk, "kiosk/subscriptions").await.column("number"), [FIRST]);
    assert_eq!(shop.call("DELETE", &shop.kiosk, &path).await.status, 204);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_suspend_resume_and_terminate_a_customer() {
    let shop = Shop::open().await;
    let act =
        async |token: &str, verb: &str| shop.call("POST", token, &format!("kiosk/standing/{verb}")).await;
    assert_eq!(shop.order(&shop.kiosk, "kiosk", json!([did(FIRST), {"plan": "solo"}])).await.status, 201);
    let reason = json!({"reason": "Unpaid"});
    assert_eq!(
        shop.send("POST", &shop.rita, "kiosk/standing/suspend", reason).await.field("standing"),
        "suspended"
    );
    assert_eq!(shop.get(&shop.kiosk, "kiosk/standing").await.body["hold"]["reason"], "Unpaid");
    assert_eq!(shop.node.get("/v1/accounts").await.column("standing"), ["active", "active", "suspended"]);
    shop.order(&shop.kiosk, "kiosk", json!([{"product": "ivr"}])).await.assert_problem(402, "suspended");
    assert_eq!(act(&shop.kiosk, "resume").await.status, 403);
    assert_eq!(act(&shop.rita, "resume").await.field("standing"), "active");

    assert_eq!(act(&shop.operator, "restrict").await.field("standing"), "restricted");
    act(&shop.rita, "resume").await.assert_problem(409, "ask the provider");
    assert_eq!(act(&shop.operator, "terminate").await.field("standing"), "terminated");
    assert_eq!(shop.state_of(FIRST).await, "aging");
    assert!(shop.get(&shop.kiosk, "kiosk/subscriptions").await.column("name").is_empty());
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_is_staff_for_its_customers_but_not_for_its_own_tenant() {
    let shop = Shop::open().await;
    for verb in [
        "restrict",
        "suspend",
        "resume",
        "terminate",
        "freeze",
        "unfreeze",
        "lift-probation",
        "postpone-dunning",
    ] {
        for (tenant, status) in [("globex", 403), ("acme", 404), ("kiosk", 200)] {
            let reply = shop.send("POST", &shop.rita, &format!("{tenant}/standing/{verb}"), json!({})).await;
            assert_eq!(reply.status, status, "{verb} {tenant}: {}", reply.text);
        }
    }
    let postpone = async |until: &str| {
        shop.send("POST", &shop.rita, "kiosk/standing/postpone-dunning", json!({"until": until})).await
    };
    assert_eq!(postpone("2099-01-15").await.field("dunning_postponed_until"), "2099-01-15T12:00:00.000Z");
    postpone("2001-01-15").await.assert_problem(422, "future");
    postpone("next week").await.assert_problem(422, "until");
    shop.node.stop().await;
}
