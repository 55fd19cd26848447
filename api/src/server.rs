//! The HTTP listener: connection limits, timeouts for slow clients, and graceful shutdown.

use std::io;
use std::time::Duration;

use axum::{Extension, Router};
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
use crate::connections::{Doors, Guest};
use crate::problem::Problem;
use crate::router::router;
use crate::tls::{Certificate, Spoken, spoken};

/// How long open connections may take to finish at shutdown.
const GRACE: Duration = Duration::from_secs(3);
/// Delay after a failed accept, such as for lack of file descriptors, to avoid a busy loop.
const PAUSE: Duration = Duration::from_millis(50);

/// Serves the API until [`Api::stop`]. With a certificate it requires HTTPS, except from this host.
pub async fn serve(api: Api, listener: TcpListener, certificate: Option<Certificate>) {
    let doors = Doors::of(api.limits.connections_max);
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
                let (api, service, guest) = (api.clone(), service.clone(), doors.enter(remote.ip()));
                let certificate = certificate.clone();
                open.spawn(async move {
                    tokio::select! {
                        () = connection(&api, stream, certificate, service, guest.clone()) => {}
                        () = guest.given_up() => metrics::counter!("tandem_api_connections_cut_total").increment(1),
                    }
                });
            }
            Err(error) => {
                tracing::debug!(%error, "cannot accept an API connection");
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
    drop(listener);
    let finish = async { while open.join_next().await.is_some() {} };
    let _ = tokio::time::timeout(GRACE, finish).await;
}

async fn connection(
    api: &Api,
    stream: TcpStream,
    certificate: Option<Certificate>,
    router: Router,
    guest: Guest,
) {
    if let Err(error) = guard(&stream, api.limits.stream_stall) {
        tracing::debug!(%error, "cannot set the socket options of an API connection");
    }
    let spoken = spoken(stream, certificate.as_ref());
    match tokio::time::timeout(api.limits.head_timeout, spoken).await {
        Ok(Ok(Spoken::Secure(stream))) => answer(api, stream, router.layer(Extension(OverTls)), guest).await,
        Ok(Ok(Spoken::Plain(stream))) => answer(api, stream, router, guest).await,
        Ok(Ok(Spoken::InClear(stream))) => answer(api, stream, in_clear(), guest).await,
        Ok(Err(error)) => tracing::debug!(%error, "cannot establish an API connection"),
        Err(_) => {}
    }
}

/// A request extension that marks HTTPS requests.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OverTls;

/// Rejects every plain HTTP request from another host, because its token would be exposed in transit.
fn in_clear() -> Router {
    Router::new().fallback(async || Problem::bad_request("this port requires HTTPS; use an https:// URL"))
}

async fn answer(
    api: &Api,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    router: Router,
    guest: Guest,
) {
    let service = ServiceBuilder::new().map_request(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(guest.clone());
        request
    });
    let service = TowerToHyperService::new(service.service(router));
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(api.limits.head_timeout).max_headers(64);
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
fn guard(stream: &TcpStream, stall: Duration) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(stall))?;
    socket.set_tcp_user_timeout(Some(stall))
}
