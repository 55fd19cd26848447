//! Makes `tandem doctor` report advertised addresses that phones cannot use: a private one although phones register
//! from the Internet, and a public one that does not lead back to this node.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use tandem_actors::SIP_PROBE;
use tandem_cluster::Cluster;
use tandem_state::nodes::nat::AddressPair;
use tandem_state::{Binding, Transport};
use tandem_transport::http::is_public;
use tokio::net::UdpSocket;
use tokio::time::{sleep, timeout};

use crate::config::Config;

/// The SIP sockets and the service addresses need this time after the start.
const FIRST_WAIT: Duration = Duration::from_secs(5);
const INTERVAL: Duration = Duration::from_secs(60);
const ATTEMPTS: usize = 3;
const RESPONSE_WAIT: Duration = Duration::from_millis(300);
/// The number of RTP ports that a probe tries, because calls may use some.
const PORTS_TRIED: usize = 64;
const ADVICE: &str = "see docs/guide/cloud.md#check-the-addresses";

pub(super) async fn serve(cluster: Cluster, config: Config) {
    sleep(FIRST_WAIT).await;
    loop {
        // A node without a lease holds no service address, and answers no keep-alive.
        if cluster.lease().holds() {
            let host = config.sip_advertise.as_str();
            let found = tokio::net::lookup_host((host, 0)).await;
            let sip: Vec<IpAddr> = found.into_iter().flatten().map(|address| address.ip()).collect();
            cluster.warn("private address", private_addresses(&cluster, &config, &sip).into_iter(), ADVICE);
            cluster.warn("public address", lost_probes(&cluster, &config, &sip).await.into_iter(), ADVICE);
        }
        sleep(INTERVAL).await;
    }
}

fn private_addresses(cluster: &Cluster, config: &Config, sip: &[IpAddr]) -> Vec<String> {
    let (view, node) = (cluster.view(), cluster.node_id());
    let keys = [("sip.advertise", sip), ("rtp.advertise", std::slice::from_ref(&config.rtp_advertise))];
    let fault = |(key, advertised): (&str, &[IpAddr])| {
        let address = advertised.first().filter(|_| !advertised.iter().copied().any(is_public))?;
        // A browser ignores the address in Contact.
        let is_affected = |binding: &Binding| {
            let flow = &binding.spec.flow;
            let is_browser = matches!(flow.transport, Transport::Ws | Transport::Wss);
            flow.node == node && !(is_browser && key == "sip.advertise")
        };
        let mut bindings = view.registrations.bindings().values().filter(|binding| is_affected(binding));
        let is_outside = |phone: IpAddr| {
            phone.is_ipv4() == address.is_ipv4() && is_public(phone) && !config.nat.is_inside(phone)
        };
        bindings.any(|binding| is_outside(binding.spec.flow.remote.ip())).then(|| {
            format!("{key} is the private address {address}, but phones register from public addresses")
        })
    };
    keys.into_iter().filter_map(fault).collect()
}

async fn lost_probes(cluster: &Cluster, config: &Config, sip: &[IpAddr]) -> Vec<String> {
    let mut faults = Vec::new();
    let is_held_elsewhere = |local: IpAddr| {
        cluster
            .view()
            .nodes
            .service_addresses()
            .get(&local)
            .is_some_and(|known| known.holder != cluster.node_id())
    };
    for &AddressPair { local, public } in &config.nat.pairs {
        if is_behind_nat(local, public) && !is_held_elsewhere(local) && !returns(config, local, public).await
        {
            faults.push(format!("a packet to an RTP port of {public} does not arrive at {local}"));
        }
    }
    for &public in sip {
        let listener = config.sip_udp.iter().find(|listener| is_behind_nat(listener.ip(), public)).copied();
        let Some(listener) = listener else { continue };
        let to = SocketAddr::new(public, listener.port());
        if !answers(listener.ip(), to).await {
            faults.push(format!("sip.advertise does not answer at {to} over UDP"));
        }
    }
    faults
}

/// Nothing can forward to a loopback address, and an address of this machine needs no probe.
fn is_behind_nat(local: IpAddr, public: IpAddr) -> bool {
    local.is_ipv4() == public.is_ipv4()
        && !local.is_loopback()
        && std::net::UdpSocket::bind((public, 0)).is_err()
}

/// Whether a packet to the public address arrives at the local one. Firewalls admit only the RTP ports.
async fn returns(config: &Config, local: IpAddr, public: IpAddr) -> bool {
    let payload = format!("tandem probe of {}", config.name);
    for port in (config.rtp_ports.first..=config.rtp_ports.last).rev().take(PORTS_TRIED) {
        if let Ok(socket) = UdpSocket::bind((local, port)).await {
            let to = SocketAddr::new(public, port);
            return exchange(&socket, to, payload.as_bytes(), payload.as_bytes()).await;
        }
    }
    // Without a free port there is no evidence of a fault.
    true
}

async fn answers(local: IpAddr, to: SocketAddr) -> bool {
    let Ok(socket) = UdpSocket::bind((local, 0)).await else { return true };
    let (_, transaction) = SIP_PROBE.split_at(4);
    exchange(&socket, to, SIP_PROBE, transaction).await
}

/// Sends `request` until a datagram arrives that contains `expected`.
async fn exchange(socket: &UdpSocket, to: SocketAddr, request: &[u8], expected: &[u8]) -> bool {
    for _ in 0..ATTEMPTS {
        let _ = socket.send_to(request, to).await;
        if timeout(RESPONSE_WAIT, receive(socket, expected)).await == Ok(true) {
            return true;
        }
    }
    false
}

async fn receive(socket: &UdpSocket, expected: &[u8]) -> bool {
    let mut datagram = [0; 128];
    while let Ok((length, _)) = socket.recv_from(&mut datagram).await {
        if datagram.get(..length).unwrap_or_default().windows(expected.len()).any(|part| part == expected) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_probe_passes_only_if_it_returns_to_its_own_socket() {
        let own = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let other = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        other.send_to(b"probe of n2", own.local_addr().unwrap()).await.unwrap();
        assert!(!exchange(&own, other.local_addr().unwrap(), b"probe of n1", b"probe of n1").await);
        assert!(exchange(&own, own.local_addr().unwrap(), b"probe of n1", b"probe of n1").await);
    }

    #[test]
    fn a_node_on_loopback_sends_no_probe() {
        assert!(!is_behind_nat([127, 0, 0, 1].into(), [192, 0, 2, 1].into()));
        assert!(!is_behind_nat([10, 0, 0, 1].into(), [127, 0, 0, 1].into()));
    }
}
