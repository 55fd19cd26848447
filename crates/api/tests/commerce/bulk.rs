//! One change of many customers.

use serde_json::{Value, json};

use crate::node::Reply;
use crate::node::shop::Shop;

const PATH: &str = "/v1/customer-changes";

async fn change(shop: &Shop, token: &str, body: Value) -> Reply {
    shop.node.send("POST", PATH, token, body).await
}

async fn undo(shop: &Shop, token: &str, id: &str) -> Reply {
    shop.node.request("POST", &format!("{PATH}/{id}/undo"), token, None, &[]).await
}

async fn plans_of(shop: &Shop, tenant: &str) -> String {
    shop.get(&shop.operator, &format!("{tenant}/subscriptions")).await.column("name").join(" ")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_two_customers_is_tried_made_once_and_undone() {
    let shop = Shop::open().await;
    assert_eq!(shop.order(&shop.acme, "acme", json!([{"plan": "solo"}])).await.status, 201);
    let mut body = json!({"tenants": ["acme", "globex"], "set": {"plans": ["team"], "limits": {"calls": 30}},
        "dry_run": true});
    let tried = change(&shop, &shop.operator, body.clone()).await;
    assert_eq!((tried.status, &tried.body["customer_count"]), (200, &json!(2)), "{}", tried.text);
    let acme = &tried.body["customers"][0];
    assert_eq!(acme["before"], json!({"plans": ["solo"], "limits": {"calls": null}}));
    assert_eq!([&acme["monthly_before"], &acme["monthly_after"]], ["5.00", "20.00"]);
    assert_eq!(plans_of(&shop, "acme").await, "solo");

    body["dry_run"] = false.into();
    let make = async || {
        shop.node.request("POST", PATH, &shop.operator, Some(&body), &[("idempotency-key", "k")]).await
    };
    let (made, again) = (make().await, make().await);
    assert_eq!((made.status, again.field("id")), (201, made.field("id")), "{}", again.text);
    assert_eq!([plans_of(&shop, "acme").await, plans_of(&shop, "globex").await], ["team", "team"]);
    assert_eq!(shop.node.get(PATH).await.column("state"), ["started"]);
    change(&shop, &shop.operator, body.clone()).await.assert_problem(409, "none of these customers");

    let undone = undo(&shop, &shop.operator, &made.field("id")).await;
    assert_eq!([&undone.body["state"], &undone.body["customers"][1]["state"]], ["undone", "reverted"]);
    assert_eq!([plans_of(&shop, "acme").await, plans_of(&shop, "globex").await], ["solo", ""]);
    undo(&shop, &shop.operator, &made.field("id")).await.assert_problem(409, "undone already");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_sees_a_dated_change_until_it_is_cancelled() {
    let shop = Shop::open().await;
    let start = tandem_state::billing::Day::in_utc(shop.node.cluster.view().time).plus(30).to_string();
    let body =
        json!({"tenants": ["acme"], "set": {"plans": ["team"]}, "start": start, "message": "More for less."});
    let made = change(&shop, &shop.operator, body).await;
    assert_eq!((made.status, made.field("state").as_str()), (201, "waiting"), "{}", made.text);
    let coming = async || shop.get(&shop.acme, "acme/subscriptions").await.body["coming_changes"].clone();
    assert_eq!(
        coming().await,
        json!([{"from": start, "set": {"plans": ["team"]}, "message": "More for less."}])
    );
    assert_eq!(plans_of(&shop, "acme").await, "");

    let undone = undo(&shop, &shop.operator, &made.field("id")).await;
    assert_eq!(undone.body["customers"][0]["state"], "cancelled");
    assert_eq!(coming().await, json!([]));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_change_of_customers_is_refused() {
    let shop = Shop::open().await;
    for (field, value, status, part) in [
        ("tenants", json!([]), 422, "tenants"),
        ("tenants", json!(["acme", "nobody"]), 404, "nobody"),
        ("set", json!({}), 422, "needs plans"),
        ("start", json!("2020-01-01"), 422, "after today"),
        ("start", json!("2100-01-01"), 422, "two years"),
        ("message", json!("a\u{7}"), 422, "message"),
        ("replaces", json!(["solo"]), 422, "set.plans"),
    ] {
        let mut body = json!({"tenants": ["acme"], "set": {"limits": {"calls": 3}}});
        body[field] = value;
        change(&shop, &shop.operator, body).await.assert_problem(status, part);
    }
    for set in [json!({"plans": ["missing"]}), json!({"limits": {"cals": 3}})] {
        let refused = change(&shop, &shop.operator, json!({"tenants": ["acme"], "set": set})).await;
        assert!((400..500).contains(&refused.status), "{}", refused.text);
    }
    assert_eq!(shop.node.get(PATH).await.body["items"], json!([]));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_changes_only_its_own_customers_within_its_own_limits() {
    let shop = Shop::open().await;
    let calls = |tenant: &str, calls: u32| json!({"tenants": [tenant], "set": {"limits": {"calls": calls}}});
    let providers = change(&shop, &shop.operator, calls("globex", 10)).await.field("id");
    assert_eq!(change(&shop, &shop.kiosk, calls("kiosk", 5)).await.status, 403);
    assert_eq!(change(&shop, &shop.rita, calls("acme", 5)).await.status, 404);
    assert_eq!(change(&shop, &shop.rita, calls("globex", 5)).await.status, 403);
    change(&shop, &shop.rita, calls("kiosk", 11)).await.assert_problem(422, "cannot exceed your own");
    let hidden = json!({"tenants": ["kiosk"], "set": {"rate_deck": "missing"}});
    change(&shop, &shop.rita, hidden).await.assert_problem(422, "not offered to you");

    let own = change(&shop, &shop.rita, calls("kiosk", 5)).await;
    assert_eq!((own.status, own.field("reseller").as_str()), (201, "globex"), "{}", own.text);
    let listed = shop.node.request("GET", PATH, &shop.rita, None, &[]).await;
    assert_eq!(listed.column("id"), [own.field("id")]);
    assert_eq!(shop.node.get(PATH).await.column("id").len(), 2);
    assert_eq!(undo(&shop, &shop.rita, &providers).await.status, 404);
    shop.node.stop().await;
}
