//! Real TLS handshakes: which peers are accepted, and the error that each side reports.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

use super::*;
use crate::rpc::Link;

const CLUSTER: ClusterId = ClusterId(7);
const FAR_FUTURE_S: u64 = 4_000_000_000;

fn node_of(authority: &Authority, node: u64, until_s: u64) -> TlsContext {
    let request = CertificateRequest::generate(CLUSTER, NodeId(node)).unwrap();
    let issued = authority.issue(CLUSTER, NodeId(node), &request.der, until_s).unwrap();
    TlsContext::new(authority, &request.with_certificate(issued, until_s).unwrap()).unwrap()
}

/// Exchanges one byte. In TLS 1.3, the client learns only on its first read whether its certificate was accepted.
async fn greet(mut link: Box<dyn Link>) -> io::Result<u8> {
    link.write_all(&[42]).await?;
    link.flush().await?;
    link.read_u8().await
}

async fn echo(tls: &TlsContext, stream: impl Link + 'static) -> io::Result<PeerCertificate> {
    let (mut link, presented) = tls.accept(stream).await?;
    let byte = link.read_u8().await?;
    link.write_all(&[byte]).await?;
    link.flush().await?;
    Ok(presented)
}

async fn handshake(
    client: &TlsContext,
    server: &TlsContext,
    node: u64,
) -> (Result<u8, String>, Result<PeerCertificate, String>) {
    let (here, there) = duplex(64 * 1024);
    let run_client = async { greet(client.connect(here, CLUSTER, NodeId(node)).await?).await };
    let (client_result, server_result) = tokio::join!(run_client, echo(server, there));
    (client_result.map_err(|e| explain(&e)), server_result.map_err(|e| explain(&e)))
}

async fn pinned_handshake(
    pin: Pin,
    server: &TlsContext,
) -> (Result<u8, String>, Result<PeerCertificate, String>) {
    let (here, there) = duplex(64 * 1024);
    let run_client = async { greet(connect_pinned(here, CLUSTER, Some(pin)).await?).await };
    let (client_result, server_result) = tokio::join!(run_client, echo(server, there));
    (client_result.map_err(|e| explain(&e)), server_result.map_err(|e| explain(&e)))
}

fn errors<A, B>((client_result, server_result): (Result<A, String>, Result<B, String>)) -> [String; 2] {
    [client_result.err().expect("the client fails"), server_result.err().expect("the server fails")]
}

#[tokio::test]
async fn members_of_a_cluster_authenticate_each_other() {
    let authority = Authority::generate(CLUSTER).unwrap();
    let [one, two] = [1, 2].map(|node| node_of(&authority, node, FAR_FUTURE_S));
    let (client_result, server_result) = handshake(&one, &two, 2).await;
    assert_eq!(client_result, Ok(42));
    assert!(server_result.unwrap().identifies(CLUSTER, NodeId(1)));
}

#[tokio::test]
async fn another_node_at_the_address_is_noticed() {
    let authority = Authority::generate(CLUSTER).unwrap();
    let [one, two] = [1, 2].map(|node| node_of(&authority, node, FAR_FUTURE_S));
    let [client_result, server_result] = errors(handshake(&one, &two, 3).await);
    assert!(client_result.contains("belongs to another node"), "{client_result}");
    assert!(server_result.contains("expects another node here"), "{server_result}");
}

#[tokio::test]
async fn both_sides_report_a_ca_of_another_cluster() {
    let [ours, theirs] = [(), ()].map(|()| Authority::generate(CLUSTER).unwrap());
    let (one, two) = (node_of(&ours, 1, FAR_FUTURE_S), node_of(&theirs, 2, FAR_FUTURE_S));
    let [client_result, server_result] = errors(handshake(&one, &two, 2).await);
    assert!(client_result.contains("by the CA of another cluster"), "{client_result}");
    assert!(server_result.contains("of another cluster"), "{server_result}");
}

#[tokio::test]
async fn a_client_certificate_from_another_ca_is_rejected() {
    let [ours, theirs] = [(), ()].map(|()| Authority::generate(CLUSTER).unwrap());
    let request = CertificateRequest::generate(CLUSTER, NodeId(1)).unwrap();
    let issued = theirs.issue(CLUSTER, NodeId(1), &request.der, FAR_FUTURE_S).unwrap();
    let impostor = TlsContext::new(&ours, &request.with_certificate(issued, FAR_FUTURE_S).unwrap()).unwrap();
    let [client_result, server_result] =
        errors(handshake(&impostor, &node_of(&ours, 2, FAR_FUTURE_S), 2).await);
    assert!(client_result.contains("rejects this node's certificate:"), "{client_result}");
    assert!(server_result.contains("by the CA of another cluster"), "{server_result}");
}

#[tokio::test]
async fn both_sides_report_an_expired_certificate() {
    let authority = Authority::generate(CLUSTER).unwrap();
    let (expired, two) = (node_of(&authority, 1, 1_600_000_000), node_of(&authority, 2, FAR_FUTURE_S));
    let [client_result, server_result] = errors(handshake(&expired, &two, 2).await);
    assert!(client_result.contains("rejects this node's certificate as expired"), "{client_result}");
    assert!(server_result.contains("has expired"), "{server_result}");
    let [client_result, server_result] = errors(handshake(&two, &expired, 1).await);
    assert!(client_result.contains("has expired"), "{client_result}");
    assert!(server_result.contains("rejects this node's certificate as expired"), "{server_result}");
}

#[tokio::test]
async fn a_joining_node_trusts_only_the_pin_and_presents_no_certificate() {
    let authority = Authority::generate(CLUSTER).unwrap();
    let two = node_of(&authority, 2, FAR_FUTURE_S);
    let (client_result, server_result) = pinned_handshake(authority.pin().unwrap(), &two).await;
    assert_eq!(client_result, Ok(42));
    assert!(!server_result.unwrap().identifies(CLUSTER, NodeId(1)));
    let [client_result, server_result] = errors(pinned_handshake([1; 32], &two).await);
    assert!(client_result.contains("not the one that the token names"), "{client_result}");
    assert!(server_result.contains("a join token of another cluster?"), "{server_result}");
}

#[tokio::test]
async fn a_pinned_ca_does_not_vouch_for_a_certificate_that_it_did_not_issue() {
    let [ours, theirs] = [(), ()].map(|()| Authority::generate(CLUSTER).unwrap());
    let request = CertificateRequest::generate(CLUSTER, NodeId(2)).unwrap();
    let issued = theirs.issue(CLUSTER, NodeId(2), &request.der, FAR_FUTURE_S).unwrap();
    let impostor = TlsContext::new(&ours, &request.with_certificate(issued, FAR_FUTURE_S).unwrap()).unwrap();
    let [client_result, _] = errors(pinned_handshake(ours.pin().unwrap(), &impostor).await);
    assert!(client_result.contains("by the CA of another cluster"), "{client_result}");
}

#[tokio::test]
async fn a_plaintext_client_is_reported_as_not_speaking_tls() {
    let authority = Authority::generate(CLUSTER).unwrap();
    let two = node_of(&authority, 2, FAR_FUTURE_S);
    let (mut here, there) = duplex(64 * 1024);
    let run_client = async { here.write_all(b"GET / HTTP/1.1\r\n\r\n").await };
    let (_, server_result) = tokio::join!(run_client, echo(&two, there));
    let why = explain(&server_result.err().unwrap());
    assert!(why.contains("does not speak TLS"), "{why}");
}
