//! Failed authentications, and the hosts that they come from.

use std::net::IpAddr;

use serde::Serialize;
use tandem_encoding::Record;

use crate::ids::{ClusterTime, NodeId, TenantId};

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
