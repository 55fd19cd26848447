//! What is spoken on a connection: HTTPS where the node has a certificate of its own, plain HTTP where it has none, and for who asks on
//! the machine itself.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rustls::ServerConfig;
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// How the node answers who wants TLS: each new connection takes what is there then.
pub type Certificate = Arc<ArcSwapOption<ServerConfig>>;

/// A connection whose language is known.
pub(crate) enum Spoken {
    /// HTTPS.
    Secure(Box<TlsStream<TcpStream>>),
    /// HTTP.
    Plain(TcpStream),
    /// HTTP, from another machine, where everybody on the way would read the token.
    InClear(TcpStream),
}

/// The first octet of who wants TLS (RFC 8446 section 5.1: a record of a handshake).
const HANDSHAKE: u8 = 22;

/// Waits for the first octet, and for the handshake if it begins one.
pub(crate) async fn spoken(stream: TcpStream, with: Option<&Certificate>) -> io::Result<Spoken> {
    let Some(config) = with.and_then(|certificate| certificate.load_full()) else {
        return Ok(Spoken::Plain(stream));
    };
    let mut first = [0];
    stream.peek(&mut first).await?;
    if first == [HANDSHAKE] {
        return Ok(Spoken::Secure(Box::new(TlsAcceptor::from(config).accept(stream).await?)));
    }
    match is_from_here(stream.peer_addr()?, stream.local_addr()?) {
        true => Ok(Spoken::Plain(stream)),
        false => Ok(Spoken::InClear(stream)),
    }
}

fn is_from_here(remote: SocketAddr, local: SocketAddr) -> bool {
    let remote = remote.ip().to_canonical();
    remote.is_loopback() || remote == local.ip().to_canonical()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_this_machine_may_ask_in_clear() {
        let from = |remote: &str, local: &str| {
            is_from_here(
                SocketAddr::new(remote.parse().unwrap(), 40_000),
                SocketAddr::new(local.parse().unwrap(), 8080),
            )
        };
        assert!(from("127.0.0.1", "127.0.0.3") && from("::1", "::1"));
        assert!(from("::ffff:127.0.0.1", "::ffff:127.0.0.1") && from("192.0.2.1", "192.0.2.1"));
        assert!(!from("192.0.2.2", "192.0.2.1") && !from("::ffff:192.0.2.2", "::ffff:192.0.2.1"));
    }
}
