//! Measures disk usage and load times. Prints one JSON line each for a snapshot of a large state, a restart after many
//! commands, and CDRs.
//!
//! `tandem-bench storage [COMMANDS] [CALLS]`
//!
//! The cluster has one node. Memory is measured for this process, which is otherwise idle.

use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use std::time::Instant;

use tandem_cluster::{Cluster, init};
use tandem_encoding::ApplyVersion;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{
    Batch, CallChange, CallEpoch, CallId, ClusterTime, Command, DiskProgress, Incarnation, NewCall,
    NodeEpoch, NodeId, NodeRecord, Origin, Principal, Proposal, Reply, Revision, Role, State, TenantId,
};

use crate::support::calls::{attempt, new_call, party};
use crate::support::{self, Failed, bytes_in, memory_kb, start};

/// Concurrent proposals.
const WRITERS: u64 = 256;
const EXTENSIONS: u32 = 256;

#[tokio::main]
pub(crate) async fn main() -> Result<(), Failed> {
    let mut args = crate::arguments();
    let commands = args.next().map_or(Ok(1_000_000), |text| text.parse())?;
    let calls = args.next().map_or(Ok(20_000), |text| text.parse())?;
    let scratch = tempfile::tempdir()?;
    print_line(&snapshot(scratch.path())?);
    print_line(&restart(&scratch.path().join("restart"), commands).await?);
    print_line(&cdrs(&scratch.path().join("cdrs"), calls).await?);
    Ok(())
}

#[expect(clippy::print_stdout, reason = "the result")]
fn print_line(line: &str) {
    println!("{line}");
}

async fn bootstrap(data: &Path) -> Result<Cluster, Failed> {
    init(data)?;
    let node = start("n1", data).await?;
    let acting = Principal::Node(node.node_id());
    node.propose(acting, None, support::configure("acme", 100, EXTENSIONS)).await?.outcome?;
    Ok(node)
}

/// Commits `commands` registration refreshes, then measures a restart.
async fn restart(data: &Path, commands: u64) -> Result<String, Failed> {
    let node = bootstrap(data).await?;
    let tasks: Vec<_> =
        (0..WRITERS).map(|writer| tokio::spawn(register(node.clone(), writer, commands / WRITERS))).collect();
    for task in tasks {
        task.await??;
    }
    let entries = node.applied();
    node.shutdown().await;
    drop(node);
    let (log, snapshots) = (bytes_in(&data.join("raft"))?, bytes_in(&data.join("snapshots"))?);
    let started = Instant::now();
    let node = start("n1", data).await?;
    let took = started.elapsed().as_secs_f64();
    node.shutdown().await;
    Ok(format!(
        "{{\"measure\":\"restart\",\"commands\":{commands},\"entries\":{entries},\"log_mb\":{:.1},\
         \"snapshots_mb\":{:.1},\"start_s\":{took:.2}}}",
        log as f64 / 1e6,
        snapshots as f64 / 1e6,
    ))
}

async fn register(node: Cluster, writer: u64, times: u64) -> Result<(), Failed> {
    let number = (100 + writer).to_string();
    let mut revision: Option<Revision> = None;
    for cseq in 1..=u32::try_from(times)? {
        let acting = (node.node_id(), node.node_epoch());
        let expires = ClusterTime(node.now().0 + 3_600_000);
        let command = support::bind(acting, (TenantId(1), &number), cseq, expires, revision);
        match node.propose(Principal::Node(node.node_id()), None, command).await?.outcome? {
            Reply::Bound(now) => revision = Some(now),
            other => return Err(format!("{other:?}").into()),
        }
    }
    Ok(())
}

/// Commits `calls` answered calls from several concurrent callers, then measures the archive's size.
async fn cdrs(data: &Path, calls: u64) -> Result<String, Failed> {
    const LINES: u64 = 64;
    let node = bootstrap(data).await?;
    let tasks: Vec<_> =
        (0..LINES).map(|line| tokio::spawn(place_calls(node.clone(), line, calls / LINES))).collect();
    for task in tasks {
        task.await??;
    }
    node.shutdown().await;
    let made = (calls / LINES * LINES).max(1);
    let per_1000 = |part: &str| Ok::<_, Failed>(bytes_in(&data.join("archive").join(part))? * 1000 / made);
    Ok(format!(
        "{{\"measure\":\"cdrs\",\"calls\":{made},\"cdrs_bytes_per_1000\":{},\"events_bytes_per_1000\":{},\
         \"index_bytes_per_1000\":{}}}",
        per_1000("cdrs")?,
        per_1000("events")?,
        per_1000("index")?,
    ))
}

async fn place_calls(node: Cluster, line: u64, times: u64) -> Result<(), Failed> {
    let acting = Principal::Node(node.node_id());
    for at in 0..times {
        let id = CallId(u128::from(line * times + at) + 1);
        let now = node.now();
        let create = Command::CreateCall {
            node_epoch: node.node_epoch(),
            call: NewCall { from: party(&(100 + line).to_string()), ..new_call(node.node_id(), id, now) },
            invite: None,
        };
        node.propose(acting.clone(), None, create).await?.outcome?;
        let change = CallChange { attempts: vec![attempt(now, Some(now))], ..CallChange::default() };
        let end = Command::EndCall { call: id, epoch: CallEpoch(1), change };
        node.propose(acting.clone(), None, end).await?.outcome?;
    }
    Ok(())
}

/// Writes and reads a snapshot of 10,000 tenants with ten registered phones each.
fn snapshot(directory: &Path) -> Result<String, Failed> {
    let before_kb = memory_kb("VmRSS:")?;
    let state = large_state()?;
    let held_kb = memory_kb("VmRSS:")?;
    let path = directory.join("snapshot");
    reset_peak_rss()?;
    let started = Instant::now();
    let file = File::create(&path)?;
    state.write_snapshot(BufWriter::new(&file))?;
    file.sync_all()?;
    let (written_s, written_kb) = (started.elapsed().as_secs_f64(), memory_kb("VmHWM:")?);
    let started = Instant::now();
    let read = State::decode_snapshot(&std::fs::read(&path)?, ApplyVersion(NEWEST_APPLY_VERSION))?;
    let read_s = started.elapsed().as_secs_f64();
    if read.registrations.bindings().len() != state.registrations.bindings().len() {
        return Err("the decoded snapshot differs from the state".into());
    }
    Ok(format!(
        "{{\"measure\":\"snapshot\",\"registrations\":{},\"mb\":{:.1},\"state_mb\":{},\"write_s\":{written_s:.2},\
         \"write_extra_kb\":{},\"read_s\":{read_s:.2}}}",
        state.registrations.bindings().len(),
        std::fs::metadata(&path)?.len() as f64 / 1e6,
        held_kb.saturating_sub(before_kb) / 1000,
        written_kb.saturating_sub(held_kb),
    ))
}

fn large_state() -> Result<State, Failed> {
    const TENANTS: u32 = 10_000;
    const PHONES: u32 = 10;
    const NODE: NodeId = NodeId(1);
    let (mut state, mut position) = (State::default(), 0);
    let mut apply = |command: Command| {
        position += 1;
        let origin = Origin { node: NODE, incarnation: Incarnation(1), seq: position, low_water: position };
        let proposal =
            Proposal { origin, principal: Principal::Node(NODE), idempotency: None, command, client: None };
        let batch = Batch { stamp: ClusterTime(position), proposals: vec![proposal] };
        state.apply_unchecked(position, &batch).outcomes.into_iter().collect::<Result<Vec<_>, _>>()
    };
    apply(Command::NodeStarted { node: record(NODE) })?;
    apply(Command::Renew {
        node_epoch: NodeEpoch(1),
        attempt: 1,
        lease_ms: 1_800,
        mark: DiskProgress::default(),
    })?;
    for tenant in 1..=TENANTS {
        apply(support::configure(&format!("t{tenant}"), 100, PHONES))?;
        for number in 100..100 + PHONES {
            let extension = (TenantId(tenant), number.to_string());
            let expires = ClusterTime(3_600_000);
            apply(support::bind((NODE, NodeEpoch(1)), (extension.0, &extension.1), 1, expires, None))?;
        }
    }
    Ok(state)
}

fn record(id: NodeId) -> NodeRecord {
    NodeRecord {
        id,
        name: "n1".into(),
        site: "here".into(),
        role: Role::Full,
        incarnation: Incarnation(1),
        epoch: NodeEpoch(1),
        cluster_address: "127.0.0.1:7400".into(),
        sip_advertise: "127.0.0.1".into(),
        api_url: "http://127.0.0.1:8080".into(),
        version: "0.1.0".into(),
        apply_version: 1,
        draining: false,
        drain_reason: String::new(),
        phone_access: None,
    }
}

/// Resets `VmHWM`, the peak resident set size.
fn reset_peak_rss() -> std::io::Result<()> {
    std::fs::write("/proc/self/clear_refs", "5")
}
