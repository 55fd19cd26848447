//! Inbound rating: DIDs whose owners pay for the calls that they receive.
#![allow(clippy::indexing_slicing, reason = "a test may panic")]

use crate::support::carrier::{answered, carrier, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};

const TOLL_FREE: &str = "sip:+44800123456@127.0.0.1";

/// acme has a toll-free DID and an ordinary one. globex is its reseller.
fn config(balance: &str, per_minute: &str, increments: &str) -> Value {
    let number = |number| json!({"number": number, "to": {"extension": "101"}});
    json!({
        "rate_decks": [deck("out", "+49", "0.10", "60/60"), deck("in", "+44800", per_minute, increments), deck("bought", "+44800", "0.01", "60/60")],
        "tenants": [
            {"name": "globex", "currency": "USD", "account": {"balance": "1.00", "rate_deck": "out", "inbound_rate_deck": "bought"}},
            {"name": "acme", "reseller": "globex", "numbers": [number("+44800123456"), number("+442075866660")],
             "account": {"balance": balance, "rate_deck": "out", "inbound_rate_deck": "in", "guard": {"cost_per_hour": "0.12"}}},
        ],
    })
}

/// The CDRs of the only call, followed by the balances of acme and globex.
fn books(demo: &Demo) -> Vec<String> {
    let cdrs = eventually(SOON, "the CDRs", || Some(demo.items(2, "/v1/cdrs")).filter(|all| !all.is_empty()));
    assert!(cdrs.iter().all(|cdr| cdr["interaction"] == cdrs[0]["interaction"]), "{cdrs:?}");
    let mut lines: Vec<String> = cdrs
        .iter()
        .map(|cdr| format!("{} {} {} {}", cdr["direction"], cdr["to"], cdr["cost"], cdr["cause"]))
        .collect();
    lines.sort();
    lines.extend(["acme", "globex"].map(|tenant| demo.json(2, &["balance", tenant])["balance"].to_string()));
    lines.iter().map(|line| line.replace('"', "")).collect()
}

#[test]
fn a_forwarded_call_has_both_its_charges_at_each_level_also_when_its_node_dies() {
    let demo = Demo::start();
    let mut outside = carrier(&demo, config("1.00", "0.05", "60/60"));
    let forward = json!({"forward": {"always": "+4930123"}}).to_string();
    assert_eq!(demo.ask(1, "PUT", "/v1/tenants/acme/reach/101", &forward).expect("the node answers").0, 200);
    let mut out = outside.call_untried(TOLL_FREE);
    let inc = answered(&mut outside);
    outside.expect(&mut out, 200);
    demo.kill(1);
    outside.turn_to(demo.sip(2));
    outside.is_told(&inc);
    let told = outside.is_told(&out);
    out.leg.refresh(&told);
    outside.hang_up(&mut out);
    outside.ended(&inc);
    assert_eq!(
        books(&demo),
        [
            "inbound +44800123456 0.05 normal_clearing",
            "outbound +4930123 0.10 normal_clearing",
            "0.85",
            "0.89"
        ]
    );
}

#[test]
fn a_call_ends_with_the_money_of_its_number_and_a_number_without_a_price_is_still_reached() {
    let demo = Demo::start();
    let mut outside = carrier(&demo, config("0.03", "0.60", "1/1"));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = outside.call_untried(TOLL_FREE);
    let inc = answered(&mut ann);
    outside.expect(&mut out, 200);
    outside.ended(&out);
    ann.ended(&inc);
    assert_eq!(
        books(&demo),
        ["inbound +44800123456 0.03 no_credit", "inbound 101 null no_credit", "0.00", "0.99"]
    );

    let mut unpaid = outside.call_untried(TOLL_FREE);
    outside.expect(&mut unpaid, 480);
    let mut free = outside.call_untried("sip:+442075866660@127.0.0.1");
    answered(&mut ann);
    outside.expect(&mut free, 200);
}

#[test]
fn the_last_money_is_shared_with_a_forward_and_no_guard_turns_callers_away() {
    let demo = Demo::start();
    let mut outside = carrier(&demo, config("0.50", "0.60", "1/1"));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = outside.call_untried(TOLL_FREE);
    let rings = ann.incoming();
    ann.redirect(&rings, "<sip:+4930123@acme.example>");
    // A busy number is called only once.
    let mut inc = outside.rings();
    outside.answer(&mut inc, 486, "Busy Here");
    outside.expect(&mut out, 486);
    assert_eq!(books(&demo)[2..], ["outbound +4930123 null busy", "0.50", "1.00"]);

    let account = json!({"tenants": [{"name": "acme", "account": {"rate_deck": "out"}}]}).to_string();
    let (_, told) = demo.ask(1, "POST", "/v1/config", &account).expect("the node answers");
    assert!(told.contains("account (removes guard, inbound_rate_deck)"), "{told}");
}
