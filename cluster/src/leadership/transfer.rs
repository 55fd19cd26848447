//! A leader with an unhealthy disk or a skewed clock transfers leadership to a healthy voter. So do a witness, a
//! node that has [stepped back](crate::fitness), and one that lacks history, which the leader's jobs need.
//!
//! If there is none, it keeps leading: a slow leader is better than none, and a leader that cannot write still keeps
//! the cluster running while the other voters form a quorum.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::NodeId;
use tokio::time::Instant;

use crate::diagnostics::status::{RaftRole, StorageState};
use crate::leadership::clock::median_of_quorum;
use crate::node::{Node, PeerProbe};

/// How often the leader queries the peers' clocks.
const CLOCK_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The leader's maximum skew from the median. Cluster time slews towards the leader's clock.
pub(super) const CLOCK_SKEW_MAX_MS: u64 = 2_000;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The pause between transfer attempts.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Checks the leader's health until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut clocks_checked = Instant::now();
    loop {
        node.polls.pause(POLL_INTERVAL).await;
        if node.leader_hint() != Some(node.id()) {
            continue;
        }
        if node.is_witness() && node.transfer_to_full_node().await {
            continue;
        }
        let (disk, _) = node.health.state();
        let check_clocks = clocks_checked.elapsed() >= CLOCK_CHECK_INTERVAL;
        let (kind, why) = if disk != StorageState::Ok {
            ("disk", format!("its disk is {}", disk.as_str()))
        } else if let Some(why) = node.fitness.stepped_back() {
            ("calls", why)
        } else if node.archive.lacks_history() {
            ("history", "it is still fetching or indexing the history".to_owned())
        } else if check_clocks
            && let Some(off_ms) = node.skewed_clocks(&node.probe_peers().await).get(&node.id())
        {
            ("clock", format!("its clock is {off_ms} ms from the quorum's median"))
        } else {
            if check_clocks {
                clocks_checked = Instant::now();
            }
            continue;
        };
        match node.successor(kind == "history").await {
            Some(to) => {
                tracing::warn!(%to, why, "this node gives up leadership");
                metrics::counter!("tandem_leader_handovers_total", "why" => kind).increment(1);
                if let Err(refused) = node.transfer_leadership_to(to).await {
                    tracing::warn!(?refused, "the leadership transfer failed");
                }
            }
            None => tracing::warn!(why, "no healthy voter is reachable to take over leadership"),
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Whether a peer is a follower with a healthy disk.
pub(super) fn can_lead(probe: &PeerProbe) -> bool {
    let pong = &probe.pong;
    // Disks on shared storage slow down together. A vote would then outlast Raft's timeout, leaving no leader.
    pong.storage == StorageState::Ok
        && !pong.is_slowing
        && !pong.has_stepped_back
        && pong.raft == RaftRole::Follower
}

impl Node {
    /// The nodes whose clocks are too far from the quorum's median to timestamp entries, with their skew. Empty if no
    /// quorum of clocks agrees.
    pub(crate) fn skewed_clocks(&self, measured: &[(NodeId, PeerProbe)]) -> BTreeMap<NodeId, u64> {
        let walls = self.wall_clocks(measured);
        let times_ms = walls.iter().map(|(_, wall_ms)| *wall_ms).collect();
        let Some(median) = median_of_quorum(times_ms, self.quorum_size()) else { return BTreeMap::new() };
        let off = walls.into_iter().map(|(id, wall_ms)| (id, wall_ms.abs_diff(median)));
        off.filter(|(_, off_ms)| *off_ms > CLOCK_SKEW_MAX_MS).collect()
    }

    /// The most up-to-date follower with a healthy disk, and a full node if possible. One with a skewed clock is chosen
    /// only as a last resort. So is one without the history, unless `needs_jobs` demands a full node that has it.
    async fn successor(&self, needs_jobs: bool) -> Option<NodeId> {
        let voters: Vec<NodeId> = self.metrics().membership_config.voter_ids().map(NodeId).collect();
        let measured = self.probe_peers().await;
        let skewed_clocks = self.skewed_clocks(&measured);
        let healthy = measured.iter().filter(|(id, _)| voters.contains(id)).filter_map(|(id, measured)| {
            let (is_on_time, is_full) = (!skewed_clocks.contains_key(id), !self.is_known_witness(*id));
            let runs_jobs = is_full && !measured.pong.lacks_history;
            let is_fit = can_lead(measured) && (!needs_jobs || (runs_jobs && is_on_time));
            is_fit.then_some((is_on_time, runs_jobs, is_full, measured.pong.last_log, *id))
        });
        healthy.max().map(|(.., id)| id)
    }
}
