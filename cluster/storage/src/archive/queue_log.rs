//! Reads the queue log, together with its records that are still in the state.
//!
//! The rows are a part of the [`catalog`](super::catalog). Keys: `K class tenant time id seq` -> the record without what
//! only a list of calls needs; `D ...` -> [rollups](tandem_reports::queues); `X` -> the next record to add.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use tandem_encoding::encode;
use tandem_reports::periods::{DAY_MS, pieces};
use tandem_reports::queues::{QueueQuery, QueueReport, QueueReportRow, QueuesBy, roll_up};
use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::queues::log::{CallNote, QueueEntry, QueueRecord};
use tandem_state::{ClusterTime, InteractionId, State, TenantId};

use super::catalog::read;
use super::index::keys::Rows;
use super::index::{ALWAYS, Index, last_number};
use super::{Archive, ArchiveError};

/// How often a report is summed if the tenant's records keep moving from the state to the archive meanwhile.
const TRIES_MAX: usize = 3;

/// The most versions of notes that are read for one call.
const NOTES_MAX: usize = 200;

/// A call's place in a list: its arrival and its ID.
pub type QueueCallKey = (ClusterTime, u64);

/// Spans are found by their ends. The few long ones are apart, so that a report need not read all later spans.
#[derive(Debug, Clone, Copy)]
enum Class {
    Call,
    Span,
    LongSpan,
    Note,
}

impl Class {
    fn of(record: &QueueRecord) -> Class {
        match record.entry {
            QueueEntry::Presence { length_ms: ..DAY_MS, .. } => Class::Span,
            QueueEntry::Presence { .. } => Class::LongSpan,
            QueueEntry::Call(_) | QueueEntry::Missed(_) => Class::Call,
            QueueEntry::Note(_) => Class::Note,
        }
    }

    fn key(self, tenant: TenantId, (at, id): QueueCallKey) -> Vec<u8> {
        [&[b'K', self as u8][..], &tenant.0.to_be_bytes(), &at.0.to_be_bytes(), &id.to_be_bytes()].concat()
    }
}

fn place(record: &QueueRecord) -> QueueCallKey {
    match &record.entry {
        QueueEntry::Note(note) => (record.at, note.written_at.0),
        _ => (record.counted_at(), record.call().map_or(0, |call| call.id)),
    }
}

fn shortened(mut record: QueueRecord) -> QueueRecord {
    if let QueueEntry::Call(call) = &mut record.entry {
        (call.call, call.interaction, call.caller, call.note) = Default::default();
    }
    if let QueueEntry::Note(note) = &mut record.entry {
        **note =
            CallNote { interaction: note.interaction, written_at: note.written_at, ..CallNote::default() };
    }
    record
}

pub(super) fn rows(records: Vec<(u64, QueueRecord)>) -> Rows {
    let (mut rows, mut rollups) = (Rows::new(), BTreeMap::new());
    for (seq, record) in records {
        roll_up(&record, &mut rollups);
        let key = [&Class::of(&record).key(record.tenant, place(&record))[..], &seq.to_be_bytes()].concat();
        rows.push((key, encode(&shortened(record))));
    }
    rows.extend(rollups.into_iter().map(|(key, totals)| (key, encode(&totals))));
    rows
}

/// Whether the archive can have got something that the earlier state has as open.
fn has_moved(before: &State, after: &State, tenant: TenantId) -> bool {
    before.queues.open_records(tenant).any(|(key, _)| !after.queues.open().contains_key(key))
        || before.queues.open_spans(tenant, after.time).ne(after.queues.open_spans(tenant, after.time))
}

impl Archive {
    /// `view` returns the node's present state. Blocks.
    pub fn queue_report(
        &self,
        query: &QueueQuery,
        view: &dyn Fn() -> Arc<State>,
    ) -> Result<Vec<QueueReportRow>, ArchiveError> {
        let mut rows = Vec::new();
        for _ in 0..TRIES_MAX {
            let state = view();
            let mut report = self.archived_report(query)?;
            state.queues.open_records(query.tenant).for_each(|(_, record)| report.add(record));
            state.queues.open_spans(query.tenant, state.time).for_each(|record| report.add(&record));
            rows = report.rows(&state);
            if !has_moved(&state, &view(), query.tenant) {
                break;
            }
        }
        Ok(rows)
    }

    fn archived_report<'a>(&self, query: &'a QueueQuery) -> Result<QueueReport<'a>, ArchiveError> {
        let (index, mut report) = (self.current_catalog_of(Stream::Queues)?, QueueReport::new(query));
        let (QueueQuery { tenant, by, period, .. }, mut singly) = (query, Vec::new());
        for (grain, piece) in pieces(period.start.0..period.end.0, &[by.grain()]) {
            let times = ClusterTime(piece.start)..ClusterTime(piece.end);
            if grain.is_none() {
                singly.push((Class::Call, times));
                continue;
            }
            let keys = by.rollup_key(*tenant, piece.start)..by.rollup_key(*tenant, piece.end);
            let group_at = keys.start.len();
            for row in index.rows_within(Stream::Queues, keys, times) {
                let (key, value) = row?;
                let (start, group) = key.split_at_checked(group_at).unwrap_or_default();
                report.add_rollup(ClusterTime(last_number(start)), &read(group)?, &read(&value)?);
            }
        }
        if *by == QueuesBy::Agent {
            singly.push((Class::Span, period.start..period.end.plus_ms(DAY_MS)));
            singly.push((Class::LongSpan, period.start..ALWAYS.end));
        }
        for record in singly.into_iter().flat_map(|(class, times)| records(&index, class, *tenant, times)) {
            report.add(&record?);
        }
        Ok(report)
    }

    /// The query's newest calls below `before` that `select` accepts. It sees neither caller nor note. Blocks.
    pub fn queue_calls(
        &self,
        (state, query): (&State, &QueueQuery),
        select: &dyn Fn(&QueueRecord) -> bool,
        before: Option<QueueCallKey>,
        limit: usize,
    ) -> Result<Vec<(QueueCallKey, QueueRecord)>, ArchiveError> {
        let (index, first) = (self.current_catalog_of(Stream::Queues)?, self.first_retained(Stream::Queues));
        let end = before.unwrap_or((ALWAYS.end, 0)).min((query.period.end, 0));
        let is_wanted = |one: &QueueRecord| {
            one.call().is_some() && place(one) < end && query.key_of(one).is_some() && select(one)
        };
        let keys = Class::Call.key(query.tenant, (query.period.start, 0))..Class::Call.key(query.tenant, end);
        let open = state.queues.open_records(query.tenant).filter(|(_, one)| is_wanted(one));
        let mut found = BTreeMap::from_iter(open.map(|(_, one)| (place(one), one.clone())));
        let accept = |key: &[u8], value: &[u8]| Ok(last_number(key) >= first && is_wanted(&read(value)?));
        for key in
            index.greatest_keys(Stream::Queues, keys, query.period.start..end.0.plus_ms(1), limit, &accept)?
        {
            if let ArchivePayload::Queue(record) = self.record(Stream::Queues, last_number(&key))?.payload {
                found.insert(place(&record), *record);
            }
        }
        Ok(found.into_iter().rev().take(limit).collect())
    }

    /// Each author's latest note on an interaction that ran during `period`, oldest first. Blocks.
    pub fn call_notes(
        &self,
        tenant: TenantId,
        interaction: InteractionId,
        period: Range<ClusterTime>,
    ) -> Result<Vec<CallNote>, ArchiveError> {
        let (index, first) = (self.current_catalog_of(Stream::Queues)?, self.first_retained(Stream::Queues));
        let keys = Class::Note.key(tenant, (period.start, 0))..Class::Note.key(tenant, (period.end, 0));
        let is_own = |record: QueueRecord| matches!(record.entry, QueueEntry::Note(note) if note.interaction == interaction);
        let accept = |key: &[u8], value: &[u8]| Ok(last_number(key) >= first && is_own(read(value)?));
        let mut numbers = Vec::from_iter(
            index
                .greatest_keys(Stream::Queues, keys, period, NOTES_MAX, &accept)?
                .into_iter()
                .map(|key| last_number(&key)),
        );
        numbers.sort_unstable();
        let mut notes: Vec<CallNote> = Vec::new();
        for seq in numbers {
            if let ArchivePayload::Queue(record) = self.record(Stream::Queues, seq)?.payload
                && let QueueEntry::Note(note) = record.entry
            {
                notes.retain(|earlier| earlier.author != note.author);
                notes.push(*note);
            }
        }
        notes.retain(|note| !(note.text.is_empty() && note.outcome.is_empty()));
        Ok(notes)
    }

    /// Whether a returning tenant's record is here already. An erasure may have changed either copy.
    pub fn has_queue_record(&self, record: &QueueRecord) -> Result<bool, ArchiveError> {
        let (index, at) = (self.current_catalog_of(Stream::Queues)?, record.counted_at());
        let known: Vec<QueueRecord> =
            records(&index, Class::of(record), record.tenant, at..at.plus_ms(1)).collect::<Result<_, _>>()?;
        let is_same_agent =
            |one: &QueueRecord| one.agent == record.agent || one.agent.is_empty() || record.agent.is_empty();
        Ok(known.iter().any(|one| place(one) == place(record) && is_same_agent(one)))
    }
}

fn records(
    index: &Index,
    class: Class,
    tenant: TenantId,
    times: Range<ClusterTime>,
) -> impl Iterator<Item = Result<QueueRecord, ArchiveError>> {
    let keys = class.key(tenant, (times.start, 0))..class.key(tenant, (times.end, 0));
    index.rows_within(Stream::Queues, keys, times).map(|row| read(&row?.1))
}
