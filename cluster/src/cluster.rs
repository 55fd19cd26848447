//! [`Cluster`], the handle through which other crates use the cluster, and its error types.

mod erasure;
mod start;
mod tasks;

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tandem_state::alerts::Alert;
use tandem_state::bundles::FileRef;
use tandem_state::command::IdempotencyKey;
use tandem_state::survival::LONE_EPOCH;
use tandem_state::{
    ClusterId, ClusterTime, Command, FileHash, Incarnation, KeyId, NodeEpoch, NodeId, Origin, Outcome,
    Principal, Refusal, Role, State,
};

use crate::config::NodeConfig;
use crate::diagnostics::doctor::Finding;
use crate::diagnostics::status::{HashReport, Status};
use crate::feed::Feed;
use crate::files::StoreFileError;
use crate::leadership::clock::{boot_us, wall_s};
use crate::leadership::death_notice::ExitNotice;
use crate::leadership::lease::Lease;
use crate::leadership::time_steps::TimeReport;
use crate::legacy;
use crate::membership::invitation::JoinToken;
use crate::membership::member::MemberRequest;
use crate::node::Node;
use crate::recovery::backup::{BackupError, BackupHead, MissingFiles};
use crate::rpc::Method;
use crate::rpc::handshake::HandshakeError;
use crate::rpc::peer::{PeerError, PeerHandler};
use crate::storage::archive::Archive;
use crate::storage::files::has_free_space;
use start::Running;

/// A handle to this node's cluster runtime. Clones share it. Call [`Cluster::shutdown`] before dropping the last one.
#[derive(Clone)]
pub struct Cluster {
    running: Arc<Running>,
    /// The handle's state is the node's private copy, and not the log's.
    is_alone: bool,
}

/// The result of a committed and applied proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    /// The log position; `Cluster::view` is at least as new.
    pub position: u64,
    /// The state machine's result.
    pub outcome: Outcome,
}

/// Why a node could not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The data directory was never initialised.
    #[error("{0} is not a node's data directory: run `cluster init` or `cluster join` first")]
    NotPrepared(String),
    /// The directory is a copy of another node's data directory.
    #[error(
        "{0} is a copy of a node's data directory: only the original may run as that node. To move the original to \
         another disk, use `tandem node move-data`. Otherwise join as a new node, in an empty directory, and if the \
         original is lost, remove it with `tandem cluster remove`"
    )]
    Copied(String),
    /// The directory was the source of a move.
    #[error("{path} was moved to {to} by `tandem node move-data`, and can no longer be used")]
    Moved {
        /// The old directory.
        path: String,
        /// The new directory.
        to: String,
    },
    /// The directory is the target of a move that was interrupted.
    #[error("the move to {0} was interrupted: run the same `tandem node move-data` again")]
    MoveIncomplete(String),
    /// The directory is of format 0, which only a backup and a restore can migrate.
    #[error(
        "{0} holds data of format 0 (commit e41f597), which this release does not open. The directory is intact and \
         unchanged: keep it. To migrate: (1) start the cluster with the old release; (2) run `tandem backup FILE` \
         with the old release; (3) stop all nodes; (4) run `tandem restore FILE` with this release, into an empty \
         data directory; (5) join the other nodes with empty data directories"
    )]
    Format0(String),
    /// A later release wrote the directory.
    #[error("{0}. The data is not damaged: use the release that wrote it, or a later one")]
    Newer(String),
    /// The node was removed from its cluster.
    #[error(
        "{0} belongs to a node that was removed from the cluster: join as a new node, in an empty directory"
    )]
    Removed(String),
    /// A member has refused the directory, as an older copy or as one of an earlier generation.
    #[error("another member has refused this node: {0}")]
    Refused(String),
    /// The node's secrets are accessible to other users, or belong to another node.
    #[error("{0}")]
    Secrets(String),
    /// The storage key is missing, is not the one that encrypted the data, or cannot be created.
    #[error("{0}")]
    StorageKey(String),
    /// Another process holds the directory's lock.
    #[error("{0} is in use by another process")]
    InUse(String),
    /// A file operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The file or directory.
        path: String,
        /// The I/O error.
        source: std::io::Error,
    },
    /// Stored data is corrupt.
    #[error("{0}")]
    Damaged(String),
    /// The cluster port could not be opened.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The listen address.
        address: std::net::SocketAddr,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The lease and election intervals are inconsistent.
    #[error("invalid cluster timing: {0}")]
    Timing(#[from] tandem_state::nodes::lease::LeaseTimingError),
    /// Raft failed to start.
    #[error("raft: {0}")]
    Raft(String),
}

/// Why a proposal has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// This node has too many pending proposals. Nothing was sent.
    #[error("too many proposals are pending")]
    Overloaded,
    /// The command exceeds the size limit. Nothing was sent.
    #[error("the command is too long")]
    TooLong,
    /// The proposal timed out. It may or may not be applied, now or later.
    #[error("the proposal timed out; the command may still be applied")]
    Unknown {
        /// The proposal's request ID.
        origin: Origin,
    },
    /// This node has been shut down; sent proposals may still be applied.
    #[error("the node has been shut down")]
    Stopped,
}

/// Why a linearizable read failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader was confirmed by a quorum in time.
    #[error("no quorum answered in time")]
    NoQuorum,
    /// This node has been shut down.
    #[error("the node has been shut down")]
    Stopped,
}

/// Why state hashes could not be compared.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HashError {
    /// No log position could be agreed on.
    #[error("no quorum: comparing hashes needs a committed log position")]
    NoQuorum,
}

/// Why a join token could not be created.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InviteError {
    /// Too many invitations are outstanding.
    #[error("too many invitations are outstanding")]
    TooMany,
    /// The system's random number generator failed.
    #[error("the system's random number generator failed")]
    NoRandomness,
    /// A witness does not hold the CA's key.
    #[error("this node is a witness and cannot issue certificates: use a full node")]
    NoAuthority,
    /// A leader of an older release would promote a non-voting node.
    #[error(
        "a non-voting node needs state machine version {}: upgrade every node first",
        legacy::NON_VOTING_SINCE
    )]
    UpgradeFirst,
    /// The CA's certificate can't be read.
    #[error("{0}")]
    Certificate(String),
}

/// Why the cluster key was not rotated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RotateError {
    /// A member did not receive the new key.
    #[error("the old key stays in use, because node {node} could not be given the new one: {why}")]
    Unreached {
        /// The member's name.
        node: String,
        /// The reason.
        why: String,
    },
    /// This node could not store the new key.
    #[error("cannot store the key: {0}")]
    NotStored(String),
    /// The system's random number generator failed.
    #[error("the system's random number generator failed")]
    NoRandomness,
    /// Every member has the new key, but the proposal to activate it has no known outcome.
    #[error(transparent)]
    Proposed(#[from] ProposeError),
    /// Every member has the new key, but another one is in use.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// Why the membership was not changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MemberError {
    /// No such member.
    #[error("no such node")]
    NoNode,
    /// The member's state does not allow the change.
    #[error("{0}")]
    Refused(String),
    /// No leader completed the change in time.
    #[error("no leader completed the change in time")]
    NoLeader,
}

impl Cluster {
    /// Starts the node in `config.data`: locks the directory, replays the Raft log, opens the cluster port and starts
    /// Raft. Returns once the node listens, before there is a leader.
    ///
    /// The future is boxed so that its code is compiled once here, not in every program and test that starts a node.
    pub fn start(config: NodeConfig) -> BoxFuture<'static, Result<Cluster, StartError>> {
        Box::pin(async { Ok(Cluster { running: Arc::new(start::start(config).await?), is_alone: false }) })
    }

    /// A handle whose state, time, lease and proposals are those of this node's private copy of the state. That copy
    /// always has a quorum and a lease, and its node leads while it is in survival mode.
    #[must_use]
    pub fn alone(&self) -> Cluster {
        Cluster { is_alone: true, ..self.clone() }
    }

    /// Whether this handle comes from [`Cluster::alone`].
    pub fn is_alone(&self) -> bool {
        self.is_alone
    }

    pub(crate) fn node(&self) -> &Arc<Node> {
        &self.running.node
    }

    /// The cluster's id.
    pub fn cluster_id(&self) -> ClusterId {
        self.node().identity.cluster
    }

    /// This node's certificate chain from the cluster CA (DER) and its private key (PKCS #8). A fallback for listeners
    /// that have no certificate from a public CA.
    pub fn own_certificate(&self) -> (Vec<Vec<u8>>, Vec<u8>) {
        let held = self.node().secrets.current();
        (vec![held.certificate.certificate, held.authority.certificate], held.certificate.key)
    }

    /// A secret for `purpose` that only the cluster's nodes share. It is derived from the cluster key that is active at
    /// the time of the call; a later rotation does not update values derived earlier.
    pub fn derived_key(&self, purpose: &str) -> [u8; 32] {
        self.node().secrets.derived_key(purpose, self.view().nodes.cluster_key())
    }

    /// This node's identity.
    pub fn node_id(&self) -> NodeId {
        self.node().id()
    }

    /// This node's role. `init` creates a full node; a joining node gets its role from the invitation.
    pub fn role(&self) -> Role {
        self.node().identity.role
    }

    /// The start count of this node's process.
    pub fn incarnation(&self) -> Incarnation {
        self.node().shared.incarnation
    }

    /// The epoch under which this node acts, or would if it held a lease.
    pub fn node_epoch(&self) -> NodeEpoch {
        if self.is_alone { LONE_EPOCH } else { self.node().epoch() }
    }

    /// The notice that the watchdog sends to the members if this process dies. It changes with the membership.
    pub fn exit_notice(&self) -> ExitNotice {
        self.node().exit_notice()
    }

    /// This node's lease. Check it before acting.
    pub fn lease(&self) -> Lease {
        if self.is_alone { Lease::of_lone_state() } else { self.node().lease() }
    }

    /// Waits until this start is committed (`NodeStarted` is applied here). Until then, commands that the node proposes
    /// on its own behalf are refused. Returns false on timeout.
    pub async fn announced(&self, timeout: Duration) -> bool {
        self.node().wait_announced(timeout).await
    }

    /// The address of this node's cluster port.
    pub fn address(&self) -> std::net::SocketAddr {
        self.running.address
    }

    /// The state after the last applied entry: an immutable, lock-free snapshot.
    pub fn view(&self) -> Arc<State> {
        if self.is_alone { &self.node().survival.view } else { &self.node().shared.view }.load_full()
    }

    /// The last applied log position; `view` is at least as new.
    pub fn applied(&self) -> u64 {
        if self.is_alone { self.view().position } else { *self.node().shared.applied.borrow() }
    }

    /// Proposes a command with exactly-once semantics. Sends it to the leader, retries after each leader change, and
    /// returns once *this node* has applied it.
    pub async fn propose(
        &self,
        principal: Principal,
        idempotency: Option<IdempotencyKey>,
        command: Command,
    ) -> Result<Committed, ProposeError> {
        match self.is_alone {
            true => Ok(Box::pin(self.node().propose_alone(command)).await),
            false => self.node().propose(principal, idempotency, command).await,
        }
    }

    /// Subscribes to the events of entries applied from now on.
    pub fn feed(&self) -> Feed {
        let feed = if self.is_alone { &self.node().survival.feed } else { &self.node().shared.feed };
        Feed { receiver: feed.subscribe(), stop: self.node().stop.subscribe() }
    }

    /// Whether this node recently heard from its leader or, as the leader, from a quorum. Does not block. False means
    /// that a proposal would most likely fail; true guarantees nothing.
    pub fn has_quorum(&self) -> bool {
        self.is_alone || self.node().has_quorum()
    }

    /// A stricter [`Cluster::has_quorum`] for work that cannot wait: it is also false during an election.
    pub fn has_recent_quorum(&self) -> bool {
        self.is_alone || self.node().has_recent_quorum()
    }

    /// A log position that includes everything acknowledged before this call, confirmed by a quorum.
    pub async fn read_index(&self) -> Result<u64, ReadError> {
        if self.is_alone { Ok(self.applied()) } else { self.node().read_index().await }
    }

    /// Waits until this node has applied `position`. Returns false on timeout.
    pub async fn wait_applied(&self, position: u64, timeout: Duration) -> bool {
        if !self.is_alone {
            return self.node().wait_applied(position, timeout).await;
        }
        // A position that the copy lacks is only ever waited for as a pause between two looks.
        if self.applied() < position {
            tokio::time::sleep(timeout).await;
        }
        self.applied() >= position
    }

    /// This node's estimate of cluster time: the last timestamp, extrapolated with the boot-time clock.
    pub fn now(&self) -> ClusterTime {
        self.now_with_steps().0
    }

    /// [`Cluster::now`], and the sum of the steps that it contains.
    pub fn now_with_steps(&self) -> (ClusterTime, i64) {
        if self.is_alone {
            return (self.node().survival.now(), 0);
        }
        let mut clock = self.node().shared.clock();
        (clock.now(boot_us()), clock.steps_ms())
    }

    /// Compares cluster time with the voters' clocks. Works without a quorum.
    pub async fn time_report(&self) -> TimeReport {
        TimeReport::of(self.node(), &self.node().probe_peers().await)
    }

    /// The cluster's status as this node sees it. Works without a quorum.
    pub async fn status(&self) -> Status {
        self.node().status().await
    }

    /// The alerts of the selected tenants. [`Cluster::status`] has all alerts.
    pub fn alerts_of_tenants(&self, is_wanted: impl Fn(tandem_state::TenantId) -> bool) -> Vec<Alert> {
        crate::alerts::of_tenants(self.node(), is_wanted)
    }

    /// Where this node raises alerts of its own.
    pub fn alert_board(&self) -> &crate::AlertBoard {
        &self.node().shared.alerts
    }

    /// Checks this node's disk space, certificate, ledger and feeds, and raises their alerts. Blocks the thread.
    pub fn check_own_alerts(&self) {
        crate::alerts::check_own(self.node());
    }

    /// The emergency calls that this node has yet to report.
    pub fn emergency_outbox(&self) -> &crate::EmergencyOutbox {
        &self.node().shared.emergency_outbox
    }

    /// The number of forced quorums, plus one.
    pub fn generation(&self) -> u64 {
        self.node().identity.generation
    }

    /// This node's name.
    pub fn node_name(&self) -> &str {
        &self.node().record.name
    }

    /// Fetches all files that the state references and this node lacks, as a backup requires. The error is the hash of
    /// a file that no node could supply.
    pub async fn fetch_missing_files(&self) -> Result<(), FileHash> {
        self.node().fetch_missing_files().await
    }

    /// Writes a backup of the state and the archive, encrypted with a passphrase. Blocks the calling thread.
    pub fn backup(
        &self,
        passphrase: &str,
        missing: MissingFiles,
        to: impl std::io::Write,
    ) -> Result<BackupHead, BackupError> {
        self.node().backup(passphrase, missing, to)
    }

    /// Runs the health checks of this node and its peers. Works without a quorum.
    pub async fn doctor(&self) -> Vec<Finding> {
        self.node().doctor().await
    }

    /// Updates the gauges before a scrape. A node without a lease reports no calls, because others have taken them.
    pub fn refresh_gauges(&self) {
        self.node().gauge();
        let shared = &self.node().shared;
        metrics::gauge!("tandem_proposals_pending").set(shared.pending.waiting().len() as f64);
        shared.call_metrics.refresh(&self.view(), self.lease().holds().then_some(shared.node));
    }

    /// Replaces the warnings that [`Cluster::doctor`] reports for `check`.
    pub fn warn(&self, check: &'static str, faults: impl Iterator<Item = String>, todo: &str) {
        if !self.is_alone {
            self.node().warnings.set(check, &faults.collect::<Vec<_>>(), todo);
        }
    }

    /// Makes [`Cluster::doctor`] report that `check` has passed, in place of its warnings.
    pub fn confirm(&self, check: &'static str, what: String) {
        self.node().warnings.confirm(check, what);
    }

    /// Every node's state hash at one log position.
    pub async fn hash(&self) -> Result<HashReport, HashError> {
        self.node().hash_report().await
    }

    /// Creates a single-use join token. It is valid for `ttl`, or until this process exits.
    pub async fn invite(&self, role: Role, ttl: Duration) -> Result<String, InviteError> {
        self.invite_node(None, role, false, ttl).await
    }

    /// Like [`Cluster::invite`], and puts the new node's name into the token. A `non_voting` node stays a Raft learner.
    pub async fn invite_node(
        &self,
        node: Option<String>,
        role: Role,
        non_voting: bool,
        ttl: Duration,
    ) -> Result<String, InviteError> {
        if non_voting && legacy::predates_non_voters(&self.node().shared.view.load()) {
            return Err(InviteError::UpgradeFirst);
        }
        let authority = self.node().secrets.current().authority;
        if authority.key.is_none() {
            return Err(InviteError::NoAuthority);
        }
        let pin = authority.pin().map_err(|e| InviteError::Certificate(e.to_string()))?;
        let (invitation, secret) = self.node().invitations.invite(role, non_voting, ttl)?;
        let addresses = vec![self.node().record.cluster_address.clone()];
        let until_s = wall_s().saturating_add(ttl.as_secs());
        let cluster = self.cluster_id();
        let token =
            JoinToken { cluster, addresses, pin, invitation, secret, until_s, node, role: Some(role) };
        Ok(token.to_text())
    }

    /// Generates a new cluster key, sends it to every member over mutual TLS, and activates it.
    pub async fn rotate_key(&self, principal: Principal) -> Result<KeyId, RotateError> {
        self.node().rotate_key(principal).await
    }

    /// Transfers leadership to a node.
    pub async fn transfer_leader(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Lead(node)).await
    }

    /// Promotes a learner to voter. Nodes that join are promoted automatically, unless they are non-voting.
    pub async fn promote(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Promote(node)).await
    }

    /// Connects to these nodes, by name, at other addresses than the state has. Each then announces its address.
    pub async fn set_peer_addresses(
        &self,
        addresses: &[(String, std::net::SocketAddr)],
    ) -> Result<(), String> {
        let view = self.view();
        let find = |(name, address): &(String, _)| {
            let record = view.nodes.records().values().find(|record| record.name == *name);
            record.map(|record| (record.id, *address)).ok_or_else(|| format!("no node is named {name}"))
        };
        let found = addresses.iter().map(find).collect::<Result<Vec<(_, std::net::SocketAddr)>, _>>()?;
        for (id, address) in &found {
            // An address that does not answer may be of a node that has yet to start.
            let probed = self.node().peers.probe(*id, &address.to_string()).await;
            if let Some(error) = probed.err().filter(HandshakeError::is_other_node) {
                return Err(format!("{address} is not node {}: {error}", view.nodes.node_name(*id)));
            }
        }
        for (id, address) in found {
            self.node().peers.set_address(id, &address.to_string());
        }
        Ok(())
    }

    /// Removes a node from the cluster.
    pub async fn remove(&self, node: NodeId) -> Result<(), MemberError> {
        self.node().change_membership(MemberRequest::Remove(node)).await
    }

    /// Read access to this node's archive.
    pub fn archive(&self) -> Archive {
        self.node().archive.clone()
    }

    /// Stores a file of at most [`FILE_MAX`](tandem_state::bounds::FILE_MAX) bytes. On success it is on the disks of
    /// two full nodes, unless only one is in service. A file that stays unreferenced for an hour is deleted.
    pub async fn store_file(&self, bytes: Vec<u8>) -> Result<FileHash, StoreFileError> {
        self.node().store_file(bytes).await
    }

    /// Whether this node is the leader, as far as it knows.
    pub fn is_leader(&self) -> bool {
        if self.is_alone { self.is_surviving() } else { self.node().leader_hint() == Some(self.node_id()) }
    }

    /// Whether this node's disk has free space beyond what the Raft log needs.
    pub fn has_free_space(&self) -> bool {
        has_free_space(&self.node().data)
    }

    /// The file's total size and one chunk that starts at `offset`. `None` as for [`Cluster::file`].
    pub async fn file_part(
        &self,
        file: impl Into<FileRef>,
        offset: u64,
    ) -> std::io::Result<Option<(u64, Vec<u8>)>> {
        self.node().file_part(file.into(), offset).await
    }

    /// Reads a file from the local disk, from a peer or from its object store. `None` if none of them supplies it.
    pub async fn file(&self, file: impl Into<FileRef>) -> std::io::Result<Option<Vec<u8>>> {
        self.node().file(file.into()).await
    }

    /// Sends a request to another node's [`PeerHandler`] and waits for the response.
    pub async fn call_peer(
        &self,
        node: NodeId,
        payload: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, PeerError> {
        self.node().peers.call(node, Method::Call, payload, timeout).await
    }

    /// Sends a one-way message, in order after earlier ones to the same node. `Ok` means queued, not delivered.
    pub fn send_to_peer(&self, node: NodeId, payload: Bytes) -> Result<(), PeerError> {
        self.node().peers.send_one_way(node, Method::Message, payload)
    }

    /// Sets the handler for messages from other nodes.
    pub fn serve_peers(&self, handler: Arc<dyn PeerHandler>) {
        *self.node().handler.write().unwrap_or_else(PoisonError::into_inner) = Some(handler);
    }

    /// Resolves with the reason when this node fails fatally, for example on a disk failure or a corrupt file. The
    /// process should then exit and be restarted.
    pub async fn failed(&self) -> String {
        self.node().failed().await
    }

    /// Whether this node has [failed](Cluster::failed) because a higher generation has replaced it.
    pub fn is_out_for_good(&self) -> bool {
        self.node().generation.is_superseded()
    }

    /// Whether this node considers itself the leader. The answer may be stale.
    #[cfg(feature = "faults")]
    pub fn considers_itself_leader(&self) -> bool {
        self.node().leader_hint() == Some(self.node_id())
    }

    /// Fault injection for this node's disk.
    #[cfg(feature = "faults")]
    pub fn disk_faults(&self) -> crate::storage::disk::faults::Faults {
        self.running.faults.clone()
    }

    /// Stops the node and closes its files.
    pub async fn shutdown(&self) {
        self.running.shutdown().await;
    }
}
