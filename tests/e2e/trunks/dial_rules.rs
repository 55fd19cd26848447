//! Outbound rules, a tenant's own trunk, PBX networks, and the fallback trunk to a B2BUA.

use crate::support::carrier::{answer_next_call, deck};
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::net::SocketAddrV4;

const DID: &str = "+442079460100";

/// A trunk with these further fields, and the phone that plays its other end.
fn trunk(demo: &Demo, mut fields: Value, node: u8) -> (Value, Phone) {
    let at = SocketAddrV4::new(demo.host(), 5060);
    (fields["proxy"], fields["from"]) = (json!(format!("sip:{at}")), json!([at.ip()]));
    (fields, Phone::at(&demo.account(), at, demo.sip(node)))
}

/// Lets `callee` answer the call and `caller` hang up. Returns the callee's Request-URI and `From`.
#[track_caller]
fn talk(caller: &mut Phone, mut out: Call, callee: &mut Phone) -> String {
    let inc = answer_next_call(callee);
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    callee.await_bye(&inc);
    format!("{} {}", inc.invite.start, inc.invite.get("From").unwrap_or_default())
}

#[test]
fn a_tenants_own_trunk_is_free_and_a_failover_to_the_providers_is_charged() {
    let demo = Demo::start();
    let (ann, theirs) = (demo.account(), demo.account_of("globex", "101"));
    let (shared, mut provider) = trunk(&demo, json!({"name": "shared", "prefixes": ["+"]}), 1);
    let (own, mut carrier) = trunk(&demo, json!({"name": "own", "tenant": "acme", "prefixes": ["+44"]}), 1);
    demo.apply(&json!({
        "rate_decks": [deck("retail", "+44", "0.60", "60/60")],
        "trunks": [shared, own],
        "tenants": [
            {"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                "account": {"balance": "10.00", "rate_deck": "retail"},
                "outside_prefix": "9", "local_dialing": {"area_code": "20", "lengths": [8]},
                "outbound_rules": [{"match": "6XXX", "strip": 1, "prepend": "+441134960",
                    "trunks": ["own", "shared"]}],
                "extensions": [{"number": "900", "password": "a-system-of-theirs", "pbx": {"networks": ["127.0.0.1"]}}]},
            {"name": "globex", "numbers": [{"number": DID, "to": {"extension": "101"}}]},
        ],
    }));
    let mut phone = Phone::registered(&demo, &ann, 2);
    let out = phone.call("979460001");
    assert!(talk(&mut phone, out, &mut carrier).contains("sip:+442079460001@"));
    let cdr = demo.cdr(&ann, "+442079460001");
    assert_eq!((&cdr["trunk"], &cdr["cost"]), (&json!("own"), &json!("0.00")), "{cdr}");

    let out = phone.call("6002");
    let mut inc = carrier.incoming();
    carrier.answer(&mut inc, 500, "Server Internal Error");
    assert!(talk(&mut phone, out, &mut provider).contains("sip:+441134960002@"));
    let cdr = demo.cdr(&ann, "+441134960002");
    assert_eq!((&cdr["trunk"], &cdr["cost"]), (&json!("shared"), &json!("0.60")), "{cdr}");

    // The trunk carries nothing of another tenant, in either direction.
    let mut other = Phone::registered(&demo, &theirs, 3);
    let out = other.call("+442079460003");
    talk(&mut other, out, &mut provider);
    let mut out = carrier.call_as("+4930123456", &format!("sip:{DID}@127.0.0.1"));
    carrier.expect(&mut out, 404);

    // A connection to a loopback address comes from 127.0.0.1, and from any port.
    let mut pbx = Phone::over_tcp(&demo, &demo.account(), 1);
    let out = pbx.call_as("2001", &format!("sip:{}@acme.example", ann.number));
    assert!(talk(&mut pbx, out, &mut phone).contains("sip:900@"));
}

#[test]
fn the_fallback_trunk_joins_both_systems_and_no_call_circles_between_them() {
    let demo = Demo::start();
    let (ann, bob) = (demo.account(), demo.account());
    let (shared, mut pstn) = trunk(&demo, json!({"name": "shared", "prefixes": ["+"]}), 1);
    let (fallback, mut old) = trunk(&demo, json!({"name": "old", "tenant": "acme"}), 3);
    demo.apply(&json!({
        "trunks": [shared, fallback],
        "tenants": [{"name": "acme", "fallback_trunk": "old",
            "numbers": [{"number": DID, "to": {"extension": bob.number}}]}],
    }));
    let mut phone = Phone::registered(&demo, &ann, 2);
    let uri = |number: &str| format!("sip:{number}@acme.example");

    // Bob's phone has not arrived. Each of the two sees the other's extension.
    let out = phone.call(&bob.number);
    let seen = talk(&mut phone, out, &mut old);
    assert!([&bob, &ann].iter().all(|one| seen.contains(&format!("sip:{}@", one.number))), "{seen}");
    assert_eq!(demo.cdr(&ann, &bob.number)["trunk"], "old");
    // With voicemail, a call flow rings the extension.
    let forward = |forward: Value| {
        let extensions = json!([{"number": bob.number, "forward": forward}]);
        demo.apply(&json!({"tenants": [{"name": "acme", "extensions": extensions}]}));
    };
    forward(json!({"no_answer": "voicemail"}));
    let out = phone.call(&bob.number);
    talk(&mut phone, out, &mut old);
    eventually(SOON, "both CDRs with Ann as the caller", || {
        let cdrs = demo.items(1, "/v1/tenants/acme/cdrs");
        let of_ann = cdrs.iter().filter(|cdr| cdr["from"] == ann.number.as_str() && cdr["trunk"] == "old");
        (of_ann.count() == 2).then_some(())
    });
    forward(json!({}));
    let out = old.call_as(&bob.number, &uri(&ann.number));
    assert!(talk(&mut old, out, &mut phone).contains(&uri(&bob.number)));

    let out = pstn.call_as("+4930123456", &uri(DID));
    assert!(talk(&mut pstn, out, &mut old).contains("sip:+4930123456@"));
    eventually(SOON, "a CDR for each of the two trunks", || {
        let cdrs = demo.items(1, "/v1/tenants/acme/cdrs");
        let has = |direction: &str, trunk: &str| {
            cdrs.iter().any(|cdr| cdr["direction"] == direction && cdr["trunk"] == trunk)
        };
        (has("inbound", "shared") && has("outbound", "old")).then_some(())
    });

    // The old system sends back what it does not have, as a new call without any of our headers.
    for (number, status) in [("7555", 404), (bob.number.as_str(), 480)] {
        let mut out = phone.call(number);
        let mut inc = old.incoming();
        old.answer(&mut inc, 100, "Trying");
        let mut back = old.call_as(&ann.number, &uri(number));
        old.expect(&mut back, status);
        old.answer(&mut inc, status, "Not Here");
        phone.expect(&mut out, status);
    }

    // It forwards the extension to that extension's own DID, through the PSTN.
    let mut rounds = Vec::new();
    for _ in 0..2 {
        let out = pstn.call_as("+4930654321", &uri(DID));
        rounds.push((out, old.ring_incoming()));
    }
    let mut third = pstn.call_as("+4930654321", &uri(DID));
    pstn.expect(&mut third, 480);
    for (mut out, mut inc) in rounds.into_iter().rev() {
        old.answer(&mut inc, 480, "Temporarily Unavailable");
        pstn.expect(&mut out, 480);
    }

    // Another node dials the old system again if the call's node fails while it rings.
    let mut out = pstn.call_as("+4930777777", &uri(DID));
    old.ring_incoming();
    pstn.await_response(&mut out, 180);
    demo.kill(1);
    pstn.set_server(demo.sip(2));
    old.set_server(demo.sip(2));
    let mut again = old.incoming_within(2 * SOON).expect("an INVITE from the successor");
    old.answer(&mut again, 200, "OK");
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    old.await_bye(&again);

    let mut arrived = Phone::registered(&demo, &bob, 2);
    let out = phone.call(&bob.number);
    talk(&mut phone, out, &mut arrived);
}

#[test]
fn a_caller_from_the_old_system_is_transferred_back_to_it_through_the_targets_forwards() {
    let demo = Demo::start();
    let (ann, bob) = (demo.account(), demo.account());
    let (fallback, mut old) = trunk(&demo, json!({"name": "old", "tenant": "acme"}), 3);
    let extensions = json!([{"number": bob.number, "forward": {"unreachable": "voicemail"}}]);
    demo.apply(&json!({
        "trunks": [fallback],
        "tenants": [{"name": "acme", "fallback_trunk": "old", "extensions": extensions}],
    }));
    let mut phone = Phone::registered(&demo, &ann, 2);
    let mut out = old.call_as("7555", &format!("sip:{}@acme.example", ann.number));
    let mut inc = answer_next_call(&mut phone);
    old.expect(&mut out, 200);
    phone.refer(&mut inc, &format!("<sip:{}@acme.example>", bob.number));
    let back = old.incoming();
    assert!(back.invite.start.starts_with(&format!("INVITE sip:{}@", bob.number)), "{}", back.invite.start);
}
