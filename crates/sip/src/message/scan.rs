//! The message parser: one bounded pass over the bytes, without copying in the usual case.

use std::ops::Range;

use bytes::{Buf, Bytes};
use memchr::memchr;

use super::parts::{AddrParts, ViaParts};
use super::{CSeq, HEADERS_MAX, Inner, LINE_MAX, Line, MESSAGE_MAX, Message, Span, Start};
use crate::header::Id;
use crate::method::Method;
use crate::params::Split;
use crate::text::{split_at_blank, split_once, trim};

/// Room for the header lines of a usual message.
pub(super) const USUAL_LINES: usize = 24;

/// Why bytes are not a valid SIP message. [`super::refuse_malformed`] puts the error text into its reason phrase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    /// Only line ends: a keep-alive (RFC 5626 section 4.4.1).
    #[error("empty: a keep-alive")]
    Empty,
    /// The message or its body is longer than [`MESSAGE_MAX`].
    #[error("message too long")]
    TooLong,
    /// A header longer than [`LINE_MAX`].
    #[error("header line too long")]
    LineTooLong,
    /// More than [`HEADERS_MAX`] header lines.
    #[error("too many headers")]
    TooManyHeaders,
    /// The headers do not end, or Content-Length exceeds the available bytes.
    #[error("message cut off")]
    Truncated,
    /// The first line is neither a request line nor a status line.
    #[error("bad start line")]
    StartLine,
    /// The version is not SIP/2.0.
    #[error("not SIP/2.0")]
    Version,
    /// A line without a name and a colon, a bare CR or a NUL.
    #[error("bad header line")]
    HeaderLine,
    /// One of Via, From, To, Call-ID, CSeq is missing.
    #[error("missing {0}")]
    Missing(&'static str),
    /// A header that may appear only once is repeated.
    #[error("more than one {0}")]
    Repeated(&'static str),
    /// A mandatory header is invalid, or the CSeq method differs from the request's.
    #[error("bad {0}")]
    Invalid(&'static str),
}

pub(super) fn scan(mut bytes: Bytes) -> Result<Inner, ParseError> {
    if bytes.len() > MESSAGE_MAX {
        return Err(ParseError::TooLong);
    }
    let first = bytes.iter().position(|b| !matches!(b, b'\r' | b'\n')).ok_or(ParseError::Empty)?;
    bytes.advance(first);
    let head = Head::walk(&bytes)?;
    let end = message_end(&bytes, &head)?;
    bytes.truncate(end);
    finish(as_text(bytes, &head), &head, None)
}

/// The result of the first pass: the header lines, and the folds that require a copy.
pub(super) struct Head {
    pub(super) start_line: Range<usize>,
    pub(super) lines: Vec<Line>,
    folds: Vec<usize>,
    end: usize,
}

impl Head {
    /// A head without folds, whose body starts at `end`.
    pub(super) fn unfolded(start_line: Range<usize>, lines: Vec<Line>, end: usize) -> Self {
        Self { start_line, lines, folds: Vec::new(), end }
    }

    pub(super) fn walk(bytes: &[u8]) -> Result<Self, ParseError> {
        let (start_line, mut at) = line(bytes, 0)?;
        let mut head = Self { start_line, lines: Vec::with_capacity(USUAL_LINES), folds: Vec::new(), end: 0 };
        loop {
            let (range, next) = line(bytes, at)?;
            let text = bytes.get(range.clone()).unwrap_or_default();
            match text.first() {
                None => {
                    head.end = next;
                    return Ok(head);
                }
                Some(b' ' | b'\t') => head.fold(at, &range, bytes)?,
                Some(_) => head.header(&range, text)?,
            }
            at = next;
        }
    }

    fn header(&mut self, range: &Range<usize>, text: &[u8]) -> Result<(), ParseError> {
        if self.lines.len() >= HEADERS_MAX {
            return Err(ParseError::TooManyHeaders);
        }
        let colon = memchr(b':', text).ok_or(ParseError::HeaderLine)?;
        let (name, value) = text.split_at_checked(colon).ok_or(ParseError::HeaderLine)?;
        let name = name.trim_ascii_end();
        if name.is_empty() || !name.iter().all(|b| is_token(*b)) {
            return Err(ParseError::HeaderLine);
        }
        let value_start = range.start.saturating_add(colon).saturating_add(1);
        let value = trimmed(value_start, value.get(1..).unwrap_or_default());
        let name_span = Span::new(range.start, range.start.saturating_add(name.len()));
        self.lines.push(Line { id: Id::parse(name), name: name_span, value });
        Ok(())
    }

    /// A continuation line belongs to the header before it (RFC 3261 section 7.3.1).
    fn fold(&mut self, at: usize, range: &Range<usize>, bytes: &[u8]) -> Result<(), ParseError> {
        let last = self.lines.last_mut().ok_or(ParseError::HeaderLine)?;
        let start = last.value.range().start;
        if range.end.saturating_sub(start) > LINE_MAX {
            return Err(ParseError::LineTooLong);
        }
        last.value = trimmed(start, bytes.get(start..range.end).unwrap_or_default());
        self.folds.push(at);
        Ok(())
    }
}

/// The next line without its line ending, and the offset of the following line. A lone LF also ends a line.
fn line(bytes: &[u8], at: usize) -> Result<(Range<usize>, usize), ParseError> {
    let rest = bytes.get(at..).unwrap_or_default();
    let window = rest.get(..LINE_MAX).unwrap_or(rest);
    // The usual line has no CR or NUL before its CRLF, so one search both finds its end and checks it.
    if let Some(length) = memchr::memchr3(b'\r', b'\n', 0, window)
        && let Some([b'\r', b'\n', ..]) = window.get(length..)
    {
        let end = at.saturating_add(length);
        return Ok((at..end, end.saturating_add(2)));
    }
    let Some(length) = memchr(b'\n', window) else {
        return Err(if rest.len() > LINE_MAX { ParseError::LineTooLong } else { ParseError::Truncated });
    };
    let text = window.get(..length).unwrap_or_default();
    let text = text.strip_suffix(b"\r").unwrap_or(text);
    // A quoted string may have an escaped NUL (RFC 3261 section 25.1), which `as_text` replaces.
    let is_escaped_nul =
        |at: usize| at.checked_sub(1).and_then(|before| text.get(before..=at)) == Some(b"\\\0");
    if !memchr::memchr2_iter(b'\r', 0, text).all(is_escaped_nul) {
        return Err(ParseError::HeaderLine);
    }
    Ok((at..at.saturating_add(text.len()), at.saturating_add(length).saturating_add(1)))
}

pub(super) fn trimmed(start: usize, text: &[u8]) -> Span {
    let lead = text.len().saturating_sub(text.trim_ascii_start().len());
    let start = start.saturating_add(lead);
    Span::new(start, start.saturating_add(text.trim_ascii().len()))
}

/// If lines are folded or the headers have a NUL or are not UTF-8, returns a copy of the same length with the lines
/// unfolded and invalid bytes replaced.
pub(super) fn as_text(bytes: Bytes, head: &Head) -> Bytes {
    let text = bytes.get(..head.end).unwrap_or_default();
    if head.folds.is_empty() && memchr(0, text).is_none() && std::str::from_utf8(text).is_ok() {
        return bytes;
    }
    let mut copy = bytes.to_vec();
    for fold in &head.folds {
        let before = copy.get_mut(..*fold).unwrap_or_default();
        before.iter_mut().rev().take_while(|b| matches!(b, b'\r' | b'\n')).for_each(|b| *b = b' ');
    }
    let text = copy.get_mut(..head.end).unwrap_or_default();
    text.iter_mut().filter(|byte| **byte == 0).for_each(|byte| *byte = b'?');
    replace_non_utf8(text);
    Bytes::from(copy)
}

fn replace_non_utf8(mut text: &mut [u8]) {
    while let Err(error) = std::str::from_utf8(text) {
        let bad = error.valid_up_to();
        if let Some(byte) = text.get_mut(bad) {
            *byte = b'?';
        }
        text = text.get_mut(bad..).unwrap_or_default();
    }
}

fn message_end(bytes: &[u8], head: &Head) -> Result<usize, ParseError> {
    let mut length = None;
    for line in head.lines.iter().filter(|line| line.id == Id::ContentLength) {
        let value = bytes.get(line.value.range()).and_then(content_length);
        let value = value.ok_or(ParseError::Invalid("Content-Length"))?;
        if length.replace(value).is_some_and(|before| before != value) {
            return Err(ParseError::Repeated("Content-Length"));
        }
    }
    let available = bytes.len().saturating_sub(head.end);
    match length {
        Some(length) if length > available => Err(ParseError::Truncated),
        Some(length) => Ok(head.end.saturating_add(length)),
        None => Ok(bytes.len()),
    }
}

/// Accepts digits only, so `+5` and `0x5` are invalid.
pub(crate) fn content_length(value: &[u8]) -> Option<usize> {
    if value.is_empty() || value.len() > 9 || !value.iter().all(u8::is_ascii_digit) {
        return None;
    }
    std::str::from_utf8(value).ok()?.parse().ok()
}

fn start_line(bytes: &[u8], range: Range<usize>) -> Result<(Option<Method>, Start), ParseError> {
    let text =
        bytes.get(range.clone()).and_then(|b| std::str::from_utf8(b).ok()).ok_or(ParseError::StartLine)?;
    match text.split_at_checked(8) {
        Some((version, rest)) if version.eq_ignore_ascii_case("SIP/2.0 ") => {
            status_line(rest, range.start.saturating_add(8)).map(|start| (None, start))
        }
        _ => request_line(text, range.start).map(|(method, start)| (Some(method), start)),
    }
}

fn status_line(rest: &str, at: usize) -> Result<Start, ParseError> {
    let (code, reason) = rest.split_at_checked(3).ok_or(ParseError::StartLine)?;
    if !code.bytes().all(|b| b.is_ascii_digit()) || !(reason.is_empty() || reason.starts_with(' ')) {
        return Err(ParseError::StartLine);
    }
    let status = code.parse().map_err(|_| ParseError::StartLine)?;
    if !(100..=699).contains(&status) {
        return Err(ParseError::StartLine);
    }
    Ok(Start::Response { status, reason: trimmed(at.saturating_add(3), reason.as_bytes()) })
}

fn request_line(text: &str, at: usize) -> Result<(Method, Start), ParseError> {
    let (method, rest) = split_once(text, b' ').ok_or(ParseError::StartLine)?;
    let (uri, version) = rest.trim_end().rsplit_once(' ').ok_or(ParseError::StartLine)?;
    if method.is_empty() || !method.bytes().all(is_token) {
        return Err(ParseError::StartLine);
    }
    if !version.eq_ignore_ascii_case("SIP/2.0") {
        return Err(if version.starts_with("SIP/") { ParseError::Version } else { ParseError::StartLine });
    }
    if uri.is_empty() || uri.starts_with('<') || uri.bytes().any(|b| b.is_ascii_whitespace()) {
        return Err(ParseError::StartLine);
    }
    let start = at.saturating_add(method.len()).saturating_add(1);
    Ok((Method::parse(method), Start::Request { uri: Span::new(start, start.saturating_add(uri.len())) }))
}

/// Parses the start line and the headers that every message has, so that reading them later can't fail. A From, To
/// or top Via that equals that of `model` is not parsed again.
pub(super) fn finish(bytes: Bytes, head: &Head, model: Option<&Message>) -> Result<Inner, ParseError> {
    let (method, start) = start_line(&bytes, head.start_line.clone())?;
    let model = model.map(|model| &*model.inner);
    let address = |value: Span, known: Option<(&Inner, Span, AddrParts)>| match known {
        Some((model, span, parts)) if model.bytes.get(span.range()) == bytes.get(value.range()) => {
            Some(parts)
        }
        _ => AddrParts::parse(value.text(&bytes)),
    };
    let from = single_header(head, Id::From, "From")?;
    let from_parts = address(from, model.map(|model| (model, model.from, model.from_parts)))
        .ok_or(ParseError::Invalid("From"))?;
    let to = single_header(head, Id::To, "To")?;
    let to_parts =
        address(to, model.map(|model| (model, model.to, model.to_parts))).ok_or(ParseError::Invalid("To"))?;
    let call_id = single_header(head, Id::CallId, "Call-ID")?;
    if call_id.range().is_empty() {
        return Err(ParseError::Invalid("Call-ID"));
    }
    let (via, via_parts) = top_via(&bytes, head, model)?;
    let cseq =
        parse_cseq(single_header(head, Id::CSeq, "CSeq")?.text(&bytes)).ok_or(ParseError::Invalid("CSeq"))?;
    if method.is_some_and(|method| method != cseq.method) {
        return Err(ParseError::Invalid("CSeq"));
    }
    // The index lives as long as the message, so it is copied to its exact size.
    let lines = head.lines.as_slice().into();
    Ok(Inner {
        bytes,
        start,
        lines,
        body: head.end,
        via,
        via_parts,
        from,
        to,
        call_id,
        from_parts,
        to_parts,
        cseq,
    })
}

fn top_via(bytes: &[u8], head: &Head, model: Option<&Inner>) -> Result<(Span, ViaParts), ParseError> {
    let line = head.lines.iter().find(|line| line.id == Id::Via).ok_or(ParseError::Missing("Via"))?;
    if let Some(model) = model
        && model.bytes.get(model.via.range()) == bytes.get(line.value.range())
    {
        return Ok((line.value, model.via_parts));
    }
    let text = line.value.text(bytes);
    let value = Split::new(text, b',').next().ok_or(ParseError::Invalid("Via"))?;
    // One trailing semicolon is a common slip, and is tolerated.
    let parts = ViaParts::parse(value).filter(|_| !value.contains(";;")).ok_or(ParseError::Invalid("Via"))?;
    let offset = value.as_ptr().addr().saturating_sub(text.as_ptr().addr());
    let start = line.value.range().start.saturating_add(offset);
    Ok((Span::new(start, start.saturating_add(value.len())), parts))
}

fn single_header(head: &Head, id: Id, name: &'static str) -> Result<Span, ParseError> {
    let mut lines = head.lines.iter().filter(|line| line.id == id);
    let line = lines.next().ok_or(ParseError::Missing(name))?;
    if lines.next().is_some() {
        return Err(ParseError::Repeated(name));
    }
    Ok(line.value)
}

/// RFC 3261 section 8.1.1.5: below 2^31, then the method.
fn parse_cseq(value: &str) -> Option<CSeq> {
    let (number, method) = split_at_blank(value)?;
    let method = trim(method);
    if !number.bytes().all(|b| b.is_ascii_digit()) || method.is_empty() || !method.bytes().all(is_token) {
        return None;
    }
    let number: u32 = number.parse().ok().filter(|n| *n < 1 << 31)?;
    Some(CSeq { number, method: Method::parse(method) })
}

/// RFC 3261 section 25.1 `token`.
pub(crate) fn is_token(byte: u8) -> bool {
    byte.is_ascii_alphanumeric()
        || matches!(byte, b'-' | b'.' | b'!' | b'%' | b'*' | b'_' | b'+' | b'`' | b'\'' | b'~')
}
