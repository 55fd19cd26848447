//! Collects the exact expiry and reachability of bindings from their flow nodes. The Raft log has only a coarse expiry,
//! and no reachability.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::{Binding, NodeId, PhoneStatus, State};
use tandem_switching::registrar::registration::BindingId;
use tokio::task::JoinSet;

use crate::environment::Environment;
use crate::peers::messages::{Ask, Told, decode, encode};

/// The longest time that a slow or failed node can delay a listing.
const NODE_WAIT: Duration = Duration::from_millis(500);

/// Returns the status of each binding, in order. Each node gets one request, and the requests run concurrently.
pub(crate) async fn phone_status(env: &Arc<Environment>, bindings: &[Binding]) -> Vec<Option<PhoneStatus>> {
    let mut all: Vec<Option<PhoneStatus>> = vec![None; bindings.len()];
    let mut asks = JoinSet::new();
    for (node, asked) in by_node(&env.node.cluster.view(), bindings) {
        let (places, ids): (Vec<usize>, Vec<BindingId>) = asked.into_iter().unzip();
        let env = Arc::clone(env);
        asks.spawn(async move { (places, told(&env, node, ids).await) });
    }
    while let Some(answer) = asks.join_next().await {
        let Ok((places, told)) = answer else { continue };
        for (place, status) in places.into_iter().zip(told) {
            if let Some(slot) = all.get_mut(place) {
                *slot = status;
            }
        }
    }
    all
}

fn by_node(view: &State, bindings: &[Binding]) -> BTreeMap<NodeId, Vec<(usize, BindingId)>> {
    let mut by_node: BTreeMap<NodeId, Vec<(usize, BindingId)>> = BTreeMap::new();
    for (place, binding) in bindings.iter().enumerate() {
        by_node.entry(view.holder_of(&binding.spec.flow)).or_default().push((place, BindingId::of(binding)));
    }
    by_node
}

async fn told(env: &Environment, node: NodeId, ids: Vec<BindingId>) -> Vec<Option<PhoneStatus>> {
    if node == env.node.id {
        return ids.iter().map(|id| env.phone_status(id)).collect();
    }
    let bindings = ids.into_iter().map(|id| (id.tenant, id.number, id.key)).collect();
    let asked = env.node.cluster.call_peer(node, encode(&Ask::PhoneStatus { bindings }), NODE_WAIT).await;
    match asked.ok().and_then(|bytes| decode::<Told>(&bytes)) {
        Some(Told::PhoneStatus(statuses)) => statuses,
        // An older release does not know this request.
        Some(Told::Done | Told::NotFound | Told::Refused | Told::Trace(_)) | None => Vec::new(),
    }
}
