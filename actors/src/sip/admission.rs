//! The node's one machine for out-of-dialog requests, which all endpoint actors share, and the limit on REGISTERs in
//! the Raft log.

use std::sync::{Arc, Mutex, PoisonError};

use tandem_switching::requests::authentication::{IssuerSays, NonceUse};
use tandem_switching::requests::{self, HandlerConfig, RequestHandler};
use tokio::sync::Semaphore;

use crate::node::LocalNode;
use crate::peers::messages::{CallPeerRequest, CallPeerResponse, decode, encode};

/// A phone waits this long for the node that has issued its nonce, and then gets a new challenge.
const ISSUER_TIMEOUT: std::time::Duration = std::time::Duration::from_millis(400);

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

    /// Responds to another node that has got credentials with this node's nonce.
    pub(crate) fn confirm_nonce(&self, used: &NonceUse) -> CallPeerResponse {
        match self.with_machine(|reception| reception.confirm_nonce(self.node.now(), used)).0 {
            true => CallPeerResponse::Done,
            false => CallPeerResponse::NotFound,
        }
    }

    pub(crate) async fn ask_issuer(&self, used: NonceUse) -> IssuerSays {
        let NonceUse { issuer, issued_ms, nonce, username, count } = used;
        let request = encode(&CallPeerRequest::UseNonce { issued_ms, nonce, username, count });
        let response = self.node.cluster.call_peer(issuer, request, ISSUER_TIMEOUT).await;
        match response.ok().and_then(|bytes| decode(&bytes)) {
            Some(CallPeerResponse::Done) => IssuerSays::First,
            Some(CallPeerResponse::NotFound) => IssuerSays::Replay,
            _ => IssuerSays::Nothing,
        }
    }

    /// Whether REGISTERs that need a Raft commit were recently refused because of overload.
    pub(crate) fn is_register_overloaded(&self) -> bool {
        let now_ms = self.node.now().steady_ms;
        self.with_machine(|reception| reception.pacer.is_overloaded(now_ms)).0
    }
}
