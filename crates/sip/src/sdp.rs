//! SDP (RFC 8866), and the offer/answer steps of a media relay (RFC 3264).
//!
//! The parser is bounded and tolerant: unknown lines are kept or skipped, and order is hardly checked. [`relay`]
//! derives the SDP for one leg from the SDP received on the other.

pub mod crypto;
mod media;
pub mod own;
mod parse;
pub mod relay;
pub mod t38;
pub mod webrtc;
mod xr;

use std::fmt;

pub use media::{Attribute, Codec, Direction, Media};

/// The maximum SDP size, in bytes.
pub const SDP_MAX: usize = 32_768;
/// The maximum number of m-lines.
pub const MEDIA_MAX: usize = 16;
/// The maximum number of lines.
pub const LINES_MAX: usize = 512;

/// The `t=` value of an unbounded session.
const UNBOUNDED: &str = "0 0";

/// A session description.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sdp {
    /// `o=`
    pub origin: Origin,
    /// `s=`
    pub session_name: String,
    /// The session's `c=`.
    pub connection: Option<Connection>,
    /// `b=` values of the session.
    pub bandwidths: Vec<String>,
    /// `t=` values; `0 0` where there was none.
    pub times: Vec<String>,
    /// `a=` lines of the session.
    pub attributes: Vec<Attribute>,
    /// The m-lines in order.
    pub media: Vec<Media>,
}

/// The `o=` line: the session's originator and version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The user; `-` for none.
    pub username: String,
    /// The session's id; text, because some phones write more than 64 bits.
    pub session_id: String,
    /// Its version; saturated at 64 bits.
    pub version: u64,
    /// The address behind `IN IP4` or `IN IP6`.
    pub address: String,
}

/// `c=`: where media goes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Connection {
    /// The address without TTL.
    pub address: String,
}

/// Why a text is not valid SDP.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SdpError {
    /// Over [`SDP_MAX`], [`LINES_MAX`] or [`MEDIA_MAX`].
    #[error("SDP too long")]
    TooLong,
    /// A line without `x=`.
    #[error("bad SDP line")]
    Line,
    /// The version is not 0.
    #[error("not SDP version 0")]
    Version,
    /// No `o=`, or a broken one.
    #[error("bad SDP origin")]
    Origin,
    /// A broken `c=`.
    #[error("bad SDP connection")]
    Connection,
    /// A broken `m=`.
    #[error("bad SDP media line")]
    Media,
}

impl Sdp {
    pub fn parse(text: &str) -> Result<Self, SdpError> {
        parse::parse(text)
    }

    /// Whether `text` is valid SDP with a [main line](relay::main_line). This is cheaper than parsing all of it.
    pub fn has_main_line(text: &str) -> bool {
        parse::outline(text).is_ok_and(|sdp| relay::main_line(&sdp).is_some())
    }

    /// Creates an SDP without m-lines.
    pub fn new(session_id: u64, version: u64, address: &str) -> Self {
        Self {
            origin: Origin {
                username: "-".to_owned(),
                session_id: session_id.to_string(),
                version,
                address: address.to_owned(),
            },
            session_name: "-".to_owned(),
            connection: Some(Connection { address: address.to_owned() }),
            bandwidths: Vec::new(),
            times: vec![UNBOUNDED.to_owned()],
            attributes: Vec::new(),
            media: Vec::new(),
        }
    }

    /// The first audio line that isn't rejected.
    pub fn audio(&self) -> Option<&Media> {
        let lines = || self.media.iter().filter(|line| line.kind == "audio" && line.port != 0);
        lines().find(|line| relay::is_relayable(line)).or_else(|| lines().next())
    }

    /// Whether no stream is in use.
    pub fn rejects_all(&self) -> bool {
        self.media.iter().all(|line| line.port == 0)
    }

    /// Of several audio lines, the one at the position that the other side's SDP uses. Otherwise as [`Sdp::audio`].
    pub fn audio_agreed_with(&self, other: Option<&Sdp>) -> Option<&Media> {
        let line = other.and_then(relay::main_line).and_then(|at| self.media.get(at));
        line.filter(|line| line.kind == "audio" && line.port != 0).or_else(|| self.audio())
    }

    /// Where the media of this line is to be sent: address and port. `None` for a rejected line.
    pub fn destination<'a>(&'a self, media: &'a Media) -> Option<(&'a str, u16)> {
        let connection = media.connection.as_ref().or(self.connection.as_ref())?;
        (media.port != 0).then_some((connection.address.as_str(), media.port))
    }

    /// The direction of an m-line: its own attribute, else the session's, else `sendrecv`.
    pub fn direction(&self, media: &Media) -> Direction {
        let session = self.attributes.iter().rev().find_map(|a| Direction::parse(&a.name));
        media.own_direction().or(session).unwrap_or(Direction::SendRecv)
    }

    /// True if this SDP puts the call on hold: its audio is `sendonly` or `inactive`, or has the address `0.0.0.0` (RFC
    /// 3264 section 8.4 and its older form).
    pub fn is_hold(&self) -> bool {
        let Some(audio) = self.audio() else { return false };
        self.has_null_address(audio)
            || matches!(self.direction(audio), Direction::SendOnly | Direction::Inactive)
    }

    /// Whether the line's address is the unspecified one, in any spelling.
    fn has_null_address(&self, media: &Media) -> bool {
        let address =
            self.destination(media).and_then(|(address, _)| address.parse::<std::net::IpAddr>().ok());
        address.is_some_and(|address| address.to_canonical().is_unspecified())
    }
}

impl fmt::Display for Sdp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Origin { username, session_id, version, address } = &self.origin;
        write!(f, "v=0\r\no={username} {session_id} {version} IN {} {address}\r\n", family(address))?;
        write!(f, "s={}\r\n", if self.session_name.is_empty() { "-" } else { &self.session_name })?;
        write_connection(f, self.connection.as_ref())?;
        write_all(f, "b", &self.bandwidths)?;
        write_all(f, "t", &self.times)?;
        write_all(f, "a", &self.attributes)?;
        self.media.iter().try_for_each(|media| write!(f, "{media}"))
    }
}

fn write_connection(f: &mut fmt::Formatter<'_>, connection: Option<&Connection>) -> fmt::Result {
    match connection {
        Some(Connection { address }) => write!(f, "c=IN {} {address}\r\n", family(address)),
        None => Ok(()),
    }
}

fn write_all<T: fmt::Display>(f: &mut fmt::Formatter<'_>, letter: &str, values: &[T]) -> fmt::Result {
    values.iter().try_for_each(|value| {
        write_parts(f, &[letter, "="])?;
        fmt::Display::fmt(value, f)?;
        f.write_str("\r\n")
    })
}

fn write_parts(f: &mut fmt::Formatter<'_>, parts: &[&str]) -> fmt::Result {
    parts.iter().try_for_each(|part| f.write_str(part))
}

fn family(address: &str) -> &'static str {
    if address.contains(':') { "IP6" } else { "IP4" }
}

#[cfg(test)]
mod tests;
