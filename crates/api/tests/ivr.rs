//! Tests dial-by-name, direct dialling and the SMS opt-out list through the API.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

const ACME: &str = "/v1/tenants/acme";

async fn send(node: &Node, method: &str, path: &str, body: Value) -> Reply {
    let body = Some(&body).filter(|body| !body.is_null());
    node.request(method, &format!("{ACME}/{path}"), &node.operator, body, &[]).await
}

async fn put(node: &Node, path: &str, body: Value) -> Reply {
    let reply = send(node, "PUT", path, body).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply
}

/// The numbers that ring when a caller presses these keys in a menu that has the directory on 9.
async fn rung(node: &Node, keys: &str) -> Vec<String> {
    let menu = json!({"menu": {"prompt": "welcome", "direct_dial": true}, "then": {"9": "names"}});
    let flow = json!({"start": "menu", "steps": {"menu": menu, "names": {"directory": {}}}});
    let reply = send(node, "POST", "flows/main/rehearsal", json!({"flow": flow, "keys": keys})).await;
    let lines = reply.body["steps"].as_array().unwrap_or_else(|| panic!("{}", reply.text));
    let rings = lines.iter().filter_map(|line| line["found"].as_str()?.split_once(" rings"));
    rings.map(|(number, _)| number.to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_caller_reaches_an_extension_by_name_or_number_and_nothing_else() {
    let node = Node::with_tenants().await;
    put(&node, "extensions/202", json!({"name": "Émile Zola", "password": "very-secret"})).await;
    put(&node, "numbers/600", json!({"to": {"extension": "202"}})).await;
    for keys in ["202", "9364#1", "9965#1"] {
        assert_eq!(rung(&node, keys).await, ["202"], "{keys}");
    }
    for keys in ["600#", "*97#", "00442079460000#"] {
        assert!(rung(&node, keys).await.is_empty(), "{keys}");
    }

    put(&node, "extensions/202", json!({"name": "Émile Zola", "unlisted": true})).await;
    assert_eq!(put(&node, "extensions/202", json!({"name": "Émile Zola"})).await.body["unlisted"], true);
    assert!(rung(&node, "9364#1").await.is_empty());
    assert_eq!(rung(&node, "202").await, ["202"]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stop_bars_the_sender_until_it_is_taken_off_the_list() {
    let node = Node::with_tenants().await;
    let (own, other) = ("+442079460771", "+442079460772");
    for did in [own, other] {
        put(&node, &format!("numbers/{did}"), json!({"to": {"extension": "101"}, "sms": {}})).await;
    }
    let text = async |from: &str, to: &str, text: &str| {
        send(&node, "POST", "sms", json!({"from": from, "to": to, "text": text})).await
    };
    assert_eq!(text(other, own, "Stop").await.status, 201);
    let refused = text(own, other, "Hello").await;
    assert_eq!((refused.status, &refused.body["reason"]), (422, &json!("opted_out")), "{}", refused.text);

    let entry = format!("sms-opt-outs/{other}");
    assert_eq!(put(&node, &entry, Value::Null).await.body["did"], own, "the first entry stays");
    assert_eq!(put(&node, "sms-opt-outs/+44-7700-900123", Value::Null).await.body["did"], Value::Null);
    assert_eq!(send(&node, "PUT", "sms-opt-outs/101", Value::Null).await.status, 422);
    assert_eq!(
        send(&node, "GET", "sms-opt-outs", Value::Null).await.column("number"),
        [other, "+447700900123"]
    );
    assert!(node.get("/v1/tenants/globex/sms-opt-outs").await.column("number").is_empty());

    for (method, status) in [("GET", 200), ("DELETE", 204), ("GET", 404)] {
        assert_eq!(send(&node, method, &entry, Value::Null).await.status, status, "{method}");
    }
    assert_eq!(text(own, other, "Hello").await.status, 201);
    node.stop().await;
}
