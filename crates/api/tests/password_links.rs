//! Tests invitations and password resets.

use crate::node::{Node, Reply};
use serde_json::json;
use tandem_state::config::{ConfigChange, Token};
use tandem_state::{ClusterTime, Command, Principal};

const ANN: &str = "ann@acme.example";
const PASSWORD: &str = "a-long-one-please";
const NEW_PASSWORD: &str = "another-long-one";
const INVITE_BEN: &str = "/v1/tenants/acme/users/ben@acme.example/invitation";

/// Starts a node with the administrator Ann, and with Ben, who has no password.
async fn with_users() -> Node {
    let node = Node::with_tenants().await;
    let ann = json!({"email": ANN, "role": "tenant_admin", "password": PASSWORD});
    node.apply(json!({"users": [{"email": "olga@provider.example", "role": "operator"}], "tenants": [
        {"name": "acme", "users": [ann, {"email": "ben@acme.example"}]},
        {"name": "globex", "users": [{"email": "gil@other.example"}]},
    ]}))
    .await;
    node
}

async fn add_relay(node: &Node) {
    node.apply(json!({"mail_relays": [{"name": "main", "server": "smtp://127.0.0.1", "from": "pbx@provider.example"}]}))
        .await;
}

async fn invite(node: &Node, path: &str, token: &str) -> Reply {
    node.request("POST", path, token, None, &[]).await
}

async fn request_reset(node: &Node, email: &str) {
    let reply = node.send("POST", "/v1/session/password-reset", "", json!({"email": email})).await;
    assert_eq!((reply.status, reply.text.as_str()), (202, ""), "{email}");
}

async fn confirm(node: &Node, token: &str, password: &str) -> u16 {
    let body = json!({"token": token, "password": password});
    let reply = node.send("POST", "/v1/session/password-reset/confirm", "", body).await;
    assert_eq!(reply.header("x-tandem-user").is_some_and(|user| user.contains('@')), reply.status == 204);
    reply.status
}

/// The token in a link or a mail. The link must start with the node's configured URL, not with the `Host` header.
fn token_in(text: &str) -> String {
    let (_, rest) = text.split_once("http://127.0.0.1:1/#reset=").unwrap();
    rest.split_whitespace().next().unwrap().to_owned()
}

fn stored_link(node: &Node, prefix: &str) -> Token {
    let view = node.cluster.view();
    Token::clone(view.config().tokens.values().find(|token| token.id.starts_with(prefix)).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_link_sets_the_password_once_and_ends_the_sessions() {
    let node = with_users().await;
    add_relay(&node).await;
    let session = node.log_in(ANN, PASSWORD).await.field("token");
    request_reset(&node, "nobody@acme.example").await;
    request_reset(&node, "Ann@acme.example").await;
    let mails = node.mailbox.wait_for(1).await;
    assert_eq!(mails.iter().map(|mail| &mail.to).collect::<Vec<_>>(), [ANN]);
    let (token, stored) = (token_in(&mails[0].text), stored_link(&node, "reset_"));
    assert_eq!(stored.until, Some(stored.created.plus_ms(3_600_000)));
    assert_eq!(node.request("GET", "/v1/tenants/acme", &token, None, &[]).await.status, 401);
    assert_eq!(node.send("POST", "/v1/session", "", json!({"token": token})).await.status, 401);
    assert_eq!(confirm(&node, &session, NEW_PASSWORD).await, 401, "a session is not a reset link");
    assert_eq!(confirm(&node, &token, "short").await, 422);
    assert_eq!(node.request("GET", "/v1/session", &session, None, &[]).await.status, 200);
    assert_eq!(
        [confirm(&node, &token, NEW_PASSWORD).await, confirm(&node, &token, PASSWORD).await],
        [204, 401]
    );
    assert_eq!(node.request("GET", "/v1/session", &session, None, &[]).await.status, 401);
    assert_eq!(
        [node.log_in(ANN, PASSWORD).await.status, node.log_in(ANN, NEW_PASSWORD).await.status],
        [401, 201]
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_to_the_same_password_ends_the_sessions_and_keeps_the_second_factor() {
    let node = with_users().await;
    add_relay(&node).await;
    let session = node.log_in(ANN, PASSWORD).await.field("token");
    node.apply(json!({"tenants": [{"name": "acme", "users": [{"email": ANN, "totp": "GEZDGNBVGY3TQOJQ"}]}]}))
        .await;
    request_reset(&node, ANN).await;
    let token = token_in(&node.mailbox.wait_for(1).await[0].text);
    assert_eq!(confirm(&node, &token, PASSWORD).await, 204);
    assert_eq!(node.request("GET", "/v1/session", &session, None, &[]).await.status, 401);
    let login = node.log_in(ANN, PASSWORD).await;
    assert_eq!((login.status, &login.body["field"]), (422, &json!("code")));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_gets_at_most_three_reset_links_and_can_still_log_in() {
    let node = with_users().await;
    add_relay(&node).await;
    for count in 1..=3 {
        request_reset(&node, ANN).await;
        node.mailbox.wait_for(count).await;
    }
    for _ in 0..10 {
        request_reset(&node, ANN).await;
    }
    request_reset(&node, "ben@acme.example").await;
    let mails = node.mailbox.wait_for(4).await;
    assert_eq!(mails.iter().filter(|mail| mail.to == ANN).count(), 3);
    assert_eq!(node.log_in(ANN, PASSWORD).await.status, 201);
    assert_eq!(confirm(&node, &token_in(&mails[0].text), NEW_PASSWORD).await, 204);
    assert_eq!(confirm(&node, &token_in(&mails[1].text), PASSWORD).await, 401, "the other links end too");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invitation_returns_its_link_whether_or_not_it_is_mailed() {
    let node = with_users().await;
    let ann = node.log_in(ANN, PASSWORD).await.field("token");
    let first = invite(&node, INVITE_BEN, &ann).await;
    assert_eq!(
        (first.field("mail_error").as_str(), &first.body["mailed"]),
        ("no mail relay is configured", &json!(false))
    );
    add_relay(&node).await;
    *node.mailbox.error.lock().unwrap() = Some("relay.internal: refused".to_owned());
    assert!(!invite(&node, INVITE_BEN, &ann).await.field("mail_error").contains("relay.internal"));
    assert!(invite(&node, INVITE_BEN, &node.operator).await.field("mail_error").contains("relay.internal"));
    *node.mailbox.error.lock().unwrap() = None;
    let last = invite(&node, INVITE_BEN, &ann).await;
    assert_eq!(
        (&last.body["mailed"], &last.body["mail_error"]),
        (&json!(true), &json!(null)),
        "{}",
        last.text
    );
    assert!(node.mailbox.wait_for(1).await[0].text.contains(&last.field("link")));
    assert_eq!(
        confirm(&node, &token_in(&first.field("link")), PASSWORD).await,
        401,
        "a new invitation revokes it"
    );
    assert_eq!(confirm(&node, &token_in(&last.field("link")), PASSWORD).await, 204);
    assert_eq!(node.log_in("ben@acme.example", PASSWORD).await.status, 201);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invitation_expires_after_a_week() {
    let node = with_users().await;
    let link =
        invite(&node, "/v1/users/olga@provider.example/invitation", &node.operator).await.field("link");
    let stored = stored_link(&node, "invitation_");
    assert_eq!(stored.until, Some(stored.created.plus_ms(7 * 24 * 3_600_000)));
    let expired = Token { until: Some(ClusterTime(1)), ..stored.clone() };
    let changes = vec![ConfigChange::remove::<Token>("", stored.id), ConfigChange::put("", expired)];
    let done =
        node.cluster.propose(Principal::Node(node.cluster.node_id()), None, Command::Configure { changes });
    done.await.unwrap().outcome.unwrap();
    assert_eq!(confirm(&node, &token_in(&link), PASSWORD).await, 401);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_invites_only_other_users_of_the_tenant() {
    let node = with_users().await;
    let ann = node.log_in(ANN, PASSWORD).await.field("token");
    for (path, status) in [
        ("/v1/tenants/acme/users/Ann@acme.example", 403),
        ("/v1/tenants/acme/users/gil@other.example", 404),
        ("/v1/tenants/acme/users/olga@provider.example", 404),
        ("/v1/tenants/globex/users/gil@other.example", 404),
        ("/v1/users/olga@provider.example", 403),
    ] {
        assert_eq!(invite(&node, &format!("{path}/invitation"), &ann).await.status, status, "{path}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invitation_that_loses_against_a_concurrent_one_is_a_conflict() {
    let node = with_users().await;
    assert_eq!(invite(&node, INVITE_BEN, &node.operator).await.status, 201);
    let again = || invite(&node, INVITE_BEN, &node.operator);
    let (one, two, three) = tokio::join!(again(), again(), again());
    let statuses = [one.status, two.status, three.status];
    assert!(statuses.contains(&201), "{statuses:?}");
    assert!(statuses.iter().all(|status| matches!(*status, 201 | 409)), "{statuses:?}");
    node.stop().await;
}
