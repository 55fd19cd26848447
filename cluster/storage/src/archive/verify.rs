//! Verifies this node's archive by reading every retained record. Each record must continue the hash chain, and the
//! blanked ones together must give the digest in the state. Each process verifies a record only once per erasure.

use std::sync::{Mutex, TryLockError};

use sha2::{Digest as _, Sha256};
use tandem_state::archive::{Stream, StreamHead};
use tandem_state::privacy::{Digest, Floor, Privacy};

use super::ArchiveError;
use super::record::{PerStream, STREAMS, StoredRecord, directory};
use super::store::ArchiveShared;
use crate::segment::Cursor;

/// How far each stream has been verified.
#[derive(Debug, Default)]
pub(crate) struct VerifiedHeads(Mutex<PerStream<Option<(Cursor, Proof)>>>);

/// The answer while a verification is in progress.
pub const STILL_VERIFYING: &str = "is still reading its archive: ask again in a moment";

/// The hashes of a stream up to some record.
#[derive(Debug, Clone, Copy)]
pub(super) struct Proof {
    stream: Stream,
    pub(super) head: StreamHead,
    pub(super) digest: Digest,
}

impl Proof {
    pub(super) fn at(stream: Stream, floor: Floor) -> Proof {
        Proof { stream, head: floor.head, digest: floor.digest }
    }

    /// The head after the record with this number, if that record is the next one of the chain.
    pub(super) fn check(&self, number: u64, stored: &StoredRecord) -> Result<StreamHead, ArchiveError> {
        let (name, next) = (directory(self.stream), self.head.count);
        if number != next {
            return Err(ArchiveError::Storage(format!("{name} lacks the records {next} to {}", number - 1)));
        }
        let head = stored.follow(self.head).filter(|head| head.count == next + 1);
        head.ok_or_else(|| {
            ArchiveError::Storage(format!("the hash chain of {name} breaks at record {number}"))
        })
    }

    /// A blanked record no longer matches its chain hash, so the digest covers the hashes on both sides of it.
    pub(super) fn add(&mut self, number: u64, stored: &StoredRecord) -> Result<(), ArchiveError> {
        let head = self.check(number, stored)?;
        if stored.is_blanked() {
            let hash = Sha256::new().chain_update(self.digest).chain_update(self.head.chain);
            self.digest = hash.chain_update(&stored.0).finalize().into();
        }
        self.head = head;
        Ok(())
    }
}

impl ArchiveShared {
    /// Verifies the records added since the last call, and returns the verified stream heads. Concurrent callers get an
    /// error and must retry, so that they do not block threads.
    pub fn verify(&self) -> Result<PerStream<StreamHead>, String> {
        let mut verified = match self.verified.0.try_lock() {
            Ok(verified) => verified,
            Err(TryLockError::Poisoned(poisoned)) => poisoned.into_inner(),
            Err(TryLockError::WouldBlock) => return Err(STILL_VERIFYING.to_owned()),
        };
        self.wait_indexed();
        let (mut heads, privacy) = (PerStream::<StreamHead>::default(), self.privacy.load_full());
        for ((stream, head), slot) in STREAMS.into_iter().zip(&mut heads).zip(verified.iter_mut()) {
            let (cursor, proof) = self.verify_stream(stream, &privacy, slot.take())?;
            (*slot, *head) = (Some((cursor, proof)), proof.head);
        }
        Ok(heads)
    }

    fn verify_stream(
        &self,
        stream: Stream,
        privacy: &Privacy,
        known: Option<(Cursor, Proof)>,
    ) -> Result<(Cursor, Proof), String> {
        let edits = privacy.edits(stream);
        let from_floor = (Cursor::at(edits.floor.head.count), Proof::at(stream, edits.floor));
        // The state's digest can include blanked records that are lost.
        let is_unknown = self.has_lost(stream) && privacy.open_erasures().next().is_none();
        let has_digest = |proof: &Proof| proof.digest == edits.digest || is_unknown;
        let known =
            known.filter(|(_, proof)| has_digest(proof) && proof.head.count >= edits.floor.head.count);
        let (cursor, proof) = self.read_on(known.unwrap_or(from_floor)).map_err(|error| error.to_string())?;
        if has_digest(&proof) {
            return Ok((cursor, proof));
        }
        Err(match privacy.open_erasures().next() {
            Some((id, _)) => format!("has not completed erasure {id} yet"),
            None => format!("the blanked records of {} differ from the cluster's", directory(stream)),
        })
    }

    fn read_on(&self, (mut cursor, mut proof): (Cursor, Proof)) -> Result<(Cursor, Proof), ArchiveError> {
        loop {
            let scanned = self.scan(proof.stream, &mut cursor)?;
            if scanned.is_empty() {
                return Ok((cursor, proof));
            }
            for scanned in scanned {
                proof.add(scanned.number, &StoredRecord(scanned.payload))?;
            }
        }
    }
}
