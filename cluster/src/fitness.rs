//! A node is healthy if callers get calls through it, and not because its peers reach it.
//!
//! A node has a *call fault* while its public link is down, while it can open no socket, while no peer reaches its public
//! addresses ([`probes`]), or while its disk is too slow to keep a lease.
//!
//! It then *steps back*, unless no other node is better off: it gives up its lease, so that its calls and service
//! addresses move as after a partition, and its leadership. It still votes.

pub(crate) mod probes;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Command, NodeId, Role};
use tokio::time::Instant;

use crate::cluster::Cluster;
use crate::diagnostics::status::StorageState;
use crate::node::Node;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A fault that all nodes share shows at each of them within this time.
const CONFIRM_TIME: Duration = Duration::from_millis(800);
/// An election can take the other nodes' leases for a moment.
const NEEDED_AFTER: Duration = Duration::from_secs(2);
/// How long a fault must be gone before the node returns. The time doubles if the fault comes back soon.
const PROBATION: std::ops::RangeInclusive<Duration> = Duration::from_secs(10)..=Duration::from_secs(160);
/// A fault may have lasted this long before the peers' probes show it.
const UNNOTICED_MAX: Duration = Duration::from_secs(3);
const FORGIVEN_AFTER: Duration = Duration::from_secs(600);
const SLOW_DISK: &str = "its disk is too slow to keep a lease";

/// This node's call faults.
#[derive(Default)]
pub(crate) struct Fitness(Mutex<Faults>);

#[derive(Default)]
struct Faults {
    link: Option<String>,
    probes: Option<String>,
    is_disk_too_slow: bool,
    /// When the present fault was noticed.
    since: Option<Instant>,
    /// The fault for which the node has stepped back.
    stepped_back: Option<String>,
}

impl Fitness {
    fn faults(&self) -> MutexGuard<'_, Faults> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn fault(&self) -> Option<String> {
        let faults = self.faults();
        let disk = || faults.is_disk_too_slow.then(|| SLOW_DISK.to_owned());
        faults.link.clone().or_else(|| faults.probes.clone()).or_else(disk)
    }

    pub(crate) fn stepped_back(&self) -> Option<String> {
        self.faults().stepped_back.clone()
    }
}

impl Cluster {
    /// Says what is wrong with this node's public link, or that nothing is.
    pub fn set_link_fault(&self, fault: Option<String>) {
        self.node().fitness.faults().link = fault;
    }

    /// The longest time for which this node's call fault may have lasted, while it has one.
    pub fn call_fault_age(&self) -> Option<Duration> {
        self.node().fitness.faults().since.map(|since| since.elapsed() + UNNOTICED_MAX)
    }

    /// Why this node has left its calls to the others, while it does so.
    pub fn stepped_back(&self) -> Option<String> {
        self.node().fitness.stepped_back()
    }
}

/// Decides when a node steps back, and when it returns.
#[derive(Debug, Default)]
struct Decision {
    is_back: bool,
    /// The last observation, and since when it holds.
    seen: Option<(Seen, Instant)>,
    probation: Duration,
    returned: Option<Instant>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Seen {
    has_fault: bool,
    /// Another node takes calls, and has no fault.
    has_stand_in: bool,
}

impl Decision {
    /// Returns whether the node stays back.
    fn observe(&mut self, now: Instant, seen: Seen) -> bool {
        let since = self.seen.filter(|(last, _)| *last == seen).map_or(now, |(_, since)| since);
        self.seen = Some((seen, since));
        let lasts = |time: Duration| now.duration_since(since) >= time;
        match (self.is_back, seen.has_fault, seen.has_stand_in) {
            (false, true, true) if lasts(CONFIRM_TIME) => {
                let is_relapse = self.returned.is_some_and(|at| now.duration_since(at) < FORGIVEN_AFTER);
                let doubled = (self.probation * 2).min(*PROBATION.end());
                (self.is_back, self.probation) =
                    (true, if is_relapse { doubled } else { *PROBATION.start() });
            }
            (true, _, false) if lasts(NEEDED_AFTER) => (self.is_back, self.returned) = (false, Some(now)),
            (true, false, true) if lasts(self.probation) => {
                (self.is_back, self.returned) = (false, Some(now))
            }
            _ => {}
        }
        self.is_back
    }
}

/// Counts the leases that a node has lost since its disk became slow. Each loss moves its calls.
#[derive(Debug, Default)]
struct LostLeases {
    had_lease: bool,
    count: u32,
}

impl LostLeases {
    /// Returns whether the node flaps.
    fn observe(&mut self, is_disk_slow: bool, has_lease: bool) -> bool {
        let has_lost = std::mem::replace(&mut self.had_lease, has_lease) && !has_lease;
        self.count = if is_disk_slow { self.count.saturating_add(has_lost.into()) } else { 0 };
        self.count >= 2
    }
}

/// Steps back and returns, until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let (mut decision, mut last_fault) = (Decision::default(), String::new());
    let (lease, mut lost) = (node.lease(), LostLeases::default());
    loop {
        node.polls.pause(POLL_INTERVAL).await;
        node.fitness.faults().is_disk_too_slow =
            lost.observe(node.health.state().0 == StorageState::Slow, lease.holds());
        let fault = node.fitness.fault();
        let since = node.fitness.faults().since;
        node.fitness.faults().since = fault.as_ref().map(|_| since.unwrap_or_else(Instant::now));
        let has_stand_in = (fault.is_some() || decision.is_back) && has_stand_in(&node).await;
        let is_back = decision.observe(Instant::now(), Seen { has_fault: fault.is_some(), has_stand_in });
        last_fault = fault.clone().unwrap_or(last_fault);
        set_stepped_back(&node, is_back.then(|| last_fault.clone())).await;
        node.shared.alerts.set("fitness", alert(&node.record.name, &last_fault, fault.is_some(), is_back));
    }
}

/// Returns at the first peer that is better off, so that a dead one delays nothing.
async fn has_stand_in(node: &Node) -> bool {
    use futures_util::StreamExt as _;
    let view = node.shared.view.load_full();
    let takes_calls =
        |id: &NodeId| view.nodes.records().get(id).is_some_and(|it| it.role == Role::Full && !it.draining);
    let pongs: futures_util::stream::FuturesUnordered<_> =
        node.others().into_iter().filter(takes_calls).map(|id| node.ping(id)).collect();
    pongs.any(|pong| async { pong.is_some_and(|pong| pong.lease_ms > Some(0) && !pong.has_call_fault) }).await
}

async fn set_stepped_back(node: &Node, why: Option<String>) {
    let before = std::mem::replace(&mut node.fitness.faults().stepped_back, why.clone());
    match (before, &why) {
        (None, Some(why)) => {
            tracing::warn!(why, "this node cannot carry calls, and leaves them to the others");
            metrics::counter!("tandem_node_step_backs_total").increment(1);
        }
        (Some(_), None) => tracing::info!("this node takes calls again"),
        (None, None) | (Some(_), Some(_)) => {}
    }
    node.shared.leases.suspend(why.is_some());
    // `EndLease` would tell the successors that this process has exited.
    if let Some(expiry) = why.and_then(|_| own_expiry(node)) {
        let _ = node.send_lease(expiry).await;
    }
}

fn own_expiry(node: &Node) -> Option<Command> {
    let view = node.shared.view.load();
    let lease = view.nodes.leases().get(&node.id()).filter(|lease| lease.is_active)?;
    let epoch = view.nodes.records().get(&node.id())?.epoch;
    Some(Command::ExpireLease { node: node.id(), epoch, last_renewal: lease.last_renewal })
}

fn alert(node: &str, why: &str, has_fault: bool, is_back: bool) -> Option<Alert> {
    let message = match (has_fault, is_back) {
        (true, true) => {
            format!("Node {node} cannot carry calls: {why}. Other nodes have taken over its calls.")
        }
        (true, false) => {
            format!("Node {node} cannot carry calls: {why}. It keeps them unless another node is better off.")
        }
        (false, true) => {
            format!("Node {node} could not carry calls: {why}. It takes them again if the repair lasts.")
        }
        (false, false) => return None,
    };
    // `node_disk` has that cause.
    (why != SLOW_DISK).then(|| Alert::critical(AlertKind::PublicAddressUnreachable, node, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Observes each situation for its seconds, and returns the seconds at which the decision changes.
    fn changes(situations: &[(u64, bool, bool)]) -> Vec<u64> {
        let (mut decision, began, mut second, mut changes) =
            (Decision::default(), Instant::now(), 0, Vec::new());
        for &(seconds, has_fault, has_stand_in) in situations {
            for _ in 0..seconds {
                let was_back = decision.is_back;
                if decision.observe(began + Duration::from_secs(second), Seen { has_fault, has_stand_in })
                    != was_back
                {
                    changes.push(second);
                }
                second += 1;
            }
        }
        changes
    }

    #[test]
    fn a_slow_disk_is_a_fault_from_the_second_lost_lease_until_it_recovers() {
        let mut lost = LostLeases::default();
        let seen = [(true, true), (true, false), (true, true), (true, false), (true, false), (false, false)];
        assert_eq!(
            seen.map(|(is_slow, holds)| lost.observe(is_slow, holds)),
            [false, false, false, true, true, false]
        );
    }

    #[test]
    fn a_fault_that_all_nodes_share_moves_nothing() {
        assert_eq!(changes(&[(1, true, true), (600, true, false), (5, false, false)]), [0_u64; 0]);
    }

    #[test]
    fn a_node_returns_after_its_repair_has_lasted_or_when_it_is_needed() {
        assert_eq!(changes(&[(5, true, true), (30, false, true)]), [1, 15]);
        assert_eq!(changes(&[(5, true, true), (30, true, false)]), [1, 7]);
    }

    #[test]
    fn a_link_that_flaps_moves_the_calls_once_and_a_relapse_doubles_the_wait() {
        assert_eq!(changes(&[(3, true, true), (3, false, true)].repeat(50)), [1]);
        assert_eq!(changes(&[(5, true, true), (25, false, true)].repeat(2)), [1, 15, 31, 55]);
    }
}
