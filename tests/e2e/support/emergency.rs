//! Emergency calls over one trunk.

use std::net::{Ipv4Addr, SocketAddrV4};

use serde_json::json;

use super::SOON;
use super::demo::Demo;
use super::phone::Phone;

/// A caller at this node, and the public safety answering point (PSAP) behind the only trunk.
pub fn caller_and_psap(demo: &Demo, node: u8) -> (Phone, Phone) {
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, demo.net, 91), 5060);
    demo.apply(&json!({
        "trunks": [{"name": "a", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "emergency": ["999"]}}],
    }));
    let account = demo.account_of("acme", "101");
    (Phone::registered(demo, &account, node), Phone::at(&account, carrier, demo.sip(node)))
}

/// Dials 999, which the PSAP answers and ends.
#[track_caller]
pub fn assert_connects(caller: &mut Phone, psap: &mut Phone) {
    let mut out = caller.call("999");
    let mut inc = psap.ring_incoming();
    psap.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    psap.await_ack(&inc);
    assert_eq!(psap.bye(&mut inc).status(), Some(200));
    assert!(caller.receives("BYE", SOON));
}
