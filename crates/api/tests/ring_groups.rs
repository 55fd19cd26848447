//! Tests ring groups through the API: logins, references, simulation, and the labels of numbers and queues.

use serde_json::{Value, json};

use crate::node::{Node, Reply};

const ACME: &str = "/v1/tenants/acme";

async fn put(node: &Node, path: &str, body: Value) -> Reply {
    node.send("PUT", &format!("{ACME}/{path}"), &node.operator, body).await
}

async fn office() -> Node {
    let node = Node::with_tenants().await;
    let members = json!([{"to": "101"}, {"to": "102"}]);
    for (path, body) in [
        ("extensions/102", json!({"password": "very-secret"})),
        (
            "ring-groups/front",
            json!({"strategy": "in_turn", "members": members, "overflow": {"mailbox": "101"}}),
        ),
    ] {
        let reply = put(&node, path, body).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
    }
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_logs_only_the_own_extension_out_and_the_simulation_skips_it() {
    let node = office().await;
    let user = json!({"tenant": "acme", "role": "user", "extension": "101"});
    let ann = node.send("POST", "/v1/tokens", &node.operator, user).await.field("token");
    for (member, status) in [("101", 200), ("102", 404)] {
        let path = format!("{ACME}/ring-groups/front/members/{member}");
        assert_eq!(node.send("PUT", &path, &ann, json!({"logged_in": false})).await.status, status);
    }
    let own = node.request("GET", &format!("{ACME}/ring-group-members"), &ann, None, &[]).await;
    assert_eq!((own.column("member"), &own.body["items"][0]["logged_in"]), (vec!["101"], &json!(false)));

    let flow = json!({"start": "desk", "steps": {"desk": {"dial": {"ring_group": "front"}}}});
    let body = json!({"flow": flow, "unanswered": "busy"});
    let simulated = node.send("POST", &format!("{ACME}/flows/main/rehearsal"), &node.operator, body).await;
    let steps = simulated.body["steps"].as_array().expect("a transcript");
    let expected = [
        "the call reaches the ring group front",
        "logged out: 101",
        "102 rings",
        "no member answers, so the ring group front overflows",
        "the call continues in the mailbox 101",
    ];
    assert_eq!(Vec::from_iter(steps.iter().filter_map(|step| step["found"].as_str())), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_number_keeps_its_group_and_an_omitted_prefix() {
    let node = office().await;
    let to = json!({"ring_group": "front"});
    put(&node, "numbers/640", json!({"to": to, "caller_name_prefix": "Main: ", "alert_info": "dr2"})).await;
    let kept = put(&node, "numbers/640", json!({"to": to, "alert_info": ""})).await;
    assert_eq!(
        (&kept.body["caller_name_prefix"], &kept.body["alert_info"]),
        (&json!("Main: "), &Value::Null)
    );
    let removal =
        node.request("DELETE", &format!("{ACME}/ring-groups/front"), &node.operator, None, &[]).await;
    assert!(removal.status >= 400 && removal.text.contains("number 640"), "{}", removal.text);
}
