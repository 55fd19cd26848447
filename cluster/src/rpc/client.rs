//! The RPC client: for each peer and lane, a queue and a task that maintains the connection.

use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tandem_state::NodeId;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use super::handshake::{Client, HandshakeError, ProcessStart, Refused};
use super::wire::{FRAME_MAX, Frame, Kind, read};
use super::{Lane, Link, Method};
use crate::integrity::history::Refusals;
use crate::membership::newest_seen::NewestSeen;
use crate::membership::superseded::Generation;
use crate::rpc::net;
use crate::rpc::peer::PeerError;
use crate::security::secrets::Secrets;
use crate::security::tls::TlsContext;

/// This node's peers: their addresses and outgoing lanes.
pub(crate) struct Peers {
    connector: Arc<Connector>,
    addresses: Arc<Addresses>,
    lanes: Mutex<HashMap<(NodeId, Lane), mpsc::Sender<Outgoing>>>,
    stop: watch::Receiver<bool>,
    /// The peers whose last ping has failed for a certificate.
    tls_errors: Mutex<BTreeMap<NodeId, String>>,
}

/// The identity and credentials with which this node connects to peers.
pub(crate) struct Connector {
    pub(crate) identity: Client,
    pub(crate) secrets: Arc<Secrets>,
    pub(crate) newest_seen: Arc<NewestSeen>,
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) generation: Arc<Generation>,
}

#[derive(Default)]
struct Addresses(Mutex<BTreeMap<NodeId, String>>);

impl Addresses {
    fn knows(&self, node: NodeId) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains_key(&node)
    }

    fn get(&self, node: NodeId) -> Option<String> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&node).cloned()
    }
}

struct Outgoing {
    method: Method,
    payload: Bytes,
    reply: Option<oneshot::Sender<Result<Bytes, PeerError>>>,
}

/// The queue limit for each peer and lane.
const QUEUE_MAX: usize = 4096;
/// The limit on outstanding requests per connection.
const OUTSTANDING_MAX: usize = 16_384;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// After a failed connect, messages fail for this long without another attempt. A request of the application is exempt
/// if the port was closed: that attempt is cheap, and the node may just have restarted.
const COOL_DOWN: Duration = Duration::from_millis(100);
/// The reconnect delay right after a watch connection closed.
const WATCH_RETRY: Duration = Duration::from_millis(5);
/// A connection with outstanding requests is closed after this long without any frame.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a connection of a retired CA waits for its outstanding responses. New messages wait meanwhile.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(200);

impl Peers {
    pub(crate) fn new(connector: Connector, stop: watch::Receiver<bool>) -> Peers {
        let (addresses, lanes, tls_errors) = Default::default();
        Peers { connector: Arc::new(connector), addresses, lanes, stop, tls_errors }
    }

    pub(crate) fn note_ping(&self, node: NodeId, error: Option<&PeerError>) {
        let mut errors = self.tls_errors.lock().unwrap_or_else(PoisonError::into_inner);
        match error {
            Some(PeerError::Unreachable(why)) if why.contains("certificate") => {
                errors.insert(node, why.clone())
            }
            _ => errors.remove(&node),
        };
    }

    pub(crate) fn tls_error(&self, node: NodeId) -> Option<String> {
        self.tls_errors.lock().unwrap_or_else(PoisonError::into_inner).get(&node).cloned()
    }

    /// The identity that this node presents in handshakes.
    pub(crate) fn identity(&self) -> &Client {
        &self.connector.identity
    }

    /// Sets a peer's address.
    pub(crate) fn set_address(&self, node: NodeId, address: &str) {
        let mut addresses = self.addresses.0.lock().unwrap_or_else(PoisonError::into_inner);
        if addresses.get(&node).is_none_or(|known| known != address) {
            tracing::debug!(%node, address, "peer address");
            addresses.insert(node, address.to_owned());
        }
    }

    /// Sets a peer's address unless one is known.
    pub(crate) fn hint_address(&self, node: NodeId, address: &str) {
        let mut addresses = self.addresses.0.lock().unwrap_or_else(PoisonError::into_inner);
        addresses.entry(node).or_insert_with(|| address.to_owned());
    }

    /// Whether any peer has this IP address. Addresses given as host names never match.
    pub(crate) fn has_address(&self, host: IpAddr) -> bool {
        let addresses = self.addresses.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut known = addresses.values().filter_map(|address| address.parse::<SocketAddr>().ok());
        known.any(|address| address.ip().to_canonical() == host.to_canonical())
    }

    /// Sends a request and waits for the response.
    pub(crate) async fn call(
        &self,
        node: NodeId,
        method: Method,
        payload: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, PeerError> {
        let (reply, response) = oneshot::channel();
        self.send(node, Outgoing { method, payload, reply: Some(reply) })?;
        match tokio::time::timeout(timeout, response).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(PeerError::Stopped),
            Err(_) => Err(PeerError::Timeout),
        }
    }

    /// Opens the connections to a node that are not open, with a ping on each.
    pub(crate) fn keep_connected(&self, node: NodeId) {
        for lane in [Lane::Raft, Lane::Application] {
            let (reply, _) = oneshot::channel();
            let ping = Outgoing { method: Method::Ping, payload: Bytes::new(), reply: Some(reply) };
            // A full queue has a connection, or is waiting for one.
            let _ = self.send_on(node, lane, ping);
        }
    }

    /// On the leader of `term`, records that a peer has the log on disk up to `position`.
    pub(crate) fn acknowledged(&self, node: NodeId, term: u64, position: u64) {
        self.connector.newest_seen.record_ack(node, term, position);
    }

    /// Queues a one-way message.
    pub(crate) fn send_one_way(&self, node: NodeId, method: Method, payload: Bytes) -> Result<(), PeerError> {
        self.send(node, Outgoing { method, payload, reply: None })
    }

    /// Waits until the node's process is gone: a connection to it closed, and the next was refused. A silent or
    /// unreachable node does not count as gone.
    pub(crate) async fn until_gone(&self, node: NodeId) {
        let mut ended = None::<Instant>;
        loop {
            match self.watch(node).await {
                // The connection was accepted, possibly by a dying process, and then closed.
                Ok(()) => ended = Some(Instant::now()),
                Err(error) if error.kind() == io::ErrorKind::ConnectionRefused && ended.is_some() => return,
                Err(_) => {}
            }
            let fresh = ended.is_some_and(|at| at.elapsed() < Duration::from_secs(1));
            tokio::time::sleep(if fresh { WATCH_RETRY } else { COOL_DOWN }).await;
        }
    }

    /// Attempts a handshake with the address of a node from an earlier generation. The node there learns this node's
    /// identity. Its refusal does not stop this node.
    pub(crate) async fn probe(&self, node: NodeId, address: &str) -> Result<(), HandshakeError> {
        self.probe_with(&self.connector.secrets.tls(), node, address).await
    }

    /// Like [`Peers::probe`], with other credentials than the current ones.
    pub(crate) async fn probe_with(
        &self,
        tls: &TlsContext,
        node: NodeId,
        address: &str,
    ) -> Result<(), HandshakeError> {
        let attempt = self.connector.handshake(tls, address, Lane::Watch, node);
        let timed_out = || HandshakeError::from(io::Error::from(io::ErrorKind::TimedOut));
        tokio::time::timeout(CONNECT_TIMEOUT, attempt).await.unwrap_or_else(|_| Err(timed_out())).map(drop)
    }

    /// Like [`Peers::probe`], at a member's known address.
    pub(crate) async fn probe_member(&self, node: NodeId) -> Option<Result<(), HandshakeError>> {
        Some(self.probe(node, &self.addresses.get(node)?).await)
    }

    /// Connects to a node and waits until the connection closes.
    async fn watch(&self, node: NodeId) -> io::Result<()> {
        let address = self.addresses.get(node).ok_or(io::ErrorKind::AddrNotAvailable)?;
        let attempt =
            tokio::time::timeout(CONNECT_TIMEOUT, self.connector.dial(&address, Lane::Watch, node)).await;
        let mut link = attempt.map_err(io::Error::from)?.map_err(|error| match error {
            HandshakeError::Io(error) => error,
            other => io::Error::other(other),
        })?;
        while link.read_u8().await.is_ok() {}
        Ok(())
    }

    fn send(&self, node: NodeId, outgoing: Outgoing) -> Result<(), PeerError> {
        self.send_on(node, outgoing.method.lane(), outgoing)
    }

    fn send_on(&self, node: NodeId, lane: Lane, outgoing: Outgoing) -> Result<(), PeerError> {
        if outgoing.payload.len() > FRAME_MAX / 2 {
            return Err(PeerError::TooLong);
        }
        if !self.addresses.knows(node) {
            return Err(PeerError::NoNode);
        }
        let mut lanes = self.lanes.lock().unwrap_or_else(PoisonError::into_inner);
        let sender = lanes.entry((node, lane)).or_insert_with(|| self.open(node, lane));
        sender.try_send(outgoing).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => {
                metrics::counter!("tandem_rpc_overload_total").increment(1);
                PeerError::Overloaded
            }
            mpsc::error::TrySendError::Closed(_) => PeerError::Stopped,
        })
    }

    fn open(&self, node: NodeId, lane: Lane) -> mpsc::Sender<Outgoing> {
        let (sender, queue) = mpsc::channel(QUEUE_MAX);
        let task = LaneTask {
            node,
            lane,
            connector: Arc::clone(&self.connector),
            addresses: Arc::clone(&self.addresses),
            queue,
            refused: None,
            last_logged: String::new(),
        };
        let mut stop = self.stop.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = task.run() => {}
                _ = stop.wait_for(|stop| *stop) => {}
            }
        });
        sender
    }
}

/// Maintains one connection: opens it on demand and reopens it after a failure.
struct LaneTask {
    node: NodeId,
    lane: Lane,
    connector: Arc<Connector>,
    addresses: Arc<Addresses>,
    queue: mpsc::Receiver<Outgoing>,
    /// The time and reason of the last failed attempt, and whether the port was closed.
    refused: Option<(Instant, String, bool)>,
    /// The last logged error, to avoid repeating it for hours.
    last_logged: String,
}

type Outstanding = Arc<Mutex<HashMap<u64, oneshot::Sender<Result<Bytes, PeerError>>>>>;

impl LaneTask {
    async fn run(mut self) {
        while let Some(first) = self.queue.recv().await {
            let retirements = self.connector.secrets.retirements();
            match self.connect(first.method).await {
                Ok(link) => {
                    self.last_logged.clear();
                    let why = self.exchange(link, first, retirements).await;
                    tracing::debug!(node = %self.node, lane = ?self.lane, %why, "connection ended");
                }
                Err(why) => {
                    if why != self.last_logged {
                        // Warn for only one of the peer's lanes.
                        match self.lane {
                            Lane::Raft => {
                                tracing::warn!(node = %self.node, %why, "no connection to the node")
                            }
                            lane => {
                                tracing::debug!(node = %self.node, ?lane, %why, "no connection to the node")
                            }
                        }
                        self.last_logged.clone_from(&why);
                    }
                    refuse(first, &why);
                    while let Ok(waiting) = self.queue.try_recv() {
                        refuse(waiting, &why);
                    }
                }
            }
        }
    }

    async fn connect(&mut self, method: Method) -> Result<Box<dyn Link>, String> {
        let is_request = self.lane == Lane::Application && method != Method::Ping;
        if let Some((at, why, was_closed)) = &self.refused
            && at.elapsed() < COOL_DOWN
            && !(is_request && *was_closed)
        {
            return Err(why.clone());
        }
        let address = self.addresses.get(self.node).ok_or("its address is not known")?;
        let attempt =
            tokio::time::timeout(CONNECT_TIMEOUT, self.connector.dial(&address, self.lane, self.node)).await;
        let is_closed = matches!(
            &attempt,
            Ok(Err(HandshakeError::Io(error))) if error.kind() == io::ErrorKind::ConnectionRefused
        );
        let result = match attempt {
            Ok(Ok(link)) => Ok(link),
            Ok(Err(error)) => Err(format!("{address}: {error}")),
            Err(_) => Err(format!("{address}: connection timed out")),
        };
        self.refused = result.as_ref().err().map(|why| (Instant::now(), why.clone(), is_closed));
        result
    }

    /// Sends and receives until the connection closes, and returns the reason.
    async fn exchange(
        &mut self,
        link: Box<dyn Link>,
        first: Outgoing,
        retirements: watch::Receiver<()>,
    ) -> String {
        let (mut reading, mut writing) = tokio::io::split(link);
        let open: Outstanding = Arc::default();
        let latest = Arc::new(Mutex::new(Instant::now()));
        let receive = receive(&mut reading, &open, &latest);
        let send = send(&mut self.queue, &mut writing, first, &open, retirements);
        let why = tokio::select! {
            ended = receive => ended,
            ended = send => ended,
            () = silence(&open, &latest) => Err(io::ErrorKind::TimedOut.into()),
        };
        let why = why.map_or_else(|e| e.to_string(), |()| "closed".to_owned());
        let mut open = open.lock().unwrap_or_else(PoisonError::into_inner);
        for (_, reply) in open.drain() {
            let _ = reply.send(Err(PeerError::Unreachable(why.clone())));
        }
        why
    }
}

impl Connector {
    /// Like [`Connector::connect`], and notes whether the peer rejects this node as stale, removed or superseded.
    async fn dial(&self, address: &str, lane: Lane, node: NodeId) -> Result<Box<dyn Link>, HandshakeError> {
        let dialed = self.connect(address, lane, node).await;
        if let Err(HandshakeError::Refused(why)) = &dialed
            && why.is_fatal_for(self.identity.node)
        {
            if matches!(why, Refused::Removed(_))
                && let Err(error) = self.secrets.mark_removed()
            {
                tracing::error!(%error, "cannot record on disk that this node was removed");
            }
            self.refusals.refused_by(node, why);
        } else if let Err(HandshakeError::Refused(Refused::Generation { called, fork, .. })) = &dialed {
            self.generation.observe(*called, *fork);
        } else if dialed.is_ok() {
            self.refusals.accepted_by(node);
        }
        dialed
    }

    /// Connects, authenticates both sides with TLS, and performs the handshake.
    async fn connect(
        &self,
        address: &str,
        lane: Lane,
        node: NodeId,
    ) -> Result<Box<dyn Link>, HandshakeError> {
        let (link, start, earlier) = self.handshake(&self.secrets.tls(), address, lane, node).await?;
        self.newest_seen.check_peer(node, start, &earlier).map_err(HandshakeError::Refusing)?;
        Ok(link)
    }

    /// Also returns the start of the peer's process, and its earlier ones.
    async fn handshake(
        &self,
        tls: &TlsContext,
        address: &str,
        lane: Lane,
        node: NodeId,
    ) -> Result<(Box<dyn Link>, ProcessStart, Vec<ProcessStart>), HandshakeError> {
        #[cfg(any(test, feature = "faults"))]
        super::faults::until_unblocked(node).await;
        let stream = net::connect(address).await?;
        #[cfg(any(test, feature = "faults"))]
        let stream = super::faults::wrap(stream, super::faults::LinkPeer::of(node));
        let mut link = tls.connect(stream, self.identity.cluster, node).await?;
        let client = Client { progress: Some(self.generation.progress()), ..self.identity.clone() };
        let (start, earlier) = client.open(&mut link, lane, node).await?;
        Ok((link, start, earlier))
    }
}

fn refuse(outgoing: Outgoing, why: &str) {
    match outgoing.reply {
        Some(reply) => drop(reply.send(Err(PeerError::Unreachable(why.to_owned())))),
        None => metrics::counter!("tandem_rpc_dropped_total").increment(1),
    }
}

/// Ends when a CA is retired, so that the next message opens a connection with the new certificates.
async fn send(
    queue: &mut mpsc::Receiver<Outgoing>,
    to: &mut (impl tokio::io::AsyncWrite + Unpin),
    first: Outgoing,
    open: &Outstanding,
    mut retirements: watch::Receiver<()>,
) -> io::Result<()> {
    const BUFFER: usize = 64 * 1024;
    let mut id = 0;
    let mut buffer = BytesMut::new();
    let mut next = Some(first);
    let mut retired = std::pin::pin!(retirements.changed());
    while let Some(outgoing) = next.take() {
        id += 1;
        frame(outgoing, id, open, &mut buffer);
        while buffer.len() < BUFFER {
            let Ok(more) = queue.try_recv() else { break };
            id += 1;
            frame(more, id, open, &mut buffer);
        }
        to.write_all(&buffer).await?;
        to.flush().await?;
        buffer.clear();
        next = tokio::select! {
            biased;
            _ = &mut retired => None,
            next = queue.recv() => next,
        };
    }
    let deadline = Instant::now() + DRAIN_TIMEOUT;
    while Instant::now() < deadline && !open.lock().unwrap_or_else(PoisonError::into_inner).is_empty() {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    Ok(())
}

fn frame(outgoing: Outgoing, id: u64, open: &Outstanding, buffer: &mut BytesMut) {
    let kind = if let Some(reply) = outgoing.reply {
        let mut open = open.lock().unwrap_or_else(PoisonError::into_inner);
        if open.len() >= OUTSTANDING_MAX {
            open.retain(|_, reply| !reply.is_closed());
        }
        if open.len() >= OUTSTANDING_MAX {
            let _ = reply.send(Err(PeerError::Overloaded));
            return;
        }
        open.insert(id, reply);
        Kind::Request
    } else {
        Kind::OneWay
    };
    Frame { kind, id, method: outgoing.method.byte(), payload: outgoing.payload }.put(buffer);
}

async fn receive(
    from: &mut (impl tokio::io::AsyncRead + Unpin),
    open: &Outstanding,
    latest: &Mutex<Instant>,
) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    while let Some(frame) = read(from, &mut buffer).await? {
        *latest.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        let result = match frame.kind {
            Kind::Done => Ok(frame.payload),
            Kind::Failed => Err(failure(&frame.payload)),
            Kind::Keepalive | Kind::Request | Kind::OneWay => continue,
        };
        if let Some(reply) = open.lock().unwrap_or_else(PoisonError::into_inner).remove(&frame.id) {
            let _ = reply.send(result);
        }
    }
    Ok(())
}

/// Parses the error text that the server sent.
fn failure(payload: &[u8]) -> PeerError {
    match payload {
        b"no handler" => PeerError::NoHandler,
        other => PeerError::Unreachable(String::from_utf8_lossy(other).into_owned()),
    }
}

/// Resolves when requests are outstanding and no frame has arrived for [`SILENCE_TIMEOUT`].
async fn silence(open: &Outstanding, latest: &Mutex<Instant>) {
    let mut idle_since = Instant::now();
    loop {
        tokio::time::sleep(Duration::from_millis(250)).await;
        let is_waiting = !open.lock().unwrap_or_else(PoisonError::into_inner).is_empty();
        if !is_waiting {
            idle_since = Instant::now();
        }
        let last = *latest.lock().unwrap_or_else(PoisonError::into_inner);
        if is_waiting && last.max(idle_since).elapsed() > SILENCE_TIMEOUT {
            return;
        }
    }
}
