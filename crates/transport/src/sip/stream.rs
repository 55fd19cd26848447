//! The stream types under a connection: TCP, TLS, and WebSocket over either.

use std::future::Future;
use std::io;

use bytes::Bytes;
use tandem_sip::framing::Frame;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_rustls::client;
use tokio_rustls::server::TlsStream;

/// The first and the largest size of the read buffer. It doubles when a read has filled it, so a phone's stays small.
const READ_OCTETS_MIN: usize = 2_048;
const READ_OCTETS_MAX: usize = 16_384;

/// A stream of octets over TCP.
pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static {
    /// Whether the stream is encrypted.
    fn is_secure(&self) -> bool;

    /// The underlying TCP connection.
    fn tcp(&self) -> &TcpStream;
}

impl Stream for TcpStream {
    fn is_secure(&self) -> bool {
        false
    }

    fn tcp(&self) -> &TcpStream {
        self
    }
}

impl Stream for client::TlsStream<TcpStream> {
    fn is_secure(&self) -> bool {
        true
    }

    fn tcp(&self) -> &TcpStream {
        self.get_ref().0
    }
}

impl Stream for TlsStream<TcpStream> {
    fn is_secure(&self) -> bool {
        true
    }

    fn tcp(&self) -> &TcpStream {
        self.get_ref().0
    }
}

/// The result of a read.
#[derive(Debug)]
pub(super) enum ReadData<'a> {
    /// Stream data that still needs framing.
    Octets(&'a [u8]),
    /// A complete frame.
    Frame(Frame),
}

/// A full-duplex connection.
pub(super) trait Duplex: Send {
    /// The underlying TCP connection.
    fn tcp(&self) -> &TcpStream;
    /// Splits the connection into its read and write halves.
    fn halves(&mut self) -> (impl Reader, impl Writer);
    /// Shuts the connection down gracefully.
    fn shutdown(&mut self) -> impl Future<Output = io::Result<()>> + Send;
}

pub(super) trait Reader: Send {
    /// Reads the next data, or `None` if the peer has closed the connection. Cancel-safe.
    fn read(&mut self) -> impl Future<Output = io::Result<Option<ReadData<'_>>>> + Send;
}

pub(super) trait Writer: Send {
    /// Writes part of a message, or flushes if `octets` is empty. Cancel-safe.
    fn write(&mut self, octets: &Bytes) -> impl Future<Output = io::Result<usize>> + Send;
}

impl<S: Stream> Duplex for S {
    fn tcp(&self) -> &TcpStream {
        Stream::tcp(self)
    }

    fn halves(&mut self) -> (impl Reader, impl Writer) {
        let (reader, writer) = tokio::io::split(self);
        (OctetReader { reader, buffer: vec![0; READ_OCTETS_MIN], is_full: false }, writer)
    }

    async fn shutdown(&mut self) -> io::Result<()> {
        AsyncWriteExt::shutdown(self).await
    }
}

struct OctetReader<S> {
    reader: ReadHalf<S>,
    buffer: Vec<u8>,
    is_full: bool,
}

impl<S: AsyncRead + Send> Reader for OctetReader<S> {
    async fn read(&mut self) -> io::Result<Option<ReadData<'_>>> {
        if std::mem::take(&mut self.is_full) {
            self.buffer.resize(READ_OCTETS_MAX.min(2 * self.buffer.len()), 0);
        }
        let len = self.reader.read(&mut self.buffer).await?;
        self.is_full = len == self.buffer.len();
        let octets = self.buffer.get(..len).unwrap_or_default();
        Ok((len > 0).then_some(ReadData::Octets(octets)))
    }
}

impl<S: AsyncWrite + Send> Writer for WriteHalf<S> {
    async fn write(&mut self, octets: &Bytes) -> io::Result<usize> {
        match octets.is_empty() {
            true => self.flush().await.map(|()| 0),
            false => AsyncWriteExt::write(self, octets).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_buffer_grows_only_with_the_data_and_loses_none() {
        for (octets, size) in [(700, READ_OCTETS_MIN), (100_000, READ_OCTETS_MAX)] {
            let (ours, mut theirs) = tokio::io::duplex(octets);
            let sent: Vec<u8> = (0..=250).cycle().take(octets).collect();
            theirs.write_all(&sent).await.unwrap();
            drop(theirs);
            let (reader, _writer) = tokio::io::split(ours);
            let mut reader = OctetReader { reader, buffer: vec![0; READ_OCTETS_MIN], is_full: false };
            let mut received = Vec::new();
            while let Some(ReadData::Octets(part)) = reader.read().await.unwrap() {
                received.extend_from_slice(part);
            }
            assert_eq!((received, reader.buffer.len()), (sent, size));
        }
    }
}
