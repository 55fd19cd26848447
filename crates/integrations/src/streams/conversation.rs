//! One WebSocket connection to a bot or a listener, from its `start` message to its close.

use std::sync::Arc;
use std::time::Duration;

use tandem_media::external::StreamMedia;
use tandem_state::TenantId;
use tandem_transport::websocket::{Received, Upgrade, WebSocket};
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval, timeout};

use super::StreamError;
use super::playout::Playout;
use super::protocol::{Cue, Ending, Opening, Request, Writer, parse};
use super::wire::Wire;
use crate::{Egress, RemoteError};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);
const PING_INTERVAL: Duration = Duration::from_secs(2);
/// A server that sends nothing for this many pings in a row is dead, or does not read.
const UNANSWERED_PINGS_MAX: u32 = 4;

/// The reason why Tandem closes a WebSocket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Farewell {
    /// The stream is over.
    Stop,
    /// Another node resumes the stream.
    Moved,
}

/// An open stream.
pub struct Conversation {
    socket: WebSocket,
    wire: Arc<Wire>,
    writer: Writer,
    playout: Playout,
    /// The messages for the next write.
    outbox: Vec<String>,
    /// False once the server has gone, while its last audio plays.
    is_open: bool,
    unanswered_pings: u32,
}

impl Conversation {
    /// Connects to a tenant's server.
    pub async fn open(
        egress: &Egress,
        tenant: TenantId,
        opening: Opening,
        wire: Arc<Wire>,
    ) -> Result<Conversation, RemoteError> {
        let upgrade = Upgrade::new(&opening.url, &opening.headers())?;
        let connect = async {
            let (host, port) = upgrade.server();
            let tcp = egress.connect(tenant, host, port).await?;
            upgrade.send(tcp).await.map_err(RemoteError::from)
        };
        let socket =
            timeout(CONNECT_TIMEOUT, connect).await.map_err(|_| "the server did not answer within 5 s")??;
        let mut writer = Writer::new(opening, wire.format);
        let outbox = writer.start(wire.tracks);
        Ok(Conversation {
            socket,
            wire,
            writer,
            playout: Playout::default(),
            outbox,
            is_open: true,
            unanswered_pings: 0,
        })
    }

    /// Exchanges audio until the server ends the stream and its audio has played, or until it fails.
    pub async fn run(&mut self, digits: &mut mpsc::Receiver<char>) -> Result<Ending, StreamError> {
        let mut pings = interval(PING_INTERVAL);
        pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_ping_due = false;
        loop {
            let ending = self.advance();
            self.write(std::mem::take(&mut is_ping_due)).await?;
            if let Some(ending) = ending {
                return Ok(ending);
            }
            tokio::select! {
                received = self.socket.receive(), if self.is_open => {
                    self.on_received(received.map_err(StreamError::Socket)).await?;
                }
                () = self.wire.arrival.notified() => {}
                Some(digit) = digits.recv() => self.outbox.push(self.writer.dtmf(digit)),
                _ = pings.tick(), if self.is_open => is_ping_due = true,
            }
        }
    }

    /// Moves audio in both directions, and handles the cues that are due.
    fn advance(&mut self) -> Option<Ending> {
        while let Some((direction, frame)) = self.wire.upstream.pop() {
            let samples = frame.get(..self.wire.frame_len()).unwrap_or_default();
            self.outbox.push(self.writer.media(direction, samples));
            self.playout.tick();
        }
        self.playout.refill(&self.wire);
        loop {
            match self.playout.pop_cue(&self.wire)? {
                Cue::Mark(name) => self.outbox.push(self.writer.mark(&name)),
                Cue::End(ending) => return Some(ending),
            }
        }
    }

    async fn write(&mut self, pings: bool) -> Result<(), StreamError> {
        let messages = std::mem::take(&mut self.outbox);
        self.unanswered_pings += u32::from(pings);
        if !self.is_open || (messages.is_empty() && !pings) {
            return Ok(());
        }
        let is_alive = self.unanswered_pings <= UNANSWERED_PINGS_MAX;
        if is_alive && timeout(WRITE_TIMEOUT, self.socket.send(messages, pings)).await.is_ok() {
            return Ok(());
        }
        Err(StreamError::Unresponsive)
    }

    async fn on_received(&mut self, received: Result<Received, StreamError>) -> Result<(), StreamError> {
        self.unanswered_pings = 0;
        match received {
            Err(error) if !self.playout.has_ending() => Err(error),
            Ok(Received::Closed) | Err(_) => {
                self.is_open = false;
                // An empty write completes the closing handshake.
                let _ = timeout(CLOSE_TIMEOUT, self.socket.send(Vec::new(), false)).await;
                self.playout.push_cue(Cue::End(Ending::Closed))
            }
            Ok(Received::Text(text)) if self.wire.is_duplex() => self.on_request(parse(text.as_str())?),
            Ok(Received::Binary) if self.wire.is_duplex() => Err(StreamError::Binary),
            Ok(_) => Ok(()),
        }
    }

    fn on_request(&mut self, request: Request) -> Result<(), StreamError> {
        match request {
            Request::Media(octets) => self.playout.push_audio(&self.wire, &octets)?,
            Request::Cue(cue) => self.playout.push_cue(cue)?,
            Request::Clear => self.playout.clear(&self.wire),
            Request::Unknown => {}
        }
        Ok(())
    }

    /// Closes the WebSocket. Some bots ignore `stop`, and notice only that.
    pub async fn close(mut self, farewell: Farewell) {
        self.playout.clear(&self.wire);
        let (code, stop) = match farewell {
            Farewell::Stop => (1000, Some(self.writer.stop())),
            // "Service restart".
            Farewell::Moved => (1012, None),
        };
        self.outbox.extend(stop);
        if self.is_open {
            let close = async {
                self.socket.send(std::mem::take(&mut self.outbox), false).await;
                self.socket.close(code).await;
            };
            let _ = timeout(CLOSE_TIMEOUT, close).await;
        }
    }
}
