//! The stream types under a connection: TCP, TLS, and WebSocket over either.

use std::future::Future;
use std::io;

use bytes::Bytes;
use tandem_sip::framing::Frame;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_rustls::client;
use tokio_rustls::server::TlsStream;

/// Size of the read buffer.
const READ_OCTETS: usize = 16_384;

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
        (OctetReader { reader, buffer: vec![0; READ_OCTETS] }, writer)
    }

    async fn shutdown(&mut self) -> io::Result<()> {
        AsyncWriteExt::shutdown(self).await
    }
}

struct OctetReader<S> {
    reader: ReadHalf<S>,
    buffer: Vec<u8>,
}

impl<S: AsyncRead + Send> Reader for OctetReader<S> {
    async fn read(&mut self) -> io::Result<Option<ReadData<'_>>> {
        let len = self.reader.read(&mut self.buffer).await?;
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
