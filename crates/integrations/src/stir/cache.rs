//! A bounded cache of downloads by URL. A URL has one fetch at a time, which goes on when its callers stop waiting.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

/// After this time, the next use refreshes a download in the background.
pub(super) const FRESH: Duration = Duration::from_secs(3_600);
/// A download stays in use for this long while its refreshes fail.
pub(super) const KEPT: Duration = Duration::from_secs(24 * 3_600);
/// A failure is remembered for this long.
pub(super) const RETRY: Duration = Duration::from_secs(30);
pub(super) const FETCHES_MAX: usize = 64;

pub(super) type Fetch<T> = Pin<Box<dyn Future<Output = Option<T>> + Send>>;

struct Entry<T> {
    /// The last successful download, and the end of its use.
    good: Option<(Arc<T>, Instant)>,
    refresh_at: Instant,
    /// The last fetch that ended has failed.
    has_failed: bool,
    /// Closes when the running fetch ends.
    running: Option<watch::Receiver<()>>,
}

impl<T> Entry<T> {
    fn value(&self) -> Option<Arc<T>> {
        self.good.as_ref().filter(|(_, until)| Instant::now() < *until).map(|(value, _)| Arc::clone(value))
    }
}

type Entries<T> = HashMap<String, Entry<T>>;

pub(super) struct Cache<T> {
    entries: Arc<Mutex<Entries<T>>>,
    entries_max: usize,
}

fn lock<T>(entries: &Mutex<Entries<T>>) -> MutexGuard<'_, Entries<T>> {
    entries.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<T: Send + Sync + 'static> Cache<T> {
    pub(super) fn new(entries_max: usize) -> Cache<T> {
        Cache { entries: Arc::default(), entries_max }
    }

    /// Starts `fetch`, unless the URL's entry is recent, it is being fetched, or too many others are.
    pub(super) fn refresh(&self, url: &str, fetch: impl FnOnce() -> Fetch<T>) {
        let mut entries = lock(&self.entries);
        let now = Instant::now();
        if entries.get(url).is_some_and(|entry| entry.running.is_some() || now < entry.refresh_at)
            || entries.values().filter(|entry| entry.running.is_some()).count() >= FETCHES_MAX
        {
            return;
        }
        if entries.len() >= self.entries_max && !entries.contains_key(url) {
            evict(&mut entries);
        }
        let (done, running) = watch::channel(());
        let empty = Entry { good: None, refresh_at: now, has_failed: false, running: None };
        entries.entry(url.to_owned()).or_insert(empty).running = Some(running);
        let (entries, url, fetch) = (Arc::clone(&self.entries), url.to_owned(), fetch());
        tokio::spawn(async move {
            // A fetch that panics counts as failed.
            let value = tokio::spawn(fetch).await.ok().flatten();
            if let Some(entry) = lock(&entries).get_mut(&url) {
                finish(entry, value);
            }
            drop(done);
        });
    }

    /// Whether the URL's fetch has been started.
    pub(super) fn has(&self, url: &str) -> bool {
        lock(&self.entries).contains_key(url)
    }

    /// The download, if it succeeded. Waits for a running fetch only if there is no earlier download.
    pub(super) async fn get(&self, url: &str) -> Option<Arc<T>> {
        let (value, running) =
            lock(&self.entries).get(url).map(|entry| (entry.value(), entry.running.clone()))?;
        let (None, Some(mut running)) = (&value, running) else { return value };
        let _ = running.changed().await;
        lock(&self.entries).get(url)?.value()
    }

    /// Like [`Cache::get`], but does not wait for the retry of a failed fetch.
    pub(super) async fn get_without_retry(&self, url: &str) -> Option<Arc<T>> {
        let after_failure = lock(&self.entries).get(url).filter(|entry| entry.has_failed).map(Entry::value);
        match after_failure {
            Some(value) => value,
            None => self.get(url).await,
        }
    }
}

fn finish<T>(entry: &mut Entry<T>, value: Option<T>) {
    let now = Instant::now();
    entry.refresh_at = now + if value.is_some() { FRESH } else { RETRY };
    entry.has_failed = value.is_none();
    entry.good = value.map(|value| (Arc::new(value), now + KEPT)).or(entry.good.take());
    entry.running = None;
}

/// Failures go first, so that made-up URLs do not displace real certificates.
fn evict<T>(entries: &mut Entries<T>) {
    let idle = entries.iter().filter(|(_, entry)| entry.running.is_none());
    let oldest = idle.min_by_key(|(_, entry)| (entry.good.is_some(), entry.refresh_at));
    if let Some(url) = oldest.map(|(url, _)| url.clone()) {
        entries.remove(&url);
    }
}
