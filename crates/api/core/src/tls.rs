//! Detects TLS or plain HTTP on the API port. A node with a certificate accepts plain HTTP only from its own host,
//! and from trusted proxies.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rustls::ServerConfig;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// The node's TLS configuration, which can be swapped at run time. Each new connection uses the current one.
pub type Certificate = Arc<ArcSwapOption<ServerConfig>>;

/// A connection whose protocol has been detected.
pub(crate) enum DetectedStream {
    /// HTTPS.
    Secure(Box<TlsStream<TcpStream>>),
    /// Plain HTTP that is allowed: the node has no certificate, or the client is on this host.
    Plain(TcpStream),
    /// Plain HTTP from another host although the node has a certificate. It is rejected, because it exposes the token.
    PlainRejected(TcpStream),
}

/// The first byte of a TLS connection: the record type `handshake` (RFC 8446 section 5.1).
const TLS_HANDSHAKE: u8 = 22;

/// Peeks at the first byte, and completes the TLS handshake if one starts.
pub(crate) async fn detect_protocol(
    stream: TcpStream,
    with: Option<&Certificate>,
) -> io::Result<DetectedStream> {
    let Some(config) = with.and_then(|certificate| certificate.load_full()) else {
        return Ok(DetectedStream::Plain(stream));
    };
    let mut first = [0];
    stream.peek(&mut first).await?;
    if first == [TLS_HANDSHAKE] {
        return Ok(DetectedStream::Secure(Box::new(TlsAcceptor::from(config).accept(stream).await?)));
    }
    match is_same_host(stream.peer_addr()?, stream.local_addr()?) {
        true => Ok(DetectedStream::Plain(stream)),
        false => Ok(DetectedStream::PlainRejected(stream)),
    }
}

fn is_same_host(remote: SocketAddr, local: SocketAddr) -> bool {
    let remote = remote.ip().to_canonical();
    remote.is_loopback() || remote == local.ip().to_canonical()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_local_host_may_use_plain_http() {
        let from = |remote: &str, local: &str| {
            is_same_host(
                SocketAddr::new(remote.parse().unwrap(), 40_000),
                SocketAddr::new(local.parse().unwrap(), 8080),
            )
        };
        assert!(from("127.0.0.1", "127.0.0.3") && from("::1", "::1"));
        assert!(from("::ffff:127.0.0.1", "::ffff:127.0.0.1") && from("192.0.2.1", "192.0.2.1"));
        assert!(!from("192.0.2.2", "192.0.2.1") && !from("::ffff:192.0.2.2", "::ffff:192.0.2.1"));
    }
}
