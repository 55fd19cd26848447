//! Inbound rating: DIDs whose owners pay for the calls that they receive.

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};

const TOLL_FREE: &str = "sip:+44800123456@127.0.0.1";

/// acme has a toll-free DID and an ordinary one. globex is its reseller.
fn config(balance: &str, per_minute: &str, increments: &str) -> Value {
    let number = |number| json!({"number": number, "to": {"extension": "101"}});
    json!({
        "rate_decks": [deck("out", "+49", "0.10", "60/60"), deck("in", "+44800", per_minute, increments),
            deck("bought", "+44800", "0.01", "60/60")],
        "tenants": [
            {"name": "globex", "currency": "USD",
                "account": {"balance": "1.00", "rate_deck": "out", "inbound_rate_deck": "bought"}},
            {"name": "acme", "reseller": "globex", "numbers": [number("+44800123456"), number("+442075866660")],
             "account": {"balance": balance, "rate_deck": "out", "inbound_rate_deck": "in",
                 "guard": {"cost_per_hour": "0.12"}}},
        ],
    })
}

/// The CDRs of the only call, followed by the balances of acme and globex.
fn cdrs_and_balances(demo: &Demo) -> Vec<String> {
    let cdrs = eventually(SOON, "the CDRs", || Some(demo.items(2, "/v1/cdrs")).filter(|all| !all.is_empty()));
    assert!(cdrs.iter().all(|cdr| cdr["interaction"] == cdrs[0]["interaction"]), "{cdrs:?}");
    let history = demo.items(2, "/v1/tenants/acme/interactions");
    let is_to_did = |call: &Value| call["dialled"].as_str().is_some_and(|number| number.starts_with("+44"));
    assert!(matches!(&history[..], [call] if is_to_did(call)), "{history:?}");
    let mut lines: Vec<String> = cdrs
        .iter()
        .map(|cdr| format!("{} {} {} {}", cdr["direction"], cdr["to"], cdr["cost"], cdr["cause"]))
        .collect();
    lines.sort();
    lines.extend(["acme", "globex"].map(|tenant| demo.json(2, &["balance", tenant])["balance"].to_string()));
    lines.iter().map(|line| line.replace('"', "")).collect()
}

#[test]
fn a_forwarded_call_is_charged_for_both_legs_at_each_level_after_a_takeover() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, config("1.00", "0.05", "60/60"));
    let forward = json!({"forward": {"always": "+4930123"}}).to_string();
    assert_eq!(
        demo.request(1, "PUT", "/v1/tenants/acme/reach/101", &forward).expect("the node answers").0,
        200
    );
    let mut out = pstn.call_unauthenticated(TOLL_FREE);
    let inc = answer_next_call(&mut pstn);
    pstn.expect(&mut out, 200);
    demo.kill(1);
    pstn.set_server(demo.sip(2));
    pstn.accept_takeover_reinvite(&inc);
    let reinvite = pstn.accept_takeover_reinvite(&out);
    out.leg.refresh(&reinvite);
    pstn.hang_up(&mut out);
    pstn.await_bye(&inc);
    assert_eq!(
        cdrs_and_balances(&demo),
        [
            "inbound +44800123456 0.05 normal_clearing",
            "outbound +4930123 0.10 normal_clearing",
            "0.85",
            "0.89"
        ]
    );
}

#[test]
fn a_toll_free_call_ends_without_credit_and_an_unrated_did_stays_reachable() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, config("0.03", "0.60", "1/1"));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = pstn.call_unauthenticated(TOLL_FREE);
    let inc = answer_next_call(&mut ann);
    pstn.expect(&mut out, 200);
    pstn.await_bye(&out);
    ann.await_bye(&inc);
    assert_eq!(
        cdrs_and_balances(&demo),
        ["inbound +44800123456 0.03 no_credit", "inbound 101 null no_credit", "0.00", "0.99"]
    );

    let mut unpaid = pstn.call_unauthenticated(TOLL_FREE);
    pstn.expect(&mut unpaid, 480);
    let mut free = pstn.call_unauthenticated("sip:+442075866660@127.0.0.1");
    answer_next_call(&mut ann);
    pstn.expect(&mut free, 200);
}

#[test]
fn a_forward_shares_the_remaining_credit_and_fraud_limits_ignore_inbound_calls() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, config("0.50", "0.60", "1/1"));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = pstn.call_unauthenticated(TOLL_FREE);
    let rings = ann.incoming();
    ann.redirect(&rings, "<sip:+4930123@acme.example>");
    // A busy number is called only once.
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 486, "Busy Here");
    pstn.expect(&mut out, 486);
    assert_eq!(cdrs_and_balances(&demo)[2..], ["outbound +4930123 null busy", "0.50", "1.00"]);

    let account = json!({"tenants": [{"name": "acme", "account": {"rate_deck": "out"}}]}).to_string();
    let (_, response) = demo.request(1, "POST", "/v1/config", &account).expect("the node answers");
    assert!(response.contains("account (removes guard, inbound_rate_deck)"), "{response}");
}
