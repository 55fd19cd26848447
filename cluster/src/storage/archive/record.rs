//! A record as it is stored and fetched: the chain up to it, then its bytes.

use tandem_state::archive::{ArchiveRecord, Stream};

use super::ArchiveError;
use crate::version::read_stored;

/// The streams, in the order in which tables hold them.
pub(crate) const STREAMS: [Stream; 4] = [Stream::Cdrs, Stream::Events, Stream::Audit, Stream::Ledger];

/// Something for each of them.
pub(crate) type Each<T> = [T; STREAMS.len()];

/// A stream's place in tables.
pub(crate) fn ordinal(stream: Stream) -> usize {
    match stream {
        Stream::Cdrs => 0,
        Stream::Events => 1,
        Stream::Audit => 2,
        Stream::Ledger => 3,
    }
}

/// A stream's directory.
pub(crate) fn directory(stream: Stream) -> &'static str {
    match stream {
        Stream::Cdrs => "cdrs",
        Stream::Events => "events",
        Stream::Audit => "audit",
        Stream::Ledger => "ledger",
    }
}

/// What a segment holds for one record: 32 bytes of chain including it, then the record.
#[derive(Debug, Clone)]
pub(crate) struct Stored(pub(crate) Vec<u8>);

impl Stored {
    pub(crate) fn new(chain: [u8; 32], record: &[u8]) -> Stored {
        let mut bytes = Vec::with_capacity(32 + record.len());
        bytes.extend_from_slice(&chain);
        bytes.extend_from_slice(record);
        Stored(bytes)
    }

    pub(crate) fn chain(&self) -> Option<[u8; 32]> {
        self.0.first_chunk::<32>().copied()
    }

    pub(crate) fn record(&self) -> &[u8] {
        self.0.get(32..).unwrap_or_default()
    }

    pub(crate) fn decode(&self) -> Result<ArchiveRecord, ArchiveError> {
        read_stored(self.record()).map_err(|e| ArchiveError::Storage(e.to_string()))
    }
}
