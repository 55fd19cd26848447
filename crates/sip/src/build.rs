//! Message builders. A built message passes the parser's checks, so Tandem never sends one that it would reject
//! itself. CR, LF and NUL are rejected in every value, which prevents header injection.

mod request;
mod response;

use bytes::Bytes;

use crate::header::Header;
use crate::message::{Message, ParseError, WrittenLines};
use crate::text::Decimal;

pub use request::{RequestBuilder, ack_for, cancel_for};
pub use response::ResponseBuilder;

/// Why a message could not be built.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BuildError {
    /// A value contains CR, LF or NUL, or a header name is not a token.
    #[error("header injection: a value contains a forbidden character")]
    Injection,
    /// The result does not parse, usually because a header is missing.
    #[error("invalid SIP message: {0}")]
    Incomplete(#[from] ParseError),
}

/// A message under construction.
#[derive(Clone, Debug)]
struct MessageWriter {
    text: Vec<u8>,
    lines: WrittenLines,
    injected: bool,
}

impl MessageWriter {
    fn new(start_line: &[&str]) -> Self {
        let lines = WrittenLines::new(start_line.iter().map(|part| part.len()).sum());
        let mut writer = Self { text: Vec::with_capacity(1024), lines, injected: false };
        start_line.iter().for_each(|part| writer.put(part));
        writer.text.extend_from_slice(b"\r\n");
        writer
    }

    fn put(&mut self, value: &str) {
        self.injected |= memchr::memchr3(b'\r', b'\n', 0, value.as_bytes()).is_some();
        self.text.extend_from_slice(value.as_bytes());
    }

    fn header(&mut self, name: Header<'_>, value: &[&str]) {
        if let Header::Other(name) = name {
            self.injected |= !name.bytes().all(crate::message::is_token);
        }
        let start = self.text.len();
        self.text.extend_from_slice(name.as_str().as_bytes());
        self.text.extend_from_slice(b": ");
        value.iter().for_each(|part| self.put(part));
        self.lines.push(name, start, &self.text);
        self.text.extend_from_slice(b"\r\n");
    }

    /// `model` is a message from which headers were copied.
    fn finish(mut self, body: &[u8], model: Option<&Message>) -> Result<Message, BuildError> {
        let length = Decimal::new(u32::try_from(body.len()).unwrap_or(u32::MAX));
        self.header(Header::ContentLength, &[length.as_str()]);
        if self.injected {
            return Err(BuildError::Injection);
        }
        self.text.extend_from_slice(b"\r\n");
        let body_start = self.text.len();
        // Copy to an exact-size buffer: 100,000 sent messages may each be kept for half a minute.
        let bytes = Bytes::from([self.text.as_slice(), body].concat());
        Ok(self.lines.into_message(bytes, body_start, model)?)
    }
}

#[cfg(test)]
mod tests;
