//! Bindings (RFC 3261 section 10) and the flows that reach their phones (RFC 5626).

use std::net::SocketAddr;

use serde::Serialize;
use tandem_encoding::Record;

use crate::ids::{ClusterTime, NodeId, Revision, TenantId};

/// Distinguishes the bindings of one address of record: by instance and reg-id if the phone sends them (RFC 5626),
/// otherwise by contact URI.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub enum BindingKey {
    /// `+sip.instance` with its `reg-id`.
    #[n(1)]
    Instance(#[n(1)] String, #[n(2)] u32),
    /// The contact URI.
    #[n(2)]
    Contact(#[n(1)] String),
}

impl BindingKey {
    /// The smallest value, for range scans.
    pub(crate) const FIRST: BindingKey = BindingKey::Instance(String::new(), 0);

    /// Whether the keys are equal, or name two flows of one instance.
    pub fn is_same_phone(&self, other: &BindingKey) -> bool {
        match (self, other) {
            (BindingKey::Instance(one, _), BindingKey::Instance(other, _)) => one == other,
            _ => self == other,
        }
    }
}

/// A SIP transport.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Transport {
    #[n(1)]
    Udp,
    #[n(2)]
    Tcp,
    #[n(3)]
    Tls,
    /// WebSocket (RFC 7118).
    #[n(4)]
    Ws,
    /// WebSocket over TLS (RFC 7118).
    #[n(5, since = 2)]
    Wss,
}

/// A flow to a phone (RFC 5626). [`crate::nodes::Nodes::holder_of`](Nodes::holder_of) returns the node that currently serves
/// it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct Flow {
    /// The node that holds the connection, or to whose address the phone sends.
    #[n(1)]
    pub node: NodeId,
    #[n(2)]
    pub transport: Transport,
    /// The node's socket address.
    #[n(3)]
    pub local: SocketAddr,
    /// The phone's address as the node sees it, after any NAT.
    #[n(4)]
    pub remote: SocketAddr,
    /// The node's number for the connection (TCP, TLS, WebSocket); 0 for UDP.
    #[n(5)]
    pub connection: u64,
}

/// Where a flow enters the cluster: all that decides which node serves it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FlowEntry {
    pub(crate) node: NodeId,
    /// The address to which datagrams are sent. A connection has none, because it cannot move.
    pub(crate) address: Option<std::net::IpAddr>,
}

impl Flow {
    pub(crate) fn entry(&self) -> FlowEntry {
        FlowEntry { node: self.node, address: (!self.is_connection()).then(|| self.local.ip()) }
    }

    /// Whether the flow is connection-oriented, and so ends when its node fails.
    pub fn is_connection(&self) -> bool {
        self.transport != Transport::Udp
    }
}

/// A binding as a node proposes it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewBinding {
    #[n(1)]
    pub tenant: TenantId,
    /// The extension.
    #[n(2)]
    pub number: String,
    #[n(3)]
    pub key: BindingKey,
    /// The contact URI, as the phone sent it.
    #[n(4)]
    pub contact: String,
    #[n(5)]
    pub flow: Flow,
    /// The `Path` of its REGISTER (RFC 3327), topmost first.
    #[n(6)]
    pub path: Vec<String>,
    /// The REGISTER's Call-ID.
    #[n(7)]
    pub call_id: String,
    /// The REGISTER's CSeq number. Within one Call-ID, a lower or equal one is refused.
    #[n(8)]
    pub cseq: u32,
    /// The contact's q-value in thousandths, 0 to 1000.
    #[n(9)]
    pub q_milli: u16,
    /// The `User-Agent`, truncated.
    #[n(10)]
    pub user_agent: String,
    /// Coarse expiry: several times the granted one, so that a refresh that changes nothing needs no log entry.
    #[n(11)]
    pub expires: ClusterTime,
    /// The MAC address of the provisioned device whose credentials the REGISTER had. Empty for other phones.
    #[n(12, since = 3)]
    pub device: String,
    /// The phone authenticated with SHA-256, so no node offers it MD5 alone.
    #[n(13, since = 3)]
    pub uses_sha256: bool,
    /// No refresh since this record was granted a longer expiry, in seconds. 0 if unknown.
    #[n(14, since = 5)]
    pub granted_s: u32,
    /// The ID of the console session whose credentials the REGISTER had. Empty for other phones.
    #[n(195, since = 5)]
    pub session: String,
    /// The entry of the extension's `logins` whose credentials the REGISTER had. Empty for other phones.
    #[n(210, since = 5)]
    pub login: String,
    /// `None` if the REGISTER came from the phone itself.
    #[n(211, since = 7)]
    pub behind: Option<super::Behind>,
}

impl NewBinding {
    /// The latest time at which the binding expires if the phone has not refreshed it after `now`.
    pub fn expiry_without_refresh(&self, now: ClusterTime) -> ClusterTime {
        match self.granted_s {
            0 => self.expires,
            granted_s => self.expires.min(now.plus_ms(u64::from(granted_s) * 1_000)),
        }
    }
}

/// A binding in the table.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Binding {
    #[n(1)]
    pub spec: NewBinding,
    /// The log position of the command that last changed it.
    #[n(2)]
    pub revision: Revision,
    /// The time at which the binding was created.
    #[n(3)]
    pub since: ClusterTime,
}

/// The live status of a binding, known to the node that holds its flow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PhoneStatus {
    /// The binding's expiry, unless the phone refreshes it.
    #[n(1)]
    pub expires: ClusterTime,
    /// The phone did not answer the last OPTIONS ping.
    #[n(2)]
    pub unreachable: bool,
}

/// The reason why a binding is removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum UnbindReason {
    /// The phone unregistered (`expires=0` or `Contact: *`).
    #[n(1)]
    Unregistered,
    /// The binding was not refreshed.
    #[n(2)]
    Expired,
    /// Its extension was removed or its password changed, or its device or session lost the extension.
    #[n(3)]
    Removed,
    /// Its connection closed.
    #[n(4)]
    ConnectionLost,
}
