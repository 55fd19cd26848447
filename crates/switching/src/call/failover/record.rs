//! Describes a call for the replicated state: its legs, attempts and call flow position.

use std::collections::BTreeMap;

use tandem_state::bounds::INVITE_MAX;
use tandem_state::calls::Measured;
use tandem_state::calls::Trail;
use tandem_state::{
    BridgeRole, CallChange, CallEvent, CallPhase, Cause, Command, Invite, LegDirection, LegId, LegRecord,
    NewCall, Program, ProgramStep, RefusedCall, StepKind,
};

use super::commit_gate::CommitGate;
use crate::call::attempts::Attempts;
use crate::call::diagnosis::Diagnosis;
use crate::call::features::mobile::Mobility;
use crate::call::features::transfer::Transfers;
use crate::call::flow::FlowRunner;
use crate::call::leg::{Leg, Stage};
use crate::call::legs::Legs;
use crate::call::{Call, Phase, Ringing};

/// The parts of a call that its replicated record follows from.
pub(in crate::call) struct CallRecord<'a> {
    legs: &'a Legs,
    attempts: &'a Attempts,
    flow: &'a FlowRunner,
    transfers: &'a Transfers,
    mobility: &'a Mobility,
    diagnosis: &'a Diagnosis,
    commit_gate: &'a CommitGate,
}

impl Call {
    pub(in crate::call) fn record(&self) -> CallRecord<'_> {
        let Call { legs, attempts, flow, transfers, mobility, diagnosis, commit_gate, .. } = self;
        CallRecord { legs, attempts, flow, transfers, mobility, diagnosis, commit_gate }
    }
}

fn bridge(caller: &Leg, winner: &Leg) -> BTreeMap<LegId, BridgeRole> {
    [(caller.id, BridgeRole::Talk), (winner.id, BridgeRole::Talk)].into()
}

impl CallRecord<'_> {
    pub(in crate::call) fn refused_call(&self) -> RefusedCall {
        RefusedCall {
            id: self.legs.info.id,
            tenant: self.legs.info.tenant,
            direction: self.legs.info.direction,
            from: self.legs.info.from.clone(),
            to: self.legs.info.to.clone(),
            start: self.legs.info.start,
            cause: self.attempts.current.end.as_ref().map_or(Cause::Internal, |end| end.cause),
            faults: self.diagnosis.media_faults(self.legs, self.attempts).into_values().flatten().collect(),
            answer: self.attempts.current.answer.filter(|_| self.legs.info.is_emergency),
            end: self.attempts.current.end.as_ref().map(|end| end.at).filter(|_| self.legs.info.is_emergency),
            verification: self.legs.caller.verification(),
            trunk: match self.legs.info.is_emergency {
                true => self.attempts.current.trunk.clone(),
                false => self.attempts.inbound_trunk(self.legs),
            },
            dialled: self.legs.timeline.dialled().to_owned(),
            measured: self.measured(),
            provenance: self.provenance(),
        }
    }

    /// That of the carrier's call, or else of the first call to a carrier.
    fn provenance(&self) -> Option<Box<tandem_state::calls::Provenance>> {
        std::iter::once(&self.legs.caller)
            .chain(self.legs.callees.iter())
            .find_map(|leg| leg.trunk()?.provenance.clone())
    }

    fn measured(&self) -> Option<Box<Measured>> {
        let attempt = &self.attempts.current;
        let measured = || Box::new(Measured { quality: attempt.quality, carriers: attempt.carriers.clone() });
        self.legs.info.is_emergency.then(measured)
    }

    /// The `CreateCall` command, which adds the call to the replicated state.
    pub(in crate::call) fn create_command(&self) -> Command {
        let call = NewCall {
            id: self.legs.info.id,
            interaction: self.legs.info.interaction,
            tenant: self.legs.info.tenant,
            owner: self.legs.info.node,
            direction: self.legs.info.direction,
            from: self.legs.info.from.clone(),
            to: self.legs.info.to.clone(),
            start: self.legs.info.start,
            program: self.program(),
            change: CallChange { provenance: self.provenance(), ..self.initial_change() },
        };
        Command::CreateCall { node_epoch: self.legs.info.node_epoch, call, invite: self.replicated_invite() }
    }

    /// The call's state for `CreateCall`. The ringing legs are included only if the INVITE is replicated too, because a
    /// successor cannot use them without it.
    pub(in crate::call) fn initial_change(&self) -> CallChange {
        // An emergency call may be answered before Raft can commit its creation.
        if matches!(self.legs.phase, Phase::AnsweringLocally { .. } | Phase::Bridged { .. }) {
            return self.current_change(Some(CallEvent::Answered));
        }
        let ringing =
            self.legs.callees.iter().filter(|leg| self.legs.info.replicates_invite && leg.is_open_attempt());
        CallChange {
            phase: Some(CallPhase::Trying),
            verification: self.legs.caller.verification(),
            inbound_rate: self.legs.caller.trunk().and_then(|line| line.inbound_rate()),
            legs: std::iter::once(&self.legs.caller).chain(ringing).map(|leg| self.leg_record(leg)).collect(),
            legs_removed: self.legs.discarded_legs.clone(),
            attempts: self.attempts.all().cloned().collect(),
            timeline: self.legs.timeline.for_change(),
            trail: self.trail(),
            ..CallChange::default()
        }
    }

    fn replicated_invite(&self) -> Option<Invite> {
        let Stage::Invited { invite, .. } = self.legs.caller.dialog.stage() else { return None };
        let bytes = invite.bytes();
        (self.legs.info.replicates_invite && bytes.len() <= INVITE_MAX).then(|| Invite::from(bytes.as_ref()))
    }

    /// The call's current state, for a checkpoint.
    pub(in crate::call) fn current_change(&self, event: Option<CallEvent>) -> CallChange {
        let bridged = self.legs.winner();
        let is_ringing = bridged.is_none() && self.legs.info.replicates_invite;
        let dials = is_ringing || self.flow.is_running() || self.mobility.is_active();
        let ringing = self.legs.callees.iter().filter(|leg| dials && leg.is_open_attempt());
        let legs = std::iter::once(&self.legs.caller).chain(bridged).chain(ringing);
        CallChange {
            phase: Some(self.replicated_phase()),
            verification: self.legs.caller.verification(),
            legs: legs.map(|leg| self.leg_record(leg)).collect(),
            legs_removed: self.losers(),
            attempts: self.attempts.for_checkpoint().cloned().collect(),
            // The call flow ends when a phone answers.
            program: (self.flow.is_running() || !self.attempts.others.is_empty()).then(|| self.program()),
            bridge: self.bridge(),
            timeline: self.legs.timeline.for_change(),
            trail: self.trail(),
            event,
            ..CallChange::default()
        }
    }

    /// How the caller came to the call flow, or else to the phone that rings or talks.
    fn trail(&self) -> Option<Box<Trail>> {
        let diversions = match (self.legs.winner(), self.flow.position()) {
            (Some(winner), _) => winner.diversions(),
            (None, Some(position)) => position.diversions.as_slice(),
            (None, None) => self.legs.callees.first().map(Leg::diversions).unwrap_or_default(),
        };
        let origin = self.transfers.origin().filter(|_| self.legs.winner().is_none());
        let origin_diversions = origin.map(|origin| origin.diversions.clone()).unwrap_or_default();
        let origin = origin.map(|origin| origin.to_program(origin.recordings_done));
        (!diversions.is_empty() || origin.is_some())
            .then(|| Box::new(Trail { diversions: diversions.to_vec(), origin, origin_diversions }))
    }

    fn bridge(&self) -> Option<BTreeMap<LegId, BridgeRole>> {
        let is_answered = self.legs.is_in_flow() || matches!(self.legs.phase, Phase::AnsweringLocally { .. });
        let alone = || is_answered.then(|| [(self.legs.caller.id, BridgeRole::Talk)].into());
        self.legs.winner().map(|winner| bridge(&self.legs.caller, winner)).or_else(alone)
    }

    /// The legs to remove from the replicated state, mostly those that lost to the winner. Removal is idempotent.
    fn losers(&self) -> Vec<LegId> {
        let winner = self.legs.winner().map(|leg| leg.id);
        if !self.legs.info.replicates_invite {
            return Vec::new();
        }
        if winner.is_none() && !self.flow.is_running() {
            // A transferor that a semi-attended transfer has replaced.
            let replaced =
                self.legs.callees.iter().filter(|leg| leg.direction == LegDirection::In && leg.is_over());
            return replaced.map(|leg| leg.id).collect();
        }
        let has_lost = |leg: &&Leg| {
            // The transferor's leg stays, because a successor has to signal to it too.
            let is_leaving = self.transfers.is_transferor(leg.id) || self.mobility.has_left(leg.id);
            let is_handover_target = leg.control.is_handover_target && leg.is_open_attempt();
            let waits = (is_leaving && leg.dialog.is_confirmed())
                || is_handover_target
                || self.commit_gate.holds_bye(leg, &self.legs.outputs);
            Some(leg.id) != winner && (winner.is_some() || !leg.is_open_attempt()) && !waits
        };
        let others = self.legs.callees.iter().filter(has_lost).map(|leg| leg.id);
        others.chain(self.legs.discarded_legs.iter().copied()).collect()
    }

    /// The last change: all attempts with their end times and causes.
    pub(in crate::call) fn final_change(&self) -> CallChange {
        let (attempts, faults) =
            (self.attempts.all().cloned().collect(), self.diagnosis.media_faults(self.legs, self.attempts));
        let media = self.diagnosis.party_media(self.legs, self.attempts);
        CallChange {
            attempts,
            faults,
            media,
            provenance: self.legs.later_provenance(),
            timeline: self.legs.timeline.for_change(),
            ..CallChange::default()
        }
    }

    fn replicated_phase(&self) -> CallPhase {
        match self.legs.phase {
            Phase::Dialling { .. } | Phase::InFlow { .. }
                if self.legs.is_in_flow() && self.legs.is_held() =>
            {
                CallPhase::Held
            }
            Phase::Dialling { .. } if self.legs.is_in_flow() => CallPhase::Answered,
            Phase::Dialling { ringing: Ringing::No, .. } => CallPhase::Trying,
            Phase::Dialling { .. } => CallPhase::Ringing,
            Phase::AnsweringLocally { .. }
            | Phase::InFlow { .. }
            | Phase::Answering { .. }
            | Phase::Bridged { .. }
            | Phase::Ending { .. }
            | Phase::Over => {
                if self.legs.is_held() {
                    CallPhase::Held
                } else {
                    CallPhase::Answered
                }
            }
        }
    }

    fn program(&self) -> Program {
        if let Some(program) = self.legs.winner().is_none().then(|| self.flow.program()).flatten() {
            return program;
        }
        let ring_until = self.legs.info.start.plus_ms(self.legs.ring_ms());
        let dial = StepKind::Dial { number: self.legs.info.to.number.clone(), ring_until };
        Program {
            flow: String::new(),
            path: vec![ProgramStep { id: "dial".into(), kind: dial }],
            recordings_done: 0,
            payer: None,
        }
    }

    fn leg_record(&self, leg: &Leg) -> LegRecord {
        LegRecord {
            id: leg.id,
            call: self.legs.info.id,
            direction: leg.direction,
            party: leg.party.to_party(),
            flow: leg.path.flow().clone(),
            held: leg.holds(),
            control: leg.control.record(),
            answered: leg.dialog.answered(),
            user_agent: leg.party.user_agent().to_owned(),
            dialog: leg.dialog.record(leg.contact(), &leg.invite),
            media: leg.media.record(leg.is_open_attempt()),
            trunk: leg.trunk().map(|line| line.trunk.clone()).unwrap_or_default(),
        }
    }
}
