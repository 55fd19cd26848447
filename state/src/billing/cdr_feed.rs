//! CDR feeds: delivery of every CDR to a provider's webhook or to files.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{CDR_FEEDS_MAX, URI_MAX};
use crate::config::{Resource, ResourceEnv, ValidationError, check_name};
use crate::tenants::device::Secret;

/// A destination for CDRs: a webhook, or files on each node. The feed delivers every CDR that is written after its
/// creation, in order and at least once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CdrFeed {
    /// Name. Identifies the feed: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"billing"`.
    #[n(1)]
    pub name: String,
    /// Webhook URL. The `http://` or `https://` URL that Tandem posts CDRs to. If empty, each node writes one file per
    /// UTC day in its data directory, such as `cdrs/NAME/2026-12-24.csv`. Example:
    /// `"https://billing.example.com/cdrs"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Format. The layout of the CDRs in a request body or file.
    #[n(3)]
    pub format: CdrFormat,
    /// Signing secret. The key, 16 to 128 bytes long, of the HMAC-SHA256 signature in the `x-tandem-signature` header.
    /// If omitted, a webhook feed keeps its secret, or gets a random one. Example: `"k3Jq8vXw2LpR7tYz"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
}

/// The layout of exported CDRs. `json` is `{"items": [...]}`, with each CDR as `/v1/cdrs` returns it. `csv` has a
/// header row and one row per CDR. `classic` is tab-separated, with times in the tenant's time zone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CdrFormat {
    /// `{"items": [...]}`, with each CDR as `/v1/cdrs` returns it.
    #[default]
    #[n(1)]
    Json,
    /// A header row, and one row per CDR.
    #[n(2)]
    Csv,
    /// Tab-separated, with times in the tenant's time zone.
    #[n(3)]
    Classic,
}

impl CdrFeed {
    /// Whether the feed writes files on each node instead of posting to a webhook.
    pub fn writes_files(&self) -> bool {
        self.url.is_empty()
    }
}

impl Resource for CdrFeed {
    const NOUN: &'static str = "CDR feed";
    const KEY: &'static str = "name";
    const SECRETS: &'static [&'static str] = &["secret"];
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = CDR_FEEDS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        let is_web = ["http://", "https://"].iter().any(|scheme| self.url.starts_with(scheme));
        let is_plain = self.url.bytes().all(|b| b.is_ascii_graphic());
        if self.writes_files() {
            // The name is used as a directory name.
            return match self.name.starts_with('.') {
                true => Err(ValidationError::new("name", "begins with a dot")),
                false => Ok(()),
            };
        }
        if !is_web || !is_plain || self.url.len() > URI_MAX {
            return Err(ValidationError::new("url", "is no http:// or https:// address"));
        }
        if !(16..=128).contains(&self.secret.0.len()) {
            return Err(ValidationError::new("secret", "has fewer than 16 or more than 128 bytes"));
        }
        Ok(())
    }

    fn complete(
        &mut self,
        former: Option<&CdrFeed>,
        _domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        if self.secret.is_none() && !self.writes_files() {
            self.secret =
                former.map_or_else(|| Secret(edge.generate_secret()), |former| former.secret.clone());
        }
        Ok(())
    }

    fn redact(&mut self) {
        self.secret = Secret::default();
    }
}
