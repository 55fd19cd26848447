//! The node behind the [`Cluster`](crate::Cluster) handle.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use openraft::{RaftMetrics, ReadPolicy};
use tandem_state::{NodeId, NodeRecord};
use tandem_storage::archive::Archive;
use tandem_storage::files::Files;
use tandem_storage::health::Health;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::cluster::ReadError;
use crate::config::Timing;
use crate::diagnostics::doctor::Warnings;
use crate::diagnostics::reconciliation::ReconciliationResult;
use crate::fitness::Fitness;
use crate::fitness::probes::Probes;
use crate::integrity::comparison::Hashes;
use crate::integrity::history::Refusals;
use crate::leadership::clock::wall_ms;
use crate::leadership::election::SharedLossReports;
use crate::leadership::leader::Submission;
use crate::leadership::quorum::LastContact;
use crate::membership::identity::Identity;
use crate::membership::invitation::Invitations;
use crate::membership::lost::Forks;
use crate::membership::newest_seen::NewestSeen;
use crate::membership::starts::Starts;
use crate::membership::superseded::Generation;
use crate::membership::version_hold::VersionHold;
use crate::proposals::propose::Proposer;
use crate::raft::log::Log;
use crate::raft::snapshot::{IncomingSnapshot, SnapshotFiles};
use crate::raft::{Raft, Types};
use crate::recovery::notes::NotesFile;
use crate::rpc::Method;
use crate::rpc::client::Peers;
use crate::rpc::handshake::ProcessStart;
use crate::rpc::peer::PeerHandler;
use crate::rpc::service::Pong;
use crate::security::ca_replacement::Participant;
use crate::security::encryption::Encryption;
use crate::security::secrets::Secrets;
use crate::shared::Shared;
use crate::version::read_message;

/// The state shared by the node's background tasks and its RPC service.
pub(crate) struct Node {
    pub(crate) identity: Identity,
    /// The record that this node announces about itself.
    pub(crate) record: NodeRecord,
    pub(crate) timing: Timing,
    pub(crate) polls: crate::Polls,
    /// The data directory.
    pub(crate) data: PathBuf,
    pub(crate) public_url: String,
    pub(crate) shared: Arc<Shared>,
    pub(crate) health: Arc<Health>,
    pub(crate) peers: Arc<Peers>,
    pub(crate) raft: OnceLock<Raft>,
    pub(crate) archive: Archive,
    pub(crate) proposer: Proposer,
    pub(crate) submissions: crate::proposals::group_limit::ByLane<mpsc::Sender<Submission>>,
    /// Lease commands, which take priority over `submissions`.
    pub(crate) lease_lane: mpsc::Sender<Submission>,
    pub(crate) invitations: Invitations,
    pub(crate) handler: RwLock<Option<Arc<dyn PeerHandler>>>,
    /// The snapshot being received from the leader.
    pub(crate) incoming: Mutex<Option<IncomingSnapshot>>,
    pub(crate) snapshots: SnapshotFiles,
    pub(crate) files: Files,
    pub(crate) bundles: crate::bundles::upkeep::BundleUpkeep,
    /// When this node last heard from its leader.
    pub(crate) last_contact: LastContact,
    /// The voters' reports that the leader is gone.
    pub(crate) loss_reports: SharedLossReports,
    pub(crate) newest_seen: Arc<NewestSeen>,
    pub(crate) forks: Forks,
    pub(crate) generation: Arc<Generation>,
    pub(crate) notes: NotesFile,
    pub(crate) fitness: Fitness,
    pub(crate) probes: Probes,
    pub(crate) survival: crate::survival::Survival,
    pub(crate) version_hold: VersionHold,
    pub(crate) hashes: Hashes,
    pub(crate) reconciliation: ReconciliationResult,
    pub(crate) warnings: Warnings,
    pub(crate) secrets: Arc<Secrets>,
    pub(crate) ca_replacement: Participant,
    pub(crate) encryption: Arc<Encryption>,
    /// This process's identity and its log position at startup.
    pub(crate) start: ProcessStart,
    /// Used to read the durable log position.
    pub(crate) log: Log,
    pub(crate) starts: Arc<Starts>,
    pub(crate) refusals: Arc<Refusals>,
    /// Set before this node stops Raft on purpose, and keeps running.
    pub(crate) has_left_raft: AtomicBool,
    /// Members removed since startup, whose connections must be closed.
    pub(crate) removed: watch::Sender<Vec<NodeId>>,
    pub(crate) stop: watch::Sender<bool>,
}

const PING_TIMEOUT: Duration = Duration::from_millis(500);

impl Node {
    pub(crate) fn id(&self) -> NodeId {
        self.identity.node
    }

    pub(crate) fn raft(&self) -> &Raft {
        self.raft.get().expect("raft is set before any task or connection of the node begins")
    }

    pub(crate) fn stopping(&self) -> bool {
        *self.stop.borrow()
    }

    pub(crate) fn metrics(&self) -> RaftMetrics<Types> {
        use openraft::async_runtime::WatchReceiver;
        self.raft().metrics().borrow_watched().clone()
    }

    /// The presumed leader, to try first. Grants no authority.
    pub(crate) fn leader_hint(&self) -> Option<NodeId> {
        use openraft::async_runtime::WatchReceiver;
        self.raft().metrics().borrow_watched().current_leader.map(NodeId).filter(|_| !self.has_left_raft())
    }

    /// Stops Raft for the rest of this process's life: the node neither votes nor applies entries.
    pub(crate) async fn leave_raft(&self) {
        self.has_left_raft.store(true, Ordering::Relaxed);
        if let Err(error) = self.raft().shutdown().await {
            tracing::warn!(%error, "raft did not shut down cleanly");
        }
    }

    pub(crate) fn has_left_raft(&self) -> bool {
        self.has_left_raft.load(Ordering::Relaxed)
    }

    /// All members but this node.
    pub(crate) fn others(&self) -> Vec<NodeId> {
        let membership = self.shared.membership.load();
        let known = membership.membership().nodes().map(|(id, _)| NodeId(*id));
        known.filter(|id| *id != self.id()).collect()
    }

    /// The number of voters in a quorum.
    pub(crate) fn quorum_size(&self) -> usize {
        self.shared.membership.load().membership().voter_ids().count() / 2 + 1
    }

    /// Requests a node's status.
    pub(crate) async fn ping(&self, node: NodeId) -> Option<Pong> {
        if node == self.id() {
            return Some(self.pong());
        }
        let answer = self.peers.call(node, Method::Ping, Bytes::new(), PING_TIMEOUT).await;
        self.peers.note_ping(node, answer.as_ref().err());
        let pong: Pong = read_message(&answer.ok()?).ok()?;
        pong.timestamp.into_iter().for_each(|timestamp| self.shared.compare_timestamp(timestamp));
        let _ = self.notes.change(|notes| notes.merge(&pong.notes));
        Some(pong)
    }

    /// Pings a node, and measures the round-trip time and the clock offset.
    pub(crate) async fn probe(&self, node: NodeId) -> Option<PeerProbe> {
        let started = Instant::now();
        let pong = self.ping(node).await?;
        let rtt = started.elapsed();
        let half_ms = u64::try_from(rtt.as_millis() / 2).unwrap_or(0);
        let ahead_ms = signed(pong.wall_ms.saturating_add(half_ms)).saturating_sub(signed(wall_ms()));
        Some(PeerProbe { pong, rtt, ahead_ms })
    }

    /// Probes the other voters, and returns the results of those that respond. A learner must neither delay the leader
    /// nor count towards a quorum of clocks.
    pub(crate) async fn probe_peers(&self) -> Vec<(NodeId, PeerProbe)> {
        let others: Vec<NodeId> = self.voters().filter(|id| *id != self.id()).collect();
        let requests = others.into_iter().map(|node| async move { Some((node, self.probe(node).await?)) });
        futures_util::future::join_all(requests).await.into_iter().flatten().collect()
    }

    /// The current wall-clock times of this node and of the probed nodes.
    pub(crate) fn wall_clocks(&self, measured: &[(NodeId, PeerProbe)]) -> Vec<(NodeId, u64)> {
        let now_ms = wall_ms();
        let others = measured.iter().map(|(node, measured)| (*node, measured.ahead_ms));
        let all = others.chain([(self.id(), 0)]);
        all.map(|(node, ahead_ms)| (node, now_ms.saturating_add_signed(ahead_ms))).collect()
    }

    /// On the leader, a read index confirmed by a quorum.
    pub(crate) async fn leader_read_index(&self) -> Option<u64> {
        let (read, _) = self.raft().get_read_log_id(ReadPolicy::ReadIndex).await.ok()?;
        Some(read.index())
    }

    /// See `Cluster::read_index`.
    pub(crate) async fn read_index(&self) -> Result<u64, ReadError> {
        const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
        let deadline = Instant::now() + Duration::from_secs(3);
        while Instant::now() < deadline {
            if self.stopping() {
                return Err(ReadError::Stopped);
            }
            let found = match self.leader_hint() {
                Some(leader) if leader == self.id() => {
                    tokio::time::timeout(ATTEMPT_TIMEOUT, self.leader_read_index()).await.ok().flatten()
                }
                Some(leader) => self.peer_read_index(leader, ATTEMPT_TIMEOUT).await,
                None => None,
            };
            if let Some(position) = found {
                return Ok(position);
            }
            tokio::time::sleep(Duration::from_millis(25)).await;
        }
        Err(ReadError::NoQuorum)
    }

    async fn peer_read_index(&self, leader: NodeId, timeout: Duration) -> Option<u64> {
        let answer = self.peers.call(leader, Method::ReadIndex, Bytes::new(), timeout).await.ok()?;
        read_message::<Option<u64>>(&answer).ok()?
    }

    /// See `Cluster::wait_applied`.
    pub(crate) async fn wait_applied(&self, position: u64, timeout: Duration) -> bool {
        let mut applied = self.shared.applied.subscribe();
        let wait = applied.wait_for(|applied| *applied >= position);
        matches!(tokio::time::timeout(timeout, wait).await, Ok(Ok(_)))
    }

    /// See `Cluster::failed`.
    pub(crate) async fn failed(&self) -> String {
        tokio::select! {
            why = self.refusals.fatal() => format!("another member refuses this node: {why}"),
            why = self.raft_failed() => why,
        }
    }

    /// Waits for Raft's server metrics channel to close, which it does when Raft exits. On a follower they change with
    /// each append, so a task polls them. The caller may be a thread that nothing else wakes.
    async fn raft_failed(&self) -> String {
        use openraft::async_runtime::WatchReceiver;
        let (mut server, polls) = (self.raft().server_metrics(), self.polls);
        let mut watcher = tokio::task::JoinSet::new();
        watcher.spawn(async move {
            while server.changed().now_or_never().is_none_or(|changed| changed.is_ok()) {
                polls.pause(Duration::from_millis(200)).await;
            }
        });
        watcher.join_next().await;
        if self.stopping() || self.has_left_raft() {
            std::future::pending::<()>().await;
        }
        match &self.raft().metrics().borrow_watched().running_state {
            Err(fatal) => fatal.to_string(),
            Ok(()) => "raft stopped".to_owned(),
        }
    }

    /// Updates the Prometheus gauges.
    pub(crate) fn gauge(&self) {
        let metrics = self.metrics();
        let leads = self.leader_hint() == Some(self.id());
        metrics::gauge!("tandem_raft_term").set(metrics.current_term as f64);
        metrics::gauge!("tandem_raft_last_log").set(metrics.last_log_index.unwrap_or(0) as f64);
        metrics::gauge!("tandem_raft_applied").set(*self.shared.applied.borrow() as f64);
        metrics::gauge!("tandem_raft_leader").set(f64::from(u8::from(leads)));
        self.gauge_lease();
        self.health.update_gauges();
        metrics::gauge!("tandem_cluster_other_forks").set(self.forks.running().len() as f64);
        metrics::gauge!("tandem_raft_voters").set(metrics.membership_config.voter_ids().count() as f64);
        let learners = metrics.membership_config.membership().non_write_voter_ids().count();
        metrics::gauge!("tandem_raft_learners").set(learners as f64);
    }

    /// See `Cluster::announced`.
    pub(crate) async fn wait_announced(&self, timeout: Duration) -> bool {
        let mut applied = self.shared.applied.subscribe();
        let known = || {
            let view = self.shared.view.load();
            view.nodes
                .records()
                .get(&self.id())
                .is_some_and(|record| record.incarnation == self.shared.incarnation)
        };
        let wait = async {
            while !known() && applied.changed().await.is_ok() {}
            known()
        };
        tokio::time::timeout(timeout, wait).await.unwrap_or(false)
    }

    pub(crate) fn handler(&self) -> Option<Arc<dyn PeerHandler>> {
        self.handler.read().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

/// The result of probing a node.
#[derive(Debug, Clone)]
pub(crate) struct PeerProbe {
    pub(crate) pong: Pong,
    pub(crate) rtt: Duration,
    /// How far its wall clock is ahead of this node's, accurate to half the round-trip time.
    pub(crate) ahead_ms: i64,
}

fn signed(ms: u64) -> i64 {
    i64::try_from(ms).unwrap_or(i64::MAX)
}

/// Keeps peer addresses in sync with the state, and publishes removed members.
pub(crate) async fn sync_addresses(node: Arc<Node>) {
    let mut applied = node.shared.applied.subscribe();
    let mut seen: Option<tandem_state::tables::OrdMap<NodeId, NodeRecord>> = None;
    loop {
        let nodes = node.shared.view.load().nodes.records().clone();
        if seen.as_ref().is_none_or(|seen| !seen.ptr_eq(&nodes)) {
            // An unchanged record may be older than the address that its node gave when it connected, and that node
            // may be needed to commit the new one.
            let known = |id: NodeId| Some(&seen.as_ref()?.get(&id)?.cluster_address);
            let is_new = |record: &&NodeRecord| known(record.id) != Some(&record.cluster_address);
            for record in nodes.values().filter(is_new).filter(|record| record.id != node.id()) {
                node.peers.set_address(record.id, &record.cluster_address);
            }
            let gone = seen
                .iter()
                .flat_map(tandem_state::tables::OrdMap::keys)
                .filter(|id| !nodes.contains_key(*id));
            let gone: Vec<NodeId> = gone.copied().collect();
            if !gone.is_empty() {
                node.removed.send_modify(|removed| removed.extend(gone));
            }
            seen = Some(nodes);
        }
        if applied.changed().await.is_err() {
            return;
        }
        node.polls.pause(Duration::from_millis(100)).await;
    }
}
