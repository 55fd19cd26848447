//! Alerts on what callers get, for causes that no other alert knows.

use std::time::Duration;

use serde_json::json;
use tandem_state::alerts::AlertKind;

use crate::support::alerts::{await_cleared, await_raised, skip_hold_time};
use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::talk::ConnectedCall;

/// An extension may make ten calls a second.
const PACE: Duration = Duration::from_millis(110);

fn call_rejected(phone: &mut Phone, carrier: &mut Phone, number: u32, status: u16) {
    std::thread::sleep(PACE);
    let mut out = phone.call(&format!("+4930123{number}"));
    let mut inc = carrier.incoming();
    carrier.answer(&mut inc, status, "No");
    assert!(phone.await_response(&mut out, 200).status() >= Some(400));
}

#[test]
fn calls_that_a_carrier_fails_raise_an_alert_until_calls_work_again_and_wrong_numbers_do_not() {
    let demo = Demo::start();
    let mut carrier = add_carrier(&demo, json!({}));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    (0..6).for_each(|number| call_rejected(&mut ann, &mut carrier, number, 404));
    demo.await_no_calls(&ann.account);
    assert!(demo.items(1, "/v1/alerts").iter().all(|alert| alert["kind"] != "calls_failing"));

    (0..5).for_each(|number| call_rejected(&mut ann, &mut carrier, number, 500));
    let alert = await_raised(&demo, 2, AlertKind::CallsFailing);
    let message = "calls at node n1 over trunk carrier have failed. The most frequent cause is `failed`, with SIP status 500.";
    assert!(alert["message"].to_string().contains(message), "{alert}");

    let set_threshold = |count: u32| {
        let body = json!({"count": count, "percent": 25}).to_string();
        assert_eq!(demo.request(2, "PUT", "/v1/alerts/thresholds/calls_failing", &body).unwrap().0, 200);
    };
    set_threshold(6);
    await_cleared(&demo, 2, AlertKind::CallsFailing);
    set_threshold(5);
    await_raised(&demo, 2, AlertKind::CallsFailing);

    for _ in 0..10 {
        std::thread::sleep(PACE);
        let mut out = ann.call("+4930123");
        let inc = answer_next_call(&mut carrier);
        ann.expect(&mut out, 200);
        ann.hang_up(&mut out);
        carrier.await_bye(&inc);
    }
    await_cleared(&demo, 2, AlertKind::CallsFailing);
}

/// The phones of the tests send no RTP unless they are told to.
#[test]
fn calls_without_audio_raise_an_alert_and_one_emergency_call_is_enough() {
    let demo = Demo::start();
    let rules = json!({"country": "44", "emergency": ["999"]});
    let mut psap = add_carrier(&demo, json!({"tenants": [{"name": "acme", "dial_rules": rules}]}));
    let mut ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    let mut out = ann.call("999");
    let inc = answer_next_call(&mut psap);
    ann.expect(&mut out, 200);
    let mut calls = [(); 6].map(|()| ConnectedCall::begin(&demo, (2, 2)));
    // A shorter silence is no evidence of a fault.
    std::thread::sleep(Duration::from_secs(7));
    ann.hang_up(&mut out);
    psap.await_bye(&inc);
    let alert = await_raised(&demo, 3, AlertKind::CallsSilent);
    assert!(
        alert["message"].to_string().contains("An emergency call of acme at node n1 had no audio"),
        "{alert}"
    );
    assert!(alert["message"].to_string().contains("extension 101 of acme to 999"), "{alert}");

    calls.iter_mut().for_each(ConnectedCall::hang_up);
    crate::support::eventually(crate::support::SOON, "the alert names the node", || {
        demo.items(3, "/v1/alerts")
            .into_iter()
            .find(|alert| alert["kind"] == "calls_silent" && alert["subject"] == "n2")
    });
    skip_hold_time(&demo);
    await_cleared(&demo, 3, AlertKind::CallsSilent);
}
