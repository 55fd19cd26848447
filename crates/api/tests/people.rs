//! Tests console login: passwords, back-off after failed logins, two-factor authentication (TOTP) and login links.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const PASSWORD: &str = "a-long-one-please";

async fn log_in(node: &Node, body: Value, headers: &[(&str, &str)]) -> Reply {
    node.request("POST", "/v1/session", "", Some(&body), headers).await
}

/// Starts a node with the user Ann, a supervisor who has an extension.
async fn with_ann() -> Node {
    let node = Node::with_tenants().await;
    let ann = json!({"name": "Ann", "role": "supervisor", "extension": "101", "password": PASSWORD});
    let path = "/v1/tenants/acme/users/ann@acme.example";
    let created = node.request("PUT", path, &node.operator, Some(&ann), &[]).await;
    assert_eq!(created.status, 200, "{}", created.text);
    assert!(!created.text.contains("argon") && !created.text.contains(PASSWORD), "{}", created.text);
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_change_ends_the_sessions_of_the_old_password() {
    let node = with_ann().await;
    let right = json!({"email": "Ann@acme.example", "password": PASSWORD});
    let session = log_in(&node, right.clone(), &[]).await;
    assert_eq!(session.status, 201, "{}", session.text);
    let (role, phone) = (&session.body["role"], &session.body["phone"]["uri"]);
    assert_eq!((role, phone), (&"supervisor".into(), &"sip:101@acme.example".into()));
    let token = session.body["token"].as_str().unwrap();
    assert_eq!(node.request("GET", "/v1/tenants/acme/calls", token, None, &[]).await.status, 200);
    assert_eq!(node.request("GET", "/v1/tenants/acme/account", token, None, &[]).await.status, 403);
    // The audit log names the user behind a change.
    let hook = json!({"present": "wrong", "password": "another-long-one"});
    assert_eq!(node.request("PUT", "/v1/session/password", token, Some(&hook), &[]).await.status, 422);
    let change = json!({"present": PASSWORD, "password": "another-long-one"});
    assert_eq!(node.request("PUT", "/v1/session/password", token, Some(&change), &[]).await.status, 204);
    let audit = node.get("/v1/audit").await;
    assert!(audit.text.contains("user:ann@acme.example"), "{}", audit.text);
    assert_eq!(node.request("GET", "/v1/session", token, None, &[]).await.status, 401);
    assert_eq!(log_in(&node, right, &[]).await.status, 401);
    // A role change takes effect at once.
    let now = log_in(&node, json!({"email": "ann@acme.example", "password": "another-long-one"}), &[]).await;
    let token = now.body["token"].as_str().unwrap();
    let less = json!({"role": "user", "extension": "101"});
    let path = "/v1/tenants/acme/users/ann@acme.example";
    assert_eq!(node.request("PUT", path, &node.operator, Some(&less), &[]).await.status, 200);
    assert_eq!(node.request("GET", "/v1/tenants/acme/registrations", token, None, &[]).await.status, 403);
    assert_eq!(node.request("GET", "/v1/tenants/acme/calls", token, None, &[]).await.status, 200);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_logins_delay_an_unknown_client_but_not_a_trusted_browser() {
    let node = with_ann().await;
    let right = json!({"email": "ann@acme.example", "password": PASSWORD});
    let session = log_in(&node, right.clone(), &[]).await;
    let all = session.cookies();
    assert!(all.contains("tandem_browser="), "{all}");
    let wrong = json!({"email": "ann@acme.example", "password": "wrong"});
    let mut statuses = Vec::new();
    // The delay doubles with each failure. It must outlast the next requests, even on a busy machine.
    loop {
        let reply = log_in(&node, wrong.clone(), &[]).await;
        statuses.push(reply.status);
        if reply.header("retry-after").and_then(|seconds| seconds.parse::<u32>().ok()) >= Some(3) {
            break;
        }
        assert!(statuses.len() < 200, "{statuses:?}");
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    assert_eq!((&statuses[..5], statuses.last()), (&[401; 5][..], Some(&429)));
    assert_eq!(log_in(&node, right.clone(), &[]).await.status, 429, "an unknown browser is delayed");
    assert_eq!(
        log_in(&node, right, &[("cookie", &all)]).await.status,
        201,
        "a trusted browser is not delayed"
    );
    let colleague = json!({"email": "ben@acme.example", "password": PASSWORD});
    assert_eq!(
        log_in(&node, colleague, &[]).await.status,
        401,
        "another account at the same address is not delayed"
    );
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn login_requires_a_totp_code_once_it_is_enabled() {
    let node = with_ann().await;
    let right = json!({"email": "ann@acme.example", "password": PASSWORD});
    let session = log_in(&node, right.clone(), &[]).await;
    let token = session.body["token"].as_str().unwrap();
    let generated = node.request("POST", "/v1/session/second-factor", token, None, &[]).await;
    assert!(generated.body["uri"].as_str().unwrap().starts_with("otpauth://totp/"), "{}", generated.text);
    let secret = generated.body["secret"].as_str().unwrap();
    let bytes = totp_rs::Secret::try_from_base32(secret).unwrap();
    let factor = totp_rs::Builder::new().with_secret(bytes).build().unwrap();
    // Read the clock once, because a new 30 s time step may start during the test.
    let began_s = node.cluster.view().time.0 / 1_000;
    let code = || factor.generate(began_s).to_string();
    let set = async |body: Value| {
        node.request("PUT", "/v1/session/second-factor", token, Some(&body), &[]).await.status
    };
    assert_eq!(set(json!({"secret": secret, "code": "000000", "password": PASSWORD})).await, 422);
    assert_eq!(set(json!({"secret": secret, "code": code()})).await, 422, "a stolen session is not enough");
    assert_eq!(set(json!({"secret": secret, "code": code(), "password": PASSWORD})).await, 204);
    let without = log_in(&node, right, &[]).await;
    assert_eq!((without.status, &without.body["field"]), (422, &"code".into()), "{}", without.text);
    let with = |code: String| json!({"email": "ann@acme.example", "password": PASSWORD, "code": code});
    assert_eq!(log_in(&node, with(code()), &[]).await.status, 401, "the code was already used for the setup");
    let next = factor.generate(began_s + 30).to_string();
    assert_eq!(
        log_in(&node, with(next.clone()), &[]).await.status,
        201,
        "the authenticator's clock may be fast"
    );
    assert_eq!(log_in(&node, with(next), &[]).await.status, 401, "a code cannot be replayed");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_recovery_code_replaces_a_totp_code_once() {
    let node = with_ann().await;
    let with = |code: &Value| json!({"email": "ann@acme.example", "password": PASSWORD, "code": code});
    let token = node.log_in("ann@acme.example", PASSWORD).await.field("token");
    let secret = node.request("POST", "/v1/session/second-factor", &token, None, &[]).await.field("secret");
    let bytes = totp_rs::Secret::try_from_base32(&secret).unwrap();
    let factor = totp_rs::Builder::new().with_secret(bytes).build().unwrap();
    let code = factor.generate(node.cluster.view().time.0 / 1_000).to_string();
    let enrol = json!({"secret": secret, "code": code, "password": PASSWORD, "recovery_codes": true});
    let codes = node.send("PUT", "/v1/session/second-factor", &token, enrol).await.body["codes"].clone();
    let path = "/v1/tenants/acme/users/ann@acme.example";
    let edited = node.send("PATCH", path, &node.operator, json!({"name": "Anne"})).await;
    assert!(edited.status == 200 && !edited.text.contains("recovery"), "{}", edited.text);

    let typed = json!(codes[0].as_str().unwrap().to_uppercase().replace('-', " "));
    let session = log_in(&node, with(&typed), &[]).await.body;
    assert_eq!((&session["second_factor"], &session["recovery_codes"]), (&json!(true), &json!(9)));
    assert_eq!(log_in(&node, with(&codes[0]), &[]).await.status, 401);

    let renew = async |present: &Value| {
        let body = json!({"password": PASSWORD, "present": present});
        node.send("POST", "/v1/session/recovery-codes", &token, body).await
    };
    assert_eq!(renew(&json!("")).await.status, 422, "the password is not enough");
    let renewed = renew(&codes[1]).await.body["codes"].clone();
    assert_eq!(log_in(&node, with(&codes[2]), &[]).await.status, 401);
    let turn_off = json!({"password": PASSWORD, "present": renewed[0]});
    assert_eq!(node.send("PUT", "/v1/session/second-factor", &token, turn_off).await.status, 204);
    assert_eq!(node.log_in("ann@acme.example", PASSWORD).await.body["second_factor"], false);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_for_recovery_codes_that_is_repeated_at_another_node_gets_the_same_codes() {
    let node = with_ann().await;
    let other = node.twin().await;
    let token = node.log_in("ann@acme.example", PASSWORD).await.field("token");
    let repeat = async |method: &str, path: &str, body: &Value| {
        let send = async |at: &Node| {
            at.request(method, path, &token, Some(body), &[("idempotency-key", path)]).await
        };
        let (first, second) = tokio::join!(send(&node), send(&other));
        for reply in [&first, &second, &send(&other).await] {
            assert_eq!((reply.status, &reply.text), (200, &first.text), "{path}");
        }
        first.body["codes"].clone()
    };
    let secret = node.request("POST", "/v1/session/second-factor", &token, None, &[]).await.field("secret");
    let bytes = totp_rs::Secret::try_from_base32(&secret).unwrap();
    let factor = totp_rs::Builder::new().with_secret(bytes).build().unwrap();
    let code = factor.generate(node.cluster.view().time.0 / 1_000).to_string();
    let enrol = json!({"secret": secret, "code": code, "password": PASSWORD, "recovery_codes": true});
    let codes = repeat("PUT", "/v1/session/second-factor", &enrol).await;

    let (path, renew) = ("/v1/session/recovery-codes", json!({"password": PASSWORD, "present": codes[0]}));
    let renewed = repeat("POST", path, &renew).await;
    assert_ne!(renewed, codes);
    let without_password = json!({"present": codes[0]});
    for (body, key) in [(&renew, "another"), (&without_password, path)] {
        let reply = node.request("POST", path, &token, Some(body), &[("idempotency-key", key)]).await;
        assert_eq!(reply.status, 422, "another request does not get the codes");
    }
    let login = json!({"email": "ann@acme.example", "password": PASSWORD, "code": renewed[0]});
    assert_eq!(log_in(&node, login, &[]).await.status, 201);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_hash_with_excessive_memory_cost_is_rejected() {
    let node = with_ann().await;
    let token = node.tenant_token("acme").await;
    let greedy = json!({"role": "user", "password_hash": "$argon2id$v=19$m=4294967295,t=1,\
        p=1$c2FsdHNhbHQ$aGFzaGhhc2g"});
    let requested =
        node.request("PUT", "/v1/tenants/acme/users/greedy@acme.example", &token, Some(&greedy), &[]).await;
    assert_eq!((requested.status, &requested.body["field"]), (422, &"password_hash".into()));
    // A conflict does not reveal which tenant has the user.
    let globex = node.tenant_token("globex").await;
    let body = json!({"role": "user"});
    let taken =
        node.request("PUT", "/v1/tenants/globex/users/ann@acme.example", &globex, Some(&body), &[]).await;
    assert_eq!(taken.status, 409);
    assert!(!taken.text.contains("tenant"), "{}", taken.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_logs_its_user_in_once() {
    let node = with_ann().await;
    let body = json!({"user": "ann@acme.example", "once": true});
    let link = node.request("POST", "/v1/tokens", &node.operator, Some(&body), &[]).await;
    assert_eq!(link.status, 201, "{}", link.text);
    let token = json!({"token": link.body["token"]});
    let session = log_in(&node, token.clone(), &[]).await;
    assert_eq!(
        (session.status, &session.body["email"]),
        (201, &"ann@acme.example".into()),
        "{}",
        session.text
    );
    assert_eq!(log_in(&node, token, &[]).await.status, 401);
    node.stop().await;
}
