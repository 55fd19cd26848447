//! Makes `tandem doctor` report an address family that a node serves only in part, or that only other nodes have.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_state::NodeRecord;

use crate::config::Config;
use crate::config::addresses::name;

/// The other nodes' records can change while this node runs.
const INTERVAL: Duration = Duration::from_secs(5);
/// The advertised name is resolved once in this many intervals.
const INTERVALS_PER_LOOKUP: u32 = 12;
/// One address of each family.
const FAMILIES: [IpAddr; 2] = [IpAddr::V4(Ipv4Addr::UNSPECIFIED), IpAddr::V6(Ipv6Addr::UNSPECIFIED)];

pub(super) async fn serve(cluster: Cluster, config: Config) {
    let advice = "give `[sip]` and `[rtp]` the same address families on all nodes; see docs/guide/ipv6.md";
    loop {
        let mut faults = own_faults(&config, &advertised(&config).await);
        faults.extend(unbound(&config));
        for _ in 0..INTERVALS_PER_LOOKUP {
            let of_peers = missing_families(&config, cluster.view().nodes.records().values());
            cluster.warn("address families", faults.iter().cloned().chain(of_peers), advice);
            tokio::time::sleep(INTERVAL).await;
        }
    }
}

/// The addresses to which Via and Contact direct a phone.
async fn advertised(config: &Config) -> Vec<IpAddr> {
    let found = tokio::net::lookup_host((config.sip_advertise.as_str(), 0)).await;
    found.into_iter().flatten().map(|address| address.ip()).chain(config.second_sip_address).collect()
}

fn has(family: IpAddr, addresses: &[IpAddr]) -> bool {
    addresses.iter().any(|address| address.is_ipv4() == family.is_ipv4())
}

/// The families in which phones can signal, but not hear or come back.
fn own_faults(config: &Config, advertised: &[IpAddr]) -> Vec<String> {
    let listeners = config.sip_udp.iter().chain(&config.sip_tcp).chain(&config.sip_tls).map(SocketAddr::ip);
    let listeners: Vec<IpAddr> = listeners.filter(|address| !address.is_loopback()).collect();
    let (media, mut faults) = (config.rtp_addresses(), Vec::new());
    for family in FAMILIES.into_iter().filter(|family| has(*family, &listeners)) {
        let shown = name(family);
        if !has(family, &media) {
            faults.push(format!("SIP listens on {shown}, but RTP does not: {shown}-only phones cannot call"));
        }
        // A name that does not resolve at all is the subject of another check.
        if !advertised.is_empty() && !has(family, advertised) {
            faults.push(format!("SIP listens on {shown}, but sip.advertise has no {shown} address"));
        }
    }
    faults
}

/// The RTP addresses that cannot be bound. Each call needs all of them.
fn unbound(config: &Config) -> Vec<String> {
    let listen = std::iter::once(config.rtp_listen).chain(config.rtp_ipv6.map(|rtp| IpAddr::V6(rtp.listen)));
    let fault = |address: IpAddr| {
        let error = UdpSocket::bind((address, 0)).err()?;
        Some(format!("rtp.listen has {address}, which cannot be bound, so all calls fail: {error}"))
    };
    listen.filter_map(fault).collect()
}

/// The families in which another node relays media, and this one does not.
fn missing_families<'a>(config: &Config, nodes: impl Iterator<Item = &'a NodeRecord>) -> Vec<String> {
    let full = nodes.filter(|node| node.role == tandem_state::Role::Full);
    let peers: Vec<_> = full.filter_map(|node| Some((&node.name, node.phone_access.as_ref()?))).collect();
    let fault = |family: IpAddr| {
        let (peer, _) = peers.iter().find(|(_, access)| has(family, &access.rtp_addresses))?;
        let shown = name(family);
        Some(format!(
            "{peer} relays media over {shown}, but this node does not: it cannot take over such calls"
        ))
    };
    FAMILIES.into_iter().filter(|family| !has(*family, &config.rtp_addresses())).filter_map(fault).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(more: &str) -> Config {
        let sip = "[sip]\nudp = ['192.0.2.1:5060', '[2001:db8::1]:5060']";
        Config::parse(&format!("[node]\nname = 'n1'\n{sip}\n{more}"), "/t.toml".into()).unwrap()
    }

    #[test]
    fn a_family_that_sip_has_needs_media_and_an_advertised_address() {
        let both = config("").rtp_addresses();
        assert_eq!(own_faults(&config(""), &both), [""; 0]);
        let without_media = own_faults(&config("[rtp]\nlisten = '192.0.2.1'"), &both);
        assert_eq!(without_media, ["SIP listens on IPv6, but RTP does not: IPv6-only phones cannot call"]);
        let without_aaaa = own_faults(&config("advertise = 'sip.example'"), &both[..1]);
        assert_eq!(without_aaaa, ["SIP listens on IPv6, but sip.advertise has no IPv6 address"]);
    }

    #[test]
    fn an_rtp_address_that_the_machine_lacks_is_a_fault() {
        let faults = unbound(&config("[rtp]\nlisten = ['127.0.0.1', '2001:db8::1']"));
        assert!(matches!(&faults[..], [one] if one.starts_with("rtp.listen has 2001:db8::1,")), "{faults:?}");
    }
}
