//! Reads of stored records. A read that meets damage reports the segment, waits for its [`repair`](super::repair), and
//! reads again. The `_local` variants do not wait: they are for the writer thread, for peers and for the repair itself.

use std::ops::Range;
use std::sync::atomic::Ordering;

use tandem_state::archive::Stream;

use super::ArchiveError;
use super::record::{StoredRecord, ordinal};
use super::store::ArchiveShared;
use crate::segment::{Cursor, ScannedRecord, SegmentError};

/// A stream, and the first record of one of its files.
pub type SegmentId = (Stream, u64);

impl ArchiveShared {
    /// The stored record with this sequence number.
    pub fn stored(&self, stream: Stream, seq: u64) -> Result<StoredRecord, ArchiveError> {
        self.with_repair(|| {
            let absent = || ArchiveError::Storage(format!("{stream:?} {seq} is not in the index"));
            let location = self.index()?.location(stream, seq)?.ok_or_else(absent)?;
            let read = self.reader(stream)?.read_number(location, seq);
            read.map(StoredRecord).map_err(|error| self.read_failed(stream, seq, error))
        })
    }

    /// Records from `seq` on, up to about `bytes_max` bytes; fewer at the end of the stream, or before damage. For an
    /// expired record, the result is the floor alone. Needs no index.
    pub fn stored_from(
        &self,
        stream: Stream,
        seq: u64,
        bytes_max: usize,
    ) -> Result<Vec<StoredRecord>, ArchiveError> {
        self.with_repair(|| self.stored_from_local(stream, seq, bytes_max))
    }

    pub fn stored_from_local(
        &self,
        stream: Stream,
        seq: u64,
        bytes_max: usize,
    ) -> Result<Vec<StoredRecord>, ArchiveError> {
        self.wait_indexed();
        let floor = self.floor(stream);
        if seq < floor.count {
            return Ok(vec![StoredRecord::of_floor(floor)]);
        }
        let mut cursor = match self.index().and_then(|index| index.location(stream, seq)) {
            Ok(Some(location)) => Cursor::from(seq, location),
            Ok(None) | Err(_) => Cursor::at(seq),
        };
        let (mut found, mut bytes) = (Vec::<StoredRecord>::new(), 0);
        while bytes < bytes_max {
            let scanned = match self.scan_local(stream, &mut cursor) {
                Err(ArchiveError::Damaged { .. } | ArchiveError::Rebuilding { .. }) if !found.is_empty() => {
                    break;
                }
                scanned => scanned?,
            };
            if scanned.first().is_none_or(|first| first.number != seq + found.len() as u64) {
                break;
            }
            bytes += scanned.iter().map(|record| record.payload.len()).sum::<usize>();
            found.extend(scanned.into_iter().map(|record| StoredRecord(record.payload)));
        }
        Ok(found)
    }

    /// Reads about one chunk of records, and advances the cursor. An empty result means the end of the stream.
    pub fn scan(&self, stream: Stream, cursor: &mut Cursor) -> Result<Vec<ScannedRecord>, ArchiveError> {
        self.with_repair(|| self.scan_local(stream, cursor))
    }

    pub(super) fn scan_local(
        &self,
        stream: Stream,
        cursor: &mut Cursor,
    ) -> Result<Vec<ScannedRecord>, ArchiveError> {
        let reader = self.reader(stream)?;
        self.gaps.check(stream, cursor.number().max(reader.floor().count))?;
        let written = self.written.get(ordinal(stream)).map_or(0, |written| written.load(Ordering::Acquire));
        let mut scanned = reader.scan_written(cursor, written);
        if scanned.is_err() && !self.damage.contains((stream, reader.file_of(cursor.number())?.start)) {
            // A repair may have changed the offsets since the cursor's last use.
            *cursor = Cursor::at(cursor.number());
            scanned = reader.scan_written(cursor, written);
        }
        scanned.map_err(|error| self.read_failed(stream, cursor.number(), error))
    }

    /// Reads a file's records, only to report any damage.
    pub(super) fn check_file(&self, stream: Stream, file: &Range<u64>) {
        let mut cursor = Cursor::at(file.start);
        while cursor.number() < file.end
            && self.scan_local(stream, &mut cursor).is_ok_and(|found| !found.is_empty())
        {}
    }

    fn with_repair<T>(&self, mut read: impl FnMut() -> Result<T, ArchiveError>) -> Result<T, ArchiveError> {
        match read() {
            Err(ArchiveError::Damaged { stream, first, .. }) if self.damage.await_repair((stream, first)) => {
                read()
            }
            result => result,
        }
    }

    /// Converts the error from reading a record, and reports damage. A record may expire while it is being read.
    pub(super) fn read_failed(&self, stream: Stream, seq: u64, error: SegmentError) -> ArchiveError {
        if !error.is_damage() || seq < self.floor(stream).count {
            return error.into();
        }
        self.report_damage(stream, seq, &error.cause())
    }

    /// Lists the segment of this record as damaged. Returns the error for its readers.
    pub(super) fn report_damage(&self, stream: Stream, seq: u64, why: &str) -> ArchiveError {
        let report = || -> Result<ArchiveError, ArchiveError> {
            let reader = self.reader(stream)?;
            let first = reader.file_of(seq)?.start;
            self.damage.report((stream, first), &why);
            Ok(ArchiveError::Damaged { stream, first, path: reader.place_of(first) })
        };
        report().unwrap_or_else(|error| error)
    }
}
