//! This node's proposals that have no outcome yet.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_encoding::{ApplyVersion, decode, encode_with_capacity};
use tandem_state::command::IdempotencyKey;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Command, Incarnation, NodeId, Origin, Outcome, Principal, Proposal};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::cluster::Committed;
use crate::proposals::stages::{SlowCommits, Stages};

/// Assigns sequence numbers to proposals and tracks their waiters.
pub(crate) struct Pending {
    node: NodeId,
    incarnation: Incarnation,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    last_seq: u64,
    waiting: BTreeMap<u64, Box<Waiting>>,
    slow: SlowCommits,
}

struct Waiting {
    principal: Principal,
    idempotency: Option<IdempotencyKey>,
    client: Option<IpAddr>,
    command: EncodedCommand,
    reply: oneshot::Sender<Committed>,
    stages: Stages,
}

/// A command with its encoding. The first send takes the command itself, and only a resend decodes a copy.
pub(crate) struct EncodedCommand {
    unsent: Option<Command>,
    bytes: Vec<u8>,
}

/// The initial size of a command's buffer. The commands of a call fit, with their INVITE and SDP.
const COMMAND_CAPACITY: usize = 4096;

impl From<Command> for EncodedCommand {
    fn from(command: Command) -> Self {
        let bytes = encode_with_capacity(&command, COMMAND_CAPACITY);
        EncodedCommand { unsent: Some(command), bytes }
    }
}

impl EncodedCommand {
    /// The encoded size in bytes.
    pub(crate) fn size(&self) -> usize {
        self.bytes.len()
    }

    fn for_sending(&mut self) -> Option<Command> {
        self.unsent.take().or_else(|| decode(&self.bytes, ApplyVersion(NEWEST_APPLY_VERSION)).ok())
    }
}

/// The approximate encoded size of a proposal whose command has next to no data.
pub(crate) const SMALL_PROPOSAL_BYTES: usize = 64;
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
        (principal, client): (Principal, Option<IpAddr>),
        idempotency: Option<IdempotencyKey>,
        command: impl Into<EncodedCommand>,
    ) -> Option<(u64, oneshot::Receiver<Committed>)> {
        let (reply, receiver) = oneshot::channel();
        let waiting = Box::new(Waiting {
            principal,
            idempotency,
            client,
            command: command.into(),
            reply,
            stages: Stages::new(Instant::now()),
        });
        let mut table = self.table();
        let oldest = table.waiting.first_key_value().map_or(table.last_seq, |(seq, _)| *seq);
        if table.last_seq - oldest >= SPREAD_MAX {
            return None;
        }
        table.last_seq += 1;
        let seq = table.last_seq;
        table.waiting.insert(seq, waiting);
        Some((seq, receiver))
    }

    /// Those of these proposals that are still pending, ready to send.
    pub(crate) fn proposals(&self, seqs: &[u64]) -> Vec<Proposal> {
        let (mut table, now) = (self.table(), Instant::now());
        let low_water = table.waiting.first_key_value().map_or(table.last_seq + 1, |(seq, _)| *seq);
        let proposal = |seq: &u64| {
            let waiting = table.waiting.get_mut(seq)?;
            waiting.stages.note_sent(now);
            Some(Proposal {
                origin: Origin { node: self.node, incarnation: self.incarnation, seq: *seq, low_water },
                principal: waiting.principal.clone(),
                idempotency: waiting.idempotency.clone(),
                command: waiting.command.for_sending()?,
                client: waiting.client,
            })
        };
        let mut proposals = Vec::with_capacity(seqs.len());
        proposals.extend(seqs.iter().filter_map(proposal));
        proposals
    }

    /// The approximate encoded size of [`Pending::proposals`].
    pub(crate) fn size(&self, seqs: &[u64]) -> usize {
        let table = self.table();
        let waiting = seqs.iter().filter_map(|seq| table.waiting.get(seq));
        waiting.map(|waiting| SMALL_PROPOSAL_BYTES + waiting.command.size()).sum()
    }

    /// The request ID for a sequence number.
    pub(crate) fn origin(&self, seq: u64) -> Origin {
        Origin { node: self.node, incarnation: self.incarnation, seq, low_water: seq }
    }

    /// Completes a proposal that this node has applied, in an entry that took `apply`.
    pub(crate) fn complete(&self, seq: u64, (position, apply): (u64, Duration), outcome: Outcome) {
        let mut table = self.table();
        let Some(waiting) = table.waiting.remove(&seq) else { return };
        let slow = table.slow.pick(waiting.stages, apply, Instant::now());
        drop(table);
        let Waiting { reply, mut command, .. } = *waiting;
        let _ = reply.send(Committed { position, outcome });
        slow.into_iter().for_each(|slow| slow.log(position, command.for_sending().as_ref()));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resent_proposal_equals_the_first() {
        let pending = Pending::new(NodeId(1), Incarnation(1));
        let command = Command::AdvanceFeed { feed: "billing".into(), next: 7 };
        let (seq, _outcome) = pending.add((Principal::Node(NodeId(1)), None), None, command.clone()).unwrap();
        let first = pending.proposals(&[seq]);
        assert_eq!(first.first().map(|proposal| &proposal.command), Some(&command));
        assert_eq!(pending.proposals(&[seq]), first);
        assert!(pending.size(&[seq]) >= tandem_encoding::encode(&first).len());
        pending.forget(seq);
        assert!(pending.proposals(&[seq]).is_empty());
    }
}
