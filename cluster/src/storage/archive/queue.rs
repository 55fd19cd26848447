//! The bounded, batching queue from `apply` to the archive's writer thread.
//!
//! Only readers wait for a record, so the thread does not write each one at once. It collects records for
//! [`BATCH_DELAY`], unless a reader, a sync or a large batch wakes it early.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::oneshot;

use super::store::Written;

#[derive(Default)]
pub(crate) struct Queue {
    waiting: Mutex<Waiting>,
    work: Condvar,
    room: Condvar,
    /// The async equivalent of [`Queue::has_work`], for simulation.
    #[cfg(feature = "faults")]
    hurried: tokio::sync::Notify,
}

#[derive(Default)]
struct Waiting {
    round: Round,
    urgent: bool,
    closed: bool,
}

/// The work that the thread takes at once.
#[derive(Default)]
pub(crate) struct Round {
    /// The records of each Raft log entry, in order.
    pub(crate) appends: Vec<Vec<Written>>,
    /// Callers waiting until these records are durable.
    pub(crate) syncs: Vec<oneshot::Sender<Result<(), String>>>,
    /// The caller waiting for the thread to exit.
    pub(crate) stop: Option<oneshot::Sender<()>>,
}

/// The thread has exited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Closed;

/// How long records collect before they are written.
const GATHER: Duration = Duration::from_millis(200);
/// A batch with the records of this many log entries is written at once.
const ENOUGH: usize = 512;
/// `apply` blocks when the records of this many log entries are queued.
const WAITING_MAX: usize = 4096;

impl Queue {
    /// Adds the records of one log entry. Blocks while the queue is full.
    pub(crate) fn push(&self, written: Vec<Written>) -> Result<(), Closed> {
        let full = |waiting: &mut Waiting| waiting.round.appends.len() >= WAITING_MAX && !waiting.closed;
        let waiting = self.room.wait_while(self.lock(), full);
        let mut waiting = waiting.unwrap_or_else(PoisonError::into_inner);
        if waiting.closed {
            return Err(Closed);
        }
        let was_empty = waiting.round.is_empty();
        waiting.round.appends.push(written);
        waiting.urgent |= waiting.round.appends.len() >= ENOUGH;
        if was_empty || waiting.urgent {
            self.wake();
        }
        Ok(())
    }

    /// Requests that everything queued so far be made durable.
    pub(crate) fn sync(&self, tell: oneshot::Sender<Result<(), String>>) -> Result<(), Closed> {
        self.ask(|round| round.syncs.push(tell))
    }

    /// Requests that the thread exit.
    pub(crate) fn stop(&self, tell: oneshot::Sender<()>) -> Result<(), Closed> {
        self.ask(|round| round.stop = Some(tell))
    }

    fn ask(&self, ask: impl FnOnce(&mut Round)) -> Result<(), Closed> {
        let mut waiting = self.lock();
        if waiting.closed {
            return Err(Closed);
        }
        ask(&mut waiting.round);
        waiting.urgent = true;
        self.wake();
        Ok(())
    }

    /// Wakes the thread early, because a reader waits for queued records.
    pub(crate) fn hurry(&self) {
        let mut waiting = self.lock();
        if !waiting.round.is_empty() {
            waiting.urgent = true;
            self.wake();
        }
    }

    fn wake(&self) {
        self.work.notify_one();
        #[cfg(feature = "faults")]
        self.hurried.notify_one();
    }

    /// For simulation: returns when a batch may be ready.
    #[cfg(feature = "faults")]
    pub(crate) async fn gathered(&self) {
        let hurry = async {
            while !self.lock().urgent {
                self.hurried.notified().await;
            }
        };
        let _ = tokio::time::timeout(GATHER, hurry).await;
    }

    /// Blocks until a batch is ready, and takes it.
    pub(crate) fn take(&self) -> Round {
        let waiting = self.work.wait_while(self.lock(), |waiting| waiting.round.is_empty());
        let waiting = waiting.unwrap_or_else(PoisonError::into_inner);
        let gathered = self.work.wait_timeout_while(waiting, GATHER, |waiting| !waiting.urgent);
        let (mut waiting, _) = gathered.unwrap_or_else(PoisonError::into_inner);
        waiting.urgent = false;
        self.room.notify_all();
        std::mem::take(&mut waiting.round)
    }

    /// Takes the queued work, waiting at most `timeout` for there to be any.
    pub(crate) fn take_within(&self, patience: Duration) -> Round {
        let waited = self.work.wait_timeout_while(self.lock(), patience, |waiting| waiting.round.is_empty());
        let (mut waiting, _) = waited.unwrap_or_else(PoisonError::into_inner);
        waiting.urgent = false;
        self.room.notify_all();
        std::mem::take(&mut waiting.round)
    }

    /// Called when the thread exits: rejects further work, and releases all waiters.
    pub(crate) fn close(&self) {
        let mut waiting = self.lock();
        waiting.closed = true;
        waiting.round = Round::default();
        self.room.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Round {
    fn is_empty(&self) -> bool {
        self.appends.is_empty() && self.syncs.is_empty() && self.stop.is_none()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn what_is_asked_for_is_taken_at_once_with_everything_before_it() {
        let queue = Queue::default();
        queue.push(Vec::new()).unwrap();
        queue.push(Vec::new()).unwrap();
        let (tell, _told) = oneshot::channel();
        queue.sync(tell).unwrap();
        let round = queue.take();
        assert_eq!((round.appends.len(), round.syncs.len(), round.stop.is_some()), (2, 1, false));
    }

    #[test]
    fn a_full_queue_makes_apply_wait_and_a_closed_one_refuses() {
        let queue = Arc::new(Queue::default());
        for _ in 0..WAITING_MAX {
            queue.push(Vec::new()).unwrap();
        }
        let late = std::thread::spawn({
            let queue = Arc::clone(&queue);
            move || queue.push(Vec::new())
        });
        assert_eq!(queue.take().appends.len(), WAITING_MAX);
        assert_eq!(late.join().unwrap(), Ok(()));
        queue.close();
        assert_eq!(queue.push(Vec::new()), Err(Closed));
        let (tell, told) = oneshot::channel();
        assert_eq!(queue.sync(tell), Err(Closed));
        assert!(told.blocking_recv().is_err());
    }
}
