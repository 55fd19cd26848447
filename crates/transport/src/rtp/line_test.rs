//! The sockets of line tests: a node's [`LineResponder`], and the [`Probe`] of `tandem line-test`.
//!
//! Browsers and probes speak the same protocol: ICE checks, a DTLS handshake, and then SRTP. Each session has a thread
//! of its own, so no media worker does any work for it.
//!
//! A responder cannot be aimed at a third party. It ignores everything until a check has the session's password, and
//! then talks to that address alone. It sends streams only after the DTLS handshake, which a forged source address
//! cannot complete, and only while further checks arrive (RFC 7675).

mod peer;
mod responder;
#[cfg(test)]
mod tests;

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex};

use tandem_media::line_test::{Load, Meter, Reading, Session};

use super::identity::Identity;
use super::lock;
use crate::clock::{Clock, SystemClock};
use peer::{Peer, Role};

pub use responder::LineResponder;

/// The state that a session's thread shares with its owner.
#[derive(Debug)]
struct Line {
    load: Load,
    /// `None` until the handshake is complete.
    meter: Option<Meter>,
    /// The round-trip times of a probe's last checks.
    rtts_us: [Option<u64>; 4],
    /// The last time that the owner set the load.
    loaded_us: u64,
    is_over: bool,
}

impl Line {
    fn new(load: Load) -> Arc<Mutex<Line>> {
        let loaded_us = SystemClock.monotonic_us();
        Arc::new(Mutex::new(Line { load, meter: None, rtts_us: [None; 4], loaded_us, is_over: false }))
    }

    /// Sets the load. A steady load that stays the same is measured without a pause.
    fn set_load(&mut self, load: Load) {
        self.loaded_us = SystemClock.monotonic_us();
        if self.meter.is_some() && (load != self.load || load.duration_ms.is_some()) {
            self.meter = Some(Meter::new(self.loaded_us, load));
        }
        self.load = load;
    }

    fn read(&mut self) -> Option<Reading> {
        self.meter.as_mut().filter(|_| !self.is_over)?.take(SystemClock.monotonic_us())
    }
}

/// The client's end of a session. Dropping it ends the session.
#[derive(Debug)]
pub struct Probe(Arc<Mutex<Line>>);

impl Probe {
    /// Starts to connect. The load begins with the end of the handshake.
    pub fn start(session: &Session, load: Load) -> io::Result<Probe> {
        let socket = match session.address {
            SocketAddr::V4(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?,
            SocketAddr::V6(_) => UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0))?,
        };
        socket.set_nonblocking(true)?;
        let (line, session) = (Line::new(load), session.clone());
        let peer = Peer::new(Role::Probe, session.credentials, identity()?, Arc::clone(&line))?;
        let run = move || peer.run(&socket, Some(session.address), &|| true);
        std::thread::Builder::new().name("line-test".to_owned()).spawn(run)?;
        Ok(Probe(line))
    }

    /// Whether the handshake is complete.
    pub fn is_connected(&self) -> bool {
        lock(&self.0).meter.is_some()
    }

    /// Whether the session has ended, because the node did not respond.
    pub fn is_over(&self) -> bool {
        lock(&self.0).is_over
    }

    pub fn set_load(&self, load: Load) {
        lock(&self.0).set_load(load);
    }

    /// The downstream since the last reading. `None` if the session has ended, or has measured less than a second.
    pub fn read(&self) -> Option<Reading> {
        lock(&self.0).read()
    }

    /// The lowest of the last round-trip times. A full queue raises all of them, and a busy machine only some.
    pub fn rtt_us(&self) -> u64 {
        lock(&self.0).rtts_us.iter().flatten().min().copied().unwrap_or(0)
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        lock(&self.0).is_over = true;
    }
}

/// A new DTLS certificate.
fn identity() -> io::Result<Identity> {
    let mut secret = [0; 32];
    getrandom::fill(&mut secret).map_err(|error| io::Error::other(error.to_string()))?;
    Identity::derive(&secret).map_err(io::Error::other)
}
