//! Tracks this node's disk health from the stores' errors and flush times, and retries failed writes.
//!
//! A store that cannot write blocks here without replying. An error would stop Raft permanently, and a reply would
//! acknowledge data that is not on disk. A full disk is retried indefinitely. A failing disk is retried for
//! [`FAILING_MAX`], and then the node stops. A slow disk is only reported, which makes a leader step down.

mod pace;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::segment::SegmentError;
use pace::FlushLatency;

/// The state of a node's disk, from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StorageState {
    /// The node doesn't answer.
    #[default]
    #[n(1)]
    Unknown,
    /// Writes succeed.
    #[n(2)]
    Ok,
    /// Flushes take too long. A leader in this state steps down.
    #[n(3)]
    Slow,
    /// The disk is full. The node acknowledges nothing until space is freed.
    #[n(4)]
    Full,
    /// Writes fail. The node acknowledges nothing, and exits if the errors persist.
    #[n(5)]
    Failing,
}

impl StorageState {
    /// The name used in output, logs and metric labels.
    pub fn as_str(self) -> &'static str {
        match self {
            StorageState::Unknown => "unknown",
            StorageState::Ok => "ok",
            StorageState::Slow => "slow",
            StorageState::Full => "full",
            StorageState::Failing => "failing",
        }
    }
}

/// The stores that write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreKind {
    Log,
    Archive,
    Snapshots,
}

/// The disk health of a node, shared by its stores.
#[derive(Debug, Default)]
pub struct Health {
    stopping: AtomicBool,
    inner: Mutex<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    /// The unresolved error of each store.
    errors: [Option<DiskError>; 3],
    latency: FlushLatency,
    /// When the current flush of the Raft log started.
    flushing: Option<Instant>,
}

#[derive(Debug, Clone)]
struct DiskError {
    state: StorageState,
    why: String,
    since: Instant,
}

/// How long a failing disk is retried.
const FAILING_MAX: Duration = Duration::from_secs(10);
/// The delay between retries.
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// A flush that is still running after this long counts as slow.
const STALLED: Duration = Duration::from_secs(1);

impl Health {
    /// Retries `step` until it succeeds, the error is permanent, or the node stops.
    pub fn persist<T>(
        &self,
        part: StoreKind,
        mut step: impl FnMut() -> Result<T, SegmentError>,
    ) -> Result<T, SegmentError> {
        loop {
            match step() {
                Ok(done) => {
                    self.clear_error(part);
                    return Ok(done);
                }
                Err(error) => self.record_error(part, error)?,
            }
            self.pause();
        }
    }

    /// Records an error. Returns it if the caller should not retry.
    fn record_error(&self, part: StoreKind, error: SegmentError) -> Result<(), SegmentError> {
        let SegmentError::Io { source, .. } = &error else { return Err(error) };
        let state = if is_full(source) { StorageState::Full } else { StorageState::Failing };
        let mut inner = self.inner();
        let Some(slot) = inner.errors.get_mut(part as usize) else { return Err(error) };
        let since = slot.as_ref().filter(|known| known.state == state).map(|known| known.since);
        if since.is_none() {
            tracing::error!(alert = "node_disk", ?part, %error, state = state.as_str(), "the disk takes no writes: nothing is acknowledged");
        }
        let since = since.unwrap_or_else(Instant::now);
        *slot = Some(DiskError { state, why: error.to_string(), since });
        drop(inner);
        metrics::counter!("tandem_storage_errors_total", "kind" => state.as_str()).increment(1);
        self.update_gauges();
        let timed_out = state == StorageState::Failing && since.elapsed() > FAILING_MAX;
        if timed_out || self.stopping.load(Ordering::Relaxed) { Err(error) } else { Ok(()) }
    }

    fn clear_error(&self, part: StoreKind) {
        let cleared = self.inner().errors.get_mut(part as usize).and_then(Option::take);
        if let Some(DiskError { state, since, .. }) = cleared {
            let seconds = since.elapsed().as_secs();
            tracing::warn!(?part, was = state.as_str(), seconds, "the disk accepts writes again");
            self.update_gauges();
        }
    }

    fn pause(&self) {
        // In simulation, sleeping would not advance virtual time.
        if !crate::thread::is_simulated() {
            std::thread::sleep(RETRY_DELAY);
        }
    }

    /// Records the start of a Raft log flush.
    pub fn flush_started(&self) {
        self.inner().flushing = Some(Instant::now());
    }

    /// Records the end of that flush.
    pub fn flush_ended(&self) {
        let mut inner = self.inner();
        let Some(took) = inner.flushing.take().map(|began| began.elapsed()) else { return };
        let was_slow = inner.latency.is_slow();
        let is_slow = inner.latency.record(took);
        drop(inner);
        if was_slow != is_slow {
            let ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
            match is_slow {
                true => {
                    tracing::error!(alert = "node_disk", ms, "the disk is slow: its flushes delay commits")
                }
                false => tracing::warn!(ms, "the disk's flush latency is normal again"),
            }
            self.update_gauges();
        }
    }

    /// The worst current state, and its error message.
    pub fn state(&self) -> (StorageState, Option<String>) {
        let inner = self.inner();
        let disk_error = inner.errors.iter().flatten().max_by_key(|disk_error| disk_error.state);
        if let Some(disk_error) = disk_error {
            return (disk_error.state, Some(disk_error.why.clone()));
        }
        let stalled = inner.flushing.is_some_and(|began| began.elapsed() > STALLED);
        if stalled || inner.latency.is_slow() { (StorageState::Slow, None) } else { (StorageState::Ok, None) }
    }

    /// Whether the disk is slow, or its last flush was.
    pub fn is_slowing(&self) -> bool {
        self.inner().latency.is_slowing()
    }

    /// Makes retrying stores give up, because the node is shutting down.
    pub fn stop(&self) {
        self.stopping.store(true, Ordering::Relaxed);
    }

    /// Updates the `tandem_storage_trouble` gauges.
    pub fn update_gauges(&self) {
        let (now, _) = self.state();
        for state in [StorageState::Slow, StorageState::Full, StorageState::Failing] {
            let on = f64::from(u8::from(now == state));
            metrics::gauge!("tandem_storage_trouble", "kind" => state.as_str()).set(on);
        }
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_full(error: &std::io::Error) -> bool {
    use std::io::ErrorKind::{QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn os_error(code: i32) -> SegmentError {
        SegmentError::io(Path::new("a.seg"), std::io::Error::from_raw_os_error(code))
    }

    #[test]
    fn a_full_disk_is_retried_and_reported_meanwhile() {
        let health = Health::default();
        let mut tries = 0;
        let done = health.persist(StoreKind::Log, || {
            tries += 1;
            if tries > 2 {
                let (state, why) = health.state();
                assert_eq!(state, StorageState::Full);
                assert!(why.is_some_and(|why| why.contains("a.seg")));
                return Ok(tries);
            }
            Err(os_error(28))
        });
        assert_eq!(done.unwrap(), 3);
        assert_eq!(health.state(), (StorageState::Ok, None));
    }

    #[test]
    fn a_stopping_node_does_not_retry() {
        let health = Health::default();
        health.stop();
        let done: Result<(), _> = health.persist(StoreKind::Archive, || Err(os_error(28)));
        assert!(matches!(done, Err(SegmentError::Io { .. })));
    }

    #[test]
    fn corruption_is_never_retried() {
        let health = Health::default();
        let corrupt = || Err(SegmentError::corrupt(Path::new("a.seg"), 0, "it is damaged"));
        let done: Result<(), _> = health.persist(StoreKind::Log, corrupt);
        assert!(matches!(done, Err(SegmentError::Corrupt { .. })));
        assert_eq!(health.state().0, StorageState::Ok);
    }
}
