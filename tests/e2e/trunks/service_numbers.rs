//! Public short numbers, and the emergency numbers of a region.

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;

fn start(tenant: &Value) -> (Demo, Phone, Phone) {
    let demo = Demo::start();
    let carrier = add_carrier(
        &demo,
        json!({"rate_decks": [deck("retail", "+1", "0.60", "60/60")], "tenants": [tenant]}),
    );
    let ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    (demo, ann, carrier)
}

/// Completes a call, and returns its CDR.
fn talk(demo: &Demo, ann: &mut Phone, carrier: &mut Phone, number: &str) -> Value {
    let mut out = ann.call(number);
    let inc = answer_next_call(carrier);
    assert!(inc.invite.start.starts_with(&format!("INVITE sip:{number}@")), "{}", inc.invite.start);
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    carrier.await_bye(&inc);
    demo.cdr(&ann.account, number)
}

fn status_of(ann: &mut Phone, number: &str) -> Option<u16> {
    let mut out = ann.call(number);
    ann.await_response(&mut out, 200).status()
}

#[test]
fn a_crisis_line_needs_no_credit_and_a_charged_number_does() {
    let rules = json!({"country": "1", "international": "011", "national": "1"});
    let account = json!({"balance": "0.60", "rate_deck": "retail"});
    let (demo, mut ann, mut carrier) =
        start(&json!({"name": "acme", "dial_rules": rules, "currency": "USD", "account": account}));
    assert_eq!(talk(&demo, &mut ann, &mut carrier, "311")["cost"], "0.60");
    assert_eq!(status_of(&mut ann, "311"), Some(402));
    let crisis = talk(&demo, &mut ann, &mut carrier, "988");
    assert_eq!((&crisis["direction"], &crisis["cost"]), (&json!("outbound"), &Value::Null), "{crisis}");
    let (_, emergency) = demo.get(1, "/v1/tenants/acme/emergency").unwrap();
    assert!(!emergency.contains("988"), "{emergency}");
    assert_eq!(status_of(&mut ann, "411"), Some(404));

    let rules = json!({"country": "1", "service_numbers": ["411"]});
    demo.apply(&json!({"tenants": [{"name": "acme", "dial_rules": rules}]}));
    assert_eq!([status_of(&mut ann, "411"), status_of(&mut ann, "988")], [Some(403), Some(404)]);
}

#[test]
fn a_tenant_in_trinidad_reaches_999_as_an_emergency_number() {
    let (demo, mut ann, mut psap) =
        start(&json!({"name": "acme", "dial_rules": {"country": "1"}, "timezone": "America/Port_of_Spain"}));
    talk(&demo, &mut ann, &mut psap, "999");
    let emergency = demo.json(1, &["explain", "call", "--tenant", "acme", "--from", "101", "--to", "999"]);
    assert!(emergency.to_string().contains("999 is an emergency number"), "{emergency}");
}
