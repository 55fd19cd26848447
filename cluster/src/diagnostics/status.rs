//! The output types of `cluster status` and `cluster hash`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use tandem_state::{ClusterId, NodeId, Role};
pub use tandem_storage::health::StorageState;

/// The cluster as one node sees it. Serialises to what `cluster status -o json` prints.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Status {
    /// The cluster id, in hexadecimal.
    #[serde(serialize_with = "as_text")]
    pub cluster_id: ClusterId,
    /// Incremented by `force-quorum`.
    pub generation: u64,
    /// The fork id, if a quorum was forced.
    pub fork: Option<String>,
    /// The leader's name, if one is known to a quorum.
    pub leader: Option<String>,
    /// Whether the leader has a quorum.
    pub quorum: bool,
    /// The further failures that the quorum would survive, given the members that keep up now.
    pub survives: Survives,
    /// The reachable members that have the whole history.
    pub history_copies: u64,
    /// All members, sorted by name.
    pub nodes: Vec<NodeStatus>,
    /// All alerts, the critical ones first.
    #[serde(skip)]
    pub alerts: Vec<tandem_state::alerts::Alert>,
    pub recovery: RecoveryStatus,
}

/// The consequences of forced quorums and restores.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RecoveryStatus {
    pub lost_nodes: Vec<crate::LostNodeStatus>,
    #[serde(skip)]
    pub lost_records: Vec<crate::archive::LostRecords>,
    #[serde(skip)]
    pub original: Option<crate::Original>,
}

/// The failures that the cluster survives without an operator.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Survives {
    /// The loss of any one voter.
    pub any_one_node: bool,
    /// The loss of a whole site, by site.
    pub site: BTreeMap<String, bool>,
}

/// One member.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct NodeStatus {
    /// Its name.
    pub name: String,
    /// Its node id.
    #[serde(serialize_with = "as_text")]
    pub id: NodeId,
    /// Its site.
    pub site: String,
    /// Full node or witness.
    pub role: Role,
    /// It is a Raft learner: it joins, or was invited as non-voting.
    pub non_voting: bool,
    /// Its membership state.
    pub state: MemberState,
    /// Its Raft role.
    pub raft: RaftRole,
    /// Its Raft term; 0 when it can't be reached.
    pub term: u64,
    /// Its last log position; 0 when it can't be reached.
    pub last_log: u64,
    /// Its last applied log position; 0 when it can't be reached.
    pub applied: u64,
    /// Its node epoch.
    pub epoch: u64,
    /// The remaining time of its lease.
    pub lease_ms: u64,
    /// Calls it owns.
    pub calls: u64,
    /// It connects calls in survival mode.
    pub survival: bool,
    /// Bindings whose flow it holds.
    pub registrations: u64,
    /// The disk state that it reports; `unknown` when it can't be reached.
    pub storage: StorageState,
    /// The disk error, if any.
    pub storage_error: Option<String>,
    /// Why its audio is at risk, if it is.
    pub audio_alarm: Option<String>,
    /// The calls that its overload control has recently refused, if any.
    pub overload: Option<String>,
    /// Its progress while it joins.
    pub joining: Option<Joining>,
    /// Why the cluster refuses it, as it reports.
    pub refused: Option<String>,
    /// The operator's reason for draining it; empty if none was given.
    pub drain_reason: String,
    /// The service addresses that it holds, including those taken over from other nodes.
    pub addresses: Vec<std::net::IpAddr>,
    /// The progress of its archive index rebuild, if one is running.
    pub index_rebuild_percent: Option<u8>,
    /// The records of the history that it has yet to fetch.
    pub missing_records: u64,
    /// The release it runs.
    pub version: String,
    /// The round-trip time of the ping; absent when it can't be reached, and 0 for the reporting node.
    pub rtt_ms: Option<f64>,
    /// How far its wall clock is ahead of cluster time; absent when it can't be reached.
    pub clock_ahead_ms: Option<i64>,
}

impl NodeStatus {
    pub(crate) fn has_history(&self) -> bool {
        self.raft != RaftRole::Unreachable && self.state != MemberState::Joining && self.missing_records == 0
    }
}

/// The state of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MemberState {
    /// Catching up; not a voter yet.
    #[n(1)]
    Joining,
    /// It holds a lease.
    #[n(2)]
    Up,
    /// It accepts no new work.
    #[n(3)]
    Draining,
    /// It holds no lease.
    #[n(4)]
    Down,
}

/// The Raft role that a member reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum RaftRole {
    /// Leader.
    #[n(1)]
    Leader,
    /// Follower.
    #[n(2)]
    Follower,
    /// Running for election, or a former leader that no quorum follows.
    #[n(3)]
    Candidate,
    /// A non-voting member.
    #[n(4)]
    Learner,
    /// It doesn't answer.
    #[n(5)]
    Unreachable,
}

/// The progress of a joining node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Joining {
    /// The current step.
    #[n(1)]
    pub step: JoinStep,
    /// The progress within that step.
    #[n(2)]
    pub percent: u8,
}

/// The data that a joining node fetches, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JoinStep {
    /// The snapshot of the state.
    #[n(1)]
    State,
    /// The archive's records.
    #[n(2)]
    Archive,
    /// The Raft log entries after the snapshot.
    #[n(3)]
    Log,
}

impl Joining {
    /// The progress when `done` of `all` units of a step are complete.
    pub fn at(step: JoinStep, done: u64, all: u64) -> Joining {
        let percent = done.saturating_mul(100).checked_div(all).unwrap_or(100).min(100);
        Joining { step, percent: u8::try_from(percent).unwrap_or(100) }
    }
}

/// The state hash of every node at one log position.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HashReport {
    /// The log position.
    pub position: u64,
    /// True if every member answered and all hashes are equal.
    pub equal: bool,
    /// Sorted by name.
    pub nodes: Vec<NodeHash>,
}

/// One node's hash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeHash {
    /// Its name.
    pub name: String,
    /// Its node id.
    #[serde(serialize_with = "as_text")]
    pub id: NodeId,
    /// The hexadecimal SHA-256 of the in-memory state and the archive's hash chains; `None` if it is unavailable.
    pub hash: Option<String>,
    /// Why the hash is unavailable.
    pub error: Option<String>,
}

fn as_text<S: serde::Serializer>(value: &impl std::fmt::Display, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(value)
}
