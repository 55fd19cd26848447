//! The catalogue, orders and subscriptions of a direct customer.

use serde_json::{Value, json};

use crate::node::shop::{Shop, address, did};

const FIRST: &str = "+442079460100";
const LEEDS: &str = "+441134960001";

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_order_or_release_gets_the_first_answer_whatever_has_changed() {
    let shop = Shop::open().await;
    let body =
        json!({"items": [{"product": "uk-did", "number": "020 7946 0100", "to": {"extension": "101"}}]});
    let send = async |method: &str, path: &str, body: Option<&Value>| {
        let path = format!("/v1/tenants/acme/{path}");
        shop.node.request(method, &path, &shop.acme, body, &[("idempotency-key", method)]).await
    };
    let first = send("POST", "orders", Some(&body)).await;
    assert_eq!(
        (first.status, first.field("state"), first.field("summary")),
        (201, "completed".into(), FIRST.into())
    );
    for _ in 0..2 {
        assert_eq!(send("DELETE", &format!("numbers/{FIRST}"), None).await.status, 204);
    }
    assert_eq!(shop.call("DELETE", &shop.acme, &format!("acme/numbers/{FIRST}")).await.status, 404);
    assert_eq!(shop.call("DELETE", &shop.acme, "acme/extensions/101").await.status, 204);
    let again = send("POST", "orders", Some(&body)).await;
    assert_eq!((again.status, &again.body), (201, &first.body));
    assert_eq!(shop.balance("acme").await, "98.00");
    assert_eq!(shop.get(&shop.acme, "acme/ledger").await.column("kind"), ["order", "opening"]);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_orders_short_number_is_in_the_ledger_and_finds_the_order() {
    let shop = Shop::open().await;
    let body = json!({"items": [{"product": "uk-did", "number": FIRST, "to": {"extension": "101"}}]});
    let order = shop.send("POST", &shop.acme, "acme/orders", body).await;
    let (id, reference) = (order.body["id"].as_str().unwrap(), order.body["reference"].as_str().unwrap());
    assert!(reference.len() == 6 && id.ends_with(reference), "{id} {reference}");
    assert!(shop.get(&shop.acme, "acme/ledger").await.text.contains(&format!(", order {reference}\"")));
    let hit = json!({"kind": "order", "tenant": "acme", "key": id, "label": reference, "detail": ""});
    for (token, term, is_found) in
        [(&shop.acme, reference, true), (&shop.acme, id, true), (&shop.rita, id, false)]
    {
        let found = shop.node.request("GET", &format!("/v1/search?q={term}"), token, None, &[]).await;
        assert_eq!(found.body["items"].as_array().unwrap().contains(&hit), is_found, "{}", found.text);
    }
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_order_names_its_cause_and_changes_nothing() {
    let shop = Shop::open().await;
    for (field, item) in [
        ("to", json!({"number": FIRST})),
        ("to", json!({"number": FIRST, "to": {"queue": "sales"}})),
        ("to", json!({"product": "ivr", "to": {"extension": "101"}})),
        ("extension", json!({"product": "t54w", "extension": "199"})),
        ("number", json!({"product": "uk-did"})),
        ("number", did("+33123456789")),
        ("product", json!({"product": "retired"})),
        ("product", json!({})),
        ("plan", json!({"plan": "bespoke"})),
        ("quantity", json!({"product": "ivr", "quantity": 2})),
    ] {
        let reply = shop.order(&shop.acme, "acme", json!([did("+442079460109"), item])).await;
        assert_eq!(
            (reply.status, &reply.body["field"]),
            (422, &json!(format!("items[1].{field}"))),
            "{item}: {}",
            reply.text
        );
    }
    shop.order(&shop.acme, "acme", json!([])).await.assert_problem(422, "items");
    shop.order(&shop.acme, "acme", json!([did(LEEDS)])).await.assert_problem(409, "not available");
    shop.order(&shop.acme, "acme", json!([{"product": "t54w"}])).await.assert_problem(409, "out of stock");
    let spend = json!({"kind": "adjustment", "amount": "-99.50", "reason": "test"});
    assert_eq!(shop.send("POST", &shop.operator, "acme/ledger", spend).await.status, 201);
    shop.order(&shop.acme, "acme", json!([did(FIRST)])).await.assert_problem(402, "2.50 GBP");
    assert!(shop.node.get("/v1/orders").await.column("id").is_empty());
    assert_eq!(shop.node.get("/v1/inventory?state=available").await.column("number").len(), 10);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_suppliers_number_is_pending_and_its_cancellation_frees_the_credit() {
    let shop = Shop::open().await;
    shop.add_supplier("north", &[LEEDS]).await;
    let placed = shop.order(&shop.acme, "acme", json!([did(LEEDS)])).await;
    assert_eq!(
        (placed.field("state"), &placed.body["items"][0]["waiting"]),
        ("pending".into(), &json!(true))
    );
    assert!(!placed.text.contains("north"), "{}", placed.text);
    assert_eq!(shop.node.get("/v1/orders").await.body["items"][0]["items"][0]["supplier"], "north");
    assert_eq!(shop.node.get("/v1/inventory?state=reserved").await.column("monthly_cost"), ["0.37"]);
    assert_eq!(shop.get(&shop.acme, "acme/account").await.field("held"), "2.00");
    shop.order(&shop.kiosk, "kiosk", json!([did(LEEDS)])).await.assert_problem(409, "not available");

    let id = placed.field("id");
    for tenant in ["acme", "kiosk"] {
        assert_eq!(shop.get(&shop.kiosk, &format!("{tenant}/orders/{id}")).await.status, 404);
        assert_eq!(shop.call("POST", &shop.kiosk, &format!("{tenant}/orders/{id}/cancel")).await.status, 404);
    }
    assert_eq!(
        shop.call("POST", &shop.acme, &format!("acme/orders/{id}/cancel")).await.field("state"),
        "cancelled"
    );
    assert_eq!(shop.get(&shop.acme, "acme/catalog").await.field("available_credit"), "100.00");
    shop.node.suppliers.take_down("north");
    let refused = shop.order(&shop.acme, "acme", json!([did(LEEDS)])).await;
    assert!(refused.status == 503 && !refused.text.contains("north"), "{}", refused.text);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_order_can_take_the_whole_stock_of_handsets_and_only_staff_undo_it() {
    let shop = Shop::open().await;
    let handsets: Vec<_> =
        (10..30).map(|n| json!({"mac": format!("001565aabb{n}"), "product": "t54w"})).collect();
    shop.node.apply(json!({"handsets": handsets})).await;
    let stock = async || shop.node.get("/v1/products/t54w").await.body["in_stock"].clone();
    let placed =
        shop.order(&shop.acme, "acme", json!(vec![json!({"product": "t54w", "extension": "101"}); 20])).await;
    assert_eq!((placed.field("setup"), stock().await), ("60.00".into(), json!(0)));
    assert_eq!(shop.get(&shop.acme, "acme/devices").await.column("extension"), ["101"; 20]);

    let cancel = format!("acme/orders/{}/cancel", placed.field("id"));
    shop.call("POST", &shop.acme, &cancel).await.assert_problem(409, "already completed");
    let undo = format!("{cancel}?undo=true");
    assert_eq!(shop.call("POST", &shop.acme, &undo).await.status, 403);
    assert_eq!(shop.call("POST", &shop.operator, &undo).await.field("state"), "cancelled");
    assert_eq!((shop.balance("acme").await, stock().await), ("100.00".into(), json!(20)));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_orders_and_cancels_subscriptions_but_cannot_change_their_prices() {
    let shop = Shop::open().await;
    let catalog = shop.get(&shop.acme, "acme/catalog").await;
    let names = |list: &str| {
        json!(catalog.body[list].as_array().unwrap().iter().map(|one| &one["name"]).collect::<Vec<_>>())
    };
    assert_eq!(
        (names("plans"), names("products")),
        (json!(["solo", "team"]), json!(["ivr", "t54w", "uk-did"]))
    );
    assert!(!catalog.text.contains("reseller"), "{}", catalog.text);
    shop.send("PUT", &shop.acme, "acme/addons/ivr", json!({})).await.assert_problem(403, "place an order");
    let flow = json!({"start": "ask", "steps": {"ask": {"menu": {}}}});
    shop.send("PUT", &shop.acme, "acme/flows/desk", flow).await.assert_problem(422, "order the add-on IVR");

    let first =
        shop.order(&shop.acme, "acme", json!([{"plan": "solo"}, {"product": "ivr"}])).await.field("id");
    let second = shop.order(&shop.acme, "acme", json!([did(FIRST)])).await.field("id");
    let page = shop.get(&shop.acme, "acme/orders?limit=1").await;
    let rest = shop.get(&shop.acme, &format!("acme/orders?cursor={}", page.field("next_cursor"))).await;
    assert_eq!([page.column("id"), rest.column("id")], [[&second], [&first]]);
    let paid = shop.get(&shop.acme, "acme/subscriptions").await;
    assert_eq!(
        (paid.column("title"), paid.field("monthly")),
        (vec!["Solo", "uk-did", "IVR"], "10.00".into())
    );

    let path = format!("acme/numbers/{FIRST}");
    let edited = json!({"to": {"extension": "101"}, "emergency_address": address()});
    let edited = shop.send("PUT", &shop.acme, &path, edited).await;
    assert_eq!((edited.field("product"), &edited.body["emergency_address"]), ("uk-did".into(), &address()));
    let free = json!({"to": {"extension": "101"}, "product": ""});
    assert_eq!(shop.send("PUT", &shop.acme, &path, free).await.status, 403);
    assert_eq!(shop.call("DELETE", &shop.acme, "acme/addons/ivr").await.status, 204);
    assert_eq!(shop.get(&shop.acme, "acme/subscriptions").await.field("monthly"), "6.00");
    assert_eq!(shop.send("PUT", &shop.operator, "acme/addons/ivr", json!({})).await.status, 200);
    shop.call("DELETE", &shop.acme, "acme/addons/ivr").await.assert_problem(403, "ask your provider");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_keeps_what_a_customer_has_ordered() {
    let shop = Shop::open().await;
    let mut file = shop.node.get("/v1/config?with_secrets=true").await.body;
    for tenant in file["tenants"].as_array_mut().unwrap() {
        (tenant["numbers"], tenant["addons"]) = (json!([]), json!([]));
    }
    assert_eq!(shop.order(&shop.acme, "acme", json!([did(FIRST), {"product": "ivr"}])).await.status, 201);
    let assigned = "+442079460105";
    assert_eq!(
        shop.send("PUT", &shop.operator, &format!("acme/numbers/{assigned}"), did(assigned)).await.status,
        200
    );
    let pruned = shop.node.send("POST", "/v1/config?prune=true", &shop.operator, file).await;
    assert_eq!(pruned.status, 200, "{}", pruned.text);
    assert_eq!(shop.get(&shop.operator, "acme/numbers").await.column("number"), [FIRST]);
    assert_eq!(shop.get(&shop.operator, "acme/addons").await.column("product"), ["ivr"]);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_confirmation_that_names_a_former_emergency_address_is_refused() {
    let shop = Shop::open().await;
    let number = json!({"number": LEEDS, "to": {"extension": "101"}, "emergency_address": address()});
    shop.node.apply(json!({"tenants": [{"name": "acme", "numbers": [number]}]})).await;
    let path = format!("acme/numbers/{LEEDS}/emergency-registration");
    let former = json!({"name": "Acme Ltd", "street": "4 Park Row", "city": "Leeds", "country": "GB"});
    let refused = shop.send("POST", &shop.operator, &path, json!({"address": former})).await;
    refused.assert_problem(409, "another emergency address");
    assert!(shop.get(&shop.operator, &format!("acme/numbers/{LEEDS}")).await.text.contains("not_registered"));
    assert_eq!(shop.send("POST", &shop.operator, &path, json!({"address": address()})).await.status, 204);
    assert_eq!(shop.call("POST", &shop.operator, &path).await.status, 204);
    shop.node.stop().await;
}
