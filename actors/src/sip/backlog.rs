//! Measures the signalling work that waits in this node, for overload control.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tandem_switching::context::Load;

use crate::sip::mailboxes::Endpoints;

/// The load is raised with this many messages for each endpoint. A set-up passes that queue several times.
const MESSAGES_RAISED: u64 = 150;
/// The load is raised with this many proposals. Twice as many still leave room for those of established calls.
const PROPOSALS_RAISED: u64 = 400;

/// The SIP messages that wait for an endpoint, and the proposals of calls that wait for their commit. Messages from
/// unauthenticated sources do not count, so that their flood does not make the node refuse calls.
pub(crate) struct Backlog {
    endpoints: Arc<Endpoints>,
    proposals: AtomicU64,
}

struct Counted<'a>(&'a AtomicU64);

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Backlog {
    pub(crate) fn new(endpoints: Arc<Endpoints>) -> Backlog {
        Backlog { endpoints, proposals: AtomicU64::new(0) }
    }

    /// Counts a call's proposal until it has an outcome.
    pub(crate) async fn during<T>(&self, proposal: impl Future<Output = T>) -> T {
        self.proposals.fetch_add(1, Ordering::Relaxed);
        let _counted = Counted(&self.proposals);
        proposal.await
    }

    pub(crate) fn load(&self) -> Load {
        let messages = self.endpoints.authenticated_backlog();
        let proposals = self.proposals.load(Ordering::Relaxed);
        let percent = messages * 100 / MESSAGES_RAISED + proposals * 100 / PROPOSALS_RAISED;
        match percent {
            0..100 => Load::Normal,
            100..150 => Load::Raised,
            150..200 => Load::High,
            _ => Load::Extreme,
        }
    }
}
