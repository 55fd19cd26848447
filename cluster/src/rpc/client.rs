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

use super::handshake::{Client, HandshakeError, Refused};
use super::wire::{FRAME_MAX, Frame, Kind, read};
use super::{Lane, Link, Method};
use crate::membership::newest_seen::NewestSeen;
use crate::rpc::net;
use crate::rpc::peer::PeerError;
use crate::security::secrets::Secrets;

/// This node's peers: their addresses and outgoing lanes.
pub(crate) struct Peers {
    caller: Arc<Caller>,
    addresses: Arc<Addresses>,
    lanes: Mutex<HashMap<(NodeId, Lane), mpsc::Sender<Outgoing>>>,
    /// The highest cluster generation seen so far.
    newer: Arc<watch::Sender<u64>>,
    stop: watch::Receiver<bool>,
}

/// The identity and credentials with which this node connects to peers.
pub(crate) struct Caller {
    pub(crate) introduction: Client,
    pub(crate) secrets: Arc<Secrets>,
    pub(crate) newest_seen: Arc<NewestSeen>,
    /// Set to the reason when a peer rejects this node permanently.
    pub(crate) condemned: watch::Sender<Option<String>>,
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
const OPEN_MAX: usize = 16_384;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// After a failed connect, messages fail for this long without another attempt.
const COOL_DOWN: Duration = Duration::from_millis(100);
/// The reconnect delay right after a watch connection closed.
const WATCH_AGAIN: Duration = Duration::from_millis(5);
/// A connection with outstanding requests is closed after this long without any frame.
const SILENCE: Duration = Duration::from_secs(3);

impl Peers {
    pub(crate) fn new(caller: Caller, stop: watch::Receiver<bool>) -> Peers {
        Peers {
            caller: Arc::new(caller),
            addresses: Arc::default(),
            lanes: Mutex::default(),
            newer: Arc::new(watch::Sender::new(0)),
            stop,
        }
    }

    /// The identity that this node presents in handshakes.
    pub(crate) fn introduction(&self) -> &Client {
        &self.caller.introduction
    }

    /// Records a cluster generation that a peer reported.
    pub(crate) fn heard_of(&self, generation: u64) {
        hear(&self.newer, generation);
    }

    /// Resolves once a generation higher than this node's has been seen.
    pub(crate) async fn superseded(&self) -> u64 {
        let mut newer = self.newer.subscribe();
        let own = self.caller.introduction.generation;
        let heard = newer.wait_for(|heard| *heard > own).await.map(|heard| *heard);
        match heard {
            Ok(heard) => heard,
            Err(_) => std::future::pending().await,
        }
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
    pub(crate) fn are_at(&self, host: IpAddr) -> bool {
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
        let (reply, told) = oneshot::channel();
        self.send(node, Outgoing { method, payload, reply: Some(reply) })?;
        match tokio::time::timeout(timeout, told).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) => Err(PeerError::Stopped),
            Err(_) => Err(PeerError::Timeout),
        }
    }

    /// On the leader of `term`, records that a peer has the log on disk up to `position`.
    pub(crate) fn acknowledged(&self, node: NodeId, term: u64, position: u64) {
        self.caller.newest_seen.acknowledged(node, term, position);
    }

    /// Queues a one-way message.
    pub(crate) fn tell(&self, node: NodeId, method: Method, payload: Bytes) -> Result<(), PeerError> {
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
            tokio::time::sleep(if fresh { WATCH_AGAIN } else { COOL_DOWN }).await;
        }
    }

    /// Attempts a handshake with the address of a node from an earlier generation. The node there learns this node's
    /// identity. Its refusal does not stop this node.
    pub(crate) async fn knock(&self, node: NodeId, address: &str) -> Result<(), HandshakeError> {
        let knocked = self.caller.meet(address, Lane::Watch, node);
        let late = || HandshakeError::from(io::Error::from(io::ErrorKind::TimedOut));
        tokio::time::timeout(CONNECT_TIMEOUT, knocked).await.unwrap_or_else(|_| Err(late())).map(drop)
    }

    /// Connects to a node and waits until the connection closes.
    async fn watch(&self, node: NodeId) -> io::Result<()> {
        let address = self.addresses.get(node).ok_or(io::ErrorKind::AddrNotAvailable)?;
        let made = tokio::time::timeout(CONNECT_TIMEOUT, self.caller.dial(&address, Lane::Watch, node)).await;
        let mut link = made.map_err(io::Error::from)?.map_err(|error| match error {
            HandshakeError::Io(error) => error,
            other => io::Error::other(other),
        })?;
        while link.read_u8().await.is_ok() {}
        Ok(())
    }

    fn send(&self, node: NodeId, outgoing: Outgoing) -> Result<(), PeerError> {
        if outgoing.payload.len() > FRAME_MAX / 2 {
            return Err(PeerError::TooLong);
        }
        if !self.addresses.knows(node) {
            return Err(PeerError::NoNode);
        }
        let mut lanes = self.lanes.lock().unwrap_or_else(PoisonError::into_inner);
        let lane = outgoing.method.lane();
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
            caller: Arc::clone(&self.caller),
            addresses: Arc::clone(&self.addresses),
            newer: Arc::clone(&self.newer),
            queue,
            refused: None,
            said: String::new(),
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
    caller: Arc<Caller>,
    addresses: Arc<Addresses>,
    newer: Arc<watch::Sender<u64>>,
    queue: mpsc::Receiver<Outgoing>,
    /// The time and reason of the last failed attempt.
    refused: Option<(Instant, String)>,
    /// The last logged error, to avoid repeating it for hours.
    said: String,
}

type Open = Arc<Mutex<HashMap<u64, oneshot::Sender<Result<Bytes, PeerError>>>>>;

impl LaneTask {
    async fn run(mut self) {
        while let Some(first) = self.queue.recv().await {
            match self.connect().await {
                Ok(link) => {
                    self.said.clear();
                    let why = self.talk(link, first).await;
                    tracing::debug!(node = %self.node, lane = ?self.lane, %why, "connection ended");
                }
                Err(why) => {
                    if why != self.said {
                        // Warn for only one of the peer's lanes.
                        match self.lane {
                            Lane::Raft => {
                                tracing::warn!(node = %self.node, %why, "no connection to the node")
                            }
                            lane => {
                                tracing::debug!(node = %self.node, ?lane, %why, "no connection to the node")
                            }
                        }
                        self.said.clone_from(&why);
                    }
                    refuse(first, &why);
                    while let Ok(waiting) = self.queue.try_recv() {
                        refuse(waiting, &why);
                    }
                }
            }
        }
    }

    async fn connect(&mut self) -> Result<Box<dyn Link>, String> {
        if let Some((at, why)) = &self.refused
            && at.elapsed() < COOL_DOWN
        {
            return Err(why.clone());
        }
        let address = self.addresses.get(self.node).ok_or("its address is not known")?;
        let made =
            tokio::time::timeout(CONNECT_TIMEOUT, self.caller.dial(&address, self.lane, self.node)).await;
        let result = match made {
            Ok(Ok(link)) => Ok(link),
            Ok(Err(error)) => {
                if let HandshakeError::Refused(Refused::Generation { called, .. }) = &error {
                    hear(&self.newer, *called);
                }
                Err(format!("{address}: {error}"))
            }
            Err(_) => Err(format!("{address}: connection timed out")),
        };
        self.refused = result.as_ref().err().map(|why| (Instant::now(), why.clone()));
        result
    }

    /// Sends and receives until the connection closes, and returns the reason.
    async fn talk(&mut self, link: Box<dyn Link>, first: Outgoing) -> String {
        let (mut reading, mut writing) = tokio::io::split(link);
        let open: Open = Arc::default();
        let heard = Arc::new(Mutex::new(Instant::now()));
        let receive = receive(&mut reading, &open, &heard);
        let send = send(&mut self.queue, &mut writing, first, &open);
        let why = tokio::select! {
            ended = receive => ended,
            ended = send => ended,
            () = silence(&open, &heard) => Err(io::ErrorKind::TimedOut.into()),
        };
        let why = why.map_or_else(|e| e.to_string(), |()| "closed".to_owned());
        let mut open = open.lock().unwrap_or_else(PoisonError::into_inner);
        for (_, reply) in open.drain() {
            let _ = reply.send(Err(PeerError::Unreachable(why.clone())));
        }
        why
    }
}

impl Caller {
    /// Like [`Connector::connect`], and stops this node if the peer rejects it as a stale copy or as removed.
    async fn dial(&self, address: &str, lane: Lane, node: NodeId) -> Result<Box<dyn Link>, HandshakeError> {
        let met = self.meet(address, lane, node).await;
        if let Err(HandshakeError::Refused(why)) = &met
            && why.ends(self.introduction.node)
        {
            if matches!(why, Refused::Removed(_))
                && let Err(error) = self.secrets.keep_removed()
            {
                tracing::error!(%error, "cannot record on disk that this node was removed");
            }
            self.condemned.send_replace(Some(why.to_string()));
        }
        met
    }

    /// Connects, authenticates both sides with TLS, and performs the handshake.
    async fn meet(&self, address: &str, lane: Lane, node: NodeId) -> Result<Box<dyn Link>, HandshakeError> {
        #[cfg(any(test, feature = "faults"))]
        super::faults::passable(node).await;
        let stream = net::connect(address).await?;
        #[cfg(any(test, feature = "faults"))]
        let stream = super::faults::over(stream, super::faults::Whose::of(node));
        let ends = self.secrets.ends();
        let mut link = ends.connect(stream, self.introduction.cluster, node).await?;
        let met = self.introduction.open(&mut link, lane, node).await?;
        self.newest_seen.meet(node, met).map_err(HandshakeError::Refusing)?;
        Ok(link)
    }
}

fn hear(newer: &watch::Sender<u64>, generation: u64) {
    newer.send_if_modified(|heard| std::mem::replace(heard, generation.max(*heard)) < generation);
}

fn refuse(outgoing: Outgoing, why: &str) {
    match outgoing.reply {
        Some(reply) => drop(reply.send(Err(PeerError::Unreachable(why.to_owned())))),
        None => metrics::counter!("tandem_rpc_dropped_total").increment(1),
    }
}

async fn send(
    queue: &mut mpsc::Receiver<Outgoing>,
    to: &mut (impl tokio::io::AsyncWrite + Unpin),
    first: Outgoing,
    open: &Open,
) -> io::Result<()> {
    const BUFFER: usize = 64 * 1024;
    let mut id = 0;
    let mut buffer = BytesMut::new();
    let mut next = Some(first);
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
        next = queue.recv().await;
    }
    Ok(())
}

fn frame(outgoing: Outgoing, id: u64, open: &Open, buffer: &mut BytesMut) {
    let kind = if let Some(reply) = outgoing.reply {
        let mut open = open.lock().unwrap_or_else(PoisonError::into_inner);
        if open.len() >= OPEN_MAX {
            open.retain(|_, reply| !reply.is_closed());
        }
        if open.len() >= OPEN_MAX {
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
    open: &Open,
    heard: &Mutex<Instant>,
) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    while let Some(frame) = read(from, &mut buffer).await? {
        *heard.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        let result = match frame.kind {
            Kind::Done => Ok(frame.payload),
            Kind::Failed => Err(failure(&frame.payload)),
            Kind::Pulse | Kind::Request | Kind::OneWay => continue,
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
async fn silence(open: &Open, heard: &Mutex<Instant>) {
    let mut idle_since = Instant::now();
    loop {
        tokio::time::sleep(Duration::from_millis(250)).await;
        let owed = !open.lock().unwrap_or_else(PoisonError::into_inner).is_empty();
        if !owed {
            idle_since = Instant::now();
        }
        let last = *heard.lock().unwrap_or_else(PoisonError::into_inner);
        if owed && last.max(idle_since).elapsed() > SILENCE {
            return;
        }
    }
}
