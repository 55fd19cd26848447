//! Bundles in a backup. An addition only appends to a bundle's index, so a piece holds *runs* of rows, and stays in use
//! while its bundles grow. A restore joins the rows again.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::ops::Range;

use sha2::{Digest, Sha256};
use tandem_encoding::Record;
use tandem_state::State;
use tandem_state::bundles::{Bundle, BundleKey};
use tandem_storage::files::Files;

use super::pieces::{Piece, Pieces};
use super::{BackupError, BackupPart, RestoreError, Source, damaged, put};
use crate::bundles::{frames_in, row_in};

/// Consecutive rows of an index, with the fingerprints of the index up to its first row and up to its end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(super) struct Run {
    #[n(1)]
    pub(super) key: BundleKey,
    #[n(2)]
    first: u32,
    #[n(3)]
    end: u32,
    #[n(4)]
    before: u64,
    #[n(5)]
    after: u64,
}

impl Run {
    /// Adds the row that follows, or fails.
    pub(super) fn extend(&mut self, next: Run) -> bool {
        let follows = (self.key, self.end) == (next.key, next.first);
        if follows {
            (self.end, self.after) = (next.end, next.after);
        }
        follows
    }

    fn overlaps(&self, other: &Run) -> bool {
        self.first < other.end && other.first < self.end
    }
}

/// The start of a SHA-256. A restore verifies the whole hash.
fn fingerprint(hash: &[u8]) -> u64 {
    hash.first_chunk().copied().map_or(0, u64::from_le_bytes)
}

/// The fingerprint before each row, and after the last.
fn fingerprints(index: &[u8]) -> Vec<u64> {
    let mut hash = Sha256::new();
    let mut with = |frame: &[u8]| {
        hash.update(frame);
        fingerprint(&hash.clone().finalize())
    };
    std::iter::once(&[][..]).chain(frames_in(index)).map(&mut with).collect()
}

/// The runs that some pieces have, by bundle.
#[derive(Default)]
pub(super) struct Runs(BTreeMap<BundleKey, Vec<Run>>);

impl Runs {
    pub(super) fn of(pieces: &Pieces) -> Runs {
        let mut runs = Runs::default();
        pieces.of_bundles().for_each(|(_, own)| runs.add(own));
        runs
    }

    pub(super) fn add(&mut self, runs: &[Run]) {
        runs.iter().for_each(|run| self.0.entry(run.key).or_default().push(*run));
    }

    fn of_bundle(&self, key: BundleKey) -> &[Run] {
        self.0.get(&key).map_or(&[], Vec::as_slice)
    }

    pub(super) fn contains(&self, run: &Run) -> bool {
        self.of_bundle(run.key).contains(run)
    }

    pub(super) fn overlaps(&self, run: &Run) -> bool {
        self.of_bundle(run.key).iter().any(|other| other.overlaps(run))
    }

    /// The rows that no run has.
    fn gaps(&self, key: BundleKey, count: u32) -> Vec<Range<u32>> {
        let mut runs = Vec::from_iter(self.of_bundle(key).iter().map(|run| run.first..run.end));
        runs.sort_by_key(|run| run.start);
        let starts = std::iter::once(0).chain(runs.iter().map(|run| run.end));
        let ends = runs.iter().map(|run| run.start).chain([count]);
        starts.zip(ends).map(|(start, end)| start..end).filter(|gap| !gap.is_empty()).collect()
    }
}

impl Source<'_> {
    /// The runs that are still part of their bundles. Only the index of a bundle that has changed is read.
    pub(super) fn current_runs(&self, known: Runs) -> Result<Runs, BackupError> {
        let mut current = Runs::default();
        for (key, runs) in known.0 {
            let Some(contents) = self.state.bundles.get(key).and_then(|one| one.contents.as_ref()) else {
                continue;
            };
            let ending =
                |end: u32, after: u64| runs.iter().find(|run| (run.end, run.after) == (end, after)).copied();
            let last = ending(contents.count, fingerprint(&contents.index.0));
            let mut own = Vec::from_iter(std::iter::successors(last, |run| ending(run.first, run.before)));
            if own.len() < runs.len() {
                let found = fingerprints(&self.read(contents.index.into())?.unwrap_or_default());
                own = runs
                    .iter()
                    .filter(|run| found.get(run.end as usize) == Some(&run.after))
                    .copied()
                    .collect();
            }
            current.add(&own);
        }
        Ok(current)
    }

    /// Passes on the parts of each row that `known` lacks, and whether they have all of its files.
    pub(super) fn for_new_rows(
        &self,
        known: &Runs,
        mut take: impl FnMut(Run, &[u8], bool) -> Result<(), BackupError>,
    ) -> Result<(), BackupError> {
        for (key, bundle) in self.state.bundles.all() {
            let Some(contents) = &bundle.contents else { continue };
            let gaps = known.gaps(*key, contents.count);
            if gaps.is_empty() {
                continue;
            }
            let Some(index) = self.read(contents.index.into())? else { continue };
            let found = fingerprints(&index);
            let rows = (0..).zip(frames_in(&index)).zip(found.iter().zip(found.iter().skip(1)));
            for ((nth, frame), (before, after)) in
                rows.filter(|((nth, _), _)| gaps.iter().any(|gap| gap.contains(nth)))
            {
                let run = Run { key: *key, first: nth, end: nth + 1, before: *before, after: *after };
                let (parts, is_whole) = self.parts_of(run, bundle, frame)?;
                take(run, &parts, is_whole)?;
            }
        }
        Ok(())
    }

    fn parts_of(&self, run: Run, bundle: &Bundle, frame: &[u8]) -> Result<(Vec<u8>, bool), BackupError> {
        let (mut parts, row, mut is_whole) = (Vec::new(), row_in(frame)?, true);
        put(&mut parts, &BackupPart::BundleRow(run.key, run.first, frame.to_vec()))?;
        for hash in row.files().filter(|_| bundle.store.is_none()) {
            is_whole &= self.put_file(&mut parts, row.file_in(run.key, hash))?;
        }
        Ok((parts, is_whole))
    }

    pub(super) fn put_bundles(&self, to: &mut impl Write, pieces: &Pieces) -> Result<(), BackupError> {
        pieces.of_bundles().try_for_each(|(piece, _)| put(to, &BackupPart::Piece(piece.clone())))?;
        self.for_new_rows(&Runs::of(pieces), |_, parts, _| Ok(to.write_all(parts)?))
    }
}

/// Collects the rows of a backup, which come in any order. Each run waits in a file in its bundle's folder.
pub(super) struct Indexes<'a> {
    files: &'a Files,
    /// The bundle, the rows and the frames of the current run.
    run: Option<(BundleKey, Range<u32>, Vec<u8>)>,
}

impl<'a> Indexes<'a> {
    pub(super) fn new(files: &'a Files) -> Indexes<'a> {
        Indexes { files, run: None }
    }

    pub(super) fn add(&mut self, key: BundleKey, nth: u32, frame: &[u8]) -> io::Result<()> {
        if self.run.as_ref().is_some_and(|(of, rows, _)| (*of, rows.end) != (key, nth)) {
            self.end_run()?;
        }
        let (_, rows, frames) = self.run.get_or_insert_with(|| (key, nth..nth, Vec::new()));
        rows.end = nth.saturating_add(1);
        frames.extend(frame);
        Ok(())
    }

    fn end_run(&mut self) -> io::Result<()> {
        let Some((key, rows, frames)) = self.run.take() else { return Ok(()) };
        let folder = self.files.bundles.folder(key);
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(format!("rows-{}", rows.start)), frames)
    }

    /// Stores the index of each bundle, unless the backup has left it out, or a part of it was in a skipped piece.
    pub(super) fn finish(mut self, state: &State, skipped: &[Piece]) -> Result<(), RestoreError> {
        self.end_run()?;
        for (key, bundle) in state.bundles.all() {
            let Some(contents) = &bundle.contents else { continue };
            let (folder, mut index) = (self.files.bundles.folder(*key), Vec::new());
            let next_run = |index: &[u8]| folder.join(format!("rows-{}", frames_in(index).count()));
            while let Ok(frames) = fs::read(next_run(&index)) {
                fs::remove_file(next_run(&index))?;
                index.extend(frames);
            }
            if index.is_empty() || skipped.iter().any(|piece| piece.has_rows_of(*key)) {
                continue;
            }
            if self.files.write(&index)? != contents.index {
                return Err(damaged("the index of a bundle does not match its hash"));
            }
        }
        Ok(())
    }
}
