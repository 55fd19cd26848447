//! Voice agents and listeners, with a bot that the test drives.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use serde_json::{Value, json};
use std::io::{Read, Write};
use tandem_media::g711::Law;

use crate::support::bot::{Bot, FlowCall, Session, Voice};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

pub(crate) const SECRET: &str = "a-secret-of-the-bot";

/// Callers of 700 talk to the bot, and reach `desk` if it fails. A minute of a stream costs 0.60.
pub(crate) fn configure(demo: &Demo, url: &str, desk: &str) {
    let stream = json!({"url": url, "token": "bot", "parameters": {"lang": "en"}});
    demo.apply(&json!({
        "inner_networks": [{"network": "127.0.0.0/8"}],
        "rate_decks": [{"name": "retail", "currency": "GBP", "stream_per_minute": "0.60"}],
        "tenants": [{"name": "acme", "currency": "GBP", "account": {"rate_deck": "retail", "balance": "50.00"},
            "stream_tokens": [{"name": "bot", "secret": SECRET}],
            "queues": [{"name": "sales", "agents": [desk]}],
            "numbers": [{"number": "700", "to": {"flow": "agent"}}, {"number": "701", "to": {"flow": "forked"}}],
            "flows": [
                {"name": "agent", "start": "bot", "steps": {
                    "bot": {"stream": stream, "then": {"failed": "desk"}},
                    "desk": {"dial": {"to": [desk]}}}},
                {"name": "forked", "start": "fork", "steps": {
                    "fork": {"stream": {"url": url, "listen_only": true}, "then": {"done": "desk"}},
                    "desk": {"dial": {"to": [desk]}}}}]}]
    }));
    demo.await_applied();
}

#[test]
fn a_bot_talks_transfers_and_hangs_up_and_a_listener_hears_both_parties() {
    let demo = Demo::start();
    let (bot, mut desk) = (Bot::start(&demo), Phone::registered(&demo, &demo.account(), 1));
    configure(&demo, &bot.url, &desk.account.number);
    conversation_with_transfer(&demo, &bot, &mut desk);
    garbage_takes_the_failed_branch(&demo, &bot, &mut desk);
    transfer_to_a_queue(&demo, &bot, &mut desk);
    the_bot_ends_calls(&demo, &bot);
    fork_from_a_flow(&demo, &bot, &mut desk);
}

#[test]
fn a_listener_gets_silence_while_the_recording_is_paused() {
    let demo = Demo::start();
    let (bot, mut desk) = (Bot::start(&demo), Phone::registered(&demo, &demo.account(), 1));
    configure(&demo, &bot.url, &desk.account.number);
    demo.apply(&json!({"tenants": [{"name": "acme", "recording": {},
        "extensions": [{"number": desk.account.number, "record": "always"}]}]}));
    demo.await_applied();
    let (_caller, agent) = (FlowCall::begin(&demo, "700"), bot.next_session());
    let call = format!("/v1/tenants/acme/calls/{}", agent.first("start")["callSid"].as_str().expect("an ID"));
    agent.send(&json!({"event": "transfer", "transfer": {"to": desk.account.number}}));
    let mut taken = desk.incoming();
    desk.answer(&mut taken, 200, "OK");
    let voice = Voice::start(&desk, &taken.invite, 0x23);
    voice.await_hearing(FlowCall::OCTET);
    agent.first("stop");
    let send = |method, path, body: Value| {
        let reply = demo.request(2, method, &format!("{call}/{path}"), &body.to_string());
        assert!(matches!(reply, Ok((200 | 201, _))), "{reply:?}");
    };
    send("POST", "streams", json!({"url": bot.url}));
    let listener = bot.next_session();
    let hears = |octets: [u8; 2]| {
        listener.forget();
        listener.await_audio("inbound", |frame| frame == [octets[0]; 160]);
        listener.await_audio("outbound", |frame| frame == [octets[1]; 160]);
    };
    let talk = [FlowCall::OCTET, 0x23];
    hears(talk);
    for (recording, octets) in [(false, [0xff; 2]), (true, talk)] {
        send("PUT", "recording", json!({"recording": recording}));
        hears(octets);
    }
}

fn conversation_with_transfer(demo: &Demo, bot: &Bot, desk: &mut Phone) {
    let (mut caller, session) = (FlowCall::begin(demo, "700"), bot.next_session());
    let id = check_start(&session, bot, &caller);
    exchange_audio_dtmf_and_marks(&session, &mut caller);

    session.send(&json!({"event": "transfer", "transfer": {"to": desk.account.number}}));
    let mut taken = desk.incoming();
    desk.answer(&mut taken, 200, "OK");
    let desk_voice = Voice::start(desk, &taken.invite, 0x23);
    desk_voice.await_hearing(FlowCall::OCTET);
    assert_eq!(session.first("stop")["callSid"], id);
    assert_eq!(hang_up_as_twilio_bot(demo, &id, SECRET), 404, "the bot no longer has the call");

    fork_through_the_api(demo, bot, &id);
    caller.phone.hang_up(&mut caller.call);
    desk.await_bye(&taken);
    check_charges(demo, &caller);
}

/// Returns the call's ID.
fn check_start(session: &Session, bot: &Bot, caller: &FlowCall) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, SECRET.as_bytes());
    assert_eq!(session.signature, Some(STANDARD.encode(hmac::sign(&key, bot.url.as_bytes()))));
    let start = session.first("start");
    let parameters = json!({"lang": "en", "from_number": caller.phone.account.number, "to_number": "700"});
    assert_eq!((&start["customParameters"], &start["tracks"]), (&parameters, &json!(["inbound"])));
    assert_eq!(start["mediaFormat"], json!({"encoding": "audio/x-mulaw", "sampleRate": 8000, "channels": 1}));
    start["callSid"].as_str().expect("an ID").to_owned()
}

fn exchange_audio_dtmf_and_marks(session: &Session, caller: &mut FlowCall) {
    session.await_audio("inbound", |frame| frame == [FlowCall::OCTET; 160]);
    session.say(0x31, 10);
    session.mark("greeted");
    caller.voice.await_hearing(0x31);
    session.find("mark", |mark| mark["name"] == "greeted");
    // Without `clear`, this mark would return after a minute.
    session.say(0x32, 3_000);
    session.mark("interrupted");
    caller.voice.await_hearing(0x32);
    session.send(&json!({"event": "clear"}));
    session.find("mark", |mark| mark["name"] == "interrupted");
    caller.phone.send_dtmf(&mut caller.call, '5');
    assert_eq!(session.first("dtmf")["digit"], "5");
}

fn fork_through_the_api(demo: &Demo, bot: &Bot, id: &str) {
    let path = format!("/v1/tenants/acme/calls/{id}/streams");
    let fork = |body: Value| demo.request(2, "POST", &path, &body.to_string()).expect("the node answers");
    assert_eq!(fork(json!({"url": "https://no-websocket.example"})).0, 422);
    let (status, body) = fork(json!({"url": bot.url, "format": "pcm16"}));
    assert_eq!(status, 201, "{body}");
    let listener = bot.next_session();
    for (track, octet) in [("inbound", FlowCall::OCTET), ("outbound", 0x23)] {
        let level = Law::Mu.decode(octet).to_le_bytes();
        listener.await_audio(track, |frame| frame.len() == 640 && frame.ends_with(&level));
    }
    let sid = listener.first("start")["streamSid"].as_str().expect("an ID").to_owned();
    assert_eq!(demo.request(3, "DELETE", &format!("{path}/{sid}"), "").expect("the node answers").0, 204);
    listener.first("stop");
    let streams = demo.items(3, &format!("{path}?consistent=true"));
    assert_eq!(streams.iter().map(|stream| &stream["cause"]).collect::<Vec<_>>(), ["completed", "stopped"]);
}

fn check_charges(demo: &Demo, caller: &FlowCall) {
    let cdrs = eventually(SOON, "a CDR for each stream", || {
        Some(demo.cdrs(1, &caller.phone.account, "stream")).filter(|cdrs| cdrs.len() == 2)
    });
    for cdr in &cdrs {
        let cost: f64 = cdr["cost"].as_str().expect("a cost").parse().expect("a number");
        assert_eq!(
            Some((cost * 100.0).round() as u64),
            cdr["billed_s"].as_u64(),
            "a second costs 0.01: {cdr}"
        );
        eventually(SOON, "its ledger entry", || {
            demo.items(1, "/v1/tenants/acme/ledger").into_iter().find(|entry| entry["cdr"] == cdr["id"])
        });
    }
}

/// The desk's phone rings, and answers. Then the caller hangs up.
pub(crate) fn expect_at_desk(caller: &mut FlowCall, desk: &mut Phone) {
    let mut taken = desk.incoming();
    desk.answer(&mut taken, 200, "OK");
    desk.await_ack(&taken);
    caller.phone.hang_up(&mut caller.call);
    let bye = desk.await_request("BYE");
    desk.reply(&bye, 200, "OK");
}

pub(crate) fn await_last_error(demo: &Demo, part: &str) {
    eventually(SOON, &format!("the flow's last error says {part:?}"), || {
        let flow: Value = serde_json::from_str(&demo.get(1, "/v1/tenants/acme/flows/agent").ok()?.1).ok()?;
        flow["last_error"].as_str()?.contains(part).then_some(())
    });
}

fn garbage_takes_the_failed_branch(demo: &Demo, bot: &Bot, desk: &mut Phone) {
    let (mut caller, session) = (FlowCall::begin(demo, "700"), bot.next_session());
    session.send_text("<html>");
    expect_at_desk(&mut caller, desk);
    await_last_error(demo, "not a JSON object");
}

fn transfer_to_a_queue(demo: &Demo, bot: &Bot, desk: &mut Phone) {
    let events = demo.all_events(1);
    let (mut caller, session) = (FlowCall::begin(demo, "700"), bot.next_session());
    session.send(&json!({"event": "transfer", "transfer": {"queue": "sales"}}));
    expect_at_desk(&mut caller, desk);
    eventually(SOON, "the queue has offered the call", || {
        events.received().into_iter().find(|event| event["event"] == "queue.offered")
    });
}

fn the_bot_ends_calls(demo: &Demo, bot: &Bot) {
    let (mut caller, session) = (FlowCall::begin(demo, "700"), bot.next_session());
    session.say(0x33, 10);
    session.send(&json!({"event": "hangup"}));
    session.close();
    caller.voice.await_hearing(0x33);
    caller.await_bye();

    let (mut caller, session) = (FlowCall::begin(demo, "700"), bot.next_session());
    let id = session.first("start")["callSid"].as_str().expect("an ID").to_owned();
    assert_eq!(hang_up_as_twilio_bot(demo, &id, "another-secret-entirely"), 401);
    assert_eq!(hang_up_as_account(demo, "ACacme", &id, SECRET), 200, "as Twilio's libraries require");
    caller.await_bye();
}

fn fork_from_a_flow(demo: &Demo, bot: &Bot, desk: &mut Phone) {
    let mut caller = Phone::registered(demo, &demo.account(), 1);
    let mut call = caller.call("701");
    let mut taken = desk.incoming();
    desk.answer(&mut taken, 200, "OK");
    let answer = caller.expect(&mut call, 200);
    let _voice = Voice::start(&caller, &answer, 0x24);
    let listener = bot.next_session();
    listener.await_audio("inbound", |frame| frame == [0x24; 160]);
    caller.hang_up(&mut call);
    listener.first("stop");
}

/// Sends Twilio's request for hanging up to node 2, and returns the status.
pub(crate) fn hang_up_as_twilio_bot(demo: &Demo, id: &str, secret: &str) -> u16 {
    hang_up_as_account(demo, "acme", id, secret)
}

fn hang_up_as_account(demo: &Demo, account: &str, id: &str, secret: &str) -> u16 {
    let login = STANDARD.encode(format!("{account}:{secret}"));
    let request = format!(
        "POST /2010-04-01/Accounts/{account}/Calls/{id}.json HTTP/1.1\r\nHost: tandem\r\nAuthorization: Basic {login}\r\n\
         Content-Type: application/x-www-form-urlencoded\r\nContent-Length: 16\r\nConnection: close\r\n\r\n\
         Status=completed"
    );
    let (mut tcp, mut response) =
        (std::net::TcpStream::connect((*demo.sip(2).ip(), 8080)).expect("the API"), String::new());
    tcp.write_all(request.as_bytes()).and_then(|()| tcp.read_to_string(&mut response)).expect("a response");
    response[9..12].parse().expect("a status")
}
