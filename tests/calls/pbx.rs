//! A customer's PBX on a SIP trunk: it gets the dialled DID, may present any of its DIDs, and has a failover number.
#![allow(clippy::indexing_slicing, reason = "a test may panic")]

use crate::support::SOON;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use serde_json::json;
use std::net::{Ipv4Addr, SocketAddrV4};

#[test]
fn a_pbx_at_an_address_is_a_trunk_and_while_it_is_down_its_calls_go_elsewhere() {
    let demo = Demo::start();
    let at = |host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060);
    let (carrier, system) = (at(91), at(92));
    let pbx = json!({"address": system.to_string(), "channels": 10, "when_down": "+447700900123"});
    let config = json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "from": [carrier.ip().to_string()], "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
            "extensions": [{"number": "900", "name": "Office", "password": "a-system-of-theirs", "pbx": pbx}],
            "numbers": [{"number": "+442075866661", "to": {"extension": "900"}}, {"number": "+442075866662", "to": {"extension": "900"}}]}],
    });
    let (code, text) = demo.ask(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let nobody = demo.account();
    let mut outside = Phone::at(&nobody, carrier, demo.sip(1));
    let mut office = Phone::at(&nobody, system, demo.sip(2));

    let mut out = outside.call_untried("sip:+442075866662@127.0.0.1");
    let mut inc = office.rings();
    assert!(inc.invite.start.contains("sip:+442075866662@"), "{}", inc.invite.start);
    office.answer(&mut inc, 200, "OK");
    outside.expect(&mut out, 200);
    outside.hang_up(&mut out);
    office.ended(&inc);

    // A 404 from the PBX does not trigger failover.
    let mut out = outside.call_untried("sip:+442075866662@127.0.0.1");
    let mut inc = office.rings();
    office.answer(&mut inc, 404, "Not Found");
    outside.expect(&mut out, 404);

    for status in [410, 484, 600] {
        let mut out = office.call_as("+442075866661", "sip:004930123456@acme.example");
        let mut inc = outside.rings();
        outside.answer(&mut inc, status, "No");
        office.expect(&mut out, status);
    }

    // The PBX needs no password, and chooses its caller ID.
    let mut out = office.call_as("442075866661", "sip:004930123456@acme.example");
    let mut inc = outside.rings();
    let from = inc.invite.get("From").unwrap_or_default().to_owned();
    assert!(from.contains("sip:+442075866661@"), "{from}");
    outside.answer(&mut inc, 200, "OK");
    office.expect(&mut out, 200);
    office.hang_up(&mut out);
    outside.ended(&inc);

    drop(office);
    let mut out = outside.call_untried("sip:+442075866661@127.0.0.1");
    let mut inc = outside.rung_within(2 * SOON).expect("a call to the failover number");
    assert!(inc.invite.start.contains("sip:+447700900123@"), "{}", inc.invite.start);
    outside.answer(&mut inc, 200, "OK");
    outside.expect(&mut out, 200);
    outside.hang_up(&mut out);
    outside.ended(&inc);
}
