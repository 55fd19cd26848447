//! The variables of the provisioning templates, which are the same for all vendors.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::Serialize;
use tandem_state::config::{Device, ResourceEnv as _};
use tandem_state::{NodeRecord, Role, State, TenantId, Transport};

use super::time_zone::ZoneRule;
use crate::config_edge::HostEnv;

/// The transport and port that are assumed of a node that has not announced its own.
const DEFAULT_LISTENER: (Transport, u16) = (Transport::Udp, 5060);

/// The variables of a file that is the same for all phones of a model.
#[derive(Debug, Serialize)]
pub(super) struct LinkVariables {
    /// The URL of the link that the phone used.
    pub(super) url: String,
}

/// The variables of a device's files.
#[derive(Debug, Serialize)]
pub(super) struct DeviceVariables<'a> {
    mac: &'a str,
    model: &'a str,
    name: &'a str,
    number: &'a str,
    domain: &'a str,
    /// The SIP authentication name.
    user: &'a str,
    pub(super) password: String,
    transport: Transport,
    /// The SIP servers that have this transport. The first ones are in different sites.
    servers: Vec<Server<'a>>,
    /// The first two servers are in different sites, and the phone must be ready for the loss of either.
    two_sites: bool,
    /// The number of nodes that may send the phone a request.
    node_count: usize,
    /// The phone's permanent provisioning URL, with a trailing slash.
    url: String,
    side_keys: Vec<BlfKey<'a>>,
    /// The keys at the screen, from the second on.
    line_keys: Vec<BlfKey<'a>>,
    zone: ZoneRule,
}

#[derive(Debug, Serialize)]
struct Server<'a> {
    host: &'a str,
    port: u16,
    /// `host:port`, with an IPv6 address in brackets.
    address: String,
}

/// A key of the phone. An unused one has an empty number and label, and the template clears it.
#[derive(Debug, Serialize)]
struct BlfKey<'a> {
    /// The key's number on the phone, from 1.
    position: usize,
    number: &'a str,
    label: &'a str,
}

impl<'a> DeviceVariables<'a> {
    /// `None` for a phone in stock.
    pub(super) fn of(view: &'a State, owner: TenantId, device: &'a Device) -> Option<DeviceVariables<'a>> {
        let (tenant, extension) = (view.tenant(owner)?, view.extension(owner, device.extension.as_deref()?)?);
        let nodes = nodes_for(view, &device.mac);
        let first = *nodes.first()?;
        let (transport, _) = listener(first);
        let mut servers: Vec<&NodeRecord> =
            nodes.iter().copied().filter(|node| listener(node).0 == transport).collect();
        // The sites alternate only among all nodes, and some may have another transport.
        if let Some(backup) = servers.iter().position(|node| node.site != first.site) {
            servers.swap(1, backup);
        }
        let now = i64::try_from(view.time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let (side_keys, line_keys) = blf_keys(view, owner, device);
        Some(DeviceVariables {
            mac: &device.mac,
            model: &device.model,
            name: &extension.name,
            number: &extension.number,
            domain: &tenant.domain,
            user: &device.mac,
            password: HostEnv.derive_secret(&device.secret.0),
            transport,
            two_sites: has_third_site(view) && servers.get(1).is_some_and(|backup| backup.site != first.site),
            servers: servers.into_iter().map(server).collect(),
            node_count: nodes.len(),
            url: permanent_url(view, device)?,
            side_keys,
            line_keys,
            zone: ZoneRule::of(&tenant.timezone, now.unwrap_or(Timestamp::UNIX_EPOCH)),
        })
    }
}

/// The phone's permanent provisioning URL, with a trailing slash.
pub(super) fn permanent_url(view: &State, device: &Device) -> Option<String> {
    let nodes = nodes_for(view, &device.mac);
    let published = nodes.iter().find(|node| node.public_provisioning_url().is_some());
    Some(published.or(nodes.first())?.provisioning_url(&device.secret.0))
}

/// Deals the device's extensions out to the model's side keys, and then to its line keys.
fn blf_keys<'a>(view: &'a State, owner: TenantId, device: &'a Device) -> (Vec<BlfKey<'a>>, Vec<BlfKey<'a>>) {
    let mut numbers = device.keys.iter().map(String::as_str);
    let mut next_key = |position: usize| {
        let number = numbers.next().unwrap_or_default();
        let name = view.extension(owner, number).map(|extension| extension.name.as_str());
        BlfKey { position, number, label: name.filter(|name| !name.is_empty()).unwrap_or(number) }
    };
    let layout = device.key_layout();
    let side_keys = (1..=layout.side_keys).map(&mut next_key).collect();
    (side_keys, (2..=layout.line_keys).map(next_key).collect())
}

/// Whether the cluster spans three sites. With fewer, its quorum depends on one of them.
pub(crate) fn has_third_site(view: &State) -> bool {
    view.nodes.records().values().map(|node| &node.site).collect::<BTreeSet<_>>().len() >= 3
}

/// The transport and port at which provisioned phones reach a node.
pub(crate) fn listener(node: &NodeRecord) -> (Transport, u16) {
    node.phone_access.as_ref().map_or(DEFAULT_LISTENER, |access| (access.transport, access.sip_port))
}

fn server(node: &NodeRecord) -> Server<'_> {
    let (host, (_, port)) = (node.sip_advertise.as_str(), listener(node));
    let address = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
    Server { host, port, address }
}

/// The host and port at which phones reach a node.
pub(crate) fn sip_address(node: &NodeRecord) -> String {
    server(node).address
}

/// A phone's nodes. The MAC address rotates the list, which spreads phones over the nodes.
fn nodes_for<'a>(view: &'a State, mac: &str) -> Vec<&'a NodeRecord> {
    let rotation = u64::from_str_radix(mac, 16).ok().and_then(|mac| usize::try_from(mac).ok());
    nodes_across_sites(view, rotation.unwrap_or_default())
}

/// The full nodes, alternating between sites, so that a phone's backup server is in another site.
pub(crate) fn nodes_across_sites(view: &State, rotation: usize) -> Vec<&NodeRecord> {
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
