//! The `dial` step: rings all targets in parallel, and the first answer wins. Also handles early media and failover to
//! other flows and trunks.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::own::{self, Preference};
use tandem_state::{Attempt, CallEvent, Cause, Command, LegId, Refusal, Reply, Transport};

use super::carrier_rejection::CarrierRejection;
use crate::call::failover::retarget::SignallingPath;
use crate::call::leg::Stage;
use crate::call::media::SdpText;
use crate::call::{Call, CheckpointState, Creation, Effect, Output, Phase, Proposal, Ringing};
use crate::machine::Now;
use crate::refusal;
use crate::routing::on_net::HOPS_MAX;

/// 430 Flow Failed (RFC 5626 section 11.5).
const FLOW_FAILED: u16 = 430;

/// The timeout for any response to an INVITE, even 100 Trying. It allows four transmissions over UDP.
pub(in crate::call) const RESPONSE_TIMEOUT_MS: u64 = 5_000;
/// The timeout for a carrier that has sent only 100 Trying, if another route exists. Post-dial delay to distant mobile
/// networks is about 12 s.
const TRYING_TIMEOUT_MS: u64 = 20_000;
/// A phone that supports `Replaces` answers at once. One that still rings after this time ignores the header.
const REPLACES_TIMEOUT_MS: u64 = 1_500;
/// How long a target rings before that is replicated.
const RINGING_CHECKPOINT_DELAY_MS: u64 = 250;

impl Call {
    /// Starts the step: proposes the call's creation and, in parallel, sends each target its INVITE. The INVITE carries
    /// `Expires`, so an orphaned one stops ringing by itself.
    pub(in crate::call) fn enter_dial(&mut self, now: Now) {
        let output_count = self.outputs.len();
        self.emit(Output::RegisterLeg(self.caller.id));
        if self.creation == Creation::Pending {
            self.reserve_with_creation();
        }
        for index in 0..self.callees.len() {
            self.send_invite(now, index);
        }
        let (kind, command) = match self.creation {
            Creation::Pending | Creation::Missing => (Proposal::Create, self.create_command()),
            // A previous owner created the record. An answer waits for this checkpoint, which would otherwise undo it.
            Creation::Created => {
                let (call, epoch) = (self.id, self.epoch);
                self.checkpoint_state = CheckpointState::InFlight;
                (Proposal::Checkpoint, Command::Checkpoint { call, epoch, change: self.initial_change() })
            }
        };
        let propose = Effect::Propose { kind, command: Box::new(command) };
        self.outputs.insert(output_count, propose.into());
        let ring_until_ms = now.steady_ms.saturating_add(self.settings.ring_ms);
        self.phase = Phase::Dialling { ringing: Ringing::No, ring_until_ms };
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.finish(now, self.best_cause);
        }
    }

    /// Sends the INVITE to the callee at `index`. Returns false if no INVITE can be built for it.
    pub(in crate::call) fn send_invite(&mut self, now: Now, index: usize) -> bool {
        let offer = self.caller.offer_for_targets();
        let expires_s = u32::try_from(self.settings.ring_ms.div_ceil(1_000)).unwrap_or(u32::MAX);
        if let Some((offer, id)) = offer.as_deref().zip(self.callees.get(index).map(|leg| leg.id)) {
            self.assign_extra_streams(self.caller.id, offer);
            self.assign_extra_streams(id, offer);
        }
        let may_use_none =
            |leg: &crate::call::Leg| offer.as_deref().is_some_and(|offer| leg.trunk_allows_no_codec(offer));
        let needs_own_codecs =
            self.callees.get(index).is_some_and(may_use_none) && self.supports_caller_codec();
        let Some(leg) = self.callees.get_mut(index) else { return false };
        leg.show_verification(self.caller.verification());
        leg.offers_own_codecs |= needs_own_codecs || (leg.is_teams() && offer.is_none());
        leg.init_webrtc(&self.settings);
        match leg.wants_srtp && leg.media.webrtc.is_none() {
            true => leg.generate_srtp_key(&self.settings.secret),
            false => leg.media.key = None,
        }
        let body = if leg.offers_own_codecs {
            leg.media.remote = None;
            // Wideband costs CPU time, and the PSTN would not carry it.
            leg.own_sdp(match &self.originate_to {
                _ if leg.trunk_line.is_some() => Preference::Narrowband,
                Some(position) if position.ends_at_tandem() => Preference::Wideband,
                _ => self.caller.band(),
            })
        } else {
            offer.as_ref().and_then(|offer| leg.relay_sdp(offer))
        };
        let hops = if leg.is_link() { self.max_forwards.min(HOPS_MAX) } else { self.max_forwards };
        if body.as_deref().is_some_and(|body| leg.trunk_allows_no_codec(body)) {
            return false;
        }
        let invite = leg.invite(body.as_deref(), expires_s, &self.settings.product, hops);
        let Some(invite) = invite else { return false };
        leg.response_deadline_ms = now.steady_ms.saturating_add(RESPONSE_TIMEOUT_MS);
        leg.invited_at_ms = now.steady_ms;
        leg.is_ringing = false;
        leg.last_rseqs.clear();
        leg.superseded_answer = None;
        let is_first = leg.initial_invite.replace(invite.clone()).is_none();
        leg.stage = Stage::Inviting { invite: invite.clone(), provisional: false, cancel: None };
        let (id, flow) = (leg.id, leg.flow.clone());
        if self.notify_phone(now, id) {
            return true;
        }
        self.emit(Output::RegisterLeg(id));
        self.invite_when_reserved(id, Output::Request { message: invite, flow });
        if is_first {
            self.report_emergency(now, id, None);
        }
        true
    }

    /// Dials the leg's next flow or outbound route after a failure. Returns false if there is none or dialling has
    /// ended. Only one flow of a phone rings at a time.
    pub(in crate::call) fn dial_next_flow(&mut self, now: Now, id: LegId) -> bool {
        let dialling = matches!(self.phase, Phase::Dialling { .. }) || self.is_handing_over();
        let Some(index) = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt()) else {
            return false;
        };
        while dialling && self.callees.get_mut(index).is_some_and(crate::call::Leg::fail_over) {
            self.record_trunk(id);
            if self.send_invite(now, index) {
                self.early_media_leg = self.early_media_leg.filter(|early| *early != id);
                self.propose_reservations();
                return true;
            }
        }
        dialling && self.callees.get_mut(index).is_some_and(|leg| leg.fall_asleep(now))
    }

    /// Cancels the INVITE and redials by another path, because responses cannot return on the lost flow.
    pub(in crate::call) fn redial_after_flow_lost(
        &mut self,
        now: Now,
        id: LegId,
        paths: Vec<SignallingPath>,
    ) {
        let Some(index) = self.callees.iter().position(|leg| leg.id == id) else { return };
        let Some(path) = paths.into_iter().next() else {
            if !self.dial_next_flow(now, id) {
                self.on_target_failed(now, id, Cause::Unreachable);
            }
            return;
        };
        let Some(leg) = self.callees.get_mut(index) else { return };
        // Send CANCEL in any case: a provisional response may have been lost with the node.
        let cancel = match &leg.stage {
            Stage::Inviting { invite, .. } => super::messages::cancel(invite, Cause::Cancelled),
            _ => None,
        };
        leg.abandon_invite();
        (leg.flow, leg.sent_by) = (path.flow.clone(), path.sent_by);
        if let Some(message) = cancel {
            self.emit(Effect::Send { message, flow: path.flow });
        }
        self.send_invite(now, index);
    }

    /// Records the trunk that was tried last for the CDR, and requests a channel on it if it has a limit.
    fn record_trunk(&mut self, id: LegId) {
        let Some(leg) = self.leg_mut(id) else { return };
        let Some((trunk, is_counted)) =
            leg.trunk_line.as_ref().map(|line| (line.trunk.clone(), leg.has_channel_limit))
        else {
            return;
        };
        let Some(attempt) = self.trunk_attempt(id) else { return };
        let (number, is_new) = (attempt.number, attempt.trunk != trunk);
        attempt.trunk = trunk;
        if is_new && is_counted {
            self.credit.require(number);
        }
    }

    /// The attempt that a trunk leg belongs to.
    pub(super) fn trunk_attempt(&mut self, id: LegId) -> Option<&mut Attempt> {
        let leg = self.leg_mut(id).filter(|leg| leg.trunk_line.is_some())?;
        let number = leg.party.number.clone();
        let is_match = |attempt: &&mut Attempt| attempt.end.is_none() && attempt.to.number == number;
        Some(self.other_attempts.iter_mut().find(is_match).unwrap_or(&mut *self.attempt))
    }

    /// Records the post-dial delay and the carrier's rate. A response about the callee shows that the carrier accepted
    /// the call.
    fn record_post_dial_delay(&mut self, now: Now, id: LegId) {
        let invited_at_ms = self.leg_mut(id).map_or(0, |leg| leg.invited_at_ms);
        let waited = u32::try_from(now.steady_ms.saturating_sub(invited_at_ms)).unwrap_or(u32::MAX);
        let rate = self.leg_mut(id).and_then(|leg| leg.trunk_line.as_ref()?.carrier_rate.clone());
        if let Some(carried) = self.trunk_attempt(id).and_then(Attempt::carrier) {
            carried.pdd_ms.get_or_insert(waited);
            carried.rate = rate;
        }
    }

    /// Records a carrier's failure status. 408 stands for no response.
    fn record_carrier_failure(&mut self, id: LegId, status: u16) {
        self.record_signature(id);
        if let Some(carried) = self.trunk_attempt(id).and_then(Attempt::carrier) {
            carried.refused = Some(status);
        }
    }

    /// Resends the INVITE with credentials after a carrier's challenge.
    fn retry_with_credentials(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let index = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        self.callees.get_mut(index).is_some_and(|leg| leg.accept_challenge(message))
            && self.send_invite(now, index)
    }

    /// If the parties share no codec, sends a new INVITE with Tandem's own codecs, and Tandem transcodes.
    fn retry_with_own_codecs(&mut self, now: Now, id: LegId) -> bool {
        let can_transcode = self.supports_caller_codec();
        let is_new = |leg: &crate::call::Leg| leg.id == id && leg.is_open_attempt() && !leg.offers_own_codecs;
        let Some(index) = self.callees.iter().position(is_new).filter(|_| can_transcode) else {
            return false;
        };
        self.callees.get_mut(index).into_iter().for_each(|leg| leg.offers_own_codecs = true);
        self.send_invite(now, index)
    }

    /// Sends a new INVITE with SRTP to a phone on TLS that has rejected unencrypted media.
    fn retry_with_srtp(&mut self, now: Now, id: LegId) -> bool {
        let may_need_srtp = |leg: &crate::call::Leg| {
            let is_tls_phone = leg.flow.transport == Transport::Tls && leg.trunk_line.is_none();
            leg.id == id && leg.is_open_attempt() && is_tls_phone && !leg.wants_srtp
        };
        let Some(index) = self.callees.iter().position(may_need_srtp) else { return false };
        self.callees.get_mut(index).into_iter().for_each(|leg| leg.wants_srtp = true);
        self.send_invite(now, index)
    }

    /// Whether Tandem supports one of the caller's codecs.
    fn supports_caller_codec(&self) -> bool {
        match self.caller.stage {
            Stage::Invited { .. } => {
                self.caller.media.remote.is_some()
                    && self.caller.clone().own_sdp(Preference::Theirs).is_some()
            }
            _ => true,
        }
    }

    /// Resends the INVITE with a longer session interval after a 422 (RFC 4028).
    fn retry_with_longer_session(&mut self, now: Now, id: LegId, message: &Message) -> bool {
        let index = self.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        self.callees.get_mut(index).is_some_and(|leg| leg.adopt_min_se(message))
            && self.send_invite(now, index)
    }

    /// Gives up on targets that have missed their response deadline, without waiting for the transaction timeout. A
    /// late response is cancelled.
    pub(in crate::call) fn fail_unresponsive_targets(&mut self, now: Now) {
        let is_due =
            |leg: &&crate::call::Leg| leg.awaits_response() && leg.response_deadline_ms <= now.steady_ms;
        let silent: Vec<LegId> = self.callees.iter().filter(is_due).map(|leg| leg.id).collect();
        for id in silent {
            self.avoid_address(id);
            self.record_carrier_failure(id, 408);
            let cancel = self
                .leg_mut(id)
                .filter(|leg| !leg.fallbacks.is_empty())
                .and_then(crate::call::Leg::abandon_invite);
            cancel.into_iter().for_each(|(message, flow)| self.emit(Output::Request { message, flow }));
            if self.dial_next_flow(now, id) {
                continue;
            }
            self.release_leg(now, id, Cause::Unreachable);
            if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
                return self.on_dial_failed(now, self.best_cause);
            }
        }
    }

    /// Handles the outcome of the proposal that creates the call's record.
    pub(in crate::call) fn on_create_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        if self.creation != Creation::Pending {
            return;
        }
        let is_dialling = matches!(self.phase, Phase::Dialling { .. });
        if is_dialling
            && (self.retry_shorter_reservation(outcome.as_ref())
                || self.fail_over_full_trunks(now, outcome.as_ref()))
        {
            let command = Box::new(self.create_command());
            return self.emit(Effect::Propose { kind: Proposal::Create, command });
        }
        self.creation = match &outcome {
            Some(Ok(_)) => Creation::Created,
            Some(Err(_)) | None => Creation::Missing,
        };
        if matches!(outcome, Some(Ok(_))) {
            self.on_reservation_outcome(now, outcome.clone());
        }
        match outcome {
            Some(Ok(_)) => match self.phase {
                Phase::AnsweringLocally { is_proposed: true } => self.on_answer_outcome(now, outcome),
                Phase::AnsweringLocally { .. } | Phase::Answering { .. } => self.propose_answer(),
                Phase::Bridged { .. } => self.checkpoint(Some(CallEvent::Answered)),
                _ => {
                    self.enter_originated_flow(now);
                    self.checkpoint_progress();
                }
            },
            refused if self.is_emergency => self.on_emergency_create_failed(now, refused),
            Some(Err(refused)) => self.finish(now, refusal::cause_of_refusal(&refused)),
            None => self.finish(now, Cause::Internal),
        }
        self.propose_end_when_ready();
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

    /// Handles a response to the initial INVITE of a callee leg.
    pub(in crate::call) fn on_invite_response(&mut self, now: Now, id: LegId, message: Message) {
        let status = message.status().unwrap_or(500);
        self.record_signature(id);
        if matches!(status, 415 | 488 | 606) {
            self.note_rejected_offer(id, &message);
        }
        if status > 100 && !refusal::should_try_next_carrier(status) {
            self.record_post_dial_delay(now, id);
        }
        match status {
            0..=199 => self.on_provisional(now, id, &message),
            200..=299 => self.on_invite_2xx(now, id, &message),
            FLOW_FAILED if self.dial_next_flow(now, id) => {}
            503 if self.dial_next_teams_host(now, id) => {}
            401 | 407 if self.retry_with_credentials(now, id, &message) => {}
            422 if self.retry_with_longer_session(now, id, &message) => {}
            400..=699 if self.retry_without_location(now, id) => {}
            415 | 488 | 606 if self.retry_with_own_codecs(now, id) => {}
            488 | 606 if self.retry_with_srtp(now, id) => {}
            // An emergency call tries the next route after any failure.
            300..=699 if (self.is_emergency || self.is_emergency_leg(id)) && self.dial_next_flow(now, id) => {
            }
            // A 408 from a carrier after ringing means no answer, not a route failure.
            408 if self.leg_mut(id).is_some_and(|leg| leg.is_ringing && leg.trunk_line.is_some()) => {
                self.on_target_failed(now, id, Cause::NoAnswer);
            }
            status
                if self.is_trunk_leg(id)
                    && (refusal::should_try_next_carrier(status) || refusal::is_congested(&message)) =>
            {
                if status == 503 {
                    self.avoid_address(id);
                }
                self.record_carrier_failure(id, status);
                if !self.dial_next_flow(now, id) {
                    self.on_target_failed(now, id, refusal::cause_of_status(status));
                }
            }
            // The phone does not support `Replaces`.
            300..=699 if self.has_replaces(id) && self.dial_next_flow(now, id) => {}
            300..=399 if self.follow_redirect(now, id, &message) => {}
            status => {
                if let Some(carried) = self.trunk_attempt(id).and_then(Attempt::carrier) {
                    carried.rejected = Some(status);
                }
                self.carrier_rejection = CarrierRejection::of(&message).filter(|_| self.is_trunk_leg(id));
                let fails = if status < 600 { Call::on_target_failed } else { Call::on_global_failure };
                fails(self, now, id, refusal::cause_of_status(status));
            }
        }
    }

    fn has_replaces(&mut self, id: LegId) -> bool {
        self.leg_mut(id).is_some_and(|leg| leg.replaces.is_some())
    }

    fn is_trunk_leg(&mut self, id: LegId) -> bool {
        self.leg_mut(id).is_some_and(|leg| leg.trunk_line.is_some())
    }

    /// Marks a carrier's address as failed after a timeout or a 503 (RFC 3263 section 4.3).
    fn avoid_address(&mut self, id: LegId) {
        let address = self
            .leg_mut(id)
            .filter(|leg| (leg.trunk_line.is_some() && !leg.is_link()) || leg.is_teams())
            // The location may be the cause, which the attempt without it will show.
            .filter(|leg| leg.trunk_line.as_ref().is_none_or(|line| line.location().is_none()))
            .map(|leg| leg.flow.remote);
        address.into_iter().for_each(|address| self.emit(Effect::AvoidAddress(address)));
    }

    fn on_provisional(&mut self, now: Now, id: LegId, message: &Message) {
        if !self.accept_provisional(id, message) {
            return;
        }
        let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) else { return };
        let timeout_ms = if leg.is_replacing_at_phone() { REPLACES_TIMEOUT_MS } else { TRYING_TIMEOUT_MS };
        let Stage::Inviting { provisional, cancel, .. } = &mut leg.stage else { return };
        if !std::mem::replace(provisional, true) {
            leg.response_deadline_ms = now.steady_ms.saturating_add(timeout_ms);
        }
        leg.is_ringing |= message.status() > Some(100);
        if let Some(cause) = *cancel {
            return self.send_cancel(id, cause);
        }
        if leg.control.is_handover_target {
            // Tandem discards its early media, but its 200 need not repeat the SDP.
            leg.media.remote = leg.sdp_of_response(message).or_else(|| leg.media.remote.clone());
        }
        let status = message.status().unwrap_or(100);
        if status > 100 && self.start_ringing(now) {
            let sdp = self.relay_early_media(now, id, message);
            self.send_provisional(now, status, sdp);
        }
    }

    /// Notes that a target rings. Returns false if dialling has ended.
    pub(in crate::call) fn start_ringing(&mut self, now: Now) -> bool {
        let Phase::Dialling { ringing, .. } = &mut self.phase else { return false };
        self.transfer.iter_mut().for_each(|transfer| transfer.note_ringing());
        if *ringing == Ringing::No && matches!(self.caller.stage, Stage::Invited { .. }) {
            *ringing =
                Ringing::Since { propose_at_ms: now.steady_ms.saturating_add(RINGING_CHECKPOINT_DELAY_MS) };
        }
        true
    }

    /// Relays early media from the first target that sends SDP in a provisional response. Returns the SDP for the
    /// caller.
    fn relay_early_media(&mut self, now: Now, id: LegId, message: &Message) -> Option<SdpText> {
        let offered = self.caller.media.remote.is_some() && self.caller.stage != Stage::Confirmed;
        let has_responded = self.early_media_leg == Some(id);
        let leg = self.leg_mut(id)?;
        let (sdp, has_own_codecs) = (leg.sdp_of_response(message)?, leg.offers_own_codecs);
        let is_known = has_responded && leg.media.remote.as_ref() == Some(&sdp);
        leg.media.remote = Some(sdp.clone());
        if !offered || *self.early_media_leg.get_or_insert(id) != id {
            return None;
        }
        if is_known {
            return self.caller.media.local.clone();
        }
        let local = match self.keeps_early_codec(id) {
            _ if has_own_codecs => self.answer_caller_with_its_codecs(id, &sdp),
            true => self.caller.media.local.clone(),
            false => self.caller.relay_answer(&sdp),
        };
        self.limit_early_audio(now, id);
        self.set_media();
        local
    }

    /// Whether the caller keeps the codec of an earlier target's SDP answer, in which case Tandem transcodes. Many
    /// phones honour only the first answer.
    pub(in crate::call) fn keeps_early_codec(&mut self, id: LegId) -> bool {
        let early_codec = self.caller.media.local.as_ref().and_then(|_| self.caller.negotiated_codec());
        let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) else { return false };
        let both = early_codec.and_then(|early_codec| Some((early_codec, leg.negotiated_codec()?)));
        let both = both.filter(|(early_codec, new)| {
            early_codec != new && own::is_supported(early_codec) && own::is_supported(new)
        });
        let keeps = both.is_some();
        (self.caller.media.codec, leg.media.codec) = both.unwrap_or_default();
        keeps
    }

    /// Handles a target's failure. After the last one, the most significant cause ends the step.
    pub(in crate::call) fn on_target_failed(&mut self, now: Now, id: LegId, cause: Cause) {
        let Some(leg) = self.leg_mut(id) else { return };
        if !matches!(leg.stage, Stage::Inviting { .. } | Stage::Cancelling { .. }) {
            return;
        }
        let open = leg.is_open_attempt();
        leg.failed = Some(cause).filter(|_| open);
        self.terminate_leg(id);
        self.early_media_leg = self.early_media_leg.filter(|early| *early != id);
        if !open || !matches!(self.phase, Phase::Dialling { .. }) {
            return self.complete_if_done();
        }
        if refusal::weight(cause) >= refusal::weight(self.best_cause) {
            self.best_cause = cause;
        }
        self.end_attempt_of_leg(now, id);
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.on_dial_failed(now, self.best_cause);
        }
    }

    /// A 6xx applies to the user, not to one phone (RFC 3261 section 16.7 step 5), so it cancels the user's other
    /// phones. Other users keep ringing.
    fn on_global_failure(&mut self, now: Now, id: LegId, cause: Cause) {
        let dialling = matches!(self.phase, Phase::Dialling { .. });
        if !dialling || !self.leg_mut(id).is_some_and(|leg| leg.is_open_attempt()) {
            return self.on_target_failed(now, id, cause);
        }
        let user = self.leg_mut(id).map(|leg| leg.party.number.clone());
        self.on_target_failed(now, id, cause);
        let is_same_user =
            |leg: &&crate::call::Leg| leg.is_open_attempt() && Some(&leg.party.number) == user.as_ref();
        let same_user_legs: Vec<LegId> = self.callees.iter().filter(is_same_user).map(|leg| leg.id).collect();
        if same_user_legs.is_empty() {
            return;
        }
        for id in same_user_legs {
            self.release_leg(now, id, cause);
        }
        self.end_attempt_of_leg(now, id);
        if !self.callees.iter().any(crate::call::Leg::is_open_attempt) {
            self.on_dial_failed(now, cause);
        }
    }

    /// Handles a request of ours that got no final response.
    pub(in crate::call) fn on_request_timeout(&mut self, now: Now, id: LegId, method: &Method, cseq: u32) {
        let Some(leg) = self.leg_mut(id) else { return };
        // The timeout of an abandoned INVITE says nothing about the current one.
        let former = *method == Method::Invite && cseq != leg.first_cseq();
        let first = !former && matches!(leg.stage, Stage::Inviting { .. } | Stage::Cancelling { .. });
        if first && *method == Method::Invite {
            self.avoid_address(id);
            self.record_carrier_failure(id, 408);
        }
        match method {
            Method::Invite if first && self.dial_next_flow(now, id) => {}
            Method::Invite | Method::Cancel if first => self.on_target_failed(now, id, Cause::Unreachable),
            Method::Info => self.on_info_timeout(now, id, cseq),
            Method::Options => self.on_ping_timeout(now, id, cseq),
            Method::Bye => self.on_bye_completed(id),
            Method::Invite if self.is_pending_refresh(id, cseq) => self.on_refresh_timeout(now, id),
            Method::Invite | Method::Update => self.on_exchange_timeout(now, id, cseq),
            _ => {}
        }
    }

    pub(in crate::call) fn on_ring_timeout(&mut self, now: Now) {
        self.on_dial_failed(now, Cause::NoAnswer);
    }

    /// Handles the caller's CANCEL. Also releases a callee that has answered, if the caller has no 200 yet.
    pub(in crate::call) fn on_cancel(&mut self, now: Now) {
        if !matches!(self.caller.stage, Stage::Invited { .. }) {
            return;
        }
        self.finish(now, Cause::Cancelled);
    }

    /// Ends an unanswered call whose caller has lost its connection. After a takeover, the connection was lost with the
    /// node.
    pub(in crate::call) fn on_caller_gone(&mut self, now: Now) {
        if !matches!(self.caller.stage, Stage::Invited { .. }) {
            return;
        }
        self.finish(now, if self.has_moved() { Cause::NodeLost } else { Cause::Cancelled });
    }

    /// Releases all callees except the winner and a transferor, which the transfer releases.
    pub(in crate::call) fn release_callees(&mut self, now: Now, winner: Option<LegId>, cause: Cause) {
        let ids: Vec<LegId> = self.callees.iter().map(|leg| leg.id).collect();
        for id in ids.into_iter().filter(|id| Some(*id) != winner) {
            if !self.is_transferor(id) {
                self.release_leg(now, id, cause);
            }
        }
    }

    /// Dispatches a response by the request that it belongs to.
    pub(in crate::call) fn on_response(&mut self, now: Now, id: LegId, message: Message) {
        let Some(leg) = self.leg_mut(id) else { return };
        let cseq = message.cseq().number;
        let first = leg.initial_invite.is_some() && cseq == leg.first_cseq();
        match message.method() {
            Method::Invite if !first && self.handle_abandoned_response(id, &message) => {}
            Method::Invite if first => self.on_invite_response(now, id, message),
            Method::Invite if self.is_pending_refresh(id, cseq) => {
                self.on_refresh_response(now, id, &message)
            }
            Method::Invite | Method::Update => self.on_exchange_response(now, id, cseq, &message),
            Method::Info => self.on_info_response(now, id, cseq, &message),
            Method::Options => self.on_ping_response(now, id, &message),
            Method::Bye => self.on_bye_response(id, &message),
            _ => {}
        }
    }
}
