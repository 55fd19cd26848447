//! Every outbound leg has a payer whose limits apply to it, whether it comes from a call flow, a conference, a forward
//! or a transfer.

use crate::support::carrier::{add_carrier, answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::time::Duration;

const MOBILE: &str = "+4917012345678";

fn await_cdr(demo: &Demo, fits: impl Fn(&Value) -> bool) -> Value {
    eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs").into_iter().find(&fits))
}

/// Each extension's daily cap pays for one call. 600 dials out at once, 601 after a DTMF digit, and conference 800 when
/// it starts.
fn config() -> Value {
    let out = json!({"transfer": {"to": MOBILE}});
    let menu = json!({"menu": {"prompt": "enter-pin", "timeout": "30s"}, "then": {"1": "out"}});
    json!({
        "rate_decks": [deck("retail", "+4", "0.10", "60/60")],
        "tenants": [{
            "name": "acme",
            "account": {"balance": "9.00", "rate_deck": "retail", "spend_limits": {"extension_daily": "0.10"}},
            "flows": [{"name": "out", "start": "out", "steps": {"out": out}},
                      {"name": "asks", "start": "menu", "steps": {"menu": menu, "out": out}}],
            "rooms": [{"name": "alarm", "calls": ["+4930555"]}],
            "numbers": [{"number": "600", "to": {"flow": "out"}}, {"number": "601", "to": {"flow": "asks"}},
                        {"number": "800", "to": {"room": "alarm"}}],
        }],
    })
}

#[test]
fn no_call_flow_conference_forward_or_transfer_bypasses_an_extensions_cap() {
    let demo = Demo::start();
    let mut pstn = add_carrier(&demo, config());
    let [mut ann, mut ben] =
        ["101", "102"].map(|number| Phone::registered(&demo, &demo.account_of("acme", number), 1));

    let mut out = ann.call("600");
    let mut inc = pstn.ring_incoming();
    pstn.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    pstn.await_bye(&inc);
    let paid = await_cdr(&demo, |cdr| cdr["cost"] == "0.10");
    assert_eq!(
        [&paid["from"], &paid["tariff"]["rate_deck"], &paid["tariff"]["prefix"]],
        ["101", "retail", "+4"]
    );
    let mut again = ann.call("600");
    ann.expect(&mut again, 402);

    // A redirect cannot make the caller dial a feature code and so set a forward at the caller's cost.
    let mut lured = ben.call("101");
    let rings = ann.incoming();
    ann.redirect(&rings, "<sip:*42600@acme.example>");
    ben.expect(&mut lured, 403);

    // The forwarding extension pays for its forward, and `explain` predicts the caller's response.
    for (to, status) in [(MOBILE, 402), ("+449098790123", 403)] {
        let handling = json!({"forward": {"always": to}}).to_string();
        assert_eq!(
            demo.request(1, "PUT", "/v1/tenants/acme/reach/101", &handling).expect("the node answers").0,
            200
        );
        let explanation =
            demo.json(1, &["explain", "call", "--tenant", "acme", "--from", "102", "--to", "101"]);
        assert_eq!(explanation["decision"]["sip"], status, "{explanation}");
        let mut forwarded = ben.call("101");
        ben.expect(&mut forwarded, status);
    }
    assert_eq!(await_cdr(&demo, |cdr| cdr["cause"] == "class_not_allowed")["from"], "101");

    // Ben has credit left, but Ann makes the transfer and so pays.
    let mut transfer = |ben: &mut Phone, number: &str| {
        let mut out = ann.call("102");
        let mut inc = ben.ring_incoming();
        ben.answer(&mut inc, 200, "OK");
        ann.expect(&mut out, 200);
        ann.refer(&mut out, &format!("<sip:{number}@acme.example>"));
        ann.await_refer_notify("SIP/2.0 200 ");
        ann.await_bye(&out);
        inc
    };
    let mut in_conference = transfer(&mut ben, "800");
    let refused = await_cdr(&demo, |cdr| cdr["to"] == "+4930555");
    assert_eq!([&refused["from"], &refused["cause"]], ["101", "spend_limit"]);
    ben.hang_up(&mut in_conference);

    // The payer survives a takeover.
    let mut in_menu = transfer(&mut ben, "601");
    let is_alone = |call: &Value| call["legs"].as_array().is_some_and(|legs| legs.len() == 1);
    let call = eventually(SOON, "the transfer is committed", || {
        Some(demo.items(2, "/v1/calls")).filter(|calls| calls.len() == 1)?.into_iter().find(is_alone)
    });
    demo.kill(1);
    ben.set_server(demo.sip(2));
    let reinvite = ben.accept_takeover_reinvite(&in_menu);
    in_menu.leg.refresh(&reinvite);
    ben.send_dtmf(&mut in_menu, '1');
    ben.await_bye(&in_menu);
    let refused = await_cdr(&demo, |cdr| cdr["call"] == call["id"] && cdr["to"] == MOBILE);
    assert_eq!([&refused["from"], &refused["cause"]], ["101", "spend_limit"]);
    assert!(!pstn.receives("INVITE", Duration::from_millis(100)));
}

#[test]
fn calls_within_the_limits_are_not_refused() {
    let demo = Demo::start();
    let mut config = config();
    let acme = &mut config["tenants"][0];
    acme["extensions"] = json!([{"number": "101", "calls": 1},
        {"number": "103", "pin": "4711", "asks_pin": true, "calls": 1}]);
    acme["flows"][1]["steps"] = json!({"menu": {"follow": {"to": [MOBILE, "+4917099999999"]}}});
    let mut pstn = add_carrier(&demo, config);
    let [mut ann, mut ben, mut carla] =
        ["101", "102", "103"].map(|number| Phone::registered(&demo, &demo.account_of("acme", number), 1));

    // A call that a call flow sends to a trunk counts as one call.
    let mut out = ann.call("600");
    answer_next_call(&mut pstn);
    ann.expect(&mut out, 200);
    let explanation = demo.json(1, &["explain", "call", "--tenant", "acme", "--from", "101", "--to", "600"]);
    assert!(explanation.to_string().contains("101 is using 1 of 1 concurrent"), "{explanation}");
    ann.hang_up(&mut out);

    // With credit for only one of two numbers, the first is called.
    let mut out = ben.call("601");
    ben.expect(&mut out, 200);
    let rings = pstn.incoming_within(3 * SOON).expect("a call to one number");
    assert!(rings.invite.start.contains(MOBILE), "{}", rings.invite.start);
    pstn.reply(&rings.invite, 486, "Busy Here");
    ben.await_bye(&out);

    // The new owner still asks for the PIN after a takeover.
    let mut out = carla.call("+4930777");
    carla.expect(&mut out, 200);
    demo.kill(1);
    carla.set_server(demo.sip(2));
    let reinvite = carla.accept_takeover_reinvite(&out);
    out.leg.refresh(&reinvite);
    "4711#".chars().for_each(|key| carla.send_dtmf(&mut out, key));
    assert!(pstn.next(SOON, |message| message.start.starts_with("INVITE sip:+4930777@")).is_some());
}
