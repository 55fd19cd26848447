//! Tests the public sign-up routes.

use crate::node::{Node, Reply};
use serde_json::{Value, json};

const ANN: &str = "ann@baker.example";
const PASSWORD: &str = "a-long-one-please";
const NUMBERS: [&str; 2] = ["+442079460100", "+442079460101"];

/// A page whose customers have a credit limit, so that they need no payment gateway.
pub(crate) fn page(name: &str) -> Value {
    let invoices = json!({"issuer": "provider", "tax_percent": "20", "pricing": "net"});
    json!({"name": name, "sip_domain": "sip.provider.example", "currency": "GBP", "first_credit": "10",
        "dial_rules": {"country": "44", "emergency": ["999"]}, "terms_url": "https://provider.example/terms",
        "account": {"rate_deck": "retail", "credit_limit": "50", "invoices": invoices}})
}

async fn with_catalogue() -> Node {
    let node = Node::start().await;
    node.apply(json!({
        "mail_relays": [{"name": "main", "server": "smtp://127.0.0.1:1", "from": "pbx@provider.example"}],
        "rate_decks": [{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+4", "per_minute": "0.01"}]}],
        "issuers": [{"name": "provider", "address": ["Provider Ltd"]}],
        "plans": [{"name": "office", "currency": "GBP", "monthly": "10", "public": true},
            {"name": "special", "currency": "GBP", "monthly": "1"}],
        "products": [{"name": "did", "kind": "number", "currency": "GBP", "setup": "5", "monthly": "1.50"}],
        "number_ranges": [{"name": "london", "first": NUMBERS[0], "last": NUMBERS[1], "locality": "London"}],
    }))
    .await;
    node
}

pub(crate) async fn with_page() -> Node {
    let node = with_catalogue().await;
    node.apply(json!({"signup_pages": [page("main")]})).await;
    node
}

fn request(email: &str) -> Value {
    json!({"company": "Baker & Sons", "name": "Ann Baker", "email": email, "plan": "office", "number": NUMBERS[0],
        "address": {"street": "2 Main Street", "city": "London", "country": "GB"}, "accepts_terms": true})
}

/// Sends a request without a token to a host.
async fn visit(node: &Node, host: &str, path: &str, body: Option<Value>) -> Reply {
    let (method, body) = body.map_or(("GET", String::new()), |body| ("POST", body.to_string()));
    let head = format!("host: {host}\r\nconnection: close\r\ncontent-type: application/json");
    let request =
        format!("{method} {path} HTTP/1.1\r\n{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    node.raw(request.as_bytes()).await
}

async fn post(node: &Node, path: &str, body: Value) -> Reply {
    visit(node, "other.example", path, Some(body)).await
}

/// The token in the newest mail, whose link must start with `url`.
async fn newest_token(node: &Node, url: &str) -> String {
    let text = node.mailbox.wait_for(1).await.pop().unwrap().text;
    let (_, rest) = text.split_once(&format!("\n{url}/signup#confirm=")).unwrap();
    rest.split_whitespace().next().unwrap().to_owned()
}

/// Signs up, and returns the body that confirms it. The link has the node's URL, not the request's host.
async fn sign_up(node: &Node, email: &str) -> Value {
    let reply = post(node, "/v1/signup", request(email)).await;
    assert_eq!((reply.status, reply.text.as_str()), (202, ""));
    json!({"token": newest_token(node, "http://127.0.0.1:1").await, "password": PASSWORD})
}

async fn confirm(node: &Node, body: &Value) -> Reply {
    post(node, "/v1/signup/confirm", body.clone()).await
}

fn with(body: &Value, field: &str, value: Value) -> Value {
    let mut body = body.clone();
    body[field] = value;
    body
}

fn refusal(reply: &Reply) -> (u16, &str) {
    (reply.status, reply.body["field"].as_str().unwrap_or_default())
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_up_is_off_until_a_page_exists() {
    let node = with_catalogue().await;
    for path in ["/v1/signup", "/v1/signup/numbers", "/v1/signup/quote"] {
        assert_eq!(visit(&node, "x", path, None).await.status, 404, "{path}");
    }
    assert_eq!(post(&node, "/v1/signup", request(ANN)).await.status, 404);
    assert_eq!(confirm(&node, &json!({"token": "", "password": PASSWORD})).await.status, 404);
    node.apply(json!({"signup_pages": [page("main")]})).await;
    let plans = &visit(&node, "x", "/v1/signup", None).await.body["plans"];
    assert_eq!((plans.as_array().unwrap().len(), &plans[0]["monthly"]), (1, &json!("10.00")));
    assert_eq!(visit(&node, "x", "/v1/signup/numbers", None).await.column("number"), NUMBERS);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_opens_one_account_on_probation_and_logs_its_admin_in() {
    let node = with_page().await;
    let body = sign_up(&node, "Ann@Baker.example").await;
    assert!(node.cluster.view().index().by_name.is_empty() && node.cluster.view().numbers.held().is_empty());
    assert_eq!(post(&node, "/v1/signup/link", json!({"token": body["token"]})).await.field("email"), ANN);
    let cut = &body["token"].as_str().unwrap()[2..];
    assert_eq!(confirm(&node, &with(&body, "token", json!(cut))).await.status, 401);
    assert_eq!(refusal(&confirm(&node, &with(&body, "password", json!("short"))).await), (422, "password"));

    let done = confirm(&node, &body).await;
    assert_eq!((done.field("tenant").as_str(), done.body.get("payment")), ("baker-sons", None));
    assert_eq!(done.body["session"]["phone"]["uri"], "sip:101@baker-sons.sip.provider.example");
    assert!(done.cookies().contains("tandem_session="));
    let session = done.body["session"]["token"].as_str().unwrap();
    let number =
        &node.request("GET", "/v1/tenants/baker-sons/numbers", session, None, &[]).await.body["items"][0];
    assert_eq!((&number["number"], &number["to"]), (&json!(NUMBERS[0]), &json!({"extension": "101"})));
    assert_eq!(number["emergency_address"]["name"], "Baker & Sons");
    let account = &node.get("/v1/tenants/baker-sons").await.body["account"];
    assert_eq!((&account["plans"], &account["invoices"]["email"]), (&json!(["office"]), &json!(ANN)));
    assert_eq!(refusal(&confirm(&node, &body).await), (409, "token"));
    assert_eq!(node.log_in(ANN, PASSWORD).await.status, 201);

    let (standing, lift) =
        ("/v1/tenants/baker-sons/standing", "/v1/tenants/baker-sons/standing/lift-probation");
    assert_eq!(node.get(standing).await.body["probation"]["daily_spend"], "5.00");
    assert_eq!(node.request("POST", lift, session, None, &[]).await.status, 403);
    assert_eq!(node.request("POST", lift, &node.operator, None, &[]).await.status, 200);
    assert_eq!(node.get(standing).await.body["probation"], Value::Null);
    assert_eq!(node.get(standing).await.body["unvetted"], false);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_whose_number_was_taken_picks_another_with_the_same_link() {
    let node = with_page().await;
    let (ann, ben) = (sign_up(&node, ANN).await, sign_up(&node, "ben@baker.example").await);
    assert_eq!(confirm(&node, &ann).await.status, 201);
    assert_eq!(refusal(&confirm(&node, &ben).await), (409, "number"));
    assert_eq!(visit(&node, "x", "/v1/signup/numbers", None).await.column("number"), NUMBERS[1..]);
    let tenant = confirm(&node, &with(&ben, "number", json!(NUMBERS[1]))).await.field("tenant");
    assert!(tenant.starts_with("baker-sons-"), "{tenant}");
    assert_eq!(node.get(&format!("/v1/tenants/{tenant}/numbers")).await.column("number"), NUMBERS[1..]);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_details_name_their_field_and_a_known_address_is_not_revealed() {
    let node = with_page().await;
    for (field, value, status) in [
        ("company", json!(" "), 422),
        ("name", json!("Ann\nBaker"), 422),
        ("email", json!("ann"), 422),
        ("plan", json!("special"), 422),
        ("plan", json!(""), 422),
        ("number", json!("+442079460999"), 409),
        ("number", json!("020"), 422),
        ("address", json!({"street": "2 Main Street"}), 422),
        ("vat_id", json!("123456"), 422),
        ("accepts_terms", json!(false), 422),
    ] {
        assert_eq!(
            refusal(&post(&node, "/v1/signup", with(&request(ANN), field, value)).await),
            (status, field)
        );
    }
    node.apply(json!({"users": [{"email": ANN, "role": "operator"}]})).await;
    let reply = post(&node, "/v1/signup", request(ANN)).await;
    assert_eq!((reply.status, reply.text.as_str()), (202, ""));
    let mails = node.mailbox.wait_for(1).await;
    assert_eq!((mails.len(), mails[0].subject.as_str()), (1, "You already have an account at Tandem"));
    assert!(!mails[0].text.contains("#confirm="));
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn mails_are_limited_by_address_and_network_and_accounts_by_day() {
    let node = with_catalogue().await;
    node.apply(json!({"signup_pages": [with(&page("main"), "daily_limit", json!(1))]})).await;
    *node.mailbox.error.lock().unwrap() = Some("the relay is down".to_owned());
    assert_eq!(post(&node, "/v1/signup", request(ANN)).await.status, 503);
    *node.mailbox.error.lock().unwrap() = None;
    let mut links = Vec::new();
    for _ in 0..3 {
        links.push(sign_up(&node, ANN).await);
    }
    let limited = post(&node, "/v1/signup", request(ANN)).await;
    assert!(limited.status == 429 && limited.header("retry-after").is_some(), "{}", limited.text);
    for other in 0..7 {
        links.push(sign_up(&node, &format!("ben{other}@baker.example")).await);
    }
    assert_eq!(post(&node, "/v1/signup", request("cy@baker.example")).await.status, 429);
    assert_eq!(confirm(&node, &links[0]).await.status, 201);
    assert_eq!(confirm(&node, &with(&links[9], "number", json!(""))).await.status, 429);
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_resellers_host_has_its_brand_prices_and_links_and_gets_the_customer() {
    let node = with_page().await;
    node.apply(json!({"tenants": [{"name": "partner", "domain": "partner.example", "currency": "GBP",
        "brand": {"name": "Partner Voice"}, "account": {"rate_deck": "retail", "balance": "100"},
        "prices": [{"name": "office", "kind": "plan", "monthly": "14"}]}]}))
        .await;
    let resold = with(
        &with(&page("partner"), "reseller", json!("partner")),
        "url",
        json!("https://my.partner.example"),
    );
    node.apply(json!({"signup_pages": [resold]})).await;
    let offer = visit(&node, "My.Partner.example", "/v1/signup", None).await.body;
    assert_eq!(
        (&offer["brand"]["name"], &offer["plans"][0]["monthly"]),
        (&json!("Partner Voice"), &json!("14.00"))
    );
    let direct = visit(&node, "other.example", "/v1/signup", None).await.body;
    assert_eq!((&direct["brand"], &direct["plans"][0]["monthly"]), (&Value::Null, &json!("10.00")));

    for (origin, is_allowed) in [("https://my.partner.example", true), ("https://other.example", false)] {
        let reply = node.request("GET", "/v1/signup", "", None, &[("origin", origin)]).await;
        assert_eq!(reply.header("access-control-allow-origin").is_some(), is_allowed, "{origin}");
    }

    assert_eq!(visit(&node, "my.partner.example", "/v1/signup", Some(request(ANN))).await.status, 202);
    assert_eq!(node.mailbox.wait_for(1).await[0].sender, "Partner Voice");
    let token = newest_token(&node, "https://my.partner.example").await;
    let done = confirm(&node, &json!({"token": token, "password": PASSWORD})).await;
    assert_eq!(done.body["session"]["brand"]["name"], "Partner Voice", "{}", done.text);
    assert_eq!(node.get("/v1/tenants/baker-sons").await.field("reseller"), "partner");
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_payment_covers_fees_credit_and_tax_and_is_at_least_the_minimum() {
    let node = with_page().await;
    let path = "/v1/signup/quote?plan=office&number=%2B442079460100";
    assert_eq!(visit(&node, "x", path, None).await.field("total"), "0.00");
    for (minimum, credit, total) in [("1", "10.00", "31.80"), ("40", "18.20", "40.00")] {
        let gateway = json!({"name": "card", "url": "http://127.0.0.1:1", "secret_key": "sk_test_1", "minimum": minimum});
        node.apply(json!({"payment_gateways": [gateway]})).await;
        let expected =
            json!({"setup": "5.00", "monthly": "11.50", "credit": credit, "tax": "5.30", "total": total});
        assert_eq!(visit(&node, "x", path, None).await.body, expected);
    }
    node.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sign_up_keeps_the_typed_name_and_the_language() {
    let node = with_page().await;
    assert_eq!(post(&node, "/v1/signup", with(&request(ANN), "language", json!("es"))).await.status, 202);
    assert!(node.mailbox.wait_for(1).await[0].subject.starts_with("Confirme"));
    let token = newest_token(&node, "http://127.0.0.1:1").await;
    let done = confirm(&node, &json!({"token": token, "password": PASSWORD})).await;
    assert_eq!(done.body["session"]["tenant_display_name"], "Baker & Sons", "{}", done.text);
    assert_eq!(node.get("/v1/tenants/baker-sons").await.field("language"), "es");
    node.stop().await;
}
