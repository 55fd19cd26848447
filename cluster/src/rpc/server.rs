//! The RPC server: accepts and authenticates connections, and dispatches requests to the node.

use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tandem_state::NodeId;
use tokio::io::AsyncWriteExt;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;

use super::handshake::{Gate, HandshakeError, Hello, Purpose, receive};
use super::unauthenticated::{Place, Unproved};
use super::wire::{Frame, Kind, read};
use super::{Link, Method};
use crate::rpc::net::Listener;
use crate::security::secrets::Secrets;

/// A pending response. An error is sent as text.
pub(crate) type Answer = Pin<Box<dyn Future<Output = Result<Bytes, String>> + Send>>;

/// The node's handlers for incoming RPCs.
pub(crate) trait Service: Gate + 'static {
    /// Whether this is the IP address of a known member.
    fn is_of_member(&self, host: IpAddr) -> bool;
    /// Handles a request.
    fn request(self: Arc<Self>, from: NodeId, method: Method, payload: Bytes) -> Answer;
    /// Resolves when `node` is removed from the cluster.
    fn expelled(self: Arc<Self>, node: NodeId) -> Pin<Box<dyn Future<Output = ()> + Send>>;
    /// Handles a one-way message. Messages arrive in order.
    fn one_way(&self, from: NodeId, method: Method, payload: Bytes);
}

/// The limit on concurrent requests per connection. Further ones wait in the socket buffer.
const IN_WORK_MAX: usize = 1024;
/// The limit on authenticated connections. Unauthenticated ones have their own limits ([`HandshakeSlots`]).
const CONNECTIONS_MAX: usize = 512;
/// Allows for several round trips on the slowest links, and for a busy machine.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// While requests are outstanding, the server sends a keepalive frame at least this often.
const PULSE: Duration = Duration::from_millis(700);

/// Accepts connections until stopped.
pub(crate) async fn serve<S: Service>(
    mut listener: Listener,
    service: Arc<S>,
    secrets: Arc<Secrets>,
    mut stop: watch::Receiver<bool>,
) {
    let doors = Arc::new(Doors {
        service,
        secrets,
        unproved: Unproved::new(),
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
        let place = doors.unproved.enter(remote.ip(), doors.service.is_of_member(remote.ip()));
        let (doors, mut stop) = (Arc::clone(&doors), stop.clone());
        tokio::spawn(async move {
            tokio::select! {
                () = doors.receive(stream, remote, place) => {}
                _ = stop.wait_for(|stop| *stop) => {}
            }
        });
    }
}

/// The state shared by all incoming connections.
struct Doors<S> {
    service: Arc<S>,
    secrets: Arc<Secrets>,
    unproved: Arc<Unproved>,
    connections: Arc<Semaphore>,
    refusals: Refusals,
}

impl<S: Service> Doors<S> {
    /// Serves one connection until it closes.
    async fn receive(&self, stream: Box<dyn Link>, remote: SocketAddr, mut place: Place) {
        let met = tokio::select! {
            met = met(stream, &*self.service, &self.secrets) => met,
            () = place.given_up() => Err(late("evicted by a newer connection before it authenticated")),
        };
        drop(place);
        let (link, hello) = match met {
            Ok(met) => met,
            Err(error) => return self.refusals.tell(remote, &error),
        };
        if matches!(hello.purpose, Purpose::Join { .. }) {
            return tracing::info!(node = %hello.node, %remote, "issued a certificate to a joining node");
        }
        self.unproved.proved(hello.node, remote.ip());
        match Arc::clone(&self.connections).try_acquire_owned() {
            Ok(_permit) => converse(link, hello.node, Arc::clone(&self.service), remote).await,
            Err(_) => self.refusals.tell(remote, &late("too many member connections")),
        }
    }
}

/// Warns about refused connections at most once a second, because any host can connect.
#[derive(Default)]
struct Refusals(Mutex<Option<Instant>>);

impl Refusals {
    fn tell(&self, remote: SocketAddr, error: &HandshakeError) {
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
async fn met<S: Service>(
    stream: Box<dyn Link>,
    service: &S,
    secrets: &Secrets,
) -> Result<(Box<dyn Link>, Hello), HandshakeError> {
    let meet = async {
        #[cfg(any(test, feature = "faults"))]
        let whose = super::faults::Whose::default();
        #[cfg(any(test, feature = "faults"))]
        let stream = super::faults::over(stream, whose.clone());
        let (mut link, presented) = secrets.ends().accept(stream).await?;
        #[cfg(any(test, feature = "faults"))]
        whose.is_one_of(|node| presented.names(service.me().0, node));
        let hello = receive(&mut link, &presented, service).await?;
        #[cfg(any(test, feature = "faults"))]
        whose.is(hello.node);
        Ok((link, hello))
    };
    let met = tokio::time::timeout(HANDSHAKE_TIMEOUT, meet).await;
    met.unwrap_or_else(|_| Err(late("the handshake timed out")))
}

fn late(why: &str) -> HandshakeError {
    io::Error::new(io::ErrorKind::TimedOut, why).into()
}

async fn converse<S: Service>(link: Box<dyn Link>, from: NodeId, service: Arc<S>, remote: SocketAddr) {
    let expelled = Arc::clone(&service).expelled(from);
    let ended = tokio::select! {
        ended = serve_link(link, from, service) => ended.err().map(|error| error.to_string()),
        () = expelled => Some("it was removed from the cluster".to_owned()),
    };
    if let Some(why) = ended {
        tracing::debug!(node = %from, %remote, why, "a peer connection closed");
    }
}

async fn serve_link<S: Service>(link: Box<dyn Link>, from: NodeId, service: Arc<S>) -> io::Result<()> {
    let (mut reading, mut writing) = tokio::io::split(link);
    let (responses, mut to_write) = mpsc::channel::<Frame>(IN_WORK_MAX);
    let in_work = Arc::new(Semaphore::new(IN_WORK_MAX));
    let owed = Arc::clone(&in_work);
    let write = async move {
        let mut buffer = BytesMut::new();
        loop {
            match tokio::time::timeout(PULSE, to_write.recv()).await {
                Ok(Some(frame)) => frame.put(&mut buffer),
                Ok(None) => return Ok(()),
                Err(_) if owed.available_permits() == IN_WORK_MAX => continue,
                Err(_) => {
                    Frame { kind: Kind::Pulse, id: 0, method: 0, payload: Bytes::new() }.put(&mut buffer)
                }
            }
            while let Ok(frame) = to_write.try_recv() {
                frame.put(&mut buffer);
            }
            writing.write_all(&buffer).await?;
            writing.flush().await?;
            buffer.clear();
        }
    };
    let read = async move {
        let mut buffer = BytesMut::new();
        while let Some(frame) = read(&mut reading, &mut buffer).await? {
            let Some(method) = Method::of(frame.method) else { continue };
            match frame.kind {
                Kind::OneWay => service.one_way(from, method, frame.payload),
                Kind::Request => {
                    let Ok(place) = Arc::clone(&in_work).acquire_owned().await else { break };
                    let answer = Arc::clone(&service).request(from, method, frame.payload);
                    let responses = responses.clone();
                    tokio::spawn(async move {
                        let (kind, payload) = match answer.await {
                            Ok(payload) => (Kind::Done, payload),
                            Err(why) => (Kind::Failed, Bytes::from(why)),
                        };
                        let _ =
                            responses.send(Frame { kind, id: frame.id, method: frame.method, payload }).await;
                        drop(place);
                    });
                }
                Kind::Done | Kind::Failed | Kind::Pulse => {}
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
