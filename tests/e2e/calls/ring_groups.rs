//! Ring groups with real calls: strategies, logins, overflow, the caller name prefix, and the loss of a node.

use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

const DID: &str = "+442075866677";
const MOBILE: &str = "+447700900123";

/// The group `front`, with the number 640 and a DID.
fn config(mut group: Value) -> Value {
    for (key, value) in [("name", "front"), ("caller_name_prefix", "Front: "), ("alert_info", "Bellcore-dr2")]
    {
        group.as_object_mut().expect("an object").insert(key.to_owned(), value.into());
    }
    let to = json!({"ring_group": "front"});
    let numbers =
        json!([{"number": "640", "to": to}, {"number": DID, "to": to, "caller_name_prefix": "Main: "}]);
    json!({"tenants": [{"name": "acme", "ring_groups": [group], "numbers": numbers}]})
}

/// Three extensions, with phones at the nodes 1 to 3.
fn office(demo: &Demo) -> ([Account; 3], [Phone; 3]) {
    let accounts = [(); 3].map(|()| demo.account());
    let [a, b, c] = &accounts;
    let phones = [(a, 1), (b, 2), (c, 3)].map(|(account, node)| Phone::registered(demo, account, node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    (accounts, phones)
}

#[track_caller]
fn assert_labelled(call: &Call, prefix: &str) {
    let from = call.invite.get("From").unwrap_or_default();
    assert!(from.starts_with(&format!("\"{prefix}")) && from.matches("Front: ").count() == 1, "{from}");
    assert_eq!(call.invite.get("Alert-Info"), Some("<http://127.0.0.1/Bellcore-dr2>;info=Bellcore-dr2"));
}

#[test]
fn a_delayed_mobile_confirms_and_only_phones_get_the_prefix_also_after_a_transfer() {
    let demo = Demo::start();
    let ([a, b, _], [mut ann, mut ben, _]) = office(&demo);
    let members = json!([{"to": a.number}, {"to": MOBILE, "delay": "1s", "confirm": true}]);
    let mut pstn = add_carrier(&demo, config(json!({"members": members})));
    let mut out = pstn.call_as("+441632960111", &format!("sip:{DID}@127.0.0.1"));
    let mut desk = ann.ring_incoming();
    assert_labelled(&desk, "Main: Front: +441632960111\"");
    let mobile = answer_next_call(&mut pstn);
    let sent = format!("{:?}", mobile.invite);
    assert!(sent.contains(MOBILE) && !sent.contains("Main: ") && !sent.contains("Bellcore"), "{sent}");

    // The mobile has not pressed 1, so the desk still gets the call.
    ann.answer(&mut desk, 200, "OK");
    pstn.expect(&mut out, 200);
    pstn.await_bye(&mobile);
    ann.await_ack(&desk);
    ann.refer(&mut desk, &format!("<sip:{}@{}>", b.number, b.domain));
    let mut transferred = ben.ring_incoming();
    assert_labelled(&transferred, "Main: Front: ");

    ben.answer(&mut transferred, 200, "OK");
    pstn.hang_up(&mut out);
    let attempt = eventually(SOON, "the mobile's attempt in the timeline", || {
        let call = demo.items(1, "/v1/tenants/acme/interactions").into_iter().next()?;
        let (_, text) =
            demo.get(1, &format!("/v1/tenants/acme/interactions/{}", call["id"].as_str()?)).ok()?;
        let detail: Value = serde_json::from_str(&text).ok()?;
        detail["timeline"]
            .as_array()?
            .iter()
            .find(|one| one["kind"] == "attempt" && one["to"] == MOBILE)
            .cloned()
    });
    assert_ne!(attempt["result"], "answered");
}

#[test]
fn a_group_rotates_skips_who_has_logged_out_and_overflows() {
    let demo = Demo::start();
    let ([a, b, c], [mut ann, mut ben, mut carla]) = office(&demo);
    let members = json!([{"to": b.number}, {"to": c.number}]);
    demo.apply(&config(
        json!({"strategy": "rotating", "members": members, "overflow": {"mailbox": b.number}}),
    ));
    for member in [&mut ben, &mut carla] {
        let mut out = ann.call("640");
        let inc = answer_next_call(member);
        ann.expect(&mut out, 200);
        ann.hang_up(&mut out);
        member.await_bye(&inc);
        demo.await_no_calls(&a);
    }

    ben.subscribe("*64", "dialog");
    ben.await_notify("<state>terminated</state>");
    let mut code = ben.call("*64");
    ben.expect(&mut code, 200);
    ben.await_notify("<state>confirmed</state>");
    ben.await_bye(&code);
    demo.await_applied();
    let explained =
        demo.json(1, &["explain", "call", "--tenant", "acme", "--from", &a.number, "--to", "640"]);
    assert!(explained.to_string().contains(&format!("logged out: {}", b.number)), "{explained}");

    let mut out = ann.call("640");
    let mut inc = carla.ring_incoming();
    carla.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    let missed = eventually(SOON, "the call in the history", || {
        demo.items(1, "/v1/tenants/acme/interactions?outcome=missed,voicemail").into_iter().next()
    });
    let path = format!("/v1/tenants/acme/interactions/{}", missed["id"].as_str().expect("an ID"));
    let (_, timeline) = demo.get(1, &path).expect("the node answers");
    for part in ["\"ring_group\"", "\"logged_out\"", "\"overflow\"", "\"mailbox\""] {
        assert!(timeline.contains(part), "{part} in {timeline}");
    }
}

#[test]
fn a_member_rings_again_with_the_prefix_after_the_calls_node_is_killed() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = office(&demo);
    demo.apply(&config(json!({"strategy": "in_turn", "members": [{"to": b.number}, {"to": c.number}]})));
    let mut out = ann.call(DID);
    let mut first = ben.ring_incoming();
    ben.answer(&mut first, 486, "Busy Here");
    let second = carla.ring_incoming();
    eventually(SOON, "the second turn is replicated", || {
        let calls = demo.items(2, "/v1/calls");
        calls.first()?["legs"].to_string().contains(&format!("\"{}\"", c.number)).then_some(())
    });
    demo.kill(1);
    ann.set_server(demo.sip(2));
    carla.await_cancel(&second);
    let mut again = carla.ring_incoming();
    assert_labelled(&again, "Main: Front: ");
    carla.answer(&mut again, 200, "OK");
    ann.expect(&mut out, 200);
}

#[test]
fn a_hundred_members_ring_at_once() {
    let demo = Demo::start();
    let caller = demo.account();
    let member =
        |n: u32| Account { number: n.to_string(), password: format!("plum-kettle-{n}"), ..caller.clone() };
    let accounts: Vec<Account> = (7_000..7_100).map(member).collect();
    let mut file =
        config(json!({"members": Vec::from_iter(accounts.iter().map(|one| json!({"to": one.number})))}));
    let extensions = accounts.iter().map(|one| json!({"number": one.number, "password": one.password}));
    file["tenants"][0]["extensions"] = extensions.collect();
    demo.apply(&file);
    let mut phones: Vec<Phone> = accounts.iter().map(|one| Phone::registered(&demo, one, 1)).collect();
    let mut ann = Phone::registered(&demo, &caller, 1);
    let mut out = ann.call("640");
    let mut calls: Vec<Call> = phones.iter_mut().map(Phone::ring_incoming).collect();
    phones[99].answer(&mut calls[99], 200, "OK");
    ann.expect(&mut out, 200);
    for (phone, call) in phones.iter_mut().zip(&calls).take(99) {
        phone.await_cancel(call);
    }
    ann.hang_up(&mut out);
    phones[99].await_bye(&calls[99]);
    assert_eq!(demo.cdr(&caller, "7099")["status"], "answered");
}

#[test]
fn the_timeout_ends_a_turn_and_the_overflow_queue_has_its_own_prefix() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = office(&demo);
    let (members, overflow) = (json!([{"to": b.number}]), json!({"queue": "help"}));
    let mut file =
        config(json!({"strategy": "in_turn", "members": members, "timeout": "2s", "overflow": overflow}));
    file["tenants"][0]["queues"] =
        json!([{"name": "help", "agents": [c.number], "caller_name_prefix": "Help: "}]);
    demo.apply(&file);
    let mut out = ann.call(DID);
    let first = ben.ring_incoming();
    ben.await_cancel(&first);
    ann.expect(&mut out, 200);
    let offer = carla.ring_incoming();
    assert!(
        offer.invite.get("From").is_some_and(|from| from.starts_with("\"Main: Help: ")),
        "{:?}",
        offer.invite
    );
}

#[test]
fn the_caller_is_not_rung_and_a_loop_through_a_menus_timeout_has_one_round() {
    let demo = Demo::start();
    let ([a, b, _], [mut ann, mut ben, _]) = office(&demo);
    let members = json!([{"to": a.number}, {"to": b.number}]);
    let mut file = config(json!({"members": members, "overflow": {"flow": "later"}}));
    let menu = json!({"prompt": "beep", "timeout": "1s", "tries": 1});
    file["tenants"][0]["flows"] = json!([{"name": "later", "start": "ask", "steps": {
        "ask": {"menu": menu, "then": {"1": "again", "timeout": "again"}},
        "again": {"dial": {"ring_group": "front"}},
    }}]);
    demo.apply(&file);
    let mut out = ann.call("640");
    // If the caller's own phone rang too, the group would not overflow yet.
    let mut first = ben.ring_incoming();
    ben.answer(&mut first, 486, "Busy Here");
    ann.expect(&mut out, 200);
    let mut second = ben.ring_incoming();
    ben.answer(&mut second, 486, "Busy Here");
    ann.await_bye(&out);
}
