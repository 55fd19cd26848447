//! Announcements of maintenance, and their banners.

use serde_json::{Value, json};

use crate::node::Reply;
use crate::node::shop::Shop;

async fn announce(shop: &Shop, token: &str, name: &str, more: Value) -> Reply {
    let mut body =
        json!({"title": "Maintenance", "starts": "2100-01-01T02:00:00Z", "ends": "2100-01-01T04:00:00Z"});
    body.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap());
    shop.node.send("PUT", &format!("/v1/announcements/{name}"), token, body).await
}

async fn banners(shop: &Shop, token: &str) -> Reply {
    shop.node.request("GET", "/v1/banners", token, None, &[]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_banner_is_shown_to_its_audience_during_its_period() {
    let shop = Shop::open().await;
    for (name, more) in [
        ("running", json!({"starts": "2020-01-01T00:00:00Z", "text": "Calls may drop."})),
        ("admins", json!({"admins_only": true, "direct_only": true})),
        ("kiosk", json!({"tenants": ["kiosk"]})),
        ("later", json!({"banner_days": 3})),
        ("over", json!({"starts": "2020-01-01T00:00:00Z", "ends": "2020-01-02T00:00:00Z"})),
    ] {
        let put = announce(&shop, &shop.operator, name, more).await;
        assert_eq!(put.status, 200, "{}", put.text);
    }
    let user = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let user = shop.node.send("POST", "/v1/tokens", &shop.operator, user).await.field("token");
    for (token, names) in [
        (&user, "running"),
        (&shop.acme, "running admins"),
        (&shop.kiosk, "running kiosk"),
        (&shop.rita, "running admins"),
        (&shop.operator, "running admins kiosk"),
    ] {
        assert_eq!(banners(&shop, token).await.column("name").join(" "), names);
    }
    let running = json!({"name": "running", "title": "Maintenance", "text": "Calls may drop.", "in_progress": true,
        "starts": "2020-01-01T00:00:00.000Z", "ends": "2100-01-01T04:00:00.000Z"});
    assert_eq!(banners(&shop, &user).await.body["items"], json!([running]));
    assert_eq!(shop.node.get("/v1/announcements/admins").await.body["audience"], 2);
    assert_eq!(banners(&shop, "").await.status, 401);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_operator_announces_and_only_a_period_with_a_title() {
    let shop = Shop::open().await;
    assert_eq!(announce(&shop, &shop.rita, "works", json!({})).await.status, 403);
    for (more, part) in [
        (json!({"title": " "}), "title"),
        (json!({"title": "two\nlines"}), "title"),
        (json!({"ends": "2099-01-01T00:00:00Z"}), "must be after"),
        (json!({"text": "a".repeat(2_001)}), "text"),
        (json!({"mail": true}), "needs a mail relay"),
    ] {
        announce(&shop, &shop.operator, "works", more).await.assert_problem(422, part);
    }
    shop.node.stop().await;
}
