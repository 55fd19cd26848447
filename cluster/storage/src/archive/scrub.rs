//! The scrub's pass over one stream. Besides each record's checksum, it verifies the hash chain.

use tandem_state::archive::{Stream, StreamHead};

use super::record::{StoredRecord, directory};
use super::{Archive, ArchiveError};
use crate::disk::drop_from_cache;
use crate::segment::{Cursor, ScannedRecord};

pub struct StreamScrub {
    archive: Archive,
    stream: Stream,
    cursor: Cursor,
    /// The head after the last record that was read.
    head: StreamHead,
    /// The first record of the file that is being read.
    file: Option<u64>,
}

impl StreamScrub {
    /// Starts at the record `next`. The record before it is read too, for its chain hash.
    pub fn new(archive: Archive, stream: Stream, next: u64) -> StreamScrub {
        let (cursor, head) = (Cursor::at(next.saturating_sub(1)), archive.shared.floor(stream));
        StreamScrub { archive, stream, cursor, head, file: None }
    }

    /// The first record that is not verified yet.
    pub fn position(&self) -> u64 {
        self.cursor.number()
    }

    /// Verifies about one chunk. Returns its bytes, or `None` at the end of the stream. A file that cannot be read or
    /// repaired is skipped, so that it hides no later damage. Blocks.
    pub fn step(&mut self) -> Result<Option<u64>, ArchiveError> {
        let shared = &self.archive.shared;
        shared.gaps.check_none()?;
        let reader = shared.reader(self.stream)?;
        let file = reader.file_of(self.cursor.number().max(reader.floor().count))?;
        if self.file.replace(file.start) != Some(file.start) {
            // An object store checks its own disks, and a download costs money.
            if reader.stub(file.start).is_ok_and(|stub| stub.is_some()) {
                self.cursor = Cursor::at(file.end);
                return Ok(Some(0));
            }
            drop_from_cache(&reader.path(file.start));
        }
        match shared.scan(self.stream, &mut self.cursor) {
            Ok(records) if records.is_empty() => Ok(None),
            Ok(records) => Ok(Some(records.into_iter().map(|record| self.follow(record)).sum())),
            Err(error) => {
                tracing::warn!(%error, "the scrub skips the rest of an archive segment");
                self.cursor = Cursor::at(file.end);
                Ok((file.end != u64::MAX).then_some(0))
            }
        }
    }

    /// Reports a record that does not continue the chain. Returns its size.
    fn follow(&mut self, record: ScannedRecord) -> u64 {
        let (number, stored) = (record.number, StoredRecord(record.payload));
        if number == self.head.count && stored.follow(self.head).is_none() {
            let why = format!("the hash chain of {} breaks at record {number}", directory(self.stream));
            self.archive.shared.report_damage(self.stream, number, &why);
        }
        self.head = StreamHead { count: number + 1, chain: stored.chain().unwrap_or_default() };
        record.location.size
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::archive::fixture::{CDRS, Replica};

    fn scrub(node: &Replica, from: u64) -> u64 {
        let mut scrub = StreamScrub::new(node.archive(), Stream::Cdrs, from);
        while scrub.step().unwrap().is_some() {}
        scrub.position()
    }

    #[test]
    fn erased_and_expired_records_are_no_damage() {
        let mut node = Replica::filled();
        node.start_erasure();
        node.complete_erasure();
        node.expire(5);
        node.archive().remove_expired(&node.state).unwrap();
        assert_eq!([scrub(&node, 0), scrub(&node, 17)], [CDRS; 2]);
        assert!(node.archive().shared.damage.all().is_empty());
    }

    #[test]
    fn a_changed_record_with_a_valid_checksum_is_found_and_repaired() {
        let node = Replica::filled();
        let (peer, archive) = (node.joined(), node.archive());
        let reader = archive.shared.reader(Stream::Cdrs).unwrap();
        let mut change = |number: u64, payload: &mut [u8]| {
            payload[40] ^= u8::from(number == 3);
            Ok::<_, ArchiveError>(number == 3)
        };
        reader.rewrite(&reader.files().unwrap()[0], &mut change).unwrap();
        assert_eq!(scrub(&node, 3), CDRS);
        assert_eq!(archive.shared.damage.all(), [(Stream::Cdrs, 0)]);
        let fetch = |seq| Vec::from_iter(peer.archive().shared.stored_from(Stream::Cdrs, seq, 500));
        archive.repair((Stream::Cdrs, 0), &fetch).unwrap();
        node.assert_verifies();
    }

    #[test]
    fn a_segment_that_is_not_repaired_hides_no_later_damage() {
        let node = Replica::filled();
        let archive = node.archive();
        let reader = archive.shared.reader(Stream::Cdrs).unwrap();
        let mut files = reader.files().unwrap();
        files.retain(|file| file.start < CDRS);
        files.iter().for_each(|file| std::fs::write(reader.path(file.start), b"").unwrap());
        scrub(&node, 0);
        let found = archive.shared.damage.all().len();
        assert!(found > 1 && found == files.len(), "{found} of {files:?}");
    }
}
