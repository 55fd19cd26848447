//! An address on a network interface of this machine, for a while: the kernel takes it away when nobody prolongs that.

use std::io;
use std::net::IpAddr;

use pnet_datalink::{NetworkInterface, interfaces};
use rtnetlink::packet_route::address::{AddressAttribute, AddressFlags, CacheInfo};
use rtnetlink::{Handle, new_connection};

use super::announce::announce;
use super::probe::Probes;

/// How long the kernel leaves an address without a word; it looks once a second.
const LIFE_S: u32 = 2;

/// See the module.
pub(super) struct Interface {
    name: String,
    kernel: Handle,
}

impl Interface {
    /// To be called within a runtime.
    pub(super) fn open(name: &str) -> io::Result<Interface> {
        let (connection, kernel, _) = new_connection()?;
        tokio::spawn(connection);
        let interface = Interface { name: name.to_owned(), kernel };
        interface.find()?;
        Ok(interface)
    }

    /// It may have been made anew since the last time.
    fn find(&self) -> io::Result<NetworkInterface> {
        let found = interfaces().into_iter().find(|interface| interface.name == self.name);
        found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("no interface {}", self.name)))
    }

    /// Puts an address there, or prolongs its time.
    pub(super) async fn put(&self, address: IpAddr) -> io::Result<()> {
        let mut request = self.kernel.address().add(self.find()?.index, address, whole(address)).replace();
        // What this machine says on its own account does not leave from there.
        let ifa_preferred = if address.is_ipv6() { 0 } else { LIFE_S };
        let mut life = CacheInfo::default();
        (life.ifa_preferred, life.ifa_valid) = (ifa_preferred, LIFE_S);
        let attributes = &mut request.message_mut().attributes;
        attributes.push(AddressAttribute::CacheInfo(life));
        if address.is_ipv6() {
            // Another machine may have it for a moment still, and that must not keep it from here.
            attributes.push(AddressAttribute::Flags(AddressFlags::Nodad));
        }
        request.execute().await.map_err(io::Error::other)
    }

    /// Takes an address away.
    pub(super) async fn remove(&self, address: IpAddr) -> io::Result<()> {
        let message = {
            let mut request = self.kernel.address().add(self.find()?.index, address, whole(address));
            request.message_mut().clone()
        };
        self.kernel.address().del(message).execute().await.map_err(io::Error::other)
    }

    /// Starts to probe for other users of these addresses.
    pub(super) fn probe(&self, addresses: Vec<IpAddr>) -> Probes {
        Probes::start(self.name.clone(), addresses)
    }

    /// Tells the neighbours that it is here.
    pub(super) fn announce(&self, address: IpAddr) -> io::Result<()> {
        announce(&self.find()?, address)
    }
}

/// A prefix of the address alone.
fn whole(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}
