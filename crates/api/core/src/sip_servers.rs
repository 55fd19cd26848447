//! The nodes that phones are told to use, and their addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Serialize;
use tandem_state::{NodeRecord, Role, State, Transport};

use crate::client_network::ClientNetwork;

/// The transport and port that are assumed of a node that has not announced its own.
const DEFAULT_LISTENER: (Transport, u16) = (Transport::Udp, 5060);

#[derive(Debug, Serialize)]
pub struct Server {
    host: String,
    port: u16,
    /// `host:port`, with an IPv6 address in brackets.
    pub address: String,
}

pub fn address_for(node: &NodeRecord, client: ClientNetwork) -> Option<IpAddr> {
    node.sip_address_for(client.0?)
}

/// Whether the cluster spans three sites. With fewer, its quorum depends on one of them.
pub fn has_third_site(view: &State) -> bool {
    view.nodes.records().values().map(|node| &node.site).collect::<BTreeSet<_>>().len() >= 3
}

/// The transport and port at which provisioned phones reach a node.
pub fn listener(node: &NodeRecord) -> (Transport, u16) {
    node.phone_access.as_ref().map_or(DEFAULT_LISTENER, |access| (access.transport, access.sip_port))
}

pub fn port_of(node: &NodeRecord, transport: Transport) -> Option<u16> {
    let (first, port) = listener(node);
    node.sip_port(transport).or((first == transport).then_some(port))
}

pub fn server(node: &NodeRecord, transport: Transport, client: ClientNetwork) -> Server {
    let host = address_for(node, client).map_or_else(|| node.sip_advertise.clone(), |own| own.to_string());
    let port = port_of(node, transport).unwrap_or_default();
    let address = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
    Server { host, port, address }
}

/// The host and port at which phones reach a node.
pub(crate) fn sip_address(node: &NodeRecord) -> String {
    server(node, listener(node).0, ClientNetwork(None)).address
}

/// The full nodes, alternating between sites, so that a phone's backup server is in another site.
pub fn nodes_across_sites(view: &State, rotation: usize) -> Vec<&NodeRecord> {
    let mut sites: BTreeMap<&str, Vec<&NodeRecord>> = BTreeMap::new();
    for node in view.nodes.records().values().filter(|node| node.role == Role::Full) {
        sites.entry(&node.site).or_default().push(node);
    }
    let mut sites: Vec<_> = sites.into_values().collect();
    let by = rotation % sites.len().max(1);
    sites.rotate_left(by);
    for nodes in &mut sites {
        let by = rotation % nodes.len();
        nodes.rotate_left(by);
    }
    let longest = sites.iter().map(Vec::len).max().unwrap_or_default();
    (0..longest).flat_map(|round| sites.iter().filter_map(move |nodes| nodes.get(round).copied())).collect()
}
