//! The errors of [`Cluster`](super::Cluster)'s methods.

use tandem_state::{Origin, Refusal};

use crate::legacy;

/// Why a node could not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The data directory was never initialised.
    #[error("{0} is not a node's data directory: run `cluster init` or `cluster join` first")]
    NotPrepared(String),
    /// The directory is a copy of another node's data directory.
    #[error(
        "{0} is a copy of a node's data directory: only the original may run as that node. To move the original to \
         another disk, use `tandem node move-data`. Otherwise join as a new node, in an empty directory, and if the \
         original is lost, remove it with `tandem cluster remove`"
    )]
    Copied(String),
    /// The directory was the source of a move.
    #[error("{path} was moved to {to} by `tandem node move-data`, and can no longer be used")]
    Moved {
        /// The old directory.
        path: String,
        /// The new directory.
        to: String,
    },
    /// The directory is the target of a move that was interrupted.
    #[error("the move to {0} was interrupted: run the same `tandem node move-data` again")]
    MoveIncomplete(String),
    /// The directory is of format 0, which only a backup and a restore can migrate.
    #[error(
        "{0} holds data of format 0 (commit e41f597), which this release does not open. The directory is intact and \
         unchanged: keep it. To migrate: (1) start the cluster with the old release; (2) run `tandem backup FILE` \
         with the old release; (3) stop all nodes; (4) run `tandem restore FILE` with this release, into an empty \
         data directory; (5) join the other nodes with empty data directories"
    )]
    Format0(String),
    /// A later release wrote the directory.
    #[error("{0}. The data is not damaged: use the release that wrote it, or a later one")]
    Newer(String),
    /// The node was removed from its cluster.
    #[error(
        "{0} belongs to a node that was removed from the cluster: join as a new node, in an empty directory"
    )]
    Removed(String),
    /// A member has refused the directory, as an older copy or as one of an earlier generation.
    #[error("another member has refused this node: {0}")]
    Refused(String),
    /// The node's secrets are accessible to other users, or belong to another node.
    #[error("{0}")]
    Secrets(String),
    /// The storage key is missing, is not the one that encrypted the data, or cannot be created.
    #[error("{0}")]
    StorageKey(String),
    /// Another process holds the directory's lock.
    #[error("{0} is in use by another process")]
    InUse(String),
    /// A file operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The file or directory.
        path: String,
        /// The I/O error.
        source: std::io::Error,
    },
    /// Stored data is corrupt.
    #[error("{0}")]
    Damaged(String),
    /// The cluster port could not be opened.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The listen address.
        address: std::net::SocketAddr,
        /// The I/O error.
        source: std::io::Error,
    },
    /// The lease and election intervals are inconsistent.
    #[error("invalid cluster timing: {0}")]
    Timing(#[from] tandem_state::nodes::lease::LeaseTimingError),
    /// Raft failed to start.
    #[error("raft: {0}")]
    Raft(String),
}

/// Why a proposal has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// This node has too many pending proposals. Nothing was sent.
    #[error("too many proposals are pending")]
    Overloaded,
    /// The command exceeds the size limit. Nothing was sent.
    #[error("the command is too long")]
    TooLong,
    /// The proposal timed out. It may or may not be applied, now or later.
    #[error("the proposal timed out; the command may still be applied")]
    Unknown {
        /// The proposal's request ID.
        origin: Origin,
    },
    /// This node has been shut down; sent proposals may still be applied.
    #[error("the node has been shut down")]
    Stopped,
}

/// Why a linearizable read failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader was confirmed by a quorum in time.
    #[error("no quorum answered in time")]
    NoQuorum,
    /// This node has been shut down.
    #[error("the node has been shut down")]
    Stopped,
}

/// Why state hashes could not be compared.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HashError {
    /// No log position could be agreed on.
    #[error("no quorum: comparing hashes needs a committed log position")]
    NoQuorum,
}

/// Why a join token could not be created.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InviteError {
    /// Too many invitations are outstanding.
    #[error("too many invitations are outstanding")]
    TooMany,
    /// The system's random number generator failed.
    #[error("the system's random number generator failed")]
    NoRandomness,
    /// A witness does not hold the CA's key.
    #[error("this node is a witness and cannot issue certificates: use a full node")]
    NoAuthority,
    /// A leader of an older release would promote a non-voting node.
    #[error(
        "a non-voting node needs state machine version {}: upgrade every node first",
        legacy::NON_VOTING_SINCE
    )]
    UpgradeFirst,
    /// The CA's certificate can't be read.
    #[error("{0}")]
    Certificate(String),
}

/// Why the cluster key was not rotated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RotateError {
    /// A member did not receive the new key.
    #[error("the old key stays in use, because node {node} could not be given the new one: {why}")]
    Unreached {
        /// The member's name.
        node: String,
        /// The reason.
        why: String,
    },
    /// This node could not store the new key.
    #[error("cannot store the key: {0}")]
    NotStored(String),
    /// The system's random number generator failed.
    #[error("the system's random number generator failed")]
    NoRandomness,
    /// Every member has the new key, but the proposal to activate it has no known outcome.
    #[error(transparent)]
    Proposed(#[from] ProposeError),
    /// Every member has the new key, but another one is in use.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// Why the membership was not changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MemberError {
    /// No such member.
    #[error("no such node")]
    NoNode,
    /// The member's state does not allow the change.
    #[error("{0}")]
    Refused(String),
    /// No leader completed the change in time.
    #[error("no leader completed the change in time")]
    NoLeader,
}
