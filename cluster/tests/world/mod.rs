//! A small cluster in this process, and the commands that tests propose.

mod wire;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use tandem_cluster::{Cluster, Committed, NodeConfig, PeerFuture, PeerHandler, StartError, Timing};
use tandem_state::config::{ConfigChange, Digests, Extension, Limits, Tenant};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::*;
use tempfile::TempDir;
pub(crate) use wire::BreakingProxy;

pub(crate) struct World {
    dirs: Vec<TempDir>,
    nodes: Vec<Option<Cluster>>,
    addresses: Vec<SocketAddr>,
    pub(crate) timing: [Timing; 3],
}

fn timing() -> Timing {
    Timing { propose_deadline: Duration::from_secs(8), ..Timing::test() }
}

const ANY_PORT: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
const WAIT: Duration = Duration::from_secs(20);

fn config(at: usize, data: &Path, listen: SocketAddr, timing: Timing) -> NodeConfig {
    let site = if at < 2 { "east".into() } else { "west".into() };
    NodeConfig { site, listen, timing, ..NodeConfig::test(format!("n{}", at + 1), data) }
}

impl World {
    /// Three voters: one that was initialised, two that joined.
    pub(crate) async fn three() -> World {
        World::of(3).await
    }

    /// A cluster of one node.
    pub(crate) async fn one() -> World {
        World::of(1).await
    }

    async fn of(count: usize) -> World {
        let mut world =
            World { dirs: Vec::new(), nodes: Vec::new(), addresses: Vec::new(), timing: [timing(); 3] };
        for at in 0..count {
            let dir = tempfile::tempdir().unwrap();
            let data = dir.path().join("data");
            if at == 0 {
                tandem_cluster::init(&data).unwrap();
            } else {
                let token = world.node(0).invite(Role::Full, Duration::from_secs(60)).await.unwrap();
                tandem_cluster::join(&data, &token, "").await.unwrap();
            }
            let node = Cluster::start(config(at, &data, ANY_PORT, timing())).await.unwrap();
            world.addresses.push(node.address());
            world.nodes.push(Some(node));
            world.dirs.push(dir);
        }
        world
            .until("all nodes have announced themselves", |world| {
                let view = world.node(0).view();
                view.nodes.records().len() == count
            })
            .await;
        let deadline = Instant::now() + WAIT;
        loop {
            let status = world.node(0).status().await;
            let ready = status.quorum && status.nodes.iter().all(|n| n.state == tandem_cluster::MemberState::Up)
                // Not during a joint configuration, which needs a quorum of both voter sets.
                && (count < 3 || status.survives.any_one_node);
            if ready && status.nodes.len() == count {
                return world;
            }
            assert!(Instant::now() < deadline, "not all nodes became voters: {status:#?}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) async fn until(&self, what: &str, met: impl Fn(&World) -> bool) {
        let deadline = Instant::now() + WAIT;
        while !met(self) {
            assert!(Instant::now() < deadline, "timed out waiting until: {what}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) fn node(&self, at: usize) -> &Cluster {
        self.nodes[at].as_ref().expect("the node runs")
    }

    /// The index of the leader, as confirmed by a quorum.
    pub(crate) async fn leader(&self) -> usize {
        let deadline = Instant::now() + WAIT;
        loop {
            for node in self.nodes.iter().flatten() {
                let status = node.status().await;
                if let Some(leader) = status.leader.filter(|_| status.quorum) {
                    return leader[1..].parse::<usize>().unwrap() - 1;
                }
            }
            assert!(Instant::now() < deadline, "no leader");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    pub(crate) async fn propose(&self, at: usize, command: Command) -> Committed {
        let node = self.node(at);
        node.propose(Principal::Node(node.node_id()), None, command).await.unwrap()
    }

    pub(crate) async fn kill(&mut self, at: usize) {
        self.nodes[at].take().expect("the node runs").shutdown().await;
    }

    /// Starts an additional node with this name.
    pub(crate) async fn start_another(&self, name: &str) -> (TempDir, Cluster) {
        self.start_another_at(0, name).await
    }

    /// Starts an additional node with this name, invited by node `at`.
    pub(crate) async fn start_another_at(&self, at: usize, name: &str) -> (TempDir, Cluster) {
        let dir = tempfile::tempdir().unwrap();
        let token = self.node(at).invite(Role::Full, Duration::from_secs(60)).await.unwrap();
        tandem_cluster::join(&dir.path().join("data"), &token, "").await.unwrap();
        let listen = ([127, 0, 0, 1], 0).into();
        let config =
            NodeConfig { name: name.into(), ..config(3, &dir.path().join("data"), listen, timing()) };
        (dir, Cluster::start(config).await.unwrap())
    }

    /// Restores a backup of the first node, and starts the new cluster.
    pub(crate) async fn start_restored(&self) -> (TempDir, Cluster) {
        let (dir, mut backup) = (tempfile::tempdir().unwrap(), Vec::new());
        let data = dir.path().join("data");
        self.node(0).backup("open sesame, please", tandem_cluster::MissingFiles::Fail, &mut backup).unwrap();
        tandem_cluster::restore(
            &(&data).into(),
            &backup[..],
            &|_| unreachable!(),
            "open sesame, please",
            Default::default(),
        )
        .await
        .unwrap();
        let restored = self.start_at(8, &data).await.unwrap();
        assert!(restored.announced(WAIT).await);
        (dir, restored)
    }

    /// Crashes a node: it stops without releasing its lease.
    pub(crate) fn crash(&mut self, at: usize) {
        self.nodes[at].take().expect("the node runs");
    }

    /// Waits until every running node knows the node `id` and its state satisfies `met`.
    pub(crate) async fn until_known(&self, what: &str, id: NodeId, met: impl Fn(&State) -> bool) {
        self.until(what, |world| {
            world.nodes.iter().flatten().all(|node| {
                let view = node.view();
                view.nodes.records().contains_key(&id) && met(&view)
            })
        })
        .await;
    }

    /// Starts a stopped node, and does not wait for the cluster to accept it.
    pub(crate) async fn start(&mut self, at: usize) {
        self.nodes[at] = Some(self.start_as(at, &self.data(at), self.addresses[at]).await.unwrap());
    }

    pub(crate) async fn restart(&mut self, at: usize) {
        self.start(at).await;
        let incarnation = self.node(at).incarnation();
        self.until("the restarted node has announced itself", |world| {
            let view = world.node(at).view();
            view.nodes.records().get(&world.node(at).node_id()).is_some_and(|n| n.incarnation == incarnation)
        })
        .await;
    }

    /// Starts a node that peers reach only through the proxy.
    pub(crate) async fn restart_behind(&mut self, at: usize, wire: &BreakingProxy) {
        let advertise = wire.address().to_string();
        let config = NodeConfig { advertise, ..config(at, &self.data(at), ANY_PORT, self.timing[at]) };
        let node = Cluster::start(config).await.unwrap();
        wire.set_target(node.address());
        self.nodes[at] = Some(node);
    }

    /// The size of a node's newest snapshot.
    pub(crate) fn snapshot_bytes(&self, at: usize) -> u64 {
        let files = std::fs::read_dir(self.data(at).join("snapshots")).unwrap().map(Result::unwrap);
        let kept = files.filter(|file| file.path().extension().is_some_and(|kind| kind == "snap"));
        kept.map(|file| file.metadata().unwrap().len()).max().unwrap_or(0)
    }

    pub(crate) async fn restart_elsewhere(&mut self, at: usize) {
        self.addresses[at].set_port(0);
        self.restart(at).await;
        self.addresses[at] = self.node(at).address();
    }

    /// The error with which a node fails to start.
    pub(crate) async fn start_error(&self, at: usize) -> String {
        match self.start_as(at, &self.data(at), self.addresses[at]).await {
            Ok(_) => panic!("the node started unexpectedly"),
            Err(error) => error.to_string(),
        }
    }

    async fn start_as(&self, at: usize, data: &Path, listen: SocketAddr) -> Result<Cluster, StartError> {
        let timing = self.timing.get(at).copied().unwrap_or(self.timing[0]);
        Cluster::start(config(at, data, listen, timing)).await
    }

    /// Starts a data directory as node `at`, on a new port. The world does not track that node.
    pub(crate) async fn start_at(&self, at: usize, data: &Path) -> Result<Cluster, StartError> {
        self.start_as(at, data, ANY_PORT).await
    }

    pub(crate) fn data(&self, at: usize) -> PathBuf {
        self.dirs[at].path().join("data")
    }

    /// Waits until the newest state machine version is active on all nodes.
    pub(crate) async fn until_apply_version_is_newest(&self) {
        self.until("the newest apply version is active on all nodes", |world| {
            world.nodes.iter().flatten().all(|node| node.view().apply_version == NEWEST_APPLY_VERSION)
        })
        .await;
    }

    fn log_file(&self, at: usize) -> std::path::PathBuf {
        let files = std::fs::read_dir(self.dirs[at].path().join("data/raft")).unwrap();
        let mut paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
        paths.sort();
        paths.pop().expect("a log has a file")
    }

    /// Leaves half a record at the log's end, as a crash does.
    pub(crate) fn tear_log(&self, at: usize) {
        let path = self.log_file(at);
        let mut bytes = std::fs::read(&path).unwrap();
        let start = bytes[16..56].to_vec();
        bytes.extend_from_slice(&start);
        std::fs::write(path, bytes).unwrap();
    }

    /// The size of the newest log file.
    pub(crate) fn log_bytes(&self, at: usize) -> u64 {
        std::fs::metadata(self.log_file(at)).unwrap().len()
    }

    /// Truncates the newest log file to `bytes`.
    pub(crate) fn truncate_log(&self, at: usize, bytes: u64) {
        assert!(bytes < self.log_bytes(at));
        std::fs::File::options().write(true).open(self.log_file(at)).unwrap().set_len(bytes).unwrap();
    }

    /// Flips a bit of the first record.
    pub(crate) fn corrupt_log(&self, at: usize) -> String {
        let path = self.log_file(at);
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[16 + 28] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        path.display().to_string()
    }

    /// Completes this many calls of a new tenant `acme`, and waits until every node has written their records.
    pub(crate) async fn make_calls(&self, count: u128) {
        self.propose(0, tenant("acme")).await.outcome.unwrap();
        for id in 1..=count {
            self.propose(0, create_call(self.node(0), id)).await.outcome.unwrap();
            self.propose(0, end_call(id)).await.outcome.unwrap();
        }
        self.settle().await;
        for node in self.nodes.iter().flatten() {
            node.archive().events(None, None, 1).unwrap();
        }
    }

    /// Flips a bit of a record in the stream's first segment, and returns that file. A second call undoes it.
    pub(crate) fn flip_record(&self, at: usize, stream: &str, seq: u64) -> PathBuf {
        use std::os::unix::fs::FileExt;
        let path = self.data(at).join(format!("archive/{stream}/{:020}.seg", 0));
        let (bytes, mut start) = (std::fs::read(&path).unwrap(), 16);
        loop {
            let length = u32::from_le_bytes(bytes[start + 4..start + 8].try_into().unwrap()) as usize;
            if length > 0 && bytes[start + 12..start + 20] == seq.to_le_bytes() {
                let file = std::fs::File::options().write(true).open(&path).unwrap();
                file.write_all_at(&[bytes[start + 28] ^ 1], start as u64 + 28).unwrap();
                return path;
            }
            start += 28 + length;
        }
    }

    /// Waits until all nodes have applied the highest position of any node.
    pub(crate) async fn settle(&self) {
        let position = self.nodes.iter().flatten().map(Cluster::applied).max().unwrap();
        for node in self.nodes.iter().flatten() {
            assert!(node.wait_applied(position, WAIT).await);
        }
    }

    pub(crate) async fn assert_equal(&self) {
        let report = self.node(0).hash().await.unwrap();
        assert!(report.equal && report.nodes.len() == 3, "{report:#?}");
    }

    pub(crate) fn events_of(&self, tenant: TenantId) -> usize {
        let archive = self.node(0).archive();
        match archive.events(None, Some(tenant), 10_000).unwrap() {
            tandem_cluster::archive::EventsRead::Events { events, .. } => events.len(),
            reset => panic!("{reset:?}"),
        }
    }

    pub(crate) fn listen(&self, at: usize) -> Inbox {
        let inbox = Inbox::default();
        self.node(at).serve_peers(Arc::new(inbox.clone()));
        inbox
    }

    pub(crate) async fn stop(self) {
        for node in self.nodes.into_iter().flatten() {
            node.shutdown().await;
        }
    }
}

type Messages = Vec<(NodeId, Vec<u8>)>;

#[derive(Clone, Default)]
pub(crate) struct Inbox(Arc<Mutex<Messages>>);

impl Inbox {
    pub(crate) async fn wait(&self, count: usize) -> Messages {
        let deadline = Instant::now() + WAIT;
        while self.0.lock().unwrap().len() < count && Instant::now() < deadline {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        self.0.lock().unwrap().clone()
    }
}

impl PeerHandler for Inbox {
    fn call(&self, _: NodeId, payload: Bytes) -> PeerFuture {
        Box::pin(async move { payload.iter().rev().copied().collect::<Vec<u8>>().into() })
    }

    fn on_message(&self, from: NodeId, payload: Bytes) {
        self.0.lock().unwrap().push((from, payload.to_vec()));
    }
}

pub(crate) fn tenant(name: &str) -> Command {
    Command::Configure {
        changes: vec![ConfigChange::tenant(Tenant {
            name: name.into(),
            display_name: None,
            domain: format!("{name}.example"),
            timezone: "Europe/London".into(),
            currency: "GBP".into(),
            limits: Limits::default(),
            dial_rules: None,
            account: None,
            reseller: String::new(),
            recording: None,
            brand: None,
            language: None,
            speech: None,
            main_number: None,
            default_location: None,
            hold_music: None,
            phone_transport: None,
            feature_codes: None,
            blocklist: None,
            caller_ids: None,
            shares: None,
            ..Default::default()
        })],
    }
}

/// Creates extensions that add a few hundred bytes of state each.
pub(crate) fn extensions(tenant: &str, numbers: std::ops::Range<u32>) -> Command {
    let extension = |number: u32| Extension {
        number: number.to_string(),
        name: "x".repeat(100),
        secret: Digests { md5: "1".repeat(32), sha256: "2".repeat(64) },
        ..Extension::default()
    };
    let put = |number| ConfigChange::put(tenant, extension(number));
    Command::Configure { changes: numbers.map(put).collect() }
}

fn party(number: &str) -> Party {
    Party { name: String::new(), number: number.into() }
}

/// A call of the first tenant with one attempt.
pub(crate) fn create_call(node: &Cluster, id: u128) -> Command {
    let view = node.view();
    let tenant = view.tenant_by_name("acme").expect("the tenant exists").0;
    let now = view.time;
    Command::CreateCall {
        node_epoch: node.node_epoch(),
        call: NewCall {
            id: CallId(id),
            interaction: InteractionId(id),
            tenant,
            owner: node.node_id(),
            direction: CallDirection::Internal,
            // A distinct caller for each call, because an extension is limited to ten concurrent calls.
            from: party(&id.to_string()),
            to: party("102"),
            start: now,
            program: Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None },
            change: CallChange {
                attempts: vec![Attempt {
                    number: 1,
                    to: party("102"),
                    start: now,
                    answer: None,
                    end: None,
                    quality: None,
                    trunk: String::new(),
                    by: None,
                    charge: None,
                    carriers: Vec::new(),
                }],
                ..CallChange::default()
            },
        },
        invite: None,
    }
}

pub(crate) fn end_call(id: u128) -> Command {
    Command::EndCall { call: CallId(id), epoch: CallEpoch(1), change: CallChange::default() }
}
