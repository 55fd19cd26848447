//! Verifies this node's archive by reading every record and checking the hash chain. Each process verifies a record
//! only once.

use std::sync::{Mutex, TryLockError};

use tandem_state::archive::{Stream, StreamHead};

use super::record::{PerStream, STREAMS, StoredRecord, ordinal};
use super::store::ArchiveShared;
use super::{ArchiveError, record};
use crate::storage::segment::Cursor;

/// How far each stream has been verified.
#[derive(Debug, Default)]
pub(crate) struct VerifiedHeads(Mutex<PerStream<Option<(Cursor, StreamHead)>>>);

/// The answer while a verification is in progress.
pub(crate) const STILL_VERIFYING: &str = "is still reading its archive: ask again in a moment";

impl ArchiveShared {
    /// Verifies the records added since the last call, and returns the verified stream heads. Concurrent callers get an
    /// error and must retry, so that they do not block threads.
    pub(crate) fn verify(&self) -> Result<PerStream<StreamHead>, String> {
        let mut verified = match self.verified.0.try_lock() {
            Ok(verified) => verified,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return Err(STILL_VERIFYING.to_owned()),
        };
        self.wait_indexed();
        let mut heads = PerStream::<StreamHead>::default();
        for (stream, head) in STREAMS.into_iter().zip(&mut heads) {
            let Some(slot) = verified.get_mut(ordinal(stream)) else { continue };
            let (mut cursor, mut reached) = slot.unwrap_or((Cursor::at(0), StreamHead::default()));
            self.verify_stream(stream, &mut cursor, &mut reached).map_err(|e| e.to_string())?;
            *slot = Some((cursor, reached));
            *head = reached;
        }
        Ok(heads)
    }

    fn verify_stream(
        &self,
        stream: Stream,
        cursor: &mut Cursor,
        head: &mut StreamHead,
    ) -> Result<(), ArchiveError> {
        loop {
            let scanned = self.reader(stream)?.scan(cursor)?;
            if scanned.is_empty() {
                return Ok(());
            }
            for scanned in scanned {
                let stored = StoredRecord(scanned.payload);
                *head = head.after(stored.record());
                if stored.chain() != Some(head.chain) {
                    let name = record::directory(stream);
                    let why = format!("the hash chain of {name} breaks at record {}", scanned.number);
                    return Err(ArchiveError::Storage(why));
                }
            }
        }
    }
}
