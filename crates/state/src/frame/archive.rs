//! The archive: append-only streams of CDRs, events, audit records, ledger entries, chat messages and the queue log.
//! The state keeps only each stream's record count and hash chain.

pub(crate) mod audit;
pub mod legacy;
pub(crate) mod publish;

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, encode};

use crate::config::{Common, Kind};
use crate::ids::*;
use crate::messaging::chat::ChatRecord;
use crate::privacy::Person;
use crate::queues::log::QueueRecord;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

subject_tables! {
    /// The archive's part of the replicated state.
    pub struct Archive {
        stored {
            /// The heads of the streams.
            8 heads: OrdMap<Stream, StreamHead> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
        }
        head {
            /// The log position of the first restore or forced quorum. The lost cluster may have used later positions, and
            /// later CDR sequence numbers, for other records.
            recovered_at: Option<u64>,
        }
    }
}

impl Archive {
    pub fn head(&self, stream: Stream) -> StreamHead {
        self.heads.get(&stream).copied().unwrap_or_default()
    }

    /// The number of records that a stream has ever had, which is the sequence number of its next one.
    pub fn count(&self, stream: Stream) -> u64 {
        self.head(stream).count
    }

    /// Marks a restore or a forced quorum, unless there has been one before.
    pub fn note_recovery(&mut self, position: u64) {
        self.recovered_at.get_or_insert(position);
    }
}

impl Subject for Archive {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

/// A stream of the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub enum Stream {
    /// Call detail records ([`crate::Cdr`]).
    #[n(1)]
    Cdrs,
    /// Named events ([`crate::Event`]).
    #[n(2)]
    Events,
    /// The audit log: configuration changes, forced hang-ups, node invitations ([`AuditRecord`]).
    #[n(3)]
    Audit,
    /// Changes to account balances ([`crate::LedgerEntry`]).
    #[n(4, since = 2)]
    Ledger,
    /// Chat messages and SMS ([`ChatRecord`]).
    #[n(5, since = 4)]
    Chat,
    /// The queue log ([`QueueRecord`]).
    #[n(6, since = 6)]
    Queues,
}

/// One record of an archive stream.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ArchiveRecord {
    #[n(1)]
    pub stream: Stream,
    /// The sequence number in the stream, from 0 without gaps.
    #[n(2)]
    pub seq: u64,
    /// The position of the log entry that produced the record.
    #[n(3)]
    pub position: u64,
    #[n(4)]
    pub payload: ArchivePayload,
}

/// A record with its encoding, which is both stored and hashed into the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Archived {
    pub record: ArchiveRecord,
    pub bytes: Vec<u8>,
}

impl From<ArchiveRecord> for Archived {
    fn from(record: ArchiveRecord) -> Self {
        let bytes = encode(&record);
        Archived { record, bytes }
    }
}

/// The content of an archive record.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ArchivePayload {
    /// In [`Stream::Cdrs`].
    #[n(1)]
    Cdr(#[n(1)] Box<crate::Cdr>),
    /// In [`Stream::Events`].
    #[n(2)]
    Event(#[n(1)] Box<crate::Event>),
    /// In [`Stream::Audit`].
    #[n(3)]
    Audit(#[n(1)] AuditRecord),
    /// In [`Stream::Ledger`].
    #[n(4, since = 2)]
    Entry(#[n(1)] Box<crate::LedgerEntry>),
    /// In [`Stream::Chat`].
    #[n(5, since = 4)]
    Chat(#[n(1)] Box<ChatRecord>),
    /// In [`Stream::Queues`].
    #[n(6, since = 6)]
    Queue(#[n(1)] Box<QueueRecord>),
    /// In any stream. A recovery has put it in the place of a record that no disk and no backup had.
    #[n(7, since = 7)]
    Lost,
}

/// The head of a stream, kept in the replicated state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct StreamHead {
    /// The number of records in the stream.
    #[n(1)]
    pub count: u64,
    /// `chain(n) = SHA-256(chain(n-1) || record n)`, zeros before the first.
    #[n(2)]
    pub chain: [u8; 32],
}

/// An entry of the audit log.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AuditRecord {
    #[n(1)]
    pub at: ClusterTime,
    #[n(2)]
    pub principal: crate::Principal,
    /// The action as text without secrets, such as `put extension acme/101`.
    #[n(3)]
    pub action: String,
    /// For a change of the configuration.
    #[n(4, since = 6)]
    pub change: Option<Box<crate::config::history::RecordedChange>>,
    /// The address of the API's client.
    #[n(5, since = 7)]
    pub client: Option<std::net::IpAddr>,
}

impl StreamHead {
    /// The head after appending a record, given as the exact bytes that are stored.
    pub fn after(self, record: &[u8]) -> StreamHead {
        let hash = Sha256::new().chain_update(self.chain).chain_update(record);
        StreamHead { count: self.count.saturating_add(1), chain: hash.finalize().into() }
    }
}
