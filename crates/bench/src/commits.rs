//! Measures durable commits per second of three local nodes with 1, 16 and 256 writers. Prints one JSON line.
//!
//! `tandem-bench commits [seconds-per-step] [directory]`
//!
//! The nodes share one process, and each has its own files, sockets and runtime. Writers are spread over all nodes and
//! wait for each outcome. `cpu_s_per_1000` covers the whole process, including the load generator.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tandem_cluster::{Cluster, init, join};
use tandem_state::{ClusterTime, Command, Principal, Role, TenantId};

use crate::support::{self, Failed};

pub(crate) fn main() -> Result<(), Failed> {
    let mut args = crate::arguments();
    let seconds = args.next().map_or(Ok(5), |text| text.parse::<u64>())?;
    let scratch = tempfile::tempdir()?;
    let directory = args.next().map_or_else(|| scratch.path().to_owned(), PathBuf::from);
    // Each node has a runtime of its own, as it would as a process.
    let runtimes: Vec<_> = (0..3).map(|_| runtime()).collect::<Result<_, _>>()?;
    let mut nodes = Vec::new();
    for (at, runtime) in runtimes.iter().enumerate() {
        let first = nodes.first().cloned();
        nodes.push(runtime.block_on(start(at, directory.join(format!("n{}", at + 1)), first))?);
    }
    let generator = runtime()?;
    let line = generator.block_on(measure(&nodes, Duration::from_secs(seconds)))?;
    #[expect(clippy::print_stdout, reason = "the result")]
    {
        println!("{line}");
    }
    for (node, runtime) in nodes.iter().zip(&runtimes) {
        runtime.block_on(node.shutdown());
    }
    Ok(())
}

fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()
}

async fn start(at: usize, data: PathBuf, first: Option<Cluster>) -> Result<Cluster, Failed> {
    let name = format!("n{}", at + 1);
    prepare(&data, &name, first.as_ref()).await?;
    Ok(Cluster::start(support::config(name, data)).await?)
}

async fn prepare(data: &Path, name: &str, first: Option<&Cluster>) -> Result<(), Failed> {
    match first {
        None => init(data).map(drop)?,
        Some(first) => {
            let token = first.invite(Role::Full, Duration::from_secs(60)).await?;
            join(data, &token, name).await.map(drop)?;
        }
    }
    Ok(())
}

async fn measure(nodes: &[Cluster], duration: Duration) -> Result<String, Failed> {
    for node in nodes {
        if !node.announced(Duration::from_secs(20)).await {
            return Err("a node did not join in time".into());
        }
    }
    let first = nodes.first().ok_or("no nodes")?;
    let principal = Principal::Node(first.node_id());
    for range in 0..4_u32 {
        first
            .propose(principal.clone(), None, support::configure("acme", 1000 + range * 100, 100))
            .await?
            .outcome?;
    }
    let mut steps = Vec::new();
    for writers in [1_usize, 16, 256] {
        steps.push(step(nodes, writers, duration).await?);
    }
    Ok(format!(
        "{{\"bench\":\"commits\",\"nodes\":3,\"seconds\":{},\"steps\":[{}]}}",
        duration.as_secs(),
        steps.join(",")
    ))
}

async fn step(nodes: &[Cluster], writers: usize, duration: Duration) -> Result<String, Failed> {
    let stop = Arc::new(AtomicBool::new(false));
    let cpu = cpu_seconds();
    let started = Instant::now();
    let tasks: Vec<_> = nodes
        .iter()
        .cycle()
        .take(writers)
        .enumerate()
        .map(|(writer, node)| tokio::spawn(write(node.clone(), writer, Arc::clone(&stop))))
        .collect();
    tokio::time::sleep(duration).await;
    stop.store(true, Ordering::Relaxed);
    let mut latencies = Vec::new();
    for task in tasks {
        latencies.extend(task.await??);
    }
    let elapsed = started.elapsed().as_secs_f64();
    let spent = cpu_seconds() - cpu;
    latencies.sort_unstable();
    let at = |percent: usize| {
        latencies.get(latencies.len() * percent / 100).map_or(0.0, |d| d.as_secs_f64() * 1000.0)
    };
    let count = latencies.len() as f64;
    Ok(format!(
        "{{\"writers\":{writers},\"commits_per_s\":{:.0},\"p50_ms\":{:.2},\"p99_ms\":{:.2},\"cpu_s_per_1000\":{:.3}}}",
        count / elapsed,
        at(50),
        at(99),
        spent * 1000.0 / count.max(1.0)
    ))
}

/// Refreshes one phone's registration in a loop and returns the commit latencies.
async fn write(node: Cluster, writer: usize, stop: Arc<AtomicBool>) -> Result<Vec<Duration>, Failed> {
    let mut latencies = Vec::new();
    let mut revision = None;
    let number = (1000 + writer).to_string();
    let mut cseq = 0;
    while !stop.load(Ordering::Relaxed) {
        cseq += 1;
        let command = bind(&node, &number, cseq, revision);
        let started = Instant::now();
        let committed = node.propose(Principal::Node(node.node_id()), None, command).await?;
        latencies.push(started.elapsed());
        match committed.outcome? {
            tandem_state::Reply::Bound(now) => revision = Some(now),
            other => return Err(format!("{other:?}").into()),
        }
    }
    unbind(&node, number, revision).await?;
    Ok(latencies)
}

fn bind(node: &Cluster, number: &str, cseq: u32, replaces: Option<tandem_state::Revision>) -> Command {
    let node_and_epoch = (node.node_id(), node.node_epoch());
    support::bind(
        node_and_epoch,
        (TenantId(1), number),
        cseq,
        ClusterTime(node.now().0 + 3_600_000),
        replaces,
    )
}

/// Removes the binding, so that the next step starts without any.
async fn unbind(
    node: &Cluster,
    number: String,
    revision: Option<tandem_state::Revision>,
) -> Result<(), Failed> {
    let Some(revision) = revision else { return Ok(()) };
    let command = Command::Unbind {
        node_epoch: node.node_epoch(),
        tenant: TenantId(1),
        number,
        key: support::key(),
        revision,
        reason: tandem_state::UnbindReason::Unregistered,
    };
    node.propose(Principal::Node(node.node_id()), None, command).await?.outcome?;
    Ok(())
}

/// CPU time of this process so far.
fn cpu_seconds() -> f64 {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    now.tv_sec as f64 + now.tv_nsec as f64 / 1e9
}
