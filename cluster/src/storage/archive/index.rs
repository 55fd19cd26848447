//! The interface of the archive's index. An index holds only derived data, and can be rebuilt from the segments.

use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream};
use tandem_state::messaging::chat::{ChatRecord, MessageId};
use tandem_state::{CallId, ClusterTime, EventId, TenantId};

use super::ArchiveError;
use crate::storage::segment::Location;

/// A record that is on disk, to be indexed.
#[derive(Debug)]
pub(crate) struct IndexEntry {
    pub(crate) stream: Stream,
    pub(crate) seq: u64,
    pub(crate) location: Location,
    pub(crate) key: IndexKey,
}

/// The keys by which a record is indexed, besides its sequence number.
#[derive(Debug, Clone, Copy)]
pub(crate) enum IndexKey {
    Cdr {
        tenant: TenantId,
        start: ClusterTime,
        call: CallId,
        attempt: u32,
    },
    Event(EventId),
    /// An event with a phone's quality report.
    PhoneReport(EventId, TenantId, tandem_state::phones::DialogKey),
    Audit,
    /// A ledger entry, with its number within the account.
    Entry {
        tenant: TenantId,
        number: u64,
    },
    ChatMessage {
        id: MessageId,
        /// The tenant, if the message is an SMS.
        sms_of: Option<TenantId>,
    },
    ChatUpdate(MessageId),
}

impl From<&ArchiveRecord> for IndexKey {
    fn from(record: &ArchiveRecord) -> IndexKey {
        match &record.payload {
            ArchivePayload::Cdr(cdr) => {
                IndexKey::Cdr { tenant: cdr.tenant, start: cdr.start, call: cdr.call, attempt: cdr.attempt }
            }
            ArchivePayload::Event(event) => match (&event.kind, event.tenant) {
                (tandem_state::EventKind::QualityReported(report), Some(tenant)) => {
                    IndexKey::PhoneReport(event.id, tenant, report.dialog())
                }
                _ => IndexKey::Event(event.id),
            },
            ArchivePayload::Audit(_) => IndexKey::Audit,
            ArchivePayload::Entry(entry) => IndexKey::Entry { tenant: entry.tenant, number: entry.number },
            ArchivePayload::Chat(chat) => match &**chat {
                ChatRecord::Message(message) => IndexKey::ChatMessage {
                    id: message.id,
                    sms_of: message.sms.as_ref().map(|_| message.tenant),
                },
                ChatRecord::Update(update) => IndexKey::ChatUpdate(update.id),
            },
        }
    }
}

/// A range of CDRs, newest first.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct CdrRange {
    pub(crate) tenant: Option<TenantId>,
    pub(crate) since: Option<ClusterTime>,
    pub(crate) until: Option<ClusterTime>,
    /// Only CDRs whose start time and sequence number sort below these.
    pub(crate) before: Option<(ClusterTime, u64)>,
}

impl CdrRange {
    pub(crate) fn contains(&self, start: ClusterTime) -> bool {
        self.since.is_none_or(|since| start >= since) && self.until.is_none_or(|until| start < until)
    }
}

/// An index over the archive's segments.
pub(crate) trait Index: Send + Sync {
    /// Adds records in order. For a record that is already indexed, only the location changes, and all later records of
    /// its stream must follow in the same call.
    fn put(&self, records: &[IndexEntry]) -> Result<(), ArchiveError>;
    /// The oldest and the next sequence number of a stream in the index.
    fn range(&self, stream: Stream) -> Result<(u64, u64), ArchiveError>;
    /// The location of a record in the segments.
    fn location(&self, stream: Stream, seq: u64) -> Result<Option<Location>, ArchiveError>;
    /// Start times and sequence numbers of CDRs, newest start first.
    fn cdrs(&self, range: &CdrRange, limit: usize) -> Result<Vec<(ClusterTime, u64)>, ArchiveError>;
    /// Sequence numbers of a call's CDRs, by attempt.
    fn cdrs_of_call(&self, call: CallId) -> Result<Vec<u64>, ArchiveError>;
    /// Sequence numbers of an account's ledger entries below entry number `before`, newest first.
    fn ledger(&self, tenant: TenantId, before: u64, limit: usize) -> Result<Vec<u64>, ArchiveError>;
    /// The sequence number of a chat message.
    fn chat_message(&self, id: MessageId) -> Result<Option<u64>, ArchiveError>;
    /// The sequence number of a chat message's latest update.
    fn chat_update(&self, id: MessageId) -> Result<Option<u64>, ArchiveError>;
    /// Sequence numbers of a tenant's SMS below `before`, newest first.
    fn sms(&self, tenant: TenantId, before: u64, limit: usize) -> Result<Vec<u64>, ArchiveError>;
    /// The events after an id, oldest first.
    fn events_after(&self, after: Option<EventId>, limit: usize)
    -> Result<Vec<(EventId, u64)>, ArchiveError>;
}
