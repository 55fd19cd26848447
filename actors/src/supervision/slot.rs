//! The state that survives an actor: its inbox, and its machine as of the last completed step.
//!
//! A ractor mailbox is unbounded and dies with its actor. A [`Slot`] holds a bounded inbox and the machine instead, and
//! the mailbox carries only wake-ups. After a panic the slot has the machine from before the step, the input that
//! caused the panic (the poison), and the rest of the inbox.
//!
//! A slot also lets an idle actor hibernate: it keeps the timer, and reports the next wake-up.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use ractor::{ActorId, ActorRef};
use tandem_switching::{Machine, Now};

use crate::supervision::journal::Journaled;
use crate::supervision::timer::Alarm;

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

/// A supervisor that is being stopped has tried to start an actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the actor's supervisor has been replaced")]
pub(super) struct SupervisorReplaced;

/// An input in an inbox.
pub(crate) struct Queued<I> {
    pub(crate) input: I,
    /// For a SIP message, the earliest time at which it may have reached this node, on the monotonic clock.
    received_ms: Option<u64>,
    /// It completes the last step.
    is_at_once: bool,
}

impl<I> Queued<I> {
    fn of(input: I) -> Queued<I> {
        Queued { input, received_ms: None, is_at_once: false }
    }

    /// The time for the input's step. The wait in this node's queues counts as a stall, so that it is not billed.
    pub(crate) fn time_of_step(&self, now: Now) -> Now {
        let waited_ms = self.received_ms.map_or(0, |received_ms| now.steady_ms.saturating_sub(received_ms));
        Now { stalled_ms: now.stalled_ms.max(waited_ms), ..now }
    }
}

/// The actor of a slot.
#[derive(Default)]
enum Runner {
    /// A supervisor is about to start one, or a task takes routine steps. Either will check the inbox and the time.
    #[default]
    Starting,
    Running(ActorRef<Wake>),
    Hibernating {
        _alarm: Alarm,
        resume: Box<dyn FnOnce() + Send>,
    },
}

impl Runner {
    fn actor(&self) -> Option<ActorId> {
        match self {
            Runner::Running(actor) => Some(actor.get_id()),
            Runner::Starting | Runner::Hibernating { .. } => None,
        }
    }
}

/// A machine and its inbox.
pub(crate) struct Slot<M: Machine> {
    inbox: Mutex<VecDeque<Queued<M::Input>>>,
    machine: Mutex<Journaled<M>>,
    runner: Mutex<Runner>,
    /// The pid of the newest supervisor that has started an actor. Pids only grow.
    supervisor: AtomicU64,
}

impl<M: Machine> Slot<M> {
    pub(crate) fn new(machine: M) -> Self {
        Slot {
            inbox: Mutex::default(),
            machine: Mutex::new(Journaled::new(machine)),
            runner: Mutex::default(),
            supervisor: AtomicU64::new(0),
        }
    }

    /// Queues an input and wakes the actor. Fails if the inbox already has [`INBOX_MAX`] inputs.
    pub(crate) fn send(&self, input: M::Input) -> Result<(), InboxFull> {
        self.send_received(input, None)
    }

    /// Like [`Slot::send`], with the time at which this node received the input's SIP message.
    pub(crate) fn send_received(&self, input: M::Input, received_ms: Option<u64>) -> Result<(), InboxFull> {
        let inbox = lock(&self.inbox);
        if inbox.len() >= INBOX_MAX {
            metrics::counter!("tandem_inbox_refused_total").increment(1);
            return Err(InboxFull);
        }
        self.push(inbox, Queued { received_ms, ..Queued::of(input) });
        Ok(())
    }

    /// Queues the result of one of the machine's own effects. This ignores the limit: the machine waits for the result,
    /// and the number of results is bounded by its effects.
    pub(crate) fn answer(&self, input: M::Input) {
        self.push(lock(&self.inbox), Queued::of(input));
    }

    /// Like [`Slot::answer`] for a result that needs no waiting. It goes before the waiting inputs, so that they find
    /// the machine as they would without a backlog.
    pub(crate) fn answer_at_once(&self, input: M::Input) {
        self.push(lock(&self.inbox), Queued { is_at_once: true, ..Queued::of(input) });
    }

    /// Only the first input wakes the actor, which then empties the inbox.
    fn push(&self, mut inbox: MutexGuard<'_, VecDeque<Queued<M::Input>>>, queued: Queued<M::Input>) {
        let is_first = inbox.is_empty();
        let at = if queued.is_at_once { inbox.partition_point(|one| one.is_at_once) } else { inbox.len() };
        inbox.insert(at, queued);
        drop(inbox);
        if is_first {
            self.wake(Wake::Inbox);
        }
    }

    /// Replaces the whole inbox with this input, and returns the previous contents.
    pub(crate) fn replace_inbox(&self, input: M::Input) -> VecDeque<M::Input> {
        let replacement = VecDeque::from([Queued::of(input)]);
        let previous = std::mem::replace(&mut *lock(&self.inbox), replacement);
        self.wake(Wake::Inbox);
        previous.into_iter().map(|queued| queued.input).collect()
    }

    /// Wakes the actor, or has a new one started if it hibernates.
    pub(super) fn wake(&self, wake: Wake) {
        let mut runner = lock(&self.runner);
        if let Runner::Running(actor) = &*runner {
            // A stopped actor needs no waking.
            let _ = actor.cast(wake);
            return;
        }
        let previous = std::mem::take(&mut *runner);
        drop(runner);
        if let Runner::Hibernating { resume, .. } = previous {
            resume();
        }
    }

    /// Takes over the actor's timer, and calls `resume` at the next wake-up. The actor must then stop without a further
    /// step. Returns false and changes nothing if a wake-up is already on its way to that actor, or if another actor
    /// has replaced it, as after the failure of its supervisor. `actor` is `None` after steps without one.
    pub(super) fn hibernate(
        &self,
        actor: Option<ActorId>,
        alarm: &mut Alarm,
        resume: impl FnOnce() + Send + 'static,
    ) -> bool {
        let mut runner = lock(&self.runner);
        let mut inbox = lock(&self.inbox);
        if runner.actor() != actor || !inbox.is_empty() || alarm.has_fired() {
            return false;
        }
        inbox.shrink_to_fit();
        *runner = Runner::Hibernating { _alarm: alarm.take(), resume: Box::new(resume) };
        true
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
    pub(crate) fn next(&self) -> Option<Queued<M::Input>> {
        lock(&self.inbox).pop_front()
    }

    /// Dequeues the next input if it is of the wanted kind.
    pub(super) fn next_if(&self, is_wanted: fn(&M::Input) -> bool) -> Option<Queued<M::Input>> {
        let mut inbox = lock(&self.inbox);
        inbox.front().is_some_and(|queued| is_wanted(&queued.input)).then(|| inbox.pop_front())?
    }

    /// The input whose step panicked.
    pub(crate) fn take_poison(&self) -> Option<M::Input> {
        lock(&self.machine).take_poison()
    }

    /// Whether the inbox is empty.
    pub(crate) fn is_idle(&self) -> bool {
        lock(&self.inbox).is_empty()
    }

    /// The last actor that was started, unless it has hibernated. It may have stopped.
    pub(super) fn actor(&self) -> Option<ActorId> {
        lock(&self.runner).actor()
    }

    /// Fails if the supervisor's replacement has started an actor already. The actor must then take no step.
    pub(super) fn set_actor(
        &self,
        actor: ActorRef<Wake>,
        supervisor: ActorId,
    ) -> Result<(), SupervisorReplaced> {
        let mut runner = lock(&self.runner);
        if self.supervisor.fetch_max(supervisor.pid(), Ordering::Relaxed) > supervisor.pid() {
            return Err(SupervisorReplaced);
        }
        *runner = Runner::Running(actor);
        Ok(())
    }
}

/// A step that panics is undone before its lock is released, so a poisoned lock still guards consistent data.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicUsize;
    use std::time::Duration;

    use super::*;

    #[derive(Clone)]
    struct Inert;

    impl Machine for Inert {
        type Input = u8;
        type Output = ();

        fn handle_input(&mut self, _: Now, _: u8) {}

        fn poll_output(&mut self) -> Option<()> {
            None
        }

        fn poll_timeout(&self) -> Option<u64> {
            None
        }

        fn handle_timeout(&mut self, _: Now) {}

        fn is_finished(&self) -> bool {
            false
        }
    }

    impl ractor::Actor for Inert {
        type Msg = Wake;
        type State = ();
        type Arguments = ();

        async fn pre_start(&self, _: ActorRef<Wake>, _: ()) -> Result<(), ractor::ActorProcessingErr> {
            Ok(())
        }
    }

    const SUPERVISOR: ActorId = ActorId::Local(7);

    async fn start_actor(slot: &Slot<Inert>) -> ActorId {
        let (actor, _) = <Inert as ractor::Actor>::spawn(None, Inert, ()).await.unwrap();
        slot.set_actor(actor.clone(), SUPERVISOR).unwrap();
        actor.get_id()
    }

    /// A slot whose actor has set its timer to one second, and that counts the requests for a new actor.
    struct Fixture {
        slot: Arc<Slot<Inert>>,
        actor: ActorId,
        alarm: Alarm,
        resumed: Arc<AtomicUsize>,
    }

    impl Fixture {
        async fn new() -> Fixture {
            let slot = Arc::new(Slot::new(Inert));
            let actor = start_actor(&slot).await;
            let timed = Arc::clone(&slot);
            let mut alarm = Alarm::new(move || timed.wake(Wake::Timer));
            alarm.set(0, 1_000);
            Fixture { slot, actor, alarm, resumed: Arc::default() }
        }

        fn hibernate(&mut self) -> bool {
            let resumed = Arc::clone(&self.resumed);
            self.slot.hibernate(Some(self.actor), &mut self.alarm, move || {
                resumed.fetch_add(1, Ordering::Relaxed);
            })
        }

        async fn resumed_after(&self, ms: u64) -> usize {
            tokio::time::sleep(Duration::from_millis(ms)).await;
            self.resumed.load(Ordering::Relaxed)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_timer_resumes_a_hibernating_actor_once() {
        let mut fixture = Fixture::new().await;
        assert!(fixture.hibernate());
        assert_eq!(fixture.resumed_after(990).await, 0);
        assert_eq!(fixture.resumed_after(20).await, 1);
        fixture.slot.answer(1);
        assert_eq!(fixture.resumed_after(5_000).await, 1, "the new actor will find the input");
    }

    #[tokio::test(start_paused = true)]
    async fn an_input_resumes_a_hibernating_actor_and_waits_for_it() {
        let mut fixture = Fixture::new().await;
        assert!(fixture.hibernate());
        fixture.slot.send(7).unwrap();
        assert_eq!(fixture.resumed_after(0).await, 1);
        assert_eq!(fixture.resumed_after(5_000).await, 1);
        assert_eq!(fixture.slot.next().map(|queued| queued.input), Some(7));
    }

    #[test]
    fn results_that_need_no_waiting_keep_their_order_and_go_before_other_inputs() {
        let slot = Slot::new(Inert);
        slot.send(1).unwrap();
        slot.answer(2);
        [3, 4].into_iter().for_each(|input| slot.answer_at_once(input));
        assert_eq!(Vec::from_iter(std::iter::from_fn(|| Some(slot.next()?.input))), [3, 4, 1, 2]);
    }

    #[test]
    fn the_wait_of_a_sip_message_counts_as_a_stall() {
        let stalled_ms = |received_ms: Option<u64>, stalled_ms: u64| {
            let (slot, now) = (Slot::new(Inert), Now { steady_ms: 9_000, stalled_ms, ..Now::default() });
            slot.send_received(7, received_ms).unwrap();
            slot.next().unwrap().time_of_step(now).stalled_ms
        };
        assert_eq!(stalled_ms(Some(7_000), 0), 2_000);
        assert_eq!(stalled_ms(Some(3_000), 3_000), 6_000, "it has waited through two stalls");
        assert_eq!(stalled_ms(Some(8_990), 3_000), 3_000, "it may have waited in the socket's buffer");
        assert_eq!(stalled_ms(None, 0), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_replaced_actor_cannot_hibernate_and_so_cause_a_second_actor() {
        let mut fixture = Fixture::new().await;
        let replacement = start_actor(&fixture.slot).await;
        assert!(!fixture.hibernate());
        fixture.slot.send(7).unwrap();
        assert_eq!((fixture.resumed_after(5_000).await, fixture.slot.actor()), (0, Some(replacement)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_late_start_by_a_replaced_supervisor_leaves_the_actor_of_its_replacement() {
        let fixture = Fixture::new().await;
        let (late, _) = <Inert as ractor::Actor>::spawn(None, Inert, ()).await.unwrap();
        assert_eq!(fixture.slot.set_actor(late, ActorId::Local(6)), Err(SupervisorReplaced));
        assert_eq!(fixture.slot.actor(), Some(fixture.actor));
    }

    #[tokio::test(start_paused = true)]
    async fn of_two_requests_for_an_actor_only_the_first_finds_none() {
        let mut fixture = Fixture::new().await;
        assert!(fixture.hibernate());
        fixture.slot.send(7).unwrap();
        assert_eq!(fixture.slot.actor(), None, "the supervisor may still list the actor that hibernates");
        let started = start_actor(&fixture.slot).await;
        assert_eq!(fixture.slot.actor(), Some(started));
    }

    #[tokio::test(start_paused = true)]
    async fn an_actor_with_a_pending_wake_up_stays() {
        let mut fixture = Fixture::new().await;
        fixture.slot.send(7).unwrap();
        assert!(!fixture.hibernate(), "an input waits");
        fixture.slot.next();
        fixture.resumed_after(1_010).await;
        assert!(!fixture.hibernate(), "the timer has fired");
        assert_eq!(fixture.alarm.deadline_ms(), Some(1_000));
    }
}
