//! Emergency calls connect even if Raft cannot commit them. Their proposals are retried in the background.

use tandem_state::{CallEvent, Refusal, Reply};

use crate::call::{Call, Creation, Effect, Phase, Proposal};
use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::refusal;

/// The longest wait for the answer's checkpoint before the parties are connected.
const COMMIT_WAIT_MS: u64 = 500;
/// The delay before a proposal is retried.
const RETRY_MS: u64 = 2_000;

impl Call {
    /// Whether this is an emergency call that is not in the replicated state.
    pub(in crate::call) fn is_unreplicated_emergency(&self) -> bool {
        self.is_emergency && self.creation != Creation::Created
    }

    /// Whether this node keeps the call even if the Raft log moves or ends it. The log knows this emergency call only
    /// as ringing, so no successor can continue the conversation.
    pub fn outlives_its_lease(&self) -> bool {
        self.is_answer_uncommitted && self.frozen.is_none() && matches!(self.phase, Phase::Bridged { .. })
    }

    /// Limits the wait for the answer's checkpoint. A call that began without a quorum does not wait at all.
    pub(in crate::call) fn on_emergency_answered(&mut self, now: Now) {
        if !self.is_emergency {
            return;
        }
        let is_unreplicated = DialogId::from(self.caller.id).is_unreplicated();
        self.emergency_timer_ms = Some(now.steady_ms + if is_unreplicated { 0 } else { COMMIT_WAIT_MS });
        self.on_emergency_timer(now);
    }

    /// Handles a `CreateCall` that was refused or whose outcome is unknown.
    pub(in crate::call) fn on_emergency_create_failed(
        &mut self,
        now: Now,
        outcome: Option<Result<Reply, Refusal>>,
    ) {
        match outcome {
            Some(Err(Refusal::Exists(_))) => self.creation = Creation::Created,
            Some(Err(refused)) => {
                self.node_epoch = refusal::next_epoch(&refused).unwrap_or(self.node_epoch);
                self.emergency_timer_ms.get_or_insert(now.steady_ms + RETRY_MS);
            }
            _ => drop(self.emergency_timer_ms.get_or_insert(now.steady_ms + RETRY_MS)),
        }
    }

    /// Schedules a retry after a checkpoint with an unknown outcome.
    pub(in crate::call) fn schedule_emergency_retry(&mut self, now: Now) {
        if self.is_emergency {
            self.emergency_timer_ms.get_or_insert(now.steady_ms + RETRY_MS);
        }
    }

    pub(in crate::call) fn on_emergency_timer(&mut self, now: Now) {
        if self.emergency_timer_ms.is_none_or(|at| at > now.steady_ms) {
            return;
        }
        self.emergency_timer_ms = None;
        match self.phase {
            Phase::Answering { .. } => {
                self.is_answer_uncommitted = true;
                self.on_answer_outcome(now, Some(Ok(Reply::Done)));
            }
            Phase::Bridged { .. } | Phase::Dialling { .. } => {}
            _ => return,
        }
        match self.creation {
            Creation::Missing => {
                self.creation = Creation::Pending;
                let command = Box::new(self.create_command());
                self.emit(Effect::Propose { kind: Proposal::Create, command });
            }
            Creation::Created if matches!(self.phase, Phase::Bridged { .. }) => {
                self.checkpoint(Some(CallEvent::Answered));
            }
            _ => {}
        }
    }
}
