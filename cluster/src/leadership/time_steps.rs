//! When cluster time steps (decision 0076). A running cluster only slews, because all its clocks can share one bad
//! source. It steps by itself only after all nodes were down, and otherwise for an operator.

use tandem_state::nodes::clock::TimeStep;
use tandem_state::{ClusterTime, Command, NodeId, Principal, Proposal};

use crate::leadership::clock::{IN_STEP_MS, boot_us, median_of_quorum};
use crate::legacy;
use crate::node::{Node, PeerProbe};

/// A shorter downtime moves the timestamps themselves.
const RECORDED_MIN_MS: u64 = 5_000;

/// Cluster time beside the voters' clocks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TimeReport {
    pub cluster_time: ClusterTime,
    /// The median of the clocks. `None` if no quorum of them agrees.
    pub clocks: Option<ClusterTime>,
    /// The clock of each voter that answers.
    pub nodes: Vec<(NodeId, ClusterTime)>,
}

impl TimeReport {
    pub(crate) fn of(node: &Node, probes: &[(NodeId, PeerProbe)]) -> TimeReport {
        let walls = node.wall_clocks(probes);
        let median =
            median_of_quorum(walls.iter().map(|(_, wall_ms)| *wall_ms).collect(), node.quorum_size());
        let nodes = walls.into_iter().map(|(id, wall_ms)| (id, ClusterTime(wall_ms))).collect();
        TimeReport { cluster_time: node.shared.now(), clocks: median.map(ClusterTime), nodes }
    }
}

/// For a leader that has not seen cluster time running: the proposal that makes up for the time since the last entry.
pub(super) async fn step_after_start(node: &Node) -> Option<Proposal> {
    let probes = node.probe_peers().await;
    let command = match probes.iter().filter_map(|(_, probe)| probe.pong.timestamp).max() {
        // A peer has kept counting, and no wall clock is needed.
        Some(timestamp) => advance(node, timestamp),
        None => step_to_clocks(node, &TimeReport::of(node, &probes))?,
    };
    let (seq, _) = node.shared.pending.add((Principal::Node(node.id()), None), None, command)?;
    let proposal = node.shared.pending.proposals(&[seq]).pop();
    node.shared.pending.forget(seq);
    proposal
}

fn step_to_clocks(node: &Node, report: &TimeReport) -> Option<Command> {
    let Some(to) = report.clocks else {
        tracing::warn!("no quorum of clocks agrees on the time, so cluster time lacks the downtime");
        return None;
    };
    let (view, lag_ms) = (node.shared.view.load(), to.since_ms(report.cluster_time));
    if lag_ms <= IN_STEP_MS {
        node.shared.clock().set_running();
        return None;
    }
    tracing::info!(from = report.cluster_time.0, to = to.0, "stepping cluster time over the downtime");
    Some(match !legacy::predates_time_steps(&view) && lag_ms > RECORDED_MIN_MS {
        true => Command::Time(TimeStep::Downtime(to)),
        false => advance(node, view.clock.stamp_at(to)),
    })
}

fn advance(node: &Node, to: ClusterTime) -> Command {
    let mut clock = node.shared.clock();
    if clock.timestamp(boot_us()) < to {
        clock.observe(to, boot_us());
    }
    clock.set_running();
    Command::StepTime { to }
}
