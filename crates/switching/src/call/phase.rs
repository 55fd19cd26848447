//! The phases of a call, and the transitions between them.

use tandem_state::LegId;

use super::legs::Legs;

/// The state of a call, from its first INVITE to its last CDR.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Phase {
    /// The `dial` step is ringing its targets.
    Dialling {
        ringing: Ringing,
        ring_until_ms: u64,
    },
    /// Tandem answers for a call flow. The caller's 200 waits for the answer's checkpoint, which may already be
    /// proposed.
    AnsweringLocally {
        is_proposed: bool,
    },
    /// The caller is connected to Tandem itself, for example to an IVR or voicemail.
    InFlow {
        until_ms: u64,
    },
    /// A callee has answered. The caller's 200 waits for the answer's checkpoint.
    Answering {
        winner: LegId,
    },
    /// Two parties are bridged.
    Bridged {
        winner: LegId,
        until_ms: u64,
    },
    /// The call has ended, and its CDR is not committed yet. `retry_ms` first limits the wait for media statistics, and
    /// after that schedules the next proposal.
    Ending {
        has_stats: bool,
        retry_ms: Option<u64>,
    },
    Over,
}

/// Whether a target is ringing, and whether that is replicated. Replication is delayed so that a phone that answers at
/// once costs no extra Raft log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ringing {
    No,
    /// Ringing is proposed at this time, unless a target answers first.
    Since {
        propose_at_ms: u64,
    },
    /// Ringing has been proposed.
    Proposed,
}

impl Phase {
    fn leads_to(&self, next: &Phase) -> bool {
        match (self, next) {
            // A call that has not begun is `Over` too.
            (Phase::Over, _) | (_, Phase::Ending { .. } | Phase::Over) => true,
            (Phase::Ending { .. }, _) => false,
            // The caller gets one 200, which waits for a commit.
            (Phase::InFlow { .. } | Phase::Bridged { .. }, Phase::AnsweringLocally { .. })
            | (Phase::AnsweringLocally { .. }, Phase::Bridged { .. }) => false,
            _ => true,
        }
    }
}

impl Legs {
    /// The only way to another phase. A wrong transition panics, so the call's supervisor drops the input behind it.
    pub(super) fn enter(&mut self, next: Phase) {
        assert!(self.phase.leads_to(&next), "a call cannot go from {:?} to {next:?}", self.phase);
        self.phase = next;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_has_ended_does_not_go_on_and_is_answered_once() {
        let (ending, in_flow) =
            (Phase::Ending { has_stats: false, retry_ms: None }, Phase::InFlow { until_ms: 0 });
        let answering = Phase::AnsweringLocally { is_proposed: false };
        assert!(answering.leads_to(&in_flow) && in_flow.leads_to(&ending) && ending.leads_to(&Phase::Over));
        assert!(!ending.leads_to(&in_flow) && !in_flow.leads_to(&answering));
    }
}
