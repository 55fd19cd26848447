//! Indexes a message while a builder writes it, so that the result need not be split into lines again.

use std::sync::Arc;

use bytes::Bytes;

use super::scan::{Head, USUAL_LINES, finish, trimmed};
use super::{HEADERS_MAX, LINE_MAX, Line, Message, ParseError, Span};
use crate::header::{Header, Id};

/// The positions of the lines written so far. They must be UTF-8 without CR, LF or NUL, and their names tokens.
#[derive(Clone, Debug)]
pub(crate) struct WrittenLines {
    start_line_len: usize,
    lines: Vec<Line>,
}

impl WrittenLines {
    pub(crate) fn new(start_line_len: usize) -> Self {
        Self { start_line_len, lines: Vec::with_capacity(USUAL_LINES) }
    }

    /// Records the line `name: value`, which starts at `start` and runs to the end of `text`.
    pub(crate) fn push(&mut self, name: Header<'_>, start: usize, text: &[u8]) {
        let id = match name {
            Header::Other(name) => Id::parse(name.as_bytes()),
            known => known.id(),
        };
        let colon = start.saturating_add(name.as_str().len());
        let after = colon.saturating_add(1);
        let value = trimmed(after, text.get(after..).unwrap_or_default());
        self.lines.push(Line { id, name: Span::new(start, colon), value });
    }

    /// The message that [`Message::parse`] would return. The last line must be the Content-Length of the body, which
    /// starts at `body`. `model` is a message from which headers were copied.
    pub(crate) fn into_message(
        self,
        bytes: Bytes,
        body: usize,
        model: Option<&Message>,
    ) -> Result<Message, ParseError> {
        // The parser decides whatever may break one of its rules for lines and lengths.
        let is_odd = |line: &Line| line.id == Id::ContentLength || line.name.range().is_empty();
        if bytes.len() > LINE_MAX
            || self.lines.len() > HEADERS_MAX
            || self.lines.iter().rev().skip(1).any(is_odd)
        {
            return Message::parse(bytes);
        }
        let head = Head::unfolded(0..self.start_line_len, self.lines, body);
        finish(bytes, &head, model).map(|inner| Message { inner: Arc::new(inner) })
    }
}
