//! Index rows that each cover a *run* of records, because an insert into sled costs far more than its bytes.
//!
//! A run never spans two batches. The row that earlier releases write for one record reads as a run of one.

use tandem_state::{ClusterTime, EventId};

use super::index::IndexEntry;
use crate::segment::Location;
use crate::version::read_stored;

/// A CDR's start time and sequence number, by which lists are ordered.
pub(super) type Position = (ClusterTime, u64);

/// The most records in a run.
const RUN_MAX: usize = 64;
/// The first byte of a run of locations. No encoded [`Location`] starts with it.
const LOCATIONS: u8 = 0;
/// The CDRs of a run started in the same window of this length. That bounds the rows that can overlap a range.
const WINDOW_MS: u64 = 1024;

fn split<T>(items: &[T], continues: impl FnMut(&T, &T) -> bool) -> impl Iterator<Item = &[T]> {
    items.chunk_by(continues).flat_map(|run| run.chunks(RUN_MAX))
}

/// The runs of one stream's records that are adjacent in a file: the first sequence number, and the row's value. The
/// value has the file, the first offset and each size.
pub(super) fn of_locations(records: &[&IndexEntry]) -> Vec<(u64, Vec<u8>)> {
    let runs = split(records, |one, next| {
        next.seq == one.seq + 1
            && next.location.segment == one.location.segment
            && next.location.offset == one.location.offset + one.location.size
    });
    runs.filter_map(|run| {
        let first = run.first()?;
        let Location { segment, offset, .. } = first.location;
        let mut value = [&[LOCATIONS][..], &segment.to_be_bytes(), &offset.to_be_bytes()].concat();
        let sizes = run.iter().map(|record| u32::try_from(record.location.size).unwrap_or(u32::MAX));
        value.extend(sizes.flat_map(u32::to_be_bytes));
        Some((first.seq, value))
    })
    .collect()
}

/// The location of the record that is `nth` after the first of a run.
pub(super) fn location(value: &[u8], nth: u64) -> Option<Location> {
    let Some(run) = value.strip_prefix(&[LOCATIONS]) else {
        return read_stored(value).ok().filter(|_| nth == 0);
    };
    let (sizes, _) = run.get(16..)?.as_chunks::<4>();
    let (earlier, rest) = sizes.split_at_checked(usize::try_from(nth).ok()?)?;
    let size = |bytes: &[u8; 4]| u64::from(u32::from_be_bytes(*bytes));
    let offset = number(run, 8)?.checked_add(earlier.iter().map(size).sum::<u64>())?;
    Some(Location { segment: number(run, 0)?, offset, size: size(rest.first()?) })
}

/// The runs of events: the last ID, and the row's value. The value has each event's sequence number and ID, except for
/// the last ID, which is in the key.
pub(super) fn of_events(events: &[(EventId, u64)]) -> Vec<(EventId, Vec<u8>)> {
    split(events, |one, next| one.0 < next.0)
        .filter_map(|run| {
            let ((last, last_seq), earlier) = run.split_last()?;
            let mut value = Vec::with_capacity(run.len() * 20);
            for (id, seq) in earlier {
                value.extend(seq.to_be_bytes());
                value.extend(id.position.to_be_bytes());
                value.extend(id.index.to_be_bytes());
            }
            value.extend(last_seq.to_be_bytes());
            Some((*last, value))
        })
        .collect()
}

/// The IDs and sequence numbers of a run of events, oldest first. `last` is the ID in the row's key.
pub(super) fn events(last: &[u8], value: &[u8]) -> impl Iterator<Item = (EventId, u64)> {
    let (earlier, last_seq) = value.as_chunks::<20>();
    let earlier = earlier.iter().filter_map(|event| event_id(event.get(8..)?).zip(number(event, 0)));
    earlier.chain(event_id(last).zip(number(last_seq, 0)))
}

fn event_id(bytes: &[u8]) -> Option<EventId> {
    let index = u32::from_be_bytes(*bytes.get(8..)?.first_chunk()?);
    Some(EventId { position: number(bytes, 0)?, index })
}

/// The runs of CDRs: the greatest position, and the row's value, which has the other positions. Runs of different
/// batches can interleave.
pub(super) fn of_cdrs(mut cdrs: Vec<Position>) -> Vec<(Position, Vec<u8>)> {
    cdrs.sort_unstable();
    split(&cdrs, |one, next| window_end(one.0) == window_end(next.0))
        .filter_map(|run| {
            let (last, earlier) = run.split_last()?;
            let numbers = earlier.iter().flat_map(|(start, seq)| [start.0, *seq]);
            Some((*last, numbers.flat_map(u64::to_be_bytes).collect()))
        })
        .collect()
}

/// The positions of a run of CDRs, greatest first. `last` is the position in the row's key.
pub(super) fn cdrs(last: Position, value: &[u8]) -> impl Iterator<Item = Position> {
    let (earlier, _) = value.as_chunks::<16>();
    std::iter::once(last).chain(earlier.iter().rev().filter_map(|bytes| position(bytes)))
}

pub(super) fn position(bytes: &[u8]) -> Option<Position> {
    Some((ClusterTime(number(bytes, 0)?), number(bytes, 8)?))
}

/// The latest start time in the key of a run with a CDR that started at `start`.
pub(super) fn window_end(start: ClusterTime) -> ClusterTime {
    ClusterTime(start.0 / WINDOW_MS * WINDOW_MS + (WINDOW_MS - 1))
}

pub(super) fn number(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}
