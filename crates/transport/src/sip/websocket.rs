//! SIP over WebSocket (RFC 7118). Each WebSocket message is one SIP message, regardless of its Content-Length.

use std::io;

use bytes::Bytes;
use futures_util::stream::{SplitSink, SplitStream};
use futures_util::{SinkExt, StreamExt};
use tandem_sip::framing::{Frame, Framer};
use tokio::net::TcpStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message, Utf8Bytes};

use super::stream::{Duplex, ReadData, Reader, Stream, Writer};

/// Size of each connection's read buffer.
const BUFFER_OCTETS: usize = 8_192;

/// Wraps the server side of a stream after the HTTP upgrade. `read` holds the octets already read past the handshake.
pub(super) async fn wrap<S: Stream>(
    stream: S,
    read: Vec<u8>,
    message_octets_max: usize,
) -> WebSocketStream<S> {
    let config = WebSocketConfig::default()
        .read_buffer_size(BUFFER_OCTETS)
        .write_buffer_size(0)
        .max_message_size(Some(message_octets_max))
        .max_frame_size(Some(message_octets_max));
    WebSocketStream::from_partially_read(stream, read, Role::Server, Some(config)).await
}

impl<S: Stream> Duplex for WebSocketStream<S> {
    fn tcp(&self) -> &TcpStream {
        Stream::tcp(self.get_ref())
    }

    fn halves(&mut self) -> (impl Reader, impl Writer) {
        let (writer, reader) = StreamExt::split(self);
        (reader, writer)
    }

    async fn shutdown(&mut self) -> io::Result<()> {
        self.close(None).await.map_err(to_io_error)
    }
}

impl<S: Stream> Reader for SplitStream<&mut WebSocketStream<S>> {
    async fn read(&mut self, _: &mut Framer) -> io::Result<Option<ReadData>> {
        let frame = match self.next().await.transpose().map_err(to_io_error)? {
            Some(Message::Text(text)) => to_frame(text.into()),
            Some(Message::Binary(bytes)) => to_frame(bytes),
            // Control frames count as activity. The WebSocket library answers pings itself.
            Some(Message::Ping(_) | Message::Pong(_) | Message::Frame(_)) => Frame::Pong,
            Some(Message::Close(_)) | None => return Ok(None),
        };
        Ok(Some(ReadData::Frame(frame)))
    }
}

impl<S: Stream> Writer for SplitSink<&mut WebSocketStream<S>, Message> {
    async fn write(&mut self, message: &Bytes) -> io::Result<usize> {
        if message.is_empty() {
            return self.flush().await.map(|()| 0).map_err(to_io_error);
        }
        let text = Utf8Bytes::try_from(message.clone()).map(Message::Text);
        self.feed(text.unwrap_or_else(|_| Message::Binary(message.clone()))).await.map_err(to_io_error)?;
        Ok(message.len())
    }
}

/// A message of only CR and LF is a keep-alive ping (RFC 5626 section 4.4.1).
fn to_frame(bytes: Bytes) -> Frame {
    match bytes.iter().all(|octet| matches!(octet, b'\r' | b'\n')) {
        true => Frame::Ping,
        false => Frame::Message(bytes),
    }
}

fn to_io_error(error: Error) -> io::Error {
    match error {
        Error::Io(error) => error,
        other => io::Error::other(other),
    }
}
