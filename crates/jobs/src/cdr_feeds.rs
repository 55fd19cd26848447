//! CDR feeds to webhooks and to PostgreSQL. The leader delivers the CDRs in order and commits each feed's position, from
//! which the next leader continues. A batch can therefore arrive twice, and the receiver deduplicates CDRs by `id`.

mod postgres;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use jiff::tz::TimeZone;
use ring::hmac;
use tandem_billing::cdr::{CdrView, classic, csv};
use tandem_cluster::Cluster;
use tandem_integrations::{Egress, Method, RemoteError, Response};
use tandem_state::Counterpart;
use tandem_state::config::{CdrFeed, CdrFormat, Tenant};
use tandem_state::cursors::{Advance, Reached};
use tandem_state::outbox::SkippedItem;
use tandem_state::{Cdr, State, TenantId};
use tandem_transport::redirect;

use crate::cursors::{self, Cursor};
use crate::runner::{Failure, Job};
use postgres::Database;

/// The most CDRs in one request.
const BATCH_MAX: usize = 500;
/// The timeout of one HTTP request.
const HTTP_TIMEOUT: Duration = Duration::from_secs(20);

pub(crate) struct Feeds {
    cluster: Cluster,
    egress: Egress,
    /// The connections of database feeds between their runs.
    databases: Mutex<BTreeMap<FeedKey, Database>>,
}

/// A feed with its present settings. A corrected feed is a new task, so it does not wait out the old one's back-off.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FeedKey {
    name: String,
    settings: u64,
}

impl FeedKey {
    fn of(feed: &CdrFeed) -> FeedKey {
        let mut hasher = DefaultHasher::new();
        [&feed.url, &feed.secret.0, &feed.table, &feed.ca].hash(&mut hasher);
        FeedKey { name: feed.name.clone(), settings: hasher.finish() }
    }

    fn find<'a>(&self, view: &'a State) -> Option<&'a CdrFeed> {
        view.find::<CdrFeed>(TenantId::PROVIDER, &self.name).filter(|feed| FeedKey::of(feed) == *self)
    }
}

impl Feeds {
    pub(crate) fn new(egress: &Egress) -> Feeds {
        Feeds { cluster: egress.cluster().clone(), egress: egress.clone(), databases: Mutex::default() }
    }

    fn databases(&self) -> MutexGuard<'_, BTreeMap<FeedKey, Database>> {
        self.databases.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A database feed connects even without a pending CDR, so that wrong settings show at once.
    async fn deliver(&self, key: &FeedKey, feed: &CdrFeed, failures: u32) -> Result<(), RemoteError> {
        if !feed.writes_database() {
            return self.send(key, None, failures).await;
        }
        let kept = self.databases().remove(key).filter(Database::is_open);
        let database = match kept {
            Some(database) => database,
            None => Database::open(&self.egress, feed).await?,
        };
        self.send(key, Some(&database), failures).await?;
        self.databases().insert(key.clone(), database);
        Ok(())
    }

    /// Sends all pending CDRs in batches, until the feed's settings change.
    async fn send(
        &self,
        key: &FeedKey,
        database: Option<&Database>,
        failures: u32,
    ) -> Result<(), RemoteError> {
        loop {
            let view = self.cluster.view();
            let position = view.cursors.feed_position(&key.name);
            let Some((feed, from)) = key.find(&view).zip(position) else { return Ok(()) };
            // A database keeps the first row with an ID.
            let left_out = view.billing.restored_cdrs().filter(|_| database.is_none()).unwrap_or_default();
            let (start, _) = next_batch(from, left_out);
            let mut run = Run { feeds: self, key, feed, database, left_out, read_to: from, imported: 0 };
            if start > from {
                tracing::info!(
                    feed = key.name,
                    cdrs = start - from,
                    "left out the calls that the restore has ended"
                );
                self.advance(key, start).await?;
            } else if !cursors::deliver(&mut run, failures).await? {
                if run.read_to > from || run.imported == 0 {
                    return Ok(());
                }
                self.advance(key, from + run.imported).await?;
            }
        }
    }

    async fn advance(&self, key: &FeedKey, next: u64) -> Result<(), RemoteError> {
        let advance = Advance { of: counterpart(key), to: Reached::Cdr { next, call: None } };
        let command = advance.into_command(&self.cluster.view().common);
        crate::commit(&self.cluster, command).await
    }

    /// Sets or clears the feed's `last_error`, unless its settings have changed meanwhile.
    fn note(&self, key: &FeedKey, error: Option<&str>) {
        if key.find(&self.cluster.view()).is_some() {
            self.egress.report(counterpart(key), error);
        }
    }
}

/// One feed, from its position on.
struct Run<'a> {
    feeds: &'a Feeds,
    key: &'a FeedKey,
    feed: &'a CdrFeed,
    database: Option<&'a Database>,
    left_out: (u64, u64),
    read_to: u64,
    /// The imported or lost CDRs that follow `read_to`.
    imported: u64,
}

impl Cursor for Run<'_> {
    /// A CDR with its sequence number.
    type Item = (u64, CdrView);
    const NAME: &'static str = "cdr-feeds";
    const BATCH_MAX: usize = BATCH_MAX;

    async fn read(&mut self) -> Result<Option<Vec<(u64, CdrView)>>, RemoteError> {
        let ((from, limit), archive) =
            (next_batch(self.read_to, self.left_out), self.feeds.cluster.archive());
        let read = tokio::task::spawn_blocking(move || archive.cdrs_from(from, limit)).await;
        let (left_out, cdrs) = next_own(read??);
        self.imported = left_out;
        self.read_to = from + cdrs.len() as u64;
        let view = self.feeds.cluster.view();
        let page = (from..).zip(cdrs.iter().map(|cdr| CdrView::for_operator(&view, cdr)));
        Ok((!cdrs.is_empty()).then(|| page.collect()))
    }

    fn may_send(&self, _: &(u64, CdrView)) -> bool {
        self.key.find(&self.feeds.cluster.view()).is_some()
    }

    async fn send(&mut self, items: &[(u64, CdrView)]) -> Result<bool, RemoteError> {
        let from = items.first().map_or(0, |(sequence, _)| *sequence);
        let cdrs: Vec<CdrView> = items.iter().map(|(_, cdr)| cdr.clone()).collect();
        let (range, view) = ((from, from + cdrs.len() as u64), self.feeds.cluster.view());
        match self.database {
            Some(database) => database.insert(&cdrs).await?,
            None => post(&self.feeds.egress, &view, self.feed, range, cdrs).await?,
        }
        self.feeds.note(self.key, None);
        Ok(true)
    }

    async fn pass(&mut self, items: &[(u64, CdrView)], _: Option<&RemoteError>) -> Result<(), RemoteError> {
        let Some((last, _)) = items.last() else { return Ok(()) };
        self.feeds.advance(self.key, last + 1).await
    }

    async fn list_skipped(&mut self, (first, cdr): &(u64, CdrView), why: &str) -> Result<(), RemoteError> {
        let item = SkippedItem::Cdrs { first: *first, count: 1 };
        crate::skipped::list(&self.feeds.cluster, counterpart(self.key), item, cdr.id.clone(), why).await
    }

    /// The receiver bills by these CDRs, so only a refusal of the content itself counts against one.
    fn suspects_item(error: &RemoteError, failures: u32) -> bool {
        error.is_rejected() && failures >= cursors::FAILURES_MIN
    }
}

/// The number of CDRs at the start that no feed gets, or else the CDRs before the first such one. An imported CDR was
/// delivered by its own cluster, and `None` is a lost one.
pub(crate) fn next_own(cdrs: Vec<Option<tandem_state::Cdr>>) -> (u64, Vec<tandem_state::Cdr>) {
    let own: Vec<_> = cdrs.into_iter().map(|cdr| cdr.filter(|cdr| !cdr.is_imported())).collect();
    (
        own.iter().take_while(|cdr| cdr.is_none()).count() as u64,
        own.into_iter().map_while(|cdr| cdr).collect(),
    )
}

/// The first CDR of the batch at the position `from`, and its greatest size. No batch has one of the `count` CDRs from
/// `first` on: the old cluster has posted those calls with their real end and cost.
fn next_batch(from: u64, (first, count): (u64, u64)) -> (u64, usize) {
    if from < first {
        return (from, BATCH_MAX.min(usize::try_from(first - from).unwrap_or(usize::MAX)));
    }
    (from.max(first.saturating_add(count)), BATCH_MAX)
}

fn counterpart(key: &FeedKey) -> Counterpart {
    Counterpart::of::<CdrFeed>(TenantId::PROVIDER, &key.name)
}

impl Job for Feeds {
    type Key = FeedKey;
    const NAME: &'static str = "cdr-feeds";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(300);

    fn keys(&self) -> Vec<FeedKey> {
        let view = self.cluster.view();
        let sent = view.all_of::<CdrFeed>(TenantId::PROVIDER).filter(|feed| !feed.writes_files());
        let keys: Vec<FeedKey> = sent.map(FeedKey::of).collect();
        self.databases().retain(|key, _| keys.contains(key));
        keys
    }

    async fn run(&self, key: &FeedKey, failures: u32) -> Result<(), RemoteError> {
        let Some(feed) = key.find(&self.cluster.view()).cloned() else { return Ok(()) };
        let result = self.deliver(key, &feed, failures).await;
        if result.is_err() || self.cluster.view().counterparts.errors().contains_key(&counterpart(key)) {
            self.note(key, result.as_ref().err().map(|error| error.text.as_str()));
        }
        result
    }

    fn may_start<'a>(key: &FeedKey, mut running: impl Iterator<Item = &'a FeedKey>) -> bool {
        running.all(|other| other.name != key.name)
    }

    fn log_failure(&self, key: &FeedKey, failure: &Failure, _: bool) {
        tracing::warn!(
            feed = key.name,
            why = failure.error,
            retry_s = failure.wait.as_secs(),
            "cannot deliver CDRs to the feed's server; will retry"
        );
        metrics::counter!("tandem_cdr_feed_failed_total", "feed" => key.name.clone()).increment(1);
    }

    fn report(&self, failures: Vec<(&FeedKey, &Failure)>) {
        let faults = failures.iter().map(|(key, failure)| format!("{}: {}", key.name, failure.error));
        self.cluster.warn("CDR feeds", faults, "check the feed's server; no CDR is lost");
    }

    fn stand_by(&self) {
        self.databases().clear();
    }
}

/// Sends CDRs that the feed's cursor has passed. `first` is the sequence number of the first one.
pub(crate) async fn redeliver(
    egress: &Egress,
    name: &str,
    first: u64,
    cdrs: &[Cdr],
) -> Result<(), RemoteError> {
    let view = egress.cluster().view();
    let feed = view.find::<CdrFeed>(TenantId::PROVIDER, name).filter(|feed| !feed.writes_files());
    let feed = feed.ok_or("the feed has no server")?;
    let cdrs: Vec<CdrView> = cdrs.iter().map(|cdr| CdrView::for_operator(&view, cdr)).collect();
    if feed.writes_database() {
        let database = Database::open(egress, feed).await?;
        return database.insert(&cdrs).await;
    }
    post(egress, &view, feed, (first, first + cdrs.len() as u64), cdrs).await
}

/// Posts the CDRs from `from` to before `next`.
async fn post(
    egress: &Egress,
    view: &State,
    feed: &CdrFeed,
    (from, next): (u64, u64),
    cdrs: Vec<CdrView>,
) -> Result<(), RemoteError> {
    let id = batch_id(view, &feed.name, (from, next), cdrs.last().map_or("", |cdr| cdr.id.as_str()));
    let (kind, body) = format_body(view, feed.format, cdrs).map_err(|error| error.to_string())?;
    let (time, signature) = sign(feed, &body);
    let request = egress
        .request(TenantId::PROVIDER, Method::POST, &feed.url)?
        .header("content-type", kind)
        .header("x-tandem-feed", &feed.name)
        .header("x-tandem-first", from.to_string())
        .header("webhook-id", &id)
        .header("webhook-timestamp", &time)
        .header("webhook-signature", standard_signature(&feed.secret.0, &id, &time, &body))
        .header("x-tandem-time", time)
        .header("x-tandem-signature", signature);
    let head = request.body(body).timeout(HTTP_TIMEOUT).send().await?;
    if head.status().is_success() {
        return Ok(());
    }
    let advice =
        redirect::location(&head).map(|to| format!(" and redirects to {to}: correct the feed's `url`"));
    let text = format!("the server returned {}{}", head.status(), advice.unwrap_or_default());
    Err(Response::truncated(head, 0).await.error(text))
}

/// The `webhook-id`. A recovered cluster uses sequence numbers again, so its batches also name their last CDR.
fn batch_id(view: &State, feed: &str, (from, next): (u64, u64), last_cdr: &str) -> String {
    let suffix = view.archive.recovered_at().map(|_| format!("_{last_cdr}")).unwrap_or_default();
    format!("{feed}_{from}_{next}{suffix}").replace('.', "_")
}

pub(super) fn format_body(
    view: &State,
    format: CdrFormat,
    cdrs: Vec<CdrView>,
) -> serde_json::Result<(&'static str, String)> {
    match format {
        CdrFormat::Json => {
            let text = serde_json::to_string(&serde_json::json!({ "items": cdrs }));
            Ok(("application/json", text?))
        }
        CdrFormat::Csv => Ok(("text/csv", csv::layout(&cdrs)?)),
        CdrFormat::Classic => {
            let zone = |tenant: &Tenant| Some((tenant.name.clone(), TimeZone::get(&tenant.timezone).ok()?));
            let zones = view.config().tenants.values().filter_map(zone).collect();
            Ok(("text/tab-separated-values", classic::layout(&cdrs, &zones)))
        }
    }
}

/// Returns the Unix time, and the hexadecimal HMAC-SHA256 of that time, a dot and the body.
fn sign(feed: &CdrFeed, body: &str) -> (String, String) {
    let time = jiff::Timestamp::now().as_second().to_string();
    let key = hmac::Key::new(hmac::HMAC_SHA256, feed.secret.0.as_bytes());
    let tag = hmac::sign(&key, format!("{time}.{body}").as_bytes());
    (time, base16ct::lower::encode_string(tag.as_ref()))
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
    fn no_batch_has_a_call_that_a_restore_has_ended() {
        let batches = [7, 10, 12, 13, 14].map(|from| next_batch(from, (10, 3)));
        assert_eq!(batches, [(7, 3), (13, BATCH_MAX), (13, BATCH_MAX), (13, BATCH_MAX), (14, BATCH_MAX)]);
        assert_eq!(next_batch(0, (0, 0)), (0, BATCH_MAX));
    }

    #[test]
    fn a_standard_signature_takes_a_plain_or_an_encoded_secret() {
        // The expected value comes from Python's `hmac` module.
        for secret in ["0123456789abcdef01234567", "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3"] {
            let signature = standard_signature(secret, "cdrs_0_2", "1798106400", "{}");
            assert_eq!(signature, "v1,OC7Nc61oHzXOsTxed1NEPxER4gMwdLvvMRLM8NfL+Kk=");
        }
    }

    #[test]
    fn a_batch_id_names_the_last_cdr_only_after_a_recovery() {
        let mut view = State::default();
        assert_eq!(batch_id(&view, "a.b", (3, 5), "0f"), "a_b_3_5");
        *view.archive.edit().recovered_at = Some(7);
        assert_eq!(batch_id(&view, "a.b", (3, 5), "0f"), "a_b_3_5_0f");
    }
}
