//! The CDR catalogue: search terms and traffic rollups, derived from the archived CDRs.
//!
//! The catalogue's rows are in the index, so each period has its own. The archive's writer does not maintain those of
//! the open period: a background job and each query call [`Archive::update_catalog`]. One atomic batch
//! adds the rows of some CDRs and moves the position, so each CDR counts once.
//!
//! Keys: `W term 0 start seq` -> tenant; `R ...` -> totals (see [`traffic`]); `P`, `Q` -> the next CDR to add to
//! each [`Part`]. The rows of [`sales`](super::sales) and of the [queue log](super::queue_log) are added with them.
//!
//! A history that is far behind skips to the newest CDR, and adds the skipped ones from there backwards. `QL` and `QH`
//! are the bounds of that gap.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::PoisonError;

use tandem_encoding::{Record, encode};
use tandem_reports::endpoints::is_impaired;
use tandem_reports::quality::{QualityRollups, QualityTotals};
use tandem_reports::queues::{self, QueueTotals};
use tandem_reports::traffic::{self, Totals};
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};
use tandem_state::{Cause, Cdr, InteractionId, TenantId};

use super::index::Index;
use super::index::keys::Rows;
use super::sled_index::SledIndex;
use super::{Archive, ArchiveError};
use crate::version::read_stored;

/// The most CDRs in one batch. A batch briefly locks the index against the archive's writer.
const BATCH_CDRS: usize = 500;
pub(super) const BATCH_BYTES: usize = 128 * 1024;
/// A query waits for a catalogue that lags by at most this many CDRs.
pub(super) const QUERY_LAG_MAX: u64 = 20_000;
const GAP_START_KEY: &[u8] = b"QL";
const GAP_END_KEY: &[u8] = b"QH";

/// The rows that share a position. An index from an earlier release lacks the history, and answers searches while that
/// is added.
#[derive(Debug, Clone, Copy)]
enum Part {
    SearchAndReports,
    History,
}

impl Part {
    fn position_key(self) -> &'static [u8] {
        match self {
            Part::SearchAndReports => b"P",
            Part::History => b"Q",
        }
    }
}

/// A search term of a CDR.
#[derive(Debug, Clone, Copy)]
pub(super) enum Term<'a> {
    Number(&'a str),
    Trunk(&'a str),
    Cause(Cause),
    /// An endpoint had poor audio or a media fault.
    Impaired,
    /// The code of a media fault, or [`super::CdrFilter::ANY_FAULT`].
    Fault(&'a str),
    Interaction(InteractionId),
    /// The first CDR of a call that may not have been answered.
    Unanswered(TenantId),
    /// The first inbound CDR of such a call.
    UnansweredInbound(TenantId),
}

impl Term<'_> {
    /// The key prefix of the CDRs with this term.
    pub(super) fn prefix(self) -> Vec<u8> {
        let (kind, value) = match self {
            Term::Number(number) => (b'n', plain_number(number).into_bytes()),
            Term::Trunk(name) => (b't', name.as_bytes().to_vec()),
            Term::Cause(cause) => (b'c', encode(&cause)),
            Term::Impaired => (b'i', Vec::new()),
            Term::Fault(code) => (b'f', code.as_bytes().to_vec()),
            Term::Interaction(id) => (b'x', id.0.to_be_bytes().to_vec()),
            Term::Unanswered(tenant) => (b'u', tenant.0.to_be_bytes().to_vec()),
            Term::UnansweredInbound(tenant) => (b'm', tenant.0.to_be_bytes().to_vec()),
        };
        [&[b'W', kind], value.as_slice(), &[0]].concat()
    }

    /// The term for a cause, unless that cause is too common to be worth a row.
    pub(super) fn of_cause(cause: Cause) -> Option<Term<'static>> {
        (cause != Cause::NormalClearing).then_some(Term::Cause(cause))
    }
}

/// A number without its plus sign and the punctuation that people type.
pub fn plain_number(number: &str) -> String {
    number.chars().filter(|c| !matches!(c, '+' | ' ' | '-' | '(' | ')' | '.' | '\0')).collect()
}

/// The row with the next record of the ledger or the queue log to add.
fn position_key(stream: Stream) -> &'static [u8] {
    if stream == Stream::Ledger { b"Y" } else { b"X" }
}

fn number_row(key: &[u8], number: u64) -> (Vec<u8>, Vec<u8>) {
    (key.to_vec(), number.to_be_bytes().to_vec())
}

fn terms(cdr: &Cdr) -> impl Iterator<Item = Term<'_>> {
    let trunk = (!cdr.trunk.is_empty()).then_some(Term::Trunk(&cdr.trunk));
    let numbers = [Term::Number(&cdr.from.number), Term::Number(&cdr.to.number)];
    let faults = cdr.faults.iter().flat_map(|fault| [fault.finding.code(), super::CdrFilter::ANY_FAULT]);
    let impaired = is_impaired(cdr).then_some(Term::Impaired);
    numbers
        .into_iter()
        .chain(impaired)
        .chain(trunk)
        .chain(Term::of_cause(cdr.cause))
        .chain(faults.map(Term::Fault))
}

/// The row that finds a CDR by a term.
pub(super) fn term_row(term: Term<'_>, seq: u64, cdr: &Cdr) -> (Vec<u8>, Vec<u8>) {
    let key = [&term.prefix()[..], &cdr.start.0.to_be_bytes(), &seq.to_be_bytes()].concat();
    (key, cdr.tenant.0.to_be_bytes().to_vec())
}

/// The search terms and the rollups of some CDRs.
fn search_and_report_rows(cdrs: &[(u64, Cdr)]) -> Rows {
    let (mut rows, mut rollups) = (Rows::new(), BTreeMap::<Vec<u8>, Totals>::new());
    let mut quality = QualityRollups::default();
    for (seq, cdr) in cdrs {
        rows.extend(terms(cdr).map(|term| term_row(term, *seq, cdr)));
        traffic::roll_up(cdr, &mut rollups);
        quality.add(cdr);
    }
    rows.extend(rollups.into_iter().map(|(key, totals)| (key, encode(&totals))));
    rows.extend(quality.0.into_iter().map(|(key, totals)| (key, encode(&totals))));
    rows
}

/// All rows of consecutive records.
pub(super) fn rows_of(records: Vec<ArchiveRecord>) -> Rows {
    let (mut rows, mut cdrs, mut queued) = (Rows::new(), Vec::new(), Vec::new());
    for record in records {
        match record.payload {
            ArchivePayload::Cdr(cdr) => cdrs.push((record.seq, *cdr)),
            ArchivePayload::Entry(entry) => rows.extend(super::sales::row(record.seq, &entry)),
            ArchivePayload::Queue(one) => queued.push((record.seq, *one)),
            _ => {}
        }
    }
    rows.extend(super::queue_log::rows(queued));
    rows.extend(search_and_report_rows(&cdrs));
    rows.extend(super::history::history_rows(&cdrs));
    rows
}

fn is_rollup(key: &[u8]) -> bool {
    matches!(key.first(), Some(&(b'R' | b'Q' | queues::ROLLUPS)))
}

/// The sum of a rollup's values. `None` for another kind of key.
pub(super) fn sum(key: &[u8], values: &[Cow<'_, [u8]>]) -> Result<Option<Vec<u8>>, ArchiveError> {
    fn fold<T: Record + Default>(
        values: &[Cow<'_, [u8]>],
        add: fn(&mut T, &T),
    ) -> Result<Vec<u8>, ArchiveError> {
        let mut sum = T::default();
        for value in values {
            add(&mut sum, &read(value)?);
        }
        Ok(encode(&sum))
    }
    match key.first() {
        _ if !is_rollup(key) => Ok(None),
        Some(b'R') => fold(values, Totals::add).map(Some),
        Some(&queues::ROLLUPS) => fold(values, QueueTotals::add).map(Some),
        _ => fold(values, QualityTotals::add).map(Some),
    }
}

/// Adds the stored rollups to the new ones.
fn with_stored_sums(index: &SledIndex, mut rows: Rows) -> Result<Rows, ArchiveError> {
    for (key, value) in rows.iter_mut().filter(|(key, _)| is_rollup(key)) {
        if let Some(stored) = index.get(key)?
            && let Some(sum) = sum(key, &[Cow::Borrowed(&stored), Cow::Borrowed(value)])?
        {
            *value = sum;
        }
    }
    Ok(rows)
}

impl Archive {
    /// Adds one batch of new CDRs to the catalogue. Returns how many are still missing.
    pub fn update_catalog(&self) -> Result<u64, ArchiveError> {
        let index = self.shared.open_index()?;
        self.add_batch(&index, index.next(Stream::Cdrs)?)
    }

    /// The index, once its search terms and rollups have every CDR that was applied before the call.
    pub(super) fn current_catalog(&self) -> Result<Index, ArchiveError> {
        let index = self.shared.current_index()?;
        self.catch_up(index.open(), Part::SearchAndReports, index.next(Stream::Cdrs)?)?;
        Ok(index)
    }

    /// The index, once the call history has those CDRs too, except for its [gap](Archive::history_gap).
    pub(super) fn current_history(&self) -> Result<Index, ArchiveError> {
        let index = self.shared.current_index()?;
        let end = index.next(Stream::Cdrs)?;
        match self.catch_up(index.open(), Part::SearchAndReports, end) {
            Ok(()) | Err(ArchiveError::Rebuilding { .. }) => {}
            Err(error) => return Err(error),
        }
        self.skip_history(index.open(), end, QUERY_LAG_MAX)?;
        self.catch_up(index.open(), Part::History, end)?;
        Ok(index)
    }

    fn catch_up(&self, index: &SledIndex, part: Part, end: u64) -> Result<(), ArchiveError> {
        let done = self.position(index, part)?;
        if end.saturating_sub(done) > QUERY_LAG_MAX {
            return Err(ArchiveError::Rebuilding { percent: u8::try_from(done * 100 / end).unwrap_or(99) });
        }
        while self.position(index, part)? < end {
            self.add_to_part(index, part, end)?;
        }
        Ok(())
    }

    /// Adds one batch to each part. Returns how many CDRs below `end`, or other records, are still missing.
    pub(super) fn add_batch(&self, index: &SledIndex, end: u64) -> Result<u64, ArchiveError> {
        let missing = self.add_to_part(index, Part::SearchAndReports, end)?;
        self.skip_history(index, end, QUERY_LAG_MAX)?;
        let is_level =
            self.position(index, Part::History)? == self.position(index, Part::SearchAndReports)?;
        let history = if is_level { missing } else { self.add_to_part(index, Part::History, end)? };
        let history = history + self.narrow_history_gap(index)?;
        let others = self.add_records(index, Stream::Ledger)?.max(self.add_records(index, Stream::Queues)?);
        Ok(missing.max(history).max(others))
    }

    /// The index, once it has the rows of each record of the ledger or the queue log that was applied before the call.
    pub(super) fn current_catalog_of(&self, stream: Stream) -> Result<Index, ArchiveError> {
        let index = self.shared.current_index()?;
        let (done, end) =
            (|| self.next_to_add(index.open(), stream, position_key(stream)), index.next(stream)?);
        if end.saturating_sub(done()?) > QUERY_LAG_MAX {
            return Err(ArchiveError::Rebuilding {
                percent: u8::try_from(done()? * 100 / end).unwrap_or(99),
            });
        }
        while done()? < end {
            self.add_records(index.open(), stream)?;
        }
        Ok(index)
    }

    /// Adds one batch of the ledger or the queue log. Returns how many records are still missing.
    fn add_records(&self, index: &SledIndex, stream: Stream) -> Result<u64, ArchiveError> {
        let _only_writer = self.shared.catalog_writer.lock().unwrap_or_else(PoisonError::into_inner);
        let (first, end) = (self.next_to_add(index, stream, position_key(stream))?, index.next(stream)?);
        if first >= end {
            return Ok(0);
        }
        let stored = (first..end).zip(self.shared.stored_from(stream, first, BATCH_BYTES)?);
        let records: Vec<ArchiveRecord> = stored.map(|(_, one)| one.decode()).collect::<Result<_, _>>()?;
        let next = first + records.len() as u64;
        if next == first {
            return Err(ArchiveError::Storage(format!("{stream:?} record {first} cannot be read")));
        }
        let mut rows = with_stored_sums(index, rows_of(records))?;
        rows.push(number_row(position_key(stream), next));
        index.insert_all(rows)?;
        Ok(end - next)
    }

    fn add_to_part(&self, index: &SledIndex, part: Part, end: u64) -> Result<u64, ArchiveError> {
        let _only_writer = self.shared.catalog_writer.lock().unwrap_or_else(PoisonError::into_inner);
        let first = self.position(index, part)?;
        if first >= end {
            return Ok(0);
        }
        let mut cdrs = Vec::new();
        let next = self.read_batch(first..end, &mut cdrs)?;
        let mut rows = match part {
            Part::SearchAndReports => with_stored_sums(index, search_and_report_rows(&cdrs))?,
            Part::History => self.rows_of_history(index, &cdrs)?,
        };
        // A history that is at the same CDR saves reading and decoding these again.
        if matches!(part, Part::SearchAndReports) && self.position(index, Part::History)? == first {
            rows.extend(super::history::history_rows(&cdrs));
            rows.push(number_row(Part::History.position_key(), next));
        }
        rows.push(number_row(part.position_key(), next));
        index.insert_all(rows)?;
        Ok(end - next)
    }

    /// Appends the first CDRs of a range to `cdrs`. Returns the sequence number that follows them.
    fn read_batch(&self, range: Range<u64>, cdrs: &mut Vec<(u64, Cdr)>) -> Result<u64, ArchiveError> {
        let (first, mut next) = (range.start, range.start);
        let stored = self.shared.stored_from(Stream::Cdrs, first, BATCH_BYTES)?;
        for (seq, stored) in range.zip(stored).take(BATCH_CDRS) {
            if let ArchivePayload::Cdr(cdr) = stored.decode()?.payload {
                cdrs.push((seq, *cdr));
            }
            next = seq + 1;
        }
        if next == first {
            return Err(ArchiveError::Storage(format!("CDR {first} cannot be read")));
        }
        Ok(next)
    }

    /// The history also finds calls by the search terms of their numbers, so it adds those that are missing.
    fn rows_of_history(&self, index: &SledIndex, cdrs: &[(u64, Cdr)]) -> Result<Rows, ArchiveError> {
        let searched = self.position(index, Part::SearchAndReports)?;
        let mut rows = super::history::history_rows(cdrs);
        for (seq, cdr) in cdrs.iter().filter(|(seq, _)| *seq >= searched) {
            rows.extend([&cdr.from, &cdr.to].map(|party| term_row(Term::Number(&party.number), *seq, cdr)));
        }
        Ok(rows)
    }

    /// The retained CDRs that the history has skipped, and not added since.
    pub(super) fn history_gap(&self, index: &SledIndex) -> Result<Range<u64>, ArchiveError> {
        let start = index.get_u64(GAP_START_KEY)?.unwrap_or(0).max(self.first_retained(Stream::Cdrs));
        Ok(start..index.get_u64(GAP_END_KEY)?.unwrap_or(0))
    }

    /// Moves the history's position to `end` if it lags by more than `lag_max`, which opens or widens its gap.
    pub(super) fn skip_history(&self, index: &SledIndex, end: u64, lag_max: u64) -> Result<(), ArchiveError> {
        if end.saturating_sub(self.position(index, Part::History)?) <= lag_max {
            return Ok(());
        }
        let _only_writer = self.shared.catalog_writer.lock().unwrap_or_else(PoisonError::into_inner);
        let (first, gap) = (self.position(index, Part::History)?, self.history_gap(index)?);
        let (start, end) = (if gap.is_empty() { first } else { gap.start }, end.max(first));
        let bounds = [(GAP_START_KEY, start), (GAP_END_KEY, end), (Part::History.position_key(), end)];
        index.insert_all(bounds.into_iter().map(|(key, seq)| number_row(key, seq)).collect())
    }

    /// Adds the newest CDRs of the history's gap. Returns how many are left.
    fn narrow_history_gap(&self, index: &SledIndex) -> Result<u64, ArchiveError> {
        let _only_writer = self.shared.catalog_writer.lock().unwrap_or_else(PoisonError::into_inner);
        let gap = self.history_gap(index)?;
        if gap.is_empty() {
            return Ok(0);
        }
        let first = gap.end.saturating_sub(BATCH_CDRS as u64).max(gap.start);
        let (mut cdrs, mut next) = (Vec::new(), first);
        while next < gap.end {
            next = self.read_batch(next..gap.end, &mut cdrs)?;
        }
        let mut rows = self.rows_of_history(index, &cdrs)?;
        rows.push(number_row(GAP_END_KEY, first));
        index.insert_all(rows)?;
        Ok(first - gap.start)
    }

    /// The next CDR to add.
    fn position(&self, index: &SledIndex, part: Part) -> Result<u64, ArchiveError> {
        self.next_to_add(index, Stream::Cdrs, part.position_key())
    }

    /// The position in the row with this key, within the open period's records that are on the disk.
    pub(super) fn next_to_add(
        &self,
        index: &SledIndex,
        stream: Stream,
        key: &[u8],
    ) -> Result<u64, ArchiveError> {
        let first = index.base(stream).first.max(self.shared.floor(stream).count);
        Ok(index.get_u64(key)?.unwrap_or(0).max(first))
    }
}

pub(super) fn read<T: Record>(bytes: &[u8]) -> Result<T, ArchiveError> {
    read_stored(bytes).map_err(|error| ArchiveError::Storage(error.to_string()))
}
