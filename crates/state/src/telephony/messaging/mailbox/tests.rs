use serde_json::{Value, json};

use super::pin::{PinAttempt, is_weak};
use super::*;
use crate::command::{Command, IntegrationAction, Principal};
use crate::config::{Callflow, DialRules, Number, ResourceTable, RingGroup, Tenant};
use crate::event::EventKind;
use crate::fixture::{configure, extension, propose, put_extension, run, started};
use crate::outcome::{Applied, Refusal};

const ACME: TenantId = TenantId(1);

fn commit(state: &mut State, command: Command) -> Applied {
    let mut proposal = propose(1, state.position + 100, command);
    proposal.principal = Principal::Token("admin".into());
    let applied = run(state, proposal);
    assert_eq!(state.check_invariants(), Ok(()));
    applied
}

fn change(state: &mut State, changes: Vec<ConfigChange>) -> Result<(), Refusal> {
    commit(state, configure(changes)).outcomes[0].clone().map(drop)
}

fn put<T: ResourceTable>(state: &mut State, fields: Value) -> Result<(), Refusal> {
    change(state, vec![ConfigChange::put("acme", serde_json::from_value::<T>(fields).unwrap())])
}

fn remove<T: ResourceTable>(state: &mut State, key: &str) -> Result<(), Refusal> {
    change(state, vec![ConfigChange::remove::<T>("acme", key)])
}

fn reception() -> Value {
    json!({"number": "290", "pin": "258046", "members": ["101"], "emails": ["a@acme.example", "b@acme.example"]})
}

fn with_reception() -> State {
    let mut state = started().at_version(5);
    put::<SharedMailbox>(&mut state, reception()).unwrap();
    state
}

fn flow(step: Value) -> Value {
    json!({"name": "main", "start": "only", "steps": {"only": step}})
}

fn greeting(mailbox: &str) -> ConfigChange {
    let name = Object::greeting_name(mailbox, GreetingKind::Busy);
    ConfigChange::put("acme", Object { name, ..Object::default() })
}

#[test]
fn a_mailbox_shares_its_number_with_nothing() {
    let mut state = with_reception();
    let is_taken = |outcome: Result<(), Refusal>| matches!(outcome, Err(Refusal::Exists(_)));
    assert!(is_taken(change(&mut state, vec![put_extension("acme", "290")])));
    assert!(is_taken(put::<Number>(&mut state, json!({"number": "290", "to": {"extension": "101"}}))));
    assert!(is_taken(put::<SharedMailbox>(&mut state, json!({"number": "101"}))));
}

#[test]
fn only_what_takes_a_mailbox_can_name_one_and_then_keeps_it() {
    let mut state = with_reception();
    assert!(put::<Callflow>(&mut state, flow(json!({"dial": {"to": ["290"]}}))).is_err());
    assert!(put::<Number>(&mut state, json!({"number": "600", "to": {"extension": "290"}})).is_err());
    assert!(put::<Callflow>(&mut state, flow(json!({"voicemail": {"of": "291"}}))).is_err());
    put::<Callflow>(&mut state, flow(json!({"voicemail": {"of": "290"}}))).unwrap();
    put::<Number>(&mut state, json!({"number": "600", "to": {"mailbox": "290"}})).unwrap();
    let refusal = remove::<SharedMailbox>(&mut state, "290").unwrap_err().to_string();
    assert!(refusal.contains("flow main") && refusal.contains("number 600"), "{refusal}");
    assert!(remove::<Extension>(&mut state, "101").unwrap_err().to_string().contains("mailbox 290"));
}

#[test]
fn a_message_is_mailed_to_each_address_and_goes_to_the_trash_with_its_mailbox() {
    let mut state = with_reception();
    let message = VoicemailMessage { id: "a1".into(), extension: "290".into(), ..Default::default() };
    let changes = [state.message_delivery(ACME, message), vec![greeting("290")]].concat();
    change(&mut state, changes).unwrap();
    assert_eq!(state.outbox.mails().collect::<Vec<_>>(), [(ACME, "a1"), (ACME, "a1.1")]);
    remove::<SharedMailbox>(&mut state, "290").unwrap();
    assert_eq!(state.outbox.mails().count(), 0);
    assert!(state.config().messages.is_empty() && state.config().objects.is_empty());
    assert!(state.trash.entries().values().any(|entry| entry.kind == Kind::SharedMailbox));
}

#[test]
fn a_greeting_needs_version_5_and_its_mailbox_and_no_flow_can_hold_it() {
    assert!(change(&mut started().at_version(4), vec![greeting("101")]).is_err());
    let mut state = with_reception();
    assert!(change(&mut state, vec![greeting("291")]).is_err());
    change(&mut state, vec![greeting("101")]).unwrap();
    assert!(put::<Callflow>(&mut state, flow(json!({"play": {"prompt": "101:busy"}}))).is_err());
}

#[test]
fn access_from_outside_refuses_a_weak_pin() {
    let weak = [
        "", "25804", "000000", "123456", "987654", "890123", "121212", "471471", "112233", "123321", "429017",
    ];
    assert_eq!(weak.into_iter().find(|pin| !is_weak(pin, "290")), None);
    let voicemail = Some(Box::new(MailboxSettings { remote_access: true, ..Default::default() }));
    let with_pin = |pin: &str| {
        let own =
            Extension { pin: Some(Secret(pin.into())), voicemail: voicemail.clone(), ..extension("101") };
        own.check().map_err(|error| error.field)
    };
    assert_eq!([with_pin("4711"), with_pin("258046")], [Err("pin"), Ok(())]);
    let open = SharedMailbox { number: "290".into(), remote_access: true, ..Default::default() };
    assert_eq!(open.check().map_err(|error| error.field), Err("pin"));
}

fn try_pin(state: &mut State, mailbox: &str, is_external: bool, is_correct: bool) -> Applied {
    let attempt = PinAttempt { tenant: ACME, mailbox: mailbox.into(), is_external, is_correct };
    commit(state, IntegrationAction::TryMailboxPin(Box::new(attempt)).into())
}

#[test]
fn five_wrong_pins_from_outside_lock_out_only_the_outside_until_the_pin_changes() {
    let mut state = with_reception();
    for mailbox in ["290", "101"] {
        let is_reported = [(); 5].map(|()| {
            let events = try_pin(&mut state, mailbox, true, false).events;
            events.iter().any(|event| matches!(event.kind, EventKind::LimitHit(_)))
        });
        assert_eq!(is_reported, [false, false, false, false, true]);
        assert!(try_pin(&mut state, mailbox, true, true).outcomes[0].is_err());
        assert!(try_pin(&mut state, mailbox, false, true).outcomes[0].is_ok());
    }
    put::<SharedMailbox>(&mut state, reception()).unwrap();
    assert!(try_pin(&mut state, "290", true, true).outcomes[0].is_err());
    put::<SharedMailbox>(&mut state, json!({"number": "290", "pin": "730518"})).unwrap();
    assert!(try_pin(&mut state, "290", true, true).outcomes[0].is_ok());
}

#[test]
fn no_mailbox_or_ring_group_uses_an_emergency_number() {
    let mut state = with_reception();
    put::<SharedMailbox>(&mut state, json!({"number": "112"})).unwrap();
    put::<RingGroup>(&mut state, json!({"name": "front"})).unwrap();
    let emergency = vec!["999".to_owned(), "112".to_owned(), "102".to_owned()];
    let dial_rules =
        Some(DialRules { country: "44".into(), national: "0".into(), emergency, ..DialRules::default() });
    let acme = Tenant { dial_rules, ..state.tenant(ACME).unwrap().clone() };
    change(&mut state, vec![ConfigChange::tenant(acme)]).unwrap();
    let voicemail = Some(Box::new(MailboxSettings { reception: "999".into(), ..Default::default() }));
    for outcome in [
        put::<SharedMailbox>(&mut state, json!({"number": "999"})),
        put::<SharedMailbox>(&mut state, json!({"number": "290", "reception": "999"})),
        change(&mut state, vec![ConfigChange::put("acme", Extension { voicemail, ..extension("101") })]),
        put::<Number>(&mut state, json!({"number": "999", "to": {"ring_group": "front"}})),
        put::<Number>(&mut state, json!({"number": "999", "to": {"mailbox": "290"}})),
        put::<RingGroup>(&mut state, json!({"name": "front", "members": [{"to": "102"}]})),
        put::<RingGroup>(&mut state, json!({"name": "front", "overflow": {"extension": "102"}})),
    ] {
        let refusal = outcome.unwrap_err().to_string();
        assert!(refusal.contains("must not use the emergency number"), "{refusal}");
    }
    put::<SharedMailbox>(&mut state, json!({"number": "112", "name": "Older than the rules"})).unwrap();
    let warnings = crate::emergency::setup::clashes(&state, ACME);
    assert!(warnings.iter().any(|warning| warning.contains("112 is an emergency number")), "{warnings:?}");
}
