//! A media worker: one thread, one `epoll`, the sockets and relay machines of its sessions.
//!
//! Each turn it waits for readable sockets, relays what they hold, takes orders, and every 20 ms looks after one
//! fiftieth of its sessions (reports due, silence, counters to publish), so that a second's housekeeping never delays
//! packets at once. In each of these rounds it also has the sessions speak that have nodes. A panic in one session's machine closes that session and nothing else.

mod commands;
mod conferences;
mod freeze;
mod live;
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
use tandem_media::srtp::OVERHEAD;

use super::counters::{Counters, Tally};
use super::dtls::Handshakes;
use super::io::{DATAGRAM_MAX, OneByOne, PacketIo};
use super::ports::PortPool;
use super::{Event, Sessions};
use crate::clock::Clock;
use conferences::Mixing;
use freeze::Watched;
use live::{Live, Socket};

pub(super) use commands::{Control, WorkerHandle};

/// Sockets taken from one wait.
const READY_MAX: usize = 256;
/// Datagrams read from one socket before the others get their turn. A second one is rarely there, and `epoll` is level
/// triggered, so asking again would cost a system call for nothing.
const READS: usize = 1;
/// Time between two rounds of housekeeping.
const ROUND_US: u64 = 20_000;
/// The worker has not meant to sleep since it last looked at the clock.
const NO_SLEEP: u64 = 0;
/// Datagrams that are dropped after a standstill at most: more than the kernel keeps for all sockets of a worker.
const STALE_MAX: u64 = 1_000_000;
/// Rounds until every session was looked after once.
const ROUNDS: usize = 50;
/// Priority of the workers' threads: sound goes before signalling when the processors are full. It costs and saves
/// nothing while there is idle time.
const NICE: i32 = -10;
/// The token of the eventfd by which orders are announced.
const WAKE: u64 = u64::MAX;

/// What a worker uses and shares.
#[derive(Clone)]
pub(super) struct Surroundings {
    pub(super) clock: Arc<dyn Clock>,
    pub(super) ports: Arc<std::sync::Mutex<PortPool>>,
    pub(super) counters: Arc<Counters>,
    pub(super) sessions: Sessions,
    pub(super) events: tokio::sync::mpsc::Sender<Event>,
    pub(super) silence_us: u64,
    pub(super) handshakes: Handshakes,
}

struct Worker {
    around: Surroundings,
    epoll: OwnedFd,
    wake: Arc<OwnedFd>,
    orders: Receiver<Control>,
    pending: Arc<std::sync::atomic::AtomicUsize>,
    slots: Vec<Option<Live>>,
    free_slots: Vec<usize>,
    by_id: std::collections::HashMap<super::SessionId, usize>,
    /// Sessions whose plan has nodes or keep-alives.
    speaking: Vec<usize>,
    mixing: Mixing,
    /// The slot that is being worked on, in case it panics.
    current: Option<usize>,
    hands: live::Hands<Watched<OneByOne>>,
    buffer: Vec<u8>,
    round: usize,
    next_round_us: u64,
    stopped: bool,
}

/// Starts a worker's thread.
pub(super) fn start(number: usize, around: Surroundings) -> io::Result<WorkerHandle> {
    let epoll = epoll::create(CreateFlags::CLOEXEC)?;
    let wake = Arc::new(eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?);
    epoll::add(&epoll, &wake, EventData::new_u64(WAKE), EventFlags::IN)?;
    let (sender, orders) = mpsc::channel();
    let handle = WorkerHandle::new(sender, Arc::clone(&wake));
    let hands = live::Hands {
        clock: Arc::clone(&around.clock),
        io: Watched::new(OneByOne, Arc::clone(&around.clock)),
        out: vec![0; 512],
        sealed: vec![0; DATAGRAM_MAX + OVERHEAD],
        tally: Tally::default(),
        handshakes: around.handshakes.clone(),
    };
    let mut worker = Worker {
        next_round_us: around.clock.monotonic_us(),
        around,
        epoll,
        wake,
        orders,
        pending: handle.pending(),
        slots: Vec::new(),
        free_slots: Vec::new(),
        by_id: std::collections::HashMap::new(),
        speaking: Vec::new(),
        mixing: Mixing::of(number),
        current: None,
        hands,
        buffer: vec![0; DATAGRAM_MAX + 1],
        round: 0,
        stopped: false,
    };
    std::thread::Builder::new().name(format!("rtp-{number}")).spawn(move || worker.run())?;
    Ok(handle)
}

impl Surroundings {
    /// Hands on what the nodes of a session have to say. Each is said once.
    fn report(&self, live: &mut Live) {
        while let Some(event) = live.relay.poll_event() {
            if self.events.try_send(Event::Node { session: live.shared.id, event }).is_err() {
                self.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

impl Worker {
    fn run(&mut self) {
        // Of the calling thread only, on Linux. Without the right to do so (CAP_SYS_NICE) it stays as it is.
        let _ = rustix::process::setpriority_process(None, NICE);
        let mut ready = Vec::with_capacity(READY_MAX);
        while !self.stopped {
            let turn = catch_unwind(AssertUnwindSafe(|| self.turn(&mut ready)));
            if turn.is_err() {
                self.fail_current();
            }
        }
    }

    fn turn(&mut self, ready: &mut Vec<Ready>) {
        ready.clear();
        let timeout = self.timeout();
        // An interrupted wait is an empty one.
        let _ = epoll::wait(&self.epoll, spare_capacity(ready), timeout.as_ref());
        self.notice_stall(timeout.map_or(u64::MAX, |_| self.next_round_us));
        for event in ready.drain(..) {
            match event.data.u64() {
                WAKE => self.take_orders(),
                token => self.read(Socket::from_token(token)),
            }
        }
        self.current = None;
        self.hands.io.flush();
        self.notice_stall(NO_SLEEP);
        self.around.counters.add(&mut self.hands.tally);
        let now_us = self.hands.io.awake_us();
        if now_us >= self.next_round_us {
            self.keep_house(now_us);
        }
    }

    /// A thread that comes to itself long after its time was stopped with its process: what waits at its sockets is old, and
    /// belongs to what others may carry by now. True if it was so.
    fn notice_stall(&mut self, asleep_until_us: u64) -> bool {
        let Some(late_us) = self.hands.io.look(asleep_until_us) else { return false };
        let mut dropped = 0;
        for socket in self.slots.iter().flatten().flat_map(Live::sockets) {
            while dropped < STALE_MAX
                && matches!(self.hands.io.receive(socket, &mut self.buffer), Ok(Some(_)))
            {
                dropped += 1;
            }
        }
        tracing::warn!(
            late_ms = late_us / 1000,
            dropped,
            "media stood still: what waited meanwhile is dropped"
        );
        self.hands.tally.received += dropped;
        self.hands.tally.dropped += dropped;
        true
    }

    /// Until the next round; for ever when there is nothing to look after.
    fn timeout(&self) -> Option<Timespec> {
        if self.by_id.is_empty() {
            return None;
        }
        let wait_us = self.next_round_us.saturating_sub(self.around.clock.monotonic_us());
        Timespec::try_from(Duration::from_micros(wait_us)).ok()
    }

    fn read(&mut self, socket: Socket) {
        for _ in 0..READS {
            if !self.relay_one(socket) {
                break;
            }
        }
    }

    /// Reads one datagram and passes it on. False when there was none.
    fn relay_one(&mut self, at: Socket) -> bool {
        self.current = Some(at.slot);
        let Some(socket) = self.slots.get(at.slot).and_then(|live| live.as_ref()?.socket(at)) else {
            return false;
        };
        let (len, from) = match self.hands.io.receive(socket, &mut self.buffer) {
            Ok(Some(received)) => received,
            Ok(None) | Err(_) => return false,
        };
        self.hands.tally.received += 1;
        self.hands.tally.received_octets += len as u64;
        // A process is stopped as it returns from the kernel, so the look at the clock comes after the read.
        if self.notice_stall(NO_SLEEP) {
            self.hands.tally.dropped += 1;
            return false;
        }
        let Some(live) = self.slots.get_mut(at.slot).and_then(Option::as_mut) else { return false };
        let Some(packet) = self.buffer.get_mut(..len).filter(|_| len <= DATAGRAM_MAX) else {
            self.hands.tally.dropped += 1;
            return true;
        };
        let now_us = self.hands.io.awake_us();
        live.relay(&mut self.hands, now_us, (at, from), packet);
        if live.relay.has_events() {
            self.around.report(live);
        }
        true
    }

    /// Nodes speak every 20 ms. What they say falls due by their own count, so that a late round is made up for.
    fn have_nodes_speak(&mut self, now_us: u64) {
        // One after the other by its place: whatever panics here, the others are still known.
        for at in 0..self.speaking.len() {
            self.current = self.speaking.get(at).copied();
            let live = self.current.and_then(|slot| self.slots.get_mut(slot)).and_then(Option::as_mut);
            let Some(live) = live else { continue };
            live.speak(&mut self.hands, now_us);
            self.around.report(live);
        }
    }

    fn keep_house(&mut self, now_us: u64) {
        self.next_round_us = (self.next_round_us + ROUND_US).max(now_us);
        self.have_nodes_speak(now_us);
        self.mix_rooms(now_us);
        self.round = (self.round + 1) % ROUNDS;
        for slot in (self.round..self.slots.len()).step_by(ROUNDS) {
            self.current = Some(slot);
            let Some(live) = self.slots.get_mut(slot).and_then(Option::as_mut) else { continue };
            live.send_reports(&mut self.hands, now_us);
            live.publish(now_us);
            if let Some(event) = live.silence(now_us, self.around.silence_us) {
                match self.around.events.try_send(event) {
                    Ok(()) => live.silence_told = true,
                    // Told again at the next round.
                    Err(_) => {
                        self.around.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
                    }
                }
            }
            // One that is lost is told again after a while.
            if let Some(event) = live.end_silence(now_us, self.around.silence_us)
                && self.around.events.try_send(event).is_err()
            {
                self.around.counters.events_dropped.fetch_add(1, Ordering::Relaxed);
            }
        }
        self.current = None;
    }

    /// The session in hand has panicked: its machine can't be trusted any more.
    fn fail_current(&mut self) {
        let Some(slot) = self.current.take() else { return };
        let Some(live) = self.slots.get(slot).and_then(Option::as_ref) else { return };
        let session = live.shared.id;
        tracing::error!(session = session.0, "a media session failed and was closed");
        live.shared.closed.store(true, Ordering::SeqCst);
        super::lock(&self.around.sessions).remove(&session);
        self.remove(slot);
        self.around.counters.failed.fetch_add(1, Ordering::Relaxed);
        let _ = self.around.events.try_send(Event::Failed { session });
    }
}
