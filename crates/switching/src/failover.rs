//! Call failover: which node may signal for a call, how a node takes a call over, and how it follows the Raft log.

pub mod authority;
pub mod follower;
mod links;
pub mod offered_media;
pub mod takeover;

pub(crate) use links::last_transferor;
