//! The commands of the replicated state machine, and the Raft log entries that carry them. A released variant or field
//! number is never reused.

mod integration;
mod properties;

use std::net::IpAddr;

use tandem_encoding::Record;

use crate::billing::money::Money;
use crate::billing::{Correction, NewEntry, PeriodBounds};
use crate::calls::{CallChange, Cdr, Invite, NewCall, RefusedCall};
use crate::commerce::Action;
use crate::conferences::ConferenceChange;
use crate::config::ConfigChange;
use crate::ids::*;
use crate::nodes::{DiskProgress, NodeRecord};
use crate::queues::Absence;
use crate::registrations::{AuthFailureReport, BindingKey, NewBinding, UnbindReason};

pub use integration::IntegrationAction;

/// One Raft log entry: proposals that the leader batched and stamped with cluster time.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Batch {
    /// The leader's timestamp: cluster time without its [steps](crate::nodes::clock). `apply` uses the later of this and
    /// the previous timestamp.
    #[n(1)]
    pub stamp: ClusterTime,
    /// Applied in order. A proposal's index here is not part of any event ID.
    #[n(2)]
    pub proposals: Vec<Proposal>,
}

/// A command with its request ID, so that a retry applies only once.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Proposal {
    /// The request ID.
    #[n(1)]
    pub origin: Origin,
    #[n(2)]
    pub principal: Principal,
    /// The replicated idempotency key, if the request has one.
    #[n(3)]
    pub idempotency: Option<IdempotencyKey>,
    #[n(4)]
    pub command: Command,
    /// The address of the API's client, for the audit log.
    #[n(5, since = 7)]
    pub client: Option<std::net::IpAddr>,
}

/// A request ID: proposal number `seq` of one incarnation of one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Origin {
    /// The proposing node.
    #[n(1)]
    pub node: NodeId,
    /// The node's incarnation. A lower one than the state has seen is refused.
    #[n(2)]
    pub incarnation: Incarnation,
    /// Counts up from 1 in each incarnation.
    #[n(3)]
    pub seq: u64,
    /// The node needs no outcome below this sequence number, so its window is trimmed to it.
    #[n(4)]
    pub low_water: u64,
}

/// The identity on whose authority a command is proposed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Principal {
    /// A node acting for itself (calls, bindings, ticks).
    #[n(1)]
    Node(#[n(1)] NodeId),
    /// An API token, by its ID.
    #[n(2)]
    Token(#[n(1)] String),
}

/// An API client's `Idempotency-Key`, with the SHA-256 of its request.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct IdempotencyKey {
    /// The key as the client sent it, at most 255 bytes.
    #[n(1)]
    pub key: String,
    /// SHA-256 over method, path and body.
    #[n(2)]
    pub body_hash: [u8; 32],
}

/// A command. Commands by which a node acts for itself carry its node epoch, and commands about a call carry the call
/// epoch. `apply` refuses any epoch but the current one.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Command {
    /// Runs time-driven work. Only this command expires rows.
    #[n(1)]
    Tick,
    /// Moves the leader's timestamps forward to those of a new cluster's clocks, or by a few seconds.
    #[n(2)]
    StepTime {
        #[n(1)]
        to: ClusterTime,
    },
    /// Raises the state machine version. Refused unless every member supports the new one.
    #[n(3)]
    RaiseApplyVersion {
        #[n(1)]
        to: u16,
    },
    /// Announces a node's process: creates or replaces its record. Its lower incarnations are refused afterwards.
    #[n(4)]
    NodeStarted {
        #[n(1)]
        node: NodeRecord,
    },
    /// Removes a member from the cluster.
    #[n(5)]
    NodeRemoved {
        #[n(1)]
        node: NodeId,
    },
    /// Changes the configuration atomically: the first refusal discards all changes.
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
        /// The revision to replace, or `None` for a new binding. Refused if the binding is newer.
        #[n(3)]
        replaces: Option<Revision>,
    },
    /// Removes one binding. Refused if it is newer than `revision`, because the phone has registered again.
    #[n(8)]
    Unbind {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        #[n(2)]
        tenant: TenantId,
        /// The extension.
        #[n(3)]
        number: String,
        #[n(4)]
        key: BindingKey,
        /// The revision that the proposer has seen.
        #[n(5)]
        revision: Revision,
        #[n(6)]
        reason: UnbindReason,
    },
    /// Creates a call that a node has accepted. Refused if a tenant limit is reached.
    #[n(9)]
    CreateCall {
        /// The owner's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// The record, with its first leg and attempts.
        #[n(2)]
        call: NewCall,
        /// The initial INVITE, of at most [`crate::bounds::INVITE_MAX`] bytes. It lets another node answer the caller
        /// after a failover.
        #[n(3)]
        invite: Option<Invite>,
    },
    /// Replicates a change in a call's structure. The given legs and attempts replace those with the same IDs.
    #[n(10)]
    Checkpoint {
        #[n(1)]
        call: CallId,
        #[n(2)]
        epoch: CallEpoch,
        #[n(3)]
        change: CallChange,
    },
    /// Ends a call: its attempts become CDRs, and its legs and record are removed.
    #[n(11)]
    EndCall {
        #[n(1)]
        call: CallId,
        #[n(2)]
        epoch: CallEpoch,
        /// Final changes, applied first.
        #[n(3)]
        change: CallChange,
    },
    /// Writes one CDR, without creating a call, for an authenticated call that was refused before any target was tried.
    #[n(12)]
    RefuseCall {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        #[n(2)]
        refused: RefusedCall,
    },
    /// Acquires or renews a node's lease. Never deduplicated: each attempt is a separate command, and is refused unless
    /// it is newer than the last.
    #[n(13)]
    Renew {
        /// The lease's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// Counts up from 1 in each incarnation.
        #[n(2)]
        attempt: u64,
        /// The lease's length, which the node counts from just before it sent the attempt.
        #[n(3)]
        lease_ms: u64,
        /// The node's disk progress.
        #[n(4)]
        mark: DiskProgress,
    },
    /// Expires a lease: a member saw no renewal for the lease's length plus the margin. Refused if the lease has been
    /// renewed since.
    #[n(14)]
    ExpireLease {
        /// The lease's holder.
        #[n(1)]
        node: NodeId,
        #[n(2)]
        epoch: NodeEpoch,
        /// The log position of the renewal that the proposer applied last.
        #[n(3)]
        last_renewal: u64,
    },
    /// Ends a lease because the node is shutting down, or a member has proof that its process exited. Ignores renewals.
    #[n(15)]
    EndLease {
        /// The lease's holder.
        #[n(1)]
        node: NodeId,
        #[n(2)]
        epoch: NodeEpoch,
        /// The incarnation of the process that ended.
        #[n(3)]
        incarnation: Incarnation,
    },
    /// Writes an audit record for an action that does not change the state, such as a forced hang-up or an invitation.
    #[n(16)]
    Audit {
        /// The action as text without secrets, such as `hang up call 0f...`.
        #[n(1)]
        action: String,
    },
    /// Imports a CDR that an abandoned node wrote and that this cluster never saw.
    #[n(17)]
    Salvage {
        /// The CDR as that node wrote it. The proposer has checked that its ID is not in the archive.
        #[n(1)]
        cdr: Box<Cdr>,
    },
    /// Switches encryption to another cluster key, which every member already holds. Refused unless `from` is the
    /// active key.
    #[n(18)]
    UseClusterKey {
        /// The active key, as the proposer has seen it.
        #[n(1)]
        from: Option<KeyId>,
        #[n(2)]
        to: KeyId,
    },
    /// Hands a connected call from its owner to another node. Refused if that node cannot take it.
    #[n(19)]
    MoveCall {
        #[n(1)]
        call: CallId,
        #[n(2)]
        epoch: CallEpoch,
        /// The new owner.
        #[n(3)]
        to: NodeId,
        /// Final changes before the move, applied first.
        #[n(4)]
        change: CallChange,
    },
    /// Starts or stops draining a node for maintenance. A restart of the node also stops it.
    #[n(20)]
    Drain {
        #[n(1)]
        node: NodeId,
        #[n(2)]
        on: bool,
        /// The operator's reason, as free text.
        #[n(3, since = 2)]
        reason: String,
        /// The node repeats the command to release its service addresses. That has no effect if the drain has ended.
        #[n(4, since = 5)]
        is_repeat: bool,
    },
    /// Announces that a node's SIP sockets are open. The node reclaims its service addresses, and takes those of its
    /// site that have no live holder.
    #[n(21, since = 2)]
    ServeSip {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        /// All service addresses in the node's configuration.
        #[n(2)]
        addresses: Vec<IpAddr>,
    },
    /// Reports the failed authentications that a node has seen.
    #[n(22, since = 2)]
    ReportAuthFailures {
        /// The acting node's epoch.
        #[n(1)]
        node_epoch: NodeEpoch,
        #[n(2)]
        phones: Vec<AuthFailureReport>,
    },
    /// Lifts the ban on a host.
    #[n(23, since = 2)]
    LiftBan {
        #[n(1)]
        address: IpAddr,
    },
    /// Posts a manual ledger entry, which changes an account's balance.
    #[n(24, since = 2)]
    PostEntry {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        entry: NewEntry,
    },
    /// Lifts an extension's fraud block, so that it can make outbound calls again.
    #[n(25, since = 2)]
    LiftBlock {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        number: String,
    },
    /// Starts new billing days and months for accounts whose periods have ended.
    #[n(26, since = 2)]
    OpenPeriods {
        /// One for each tenant.
        #[n(1)]
        periods: Vec<PeriodBounds>,
    },
    /// Invoices a closed billing month of an account.
    #[n(27, since = 2)]
    Invoice {
        #[n(1)]
        tenant: TenantId,
        /// The month's end.
        #[n(2)]
        until: ClusterTime,
        /// The invoice document, or `None` if there is nothing to invoice.
        #[n(3)]
        document: Option<FileHash>,
        /// The total cost of the month's calls.
        #[n(4)]
        usage: Money,
    },
    /// Advances a CDR feed: its server has accepted all CDRs before `next`.
    /// `Advance` takes its place from version 5 on.
    #[n(28, since = 2)]
    AdvanceFeed {
        #[n(1)]
        feed: String,
        /// The sequence number of the next CDR to deliver.
        #[n(2)]
        next: u64,
    },
    /// Re-rates a tenant's calls: credits or debits the differences, all or none.
    #[n(29, since = 2)]
    Rerate {
        #[n(1)]
        tenant: TenantId,
        /// The number of earlier re-ratings, as the proposer has seen it.
        #[n(2)]
        after: u64,
        #[n(3)]
        corrections: Vec<Correction>,
        #[n(4)]
        reason: String,
    },
    /// Pauses a queue agent, logs the agent out, or makes the agent available again.
    #[n(30, since = 2)]
    SetAgentStatus {
        #[n(1)]
        tenant: TenantId,
        /// The agent's extension.
        #[n(2)]
        number: String,
        /// `None` makes the agent available.
        #[n(3)]
        absence: Option<Absence>,
    },
    /// Mutes or unmutes conference participants, or locks or unlocks the conference.
    #[n(31, since = 2)]
    Moderate {
        #[n(1)]
        tenant: TenantId,
        #[n(2)]
        room: String,
        #[n(3)]
        change: ConferenceChange,
    },
    /// Starts or stops recording a call.
    #[n(32, since = 2)]
    SetRecording {
        #[n(1)]
        call: CallId,
        /// The extension that requested it from its phone, if any.
        #[n(2)]
        by: Option<String>,
        /// `None` toggles the recording.
        #[n(3)]
        on: Option<bool>,
    },
    /// Records the result of a trunk's registration at its carrier, so that all nodes route by it.
    #[n(33, since = 3)]
    SetTrunkRegistration {
        #[n(1)]
        trunk: String,
        /// The SIP status of a failure.
        #[n(2)]
        failure: Option<u16>,
        /// The flow of a registration that has succeeded.
        #[n(3, since = 7)]
        flow: Option<crate::Flow>,
    },
    /// Joins a call and its consultation call into one interaction, for an attended transfer.
    #[n(34, since = 3)]
    JoinInteraction {
        #[n(1)]
        call: CallId,
        /// A leg of the consultation call.
        #[n(2)]
        leg: LegId,
    },
    /// Acts on orders, port orders, payments, invoices or a tenant's standing.
    #[n(35, since = 3)]
    Commerce(#[n(1)] Box<Action>),
    /// Acts on an integration with another system.
    #[n(36, since = 4)]
    Integration(#[n(1)] Box<IntegrationAction>),
    /// Erases a person's data, or expires archive records.
    #[n(37, since = 4)]
    Privacy(#[n(1)] Box<crate::privacy::PrivacyAction>),
    /// Steps cluster time after a downtime, or for an operator.
    #[n(38, since = 5)]
    Time(#[n(1)] crate::nodes::clock::TimeStep),
    /// Reports an emergency call, or what has become of it.
    #[n(39, since = 5)]
    Emergency(#[n(1)] Box<crate::emergency::EmergencyCall>),
    /// Reports how far the registration of a DID's emergency address has come.
    #[n(44, since = 5)]
    RegisterAddress(#[n(1)] Box<crate::emergency::registration::AddressRegistration>),
    /// Like `Configure`, but refused if a resource has changed since the proposer read it.
    #[n(45, since = 5)]
    ConfigureIf(#[n(1)] Box<crate::config::conditional::ConditionalChanges>),
    /// Stores an API response under the proposal's idempotency key, unless the key has one.
    #[n(46, since = 5)]
    StoreResponse(#[n(1)] crate::outcome::StoredResponse),
    /// Takes or releases a lock that the proposal's idempotency key names. The key's hash identifies the holder.
    #[n(72, since = 5)]
    LockKey {
        #[n(1)]
        is_held: bool,
    },
    /// Restores or purges an entry of the trash.
    #[n(53, since = 5)]
    Trash(#[n(1)] crate::trash::TrashAction),
    /// Moves the cursor of a webhook, a CRM or a CDR feed.
    #[n(56, since = 5)]
    Advance(#[n(1)] Box<crate::cursors::Advance>),
    /// Offers a tenant's waiting callers to its idle agents. The leader proposes it when an agent's wrap-up ends.
    #[n(66, since = 5)]
    OfferCalls {
        #[n(1)]
        tenant: TenantId,
    },
    /// Logs a member of a tenant's ring groups in or out, or rotates a group.
    #[n(110, since = 5)]
    RingGroup(#[n(1)] TenantId, #[n(2)] crate::ring_groups::RingGroupAction),
    /// Takes in a part of a tenant archive, or installs it.
    #[n(119, since = 5)]
    Import(#[n(1)] Box<crate::tenant_archive::ImportStep>),
    /// Advances the move of a tenant out of this cluster, or into it.
    #[n(120, since = 5)]
    Move(#[n(1)] Box<crate::moves::MoveAction>),
    /// Adds to the history of alerts, or stores an operator's decision about them.
    #[n(121, since = 6)]
    Alerts(#[n(1)] Box<crate::alerts::log::AlertAction>),
    /// Sets up survival mode, or books what a node has done in it.
    #[n(122, since = 6)]
    Survival(#[n(1)] Box<crate::survival::SurvivalAction>),
    /// An action in a tenant's call centre.
    #[n(123, since = 6)]
    Queue(#[n(1)] TenantId, #[n(2)] Box<crate::queues::QueueAction>),
}

impl From<Action> for Command {
    fn from(action: Action) -> Command {
        Command::Commerce(Box::new(action))
    }
}
