//! Tests what a reseller may do with its customers, its DIDs and its brand.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const PASSWORD: &str = "a-long-one-please";
const SHOP: &str = "/v1/tenants/shop";

/// Starts a node where globex is a reseller and acme a direct customer. Returns the session token of Rita, who works
/// for globex.
async fn with_rita() -> (Node, String) {
    let node = Node::with_tenants().await;
    let deck = |name: &str, currency: &str| json!({"name": name, "currency": currency, "rates": []});
    node.apply(json!({
        "rate_decks": [deck("retail", "GBP"), deck("carrier", "GBP"), deck("euro", "EUR"), deck("unused", "GBP")],
        "plans": [{"name": "basic", "currency": "GBP"}, {"name": "basis", "currency": "EUR"}],
        "issuers": [{"name": "provider", "address": ["Provider Ltd."]}],
        "trunks": [{"name": "out", "proxy": "sip:127.0.0.1:9", "prefixes": ["+"], "rate_deck": "carrier"}],
        "tenants": [
            {"name": "acme", "currency": "GBP", "account": {"rate_deck": "retail"}},
            {"name": "globex", "currency": "GBP", "account": {"rate_deck": "retail"}, "limits": {"calls": 10}},
        ],
        "users": [{"email": "rita@globex.example", "role": "reseller", "tenant": "globex", "password": PASSWORD}],
    }))
    .await;
    let rita = node.log_in("rita@globex.example", PASSWORD).await.field("token");
    (node, rita)
}

/// The settings of the customer `shop`, with some fields replaced.
fn shop(with: &Value) -> Value {
    let mut shop = json!({"domain": "shop.example", "account": {"rate_deck": "retail", "plans": ["basic"]},
        "dial_rules": {"country": "44", "emergency": ["999", "112"]}});
    shop.as_object_mut().unwrap().extend(with.as_object().unwrap().clone());
    shop
}

/// Like [`with_rita`], after Rita has created the customer `shop`.
async fn with_shop() -> (Node, String) {
    let (node, rita) = with_rita().await;
    assert_eq!(node.send("PUT", SHOP, &rita, shop(&json!({}))).await.field("reseller"), "globex");
    (node, rita)
}

async fn get(node: &Node, path: &str, token: &str) -> Reply {
    node.request("GET", path, token, None, &[]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_direct_customers_special_prices_are_offered_to_no_reseller() {
    let (node, rita) = with_rita().await;
    for (special_for, offered) in [("", vec!["retail", "special-acme"]), ("acme", vec!["retail"])] {
        let deck = json!({"name": "special-acme", "currency": "GBP", "special_for": special_for,
            "markup": {"on": "retail", "percent": "0"}});
        let acme = json!({"name": "acme", "account": {"rate_deck": "special-acme"}});
        node.apply(json!({"rate_decks": [deck], "tenants": [acme]})).await;
        let offers = get(&node, "/v1/offers", &rita).await.body;
        let names =
            offers["rate_decks"].as_array().unwrap().iter().map(|deck| deck["name"].as_str().unwrap());
        assert_eq!(Vec::from_iter(names), offered);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_tries_only_the_changes_to_its_customers_that_it_could_make() {
    let (node, rita) = with_shop().await;
    let own = json!({"method": "PUT", "list": "rate-decks", "key": "globex.own",
        "body": {"currency": "GBP", "markup": {"on": "retail", "percent": "10"}}});
    // This node has no switch, so a change that is admitted ends in 503.
    for (method, tenant, deck, status) in [
        ("PATCH", "shop", "globex.own", 503),
        ("PATCH", "shop", "carrier", 422),
        ("PATCH", "acme", "retail", 404),
        ("PUT", "acme", "retail", 403),
        ("PATCH", "globex", "retail", 403),
        ("DELETE", "shop", "retail", 403),
    ] {
        let change = json!({"method": method, "list": "tenants", "key": tenant, "body": {"account": {"rate_deck": deck}}});
        let reply = node.send("POST", "/v1/impact", &rita, json!({"changes": [own, change]})).await;
        assert_eq!(reply.status, status, "{method} {tenant} {deck}: {}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_creates_a_customer_from_its_offers_and_sees_only_its_customers() {
    let (node, rita) = with_shop().await;
    let offers = get(&node, "/v1/offers", &rita).await.body;
    assert_eq!(offers["rate_decks"], json!([{"name": "retail", "currency": "GBP"}]));
    assert_eq!(
        (offers["plans"].as_array().unwrap().len(), &offers["plans"][0]["name"]),
        (1, &json!("basic"))
    );
    assert_eq!(node.get("/v1/offers").await.body["rate_decks"].as_array().unwrap().len(), 4);
    let created = get(&node, SHOP, &rita).await.body;
    assert_eq!((&created["currency"], &created["limits"]), (&json!("GBP"), &json!({"calls": 10})));
    assert_eq!(node.send("PUT", SHOP, &rita, created).await.status, 200, "what was read can be sent back");
    assert_eq!(get(&node, "/v1/accounts", &rita).await.column("tenant"), ["shop"]);
    assert_eq!(node.get("/v1/accounts").await.column("tenant"), ["acme", "globex", "shop"]);
    for tenant in ["acme", "globex"] {
        let reply = node.send("PUT", &format!("/v1/tenants/{tenant}"), &rita, shop(&json!({}))).await;
        assert_eq!(reply.status, 403, "{tenant}: {}", reply.text);
    }
    assert_eq!(node.request("DELETE", SHOP, &rita, None, &[]).await.status, 403);
    let token = node.send("POST", "/v1/tenants/shop/tokens", &rita, json!({"role": "reseller"})).await;
    assert_eq!(token.status, 403, "a customer does not become a reseller");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_cannot_give_a_customer_anything_at_the_providers_expense() {
    let (node, rita) = with_shop().await;
    let before = node.get(SHOP).await.body;
    for (field, value) in [
        ("account", json!(null)),
        ("account", json!({"rate_deck": "carrier"})),
        ("account", json!({"rate_deck": "retail", "inbound_rate_deck": "carrier"})),
        ("account", json!({"rate_deck": "retail", "plans": ["basis"]})),
        ("account", json!({"rate_deck": "retail", "invoices": {"issuer": "provider"}})),
        ("currency", json!("EUR")),
        ("reseller", json!("acme")),
        ("limits", json!({"calls": 11})),
        ("recording", json!({})),
        ("dial_rules", json!({"country": "44", "emergency": ["118118"]})),
        ("dial_rules", json!({"country": "44", "service_numbers": ["111", "84433"]})),
        ("domain", json!("192.0.2.1")),
    ] {
        let reply = node.send("PUT", SHOP, &rita, shop(&json!({field: value}))).await;
        assert_eq!((reply.status, &reply.body["field"]), (422, &json!(field)), "{value}: {}", reply.text);
    }
    assert_eq!(node.send("PUT", SHOP, &rita, shop(&json!({"reseller": ""}))).await.status, 200);
    assert_eq!(node.get(SHOP).await.body, before);
    // The reseller keeps what an operator has granted.
    let granted =
        shop(&json!({"currency": "GBP", "reseller": "globex", "limits": {"calls": 50}, "recording": {}}));
    assert_eq!(node.send("PUT", SHOP, &node.operator, granted.clone()).await.status, 200);
    assert_eq!(node.send("PUT", SHOP, &rita, granted).await.body["limits"], json!({"calls": 50}));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_moves_only_its_own_dids() {
    let (node, rita) = with_shop().await;
    let extension =
        node.send("PUT", "/v1/tenants/shop/extensions/101", &rita, json!({"password": PASSWORD})).await;
    assert_eq!(extension.status, 200, "{}", extension.text);
    let assign = async |token: &str, tenant: &str, number: &str, extension: &str| {
        let path = format!("/v1/tenants/{tenant}/numbers/{number}");
        node.send("PUT", &path, token, json!({"to": {"extension": extension}})).await
    };
    let numbers = async |tenant: &str| node.get(&format!("/v1/tenants/{tenant}/numbers")).await;
    for foreign in ["+441", "+449"] {
        let refused = assign(&rita, "shop", foreign, "101").await;
        assert!(refused.status == 403 && refused.text.contains("ask your provider"), "{}", refused.text);
    }
    assert_eq!(assign(&node.tenant_token("shop").await, "shop", "+442", "101").await.status, 403);
    assert_eq!(assign(&rita, "shop", "+442", "199").await.status, 404);
    assert_eq!(numbers("globex").await.column("number"), ["+442"], "a failed move loses nothing");
    assert_eq!(assign(&rita, "shop", "+442", "101").await.status, 200);
    assert!(numbers("globex").await.column("number").is_empty());
    assert_eq!(numbers("shop").await.column("number"), ["+442"]);
    assert_eq!(assign(&rita, "globex", "+442", "101").await.status, 200);
    assert!(numbers("shop").await.column("number").is_empty());
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_see_their_resellers_brand_in_sessions_and_mail() {
    let (node, rita) = with_shop().await;
    let brand =
        json!({"name": "Globex Voice", "color": "#0b7285", "logo": "data:image/svg+xml;base64,PHN2Zy8+"});
    let set = async |tenant: &str, body: Value| {
        node.send("PUT", &format!("/v1/tenants/{tenant}/brand"), &rita, body).await
    };
    assert_eq!(set("globex", brand.clone()).await.body, brand);
    assert_eq!(
        [set("shop", brand.clone()).await.status, set("acme", brand.clone()).await.status],
        [403, 404]
    );
    for (field, value) in [("name", ""), ("color", "red"), ("logo", "data:image/png;base64,PHN2Zy8+")] {
        let mut bad = brand.clone();
        bad[field] = value.into();
        assert_eq!(set("globex", bad).await.body["field"], field);
    }
    let user = |email: &str| json!([{"email": email, "password": PASSWORD}]);
    node.apply(json!({
        "mail_relays": [{"name": "main", "server": "smtp://127.0.0.1", "from": "pbx@provider.example"}],
        "tenants": [{"name": "shop", "users": user("sam@shop.example")},
            {"name": "acme", "users": user("ann@acme.example")}],
    }))
    .await;
    assert_eq!(get(&node, "/v1/session", &rita).await.body["brand"], brand);
    assert_eq!(node.log_in("sam@shop.example", PASSWORD).await.body["brand"], brand);
    assert_eq!(node.log_in("ann@acme.example", PASSWORD).await.body.get("brand"), Some(&Value::Null));
    node.request("POST", "/v1/tenants/shop/users/sam@shop.example/invitation", &rita, None, &[])
        .await
        .field("link");
    let mail = node.mailbox.wait_for(1).await.remove(0);
    assert_eq!([mail.sender, mail.subject], ["Globex Voice", "Your invitation to Globex Voice"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_brand_holds_from_the_invitation_on() {
    let (node, rita) = with_shop().await;
    node.apply(json!({
        "mail_relays": [{"name": "main", "server": "smtp://127.0.0.1", "from": "pbx@provider.example"}],
        "tenants": [{"name": "shop", "users": [{"email": "sam@shop.example"}]}],
    }))
    .await;
    let set = async |body: Value| node.send("PUT", "/v1/tenants/globex/brand", &rita, body).await;
    for (field, value) in [
        ("url", "https://notglobex.example"),
        ("url", "https://a.example?.globex.example"),
        ("mail_from", "pbx@provider.example"),
    ] {
        assert_eq!(set(json!({"name": "Voice", field: value})).await.body["field"], field, "{value}");
    }
    let brand =
        json!({"name": "Voice", "url": "https://My.globex.example/", "mail_from": "help@globex.example"});
    assert_eq!(set(brand.clone()).await.status, 200);
    assert_eq!(
        node.send("PUT", "/v1/tenants/acme/brand", &node.operator, brand).await.status,
        422,
        "the host is taken"
    );
    assert_eq!(set(json!({"name": "Globex Voice"})).await.body["url"], "https://my.globex.example");
    node.request("POST", "/v1/tenants/shop/users/sam@shop.example/invitation", &rita, None, &[]).await;
    let mail = node.mailbox.wait_for(1).await.remove(0);
    assert!(mail.text.contains("https://my.globex.example/#reset="), "{}", mail.text);
    assert_eq!(mail.from.as_deref(), Some("help@globex.example"));
    for (host, name) in [("my.globex.example:8443", "Globex Voice"), ("provider.example", "")] {
        let request = format!("GET /v1/brand HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
        assert_eq!(node.raw(request.as_bytes()).await.body["name"], name);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_brand_survives_a_put_of_its_tenant_and_round_trips_in_an_apply_file() {
    let node = Node::with_tenants().await;
    let path = "/v1/tenants/acme/brand";
    assert_eq!(node.send("PUT", path, &node.operator, json!({"name": "Acme Voice"})).await.status, 200);
    assert_eq!(
        node.send("PUT", "/v1/tenants/acme", &node.operator, json!({"domain": "acme.example"})).await.status,
        200
    );
    let exported = node.get("/v1/config").await.body;
    assert_eq!(node.send("PUT", path, &node.operator, json!({})).await.status, 200);
    assert_eq!(node.get(path).await.field("name"), "");
    node.apply(exported).await;
    assert_eq!(node.get(path).await.field("name"), "Acme Voice");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_keeps_the_hosts_of_a_customer_and_cannot_choose_any() {
    let (node, rita) = with_shop().await;
    let old = json!({"username": "phones", "password": "old", "until": "2100-01-01T00:00:00Z"});
    node.apply(
        json!({"tenants": [{"name": "shop", "domain_aliases": ["old.example"], "old_provisioning": old},
        {"name": "acme", "domain_aliases": ["taken.example"]}]}),
    )
    .await;
    let shown = get(&node, SHOP, &rita).await.body;
    let echoed =
        json!({"domain_aliases": shown["domain_aliases"], "old_provisioning": shown["old_provisioning"]});
    for fields in [json!({}), echoed] {
        let kept = node.send("PUT", SHOP, &rita, shop(&fields)).await;
        assert_eq!(kept.body["domain_aliases"], json!(["old.example"]), "{}", kept.text);
        assert_eq!(kept.body["old_provisioning"]["username"], "phones");
    }
    for (fields, status) in [
        (json!({"domain_aliases": []}), 422),
        (json!({"shared_hosts": ["sip.example"]}), 422),
        (json!({"old_provisioning": {}}), 422),
        (json!({"domain": "taken.example"}), 409),
    ] {
        assert_eq!(node.send("PUT", SHOP, &rita, shop(&fields)).await.status, status, "{fields}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_routes_a_customers_calls_only_over_that_customers_trunks() {
    let (node, rita) = with_shop().await;
    let trunk =
        |name: &str, tenant: &str| json!({"name": name, "proxy": "sip:127.0.0.1:9", "tenant": tenant});
    let rule = |trunk: &str| json!({"match": "0X.", "trunks": [trunk]});
    node.apply(json!({
        "trunks": [trunk("own", "shop"), trunk("old", "shop"), trunk("theirs", "acme")],
        "tenants": [{"name": "shop", "fallback_trunk": "old",
            "outbound_rules": [{"match": "00X.", "trunks": ["out"]}]}],
    }))
    .await;
    for name in ["out", "old", "theirs", "none"] {
        let reply = node.send("PUT", SHOP, &rita, shop(&json!({"outbound_rules": [rule(name)]}))).await;
        reply.assert_problem(422, "only your provider can send calls");
    }
    let reply = node.send("PUT", SHOP, &rita, shop(&json!({"fallback_trunk": "own"}))).await;
    reply.assert_problem(422, "only your provider can change the fallback trunk");
    let rules = json!([{"match": "00X.", "trunks": ["out"]}, rule("own")]);
    let reply = node.send("PUT", SHOP, &rita, shop(&json!({"outbound_rules": rules}))).await;
    assert_eq!(reply.field("fallback_trunk"), "old");
    let stolen = shop(&json!({"currency": "GBP", "reseller": "globex", "outbound_rules": [rule("theirs")]}));
    let reply = node.send("PUT", SHOP, &node.operator, stolen).await;
    reply.assert_problem(422, "names theirs, which is not a trunk that the tenant may use");
    node.stop().await;
}
