//! The index in sled. Its flushes do not survive a power loss, so it is rebuilt whenever it is behind or corrupt.
//!
//! Keys: `L stream seq` -> locations; `T tenant start seq`, `A start seq` -> CDRs by time; `C call attempt seq`; `G
//! tenant entry` -> seq (the ledger); `E position index` -> events; `M thread number`, `U thread number` -> seq (a chat
//! message, its latest update); `S tenant seq` (SMS); `N stream` -> next number. Numbers are big endian, so that keys
//! sort numerically. The [`catalog`](super::catalog) adds rows of its own.
//!
//! `L`, `T`, `A` and `E` rows hold [`runs`]. An `L` key names the first record of its run, and the others the last.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tandem_state::archive::Stream;
use tandem_state::messaging::chat::MessageId;
use tandem_state::{CallId, ClusterTime, EventId, TenantId};

use super::ArchiveError;
use super::index::{CdrRange, Index, IndexEntry, IndexKey};
use super::record::{STREAMS, ordinal};
use super::runs::{self, Position, number};
use crate::storage::segment::Location;

/// The index, in a single sled tree.
#[derive(Debug)]
pub(crate) struct SledIndex {
    db: sled::Db,
    /// The rows of earlier CDRs have expired. They stay until the next index replaces this one.
    first_cdr: AtomicU64,
}

/// A key and its value.
type Row = (sled::IVec, sled::IVec);
/// A CDR's start time and sequence number, and its tenant if the row names it.
type CdrRow = (Position, Option<TenantId>);

/// sled counts a page by its size on disk, which is less than its size in memory. It also caches every page that it
/// writes, so a node's memory grows with each CDR until the cache is full. The kernel caches the file as well.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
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
        Ok(SledIndex { db: opened?, first_cdr: AtomicU64::new(0) })
    }

    pub(super) fn flush(&self) -> Result<(), ArchiveError> {
        catch_panic(|| self.db.flush()).map(drop)
    }

    pub(super) fn hide_cdrs_below(&self, first: u64) {
        self.first_cdr.fetch_max(first, Ordering::Relaxed);
    }

    /// Whether a row whose key ends with a CDR's sequence number is retained. An error passes.
    fn is_retained(&self, row: &sled::Result<Row>) -> bool {
        let seq = row.as_ref().ok().and_then(|(key, _)| key.last_chunk().copied()).map(u64::from_be_bytes);
        seq.is_none_or(|seq| seq >= self.first_cdr.load(Ordering::Relaxed))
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

    /// Deletes any existing index and creates an empty one.
    pub(crate) fn recreate(directory: &Path) -> Result<SledIndex, ArchiveError> {
        let removed = remove(&directory.with_extension("old")).and_then(|()| remove(directory));
        removed.map_err(|e| ArchiveError::Storage(format!("{}: {e}", directory.display())))?;
        SledIndex::open(directory)
    }

    /// Whether the index is much larger than the records that it covers. With its catalogue, a healthy index has up to
    /// about six times their size.
    pub(crate) fn is_bloated(&self, records_bytes: u64) -> bool {
        let limit = BLOATED_BYTES.saturating_add(records_bytes.saturating_mul(12));
        self.db.size_on_disk().is_ok_and(|bytes| bytes > limit)
    }

    pub(super) fn get(&self, key: &[u8]) -> Result<Option<sled::IVec>, ArchiveError> {
        self.db.get(key).map_err(storage_error)
    }

    /// Writes all rows or none.
    pub(super) fn insert_all(&self, rows: Vec<(Vec<u8>, Vec<u8>)>) -> Result<(), ArchiveError> {
        let mut batch = sled::Batch::default();
        rows.into_iter().for_each(|(key, value)| batch.insert(key, value));
        catch_panic(|| self.db.apply_batch(batch))
    }

    pub(super) fn rows(
        &self,
        keys: Range<Vec<u8>>,
    ) -> impl Iterator<Item = Result<Row, ArchiveError>> + use<> {
        self.db.range(keys).map(|row| row.map_err(storage_error))
    }

    /// The CDRs in the range whose keys are `prefix start seq`, newest first.
    pub(super) fn cdrs_under(
        &self,
        prefix: &[u8],
        range: &CdrRange,
        limit: usize,
    ) -> Result<Vec<CdrRow>, ArchiveError> {
        let since = range.since.unwrap_or_default();
        let until = range.until.unwrap_or(ClusterTime(u64::MAX));
        let end = (until, 0).min(range.before.unwrap_or((ClusterTime(u64::MAX), u64::MAX)));
        let wanted = (since, 0)..end;
        if wanted.is_empty() || limit == 0 {
            return Ok(Vec::new());
        }
        let keys = cdr_key(prefix, wanted.start)..cdr_key(prefix, (runs::window_end(end.0), u64::MAX));
        let mut found = BTreeMap::<Position, Option<TenantId>>::new();
        for row in self.db.range(keys).rev() {
            let (key, value) = row.map_err(storage_error)?;
            let Some(last) = key.get(prefix.len()..).and_then(runs::position) else { continue };
            if found.len() == limit && found.keys().next().is_some_and(|oldest| last < *oldest) {
                break;
            }
            // A row of the catalogue has one CDR, and its value is the tenant.
            let tenant = <[u8; 4]>::try_from(&*value).ok().map(|id| TenantId(u32::from_be_bytes(id)));
            for position in self.retained_cdrs(last, &value).filter(|position| wanted.contains(position)) {
                found.insert(position, tenant);
                if found.len() > limit {
                    found.pop_first();
                }
            }
        }
        Ok(found.into_iter().rev().collect())
    }

    fn retained_cdrs(&self, last: Position, value: &[u8]) -> impl Iterator<Item = Position> {
        let first = self.first_cdr.load(Ordering::Relaxed);
        runs::cdrs(last, value).filter(move |(_, seq)| *seq >= first)
    }

    /// The CDRs in the range of these tenants, or of all, newest first.
    pub(super) fn cdrs_of_tenants(
        &self,
        tenants: Option<&BTreeSet<TenantId>>,
        range: &CdrRange,
        limit: usize,
    ) -> Result<Vec<CdrRow>, ArchiveError> {
        let Some(tenants) = tenants else { return self.cdrs_under(b"A", range, limit) };
        let mut found = Vec::new();
        for tenant in tenants {
            found.extend(self.cdrs_under(&cdr_prefix(Some(*tenant)), range, limit)?);
            found.sort_by_key(|(position, _)| std::cmp::Reverse(*position));
            found.truncate(limit);
        }
        Ok(found)
    }

    pub(super) fn cdr_span(&self) -> Result<Option<Range<ClusterTime>>, ArchiveError> {
        let mut first: Option<ClusterTime> = None;
        for row in self.db.scan_prefix(b"A") {
            let (key, value) = row.map_err(storage_error)?;
            let Some(last) = key.get(1..).and_then(runs::position) else { continue };
            if first.is_some_and(|first| last.0 > runs::window_end(first)) {
                break;
            }
            first = self.retained_cdrs(last, &value).map(|(start, _)| start).chain(first).min();
        }
        let last = self.cdrs_under(b"A", &CdrRange::default(), 1)?.pop();
        Ok(first.zip(last).map(|(first, ((last, _), _))| first..last.plus_ms(1)))
    }

    /// The next sequence number of a stream.
    fn next_seq(&self, stream: Stream) -> Result<u64, ArchiveError> {
        let value = self.get(&next_key(stream))?;
        Ok(value.and_then(|value| value.last_chunk().copied()).map_or(0, u64::from_be_bytes))
    }

    /// Adds the rows of one stream's records to the batch.
    fn add_rows(&self, batch: &mut sled::Batch, records: &[&IndexEntry]) -> Result<(), ArchiveError> {
        let (Some(first), Some(last)) = (records.first(), records.last()) else { return Ok(()) };
        let (stream, next) = (first.stream, self.next_seq(first.stream)?);
        if first.seq < next {
            // The records have moved. An old run that starts among them would hide a part of a new one.
            for row in self.rows(location_key(stream, first.seq)..location_key(stream, next)) {
                batch.remove(row?.0);
            }
        }
        for (first, value) in runs::of_locations(records) {
            batch.insert(location_key(stream, first), value);
        }
        batch.insert(next_key(stream), [HAS_RUNS, seq(last.seq + 1)].concat());
        add_key_rows(batch, records.iter().copied().filter(|record| record.seq >= next));
        Ok(())
    }

    pub(super) fn get_u64(&self, key: &[u8]) -> Result<Option<u64>, ArchiveError> {
        Ok(self.db.get(key).map_err(storage_error)?.and_then(|value| number(&value, 0)))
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

/// Adds the rows that find new records by their [`IndexKey`].
fn add_key_rows<'a>(batch: &mut sled::Batch, records: impl Iterator<Item = &'a IndexEntry>) {
    let (mut events, mut cdrs) = (Vec::new(), BTreeMap::<Option<TenantId>, Vec<Position>>::new());
    for record in records {
        match record.key {
            IndexKey::Cdr { tenant, start, call, attempt } => {
                for scope in [None, Some(tenant)] {
                    cdrs.entry(scope).or_default().push((start, record.seq));
                }
                batch.insert(
                    join(b'C', &[&call.0.to_be_bytes(), &attempt.to_be_bytes(), &seq(record.seq)]),
                    &[],
                );
            }
            IndexKey::Event(id) => events.push((id, record.seq)),
            IndexKey::PhoneReport(id, tenant, dialog) => {
                events.push((id, record.seq));
                batch.insert(super::endpoints::report_key(tenant, dialog, record.seq), &[]);
            }
            IndexKey::Audit => {}
            IndexKey::Entry { tenant, number } => {
                batch.insert(join(b'G', &[&tenant.0.to_be_bytes(), &seq(number)]), &seq(record.seq));
            }
            IndexKey::ChatMessage { id, sms_of } => {
                batch.insert(message_key(b'M', id), &seq(record.seq));
                if let Some(tenant) = sms_of {
                    batch.insert(sms_key(tenant, record.seq), &[]);
                }
            }
            IndexKey::ChatUpdate(id) => batch.insert(message_key(b'U', id), &seq(record.seq)),
        }
    }
    for (last, value) in runs::of_events(&events) {
        batch.insert(event_key(last), value);
    }
    for (scope, positions) in cdrs {
        let prefix = cdr_prefix(scope);
        for (last, value) in runs::of_cdrs(positions) {
            batch.insert(cdr_key(&prefix, last), value);
        }
    }
}

impl Index for SledIndex {
    fn put(&self, records: &[IndexEntry]) -> Result<(), ArchiveError> {
        let mut batch = sled::Batch::default();
        for stream in STREAMS {
            let own: Vec<&IndexEntry> = records.iter().filter(|record| record.stream == stream).collect();
            catch_panic(|| Ok(self.add_rows(&mut batch, &own)))??;
        }
        catch_panic(|| self.db.apply_batch(batch))
    }

    fn range(&self, stream: Stream) -> Result<(u64, u64), ArchiveError> {
        let next = self.next_seq(stream)?;
        let mut prefix = self.db.scan_prefix(stream_prefix(stream));
        let oldest = match prefix.next() {
            Some(row) => number(&row.map_err(storage_error)?.0, 2).unwrap_or(next),
            None => next,
        };
        Ok((oldest, next))
    }

    fn location(&self, stream: Stream, seq: u64) -> Result<Option<Location>, ArchiveError> {
        let keys = location_key(stream, 0)..location_key(stream, seq.saturating_add(1));
        let run = self.db.range(keys).next_back().transpose().map_err(storage_error)?;
        Ok(run.and_then(|(key, value)| runs::location(&value, seq.checked_sub(number(&key, 2)?)?)))
    }

    fn cdrs(&self, range: &CdrRange, limit: usize) -> Result<Vec<(ClusterTime, u64)>, ArchiveError> {
        let prefix = cdr_prefix(range.tenant);
        Ok(self.cdrs_under(&prefix, range, limit)?.into_iter().map(|(position, _)| position).collect())
    }

    fn cdrs_of_call(&self, call: CallId) -> Result<Vec<u64>, ArchiveError> {
        let mut found = Vec::new();
        for row in
            self.db.scan_prefix(join(b'C', &[&call.0.to_be_bytes()])).filter(|row| self.is_retained(row))
        {
            found.extend(number(&row.map_err(storage_error)?.0, 1 + 16 + 4));
        }
        Ok(found)
    }

    fn ledger(&self, tenant: TenantId, before: u64, limit: usize) -> Result<Vec<u64>, ArchiveError> {
        let key = |entry| join(b'G', &[&tenant.0.to_be_bytes(), &seq(entry)]);
        let mut found = Vec::new();
        for row in self.db.range(key(0)..key(before)).rev().take(limit) {
            found.extend(number(&row.map_err(storage_error)?.1, 0));
        }
        Ok(found)
    }

    fn chat_message(&self, id: MessageId) -> Result<Option<u64>, ArchiveError> {
        self.get_u64(&message_key(b'M', id))
    }

    fn chat_update(&self, id: MessageId) -> Result<Option<u64>, ArchiveError> {
        self.get_u64(&message_key(b'U', id))
    }

    fn sms(&self, tenant: TenantId, before: u64, limit: usize) -> Result<Vec<u64>, ArchiveError> {
        let mut found = Vec::new();
        for row in self.db.range(sms_key(tenant, 0)..sms_key(tenant, before)).rev().take(limit) {
            found.extend(number(&row.map_err(storage_error)?.0, 1 + 4));
        }
        Ok(found)
    }

    fn events_after(
        &self,
        after: Option<EventId>,
        limit: usize,
    ) -> Result<Vec<(EventId, u64)>, ArchiveError> {
        let from = match after {
            Some(id) => [event_key(id).as_slice(), &[0]].concat(),
            None => vec![b'E'],
        };
        let mut found = Vec::new();
        for row in self.db.range(from..vec![b'F']) {
            let (key, value) = row.map_err(storage_error)?;
            let events = runs::events(key.get(1..).unwrap_or_default(), &value);
            found.extend(events.filter(|(id, _)| Some(*id) > after).take(limit - found.len()));
            if found.len() == limit {
                break;
            }
        }
        Ok(found)
    }
}

fn storage_error(error: sled::Error) -> ArchiveError {
    ArchiveError::Storage(error.to_string())
}

fn join(kind: u8, parts: &[&[u8]]) -> Vec<u8> {
    let mut key = vec![kind];
    for part in parts {
        key.extend_from_slice(part);
    }
    key
}

fn stream_prefix(stream: Stream) -> [u8; 2] {
    [b'L', stream_byte(stream)]
}

fn stream_byte(stream: Stream) -> u8 {
    u8::try_from(ordinal(stream)).unwrap_or(u8::MAX)
}

fn location_key(stream: Stream, number: u64) -> Vec<u8> {
    join(b'L', &[&[stream_byte(stream)], &seq(number)])
}

fn next_key(stream: Stream) -> Vec<u8> {
    join(b'N', &[&[stream_byte(stream)]])
}

fn message_key(kind: u8, id: MessageId) -> Vec<u8> {
    join(kind, &[&seq(id.thread), &seq(id.number)])
}

fn sms_key(tenant: TenantId, number: u64) -> Vec<u8> {
    join(b'S', &[&tenant.0.to_be_bytes(), &seq(number)])
}

fn event_key(id: EventId) -> Vec<u8> {
    join(b'E', &[&id.position.to_be_bytes(), &id.index.to_be_bytes()])
}

/// The key prefix of a tenant's CDRs, or of all.
pub(super) fn cdr_prefix(tenant: Option<TenantId>) -> Vec<u8> {
    tenant.map_or_else(|| vec![b'A'], |tenant| join(b'T', &[&tenant.0.to_be_bytes()]))
}

fn cdr_key(prefix: &[u8], (start, number): Position) -> Vec<u8> {
    [prefix, &time(start), &seq(number)].concat()
}

fn time(at: ClusterTime) -> [u8; 8] {
    at.0.to_be_bytes()
}

fn seq(number: u64) -> [u8; 8] {
    number.to_be_bytes()
}
