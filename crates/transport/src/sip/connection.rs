//! The task of one TCP, TLS or WebSocket connection. It frames incoming messages and writes queued ones, one at a time.
//!
//! A task is as large as its largest state, and an `async fn` keeps a copy of each argument. So the connection, its
//! stream and its handshake are boxed, and only pointers are passed on.

use std::convert::Infallible;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, Bytes};
use rustls::pki_types::ServerName;
use tandem_sip::framing::{Frame, Framer};
use tandem_sip::message::Message;
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::mpsc::{Receiver, Sender};
use tokio::sync::oneshot;
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use super::connections::Connections;
use super::counters::Counters;
use super::stream::{Duplex, ReadData, Reader, Stream, Writer};
use super::tls::{self, Certificate};
use super::websocket;
use super::{CloseReason, Gate, Incoming, Limits, Path};

/// The response to a CRLF keep-alive (RFC 5626 section 4.4.1).
const PONG: Bytes = Bytes::from_static(b"\r\n");

/// After a framing error, the connection stays open this long to send responses to earlier requests.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// Timeout for a graceful shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);

/// The resources that all connections share.
#[derive(Debug)]
pub(super) struct Shared {
    pub(super) limits: Limits,
    pub(super) gate: Arc<dyn Gate>,
    pub(super) consumer: Sender<Incoming>,
    pub(super) counters: Arc<Counters>,
}

/// The state of a connection's task.
#[derive(Debug)]
pub(super) struct Connection {
    path: Path,
    queue: Receiver<Bytes>,
    /// Resolves when the connection must be reset.
    reset: oneshot::Receiver<Infallible>,
    shared: Shared,
    framer: Framer,
    /// The unwritten remainder of the current message.
    writing: Bytes,
    /// Written data may still be buffered and needs a flush.
    unflushed: bool,
    pong_due: bool,
    /// The time of the last activity, from which the idle and write timeouts count.
    since: Instant,
    /// When the first octets of the current incomplete message arrived.
    partial: Option<Instant>,
    /// Set after a framing error: reading has stopped, and responses are sent until this time.
    draining_until: Option<Instant>,
}

/// Moves a TLS handshake and the stream that it yields to the heap.
fn handshake<S>(
    until: Instant,
    handshake: impl Future<Output = io::Result<S>>,
) -> Pin<Box<impl Future<Output = Result<io::Result<Box<S>>, Elapsed>>>> {
    Box::pin(timeout_at(until, async { handshake.await.map(Box::new) }))
}

impl Connection {
    pub(super) fn new(
        path: Path,
        queue: Receiver<Bytes>,
        reset: oneshot::Receiver<Infallible>,
        shared: Shared,
    ) -> Self {
        let since = Instant::now();
        let (framer, writing) = (Framer::new(), Bytes::new());
        let (unflushed, pong_due, partial, draining_until) = (false, false, None, None);
        Self {
            path,
            queue,
            reset,
            shared,
            framer,
            writing,
            unflushed,
            pong_due,
            since,
            partial,
            draining_until,
        }
    }

    pub(super) fn path(&self) -> Path {
        self.path
    }

    /// Connects, with TLS if there is a server name to verify, and then runs the connection.
    pub(super) async fn open(
        self: Box<Self>,
        socket: TcpSocket,
        name: Option<ServerName<'static>>,
        connections: Connections,
    ) {
        let until = Instant::now() + self.shared.limits.connect_timeout;
        let Ok(Ok(stream)) = Box::pin(timeout_at(until, socket.connect(self.path.remote))).await else {
            return connections.ended(self.path, CloseReason::Unreachable).await;
        };
        let Some(name) = name else { return self.run(Box::new(stream), connections).await };
        match handshake(until, tls::connect(stream, name, connections.client_tls())).await {
            Ok(Ok(stream)) => self.run(stream, connections).await,
            Ok(Err(error)) => {
                tracing::warn!(path = %self.path, %error, "a carrier's TLS handshake failed");
                connections.ended(self.path, CloseReason::Unreachable).await;
            }
            Err(_) => connections.ended(self.path, CloseReason::Unreachable).await,
        }
    }

    /// Accepts the TLS handshake of an incoming connection, and then runs the connection.
    pub(super) async fn accept_tls(
        self: Box<Self>,
        stream: TcpStream,
        certificate: Certificate,
        connections: Connections,
    ) {
        let until = Instant::now() + self.shared.limits.connect_timeout;
        match handshake(until, tls::accept(stream, &certificate)).await {
            Ok(Ok(stream)) => self.run(stream, connections).await,
            Ok(Err(error)) => {
                tracing::info!(path = %self.path, %error, "a phone's TLS handshake failed");
                connections.ended(self.path, CloseReason::Failed).await;
            }
            Err(_) => connections.ended(self.path, CloseReason::Idle).await,
        }
    }

    /// Runs the connection as a WebSocket. `read` holds any octets that were already read.
    pub(super) async fn run_websocket(
        self: Box<Self>,
        stream: Box<impl Stream>,
        read: Vec<u8>,
        connections: Connections,
    ) {
        let octets_max = self.shared.limits.message_octets_max;
        let stream = Box::pin(async { Box::new(websocket::wrap(*stream, read, octets_max).await) }).await;
        self.run(stream, connections).await;
    }

    /// Sends and receives messages until either side closes the connection.
    pub(super) async fn run(mut self: Box<Self>, mut stream: Box<impl Duplex>, connections: Connections) {
        self.since = Instant::now();
        let reason = match self.prepare(stream.tcp()) {
            Ok(()) => self.run_loop(&mut *stream).await,
            Err(_) => CloseReason::Failed,
        };
        match reason {
            // Zero linger makes the close discard unsent data. If setting it fails, the socket has none left.
            CloseReason::Lapsed => drop(stream.tcp().set_zero_linger()),
            CloseReason::ByUs | CloseReason::Framing => {
                drop(Box::pin(timeout(SHUTDOWN_TIMEOUT, stream.shutdown())).await)
            }
            _ => {}
        }
        drop(stream);
        connections.ended(self.path, reason).await;
    }

    fn prepare(&self, stream: &TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        // A WebSocket comes from the API's listener, which marks nothing.
        self.shared.limits.dscp.mark(stream, self.path.local.ip());
        let timeout_ms = u32::try_from(self.shared.limits.write_timeout.as_millis()).unwrap_or(u32::MAX);
        Ok(rustix::net::sockopt::set_tcp_user_timeout(stream, timeout_ms)?)
    }

    async fn run_loop(&mut self, stream: &mut impl Duplex) -> CloseReason {
        let (mut reader, mut writer) = stream.halves();
        loop {
            let (busy, writing) = (self.is_busy(), self.writing.clone());
            let (deadline, overdue) = self.deadline();
            let step = tokio::select! {
                read = reader.read(&mut self.framer), if self.draining_until.is_none() => match read {
                    Ok(Some(ReadData::Octets)) => self.on_octets().await,
                    Ok(Some(ReadData::Frame(frame))) => self.on_frame(frame).await,
                    Ok(None) => Err(CloseReason::ByPeer),
                    Err(_) => Err(CloseReason::Failed),
                },
                written = writer.write(&writing), if busy => match written {
                    Ok(len) => {
                        self.on_written(len);
                        Ok(())
                    }
                    Err(_) => Err(CloseReason::Failed),
                },
                message = self.queue.recv(), if !busy => match message {
                    Some(message) => {
                        self.start_write(message);
                        Ok(())
                    }
                    None => Err(CloseReason::ByUs),
                },
                _ = &mut self.reset => Err(CloseReason::Lapsed),
                () = sleep_until(deadline) => Err(overdue),
            };
            if let Err(reason) = step {
                if reason == CloseReason::Framing && self.draining_until.is_none() {
                    self.draining_until = Some(Instant::now() + DRAIN_TIMEOUT);
                    continue;
                }
                if reason == CloseReason::Partial {
                    self.shared.counters.partial.add();
                }
                return reason;
            }
        }
    }

    /// Whether a write is in progress.
    fn is_busy(&self) -> bool {
        !self.writing.is_empty() || self.unflushed
    }

    /// The next timeout and the close reason to use if it expires.
    fn deadline(&self) -> (Instant, CloseReason) {
        if let Some(until) = self.draining_until {
            return (until, CloseReason::Framing);
        }
        let limits = &self.shared.limits;
        let quiet = match self.is_busy() {
            false => (self.since + limits.idle_timeout, CloseReason::Idle),
            true => (self.since + limits.write_timeout, CloseReason::Stalled),
        };
        match self.partial.map(|began| began + limits.message_timeout) {
            Some(whole) if whole < quiet.0 => (whole, CloseReason::Partial),
            Some(_) | None => quiet,
        }
    }

    async fn on_octets(&mut self) -> Result<(), CloseReason> {
        loop {
            match self.next_frame() {
                Ok(Some(frame)) => self.on_frame(frame).await?,
                Ok(None) => break,
                Err(reason) => {
                    self.deliver_malformed_head().await?;
                    return Err(reason);
                }
            }
            self.partial = None;
        }
        match self.framer.is_mid_message() {
            true => self.partial = self.partial.or_else(|| Some(Instant::now())),
            false => self.partial = None,
        }
        if self.framer.pending() == 0 {
            // An empty framer still holds the memory of its last message.
            self.framer = Framer::new();
        }
        Ok(())
    }

    /// Passes on the head of an unframeable message if it is malformed, so that the consumer can send an error
    /// response. A message that only lacks Content-Length is not passed on, because it is invalid on a stream.
    async fn deliver_malformed_head(&mut self) -> Result<(), CloseReason> {
        match self.framer.take_unframed().filter(|head| Message::parse(head.clone()).is_err()) {
            Some(bytes) => self.on_frame(Frame::Message(bytes)).await,
            None => Ok(()),
        }
    }

    fn next_frame(&mut self) -> Result<Option<Frame>, CloseReason> {
        let frame = self.framer.next().map_err(|_| CloseReason::Framing);
        let too_long = |bytes: &Bytes| bytes.len() > self.shared.limits.message_octets_max;
        match frame {
            Ok(Some(Frame::Message(bytes))) if too_long(&bytes) => {
                self.shared.counters.malformed.add();
                Err(CloseReason::Framing)
            }
            Err(reason) => {
                self.shared.counters.malformed.add();
                Err(reason)
            }
            Ok(frame) => Ok(frame),
        }
    }

    async fn on_frame(&mut self, frame: Frame) -> Result<(), CloseReason> {
        if !self.is_busy() {
            self.since = Instant::now();
        }
        match frame {
            Frame::Message(bytes) => {
                self.shared.counters.received.add();
                let message = Incoming::Message { path: self.path, bytes };
                self.shared.consumer.send(message).await.map_err(|_| CloseReason::ByUs)
            }
            Frame::Ping => {
                self.shared.counters.keepalives.add();
                self.pong_due = true;
                self.pong();
                Ok(())
            }
            Frame::Pong => Ok(()),
        }
    }

    /// Answers a keep-alive between messages. The pong concerns no call, so it bypasses the gate.
    fn pong(&mut self) {
        if self.pong_due && !self.is_busy() {
            self.pong_due = false;
            self.writing = PONG;
        }
    }

    /// Starts writing a message, unless this node is fenced.
    fn start_write(&mut self, message: Bytes) {
        if !self.shared.gate.may_send(&self.path, &message) {
            return self.shared.counters.fenced.add();
        }
        self.since = Instant::now();
        self.writing = message;
        self.shared.counters.sent.add();
    }

    /// Records that `len` octets were written. Zero means that a flush has completed.
    fn on_written(&mut self, len: usize) {
        self.since = Instant::now();
        self.unflushed = len > 0;
        self.writing.advance(len);
        self.pong();
    }
}
