//! The HTTP server behind the buttons of the console's demo page. It kills, freezes or restarts a node, and runs
//! scenarios.

use std::net::{SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use axum::serve::Listener;
use axum::{Json, Router, serve};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde::Deserialize;
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::sync::{Mutex, Semaphore};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tower_http::cors::{AllowOrigin, CorsLayer};

use super::content;
use super::layout::Layout;
use super::scenarios::{self, Scenario, ScenarioRunner};
use crate::client::Client;

/// The capacity of the queue of node commands.
const COMMANDS_MAX: usize = 16;
/// The last octet of the address of the scenarios' phones.
const HOST: u8 = 105;
const SIP: u16 = 5060;

/// The timeout of a TLS handshake, and the limit on concurrent handshakes.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);
const HANDSHAKES_MAX: usize = 256;

/// An operation on a node's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum NodeOperation {
    /// Sends SIGKILL.
    Kill,
    /// Stops the process with SIGSTOP for 30 s.
    Freeze,
    /// Starts the node again.
    Start,
}

/// A node's name and the operation to perform on it.
pub(super) type NodeControl = (String, NodeOperation);

#[derive(Clone)]
struct ControlState {
    commands: Sender<NodeControl>,
    apis: String,
    /// Only one scenario runs at a time.
    runner: Arc<Mutex<ScenarioRunner>>,
}

/// Starts the server. Returns the receiver of the node commands that operators send.
pub(super) async fn open(layout: &Layout) -> anyhow::Result<Receiver<NodeControl>> {
    let (commands, receiver) = channel(COMMANDS_MAX);
    let urls: Vec<String> = layout.nodes.iter().map(|node| node.api_url()).collect();
    let (own, public) = layout.control_addresses()?;
    let listener = TcpListener::bind(own).await.with_context(|| own.to_string())?;
    let tls_listener = match public {
        Some(address) => Some(TlsListener::bind(address, layout).await.with_context(|| address.to_string())?),
        None => None,
    };
    // With a public address, the console is served over HTTPS.
    let origins = urls.iter().flat_map(|url| [url.clone(), url.replacen("http:", "https:", 1)]);
    let origins = origins.filter_map(|url| HeaderValue::from_str(&url).ok()).collect::<Vec<HeaderValue>>();
    let cors = CorsLayer::new()
        .allow_origin(AllowOrigin::list(origins))
        .allow_methods([Method::POST])
        .allow_headers([header::AUTHORIZATION]);
    let runner = ScenarioRunner {
        local: SocketAddrV4::new(layout.host(HOST)?, SIP),
        servers: layout.full_nodes().filter_map(|node| node.sip().parse().ok()).collect(),
        school: own,
        password: content::password()?,
    };
    let router = Router::new()
        .route("/{node}/{act}", post(order))
        .route("/show/{show}", post(show))
        .route("/school", post(async |Json(request): Json<Value>| Json(scenarios::mark(&request))))
        .layer(cors)
        .with_state(ControlState { commands, apis: urls.join(","), runner: Arc::new(Mutex::new(runner)) });
    if let Some(tls_listener) = tls_listener {
        tokio::spawn(serve(tls_listener, router.clone()).into_future());
    }
    tokio::spawn(serve(listener, router).into_future());
    Ok(receiver)
}

/// A TLS listener with the nodes' certificate. Handshakes run concurrently, so an idle client does not block others.
struct TlsListener {
    address: SocketAddr,
    open: Receiver<(TlsStream<TcpStream>, SocketAddr)>,
}

impl TlsListener {
    async fn bind(address: SocketAddr, layout: &Layout) -> anyhow::Result<TlsListener> {
        let (certificate, key) = layout.certificate();
        let chain = CertificateDer::pem_file_iter(certificate)?.collect::<Result<Vec<_>, _>>()?;
        let config = ServerConfig::builder().with_no_client_auth();
        let config = config.with_single_cert(chain, PrivateKeyDer::from_pem_file(key)?)?;
        let (listener, acceptor) = (TcpListener::bind(address).await?, TlsAcceptor::from(Arc::new(config)));
        let (ready, open) = channel(COMMANDS_MAX);
        tokio::spawn(async move {
            let permits = Arc::new(Semaphore::new(HANDSHAKES_MAX));
            while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
                let Ok((stream, from)) = listener.accept().await else { continue };
                let (acceptor, ready) = (acceptor.clone(), ready.clone());
                tokio::spawn(async move {
                    if let Ok(Ok(stream)) = timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
                        let _ = ready.send((stream, from)).await;
                    }
                    drop(permit);
                });
            }
        });
        Ok(TlsListener { address, open })
    }
}

impl Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        match self.open.recv().await {
            Some(open) => open,
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> std::io::Result<SocketAddr> {
        Ok(self.address)
    }
}

async fn order(
    State(state): State<ControlState>,
    Path(order): Path<NodeControl>,
    headers: HeaderMap,
) -> StatusCode {
    if let Err(refused) = state.authorize_operator(&headers).await {
        return refused;
    }
    match state.commands.try_send(order) {
        Ok(()) => StatusCode::ACCEPTED,
        Err(_) => StatusCode::SERVICE_UNAVAILABLE,
    }
}

async fn show(State(state): State<ControlState>, Path(show): Path<Scenario>, headers: HeaderMap) -> Response {
    let client = match state.authorize_operator(&headers).await {
        Ok(client) => client,
        Err(refused) => return refused.into_response(),
    };
    let Ok(runner) = state.runner.try_lock() else { return StatusCode::CONFLICT.into_response() };
    match runner.run(show, &client).await {
        Ok(result) => Json(result).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, format!("{error:#}")).into_response(),
    }
}

impl ControlState {
    /// Returns an API client with the request's token, if that is an operator token.
    async fn authorize_operator(&self, headers: &HeaderMap) -> Result<Client, StatusCode> {
        let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
        let token =
            authorization.and_then(|value| value.strip_prefix("Bearer ")).ok_or(StatusCode::UNAUTHORIZED)?;
        let client = Client::new(&self.apis, token.to_owned()).map_err(|_| StatusCode::FORBIDDEN)?;
        // Only an operator can read this path.
        if client.is_ok("/v1/cluster").await { Ok(client) } else { Err(StatusCode::FORBIDDEN) }
    }
}
