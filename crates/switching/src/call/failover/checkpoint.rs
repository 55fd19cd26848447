//! Checkpoints: replicates a call's [record](super::record) through Raft, and dispatches the outcomes of the call's
//! proposals.

use tandem_state::{CallChange, CallEvent, CallPhase, Command, Refusal, Reply};

use crate::call::legs::{Due, Legs};
use crate::call::{Call, Creation, Effect, Phase, Proposal};
use crate::machine::Now;

/// Whether a background checkpoint, one that no SIP message waits for, is in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum CheckpointState {
    #[default]
    Idle,
    InFlight,
    /// One is in flight and the call has changed since, so another must follow with this note.
    Outdated(Option<CallEvent>),
}

impl CheckpointState {
    /// Records that the checkpoint in flight, if any, misses a change.
    pub(in crate::call) fn mark_outdated(&mut self, note: Option<CallEvent>) {
        match *self {
            CheckpointState::Idle => {}
            CheckpointState::InFlight => *self = CheckpointState::Outdated(note),
            CheckpointState::Outdated(before) => *self = CheckpointState::Outdated(note.or(before)),
        }
    }
}

impl Legs {
    /// Replicates the host from which a party's RTP comes, so that a successor does not wait before it accepts it.
    pub(in crate::call) fn remember_rtp_host(
        &mut self,
        end: tandem_media::plan::EndId,
        host: std::net::IpAddr,
    ) {
        let Some(leg) = self.all_mut().find(|leg| leg.media.end == end && !leg.is_over()) else { return };
        if leg.media.rtp_host.replace(host) != Some(host) && self.is_answered() {
            self.request(Due::Checkpoint(None));
        }
    }

    pub(in crate::call) fn propose_checkpoint(&mut self, kind: Proposal, change: CallChange) {
        if !change.legs.is_empty() {
            self.held_invites.note_proposed();
        }
        let change = CallChange { provenance: self.later_provenance(), ..change };
        let command = Command::Checkpoint { call: self.info.id, epoch: self.info.epoch, change };
        self.emit(Effect::Propose { kind, command: Box::new(command) });
    }

    /// The provenance of a leg to a carrier, which the call may have dialled after its creation. The state keeps the
    /// first one. An inbound call has its own, so it needs only the name of a screening rule that has matched.
    pub(super) fn later_provenance(&self) -> Option<Box<tandem_state::calls::Provenance>> {
        let is_inbound = self.info.direction == tandem_state::CallDirection::Inbound;
        let legs = std::iter::once(&self.caller).filter(|_| !is_inbound).chain(self.callees.iter());
        let mut all = legs.filter_map(|leg| leg.trunk()?.provenance.as_ref());
        all.find(|one| !is_inbound || !one.screened_by.is_empty()).cloned()
    }

    /// A change that only sets the phase to ringing.
    pub(in crate::call) fn ringing_change(&self) -> CallChange {
        CallChange {
            phase: Some(CallPhase::Ringing),
            event: Some(CallEvent::Ringing),
            ..CallChange::default()
        }
    }
}

impl Call {
    /// Handles the outcome of a proposal; `None` if it is unknown.
    pub(in crate::call) fn on_proposal_outcome(
        &mut self,
        now: Now,
        kind: Proposal,
        outcome: Option<Result<Reply, Refusal>>,
    ) {
        if matches!(outcome, Some(Err(Refusal::StaleCallEpoch { .. }))) && !self.outlives_its_lease() {
            // Another node owns the call, and this node has not applied that entry yet.
            return self.on_ownership_lost_by_outcome();
        }
        if matches!(kind, Proposal::Answer | Proposal::Checkpoint) {
            self.emergency.on_checkpoint_outcome(&self.legs, now, outcome.as_ref());
        }
        match kind {
            Proposal::Create => self.on_create_outcome(now, outcome),
            Proposal::Ringing => {}
            Proposal::Reserve => self.on_reservation_outcome(now, outcome),
            Proposal::Extend => self.attempts.on_reservation_extended(outcome),
            Proposal::Checkpoint => {
                self.dismiss_supervisors();
                self.on_checkpoint_done();
            }
            Proposal::Answer => {
                let next = self.early_answer.on_outcome(outcome, self.legs.creation == Creation::Pending);
                self.go_on_with_answer(now, next);
            }
            Proposal::Exchange => self.offers.on_outcome(&mut self.legs, now),
            Proposal::Move => self.on_move_outcome(now, outcome),
            Proposal::End => self.on_end_outcome(now, outcome),
        }
    }

    /// Replicates the call's current state in the background. Only one checkpoint is in flight at a time, because an
    /// older one that commits after a newer one would undo it.
    pub(in crate::call) fn checkpoint(&mut self, note: Option<CallEvent>) {
        if self.legs.is_unreplicated_emergency() {
            return;
        }
        if self.checkpoint_state == CheckpointState::Idle {
            self.checkpoint_state = CheckpointState::InFlight;
            return self.legs.propose_checkpoint(Proposal::Checkpoint, self.record().current_change(note));
        }
        self.checkpoint_state.mark_outdated(note);
    }

    /// Proposes the answer or the next checkpoint, if either was waiting for the one that was in flight.
    pub(in crate::call) fn on_checkpoint_done(&mut self) {
        match (std::mem::take(&mut self.checkpoint_state), &self.legs.phase) {
            (_, Phase::Answering { .. } | Phase::AnsweringLocally { is_proposed: false }) => {
                self.propose_answer()
            }
            (
                CheckpointState::Outdated(note),
                Phase::Dialling { .. } | Phase::InFlow { .. } | Phase::Bridged { .. },
            ) => {
                self.checkpoint(note);
            }
            _ => {}
        }
    }
}
