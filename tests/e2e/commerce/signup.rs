//! Sign-up across nodes with a real SMTP server: the link, the probation, and the notices that follow.

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, Demo};
use crate::support::mails::{MailServer, header};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

const TENANT: &str = "/v1/tenants/baker-ltd";
const ANN: &str = "ann@baker.example";
const NUMBER: &str = "+442079460100";
const DOMESTIC: &str = "+441134960000";
const ABROAD: &str = "+493023125000";
const SIP_PASSWORD: &str = "long-enough-102";

/// Each call costs 0.60, so the probation allows one a day. A credit limit takes the place of a payment gateway.
pub(crate) fn shop(relay: &MailServer) -> Value {
    let server = format!("smtp://127.0.0.1:{}", relay.port);
    json!({
        "mail_relays": [{"name": "main", "server": server, "from": "service@provider.example"}],
        "rate_decks": [{"name": "retail", "currency": "GBP",
            "rates": [{"prefix": "+4", "per_minute": "0", "connect": "0.60"}]}],
        "products": [{"name": "did", "title": "UK number", "currency": "GBP", "setup": "2", "monthly": "1.5"}],
        "number_ranges": [{"name": "london", "first": NUMBER, "last": NUMBER}],
        "number_suppliers": [{"name": "wholesale", "kind": "email", "email": "porting@wholesale.example"}],
        "signup_pages": [{"name": "main", "brand": {"name": "Lark Voice"}, "sip_domain": "sip.lark.example",
            "currency": "GBP", "dial_rules": {"country": "44", "emergency": ["999"]},
            "account": {"rate_deck": "retail", "credit_limit": "50"}, "probation": {"daily_spend": "1.00"}}],
    })
}

fn address() -> Value {
    json!({"name": "Baker Ltd", "street": "2 Main Street", "city": "London", "country": "GB"})
}

#[track_caller]
fn send(demo: &Demo, node: u8, method: &str, path: &str, body: &str) -> Value {
    let (status, text) = demo.request(node, method, path, body).expect("the node answers");
    assert!(status < 300, "{method} {path}: {status} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

/// Waits for the mail whose subject starts like this, and undoes its quoted-printable encoding of ASCII.
fn mail(relay: &MailServer, subject: &str) -> String {
    let is_wanted = |mail: &String| header(mail, "Subject").starts_with(subject);
    let mail = eventually(SOON * 3, subject, || relay.mails().into_iter().find(is_wanted));
    mail.replace("=\r\n", "").replace("=3D", "=")
}

#[track_caller]
fn assert_contains(mail: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| mail.contains(part)), "one of {parts:?} is missing in:\n{mail}");
}

pub(crate) fn sign_up(demo: &Demo, relay: &MailServer) {
    let request =
        json!({"company": "Baker Ltd", "name": "Ann", "email": ANN, "number": NUMBER, "address": address()});
    send(demo, 1, "POST", "/v1/signup", &request.to_string());
    let link = mail(relay, "Confirm your e-mail address for Lark Voice");
    let token = link.split_once("/signup#confirm=").and_then(|(_, rest)| rest.split_whitespace().next());
    let confirmation = json!({"token": token.expect("a link"), "password": "a-long-one-please"}).to_string();
    assert_eq!(send(demo, 2, "POST", "/v1/signup/confirm", &confirmation)["tenant"], "baker-ltd");
    assert_eq!(
        demo.request(3, "POST", "/v1/signup/confirm", &confirmation).expect("the node answers").0,
        409
    );
    assert_eq!(demo.metric(2, "tandem_signups_total{result=\"created\"}"), Some(1.0));
    let item = format!("- UK number {NUMBER}, GBP 2.00 once, GBP 1.50 a month");
    let notice = mail(relay, "Your order is complete");
    assert_contains(
        &notice,
        &[ANN, "Lark Voice", "Message-ID: <notice-", &item, ":8080/t/baker-ltd/orders/"],
    );
}

fn call(phone: &mut Phone, carrier: &mut Phone, number: &str) {
    let mut outbound = phone.call(number);
    let inbound = answer_next_call(carrier);
    phone.expect(&mut outbound, 200);
    phone.hang_up(&mut outbound);
    carrier.await_bye(&inbound);
}

fn assert_refused(demo: &Demo, phone: &mut Phone, number: &str, cause: &str) {
    let mut refused = phone.call(number);
    phone.await_response(&mut refused, 400);
    let has_cause = |cdr: &Value| cdr["to"] == number && cdr["cause"] == cause;
    eventually(SOON, cause, || demo.items(1, &format!("{TENANT}/cdrs")).into_iter().find(has_cause));
}

fn probation_limits_calls_until_staff_lift_it(demo: &Demo, carrier: &mut Phone) {
    let extension = json!({"password": SIP_PASSWORD}).to_string();
    send(demo, 1, "PUT", &format!("{TENANT}/extensions/102"), &extension);
    let (tenant, domain) = ("baker-ltd".to_owned(), "baker-ltd.sip.lark.example".to_owned());
    let account = Account { tenant, domain, number: "102".to_owned(), password: SIP_PASSWORD.to_owned() };
    let mut phone = Phone::registered(demo, &account, 1);
    assert_refused(demo, &mut phone, ABROAD, "class_not_allowed");
    call(&mut phone, carrier, DOMESTIC);
    assert_refused(demo, &mut phone, DOMESTIC, "spend_limit");
    send(demo, 1, "POST", &format!("{TENANT}/standing/lift-probation"), "");
    call(&mut phone, carrier, ABROAD);
}

fn a_port_order_reaches_its_supplier_by_mail(demo: &Demo, relay: &MailServer) {
    let holder = json!({"address": address(), "contact": "Ann Baker", "email": "holder@baker.example",
        "carrier": "Old Telecom", "account_number": "A-100234", "pin": "4711"});
    let form = json!({"numbers": ["+441632960001"], "to": {"extension": "101"}, "holder": holder});
    let port = send(demo, 1, "POST", &format!("{TENANT}/port-orders"), &form.to_string());
    let port = format!("{TENANT}/port-orders/{}", port["id"].as_str().expect("an ID"));
    for kind in ["loa", "bill"] {
        send(demo, 1, "POST", &format!("{port}/documents?kind={kind}&name={kind}.pdf"), "%PDF-1.4");
    }
    send(demo, 1, "POST", &format!("{port}/submit"), "");
    let is_for = |to: &'static str| move |mail: &String| header(mail, "To").contains(to);
    let mail_to = |to| eventually(SOON * 3, to, || relay.mails().into_iter().find(is_for(to)));
    let request = mail_to("porting@wholesale.example");
    assert_contains(&request, &["- +441632960001", "Old Telecom", "A-100234", "PIN: 4711", "Ann Baker"]);
    assert_eq!(request.matches("application/pdf").count(), 2, "{request}");
    assert!(header(&mail_to("holder@baker.example"), "Subject").ends_with(": submitted"));
    send(demo, 1, "POST", &format!("{port}/cancel"), "");
    assert_contains(
        &mail(relay, "Cancellation of port order"),
        &["porting@wholesale.example", "+441632960001"],
    );
}

#[test]
fn a_company_signs_up_at_two_nodes_starts_on_probation_and_ports_a_number_by_mail() {
    let (demo, relay) = (Demo::start(), MailServer::start("signup-mails"));
    let mut carrier = add_carrier(&demo, shop(&relay));
    sign_up(&demo, &relay);
    probation_limits_calls_until_staff_lift_it(&demo, &mut carrier);
    a_port_order_reaches_its_supplier_by_mail(&demo, &relay);
}
