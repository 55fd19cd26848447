//! The session handle through which a call controls its media.

use std::future::Future;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};

use tandem_media::plan::{EndId, MediaPlan};
use tandem_media::quality::{Impairment, Quality, quality_at, worse};
use tandem_media::relay::{ENDS_MAX, EndCounters};
use tokio::sync::oneshot;

use super::worker::{Control, PAIRS_MAX};
use super::{EngineShared, OpenError, Priority, lock, seed};

/// Identifies a session within one run of the engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionId(pub u64);

impl SessionId {
    /// The index of the worker that owns this session.
    pub(super) fn worker(self, workers: usize) -> usize {
        let workers = u64::try_from(workers.max(1)).unwrap_or(1);
        usize::try_from(self.0 % workers).unwrap_or(0)
    }
}

/// The counters of a session's ends.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SessionCounters {
    /// Indexed by end ID.
    pub ends: Vec<EndCounters>,
    /// The parties whose ends were given to others.
    pub former: Vec<EndCounters>,
}

/// The reason why a plan was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PlanRejected {
    /// The session was closed.
    #[error("the session is closed")]
    Closed,
    /// The worker's command queue is full.
    #[error("the media worker is overloaded")]
    Busy,
}

/// A handle to a session. Clones refer to the same session, and dropping a handle does not close it.
#[derive(Debug, Clone)]
pub struct Session {
    shared: Arc<Shared>,
    engine: Arc<EngineShared>,
}

/// Resolves to a session's final counters once its worker has closed it. Awaiting it is optional.
#[derive(Debug)]
pub struct Closing(oneshot::Receiver<SessionCounters>);

/// State shared by a session's handles and its worker. The worker accesses it about once per second, never per packet.
#[derive(Debug)]
pub(super) struct Shared {
    pub(super) id: SessionId,
    pub(super) worker: usize,
    pub(super) closed: AtomicBool,
    pub(super) published: Mutex<SessionCounters>,
    locals: Mutex<Vec<SocketAddr>>,
    /// The end of each port pair that [`Session::add_port`] has opened.
    added_ports: Mutex<Vec<EndId>>,
    priority: Mutex<Priority>,
}

impl Shared {
    pub(super) fn new(id: SessionId, worker: usize, locals: Vec<SocketAddr>, priority: Priority) -> Self {
        let (locals, priority) = (Mutex::new(locals), Mutex::new(priority));
        let (published, added_ports) = Default::default();
        Self { id, worker, closed: AtomicBool::new(false), published, locals, added_ports, priority }
    }
}

impl Session {
    pub(super) fn new(shared: Arc<Shared>, engine: Arc<EngineShared>) -> Self {
        Self { shared, engine }
    }

    /// The id by which [`super::Engine::session`] finds it again.
    pub fn id(&self) -> SessionId {
        self.shared.id
    }

    /// The RTP address to advertise in an end's SDP. RTCP uses the next port.
    pub fn local_rtp(&self, end: EndId) -> Option<SocketAddr> {
        lock(&self.shared.locals).get(usize::try_from(end.0).ok()?).copied()
    }

    /// How many ends there are.
    pub fn ends_len(&self) -> usize {
        lock(&self.shared.locals).len()
    }

    /// Adds an end with its own port pair. It stays inactive until a plan names it.
    pub fn add_end(&self) -> Result<EndId, OpenError> {
        if self.is_closed() {
            return Err(OpenError::Closed);
        }
        let mut locals = lock(&self.shared.locals);
        if locals.len() >= ENDS_MAX {
            return Err(OpenError::TooManyEnds);
        }
        let sockets = self.engine.bind_end(self.shared.worker, *lock(&self.shared.priority))?;
        let end = EndId(u32::try_from(locals.len()).map_err(|_| OpenError::TooManyEnds)?);
        locals.push(self.engine.advertised(&sockets));
        // Sent under the lock, so that the worker numbers the ends in the same order.
        self.send_control(Control::AddEnd { session: self.id(), sockets, seed: seed() });
        Ok(end)
    }

    /// Sets the priority of the ends and ports that are added from now on.
    pub fn set_priority(&self, priority: Priority) {
        *lock(&self.shared.priority) = priority;
    }

    /// Gives an end another port pair, and returns its RTP address. The end's former ports stay open.
    pub fn add_port(&self, end: EndId) -> Result<SocketAddr, OpenError> {
        if self.is_closed() {
            return Err(OpenError::Closed);
        }
        let mut added = lock(&self.shared.added_ports);
        if 1 + added.iter().filter(|other| **other == end).count() >= usize::from(PAIRS_MAX) {
            return Err(OpenError::TooManyEnds);
        }
        let sockets = self.engine.bind_end(self.shared.worker, *lock(&self.shared.priority))?;
        let address = self.engine.advertised(&sockets);
        added.push(end);
        self.send_control(Control::AddPort { session: self.id(), end, sockets });
        Ok(address)
    }

    /// Sends a plan to the worker, which applies it before the next packet, and within 20 ms. Never blocks.
    pub fn apply(&self, plan: MediaPlan) -> Result<(), PlanRejected> {
        if self.is_closed() {
            return Err(PlanRejected::Closed);
        }
        match self.engine.workers.get(self.shared.worker) {
            Some(worker) if worker.has_capacity() => {
                worker.send(Control::Apply { session: self.id(), plan });
                Ok(())
            }
            Some(_) | None => Err(PlanRejected::Busy),
        }
    }

    /// The current counters, or `None` if the session is closed.
    pub async fn counters(&self) -> Option<SessionCounters> {
        let (reply, counters) = oneshot::channel();
        self.send_control(Control::Count { session: self.id(), reply });
        counters.await.ok()
    }

    /// The counters that the worker last published, at most about a second ago. After closing, the final counters.
    pub fn last_counters(&self) -> SessionCounters {
        lock(&self.shared.published).clone()
    }

    /// Closes the session for all handles. Its ports become free after their cool-down.
    pub fn close(&self) -> Closing {
        let (reply, counters) = oneshot::channel();
        lock(&self.engine.sessions).remove(&self.id());
        if !self.shared.closed.swap(true, Ordering::SeqCst) {
            self.send_control(Control::Close { session: self.id(), reply });
        }
        Closing(counters)
    }

    /// Whether the session has been closed.
    pub fn is_closed(&self) -> bool {
        self.shared.closed.load(Ordering::SeqCst)
    }

    fn send_control(&self, control: Control) {
        self.engine.send_control(self.shared.worker, control);
    }
}

impl SessionCounters {
    /// The worst quality over all directions, for the CDR. `None` if no RTP was received.
    pub fn quality(&self, codec: Impairment) -> Option<Quality> {
        let of_end = |end: &EndCounters| quality_at(end, codec);
        self.ends.iter().map(of_end).fold(None, worse)
    }
}

impl Future for Closing {
    /// `None` if the session was already closed.
    type Output = Option<SessionCounters>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(context).map(Result::ok)
    }
}
