//! Node startup and shutdown.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use openraft::{BasicNode, Config, SnapshotPolicy};
use tandem_state::{Incarnation, NodeEpoch, NodeRecord};
use tandem_storage::archive::store::{ArchiveStore, ArchiveSync};
use tandem_storage::disk::Disk;
use tandem_storage::fetch::Fetch;
use tandem_storage::files::Files;
use tandem_storage::health::Health;
use tandem_storage::segment::SegmentError;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use super::{StartError, tasks};
use crate::config::{NodeConfig, Timing};
use crate::diagnostics::reconciliation::{self, ReconciliationResult};
use crate::files;
use crate::history::PeerFetch;
use crate::integrity::failed_entry::{self, RefusedEntries};
use crate::integrity::history::{self, Refusals};
use crate::integrity::{comparison, halt};
use crate::leadership::election::{self, SharedLossReports};
use crate::leadership::lease::{self, LANE_MAX, Lanes};
use crate::leadership::quorum::LastContact;
use crate::leadership::{leader, slow_disk, transfer, wrap_up};
use crate::membership::identity::{DirectoryLock, Identity, IdentityError, has_run, increment_incarnation};
use crate::membership::invitation::Invitations;
use crate::membership::log_floor;
use crate::membership::lost::{self, Forks};
use crate::membership::newest_seen::NewestSeen;
use crate::membership::starts::Starts;
use crate::membership::superseded::{self, Generation};
use crate::membership::version_hold::VersionHold;
use crate::membership::{member, names};
use crate::node::{Node, sync_addresses};
use crate::proposals::group_limit::{ByLane, Lane};
use crate::proposals::propose;
use crate::proposals::propose::Proposer;
use crate::raft::Raft;
use crate::raft::log::Log;
use crate::raft::machine::Machine;
use crate::raft::network::Network;
use crate::raft::snapshot::SnapshotFiles;
use crate::recovery::directory;
use crate::recovery::notes::NotesFile;
use crate::rpc::client::{Connector, Peers};
use crate::rpc::handshake::{Client, ProcessStart, random_number};
use crate::rpc::net::{Listener, PREVIOUS_PROCESS_WAIT, bind_with_retry};
use crate::rpc::server::serve;
use crate::security::ca_replacement::{self, Participant};
use crate::security::encryption::Encryption;
use crate::security::secrets::{Secrets, SecretsError, was_removed};
use crate::security::{keys, renewal};
use crate::shared::Shared;
use crate::version;

/// A running node and the resources that shutdown releases.
pub(crate) struct Running {
    pub(crate) node: Arc<Node>,
    pub(crate) address: SocketAddr,
    log: Log,
    archive: ArchiveSync,
    lock: Mutex<Option<DirectoryLock>>,
    #[cfg(feature = "faults")]
    pub(crate) faults: tandem_storage::disk::faults::Faults,
}

/// The disk that the stores write to.
struct Storage {
    disk: Arc<dyn Disk>,
    health: Arc<Health>,
    encryption: Arc<Encryption>,
}

struct Stores {
    log: Log,
    archive: ArchiveStore,
    snapshots: SnapshotFiles,
}

pub(crate) async fn start(config: NodeConfig) -> Result<Running, StartError> {
    config.timing.terms().check()?;
    let data = &config.data.clone();
    directory::check(data)?;
    if was_removed(data) {
        return Err(StartError::Removed(data.display().to_string()));
    }
    let lock = take_lock(data).await?;
    let identity = Identity::load(data)?;
    let starts = Arc::new(Starts::open(data)?);
    if let Some(why) = starts.refusal() {
        return Err(StartError::Refused(why));
    }
    crate::membership::identity::repair_incarnation(data, starts.last_incarnation())?;
    let encryption = Encryption::open(data, &config.storage_key)?;
    let secrets = Arc::new(Secrets::open(data, identity.cluster, identity.node)?);
    renewal::renew_at_start(&secrets, config.timing.certificate)?;
    let listen_error = |source| StartError::Listen { address: config.listen, source };
    let listener = bind_with_retry(|| Listener::bind(config.listen)).await.map_err(listen_error)?;
    let address = listener.address().map_err(listen_error)?;
    #[cfg(feature = "faults")]
    let faults = crate::sim::disk_faults().unwrap_or_default();
    #[cfg(feature = "faults")]
    let disk = faults.disk();
    #[cfg(not(feature = "faults"))]
    let disk = tandem_storage::disk::system();
    let storage = Storage { disk, health: Arc::default(), encryption: Arc::clone(&encryption) };
    let health = Arc::clone(&storage.health);
    let (stores, files) = open_stores(data, config.timing, storage).await?;
    // A new key must not be created if the snapshot needs another one.
    let snapshot = stores.snapshots.newest()?.and_then(|found| found.meta.last_log_id);
    log_floor::check(data, snapshot.map_or(0, |id| id.index).max(stores.log.end().1))?;
    encryption.start(identity.is_bootstrap && !has_run(data))?;
    let version_hold = VersionHold::open(data, config.holds_version, !has_run(data))?;
    // Only after the log is created: a node that has ever run must have a log.
    let incarnation = increment_incarnation(data, &lock)?;
    let record = record(&config, &identity, incarnation, address);

    let stop = watch::Sender::new(false);
    let shared = Arc::new(Shared::new(identity.node, incarnation, config.timing.terms()));
    shared.learn_names(names::Cache::load(data).names());
    shared.halt.load(data)?;
    shared.released_files.note_start(files.all());
    let survival = crate::survival::Survival::open(data, identity.node, incarnation)?;
    let newest_seen = Arc::new(NewestSeen::new(Arc::clone(&shared), Arc::clone(&starts)));
    let (term, position) = stores.log.end();
    let start = ProcessStart { incarnation, process: random_process_id(data)?, term, position };
    let refusals = Arc::new(Refusals::default());
    let generation = Generation::new(&identity, incarnation, data, stores.log.clone(), Arc::clone(&starts));
    let (generation, notes) = (Arc::new(generation), NotesFile::open(data)?);
    // An older release has listed the lost nodes only in the survivor's identity.
    let _ =
        notes.change(|notes| identity.lost_nodes(Default::default()).for_each(|lost| notes.lost.add(&lost)));
    let caller = Connector {
        identity: Client {
            survivor: notes.get().lost.survivor(),
            ..client_identity(&identity, (start, starts.add(start)?), &record)
        },
        generation: Arc::clone(&generation),
        refusals: Arc::clone(&refusals),
        secrets: Arc::clone(&secrets),
        newest_seen: Arc::clone(&newest_seen),
    };
    let peers = Arc::new(Peers::new(caller, stop.subscribe()));
    for (member, address) in &identity.members {
        peers.set_address(*member, address);
    }
    let (proposer, queued) = Proposer::new(config.timing.proposals_max);
    let ((calls, of_calls), (others, of_others)) = (mpsc::channel(1024), mpsc::channel(1024));
    let (submissions, submissions_rx) =
        (ByLane { calls, others }, ByLane { calls: of_calls, others: of_others });
    let (lease_lane, leases) = mpsc::channel(LANE_MAX);
    let node = Arc::new(Node {
        record,
        timing: config.timing,
        polls: crate::Polls::from_now(),
        data: config.data,
        public_url: config.public_url.unwrap_or(config.api_url),
        shared: Arc::clone(&shared),
        health,
        peers: Arc::clone(&peers),
        raft: OnceLock::new(),
        archive: stores.archive.reader(),
        proposer,
        submissions,
        lease_lane,
        invitations: Invitations::default(),
        handler: RwLock::default(),
        incoming: Mutex::default(),
        snapshots: stores.snapshots.clone(),
        files,
        bundles: Default::default(),
        last_contact: LastContact::never(),
        loss_reports: SharedLossReports::default(),
        newest_seen,
        forks: Forks::default(),
        generation,
        notes,
        fitness: Default::default(),
        probes: Default::default(),
        survival,
        version_hold,
        hashes: Default::default(),
        reconciliation: ReconciliationResult::default(),
        warnings: Default::default(),
        secrets: Arc::clone(&secrets),
        ca_replacement: Participant::new(position),
        start,
        log: stores.log.clone(),
        encryption,
        starts,
        refusals,
        has_left_raft: Default::default(),
        removed: watch::Sender::new(Vec::new()),
        stop,
        identity,
    });
    node.archive.set_lost(&node.notes.get().lost_records);
    crate::alerts::memory::recall(&node);
    ca_replacement::warn_if_incomplete(&node);
    let (archive, log) = (stores.archive.sync_handle(), stores.log.clone());
    let refused = RefusedEntries::load(data)?;
    let raft = start_raft(&node, stores, refused.clone()).await?;
    let _ = node.raft.set(raft);
    match shared.halt.is_on() {
        true => node.leave_raft().await,
        false => bootstrap_cluster(&node).await?,
    }

    let serving = serve(listener, Arc::clone(&node), secrets, node.stop.subscribe());
    tasks::abort_on_panic("rpc", serving);
    tasks::critical(
        &node,
        "gather",
        leader::run_batcher(Arc::clone(&node), Lanes { leases, submissions: submissions_rx }),
    );
    tasks::critical(&node, "halt", halt::run(Arc::clone(&node)));
    tasks::critical(&node, "refused-entries", failed_entry::purge_refused(Arc::clone(&node), refused));
    tasks::critical(&node, "refusals", history::follow_refusals(Arc::clone(&node)));
    tasks::critical(&node, "proposals", propose::forward(Arc::clone(&node), Lane::Others, queued.others));
    tasks::critical(&node, "call-proposals", propose::forward(Arc::clone(&node), Lane::Calls, queued.calls));
    tasks::critical(&node, "lease", lease::run(Arc::clone(&node)));
    tasks::critical(&node, "beats", lease::fast::beat(Arc::clone(&node)));
    tasks::critical(&node, "superseded", superseded::leave_when_superseded(Arc::clone(&node)));
    tasks::critical(&node, "election-pacing", slow_disk::pace_elections(Arc::clone(&node)));
    tasks::restarted(&node, "raft-leader", leader::run);
    tasks::restarted(&node, "queue-wrap-up", wrap_up::run);
    tasks::restarted(&node, "raft-leadership-transfer", transfer::run);
    tasks::restarted(&node, "raft-leader-watch", election::watch);
    tasks::restarted(&node, "member-addresses", sync_addresses);
    tasks::restarted(&node, "member-announcement", member::announce);
    tasks::restarted(&node, "membership", member::maintain_membership);
    tasks::restarted(&node, "file-replication", files::run);
    tasks::restarted(&node, "bundle-replication", crate::bundles::upkeep::run);
    tasks::restarted(&node, "damage-repair", crate::repair::run);
    tasks::restarted(&node, "history-fetch", crate::history::run);
    tasks::restarted(&node, "state-comparison", comparison::compare_regularly);
    tasks::restarted(&node, "state-hashes", comparison::judge_hashes);
    tasks::restarted(&node, "fitness", crate::fitness::run);
    tasks::restarted(&node, "survival-reports", crate::survival::report);
    tasks::restarted(&node, "alert-memory", crate::alerts::memory::keep);
    tasks::restarted(&node, "emergency-cdrs", crate::emergency_cdrs::commit_orphans);
    tasks::critical(&node, "log-floor", log_floor::keep(Arc::clone(&node), log.clone()));
    tasks::restarted(&node, "scrub", crate::scrub::run);
    tasks::restarted(&node, "node-certificate", renewal::renew_periodically);
    tasks::restarted(&node, "cluster-keys", keys::fetch_missing_keys);
    tasks::restarted(&node, "storage-encryption", crate::raft::compaction::encrypt_when_possible);
    tasks::restarted(&node, "node-names", names::maintain_cache);
    tasks::restarted(&node, "peer-names", names::learn_from_peers);
    tasks::restarted(&node, "lost-nodes", lost::probe_lost_nodes);
    tasks::restarted(&node, "original-cluster", crate::recovery::original::watch);
    tasks::restarted(&node, "ledger-reconciliation", reconciliation::reconcile_continuously);
    tracing::info!(node = %node.id(), incarnation = incarnation.0, %address, "node started");
    Ok(Running {
        node,
        address,
        log,
        archive,
        lock: Mutex::new(Some(lock)),
        #[cfg(feature = "faults")]
        faults,
    })
}

impl Running {
    pub(crate) async fn shutdown(&self) {
        if *self.node.stop.borrow() {
            return;
        }
        self.node.release_lease().await;
        if self.node.stop.send_replace(true) {
            return;
        }
        self.node.health.stop();
        self.node.leave_raft().await;
        self.log.close().await;
        self.archive.close().await;
        self.lock.lock().unwrap_or_else(PoisonError::into_inner).take();
        tracing::info!(node = %self.node.id(), "node stopped");
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.node.health.stop();
        self.node.stop.send_replace(true);
    }
}

/// A random ID for this process.
fn random_process_id(data: &Path) -> Result<u64, StartError> {
    random_number().map_err(|source| StartError::Io { path: data.display().to_string(), source })
}

async fn take_lock(data: &Path) -> Result<DirectoryLock, StartError> {
    let deadline = Instant::now() + PREVIOUS_PROCESS_WAIT;
    loop {
        if let Some(lock) = DirectoryLock::take(data)? {
            return Ok(lock);
        }
        if Instant::now() >= deadline {
            return Err(StartError::InUse(data.display().to_string()));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn open_stores(data: &Path, timing: Timing, storage: Storage) -> Result<(Stores, Files), StartError> {
    let data = data.to_owned();
    let open = move || {
        let Storage { disk, health, encryption } = storage;
        let damaged = |e: SegmentError| StartError::from(e);
        let bytes = timing.segment_bytes;
        let files = data.join("files");
        let files = Files::open(&disk, files.clone())
            .map_err(|source| StartError::Io { path: files.display().to_string(), source })?;
        let stores = Stores {
            log: Log::of_node(&disk, &health, &encryption, &data, bytes).map_err(damaged)?,
            archive: ArchiveStore::open(&disk, &health, &data.join("archive"), bytes)
                .map_err(|e| StartError::Damaged(e.to_string()))?,
            snapshots: SnapshotFiles::open(&disk, &data.join("snapshots"))
                .map_err(damaged)?
                .with(&encryption),
        };
        Ok((stores, files))
    };
    tokio::task::spawn_blocking(open).await.map_err(|e| StartError::Damaged(e.to_string()))?
}

fn record(
    config: &NodeConfig,
    identity: &Identity,
    incarnation: Incarnation,
    address: SocketAddr,
) -> NodeRecord {
    let advertised = !config.advertise.is_empty();
    NodeRecord {
        id: identity.node,
        name: config.name.clone(),
        site: config.site.clone(),
        role: identity.role,
        incarnation,
        epoch: NodeEpoch(1),
        cluster_address: if advertised { config.advertise.clone() } else { address.to_string() },
        sip_advertise: config.sip_advertise.clone(),
        api_url: config.api_url.clone(),
        version: config.version.clone(),
        apply_version: version::newest(),
        draining: false,
        drain_reason: String::new(),
        phone_access: config.phone_access.clone(),
    }
}

fn client_identity(
    identity: &Identity,
    (start, earlier): (ProcessStart, Vec<ProcessStart>),
    record: &NodeRecord,
) -> Client {
    Client {
        cluster: identity.cluster,
        generation: identity.generation,
        fork: identity.fork,
        node: identity.node,
        start,
        address: record.cluster_address.clone(),
        name: record.name.clone(),
        earlier,
        ..Client::default()
    }
}

async fn start_raft(node: &Arc<Node>, stores: Stores, refused: RefusedEntries) -> Result<Raft, StartError> {
    let raft_error = |e: &dyn std::fmt::Display| StartError::Raft(e.to_string());
    let fetch: Arc<dyn Fetch> = Arc::new(PeerFetch::of(node));
    let (shared, health) = (Arc::clone(&node.shared), Arc::clone(&node.health));
    stores.snapshots.check_covers(stores.log.begins_after())?;
    let machine =
        Machine::open(stores.archive, stores.snapshots, shared, fetch, health, refused).map_err(|e| {
            e.downcast::<SegmentError>().map_or_else(|e| StartError::Damaged(e.to_string()), Into::into)
        })?;
    let config = raft_config(node.identity.cluster.to_string(), node.id().0, node.timing);
    let config = Arc::new(config.validate().map_err(|e| raft_error(&e))?);
    let part_bytes = node.timing.snapshot_part_bytes;
    let network = Network { peers: Arc::clone(&node.peers), part_bytes, disk_wait: node.timing.disk_wait() };
    Raft::new(node.id().0, config, network, stores.log, machine).await.map_err(|e| raft_error(&e))
}

fn raft_config(cluster_name: String, node: u64, timing: Timing) -> Config {
    // Each node adds up to a quarter, so that the disks of a quorum rarely write snapshots at the same time.
    let snapshot_after = timing.snapshot_after + timing.snapshot_after / 4_000 * (node % 1_000);
    let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    Config {
        cluster_name,
        heartbeat_interval: ms(timing.heartbeat),
        // An append also serves as a heartbeat.
        heartbeat_min_interval: Some(ms(timing.heartbeat / 2)),
        election_timeout_min: ms(timing.election_min),
        election_timeout_max: ms(timing.election_max),
        // Installing a snapshot may have to fetch archive records first.
        install_snapshot_timeout: 600_000,
        max_payload_entries: 64,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(snapshot_after),
        max_in_snapshot_log_to_keep: timing.log_keep,
        replication_lag_threshold: timing.snapshot_after * 2,
        purge_batch_size: 16,
        enable_pre_vote: Some(true),
        // A restarted leader must win a new election, because its commit index is not synced to disk.
        enable_leader_restore: Some(false),
        backoff: Some("50ms 100ms 200ms ..400ms".to_owned()),
        ..Config::default()
    }
}

/// On the node that `init` created, initialises Raft with that node as the only voter.
async fn bootstrap_cluster(node: &Node) -> Result<(), StartError> {
    let raft_error = |e: &dyn std::fmt::Display| StartError::Raft(e.to_string());
    if !node.identity.is_bootstrap || node.raft().is_initialized().await.map_err(|e| raft_error(&e))? {
        return Ok(());
    }
    let me = BasicNode::new(node.record.cluster_address.clone());
    node.raft().initialize(BTreeMap::from([(node.id().0, me)])).await.map_err(|e| raft_error(&e))
}

impl From<IdentityError> for StartError {
    fn from(error: IdentityError) -> StartError {
        match error {
            IdentityError::File(error) => error.into(),
            IdentityError::Copied(path) => StartError::Copied(path),
        }
    }
}

impl From<SecretsError> for StartError {
    fn from(error: SecretsError) -> StartError {
        match error {
            SecretsError::File(error) => error.into(),
            error @ SecretsError::Missing(_) => StartError::Secrets(error.to_string()),
            SecretsError::Certificate(error) => StartError::Damaged(format!("secrets.json: {error}")),
            error @ (SecretsError::Exposed { .. } | SecretsError::NotOwn { .. } | SecretsError::OtherCa) => {
                StartError::Secrets(error.to_string())
            }
        }
    }
}

impl From<SegmentError> for StartError {
    fn from(error: SegmentError) -> StartError {
        match error {
            SegmentError::Io { path, source } => StartError::Io { path: path.display().to_string(), source },
            newer @ SegmentError::Newer { .. } => StartError::Newer(newer.to_string()),
            other => StartError::Damaged(other.to_string()),
        }
    }
}
