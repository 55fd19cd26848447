//! Probes the members that were declared lost when a quorum was forced.
//!
//! A lost node that is still running learns of the higher generation, and [stays out](super::superseded). A node that
//! was also forced, separately from this one, belongs to another fork. The two reject each other ([`Refused::Fork`], or
//! [`Refused::Generation`] if one was forced more often), and both report the split until one is shut down.

mod list;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::NodeId;
use tandem_state::alerts::{Alert, AlertKind};
use tokio::time::Instant;

pub use self::list::LostNodeStatus;
pub(crate) use self::list::{LostNode, LostNodes, Progress};
use crate::cluster::Cluster;
use crate::membership::identity::Fork;
use crate::node::Node;
use crate::recovery::original::claims_membership;
use crate::rpc::handshake::{HandshakeError, Refused};
use crate::security::former_credentials;

/// The interval between probes.
const PROBE_INTERVAL: Duration = Duration::from_secs(10);
/// A fork is forgotten after this long without contact.
const FORK_EXPIRY: Duration = Duration::from_secs(60);

/// Nodes of other forks. Each has presented a certificate of this cluster, so the map stays small.
#[derive(Default)]
pub(crate) struct Forks(Mutex<BTreeMap<NodeId, (Fork, Instant)>>);

impl Forks {
    pub(crate) fn record(&self, node: NodeId, fork: Fork) {
        if self.lock().insert(node, (fork, Instant::now())).is_none() {
            tracing::error!(alert = "cluster_forked",
                %node, %fork,
                "another fork is running: two survivors were forced apart; see deploy/runbooks/quorum-lost.md"
            );
        }
    }

    /// The nodes seen within [`FORK_EXPIRY`].
    pub(crate) fn running(&self) -> BTreeMap<NodeId, Fork> {
        let mut met = self.lock();
        met.retain(|_, (_, at)| at.elapsed() < FORK_EXPIRY);
        met.iter().map(|(node, (fork, _))| (*node, *fork)).collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, (Fork, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Node {
    /// The running nodes of other forks, by their former names.
    pub(crate) fn other_forks(&self) -> Vec<(String, Fork)> {
        let notes = self.notes.get();
        let name = |id: NodeId| notes.lost.get(id).map_or_else(|| id.to_string(), |lost| lost.name.clone());
        self.forks.running().into_iter().map(|(id, fork)| (name(id), fork)).collect()
    }

    /// Stores how far a node of an earlier generation has got.
    pub(crate) fn note_progress(&self, lost: NodeId, progress: Progress) {
        let _ = self.notes.change(|notes| notes.lost.note_seen(lost, progress));
    }

    /// A lost node is no longer probed once another member uses its address.
    fn should_probe(&self, lost: &LostNode) -> bool {
        let view = self.shared.view.load();
        !view
            .nodes
            .records()
            .values()
            .any(|record| record.id != lost.node && record.cluster_address == lost.address)
    }
}

impl Cluster {
    /// Notes that a directory has been salvaged. `receipt` is from [`Salvaged`](crate::Salvaged).
    pub fn note_salvaged(&self, receipt: &crate::SalvageReceipt) -> Result<(), String> {
        let salvaged =
            self.node().notes.change(|notes| notes.lost.note_salvaged(receipt.node, receipt.progress));
        salvaged.map_err(|error| error.to_string())
    }

    /// Whether a lost node's folder in a bucket can have the only copy of records that this cluster has given up.
    pub fn needs_history_of(&self, node: NodeId) -> bool {
        let notes = self.node().notes.get();
        notes.lost.get(node).is_some_and(|lost| {
            !lost.is_given_up
                && notes.lost_records.iter().any(|records| records.position <= lost.forced_at.log.1)
        })
    }

    /// Ends the alert about a lost node whose disk cannot be salvaged.
    pub fn accept_lost_writes(&self, node: NodeId) -> Result<(), String> {
        self.node().notes.change(|notes| notes.lost.give_up(node)).map_err(|error| error.to_string())
    }
}

/// Probes the lost nodes until this node stops.
pub(crate) async fn probe_lost_nodes(node: Arc<Node>) {
    let mut notified = BTreeSet::new();
    loop {
        let mut untold = Vec::new();
        for lost in node.notes.get().lost.iter().filter(|lost| node.should_probe(lost)) {
            let probed = probe(&node, lost).await;
            if let Err(HandshakeError::Refused(Refused::Generation {
                called, progress: Some(progress), ..
            })) = &probed
                && *called <= lost.generation
            {
                node.note_progress(lost.node, *progress);
            }
            if has_other_ca(&probed) && claims_membership(&lost.address, node.identity.cluster).await {
                let _ = node.notes.change(|notes| notes.lost.note_running(lost.node));
                untold.push(cannot_be_told(lost));
            }
            match probed {
                Err(
                    HandshakeError::Refused(Refused::Fork { called, .. })
                    | HandshakeError::Refusing(Refused::Fork { called, .. }),
                ) => node.forks.record(lost.node, called),
                // An older release does not compare forks, and regards this node as removed.
                Err(HandshakeError::Refused(Refused::Removed(_))) => {
                    node.forks.record(lost.node, Fork::default());
                }
                // The peer was forced more often than this node. Neither node makes the other exit.
                Err(HandshakeError::Refused(Refused::Generation { called, .. }))
                    if called > node.identity.generation =>
                {
                    node.forks.record(lost.node, Fork::default());
                }
                // The peer learned of this generation at the last probe and did not exit. It was also forced, but less
                // often.
                Err(HandshakeError::Refused(Refused::Generation { .. })) if !notified.insert(lost.node) => {
                    node.forks.record(lost.node, Fork::default());
                }
                Err(HandshakeError::Refused(Refused::Generation { called, .. })) => {
                    tracing::warn!(
                        node = lost.name,
                        generation = called,
                        "a node that was declared lost is running; it exits because its generation is lower"
                    );
                }
                Ok(()) | Err(_) => {
                    notified.remove(&lost.node);
                }
            }
        }
        node.shared.alerts.set("lost nodes", untold);
        tokio::time::sleep(PROBE_INTERVAL).await;
    }
}

/// A lost node has the CA of its time.
async fn probe(node: &Node, lost: &LostNode) -> Result<(), HandshakeError> {
    let probed = node.peers.probe(lost.node, &lost.address).await;
    for tls in has_other_ca(&probed).then(|| former_credentials::tls(&node.data)).into_iter().flatten() {
        let again = node.peers.probe_with(&tls, lost.node, &lost.address).await;
        if matches!(again, Err(HandshakeError::Refused(_) | HandshakeError::Refusing(_))) {
            return again;
        }
    }
    probed
}

fn has_other_ca(probed: &Result<(), HandshakeError>) -> bool {
    matches!(probed, Err(error @ HandshakeError::Io(_))
        if error.to_string().contains("certificate") && !error.is_other_node())
}

/// This node has joined under a later CA than the lost node's, or its former certificate has expired.
fn cannot_be_told(LostNode { name, address, .. }: &LostNode) -> Alert {
    let message = format!(
        "The former node {name} ({address}) is running, and may take calls and payments. It has another CA, so it \
         cannot be told to exit. Stop it, and run `tandem salvage` on its data directory."
    );
    Alert::critical(AlertKind::ClusterForked, name, message)
}
