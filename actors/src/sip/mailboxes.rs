//! The endpoints of this node, one for each core: all messages with one Call-ID, and so of one dialog, meet at one of them.

use std::hash::{BuildHasher, RandomState};
use std::num::NonZero;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use ractor::ActorRef;
use tandem_state::Flow;
use tandem_switching::endpoint::Input;

/// Messages that wait for all of them at most; more are dropped like packets on a full link.
const WAITING_MAX: u64 = 20_000;
/// Of these, messages from hosts where no phone has proved who it is.
const STRANGERS_MAX: u64 = 5_000;

/// See the module.
pub(crate) struct Endpoints {
    doors: Vec<Door>,
    /// Strangers can't choose Call-IDs that all meet at one endpoint.
    hasher: RandomState,
}

/// The way to one of them.
#[derive(Default)]
struct Door {
    actor: RwLock<Option<ActorRef<Order>>>,
    waiting: AtomicU64,
}

impl Endpoints {
    pub(crate) fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Endpoints { doors: (0..cores).map(|_| Door::default()).collect(), hasher: RandomState::new() }
    }

    pub(crate) fn len(&self) -> usize {
        self.doors.len()
    }

    /// An endpoint begins; what waited for its predecessor is lost.
    pub(crate) fn begins(&self, nth: usize, actor: ActorRef<Order>) {
        let Some(door) = self.doors.get(nth) else { return };
        door.waiting.store(0, Ordering::Relaxed);
        *door.actor.write().unwrap_or_else(PoisonError::into_inner) = Some(actor);
    }

    /// A message that waited is being looked at.
    pub(crate) fn taken(&self, nth: usize) {
        if let Some(door) = self.doors.get(nth) {
            door.waiting.fetch_sub(1, Ordering::Relaxed);
        }
    }

    /// Messages that wait.
    pub(crate) fn waiting(&self) -> u64 {
        self.doors.iter().map(|door| door.waiting.load(Ordering::Relaxed)).sum()
    }

    /// Tells those that this is for. Between an endpoint's death and its successor that is lost, as on a lossy network.
    pub(crate) fn tell(&self, input: Input) {
        match input.call_id().map(|call_id| self.door(call_id)) {
            Some(door) => door.cast(Order::Input(input)),
            None => self.doors.iter().for_each(|door| door.cast(Order::Input(input.clone()))),
        }
    }

    /// Hands on a message from the wire; past the bound it is dropped. Who `is_known` finds a place where strangers have none any more.
    pub(crate) fn receive(&self, input: Input, is_known: bool) {
        let door = self.door(input.call_id().unwrap_or_default());
        let places = if is_known { WAITING_MAX } else { STRANGERS_MAX };
        if door.waiting.fetch_add(1, Ordering::Relaxed) >= places / self.doors.len() as u64 {
            door.waiting.fetch_sub(1, Ordering::Relaxed);
            return metrics::counter!("tandem_sip_overload_total").increment(1);
        }
        door.cast(Order::Message(input));
    }

    /// A connection of this node closed. `on_drop` runs once every endpoint has seen that.
    pub(crate) fn closed(&self, flow: Flow, on_drop: impl Fn(&Flow) + Send + Sync + 'static) {
        let closed = Arc::new(Closed { on_drop: Box::new(on_drop), flow });
        self.doors.iter().for_each(|door| door.cast(Order::Closed(Arc::clone(&closed))));
    }

    #[expect(
        clippy::indexing_slicing,
        reason = "a remainder is below the length, and there is one door at least"
    )]
    fn door(&self, call_id: &str) -> &Door {
        &self.doors[self.hasher.hash_one(call_id) as usize % self.doors.len()]
    }
}

impl Door {
    fn cast(&self, order: Order) {
        if let Some(actor) = self.actor.read().unwrap_or_else(PoisonError::into_inner).as_ref() {
            let _ = actor.cast(order);
        }
    }
}

/// What an endpoint is told.
pub(crate) enum Order {
    /// A message came; it counts among those that wait.
    Message(Input),
    /// Anything else for its machine.
    Input(Input),
    /// A connection of this node closed.
    Closed(Arc<Closed>),
    /// The armed timer fired.
    Timer,
}

/// A connection that closed. Its bindings hear of it once all endpoints have: a REGISTER that came before is not taken for a later
/// one.
pub(crate) struct Closed {
    on_drop: Box<dyn Fn(&Flow) + Send + Sync>,
    pub(crate) flow: Flow,
}

impl Drop for Closed {
    fn drop(&mut self) {
        (self.on_drop)(&self.flow);
    }
}
