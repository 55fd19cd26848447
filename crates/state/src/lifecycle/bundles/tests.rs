use tandem_callflow::Span;

use super::plan::{BundleTask, additions, tasks_of, tenants_with_tasks};
use super::*;
use crate::bounds::DAY_MS;
use crate::config::{ConfigChange, Extension, Recording, RecordingQuota, Tenant, VoicemailMessage};
use crate::fixture::*;
use crate::privacy::PrivacyAction;
use crate::shares::Share;
use crate::{Command, Outcome, Principal, Proposal, Refusal};

const ACME: TenantId = TenantId(1);
const NOW: u64 = 400 * DAY_MS;

fn apply(state: &mut State, command: impl Into<Command>) -> Outcome {
    let proposal = propose(1, 100 + state.position, command.into());
    run_at(state, NOW, Proposal { principal: Principal::Token("admin".into()), ..proposal })
        .outcomes
        .remove(0)
}

fn recording(nth: u8, age_ms: u64) -> Recording {
    let (id, parties) = (format!("r{nth:03}"), vec![party("101"), party(&format!("+4420794601{nth:02}"))]);
    let (start, sound) = (ClusterTime(NOW - age_ms), FileHash([nth; 32]));
    Recording { id, start, seconds: 100, sound, parties, ..Recording::default() }
}

fn with(recordings: impl IntoIterator<Item = Recording>) -> State {
    let mut state = started().at_version(6);
    let changes = recordings.into_iter().map(|one| ConfigChange::put("acme", one)).collect();
    apply(&mut state, configure(changes)).unwrap();
    state
}

fn change_tenant(state: &mut State, change: impl FnOnce(&mut Tenant)) {
    let mut tenant = state.tenant(ACME).unwrap().clone();
    change(&mut tenant);
    apply(state, configure(vec![ConfigChange::tenant(tenant)])).unwrap();
}

fn replace(state: &State, key: BundleKey, rows: &[BundleRow], change: BundleChange) -> BundleCommand {
    let action = BundleAction::Replace(BundleContents::of(FileHash([255; 32]), rows), change);
    BundleCommand { key, revision: state.bundles.get(key).map_or(0, |one| one.revision), action }
}

/// The command that bundles what is due, and its rows.
fn addition(state: &State) -> (BundleCommand, Vec<BundleRow>) {
    let due = additions(state, ACME).remove(0);
    let rows = Vec::from_iter(due.rows.iter().filter_map(|key| BundleRow::of(state, key)));
    (replace(state, due.bundle, &rows, BundleChange::add(&rows)), rows)
}

fn bundled(count: u8) -> (State, BundleKey, Vec<BundleRow>) {
    let mut state = with((0..count).map(|nth| recording(nth, (200 - u64::from(nth)) * DAY_MS)));
    let (command, rows) = addition(&state);
    let key = command.key;
    apply(&mut state, command).unwrap();
    (state, key, rows)
}

#[test]
fn recordings_are_due_by_their_number_and_age_from_version_6() {
    let due = |count: u8, age_ms: u64| {
        let state = with((0..count).map(|nth| recording(nth, age_ms)).chain([recording(200, 60_000)]));
        assert!(tenants_with_tasks(&state.clone().at_version(5)).is_empty());
        assert_eq!(tenants_with_tasks(&state).len(), additions(&state, ACME).len());
        additions(&state, ACME).first().map(|one| one.rows.len())
    };
    assert_eq!([due(29, DAY_MS), due(30, DAY_MS), due(30, DAY_MS - 1)], [None, Some(30), None]);
    assert_eq!([due(1, 90 * DAY_MS - 1), due(1, 90 * DAY_MS)], [None, Some(1)]);
}

#[test]
fn bundled_recordings_count_for_their_tenant_and_not_for_the_table() {
    let (mut state, key, rows) = bundled(10);
    assert!(state.config().recordings.is_empty());
    assert_eq!(
        (Share::Recordings.used_by(&state, ACME), Share::Recordings.in_cluster(&state).unwrap().0),
        (10, 0)
    );
    change_tenant(&mut state, |tenant| tenant.limits.storage_mb = Some(16));
    assert!(state.has_storage(ACME, 0) && !state.has_storage(ACME, 1));
    let deletion = replace(&state, key, &rows[1..], BundleChange::Delete("r000".into()));
    apply(&mut state, deletion.clone()).unwrap();
    assert!(state.has_storage(ACME, 1_600_000) && Share::Recordings.used_by(&state, ACME) == 9);
    assert_eq!(apply(&mut state, deletion), Err(Refusal::ResourceChanged));
    let restored =
        State::decode_snapshot(&state.encode_snapshot(), tandem_encoding::ApplyVersion(6)).unwrap();
    assert_eq!((&restored.bundles, restored.index()), (&state.bundles, state.index()));
}

#[test]
fn an_addition_that_a_deletion_or_a_change_has_overtaken_changes_nothing() {
    let changed = Recording { seconds: 7, ..recording(1, 100 * DAY_MS) };
    for change in [ConfigChange::remove::<Recording>("acme", "r001"), ConfigChange::put("acme", changed)] {
        let mut state = with([0, 1].map(|nth| recording(nth, 100 * DAY_MS)));
        let (command, _) = addition(&state);
        apply(&mut state, configure(vec![change])).unwrap();
        assert_eq!(apply(&mut state, command), Err(Refusal::ResourceChanged));
        assert!(state.bundles.all().is_empty() && state.find::<Recording>(ACME, "r000").is_some());
    }
}

#[test]
fn an_erasure_hides_its_rows_at_once_and_lets_none_return_to_the_state() {
    let (mut state, key, rows) = bundled(3);
    apply(&mut state, PrivacyAction::Erase(ACME, "+442079460101".into())).unwrap();
    assert_eq!(
        Vec::from_iter(rows.iter().map(|row| BundleErasures::of(&state).covers(key, row))),
        [false, true, false]
    );
    assert!(BundleErasures::of(&state).is_any_due() && tasks_of(&state, ACME) == [BundleTask::Erase(key)]);
    let reopening = replace(&state, key, &[], BundleChange::Reopen(rows.clone()));
    assert_eq!(apply(&mut state, reopening), Err(Refusal::ResourceChanged));
    let files = Vec::from_iter(rows[1].main_file());
    let erasure = replace(&state, key, &rows[..1], BundleChange::Erase(1, files.clone()));
    apply(&mut state, erasure).unwrap();
    assert!(!BundleErasures::of(&state).is_any_due() && tasks_of(&state, ACME).is_empty());
    assert_eq!(state.privacy.erasures()[&1].files, files);
}

#[test]
fn bundles_expire_by_the_tenants_rule_also_in_the_trash_and_go_when_it_is_purged() {
    let (mut state, key, _) = bundled(3);
    assert!(tasks_of(&state, ACME).is_empty());
    let keep =
        |days: u64| Some(RecordingQuota { keep: Some(Span(days * DAY_MS)), ..RecordingQuota::default() });
    let until = |days: u64| [BundleTask::Expire(key, ClusterTime(NOW - days * DAY_MS))];
    let removal = || configure(vec![ConfigChange::remove::<Tenant>("acme", "acme")]);
    let mut kept = state.clone();
    change_tenant(&mut state, |tenant| tenant.recording = keep(199));
    assert_eq!(tasks_of(&state, ACME), until(199));
    apply(&mut state, removal()).unwrap();
    assert_eq!(tasks_of(&state, ACME), until(199));

    apply(&mut kept, removal()).unwrap();
    assert!(tenants_with_tasks(&kept).is_empty() && kept.files().any(|file| file == FileHash([255; 32])));
    apply(&mut kept, crate::trash::TrashAction::Purge(1)).unwrap();
    assert_eq!(tasks_of(&kept, ACME), [BundleTask::Expire(key, ClusterTime(u64::MAX))]);
}

#[test]
fn an_upload_cannot_enter_the_index_after_a_later_announcement() {
    let mut state = with([recording(0, 100 * DAY_MS)]);
    let (added, _) = addition(&state);
    let at = |revision: u64, action: BundleAction| BundleCommand { key: added.key, revision, action };
    apply(&mut state, at(0, BundleAction::Announce("s3".into()))).unwrap();
    apply(&mut state, at(1, BundleAction::Announce("s3".into()))).unwrap();
    assert_eq!(apply(&mut state, at(1, added.action.clone())), Err(Refusal::ResourceChanged));
    apply(&mut state, at(2, BundleAction::Cleaned)).unwrap();
    assert!(state.bundles.all().is_empty() && state.config().recordings.len() == 1);
}

#[test]
fn a_mailbox_counts_its_bundled_voicemail_and_takes_it_through_the_trash() {
    let mut state = with([]);
    let message = |id: &str, pages: u32| {
        let (id, extension, time) = (id.to_owned(), "101".to_owned(), ClusterTime(NOW - 100 * DAY_MS));
        VoicemailMessage { id, extension, time, pages, ..VoicemailMessage::default() }
    };
    let all = [
        message("a", 0),
        message("b", 0),
        VoicemailMessage { heard: true, ..message("b", 0) },
        message("c", 2),
    ];
    apply(&mut state, configure(all.map(|one| ConfigChange::put("acme", one)).to_vec())).unwrap();
    assert_eq!(Vec::from_iter(additions(&state, ACME).iter().map(|one| one.rows.len())), [2, 1]);
    for _ in 0..2 {
        let (command, _) = addition(&state);
        apply(&mut state, command).unwrap();
    }
    let counts =
        |state: &State| (state.bundles.voicemail_counts(ACME, "101"), Share::Voicemail.used_by(state, ACME));
    assert_eq!((counts(&state), state.config().messages.len()), (((1, 1), 3), 0));

    let removal = || configure(vec![ConfigChange::remove::<Extension>("acme", "101")]);
    apply(&mut state, removal()).unwrap();
    let mut reused = state.clone();
    apply(&mut state, crate::trash::TrashAction::Restore(1)).unwrap();
    assert_eq!(counts(&state), ((1, 1), 3));

    apply(&mut reused, configure(vec![put_extension("acme", "101")])).unwrap();
    assert_eq!((counts(&reused), tasks_of(&reused, ACME)), (((0, 0), 0), Vec::new()));
    apply(&mut reused, crate::trash::TrashAction::Purge(1)).unwrap();
    assert!(matches!(tasks_of(&reused, ACME)[..], [BundleTask::Expire(..), BundleTask::Expire(..)]));
}
