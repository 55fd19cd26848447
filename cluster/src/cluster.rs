//! [`Cluster`], the handle through which other crates use the cluster.

mod erasure;
mod errors;
mod members;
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
    ClusterId, ClusterTime, Command, FileHash, Incarnation, NodeEpoch, NodeId, Outcome, Principal, Role,
    State,
};

use crate::config::NodeConfig;
use crate::diagnostics::doctor::Finding;
use crate::diagnostics::status::{HashReport, Status};
use crate::feed::Feed;
use crate::files::StoreFileError;
use crate::leadership::clock::boot_us;
use crate::leadership::death_notice::ExitNotice;
use crate::leadership::lease::Lease;
use crate::leadership::time_steps::TimeReport;
use crate::node::Node;
use crate::recovery::backup::{BackupError, BackupHead, MissingFiles};
use crate::rpc::Method;
use crate::rpc::peer::{PeerError, PeerHandler};
pub use errors::{HashError, InviteError, MemberError, ProposeError, ReadError, RotateError, StartError};
use start::Running;
use tandem_storage::archive::Archive;
use tandem_storage::files::has_free_space;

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

    /// The times at which this node's loops poll.
    pub fn polls(&self) -> crate::Polls {
        self.node().polls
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

    /// The base of the links that this node hands out, unless a brand has its own.
    pub fn public_url(&self) -> &str {
        &self.node().public_url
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

    /// The CDRs of this node's emergency calls that began without a quorum.
    pub fn emergency_cdrs(&self) -> &crate::EmergencyCdrs {
        &self.node().shared.emergency_cdrs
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

    /// Some of the referenced files that no reachable node has.
    pub async fn lost_files(&self) -> Vec<FileHash> {
        self.node().lost_files().await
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
    pub fn disk_faults(&self) -> tandem_storage::disk::faults::Faults {
        self.running.faults.clone()
    }

    /// Stops the node and closes its files.
    pub async fn shutdown(&self) {
        self.running.shutdown().await;
    }
}
