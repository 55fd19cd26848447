//! Rows of the node tables: nodes, leases and service addresses.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::ids::{ClusterTime, Incarnation, NodeEpoch, NodeId};

/// May a node, or a site, be called this? By its config and by an invitation, that is; records of older clusters may have more.
pub fn is_node_name(text: &str) -> bool {
    let plain = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=63).contains(&text.len()) && text.bytes().all(plain)
}

/// What the cluster knows of a node.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NodeRecord {
    /// Its identity.
    #[n(1)]
    pub id: NodeId,
    /// Its name, unique in the cluster.
    #[n(2)]
    pub name: String,
    /// The site it stands in.
    #[n(3)]
    pub site: String,
    /// What it does.
    #[n(4)]
    pub role: Role,
    /// Its process's count.
    #[n(5)]
    pub incarnation: Incarnation,
    /// Its lease's count.
    #[n(6)]
    pub epoch: NodeEpoch,
    /// Node-to-node address, `host:port`.
    #[n(7)]
    pub cluster_address: String,
    /// The host that phones are told, without a port.
    #[n(8)]
    pub sip_advertise: String,
    /// The base URL of its HTTP API.
    #[n(9)]
    pub api_url: String,
    /// The release it runs.
    #[n(10)]
    pub version: String,
    /// The highest rules it can follow.
    #[n(11)]
    pub apply_version: u16,
    /// It is to be emptied and takes no new work; set by `Drain`, and over with the node's next process.
    #[n(12)]
    pub draining: bool,
    /// What for, in an operator's words.
    #[n(13, since = 2)]
    pub drain_reason: String,
}

/// What a node does in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Everything.
    #[n(1)]
    Full,
    /// A full replica without SIP, RTP and calls.
    #[n(2)]
    Witness,
}

/// A node's SIP address that phones know and that outlives it: another node of its site holds it while it can't.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct ServiceAddress {
    /// The node whose config names it.
    #[n(1)]
    pub home: NodeId,
    /// Who holds it now, or did last.
    #[n(2)]
    pub holder: NodeId,
}

/// What the log says of a node's lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct LeaseRecord {
    /// It was renewed under the node's present epoch, and has not ended.
    #[n(1)]
    pub stands: bool,
    /// The log position of the last renewal.
    #[n(2)]
    pub last_renewal: u64,
    /// The node's attempt that this was; 0 before the first of its incarnation.
    #[n(3)]
    pub attempt: u64,
    /// When, in cluster time.
    #[n(4)]
    pub renewed: ClusterTime,
    /// How long the node counts it, from before it sent the attempt.
    #[n(5)]
    pub lease_ms: u64,
    /// How far the node's disk was then, by its own word; it outlives the lease.
    #[n(6)]
    pub mark: Mark,
}

impl LeaseRecord {
    /// When it ends, or ended, if nobody renews it.
    pub fn end(&self) -> ClusterTime {
        self.renewed.plus_ms(self.lease_ms)
    }
}

/// How far a node's disk was at its last renewal. A process of it that begins with less has lost what it had written: its
/// data directory is an older copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct Mark {
    /// In which incarnation it was said.
    #[n(1)]
    pub incarnation: Incarnation,
    /// A number that the process drew when it began: a restored directory can come to the same incarnation once more.
    #[n(2)]
    pub process: u64,
    /// Raft's term of the last durable log entry; the vote is no older.
    #[n(3)]
    pub term: u64,
    /// Up to this log position what is applied is durable.
    #[n(4)]
    pub position: u64,
}

/// Why a lease ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaseEnd {
    /// It was not renewed.
    #[n(1)]
    Expired,
    /// The node took its leave.
    #[n(2)]
    Goodbye,
    /// Its process started anew.
    #[n(3)]
    Restarted,
    /// A member had proof that its process ended.
    #[n(4)]
    Died,
}
