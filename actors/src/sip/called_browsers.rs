//! Remembers which other nodes have called a browser through this one. A call that only rings sends nothing, so its
//! owner must be told when the browser closes its WebSocket.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_state::{Flow, NodeId, Transport};

/// An entry lasts as long as its WebSocket.
#[derive(Default)]
pub(crate) struct CalledBrowsers(Mutex<HashMap<Flow, BTreeSet<NodeId>>>);

impl CalledBrowsers {
    /// Notes a message that this node is about to relay for a call's owner.
    pub(crate) fn note(&self, flow: &Flow, bytes: &[u8], owner: NodeId) {
        if matches!(flow.transport, Transport::Ws | Transport::Wss) && bytes.starts_with(b"INVITE ") {
            self.owners().entry(flow.clone()).or_default().insert(owner);
        }
    }

    /// The nodes that have sent an INVITE over a flow that has closed.
    pub(crate) fn take(&self, flow: &Flow) -> BTreeSet<NodeId> {
        self.owners().remove(flow).unwrap_or_default()
    }

    fn owners(&self) -> MutexGuard<'_, HashMap<Flow, BTreeSet<NodeId>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
