//! Call pickup, call parking, and moving a call to another phone of the same extension.

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::talk::ConnectedCall;
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::time::Duration;

#[test]
fn directed_and_group_pickup_answer_a_ringing_call() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, c] = &accounts;
    let team: Vec<_> = [b, c].map(|one| serde_json::json!({"number": one.number, "group": "sales"})).to_vec();
    let body = serde_json::json!({"tenants": [{"name": "acme", "extensions": team}]});
    assert_eq!(demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers").0, 200);
    let [mut ann, mut ben, mut carla] =
        [1, 2, 3].map(|node| Phone::registered(&demo, &accounts[usize::from(node) - 1], node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    for code in [format!("**{}", b.number), "*8".to_owned()] {
        let mut out = ann.call(&b.number);
        let ring = ben.ring_incoming();
        // Pickup finds the call's owner through the Raft log.
        eventually(SOON, "the call is committed", || (!demo.items(3, "/v1/calls").is_empty()).then_some(()));
        let mut pickup_call = carla.call(&code);
        carla.expect(&mut pickup_call, 200);
        ann.expect(&mut out, 200);
        ben.await_cancel(&ring);
        ann.hang_up(&mut out);
        carla.await_bye(&pickup_call);
        demo.await_no_calls(a);
    }
    let mut not_found = carla.call("*8");
    carla.expect(&mut not_found, 404);
}

#[test]
fn a_parked_call_is_retrieved_from_another_phone() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, _] = &accounts;
    let [ann, ben, mut carla] =
        [1, 2, 3].map(|node| Phone::registered(&demo, &accounts[usize::from(node) - 1], node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    let ConnectedCall { mut caller, out, callee: mut ben, mut inc, .. } = ConnectedCall::between(ann, ben);
    ben.await_ack(&inc);
    ben.refer(&mut inc, &format!("<sip:*51@{}>", b.domain));
    ben.await_refer_notify("SIP/2.0 200 ");
    let bye = ben.await_request("BYE");
    ben.reply(&bye, 200, "OK");

    let parked = |node| {
        demo.items(node, "/v1/calls").iter().any(|call| {
            call["state"] == "answered" && call["legs"].as_array().is_some_and(|legs| legs.len() == 1)
        })
    };
    eventually(SOON, "the call is parked", || parked(3).then_some(()));
    let slots = || demo.items(3, "/v1/tenants/acme/parking");
    let slot = eventually(SOON, "the slot is listed", || slots().into_iter().next());
    let shown = ["slot", "number", "parked_by"].map(|field| slot.get(field).and_then(|value| value.as_str()));
    assert_eq!(shown, [Some("*51"), Some(a.number.as_str()), Some(b.number.as_str())], "{slot}");
    let found = demo.items(3, &format!("/v1/search?q={}", a.number));
    assert!(found.iter().any(|result| result.get("key") == slot.get("call")), "{found:?}");
    let mut retrieval = carla.call("*51");
    carla.expect(&mut retrieval, 200);
    carla.hang_up(&mut retrieval);
    caller.await_bye(&out);
    demo.await_no_calls(a);
    let mut not_found = carla.call("*51");
    carla.expect(&mut not_found, 404);
}

#[test]
fn a_call_moves_to_another_phone_of_the_same_extension() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (ann, desk) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { caller: mut ann, out, callee: mut desk, inc, answer } =
        ConnectedCall::between(ann, desk);
    let mut mobile = Phone::registered(&demo, &b, 3);
    let is_answered = || demo.items(3, "/v1/calls").iter().any(|call| call["state"] == "answered");
    eventually(SOON, "the answer is replicated", || is_answered().then_some(()));

    let [of_ann, of_desk] = [(&ann, &answer), (&desk, &inc.invite)]
        .map(|(phone, sdp_message)| RtpEndpoint::new(phone.rtp_address(), Call::rtp_address_of(sdp_message)));
    let (silence, mut moved) = std::thread::scope(|scope| {
        let heard = scope.spawn(|| of_ann.longest_gap(Duration::from_secs(4)));
        scope.spawn(|| of_desk.send_for(Duration::from_secs(3)));
        std::thread::sleep(Duration::from_millis(500));
        let mut moved = mobile.call("*40");
        let answer = mobile.expect(&mut moved, 200);
        RtpEndpoint::new(mobile.rtp_address(), Call::rtp_address_of(&answer))
            .send_for(Duration::from_secs(2));
        (heard.join().expect("a listener"), moved)
    });
    println!("{silence:?} of silence");
    assert!(!silence.is_zero() && silence < timing::limit(Duration::from_millis(1_500)), "{silence:?}");
    desk.await_bye(&inc);

    // The caller can move the call too.
    let mut other = Phone::registered(&demo, &a, 2);
    let mut there = other.call("*40");
    other.expect(&mut there, 200);
    ann.await_bye(&out);
    mobile.hang_up(&mut moved);
    other.await_bye(&there);
    demo.await_no_calls(&a);
    assert_eq!(demo.cdr(&a, &b.number)["status"], "answered");
    let mut nothing = mobile.call("*40");
    mobile.expect(&mut nothing, 404);
}
