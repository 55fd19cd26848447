//! The records and files that a backup or its restore lacks, and whether another backup has them.

use std::collections::BTreeSet;
use std::fmt;
use std::io::Read;

use tandem_state::bundles::{BundleKey, FileRef};
use tandem_state::{FileHash, State};
use tandem_storage::archive::LostRecords;
use tandem_storage::archive::record::ordinal;
use tandem_storage::files::Files;

use super::pieces::{Content, Piece, PieceName};
use super::{BackupHead, BackupPart, PartReader, RestoreError, damaged};
use crate::bundles::{frames_in, row_in};

/// Each name of a file costs a pass over the tables.
const NAMED_MAX: usize = 1_000;

/// One thing that is missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loss {
    words: String,
    missing: Missing,
    /// The damaged pieces that had it. Without one, the backup was made without it.
    pieces: Vec<PieceName>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Missing {
    Records(LostRecords),
    File(FileHash),
    Bundle(BundleKey),
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl Loss {
    fn new(words: String, missing: Missing, skipped: &[Piece]) -> Loss {
        let had_it = |piece: &&Piece| match (missing, &piece.content) {
            (Missing::Records(lost), Content::Records(stream, first, head)) => {
                lost.stream == *stream && lost.first < head.count && *first < lost.end
            }
            (Missing::File(hash), Content::Files(files)) => files.contains(&hash),
            (Missing::Bundle(key), _) => piece.has_rows_of(key),
            _ => false,
        };
        Loss {
            words,
            missing,
            pieces: skipped.iter().filter(had_it).filter_map(|piece| piece.name().ok()).collect(),
        }
    }
}

/// The losses of a restored directory.
pub(super) fn find(state: &State, records: &[LostRecords], files: &Files, skipped: &[Piece]) -> Vec<Loss> {
    let plain = state.local_files().filter(|hash| !files.has(*hash)).map(FileRef::from);
    let on_nodes = state.bundles.all().iter().filter(|(_, bundle)| bundle.store.is_none());
    let bundled = on_nodes.filter_map(|(key, bundle)| {
        let index = files.find(bundle.contents.as_ref()?.index.into()).ok()??;
        let present: BTreeSet<FileHash> = files.bundles.files_in(*key).into_iter().flatten().collect();
        let of_row = |row: tandem_state::bundles::BundleRow| {
            Vec::from_iter(
                row.files().filter(|hash| !present.contains(hash)).map(|hash| row.file_in(*key, hash)),
            )
        };
        Some(Vec::from_iter(frames_in(&index).filter_map(|frame| row_in(frame).ok()).flat_map(of_row)))
    });
    describe(state, records, plain.chain(bundled.flatten()), skipped)
}

pub(super) fn describe(
    state: &State,
    records: &[LostRecords],
    files: impl Iterator<Item = FileRef>,
    skipped: &[Piece],
) -> Vec<Loss> {
    let (mut plain, mut bundled) = (BTreeSet::new(), Vec::new());
    for FileRef { hash, bundle } in files {
        match bundle {
            Some((key, _)) => bundled.push(key),
            None => _ = plain.insert(hash),
        }
    }
    bundled.sort_unstable();
    let records = records.iter().map(|lost| Loss::new(lost.to_string(), Missing::Records(*lost), skipped));
    let plain = plain.into_iter().enumerate().map(|(nth, hash)| {
        let name = (nth < NAMED_MAX).then(|| tandem_state::alerts::files::name(state, hash)).flatten();
        let is_index = |(_, bundle): &(_, &std::sync::Arc<tandem_state::bundles::Bundle>)| {
            bundle.contents.as_ref().is_some_and(|contents| contents.index == hash)
        };
        let missing = state
            .bundles
            .all()
            .iter()
            .find(is_index)
            .map_or(Missing::File(hash), |(key, _)| Missing::Bundle(*key));
        Loss::new(name.unwrap_or_else(|| format!("file {hash}")), missing, skipped)
    });
    let bundled = bundled.chunk_by(|one, next| one == next).filter_map(|keys| {
        let key = *keys.first()?;
        let words = format!(
            "{} files of older recordings, messages or invoices of {}",
            keys.len(),
            state.tenant_name(key.0)
        );
        Some(Loss::new(words, Missing::Bundle(key), skipped))
    });
    records.chain(plain).chain(bundled).collect()
}

/// A backup's contents, by its own object. Its pieces are not read.
pub struct Inventory {
    pub head: BackupHead,
    pieces: BTreeSet<PieceName>,
    files: BTreeSet<FileHash>,
    bundles: BTreeSet<BundleKey>,
}

impl Inventory {
    pub fn of_backup(backup: impl Read, passphrase: &str) -> Result<Inventory, RestoreError> {
        let mut parts = PartReader::open(backup, passphrase)?;
        let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
        let mut found =
            Inventory { head, pieces: BTreeSet::new(), files: BTreeSet::new(), bundles: BTreeSet::new() };
        loop {
            match parts.next()? {
                BackupPart::File(hash, ..) => _ = found.files.insert(hash),
                BackupPart::BundleRow(key, ..) => _ = found.bundles.insert(key),
                BackupPart::Piece(piece) => {
                    found.pieces.insert(piece.name()?);
                    match piece.content {
                        Content::Files(files) => found.files.extend(files),
                        Content::Bundles(runs) => found.bundles.extend(runs.iter().map(|run| run.key)),
                        Content::Records(..) => {}
                    }
                }
                BackupPart::End(_) => return Ok(found),
                _ => {}
            }
        }
    }

    /// Whether this backup has what another one has lost, in other pieces than the damaged ones.
    pub fn has(&self, loss: &Loss) -> bool {
        self.has_up_to(loss, |lost| lost.end)
    }

    /// Like [`Inventory::has`], for at least the first of a run of records.
    pub fn has_part_of(&self, loss: &Loss) -> bool {
        self.has_up_to(loss, |lost| lost.first + 1)
    }

    fn has_up_to(&self, loss: &Loss, end: fn(LostRecords) -> u64) -> bool {
        let is_there = match loss.missing {
            Missing::Records(lost) => {
                let count = self.head.records.get(ordinal(lost.stream)).copied().unwrap_or(0);
                // A backup from after a loss has its placeholders.
                count >= end(lost) && self.head.position <= lost.position
            }
            Missing::File(hash) => self.files.contains(&hash),
            Missing::Bundle(key) => self.bundles.contains(&key),
        };
        is_there && !loss.pieces.iter().any(|piece| self.pieces.contains(piece))
    }
}
