//! HTTP CDR feeds. The leader posts the CDRs in order, and commits each feed's position, from which the next leader
//! continues. Delivery is at least once: a receiver recognises a repeated CDR by its `id`.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use jiff::tz::TimeZone;
use ring::hmac;
use tandem_api::views::CdrView;
use tandem_cluster::Cluster;
use tandem_cluster::archive::ArchiveError;
use tandem_state::config::{CdrFeed, CdrFormat, Tenant};
use tandem_state::{Command, Principal, State, TenantId};
use tandem_transport::redirect::{self, Follow};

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

/// The delivery state of one feed.
#[derive(Default)]
struct Delivery {
    is_running: bool,
    failure: Option<Failure>,
}

struct Failure {
    times: u32,
    retry_at: Instant,
    why: String,
}

impl Delivery {
    fn is_due(&self) -> bool {
        !self.is_running && self.failure.as_ref().is_none_or(|failure| failure.retry_at <= Instant::now())
    }

    fn ended(&mut self, feed: String, sent: Result<(), String>) {
        self.is_running = false;
        let times = self.failure.take().map_or(0, |failure| failure.times);
        let Err(why) = sent else { return };
        let pause = RETRY.saturating_mul(1 << times.min(10)).min(RETRY_MAX);
        tracing::warn!(feed, why, retry_s = pause.as_secs(), "CDRs wait for their server");
        metrics::counter!("tandem_cdr_feed_failed_total", "feed" => feed).increment(1);
        self.failure = Some(Failure { times: times + 1, retry_at: Instant::now() + pause, why });
    }
}

/// Each feed has a request of its own under way, so a slow server delays no other.
pub(super) async fn serve(cluster: Cluster) {
    let Ok(http) = client() else { return tracing::error!("CDR feeds can't be served: no HTTP client") };
    let (cluster, http) = (&cluster, &http);
    let (mut deliveries, mut running) = (BTreeMap::<String, Delivery>::new(), FuturesUnordered::new());
    let mut looks = tokio::time::interval(LOOK);
    loop {
        tokio::select! {
            Some((name, sent)) = running.next() => {
                deliveries.entry(String::clone(&name)).or_default().ended(name, sent);
                continue;
            }
            _ = looks.tick() => {}
        }
        let feeds = posted_feeds(cluster);
        deliveries
            .retain(|name, delivery| delivery.is_running || feeds.iter().any(|feed| feed.name == *name));
        let faults = deliveries
            .iter()
            .filter_map(|(name, one)| Some(format!("{name}: {}", one.failure.as_ref()?.why)));
        cluster.warn("CDR feeds", faults, "look at the feed's server; no CDR is lost, they wait for it");
        for feed in feeds {
            let delivery = deliveries.entry(feed.name.clone()).or_default();
            if delivery.is_due() {
                delivery.is_running = true;
                running.push(async move { (feed.name.clone(), send(cluster, http, &feed).await) });
            }
        }
    }
}

fn client() -> reqwest::Result<reqwest::Client> {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let redirects = || redirect::policy(Follow::SameRequest, |_| true);
    let builder = || reqwest::Client::builder().no_proxy().timeout(PATIENCE).redirect(redirects());
    // A machine without any CA's certificates can still speak plain HTTP.
    builder().build().or_else(|_| builder().tls_certs_only([]).build())
}

/// The feeds that this node posts to: none unless it leads.
fn posted_feeds(cluster: &Cluster) -> Vec<CdrFeed> {
    let (view, leads) = (cluster.view(), cluster.is_leader());
    view.all_of::<CdrFeed>(TenantId::PROVIDER).filter(|feed| leads && !feed.is_of_files()).cloned().collect()
}

/// Sends all that there are, piece by piece.
async fn send(cluster: &Cluster, http: &reqwest::Client, feed: &CdrFeed) -> Result<(), String> {
    loop {
        let view = cluster.view();
        let Some(from) = view.billing.feed_positions.get(&feed.name).copied() else { return Ok(()) };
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
        if let Some(location) = redirect::location(&answer) {
            return Err(format!(
                "it answers {} and redirects to {location}: correct the feed's `url`",
                answer.status()
            ));
        }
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
