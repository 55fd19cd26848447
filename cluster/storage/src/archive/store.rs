//! The archive's write side: `apply` queues records, and the [`writer`](super::writer) writes and indexes them.

use std::path::Path;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use arc_swap::ArcSwap;
use tandem_state::archive::{ArchivePayload, Archived, Stream, StreamHead};
use tandem_state::privacy::Privacy;
use tandem_state::{NodeId, State};
use tokio::sync::oneshot;

use super::gaps::{Gap, Gaps};
use super::index::{Index, IndexKey};
use super::lost::LostRecords;
use super::periods::PeriodFiles;
use super::queue::Queue;
use super::rebuild::{Rebuild, RebuildStep};
use super::record::{PerStream, STREAMS, StoredRecord, directory, ordinal};
use super::sled_index::{Base, SledIndex};
use super::verify::VerifiedHeads;
use super::writer::Writer;
use super::{Archive, ArchiveError, SegmentId, index_slot};
use crate::archive::names::{self, Names};
use crate::damage::DamageList;
use crate::disk::Disk;
use crate::health::Health;
use crate::segment::{Cursor, Reader, SegmentError, Segments, Stores};
use crate::thread;

/// The state that readers share with the writer thread.
pub struct ArchiveShared {
    index: RwLock<IndexState>,
    pub(super) periods: PeriodFiles,
    pub(super) gaps: Gaps,
    pub(super) lost: ArcSwap<Vec<LostRecords>>,
    pub(super) stores: Arc<Stores>,
    /// The node whose folder in an object store has the moved segments.
    pub(super) node: OnceLock<NodeId>,
    readers: PerStream<Reader>,
    /// The number of records that the writer has passed to the kernel.
    pub(super) written: PerStream<AtomicU64>,
    pub damage: DamageList<SegmentId>,
    pub(super) verified: VerifiedHeads,
    pub(super) queue: Queue,
    progress: Mutex<Progress>,
    pub(super) progressed: Condvar,
    /// Held while the CDR catalogue is being changed.
    pub(super) catalog_writer: Mutex<()>,
    /// The expired records and the erasures, as of the last applied entry.
    pub(super) privacy: ArcSwap<Privacy>,
    /// Held during a [`cleanup`](super::cleanup), and while a period is being closed.
    pub(super) cleanup: Mutex<()>,
    /// Backups and repairs read-lock it, and a cleanup write-locks it to change a file.
    pub(super) backups: RwLock<()>,
}

/// Whether the index can be queried.
#[derive(Debug)]
pub(super) enum IndexState {
    Ready(Arc<SledIndex>),
    /// The percentage done.
    Rebuilding(u8),
    Closed,
}

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The number of appends that `apply` has queued. `indexed` counts those completed.
    queued: u64,
    pub(super) indexed: u64,
    pub(super) failed: Option<String>,
}

/// The handle through which `apply` appends.
pub struct ArchiveStore {
    heads: PerStream<StreamHead>,
    fetched_names: Names,
    fetched_lost: Vec<LostRecords>,
    shared: Arc<ArchiveShared>,
}

/// A record that is queued for writing.
pub(crate) struct PendingRecord {
    pub stream: Stream,
    pub key: IndexKey,
    pub stored: StoredRecord,
}

impl ArchiveStore {
    /// Opens or creates the archive in `path`, updates its index and starts the writer thread.
    pub fn open(
        disk: &Arc<dyn Disk>,
        health: &Arc<Health>,
        path: &Path,
        segment_bytes: u64,
    ) -> Result<ArchiveStore, ArchiveError> {
        let mut heads = PerStream::<StreamHead>::default();
        let (mut stores, damage) = (Vec::new(), DamageList::new("archive"));
        let (gaps, object_stores) = (Gaps::load(disk, path)?, Arc::default());
        for (stream, head) in STREAMS.into_iter().zip(&mut heads) {
            let directory = path.join(directory(stream));
            let mut store = open_store(disk, &directory, segment_bytes, &|first, why| {
                damage.report((stream, first), &why)
            })?;
            store.use_stores(&object_stores);
            store.load_floor()?;
            if store.oldest() > store.floor().count {
                return Err(missing_records(&directory, store.floor().count, store.oldest()));
            }
            store.skip_to(gaps.base(stream).first)?;
            let behind_gap = gaps.last(stream).map(|gap| gap.to).filter(|head| head.count == store.next());
            *head = behind_gap.map_or_else(|| last_head(&store), Ok)?;
            stores.push(store);
        }
        let periods = PeriodFiles::open(path, heads.map(|head| head.count));
        let periods = periods.map_err(|error| SegmentError::io(path, error))?;
        let index_path = index_slot::selected(path);
        let (index, rebuild) = open_index(&index_path, &stores, &gaps, bases(&periods, &gaps));
        let readers = reader_array(&stores)?;
        let shared = Arc::new(ArchiveShared {
            index: RwLock::new(index),
            periods,
            gaps,
            lost: ArcSwap::default(),
            stores: object_stores,
            node: OnceLock::new(),
            readers,
            written: heads.map(|head| AtomicU64::new(head.count)),
            damage,
            verified: VerifiedHeads::default(),
            queue: Queue::default(),
            progress: Mutex::default(),
            progressed: Condvar::new(),
            catalog_writer: Mutex::default(),
            privacy: ArcSwap::default(),
            cleanup: Mutex::default(),
            backups: RwLock::default(),
        });
        let health = Arc::clone(health);
        let writer = Writer { stores, shared: Arc::clone(&shared), health, index_path, rebuild, moves: 0 };
        thread::start(writer).map_err(|e| ArchiveError::Storage(e.to_string()))?;
        Ok(ArchiveStore { heads, fetched_names: Names::new(), fetched_lost: Vec::new(), shared })
    }

    /// A handle for readers.
    pub fn reader(&self) -> Archive {
        Archive { shared: Arc::clone(&self.shared) }
    }

    /// Hides the records that have expired or are erased in this state.
    pub fn follow(&self, state: &State) {
        self.shared.follow(state);
    }

    /// A stream's head, including queued records.
    pub fn head(&self, stream: Stream) -> StreamHead {
        self.heads.get(ordinal(stream)).copied().unwrap_or_default()
    }

    /// Checks that a stream has at least the `count` records that a snapshot requires.
    pub fn check_reaches(&self, stream: Stream, count: u64) -> Result<(), ArchiveError> {
        let found = self.head(stream).count;
        if found >= count {
            return Ok(());
        }
        Err(missing_records(self.shared.reader(stream)?.directory(), found, count))
    }

    /// Queues the records from `apply`. Skips records that are already stored, as after a restart. A gap is an error.
    pub fn append(&mut self, records: &[Archived]) -> Result<(), ArchiveError> {
        let mut pending = Vec::new();
        for Archived { record, bytes } in records {
            let head = self.head_mut(record.stream);
            if record.seq < head.count {
                continue;
            }
            if record.seq > head.count {
                let why =
                    format!("{:?} {} follows {}: records are missing", record.stream, record.seq, head.count);
                return Err(ArchiveError::Storage(why));
            }
            *head = head.after(bytes);
            let stored = StoredRecord::new(head.chain, bytes);
            pending.push(PendingRecord { stream: record.stream, key: IndexKey::from(record), stored });
        }
        self.enqueue(pending)
    }

    /// Appends records from a peer or a backup. Each must continue its stream's sequence and hash chain.
    pub fn append_fetched(&mut self, stream: Stream, records: Vec<StoredRecord>) -> Result<(), ArchiveError> {
        let mut pending = Vec::new();
        for stored in records {
            let record = if stored.as_floor().is_some() { None } else { Some(stored.decode()?) };
            let head = self.head_mut(stream);
            let is_next =
                record.as_ref().is_none_or(|record| record.stream == stream && record.seq == head.count);
            let Some(next) = stored.follow(*head).filter(|_| is_next) else {
                return Err(ArchiveError::Storage("a fetched record is not the next of its stream".into()));
            };
            *head = next;
            self.fetched_names.extend(record.as_ref().and_then(names::named_in));
            // A floor is not indexed.
            let key = record.as_ref().map_or(IndexKey::None, IndexKey::from);
            if let Some(record) = record.filter(|record| record.payload == ArchivePayload::Lost) {
                LostRecords { stream, first: record.seq, end: record.seq + 1, position: record.position }
                    .add_to(&mut self.fetched_lost);
            }
            pending.push(PendingRecord { stream, key, stored });
        }
        self.enqueue(pending)
    }

    /// Continues each stream at this state's head. The records before it are to be [fetched later](super::gaps).
    pub(crate) async fn skip_to(&mut self, state: &State) -> Result<(), ArchiveError> {
        let gaps = STREAMS.into_iter().filter_map(|stream| Gap::before(state, stream, self.head(stream)));
        let (gaps, shared) = (Vec::from_iter(gaps), Arc::clone(&self.shared));
        let added = gaps.clone();
        tokio::task::spawn_blocking(move || shared.add_gaps(added)).await.map_err(|_| closed())??;
        gaps.into_iter().for_each(|gap| *self.head_mut(gap.stream) = gap.to);
        Ok(())
    }

    /// The nodes that the fetched events name.
    pub fn fetched_names(&self) -> Names {
        self.fetched_names.clone()
    }

    /// The placeholders among the fetched records.
    pub fn fetched_lost(&self) -> &[LostRecords] {
        &self.fetched_lost
    }

    fn head_mut(&mut self, stream: Stream) -> &mut StreamHead {
        let [cdrs, events, audit, ledger, chat, queues] = &mut self.heads;
        match stream {
            Stream::Cdrs => cdrs,
            Stream::Events => events,
            Stream::Audit => audit,
            Stream::Ledger => ledger,
            Stream::Chat => chat,
            Stream::Queues => queues,
        }
    }

    fn enqueue(&self, pending: Vec<PendingRecord>) -> Result<(), ArchiveError> {
        if pending.is_empty() {
            return Ok(());
        }
        let mut progress = self.shared.progress();
        if let Some(why) = &progress.failed {
            return Err(ArchiveError::Storage(why.clone()));
        }
        progress.queued += 1;
        drop(progress);
        self.shared.queue.push(pending).map_err(|_| closed())
    }

    /// A handle that can make all queued records durable.
    pub fn sync_handle(&self) -> ArchiveSync {
        ArchiveSync { shared: Arc::clone(&self.shared) }
    }
}

/// The error for the missing records `from..end` of the stream in `directory`.
fn missing_records(directory: &Path, from: u64, end: u64) -> ArchiveError {
    let what = format!("the records {from} to {}", end.saturating_sub(1));
    SegmentError::Missing { path: directory.to_owned(), what }.into()
}

pub(super) fn closed() -> ArchiveError {
    ArchiveError::Storage("the archive is closed".into())
}

/// See [`ArchiveStore::sync_handle`].
#[derive(Clone)]
pub struct ArchiveSync {
    shared: Arc<ArchiveShared>,
}

impl ArchiveSync {
    pub async fn sync(&self) -> Result<(), ArchiveError> {
        let (reply, response) = oneshot::channel();
        self.shared.queue.sync(reply).map_err(|_| closed())?;
        response.await.map_err(|_| closed())?.map_err(ArchiveError::Storage)
    }

    /// Syncs and closes the files.
    pub async fn close(&self) {
        let (reply, response) = oneshot::channel();
        if self.shared.queue.stop(reply).is_ok() {
            let _ = response.await;
        }
    }
}

impl ArchiveShared {
    pub fn index(&self) -> Result<Index, ArchiveError> {
        let first = STREAMS.map(|stream| self.first_visible(stream));
        Ok(Index::new(self.open_index()?, self.periods.closed(), first))
    }

    /// Where a new open index begins.
    pub(super) fn new_bases(&self) -> PerStream<Base> {
        let (mut bases, open) = (bases(&self.periods, &self.gaps), self.open_index_as_it_is());
        // A missing period is built by itself, and does not burden the open index.
        for (stream, base) in STREAMS.into_iter().zip(&mut bases) {
            *base = base.max(open.as_ref().map(|open| open.base(stream)).unwrap_or_default());
        }
        bases
    }

    /// The open index. One that a read has found damaged is rebuilt.
    pub(super) fn open_index(&self) -> Result<Arc<SledIndex>, ArchiveError> {
        let index = self.open_index_as_it_is()?;
        if index.failure().is_none() {
            return Ok(index);
        }
        self.queue.run(Box::new(Writer::rebuild_failed_index)).map_err(|_| closed())?;
        Err(ArchiveError::Rebuilding { percent: 0 })
    }

    pub(super) fn open_index_as_it_is(&self) -> Result<Arc<SledIndex>, ArchiveError> {
        match &*self.index.read().unwrap_or_else(PoisonError::into_inner) {
            IndexState::Ready(index) => Ok(Arc::clone(index)),
            IndexState::Rebuilding(percent) => Err(ArchiveError::Rebuilding { percent: *percent }),
            IndexState::Closed => Err(closed()),
        }
    }

    /// The index, after waiting for it to include the records queued before this call.
    pub(crate) fn current_index(&self) -> Result<Index, ArchiveError> {
        self.open_index()?;
        self.wait_indexed();
        self.index()
    }

    /// Ends long work once the node stops.
    pub(super) fn check_open(&self) -> Result<(), ArchiveError> {
        let is_closed =
            matches!(*self.index.read().unwrap_or_else(PoisonError::into_inner), IndexState::Closed);
        if is_closed { Err(closed()) } else { Ok(()) }
    }

    pub(super) fn set_index(&self, state: IndexState) {
        let percent = if let IndexState::Rebuilding(percent) = state { f64::from(percent) } else { 100.0 };
        metrics::gauge!("tandem_archive_index_percent").set(percent);
        *self.index.write().unwrap_or_else(PoisonError::into_inner) = state;
    }

    /// The percentage done, if the index or a missing period is being rebuilt.
    pub fn rebuilding(&self) -> Option<u8> {
        match self.index() {
            Ok(index) => index.percent_done(),
            Err(ArchiveError::Rebuilding { percent }) => Some(percent),
            Err(_) => None,
        }
    }

    pub fn reader(&self, stream: Stream) -> Result<&Reader, ArchiveError> {
        self.readers.get(ordinal(stream)).ok_or_else(closed)
    }

    /// Waits, for at most 2 s, until the records queued before this call are indexed.
    pub fn wait_indexed(&self) {
        self.queue.expedite();
        let progress = self.progress();
        let target = progress.queued;
        let behind = |progress: &mut Progress| progress.indexed < target && progress.failed.is_none();
        let waited = self.progressed.wait_timeout_while(progress, Duration::from_secs(2), behind);
        drop(waited);
    }

    pub(super) fn progress(&self) -> std::sync::MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where the closed periods and the gaps of each stream end.
fn bases(periods: &PeriodFiles, gaps: &Gaps) -> PerStream<Base> {
    let mut bases = periods.closed().bases();
    STREAMS.into_iter().zip(&mut bases).for_each(|(stream, base)| *base = base.max(gaps.base(stream)));
    bases
}

fn reader_array(stores: &[Segments]) -> Result<PerStream<Reader>, ArchiveError> {
    let readers: Vec<Reader> = stores.iter().map(Segments::reader).collect();
    readers.try_into().map_err(|_| ArchiveError::Storage("a stream is missing".into()))
}

/// Opens a stream's store. If its last file is damaged, passes that file's first record and the cause to `report`.
fn open_store(
    disk: &Arc<dyn Disk>,
    directory: &Path,
    segment_bytes: u64,
    report: &dyn Fn(u64, String),
) -> Result<Segments, SegmentError> {
    let open = || Segments::open(disk, directory, segment_bytes, false, &mut |_, _, _| Ok(()));
    match open() {
        Err(error @ SegmentError::Corrupt { .. }) => {
            let Some(first) = Segments::close_damaged(&**disk, directory)? else { return Err(error) };
            report(first, error.cause());
            open()
        }
        opened => opened,
    }
}

/// Derives a stream's head from its last record.
fn last_head(store: &Segments) -> Result<StreamHead, ArchiveError> {
    if store.next() == store.floor().count {
        return Ok(store.floor());
    }
    let last = store.next().saturating_sub(1).max(store.oldest());
    let reader = store.reader();
    let payload = match reader.scan(&mut Cursor::at(last)) {
        Ok(mut scanned) => scanned.pop().map(|record| record.payload),
        // The damage may be in an earlier record of the file.
        Err(error) => Some(reader.intact_records(&reader.file_of(last)?)?.remove(&last).ok_or(error)?),
    };
    let chain = payload.and_then(|payload| StoredRecord(payload).chain());
    Ok(StreamHead { count: store.next(), chain: chain.unwrap_or_default() })
}

/// An index that lags by at most this many records catches up before the node starts.
const STARTUP_CATCH_UP_MAX: u64 = 20_000;

/// Opens the index and catches it up if that is quick. Otherwise starts a background rebuild. A broken index never
/// prevents the node from starting.
fn open_index(
    path: &Path,
    stores: &[Segments],
    gaps: &Gaps,
    bases: PerStream<Base>,
) -> (IndexState, Option<Rebuild>) {
    // An earlier process may have discarded an index and exited before deleting it.
    if let Err(error) = SledIndex::remove_discarded(path).and(index_slot::remove(&index_slot::other(path))) {
        tracing::warn!(%error, "cannot delete a discarded archive index");
    }
    let opened = if path.exists() { SledIndex::open(path) } else { SledIndex::recreate(path, bases) };
    let opened = opened.and_then(|index| check_and_catch_up(Arc::new(index), path, stores, gaps));
    opened.unwrap_or_else(|error| {
        tracing::warn!(%error, "the archive's index is unusable; rebuilding it");
        (IndexState::Rebuilding(0), Some(Rebuild::from_scratch(path, bases)))
    })
}

fn check_and_catch_up(
    index: Arc<SledIndex>,
    path: &Path,
    stores: &[Segments],
    gaps: &Gaps,
) -> Result<(IndexState, Option<Rebuild>), ArchiveError> {
    let mut behind = 0;
    for (stream, store) in STREAMS.into_iter().zip(stores) {
        let (oldest, next) = index.range(stream)?;
        let first = store.floor().count.max(index.base(stream).first);
        let has_gap = index.base(stream).first < gaps.base(stream).first;
        if has_gap || next > store.next() || (oldest < next && oldest > first) {
            return Err(ArchiveError::Storage(format!("the index does not match the stored {stream:?}")));
        }
        behind += store.next() - next.max(store.floor().count);
    }
    if index.is_bloated(stores.iter().map(Segments::bytes).sum()) {
        return Err(ArchiveError::Storage("the index is much larger than the records".into()));
    }
    let mut rebuild = Rebuild::resume(Arc::clone(&index), path, stores)?;
    if behind > STARTUP_CATCH_UP_MAX {
        tracing::warn!(records = behind, "the archive's index is behind; updating it in the background");
        return Ok((IndexState::Rebuilding(0), Some(rebuild)));
    }
    // Each step consumes a chunk of a file, so the loop terminates.
    while let RebuildStep::InProgress(_, pause) = rebuild.step(stores) {
        if !pause.is_zero() {
            return Err(ArchiveError::Storage("cannot update the index".into()));
        }
    }
    Ok((IndexState::Ready(index), None))
}
