//! Prepaid outbound calls: the balance can be spent to the last unit but not exceeded, on any node.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::sipp::{Scenario, Sipp};
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::{Duration, Instant};
use tandem_state::alerts::AlertKind;

/// Starts a cluster whose first tenant has this balance, and returns it with the carrier's address. Germany costs 0.10
/// per started minute, and Great Britain 0.01 per second.
fn prepaid_demo(balance: &str) -> (Demo, SocketAddrV4) {
    let demo = Demo::start();
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 91), 5060);
    let config = json!({
        "rate_decks": [{"name": "retail", "currency": "USD", "rates": [
            {"prefix": "+49", "per_minute": "0.10", "increments": "60/60"},
            {"prefix": "+44", "per_minute": "0.60"},
        ]}],
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "account": {"balance": balance, "rate_deck": "retail"}}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    (demo, carrier)
}

fn balance(demo: &Demo, node: u8) -> (String, String) {
    let account = demo.json(node, &["balance", "acme"]);
    let of = |field: &str| account[field].as_str().expect("an amount").to_owned();
    (of("balance"), of("reserved"))
}

fn amounts(balance: &str, reserved: &str) -> (String, String) {
    (balance.to_owned(), reserved.to_owned())
}

fn cdrs(demo: &Demo) -> Vec<Value> {
    demo.items(1, "/v1/tenants/acme/cdrs")
}

#[test]
fn fifty_concurrent_calls_on_three_nodes_spend_exactly_the_balance() {
    let (demo, carrier) = prepaid_demo("1.00");
    let scenario = Scenario {
        name: "phone_answers",
        local: carrier,
        remote: demo.sip(1),
        tcp: false,
        fields: &["-"],
        status: "",
    };
    let sipp = Sipp::start_with_calls(&scenario, 10);
    let phone = |nth: u8| Phone::registered(&demo, &demo.account(), nth % 3 + 1);
    let mut phones: Vec<Phone> = (0..5).map(phone).collect();
    let mut calls = Vec::new();
    for (nth, phone) in phones.iter_mut().enumerate() {
        calls.extend((0..10).map(|call| (nth, phone.call(&format!("004930123{nth}{call}")))));
    }
    let mut answered = Vec::new();
    for (nth, mut call) in calls {
        match phones[nth].await_response(&mut call, 200).status() {
            Some(200) => answered.push((nth, call)),
            status => assert_eq!(status, Some(402)),
        }
    }
    assert_eq!(answered.len(), 10);
    assert_eq!(balance(&demo, 3), amounts("1.00", "1.00"));

    let since = Instant::now();
    std::thread::sleep(Duration::from_secs(30).saturating_sub(since.elapsed()));
    for (nth, mut call) in answered {
        phones[nth].hang_up(&mut call);
    }
    sipp.finish();
    eventually(SOON, "all calls are over", || demo.items(1, "/v1/calls").is_empty().then_some(()));
    (1..=3).for_each(|node| {
        eventually(SOON, "the balance", || (balance(&demo, node) == amounts("0.00", "0.00")).then_some(()));
    });
    let all_cdrs =
        eventually(SOON, "a CDR for each call", || Some(cdrs(&demo)).filter(|cdrs| cdrs.len() == 50));
    let (paid, refused): (Vec<&Value>, Vec<&Value>) =
        all_cdrs.iter().partition(|cdr| cdr["status"] == "answered");
    assert!(paid.len() == 10 && paid.iter().all(|cdr| cdr["cost"] == "0.10"), "{paid:?}");
    assert!(
        refused.iter().all(|cdr| cdr["cause"] == "no_credit" && cdr["cost"] == Value::Null),
        "{refused:?}"
    );

    let entries = demo.items(3, "/v1/tenants/acme/ledger");
    assert_eq!(
        (entries.len(), &entries[0]["balance"], &entries[10]["kind"]),
        (11, &"0.00".into(), &"opening".into())
    );
    assert!(
        entries[..10].iter().all(|entry| entry["kind"] == "call" && entry["amount"] == "-0.10"),
        "{entries:?}"
    );
    assert_eq!(await_raised(&demo, 2, AlertKind::LowBalance)["tenant"], "acme");
    let entered = demo.json(2, &["account", "top-up", "acme", "5.00", "--reason", "transfer 4711"]);
    assert_eq!(entered["balance"], "5.00", "{entered}");
    await_cleared(&demo, 2, AlertKind::LowBalance);
    assert_eq!(demo.cli(2, &["account", "adjust", "acme", "-5.000001", "--reason", "a slip"]).0, 1);
    eventually(SOON, "the top-up on another node", || {
        (balance(&demo, 1) == amounts("5.00", "0.00")).then_some(())
    });
    let (_, exported) = demo.get(1, "/v1/config").expect("the node answers");
    assert!(exported.contains(r#""balance":"5.00""#), "an export has the current balance: {exported}");
    (1..=3).for_each(|node| {
        let agree = |found: (String, String)| found.1.ends_with("agree").then_some(());
        eventually(SOON, "the ledger is reconciled", || {
            demo.doctor_finding(node, node, "books").and_then(agree)
        });
    });
}

#[test]
fn a_compromised_extension_reaches_no_premium_number_and_is_blocked() {
    let (demo, carrier) = prepaid_demo("100.00");
    let (thief, colleague) = (demo.account(), demo.account());
    let mut phones = [1, 2, 3].map(|node| Phone::registered(&demo, &thief, node));
    let mut colleague_phone = Phone::registered(&demo, &colleague, 1);
    demo.await_registrations(1, &colleague, 1);
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));
    let events = demo.events(2);
    let begun = Instant::now();
    let mut calls = Vec::new();
    for nth in 0..48 {
        // Domestic premium rate, international premium rate, and satellite.
        let number = ["09098790", "00499001", "00870776"][nth % 3];
        calls.push((nth % 3, phones[nth % 3].call(&format!("{number}{nth:06}"))));
    }
    // Each node accepts ten calls a second from one extension, and answers the rest with 503.
    let answers =
        calls.into_iter().map(|(phone, mut call)| phones[phone].await_response(&mut call, 200).status());
    let (barred, others): (Vec<_>, Vec<_>) = answers.partition(|status| *status == Some(403));
    assert!(barred.len() >= 20 && others.iter().all(|status| *status == Some(503)), "{barred:?} {others:?}");
    let matches = |event: &Value| event["event"] == "extension.blocked";
    let blocked = eventually(SOON, "an alert", || events.received().into_iter().find(matches));
    assert!(begun.elapsed() < SOON, "{:?}", begun.elapsed());
    assert_eq!(
        (&blocked["extension"], &blocked["cause"]),
        (&thief.number.clone().into(), &"barred_numbers".into())
    );
    assert!(!pstn.receives("INVITE", Duration::from_millis(300)));
    assert_eq!(balance(&demo, 1), amounts("100.00", "0.00"));

    // The block covers ordinary PSTN numbers until it is lifted. Internal calls still work.
    let mut ordinary = phones[0].call("02079460123");
    phones[0].expect(&mut ordinary, 403);
    let mut inside = phones[0].call(&colleague.number);
    let mut rings = colleague_phone.ring_incoming();
    colleague_phone.answer(&mut rings, 486, "Busy Here");
    phones[0].expect(&mut inside, 486);
    // A blocked extension cannot set call forwarding, and lifting the block reports any existing forward.
    let mut sets = phones[0].call("*43+4930123456");
    phones[0].expect(&mut sets, 603);
    let forwarded = json!({"number": thief.number, "forward": {"no_answer": "+4930654321"}});
    let config = json!({"tenants": [{"name": "acme", "extensions": [forwarded]}]});
    assert_eq!(demo.request(3, "POST", "/v1/config", &config.to_string()).expect("the node answers").0, 200);
    assert_eq!(await_raised(&demo, 3, AlertKind::FraudBlock)["subject"], thief.number.as_str());
    let listed = demo.json(3, &["blocks", "list"]);
    assert_eq!(listed[0]["extension"], thief.number.as_str(), "{listed}");
    let (code, stdout, errors) = demo.cli(3, &["blocks", "lift", &thief.tenant, &thief.number]);
    assert!(code == 0 && stdout.contains("forwards calls to +4930654321"), "{stdout}{errors}");
    eventually(SOON, "the lifted block", || demo.items(1, "/v1/blocks").is_empty().then_some(()));
    await_cleared(&demo, 3, AlertKind::FraudBlock);
    let mut again = phones[0].call("02079460123");
    let mut rings = pstn.ring_incoming();
    pstn.answer(&mut rings, 486, "Busy Here");
    phones[0].expect(&mut again, 486);
}

#[test]
fn a_call_ends_when_its_credit_runs_out_even_after_a_takeover() {
    let (demo, carrier) = prepaid_demo("0.12");
    let (ann, ben) = (demo.account(), demo.account());
    let (mut ann, mut ben) = (Phone::registered(&demo, &ann, 1), Phone::registered(&demo, &ben, 2));
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));

    let mut unpriced = ben.call("0012025550123");
    ben.expect(&mut unpriced, 403);
    let mut out = ann.call("02079460123");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    pstn.await_ack(&inc);
    let answered = Instant::now();
    // The first call has reserved the whole balance.
    let mut other = ben.call("02079460124");
    ben.expect(&mut other, 402);

    demo.kill(1);
    for (phone, call) in [(&mut ann, &mut out), (&mut pstn, &mut inc)] {
        phone.set_server(demo.sip(2));
        let reinvite = phone.accept_takeover_reinvite(call);
        call.leg.refresh(&reinvite);
    }
    assert!(ann.receives("BYE", Duration::from_secs(30)) && pstn.receives("BYE", SOON));
    assert!(answered.elapsed() >= Duration::from_secs(11), "{:?}", answered.elapsed());
    let matches = |cdr: &Value| cdr["status"] == "answered";
    let cdr = eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").into_iter().find(matches));
    assert_eq!((&cdr["cause"], &cdr["cost"]), (&"no_credit".into(), &"0.12".into()), "{cdr}");
    assert_eq!(balance(&demo, 3), amounts("0.00", "0.00"));
}

#[test]
fn a_reseller_is_charged_for_its_customers_calls_at_its_own_rates() {
    let (demo, carrier) = prepaid_demo("1.00");
    let config = json!({
        "rate_decks": [{"name": "wholesale", "currency": "USD", "rates": [
            {"prefix": "+49", "per_minute": "0.04", "increments": "60/60"},
        ]}],
        "tenants": [
            {"name": "globex", "account": {"balance": "0.05", "rate_deck": "wholesale"}},
            {"name": "acme", "reseller": "globex"},
        ],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let account = demo.account_of("acme", "101");
    let mut ann = Phone::registered(&demo, &account, 2);
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(2));
    let mut out = ann.call("004930123456");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    pstn.await_bye(&inc);

    let spent = |node: u8, tenant: &str| demo.json(node, &["balance", tenant])["balance"].clone();
    eventually(SOON, "both accounts are charged", || {
        ((spent(1, "acme"), spent(3, "globex")) == ("0.90".into(), "0.01".into())).then_some(())
    });
    let entries = demo.items(3, "/v1/tenants/globex/ledger");
    assert_eq!((&entries[0]["amount"], &entries[0]["cdr"]), (&"-0.04".into(), &cdrs(&demo)[0]["id"]));

    // The customer has enough credit, but the reseller does not.
    let mut out = ann.call("004930123456");
    ann.expect(&mut out, 402);
}

#[test]
fn rerating_after_a_wrong_rate_deck_refunds_the_difference_once() {
    let (demo, carrier) = prepaid_demo("10.00");
    let account = demo.account();
    let mut ann = Phone::registered(&demo, &account, 1);
    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));
    let since = last_entry_time(&demo);
    let mut out = ann.call("0049301234567");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    pstn.await_bye(&inc);
    eventually(SOON, "the call is paid", || (balance(&demo, 2) == amounts("9.90", "0.00")).then_some(()));

    let deck = json!({"rate_decks": [{"name": "retail", "currency": "USD",
        "rates": [{"prefix": "+49", "per_minute": "0.04", "increments": "60/60"}]}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &deck.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let rerate = |more: &[&str]| {
        let args = ["account", "rerate", "acme", "--since", &since, "--reason", "the list was wrong"];
        demo.json(3, &[&args[..], more].concat())
    };
    assert_eq!(rerate(&["--dry-run"])["difference"], "0.06");
    assert_eq!(balance(&demo, 1), amounts("9.90", "0.00"));
    let done = rerate(&[]);
    assert_eq!((&done["changed"], &done["changes"][0]["after"]), (&json!(1), &json!("0.04")), "{done}");
    let sum = json!({"tenant": "acme", "currency": "USD", "difference": "0.06", "balance": "9.96",
        "over_credit_limit": false});
    assert_eq!(done["accounts"], json!([sum]));
    assert_eq!(rerate(&[])["changed"], 0, "a second run changes nothing");
    let entry = &demo.items(3, "/v1/tenants/acme/ledger")[0];
    assert_eq!(
        (&entry["amount"], &entry["reason"]),
        (&json!("0.06"), &json!("the list was wrong")),
        "{entry}"
    );
    (1..=3).for_each(|node| {
        eventually(SOON, "the balance", || (balance(&demo, node) == amounts("9.96", "0.00")).then_some(()));
        let agree = |found: (String, String)| found.1.ends_with("agree").then_some(());
        eventually(SOON, "the ledger is reconciled", || {
            demo.doctor_finding(node, node, "books").and_then(agree)
        });
    });
    assert_eq!(demo.json(2, &["balance"])[0]["balance"], "9.96");
}

#[test]
fn a_call_that_a_spend_limit_or_the_providers_cap_refuses_raises_an_alert() {
    let (demo, _) = prepaid_demo("10.00");
    let mut ann = Phone::registered(&demo, &demo.account(), 1);
    let mut assert_refused = || {
        let mut out = ann.call("004930123456");
        assert!(ann.await_response(&mut out, 200).status() >= Some(400));
    };
    let limit = |daily: &str| {
        json!({"tenants": [{"name": "acme", "account": {"rate_deck": "retail",
        "spend_limits": {"daily": daily}}}]})
    };
    // The first minute costs more than the limit, which is thus never reached.
    demo.apply(&limit("0.05"));
    assert_refused();
    assert_eq!(await_raised(&demo, 2, AlertKind::SpendLimit)["tenant"], "acme");
    demo.apply(&limit("5.00"));
    await_cleared(&demo, 2, AlertKind::SpendLimit);

    demo.apply(&json!({"spend_caps": [{"currency": "USD", "daily": "0.05"}]}));
    assert_refused();
    assert_eq!(await_raised(&demo, 2, AlertKind::SpendCap)["tenant"], Value::Null);
    crate::support::alerts::skip_hold_time(&demo);
    await_cleared(&demo, 2, AlertKind::SpendCap);
}

/// The cluster time of the newest ledger entry.
fn last_entry_time(demo: &Demo) -> String {
    let entries = demo.items(1, "/v1/tenants/acme/ledger");
    entries[0]["time"].as_str().expect("a time").to_owned()
}
