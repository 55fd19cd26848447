//! The recording status of an active call.

use std::collections::BTreeSet;

use tandem_encoding::Record;

use crate::ids::*;

/// Whether a conversation is being recorded. This is decided when the parties are connected, and on each request to
/// start or pause.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct RecordingStatus {
    /// The connected legs, with those of linked calls. Empty while the call is between two conversations.
    #[n(1)]
    pub legs: BTreeSet<LegId>,
    /// When the running recording started, or `None` if the call is not being recorded.
    #[n(2)]
    pub since: Option<ClusterTime>,
    /// The last on-demand request: start (`true`) or pause (`false`). It persists when the call moves or is
    /// transferred.
    #[n(3)]
    pub requested: Option<bool>,
    /// Set once the setting of a queue or an extension has required a recording, which then goes on after every
    /// transfer. It is the queue's name, or empty.
    #[n(4, since = 5)]
    pub rule: Option<String>,
    /// The rule does not apply at present, because one of the parties has paused the recording of another call.
    #[n(5, since = 5)]
    pub is_suspended: bool,
    /// The pause has interrupted only SIPREC sessions, so its end starts no recording of Tandem's own.
    #[n(6, since = 7)]
    pub pauses_only_siprec: bool,
}

impl RecordingStatus {
    /// Takes on the request and the rule of another call of the conversation. A pause wins over a start.
    pub(super) fn adopt(&mut self, other: &RecordingStatus) {
        self.pauses_only_siprec = match (self.requested, other.requested) {
            (None, _) => other.pauses_only_siprec,
            (_, None) => self.pauses_only_siprec,
            _ => self.pauses_only_siprec && other.pauses_only_siprec,
        };
        self.requested = self.requested.into_iter().chain(other.requested).min();
        if self.rule.is_none() {
            self.rule.clone_from(&other.rule);
        }
    }
}
