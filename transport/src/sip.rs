//! SIP over UDP, TCP, TLS and WebSockets: whole messages in and out, on paths.
//!
//! What arrives goes into one bounded channel as [`Incoming`]. A UDP message that finds it full is dropped and counted
//! (its sender repeats it); a TCP reader waits, so the peer is slowed down. What is sent never waits: [`SipTransport::send`]
//! hands it to the socket or the connection's bounded queue, or refuses.
//!
//! Authority is asked in one place, [`Gate`], just before the system call.

mod connection;
mod connections;
mod counters;
mod fencing;
mod gate;
mod listener;
mod path;
mod restart;
mod stream;
mod stun;
mod tls;
mod udp;
mod websocket;

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use rustls::pki_types::ServerName;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;

use connections::Connections;
use counters::Counters;
use listener::Presence;
use udp::UdpSockets;

pub use counters::SipCounters;
pub use gate::{Gate, OpenGate};
pub use path::Path;
pub use stream::Stream;
pub use tandem_sip::Transport;
pub use tls::Certificate;

/// Where to listen, and the limits.
#[derive(Debug, Clone, Default)]
pub struct SipConfig {
    /// UDP addresses. Port 0 takes any free one.
    pub udp: Vec<SocketAddr>,
    /// TCP addresses.
    pub tcp: Vec<SocketAddr>,
    /// Addresses for TLS.
    pub tls: Vec<SocketAddr>,
    /// What is shown there.
    pub certificate: Certificate,
    /// Limits of queues and tables.
    pub limits: Limits,
}

/// Limits of queues and tables.
#[derive(Debug, Clone)]
pub struct Limits {
    /// Connections at a time.
    pub connections_max: usize,
    /// Connections at a time from one address.
    pub connections_per_source_max: usize,
    /// Connections at a time for whose far ends nobody has vouched ([`SipTransport::vouch`]); when there are more, one of these goes.
    pub strangers_max: usize,
    /// Such a connection is closed after this.
    pub stranger_timeout: Duration,
    /// A connection without a message or keep-alive for this long is closed.
    pub idle_timeout: Duration,
    /// A connection on which a message has begun and is not whole after this long is closed, however it drips.
    pub message_timeout: Duration,
    /// A peer that takes nothing of a message for this long is closed.
    pub write_timeout: Duration,
    /// How long a connection may take to come about.
    pub connect_timeout: Duration,
    /// Octets of one message, either way.
    pub message_octets_max: usize,
    /// Messages waiting on one connection.
    pub write_queue_max: usize,
    /// Messages waiting for the consumer.
    pub incoming_max: usize,
    /// Receive buffer of each UDP socket, as asked of the kernel.
    pub receive_buffer_octets: usize,
}

/// What arrives.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Incoming {
    /// One message, framed and not yet parsed.
    Message {
        /// Where it came from, and where an answer goes.
        path: Path,
        /// The message.
        bytes: Bytes,
    },
    /// A connection has ended, or never came about. Messages that were queued on it are lost.
    Closed {
        /// The connection.
        path: Path,
        /// Why.
        reason: CloseReason,
    },
}

/// Why a connection ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseReason {
    /// The peer closed it.
    ByPeer,
    /// We did.
    ByUs,
    /// Nothing came for too long.
    Idle,
    /// A message that had begun did not come whole in time.
    Partial,
    /// The peer took nothing for too long.
    Stalled,
    /// The stream can't be cut into messages.
    Framing,
    /// It could not be opened.
    Unreachable,
    /// The socket failed.
    Failed,
    /// The epoch under which this node spoke ended, and the peer had not acknowledged all of it.
    Lapsed,
}

/// Why a message was not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The connection is gone, or the path's socket is not ours.
    #[error("the path is closed")]
    Closed,
    /// The connection's queue or the socket's buffer is full.
    #[error("the path is congested")]
    Full,
    /// Longer than allowed, or than a datagram can be.
    #[error("the message is too long")]
    TooLarge,
    /// This node may not speak now (see [`Gate`]).
    #[error("no authority to send")]
    Fenced,
    /// The kernel refused.
    #[error("the socket failed: {0}")]
    Io(io::ErrorKind),
}

/// Why no connection is opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    /// As many as allowed, altogether or to that address.
    #[error("too many connections")]
    TooMany,
    /// No TCP address of ours is of the remote's family.
    #[error("no local address of that family")]
    NoLocalAddress,
    /// What should stand in the other's certificate is neither a host name nor an address.
    #[error("no name that a certificate can have")]
    NoName,
    /// The kernel refused.
    #[error("the socket failed: {0}")]
    Io(io::ErrorKind),
}

/// The SIP sockets of a node. Clones share them.
#[derive(Debug, Clone)]
pub struct SipTransport {
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    udp: UdpSockets,
    connections: Connections,
    /// The node's own, which it always has.
    udp_locals: Vec<SocketAddr>,
    tcp_locals: Vec<SocketAddr>,
    tls_locals: Vec<SocketAddr>,
    certificate: Certificate,
    counters: Arc<Counters>,
    readers: Vec<AbortHandle>,
    held: Mutex<Vec<Held>>,
}

/// An address that this node holds for a while, with its TCP listeners.
#[derive(Debug)]
struct Held {
    address: IpAddr,
    listeners: Vec<AbortHandle>,
}

impl SipTransport {
    /// Binds every address, or none; nobody is asked before sending. To be called within a tokio runtime.
    pub fn bind(config: SipConfig) -> io::Result<(Self, mpsc::Receiver<Incoming>)> {
        Self::bind_gated(config, Arc::new(OpenGate))
    }

    /// Binds every address, or none; `gate` is asked before each write.
    pub fn bind_gated(
        config: SipConfig,
        gate: Arc<dyn Gate>,
    ) -> io::Result<(Self, mpsc::Receiver<Incoming>)> {
        let (sender, receiver) = mpsc::channel(config.limits.incoming_max.max(1));
        let counters = Arc::new(Counters::default());
        let (listeners, tcp_locals) = listen(&config.tcp, "tcp")?;
        let (secure_listeners, tls_locals) = listen(&config.tls, "tls")?;
        let udp =
            UdpSockets::new(config.limits.clone(), Arc::clone(&gate), sender.clone(), Arc::clone(&counters));
        let open =
            |at: &SocketAddr| udp.open(*at, Presence::Now).map_err(|error| cannot_listen(*at, "udp", &error));
        let udp_locals = config.udp.iter().map(open).collect::<io::Result<_>>()?;
        let connections = Connections::new(
            config.limits,
            Arc::clone(&gate),
            sender,
            Arc::clone(&counters),
            Handle::current(),
        );
        let mut readers = vec![tokio::spawn(fencing::watch(gate, connections.clone())).abort_handle()];
        let plain = listeners.into_iter().map(|listener| (listener, None));
        let secure =
            secure_listeners.into_iter().map(|listener| (listener, Some(config.certificate.clone())));
        for (listener, with) in plain.chain(secure) {
            let accepting = listener::accept(listener, connections.clone(), with);
            readers.push(tokio::spawn(accepting).abort_handle());
        }
        let held = Mutex::default();
        let certificate = config.certificate;
        let shared = Shared {
            udp,
            connections,
            udp_locals,
            tcp_locals,
            tls_locals,
            certificate,
            counters,
            readers,
            held,
        };
        Ok((Self { shared: Arc::new(shared) }, receiver))
    }

    /// Listens at these addresses too, on the ports of the node's own, and no longer at those that it was told before. They need not
    /// be on an interface yet. To be called within a tokio runtime.
    pub fn hold(&self, addresses: &[IpAddr]) {
        let shared = &self.shared;
        let mut held = shared.held.lock().unwrap_or_else(PoisonError::into_inner);
        let is_over = |address: IpAddr| {
            held.iter().any(|held| held.address == address) && !addresses.contains(&address)
        };
        shared.udp.close(is_over);
        shared.connections.close_at(is_over);
        held.extract_if(.., |held| !addresses.contains(&held.address))
            .flat_map(|held| held.listeners)
            .for_each(|listener| listener.abort());
        let new = addresses.iter().filter(|address| held.iter().all(|held| held.address != **address));
        let new: Vec<IpAddr> = new.copied().collect();
        held.extend(new.into_iter().map(|address| Held { address, listeners: shared.listen_at(address) }));
    }

    /// Sends one whole message, now or in its turn on the connection; never waits.
    pub fn send(&self, path: &Path, message: Bytes) -> Result<(), SendError> {
        match path.transport {
            Transport::Udp => self.shared.udp.send(path, &message),
            _ => self.shared.connections.send(path, message),
        }
    }

    /// The path to a remote address over UDP, from our first socket of its family.
    pub fn udp_path(&self, remote: SocketAddr) -> Option<Path> {
        let local = self.shared.udp_locals.iter().find(|local| local.is_ipv4() == remote.is_ipv4())?;
        Some(Path { transport: Transport::Udp, local: *local, remote, connection: 0 })
    }

    /// The connection to a remote address: the one there is, or a new one, on which messages wait until it is open. If
    /// it can't be opened, [`Incoming::Closed`] says so. With a name it is one by TLS, to somebody whose certificate has that.
    pub fn connect(&self, remote: SocketAddr, name: Option<&str>) -> Result<Path, ConnectError> {
        let locals = self.shared.tcp_locals.iter().chain(&self.shared.tls_locals);
        let local = locals.into_iter().find(|local| local.is_ipv4() == remote.is_ipv4());
        let name = name.map(|name| ServerName::try_from(name.to_owned()).map_err(|_| ConnectError::NoName));
        let local = local.ok_or(ConnectError::NoLocalAddress)?.ip();
        self.shared.connections.connect(local, remote, name.transpose()?)
    }

    /// Carries the messages of a WebSocket whose handshake is done ([RFC 7118](https://www.rfc-editor.org/rfc/rfc7118)); `read` came right
    /// behind that.
    pub fn adopt(&self, stream: impl Stream, read: Vec<u8>) {
        self.shared.connections.adopt(stream, read);
    }

    /// Who is at the far end of a connection has proved who he is. Nothing happens for datagrams.
    pub fn vouch(&self, path: &Path) {
        if path.transport != Transport::Udp {
            self.shared.connections.vouch(path);
        }
    }

    /// Closes one connection after what is queued on it.
    pub fn close(&self, path: &Path) {
        self.shared.connections.close(path);
    }

    /// The node's own addresses that are bound, for either transport.
    pub fn locals(&self, transport: Transport) -> Vec<SocketAddr> {
        match transport {
            Transport::Udp => self.shared.udp_locals.clone(),
            Transport::Tcp => self.shared.tcp_locals.clone(),
            Transport::Tls => self.shared.tls_locals.clone(),
            // Others listen there, and hand them over.
            Transport::Ws | Transport::Wss => Vec::new(),
        }
    }

    /// What was carried, dropped and refused so far.
    pub fn counters(&self) -> SipCounters {
        SipCounters { connections: self.shared.connections.len(), ..self.shared.counters.read() }
    }

    /// Stops listening, and closes each connection after what is queued on it.
    pub fn shutdown(&self) {
        self.shared.stop();
    }
}

impl Shared {
    /// Opens sockets at an address that may not be on an interface yet.
    fn listen_at(&self, address: IpAddr) -> Vec<AbortHandle> {
        let failed = |at: SocketAddr, transport, error: io::Error| {
            tracing::error!(%at, transport, %error, "this node can't listen at a service address");
        };
        for port in ports(&self.udp_locals) {
            let at = SocketAddr::new(address, port);
            if let Err(error) = self.udp.open(at, Presence::Maybe) {
                failed(at, "udp", error);
            }
        }
        let plain = ports(&self.tcp_locals).into_iter().map(|port| (port, None));
        let secure = ports(&self.tls_locals).into_iter().map(|port| (port, Some(self.certificate.clone())));
        let listen = |(port, with): (u16, Option<Certificate>)| {
            let at = SocketAddr::new(address, port);
            let listener = listener::connections(at, Presence::Maybe);
            let listener = listener.map_err(|error| failed(at, "tcp", error)).ok()?;
            let accepting = listener::accept(listener, self.connections.clone(), with);
            Some(tokio::spawn(accepting).abort_handle())
        };
        plain.chain(secure).filter_map(listen).collect()
    }

    fn stop(&self) {
        self.readers.iter().for_each(AbortHandle::abort);
        let held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        held.iter().flat_map(|held| &held.listeners).for_each(AbortHandle::abort);
        self.udp.stop();
        self.connections.close_all();
    }
}

fn ports(locals: &[SocketAddr]) -> BTreeSet<u16> {
    locals.iter().map(SocketAddr::port).collect()
}

/// Listeners at these addresses, and where they are.
fn listen(at: &[SocketAddr], transport: &str) -> io::Result<(Vec<TcpListener>, Vec<SocketAddr>)> {
    let listen = |at: &SocketAddr| {
        listener::connections(*at, Presence::Now).map_err(|error| cannot_listen(*at, transport, &error))
    };
    let listeners = at.iter().map(listen).collect::<io::Result<Vec<TcpListener>>>()?;
    let locals = listeners.iter().map(TcpListener::local_addr).collect::<io::Result<_>>()?;
    Ok((listeners, locals))
}

/// A failure that names the address.
fn cannot_listen(at: SocketAddr, transport: &str, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{at}/{transport}: {error}"))
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            // Two thirds of 100,000 phones: three nodes' share while one of them is down.
            connections_max: 66_000,
            connections_per_source_max: 1_000,
            strangers_max: 8_000,
            stranger_timeout: Duration::from_secs(40),
            idle_timeout: Duration::from_secs(600),
            message_timeout: Duration::from_secs(10),
            write_timeout: Duration::from_secs(20),
            connect_timeout: Duration::from_secs(5),
            message_octets_max: 65_535,
            write_queue_max: 256,
            incoming_max: 8_192,
            receive_buffer_octets: 4 << 20,
        }
    }
}
