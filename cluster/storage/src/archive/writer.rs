//! The archive's writer thread: writes queued records to the segments, then indexes them.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::oneshot;

use super::ArchiveError;
use super::index::IndexEntry;
use super::queue::WriteBatch;
use super::rebuild::{Rebuild, RebuildStep, index_entries};
use super::record::{STREAMS, directory, ordinal};
use super::store::{ArchiveShared, IndexState, PendingRecord};
use crate::health::{Health, StoreKind};
use crate::segment::{Cursor, Segments};
use crate::thread::Worker;

/// Owns one segment store per stream.
pub(crate) struct Writer {
    pub stores: Vec<Segments>,
    pub shared: Arc<ArchiveShared>,
    pub health: Arc<Health>,
    pub(crate) index_path: PathBuf,
    /// Set while the index is behind or unusable.
    pub(crate) rebuild: Option<Rebuild>,
    /// Counts the times that records have moved to another file, or have been repaired.
    pub moves: u64,
}

/// A stream is synced once it has more unsynced bytes than this, because they are kept in memory.
const UNSYNCED_MAX: usize = 1024 * 1024;
/// The most new records in one batch of sled, which keeps a copy of a page for each row until the batch ends.
const INDEXED_MAX: usize = 256;

impl Worker for Writer {
    const NAME: &'static str = "archive";

    /// Runs until it is stopped. During an index rebuild, it waits for records only until the next step is due.
    fn run(mut self) {
        let mut timeout = Duration::ZERO;
        loop {
            let queue = &self.shared.queue;
            let round = if self.rebuild.is_some() { queue.take_within(timeout) } else { queue.take() };
            if let Some(reply) = self.write_batch(round) {
                return self.close(reply);
            }
            timeout = self.rebuild_step();
        }
    }

    #[cfg(feature = "faults")]
    async fn simulate(mut self) {
        let shared = Arc::clone(&self.shared);
        loop {
            shared.queue.batch_ready().await;
            if let Some(reply) = self.write_batch(shared.queue.take_within(Duration::ZERO)) {
                return self.close(reply);
            }
            self.rebuild_step();
        }
    }
}

impl Writer {
    fn close(self, reply: oneshot::Sender<()>) {
        self.shared.set_index(IndexState::Closed);
        drop(self);
        let _ = reply.send(());
    }

    fn write_batch(&mut self, round: WriteBatch) -> Option<oneshot::Sender<()>> {
        let WriteBatch { appends, syncs, tasks, stop, .. } = round;
        let count = appends.len() as u64;
        let result = self.write(appends, !syncs.is_empty() || stop.is_some()).map_err(|e| e.to_string());
        if let Err(why) = &result {
            tracing::error!(alert = "node_disk", why, "cannot write the archive");
        }
        let mut progress = self.shared.progress();
        progress.indexed += count;
        progress.failed = progress.failed.take().or(result.err());
        let outcome = progress.failed.clone().map_or(Ok(()), Err);
        drop(progress);
        self.shared.progressed.notify_all();
        for reply in syncs {
            let _ = reply.send(outcome.clone());
        }
        if outcome.is_ok() {
            tasks.into_iter().for_each(|task| task(self));
        }
        stop
    }

    /// Does one step of an index rebuild. Returns the delay before the next step.
    fn rebuild_step(&mut self) -> Duration {
        let Some(rebuild) = &mut self.rebuild else { return Duration::ZERO };
        let step = rebuild.step(&self.stores);
        if let Some((stream, seq, why)) = rebuild.take_damage() {
            self.shared.report_damage(stream, seq, &why);
        }
        match step {
            RebuildStep::InProgress(percent, pause) => {
                self.shared.set_index(IndexState::Rebuilding(percent));
                pause
            }
            RebuildStep::Done(index) => {
                tracing::warn!("the archive's index is rebuilt");
                self.shared.set_index(IndexState::Ready(index));
                self.rebuild = None;
                Duration::ZERO
            }
        }
    }

    /// Adds records to the index. If that fails, discards the index and rebuilds it.
    fn index(&mut self, records: &[IndexEntry]) {
        if self.rebuild.is_some() || records.is_empty() {
            return;
        }
        if let Err(error) = self.shared.open_index_as_it_is().and_then(|index| index.put(records)) {
            self.rebuild_after(&error);
        }
    }

    pub(super) fn rebuild_failed_index(&mut self) {
        if let Some(error) = self.shared.open_index_as_it_is().ok().and_then(|index| index.failure().cloned())
        {
            self.rebuild_after(&error);
        }
    }

    fn rebuild_after(&mut self, error: &ArchiveError) {
        tracing::error!(%error, "the archive's index failed; rebuilding it in the background");
        metrics::counter!("tandem_archive_index_lost_total").increment(1);
        self.rebuild_index();
    }

    /// Discards the index, and builds a new one in the background.
    pub(super) fn rebuild_index(&mut self) {
        let bases = self.shared.new_bases();
        self.shared.set_index(IndexState::Rebuilding(0));
        self.rebuild = Some(Rebuild::from_scratch(&self.index_path, bases));
    }

    fn write(&mut self, appends: Vec<Vec<PendingRecord>>, sync: bool) -> Result<(), ArchiveError> {
        let health = &self.health;
        for store in self.stores.iter_mut().filter(|store| store.is_full()) {
            health.persist(StoreKind::Archive, || store.roll())?;
        }
        let (mut records, mut bytes) = (Vec::new(), STREAMS.map(|_| 0_u64));
        for pending in appends.into_iter().flatten() {
            let Some(store) = self.stores.get_mut(ordinal(pending.stream)) else { continue };
            if let Some(floor) = pending.stored.as_floor() {
                health.persist(StoreKind::Archive, || store.raise_floor(floor))?;
                continue;
            }
            let seq = store.next();
            let location = store.append(&pending.stored.0)?;
            if let Some(sum) = bytes.get_mut(ordinal(pending.stream)) {
                *sum += pending.stored.0.len() as u64;
            }
            records.push(IndexEntry { stream: pending.stream, seq, location, key: pending.key });
        }
        for (store, written) in self.stores.iter_mut().zip(&self.shared.written) {
            let sync = sync || store.unsynced() > UNSYNCED_MAX;
            health.persist(StoreKind::Archive, || {
                if sync { store.sync().and_then(|()| store.mark()) } else { store.write() }
            })?;
            written.store(store.next(), Ordering::Release);
        }
        metrics::counter!("tandem_archive_records_total").increment(records.len() as u64);
        for (stream, sum) in STREAMS.into_iter().zip(bytes).filter(|(_, sum)| *sum > 0) {
            metrics::counter!("tandem_archive_bytes_total", "stream" => directory(stream)).increment(sum);
        }
        records.chunks(INDEXED_MAX).for_each(|records| self.index(records));
        self.reindex_moved()
    }

    /// Reindexes records that moved to a new file after a failed sync, including those of earlier batches. A rebuild in
    /// progress may have indexed their old locations, so it restarts.
    pub(super) fn reindex_moved(&mut self) -> Result<(), ArchiveError> {
        let mut entries = Vec::new();
        for (stream, store) in STREAMS.into_iter().zip(&mut self.stores) {
            let first = store.take_moved().iter().map(|moved| moved.number).min();
            if let Some(first) = first {
                self.moves += 1;
                let mut cursor = Cursor::at(first);
                while cursor.number() < store.next() {
                    entries.extend(index_entries(stream, store.reader().scan(&mut cursor)?)?);
                }
            }
        }
        if self.rebuild.is_some() && !entries.is_empty() {
            self.rebuild = Some(Rebuild::from_scratch(&self.index_path, self.shared.new_bases()));
        }
        self.index(&entries);
        Ok(())
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.shared.queue.close();
    }
}
