//! Checkpoints: builds the commands that replicate a call's legs, attempts and call flow position through Raft, and
//! dispatches the outcomes of the call's proposals.

use std::collections::BTreeMap;

use tandem_state::bounds::INVITE_MAX;
use tandem_state::{
    AttemptEnd, BridgeRole, CallChange, CallNote, CallPhase, Cause, ClusterTime, Command, DialogRecord,
    Invite, LegId, LegRecord, MediaRecord, NewCall, Program, Refusal, Reply, Step, StepKind,
};

use crate::call::leg::{Hold, Leg, Stage};
use crate::call::{Call, Chore, Phase, Proposal, Ringing};
use crate::machine::Now;

/// Whether a background checkpoint, one that no SIP message waits for, is in flight.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum Telling {
    #[default]
    Nothing,
    Once,
    /// One is in flight and the call has changed since, so another must follow with this note.
    Again(Option<CallNote>),
}

impl Telling {
    /// Records that the checkpoint in flight, if any, misses a change.
    pub(in crate::call) fn outdate(&mut self, note: Option<CallNote>) {
        match *self {
            Telling::Nothing => {}
            Telling::Once => *self = Telling::Again(note),
            Telling::Again(before) => *self = Telling::Again(note.or(before)),
        }
    }
}

impl Call {
    /// Handles the outcome of a proposal; `None` if it is unknown.
    pub(in crate::call) fn proposed(
        &mut self,
        now: Now,
        what: Proposal,
        outcome: Option<Result<Reply, Refusal>>,
    ) {
        if matches!(outcome, Some(Err(Refusal::StaleCallEpoch { .. }))) {
            // Another node owns the call, and this node has not applied that entry yet.
            return self.lost_by_outcome();
        }
        if outcome.is_none() && matches!(what, Proposal::Answer | Proposal::Shape) {
            self.help_is_outdated(now);
        }
        match what {
            Proposal::Create => self.created(now, outcome),
            Proposal::Note => {}
            Proposal::Pay => self.pay_decided(now, outcome),
            Proposal::Stretch => self.stretched(outcome),
            Proposal::Shape => self.told(),
            Proposal::Answer => self.answer_recorded(now, outcome),
            Proposal::Exchange => self.exchange_recorded(now),
            Proposal::Move => self.move_decided(now, outcome),
            Proposal::End => self.end_recorded(now, outcome),
        }
    }

    /// Replicates the call's current state in the background. Only one checkpoint is in flight at a time, because an
    /// older one that commits after a newer one would undo it.
    pub(in crate::call) fn checkpoint(&mut self, note: Option<CallNote>) {
        if self.is_unlogged() {
            return;
        }
        if self.telling == Telling::Nothing {
            self.telling = Telling::Once;
            return self.propose_checkpoint(Proposal::Shape, self.change(note));
        }
        self.telling.outdate(note);
    }

    /// Proposes the answer or the next checkpoint, if either was waiting for the one that was in flight.
    pub(in crate::call) fn told(&mut self) {
        match (std::mem::take(&mut self.telling), &self.phase) {
            (_, Phase::Answering { .. } | Phase::Greeting { is_told: false }) => self.propose_answer(),
            (Telling::Again(note), Phase::Dialling { .. } | Phase::Served { .. } | Phase::Talking { .. }) => {
                self.checkpoint(note);
            }
            _ => {}
        }
    }

    pub(in crate::call) fn propose_checkpoint(&mut self, what: Proposal, change: CallChange) {
        let command = Command::Checkpoint { call: self.id, epoch: self.epoch, change };
        self.put(Chore::Propose { what, command: Box::new(command) });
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
            change: self.begun(),
        };
        Command::CreateCall { node_epoch: self.node_epoch, call, invite: self.kept_invite() }
    }

    /// The call's state for `CreateCall`. The ringing legs are included only if the INVITE is replicated too, because a
    /// successor cannot use them without it.
    pub(in crate::call) fn begun(&self) -> CallChange {
        // An emergency call may be answered before Raft can commit its creation.
        if matches!(self.phase, Phase::Greeting { .. } | Phase::Talking { .. }) {
            return self.change(Some(CallNote::Answered));
        }
        let ringing = self.callees.iter().filter(|leg| self.keeps_invite && leg.is_open_attempt());
        CallChange {
            phase: Some(CallPhase::Trying),
            legs: std::iter::once(&self.caller).chain(ringing).map(|leg| self.leg_record(leg)).collect(),
            legs_gone: self.gone.clone(),
            attempts: self.attempts().cloned().collect(),
            ..CallChange::default()
        }
    }

    fn kept_invite(&self) -> Option<Invite> {
        let Stage::Invited { invite, .. } = &self.caller.stage else { return None };
        let bytes = invite.bytes();
        (self.keeps_invite && bytes.len() <= INVITE_MAX).then(|| Invite::from(bytes.as_ref()))
    }

    /// The call's current state, for a checkpoint.
    pub(in crate::call) fn change(&self, note: Option<CallNote>) -> CallChange {
        let talking = self.winner();
        let ringing = self.callees.iter().filter(|leg| self.running.is_some() && leg.is_open_attempt());
        let legs = std::iter::once(&self.caller).chain(talking).chain(ringing);
        CallChange {
            phase: Some(self.recorded_phase()),
            legs: legs.map(|leg| self.leg_record(leg)).collect(),
            legs_gone: self.losers(),
            attempts: self.known_attempts().cloned().collect(),
            // The call flow ends when a phone answers.
            program: (self.running.is_some() || !self.tries.is_empty()).then(|| self.program()),
            bridge: self.bridge(),
            note,
            ..CallChange::default()
        }
    }

    fn bridge(&self) -> Option<BTreeMap<LegId, BridgeRole>> {
        let is_answered = self.is_served() || matches!(self.phase, Phase::Greeting { .. });
        let alone = || is_answered.then(|| [(self.caller.id, BridgeRole::Talk)].into());
        self.winner().map(|winner| bridge(&self.caller, winner)).or_else(alone)
    }

    /// The legs to remove from the replicated state, mostly those that lost to the winner. Removal is idempotent.
    fn losers(&self) -> Vec<LegId> {
        let winner = self.winner().map(|leg| leg.id);
        if !self.keeps_invite || (winner.is_none() && self.running.is_none()) {
            return Vec::new();
        }
        let has_lost = |leg: &&Leg| {
            // The transferor's leg stays, because a successor has to signal to it too.
            let waits = self.has_transferred(leg.id) && leg.stage == Stage::Confirmed;
            Some(leg.id) != winner && (winner.is_some() || !leg.is_open_attempt()) && !waits
        };
        let others = self.callees.iter().filter(has_lost).map(|leg| leg.id);
        others.chain(self.gone.iter().copied()).collect()
    }

    /// A change that only sets the phase to ringing.
    pub(in crate::call) fn ringing_change(&self) -> CallChange {
        CallChange { phase: Some(CallPhase::Ringing), note: Some(CallNote::Ringing), ..CallChange::default() }
    }

    /// The last change: all attempts with their end times and causes.
    pub(in crate::call) fn final_change(&self) -> CallChange {
        CallChange { attempts: self.attempts().cloned().collect(), ..CallChange::default() }
    }

    /// Ends the current attempt. If it has already ended, the first cause is kept.
    pub(in crate::call) fn end_attempt(&mut self, at: ClusterTime, cause: Cause) {
        self.attempt.end.get_or_insert(AttemptEnd { at, cause });
    }

    pub(in crate::call) fn winner(&self) -> Option<&Leg> {
        let (Phase::Answering { winner } | Phase::Talking { winner, .. }) = self.phase else { return None };
        self.callees.iter().find(|leg| leg.id == winner)
    }

    fn recorded_phase(&self) -> CallPhase {
        match self.phase {
            Phase::Dialling { .. } | Phase::Served { .. } if self.is_served() && self.is_held() => {
                CallPhase::Held
            }
            Phase::Dialling { .. } if self.is_served() => CallPhase::Answered,
            Phase::Dialling { ringing: Ringing::No, .. } => CallPhase::Trying,
            Phase::Dialling { .. } => CallPhase::Ringing,
            Phase::Greeting { .. }
            | Phase::Served { .. }
            | Phase::Answering { .. }
            | Phase::Talking { .. }
            | Phase::Ending { .. }
            | Phase::Over => {
                let held =
                    self.caller.hold == Hold::Held || self.winner().is_some_and(|w| w.hold == Hold::Held);
                if held { CallPhase::Held } else { CallPhase::Answered }
            }
        }
    }

    fn program(&self) -> Program {
        let is_taken = self.winner().is_some();
        if let Some(running) = self.running.as_ref().filter(|_| !is_taken) {
            return running.record();
        }
        let ring_until = self.start.plus_ms(self.settings.ring_ms);
        let dial = StepKind::Dial { number: self.to.number.clone(), ring_until };
        Program {
            flow: String::new(),
            path: vec![Step { id: "dial".into(), kind: dial }],
            recorded: 0,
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
            answered: leg.answered,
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
            },
            trunk: leg.line.as_ref().map(|line| line.trunk.clone()).unwrap_or_default(),
        }
    }
}

fn bridge(caller: &Leg, winner: &Leg) -> BTreeMap<LegId, BridgeRole> {
    [(caller.id, BridgeRole::Talk), (winner.id, BridgeRole::Talk)].into()
}
