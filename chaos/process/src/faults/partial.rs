//! Faults that leave a node running and a part of its service working.

use super::Undo;
use crate::script::{Direction, Fault, Step};
use crate::world::{World, content};
use anyhow::Context;
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use std::net::SocketAddrV4;

/// The ports of the cluster and the API, which are on a node's private side.
const PRIVATE_PORTS: &str = "{ 7400, 8080 }";
/// Matches a UDP payload that starts with `INVITE sip:+` and a number of eleven digits, of which the last is even.
const INVITE_TO_EVEN_NUMBER: &str = "@th,64,48 0x494e56495445 @th,240,8 & 1 == 0";

/// Adds the step's rules to the packet filter of its node, or of all nodes if it names none.
pub(super) fn filter(world: &World, step: &Step, nodes: &[usize]) -> anyhow::Result<Undo> {
    for node in if nodes.is_empty() { &[0, 1, 2] } else { nodes } {
        for direction in [Direction::In, Direction::Out] {
            if step.direction.is_none_or(|own| own == direction) {
                world.network_mode().add_rules(*node, direction, &rules(step, direction, world.carrier()))?;
            }
        }
    }
    Ok(Undo::Heal)
}

fn rules(step: &Step, direction: Direction, carrier: SocketAddrV4) -> Vec<String> {
    let own_port = if direction == Direction::In { "dport" } else { "sport" };
    match (step.fault, step.ports) {
        (Fault::HalfCarrier, _) => {
            vec![format!("ip daddr {} udp dport 5060 {INVITE_TO_EVEN_NUMBER} drop", carrier.ip())]
        }
        (Fault::HungResolver, _) => vec!["udp sport 53 drop".to_owned(), "tcp sport 53 drop".to_owned()],
        (_, Some((first, last))) => {
            let range = if first == last { first.to_string() } else { format!("{first}-{last}") };
            ["udp", "tcp"].map(|protocol| format!("{protocol} {own_port} {range} drop")).to_vec()
        }
        (_, None) => {
            let private = ["udp sport", "udp dport", "tcp sport", "tcp dport"];
            let accepted = private.into_iter().map(|port| format!("{port} {PRIVATE_PORTS} accept"));
            accepted.chain(["ip protocol { udp, tcp } drop".to_owned()]).collect()
        }
    }
}

/// Sets the worker's limit of open files to the number that it has open.
pub(super) fn limit_files(world: &World, node: usize) -> anyhow::Result<Undo> {
    let worker = world.worker(node).context("the node is not running")?;
    let open = u64::try_from(std::fs::read_dir(format!("/proc/{worker}/fd"))?.count())?;
    let maximum = rustix::process::getrlimit(Resource::Nofile).maximum;
    let before = set_limit(worker, Rlimit { current: Some(open), maximum })?;
    Ok(Undo::FileLimit(node, worker, before))
}

/// Restores the limit, or restarts a node that has exited, as its supervisor would.
pub(super) fn restore_files(world: &World, node: usize, worker: u32, limit: Rlimit) -> anyhow::Result<()> {
    match world.worker(node) {
        Some(running) if running == worker => set_limit(worker, limit).map(|_| ()),
        Some(_) => Ok(()),
        None => world.start(node),
    }
}

fn set_limit(worker: u32, limit: Rlimit) -> anyhow::Result<Rlimit> {
    let pid = Pid::from_raw(i32::try_from(worker)?).context("no such process")?;
    Ok(prlimit(Some(pid), Resource::Nofile, limit)?)
}

/// Applies the trunk with a port that is `offset` above the carrier's.
pub(super) fn apply_trunk(world: &World, offset: u16) -> anyhow::Result<()> {
    apply_proxy(world, &format!("{}:{}", world.carrier().ip(), world.carrier().port() + offset))
}

/// Applies the trunk with the name that the namespaces' name server has for the carrier.
pub(super) fn name_the_carrier(world: &World) -> anyhow::Result<()> {
    let label = world.carrier().ip().to_string().replace('.', "-");
    apply_proxy(world, &format!("{label}.example:{}", world.carrier().port()))
}

fn apply_proxy(world: &World, proxy: &str) -> anyhow::Result<()> {
    let file = world.folder(0).join("trunk.yaml");
    std::fs::write(&file, content::trunks(proxy))?;
    world.cli(0, &["apply", "-f", &file.to_string_lossy()]).map(|_| ())
}
