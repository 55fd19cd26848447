//! Bindings (RFC 3261 section 10) and the flows that reach their phones (RFC 5626).

use std::net::SocketAddr;

use serde::Serialize;
use tandem_encoding::Record;

use crate::ids::{ClusterTime, NodeId, Revision, TenantId};

/// What tells two bindings of one address of record apart: instance and reg-id where the phone gives them
/// (RFC 5626), else the contact's URI.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub enum BindingKey {
    /// `+sip.instance` with its `reg-id`.
    #[n(1)]
    Instance(#[n(1)] String, #[n(2)] u32),
    /// The contact URI.
    #[n(2)]
    Contact(#[n(1)] String),
}

/// A transport of SIP.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Transport {
    /// RFC 3261 over UDP.
    #[n(1)]
    Udp,
    /// RFC 3261 over TCP.
    #[n(2)]
    Tcp,
    /// RFC 3261 over TLS.
    #[n(3)]
    Tls,
    /// RFC 7118: a WebSocket.
    #[n(4)]
    Ws,
    /// The same over TLS.
    #[n(5, since = 2)]
    Wss,
}

/// A way to a phone. Which node it leads through now, [`State::holder_of`](crate::State::holder_of) says.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct Flow {
    /// The node that holds the connection, or whose address the phone knows.
    #[n(1)]
    pub node: NodeId,
    /// How.
    #[n(2)]
    pub transport: Transport,
    /// The node's own end.
    #[n(3)]
    pub local: SocketAddr,
    /// The phone's end as seen by that node.
    #[n(4)]
    pub remote: SocketAddr,
    /// Which connection (TCP, TLS, WebSocket), counted by that node; 0 on UDP.
    #[n(5)]
    pub connection: u64,
}

impl Flow {
    /// Whether it is a connection of its node's, and ends with it.
    pub fn is_connection(&self) -> bool {
        self.transport != Transport::Udp
    }
}

/// A binding as a node asks for it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewBinding {
    /// Whose.
    #[n(1)]
    pub tenant: TenantId,
    /// The extension.
    #[n(2)]
    pub number: String,
    /// Which of its bindings.
    #[n(3)]
    pub key: BindingKey,
    /// The contact URI, as the phone wrote it.
    #[n(4)]
    pub contact: String,
    /// How the phone is reached.
    #[n(5)]
    pub flow: Flow,
    /// The `Path` of its REGISTER (RFC 3327), topmost first.
    #[n(6)]
    pub path: Vec<String>,
    /// The REGISTER's Call-ID.
    #[n(7)]
    pub call_id: String,
    /// And its CSeq number: within one Call-ID a lower or equal one is refused.
    #[n(8)]
    pub cseq: u32,
    /// Preference, 0 to 1000.
    #[n(9)]
    pub q_milli: u16,
    /// `User-Agent`, shortened.
    #[n(10)]
    pub user_agent: String,
    /// Coarse expiry: several times the granted one, so that a refresh that changes nothing needs no log entry.
    #[n(11)]
    pub expires: ClusterTime,
}

/// A binding in the table.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Binding {
    /// As it was asked.
    #[n(1)]
    pub spec: NewBinding,
    /// The log position of the command that last changed it.
    #[n(2)]
    pub revision: Revision,
    /// When it was first made.
    #[n(3)]
    pub since: ClusterTime,
}

/// What the node that holds a binding's flow knows of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct PhoneStatus {
    /// When it ends unless it is refreshed.
    #[n(1)]
    pub expires: ClusterTime,
    /// Its phone did not answer when it was last asked.
    #[n(2)]
    pub unreachable: bool,
}

/// Why a binding ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum UnbindReason {
    /// The phone asked (`expires=0` or `Contact: *`).
    #[n(1)]
    Unregistered,
    /// It was not refreshed.
    #[n(2)]
    Expired,
    /// Its extension was removed or its password changed.
    #[n(3)]
    Removed,
    /// Its connection closed.
    #[n(4)]
    ConnectionLost,
}
