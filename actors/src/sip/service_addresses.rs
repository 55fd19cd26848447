//! Service addresses: the log says which of them this node holds. Its sockets at one are open before that is on an interface, and nothing
//! is said from there before.

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_state::{Command, Refusal};
use tandem_transport::sip::SipTransport;
use tokio::sync::watch;

use crate::node::LocalNode;

/// What a node has to do with service addresses.
#[derive(Debug, Clone, Default)]
pub struct Service {
    /// Its own, by its config.
    pub(crate) own: Vec<IpAddr>,
    /// Those that are to be on its interface: for whoever puts them there.
    pub wanted: watch::Sender<Vec<IpAddr>>,
    /// Those that are there.
    pub(crate) ready: watch::Sender<Vec<IpAddr>>,
}

impl Service {
    /// Of a node whose config names these.
    pub fn of(own: Vec<IpAddr>) -> Service {
        Service { own, ..Service::default() }
    }
}

/// An address is on the interface within this, or what is said from there is lost until it is.
const ARRIVES: Duration = Duration::from_millis(300);
/// How often is looked whether it is there: what waits for it is the sound of calls.
const LOOK: Duration = Duration::from_millis(1);
/// How often is looked whether the log has to hear that this node serves phones.
const AGAIN: Duration = Duration::from_millis(200);

/// Makes the addresses at which this node listens those that the log gives it.
pub(crate) async fn follow(node: &LocalNode, transport: &SipTransport, service: &Service) {
    let view = node.cluster.view();
    let held = view.nodes.service_addresses.iter().filter(|(_, known)| known.holder == node.id);
    let held: Vec<IpAddr> = held.map(|(address, _)| *address).collect();
    if *service.wanted.borrow() == held {
        return;
    }
    tracing::info!(?held, "service addresses of this node");
    transport.hold(&held);
    service.wanted.send_replace(held.clone());
    let until = Instant::now() + ARRIVES;
    while !held.iter().all(|address| is_here(*address)) {
        if Instant::now() > until {
            tracing::warn!(?held, "a service address is not on this machine yet");
            break;
        }
        tokio::time::sleep(LOOK).await;
    }
    service.ready.send_replace(held);
}

/// Whether the kernel lets a socket have it.
pub(crate) fn is_here(address: IpAddr) -> bool {
    UdpSocket::bind(SocketAddr::new(address, 0)).is_ok()
}

/// Waits until this node can speak from an address, which the log may have given it a moment ago.
pub(crate) async fn is_ready(service: &Service, address: IpAddr) -> bool {
    let mut ready = service.ready.subscribe();
    let there = ready.wait_for(|ready| ready.contains(&address));
    matches!(tokio::time::timeout(ARRIVES, there).await, Ok(Ok(_)))
}

/// Says under each lease that this node's sockets are open: it has its own addresses again then.
pub(crate) async fn serve(node: Arc<LocalNode>, service: Service) {
    let mut said = None;
    loop {
        let epoch = node.cluster.lease().epoch().filter(|_| node.lease.holds());
        if let Some(node_epoch) = epoch.filter(|epoch| said != Some(*epoch)) {
            let addresses = service.own.clone();
            match node.propose(Command::ServePhones { node_epoch, addresses }).await {
                Some(Ok(_)) => said = epoch,
                // Until the last node of an older release is gone.
                Some(Err(Refusal::NotInForce { .. })) | None => {}
                Some(Err(error @ Refusal::Taken { .. })) => {
                    tracing::error!(%error, "this node has no service address: see [service] in its config");
                    said = epoch;
                }
                Some(Err(error)) => tracing::debug!(%error, "the log does not take that phones are served"),
            }
        }
        tokio::time::sleep(AGAIN).await;
    }
}
