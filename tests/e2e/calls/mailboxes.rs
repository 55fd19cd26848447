//! Shared mailboxes, greetings and the login by PIN, with real calls.

use crate::support::carrier::{add_carrier, answer_next_call};
use crate::support::demo::Demo;
use crate::support::mails::{MailServer, header};
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::{SOON, eventually};
use serde_json::{Value, json};
use std::time::Duration;

const MESSAGES: &str = "/v1/tenants/acme/messages";
const DID: &str = "+442079460290";

fn press(phone: &mut Phone, call: &mut Call, keys: &str) {
    keys.chars().for_each(|key| phone.send_dtmf(call, key));
}

/// Skips the greeting of the mailbox that answers, speaks, and hangs up.
fn leave_message(demo: &Demo, caller: &mut Phone, mut call: Call) -> Value {
    let answer = caller.expect(&mut call, 200);
    press(caller, &mut call, "5");
    RtpEndpoint::new(caller.rtp_address(), Call::rtp_address_of(&answer)).send_for(Duration::from_secs(5));
    caller.hang_up(&mut call);
    eventually(SOON * 2, "the message", || demo.items(2, MESSAGES).into_iter().next())
}

fn await_logins(demo: &Demo, result: &str) {
    let metric = format!("tandem_mailbox_logins_total{{result=\"{result}\"}}");
    eventually(SOON, result, || demo.metric(1, &metric).filter(|count| *count >= 1.0));
}

/// Presses a key until the messages satisfy the predicate, because the step ignores keys while it opens the mailbox.
fn press_until(
    demo: &Demo,
    (phone, call): (&mut Phone, &mut Call),
    key: char,
    is_done: fn(&[Value]) -> bool,
) {
    eventually(SOON, "the key has its effect", || {
        phone.send_dtmf(call, key);
        is_done(&demo.items(2, MESSAGES)).then_some(())
    });
}

#[test]
fn a_shared_message_reaches_all_members_and_a_login_survives_a_node_failure() {
    let (demo, server) = (Demo::start(), MailServer::start("shared-mailbox"));
    let (ann, ben, visitor) = (demo.account(), demo.account(), demo.account());
    let emails = ["ann@acme.example", "ben@acme.example"];
    demo.apply(&json!({
        "mail_relays": [{"name": "main", "server": format!("smtp://127.0.0.1:{}", server.port),
            "from": "voicemail@provider.example"}],
        "tenants": [{"name": "acme", "mailboxes": [
            {"number": "8290", "pin": "258046", "members": [ann.number, ben.number], "emails": emails}]}],
    }));
    let summary = format!("sip:8290@{}\r\nVoice-Message: 1/0", ann.domain);
    // The second phone does not subscribe, and its node is the one that fails.
    let (mut ann, mut ben) = (Phone::registered(&demo, &ann, 2), Phone::registered(&demo, &ben, 1));
    let mut visitor = Phone::registered(&demo, &visitor, 1);
    ann.subscribe("8290", "message-summary");
    ann.await_notify("Voice-Message: 0/0");
    assert_eq!(visitor.try_subscribe("8290", "message-summary").status(), Some(403));

    let call = visitor.call("8290");
    assert_eq!(leave_message(&demo, &mut visitor, call)["extension"], "8290");
    ann.await_notify(&summary);
    ben.await_notify("Voice-Message: 1/0");
    let mails = eventually(SOON * 2, "both mails", || Some(server.mails()).filter(|mails| mails.len() == 2));
    for address in emails {
        assert!(mails.iter().any(|mail| header(mail, "To").contains(address)), "{address}");
    }

    let mut call = visitor.call("*98");
    let answer = visitor.expect(&mut call, 200);
    press(&mut visitor, &mut call, "8290#111111#");
    await_logins(&demo, "wrong");
    press(&mut visitor, &mut call, "8290#258046#");
    await_logins(&demo, "accepted");
    RtpEndpoint::new(visitor.rtp_address(), Call::rtp_address_of(&answer)).send_for(Duration::from_secs(2));
    demo.kill(1);
    visitor.set_server(demo.sip(2));
    let reinvite = visitor.accept_takeover_reinvite(&call);
    call.leg.refresh(&reinvite);
    press_until(&demo, (&mut visitor, &mut call), '3', <[Value]>::is_empty);
    ben.await_notify("Voice-Message: 0/0");
}

#[test]
fn a_pstn_caller_reaches_reception_and_with_the_pin_records_a_greeting_but_places_no_call() {
    let demo = Demo::start();
    let (desk, colleague) = (demo.account(), demo.account());
    let mailbox = json!({"number": "8290", "pin": "258046", "remote_access": true, "reception": desk.number});
    let numbers = json!([{"number": DID, "to": {"mailbox": "8290"}}]);
    let mut pstn = add_carrier(
        &demo,
        json!({"tenants": [{"name": "acme", "mailboxes": [mailbox], "numbers": numbers}]}),
    );
    let (mut desk, mut colleague) =
        (Phone::registered(&demo, &desk, 1), Phone::registered(&demo, &colleague, 1));
    let uri = format!("sip:{DID}@carrier.example");

    let mut call = pstn.call_unauthenticated(&uri);
    pstn.expect(&mut call, 200);
    press(&mut pstn, &mut call, "0");
    let answered = answer_next_call(&mut desk);
    desk.await_ack(&answered);
    pstn.hang_up(&mut call);
    assert!(desk.receives("BYE", SOON));

    let call = colleague.call("8290");
    leave_message(&demo, &mut colleague, call);
    let mut call = pstn.call_unauthenticated(&uri);
    let answer = pstn.expect(&mut call, 200);
    let audio = RtpEndpoint::new(pstn.rtp_address(), Call::rtp_address_of(&answer));
    press(&mut pstn, &mut call, "*");
    audio.send_for(Duration::from_secs(1));
    press(&mut pstn, &mut call, "258046#");
    await_logins(&demo, "accepted");
    press_until(&demo, (&mut pstn, &mut call), '6', |messages| messages[0]["heard"] == true);
    assert!(!colleague.receives("INVITE", Duration::from_secs(1)), "the call is returned");

    press(&mut pstn, &mut call, "0");
    audio.send_for(Duration::from_secs(1));
    press(&mut pstn, &mut call, "1");
    // The instruction and the beep take about four seconds.
    audio.send_for(Duration::from_secs(8));
    press(&mut pstn, &mut call, "#");
    let path = "/v1/tenants/acme/greetings/8290/standard";
    eventually(SOON * 2, "the greeting", || {
        demo.get(3, "/v1/tenants/acme/greetings/8290").ok().filter(|(_, text)| text.contains("standard"))
    });
    assert!(demo.download(3, path).starts_with(b"RIFF"));

    // A hang-up saves nothing, also not when a node finds the pieces in its spool, which takes 8 s.
    press(&mut pstn, &mut call, "2");
    audio.send_for(Duration::from_secs(7));
    pstn.hang_up(&mut call);
    std::thread::sleep(Duration::from_secs(10));
    assert_eq!(demo.get(3, "/v1/tenants/acme/greetings/8290/busy").unwrap().0, 404);
}
