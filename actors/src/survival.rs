//! The second set of machines, which runs on the node's private copy of the state (decision 0170). It shares the
//! sockets and the media engine with the first. This module feeds it, and asks the peers whether it is needed.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures_util::future::join_all;
use tandem_cluster::{Cluster, Probe, PublicPeers};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::{Flow, NodeRecord, Role, State, Transport};
use tandem_switching::survival::{Sorter, is_emergency_callback};

use crate::calls::Calls;
use crate::registrations::Registrations;
use crate::sip::gate::{LEASE_PROBE, SIP_PROBE};

const ROUND: Duration = Duration::from_millis(500);
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(500);
/// The most addresses of one peer that are probed.
const ADDRESSES_MAX: usize = 4;

/// The services of the private copy.
pub(crate) struct LoneSide {
    /// The handle of the log.
    cluster: Cluster,
    pub(crate) calls: Arc<Calls>,
    pub(crate) registrations: Arc<Registrations>,
    sorter: Mutex<Sorter>,
}

impl LoneSide {
    pub(crate) fn new(cluster: Cluster, calls: Arc<Calls>, registrations: Arc<Registrations>) -> LoneSide {
        LoneSide { sorter: Mutex::new(Sorter::new(cluster.node_id())), cluster, calls, registrations }
    }

    /// Whether a received message is for this side. `has_lease` spares a healthy node the question.
    pub(crate) fn takes(&self, flow: &Flow, message: &Message, has_lease: bool) -> bool {
        let cluster = &self.cluster;
        if has_lease && !cluster.has_lone_state() {
            return false;
        }
        let is_callback = || {
            let is_cut_off = !has_lease && !cluster.has_recent_quorum();
            is_cut_off
                && is_emergency_callback(
                    &cluster.view(),
                    &cluster.unreported_emergency_calls(),
                    flow,
                    message,
                )
        };
        let mut sorter = self.sorter.lock().unwrap_or_else(PoisonError::into_inner);
        let is_taken = sorter.is_for_copy((flow, message), cluster.is_surviving(), is_callback);
        let is_new_call =
            message.is_request() && *message.method() == Method::Invite && message.to().tag().is_none();
        if is_taken && is_new_call && !has_lease {
            cluster.open_lone_state();
        }
        is_taken
    }
}

/// The service that begins and ends survival mode.
pub(crate) async fn serve(cluster: Cluster) {
    let mut is_active = false;
    loop {
        let (next, view) = (cluster.polls().next(ROUND), cluster.view());
        let may_be_called_back = view.emergency.calls().all().next().is_some();
        let is_wanted = (view.survival.is_allowed() || may_be_called_back) && !cluster.lease().holds();
        let peers = if is_wanted { ask_peers(&cluster, &view).await } else { PublicPeers::default() };
        is_active = cluster.survival_round(peers, is_active).await;
        tokio::time::sleep_until(next).await;
    }
}

/// Asks at the addresses that phones use, because the cluster's own network is what has failed.
async fn ask_peers(cluster: &Cluster, view: &State) -> PublicPeers {
    let is_peer = |node: &&NodeRecord| node.id != cluster.node_id() && node.role == Role::Full;
    let ask = |peer: &NodeRecord| {
        let peer = peer.clone();
        async move {
            let addresses = addresses_of(cluster, view, &peer).await;
            let (is_audible, has_lease) =
                tokio::join!(any(&addresses, SIP_PROBE), any(&addresses, LEASE_PROBE));
            (peer.id, is_audible, has_lease)
        }
    };
    let found = join_all(view.nodes.records().values().filter(is_peer).map(ask)).await;
    PublicPeers {
        audible: found.iter().filter(|(_, is_audible, _)| *is_audible).map(|(peer, ..)| *peer).collect(),
        has_quorum: found.iter().any(|(.., has_lease)| *has_lease),
    }
}

async fn any(addresses: &[SocketAddr], request: &[u8]) -> bool {
    let probe = |to: &SocketAddr| Probe { protocol: "SIP".to_owned(), to: *to, request: request.to_vec() };
    let probes: Vec<Probe> = addresses.iter().map(probe).collect();
    join_all(probes.iter().map(Probe::is_answered)).await.contains(&true)
}

/// A peer's own address for SIP over UDP. After a restart, only the host that it advertises is known, unless that is a
/// name or a service address which leads to this node too.
async fn addresses_of(cluster: &Cluster, view: &State, peer: &NodeRecord) -> Vec<SocketAddr> {
    if let Some(probe) = cluster.probes_of(peer.id).iter().find(|probe| probe.request == SIP_PROBE) {
        return vec![probe.to];
    }
    let endpoint = |node: &NodeRecord| Some((node.sip_advertise.clone(), node.sip_port(Transport::Udp)?));
    let own = view.nodes.records().get(&cluster.node_id()).and_then(endpoint);
    let Some(endpoint) = endpoint(peer).filter(|endpoint| Some(endpoint) != own.as_ref()) else {
        return Vec::new();
    };
    let found = tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host(endpoint)).await;
    let is_here = |to: &SocketAddr| {
        view.nodes.service_addresses().get(&to.ip()).is_some_and(|one| one.holder == cluster.node_id())
    };
    found.into_iter().flatten().flatten().filter(|to| !is_here(to)).take(ADDRESSES_MAX).collect()
}
