//! A 6 kHz tone passes through prompts, music on hold, conferences, voicemail and transcoding. The phones prefer G.722
//! or Opus, but also have G.711, which cannot carry that tone.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::{eventually, scratch, tone};
use serde_json::{Value, json};
use std::time::Duration;

const HIGH: f64 = 6_000.0;
const LOW: f64 = 700.0;
const G722: &str = "G722/16000/1,PCMA/8000/1";
const OPUS: &str = "opus/48000/2,PCMU/8000/1";
const TIMEOUT: Duration = Duration::from_secs(20);

fn phone(demo: &Demo, codecs: &str, hertz: f64) -> (Baresip, Account) {
    let account = demo.account();
    let phone = Baresip::start_with_codec(codecs, &account, demo.host(), demo.sip(1), hertz);
    demo.await_registrations(1, &account, 1);
    (phone, account)
}

fn dial((phone, account): &(Baresip, Account), number: &str) {
    phone.command("dial", &format!("sip:{number}@{}", account.domain));
}

fn await_tone((phone, _): &(Baresip, Account), hertz: f64) {
    eventually(TIMEOUT, &format!("a tone of {hertz} Hz"), || {
        phone.received_audio().filter(|heard| heard.last_second().energy_share(hertz) > 0.8)
    });
}

fn hang_up(demo: &Demo, (phone, account): &(Baresip, Account)) {
    phone.hang_up();
    demo.await_no_calls(account);
}

fn apply(demo: &Demo, mut tenant: Value) {
    tenant["name"] = "acme".into();
    let body = json!({"tenants": [tenant]}).to_string();
    let (status, text) = demo.request(1, "POST", "/v1/config", &body).expect("the node answers");
    assert_eq!(status, 200, "{text}");
}

/// Uploads the high tone as a prompt.
fn upload(demo: &Demo, name: &str, format: (u32, u16)) {
    let file = scratch(&format!("wideband-{name}")).join("tone.wav");
    tone::write_with_format(&file, HIGH, 5, format);
    let (code, _, errors) =
        demo.cli(1, &["objects", "put", "--tenant", "acme", name, file.to_str().expect("a path")]);
    assert_eq!(code, 0, "{errors}");
}

#[test]
fn an_uploaded_prompt_plays_in_wideband() {
    let demo = Demo::start();
    upload(&demo, "whistle", (44_100, 2));
    let flow = json!({"name": "whistle", "start": "say", "steps": {"say": {"play": {"prompt": "whistle"}}}});
    apply(&demo, json!({"flows": [flow], "numbers": [{"number": "610", "to": {"flow": "whistle"}}]}));
    let callers = [G722, OPUS].map(|codecs| phone(&demo, codecs, LOW));
    callers.iter().for_each(|caller| dial(caller, "610"));
    callers.iter().for_each(|caller| await_tone(caller, HIGH));
    callers.iter().for_each(|caller| hang_up(&demo, caller));
}

#[test]
fn an_opus_phone_reaches_a_g722_phone_and_its_music_on_hold_in_wideband() {
    let demo = Demo::start();
    upload(&demo, "hold-music", (16_000, 1));
    let (caller, callee) = (phone(&demo, "opus/48000/2", HIGH), phone(&demo, G722, 5_000.0));
    dial(&caller, &callee.1.number);
    await_tone(&callee, HIGH);
    await_tone(&caller, 5_000.0);
    callee.0.command("hold", "");
    await_tone(&caller, HIGH);
    hang_up(&demo, &caller);
}

#[test]
fn the_tenants_chosen_music_plays_while_a_group_rings() {
    let demo = Demo::start();
    upload(&demo, "jazz", (16_000, 1));
    let (caller, member) = (phone(&demo, G722, LOW), demo.account());
    let mut desk = crate::support::phone::Phone::registered(&demo, &member, 1);
    let group = json!({"name": "front", "members": [{"to": member.number}], "music": "hold-music"});
    let number = json!({"number": "640", "to": {"ring_group": "front"}});
    apply(&demo, json!({"hold_music": "jazz", "ring_groups": [group], "numbers": [number]}));
    dial(&caller, "640");
    let ringing = desk.ring_incoming();
    await_tone(&caller, HIGH);
    caller.0.hang_up();
    desk.await_cancel(&ringing);
}

#[test]
fn a_conference_is_wideband_although_one_participant_has_g711() {
    let demo = Demo::start();
    let voices = [(G722, HIGH), ("PCMU/8000/1", 0.0), (OPUS, LOW)];
    let phones = voices.map(|(codecs, hertz)| phone(&demo, codecs, hertz));
    // The conference calls the third phone.
    let room = json!({"name": "hall", "calls": [phones[2].1.number]});
    apply(&demo, json!({"rooms": [room], "numbers": [{"number": "810", "to": {"room": "hall"}}]}));
    phones[..2].iter().for_each(|phone| dial(phone, "810"));
    phones.iter().zip([LOW, LOW, HIGH]).for_each(|(phone, hertz)| await_tone(phone, hertz));
    phones.iter().for_each(|(phone, _)| phone.hang_up());
    demo.await_no_calls(&phones[0].1);
}

#[test]
fn a_voicemail_message_is_recorded_and_played_in_wideband() {
    let demo = Demo::start();
    let (caller, owner) = (phone(&demo, G722, HIGH), phone(&demo, OPUS, LOW));
    let step = json!({"voicemail": {"of": owner.1.number, "greeting": "beep", "longest": "5s"}});
    let flow = json!({"name": "box", "start": "box", "steps": {"box": step}});
    apply(&demo, json!({"flows": [flow], "numbers": [{"number": "611", "to": {"flow": "box"}}]}));
    dial(&caller, "611");
    let message = eventually(TIMEOUT, "the message", || demo.items(1, "/v1/tenants/acme/messages").pop());
    let path = format!("/v1/tenants/acme/messages/{}/sound", message["id"].as_str().expect("an id"));
    let file = scratch("wideband-message").join("message.wav");
    std::fs::write(&file, demo.download(2, &path)).expect("a file");
    let stored = tone::read(&file).expect("a WAV file");
    assert_eq!((stored.rate, Some(stored.seconds() as u64)), (16_000, message["seconds"].as_u64()));
    assert!(stored.last_second().energy_share(HIGH) > 0.8);
    dial(&owner, "*97");
    await_tone(&owner, HIGH);
    hang_up(&demo, &owner);
}
