//! The index of Raft log entries, each of which is in memory, in a segment file, or both.

use std::collections::VecDeque;
use std::ops::Range;

use tandem_storage::segment::Location;

use super::log_files::LogFiles;
use super::{Entry, LogId, Vote};

/// The log as the Raft core sees it. The disk may lag behind.
#[derive(Debug, Default)]
pub(crate) struct LogIndex {
    pub(crate) vote: Option<Vote>,
    pub(crate) committed: Option<LogId>,
    pub(crate) purged: Option<LogId>,
    pub(crate) files: LogFiles,
    slots: VecDeque<Slot>,
    /// Entries before this index are not kept in memory.
    cached_from: u64,
    cached_bytes: u64,
}

#[derive(Debug)]
struct Slot {
    log_id: LogId,
    /// Identifies the append that wrote the entry, because an index is reused after truncation.
    ticket: u64,
    location: Option<Location>,
    entry: Option<Entry>,
}

/// An entry, or its location on disk.
#[derive(Debug, Clone)]
pub(crate) enum EntrySource {
    Memory(Entry),
    Disk(Location),
}

/// The cache size for entries that are already on disk, for replication and apply. A reader that lags further reads the
/// disk.
const CACHE_BYTES: u64 = 8 * 1024 * 1024;
/// The most entries in that cache. Lease renewals are so small that it would otherwise grow for a long time.
const CACHE_ENTRIES: u64 = 4_096;

impl Slot {
    /// The approximate memory that evicting the entry would free; 0 until it is on disk.
    fn cached_bytes(&self) -> u64 {
        self.location.filter(|_| self.entry.is_some()).map_or(0, |location| location.size)
    }
}

impl LogIndex {
    pub(crate) fn first_index(&self) -> Option<u64> {
        self.slots.front().map(|slot| slot.log_id.index)
    }

    pub(crate) fn last_log_id(&self) -> Option<LogId> {
        self.slots.back().map(|slot| slot.log_id).or(self.purged)
    }

    /// The ID of the entry at this index, unless it was purged.
    pub(crate) fn id_at(&self, index: u64) -> Option<LogId> {
        let offset = usize::try_from(index.checked_sub(self.first_index()?)?).ok()?;
        self.slots.get(offset).map(|slot| slot.log_id)
    }

    /// The last entry that is on disk and was not purged.
    pub(crate) fn durable(&self) -> Option<LogId> {
        self.slots.iter().rev().find(|slot| slot.location.is_some()).map(|slot| slot.log_id)
    }

    /// Appends an entry. Returns false if that leaves a gap.
    pub(crate) fn push(
        &mut self,
        log_id: LogId,
        ticket: u64,
        location: Option<Location>,
        entry: Option<Entry>,
    ) -> bool {
        let fits = self.last_log_id().is_none_or(|last| last.index + 1 == log_id.index);
        self.slots.push_back(Slot { log_id, ticket, location, entry });
        fits
    }

    /// Records that an entry is on disk.
    pub(crate) fn set_location(&mut self, index: u64, ticket: u64, location: Location) {
        if let Some(slot) = self.slot_mut(index).filter(|slot| slot.ticket == ticket) {
            slot.location = Some(location);
            self.cached_bytes += slot.cached_bytes();
            self.evict(index);
        }
    }

    /// Drops the oldest entries from memory until the cache, which ends at `newest`, is within its limits.
    fn evict(&mut self, newest: u64) {
        loop {
            let index = self.cached_from.max(self.first_index().unwrap_or(0));
            if self.cached_bytes <= CACHE_BYTES && newest.saturating_sub(index) < CACHE_ENTRIES {
                return;
            }
            self.cached_from = index + 1;
            let Some(slot) = self.slot_mut(index) else {
                self.cached_bytes = 0;
                return;
            };
            if slot.location.is_none() {
                self.cached_from = index;
                return;
            }
            let freed = slot.cached_bytes();
            slot.entry = None;
            self.cached_bytes = self.cached_bytes.saturating_sub(freed);
        }
    }

    /// Drops entries after `last`, or all for `None`.
    pub(crate) fn truncate_after(&mut self, last: Option<LogId>) {
        while self.slots.back().is_some_and(|slot| last.is_none_or(|last| slot.log_id.index > last.index)) {
            let gone = self.slots.pop_back();
            self.cached_bytes = self.cached_bytes.saturating_sub(gone.map_or(0, |slot| slot.cached_bytes()));
        }
        self.cached_from = self.cached_from.min(self.last_log_id().map_or(0, |id| id.index + 1));
    }

    /// Drops entries up to `log_id`.
    pub(crate) fn purge(&mut self, log_id: LogId) {
        while self.slots.front().is_some_and(|slot| slot.log_id.index <= log_id.index) {
            let gone = self.slots.pop_front();
            self.cached_bytes = self.cached_bytes.saturating_sub(gone.map_or(0, |slot| slot.cached_bytes()));
        }
        self.purged = self.purged.max(Some(log_id));
    }

    /// The segment file that holds the oldest entry, once that is on disk.
    pub(crate) fn oldest_segment(&self) -> Option<u64> {
        self.slots.front().and_then(|slot| slot.location).map(|location| location.segment)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    /// The available entries of `range`, up to the first gap.
    pub(crate) fn find(&self, range: Range<u64>) -> Vec<(LogId, EntrySource)> {
        let Some(first) = self.first_index() else { return Vec::new() };
        let from = range.start.saturating_sub(first);
        let count = range.end.saturating_sub(range.start.max(first));
        let (Ok(from), Ok(count)) = (usize::try_from(from), usize::try_from(count)) else {
            return Vec::new();
        };
        let found = |slot: &Slot| match (&slot.entry, slot.location) {
            (Some(entry), _) => Some((slot.log_id, EntrySource::Memory(entry.clone()))),
            (None, Some(location)) => Some((slot.log_id, EntrySource::Disk(location))),
            (None, None) => None,
        };
        self.slots.iter().skip(from).take(count).map_while(found).collect()
    }

    fn slot_mut(&mut self, index: u64) -> Option<&mut Slot> {
        let first = self.first_index()?;
        self.slots.get_mut(usize::try_from(index.checked_sub(first)?).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use openraft::EntryPayload;
    use tandem_state::{
        Batch, ClusterTime, Command, DiskProgress, Incarnation, NodeEpoch, NodeId, Origin, Principal,
        Proposal,
    };

    fn log_id(index: u64) -> LogId {
        LogId::new(openraft::vote::RaftLeaderId::new(1, 1), index)
    }

    /// One lease renewal, which an idle cluster writes several times a second. It takes under 100 bytes on disk.
    fn renewal(index: u64) -> Entry {
        let (node, incarnation) = (NodeId(1), Incarnation(1));
        let origin = Origin { node, incarnation, seq: 0, low_water: 0 };
        let (node_epoch, mark) = (NodeEpoch(1), DiskProgress::default());
        let command = Command::Renew { node_epoch, attempt: index, lease_ms: 1_800, mark };
        let proposal =
            Proposal { origin, principal: Principal::Node(node), idempotency: None, command, client: None };
        let batch = Batch { stamp: ClusterTime(index), proposals: vec![proposal] };
        Entry { log_id: log_id(index), payload: EntryPayload::Normal(batch.into()) }
    }

    /// A log of `count` renewals, all on disk with `size` bytes each.
    fn renewed(count: u64, size: u64) -> LogIndex {
        let mut index = LogIndex::default();
        for at in 1..=count {
            assert!(index.push(log_id(at), at, None, Some(renewal(at))));
            index.set_location(at, at, Location { segment: 1, offset: size * at, size });
        }
        index
    }

    fn in_memory(index: &LogIndex) -> u64 {
        let all = index.find(0..u64::MAX);
        all.iter().filter(|(_, found)| matches!(found, EntrySource::Memory(_))).count() as u64
    }

    #[test]
    fn large_entries_fill_the_cache_by_their_size() {
        let each = 4_000;
        let index = renewed(25_000, each);
        assert_eq!(in_memory(&index), CACHE_BYTES / each);
        assert_eq!(index.cached_bytes, CACHE_BYTES / each * each);
        assert_eq!(index.find(1..25_001).len(), 25_000, "the others are on disk");
    }

    #[test]
    fn small_entries_fill_the_cache_by_their_number() {
        let index = renewed(25_000, 100);
        assert_eq!(in_memory(&index), CACHE_ENTRIES);
        assert_eq!(index.cached_bytes, CACHE_ENTRIES * 100);
        assert!(matches!(index.find(25_000..25_001)[..], [(_, EntrySource::Memory(_))]));
    }

    #[test]
    fn truncated_and_purged_entries_leave_the_cache_size() {
        let mut index = renewed(25_000, 100);
        index.truncate_after(Some(log_id(24_000)));
        index.purge(log_id(23_000));
        assert_eq!((in_memory(&index), index.cached_bytes), (1_000, 100_000));
        index.truncate_after(None);
        assert_eq!(index.cached_bytes, 0);
    }
}
