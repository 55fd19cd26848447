//! CDRs on their way to the provider's own servers. The leader sends them in their order; the log knows how far each server is, so the
//! next leader goes on there. What was taken and not noted comes again: each CDR has its `id`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use jiff::tz::TimeZone;
use ring::hmac;
use tandem_api::views::CdrView;
use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;
use tandem_state::config::{CdrFeed, CdrFormat, Tenant};
use tandem_state::{Command, Principal, State, TenantId};

use crate::{classic, commands};

/// Between two looks for new ones.
const LOOK: Duration = Duration::from_secs(1);
/// That are sent at once.
const AT_ONCE: usize = 500;
/// A server takes them within this time.
const PATIENCE: Duration = Duration::from_secs(20);
/// After a fault it is asked again after this, and after each further one later.
const RETRY: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(300);

/// How often a server failed, when it is asked again, and why it failed last.
type Failed = BTreeMap<String, (u32, Instant, String)>;

pub(super) async fn serve(cluster: Cluster) {
    // A machine without any CA's certificates can still speak plain HTTP.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let builder = || reqwest::Client::builder().no_proxy().timeout(PATIENCE);
    let Ok(http) = builder().build().or_else(|_| builder().tls_certs_only([]).build()) else {
        return tracing::error!("CDR feeds can't be served: no HTTP client");
    };
    let mut failed = Failed::new();
    loop {
        tokio::time::sleep(LOOK).await;
        let view = cluster.view();
        let is_posted = |name: &str| {
            view.find::<CdrFeed>(TenantId::PROVIDER, name).is_some_and(|feed| !feed.is_of_files())
        };
        failed.retain(|name, _| cluster.is_leader() && is_posted(name));
        let faults = failed.iter().map(|(name, (_, _, why))| format!("{name}: {why}"));
        cluster.warn("CDR feeds", faults, "look at the feed's server; no CDR is lost, they wait for it");
        if !cluster.is_leader() || view.feeds.is_empty() {
            continue;
        }
        let due = |feed: &&CdrFeed| {
            !feed.is_of_files() && failed.get(&feed.name).is_none_or(|(_, at, _)| *at <= Instant::now())
        };
        let feeds: Vec<CdrFeed> = view.all_of::<CdrFeed>(TenantId::PROVIDER).filter(due).cloned().collect();
        drop(view);
        let sent = feeds.iter().map(|feed| send(&cluster, &http, feed));
        let sent: Vec<Result<(), String>> = futures_util::future::join_all(sent).await;
        for (feed, sent) in feeds.iter().zip(sent) {
            let Err(why) = sent else {
                failed.remove(&feed.name);
                continue;
            };
            let times = failed.get(&feed.name).map_or(0, |(times, ..)| *times);
            let pause = RETRY.saturating_mul(1 << times.min(10)).min(RETRY_MAX);
            metrics::counter!("tandem_cdr_feed_failed_total", "feed" => feed.name.clone()).increment(1);
            tracing::warn!(feed = feed.name, why, retry_s = pause.as_secs(), "CDRs wait for their server");
            failed.insert(feed.name.clone(), (times + 1, Instant::now() + pause, why));
        }
    }
}

/// Sends all that there are, piece by piece.
async fn send(cluster: &Cluster, http: &reqwest::Client, feed: &CdrFeed) -> Result<(), String> {
    loop {
        let view = cluster.view();
        let Some(from) = view.feeds.get(&feed.name).copied() else { return Ok(()) };
        let archive = cluster.archive();
        let read = tokio::task::spawn_blocking(move || archive.cdrs_from(from, AT_ONCE)).await;
        let cdrs =
            read.map_err(|error| error.to_string())?.map_err(|error: ArchiveError| error.to_string())?;
        if cdrs.is_empty() {
            return Ok(());
        }
        let next = from + cdrs.len() as u64;
        let views: Vec<CdrView> = cdrs.iter().map(|cdr| CdrView::of(&view, cdr)).collect();
        let (kind, body) = written(&view, feed.format, views)?;
        let (time, signature) = signed(feed, &body);
        let request = http
            .post(&feed.url)
            .header("content-type", kind)
            .header("x-tandem-feed", &feed.name)
            .header("x-tandem-first", from.to_string())
            .header("x-tandem-time", time)
            .header("x-tandem-signature", signature);
        let answer = request.body(body).send().await.map_err(|error| error.without_url().to_string())?;
        if !answer.status().is_success() {
            return Err(format!("it answers {}", answer.status()));
        }
        let command = Command::FeedRead { feed: feed.name.clone(), next };
        let noted = cluster.propose(Principal::Node(cluster.node_id()), None, command).await;
        noted.map_err(|error| error.to_string())?.outcome.map_err(|refusal| refusal.to_string())?;
    }
}

pub(super) fn written(
    view: &State,
    format: CdrFormat,
    cdrs: Vec<CdrView>,
) -> Result<(&'static str, String), String> {
    match format {
        CdrFormat::Json => {
            let text = serde_json::to_string(&serde_json::json!({ "items": cdrs }));
            Ok(("application/json", text.map_err(|error| error.to_string())?))
        }
        CdrFormat::Csv => Ok(("text/csv", commands::csv(&cdrs).map_err(|error| error.to_string())?)),
        CdrFormat::Classic => {
            let zone = |tenant: &Tenant| Some((tenant.name.clone(), TimeZone::get(&tenant.timezone).ok()?));
            let zones = view.config.tenants.values().filter_map(|tenant| zone(tenant)).collect();
            Ok(("text/tab-separated-values", classic::layout(&cdrs, &zones)))
        }
    }
}

/// When it was signed, and HMAC-SHA256 over that, a dot and the body, in hexadecimal digits.
fn signed(feed: &CdrFeed, body: &str) -> (String, String) {
    let time = jiff::Timestamp::now().as_second().to_string();
    let key = hmac::Key::new(hmac::HMAC_SHA256, feed.secret.0.as_bytes());
    let tag = hmac::sign(&key, format!("{time}.{body}").as_bytes());
    let hex = tag.as_ref().iter().map(|byte| format!("{byte:02x}")).collect();
    (time, hex)
}
