//! Tests the limits on request bodies, and each tenant's share of uploads and speech.

use std::io::{Cursor, Write as _};

use futures_util::future::join_all;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::node::{Node, Reply};

const MP3: &[u8] = include_bytes!("data/tone.mp3");
const CONTACT: &str = "PUT /v1/tenants/acme/contacts/x";

/// A request's head. `framing` is the header that announces the body.
fn head(request: &str, token: &str, framing: &str) -> String {
    format!(
        "{request} HTTP/1.1\r\nhost: x\r\nconnection: close\r\nauthorization: Bearer {token}\r\n\
         content-type: application/json\r\n{framing}\r\n\r\n"
    )
}

async fn send(node: &Node, request: &str, token: &str, body: &[u8]) -> Reply {
    let head = head(request, token, &format!("content-length: {}", body.len()));
    node.raw(&[head.as_bytes(), body].concat()).await
}

fn zip(name: &str, content: &[u8]) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    zip.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
    zip.write_all(content).unwrap();
    zip.finish().unwrap().into_inner()
}

#[tokio::test(flavor = "multi_thread")]
async fn json_that_is_too_large_or_too_dense_is_refused_with_its_limit() {
    let node = Node::with_tenants().await;
    let admin = node.tenant_token("acme").await;
    let objects = |count: usize| format!("{{\"a\":[{}0]}}", "{\"\":0},".repeat(count));
    send(&node, CONTACT, &admin, objects(1_100_000).as_bytes()).await.assert_problem(413, "limit of 2 MiB");
    send(&node, CONTACT, &admin, objects(100_000).as_bytes()).await.assert_problem(413, "limit of 32 MB");
    send(&node, CONTACT, &admin, objects(10_000).as_bytes()).await.assert_problem(422, "problem:invalid");

    let chunk = " ".repeat(5_000);
    let chunked = head("POST /v1/session", "", "transfer-encoding: chunked");
    let chunked = format!("{chunked}{:x}\r\n{chunk}\r\n0\r\n\r\n", chunk.len());
    node.raw(chunked.as_bytes()).await.assert_problem(413, "limit of 4 KiB");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn rights_are_checked_before_the_body_arrives() {
    let node = Node::with_tenants().await;
    let (acme, globex) = (node.tenant_token("acme").await, node.tenant_token("globex").await);
    for (request, token, status) in [
        (CONTACT, "wrong", 401),
        (CONTACT, globex.as_str(), 404),
        ("POST /v1/config", acme.as_str(), 403),
        ("PUT /v1/tenants/acme/objects/music", globex.as_str(), 404),
        ("PUT /v1/session/password", acme.as_str(), 401),
    ] {
        let reply = node.raw(head(request, token, "content-length: 1000").as_bytes()).await;
        assert_eq!(reply.status, status, "{request}: {}", reply.text);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenants_file_that_expands_is_refused_with_its_limit() {
    let node = Node::with_tenants().await;
    let admin = node.tenant_token("acme").await;
    let padding = vec![b' '; 5 << 20];
    for route in ["POST /v1/tenants/acme/devices", "POST /v1/tenants/acme/phone-book"] {
        for (file, limit) in [
            (zip("a.csv", &padding), "limit of 4 MiB"),
            (zip("xl/workbook.xml", &padding), "limit of 4 MiB"),
            (zip("a.csv", &b"1\n".repeat(40_000)), "limit of 30000 rows"),
            (zip("a.csv", &b",".repeat(600_000)), "limit of 512 KiB"),
        ] {
            send(&node, route, &admin, &file).await.assert_problem(422, limit);
        }
    }
    let cards = b"BEGIN:VCARD\n".repeat(40_000);
    send(&node, "POST /v1/tenants/acme/phone-book", &admin, &cards).await.assert_problem(422, "30000 vCards");
    node.stop().await;
}

/// Announces the largest upload, and sends none of it.
async fn stalled_upload(node: &Node, token: &str) -> TcpStream {
    let framing = format!("content-length: {}\r\nexpect: 100-continue", 128 << 20);
    let mut stream = TcpStream::connect(node.address).await.unwrap();
    stream.write_all(head("PUT /v1/tenants/acme/objects/slow", token, &framing).as_bytes()).await.unwrap();
    stream
}

#[tokio::test(flavor = "multi_thread")]
async fn stalled_uploads_of_one_tenant_hold_up_nobody_else() {
    let node = Node::with_tenants().await;
    let (acme, globex) = (node.tenant_token("acme").await, node.tenant_token("globex").await);
    let (mut first, mut status_line) = (stalled_upload(&node, &acme).await, [0; 12]);
    first.read_exact(&mut status_line).await.unwrap();
    assert_eq!(&status_line, b"HTTP/1.1 100", "the node reads the first upload");
    let others = join_all((0..8).map(|_| stalled_upload(&node, &acme))).await;

    for token in [&globex, &node.operator] {
        assert_eq!(send(&node, "PUT /v1/tenants/globex/objects/tone", token, MP3).await.status / 100, 2);
    }
    let name = json!({"name": "Anne"});
    assert_eq!(node.send("PUT", "/v1/tenants/acme/extensions/101", &acme, name).await.status, 200);
    for other in &others {
        let waits = other
            .try_read(&mut status_line)
            .is_err_and(|error| error.kind() == std::io::ErrorKind::WouldBlock);
        assert!(waits, "the others are neither read nor timed out");
    }
    drop((first, others));
    assert_eq!(send(&node, "PUT /v1/tenants/acme/objects/tone", &acme, MP3).await.status / 100, 2);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_has_only_its_share_of_speech_previews() {
    let node = Node::with_tenants().await;
    let service = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/v1", service.local_addr().unwrap());
    node.apply(json!({"speech_services": [{"name": "silent", "url": url}]})).await;
    let (acme, globex) = (node.tenant_token("acme").await, node.tenant_token("globex").await);
    for (tenant, token) in [("acme", &acme), ("globex", &globex)] {
        let (path, selection) =
            (format!("/v1/tenants/{tenant}/speech"), json!({"speech": {"service": "silent"}}));
        assert_eq!(node.send("PUT", &path, token, selection).await.status, 200);
    }
    let preview = async |tenant: &str, token: &str| {
        node.send("POST", &format!("/v1/tenants/{tenant}/speech/preview"), token, json!({"text": "Hello."}))
            .await
    };
    let beside_four_previews = async {
        let mut held = Vec::new();
        while held.len() < 4 {
            held.push(service.accept().await.unwrap());
        }
        assert_eq!(preview("acme", &acme).await.status, 429);
        tokio::select! {
            reply = preview("globex", &globex) => panic!("{}", reply.text),
            reached = service.accept() => drop(reached.unwrap()),
        }
    };
    tokio::select! {
        replies = join_all((0..4).map(|_| preview("acme", &acme))) => panic!("{}", replies[0].text),
        () = beside_four_previews => {}
    }
    node.stop().await;
}
