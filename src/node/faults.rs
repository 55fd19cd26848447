//! Fault injection for test builds (`--features faults`, off by default and in releases). A Unix socket in the data
//! directory accepts one command per line:
//!
//! - `panic CALL` makes that call's actor panic at its next step. `panic follower` does so for the actor that follows
//!   the Raft log, and `panic service NAME` for a background service.
//! - `disk full`, `disk free MB`, `disk slow MS` and `disk eio COUNT` inject disk faults. `disk ok` clears them.
//! - `power` or `power TORN` simulates a power cut. The process exits and unsynced data is lost, except for the first
//!   TORN bytes of each file's tail.
//! - `cut NODE`, `cut-in NODE`, `cut-out NODE`, `delay NODE MS`, `loss NODE PERCENT` and `rate NODE KBIT` inject faults
//!   on the link to another node. `heal` clears them.
//! - `clock MS` offsets the wall clock.
//! - `heap` answers with the number of allocations so far, and the live bytes.

use std::path::PathBuf;
use std::time::Duration;

use tandem_actors::{Services, Switch};
use tandem_cluster::disk::faults::Faults;
use tandem_cluster::{Cluster, heal_links, set_link_fault, set_wall_clock_offset};
use tandem_state::NodeId;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};

/// Serves `DATA/faults.sock`. A witness has no switch.
pub(super) async fn serve(
    data: PathBuf,
    switch: Option<Switch>,
    services: Services,
    cluster: Cluster,
) -> std::io::Result<()> {
    let disk = cluster.disk_faults();
    let path = data.join("faults.sock");
    if path.exists() {
        std::fs::remove_file(&path)?;
    }
    let listener = UnixListener::bind(&path)?;
    tracing::warn!(socket = %path.display(), "this is a test build: faults can be injected");
    loop {
        let (stream, _) = listener.accept().await?;
        answer(stream, switch.as_ref(), &services, &cluster, &disk).await?;
    }
}

async fn answer(
    stream: UnixStream,
    switch: Option<&Switch>,
    services: &Services,
    cluster: &Cluster,
    disk: &Faults,
) -> std::io::Result<()> {
    let (read, mut write) = stream.into_split();
    let mut lines = BufReader::new(read).lines();
    while let Some(line) = lines.next_line().await? {
        let words: Vec<&str> = line.split_whitespace().collect();
        let heap = crate::ALLOCATOR.stats();
        let live = heap.bytes_allocated.saturating_sub(heap.bytes_deallocated);
        let heap = format!("{} {live}\n", heap.allocations + heap.reallocations);
        let answer: &[u8] = match words.as_slice() {
            ["heap"] => heap.as_bytes(),
            ["panic", "follower"] => {
                if let Some(switch) = switch {
                    switch.inject_follower_fault();
                }
                b"done\n"
            }
            ["panic", "service", name] => {
                services.inject_panic(name);
                b"done\n"
            }
            ["panic", call]
                if call.parse().is_ok_and(|call| switch.is_some_and(|switch| switch.inject_fault(call))) =>
            {
                b"done\n"
            }
            ["panic", _] => b"no such call here\n",
            ["disk", command @ ..] if inject_disk_fault(command, disk) => b"done\n",
            ["power"] => power_cut(disk, 0),
            ["power", torn] if torn.parse::<u64>().is_ok() => power_cut(disk, torn.parse().unwrap_or(0)),
            ["clock", ms] if ms.parse::<i64>().is_ok() => {
                set_wall_clock_offset(ms.parse().unwrap_or(0));
                b"done\n"
            }
            ["heal"] => {
                heal_links();
                b"done\n"
            }
            [fault, node, size @ ..] if inject_link_fault(fault, node_of(cluster, node), size.first()) => {
                b"done\n"
            }
            _ => b"no such order\n",
        };
        write.write_all(answer).await?;
    }
    Ok(())
}

fn power_cut(disk: &Faults, torn: u64) -> ! {
    let cut = disk.cut_power(torn);
    tracing::warn!(?cut, "injected a power cut");
    super::logs::flush();
    std::process::exit(86)
}

fn node_of(cluster: &Cluster, name: &str) -> Option<NodeId> {
    cluster.view().nodes.records().values().find(|node| node.name == name).map(|node| node.id)
}

fn inject_link_fault(fault: &str, node: Option<NodeId>, size: Option<&&str>) -> bool {
    let Some(node) = node else { return false };
    let size = size.and_then(|size| size.parse::<u32>().ok());
    match (fault, size) {
        ("cut", None) => set_link_fault(node, |link| (link.cut_in, link.cut_out) = (true, true)),
        ("cut-in", None) => set_link_fault(node, |link| link.cut_in = true),
        ("cut-out", None) => set_link_fault(node, |link| link.cut_out = true),
        ("delay", Some(ms)) => set_link_fault(node, |link| link.delay = Duration::from_millis(ms.into())),
        ("loss", Some(percent @ 0..=100)) => {
            set_link_fault(node, |link| link.loss_percent = u8::try_from(percent).unwrap_or(100));
        }
        ("rate", Some(kbit)) => set_link_fault(node, |link| link.rate_kbit = kbit),
        _ => return false,
    }
    tracing::warn!(%node, fault, size, "injected a link fault");
    true
}

fn inject_disk_fault(command: &[&str], disk: &Faults) -> bool {
    match *command {
        ["full"] => disk.full(true),
        ["free", mb] => match mb.parse::<u64>() {
            Ok(mb) => tandem_cluster::limit_free_space(mb.saturating_mul(1_000_000)),
            Err(_) => return false,
        },
        ["slow", ms] => match ms.parse() {
            Ok(ms) => disk.slow_sync(Duration::from_millis(ms)),
            Err(_) => return false,
        },
        ["eio", count] => match count.parse() {
            Ok(count) => disk.fail_syncs(count),
            Err(_) => return false,
        },
        ["ok"] => {
            disk.full(false);
            tandem_cluster::limit_free_space(u64::MAX);
            disk.slow_sync(Duration::ZERO);
            disk.fail_syncs(0);
        }
        _ => return false,
    }
    true
}
