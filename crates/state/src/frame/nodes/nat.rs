//! A node behind 1:1 NAT: the public address of each of its own, and the peers that need no NAT to reach it.

use std::net::IpAddr;

use tandem_callflow::reason;
use tandem_encoding::Record;

use crate::bounds::invalid;
use crate::config::Network;
use crate::ids::NodeId;
use crate::nodes::Nodes;
use crate::outcome::Refusal;

/// An address of a machine, and the address that the NAT maps to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AddressPair {
    #[n(1)]
    pub local: IpAddr,
    #[n(2)]
    pub public: IpAddr,
}

/// The NAT in front of a node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Nat {
    /// The service addresses that have a public address, and the RTP address if it has one.
    #[n(1)]
    pub pairs: Vec<AddressPair>,
    /// Peers in these networks get the local addresses.
    #[n(2)]
    pub local_networks: Vec<Network>,
}

impl Nat {
    /// The most entries of each list.
    pub const ENTRIES_MAX: usize = 32;

    /// The public address of a local one, if it has one.
    pub fn public_of(&self, local: IpAddr) -> Option<IpAddr> {
        self.pairs.iter().find(|pair| pair.local == local).map(|pair| pair.public)
    }

    /// The local address behind a public one.
    pub fn local_of(&self, public: IpAddr) -> Option<IpAddr> {
        self.pairs.iter().find(|pair| pair.public == public).map(|pair| pair.local)
    }

    /// Whether the peer is on the node's side of the NAT.
    pub fn is_inside(&self, peer: IpAddr) -> bool {
        self.local_networks.iter().any(|network| network.contains(peer))
    }

    pub(crate) fn check(&self) -> Result<(), Refusal> {
        let most = Nat::ENTRIES_MAX;
        let is_valid = |network: &Network| network.bits <= if network.address.is_ipv4() { 32 } else { 128 };
        if self.pairs.len().max(self.local_networks.len()) > most || !self.local_networks.iter().all(is_valid)
        {
            return Err(invalid("node.nat", reason!(BadList, "must have at most {most} valid entries")));
        }
        Ok(())
    }
}

impl Nodes {
    /// The NAT that a node has announced.
    pub(crate) fn nat_of(&self, node: NodeId) -> Option<&Nat> {
        self.records.get(&node)?.phone_access.as_ref()?.nat.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{flow, node, started};
    use crate::{Flow, NodeRecord, PhoneAccess, ServiceAddress, Transport};

    fn nat() -> Nat {
        let pair = |host| AddressPair { local: [10, 0, 0, host].into(), public: [192, 0, 2, host].into() };
        Nat { pairs: vec![pair(11), pair(21), pair(1)], local_networks: vec!["10.0.0.0/16".parse().unwrap()] }
    }

    /// The host for a peer at `remote` of node 1's address `10.0.0.HOST`. Node 2 holds its service addresses.
    fn host(transport: Transport, host: u8, remote: [u8; 4]) -> Option<String> {
        let access = PhoneAccess {
            transport: Transport::Udp,
            sip_port: 5060,
            other_ports: Default::default(),
            provisioning_url: None,
            second_sip_address: None,
            rtp_addresses: Vec::new(),
            nat: Some(nat()),
        };
        let mut state = started();
        let record = NodeRecord { sip_advertise: "192.0.2.11".into(), phone_access: Some(access), ..node(1) };
        state.nodes.records.insert(NodeId(1), record);
        for host in [11, 21] {
            let moved = ServiceAddress { home: NodeId(1), holder: NodeId(2) };
            state.nodes.service_addresses.insert([10, 0, 0, host].into(), moved);
        }
        let (local, remote) = (([10, 0, 0, host], 5060).into(), (remote, 5060).into());
        state.nodes.advertised_host(&Flow { local, remote, ..flow(1, transport) })
    }

    #[test]
    fn a_peer_outside_sees_the_public_address_of_the_one_that_it_uses() {
        for used in [11, 21, 1] {
            assert_eq!(host(Transport::Udp, used, [198, 51, 100, 7]), Some(format!("192.0.2.{used}")));
        }
        assert_eq!(host(Transport::Tcp, 1, [198, 51, 100, 7]).unwrap(), "192.0.2.11");
    }

    #[test]
    fn a_peer_inside_sees_the_local_address_unless_it_checks_a_certificate() {
        assert_eq!(host(Transport::Udp, 11, [10, 0, 7, 7]), None);
        assert_eq!(host(Transport::Tcp, 11, [10, 0, 7, 7]), None);
        assert_eq!(host(Transport::Tls, 11, [10, 0, 7, 7]).unwrap(), "192.0.2.11");
    }

    #[test]
    fn a_prefix_that_is_longer_than_its_address_is_refused() {
        let local_networks = vec![Network { address: [10, 0, 0, 0].into(), bits: 33 }];
        assert!(nat().check().is_ok() && Nat { local_networks, ..nat() }.check().is_err());
    }
}
