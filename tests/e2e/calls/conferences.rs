//! Conferences with participants on three nodes. Each participant hears only the others, also after the mixing node
//! fails.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The conference as this node's API shows it.
fn conference(demo: &Demo, node: u8) -> Value {
    let (status, body) =
        demo.get(node, "/v1/tenants/acme/rooms/board?consistent=true").expect("the node answers");
    assert_eq!(status, 200, "{body}");
    serde_json::from_str(&body).expect("JSON")
}

/// Waits until exactly these participants are present, in joining order.
fn await_present(demo: &Demo, node: u8, numbers: &[&str]) {
    eventually(Duration::from_secs(15), "the participants are present", || {
        let shown = conference(demo, node);
        let present = shown["present"].as_array().expect("a list");
        present
            .iter()
            .map(|one| one["from"].as_str().unwrap_or_default())
            .eq(numbers.iter().copied())
            .then_some(())
    });
}

/// Waits until all calls are on one node, and returns its name.
fn mixing_node(demo: &Demo, api_node: u8, count: usize) -> String {
    eventually(SOON, "all calls are on one node", || {
        let calls = demo.items(api_node, "/v1/calls");
        let mut nodes: Vec<String> =
            calls.iter().map(|call| call["node"].as_str().unwrap_or_default().to_owned()).collect();
        nodes.dedup();
        (calls.len() == count && nodes.len() == 1).then(|| nodes.remove(0))
    })
}

/// Waits until each phone's last second of audio has every other phone's tone, and not its own.
fn all_hear_each_other(phones: &[(Baresip, f64)]) {
    for (at, (phone, own)) in phones.iter().enumerate() {
        let hears_others = || {
            let heard = phone.received_audio()?.last_second();
            let others = phones
                .iter()
                .filter(|(_, tone)| tone != own)
                .all(|(_, tone)| heard.energy_share(*tone) > 0.2);
            (others && heard.energy_share(*own) < 0.05).then_some(())
        };
        let until = Instant::now() + Duration::from_secs(15);
        while hears_others().is_none() {
            let shares = || {
                phones.iter().map(|(_, tone)| {
                    phone.received_audio().map(|heard| heard.last_second().energy_share(*tone))
                })
            };
            assert!(Instant::now() < until, "{at} hears {:?}: {}", shares().collect::<Vec<_>>(), phone.log());
            std::thread::sleep(Duration::from_millis(100));
        }
    }
}

#[test]
fn a_conference_across_three_nodes_survives_the_failure_of_the_mixing_node() {
    let demo = Demo::start();
    let accounts = [(); 3].map(|()| demo.account());
    let [a, b, c] = &accounts;
    let body = json!({"tenants": [{"name": "acme",
        "rooms": [{"name": "board", "pin": "4711", "moderators": [a.number, b.number]}],
        "numbers": [{"number": "800", "to": {"room": "board"}}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let phone = |account: &Account, node: u8, tone: f64| {
        let phone = Baresip::start_at(
            (demo.host(), 5060 + 10 * u16::from(node)).into(),
            "udp",
            account,
            demo.sip(node).into(),
            tone,
        );
        demo.await_registrations(1, account, 1);
        phone.command("dial", &format!("sip:800@{}", account.domain));
        (phone, tone)
    };
    let ann = phone(a, 1, 500.0);
    await_present(&demo, 3, &[&a.number]);
    let bob = phone(b, 2, 900.0);
    await_present(&demo, 3, &[&a.number, &b.number]);
    assert_eq!(mixing_node(&demo, 3, 2), "n1", "the first participant's node mixes");

    // Carla is not a moderator and needs the PIN. `*` restarts the entry, because the first DTMF digits may be missed.
    let carla = phone(c, 3, 1300.0);
    eventually(Duration::from_secs(30), "the PIN is accepted", || {
        "*4711#".chars().for_each(|key| carla.0.command("sndcode", &key.to_string()));
        std::thread::sleep(Duration::from_secs(1));
        (conference(&demo, 1)["present"].as_array()?.len() == 3).then_some(())
    });
    assert_eq!(mixing_node(&demo, 2, 3), "n1");
    let mut phones = vec![ann, bob, carla];
    all_hear_each_other(&phones);

    demo.kill(1);
    await_present(&demo, 3, &[&a.number, &b.number, &c.number]);
    eventually(Duration::from_secs(10), "the conference moves to another node", || {
        (mixing_node(&demo, 3, 3) != "n1").then_some(())
    });
    all_hear_each_other(&phones);

    // A muted participant is not heard, and a locked conference admits no one.
    let call = conference(&demo, 2)["present"][1]["call"].as_str().expect("an id").to_owned();
    let path = format!("/v1/tenants/acme/rooms/board/present/{call}");
    assert_eq!(demo.request(2, "PUT", &path, r#"{"muted": true}"#).expect("an answer").0, 200);
    eventually(Duration::from_secs(10), "the muted participant is silent", || {
        let heard = phones[0].0.received_audio()?.last_second();
        (heard.energy_share(900.0) < 0.05 && heard.energy_share(1300.0) > 0.5).then_some(())
    });
    assert_eq!(
        demo.request(3, "PUT", "/v1/tenants/acme/rooms/board/lock", r#"{"locked": true}"#)
            .expect("an answer")
            .0,
        200
    );
    assert_eq!(conference(&demo, 2)["locked"], true);
    let (carla, _) = phones.pop().expect("three phones");
    carla.hang_up();
    await_present(&demo, 3, &[&a.number, &b.number]);
    carla.command("dial", &format!("sip:800@{}", c.domain));
    eventually(Duration::from_secs(15), "the prompt for a locked conference", || {
        carla
            .received_audio()
            .filter(|heard| heard.similarity_to(&crate::support::tone::prompt("room-locked")) > 0.9)
    });
    phones.iter().for_each(|(phone, _)| phone.hang_up());
    await_present(&demo, 3, &[]);
}

#[test]
fn participants_are_announced_by_name_and_the_conference_is_recorded_until_empty() {
    let demo = Demo::start();
    let accounts = [(); 2].map(|()| demo.account());
    let [a, b] = &accounts;
    let body = json!({"tenants": [{"name": "acme", "recording": {},
        "rooms": [{"name": "board", "names": true, "record": true}],
        "numbers": [{"number": "800", "to": {"room": "board"}}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let phone = |account: &Account, node: u8, tone: f64| {
        let at = (demo.host(), 5060 + 10 * u16::from(node)).into();
        let phone = Baresip::start_at(at, "udp", account, demo.sip(node).into(), tone);
        demo.await_registrations(1, account, 1);
        phone.command("dial", &format!("sip:800@{}", account.domain));
        phone
    };
    let ann = phone(a, 1, 500.0);
    await_present(&demo, 3, &[&a.number]);
    // Bob's tone is recorded as the name. Ann hears it as the announcement, and then live.
    let bob = phone(b, 2, 900.0);
    await_present(&demo, 3, &[&a.number, &b.number]);
    let phones = [(ann, 500.0), (bob, 900.0)];
    all_hear_each_other(&phones);
    std::thread::sleep(Duration::from_secs(2));
    phones[0].0.hang_up();
    await_present(&demo, 3, &[&b.number]);
    std::thread::sleep(Duration::from_secs(3));
    phones[1].0.hang_up();
    let recordings = eventually(Duration::from_secs(30), "both recordings are stored", || {
        let found = demo.items(3, "/v1/tenants/acme/recordings");
        (found.len() == 2).then_some(found)
    });
    let shown = |at: usize, leg: usize, field: &str| recordings[at]["legs"][leg][field].clone();
    assert_eq!([shown(0, 0, "number"), shown(1, 0, "number")], [json!(a.number), json!(b.number)]);
    assert_eq!(shown(0, 1, "name"), "board");
    let id = recordings[0]["id"].as_str().expect("an id");
    let file = crate::support::scratch("room").join("ann.wav");
    std::fs::write(&file, demo.download(3, &format!("/v1/tenants/acme/recordings/{id}/sound")))
        .expect("a file");
    let [own, others] = crate::support::tone::read_channels(&file).expect("two channels");
    assert!(own.seconds_with_tone(500.0) >= 2 && others.seconds_with_tone(900.0) >= 2, "{recordings:?}");
}

#[test]
fn a_moved_participant_gets_one_rtp_stream_and_pin_brute_force_is_locked_out() {
    let demo = Demo::start();
    let [a, b, c] = [(); 3].map(|()| demo.account());
    let body = json!({"tenants": [{"name": "acme",
        "rooms": [{"name": "board", "pin": "4711", "moderator_pin": "081500", "moderators": [a.number]}],
        "numbers": [{"number": "800", "to": {"room": "board"}}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let dial_in = |account, node| {
        let mut phone = Phone::registered(&demo, account, node);
        let mut call = phone.call("800");
        let answer = phone.expect(&mut call, 200);
        let end = RtpEndpoint::new(phone.rtp_address(), Call::rtp_address_of(&answer));
        (phone, call, end)
    };
    let _ann = dial_in(&a, 1);
    await_present(&demo, 2, &[&a.number]);

    let (mut bob, mut call, end) = dial_in(&b, 2);
    let (old, last) =
        eventually(SOON, "the PIN prompt", || end.received_packets(Duration::from_millis(100)).pop());
    "4711#".chars().for_each(|key| bob.send_dtmf(&mut call, key));
    bob.accept_takeover_reinvite(&call);
    let heard = end.received_packets(Duration::from_secs(2));
    let moved = heard.iter().position(|(ssrc, _)| *ssrc != old).expect("the conference's stream");
    assert!((1..3_000).contains(&heard[moved].1.wrapping_sub(last)), "{last}, then {heard:?}");
    assert!(heard[moved..].iter().filter(|(ssrc, _)| *ssrc == old).count() < 25, "{heard:?}");

    // A call has three tries, and the twentieth wrong PIN locks the conference.
    for tries in [3, 3, 3, 3, 3, 3, 2] {
        let (mut caller, mut call, _end) = dial_in(&c, 3);
        "1000#".repeat(tries).chars().for_each(|key| caller.send_dtmf(&mut call, key));
        if tries == 3 {
            caller.await_bye(&call);
        } else {
            caller.hang_up(&mut call);
        }
    }
    eventually(SOON, "the PIN lockout is replicated", || {
        (conference(&demo, 2)["pins_refused"] == json!(["inside"])).then_some(())
    });
    let (mut attacker, call, _end) = dial_in(&c, 2);
    attacker.await_bye(&call);
}

/// A participant who moved before the first one would be alone until the drain reached that call.
#[test]
fn a_drain_moves_each_conference_together_with_its_first_participant() {
    let demo = Demo::start();
    let rooms = ["801", "802", "803"];
    let body = json!({"tenants": [{"name": "acme", "rooms": rooms.map(|room| json!({"name": room})),
        "numbers": rooms.map(|room| json!({"number": room, "to": {"room": room}}))}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let present = |room: &str| -> Vec<Value> {
        let (_, body) = demo.get(1, &format!("/v1/tenants/acme/rooms/{room}")).expect("the node answers");
        let shown: Value = serde_json::from_str(&body).expect("JSON");
        shown["present"].as_array().expect("a list").iter().map(|one| one["call"].clone()).collect()
    };
    let mut phones = Vec::new();
    for room in rooms.repeat(4) {
        let mut phone = Phone::registered(&demo, &demo.account(), 1);
        let mut call = phone.call(room);
        phone.expect(&mut call, 200);
        phones.push((phone, call));
    }
    let conferences = rooms.map(|room| {
        eventually(SOON, "four participants", || Some(present(room)).filter(|calls| calls.len() == 4))
    });

    let events = demo.events(2);
    let (status, response) = demo.request(2, "POST", "/v1/cluster/nodes/n1/drain", "").expect("an answer");
    assert_eq!(status, 200, "{response}");
    for (phone, call) in &mut phones {
        phone.accept_takeover_reinvite(call);
    }
    let moved = eventually(SOON, "each call moves once", || {
        let moved = events.received().into_iter().filter(|event| event["event"] == "call.moved");
        Some(moved.map(|event| event["call"].clone()).collect::<Vec<_>>()).filter(|moved| moved.len() == 12)
    });
    for calls in conferences {
        let own: Vec<&Value> = moved.iter().filter(|call| calls.contains(&call["id"])).collect();
        assert_eq!(own[0]["id"], calls[0]);
        assert!(own.iter().all(|call| call["node"] == own[0]["node"]), "{own:?}");
    }
}

#[test]
fn a_name_that_another_node_has_recorded_is_announced_on_the_mixing_node() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let body = json!({"tenants": [{"name": "acme", "rooms": [{"name": "board", "names": true}],
        "numbers": [{"number": "800", "to": {"room": "board"}}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
    let phone = |account: &Account, node: u8, tone: f64| {
        let at = (demo.host(), 5060 + 10 * u16::from(node)).into();
        let phone = Baresip::start_at(at, "udp", account, demo.sip(node).into(), tone);
        demo.await_registrations(1, account, 1);
        phone.command("dial", &format!("sip:800@{}", account.domain));
        phone
    };
    let ann = phone(&a, 1, 500.0);
    await_present(&demo, 3, &[&a.number]);
    let _bob = phone(&b, 2, 900.0);
    await_present(&demo, 3, &[&a.number, &b.number]);
    // Bob is muted at once, so Ann can hear that tone only in the recorded name.
    let call = conference(&demo, 2)["present"][1]["call"].as_str().expect("an id").to_owned();
    let path = format!("/v1/tenants/acme/rooms/board/present/{call}");
    assert_eq!(demo.request(2, "PUT", &path, r#"{"muted": true}"#).expect("an answer").0, 200);
    assert_eq!(mixing_node(&demo, 3, 2), "n1");
    eventually(Duration::from_secs(15), "Ann hears the name", || {
        (ann.received_audio()?.seconds_with_tone(900.0) >= 2).then_some(())
    });
}
