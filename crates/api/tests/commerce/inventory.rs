//! The inventory, and the search for numbers to order.

use serde_json::json;

use crate::node::shop::{Shop, did};

const FIRST: &str = "+442079460100";

#[tokio::test(flavor = "multi_thread")]
async fn a_released_number_ages_and_only_its_former_tenant_can_have_it_meanwhile() {
    let shop = Shop::open().await;
    assert_eq!(shop.order(&shop.acme, "acme", json!([did(FIRST)])).await.field("state"), "completed");
    let in_service = shop.node.get("/v1/inventory?state=in_service").await;
    assert_eq!((in_service.column("number"), in_service.column("tenant")), (vec![FIRST], vec!["acme"]));
    assert_eq!(shop.node.get("/v1/inventory?q=Acm").await.column("number"), [FIRST]);
    assert_eq!(shop.call("DELETE", &shop.acme, &format!("acme/numbers/{FIRST}")).await.status, 204);
    assert_eq!(shop.state_of(FIRST).await, "aging");
    let own = shop.get(&shop.acme, "acme/available-numbers?q=0100").await;
    assert_eq!((own.column("number"), &own.body["items"][0]["released"]), (vec![FIRST], &json!(true)));
    assert!(shop.get(&shop.kiosk, "kiosk/available-numbers?q=0100").await.column("number").is_empty());
    shop.order(&shop.kiosk, "kiosk", json!([did(FIRST)])).await.assert_problem(409, "not available");

    let report = &shop.node.get("/v1/reports/inventory").await.body["items"][0];
    assert_eq!([&report["total"], &report["available"], &report["aging"]], [10, 9, 1]);
    assert_eq!((&report["idle_cost"], &report["share_percent"]), (&json!("1.00"), &json!(100.0)));
    assert_eq!(shop.node.request("GET", "/v1/reports/inventory", &shop.rita, None, &[]).await.status, 403);

    let path = format!("/v1/inventory/{FIRST}/end-aging");
    for status in [204, 409] {
        assert_eq!(shop.node.request("POST", &path, &shop.operator, None, &[]).await.status, status);
    }
    assert_eq!(shop.order(&shop.kiosk, "kiosk", json!([did(FIRST)])).await.status, 201);
    shop.node.stop().await;
}

/// A search that walked through these 200 million numbers would exceed the request timeout.
#[tokio::test(flavor = "multi_thread")]
async fn large_ranges_are_searched_and_paged_without_being_expanded() {
    let shop = Shop::open().await;
    let range = |name: &str, start: &str| {
        let (first, last) = (format!("{start}0000000"), format!("{start}9999999"));
        json!({"name": name, "first": first, "last": last})
    };
    let unpriced = (10..30).map(|area| range(&format!("fr-{area}"), &format!("+33{area}")));
    let ranges: Vec<_> = unpriced.chain([range("mobile", "+44700")]).collect();
    shop.node.apply(json!({"number_ranges": ranges})).await;
    let page = shop.node.get("/v1/inventory?state=available&prefix=%2B447&q=987654&limit=2").await;
    assert_eq!(page.column("number"), ["+447000987654", "+447001987654"]);
    let next = format!("/v1/inventory?prefix=447&q=987654&limit=1&cursor={}", page.field("next_cursor"));
    assert_eq!(shop.node.get(&next).await.column("number"), ["+447002987654"]);

    let page = shop.get(&shop.acme, "acme/available-numbers?limit=10").await;
    assert_eq!(page.column("number")[0], FIRST, "numbers without a product are not offered");
    let next = format!("acme/available-numbers?limit=1&cursor={}", page.field("next_cursor"));
    assert_eq!(shop.get(&shop.acme, &next).await.column("number"), ["+447000000000"]);
    shop.node.get("/v1/inventory?state=free").await.assert_problem(400, "in_service");
    shop.get(&shop.acme, "acme/available-numbers?prefix=London").await.assert_problem(400, "prefix");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_search_has_the_stock_and_the_offers_of_the_suppliers_that_answer() {
    let shop = Shop::open().await;
    shop.add_supplier("north", &["+441134960001", FIRST, "+33123456789"]).await;
    shop.add_supplier("south", &["+441134960001", "+441134960002"]).await;
    let all = shop.get(&shop.acme, "acme/available-numbers?limit=2").await;
    assert_eq!(all.column("number"), [FIRST, "+442079460101", "+441134960001", "+441134960002"]);
    let expected = json!({"number": "+441134960001", "locality": "Leeds", "product": "uk-did", "title": "uk-did",
        "setup": "2.00", "monthly": "1.00", "currency": "GBP", "in_stock": false, "released": false});
    assert_eq!((&all.body["items"][2], &all.body["incomplete"]), (&expected, &json!(false)));
    for prefix in ["+44113", "%2B44%20113", "0113"] {
        let found = shop.get(&shop.acme, &format!("acme/available-numbers?prefix={prefix}&q=02")).await;
        assert_eq!(found.column("number"), ["+441134960002"], "{prefix}");
    }
    let requirements =
        async |number: &str| shop.get(&shop.acme, &format!("acme/number-requirements?number={number}")).await;
    assert_eq!(requirements("+441134960002").await.column("id"), ["contact"]);
    assert!(requirements(FIRST).await.column("id").is_empty());
    requirements("+441134960003").await.assert_problem(409, "not available");

    shop.node.suppliers.take_down("south");
    let partial = shop.get(&shop.acme, "acme/available-numbers?prefix=0113").await;
    assert_eq!(
        (partial.column("number"), &partial.body["incomplete"]),
        (vec!["+441134960001"], &json!(true))
    );
    assert!(!partial.text.contains("south"), "{}", partial.text);
    let for_staff = shop.get(&shop.operator, "acme/available-numbers?prefix=0113").await;
    assert_eq!(for_staff.body["supplier_errors"], json!(["south: connection refused"]));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_is_warned_of_assigning_an_ageing_number_to_another_tenant() {
    let shop = Shop::open().await;
    assert_eq!(shop.order(&shop.acme, "acme", json!([did(FIRST)])).await.status, 201);
    assert_eq!(shop.call("DELETE", &shop.acme, &format!("acme/numbers/{FIRST}")).await.status, 204);
    for (tenant, is_warned) in [("acme", false), ("kiosk", true)] {
        let file = json!({"tenants": [{"name": tenant, "numbers": [did(FIRST)]}]});
        let preview = shop.node.send("POST", "/v1/config?dry_run=true", &shop.operator, file).await;
        assert_eq!(
            (preview.status, preview.text.contains("is ageing until")),
            (200, is_warned),
            "{}",
            preview.text
        );
    }
    let assigned = shop.send("PUT", &shop.operator, &format!("kiosk/numbers/{FIRST}"), did(FIRST)).await;
    assert!(assigned.header("x-tandem-warning").unwrap().contains("is ageing until"), "{}", assigned.text);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_number_above_a_suppliers_ceiling_is_neither_offered_nor_ordered() {
    let (shop, number) = (Shop::open().await, "+441134960001");
    shop.add_supplier("north", &[number]).await;
    for (monthly, setup, is_sold) in
        [("0.36", "1.00", false), ("0.37", "0.99", false), ("0.37", "1.00", true)]
    {
        let supplier = json!({"name": "north", "kind": "telnyx", "url": "http://127.0.0.1:9",
            "max_monthly_cost": monthly, "max_setup_cost": setup});
        shop.node.apply(json!({"number_suppliers": [supplier]})).await;
        let found = shop.get(&shop.acme, "acme/available-numbers?prefix=0113").await;
        assert_eq!(found.column("number").len(), usize::from(is_sold));
        let ordered = shop.order(&shop.acme, "acme", json!([did(number)])).await;
        assert_eq!(ordered.status, if is_sold { 201 } else { 409 }, "{}", ordered.text);
    }
    shop.node.stop().await;
}
