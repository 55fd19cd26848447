//! The mailboxes of this node's endpoints, one for each core. Messages are sharded by Call-ID, so a dialog stays on one
//! endpoint.

use std::hash::{BuildHasher, RandomState};
use std::num::NonZero;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use ractor::ActorRef;
use tandem_state::Flow;
use tandem_switching::endpoint::Input;

/// The capacity of all mailboxes together. Further messages are dropped, like packets on a congested link.
const QUEUED_MAX: u64 = 20_000;
/// The queue depth above which messages from unauthenticated sources are dropped.
const UNAUTHENTICATED_MAX: u64 = 5_000;

/// The handles of all endpoint actors.
pub(crate) struct Endpoints {
    mailboxes: Vec<EndpointMailbox>,
    /// Randomly keyed, so that an attacker cannot choose Call-IDs that overload one endpoint.
    hasher: RandomState,
}

/// One endpoint's actor and queue depth.
#[derive(Default)]
struct EndpointMailbox {
    actor: RwLock<Option<ActorRef<EndpointCommand>>>,
    queued: AtomicU64,
    /// Those of `queued` that come from authenticated hosts.
    authenticated: AtomicU64,
}

impl Endpoints {
    pub(crate) fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Endpoints {
            mailboxes: (0..cores).map(|_| EndpointMailbox::default()).collect(),
            hasher: RandomState::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.mailboxes.len()
    }

    /// Registers a started endpoint. Messages that were queued for its predecessor are lost.
    pub(crate) fn register(&self, index: usize, actor: ActorRef<EndpointCommand>) {
        let Some(mailbox) = self.mailboxes.get(index) else { return };
        mailbox.queued.store(0, Ordering::Relaxed);
        mailbox.authenticated.store(0, Ordering::Relaxed);
        *mailbox.actor.write().unwrap_or_else(PoisonError::into_inner) = Some(actor);
    }

    /// Records that an endpoint took a SIP message from its queue.
    pub(crate) fn on_dequeued(&self, index: usize, is_authenticated: bool) {
        if let Some(mailbox) = self.mailboxes.get(index) {
            // A restart resets the counts, and may do so between a message's count and its delivery.
            let decrement = |count: &AtomicU64| {
                let _ =
                    count.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |count| count.checked_sub(1));
            };
            decrement(&mailbox.queued);
            if is_authenticated {
                decrement(&mailbox.authenticated);
            }
        }
    }

    /// The mean number of queued messages from authenticated hosts, for each endpoint.
    pub(crate) fn authenticated_backlog(&self) -> u64 {
        let queued = self.mailboxes.iter().map(|mailbox| mailbox.authenticated.load(Ordering::Relaxed));
        queued.sum::<u64>() / self.mailboxes.len() as u64
    }

    /// The number of queued SIP messages.
    pub(crate) fn queued(&self) -> u64 {
        self.mailboxes.iter().map(|mailbox| mailbox.queued.load(Ordering::Relaxed)).sum()
    }

    /// Sends an input to the endpoint for its Call-ID, or to all endpoints if it has none. An input for an endpoint
    /// that is restarting is lost, as on a lossy network.
    pub(crate) fn send(&self, input: Input) {
        match input.call_id().map(|call_id| self.mailbox(call_id)) {
            Some(mailbox) => mailbox.cast(EndpointCommand::Input(input)),
            None => {
                self.mailboxes.iter().for_each(|mailbox| mailbox.cast(EndpointCommand::Input(input.clone())))
            }
        }
    }

    /// Sends a command to the endpoint for a Call-ID.
    pub(crate) fn command(&self, call_id: &str, command: EndpointCommand) {
        self.mailbox(call_id).cast(command);
    }

    /// Queues a received SIP message, or drops it if the queue is full. Authenticated sources have a higher limit.
    pub(crate) fn receive(&self, input: Input, is_authenticated: bool, received_ms: u64) {
        let mailbox = self.mailbox(input.call_id().unwrap_or_default());
        let limit = if is_authenticated { QUEUED_MAX } else { UNAUTHENTICATED_MAX };
        if mailbox.queued.fetch_add(1, Ordering::Relaxed) >= limit / self.mailboxes.len() as u64 {
            mailbox.queued.fetch_sub(1, Ordering::Relaxed);
            return metrics::counter!("tandem_sip_overload_total").increment(1);
        }
        mailbox.authenticated.fetch_add(is_authenticated.into(), Ordering::Relaxed);
        mailbox.cast(EndpointCommand::Message { input, is_authenticated, received_ms });
    }

    /// A connection of this node closed. `on_drop` runs once every endpoint has seen that.
    pub(crate) fn on_connection_closed(&self, flow: Flow, on_drop: impl Fn(&Flow) + Send + Sync + 'static) {
        let closed = Arc::new(Closed { on_drop: Box::new(on_drop), flow });
        self.mailboxes.iter().for_each(|mailbox| mailbox.cast(EndpointCommand::Closed(Arc::clone(&closed))));
    }

    #[expect(
        clippy::indexing_slicing,
        reason = "the index is a remainder of the length, which is at least 1"
    )]
    fn mailbox(&self, call_id: &str) -> &EndpointMailbox {
        &self.mailboxes[self.hasher.hash_one(call_id) as usize % self.mailboxes.len()]
    }
}

impl EndpointMailbox {
    fn cast(&self, command: EndpointCommand) {
        if let Some(actor) = self.actor.read().unwrap_or_else(PoisonError::into_inner).as_ref() {
            let _ = actor.cast(command);
        }
    }
}

/// A message to an endpoint actor.
pub(crate) enum EndpointCommand {
    /// A received SIP message, which counts towards the queue limit. `received_ms` is the earliest time at which it
    /// may have reached this node, on the monotonic clock.
    Message { input: Input, is_authenticated: bool, received_ms: u64 },
    /// Any other input for the machine.
    Input(Input),
    /// A connection of this node closed.
    Closed(Arc<Closed>),
    /// A caller lookup has made progress.
    Lookup(super::caller_lookup::LookupNews),
    /// The call that is held under this dialog ID has not turned out to be a trunk test's.
    ReleaseReal(tandem_switching::endpoint::dialog::DialogId),
    /// Another node's reply about the nonce of the request that is held under this dialog ID.
    Confirmed(
        tandem_switching::endpoint::dialog::DialogId,
        tandem_switching::requests::authentication::IssuerSays,
    ),
    /// The armed timer fired.
    Timer,
}

/// A closed connection. Its bindings are notified only after every endpoint has seen this, so a REGISTER that arrived
/// before the close is not mistaken for a later one.
pub(crate) struct Closed {
    on_drop: Box<dyn Fn(&Flow) + Send + Sync>,
    pub(crate) flow: Flow,
}

impl Drop for Closed {
    fn drop(&mut self) {
        (self.on_drop)(&self.flow);
    }
}
