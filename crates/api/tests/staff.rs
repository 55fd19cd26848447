//! The roles of limited staff, and viewing as a user.

use serde_json::json;

use crate::node::Node;

const ANN: &str = "/v1/tenants/acme/extensions/101";

async fn office() -> (Node, String) {
    let node = Node::with_tenants().await;
    node.apply(json!({"users": [{"email": "sam@provider.example", "role": "support"}], "tenants": [{"name": "acme",
        "dial_rules": {"country": "44", "national": "0", "international": "00"},
        "rooms": [{"name": "board", "pin": "864209"}], "ring_groups": [{"name": "all", "members": [{"to": "101"}]}],
        "users": [{"email": "ann@acme.example", "role": "user", "extension": "101"}],
        "extensions": [{"number": "102", "password": "very-secret", "mobile": "+447700900102"},
            {"number": "101", "pin": "4711", "forward": {"busy": "+447700900101"},
                "calendar": {"url": "https://calendar.example/864209.ics"}}]}]}))
        .await;
    let token =
        node.send("POST", "/v1/tokens", &node.operator, json!({"user": "sam@provider.example"})).await;
    (node, token.field("token"))
}

#[tokio::test(flavor = "multi_thread")]
async fn support_repairs_settings_but_sends_nothing_out_of_the_tenant() {
    let (node, support) = office().await;
    let group = "/v1/tenants/acme/ring-groups/all";
    for (path, patch, status) in [
        (ANN, json!({"do_not_disturb": true, "forward": {"no_answer": "102"}}), 200),
        (ANN, json!({"forward": {"always": "07700900999"}}), 403),
        (ANN, json!({"forward": {"always": "+447700900101", "busy": null}}), 403),
        (ANN, json!({"forward": {"busy": null}}), 200),
        (ANN, json!({"forward": {"busy": "+447700900101"}}), 403),
        (ANN, json!({"password": "another-long-secret"}), 403),
        (ANN, json!({"pin": "4711"}), 403),
        (ANN, json!({"email": "sam@provider.example"}), 403),
        (ANN, json!({"mobile": "+447700900999"}), 403),
        (ANN, json!({"calls": 50}), 403),
        (ANN, json!({"forward_internal": {"always": "07700900999"}}), 403),
        (group, json!({"members": [{"to": "102"}]}), 200),
        (group, json!({"overflow": {"number": "+447700900999"}}), 403),
    ] {
        let reply = node.send("PATCH", path, &support, patch.clone()).await;
        assert_eq!(reply.status, status, "{patch}: {}", reply.text);
    }
    let new = node
        .send("PUT", "/v1/tenants/acme/numbers/+443", &support, json!({"to": {"extension": "101"}}))
        .await;
    assert_eq!(new.status, 403);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn support_neither_sees_nor_loses_pins_and_calendar_addresses() {
    let (node, support) = office().await;
    let get = async |path: &str| {
        node.request("GET", &format!("/v1/tenants/acme/{path}"), &support, None, &[]).await
    };
    for path in
        ["rooms", "rooms/board", "rooms?format=csv", "extensions", "extensions/101", "reach/101", "changes"]
    {
        let reply = get(path).await;
        assert!(reply.status == 200 && !reply.text.contains("864209"), "{path}: {}", reply.text);
    }
    assert_eq!(get("rooms?q=8642").await.body["items"], json!([]));
    for path in ["extensions/101", "reach/101"] {
        let saved =
            node.send("PUT", &format!("/v1/tenants/acme/{path}"), &support, get(path).await.body).await;
        assert!(saved.status == 200 && !saved.text.contains("864209"), "{path}: {}", saved.text);
    }
    assert!(node.get(ANN).await.text.contains("864209"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_route_shows_limited_staff_a_pin_or_an_account_code() {
    let (node, support) = office().await;
    for pin in ["8642091", "8642092"] {
        node.apply(
            json!({"tenants": [{"name": "acme", "account_codes": {"required": true, "allowed": [pin]},
            "flows": [{"name": "all", "start": "ask", "steps": {"desk": {"dial": {"to": ["101"]}},
                "ask": {"menu": {"prompt": "enter-pin", "secret": true}, "then": {pin: "desk"}}}}]}]}),
        )
        .await;
    }
    let reads = include_str!("rights.txt")
        .lines()
        .filter(|line| line.starts_with("GET") && line.contains(" support"));
    let paths =
        reads.filter_map(|line| line.split_whitespace().nth(1)).filter(|path| !path.ends_with("/events"));
    let mut shown_to_operators = Vec::new();
    for path in paths.map(|path| path.replace("{tenant}", "acme")) {
        let key = [("rooms", "board"), ("flows", "all"), ("tenants/{", "acme")]
            .into_iter()
            .find(|(list, _)| path.contains(list));
        let fill = |part: &str| {
            if part.starts_with('{') { key.map_or("101", |(_, key)| key) } else { part }.to_owned()
        };
        let path = Vec::from_iter(path.split('/').map(fill)).join("/");
        let reply = node.request("GET", &path, &support, None, &[]).await;
        assert!(!reply.text.contains("864209"), "{path}: {}", reply.text);
        if node.get(&path).await.text.contains("8642092") {
            shown_to_operators.push(path);
        }
    }
    for path in ["feature-codes", "flows", "flows/all", "changes"] {
        assert!(shown_to_operators.contains(&format!("/v1/tenants/acme/{path}")), "{path}");
    }
    let found = node.request("GET", "/v1/tenants/acme/flows?q=8642", &support, None, &[]).await;
    assert_eq!(found.body["items"], json!([]));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn viewing_as_a_user_shows_what_both_may_see_and_is_audited() {
    let (node, support) = office().await;
    let admin = node.tenant_token("acme").await;
    let view = async |method: &str, path: &str, token: &str| {
        let (path, body) = (format!("/v1/tenants/{path}"), (method != "GET").then(|| json!({})));
        node.request(method, &path, token, body.as_ref(), &[("x-tandem-view-as", "Ann@acme.example")]).await
    };
    let colleague = view("GET", "acme/extensions/102", &support).await;
    assert!(colleague.status == 200 && colleague.body["mobile"].is_null(), "{}", colleague.text);
    for (method, path, token, status) in [
        ("GET", "acme/devices", &support, 403),
        ("GET", "acme/messages", &support, 403),
        ("PUT", "acme/reach/101", &support, 403),
        ("GET", "globex/extensions", &support, 404),
        ("GET", "acme/extensions", &admin, 403),
    ] {
        assert_eq!(view(method, path, token).await.status, status, "{method} {path}");
    }
    let last = &node.get("/v1/audit").await.body["items"][0];
    assert_eq!(
        [&last["principal"], &last["action"]],
        ["user:sam@provider.example", "view as user ann@acme.example"]
    );
    assert_eq!(
        node.send("POST", "/v1/tenants/acme/tokens", &admin, json!({"role": "billing"})).await.status,
        403
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_search_of_support_finds_a_tenants_users_and_not_the_providers() {
    let (node, support) = office().await;
    let colleague = json!({"email": "ann@provider.example", "name": "Ann", "role": "viewer"});
    let created = node.send("PUT", "/v1/users/ann@provider.example", &node.operator, colleague).await;
    assert_eq!(created.status, 200, "{}", created.text);
    for (token, finds_colleague) in [(&node.operator, true), (&support, false)] {
        let found = node.request("GET", "/v1/search?q=ann", token, None, &[]).await.text;
        assert_eq!([found.contains("ann@acme"), found.contains("ann@provider")], [true, finds_colleague]);
    }
    node.stop().await;
}
