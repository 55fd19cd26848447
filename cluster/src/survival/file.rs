//! The file of the survival journal: checksummed records, appended and synced. It exists only while it has any.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use tandem_encoding::encode;
use tandem_state::survival::{Journal, JournalEntry};
use tandem_storage::segment::{SegmentError, frame, replace_file, sync_directory};

use crate::version::read_stored;

const FILE: &str = "survival-journal";
/// The file is rewritten when it has this many outdated records beyond as many as it needs.
const OUTDATED_MAX: usize = 1_000;

pub(crate) fn exists(data: &Path) -> bool {
    data.join(FILE).exists()
}

fn bytes_in(path: &Path) -> Result<Vec<u8>, SegmentError> {
    match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        read => read.map_err(|error| SegmentError::io(path, error)),
    }
}

/// Whether an intact record follows one that is not. A crash tears only the last.
pub(crate) fn is_damaged(data: &Path) -> bool {
    let bytes = bytes_in(&data.join(FILE)).unwrap_or_default();
    let mut rest = bytes.as_slice();
    while let Ok(frame) = frame::read(rest) {
        rest = rest.get(frame.size..).unwrap_or_default();
    }
    frame::intact(rest).next().is_some()
}

/// Reads the journal of a node that does not run. A record that is torn or damaged is left out.
pub(crate) fn read(data: &Path) -> Result<Journal, SegmentError> {
    let path = data.join(FILE);
    let bytes = bytes_in(&path)?;
    let entries = frame::intact(&bytes).filter_map(|frame| frame.payload).map(read_stored::<JournalEntry>);
    let entries = entries.collect::<Result<Vec<_>, _>>();
    entries.map(Journal::recover).map_err(|error| SegmentError::unreadable(&path, 0, &error))
}

pub(super) struct JournalFile {
    data: PathBuf,
    /// The number of records in the file. `None` if that is not known, as at the start or after a failed write.
    records: Option<usize>,
}

fn framed(entries: &[JournalEntry]) -> Vec<u8> {
    let mut bytes = Vec::new();
    entries.iter().for_each(|entry| frame::put_record(&mut bytes, 0, 0, &encode(entry)));
    bytes
}

impl JournalFile {
    pub(super) fn of(data: &Path) -> JournalFile {
        JournalFile { data: data.to_owned(), records: (!exists(data)).then_some(0) }
    }

    /// Whether a journal with this many calls is to be written whole.
    pub(super) fn needs_rewrite(&self, calls: usize) -> bool {
        self.records
            .is_none_or(|records| (records == 0) != (calls == 0) || records > 2 * calls + OUTDATED_MAX)
    }

    pub(super) fn replace(&mut self, entries: &[JournalEntry]) -> Result<(), SegmentError> {
        let path = self.data.join(FILE);
        self.records = None;
        match entries.is_empty().then(|| std::fs::remove_file(&path)) {
            None => replace_file(&path, &framed(entries))?,
            Some(Err(error)) if error.kind() != ErrorKind::NotFound => {
                return Err(SegmentError::io(&path, error));
            }
            Some(_) => sync_directory(&self.data)?,
        }
        self.records = Some(entries.len());
        Ok(())
    }

    pub(super) fn append(&mut self, entries: &[JournalEntry]) -> Result<(), SegmentError> {
        if entries.is_empty() {
            return Ok(());
        }
        let (path, before) = (self.data.join(FILE), self.records.take());
        let file = OpenOptions::new().append(true).open(&path);
        let written =
            file.and_then(|mut file| file.write_all(&framed(entries)).and_then(|()| file.sync_data()));
        written.map_err(|error| SegmentError::io(&path, error))?;
        self.records = before.map(|before| before + entries.len());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::Incarnation;
    use tandem_state::survival::{EndedCall, Serial};

    use super::*;

    #[test]
    fn a_torn_record_is_left_out_and_the_next_process_rewrites_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let (data, path) = (folder.path(), folder.path().join(FILE));
        let serial = |number| Serial { incarnation: Incarnation(1), number };
        let ended = |number| [JournalEntry::Ended(EndedCall { serial: serial(number), cdrs: Vec::new() })];
        let mut file = JournalFile::of(data);
        assert!(!file.needs_rewrite(0) && file.needs_rewrite(1));
        file.replace(&ended(1)).unwrap();
        [2, 3].into_iter().for_each(|number| file.append(&ended(number)).unwrap());
        let bytes = std::fs::read(&path).unwrap();
        std::fs::write(&path, &bytes[..bytes.len() - 1]).unwrap();
        assert_eq!(Vec::from_iter(read(data).unwrap().ended().map(|call| call.serial.number)), [1, 2]);
        assert!(!file.needs_rewrite(3) && JournalFile::of(data).needs_rewrite(2));
        file.replace(&[]).unwrap();
        assert!(!path.exists() && read(data).unwrap().calls() == 0);
    }

    #[test]
    fn damage_is_told_from_a_torn_end() {
        let (folder, mut bytes) = (tempfile::tempdir().unwrap(), Vec::new());
        (0..2).for_each(|_| frame::put_record(&mut bytes, 0, 0, b"a call"));
        let is_damaged_with = |bytes: &[u8]| {
            std::fs::write(folder.path().join(FILE), bytes).unwrap();
            is_damaged(folder.path())
        };
        assert!((0..=bytes.len()).all(|len| !is_damaged_with(&bytes[..len])));
        bytes[30] ^= 1;
        assert!(is_damaged_with(&bytes));
    }
}
