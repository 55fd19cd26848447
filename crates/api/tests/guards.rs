//! Tests the rules that protect third parties, the provider and other tenants from a tenant.

use std::time::Duration;

use serde_json::{Value, json};
use tandem_state::commerce::{Action, GatewayReport, PaymentState, TenantAction};
use tandem_state::{Command, Principal};

use crate::node::shop::Shop;
use crate::node::{Node, Reply};
use crate::signup::{page, with_page};

const PASSWORD: &str = "a-long-one-please";
const OWNER: &str = "owner@bakery.example";
const OWNER_AT_NEWCO: &str = "/v1/tenants/newco/users/owner@bakery.example";
const ANN: &str = "/v1/tenants/acme/users/ann@acme.example";
const BEN: &str = "/v1/tenants/acme/users/ben@acme.example";
const TOKENS: &str = "/v1/tenants/acme/tokens";

async fn newest_mail(node: &Node) -> String {
    node.mailbox.wait_for(1).await.pop().unwrap().text
}

/// A body with the token that follows `marker` in a mail, and a password.
fn from_link(mail: &str, marker: &str) -> Value {
    let token = mail.split_once(marker).unwrap().1.split_whitespace().next().unwrap();
    json!({"token": token, "password": PASSWORD})
}

async fn request_sign_up(node: &Node, company: &str, email: &str) -> String {
    let request = json!({"company": company, "name": "Admin", "email": email, "plan": "office", "accepts_terms": true,
        "address": {"street": "2 Main Street", "city": "London", "country": "GB"}});
    let reply = node.send("POST", "/v1/signup", "", request).await;
    assert_eq!(reply.status, 202, "{}", reply.text);
    newest_mail(node).await
}

/// Returns the session token of the new tenant's admin.
async fn sign_up(node: &Node, company: &str, email: &str) -> String {
    let link = from_link(&request_sign_up(node, company, email).await, "#confirm=");
    let reply = node.send("POST", "/v1/signup/confirm", "", link).await;
    assert_eq!(reply.status, 201, "{}", reply.text);
    reply.body["session"]["token"].as_str().unwrap().to_owned()
}

/// Newco has signed up, and has added the owner of a bakery as a user. Returns the session token of its admin.
async fn with_newco() -> (Node, String) {
    let node = with_page().await;
    let admin = sign_up(&node, "Newco", "admin@newco.example").await;
    let added =
        node.send("PUT", OWNER_AT_NEWCO, &admin, json!({"password": PASSWORD, "unconfirmed": false})).await;
    assert_eq!((added.status, &added.body["unconfirmed"]), (200, &json!(true)), "{}", added.text);
    (node, admin)
}

async fn invite_owner(node: &Node, token: &str) -> Reply {
    node.request("POST", &format!("{OWNER_AT_NEWCO}/invitation"), token, None, &[]).await
}

async fn accept(node: &Node, mail: &str) -> Reply {
    node.send("POST", "/v1/session/password-reset/confirm", "", from_link(mail, "#reset=")).await
}

async fn with_ann() -> (Node, String) {
    let node = Node::with_tenants().await;
    let ann = json!({"role": "tenant_admin", "password": PASSWORD});
    assert_eq!(node.send("PUT", ANN, &node.operator, ann).await.status, 200);
    let session = node.log_in("ann@acme.example", PASSWORD).await.field("token");
    (node, session)
}

async fn let_minutes_pass(node: &Node, minutes: u64) {
    commit(node, Command::StepTime { to: node.cluster.view().time.plus_ms(minutes * 60_000) }).await;
}

async fn commit(node: &Node, command: Command) {
    node.cluster
        .propose(Principal::Node(node.cluster.node_id()), None, command)
        .await
        .unwrap()
        .outcome
        .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unconfirmed_address_blocks_nobody_and_reveals_nothing() {
    let (node, admin) = with_newco().await;
    assert_eq!(node.log_in(OWNER, PASSWORD).await.status, 401);
    let link =
        node.send("POST", "/v1/tenants/newco/tokens", &admin, json!({"user": OWNER, "once": true})).await;
    link.assert_problem(422, "not yet accepted");
    assert_eq!(invite_owner(&node, &admin).await.field("link"), "", "only the address's owner gets it");
    let invitation = newest_mail(&node).await;
    node.apply(json!({"users": [{"email": "olga@provider.example", "role": "operator"}]})).await;
    assert_eq!(
        node.send("PUT", "/v1/tenants/newco/users/olga@provider.example", &admin, json!({})).await.status,
        200
    );

    sign_up(&node, "Bakery", OWNER).await;
    let late = accept(&node, &invitation).await;
    assert!(late.status == 409 && !late.text.contains("bakery"), "{}", late.text);
    assert_eq!(node.request("DELETE", OWNER_AT_NEWCO, &admin, None, &[]).await.status, 204);
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "bakery");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invitation_confirms_the_address_and_each_mail_names_the_tenant() {
    let (node, admin) = with_newco().await;
    let extension = json!({"password": PASSWORD, "email": OWNER});
    let put = async || node.send("PUT", "/v1/tenants/newco/extensions/102", &admin, extension.clone()).await;
    assert!(put().await.header("x-tandem-warning").unwrap().contains("no voicemail"));
    invite_owner(&node, &admin).await;
    let invitation = newest_mail(&node).await;
    assert_eq!(accept(&node, &invitation).await.status, 204);
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "newco");
    assert_eq!(put().await.header("x-tandem-warning"), None);
    assert_eq!(
        node.send("PUT", OWNER_AT_NEWCO, &admin, json!({"name": "Bo"})).await.body.get("unconfirmed"),
        None
    );

    let refusal = request_sign_up(&node, "Bakery", OWNER).await;
    node.send("POST", "/v1/session/password-reset", "", json!({"email": OWNER})).await;
    let reset = node.mailbox.wait_for(4).await.pop().unwrap().text;
    for mail in [invitation, refusal, reset] {
        assert!(mail.contains("the account \"Newco\""), "{mail}");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_confirm_a_user_only_by_setting_a_password() {
    let (node, _) = with_newco().await;
    assert_eq!(
        node.send("PUT", OWNER_AT_NEWCO, &node.operator, json!({"name": "Bo"})).await.body["unconfirmed"],
        true
    );
    node.apply(node.get("/v1/config").await.body).await;
    assert_eq!(node.log_in(OWNER, PASSWORD).await.status, 401);
    node.send("PUT", OWNER_AT_NEWCO, &node.operator, json!({"password": PASSWORD})).await;
    assert_eq!(node.log_in(OWNER, PASSWORD).await.status, 201);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn invitations_and_speech_stop_at_their_daily_limits() {
    let (node, admin) = with_newco().await;
    node.apply(json!({"speech_services": [{"name": "local", "url": "http://127.0.0.1:1/v1"}], "tenants": [
        {"name": "newco", "limits": {"mails_per_day": 1, "speech_per_day": 0}, "speech": {"service": "local"}}]}))
    .await;
    assert_eq!(invite_owner(&node, &admin).await.body["mailed"], true);
    assert!(invite_owner(&node, &admin).await.field("mail_error").contains("mails_per_day"));
    assert_eq!(invite_owner(&node, &node.operator).await.body["mailed"], true);
    let spoken =
        node.send("POST", "/v1/tenants/newco/speech/preview", &admin, json!({"text": "Hello"})).await;
    spoken.assert_problem(429, "speech_per_day");
    node.stop().await;
}

/// Does the payment job's part: opens each payment's page, and closes it on request.
async fn run_gateway(node: &Node) {
    loop {
        let view = node.cluster.view();
        for ((tenant, id), payment) in
            view.commerce.payments().iter().filter(|(_, one)| one.state == PaymentState::Pending)
        {
            if payment.is_cancelling || payment.checkout_url.is_empty() {
                let state = payment.is_cancelling.then_some(PaymentState::Cancelled);
                let report = GatewayReport {
                    checkout_url: "https://pay.example/1".into(),
                    state,
                    ..Default::default()
                };
                commit(
                    node,
                    Action::Tenant(*tenant, TenantAction::ReportPayment(*id, Box::new(report))).into(),
                )
                .await;
            }
        }
        node.cluster.wait_applied(view.position + 1, Duration::from_secs(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_that_has_not_paid_its_sign_up_can_be_deleted() {
    let node = with_page().await;
    let mut prepaid = page("main");
    prepaid["account"]["credit_limit"] = json!("0");
    let gateway =
        json!({"name": "card", "kind": "stripe", "url": "http://127.0.0.1:9", "secret_key": "sk_test_1"});
    node.apply(json!({"payment_gateways": [gateway], "signup_pages": [prepaid]})).await;
    let scene = async {
        sign_up(&node, "Newco", "admin@newco.example").await;
        assert_eq!(node.get("/v1/tenants/newco/payments").await.column("state"), ["pending"]);
        node.request("DELETE", "/v1/tenants/newco", &node.operator, None, &[]).await
    };
    let deleted =
        tokio::select! { reply = scene => reply, () = run_gateway(&node) => panic!("it never ends") };
    assert_eq!(deleted.status, 204, "{}", deleted.text);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_frozen_or_terminated_tenant_only_reads_and_pays() {
    let shop = Shop::open().await;
    let write = async |token: &str| shop.send("PUT", token, "kiosk/users/bo@kiosk.example", json!({})).await;
    for (verb, undo) in [("freeze", "unfreeze"), ("terminate", "resume")] {
        let frozen = shop.call("POST", &shop.operator, &format!("kiosk/standing/{verb}")).await;
        assert_eq!(frozen.body["frozen"], true, "{}", frozen.text);
        write(&shop.kiosk).await.assert_problem(403, "frozen");
        assert_eq!(shop.get(&shop.kiosk, "kiosk/extensions").await.status, 200);
        let paid = shop.send("POST", &shop.kiosk, "kiosk/payments", json!({"amount": "20"})).await;
        assert_ne!(paid.status, 403, "{}", paid.text);
        assert_eq!([write(&shop.operator).await.status, write(&shop.rita).await.status], [200, 200]);
        let undo = format!("kiosk/standing/{undo}");
        shop.call("POST", &shop.rita, &undo).await.assert_problem(409, "ask the provider");
        assert_eq!(shop.call("POST", &shop.operator, &undo).await.body["frozen"], false);
        assert_eq!(write(&shop.kiosk).await.status, 200);
    }
    shop.call("POST", &shop.operator, "globex/standing/freeze").await;
    write(&shop.rita).await.assert_problem(403, "frozen");
    assert!(shop.node.get("/v1/audit").await.text.contains("freeze the account for tenant kiosk"));
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_needs_the_password_to_grant_access_and_an_api_token_does_not() {
    let (node, ann) = with_ann().await;
    let_minutes_pass(&node, 11).await;
    assert_eq!(node.send("PUT", BEN, &ann, json!({"password": PASSWORD})).await.status, 200);
    assert_eq!(node.send("POST", TOKENS, &ann, json!({"provisioning": true})).await.status, 201);
    let (invitation, reset) =
        (format!("{BEN}/invitation"), json!({"role": "tenant_admin", "password": "another-long-one"}));
    let provider =
        json!({"issuer": "https://id.example", "client_id": "tandem", "domains": ["acme.example"]});
    for (method, path, body) in [
        ("POST", TOKENS, json!({})),
        ("PUT", BEN, json!({"role": "tenant_admin"})),
        ("PUT", BEN, reset),
        ("POST", TOKENS, json!({"user": "ben@acme.example", "once": true})),
        ("POST", invitation.as_str(), json!({})),
        ("PUT", "/v1/tenants/acme/identity-providers/sso", provider),
    ] {
        node.send(method, path, &ann, body.clone()).await.assert_problem(403, "X-Tandem-Password");
        node.send_with_password(method, path, (&ann, "wrong"), body.clone())
            .await
            .assert_problem(403, "is wrong");
        let reply = node.send_with_password(method, path, (&ann, PASSWORD), body).await;
        assert!(reply.status < 300, "{method} {path}: {}", reply.text);
    }
    assert_eq!(node.send("PUT", BEN, &ann, json!({"role": "tenant_admin", "name": "Ben"})).await.status, 200);
    assert_eq!(node.send("POST", TOKENS, &node.tenant_token("acme").await, json!({})).await.status, 201);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_login_counts_for_ten_minutes_and_a_login_link_does_not() {
    let (node, ann) = with_ann().await;
    let_minutes_pass(&node, 9).await;
    assert_eq!(node.send("POST", TOKENS, &ann, json!({})).await.status, 201);
    node.send_with_password("POST", TOKENS, (&ann, "wrong"), json!({})).await.assert_problem(403, "is wrong");
    let link =
        node.send("POST", TOKENS, &node.operator, json!({"user": "ann@acme.example", "once": true})).await;
    let by_link =
        node.send("POST", "/v1/session", "", json!({"token": link.field("token")})).await.field("token");
    let_minutes_pass(&node, 2).await;
    for session in [ann, by_link] {
        node.send("POST", TOKENS, &session, json!({})).await.assert_problem(403, "X-Tandem-Password");
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_without_a_password_needs_a_recent_login() {
    let node = Node::with_tenants().await;
    node.send("PUT", BEN, &node.operator, json!({"role": "tenant_admin"})).await;
    let link =
        node.send("POST", TOKENS, &node.operator, json!({"user": "ben@acme.example", "once": true})).await;
    let ben =
        node.send("POST", "/v1/session", "", json!({"token": link.field("token")})).await.field("token");
    assert_eq!(node.send("POST", TOKENS, &ben, json!({})).await.status, 201);
    let_minutes_pass(&node, 11).await;
    node.send("POST", TOKENS, &ben, json!({})).await.assert_problem(403, "log in again");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deleting_a_user_names_the_tokens_that_the_user_has_created() {
    let (node, ann) = with_ann().await;
    let crm =
        node.send_with_password("POST", TOKENS, (&ann, PASSWORD), json!({"id": "crm"})).await.field("token");
    node.send("POST", TOKENS, &crm, json!({"id": "second"})).await;
    assert_eq!(node.get(TOKENS).await.column("creator"), ["ann@acme.example"; 2]);
    let deleted = node.request("DELETE", ANN, &node.operator, None, &[]).await;
    assert!(deleted.header("x-tandem-warning").unwrap().ends_with("acme.crm, acme.second"));
    assert_eq!(node.request("GET", TOKENS, &crm, None, &[]).await.status, 200);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_neither_demotes_nor_deletes_its_last_admin() {
    let (node, ann) = with_ann().await;
    node.send("PUT", ANN, &ann, json!({"name": "Ann"})).await.assert_problem(409, "last administrator");
    node.request("DELETE", ANN, &ann, None, &[]).await.assert_problem(409, "last administrator");
    node.send("PUT", BEN, &node.operator, json!({"role": "tenant_admin"})).await;
    assert_eq!(node.send("PUT", ANN, &ann, json!({"name": "Ann"})).await.field("role"), "user");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_order_or_an_operator_takes_a_handset_from_the_stock() {
    let shop = Shop::open().await;
    shop.node.apply(json!({"handsets": [{"mac": "001565aabb10", "product": "t54w"}]})).await;
    let device = json!({"vendor": "yealink", "model": "t54w"});
    let put = async |token: &str, tenant: &str| {
        shop.send("PUT", token, &format!("{tenant}/devices/001565aabb10"), device.clone()).await
    };
    put(&shop.acme, "acme").await.assert_problem(409, "provider's handsets");
    put(&shop.rita, "kiosk").await.assert_problem(409, "provider's handsets");
    assert_eq!([put(&shop.operator, "acme").await.status, put(&shop.acme, "acme").await.status], [200, 200]);
    assert_eq!(shop.call("DELETE", &shop.acme, "acme/devices/001565aabb10").await.status, 204);
    assert_eq!(
        shop.order(&shop.kiosk, "kiosk", json!([{"product": "t54w", "extension": "101"}])).await.status,
        201
    );
    assert_eq!(shop.call("DELETE", &shop.kiosk, "kiosk/devices/001565aabb10").await.status, 204);
    assert_eq!([put(&shop.acme, "acme").await.status, put(&shop.kiosk, "kiosk").await.status], [409, 200]);
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reseller_cannot_raise_the_daily_limits() {
    let shop = Shop::open().await;
    let mut kiosk = shop.get(&shop.rita, "kiosk").await.body;
    kiosk["limits"] = json!({"mails_per_day": 1_000_000});
    shop.send("PUT", &shop.rita, "kiosk", kiosk).await.assert_problem(422, "mails_per_day");
    shop.node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_refusal_of_a_long_url_names_the_limit() {
    let node = Node::with_tenants().await;
    let url = format!("https://exams.example/{}", "a".repeat(500));
    let flow = json!({"start": "a", "steps": {"a": {"http": {"url": url}}}});
    node.send("PUT", "/v1/tenants/acme/flows/long", &node.operator, flow)
        .await
        .assert_problem(422, "500 characters");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_patch_and_a_restore_meet_the_guards_of_a_put() {
    let (node, ann) = with_ann().await;
    let_minutes_pass(&node, 11).await;
    node.send("PATCH", ANN, &ann, json!({"role": "user"})).await.assert_problem(409, "last administrator");
    node.send("PUT", BEN, &node.operator, json!({})).await;
    let promotion = json!({"role": "tenant_admin"});
    assert_eq!(node.send("PATCH", BEN, &ann, promotion.clone()).await.body["code"], "password_required");
    assert_eq!(node.send("PATCH", BEN, &node.operator, promotion).await.status, 200);
    assert_eq!(node.request("DELETE", BEN, &ann, None, &[]).await.status, 204);
    let id = node.get("/v1/trash").await.body["items"][0]["id"].as_u64().unwrap();
    let entry = format!("/v1/tenants/acme/trash/{id}");
    let restore = format!("{entry}/restore");
    assert_eq!(node.request("POST", &restore, &ann, None, &[]).await.body["code"], "password_required");
    node.send("POST", "/v1/tenants/acme/standing/freeze", &node.operator, json!({})).await;
    for (method, path) in [("POST", restore.as_str()), ("DELETE", entry.as_str()), ("PATCH", ANN)] {
        assert_eq!(
            node.request(method, path, &ann, None, &[]).await.body["code"],
            "account_frozen",
            "{path}"
        );
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_administrator_that_an_unpaid_tenant_adds_blocks_no_other_tenant() {
    let (node, admin) = with_newco().await;
    let path = "/v1/tenants/newco/users/ann@acme.example";
    let added =
        node.send_with_password("PUT", path, (&admin, PASSWORD), json!({"role": "tenant_admin"})).await;
    assert_eq!(added.body["unconfirmed"], true, "{}", added.text);
    node.apply(json!({"tenants": [{"name": "employer", "domain": "employer.example"}]})).await;
    let own = "/v1/tenants/employer/users/ann@acme.example";
    assert_eq!(node.send("PUT", own, &node.operator, json!({"password": PASSWORD})).await.status, 200);
    assert_eq!(node.log_in("ann@acme.example", PASSWORD).await.field("tenant"), "employer");
    node.stop().await;
}

/// An established tenant has added the owner of a bakery as a user. Returns its token.
async fn with_squatter() -> (Node, String) {
    let node = with_page().await;
    let tenant = |name: &str| json!({"name": name, "domain": format!("{name}.example")});
    node.apply(json!({"tenants": [tenant("squatter"), tenant("newco")]})).await;
    let (token, path) = (node.tenant_token("squatter").await, format!("/v1/tenants/squatter/users/{OWNER}"));
    let added = node.send("PUT", &path, &token, json!({"password": PASSWORD, "provisional": false})).await;
    assert_eq!(added.body["provisional"], true, "{}", added.text);
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "squatter");
    (node, token)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sign_up_takes_an_address_from_a_tenant_that_has_only_entered_it() {
    let (node, squatter) = with_squatter().await;
    let path = format!("/v1/tenants/squatter/users/{OWNER}");
    let shown = node.request("POST", &format!("{path}/invitation"), &squatter, None, &[]).await.field("link");
    assert_eq!(accept(&node, &shown).await.status, 204, "the tenant uses the link itself");
    let session = node.log_in(OWNER, PASSWORD).await.field("token");

    sign_up(&node, "Bakery", OWNER).await;
    assert!(newest_mail(&node).await.contains("\"squatter\" has a login"));
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "bakery");
    assert_eq!(node.request("GET", "/v1/session", &session, None, &[]).await.status, 401);
    assert_eq!(node.get(&path).await.body["unconfirmed"], true);
    assert_eq!(node.send("PUT", &path, &squatter, json!({"password": PASSWORD})).await.status, 409);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_mailbox_moves_a_provisional_login_to_another_tenant() {
    let (node, _) = with_squatter().await;
    let newco = node.tenant_token("newco").await;
    for _ in 0..2 {
        let added = node.send("PUT", OWNER_AT_NEWCO, &newco, json!({"password": PASSWORD})).await;
        assert_eq!(added.body["unconfirmed"], true, "{}", added.text);
    }
    assert_eq!(invite_owner(&node, &newco).await.field("link"), "");
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "squatter");
    assert_eq!(accept(&node, &newest_mail(&node).await).await.status, 204);
    assert_eq!(node.log_in(OWNER, PASSWORD).await.field("tenant"), "newco");
    assert_eq!(node.get(OWNER_AT_NEWCO).await.body.get("provisional"), None);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_reset_confirms_a_provisional_login() {
    let (node, _) = with_squatter().await;
    node.send("POST", "/v1/session/password-reset", "", json!({"email": OWNER})).await;
    assert_eq!(accept(&node, &newest_mail(&node).await).await.status, 204);
    assert!(request_sign_up(&node, "Bakery", OWNER).await.contains("already has an account"));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_session_names_the_operations_that_a_freeze_refuses() {
    let (node, ann) = with_ann().await;
    let frozen =
        async || node.request("GET", "/v1/session", &ann, None, &[]).await.body["frozen"].to_string();
    assert_eq!(frozen().await, "null");
    assert_eq!(
        node.send("POST", "/v1/tenants/acme/standing/freeze", &node.operator, json!({})).await.status,
        200
    );
    let refused = frozen().await;
    assert!(refused.contains("PUT /v1/tenants/{tenant}/extensions/{key}"), "{refused}");
    assert!(
        !refused.contains("GET ") && !refused.contains("POST /v1/tenants/{tenant}/payments\""),
        "{refused}"
    );
    node.stop().await;
}
