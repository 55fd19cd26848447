//! Edits a message's top Via. This is the only change that is made without rebuilding the message.

use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::parts::ViaParts;
use super::{Inner, Message, ParseError, Span, Start};
use crate::params::Split;
use crate::text::{Decimal, split_before, trim};
use crate::via::{Rport, Via};

/// A Via value with `received` and `rport`, and the positions of the parts that differ from the original's.
struct StampedVia {
    value: String,
    params: Span,
    branch: Option<Span>,
    received: Span,
    rport: Rport,
}

pub(super) fn add_received(message: &Message, source: SocketAddr) -> Message {
    let (text, original) = (message.via_top_text(), message.inner.via_parts);
    let Some(via) = stamp(text, &original.view(text), source) else { return message.clone() };
    // An unclosed quote or bracket hides the parameters that follow it, so the parser decides those cases.
    let parts = match memchr::memchr2(b'"', b'<', text.as_bytes()) {
        Some(_) => ViaParts::parse(&via.value),
        None => Some(original.with_params(via.params, via.branch, via.received, via.rport)),
    };
    parts.map_or_else(|| message.clone(), |parts| splice_top_via(message, &via.value, parts))
}

/// A Via value with `received` and `rport`, `None` when it needs neither.
pub(super) fn via_with_received(text: &str, via: &Via<'_>, source: SocketAddr) -> Option<String> {
    stamp(text, via, source).map(|stamped| stamped.value)
}

/// `via` must borrow from `text`.
fn stamp(text: &str, via: &Via<'_>, source: SocketAddr) -> Option<StampedVia> {
    let wants_rport = via.rport != Rport::Absent;
    if !wants_rport && via.received.is_none() && via.is_from(source.ip()) {
        return None;
    }
    let mut value = String::with_capacity(text.len().saturating_add(64));
    let mut items = Split::new(text, b';');
    value.push_str(items.next().unwrap_or(""));
    let params_start = value.len();
    let mut branch = None;
    for item in items.filter(|item| !is_source_param(item)) {
        value.push(';');
        value.push_str(item);
        // The branch is the end of its item, unless it is quoted.
        if let Some(id) = via.branch.filter(|id| item.as_bytes().as_ptr_range().contains(&id.as_ptr())) {
            branch = Some(Span::new(value.len().saturating_sub(id.len()), value.len()));
        }
    }
    value.push_str(";received=");
    let received_start = value.len();
    push_ip(&mut value, source.ip());
    let received = Span::new(received_start, value.len());
    if wants_rport {
        value.push_str(";rport=");
        value.push_str(Decimal::new(source.port()).as_str());
    }
    let rport = if wants_rport { Rport::Port(source.port()) } else { Rport::Absent };
    Some(StampedVia { params: Span::new(params_start, value.len()), value, branch, received, rport })
}

fn push_ip(text: &mut String, ip: IpAddr) {
    match ip {
        IpAddr::V4(ip) => {
            for (separator, octet) in ["", ".", ".", "."].into_iter().zip(ip.octets()) {
                text.push_str(separator);
                text.push_str(Decimal::new(octet).as_str());
            }
        }
        IpAddr::V6(ip) => text.push_str(&ip.to_string()),
    }
}

pub(super) fn replace_top_via(message: &Message, value: &str) -> Result<Message, ParseError> {
    let value = value.trim();
    if value.chars().any(char::is_control) || Split::new(value, b',').count() != 1 {
        return Err(ParseError::Invalid("Via"));
    }
    let parts = ViaParts::parse(value).ok_or(ParseError::Invalid("Via"))?;
    Ok(splice_top_via(message, value, parts))
}

fn is_source_param(item: &str) -> bool {
    let name = trim(split_before(item, b'=').0);
    name.eq_ignore_ascii_case("rport") || name.eq_ignore_ascii_case("received")
}

/// Replaces the top Via with `value` and shifts all later spans, without scanning again.
fn splice_top_via(message: &Message, value: &str, via_parts: ViaParts) -> Message {
    let bytes: &[u8] = message.bytes();
    let Range { start, end } = message.via_span();
    let (before, after) = (bytes.get(..start).unwrap_or_default(), bytes.get(end..).unwrap_or_default());
    let spliced = Bytes::from([before, value.as_bytes(), after].concat());
    let mut inner = shift_spans(message, spliced, end, start.saturating_add(value.len()));
    inner.via_parts = via_parts;
    Message { inner: Arc::new(inner) }
}

fn shift_spans(message: &Message, bytes: Bytes, from: usize, to: usize) -> Inner {
    let shift = |at: usize| if at >= from { at.saturating_sub(from).saturating_add(to) } else { at };
    let shift_span = |span: Span| {
        let range = span.range();
        Span::new(shift(range.start), shift(range.end))
    };
    let mut inner = (*message.inner).clone();
    inner.bytes = bytes;
    inner.body = shift(inner.body);
    for span in [&mut inner.via, &mut inner.from, &mut inner.to, &mut inner.call_id] {
        *span = shift_span(*span);
    }
    for line in &mut inner.lines {
        line.name = shift_span(line.name);
        line.value = shift_span(line.value);
    }
    inner.start = match inner.start {
        Start::Request { uri } => Start::Request { uri: shift_span(uri) },
        Start::Response { status, reason } => Start::Response { status, reason: shift_span(reason) },
    };
    inner
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stamped_via_equals_its_parsed_text() {
        let params = [
            "",
            ";",
            ";branch=z9hG4bK1;rport",
            " ; RPORT = 1 ; received=::1 ; branch = z9hG4bK1 ; x",
            ";branch=;rport;branch=a;branch=bb",
            ";rport;branch=\"z9hG4bK1\"",
            ";rport;branch=z9hG4bK1;x=\"open",
        ];
        for params in params {
            let text = format!(
                "OPTIONS sip:h SIP/2.0\r\nVia: SIP/2.0/UDP 10.0.0.1:5070{params}\r\nTo: <sip:1@h>\r\n\
                 From: <sip:2@h>;tag=1\r\nCall-ID: 1\r\nCSeq: 1 OPTIONS\r\n\r\n"
            );
            let request = Message::parse(text.into()).unwrap();
            for source in ["192.0.2.109:1024", "[2001:db8::1]:5060"] {
                let source: SocketAddr = source.parse().unwrap();
                let stamped = request.with_received(source);
                assert!(stamped.via_top_text().contains(&format!(";received={}", source.ip())), "{params}");
                assert_eq!(stamped.via_top(), Via::parse(stamped.via_top_text()).unwrap(), "{params}");
            }
        }
    }
}
