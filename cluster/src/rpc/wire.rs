//! Frames: `length u32 | kind u8 | id u64 | method u8 | payload`, little endian; the length counts what follows it.

use std::io;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use tandem_encoding::{Record, encode};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

use crate::version::read_message;

/// The maximum frame length, sent or received.
pub(crate) const FRAME_MAX: usize = 64 * 1024 * 1024;
const HEAD: usize = 1 + 8 + 1;

/// A frame's type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Expects a response with the same ID.
    Request,
    /// Expects no response.
    OneWay,
    /// A successful response.
    Done,
    /// An error response, as text.
    Failed,
    /// A keepalive: the server is still processing requests.
    Keepalive,
}

impl Kind {
    fn byte(self) -> u8 {
        match self {
            Kind::Request => 1,
            Kind::OneWay => 2,
            Kind::Done => 3,
            Kind::Failed => 4,
            Kind::Keepalive => 5,
        }
    }

    fn of(byte: u8) -> Option<Kind> {
        [Kind::Request, Kind::OneWay, Kind::Done, Kind::Failed, Kind::Keepalive]
            .into_iter()
            .find(|k| k.byte() == byte)
    }
}

/// One frame.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Frame {
    pub(crate) kind: Kind,
    pub(crate) id: u64,
    pub(crate) method: u8,
    pub(crate) payload: Bytes,
}

impl Frame {
    /// Appends the frame to `out`.
    pub(crate) fn put(&self, out: &mut BytesMut) {
        out.reserve(4 + HEAD + self.payload.len());
        out.put_u32_le(u32::try_from(HEAD + self.payload.len()).unwrap_or(u32::MAX));
        out.put_u8(self.kind.byte());
        out.put_u64_le(self.id);
        out.put_u8(self.method);
        out.put_slice(&self.payload);
    }

    /// Takes a whole frame from the front of `bytes`, if there is one.
    pub(crate) fn take(bytes: &mut BytesMut) -> io::Result<Option<Frame>> {
        let Some(length) = bytes.first_chunk::<4>() else { return Ok(None) };
        let length = usize::try_from(u32::from_le_bytes(*length)).unwrap_or(usize::MAX);
        if !(HEAD..=FRAME_MAX).contains(&length) {
            return Err(invalid("invalid frame length"));
        }
        if bytes.len() < 4 + length {
            bytes.reserve(4 + length - bytes.len());
            return Ok(None);
        }
        bytes.advance(4);
        let mut frame = bytes.split_to(length).freeze();
        let kind = Kind::of(frame.get_u8()).ok_or_else(|| invalid("unknown frame kind"))?;
        let id = frame.get_u64_le();
        let method = frame.get_u8();
        Ok(Some(Frame { kind, id, method, payload: frame }))
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// The read buffer grows by this much once less than [`READ_SPACE_MIN`] is free. Most frames are far shorter.
const READ_SPACE: usize = 16 * 1024;
const READ_SPACE_MIN: usize = 2 * 1024;

/// Reads the next frame; `None` at the end of the stream between frames.
pub(crate) async fn read(
    from: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
) -> io::Result<Option<Frame>> {
    loop {
        if let Some(frame) = Frame::take(buffer)? {
            return Ok(Some(frame));
        }
        if buffer.capacity() - buffer.len() < READ_SPACE_MIN {
            buffer.reserve(READ_SPACE);
        }
        if from.read_buf(buffer).await? == 0 {
            return if buffer.is_empty() { Ok(None) } else { Err(io::ErrorKind::UnexpectedEof.into()) };
        }
    }
}

/// The maximum length of a handshake message.
const PLAIN_MAX: usize = 16 * 1024;

/// Writes one message of the handshake.
pub(crate) async fn write_plain(
    to: &mut (impl AsyncWrite + Unpin + ?Sized),
    message: &impl Record,
) -> io::Result<()> {
    let bytes = encode(message);
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    to.write_all(&length.to_le_bytes()).await?;
    to.write_all(&bytes).await?;
    to.flush().await
}

/// Reads one message of the handshake.
pub(crate) async fn read_plain<T: Record>(from: &mut (impl AsyncRead + Unpin + ?Sized)) -> io::Result<T> {
    decode_plain(&read_bytes(from).await?)
}

/// The bytes of one message of the handshake.
pub(crate) async fn read_bytes(from: &mut (impl AsyncRead + Unpin + ?Sized)) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    from.read_exact(&mut length).await?;
    let length = usize::try_from(u32::from_le_bytes(length)).unwrap_or(usize::MAX);
    if length > PLAIN_MAX {
        return Err(invalid("invalid cluster handshake"));
    }
    let mut bytes = vec![0; length];
    from.read_exact(&mut bytes).await?;
    Ok(bytes)
}

/// Decodes a handshake message.
pub(crate) fn decode_plain<T: Record>(bytes: &[u8]) -> io::Result<T> {
    read_message(bytes).map_err(|_| invalid("invalid cluster handshake"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_frame_arrives_as_sent_in_any_pieces(id: u64, method: u8, payload: Vec<u8>, cut: prop::sample::Index) {
            let frame = Frame { kind: Kind::Request, id, method, payload: payload.into() };
            let mut whole = BytesMut::new();
            frame.put(&mut whole);
            let cut = cut.index(whole.len());
            let mut first = BytesMut::from(&whole[..cut]);
            prop_assert_eq!(Frame::take(&mut first).unwrap(), None);
            first.extend_from_slice(&whole[cut..]);
            prop_assert_eq!(Frame::take(&mut first).unwrap(), Some(frame));
            prop_assert!(first.is_empty());
        }

        #[test]
        fn random_bytes_never_panic(bytes: Vec<u8>) {
            let mut bytes = BytesMut::from(&bytes[..]);
            while let Ok(Some(_)) = Frame::take(&mut bytes) {}
        }
    }
}
