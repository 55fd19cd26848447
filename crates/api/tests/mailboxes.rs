//! Tests who reaches a shared mailbox's messages and greetings, and their trash and erasure.

use crate::node::{Node, Reply};
use serde_json::{Value, json};
use tandem_state::config::{ConfigChange, SharedMailbox, VoicemailMessage};
use tandem_state::{Command, Principal};

const ACME: &str = "/v1/tenants/acme";
const MP3: &[u8] = include_bytes!("data/tone.mp3");

/// 101 is a member of mailbox 290, which has a message. Returns the tokens of 101 and 102.
async fn office() -> (Node, [String; 2]) {
    let node = Node::with_tenants().await;
    node.apply(json!({"tenants": [{"name": "acme",
        "extensions": [{"number": "101", "email": "ann@acme.example"}, {"number": "102", "password": "very-secret"}],
        "mailboxes": [{"number": "290", "pin": "258046", "members": ["101"],
            "emails": ["ann@acme.example", "desk@acme.example"]}]}]}))
        .await;
    let message = VoicemailMessage { id: "a1".into(), extension: "290".into(), ..Default::default() };
    let command = Command::Configure { changes: vec![ConfigChange::put("acme", message)] };
    let principal = Principal::Node(node.cluster.node_id());
    node.cluster.propose(principal, None, command).await.unwrap().outcome.unwrap();
    let tokens = [user_token(&node, "101").await, user_token(&node, "102").await];
    (node, tokens)
}

async fn user_token(node: &Node, extension: &str) -> String {
    let body = json!({"tenant": "acme", "role": "user", "extension": extension});
    node.send("POST", "/v1/tokens", &node.operator, body).await.body["token"].as_str().unwrap().to_owned()
}

async fn get(node: &Node, token: &str, path: &str) -> Reply {
    node.request("GET", &format!("{ACME}/{path}"), token, None, &[]).await
}

async fn upload(node: &Node, token: &str, path: &str, file: &[u8]) -> u16 {
    let head = format!(
        "PUT {ACME}/greetings/{path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {token}\r\ncontent-length: {}\r\n\r\n",
        file.len()
    );
    node.raw(&[head.as_bytes(), file].concat()).await.status
}

#[tokio::test]
async fn only_members_see_a_shared_message_until_one_forwards_it() {
    let (node, [member, other]) = office().await;
    assert_eq!(get(&node, &member, "messages?filter=readers:101").await.column("id"), ["a1"]);
    let mailboxes = get(&node, &member, "mailboxes").await;
    assert!(mailboxes.column("number") == ["290"] && !mailboxes.text.contains("258046"));
    for path in ["messages/a1", "mailboxes/290", "greetings/290", "greetings/101"] {
        assert_eq!(
            [get(&node, &member, path).await.status, get(&node, &other, path).await.status],
            [200, 404]
        );
    }
    let forward = format!("{ACME}/messages/a1/forward");
    for (token, to, status) in
        [(&other, "102", 404), (&member, "290", 422), (&member, "555", 422), (&member, "102", 200)]
    {
        assert_eq!(node.send("POST", &forward, token, json!({"to": to})).await.status, status, "{to}");
    }
    assert_eq!(get(&node, &other, "messages").await.column("extension"), ["102"]);
    node.request("DELETE", &format!("{ACME}/messages/a1"), &member, None, &[]).await;
    for (token, status) in [(&other, 404), (&member, 204), (&member, 404)] {
        assert_eq!(
            node.request("POST", &format!("{ACME}/messages/a1/restore"), token, None, &[]).await.status,
            status
        );
    }
    assert_eq!(get(&node, &member, "messages/a1").await.status, 200);
    node.stop().await;
}

#[tokio::test]
async fn the_next_owner_of_a_mailboxs_number_cannot_restore_its_old_messages() {
    let (node, [_, other]) = office().await;
    for path in ["messages/a1", "mailboxes/290"] {
        assert_eq!(
            node.request("DELETE", &format!("{ACME}/{path}"), &node.operator, None, &[]).await.status,
            204
        );
    }
    node.apply(json!({"tenants": [{"name": "acme", "mailboxes": [{"number": "290", "members": ["102"]}]}]}))
        .await;
    assert_eq!(
        node.request("POST", &format!("{ACME}/messages/a1/restore"), &other, None, &[]).await.status,
        404
    );
    node.stop().await;
}

#[tokio::test]
async fn a_members_greeting_returns_from_the_trash_with_its_mailbox() {
    let (node, [member, other]) = office().await;
    assert_eq!(upload(&node, &other, "290/away", MP3).await, 404);
    assert_eq!(upload(&node, &member, "290/away", b"%PDF-1.4").await, 422);
    assert_eq!(upload(&node, &member, "290/away", MP3).await, 200);
    assert_eq!(
        node.send("PUT", &format!("{ACME}/greetings/290"), &member, json!({"away": true})).await.status,
        200
    );
    assert!(get(&node, &node.operator, "objects").await.column("name").is_empty());

    let removed = node.request("DELETE", &format!("{ACME}/mailboxes/290"), &node.operator, None, &[]).await;
    assert_eq!((removed.status, get(&node, &member, "messages/a1").await.status), (204, 404));
    let entry = get(&node, &node.operator, "trash").await.body["items"][0]["id"].to_string();
    let restore = format!("{ACME}/trash/{}/restore", entry.trim_matches('"'));
    let restored = node.request("POST", &restore, &node.operator, None, &[]).await;
    assert_eq!(restored.status, 200, "{}", restored.text);
    let greetings = get(&node, &member, "greetings/290").await.body;
    assert_eq!(
        [&greetings["away"], &greetings["greetings"][0]["kind"]],
        [&Value::Bool(true), &json!("away")]
    );
    assert_eq!(get(&node, &member, "messages/a1").await.status, 200);
    node.stop().await;
}

#[tokio::test]
async fn an_erasure_takes_the_spoken_name_and_the_address_in_a_shared_mailbox() {
    let (node, [member, _]) = office().await;
    assert_eq!(upload(&node, &member, "101/name", MP3).await, 200);
    let erased =
        node.send("POST", &format!("{ACME}/erasures"), &node.operator, json!({"number": "101"})).await;
    assert_eq!(erased.status / 100, 2, "{}", erased.text);
    let view = node.cluster.view();
    assert!(view.config().objects.is_empty());
    let tenant = node.tenant_id("acme");
    assert_eq!(view.find::<SharedMailbox>(tenant, "290").unwrap().emails, ["desk@acme.example"]);
    node.stop().await;
}
