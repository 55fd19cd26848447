//! Tests the upload of prompts and fax documents.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const MP3: &[u8] = include_bytes!("data/tone.mp3");

async fn upload_declaring(node: &Node, name: &str, length: usize, file: &[u8]) -> Reply {
    let head = format!(
        "PUT /v1/tenants/acme/objects/{name} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\
         authorization: Bearer {}\r\ncontent-length: {length}\r\n\r\n",
        node.operator
    );
    node.raw(&[head.as_bytes(), file].concat()).await
}

async fn upload(node: &Node, name: &str, file: &[u8]) -> Reply {
    upload_declaring(node, name, file.len(), file).await
}

async fn send(node: &Node, method: &str, path: &str, body: Value) -> Reply {
    node.request(method, path, &node.operator, Some(&body), &[]).await
}

/// A PDF of empty pages, with more entries for its trailer.
fn pdf(pages: usize, trailer: &str) -> Vec<u8> {
    let kids: Vec<String> = (0..pages).map(|page| format!("{} 0 R", page + 3)).collect();
    let mut objects = vec![
        "/Type/Catalog/Pages 2 0 R".to_owned(),
        format!("/Type/Pages/Count {pages}/Kids[{}]", kids.join(" ")),
    ];
    objects.resize(pages + 2, "/Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]".to_owned());
    let (mut file, mut table) = ("%PDF-1.4\n".to_owned(), "0000000000 65535 f \n".to_owned());
    for (index, object) in objects.iter().enumerate() {
        table += &format!("{:010} 00000 n \n", file.len());
        file += &format!("{} 0 obj\n<<{object}>>\nendobj\n", index + 1);
    }
    let (size, start) = (pages + 3, file.len());
    file += &format!("xref\n0 {size}\n{table}trailer\n<</Size {size}/Root 1 0 R{trailer}>>\n");
    format!("{file}startxref\n{start}\n%%EOF\n").into_bytes()
}

#[track_caller]
fn assert_refused(reply: &Reply, cause: &str) {
    assert!((400..500).contains(&reply.status) && reply.text.contains(cause), "{}", reply.text);
}

#[tokio::test]
async fn a_file_that_cannot_be_used_is_refused_with_its_cause() {
    let node = Node::with_tenants().await;
    let hash = "ab".repeat(32);
    let encrypted = format!("/Encrypt<</Filter/Standard/V 1/R 2/P -4/O<{hash}>/U<{hash}>>>/ID[<01><01>]");
    assert_refused(&upload(&node, "offer", &pdf(1, &encrypted)).await, "needs a password");
    assert_refused(&upload(&node, "offer", &pdf(1, "")[..60]).await, "damaged");
    assert_refused(&upload(&node, "offer", &pdf(201, "")).await, "at most 200 pages");
    assert_refused(&upload_declaring(&node, "music", 1 << 30, b"").await, "128 MiB");
    assert_eq!(upload(&node, "offer", &pdf(200, "")).await.status, 200);
    node.stop().await;
}

#[tokio::test]
async fn a_pdf_is_no_prompt_and_audio_is_no_fax() {
    let node = Node::with_tenants().await;
    assert_eq!(upload(&node, "offer", &pdf(1, "")).await.status, 200);
    assert_eq!(upload(&node, "greeting", MP3).await.status, 200);
    assert!(node.get("/v1/tenants/acme/objects/greeting").await.text.starts_with("RIFF"));

    let flow = |prompt: &str| json!({"name": "hello", "start": "say", "steps": {"say": {"play": {"prompt": prompt}}}});
    let path = "/v1/tenants/acme/flows/hello";
    assert_refused(&send(&node, "PUT", path, flow("offer")).await, "is a PDF document");
    let file = json!({"tenants": [{"name": "acme", "flows": [flow("offer")]}]});
    assert_refused(&send(&node, "POST", "/v1/config", file).await, "is a PDF document");
    assert_eq!(send(&node, "PUT", path, flow("greeting")).await.status, 200);
    for name in ["greeting", "hold-music"] {
        assert_refused(&upload(&node, name, &pdf(1, "")).await, "is a prompt");
    }

    let fax = json!({"calls": "+442079460000", "to": {"fax": "greeting"}, "by": "101"});
    assert_refused(&send(&node, "PUT", "/v1/tenants/acme/appointments/a", fax).await, "is audio");
    node.stop().await;
}

#[tokio::test]
async fn the_music_on_hold_is_an_audio_file_that_stays_while_it_is_chosen() {
    let node = Node::with_tenants().await;
    let choose = async |name: &str| {
        send(&node, "PUT", "/v1/tenants/acme/hold-music", json!({"hold_music": name})).await
    };
    let delete =
        async || node.request("DELETE", "/v1/tenants/acme/objects/jazz", &node.operator, None, &[]).await;
    upload(&node, "offer", &pdf(1, "")).await;
    upload(&node, "jazz", MP3).await;
    assert_refused(&choose("rock").await, "upload it first");
    assert_refused(&choose("offer").await, "is a PDF document");
    let group = json!({"music": "offer"});
    assert_refused(
        &send(&node, "PUT", "/v1/tenants/acme/ring-groups/front", group).await,
        "is a PDF document",
    );

    assert_eq!(choose("jazz").await.status, 200);
    assert_eq!(node.get("/v1/tenants/acme").await.field("hold_music"), "jazz");
    assert_refused(&upload(&node, "jazz", &pdf(1, "")).await, "is a prompt");
    assert_refused(&delete().await, "music on hold");
    assert_eq!(choose("").await.status, 200);
    assert_eq!(delete().await.status, 204);
    node.stop().await;
}
