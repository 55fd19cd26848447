//! Speech with real models, with a server that hangs or sends garbage, and across the loss of the leader.

use std::time::Duration;

use serde_json::{Value, json};

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::mails::MailServer;
use crate::support::speech::{SpeechServer, await_mail_text, await_transcript, hang_up_after};
use crate::support::tone::{self, Recording};
use crate::support::{SOON, eventually, scratch};

#[track_caller]
fn call(demo: &Demo, node: u8, method: &str, path: &str, body: &Value) -> Value {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let (status, text) = demo.request(node, method, path, &body).expect("the node answers");
    assert!(status < 300, "{path}: {status} {text}");
    serde_json::from_str(&text).unwrap_or_default()
}

/// Like `call`, for a request that waits for a real model.
#[track_caller]
fn call_patiently(demo: &Demo, method: &str, path: &str, body: &Value) -> Value {
    let (url, token) = (format!("http://{}:8080{path}", demo.sip(1).ip()), demo.token());
    let mut curl = std::process::Command::new("curl");
    curl.args(["--silent", "--noproxy", "*", "--max-time", "200", "-X", method, &url]);
    curl.args(["-H", &format!("Authorization: Bearer {token}"), "-H", "Content-Type: application/json"]);
    let output = curl.args(["--data", &body.to_string()]).output().expect("curl");
    serde_json::from_slice(&output.stdout).expect("a JSON response")
}

fn download(demo: &Demo, path: &str) -> Recording {
    let file = scratch("speech-download").join("audio.wav");
    std::fs::write(&file, demo.download(1, path)).expect("a file");
    tone::read(&file).expect("a WAV file")
}

fn phone(demo: &Demo, account: &Account, nth: u16, hertz: f64) -> Baresip {
    let phone =
        Baresip::start_at((demo.host(), 5060 + 10 * nth).into(), "udp", account, demo.sip(1).into(), hertz);
    (1..=3).for_each(|node| demo.await_registrations(node, account, 1));
    phone
}

fn await_error(demo: &Demo, part: &str) {
    eventually(SOON * 3, part, || {
        call(demo, 2, "GET", "/v1/tenants/acme/speech", &Value::Null)["last_error"]
            .as_str()?
            .contains(part)
            .then_some(())
    });
}

/// A WAV file of one minute that repeats 16 kHz audio at 8 kHz.
fn repeated(audio: &Recording) -> Vec<u8> {
    let halved = audio.samples.chunks_exact(2).map(|two| two[0].midpoint(two[1]));
    let samples = halved.chain([0; 4_000]).cycle().take(60 * 8_000);
    let mut file =
        b"RIFF\x24\xa6\x0e\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x80\x3e\0\0\x02\0\x10\0".to_vec();
    file.extend(b"data\0\xa6\x0e\0");
    file.extend(samples.flat_map(i16::to_le_bytes));
    file
}

#[test]
fn whisper_transcribes_a_voicemail_that_piper_has_spoken() {
    let server = SpeechServer::with_models("speech-models");
    let (demo, mails) = (Demo::start(), MailServer::start("speech-models-mails"));
    let (desk, a) = (demo.account(), demo.account());
    server.serve(
        &demo,
        (&desk, &mails),
        &json!({"start": {"voicemail": {"of": desk.number, "greeting": "beep"}}}),
    );
    call(&demo, 1, "PUT", "/v1/tenants/acme/speech", &json!({"language": "en"}));
    let test = call_patiently(&demo, "POST", "/v1/speech-services/local/test", &json!({}));
    assert!(test["transcript"].as_str().is_some_and(|text| text.contains("message")), "{test}");

    let text = json!({"text": "Good morning. Please call me back about the meeting tomorrow."});
    assert_eq!(
        call_patiently(&demo, "PUT", "/v1/tenants/acme/objects/words/text", &text)["text"],
        text["text"]
    );
    let caller = phone(&demo, &a, 1, 500.0);
    caller.replace_audio(&repeated(&download(&demo, "/v1/tenants/acme/objects/words")));
    caller.command("dial", &format!("sip:600@{}", a.domain));
    hang_up_after(&caller, 16.0);

    let message = await_transcript(&demo, 3, "messages", "done");
    for text in [message["transcript"]["text"].to_string(), await_mail_text(&mails)] {
        assert!(["call me", "tomorrow"].iter().all(|word| text.to_lowercase().contains(word)), "{text}");
    }
}

#[test]
fn a_hanging_server_costs_neither_the_call_nor_the_mail_and_the_next_leader_transcribes() {
    let (demo, server) = (Demo::start(), SpeechServer::with_tones("speech-hangs"));
    let (desk, a, mails) = (demo.account(), demo.account(), MailServer::start("speech-hangs-mails"));
    server.serve(
        &demo,
        (&desk, &mails),
        &json!({
            "start": {"say": {"speak": "Guten Tag.", "text": "one-moment"}, "then": {"done": "box"}},
            "box": {"voicemail": {"of": desk.number, "greeting": "beep"}},
        }),
    );
    demo.apply(&json!({"speech_services": [server.resource("500ms", "3s")]}));
    call(&demo, 1, "PUT", "/v1/tenants/acme/speech", &json!({"language": "de"}));
    demo.await_applied();
    server.set_fault("hang", true);

    let (caller, german) = (phone(&demo, &a, 1, 500.0), download(&demo, "/v1/prompt-sets/de/one-moment"));
    caller.command("dial", &format!("sip:600@{}", a.domain));
    let heard = eventually(SOON * 3, "the German prompt", || {
        caller.received_audio().filter(|heard| heard.similarity_to(&german) > 0.9)
    });
    await_error(&demo, "longer than 500 ms");
    hang_up_after(&caller, heard.seconds() + 7.0);
    let mail = await_mail_text(&mails);
    assert!(mail.contains("eine Nachricht für") && mail.trim_end().ends_with("*97."), "{mail}");

    eventually(SOON, "the leader's request", || server.requests("transcriptions").pop());
    let leader = demo.leader(1).expect("a leader");
    let other = leader % 3 + 1;
    await_transcript(&demo, other, "messages", "pending");
    demo.kill(leader);
    server.set_fault("hang", false);
    assert_eq!(
        await_transcript(&demo, other, "messages", "done")["transcript"]["text"],
        "A tone of 500 hertz."
    );
    assert_eq!(server.requests("transcriptions").pop().expect("a request")["language"], "de");
}

#[test]
fn a_recording_has_two_speakers_after_garbage_and_its_transcript_goes_with_it() {
    let (demo, server) = (Demo::start(), SpeechServer::with_tones("speech-recording"));
    let (a, b, mails) = (demo.account(), demo.account(), MailServer::start("speech-recording-mails"));
    server.serve(&demo, (&b, &mails), &json!({"start": {"hangup": {}}}));
    demo.apply(&json!({"tenants": [{"name": "acme", "recording": {},
        "extensions": [{"number": a.number, "record": "always"}]}]}));
    server.set_fault("garbage", true);
    let (ann, bob) = (phone(&demo, &a, 1, 500.0), phone(&demo, &b, 2, 1_300.0));
    ann.dial(&b);
    for (phone, hertz) in [(&ann, 1_300.0), (&bob, 500.0)] {
        eventually(Duration::from_secs(30), "the remote tone", || {
            phone.received_audio().filter(|heard| heard.seconds_with_tone(hertz) >= 4)
        });
    }
    ann.hang_up();
    await_error(&demo, "not JSON");
    server.set_fault("garbage", false);

    let recording = await_transcript(&demo, 3, "recordings", "done");
    let path = format!("/v1/tenants/acme/recordings/{}", recording["id"].as_str().expect("an ID"));
    let transcript = call(&demo, 3, "GET", &format!("{path}/transcript"), &Value::Null);
    let turns = transcript["turns"].as_array().expect("turns");
    for (account, text) in [(&a, "A tone of 500 hertz."), (&b, "A tone of 1300 hertz.")] {
        let own: Vec<_> = turns.iter().filter(|turn| turn["number"] == account.number.as_str()).collect();
        assert!(own.iter().any(|turn| turn["text"] == text), "{transcript}");
    }
    eventually(SOON, "the error is cleared", || {
        call(&demo, 2, "GET", "/v1/speech-services/local", &Value::Null)["last_error"].is_null().then_some(())
    });
    call(&demo, 3, "DELETE", &path, &Value::Null);
    assert_eq!(demo.get(3, &format!("{path}/transcript")).expect("the node answers").0, 404);
}

#[test]
fn a_cached_text_plays_at_any_node_while_the_server_sends_garbage() {
    let (demo, server) = (Demo::start(), SpeechServer::with_tones("speech-cache"));
    let (a, b, mails) = (demo.account(), demo.account(), MailServer::start("speech-cache-mails"));
    server.serve(
        &demo,
        (&b, &mails),
        &json!({"start": {"say": {"speak": "Hello."}, "then": {"done": "start"}}}),
    );
    for (account, node) in [(&a, 1), (&b, 2)] {
        let at = (demo.host(), 5060 + 10 * u16::from(node)).into();
        let caller = Baresip::start_at(at, "udp", account, demo.sip(node).into(), 500.0);
        demo.await_registrations(node, account, 1);
        caller.command("dial", &format!("sip:600@{}", account.domain));
        eventually(SOON * 3, "the text", || {
            caller.received_audio().filter(|heard| heard.seconds_with_tone(900.0) >= 1)
        });
        eventually(SOON, "the object", || {
            demo.items(2, "/v1/tenants/acme/objects").into_iter().find(|one| one["text"] == "Hello.")
        });
        caller.hang_up();
        server.set_fault("garbage", true);
    }
    assert_eq!(server.requests("speech").len(), 1);
}
