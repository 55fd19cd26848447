//! After all faults are undone, every node works again within a bound of simulated time.

use std::time::Duration;

use tandem_state::Command;
use tokio::task::JoinHandle;

use super::CheckResult;
use crate::clients::propose;
use crate::world::World;

/// Counted from the end of the faults. It covers a restart, an election, and the timeout of an earlier proposal.
pub(crate) const BOUND: Duration = Duration::from_secs(15);

/// Checks that each node commits a command, holds its lease and has caught up.
pub(crate) fn recovers(world: &mut World, check: impl Fn(&World) -> CheckResult) -> CheckResult {
    let mut commits: Vec<Option<JoinHandle<()>>> = world.machines.iter().map(|_| None).collect();
    for _ in 0..BOUND.as_millis() {
        for (at, commit) in commits.iter_mut().enumerate() {
            if commit.is_none()
                && let Some(node) = world.node(at)
            {
                *commit = Some(world.machines[at].spawn(async move {
                    while !matches!(propose(&node, Command::Tick).await, Some(Ok(_))) {}
                }));
            }
        }
        world.tick();
        check(world)?;
        world.no_node_failed()?;
        let committed = commits.iter().flatten().filter(|commit| commit.is_finished()).count();
        if committed == world.machines.len() && is_healthy(world) {
            return Ok(());
        }
    }
    Err(format!("not all nodes work {BOUND:?} after the last fault: {}", world.describe()))
}

fn is_healthy(world: &World) -> bool {
    let nodes: Vec<_> = (0..world.machines.len()).filter_map(|at| world.node(at)).collect();
    let applied = |node: &tandem_cluster::Cluster| node.applied();
    let same = nodes.iter().map(applied).min() == nodes.iter().map(applied).max();
    same && world.leader().is_some() && world.all_hold_leases()
}
