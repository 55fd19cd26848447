//! SIP over UDP, TCP, TLS and WebSocket: sends and receives whole messages on [`Path`]s.
//!
//! Received messages go into one bounded channel as [`Incoming`]. If it is full, a UDP message is dropped and counted
//! (the sender retransmits), and a TCP reader waits, which applies backpressure. [`SipTransport::send`] never blocks:
//! it passes the message to the socket or to the connection's bounded queue, or returns an error.
//!
//! Fencing is checked in one place, [`Gate`], just before the system call.

mod connection;
mod connections;
mod counters;
mod datagrams;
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
use listener::BindMode;
use udp::UdpSockets;

pub use counters::SipCounters;
pub use gate::{Gate, OpenGate};
pub use path::Path;
pub use stream::Stream;
pub use tandem_sip::Transport;
pub use tls::{Certificate, ClientCertificate, ClientCertificates, ClientTls};

/// Listen addresses and limits.
#[derive(Debug, Clone, Default)]
pub struct SipConfig {
    /// UDP addresses. Port 0 selects a free port.
    pub udp: Vec<SocketAddr>,
    /// TCP addresses.
    pub tcp: Vec<SocketAddr>,
    /// TLS addresses.
    pub tls: Vec<SocketAddr>,
    /// The server certificate for TLS.
    pub certificate: Certificate,
    /// The settings of outgoing TLS connections.
    pub client_tls: ClientTls,
    /// Limits of queues and tables.
    pub limits: Limits,
}

/// Limits of queues and tables.
#[derive(Debug, Clone)]
pub struct Limits {
    /// Maximum number of connections.
    pub connections_max: usize,
    /// Maximum number of connections per source IP address.
    pub connections_per_source_max: usize,
    /// Maximum number of unauthenticated connections (see [`SipTransport::mark_authenticated`]). Beyond it, one of them
    /// is evicted.
    pub unauthenticated_max: usize,
    /// A connection that is still unauthenticated after this time is closed.
    pub unauthenticated_timeout: Duration,
    /// A connection without a message or keep-alive for this long is closed.
    pub idle_timeout: Duration,
    /// A connection is closed if a started message is incomplete after this time, even if data keeps trickling in.
    pub message_timeout: Duration,
    /// A connection is closed if a write makes no progress for this long.
    pub write_timeout: Duration,
    /// Timeout for establishing a connection, including the TLS handshake.
    pub connect_timeout: Duration,
    /// Maximum message size in octets, in either direction.
    pub message_octets_max: usize,
    /// Capacity of each connection's send queue, in messages.
    pub write_queue_max: usize,
    /// Capacity of the incoming channel, in messages.
    pub incoming_max: usize,
    /// The receive buffer size requested for each UDP socket.
    pub receive_buffer_octets: usize,
    /// The marking of all SIP packets.
    pub dscp: crate::dscp::Dscp,
}

/// An event from the transport.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Incoming {
    /// One message, framed and not yet parsed.
    Message {
        /// The path on which it arrived, and on which to respond.
        path: Path,
        /// The message.
        bytes: Bytes,
    },
    /// A connection has closed or could not be established. Its queued messages are lost.
    Closed {
        /// The connection.
        path: Path,
        /// The reason.
        reason: CloseReason,
    },
}

/// The reason why a connection closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseReason {
    /// The peer closed it.
    ByPeer,
    /// This node closed it.
    ByUs,
    /// The idle timeout expired.
    Idle,
    /// A started message was not completed in time.
    Partial,
    /// The peer stopped reading for too long.
    Stalled,
    /// The stream could not be framed into messages.
    Framing,
    /// The connection could not be established.
    Unreachable,
    /// The socket failed.
    Failed,
    /// This node's lease epoch ended with data still unacknowledged, or the connection was evicted while
    /// unauthenticated.
    Lapsed,
}

/// The reason why a message was not sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The connection is closed, or the path's local socket does not exist.
    #[error("the path is closed")]
    Closed,
    /// The connection's queue or the socket's buffer is full.
    #[error("the path is congested")]
    Full,
    /// The message exceeds the size limit or the maximum datagram size.
    #[error("the message is too long")]
    TooLarge,
    /// This node is fenced (see [`Gate`]).
    #[error("this node is fenced and may not send")]
    Fenced,
    /// A system call failed.
    #[error("the socket failed: {0}")]
    Io(io::ErrorKind),
}

/// The reason why a connection was not opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    /// The total or per-address connection limit is reached.
    #[error("too many connections")]
    TooMany,
    /// No local TCP or TLS address has the remote address's family.
    #[error("no local TCP or TLS address in the peer's address family")]
    NoLocalAddress,
    /// The expected certificate name is neither a host name nor an IP address.
    #[error("invalid TLS server name")]
    InvalidServerName,
    /// A system call failed.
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
    /// The node's own permanent addresses.
    udp_locals: Vec<SocketAddr>,
    tcp_locals: Vec<SocketAddr>,
    tls_locals: Vec<SocketAddr>,
    certificate: Certificate,
    counters: Arc<Counters>,
    readers: Vec<AbortHandle>,
    held: Mutex<Vec<ServiceAddress>>,
}

/// A service address that this node currently holds, with its TCP and TLS listeners.
#[derive(Debug)]
struct ServiceAddress {
    address: IpAddr,
    listeners: Vec<AbortHandle>,
}

impl SipTransport {
    /// Binds all addresses or none, without fencing. Must be called within a tokio runtime.
    pub fn bind(config: SipConfig) -> io::Result<(Self, mpsc::Receiver<Incoming>)> {
        Self::bind_gated(config, Arc::new(OpenGate))
    }

    /// Binds all addresses or none. `gate` is checked before each write.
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
        let open = |at: &SocketAddr| {
            udp.open(*at, BindMode::Assigned).map_err(|error| cannot_listen(*at, "udp", &error))
        };
        let udp_locals = config.udp.iter().map(open).collect::<io::Result<_>>()?;
        let connections = Connections::new(
            config.limits,
            Arc::clone(&gate),
            sender,
            Arc::clone(&counters),
            Handle::current(),
            config.client_tls,
        );
        let mut readers = vec![tokio::spawn(fencing::watch(gate, connections.clone())).abort_handle()];
        let plain = listeners.into_iter().map(|listener| (listener, None));
        let secure =
            secure_listeners.into_iter().map(|listener| (listener, Some(config.certificate.clone())));
        for (listener, tls) in plain.chain(secure) {
            let accepting = listener::accept(listener, connections.clone(), tls);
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

    /// Replaces the set of service addresses on which the node also listens, using its own port numbers. They need not
    /// be assigned to an interface yet. Must be called within a tokio runtime.
    pub fn set_service_addresses(&self, addresses: &[IpAddr]) {
        let shared = &self.shared;
        let mut held = shared.held.lock().unwrap_or_else(PoisonError::into_inner);
        let is_released = |address: IpAddr| {
            held.iter().any(|held| held.address == address) && !addresses.contains(&address)
        };
        shared.udp.close(is_released);
        shared.connections.close_at(is_released);
        held.extract_if(.., |held| !addresses.contains(&held.address))
            .flat_map(|held| held.listeners)
            .for_each(|listener| listener.abort());
        let new = addresses.iter().filter(|address| held.iter().all(|held| held.address != **address));
        let new: Vec<IpAddr> = new.copied().collect();
        held.extend(
            new.into_iter().map(|address| ServiceAddress { address, listeners: shared.listen_at(address) }),
        );
    }

    /// Sends one whole message, or queues it on its connection. Never blocks.
    pub fn send(&self, path: &Path, message: Bytes) -> Result<(), SendError> {
        match path.transport {
            Transport::Udp => self.shared.udp.send(path, &message),
            _ => self.shared.connections.send(path, message),
        }
    }

    /// The UDP path to a remote address, from the first local socket of the same family.
    pub fn udp_path(&self, remote: SocketAddr) -> Option<Path> {
        let local = self.shared.udp_locals.iter().find(|local| local.is_ipv4() == remote.is_ipv4())?;
        Some(Path { transport: Transport::Udp, local: *local, remote, connection: 0 })
    }

    /// Whether the node has a socket from which it can use a transport in the family of `remote`.
    pub fn has_family_of(&self, transport: Transport, remote: SocketAddr) -> bool {
        let Shared { udp_locals, tcp_locals, tls_locals, .. } = &*self.shared;
        let has = |locals: &[SocketAddr]| locals.iter().any(|local| local.is_ipv4() == remote.is_ipv4());
        if transport == Transport::Udp { has(udp_locals) } else { has(tcp_locals) || has(tls_locals) }
    }

    /// Returns the existing connection to a remote address, or opens one. Messages are queued until it is established,
    /// and failure is reported as [`Incoming::Closed`]. With `name`, uses TLS and verifies the peer's certificate
    /// against it.
    ///
    /// The path has the port of the transport's listener, if there is one, instead of the socket's own. Via and Contact
    /// are made from it, and a peer that opens a connection of its own must find a listener there.
    pub fn connect(&self, remote: SocketAddr, name: Option<&str>) -> Result<Path, ConnectError> {
        let locals = self.shared.tcp_locals.iter().chain(&self.shared.tls_locals);
        let local = locals.into_iter().find(|local| local.is_ipv4() == remote.is_ipv4());
        let name = name
            .map(|name| ServerName::try_from(name.to_owned()).map_err(|_| ConnectError::InvalidServerName));
        let listeners = if name.is_some() { &self.shared.tls_locals } else { &self.shared.tcp_locals };
        let listener = listeners.iter().find(|listener| listener.is_ipv4() == remote.is_ipv4());
        let host = listener.or(local).ok_or(ConnectError::NoLocalAddress)?.ip();
        self.shared.connections.connect((host, listener.map(SocketAddr::port)), remote, name.transpose()?)
    }

    /// Takes over a WebSocket after its HTTP upgrade ([RFC 7118](https://www.rfc-editor.org/rfc/rfc7118)). `read` holds
    /// the octets already read past the handshake. Behind a reverse proxy, `client` has the phone's address and whether
    /// it uses TLS, which the flow then shows in place of the proxy's.
    pub fn adopt(&self, stream: impl Stream, read: Vec<u8>, client: Option<(std::net::IpAddr, bool)>) {
        self.shared.connections.adopt(stream, read, client);
    }

    /// Records that a connection's peer has authenticated. Has no effect for UDP.
    pub fn mark_authenticated(&self, path: &Path) {
        if path.transport != Transport::Udp {
            self.shared.connections.mark_authenticated(path);
        }
    }

    /// Closes a connection after sending its queued messages.
    pub fn close(&self, path: &Path) {
        self.shared.connections.close(path);
    }

    /// The node's own bound addresses for a transport.
    pub fn locals(&self, transport: Transport) -> Vec<SocketAddr> {
        match transport {
            Transport::Udp => self.shared.udp_locals.clone(),
            Transport::Tcp => self.shared.tcp_locals.clone(),
            Transport::Tls => self.shared.tls_locals.clone(),
            // The HTTP server listens for WebSockets and passes them to `adopt`.
            Transport::Ws | Transport::Wss => Vec::new(),
        }
    }

    /// The current counters.
    pub fn counters(&self) -> SipCounters {
        SipCounters { connections: self.shared.connections.len(), ..self.shared.counters.read() }
    }

    /// Stops listening, and closes each connection after sending its queued messages.
    pub fn shutdown(&self) {
        self.shared.stop();
    }
}

impl Shared {
    /// Opens sockets at an address that may not be on an interface yet.
    fn listen_at(&self, address: IpAddr) -> Vec<AbortHandle> {
        let failed = |at: SocketAddr, transport, error: io::Error| {
            tracing::error!(alert = "calls_lost", %at, transport, %error, "cannot listen on a service address");
        };
        for port in ports(&self.udp_locals) {
            let at = SocketAddr::new(address, port);
            if let Err(error) = self.udp.open(at, BindMode::FreeBind) {
                failed(at, "udp", error);
            }
        }
        let plain = ports(&self.tcp_locals).into_iter().map(|port| (port, None));
        let secure = ports(&self.tls_locals).into_iter().map(|port| (port, Some(self.certificate.clone())));
        let listen = |(port, tls): (u16, Option<Certificate>)| {
            let at = SocketAddr::new(address, port);
            let listener = listener::connections(at, BindMode::FreeBind);
            let listener = listener.map_err(|error| failed(at, "tcp", error)).ok()?;
            let accepting = listener::accept(listener, self.connections.clone(), tls);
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

/// Binds TCP listeners and returns them with their local addresses.
fn listen(at: &[SocketAddr], transport: &str) -> io::Result<(Vec<TcpListener>, Vec<SocketAddr>)> {
    let listen = |at: &SocketAddr| {
        listener::connections(*at, BindMode::Assigned).map_err(|error| cannot_listen(*at, transport, &error))
    };
    let listeners = at.iter().map(listen).collect::<io::Result<Vec<TcpListener>>>()?;
    let locals = listeners.iter().map(TcpListener::local_addr).collect::<io::Result<_>>()?;
    Ok((listeners, locals))
}

/// Adds the address to a bind error.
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
            // Sized for 100,000 phones on three nodes with one node down: two thirds of them.
            connections_max: 66_000,
            connections_per_source_max: 1_000,
            unauthenticated_max: 8_000,
            unauthenticated_timeout: Duration::from_secs(40),
            idle_timeout: Duration::from_secs(600),
            message_timeout: Duration::from_secs(10),
            write_timeout: Duration::from_secs(20),
            connect_timeout: Duration::from_secs(5),
            message_octets_max: 65_535,
            write_queue_max: 256,
            incoming_max: 8_192,
            receive_buffer_octets: 4 << 20,
            dscp: Default::default(),
        }
    }
}
