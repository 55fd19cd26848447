//! Dialling from a call flow: a step names numbers, the node resolves them to phones or trunks, and the flow continues
//! if none answers.

use std::net::{IpAddr, SocketAddr};

use tandem_callflow::{Event, Forwarding};
use tandem_media::plan::EndId;
use tandem_state::calls::{CallLabel, Decision, DecisionKind, Diversion, DiversionReason};
use tandem_state::{Attempt, AttemptEnd, CallDirection, CallId, Cause, LegDirection, LegId, Party};

use super::RINGBACK;
use super::position::FlowPosition;
use crate::call::attempts::Attempts;
use crate::call::features::transfer::Transfers;
use crate::call::flow::FlowRunner;
use crate::call::leg::{Feature, Leg, Stage};
use crate::call::legs::Legs;
use crate::call::setup::{SetupTarget, callee_leg};
use crate::call::{Call, Effect, Phase};
use crate::machine::Now;

/// How long a transferee waits for a consultation call that rings. That call's own ring times normally end the wait,
/// and those of several steps or forwards add up.
const CONSULTATION_RING_MS: u64 = 600_000;

/// A request to resolve numbers to the targets that a call in progress rings.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ResolveRequest {
    /// The party on whose behalf the numbers are dialled.
    pub from: Party,
    /// The original caller, if `from` forwards or transfers that caller.
    pub original_caller: Option<Party>,
    /// The party that has made the call's last transfer, or empty.
    pub transferor: String,
    /// The caller withholds the caller ID.
    pub is_private: bool,
    /// The numbers, as `from` would dial them.
    pub to: Vec<String>,
    /// How far the call forwarding of the dialled extensions applies.
    pub forwarding: Forwarding,
    /// The call's diversion history, oldest first.
    pub diversions: Vec<Diversion>,
    /// The extension that forwards the call to `to`, and why. It is not in `diversions` yet.
    pub diverter: Option<(String, DiversionReason)>,
    /// The host that a transferor has named with the number; otherwise empty.
    pub host: String,
    /// The extensions that have rejected this call, and must not ring again.
    pub rejected_by: Vec<String>,
    /// This call, and the consultation call whose step it has taken over. A phone that still rings for one of them, as
    /// after a takeover, is not busy.
    pub own_calls: Vec<CallId>,
    /// The name of the call flow that dials.
    pub flow: String,
    /// The step that dials is a queue.
    pub is_at_queue: bool,
    /// The queue that dials.
    pub queue: Option<String>,
    /// The ring group that dials.
    pub ring_group: Option<String>,
    /// The caller's extension or E.164 number, if `to` are members of a ring group.
    pub calling_member: Option<String>,
    /// The extension whose phone makes this call. Without call waiting, it is busy for it.
    pub calling_extension: Option<String>,
    /// The caller has entered `to`, so it can only be an extension.
    pub is_callers_choice: bool,
    /// The parties that are already ringing.
    pub ringing: Vec<String>,
    /// The caller has entered the PIN that outbound calls require.
    pub is_pin_verified: bool,
    /// `from` has dialled the number at a phone, for a blind transfer.
    pub is_dialled: bool,
    /// `from` made this call and it has no trunk leg yet, so it must not be counted twice against `from`'s call limit.
    pub is_own_call: bool,
    /// Attended transfer: this call's ID and a leg of another call. The target is that leg's peer, whose dialog the new
    /// one replaces.
    pub replaces_leg: Option<(CallId, LegId)>,
    /// The remote tag that the transferor names for that leg.
    pub consultation_tag: String,
    /// `from` is a supervisor, who may replace another extension's leg.
    pub is_supervisor: bool,
    /// `from` moves its own call, so its DND, blocklist and call waiting do not apply.
    pub is_handover: bool,
    /// The address from which a trunk has brought the caller, until a user transfers it.
    pub source: Option<IpAddr>,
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
    /// The extension whose call forwarding leads to `to`, and which pays for it.
    pub forwarded_by: Option<Party>,
    /// `to` is the mobile of `forwarded_by`, and takes the call as that extension.
    pub is_own_mobile: bool,
    /// The diversion history at `to`, if a forward leads there.
    pub diversions: Vec<Diversion>,
    /// The forwards and skipped extensions on the way to `to`, for the timeline.
    pub decisions: Vec<Decision>,
    /// Set if this is the target of a consultation call that has reached no person yet.
    pub consultation: Option<Consultation>,
    /// The label that the caller gets from the dialled number, or from the group or queue that dials.
    pub label: Option<Box<CallLabel>>,
}

/// The state of a consultation call when its user completes the transfer early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consultation {
    /// Its target is ringing (semi-attended transfer).
    Ringing,
    /// A call flow has answered this call, which the transfer ends.
    InFlow(CallId),
}

impl ResolvedTarget {
    /// A party without any phone.
    pub(crate) fn unreachable(to: Party) -> ResolvedTarget {
        let (phones, cause) = (Vec::new(), Cause::NotRegistered);
        let (diversions, decisions) = (Vec::new(), Vec::new());
        ResolvedTarget {
            to,
            phones,
            position: None,
            cause,
            forwarded_by: None,
            is_own_mobile: false,
            diversions,
            decisions,
            consultation: None,
            label: None,
        }
    }
}

/// The extensions that count as on a call while a leg with this history is up: the one whose mobile it is, and in a
/// queue also the agent, whose next caller would ring the same target.
fn forwarders(position: &FlowPosition, diversions: &[Diversion], leg: &Leg) -> Vec<String> {
    // A phone's redirect of a plain call is part of the position.
    let diversions = if diversions.is_empty() { &position.diversions } else { diversions };
    let earlier = if position.only_dials() { 0 } else { position.diversions.len() };
    let added = diversions.iter().skip(earlier).filter(|one| !one.extension.is_empty());
    let count = if position.is_at_queue() { usize::MAX } else { usize::from(leg.is_trunk()) };
    added.rev().take(count).map(|one| one.extension.clone()).collect()
}

/// The number under which the caller could be a member of a ring group. A caller on a trunk is no extension, whatever
/// its caller ID. A link stands for the party behind it.
fn member_number(legs: &Legs) -> Option<String> {
    let number = &legs.caller.party.number;
    let is_named = number.starts_with('+') || legs.caller.is_transfer_link();
    legs.caller_extension().or_else(|| is_named.then(|| number.clone()))
}

impl Leg {
    /// Whether Tandem has made an offer in its 2xx, and waits for the answer in the ACK.
    fn owes_sdp_answer(&self) -> bool {
        self.dialog.is_confirmed() && !self.media.remote.is_known()
    }
}

impl FlowRunner {
    pub(in crate::call) fn consultation(&self) -> Option<CallId> {
        self.consultation
    }

    /// The parts of a request that do not depend on who dials.
    pub(in crate::call) fn resolve_request(&mut self, legs: &mut Legs, to: Vec<String>) -> ResolveRequest {
        self.resolving = self.resolving.saturating_add(1);
        let ends = legs.free_ends();
        let running = self.running.as_deref();
        let ringing = legs.callees.iter().filter(|leg| leg.is_open_attempt());
        // A user's transfer is no loop, so from then on the call may go back to where it came from.
        let transfer =
            legs.timeline.entries().iter().rfind(|one| one.decision.kind == DecisionKind::Transfer);
        let is_transferred = transfer.is_some();
        // The maker of a consultation call has left it to the transferee.
        let consulter = Some(&legs.info.from.number).filter(|_| legs.caller.is_transfer_link());
        let is_brought =
            legs.caller.is_trunk() && legs.caller.direction == LegDirection::In && !is_transferred;
        ResolveRequest {
            to,
            ends,
            transferor: transfer.map(|one| &one.decision.party).or(consulter).cloned().unwrap_or_default(),
            own_calls: std::iter::once(legs.info.id).chain(self.consultation).collect(),
            is_private: legs.caller.party.is_private(),
            calling_extension: legs.caller_extension().filter(|_| !legs.caller.is_over()),
            source: is_brought.then(|| legs.caller.path.flow().remote.ip()),
            rejected_by: running.map(|running| running.rejected_by.clone()).unwrap_or_default(),
            ringing: ringing.map(|leg| leg.party.number.clone()).collect(),
            ..running.map(|running| running.position.whereabouts()).unwrap_or_default()
        }
    }

    /// The party that forwards or transfers the caller. Its permissions and limits apply to a resulting outbound call
    /// (decision 0044).
    pub(in crate::call) fn payer(
        &self,
        legs: &Legs,
        attempts: &Attempts,
        transfers: &Transfers,
    ) -> Option<Party> {
        let forwarded = || {
            let position = &self.running.as_deref()?.position;
            position.forwarder().and(position.payer.clone())
        };
        let transferred = || transfers.payer().cloned();
        let by_flow = || {
            let position = &self.running.as_deref()?.position;
            let is_paid_by_callee =
                position.is_paid_by_callee() || legs.info.direction == CallDirection::Inbound;
            let first = if is_paid_by_callee { &legs.info.to } else { &legs.info.from };
            position.payer.as_ref().or((!position.only_dials()).then_some(first)).cloned()
        };
        // After a takeover, the payer is known only from earlier attempts.
        let before = || attempts.others.iter().rev().find_map(|attempt| attempt.by.clone());
        forwarded().or_else(transferred).or_else(by_flow).or_else(before)
    }
}

impl Call {
    /// Asks the node to resolve these numbers, so that their phones can be rung.
    pub(in crate::call) fn resolve_targets(&mut self, now: Now, to: Vec<String>, ring_ms: u64) {
        let must_wait =
            self.legs.caller.owes_sdp_answer() || matches!(self.legs.phase, Phase::AnsweringLocally { .. });
        if let Some(running) = self.flow.running.as_mut().filter(|_| must_wait) {
            return running.pending_dial.get_or_insert((Vec::new(), ring_ms)).0.extend(to);
        }
        let until_ms = now.steady_ms.saturating_add(ring_ms);
        match &mut self.legs.phase {
            // Other targets are already ringing.
            Phase::Dialling { ring_until_ms, .. } if self.legs.callees.iter().any(Leg::is_open_attempt) => {
                *ring_until_ms = (*ring_until_ms).max(until_ms);
            }
            _ => {
                self.dialling.begin_round();
                self.legs.wait_for_targets(now, ring_ms);
                let is_up = self.legs.caller.dialog.is_confirmed();
                if let Some(running) =
                    self.flow.running.as_mut().filter(|running| is_up && running.plays_ringback)
                {
                    running.play([RINGBACK.to_owned()].into_iter(), true);
                }
            }
        }
        let common = self.flow.resolve_request(&mut self.legs, to);
        let payer = self.flow.payer(&self.legs, &self.attempts, &self.transfers);
        let original_caller = payer.as_ref().map(|_| self.legs.caller.party.to_party());
        let from = payer.unwrap_or_else(|| self.legs.info.from.clone());
        let is_internal = self.legs.info.direction == CallDirection::Internal
            && self.legs.legs_in_use().all(|leg| !leg.is_trunk());
        let mut request = ResolveRequest {
            is_own_call: is_internal && from.number == self.legs.info.from.number,
            from,
            original_caller,
            ..self.transfers.with_consultation(self.legs.info.id, common)
        };
        if let Some(position) = self.flow.position() {
            request = position.dialling(request, member_number(&self.legs));
        }
        self.legs.emit(Effect::ResolveTargets(Box::new(request)));
    }

    /// Dials the targets that have waited for Tandem's 2xx, or for the caller's SDP answer. Their offer is made from
    /// it.
    pub(in crate::call) fn resume_dial(&mut self, now: Now) {
        let running = self
            .flow
            .running
            .as_mut()
            .filter(|_| self.legs.is_in_flow() && !self.legs.caller.owes_sdp_answer());
        if let Some((to, ring_ms)) = running.and_then(|running| running.pending_dial.take()) {
            self.resolve_targets(now, to, ring_ms);
            self.set_media();
        }
    }

    pub(in crate::call) fn on_targets_resolved(&mut self, now: Now, resolved: Vec<ResolvedTarget>) {
        self.flow.resolving = self.flow.resolving.saturating_sub(1);
        if self.mobility.is_active() {
            return self.mobility.ring_target(
                &mut self.legs,
                &mut self.attempts,
                &mut self.dialling,
                &mut self.recorder,
                now,
                resolved,
            );
        }
        let consultation =
            resolved.first().and_then(|target| Some((target.consultation?, target.to.clone())));
        if let Some((consultation, to)) = &consultation {
            self.transfers.note_consultation(*consultation, to);
            if let Consultation::InFlow(call) = consultation {
                self.flow.consultation = Some(*call);
                self.legs.held_invites.pause_for_consultation(now);
            }
            if *consultation == Consultation::Ringing && matches!(self.legs.phase, Phase::Dialling { .. }) {
                self.legs.wait_for_targets(now, CONSULTATION_RING_MS.max(self.legs.ring_ms()));
            }
        }
        self.ring_targets(now, resolved);
        // A conference admits the transferee without a PIN only while the transferor is still in it.
        if let Some((Consultation::InFlow(call), _)) = consultation {
            self.legs.emit(Effect::HangUpConsultation(call));
        }
    }

    /// Rings the resolved targets. Each number is a separate attempt.
    fn ring_targets(&mut self, now: Now, mut resolved: Vec<ResolvedTarget>) {
        let (Some(running), Phase::Dialling { .. }) = (self.flow.running.clone(), &self.legs.phase) else {
            return;
        };
        for decision in resolved.iter().flat_map(|target| &target.decisions) {
            self.legs.note(now, decision.clone());
        }
        if let Some(label) = resolved.first().and_then(|target| target.label.as_deref()) {
            self.legs.caller.control.follow_label(label);
        }
        if running.position.current_group().is_some() {
            self.attempts.allow_group();
        }
        if let Some(target) = resolved.first().filter(|_| !self.transfers.is_active()) {
            self.flow.keep_redirect(&target.diversions);
        }
        // A member's number that leads to a call flow must not take the group's call.
        if let [ResolvedTarget { to, position: Some(position), forwarded_by, .. }] = &resolved[..]
            && !running.position.rings_members()
        {
            // If a tenant's flow is ringing other targets too, they keep ringing.
            let is_alone =
                matches!(running.position.redirect_forwarding(), Forwarding::Full | Forwarding::Single);
            if is_alone || !self.legs.callees.iter().any(Leg::is_open_attempt) {
                return self.jump_to_flow(now, to.clone(), position.clone(), forwarded_by.clone());
            }
        }
        let first = self.legs.callees.len();
        let others = self.legs.callees.iter().filter(|leg| leg.is_open_attempt()).count();
        let rung = resolved.iter().filter(|target| !target.phones.is_empty()).count();
        // A mobile's voicemail must not take a group's call, or one that somebody else could answer.
        let is_shared = others + rung > 1 && running.position.redirect_forwarding() != Forwarding::Full;
        let is_of_group = running.position.step_forwarding() == Forwarding::Group;
        let is_contested = is_shared || is_of_group || running.position.has_later_takers(resolved.len());
        let may_confirm = || !self.legs.caller.media.remote.is_known() || self.legs.supports_caller_codec();
        let has_forwards = resolved.iter().any(|target| target.forwarded_by.is_some());
        let confirms_forwards = has_forwards && is_contested && may_confirm();
        let confirms_members = !running.confirming.is_empty() && may_confirm();
        // A mobile that cannot confirm does not ring.
        resolved.retain(|target| !target.is_own_mobile || may_confirm());
        for ResolvedTarget { to, phones, position, cause, forwarded_by, diversions, is_own_mobile, .. } in
            resolved
        {
            let owner = forwarded_by.clone().filter(|_| is_own_mobile);
            let is_confirmed = confirms_forwards && forwarded_by.is_some();
            let member = &forwarded_by.as_ref().unwrap_or(&to).number;
            let must_confirm = is_own_mobile || (confirms_members && running.confirming.contains(member));
            let number = self.attempts.next_number();
            if !self.attempts.has_room() {
                break;
            }
            if phones.is_empty() {
                self.dialling.note_failure(cause);
            }
            let end = phones.is_empty().then_some(AttemptEnd { at: now.cluster, cause });
            let (start, answer, quality) = (now.cluster, None, None);
            let line = phones.first().and_then(|phone| phone.target.trunk_line.as_ref());
            line.into_iter().for_each(|line| self.legs.timeline.note_account_code(&line.account_code));
            // In an originated call, the party that Tandem called is responsible for the onward call.
            let is_called = self.legs.caller.direction == LegDirection::Out;
            let maker = || {
                forwarded_by
                    .or_else(|| self.flow.payer(&self.legs, &self.attempts, &self.transfers))
                    .or_else(|| is_called.then(|| self.legs.info.from.clone()))
            };
            let is_external = line.is_some() || (to.number.starts_with('+') && position.is_none());
            // An internal call that reaches its callee at the old system is not a forwarded one.
            let is_internal = self.legs.info.direction == tandem_state::CallDirection::Internal;
            let by = is_external.then(maker).flatten().filter(|by| !is_internal || by.number != to.number);
            let charge = line.and_then(|line| line.charge.clone());
            let brought = self.legs.caller.trunk().filter(|_| !is_called && !is_external);
            let trunk = line.or(brought).map(|line| line.trunk.clone()).unwrap_or_default();
            for phone in phones {
                let mut leg = callee_leg(&running.caller_identity, &running.domain, &to, &phone);
                leg.use_epoch_blocks(self.legs.info.epoch);
                let is_confirmed = must_confirm || (is_confirmed && leg.is_trunk());
                leg.control.ring_for(forwarders(&running.position, &diversions, &leg));
                leg.control.ring_as_mobile_of(owner.clone());
                if is_confirmed || running.needs_confirmation || self.dialling.is_originating() {
                    leg.require_confirmation();
                }
                if self.transfers.is_announcing() {
                    leg.route.add(Feature::OwnCodecs);
                }
                self.legs.callees.push(leg);
            }
            let attempt =
                Attempt { number, to, start, answer, end, quality, trunk, by, charge, carriers: Vec::new() };
            self.attempts.require_reservation(&self.legs, &attempt);
            self.attempts.others.push(attempt);
        }
        for index in first..self.legs.callees.len() {
            self.dialling.send_invite(&mut self.legs, &mut self.attempts, now, index);
        }
        self.attempts.propose_reservations(&mut self.legs);
        if !self.legs.callees.iter().any(Leg::is_open_attempt) && !self.flow.is_resolving() {
            return self.on_dial_failed(now, self.dialling.best_cause());
        }
        self.flow.mark_changed();
        self.checkpoint_progress();
    }

    /// Sends the caller into another call flow. No phone has to answer for that.
    fn jump_to_flow(&mut self, now: Now, to: Party, position: FlowPosition, forwarded_by: Option<Party>) {
        if !self.flow.running.as_mut().is_some_and(|running| running.count_jump(now)) {
            return self.finish(now, Cause::Unreachable);
        }
        // A transferor who has waited for a person keeps the caller.
        let has_waited = self.flow.running.as_ref().is_some_and(|running| running.cause.is_some());
        if self.transfers.is_announcing() && has_waited && !position.rings_in_turn() {
            self.transfers.release_callees(&mut self.legs, &mut self.attempts, now, None, Cause::NoAnswer);
            self.attempts.end_unanswered(now, Cause::NoAnswer);
            return self.on_transfer_failed(now, Cause::NoAnswer);
        }
        let payer = forwarded_by.or_else(|| self.flow.payer(&self.legs, &self.attempts, &self.transfers));
        let payer = position.payer_after_jump(&to, payer);
        let position = position.paid_by(payer.as_ref());
        self.transfers.forget_consultation();
        self.transfers.release_callees(
            &mut self.legs,
            &mut self.attempts,
            now,
            None,
            Cause::AnsweredElsewhere,
        );
        self.attempts.end_unanswered(now, Cause::AnsweredElsewhere);
        let was_answered = self.legs.caller.dialog.is_confirmed();
        // Call forwarding first rings phones, which have attempts of their own, and a transfer may still fail.
        let only_rings = was_answered
            && (position.forwarder().is_some()
                || (self.transfers.is_announcing() && position.rings_in_turn()));
        if !only_rings {
            self.transfers.end_transferor_attempts(&self.legs, &mut self.attempts, now);
            self.attempts.begin_flow(&self.legs, now, to);
        }
        match was_answered {
            true => {
                self.legs.phase =
                    Phase::InFlow { until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) }
            }
            false => self.legs.wait_for_targets(now, self.legs.ring_ms()),
        }
        if let Some(running) = &mut self.flow.running {
            // The owner of the mailbox that the caller leaves may have been busy, but not that of the next one.
            running.cause = running.cause.filter(|_| running.position.mailbox_owner().is_none());
            (running.position, running.needs_checkpoint, running.wake_ms) = (position, true, None);
        }
        self.flow.is_between_legs |= !only_rings && self.transfers.is_active();
        if !only_rings {
            self.complete_transfer(now);
        }
        self.run_step(now, Event::Started);
    }

    /// No target answered: a plain call ends, and a call flow continues.
    pub(in crate::call) fn on_dial_failed(&mut self, now: Now, cause: Cause) {
        if self.mobility.is_active() {
            return;
        }
        if !self.flow.is_running() {
            return self.finish(now, cause);
        }
        if let Some(running) = self.flow.running.as_mut().filter(|one| one.position.is_emergency_callback()) {
            let has_rejected = |leg: &&Leg| {
                leg.failed.is_some_and(|why| {
                    // A redirect is no rejection.
                    (leg.invite.is_ringing() && why != Cause::Unreachable)
                        || matches!(why, Cause::Busy | Cause::Declined)
                })
            };
            running
                .rejected_by
                .extend(self.legs.callees.iter().filter(has_rejected).map(|leg| leg.party.number.clone()));
        }
        self.transfers.release_callees(&mut self.legs, &mut self.attempts, now, None, cause);
        self.attempts.end_unanswered(now, cause);
        // A queue must see its caller leave, who may come back to it.
        self.flow.is_between_legs = self.flow.position().is_some_and(|position| !position.is_at_queue());
        let rings_on = self.flow.position().is_some_and(FlowPosition::rings_in_turn);
        if self.transfers.is_active() && (!rings_on || self.transfers.has_consulted()) {
            return self.on_transfer_failed(now, cause);
        }
        match *self.legs.caller.dialog.stage() {
            Stage::Confirmed => {
                self.legs.phase =
                    Phase::InFlow { until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) }
            }
            _ => self.legs.wait_for_targets(now, self.legs.ring_ms()),
        }
        if let Some(running) = &mut self.flow.running {
            running.clip = running.clip.take().filter(|_| !running.plays_ringback);
            running.is_failure_untold = true;
            // The cause chooses a mailbox's greeting, and that of its reception says nothing about its owner.
            if running.position.mailbox_owner().is_none() {
                running.cause = Some(cause);
            }
        }
        let Some(outcome) = self.flow.position().map(|position| position.outcome_of(cause)) else { return };
        self.run_step(now, Event::Unanswered(outcome));
    }

    /// Bridges an already answered caller to the leg that took the call. If their codecs differ, the caller gets a
    /// re-INVITE.
    pub(in crate::call) fn bridge_answered_caller(&mut self, now: Now, winner: LegId) {
        self.offers.acknowledge_answer(&mut self.legs, winner);
        self.legs.phase =
            Phase::Bridged { winner, until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) };
        self.flow.plan_survey(&self.legs);
        if self.legs.winner().is_some_and(Leg::is_over) {
            return self.legs.check_agent_drop();
        }
        self.flow.stop();
        self.legs.answer_pickup(now, winner);
        self.follow_up(now);
        // A pickup leg was answered with the caller's codecs, but the caller may still be on hold.
        let other_sdp = self.legs.leg_mut(winner).and_then(|leg| match leg.direction {
            LegDirection::Out => leg.media.remote.current(),
            LegDirection::In => leg.media.local.current(),
        });
        // A caller that lacks the winner's codec would reject it, and so keeps its own.
        let other_sdp = other_sdp.map(|sdp| self.legs.caller.sdp_for_transcoding(&sdp).unwrap_or(sdp));
        let needs_confirmation =
            self.legs.leg_mut(winner).is_some_and(|leg| leg.direction == LegDirection::Out);
        let is_fine = |other_sdp: &str| match needs_confirmation {
            true => self.legs.caller.is_compatible_with(other_sdp),
            false => {
                !self.legs.caller.is_put_on_hold() && !self.legs.caller.needs_another_codec_for(other_sdp)
            }
        };
        if let Some(other_sdp) = other_sdp.filter(|other_sdp| !is_fine(other_sdp)) {
            self.legs.assign_extra_streams(self.legs.caller.id, &other_sdp);
            self.legs.caller.offer_media_of(now, &other_sdp);
            self.offers.send_due_refreshes(&mut self.legs, now);
        }
        self.set_media();
        self.complete_transfer(now);
    }
}
