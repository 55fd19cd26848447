//! The state that survives an actor: its inbox, and its machine as of the last completed step.
//!
//! A ractor mailbox is unbounded and dies with its actor. A [`Slot`] holds a bounded inbox and the machine instead, and
//! the mailbox carries only wake-ups. After a panic the slot has the machine from before the step, the input that
//! caused the panic (the poison), and the rest of the inbox.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use ractor::ActorRef;
use tandem_switching::{Machine, Now};

use crate::supervision::journal::Journaled;

/// The capacity of a machine's inbox.
pub(crate) const INBOX_MAX: usize = 256;

/// A wake-up for an actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wake {
    /// The inbox has an input.
    Inbox,
    /// The armed timer fired.
    Timer,
}

/// The inbox is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the inbox is full")]
pub(crate) struct InboxFull;

/// A machine and its inbox.
pub(crate) struct Slot<M: Machine> {
    inbox: Mutex<VecDeque<M::Input>>,
    machine: Mutex<Journaled<M>>,
    actor: Mutex<Option<ActorRef<Wake>>>,
}

impl<M: Machine> Slot<M> {
    pub(crate) fn new(machine: M) -> Self {
        Slot {
            inbox: Mutex::default(),
            machine: Mutex::new(Journaled::new(machine)),
            actor: Mutex::default(),
        }
    }

    /// Queues an input and wakes the actor. Fails if the inbox already has [`INBOX_MAX`] inputs.
    pub(crate) fn send(&self, input: M::Input) -> Result<(), InboxFull> {
        let inbox = lock(&self.inbox);
        if inbox.len() >= INBOX_MAX {
            metrics::counter!("tandem_inbox_refused_total").increment(1);
            return Err(InboxFull);
        }
        self.push(inbox, input);
        Ok(())
    }

    /// Queues the result of one of the machine's own effects. This ignores the limit: the machine waits for the result,
    /// and the number of results is bounded by its effects.
    pub(crate) fn answer(&self, input: M::Input) {
        self.push(lock(&self.inbox), input);
    }

    /// Only the first input wakes the actor, which then empties the inbox.
    fn push(&self, mut inbox: MutexGuard<'_, VecDeque<M::Input>>, input: M::Input) {
        let is_first = inbox.is_empty();
        inbox.push_back(input);
        drop(inbox);
        if is_first {
            self.wake();
        }
    }

    /// Replaces the whole inbox with this input, and returns the previous contents.
    pub(crate) fn replace_inbox(&self, input: M::Input) -> VecDeque<M::Input> {
        let replacement = VecDeque::from([input]);
        let previous = std::mem::replace(&mut *lock(&self.inbox), replacement);
        self.wake();
        previous
    }

    /// Wakes the actor, if there is one. A new actor checks the inbox when it starts.
    pub(crate) fn wake(&self) {
        if let Some(actor) = lock(&self.actor).as_ref() {
            // A stopped actor needs no waking.
            let _ = actor.cast(Wake::Inbox);
        }
    }

    /// A copy of the machine as of its last completed step.
    pub(crate) fn machine(&self) -> M {
        self.with(M::clone)
    }

    /// Reads the machine as of its last completed step.
    pub(crate) fn with<T>(&self, read: impl FnOnce(&M) -> T) -> T {
        read(lock(&self.machine).machine())
    }

    /// The outputs that the machine was created with, unless they have been taken.
    pub(crate) fn take_initial_outputs(&self) -> Vec<M::Output> {
        lock(&self.machine).take_initial_outputs()
    }

    /// Handles an input, or a timeout for `None`, and returns the outputs. A panic leaves the machine unchanged.
    pub(crate) fn step(&self, now: Now, input: Option<M::Input>, steps_per_copy: usize) -> Vec<M::Output> {
        lock(&self.machine).step(now, input, steps_per_copy)
    }

    /// Dequeues the next input.
    pub(crate) fn next(&self) -> Option<M::Input> {
        lock(&self.inbox).pop_front()
    }

    /// The input whose step panicked.
    pub(crate) fn take_poison(&self) -> Option<M::Input> {
        lock(&self.machine).take_poison()
    }

    /// Whether the inbox is empty.
    pub(crate) fn is_idle(&self) -> bool {
        lock(&self.inbox).is_empty()
    }

    pub(crate) fn set_actor(&self, actor: ActorRef<Wake>) {
        *lock(&self.actor) = Some(actor);
    }
}

/// A step that panics is undone before its lock is released, so a poisoned lock still guards consistent data.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
