//! The bounded, batching queue from `apply` to the archive's writer thread.
//!
//! Only readers wait for a record, so the thread does not write each one at once. It collects records for
//! [`BATCH_DELAY`], unless a reader, a sync or a large batch wakes it early.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

use super::store::PendingRecord;
use super::writer::Writer;

/// Work that only the writer thread can do.
pub(crate) type Task = Box<dyn FnOnce(&mut Writer) + Send>;

#[derive(Default)]
pub(crate) struct Queue {
    state: Mutex<QueueState>,
    has_work: Condvar,
    has_space: Condvar,
    /// The async equivalent of [`Queue::has_work`], for simulation.
    #[cfg(feature = "faults")]
    wakeup: tokio::sync::Notify,
}

#[derive(Default)]
struct QueueState {
    batch: WriteBatch,
    urgent: bool,
    closed: bool,
}

/// The work that the thread takes at once.
#[derive(Default)]
pub(crate) struct WriteBatch {
    /// The records of each Raft log entry, in order.
    pub(crate) appends: Vec<Vec<PendingRecord>>,
    /// The size of all `appends`.
    pub(super) bytes: usize,
    /// Callers waiting until these records are durable.
    pub(crate) syncs: Vec<oneshot::Sender<Result<(), String>>>,
    pub tasks: Vec<Task>,
    /// The caller waiting for the thread to exit.
    pub stop: Option<oneshot::Sender<()>>,
}

/// The thread has exited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Closed;

/// How long records collect before they are written.
const BATCH_DELAY: Duration = Duration::from_millis(200);
/// A batch with the records of this many log entries is written at once.
const BATCH_FULL: usize = 512;
/// `apply` blocks when the records of this many log entries are queued.
const QUEUED_MAX: usize = 4096;
/// Records of this size are written at once, and block further ones. One append that was fetched from a peer has
/// megabytes, and the network can be faster than the index.
const QUEUED_BYTES_MAX: usize = 32 * 1024 * 1024;

impl Queue {
    /// Adds the records of one log entry. Blocks while the queue is full.
    pub(crate) fn push(&self, written: Vec<PendingRecord>) -> Result<(), Closed> {
        let full = |state: &mut QueueState| state.batch.is_full() && !state.closed;
        let state = self.has_space.wait_while(self.lock(), full);
        let mut state = state.unwrap_or_else(PoisonError::into_inner);
        if state.closed {
            return Err(Closed);
        }
        let was_empty = state.batch.is_empty();
        state.batch.bytes += written.iter().map(|record| record.stored.0.len()).sum::<usize>();
        state.batch.appends.push(written);
        state.urgent |= state.batch.appends.len() >= BATCH_FULL || state.batch.is_full();
        if was_empty || state.urgent {
            self.wake();
        }
        Ok(())
    }

    /// Requests that everything queued so far be made durable.
    pub(crate) fn sync(&self, reply: oneshot::Sender<Result<(), String>>) -> Result<(), Closed> {
        self.request(|batch| batch.syncs.push(reply))
    }

    /// Requests that the thread run a task after everything queued so far.
    pub(crate) fn run(&self, task: Task) -> Result<(), Closed> {
        self.request(|batch| batch.tasks.push(task))
    }

    /// Requests that the thread exit.
    pub(crate) fn stop(&self, reply: oneshot::Sender<()>) -> Result<(), Closed> {
        self.request(|batch| batch.stop = Some(reply))
    }

    fn request(&self, request: impl FnOnce(&mut WriteBatch)) -> Result<(), Closed> {
        let mut state = self.lock();
        if state.closed {
            return Err(Closed);
        }
        request(&mut state.batch);
        state.urgent = true;
        self.wake();
        Ok(())
    }

    /// Wakes the thread early, because a reader waits for queued records.
    pub(crate) fn expedite(&self) {
        let mut state = self.lock();
        if !state.batch.is_empty() {
            state.urgent = true;
            self.wake();
        }
    }

    fn wake(&self) {
        self.has_work.notify_one();
        #[cfg(feature = "faults")]
        self.wakeup.notify_one();
    }

    /// For simulation: returns when a batch may be ready.
    #[cfg(feature = "faults")]
    pub(crate) async fn batch_ready(&self) {
        let hurry = async {
            while !self.lock().urgent {
                self.wakeup.notified().await;
            }
        };
        let _ = tokio::time::timeout(BATCH_DELAY, hurry).await;
    }

    /// Blocks until a batch is ready, and takes it.
    pub(crate) fn take(&self) -> WriteBatch {
        let state = self.has_work.wait_while(self.lock(), |state| state.batch.is_empty());
        let state = state.unwrap_or_else(PoisonError::into_inner);
        let gathered = self.has_work.wait_timeout_while(state, BATCH_DELAY, |state| !state.urgent);
        let (mut state, _) = gathered.unwrap_or_else(PoisonError::into_inner);
        state.urgent = false;
        self.has_space.notify_all();
        std::mem::take(&mut state.batch)
    }

    /// Takes the queued work, waiting at most `timeout` for there to be any.
    pub(crate) fn take_within(&self, timeout: Duration) -> WriteBatch {
        let waited = self.has_work.wait_timeout_while(self.lock(), timeout, |state| state.batch.is_empty());
        let (mut state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        state.urgent = false;
        self.has_space.notify_all();
        std::mem::take(&mut state.batch)
    }

    /// Called when the thread exits: rejects further work, and releases all waiters.
    pub(crate) fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        state.batch = WriteBatch::default();
        self.has_space.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, QueueState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl WriteBatch {
    fn is_full(&self) -> bool {
        self.appends.len() >= QUEUED_MAX || self.bytes >= QUEUED_BYTES_MAX
    }

    fn is_empty(&self) -> bool {
        self.appends.is_empty() && self.syncs.is_empty() && self.tasks.is_empty() && self.stop.is_none()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tandem_state::archive::Stream;

    use super::super::index::IndexKey;
    use super::super::record::StoredRecord;
    use super::*;

    #[test]
    fn a_sync_request_is_taken_at_once_with_all_earlier_records() {
        let queue = Queue::default();
        queue.push(Vec::new()).unwrap();
        queue.push(Vec::new()).unwrap();
        let (reply, _response) = oneshot::channel();
        queue.sync(reply).unwrap();
        let batch = queue.take();
        assert_eq!((batch.appends.len(), batch.syncs.len(), batch.stop.is_some()), (2, 1, false));
    }

    #[test]
    fn large_appends_are_taken_in_batches_of_bounded_size() {
        const PARTS: usize = 12;
        let queue = Arc::new(Queue::default());
        let fetch = std::thread::spawn({
            let queue = Arc::clone(&queue);
            move || {
                for _ in 0..PARTS {
                    let stored = StoredRecord(vec![0; QUEUED_BYTES_MAX / 4]);
                    let record = PendingRecord { stream: Stream::Audit, key: IndexKey::None, stored };
                    queue.push(vec![record]).unwrap();
                }
            }
        });
        let mut taken = Vec::new();
        while taken.iter().sum::<usize>() < PARTS {
            taken.push(queue.take().appends.len());
        }
        fetch.join().unwrap();
        assert!(taken.iter().all(|parts| *parts <= 4), "{taken:?}");
    }

    #[test]
    fn a_full_queue_makes_apply_wait_and_a_closed_one_refuses() {
        let queue = Arc::new(Queue::default());
        for _ in 0..QUEUED_MAX {
            queue.push(Vec::new()).unwrap();
        }
        let late = std::thread::spawn({
            let queue = Arc::clone(&queue);
            move || queue.push(Vec::new())
        });
        assert_eq!(queue.take().appends.len(), QUEUED_MAX);
        assert_eq!(late.join().unwrap(), Ok(()));
        queue.close();
        assert_eq!(queue.push(Vec::new()), Err(Closed));
        let (reply, response) = oneshot::channel();
        assert_eq!(queue.sync(reply), Err(Closed));
        assert!(response.blocking_recv().is_err());
    }
}
