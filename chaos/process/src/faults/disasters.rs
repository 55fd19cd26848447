//! Faults that give a cluster a second side: a forced quorum beside the old majority, and a restored copy.

use crate::history::Recovery;
use crate::world::{World, signal};
use anyhow::{Context, ensure};
use rustix::process::Signal;
use serde_json::Value;
use std::time::{Duration, Instant};

/// A survivor probes the lost nodes every ten seconds.
const MEETING_TIMEOUT: Duration = Duration::from_secs(40);
/// How long the old majority gets to form a quorum again.
const SECOND_CHANCE: Duration = Duration::from_secs(6);

fn others(survivor: usize) -> impl Iterator<Item = usize> + Clone {
    (0..3).filter(move |node| *node != survivor)
}

fn until(what: &str, mut is_done: impl FnMut() -> bool) -> anyhow::Result<()> {
    let deadline = Instant::now() + MEETING_TIMEOUT;
    while !is_done() {
        ensure!(Instant::now() < deadline, "not within {MEETING_TIMEOUT:?}: {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}

/// A node can exit at any moment, so only the packet filters are changed.
fn reconnect(world: &World) -> anyhow::Result<()> {
    (0..3).try_for_each(|node| world.network_mode().heal(node))
}

/// Cuts a node off, and makes it the only voter. Both sides then take writes.
pub(super) fn force_quorum(world: &World, survivor: usize) -> anyhow::Result<()> {
    let status = world.status(survivor).context("the node does not answer")?;
    let id = status.get("cluster_id").and_then(Value::as_str).context("no cluster ID")?;
    super::partition(world, &[survivor], None)?;
    super::kill(world, survivor, world.worker(survivor))?;
    let (config, lost) =
        (world.config(survivor), Vec::from_iter(others(survivor).map(|node| world.name(node))));
    let config = config.to_string_lossy();
    let mut arguments = vec!["cluster", "force-quorum", "--config", &config, "--lost"];
    arguments.extend(lost.iter().map(String::as_str));
    let began = Instant::now();
    let output = loop {
        // The last thread of the killed process holds the directory's lock for a moment.
        let output = world.try_cli(survivor, &arguments, id)?;
        if !String::from_utf8_lossy(&output.stderr).contains("in use") || began.elapsed() > MEETING_TIMEOUT {
            break output;
        }
    };
    ensure!(output.status.success(), "force-quorum: {}", String::from_utf8_lossy(&output.stderr));
    world.start(survivor)
}

/// Lets the sides meet, and parts them again while a supervisor restarts the old majority. Then follows
/// `deploy/runbooks/quorum-lost.md`.
pub(super) fn recover(world: &World, survivor: usize, now_ms: impl Fn() -> u64) -> anyhow::Result<Recovery> {
    reconnect(world)?;
    until("the old majority exits", || others(survivor).all(|node| world.worker(node).is_none()))?;
    let met_ms = now_ms();
    super::partition(world, &[survivor], None)?;
    others(survivor).try_for_each(|node| world.start(node))?;
    std::thread::sleep(SECOND_CHANCE);
    for node in others(survivor).filter(|node| world.worker(*node).is_some()) {
        super::kill(world, node, world.worker(node))?;
    }
    reconnect(world)?;
    let mut report = String::new();
    for node in others(survivor) {
        let output = world.try_cli(survivor, &["salvage", &world.data(node).to_string_lossy()], "")?;
        report += &String::from_utf8_lossy(&[output.stdout, output.stderr].concat());
    }
    let recovery = Recovery { shut_out: others(survivor).collect(), during_ms: met_ms..now_ms(), report };
    others(survivor).try_for_each(|node| world.join_anew(node, survivor))?;
    world.await_healthy(MEETING_TIMEOUT)?;
    Ok(recovery)
}

/// Stops the copy on a node's machine, which must have held back.
pub(super) fn stop_copy(world: &World, node: usize) -> anyhow::Result<()> {
    let state = || world.api_of_copy(node).value("/v1/cluster")?.pointer("/recovery/restore/state").cloned();
    let held =
        until("the restored copy holds back", || state().is_some_and(|state| state == "beside_original"));
    let worker = world.worker_of_copy().context("the restored copy is not running")?;
    signal(worker, Signal::KILL)?;
    super::await_exit(worker).and(held)
}
