//! Call pickup, call parking, and moving a call to another phone of the same extension.

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::rtp::End;
use crate::support::talk::Talk;
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::time::Duration;

#[test]
fn a_call_that_rings_at_a_colleagues_is_taken_by_a_code() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, c] = &accounts;
    let team: Vec<_> = [b, c].map(|one| serde_json::json!({"number": one.number, "group": "sales"})).to_vec();
    let body = serde_json::json!({"tenants": [{"name": "acme", "extensions": team}]});
    assert_eq!(demo.ask(1, "POST", "/v1/config", &body.to_string()).expect("the node answers").0, 200);
    let [mut ann, mut ben, mut carla] =
        [1, 2, 3].map(|node| Phone::registered(&demo, &accounts[usize::from(node) - 1], node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    for code in [format!("**{}", b.number), "*8".to_owned()] {
        let mut out = ann.call(&b.number);
        let ring = ben.rings();
        // Pickup finds the call's owner through the Raft log.
        eventually(SOON, "the call is committed", || (!demo.items(3, "/v1/calls").is_empty()).then_some(()));
        let mut takes = carla.call(&code);
        carla.expect(&mut takes, 200);
        ann.expect(&mut out, 200);
        ben.cancelled(&ring);
        ann.hang_up(&mut out);
        carla.ended(&takes);
        demo.await_no_calls(a);
    }
    let mut nobody = carla.call("*8");
    carla.expect(&mut nobody, 404);
}

#[test]
fn a_parked_caller_is_fetched_from_another_phone() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, _] = &accounts;
    let [ann, ben, mut carla] =
        [1, 2, 3].map(|node| Phone::registered(&demo, &accounts[usize::from(node) - 1], node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    let Talk { mut caller, out, callee: mut ben, mut inc, .. } = Talk::between(ann, ben);
    ben.acknowledged(&inc);
    ben.refer(&mut inc, &format!("<sip:*51@{}>", b.domain));
    ben.is_notified("SIP/2.0 200 ");
    let bye = ben.request("BYE");
    ben.reply(&bye, 200, "OK");

    let parked = |node| {
        demo.items(node, "/v1/calls").iter().any(|call| {
            call["state"] == "answered" && call["legs"].as_array().is_some_and(|legs| legs.len() == 1)
        })
    };
    eventually(SOON, "the call is parked", || parked(3).then_some(()));
    let mut fetches = carla.call("*51");
    carla.expect(&mut fetches, 200);
    carla.hang_up(&mut fetches);
    caller.ended(&out);
    demo.await_no_calls(a);
    let mut nobody = carla.call("*51");
    carla.expect(&mut nobody, 404);
}

#[test]
fn a_call_goes_on_at_another_phone_of_the_same_person() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (ann, desk) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let Talk { caller: mut ann, out, callee: mut desk, inc, answer } = Talk::between(ann, desk);
    let mut mobile = Phone::registered(&demo, &b, 3);
    let talks = || demo.items(3, "/v1/calls").iter().any(|call| call["state"] == "answered");
    eventually(SOON, "the answer is replicated", || talks().then_some(()));

    let [of_ann, of_desk] = [(&ann, &answer), (&desk, &inc.invite)]
        .map(|(phone, said)| End::new(phone.audio(), Call::audio_of(said)));
    let (silence, mut moved) = std::thread::scope(|scope| {
        let heard = scope.spawn(|| of_ann.longest_silence(Duration::from_secs(4)));
        scope.spawn(|| of_desk.speak(Duration::from_secs(3)));
        std::thread::sleep(Duration::from_millis(500));
        let mut moved = mobile.call("*40");
        let answer = mobile.expect(&mut moved, 200);
        End::new(mobile.audio(), Call::audio_of(&answer)).speak(Duration::from_secs(2));
        (heard.join().expect("a listener"), moved)
    });
    println!("{silence:?} of silence");
    assert!(!silence.is_zero() && silence < timing::limit(Duration::from_millis(1_500)), "{silence:?}");
    desk.ended(&inc);

    // The caller can move the call too.
    let mut other = Phone::registered(&demo, &a, 2);
    let mut there = other.call("*40");
    other.expect(&mut there, 200);
    ann.ended(&out);
    mobile.hang_up(&mut moved);
    other.ended(&there);
    demo.await_no_calls(&a);
    assert_eq!(demo.cdr(&a, &b.number)["status"], "answered");
    let mut nothing = mobile.call("*40");
    mobile.expect(&mut nothing, 404);
}
