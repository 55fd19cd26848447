//! The replicated state of call legs: the SIP dialog and SDP that another node needs for a takeover.

use serde::Serialize;
use tandem_encoding::Record;

use super::{LegControl, Party};
use crate::ids::*;
use crate::registrations::Flow;

/// One dialog with a phone or carrier, with enough state to take it over.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LegRecord {
    /// Unique in the cluster. It appears in the leg's Contact and local tag.
    #[n(1)]
    pub id: LegId,
    /// The call that the leg currently belongs to.
    #[n(2)]
    pub call: CallId,
    #[n(3)]
    pub direction: LegDirection,
    /// The remote party.
    #[n(4)]
    pub party: Party,
    /// The path to the remote party.
    #[n(5)]
    pub flow: Flow,
    /// Whether the remote party has put the call on hold.
    #[n(6)]
    pub held: bool,
    #[n(7)]
    pub answered: Option<ClusterTime>,
    #[n(8)]
    pub dialog: DialogRecord,
    #[n(9)]
    pub media: MediaRecord,
    /// The trunk if the remote party is a carrier; otherwise empty.
    #[n(10, since = 2)]
    pub trunk: String,
    /// `None` unless call control or a handover has changed the leg.
    #[n(11, since = 4)]
    pub control: Option<Box<LegControl>>,
    /// The `User-Agent` of a phone, truncated; empty until the phone has sent its INVITE or 2xx.
    #[n(76, since = 4)]
    pub user_agent: String,
}

/// The side that sent the leg's initial INVITE.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LegDirection {
    /// The remote party called Tandem.
    #[n(1)]
    In,
    /// Tandem called the remote party.
    #[n(2)]
    Out,
}

/// A dialog's state (RFC 3261 section 12), in a form that another node can resume.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct DialogRecord {
    #[n(1)]
    pub call_id: String,
    /// The local From or To value, exactly as sent, with its tag.
    #[n(2)]
    pub local: String,
    /// The remote From or To value, exactly as sent, with its tag once that is known.
    #[n(3)]
    pub remote: String,
    /// The local Contact.
    #[n(4)]
    pub contact: String,
    /// In the order in which it is used.
    #[n(5)]
    pub route_set: Vec<String>,
    /// The target URI of in-dialog requests.
    #[n(6)]
    pub remote_target: String,
    /// The last local CSeq; starts at epoch x 65,536.
    #[n(7)]
    pub local_cseq: u32,
    #[n(8)]
    pub remote_cseq: u32,
}

/// A leg's last negotiated SDP offer and answer.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct MediaRecord {
    /// The last SDP sent on this leg.
    #[n(1)]
    pub local_sdp: String,
    /// The last SDP received on this leg.
    #[n(2)]
    pub remote_sdp: String,
    /// The session ID in the local `o=` line.
    #[n(3)]
    pub session_id: u64,
    /// The version in the local `o=` line; starts at epoch x 2^20.
    #[n(4)]
    pub session_version: u64,
    /// The codec in use, such as `PCMA/8000`; empty before an answer.
    #[n(5)]
    pub codec: String,
    /// The source of the party's RTP, if its signalling does not name that host.
    #[n(6, since = 3)]
    pub rtp_host: Option<std::net::IpAddr>,
}
