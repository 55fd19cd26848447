//! Tells one node's broken route to a carrier from a broken carrier.

use tandem_encoding::Record;

use crate::ids::{ClusterTime, NodeId};

/// A call that a carrier has accepted from one node excuses it at another for this long.
const EXCUSES_MS: u64 = 300_000;

/// Where a trunk's last calls were accepted and refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Suspicion {
    /// The node of the last refusal, unless it has got through since.
    #[n(1)]
    suspect: Option<NodeId>,
    /// The node of the last accepted call, unless it has been refused since.
    #[n(2)]
    witness: Option<NodeId>,
    #[n(3)]
    witnessed: ClusterTime,
}

impl Suspicion {
    /// Takes a carrier's response. Returns false for a refusal that says nothing about the carrier: the same node's
    /// calls keep failing, while another node gets through.
    pub(super) fn counts(&mut self, node: NodeId, is_accepted: bool, now: ClusterTime) -> bool {
        if is_accepted {
            self.suspect.take_if(|suspect| *suspect == node);
            (self.witness, self.witnessed) = (Some(node), now);
            return true;
        }
        self.witness.take_if(|witness| *witness == node || now.since_ms(self.witnessed) >= EXCUSES_MS);
        self.suspect.replace(node) != Some(node) || self.witness.is_none()
    }
}
