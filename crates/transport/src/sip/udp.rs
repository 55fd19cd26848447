//! The UDP sockets. Each has a reader task that drains it at every wake-up.
//!
//! A socket is registered with the runtime for reading only. Linux reports a UDP socket as writable again after every
//! datagram that it sends, so with write interest each send would wake the thread that waits in `epoll`.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::mpsc::Sender;
use tokio::task::AbortHandle;

use super::counters::Counters;
use super::datagrams::{Datagrams, READ_MAX};
use super::listener::{self, BindMode};
use super::path::unmapped;
use super::restart::restarting;
use super::stun;
use super::{Gate, Incoming, Limits, Path, SendError, Transport};

/// Largest payload of a UDP datagram.
const DATAGRAM_MAX: usize = 65_507;
/// Datagrams read before yielding to other tasks. It exceeds what the endpoints handle in one turn, so that a backlog
/// forms in their queues, where overload control sees it, and not in the socket's buffer.
const BURST: usize = 1_024;
/// The delay after a socket error, so that a persistent error does not cause a busy loop.
const ERROR_BACKOFF: Duration = Duration::from_millis(20);

#[derive(Debug)]
pub(super) struct UdpSockets {
    /// Replaced as a whole, so that sending takes no lock.
    sockets: ArcSwap<Vec<Bound>>,
    gate: Arc<dyn Gate>,
    consumer: Sender<Incoming>,
    counters: Arc<Counters>,
    limits: Limits,
}

#[derive(Debug, Clone)]
struct Bound {
    local: SocketAddr,
    socket: Arc<AsyncFd<UdpSocket>>,
    reader: AbortHandle,
}

struct Reader {
    local: SocketAddr,
    socket: Arc<AsyncFd<UdpSocket>>,
    gate: Arc<dyn Gate>,
    consumer: Sender<Incoming>,
    counters: Arc<Counters>,
    octets_max: usize,
}

/// The result of draining a socket.
enum Drained {
    /// The socket is empty.
    Empty,
    /// After [`BURST`] datagrams; there may be more.
    Burst,
}

impl UdpSockets {
    pub(super) fn new(
        limits: Limits,
        gate: Arc<dyn Gate>,
        consumer: Sender<Incoming>,
        counters: Arc<Counters>,
    ) -> Self {
        Self { sockets: ArcSwap::default(), gate, consumer, counters, limits }
    }

    /// Binds another socket and returns its address, including the assigned port.
    pub(super) fn open(&self, at: SocketAddr, mode: BindMode) -> io::Result<SocketAddr> {
        let socket = listener::bind_udp(at, mode)?;
        self.limits.dscp.mark(&socket, at.ip());
        let wanted = self.limits.receive_buffer_octets;
        // The kernel caps the size at net.core.rmem_max. A smaller buffer does not prevent startup.
        if let Err(error) = rustix::net::sockopt::set_socket_recv_buffer_size(&socket, wanted) {
            tracing::warn!(%at, %error, "cannot set the UDP receive buffer size");
        }
        let local = socket.local_addr()?;
        #[expect(
            deprecated,
            reason = "unsound only if the descriptor changes, and a `UdpSocket` owns its own"
        )]
        let socket = Arc::new(AsyncFd::with_interest(socket, Interest::READABLE)?);
        let reader = Reader {
            local,
            socket: Arc::clone(&socket),
            gate: Arc::clone(&self.gate),
            consumer: self.consumer.clone(),
            counters: Arc::clone(&self.counters),
            octets_max: self.limits.message_octets_max,
        };
        let reading = async move { restarting(&reader.counters, || reader.run()).await };
        let bound = Bound { local, socket, reader: tokio::spawn(reading).abort_handle() };
        self.sockets.rcu(|sockets| sockets.iter().chain([&bound]).cloned().collect::<Vec<Bound>>());
        Ok(local)
    }

    /// Closes the sockets whose address matches.
    pub(super) fn close(&self, is_released: impl Fn(IpAddr) -> bool) {
        let is_released = |bound: &&Bound| is_released(bound.local.ip());
        self.sockets.load().iter().filter(is_released).for_each(|bound| bound.reader.abort());
        self.sockets.rcu(|sockets| {
            sockets.iter().filter(|bound| !is_released(bound)).cloned().collect::<Vec<Bound>>()
        });
    }

    /// Stops reading. Sending still works.
    pub(super) fn stop(&self) {
        self.sockets.load().iter().for_each(|bound| bound.reader.abort());
    }

    pub(super) fn send(&self, path: &Path, message: &Bytes) -> Result<(), SendError> {
        let sockets = self.sockets.load();
        // Earlier releases stored an IPv4 phone's flow to `[::]` with a mapped address.
        let remote = unmapped(path.remote);
        let local = if remote == path.remote {
            path.local
        } else {
            (Ipv4Addr::UNSPECIFIED, path.local.port()).into()
        };
        let bound = sockets.iter().find(|bound| bound.local == local).ok_or(SendError::Closed)?;
        if message.len() > self.limits.message_octets_max.min(DATAGRAM_MAX) {
            return Err(SendError::TooLarge);
        }
        if !self.gate.may_send(path, message) {
            self.counters.fenced.add();
            return Err(SendError::Fenced);
        }
        if is_own_ipv6_address(path) {
            let message = Incoming::Message { path: *path, bytes: message.clone() };
            self.consumer.try_send(message).map_err(|_| SendError::Full)?;
            self.counters.sent.add();
            self.counters.received.add();
            return Ok(());
        }
        match bound.socket.get_ref().send_to(message, remote) {
            Ok(_) => {
                self.counters.sent.add();
                Ok(())
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                self.counters.congested.add();
                Err(SendError::Full)
            }
            Err(error) => Err(SendError::Io(error.kind())),
        }
    }
}

/// Whether a path leads from an IPv6 socket to itself. The switch trusts such a flow, but Linux accepts IPv6 packets from
/// the network that have a local source address. These messages therefore bypass the socket, which drops any that claim
/// to be one.
fn is_own_ipv6_address(path: &Path) -> bool {
    path.local.is_ipv6() && (path.local.ip(), path.local.port()) == (path.remote.ip(), path.remote.port())
}

impl Reader {
    async fn run(&self) {
        let mut buffer = Datagrams::new(self.local);
        loop {
            match self.wait_and_drain(&mut buffer).await {
                Ok(Drained::Empty) => {}
                Ok(Drained::Burst) => tokio::task::yield_now().await,
                Err(error) => {
                    tracing::debug!(local = %self.local, %error, "a UDP socket failed to read");
                    tokio::time::sleep(ERROR_BACKOFF).await;
                }
            }
        }
    }

    async fn wait_and_drain(&self, buffer: &mut Datagrams) -> io::Result<Drained> {
        let mut readiness = self.socket.readable().await?;
        let drained = self.drain(buffer)?;
        if matches!(drained, Drained::Empty) {
            readiness.clear_ready();
        }
        Ok(drained)
    }

    fn drain(&self, buffer: &mut Datagrams) -> io::Result<Drained> {
        for _ in 0..BURST / READ_MAX {
            let count = buffer.read(self.socket.get_ref())?;
            buffer.iter().for_each(|(datagram, remote)| self.on_datagram(datagram, remote));
            // A datagram that arrives after the read makes the socket ready again.
            if count < READ_MAX {
                return Ok(Drained::Empty);
            }
        }
        Ok(Drained::Burst)
    }

    fn on_datagram(&self, datagram: &[u8], remote: SocketAddr) {
        // Phones keep their NAT binding open with a few blank octets, which need no response.
        if datagram.len() <= 4 && datagram.iter().all(|octet| matches!(octet, b'\r' | b'\n' | b' ' | 0)) {
            return self.counters.keepalives.add();
        }
        if datagram.len() > self.octets_max {
            return self.counters.malformed.add();
        }
        let path = Path { transport: Transport::Udp, local: self.local, remote, connection: 0 };
        if is_own_ipv6_address(&path) {
            return self.counters.malformed.add();
        }
        if stun::is_binding_request(datagram) {
            return self.keep_alive(&path, datagram);
        }
        let message = Incoming::Message { path, bytes: Bytes::copy_from_slice(datagram) };
        match self.consumer.try_send(message) {
            Ok(()) => self.counters.received.add(),
            Err(_) => self.counters.dropped.add(),
        }
    }

    /// Answers a STUN keep-alive. The response is subject to the gate, like all other output.
    fn keep_alive(&self, path: &Path, datagram: &[u8]) {
        match stun::answer(datagram, path.remote) {
            Some(answer) if self.gate.may_send(path, &answer) => {
                self.counters.keepalives.add();
                // The phone retransmits if the response is lost.
                let _ = self.socket.get_ref().send_to(&answer, path.remote);
            }
            Some(_) => self.counters.fenced.add(),
            None => self.counters.malformed.add(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sip::OpenGate;

    #[tokio::test]
    async fn only_the_node_itself_can_send_from_its_own_ipv6_address() {
        let (sender, mut incoming) = tokio::sync::mpsc::channel(4);
        let sockets = UdpSockets::new(Limits::default(), Arc::new(OpenGate), sender, Arc::default());
        let local = sockets.open("[::1]:0".parse().unwrap(), BindMode::Assigned).unwrap();
        sockets.sockets.load()[0].socket.get_ref().send_to(b"from the network", local).unwrap();
        UdpSocket::bind("[::1]:0").unwrap().send_to(b"from a phone", local).unwrap();
        assert!(
            matches!(incoming.recv().await, Some(Incoming::Message { bytes, .. }) if bytes == "from a phone")
        );

        let path = Path { transport: Transport::Udp, local, remote: local, connection: 0 };
        let bytes = Bytes::from("from the node");
        sockets.send(&path, &bytes).unwrap();
        assert_eq!(incoming.recv().await, Some(Incoming::Message { path, bytes }));
    }
}
