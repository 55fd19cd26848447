//! Emergency calls connect even if Raft cannot commit them. Their proposals are retried in the background.

use tandem_state::{CallNote, Refusal, Reply};

use crate::call::{Call, Chore, Creation, Phase, Proposal};
use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::refusal;

/// The longest wait for the answer's checkpoint before the parties are connected.
const PATIENCE_MS: u64 = 500;
/// The delay before a proposal is retried.
const AGAIN_MS: u64 = 2_000;

impl Call {
    /// Whether this is an emergency call that is not in the replicated state.
    pub(in crate::call) fn is_unlogged(&self) -> bool {
        self.is_help && self.create != Creation::Created
    }

    /// Limits the wait for the answer's checkpoint. A call that began without a quorum does not wait at all.
    pub(in crate::call) fn help_is_there(&mut self, now: Now) {
        if !self.is_help {
            return;
        }
        let is_alone = DialogId::from(self.caller.id).is_alone();
        self.help_ms = Some(now.steady_ms + if is_alone { 0 } else { PATIENCE_MS });
        self.help_if_due(now);
    }

    /// Handles a `CreateCall` that was refused or whose outcome is unknown.
    pub(in crate::call) fn help_is_not_logged(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        match outcome {
            Some(Err(Refusal::Exists(_))) => self.create = Creation::Created,
            Some(Err(refused)) => {
                self.node_epoch = refusal::next_epoch(&refused).unwrap_or(self.node_epoch);
                self.help_ms.get_or_insert(now.steady_ms + AGAIN_MS);
            }
            _ => drop(self.help_ms.get_or_insert(now.steady_ms + AGAIN_MS)),
        }
    }

    /// Schedules a retry after a checkpoint with an unknown outcome.
    pub(in crate::call) fn help_is_outdated(&mut self, now: Now) {
        if self.is_help {
            self.help_ms.get_or_insert(now.steady_ms + AGAIN_MS);
        }
    }

    pub(in crate::call) fn help_if_due(&mut self, now: Now) {
        if self.help_ms.is_none_or(|at| at > now.steady_ms) {
            return;
        }
        self.help_ms = None;
        match self.phase {
            Phase::Answering { .. } => self.answer_recorded(now, Some(Ok(Reply::Done))),
            Phase::Talking { .. } | Phase::Dialling { .. } => {}
            _ => return,
        }
        match self.create {
            Creation::Missing => {
                self.create = Creation::Pending;
                let command = Box::new(self.create_command());
                self.put(Chore::Propose { what: Proposal::Create, command });
            }
            Creation::Created if matches!(self.phase, Phase::Talking { .. }) => {
                self.checkpoint(Some(CallNote::Answered));
            }
            _ => {}
        }
    }
}
