//! Whatever depends on the calendar: an on-call rota, a bell on a timetable, and an emergency page that passes both DND
//! and another page.

use std::time::Duration;

use jiff::{Timestamp, ToSpan};
use serde_json::{Value, json};

use crate::support::carrier::answer_next_call;
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};

/// An extension for each node, with its phone there.
fn phones<const N: usize>(demo: &Demo, nodes: [u8; N]) -> ([Account; N], [Phone; N]) {
    let accounts = nodes.map(|_| demo.account());
    let mut both = accounts.iter().zip(nodes);
    let phones = nodes.map(|_| both.next().map(|(one, node)| Phone::registered(demo, one, node)).expect("N"));
    (1..=3).for_each(|node| accounts.iter().for_each(|account| demo.await_registrations(node, account, 1)));
    (accounts, phones)
}

fn put(demo: &Demo, path: &str, body: &Value) {
    let (status, text) =
        demo.request(1, "PUT", &format!("/v1/tenants/acme/{path}"), &body.to_string()).expect("an answer");
    assert_eq!(status, 200, "{text}");
}

/// Uploads a built-in prompt under this name.
fn upload(demo: &Demo, name: &str) {
    let file = demo.dir.join("recording.wav");
    std::fs::write(&file, demo.download(1, "/v1/prompt-sets/es/goodbye")).expect("the demo's directory");
    assert_eq!(
        demo.cli(1, &["objects", "put", "--tenant", "acme", name, file.to_str().expect("a path")]).0,
        0
    );
}

fn auto_answer(phone: &mut Phone, within: Duration) -> Call {
    // A re-INVITE of the page before may still be unread.
    let is_new = |call: &Call| call.invite.get("To").is_some_and(|to| !to.contains(";tag="));
    let mut call = std::iter::from_fn(|| phone.incoming_within(within)).find(is_new).expect("a page");
    assert!(call.invite.get("Call-Info").is_some_and(|info| info.contains("answer-after=0")));
    phone.answer(&mut call, 200, "OK");
    call
}

#[test]
fn a_rota_escalates_from_the_person_on_call_and_the_calls_note_outlasts_its_node() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = phones(&demo, [1, 2, 3]);
    let starts = (Timestamp::now() - (8 * 24).hours()).strftime("%Y-%m-%dT%H:%M").to_string();
    let rota = json!({"name": "duty", "members": [c.number, b.number], "starts": starts, "backups": 1, "ring": "3s"});
    demo.apply(&json!({"tenants": [{"name": "acme", "rotas": [rota], "numbers": [{"number": "650", "to": {"rota": "duty"}}]}]}));
    demo.await_applied();
    assert_eq!(demo.items(2, "/v1/tenants/acme/rotas")[0]["on_call"], b.number);

    let mut out = ann.call("650");
    let first = ben.ring_incoming();
    ben.await_cancel(&first);
    ben.send_487(&first);
    let mut inc = answer_next_call(&mut carla);
    ann.expect(&mut out, 200);
    carla.hang_up(&mut inc);
    ann.await_bye(&out);

    let call =
        eventually(SOON, "the call's history", || demo.items(2, "/v1/tenants/acme/interactions").pop());
    let path = format!("/v1/tenants/acme/interactions/{}", call["id"].as_str().expect("an ID"));
    for note in ["first", "Sent an engineer"] {
        let body = json!({"outcome": "solved", "note": note}).to_string();
        assert_eq!(demo.request(2, "PUT", &format!("{path}/note"), &body).expect("the node answers").0, 204);
    }
    demo.kill(2);
    let shown = eventually(SOON, "the note at another node", || {
        let shown: Value = serde_json::from_str(&demo.get(3, &path).ok()?.1).ok()?;
        (shown["notes"][0]["note"] == "Sent an engineer").then_some(shown)
    });
    assert_eq!(shown["notes"].as_array().map(Vec::len), Some(1));
    assert_eq!(json!([shown["timeline"][1]["kind"], shown["timeline"][1]["name"]]), json!(["rota", "duty"]));
}

#[test]
fn a_program_originates_and_transfers_to_a_rota() {
    let demo = Demo::start();
    let ([a, b, c, d, e], [mut ann, mut ben, mut carla, mut dora, mut eve]) = phones(&demo, [1, 2, 3, 1, 3]);
    put(&demo, "rotas/duty", &json!({"members": [c.number]}));
    let post = |path: &str, body: Value| {
        let path = format!("/v1/tenants/acme/calls{path}");
        let (status, text) = demo.request(1, "POST", &path, &body.to_string()).expect("an answer");
        assert!((200..300).contains(&status), "{text}");
    };
    post("", json!({"from": a.number, "rota": "duty"}));
    let first = answer_next_call(&mut ann);
    let mut second = answer_next_call(&mut carla);
    carla.hang_up(&mut second);
    ann.await_bye(&first);
    demo.await_no_calls(&a);

    // The first two phones may still have a re-INVITE unread.
    put(&demo, "rotas/duty", &json!({"members": [e.number]}));
    demo.await_applied();
    let mut out = ben.call(&d.number);
    let taken = answer_next_call(&mut dora);
    ben.expect(&mut out, 200);
    let is_answered = |call: &Value| call["state"] == "answered";
    let call =
        eventually(SOON, "the call", || demo.items(1, "/v1/tenants/acme/calls").pop().filter(is_answered));
    post(
        &format!("/{}/transfer", call["id"].as_str().expect("an ID")),
        json!({"rota": "duty", "party": b.number}),
    );
    answer_next_call(&mut eve);
    dora.await_bye(&taken);
}

#[test]
fn a_bell_rings_at_its_time_on_every_phone_although_the_leader_is_lost() {
    let demo = Demo::start();
    let leader = demo.leader(1).expect("a leader");
    let node = leader % 3 + 1;
    let (accounts, mut rooms) = phones(&demo, [node; 12]);
    // The pages outnumber the calls that an extension may place, and neither forwards nor quiet hours stop them.
    let quiet = json!({"hours": {"open": ["Mon-Sun 00:00-24:00"]}});
    let settings = json!({"forward": {"no_answer": "voicemail"}, "quiet_hours": quiet});
    put(&demo, &format!("reach/{}", accounts[1].number), &settings);
    upload(&demo, "bell");
    let group = json!({"name": "all", "pages": true, "calls": accounts.each_ref().map(|one| &one.number)});
    demo.apply(&json!({"tenants": [{"name": "acme", "timezone": "UTC", "rooms": [group],
        "numbers": [{"number": "803", "to": {"room": "all"}}]}]}));
    let time = (Timestamp::now() + 65.seconds()).strftime("%a %H:%M").to_string();
    let bell = json!({"calls": "803", "by": accounts[0].number, "to": {"play": "bell"}, "repeats": {"times": [time]}});
    put(&demo, "appointments/bell", &bell);
    demo.kill(leader);

    let calls = rooms.each_mut().map(|phone| auto_answer(phone, Duration::from_secs(80)));
    rooms.iter_mut().zip(&calls).for_each(|(phone, call)| drop(phone.await_bye(call)));
    let waiting = eventually(SOON, "only the timetable is left", || {
        Some(demo.items(node, "/v1/tenants/acme/appointments")).filter(|all| all.len() == 1)
    });
    let next: Timestamp = waiting[0]["next"].as_str().expect("a next time").parse().expect("a time");
    assert!(next > Timestamp::now() + (6 * 24).hours(), "{next}");
    assert!(rooms[0].incoming_within(Duration::from_secs(3)).is_none(), "the bell rings once");
}

#[test]
fn a_recorded_emergency_page_passes_dnd_ends_another_page_and_blocks_intercom_calls() {
    let demo = Demo::start();
    let ([_, _, c, d], [mut office, mut head, mut class, mut quiet]) = phones(&demo, [1, 2, 3, 2]);
    upload(&demo, "lockdown");
    let calls = [&c.number, &d.number];
    let rooms = json!([{"name": "all", "pages": true, "calls": calls},
        {"name": "alarm", "pages": true, "calls": calls, "plays": "lockdown", "emergency": true}]);
    let numbers =
        json!([{"number": "803", "to": {"room": "all"}}, {"number": "804", "to": {"room": "alarm"}}]);
    demo.apply(&json!({"tenants": [{"name": "acme", "rooms": rooms, "numbers": numbers}]}));
    put(&demo, &format!("reach/{}", d.number), &json!({"do_not_disturb": true}));
    demo.await_applied();

    let mut page = office.call("803");
    office.expect(&mut page, 200);
    let listening = auto_answer(&mut class, SOON);
    assert!(quiet.incoming_within(Duration::from_secs(1)).is_none(), "an ordinary page respects DND");

    let mut alarm = head.call("804");
    head.expect(&mut alarm, 200);
    class.await_bye(&listening);
    office.await_bye(&page);
    let mut intercom = office.call(&format!("*80{}", c.number));
    office.expect(&mut intercom, 486);
    let (first, second) = (auto_answer(&mut quiet, SOON), auto_answer(&mut class, SOON));
    head.await_bye(&alarm);
    quiet.await_bye(&first);
    class.await_bye(&second);
    demo.await_no_calls(&c);
    let mut intercom = office.call(&format!("*80{}", c.number));
    auto_answer(&mut class, SOON);
    office.expect(&mut intercom, 200);
}

#[test]
fn a_queue_passes_over_an_agent_in_quiet_hours_without_a_miss() {
    let demo = Demo::start();
    let ([_, b, c], [mut ann, mut ben, mut carla]) = phones(&demo, [1, 2, 3]);
    let agents = json!([{"extension": b.number, "tier": 1}, {"extension": c.number, "tier": 2}]);
    let queues = json!([{"name": "desk", "agents": agents, "pause_after_misses": 1}]);
    let numbers = json!([{"number": "660", "to": {"queue": "desk"}}]);
    demo.apply(&json!({"tenants": [{"name": "acme", "queues": queues, "numbers": numbers}]}));
    for (quiet, agent) in
        [(json!({"hours": {"open": ["Mon-Sun 00:00-24:00"]}}), &mut carla), (json!({}), &mut ben)]
    {
        put(&demo, &format!("reach/{}", b.number), &json!({"quiet_hours": quiet}));
        demo.await_applied();
        let mut out = ann.call("660");
        ann.expect(&mut out, 200);
        let answered = answer_next_call(agent);
        ann.hang_up(&mut out);
        agent.await_bye(&answered);
    }
}
