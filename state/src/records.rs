//! The rows of the tables, and the parts of commands that become rows.

mod account;
mod attempt;
mod call;
mod carrier;
mod charge;
mod guesses;
mod invite;
mod leg;
mod observer;
mod queue;
mod room;
mod tape;

use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};
use tandem_record::Record;

use crate::ids::*;
pub use account::*;
pub use attempt::*;
pub use call::*;
pub use carrier::*;
pub(crate) use charge::nearest_second;
pub use charge::{Charge, Resold, Turn, WHOLE_TENANT};
pub use guesses::Guesses;
pub use invite::Invite;
pub use leg::*;
pub use observer::*;
pub use queue::*;
pub use room::*;
pub use tape::*;

// ---- nodes and tokens --------------------------------------------------------------------------------------------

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

/// Whom the switch refused: a host, and the user for whom it spoke, `101@acme.example`.
pub type RefusedRow = (IpAddr, String);

/// Why a phone may neither register nor call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RefusedFor {
    /// It names no domain of a tenant.
    #[n(1)]
    UnknownDomain,
    /// Its tenant has no such extension.
    #[n(2)]
    UnknownExtension,
    /// Its password is wrong.
    #[n(3)]
    WrongPassword,
}

/// A phone that a node refused, so many times since it said so last.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RefusedPhone {
    /// Where it is.
    #[n(1)]
    pub from: IpAddr,
    /// For whom it spoke.
    #[n(2)]
    pub user: String,
    /// Whose phone it says it is.
    #[n(3)]
    pub tenant: Option<TenantId>,
    /// Why.
    #[n(4)]
    pub why: RefusedFor,
    /// `User-Agent`, shortened.
    #[n(5)]
    pub user_agent: String,
    /// How often.
    #[n(6)]
    pub count: u32,
}

/// What the log keeps of a phone that is refused.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Refused {
    /// As it was said last, with the count in all.
    #[n(1)]
    pub phone: RefusedPhone,
    /// By which node.
    #[n(2)]
    pub node: NodeId,
    /// When first.
    #[n(3)]
    pub since: ClusterTime,
    /// When last.
    #[n(4)]
    pub last: ClusterTime,
}

/// A host that tries passwords.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Guesser {
    /// Wrong ones, of the minute that began at `since`.
    #[n(1)]
    pub guesses: u32,
    /// See `guesses`.
    #[n(2)]
    pub since: ClusterTime,
    /// Until then it is banned, if that is later than now.
    #[n(3)]
    pub banned_until: ClusterTime,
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

// ---- registrations -------------------------------------------------------------------------------------------------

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
