//! The node's access to other systems: HTTP requests, TCP connections, and the report of their results.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use reqwest::header::HeaderMap;
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use tandem_cluster::Cluster;
use tandem_state::integrations::{Counterpart, CounterpartError, IntegrationAction};
use tandem_state::{Principal, TenantId};
use tandem_transport::http::{self, HttpClientError, SafeHttpClient};
use tokio::net::TcpStream;

/// An error replaces a different one only after this time. The start and the end of a failure are committed at once.
const REPORT_INTERVAL_MS: u64 = 5_000;

/// Reaches other systems for tenants and for the provider. Clones share their connections.
#[derive(Clone)]
pub struct Egress(Arc<Clients>);

/// Each client is built on first use, because that loads the system's CA certificates.
struct Clients {
    cluster: Cluster,
    of_tenants: OnceLock<Result<SafeHttpClient, String>>,
    of_provider: OnceLock<Result<SafeHttpClient, String>>,
    of_strangers: OnceLock<Result<SafeHttpClient, String>>,
    crm_sessions: OnceLock<crate::crm::Sessions>,
}

impl Egress {
    pub fn new(cluster: Cluster) -> Egress {
        Egress(Arc::new(Clients {
            cluster,
            of_tenants: OnceLock::new(),
            of_provider: OnceLock::new(),
            of_strangers: OnceLock::new(),
            crm_sessions: OnceLock::new(),
        }))
    }

    pub(crate) fn crm_sessions(&self) -> &crate::crm::Sessions {
        self.0.crm_sessions.get_or_init(Default::default)
    }

    pub fn cluster(&self) -> &Cluster {
        &self.0.cluster
    }

    /// Starts a request to a URL that `owner` configured. A tenant's URL, and each of its redirects, must be public or
    /// within `inner_networks`. Only 307 and 308 within the origin are followed.
    pub fn request(&self, owner: TenantId, method: Method, url: &str) -> Result<RequestBuilder, String> {
        self.client(owner)?.request(method, url).map_err(|error| error.to_string())
    }

    /// Starts a GET of a URL that nobody here configured. It must be public or within `inner_networks`, and no redirect
    /// is followed.
    pub(crate) fn get_untrusted(&self, url: &str) -> Result<RequestBuilder, String> {
        let build = || {
            let cluster = self.0.cluster.clone();
            let allows = move |address| cluster.view().allows_inner_address(address);
            SafeHttpClient::without_redirects(Arc::new(allows)).map_err(|error| error.to_string())
        };
        let client = self.0.of_strangers.get_or_init(build).as_ref().map_err(Clone::clone)?;
        client.request(Method::GET, url).map_err(|error| error.to_string())
    }

    /// Connects to a host that `owner` configured, under the same rule. The caller bounds the time.
    pub async fn connect(&self, owner: TenantId, host: &str, port: u16) -> Result<TcpStream, String> {
        self.client(owner)?.connect(host, port).await.map_err(|error| error.to_string())
    }

    /// Builds the client now, so that a call need not wait for it. Blocks for a moment.
    pub fn prepare(&self, owner: TenantId) {
        let _ = self.client(owner);
    }

    fn client(&self, owner: TenantId) -> Result<&SafeHttpClient, String> {
        let is_provider = owner == TenantId::PROVIDER;
        let cell = if is_provider { &self.0.of_provider } else { &self.0.of_tenants };
        let build = || {
            let cluster = self.0.cluster.clone();
            let allows = move |address| is_provider || cluster.view().allows_inner_address(address);
            SafeHttpClient::new(Arc::new(allows)).map_err(|error| error.to_string())
        };
        cell.get_or_init(build).as_ref().map_err(Clone::clone)
    }

    /// Counts an exchange, and commits its error, or the end of an earlier one, in the background. The error must hold
    /// no URL or secret.
    pub fn report(&self, counterpart: Counterpart, error: Option<&str>) {
        let (kind, result) = (counterpart.kind.noun(), if error.is_some() { "error" } else { "ok" });
        metrics::counter!("tandem_integration_exchanges_total", "kind" => kind, "result" => result)
            .increment(1);
        let (cluster, text) = (self.0.cluster.clone(), CounterpartError::stored(error.unwrap_or_default()));
        let view = cluster.view();
        let is_news = match view.integrations.errors.get(&counterpart) {
            None => !text.is_empty(),
            Some(_) if text.is_empty() => true,
            Some(known) => known.text != text && view.time.since_ms(known.at) >= REPORT_INTERVAL_MS,
        };
        if !is_news {
            return;
        }
        if !text.is_empty() {
            let Counterpart { tenant, key, .. } = &counterpart;
            tracing::warn!(%tenant, kind, name = key, error = text, "an integration fails");
        }
        let command = IntegrationAction::NoteError(counterpart, text.to_owned()).into();
        tokio::spawn(async move {
            // After a failure, the next exchange reports again.
            let _ = cluster.propose(Principal::Node(cluster.node_id()), None, command).await;
        });
    }
}

/// A complete HTTP response of any status.
#[derive(Debug, Clone)]
pub struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: Vec<u8>,
}

impl Response {
    /// The response if its status is 2xx, and otherwise an error that names the status.
    pub fn success(self) -> Result<Response, String> {
        if self.status.is_success() {
            Ok(self)
        } else {
            Err(format!("the server responded with {}", self.status))
        }
    }

    pub fn json(&self) -> Result<Value, String> {
        serde_json::from_slice(&self.body).map_err(|_| "the response is not JSON".to_owned())
    }

    /// The `Retry-After` header, if it gives seconds.
    pub fn retry_after(&self) -> Option<Duration> {
        self.headers.get("retry-after")?.to_str().ok()?.trim().parse().ok().map(Duration::from_secs)
    }
}

/// Sends a request. `timeout` bounds the whole exchange, and `bytes_max` the response's body. An error holds no URL.
pub async fn send(request: RequestBuilder, timeout: Duration, bytes_max: usize) -> Result<Response, String> {
    let failed = |error: reqwest::Error| http::root_cause(&error).to_string();
    let mut response = request.timeout(timeout).send().await.map_err(failed)?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(failed)? {
        body.extend_from_slice(&chunk);
        if body.len() > bytes_max {
            return Err(HttpClientError::InvalidResponse.to_string());
        }
    }
    Ok(Response { status: response.status(), headers: std::mem::take(response.headers_mut()), body })
}
