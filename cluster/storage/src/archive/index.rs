//! The archive's index: sled for the open period of each stream, and one file for each closed [`Period`]. It holds only
//! derived data, and can be rebuilt from the segments.
//!
//! A query visits the periods one after the other, and skips those whose times it does not need. It fails if it needs
//! records that no period has, so it never returns a part as the whole.

mod cdrs;
mod entry;
pub(super) mod keys;
mod part;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use tandem_state::archive::Stream;
use tandem_state::messaging::chat::MessageId;
use tandem_state::{ClusterTime, EventId, TenantId};

use super::ArchiveError;
use super::periods::{ClosedPeriods, Period};
use super::record::{PerStream, STREAMS, ordinal};
use super::runs::{self, number};
use super::sled_index::SledIndex;
use crate::segment::Location;
pub use cdrs::CdrRange;
pub use entry::{IndexEntry, IndexKey};
use part::Part;
pub(super) use part::{ALWAYS, Order, Row, RowIter};

/// The index at one moment. It keeps the files of its periods on the disk, so it should not outlive a query.
#[derive(Debug)]
pub struct Index {
    open: Arc<SledIndex>,
    closed: Arc<ClosedPeriods>,
    /// The oldest record that has not expired. The rows of earlier ones stay until a cleanup.
    first: PerStream<u64>,
}

impl Index {
    pub(super) fn new(open: Arc<SledIndex>, closed: Arc<ClosedPeriods>, first: PerStream<u64>) -> Index {
        Index { open, closed, first }
    }

    pub(super) fn open(&self) -> &SledIndex {
        &self.open
    }

    /// The sequence number that follows the stream's indexed records.
    pub(super) fn next(&self, stream: Stream) -> Result<u64, ArchiveError> {
        self.open.next(stream)
    }

    fn first(&self, stream: Stream) -> u64 {
        self.first.get(ordinal(stream)).copied().unwrap_or_default()
    }

    /// The closed periods that this index uses, oldest first. The open period still has the records of later ones.
    fn closed(&self, stream: Stream) -> &[Arc<Period>] {
        let (all, base) = (self.closed.of(stream), self.open.base(stream).first);
        all.get(..all.partition_point(|period| period.records.end <= base)).unwrap_or_default()
    }

    /// The runs of records before the open period that are in no closed one, oldest first.
    pub(super) fn missing_records(&self, stream: Stream) -> Vec<Range<u64>> {
        let closed = self.closed(stream).iter().map(|period| period.records.clone());
        let (mut missing, mut next, base) = (Vec::new(), self.first(stream), self.open.base(stream).first);
        for records in closed.chain(std::iter::once(base..base)) {
            missing.extend((next < records.start).then_some(next..records.start));
            next = next.max(records.end);
        }
        missing
    }

    /// The share of the records that are in a period, if some are not.
    pub(super) fn percent_done(&self) -> Option<u8> {
        let missing = STREAMS.into_iter().flat_map(|stream| self.missing_records(stream));
        let missing: u64 = missing.map(|records| records.end - records.start).sum();
        let all: u64 = STREAMS
            .map(|stream| self.open.base(stream).first.saturating_sub(self.first(stream)))
            .iter()
            .sum();
        (missing > 0).then(|| u8::try_from((all - missing) * 100 / all).unwrap_or(99))
    }

    /// The periods of a stream, oldest first.
    fn parts(&self, stream: Stream) -> Vec<Part<'_>> {
        let mut parts = Vec::from_iter(self.closed(stream).iter().cloned().map(Part::Closed));
        for records in self.missing_records(stream).iter().rev() {
            let at = self.closed(stream).partition_point(|period| period.records.end <= records.start);
            parts.insert(at, self.missing(stream));
        }
        parts.push(Part::Open(&self.open));
        parts
    }

    fn missing(&self, stream: Stream) -> Part<'_> {
        Part::Missing { until: self.open.base(stream).until, percent: self.percent_done().unwrap_or(0) }
    }

    /// The rows of the periods that have records of these times. They are sorted within each period, and a key can
    /// occur in several.
    pub(super) fn rows_within(
        &self,
        stream: Stream,
        keys: Range<Vec<u8>>,
        times: Range<ClusterTime>,
    ) -> impl Iterator<Item = Result<Row, ArchiveError>> {
        let parts = self.parts(stream).into_iter().filter(move |part| part.overlaps(&times));
        parts.flat_map(move |part| part.rows(keys.clone(), Order::Ascending))
    }

    /// The greatest keys whose rows are accepted, for a kind of key whose ranges overlap between periods.
    pub(super) fn greatest_keys(
        &self,
        stream: Stream,
        keys: Range<Vec<u8>>,
        times: Range<ClusterTime>,
        limit: usize,
        accept: &impl Fn(&[u8], &[u8]) -> Result<bool, ArchiveError>,
    ) -> Result<BTreeSet<sled::IVec>, ArchiveError> {
        let mut found = BTreeSet::new();
        for part in self.parts(stream).iter().rev().filter(|part| part.overlaps(&times)) {
            for row in part.rows(keys.clone(), Order::Descending) {
                let (key, value) = row?;
                if found.len() == limit && found.first() > Some(&key) {
                    break;
                }
                if accept(&key, &value)? && found.insert(key) && found.len() > limit {
                    found.pop_first();
                }
            }
        }
        Ok(found)
    }

    /// The sequence number of the last event by which an extension lost a registration.
    pub(super) fn last_unbinding(
        &self,
        tenant: TenantId,
        extension: u64,
    ) -> Result<Option<u64>, ArchiveError> {
        let key = |seq| keys::unbinding(tenant, extension, seq);
        Ok(self.newest(Stream::Events, key(self.first(Stream::Events))..key(u64::MAX), 1)?.pop())
    }

    /// The greatest keys, for a kind of key that grows with the stream. Returns the last eight bytes of each row.
    fn newest(&self, stream: Stream, keys: Range<Vec<u8>>, limit: usize) -> Result<Vec<u64>, ArchiveError> {
        let parts = self.parts(stream).into_iter().rev();
        let rows = parts.flat_map(|part| part.rows(keys.clone(), Order::Descending)).take(limit);
        rows.map(|row| row.map(|(key, value)| last_number(if value.is_empty() { &key } else { &value })))
            .collect()
    }

    /// The location of a record in the segments.
    pub fn location(&self, stream: Stream, seq: u64) -> Result<Option<Location>, ArchiveError> {
        if seq >= self.open.base(stream).first {
            return location_in(&Part::Open(&self.open), stream, seq).map(|run| run?.location(seq));
        }
        let closed = self.closed(stream);
        let period = closed.get(closed.partition_point(|period| period.records.end <= seq));
        match period.filter(|period| period.records.contains(&seq)) {
            Some(period) => {
                period.location(seq, || location_in(&Part::Closed(Arc::clone(period)), stream, seq))
            }
            None if seq < self.first(stream) => Ok(None),
            None => location_in(&self.missing(stream), stream, seq).map(|_| None),
        }
    }

    /// Sequence numbers of an account's ledger entries below entry number `before`, newest first.
    pub(super) fn ledger(
        &self,
        tenant: TenantId,
        before: u64,
        limit: usize,
    ) -> Result<Vec<u64>, ArchiveError> {
        self.newest(Stream::Ledger, keys::ledger_entry(tenant, 0)..keys::ledger_entry(tenant, before), limit)
    }

    /// Sequence numbers of a conversation's messages, newest first.
    pub(super) fn chat_messages(
        &self,
        thread: u64,
        numbers: RangeInclusive<u64>,
        limit: usize,
    ) -> Result<Vec<u64>, ArchiveError> {
        let key = |number: &u64| keys::chat_message(MessageId { thread, number: *number });
        let keys = key(numbers.start())..keys::after(&key(numbers.end()));
        self.newest(Stream::Chat, keys, numbers.take(limit).count())
    }

    /// The sequence number of the latest update of the chat message `seq`.
    pub(super) fn chat_update(&self, id: MessageId, seq: u64) -> Result<Option<u64>, ArchiveError> {
        let key = keys::chat_update(id);
        for part in self.parts(Stream::Chat).into_iter().rev() {
            if let Some(row) = part.rows(key.clone()..keys::after(&key), Order::Ascending).next() {
                return Ok(Some(last_number(&row?.1)));
            }
            let has_message = match &part {
                Part::Open(open) => open.base(Stream::Chat).first <= seq,
                Part::Closed(period) => period.records.start <= seq,
                Part::Missing { .. } => false,
            };
            if has_message {
                break;
            }
        }
        Ok(None)
    }

    /// Sequence numbers of a tenant's SMS below `before`, newest first.
    pub(super) fn sms(&self, tenant: TenantId, before: u64, limit: usize) -> Result<Vec<u64>, ArchiveError> {
        self.newest(Stream::Chat, keys::sms(tenant, 0)..keys::sms(tenant, before), limit)
    }

    /// Sequence numbers of the changes below `before`, newest first: of all, of an owner, or of one of its resources.
    pub(super) fn changes(
        &self,
        owner: Option<TenantId>,
        resource: Option<u64>,
        before: u64,
        limit: usize,
    ) -> Result<Vec<u64>, ArchiveError> {
        let key = |seq| keys::change(owner, resource, seq);
        self.newest(Stream::Audit, key(self.first(Stream::Audit))..key(before), limit)
    }

    /// The events after an id, oldest first.
    pub(super) fn events_after(
        &self,
        after: Option<EventId>,
        limit: usize,
    ) -> Result<Vec<(EventId, u64)>, ArchiveError> {
        let keys = after.map_or_else(|| vec![b'E'], |id| keys::after(&keys::event(id)))..vec![b'F'];
        let (parts, mut found) = (self.parts_after(after)?, Vec::new());
        for row in parts.iter().flat_map(|part| part.rows(keys.clone(), Order::Ascending)) {
            found.extend(events_in(&row?).filter(|(id, _)| Some(*id) > after).take(limit - found.len()));
            if found.len() == limit {
                break;
            }
        }
        Ok(found)
    }

    /// The periods that can have events after an id.
    fn parts_after(&self, after: Option<EventId>) -> Result<Vec<Part<'_>>, ArchiveError> {
        let closed_until = EventId { position: self.open.base(Stream::Events).position, index: u32::MAX };
        if after >= Some(closed_until) {
            return Ok(vec![Part::Open(&self.open)]);
        }
        let mut parts = self.parts(Stream::Events);
        let mut from = parts.len();
        for part in parts.iter().rev() {
            from -= 1;
            let first = part.rows(vec![b'E']..vec![b'F'], Order::Ascending).next().transpose()?;
            if first.and_then(|row| events_in(&row).next()).is_some_and(|(id, _)| Some(id) <= after) {
                break;
            }
        }
        Ok(parts.split_off(from))
    }
}

/// A row of locations.
#[derive(Debug, Clone)]
pub(super) struct LocationRun(Row);

impl LocationRun {
    pub(super) fn location(&self, seq: u64) -> Option<Location> {
        runs::location(&self.0.1, seq.checked_sub(number(&self.0.0, 2)?)?)
    }
}

/// The run that has the record's location, if any has.
fn location_in(part: &Part<'_>, stream: Stream, seq: u64) -> Result<Option<LocationRun>, ArchiveError> {
    let keys = keys::location(stream, 0)..keys::location(stream, seq.saturating_add(1));
    Ok(part.rows(keys, Order::Descending).next().transpose()?.map(LocationRun))
}

fn events_in((key, value): &Row) -> impl Iterator<Item = (EventId, u64)> {
    runs::events(key.get(1..).unwrap_or_default(), value)
}

pub(super) fn last_number(bytes: &[u8]) -> u64 {
    bytes.last_chunk().map_or(0, |number| u64::from_be_bytes(*number))
}
