//! A block of DIDs for one tenant.

use serde_json::{Value, json};

use crate::node::Reply;
use crate::node::shop::Shop;

/// The numbers from `+44207946010{first}` to `+44207946010{last}`, for the extension 101.
fn block(first: u8, last: u8) -> Value {
    json!({"first": format!("+44207946010{first}"), "last": format!("+44207946010{last}"), "to": {"extension": "101"}})
}

async fn assign(shop: &Shop, token: &str, tenant: &str, body: Value) -> Reply {
    shop.send("POST", token, &format!("{tenant}/number-blocks"), body).await
}

/// The last digit of each of a tenant's numbers.
async fn digits_of(shop: &Shop, tenant: &str) -> String {
    let numbers = shop.get(&shop.operator, &format!("{tenant}/numbers")).await;
    numbers.column("number").into_iter().filter_map(|number| number.chars().last()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_block_is_assigned_whole_and_a_number_that_the_tenant_has_keeps_its_settings() {
    let shop = Shop::open().await;
    let own = json!({"to": {"mailbox": "101"}, "caller_name_prefix": "Main: "});
    assert_eq!(shop.send("PUT", &shop.operator, "acme/numbers/+442079460101", own).await.status, 200);
    let mut body = block(0, 3);
    body["product"] = "uk-did".into();
    let assigned = assign(&shop, &shop.operator, "acme", body).await;
    assert_eq!(assigned.status, 204, "{}", assigned.text);
    assert_eq!(digits_of(&shop, "acme").await, "0123");
    let kept = shop.get(&shop.acme, "acme/numbers/+442079460101").await.body;
    assert_eq!([&kept["to"]["extension"], &kept["caller_name_prefix"]], ["101", "Main: "]);
    assert_eq!(shop.get(&shop.acme, "acme/subscriptions").await.field("monthly"), "4.00");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_block_with_one_wrong_number_assigns_none() {
    let shop = Shop::open().await;
    assert_eq!(assign(&shop, &shop.operator, "globex", block(4, 5)).await.status, 204);
    assign(&shop, &shop.operator, "acme", block(0, 4)).await.assert_problem(409, "+442079460104");
    assert!(shop.call("DELETE", &shop.operator, "globex/numbers/+442079460105").await.status < 300);
    assign(&shop, &shop.operator, "acme", block(5, 9)).await.assert_problem(409, "is ageing");
    for (field, value, part) in [
        ("first", json!("02079460100"), "E.164"),
        ("first", json!("+442079460109"), "not come before"),
        ("last", json!("+4420794601030"), "as many digits"),
        ("last", json!("+442079461100"), "at most 1000"),
    ] {
        let mut body = block(0, 3);
        body[field] = value;
        assign(&shop, &shop.operator, "acme", body).await.assert_problem(422, part);
    }
    let mut nowhere = block(0, 3);
    nowhere["to"] = json!({"queue": "missing"});
    assert!(assign(&shop, &shop.operator, "acme", nowhere).await.text.contains("missing"));
    assert_eq!(digits_of(&shop, "acme").await, "");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_moves_only_its_own_numbers_and_only_to_its_customers() {
    let shop = Shop::open().await;
    assert_eq!(assign(&shop, &shop.operator, "globex", block(0, 4)).await.status, 204);
    assert_eq!(assign(&shop, &shop.kiosk, "kiosk", block(0, 1)).await.status, 403);
    assert_eq!(assign(&shop, &shop.rita, "acme", block(0, 1)).await.status, 404);
    assign(&shop, &shop.rita, "kiosk", block(3, 5)).await.assert_problem(403, "ask your provider");
    let moved = assign(&shop, &shop.rita, "kiosk", block(1, 3)).await;
    assert_eq!(moved.status, 204, "{}", moved.text);
    assert_eq!([digits_of(&shop, "globex").await, digits_of(&shop, "kiosk").await], ["04", "123"]);
    let mut priced = block(1, 3);
    priced["product"] = "uk-did".into();
    assert_eq!(assign(&shop, &shop.rita, "kiosk", priced).await.status, 403);
    shop.node.stop().await;
}
