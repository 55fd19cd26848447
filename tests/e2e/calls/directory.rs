//! Dial-by-name and direct dialling with real calls, and a ring group's music.

use serde_json::json;

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

const DID: &str = "+442075866688";

/// A caller at node 1, and Zoë Quist at node 2. The menu at 650 has the directory on 9.
fn office(demo: &Demo) -> (Phone, Account, Phone) {
    let (caller, zoe) = (demo.account(), demo.account());
    let menu = json!({"menu": {"prompt": "welcome", "direct_dial": true}, "then": {"9": "names"}});
    let flow =
        json!({"name": "attendant", "start": "menu", "steps": {"menu": menu, "names": {"directory": {}}}});
    let group = json!({"name": "front", "members": [{"to": zoe.number}], "music": "hold-music"});
    let to = json!({"flow": "attendant"});
    let numbers = json!([{"number": "650", "to": to}, {"number": DID, "to": to},
        {"number": "651", "to": {"ring_group": "front"}}]);
    demo.apply(
        &json!({"tenants": [{"name": "acme", "flows": [flow], "ring_groups": [group], "numbers": numbers,
        "extensions": [{"number": zoe.number, "name": "Zoë Quist"}]}]}),
    );
    let phones = (Phone::registered(demo, &caller, 1), Phone::registered(demo, &zoe, 2));
    (1..=3).for_each(|node| demo.await_registrations(node, &zoe, 1));
    demo.await_applied();
    (phones.0, zoe, phones.1)
}

fn press(phone: &mut Phone, call: &mut Call, keys: &str) {
    keys.chars().for_each(|key| phone.send_dtmf(call, key));
}

#[test]
fn a_caller_reaches_a_person_by_name_or_number_and_never_the_pstn() {
    let demo = Demo::start();
    let (mut ann, account, mut zoe) = office(&demo);
    let mut pstn = add_carrier(&demo, json!({"tenants": [{"name": "acme"}]}));
    let mut out = pstn.call_as("+441632960111", &format!("sip:{DID}@127.0.0.1"));
    pstn.expect(&mut out, 200);
    press(&mut pstn, &mut out, &format!("00447700900123#{}#", account.number));
    let mut inc = answer_next_call(&mut zoe);
    zoe.hang_up(&mut inc);
    pstn.await_bye(&out);

    for (dialled, keys) in [("*411", "963#1"), ("650", "9784#1")] {
        let mut out = ann.call(dialled);
        ann.expect(&mut out, 200);
        press(&mut ann, &mut out, keys);
        let mut busy = zoe.ring_incoming();
        zoe.answer(&mut busy, 486, "Busy Here");
        ann.hang_up(&mut out);
    }

    let calls = eventually(SOON, "all calls in the history", || {
        Some(demo.items(1, "/v1/tenants/acme/interactions")).filter(|calls| calls.len() == 3)
    });
    let timeline = |call: &serde_json::Value| {
        let path = format!("/v1/tenants/acme/interactions/{}", call["id"].as_str().expect("an ID"));
        demo.get(1, &path).expect("the node answers").1
    };
    let timelines: String = calls.iter().map(timeline).collect();
    assert!(timelines.contains("\"direct_dial\"") && timelines.contains("\"directory\""), "{timelines}");
    assert!(!timelines.contains("7700900123"), "{timelines}");
}

#[test]
fn a_group_with_music_answers_its_caller_and_then_rings() {
    let demo = Demo::start();
    let (mut ann, _, mut zoe) = office(&demo);
    let mut out = ann.call("651");
    ann.expect(&mut out, 200);
    let mut inc = answer_next_call(&mut zoe);
    zoe.hang_up(&mut inc);
    ann.await_bye(&out);
}
