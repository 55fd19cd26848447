//! Collects the exact expiry and reachability of bindings from their flow nodes. The Raft log has only a coarse expiry,
//! and no reachability.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::{Binding, NodeId, PhoneStatus, State};
use tandem_switching::registrar::registration::BindingId;
use tokio::task::JoinSet;

use crate::environment::Environment;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};

/// The longest time that a slow or failed node can delay a listing.
const NODE_TIMEOUT: Duration = Duration::from_millis(500);

/// Returns the status of each binding, in order. Each node gets one request, and the requests run concurrently.
pub(crate) async fn phone_status(env: &Arc<Environment>, bindings: &[Binding]) -> Vec<Option<PhoneStatus>> {
    let mut all: Vec<Option<PhoneStatus>> = vec![None; bindings.len()];
    let mut requests = JoinSet::new();
    for (node, batch) in by_node(&env.node.cluster.view(), bindings) {
        let (indices, ids): (Vec<usize>, Vec<BindingId>) = batch.into_iter().unzip();
        let env = Arc::clone(env);
        requests.spawn(async move { (indices, node_statuses(&env, node, ids).await) });
    }
    while let Some(answer) = requests.join_next().await {
        let Ok((indices, node_statuses)) = answer else { continue };
        for (index, status) in indices.into_iter().zip(node_statuses) {
            if let Some(slot) = all.get_mut(index) {
                *slot = status;
            }
        }
    }
    all
}

fn by_node(view: &State, bindings: &[Binding]) -> BTreeMap<NodeId, Vec<(usize, BindingId)>> {
    let mut by_node: BTreeMap<NodeId, Vec<(usize, BindingId)>> = BTreeMap::new();
    for (index, binding) in bindings.iter().enumerate() {
        by_node
            .entry(view.nodes.holder_of(&binding.spec.flow))
            .or_default()
            .push((index, BindingId::of(binding)));
    }
    by_node
}

async fn node_statuses(env: &Environment, node: NodeId, ids: Vec<BindingId>) -> Vec<Option<PhoneStatus>> {
    if node == env.node.id {
        return ids.iter().map(|id| env.phone_status(id)).collect();
    }
    let bindings = ids.into_iter().map(|id| (id.tenant, id.number, id.key)).collect();
    let response = env
        .node
        .cluster
        .call_peer(node, encode(&CallPeerRequest::PhoneStatus { bindings }), NODE_TIMEOUT)
        .await;
    match response.ok().and_then(|bytes| decode::<CallPeerResponse>(&bytes)) {
        Some(CallPeerResponse::PhoneStatus(statuses)) => statuses,
        // An older release does not know this request.
        Some(
            CallPeerResponse::Done
            | CallPeerResponse::NotFound
            | CallPeerResponse::Refused
            | CallPeerResponse::ControlRefused(_)
            | CallPeerResponse::Trace(_)
            | CallPeerResponse::TrunkTest(_),
        )
        | None => Vec::new(),
    }
}
