//! openraft's log storage over the segment store.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::path::Path;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use tandem_storage::disk::Disk;
use tandem_storage::health::Health;
use tandem_storage::segment::{Location, Reader, SegmentError, Segments};
use tandem_storage::thread;
use tokio::sync::oneshot;

use super::index::{EntrySource, LogIndex};
use super::log_files::LogFiles;
use super::log_io::{CONTEXT, Head, LogIo, LogRecord, LogRequest};
use super::{Entry, LogId, Types, Vote};
use crate::membership::identity;
use crate::security::encryption::Encryption;
use crate::version::read_stored;

/// The Raft log and vote. Clones share the same log.
#[derive(Clone)]
pub(crate) struct Log {
    index: Arc<Mutex<LogIndex>>,
    tickets: Arc<Mutex<u64>>,
    requests: Sender<LogRequest>,
    reader: Reader,
    encryption: Arc<Encryption>,
    flushing_vote: tokio::sync::watch::Sender<bool>,
}

/// Bytes of entries read at once for a follower.
const READ_BYTES_MAX: u64 = 4 * 1024 * 1024;

impl Log {
    /// Opens the log in the data directory, or creates it if the node has never run. A node that has run must not get
    /// an empty log: it would forget entries and votes that it had acknowledged.
    pub(crate) fn of_node(
        disk: &Arc<dyn Disk>,
        health: &Arc<Health>,
        encryption: &Arc<Encryption>,
        data: &Path,
        segment_bytes: u64,
    ) -> Result<Log, SegmentError> {
        let directory = data.join("raft");
        if identity::has_run(data) && !Segments::exist(disk, &directory) {
            let what = "all of its log, and this node has run before".to_owned();
            return Err(SegmentError::Missing { path: directory, what });
        }
        Log::open_with(disk, health, encryption, &directory, segment_bytes)
    }

    /// Opens a log without encryption.
    #[cfg(test)]
    pub(crate) fn open(
        disk: &Arc<dyn Disk>,
        health: &Arc<Health>,
        directory: &Path,
        segment_bytes: u64,
    ) -> Result<Log, SegmentError> {
        Log::open_with(disk, health, &Arc::default(), directory, segment_bytes)
    }

    /// Opens or creates the log in `directory` and starts its I/O thread.
    pub(crate) fn open_with(
        disk: &Arc<dyn Disk>,
        health: &Arc<Health>,
        encryption: &Arc<Encryption>,
        directory: &Path,
        segment_bytes: u64,
    ) -> Result<Log, SegmentError> {
        let mut index = LogIndex::default();
        let mut oldest_gap = None;
        let segments =
            Segments::open(disk, directory, segment_bytes, true, &mut |number, location, payload| {
                let (record, is_encrypted) = decode(payload, encryption, directory, location)?;
                if let LogRecord::Entry(entry) = &record {
                    index.files.add(location.segment, LogId::from(entry.id).index, is_encrypted);
                }
                scan(&mut index, record, number, location, &mut oldest_gap)
                    .map_err(|what| SegmentError::corrupt(directory, location.offset, what))
            })?;
        // The stored commit index can be ahead of the entries, which may have been waiting for the next sync.
        index.committed = index.committed.min(index.last_log_id());
        let head = Head {
            vote: index.vote.map(Into::into),
            committed: index.committed.map(Into::into),
            purged: index.purged.map(Into::into),
        };
        let reader = segments.reader();
        let index = Arc::new(Mutex::new(index));
        let (requests, receiver) = channel();
        let health = Arc::clone(health);
        let encryption = Arc::clone(encryption);
        let io = LogIo {
            segments,
            head,
            index: Arc::clone(&index),
            requests: receiver,
            health,
            encryption: Arc::clone(&encryption),
        };
        thread::start(io).map_err(|e| SegmentError::io(directory, e))?;
        Ok(Log {
            index,
            tickets: Arc::default(),
            requests,
            reader,
            encryption,
            flushing_vote: Default::default(),
        })
    }

    /// True while a vote is being flushed.
    pub(crate) fn flushing_vote(&self) -> tokio::sync::watch::Receiver<bool> {
        self.flushing_vote.subscribe()
    }

    /// The vote's term and the last log index. Right after opening, these are the values on disk.
    pub(crate) fn end(&self) -> (u64, u64) {
        let index = self.index();
        let term = index.vote.map_or(0, |vote| vote.leader_id.term);
        (term, index.last_log_id().map_or(0, |last| last.index))
    }

    /// The term and the index of the last entry.
    pub(crate) fn last_entry(&self) -> (u64, u64) {
        self.index().last_log_id().map_or((0, 0), |last| (last.leader_id.term, last.index))
    }

    /// The index just before the first retained entry; 0 if nothing was purged.
    pub(crate) fn begins_after(&self) -> u64 {
        let index = self.index();
        let purged = index.purged.map_or(0, |purged| purged.index);
        index.first_index().map_or(purged, |first| first.saturating_sub(1))
    }

    /// The term and index of the last entry on disk. The vote's term is at least that term.
    pub(crate) fn durable(&self) -> (u64, u64) {
        self.index().durable().map_or((0, 0), |last| (last.leader_id.term, last.index))
    }

    /// The first position up to `applied` at which this log has another entry than `ids`, which are those of the leader
    /// with this vote. Only a leader whose vote is current must have all committed entries.
    pub(crate) fn contradiction(
        &self,
        vote: Vote,
        ids: impl Iterator<Item = LogId>,
        applied: u64,
    ) -> Option<u64> {
        let index = self.index();
        let is_current = index.vote.is_none_or(|own| own.leader_id <= vote.leader_id);
        // Right after a snapshot is installed, the log can still have uncommitted entries from before it.
        let reaches_applied = index.last_log_id().is_some_and(|last| last.index >= applied);
        let mut ids = ids.take_while(|id| is_current && reaches_applied && id.index <= applied);
        ids.find(|id| index.id_at(id.index).is_some_and(|own| own != *id)).map(|id| id.index)
    }

    /// Inspects the summary of the files.
    pub(crate) fn files<T>(&self, inspect: impl FnOnce(&LogFiles) -> T) -> T {
        inspect(&self.index().files)
    }

    /// Starts a new file. The earlier ones are deleted when the log is purged up to the returned index.
    pub(crate) async fn start_file(&self) -> io::Result<u64> {
        self.request(LogRequest::StartFile).await?;
        Ok(self.files(LogFiles::highest))
    }

    /// Syncs and closes the files.
    pub(crate) async fn close(&self) {
        let (stopped, wait) = oneshot::channel();
        if self.requests.send(LogRequest::Stop(stopped)).is_ok() {
            let _ = wait.await;
        }
    }

    fn index(&self) -> MutexGuard<'_, LogIndex> {
        self.index.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn request(
        &self,
        request: impl FnOnce(oneshot::Sender<io::Result<()>>) -> LogRequest,
    ) -> io::Result<()> {
        let (reply, result) = oneshot::channel();
        self.requests.send(request(reply)).map_err(|_| closed())?;
        result.await.unwrap_or_else(|_| Err(closed()))
    }

    fn read_disk(&self, log_id: LogId, location: Location) -> io::Result<Entry> {
        let payload = self.reader.read(location).map_err(io::Error::other)?;
        match decode(&payload, &self.encryption, self.reader.directory(), location) {
            Ok((LogRecord::Entry(found), _)) if LogId::from(found.id) == log_id => Ok(found.into()),
            _ => Err(io::Error::other(format!("log entry {log_id} is missing from its indexed location"))),
        }
    }
}

/// Decodes a record, and tells whether it was encrypted.
fn decode(
    payload: &[u8],
    encryption: &Encryption,
    directory: &Path,
    location: Location,
) -> Result<(LogRecord, bool), SegmentError> {
    let path = || directory.join(format!("{:020}.seg", location.segment));
    let read = |bytes: &[u8]| {
        read_stored::<LogRecord>(bytes)
            .map_err(|error| SegmentError::unreadable(&path(), location.offset, &error))
    };
    match read(payload)? {
        LogRecord::Encrypted(message) => {
            let plain = encryption.reading_key().and_then(|key| key.decrypt(CONTEXT, &message));
            Ok((read(&plain.ok_or_else(|| encryption.undecryptable(&path(), location.offset))?)?, true))
        }
        record => Ok((record, false)),
    }
}

fn scan(
    index: &mut LogIndex,
    record: LogRecord,
    number: u64,
    location: Location,
    gap: &mut Option<u64>,
) -> Result<(), String> {
    match record {
        LogRecord::Head(head) => {
            index.vote = head.vote.map(Into::into);
            index.committed = head.committed.map(Into::into);
            if let Some(purged) = head.purged {
                index.purge(purged.into());
            }
        }
        LogRecord::Vote(vote) => index.vote = Some(vote.into()),
        // Purged segment files that were not deleted in time may start at any index.
        LogRecord::Entry(entry) => {
            let log_id = LogId::from(entry.id);
            if !index.push(log_id, number, Some(location), None) {
                *gap = Some(log_id.index);
            }
        }
        LogRecord::Truncate(after) => {
            index.truncate_after(after.map(Into::into));
            // The entry that followed the gap may be gone now.
            gap.take_if(|_| index.is_empty());
        }
        LogRecord::Purge(upto) => index.purge(upto.into()),
        LogRecord::Committed(committed) => index.committed = committed.map(Into::into),
        LogRecord::Encrypted(_) => return Err("a record is encrypted twice".to_owned()),
    }
    match gap {
        Some(at) if index.first_index().is_some_and(|first| first < *at) => {
            Err(format!("the log has a gap before entry {at}"))
        }
        _ => Ok(()),
    }
}

fn closed() -> io::Error {
    io::Error::other("the raft log is closed")
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        let start = match range.start_bound() {
            Bound::Included(at) => *at,
            Bound::Excluded(at) => *at + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(at) => at.saturating_add(1),
            Bound::Excluded(at) => *at,
            Bound::Unbounded => u64::MAX,
        };
        let found = self.index().find(start..end);
        let read = |(log_id, found)| match found {
            EntrySource::Memory(entry) => Ok(entry),
            EntrySource::Disk(location) => self.read_disk(log_id, location),
        };
        found.into_iter().map(read).collect()
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        let found = self.index().find(start..end);
        let mut entries = Vec::with_capacity(found.len());
        let mut read_bytes = 0;
        for (log_id, found) in found {
            entries.push(match found {
                EntrySource::Memory(entry) => entry,
                EntrySource::Disk(location) => {
                    read_bytes += location.size;
                    self.read_disk(log_id, location)?
                }
            });
            if read_bytes > READ_BYTES_MAX {
                break;
            }
        }
        Ok(entries)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.index().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Log;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let index = self.index();
        Ok(LogState { last_purged_log_id: index.purged, last_log_id: index.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Log {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.index().vote = Some(*vote);
        self.flushing_vote.send_replace(true);
        let flushed = self.request(|reply| LogRequest::Vote(*vote, reply)).await;
        self.flushing_vote.send_replace(false);
        flushed
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        // The I/O thread writes it with the next entries or when idle, so nothing is woken for it.
        self.index().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.index().committed)
    }

    async fn append<I>(&mut self, entries: I, done: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        let first_ticket = *tickets;
        *tickets += entries.len() as u64;
        {
            let mut index = self.index();
            for (entry, ticket) in entries.iter().zip(first_ticket..) {
                index.push(entry.log_id, ticket, None, Some(entry.clone()));
            }
        }
        self.requests.send(LogRequest::Append { first_ticket, entries, done }).map_err(|_| closed())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        self.index().truncate_after(last);
        self.request(|reply| LogRequest::Truncate(last, reply)).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        self.index().purge(upto);
        self.request(|reply| LogRequest::Purge(upto, reply)).await
    }
}

#[cfg(test)]
mod tests;
