//! The RPC server: accepts and authenticates connections, and dispatches requests to the node.

mod requests;

use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tandem_state::NodeId;
use tokio::io::AsyncWriteExt;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;

pub(crate) use self::requests::INLINE_MAX as ORDERED_MAX;
use self::requests::{Request, Requests};
use super::handshake::{Admission, HandshakeError, Hello, Purpose, receive};
use super::unauthenticated::{HandshakeSlot, HandshakeSlots};
use super::wire::{Frame, Kind, read};
use super::{Link, Method};
use crate::leadership::clock::wall_s;
use crate::rpc::net::Listener;
use crate::security::secrets::Secrets;
use crate::security::tls::PeerCertificate;

/// A pending response. An error is sent as text.
pub(crate) type ResponseFuture = Pin<Box<dyn Future<Output = Result<Bytes, String>> + Send>>;

/// The node's handlers for incoming RPCs.
pub(crate) trait Service: Admission + 'static {
    /// Whether this is the IP address of a known member.
    fn is_member_address(&self, host: IpAddr) -> bool;
    /// Handles a request.
    fn request(self: Arc<Self>, from: NodeId, method: Method, payload: Bytes) -> ResponseFuture;
    /// Resolves when `node` is removed from the cluster.
    fn until_removed(self: Arc<Self>, node: NodeId) -> Pin<Box<dyn Future<Output = ()> + Send>>;
    /// Handles a one-way message. Messages arrive in order.
    fn one_way(&self, from: NodeId, method: Method, payload: Bytes);
}

/// The limit on concurrent requests per connection. Further ones wait in the socket buffer.
const IN_FLIGHT_MAX: usize = 1024;
/// The limit on authenticated connections. Unauthenticated ones have their own limits ([`HandshakeSlots`]).
const CONNECTIONS_MAX: usize = 512;
/// Allows for several round trips on the slowest links, and for a busy machine.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// While requests are outstanding, the server sends a keepalive frame at least this often.
const KEEPALIVE_INTERVAL: Duration = Duration::from_millis(700);

/// The time in which a member closes its connections of a retired CA by itself, which loses no message.
const RETIREMENT_GRACE: Duration = Duration::from_secs(1);

/// Accepts connections until stopped.
pub(crate) async fn serve<S: Service>(
    mut listener: Listener,
    service: Arc<S>,
    secrets: Arc<Secrets>,
    mut stop: watch::Receiver<bool>,
) {
    let acceptor = Arc::new(Acceptor {
        service,
        secrets,
        handshakes: HandshakeSlots::new(),
        connections: Arc::new(Semaphore::new(CONNECTIONS_MAX)),
        refusals: Refusals::default(),
    });
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = stop.wait_for(|stop| *stop) => return,
        };
        let (stream, remote) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection on the cluster port");
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let slot = acceptor.handshakes.enter(remote.ip(), acceptor.service.is_member_address(remote.ip()));
        let (acceptor, mut stop) = (Arc::clone(&acceptor), stop.clone());
        tokio::spawn(async move {
            tokio::select! {
                () = acceptor.receive(stream, remote, slot) => {}
                _ = stop.wait_for(|stop| *stop) => {}
            }
        });
    }
}

/// The state shared by all incoming connections.
struct Acceptor<S> {
    service: Arc<S>,
    secrets: Arc<Secrets>,
    handshakes: Arc<HandshakeSlots>,
    connections: Arc<Semaphore>,
    refusals: Refusals,
}

impl<S: Service> Acceptor<S> {
    /// Serves one connection until it closes.
    async fn receive(&self, stream: Box<dyn Link>, remote: SocketAddr, mut slot: HandshakeSlot) {
        let retirements = self.secrets.retirements();
        let handshake = tokio::select! {
            handshake = handshake(stream, &*self.service, &self.secrets) => handshake,
            () = slot.evicted() => Err(timed_out("evicted by a newer connection before it authenticated")),
        };
        drop(slot);
        let (link, hello, presented) = match handshake {
            Ok(handshake) => handshake,
            Err(error) => return self.refusals.log(remote, &error),
        };
        if matches!(hello.purpose, Purpose::Join { .. }) {
            return tracing::info!(node = %hello.node, %remote, "issued a certificate to a joining node");
        }
        self.handshakes.authenticated(hello.node, remote.ip());
        match Arc::clone(&self.connections).try_acquire_owned() {
            Ok(_permit) => tokio::select! {
                () = serve_member(link, hello.node, Arc::clone(&self.service), remote) => {}
                () = self.until_distrusted(&presented, retirements) => {
                    tracing::debug!(node = %hello.node, %remote, "closed a connection of a retired CA");
                }
            },
            Err(_) => self.refusals.log(remote, &timed_out("too many member connections")),
        }
    }

    /// Resolves shortly after the CA of this certificate was retired.
    async fn until_distrusted(&self, presented: &PeerCertificate, mut retirements: watch::Receiver<()>) {
        while retirements.changed().await.is_ok() && self.secrets.tls().accepts(presented, wall_s()) {}
        tokio::time::sleep(RETIREMENT_GRACE).await;
    }
}

/// Warns about refused connections at most once a second, because any host can connect.
#[derive(Default)]
struct Refusals(Mutex<Option<Instant>>);

impl Refusals {
    fn log(&self, remote: SocketAddr, error: &HandshakeError) {
        const PAUSE: Duration = Duration::from_secs(1);
        metrics::counter!("tandem_rpc_refused_total").increment(1);
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if last.is_some_and(|last| last.elapsed() < PAUSE) {
            return tracing::debug!(%remote, %error, "a connection to the cluster port was refused");
        }
        *last = Some(Instant::now());
        tracing::warn!(%remote, %error, "a connection to the cluster port was refused");
    }
}

/// Performs the TLS handshake, then the cluster handshake.
async fn handshake<S: Service>(
    stream: Box<dyn Link>,
    service: &S,
    secrets: &Secrets,
) -> Result<(Box<dyn Link>, Hello, PeerCertificate), HandshakeError> {
    let attempt = async {
        #[cfg(any(test, feature = "faults"))]
        let peer = super::faults::LinkPeer::default();
        #[cfg(any(test, feature = "faults"))]
        let stream = super::faults::wrap(stream, peer.clone());
        let (mut link, presented) = secrets.tls().accept(stream).await?;
        #[cfg(any(test, feature = "faults"))]
        peer.set_if_faulty(|node| presented.identifies(service.me().0, node));
        let hello = receive(&mut link, &presented, service).await?;
        #[cfg(any(test, feature = "faults"))]
        peer.set(hello.node);
        Ok((link, hello, presented))
    };
    let handshake = tokio::time::timeout(HANDSHAKE_TIMEOUT, attempt).await;
    handshake.unwrap_or_else(|_| Err(timed_out("the handshake timed out")))
}

fn timed_out(why: &str) -> HandshakeError {
    io::Error::new(io::ErrorKind::TimedOut, why).into()
}

async fn serve_member<S: Service>(link: Box<dyn Link>, from: NodeId, service: Arc<S>, remote: SocketAddr) {
    let until_removed = Arc::clone(&service).until_removed(from);
    let ended = tokio::select! {
        ended = serve_link(link, from, service) => ended.err().map(|error| error.to_string()),
        () = until_removed => Some("it was removed from the cluster".to_owned()),
    };
    if let Some(why) = ended {
        tracing::debug!(node = %from, %remote, why, "a peer connection closed");
    }
}

async fn serve_link<S: Service>(link: Box<dyn Link>, from: NodeId, service: Arc<S>) -> io::Result<()> {
    let (mut reading, mut writing) = tokio::io::split(link);
    let (responses, mut to_write) = mpsc::channel::<Frame>(IN_FLIGHT_MAX);
    let in_flight = Arc::new(Semaphore::new(IN_FLIGHT_MAX));
    let permits = Arc::clone(&in_flight);
    let requests = &Requests::new(responses);
    let write = async move {
        let mut buffer = BytesMut::new();
        let mut keepalive = pin!(tokio::time::sleep(KEEPALIVE_INTERVAL));
        loop {
            tokio::select! {
                biased;
                frame = requests.next_inline() => frame.put(&mut buffer),
                frame = to_write.recv() => match frame {
                    Some(frame) => frame.put(&mut buffer),
                    None => return Ok(()),
                },
                () = &mut keepalive => {
                    if permits.available_permits() < IN_FLIGHT_MAX {
                        let frame = Frame { kind: Kind::Keepalive, id: 0, method: 0, payload: Bytes::new() };
                        frame.put(&mut buffer);
                    }
                }
            }
            while let Ok(frame) = to_write.try_recv() {
                frame.put(&mut buffer);
            }
            if !buffer.is_empty() {
                writing.write_all(&buffer).await?;
                writing.flush().await?;
                buffer.clear();
            }
            keepalive.as_mut().reset(Instant::now() + KEEPALIVE_INTERVAL);
        }
    };
    let read = async move {
        let mut buffer = BytesMut::new();
        while let Some(frame) = read(&mut reading, &mut buffer).await? {
            let Some(method) = Method::of(frame.method) else { continue };
            match frame.kind {
                Kind::OneWay => service.one_way(from, method, frame.payload),
                Kind::Request => {
                    let Ok(slot) = Arc::clone(&in_flight).acquire_owned().await else { break };
                    let response = Arc::clone(&service).request(from, method, frame.payload);
                    requests.start(Request { id: frame.id, method, response, _slot: slot }).await;
                }
                Kind::Done | Kind::Failed | Kind::Keepalive => {}
            }
        }
        Ok(())
    };
    tokio::select! {
        ended = read => ended,
        ended = write => ended,
    }
}

#[cfg(test)]
mod tests;
