//! Finds one person's records, by the same rules that an erasure blanks them by. No index has all of them, so these
//! functions read whole streams, and block.

use std::ops::Range;
use std::time::{Duration, Instant};

use tandem_state::Cdr;
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};
use tandem_state::privacy::{Erasure, Person};

use crate::archive::record::StoredRecord;
use crate::archive::{Archive, ArchiveError};
use crate::segment::Cursor;

/// Receives the records of one chunk that match, which may be none. Returns whether to go on.
type Visit<'a> = &'a mut dyn FnMut(Vec<ArchiveRecord>) -> bool;

impl Archive {
    /// Counts the person's records, the newest first, for about `budget`. Returns whether the count is complete too.
    pub fn count_records_of(
        &self,
        person: &Person,
        stream: Stream,
        budget: Duration,
    ) -> Result<(u64, bool), ArchiveError> {
        self.shared.wait_indexed();
        let (began, mut count, mut is_complete) = (Instant::now(), 0, true);
        for file in self.shared.reader(stream)?.files()?.into_iter().rev() {
            let visited = self.visit_own(person, stream, file, &mut |records| {
                count += records.len() as u64;
                began.elapsed() < budget
            });
            // An object store that is down must not keep an erasure from being ordered.
            is_complete = !matches!(visited, Err(ArchiveError::Unavailable(_))) && visited?;
            if !is_complete {
                break;
            }
        }
        Ok((count, is_complete))
    }

    /// Passes the person's records to `visit` in chunks, oldest first. Returns false if `visit` ended the search.
    pub fn records_of(
        &self,
        person: &Person,
        stream: Stream,
        visit: Visit<'_>,
    ) -> Result<bool, ArchiveError> {
        self.shared.wait_indexed();
        self.visit_own(person, stream, 0..u64::MAX, visit)
    }

    /// Passes each CDR on this node's disk that the erasures change, before and after the change.
    pub fn erased_cdrs(
        &self,
        erasures: &[&Erasure],
        visit: &mut dyn FnMut(&Cdr, &Cdr),
    ) -> Result<(), ArchiveError> {
        self.shared.wait_indexed();
        let mut cursor = Cursor::at(0);
        let mut visit_chunk = || {
            let scanned = self.shared.scan(Stream::Cdrs, &mut cursor)?;
            let has_more = !scanned.is_empty();
            for stored in scanned.into_iter().map(|found| StoredRecord(found.payload)) {
                let mut record = stored.decode()?;
                if erasures.iter().filter(|erasure| erasure.blank(&mut record)).count() > 0
                    && let (ArchivePayload::Cdr(old), ArchivePayload::Cdr(new)) =
                        (stored.decode()?.payload, record.payload)
                {
                    visit(&old, &new);
                }
            }
            Ok(has_more)
        };
        while self.paced(&mut visit_chunk)? {}
        Ok(())
    }

    fn visit_own(
        &self,
        person: &Person,
        stream: Stream,
        numbers: Range<u64>,
        visit: Visit<'_>,
    ) -> Result<bool, ArchiveError> {
        let mut cursor = Cursor::at(numbers.start.max(self.shared.first_visible(stream)));
        while cursor.number() < numbers.end {
            self.shared.check_open()?;
            let (scanned, mut own) = (self.shared.scan(stream, &mut cursor)?, Vec::new());
            if scanned.is_empty() {
                break;
            }
            for found in scanned.into_iter().filter(|found| numbers.contains(&found.number)) {
                let stored = StoredRecord(found.payload);
                if person.blank(&mut self.visible(&stored)?) {
                    own.push(self.visible(&stored)?);
                }
            }
            if !visit(own) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
