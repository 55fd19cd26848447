//! The state that survives an actor: its inbox, and its machine as of the last completed step.
//!
//! A ractor mailbox is unbounded and dies with its actor. A [`Slot`] holds a bounded inbox and the machine instead, and
//! the mailbox carries only wake-ups. After a panic the slot has the machine from before the step, the input that
//! caused the panic (the poison), and the rest of the inbox.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use ractor::ActorRef;
use tandem_switching::Machine;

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
    machine: Mutex<M>,
    current_input: Mutex<Option<M::Input>>,
    actor: Mutex<Option<ActorRef<Wake>>>,
}

impl<M: Machine> Slot<M> {
    pub(crate) fn new(machine: M) -> Self {
        Slot {
            inbox: Mutex::default(),
            machine: Mutex::new(machine),
            current_input: Mutex::default(),
            actor: Mutex::default(),
        }
    }

    /// Queues an input and wakes the actor. Fails if the inbox already has [`INBOX_MAX`] inputs.
    pub(crate) fn send(&self, input: M::Input) -> Result<(), InboxFull> {
        {
            let mut inbox = lock(&self.inbox);
            if inbox.len() >= INBOX_MAX {
                metrics::counter!("tandem_inbox_refused_total").increment(1);
                return Err(InboxFull);
            }
            inbox.push_back(input);
        }
        self.wake();
        Ok(())
    }

    /// Queues the result of one of the machine's own effects. This ignores the limit: the machine waits for the result,
    /// and the number of results is bounded by its effects.
    pub(crate) fn answer(&self, input: M::Input) {
        lock(&self.inbox).push_back(input);
        self.wake();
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
        lock(&self.machine).clone()
    }

    /// Reads the machine as of its last completed step.
    pub(crate) fn with<T>(&self, read: impl FnOnce(&M) -> T) -> T {
        read(&lock(&self.machine))
    }

    pub(crate) fn save(&self, machine: M) {
        *lock(&self.machine) = machine;
        *lock(&self.current_input) = None;
    }

    /// Dequeues the next input, and remembers it until its step completes.
    pub(crate) fn next(&self) -> Option<M::Input> {
        let input = lock(&self.inbox).pop_front()?;
        *lock(&self.current_input) = Some(input.clone());
        Some(input)
    }

    /// The input whose step panicked.
    pub(crate) fn take_poison(&self) -> Option<M::Input> {
        lock(&self.current_input).take()
    }

    /// Whether the inbox is empty.
    pub(crate) fn is_idle(&self) -> bool {
        lock(&self.inbox).is_empty()
    }

    pub(crate) fn set_actor(&self, actor: ActorRef<Wake>) {
        *lock(&self.actor) = Some(actor);
    }
}

/// No step runs under these locks, so a poisoned lock still guards consistent data.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
