//! The records that this node has yet to fetch (decision 0161). A node that takes a snapshot without them continues
//! each stream behind a gap. A read within a gap fails with [`ArchiveError::Rebuilding`].
//!
//! The file `gaps` lists them. A gap is filled from its start, with whole segment files.

#[cfg(test)]
mod tests;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};

use arc_swap::ArcSwap;
use tandem_encoding::{Record, encode};
use tandem_state::archive::{Stream, StreamHead};
use tandem_state::{ClusterTime, State};

use super::lost::LostRecords;
use super::record::{STREAMS, StoredRecord};
use super::sled_index::Base;
use super::store::ArchiveShared;
use super::{Archive, ArchiveError};
use crate::disk::{Disk, replace_file};
use crate::health::StoreKind;
use crate::segment::{Replacement, SegmentError};
use crate::version::read_stored;

const FILE: &str = "gaps";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Gap {
    #[n(1)]
    pub stream: Stream,
    /// The stream's head before the first missing record.
    #[n(2)]
    pub from: StreamHead,
    /// Its head after the last one.
    #[n(3)]
    pub to: StreamHead,
    /// The snapshot's time.
    #[n(4)]
    time: ClusterTime,
    /// The snapshot's log position.
    #[n(5)]
    pub(super) position: u64,
}

/// The gaps of all streams, each stream's oldest first.
#[derive(Debug)]
pub struct Gaps {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    all: ArcSwap<Vec<Gap>>,
}

impl Gaps {
    pub fn load(disk: &Arc<dyn Disk>, archive: &Path) -> Result<Gaps, SegmentError> {
        let path = archive.join(FILE);
        let all = match disk.read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(SegmentError::io(&path, error)),
            Ok(bytes) => read_stored(&bytes).map_err(|error| SegmentError::unreadable(&path, 0, &error))?,
        };
        Ok(Gaps { disk: Arc::clone(disk), path, all: ArcSwap::from_pointee(all) })
    }

    /// Only the writer thread calls this.
    fn store(&self, all: &[Gap]) -> Result<(), SegmentError> {
        let all = Vec::from_iter(all.iter().copied().filter(|gap| gap.from.count < gap.to.count));
        replace_file(&*self.disk, &self.path, &encode(&all))
            .map_err(|error| SegmentError::io(&self.path, error))?;
        self.all.store(Arc::new(all));
        Ok(())
    }

    pub fn as_lost(&self) -> Vec<LostRecords> {
        self.all.load().iter().copied().map(LostRecords::of_gap).collect()
    }

    pub fn missing_records(&self) -> u64 {
        self.all.load().iter().map(|gap| gap.to.count - gap.from.count).sum()
    }

    /// The stream's first gap that ends after the record `seq`.
    pub(super) fn after(&self, stream: Stream, seq: u64) -> Option<Gap> {
        self.all.load().iter().copied().find(|gap| gap.stream == stream && seq < gap.to.count)
    }

    pub(super) fn last(&self, stream: Stream) -> Option<Gap> {
        self.all.load().iter().copied().rfind(|gap| gap.stream == stream)
    }

    /// An open index begins here at the earliest.
    pub(super) fn base(&self, stream: Stream) -> Base {
        let base =
            |gap: Gap| Base { first: gap.to.count, until: gap.time.plus_ms(1), position: gap.position };
        self.last(stream).map(base).unwrap_or_default()
    }

    /// Fails if the record is in a gap.
    pub(super) fn check(&self, stream: Stream, seq: u64) -> Result<(), ArchiveError> {
        self.after(stream, seq).filter(|gap| gap.from.count <= seq).map_or(Ok(()), |gap| Err(gap.error()))
    }

    /// Fails if any stream has a gap.
    pub(super) fn check_none(&self) -> Result<(), ArchiveError> {
        self.all.load().first().map_or(Ok(()), |gap| Err(gap.error()))
    }
}

impl Gap {
    /// The gap between a stream's head and a state, if the state is ahead.
    pub(super) fn before(state: &State, stream: Stream, from: StreamHead) -> Option<Gap> {
        let to = state.archive.head(stream);
        (from.count < to.count).then_some(Gap {
            stream,
            from,
            to,
            time: state.time,
            position: state.position,
        })
    }

    fn error(&self) -> ArchiveError {
        ArchiveError::Rebuilding {
            percent: u8::try_from(self.from.count * 100 / self.to.count).unwrap_or(99),
        }
    }
}

impl ArchiveShared {
    /// Continues the streams behind these gaps. Blocks.
    pub(super) fn add_gaps(&self, new: Vec<Gap>) -> Result<(), ArchiveError> {
        self.on_writer(move |writer| {
            let (shared, health) = (Arc::clone(&writer.shared), Arc::clone(&writer.health));
            for store in &mut writer.stores {
                health.persist(StoreKind::Archive, || store.sync())?;
            }
            writer.reindex_moved()?;
            let all = [shared.gaps.all.load().as_slice(), &new].concat();
            health.persist(StoreKind::Archive, || shared.gaps.store(&all))?;
            for ((stream, store), written) in STREAMS.into_iter().zip(&mut writer.stores).zip(&shared.written)
            {
                health.persist(StoreKind::Archive, || store.skip_to(shared.gaps.base(stream).first))?;
                written.store(store.next(), Ordering::Release);
            }
            writer.moves += 1;
            writer.rebuild_index();
            Ok(())
        })
    }
}

impl Archive {
    /// The number of records that this node has yet to fetch from its peers.
    pub fn missing_records(&self) -> u64 {
        self.shared.gaps.missing_records()
    }

    /// Whether this node has yet to fetch or to index older records, which can take hours.
    pub fn lacks_history(&self) -> bool {
        self.missing_records() > 0 || self.shared.index().is_ok_and(|index| index.percent_done().is_some())
    }

    /// The stream's first gap that ends after the record `seq`.
    pub fn gap_after(&self, stream: Stream, seq: u64) -> Option<Gap> {
        self.shared.gaps.after(stream, seq)
    }

    /// The gap in which the record `seq` is.
    pub fn gap_at(&self, stream: Stream, seq: u64) -> Option<Gap> {
        self.gap_after(stream, seq).filter(|gap| gap.from.count <= seq)
    }

    pub fn gaps_as_lost(&self) -> Vec<LostRecords> {
        self.shared.gaps.as_lost()
    }

    pub fn next_gap(&self) -> Option<Gap> {
        self.shared.gaps.all.load().first().copied()
    }

    /// Stores the first records of the [next gap](Archive::next_gap), which the caller has verified. The first can be a
    /// floor. Blocks.
    pub fn fill(&self, gap: Gap, records: &[StoredRecord]) -> Result<(), ArchiveError> {
        let (stream, mut head, mut floor) = (gap.stream, gap.from, self.shared.floor(gap.stream));
        let mut file = None;
        for stored in records {
            if let Some(of_peer) = stored.as_floor() {
                // The log has the later records, so their floor waits for it.
                head = if of_peer.count < gap.to.count { of_peer } else { gap.to };
                (floor, file) = (head, None);
            } else {
                file.get_or_insert_with(|| Replacement::new(head.count)).add(head.count, &stored.0, None);
                head = StreamHead { count: head.count + 1, chain: stored.chain().unwrap_or_default() };
            }
        }
        // Repairs use the same temporary file.
        let _no_repair = self.shared.backups.write().unwrap_or_else(PoisonError::into_inner);
        self.shared.check_open()?;
        file.map(|file| Ok::<_, ArchiveError>(file.install(self.shared.reader(stream)?)?)).transpose()?;
        self.shared.change_store(stream, move |store| store.raise_floor(floor))?;
        self.shared.on_writer(move |writer| {
            let mut all = Vec::clone(&writer.shared.gaps.all.load());
            all.iter_mut().filter(|one| **one == gap).for_each(|one| one.from = head);
            Ok(writer.shared.gaps.store(&all)?)
        })
    }
}
