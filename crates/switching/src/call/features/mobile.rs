//! Fixed-mobile handover: moves an extension's side of a connected call to its mobile, or from there to its phones.
//!
//! The call stays bridged while the target rings (make before break). A mobile must confirm with 1, so that its
//! voicemail does not take the call. The new leg then takes the former one's party and role, so the other party gets
//! no SIP message, and recording, BLF and queues see the same extension.

mod switch;

use tandem_callflow::Forwarding;
use tandem_state::calls::{ControlAction, ControlOrder, MoveKind, MoveOutcome};
use tandem_state::{Attempt, AttemptEnd, CallDirection, Cause, LegId};

use crate::call::attempts::Attempts;
use crate::call::features::recording::Recorder;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::setup::callee_leg;
use crate::call::signalling::dial::Dialling;
use crate::call::{Call, Effect, Phase, ResolveRequest, ResolvedTarget};
use crate::features::Request;
use crate::machine::Now;
use crate::refusal;

/// The fixed-mobile handovers of a call, one at a time.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Mobility {
    handover: Option<Box<MobileHandover>>,
}

/// A handover in progress.
#[derive(Debug, Clone)]
struct MobileHandover {
    /// The leg that the extension leaves.
    former: LegId,
    /// The number of the mobile; `None` if the extension's phones ring.
    mobile: Option<String>,
    /// The number of the attempt that bills the call to the mobile.
    attempt: Option<u32>,
    stage: HandoverStage,
    /// When the handover fails, unless the new leg is bridged by then.
    until_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum HandoverStage {
    Resolving,
    Ringing,
    /// This leg has taken the call, and is bridged at `at_ms` or when no request is pending any more.
    Accepted {
        leg: LegId,
        at_ms: Option<u64>,
    },
    /// The new leg is bridged. The former one is hung up when that is committed.
    Committing,
}

/// The ring timeout. A mobile network may need 10 s to find the phone.
const RING_MS: u64 = 40_000;
/// The time between the confirming digit and the switch, in which the tone ends. The other party must not hear it.
const TONE_MS: u64 = 300;
/// The prompt that tells the extension that the handover has failed.
const FAILED_PROMPT: &str = "not-available";

impl Mobility {
    pub(in crate::call) fn is_active(&self) -> bool {
        self.handover.is_some()
    }

    /// Rings the mobile or the phones.
    pub(in crate::call) fn ring_target(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        dialling: &mut Dialling,
        recorder: &mut Recorder,
        now: Now,
        resolved: Vec<ResolvedTarget>,
    ) {
        let handover = self.handover.as_deref_mut();
        let Some(handover) = handover.filter(|handover| handover.stage == HandoverStage::Resolving) else {
            return;
        };
        handover.stage = HandoverStage::Ringing;
        let (former, is_to_mobile) = (handover.former, handover.mobile.is_some());
        // A number of the tenant's own leads to an extension or a call flow, and so is no mobile.
        let target = resolved.into_iter().find(|target| !is_to_mobile || target.to.number.starts_with('+'));
        let Some(target) = target.filter(|target| target.position.is_none()) else {
            return self.fail(legs, attempts, recorder, now, Cause::UnknownNumber);
        };
        let first = legs.callees.len();
        legs.add_handover_legs(former, &target);
        if is_to_mobile {
            self.begin_mobile_attempt(legs, attempts, now, former, &target);
        }
        if target.phones.is_empty() {
            return self.fail(legs, attempts, recorder, now, target.cause);
        }
        for index in first..legs.callees.len() {
            dialling.send_invite(legs, attempts, now, index);
        }
        attempts.propose_reservations(legs);
        legs.request(Due::Checkpoint(None));
    }

    fn begin_mobile_attempt(
        &mut self,
        legs: &Legs,
        attempts: &mut Attempts,
        now: Now,
        former: LegId,
        target: &ResolvedTarget,
    ) {
        let line = target.phones.first().and_then(|phone| phone.target.trunk_line.as_ref());
        let attempt = Attempt {
            number: attempts.next_number(),
            to: target.to.clone(),
            start: now.cluster,
            answer: None,
            end: None,
            quality: None,
            trunk: line.map(|line| line.trunk.clone()).unwrap_or_default(),
            by: legs.find_leg(former).map(|leg| leg.party.to_party()),
            charge: line.and_then(|line| line.charge.clone()),
            carriers: Vec::new(),
        };
        attempts.require_reservation(legs, &attempt);
        self.handover.iter_mut().for_each(|handover| handover.attempt = Some(attempt.number));
        attempts.others.push(attempt);
    }

    /// A target has answered. A phone takes the call at once, and a mobile has until `until_ms` to confirm.
    pub(super) fn on_answered(&mut self, legs: &mut Legs, now: Now, id: LegId, until_ms: u64) {
        let Some(handover) = &mut self.handover else { return };
        handover.until_ms = handover.until_ms.max(until_ms);
        if handover.mobile.is_none() {
            return self.accept(id, now.steady_ms);
        }
        legs.request(Due::Media);
        legs.request(Due::Checkpoint(None));
    }

    /// Handles the mobile's digit: 1 takes the call, and any other declines it.
    pub(super) fn on_dtmf(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        dialling: &mut Dialling,
        now: Now,
        id: LegId,
        digit: char,
    ) {
        match digit {
            _ if self.has_accepted() => {}
            '1' => self.accept(id, now.steady_ms.saturating_add(TONE_MS)),
            _ => dialling.fail_confirmation(legs, attempts, now, id, Cause::Declined),
        }
    }

    fn accept(&mut self, leg: LegId, at_ms: u64) {
        let ringing = self.handover.as_mut().filter(|handover| handover.stage == HandoverStage::Ringing);
        if let Some(handover) = ringing {
            handover.stage = HandoverStage::Accepted { leg, at_ms: Some(at_ms) };
        }
    }

    fn has_accepted(&self) -> bool {
        let stage = self.handover.as_ref().map(|handover| handover.stage);
        matches!(stage, Some(HandoverStage::Accepted { .. }))
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        let handover = self.handover.as_ref()?;
        match handover.stage {
            HandoverStage::Accepted { at_ms: Some(at_ms), .. } => Some(at_ms),
            HandoverStage::Committing => None,
            _ => Some(handover.until_ms),
        }
    }

    /// Gives up the handover if its target is not bridged yet. Returns whether it did.
    pub(in crate::call) fn abandon(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        recorder: &mut Recorder,
        now: Now,
        cause: Cause,
    ) -> bool {
        let is_open = self.handover.as_ref().is_some_and(|one| one.stage != HandoverStage::Committing);
        if is_open {
            self.fail(legs, attempts, recorder, now, cause);
        }
        is_open
    }

    /// Releases the targets, and leaves the call as it was.
    fn fail(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        recorder: &mut Recorder,
        now: Now,
        cause: Cause,
    ) {
        let Some(handover) = self.handover.take() else { return };
        legs.release_handover_targets(attempts, now, cause);
        let attempts = attempts.others.iter_mut().filter(|attempt| Some(attempt.number) == handover.attempt);
        for attempt in attempts {
            attempt.end.get_or_insert(AttemptEnd { at: now.cluster, cause });
        }
        if let Some(leg) = legs.leg_mut(handover.former) {
            leg.control.settle_move(MoveKind::Handover, MoveOutcome::Failed(cause));
        }
        if matches!(legs.phase, Phase::Bridged { .. }) {
            recorder.announce(handover.former, FAILED_PROMPT);
            legs.request(Due::Media);
            legs.request(Due::Checkpoint(None));
        }
    }
}

impl Legs {
    /// The targets see the other party as their caller. They are offered Tandem's codecs, so that its SDP stays.
    fn add_handover_legs(&mut self, former: LegId, target: &ResolvedTarget) {
        let domain = self.find_leg(former).map(Leg::domain).unwrap_or_default();
        let Some(peer) = self.peer_of(former).and_then(|peer| self.find_leg(peer)) else { return };
        let identity = peer.party.identity(&domain);
        for phone in &target.phones {
            let mut leg = callee_leg(&identity, &domain, &target.to, phone);
            leg.use_epoch_blocks(self.info.epoch);
            leg.require_confirmation();
            leg.control.ring_for_handover();
            self.callees.push(leg);
        }
    }

    fn release_handover_targets(&mut self, attempts: &mut Attempts, now: Now, cause: Cause) {
        let targets = self.callees.iter().filter(|leg| leg.control.is_handover_target);
        for id in targets.map(|leg| leg.id).collect::<Vec<_>>() {
            self.release_leg(attempts, now, id, cause);
            // A later handover must not report this leg's failure as its own.
            self.leg_mut(id).into_iter().for_each(|leg| leg.failed = None);
        }
    }
}

impl Call {
    /// The party on this leg has entered the handover code.
    pub(super) fn on_handover_code(&mut self, now: Now, id: LegId) {
        let Some(leg) = self.legs.find_leg(id) else { return };
        if leg.control.is_mobile() {
            return self.on_control(
                now,
                ControlOrder { legs: vec![id], action: ControlAction::ToPhones },
                None,
            );
        }
        let extension = leg.party.number.clone();
        self.legs.emit(Request::HandOver { leg: id, extension });
    }

    /// Starts the handover of leg `id` to this mobile, or else to the extension's phones.
    pub(super) fn start_handover(&mut self, now: Now, id: LegId, mobile: Option<String>) {
        let peer = self.legs.peer_of(id).and_then(|peer| self.legs.find_leg(peer));
        let Some((peer, is_private)) = peer.map(|peer| (peer.party.to_party(), peer.party.is_private()))
        else {
            return;
        };
        let Some(leg) = self.legs.leg_mut(id) else { return };
        let (from, to) = (leg.party.to_party(), mobile.clone().unwrap_or_else(|| leg.party.number.clone()));
        leg.control.begin_move(MoveKind::Handover, &to);
        let (stage, until_ms) = (HandoverStage::Resolving, now.steady_ms.saturating_add(RING_MS));
        self.mobility.handover =
            Some(Box::new(MobileHandover { former: id, mobile, attempt: None, stage, until_ms }));
        if to == peer.number {
            return self.mobility.fail(
                &mut self.legs,
                &mut self.attempts,
                &mut self.recorder,
                now,
                Cause::Busy,
            );
        }
        let is_internal = self.legs.info.direction == CallDirection::Internal
            && self.legs.legs_in_use().all(|leg| !leg.is_trunk());
        let request = ResolveRequest {
            is_own_call: is_internal && from.number == self.legs.info.from.number,
            from,
            original_caller: Some(peer),
            is_private,
            forwarding: Forwarding::Ignored,
            is_handover: true,
            ..self.flow.resolve_request(&mut self.legs, vec![to])
        };
        self.legs.emit(Effect::ResolveTargets(Box::new(request)));
    }

    /// Advances the handover after each input and timer.
    pub(in crate::call) fn update_handover(&mut self, now: Now) {
        if self.node_handover.is_frozen() {
            return;
        }
        if matches!(self.legs.phase, Phase::Ending { .. } | Phase::Over) {
            return self.mobility.handover = None;
        }
        match self.mobility.handover.as_ref().map(|handover| (handover.stage, handover.until_ms)) {
            None => {}
            Some((HandoverStage::Committing, _)) => self.release_former_leg(now),
            Some(_) if !matches!(self.legs.phase, Phase::Bridged { .. }) => self.mobility.fail(
                &mut self.legs,
                &mut self.attempts,
                &mut self.recorder,
                now,
                Cause::Cancelled,
            ),
            Some((_, until_ms)) if now.steady_ms >= until_ms => self.mobility.fail(
                &mut self.legs,
                &mut self.attempts,
                &mut self.recorder,
                now,
                Cause::NoAnswer,
            ),
            Some((HandoverStage::Resolving, _)) => {}
            Some(_) => self.watch_handover_targets(now),
        }
        self.follow_up(now);
        if self.attempts.end_left_mobiles(&mut self.legs, now) && self.legs.is_answered() {
            self.checkpoint(None);
        }
    }

    fn watch_handover_targets(&mut self, now: Now) {
        self.dialling.expire_push_waits(&mut self.legs, &mut self.attempts, now);
        self.follow_up(now);
        self.dialling.fail_unresponsive_targets(&mut self.legs, &mut self.attempts, now);
        self.follow_up(now);
        self.dialling.expire_confirmations(&mut self.legs, &mut self.attempts, now);
        self.follow_up(now);
        let targets = || self.legs.callees.iter().filter(|leg| leg.control.is_handover_target);
        if targets().any(Leg::is_open_attempt) {
            return self.switch_when_ready(now);
        }
        let cause = targets().filter_map(|leg| leg.failed).max_by_key(|cause| refusal::weight(*cause));
        self.mobility.fail(
            &mut self.legs,
            &mut self.attempts,
            &mut self.recorder,
            now,
            cause.unwrap_or(Cause::Unreachable),
        );
    }
}
