//! Writes and reads the file of a period, with the library `grenad`.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use grenad::{ChunkCreator, CompressionType, MergeFunction, MergerIter, Reader, Sorter, Writer};
use rustix::io::Errno;

use super::Period;
use crate::archive::index::keys::Rows;
use crate::archive::index::{Order, Row, RowIter};
use crate::archive::{ArchiveError, catalog};

/// Rows beyond this size are sorted on the disk.
const SORT_BYTES: usize = 16 * 1024 * 1024;
/// Further sorted pieces are merged into one. Each takes a file descriptor.
const PIECES_MAX: usize = 64;
/// Each lookup decompresses one block of each level.
const BLOCK_BYTES: usize = 4 * 1024;
const INDEX_LEVELS: u8 = 3;
/// The rows that are written between two syncs. One large sync would delay those of the Raft log.
const SYNC_ROWS: usize = 50_000;

impl Period {
    pub(crate) fn rows(self: &Arc<Self>, keys: Range<Vec<u8>>, order: Order) -> RowIter {
        let (period, mut keys, mut reading) = (Arc::clone(self), Some(keys), None::<Reading>);
        Box::new(std::iter::from_fn(move || {
            if period.is_damaged.load(Ordering::Relaxed) {
                let is_first_error = keys.take().is_some() | reading.take().is_some();
                return is_first_error.then_some(Err(ArchiveError::Rebuilding { percent: 0 }));
            }
            // The library panics at some kinds of damage.
            let read = catch_unwind(AssertUnwindSafe(|| {
                if let Some(keys) = keys.take() {
                    reading = Some(Reading::start(&period.path, keys, order)?);
                }
                reading.as_mut().map_or(Ok(None), Reading::next)
            }));
            let row = read.unwrap_or_else(|_| Err(io::Error::other("a block is invalid").into())).transpose();
            if !matches!(row, Some(Ok(_))) {
                reading = None;
            }
            row.map(|row| row.map_err(|error| period.read_failed(&error)))
        }))
    }

    fn read_failed(&self, error: &grenad::Error) -> ArchiveError {
        let errno = if let grenad::Error::Io(error) = error { Errno::from_io_error(error) } else { None };
        if matches!(errno, Some(Errno::MFILE | Errno::NFILE | Errno::NOMEM)) {
            return ArchiveError::Storage(format!("{}: {error}", self.path.display()));
        }
        if !self.is_damaged.swap(true, Ordering::Relaxed) {
            tracing::warn!(path = %self.path.display(), %error, "the index of a period is damaged; rebuilding it");
            metrics::counter!("tandem_archive_index_lost_total").increment(1);
        }
        ArchiveError::Rebuilding { percent: 0 }
    }
}

enum Reading {
    Ascending(grenad::RangeIter<File>),
    Descending(grenad::RevRangeIter<File>),
}

impl Reading {
    fn start(path: &Path, keys: Range<Vec<u8>>, order: Order) -> Result<Reading, grenad::Error> {
        let reader = Reader::new(File::open(path)?)?;
        // The file's trailer has no checksum.
        if reader.compression_type() != CompressionType::Snappy {
            return Err(grenad::Error::InvalidCompressionType);
        }
        Ok(match order {
            Order::Ascending => Reading::Ascending(reader.into_range_iter(keys)?),
            Order::Descending => Reading::Descending(reader.into_rev_range_iter(keys)?),
        })
    }

    fn next(&mut self) -> Result<Option<Row>, grenad::Error> {
        let row = match self {
            Reading::Ascending(rows) => rows.next()?,
            Reading::Descending(rows) => rows.next()?,
        };
        Ok(row.map(|(key, value)| (key.into(), value.into())))
    }
}

/// Collects rows in any order.
pub(super) struct UnsortedRows(Sorter<SameKey, Pieces>);

impl UnsortedRows {
    /// `path` is that of the finished file. Until then, it names each sorted piece for a moment.
    pub(super) fn new(path: &Path) -> UnsortedRows {
        let mut builder = Sorter::builder(SameKey).chunk_creator(Pieces(path.to_owned()));
        builder.dump_threshold(SORT_BYTES).max_nb_chunks(PIECES_MAX);
        UnsortedRows(builder.build())
    }

    pub(super) fn add(&mut self, rows: Rows) -> Result<(), ArchiveError> {
        rows.into_iter().try_for_each(|(key, value)| self.0.insert(key, value)).map_err(failed)
    }

    pub(super) fn sort(self, path: &Path) -> Result<SortedRows, ArchiveError> {
        let rows = self.0.into_stream_merger_iter().map_err(failed)?;
        let file = create(path).map_err(failed)?;
        let mut builder = Writer::builder();
        // Snappy's frames have the checksums.
        builder.compression_type(CompressionType::Snappy).block_size(BLOCK_BYTES).index_levels(INDEX_LEVELS);
        let writer = builder.build(BufWriter::new(file.try_clone().map_err(failed)?));
        Ok(SortedRows { rows, writer, file })
    }
}

pub(super) struct SortedRows {
    rows: MergerIter<File, SameKey>,
    writer: Writer<BufWriter<File>>,
    file: File,
}

impl SortedRows {
    /// Returns whether more may follow.
    pub(super) fn write_some(&mut self) -> Result<bool, ArchiveError> {
        for _ in 0..SYNC_ROWS {
            let Some((key, value)) = self.rows.next().map_err(failed)? else { return Ok(false) };
            self.writer.insert(key, value).map_err(failed)?;
        }
        self.file.sync_data().map(|()| true).map_err(failed)
    }

    pub(super) fn finish(self) -> Result<(), ArchiveError> {
        self.writer
            .into_inner()
            .and_then(|mut rest| rest.flush())
            .and_then(|()| self.file.sync_all())
            .map_err(failed)
    }
}

struct SameKey;

impl MergeFunction for SameKey {
    type Error = ArchiveError;

    /// Apart from sums, only the updates of a chat message share a key, and the latest has the greatest value.
    fn merge<'a>(&self, key: &[u8], values: &[Cow<'a, [u8]>]) -> Result<Cow<'a, [u8]>, ArchiveError> {
        let sum = if values.len() > 1 { catalog::sum(key, values)? } else { None };
        Ok(sum.map(Cow::Owned).or_else(|| values.iter().max().cloned()).unwrap_or_default())
    }
}

/// Files without a name, so that a crash leaves none.
struct Pieces(PathBuf);

impl ChunkCreator for Pieces {
    type Chunk = File;
    type Error = io::Error;

    fn create(&self) -> io::Result<File> {
        let file = create(&self.0)?;
        std::fs::remove_file(&self.0).map(|()| file)
    }
}

fn create(path: &Path) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt as _;
    File::options().read(true).write(true).create(true).truncate(true).mode(0o600).open(path)
}

fn failed(error: impl std::fmt::Display) -> ArchiveError {
    ArchiveError::Storage(format!("cannot write the index of a period: {error}"))
}
