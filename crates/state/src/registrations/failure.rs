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
