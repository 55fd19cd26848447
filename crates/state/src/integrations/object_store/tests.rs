//! Tests of the life cycle of objects and backups.

use tandem_callflow::Span;

use super::*;
use crate::Command;
use crate::IntegrationAction;
use crate::config::{ConfigChange, Object, Recording, Secret};
use crate::fixture::{configure, propose, run, started};

const FILE: FileHash = FileHash([7; 32]);

/// The refusal, or an empty text.
fn refusal(state: &mut State, command: Command) -> String {
    let proposal = propose(1, 10 + state.position, command);
    run(state, proposal)
        .outcomes
        .iter()
        .filter_map(|outcome| outcome.as_ref().err())
        .map(|why| why.to_string())
        .collect()
}

fn store() -> ObjectStore {
    ObjectStore {
        name: "s3".into(),
        url: "http://s3.example".into(),
        bucket: "audio".into(),
        access_key_id: "id".into(),
        secret_access_key: Secret("key".into()),
        backup_passphrase: Secret("a long passphrase".into()),
        ..ObjectStore::default()
    }
}

fn put(state: &mut State, store: ObjectStore) -> String {
    refusal(state, configure(vec![ConfigChange::put("", store)]))
}

fn remove(state: &mut State) -> String {
    refusal(state, configure(vec![ConfigChange::remove::<ObjectStore>(String::new(), "s3")]))
}

fn act(state: &mut State, action: ObjectStoreAction) {
    assert_eq!(refusal(state, IntegrationAction::ObjectStore("s3".into(), action).into()), "");
}

/// A state with a store and a recording whose upload has started.
fn uploading() -> (State, ObjectId) {
    let mut state = started().at_version(4);
    assert_eq!(put(&mut state, store()), "");
    let recording = Recording { id: "a".into(), sound: FILE, ..Recording::default() };
    assert_eq!(refusal(&mut state, configure(vec![ConfigChange::put("acme", recording)])), "");
    act(&mut state, ObjectStoreAction::Upload(vec![FILE]));
    let serial = state.object_stores.moved_files[&FILE].serial;
    (state, ObjectId { hash: FILE, serial })
}

fn verify(state: &mut State, id: ObjectId) {
    act(state, ObjectStoreAction::Verified(store().location(), [(id, 100)].into()));
}

fn is_local(state: &State) -> bool {
    state.local_files().any(|hash| hash == FILE)
}

fn totals(state: &State) -> Option<(u64, u64)> {
    state.object_stores.store_contents("s3").map(|contents| (contents.files, contents.bytes))
}

#[test]
fn a_file_leaves_the_nodes_only_between_its_verification_and_its_deletion() {
    let (mut state, id) = uploading();
    assert!(is_local(&state));
    verify(&mut state, id);
    verify(&mut state, id);
    act(&mut state, ObjectStoreAction::Deleted(vec![id]));
    assert_eq!((is_local(&state), totals(&state)), (false, Some((1, 100))));
    act(&mut state, ObjectStoreAction::Release(vec![id]));
    act(&mut state, ObjectStoreAction::Deleted(vec![id]));
    assert_eq!((is_local(&state), totals(&state)), (true, Some((0, 0))));
    act(&mut state, ObjectStoreAction::Upload(vec![FILE]));
    verify(&mut state, id);
    assert!(is_local(&state), "a former leader's result is about another object");
}

#[test]
fn a_moved_file_that_is_also_a_prompt_stays_on_the_nodes() {
    let (mut state, id) = uploading();
    verify(&mut state, id);
    state
        .common
        .put_resource(TenantId(1), Object { name: "welcome".into(), hash: FILE, ..Object::default() });
    assert!(is_local(&state));
}

#[test]
fn an_upload_to_a_former_location_does_not_count() {
    let (mut state, id) = uploading();
    assert_eq!(put(&mut state, ObjectStore { bucket: "other".into(), ..store() }), "");
    verify(&mut state, id);
    assert!(is_local(&state));
}

#[test]
fn a_store_with_files_is_removed_or_repointed_only_without_its_protection() {
    let (mut state, id) = uploading();
    verify(&mut state, id);
    let elsewhere = ObjectStore { prefix: "new".into(), ..store() };
    assert!(put(&mut state, elsewhere.clone()).contains("prefix"));
    assert!(remove(&mut state).contains("still holds files (1)"));
    assert_eq!(put(&mut state, ObjectStore { url: "http://s3.example/".into(), ..store() }), "");
    assert_eq!(put(&mut state, ObjectStore { protected: false, ..elsewhere }), "");
    assert_eq!(remove(&mut state), "");
    assert_eq!(put(&mut state, store()), "");
    assert_eq!(totals(&state), Some((1, 100)), "a store of the same name has the files again");
}

#[test]
fn invalid_settings_name_their_field() {
    let (mut state, _) = uploading();
    let daily = ObjectStore { backup_interval: Some(Span::seconds(86_400)), ..store() };
    for (field, invalid) in [
        ("url", ObjectStore { url: String::new(), ..store() }),
        ("bucket", ObjectStore { bucket: "a/b".into(), ..store() }),
        ("prefix", ObjectStore { prefix: "a/../b".into(), ..store() }),
        ("secret_access_key", ObjectStore { secret_access_key: Secret::default(), ..store() }),
        ("backup_keep", ObjectStore { backup_keep: 0, ..store() }),
        ("backup_passphrase", ObjectStore { backup_passphrase: Secret::default(), ..daily.clone() }),
        ("backup_max_age", ObjectStore { backup_max_age: Some(Span::seconds(60)), ..daily }),
        ("prefix", ObjectStore { name: "twin".into(), files: FilePolicy::Keep, ..store() }),
        ("files", ObjectStore { name: "second".into(), bucket: "other".into(), ..store() }),
    ] {
        assert!(put(&mut state, invalid).contains(&format!(" {field}")), "{field}");
    }
}

#[test]
fn a_backup_is_due_after_the_interval_and_overdue_after_twice_that() {
    let (mut state, _) = uploading();
    let hourly = ObjectStore { backup_interval: Some(Span::seconds(3_600)), backup_keep: 2, ..store() };
    assert_eq!(put(&mut state, hourly.clone()), "");
    let start = state.time;
    let after = |state: &State, minutes: u64| {
        let now = start.plus_ms(minutes * 60_000);
        let mut later = state.clone();
        later.common.time = now;
        (
            state.object_stores.is_backup_due(&hourly, &later),
            state.object_stores.is_backup_overdue(&hourly, now),
        )
    };
    assert_eq!([after(&state, 0), after(&state, 121)], [(true, false), (true, true)]);
    for hour in 0..3 {
        let backup = StoredBackup { name: hour.to_string(), time: start.plus_ms(hour * 3_600_000), bytes: 1 };
        act(&mut state, ObjectStoreAction::BackedUp(hourly.location(), backup));
    }
    let kept =
        state.object_stores.store_contents("s3").unwrap().backups.iter().map(|backup| backup.name.as_str());
    assert_eq!(kept.collect::<Vec<_>>(), ["2", "1"]);
    assert_eq!([179, 180, 241].map(|at| after(&state, at)), [(false, false), (true, false), (true, true)]);
}

#[test]
fn backups_go_on_after_cluster_time_is_set_back() {
    let (mut state, _) = uploading();
    let hourly = ObjectStore { backup_interval: Some(Span::seconds(3_600)), backup_keep: 1, ..store() };
    assert_eq!(put(&mut state, hourly.clone()), "");
    state.common.apply_version = 7;
    let (stores, right) = (|state: &State| state.object_stores.clone(), state.time);
    for (time, is_due_afterwards) in [(right.plus_ms(365 * 86_400_000), true), (right, false)] {
        let mut then = state.clone();
        then.common.time = time;
        let backup =
            StoredBackup { name: backup_names::backup_name(&then, crate::ClusterId(7), 1), time, bytes: 1 };
        act(&mut state, ObjectStoreAction::BackedUp(hourly.location(), backup.clone()));
        assert_eq!(stores(&state).store_contents("s3").unwrap().backups, [backup]);
        assert_eq!(stores(&state).is_backup_due(&hourly, &state), is_due_afterwards);
        assert_eq!(stores(&state).is_backup_overdue(&hourly, state.time), is_due_afterwards);
    }
}

#[test]
fn a_restored_state_keeps_the_files_and_writes_to_no_bucket() {
    let (mut state, id) = uploading();
    verify(&mut state, id);
    assert_eq!(state.object_stores.detach_object_stores(&mut state.common), ["s3"]);
    act(&mut state, ObjectStoreAction::Upload(vec![FileHash([8; 32])]));
    assert_eq!((state.object_stores.moved_files.len(), totals(&state)), (1, Some((1, 100))));
}

#[test]
fn a_store_with_history_stays_until_each_node_has_closed_its_folder() {
    let (mut state, node) = (started().at_version(6), NodeId(1));
    let open = || IntegrationAction::ObjectStore("s3".into(), ObjectStoreAction::OpenHistory(node)).into();
    assert_eq!(put(&mut state, store()), "");
    assert!(refusal(&mut state, open()).contains("for history"));
    let store = ObjectStore { move_history_after: Some(Span(0)), ..store() };
    assert_eq!((put(&mut state, store.clone()), refusal(&mut state, open())), Default::default());

    assert!(put(&mut state, ObjectStore { prefix: "other".into(), ..store.clone() }).contains("(history)"));
    assert_eq!(put(&mut state, ObjectStore { prefix: "other".into(), protected: false, ..store }), "");
    assert!(remove(&mut state).contains("still holds history"));
    let mut restored = state.clone();
    restored.object_stores.detach_object_stores(&mut restored.common);
    assert_eq!(remove(&mut restored), "");

    assert_eq!(state.object_stores.folders_of_removed_nodes(&state.nodes).count(), 0);
    run(&mut state, propose(2, 90, Command::NodeRemoved { node })).outcomes[0].clone().unwrap();
    assert_eq!(state.object_stores.folders_of_removed_nodes(&state.nodes).count(), 1);
    let close = IntegrationAction::ObjectStore("s3".into(), ObjectStoreAction::CloseHistory(node));
    run(&mut state, propose(2, 91, close.into())).outcomes[0].clone().unwrap();
    assert!(state.object_stores.history_folders.is_empty());
}
