//! The recent starts of this node, and the refusals that must outlast a restart.
//!
//! A peer recognises an older copy of a disk by the log position at which a process started. The copy's log grows, so
//! its next start would look current. The node therefore presents its earlier starts too.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_encoding::{Record, encode};
use tandem_state::{Incarnation, NodeId};
use tandem_storage::segment::{SegmentError, replace_file};

use crate::rpc::handshake::{ProcessStart, Refused};
use crate::version::read_message;

const FILE: &str = "starts";
/// The most earlier starts that a node presents. A refusal is stored, so it does not depend on them for long.
const EARLIER_MAX: usize = 64;

/// The file `starts` in the data directory.
pub(crate) struct Starts {
    path: PathBuf,
    stored: Mutex<Stored>,
}

/// The checksum covers every field, so a new one needs another file.
#[derive(Default, Record)]
struct Stored {
    /// Oldest first.
    #[n(1)]
    starts: Vec<ProcessStart>,
    /// The newest start that a quorum has committed.
    #[n(2)]
    served: Incarnation,
    /// Why a peer has refused this node for good.
    #[n(3)]
    refusal: Option<String>,
    #[n(4)]
    refused_peers: Vec<RefusedPeer>,
    /// The CRC-32 of the record with 0 here. An older release leaves it 0.
    #[n(5)]
    checksum: u32,
}

impl Stored {
    fn encode(&mut self) -> Vec<u8> {
        self.checksum = 0;
        self.checksum = crc32fast::hash(&encode(self));
        encode(self)
    }

    /// A changed bit could hide a refusal.
    fn decode(bytes: &[u8]) -> Result<Stored, String> {
        let mut stored: Stored = read_message(bytes).map_err(|error| error.to_string())?;
        let is_intact = stored.checksum == 0 || stored.encode() == bytes;
        if is_intact { Ok(stored) } else { Err("its checksum does not match".to_owned()) }
    }
}

/// A peer that this node has found to be an older copy.
#[derive(Clone, PartialEq, Record)]
struct RefusedPeer {
    #[n(1)]
    node: NodeId,
    /// The newest process of that copy. The original disk has never had it, and so is still accepted.
    #[n(2)]
    process: u64,
    #[n(3)]
    why: Refused,
}

impl Starts {
    pub(crate) fn open(data: &Path) -> Result<Starts, SegmentError> {
        let path = data.join(FILE);
        let stored = match std::fs::read(&path) {
            Ok(bytes) => Stored::decode(&bytes).map_err(|why| SegmentError::corrupt(&path, 0, why))?,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Stored::default(),
            Err(error) => return Err(SegmentError::io(&path, error)),
        };
        Ok(Starts { path, stored: Mutex::new(stored) })
    }

    /// Forgets everything, when an operator makes this node's history that of the cluster.
    pub(crate) fn clear(data: &Path) -> Result<(), SegmentError> {
        replace_file(&data.join(FILE), &Stored::default().encode())
    }

    fn stored(&self) -> MutexGuard<'_, Stored> {
        self.stored.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn change(&self, change: impl FnOnce(&mut Stored)) -> Result<(), SegmentError> {
        let mut stored = self.stored();
        change(&mut stored);
        replace_file(&self.path, &stored.encode())
    }

    fn change_or_warn(&self, change: impl FnOnce(&mut Stored)) {
        if let Err(error) = self.change(change) {
            tracing::warn!(%error, "cannot update the record of this node's starts");
        }
    }

    /// Records this process's start, and returns the earlier ones.
    pub(crate) fn add(&self, start: ProcessStart) -> Result<Vec<ProcessStart>, SegmentError> {
        let mut earlier = Vec::new();
        self.change(|stored| {
            stored.starts.drain(..stored.starts.len().saturating_sub(EARLIER_MAX));
            earlier.clone_from(&stored.starts);
            stored.starts.push(start);
        })?;
        Ok(earlier)
    }

    pub(crate) fn last_incarnation(&self) -> Option<Incarnation> {
        self.stored().starts.last().map(|start| start.incarnation)
    }

    /// Records that a quorum has committed this start.
    pub(crate) fn note_served(&self, incarnation: Incarnation) {
        self.change_or_warn(|stored| stored.served = incarnation);
    }

    /// Whether this disk has been part of a quorum since the start that a peer objects to.
    pub(crate) fn has_served_since(&self, why: &Refused) -> bool {
        let stored = self.stored();
        let refused = match *why {
            Refused::Incarnation { shown, .. } => shown,
            Refused::Behind { shown, .. } => {
                let start = stored.starts.iter().find(|start| (start.term, start.position) == shown);
                // A start that is no longer listed is older than all others.
                start.map_or(Incarnation(1), |start| start.incarnation)
            }
            _ => return false,
        };
        stored.served >= refused
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.stored().refusal.clone()
    }

    pub(crate) fn note_refusal(&self, why: String) {
        self.change_or_warn(|stored| stored.refusal = Some(why));
    }

    /// Why this node has refused an earlier process of the peer's disk.
    pub(crate) fn refusal_of(&self, node: NodeId, starts: &[ProcessStart]) -> Option<Refused> {
        let is_same_disk = |peer: &&RefusedPeer| {
            peer.node == node && starts.iter().any(|start| start.process == peer.process)
        };
        self.stored().refused_peers.iter().find(is_same_disk).map(|peer| peer.why.clone())
    }

    pub(crate) fn note_refused_peer(&self, node: NodeId, process: u64, why: &Refused) {
        let refused = RefusedPeer { node, process, why: why.clone() };
        if !self.stored().refused_peers.contains(&refused) {
            self.change_or_warn(|stored| {
                stored.refused_peers.retain(|peer| peer.node != node);
                stored.refused_peers.push(refused);
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_flipped_bit_hides_a_refusal() {
        let whole = Stored { refusal: Some("replaced".into()), ..Stored::default() }.encode();
        assert!(Stored::decode(&whole).is_ok());
        for bit in 0..whole.len() * 8 {
            let mut bytes = whole.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(Stored::decode(&bytes).map_or(true, |stored| stored.refusal.is_some()), "bit {bit}");
        }
    }
}
