//! The stream types under a connection: TCP, TLS, and WebSocket over either.

use std::future::{Future, poll_fn};
use std::io;
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::task::{Poll, ready};

use bytes::Bytes;
use tandem_sip::framing::{Frame, Framer};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, ReadBuf, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_rustls::client;
use tokio_rustls::server::TlsStream;

/// The most octets of one read. The buffer is on the thread's stack, so a connection that waits has none.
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
pub(super) enum ReadData {
    /// The framer has got more octets.
    Octets,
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
    fn read(&mut self, framer: &mut Framer) -> impl Future<Output = io::Result<Option<ReadData>>> + Send;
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
        tokio::io::split(self)
    }

    async fn shutdown(&mut self) -> io::Result<()> {
        AsyncWriteExt::shutdown(self).await
    }
}

impl<S: AsyncRead + Send> Reader for ReadHalf<S> {
    fn read(&mut self, framer: &mut Framer) -> impl Future<Output = io::Result<Option<ReadData>>> + Send {
        poll_fn(move |context| {
            let mut buffer = [MaybeUninit::uninit(); READ_OCTETS_MAX];
            let mut buffer = ReadBuf::uninit(&mut buffer);
            ready!(Pin::new(&mut *self).poll_read(context, &mut buffer))?;
            framer.push(buffer.filled());
            Poll::Ready(Ok((!buffer.filled().is_empty()).then_some(ReadData::Octets)))
        })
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
    async fn more_than_one_buffer_of_data_reaches_the_framer_whole() {
        let head = b"MESSAGE sip:a SIP/2.0\r\nl: 40000\r\n\r\n".iter().copied();
        let sent: Vec<u8> = head.chain((0..=250).cycle().take(40_000)).collect();
        let (ours, mut theirs) = tokio::io::duplex(sent.len());
        theirs.write_all(&sent).await.unwrap();
        drop(theirs);
        let ((mut reader, _writer), mut framer) = (tokio::io::split(ours), Framer::new());
        while reader.read(&mut framer).await.unwrap().is_some() {}
        assert_eq!(framer.next(), Ok(Some(Frame::Message(sent.into()))));
    }
}
