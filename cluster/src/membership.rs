//! Who belongs to the cluster: identities, invitations, joining, promotion, removal, and what tells an old copy of a node from
//! the node.

pub(crate) mod archive_holders;
pub(crate) mod identity;
pub(crate) mod invitation;
pub(crate) mod lost;
pub(crate) mod member;
pub(crate) mod names;
pub(crate) mod newest_seen;
pub(crate) mod setup;
