//! Each node sends datagrams to its peers' public addresses, so that a fault shows before a customer calls.
//!
//! A node's status lists its [`Probe`]s, and what it has found at its peers. Only an address that has responded before
//! counts, because some networks do not let nodes reach each other's public addresses at all.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::join_all;
use tandem_encoding::Record;
use tandem_state::NodeId;
use tokio::net::UdpSocket;
use tokio::time::timeout;

use crate::cluster::Cluster;
use crate::node::Node;

const ROUND: Duration = Duration::from_millis(600);
/// A round sends each request this many times, and waits this long after each.
const ATTEMPTS: (usize, Duration) = (2, Duration::from_millis(250));
/// An address is unreachable after this many rounds without a response.
const MISSES_MAX: u32 = 3;
/// A response repeats this many of the request's last bytes.
const ECHOED_BYTES: usize = 12;
const PROBES_MAX: usize = 8;

/// A datagram to which one of a node's public addresses responds.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Probe {
    /// The protocol at the address, for messages.
    #[n(1)]
    pub protocol: String,
    /// The address.
    #[n(2)]
    pub to: SocketAddr,
    /// The response contains its last twelve bytes.
    #[n(3)]
    pub request: Vec<u8>,
}

impl Probe {
    /// Sends the request, and waits up to half a second for its response.
    pub async fn is_answered(&self) -> bool {
        responds(self).await
    }
}

/// A node's probe results for one peer.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct Sighting {
    #[n(1)]
    node: NodeId,
    /// The addresses that have stopped responding.
    #[n(2)]
    silent: Vec<String>,
    /// The addresses that respond. One that never has is in neither list.
    #[n(3)]
    reached: Vec<String>,
}

/// The part of a node's status that concerns probes.
#[derive(Debug, Clone, Default, Record)]
pub(crate) struct ProbeStatus {
    #[n(1)]
    own: Vec<Probe>,
    #[n(2)]
    sightings: Vec<Sighting>,
}

/// This node's [`ProbeStatus`], and the last probes of its peers.
#[derive(Default)]
pub(crate) struct Probes(Mutex<ProbeStatus>, Mutex<BTreeMap<NodeId, Vec<Probe>>>);

impl Probes {
    fn lock(&self) -> MutexGuard<'_, ProbeStatus> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn of_peers(&self) -> MutexGuard<'_, BTreeMap<NodeId, Vec<Probe>>> {
        self.1.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn status(&self) -> ProbeStatus {
        self.lock().clone()
    }
}

/// The record of one address of a peer.
#[derive(Debug, Clone, Copy, Default)]
struct Reach {
    has_responded: bool,
    misses: u32,
}

impl Reach {
    fn after(self, responds: bool) -> Reach {
        Reach {
            has_responded: self.has_responded || responds,
            misses: if responds { 0 } else { self.misses.saturating_add(1) },
        }
    }
}

/// By node, protocol, and place in the node's list. A port can change with a restart, and a restart can be what closes it.
type Records = BTreeMap<(NodeId, String, usize), Reach>;

impl Cluster {
    /// Sets the probes by which the peers test this node. A node without open sockets has none.
    pub fn set_probes(&self, probes: Vec<Probe>) {
        self.node().probes.lock().own = probes;
    }

    /// The probes that each peer had when it last answered on the cluster port.
    pub fn probes_of(&self, peer: NodeId) -> Vec<Probe> {
        self.node().probes.of_peers().get(&peer).cloned().unwrap_or_default()
    }

    /// Probes the peers, and follows their findings about this node. Never returns.
    pub async fn probe_peers_publicly(&self) {
        let mut records = Records::new();
        loop {
            let next = self.polls().next(ROUND);
            round(self.node(), &mut records).await;
            tokio::time::sleep_until(next).await;
        }
    }
}

/// A peer that has answered on the cluster port, and whether each of its probes got a response.
struct Visit {
    peer: NodeId,
    status: ProbeStatus,
    responses: Vec<bool>,
}

async fn round(node: &Node, records: &mut Records) {
    let visit = |peer: NodeId| async move {
        let status = node.ping(peer).await?.probes;
        let responses = join_all(status.own.iter().take(PROBES_MAX).map(responds)).await;
        Some(Visit { peer, status, responses })
    };
    let peers = node.others();
    records.retain(|(peer, ..), _| peers.contains(peer));
    let visits: Vec<Visit> = join_all(peers.into_iter().map(visit)).await.into_iter().flatten().collect();
    node.probes.of_peers().extend(visits.iter().map(|visit| (visit.peer, visit.status.own.clone())));
    // A node without its own link cannot judge others.
    let can_judge = node.fitness.faults().link.is_none();
    let (mut sightings, mut never) = (Vec::new(), Vec::new());
    for visit in visits.iter().filter(|_| can_judge) {
        sightings.push(sighting(visit, records, &mut never));
    }
    node.probes.lock().sightings = sightings;
    node.fitness.faults().probes = fault_of(node.id(), visits.iter().map(|visit| &visit.status));
    note_unprobed(node, &never);
}

/// Adds the addresses that have never responded to `never`.
fn sighting(visit: &Visit, records: &mut Records, never: &mut Vec<String>) -> Sighting {
    let (mut silent, mut reached) = (Vec::new(), Vec::new());
    for (place, (probe, responds)) in visit.status.own.iter().zip(&visit.responses).enumerate() {
        let record = records.entry((visit.peer, probe.protocol.clone(), place)).or_default();
        *record = record.after(*responds);
        let address = format!("{} at {}", probe.protocol, probe.to);
        match (record.has_responded, record.misses >= MISSES_MAX) {
            (true, true) => silent.push(address),
            (true, false) => reached.push(address),
            (false, true) => never.push(address),
            (false, false) => {}
        }
    }
    Sighting { node: visit.peer, silent, reached }
}

/// An address that any peer reaches is no fault of its node. The fault is then another peer's, or on the way.
fn fault_of<'a>(node: NodeId, peers: impl Iterator<Item = &'a ProbeStatus>) -> Option<String> {
    let sightings: Vec<&Sighting> =
        peers.flat_map(|peer| &peer.sightings).filter(|one| one.node == node).collect();
    let is_lost = |address: &&String| sightings.iter().all(|one| !one.reached.contains(address));
    let lost: BTreeSet<&str> =
        sightings.iter().flat_map(|one| &one.silent).filter(is_lost).map(String::as_str).collect();
    let lost = Vec::from_iter(lost).join(" and from ");
    (!lost.is_empty()).then(|| format!("its peers get no response from {lost}"))
}

fn note_unprobed(node: &Node, never: &[String]) {
    const CHECK: &str = "probes";
    match never {
        [] => node.warnings.set(CHECK, &[], ""),
        _ => node.warnings.confirm(
            CHECK,
            format!("never reached from this node, and so not watched: {}", never.join(", ")),
        ),
    }
}

async fn responds(probe: &Probe) -> bool {
    let any: std::net::IpAddr =
        if probe.to.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let Ok(socket) = UdpSocket::bind((any, 0)).await else { return false };
    let expected = probe.request.last_chunk::<ECHOED_BYTES>().copied().unwrap_or_default();
    let receive = || async {
        let mut datagram = [0; 128];
        while let Ok((length, _)) = socket.recv_from(&mut datagram).await {
            if datagram.get(..length).unwrap_or_default().windows(ECHOED_BYTES).any(|part| part == expected) {
                return true;
            }
        }
        false
    };
    for _ in 0..ATTEMPTS.0 {
        let _ = socket.send_to(&probe.request, probe.to).await;
        if timeout(ATTEMPTS.1, receive()).await == Ok(true) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(2);

    /// A node's report on the peer after these rounds, and whether it has never reached the peer.
    fn after(rounds: &[bool]) -> (ProbeStatus, bool) {
        let probe = Probe { protocol: "SIP".into(), to: ([192, 0, 2, 2], 5060).into(), request: Vec::new() };
        let status = ProbeStatus { own: vec![probe], sightings: Vec::new() };
        let (mut records, mut never, mut last) = (Records::new(), Vec::new(), None);
        for responds in rounds {
            let visit = Visit { peer: PEER, status: status.clone(), responses: vec![*responds] };
            last = Some(sighting(&visit, &mut records, &mut never));
        }
        (ProbeStatus { own: Vec::new(), sightings: last.into_iter().collect() }, !never.is_empty())
    }

    #[test]
    fn a_node_is_at_fault_if_all_peers_that_once_reached_it_have_missed_it_three_times() {
        let ((lost, _), (doubtful, _)) = (after(&[true, false, false, false]), after(&[true, false, false]));
        let (apart, is_noted) = after(&[false; 5]);
        let fault = |peers: [&ProbeStatus; 2]| fault_of(PEER, peers.into_iter());
        assert_eq!(
            fault([&lost, &apart]).as_deref(),
            Some("its peers get no response from SIP at 192.0.2.2:5060")
        );
        assert_eq!((fault([&lost, &doubtful]), fault([&apart, &apart]), is_noted), (None, None, true));
    }

    #[test]
    fn a_restarted_peer_that_reaches_only_sip_does_not_clear_an_rtp_fault() {
        let status = |silent: &[&str]| {
            let silent = silent.iter().map(|one| (*one).to_owned()).collect();
            let sightings = vec![Sighting { node: PEER, silent, reached: vec!["SIP".to_owned()] }];
            ProbeStatus { own: Vec::new(), sightings }
        };
        let fault = fault_of(PEER, [&status(&["RTP"]), &status(&[])].into_iter());
        assert_eq!(fault.as_deref(), Some("its peers get no response from RTP"));
    }
}
