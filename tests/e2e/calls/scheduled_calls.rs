//! Calls that Tandem originates (click-to-call, wake-up calls, paging), and hot desking, calendars and dialling PINs.

use crate::support::baresip::Baresip;
use crate::support::calendars::Radicale;
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::{eventually, tone};
use serde_json::{Value, json};
use std::time::Duration;

fn schedule(demo: &Demo, node: u8, id: &str, body: &Value) {
    let path = format!("/v1/tenants/acme/appointments/{id}");
    let (status, response) = demo.request(node, "PUT", &path, &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
}

fn await_none_scheduled(demo: &Demo, node: u8) {
    eventually(Duration::from_secs(10), "no scheduled call is left", || {
        demo.items(node, "/v1/tenants/acme/appointments").is_empty().then_some(())
    });
}

#[test]
fn click_to_call_rings_the_user_and_then_the_destination() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let [mut ann, mut ben] =
        [(&a, 1), (&b, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3)
        .for_each(|node| [&a, &b].into_iter().for_each(|account| demo.await_registrations(node, account, 1)));
    schedule(&demo, 2, "crm-1", &json!({"calls": a.number, "to": {"number": b.number}}));
    let mut called = ann.ring_incoming();
    ann.answer(&mut called, 200, "OK");
    let mut inc = ben.ring_incoming();
    assert!(inc.invite.get("From").is_some_and(|from| from.contains(&a.number)), "the caller ID is Ann's");
    ben.answer(&mut inc, 200, "OK");
    eventually(Duration::from_secs(10), "both legs are connected", || {
        let calls = demo.items(3, "/v1/calls");
        calls.iter().any(|call| call["legs"].as_array().is_some_and(|legs| legs.len() == 2)).then_some(())
    });
    ben.hang_up(&mut inc);
    ann.await_bye(&called);
    await_none_scheduled(&demo, 2);
    assert_eq!(demo.cdr(&a, &b.number)["status"], "answered");

    // A click-to-call that the first party rejects is not retried.
    schedule(&demo, 1, "crm-2", &json!({"calls": a.number, "to": {"number": b.number}}));
    let mut called = ann.ring_incoming();
    ann.answer(&mut called, 486, "Busy Here");
    await_none_scheduled(&demo, 2);
}

#[test]
fn a_ringing_scheduled_call_is_idempotent_cancellable_and_survives_its_node() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let [mut ann, mut ben] =
        [(&a, 3), (&b, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3)
        .for_each(|node| [&a, &b].into_iter().for_each(|account| demo.await_registrations(node, account, 1)));
    let to_ben = json!({"calls": a.number, "to": {"number": b.number}});
    schedule(&demo, 3, "crm-1", &to_ben);
    let called = ann.ring_incoming();
    schedule(&demo, 3, "crm-1", &to_ben);
    assert!(ann.incoming_within(Duration::from_secs(2)).is_none(), "a repeated PUT makes no second call");
    let (status, _) =
        demo.request(3, "DELETE", "/v1/tenants/acme/appointments/crm-1", "").expect("an answer");
    assert_eq!(status, 204);
    ann.await_cancel(&called);
    demo.await_no_calls(&a);

    schedule(&demo, 3, "crm-2", &to_ben);
    let called = ann.ring_incoming();
    let owner = eventually(Duration::from_secs(10), "the call's node", || {
        let calls = demo.items(3, "/v1/calls");
        calls.first()?["node"].as_str()?.trim_start_matches('n').parse::<u8>().ok()
    });
    demo.kill(owner);
    let left = owner % 3 + 1;
    [&mut ann, &mut ben].into_iter().for_each(|phone| phone.set_server(demo.sip(left)));
    ann.await_cancel(&called);
    let mut called = ann.ring_incoming();
    ann.answer(&mut called, 200, "OK");
    let mut inc = ben.ring_incoming();
    ben.answer(&mut inc, 200, "OK");
    ben.hang_up(&mut inc);
    ann.await_bye(&called);
    await_none_scheduled(&demo, left);
}

#[test]
fn a_wake_up_call_is_placed_although_its_assigned_node_dies() {
    let demo = Demo::start();
    let a = demo.account();
    let local = (demo.host(), 5080).into();
    let ann = Baresip::start_at(local, "udp", &a, demo.sip(3).into(), 500.0);
    demo.await_registrations(1, &a, 1);
    // A wake-up call ignores do not disturb.
    let own =
        json!({"tenants": [{"name": "acme", "extensions": [{"number": a.number, "do_not_disturb": true}]}]});
    assert_eq!(demo.request(1, "POST", "/v1/config", &own.to_string()).expect("the node answers").0, 200);
    // When no node has calls, the first node is chosen to originate.
    schedule(&demo, 1, "early", &json!({"calls": a.number}));
    demo.kill(1);
    eventually(Duration::from_secs(40), "the wake-up prompt", || {
        ann.received_audio().filter(|heard| heard.similarity_to(&tone::prompt("wake-up")) > 0.9)
    });
    eventually(Duration::from_secs(20), "no scheduled call is left", || {
        demo.items(2, "/v1/tenants/acme/appointments").is_empty().then_some(())
    });
}

#[test]
fn paged_phones_auto_answer_muted_until_the_speaker_hangs_up() {
    let demo = Demo::start();
    let accounts = [(); 3].map(|()| demo.account());
    let [a, b, c] = &accounts;
    let [mut ann, mut ben, mut carla] =
        [(a, 1), (b, 2), (c, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3).for_each(|node| accounts.iter().for_each(|account| demo.await_registrations(node, account, 1)));
    let conference = json!({"name": "hall", "pages": true,
        "calls": accounts.iter().map(|one| &one.number).collect::<Vec<_>>()});
    let body = json!({"tenants": [{"name": "acme", "rooms": [conference],
        "numbers": [{"number": "802", "to": {"room": "hall"}}]}]});
    assert_eq!(demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers").0, 200);
    let mut page = ann.call("802");
    ann.expect(&mut page, 200);
    let listeners = [&mut ben, &mut carla].map(|phone| {
        let mut ring = phone.ring_incoming();
        assert!(ring.invite.get("Call-Info").is_some_and(|info| info.contains("answer-after=0")));
        phone.answer(&mut ring, 200, "OK");
        ring
    });
    eventually(Duration::from_secs(10), "both listeners are present and muted", || {
        let shown = demo.get(2, "/v1/tenants/acme/rooms/hall").expect("the node answers").1;
        let shown: Value = serde_json::from_str(&shown).expect("JSON");
        let muted: Vec<bool> =
            shown["present"].as_array()?.iter().filter_map(|one| one["muted"].as_bool()).collect();
        (muted == [false, true, true]).then_some(())
    });
    ann.hang_up(&mut page);
    ben.await_bye(&listeners[0]);
    carla.await_bye(&listeners[1]);
}

/// Sends these digits until `is_done` holds, because the first DTMF digits may be missed.
fn send_dtmf_until(phone: &Baresip, keys: &str, is_done: impl Fn() -> bool) {
    eventually(Duration::from_secs(40), "the DTMF digits are received", || {
        keys.chars().for_each(|key| phone.command("sndcode", &key.to_string()));
        std::thread::sleep(Duration::from_secs(2));
        is_done().then_some(())
    });
}

#[test]
fn a_hot_desking_user_makes_and_receives_calls_at_another_phone() {
    let demo = Demo::start();
    let accounts = [(); 3].map(|()| demo.account());
    let [a, desk, c] = &accounts;
    let at = Baresip::start_at((demo.host(), 5080).into(), "udp", desk, demo.sip(1).into(), 500.0);
    let mut carla = Phone::registered(&demo, c, 2);
    (1..=3).for_each(|node| {
        [desk, c].into_iter().for_each(|account| demo.await_registrations(node, account, 1))
    });
    let own = json!({"tenants": [{"name": "acme", "extensions": [{"number": a.number, "pin": "4711"}]}]});
    assert_eq!(demo.request(1, "POST", "/v1/config", &own.to_string()).expect("the node answers").0, 200);
    let mut out = carla.call(&a.number);
    carla.expect(&mut out, 480);

    let guest = || -> Value {
        let path = format!("/v1/tenants/acme/extensions/{}?consistent=true", desk.number);
        let shown: Value =
            serde_json::from_str(&demo.get(2, &path).expect("the node answers").1).expect("JSON");
        shown["guest"].clone()
    };
    let dial = |to: &str| at.command("dial", &format!("sip:{to}@{}", desk.domain));
    dial(&format!("*0{}", a.number));
    send_dtmf_until(&at, "*4711#", || guest() == json!(a.number));
    demo.await_no_calls(desk);
    // The desk phone auto-answers.
    let mut out = carla.call(&a.number);
    carla.expect(&mut out, 200);
    carla.hang_up(&mut out);
    demo.await_no_calls(c);
    dial(&c.number);
    let mut inc = carla.ring_incoming();
    assert!(inc.invite.get("From").is_some_and(|from| from.contains(&a.number)), "the guest's caller ID");
    carla.answer(&mut inc, 486, "Busy Here");
    // baresip may ignore a dial command while its last call is ending.
    eventually(Duration::from_secs(30), "the guest is logged out", || {
        dial("*0");
        std::thread::sleep(Duration::from_secs(2));
        guest().is_null().then_some(())
    });
}

#[test]
fn a_user_in_a_calendar_meeting_is_busy_except_for_listed_callers() {
    let demo = Demo::start();
    let accounts: [Account; 3] = [(); 3].map(|()| demo.account());
    let [a, b, c] = &accounts;
    let [mut ann, mut ben, mut carla] =
        [(a, 1), (b, 2), (c, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3).for_each(|node| accounts.iter().for_each(|account| demo.await_registrations(node, account, 1)));
    let server = Radicale::start(demo.host());
    server.add_daily_meeting(60, 5);
    let calendar = json!({"url": server.url(), "except": [c.number],
        "auth": {"username": "ann", "password": "secret"}});
    let body = json!({"inner_networks": [{"network": "127.0.0.0/8"}],
        "tenants": [{"name": "acme", "extensions": [{"number": a.number, "calendar": calendar}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    eventually(Duration::from_secs(30), "the calendar marks the user busy", || {
        let path = format!("/v1/tenants/acme/extensions/{}", a.number);
        let shown: Value = serde_json::from_str(&demo.get(2, &path).ok()?.1).ok()?;
        shown["busy_until"].is_string().then_some(())
    });
    let mut out = ben.call(&a.number);
    ben.expect(&mut out, 486);
    let mut out = carla.call(&a.number);
    let mut ring = ann.ring_incoming();
    ann.answer(&mut ring, 486, "Busy Here");
    carla.expect(&mut out, 486);

    let path = format!("/v1/tenants/acme/reach/{}", a.number);
    let wrong = json!({"calendar": {"url": server.url(), "auth": {"username": "ann", "password": "wrong"}}});
    assert_eq!(demo.request(1, "PUT", &path, &wrong.to_string()).expect("the node answers").0, 200);
    let why = eventually(Duration::from_secs(30), "the user sees why the calendar cannot be read", || {
        let shown: Value = serde_json::from_str(&demo.get(2, &path).ok()?.1).ok()?;
        shown["calendar_error"].as_str().map(str::to_owned)
    });
    assert!(why.contains("check the user name and password"), "{why}");
    let (_, findings) = demo.get(2, "/v1/cluster/checkup").expect("the node answers");
    assert!(findings.contains(&format!("acme/{} ({why})", a.number)), "{findings}");
}

#[test]
fn an_outbound_call_needs_the_pin_and_repeated_failures_lock_it() {
    let demo = Demo::start();
    let hall = demo.account();
    let carrier = std::net::SocketAddrV4::new(demo.host(), 5060);
    let config = json!({
        "trunks": [{"name": "carrier", "proxy": format!("sip:{carrier}"), "prefixes": ["+"]}],
        "tenants": [{"name": "acme", "numbers": [{"number": "+442075866660", "to": {"extension": hall.number}}],
                     "extensions": [{"number": hall.number, "pin": "4711", "asks_pin": true}]}],
    });
    assert_eq!(demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers").0, 200);
    let shown =
        demo.get(1, &format!("/v1/tenants/acme/extensions/{}", hall.number)).expect("the node answers").1;
    assert!(!shown.contains("4711"), "{shown}");

    let args = ["explain", "call", "--tenant", "acme", "--from", &hall.number, "--to", "+4930123456"];
    let (code, why, errors) = demo.cli(1, &args);
    assert!(code == 0 && why.contains("requires its PIN"), "{why}{errors}");

    let mut pstn = Phone::at(&demo.account(), carrier, demo.sip(1));
    let phone = Baresip::start_at((demo.host(), 5080).into(), "udp", &hall, demo.sip(1).into(), 500.0);
    demo.await_registrations(1, &hall, 1);
    phone.command("dial", &format!("sip:+4930123456@{}", hall.domain));
    assert!(pstn.incoming_within(Duration::from_secs(4)).is_none(), "no call before the PIN");
    let mut inc = eventually(Duration::from_secs(40), "the PIN is accepted", || {
        "*4711#".chars().for_each(|key| phone.command("sndcode", &key.to_string()));
        pstn.incoming_within(Duration::from_secs(3))
    });
    pstn.answer(&mut inc, 200, "OK");
    pstn.hang_up(&mut inc);
    demo.await_no_calls(&hall);

    let mut attacker = Phone::new(&demo, &hall, 2);
    for _ in 0..5 {
        let mut out = attacker.call("+4930123456");
        attacker.expect(&mut out, 200);
        attacker.hang_up(&mut out);
        demo.await_no_calls(&hall);
    }
    let mut out = attacker.call("+4930123456");
    let refused = attacker.await_response(&mut out, 300);
    assert!(refused.status().is_some_and(|status| status >= 400), "{refused:?}");
}

#[test]
fn a_click_to_call_that_cannot_be_made_has_failed_and_is_not_missed() {
    let demo = Demo::start();
    let [a, absent] = [(); 2].map(|()| demo.account());
    let mut ann = Phone::registered(&demo, &a, 1);
    demo.await_applied();
    schedule(&demo, 1, "no-phone", &json!({"calls": absent.number, "to": {"number": a.number}}));
    schedule(&demo, 1, "no-party", &json!({"calls": "778", "by": a.number, "to": {"number": a.number}}));
    schedule(&demo, 1, "no-number", &json!({"calls": a.number, "to": {"number": "777"}}));
    let mut called = ann.ring_incoming();
    ann.answer(&mut called, 200, "OK");
    ann.await_bye(&called);
    let calls = eventually(Duration::from_secs(10), "the history has three calls", || {
        Some(demo.items(1, "/v1/tenants/acme/interactions")).filter(|calls| calls.len() == 3)
    });
    assert!(calls.iter().all(|call| call["outcome"] == "failed"), "{calls:?}");
    assert_eq!(demo.cdr(&a, "777")["cause"], "unknown_number");
}
