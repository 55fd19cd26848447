//! Tests the logins, hosts and provisioning path that phones keep from another system.

use base64::Engine as _;
use md5::{Digest as _, Md5};
use serde_json::{Value, json};

use crate::node::{Node, Reply};

const MAC: &str = "001565aabbcc";
const SECRET: &str = "the-devices-own-secret";
const OLD_PASSWORD: &str = "from-fusionpbx";
const DIGEST: &str = "5ebe2294ecd0e0f08eab7690d2a6ee69";
const BEN: &str = "/v1/tenants/acme/extensions/102";

fn old_provisioning(until: &str, hand_over: bool) -> Value {
    let login =
        json!({"username": "phones", "password": OLD_PASSWORD, "until": until, "hand_over": hand_over});
    json!({"tenants": [{"name": "acme", "old_provisioning": login}]})
}

async fn moved() -> Node {
    let node = Node::with_tenants().await;
    let login = json!({"username": "ben", "realm": "asterisk", "password_digest": {"md5": DIGEST}});
    node.apply(json!({"tenants": [{"name": "acme", "domain_aliases": ["Old.Example"],
        "shared_hosts": ["sip.example"], "extensions": [{"number": "102", "logins": [login]}]}]}))
        .await;
    node.apply(old_provisioning("2100-01-01T00:00:00Z", false)).await;
    node
}

async fn set_phone(node: &Node, vendor: &str, model: &str) {
    let device = json!({"mac": MAC, "vendor": vendor, "model": model, "extension": "102", "keys": ["101"],
        "secret": SECRET});
    node.apply(json!({"tenants": [{"name": "acme", "devices": [device]}]})).await;
}

async fn fetch_with(node: &Node, file: &str, password: &str) -> Reply {
    let login = base64::engine::general_purpose::STANDARD.encode(format!("phones:{password}"));
    let path = format!("/app/provision/{file}");
    node.request("GET", &path, "", None, &[("authorization", &format!("Basic {login}"))]).await
}

async fn fetch(node: &Node, file: &str) -> Reply {
    fetch_with(node, file, OLD_PASSWORD).await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_export_has_the_digest_and_an_edit_keeps_it() {
    let node = moved().await;
    let admin = node.tenant_token("acme").await;
    let edited = node.send("PUT", BEN, &admin, json!({"name": "Ben", "logins": [{"username": "ben"}]})).await;
    assert_eq!(edited.body["logins"], json!([{"username": "ben", "realm": "asterisk"}]), "{}", edited.text);
    assert_eq!(node.send("PATCH", BEN, &admin, json!({"name": "Benjamin"})).await.status, 200);
    for path in [BEN, "/v1/tenants/acme/extensions", "/v1/tenants/acme", "/v1/tenants"] {
        let text = node.get(path).await.text;
        assert!(!text.contains(DIGEST) && !text.contains(OLD_PASSWORD), "{text}");
    }
    let export = node.get("/v1/config").await;
    assert!(export.text.contains(DIGEST) && !export.text.contains(OLD_PASSWORD), "{}", export.text);
    assert_eq!(node.send("POST", "/v1/config", &node.operator, export.body).await.body["changes"], json!([]));
    assert!(node.get("/v1/config?with_secrets=true").await.text.contains(OLD_PASSWORD));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_apply_names_all_collisions_and_a_tenant_does_not_learn_the_owner() {
    let node = moved().await;
    let logins = json!([{"username": "ben", "password": "a-long-one-please"}]);
    let file = json!({"tenants": [{"name": "globex", "staged": true, "domain_aliases": ["old.example"],
        "shared_hosts": ["sip.example"], "extensions": [{"number": "7", "logins": logins}]}]});
    let refused = node.send("POST", "/v1/config", &node.operator, file).await;
    assert_eq!(refused.status, 409, "{}", refused.text);
    for part in ["alias old.example", "login 101 of extension globex/101", "login ben of extension globex/7"]
    {
        assert!(refused.text.contains(part), "{}", refused.text);
    }
    node.apply(json!({"tenants": [{"name": "globex", "shared_hosts": ["sip.example"],
        "extensions": [{"number": "101", "password": "", "logins": [{"username": "g", "password": "very-secret"}]}]}]}))
        .await;
    let admin = node.tenant_token("globex").await;
    let refused =
        node.send("PUT", "/v1/tenants/globex/extensions/7", &admin, json!({"logins": logins})).await;
    assert_eq!(refused.status, 409, "{}", refused.text);
    assert!(refused.text.contains("login ben") && !refused.text.contains("acme"), "{}", refused.text);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_old_path_leaves_the_login_and_the_servers_alone_until_the_hand_over() {
    let node = moved().await;
    for (vendor, model, file) in [
        ("grandstream", "gxp2170", format!("cfg{MAC}.xml")),
        ("snom", "d785", format!("snomD785-{MAC}.htm")),
        ("cisco", "8851", format!("?mac={MAC}")),
        ("fanvil", "x4u", format!("{MAC}.cfg")),
        ("yealink", "t54w", format!("{MAC}.cfg")),
    ] {
        set_phone(&node, vendor, model).await;
        let Reply { status, text, .. } = fetch(&node, &file).await;
        assert!(status == 200 && text.contains("101"), "{vendor}: {status} {text}");
        for part in ["acme.example", "127.0.0.1", "5060", "phonebook", "http", "pass", "Pswd", "P34>", SECRET]
        {
            assert!(!text.contains(part), "{vendor} has {part}: {text}");
        }
    }
    assert!(fetch(&node, &format!("pb/{MAC}/phonebook.xml")).await.text.contains("Ann"));
    set_phone(&node, "poly", "vvx450").await;
    assert_eq!(fetch(&node, &format!("{MAC}.cfg")).await.status, 404);

    node.apply(old_provisioning("2100-01-01T00:00:00Z", true)).await;
    assert!(fetch(&node, &format!("{MAC}.cfg")).await.text.contains("-settings.cfg"));
    let settings = format!("{MAC}-settings.cfg");
    assert!(fetch(&node, &settings).await.text.contains(&format!("/provision/{SECRET}")));
    assert_eq!(fetch(&node, &settings).await.status, 404, "the old login gets a password only once");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_old_path_needs_the_login_and_closes() {
    let (node, file) = (moved().await, format!("{MAC}.cfg"));
    set_phone(&node, "yealink", "t54w").await;
    let path = format!("/app/provision/{file}");
    let challenge = node.request("GET", &path, "", None, &[]).await;
    let nonce = challenge.header("www-authenticate").unwrap().split('"').nth(5).unwrap();
    let md5 = |text: String| base16ct::lower::encode_string(&Md5::digest(text.as_bytes()));
    for (password, nonce, uri, status) in [
        (OLD_PASSWORD, nonce, path.as_str(), 200),
        (OLD_PASSWORD, "1-00", path.as_str(), 401),
        (OLD_PASSWORD, nonce, "/other", 401),
        ("wrong", nonce, path.as_str(), 401),
    ] {
        let (ha1, ha2) = (md5(format!("phones:provisioning:{password}")), md5(format!("GET:{uri}")));
        let response = md5(format!("{ha1}:{nonce}:00000001:a,b:auth:{ha2}"));
        let header = format!(
            "Digest username=\"phones\", realm=\"provisioning\", nonce=\"{nonce}\", uri=\"{uri}\", qop=auth, \
             nc=00000001, cnonce=\"a,b\", response=\"{response}\""
        );
        assert_eq!(node.request("GET", &path, "", None, &[("authorization", &header)]).await.status, status);
    }
    assert_eq!(fetch(&node, "001565000001.cfg").await.status, 401, "like a wrong password");
    node.apply(old_provisioning("2020-01-01T00:00:00Z", false)).await;
    assert_eq!(fetch(&node, &file).await.status, 401);
    let mut statuses = Vec::new();
    for _ in 0..4 {
        statuses.push(fetch_with(&node, &file, "wrong").await.status);
    }
    assert!(statuses.contains(&429), "{statuses:?}");
}
