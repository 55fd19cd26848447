//! Failed authentications, and the hosts that they come from.

use std::net::IpAddr;

use serde::Serialize;
use tandem_encoding::Record;

use crate::ids::{ClusterTime, NodeId, TenantId};

/// The key of a failed authentication: the source address and the claimed user, such as `101@acme.example`.
pub type AuthFailureKey = (IpAddr, String);

/// The reason why a phone can neither register nor call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AuthFailureReason {
    /// The domain belongs to no tenant.
    #[n(1)]
    UnknownDomain,
    /// The tenant has no such extension.
    #[n(2)]
    UnknownExtension,
    #[n(3)]
    WrongPassword,
    /// The credentials are right, but the model or firmware is on the deny list.
    #[n(4, since = 4)]
    PhoneDenied,
    /// The credentials are right, but the address is outside `allowed_networks`.
    #[n(5, since = 7)]
    NetworkNotAllowed,
    /// The phone answers no challenge.
    #[n(6, since = 7)]
    NoCredentials,
    /// Its credentials cannot be read, or are for another realm or algorithm.
    #[n(7, since = 7)]
    UnusableCredentials,
    /// Its credentials keep having a nonce that is not good.
    #[n(8, since = 7)]
    StaleCredentials,
    /// The digest covers another URI than the request has.
    #[n(9, since = 7)]
    WrongDigestUri,
    /// The credentials are right, but the address of record is not theirs.
    #[n(10, since = 7)]
    WrongAddress,
    /// The `Contact` cannot be registered.
    #[n(11, since = 7)]
    BadContact,
    /// The phone keeps asking for too short an expiry.
    #[n(12, since = 7)]
    IntervalTooBrief,
    /// The request requires a SIP extension or a push service that is not offered.
    #[n(13, since = 7)]
    UnsupportedExtension,
    /// The phone keeps repeating a CSeq.
    #[n(14, since = 7)]
    OutOfOrder,
    /// The tenant has as many registrations as its limit allows.
    #[n(15, since = 7)]
    RegistrationLimit,
}

impl AuthFailureReason {
    /// Whether the failure counts towards a ban.
    pub fn is_guess(self) -> bool {
        matches!(self, AuthFailureReason::UnknownExtension | AuthFailureReason::WrongPassword)
    }
}

/// A node's report of one phone's failed authentications.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AuthFailureReport {
    /// The source address.
    #[n(1)]
    pub from: IpAddr,
    /// The user that the phone claimed to be.
    #[n(2)]
    pub user: String,
    /// The tenant that the phone claimed to belong to.
    #[n(3)]
    pub tenant: Option<TenantId>,
    #[n(4)]
    pub why: AuthFailureReason,
    /// The `User-Agent`, truncated.
    #[n(5)]
    pub user_agent: String,
    /// The number of failures since the node's last report.
    #[n(6)]
    pub count: u32,
}

/// The replicated record of a phone's failed authentications.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct AuthFailure {
    /// The latest report, with the total count.
    #[n(1)]
    pub report: AuthFailureReport,
    /// The node that sent the latest report.
    #[n(2)]
    pub node: NodeId,
    /// The time of the first failure.
    #[n(3)]
    pub since: ClusterTime,
    /// The time of the latest failure.
    #[n(4)]
    pub last: ClusterTime,
}

/// A host with recent failed logins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct FailingHost {
    /// The failed logins in the minute that began at `since`.
    #[n(1)]
    pub failed_logins: u32,
    #[n(2)]
    pub since: ClusterTime,
    /// The host is banned while this is in the future.
    #[n(3)]
    pub banned_until: ClusterTime,
}
