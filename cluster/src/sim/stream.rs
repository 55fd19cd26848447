//! One end of a simulated connection.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::network::{Ends, Network};

/// A simulated TCP stream. Dropping it closes the connection.
#[derive(Debug)]
pub struct Stream {
    network: Network,
    ends: Ends,
}

impl Stream {
    pub(super) fn new(network: Network, ends: Ends) -> Stream {
        Stream { network, ends }
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.network.close(self.ends);
    }
}

fn connection_reset<T>() -> Poll<io::Result<T>> {
    Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()))
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        into: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let capacity = into.remaining();
        let read = self.network.pipe(self.ends.reads, |pipe| pipe.poll_read(context, capacity));
        into.put_slice(&ready!(read.unwrap_or_else(connection_reset))?);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let capacity = self.network.pipe(self.ends.writes, |pipe| pipe.poll_capacity(context));
        let capacity = ready!(capacity.unwrap_or_else(connection_reset))?;
        let taken = bytes.get(..capacity).unwrap_or(bytes);
        if !taken.is_empty() {
            self.network.send(self.ends.writes, Bytes::copy_from_slice(taken));
        }
        Poll::Ready(Ok(taken.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.network.send(self.ends.writes, Bytes::new());
        Poll::Ready(Ok(()))
    }
}
