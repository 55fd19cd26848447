//! The scrub reads all of this node's archive and files once a week, so that damage is found while peers still have a
//! copy. It only reads and reports: [`crate::repair`] does the rest.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tandem_state::archive::Stream;
use tandem_state::{FileHash, TenantId};
use tandem_storage::archive::StreamScrub;
use tandem_storage::archive::record::STREAMS;
use tandem_storage::segment::{SegmentError, replace_file};
use tokio::time::Instant;

use crate::leadership::clock::wall_s;
use crate::node::Node;

const DAY_S: u64 = 24 * 3600;
/// From the start of one pass to that of the next.
const PERIOD_S: u64 = 7 * DAY_S;
/// After each step, the scrub rests this many times as long as the step took. A busy disk thus slows it down.
const IDLE_FACTOR: u32 = 19;
/// The same for a pass that has run for [`LATE_S`], so that it still ends within its week.
const LATE_IDLE_FACTOR: u32 = 3;
const LATE_S: u64 = 4 * DAY_S;
/// A restart repeats at most this much of a pass.
const SAVE_INTERVAL: Duration = Duration::from_secs(60);
/// How often an idle scrub reads its file. An operator deletes that to start a pass.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
const FILE: &str = "scrub.json";

/// Runs each pass when it is due, until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    Progress::load(&node.data).publish();
    tokio::time::sleep(node.timing.scrub_delay).await;
    loop {
        let progress = Progress::load(&node.data);
        progress.publish();
        if let Some(progress) = progress.due(wall_s()).filter(|_| node.archive.missing_records() == 0) {
            Pass { node: Arc::clone(&node), progress, saved: Instant::now() }.run().await;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The content of the file. Times are Unix seconds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Progress {
    /// The start of the latest pass.
    began_s: u64,
    /// The end of the latest complete pass.
    completed_s: Option<u64>,
    is_running: bool,
    /// The number of streams that the running pass has completed.
    streams: usize,
    /// The next record of the following stream.
    record: u64,
    /// The last file that it has verified. Files follow the streams, in the order of their hashes.
    file: Option<FileHash>,
    /// The tenant and the number of the last bundle that it has verified. Bundles follow the other files.
    bundle: Option<(u32, u64)>,
}

impl Progress {
    /// A missing or unreadable file makes a pass due.
    fn load(data: &Path) -> Progress {
        serde_json::from_slice(&std::fs::read(data.join(FILE)).unwrap_or_default()).unwrap_or_default()
    }

    /// The pass to continue or to start. A start far in the future was noted under a wrong clock.
    fn due(self, now_s: u64) -> Option<Progress> {
        if self.is_running {
            return Some(self);
        }
        let is_due = now_s >= self.began_s.saturating_add(PERIOD_S) || self.began_s > now_s + DAY_S;
        let completed_s = self.completed_s;
        is_due.then(|| Progress { began_s: now_s, completed_s, is_running: true, ..Progress::default() })
    }

    fn rest(&self, took: Duration, now_s: u64) -> Duration {
        let is_late = now_s.saturating_sub(self.began_s) > LATE_S;
        took * if is_late { LATE_IDLE_FACTOR } else { IDLE_FACTOR }
    }

    fn publish(&self) {
        metrics::gauge!("tandem_scrub_running").set(f64::from(u8::from(self.is_running)));
        if let Some(completed_s) = self.completed_s {
            metrics::gauge!("tandem_scrub_age_seconds").set(wall_s().saturating_sub(completed_s) as f64);
        }
    }
}

struct Pass {
    node: Arc<Node>,
    progress: Progress,
    saved: Instant,
}

impl Pass {
    async fn run(mut self) {
        self.save().await;
        match self.read_all().await {
            Ok(()) => {
                let (began_s, completed_s) = (self.progress.began_s, Some(wall_s()));
                self.progress = Progress { began_s, completed_s, ..Progress::default() };
                tracing::info!("the scrub has read all files and archive records");
            }
            Err(why) => tracing::warn!(why, "the scrub was interrupted, and will continue"),
        }
        self.save().await;
    }

    async fn read_all(&mut self) -> Result<(), String> {
        while let Some(stream) = STREAMS.get(self.progress.streams).copied() {
            self.read_stream(stream).await?;
            (self.progress.streams, self.progress.record) = (self.progress.streams + 1, 0);
        }
        self.read_files().await?;
        self.read_bundles().await;
        Ok(())
    }

    async fn read_bundles(&mut self) {
        let bundles = self.node.shared.view.load().bundles.all().clone();
        let after = self.progress.bundle.map(|(tenant, number)| (TenantId(tenant), number));
        let left = bundles.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        for key in Vec::from_iter(left.filter(|(_, bundle)| bundle.store.is_none()).map(|(key, _)| *key)) {
            let read = self.node.scrub_bundle(key, self.pace()).await;
            let read = read
                .inspect_err(|error| tracing::warn!(%error, "the scrub skips a bundle that it cannot read"));
            self.progress.bundle = Some((key.0.0, key.1));
            self.finish_step(read.unwrap_or(0), Instant::now()).await;
        }
    }

    async fn read_stream(&mut self, stream: Stream) -> Result<(), String> {
        let mut scrub = StreamScrub::new(self.node.archive.clone(), stream, self.progress.record);
        loop {
            let began = Instant::now();
            let step = tokio::task::spawn_blocking(move || (scrub.step(), scrub));
            let (read, returned) = step.await.map_err(|error| error.to_string())?;
            let Some(bytes) = read.map_err(|error| error.to_string())? else { return Ok(()) };
            scrub = returned;
            self.progress.record = scrub.position();
            self.finish_step(bytes, began).await;
        }
    }

    async fn read_files(&mut self) -> Result<(), String> {
        let files = self.node.files_to_scrub().await.map_err(|error| error.to_string())?;
        let after = self.progress.file.map_or(Bound::Unbounded, Bound::Excluded);
        for hash in files.range((after, Bound::Unbounded)).copied() {
            let began = Instant::now();
            let bytes = self.node.scrub_file(hash, self.pace()).await.unwrap_or_else(|error| {
                tracing::warn!(%hash, %error, "the scrub skips a file that it cannot read");
                0
            });
            self.progress.file = Some(hash);
            // A file that was read has had its rest.
            self.finish_step(bytes, if bytes == 0 { began } else { Instant::now() }).await;
        }
        Ok(())
    }

    /// Maps the time that a step took to the rest after it.
    fn pace(&self) -> impl Fn(Duration) -> Duration + Clone + use<> {
        let (progress, most) = (self.progress.clone(), self.node.timing.scrub_rest_max);
        move |took| progress.rest(took, wall_s()).min(most)
    }

    async fn finish_step(&mut self, bytes: u64, began: Instant) {
        metrics::counter!("tandem_scrub_bytes_total").increment(bytes);
        tokio::time::sleep(self.pace()(began.elapsed())).await;
        if self.saved.elapsed() >= SAVE_INTERVAL {
            self.save().await;
        }
    }

    async fn save(&mut self) {
        let path = self.node.data.join(FILE);
        let bytes = serde_json::to_vec_pretty(&self.progress).unwrap_or_default();
        let stored = tokio::task::spawn_blocking(move || replace_file(&path, &bytes)).await;
        if let Err(error) = stored.unwrap_or_else(|error| Err(SegmentError::Stopped(error.to_string()))) {
            tracing::warn!(%error, "cannot store the scrub's progress");
        }
        self.progress.publish();
        self.saved = Instant::now();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_S: u64 = 1_800_000_000;

    #[test]
    fn a_pass_is_due_a_week_after_the_last_one_began_and_an_interrupted_one_continues() {
        let first = Progress::default().due(NOW_S).unwrap();
        let interrupted = Progress { streams: 2, record: 7, ..first };
        assert_eq!(interrupted.clone().due(NOW_S + 2 * PERIOD_S), Some(interrupted));
        let done = Progress { began_s: NOW_S, completed_s: Some(NOW_S + DAY_S), ..Progress::default() };
        assert_eq!(done.clone().due(NOW_S + PERIOD_S - 1), None);
        assert_eq!(done.clone().due(NOW_S + PERIOD_S).map(|next| next.began_s), Some(NOW_S + PERIOD_S));
        assert!(done.due(NOW_S - 2 * DAY_S).is_some(), "the clock was ahead");
    }

    #[test]
    fn a_pass_works_for_a_twentieth_of_the_time_and_for_a_quarter_when_it_is_late() {
        let (pass, ms) = (Progress::default().due(NOW_S).unwrap(), Duration::from_millis);
        assert_eq!([NOW_S, NOW_S + 5 * DAY_S].map(|now_s| pass.rest(ms(10), now_s)), [ms(190), ms(30)]);
    }
}
