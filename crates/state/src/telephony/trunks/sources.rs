//! The source addresses that authenticate trunks and PBXs. No address may lead to two owners by accident, so an overlap
//! is refused with the name of the other party.

use std::net::{IpAddr, SocketAddr};

use tandem_callflow::reason;

use super::legacy;
use crate::config::{Common, Extension, Kind, Network, Trunk, ValidationError};
use crate::ids::TenantId;
use crate::tables::{OrdMap, State};

/// The networks of all PBXs by their first address, each with its tenant and extension. They do not overlap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PbxNetworks(OrdMap<IpAddr, (Network, TenantId, String)>);

impl PbxNetworks {
    pub(crate) fn add(&mut self, tenant: TenantId, extension: &str, networks: &[Network]) {
        for network in networks {
            self.0.insert(network.address, (*network, tenant, extension.to_owned()));
        }
    }

    pub(crate) fn remove(&mut self, networks: &[Network]) {
        for network in networks {
            self.0.remove(&network.address);
        }
    }

    /// The PBX whose networks contain the address.
    pub fn find(&self, address: IpAddr) -> Option<(TenantId, &str)> {
        let (_, (network, tenant, extension)) = self.0.get_prev(&address.to_canonical())?;
        network.contains(address).then_some((*tenant, extension.as_str()))
    }

    /// The PBXs that have a network which overlaps this one.
    fn overlapping(&self, network: Network) -> impl Iterator<Item = (TenantId, &str)> {
        let within =
            self.0.range(network.range()).map(|(_, (_, tenant, extension))| (*tenant, extension.as_str()));
        self.find(network.address).into_iter().chain(within)
    }
}

/// The PBXs whose `address` is in the network.
fn pbxs_at(common: &Common, network: Network) -> impl Iterator<Item = (TenantId, &str)> {
    let claims = common.index().claims.range((Kind::Extension, String::new())..);
    let claims = claims.take_while(|((kind, _), _)| *kind == Kind::Extension);
    claims.filter_map(move |((_, address), (tenant, extension))| {
        network.contains(address.parse::<SocketAddr>().ok()?.ip()).then_some((*tenant, extension.as_str()))
    })
}

fn trunks_at(common: &Common, network: Network) -> impl Iterator<Item = &Trunk> {
    common.index().trunks.overlapping(network).into_iter()
}

fn pbx_name(common: &Common, (tenant, extension): (TenantId, &str)) -> String {
    format!("PBX {}/{extension}", common.tenant_name(tenant))
}

fn trunk_name(trunk: &Trunk) -> String {
    format!("trunk {}", trunk.name)
}

fn refuse_overlap(
    field: &'static str,
    network: Network,
    other: Option<String>,
) -> Result<(), ValidationError> {
    let Some(other) = other else { return Ok(()) };
    Err(ValidationError::new(
        field,
        reason!(Duplicate, "has {network}, which overlaps the addresses of {other}"),
    ))
}

/// Whether a trunk can share a source address with those of other owners. A tenant's trunk must then have a setting by
/// which its calls are recognised.
fn can_share(trunk: &Trunk) -> bool {
    trunk.tenant.is_none() || trunk.registers() || !trunk.brings.is_empty() || !trunk.domain.is_empty()
}

pub(super) fn check_trunk(common: &Common, trunk: &Trunk) -> Result<(), ValidationError> {
    let is_rival = |other: &&Trunk| {
        other.name != trunk.name && other.tenant != trunk.tenant && !(can_share(trunk) && can_share(other))
    };
    trunk.from.iter().try_for_each(|network| {
        let by_address = || trunk.tenant.as_ref().and_then(|_| pbxs_at(common, *network).next());
        let pbx = common.index().pbx_networks.overlapping(*network).next().or_else(by_address);
        let rival = || trunks_at(common, *network).find(is_rival).map(trunk_name);
        refuse_overlap("from", *network, pbx.map(|pbx| pbx_name(common, pbx)).or_else(rival))
    })
}

/// A PBX at a node's address would get no call: each would come back to the cluster, as one from that PBX.
pub(crate) fn check_pbx_is_no_node(
    state: &State,
    tenant: TenantId,
    extension: &Extension,
) -> Result<(), ValidationError> {
    let address_of = |extension: &Extension| extension.pbx.as_deref()?.static_address();
    let former = state.extension(tenant, &extension.number).and_then(address_of);
    let new = address_of(extension).filter(|new| Some(*new) != former && !legacy::accepts_node_as_pbx(state));
    let Some((address, node)) = new.and_then(|new| Some((new, &state.nodes.listening_at(new)?.name))) else {
        return Ok(());
    };
    Err(ValidationError::new(
        "pbx",
        reason!(Duplicate, "has {address}, which is the SIP address of node {node}"),
    ))
}

pub(crate) fn check_pbx(
    common: &Common,
    tenant: TenantId,
    extension: &Extension,
) -> Result<(), ValidationError> {
    let Some(pbx) = extension.pbx.as_deref() else { return Ok(()) };
    let is_other = |other: &(TenantId, &str)| *other != (tenant, extension.number.as_str());
    let by_network = |network: Network| common.index().pbx_networks.overlapping(network).find(is_other);
    for network in pbx.source_networks().iter().copied() {
        let other = by_network(network).or_else(|| pbxs_at(common, network).find(is_other));
        let trunk = || trunks_at(common, network).next().map(trunk_name);
        refuse_overlap("pbx", network, other.map(|other| pbx_name(common, other)).or_else(trunk))?;
    }
    let Some(host) = pbx.static_address().map(|address| Network::of_host(address.ip())) else {
        return Ok(());
    };
    let trunk = || trunks_at(common, host).find(|trunk| trunk.tenant.is_some()).map(trunk_name);
    refuse_overlap("pbx", host, by_network(host).map(|other| pbx_name(common, other)).or_else(trunk))
}
