//! Basic calls and registrations within one cluster, and how the API and the CLI show them.

use crate::support;
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::talk::{RingingCall, exchange_reinvite};
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::sync::LazyLock;

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

/// A caller on n1, and a callee on n2 whose registration n1 knows.
fn two_phones() -> (Phone, Phone) {
    let (a, b) = (DEMO.account(), DEMO.account());
    let caller = Phone::registered(&DEMO, &a, 1);
    let callee = Phone::registered(&DEMO, &b, 2);
    DEMO.await_registrations(1, &b, 1);
    (caller, callee)
}

/// The same two phones in an answered call.
fn answered_call() -> (Phone, Call, Phone, Call) {
    let (mut caller, mut callee) = two_phones();
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 180, "Ringing");
    assert_eq!(caller.await_response(&mut out, 180).status(), Some(180));
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    (caller, out, callee, inc)
}

#[test]
fn a_call_across_nodes_rings_is_answered_and_ended_by_the_caller_with_one_cdr() {
    let (mut caller, mut out, mut callee, inc) = answered_call();
    let path = "/v1/tenants/acme/calls";
    let shown = eventually(SOON, "the call in the list of n3", || {
        DEMO.items(3, path)
            .into_iter()
            .find(|call| call["from"] == caller.account.number.as_str() && call["state"] == "answered")
    });
    assert_eq!(shown["to"], callee.account.number.as_str());
    assert_eq!(shown["node"], "n1");
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
    DEMO.await_no_calls(&caller.account);
    let cdr = DEMO.cdr(&caller.account, &callee.account.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
    assert_eq!(cdr["tenant"], "acme");
    assert_eq!(cdr["node"], "n1");
    assert!(
        cdr["billed_s"].as_u64().is_some_and(|seconds| (1..=timing::seconds(3)).contains(&seconds)),
        "{cdr}"
    );
    let printed = DEMO.json(2, &["cdrs", "--tenant", "acme"]);
    let same =
        printed.as_array().is_some_and(|all| all.iter().filter(|one| one["id"] == cdr["id"]).count() == 1);
    assert!(same, "{printed}");
}

#[test]
fn each_leg_has_its_own_call_id_tags_and_contact_and_no_route_set() {
    let (mut caller, mut out, mut callee, inc) = answered_call();
    assert_ne!(out.leg.call_id, inc.leg.call_id);
    assert_ne!(out.invite.get("From"), inc.invite.get("From"));
    assert_eq!(inc.invite.get("Record-Route"), None);
    assert_eq!(inc.invite.all("Via").count(), 1);
    assert!(
        inc.invite.get("Contact").is_some_and(|c| c.contains(&DEMO.sip(2).ip().to_string())),
        "{:?}",
        inc.invite
    );
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}

#[test]
fn the_media_of_both_sides_runs_through_one_node() {
    let (mut caller, mut callee) = two_phones();
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 200, "OK");
    let ok = caller.expect(&mut out, 200);
    let (of_caller, of_callee) = (Call::rtp_address_of(&ok), Call::rtp_address_of(&inc.invite));
    assert_eq!(of_caller.ip(), DEMO.sip(1).ip());
    assert_eq!(of_callee.ip(), of_caller.ip());
    assert_ne!(of_callee.port(), of_caller.port());
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}

#[test]
fn a_cancelled_call_ends_on_both_sides_and_has_a_cdr() {
    let (mut caller, mut callee) = two_phones();
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 180, "Ringing");
    caller.await_response(&mut out, 180);
    caller.cancel(&out);
    callee.await_cancel(&inc);
    caller.expect(&mut out, 487);
    let cdr = DEMO.cdr(&caller.account, &callee.account.number);
    assert_eq!(cdr["billed_s"], 0, "{cdr}");
    assert_ne!(cdr["status"], "answered");
}

#[test]
fn an_unknown_number_is_404_and_an_unregistered_one_480() {
    let (a, b) = (DEMO.account(), DEMO.account());
    let mut caller = Phone::new(&DEMO, &a, 3);
    let mut out = caller.call("999000");
    caller.expect(&mut out, 404);
    let mut out = caller.call(&b.number);
    caller.expect(&mut out, 480);
    DEMO.cdr(&a, "999000");
    DEMO.cdr(&a, &b.number);
}

#[test]
fn a_wrong_password_can_neither_register_nor_call() {
    let account = DEMO.account();
    let mut wrong = account.clone();
    wrong.password = "not-it".into();
    let mut phone = Phone::new(&DEMO, &wrong, 1);
    let response = phone.register_as(&phone.contact(), 600);
    assert!(matches!(response.status(), Some(401 | 403)), "{}", response.start);
    let mut out = phone.call("101");
    assert!(matches!(phone.await_response(&mut out, 200).status(), Some(401 | 403 | 407)));
    assert!(
        DEMO.items(1, "/v1/tenants/acme/registrations")
            .iter()
            .all(|one| one["number"] != account.number.as_str())
    );
}

#[test]
fn a_call_can_be_held_and_resumed() {
    let (mut caller, mut out, mut callee, inc) = answered_call();
    let (hold, _) = exchange_reinvite(&mut caller, &mut out, &mut callee, &inc, "sendonly");
    assert!(hold.body.contains("a=sendonly"), "{}", hold.body);
    eventually(SOON, "the leg is shown as held", || {
        let calls = DEMO.items(2, "/v1/tenants/acme/calls");
        let call = calls.into_iter().find(|call| call["from"] == caller.account.number.as_str())?;
        call["legs"].as_array()?.iter().any(|leg| leg["held"] == true).then_some(())
    });
    let (back, _) = exchange_reinvite(&mut caller, &mut out, &mut callee, &inc, "sendrecv");
    assert!(!back.body.contains("a=sendonly") && !back.body.contains("a=inactive"), "{}", back.body);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}

#[test]
fn the_first_fork_to_answer_wins_and_the_others_get_cancel_with_a_reason() {
    let (a, b) = (DEMO.account(), DEMO.account());
    let mut caller = Phone::registered(&DEMO, &a, 1);
    let mut phones: Vec<Phone> = (1..=3).map(|node| Phone::registered(&DEMO, &b, node)).collect();
    DEMO.await_registrations(1, &b, 3);
    let mut out = caller.call(&b.number);
    let mut calls: Vec<Call> = phones.iter_mut().map(Phone::incoming).collect();
    for (phone, call) in phones.iter_mut().zip(&mut calls) {
        phone.answer(call, 180, "Ringing");
    }
    phones[1].answer(&mut calls[1], 200, "OK");
    caller.expect(&mut out, 200);
    for loser in [0, 2] {
        let cancel = phones[loser].await_cancel(&calls[loser]);
        let reason = cancel.get("Reason").unwrap_or_default();
        assert!(reason.contains("cause=200"), "RFC 3326: {reason:?}");
    }
    caller.hang_up(&mut out);
    phones[1].await_bye(&calls[1]);
    DEMO.cdr(&a, &b.number);
}

#[test]
fn phones_over_tcp_and_udp_call_each_other() {
    let (a, b) = (DEMO.account(), DEMO.account());
    let mut caller = Phone::over_tcp(&DEMO, &a, 1);
    caller.register();
    let mut callee = Phone::registered(&DEMO, &b, 2);
    DEMO.await_registrations(1, &b, 1);
    DEMO.await_registrations(2, &a, 1);
    let mut out = caller.call(&b.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);

    let mut out = callee.call(&a.number);
    let mut inc = caller.incoming();
    caller.answer(&mut inc, 200, "OK");
    callee.expect(&mut out, 200);
    caller.hang_up(&mut inc);
    callee.await_bye(&out);
}

#[test]
fn a_registration_can_be_queried_listed_and_removed() {
    let account = DEMO.account();
    let mut phone = Phone::registered(&DEMO, &account, 2);
    let query = phone.register_as("", 0);
    assert_eq!(query.status(), Some(200));
    assert_eq!(query.all("Contact").count(), 1);
    for node in 1..=3 {
        DEMO.await_registrations(node, &account, 1);
    }
    let shown = DEMO.json(3, &["registrations", "--tenant", "acme"]);
    let ours = shown
        .as_array()
        .and_then(|all| all.iter().find(|one| one["number"] == account.number.as_str()))
        .cloned();
    let ours = ours.unwrap_or_else(|| panic!("{shown}"));
    assert_eq!(ours["node"], "n2");
    assert_eq!(ours["transport"], "udp");
    for node in 1..=3 {
        let shown = DEMO.items(node, "/v1/tenants/acme/registrations");
        let ours = shown.iter().find(|one| one["number"] == account.number.as_str()).expect("it is listed");
        let ends: jiff::Timestamp =
            ours["expires_at"].as_str().and_then(|text| text.parse().ok()).expect("a time");
        let left_s = ends.duration_since(jiff::Timestamp::now()).as_secs();
        assert!((580..=601).contains(&left_s), "by n{node} it ends in {left_s} s: {ours}");
    }
    assert_eq!(phone.register_as("*", 0).status(), Some(200));
    for node in 1..=3 {
        DEMO.await_registrations(node, &account, 0);
    }
}

#[test]
fn the_operator_can_end_a_call() {
    let (mut caller, out, mut callee, inc) = answered_call();
    let id = eventually(SOON, "the call in the list", || {
        let calls = DEMO.items(1, "/v1/tenants/acme/calls");
        let call = calls.into_iter().find(|call| call["from"] == caller.account.number.as_str())?;
        Some(call["id"].as_str()?.to_owned())
    });
    let shown = DEMO.json(1, &["call", "show", &id]);
    assert_eq!(shown["legs"].as_array().map(Vec::len), Some(2), "{shown}");
    let (code, _, error) = DEMO.cli(3, &["call", "hangup", &id]);
    assert_eq!(code, 0, "{error}");
    caller.await_bye(&out);
    callee.await_bye(&inc);
    DEMO.await_no_calls(&caller.account);
    eventually(SOON, "the hangup in the audit log", || {
        let audit = DEMO.items(2, "/v1/audit");
        let named = |one: &serde_json::Value| one["action"] == format!("hang up call {id}").as_str();
        let record = audit.into_iter().find(named)?;
        (record["principal"] == "token:admin").then_some(())
    });
}

#[test]
fn a_request_for_an_unknown_dialog_gets_481_and_an_unknown_method_is_rejected() {
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 1);
    for (method, expected) in [("BYE", vec![481]), ("DANCE", vec![405, 501])] {
        let request = support::phone::Message::request(method, &format!("sip:101@{}", account.domain))
            .with("Via", &phone.via())
            .with("Max-Forwards", "70")
            .with("From", &format!("<sip:{}@{}>;tag=1", account.number, account.domain))
            .with("To", &format!("<sip:101@{}>;tag=2", account.domain))
            .with("Call-ID", &format!("{method}-{}", account.number))
            .with("CSeq", &format!("1 {method}"));
        phone.send(&request);
        let answer = phone.next(SOON, |m| m.status().is_some_and(|s| s >= 200)).expect("an answer");
        assert!(
            answer.status().is_some_and(|status| expected.contains(&status)),
            "{method}: {}",
            answer.start
        );
    }
}

#[test]
fn no_log_holds_a_password_or_token() {
    let (mut caller, mut out, mut callee, inc) = answered_call();
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
    DEMO.cdr(&caller.account, &callee.account.number);
    let logs = DEMO.logs();
    assert!(logs.len() > 100, "the nodes write logs");
    assert!(!logs.contains(DEMO.token()), "the operator's token is in a log");
    let leaked = DEMO.accounts().iter().find(|account| logs.contains(&account.password));
    assert_eq!(leaked, None);
    assert!(!logs.contains("response=\""), "a Digest response is in a log");
}

#[test]
fn a_register_and_its_refresh_both_return_the_granted_expiry() {
    let account = DEMO.account();
    let mut phone = Phone::new(&DEMO, &account, 1);
    for _ in 0..2 {
        let contact = phone.contact();
        let response = phone.register_as(&contact, 60);
        assert_eq!(response.status(), Some(200));
        let granted = response.get("Contact").unwrap_or_default().to_owned();
        assert!(granted.contains("expires=60"), "{granted}");
    }
}

#[test]
fn a_forged_bye_with_only_the_right_tag_does_not_end_the_call() {
    let (mut caller, mut out, mut callee, inc) = answered_call();
    let account = DEMO.account();
    let mut attacker = Phone::new(&DEMO, &account, 1);
    let tag =
        inc.invite.get("From").and_then(|from| from.split("tag=").nth(1)).unwrap_or_default().to_owned();
    let bye = support::phone::Message::request("BYE", &format!("sip:{tag}@{}", account.domain))
        .with("Via", &attacker.via())
        .with("Max-Forwards", "70")
        .with("From", "<sip:evil@acme.example>;tag=evil")
        .with("To", &format!("<sip:101@acme.example>;tag={tag}"))
        .with("Call-ID", "evil")
        .with("CSeq", "70000 BYE");
    attacker.send(&bye);
    let answer = attacker.next(SOON, |m| m.status().is_some_and(|s| s >= 200)).expect("an answer");
    assert_eq!(answer.status(), Some(481), "{}", answer.start);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}

#[test]
fn a_callee_that_answers_as_the_owner_dies_is_called_again_and_connected() {
    let demo = Demo::start();
    let caller = Phone::registered(&demo, &demo.account(), 1);
    // Phones ring before the call is committed, and only a committed call survives its node.
    let RingingCall { mut caller, mut out, mut callee, inc: mut ring } = RingingCall::begin(&demo, caller, 2);
    demo.kill(1);
    callee.answer(&mut ring, 200, "OK");
    callee.await_bye(&ring);
    let mut again = callee.ring_incoming();
    callee.answer(&mut again, 200, "OK");
    caller.expect(&mut out, 200);
    caller.set_server(demo.sip(2));
    caller.hang_up(&mut out);
    callee.await_bye(&again);
}

#[test]
fn a_ringing_phone_is_called_again_when_its_flow_node_dies() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (mut caller, mut callee) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let mut out = caller.call(&b.number);
    let before = callee.ring_incoming();
    demo.kill(2);
    callee.set_server(demo.sip(1));
    callee.await_cancel(&before);
    let mut inc = callee.ring_incoming();
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
}

#[test]
fn a_phone_that_dials_its_own_number_can_answer_and_hang_up() {
    let mut phone = Phone::registered(&DEMO, &DEMO.account(), 1);
    let number = phone.account.number.clone();
    let mut out = phone.call(&number);
    let mut inc = phone.incoming();
    phone.answer(&mut inc, 200, "OK");
    phone.expect(&mut out, 200);
    phone.hang_up(&mut out);
    // This waits for the answer's ACK first.
    phone.await_bye(&inc);
}
