//! Clients of the vendors' redirect services, which send a new phone to its provisioning URL.

mod grandstream;
mod yealink;

use tandem_state::config::{RedirectKind, RedirectService};

use crate::http::TaskError;

/// The entry that a redirect service should have for a handset.
pub struct Entry {
    pub mac: String,
    pub serial: String,
    /// The provisioning URL, or `None` if the handset is no longer a device.
    pub url: Option<String>,
}

/// Gives the service this entry, in place of any that it has for the handset.
pub async fn update(service: &RedirectService, entry: &Entry) -> Result<(), TaskError> {
    match service.kind {
        RedirectKind::Yealink => yealink::update(service, entry).await,
        RedirectKind::Grandstream => grandstream::update(service, entry).await,
    }
}

/// The URL of a path at the service, which is at `public` unless it has its own URL.
fn url_of(service: &RedirectService, public: &str, path: &str) -> String {
    format!("{}{path}", if service.url.is_empty() { public } else { service.url.trim_end_matches('/') })
}
