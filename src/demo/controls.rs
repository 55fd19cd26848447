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
use axum::{Json, Router, serve};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde::Deserialize;
use serde_json::Value;
use tandem_api::{Certificate, serve_side_port};
use tokio::net::TcpListener;
use tokio::sync::Mutex;
use tokio::sync::mpsc::{Receiver, Sender, channel};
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

/// The time that a client of the public port has for the TLS handshake, and again for its request.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(5);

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
    let public = match public {
        Some(address) => Some(bind_public(address, layout).await.with_context(|| address.to_string())?),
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
        .layer(cors)
        .with_state(ControlState { commands, apis: urls.join(","), runner: Arc::new(Mutex::new(runner)) });
    if let Some((listener, certificate)) = public {
        tokio::spawn(serve_side_port(router.clone(), listener, certificate, CLIENT_TIMEOUT));
    }
    // Only the nodes call this one.
    let router =
        router.route("/school", post(async |Json(request): Json<Value>| Json(scenarios::mark(&request))));
    tokio::spawn(serve(listener, router).into_future());
    Ok(receiver)
}

/// Opens the public port, with the nodes' certificate.
async fn bind_public(address: SocketAddr, layout: &Layout) -> anyhow::Result<(TcpListener, Certificate)> {
    let (certificate, key) = layout.certificate();
    let chain = CertificateDer::pem_file_iter(certificate)?.collect::<Result<Vec<_>, _>>()?;
    let config = ServerConfig::builder().with_no_client_auth();
    let config = config.with_single_cert(chain, PrivateKeyDer::from_pem_file(key)?)?;
    let certificate = Certificate::default();
    certificate.store(Some(Arc::new(config)));
    Ok((TcpListener::bind(address).await?, certificate))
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
