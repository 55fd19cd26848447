//! Flows to a phone: several flows of one phone (RFC 5626), a failed flow node, an unresponsive phone, and Path (RFC
//! 3327).

use crate::support::demo::{Account, Demo};
use crate::support::phone::{Message, Phone};
use crate::support::{SOON, eventually};
use serde_json::Value;
use std::sync::LazyLock;
use std::time::Duration;

static DEMO: LazyLock<Demo> = LazyLock::new(Demo::start);

/// An extension's registrations as this node lists them.
fn listed(demo: &Demo, node: u8, account: &Account) -> Vec<Value> {
    let all = demo.items(node, &format!("/v1/tenants/{}/registrations", account.tenant));
    all.into_iter().filter(|one| one["number"] == account.number.as_str()).collect()
}

/// Registers one flow of a phone, over TCP to this node.
fn flow(account: &Account, node: u8, reg_id: u8) -> Phone {
    let mut phone = Phone::over_tcp(&DEMO, account, node);
    phone.register_headers = vec![("Supported", "path, outbound")];
    let contact =
        format!("{};+sip.instance=\"<urn:uuid:of-{}>\";reg-id={reg_id}", phone.contact(), account.number);
    let accepted = phone.register_as(&contact, 600);
    assert_eq!(accepted.status(), Some(200), "{}", accepted.start);
    assert_eq!((accepted.get("Require"), accepted.get("Flow-Timer")), (Some("outbound"), Some("120")));
    phone
}

#[test]
fn the_flows_of_a_phone_to_two_nodes_are_tried_one_after_the_other() {
    let (account, other) = (DEMO.account(), DEMO.account());
    let mut first = flow(&account, 1, 1);
    let mut second = flow(&account, 2, 2);
    DEMO.await_registrations(3, &account, 2);
    let mut caller = Phone::registered(&DEMO, &other, 3);

    let mut out = caller.call(&account.number);
    let mut failed = second.incoming();
    assert!(!first.receives("INVITE", Duration::from_millis(500)), "both flows of one phone ring");
    second.answer(&mut failed, 430, "Flow Failed");
    let mut inc = first.incoming();
    first.answer(&mut inc, 180, "Ringing");
    first.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    first.await_bye(&inc);

    // After the second connection closes, calls use the first.
    drop(second);
    DEMO.await_registrations(3, &account, 1);
    let mut out = caller.call(&account.number);
    let mut inc = first.incoming();
    first.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    first.await_bye(&inc);
}

#[test]
fn path_is_stored_and_used_and_returned_to_a_phone_that_supports_it() {
    let (account, other) = (DEMO.account(), DEMO.account());
    let mut phone = Phone::new(&DEMO, &account, 1);
    let contact = phone.contact();
    phone.register_headers = vec![("Path", "<sip:edge.example;lr>")];
    let unaware = phone.register_as(&contact, 600);
    assert_eq!((unaware.status(), unaware.get("Path")), (Some(200), None));
    phone.register_headers.push(("Supported", "path"));
    let accepted = phone.register_as(&contact, 600);
    assert_eq!((accepted.status(), accepted.get("Path")), (Some(200), Some("<sip:edge.example;lr>")));
    DEMO.await_registrations(2, &account, 1);
    let mut caller = Phone::registered(&DEMO, &other, 2);
    let mut out = caller.call(&account.number);
    let mut inc = phone.incoming();
    assert_eq!(inc.invite.get("Route"), Some("<sip:edge.example;lr>"));
    phone.answer(&mut inc, 486, "Busy Here");
    caller.expect(&mut out, 486);
}

/// Answers every OPTIONS until the phone is listed as `state`.
fn answering_until(phone: &mut Phone, node: u8, state: &str, within: Duration) {
    eventually(within, &format!("{} is {state}", phone.account.number), || {
        if let Some(ping) =
            phone.next(Duration::from_millis(200), |m: &Message| m.method() == Some("OPTIONS"))
        {
            phone.reply(&ping, 200, "OK");
        }
        let listed = listed(&DEMO, node, &phone.account);
        assert_eq!(listed.len(), 1, "{listed:?}");
        (listed[0]["state"] == state).then_some(())
    });
}

#[test]
fn a_udp_phone_that_ignores_pings_is_unreachable_until_it_responds_again() {
    let account = DEMO.account();
    let mut phone = Phone::registered(&DEMO, &account, 2);
    let registered = std::time::Instant::now();
    // The phone ignores everything for longer than three OPTIONS pings take.
    let listed_as = |state: &str| {
        let listed = listed(&DEMO, 1, &account);
        listed.len() == 1 && listed[0]["state"] == state
    };
    eventually(SOON, "the phone is registered", || listed_as("ok").then_some(()));
    eventually(Duration::from_secs(60), "the phone is unreachable", || {
        listed_as("unreachable").then_some(())
    });
    assert!(registered.elapsed() >= Duration::from_secs(24), "the phone was pinged too soon");
    answering_until(&mut phone, 1, "ok", Duration::from_secs(60));
}

#[test]
fn a_udp_binding_survives_its_flow_node_and_a_tcp_binding_does_not() {
    let demo = Demo::start();
    let (account, other) = (demo.account(), demo.account());
    let mut phone = Phone::registered(&demo, &account, 3);
    let mut connected = Phone::over_tcp(&demo, &account, 3);
    connected.register();
    demo.await_registrations(1, &account, 2);
    let mut caller = Phone::registered(&demo, &other, 1);
    demo.kill(3);
    eventually(SOON, "only the UDP binding remains, as unproven", || {
        let listed = listed(&demo, 1, &account);
        (listed.len() == 1 && listed[0]["state"] == "unproven").then_some(())
    });
    phone.set_server(demo.sip(1));
    let mut out = caller.call(&account.number);
    let mut inc = phone.incoming();
    phone.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    caller.hang_up(&mut out);
    phone.await_bye(&inc);
}
