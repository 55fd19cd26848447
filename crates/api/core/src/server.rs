//! The HTTP listener: connection limits, timeouts for slow clients, and graceful shutdown.

use std::io;
use std::time::Duration;

use axum::{Extension, Router};
use futures_util::future::BoxFuture;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tower::ServiceBuilder;

use crate::api::Api;
use crate::connections::{ConnectionPools, ConnectionSlot};
use crate::problem::Problem;
use crate::router::router;
use crate::tls::{Certificate, DetectedStream, detect_protocol};

/// How long open connections may take to finish at shutdown.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(3);
/// Delay after a failed accept, such as for lack of file descriptors, to avoid a busy loop.
pub(crate) const ACCEPT_RETRY: Duration = Duration::from_millis(50);

/// Serves the installed routes until [`Api::stop`].
pub fn serve(api: Api, listener: TcpListener, certificate: Option<Certificate>) -> BoxFuture<'static, ()> {
    Box::pin(accept(api, listener, certificate))
}

async fn accept(api: Api, listener: TcpListener, certificate: Option<Certificate>) {
    let pools = ConnectionPools::new(api.limits.connections_max);
    let service = router(api.clone());
    let mut open = JoinSet::new();
    loop {
        while open.try_join_next().is_some() {}
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = api.stopped() => break,
        };
        match accepted {
            Ok((stream, remote)) => {
                let (api, service, slot) = (api.clone(), service.clone(), pools.admit(remote.ip()));
                let certificate = certificate.clone();
                open.spawn(async move {
                    tokio::select! {
                        () = connection(&api, stream, certificate, service, slot.clone()) => {}
                        () = slot.evicted() => metrics::counter!("tandem_api_connections_cut_total").increment(1),
                    }
                });
            }
            Err(error) => {
                tracing::debug!(%error, "cannot accept an API connection");
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }
    drop(listener);
    let finish = async { while open.join_next().await.is_some() {} };
    let _ = tokio::time::timeout(SHUTDOWN_GRACE, finish).await;
}

async fn connection(
    api: &Api,
    stream: TcpStream,
    certificate: Option<Certificate>,
    router: Router,
    slot: ConnectionSlot,
) {
    if let Err(error) = set_keepalive(&stream, api.limits.stream_stall) {
        tracing::debug!(%error, "cannot set the socket options of an API connection");
    }
    // The operator has chosen how a trusted proxy reaches the nodes.
    let is_proxy = stream.peer_addr().is_ok_and(|peer| api.proxies.has(peer.ip().to_canonical()));
    let detected = detect_protocol(stream, certificate.as_ref());
    match tokio::time::timeout(api.limits.header_timeout, detected).await {
        Ok(Ok(DetectedStream::Secure(stream))) => {
            serve_http(api, stream, router.layer(Extension(OverTls)), slot).await
        }
        Ok(Ok(DetectedStream::Plain(stream))) => serve_http(api, stream, router, slot).await,
        Ok(Ok(DetectedStream::PlainRejected(stream))) if is_proxy => {
            serve_http(api, stream, router, slot).await
        }
        Ok(Ok(DetectedStream::PlainRejected(stream))) => {
            serve_http(api, stream, https_required(api), slot).await
        }
        Ok(Err(error)) => tracing::debug!(%error, "cannot establish an API connection"),
        Err(_) => {}
    }
}

/// A request extension that marks HTTPS requests, also those that a reverse proxy has decrypted.
#[derive(Debug, Clone, Copy)]
pub struct OverTls;

/// Rejects every plain HTTP request from another host, because its token would be exposed in transit. Only the
/// challenges of ACME pass.
fn https_required(api: &Api) -> Router {
    crate::challenges::routes::<()>(&api.cluster)
        .fallback(async || Problem::bad_request("this port requires HTTPS; use an https:// URL"))
}

async fn serve_http(
    api: &Api,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    router: Router,
    slot: ConnectionSlot,
) {
    let proxies = api.proxies.clone();
    let service = ServiceBuilder::new().map_request(move |mut request: Request<Incoming>| {
        let slot = slot.for_request(&proxies, request.headers());
        request.extensions_mut().insert(slot);
        if crate::proxies::says_https(request.headers()) {
            request.extensions_mut().insert(OverTls);
        }
        request
    });
    let service = TowerToHyperService::new(service.service(router));
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(api.limits.header_timeout).max_headers(64);
    let serving = server.serve_connection(TokioIo::new(stream), service).with_upgrades();
    tokio::pin!(serving);
    let ended = tokio::select! {
        ended = &mut serving => ended,
        () = api.stopped() => {
            serving.as_mut().graceful_shutdown();
            serving.await
        }
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "an API connection ended with an error");
    }
}

/// Sets TCP keep-alive and the user timeout, so that the kernel detects peers that are dead or have stopped reading.
fn set_keepalive(stream: &TcpStream, stall: Duration) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(stall))?;
    socket.set_tcp_user_timeout(Some(stall))
}
