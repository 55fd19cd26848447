//! Splits a byte stream into messages (RFC 3261 section 18.3) and CRLF keep-alives (RFC 5626 section 4.4.1).
//!
//! The framer looks only for the end of the headers and for Content-Length; [`crate::Message::parse`] validates the
//! rest. After a framing error the connection must be closed, because the next message cannot be found.

use bytes::{Buf, Bytes, BytesMut};
use memchr::memmem;

use crate::message::{LINE_MAX, MESSAGE_MAX, content_length};

/// Largest header section, in bytes.
pub const HEAD_MAX: usize = 32_768;

/// An item read from the stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame {
    /// One whole message.
    Message(Bytes),
    /// CRLF CRLF between messages: the peer asks for a [`Frame::Pong`].
    Ping,
    /// CRLF between messages on a connection that we opened: the reply to our ping.
    Pong,
}

/// Why a stream must be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// Headers longer than [`HEAD_MAX`], or without an end of line for too long.
    #[error("headers too long")]
    HeadTooLong,
    /// A message longer than [`MESSAGE_MAX`].
    #[error("message too long")]
    TooLong,
    /// Content-Length is invalid, or missing although RFC 3261 section 18.3 requires it on streams.
    #[error("no usable Content-Length")]
    NoLength,
}

/// Buffers the unframed bytes of one stream. Only the side that opened a connection sends pings (RFC 5626 section
/// 3.5.1), so CRLFs between messages are pings on an accepted connection and pongs on one that we opened.
#[derive(Debug, Default)]
pub struct Framer {
    opened: bool,
    buffer: BytesMut,
    /// The offset up to which the end of the headers was not found, so that no byte is searched twice.
    searched: usize,
    /// The length of the message at the start of the buffer, once known.
    expected: Option<usize>,
}

impl Framer {
    /// A framer for a connection that we accepted.
    pub fn new() -> Self {
        Self::default()
    }

    /// A framer for a connection that we opened.
    pub fn opened() -> Self {
        Self { opened: true, ..Self::default() }
    }

    /// Appends received bytes. The buffer stays bounded if every push is followed by [`Framer::next`] until it returns
    /// `None`.
    pub fn push(&mut self, read: &[u8]) {
        self.buffer.extend_from_slice(read);
    }

    /// The number of buffered bytes.
    pub fn pending(&self) -> usize {
        self.buffer.len()
    }

    /// True while a message is partly received. Buffered CRLFs do not count.
    pub fn is_mid_message(&self) -> bool {
        let line_ends_max = 3;
        self.expected.is_some()
            || self.buffer.iter().take(line_ends_max + 1).any(|b| !matches!(b, b'\r' | b'\n'))
    }

    /// The next frame, or `None` when more bytes are needed.
    #[allow(clippy::should_implement_trait)]
    pub fn next(&mut self) -> Result<Option<Frame>, FrameError> {
        if self.expected.is_none() {
            if let Some(frame) = self.keep_alive() {
                return Ok(Some(frame));
            }
            self.expected = self.message_length()?;
        }
        match self.expected {
            Some(length) if self.buffer.len() >= length => {
                self.expected = None;
                self.searched = 0;
                Ok(Some(Frame::Message(self.buffer.split_to(length).freeze())))
            }
            _ => Ok(None),
        }
    }

    /// After an error, takes the headers that lack a usable Content-Length, so that the request can get an error
    /// response.
    pub fn take_unframed(&mut self) -> Option<Bytes> {
        let end = memmem::find(self.buffer.get(..HEAD_MAX.min(self.buffer.len()))?, b"\r\n\r\n")?;
        Some(self.buffer.split_to(end.saturating_add(4)).freeze())
    }

    /// Consumes leading CRLFs. Half a ping waits for the rest; a single CRLF before a message is dropped.
    fn keep_alive(&mut self) -> Option<Frame> {
        if self.opened && self.buffer.starts_with(b"\r\n") {
            self.buffer.advance(2);
            return Some(Frame::Pong);
        }
        if self.buffer.starts_with(b"\r\n\r\n") {
            self.buffer.advance(4);
            return Some(Frame::Ping);
        }
        if self.buffer.starts_with(b"\r\n") && self.buffer.get(2).is_some_and(|next| *next != b'\r') {
            self.buffer.advance(2);
        }
        None
    }

    /// The length of the first message in the buffer, once its headers are complete.
    fn message_length(&mut self) -> Result<Option<usize>, FrameError> {
        let from = self.searched.saturating_sub(3);
        let unseen = self.buffer.get(from..).unwrap_or_default();
        let Some(end) = memmem::find(unseen, b"\r\n\r\n") else {
            self.searched = self.buffer.len();
            return if self.searched > HEAD_MAX { Err(FrameError::HeadTooLong) } else { Ok(None) };
        };
        let head = from.saturating_add(end).saturating_add(4);
        if head > HEAD_MAX {
            return Err(FrameError::HeadTooLong);
        }
        let body = body_length(self.buffer.get(..head).unwrap_or_default())?;
        let length = head.saturating_add(body);
        if length > MESSAGE_MAX { Err(FrameError::TooLong) } else { Ok(Some(length)) }
    }
}

/// The Content-Length of a header section. Conflicting values are an error, to prevent request smuggling.
fn body_length(head: &[u8]) -> Result<usize, FrameError> {
    let mut length = None;
    for line in head.split(|b| *b == b'\n') {
        if line.len() > LINE_MAX {
            return Err(FrameError::HeadTooLong);
        }
        let Some(colon) = memchr::memchr(b':', line) else { continue };
        let (name, value) = line.split_at_checked(colon).ok_or(FrameError::NoLength)?;
        let name = name.trim_ascii();
        if !(name.eq_ignore_ascii_case(b"content-length") || name.eq_ignore_ascii_case(b"l")) {
            continue;
        }
        let value =
            content_length(value.get(1..).unwrap_or_default().trim_ascii()).ok_or(FrameError::NoLength)?;
        if length.replace(value).is_some_and(|before| before != value) {
            return Err(FrameError::NoLength);
        }
    }
    length.ok_or(FrameError::NoLength)
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: &[u8] = b"OPTIONS sip:a SIP/2.0\r\nContent-Length: 3\r\n\r\nabc";
    const TWO: &[u8] = b"BYE sip:a SIP/2.0\r\nl : 0\r\n\r\n";

    fn frames(framer: &mut Framer) -> Vec<Frame> {
        std::iter::from_fn(|| framer.next().unwrap()).collect()
    }

    #[test]
    fn framing_is_independent_of_read_boundaries() {
        let stream = [ONE, b"\r\n\r\n", TWO, ONE, b"\r\n\r\n\r\n\r\n"].concat();
        let whole = {
            let mut framer = Framer::new();
            framer.push(&stream);
            frames(&mut framer)
        };
        assert_eq!(
            whole,
            [
                Frame::Message(ONE.into()),
                Frame::Ping,
                Frame::Message(TWO.into()),
                Frame::Message(ONE.into()),
                Frame::Ping,
                Frame::Ping
            ]
        );
        let mut framer = Framer::new();
        let mut byte_by_byte = Vec::new();
        for byte in &stream {
            framer.push(&[*byte]);
            byte_by_byte.extend(frames(&mut framer));
        }
        assert_eq!((byte_by_byte, framer.pending()), (whole, 0));
    }

    #[test]
    fn a_crlf_on_an_outbound_connection_is_a_pong() {
        let mut framer = Framer::opened();
        framer.push(b"\r\n");
        assert_eq!(frames(&mut framer), [Frame::Pong]);
        framer.push(&[b"\r\n", TWO].concat());
        assert_eq!(frames(&mut framer), [Frame::Pong, Frame::Message(TWO.into())]);
    }

    #[test]
    fn a_single_crlf_before_a_message_is_dropped() {
        let mut framer = Framer::new();
        framer.push(&[b"\r\n", TWO].concat());
        assert_eq!(frames(&mut framer), [Frame::Message(TWO.into())]);
    }

    #[test]
    fn a_partial_message_is_distinguished_from_a_partial_keep_alive() {
        let mut framer = Framer::new();
        let mut after = |bytes: &[u8]| {
            framer.push(bytes);
            while framer.next().unwrap().is_some() {}
            framer.is_mid_message()
        };
        assert!(!after(b""));
        assert!(!after(b"\r\n\r"));
        assert!(!after(b"\n"));
        assert!(!after(b"\r\n"));
        assert!(after(b"O"));
        assert!(after(ONE.get(1..ONE.len() - 1).unwrap()));
        assert!(!after(b"c"));
        assert!(!after(&[TWO, b"\r"].concat()));
    }

    #[test]
    fn streams_that_cannot_be_framed_are_rejected() {
        let refused = |bytes: &[u8]| {
            let mut framer = Framer::new();
            framer.push(bytes);
            framer.next()
        };
        assert_eq!(refused(b"BYE sip:a SIP/2.0\r\n\r\n"), Err(FrameError::NoLength));
        assert_eq!(refused(b"BYE sip:a SIP/2.0\r\nl: 1\r\nl: 2\r\n\r\n"), Err(FrameError::NoLength));
        assert_eq!(refused(b"BYE sip:a SIP/2.0\r\nl: -1\r\n\r\n"), Err(FrameError::NoLength));
        assert_eq!(refused(b"BYE sip:a SIP/2.0\r\nl: 999999\r\n\r\n"), Err(FrameError::TooLong));
        assert_eq!(refused(&vec![b'x'; HEAD_MAX + 1]), Err(FrameError::HeadTooLong));
    }
}
