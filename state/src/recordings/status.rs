//! Calls that are recorded.

use std::collections::BTreeSet;

use tandem_encoding::Record;

use crate::ids::*;

/// Whether two who talk are recorded. It is decided when they begin to talk, and when somebody wants it otherwise.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Tape {
    /// They; none while the call is between two talks.
    #[n(1)]
    pub legs: BTreeSet<LegId>,
    /// They are, since then.
    #[n(2)]
    pub since: Option<ClusterTime>,
    /// Somebody has started the recording, or paused it. That holds when the call moves or is transferred.
    #[n(3)]
    pub wanted: Option<bool>,
}
