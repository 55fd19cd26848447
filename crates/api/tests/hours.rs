//! Tests night modes, holiday lists and routing by caller through the API.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

const MAIN: &str = "/v1/tenants/acme/night-modes/main";
const LATER: &str = "2099-01-01T07:00:00.000Z";

async fn put(node: &Node, path: &str, body: Value) -> Reply {
    node.send("PUT", path, &node.operator, body).await
}

async fn state(node: &Node) -> Value {
    let mode = node.get(MAIN).await.body;
    json!([mode["active"], mode["until"]])
}

#[tokio::test]
async fn only_a_write_that_gives_the_state_switches_a_night_mode() {
    let node = Node::with_tenants().await;
    assert_eq!(put(&node, MAIN, json!({"code": "*281"})).await.body["active"], false);
    let switch = format!("{MAIN}/state");
    let switched = put(&node, &switch, json!({"active": true, "until": LATER})).await;
    assert_eq!(switched.body, json!({"active": true, "until": LATER}), "{}", switched.text);
    assert_eq!(put(&node, MAIN, json!({"code": "*282"})).await.body["active"], true);
    node.apply(json!({"tenants": [{"name": "acme", "night_modes": [{"name": "main", "code": "*283"}]}]}))
        .await;
    assert_eq!(state(&node).await, json!([true, LATER]));
    node.apply(json!({"tenants": [{"name": "acme", "night_modes": [{"name": "main", "active": false}]}]}))
        .await;
    assert_eq!(state(&node).await, json!([false, null]));
    for body in
        [json!({"active": true, "until": "2020-01-01T00:00:00Z"}), json!({"active": false, "until": LATER})]
    {
        assert_eq!(put(&node, &switch, body).await.status, 422);
    }
    node.stop().await;
}

#[tokio::test]
async fn a_user_switches_only_the_night_modes_that_allow_the_extension() {
    let node = Node::with_tenants().await;
    node.apply(
        json!({"tenants": [{"name": "acme", "extensions": [{"number": "102", "password": "very-secret"}],
        "night_modes": [{"name": "main", "auto_off": "07:00"}, {"name": "boss", "extensions": ["102"]}]}]}),
    )
    .await;
    let user = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let token = node.send("POST", "/v1/tokens", &node.operator, user).await.field("token");
    for (name, status) in [("main", 200), ("boss", 404)] {
        let path = format!("/v1/tenants/acme/night-modes/{name}/state");
        assert_eq!(node.send("PUT", &path, &token, json!({"active": true})).await.status, status, "{name}");
    }
    assert!(state(&node).await[1].is_string(), "it ends at `auto_off`");
    let listed = node.request("GET", "/v1/tenants/acme/night-modes", &token, None, &[]).await;
    assert_eq!(listed.column("name"), ["main"]);
    node.stop().await;
}

#[tokio::test]
async fn a_simulation_follows_the_caller_the_night_mode_and_the_holidays() {
    let node = Node::with_tenants().await;
    let steps = json!({
        "who": {"caller": {"groups": {"vip": ["+33*"]}}, "then": {"vip": "bye", "other": "night"}},
        "night": {"night_mode": {"name": "main"}, "then": {"active": "bye", "inactive": "hours"}},
        "hours": {"schedule": {"open": ["Mon-Fri 09:00-17:00"], "holiday_lists": ["uk"]}, "then": {"closed": "bye"}},
        "bye": {"hangup": {}},
    });
    node.apply(json!({"tenants": [{"name": "acme", "night_modes": [{"name": "main"}],
        "holiday_lists": [{"name": "uk", "country": "GB", "region": "ENG"}],
        "flows": [{"name": "main", "start": "who", "steps": steps}]}]}))
        .await;
    for (mut call, expected) in [
        (json!({"from": "+33123456789"}), "ends with vip"),
        (json!({"night_mode": true}), "ends with active"),
        (json!({}), "2027-03-29 is a holiday: Easter Monday"),
        (json!({}), "ends with holiday"),
    ] {
        call["at"] = "2027-03-29T10:00".into();
        let reply = node.send("POST", "/v1/tenants/acme/flows/main/rehearsal", &node.operator, call).await;
        assert!(reply.text.contains(expected), "{expected}: {}", reply.text);
    }
    for path in [MAIN, "/v1/tenants/acme/holiday-lists/uk"] {
        let refused = node.request("DELETE", path, &node.operator, None, &[]).await;
        assert!(refused.text.contains("is referred to by flow main"), "{}", refused.text);
    }
    let hours = json!({"open": ["Mon-Fri 08:00-18:00"], "holiday_lists": ["uk"]});
    let refused = put(&node, "/v1/rate-decks/retail", json!({"currency": "GBP", "peak": hours})).await;
    assert!(refused.status == 422 && refused.text.contains("holiday_lists"), "{}", refused.text);
    node.stop().await;
}
