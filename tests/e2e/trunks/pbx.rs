//! A customer's PBX on a SIP trunk: it gets the dialled DID, may present any of its DIDs, and has a failover number.

use crate::support::SOON;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use serde_json::json;
use std::net::{Ipv4Addr, SocketAddrV4};

#[test]
fn a_pbx_with_a_static_address_acts_as_a_trunk_and_fails_over_when_down() {
    let demo = Demo::start();
    let at = |host| SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, host), 5060);
    let (carrier, system) = (at(91), at(92));
    let pbx = json!({"address": system.to_string(), "channels": 10, "when_down": "+447700900123"});
    let config = json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "from": [carrier.ip().to_string()],
            "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
            "extensions": [{"number": "900", "name": "Office", "password": "a-system-of-theirs", "pbx": pbx}],
            "numbers": [{"number": "+442075866661", "to": {"extension": "900"}},
                {"number": "+442075866662", "to": {"extension": "900"}}]}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let unused_account = demo.account();
    let mut pstn = Phone::at(&unused_account, carrier, demo.sip(1));
    let mut office = Phone::at(&unused_account, system, demo.sip(2));

    let mut out = pstn.call_unauthenticated("sip:+442075866662@127.0.0.1");
    let mut inc = office.ring_incoming();
    assert!(inc.invite.start.contains("sip:+442075866662@"), "{}", inc.invite.start);
    office.answer(&mut inc, 200, "OK");
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    office.await_bye(&inc);

    // A 404 from the PBX does not trigger failover.
    let mut out = pstn.call_unauthenticated("sip:+442075866662@127.0.0.1");
    let mut inc = office.ring_incoming();
    office.answer(&mut inc, 404, "Not Found");
    pstn.expect(&mut out, 404);

    for status in [410, 484, 600] {
        let mut out = office.call_as("+442075866661", "sip:004930123456@acme.example");
        let mut inc = pstn.ring_incoming();
        pstn.answer(&mut inc, status, "No");
        office.expect(&mut out, status);
    }

    // The PBX needs no password, and chooses its caller ID.
    let mut out = office.call_as("442075866661", "sip:004930123456@acme.example");
    let mut inc = pstn.ring_incoming();
    let from = inc.invite.get("From").unwrap_or_default().to_owned();
    assert!(from.contains("sip:+442075866661@"), "{from}");
    pstn.answer(&mut inc, 200, "OK");
    office.expect(&mut out, 200);
    office.hang_up(&mut out);
    pstn.await_bye(&inc);

    drop(office);
    let mut out = pstn.call_unauthenticated("sip:+442075866661@127.0.0.1");
    let mut inc = pstn.incoming_within(2 * SOON).expect("a call to the failover number");
    assert!(inc.invite.start.contains("sip:+447700900123@"), "{}", inc.invite.start);
    pstn.answer(&mut inc, 200, "OK");
    pstn.expect(&mut out, 200);
    pstn.hang_up(&mut out);
    pstn.await_bye(&inc);
}
