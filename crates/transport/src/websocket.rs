//! A WebSocket client (RFC 6455) for text messages, over a TCP connection that its caller has made. The caller bounds
//! the time of each call. An error holds no URL.

use std::sync::{Arc, LazyLock};

use futures_util::{SinkExt, StreamExt};
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::handshake::client::Request;
use tokio_tungstenite::tungstenite::http::HeaderValue;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::protocol::{CloseFrame, WebSocketConfig};
use tokio_tungstenite::tungstenite::{Error, Message, Utf8Bytes};

use crate::system_ca::SYSTEM_CA;

const READ_BUFFER_OCTETS: usize = 4_096;
const MESSAGE_OCTETS_MAX: usize = 2 * 1024 * 1024;

static TLS: LazyLock<Result<Arc<ClientConfig>, rustls::Error>> = LazyLock::new(|| {
    let builder = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions()?;
    Ok(Arc::new(builder.with_root_certificates(Arc::clone(&SYSTEM_CA.roots)).with_no_client_auth()))
});

trait Io: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

/// The upgrade request for a `ws` or `wss` URL.
pub struct Upgrade(Request);

/// An open WebSocket.
pub struct WebSocket(WebSocketStream<Box<dyn Io>>);

/// An input from the server.
#[derive(Debug)]
pub enum Received {
    /// A text message.
    Text(Utf8Bytes),
    /// A binary message.
    Binary,
    /// A ping or a pong.
    Heartbeat,
    /// The server has closed the WebSocket normally.
    Closed,
}

impl Upgrade {
    /// Parses the URL, and adds these headers.
    pub fn new(url: &str, headers: &[(&'static str, String)]) -> Result<Upgrade, String> {
        let mut request = url.into_client_request().map_err(|_| "the URL is invalid")?;
        for (name, value) in headers {
            let value = HeaderValue::from_str(value).map_err(|error| error.to_string())?;
            request.headers_mut().insert(*name, value);
        }
        Ok(Upgrade(request))
    }

    /// The host and port to connect to.
    pub fn server(&self) -> (&str, u16) {
        let uri = self.0.uri();
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        (host, uri.port_u16().unwrap_or(if self.is_tls() { 443 } else { 80 }))
    }

    fn is_tls(&self) -> bool {
        self.0.uri().scheme_str() == Some("wss")
    }

    /// Performs the TLS and WebSocket handshakes. The server's certificate must be valid under the system's CAs.
    pub async fn send(self, tcp: TcpStream) -> Result<WebSocket, String> {
        let io: Box<dyn Io> = if self.is_tls() {
            let name = ServerName::try_from(self.server().0.to_owned()).map_err(|error| error.to_string())?;
            let connector = TlsConnector::from(TLS.clone().map_err(|error| error.to_string())?);
            Box::new(connector.connect(name, tcp).await.map_err(|error| format!("TLS failed: {error}"))?)
        } else {
            Box::new(tcp)
        };
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BUFFER_OCTETS)
            .max_message_size(Some(MESSAGE_OCTETS_MAX))
            .max_frame_size(Some(MESSAGE_OCTETS_MAX));
        match tokio_tungstenite::client_async_with_config(self.0, io, Some(config)).await {
            Ok((stream, _)) => Ok(WebSocket(stream)),
            Err(Error::Http(response)) => Err(format!("the server responded with {}", response.status())),
            Err(error) => Err(format!("the WebSocket handshake failed: {error}")),
        }
    }
}

impl WebSocket {
    /// Waits for the next input. Cancelling this loses nothing.
    pub async fn receive(&mut self) -> Result<Received, String> {
        match self.0.next().await {
            Some(Ok(Message::Text(text))) => Ok(Received::Text(text)),
            Some(Ok(Message::Binary(_))) => Ok(Received::Binary),
            Some(Ok(Message::Close(Some(frame)))) if frame.code != CloseCode::Normal => {
                Err(format!("the server closed the WebSocket with code {}", frame.code))
            }
            Some(Ok(Message::Close(_))) => Ok(Received::Closed),
            Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Frame(_))) => Ok(Received::Heartbeat),
            Some(Err(Error::Capacity(_))) => Err("the server sent a message of more than 2 MiB".to_owned()),
            Some(Err(_)) | None => Err("the connection to the server was lost".to_owned()),
        }
    }

    /// Sends text messages and possibly a ping, in one write. [`WebSocket::receive`] reports a broken connection.
    pub async fn send(&mut self, texts: Vec<String>, pings: bool) {
        let ping = pings.then(|| Message::Ping(Default::default()));
        for message in texts.into_iter().map(Message::text).chain(ping) {
            let _ = self.0.feed(message).await;
        }
        let _ = self.0.flush().await;
    }

    /// Closes the WebSocket with a status code, and waits for the server to do the same.
    pub async fn close(&mut self, code: u16) {
        let _ = self.0.close(Some(CloseFrame { code: code.into(), reason: Utf8Bytes::default() })).await;
        while let Some(Ok(_)) = self.0.next().await {}
    }
}
