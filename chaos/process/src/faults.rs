//! Injects and undoes faults on real processes. Signals, file operations and (in network namespaces) the packet filter
//! use the kernel. All other faults use the fault injection of the nodes' test builds (`src/node/faults.rs`).

mod directory;
mod disasters;
mod partial;

use crate::api::ApiRequest;
use crate::history::{FaultRecord, Recovery};
use crate::script::{Direction, Fault, Step, Target};
use crate::world::{World, signal};
use anyhow::Context;
use rustix::process::{Rlimit, Signal};
use serde_json::Value;
use std::time::{Duration, Instant};

/// How to undo a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Undo {
    /// Restart the node.
    Start(usize),
    /// Send SIGCONT to these processes.
    Continue(Vec<u32>),
    /// Bring the node's network link back up.
    LinkUp(usize),
    /// Remove all partitions and link faults between nodes.
    Heal,
    /// Clear the node's disk fault.
    DiskOk(usize),
    /// Reset the node's clock.
    ResetClock(usize),
    /// Undrain the node.
    Undrain(usize),
    /// Replace the node with a new one.
    Replace(usize),
    /// Start the node, and replace it if it exits.
    StartOrReplace(usize),
    /// Let this survivor meet the old majority, and then salvage and replace that.
    Recover(usize),
    /// Stop the restored copy on this node's machine.
    StopCopy(usize),
    /// Give the worker with this pid its limit of open files back.
    FileLimit(usize, u32, Rlimit),
    /// Apply the trunk with its right port.
    RightTrunk,
    /// The fault ends by itself.
    Nothing,
}

/// A fault in progress.
pub(crate) struct ActiveFault {
    /// The history entry. Its end time is not set yet.
    pub(crate) record: FaultRecord,
    /// How to undo the fault.
    pub(crate) undo: Undo,
}

/// How long a killed process may take to exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);

/// Prepares faults that need setup before the workload starts.
pub(crate) fn prepare(world: &World, steps: &[Step]) -> anyhow::Result<()> {
    for step in steps.iter().filter(|step| step.fault == Fault::RestoredDirectory) {
        let node = resolve(world, step.node.unwrap_or(Target::N1))?;
        directory::back_up(world, node)?;
    }
    if steps.iter().any(|step| step.fault == Fault::HungResolver) {
        partial::name_the_carrier(world)?;
    }
    Ok(())
}

/// Injects a fault at `at_ms`.
pub(crate) fn inject(world: &World, step: &Step, at_ms: u64) -> anyhow::Result<ActiveFault> {
    let nodes = match (step.node, step.site) {
        (Some(target), _) => vec![resolve(world, target)?],
        (None, Some(site)) => world.layout().nodes_at(site),
        (None, None) => Vec::new(),
    };
    let node = nodes.first().copied().unwrap_or(0);
    let mut damage = String::new();
    let undo = match step.fault {
        Fault::KillWorker => kill(world, node, world.worker(node))?,
        Fault::KillGuard => kill(world, node, world.watchdog(node))?,
        Fault::Stop => {
            signal(world.watchdog(node).context("the node is not running")?, Signal::TERM)?;
            Undo::Start(node)
        }
        Fault::Drain => {
            drain(world, node, "drain")?;
            Undo::Undrain(node)
        }
        Fault::Pause => {
            let pid = world.worker(node).context("the node is not running")?;
            signal(pid, Signal::STOP)?;
            Undo::Continue(vec![pid])
        }
        Fault::Freeze => {
            let pids =
                [world.watchdog(node), world.worker(node)].map(|pid| pid.context("the node is not running"));
            let pids = pids.into_iter().collect::<anyhow::Result<Vec<u32>>>()?;
            pids.iter().try_for_each(|pid| signal(*pid, Signal::STOP))?;
            Undo::Continue(pids)
        }
        Fault::Cable => {
            world.network_mode().set_link(node, false)?;
            Undo::LinkUp(node)
        }
        Fault::Partition => partition(world, &nodes, None)?,
        Fault::OneWay => partition(world, &nodes, step.direction)?,
        Fault::Link => degrade_links(world, node, step)?,
        Fault::DiskFull => {
            world.inject_fault(node, "disk full")?;
            Undo::DiskOk(node)
        }
        Fault::SlowDisk => {
            world.inject_fault(node, &format!("disk slow {}", step.delay_ms.unwrap_or(0)))?;
            Undo::DiskOk(node)
        }
        Fault::TornTail => {
            let pid = world.worker(node).context("the node is not running")?;
            world.inject_fault(node, "power 7")?;
            await_exit(pid)?;
            Undo::Start(node)
        }
        Fault::WipedDirectory => {
            kill(world, node, world.worker(node))?;
            std::fs::remove_dir_all(world.data(node))?;
            // The start must fail: the node has lost its identity, and starting does not create one.
            world.start(node)?;
            Undo::Replace(node)
        }
        Fault::RestoredDirectory => {
            kill(world, node, world.worker(node))?;
            directory::restore(world, node)?;
            // The other nodes know a newer state of this node, so it must exit.
            world.start(node)?;
            Undo::Replace(node)
        }
        Fault::DamagedFile => {
            kill(world, node, world.worker(node))?;
            damage = directory::damage_one_file(&world.data(node), step.draw)?;
            Undo::StartOrReplace(node)
        }
        Fault::ForcedQuorum => disasters::force_quorum(world, node).map(|()| Undo::Recover(node))?,
        Fault::RestoredCopy => world.start_copy(node).map(|()| Undo::StopCopy(node))?,
        Fault::ClockJump => {
            world.inject_fault(node, &format!("clock {}", step.by_s.unwrap_or(0) * 1_000))?;
            Undo::ResetClock(node)
        }
        Fault::PublicLink | Fault::Ports | Fault::HalfCarrier | Fault::HungResolver => {
            partial::filter(world, step, &nodes)?
        }
        Fault::FileLimit => partial::limit_files(world, node)?,
        Fault::WrongTrunk => partial::apply_trunk(world, 1).map(|()| Undo::RightTrunk)?,
        Fault::Overload | Fault::Strangers | Fault::Random | Fault::RandomPartial | Fault::RandomDisaster => {
            Undo::Nothing
        }
    };
    let label = step_label(step, &nodes) + &damage;
    let replaces_node = matches!(undo, Undo::Replace(_) | Undo::StartOrReplace(_) | Undo::Recover(_));
    let kills_process = replaces_node || matches!(undo, Undo::Start(_));
    let record =
        FaultRecord { label, nodes, from_ms: at_ms, until_ms: u64::MAX, kills_process, replaces_node };
    Ok(ActiveFault { record, undo })
}

/// Undoes a fault. Only a forced quorum needs a recovery.
pub(crate) fn undo(world: &World, undo: &Undo, now_ms: impl Fn() -> u64) -> anyhow::Result<Option<Recovery>> {
    let undone = match *undo {
        Undo::Recover(node) => return disasters::recover(world, node, now_ms).map(Some),
        Undo::StopCopy(node) => disasters::stop_copy(world, node),
        Undo::Start(node) => world.start(node),
        // The processes may have exited in the meantime.
        Undo::Continue(ref pids) => pids.iter().try_for_each(|pid| signal(*pid, Signal::CONT)).or(Ok(())),
        Undo::LinkUp(node) => world.network_mode().set_link(node, true),
        Undo::Heal => heal(world),
        Undo::DiskOk(node) => match world.worker(node) {
            Some(_) => world.inject_fault(node, "disk ok"),
            // A node exits if its disk fails for too long. Restart it as its supervisor would.
            None => world.start(node),
        },
        Undo::ResetClock(node) => world.inject_fault(node, "clock 0"),
        Undo::Undrain(node) => drain(world, node, "undrain"),
        Undo::Replace(node) => {
            anyhow::ensure!(
                world.worker(node).is_none(),
                "n{} is running on a wiped or outdated data directory",
                node + 1
            );
            world.replace(node)
        }
        Undo::StartOrReplace(node) => {
            world.start(node)?;
            match world.await_healthy(EXIT_TIMEOUT) {
                Err(_) if world.worker(node).is_none() => world.replace(node),
                healthy => healthy,
            }
        }
        Undo::FileLimit(node, pid, limit) => partial::restore_files(world, node, pid, limit),
        Undo::RightTrunk => partial::apply_trunk(world, 0),
        Undo::Nothing => Ok(()),
    };
    undone.map(|()| None)
}

fn heal(world: &World) -> anyhow::Result<()> {
    // A node's packet filter rules outlive its process.
    for node in 0..3 {
        world.network_mode().heal(node)?;
        if world.worker(node).is_some() {
            world.inject_fault(node, "heal")?;
            world.delay_other_sites(node)?;
        }
    }
    Ok(())
}

/// Drains or undrains a node.
fn drain(world: &World, node: usize, what: &str) -> anyhow::Result<()> {
    let path = format!("/v1/cluster/nodes/{}/{what}", world.name(node));
    let order = ApiRequest { method: "POST", path: &path, body: "", idempotency_key: "" };
    let (status, reply) = world.api(node).request(order, EXIT_TIMEOUT)?;
    anyhow::ensure!(status < 300, "{what}: {status} {reply}");
    Ok(())
}

fn kill(world: &World, node: usize, pid: Option<u32>) -> anyhow::Result<Undo> {
    let worker = world.worker(node).context("the node is not running")?;
    signal(pid.context("the node is not running")?, Signal::KILL)?;
    await_exit(worker)?;
    Ok(Undo::Start(node))
}

fn await_exit(pid: u32) -> anyhow::Result<()> {
    let deadline = Instant::now() + EXIT_TIMEOUT;
    while crate::world::is_alive(pid) {
        anyhow::ensure!(Instant::now() < deadline, "process {pid} did not exit");
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok(())
}

/// Partitions `nodes` from all other nodes, at both ends of each link.
fn partition(world: &World, nodes: &[usize], direction: Option<Direction>) -> anyhow::Result<Undo> {
    let others = || (0..3).filter(|other| !nodes.contains(other));
    for (node, other) in nodes.iter().flat_map(|node| others().map(move |other| (*node, other))) {
        block_peer(world, node, other, direction)?;
        let opposite = direction.map(|direction| match direction {
            Direction::In => Direction::Out,
            Direction::Out => Direction::In,
        });
        block_peer(world, other, node, opposite)?;
    }
    Ok(Undo::Heal)
}

fn block_peer(world: &World, node: usize, peer: usize, direction: Option<Direction>) -> anyhow::Result<()> {
    if world.network_mode().block_peer(node, peer, direction)? || world.worker(node).is_none() {
        return Ok(());
    }
    let order = match direction {
        None => "cut",
        Some(Direction::In) => "cut-in",
        Some(Direction::Out) => "cut-out",
    };
    world.inject_fault(node, &format!("{order} {}", world.name(peer)))
}

/// Degrades a node's links in both directions. Each end delays what it receives.
fn degrade_links(world: &World, node: usize, step: &Step) -> anyhow::Result<Undo> {
    let faults = [("delay", step.delay_ms), ("loss", step.loss_percent), ("rate", step.rate_kbit)];
    for (fault, size) in faults.into_iter().filter_map(|(fault, size)| Some((fault, size?))) {
        for other in (0..3).filter(|other| *other != node) {
            for (at, peer) in [(node, other), (other, node)] {
                if world.worker(at).is_some() {
                    world.inject_fault(at, &format!("{fault} {} {size}", world.name(peer)))?;
                }
            }
        }
    }
    Ok(Undo::Heal)
}

/// Resolves a target to a node index by the current cluster status.
pub(crate) fn resolve(world: &World, target: Target) -> anyhow::Result<usize> {
    let status = || (0..3).find_map(|index| world.status(index).filter(has_leader));
    let leader = || {
        let status = status()?;
        let name = status.get("leader")?.as_str()?.to_owned();
        (0..3).find(|index| world.name(*index) == name)
    };
    let found = match target {
        Target::N1 => Some(0),
        Target::N2 => Some(1),
        Target::N3 => Some(2),
        Target::Leader => leader(),
        Target::Follower => leader().map(|leader| (leader + 1) % 3),
        Target::Owner => status().and_then(|status| owner(world, &status)),
    };
    found.with_context(|| format!("no node matches {target:?}"))
}

fn has_leader(status: &Value) -> bool {
    status.get("leader").is_some_and(Value::is_string)
}

fn owner(world: &World, status: &Value) -> Option<usize> {
    let nodes = status.get("nodes")?.as_array()?;
    let calls = |node: &&Value| node.get("calls").and_then(Value::as_u64).unwrap_or(0);
    let name = nodes.iter().max_by_key(calls)?.get("name")?.as_str()?;
    (0..3).find(|index| world.name(*index) == name)
}

/// The label of a step in the report.
fn step_label(step: &Step, nodes: &[usize]) -> String {
    let fault = format!("{:?}", step.fault);
    let mut words = String::new();
    for letter in fault.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push('-');
        }
        words.extend(letter.to_lowercase());
    }
    for node in nodes {
        words += &format!(" n{}", node + 1);
    }
    let sizes = [
        ("ms", step.delay_ms.map(i64::from)),
        ("% lost", step.loss_percent.map(i64::from)),
        ("kbit/s", step.rate_kbit.map(i64::from)),
        ("s", step.by_s),
    ];
    for (unit, size) in sizes {
        if let Some(size) = size {
            words += &format!(" {size} {unit}");
        }
    }
    if let Some((first, last)) = step.ports {
        words += &format!(" {first}-{last}");
    }
    match (step.direction, step.per_second) {
        (Some(direction), _) => words += &format!(" {direction:?}").to_lowercase(),
        (_, Some(per_second)) => words += &format!(" {per_second}/s"),
        (None, None) => {}
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_label_names_the_fault_node_and_parameters() {
        let step = Step { by_s: Some(-60), ..Step::new(Fault::ClockJump, 1.0, 1.0) };
        assert_eq!(step_label(&step, &[1]), "clock-jump n2 -60 s");
    }
}
