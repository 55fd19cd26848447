//! One node's link to one HEP collector: a bounded queue, and a task that sends from it.
//!
//! The task works in rounds. A round begins with a packet and ends with a report of its result, so a link without
//! traffic does nothing.

use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use tandem_state::Counterpart;
use tandem_state::TenantId;
use tandem_state::config::{HepCollector, HepTransport};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpStream, UdpSocket, lookup_host};
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::Packet;
use crate::Egress;

/// The capacity of the queue: about 5,000 SIP messages.
const QUEUE_BYTES: usize = 4 << 20;
/// The length of a round, and the pause after a failed connection.
const ROUND: Duration = Duration::from_secs(2);
/// The time allowed for connecting, and for writing one packet.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A UDP collector's name is resolved again after this time.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(60);
/// A node that reaches the collector clears another node's error after this time, because that node may be gone.
const FOREIGN_ERROR_MS: u64 = 60_000;

/// An encoded packet, and its share of the queue's capacity.
type Queued = (Vec<u8>, OwnedSemaphorePermit);

/// The link to a collector. Dropping it closes the connection.
pub struct Link {
    collector: Arc<HepCollector>,
    queue: UnboundedSender<Queued>,
    capacity: Arc<Semaphore>,
    task: AbortHandle,
}

impl Link {
    /// Starts the task. `node` is this node's name, for error messages.
    pub fn open(egress: Egress, node: String, collector: Arc<HepCollector>) -> Link {
        let name = collector.name.clone();
        Link::reporting(collector, Box::new(move |result| report(&egress, &node, &name, result)))
    }

    fn reporting(collector: Arc<HepCollector>, report: Report) -> Link {
        let (queue, packets) = mpsc::unbounded_channel();
        let sent = metrics::counter!("tandem_hep_packets_total", "collector" => collector.name.clone());
        let sender = Sender { collector: Arc::clone(&collector), packets, sent, report };
        let task = tokio::spawn(sender.run()).abort_handle();
        Link { collector, queue, capacity: Arc::new(Semaphore::new(QUEUE_BYTES)), task }
    }

    pub fn collector(&self) -> &Arc<HepCollector> {
        &self.collector
    }

    /// Queues a packet, or drops and counts it. Never blocks.
    pub fn send(&self, packet: &Packet<'_>) {
        let Some(bytes) = packet.encode(&self.collector) else {
            return count_dropped(&self.collector, "too_large", 1);
        };
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let share = Arc::clone(&self.capacity).try_acquire_many_owned(length);
        if !share.is_ok_and(|share| self.queue.send((bytes, share)).is_ok()) {
            count_dropped(&self.collector, "queue_full", 1);
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Counts packets that a collector does not get.
pub fn count_dropped(collector: &HepCollector, reason: &'static str, packets: u64) {
    let name = collector.name.clone();
    metrics::counter!("tandem_hep_dropped_total", "collector" => name, "reason" => reason).increment(packets);
}

/// Stores a round's result as the collector's last error. All nodes share that field, so a node leaves another node's
/// error in place: otherwise they would overwrite each other in every round.
fn report(egress: &Egress, node: &str, collector: &str, result: io::Result<()>) {
    let counterpart = Counterpart::of::<HepCollector>(TenantId::PROVIDER, collector);
    let (view, own) = (egress.cluster().view(), format!("node {node}: "));
    let foreign = view.counterparts.errors().get(&counterpart).filter(|error| !error.text.starts_with(&own));
    if foreign.is_none_or(|error| result.is_ok() && view.time.since_ms(error.at) >= FOREIGN_ERROR_MS) {
        egress.report(counterpart, result.err().map(|error| format!("{own}{error}")).as_deref());
    }
}

type Report = Box<dyn Fn(io::Result<()>) + Send + Sync>;

struct Sender {
    collector: Arc<HepCollector>,
    packets: UnboundedReceiver<Queued>,
    sent: metrics::Counter,
    report: Report,
}

impl Sender {
    async fn run(mut self) {
        let mut open = None;
        while let Some(first) = self.packets.recv().await {
            let mut connection = match open.take().filter(Connection::is_usable) {
                Some(connection) => connection,
                None => self.connect().await,
            };
            let result = self.round(&mut connection, first).await;
            let is_broken = result.is_err() && matches!(connection, Connection::Tcp(_));
            (self.report)(result);
            open = Some(connection).filter(|_| !is_broken);
            if is_broken {
                sleep(ROUND).await;
            }
        }
    }

    /// Tries until it succeeds. Packets wait in the queue meanwhile.
    async fn connect(&self) -> Connection {
        loop {
            match within_timeout("the collector does not respond", Connection::open(&self.collector)).await {
                Ok(connection) => return connection,
                Err(error) => (self.report)(Err(error)),
            }
            sleep(ROUND).await;
        }
    }

    async fn round(&mut self, connection: &mut Connection, first: Queued) -> io::Result<()> {
        let (end, mut next, mut result) = (Instant::now() + ROUND, Some(first), Ok(()));
        while let Some((bytes, _share)) = next.take() {
            match connection.send(&bytes).await {
                Ok(()) => self.sent.increment(1),
                Err(error) => {
                    count_dropped(&self.collector, "send_failed", 1);
                    if matches!(connection, Connection::Tcp(_)) {
                        return Err(error);
                    }
                    result = Err(error);
                }
            }
            if Instant::now() < end {
                next = timeout_at(end, self.packets.recv()).await.ok().flatten();
            }
        }
        result.and(connection.check())
    }
}

enum Connection {
    /// A connected socket, which receives ICMP errors, and the time at which the name was resolved.
    Udp(UdpSocket, Instant),
    Tcp(TcpStream),
}

impl Connection {
    async fn open(collector: &HepCollector) -> io::Result<Connection> {
        let no_address = || io::Error::other("the host has no address");
        let endpoint = collector.endpoint().ok_or_else(no_address)?;
        if collector.transport == HepTransport::Tcp {
            return TcpStream::connect(endpoint).await.map(Connection::Tcp);
        }
        // UDP cannot try one address after the other, and more collectors listen on IPv4.
        let remote = lookup_host(endpoint).await?.min_by_key(SocketAddr::is_ipv6).ok_or_else(no_address)?;
        let local: SocketAddr = match remote {
            SocketAddr::V4(_) => (Ipv4Addr::UNSPECIFIED, 0).into(),
            SocketAddr::V6(_) => (Ipv6Addr::UNSPECIFIED, 0).into(),
        };
        let socket = UdpSocket::bind(local).await?;
        socket.connect(remote).await?;
        Ok(Connection::Udp(socket, Instant::now()))
    }

    fn is_usable(&self) -> bool {
        match self {
            Connection::Udp(_, resolved) => resolved.elapsed() < RESOLVE_INTERVAL,
            Connection::Tcp(_) => self.check().is_ok(),
        }
    }

    /// Fails if the collector has refused a datagram, or closed the connection. Anything that it sends is discarded.
    fn check(&self) -> io::Result<()> {
        match self {
            Connection::Udp(socket, _) => socket.take_error()?.map_or(Ok(()), Err),
            Connection::Tcp(stream) => match stream.try_read(&mut [0; 4096]) {
                Ok(0) => Err(io::Error::other("the collector closed the connection")),
                Err(error) if error.kind() != ErrorKind::WouldBlock => Err(error),
                Ok(_) | Err(_) => Ok(()),
            },
        }
    }

    async fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Connection::Udp(socket, _) => socket.send(bytes).await.map(drop),
            Connection::Tcp(stream) => {
                within_timeout("the collector has stopped reading", stream.write_all(bytes)).await
            }
        }
    }
}

async fn within_timeout<T>(why: &'static str, work: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(TIMEOUT, work).await.unwrap_or_else(|_| Err(io::Error::other(why)))
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;
    use crate::hep::PayloadKind;

    #[tokio::test]
    async fn the_queue_holds_a_bounded_number_of_bytes_and_frees_them_as_it_is_sent() {
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let at = server.local_addr().unwrap();
        let collector = HepCollector { address: at.to_string(), ..HepCollector::default() };
        let link = Link::reporting(Arc::new(collector), Box::new(drop));
        let packet = Packet {
            at: UNIX_EPOCH,
            source: at,
            destination: at,
            is_tcp: false,
            kind: PayloadKind::Sip,
            correlation_id: "",
            node: "n1",
            payload: &[b'x'; 8_000],
        };
        let encoded = packet.encode(link.collector()).unwrap();
        // The test has one thread, so the task sends nothing before the first `await`.
        (0..1_000).for_each(|_| link.send(&packet));
        assert_eq!(link.capacity.available_permits(), QUEUE_BYTES % encoded.len());
        let mut received = vec![0; 9_000];
        let length = server.recv(&mut received).await.unwrap();
        assert_eq!(received[..length], encoded);
        assert!(link.capacity.acquire_many(u32::try_from(QUEUE_BYTES).unwrap()).await.is_ok());
    }
}
