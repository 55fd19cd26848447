//! Makes `tandem doctor` report settings with which a node starts, but cannot serve phones. They are not refused,
//! because a file that an earlier release accepted must still start.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use tandem_cluster::Cluster;
use tokio::time::sleep;

use crate::config::addresses::name;
use crate::config::{Config, Mover};

const LEASE_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Shorter than the time for which a logged error keeps its alert raised.
const ERROR_INTERVAL: Duration = Duration::from_secs(300);

pub(super) async fn serve(cluster: Cluster, config: Config) {
    let advice = format!("correct {}, and restart the node", config.path.display());
    cluster.warn("configured addresses", faults(&config).into_iter(), &advice);
    // The watchdog opens the interface only at its start, so the fault lasts until a restart.
    let Some(fault) = missing_interface(&config) else { return std::future::pending().await };
    cluster.warn("service interface", std::iter::once(fault.clone()), &advice);
    loop {
        // Without a lease, cluster time may lag so far that the alert would expire at once.
        while !cluster.lease().holds() {
            sleep(LEASE_POLL_INTERVAL).await;
        }
        tracing::error!("{fault}");
        sleep(ERROR_INTERVAL).await;
    }
}

fn missing_interface(config: &Config) -> Option<String> {
    let Mover::Interface(wanted) = &config.service.as_ref()?.mover else { return None };
    let names: Vec<String> =
        pnet_datalink::interfaces().into_iter().map(|interface| interface.name).collect();
    (!names.contains(wanted)).then(|| {
        format!(
            "service.interface is {wanted}, which did not exist at the node's start, so it cannot hold service \
             addresses (this machine had {})",
            names.join(", ")
        )
    })
}

fn faults(config: &Config) -> Vec<String> {
    let mut faults = Vec::new();
    for address in config.rtp_addresses().into_iter().filter(|address| !is_unicast(*address)) {
        faults.push(format!("rtp.advertise has {address}, to which phones cannot send media"));
    }
    for &local in config.service.iter().flat_map(|service| &service.addresses) {
        faults.extend(service_fault(config, local).map(|why| format!("service.addresses has {why}")));
    }
    for network in config.nat.local_networks.iter().filter(|network| network.bits == 0) {
        faults.push(format!(
            "sip.local_networks has {network}, so peers on the Internet get the local addresses too"
        ));
    }
    faults
}

fn service_fault(config: &Config, local: IpAddr) -> Option<String> {
    let public = config.nat.public_of(local).unwrap_or(local);
    if let Some(address) = [local, public].into_iter().find(|address| !is_unicast(*address)) {
        return Some(format!("{address}, which is not a unicast address"));
    }
    let mut listeners =
        config.sip_udp.iter().chain(&config.sip_tcp).chain(&config.sip_tls).map(SocketAddr::ip);
    if !listeners.any(|listener| listener.is_ipv4() == local.is_ipv4()) {
        return Some(format!("{local}, but sip.udp, sip.tcp and sip.tls have no {} address", name(local)));
    }
    (is_private(public) && !is_private(local))
        .then(|| format!("the private address {public} as `public` of {local}: are the two swapped?"))
}

fn is_unicast(address: IpAddr) -> bool {
    !address.is_unspecified() && !address.is_multicast() && address != IpAddr::from([255_u8; 4])
}

/// RFC 1918 and RFC 4193.
fn is_private(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_private(),
        IpAddr::V6(address) => address.is_unique_local(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAIR: &str = "{ local = '10.0.0.11', public = '203.0.113.11' }";
    const OWN: &str = "203.0.113.1";

    fn config(network: &str, rtp: &str, address: &str, interface: &str) -> Config {
        let text = format!(
            "[node]\nname = 'n1'\n[sip]\nudp = ['10.0.0.1:5060']\nlocal_networks = ['{network}']\n\
             [rtp]\nadvertise = '{rtp}'\n[service]\naddresses = [{address}]\ninterface = '{interface}'\n"
        );
        Config::parse(&text, "/t.toml".into()).unwrap()
    }

    #[test]
    fn each_unusable_address_is_named_with_its_key() {
        let inside = "10.0.0.0/16";
        assert_eq!(faults(&config(inside, OWN, PAIR, "lo")), [""; 0]);
        for (network, rtp, address, expected) in [
            (inside, "0.0.0.0", "'10.0.0.11'", "rtp.advertise has 0.0.0.0"),
            (inside, OWN, "'224.0.0.1'", "service.addresses has 224.0.0.1, which is not a unicast"),
            (inside, OWN, "'2001:db8::11'", "have no IPv6 address"),
            (inside, OWN, "{ local = '203.0.113.11', public = '10.0.0.11' }", "swapped"),
            ("0.0.0.0/0", OWN, PAIR, "sip.local_networks has 0.0.0.0/0"),
        ] {
            let found = faults(&config(network, rtp, address, "lo"));
            assert!(matches!(&found[..], [one] if one.contains(expected)), "{expected}: {found:?}");
        }
    }

    #[test]
    fn an_interface_that_the_machine_lacks_is_named() {
        let of = |interface: &str| missing_interface(&config("10.0.0.0/16", OWN, PAIR, interface));
        assert_eq!(of("lo"), None);
        assert!(of("absent9").unwrap().starts_with("service.interface is absent9,"));
    }
}
