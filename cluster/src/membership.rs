//! Cluster membership: node identity, invitations, joining, promotion, removal, and detection of stale copies of a
//! node.

pub(crate) mod archive_holders;
pub(crate) mod identity;
pub(crate) mod invitation;
pub(crate) mod log_floor;
pub(crate) mod lost;
pub(crate) mod member;
pub(crate) mod names;
pub(crate) mod newest_seen;
pub(crate) mod setup;
pub(crate) mod starts;
pub(crate) mod superseded;
pub(crate) mod version_hold;
