//! Tests of the opt-out list.

use super::*;
use crate::messaging::chat::{ChatAction, ConversationKey, SendChat};
use crate::privacy::PrivacyAction;

impl World {
    fn hears(&mut self, text: &str) {
        self.receive(1, &units(text), None);
    }

    fn opted_out(&self) -> Vec<&str> {
        self.state.all_of::<SmsOptOut>(ACME).map(|one| one.number.as_str()).collect()
    }
}

fn is_opt_out<T>(result: Result<T, Refusal>) -> bool {
    matches!(result, Err(Refusal::Invalid { why, .. }) if why.code() == Some(tandem_callflow::ReasonCode::OptedOut))
}

#[test]
fn only_a_whole_keyword_changes_the_list() {
    let mut world = World::new();
    for (stop, start) in
        [("STOP", "START"), (" Stop all. ", "unstop!"), ("ARRÊT", "Opt-in"), ("opt out \u{1f6d1}", "start")]
    {
        world.hears(stop);
        assert_eq!(world.opted_out(), [MOBILE], "{stop}");
        world.hears("Yes");
        assert_eq!(world.opted_out(), [MOBILE]);
        world.hears(start);
        assert!(world.opted_out().is_empty(), "{start}");
    }
    // U+0378 is unassigned, and may be a letter in a later Unicode version.
    for text in ["Stop by at five", "Cancel 2", "Stop\u{378}"] {
        world.hears(text);
        assert!(world.opted_out().is_empty(), "{text}");
    }
}

#[test]
fn no_did_and_no_sender_of_the_tenant_reaches_a_listed_number() {
    let mut world = World::new();
    world.did("acme", "+442079460101");
    world.hears("STOP");
    assert_eq!(world.texts(), ["STOP"], "the keyword is delivered too");
    assert!(is_opt_out(world.send_as("", MOBILE, "Hello")));
    let conversation = ConversationKey::sms("+442079460101", MOBILE);
    let chat =
        SendChat { tenant: ACME, from: "101".into(), conversation, text: "Hello".into(), original: None };
    assert!(is_opt_out(world.run(ChatAction::Send(chat))));
    assert_eq!(world.balance(ACME), "1.00");
    world.send_as("", "+447700900124", "Hello").unwrap();
    world.hears("START");
    world.send_as("", MOBILE, "Hello").unwrap();
}

#[test]
fn a_queued_message_fails_with_a_refund_after_an_opt_out() {
    let mut world = World::new();
    let id = world.claimed(1);
    world.report(id, 7, Progress::Deferred).unwrap();
    world.put::<SmsOptOut>("acme", json!({"number": MOBILE}));
    world.report(id, 8, Progress::Claimed).unwrap();
    assert_eq!(world.names(), ["sms.queued", "sms.failed"]);
    assert_eq!(world.events[1].details.error, "the recipient has opted out");
    assert_eq!((world.balance(ACME), world.state.sms.outbound.len()), ("1.00".into(), 0));
}

#[test]
fn a_recipient_that_the_gateway_blocks_gets_onto_the_list() {
    for (why, listed) in [("no route", 0), (OPTED_OUT, 1)] {
        let mut world = World::new();
        let id = world.claimed(1);
        world.report(id, 7, Progress::Refused(why.into())).unwrap();
        assert_eq!(world.opted_out().len(), listed, "{why}");
    }
}

#[test]
fn a_stop_counts_while_the_did_has_no_sms() {
    let mut world = World::new();
    world.put::<Number>("acme", json!({"number": DID, "to": {"extension": "101"}}));
    world.hears("STOP");
    assert_eq!((world.opted_out(), world.texts()), (vec![MOBILE], vec![]));
}

#[test]
fn a_full_list_stops_the_tenants_messages_and_still_takes_a_stop() {
    let mut world = World::new();
    world.change_acme(|acme| acme.shares = Some([("sms_opt_outs".to_owned(), 1)].into()));
    world.put::<SmsOptOut>("acme", json!({"number": "+4930123456"}));
    let full = Refusal::LimitReached { name: "sms_opt_outs".into(), limit: 1 };
    assert_eq!(world.send_as("", MOBILE, "Hello"), Err(full));
    world.hears("STOP");
    assert_eq!(world.opted_out(), [MOBILE, "+4930123456"]);
}

#[test]
fn an_erasure_keeps_the_entry() {
    for (version, left) in [(5, 0), (6, 1)] {
        let mut world = World::new();
        world.state.common.apply_version = version;
        world.put::<SmsOptOut>("acme", json!({"number": MOBILE}));
        world.run(PrivacyAction::Erase(ACME, MOBILE.into())).unwrap();
        assert_eq!(world.opted_out().len(), left);
    }
}

#[test]
fn version_4_keeps_no_list() {
    let mut world = World::new();
    world.state.common.apply_version = 4;
    let keyword = super::super::opt_out::Keyword::of(&world.state, "STOP");
    assert_eq!(keyword, None);
}
