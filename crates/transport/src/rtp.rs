//! The media engine: worker threads that own the RTP sockets, and the handles through which calls control them.
//!
//! [`Engine::open`] allocates a port pair per end and returns a [`Session`]; [`Session::apply`] sends a media plan to
//! its worker. A session lives until it is closed, regardless of its handles, so a restarted call actor can find it
//! again by ID ([`Engine::session`]). Relaying a packet involves no mailbox, lock or allocation: each worker runs its
//! sessions' relays directly from `epoll`, or [lets the kernel forward](Engine::use_kernel) their plain streams.

mod counters;
mod dtls;
mod identity;
pub mod line_test;
mod ports;
mod rtcp_tap;
mod session;
mod spares;
mod worker;

use std::collections::HashMap;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv6Addr};
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_kernel_relay::{Maps, Unavailable};
use tandem_media::plan::EndId;
use tandem_media::relay::ENDS_MAX;
use tandem_media::srtp::Keys;
use tandem_media::stream::StreamSeed;
use tokio::sync::mpsc;

use crate::clock::{Clock, SystemClock};
use counters::Counters;
use identity::Identity;
use ports::{EndSockets, PortPool};
use session::Shared as SessionShared;
use worker::{Control, Kernel, WorkerHandle};

pub use counters::RtpCounters;
pub use ports::Priority;
pub use rtcp_tap::{RtcpTap, TappedRtcp};
pub use session::{Closing, PlanRejected, Session, SessionCounters, SessionId};
pub use worker::LeaseTime;

/// Receives the media events of an engine.
pub type EventReceiver = mpsc::Receiver<Event>;

/// How long a released port pair stays unused, so that late packets of the old call do not reach a new one.
const COOL_DOWN: Duration = Duration::from_secs(5);
/// Capacity of the event queue.
const EVENTS_MAX: usize = 4096;
/// The random octets of a [`StreamSeed`].
const SEED_LEN: usize = 10;

/// The configuration of a node's media engine.
#[derive(Debug, Clone)]
pub struct RtpConfig {
    /// Address that the sockets are bound to.
    pub listen: IpAddr,
    /// Address to advertise in SDP.
    pub advertise: IpAddr,
    /// With dual stack, where `listen` is IPv4: the IPv6 address at which each port is bound too.
    pub listen_ipv6: Option<Ipv6Addr>,
    /// The port range. RTP uses the even ports, and RTCP the odd port above each.
    pub ports: RangeInclusive<u16>,
    /// Worker threads.
    pub workers: usize,
    /// The media timeout: how long all ends may be silent before [`Event::Silent`].
    pub media_timeout: Duration,
    /// The secret from which the DTLS certificate is derived. Nodes that share it have the same fingerprint.
    pub identity: [u8; 32],
}

/// An asynchronous event from a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// Media timeout: no end has sent anything for [`RtpConfig::media_timeout`], and the plan enables detection.
    /// Reported once per silence and plan.
    Silent {
        /// The session.
        session: SessionId,
        /// The duration of the silence.
        since_ms: u64,
    },
    /// One end that may send has been silent for a third of [`RtpConfig::media_timeout`], and the plan enables
    /// detection. Repeated after each further third.
    EndSilent {
        /// The session.
        session: SessionId,
        /// The silent end.
        end: EndId,
        /// The duration of the silence.
        since_ms: u64,
    },
    /// The session panicked and was closed.
    Failed {
        /// The session.
        session: SessionId,
    },
    /// A DTLS handshake has completed. The receiver must still check the certificate against the SDP fingerprint.
    Handshake {
        /// The session.
        session: SessionId,
        /// The browser's end.
        end: EndId,
        /// The SHA-256 fingerprint of the browser's certificate.
        certificate: [u8; 32],
        /// The SRTP keys.
        keys: Keys,
    },
    /// An event from one of the session's processors.
    Processor {
        /// The session.
        session: SessionId,
        /// The event.
        event: tandem_media::processor::Event,
    },
}

/// The reason why the engine failed to start.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StartError {
    /// The range contains no even port followed by an odd one.
    #[error("the port range {0:?} contains no RTP/RTCP port pair")]
    NoPorts(RangeInclusive<u16>),
    /// A system call failed.
    #[error("a media worker could not start: {0}")]
    Io(ErrorKind),
    /// The DTLS certificate could not be generated.
    #[error("cannot generate the DTLS certificate for WebRTC: {0}")]
    Certificate(String),
}

/// The reason why a session or an end could not be opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// Every port pair is in use or cooling down.
    #[error("no free RTP ports")]
    NoPorts,
    /// The session would exceed its limit of ends.
    #[error("too many ends")]
    TooManyEnds,
    /// The session was closed.
    #[error("the session is closed")]
    Closed,
    /// A system call failed with this `errno`. `ErrorKind` has no name for the limit of open files.
    #[error("cannot open an RTP socket: {}", std::io::Error::from_raw_os_error(*.0))]
    Io(i32),
}

/// The media engine of a node. Clones share it; it stops when the last clone and session handle are dropped.
#[derive(Debug, Clone)]
pub struct Engine {
    shared: Arc<EngineShared>,
}

struct EngineShared {
    advertise: IpAddr,
    clock: Arc<dyn Clock>,
    ports: Arc<Mutex<PortPool>>,
    counters: Arc<Counters>,
    sessions: Sessions,
    workers: Vec<WorkerHandle>,
    last_id: AtomicU64,
    rtcp_tap: Arc<RtcpTap>,
    fingerprints: [[u8; 32]; 2],
}

/// The sessions that are open, by id.
type Sessions = Arc<Mutex<HashMap<SessionId, Arc<SessionShared>>>>;

impl Engine {
    /// Starts the workers.
    pub fn start(config: RtpConfig) -> Result<(Self, EventReceiver), StartError> {
        Self::start_with(config, Arc::new(SystemClock))
    }

    fn start_with(config: RtpConfig, clock: Arc<dyn Clock>) -> Result<(Self, EventReceiver), StartError> {
        let listen = (config.listen, config.listen_ipv6);
        let pool = PortPool::new(listen, config.ports.clone(), COOL_DOWN, random());
        if pool.is_empty() {
            return Err(StartError::NoPorts(config.ports));
        }
        let (events, receiver) = mpsc::channel(EVENTS_MAX);
        let ports = Arc::new(Mutex::new(pool));
        let counters = Arc::new(Counters::default());
        let sessions = Sessions::default();
        let identities = Identity::derive_both(&config.identity).map_err(StartError::Certificate)?;
        let fingerprints = identities.each_ref().map(|identity| identity.fingerprint);
        let (handshakes, datagrams) = dtls::open();
        let rtcp_tap = Arc::new(RtcpTap::default());
        let context = worker::WorkerContext {
            rtcp_tap: Arc::clone(&rtcp_tap),
            first_port: *config.ports.start(),
            handshakes,
            clock: Arc::clone(&clock),
            ports: Arc::clone(&ports),
            counters: Arc::clone(&counters),
            sessions: Arc::clone(&sessions),
            events: events.clone(),
            media_timeout_us: u64::try_from(config.media_timeout.as_micros()).unwrap_or(u64::MAX),
        };
        let start = |number| worker::start(number, context.clone());
        let workers = (0..config.workers.max(1)).map(start).collect::<Result<_, _>>();
        let workers: Vec<WorkerHandle> = workers.map_err(|error| StartError::Io(error.kind()))?;
        workers.iter().for_each(|worker| worker.send(Control::SetPeers(workers.clone())));
        dtls::start(identities, datagrams, workers.clone(), events)
            .map_err(|error| StartError::Io(error.kind()))?;
        let advertise = config.advertise;
        let last_id = AtomicU64::new(0);
        let shared = EngineShared {
            advertise,
            clock,
            ports,
            counters,
            sessions,
            workers,
            last_id,
            rtcp_tap,
            fingerprints,
        };
        Ok((Self { shared: Arc::new(shared) }, receiver))
    }

    /// Opens a session with ends 0 to `ends - 1`, each with its own port pair. It relays nothing until a plan is
    /// applied.
    pub fn open(&self, ends: usize) -> Result<Session, OpenError> {
        self.open_with(ends, Priority::Ordinary)
    }

    /// Like [`Engine::open`]. The priority also applies to the ends that are added later.
    pub fn open_with(&self, ends: usize, priority: Priority) -> Result<Session, OpenError> {
        if ends > ENDS_MAX {
            return Err(OpenError::TooManyEnds);
        }
        let id = SessionId(self.shared.last_id.fetch_add(1, Ordering::Relaxed) + 1);
        let worker = self.shared.worker_for(id);
        let sockets = self.shared.bind_ends(worker, ends, priority)?;
        let locals = sockets.iter().map(|end| self.shared.advertised(end)).collect();
        let session = Arc::new(SessionShared::new(id, worker, locals, priority));
        lock(&self.shared.sessions).insert(id, Arc::clone(&session));
        self.shared.counters.sessions.fetch_add(1, Ordering::Relaxed);
        let (cname, seeds) = cname_and_seeds(ends);
        let ends = sockets.into_iter().zip(seeds).collect();
        self.shared.send_control(worker, Control::Open { session: Arc::clone(&session), ends, cname });
        Ok(Session::new(session, Arc::clone(&self.shared)))
    }

    /// Lets the kernel forward plain RTP, but never for longer than the lease lasts.
    pub fn use_kernel(&self, maps: &Maps, lease: LeaseTime) -> Result<(), Unavailable> {
        for worker in &self.shared.workers {
            let (lease, counters) = (Arc::clone(&lease), Arc::clone(&self.shared.counters));
            worker.send(Control::SetKernel(Some(Box::new(Kernel {
                maps: maps.try_clone()?,
                lease,
                counters,
            }))));
        }
        Ok(())
    }

    /// Takes all streams back from the kernel.
    pub fn leave_kernel(&self) {
        self.shared.workers.iter().for_each(|worker| worker.send(Control::SetKernel(None)));
    }

    /// The address of every session's ends.
    pub fn advertised_address(&self) -> IpAddr {
        self.shared.advertise
    }

    /// The SHA-256 fingerprints of the first and the second DTLS certificate.
    pub fn fingerprints(&self) -> [[u8; 32]; 2] {
        self.shared.fingerprints
    }

    /// The copies of all sessions' RTCP packets.
    pub fn rtcp_tap(&self) -> &RtcpTap {
        &self.shared.rtcp_tap
    }

    /// The handle of an open session.
    pub fn session(&self, id: SessionId) -> Option<Session> {
        let session = lock(&self.shared.sessions).get(&id).cloned()?;
        Some(Session::new(session, Arc::clone(&self.shared)))
    }

    /// The ids of all open sessions, in order.
    pub fn sessions(&self) -> Vec<SessionId> {
        let mut ids: Vec<_> = lock(&self.shared.sessions).keys().copied().collect();
        ids.sort_unstable();
        ids
    }

    /// The current traffic counters and the number of free port pairs.
    pub fn counters(&self) -> RtpCounters {
        let ports_free = lock(&self.shared.ports).free_len();
        RtpCounters { ports_free, ..self.shared.counters.read() }
    }
}

impl EngineShared {
    /// Allocates a bound port pair for a session of this worker.
    fn bind_end(&self, worker: usize, priority: Priority) -> Result<EndSockets, OpenError> {
        EndSockets::for_worker(&self.ports, worker, priority, self.clock.monotonic_us())
    }

    /// Binds a port pair that no worker reads.
    fn bind_unwatched(&self) -> Result<EndSockets, OpenError> {
        EndSockets::bind(&self.ports, Priority::Ordinary, self.clock.monotonic_us())
    }

    /// Binds all ends or none: on failure, the ports already allocated are released.
    fn bind_ends(
        &self,
        worker: usize,
        ends: usize,
        priority: Priority,
    ) -> Result<Vec<EndSockets>, OpenError> {
        let mut bound = Vec::with_capacity(ends);
        for _ in 0..ends {
            match self.bind_end(worker, priority) {
                Ok(sockets) => bound.push(sockets),
                Err(error) => {
                    self.release(bound);
                    return Err(error);
                }
            }
        }
        Ok(bound)
    }

    fn release(&self, bound: Vec<EndSockets>) {
        let now_us = self.clock.monotonic_us();
        let mut pool = lock(&self.ports);
        bound.into_iter().for_each(|sockets| pool.close(now_us, sockets));
    }

    fn advertised(&self, end: &EndSockets) -> std::net::SocketAddr {
        std::net::SocketAddr::new(self.advertise, end.port())
    }

    fn worker_for(&self, id: SessionId) -> usize {
        id.worker(self.workers.len())
    }

    fn send_control(&self, worker: usize, control: Control) {
        if let Some(worker) = self.workers.get(worker) {
            worker.send(control);
        }
    }
}

impl std::fmt::Debug for EngineShared {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Engine").field("workers", &self.workers.len()).finish_non_exhaustive()
    }
}

impl Drop for EngineShared {
    fn drop(&mut self) {
        self.workers.iter().for_each(|worker| worker.send(Control::Stop));
    }
}

/// Locks a mutex and ignores poisoning. The protected data is consistent between any two statements.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn random() -> u64 {
    getrandom::u64().expect("getrandom does not fail after boot")
}

fn seed() -> StreamSeed {
    let mut bytes = [0; SEED_LEN];
    getrandom::fill(&mut bytes).expect("getrandom does not fail after boot");
    seed_from(bytes)
}

/// The random values of a new session, from one system call.
fn cname_and_seeds(ends: usize) -> (u64, impl Iterator<Item = StreamSeed>) {
    let mut bytes = vec![[0; SEED_LEN]; ends + 1];
    getrandom::fill(bytes.as_flattened_mut()).expect("getrandom does not fail after boot");
    let [cname @ .., _, _] = bytes.pop().unwrap_or_default();
    (u64::from_be_bytes(cname), bytes.into_iter().map(seed_from))
}

fn seed_from([a, b, c, d, e, f, g, h, i, j]: [u8; SEED_LEN]) -> StreamSeed {
    StreamSeed {
        ssrc: u32::from_be_bytes([a, b, c, d]),
        // Start in the lower half: an early sequence wrap confuses old receivers and recorders.
        sequence: u16::from_be_bytes([i & 0x7f, j]),
        timestamp: u32::from_be_bytes([e, f, g, h]),
    }
}
