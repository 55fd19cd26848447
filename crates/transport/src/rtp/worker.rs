//! A media worker: one thread and one `epoll` instance, with the sockets and relays of its sessions.
//!
//! Each loop iteration waits for readable sockets, handles commands and relays the packets. Every 20 ms a round polls
//! the processors, mixes conferences, and does housekeeping (RTCP reports, media timeouts, counters) for one fiftieth
//! of the sessions, so that housekeeping never delays packets for long. A panic in a session's relay closes only that
//! session.

mod batch;
mod collecting;
mod commands;
mod conferences;
mod end_ports;
mod freeze;
mod futility;
mod kernel;
mod live;
mod pacing;
mod sockets;
#[cfg(test)]
mod tests;

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, CreateFlags, Event as Ready, EventData, EventFlags};
use rustix::event::{EventfdFlags, Timespec, eventfd};
use rustix::fd::OwnedFd;
use tandem_media::codec::G722Batch;
use tandem_media::srtp::OVERHEAD;

use super::counters::{Counters, Tally};
use super::dtls::DtlsQueue;
use super::ports::PortPool;
use super::{Event, RtcpTap, Sessions};
use crate::clock::Clock;
use batch::{BATCH_MAX, DATAGRAM_MAX, Datagrams};
use conferences::Mixing;
use freeze::StallDetector;
use kernel::Step;
use live::{Socket, WorkerSession};
use pacing::Pacing;
use sockets::WatchedSockets;

pub(super) use commands::{Control, WorkerHandle};
pub(super) use end_ports::PAIRS_MAX;
pub(super) use kernel::Kernel;
pub use kernel::LeaseTime;

/// Maximum number of sockets returned by one wait.
const READY_MAX: usize = 256;
/// Time between two rounds of housekeeping.
const ROUND_US: u64 = 20_000;
/// The shortest time between two looks for expired spare port pairs.
const EXPIRY_INTERVAL_US: u64 = 250_000;
/// The worker has not slept on purpose since it last read the clock.
const NO_SLEEP: u64 = 0;
/// Maximum number of datagrams discarded after a stall. It exceeds what the kernel buffers for all sockets of a worker.
const STALE_MAX: u64 = 1_000_000;
/// Rounds that housekeeping takes to visit every session once.
const ROUNDS: usize = 50;
/// The nice value of worker threads, which gives media priority over signalling under CPU saturation. It has no effect
/// while there is idle time.
const NICE: i32 = -10;
/// How much later than asked the kernel may wake a worker.
const TIMER_SLACK_NS: u64 = 1_000;
/// The `epoll` token of the eventfd that signals new commands.
const WAKE: u64 = u64::MAX;

/// The resources that all workers share.
#[derive(Clone)]
pub(super) struct WorkerContext {
    pub(super) clock: Arc<dyn Clock>,
    pub(super) ports: Arc<std::sync::Mutex<PortPool>>,
    pub(super) counters: Arc<Counters>,
    pub(super) sessions: Sessions,
    pub(super) events: tokio::sync::mpsc::Sender<Event>,
    pub(super) media_timeout_us: u64,
    pub(super) handshakes: DtlsQueue,
    pub(super) rtcp_tap: Arc<RtcpTap>,
    pub(super) first_port: u16,
}

struct Worker {
    context: WorkerContext,
    number: usize,
    sockets: WatchedSockets,
    wake: Arc<OwnedFd>,
    commands: Receiver<Control>,
    queue: Arc<commands::QueueState>,
    slots: Vec<Option<WorkerSession>>,
    free_slots: Vec<usize>,
    by_id: std::collections::HashMap<super::SessionId, usize>,
    /// The slots of sessions with processors or keep-alives, which need the 20 ms tick.
    clocked: Vec<usize>,
    mixing: Mixing,
    /// The slot being processed, to identify the session if it panics.
    current: Option<usize>,
    resources: live::WorkerResources,
    stall: StallDetector,
    pacing: Pacing,
    /// The datagrams that have been read, but not relayed yet.
    inbox: Datagrams,
    held: collecting::Held,
    /// The sessions that transcode G.722.
    g722_sessions: usize,
    buffer: Vec<u8>,
    round: usize,
    next_round_us: u64,
    /// When to close spare port pairs, if there are any.
    next_expiry_us: Option<u64>,
    stopped: bool,
}

/// Starts a worker's thread.
pub(super) fn start(number: usize, context: WorkerContext) -> io::Result<WorkerHandle> {
    let epoll = epoll::create(CreateFlags::CLOEXEC)?;
    let wake = Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?);
    epoll::add(&epoll, &wake, EventData::new_u64(WAKE), EventFlags::IN)?;
    let (sender, commands) = mpsc::channel();
    let handle = WorkerHandle::new(sender, Arc::clone(&wake));
    let resources = live::WorkerResources {
        clock: Arc::clone(&context.clock),
        outbox: Datagrams::default(),
        out: vec![0; 512],
        encrypted: vec![0; DATAGRAM_MAX + OVERHEAD],
        tally: Tally::default(),
        handshakes: context.handshakes.clone(),
        rtcp_tap: Arc::clone(&context.rtcp_tap),
        kernel: None,
    };
    let mut worker = Worker {
        next_round_us: context.clock.monotonic_us(),
        stall: StallDetector::new(Arc::clone(&context.clock)),
        pacing: Pacing::default(),
        inbox: Datagrams::default(),
        held: collecting::Held::default(),
        g722_sessions: 0,
        sockets: WatchedSockets::new(epoll, context.first_port),
        next_expiry_us: None,
        context,
        number,
        wake,
        commands,
        queue: handle.queue(),
        slots: Vec::new(),
        free_slots: Vec::new(),
        by_id: std::collections::HashMap::new(),
        clocked: Vec::new(),
        mixing: Mixing::new(number),
        current: None,
        resources,
        buffer: vec![0; DATAGRAM_MAX + 1],
        round: 0,
        stopped: false,
    };
    std::thread::Builder::new().name(format!("rtp-{number}")).spawn(move || worker.run())?;
    Ok(handle)
}

impl WorkerContext {
    /// Forwards a session's processor events. An event that finds the queue full is lost.
    fn forward_events(&self, live: &mut WorkerSession) {
        while let Some(event) = live.relay.poll_event() {
            if self.events.try_send(Event::Processor { session: live.shared.id, event }).is_err() {
                self.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

impl Worker {
    fn run(&mut self) {
        // On Linux this affects only the calling thread. Without CAP_SYS_NICE it fails, and the priority is unchanged.
        let _ = rustix::process::setpriority_process(None, NICE);
        // The default slack of 50 us would lengthen each pause by that much.
        let _ = rustix::thread::set_current_timer_slack(std::num::NonZeroU64::new(TIMER_SLACK_NS));
        let mut ready = Vec::with_capacity(READY_MAX);
        while !self.stopped {
            let mut turn = catch_unwind(AssertUnwindSafe(|| self.turn(&mut ready)));
            while turn.is_err() {
                self.fail_current();
                turn = catch_unwind(AssertUnwindSafe(|| self.resume()));
            }
        }
    }

    /// Handles the datagrams and commands that a panic has left, because nothing signals them again.
    fn resume(&mut self) {
        self.release_held();
        self.relay_received();
        self.drain_commands();
    }

    fn turn(&mut self, ready: &mut Vec<Ready>) {
        self.pause();
        ready.clear();
        let (has_sessions, until_us) = (!self.by_id.is_empty(), self.next_timer_us());
        let timeout = match self.pacing.may_wait() {
            true => until_us.and_then(|until_us| self.time_until(until_us)),
            false => Some(Timespec::default()),
        };
        // An interrupted wait is treated as returning no events.
        let _ = epoll::wait(self.sockets.epoll(), spare_capacity(ready), timeout.as_ref());
        self.check_stall(if has_sessions { self.next_round_us } else { u64::MAX });
        self.pacing.on_turn(self.stall.awake_us(), self.by_id.len(), !ready.is_empty());
        if ready.iter().any(|event| event.data.u64() == WAKE) {
            let _ = rustix::io::read(&self.wake, &mut [0; 8]);
        }
        // Commands come first, so that a packet meets the newest plan.
        self.drain_commands();
        ready.chunks(BATCH_MAX).for_each(|batch| self.relay_batch(batch));
        self.check_stall(NO_SLEEP);
        let now_us = self.stall.awake_us();
        self.release_held_if_due(now_us);
        self.context.counters.add(&mut self.resources.tally);
        if now_us >= self.next_round_us {
            // After a wait without sessions, the round is overdue on purpose.
            if has_sessions {
                self.count_round(now_us);
            }
            self.run_round(now_us);
        }
        if self.next_expiry_us.is_some_and(|due_us| now_us >= due_us) {
            let next_us = super::lock(&self.context.ports).expire(self.number, now_us);
            self.next_expiry_us = next_us.map(|next_us| next_us.max(now_us + EXPIRY_INTERVAL_US));
        }
    }

    /// Lets packets accumulate, but delays no round and no held packet.
    fn pause(&self) {
        let until_us = self.pacing.next_turn_us().min(self.next_duty_us());
        if until_us > self.stall.awake_us() {
            self.context.counters.pauses.fetch_add(1, Ordering::Relaxed);
            let now_us = self.context.clock.monotonic_us();
            std::thread::sleep(Duration::from_micros(until_us.saturating_sub(now_us)));
        }
    }

    /// Counts this round, and each whole period by which it is late, for the audio alarm.
    fn count_round(&self, now_us: u64) {
        let late = now_us.saturating_sub(self.next_round_us) / ROUND_US;
        self.context.counters.rounds.fetch_add(late.max(1), Ordering::Relaxed);
        if late > 0 {
            self.context.counters.late_rounds.fetch_add(late, Ordering::Relaxed);
        }
    }

    /// Detects that the process was frozen, and if so discards all buffered datagrams. They are stale, and another
    /// node may have taken over their calls.
    fn check_stall(&mut self, asleep_until_us: u64) {
        let Some(late_us) = self.stall.check(asleep_until_us) else { return };
        let mut dropped = 0;
        for socket in self.slots.iter().flatten().flat_map(WorkerSession::sockets) {
            while dropped < STALE_MAX && socket.recv(&mut self.buffer).is_ok() {
                dropped += 1;
            }
        }
        tracing::warn!(
            late_ms = late_us / 1000,
            dropped,
            "a media worker stalled: the packets queued meanwhile were dropped"
        );
        self.resources.tally.received += dropped;
        self.resources.tally.dropped += dropped + self.inbox.discard() + self.held.discard() as u64;
    }

    /// When the worker must wake without a packet or a command. Without sessions and spare ports, it never must.
    fn next_timer_us(&self) -> Option<u64> {
        if self.by_id.is_empty() { self.next_expiry_us } else { Some(self.next_duty_us()) }
    }

    /// The next round, or the end of the held packets' wait.
    fn next_duty_us(&self) -> u64 {
        self.held.due_us().map_or(self.next_round_us, |due_us| due_us.min(self.next_round_us))
    }

    fn time_until(&self, until_us: u64) -> Option<Timespec> {
        let wait_us = until_us.saturating_sub(self.context.clock.monotonic_us());
        Timespec::try_from(Duration::from_micros(wait_us)).ok()
    }

    /// Sends the packets that processors have due. They keep their own clocks and so catch up after a late round.
    fn poll_processors(&mut self, now_us: u64) {
        // Iterate by index, so that the list survives a panic in one session.
        for at in 0..self.clocked.len() {
            self.current = self.clocked.get(at).copied();
            let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
            let Some(live) = live else { continue };
            live.make_way_for_keepalives(&mut self.resources, now_us);
            live.send_generated(&mut self.resources, now_us, &G722Batch::default());
            self.context.forward_events(live);
            self.flush();
        }
    }

    fn run_round(&mut self, now_us: u64) {
        self.next_round_us = (self.next_round_us + ROUND_US).max(now_us);
        self.release_held();
        self.poll_processors(now_us);
        self.mix_conferences(now_us);
        self.round = (self.round + 1) % ROUNDS;
        for slot in (self.round..self.slots.len()).step_by(ROUNDS) {
            self.current = Some(slot);
            let Some(live) = self.slots.get_mut(slot).and_then(Option::as_mut) else { continue };
            live.catch_up_or_expire(&mut self.resources, now_us);
            live.send_reports(&mut self.resources, now_us);
            live.publish(now_us);
            if let Some(event) = live.poll_media_timeout(now_us, self.context.media_timeout_us) {
                match self.context.events.try_send(event) {
                    Ok(()) => live.is_timeout_reported = true,
                    // Retried at this session's next housekeeping.
                    Err(_) => {
                        self.context.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
                    }
                }
            }
            // A dropped event is repeated after the next period.
            if let Some(event) = live.poll_end_silence(now_us, self.context.media_timeout_us)
                && self.context.events.try_send(event).is_err()
            {
                self.context.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
            }
        }
        self.current = None;
        self.flush();
    }

    /// Closes the current session after a panic, because its state may be inconsistent.
    fn fail_current(&mut self) {
        let Some(slot) = self.current.take() else { return };
        let Some(live) = self.slots.get(slot).and_then(Option::as_ref) else { return };
        let session = live.shared.id;
        tracing::error!(alert = "calls_lost", session = session.0, "a media session failed and was closed");
        live.shared.closed.store(true, Ordering::SeqCst);
        super::lock(&self.context.sessions).remove(&session);
        self.remove(slot);
        self.context.counters.failed.fetch_add(1, Ordering::Relaxed);
        let _ = self.context.events.try_send(Event::Failed { session });
    }
}
