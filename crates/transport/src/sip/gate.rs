//! The fencing check just before the system call: may this node send this message now?
//!
//! Architecture invariant: no byte of a SIP message reaches a socket unless [`Gate::may_send`] was called for it after
//! it left every queue. A lease that expires while a message is queued is therefore detected.

use std::fmt;

use super::Path;

/// The fencing check that precedes each write.
pub trait Gate: Send + Sync + fmt::Debug {
    /// Whether `message` may be written to `path` now. Called for every message, so it must be fast and must not block.
    fn may_send(&self, path: &Path, message: &[u8]) -> bool;

    /// The lease epoch under which this node may send, or `None` while it is fenced. When the epoch ends or changes,
    /// connections with unacknowledged data are reset.
    fn epoch(&self) -> Option<u64>;
}

/// A gate that allows everything.
#[derive(Debug, Clone, Copy, Default)]
pub struct OpenGate;

impl Gate for OpenGate {
    fn may_send(&self, _: &Path, _: &[u8]) -> bool {
        true
    }

    fn epoch(&self) -> Option<u64> {
        Some(0)
    }
}
