//! The media of a line test: paced G.711 streams ([`Streams`]), and the loss and jitter of the peer's ([`Meter`]).
//!
//! Each stream stands for one call. Both ends send by their own clock and neither echoes, so each direction is measured
//! by itself.

mod meter;
mod streams;

use std::net::{IpAddr, SocketAddr};

use crate::ice::Credentials;

pub use meter::{Meter, Reading};
pub use streams::Streams;

/// The packet time of each stream.
const PACKET_US: u64 = 20_000;
/// The length of one RTP timestamp unit at 8 kHz.
const TICK_US: u64 = 125;
/// The time that a line gets to settle under a new load, before it is measured.
pub const SETTLE_MS: u64 = 1_000;
/// The most streams in one direction.
pub const STREAMS_MAX: u32 = 100;

/// The load on a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Load {
    pub calls: u32,
    /// The time that is measured, after which the load falls to one call. `None` keeps the load.
    pub duration_ms: Option<u64>,
}

/// The data with which a client connects to a responder's session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    pub address: SocketAddr,
    /// The username fragment also identifies the session.
    pub credentials: Credentials,
    /// The SHA-256 of the responder's DTLS certificate.
    pub fingerprint: [u8; 32],
}

/// The reason why a responder opens no session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Busy {
    /// The link has too many sessions.
    Link,
    /// The node has too many sessions, or needs its resources for calls.
    Node,
}

/// A node's responder, as the API uses it. The methods may block briefly. A session belongs to one link, and is
/// identified by its ICE username fragment.
pub trait Responder: Send + Sync {
    /// Opens a session for a run, which will load the line with at most `calls_max` calls. `at` is one of the
    /// node's advertised media addresses, by default the first.
    fn open(
        &self,
        link: &str,
        run: &str,
        calls_max: u32,
        load: Load,
        at: Option<IpAddr>,
    ) -> Result<Session, Busy>;

    /// The session's run, and its upstream since the last reading. `None` if the session has ended, or if it has
    /// measured less than a second.
    fn read(&self, link: &str, session: &str) -> Option<(String, Reading)>;

    /// Sets the session's load, or with `None` ends the session.
    fn load(&self, link: &str, session: &str, load: Option<Load>);
}

/// The response to an authentic ICE connectivity check.
pub fn answer_check(ours: &Credentials, from: SocketAddr, check: &[u8]) -> Option<Vec<u8>> {
    let mut response = [0; 128];
    let len = crate::ice::answer(ours, from, check, &mut response)?.len;
    response.get(..len).map(<[u8]>::to_vec)
}
