//! The legs of calls: enough of each for another node to go on with it.

use serde::Serialize;
use tandem_encoding::Record;

use super::Party;
use crate::ids::*;
use crate::registrations::Flow;

/// One dialog with one phone or carrier: enough to take it over.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LegRecord {
    /// Unique in the cluster; in the leg's Contact and local tag.
    #[n(1)]
    pub id: LegId,
    /// The call it belongs to now.
    #[n(2)]
    pub call: CallId,
    /// Who opened the dialog.
    #[n(3)]
    pub direction: LegDirection,
    /// Who is at the other end.
    #[n(4)]
    pub party: Party,
    /// How the far end is reached.
    #[n(5)]
    pub flow: Flow,
    /// What is put on hold by the far end.
    #[n(6)]
    pub held: bool,
    /// Answered at, if so.
    #[n(7)]
    pub answered: Option<ClusterTime>,
    /// The dialog.
    #[n(8)]
    pub dialog: DialogRecord,
    /// The media ends.
    #[n(9)]
    pub media: MediaRecord,
    /// By which trunk, if a carrier is at the other end.
    #[n(10, since = 2)]
    pub trunk: String,
}

/// Seen from the node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LegDirection {
    /// The far end called us.
    #[n(1)]
    In,
    /// We called it.
    #[n(2)]
    Out,
}

/// A dialog's state (RFC 3261 section 12) in a form that another node can go on with.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct DialogRecord {
    /// Call-ID.
    #[n(1)]
    pub call_id: String,
    /// Our From or To, exactly as sent, with tag.
    #[n(2)]
    pub local: String,
    /// Theirs, exactly as sent, with tag once known.
    #[n(3)]
    pub remote: String,
    /// Our Contact.
    #[n(4)]
    pub contact: String,
    /// Route set in the order in which it is used.
    #[n(5)]
    pub route_set: Vec<String>,
    /// Where in-dialog requests go.
    #[n(6)]
    pub remote_target: String,
    /// Our last CSeq; starts at epoch x 65,536.
    #[n(7)]
    pub local_cseq: u32,
    /// Theirs.
    #[n(8)]
    pub remote_cseq: u32,
}

/// Both sides' session descriptions as last agreed.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct MediaRecord {
    /// What we last sent on this leg.
    #[n(1)]
    pub local_sdp: String,
    /// What the far end last sent.
    #[n(2)]
    pub remote_sdp: String,
    /// `o=` session id of ours.
    #[n(3)]
    pub session_id: u64,
    /// `o=` version of ours; starts at epoch x 2^20.
    #[n(4)]
    pub session_version: u64,
    /// The codec in use, such as `PCMA/8000`; empty before an answer.
    #[n(5)]
    pub codec: String,
}
