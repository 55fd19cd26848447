//! HTTP CDR feeds (webhooks). The leader posts the CDRs in order and commits each feed's position, from which the next
//! leader continues. Delivery is at least once: a receiver deduplicates CDRs by `id`.

use std::sync::OnceLock;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::tz::TimeZone;
use ring::hmac;
use tandem_billing::cdr::{CdrView, classic, csv};
use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;
use tandem_state::config::{CdrFeed, CdrFormat, Tenant};
use tandem_state::{Command, State, TenantId};
use tandem_transport::redirect::{self, Follow};

use crate::runner::{Failure, Job};

/// The most CDRs in one request.
const BATCH_MAX: usize = 500;
/// The timeout of one HTTP request.
const HTTP_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) struct Feeds {
    cluster: Cluster,
    http: OnceLock<reqwest::Result<reqwest::Client>>,
}

impl Feeds {
    pub(crate) fn new(cluster: Cluster) -> Feeds {
        Feeds { cluster, http: OnceLock::new() }
    }
}

impl Job for Feeds {
    /// The feed's name.
    type Key = String;
    const NAME: &'static str = "cdr-feeds";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(300);

    fn keys(&self) -> Vec<String> {
        let view = self.cluster.view();
        let posted = view.all_of::<CdrFeed>(TenantId::PROVIDER).filter(|feed| !feed.writes_files());
        posted.map(|feed| feed.name.clone()).collect()
    }

    async fn run(&self, name: &String, _: u32) -> Result<(), String> {
        let Some(feed) = self.cluster.view().find::<CdrFeed>(TenantId::PROVIDER, name).cloned() else {
            return Ok(());
        };
        let http = self
            .http
            .get_or_init(client)
            .as_ref()
            .map_err(|error| format!("cannot create the HTTP client: {error}"))?;
        send(&self.cluster, http, &feed).await
    }

    fn log_failure(&self, feed: &String, failure: &Failure, _: bool) {
        tracing::warn!(
            feed,
            why = failure.error,
            retry_s = failure.wait.as_secs(),
            "cannot deliver CDRs to the feed's server; will retry"
        );
        metrics::counter!("tandem_cdr_feed_failed_total", "feed" => feed.clone()).increment(1);
    }

    fn report(&self, failures: Vec<(&String, &Failure)>) {
        let faults = failures.iter().map(|(name, failure)| format!("{name}: {}", failure.error));
        self.cluster.warn("CDR feeds", faults, "check the feed's server; no CDR is lost");
    }
}

fn client() -> reqwest::Result<reqwest::Client> {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let redirects = || redirect::policy(Follow::SameRequest, |_| true);
    let builder = || reqwest::Client::builder().no_proxy().timeout(HTTP_TIMEOUT).redirect(redirects());
    // A host without CA certificates can still use plain HTTP.
    builder().build().or_else(|_| builder().tls_certs_only([]).build())
}

/// Sends all pending CDRs in batches.
async fn send(cluster: &Cluster, http: &reqwest::Client, feed: &CdrFeed) -> Result<(), String> {
    loop {
        let view = cluster.view();
        let Some(from) = view.billing.feed_positions.get(&feed.name).copied() else { return Ok(()) };
        let archive = cluster.archive();
        let read = tokio::task::spawn_blocking(move || archive.cdrs_from(from, BATCH_MAX)).await;
        let cdrs =
            read.map_err(|error| error.to_string())?.map_err(|error: ArchiveError| error.to_string())?;
        if cdrs.is_empty() {
            return Ok(());
        }
        let next = from + cdrs.len() as u64;
        let views: Vec<CdrView> = cdrs.iter().map(|cdr| CdrView::for_operator(&view, cdr)).collect();
        let (kind, body) = format_body(&view, feed.format, views)?;
        let (time, signature) = sign(feed, &body);
        let id = format!("{}_{from}_{next}", feed.name.replace('.', "_"));
        let request = http
            .post(&feed.url)
            .header("content-type", kind)
            .header("x-tandem-feed", &feed.name)
            .header("x-tandem-first", from.to_string())
            .header("webhook-id", &id)
            .header("webhook-timestamp", &time)
            .header("webhook-signature", standard_signature(&feed.secret.0, &id, &time, &body))
            .header("x-tandem-time", time)
            .header("x-tandem-signature", signature);
        let response = request.body(body).send().await.map_err(|error| error.without_url().to_string())?;
        if let Some(location) = redirect::location(&response) {
            return Err(format!(
                "the server returned {} and redirects to {location}: correct the feed's `url`",
                response.status()
            ));
        }
        if !response.status().is_success() {
            return Err(format!("the server returned {}", response.status()));
        }
        let command = Command::AdvanceFeed { feed: feed.name.clone(), next };
        crate::commit(cluster, command).await?;
    }
}

pub(super) fn format_body(
    view: &State,
    format: CdrFormat,
    cdrs: Vec<CdrView>,
) -> Result<(&'static str, String), String> {
    match format {
        CdrFormat::Json => {
            let text = serde_json::to_string(&serde_json::json!({ "items": cdrs }));
            Ok(("application/json", text.map_err(|error| error.to_string())?))
        }
        CdrFormat::Csv => Ok(("text/csv", csv::layout(&cdrs).map_err(|error| error.to_string())?)),
        CdrFormat::Classic => {
            let zone = |tenant: &Tenant| Some((tenant.name.clone(), TimeZone::get(&tenant.timezone).ok()?));
            let zones = view.config.tenants.values().filter_map(|tenant| zone(tenant)).collect();
            Ok(("text/tab-separated-values", classic::layout(&cdrs, &zones)))
        }
    }
}

/// Returns the Unix time, and the hexadecimal HMAC-SHA256 of that time, a dot and the body.
fn sign(feed: &CdrFeed, body: &str) -> (String, String) {
    let time = jiff::Timestamp::now().as_second().to_string();
    let key = hmac::Key::new(hmac::HMAC_SHA256, feed.secret.0.as_bytes());
    let tag = hmac::sign(&key, format!("{time}.{body}").as_bytes());
    let hex = tag.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    (time, hex)
}

/// The `webhook-signature` of Standard Webhooks. A secret of the form `whsec_BASE64` stands for the decoded key.
fn standard_signature(secret: &str, id: &str, time: &str, body: &str) -> String {
    let decoded = secret.strip_prefix("whsec_").and_then(|encoded| STANDARD.decode(encoded).ok());
    tandem_integrations::webhook::signature(decoded.as_deref().unwrap_or(secret.as_bytes()), id, time, body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_standard_signature_takes_a_plain_or_an_encoded_secret() {
        // The expected value comes from Python's `hmac` module.
        for secret in ["0123456789abcdef01234567", "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3"] {
            let signature = standard_signature(secret, "cdrs_0_2", "1798106400", "{}");
            assert_eq!(signature, "v1,OC7Nc61oHzXOsTxed1NEPxER4gMwdLvvMRLM8NfL+Kk=");
        }
    }
}
