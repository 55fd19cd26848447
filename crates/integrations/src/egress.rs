//! The node's access to other systems: HTTP requests, TCP connections, and the report of their results.

use std::sync::Arc;

use reqwest::{Method, RequestBuilder};
use tandem_cluster::Cluster;
use tandem_state::config::Network;
use tandem_state::{Counterpart, CounterpartError, IntegrationAction};
use tandem_state::{Principal, TenantId};
use tandem_transport::http::{HttpClient, Policy};
use tokio::net::TcpStream;

use crate::RemoteError;
use crate::clients::Clients;
use crate::crm::Sessions;
use crate::mail_token::MailTokens;

/// An error replaces a different one only after this time. The start and the end of a failure are committed at once.
const REPORT_INTERVAL_MS: u64 = 5_000;

/// Reaches other systems for tenants and for the provider. A node makes one, and its clones share their connections
/// and access tokens.
#[derive(Clone)]
pub struct Egress(Arc<Shared>);

struct Shared {
    cluster: Cluster,
    http: HttpClient,
    /// The clients that may reach private addresses, by their inner networks.
    inner: Clients<Vec<Network>>,
    crm_sessions: Sessions,
    mail_tokens: MailTokens,
}

fn policy_of(owner: TenantId) -> Policy {
    if owner == TenantId::PROVIDER { Policy::Provider } else { Policy::Tenant }
}

impl Egress {
    pub fn new(cluster: Cluster) -> Egress {
        let (http, inner, crm_sessions, mail_tokens) = Default::default();
        Egress(Arc::new(Shared { cluster, http, inner, crm_sessions, mail_tokens }))
    }

    pub fn cluster(&self) -> &Cluster {
        &self.0.cluster
    }

    /// The client for the provider's URLs. It lets no other URL reach a private address.
    pub fn http(&self) -> &HttpClient {
        &self.0.http
    }

    /// The client for the URLs that `owner` configured, which may reach the inner networks that are open to it.
    pub fn http_of(&self, owner: TenantId) -> HttpClient {
        if owner == TenantId::PROVIDER {
            return self.http().clone();
        }
        self.http_within(self.cluster().view().inner_networks_of(owner))
    }

    /// Each set of networks has its own connections, so that no request uses one that it could not have opened.
    pub(crate) fn http_within(&self, networks: Vec<Network>) -> HttpClient {
        self.0.inner.get(networks, |networks| {
            let networks = networks.clone();
            HttpClient::new(move |address| networks.iter().any(|network| network.contains(address)))
        })
    }

    pub(crate) fn crm_sessions(&self) -> &Sessions {
        &self.0.crm_sessions
    }

    pub fn mail_tokens(&self) -> &MailTokens {
        &self.0.mail_tokens
    }

    /// Starts a request to a URL that `owner` configured. A tenant's URL, and each of its redirects, must be public or
    /// in its `inner_networks`. Only 307 and 308 within the origin are followed.
    pub fn request(&self, owner: TenantId, method: Method, url: &str) -> Result<RequestBuilder, RemoteError> {
        Ok(self.http_of(owner).request(policy_of(owner), method, url)?)
    }

    /// Connects to a host that `owner` configured, under the same rule. The caller bounds the time.
    pub async fn connect(&self, owner: TenantId, host: &str, port: u16) -> Result<TcpStream, RemoteError> {
        let http = self.http_of(owner);
        Ok(http.connect(policy_of(owner), host, port).await?)
    }

    /// Loads the CA certificates now, so that a call need not wait for that. Blocks for a moment.
    pub fn prepare(&self, owner: TenantId) {
        let _ = self.http_of(owner).pool(policy_of(owner));
    }

    /// Counts an exchange, and commits its error, or the end of an earlier one, in the background. The error must hold
    /// no URL or secret.
    pub fn report(&self, counterpart: Counterpart, error: Option<&str>) {
        let (kind, result) = (counterpart.kind.noun(), if error.is_some() { "error" } else { "ok" });
        metrics::counter!("tandem_integration_exchanges_total", "kind" => kind, "result" => result)
            .increment(1);
        let (cluster, text) = (self.0.cluster.clone(), CounterpartError::stored(error.unwrap_or_default()));
        let view = cluster.view();
        let is_news = match view.counterparts.errors().get(&counterpart) {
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
