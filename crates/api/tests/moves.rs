//! Tests what the old cluster's API does for a tenant that has moved. No job runs, so the test takes the move's steps.

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tandem_state::config::Secret;
use tandem_state::moves::{DepartureStep, Destination, MoveAction, SipAddress};
use tandem_state::tenant_archive::ArchiveId;
use tandem_state::{ClusterId, Principal, TenantId, Transport};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

use crate::node::Node;

const SECRET: &str = "whsec_test";

/// acme has a balance, and the provider a payment gateway.
async fn start() -> Node {
    let node = Node::with_tenants().await;
    node.apply(json!({
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": []}],
        "payment_gateways": [{"name": "card", "kind": "stripe", "url": "http://127.0.0.1:9", "secret_key": "sk_test_1",
            "webhook_secret": SECRET}],
        "tenants": [{"name": "acme", "currency": "GBP", "account": {"rate_deck": "retail", "balance": "5.00"}}],
    }))
    .await;
    node
}

async fn hand_over(node: &Node, url: &str) {
    let address = "127.0.0.1:9".parse().unwrap();
    let sip = vec![SipAddress { transport: Transport::Udp, address, host: String::new() }];
    let (token, key) = (Secret("token".into()), Secret("key".into()));
    let first = MoveAction::Start("acme".into(), Destination { id: 7, url: url.into(), token, key, sip });
    let copy = ArchiveId { cluster: ClusterId(1), tenant: TenantId(1), position: u64::MAX };
    let steps = [DepartureStep::Freeze, DepartureStep::Offer(copy), DepartureStep::Forward];
    for action in [first].into_iter().chain(steps.map(|step| MoveAction::Depart("acme".into(), 7, step))) {
        let committed = node.cluster.propose(Principal::Node(node.cluster.node_id()), None, action.into());
        committed.await.unwrap().outcome.unwrap();
    }
}

/// Stripe's header, which has an HMAC (RFC 2104).
fn signature(body: &Value) -> String {
    let time = jiff::Timestamp::now().as_second();
    let key =
        |pad: u8| -> Vec<u8> { SECRET.bytes().chain([0; 64]).take(64).map(|byte| byte ^ pad).collect() };
    let inner = Sha256::new().chain_update(key(0x36)).chain_update(format!("{time}.{body}")).finalize();
    let outer = Sha256::new().chain_update(key(0x5c)).chain_update(inner).finalize();
    format!("t={time},v1={}", base16ct::lower::encode_string(&outer))
}

/// Responds to one request that ends with `body`, and returns it.
async fn serve(listener: &TcpListener, body: &str) -> String {
    let (mut stream, mut request) = (listener.accept().await.unwrap().0, Vec::new());
    while !request.ends_with(body.as_bytes()) {
        assert_ne!(stream.read_buf(&mut request).await.unwrap(), 0);
    }
    stream.write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n").await.unwrap();
    String::from_utf8(request).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_about_an_unknown_payment_reaches_the_new_cluster_or_is_refused() {
    let (node, listener) = (start().await, TcpListener::bind("127.0.0.1:0").await.unwrap());
    hand_over(&node, &format!("http://{}", listener.local_addr().unwrap())).await;
    let event = json!({"type": "payment_intent.succeeded", "data": {"object": {"id": "pi_1"}}});
    let (signed, text, path) = (signature(&event), event.to_string(), "/v1/payment-gateways/card/webhook");
    let headers = [("stripe-signature", signed.as_str())];
    let served = tokio::time::timeout(std::time::Duration::from_secs(20), serve(&listener, &text));
    let (reply, passed) = tokio::join!(node.request("POST", path, "", Some(&event), &headers), served);
    assert_eq!(reply.status, 200, "{}", reply.text);
    let passed = passed.unwrap();
    assert!(passed.starts_with(&format!("POST {path} ")) && passed.contains(&signed), "{passed}");

    drop(listener);
    assert_eq!(node.request("POST", path, "", Some(&event), &headers).await.status, 503);
    node.stop().await;
}

async fn journal_rows(node: &Node, query: &str) -> usize {
    node.get(&format!("/v1/journal?consistent=true{query}")).await.body["items"].as_array().unwrap().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_journal_has_a_moved_tenant_only_on_request() {
    let node = start().await;
    let before = journal_rows(&node, "").await;
    assert_ne!(before, 0);
    hand_over(&node, "http://127.0.0.1:9").await;
    assert_eq!([journal_rows(&node, "").await, journal_rows(&node, "&tenant=acme").await], [0, before]);
    node.stop().await;
}
