//! Tests that the event stream (SSE) delivers each event once and in order, also across reconnects.

use crate::node::{Node, SseEvent};
use serde_json::json;
use tandem_state::config::{ConfigChange, Token};
use tandem_state::{Command, Principal};

async fn touch(node: &Node, tenant: &str, number: u32) {
    let path = format!("/v1/tenants/{tenant}/extensions/{number}");
    let reply = node
        .request("PUT", &path, &node.operator, Some(&json!({"password": "a-long-one-please"})), &[])
        .await;
    assert_eq!(reply.status, 200, "{}", reply.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_resumes_without_gaps_or_duplicates() {
    let node = Node::with_tenants().await;
    let mut live = node.stream("/v1/events", &node.operator, None).await;
    for number in 500..510 {
        touch(&node, "acme", number).await;
    }
    let mut all: Vec<SseEvent> = Vec::new();
    while all.len() < 10 {
        all.push(live.next().await.unwrap());
    }
    assert!(all.iter().all(|sent| sent.event == "tenant.changed" && sent.data["tenant"] == "acme"));
    assert!(all.iter().all(|sent| sent.data["id"] == sent.id.as_str()));
    // Resume after the third event, while more events occur.
    let mut resumed = node.stream("/v1/events", &node.operator, Some(&all[2].id)).await;
    for number in 510..520 {
        touch(&node, "acme", number).await;
    }
    let mut rest = Vec::new();
    while rest.len() < 17 {
        rest.push(resumed.next().await.unwrap());
    }
    assert_eq!(rest[..7], all[3..]);
    let event_position = |sent: &SseEvent| {
        let (position, index) = sent.id.split_once('.').unwrap();
        (position.parse::<u64>().unwrap(), index.parse::<u32>().unwrap())
    };
    assert!(rest.is_sorted_by(|a, b| event_position(a) < event_position(b)));
    let by_query = format!("/v1/events?last_event_id={}", all[8].id);
    let mut by_query = node.stream(&by_query, &node.operator, None).await;
    assert_eq!(by_query.next().await.unwrap(), all[9]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_stream_has_only_that_tenants_events() {
    let node = Node::with_tenants().await;
    let token = node.tenant_token("acme").await;
    let mut stream = node.stream("/v1/tenants/acme/events", &token, Some("0.0")).await;
    let first = stream.next().await.unwrap();
    assert_eq!(first.data["tenant"], "acme");
    for number in 500..503 {
        touch(&node, "globex", number).await;
        touch(&node, "acme", number).await;
    }
    for _ in 0..3 {
        assert_eq!(stream.next().await.unwrap().data["tenant"], "acme");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_ends_with_its_token_and_with_the_node() {
    let node = Node::with_tenants().await;
    let token = node.tenant_token("acme").await;
    let mut foreign = node.stream("/v1/tenants/acme/events", &token, None).await;
    let mut own = node.stream("/v1/events", &node.operator, None).await;
    assert_eq!(node.request("DELETE", "/v1/tokens/acme-admin", &node.operator, None, &[]).await.status, 204);
    touch(&node, "acme", 500).await;
    assert_eq!(foreign.next().await, None);
    assert!(own.next().await.is_some());
    node.stop().await;
    assert_eq!(own.next().await, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_ends_when_its_user_is_demoted_or_its_token_expires() {
    let node = Node::with_tenants().await;
    let ann = "/v1/tenants/acme/users/ann@acme.example";
    assert_eq!(node.send("PUT", ann, &node.operator, json!({"role": "tenant_admin"})).await.status, 200);
    let own = node.send("POST", "/v1/tokens", &node.operator, json!({"user": "ann@acme.example"})).await;
    let mut demoted = node.stream("/v1/tenants/acme/events", &own.field("token"), None).await;
    assert_eq!(node.send("PUT", ann, &node.operator, json!({"role": "user"})).await.status, 200);
    touch(&node, "acme", 500).await;
    assert_eq!(demoted.next().await, None);

    let until = node.cluster.view().time.plus_ms(60_000);
    let (secret, token) = tandem_api::token::generate("brief".into(), until).unwrap();
    let put = ConfigChange::put("acme", Token { until: Some(until), ..token });
    let commit = async |command: Command| {
        let principal = Principal::Node(node.cluster.node_id());
        node.cluster.propose(principal, None, command).await.unwrap().outcome.unwrap();
    };
    commit(Command::Configure { changes: vec![put] }).await;
    let mut expired = node.stream("/v1/tenants/acme/events", &secret, None).await;
    commit(Command::StepTime { to: until }).await;
    touch(&node, "acme", 501).await;
    assert_eq!(expired.next().await, None);
    node.stop().await;
}
