//! A tenant's own feature codes, the options of an outbound call, and the tenant's blocklist.

use serde_json::json;

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::talk::RingingCall;
use crate::support::{SOON, eventually};

const MAIN: &str = "+442079460100";
const SALES: &str = "+442079460200";
const CALLER: &str = "+441134960000";

/// acme with FreePBX's codes, its extension 101 at node 1, and the carrier.
fn office() -> (Demo, Phone, Phone) {
    let demo = Demo::start();
    let acme = json!({
        "name": "acme", "dial_rules": {"country": "44", "national": "0"}, "feature_codes": {"preset": "freepbx"},
        "blocklist": ["0870*"], "caller_ids": {"2": SALES},
        "numbers": [{"number": MAIN, "to": {"extension": "101"}}, {"number": SALES, "to": {"extension": "102"}}],
    });
    let carrier = add_carrier(&demo, json!({"tenants": [acme]}));
    demo.await_applied();
    let ann = Phone::registered(&demo, &demo.account_of("acme", "101"), 1);
    (demo, ann, carrier)
}

fn header(call: &Call, name: &str) -> String {
    call.invite.get(name).unwrap_or_default().to_owned()
}

#[test]
fn a_ringing_call_keeps_its_options_when_its_node_dies() {
    let (demo, mut caller, mut callee) = office();
    let mut out = caller.call("*67*652*01134960000*634711");
    let inc = callee.ring_incoming();
    caller.await_response(&mut out, 180);
    eventually(SOON, "the call is replicated", || demo.items(2, "/v1/calls").pop());
    let assert_withheld = |call: &Call| {
        assert!(header(call, "From").contains("anonymous.invalid"), "{:?}", call.invite);
        assert!(header(call, "P-Asserted-Identity").contains(SALES), "{:?}", call.invite);
    };
    assert_withheld(&inc);

    let mut call = RingingCall { caller, out, callee, inc };
    demo.kill(1);
    call.caller.set_server(demo.sip(2));
    call.callee.set_server(demo.sip(2));
    call.await_new_invite();
    assert_withheld(&call.inc);
    call.callee.answer(&mut call.inc, 200, "OK");
    call.caller.expect(&mut call.out, 200);
    call.caller.hang_up(&mut call.out);
    call.callee.await_bye(&call.inc);
    let cdr = eventually(SOON, "the CDR", || demo.items(2, "/v1/cdrs?account_code=4711").pop());
    assert_eq!([&cdr["to"], &cdr["status"]], [CALLER, "answered"]);
}

#[test]
fn the_last_caller_is_called_back_and_blocked_but_not_after_an_emergency_call() {
    let (demo, mut ann, mut carrier) = office();
    let main = format!("sip:{MAIN}@{}", demo.sip(1));
    let rings = |carrier: &mut Phone, ann: &mut Phone, from: &str| {
        let mut out = carrier.call_as(from, &main);
        let inc = answer_next_call(ann);
        carrier.expect(&mut out, 200);
        carrier.hang_up(&mut out);
        ann.await_bye(&inc);
    };
    let dials = |ann: &mut Phone, carrier: &mut Phone, keys: &str| {
        let mut out = ann.call(keys);
        let inc = answer_next_call(carrier);
        ann.expect(&mut out, 200);
        ann.hang_up(&mut out);
        carrier.await_bye(&inc);
        inc
    };
    let mut spam = carrier.call_as("+448701234567", &main);
    carrier.expect(&mut spam, 603);

    rings(&mut carrier, &mut ann, CALLER);
    let returned = dials(&mut ann, &mut carrier, "*69");
    assert!(returned.invite.start.contains(CALLER), "{:?}", returned.invite);
    let mut code = ann.call("*32");
    ann.expect(&mut code, 200);
    ann.await_bye(&code);
    let mut again = carrier.call_as(CALLER, &main);
    carrier.expect(&mut again, 603);
    eventually(SOON, "two blocked calls", || {
        (demo.items(1, "/v1/cdrs?cause=caller_blocked").len() == 2).then_some(())
    });

    let emergency = dials(&mut ann, &mut carrier, "*67999");
    assert!(header(&emergency, "From").contains(MAIN), "{:?}", emergency.invite);
    assert_eq!(header(&emergency, "Privacy"), "");
    eventually(SOON, "the emergency call is noted", || {
        demo.get(1, "/v1/tenants/acme/emergency").ok()?.1.contains("\"dialled\"").then_some(())
    });
    rings(&mut carrier, &mut ann, CALLER);
}

#[test]
fn a_required_account_code_is_checked_in_a_call_and_in_a_blind_transfer() {
    let (demo, mut ann, mut carrier) = office();
    demo.apply(&json!({"tenants": [{"name": "acme", "account_codes": {"required": true}}]}));
    demo.await_applied();
    let mut refused = ann.call(CALLER);
    ann.expect(&mut refused, 403);
    eventually(SOON, "the CDR", || demo.items(1, "/v1/cdrs?cause=account_code_required").pop());

    let mut out = ann.call("01134960000*634711");
    answer_next_call(&mut carrier);
    ann.expect(&mut out, 200);
    ann.refer(&mut out, "<sip:01134960001@acme.example>");
    ann.await_refer_notify("SIP/2.0 403 ");
}

#[test]
fn a_parking_slot_and_its_blf_follow_the_table() {
    let (demo, mut ann, mut carrier) = office();
    let mut ben = Phone::registered(&demo, &demo.account_of("acme", "102"), 2);
    ben.subscribe("71", "dialog");
    ben.await_notify("<state>terminated</state>");
    let mut out = carrier.call_as(CALLER, &format!("sip:{MAIN}@{}", demo.sip(1)));
    let mut inc = answer_next_call(&mut ann);
    carrier.expect(&mut out, 200);
    ann.await_ack(&inc);
    ann.refer(&mut inc, "<sip:71@acme.example>");
    ann.await_refer_notify("SIP/2.0 200 ");
    ben.await_notify("<state>confirmed</state>");
    assert_eq!(demo.items(2, "/v1/tenants/acme/parking")[0]["slot"], "71");
    let mut retrieved = ben.call("71");
    ben.expect(&mut retrieved, 200);
    ben.await_notify("<state>terminated</state>");
}
