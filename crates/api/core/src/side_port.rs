//! Serves another router with the API's protection against slow clients. The demo's control port and the
//! port for the challenges of ACME use it.

use std::time::Duration;

use axum::Router;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

use crate::connections::ConnectionPools;
use crate::server::ACCEPT_RETRY;
use crate::tls::{Certificate, DetectedStream, detect_protocol};

/// When this many are open, the client that has the most loses one.
const CONNECTIONS_MAX: usize = 256;

/// Serves one request on each connection. The TLS handshake and the headers may each take `patience`. The handlers must
/// read no body.
pub async fn serve_side_port(
    router: Router,
    listener: TcpListener,
    certificate: Certificate,
    patience: Duration,
) {
    let pools = ConnectionPools::new(CONNECTIONS_MAX);
    loop {
        let Ok((stream, remote)) = listener.accept().await else {
            sleep(ACCEPT_RETRY).await;
            continue;
        };
        let (router, certificate, slot) = (router.clone(), certificate.clone(), pools.admit(remote.ip()));
        let connection = async move {
            match timeout(patience, detect_protocol(stream, Some(&certificate))).await {
                Ok(Ok(DetectedStream::Secure(stream))) => serve_one(stream, router, patience).await,
                Ok(Ok(DetectedStream::Plain(stream))) => serve_one(stream, router, patience).await,
                Ok(Ok(DetectedStream::PlainRejected(_)) | Err(_)) | Err(_) => {}
            }
        };
        tokio::spawn(async move {
            tokio::select! {
                () = connection => {}
                () = slot.evicted() => {}
            }
        });
    }
}

async fn serve_one(stream: impl AsyncRead + AsyncWrite + Unpin, router: Router, patience: Duration) {
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(patience).keep_alive(false);
    let _ = server.serve_connection(TokioIo::new(stream), TowerToHyperService::new(router)).await;
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    use super::*;

    #[tokio::test]
    async fn a_request_that_stalls_is_closed_and_a_whole_one_is_served() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().fallback(async || "served");
        tokio::spawn(serve_side_port(router, listener, Certificate::default(), Duration::from_millis(500)));
        for (request, is_served) in
            [("POST / HTTP/1.1\r\nhost:", false), ("POST / HTTP/1.1\r\nhost: x\r\n\r\n", true)]
        {
            let (mut stream, mut response) = (TcpStream::connect(address).await.unwrap(), String::new());
            stream.write_all(request.as_bytes()).await.unwrap();
            timeout(Duration::from_secs(20), stream.read_to_string(&mut response)).await.unwrap().unwrap();
            assert_eq!(response.ends_with("served"), is_served, "{response}");
        }
    }
}
