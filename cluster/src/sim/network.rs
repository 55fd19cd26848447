//! The simulated network. Each connection is two pipes that deliver bytes with a delay and in order, as TCP does.
//!
//! Bytes sent into a partition arrive after it heals, as if retransmitted. Bytes sent to a powered-off host are lost,
//! and the host resets those connections when it boots. Delivery happens only in [`Network::advance`].

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::{Bytes, BytesMut};
use tokio::sync::{mpsc, oneshot};

use super::stream::Stream;

/// A host's ID.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MachineId(pub u8);

/// The network and the simulated time. Clones share it.
#[derive(Debug, Clone)]
pub struct Network(Arc<Mutex<Hub>>);

type Direction = (MachineId, MachineId);
type Accepted = (Ends, SocketAddr);

/// The pipes that a stream reads from and writes to.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ends {
    pub(super) reads: u64,
    pub(super) writes: u64,
}

#[derive(Debug)]
struct Hub {
    now_us: u64,
    /// The wall clock at simulated time 0. Certificates are validated against the real clock, which must not be behind
    /// it.
    began_ms: u64,
    rng_state: u64,
    delay_us: (u64, u64),
    listeners: BTreeMap<SocketAddr, (MachineId, mpsc::UnboundedSender<Accepted>)>,
    connecting: Vec<Connecting>,
    pipes: BTreeMap<u64, Pipe>,
    pipes_made: u64,
    cut: BTreeSet<Direction>,
    powered_off: BTreeSet<MachineId>,
}

#[derive(Debug)]
struct Connecting {
    from: MachineId,
    to: SocketAddr,
    due_us: u64,
    reply: oneshot::Sender<io::Result<Ends>>,
}

/// One direction of a connection.
#[derive(Debug)]
pub(super) struct Pipe {
    direction: Direction,
    /// Chunks in flight, with their arrival times. An empty chunk is EOF.
    sent: VecDeque<(u64, Bytes)>,
    arrived: BytesMut,
    in_flight: usize,
    ended: bool,
    reset: bool,
    /// The reading end is closed.
    reader_closed: bool,
    reader: Option<Waker>,
    writer: Option<Waker>,
}

/// The send window: bytes in flight before the writer blocks.
const WINDOW: usize = 256 * 1024;

impl Network {
    /// An empty network whose delays come from a seed.
    pub fn new(seed: u64) -> Network {
        const AN_HOUR: Duration = Duration::from_secs(3600);
        let began = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().saturating_sub(AN_HOUR);
        Network(Arc::new(Mutex::new(Hub {
            now_us: 0,
            began_ms: u64::try_from(began.as_millis()).unwrap_or(u64::MAX),
            rng_state: seed,
            delay_us: (500, 2_000),
            listeners: BTreeMap::new(),
            connecting: Vec::new(),
            pipes: BTreeMap::new(),
            pipes_made: 0,
            cut: BTreeSet::new(),
            powered_off: BTreeSet::new(),
        })))
    }

    /// Simulated time.
    pub fn now_us(&self) -> u64 {
        self.hub().now_us
    }

    /// The time on an accurate wall clock.
    pub(super) fn wall_ms(&self) -> u64 {
        let hub = self.hub();
        hub.began_ms.saturating_add(hub.now_us / 1000)
    }

    /// Advances time and delivers everything that is due.
    pub fn advance(&self, span_us: u64) {
        let mut woken = Vec::new();
        let mut hub = self.hub();
        hub.now_us += span_us;
        hub.deliver(&mut woken);
        hub.connect_due();
        drop(hub);
        woken.into_iter().for_each(Waker::wake);
    }

    /// Sets the range of the one-way latency.
    pub fn set_delay_us(&self, low: u64, high: u64) {
        self.hub().delay_us = (low, high.max(low));
    }

    /// Blocks (`true`) or restores traffic from one host to another.
    pub fn cut(&self, from: MachineId, to: MachineId, cut: bool) {
        let mut hub = self.hub();
        if cut {
            hub.cut.insert((from, to))
        } else {
            hub.cut.remove(&(from, to))
        };
    }

    /// Resets all connections between two hosts.
    pub fn reset(&self, one: MachineId, other: MachineId) {
        self.reset_where(|(from, to)| (from, to) == (one, other) || (to, from) == (one, other));
    }

    /// Powers a host off, without closing its connections.
    pub(super) fn power_off(&self, machine: MachineId) {
        self.hub().powered_off.insert(machine);
    }

    /// Powers a host on and resets its connections.
    pub(super) fn power_on(&self, machine: MachineId) {
        self.hub().powered_off.remove(&machine);
        self.reset_where(|(from, to)| from == machine || to == machine);
    }

    fn reset_where(&self, matches: impl Fn(Direction) -> bool) {
        let mut woken = Vec::new();
        for pipe in self.hub().pipes.values_mut().filter(|pipe| matches(pipe.direction)) {
            pipe.reset = true;
            woken.extend(pipe.reader.take().into_iter().chain(pipe.writer.take()));
        }
        woken.into_iter().for_each(Waker::wake);
    }

    pub(super) async fn connect(&self, from: MachineId, to: SocketAddr) -> io::Result<Stream> {
        let (reply, result) = oneshot::channel();
        {
            let mut hub = self.hub();
            let due_us = hub.now_us + hub.delay() + hub.delay();
            hub.connecting.push(Connecting { from, to, due_us, reply });
        }
        let ends = result.await.map_err(|_| io::ErrorKind::ConnectionAborted)??;
        Ok(Stream::new(self.clone(), ends))
    }

    pub(super) fn listen(&self, machine: MachineId, address: SocketAddr) -> io::Result<Listener> {
        let (sender, accepted) = mpsc::unbounded_channel();
        let mut hub = self.hub();
        if hub.listeners.get(&address).is_some_and(|(_, open)| !open.is_closed()) {
            return Err(io::ErrorKind::AddrInUse.into());
        }
        hub.listeners.insert(address, (machine, sender));
        Ok(Listener { network: self.clone(), address, accepted })
    }

    /// Runs `work` on a pipe. Returns `None` if the pipe is gone.
    pub(super) fn pipe<T>(&self, pipe: u64, work: impl FnOnce(&mut Pipe) -> T) -> Option<T> {
        self.hub().pipes.get_mut(&pipe).map(work)
    }

    /// Sends bytes; an empty chunk is EOF.
    pub(super) fn send(&self, pipe: u64, bytes: Bytes) {
        let mut hub = self.hub();
        let due_us = hub.now_us + hub.delay();
        if let Some(pipe) = hub.pipes.get_mut(&pipe) {
            pipe.send(due_us, bytes);
        }
    }

    /// Closes a stream, because its process dropped it or exited.
    pub(super) fn close(&self, ends: Ends) {
        let mut hub = self.hub();
        let due_us = hub.now_us + hub.delay();
        if let Some(pipe) = hub.pipes.get_mut(&ends.writes) {
            pipe.send(due_us, Bytes::new());
        }
        if let Some(pipe) = hub.pipes.get_mut(&ends.reads) {
            pipe.reader_closed = true;
        }
    }

    fn hub(&self) -> MutexGuard<'_, Hub> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Hub {
    fn delay(&mut self) -> u64 {
        self.rng_state =
            self.rng_state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let (low, high) = self.delay_us;
        low + (self.rng_state >> 33) % (high - low + 1)
    }

    fn passes(&self, (from, to): Direction) -> bool {
        !self.cut.contains(&(from, to))
            && !self.powered_off.contains(&from)
            && !self.powered_off.contains(&to)
    }

    fn deliver(&mut self, woken: &mut Vec<Waker>) {
        let now_us = self.now_us;
        let mut pipes = std::mem::take(&mut self.pipes);
        pipes.retain(|_, pipe| {
            if self.passes(pipe.direction) {
                pipe.deliver(now_us, woken);
            }
            !pipe.is_over()
        });
        self.pipes = pipes;
    }

    /// A connect across a partition waits until it heals. A connect to an address without a listener is refused.
    fn connect_due(&mut self) {
        for Connecting { from, to, due_us, reply } in std::mem::take(&mut self.connecting) {
            let listener = self.listeners.get(&to).filter(|(_, sender)| !sender.is_closed());
            let machine = self.listeners.get(&to).map_or(from, |(machine, _)| *machine);
            if reply.is_closed() {
                continue;
            }
            if due_us > self.now_us || !self.passes((from, machine)) || !self.passes((machine, from)) {
                self.connecting.push(Connecting { from, to, due_us, reply });
                continue;
            }
            let Some((_, sender)) = listener.cloned() else {
                let _ = reply.send(Err(io::ErrorKind::ConnectionRefused.into()));
                continue;
            };
            let (there, back) = (self.make_pipe((from, machine)), self.make_pipe((machine, from)));
            let remote = SocketAddr::from(([10, 0, 0, from.0], 1));
            let _ = sender.send((Ends { reads: there, writes: back }, remote));
            let _ = reply.send(Ok(Ends { reads: back, writes: there }));
        }
    }

    fn make_pipe(&mut self, direction: Direction) -> u64 {
        self.pipes_made += 1;
        self.pipes.insert(self.pipes_made, Pipe::new(direction));
        self.pipes_made
    }
}

impl Pipe {
    fn new(direction: Direction) -> Pipe {
        Pipe {
            direction,
            sent: VecDeque::new(),
            arrived: BytesMut::new(),
            in_flight: 0,
            ended: false,
            reset: false,
            reader_closed: false,
            reader: None,
            writer: None,
        }
    }

    fn send(&mut self, due_us: u64, bytes: Bytes) {
        let after = self.sent.back().map_or(0, |(due_us, _)| *due_us);
        self.in_flight += bytes.len();
        self.sent.push_back((due_us.max(after), bytes));
    }

    fn deliver(&mut self, now_us: u64, woken: &mut Vec<Waker>) {
        while self.sent.front().is_some_and(|(due_us, _)| *due_us <= now_us) {
            let Some((_, bytes)) = self.sent.pop_front() else { break };
            self.ended |= bytes.is_empty();
            self.arrived.extend_from_slice(&bytes);
            woken.extend(self.reader.take());
        }
        // Writing to a closed peer causes a reset.
        if self.reader_closed && !self.reset {
            self.reset = true;
            woken.extend(self.writer.take());
        }
    }

    /// The reader is gone, and the pipe has seen EOF or a reset.
    fn is_over(&self) -> bool {
        self.reader_closed && (self.ended || self.reset)
    }

    /// Reads the bytes that have arrived. An empty result is EOF.
    pub(super) fn poll_read(&mut self, context: &Context<'_>, capacity: usize) -> Poll<io::Result<Bytes>> {
        if self.reset {
            return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
        }
        if self.arrived.is_empty() && !self.ended {
            self.reader = Some(context.waker().clone());
            return Poll::Pending;
        }
        let bytes = self.arrived.split_to(capacity.min(self.arrived.len())).freeze();
        self.in_flight -= bytes.len();
        self.writer.take().into_iter().for_each(Waker::wake);
        Poll::Ready(Ok(bytes))
    }

    /// The number of bytes that may be sent now.
    pub(super) fn poll_capacity(&mut self, context: &Context<'_>) -> Poll<io::Result<usize>> {
        if self.reset {
            return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
        }
        if self.in_flight >= WINDOW {
            self.writer = Some(context.waker().clone());
            return Poll::Pending;
        }
        Poll::Ready(Ok(WINDOW - self.in_flight))
    }
}

/// A simulated listening socket.
pub struct Listener {
    network: Network,
    address: SocketAddr,
    accepted: mpsc::UnboundedReceiver<Accepted>,
}

impl Listener {
    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    pub(crate) async fn accept(&mut self) -> io::Result<(Stream, SocketAddr)> {
        let (ends, remote) = self.accepted.recv().await.ok_or(io::ErrorKind::ConnectionAborted)?;
        Ok((Stream::new(self.network.clone(), ends), remote))
    }
}
