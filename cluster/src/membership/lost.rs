//! Probes the voters that were declared lost when this node's quorum was forced.
//!
//! A lost node that is still running learns of the higher generation and exits. A node that was also forced, separately
//! from this one, belongs to another fork. The two reject each other ([`Refused::Fork`], or [`Refused::Generation`] if
//! one was forced more often), and both report the split until one is shut down.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::NodeId;
use tokio::time::Instant;

use crate::membership::identity::{Fork, Lost};
use crate::node::Node;
use crate::rpc::handshake::{HandshakeError, Refused};

/// The interval between probes.
const PAUSE: Duration = Duration::from_secs(10);
/// A fork is forgotten after this long without contact.
const GONE: Duration = Duration::from_secs(60);

/// Nodes of other forks. Each has presented a certificate of this cluster, so the map stays small.
#[derive(Default)]
pub(crate) struct Forks(Mutex<BTreeMap<NodeId, (Fork, Instant)>>);

impl Forks {
    pub(crate) fn met(&self, node: NodeId, fork: Fork) {
        if self.lock().insert(node, (fork, Instant::now())).is_none() {
            tracing::error!(
                %node, %fork,
                "another fork is running: two survivors were forced apart; see deploy/runbooks/quorum-lost.md"
            );
        }
    }

    /// The nodes seen within [`FORK_EXPIRY`].
    pub(crate) fn up(&self) -> BTreeMap<NodeId, Fork> {
        let mut met = self.lock();
        met.retain(|_, (_, at)| at.elapsed() < GONE);
        met.iter().map(|(node, (fork, _))| (*node, *fork)).collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, (Fork, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Node {
    /// The running nodes of other forks, by their former names.
    pub(crate) fn other_forks(&self) -> Vec<(String, Fork)> {
        let lost = |id| self.identity.lost.iter().find(|lost| lost.node == id);
        let name = |id: NodeId| lost(id).map_or_else(|| id.to_string(), |lost| lost.name.clone());
        self.forks.up().into_iter().map(|(id, fork)| (name(id), fork)).collect()
    }

    /// A lost voter is no longer probed once another member uses its address.
    fn is_missed(&self, lost: &Lost) -> bool {
        let view = self.shared.view.load();
        !view
            .nodes
            .records
            .values()
            .any(|record| record.id != lost.node && record.cluster_address == lost.address)
    }
}

/// Probes the lost voters until the node stops.
pub(crate) async fn look(node: Arc<Node>) {
    let mut told = BTreeSet::new();
    loop {
        for lost in node.identity.lost.iter().filter(|lost| node.is_missed(lost)) {
            match node.peers.knock(lost.node, &lost.address).await {
                Err(
                    HandshakeError::Refused(Refused::Fork { called, .. })
                    | HandshakeError::Refusing(Refused::Fork { called, .. }),
                ) => node.forks.met(lost.node, called),
                // An older release does not compare forks, and regards this node as removed.
                Err(HandshakeError::Refused(Refused::Removed(_))) => {
                    node.forks.met(lost.node, Fork::default());
                }
                // The peer was forced more often than this node. Neither node makes the other exit.
                Err(HandshakeError::Refused(Refused::Generation { called, .. }))
                    if called > node.identity.generation =>
                {
                    node.forks.met(lost.node, Fork::default());
                }
                // The peer learned of this generation at the last probe and did not exit. It was also forced, but less
                // often.
                Err(HandshakeError::Refused(Refused::Generation { .. })) if !told.insert(lost.node) => {
                    node.forks.met(lost.node, Fork::default());
                }
                Err(HandshakeError::Refused(Refused::Generation { called, .. })) => {
                    tracing::warn!(
                        node = lost.name,
                        generation = called,
                        "a node that was declared lost is running; it exits because its generation is lower"
                    );
                }
                Ok(()) | Err(_) => {
                    told.remove(&lost.node);
                }
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}
