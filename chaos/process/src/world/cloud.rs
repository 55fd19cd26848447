//! Nodes behind a cloud's 1:1 NAT, whose gateway `network/namespaces.sh` builds. The cloud ignores ARP: it moves a service
//! address by a route, some time after a node's `[service] command` has asked for it.

use std::fs::{self, Permissions};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::unix::fs::PermissionsExt as _;

use super::World;
use crate::network::NetworkMode;

/// The address that the gateway maps to a private one.
fn public(private: Ipv4Addr) -> Ipv4Addr {
    let [.., last] = private.octets();
    Ipv4Addr::new(10, 88, 0, last)
}

/// The private service address. It differs from that of other scripts, because its routes outlast the run.
pub(super) fn service(index: usize) -> Ipv4Addr {
    Ipv4Addr::new(10, 77, 0, 61_u8.saturating_add(u8::try_from(index).unwrap_or(u8::MAX)))
}

impl World {
    /// A node's SIP address for phones on this host.
    pub(crate) fn sip_from(&self, host: Ipv4Addr, index: usize) -> SocketAddrV4 {
        match host.octets() {
            [192, 168, 78, _] => SocketAddrV4::new(public(service(index)), 5060),
            _ => self.sip(index),
        }
    }

    /// The address of a phone host behind NAT. In a cloud script, it reaches only the public addresses.
    pub(crate) fn phones_behind_nat(&self, number: usize) -> Option<Ipv4Addr> {
        let [a, b, c, d] = self.network_mode.phones_behind_nat(number)?.octets();
        Some(Ipv4Addr::new(a, b, if self.cloud_move_ms.is_some() { 78 } else { c }, d))
    }

    /// Writes the node's command, and returns its `[sip]`, `[rtp]` and `[service]`.
    pub(super) fn write_cloud_config(&self, index: usize, move_ms: u32) -> anyhow::Result<String> {
        let NetworkMode::Namespaces { prefix } = &self.network_mode else {
            anyhow::bail!("cloud_move_ms needs --namespaces yes, which needs root")
        };
        let (host, service) = (self.network_mode.node(index), service(index));
        let command = self.folder(index).join("move");
        let script = format!(
            "#!/bin/sh -e\n\
             [ \"$1\" = take ] || exec ip address flush dev eth0 to \"$2/32\"\n\
             ip netns exec {prefix}-5 nft add element ip cloud moving \"{{ $2 timeout {move_ms}ms }}\"\n\
             ip address replace \"$2/32\" dev eth0\n\
             sleep {move_ms}e-3\n\
             for router in 0 5; do ip -n {prefix}-$router route replace \"$2/32\" via {host}; done\n"
        );
        fs::write(&command, script)?;
        fs::set_permissions(&command, Permissions::from_mode(0o755))?;
        let (public_host, public_service, (first, last)) = (public(host), public(service), self.rtp_ports());
        Ok(format!(
            "[sip]\nudp = [\"{host}:5060\"]\ntcp = [\"{host}:5060\"]\nlocal_networks = [\"10.77.0.0/24\"]\n\
             [rtp]\nadvertise = \"{public_host}\"\nports = \"{first}-{last}\"\n\
             [service]\naddresses = [{{ local = \"{service}\", public = \"{public_service}\" }}]\n\
             command = \"move\"\n"
        ))
    }
}
