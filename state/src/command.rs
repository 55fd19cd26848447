//! What may be asked of the replicated state. A number that was released is never used for anything else.

use std::net::IpAddr;

use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::billing::{Correction, NewEntry, Periods};
use crate::calls::{CallChange, CallNote, Cdr, Invite, NewCall, RefusedCall};
use crate::conferences::RoomChange;
use crate::config::ConfigChange;
use crate::ids::*;
use crate::nodes::{Mark, NodeRecord};
use crate::queues::Absence;
use crate::registrations::{BindingKey, NewBinding, RefusedPhone, UnbindReason};

/// One Raft log entry: proposals gathered by the leader, stamped once with cluster time.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Batch {
    /// The leader's cluster time. `apply` uses the greater of this and the last stamp.
    #[n(1)]
    pub stamp: ClusterTime,
    /// In the order in which they are applied; their index in here is no part of an event id.
    #[n(2)]
    pub proposals: Vec<Proposal>,
}

/// A command with who asked, so that a retry applies once.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Proposal {
    /// The request id.
    #[n(1)]
    pub origin: Origin,
    /// On whose authority.
    #[n(2)]
    pub principal: Principal,
    /// A replicated idempotency key, for commands that came over the API with one.
    #[n(3)]
    pub idempotency: Option<IdempotencyKey>,
    /// What is asked.
    #[n(4)]
    pub command: Command,
}

/// A request id: the `seq`-th proposal of one incarnation of one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Origin {
    /// The proposing node.
    #[n(1)]
    pub node: NodeId,
    /// Its incarnation; a lower one than the state has seen is refused.
    #[n(2)]
    pub incarnation: Incarnation,
    /// Counts up from 1 in each incarnation.
    #[n(3)]
    pub seq: u64,
    /// The node wants no outcome below this any more: the window is trimmed to it.
    #[n(4)]
    pub low_water: u64,
}

/// On whose authority a command is proposed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Principal {
    /// A node acting for itself (calls, bindings, ticks).
    #[n(1)]
    Node(#[n(1)] NodeId),
    /// An API token, by its id.
    #[n(2)]
    Token(#[n(1)] String),
}

/// An API client's `Idempotency-Key`, with the SHA-256 of the request it belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct IdempotencyKey {
    /// As the client wrote it, at most 255 bytes.
    #[n(1)]
    pub key: String,
    /// SHA-256 over method, path and body.
    #[n(2)]
    pub body_hash: [u8; 32],
}

/// A command. Those by which a node acts for itself carry its node epoch; those about a call carry the call epoch;
/// `apply` refuses any other than the current one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Command {
    /// Lets time pass: expiries are judged by this alone.
    #[n(1)]
    Tick,
    /// Moves cluster time forward, never back, to the median wall clock of a quorum.
    #[n(2)]
    StepTime {
        /// The new cluster time.
        #[n(1)]
        to: ClusterTime,
    },
    /// Raises the rules in force, once every member can follow them.
    #[n(3)]
    RaiseApplyVersion {
        /// The new version.
        #[n(1)]
        to: u16,
    },
    /// A node started: its record is made or replaced, and its lower incarnations are refused from now on.
    #[n(4)]
    NodeStarted {
        /// What the node says of itself.
        #[n(1)]
        node: NodeRecord,
    },
    /// A member was taken out of the cluster.
    #[n(5)]
    NodeRemoved {
        /// Who.
        #[n(1)]
        node: NodeId,
    },
    /// Changes the provider's configuration, all of it or (on the first refusal) none.
    #[n(6)]
    Configure {
        /// Applied in order.
        #[n(1)]
        changes: Vec<ConfigChange>,
    },
    /// Adds or replaces a binding of an address of record.
    #[n(7)]
    Bind {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// The binding; `binding.node` must be the proposing node.
        #[n(2)]
        binding: NewBinding,
        /// The revision that this replaces, `None` for a new one. Refused if the binding is newer.
        #[n(3)]
        replaces: Option<Revision>,
    },
    /// Removes one binding. Refused if it is newer than `revision`: the phone moved on.
    #[n(8)]
    Unbind {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// Whose.
        #[n(2)]
        tenant: TenantId,
        /// The extension.
        #[n(3)]
        number: String,
        /// Which of its bindings.
        #[n(4)]
        key: BindingKey,
        /// As the proposer knows it.
        #[n(5)]
        revision: Revision,
        /// Why.
        #[n(6)]
        reason: UnbindReason,
    },
    /// A node took a call. Refused when a limit of the tenant is reached.
    #[n(9)]
    CreateCall {
        /// The owner's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// The record, with its first leg and attempts.
        #[n(2)]
        call: NewCall,
        /// What began it, of [`crate::bounds::INVITE_MAX`] bytes at most: with it another node can answer the caller.
        #[n(3)]
        invite: Option<Invite>,
    },
    /// The shape of a call changed: legs and attempts that are given are put in place of those with their ids.
    #[n(10)]
    Checkpoint {
        /// Which call.
        #[n(1)]
        call: CallId,
        /// Under which ownership.
        #[n(2)]
        epoch: CallEpoch,
        /// What changed.
        #[n(3)]
        change: CallChange,
    },
    /// A call is over: its attempts become CDRs, its legs and record leave the tables.
    #[n(11)]
    EndCall {
        /// Which call.
        #[n(1)]
        call: CallId,
        /// Under which ownership.
        #[n(2)]
        epoch: CallEpoch,
        /// The last changes before it ended, applied first.
        #[n(3)]
        change: CallChange,
    },
    /// An authenticated call that was refused before any target was tried: one CDR, no call.
    #[n(12)]
    RefuseCall {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// What was asked and why not.
        #[n(2)]
        refused: RefusedCall,
    },
    /// A node holds on to its lease, or gains one. Never deduplicated: each attempt is a command of its own, and one
    /// that is not newer than the last is refused.
    #[n(13)]
    Renew {
        /// The lease's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// Counts up from 1 in each incarnation.
        #[n(2)]
        attempt: u64,
        /// How long the node counts it, from before it sent the attempt.
        #[n(3)]
        lease_ms: u64,
        /// How far the node's disk is.
        #[n(4)]
        mark: Mark,
    },
    /// A member saw no renewal of another node for its lease and the margin. Refused if it was renewed since.
    #[n(14)]
    ExpireLease {
        /// Whose.
        #[n(1)]
        node: NodeId,
        /// Which lease.
        #[n(2)]
        epoch: NodeEpoch,
        /// The log position of the renewal that the proposer applied last.
        #[n(3)]
        last_renewal: u64,
    },
    /// A node's process takes its leave, or a member has proof that it ended. Does not look at renewals.
    #[n(15)]
    EndLease {
        /// Whose.
        #[n(1)]
        node: NodeId,
        /// Which lease.
        #[n(2)]
        epoch: NodeEpoch,
        /// Of the process that ended.
        #[n(3)]
        incarnation: Incarnation,
    },
    /// Writes down what a principal did that changes nothing in the state (a hang-up ordered, an invitation made).
    #[n(16)]
    Audit {
        /// In words without secrets, such as `hang up call 0f...`.
        #[n(1)]
        action: String,
    },
    /// Takes over a CDR that a node which was given up made and this cluster never saw.
    #[n(17)]
    Salvage {
        /// As that node wrote it. The caller has made sure that the archive has none with its id.
        #[n(1)]
        cdr: Box<Cdr>,
    },
    /// The cluster key of this id seals from now on; every member holds it already. Refused if another one than `from`
    /// does so now.
    #[n(18)]
    UseClusterKey {
        /// As the proposer knows it.
        #[n(1)]
        from: Option<KeyId>,
        /// The new one.
        #[n(2)]
        to: KeyId,
    },
    /// The owner hands a call that talks to another node, with its last changes. Refused if that node can't take it.
    #[n(19)]
    MoveCall {
        /// Which call.
        #[n(1)]
        call: CallId,
        /// Under which ownership.
        #[n(2)]
        epoch: CallEpoch,
        /// The new owner.
        #[n(3)]
        to: NodeId,
        /// The last changes before it moves, applied first.
        #[n(4)]
        change: CallChange,
    },
    /// A node is to be emptied before maintenance, or takes work again. A new process of the node takes work.
    #[n(20)]
    Drain {
        /// Which.
        #[n(1)]
        node: NodeId,
        /// Whether it is to be emptied.
        #[n(2)]
        on: bool,
        /// What for, in an operator's words.
        #[n(3, since = 2)]
        reason: String,
    },
    /// A node's sockets are open. It holds its service addresses again, and those of its site that nobody holds.
    #[n(21, since = 2)]
    ServePhones {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// All that its config names.
        #[n(2)]
        addresses: Vec<IpAddr>,
    },
    /// A node refused these phones.
    #[n(22, since = 2)]
    Refused {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// Who, and why.
        #[n(2)]
        phones: Vec<RefusedPhone>,
    },
    /// A host may ask again.
    #[n(23, since = 2)]
    LiftBan {
        /// Which.
        #[n(1)]
        address: IpAddr,
    },
    /// Somebody changes the balance of an account.
    #[n(24, since = 2)]
    Enter {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// How.
        #[n(2)]
        entry: NewEntry,
    },
    /// An extension may call outside again.
    #[n(25, since = 2)]
    LiftBlock {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// Which.
        #[n(2)]
        number: String,
    },
    /// Days and months of accounts are over, and these begin.
    #[n(26, since = 2)]
    OpenPeriods {
        /// One for each tenant.
        #[n(1)]
        periods: Vec<Periods>,
    },
    /// A month of an account is over, and its calls are added up.
    #[n(27, since = 2)]
    Invoice {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// The month's end.
        #[n(2)]
        until: ClusterTime,
        /// What stands in the invoice; `None`: there is nothing to write one for.
        #[n(3)]
        document: Option<FileHash>,
        /// What the calls have cost.
        #[n(4)]
        usage: Money,
    },
    /// A server has taken all CDRs before this one.
    #[n(28, since = 2)]
    FeedRead {
        /// Which.
        #[n(1)]
        feed: String,
        /// The number of the next one.
        #[n(2)]
        next: u64,
    },
    /// Calls of a tenant have other prices now: their accounts get or pay the difference, for all of them or for none.
    #[n(29, since = 2)]
    Rerate {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// How often that was done before, as whoever asks knows it.
        #[n(2)]
        after: u64,
        /// The differences.
        #[n(3)]
        corrections: Vec<Correction>,
        /// Why.
        #[n(4)]
        reason: String,
    },
    /// An agent of queues goes, or is back.
    #[n(30, since = 2)]
    Attend {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// His extension.
        #[n(2)]
        number: String,
        /// `None`: he is back.
        #[n(3)]
        absence: Option<Absence>,
    },
    /// Somebody is muted in a room, or it is locked.
    #[n(31, since = 2)]
    Moderate {
        /// Whose.
        #[n(1)]
        tenant: TenantId,
        /// Which.
        #[n(2)]
        room: String,
        /// What.
        #[n(3)]
        change: RoomChange,
    },
    /// A call is to be recorded, or no longer.
    #[n(32, since = 2)]
    Tape {
        /// Which.
        #[n(1)]
        call: CallId,
        /// The extension that wants it, by its phone.
        #[n(2)]
        by: Option<String>,
        /// `None`: the contrary of what it is now.
        #[n(3)]
        on: Option<bool>,
    },
}

impl Command {
    /// Whether somebody waits for the outcome. What nobody waits for may wait a moment for company on its way.
    pub fn is_awaited(&self) -> bool {
        match self {
            Command::Tick
            | Command::EndCall { .. }
            | Command::RefuseCall { .. }
            | Command::Refused { .. } => false,
            Command::Checkpoint { change, .. } => change.note != Some(CallNote::Ringing),
            Command::Unbind { reason, .. } => *reason == UnbindReason::Unregistered,
            Command::StepTime { .. }
            | Command::RaiseApplyVersion { .. }
            | Command::NodeStarted { .. }
            | Command::NodeRemoved { .. }
            | Command::Configure { .. }
            | Command::Bind { .. }
            | Command::CreateCall { .. }
            | Command::Renew { .. }
            | Command::ExpireLease { .. }
            | Command::EndLease { .. }
            | Command::Audit { .. }
            | Command::Salvage { .. }
            | Command::MoveCall { .. }
            | Command::Drain { .. }
            | Command::ServePhones { .. }
            | Command::LiftBan { .. }
            | Command::Enter { .. }
            | Command::LiftBlock { .. }
            | Command::OpenPeriods { .. }
            | Command::Invoice { .. }
            | Command::FeedRead { .. }
            | Command::Rerate { .. }
            | Command::Attend { .. }
            | Command::Moderate { .. }
            | Command::Tape { .. }
            | Command::UseClusterKey { .. } => true,
        }
    }

    /// The call that it is about.
    pub fn call(&self) -> Option<CallId> {
        match self {
            Command::CreateCall { call, .. } => Some(call.id),
            Command::Checkpoint { call, .. }
            | Command::MoveCall { call, .. }
            | Command::EndCall { call, .. } => Some(*call),
            Command::RefuseCall { refused, .. } => Some(refused.id),
            Command::Tape { call, .. } => Some(*call),
            Command::Tick
            | Command::StepTime { .. }
            | Command::RaiseApplyVersion { .. }
            | Command::NodeStarted { .. }
            | Command::NodeRemoved { .. }
            | Command::Configure { .. }
            | Command::Bind { .. }
            | Command::Unbind { .. }
            | Command::Renew { .. }
            | Command::ExpireLease { .. }
            | Command::EndLease { .. }
            | Command::Audit { .. }
            | Command::Salvage { .. }
            | Command::Drain { .. }
            | Command::ServePhones { .. }
            | Command::Refused { .. }
            | Command::LiftBan { .. }
            | Command::Enter { .. }
            | Command::LiftBlock { .. }
            | Command::OpenPeriods { .. }
            | Command::Invoice { .. }
            | Command::FeedRead { .. }
            | Command::Rerate { .. }
            | Command::Attend { .. }
            | Command::Moderate { .. }
            | Command::UseClusterKey { .. } => None,
        }
    }

    /// Compare-and-set by themselves: the window of outcomes neither answers nor keeps them.
    pub fn is_of_leases(&self) -> bool {
        matches!(self, Command::Renew { .. } | Command::ExpireLease { .. } | Command::EndLease { .. })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_waits_for_ends_ringing_and_ticks_but_for_answers_and_creations() {
        let noted = |note| Command::Checkpoint {
            call: CallId(1),
            epoch: CallEpoch(1),
            change: CallChange { note: Some(note), ..CallChange::default() },
        };
        assert!(noted(CallNote::Answered).is_awaited() && noted(CallNote::Held).is_awaited());
        assert!(!noted(CallNote::Ringing).is_awaited() && !Command::Tick.is_awaited());
        let end = Command::EndCall { call: CallId(1), epoch: CallEpoch(1), change: CallChange::default() };
        assert!(!end.is_awaited());
    }
}
