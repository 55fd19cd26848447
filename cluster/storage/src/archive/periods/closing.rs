//! Closes periods, and rebuilds those whose records have changed. The caller's thread does the work, at half a core.
//!
//! A period's file is built from the segments. Queries use it once a new open index begins behind it. Until then the
//! old open index answers them, so a crash at any step loses only work.

use std::ops::Range;
use std::sync::{Arc, PoisonError};

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_reports::periods::DAY_MS;
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};
use tandem_state::messaging::chat::ChatRecord;
use tandem_state::{ClusterTime, State};

use super::file::UnsortedRows;
use super::{Period, UNFINISHED};
use crate::archive::index::{Index, IndexEntry, IndexKey, keys};
use crate::archive::record::{STREAMS, StoredRecord, directory};
use crate::archive::sled_index::remove;
use crate::archive::{Archive, ArchiveError, catalog};
use crate::files::has_free_space;
use crate::legacy;
use crate::segment::{Cursor, ScannedRecord, Segments};

/// The most records of a period. It bounds the work of a retention pass and of a lost index.
const RECORDS_MAX: u64 = 4_000_000;
/// A month is closed this long after its end, when its invoices are made.
const CLOSING_DELAY_MS: u64 = 2 * DAY_MS;

/// The records for a new period.
#[derive(Debug, Clone)]
struct Plan {
    stream: Stream,
    records: Range<u64>,
    /// The period that it replaces. A first period of its records ends early, at the end of a month.
    old: Option<Arc<Period>>,
}

impl Archive {
    /// Closes or rebuilds one period, if one is due at the state's time. Returns false if nothing was due. Blocks.
    pub fn close_period(&self, state: &State) -> Result<bool, ArchiveError> {
        if legacy::keeps_one_index(state) {
            return Ok(false);
        }
        let _only_cleanup = self.shared.cleanup.lock().unwrap_or_else(PoisonError::into_inner);
        self.shared.gaps.check_none()?;
        let index = self.shared.index()?;
        let ends = self.shared.periods.closed().bases();
        let is_behind =
            STREAMS.into_iter().zip(ends).any(|(stream, end)| index.open().base(stream).first < end.first);
        let plan = match self.outdated_period() {
            None => self.due_period(&index, state.time)?,
            outdated => outdated,
        };
        drop(index);
        match plan {
            Some(plan) => self.build(plan)?,
            None if is_behind => self.replace_index()?,
            None => return Ok(false),
        }
        Ok(true)
    }

    /// Rebuilds or drops each period that has expired or erased records. The caller holds the cleanup's lock.
    pub(in crate::archive) fn renew_periods(&self) -> Result<(), ArchiveError> {
        while let Some(plan) = self.outdated_period() {
            self.build(plan)?;
        }
        Ok(())
    }

    fn outdated_period(&self) -> Option<Plan> {
        let (closed, floor) =
            (self.shared.periods.closed(), |one: &Period| self.shared.floor(one.stream).count);
        let old = closed.all().find(|one| one.needs_rebuild() || one.records.start < floor(one))?;
        let records = old.records.start.max(floor(old))..old.records.end;
        Some(Plan { stream: old.stream, records, old: Some(Arc::clone(old)) })
    }

    fn due_period(&self, index: &Index, now: ClusterTime) -> Result<Option<Plan>, ArchiveError> {
        let open_month = month_of(ClusterTime(now.0.saturating_sub(CLOSING_DELAY_MS)));
        for stream in STREAMS {
            let (base, next) = (index.open().base(stream).first, index.next(stream)?);
            // Of the missing periods, recent ones are needed first.
            let missing = index
                .missing_records(stream)
                .pop()
                .map(|all| all.start.max(all.end.saturating_sub(RECORDS_MAX))..all.end);
            let closed_end =
                self.shared.periods.closed().of(stream).last().map_or(0, |last| last.records.end);
            let first = base.max(closed_end).max(self.shared.floor(stream).count);
            let records = missing.unwrap_or(first..next.min(first + RECORDS_MAX));
            let is_due = match records.end.saturating_sub(records.start) {
                0 => false,
                count if count == RECORDS_MAX || records.start < base => true,
                _ => month_of(filed_at(&self.shared.stored(stream, records.start)?.decode()?)) < open_month,
            };
            if is_due {
                return Ok(Some(Plan { stream, records, old: None }));
            }
        }
        Ok(None)
    }

    fn build(&self, plan: Plan) -> Result<(), ArchiveError> {
        let files = &self.shared.periods;
        let built = self.write_and_install(&plan);
        remove(&files.folder.join(UNFINISHED)).map_err(|error| files.failed(error))?;
        built?;
        let Some(old) = plan.old else { return Ok(()) };
        self.await_queries(&old);
        files.delete(&old).map_err(|error| files.failed(error))
    }

    fn write_and_install(&self, plan: &Plan) -> Result<(), ArchiveError> {
        // Records that are not durable can be lost, or move to another file.
        self.shared.change_store(plan.stream, Segments::sync)?;
        let moves = self.shared.on_writer(|writer| Ok(writer.moves))?;
        let new = if plan.records.is_empty() { None } else { Some(self.write_period(plan)?) };
        if let Some(Period { stream, records, .. }) = &new {
            tracing::info!(stream = directory(*stream), ?records, "indexed a closed period");
        }
        let old = plan.old.clone();
        self.shared.on_writer(move |writer| {
            if writer.moves != moves {
                return Err(ArchiveError::Storage(
                    "records changed while their period was being closed".into(),
                ));
            }
            let files = &writer.shared.periods;
            files.replace(old.as_ref(), new).map_err(|error| files.failed(error))
        })
    }

    fn write_period(&self, plan: &Plan) -> Result<Period, ArchiveError> {
        let files = &self.shared.periods;
        std::fs::create_dir_all(&files.folder).map_err(|error| files.failed(error))?;
        // A replacement frees space in the end, and has a deadline.
        if plan.old.is_none() && !has_free_space(&files.folder) {
            return Err(files.failed("the remaining disk space is reserved for the Raft log"));
        }
        let path = files.folder.join(UNFINISHED);
        let (mut cursor, mut rows) = (Cursor::at(plan.records.start), UnsortedRows::new(&path));
        let mut content = Content { plan, next: plan.records.start, month: None, times: None, position: 0 };
        while self.paced(|| content.add(self.shared.scan(plan.stream, &mut cursor)?, &mut rows))? {}
        let mut rows = self.paced(|| rows.sort(&path))?;
        while self.paced(|| rows.write_some())? {}
        rows.finish()?;
        let (records, times) = (plan.records.start..content.next, content.times.unwrap_or_default());
        Ok(Period::new(&files.folder, plan.stream, records, times, content.position))
    }
}

/// The records that a new period has taken so far.
struct Content<'a> {
    plan: &'a Plan,
    next: u64,
    /// That of its first record.
    month: Option<Month>,
    times: Option<Range<ClusterTime>>,
    position: u64,
}

impl Content<'_> {
    /// Returns whether the period takes more records.
    fn add(&mut self, scanned: Vec<ScannedRecord>, rows: &mut UnsortedRows) -> Result<bool, ArchiveError> {
        let (stream, count) = (self.plan.stream, scanned.len());
        if scanned.first().is_none_or(|first| first.number != self.next) {
            return Err(ArchiveError::Storage(format!(
                "record {} of {} is gone",
                self.next,
                directory(stream)
            )));
        }
        let (mut entries, mut records) = (Vec::new(), Vec::new());
        for ScannedRecord { number: seq, location, payload } in scanned {
            let record = StoredRecord(payload).decode()?;
            if !self.take(&record) {
                break;
            }
            entries.push(IndexEntry { stream, seq, location, key: IndexKey::from(&record) });
            records.push(record);
        }
        rows.add(keys::location_rows(stream, &Vec::from_iter(&entries)))?;
        rows.add(keys::key_rows(entries.iter()))?;
        rows.add(catalog::rows_of(records))?;
        Ok(entries.len() == count && self.next < self.plan.records.end)
    }

    fn take(&mut self, record: &ArchiveRecord) -> bool {
        let month = month_of(filed_at(record));
        let is_later = self.plan.old.is_none() && month > *self.month.get_or_insert(month);
        if is_later || self.next == self.plan.records.end {
            return false;
        }
        let at = match &record.payload {
            ArchivePayload::Cdr(cdr) => cdr.start,
            ArchivePayload::Queue(one) => one.counted_at(),
            _ => filed_at(record),
        };
        let times = self.times.take().unwrap_or(at..at);
        self.times = Some(times.start.min(at)..times.end.max(at.plus_ms(1)));
        (self.next, self.position) = (self.next + 1, self.position.max(record.position));
        true
    }
}

/// The time by which a record belongs to a month. The update of an SMS has none, and begins no month.
fn filed_at(record: &ArchiveRecord) -> ClusterTime {
    match &record.payload {
        ArchivePayload::Entry(entry) => entry.at,
        ArchivePayload::Chat(chat) => match &**chat {
            ChatRecord::Message(message) => message.at,
            ChatRecord::Update(_) => ClusterTime(0),
        },
        _ => record.retained_since().unwrap_or_default(),
    }
}

/// A year and a month, in UTC.
type Month = (i16, i8);

fn month_of(time: ClusterTime) -> Month {
    let time = i64::try_from(time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let date = TimeZone::UTC.to_datetime(time.unwrap_or(Timestamp::MAX));
    (date.year(), date.month())
}
