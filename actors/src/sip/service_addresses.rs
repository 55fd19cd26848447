//! Service addresses (floating IPs). The Raft log assigns them to nodes. This node opens its sockets on an address
//! before the address is added to an interface, and sends from it only afterwards.

use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Command, Refusal};
use tandem_transport::sip::SipTransport;
use tokio::sync::watch;

use crate::node::LocalNode;

/// The service addresses of one node.
#[derive(Debug, Clone, Default)]
pub struct ServiceAddresses {
    /// The addresses in this node's own configuration.
    pub(crate) own: Vec<IpAddr>,
    /// A command moves the addresses, which takes an unknown time.
    pub(crate) is_in_cloud: bool,
    /// The addresses that should be on the interface, for the task that adds them.
    pub wanted: watch::Sender<Vec<IpAddr>>,
    /// The addresses that are on the interface.
    pub(crate) ready: watch::Sender<Vec<IpAddr>>,
}

impl ServiceAddresses {
    /// For a node that is configured with these addresses.
    pub fn new(own: Vec<IpAddr>, is_in_cloud: bool) -> ServiceAddresses {
        ServiceAddresses { own, is_in_cloud, ..ServiceAddresses::default() }
    }
}

/// The time to wait for an address to appear on the interface. After that, messages sent from it are lost until it
/// appears.
const ADDRESS_TIMEOUT: Duration = Duration::from_millis(300);
/// The interval between checks for the address. It is short because the audio of calls waits for it.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
/// An address that is missing for this long raises an alert. A cloud's command may take ten seconds.
const MISSING_MAX: Duration = Duration::from_secs(15);
/// The interval between checks whether `ServeSip` must be proposed.
const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(200);

/// Listens on exactly the service addresses that the Raft log assigns to this node.
pub(crate) async fn sync(node: &LocalNode, transport: &SipTransport, service: &ServiceAddresses) {
    let view = node.cluster.view();
    let held = view
        .nodes
        .service_addresses()
        .iter()
        .filter(|(_, record)| record.holder == node.id && may_hold(node));
    let held: Vec<IpAddr> = held.map(|(address, _)| *address).collect();
    if *service.wanted.borrow() == held {
        return;
    }
    tracing::info!(?held, "the service addresses of this node changed");
    transport.set_service_addresses(&held);
    service.wanted.send_replace(held.clone());
    let until = Instant::now() + ADDRESS_TIMEOUT;
    while !held.iter().all(|address| is_local(*address)) {
        if Instant::now() > until {
            tracing::warn!(?held, "a service address is not on an interface yet");
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    service.ready.send_replace(held);
}

/// A restored copy may have the configuration of its original's machine.
pub(crate) fn may_hold(node: &LocalNode) -> bool {
    node.cluster.reach() == tandem_cluster::Reach::Everything
}

/// Whether a socket can bind to the address.
pub(crate) fn is_local(address: IpAddr) -> bool {
    UdpSocket::bind(SocketAddr::new(address, 0)).is_ok()
}

/// Waits until this node can send from an address, which may have only just been assigned to it.
pub(crate) async fn wait_until_ready(service: &ServiceAddresses, address: IpAddr) -> bool {
    let mut ready = service.ready.subscribe();
    let appeared = ready.wait_for(|ready| ready.contains(&address));
    matches!(tokio::time::timeout(ADDRESS_TIMEOUT, appeared).await, Ok(Ok(_)))
}

/// `whole_at` is the last time at which no address was missing. Without a lease, the watchdog removes them on purpose.
fn alert_if_missing(node: &LocalNode, service: &ServiceAddresses, whole_at: &mut Instant) {
    let mut missing = service.wanted.borrow().clone();
    missing.retain(|address| node.lease.holds() && !is_local(*address));
    if missing.is_empty() {
        *whole_at = Instant::now();
    }
    let name = node.cluster.node_name();
    let alerts = missing.iter().filter(|_| whole_at.elapsed() >= MISSING_MAX).map(|address| {
        let message = format!(
            "Node {name} holds the service address {address}, which is on none of its interfaces. Its log says why; \
             `tandem node drain {name}` moves the address."
        );
        Alert::critical(AlertKind::PublicAddressUnreachable, &address.to_string(), message)
    });
    node.cluster.alert_board().set("service addresses", alerts);
}

/// Announces once per lease that this node's sockets are open, which returns its own service addresses to it.
pub(crate) async fn serve(node: Arc<LocalNode>, service: ServiceAddresses) {
    let (mut announced, mut whole_at) = (None, Instant::now());
    loop {
        alert_if_missing(&node, &service, &mut whole_at);
        let epoch = node.cluster.lease().epoch().filter(|_| node.lease.holds());
        let epoch = epoch.map(|epoch| (epoch, may_hold(&node)));
        if let Some((node_epoch, may_hold)) = epoch.filter(|epoch| announced != Some(*epoch)) {
            let addresses = if may_hold { service.own.clone() } else { Vec::new() };
            match node.propose(Command::ServeSip { node_epoch, addresses }).await {
                Some(Ok(_)) => announced = epoch,
                // `NotInForce` lasts until the last node of an older release is upgraded.
                Some(Err(Refusal::NotInForce { .. })) | None => {}
                Some(Err(error @ Refusal::Taken { .. })) => {
                    tracing::error!(alert = "calls_lost", %error, "cannot claim the service address; check [service] in the config");
                    announced = epoch;
                }
                Some(Err(error)) => {
                    tracing::debug!(%error, "the announcement that SIP is served was refused")
                }
            }
        }
        node.cluster.polls().pause(ANNOUNCE_INTERVAL).await;
    }
}
