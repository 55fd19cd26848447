//! Builds a new open index beside the one in use, and switches to it. sled keeps deleted rows in dead pages, so only a
//! new database is certain to have no erased number. Queries use the old index until the switch.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::archive::Stream;

use crate::archive::index_slot;
use crate::archive::rebuild::index_entries;
use crate::archive::record::{PerStream, STREAMS};
use crate::archive::sled_index::SledIndex;
use crate::archive::store::{ArchiveShared, IndexState};
use crate::archive::writer::Writer;
use crate::archive::{Archive, ArchiveError};
use crate::segment::Cursor;

/// The writer thread indexes the rest once a round has found at most this many records.
const REST_MAX: usize = 200;
/// The old index is deleted when its last query has ended, or after this many polls.
const QUERY_POLLS: u32 = 600;
const QUERY_POLL: Duration = Duration::from_millis(50);

struct NewIndex {
    index: Arc<SledIndex>,
    cursors: PerStream<Cursor>,
}

impl NewIndex {
    /// Indexes one chunk of each stream. Returns the number of records.
    fn add_chunks(&mut self, shared: &ArchiveShared) -> Result<usize, ArchiveError> {
        let mut count = 0;
        for (stream, cursor) in STREAMS.into_iter().zip(&mut self.cursors) {
            let records = shared.scan_local(stream, cursor)?;
            count += records.len();
            self.index.put(&index_entries(stream, records)?)?;
        }
        Ok(count)
    }
}

impl Archive {
    pub(in crate::archive) fn replace_index(&self) -> Result<(), ArchiveError> {
        let (old_path, moves) =
            self.shared.on_writer(|writer| Ok((writer.index_path.clone(), writer.moves)))?;
        let bases = self.shared.new_bases();
        let index = Arc::new(SledIndex::recreate(&index_slot::other(&old_path), bases)?);
        let mut new = NewIndex { index, cursors: bases.map(|base| Cursor::at(base.first)) };
        while self.paced(|| new.add_chunks(&self.shared))? > REST_MAX {}
        let end = new.index.next(Stream::Cdrs)?;
        while self.paced(|| self.add_batch(&new.index, end))? > 0 {}
        new.index.flush()?;
        while self.paced(|| new.add_chunks(&self.shared))? > REST_MAX {}
        let old = self.shared.on_writer(move |writer| writer.switch_index(new, moves))?;
        old.into_iter().for_each(|old| self.await_queries(&old));
        index_slot::remove(&old_path).map_err(|error| ArchiveError::Storage(error.to_string()))
    }

    /// Waits for the queries that use a part of the index that has been replaced.
    pub(in crate::archive) fn await_queries<T>(&self, part: &Arc<T>) {
        for _ in (0..QUERY_POLLS).take_while(|_| Arc::strong_count(part) > 1) {
            std::thread::sleep(QUERY_POLL);
        }
    }
}

impl Writer {
    /// Returns the former index, unless that was being rebuilt.
    fn switch_index(
        &mut self,
        mut new: NewIndex,
        moves: u64,
    ) -> Result<Option<Arc<SledIndex>>, ArchiveError> {
        if self.moves != moves {
            return Err(ArchiveError::Storage("records moved while a new index was being built".into()));
        }
        while new.add_chunks(&self.shared)? > 0 {}
        let path = index_slot::other(&self.index_path);
        index_slot::select(&path).map_err(|error| ArchiveError::Storage(error.to_string()))?;
        let old = self.shared.open_index().ok();
        (self.index_path, self.rebuild) = (path, None);
        self.shared.set_index(IndexState::Ready(new.index));
        Ok(old)
    }
}
