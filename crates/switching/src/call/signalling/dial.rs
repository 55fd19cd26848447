//! The `dial` step: rings all targets in parallel, and the first answer wins. Also handles early media and failover to
//! other flows and trunks.

mod early_media;
mod retries;

use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_state::{CallEvent, Cause, Command, LegId, Refusal, Reply};

use crate::call::attempts::Attempts;
use crate::call::charging::Retry;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::features::transfer::Transfers;
use crate::call::leg::{Feature, Leg, SignallingPath, Stage};
use crate::call::legs::{Due, Legs};
use crate::call::{Call, CheckpointState, Creation, Effect, FlowPosition, Output, Phase, Proposal, Ringing};
use crate::machine::Now;
use crate::refusal;
use crate::routing::on_net::HOPS_MAX;

/// The timeout for a carrier that has sent only 100 Trying, if another route exists. Post-dial delay to distant mobile
/// networks is about 12 s.
const TRYING_TIMEOUT_MS: u64 = 20_000;
/// The same for an emergency call, counted from its INVITE. An emergency service rings within a few seconds.
const EMERGENCY_TRYING_TIMEOUT_MS: u64 = 8_000;
/// A phone that supports `Replaces` answers at once. One that still rings after this time ignores the header.
const REPLACES_TIMEOUT_MS: u64 = 1_500;
/// How long a target rings before that is replicated.
const RINGING_CHECKPOINT_DELAY_MS: u64 = 250;

/// The ringing of a call's targets.
#[derive(Debug, Clone)]
pub(in crate::call) struct Dialling {
    /// The most significant cause among the targets that have failed so far.
    best_cause: Cause,
    max_forwards: u8,
    /// The callee whose early media is relayed to the caller.
    early_media_leg: Option<LegId>,
    early_audio: early_media::EarlyAudio,
    /// A carrier's early media has outlasted the usual ring time.
    is_ring_time_extended: bool,
    /// Set when Tandem originates the call. The first leg to answer becomes the caller and enters this call flow.
    originate_to: Option<FlowPosition>,
}

impl Dialling {
    pub(in crate::call) fn new(max_forwards: u8, originate_to: Option<FlowPosition>) -> Dialling {
        let (early_media_leg, early_audio, is_ring_time_extended) = Default::default();
        let best_cause = Cause::Unreachable;
        Dialling {
            best_cause,
            max_forwards,
            early_media_leg,
            early_audio,
            is_ring_time_extended,
            originate_to,
        }
    }

    /// Forgets the targets of the previous step.
    pub(in crate::call) fn begin_round(&mut self) {
        (self.best_cause, self.early_media_leg) = (Cause::Unreachable, None);
    }

    pub(in crate::call) fn best_cause(&self) -> Cause {
        self.best_cause
    }

    pub(in crate::call) fn is_originating(&self) -> bool {
        self.originate_to.is_some()
    }
}

impl Transfers {
    /// Releases all callees except the winner and a transferor, which the transfer releases.
    pub(in crate::call) fn release_callees(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        winner: Option<LegId>,
        cause: Cause,
    ) {
        let ids: Vec<LegId> = legs.callees.iter().map(|leg| leg.id).collect();
        for id in ids.into_iter().filter(|id| Some(*id) != winner) {
            if !self.is_transferor(id) {
                legs.release_leg(attempts, now, id, cause);
            }
        }
    }
}

impl Legs {
    /// A target has failed. The dial fails with this cause, unless others ring.
    fn go_on_without_target(&mut self, cause: Cause) {
        let rings = self.callees.iter().any(Leg::is_open_attempt);
        self.request(if rings { Due::TargetLeft } else { Due::DialFailed(cause) });
    }

    /// Proposes the call's creation again, after a refusal that has been dealt with.
    pub(in crate::call) fn propose_creation(&mut self, command: Command) {
        self.held_invites.note_proposed();
        self.emit(Effect::Propose { kind: Proposal::Create, command: Box::new(command) });
    }

    /// Proposes the ringing state once the delay has passed and the call's record exists.
    pub(in crate::call) fn propose_ringing(&mut self, now: Now) {
        let created = self.creation == Creation::Created;
        let Phase::Dialling { ringing, .. } = &mut self.phase else { return };
        if let Ringing::Since { propose_at_ms } = *ringing
            && created
            && now.steady_ms >= propose_at_ms
        {
            *ringing = Ringing::Proposed;
            // This may be committed after the answer's checkpoint, so it must not undo any of it.
            self.propose_checkpoint(Proposal::Ringing, self.ringing_change());
        }
    }

    /// Marks a carrier's address as failed after a timeout or a 503 (RFC 3263 section 4.3).
    pub(in crate::call) fn avoid_address(&mut self, id: LegId) {
        // A trunk test provokes refusals.
        let is_test = self.info.tenant == tandem_state::TenantId::PROVIDER;
        let address = self
            .leg_mut(id)
            .filter(|_| !is_test)
            .filter(|leg| (leg.is_trunk() && !leg.is_link()) || leg.is_teams())
            // Without any response, the location may be the cause, which the attempt without it will show.
            .filter(|leg| {
                matches!(leg.dialog.stage(), Stage::Inviting { provisional: true, .. })
                    || leg.trunk().is_none_or(|line| line.location().is_none())
            })
            .map(|leg| leg.path.flow().remote);
        address.into_iter().for_each(|address| self.emit(Effect::AvoidAddress(address)));
    }

    /// Responds to an INVITE whose other copy has begun a call at another node (RFC 3261 section 8.2.2.2).
    fn reject_merged_invite(&mut self) {
        if let Stage::Invited { key, invite } = self.caller.dialog.stage().clone() {
            let id = self.caller.id;
            self.respond_without_body(id, key, &invite, 482, None);
            self.terminate_leg(id);
        }
    }

    /// Handles the caller's CANCEL. Also releases a callee that has answered, if the caller has no 200 yet.
    pub(in crate::call) fn on_cancel(&mut self) {
        if !self.caller.dialog.is_invited() {
            return;
        }
        self.request_end(Cause::Cancelled);
    }

    /// Ends an unanswered call whose caller has lost its connection. After a takeover, the connection was lost with the
    /// node.
    pub(in crate::call) fn on_caller_gone(&mut self) {
        if !self.caller.dialog.is_invited() {
            return;
        }
        self.request_end(if self.has_moved() { Cause::NodeLost } else { Cause::Cancelled });
    }
}

impl Dialling {
    pub(in crate::call) fn note_failure(&mut self, cause: Cause) {
        if refusal::weight(cause) >= refusal::weight(self.best_cause) {
            self.best_cause = cause;
        }
    }

    /// Takes the call flow of an originated call, once the call is in the replicated state.
    pub(in crate::call) fn take_originated_flow(&mut self, legs: &Legs) -> Option<FlowPosition> {
        self.originate_to.take_if(|_| legs.creation == Creation::Created)
    }

    /// Sends the INVITE to the callee at `index`. Returns false if no INVITE can be built for it.
    pub(in crate::call) fn send_invite(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        index: usize,
    ) -> bool {
        let offer = legs.caller.offer_for_targets();
        // A step may ring for longer than a direct call.
        let left_ms = match legs.phase {
            Phase::Dialling { ring_until_ms, .. } => ring_until_ms.saturating_sub(now.steady_ms),
            _ => 0,
        };
        let is_trunk = legs.callees.get(index).is_some_and(Leg::is_trunk);
        let ring_ms = if is_trunk { legs.early_media_ring_ms() } else { legs.ring_ms() };
        let expires_s = u32::try_from(ring_ms.max(left_ms).div_ceil(1_000)).unwrap_or(u32::MAX);
        if let Some((offer, id)) = offer.as_deref().zip(legs.callees.get(index).map(|leg| leg.id)) {
            legs.assign_extra_streams(legs.caller.id, offer);
            legs.assign_extra_streams(id, offer);
        }
        let may_use_none = |leg: &Leg| offer.as_deref().is_some_and(|offer| leg.trunk_allows_no_codec(offer));
        let needs_own_codecs =
            legs.callees.get(index).is_some_and(may_use_none) && legs.supports_caller_codec();
        let Some(leg) = legs.callees.get_mut(index) else { return false };
        leg.show_verification(legs.caller.verification());
        leg.present_label(legs.caller.control.label.clone().filter(|_| !leg.control.is_handover_target));
        if needs_own_codecs || (leg.is_teams() && offer.is_none()) {
            leg.route.add(Feature::OwnCodecs);
        }
        leg.begin_offer(&legs.settings);
        let body = if leg.route.has(Feature::OwnCodecs) {
            // Wideband costs CPU time, and the PSTN would not carry it.
            leg.own_sdp(match &self.originate_to {
                _ if leg.is_trunk() => Preference::Narrowband,
                Some(position) if position.ends_at_tandem() => Preference::Wideband,
                _ => legs.caller.band(),
            })
        } else {
            offer.as_ref().and_then(|offer| leg.relay_sdp(offer))
        };
        let hops = if leg.is_link() { self.max_forwards.min(HOPS_MAX) } else { self.max_forwards };
        if body.as_deref().is_some_and(|body| leg.trunk_allows_no_codec(body)) {
            return false;
        }
        let invite = leg.invite(body.as_deref(), expires_s, hops);
        let Some(invite) = invite.filter(|_| leg.dialog.begin_inviting()) else { return false };
        let is_first = leg.invite.begin(now, invite.clone());
        let (id, flow) = (leg.id, leg.path.flow().clone());
        if legs.notify_phone(now, id) {
            return true;
        }
        legs.emit(Output::RegisterLeg(id));
        legs.note_invite(id);
        attempts.invite_when_reserved(legs, id, Output::Request { message: invite, flow });
        if is_first {
            legs.report_emergency(now, id, None);
        }
        true
    }

    /// Dials the leg's next flow or outbound route after a failure. Returns false if there is none or dialling has
    /// ended. Only one flow of a phone rings at a time.
    pub(in crate::call) fn dial_next_flow(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let is_handover_target = legs.find_leg(id).is_some_and(|leg| leg.control.is_handover_target);
        let dialling = matches!(legs.phase, Phase::Dialling { .. }) || is_handover_target;
        let Some(index) = legs.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt()) else {
            return false;
        };
        while dialling && legs.callees.get_mut(index).is_some_and(Leg::fail_over) {
            attempts.record_trunk(legs, id);
            if self.send_invite(legs, attempts, now, index) {
                self.forget_early_media(legs, id);
                attempts.propose_reservations(legs);
                return true;
            }
        }
        dialling && legs.callees.get_mut(index).is_some_and(|leg| leg.fall_asleep(now))
    }

    /// Cancels the INVITE and redials by another path, because responses cannot return on the lost flow.
    pub(in crate::call) fn redial_after_flow_lost(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        paths: Vec<SignallingPath>,
    ) {
        let Some(index) = legs.callees.iter().position(|leg| leg.id == id) else { return };
        let Some(path) = paths.into_iter().next() else {
            if !self.dial_next_flow(legs, attempts, now, id) {
                self.on_target_failed(legs, attempts, now, id, Cause::Unreachable);
            }
            return;
        };
        let Some(leg) = legs.callees.get_mut(index) else { return };
        // Send CANCEL in any case: a provisional response may have been lost with the node.
        let cancel = leg.invite.cancel(Cause::Cancelled);
        leg.abandon_invite();
        leg.path.turn_to(path.flow, path.sent_by);
        legs.send_once(id, cancel);
        self.send_invite(legs, attempts, now, index);
    }

    /// Gives up on targets that have missed their response deadline, without waiting for the transaction timeout. A
    /// late response is cancelled.
    pub(in crate::call) fn fail_unresponsive_targets(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
    ) {
        let is_due = |leg: &&Leg| leg.awaits_response() && leg.invite.deadline_ms() <= now.steady_ms;
        let silent: Vec<LegId> = legs.callees.iter().filter(is_due).map(|leg| leg.id).collect();
        for id in silent {
            legs.avoid_address(id);
            attempts.record_carrier_failure(legs, id, 408);
            legs.try_other_emergency_trunks_first(id);
            let cancel = legs
                .leg_mut(id)
                .filter(|leg| !leg.route.fallbacks().is_empty())
                .and_then(Leg::abandon_invite);
            legs.send(id, cancel);
            if self.dial_next_flow(legs, attempts, now, id) {
                continue;
            }
            legs.release_leg(attempts, now, id, Cause::Unreachable);
            if !legs.callees.iter().any(Leg::is_open_attempt) {
                return legs.request(Due::DialFailed(self.best_cause));
            }
            legs.request(Due::TargetLeft);
        }
    }

    pub(in crate::call) fn on_provisional(
        &mut self,
        legs: &mut Legs,
        now: Now,
        id: LegId,
        message: &Message,
    ) {
        if !legs.accept_provisional(id, message) {
            return;
        }
        legs.note_early_dialog(id, message);
        let Some(leg) = legs.callees.iter_mut().find(|leg| leg.id == id) else { return };
        let timeout_ms =
            if leg.route.is_replacing_at_phone() { REPLACES_TIMEOUT_MS } else { TRYING_TIMEOUT_MS };
        let deadline_ms = match leg.trunk().is_some_and(|line| line.emergency.is_some()) {
            true => leg.invite.sent_at_ms().saturating_add(EMERGENCY_TRYING_TIMEOUT_MS),
            false => now.steady_ms.saturating_add(timeout_ms),
        };
        let Stage::Inviting { cancel, .. } = *leg.dialog.stage() else { return };
        if leg.dialog.on_provisional() {
            leg.invite.wait_until(deadline_ms);
        }
        leg.invite.note_provisional(message);
        if let Some(cause) = cancel {
            return legs.send_cancel(id, cause);
        }
        if leg.control.is_handover_target {
            // Tandem discards its early media, but its 200 need not repeat the SDP.
            leg.media.remote.receive_response(message);
        }
        // The caller gets no early media from a leg that must confirm, and so needs its own ringback.
        let is_screened = leg.confirmation != AnswerConfirmation::NotRequired;
        let status =
            message.status().map_or(100, |status| if is_screened { status.min(180) } else { status });
        if status > 100 && self.start_ringing(legs, now) {
            let sdp = self.relay_early_media(legs, now, id, message);
            // A caller who cannot get the early media would hear nothing.
            let is_unheard = super::messages::sdp_body(message).is_some_and(|early| {
                !legs.caller.media.remote.is_known()
                    || legs.find_leg(id).is_some_and(|leg| leg.is_useless_answer(Some(&early)))
            });
            let status = if is_unheard { 180 } else { status };
            legs.send_provisional(now, status, sdp);
        }
    }

    /// Notes that a target rings. Returns false if dialling has ended.
    pub(in crate::call) fn start_ringing(&mut self, legs: &mut Legs, now: Now) -> bool {
        let Phase::Dialling { ringing, .. } = &mut legs.phase else { return false };
        if *ringing == Ringing::No && legs.caller.dialog.is_invited() {
            *ringing =
                Ringing::Since { propose_at_ms: now.steady_ms.saturating_add(RINGING_CHECKPOINT_DELAY_MS) };
        }
        legs.request(Due::Ringing);
        true
    }

    /// Sends the caller a 180 if no target has rung, as when a mobile's voicemail answers at once and must confirm.
    pub(in crate::call) fn ring_back(&mut self, legs: &mut Legs, now: Now) {
        let is_silent = matches!(legs.phase, Phase::Dialling { ringing: Ringing::No, .. })
            && legs.caller.dialog.is_invited();
        if is_silent && self.start_ringing(legs, now) {
            legs.send_provisional(now, 180, None);
        }
    }

    /// Handles a target's failure. After the last one, the most significant cause ends the step.
    pub(in crate::call) fn on_target_failed(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        cause: Cause,
    ) {
        legs.pause_after_on_net_leg(now, id);
        let Some(leg) = legs.leg_mut(id) else { return };
        if !matches!(leg.dialog.stage(), Stage::Inviting { .. } | Stage::Cancelling { .. }) {
            return;
        }
        let open = leg.is_open_attempt();
        leg.failed = Some(cause).filter(|_| open);
        legs.terminate_leg(id);
        self.forget_early_media(legs, id);
        if !open || !matches!(legs.phase, Phase::Dialling { .. }) {
            return legs.complete_if_done();
        }
        self.note_failure(cause);
        attempts.end_of_leg(legs, now, id);
        legs.go_on_without_target(self.best_cause);
    }

    /// A 6xx applies to the user, not to one phone (RFC 3261 section 16.7 step 5), so it cancels the user's other
    /// phones. Other users keep ringing.
    pub(in crate::call) fn on_global_failure(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        cause: Cause,
    ) {
        let dialling = matches!(legs.phase, Phase::Dialling { .. });
        if !dialling || !legs.leg_mut(id).is_some_and(|leg| leg.is_open_attempt()) {
            return self.on_target_failed(legs, attempts, now, id, cause);
        }
        let user = legs.leg_mut(id).map(|leg| leg.party.number.clone());
        self.on_target_failed(legs, attempts, now, id, cause);
        let is_same_user = |leg: &&Leg| user.as_ref().is_some_and(|user| leg.rings_for(user));
        let same_user_legs: Vec<LegId> = legs.callees.iter().filter(is_same_user).map(|leg| leg.id).collect();
        if same_user_legs.is_empty() {
            return;
        }
        for id in same_user_legs {
            legs.release_leg(attempts, now, id, cause);
        }
        attempts.end_of_leg(legs, now, id);
        legs.go_on_without_target(cause);
    }
}

impl Call {
    /// Starts the step: proposes the call's creation and, in parallel, sends each target its INVITE. The INVITE carries
    /// `Expires`, so an orphaned one stops ringing by itself.
    pub(in crate::call) fn enter_dial(&mut self, now: Now) {
        let output_count = self.legs.outputs.len();
        self.legs.emit(Output::RegisterLeg(self.legs.caller.id));
        if self.legs.creation == Creation::Pending {
            self.attempts.reserve_with_creation(&self.legs);
        }
        for index in 0..self.legs.callees.len() {
            self.dialling.send_invite(&mut self.legs, &mut self.attempts, now, index);
        }
        let (kind, command) = match self.legs.creation {
            Creation::Pending | Creation::Missing => (Proposal::Create, self.record().create_command()),
            // A previous owner created the record. An answer waits for this checkpoint, which would otherwise undo it.
            Creation::Created => {
                let (call, epoch) = (self.legs.info.id, self.legs.info.epoch);
                self.checkpoint_state = CheckpointState::InFlight;
                (
                    Proposal::Checkpoint,
                    Command::Checkpoint { call, epoch, change: self.record().initial_change() },
                )
            }
        };
        let propose = Effect::Propose { kind, command: Box::new(command) };
        self.legs.held_invites.note_proposed();
        self.legs.outputs.insert(output_count, propose.into());
        let ring_until_ms = now.steady_ms.saturating_add(self.legs.ring_ms());
        self.legs.enter(Phase::Dialling { ringing: Ringing::No, ring_until_ms });
        if !self.legs.callees.iter().any(Leg::is_open_attempt) {
            self.finish(now, self.dialling.best_cause());
        }
    }

    /// Handles the outcome of the proposal that creates the call's record.
    pub(in crate::call) fn on_create_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        if self.legs.creation != Creation::Pending {
            return;
        }
        let is_dialling = matches!(self.legs.phase, Phase::Dialling { .. });
        let is_ending = matches!(self.legs.phase, Phase::Ending { .. });
        let paced = self.dialling.pace(&mut self.legs, &mut self.attempts, now, &outcome);
        if paced == Some(Retry::Later) {
            return;
        }
        if is_dialling
            && (paced.is_some()
                || self.attempts.retry_shorter_reservation(outcome.as_ref())
                || self.fail_over_full_trunks(now, outcome.as_ref()))
        {
            return self.legs.propose_creation(self.record().create_command());
        }
        self.legs.creation = match &outcome {
            Some(Ok(_)) => Creation::Created,
            Some(Err(_)) | None => Creation::Missing,
        };
        if matches!(outcome, Some(Ok(_))) {
            self.on_reservation_outcome(now, outcome.clone());
        }
        match outcome {
            Some(Ok(_)) => match self.legs.phase {
                Phase::AnsweringLocally { is_proposed: true } => self.on_answer_outcome(now, outcome),
                Phase::AnsweringLocally { .. } => self.propose_answer(),
                Phase::Answering { .. } => {
                    let next = self.early_answer.on_created();
                    self.go_on_with_answer(now, next);
                }
                Phase::Bridged { .. } => self.checkpoint(Some(CallEvent::Answered)),
                _ => {
                    self.enter_originated_flow(now);
                    self.checkpoint_progress();
                }
            },
            refused if self.legs.info.is_emergency => {
                self.emergency.on_create_failed(&mut self.legs, now, refused)
            }
            Some(Err(refused)) if refused == Refusal::merged_invite() => {
                self.legs.reject_merged_invite();
                self.finish(now, Cause::AnsweredElsewhere);
                // The other copy's call has the CDR.
                self.legs.is_end_committed = true;
            }
            Some(Err(refused)) => self.finish(now, refusal::cause_of_refusal(&refused)),
            None => self.finish(now, Cause::Internal),
        }
        if is_ending {
            self.propose_end_when_ready();
        }
    }
}
