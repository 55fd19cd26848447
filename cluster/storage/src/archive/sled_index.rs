//! The open periods' index, in sled. Its flushes do not survive a power loss, so it is rebuilt whenever it is behind or
//! corrupt.
//!
//! Besides the rows of [`keys`], it has `N stream` -> the next number, and `B stream` -> the [`Base`].

use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tandem_state::ClusterTime;
use tandem_state::archive::Stream;

use super::ArchiveError;
use super::index::keys::{self, Rows};
use super::index::{IndexEntry, Row, last_number};
use super::record::{PerStream, STREAMS, ordinal};
use super::runs::number;

/// The index of each stream's open period, in a single sled tree.
#[derive(Debug)]
pub(crate) struct SledIndex {
    db: sled::Db,
    bases: PerStream<Base>,
    failure: Arc<ReadFailure>,
}

/// The first error of a read. sled checks a page only when it loads it, so a query can be the first to find damage.
#[derive(Debug, Default)]
struct ReadFailure(OnceLock<ArchiveError>);

impl ReadFailure {
    fn read<T>(&self, read: impl FnOnce() -> sled::Result<T>) -> Result<T, ArchiveError> {
        catch_panic(read).map_err(|error| {
            let _ = self.0.set(error);
            ArchiveError::Rebuilding { percent: 0 }
        })
    }
}

struct RowIter(sled::Iter, Arc<ReadFailure>);

impl Iterator for RowIter {
    type Item = Result<Row, ArchiveError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.1.read(|| self.0.next().transpose()).transpose()
    }
}

impl DoubleEndedIterator for RowIter {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.1.read(|| self.0.next_back().transpose()).transpose()
    }
}

/// Where a stream's open period begins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Base {
    /// Its first record.
    pub(super) first: u64,
    /// All earlier records are from before this time, and from log entries up to this position.
    pub(super) until: ClusterTime,
    pub(super) position: u64,
}

impl Base {
    /// The base that lies behind both.
    pub(super) fn max(self, other: Base) -> Base {
        Base {
            first: self.first.max(other.first),
            until: self.until.max(other.until),
            position: self.position.max(other.position),
        }
    }

    fn encode(self) -> Vec<u8> {
        [self.first, self.until.0, self.position].map(u64::to_be_bytes).concat()
    }

    fn decode(value: &[u8]) -> Option<Base> {
        Some(Base {
            first: number(value, 0)?,
            until: ClusterTime(number(value, 8)?),
            position: number(value, 16)?,
        })
    }
}

/// sled counts a page by its size on disk, which is less than its size in memory. It also caches every page that it
/// writes, so a node's memory grows with each CDR until the cache is full. The kernel caches the file as well.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
const PINS_PER_ROW: usize = 2;
/// At most, on average.
const ROWS_PER_RECORD: usize = 3;
/// An index below this size never counts as bloated.
const BLOATED_BYTES: u64 = 256 * 1024 * 1024;
/// Precedes the number in an `N` row. A release that cannot read runs takes it for the number, finds the index ahead of
/// the records, and rebuilds it.
const HAS_RUNS: [u8; 8] = [0xff; 8];

fn config(directory: &Path) -> sled::Config {
    sled::Config::new().path(directory).cache_capacity(CACHE_BYTES).flush_every_ms(Some(1000))
}

/// sled panics on some corruption and disk errors. The index can be rebuilt, so a panic is treated as an error.
fn catch_panic<T>(work: impl FnOnce() -> sled::Result<T>) -> Result<T, ArchiveError> {
    match std::panic::catch_unwind(std::panic::AssertUnwindSafe(work)) {
        Ok(done) => done.map_err(storage_error),
        Err(_) => Err(ArchiveError::Storage("the index database (sled) panicked".into())),
    }
}

impl SledIndex {
    /// Opens or creates the index.
    pub(crate) fn open(directory: &Path) -> Result<SledIndex, ArchiveError> {
        let mut opened = catch_panic(|| config(directory).open());
        for _ in 0..20 {
            // An index that this process has just closed releases its file lock with a delay.
            if opened.is_ok() || !directory.exists() {
                break;
            }
            std::thread::sleep(Duration::from_millis(50));
            opened = catch_panic(|| config(directory).open());
        }
        let (db, mut bases) = (opened?, PerStream::<Base>::default());
        for (stream, base) in STREAMS.into_iter().zip(&mut bases) {
            let row = catch_panic(|| db.get(keys::of_stream(b'B', stream)))?;
            *base = row.and_then(|value| Base::decode(&value)).unwrap_or_default();
        }
        Ok(SledIndex { db, bases, failure: Arc::default() })
    }

    pub(super) fn flush(&self) -> Result<(), ArchiveError> {
        catch_panic(|| self.db.flush()).map(drop)
    }

    pub(super) fn base(&self, stream: Stream) -> Base {
        self.bases.get(ordinal(stream)).copied().unwrap_or_default()
    }

    /// Deletes the index that [`SledIndex::discard`] moved away.
    pub(crate) fn remove_discarded(directory: &Path) -> std::io::Result<()> {
        remove(&directory.with_extension("old"))
    }

    /// Durably renames an unusable index. The next start must not use it, because its locations may by then hold other
    /// records. Current readers can still use it.
    pub(crate) fn discard(directory: &Path) -> std::io::Result<()> {
        Self::remove_discarded(directory)?;
        if directory.exists() {
            std::fs::rename(directory, directory.with_extension("old"))?;
        }
        directory.parent().map_or(Ok(()), |parent| std::fs::File::open(parent)?.sync_all())
    }

    /// Deletes any existing index and creates an empty one, for the records from `bases` on.
    pub(crate) fn recreate(directory: &Path, bases: PerStream<Base>) -> Result<SledIndex, ArchiveError> {
        let removed = remove(&directory.with_extension("old")).and_then(|()| remove(directory));
        removed.map_err(|e| ArchiveError::Storage(format!("{}: {e}", directory.display())))?;
        let index = SledIndex { bases, ..SledIndex::open(directory)? };
        let later = STREAMS.into_iter().zip(bases).filter(|(_, base)| base.first > 0);
        index.insert_all(
            later.map(|(stream, base)| (keys::of_stream(b'B', stream), base.encode())).collect(),
        )?;
        Ok(index)
    }

    /// Whether the index is much larger than the records that it covers. With its catalogue, a healthy index has up to
    /// about six times their size.
    pub(crate) fn is_bloated(&self, records_bytes: u64) -> bool {
        let limit = BLOATED_BYTES.saturating_add(records_bytes.saturating_mul(12));
        self.db.size_on_disk().is_ok_and(|bytes| bytes > limit)
    }

    pub(super) fn get(&self, key: &[u8]) -> Result<Option<sled::IVec>, ArchiveError> {
        self.failure.read(|| self.db.get(key))
    }

    /// Set once a read has failed. The index must then be rebuilt.
    pub(super) fn failure(&self) -> Option<&ArchiveError> {
        self.failure.0.get()
    }

    /// Writes all rows or none.
    pub(super) fn insert_all(&self, rows: Rows) -> Result<(), ArchiveError> {
        let (mut batch, count) = (sled::Batch::default(), rows.len());
        rows.into_iter().for_each(|(key, value)| batch.insert(key, value));
        self.apply(batch, count)
    }

    /// Each row leaves a former copy of its page. sled frees 512 of those in every 128 pins of its epoch, but a whole
    /// batch is one pin. So the copies would pile up, by tens of megabytes in a burst.
    fn apply(&self, batch: sled::Batch, rows: usize) -> Result<(), ArchiveError> {
        catch_panic(|| self.db.apply_batch(batch))?;
        (0..PINS_PER_ROW * rows).for_each(|_| drop(sled::pin()));
        Ok(())
    }

    pub(super) fn rows(
        &self,
        keys: Range<Vec<u8>>,
    ) -> impl DoubleEndedIterator<Item = Result<Row, ArchiveError>> + use<> {
        RowIter(self.db.range(keys), Arc::clone(&self.failure))
    }

    /// The next sequence number of a stream.
    pub(super) fn next(&self, stream: Stream) -> Result<u64, ArchiveError> {
        let next = self.get(&keys::of_stream(b'N', stream))?.map_or(0, |value| last_number(&value));
        Ok(next.max(self.base(stream).first))
    }

    /// The oldest and the next sequence number of a stream in this index.
    pub(super) fn range(&self, stream: Stream) -> Result<(u64, u64), ArchiveError> {
        let next = self.next(stream)?;
        let first =
            self.rows(keys::location(stream, 0)..keys::location(stream, u64::MAX)).next().transpose()?;
        Ok((first.map_or(next, |(key, _)| last_number(&key)), next))
    }

    /// Adds records in order. For a record that is already indexed, only the location changes, and all later records of
    /// its stream must follow in the same call.
    pub(super) fn put(&self, records: &[IndexEntry]) -> Result<(), ArchiveError> {
        let mut batch = sled::Batch::default();
        for stream in STREAMS {
            let own: Vec<&IndexEntry> = records.iter().filter(|record| record.stream == stream).collect();
            catch_panic(|| Ok(self.add_rows(&mut batch, &own)))??;
        }
        self.apply(batch, ROWS_PER_RECORD * records.len())
    }

    /// Adds the rows of one stream's records to the batch.
    fn add_rows(&self, batch: &mut sled::Batch, records: &[&IndexEntry]) -> Result<(), ArchiveError> {
        let (Some(first), Some(last)) = (records.first(), records.last()) else { return Ok(()) };
        let (stream, next) = (first.stream, self.next(first.stream)?);
        if first.seq < next {
            // The records have moved. An old run that starts among them would hide a part of a new one.
            for row in self.rows(keys::location(stream, first.seq)..keys::location(stream, next)) {
                batch.remove(row?.0);
            }
        }
        let new = records.iter().copied().filter(|record| record.seq >= next);
        for (key, value) in keys::location_rows(stream, records).into_iter().chain(keys::key_rows(new)) {
            batch.insert(key, value);
        }
        batch.insert(keys::of_stream(b'N', stream), [HAS_RUNS, (last.seq + 1).to_be_bytes()].concat());
        Ok(())
    }

    pub(super) fn get_u64(&self, key: &[u8]) -> Result<Option<u64>, ArchiveError> {
        Ok(self.get(key)?.and_then(|value| number(&value, 0)))
    }
}

pub(super) fn remove(path: &Path) -> std::io::Result<()> {
    match path.symlink_metadata() {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
        Ok(found) if found.is_dir() => std::fs::remove_dir_all(path),
        Ok(_) => std::fs::remove_file(path),
    }
}

fn storage_error(error: sled::Error) -> ArchiveError {
    ArchiveError::Storage(error.to_string())
}

#[cfg(test)]
impl SledIndex {
    /// A read that ends as sled's does at a damaged page.
    pub(super) fn read_damaged_page(&self) -> Result<(), ArchiveError> {
        self.failure.read(|| panic!("the checksum of a page does not match"))
    }
}
