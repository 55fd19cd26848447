//! Delays the 200 to a REGISTER until the other nodes have applied the new binding, so that a call at any node reaches
//! the phone. Calls themselves never wait.

use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::Role;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

use crate::peers::messages::{CallPeerRequest, encode};

/// The timeout for one round of requests. A response waits for at most two: the one in flight, and its own.
pub(crate) const WAIT_MAX: Duration = Duration::from_millis(500);

/// Batches the waits: one request to each node is in flight at a time, however many phones register.
#[derive(Default)]
pub(crate) struct Propagation {
    /// The Raft log position of the last completed round of requests.
    awaited: Mutex<u64>,
}

impl Propagation {
    /// Returns when every full node with a lease has applied this node's current view, or has timed out.
    pub(crate) async fn wait(&self, cluster: &Cluster) {
        let position = cluster.view().position;
        let mut awaited = self.awaited.lock().await;
        if *awaited < position {
            *awaited = await_other_nodes(cluster).await;
        }
    }
}

/// Returns the position that the nodes were asked for. A node that fails or refuses the request is not asked again.
async fn await_other_nodes(cluster: &Cluster) -> u64 {
    let view = cluster.view();
    let request = encode(&CallPeerRequest::AwaitApplied { position: view.position });
    let mut requests = JoinSet::new();
    for node in view.nodes.records().values() {
        if node.id != cluster.node_id() && node.role == Role::Full && !view.nodes.is_down(node.id) {
            let (cluster, id, request) = (cluster.clone(), node.id, request.clone());
            requests.spawn(async move { cluster.call_peer(id, request, WAIT_MAX).await.is_ok() });
        }
    }
    while requests.join_next().await.is_some() {}
    view.position
}
