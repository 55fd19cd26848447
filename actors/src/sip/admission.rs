//! The node's one machine for out-of-dialog requests, which all endpoint actors share, and the limit on REGISTERs in
//! the Raft log.

use std::sync::{Arc, Mutex, PoisonError};

use tandem_switching::requests::{self, HandlerConfig, RequestHandler};
use tokio::sync::Semaphore;

use crate::node::LocalNode;

pub(crate) struct Admission {
    node: Arc<LocalNode>,
    reception: Mutex<RequestHandler>,
    /// One permit for each REGISTER that is being committed.
    pub(crate) register_permits: Semaphore,
}

impl Admission {
    pub(crate) fn new(node: Arc<LocalNode>, terms: HandlerConfig) -> Admission {
        let register_permits = Semaphore::new(terms.pacer_limits.in_flight_max);
        Admission {
            reception: Mutex::new(RequestHandler::new(terms, node.now().timestamp())),
            node,
            register_permits,
        }
    }

    /// Runs `act` on the machine and returns its outputs, which the caller must execute. A poisoned lock is safe to
    /// use, because each change is atomic.
    pub(crate) fn with_machine<T>(
        &self,
        act: impl FnOnce(&mut RequestHandler) -> T,
    ) -> (T, Vec<requests::Output>) {
        let mut reception = self.reception.lock().unwrap_or_else(PoisonError::into_inner);
        let result = act(&mut reception);
        (result, std::iter::from_fn(|| reception.poll_output()).collect())
    }

    /// Whether REGISTERs that need a Raft commit were recently refused because of overload.
    pub(crate) fn is_register_overloaded(&self) -> bool {
        let now_ms = self.node.now().steady_ms;
        self.with_machine(|reception| reception.pacer.is_overloaded(now_ms)).0
    }
}
