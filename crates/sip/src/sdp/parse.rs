//! The SDP parser.

use super::media::{Attribute, Media};
use super::{Connection, LINES_MAX, MEDIA_MAX, Origin, SDP_MAX, Sdp, SdpError};

pub(super) fn parse(text: &str) -> Result<Sdp, SdpError> {
    let mut sdp = parse_lines(text, true)?;
    if sdp.times.is_empty() {
        sdp.times.push(super::UNBOUNDED.to_owned());
    }
    if sdp.session_name.is_empty() {
        // An empty session name is invalid (RFC 8866 section 5.3).
        sdp.session_name.push('-');
    }
    Ok(sdp)
}

/// Accepts the same texts as [`parse`], but keeps only the `o=`, `c=` and `m=` lines.
pub(super) fn outline(text: &str) -> Result<Sdp, SdpError> {
    parse_lines(text, false)
}

fn parse_lines(text: &str, keeps_all: bool) -> Result<Sdp, SdpError> {
    if text.len() > SDP_MAX || (text.len() > LINES_MAX && text.lines().count() > LINES_MAX) {
        return Err(SdpError::TooLong);
    }
    let mut sdp = blank();
    let mut origin = None;
    let mut lines = text.lines().map(str::trim_end).filter(|line| !line.is_empty());
    if lines.next() != Some("v=0") {
        return Err(SdpError::Version);
    }
    for line in lines {
        if memchr::memchr2(b'\r', 0, line.as_bytes()).is_some() {
            return Err(SdpError::Line);
        }
        let (letter, rest) = line.split_at_checked(1).filter(|(l, _)| *l != "=").ok_or(SdpError::Line)?;
        let value = rest.strip_prefix('=').ok_or(SdpError::Line)?;
        match letter {
            "o" if origin.is_none() => origin = Some(parse_origin(value).ok_or(SdpError::Origin)?),
            "m" if sdp.media.len() >= MEDIA_MAX => return Err(SdpError::TooLong),
            "m" => sdp.media.push(parse_media(value).ok_or(SdpError::Media)?),
            _ if keeps_all || letter == "c" => add_line(&mut sdp, letter, value)?,
            _ => {}
        }
    }
    sdp.origin = origin.ok_or(SdpError::Origin)?;
    Ok(sdp)
}

/// An SDP with nothing in it, which costs no allocation.
fn blank() -> Sdp {
    Sdp {
        origin: Origin::default(),
        session_name: String::new(),
        connection: None,
        bandwidths: Vec::new(),
        times: Vec::new(),
        attributes: Vec::new(),
        media: Vec::new(),
    }
}

/// Adds a line to the last m-line, or to the session before the first one. Unknown types (`i=`, `k=`, ...) are dropped.
fn add_line(sdp: &mut Sdp, letter: &str, value: &str) -> Result<(), SdpError> {
    let (connection, bandwidths, attributes) = match sdp.media.last_mut() {
        Some(media) => (&mut media.connection, &mut media.bandwidths, &mut media.attributes),
        None => (&mut sdp.connection, &mut sdp.bandwidths, &mut sdp.attributes),
    };
    match letter {
        "c" => *connection = Some(parse_connection(value).ok_or(SdpError::Connection)?),
        "b" => bandwidths.push(value.to_owned()),
        "a" => attributes.push(parse_attribute(value)),
        "s" if sdp.media.is_empty() => value.clone_into(&mut sdp.session_name),
        "t" if sdp.media.is_empty() => sdp.times.push(value.to_owned()),
        _ => {}
    }
    Ok(())
}

fn parse_origin(value: &str) -> Option<Origin> {
    let mut parts = value.split_whitespace();
    let (username, session_id, version) = (parts.next()?, parts.next()?, parts.next()?);
    let address = parts.nth(2)?;
    if !version.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    Some(Origin {
        username: username.to_owned(),
        session_id: session_id.to_owned(),
        version: version.parse().unwrap_or(u64::MAX),
        address: address.to_owned(),
    })
}

fn parse_connection(value: &str) -> Option<Connection> {
    let mut parts = value.split_whitespace();
    let (network, family, address) = (parts.next()?, parts.next()?, parts.next()?);
    if network != "IN" || !matches!(family, "IP4" | "IP6") {
        return None;
    }
    let address = address.split('/').next().filter(|address| !address.is_empty())?;
    Some(Connection { address: address.to_owned() })
}

fn parse_media(value: &str) -> Option<Media> {
    let mut parts = value.split_whitespace();
    let (kind, port, protocol) = (parts.next()?, parts.next()?, parts.next()?);
    let port = port.split('/').next()?.parse().ok()?;
    Some(Media {
        kind: kind.to_ascii_lowercase(),
        port,
        protocol: protocol.to_owned(),
        formats: parts.map(str::to_owned).collect(),
        connection: None,
        bandwidths: Vec::new(),
        attributes: Vec::new(),
    })
}

fn parse_attribute(value: &str) -> Attribute {
    match value.split_once(':') {
        Some((name, value)) => Attribute::new(name.trim(), value),
        None => Attribute::flag(value.trim()),
    }
}
