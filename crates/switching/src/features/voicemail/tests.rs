use tandem_state::config::{CodePreset, FeatureCodes, Object, Secret, Tenant};

use super::*;
use crate::fixture;

const ACME: TenantId = TenantId(1);

fn put(state: &mut State, change: ConfigChange) {
    fixture::apply(state, 1_000, Command::Configure { changes: vec![change] });
}

fn set_reception(state: &mut State, edit: impl FnOnce(&mut SharedMailbox)) {
    let (number, members) = ("290".to_owned(), vec!["101".to_owned()]);
    let mut shared =
        SharedMailbox { number, members, pin: Some(Secret("258046".into())), ..Default::default() };
    edit(&mut shared);
    put(state, ConfigChange::put("acme", shared));
}

/// 101 is a member of 290. Each has one message.
fn office() -> State {
    let mut state = fixture::state().at_version(5);
    set_reception(&mut state, |_| ());
    for (id, mailbox, from) in [("a", "290", "+442079460123"), ("b", "101", "*42102")] {
        let (id, extension, from) = (id.into(), mailbox.into(), from.into());
        put(
            &mut state,
            ConfigChange::put("acme", VoicemailMessage { id, extension, from, ..Default::default() }),
        );
    }
    state
}

/// The reply to a request whose command, if any, succeeds.
fn ask(
    state: &mut State,
    (extension, message): (Option<&str>, &str),
    request: MailboxRequest,
) -> Option<String> {
    let response = Visitor { state, tenant: ACME, extension, message: Some(message) }.ask(&request);
    let input = response.input.or_else(|| {
        let commit = response.commit?;
        fixture::apply(state, 1_000, commit.command);
        commit.on_success
    });
    let Some(Input::FlowEvent(Event::MailboxReply(reply))) = input else { panic!("no reply") };
    reply
}

#[test]
fn a_member_hears_the_shared_messages_but_a_pin_opens_one_mailbox() {
    let state = office();
    assert_eq!(list(&state, ACME, "101", false), ["a", "b"]);
    assert_eq!([list(&state, ACME, "101", true), list(&state, ACME, "290", true)], [["b"], ["a"]]);
    assert!(list(&state, ACME, "102", false).is_empty() && list(&state, ACME, "", false).is_empty());
}

#[test]
fn a_pstn_caller_needs_remote_access_as_well_as_the_pin() {
    let log_in = |state: &mut State, by, mailbox: &str, pin: &str| {
        ask(state, (by, ""), MailboxRequest::LogIn { mailbox: mailbox.into(), pin: pin.into() }).is_some()
    };
    let state = &mut office();
    assert!(log_in(state, Some("102"), "290", "258046"));
    assert!(!log_in(state, Some("102"), "290", "258047") && !log_in(state, Some("102"), "101", ""));
    assert!(!log_in(state, None, "290", "258046"));
    set_reception(state, |shared| shared.remote_access = true);
    assert!(log_in(state, None, "290", "258046"));
}

#[test]
fn only_an_extension_calls_back_and_never_a_feature_code() {
    let state = &mut office();
    let replies = [(Some("101"), "a"), (None, "a"), (Some("101"), "b")]
        .map(|by| ask(state, by, MailboxRequest::CallBack));
    assert_eq!(replies, [Some("+442079460123".to_owned()), None, None]);
}

#[test]
fn a_code_without_a_star_is_not_called_back() {
    let state = &mut office();
    let codes = FeatureCodes { preset: CodePreset::Freepbx, ..FeatureCodes::default() };
    let acme = Tenant { feature_codes: Some(Box::new(codes)), ..state.tenant(ACME).unwrap().clone() };
    put(state, ConfigChange::tenant(acme));
    let (id, extension, from) = ("c".into(), "101".into(), "71".into());
    put(state, ConfigChange::put("acme", VoicemailMessage { id, extension, from, ..Default::default() }));
    assert_eq!(ask(state, (Some("101"), "c"), MailboxRequest::CallBack), None);
}

#[test]
fn a_forwarded_message_is_a_new_one_in_another_mailbox() {
    let state = &mut office();
    let is_forwarded = ["102", "102", "290", "555"]
        .map(|to| ask(state, (None, "a"), MailboxRequest::Forward(to.into())).is_some());
    assert_eq!(is_forwarded, [true, true, false, false]);
    assert_eq!(list(state, ACME, "102", true), ["ax102"]);
}

#[test]
fn keys_during_the_greeting_lead_on_only_if_they_are_set_up() {
    let exits = |state: &mut State| {
        ['0', '*'].map(|key| ask(state, (None, ""), MailboxRequest::FindExit { mailbox: "290".into(), key }))
    };
    let state = &mut office();
    assert_eq!(exits(state), [None, None]);
    set_reception(state, |shared| (shared.reception, shared.remote_access) = ("102".into(), true));
    assert_eq!(exits(state), [Some("102".to_owned()), Some("mailbox:290".to_owned())]);
}

#[test]
fn a_caller_hears_the_most_specific_greeting_that_is_recorded() {
    let heard = |state: &State| {
        [false, true]
            .map(|is_busy| greeting(state, ACME, &greeting_source("101", is_busy)).unwrap().join(" "))
    };
    let record = |state: &mut State, kind| {
        let name = Object::greeting_name("101", kind);
        put(state, ConfigChange::put("acme", Object { name, ..Object::default() }));
    };
    let toggle =
        |state: &mut State| ask(state, (None, ""), MailboxRequest::ToggleAway("101".into())).unwrap();
    let state = &mut office();
    assert_eq!(heard(state), ["leave-a-message"; 2]);
    record(state, GreetingKind::Name);
    assert_eq!(heard(state), ["101:name is-unavailable leave-a-message", "101:name is-busy leave-a-message"]);
    record(state, GreetingKind::Standard);
    assert_eq!(heard(state), ["101:standard"; 2]);
    assert_eq!(toggle(state), "not-possible");
    record(state, GreetingKind::Busy);
    record(state, GreetingKind::Away);
    assert_eq!(heard(state), ["101:standard", "101:busy"]);
    assert_eq!(toggle(state), "switched-on");
    assert_eq!(heard(state), ["101:away"; 2]);
}
