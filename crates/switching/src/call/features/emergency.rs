//! Emergency calls connect even if Raft cannot commit them. Their proposals are retried in the background.

use tandem_state::emergency::EmergencyCall;
use tandem_state::{CallEvent, CarrierResponse, Cause, ClusterTime, LegId, Refusal, RefusedCall, Reply};

use crate::call::attempts::Attempts;
use crate::call::legs::Legs;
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

/// The state with which an emergency call does without the Raft log.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Emergency {
    /// When the call connects without its commit, or repeats the proposal.
    timer_ms: Option<u64>,
    /// The call was connected without its commit, and none has followed yet.
    is_answer_uncommitted: bool,
}

impl Emergency {
    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.timer_ms
    }

    /// The wait for the answer's checkpoint is over.
    pub(in crate::call) fn stop_waiting(&mut self) {
        self.timer_ms = None;
    }

    /// Returns whether the timer has fired. A call that is still waiting for its answer's checkpoint then connects.
    fn handle_timeout(&mut self, now: Now, phase: &Phase) -> bool {
        let is_due = self.timer_ms.take_if(|at| *at <= now.steady_ms).is_some();
        self.is_answer_uncommitted |= is_due && matches!(phase, Phase::Answering { .. });
        is_due
    }
}

impl Emergency {
    /// Limits the wait for the answer's checkpoint. A call that began without a quorum does not wait at all.
    pub(in crate::call) fn on_answered(&mut self, legs: &Legs, now: Now) {
        if !legs.info.is_emergency {
            return;
        }
        let is_unreplicated = DialogId::from(legs.caller.id).is_unreplicated();
        self.timer_ms = Some(now.steady_ms + if is_unreplicated { 0 } else { COMMIT_WAIT_MS });
    }

    /// Handles a `CreateCall` that was refused or whose outcome is unknown.
    pub(in crate::call) fn on_create_failed(
        &mut self,
        legs: &mut Legs,
        now: Now,
        outcome: Option<Result<Reply, Refusal>>,
    ) {
        match outcome {
            Some(Err(Refusal::Exists(_))) => legs.creation = Creation::Created,
            Some(Err(refused)) => {
                legs.info.node_epoch = refusal::next_epoch(&refused).unwrap_or(legs.info.node_epoch);
                self.timer_ms.get_or_insert(now.steady_ms + RETRY_MS);
            }
            _ => drop(self.timer_ms.get_or_insert(now.steady_ms + RETRY_MS)),
        }
    }

    /// Handles the outcome of a checkpoint. An unknown one is retried.
    pub(in crate::call) fn on_checkpoint_outcome(
        &mut self,
        legs: &Legs,
        now: Now,
        outcome: Option<&Result<Reply, Refusal>>,
    ) {
        match outcome {
            None if legs.info.is_emergency => drop(self.timer_ms.get_or_insert(now.steady_ms + RETRY_MS)),
            Some(Ok(_)) => self.is_answer_uncommitted = false,
            None | Some(Err(_)) => {}
        }
    }
}

impl Legs {
    /// Whether this is an emergency call that is not in the replicated state.
    pub(in crate::call) fn is_unreplicated_emergency(&self) -> bool {
        self.info.is_emergency && self.creation != Creation::Created
    }

    /// Whether this leg goes to the emergency service, also after a transfer or from a call flow.
    pub(in crate::call) fn is_emergency_leg(&self, id: LegId) -> bool {
        self.emergency_line(id).is_some()
    }

    /// After a timeout, puts the further addresses of the leg's trunk last, because each could take as long again.
    pub(in crate::call) fn try_other_emergency_trunks_first(&mut self, id: LegId) {
        let Some(leg) = self.leg_mut(id) else { return };
        if let Some(line) = leg.trunk().filter(|line| line.emergency.is_some()).cloned() {
            leg.route.try_last(&line.trunk);
        }
    }

    fn emergency_line(&self, id: LegId) -> Option<&EmergencyLine> {
        self.find_leg(id)?.trunk()?.emergency.as_ref()
    }

    /// Reports the leg's emergency call, if it has one.
    pub(in crate::call) fn report_emergency(&mut self, now: Now, id: LegId, failure: Option<Cause>) {
        let Some(line) = self.emergency_line(id) else { return };
        let tried = |leg: &Leg| Some(line.tried(&leg.trunk()?.trunk, leg.route.fallbacks()));
        let trunks = self.find_leg(id).and_then(tried).unwrap_or_default();
        let (id, interaction, at) = (self.info.id, self.info.interaction, now.cluster);
        let call = EmergencyCall { id, interaction, at, failure, trunks, ..EmergencyCall::clone(&line.call) };
        self.emit(Effect::Emergency(Box::new(call)));
    }
}

impl Attempts {
    /// Whether an emergency call fails because each carrier is silent towards this node, or does not admit it.
    pub(in crate::call) fn has_found_no_way_out(&self, legs: &Legs, cause: Cause) -> bool {
        let mut failures = self.current.carriers.iter().filter_map(CarrierResponse::failure);
        legs.info.is_emergency
            && matches!(cause, Cause::Unreachable | Cause::Forbidden)
            && failures.all(|status| matches!(status, 403 | 408))
    }

    /// Reports an emergency call that ends without an answer. Its CDR shows that too, but needs a quorum.
    pub(in crate::call) fn report_emergency_failure(&mut self, legs: &mut Legs, now: Now, cause: Cause) {
        let has_rung = legs.callees.iter().any(|leg| leg.invite.is_ringing());
        let has_given_up = !has_rung && now.cluster.since_ms(self.current.start) >= SILENCE_MAX_MS;
        let failure = EmergencyCall::failure_of(cause)
            .or(has_given_up.then_some(Cause::Unreachable))
            .filter(|_| legs.info.is_emergency && self.current.answer.is_none());
        if let Some((cause, leg)) = failure.zip(legs.callees.first().map(|leg| leg.id)) {
            legs.report_emergency(now, leg, Some(cause));
        }
    }
}

/// The CDR of an emergency call that the Raft log lacks, for the case that its node dies `now`.
pub fn provisional_cdr(call: &Call, now: ClusterTime) -> Option<RefusedCall> {
    let is_unknown = call.legs.is_unreplicated_emergency() && !call.legs.is_end_committed;
    let cdr = is_unknown.then(|| call.record().refused_call())?;
    Some(match cdr.end {
        Some(_) => cdr,
        None => RefusedCall { cause: Cause::NodeLost, end: Some(now), ..cdr },
    })
}

impl Call {
    /// Whether this node keeps the call even if the Raft log moves or ends it. The log knows this emergency call only
    /// as ringing, so no successor can continue the conversation.
    pub fn outlives_its_lease(&self) -> bool {
        self.emergency.is_answer_uncommitted
            && !self.node_handover.is_frozen()
            && matches!(self.legs.phase, Phase::Bridged { .. })
    }

    pub(in crate::call) fn on_emergency_timer(&mut self, now: Now) {
        if !self.emergency.handle_timeout(now, &self.legs.phase) {
            return;
        }
        match self.legs.phase {
            Phase::Answering { .. } => self.on_answer_outcome(now, Some(Ok(Reply::Done))),
            Phase::Bridged { .. } | Phase::Dialling { .. } => {}
            _ => return,
        }
        match self.legs.creation {
            Creation::Missing => {
                self.legs.creation = Creation::Pending;
                let command = Box::new(self.record().create_command());
                self.legs.emit(Effect::Propose { kind: Proposal::Create, command });
            }
            Creation::Created if matches!(self.legs.phase, Phase::Bridged { .. }) => {
                self.checkpoint(Some(CallEvent::Answered));
            }
            _ => {}
        }
    }
}
