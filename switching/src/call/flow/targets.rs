//! Dialling from a call flow: a step names numbers, the node resolves them to phones or trunks, and the flow continues
//! if none answers.

use std::net::SocketAddr;

use tandem_callflow::Event;
use tandem_media::plan::EndId;
use tandem_state::bounds::ATTEMPTS_MAX;
use tandem_state::{Attempt, AttemptEnd, CallDirection, CallId, Cause, LegDirection, LegId, Party};

use super::position::FlowPosition;
use super::{RINGBACK, UNNUMBERED};
use crate::call::failover::retarget::TargetRefresh;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::leg::{Leg, Stage};
use crate::call::setup::{SetupTarget, callee_leg};
use crate::call::{Call, Effect, Phase, Ringing};
use crate::machine::Now;
use crate::refusal;

/// A request to resolve numbers to the targets that a call in progress rings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolveRequest {
    /// The party on whose behalf the numbers are dialled.
    pub from: Party,
    /// The original caller, if `from` forwards or transfers that caller.
    pub original_caller: Option<Party>,
    /// The numbers, as `from` would dial them.
    pub to: Vec<String>,
    /// The caller has entered the PIN that outbound calls require.
    pub is_pin_verified: bool,
    /// `from` made this call and it has no trunk leg yet, so it must not be counted twice against `from`'s call limit.
    pub is_own_call: bool,
    /// Attended transfer: this call's ID and a leg of another call. The target is that leg's peer, whose dialog the new
    /// one replaces.
    pub replaces_leg: Option<(CallId, LegId)>,
    /// Free media ends for the targets, each with its local RTP address.
    pub ends: Vec<(EndId, SocketAddr)>,
}

/// The result of resolving one number.
#[derive(Debug, Clone)]
pub struct ResolvedTarget {
    pub to: Party,
    /// The targets to ring; empty if none is available.
    pub phones: Vec<SetupTarget>,
    /// The start of the call flow to which the number leads instead.
    pub position: Option<FlowPosition>,
    /// The failure cause if `phones` is empty.
    pub cause: Cause,
}

impl Call {
    pub(in crate::call) fn wait_for_targets(&mut self, now: Now, ring_ms: u64) {
        let ring_until_ms = now.steady_ms.saturating_add(ring_ms);
        self.phase = Phase::Dialling { ringing: Ringing::No, ring_until_ms };
    }

    /// Asks the node to resolve these numbers, so that their phones can be rung.
    pub(in crate::call) fn resolve_targets(&mut self, now: Now, to: Vec<String>, ring_ms: u64) {
        let until_ms = now.steady_ms.saturating_add(ring_ms);
        match &mut self.phase {
            // Other targets are already ringing.
            Phase::Dialling { ring_until_ms, .. } if self.callees.iter().any(Leg::is_open_attempt) => {
                *ring_until_ms = (*ring_until_ms).max(until_ms);
            }
            _ => {
                self.best_cause = Cause::Unreachable;
                self.early_media_leg = None;
                self.wait_for_targets(now, ring_ms);
                let is_up = self.caller.stage == Stage::Confirmed;
                if let Some(running) =
                    self.flow_state.as_mut().filter(|running| is_up && running.plays_ringback)
                {
                    running.play([RINGBACK.to_owned()].into_iter(), true);
                }
            }
        }
        let ends = self.free_ends();
        let replaces_leg =
            self.transfer.as_ref().and_then(|transfer| transfer.replaces).map(|leg| (self.id, leg));
        let payer = self.payer();
        let original_caller = payer.as_ref().map(|_| self.caller.party.clone());
        let from = payer.unwrap_or_else(|| self.from.clone());
        let is_pin_verified =
            self.flow_state.as_ref().is_some_and(|running| running.position.is_pin_protected());
        let is_internal = self.direction == CallDirection::Internal
            && self.legs_in_use().all(|leg| leg.trunk_line.is_none());
        let is_own_call = is_internal && from.number == self.from.number;
        self.emit(Effect::ResolveTargets(Box::new(ResolveRequest {
            from,
            original_caller,
            to,
            is_pin_verified,
            is_own_call,
            replaces_leg,
            ends,
        })));
    }

    /// The party that forwards or transfers the caller. Its permissions and limits apply to a resulting outbound call
    /// (decision 0044).
    fn payer(&self) -> Option<Party> {
        let redirected = self.flow_state.as_ref().and_then(|running| running.redirected.0.clone());
        let transferred = || self.transfer.as_ref().map(|transfer| transfer.transferor.clone());
        let by_flow = || {
            let position = &self.flow_state.as_deref()?.position;
            let is_paid_by_callee = position.is_paid_by_callee() || self.direction == CallDirection::Inbound;
            let first = if is_paid_by_callee { &self.to } else { &self.from };
            (!position.only_dials()).then(|| position.payer.as_ref().unwrap_or(first).clone())
        };
        // After a takeover, the payer is known only from earlier attempts.
        let before = || self.other_attempts.iter().rev().find_map(|attempt| attempt.by.clone());
        redirected.or_else(transferred).or_else(by_flow).or_else(before)
    }

    /// Drops the legs that have ended, and returns their media ends for reuse.
    pub(in crate::call) fn free_ends(&mut self) -> Vec<(EndId, SocketAddr)> {
        let is_done = |leg: &mut Leg| leg.is_over() && leg.pending_bye.is_none();
        let done: Vec<Leg> = self.callees.extract_if(.., is_done).collect();
        for leg in &done {
            self.discarded_legs.push(leg.id);
            self.emit(Effect::UnregisterLeg(leg.id));
        }
        self.spare_ends.extend(
            done.iter().flat_map(|leg| &leg.media.extra_streams).map(|line| (line.end, line.local_address)),
        );
        done.into_iter().map(|leg| (leg.media.end, leg.media.local_address)).collect()
    }

    /// Rings the resolved targets. Each number is a separate attempt.
    pub(in crate::call) fn on_targets_resolved(&mut self, now: Now, resolved: Vec<ResolvedTarget>) {
        let (Some(running), Phase::Dialling { .. }) = (self.flow_state.clone(), &self.phase) else { return };
        if let [ResolvedTarget { to, position: Some(position), .. }] = &resolved[..] {
            // If a tenant's flow is ringing other targets too, they keep ringing.
            let is_alone = running.position.only_dials();
            if is_alone || !self.callees.iter().any(Leg::is_open_attempt) {
                return self.jump_to_flow(now, to.clone(), position.clone());
            }
        }
        let first = self.callees.len();
        for ResolvedTarget { to, phones, position, cause } in resolved {
            let number = self.next_attempt();
            // Leave one attempt for a later local answer.
            if number >= ATTEMPTS_MAX {
                break;
            }
            if phones.is_empty() && refusal::weight(cause) >= refusal::weight(self.best_cause) {
                self.best_cause = cause;
            }
            let end = phones.is_empty().then_some(AttemptEnd { at: now.cluster, cause });
            let (start, answer, quality) = (now.cluster, None, None);
            let line = phones.first().and_then(|phone| phone.target.trunk_line.as_ref());
            // In an originated call, the party that Tandem called is responsible for the onward call.
            let is_called = self.caller.direction == LegDirection::Out;
            let maker = || self.payer().or_else(|| is_called.then(|| self.from.clone()));
            let is_external = line.is_some() || (to.number.starts_with('+') && position.is_none());
            let by = is_external.then(maker).flatten();
            let charge = line.and_then(|line| line.charge.clone());
            let brought = self.caller.trunk_line.as_ref().filter(|_| !is_called && !is_external);
            let trunk = line.or(brought).map(|line| line.trunk.clone()).unwrap_or_default();
            for phone in phones {
                let mut leg = callee_leg(&running.caller_identity, &running.domain, &to, &phone);
                leg.use_epoch_blocks(self.epoch);
                if running.requires_confirmation(&leg) || self.originate_to.is_some() {
                    // The leg is first connected to Tandem, so it is offered Tandem's codecs.
                    (leg.confirmation, leg.offers_own_codecs) = (AnswerConfirmation::Required, true);
                }
                self.callees.push(leg);
            }
            let attempt =
                Attempt { number, to, start, answer, end, quality, trunk, by, charge, carriers: Vec::new() };
            self.require_reservation(&attempt);
            self.other_attempts.push(attempt);
        }
        for index in first..self.callees.len() {
            self.send_invite(now, index);
        }
        self.propose_reservations();
        if !self.callees.iter().any(Leg::is_open_attempt) {
            return self.on_dial_failed(now, self.best_cause);
        }
        self.flow_state.iter_mut().for_each(|running| running.needs_checkpoint = true);
        self.checkpoint_progress();
    }

    /// Sends the caller into another call flow. No phone has to answer for that.
    fn jump_to_flow(&mut self, now: Now, to: Party, position: FlowPosition) {
        if !self.flow_state.as_mut().is_some_and(|running| running.count_jump(now)) {
            return self.finish(now, Cause::Unreachable);
        }
        let payer = if position.is_paid_by_callee() { Some(to.clone()) } else { self.payer() };
        let position = position.paid_by(payer.as_ref());
        self.release_callees(now, None, Cause::AnsweredElsewhere);
        self.end_unanswered_attempts(now, Cause::AnsweredElsewhere);
        if let Some(transfer) = &self.transfer {
            let number = transfer.transferor.number.clone();
            self.end_answered_attempts(now.cluster, |to| to.number == number);
        }
        // An unanswered caller is answered when the flow first plays something.
        let was_answered = self.caller.stage == Stage::Confirmed;
        let (number, answer) =
            if was_answered { (self.next_attempt(), Some(now.cluster)) } else { (UNNUMBERED, None) };
        let (start, trunk) = (now.cluster, self.attempt.trunk.clone());
        let own = Attempt {
            number,
            to,
            start,
            answer,
            end: None,
            quality: None,
            trunk,
            by: None,
            charge: None,
            carriers: Vec::new(),
        };
        let mut former = std::mem::replace(&mut self.attempt, own);
        if former.answer.is_none() {
            former.end.get_or_insert(AttemptEnd { at: now.cluster, cause: Cause::AnsweredElsewhere });
        }
        self.other_attempts.extend(Some(former).filter(|former| former.number != UNNUMBERED));
        match was_answered {
            true => self.phase = Phase::InFlow { until_ms: self.max_duration_deadline_ms(now) },
            false => self.wait_for_targets(now, self.settings.ring_ms),
        }
        self.complete_transfer(now);
        if let Some(running) = &mut self.flow_state {
            (running.position, running.redirected.0, running.needs_checkpoint) = (position, None, true);
        }
        self.run_step(now, Event::Started);
    }

    /// No target answered: a plain call ends, and a call flow continues.
    pub(in crate::call) fn on_dial_failed(&mut self, now: Now, cause: Cause) {
        if self.flow_state.is_none() {
            return self.finish(now, cause);
        }
        self.release_callees(now, None, cause);
        self.end_unanswered_attempts(now, cause);
        if self.transfer.is_some() {
            return self.on_transfer_failed(now, cause);
        }
        match self.caller.stage {
            Stage::Confirmed => self.phase = Phase::InFlow { until_ms: self.max_duration_deadline_ms(now) },
            _ => self.wait_for_targets(now, self.settings.ring_ms),
        }
        if let Some(running) = &mut self.flow_state {
            running.clip = running.clip.take().filter(|_| !running.plays_ringback);
            running.cause = Some(cause);
        }
        let is_pbx = self.flow_state.as_ref().is_some_and(|running| running.position.pbx().is_some());
        let outcome = match cause {
            // A PBX that rejects the number is not down.
            Cause::UnknownNumber if is_pbx => "declined",
            Cause::Busy => "busy",
            Cause::NoAnswer => "no_answer",
            Cause::Declined => "declined",
            _ => "unreachable",
        };
        self.run_step(now, Event::Unanswered(outcome));
    }

    /// Bridges an already answered caller to the leg that took the call. If their codecs differ, the caller gets a
    /// re-INVITE.
    pub(in crate::call) fn bridge_answered_caller(&mut self, now: Now, winner: LegId) {
        self.send_ack_if_due(winner);
        self.phase = Phase::Bridged { winner, until_ms: self.max_duration_deadline_ms(now) };
        self.flow_state = None;
        self.answer_pickup(now, winner);
        // A pickup leg was answered with the caller's codecs, but the caller may still be on hold.
        let other_sdp = self.leg_mut(winner).and_then(|leg| match leg.direction {
            LegDirection::Out => leg.media.remote.clone(),
            LegDirection::In => leg.media.local.clone(),
        });
        let needs_confirmation = self.leg_mut(winner).is_some_and(|leg| leg.direction == LegDirection::Out);
        let is_fine = |other_sdp: &str| match needs_confirmation {
            true => self.caller.is_compatible_with(other_sdp),
            false => !self.caller.is_put_on_hold(),
        };
        if let Some(other_sdp) = other_sdp.filter(|other_sdp| !is_fine(other_sdp)) {
            self.assign_extra_streams(self.caller.id, &other_sdp);
            self.caller.relay_sdp(&other_sdp);
            self.caller.reinvite_is_optional = true;
            self.caller.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
            self.send_due_refreshes(now);
        }
        self.set_media();
        self.complete_transfer(now);
    }
}
