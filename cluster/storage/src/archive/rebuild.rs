//! Rebuilds the index from the segments. The writer thread does one chunk between batches, so `apply` continues.
//!
//! Until the rebuild is done, reads that need the index get [`ArchiveError::Rebuilding`] with the progress.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use tandem_state::archive::Stream;
use tokio::time::Instant;

use super::ArchiveError;
use super::index::{IndexEntry, IndexKey};
use super::record::{PerStream, STREAMS, StoredRecord};
use super::sled_index::{Base, SledIndex};
use crate::segment::{Cursor, ScannedRecord, Segments};

/// An index rebuild in progress.
pub(crate) struct Rebuild {
    directory: PathBuf,
    /// Where a new index begins.
    bases: PerStream<Base>,
    state: RebuildState,
    /// The record that the last step could not read, and the cause.
    damage: Option<(Stream, u64, String)>,
}

enum RebuildState {
    /// No index is available. Create one at this time.
    Wait(Instant),
    /// Indexing the records that `index` lacks.
    Index { index: Arc<SledIndex>, cursors: Box<PerStream<Cursor>>, already: u64 },
}

/// The result of one step.
pub(crate) enum RebuildStep {
    /// The percentage done, and the delay before the next step.
    InProgress(u8, Duration),
    /// The index is complete.
    Done(Arc<SledIndex>),
}

/// The delay before a new index is created, and between failed attempts.
const RETRY_DELAY: Duration = Duration::from_secs(2);

impl Rebuild {
    /// Catches up an index that is behind the segments.
    pub(crate) fn resume(
        index: Arc<SledIndex>,
        directory: &Path,
        stores: &[Segments],
    ) -> Result<Rebuild, ArchiveError> {
        let bases = STREAMS.map(|stream| index.base(stream));
        let state = RebuildState::begin(index, stores)?;
        Ok(Rebuild { directory: directory.to_owned(), bases, state, damage: None })
    }

    /// Discards the index at once, and starts an empty one after a delay in which readers release the old one.
    pub(crate) fn from_scratch(directory: &Path, bases: PerStream<Base>) -> Rebuild {
        if let Err(error) = SledIndex::discard(directory) {
            tracing::warn!(%error, "cannot move the unusable archive index out of the way");
        }
        let state = RebuildState::Wait(Instant::now() + RETRY_DELAY);
        Rebuild { directory: directory.to_owned(), bases, state, damage: None }
    }

    /// The damage that has made a step fail, if any.
    pub(crate) fn take_damage(&mut self) -> Option<(Stream, u64, String)> {
        self.damage.take()
    }

    /// Indexes one chunk of each stream.
    pub(crate) fn step(&mut self, stores: &[Segments]) -> RebuildStep {
        match self.try_step(stores) {
            Ok(step) => step,
            Err(error) => {
                tracing::warn!(%error, "cannot rebuild the archive's index; retrying");
                self.state = RebuildState::Wait(Instant::now() + RETRY_DELAY);
                RebuildStep::InProgress(0, RETRY_DELAY)
            }
        }
    }

    fn try_step(&mut self, stores: &[Segments]) -> Result<RebuildStep, ArchiveError> {
        match &mut self.state {
            RebuildState::Wait(until) => {
                let left = until.saturating_duration_since(Instant::now());
                if left.is_zero() {
                    let index = Arc::new(SledIndex::recreate(&self.directory, self.bases)?);
                    self.state = RebuildState::begin(index, stores)?;
                }
                Ok(RebuildStep::InProgress(0, left))
            }
            RebuildState::Index { index, cursors, already } => {
                let mut progressed = false;
                for ((stream, store), cursor) in STREAMS.into_iter().zip(stores).zip(cursors.iter_mut()) {
                    let scanned = store.reader().scan_written(cursor, store.next());
                    let damage = scanned.as_ref().err().filter(|error| error.is_damage());
                    self.damage = damage.map(|error| (stream, cursor.number(), error.cause()));
                    let records = scanned?;
                    progressed |= !records.is_empty();
                    index.put(&index_entries(stream, records)?)?;
                }
                if !progressed {
                    return Ok(RebuildStep::Done(Arc::clone(index)));
                }
                let done = cursors.iter().map(Cursor::number).sum::<u64>().saturating_sub(*already);
                let total = stores.iter().map(Segments::next).sum::<u64>().saturating_sub(*already);
                let percent = done.saturating_mul(100).checked_div(total).unwrap_or(100);
                Ok(RebuildStep::InProgress(u8::try_from(percent).unwrap_or(100), Duration::ZERO))
            }
        }
    }
}

impl RebuildState {
    fn begin(index: Arc<SledIndex>, stores: &[Segments]) -> Result<RebuildState, ArchiveError> {
        let mut cursors = [Cursor::at(0); STREAMS.len()];
        for ((stream, store), cursor) in STREAMS.into_iter().zip(stores).zip(&mut cursors) {
            *cursor = Cursor::at(index.next(stream)?.max(store.floor().count));
        }
        let already = cursors.iter().map(Cursor::number).sum();
        Ok(RebuildState::Index { index, cursors: Box::new(cursors), already })
    }
}

/// Builds the index entries of records.
pub(crate) fn index_entries(
    stream: Stream,
    records: Vec<ScannedRecord>,
) -> Result<Vec<IndexEntry>, ArchiveError> {
    let of = |record: ScannedRecord| {
        let key = IndexKey::from(&StoredRecord(record.payload).decode()?);
        Ok(IndexEntry { stream, seq: record.number, location: record.location, key })
    };
    records.into_iter().map(of).collect()
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use tandem_state::archive::{ArchivePayload, ArchiveRecord, AuditRecord};
    use tandem_state::{ClusterTime, NodeId, Principal};

    use super::*;
    use crate::archive::store::ArchiveStore;
    use crate::archive::{Archive, Page};
    use crate::disk::system;

    fn audit(seq: u64) -> ArchiveRecord {
        let payload = ArchivePayload::Audit(AuditRecord {
            at: ClusterTime(seq),
            principal: Principal::Node(NodeId(1)),
            action: format!("action {seq}"),
            change: None,
            client: None,
        });
        ArchiveRecord { stream: Stream::Audit, seq, position: seq + 1, payload }
    }

    fn open(dir: &Path) -> ArchiveStore {
        ArchiveStore::open(&system(), &Arc::default(), dir, 64 * 1024).unwrap()
    }

    fn newest(archive: &Archive) -> Result<Page<AuditRecord>, ArchiveError> {
        archive.audit(None, 1)
    }

    async fn filled(dir: &Path, count: u64) {
        let mut store = open(dir);
        for seq in 0..count {
            store.append(&[audit(seq).into()]).unwrap();
        }
        store.sync_handle().close().await;
    }

    /// Polls until the index is ready. Returns the number of `Rebuilding` errors, and the first page.
    fn wait_for_index(archive: &Archive) -> (usize, Page<AuditRecord>) {
        let mut reported = 0;
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            match newest(archive) {
                Ok(page) => return (reported, page),
                Err(ArchiveError::Rebuilding { percent }) if percent <= 100 => reported += 1,
                Err(error) => panic!("{error}"),
            }
            assert!(Instant::now() < deadline, "the rebuild timed out");
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_corrupt_index_is_rebuilt_while_records_are_appended_and_fetched() {
        let dir = tempfile::tempdir().unwrap();
        filled(dir.path(), 1500).await;
        let index = dir.path().join("index");
        std::fs::remove_dir_all(&index).unwrap();
        std::fs::write(&index, b"no directory").unwrap();
        let mut store = open(dir.path());
        let archive = store.reader();
        assert_eq!(newest(&archive), Err(ArchiveError::Rebuilding { percent: 0 }));
        store.append(&[audit(1500).into()]).unwrap();
        let fetched = archive.shared.stored_from(Stream::Audit, 1499, 1000).unwrap();
        assert_eq!(fetched.len(), 2, "peers need no index");
        let (reported, page) = wait_for_index(&archive);
        assert!(reported > 0);
        assert_eq!(page.items[0].action, "action 1500");
        store.append(&[audit(1501).into()]).unwrap();
        assert_eq!(newest(&archive).unwrap().items[0].action, "action 1501");
        store.sync_handle().close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_index_that_fails_a_query_is_rebuilt() {
        let dir = tempfile::tempdir().unwrap();
        filled(dir.path(), 10).await;
        let store = open(dir.path());
        let archive = store.reader();
        let read = archive.shared.open_index().unwrap().read_damaged_page();
        assert_eq!(read, Err(ArchiveError::Rebuilding { percent: 0 }));
        let (reported, page) = wait_for_index(&archive);
        assert!(reported > 0 && page.items[0].action == "action 9");
        store.sync_handle().close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_index_ahead_of_its_records_stays_discarded_after_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        filled(dir.path(), 10).await;
        // A power cut lost the records but not the index. The same sequence numbers are reused at other locations.
        std::fs::remove_dir_all(dir.path().join("audit")).unwrap();
        let mut store = open(dir.path());
        for seq in 0..12 {
            store
                .append(&[audit(seq * 1_000_000)].map(|record| ArchiveRecord { seq, ..record }.into()))
                .unwrap();
        }
        assert_eq!(newest(&store.reader()), Err(ArchiveError::Rebuilding { percent: 0 }));
        store.sync_handle().close().await;
        let store = open(dir.path());
        let page = store.reader().audit(None, 100).unwrap();
        assert_eq!(page.items.len(), 12);
        assert_eq!(page.items[5].action, "action 6000000");
        store.sync_handle().close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_index_that_is_slightly_behind_catches_up_before_the_start() {
        let dir = tempfile::tempdir().unwrap();
        filled(dir.path(), 10).await;
        std::fs::remove_dir_all(dir.path().join("index")).unwrap();
        let store = open(dir.path());
        assert_eq!(newest(&store.reader()).unwrap().items[0].action, "action 9");
        store.sync_handle().close().await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn the_error_for_missing_records_names_their_directory() {
        let dir = tempfile::tempdir().unwrap();
        filled(dir.path(), 3000).await;
        let store = open(dir.path());
        store.check_reaches(Stream::Audit, 3000).unwrap();
        let error = store.check_reaches(Stream::Audit, 3001).unwrap_err().to_string();
        let audit = dir.path().join("audit");
        assert!(error.contains(&format!("{} lacks the records 3000 to 3000", audit.display())), "{error}");
        store.sync_handle().close().await;
        std::fs::remove_file(audit.join("00000000000000000000.seg")).unwrap();
        let error =
            ArchiveStore::open(&system(), &Arc::default(), dir.path(), 64 * 1024).err().unwrap().to_string();
        assert!(error.contains("lacks the records 0 to ") && error.contains("cluster remove"), "{error}");
    }
}
