//! Emergency calls connect even if Raft cannot commit them. Their proposals are retried in the background.

use std::sync::Arc;

use tandem_state::emergency::EmergencyCall;
use tandem_state::{CallEvent, Cause, LegId, Refusal, Reply};

use crate::call::{Call, Creation, Effect, Leg, Phase, Proposal};
use crate::endpoint::dialog::DialogId;
use crate::machine::Now;
use crate::refusal;
use crate::routing::emergency::EmergencyLine;

/// The longest wait for the answer's checkpoint before the parties are connected.
const COMMIT_WAIT_MS: u64 = 500;
/// The delay before a proposal is retried.
const RETRY_MS: u64 = 2_000;
/// A caller who hangs up after this long without ringing has given up, so the call has failed.
const SILENCE_MAX_MS: u64 = 5_000;

impl Call {
    /// Whether this is an emergency call that is not in the replicated state.
    pub(in crate::call) fn is_unreplicated_emergency(&self) -> bool {
        self.is_emergency && self.creation != Creation::Created
    }

    /// Whether this leg goes to the emergency service, also after a transfer or from a call flow.
    pub(in crate::call) fn is_emergency_leg(&self, id: LegId) -> bool {
        self.emergency_line(id).is_some()
    }

    fn emergency_line(&self, id: LegId) -> Option<&EmergencyLine> {
        self.find_leg(id)?.trunk_line.as_ref()?.emergency.as_ref()
    }

    /// Reports the leg's emergency call, if it has one.
    pub(in crate::call) fn report_emergency(&mut self, now: Now, id: LegId, failure: Option<Cause>) {
        let Some(line) = self.emergency_line(id) else { return };
        let tried = |leg: &Leg| Some(line.tried(&leg.trunk_line.as_ref()?.trunk, &leg.fallbacks));
        let trunks = self.find_leg(id).and_then(tried).unwrap_or_default();
        let (id, interaction, at) = (self.id, self.interaction, now.cluster);
        let call = EmergencyCall { id, interaction, at, failure, trunks, ..EmergencyCall::clone(&line.call) };
        self.emit(Effect::Emergency(Box::new(call)));
    }

    /// Reports an emergency call that ends without an answer. Its CDR shows that too, but needs a quorum.
    pub(in crate::call) fn report_emergency_failure(&mut self, now: Now, cause: Cause) {
        let has_rung = self.callees.iter().any(|leg| leg.is_ringing);
        let has_given_up = !has_rung && now.cluster.since_ms(self.attempt.start) >= SILENCE_MAX_MS;
        let failure = EmergencyCall::failure_of(cause)
            .or(has_given_up.then_some(Cause::Unreachable))
            .filter(|_| self.is_emergency && self.attempt.answer.is_none());
        if let Some((cause, leg)) = failure.zip(self.callees.first().map(|leg| leg.id)) {
            self.report_emergency(now, leg, Some(cause));
        }
    }

    /// Resends a rejected INVITE without the caller's location. No status tells for certain that the location was not
    /// the reason.
    pub(in crate::call) fn retry_without_location(&mut self, now: Now, id: LegId) -> bool {
        let has_location = |leg: &Leg| leg.trunk_line.as_ref().is_some_and(|line| line.location().is_some());
        let index =
            self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt() && has_location(leg));
        let Some((index, leg)) = index.and_then(|index| Some((index, self.callees.get_mut(index)?))) else {
            return false;
        };
        let lines = leg.trunk_line.iter_mut().filter_map(|line| Arc::make_mut(line).emergency.as_mut());
        lines.for_each(|line| line.location = None);
        // The attempt without the location that was planned for a timeout would be the same.
        let remote = leg.flow.remote;
        leg.fallbacks.retain(|next| next.flow.remote != remote || next.trunk_line != leg.trunk_line);
        self.send_invite(now, index)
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
