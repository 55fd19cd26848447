//! Downloads certificates and revocation lists. Any caller on the PSTN chooses a certificate's URL.

use std::net::IpAddr;
use std::time::Duration;

use reqwest::{Method, Url};
use tandem_state::Counterpart;
use tandem_state::TenantId;
use tandem_state::config::StirShaken;
use tandem_transport::http::Policy;

use super::cache::Fetch;
use crate::{Egress, ErrorKind, RemoteError, send};

/// Longer than a call waits, so that a slow repository serves the next call.
const TIMEOUT: Duration = Duration::from_secs(5);
const URL_MAX: usize = 512;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Document {
    Certificate,
    Crl,
}

impl Document {
    /// Its name in errors, its label in metrics, and its size limit.
    fn facts(self) -> (&'static str, &'static str, usize) {
        match self {
            Document::Certificate => ("certificate", "certificate", 16 * 1_024),
            Document::Crl => ("revocation list", "crl", 1_024 * 1_024),
        }
    }
}

/// The source of documents, which tests replace.
pub(super) trait Source: Send + Sync {
    fn download(&self, document: Document, url: String) -> Fetch<Result<Vec<u8>, RemoteError>>;

    /// Sets or clears the profile's last error.
    fn report(&self, profile: &str, error: Option<&str>);

    fn has_error(&self, profile: &str) -> bool;
}

impl Source for Egress {
    fn download(&self, document: Document, url: String) -> Fetch<Result<Vec<u8>, RemoteError>> {
        let egress = self.clone();
        Box::pin(async move { Some(download(egress, document, url).await) })
    }

    fn report(&self, profile: &str, error: Option<&str>) {
        Egress::report(self, Counterpart::of::<StirShaken>(TenantId::PROVIDER, profile), error);
    }

    fn has_error(&self, profile: &str) -> bool {
        let counterpart = Counterpart::of::<StirShaken>(TenantId::PROVIDER, profile);
        self.cluster().view().counterparts.errors().contains_key(&counterpart)
    }
}

async fn download(egress: Egress, document: Document, url: String) -> Result<Vec<u8>, RemoteError> {
    let networks = egress.cluster().view().inner_networks_of_stir();
    if document == Document::Certificate {
        check_x5u(&url, |address| networks.iter().any(|network| network.contains(address)))
            .map_err(|why| RemoteError::new(ErrorKind::Rejected, why))?;
    }
    let http = egress.http_within(networks);
    // The first request builds the client, which reads the system's CA certificates.
    let request =
        tokio::task::spawn_blocking(move || http.request(Policy::Untrusted, Method::GET, &url)).await;
    let request = request??;
    Ok(send(request, TIMEOUT, document.facts().2).await?.success()?.body)
}

/// The rules of ATIS-1000074 section 5.3.1. A server with an address in `inner_networks` may use HTTP and any port.
pub(super) fn check_x5u(url: &str, is_inner: impl Fn(IpAddr) -> bool) -> Result<(), &'static str> {
    let url = Url::parse(url).map_err(|_| "the URL is invalid")?;
    if !url.username().is_empty() || url.password().or(url.query()).or(url.fragment()).is_some() {
        return Err("the URL has a user, a query or a fragment");
    }
    let address = url.host_str().and_then(|host| host.trim_matches(['[', ']']).parse::<IpAddr>().ok());
    match (url.scheme(), url.port_or_known_default()) {
        ("https", Some(443 | 8443)) => Ok(()),
        ("http" | "https", _) if address.is_some_and(&is_inner) => Ok(()),
        _ => {
            Err("the URL is not HTTPS on port 443 or 8443, and its host is no IP address in `inner_networks`")
        }
    }
}

/// Longer URLs are neither fetched nor cached.
pub(super) fn is_short(url: &str) -> bool {
    url.len() <= URL_MAX
}

/// Downloads and reads a document, and reports the outcome under the profile.
pub(super) fn fetch<T: Send + 'static>(
    source: std::sync::Arc<dyn Source>,
    profile: &str,
    (document, url): (Document, &str),
    read: fn(&[u8]) -> Result<T, RemoteError>,
) -> Fetch<T> {
    let (profile, url) = (profile.to_owned(), url.to_owned());
    Box::pin(async move {
        let body = source.download(document, url.clone()).await?;
        let value = body.and_then(|body| read(&body));
        let ((name, kind, _), result) = (document.facts(), if value.is_ok() { "ok" } else { "error" });
        metrics::counter!("tandem_stir_fetches_total", "kind" => kind, "result" => result).increment(1);
        let error =
            value.as_ref().err().map(|why| format!("cannot fetch the {name} from {}: {why}", host(&url)));
        source.report(&profile, error.as_deref());
        value.ok()
    })
}

pub(super) fn host(url: &str) -> String {
    let host = Url::parse(url).ok().and_then(|url| url.host_str().map(str::to_owned));
    host.unwrap_or_else(|| "an unknown host".to_owned())
}
