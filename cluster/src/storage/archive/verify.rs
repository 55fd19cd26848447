//! Verifies this node's archive by reading every record and checking the hash chain. Each process verifies a record
//! only once.

use std::sync::{Mutex, TryLockError};

use tandem_state::archive::{Stream, StreamHead};

use super::record::{Each, STREAMS, Stored, ordinal};
use super::store::ArchiveShared;
use super::{ArchiveError, record};
use crate::storage::segment::Cursor;

/// How far each stream has been verified.
#[derive(Debug, Default)]
pub(crate) struct Checked(Mutex<Each<Option<(Cursor, StreamHead)>>>);

/// The answer while a verification is in progress.
pub(crate) const READING: &str = "is still reading its archive: ask again in a moment";

impl ArchiveShared {
    /// Verifies the records added since the last call, and returns the verified stream heads. Concurrent callers get an
    /// error and must retry, so that they do not block threads.
    pub(crate) fn check_whole(&self) -> Result<Each<StreamHead>, String> {
        let mut checked = match self.checked.0.try_lock() {
            Ok(checked) => checked,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return Err(READING.to_owned()),
        };
        self.wait_indexed();
        let mut heads = Each::<StreamHead>::default();
        for (stream, head) in STREAMS.into_iter().zip(&mut heads) {
            let Some(slot) = checked.get_mut(ordinal(stream)) else { continue };
            let (mut cursor, mut reached) = slot.unwrap_or((Cursor::at(0), StreamHead::default()));
            self.check_stream(stream, &mut cursor, &mut reached).map_err(|e| e.to_string())?;
            *slot = Some((cursor, reached));
            *head = reached;
        }
        Ok(heads)
    }

    fn check_stream(
        &self,
        stream: Stream,
        cursor: &mut Cursor,
        head: &mut StreamHead,
    ) -> Result<(), ArchiveError> {
        loop {
            let passed = self.reader(stream)?.pass(cursor)?;
            if passed.is_empty() {
                return Ok(());
            }
            for passed in passed {
                let stored = Stored(passed.payload);
                *head = head.after(stored.record());
                if stored.chain() != Some(head.chain) {
                    let name = record::directory(stream);
                    let why = format!("the hash chain of {name} breaks at record {}", passed.number);
                    return Err(ArchiveError::Storage(why));
                }
            }
        }
    }
}
