//! The variables of the provisioning templates, which are the same for all vendors.

use std::net::IpAddr;
use std::sync::LazyLock;

use jiff::Timestamp;
use serde::Serialize;
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::config_edge::HostEnv;
use tandem_api_core::sip_servers::{
    Server, address_for, has_third_site, listener, nodes_across_sites, port_of, server,
};
use tandem_state::config::{CodeTable, Device, Extension, Feature, ResourceEnv as _};
use tandem_state::registrations::legacy;
use tandem_state::{NodeRecord, State, TenantId, Transport};

use super::keys::Keys;
use super::time_zone::ZoneRule;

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
    /// The file sets the admin password and SRTP.
    secures: bool,
    pub(super) admin_password: String,
    transport: Transport,
    /// The SIP servers that have this transport. The first ones are in different sites.
    servers: Vec<Server>,
    /// The first two servers are in different sites, and the phone must be ready for the loss of either.
    two_sites: bool,
    /// The number of nodes that may send the phone a request.
    node_count: usize,
    /// The phone's permanent provisioning URL, with a trailing slash.
    url: String,
    /// The file leaves out the SIP accounts, their servers and all URLs, so that the phone keeps those that it has.
    keeps_account: bool,
    lines: Vec<Line<'a>>,
    /// The device has or had several lines, so the phone's other accounts are not its user's.
    owns_accounts: bool,
    /// The accounts that the template switches off.
    spare_lines: Vec<usize>,
    /// The number of handsets that a DECT base takes, and 0 for other phones.
    handsets: usize,
    keys: Keys,
    /// The models of the expansion modules, in the order of the chain.
    modules: &'a [String],
    /// The tenant's codes. Each is empty if it is switched off.
    voicemail_code: &'a str,
    pickup_code: &'a str,
    /// The phone may leave DND and forwarding to the server (`as-feature-event`).
    syncs_keys: bool,
    zone: ZoneRule,
    /// Empty if the file leaves the firmware alone.
    firmware_url: &'a str,
    /// The calling code of the tenant's dial rules, and that country's row of [`ANALOGUE_LINES`].
    country: &'a str,
    region: Option<&'static serde_json::Value>,
}

/// The tones, ringing, impedance and caller ID standard of analogue lines, by calling code.
static ANALOGUE_LINES: LazyLock<serde_json::Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("analogue_lines.json")).unwrap_or_default());

/// A SIP account of the phone.
#[derive(Debug, Serialize)]
struct Line<'a> {
    /// The account's number on the phone, from 1.
    position: usize,
    number: &'a str,
    name: &'a str,
    srtp: bool,
}

impl<'a> DeviceVariables<'a> {
    /// `None` for a phone in stock, and for one that must use TLS while no node has it.
    pub(super) fn of(
        view: &'a State,
        owner: TenantId,
        device: &'a Device,
        client: ClientNetwork,
    ) -> Option<DeviceVariables<'a>> {
        let (tenant, extension) = (view.tenant(owner)?, view.extension(owner, device.extension.as_deref()?)?);
        let nodes = nodes_for(view, &device.mac);
        let transport = transport_among(&nodes, device.chosen_transport(tenant))?;
        let mut servers: Vec<&NodeRecord> =
            nodes.iter().copied().filter(|node| port_of(node, transport).is_some()).collect();
        let first = *servers.first()?;
        // The sites alternate only among all nodes, and some may have another transport.
        if let Some(backup) = servers.iter().position(|node| node.site != first.site) {
            servers.swap(1, backup);
        }
        let now = i64::try_from(view.time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let extensions: Vec<&Extension> =
            device.all_lines().filter_map(|number| view.extension(owner, number)).collect();
        let lines = extensions.iter().enumerate();
        let lines = lines.map(|(at, &one)| Line {
            position: at + 1,
            number: &one.number,
            name: &one.name,
            srtp: one.srtp,
        });
        let (layout, owns_accounts) = (device.key_layout(), device.lines.is_some());
        let code = |feature: Feature| CodeTable::of(view, owner).code(feature).unwrap_or_default();
        let country = tenant.dial_rules.as_ref().map_or("", |rules| &rules.country);
        Some(DeviceVariables {
            mac: &device.mac,
            model: &device.model,
            name: &extension.name,
            number: &extension.number,
            domain: &tenant.domain,
            user: &device.mac,
            password: HostEnv.derive_secret(&device.secret.0),
            secures: device.managed_security == Some(true),
            admin_password: admin_password(device).unwrap_or_default(),
            transport,
            two_sites: has_third_site(view) && servers.get(1).is_some_and(|backup| backup.site != first.site),
            servers: servers.into_iter().map(|node| server(node, transport, client)).collect(),
            node_count: nodes.len(),
            url: permanent_url(view, device, client)?,
            keeps_account: false,
            lines: lines.collect(),
            owns_accounts,
            spare_lines: (extensions.len() + 1..=layout.lines).filter(|_| owns_accounts).collect(),
            handsets: if layout.is_dect { layout.lines } else { 0 },
            keys: Keys::of(view, owner, device, &extensions),
            modules: device.expansion_modules.as_deref().unwrap_or_default(),
            voicemail_code: code(Feature::Voicemail),
            pickup_code: code(Feature::Pickup),
            syncs_keys: !legacy::predates_feature_sync(view),
            zone: ZoneRule::of(&tenant.timezone, now.unwrap_or(Timestamp::UNIX_EPOCH)),
            firmware_url: tandem_state::config::Firmware::of(view, device)
                .map_or("", |firmware| &firmware.url),
            country,
            region: ANALOGUE_LINES.get(country),
        })
    }

    /// The variables for a phone that must be able to return to another system. They hold no secret.
    pub(super) fn keeping_account(self) -> DeviceVariables<'a> {
        DeviceVariables {
            keeps_account: true,
            password: String::new(),
            secures: false,
            admin_password: String::new(),
            url: String::new(),
            owns_accounts: false,
            spare_lines: Vec::new(),
            handsets: 0,
            syncs_keys: false,
            ..self
        }
    }
}

/// The phone's permanent provisioning URL, with a trailing slash.
pub(super) fn permanent_url(view: &State, device: &Device, client: ClientNetwork) -> Option<String> {
    let nodes = nodes_for(view, &device.mac);
    let published = nodes.iter().find(|node| node.public_provisioning_url().is_some());
    Some(provisioning_url(published.or(nodes.first())?, &device.secret.0, client))
}

/// A node's provisioning URL. If its host is one of the node's SIP addresses, it gets that of the client's family.
pub(super) fn provisioning_url(node: &NodeRecord, secret: &str, client: ClientNetwork) -> String {
    let url = node.provisioning_url(secret);
    let Some(own) = address_for(node, client).filter(|_| node.public_provisioning_url().is_none()) else {
        return url;
    };
    let start = |host: IpAddr| if host.is_ipv6() { format!("://[{host}]:") } else { format!("://{host}:") };
    node.sip_addresses().fold(url, |url, other| url.replacen(&start(other), &start(own), 1))
}

/// An unserved choice gives way to the first node's transport. TLS does not, because SRTP's keys would be readable.
fn transport_among(nodes: &[&NodeRecord], chosen: Option<Transport>) -> Option<Transport> {
    match chosen {
        Some(one) if nodes.iter().any(|node| port_of(node, one).is_some()) => chosen,
        Some(Transport::Tls) => None,
        _ => Some(listener(nodes.first()?).0),
    }
}

/// The password of a phone's own menus. It has only two letters, so that a keypad can enter it.
pub(super) fn admin_password(device: &Device) -> Option<String> {
    let derived = HostEnv.derive_secret(&format!("the menus of {}", device.secret.0));
    let digits = u128::from_str_radix(&derived, 16).ok()? % 10_u128.pow(14);
    (device.managed_security == Some(true)).then(|| format!("Ad{digits:014}"))
}

/// A phone's nodes. The MAC address rotates the list, which spreads phones over the nodes.
fn nodes_for<'a>(view: &'a State, mac: &str) -> Vec<&'a NodeRecord> {
    let rotation = u64::from_str_radix(mac, 16).ok().and_then(|mac| usize::try_from(mac).ok());
    nodes_across_sites(view, rotation.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use tandem_state::{Incarnation, NodeEpoch, NodeId, PhoneAccess, Role};

    use super::*;

    fn udp_node([first, second]: [&str; 2], api_url: &str) -> NodeRecord {
        NodeRecord {
            id: NodeId(1),
            name: "n1".into(),
            site: "east".into(),
            role: Role::Full,
            incarnation: Incarnation(1),
            epoch: NodeEpoch(1),
            cluster_address: "10.0.0.1:7400".into(),
            sip_advertise: first.into(),
            api_url: api_url.into(),
            version: "1.0.0".into(),
            apply_version: 5,
            draining: false,
            drain_reason: String::new(),
            phone_access: Some(PhoneAccess {
                transport: Transport::Udp,
                sip_port: 5060,
                other_ports: Default::default(),
                provisioning_url: None,
                second_sip_address: second.parse().ok(),
                rtp_addresses: Vec::new(),
                nat: None,
            }),
        }
    }

    #[test]
    fn a_phone_that_must_use_tls_gets_no_other_transport() {
        let node = udp_node(["192.0.2.1", ""], "");
        let given =
            [None, Some(Transport::Tcp), Some(Transport::Tls)].map(|one| transport_among(&[&node], one));
        assert_eq!(given, [Some(Transport::Udp), Some(Transport::Udp), None]);
    }

    /// The SIP server and the URL that a client gets from a node with these advertised hosts.
    fn given(hosts: [&str; 2], api_url: &str, client: &str) -> String {
        let node = udp_node(hosts, api_url);
        let client = ClientNetwork(client.parse().ok());
        format!("{} {}", server(&node, Transport::Udp, client).address, provisioning_url(&node, "s", client))
    }

    #[test]
    fn a_phone_gets_literal_addresses_in_its_own_family() {
        let (both, url) = (["192.0.2.1", "2001:db8::1"], "http://192.0.2.1:8080");
        let ipv4 = "192.0.2.1:5060 http://192.0.2.1:8080/provision/s/";
        assert_eq!(
            given(both, url, "2001:db8:7::"),
            "[2001:db8::1]:5060 http://[2001:db8::1]:8080/provision/s/"
        );
        assert_eq!(given(both, url, "198.51.100.7"), ipv4);
        assert_eq!(given(both, url, "behind a proxy"), ipv4);
        assert_eq!(given(["192.0.2.1", ""], url, "2001:db8:7::"), ipv4);
        assert_eq!(given(["2001:db8::1", "192.0.2.1"], "http://[2001:db8::1]:8080", "198.51.100.7"), ipv4);
    }

    #[test]
    fn a_host_name_serves_both_families() {
        let of = |hosts: [&str; 2]| given(hosts, "https://n1.example:443", "2001:db8:7::");
        assert_eq!(of(["n1.example", ""]), "n1.example:5060 https://n1.example:443/provision/s/");
        assert_eq!(
            of(["192.0.2.1", "2001:db8::1"]),
            "[2001:db8::1]:5060 https://n1.example:443/provision/s/"
        );
    }
}
