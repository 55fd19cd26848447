//! This node's proposals that have no outcome yet.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, Incarnation, NodeId, Origin, Outcome, Principal, Proposal};
use tokio::sync::oneshot;

use crate::cluster::Committed;

/// Assigns sequence numbers to proposals and tracks their waiters.
pub(crate) struct Pending {
    node: NodeId,
    incarnation: Incarnation,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    last_seq: u64,
    waiting: BTreeMap<u64, Waiting>,
}

struct Waiting {
    principal: Principal,
    idempotency: Option<IdempotencyKey>,
    command: Command,
    reply: oneshot::Sender<Committed>,
}

/// Less than `tandem_state::bounds::OUTCOMES_MAX`.
const SPREAD_MAX: u64 = 4000;

impl Pending {
    pub(crate) fn new(node: NodeId, incarnation: Incarnation) -> Pending {
        Pending { node, incarnation, table: Mutex::default() }
    }

    /// Registers a proposal, and returns its sequence number and a receiver for its outcome. Returns `None` if the
    /// oldest pending proposal is so far behind that the deduplication window could drop it.
    pub(crate) fn add(
        &self,
        principal: Principal,
        idempotency: Option<IdempotencyKey>,
        command: Command,
    ) -> Option<(u64, oneshot::Receiver<Committed>)> {
        let (reply, receiver) = oneshot::channel();
        let mut table = self.table();
        let oldest = table.waiting.first_key_value().map_or(table.last_seq, |(seq, _)| *seq);
        if table.last_seq - oldest >= SPREAD_MAX {
            return None;
        }
        table.last_seq += 1;
        let seq = table.last_seq;
        table.waiting.insert(seq, Waiting { principal, idempotency, command, reply });

        Some((seq, receiver))
    }

    /// Those of these proposals that are still pending, ready to send.
    pub(crate) fn proposals(&self, seqs: &[u64]) -> Vec<Proposal> {
        let table = self.table();
        let low_water = table.waiting.first_key_value().map_or(table.last_seq + 1, |(seq, _)| *seq);
        let proposal = |seq: &u64| {
            let waiting = table.waiting.get(seq)?;
            Some(Proposal {
                origin: Origin { node: self.node, incarnation: self.incarnation, seq: *seq, low_water },
                principal: waiting.principal.clone(),
                idempotency: waiting.idempotency.clone(),
                command: waiting.command.clone(),
            })
        };
        seqs.iter().filter_map(proposal).collect()
    }

    /// The request ID for a sequence number.
    pub(crate) fn origin(&self, seq: u64) -> Origin {
        Origin { node: self.node, incarnation: self.incarnation, seq, low_water: seq }
    }

    /// Completes a proposal that this node has applied.
    pub(crate) fn complete(&self, seq: u64, position: u64, outcome: Outcome) {
        let waiting = self.table().waiting.remove(&seq);
        if let Some(waiting) = waiting {
            let _ = waiting.reply.send(Committed { position, outcome });
        }
    }

    /// Drops a proposal whose caller no longer waits.
    pub(crate) fn forget(&self, seq: u64) {
        self.table().waiting.remove(&seq);
    }

    /// The sequence numbers of all pending proposals.
    pub(crate) fn waiting(&self) -> Vec<u64> {
        self.table().waiting.keys().copied().collect()
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
