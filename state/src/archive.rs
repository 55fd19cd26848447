//! Facts that only grow leave the hot state for append-only streams; the state keeps each stream's count and hash chain.

pub(crate) mod audit;
pub(crate) mod publish;

use sha2::{Digest, Sha256};
use tandem_encoding::{Record, encode};

use crate::ids::*;

/// A stream of the archive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub enum Stream {
    /// Call detail records ([`crate::Cdr`]).
    #[n(1)]
    Cdrs,
    /// Named events ([`crate::Event`]).
    #[n(2)]
    Events,
    /// Who changed the configuration, ended calls, invited nodes ([`AuditRecord`]).
    #[n(3)]
    Audit,
    /// What changed the balances of accounts ([`crate::LedgerEntry`]).
    #[n(4, since = 2)]
    Ledger,
}

/// One record on its way to the archive.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ArchiveRecord {
    /// Which stream.
    #[n(1)]
    pub stream: Stream,
    /// Its place in the stream, from 0 without gaps.
    #[n(2)]
    pub seq: u64,
    /// The log position that made it.
    #[n(3)]
    pub position: u64,
    /// What it says.
    #[n(4)]
    pub fact: Fact,
}

/// A record with the bytes that are stored of it, which the chain goes over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Archived {
    /// What it says.
    pub record: ArchiveRecord,
    /// How that is written.
    pub bytes: Vec<u8>,
}

impl From<ArchiveRecord> for Archived {
    fn from(record: ArchiveRecord) -> Self {
        let bytes = encode(&record);
        Archived { record, bytes }
    }
}

/// What a record says.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Fact {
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
}

/// A stream's head in the hot state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct StreamHead {
    /// Records so far.
    #[n(1)]
    pub count: u64,
    /// `chain(n) = SHA-256(chain(n-1) || record n)`, zeros before the first.
    #[n(2)]
    pub chain: [u8; 32],
}

/// Who did what.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AuditRecord {
    /// When.
    #[n(1)]
    pub at: ClusterTime,
    /// Who.
    #[n(2)]
    pub principal: crate::Principal,
    /// What, in words without secrets, such as `put extension acme/101`.
    #[n(3)]
    pub action: String,
}

impl StreamHead {
    /// The head after one more record, by the very bytes that are stored of it.
    pub fn after(self, record: &[u8]) -> StreamHead {
        let hash = Sha256::new().chain_update(self.chain).chain_update(record);
        StreamHead { count: self.count.saturating_add(1), chain: hash.finalize().into() }
    }
}
