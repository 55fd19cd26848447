//! The form in which a record is stored and replicated: its chain hash, then its encoding.

use tandem_state::archive::{ArchiveRecord, Stream};

use super::ArchiveError;
use crate::version::read_stored;

/// The streams, in the order of [`PerStream`] arrays.
pub(crate) const STREAMS: [Stream; 5] =
    [Stream::Cdrs, Stream::Events, Stream::Audit, Stream::Ledger, Stream::Chat];

/// One value for each stream.
pub(crate) type PerStream<T> = [T; STREAMS.len()];

/// A stream's index in a [`PerStream`] array.
pub(crate) fn ordinal(stream: Stream) -> usize {
    match stream {
        Stream::Cdrs => 0,
        Stream::Events => 1,
        Stream::Audit => 2,
        Stream::Ledger => 3,
        Stream::Chat => 4,
    }
}

/// A stream's directory.
pub(crate) fn directory(stream: Stream) -> &'static str {
    match stream {
        Stream::Cdrs => "cdrs",
        Stream::Events => "events",
        Stream::Audit => "audit",
        Stream::Ledger => "ledger",
        Stream::Chat => "chat",
    }
}

/// The segment payload of one record: the 32-byte chain hash that includes the record, then the record.
#[derive(Debug, Clone)]
pub(crate) struct StoredRecord(pub(crate) Vec<u8>);

impl StoredRecord {
    pub(crate) fn new(chain: [u8; 32], record: &[u8]) -> StoredRecord {
        let mut bytes = Vec::with_capacity(32 + record.len());
        bytes.extend_from_slice(&chain);
        bytes.extend_from_slice(record);
        StoredRecord(bytes)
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
