//! Answering a call: the winning leg's ACK, the answer's checkpoint, and the caller's 200 with its retransmissions.

use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_state::{CallEvent, Cause, ClusterTime, LegId, Quality, Refusal, Reply};

use crate::call::attempts::Attempts;
use crate::call::failover::early_answer::Next;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::leg::{AckTimer, Feature, Leg, Stage};
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::call::{Call, CheckpointState, Creation, Output, Phase, Proposal};
use crate::machine::Now;
use crate::refusal;

/// The caller may not have received an answer that is younger than this: its 200 is retransmitted for 32 s.
const UNSETTLED_MS: u64 = 40_000;

impl Legs {
    /// Builds the caller's SDP answer where leg `id` was offered Tandem's own codecs and has answered with `sdp`. If
    /// the caller did not offer that codec, Tandem transcodes.
    pub(in crate::call) fn answer_caller_with_its_codecs(&mut self, id: LegId, sdp: &str) -> Option<SdpText> {
        if !self.caller.shares_codec_with(sdp) || !self.caller.answer_with(sdp) {
            let preference = self.leg_mut(id)?.preference_for_peer();
            self.caller.own_sdp(preference)?;
        }
        self.caller.store_negotiated_codec();
        self.leg_mut(id).into_iter().for_each(Leg::store_negotiated_codec);
        self.caller.media.local.current()
    }

    /// Sends ACK and BYE to a phone that answered after it was cancelled (RFC 3261 section 13.2.2.4).
    fn reject_late_answer(&mut self, now: Now, id: LegId, cause: Cause, message: &Message) {
        self.leg_mut(id).into_iter().for_each(|leg| leg.confirm(now, message));
        self.send_ack(id, None);
        self.send_bye(id, cause);
        self.complete_if_done();
    }

    /// Acknowledges a 2xx whose ACK was lost or never sent. Does nothing while the ACK waits for the other leg's SDP
    /// answer.
    pub(in crate::call) fn repeat_ack(&mut self, id: LegId, message: &Message) {
        let Some(leg) = self.leg_mut(id) else { return };
        let cseq = message.cseq().number;
        if leg.acks.owed() == Some(cseq) {
            return;
        }
        leg.path.on_repeated_2xx(cseq);
        let ack = leg.acks.sent_for(cseq).or_else(|| leg.ack(cseq, None));
        self.send_once(id, ack);
    }

    /// Sends the ACK unless it was already sent, as it is for answer confirmation.
    pub(in crate::call) fn send_ack_if_due(&mut self, id: LegId) {
        if self.leg_mut(id).is_some_and(|leg| leg.acks.owed().is_some()) {
            self.send_ack(id, None);
        }
    }

    /// Sends the ACK for the 2xx to the leg's last INVITE.
    pub(in crate::call) fn send_ack(&mut self, id: LegId, sdp: Option<&str>) {
        let Some(leg) = self.leg_mut(id) else { return };
        let (cseq, was_held) = (leg.acks.owed().unwrap_or(leg.dialog.local_cseq), leg.acks.is_held());
        let message = leg.ack(cseq, sdp);
        leg.acks.note_sent(cseq, message.clone());
        if was_held { self.send(id, message) } else { self.send_once(id, message) }
    }

    /// Relays the SDP answer of `id` in the deferred ACK to `peer`, whose 2xx carried the offer. The result is
    /// replicated, because a successor needs both SDPs.
    pub(in crate::call) fn relay_answer_in_ack(&mut self, id: LegId, peer: LegId, answer: Option<SdpText>) {
        let Some(answer) = answer else {
            return self.request_end(Cause::MediaNotAcceptable);
        };
        self.leg_mut(id).into_iter().for_each(|leg| leg.media.remote.receive(Some(answer.clone())));
        let offerer = self.leg_mut(peer).filter(|leg| !leg.got_offer_in_place_of_none());
        // A peer that has had Tandem's own SDP has settled its codec.
        let is_transcoded = offerer.as_ref().is_none_or(|leg| leg.lacks_codec_of(&answer));
        let local = offerer.and_then(|leg| match is_transcoded {
            true => leg.own_sdp(Preference::Theirs),
            false => leg.relay_answer(&answer),
        });
        self.send_ack(peer, local.as_deref());
        if is_transcoded {
            self.leg_mut(id).into_iter().for_each(Leg::keep_chosen_codec);
            [id, peer]
                .into_iter()
                .for_each(|id| self.leg_mut(id).into_iter().for_each(Leg::store_negotiated_codec));
        } else {
            self.store_codecs();
        }
        let note = self.update_hold();
        self.request(Due::Media);
        self.request(Due::Checkpoint(note));
    }

    /// Takes the SDP answer in an ACK, if the 2xx had Tandem's own offer and no other leg waits for that answer.
    fn take_answer_to_own_offer(&mut self, id: LegId, ack: &Message) {
        let Some(leg) = self.leg_mut(id).filter(|leg| !leg.media.remote.is_known()) else { return };
        let Some(answer) = super::messages::sdp_body(ack) else { return };
        if leg.is_useless_answer(Some(&answer)) {
            return self.request_end(Cause::MediaNotAcceptable);
        }
        leg.media.remote.receive(Some(answer));
        leg.store_negotiated_codec();
        let note = self.update_hold();
        self.request(Due::Media);
        if matches!(self.phase, Phase::Bridged { .. }) {
            self.request(Due::Checkpoint(note));
        }
    }

    /// Retransmits each 2xx that is due. One that never gets its ACK ends the call (section 13.3.1.4).
    pub(in crate::call) fn retransmit_2xx(&mut self, attempts: &mut Attempts, now: Now) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            match self.leg_mut(id).and_then(|leg| leg.acks.on_timer(now.steady_ms)) {
                Some(AckTimer::Retransmit(key, message)) => self.emit(Output::Respond { key, message }),
                Some(AckTimer::Expired { was_required: true }) => self.on_ack_timeout(attempts, now, id),
                Some(AckTimer::Expired { was_required: false }) | None => {}
            }
        }
    }

    fn on_ack_timeout(&mut self, attempts: &mut Attempts, now: Now, id: LegId) {
        let Some(leg) = self.leg_mut(id) else { return };
        if let Stage::ByeAfterAck { cause } = *leg.dialog.stage() {
            self.send_bye(id, cause);
            return self.complete_if_done();
        }
        if attempts.may_have_cancelled(self, now) && !attempts.is_charged() {
            attempts.undo_answer();
        }
        self.request_end(Cause::Unreachable);
    }
}

impl Attempts {
    /// Whether the call was taken over and answered recently. A caller that sends no ACK may then have cancelled at the
    /// failed node.
    fn may_have_cancelled(&self, legs: &Legs, now: Now) -> bool {
        let is_recent = |answer: ClusterTime| now.cluster.since_ms(answer) < UNSETTLED_MS;
        legs.has_moved() && self.current.answer.is_some_and(is_recent)
    }

    fn is_charged(&self) -> bool {
        self.current.charge.is_some() || self.inbound.is_some()
    }

    /// Undoes the answer of a charged call if the caller may have cancelled and sent no RTP.
    pub(in crate::call) fn undo_answer_without_rtp(&mut self, legs: &Legs, now: Now, quality: Quality) {
        let is_unreached = self.current.end.as_ref().is_some_and(|end| end.cause == Cause::Unreachable);
        if is_unreached
            && self.is_charged()
            && quality.caller_packets == 0
            && self.may_have_cancelled(legs, now)
        {
            self.undo_answer();
        }
    }
}

impl Call {
    /// Handles a 2xx to the initial INVITE of a callee leg.
    pub(in crate::call) fn on_invite_2xx(&mut self, now: Now, id: LegId, message: &Message) {
        let settings = self.legs.settings.clone();
        let Some(leg) = self.legs.leg_mut(id) else { return };
        match *leg.dialog.stage() {
            Stage::Inviting { cancel: None, .. } => {}
            Stage::Inviting { cancel: Some(cause), .. } | Stage::Cancelling { cause } => {
                return self.legs.reject_late_answer(now, id, cause, message);
            }
            Stage::Over if leg.dialog.answered().is_none() => {
                return self.legs.reject_late_answer(now, id, Cause::Cancelled, message);
            }
            Stage::Confirmed | Stage::Over | Stage::ByeAfterAck { .. } => {
                return self.legs.on_repeated_2xx(id, message);
            }
            Stage::New | Stage::Invited { .. } => return,
        }
        leg.confirm(now, message);
        leg.session.on_2xx(now, message);
        leg.read_answering_party(message);
        // The first SDP is the answer, and may appear only in a 183 (RFC 3261 section 13.2.1).
        leg.media.remote.receive_response(message);
        let is_offer = leg.media.local.text().is_none();
        if is_offer {
            leg.enable_srtp_if_offered(&settings.secret);
        }
        if leg.is_answered_without_srtp() || leg.is_useless_answer(leg.media.remote.current().as_ref()) {
            // Other phones go on ringing, and a forward or a call flow still applies.
            let Call { dialling, legs, attempts, .. } = self;
            return dialling.fail_confirmation(legs, attempts, now, id, Cause::MediaNotAcceptable);
        }
        let confirmation = leg.confirmation;
        if is_offer && leg.route.has(Feature::OwnCodecs) {
            // The leg was rung without an offer for a transferor, and the transferee has made its own.
            let answer = leg.own_sdp(Preference::Theirs);
            self.legs.send_ack(id, answer.as_deref());
        }
        match confirmation {
            AnswerConfirmation::Required => self.start_confirmation(now, id),
            _ => self.select_winner(now, id),
        }
    }

    /// Makes this leg the winner, releases the other callees and proposes the answer.
    pub(in crate::call) fn select_winner(&mut self, now: Now, id: LegId) {
        if self.transfers.begin_consultation(&mut self.legs, &mut self.attempts, now, id) {
            return self.flow.stop_timer();
        }
        self.flow.remember_queue(&self.legs, &self.attempts, now, id);
        if self.flow.is_running() {
            self.attempts.adopt_mobile(&mut self.legs, now, id);
            self.attempts.promote_winner(&mut self.legs, now, id, self.transfers.transferor());
        }
        self.legs.leg_mut(id).into_iter().for_each(Leg::take_answering_party);
        self.attempts.answer(now);
        self.legs.enter(Phase::Answering { winner: id });
        self.transfers.release_callees(
            &mut self.legs,
            &mut self.attempts,
            now,
            Some(id),
            Cause::AnsweredElsewhere,
        );
        let Some(sdp) = self.legs.leg_mut(id).and_then(|leg| leg.media.remote.current()) else {
            return self.finish(now, Cause::MediaNotAcceptable);
        };
        let has_own_codecs = self.legs.leg_mut(id).is_some_and(|leg| leg.route.has(Feature::OwnCodecs));
        let is_proposed = self.legs.caller.dialog.is_invited() && !has_own_codecs;
        let is_proposed = is_proposed && self.legs.keeps_early_codec(id);
        match *self.legs.caller.dialog.stage() {
            Stage::Invited { .. } if has_own_codecs => {
                if self.legs.answer_caller_with_its_codecs(id, &sdp).is_none() {
                    return self.finish(now, Cause::MediaNotAcceptable);
                }
            }
            Stage::Invited { .. } if is_proposed => {}
            Stage::Invited { .. } => {
                let has_offered = self.legs.caller.media.remote.is_known();
                let sdp = if has_offered { sdp } else { self.legs.caller.with_transcodable_codecs(&sdp) };
                if self.legs.caller.relay_answer(&sdp).is_none() {
                    return self.finish(now, Cause::MediaNotAcceptable);
                }
                self.legs.store_codecs();
            }
            _ => self.legs.leg_mut(id).into_iter().for_each(Leg::store_negotiated_codec),
        }
        self.legs.update_hold();
        self.set_media();
        match self.legs.creation {
            _ if self.checkpoint_state != CheckpointState::Idle => {}
            Creation::Created => self.propose_answer(),
            Creation::Pending if self.may_answer_early() => {
                self.early_answer.note_proposed();
                self.propose_answer();
            }
            Creation::Pending | Creation::Missing => {}
        }
        self.emergency.on_answered(&self.legs, now);
        self.on_emergency_timer(now);
    }

    /// A creation with a reservation or a trunk may be proposed again, and that of an emergency call may never commit.
    fn may_answer_early(&self) -> bool {
        let is_free = |attempt: &tandem_state::Attempt| attempt.charge.is_none();
        self.legs.caller.dialog.is_invited()
            && !self.legs.info.is_emergency
            && !self.dialling.is_originating()
            && !self.legs.callees.iter().any(Leg::is_trunk)
            && !self.attempts.is_charged()
            && self.attempts.all().all(is_free)
    }

    pub(in crate::call) fn go_on_with_answer(&mut self, now: Now, next: Next) {
        match next {
            Next::Propose if matches!(self.legs.phase, Phase::Answering { .. }) => self.propose_answer(),
            Next::Propose | Next::Wait => {}
            Next::Handle(outcome) => {
                self.on_answer_outcome(now, outcome);
                self.resume_deferred_offer(now);
            }
        }
    }

    /// Proposes the answer's checkpoint. The caller's 200 is sent after the commit.
    pub(in crate::call) fn propose_answer(&mut self) {
        self.legs
            .propose_checkpoint(Proposal::Answer, self.record().current_change(Some(CallEvent::Answered)));
    }

    /// Sends the callee's ACK and the caller's 200 once the answer is committed. A callee that got its ACK earlier
    /// would be left in an orphaned dialog if the commit never happened.
    pub(in crate::call) fn on_answer_outcome(&mut self, now: Now, outcome: Option<Result<Reply, Refusal>>) {
        let winner = match self.legs.phase {
            Phase::Answering { winner } => Some(winner),
            Phase::AnsweringLocally { .. } => None,
            _ => return,
        };
        match outcome {
            Some(Ok(_)) => {}
            Some(Err(refused)) => return self.finish(now, refusal::cause_of_refusal(&refused)),
            None => return self.finish(now, Cause::Internal),
        }
        self.emergency.stop_waiting();
        if !self.legs.caller.dialog.is_invited() {
            return winner.into_iter().for_each(|winner| self.bridge_answered_caller(now, winner));
        }
        if self.legs.defer_2xx_for_prack() {
            return;
        }
        if let Some(winner) = winner.filter(|_| self.legs.caller.media.remote.is_known()) {
            self.offers.acknowledge_answer(&mut self.legs, winner);
        }
        let Some(answer) = self.legs.caller.accept(now) else {
            return self.finish(now, Cause::Internal);
        };
        let until_ms = now.steady_ms + self.legs.settings.duration_max_ms;
        let next = match winner {
            Some(winner) => Phase::Bridged { winner, until_ms },
            None => Phase::InFlow { until_ms },
        };
        self.legs.enter(next);
        if winner.is_some() {
            self.flow.stop();
        }
        self.set_media();
        self.legs.emit(answer);
        winner.into_iter().for_each(|winner| self.legs.answer_pickup(now, winner));
        self.follow_up(now);
        self.deliver_pending_queue_event(now);
    }

    /// Handles the ACK for our 2xx. With a delayed offer it carries the SDP answer that the other leg is waiting for.
    pub(in crate::call) fn on_ack(
        &mut self,
        now: Now,
        id: LegId,
        message: &Message,
        flow: tandem_state::Flow,
    ) {
        let peer = self.legs.peer_of(id);
        let Some(leg) = self.legs.leg_mut(id).filter(|leg| leg.matches_dialog(message)) else { return };
        let is_first = leg.acks.is_required();
        if !leg.acks.receive(message) {
            return;
        }
        let has_moved = leg.dialog.route_set.is_empty() && leg.path.follow_ack(flow, message);
        if let Stage::ByeAfterAck { cause } = *leg.dialog.stage() {
            self.legs.send_bye(id, cause);
            return self.legs.complete_if_done();
        }
        if has_moved && self.legs.is_answered() {
            self.checkpoint(None);
        }
        self.offers.end_exchange(id);
        if id == self.legs.caller.id && self.legs.is_in_flow() {
            return self.on_local_answer_acked(now, super::messages::sdp_body(message));
        }
        if matches!(self.legs.phase, Phase::Answering { .. }) {
            // Another party picked up the caller while our 200 was in flight, so this ACK answers no offer of that
            // party.
            return self.legs.take_answer_to_own_offer(id, message);
        }
        let Some(peer) = peer else { return };
        if self.legs.leg_mut(peer).is_none_or(|leg| !leg.acks.owes_answer()) {
            return self.legs.take_answer_to_own_offer(id, message);
        }
        let answer = super::messages::sdp_body(message);
        if self.legs.find_leg(id).is_some_and(|leg| leg.is_useless_answer(answer.as_ref())) {
            // The call would be billed, and have no audio.
            if is_first {
                self.attempts.undo_answer();
            }
            return self.legs.request_end(Cause::MediaNotAcceptable);
        }
        self.legs.relay_answer_in_ack(id, peer, answer);
    }
}
