use serde_json::json;
use tandem_encoding::ApplyVersion;

use super::*;
use crate::billing::money::Money;
use crate::commerce::NumberState;
use crate::config::{
    ConfigChange, Contact, Extension, MailboxSettings, Number, NumberRange, NumberTarget, Object, RateDeck,
    ResourceTable, Retention, SharedMailbox, Tenant, Token, User, VoicemailMessage, diff,
};
use crate::fixture::*;
use crate::nodes::clock::TimeStep;
use crate::privacy::PrivacyAction;
use crate::speech::{AudioKey, AudioKind, Transcript};
use crate::{Applied, Principal};

const ACME: TenantId = TenantId(1);
const DID: &str = "+442079460100";
const CALLER: &str = "+442079460321";
const AUDIO: FileHash = FileHash([7; 32]);

fn act(state: &mut State, command: Command) -> Applied {
    let mut proposal = propose(1, state.position + 100, command);
    proposal.principal = Principal::Token("ops".into());
    run(state, proposal)
}

fn change(state: &mut State, changes: Vec<ConfigChange>) {
    act(state, configure(changes)).outcomes[0].clone().unwrap();
}

fn delete<T: ResourceTable>(state: &mut State, key: &str) -> u64 {
    change(state, vec![ConfigChange::remove::<T>("acme", key)]);
    state.trash.last_id
}

fn restored(state: &mut State, id: u64) -> Applied {
    let applied = act(state, TrashAction::Restore(id).into());
    assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
    applied
}

/// The conflicts of a restore, which must change nothing.
fn conflicts(state: &mut State, id: u64) -> Vec<String> {
    let before = state.clone();
    let applied = act(state, TrashAction::Restore(id).into());
    assert_eq!((state.config(), &state.trash, applied.archive.len()), (before.config(), &before.trash, 0));
    let Err(Refusal::RestoreConflicts { first, more: 0 }) = &applied.outcomes[0] else {
        panic!("{applied:?}")
    };
    first.iter().map(Refusal::to_string).collect()
}

fn wait(state: &mut State, ms: u64) {
    let to = state.time.plus_ms(ms);
    act(state, Command::StepTime { to });
    act(state, Command::Tick);
}

fn has_sound(state: &State) -> bool {
    state.movable_files().any(|(file, _)| file == AUDIO) && state.files().any(|file| file == AUDIO)
}

fn did() -> ConfigChange {
    let to = NumberTarget::Extension("102".into());
    ConfigChange::put("acme", Number { number: DID.into(), to, ..Number::default() })
}

/// acme has an empty account, a DID from a range for 102, and a message for 101 that has been heard.
fn office() -> State {
    let mut state = with_account("0").at_version(5);
    let range = json!({"name": "london", "first": DID, "last": "+442079460199", "aging_days": 30});
    let range: NumberRange = serde_json::from_value(range).unwrap();
    let message = VoicemailMessage {
        id: "a".into(),
        extension: "101".into(),
        from: CALLER.into(),
        time: state.time,
        sound: AUDIO,
        ..VoicemailMessage::default()
    };
    let heard = VoicemailMessage { heard: true, ..message.clone() };
    let messages = [message, heard].map(|one| ConfigChange::put("acme", one));
    change(&mut state, [ConfigChange::put("", range), did()].into_iter().chain(messages).collect());
    let transcript = Transcript { sound: AUDIO, text: "Call me".into(), ..Transcript::default() };
    state.speech.set_transcript(AudioKey::new(ACME, AudioKind::Voicemail, "a"), Some(transcript));
    state
}

#[test]
fn an_extension_returns_with_its_voicemail_which_is_not_announced_again() {
    let mut state = office();
    let before = state.clone();
    let id = delete::<Extension>(&mut state, "101");
    assert!(state.config().messages.is_empty() && has_sound(&state));
    let applied = restored(&mut state, id);
    let events: Vec<&str> = applied.events.iter().map(|event| event.kind.name()).collect();
    assert_eq!(events, ["tenant.changed", "trash.restored"]);
    assert_eq!((state.config(), &state.speech), (before.config(), &before.speech));
    assert!(state.trash.entries.is_empty() && state.trash.items.is_empty());
}

#[test]
fn a_timetable_returns_with_its_extension_or_tenant_but_a_single_call_does_not() {
    use crate::config::ScheduledCall;
    let deletions: [fn(&mut State) -> u64; 2] =
        [|state| delete::<Extension>(state, "101"), |state| delete::<Tenant>(state, "acme")];
    for deletion in deletions {
        let mut state = office().at_version(7);
        let calls =
            [("daily", json!({"times": ["Mon-Fri 07:00"]})), ("once", json!(null))].map(|(id, repeats)| {
                let call =
                    json!({"id": id, "calls": "101", "at": "2027-01-11T07:00:00Z", "repeats": repeats});
                ConfigChange::put("acme", serde_json::from_value::<ScheduledCall>(call).unwrap())
            });
        change(&mut state, calls.to_vec());
        let id = deletion(&mut state);
        restored(&mut state, id);
        assert_eq!(Vec::from_iter(state.all_of::<ScheduledCall>(ACME).map(|one| &*one.id)), ["daily"]);
    }
}

#[test]
fn a_tenant_returns_from_a_snapshot_with_its_id_account_and_did_but_without_tokens() {
    let mut state = office();
    state.billing.start_books(&state.common, ACME);
    let before = state.clone();
    state.common.put_resource(ACME, Token { id: "ci".into(), ..Token::default() });
    let id = delete::<Tenant>(&mut state, "acme");
    assert_eq!(state.numbers.held().get(DID).unwrap().state, NumberState::Aging);
    let mut state = State::decode_snapshot(&state.encode_snapshot(), ApplyVersion(5)).unwrap();
    assert!(ledger(&restored(&mut state, id)).is_empty());
    assert_eq!((state.config(), state.last_tenant), (before.config(), ACME));
    assert_eq!(state.billing.accounts(), before.billing.accounts());
    assert_eq!(state.numbers.added_at(), before.numbers.added_at());
    assert_eq!(state.numbers.held().get(DID).unwrap().state, NumberState::InService);
}

#[test]
fn an_opening_balance_is_not_repeated() {
    let mut state = with_account("10").at_version(5);
    state.billing.edit().accounts.get_mut(&ACME).unwrap().balance = Money(0);
    let id = delete::<Tenant>(&mut state, "acme");
    restored(&mut state, id);
    assert_eq!(state.billing.accounts()[&ACME].balance, Money(0));
}

#[test]
fn a_restore_names_every_conflict() {
    let mut state = office();
    let id = delete::<Tenant>(&mut state, "acme");
    change(&mut state, vec![ConfigChange::tenant(tenant("acme")), put_extension("acme", "102"), did()]);
    change(&mut state, vec![ConfigChange::remove::<RateDeck>("", "retail")]);
    let deck = state.trash.last_id;
    let found = conflicts(&mut state, id).join("; ");
    for part in ["tenant acme already exists", "domain acme.example belongs to", DID] {
        assert!(found.contains(part), "{found}");
    }

    delete::<Tenant>(&mut state, "acme");
    let found = conflicts(&mut state, id);
    assert!(found.len() == 2 && found[0].contains("retail") && found[1].contains("is ageing"), "{found:?}");
    restored(&mut state, deck);
    assert_eq!(conflicts(&mut state, id).len(), 1);
}

#[test]
fn a_restore_replaces_nothing_and_needs_its_tenant() {
    let mut state = office();
    let extension = delete::<Extension>(&mut state, "101");
    change(&mut state, vec![put_extension("acme", "101")]);
    assert_eq!(conflicts(&mut state, extension), ["extension acme/101 already exists"]);
    let acme = delete::<Tenant>(&mut state, "acme");
    assert_eq!(conflicts(&mut state, extension), ["tenant acme is deleted: restore it first"]);
    change(&mut state, vec![ConfigChange::tenant(tenant("acme"))]);
    let earlier = format!("this belongs to an earlier tenant acme: restore trash entry {acme} first");
    assert_eq!(conflicts(&mut state, extension), [earlier]);
    act(&mut state, TrashAction::Purge(acme).into());
    assert!(state.trash.entries.is_empty() && !has_sound(&state));
}

#[test]
fn single_messages_at_version_5_the_removals_of_nodes_and_those_before_version_5_are_final() {
    let mut state = office();
    delete::<VoicemailMessage>(&mut state, "a");
    run(&mut state, propose(2, 90, configure(vec![ConfigChange::remove::<Extension>("acme", "101")])));
    assert!(state.extension(ACME, "101").is_none() && !has_sound(&state));
    assert_eq!(state.trash.last_id, 0);
    assert_eq!(delete::<Extension>(&mut started().at_version(4), "101"), 0);
}

#[test]
fn an_entry_expires_after_14_days_of_confirmed_time() {
    let mut state = office();
    delete::<Extension>(&mut state, "101");
    let (start, ahead) = (state.time, state.time.plus_ms(400 * DAY_MS));
    for step in [TimeStep::Downtime(ahead), TimeStep::Set(start)] {
        act(&mut state, Command::Time(step));
        act(&mut state, Command::Tick);
    }
    wait(&mut state, KEPT_MS - 1);
    assert!(has_sound(&state));
    wait(&mut state, 1);
    assert!(state.trash.entries.is_empty() && !has_sound(&state));
}

#[test]
fn retention_takes_old_voicemail_out_of_an_entry() {
    let mut state = office();
    let id = delete::<Extension>(&mut state, "101");
    let rule: Retention = serde_json::from_value(json!({"name": "voicemail", "keep": "2d"})).unwrap();
    change(&mut state, vec![ConfigChange::put("", rule)]);
    wait(&mut state, DAY_MS);
    assert!(has_sound(&state));
    wait(&mut state, 2 * DAY_MS);
    restored(&mut state, id);
    assert!(state.extension(ACME, "101").is_some() && !has_sound(&state));
}

#[test]
fn an_erasure_reaches_the_trash_and_adds_nothing_to_it() {
    let mut state = office();
    let contact = |id: &str| {
        let fields = json!({"id": id, "name": "Dana", "numbers": [{"number": CALLER}]});
        ConfigChange::put("acme", serde_json::from_value::<Contact>(fields).unwrap())
    };
    let ann = Extension { name: "Annabel".into(), ..extension("101") };
    change(&mut state, vec![contact("kept"), contact("deleted"), ConfigChange::put("acme", ann)]);
    delete::<Contact>(&mut state, "deleted");
    let id = delete::<Extension>(&mut state, "101");
    for number in [CALLER, "101"] {
        act(&mut state, PrivacyAction::Erase(ACME, number.into()).into()).outcomes[0].clone().unwrap();
    }
    let erasure = &state.privacy.erasures()[&1];
    assert_eq!(erasure.files, [AUDIO]);
    assert_eq!(erasure.person.as_ref().unwrap().contacts, ["kept", "deleted"]);
    assert_eq!(state.trash.ids_of(ACME).collect::<Vec<u64>>(), [id]);
    let left = format!("{:?}", state.trash);
    assert!(!left.contains(CALLER) && !left.contains("Annabel") && !has_sound(&state), "{left}");
}

#[test]
fn an_erased_address_leaves_the_mailboxes_of_others_whoever_is_in_the_trash() {
    for is_person_deleted in [false, true] {
        let mut state = office();
        let emails = || vec!["Annabel@acme.example".to_owned(), "desk@acme.example".to_owned()];
        let ann = Extension { email: "annabel@acme.example".into(), ..extension("101") };
        let mut changes = vec![ConfigChange::put("acme", ann)];
        for (shared, colleague) in [("290", "190"), ("291", "191")] {
            let mailbox =
                SharedMailbox { number: shared.into(), emails: emails(), ..SharedMailbox::default() };
            let voicemail =
                Some(Box::new(MailboxSettings { emails: emails(), ..MailboxSettings::default() }));
            changes.push(ConfigChange::put("acme", mailbox));
            changes.push(ConfigChange::put("acme", Extension { voicemail, ..extension(colleague) }));
        }
        change(&mut state, changes);
        let message = VoicemailMessage { id: "b".into(), extension: "290".into(), ..Default::default() };
        let delivery = state.message_delivery(ACME, message);
        change(&mut state, delivery);
        let deleted = [delete::<SharedMailbox>(&mut state, "291"), delete::<Extension>(&mut state, "191")];
        if is_person_deleted {
            delete::<Extension>(&mut state, "101");
        }
        act(&mut state, PrivacyAction::Erase(ACME, "101".into()).into()).outcomes[0].clone().unwrap();
        for id in deleted {
            restored(&mut state, id);
        }
        for number in ["290", "291", "190", "191"] {
            assert_eq!(state.mailbox(ACME, number).unwrap().emails, ["desk@acme.example"], "{number}");
        }
        let queued: Vec<&str> = state.outbox.tasks().values().map(|mail| mail.recipient.as_str()).collect();
        assert_eq!(queued, ["desk@acme.example"]);
    }
}

#[test]
fn a_tenant_beyond_its_share_loses_only_its_own_oldest_entries() {
    let mut state = office();
    change(&mut state, globex());
    change(&mut state, vec![ConfigChange::remove::<Tenant>("", "globex")]);
    let bytes = 64 * MIB * collect::FILE_DIVISOR * 2 / 5;
    for name in ["a", "b", "c"] {
        state.common.put_resource(ACME, Object { name: name.into(), bytes, ..Object::default() });
        delete::<Object>(&mut state, name);
    }
    let keys: Vec<&str> = state.trash.entries.values().map(|entry| entry.key.as_str()).collect();
    assert_eq!(keys, ["globex", "b", "c"]);
}

#[test]
fn a_prune_counts_the_audio_and_leaves_an_entry_for_each_resource() {
    let mut state = office();
    change(
        &mut state,
        (1_000..2_000).map(|number: u32| put_extension("acme", &number.to_string())).collect(),
    );
    let plan = |state: &State, file: serde_json::Value| {
        diff::plan(&serde_json::from_value(file).unwrap(), state, true, &FakeEnv).unwrap()
    };
    let lines = plan(&state, json!({"tenants": []})).lines;
    assert_eq!(lines, ["- tenant acme (1002 extensions, 1 number, 1 voicemail message or fax)"]);
    let pruned = plan(&state, json!({"tenants": [{"name": "acme", "extensions": [], "numbers": []}]}));
    assert!(pruned.lines.contains(&"- extension acme/101 (1 voicemail message or fax)".to_owned()));
    change(&mut state, pruned.changes);
    assert_eq!((state.trash.entries.len(), state.trash.items.len()), (1_003, 1_004));
}

#[test]
fn a_tenant_returns_without_a_did_that_has_gone_elsewhere() {
    let mut state = office();
    let id = delete::<Tenant>(&mut state, "acme");
    state.numbers.hold_number(&state.common, DID, NumberState::PortedOut, ACME);
    assert_eq!(conflicts(&mut state, id), [format!("number {DID} was ported out")]);
    let applied = act(&mut state, TrashAction::RestorePartly(id).into());
    assert_eq!(applied.outcomes, [Ok(Reply::Configured(vec![format!("number {DID}")]))]);
    assert!(state.find_did(DID).is_none() && state.extension(ACME, "102").is_some() && has_sound(&state));
    assert!(state.trash.entries.is_empty());
}

#[test]
fn a_partial_restore_needs_the_deleted_resource_itself() {
    let mut state = office();
    let id = delete::<Extension>(&mut state, "101");
    change(&mut state, vec![put_extension("acme", "101")]);
    let applied = act(&mut state, TrashAction::RestorePartly(id).into());
    assert!(matches!(applied.outcomes[0], Err(Refusal::RestoreConflicts { .. })));
    assert!(state.config().messages.is_empty() && state.trash.entries.contains_key(&id));
}

fn set_limits(state: &mut State, limits: serde_json::Value) {
    let limits: DefaultShare = serde_json::from_value(limits).unwrap();
    change(state, vec![ConfigChange::put("", DefaultShare { name: "trash_mb".into(), ..limits })]);
}

#[test]
fn an_operators_time_applies_to_the_entries_that_exist() {
    let mut state = office();
    delete::<Extension>(&mut state, "101");
    set_limits(&mut state, json!({"keep": "30d"}));
    wait(&mut state, 20 * DAY_MS);
    assert!(has_sound(&state));
    set_limits(&mut state, json!({"keep": "19d"}));
    act(&mut state, Command::Tick);
    assert!(state.trash.entries.is_empty());
}

#[test]
fn an_operators_sizes_bound_a_tenant_and_the_cluster() {
    let mut state = office();
    set_limits(&mut state, json!({"standard": 3}));
    for name in ["a", "b", "c"] {
        let bytes = MIB * collect::FILE_DIVISOR;
        state.common.put_resource(ACME, Object { name: name.into(), bytes, ..Object::default() });
        delete::<Object>(&mut state, name);
    }
    assert_eq!((state.trash.ids_of(ACME).count(), Share::TrashMb.used_by(&state, ACME)), (2, 3));
    set_limits(&mut state, json!({"standard": 2, "cluster": 2}));
    assert_eq!((state.trash.ids_of(ACME).count(), Share::TrashMb.in_cluster(&state)), (1, Some((2, 2))));
}

#[test]
fn an_entry_names_who_deleted_it_until_that_person_is_erased() {
    let (mut state, email) = (office(), "bob@acme.example");
    state
        .common
        .put_resource(ACME, User { email: email.into(), extension: Some("102".into()), ..User::default() });
    let mut proposal =
        propose(1, state.position + 100, configure(vec![ConfigChange::remove::<Extension>("acme", "101")]));
    proposal.principal = Principal::Token(email.into());
    run(&mut state, proposal).outcomes[0].clone().unwrap();
    assert_eq!(state.trash.entries[&1].deleted_by, Some(Principal::Token(email.into())));
    act(&mut state, PrivacyAction::Erase(ACME, "102".into()).into()).outcomes[0].clone().unwrap();
    assert_eq!(state.trash.entries[&1].deleted_by, None);
}

#[test]
fn a_message_returns_whoever_has_deleted_it_until_retention_ends_it() {
    let mut state = office().at_version(6);
    let id = delete::<VoicemailMessage>(&mut state, "a");
    restored(&mut state, id);
    let by_phone = discard_command(&state, ACME, "a");
    run(&mut state, propose(2, 90, by_phone));
    assert!(state.find::<VoicemailMessage>(ACME, "a").is_none());
    restored(&mut state, id + 1);
    assert!(
        state.find::<VoicemailMessage>(ACME, "a").unwrap().heard && state.speech.transcripts().len() == 1
    );
    delete::<VoicemailMessage>(&mut state, "a");
    let rule: Retention = serde_json::from_value(json!({"name": "voicemail", "keep": "2d"})).unwrap();
    change(&mut state, vec![ConfigChange::put("", rule)]);
    wait(&mut state, 3 * DAY_MS);
    assert!(state.trash.entries.is_empty() && !has_sound(&state));
}

#[test]
fn a_user_returns_with_the_mailed_report_from_version_7() {
    use crate::config::UserRole;
    use crate::queues::{QueueAction, ReportPeriod};
    const SUE: &str = "sue@acme.example";
    for (version, expected) in [(6, None), (7, Some(ReportPeriod::Month))] {
        let mut state = started().at_version(version);
        let sue = User { email: SUE.into(), role: UserRole::Supervisor, ..User::default() };
        change(&mut state, vec![ConfigChange::put("acme", sue)]);
        let subscribe = QueueAction::Subscribe(SUE.into(), Some(ReportPeriod::Month)).of(ACME);
        assert_eq!(act(&mut state, subscribe).outcomes, [Ok(Reply::Done)]);
        let id = delete::<User>(&mut state, SUE);
        assert!(state.queues.report_mails().is_empty());
        restored(&mut state, id);
        let mail = state.queues.report_mails().get(&(ACME, SUE.to_owned()));
        assert_eq!(mail.map(|mail| mail.every), expected);
    }
}
