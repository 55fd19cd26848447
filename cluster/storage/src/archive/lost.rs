//! The records that a recovery has given up (decision 0186).
//!
//! Each has a placeholder on the disk, so a stream keeps its numbers and its head. Replication, backups, retention and
//! erasure treat a placeholder like any record. It has no row in the index, so no query finds it.

use std::ops::Range;
use std::sync::Arc;

use tandem_encoding::{Record, encode};
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};

use super::Archive;
use super::gaps::Gap;
use super::record::{StoredRecord, noun};
use super::store::ArchiveShared;

/// The chain hash of a placeholder, if that of the lost record is not known. Any record can follow it.
pub const UNKNOWN_CHAIN: [u8; 32] = [0xff; 32];
/// About the size of a placeholder.
const BYTES: u64 = 64;

/// A run of lost records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct LostRecords {
    #[n(1)]
    pub stream: Stream,
    #[n(2)]
    pub first: u64,
    #[n(3)]
    pub end: u64,
    /// The state has the effects of the whole Raft log up to this position, and so those of the lost records.
    #[n(4)]
    pub position: u64,
}

impl LostRecords {
    pub(crate) fn of_gap(gap: Gap) -> LostRecords {
        LostRecords { stream: gap.stream, first: gap.from.count, end: gap.to.count, position: gap.position }
    }

    pub fn count(self) -> u64 {
        self.end - self.first
    }

    /// Whether the gap is the rest of this run.
    pub(crate) fn covers(self, gap: Gap) -> bool {
        self.stream == gap.stream && self.first <= gap.from.count && self.end == gap.to.count
    }

    /// The placeholders from `seq` on, up to about this many bytes. `chain` is the stream's hash after the run.
    pub fn placeholders(self, seq: u64, bytes: u64, chain: [u8; 32]) -> Vec<StoredRecord> {
        let numbers: Range<u64> = seq..self.end.min(seq.saturating_add(bytes.div_ceil(BYTES)));
        let record = |seq| ArchiveRecord {
            stream: self.stream,
            seq,
            position: self.position,
            payload: ArchivePayload::Lost,
        };
        numbers.map(|seq| StoredRecord::new(chain, &encode(&record(seq)))).collect()
    }

    /// Appends this run to a list, and joins it to the last one if it continues that.
    pub fn add_to(self, all: &mut Vec<LostRecords>) {
        let continues = |last: &&mut LostRecords| {
            (last.stream, last.end, last.position) == (self.stream, self.first, self.position)
        };
        match all.last_mut().filter(continues) {
            Some(last) => last.end = self.end,
            None => all.push(self),
        }
    }
}

impl std::fmt::Display for LostRecords {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {} (numbers {} to {})", self.count(), noun(self.stream), self.first, self.end - 1)
    }
}

impl ArchiveShared {
    pub fn has_lost(&self, stream: Stream) -> bool {
        self.lost.load().iter().any(|lost| lost.stream == stream)
    }
}

impl Archive {
    pub fn set_lost(&self, lost: &[LostRecords]) {
        self.shared.lost.store(Arc::new(lost.to_vec()));
    }

    /// The placeholders from `seq` on, if that record is in a gap which no peer can fill.
    pub fn in_place_of_gap(&self, stream: Stream, seq: u64, bytes: u64) -> Option<Vec<StoredRecord>> {
        let gap = self.gap_at(stream, seq)?;
        let lost = self.shared.lost.load().iter().copied().find(|lost| lost.covers(gap))?;
        let floor = self.shared.privacy.load().edits(stream).floor.head;
        Some(match seq < floor.count {
            true => vec![StoredRecord::of_floor(floor)],
            false => lost.placeholders(seq, bytes, gap.to.chain),
        })
    }
}
