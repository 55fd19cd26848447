//! The form in which a record is stored and replicated: its chain hash, then its encoding.
//!
//! No encoding starts with a byte below 4, which leaves room for two other forms. A *blanked* record has its original
//! hash and size, and zeros before its shorter encoding. A *floor* stands for all expired records in a backup or in a
//! peer's response: their chain hash, the byte 2, and their number.

use tandem_state::archive::{ArchivePayload, ArchiveRecord, Stream, StreamHead};

use super::ArchiveError;
use super::lost::UNKNOWN_CHAIN;
use crate::version::read_stored;

/// The streams, in the order of [`PerStream`] arrays.
pub const STREAMS: [Stream; 6] =
    [Stream::Cdrs, Stream::Events, Stream::Audit, Stream::Ledger, Stream::Chat, Stream::Queues];

/// One value for each stream.
pub(crate) type PerStream<T> = [T; STREAMS.len()];

/// A stream's index in a [`PerStream`] array.
pub fn ordinal(stream: Stream) -> usize {
    match stream {
        Stream::Cdrs => 0,
        Stream::Events => 1,
        Stream::Audit => 2,
        Stream::Ledger => 3,
        Stream::Chat => 4,
        Stream::Queues => 5,
    }
}

/// A stream's directory.
pub fn directory(stream: Stream) -> &'static str {
    match stream {
        Stream::Cdrs => "cdrs",
        Stream::Events => "events",
        Stream::Audit => "audit",
        Stream::Ledger => "ledger",
        Stream::Chat => "chat",
        Stream::Queues => "queues",
    }
}

/// A stream's records, in messages.
pub fn noun(stream: Stream) -> &'static str {
    match stream {
        Stream::Cdrs => "CDRs",
        Stream::Events => "events",
        Stream::Audit => "audit records",
        Stream::Ledger => "ledger entries",
        Stream::Chat => "chat records",
        Stream::Queues => "records of the queue log",
    }
}

const FLOOR: u8 = 2;

/// The segment payload of one record: the 32-byte chain hash that includes the record, then the record.
#[derive(Debug, Clone)]
pub struct StoredRecord(pub Vec<u8>);

impl StoredRecord {
    pub fn new(chain: [u8; 32], record: &[u8]) -> StoredRecord {
        let mut bytes = Vec::with_capacity(32 + record.len());
        bytes.extend_from_slice(&chain);
        bytes.extend_from_slice(record);
        StoredRecord(bytes)
    }

    pub fn chain(&self) -> Option<[u8; 32]> {
        self.0.first_chunk::<32>().copied()
    }

    pub fn record(&self) -> &[u8] {
        let padding = self.body().iter().take_while(|byte| **byte == 0).count();
        self.body().get(padding..).unwrap_or_default()
    }

    fn body(&self) -> &[u8] {
        self.0.get(32..).unwrap_or_default()
    }

    pub(super) fn is_blanked(&self) -> bool {
        self.body().first() == Some(&0)
    }

    /// This record with another encoding. `None` unless that is shorter.
    pub(super) fn blanked(&self, record: &[u8]) -> Option<StoredRecord> {
        let padding = self.body().len().checked_sub(record.len()).filter(|padding| *padding > 0)?;
        Some(StoredRecord::new(self.chain()?, &[vec![0; padding].as_slice(), record].concat()))
    }

    pub(super) fn of_floor(floor: StreamHead) -> StoredRecord {
        StoredRecord::new(floor.chain, &[[FLOOR].as_slice(), &floor.count.to_be_bytes()].concat())
    }

    pub fn as_floor(&self) -> Option<StreamHead> {
        let count = self.body().strip_prefix(&[FLOOR])?.try_into().ok()?;
        Some(StreamHead { count: u64::from_be_bytes(count), chain: self.chain()? })
    }

    /// The stream's head after this record, or `None` if it does not continue `head`. Blanked records and floors pass
    /// here, and `verify` compares them with the state.
    pub fn follow(&self, head: StreamHead) -> Option<StreamHead> {
        if let Some(floor) = self.as_floor() {
            return (floor.count > head.count).then_some(floor);
        }
        let next = StreamHead { count: head.count + 1, chain: self.chain()? };
        let is_unchained = || head.chain == UNKNOWN_CHAIN || self.is_lost();
        (self.is_blanked() || head.after(self.record()) == next || is_unchained()).then_some(next)
    }

    /// Whether this is the [placeholder](super::lost) of a lost record.
    pub fn is_lost(&self) -> bool {
        self.decode().is_ok_and(|record| record.payload == ArchivePayload::Lost)
    }

    pub fn decode(&self) -> Result<ArchiveRecord, ArchiveError> {
        read_stored(self.record()).map_err(|e| ArchiveError::Storage(e.to_string()))
    }
}
