//! Application messages between nodes: requests with a response, and one-way messages in order.

use std::future::Future;
use std::pin::Pin;

use bytes::Bytes;
use tandem_state::NodeId;

/// A pending response.
pub type PeerFuture = Pin<Box<dyn Future<Output = Bytes> + Send>>;

/// Handles application messages from other nodes.
pub trait PeerHandler: Send + Sync {
    /// A request; the future's value is the response.
    fn call(&self, from: NodeId, payload: Bytes) -> PeerFuture;

    /// A one-way message. Messages from one node arrive in the order sent. Must not block.
    fn on_message(&self, from: NodeId, payload: Bytes);
}

/// Why a message did not reach its node, or why no response came.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// No member has this id, or its address is not known.
    #[error("no such node")]
    NoNode,
    /// Connecting failed, or the connection closed before the response.
    #[error("the node cannot be reached: {0}")]
    Unreachable(String),
    /// The request timed out; it may have been executed.
    #[error("the request timed out")]
    Timeout,
    /// The queue to this node is full.
    #[error("too many messages to this node are queued")]
    Overloaded,
    /// The message exceeds the size limit.
    #[error("the message is too long")]
    TooLong,
    /// The node has no [`PeerHandler`] yet.
    #[error("the node does not handle application messages yet")]
    NoHandler,
    /// This node has been shut down.
    #[error("the node has been shut down")]
    Stopped,
}
