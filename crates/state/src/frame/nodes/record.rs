//! Rows of the node tables: nodes, leases and service addresses.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;

use crate::ids::{ClusterTime, Incarnation, NodeEpoch, NodeId};
use crate::nodes::nat::Nat;
use crate::registrations::Transport;

/// Whether a node or site name is valid in a configuration file or an invitation. The records of older clusters may
/// contain other characters.
pub fn is_node_name(text: &str) -> bool {
    let plain = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    (1..=63).contains(&text.len()) && text.bytes().all(plain)
}

/// The replicated record of a cluster member.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NodeRecord {
    #[n(1)]
    pub id: NodeId,
    /// Unique in the cluster.
    #[n(2)]
    pub name: String,
    #[n(3)]
    pub site: String,
    #[n(4)]
    pub role: Role,
    #[n(5)]
    pub incarnation: Incarnation,
    #[n(6)]
    pub epoch: NodeEpoch,
    /// Node-to-node address, `host:port`.
    #[n(7)]
    pub cluster_address: String,
    /// The host that the node advertises in SIP, without a port.
    #[n(8)]
    pub sip_advertise: String,
    /// The base URL of its HTTP API.
    #[n(9)]
    pub api_url: String,
    /// The release that the node runs.
    #[n(10)]
    pub version: String,
    /// The highest state machine version that the node supports.
    #[n(11)]
    pub apply_version: u16,
    /// The node takes no new work and moves its calls away. Set by `Drain`, and cleared by a restart.
    #[n(12)]
    pub draining: bool,
    /// The operator's reason for draining.
    #[n(13, since = 2)]
    pub drain_reason: String,
    /// `None` until the node has announced it under state machine version 3.
    #[n(14, since = 3)]
    pub phone_access: Option<PhoneAccess>,
}

/// How phones reach a node.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PhoneAccess {
    /// The transport of the node's first SIP address.
    #[n(1)]
    pub transport: Transport,
    /// The port of that address.
    #[n(2)]
    pub sip_port: u16,
    /// The public base URL of `/provision`, if it differs from the API's.
    #[n(3)]
    pub provisioning_url: Option<String>,
    /// With dual stack, what the node advertises in SIP to peers of the other family than `sip_advertise`.
    #[n(310, since = 5)]
    pub second_sip_address: Option<IpAddr>,
    /// The addresses in the node's SDP, one for each family. Empty if they are not known.
    #[n(311, since = 5)]
    pub rtp_addresses: Vec<IpAddr>,
    /// Set if the node is behind 1:1 NAT.
    #[n(320, since = 5)]
    pub nat: Option<Nat>,
    /// The port of the first address of each further transport.
    #[n(330, since = 6)]
    pub other_ports: std::collections::BTreeMap<Transport, u16>,
}

impl NodeRecord {
    /// The port at which the node has announced this transport.
    pub fn sip_port(&self, transport: Transport) -> Option<u16> {
        let access = self.phone_access.as_ref()?;
        if access.transport == transport {
            Some(access.sip_port)
        } else {
            access.other_ports.get(&transport).copied()
        }
    }

    /// The base URL that the operator has published for provisioning, if any.
    pub fn public_provisioning_url(&self) -> Option<&str> {
        self.phone_access.as_ref()?.provisioning_url.as_deref()
    }

    /// The URL of the folder from which a phone fetches its configuration with this secret.
    pub fn provisioning_url(&self, secret: &str) -> String {
        format!("{}/provision/{secret}/", self.public_provisioning_url().unwrap_or(&self.api_url))
    }
}

/// A node's role in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Replicates, votes and handles calls.
    #[n(1)]
    Full,
    /// A full replica without SIP, RTP and calls.
    #[n(2)]
    Witness,
}

/// A floating SIP address. While its home node is unavailable, another node of the same site holds it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct ServiceAddress {
    /// The node that configures the address.
    #[n(1)]
    pub home: NodeId,
    /// The current or most recent holder.
    #[n(2)]
    pub holder: NodeId,
}

/// The replicated state of a node's lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct LeaseRecord {
    /// The lease was renewed under the node's current epoch, and has not ended.
    #[n(1)]
    pub is_active: bool,
    /// The log position of the last renewal.
    #[n(2)]
    pub last_renewal: u64,
    /// The attempt number of the last renewal; 0 before the first of an incarnation.
    #[n(3)]
    pub attempt: u64,
    /// The time of the last renewal.
    #[n(4)]
    pub renewed: ClusterTime,
    /// The lease's length, which the node counts from just before it sent the attempt.
    #[n(5)]
    pub lease_ms: u64,
    /// The disk progress that the node reported with the last renewal. It outlives the lease.
    #[n(6)]
    pub mark: DiskProgress,
}

impl LeaseRecord {
    /// The time at which the lease ends, or ended, without another renewal.
    pub fn end(&self) -> ClusterTime {
        self.renewed.plus_ms(self.lease_ms)
    }
}

/// A node's disk progress at its last renewal. A process that starts with less has lost writes: its data directory is
/// an older copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct DiskProgress {
    /// The incarnation that reported the mark.
    #[n(1)]
    pub incarnation: Incarnation,
    /// A random number that the process generated at start, because a restored directory can reach the same incarnation
    /// again.
    #[n(2)]
    pub process: u64,
    /// The Raft term of the last durable log entry; the stored vote is at least as recent.
    #[n(3)]
    pub term: u64,
    /// The applied state is durable up to this log position.
    #[n(4)]
    pub position: u64,
}

/// The reason why a lease ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LeaseEnd {
    /// The lease was not renewed.
    #[n(1)]
    Expired,
    /// The node shut down cleanly.
    #[n(2)]
    Goodbye,
    /// The node's process restarted.
    #[n(3)]
    Restarted,
    /// A member had proof that the node's process exited.
    #[n(4)]
    Died,
}
