//! Node-to-node RPC: framed messages over mutual TLS ([`crate::security::tls`]). Each node sends to each peer over two
//! connections (lanes), so that heartbeats never wait behind bulk data. Inside TLS, each connection starts with a
//! [`handshake`].

pub(crate) mod client;
#[cfg(any(test, feature = "faults"))]
pub(crate) mod faults;
pub(crate) mod handshake;
pub(crate) mod net;
pub(crate) mod peer;
pub(crate) mod server;
pub(crate) mod service;
mod unauthenticated;
pub(crate) mod wire;

use tandem_encoding::Record;
use tokio::io::{AsyncRead, AsyncWrite};

/// A byte stream: TCP, TLS or simulated.
pub(crate) trait Link: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Link for T {}

/// A connection's purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Record)]
pub(crate) enum Lane {
    /// Appends, votes, heartbeats and lease renewals.
    #[n(1)]
    Raft,
    /// All other traffic.
    #[n(2)]
    Application,
    /// Carries no traffic. Its closing signals that the process is gone.
    #[n(3)]
    Watch,
}

/// An RPC method.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Method {
    Append,
    Vote,
    PreVote,
    Transfer,
    Snapshot,
    Propose,
    ReadIndex,
    Ping,
    Hash,
    Records,
    Member,
    Call,
    Message,
    Lease,
    LeaderLost,
    /// Issues a certificate to the requesting member.
    Certify,
    /// Stores a new cluster key.
    StoreKey,
    /// Returns the stored cluster keys.
    Keys,
    ArchiveHeads,
    /// Returns the names of present and former nodes.
    Names,
    /// An exit notice: the requesting node's process has died.
    ProcessExited,
    /// Replicates a file, outside the Raft log.
    File,
    /// One step of a replacement of the CA.
    ReplaceCa,
    /// Returns the notices about alerts that recipients have been sent.
    SentAlerts,
    /// Holds the state machine version, or ends the hold.
    HoldVersion,
    /// A beat of fast detection. The answer is a promise.
    Beat,
    /// Asks an observer whether a holder is silent.
    IsSilent,
    /// The requesting member has learned of a higher generation.
    Superseded,
}

impl Method {
    pub(crate) fn byte(self) -> u8 {
        match self {
            Method::Append => 1,
            Method::Vote => 2,
            Method::PreVote => 3,
            Method::Transfer => 4,
            Method::Snapshot => 5,
            Method::Propose => 6,
            Method::ReadIndex => 7,
            Method::Ping => 8,
            Method::Hash => 9,
            Method::Records => 10,
            Method::Member => 11,
            Method::Call => 12,
            Method::Message => 13,
            Method::Lease => 14,
            Method::LeaderLost => 15,
            Method::Certify => 16,
            Method::StoreKey => 17,
            Method::Keys => 18,
            Method::ArchiveHeads => 19,
            Method::Names => 23,
            Method::ProcessExited => 20,
            Method::File => 21,
            Method::ReplaceCa => 22,
            Method::SentAlerts => 24,
            Method::HoldVersion => 25,
            Method::Beat => 26,
            Method::IsSilent => 27,
            Method::Superseded => 28,
        }
    }

    pub(crate) fn of(byte: u8) -> Option<Method> {
        const ALL: [Method; 28] = [
            Method::Append,
            Method::Vote,
            Method::PreVote,
            Method::Transfer,
            Method::Snapshot,
            Method::Propose,
            Method::ReadIndex,
            Method::Ping,
            Method::Hash,
            Method::Records,
            Method::Member,
            Method::Call,
            Method::Message,
            Method::Lease,
            Method::LeaderLost,
            Method::Certify,
            Method::StoreKey,
            Method::Keys,
            Method::ArchiveHeads,
            Method::Names,
            Method::ProcessExited,
            Method::File,
            Method::ReplaceCa,
            Method::SentAlerts,
            Method::HoldVersion,
            Method::Beat,
            Method::IsSilent,
            Method::Superseded,
        ];
        ALL.into_iter().find(|method| method.byte() == byte)
    }

    /// The lane that carries this method.
    pub(crate) fn lane(self) -> Lane {
        match self {
            Method::Append
            | Method::Vote
            | Method::PreVote
            | Method::Transfer
            | Method::Lease
            | Method::Beat
            | Method::IsSilent
            | Method::LeaderLost
            | Method::ProcessExited => Lane::Raft,
            _ => Lane::Application,
        }
    }
}
