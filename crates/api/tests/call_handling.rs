//! Tests the settings of queues' destinations, of a mobile that rings, and of forwards by caller.

use crate::node::Node;
use serde_json::{Value, json};

const QUEUE: &str = "/v1/tenants/acme/queues/desk";
const REACH: &str = "/v1/tenants/acme/reach/101";

#[tokio::test(flavor = "multi_thread")]
async fn a_program_that_does_not_know_a_setting_keeps_it() {
    let node = Node::with_tenants().await;
    for (path, field, value, none) in [
        (QUEUE, "unstaffed", json!({"mailbox": "101"}), json!({})),
        (QUEUE, "message", json!("please-hold"), json!("")),
        (QUEUE, "pause_after_misses", json!(3), json!(0)),
        (REACH, "mobile_hours", json!(["Mon-Fri 09:00-17:00"]), json!([])),
        (
            REACH,
            "quiet_hours",
            json!({"hours": {"open": ["Mon 09:00-12:00"], "holidays": []}, "except_internal": true}),
            json!({}),
        ),
        (REACH, "forward_except", json!(["internal"]), json!([])),
        (REACH, "forward_internal", json!({"busy": "voicemail"}), json!({})),
    ] {
        for (body, expected) in
            [(json!({field: value}), &value), (json!({}), &value), (json!({field: none}), &Value::Null)]
        {
            let reply = node.send("PUT", path, &node.operator, body).await;
            assert!(reply.status < 300 && reply.body[field] == *expected, "{field}: {}", reply.text);
        }
    }
    let rings = async |body| node.send("PUT", REACH, &node.operator, body).await.body["ring_mobile"] == true;
    assert!(rings(json!({"mobile": "+447700900101", "ring_mobile": true})).await && rings(json!({})).await);
    assert!(!rings(json!({"mobile": ""})).await && !rings(json!({"mobile": "+447700900101"})).await);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_setting_that_could_have_no_effect_is_refused() {
    let node = Node::with_tenants().await;
    for (path, body, why) in [
        (QUEUE, json!({"overflow": {"queue": "desk"}}), "itself"),
        (QUEUE, json!({"overflow": {"mailbox": "999"}}), "999"),
        (QUEUE, json!({"full": {"mailbox": "101", "extension": "101"}}), "only one"),
        (QUEUE, json!({"exit_key": "0"}), "needs an `exit`"),
        (QUEUE, json!({"exit": {"mailbox": "101"}}), "exit_key"),
        (QUEUE, json!({"exit_key": "1", "calls_back": true, "exit": {"mailbox": "101"}}), "callback"),
        (REACH, json!({"ring_mobile": true}), "requires a `mobile`"),
        (REACH, json!({"forward_except": ["boss"]}), "forward_except"),
        (REACH, json!({"forward_internal": {"busy": "101"}}), "itself"),
    ] {
        let reply = node.send("PUT", path, &node.operator, body).await;
        assert!((400..500).contains(&reply.status) && reply.text.contains(why), "{why}: {}", reply.text);
    }
    node.send("PUT", QUEUE, &node.operator, json!({"overflow": {"extension": "101"}})).await;
    let paused =
        node.send("PUT", "/v1/tenants/acme/agents/101", &node.operator, json!({"state": "paused"})).await;
    assert!(paused.status >= 400, "a destination is no agent: {}", paused.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_leaves_no_call_handling_of_its_person() {
    let node = Node::with_tenants().await;
    let plain = node.get(REACH).await.body;
    let own = json!({"mobile": "+447700900101", "ring_mobile": true, "mobile_hours": ["Mon 09:00-17:00"],
        "forward_except": ["+447700900102"], "forward_internal": {"busy": "+447700900103"}});
    assert_eq!(node.send("PUT", REACH, &node.operator, own).await.status, 200);
    let erased =
        node.send("POST", "/v1/tenants/acme/erasures", &node.operator, json!({"number": "101"})).await;
    assert_eq!(node.get(REACH).await.body, plain, "{}", erased.text);
    node.stop().await;
}
