//! Tests the tokens and desk phones that a tenant's administrators manage.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const PASSWORD: &str = "a-long-one-please";
const TOKENS: &str = "/v1/tenants/acme/tokens";

/// Starts a node with users and phones in both tenants. Returns the session token of Ann, an administrator of acme.
async fn with_ann() -> (Node, String) {
    let node = Node::with_tenants().await;
    let phone = |mac: &str| json!({"mac": mac, "vendor": "yealink", "model": "t54w", "extension": "101"});
    let ann = json!({"email": "ann@acme.example", "role": "tenant_admin", "password": PASSWORD});
    node.apply(json!({"users": [{"email": "olga@provider.example", "role": "operator"}], "tenants": [
        {"name": "acme", "users": [ann, {"email": "ben@acme.example"}], "devices": [phone("001565aabb01")]},
        {"name": "globex", "users": [{"email": "gil@other.example"}], "devices": [phone("001565aabb02")]},
    ]}))
    .await;
    let ann = node.log_in("ann@acme.example", PASSWORD).await.field("token");
    (node, ann)
}

async fn get(node: &Node, path: &str, token: &str) -> Reply {
    node.request("GET", path, token, None, &[]).await
}

async fn revoke(node: &Node, id: &str, token: &str) -> u16 {
    node.request("DELETE", &format!("{TOKENS}/{id}"), token, None, &[]).await.status
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_creates_lists_and_revokes_an_api_token() {
    let (node, ann) = with_ann().await;
    let created = node.send_with_password("POST", TOKENS, (&ann, PASSWORD), json!({"id": "crm"})).await;
    assert_eq!([created.field("id"), created.field("role")], ["crm", "tenant_admin"]);
    let crm = created.field("token");
    assert_eq!(get(&node, "/v1/tenants/acme/users", &crm).await.status, 200);
    assert_eq!(node.send("POST", TOKENS, &ann, json!({"id": "crm"})).await.status, 409);
    let link = node.send("POST", TOKENS, &ann, json!({"user": "ben@acme.example", "once": true})).await;
    assert!(link.field("url").contains("/#link="));
    let listed = get(&node, TOKENS, &ann).await;
    assert_eq!(listed.column("id"), ["crm"], "neither the session nor the link is listed");
    assert!(!listed.text.contains(&crm));
    let all = node.get("/v1/tokens").await;
    let mut items = all.body["items"].as_array().unwrap().iter();
    let session = items.find(|token| token["user"] == "ann@acme.example").unwrap();
    assert_eq!(revoke(&node, session["id"].as_str().unwrap(), &crm).await, 404);
    assert_eq!([revoke(&node, "crm", &crm).await, revoke(&node, "crm", &ann).await], [409, 204]);
    assert_eq!(get(&node, TOKENS, &crm).await.status, 401);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn token_ids_of_other_owners_neither_collide_nor_are_reachable() {
    let (node, ann) = with_ann().await;
    let globex = node.tenant_token("globex").await;
    let theirs =
        node.send("POST", "/v1/tenants/globex/tokens", &globex, json!({"id": "crm"})).await.field("token");
    let reseller = json!({"id": "above", "tenant": "acme", "role": "reseller"});
    assert_eq!(node.send("POST", "/v1/tokens", &node.operator, reseller).await.status, 201);
    for id in ["crm", "globex.crm", "globex-admin", "admin", "above"] {
        assert_eq!(revoke(&node, id, &ann).await, 404, "{id}");
    }
    for id in ["admin", "crm", "globex-admin"] {
        assert_eq!(
            node.send_with_password("POST", TOKENS, (&ann, PASSWORD), json!({"id": id})).await.field("id"),
            id
        );
    }
    assert_eq!(get(&node, TOKENS, &ann).await.column("id"), ["admin", "crm", "globex-admin"]);
    assert_eq!(revoke(&node, "crm", &ann).await, 204);
    assert_eq!(get(&node, "/v1/tenants/globex", &theirs).await.status, 200);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_token_never_has_more_rights_than_its_creator() {
    let (node, ann) = with_ann().await;
    let create = async |body: Value| node.send_with_password("POST", TOKENS, (&ann, PASSWORD), body).await;
    for (body, status) in [
        (json!({"role": "operator"}), 403),
        (json!({"role": "reseller"}), 403),
        (json!({"user": "Ann@acme.example", "once": true}), 403),
        (json!({"tenant": "globex"}), 422),
        (json!({"role": "user", "extension": ""}), 422),
        (json!({"device": "001565aabb02"}), 422),
        (json!({"role": "supervisor", "tenant": "acme"}), 201),
        (json!({"extension": "101", "once": true}), 201),
    ] {
        let reply = create(body.clone()).await;
        assert_eq!(reply.status, status, "{body}: {}", reply.text);
    }
    for user in ["olga@provider.example", "gil@other.example", "nobody@acme.example"] {
        let reply = create(json!({"user": user, "once": true})).await;
        assert_eq!((reply.status, &reply.body["detail"]), (422, &json!(format!("no user {user}"))));
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_adds_and_provisions_phones_but_cannot_take_another_tenants() {
    let (node, ann) = with_ann().await;
    let phone = json!({"vendor": "yealink", "model": "t54w", "extension": "101"});
    let path = |mac: &str| format!("/v1/tenants/acme/devices/{mac}");
    let import = async |csv: &str| {
        let head = "POST /v1/tenants/acme/devices?vendor=yealink&model=t54w HTTP/1.1\r\nhost: x\r\nconnection: close";
        let length = csv.len();
        let request =
            format!("{head}\r\nauthorization: Bearer {ann}\r\ncontent-length: {length}\r\n\r\n{csv}");
        node.raw(request.as_bytes()).await
    };
    assert_eq!(node.send("PUT", &path("001565aabb03"), &ann, phone.clone()).await.status, 200);
    assert_eq!(import("mac,extension\n001565aabb04,101\n").await.status, 200);
    let put = node.send("PUT", &path("00:15:65:AA:BB:02"), &ann, phone).await;
    for taken in [put, import("mac,extension\n001565aabb02,101\n").await] {
        assert!(taken.status == 409 && !taken.text.contains("globex"), "{}", taken.text);
    }
    for (mac, status) in [("001565aabb02", 404), ("001565aabb01", 204)] {
        assert_eq!(node.request("DELETE", &path(mac), &ann, None, &[]).await.status, status, "{mac}");
    }
    assert_eq!(node.get("/v1/tenants/globex/devices").await.column("mac"), ["001565aabb02"]);
    for (body, mac) in
        [(json!({"device": "001565aabb03"}), "001565aabb03"), (json!({"provisioning": true}), "001565aabb04")]
    {
        let secret = node.send("POST", TOKENS, &ann, body).await.field("token");
        assert_eq!(get(&node, &format!("/provision/{secret}/001565aabb02.cfg"), "").await.status, 404);
        assert_eq!(get(&node, &format!("/provision/{secret}/{mac}.cfg"), "").await.status, 200, "{mac}");
    }
    node.stop().await;
}
