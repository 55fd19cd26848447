//! The recording status of an active call.

use std::collections::BTreeSet;

use tandem_encoding::Record;

use crate::ids::*;

/// Whether a conversation is being recorded. This is decided when the parties are connected, and on each request to
/// start or pause.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RecordingStatus {
    /// The connected legs. Empty while the call is between two conversations.
    #[n(1)]
    pub legs: BTreeSet<LegId>,
    /// When the running recording started, or `None` if the call is not being recorded.
    #[n(2)]
    pub since: Option<ClusterTime>,
    /// The last on-demand request: start (`true`) or pause (`false`). It persists when the call moves or is
    /// transferred.
    #[n(3)]
    pub requested: Option<bool>,
}
