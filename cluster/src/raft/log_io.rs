//! The Raft log's I/O thread. It batches the requests that arrive during a sync, and acknowledges them after the next
//! one.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use bytes::Bytes;
use openraft::storage::IOFlushed;
use tandem_encoding::{Record, encode, encode_with_capacity};
use tandem_storage::health::{Health, StoreKind};
use tandem_storage::segment::{Location, SegmentError, Segments};
use tandem_storage::thread::Worker;
use tokio::sync::oneshot;

use super::index::LogIndex;
use super::records::{EntryRecord, LogIdRecord, VoteRecord};
use super::{Entry, LogId, Types, Vote};
use crate::security::encryption::Encryption;

/// A record in the log's segment files. Each file starts with a `Head`, so that older files can be deleted.
#[derive(Debug, Record)]
pub(crate) enum LogRecord {
    #[n(1)]
    Head(#[n(1)] Head),
    #[n(2)]
    Vote(#[n(1)] VoteRecord),
    #[n(3)]
    Entry(#[n(1)] EntryRecord),
    #[n(4)]
    Truncate(#[n(1)] Option<LogIdRecord>),
    #[n(5)]
    Purge(#[n(1)] LogIdRecord),
    #[n(6)]
    Committed(#[n(1)] Option<LogIdRecord>),
    /// An encrypted `Entry`. Releases that cannot decrypt it report an unknown variant, and so a newer release.
    #[n(7)]
    Encrypted(#[n(1)] Bytes),
}

/// The encryption context of log entries.
pub(super) const CONTEXT: &[u8] = b"log";

/// The metadata that a file carries over from earlier files.
#[derive(Debug, Clone, Default, Record)]
pub(crate) struct Head {
    #[n(1)]
    pub(crate) vote: Option<VoteRecord>,
    #[n(2)]
    pub(crate) committed: Option<LogIdRecord>,
    #[n(3)]
    pub(crate) purged: Option<LogIdRecord>,
}

/// A request to the I/O thread.
pub(crate) enum LogRequest {
    Append {
        first_ticket: u64,
        entries: Vec<Entry>,
        done: IOFlushed<Types>,
    },
    Vote(Vote, oneshot::Sender<io::Result<()>>),
    Truncate(Option<LogId>, oneshot::Sender<io::Result<()>>),
    Purge(LogId, oneshot::Sender<io::Result<()>>),
    /// Starts a new file before the round's other requests.
    StartFile(oneshot::Sender<io::Result<()>>),
    Stop(oneshot::Sender<()>),
}

enum Completion {
    Flushed(IOFlushed<Types>),
    Reply(oneshot::Sender<io::Result<()>>),
}

impl Completion {
    fn complete(self, failed: Option<&str>) {
        let result = || failed.map_or(Ok(()), |why| Err(io::Error::other(why.to_owned())));
        match self {
            Completion::Flushed(callback) => callback.io_completed(result()),
            Completion::Reply(reply_sender) => drop(reply_sender.send(result())),
        }
    }
}

pub(crate) struct LogIo {
    pub(crate) segments: Segments,
    pub(crate) head: Head,
    pub(crate) index: Arc<Mutex<LogIndex>>,
    pub(crate) requests: Receiver<LogRequest>,
    pub(crate) health: Arc<Health>,
    pub(crate) encryption: Arc<Encryption>,
}

struct Round {
    started: Instant,
    located: Vec<(u64, u64, Location)>,
    done: Vec<Completion>,
    purged: bool,
    started_file: bool,
    is_encrypted: bool,
    stop: Option<oneshot::Sender<()>>,
}

impl Round {
    fn new(is_encrypted: bool) -> Round {
        let (located, done) = (Vec::new(), Vec::new());
        Round {
            started: Instant::now(),
            located,
            done,
            purged: false,
            started_file: false,
            is_encrypted,
            stop: None,
        }
    }
}

/// The maximum number of requests per sync.
const MERGE_MAX: usize = 1024;
/// After this idle time, the thread writes a durable mark.
const IDLE: Duration = Duration::from_millis(100);

impl Worker for LogIo {
    const NAME: &'static str = "raft-log";

    /// Runs until it receives `Stop` or the log store is dropped.
    fn run(mut self) {
        let mut failed: Option<String> = None;
        loop {
            let first = match self.requests.recv_timeout(IDLE) {
                Ok(request) => request,
                Err(RecvTimeoutError::Timeout) => {
                    if failed.is_none() {
                        failed = self.idle().err().map(|e| e.to_string());
                    }
                    match self.requests.recv() {
                        Ok(request) => request,
                        Err(_) => return,
                    }
                }
                Err(RecvTimeoutError::Disconnected) => return,
            };
            let mut requests = vec![first];
            requests.extend(self.requests.try_iter().take(MERGE_MAX));
            let round = self.begin(requests, &mut failed);
            if let Some(stopped) = self.end(round, &mut failed) {
                drop(self);
                let _ = stopped.send(());
                return;
            }
        }
    }

    /// Each round writes its bytes some time before it syncs them, so that a simulated power cut can fall in between.
    #[cfg(feature = "faults")]
    async fn simulate(mut self) {
        const POLL_INTERVAL: Duration = Duration::from_millis(1);
        let mut failed: Option<String> = None;
        let mut idle = Duration::ZERO;
        loop {
            let requests: Vec<LogRequest> = self.requests.try_iter().take(MERGE_MAX).collect();
            if requests.is_empty() {
                idle += POLL_INTERVAL;
                if idle == IDLE && failed.is_none() {
                    failed = self.idle().err().map(|e| e.to_string());
                }
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            }
            idle = Duration::ZERO;
            let round = self.begin(requests, &mut failed);
            if failed.is_none() {
                failed = self.segments.write().err().map(|e| e.to_string());
            }
            crate::sim::sleep_for_sync().await;
            if let Some(stopped) = self.end(round, &mut failed) {
                drop(self);
                let _ = stopped.send(());
                return;
            }
        }
    }
}

impl LogIo {
    /// Appends the requests' records to the write buffer.
    fn begin(&mut self, requests: Vec<LogRequest>, failed: &mut Option<String>) -> Round {
        let mut round = Round::new(self.encryption.is_active());
        round.started_file = requests.iter().any(|request| matches!(request, LogRequest::StartFile(_)));
        if failed.is_none() {
            *failed = self.roll_when_due(round.started_file).err().map(|e| e.to_string());
        }
        for request in requests {
            if let LogRequest::Stop(stopped) = request {
                round.stop = Some(stopped);
            } else if let Err(error) = self.execute(request, &mut round, failed.is_some()) {
                *failed = Some(error.to_string());
            }
        }
        round
    }

    /// Syncs the round and acknowledges its requests.
    fn end(&mut self, mut round: Round, failed: &mut Option<String>) -> Option<oneshot::Sender<()>> {
        if failed.is_none() {
            let needs_sync = !round.done.is_empty();
            let written = if needs_sync { self.put_committed().and_then(|()| self.flush()) } else { Ok(()) };
            match written.and_then(|()| self.after_sync(&mut round)) {
                Ok(()) if needs_sync => {
                    metrics::histogram!("tandem_raft_log_sync_seconds")
                        .record(round.started.elapsed().as_secs_f64());
                    metrics::histogram!("tandem_raft_log_merged").record(round.done.len() as f64);
                }
                Ok(()) => {}
                Err(error) => *failed = Some(error.to_string()),
            }
        }
        if let Some(why) = failed.as_deref() {
            tracing::error!(alert = "node_disk", why, "cannot write the raft log");
        }
        for done in round.done {
            done.complete(failed.as_deref());
        }
        round.stop
    }

    fn execute(&mut self, request: LogRequest, round: &mut Round, failed: bool) -> Result<(), SegmentError> {
        match request {
            LogRequest::Append { first_ticket, entries, done } => {
                round.done.push(Completion::Flushed(done));
                if failed {
                    return Ok(());
                }
                for (entry, ticket) in entries.into_iter().zip(first_ticket..) {
                    let location = self.put_entry(&entry, round.is_encrypted)?;
                    round.located.push((entry.log_id.index, ticket, location));
                }
                Ok(())
            }
            LogRequest::Vote(vote, reply) => {
                round.done.push(Completion::Reply(reply));
                self.head.vote = Some(vote.into());
                self.put(&LogRecord::Vote(vote.into())).map(drop)
            }
            LogRequest::Truncate(after, reply) => {
                round.done.push(Completion::Reply(reply));
                self.put(&LogRecord::Truncate(after.map(Into::into))).map(drop)
            }
            LogRequest::Purge(upto, reply) => {
                round.done.push(Completion::Reply(reply));
                round.purged = true;
                self.head.purged = Some(upto.into());
                self.put(&LogRecord::Purge(upto.into()))?;
                // A crash right after a roll leaves a file without a `Head`, and the older files are about to go.
                self.put(&LogRecord::Head(self.head.clone())).map(drop)
            }
            LogRequest::StartFile(reply) => {
                round.done.push(Completion::Reply(reply));
                Ok(())
            }
            LogRequest::Stop(_) => Ok(()),
        }
    }

    /// Appends the commit index if it changed. It is written with the next sync, or when the thread is idle.
    fn put_committed(&mut self) -> Result<(), SegmentError> {
        let index = self.index.lock().unwrap_or_else(PoisonError::into_inner);
        let committed = index.committed.map(Into::into);
        drop(index);
        if committed != self.head.committed {
            self.head.committed = committed;
            self.put(&LogRecord::Committed(committed))?;
        }
        Ok(())
    }

    /// I/O errors are ignored here, because the next round retries the write.
    fn idle(&mut self) -> Result<(), SegmentError> {
        self.put_committed()?;
        let segments = &mut self.segments;
        let left = segments.write().and_then(|()| segments.mark());
        left.or_else(|error| if matches!(error, SegmentError::Io { .. }) { Ok(()) } else { Err(error) })
    }

    fn put(&mut self, record: &LogRecord) -> Result<Location, SegmentError> {
        self.segments.append(&encode(record))
    }

    fn put_entry(&mut self, entry: &Entry, is_encrypted: bool) -> Result<Location, SegmentError> {
        let entry = EntryRecord::from(entry);
        let capacity = entry.size_hint();
        let record = encode_with_capacity(&LogRecord::Entry(entry), capacity);
        let Some(key) = self.encryption.writing_key().filter(|_| is_encrypted) else {
            return self.segments.append(&record);
        };
        let message = key.encrypt(CONTEXT, &record).map_err(|e| SegmentError::Stopped(e.to_string()))?;
        self.segments.append(&encode_with_capacity(&LogRecord::Encrypted(message.into()), capacity))
    }

    /// Rolls over only between rounds, so that a record's segment is known when it is appended.
    fn roll_when_due(&mut self, is_requested: bool) -> Result<(), SegmentError> {
        if is_requested {
            // A file is named after its first record, so the current one must not stay empty.
            self.put(&LogRecord::Head(self.head.clone()))?;
        } else if !self.segments.is_full() {
            return Ok(());
        }
        let segments = &mut self.segments;
        self.health.persist(StoreKind::Log, || segments.roll())?;
        self.put(&LogRecord::Head(self.head.clone())).map(drop)
    }

    /// No request of a round is acknowledged before this returns.
    fn flush(&mut self) -> Result<(), SegmentError> {
        let (segments, health) = (&mut self.segments, &self.health);
        health.persist(StoreKind::Log, || {
            health.flush_started();
            let flushed = segments.sync();
            health.flush_ended();
            flushed
        })
    }

    /// Updates the locations of records that were rewritten to a new file. That file needs a `Head` before older files
    /// can be deleted.
    fn follow_moves(&mut self, round: &mut Round) -> Result<(), SegmentError> {
        loop {
            let moves = self.segments.take_moved();
            if moves.is_empty() {
                return Ok(());
            }
            for (_, _, location) in &mut round.located {
                *location = moves.iter().fold(*location, |at, moved| moved.follow(at));
            }
            self.put(&LogRecord::Head(self.head.clone()))?;
            self.flush()?;
        }
    }

    fn after_sync(&mut self, round: &mut Round) -> Result<(), SegmentError> {
        self.follow_moves(round)?;
        let mut index = self.index.lock().unwrap_or_else(PoisonError::into_inner);
        for (at, ticket, location) in &round.located {
            index.set_location(*at, *ticket, *location);
            index.files.add(location.segment, *at, round.is_encrypted);
        }
        if !round.purged && !round.started_file {
            return Ok(());
        }
        let oldest = if index.is_empty() { Some(self.segments.next()) } else { index.oldest_segment() };
        // The index can be ahead of the disk, but `head` is durable now, in the current file.
        let needed = index.files.oldest_needed(self.head.purged.map(|id| LogId::from(id).index));
        drop(index);
        let needed = needed.unwrap_or(self.segments.next());
        self.remove_below(oldest.filter(|_| round.purged).map_or(needed, |oldest| oldest.max(needed)));
        Ok(())
    }

    /// A file that cannot be deleted now is harmless, and the next purge tries again.
    fn remove_below(&mut self, segment: u64) {
        match self.segments.remove_below(segment) {
            Ok(()) => {
                let mut index = self.index.lock().unwrap_or_else(PoisonError::into_inner);
                index.files.remove_below(self.segments.oldest());
            }
            Err(error) => tracing::warn!(%error, "cannot delete a purged log segment"),
        }
    }
}
