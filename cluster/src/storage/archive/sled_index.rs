//! The index in sled. Its flushes do not survive a power loss, so it is rebuilt whenever it is behind or corrupt.
//!
//! Keys: `L stream seq` -> location; `T tenant start seq`, `A start seq` (CDRs by time); `C call attempt seq`; `G
//! tenant entry` -> seq (the ledger); `E position index` -> seq; `M thread number`, `U thread number` -> seq (a chat
//! message, its latest update); `S tenant seq` (SMS); `N stream` -> next number. Numbers are big endian, so that keys
//! sort numerically. The [`catalog`](super::catalog) adds rows of its own.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::archive::Stream;
use tandem_state::messaging::chat::MessageId;
use tandem_state::{CallId, ClusterTime, EventId, TenantId};

use super::ArchiveError;
use super::index::{CdrRange, Index, IndexEntry, IndexKey};
use super::record::ordinal;
use crate::storage::segment::Location;
use crate::version::read_stored;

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
type CdrRow = ((ClusterTime, u64), Option<TenantId>);

const CACHE_BYTES: u64 = 32 * 1024 * 1024;
/// An index below this size never counts as bloated.
const BLOATED_BYTES: u64 = 256 * 1024 * 1024;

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
        let from = [prefix, &time(since), &seq(0)].concat();
        let to = [prefix, &time(end.0), &seq(end.1)].concat();
        if from >= to {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for row in self.db.range(from..to).rev().filter(|row| self.is_retained(row)).take(limit) {
            let (key, value) = row.map_err(storage_error)?;
            let start = number(&key, prefix.len()).zip(number(&key, prefix.len() + 8));
            let tenant = value.first_chunk().map(|id| TenantId(u32::from_be_bytes(*id)));
            found.extend(start.map(|(start, seq)| ((ClusterTime(start), seq), tenant)));
        }
        Ok(found)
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
            found.extend(self.cdrs_under(&join(b'T', &[&tenant.0.to_be_bytes()]), range, limit)?);
            found.sort_by_key(|(position, _)| std::cmp::Reverse(*position));
            found.truncate(limit);
        }
        Ok(found)
    }

    pub(super) fn cdr_span(&self) -> Result<Option<Range<ClusterTime>>, ArchiveError> {
        let start = |row: Option<sled::Result<Row>>| {
            let row = row.transpose().map_err(storage_error)?;
            Ok::<_, ArchiveError>(row.and_then(|(key, _)| number(&key, 1)).map(ClusterTime))
        };
        let rows = || self.db.scan_prefix(b"A").filter(|row| self.is_retained(row));
        let (first, last) = (start(rows().next())?, start(rows().next_back())?);
        Ok(first.zip(last).map(|(first, last)| first..last.plus_ms(1)))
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

impl Index for SledIndex {
    fn put(&self, records: &[IndexEntry]) -> Result<(), ArchiveError> {
        let mut batch = sled::Batch::default();
        for record in records {
            batch.insert(location_key(record.stream, record.seq), encode(&record.location));
            batch.insert(next_key(record.stream), &(record.seq + 1).to_be_bytes());
            match record.key {
                IndexKey::Cdr { tenant, start, call, attempt } => {
                    batch.insert(join(b'T', &[&tenant.0.to_be_bytes(), &time(start), &seq(record.seq)]), &[]);
                    batch.insert(join(b'A', &[&time(start), &seq(record.seq)]), &[]);
                    batch.insert(
                        join(b'C', &[&call.0.to_be_bytes(), &attempt.to_be_bytes(), &seq(record.seq)]),
                        &[],
                    );
                }
                IndexKey::Event(id) => batch.insert(event_key(id), &seq(record.seq)),
                IndexKey::PhoneReport(id, tenant, dialog) => {
                    batch.insert(event_key(id), &seq(record.seq));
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
        catch_panic(|| self.db.apply_batch(batch))
    }

    fn range(&self, stream: Stream) -> Result<(u64, u64), ArchiveError> {
        let next = self.get_u64(&next_key(stream))?.unwrap_or(0);
        let mut prefix = self.db.scan_prefix(stream_prefix(stream));
        let oldest = match prefix.next() {
            Some(row) => number(&row.map_err(storage_error)?.0, 2).unwrap_or(next),
            None => next,
        };
        Ok((oldest, next))
    }

    fn location(&self, stream: Stream, seq: u64) -> Result<Option<Location>, ArchiveError> {
        let found = self.db.get(location_key(stream, seq)).map_err(storage_error)?;
        Ok(found.and_then(|bytes| read_stored(&bytes).ok()))
    }

    fn cdrs(&self, range: &CdrRange, limit: usize) -> Result<Vec<(ClusterTime, u64)>, ArchiveError> {
        let prefix = match range.tenant {
            Some(tenant) => join(b'T', &[&tenant.0.to_be_bytes()]),
            None => vec![b'A'],
        };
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
        for row in self.db.range(from..vec![b'F']).take(limit) {
            let (key, value) = row.map_err(storage_error)?;
            found.extend(event_id(&key).zip(number(&value, 0)));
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

fn event_id(key: &[u8]) -> Option<EventId> {
    let position = number(key, 1)?;
    let index = u32::from_be_bytes(*key.get(9..)?.first_chunk()?);
    Some(EventId { position, index })
}

fn time(at: ClusterTime) -> [u8; 8] {
    at.0.to_be_bytes()
}

fn seq(number: u64) -> [u8; 8] {
    number.to_be_bytes()
}

fn number(bytes: &[u8], at: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*bytes.get(at..)?.first_chunk()?))
}
