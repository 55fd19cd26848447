mod opt_outs;

use serde_json::{Value, json};
use tandem_encoding::ApplyVersion;

use super::gateway::sms_gateway_for;
use super::*;
use crate::archive::ArchivePayload;
use crate::command::Command;
use crate::commerce::Probation;
use crate::commerce::dunning::DunningAction;
use crate::config::*;
use crate::event::EventKind;
use crate::fixture::*;
use crate::messaging::chat::ChatRecord;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::{NEWEST_APPLY_VERSION, State};

const ACME: TenantId = TenantId(1);
const DID: &str = "+442079460100";
const MOBILE: &str = "+447700900123";

/// Acme has 1.00, pays 0.04 a part, and lists extension 101 on its DID.
struct World {
    state: State,
    seq: u64,
    events: Vec<SmsEvent>,
    /// The sum of the chat stream's bookings.
    booked: Money,
}

impl World {
    fn new() -> World {
        let state = with_account("1.00").at_version(NEWEST_APPLY_VERSION);
        let mut world = World { state, seq: 100, events: Vec::new(), booked: Money(0) };
        let prices = json!([{"prefix": "+4", "per_part": "0.10"}, {"prefix": "+44", "per_part": "0.04"}]);
        world.put::<RateDeck>("", json!({"name": "retail", "currency": "GBP", "sms": prices}));
        world.gateway(json!({"name": "carrier"}));
        world.did("acme", DID);
        world
    }

    fn run(&mut self, command: impl Into<Command>) -> Outcome {
        self.seq += 1;
        let now = self.state.time.0;
        let applied = run_at(&mut self.state, now, propose(1, self.seq, command.into()));
        for archived in &applied.archive {
            let ArchivePayload::Chat(record) = &archived.record.payload else { continue };
            let details = match &**record {
                ChatRecord::Message(message) => message.sms.as_ref().unwrap(),
                ChatRecord::Update(update) => &update.sms,
            };
            self.booked = self.booked.plus(details.bookings.iter().map(|(_, cost)| *cost).sum());
        }
        for event in applied.events {
            if let EventKind::Sms(event) = event.kind {
                self.events.push(*event);
            }
        }
        let restored =
            State::decode_snapshot(&self.state.encode_snapshot(), ApplyVersion(NEWEST_APPLY_VERSION));
        assert_eq!(restored.unwrap().sms, self.state.sms);
        applied.outcomes[0].clone()
    }

    fn put<T: ResourceTable>(&mut self, tenant: &str, resource: Value) {
        let change = ConfigChange::put(tenant, serde_json::from_value::<T>(resource).unwrap());
        self.run(configure(vec![change])).unwrap();
    }

    fn gateway(&mut self, mut fields: Value) {
        (fields["url"], fields["account"], fields["secret"]) =
            ("smpp://smsc:2775".into(), "a".into(), "b".into());
        self.put::<SmsGateway>("", fields);
    }

    fn did(&mut self, tenant: &str, did: &str) {
        self.put::<Number>(
            tenant,
            json!({"number": did, "to": {"extension": "101"}, "sms": {"extensions": ["101"]}}),
        );
    }

    fn change_acme(&mut self, change: impl FnOnce(&mut Tenant)) {
        let mut acme = self.state.tenant(ACME).unwrap().clone();
        change(&mut acme);
        self.run(configure(vec![ConfigChange::tenant(acme)])).unwrap();
    }

    fn send_as(&mut self, extension: &str, to: &str, text: &str) -> Result<MessageId, Refusal> {
        let [did, remote, text, extension] = [DID, to, text, extension].map(str::to_owned);
        match self.run(SmsAction::Send(NewSms { tenant: ACME, did, remote, text, extension }))? {
            Reply::SmsQueued(id) => Ok(id),
            other => panic!("{other:?}"),
        }
    }

    /// Sends a message with this many parts, and claims it with the token 7.
    fn claimed(&mut self, parts: usize) -> MessageId {
        let id = self.send_as("101", MOBILE, &"a".repeat(parts * 150)).unwrap();
        self.report(id, 7, Progress::Claimed).unwrap();
        id
    }

    fn report(&mut self, id: MessageId, claim: u64, progress: Progress) -> Outcome {
        self.run(SmsAction::Report { id, claim, progress })
    }

    fn accept(&mut self, id: MessageId, reference: &str) {
        self.report(id, 7, Progress::Accepted { reference: reference.into(), is_last: false }).unwrap();
    }

    fn receipt(&mut self, reference: &str, result: ReceiptResult) {
        let receipt =
            Receipt { gateway: "carrier".into(), reference: reference.into(), message: None, result };
        self.run(SmsAction::Receipt(receipt)).unwrap();
    }

    fn receive(&mut self, session: u64, text: &[u16], place: Option<(u8, u8)>) {
        let concatenation = place.map(|(number, total)| Concatenation { reference: 9, total, number });
        let (gateway, did, remote) = ("carrier".into(), DID.into(), MOBILE.into());
        let fingerprint = format!("{text:?}{place:?}");
        let sms =
            InboundSms { gateway, did, remote, text: text.to_vec(), concatenation, fingerprint, session };
        self.run(SmsAction::Receive(sms)).unwrap();
    }

    fn expire_after(&mut self, minutes: u64) {
        assert!(!self.state.sms.has_expired_sms(&self.state.common));
        self.state.common.time = self.state.time.plus_ms(minutes * 60_000);
        assert!(self.state.sms.has_expired_sms(&self.state.common));
        self.run(SmsAction::Expire).unwrap();
        assert!(!self.state.sms.has_expired_sms(&self.state.common));
    }

    fn names(&self) -> Vec<&str> {
        self.events.iter().map(SmsEvent::name).collect()
    }

    fn texts(&self) -> Vec<&str> {
        self.events.iter().map(|event| event.text.as_str()).collect()
    }

    fn balance(&self, tenant: TenantId) -> String {
        self.state.billing.accounts()[&tenant].balance.to_string()
    }
}

fn units(text: &str) -> Vec<u16> {
    text.encode_utf16().collect()
}

#[test]
fn receipts_in_any_order_give_one_final_state() {
    let mut world = World::new();
    let id = world.claimed(3);
    world.receipt("c", ReceiptResult::Delivered);
    world.accept(id, "a");
    world.receipt("a", ReceiptResult::Delivered);
    world.accept(id, "b");
    world.accept(id, "c");
    assert_eq!(world.names(), ["sms.queued", "sms.sent"]);
    world.receipt("b", ReceiptResult::Delivered);
    world.receipt("b", ReceiptResult::Failed("late".into()));
    assert_eq!(world.names(), ["sms.queued", "sms.sent", "sms.delivered"]);
    assert_eq!((world.balance(ACME), world.booked), ("0.88".into(), Money(120_000)));
    assert!(world.state.sms.outbound.is_empty());
}

#[test]
fn a_failed_message_is_refunded_once_at_both_levels() {
    let mut world = World::new();
    let markup = json!({"on": "retail", "percent": "50"});
    world.put::<RateDeck>("", json!({"name": "resale", "currency": "GBP", "markup": markup}));
    let account = world.state.tenant(ACME).unwrap().account.clone();
    world.run(configure(vec![ConfigChange::tenant(Tenant { account, ..tenant("partner") })])).unwrap();
    world.change_acme(|acme| {
        acme.reseller = "partner".into();
        acme.account.as_mut().unwrap().rate_deck = "resale".into();
    });
    let partner = world.state.reseller(ACME).unwrap();
    let id = world.claimed(2);
    assert_eq!([world.balance(ACME), world.balance(partner)], ["0.88", "0.92"]);
    for reference in ["a", "b"] {
        world.accept(id, reference);
    }
    for reference in ["a", "b"] {
        world.receipt(reference, ReceiptResult::Failed("absent".into()));
    }
    assert_eq!([world.balance(ACME), world.balance(partner)], ["1.00", "1.00"]);
    assert_eq!(world.names(), ["sms.queued", "sms.sent", "sms.failed"]);
    assert_eq!((world.booked, world.state.billing.accounts()[&ACME].day.spent), (Money(0), Money(0)));
}

#[test]
fn only_the_holder_of_the_claim_can_requeue_a_message() {
    let mut world = World::new();
    let id = world.claimed(1);
    assert!(world.report(id, 8, Progress::Claimed).is_err());
    assert!(world.report(id, 8, Progress::Deferred).is_err());
    world.report(id, 7, Progress::Lost("the leader changed".into())).unwrap();
    assert!(world.report(id, 8, Progress::Claimed).is_err());
    assert_eq!(world.state.sms.queued("carrier", TenantId(0)).count(), 0);
    world.report(id, 7, Progress::Deferred).unwrap();
    world.report(id, 8, Progress::Claimed).unwrap();
    assert_eq!(world.names(), ["sms.queued", "sms.unknown", "sms.queued"]);
    assert_eq!(world.balance(ACME), "0.96");
}

#[test]
fn a_webhook_resolves_an_unknown_outcome() {
    let mut world = World::new();
    let id = world.claimed(2);
    world.report(id, 7, Progress::Lost("timeout".into())).unwrap();
    for (remote, events) in [("+447700900999", 2), (MOBILE, 4)] {
        let (message, result) = (Some((id, remote.to_owned())), ReceiptResult::Delivered);
        let receipt =
            Receipt { gateway: "carrier".into(), reference: format!("SM{events}"), message, result };
        world.run(SmsAction::Receipt(receipt)).unwrap();
        assert_eq!(world.events.len(), events);
    }
    assert_eq!(world.names(), ["sms.queued", "sms.unknown", "sms.sent", "sms.delivered"]);
}

#[test]
fn refused_messages_change_nothing() {
    let mut world = World::new();
    let long = "a".repeat(1_531);
    for (extension, to, text, field) in [
        ("102", MOBILE, "hi", "from"),
        ("101", "0770", "hi", "to"),
        ("101", DID, "hi", "to"),
        ("101", "+33612345678", "hi", "to"),
        ("101", "+449098790000", "hi", "to"),
        ("101", MOBILE, " ", "text"),
        ("101", MOBILE, long.as_str(), "text"),
    ] {
        let refusal = world.send_as(extension, to, text).unwrap_err();
        assert!(
            matches!(&refusal, Refusal::Invalid { field: named, .. } if named == field),
            "{to}: {refusal}"
        );
    }
    assert_eq!((world.balance(ACME), &world.state.sms), ("1.00".into(), &Sms::default()));
}

#[test]
fn credit_limits_caps_and_probation_apply() {
    let mut world = World::new();
    world.claimed(1);
    assert_eq!(world.send_as("", "+4915112345678", &"a".repeat(1_500)), Err(Refusal::NoCredit));
    world.change_acme(|acme| acme.limits.sms_per_day = Some(1));
    assert!(matches!(world.send_as("", MOBILE, "hi"), Err(Refusal::LimitReached { limit: 1, .. })));
    world.change_acme(|acme| {
        acme.limits.sms_per_day = None;
        acme.account.as_mut().unwrap().spend_limits.extension_daily = Some(Money(50_000));
    });
    assert!(matches!(world.send_as("101", MOBILE, "hi"), Err(Refusal::SpendLimit(_))));
    world.send_as("", MOBILE, "hi").unwrap();
    world.put::<SpendCap>("", json!({"currency": "GBP", "daily": "0.10"}));
    assert!(matches!(world.send_as("", MOBILE, "hi"), Err(Refusal::SpendLimit(_))));
    let probation = Probation { until: None, daily_spend: Money(1_000_000), numbers: 1 };
    world.state.commerce.edit().customers.entry(ACME).or_default().probation = Some(probation);
    assert!(world.send_as("", "+4915112345678", "hi").unwrap_err().to_string().contains("new account"));
}

#[test]
fn a_restricted_tenant_receives_but_cannot_send() {
    let mut world = World::new();
    world.state.commerce.edit().customers.entry(ACME).or_default().dunning.action =
        Some(DunningAction::Restrict);
    assert_eq!(world.send_as("", MOBILE, "hi"), Err(Refusal::Suspended));
    world.receive(1, &units("hello"), None);
    assert_eq!(world.texts(), ["hello"]);
}

#[test]
fn a_hosted_did_needs_no_gateway() {
    let mut world = World::new();
    world
        .run(configure(vec![ConfigChange::tenant(tenant("globex")), put_extension("globex", "101")]))
        .unwrap();
    world.did("globex", "+442079460200");
    world.did("acme", "+442079460101");
    world.send_as("101", "+442079460101", "own").unwrap();
    assert_eq!(world.balance(ACME), "1.00");
    world.send_as("101", "+442079460200", "other").unwrap();
    assert_eq!((world.balance(ACME), world.texts()), ("0.96".into(), vec!["", "own", "", "other"]));
    assert!(world.state.sms.outbound.is_empty());
}

#[test]
fn the_most_specific_gateway_sends() {
    let mut world = World::new();
    world.gateway(json!({"name": "germany", "prefixes": ["+49"]}));
    world.gateway(json!({"name": "mobile", "senders": ["+447"]}));
    let chosen = |did, remote| {
        sms_gateway_for(&world.state.common, &world.state.numbers, did, remote).unwrap().name.as_str()
    };
    assert_eq!(
        [chosen(DID, MOBILE), chosen(DID, "+4930"), chosen(MOBILE, "+4930")],
        ["carrier", "germany", "mobile"]
    );
}

#[test]
fn a_message_that_waits_too_long_fails() {
    let mut world = World::new();
    world.send_as("", MOBILE, "hi").unwrap();
    world.expire_after(240);
    assert_eq!((world.names(), world.balance(ACME)), (vec!["sms.queued", "sms.failed"], "1.00".into()));
}

#[test]
fn parts_are_joined_across_sessions_and_a_repetition_is_dropped() {
    let mut world = World::new();
    let text = units("ab😀cd");
    world.receive(1, &text[3..], Some((2, 2)));
    world.receive(2, &text[..3], Some((1, 2)));
    world.receive(3, &text[..3], Some((1, 2)));
    world.receive(3, &units("yes"), None);
    world.receive(3, &units("yes"), None);
    assert_eq!(world.texts(), ["ab😀cd", "yes", "yes"]);
    assert!(world.state.sms.fragments.is_empty());
}

#[test]
fn an_incomplete_message_arrives_with_a_gap() {
    let mut world = World::new();
    world.receive(1, &units("one "), Some((1, 3)));
    world.receive(1, &units(" three"), Some((3, 3)));
    world.expire_after(10);
    assert_eq!(world.texts(), ["one […] three"]);
}

#[test]
fn an_sms_beyond_the_tenants_rate_is_deferred_and_its_repetition_is_delivered() {
    let mut world = World::new();
    world.change_acme(|acme| acme.shares = Some([("inbound_sms_per_minute".to_owned(), 1)].into()));
    world.receive(0, &[97], None);
    let (gateway, did, remote, fingerprint) = ("carrier".into(), DID.into(), MOBILE.into(), "second".into());
    let sms =
        InboundSms { gateway, did, remote, text: vec![98], concatenation: None, fingerprint, session: 0 };
    assert!(matches!(
        world.run(SmsAction::Receive(sms.clone())),
        Err(Refusal::LimitReached { limit: 1, .. })
    ));
    world.state.common.time = world.state.time.plus_ms(60_000);
    world.run(SmsAction::Receive(sms)).unwrap();
    assert_eq!(world.events.iter().map(|event| event.text.as_str()).collect::<Vec<_>>(), ["a", "b"]);
}

#[test]
fn a_further_incomplete_message_is_refused_at_the_tenants_share() {
    let mut world = World::new();
    world.change_acme(|acme| acme.shares = Some([("incomplete_sms".to_owned(), 1)].into()));
    world.receive(0, &units("first"), Some((1, 2)));
    let concatenation = Some(Concatenation { reference: 10, total: 2, number: 1 });
    let (gateway, did, remote, fingerprint) = ("carrier".into(), DID.into(), MOBILE.into(), "other".into());
    let sms =
        InboundSms { gateway, did, remote, text: units("other"), concatenation, fingerprint, session: 0 };
    let refusal = Refusal::LimitReached { name: "incomplete_sms".into(), limit: 1 };
    assert_eq!(world.run(SmsAction::Receive(sms)), Err(refusal));
    world.receive(0, &units("second"), Some((2, 2)));
    assert_eq!(world.state.sms.incomplete_of(ACME), 0);
}
