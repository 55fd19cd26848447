//! Call queues: callers reach agents in arrival order, whichever nodes they and the agents use.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::mails::{MailServer, header};
use crate::support::phone::{Call, Phone};
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// A cluster in which 700 is a queue. The last two accounts are its agents.
fn queue_demo(settings: &Value) -> (Demo, [Account; 4]) {
    let demo = Demo::start();
    let accounts = [(); 4].map(|()| demo.account());
    let mut queue =
        json!({"name": "support", "agents": [accounts[2].number, accounts[3].number], "wrap_up": "1s"});
    for (name, value) in settings.as_object().into_iter().flatten() {
        queue[name] = value.clone();
    }
    let body = json!({"tenants": [{"name": "acme", "queues": [queue],
        "numbers": [{"number": "700", "to": {"queue": "support"}}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    (demo, accounts)
}

/// This node's wallboard: the waiting callers, and each agent's state.
fn wallboard(demo: &Demo, node: u8) -> (Vec<String>, Vec<String>) {
    let (status, body) =
        demo.get(node, "/v1/tenants/acme/queues/support?consistent=true").expect("the node answers");
    assert_eq!(status, 200, "{body}");
    let shown: Value = serde_json::from_str(&body).expect("JSON");
    let of = |list: &str, field: &str| {
        let all = shown[list].as_array().expect("a list");
        all.iter().map(|one| one[field].as_str().unwrap_or_default().to_owned()).collect()
    };
    (of("waiting", "from"), of("agents", "state"))
}

fn await_wallboard(demo: &Demo, node: u8, waiting: &[&Account], agents: [&str; 2]) {
    let waiting: Vec<String> = waiting.iter().map(|account| account.number.clone()).collect();
    let mut last = None;
    let found = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        eventually(SOON, "the expected wallboard", || {
            let shown = wallboard(demo, node);
            let fits = shown.0 == waiting && shown.1 == agents;
            last = Some(shown);
            fits.then_some(())
        });
    }));
    assert!(found.is_ok(), "{waiting:?} and {agents:?} are expected, and {last:?} is shown");
}

fn set_agent_state(demo: &Demo, agent: &Account, state: &str) {
    let path = format!("/v1/tenants/acme/agents/{}", agent.number);
    let (status, body) =
        demo.request(2, "PUT", &path, &json!({"state": state}).to_string()).expect("the node answers");
    assert_eq!(status, 200, "{body}");
}

/// An agent who hangs up in the first second, without any audio, has dropped the call.
fn hang_up_after_a_conversation(agent: &mut Phone, call: &mut Call) {
    agent.await_ack(call);
    std::thread::sleep(Duration::from_millis(1_100));
    assert_eq!(agent.bye(call).status(), Some(200));
}

fn answer_next(agent: &mut Phone) -> Call {
    let mut call = agent.ring_incoming();
    agent.answer(&mut call, 200, "OK");
    call
}

#[test]
fn two_callers_wait_in_one_queue_and_two_agents_at_two_nodes_take_them_in_order() {
    let (demo, accounts) = queue_demo(&json!({}));
    let [a, b, c, d] = &accounts;
    let [mut ann, mut bob, mut carla, mut dave] =
        [(a, 1), (b, 3), (c, 2), (d, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3).for_each(|node| accounts.iter().for_each(|account| demo.await_registrations(node, account, 1)));
    set_agent_state(&demo, c, "paused");
    set_agent_state(&demo, d, "away");
    let mut first = ann.call("700");
    ann.expect(&mut first, 200);
    await_wallboard(&demo, 3, &[a], ["paused", "away"]);
    let mut second = bob.call("700");
    bob.expect(&mut second, 200);
    await_wallboard(&demo, 1, &[a, b], ["paused", "away"]);

    set_agent_state(&demo, d, "idle");
    let mut with_ann = answer_next(&mut dave);
    assert!(
        with_ann.invite.get("From").is_some_and(|from| from.contains(&a.number)),
        "the first caller comes first"
    );
    await_wallboard(&demo, 2, &[b], ["paused", "talking"]);
    set_agent_state(&demo, c, "idle");
    let with_bob = answer_next(&mut carla);
    assert!(with_bob.invite.get("From").is_some_and(|from| from.contains(&b.number)));
    await_wallboard(&demo, 1, &[], ["talking", "talking"]);

    hang_up_after_a_conversation(&mut dave, &mut with_ann);
    ann.await_bye(&first);
    bob.hang_up(&mut second);
    carla.await_bye(&with_bob);
    demo.await_no_calls(a);
    let path = "/v1/tenants/acme/queues/support/figures?consistent=true";
    let stats: Value = serde_json::from_str(&demo.get(3, path).expect("the node answers").1).expect("JSON");
    let counted =
        ["offered", "answered", "abandoned", "service_level_percent"].map(|name| stats[name].as_u64());
    assert_eq!(counted, [Some(2), Some(2), Some(0), Some(100)], "{stats}");
    await_wallboard(&demo, 2, &[], ["idle", "idle"]);
    // An agent pauses and unpauses with a feature code.
    for state in ["paused", "idle"] {
        let mut code_call = carla.call("*45");
        carla.expect(&mut code_call, 200);
        carla.await_bye(&code_call);
        await_wallboard(&demo, 1, &[], [state, "idle"]);
    }
    let cdr = demo.cdr(a, &d.number);
    assert_eq!(cdr["cause"], "normal_clearing", "{cdr}");
}

#[test]
fn a_caller_keeps_the_queue_position_after_a_takeover() {
    let (demo, accounts) = queue_demo(&json!({"ring": "5s"}));
    let [a, b, c, d] = &accounts;
    let [mut ann, mut bob, mut carla, mut dave] =
        [(a, 1), (b, 2), (c, 2), (d, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3).for_each(|node| accounts.iter().for_each(|account| demo.await_registrations(node, account, 1)));
    set_agent_state(&demo, c, "paused");
    set_agent_state(&demo, d, "paused");
    let mut first = ann.call("700");
    ann.expect(&mut first, 200);
    await_wallboard(&demo, 2, &[a], ["paused", "paused"]);
    let mut second = bob.call("700");
    bob.expect(&mut second, 200);
    await_wallboard(&demo, 2, &[a, b], ["paused", "paused"]);

    // An agent who does not answer is paused, and the caller keeps waiting.
    set_agent_state(&demo, c, "idle");
    let ring = carla.ring_incoming();
    carla.await_cancel(&ring);
    await_wallboard(&demo, 2, &[a, b], ["paused", "paused"]);

    ann.set_server(demo.sip(2));
    demo.kill(1);
    ann.accept_takeover_reinvite(&first);
    await_wallboard(&demo, 3, &[a, b], ["paused", "paused"]);
    set_agent_state(&demo, d, "idle");
    let with_ann = answer_next(&mut dave);
    assert!(
        with_ann.invite.get("From").is_some_and(|from| from.contains(&a.number)),
        "the first caller is still first"
    );
    assert!(carla.incoming_within(Duration::from_millis(500)).is_none(), "no other agent is called");
    // The new owner also sends the BYE to the agent that it called.
    ann.hang_up(&mut first);
    dave.await_bye(&with_ann);
    bob.hang_up(&mut second);
    await_wallboard(&demo, 3, &[], ["paused", "idle"]);
}

#[test]
fn a_full_queue_rejects_a_caller_with_486_without_answering() {
    let (demo, accounts) = queue_demo(&json!({"places": 1}));
    let [a, b, ..] = &accounts;
    let [mut ann, mut bob] = [(a, 1), (b, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    let mut first = ann.call("700");
    ann.expect(&mut first, 200);
    await_wallboard(&demo, 3, &[a], ["away", "away"]);
    let mut second = bob.call("700");
    bob.expect(&mut second, 486);
    ann.hang_up(&mut first);
    demo.await_no_calls(a);
    let cdr = demo.cdr(b, "700");
    assert!(cdr["status"] != "answered" && cdr["billed_s"] == 0, "{cdr}");
}

/// Presses 1 until `is_done` holds, because the first DTMF digits may be missed.
fn press_1_until(phone: &Baresip, is_done: impl Fn() -> bool) {
    eventually(Duration::from_secs(40), "the DTMF digit is received", || {
        phone.command("sndcode", "1");
        let until = Instant::now() + Duration::from_secs(2);
        while Instant::now() < until {
            if is_done() {
                return Some(());
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        None
    });
}

#[test]
fn a_queue_callback_keeps_the_callers_position() {
    let (demo, accounts) = queue_demo(&json!({"calls_back": true, "ring": "30s"}));
    let [a, b, c, _] = &accounts;
    let local = (demo.host(), 5080).into();
    let ann = Baresip::start_at(local, "udp", a, demo.sip(2).into(), 500.0);
    let [mut bob, mut carla] =
        [(b, 3), (c, 2)].map(|(account, node)| Phone::registered(&demo, account, node));
    (1..=3)
        .for_each(|node| accounts[..3].iter().for_each(|account| demo.await_registrations(node, account, 1)));
    set_agent_state(&demo, c, "paused");
    ann.command("dial", &format!("sip:700@{}", a.domain));
    await_wallboard(&demo, 3, &[a], ["paused", "away"]);
    let callbacks = || demo.items(3, "/v1/tenants/acme/appointments");
    press_1_until(&ann, || callbacks().len() == 1);
    demo.await_no_calls(a);
    let (_, shown) = demo.get(3, "/v1/tenants/acme/wallboard?consistent=true").expect("the node answers");
    assert!(shown.contains(r#""callbacks":1"#), "{shown}");
    let mut second = bob.call("700");
    bob.expect(&mut second, 200);
    await_wallboard(&demo, 3, &[b], ["paused", "away"]);
    demo.kill(1);

    // The only agent is kept free while the callback rings the first caller, whose phone auto-answers.
    set_agent_state(&demo, c, "idle");
    press_1_until(&ann, || callbacks().is_empty());
    let mut with_ann = answer_next(&mut carla);
    assert!(with_ann.invite.get("From").is_some_and(|from| from.contains(&a.number)), "the position is kept");
    hang_up_after_a_conversation(&mut carla, &mut with_ann);
    let with_bob = answer_next(&mut carla);
    assert!(with_bob.invite.get("From").is_some_and(|from| from.contains(&b.number)));
    bob.hang_up(&mut second);
    carla.await_bye(&with_bob);
    await_wallboard(&demo, 3, &[], ["idle", "away"]);
}

#[test]
fn a_caller_keeps_its_place_when_an_agent_answers_and_hangs_up_at_once() {
    let (demo, [a, b, x, y]) = queue_demo(&json!({}));
    let [mut first, mut second] = [&a, &b].map(|account| Phone::registered(&demo, account, 1));
    let mut waiting = first.call("700");
    first.expect(&mut waiting, 200);
    let mut behind = second.call("700");
    second.expect(&mut behind, 200);
    await_wallboard(&demo, 1, &[&a, &b], ["away", "away"]);
    let mut clumsy = Phone::registered(&demo, &x, 2);
    let mut offer = clumsy.incoming();
    clumsy.answer(&mut offer, 200, "OK");
    // The BYE does not wait for the ACK, so that the time of a commit cannot make it late.
    assert_eq!(clumsy.bye(&mut offer).status(), Some(200));
    await_wallboard(&demo, 1, &[&a, &b], ["paused", "away"]);
    let from = Phone::registered(&demo, &y, 3).incoming().invite.get("From").map(str::to_owned);
    assert!(from.is_some_and(|from| from.contains(&format!("sip:{}@", a.number))));
}

#[test]
fn a_calls_outcome_score_and_mailed_report_survive_its_node() {
    let pop = "https://crm.example/?q={caller}";
    let (demo, [a, _, x, _]) =
        queue_demo(&json!({"outcomes": ["sale"], "survey": "enter-number", "screen_pop": pop}));
    let send = |method: &str, path: &str, body: Value| {
        let (status, text) = demo.request(2, method, path, &body.to_string()).expect("the node answers");
        assert!(status < 300, "{path}: {text}");
    };
    let ann = Baresip::start(&a, demo.host(), demo.sip(1), 500.0);
    let mut agent = Phone::registered(&demo, &x, 2);
    demo.await_registrations(1, &a, 1);
    ann.command("dial", &format!("sip:700@{}", a.domain));
    let mut call = answer_next(&mut agent);
    hang_up_after_a_conversation(&mut agent, &mut call);
    let report = || demo.items(3, "/v1/tenants/acme/reports/queues?by=outcome");
    press_1_until(&ann, || report().first().is_some_and(|row| row["scores"] == 1));
    demo.await_no_calls(&a);
    demo.kill(1);

    let path = format!("/v1/tenants/acme/agents/{}/workplace?consistent=true", x.number);
    let (_, text) =
        eventually(SOON, "the workplace", || demo.get(2, &path).ok().filter(|(status, _)| *status == 200));
    let last = serde_json::from_str::<Value>(&text).expect("JSON")["calls"][0].take();
    assert_eq!(last["screen_pop"], pop.replace("{caller}", &a.number));
    let id = last["id"].as_str().expect("an ID");
    send("PUT", &format!("/v1/tenants/acme/queue-calls/{id}/outcome"), json!({"outcome": "sale"}));
    let row = eventually(SOON, "the outcome", || report().pop().filter(|row| row["key"] == "sale"));
    assert_eq!(json!([row["answered"], row["score"]]), json!([1, 1.0]));

    let server = MailServer::start("queue-report");
    let relay = json!({"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port), "from": "pbx@provider.example"});
    let acme = json!({"name": "acme", "users": [{"email": "sue@acme.example", "role": "supervisor"}],
        "brand": {"name": "Acme", "mail_from": "phones@acme.example"}});
    send("POST", "/v1/config", json!({"mail_relays": [relay], "tenants": [acme]}));
    send("PUT", "/v1/tenants/acme/report-mails/sue@acme.example", json!({"every": "week"}));
    let mail = eventually(Duration::from_secs(30), "the report", || server.mails().pop());
    assert!(header(&mail, "From").contains("phones@acme.example") && mail.contains("agents.csv"), "{mail}");
}

#[test]
fn an_agent_without_a_phone_is_available_during_the_hours_of_the_mobile() {
    let (demo, [_, _, agent, _]) = queue_demo(&json!({}));
    let other_day =
        (jiff::Timestamp::now() + jiff::SignedDuration::from_hours(72)).strftime("%a").to_string();
    for (days, state) in [("Mon-Sun", "idle"), (&other_day, "away")] {
        demo.apply(&json!({"tenants": [{"name": "acme", "extensions": [{"number": agent.number,
            "mobile": "+447700900101", "ring_mobile": true, "mobile_hours": [format!("{days} 00:00-24:00")]}]}]}));
        eventually(2 * SOON, state, || (wallboard(&demo, 2).1 == [state, "away"]).then_some(()));
    }
}
