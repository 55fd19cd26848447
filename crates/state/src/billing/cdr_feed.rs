//! CDR feeds: delivery of every CDR to a provider's webhook, to PostgreSQL or to files.

mod database;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::CounterpartError;
use crate::bounds::{CDR_FEEDS_MAX, URI_MAX};
use crate::config::credentials::keep_secret;
use crate::config::{LiveField, Resource, ResourceEnv, ValidationError, check_name};
use crate::tenants::device::Secret;
pub use database::{DatabaseUrl, SslMode};

const DEFAULT_TABLE: &str = "cdrs";
const PASSWORD_BYTES_MAX: usize = 512;
const CA_BYTES_MAX: usize = 16_384;

/// A destination for CDRs: a webhook, a PostgreSQL table, or files on each node. The feed delivers every CDR that is
/// written after its creation, in order. A webhook gets it at least once, and a table exactly once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CdrFeed {
    /// Name. Identifies the feed: 1 to 63 letters, digits, `.`, `_` or `-`. Example: `"billing"`.
    #[n(1)]
    pub name: String,
    /// URL. The `http://` or `https://` URL that Tandem posts CDRs to, or a database as
    /// `postgres://USER@HOST:PORT/DATABASE?sslmode=MODE`. If empty, each node writes one file per UTC day in its data
    /// directory, such as `cdrs/NAME/2026-12-24.csv`. Example: `"https://billing.example.com/cdrs"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Format. The layout of the CDRs in a request body or file.
    #[n(3)]
    pub format: CdrFormat,
    /// Secret. For a webhook, the key of the HMAC-SHA256 signature in the `x-tandem-signature` header, 16 to 128 bytes
    /// long; if omitted, the feed keeps its secret, or gets a random one. For PostgreSQL, the user's password, which
    /// must be given again when `url` changes. Example: `"k3Jq8vXw2LpR7tYz"`.
    #[n(4)]
    #[field(secret)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
    /// Table. For PostgreSQL: the table that receives the CDRs, optionally with its schema. Tandem creates the table if
    /// it does not exist. The default is `cdrs`. Example: `"billing.cdrs"`.
    #[n(5, since = 4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// CA certificate. For PostgreSQL with `sslmode=verify-full`: the PEM certificate that signs the server's. If
    /// omitted, the system's CA certificates apply. Example: `"-----BEGIN CERTIFICATE-----…"`.
    #[n(6, since = 4)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub ca: String,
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

    /// Whether the feed inserts into a PostgreSQL table.
    pub fn writes_database(&self) -> bool {
        database::without_scheme(&self.url).is_some()
    }

    fn is_webhook(&self) -> bool {
        ["http://", "https://"].iter().any(|scheme| self.url.starts_with(scheme))
    }

    fn check_database(&self) -> Result<(), ValidationError> {
        let url = DatabaseUrl::parse(&self.url)?;
        database::check_table(&self.table)?;
        let is_pem = self.ca.len() <= CA_BYTES_MAX && self.ca.contains("-----BEGIN CERTIFICATE-----");
        let (field, why) = if self.format != CdrFormat::Json {
            ("format", reason!(NotApplicable, "must be json for PostgreSQL"))
        } else if self.secret.0.len() > PASSWORD_BYTES_MAX || self.secret.0.contains(char::is_control) {
            ("secret", reason!(BadFormat as too_long(most = 512), "must be one line of at most {most} bytes"))
        } else if !self.ca.is_empty() && !is_pem {
            (
                "ca",
                reason!(
                    BadCertificate as too_large(most = 16, unit = "KB"),
                    "must be a PEM certificate of at most {most} {unit}"
                ),
            )
        } else if !self.ca.is_empty() && url.ssl_mode != SslMode::VerifyFull {
            ("ca", reason!(NotApplicable, "is used only with `?sslmode=verify-full` in `url`"))
        } else {
            return Ok(());
        };
        Err(ValidationError::new(field, why))
    }

    /// A stored password goes only to the server that it was given for, and a signing secret to no database.
    fn complete_database(&mut self, former: Option<&CdrFeed>) -> Result<(), ValidationError> {
        if self.table.is_empty() {
            self.table = DEFAULT_TABLE.to_owned();
        }
        self.check_database()?;
        let stored = former.filter(|former| former.writes_database() && !former.secret.is_none());
        match stored.filter(|_| self.secret.is_none()) {
            Some(former) if former.url == self.url => self.secret = former.secret.clone(),
            Some(_) => {
                return Err(ValidationError::new(
                    "secret",
                    reason!(Required, "must be given again when `url` changes"),
                ));
            }
            None => {}
        }
        Ok(())
    }

    /// An apply file that turns a database feed into another kind inherits its table and CA certificate.
    fn drop_inherited_fields(&mut self, former: &CdrFeed) {
        for (field, inherited) in [(&mut self.table, &former.table), (&mut self.ca, &former.ca)] {
            if field == inherited {
                field.clear();
            }
        }
    }
}

impl Resource for CdrFeed {
    const NOUN: &'static str = "CDR feed";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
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
        // A database feed always has a table, so it is refused until state machine version 4 is active.
        if self.writes_database() && !self.table.is_empty() {
            return self.check_database();
        }
        if let Some(field) =
            [("table", &self.table), ("ca", &self.ca)].iter().find(|field| !field.1.is_empty())
        {
            return Err(ValidationError::new(
                field.0,
                reason!(NotApplicable, "is used only with a postgres:// URL"),
            ));
        }
        let is_plain = self.url.bytes().all(|b| b.is_ascii_graphic());
        if self.writes_files() {
            // The name is used as a directory name.
            return match self.name.starts_with('.') {
                true => Err(ValidationError::new("name", reason!(BadName, "begins with a dot"))),
                false => Ok(()),
            };
        }
        if !self.is_webhook() || !is_plain || self.url.len() > URI_MAX {
            return Err(ValidationError::new(
                "url",
                reason!(
                    BadUrl as needs_url,
                    "is not an http:// or https:// URL",
                    was = "is no http:// or https:// address"
                ),
            ));
        }
        if !(16..=128).contains(&self.secret.0.len()) {
            return Err(ValidationError::new(
                "secret",
                reason!(
                    BadFormat as bad_line(least = 16, most = 128),
                    "has fewer than {least} or more than {most} bytes"
                ),
            ));
        }
        Ok(())
    }

    fn prepare(
        &mut self,
        former: Option<&CdrFeed>,
        _domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        if self.writes_database() {
            return self.complete_database(former);
        }
        if !self.writes_files() && !self.is_webhook() {
            return Err(ValidationError::new(
                "url",
                reason!(BadUrl as needs_url, "is no http://, https:// or postgres:// address"),
            ));
        }
        former.into_iter().for_each(|former| self.drop_inherited_fields(former));
        let signing = former.filter(|former| !former.writes_database());
        keep_secret(&mut self.secret, signing.map(|former| &former.secret));
        if self.secret.is_none() && self.is_webhook() {
            self.secret = Secret(edge.generate_secret());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::ApplyVersion;

    use super::*;
    use crate::fixture::FakeEnv;

    const DATABASE: &str = "postgres://tandem@db.example/billing";
    const WEBHOOK: &str = "https://billing.example/cdrs";

    fn completed(url: &str, secret: &str, former: Option<&CdrFeed>) -> Result<CdrFeed, ValidationError> {
        let table = former.map(|former| former.table.clone()).unwrap_or_default();
        let (url, secret) = (url.to_owned(), Secret(secret.to_owned()));
        let mut feed = CdrFeed { name: "billing".into(), url, secret, table, ..CdrFeed::default() };
        feed.complete(former, "", &FakeEnv).and_then(|()| feed.check()).map(|()| feed)
    }

    #[test]
    fn a_password_stays_only_with_its_url() {
        let stored = completed(DATABASE, "short", None).unwrap();
        assert_eq!(stored.table, "cdrs");
        assert_eq!(completed(DATABASE, "", Some(&stored)), Ok(stored.clone()));
        assert_eq!(
            completed("postgres://tandem@other.example", "", Some(&stored)).unwrap_err().field,
            "secret"
        );
        let webhook = completed(WEBHOOK, "", Some(&stored)).unwrap();
        assert!(webhook.table.is_empty() && !webhook.secret.is_none() && webhook.secret != stored.secret);
        assert!(completed(DATABASE, "", Some(&webhook)).unwrap().secret.is_none());
    }

    #[test]
    fn a_webhook_keeps_its_secret_when_its_url_changes() {
        let stored = completed(WEBHOOK, "a-secret-of-the-provider", None).unwrap();
        assert_eq!(completed("https://other.example", "", Some(&stored)).unwrap().secret, stored.secret);
    }

    #[test]
    fn fields_that_do_not_fit_the_destination_are_refused() {
        let [database, webhook] = [DATABASE, WEBHOOK].map(|url| completed(url, "", None).unwrap());
        let ca = "-----BEGIN CERTIFICATE-----".to_owned();
        for (feed, field) in [
            (CdrFeed { format: CdrFormat::Csv, ..database.clone() }, "format"),
            (CdrFeed { ca, ..database }, "ca"),
            (CdrFeed { table: "cdrs".into(), ..webhook }, "table"),
        ] {
            assert_eq!(feed.check().unwrap_err().field, field);
        }
    }

    #[test]
    fn an_older_state_machine_version_refuses_a_database_feed_as_its_release_does() {
        let mut feed = completed(DATABASE, "a-secret-of-the-provider", None).unwrap();
        feed.downgrade(ApplyVersion(3)).unwrap();
        assert_eq!(
            feed.check(),
            Err(ValidationError::new("url", reason!(BadUrl, "is no http:// or https:// address")))
        );
    }
}
