//! Compares a store's objects with the recordings and messages, and lists the work that makes them agree.

use std::collections::BTreeSet;

use tandem_state::config::ObjectStore;
use tandem_state::object_store::{FilePolicy, MovedFile, ObjectId};
use tandem_state::{ClusterTime, FileHash, State};

/// An unverified object is deleted only this long after its upload started, when the request can no longer arrive.
const UPLOAD_GRACE_MS: u64 = 180_000;

/// The work for one store.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Plan {
    /// The objects to release. The next plan deletes them, and so sees every reference that preceded the release.
    pub(super) releases: Vec<ObjectId>,
    /// Released objects whose files are unused, or are still on the nodes.
    pub(super) deletions: Vec<ObjectId>,
    pub(super) uploads: Vec<FileHash>,
    /// Released objects whose files must first return to the nodes.
    pub(super) returns: Vec<ObjectId>,
    /// The time at which more work becomes due, even without a change.
    pub(super) wake: Option<ClusterTime>,
}

impl Plan {
    pub(super) fn of(state: &State, store: &ObjectStore, now: ClusterTime) -> Plan {
        let mut plan = Plan::default();
        if store.read_only {
            return plan;
        }
        let used = used_files(state);
        for (hash, row) in state.object_stores.moved_files().iter().filter(|(_, row)| row.store == store.name)
        {
            plan.add_object(
                store,
                ObjectId { hash: *hash, serial: row.serial },
                row,
                used.contains(hash),
                now,
            );
        }
        if store.files == FilePolicy::Move {
            plan.add_uploads(state, store, now);
        }
        plan
    }

    pub(super) fn has_exchanges(&self) -> bool {
        !(self.deletions.is_empty() && self.uploads.is_empty() && self.returns.is_empty())
    }

    fn add_object(
        &mut self,
        store: &ObjectStore,
        id: ObjectId,
        row: &MovedFile,
        is_used: bool,
        now: ClusterTime,
    ) {
        let is_verified = row.bytes.is_some();
        let stays = store.files == FilePolicy::Move || (store.files == FilePolicy::Keep && is_verified);
        if row.is_released {
            let list = if is_used && is_verified { &mut self.returns } else { &mut self.deletions };
            list.push(id);
        } else if !(is_used && stays) && (is_verified || self.is_due(row.since.plus_ms(UPLOAD_GRACE_MS), now))
        {
            self.releases.push(id);
        }
    }

    fn add_uploads(&mut self, state: &State, store: &ObjectStore, now: ClusterTime) {
        let is_unfinished =
            |row: &MovedFile| row.store == store.name && row.bytes.is_none() && !row.is_released;
        let mut listed = BTreeSet::new();
        for (hash, start) in state.movable_files() {
            if state.object_stores.moved_files().get(&hash).is_none_or(is_unfinished)
                && self.is_due(start.plus_ms(store.move_after.0), now)
                && listed.insert(hash)
            {
                self.uploads.push(hash);
            }
        }
    }

    /// Remembers a time that is still to come.
    fn is_due(&mut self, at: ClusterTime, now: ClusterTime) -> bool {
        if at > now {
            self.wake = Some(self.wake.map_or(at, |wake| wake.min(at)));
        }
        at <= now
    }
}

/// The rows of removed stores that no file depends on, each with its store's name.
pub(super) fn leftovers(state: &State) -> Vec<(String, ObjectId)> {
    let rows =
        state.object_stores.moved_files().iter().filter(|(_, row)| state.object_store(&row.store).is_none());
    let rows: Vec<(&FileHash, &MovedFile)> = rows.collect();
    let used = if rows.is_empty() { BTreeSet::new() } else { used_files(state) };
    let unused = rows.into_iter().filter(|(hash, row)| row.bytes.is_none() || !used.contains(*hash));
    unused.map(|(hash, row)| (row.store.clone(), ObjectId { hash: *hash, serial: row.serial })).collect()
}

fn used_files(state: &State) -> BTreeSet<FileHash> {
    state.movable_files().map(|(hash, _)| hash).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tandem_state::TenantId;
    use tandem_state::config::Recording;

    use super::*;

    const NOW: ClusterTime = ClusterTime(UPLOAD_GRACE_MS);

    fn file(n: u8) -> FileHash {
        FileHash([n; 32])
    }

    fn ids(files: &[u8]) -> Vec<ObjectId> {
        files.iter().map(|n| ObjectId { hash: file(*n), serial: 1 }).collect()
    }

    /// Files 1 to 4 are used, and 5 to 8 are not. 1 is new; 2, 5 and 8 are unverified; 4 and 7 are released.
    fn state() -> State {
        let mut state = State::default();
        for (id, n) in [("a", 1), ("b", 1), ("c", 2), ("d", 3), ("e", 4)] {
            let recording = Recording { sound: file(n), ..Recording::default() };
            state.common.edit().0.recordings.insert((TenantId(1), id.to_owned()), Arc::new(recording));
        }
        for n in 2..=8 {
            let (since, is_released) = (ClusterTime((n == 8).into()), [4, 7].contains(&n));
            let bytes = Some(9).filter(|_| ![2, 5, 8].contains(&n));
            let row = MovedFile { store: "s3".into(), serial: 1, since, bytes, is_released };
            state.object_stores.edit().moved_files.insert(file(n), row);
        }
        state
    }

    fn store(files: FilePolicy) -> ObjectStore {
        ObjectStore { name: "s3".into(), files, ..ObjectStore::default() }
    }

    #[test]
    fn used_files_move_once_and_unused_objects_go() {
        let expected = Plan {
            releases: ids(&[5, 6]),
            deletions: ids(&[7]),
            uploads: vec![file(1), file(2)],
            returns: ids(&[4]),
            wake: Some(NOW.plus_ms(1)),
        };
        assert_eq!(Plan::of(&state(), &store(FilePolicy::Move), NOW), expected);
    }

    #[test]
    fn the_settings_of_the_store_select_the_work() {
        let plan = |store: ObjectStore| Plan::of(&state(), &store, NOW);
        let (kept, returned) = (plan(store(FilePolicy::Keep)), plan(store(FilePolicy::Return)));
        assert_eq!((kept.releases, kept.uploads), (ids(&[2, 5, 6]), vec![]));
        assert_eq!((returned.releases, returned.uploads), (ids(&[2, 3, 5, 6]), vec![]));
        assert_eq!(plan(ObjectStore { read_only: true, ..store(FilePolicy::Move) }), Plan::default());
        let move_after = "1h".parse().unwrap();
        assert!(plan(ObjectStore { move_after, ..store(FilePolicy::Move) }).uploads.is_empty());
    }

    #[test]
    fn a_removed_store_keeps_the_rows_of_files_that_only_it_has() {
        let rows: Vec<ObjectId> = leftovers(&state()).into_iter().map(|(_, id)| id).collect();
        assert_eq!(rows, ids(&[2, 5, 6, 7, 8]));
    }
}
