//! The closed periods of each stream (decision 0160).
//!
//! A period is a range of records. Its file has their index rows and sums, sorted and with a checksum for each block,
//! and never changes. The name has all that a query needs to skip the file, so a start reads none.

mod closing;
mod file;
#[cfg(test)]
pub(super) mod tests;

use std::fs::File;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use arc_swap::ArcSwap;
use tandem_state::ClusterTime;
use tandem_state::archive::Stream;

use super::ArchiveError;
use super::index::LocationRun;
use super::record::{PerStream, STREAMS, directory, ordinal};
use super::sled_index::{Base, remove};
use crate::segment::Location;

const FOLDER: &str = "periods";
const SUFFIX: &str = ".index";
/// The name of a file until it is complete.
const UNFINISHED: &str = "unfinished";

#[derive(Debug)]
pub(crate) struct Period {
    pub(super) stream: Stream,
    pub(super) records: Range<u64>,
    /// The times of its records. A CDR's time is its start.
    pub(super) times: Range<ClusterTime>,
    /// The log position of its last record.
    position: u64,
    path: PathBuf,
    /// Its records have changed. A marker file keeps this over a restart.
    is_stale: AtomicBool,
    /// No query may use it.
    is_damaged: AtomicBool,
    /// Reads often want adjacent records.
    last_run: Mutex<Option<LocationRun>>,
}

impl Period {
    fn new(
        folder: &Path,
        stream: Stream,
        records: Range<u64>,
        times: Range<ClusterTime>,
        position: u64,
    ) -> Period {
        let numbers = [records.start, records.end, times.start.0, times.end.0, position];
        let name =
            format!("{}-{}{SUFFIX}", directory(stream), numbers.map(|number| number.to_string()).join("-"));
        let (is_stale, is_damaged, last_run) = Default::default();
        Period { stream, records, times, position, path: folder.join(name), is_stale, is_damaged, last_run }
    }

    fn named(folder: &Path, name: &str) -> Option<Period> {
        let (stream, numbers) = name.strip_suffix(SUFFIX)?.split_once('-')?;
        let stream = STREAMS.into_iter().find(|one| directory(*one) == stream)?;
        let numbers: Vec<u64> =
            numbers.split('-').map(|number| number.parse().ok()).collect::<Option<_>>()?;
        let [first, end, since, until, position] = numbers.try_into().ok()?;
        let period =
            Period::new(folder, stream, first..end, ClusterTime(since)..ClusterTime(until), position);
        period.is_stale.store(period.marker().exists(), Ordering::Relaxed);
        Some(period)
    }

    fn marker(&self) -> PathBuf {
        self.path.with_extension("stale")
    }

    fn needs_rebuild(&self) -> bool {
        self.is_stale.load(Ordering::Relaxed) || self.is_damaged.load(Ordering::Relaxed)
    }

    pub(super) fn location(
        &self,
        seq: u64,
        find: impl FnOnce() -> Result<Option<LocationRun>, ArchiveError>,
    ) -> Result<Option<Location>, ArchiveError> {
        let last_run = || self.last_run.lock().unwrap_or_else(PoisonError::into_inner);
        let known = last_run().as_ref().and_then(|run| run.location(seq));
        if known.is_some() && !self.is_damaged.load(Ordering::Relaxed) {
            return Ok(known);
        }
        let run = find()?;
        last_run().clone_from(&run);
        Ok(run.and_then(|run| run.location(seq)))
    }
}

/// Each stream's periods, oldest first. They do not overlap, but one can be missing.
#[derive(Debug, Clone, Default)]
pub(crate) struct ClosedPeriods(PerStream<Vec<Arc<Period>>>);

impl ClosedPeriods {
    pub(super) fn of(&self, stream: Stream) -> &[Arc<Period>] {
        self.0.get(ordinal(stream)).map_or(&[], Vec::as_slice)
    }

    fn all(&self) -> impl Iterator<Item = &Arc<Period>> {
        self.0.iter().flatten()
    }

    /// Where the periods of each stream end.
    pub(super) fn bases(&self) -> PerStream<Base> {
        let base =
            |one: &Arc<Period>| Base { first: one.records.end, until: one.times.end, position: one.position };
        self.0.each_ref().map(|periods| periods.iter().map(base).fold(Base::default(), Base::max))
    }

    pub(super) fn overlapping(&self, stream: Stream, records: &Range<u64>) -> &[Arc<Period>] {
        let all = self.of(stream);
        let from = all.partition_point(|period| period.records.end <= records.start);
        all.get(from..all.partition_point(|period| period.records.start < records.end)).unwrap_or_default()
    }

    fn insert(&mut self, new: Period) {
        if let Some(periods) = self.0.get_mut(ordinal(new.stream)) {
            periods
                .insert(periods.partition_point(|one| one.records.end <= new.records.start), Arc::new(new));
        }
    }

    fn remove(&mut self, gone: &Arc<Period>) {
        self.0.iter_mut().for_each(|periods| periods.retain(|period| !Arc::ptr_eq(period, gone)));
    }
}

/// The folder of the closed periods. It exists only once a period has been closed.
#[derive(Debug)]
pub(crate) struct PeriodFiles {
    folder: PathBuf,
    closed: ArcSwap<ClosedPeriods>,
}

impl PeriodFiles {
    /// Deletes what a crash has left, and the periods with records from `ends` on, which the segments do not have.
    pub(super) fn open(archive: &Path, ends: PerStream<u64>) -> io::Result<PeriodFiles> {
        let folder = archive.join(FOLDER);
        let names = match std::fs::read_dir(&folder) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            entries => entries?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?,
        };
        let mut found: Vec<Period> =
            names.iter().filter_map(|name| Period::named(&folder, name.to_str()?)).collect();
        // A period whose first records have expired is replaced by one that begins later.
        found.sort_by_key(|period| (std::cmp::Reverse(period.records.start), period.needs_rebuild()));
        let mut closed = ClosedPeriods::default();
        for period in found {
            let is_stored = ends.get(ordinal(period.stream)).is_some_and(|end| period.records.end <= *end);
            if is_stored && closed.overlapping(period.stream, &period.records).is_empty() {
                closed.insert(period);
            }
        }
        let kept: std::collections::BTreeSet<PathBuf> =
            closed.all().flat_map(|period| [period.path.clone(), period.marker()]).collect();
        for path in names.iter().map(|name| folder.join(name)).filter(|path| !kept.contains(path)) {
            remove(&path)?;
        }
        let files = PeriodFiles { folder, closed: ArcSwap::default() };
        files.publish(closed);
        Ok(files)
    }

    pub(super) fn closed(&self) -> Arc<ClosedPeriods> {
        self.closed.load_full()
    }

    /// Call this before these records change, so that their periods are rebuilt also after a crash.
    pub(super) fn mark_stale(&self, stream: Stream, records: &Range<u64>) -> Result<(), ArchiveError> {
        for period in self.closed.load().overlapping(stream, records) {
            if !period.is_stale.load(Ordering::Relaxed) {
                File::create(period.marker())
                    .and_then(|_| self.sync())
                    .map_err(|error| self.failed(error))?;
                period.is_stale.store(true, Ordering::Relaxed);
            }
        }
        Ok(())
    }

    /// Keeps queries from the periods of these records until they are rebuilt.
    pub(super) fn mark_moved(&self, stream: Stream, records: &Range<u64>) {
        let closed = self.closed.load();
        closed
            .overlapping(stream, records)
            .iter()
            .for_each(|one| one.is_damaged.store(true, Ordering::Relaxed));
    }

    /// Puts the unfinished file in the place of `old`. Only one caller changes the periods at a time.
    fn replace(&self, old: Option<&Arc<Period>>, new: Option<Period>) -> io::Result<()> {
        let mut closed = ClosedPeriods::clone(&self.closed());
        old.into_iter().for_each(|old| closed.remove(old));
        if let Some(new) = new {
            std::fs::rename(self.folder.join(UNFINISHED), &new.path)?;
            self.sync()?;
            remove(&new.marker())?;
            closed.insert(new);
        }
        self.publish(closed);
        Ok(())
    }

    /// Deletes the file of a period that was replaced, unless its successor has taken the name.
    fn delete(&self, old: &Period) -> io::Result<()> {
        if self.closed().of(old.stream).iter().all(|period| period.path != old.path) {
            remove(&old.path)?;
            self.sync()?;
            remove(&old.marker())?;
        }
        Ok(())
    }

    fn publish(&self, closed: ClosedPeriods) {
        for stream in STREAMS {
            metrics::gauge!("tandem_archive_periods", "stream" => directory(stream))
                .set(closed.of(stream).len() as f64);
        }
        self.closed.store(Arc::new(closed));
    }

    fn sync(&self) -> io::Result<()> {
        File::open(&self.folder)?.sync_all()
    }

    fn failed(&self, error: impl std::fmt::Display) -> ArchiveError {
        ArchiveError::Storage(format!("{}: {error}", self.folder.display()))
    }
}
