//! Night modes, holiday lists and routing by caller with real calls, also after the loss of a node.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

const DID: &str = "+442075866677";
const LIT: &str = "<state>confirmed</state>";
const DARK: &str = "<state>terminated</state>";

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

/// A call flow at the DID, the night mode `main`, and the holiday list `always`, which has every day.
fn config(start: &str, steps: Value) -> Value {
    let days = json!([{"date": "01-01", "until": "06-30"}, {"date": "07-01", "until": "12-31"}]);
    json!({"tenants": [{
        "name": "acme",
        "night_modes": [{"name": "main", "code": "*281"}],
        "holiday_lists": [{"name": "always", "days": days}],
        "flows": [{"name": "main", "start": start, "steps": steps}],
        "numbers": [{"number": DID, "to": {"flow": "main"}}],
    }]})
}

fn dial(account: &Account) -> Value {
    json!({"dial": {"to": [account.number]}})
}

#[track_caller]
fn switch(demo: &Demo, node: u8, state: Value) {
    let path = "/v1/tenants/acme/night-modes/main/state";
    let (status, body) = demo.request(node, "PUT", path, &state.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{body}");
    demo.await_applied();
}

#[test]
fn a_night_mode_and_its_blf_key_follow_the_code_and_the_end_after_a_node_is_killed() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = office(&demo);
    let night = json!({"night_mode": {"name": "main"}, "then": {"inactive": "desk", "active": "duty"}});
    demo.apply(&config("night", json!({"night": night, "desk": dial(&b), "duty": dial(&c)})));
    ann.subscribe("*281", "dialog");
    ann.await_notify(DARK);

    let mut code = ben.call("*281");
    ben.expect(&mut code, 200);
    assert!(ann.await_notify(LIT).body.contains("sip:*281@"));
    ben.await_bye(&code);
    demo.kill(1);
    ann.set_server(demo.sip(2));
    // The successor repeats the state.
    ann.await_notify(LIT);
    let mut out = ben.call(DID);
    let duty = answer_next_call(&mut carla);
    ben.expect(&mut out, 200);
    ben.hang_up(&mut out);
    carla.await_bye(&duty);

    let until = Timestamp::now() + SignedDuration::from_secs(5);
    switch(&demo, 2, json!({"active": true, "until": until.to_string()}));
    ann.await_notify(DARK);
    demo.await_applied();
    let mut out = carla.call(DID);
    answer_next_call(&mut ben);
    carla.expect(&mut out, 200);
}

#[test]
fn a_waiting_caller_meets_the_night_mode_that_was_switched_on_before_the_calls_node_is_killed() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = office(&demo);
    let desk = json!({"dial": {"to": [b.number]}, "then": {"no_answer": "night"}});
    let night = json!({"night_mode": {"name": "main"}, "then": {"active": "duty"}});
    demo.apply(&config("desk", json!({"desk": desk, "night": night, "duty": dial(&c)})));
    let mut out = ann.call(DID);
    let first = ben.ring_incoming();
    eventually(SOON, "the ringing leg is replicated", || {
        let calls = demo.items(2, "/v1/calls");
        calls.first()?["legs"].to_string().contains(&format!("\"{}\"", b.number)).then_some(())
    });
    switch(&demo, 2, json!({"active": true}));
    demo.kill(1);
    ann.set_server(demo.sip(2));
    ben.await_cancel(&first);
    let mut again = ben.ring_incoming();
    ben.answer(&mut again, 486, "Busy Here");
    answer_next_call(&mut carla);
    ann.expect(&mut out, 200);
}

#[test]
fn a_known_caller_gets_through_on_a_holiday_and_the_history_says_why() {
    let demo = Demo::start();
    let ([a, b, c], [_, mut ben, mut carla]) = office(&demo);
    let hours = json!({"open": ["Mon-Sun 00:00-24:00"], "holiday_lists": ["always"]});
    let steps = json!({
        "who": {"caller": {"groups": {"vip": ["+44163296011*"]}}, "then": {"vip": "desk", "other": "night"}},
        "night": {"night_mode": {"name": "main"}, "then": {"inactive": "hours"}},
        "hours": {"schedule": hours, "then": {"holiday": "duty"}},
        "desk": dial(&b),
        "duty": dial(&c),
    });
    let mut pstn = add_carrier(&demo, config("who", steps));
    demo.await_applied();
    for (caller, phone) in [("+441632960111", &mut ben), ("+441632960222", &mut carla)] {
        let mut out = pstn.call_as(caller, &format!("sip:{DID}@127.0.0.1"));
        let answered = answer_next_call(phone);
        pstn.expect(&mut out, 200);
        pstn.hang_up(&mut out);
        phone.await_bye(&answered);
    }
    let call = eventually(SOON, "the second call in the history", || {
        let calls = demo.items(1, "/v1/tenants/acme/interactions");
        calls.into_iter().find(|call| call.to_string().contains("+441632960222"))
    });
    let path = format!("/v1/tenants/acme/interactions/{}", call["id"].as_str().expect("an ID"));
    let detail: Value = serde_json::from_str(&demo.get(1, &path).expect("the node answers").1).expect("JSON");
    let entries = detail["timeline"].as_array().expect("a timeline").iter();
    let is_routing =
        |one: &&Value| ["caller", "night_mode", "schedule"].iter().any(|kind| one["kind"] == *kind);
    let decisions: Vec<Value> =
        entries.filter(is_routing).map(|one| json!([one["kind"], one["result"]])).collect();
    let expected = json!([["caller", "other"], ["night_mode", "inactive"], ["schedule", "holiday"]]);
    assert_eq!(json!(decisions), expected, "{detail}");

    let explained = demo.json(1, &["explain", "call", "--tenant", "acme", "--from", &a.number, "--to", DID]);
    for line in
        ["who: the caller matches no pattern", "night: the night mode is off", "hours: ends with holiday"]
    {
        assert!(explained.to_string().contains(line), "{line} in {explained}");
    }
}
