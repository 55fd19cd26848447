//! Finds trunks by their owner and by a source address, so that a call's cost does not grow with other tenants' trunks.

use std::any::Any;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use crate::bounds::TRUNKS_MAX;
use crate::config::{Network, Trunk};
use crate::tables::OrdMap;

/// A part of the configuration's index. Each result is in the order of the trunks' names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TrunkIndex {
    /// The trunks without a `tenant`, by name.
    shared: OrdMap<String, Arc<Trunk>>,
    /// The other trunks, by their tenant's name and their own.
    own: OrdMap<(String, String), Arc<Trunk>>,
    /// By the prefix length and the first address of each network in `from`, and by name.
    sources: OrdMap<(u8, IpAddr, String), Arc<Trunk>>,
}

/// The first address of the network with this prefix length that has `address`.
fn first_address(address: IpAddr, bits: u8) -> IpAddr {
    match address {
        IpAddr::V4(one) => {
            IpAddr::V4((one.to_bits() & !u32::MAX.checked_shr(bits.into()).unwrap_or(0)).into())
        }
        IpAddr::V6(one) => {
            IpAddr::V6((one.to_bits() & !u128::MAX.checked_shr(bits.into()).unwrap_or(0)).into())
        }
    }
}

fn source_key(trunk: &Trunk, network: &Network) -> (u8, IpAddr, String) {
    (network.bits, first_address(network.address, network.bits), trunk.name.clone())
}

impl TrunkIndex {
    /// The provider's trunks, including those to Teams.
    pub fn shared(&self) -> impl Iterator<Item = &Trunk> {
        self.shared.values().map(|trunk| &**trunk)
    }

    /// The own trunks of the tenant with this name.
    pub fn of_tenant<'a>(&'a self, tenant: &str) -> impl Iterator<Item = &'a Trunk> + use<'a> {
        let owner = tenant.to_owned();
        let rows = self.own.range((owner.clone(), String::new())..);
        rows.take_while(move |((of, _), _)| *of == owner).map(|(_, trunk)| &**trunk)
    }

    /// The trunks whose `from` has this address.
    pub fn at_source(&self, address: IpAddr) -> Vec<&Trunk> {
        self.overlapping(Network::of_host(address))
    }

    /// The trunks that have a network in `from` which overlaps this one. It takes one lookup for each prefix length in
    /// use.
    pub(super) fn overlapping(&self, network: Network) -> Vec<&Trunk> {
        let (lowest, last) = (IpAddr::from([0_u8; 4]), *network.range().end());
        let mut found: BTreeMap<&str, &Trunk> = BTreeMap::new();
        let mut next = Some(0_u8);
        while let Some(least) = next
            && let Some((key, _)) = self.sources.range((least, lowest, String::new())..).next()
        {
            let bits = key.0;
            let rows = self.sources.range((bits, first_address(network.address, bits), String::new())..);
            for (_, trunk) in rows.take_while(|(key, _)| key.0 == bits && key.1 <= last) {
                if trunk.from.iter().any(|from| from.overlaps(network)) {
                    found.insert(trunk.name.as_str(), &**trunk);
                }
            }
            next = bits.checked_add(1);
        }
        found.into_values().collect()
    }

    /// The number of the own trunks of all tenants.
    pub(super) fn own_count(&self) -> usize {
        self.own.len()
    }

    /// Whether the resource is a trunk that the limit on the provider's trunks lets in. Tenants' trunks have their own
    /// limits.
    pub(crate) fn has_room_for(&self, resource: &dyn Any) -> bool {
        let trunk = resource.downcast_ref::<Trunk>();
        trunk.is_some_and(|trunk| trunk.tenant.is_some() || self.shared.len() < TRUNKS_MAX)
    }

    /// Follows the creation of any resource.
    pub(crate) fn add(&mut self, resource: &dyn Any) {
        let Some(trunk) = resource.downcast_ref::<Trunk>() else { return };
        let row = Arc::new(trunk.clone());
        for network in &trunk.from {
            self.sources.insert(source_key(trunk, network), Arc::clone(&row));
        }
        match &trunk.tenant {
            Some(owner) => self.own.insert((owner.clone(), trunk.name.clone()), row),
            None => self.shared.insert(trunk.name.clone(), row),
        };
    }

    /// Follows the removal of any resource.
    pub(crate) fn remove(&mut self, resource: &dyn Any) {
        let Some(trunk) = resource.downcast_ref::<Trunk>() else { return };
        for network in &trunk.from {
            self.sources.remove(&source_key(trunk, network));
        }
        match &trunk.tenant {
            Some(owner) => self.own.remove(&(owner.clone(), trunk.name.clone())),
            None => self.shared.remove(&trunk.name),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trunk(name: &str, tenant: Option<&str>, from: &[&str]) -> Trunk {
        let from = from.iter().map(|network| network.parse().unwrap()).collect();
        Trunk { name: name.into(), tenant: tenant.map(str::to_owned), from, ..Trunk::default() }
    }

    fn names<'a>(trunks: impl IntoIterator<Item = &'a Trunk>) -> String {
        trunks.into_iter().map(|trunk| trunk.name.as_str()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn trunks_are_found_by_owner_and_by_address() {
        let all = [
            trunk("a", Some("acme"), &["192.0.2.7", "2001:db8::/32"]),
            trunk("b", None, &["192.0.2.0/24", "192.0.2.0/28"]),
            trunk("c", Some("acme-2"), &["192.0.3.0/24", "2001:db8::1"]),
        ];
        let mut index = TrunkIndex::default();
        for one in &all {
            index.add(one);
        }
        assert_eq!([names(index.shared()), names(index.of_tenant("acme"))], ["b", "a"]);
        let sources = ["192.0.2.7", "::ffff:192.0.2.200", "192.0.4.1", "2001:db8::1", "2001:db9::1"];
        let found = sources.map(|source| names(index.at_source(source.parse().unwrap())));
        assert_eq!(found, ["a b", "b", "", "a c", ""]);
        assert_eq!(names(index.overlapping("192.0.0.0/16".parse().unwrap())), "a b c");
        for one in &all {
            index.remove(one);
        }
        assert_eq!(index, TrunkIndex::default());
    }
}
