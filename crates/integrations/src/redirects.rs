//! Clients of the vendors' redirect services, which send a new phone to its provisioning URL.

mod grandstream;
mod yealink;

use reqwest::{Method, RequestBuilder};
use tandem_state::config::{RedirectKind, RedirectService};
use tandem_transport::http::{HttpClient, Policy};

use crate::RemoteError;

/// The entry that a redirect service should have for a handset.
pub struct Entry {
    pub mac: String,
    pub serial: String,
    /// The provisioning URL, or `None` if the handset is no longer a device.
    pub url: Option<String>,
}

/// Gives the service this entry, in place of any that it has for the handset.
pub async fn update(http: &HttpClient, service: &RedirectService, entry: &Entry) -> Result<(), RemoteError> {
    match service.kind {
        RedirectKind::Yealink => yealink::update(http, service, entry).await,
        RedirectKind::Grandstream => grandstream::update(http, service, entry).await,
    }
}

/// Starts a POST to a path at the service, which is at `public` unless it has its own URL.
fn post(
    http: &HttpClient,
    service: &RedirectService,
    public: &str,
    path: &str,
) -> Result<RequestBuilder, RemoteError> {
    let base = if service.url.is_empty() { public } else { service.url.trim_end_matches('/') };
    Ok(http.request(Policy::Provider, Method::POST, &format!("{base}{path}"))?)
}
