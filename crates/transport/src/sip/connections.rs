//! The connection table and its limits.

use std::collections::{HashMap, HashSet};
use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use rustls::pki_types::ServerName;
use tandem_fair_slots::{FairSlots, network};
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::mpsc::{self, Sender};
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use super::connection::{self, Connection};
use super::counters::Counters;
use super::fencing::AddressPair;
use super::path::unmapped;
use super::stream::Stream;
use super::tls::{Certificate, ClientTls};
use super::{ConnectError, Gate, Incoming, Limits, Path, SendError, Transport};

/// Shared by the transport, its listeners and its connections.
#[derive(Debug, Clone)]
pub(super) struct Connections {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    table: Mutex<Table>,
    /// Notified when the empty table gets a connection.
    occupied: Notify,
    limits: Limits,
    gate: Arc<dyn Gate>,
    consumer: Sender<Incoming>,
    counters: Arc<Counters>,
    runtime: Handle,
    client_tls: ClientTls,
}

#[derive(Debug, Default)]
struct Table {
    last_id: u64,
    /// The gate's epoch when the empty table last got a connection.
    first_epoch: Option<u64>,
    open: HashMap<u64, Open>,
    by_remote: HashMap<SocketAddr, u64>,
    per_source: HashMap<IpAddr, usize>,
    /// The unauthenticated connections, with their IDs and start times.
    unauthenticated: Option<FairSlots<IpAddr, (u64, Instant)>>,
}

#[derive(Debug)]
struct Open {
    path: Path,
    /// The socket's addresses. The path of an outgoing connection has the listener's port instead, and that of a proxied
    /// one has the client's host.
    ends: AddressPair,
    /// Dropped to close the connection after its queued messages.
    queue: Option<Sender<Bytes>>,
    /// Dropped to reset the connection.
    reset: Option<oneshot::Sender<Infallible>>,
    /// The verified server name of an outgoing TLS connection.
    name: Option<ServerName<'static>>,
    /// The connection's slot in `Table::unauthenticated`.
    unauthenticated_slot: Option<u64>,
}

impl Connections {
    pub(super) fn counters(&self) -> &Counters {
        &self.inner.counters
    }

    pub(super) fn dscp(&self) -> crate::dscp::Dscp {
        self.inner.limits.dscp
    }

    pub(super) fn client_tls(&self) -> ClientTls {
        self.inner.client_tls.clone()
    }

    pub(super) fn new(
        limits: Limits,
        gate: Arc<dyn Gate>,
        consumer: Sender<Incoming>,
        counters: Arc<Counters>,
        runtime: Handle,
        client_tls: ClientTls,
    ) -> Self {
        let unauthenticated = Some(FairSlots::new(limits.unauthenticated_max.max(1)));
        let table = Mutex::new(Table { unauthenticated, ..Table::default() });
        Self {
            inner: Arc::new(Inner {
                table,
                occupied: Notify::new(),
                limits,
                gate,
                consumer,
                counters,
                runtime,
                client_tls,
            }),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.table().open.len()
    }

    /// Waits until there is a connection, and returns the epoch under which the first one was opened.
    pub(super) async fn occupied(&self) -> Option<u64> {
        while self.len() == 0 {
            self.inner.occupied.notified().await;
        }
        self.table().first_epoch
    }

    pub(super) fn send(&self, path: &Path, message: Bytes) -> Result<(), SendError> {
        if message.len() > self.inner.limits.message_octets_max {
            return Err(SendError::TooLarge);
        }
        let table = self.table();
        // Compare the whole path: one stored before a restart may have the ID of another phone's connection.
        let open = table.open.get(&path.connection).filter(|open| open.path == *path);
        let open = open.ok_or(SendError::Closed)?;
        let queue = open.queue.as_ref().ok_or(SendError::Closed)?;
        queue.try_send(message).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => {
                self.inner.counters.congested.add();
                SendError::Full
            }
            mpsc::error::TrySendError::Closed(_) => SendError::Closed,
        })
    }

    /// Takes over an accepted stream, or drops it if a limit is reached.
    pub(super) fn accept(&self, stream: TcpStream, remote: SocketAddr, certificate: Option<&Certificate>) {
        let Ok(local) = stream.local_addr() else { return };
        let transport = if certificate.is_some() { Transport::Tls } else { Transport::Tcp };
        let Some(connection) = self.register_incoming(transport, local, remote) else { return };
        match certificate.cloned() {
            Some(certificate) => {
                drop(self.inner.runtime.spawn(connection.accept_tls(stream, certificate, self.clone())))
            }
            None => drop(self.inner.runtime.spawn(connection.run(Box::new(stream), self.clone()))),
        }
    }

    /// Takes over a WebSocket after its handshake, or drops it if a limit is reached.
    pub(super) fn adopt(&self, stream: impl Stream, read: Vec<u8>, client: Option<(IpAddr, bool)>) {
        let (local, peer) = (stream.tcp().local_addr(), stream.tcp().peer_addr());
        let (Ok(local), Ok(peer)) = (local.map(unmapped), peer.map(unmapped)) else { return };
        let (host, is_secure) = client.unwrap_or((peer.ip(), stream.is_secure()));
        let transport = if is_secure { Transport::Wss } else { Transport::Ws };
        let remote = SocketAddr::new(host, peer.port());
        let Some(connection) = self.register_incoming(transport, local, remote) else { return };
        if let Some(open) = self.table().open.get_mut(&connection.path().connection) {
            open.ends = (local, peer);
        }
        self.inner.runtime.spawn(connection.run_websocket(Box::new(stream), read, self.clone()));
    }

    /// Registers an incoming connection as unauthenticated.
    fn register_incoming(
        &self,
        transport: Transport,
        local: SocketAddr,
        remote: SocketAddr,
    ) -> Option<Box<Connection>> {
        let connection = self.register(transport, local, remote).ok()?;
        self.table().track_unauthenticated(connection.path().connection);
        Some(connection)
    }

    /// Records that the peer has authenticated, which protects the connection from eviction.
    pub(super) fn mark_authenticated(&self, path: &Path) {
        let mut table = self.table();
        let Table { open, unauthenticated, .. } = &mut *table;
        let open = open.get_mut(&path.connection).filter(|open| open.path == *path);
        let slot = open.and_then(|open| open.unauthenticated_slot.take());
        if let (Some(slot), Some(unauthenticated)) = (slot, unauthenticated) {
            unauthenticated.release(slot);
        }
    }

    /// Closes connections that have stayed unauthenticated for too long.
    pub(super) fn close_expired_unauthenticated(&self) {
        let mut table = self.table();
        let after = self.inner.limits.unauthenticated_timeout;
        while let Some(number) = table.expired_unauthenticated(after) {
            table.evict(number);
        }
    }

    pub(super) fn connect(
        &self,
        (host, listening_port): (IpAddr, Option<u16>),
        remote: SocketAddr,
        name: Option<ServerName<'static>>,
    ) -> Result<Path, ConnectError> {
        if let Some(path) = self.table().find(remote, name.as_ref()) {
            return Ok(path);
        }
        let (socket, bound) =
            outgoing_socket(host, remote).map_err(|error| ConnectError::Io(error.kind()))?;
        self.dscp().mark(&socket, host);
        let local = SocketAddr::new(bound.ip(), listening_port.unwrap_or(bound.port()));
        let transport = if name.is_some() { Transport::Tls } else { Transport::Tcp };
        let connection = self.register(transport, local, remote);
        let connection = connection.map_err(|TooMany| ConnectError::TooMany)?;
        let path = connection.path();
        if let Some(open) = self.table().open.get_mut(&path.connection) {
            open.name.clone_from(&name);
            open.ends = (bound, remote);
        }
        self.inner.runtime.spawn(connection.open(socket, name, self.clone()));
        Ok(path)
    }

    pub(super) fn close(&self, path: &Path) {
        let mut table = self.table();
        // A path from before a restart may have the ID of another connection.
        if let Some(open) = table.open.get_mut(&path.connection).filter(|open| open.path == *path) {
            open.queue = None;
            table.by_remote.retain(|_, id| *id != path.connection);
        }
    }

    /// Closes the connections whose local address matches, each after its queued messages.
    pub(super) fn close_at(&self, is_released: impl Fn(IpAddr) -> bool) {
        let mut table = self.table();
        let Table { open, by_remote, .. } = &mut *table;
        for (id, open) in open.iter_mut().filter(|(_, open)| is_released(open.path.local.ip())) {
            open.queue = None;
            by_remote.retain(|_, other| other != id);
        }
    }

    /// Resets the connections with these address pairs and returns their number.
    pub(super) fn reset(&self, ends: &HashSet<AddressPair>) -> usize {
        let mut table = self.table();
        let held = table.open.values_mut().filter(|open| ends.contains(&open.ends));
        held.filter_map(|open| open.reset.take()).count()
    }

    pub(super) fn close_all(&self) {
        let mut table = self.table();
        table.by_remote.clear();
        table.open.values_mut().for_each(|open| open.queue = None);
    }

    /// Removes a closed connection and notifies the consumer.
    pub(super) async fn ended(&self, path: Path, reason: super::CloseReason) {
        self.table().remove(&path);
        tracing::debug!(%path, ?reason, "connection ended");
        // The send fails only if the consumer has shut down.
        let _ = self.inner.consumer.send(Incoming::Closed { path, reason }).await;
    }

    fn register(
        &self,
        transport: Transport,
        local: SocketAddr,
        remote: SocketAddr,
    ) -> Result<Box<Connection>, TooMany> {
        let inner = &self.inner;
        let (queue, queued) = mpsc::channel(inner.limits.write_queue_max.max(1));
        let (reset, end) = oneshot::channel();
        let epoch = inner.gate.epoch();
        let mut table = self.table();
        if table.open.is_empty() {
            table.first_epoch = epoch;
            inner.occupied.notify_one();
        }
        let Some(path) = table.insert((transport, local, remote), (queue, reset), &inner.limits) else {
            inner.counters.connections_refused.add();
            return Err(TooMany);
        };
        drop(table);
        inner.counters.connections_opened.add();
        Ok(Box::new(Connection::new(
            path,
            queued,
            end,
            connection::Shared {
                limits: inner.limits.clone(),
                gate: Arc::clone(&inner.gate),
                consumer: inner.consumer.clone(),
                counters: Arc::clone(&inner.counters),
            },
        )))
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        // The table is consistent between any two statements, so poisoning can be ignored.
        self.inner.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct TooMany;

impl Table {
    /// Finds an open connection to `remote`. A TLS connection is reused only for the name that it verified.
    fn find(&self, remote: SocketAddr, name: Option<&ServerName<'static>>) -> Option<Path> {
        let open = self.open.get(self.by_remote.get(&remote)?)?;
        (open.queue.is_some() && open.name.as_ref() == name).then_some(open.path)
    }

    fn insert(
        &mut self,
        (transport, local, remote): (Transport, SocketAddr, SocketAddr),
        (queue, reset): (Sender<Bytes>, oneshot::Sender<Infallible>),
        limits: &Limits,
    ) -> Option<Path> {
        let from_source = self.per_source.get(&remote.ip()).copied().unwrap_or(0);
        if self.open.len() >= limits.connections_max {
            return None;
        }
        if from_source >= limits.connections_per_source_max && !self.evict_oldest_of(remote.ip()) {
            return None;
        }
        self.last_id += 1;
        let path = Path { transport, local, remote, connection: self.last_id };
        let (queue, reset) = (Some(queue), Some(reset));
        self.open.insert(
            self.last_id,
            Open { path, ends: (local, remote), queue, reset, name: None, unauthenticated_slot: None },
        );
        self.by_remote.insert(remote, self.last_id);
        self.per_source.insert(remote.ip(), from_source + 1);
        Some(path)
    }

    /// Evicts the oldest unauthenticated connection of a host's network. Returns false if there is none.
    fn evict_oldest_of(&mut self, host: IpAddr) -> bool {
        let oldest = self
            .unauthenticated
            .as_ref()
            .and_then(|unauthenticated| unauthenticated.oldest_of(&network(host)));
        let Some((connection, _)) = oldest.copied() else { return false };
        self.evict(connection);
        true
    }

    /// Tracks a connection as unauthenticated, and evicts another such connection if there are too many.
    fn track_unauthenticated(&mut self, connection: u64) {
        let Table { open, unauthenticated, .. } = self;
        let (Some(open), Some(unauthenticated)) = (open.get_mut(&connection), unauthenticated) else {
            return;
        };
        let (slot, evicted) =
            unauthenticated.admit(network(open.path.remote.ip()), (connection, Instant::now()));
        open.unauthenticated_slot = Some(slot);
        if let Some((evicted, _)) = evicted {
            self.evict(evicted);
        }
    }

    fn evict(&mut self, connection: u64) {
        let Some(open) = self.open.get_mut(&connection) else { return };
        open.reset = None;
        if let (Some(slot), Some(unauthenticated)) =
            (open.unauthenticated_slot.take(), &mut self.unauthenticated)
        {
            unauthenticated.release(slot);
        }
    }

    fn expired_unauthenticated(&self, after: Duration) -> Option<u64> {
        let (connection, since) = self.unauthenticated.as_ref()?.oldest()?;
        (since.elapsed() >= after).then_some(*connection)
    }

    fn remove(&mut self, path: &Path) {
        let Some(open) = self.open.remove(&path.connection) else { return };
        if let (Some(slot), Some(unauthenticated)) = (open.unauthenticated_slot, &mut self.unauthenticated) {
            unauthenticated.release(slot);
        }
        if self.by_remote.get(&path.remote) == Some(&path.connection) {
            self.by_remote.remove(&path.remote);
        }
        if let Some(count) = self.per_source.get_mut(&path.remote.ip()) {
            *count -= 1;
            if *count == 0 {
                self.per_source.remove(&path.remote.ip());
            }
        }
    }
}

/// A socket bound to the node's SIP address, so that the peer sees the source address that it expects.
fn outgoing_socket(local: IpAddr, remote: SocketAddr) -> std::io::Result<(TcpSocket, SocketAddr)> {
    let socket = if remote.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.bind(SocketAddr::new(local, 0))?;
    let local = socket.local_addr()?;
    Ok((socket, local))
}
