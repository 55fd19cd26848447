//! Watches the side of a node that phones and carriers use: its links, and the addresses that its peers probe.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use pnet_datalink::NetworkInterface;
use rustix::io::Errno;
use tandem_actors::{SIP_PROBE, Services, probed_pairs};
use tandem_cluster::{Cluster, Probe};
use tokio::net::UdpSocket;
use tokio::task::JoinSet;

use crate::config::{Config, Mover};

const LINK_INTERVAL: Duration = Duration::from_millis(250);
/// A probe's socket takes the first free port of this many.
const PORTS_TRIED: u16 = 16;

/// Starts to watch a full node whose SIP sockets are open.
pub(super) fn start(services: &Services, cluster: &Cluster, config: &Config) {
    let (node, own) = (cluster.clone(), config.clone());
    services.spawn("link-check", move || watch_links(node.clone(), own.clone()));
    if !config.rtp_advertise.is_loopback() {
        let (node, own) = (cluster.clone(), config.clone());
        services.spawn("probe-responder", move || answer_probes(node.clone(), own.clone()));
    }
}

async fn watch_links(cluster: Cluster, config: Config) {
    let listeners = config.sip_udp.iter().chain(&config.sip_tcp).chain(&config.sip_tls).map(SocketAddr::ip);
    let addresses = listeners.chain([config.rtp_listen, config.rtp_advertise]).filter(|ip| !ip.is_loopback());
    let service = config.service.as_ref().and_then(|service| match &service.mover {
        Mover::Interface(name) => Some(name.clone()),
        Mover::Command(_) => None,
    });
    let mut links = Links { addresses: addresses.collect(), service, seen: BTreeSet::new() };
    loop {
        let lack = lack_of_sockets();
        if lack.is_some() || (links.addresses.is_empty() && links.service.is_none()) {
            cluster.set_link_fault(lack);
        } else {
            // Without a free descriptor the list is empty, which says nothing about the links.
            let interfaces = tokio::task::spawn_blocking(pnet_datalink::interfaces).await.unwrap_or_default();
            if !interfaces.is_empty() {
                cluster.set_link_fault(links.fault(&interfaces));
            }
        }
        cluster.polls().pause(LINK_INTERVAL).await;
    }
}

/// At the process's or the machine's limit on open files, a node gets no RTP socket and accepts no connection.
fn lack_of_sockets() -> Option<String> {
    let error = std::os::unix::net::UnixDatagram::unbound().err()?;
    matches!(Errno::from_io_error(&error), Some(Errno::MFILE | Errno::NFILE))
        .then(|| format!("it cannot open a socket ({error})"))
}

/// The addresses and the interface that calls need.
struct Links {
    addresses: BTreeSet<IpAddr>,
    service: Option<String>,
    /// The addresses that have been on an interface. Behind NAT, or with a wildcard, some never are.
    seen: BTreeSet<IpAddr>,
}

impl Links {
    fn fault(&mut self, interfaces: &[NetworkInterface]) -> Option<String> {
        let has = |interface: &NetworkInterface, address: &IpAddr| {
            interface.ips.iter().any(|own| own.ip() == *address)
        };
        let is_present = |address: &&IpAddr| interfaces.iter().any(|interface| has(interface, address));
        self.seen.extend(self.addresses.iter().filter(is_present));
        let is_needed = |interface: &&NetworkInterface| {
            Some(&interface.name) == self.service.as_ref()
                || self.seen.iter().any(|address| has(interface, address))
        };
        let down = interfaces.iter().filter(is_needed).find(|interface| !interface.is_running());
        let gone = || self.seen.iter().find(|address| !is_present(address));
        down.map(|interface| format!("its interface {} has no link", interface.name))
            .or_else(|| gone().map(|address| format!("its address {address} is on no interface")))
    }
}

/// Publishes this node's probes, and echoes those for RTP. The media engine skips the ports that this binds.
async fn answer_probes(cluster: Cluster, config: Config) {
    let sip =
        sip_address(&config).map(|to| Probe { protocol: "SIP".to_owned(), to, request: SIP_PROBE.to_vec() });
    let mut secret = [0; 12];
    let sockets =
        if getrandom::fill(&mut secret).is_ok() { bind_rtp_ports(&config).await } else { Vec::new() };
    let rtp = sockets.iter().filter_map(|socket| socket.local_addr().ok()).map(|local| {
        let to = SocketAddr::new(config.rtp_advertise, local.port());
        Probe { protocol: "RTP".to_owned(), to, request: secret.to_vec() }
    });
    cluster.set_probes(sip.into_iter().chain(rtp).collect());
    let mut echoes = JoinSet::new();
    sockets.into_iter().for_each(|socket| drop(echoes.spawn(echo(socket, secret))));
    echoes.join_all().await;
}

/// Only members know the secret, so the port reflects nobody else's packets.
async fn echo(socket: UdpSocket, secret: [u8; 12]) {
    let mut datagram = [0; 16];
    loop {
        if let Ok((length, from)) = socket.recv_from(&mut datagram).await
            && datagram.get(..length) == Some(&secret[..])
        {
            let _ = socket.send_to(&secret, from).await;
        }
    }
}

/// The node's own public address for SIP over UDP. A service address would lead to whichever node holds it.
fn sip_address(config: &Config) -> Option<SocketAddr> {
    let listener = config.sip_udp.iter().find(|listener| !listener.ip().is_loopback())?;
    let is_rtps = listener.ip().is_unspecified() || listener.ip() == config.rtp_listen;
    Some(SocketAddr::new(if is_rtps { config.rtp_advertise } else { listener.ip() }, listener.port()))
}

/// Binds ports at even distances, from the end of the RTP range to its start.
async fn bind_rtp_ports(config: &Config) -> Vec<UdpSocket> {
    let (span, mut sockets) = (config.rtp_ports.last - config.rtp_ports.first, Vec::new());
    let count = u16::try_from(probed_pairs(usize::from(span / 2 + span % 2))).unwrap_or(0);
    let step = span.saturating_sub(PORTS_TRIED).checked_div(count.saturating_sub(1)).unwrap_or(0);
    for highest in (0..count).map(|nth| config.rtp_ports.last - nth * step) {
        for port in (0..PORTS_TRIED).map(|below| highest - below) {
            if let Ok(socket) = UdpSocket::bind((config.rtp_listen, port)).await {
                sockets.push(socket);
                break;
            }
        }
    }
    sockets
}
