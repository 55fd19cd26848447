//! Tests desk phone provisioning: first by a one-time URL, then by the device's permanent URL.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::panic, reason = "tests")]

mod node;

use node::Node;
use serde_json::{Value, json};

const MAC: &str = "001565aabbcc";

async fn with_phone(vendor: &str) -> Node {
    let node = Node::with_tenants().await;
    let device = json!({"vendor": vendor, "model": "t54w", "extension": "101", "keys": ["101"]});
    put(&node, device).await;
    node
}

async fn put(node: &Node, device: Value) {
    let path = "/v1/tenants/acme/devices/00:15:65:AA:BB:CC";
    let created = node.request("PUT", path, &node.operator, Some(&device), &[]).await;
    assert_eq!(created.status, 200, "{}", created.text);
    assert!(!created.text.contains("secret"), "{}", created.text);
}

async fn one_time_token(node: &Node) -> String {
    let created =
        node.request("POST", "/v1/tokens", &node.operator, Some(&json!({"device": MAC})), &[]).await;
    assert_eq!(created.status, 201, "{}", created.text);
    created.body["token"].as_str().unwrap().to_owned()
}

async fn file(node: &Node, path: &str) -> (u16, String) {
    let reply = node.request("GET", path, "", None, &[]).await;
    (reply.status, reply.text)
}

/// The value of a setting in a Yealink configuration file.
fn value<'a>(settings: &'a str, name: &str) -> &'a str {
    let line = settings.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" = "));
    line.unwrap_or_else(|| panic!("no {name} in {settings}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_yealink_is_provisioned_by_a_one_time_url_and_then_by_its_permanent_url() {
    let node = with_phone("yealink").await;
    let link = format!("/provision/{}/{MAC}.cfg", one_time_token(&node).await);
    assert_eq!(
        node.request("HEAD", &link, "", None, &[]).await.status,
        200,
        "HEAD does not consume the token"
    );
    let (status, settings) = file(&node, &link).await;
    assert_eq!(status, 200, "{settings}");
    assert!(settings.starts_with("#!version:1.0.0.1\n"), "{settings}");
    assert_eq!(value(&settings, "account.1.user_name"), "101");
    assert_eq!(value(&settings, "account.1.auth_name"), MAC);
    assert_eq!(value(&settings, "account.1.label"), "Ann");
    assert_eq!(value(&settings, "linekey.2.value"), "101");
    assert_eq!(file(&node, &link).await.0, 404, "the token works only once");
    let url = value(&settings, "static.auto_provision.server.url");
    let own = &url[url.find("/provision").unwrap()..];
    let again = file(&node, &format!("{own}{MAC}.cfg")).await;
    assert_eq!(again, (200, settings.clone()));
    // After the secret changes, the phone uses the old URL to fetch the new one.
    put(&node, json!({"vendor": "yealink", "model": "t54w", "extension": "101", "secret": "x".repeat(32)}))
        .await;
    assert_eq!(
        file(&node, &format!("{own}{MAC}.cfg")).await.0,
        200,
        "the old secret still fetches the new one"
    );
    assert_eq!(file(&node, &format!("{own}{MAC}.cfg")).await.0, 200);
    let now = file(&node, &format!("/provision/{}/{MAC}.cfg", "x".repeat(32))).await.1;
    assert_ne!(value(&now, "account.1.password"), value(&settings, "account.1.password"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_grandstream_gets_xml_and_unauthenticated_requests_get_nothing() {
    let node = with_phone("grandstream").await;
    let name = json!({"name": "Ann <&> Ben", "password": "a-long-one-please"});
    assert_eq!(
        node.request("PUT", "/v1/tenants/acme/extensions/101", &node.operator, Some(&name), &[]).await.status,
        200
    );
    let link = one_time_token(&node).await;
    for odd in [
        format!("/provision/{link}/{MAC}.cfg"),
        format!("/provision/{link}/cfg001565aabbcd.xml"),
        format!("/provision/{}/cfg{MAC}.xml", "0".repeat(64)),
        format!("/provision/{}/cfg{MAC}.xml", node.operator),
        format!("/provision/{link}/cfg.xml"),
    ] {
        assert_eq!(file(&node, &odd).await.0, 404, "{odd}");
    }
    let (status, settings) = file(&node, &format!("/provision/{link}/cfg{MAC}.xml")).await;
    assert_eq!(status, 200, "{settings}");
    assert!(
        settings.contains("<P35>101</P35>") && settings.contains("<P3>Ann &lt;&amp;&gt; Ben</P3>"),
        "{settings}"
    );
    assert!(settings.contains("<P323>1</P323>") && settings.contains("<P303>101</P303>"), "{settings}");
    node.stop().await;
}
