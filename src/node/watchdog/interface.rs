//! Adds addresses to a network interface with a short lifetime. The kernel removes an address that is not renewed.

use std::io;
use std::net::IpAddr;

use pnet_datalink::{NetworkInterface, interfaces};
use rtnetlink::packet_route::address::{AddressAttribute, AddressFlags, CacheInfo};
use rtnetlink::{Handle, new_connection};

use super::announce::announce;
use super::probe::Probes;

/// The lifetime of an address. The kernel checks for expiry once a second.
const LIFE_S: u32 = 2;

/// A network interface, managed through netlink.
pub(super) struct Interface {
    name: String,
    netlink: Handle,
}

impl Interface {
    /// Must be called inside a Tokio runtime.
    pub(super) fn open(name: &str) -> io::Result<Interface> {
        let (connection, netlink, _) = new_connection()?;
        tokio::spawn(connection);
        let interface = Interface { name: name.to_owned(), netlink };
        interface.find()?;
        Ok(interface)
    }

    /// Looks the interface up each time, because it may have been recreated.
    fn find(&self) -> io::Result<NetworkInterface> {
        let found = interfaces().into_iter().find(|interface| interface.name == self.name);
        found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("no interface {}", self.name)))
    }

    /// Adds an address or renews its lifetime.
    pub(super) async fn put(&self, address: IpAddr) -> io::Result<()> {
        let mut request =
            self.netlink.address().add(self.find()?.index, address, host_prefix_len(address)).replace();
        // Deprecate an IPv6 address, so that the kernel does not pick it as the source of this machine's own traffic.
        let ifa_preferred = if address.is_ipv6() { 0 } else { LIFE_S };
        let mut life = CacheInfo::default();
        (life.ifa_preferred, life.ifa_valid) = (ifa_preferred, LIFE_S);
        let attributes = &mut request.message_mut().attributes;
        attributes.push(AddressAttribute::CacheInfo(life));
        if address.is_ipv6() {
            // Skip duplicate address detection: the previous holder may still have the address for a moment.
            attributes.push(AddressAttribute::Flags(AddressFlags::Nodad));
        }
        request.execute().await.map_err(io::Error::other)
    }

    /// Removes an address.
    pub(super) async fn remove(&self, address: IpAddr) -> io::Result<()> {
        let message = {
            let mut request =
                self.netlink.address().add(self.find()?.index, address, host_prefix_len(address));
            request.message_mut().clone()
        };
        self.netlink.address().del(message).execute().await.map_err(io::Error::other)
    }

    /// Starts to probe for other users of these addresses.
    pub(super) fn probe(&self, addresses: Vec<IpAddr>) -> Probes {
        Probes::start(self.name.clone(), addresses)
    }

    /// Announces the address on the link.
    pub(super) fn announce(&self, address: IpAddr) -> io::Result<()> {
        announce(&self.find()?, address)
    }
}

/// The prefix length of a single host.
fn host_prefix_len(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}
