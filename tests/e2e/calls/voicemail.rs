//! Voicemail with real audio: baresip sends a tone after the beep, and the stored message must contain it.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::phone::Phone;
use crate::support::timing;
use crate::support::tone::Recording;
use crate::support::{SOON, eventually, ivr, scratch, tone};
use serde_json::Value;
use std::thread::sleep;
use std::time::Duration;

pub(crate) const TONE: f64 = 500.0;

/// A caller who has pressed 2 and is recording a message.
pub(crate) fn start_message(demo: &Demo, caller: &Account, node: u8) -> Baresip {
    let phone = Baresip::start(caller, demo.host(), demo.sip(node), TONE);
    demo.await_registrations(node, caller, 1);
    phone.command("dial", &format!("sip:600@{}", caller.domain));
    let greeting = tone::prompt("leave-a-message");
    ivr::send_dtmf_until(&phone, "2", |heard| heard.similarity_to(&greeting) > 0.8);
    // Wait for the rest of the greeting, and the beep.
    sleep(Duration::from_secs(3));
    phone
}

/// Waits for an MWI NOTIFY with this state. Skips other NOTIFYs, because earlier states are repeated for a while.
pub(crate) fn await_mwi(phone: &mut Phone, waiting: &str, count: &str) {
    let expected = format!("Messages-Waiting: {waiting}\r\n");
    let notify = phone.next(Duration::from_secs(20), |m| {
        m.method() == Some("NOTIFY")
            && m.body.contains(&expected)
            && m.body.contains(&format!(": {count}\r\n"))
    });
    let notify = notify.unwrap_or_default();
    assert_eq!(notify.get("Event"), Some("message-summary"), "no {waiting} {count}: {}", Phone::history());
    phone.reply(&notify, 200, "OK");
}

/// Waits for the only message.
pub(crate) fn message(demo: &Demo, node: u8) -> Value {
    let path = "/v1/tenants/acme/messages";
    eventually(Duration::from_secs(20), "the message", || demo.items(node, path).into_iter().next())
}

/// Downloads the message's audio from one node.
pub(crate) fn audio(demo: &Demo, node: u8, message: &Value) -> Recording {
    let id = message["id"].as_str().expect("an id");
    let file = scratch(&format!("message-{node}-{id}")).join("message.wav");
    let bytes = demo.download(node, &format!("/v1/tenants/acme/messages/{id}/sound"));
    std::fs::write(&file, bytes).expect("a file");
    tone::read(&file).expect("a WAV file")
}

#[test]
fn a_caller_leaves_a_message_that_every_node_has() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let mut phone = Phone::registered(&demo, &desk, 2);
    let caller = start_message(&demo, &a, 1);
    sleep(Duration::from_secs(4));
    caller.hang_up();
    await_mwi(&mut phone, "yes", "1/0");
    let message = message(&demo, 1);
    assert_eq!((&message["extension"], &message["from"]), (&desk.number.clone().into(), &a.number.into()));
    assert_eq!((&message["heard"], &message["gaps"]), (&false.into(), &0.into()));
    let seconds = message["seconds"].as_u64().expect("a number");
    assert!((3..=timing::seconds(7)).contains(&seconds), "{message}");
    for node in 1..=3 {
        let recording = audio(&demo, node, &message);
        assert!(recording.energy_share(TONE) > 0.8, "node {node}: {}", recording.energy_share(TONE));
        assert!(recording.samples.len() as u64 / 8_000 >= seconds);
    }

    // The API marks the message as heard. Then the mailbox owner plays it by phone and deletes it.
    let path = format!("/v1/tenants/acme/messages/{}", message["id"].as_str().expect("an id"));
    let (code, text) = demo.request(2, "PUT", &path, r#"{"heard": true}"#).expect("the node answers");
    assert!(code == 200 && text.contains(r#""heard":true"#), "{text}");
    let owner = Baresip::start(&desk, demo.host(), demo.sip(3), 900.0);
    demo.await_registrations(3, &desk, 2);
    owner.command("dial", &format!("sip:*97@{}", desk.domain));
    eventually(Duration::from_secs(20), "the message is heard", || {
        let heard = owner.received_audio().filter(|heard| heard.last_second().energy_share(TONE) > 0.8)?;
        (heard.samples.len() > 4 * heard.rate as usize).then_some(())
    });
    owner.command("sndcode", "3");
    await_mwi(&mut phone, "no", "0/0");
    eventually(SOON, "the message is deleted", || {
        demo.items(1, "/v1/tenants/acme/messages").is_empty().then_some(())
    });

    // The call history remembers the message, and the way to it.
    let calls = demo.json(1, &["history", "--tenant", "acme", "--outcome", "voicemail"]);
    assert!(calls[0]["dialled"] == "600" && calls[0]["mailbox"] == desk.number.as_str(), "{calls}");
    let call = demo.json(1, &["history", "--tenant", "acme", calls[0]["id"].as_str().expect("an id")]);
    let timeline = call["timeline"].as_array().expect("a timeline");
    assert!(timeline.iter().any(|entry| entry["kind"] == "menu" && entry["result"] == "2"), "{call}");
}

#[test]
fn a_voicemail_in_progress_survives_a_node_failure() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let caller = start_message(&demo, &a, 1);
    sleep(Duration::from_secs(5));
    demo.kill(1);
    // The new owner also accepts the caller's RTP only after three seconds.
    sleep(Duration::from_secs(8));
    caller.hang_up();
    let message = message(&demo, 2);
    assert_eq!(message["gaps"], 1, "{message}");
    let seconds = message["seconds"].as_u64().expect("a number");
    assert!((9..=timing::seconds(15)).contains(&seconds), "{message}");
    let recording = audio(&demo, 3, &message);
    for part in [recording.last_second(), recording] {
        assert!(part.energy_share(TONE) > 0.8, "{}", part.energy_share(TONE));
    }
}

#[test]
fn a_message_that_exceeds_the_share_is_delivered_once_there_is_room() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let set_share = |messages: u32| {
        let body = serde_json::json!({"shares": {"voicemail": messages}}).to_string();
        let (status, text) = demo.request(1, "PATCH", "/v1/tenants/acme", &body).expect("the node answers");
        assert_eq!(status, 200, "{text}");
    };
    let caller = start_message(&demo, &a, 1);
    sleep(Duration::from_secs(3));
    set_share(0);
    caller.hang_up();
    eventually(Duration::from_secs(20), "the message waits", || {
        demo.logs().contains("no room for a recording").then_some(())
    });
    assert!(demo.items(1, "/v1/tenants/acme/messages").is_empty());
    set_share(10);
    let recording = audio(&demo, 2, &message(&demo, 1));
    assert!(recording.energy_share(TONE) > 0.8, "{}", recording.energy_share(TONE));
}
