//! The node's one machine for out-of-dialog requests, which all endpoint actors share, and the limit on REGISTERs in
//! the Raft log.

use std::sync::{Arc, Mutex, PoisonError};

use tandem_switching::requests::{self, Reception, Terms};
use tokio::sync::Semaphore;

use crate::node::LocalNode;

pub(crate) struct Admission {
    node: Arc<LocalNode>,
    reception: Mutex<Reception>,
    /// One permit for each REGISTER that is being committed.
    pub(crate) turns: Semaphore,
}

impl Admission {
    pub(crate) fn new(node: Arc<LocalNode>, terms: Terms) -> Admission {
        let turns = Semaphore::new(terms.intake.in_flight_max);
        Admission { reception: Mutex::new(Reception::new(terms, node.cluster.now())), node, turns }
    }

    /// Runs `act` on the machine and returns its outputs, which the caller must execute. A poisoned lock is safe to
    /// use, because each change is atomic.
    pub(crate) fn receive<T>(&self, act: impl FnOnce(&mut Reception) -> T) -> (T, Vec<requests::Output>) {
        let mut reception = self.reception.lock().unwrap_or_else(PoisonError::into_inner);
        let done = act(&mut reception);
        (done, std::iter::from_fn(|| reception.poll_output()).collect())
    }

    /// Whether REGISTERs that need a Raft commit were recently refused because of overload.
    pub(crate) fn is_log_short(&self) -> bool {
        let now_ms = self.node.now().steady_ms;
        self.receive(|reception| reception.intake.is_short(now_ms)).0
    }
}
