//! The address of a node that a peer sees, and the address families in which the node relays media.

use std::net::{IpAddr, SocketAddr};

use crate::ids::NodeId;
use crate::nodes::{NodeRecord, Nodes};
use crate::registrations::{Flow, Transport};

impl NodeRecord {
    /// The IP addresses that the node advertises in SIP, at most one for each family. None if it advertises a name.
    pub fn sip_addresses(&self) -> impl Iterator<Item = IpAddr> + use<> {
        let second = self.phone_access.as_ref().and_then(|access| access.second_sip_address);
        self.sip_advertise.parse::<IpAddr>().ok().into_iter().chain(second)
    }

    /// The address that the node advertises in SIP to a peer, if it has one in the peer's family.
    pub fn sip_address_for(&self, peer: IpAddr) -> Option<IpAddr> {
        self.sip_addresses().find(|own| own.is_ipv4() == peer.to_canonical().is_ipv4())
    }

    /// Whether the node is known to relay no media over IPv6, or else over IPv4.
    pub fn lacks_family(&self, is_ipv6: bool) -> bool {
        self.phone_access.as_ref().is_some_and(|access| {
            !access.rtp_addresses.is_empty()
                && access.rtp_addresses.iter().all(|own| own.is_ipv6() != is_ipv6)
        })
    }
}

impl Nodes {
    /// The node that takes SIP over UDP at this address, as its own or as a service address.
    pub(crate) fn listening_at(&self, address: SocketAddr) -> Option<&NodeRecord> {
        let (ip, port) = (address.ip().to_canonical(), Some(address.port()));
        let home = self.service_addresses.get(&ip).map(|service| service.home);
        self.records.values().find(|node| {
            (home == Some(node.id) || node.sip_addresses().any(|own| own == ip))
                && node.sip_port(Transport::Udp) == port
        })
    }

    /// The node and the UDP socket of a service address or of a node's SIP address, either of which may be the public
    /// one of a NAT.
    pub fn udp_socket_at(&self, address: IpAddr) -> Option<(NodeId, SocketAddr)> {
        self.records.values().find_map(|node| {
            let local = self.nat_of(node.id).and_then(|nat| nat.local_of(address)).unwrap_or(address);
            let is_own = match self.service_addresses.get(&local) {
                Some(service) => service.home == node.id,
                None => node.sip_addresses().any(|own| own == address),
            };
            Some((node.id, SocketAddr::new(local, node.sip_port(Transport::Udp).filter(|_| is_own)?)))
        })
    }

    /// The host in Via and Contact for the remote end of a flow. `None` stands for the flow's local address.
    pub fn advertised_host(&self, flow: &Flow) -> Option<String> {
        let node = self.records.get(&flow.node).filter(|node| !node.sip_advertise.is_empty())?;
        let nat = self.nat_of(flow.node);
        // Over TLS, the host must match the certificate.
        let is_plain = matches!(flow.transport, Transport::Udp | Transport::Tcp);
        if is_plain && nat.is_some_and(|nat| nat.is_inside(flow.remote.ip())) {
            return None;
        }
        let Ok(first) = node.sip_advertise.parse::<IpAddr>() else { return Some(node.sip_advertise.clone()) };
        // A WebSocket may come from a reverse proxy, whose addresses say nothing about the browser.
        let is_websocket = matches!(flow.transport, Transport::Ws | Transport::Wss);
        let is_local_useless = is_websocket || flow.local.ip().is_unspecified();
        let address = node.sip_address_for(flow.remote.ip()).or(is_local_useless.then_some(first))?;
        // A peer that uses the node's own address is not directed to a service address, which may be gone without a
        // quorum.
        let is_service = |address: IpAddr| self.service_addresses.contains_key(&address);
        if let Some(nat) =
            nat.filter(|nat| !flow.is_connection() && nat.local_of(address).is_some_and(is_service))
        {
            return nat.public_of(flow.local.ip()).map(|public| public.to_string());
        }
        let is_bypassed = !flow.is_connection() && !is_service(flow.local.ip()) && is_service(address);
        (!is_bypassed).then(|| address.to_string())
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::*;
    use crate::*;

    /// Node 1 advertises these addresses.
    fn with_node((first, second): (&str, &str)) -> State {
        let access = PhoneAccess {
            transport: Transport::Udp,
            sip_port: 5060,
            other_ports: Default::default(),
            provisioning_url: None,
            second_sip_address: second.parse().ok(),
            rtp_addresses: Vec::new(),
            nat: None,
        };
        let mut state = started();
        let record = NodeRecord { sip_advertise: first.into(), phone_access: Some(access), ..node(1) };
        state.nodes.records.insert(NodeId(1), record);
        state
    }

    /// The host for a UDP peer at `remote` of node 1's listener `local`.
    fn host(addresses: (&str, &str), local: &str, remote: &str) -> Option<String> {
        let (local, remote) = (local.parse().unwrap(), remote.parse().unwrap());
        with_node(addresses).nodes.advertised_host(&Flow { local, remote, ..flow(1, Transport::Udp) })
    }

    #[test]
    fn a_pbx_cannot_have_the_sip_address_of_a_node() {
        let is_accepted = |version, address: &str| {
            let pbx = serde_json::from_value(serde_json::json!({"address": address})).unwrap();
            let change = config::ConfigChange::put("acme", config::Extension { pbx, ..extension("200") });
            with_node(("192.0.2.1", "")).at_version(version).check_changes([change].iter()).is_ok()
        };
        assert!(!is_accepted(7, "192.0.2.1:5060") && is_accepted(6, "192.0.2.1:5060"));
        assert!(is_accepted(7, "192.0.2.1:5080") && is_accepted(7, "192.0.2.2:5060"));
    }

    #[test]
    fn a_peer_sees_the_address_of_its_own_family() {
        let (four, six) = ("198.51.100.7:5060", "[2001:db8:7::7]:5060");
        for both in [("192.0.2.1", "2001:db8::1"), ("2001:db8::1", "192.0.2.1")] {
            assert_eq!(host(both, "0.0.0.0:5060", four).unwrap(), "192.0.2.1");
            assert_eq!(host(both, "[::]:5060", six).unwrap(), "2001:db8::1");
            assert_eq!(host(both, "[::]:5060", "[::ffff:198.51.100.7]:5060").unwrap(), "192.0.2.1");
        }
        assert_eq!(host(("sip.example", ""), "[2001:db8::1]:5060", six).unwrap(), "sip.example");
    }

    #[test]
    fn without_an_advertised_address_of_its_family_a_peer_sees_the_listener() {
        let six = "[2001:db8:7::7]:5060";
        assert_eq!(host(("192.0.2.1", ""), "[2001:db8::1]:5060", six), None);
        assert_eq!(
            host(("192.0.2.1", ""), "[::]:5060", six).unwrap(),
            "192.0.2.1",
            "a wildcard is no address"
        );
    }
}
