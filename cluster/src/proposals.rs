//! The path of a proposal from its caller to the Raft log and back.

pub(crate) mod group_limit;
mod pacing;
pub(crate) mod pending;
pub(crate) mod propose;
mod stages;
