//! Takeover with different transports and offer/answer patterns: a record-routing proxy, forked calls, TLS, and late
//! offers (INVITE without SDP).

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Message, Phone};
use crate::support::proxy::Proxy;
use crate::support::talk::{ConnectedCall, two_phones};
use crate::support::{SOON, eventually};
use std::net::SocketAddrV4;
use std::thread::sleep;
use std::time::Duration;

/// A phone that sends everything through the proxy.
fn behind(proxy: &Proxy, demo: &Demo, account: &Account) -> Phone {
    let mut phone = Phone::at(account, std::net::SocketAddrV4::new(demo.host(), 5060), proxy.address);
    phone.register_headers = vec![("Supported", "path")];
    phone.register();
    phone
}

#[track_caller]
fn assert_via_proxy(message: &Message, proxy: &Proxy) {
    let top = message.get("Via").expect("a Via");
    assert!(top.contains(&proxy.address.ip().to_string()), "not through the proxy: {top}");
}

#[track_caller]
fn assert_one_cdr(demo: &Demo) {
    for node in [2, 3] {
        let cdr = eventually(SOON, "the CDR", || demo.items(node, "/v1/cdrs").first().cloned());
        assert_eq!((&cdr["cause"], &cdr["status"]), (&"normal_clearing".into(), &"answered".into()), "{cdr}");
        assert_eq!((&cdr["node"], &cdr["epoch"]), (&"n2".into(), &2.into()), "{cdr}");
        assert_eq!(demo.items(node, "/v1/cdrs").len(), 1);
    }
    assert_eq!(demo.items(2, "/v1/calls").len(), 0);
}

#[test]
fn a_call_through_a_proxy_keeps_its_route_set_after_a_takeover() {
    let demo = Demo::start();
    let proxy = Proxy::start(&demo, 1);
    let (a, b) = (demo.account(), demo.account());
    let (caller, callee) = (behind(&proxy, &demo, &a), behind(&proxy, &demo, &b));
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { mut caller, mut out, mut callee, mut inc, .. } =
        ConnectedCall::between(caller, callee);
    assert_via_proxy(&inc.invite, &proxy);
    assert!(inc.invite.get("Record-Route").is_some(), "{:?}", inc.invite);
    callee.await_ack(&inc);
    demo.kill(1);

    // Neither phone registers again. Both get their re-INVITE through the proxy in the route set.
    for (phone, call) in [(&mut caller, &mut out), (&mut callee, &mut inc)] {
        let reinvite = phone.accept_takeover_reinvite(call);
        assert_via_proxy(&reinvite, &proxy);
        assert_eq!(Call::rtp_address_of(&reinvite).ip(), demo.sip(2).ip());
        call.leg.refresh(&reinvite);
    }
    // The phones' own requests use the proxy too.
    assert_eq!(caller.bye(&mut out).status(), Some(200));
    assert!(callee.receives("BYE", SOON));
    assert_one_cdr(&demo);
}

#[test]
fn all_forks_ring_again_after_a_takeover_and_one_answers() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut caller = Phone::registered(&demo, &a, 1);
    let mut phones: Vec<Phone> = [1, 1, 3].map(|node| Phone::registered(&demo, &b, node)).into();
    demo.await_registrations(1, &b, 3);
    let mut out = caller.call(&b.number);
    let rung: Vec<Call> = phones.iter_mut().map(Phone::ring_incoming).collect();
    caller.await_response(&mut out, 180);
    eventually(SOON, "the call is committed", || (demo.items(2, "/v1/calls").len() == 1).then_some(()));
    demo.kill(1);
    for phone in [&mut caller].into_iter().chain(&mut phones[..2]) {
        phone.set_server(demo.sip(2));
    }
    for (phone, call) in phones.iter_mut().zip(&rung) {
        phone.await_cancel(call);
    }
    let again: Vec<Call> = phones.iter_mut().map(Phone::ring_incoming).collect();
    for (new, old) in again.iter().zip(&rung) {
        assert_ne!(new.leg.call_id, old.leg.call_id);
    }
    let [first, second, third] = <[Call; 3]>::try_from(again).ok().expect("three");
    let mut answered = third;
    phones[2].answer(&mut answered, 200, "OK");
    caller.expect(&mut out, 200);
    phones[2].await_ack(&answered);
    phones[0].await_cancel(&first);
    phones[1].await_cancel(&second);
    assert_eq!(phones[2].bye(&mut answered).status(), Some(200));
    assert!(caller.receives("BYE", SOON));
    assert_one_cdr(&demo);
}

#[test]
fn a_late_offer_that_was_pending_at_the_failure_is_answered_by_the_new_owner() {
    let demo = Demo::start();
    let (mut caller, mut callee) = two_phones(&demo, (1, 1));
    caller.sends_offer = false;
    let mut out = caller.call(&callee.account.number);
    let mut inc = callee.incoming();
    assert!(inc.invite.body.is_empty(), "{:?}", inc.invite);
    callee.answer(&mut inc, 200, "OK");
    // The first node dies before the caller sends its ACK.
    caller.await_ok_without_ack(&out);
    demo.kill(1);
    caller.set_server(demo.sip(2));
    callee.set_server(demo.sip(2));
    let offered = caller.expect(&mut out, 200);
    assert_eq!(Call::rtp_address_of(&offered).ip(), demo.sip(2).ip());
    let ack = callee.await_ack(&inc);
    assert_eq!(Call::rtp_address_of(&ack).ip(), demo.sip(2).ip(), "the ACK answers the callee's offer");
    caller.accept_takeover_reinvite(&out);
    callee.accept_takeover_reinvite(&inc);
    assert_eq!(caller.bye(&mut out).status(), Some(200));
    assert!(callee.receives("BYE", SOON));
    assert_one_cdr(&demo);
}

#[test]
fn a_late_offer_call_keeps_its_negotiated_media_after_a_takeover() {
    let demo = Demo::start();
    let (mut caller, callee) = two_phones(&demo, (1, 1));
    caller.sends_offer = false;
    let ConnectedCall { mut caller, out, mut callee, mut inc, .. } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    demo.kill(1);
    for (phone, call) in [(&mut caller, &out), (&mut callee, &inc)] {
        phone.set_server(demo.sip(2));
        let reinvite = phone.accept_takeover_reinvite(call);
        assert_eq!(Call::rtp_address_of(&reinvite).ip(), demo.sip(2).ip());
    }
    assert_eq!(callee.bye(&mut inc).status(), Some(200));
    assert!(caller.receives("BYE", SOON));
    assert_one_cdr(&demo);
}

#[track_caller]
fn assert_audio_continues(phone: &Baresip) {
    eventually(SOON * 2, "audio continues", || {
        let before = phone.received_audio()?.seconds_of_audio();
        sleep(Duration::from_secs(1));
        (phone.received_audio()?.seconds_of_audio() > before + 0.5).then_some(())
    });
}

#[test]
fn a_tls_phone_connected_to_the_new_owner_gets_audio_again() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let secure = SocketAddrV4::new(*demo.sip(1).ip(), 5061);
    let caller = Baresip::start(&a, demo.host(), demo.sip(2), 500.0);
    let callee = Baresip::start_over("tls", &b, demo.host(), secure, 1300.0);
    demo.await_registrations(1, &a, 1);
    demo.await_registrations(1, &b, 1);
    caller.dial(&b);
    [&caller, &callee].into_iter().for_each(assert_audio_continues);
    demo.kill(2);
    // Wait until buffered audio has reached the recording files.
    sleep(Duration::from_secs(2));
    [&caller, &callee].into_iter().for_each(assert_audio_continues);
    assert_eq!(demo.items(1, "/v1/calls")[0]["node"], "n1");
}
