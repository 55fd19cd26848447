//! Calls to emergency numbers: nothing waits long for the log. One that it can't hear of is up all the same, and is told again and again.

use tandem_state::{CallNote, Refusal, Reply};

use crate::call::{Call, Chore, Creation, Phase, Proposal};
use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::refusal;

/// The longest wait for the log before both are connected.
const PATIENCE_MS: u64 = 500;
/// Wait before it is told once more.
const AGAIN_MS: u64 = 2_000;

impl Call {
    /// No log has it, and nothing waits for that.
    pub(in crate::call) fn is_unlogged(&self) -> bool {
        self.is_help && self.create != Creation::Created
    }

    /// Somebody answers, and the log may say nothing to that.
    pub(in crate::call) fn help_is_there(&mut self, now: Now) {
        if !self.is_help {
            return;
        }
        let is_alone = DialogId::from(self.caller.id).is_alone();
        self.help_ms = Some(now.steady_ms + if is_alone { 0 } else { PATIENCE_MS });
        self.help_if_due(now);
    }

    /// The log has not heard of the call, or nobody knows.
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

    /// The log may not have heard what became of it.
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
