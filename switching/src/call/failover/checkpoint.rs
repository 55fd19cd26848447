//! Checkpoints: builds the commands that replicate a call's legs, attempts and call flow position through Raft, and
//! dispatches the outcomes of the call's proposals.

use std::collections::BTreeMap;

use tandem_state::bounds::INVITE_MAX;
use tandem_state::{
    AttemptEnd, BridgeRole, CallChange, CallEvent, CallPhase, Cause, ClusterTime, Command, DialogRecord,
    Invite, LegDirection, LegId, LegRecord, MediaRecord, NewCall, Program, ProgramStep, Refusal, Reply,
    StepKind,
};

use crate::call::leg::{Hold, Leg, Stage};
use crate::call::{Call, Effect, Phase, Proposal, Ringing};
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
        if outcome.is_none() && matches!(kind, Proposal::Answer | Proposal::Checkpoint) {
            self.schedule_emergency_retry(now);
        }
        if matches!((kind, &outcome), (Proposal::Answer | Proposal::Checkpoint, Some(Ok(_)))) {
            self.is_answer_uncommitted = false;
        }
        match kind {
            Proposal::Create => self.on_create_outcome(now, outcome),
            Proposal::Ringing => {}
            Proposal::Reserve => self.on_reservation_outcome(now, outcome),
            Proposal::Extend => self.on_reservation_extended(outcome),
            Proposal::Checkpoint => self.on_checkpoint_done(),
            Proposal::Answer => self.on_answer_outcome(now, outcome),
            Proposal::Exchange => self.on_exchange_outcome(now),
            Proposal::Move => self.on_move_outcome(now, outcome),
            Proposal::End => self.on_end_outcome(now, outcome),
        }
    }

    /// Replicates the call's current state in the background. Only one checkpoint is in flight at a time, because an
    /// older one that commits after a newer one would undo it.
    pub(in crate::call) fn checkpoint(&mut self, note: Option<CallEvent>) {
        if self.is_unreplicated_emergency() {
            return;
        }
        if self.checkpoint_state == CheckpointState::Idle {
            self.checkpoint_state = CheckpointState::InFlight;
            return self.propose_checkpoint(Proposal::Checkpoint, self.current_change(note));
        }
        self.checkpoint_state.mark_outdated(note);
    }

    /// Replicates the host from which a party's RTP comes, so that a successor does not wait before it accepts it.
    pub(in crate::call) fn remember_rtp_host(
        &mut self,
        end: tandem_media::plan::EndId,
        host: std::net::IpAddr,
    ) {
        let mut legs = std::iter::once(&mut self.caller).chain(&mut self.callees);
        let Some(leg) = legs.find(|leg| leg.media.end == end && !leg.is_over()) else { return };
        if leg.media.rtp_host.replace(host) != Some(host) && self.is_answered() {
            self.checkpoint(None);
        }
    }

    /// Proposes the answer or the next checkpoint, if either was waiting for the one that was in flight.
    pub(in crate::call) fn on_checkpoint_done(&mut self) {
        match (std::mem::take(&mut self.checkpoint_state), &self.phase) {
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

    pub(in crate::call) fn propose_checkpoint(&mut self, kind: Proposal, change: CallChange) {
        let command = Command::Checkpoint { call: self.id, epoch: self.epoch, change };
        self.emit(Effect::Propose { kind, command: Box::new(command) });
    }

    /// The `CreateCall` command, which adds the call to the replicated state.
    pub(in crate::call) fn create_command(&self) -> Command {
        let call = NewCall {
            id: self.id,
            interaction: self.interaction,
            tenant: self.tenant,
            owner: self.node,
            direction: self.direction,
            from: self.from.clone(),
            to: self.to.clone(),
            start: self.start,
            program: self.program(),
            change: self.initial_change(),
        };
        Command::CreateCall { node_epoch: self.node_epoch, call, invite: self.replicated_invite() }
    }

    /// The call's state for `CreateCall`. The ringing legs are included only if the INVITE is replicated too, because a
    /// successor cannot use them without it.
    pub(in crate::call) fn initial_change(&self) -> CallChange {
        // An emergency call may be answered before Raft can commit its creation.
        if matches!(self.phase, Phase::AnsweringLocally { .. } | Phase::Bridged { .. }) {
            return self.current_change(Some(CallEvent::Answered));
        }
        let ringing = self.callees.iter().filter(|leg| self.replicates_invite && leg.is_open_attempt());
        CallChange {
            phase: Some(CallPhase::Trying),
            verification: self.caller.verification(),
            legs: std::iter::once(&self.caller).chain(ringing).map(|leg| self.leg_record(leg)).collect(),
            legs_removed: self.discarded_legs.clone(),
            attempts: self.attempts().cloned().collect(),
            ..CallChange::default()
        }
    }

    fn replicated_invite(&self) -> Option<Invite> {
        let Stage::Invited { invite, .. } = &self.caller.stage else { return None };
        let bytes = invite.bytes();
        (self.replicates_invite && bytes.len() <= INVITE_MAX).then(|| Invite::from(bytes.as_ref()))
    }

    /// The call's current state, for a checkpoint.
    pub(in crate::call) fn current_change(&self, event: Option<CallEvent>) -> CallChange {
        let bridged = self.winner();
        let dials = self.flow_state.is_some() || self.is_handing_over();
        let ringing = self.callees.iter().filter(|leg| dials && leg.is_open_attempt());
        let legs = std::iter::once(&self.caller).chain(bridged).chain(ringing);
        CallChange {
            phase: Some(self.replicated_phase()),
            verification: self.caller.verification(),
            legs: legs.map(|leg| self.leg_record(leg)).collect(),
            legs_removed: self.losers(),
            attempts: self.checkpoint_attempts().cloned().collect(),
            // The call flow ends when a phone answers.
            program: (self.flow_state.is_some() || !self.other_attempts.is_empty()).then(|| self.program()),
            bridge: self.bridge(),
            event,
            ..CallChange::default()
        }
    }

    fn bridge(&self) -> Option<BTreeMap<LegId, BridgeRole>> {
        let is_answered = self.is_in_flow() || matches!(self.phase, Phase::AnsweringLocally { .. });
        let alone = || is_answered.then(|| [(self.caller.id, BridgeRole::Talk)].into());
        self.winner().map(|winner| bridge(&self.caller, winner)).or_else(alone)
    }

    /// The legs to remove from the replicated state, mostly those that lost to the winner. Removal is idempotent.
    fn losers(&self) -> Vec<LegId> {
        let winner = self.winner().map(|leg| leg.id);
        if !self.replicates_invite {
            return Vec::new();
        }
        if winner.is_none() && self.flow_state.is_none() {
            // A transferor that a semi-attended transfer has replaced.
            let replaced =
                self.callees.iter().filter(|leg| leg.direction == LegDirection::In && leg.is_over());
            return replaced.map(|leg| leg.id).collect();
        }
        let has_lost = |leg: &&Leg| {
            // The transferor's leg stays, because a successor has to signal to it too.
            let is_leaving = self.is_transferor(leg.id) || self.is_left_by_handover(leg.id);
            let is_handover_target = leg.control.is_handover_target && leg.is_open_attempt();
            let waits = (is_leaving && leg.stage == Stage::Confirmed) || is_handover_target;
            Some(leg.id) != winner && (winner.is_some() || !leg.is_open_attempt()) && !waits
        };
        let others = self.callees.iter().filter(has_lost).map(|leg| leg.id);
        others.chain(self.discarded_legs.iter().copied()).collect()
    }

    /// A change that only sets the phase to ringing.
    pub(in crate::call) fn ringing_change(&self) -> CallChange {
        CallChange {
            phase: Some(CallPhase::Ringing),
            event: Some(CallEvent::Ringing),
            ..CallChange::default()
        }
    }

    /// The last change: all attempts with their end times and causes.
    pub(in crate::call) fn final_change(&self) -> CallChange {
        let (attempts, faults) = (self.attempts().cloned().collect(), self.media_faults());
        CallChange { attempts, faults, ..CallChange::default() }
    }

    /// Ends the current attempt. If it has already ended, the first cause is kept.
    pub(in crate::call) fn end_attempt(&mut self, at: ClusterTime, cause: Cause) {
        self.attempt.end.get_or_insert(AttemptEnd { at, cause });
    }

    pub(in crate::call) fn winner(&self) -> Option<&Leg> {
        let (Phase::Answering { winner } | Phase::Bridged { winner, .. }) = self.phase else { return None };
        self.callees.iter().find(|leg| leg.id == winner)
    }

    fn replicated_phase(&self) -> CallPhase {
        match self.phase {
            Phase::Dialling { .. } | Phase::InFlow { .. } if self.is_in_flow() && self.is_held() => {
                CallPhase::Held
            }
            Phase::Dialling { .. } if self.is_in_flow() => CallPhase::Answered,
            Phase::Dialling { ringing: Ringing::No, .. } => CallPhase::Trying,
            Phase::Dialling { .. } => CallPhase::Ringing,
            Phase::AnsweringLocally { .. }
            | Phase::InFlow { .. }
            | Phase::Answering { .. }
            | Phase::Bridged { .. }
            | Phase::Ending { .. }
            | Phase::Over => {
                if self.is_held() {
                    CallPhase::Held
                } else {
                    CallPhase::Answered
                }
            }
        }
    }

    fn program(&self) -> Program {
        let is_taken = self.winner().is_some();
        if let Some(running) = self.flow_state.as_ref().filter(|_| !is_taken) {
            return running.to_program();
        }
        let ring_until = self.start.plus_ms(self.settings.ring_ms);
        let dial = StepKind::Dial { number: self.to.number.clone(), ring_until };
        Program {
            flow: String::new(),
            path: vec![ProgramStep { id: "dial".into(), kind: dial }],
            recordings_done: 0,
            payer: None,
        }
    }

    fn leg_record(&self, leg: &Leg) -> LegRecord {
        let dialog = &leg.dialog;
        LegRecord {
            id: leg.id,
            call: self.id,
            direction: leg.direction,
            party: leg.party.clone(),
            flow: leg.flow.clone(),
            held: leg.hold == Hold::Held,
            control: (leg.control != Default::default()).then(|| Box::new(leg.control.clone())),
            answered: leg.answered,
            user_agent: leg.user_agent.clone(),
            dialog: DialogRecord {
                call_id: dialog.call_id.to_string(),
                local: dialog.local.to_string(),
                remote: dialog.remote.to_string(),
                contact: leg.contact(),
                route_set: dialog.route_set.iter().map(ToString::to_string).collect(),
                remote_target: dialog.remote_target.to_string(),
                local_cseq: dialog.local_cseq,
                remote_cseq: dialog.remote_cseq.unwrap_or_default(),
            },
            media: MediaRecord {
                // A ringing leg needs no stored SDP: a successor sends a new offer.
                local_sdp: leg
                    .media
                    .local
                    .as_deref()
                    .filter(|_| !leg.is_open_attempt())
                    .unwrap_or_default()
                    .to_owned(),
                remote_sdp: leg.media.remote.as_deref().unwrap_or_default().to_owned(),
                session_id: leg.media.session_id,
                session_version: leg.media.version,
                codec: leg.media.codec.clone(),
                rtp_host: leg.media.rtp_host,
            },
            trunk: leg.trunk_line.as_ref().map(|line| line.trunk.clone()).unwrap_or_default(),
        }
    }
}

fn bridge(caller: &Leg, winner: &Leg) -> BTreeMap<LegId, BridgeRole> {
    [(caller.id, BridgeRole::Talk), (winner.id, BridgeRole::Talk)].into()
}
