//! Blind and attended transfers by REFER and by DTMF.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::{self, RtpEndpoint};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;
use tandem_test_phones::message::tag_of;

/// The caller, callee and status of each CDR, sorted.
fn observed(demo: &Demo, count: usize) -> Vec<String> {
    let summary = |cdr: &serde_json::Value| format!("{} {} {}", cdr["from"], cdr["to"], cdr["status"]);
    let mut observed: Vec<String> = eventually(SOON, "the CDRs", || {
        let cdrs = demo.items(1, "/v1/cdrs");
        (cdrs.len() == count).then(|| cdrs.iter().map(summary).collect())
    });
    observed.sort();
    observed.into_iter().map(|line| line.replace('"', "")).collect()
}

fn three_phones(demo: &Demo) -> ([Account; 3], [Phone; 3]) {
    let accounts = [demo.account(), demo.account(), demo.account()];
    let phones = [1, 2, 3].map(|node| Phone::registered(demo, &accounts[usize::from(node) - 1], node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    (accounts, phones)
}

#[test]
fn a_callee_makes_a_blind_transfer_with_refer() {
    let demo = Demo::start();
    let ([a, b, c], [ann, ben, mut carla]) = three_phones(&demo);
    let ConnectedCall { mut caller, mut out, callee: mut ben, mut inc, .. } =
        ConnectedCall::between(ann, ben);
    ben.await_ack(&inc);
    ben.refer(&mut inc, &format!("<sip:{}@{}>", c.number, c.domain));
    let mut ring = carla.ring_incoming();
    assert!(ring.invite.get("From").is_some_and(|from| from.contains(&format!("sip:{}@", a.number))));
    carla.answer(&mut ring, 200, "OK");
    ben.await_refer_notify("SIP/2.0 200 ");
    // The two BYEs cross, as they do with real phones. The other parties are not affected.
    assert_eq!(ben.bye(&mut inc).status(), Some(200));
    let bye = ben.await_request("BYE");
    ben.reply(&bye, 200, "OK");
    assert!(!caller.receives("BYE", Duration::from_millis(300)));
    caller.hang_up(&mut out);
    carla.await_bye(&ring);
    let line = |to: &Account| format!("{} {} answered", a.number, to.number);
    assert_eq!(observed(&demo, 2), [line(&b), line(&c)]);
}

/// Ann calls Ben, who consults Carla and transfers Ann to her. Returns Ann's call and Carla's consultation call, each
/// with its RTP destination.
fn attended_transfer([ann, ben, carla]: [&mut Phone; 3]) -> [(Call, SocketAddrV4); 2] {
    let mut out = ann.call(&ben.account.number);
    let mut inc = ben.incoming();
    ben.answer(&mut inc, 200, "OK");
    let answer = ann.expect(&mut out, 200);
    ben.await_ack(&inc);
    let mut consultation = ben.call(&carla.account.number);
    let mut consulted = carla.incoming();
    carla.answer(&mut consulted, 200, "OK");
    ben.expect(&mut consultation, 200);
    carla.await_ack(&consulted);
    let theirs = tag_of(&consultation.leg.remote).expect("the switch's tag");
    let tags = format!("to-tag%3D{theirs}%3Bfrom-tag%3D{}", consultation.leg.tag());
    let (to, call_id) = (&carla.account, consultation.leg.call_id.replace('@', "%40"));
    ben.refer(&mut inc, &format!("<sip:{}@{}?Replaces={call_id}%3B{tags}>", to.number, to.domain));
    let there = Call::rtp_address_of(&consulted.invite);
    [(out, Call::rtp_address_of(&answer)), (consulted, there)]
}

#[test]
fn an_attended_transfer_replaces_the_consultation_call() {
    let demo = Demo::start();
    let ([a, b, c], [mut ann, mut ben, mut carla]) = three_phones(&demo);
    let [(mut out, _), (mut consulted, _)] = attended_transfer([&mut ann, &mut ben, &mut carla]);
    let mut replacement = carla.incoming();
    let replaces = replacement.invite.get("Replaces").expect("a Replaces header").to_owned();
    assert!(
        replaces.starts_with(&consulted.leg.call_id) && replaces.contains(consulted.leg.tag()),
        "{replaces}"
    );
    assert_eq!(replacement.invite.get("Require"), Some("replaces"));
    carla.answer(&mut replacement, 200, "OK");
    let answer = carla.bye(&mut consulted);
    assert_eq!(answer.status(), Some(200));
    ben.await_refer_notify("SIP/2.0 200 ");
    for _ in 0..2 {
        let bye = ben.await_request("BYE");
        ben.reply(&bye, 200, "OK");
    }
    ann.hang_up(&mut out);
    carla.await_bye(&replacement);
    let line = |from: &Account, to: &Account| format!("{} {} answered", from.number, to.number);
    assert_eq!(observed(&demo, 3), [line(&a, &b), line(&a, &c), line(&b, &c)]);
}

#[test]
fn an_attended_transfer_to_the_pstn_survives_a_takeover() {
    let demo = Demo::start();
    let carrier = SocketAddrV4::new(Ipv4Addr::new(127, 0, 97, 91), 5060);
    let config = serde_json::json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "dial_rules": {"country": "44", "international": "00", "national": "0"},
                     "numbers": [{"number": "+442075866660", "to": {"extension": "101"}}]}],
    });
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let accounts = [demo.account(), demo.account()];
    let [mut ann, mut ben] = [0, 1].map(|at: usize| Phone::registered(&demo, &accounts[at], 1));
    (1..=3).for_each(|node| demo.await_registrations(node, &accounts[1], 1));
    let mobile = Account { number: "+49301234567".to_owned(), ..accounts[0].clone() };
    let mut mobile = Phone::at(&mobile, carrier, demo.sip(1));

    let [(mut out, here), (consulted, there)] = attended_transfer([&mut ann, &mut ben, &mut mobile]);
    let talk = |phones: [&Phone; 2], [here, there]: [SocketAddrV4; 2]| {
        let ends = [
            RtpEndpoint::new(phones[0].rtp_address(), here),
            RtpEndpoint::new(phones[1].rtp_address(), there),
        ];
        let heard = rtp::exchange_rtp(&[ends], 0, Duration::from_secs(1));
        // The first packets may arrive before the other end is latched.
        assert!(heard[0].lost <= 5, "{heard:?}");
    };
    ben.await_refer_notify("SIP/2.0 200 ");
    for _ in 0..2 {
        let bye = ben.await_request("BYE");
        ben.reply(&bye, 200, "OK");
    }
    assert!(!mobile.receives("INVITE", Duration::from_millis(300)), "the carrier gets no re-INVITE");
    talk([&ann, &mobile], [here, there]);
    // This node owns both calls.
    demo.kill(1);
    ann.set_server(demo.sip(2));
    mobile.set_server(demo.sip(2));
    let reinvites = [ann.accept_takeover_reinvite(&out), mobile.accept_takeover_reinvite(&consulted)];
    talk([&ann, &mobile], reinvites.each_ref().map(Call::rtp_address_of));
    ann.hang_up(&mut out);
    assert!(mobile.receives("BYE", SOON));
}

#[test]
fn a_phone_without_refer_transfers_by_dtmf() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, c] = &accounts;
    let tones = [500.0, 900.0, 1300.0];
    let [ann, ben, _carla] =
        [0, 1, 2].map(|at| Baresip::start(&accounts[at], demo.host(), demo.sip(1), tones[at]));
    accounts.iter().for_each(|account| demo.await_registrations(1, account, 1));
    ann.dial(b);
    let hears = |phone: &Baresip, tone: f64| {
        eventually(Duration::from_secs(15), "audio", || {
            phone.received_audio().filter(|heard| heard.last_second().energy_share(tone) > 0.8)
        });
    };
    hears(&ben, tones[0]);
    hears(&ann, tones[1]);
    for key in format!("*2{}#", c.number).chars() {
        ben.command("sndcode", &key.to_string());
        std::thread::sleep(Duration::from_millis(400));
    }
    hears(&ann, tones[2]);
    ann.hang_up();
    demo.await_no_calls(a);
    let line = |to: &Account| format!("{} {} answered", a.number, to.number);
    assert_eq!(observed(&demo, 2), [line(b), line(c)]);
}
