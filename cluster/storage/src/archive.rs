//! The archive: CDRs, events, audit records, ledger entries and chat messages, append-only on every node.
//!
//! `apply` passes records to [`store::ArchiveStore`]. They collect in a [`queue`], and the [`writer`] thread writes
//! them to one segment store per stream and then to the [`index`]. Reads use the index and verify each record's
//! checksum ([`read`]), and a damaged segment is replaced with the records of a peer ([`repair`]).
//! The index is cut into [`periods`]. A lost, corrupt or bloated one is rebuilt from the segments while the node runs
//! ([`rebuild`]). Meanwhile, reads that need it fail with [`ArchiveError::Rebuilding`]. Searches and reports use the
//! [`catalog`]. Reads omit expired and erased data ([`edits`]), until a [`cleanup`] removes it from the disk. The
//! segments of closed periods can be [`moving`] to an object store.

mod catalog;
mod cdr_scan;
mod changes;
mod chat;
pub mod cleanup;
mod edits;
mod endpoints;
#[cfg(any(test, feature = "fixtures"))]
pub mod fixture;
pub mod gaps;
mod history;
pub mod index;
mod index_slot;
mod ledger_source;
pub mod lost;
mod moving;
pub mod names;
mod periods;
mod quality;
mod queue;
mod queue_log;
mod read;
mod rebuild;
pub mod reconciler;
pub mod record;
mod repair;
mod runs;
mod sales;
mod scrub;
mod search;
pub(crate) mod sled_index;
pub mod store;
mod traffic;
mod verify;
mod writer;

use std::sync::Arc;

use tandem_state::archive::{ArchivePayload, ArchiveRecord, AuditRecord, Stream};
use tandem_state::{CallId, Cdr, ClusterTime, Event, EventId, LedgerEntry, TenantId};

pub use crate::segment::Objects;
use crate::segment::SegmentError;
pub use catalog::plain_number;
pub use changes::{ChangeQuery, ConfigAction};
pub use cleanup::expiry::EXPIRY_RECORDS_MAX;
pub use history::{Candidates, HistoryQuery, HistoryReader};
pub use lost::LostRecords;
pub use moving::FileMove;
pub use queue_log::QueueCallKey;
pub use read::SegmentId;
pub use sales::Sale;
pub use scrub::StreamScrub;
pub use search::{CdrFilter, party_has_text};
pub use tandem_reports::endpoints::EndpointFilter;
pub use tandem_reports::history::{
    CallOutcome, Callback, History, Interaction, decisions, is_accepted_outbound, is_answered_locally,
    is_consultation,
};
pub use tandem_reports::quality::{QualityDimension, QualityGroup, QualityReport, QualityTotals};
pub use tandem_reports::queues::{QueueQuery, QueueReportRow, QueuesBy};
pub use tandem_reports::traffic::{Dimension, Group, Totals, Traffic};
pub use verify::STILL_VERIFYING;

/// A read handle. Its methods block briefly on file reads. They see every record that was applied before the call.
#[derive(Clone)]
pub struct Archive {
    pub shared: Arc<store::ArchiveShared>,
}

/// A CDR query. Results are sorted by start time, newest first.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CdrQuery {
    /// The tenant, or `None` for all.
    pub tenant: Option<TenantId>,
    /// Started at this time or later.
    pub since: Option<ClusterTime>,
    /// Started before this time.
    pub until: Option<ClusterTime>,
    /// Where the previous page ended.
    pub cursor: Option<String>,
    /// The page size.
    pub limit: usize,
}

/// A page of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// The items on this page.
    pub items: Vec<T>,
    /// The cursor of the next page, if there may be one.
    pub next_cursor: Option<String>,
}

/// The result of reading events.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventsRead {
    /// The events after the requested id, in order.
    Events {
        /// The events of the requested tenant.
        events: Vec<Event>,
        /// The last event scanned, of any tenant. Resume after it. `None` if there was none.
        last: Option<EventId>,
        /// A limit was reached, and more events follow.
        more: bool,
    },
    /// The requested id is older than the oldest retained event.
    Reset {
        /// The oldest retained event.
        oldest: EventId,
    },
}

/// Why the archive can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ArchiveError {
    /// The cursor is malformed.
    #[error("the cursor is not valid")]
    BadCursor,
    /// The index is being rebuilt, or the records are being fetched. No records are lost; retry later.
    #[error(
        "this node is fetching or indexing its records ({percent}% done); nothing is lost, and calls work: \
         try again later, or use another node"
    )]
    Rebuilding {
        /// The progress of the rebuild.
        percent: u8,
    },
    /// A segment is damaged, and no peer has supplied its records yet.
    #[error(
        "{path} is damaged, and no reachable node has supplied its records (deploy/runbooks/disk-rot.md)"
    )]
    Damaged {
        /// The stream.
        stream: Stream,
        /// The segment's first record.
        first: u64,
        /// The segment's file.
        path: String,
    },
    /// The records have moved to an object store, which does not supply them now.
    #[error("{0}")]
    Unavailable(String),
    /// A file can't be read.
    #[error("the archive cannot be read: {0}")]
    Storage(String),
}

impl From<SegmentError> for ArchiveError {
    fn from(error: SegmentError) -> ArchiveError {
        match error {
            SegmentError::Unavailable { .. } => ArchiveError::Unavailable(error.to_string()),
            _ => ArchiveError::Storage(error.to_string()),
        }
    }
}

/// The limit on events that one call scans, including those of other tenants, before it returns `more`.
const EVENTS_SCANNED_MAX: usize = 5_000;

impl Archive {
    /// CDRs, newest start first.
    pub fn cdrs(&self, query: &CdrQuery) -> Result<Page<Cdr>, ArchiveError> {
        let cursor = query.cursor.as_deref().map(parse_cursor).transpose()?;
        let index = self.shared.current_index()?;
        let range =
            index::CdrRange { tenant: query.tenant, since: query.since, until: query.until, before: cursor };
        let mut found = index.cdrs(&range, query.limit.saturating_add(1))?;
        let more = found.len() > query.limit;
        found.truncate(query.limit);
        let next_cursor = found.last().filter(|_| more).map(|(start, seq)| format!("{}.{seq}", start.0));
        let mut items = Vec::with_capacity(found.len());
        for (_, seq) in found {
            items.push(self.cdr(seq)?);
        }
        Ok(Page { items, next_cursor })
    }

    /// The period in which all CDRs started. `None` if there are none.
    pub fn cdr_span(&self) -> Result<Option<std::ops::Range<ClusterTime>>, ArchiveError> {
        self.shared.current_index()?.cdr_span()
    }

    /// The CDRs of a call, in the order of their attempts.
    pub fn cdrs_of_call(&self, call: CallId) -> Result<Vec<Cdr>, ArchiveError> {
        self.shared.current_index()?.cdrs_of_call(call)?.into_iter().map(|seq| self.cdr(seq)).collect()
    }

    /// CDRs in creation order, from sequence number `first`, which must not have expired. A lost one is `None`.
    pub fn cdrs_from(&self, first: u64, limit: usize) -> Result<Vec<Option<Cdr>>, ArchiveError> {
        let next = self.shared.current_index()?.next(Stream::Cdrs)?;
        if first < self.first_retained(Stream::Cdrs) {
            return Err(ArchiveError::Storage(format!("CDR {first} has expired")));
        }
        (first..next).take(limit).map(|seq| self.cdr_unless_lost(seq)).collect()
    }

    /// At most `limit` events after `after`, or from the oldest if that is `None`. A `tenant` of `None` selects all.
    pub fn events(
        &self,
        after: Option<EventId>,
        tenant: Option<TenantId>,
        limit: usize,
    ) -> Result<EventsRead, ArchiveError> {
        let index = self.shared.current_index()?;
        let floor = self.shared.privacy.load().edits(Stream::Events).floor;
        let expired = (floor.head.count > 0).then_some(floor.last_event);
        if after.is_some() && after < expired {
            let next = EventId { index: floor.last_event.index.saturating_add(1), ..floor.last_event };
            let oldest = index.events_after(expired, 1)?.pop().map_or(next, |(id, _)| id);
            return Ok(EventsRead::Reset { oldest });
        }
        let found = index.events_after(after.max(expired), EVENTS_SCANNED_MAX + 1)?;
        let mut events = Vec::new();
        let mut last = None;
        for (scanned, (id, seq)) in found.into_iter().enumerate() {
            if scanned >= EVENTS_SCANNED_MAX || events.len() >= limit {
                return Ok(EventsRead::Events { events, last, more: true });
            }
            last = Some(id);
            if let ArchivePayload::Event(event) = self.record(Stream::Events, seq)?.payload
                && (tenant.is_none() || event.tenant == tenant)
            {
                events.push(*event);
            }
        }
        Ok(EventsRead::Events { events, last, more: false })
    }

    /// Audit records, newest first.
    pub fn audit(&self, cursor: Option<&str>, limit: usize) -> Result<Page<AuditRecord>, ArchiveError> {
        let before =
            cursor.map(|text| text.parse::<u64>().map_err(|_| ArchiveError::BadCursor)).transpose()?;
        let next = self.shared.current_index()?.next(Stream::Audit)?;
        let oldest = self.first_retained(Stream::Audit);
        let end = before.unwrap_or(next).min(next);
        let count = end.saturating_sub(oldest).min(limit as u64);
        let mut items = Vec::new();
        for seq in (end - count..end).rev() {
            if let ArchivePayload::Audit(audit) = self.record(Stream::Audit, seq)?.payload {
                items.push(audit);
            }
        }
        let from = end - count;
        Ok(Page { items, next_cursor: (from > oldest).then(|| from.to_string()) })
    }

    /// Whether another history has this record where this archive has none, or another one. An expired or lost one
    /// does not count.
    pub fn lacks(&self, other: &ArchiveRecord) -> Result<bool, ArchiveError> {
        let own = self.shared.stored_from(other.stream, other.seq, 1)?.into_iter().next();
        let Some(own) = own else { return Ok(true) };
        // An erasure can have changed the rest of either record.
        let origin = |record: &ArchiveRecord| (record.position, record.retained_since());
        Ok(own.as_floor().is_none() && !own.is_lost() && origin(&own.decode()?) != origin(other))
    }

    /// The ledger of an account, newest first.
    pub fn ledger(
        &self,
        tenant: TenantId,
        cursor: Option<&str>,
        limit: usize,
    ) -> Result<Page<LedgerEntry>, ArchiveError> {
        let before =
            cursor.map(|text| text.parse::<u64>().map_err(|_| ArchiveError::BadCursor)).transpose()?;
        let before = before.unwrap_or(u64::MAX);
        let mut found = self.shared.current_index()?.ledger(tenant, before, limit.saturating_add(1))?;
        let more = found.len() > limit;
        found.truncate(limit);
        let mut items = Vec::with_capacity(found.len());
        for seq in found {
            match self.record(Stream::Ledger, seq)?.payload {
                ArchivePayload::Entry(entry) => items.push(*entry),
                _ => return Err(ArchiveError::Storage(format!("record {seq} is not a ledger entry"))),
            }
        }
        let next_cursor = items.last().filter(|_| more).map(|last| last.number.to_string());
        Ok(Page { items, next_cursor })
    }

    fn cdr(&self, seq: u64) -> Result<Cdr, ArchiveError> {
        self.cdr_unless_lost(seq)?.ok_or_else(|| ArchiveError::Storage(format!("CDR {seq} is lost")))
    }

    fn cdr_unless_lost(&self, seq: u64) -> Result<Option<Cdr>, ArchiveError> {
        match self.record(Stream::Cdrs, seq)?.payload {
            ArchivePayload::Cdr(cdr) => Ok(Some(*cdr)),
            ArchivePayload::Lost => Ok(None),
            _ => Err(ArchiveError::Storage(format!("record {seq} is not a CDR"))),
        }
    }

    fn record(&self, stream: Stream, seq: u64) -> Result<ArchiveRecord, ArchiveError> {
        self.visible(&self.shared.stored(stream, seq)?)
    }
}

impl std::fmt::Debug for Archive {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Archive").finish_non_exhaustive()
    }
}

fn parse_cursor(text: &str) -> Result<(ClusterTime, u64), ArchiveError> {
    let (start, seq) = text.split_once('.').ok_or(ArchiveError::BadCursor)?;
    let start = start.parse().map_err(|_| ArchiveError::BadCursor)?;
    Ok((ClusterTime(start), seq.parse().map_err(|_| ArchiveError::BadCursor)?))
}
