//! Tests of the transcripts' life cycle.

use super::*;
use crate::IntegrationAction;
use crate::config::{ConfigChange, Recording, Tenant, VoicemailMessage};
use crate::fixture::{configure, propose, run, started, tenant};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::{Command, State};

const ACME: TenantId = TenantId(1);

fn accepts(state: &mut State, command: Command) -> bool {
    let proposal = propose(1, 10 + state.position, command);
    run(state, proposal).outcomes.iter().all(Result::is_ok)
}

fn change(state: &mut State, change: ConfigChange) {
    assert!(accepts(state, configure(vec![change])));
}

fn opt_in(state: &mut State, voicemail: bool) {
    let settings = SpeechSettings { service: "local".into(), voicemail, ..SpeechSettings::default() };
    change(state, ConfigChange::tenant(Tenant { speech: Some(Box::new(settings)), ..tenant("acme") }));
}

fn with_service() -> State {
    let mut state = started().at_version(4);
    let service =
        SpeechService { name: "local".into(), url: "http://speech.example/v1".into(), ..Default::default() };
    change(&mut state, ConfigChange::put("", service));
    state
}

fn message(id: &str) -> VoicemailMessage {
    VoicemailMessage { id: id.into(), extension: "101".into(), ..VoicemailMessage::default() }
}

fn key(id: &str) -> AudioKey {
    AudioKey::new(ACME, AudioKind::Voicemail, id)
}

fn waiting(state: &State) -> Vec<&str> {
    state.outbox.transcripts().map(|(key, _)| key.id.as_str()).collect()
}

fn act(state: &mut State, action: SpeechAction) -> bool {
    accepts(state, IntegrationAction::Speech(action).into())
}

#[test]
fn only_new_audio_of_a_tenant_that_opted_in_is_queued() {
    let mut state = with_service();
    change(&mut state, ConfigChange::put("acme", message("old")));
    assert!(!act(&mut state, SpeechAction::Transcribe(key("old"))));
    opt_in(&mut state, true);
    change(&mut state, ConfigChange::put("acme", VoicemailMessage { heard: true, ..message("old") }));
    change(&mut state, ConfigChange::put("acme", VoicemailMessage { pages: 2, ..message("fax") }));
    change(&mut state, ConfigChange::put("acme", Recording { id: "call".into(), ..Recording::default() }));
    change(&mut state, ConfigChange::put("acme", message("new")));
    assert_eq!(waiting(&state), ["new"]);
    assert!(act(&mut state, SpeechAction::Transcribe(key("old"))));
    opt_in(&mut state, false);
    assert_eq!(waiting(&state), ["old"]);
    change(&mut state, ConfigChange::tenant(tenant("acme")));
    assert!(waiting(&state).is_empty());
}

#[test]
fn a_transcript_and_its_file_go_with_the_audio() {
    let mut state = with_service();
    opt_in(&mut state, true);
    change(&mut state, ConfigChange::put("acme", message("a")));
    let result =
        Transcript { text: "é".repeat(300), file: Some(FileHash([7; 32])), ..Transcript::default() };
    assert!(act(&mut state, SpeechAction::Finish(key("a"), result.clone())));
    assert_eq!(state.speech.transcripts[&key("a")].text.len(), 400);
    assert!(state.files().any(|file| Some(file) == result.file));
    change(&mut state, ConfigChange::remove::<VoicemailMessage>("acme", "a"));
    assert!(act(&mut state, SpeechAction::Finish(key("a"), result)));
    assert!(state.speech.transcripts.is_empty());
    assert_eq!(state.files().count(), 0);
}

#[test]
fn the_mail_waits_for_a_limited_time() {
    let mut state = with_service();
    opt_in(&mut state, true);
    change(&mut state, ConfigChange::put("acme", message("a")));
    assert!(state.outbox.mail_awaits_transcript(&state.common, ACME, "a"));
    state.common.time = ClusterTime(state.time.0 + 60_000);
    assert!(!state.outbox.mail_awaits_transcript(&state.common, ACME, "a"));
}

#[test]
fn a_full_queue_is_reported_at_the_message() {
    let mut state = with_service();
    opt_in(&mut state, true);
    let messages = (0..1_000).map(|number| ConfigChange::put("acme", message(&format!("m{number}"))));
    for changes in messages.collect::<Vec<_>>().chunks(100) {
        assert!(accepts(&mut state, configure(changes.to_vec())));
    }
    change(&mut state, ConfigChange::put("acme", message("late")));
    assert!(state.speech.transcripts[&key("late")].error.starts_with("too many"));
    change(&mut state, ConfigChange::remove::<Tenant>("", "acme"));
    assert!(waiting(&state).is_empty() && state.speech.transcripts.is_empty());
}
