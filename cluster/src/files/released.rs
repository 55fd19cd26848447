//! Tells the two kinds of unreferenced files apart, for an erasure.
//!
//! A *released* file has lost its row, so nobody can say whose audio it is, and an erasure deletes it. Any other waits
//! for the entry that references it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_state::{Batch, ClusterTime, FileHash, State};

#[derive(Default)]
pub(crate) struct ReleasedFiles(Mutex<Known>);

#[derive(Default)]
struct Known {
    released: BTreeSet<FileHash>,
    /// The state at the last scan. Its files are released as soon as a later one lacks them.
    scanned: Arc<State>,
    /// The audio of the entries since then, with their times. Its rows can be gone before any scan sees them.
    stored: BTreeMap<FileHash, ClusterTime>,
}

impl ReleasedFiles {
    /// The files of an earlier process count as released, unless the state references them.
    pub(crate) fn note_start(&self, present: Vec<FileHash>) {
        self.lock().released.extend(present);
    }

    /// Takes an entry that was applied at `time`.
    pub(crate) fn note_entry(&self, time: ClusterTime, batch: &Batch) {
        let changes = batch.proposals.iter().flat_map(|proposal| proposal.command.config_changes());
        for hash in changes.filter_map(|change| change.stored_audio()) {
            self.lock().stored.insert(hash, time);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the files that `view` does not reference. Blocks for as long as it takes to list a state's files.
    pub(super) fn note_scan(&self, view: &Arc<State>, unreferenced: &[FileHash]) {
        let before = std::mem::replace(&mut self.lock().scanned, Arc::clone(view));
        let unreferenced = BTreeSet::from_iter(unreferenced.iter().copied());
        let is_new = !unreferenced.is_subset(&self.lock().released);
        let former = is_new.then(|| before.files().filter(|hash| unreferenced.contains(hash)));
        let former = Vec::from_iter(former.into_iter().flatten());
        let Known { released, stored, .. } = &mut *self.lock();
        released.extend(former.into_iter().chain(stored.keys().copied()));
        released.retain(|hash| unreferenced.contains(hash));
        stored.retain(|_, time| *time >= view.time);
    }

    /// The same content is about to be referenced again.
    pub(super) fn note_arrival(&self, hash: FileHash) {
        let mut known = self.lock();
        known.released.remove(&hash);
        known.stored.remove(&hash);
    }

    /// The files that are released in `view`.
    pub(crate) fn at(&self, view: &State) -> BTreeSet<FileHash> {
        let (mut released, scanned) = {
            let known = self.lock();
            (
                BTreeSet::from_iter(known.released.iter().chain(known.stored.keys()).copied()),
                Arc::clone(&known.scanned),
            )
        };
        released.extend(scanned.files());
        for hash in view.files() {
            released.remove(&hash);
        }
        released
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::TenantId;
    use tandem_state::config::Recording;

    use super::*;

    fn with_files(numbers: &[u8]) -> Arc<State> {
        let mut state = State::default();
        for number in numbers {
            let row =
                Recording { id: number.to_string(), sound: FileHash([*number; 32]), ..Recording::default() };
            state.common.edit().0.recordings.insert((TenantId(1), row.id.clone()), Arc::new(row));
        }
        Arc::new(state)
    }

    #[test]
    fn a_file_is_released_when_it_loses_its_row_and_not_while_it_awaits_one() {
        let [old, deleted, just_deleted, arriving] = [1, 2, 3, 4].map(|number| FileHash([number; 32]));
        let files = ReleasedFiles::default();
        files.note_start(vec![old, deleted]);
        files.note_scan(&with_files(&[2, 3, 5]), &[old]);
        files.note_scan(&with_files(&[3, 5]), &[old, deleted, arriving]);
        assert_eq!(files.at(&with_files(&[5])), BTreeSet::from([old, deleted, just_deleted]));
        files.note_arrival(deleted);
        assert_eq!(files.at(&with_files(&[3, 5])), BTreeSet::from([old]));
    }
}
