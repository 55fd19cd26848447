//! Moves the segments of closed periods to an object store, and back (decision 0160). The index stays on the node.
//!
//! Each node has a folder of its own there, because segments begin at other records on each node. The stubs on the disk
//! are the only list of its objects, so any other object in that folder is a leftover.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard, PoisonError};

use tandem_state::archive::Stream;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::{FilePolicy, history_folder};
use tandem_state::{NodeId, State};

use super::record::{STREAMS, directory, ordinal};
use super::{Archive, ArchiveError, Objects};
use crate::segment::Stub;

/// A segment that is due to move.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileMove {
    stream: Stream,
    records: Range<u64>,
    /// `None` for a segment that returns.
    to: Option<String>,
}

impl FileMove {
    /// The object store that it moves to; `None` if it returns to the disk.
    pub fn store(&self) -> Option<&str> {
        self.to.as_deref()
    }
}

/// A closed segment, and its stub if it has moved.
struct ClosedFile {
    stream: Stream,
    records: Range<u64>,
    stub: Option<Stub>,
}

impl Archive {
    /// Lets the archive of this node reach its moved segments. Only the first call has an effect.
    pub fn connect(&self, node: NodeId, objects: Arc<dyn Objects>) {
        self.shared.node.get_or_init(|| node);
        self.shared.stores.connect(objects);
    }

    /// The number of closed periods, of all streams.
    pub fn closed_periods(&self) -> usize {
        STREAMS.into_iter().map(|stream| self.shared.periods.closed().of(stream).len()).sum()
    }

    /// The segments that belong elsewhere in this state. Blocks.
    pub fn due_moves(&self, state: &State) -> Result<Vec<FileMove>, ArchiveError> {
        self.shared.gaps.check_none()?;
        let target = state.history_store();
        let is_returning =
            |stub: &Stub| state.object_store(&stub.store).is_some_and(|one| one.files == FilePolicy::Return);
        let due = |ClosedFile { stream, records, stub }| {
            let to = match stub {
                Some(stub) => is_returning(&stub).then_some(None)?,
                None => {
                    Some(target.filter(|store| self.is_old(state, store, stream, &records))?.name.clone())
                }
            };
            Some(FileMove { stream, records, to })
        };
        Ok(self.closed_files()?.into_iter().filter_map(due).collect())
    }

    /// Whether closed periods of the store's age have all records of a file. A start reads the newest record, and
    /// retention rewrites the file at the floor each day, so those files stay.
    fn is_old(&self, state: &State, store: &ObjectStore, stream: Stream, records: &Range<u64>) -> bool {
        let (closed, age_ms) =
            (self.shared.periods.closed(), store.move_history_after.map_or(0, |age| age.0));
        let periods = closed.overlapping(stream, records);
        let written =
            self.shared.written.get(ordinal(stream)).map_or(0, |count| count.load(Ordering::Acquire));
        self.shared.floor(stream).count <= records.start
            && records.end < written
            && periods.last().is_some_and(|last| records.end <= last.records.end)
            && periods.iter().all(|period| period.times.end.plus_ms(age_ms) <= state.time)
    }

    /// Carries out one of [`Archive::due_moves`]. The state must say first that the store has a folder of this node.
    /// Blocks.
    pub fn move_file(&self, FileMove { stream, records, to }: &FileMove) -> Result<(), ArchiveError> {
        let _only_cleanup = self.lock_cleanup();
        let reader = self.shared.reader(*stream)?;
        let is_gone = records.start < reader.floor().count && to.is_some();
        if is_gone
            || !reader.files()?.contains(records)
            || reader.stub(records.start)?.is_some() == to.is_some()
        {
            return Ok(());
        }
        let Some(store) = to else {
            let _no_repair = self.exclude_backups()?;
            return self
                .paced(|| Ok(reader.replace_file(records.start, &reader.whole_file(records.start)?)?));
        };
        let bytes = self.paced(|| {
            let _no_repair = self.exclude_backups()?;
            // This checks each record, and cuts off what a failed sync has left.
            let checked = reader.rewrite(records, &mut |_, _| Ok::<_, ArchiveError>(false));
            checked.inspect_err(|_| self.shared.check_file(*stream, records))?;
            Ok(reader.whole_file(records.start)?)
        })?;
        // A late deletion must not hit a later upload.
        let unique = getrandom::u64().map_err(|error| ArchiveError::Storage(error.to_string()))?;
        let key = format!("{}/{}-{}-{unique:016x}", self.folder()?, directory(*stream), records.start);
        let stub = Stub { store: store.clone(), key, bytes: bytes.len() as u64 };
        self.shared.stores.exchange(store, |objects, store| objects.put(store, &stub.key, bytes.clone()))?;
        let _no_repair = self.exclude_backups()?;
        if reader.whole_file(records.start)? == bytes {
            reader.replace_with_stub(records.start, &stub)?;
            tracing::info!(
                stream = directory(*stream),
                ?records,
                store,
                "moved a segment to an object store"
            );
        }
        Ok(())
    }

    /// Deletes the leftovers in this node's folders, and reports each moved segment without an object as damaged.
    /// Returns the bytes that each store has. Blocks.
    pub fn check_objects(&self) -> Result<BTreeMap<String, u64>, ArchiveError> {
        let _only_cleanup = self.lock_cleanup();
        self.delete_replaced_objects()
    }

    /// Like [`Archive::check_objects`]. The caller holds the cleanup's lock. Its own state may be from before the first
    /// move, so this goes by the newest one.
    pub(super) fn delete_replaced_objects(&self) -> Result<BTreeMap<String, u64>, ArchiveError> {
        let own = self.shared.node.get().into_iter().flat_map(|node| self.shared.stores.used_by(*node));
        own.map(|store| self.check_folder(&store).map(|bytes| (store, bytes))).collect()
    }

    fn check_folder(&self, store: &str) -> Result<u64, ArchiveError> {
        let (folder, stores, mut bytes) = (self.folder()?, &self.shared.stores, 0);
        let listed = stores.exchange(store, |objects, store| objects.list(store, &folder))?;
        let mut leftovers =
            BTreeMap::from_iter(listed.into_iter().map(|(name, size)| (format!("{folder}/{name}"), size)));
        for ClosedFile { stream, records, stub } in self.closed_files()? {
            let Some(stub) = stub.filter(|stub| stub.store == store) else { continue };
            if leftovers.remove(&stub.key) != Some(stub.bytes) {
                let why =
                    format!("the object {} in the store {store} is missing, or has another size", stub.key);
                self.shared.report_damage(stream, records.start, &why);
            }
            bytes += stub.bytes;
        }
        if !leftovers.is_empty() && stores.exchange(store, |_, store| Ok(store.read_only))? {
            let why = format!("the object store {store} is read-only, and has records that must be deleted");
            return Err(ArchiveError::Unavailable(why));
        }
        // A file whose replacement is not durable can be a stub again after a power cut.
        STREAMS
            .into_iter()
            .try_for_each(|stream| Ok::<_, ArchiveError>(self.shared.reader(stream)?.sync_directory()?))?;
        leftovers
            .keys()
            .try_for_each(|key| stores.exchange(store, |objects, store| objects.delete(store, key)))?;
        Ok(bytes)
    }

    /// The first record behind a stream's moved segments. Blocks.
    pub fn end_of_moved(&self, stream: Stream) -> Result<u64, ArchiveError> {
        let moved =
            self.closed_files()?.into_iter().filter(|file| file.stream == stream && file.stub.is_some());
        Ok(moved.map(|file| file.records.end).max().unwrap_or(0))
    }

    /// Fails at a stub that cannot be read, because its object would count as a leftover.
    fn closed_files(&self) -> Result<Vec<ClosedFile>, ArchiveError> {
        let mut found = Vec::new();
        for stream in STREAMS {
            let reader = self.shared.reader(stream)?;
            for records in reader.files()?.into_iter().filter(|file| file.end != u64::MAX) {
                let stub = reader
                    .stub(records.start)
                    .map_err(|error| self.shared.read_failed(stream, records.start, error))?;
                found.push(ClosedFile { stream, records, stub });
            }
        }
        Ok(found)
    }

    fn folder(&self) -> Result<String, ArchiveError> {
        let node = self.shared.node.get().copied();
        node.map(history_folder)
            .ok_or_else(|| ArchiveError::Unavailable("no object store is known yet".into()))
    }

    pub(super) fn lock_cleanup(&self) -> MutexGuard<'_, ()> {
        self.shared.cleanup.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
