//! Tests what the API says about references between resources.

use crate::node::{Node, Reply};
use serde_json::{Value, json};
use tandem_state::config::{ResourceEnv, Token};

const EXTENSION: &str = "/v1/tenants/acme/extensions/102";

async fn send(node: &Node, method: &str, path: &str, body: Value) -> Reply {
    node.request(method, path, &node.operator, Some(&body), &[]).await
}

async fn delete(node: &Node, path: &str) -> Reply {
    node.request("DELETE", path, &node.operator, None, &[]).await
}

#[tokio::test]
async fn a_forward_without_a_target_gets_a_warning_on_every_path() {
    let node = Node::with_tenants().await;
    let address = json!({"name": "Acme", "street": "4 Park Row", "postcode": "LS1 5HD", "city": "Leeds", "country": "GB"});
    let without_other_warnings = json!({"trunks": [{"name": "carrier", "proxy": "sip:192.0.2.1", "prefixes": ["+"]}],
        "tenants": [{
        "name": "acme", "dial_rules": {"country": "44"}, "default_location": "leeds",
        "numbers": [{"number": "+441134960700", "to": {"extension": "101"}}],
        "locations": [{"name": "leeds", "callback": "+441134960700", "address": address}],
    }]});
    assert_eq!(send(&node, "POST", "/v1/config", without_other_warnings).await.status, 200);
    let nowhere = "extension acme/101: forward.busy names 102, which is not an extension, a number of the tenant or \
        a PSTN number";
    let forwarded =
        send(&node, "PUT", "/v1/tenants/acme/reach/101", json!({"forward": {"busy": "102"}})).await;
    // The test client reads headers in lower case.
    let in_header = nowhere.to_lowercase();
    assert_eq!((forwarded.status, forwarded.header("x-tandem-warning")), (200, Some(in_header.as_str())));
    let params = json!({"noun": "extension", "key": "101", "setting": "forward.busy", "number": "102"});
    let messages = json!([{"text": nowhere, "code": "unknown_number", "params": params}]);
    assert_eq!(
        node.get("/v1/tenants/acme/warnings").await.body,
        json!({"warnings": [nowhere], "warning_messages": messages})
    );

    let created = send(&node, "PUT", EXTENSION, json!({"password": "very-secret"})).await;
    assert_eq!((created.status, created.header("x-tandem-warning")), (200, None));
    assert_eq!(node.get("/v1/tenants/acme/warnings").await.body, json!({"warnings": []}));

    let deleted = "extension acme/101: forward.busy names extension 102, which this change deletes";
    let file = json!({"tenants": [{"name": "acme", "extensions": [{"number": "101"}]}]});
    let planned = send(&node, "POST", "/v1/config?prune=true&dry_run=true", file).await;
    assert_eq!(planned.body["warnings"], json!([deleted]), "{}", planned.text);
    let removed = delete(&node, EXTENSION).await;
    assert_eq!((removed.status, removed.header("x-tandem-warning")), (204, Some(deleted)));
    node.stop().await;
}

#[tokio::test]
async fn a_refused_delete_names_every_reference() {
    let node = Node::with_tenants().await;
    let queues: Vec<Value> = (1..=7).map(|n| json!({"name": format!("q{n}"), "agents": ["102"]})).collect();
    let extensions =
        json!([{"number": "101", "speed_dials": {"1": "102"}}, {"number": "102", "password": "very-secret"}]);
    let file = json!({"tenants": [{"name": "acme", "extensions": extensions, "queues": queues}]});
    assert_eq!(send(&node, "POST", "/v1/config", file).await.status, 200);

    let pruned = json!({"tenants": [{"name": "acme", "extensions": [{"number": "101"}]}]});
    for refused in
        [delete(&node, EXTENSION).await, send(&node, "POST", "/v1/config?prune=true", pruned).await]
    {
        let end = "queue q6, queue q7; it is also named by extension 101 (speed_dials.1)";
        assert!(refused.status == 422 && refused.text.contains(end), "{}", refused.text);
    }
    node.stop().await;
}

#[tokio::test]
async fn a_mistyped_reference_is_refused_with_advice() {
    let node = Node::with_tenants().await;
    let flow = json!({"start": "greet", "steps": {"greet": {"play": {"prompt": "welkom"}}}});
    let refused = send(&node, "PUT", "/v1/tenants/acme/flows/desk", flow).await;
    assert!(refused.status == 404 && refused.text.contains("no prompt acme/welkom"), "{}", refused.text);

    let refused = send(&node, "PUT", "/v1/tenants/acme/numbers/600", json!({"to": "101"})).await;
    assert!(refused.status == 422 && refused.text.contains("`to: {extension: "), "{}", refused.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_conference_invites_only_numbers_that_exist() {
    let node = Node::with_tenants().await;
    node.apply(json!({"tenants": [{"name": "acme", "rooms": [{"name": "board"}]}]})).await;
    for (number, status) in [("109", 422), ("101", 200), ("+442079460000", 200)] {
        let path = format!("/v1/tenants/acme/appointments/invite-{}", number.trim_start_matches('+'));
        let body = json!({"calls": number, "by": "101", "to": {"room": "board"}});
        let reply = node.send("PUT", &path, &node.operator, body).await;
        assert_eq!(reply.status, status, "{}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scheduled_call_to_a_number_that_cannot_be_dialled_gets_a_warning() {
    let node = Node::with_tenants().await;
    for (id, calls, to, warned) in [
        ("first", "778", "101", Some("calls names 778")),
        ("second", "101", "777", Some("to.number names 777")),
        ("right", "101", "+442079460000", None),
    ] {
        let body = json!({"calls": calls, "by": "101", "to": {"number": to}});
        let reply = send(&node, "PUT", &format!("/v1/tenants/acme/appointments/{id}"), body).await;
        let warning = reply.header("x-tandem-warning").and_then(|text| text.split([':', ',']).nth(1));
        assert_eq!((reply.status, warning.map(str::trim)), (200, warned), "{}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_simulated_transfer_to_a_call_flow_rings_no_phone() {
    let node = Node::with_tenants().await;
    let flows = json!([{"name": "night", "start": "bye", "steps": {"bye": {"hangup": {}}}}]);
    let numbers = json!([{"number": "600", "to": {"flow": "night"}}]);
    node.apply(json!({"tenants": [{"name": "acme", "flows": flows, "numbers": numbers}]})).await;
    for (to, expected) in [("600", "the call continues in the call flow night"), ("101", "101 rings")] {
        let body =
            json!({"flow": {"start": "go", "steps": {"go": {"transfer": {"to": to}}}}, "unanswered": "busy"});
        let reply = node.send("POST", "/v1/tenants/acme/flows/day/rehearsal", &node.operator, body).await;
        assert_eq!(reply.body["steps"][0]["found"], expected, "{}", reply.text);
        assert_eq!(reply.text.contains("busy"), to == "101", "{}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_phone_follows_a_change_of_the_domain() {
    let node = Node::with_tenants().await;
    let user = json!({"email": "ann@acme.example", "extension": "101", "password": "a-long-one-please"});
    node.apply(json!({"tenants": [{"name": "acme", "users": [user]}]})).await;
    let secret = node.log_in("ann@acme.example", "a-long-one-please").await.field("token");
    node.send("PATCH", "/v1/tenants/acme", &node.operator, json!({"domain": "new.example"}))
        .await
        .field("domain");
    let phone = &node.request("GET", "/v1/session", &secret, None, &[]).await.body["phone"];
    assert_eq!(phone["uri"], "sip:101@new.example");
    let (view, id) = (node.cluster.view(), phone["username"].as_str().unwrap());
    let token = view.find::<Token>(view.tenant_by_name("acme").unwrap().0, id).unwrap();
    assert_eq!(token.phone, tandem_api::HostEnv.digests(id, "new.example", &secret));
    node.stop().await;
}
