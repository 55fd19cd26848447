//! Tests the chat's routes: history, unread counts, and that only a conversation's members read it.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const CHAT: &str = "/v1/tenants/acme/chat";
const PAIR: &str = "direct:101:102";

/// Starts a node with extensions 101 to 103, and the group `sales` of 101 and 103.
async fn office() -> Node {
    let node = Node::with_tenants().await;
    for (path, body) in [
        ("extensions/102", json!({"name": "Ben", "password": "very-secret"})),
        ("extensions/103", json!({"name": "Cy", "password": "very-secret", "do_not_disturb": true})),
        ("chat-groups/sales", json!({"title": "Sales", "members": ["101", "103"]})),
    ] {
        let reply = node.send("PUT", &format!("/v1/tenants/acme/{path}"), &node.operator, body).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
    }
    node
}

async fn token_of(node: &Node, extension: &str) -> String {
    let body = json!({"tenant": "acme", "role": "user", "extension": extension});
    node.send("POST", "/v1/tokens", &node.operator, body).await.field("token")
}

/// The session of an administrator who has this extension.
async fn administrator(node: &Node, extension: &str) -> String {
    let user = json!({"role": "tenant_admin", "extension": extension, "password": "a-long-one-please"});
    node.send("PUT", "/v1/tenants/acme/users/cy@acme.example", &node.operator, user).await;
    node.log_in("cy@acme.example", "a-long-one-please").await.field("token")
}

async fn get(node: &Node, token: &str, path: &str) -> Reply {
    node.request("GET", &format!("{CHAT}{path}"), token, None, &[]).await
}

async fn say(node: &Node, token: &str, conversation: &str, text: &str) -> Reply {
    node.send("POST", &format!("{CHAT}/conversations/{conversation}/messages"), token, json!({"text": text}))
        .await
}

async fn history(node: &Node, token: &str, query: &str) -> Reply {
    get(node, token, &format!("/conversations/{PAIR}/history{query}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_are_counted_listed_paged_and_searched() {
    let node = office().await;
    let (ann, ben) = (token_of(&node, "101").await, token_of(&node, "102").await);
    for text in ["One", "Two", "Three"] {
        assert_eq!(say(&node, &ann, "direct:102:101", text).await.field("conversation"), PAIR);
    }
    assert_eq!(get(&node, &ann, "/conversations").await.column("title"), ["Ben", "Sales"]);
    let listed = &get(&node, &ben, "/conversations").await.body["items"][0];
    assert_eq!((&listed["unread"], &listed["last_message"]["text"]), (&json!(3), &json!("Three")));
    let first = history(&node, &ben, "?limit=2").await;
    let second = history(&node, &ben, &format!("?limit=2&cursor={}", first.field("next_cursor"))).await;
    assert_eq!((first.column("text"), second.column("text")), (vec!["Three", "Two"], vec!["One"]));
    assert_eq!(second.body["next_cursor"], Value::Null);
    assert_eq!(history(&node, &ben, "?q=two").await.column("text"), ["Two"]);
    let read =
        node.send("PUT", &format!("{CHAT}/conversations/{PAIR}/read"), &ben, json!({"number": 2})).await;
    assert_eq!((read.status, &get(&node, &ben, "").await.body["unread"]), (204, &json!(1)));
    assert_eq!(
        get(&node, &ben, "/people").await.column("presence"),
        ["offline", "offline", "do_not_disturb"]
    );
    for bad in [String::new(), "x".repeat(2_049)] {
        let refused = say(&node, &ann, PAIR, &bad).await;
        assert_eq!((refused.status, &refused.body["field"]), (422, &json!("text")));
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nobody_but_the_members_sees_a_conversation() {
    let node = office().await;
    let (ann, cy) = (token_of(&node, "101").await, administrator(&node, "103").await);
    let mut own_events = node.stream(&format!("{CHAT}/events"), &cy, None).await;
    let mut all_events = node.stream("/v1/tenants/acme/events", &cy, None).await;
    assert_eq!(say(&node, &ann, PAIR, "A secret").await.status, 201);
    assert_eq!(say(&node, &ann, "group:sales", "News").await.status, 201);
    for outsider in [&cy, &node.operator, &node.tenant_token("acme").await] {
        assert_eq!(history(&node, outsider, "").await.status, 404);
        assert_eq!(say(&node, outsider, PAIR, "Hi").await.status, 404);
        assert!(!get(&node, outsider, "/conversations").await.text.contains("secret"));
    }
    assert_eq!(own_events.next().await.unwrap().data["conversation"], "group:sales");
    let mut event = Value::Null;
    while event["event"] != "chat.message" {
        event = all_events.next().await.unwrap().data;
    }
    assert!(event["conversation"] == PAIR && !event.to_string().contains("secret"), "{event}");
    assert!(!node.get("/v1/audit").await.text.contains("A secret"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_extension_that_is_created_again_starts_without_history() {
    let node = office().await;
    let (ann, path) = (token_of(&node, "101").await, "/v1/tenants/acme/extensions/102");
    say(&node, &ann, PAIR, "For Ben").await;
    assert_eq!(node.request("DELETE", path, &node.operator, None, &[]).await.status, 204);
    assert_eq!(say(&node, &ann, PAIR, "Are you there?").await.status, 404);
    assert_eq!(node.send("PUT", path, &node.operator, json!({"password": "very-secret"})).await.status, 200);
    let dan = token_of(&node, "102").await;
    assert_eq!(history(&node, &dan, "").await.body["items"], json!([]));
    say(&node, &ann, PAIR, "For Dan").await;
    assert_eq!(history(&node, &dan, "").await.column("text"), ["For Dan"]);
    assert_eq!(history(&node, &ann, "").await.column("text"), ["For Dan", "For Ben"]);
    node.stop().await;
}
