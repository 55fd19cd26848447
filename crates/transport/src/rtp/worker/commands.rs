//! Commands to a media worker: sending and executing them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::Sender;

use rustix::fd::OwnedFd;
use tandem_media::conference::MixedFrame;
use tandem_media::plan::{ConferenceId, EndId, MediaPlan};
use tandem_media::relay::Relay;
use tandem_media::stream::StreamSeed;
use tokio::sync::oneshot;

use super::end_ports::{EndPorts, PAIRS_MAX};
use super::pacing::BUSY_SESSIONS;
use super::sockets::WatchedSockets;
use super::{Kernel, Socket, Step, Worker, WorkerSession};
use crate::rtp::lock;
use crate::rtp::ports::EndSockets;
use crate::rtp::session::{SessionCounters, SessionId, Shared};
use crate::rtp::spares::KEEP_US;

/// Plans are rejected while this many commands are queued. Other commands are bounded by the number of sessions.
const PENDING_MAX: usize = 16_384;

/// A command to a worker.
pub(in crate::rtp) enum Control {
    Open {
        session: Arc<Shared>,
        ends: Vec<(EndSockets, StreamSeed)>,
        cname: u64,
    },
    AddEnd {
        session: SessionId,
        sockets: EndSockets,
        seed: StreamSeed,
    },
    AddPort {
        session: SessionId,
        end: EndId,
        sockets: EndSockets,
    },
    Apply {
        session: SessionId,
        plan: MediaPlan,
    },
    Send {
        session: SessionId,
        end: EndId,
        packet: Vec<u8>,
        to: SocketAddr,
    },
    Count {
        session: SessionId,
        reply: oneshot::Sender<SessionCounters>,
    },
    Close {
        session: SessionId,
        reply: oneshot::Sender<SessionCounters>,
    },
    SetKernel(Option<Box<Kernel>>),
    /// The handles of all workers, indexed by worker number.
    SetPeers(Vec<WorkerHandle>),
    /// A conference's summed audio from another worker.
    ConferenceAudio {
        conference: ConferenceId,
        worker: usize,
        audio: Box<MixedFrame>,
    },
    Stop,
}

/// The sending side of a worker's command queue.
#[derive(Debug, Clone)]
pub(in crate::rtp) struct WorkerHandle {
    sender: Sender<Control>,
    queue: Arc<QueueState>,
    wake: Arc<OwnedFd>,
}

/// The state of the command queue, which the senders and the worker share.
#[derive(Debug, Default)]
pub(super) struct QueueState {
    pending: AtomicUsize,
    /// The worker needs no further signal: it is busy, or the eventfd was written since it last read the queue.
    will_wake: AtomicBool,
}

impl WorkerHandle {
    pub(super) fn new(sender: Sender<Control>, wake: Arc<OwnedFd>) -> Self {
        Self { sender, queue: Arc::default(), wake }
    }

    pub(super) fn queue(&self) -> Arc<QueueState> {
        Arc::clone(&self.queue)
    }

    pub(in crate::rtp) fn has_capacity(&self) -> bool {
        self.queue.pending.load(Ordering::Relaxed) < PENDING_MAX
    }

    /// Queues a command. `Open` does not wake the worker: a new session is idle until its first plan, which does.
    pub(in crate::rtp) fn send(&self, control: Control) {
        let can_wait = matches!(control, Control::Open { .. });
        self.queue.pending.fetch_add(1, Ordering::Relaxed);
        if self.sender.send(control).is_ok()
            && !can_wait
            && !self.queue.will_wake.swap(true, Ordering::SeqCst)
        {
            // If the eventfd is full, the worker will wake up anyway.
            let _ = rustix::io::write(&self.wake, &1u64.to_ne_bytes());
        }
    }
}

impl Worker {
    pub(super) fn drain_commands(&mut self) {
        if self.held.due_us().is_some() {
            if self.queue.pending.load(Ordering::SeqCst) == 0 {
                return;
            }
            self.release_held();
        }
        while let Some(control) = self.next_command() {
            self.queue.pending.fetch_sub(1, Ordering::Relaxed);
            self.execute(control);
            self.current = None;
        }
    }

    /// Commands do not wake a busy worker. The next packet does, or the next round at the latest.
    fn next_command(&self) -> Option<Control> {
        // Set before the queue is read, so that a later command wakes a worker that is not busy.
        self.queue.will_wake.swap(self.by_id.len() >= BUSY_SESSIONS, Ordering::SeqCst);
        self.commands.try_recv().ok()
    }

    fn execute(&mut self, control: Control) {
        match control {
            Control::Open { session, ends, cname } => self.open(session, ends, cname),
            Control::AddEnd { session, sockets, seed } => self.add_end(session, sockets, seed),
            Control::AddPort { session, end, sockets } => self.add_port(session, end, sockets),
            Control::Apply { session, plan } => self.apply(session, &plan),
            Control::Send { session, end, packet, to } => self.send(session, end, &packet, to),
            Control::Count { session, reply } => self.count(session, reply),
            Control::Close { session, reply } => self.close(session, reply),
            Control::SetKernel(kernel) => self.set_kernel(kernel),
            Control::SetPeers(workers) => self.mixing.set_peers(workers),
            Control::ConferenceAudio { conference, worker, audio } => {
                self.mixing.receive_remote(&conference, worker, *audio)
            }
            Control::Stop => self.stopped = true,
        }
    }

    fn set_kernel(&mut self, kernel: Option<Box<Kernel>>) {
        for live in self.slots.iter_mut().flatten() {
            live.settle(&mut self.resources, Step::TakeBack);
        }
        self.resources.kernel = kernel;
    }

    fn open(&mut self, session: Arc<Shared>, ends: Vec<(EndSockets, StreamSeed)>, cname: u64) {
        let id = session.id;
        let slot = self.free_slots.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        let live = WorkerSession {
            slot,
            shared: session,
            relay: Relay::new(cname),
            ends: Vec::new(),
            in_kernel: Default::default(),
            transcodes_g722: false,
            is_timeout_reported: false,
            periods_reported: Vec::new(),
        };
        if let Some(entry) = self.slots.get_mut(slot) {
            *entry = Some(live);
        }
        self.by_id.insert(id, slot);
        for (sockets, seed) in ends {
            self.add_end(id, sockets, seed);
        }
    }

    fn add_end(&mut self, session: SessionId, mut sockets: EndSockets, seed: StreamSeed) {
        let now_us = self.context.clock.monotonic_us();
        let slot = self.by_id.get(&session).copied();
        let live = slot.and_then(|slot| Some((slot, self.slots.get_mut(slot)?.as_mut()?)));
        let Some((slot, live)) = live else {
            // The session was closed in the meantime.
            return lock(&self.context.ports).close(now_us, sockets);
        };
        let Some(EndId(end)) = live.relay.add_end(seed) else {
            return lock(&self.context.ports).close(now_us, sockets);
        };
        watch(&mut self.sockets, session, (slot, end, 0), &mut sockets);
        live.ends.push(EndPorts::new(sockets));
    }

    fn add_port(&mut self, session: SessionId, end: EndId, mut sockets: EndSockets) {
        let now_us = self.context.clock.monotonic_us();
        let live = self.by_id.get(&session).and_then(|slot| self.slots.get_mut(*slot)?.as_mut());
        let Some(live) = live else {
            return lock(&self.context.ports).close(now_us, sockets);
        };
        live.settle(&mut self.resources, Step::TakeBack);
        let (slot, is_behind_nat) = (live.slot, live.relay.is_behind_nat(end));
        let Some(ports) = live.ports_mut(end) else {
            return lock(&self.context.ports).close(now_us, sockets);
        };
        let pair = ports.next_number();
        watch(&mut self.sockets, session, (slot, end.0, pair), &mut sockets);
        ports.add(sockets);
        // A muted party behind NAT goes on listening to the former port.
        if !is_behind_nat {
            ports.send_from(pair);
        }
        if pair < PAIRS_MAX - 1 {
            live.relay.await_rtp_again(now_us, end);
        }
    }

    fn apply(&mut self, session: SessionId, plan: &MediaPlan) {
        let now_us = self.context.clock.monotonic_us();
        self.current = self.by_id.get(&session).copied();
        let Some(slot) = self.current else { return };
        let Some(live) = self.slots.get_mut(slot).and_then(Option::as_mut) else { return };
        live.settle(&mut self.resources, Step::TakeBack);
        live.relay.apply(now_us, plan);
        live.is_timeout_reported = false;
        let transcoded = std::mem::replace(&mut live.transcodes_g722, live.relay.transcodes_g722());
        self.g722_sessions = self.g722_sessions + usize::from(live.transcodes_g722) - usize::from(transcoded);
        self.context.forward_events(live);
        self.clocked.retain(|known| *known != slot);
        self.clocked.extend(live.relay.needs_clock().then_some(slot));
    }

    /// Sends a DTLS handshake datagram.
    fn send(&mut self, session: SessionId, end: EndId, packet: &[u8], to: SocketAddr) {
        let slot = self.by_id.get(&session).copied();
        let Some(live) = slot.and_then(|slot| self.slots.get(slot)?.as_ref()) else { return };
        live.send_plain(&mut self.resources.outbox, end, packet, to);
        self.flush();
    }

    fn count(&mut self, session: SessionId, reply: oneshot::Sender<SessionCounters>) {
        let now_us = self.context.clock.monotonic_us();
        if let Some(live) = self.by_id.get(&session).and_then(|slot| self.slots.get_mut(*slot)?.as_mut()) {
            live.settle(&mut self.resources, Step::CatchUp);
            // The requester may be gone, which is harmless.
            let _ = reply.send(live.counters(now_us));
        }
    }

    fn close(&mut self, session: SessionId, reply: oneshot::Sender<SessionCounters>) {
        let now_us = self.context.clock.monotonic_us();
        let Some(slot) = self.by_id.get(&session).copied() else { return };
        let counters = self.slots.get_mut(slot).and_then(Option::as_mut).map(|live| {
            live.settle(&mut self.resources, Step::TakeBack);
            live.relay.finish_processors();
            self.context.forward_events(live);
            live.publish(now_us);
            live.counters(now_us)
        });
        self.remove(slot);
        if let Some(counters) = counters {
            // The requester may be gone; the counters have also been published.
            let _ = reply.send(counters);
        }
    }

    /// Removes a session. Its ports start their cool-down.
    pub(super) fn remove(&mut self, slot: usize) {
        let Some(mut live) = self.slots.get_mut(slot).and_then(Option::take) else { return };
        if let Some(kernel) = &mut self.resources.kernel {
            live.in_kernel.abandon(kernel);
        }
        self.by_id.remove(&live.shared.id);
        self.g722_sessions -= usize::from(live.transcodes_g722);
        self.clocked.retain(|known| *known != slot);
        self.free_slots.push(slot);
        let now_us = self.context.clock.monotonic_us();
        let mut pool = lock(&self.context.ports);
        for sockets in live.ends.drain(..).flat_map(EndPorts::into_pairs) {
            self.sockets.unassign(&sockets);
            pool.keep(self.number, now_us, sockets);
        }
        self.next_expiry_us.get_or_insert(now_us + KEEP_US);
        self.context.counters.sessions.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Gives a port pair to an end of the session in `slot`.
fn watch(
    all: &mut WatchedSockets,
    session: SessionId,
    (slot, end, pair): (usize, u32, u8),
    sockets: &mut EndSockets,
) {
    if let Err(error) = all.assign(Socket { slot, end, pair, rtcp: false, ipv6: false }, sockets) {
        tracing::error!(alert = "calls_lost", session = session.0, %error, "cannot add a media socket to epoll");
    }
}
