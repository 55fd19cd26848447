//! A cluster's notes on its recoveries (decision 0186).
//!
//! The notes are not in the Raft log, because they must work without a quorum and under any state machine version. Each
//! node keeps them in a file, gets them when it joins, and merges those in its peers' ping responses. No merge takes
//! anything back, so the order does not matter.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use arc_swap::ArcSwap;
use tandem_encoding::Record;
use tandem_storage::archive::LostRecords;
use tandem_storage::checked_file;
use tandem_storage::segment::SegmentError;

use super::original::Original;
use crate::diagnostics::status::RecoveryStatus;
use crate::membership::lost::LostNodes;

/// Without its notes, a drill would go into service, so they are in two files.
const FILES: [&str; 2] = ["recovery", "recovery.copy"];

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub(crate) struct Notes {
    #[n(1)]
    pub(crate) lost: LostNodes,
    /// Sorted.
    #[n(2)]
    pub(crate) lost_records: Vec<LostRecords>,
    /// Set if the cluster was restored from a backup.
    #[n(3)]
    pub(crate) original: Option<Original>,
}

impl Notes {
    pub(crate) fn load(data: &Path) -> Result<Notes, SegmentError> {
        match FILES.map(|file| checked_file::read::<Notes>(&data.join(file))) {
            // The first is written first.
            [Ok(Some(notes)), _] | [_, Ok(Some(notes))] => Ok(notes),
            [Err(error), _] | [_, Err(error)] => Err(error),
            [Ok(None), Ok(None)] => Ok(Notes::default()),
        }
    }

    /// A cluster that was never recovered has no file.
    pub(crate) fn store(&self, data: &Path) -> Result<(), SegmentError> {
        let mut files = FILES.into_iter().filter(|_| *self != Notes::default());
        files.try_for_each(|file| checked_file::write(&data.join(file), self))
    }

    pub(crate) fn merge(&mut self, other: &Notes) {
        self.lost.merge(&other.lost);
        self.add_lost_records(&other.lost_records);
        self.original =
            [self.original.take(), other.original.clone()].into_iter().flatten().max_by_key(|one| one.hold);
    }

    pub(crate) fn add_lost_records(&mut self, lost: &[LostRecords]) {
        self.lost_records.extend(lost);
        self.lost_records.sort();
        self.lost_records.dedup();
    }

    pub(crate) fn status(&self) -> RecoveryStatus {
        let (lost_records, original) = (self.lost_records.clone(), self.original.clone());
        RecoveryStatus { lost_nodes: self.lost.statuses(), lost_records, original }
    }
}

/// The notes of a running node.
pub(crate) struct NotesFile {
    data: PathBuf,
    current: ArcSwap<Notes>,
    /// Held during a change. True while the file is behind.
    is_unwritten: Mutex<bool>,
}

impl NotesFile {
    pub(crate) fn open(data: &Path) -> Result<NotesFile, SegmentError> {
        let notes = Notes::load(data)?;
        // The first change, at the start, repairs both files.
        let is_unwritten = Mutex::new(notes != Notes::default());
        Ok(NotesFile { data: data.to_owned(), current: ArcSwap::from_pointee(notes), is_unwritten })
    }

    pub(crate) fn get(&self) -> Arc<Notes> {
        self.current.load_full()
    }

    /// Writes the file if anything changes, which is rare. A full disk must not hide an alert, so the change holds in
    /// memory also after an error, and the next call writes it.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Notes)) -> Result<(), SegmentError> {
        let mut is_unwritten = self.is_unwritten.lock().unwrap_or_else(PoisonError::into_inner);
        let mut notes = Notes::clone(&self.get());
        change(&mut notes);
        if !*is_unwritten && notes == *self.get() {
            return Ok(());
        }
        let stored = notes.store(&self.data);
        if let (Err(error), false) = (&stored, *is_unwritten) {
            tracing::error!(%error, "cannot store what this node knows about the cluster's recovery");
        }
        *is_unwritten = stored.is_err();
        self.current.store(Arc::new(notes));
        stored
    }
}
