//! Detects this machine's name and addresses. It asks the kernel and the DNS, and no cloud's metadata service.

use std::fs::read_to_string;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs, UdpSocket};

use tandem_transport::http::is_public;

/// The name prefixes of interfaces that lead only to this machine's containers and guests.
const GUEST_INTERFACES: [&str; 8] = ["docker", "podman", "br-", "virbr", "veth", "cni", "lxc", "lxd"];
/// `IFA_F_TEMPORARY`, `IFA_F_DADFAILED`, `IFA_F_DEPRECATED` and `IFA_F_TENTATIVE`.
const UNSTABLE_FLAGS: u32 = 0x01 | 0x08 | 0x20 | 0x40;

pub(super) struct Machine {
    pub(super) host_name: String,
    /// The addresses that others may reach, with their interfaces. Those of the default route's interface are first.
    pub(super) addresses: Vec<(String, IpAddr)>,
    /// Whether a socket can be bound to the address.
    pub(super) has: fn(IpAddr) -> bool,
    pub(super) resolve: fn(&str) -> Vec<IpAddr>,
}

impl Machine {
    pub(super) fn detect() -> Machine {
        let file = |path: &str| read_to_string(path).unwrap_or_default();
        let (routes, stable) = (file("/proc/net/route"), stable_ipv6(&file("/proc/net/if_inet6")));
        let uplink = default_interface(&routes);
        let is_usable = |address: &IpAddr| match address {
            IpAddr::V4(address) => !address.is_loopback() && !address.is_link_local(),
            IpAddr::V6(address) => stable.contains(address),
        };
        let mut interfaces = pnet_datalink::interfaces();
        interfaces.sort_by_key(|interface| Some(interface.name.as_str()) != uplink);
        let mut addresses = Vec::new();
        for interface in interfaces.iter().filter(|interface| interface.is_up() && !interface.is_loopback()) {
            let name = interface.name.as_str();
            if Some(name) == uplink || !GUEST_INTERFACES.iter().any(|prefix| name.starts_with(prefix)) {
                let usable = interface.ips.iter().map(|network| network.ip()).filter(is_usable);
                addresses.extend(usable.map(|address| (name.to_owned(), address)));
            }
        }
        Machine {
            host_name: node_name(&file("/proc/sys/kernel/hostname")),
            addresses,
            has: |address| UdpSocket::bind((address, 0)).is_ok(),
            resolve: |name| {
                (name, 0).to_socket_addrs().into_iter().flatten().map(|found| found.ip()).collect()
            },
        }
    }

    /// Proposes the name that a join token prescribes, if it does.
    pub(super) fn named(self, name: Option<String>) -> Machine {
        Machine { host_name: name.unwrap_or(self.host_name), ..self }
    }

    pub(super) fn ips(&self) -> impl Iterator<Item = IpAddr> {
        self.addresses.iter().map(|(_, address)| *address)
    }

    /// One address of each family, public if possible. A private IPv6 address is of no use beside IPv4.
    pub(super) fn for_phones(&self) -> Vec<IpAddr> {
        let best = |is_ipv4: bool| {
            self.ips()
                .filter(|address| address.is_ipv4() == is_ipv4)
                .min_by_key(|address| !is_public(*address))
        };
        let (ipv4, ipv6) = (best(true), best(false));
        ipv4.into_iter().chain(ipv6.filter(|address| ipv4.is_none() || is_public(*address))).collect()
    }

    /// A private IPv4 address on an interface of its own, or else the address for phones.
    pub(super) fn for_cluster(&self, phones: &[IpAddr]) -> Option<IpAddr> {
        let first = phones.first().copied().or_else(|| self.for_phones().first().copied())?;
        let Some((outer, _)) = self.addresses.iter().find(|(_, address)| *address == first) else {
            return Some(first);
        };
        let inner = self.addresses.iter().filter(|(interface, _)| interface != outer);
        let mut inner = inner.map(|(_, address)| *address);
        Some(inner.find(|address| address.is_ipv4() && !is_public(*address)).unwrap_or(first))
    }

    /// The public IPv4 address of a name, if it is not on this machine: the outside of a 1:1 NAT.
    pub(super) fn behind_nat(&self, name: &str) -> Option<Ipv4Addr> {
        let mut outside = (self.resolve)(name).into_iter().filter(|one| is_public(*one) && !(self.has)(*one));
        outside.find_map(|address| match address {
            IpAddr::V4(address) => Some(address),
            IpAddr::V6(_) => None,
        })
    }
}

fn node_name(host_name: &str) -> String {
    let label = host_name.trim().split('.').next().unwrap_or_default();
    label.to_lowercase().replace('_', "-")
}

/// The interface of the first default route in `/proc/net/route`.
fn default_interface(routes: &str) -> Option<&str> {
    routes.lines().find_map(|line| match line.split_whitespace().collect::<Vec<_>>().as_slice() {
        [interface, "00000000", _, _, _, _, _, "00000000", ..] => Some(*interface),
        _ => None,
    })
}

/// The addresses in `/proc/net/if_inet6` that have global scope and last, unlike those of RFC 8981.
fn stable_ipv6(table: &str) -> Vec<Ipv6Addr> {
    let parse = |line: &str| match line.split_whitespace().collect::<Vec<_>>().as_slice() {
        [address, _, _, "00", flags, ..] if u32::from_str_radix(flags, 16).ok()? & UNSTABLE_FLAGS == 0 => {
            u128::from_str_radix(address, 16).ok().map(Ipv6Addr::from)
        }
        _ => None,
    };
    table.lines().filter_map(parse).collect()
}

#[cfg(test)]
impl Machine {
    /// A machine on which every name resolves to 192.0.1.9, which is not its own.
    pub(super) fn with(addresses: &[(&str, &str)]) -> Machine {
        Machine {
            host_name: "host".to_owned(),
            addresses: addresses.iter().map(|(name, ip)| ((*name).to_owned(), ip.parse().unwrap())).collect(),
            has: |address| address != IpAddr::from([192, 0, 1, 9]),
            resolve: |_| vec![IpAddr::from([127, 0, 1, 1]), IpAddr::from([192, 0, 1, 9])],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposals(addresses: &[(&str, &str)]) -> String {
        let machine = Machine::with(addresses);
        let phones = machine.for_phones();
        format!("{phones:?} {:?}", machine.for_cluster(&phones))
    }

    #[test]
    fn phones_get_public_addresses_and_the_cluster_a_private_network() {
        let both = [("eth0", "10.9.0.5"), ("eth0", "192.0.1.1"), ("eth0", "2a01::1"), ("eth1", "10.0.0.1")];
        assert_eq!(proposals(&both), "[192.0.1.1, 2a01::1] Some(10.0.0.1)");
        assert_eq!(proposals(&[("eth0", "10.0.0.1"), ("eth0", "fd00::1")]), "[10.0.0.1] Some(10.0.0.1)");
        assert_eq!(proposals(&[("eth0", "fd00::1")]), "[fd00::1] Some(fd00::1)");
        assert_eq!(proposals(&[]), "[] None");
    }

    #[test]
    fn temporary_and_link_local_ipv6_addresses_are_left_out() {
        let table = "2a010000000000001111222233334444 02 40 00 01 eth0\n\
                     2a010000000000000000000000000001 02 40 00 80 eth0\n\
                     fe800000000000000000000000000001 02 40 20 80 eth0\n";
        assert_eq!(stable_ipv6(table), ["2a01::1".parse::<Ipv6Addr>().unwrap()]);
    }

    #[test]
    fn the_default_route_names_the_uplink() {
        let routes = "Iface Destination Gateway Flags RefCnt Use Metric Mask MTU\n\
                      tun0 00000000 00000000 0001 0 0 0 00000080 0\n\
                      eth1 00000000 0100000A 0003 0 0 0 00000000 0\n";
        assert_eq!((default_interface(routes), default_interface("")), (Some("eth1"), None));
    }

    #[test]
    fn a_host_name_becomes_a_node_name() {
        assert_eq!(node_name("PBX_1.example.net\n"), "pbx-1");
    }
}
