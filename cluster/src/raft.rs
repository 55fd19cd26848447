//! The openraft adapter: its type configuration, storage, state machine and network.

pub(crate) mod compaction;
pub(crate) mod index;
pub(crate) mod log;
mod log_files;
pub(crate) mod log_io;
pub(crate) mod machine;
pub(crate) mod messages;
pub(crate) mod network;
mod pipeline;
pub(crate) mod records;
pub(crate) mod snapshot;
#[cfg(test)]
mod suite;

use openraft::alias;
pub(crate) use records::LogBatch;

openraft::declare_raft_types!(
    /// Node IDs are those of [`tandem_state::NodeId`]. The address in `Node` is only an initial hint; the node's record
    /// in the state takes precedence.
    pub(crate) Types: D = LogBatch, R = (), NodeId = u64, Node = openraft::BasicNode
);

pub(crate) type Raft = openraft::Raft<Types, machine::Machine>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(crate) type Snapshot = alias::SnapshotOf<Types, snapshot::SnapshotFile>;
