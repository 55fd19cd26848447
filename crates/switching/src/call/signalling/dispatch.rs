//! Passes each request, response and timeout of a call's dialogs to the part of the call that it concerns.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, Flow, LegId};

use crate::call::Call;
use crate::call::leg::{Leg, Origin, Stage};
use crate::call::media::SdpText;
use crate::call::signalling::carrier_rejection::CarrierRejection;
use crate::call::signalling::session_timer;
use crate::machine::Now;
use crate::refusal;

/// 430 Flow Failed (RFC 5626 section 11.5).
const FLOW_FAILED: u16 = 430;

impl Call {
    /// Handles a response to the initial INVITE of a callee leg.
    pub(in crate::call) fn on_invite_response(&mut self, now: Now, id: LegId, message: Message) {
        let status = message.status().unwrap_or(500);
        self.attempts.record_signature(&mut self.legs, id);
        if matches!(status, 415 | 488 | 606) {
            self.diagnosis.note_rejected_offer(&self.legs, id, &message);
        }
        if status > 100 && !refusal::should_try_next_carrier(status) {
            self.attempts.record_post_dial_delay(&mut self.legs, now, id);
        }
        match status {
            0..=199 => self.dialling.on_provisional(&mut self.legs, now, id, &message),
            200..=299 => self.on_invite_2xx(now, id, &message),
            _ => self.on_invite_rejected(now, id, status, &message),
        }
    }

    /// Tries the target again, or the leg's next one. If neither is possible, the leg has failed.
    fn on_invite_rejected(&mut self, now: Now, id: LegId, status: u16, message: &Message) {
        let Call { dialling, legs, attempts, .. } = self;
        let Some(leg) = legs.find_leg(id) else { return };
        let (is_trunk, by_callee) = (leg.is_trunk(), leg.invite.refusal_by_callee(message));
        let (is_host_down, has_replaces) = (status == 503 && leg.is_teams(), leg.route.replaces().is_some());
        if is_host_down {
            legs.avoid_address(id);
        }
        let is_redirected = |leg: &mut Leg| matches!(status, 300..=302) && leg.accept_redirect(message);
        if ((status == FLOW_FAILED || is_host_down) && dialling.dial_next_flow(legs, attempts, now, id))
            || (status >= 400 && dialling.retry(legs, attempts, now, id, message))
        {
            return;
        }
        // An emergency call tries the next route after any failure, and so does a phone without `Replaces`.
        let goes_on = legs.leg_mut(id).is_some_and(is_redirected)
            || legs.info.is_emergency
            || legs.is_emergency_leg(id)
            || has_replaces;
        if goes_on && dialling.dial_next_flow(legs, attempts, now, id) {
            return;
        }
        let cause = refusal::cause_of_status(status);
        if is_trunk && (refusal::should_try_next_carrier(status) || refusal::is_congested(message)) {
            if let Some(cause) = by_callee.filter(|_| status >= 400) {
                attempts.record_rejection(legs, id, status);
                return dialling.on_target_failed(legs, attempts, now, id, cause);
            }
            if status == 503 {
                legs.avoid_address(id);
            }
            attempts.record_carrier_failure(legs, id, status);
            if !dialling.dial_next_flow(legs, attempts, now, id) {
                dialling.on_target_failed(legs, attempts, now, id, cause);
            }
        } else if status >= 400 || !self.follow_redirect(now, id, message) {
            let Call { dialling, legs, attempts, .. } = self;
            attempts.record_rejection(legs, id, status);
            legs.carrier_rejection = CarrierRejection::of(message).filter(|_| is_trunk);
            match status {
                ..600 => dialling.on_target_failed(legs, attempts, now, id, cause),
                _ => dialling.on_global_failure(legs, attempts, now, id, cause),
            }
        }
    }

    /// Handles a request of ours that got no final response. A relayed one counts as rejected with `status`.
    pub(in crate::call) fn on_request_failed(
        &mut self,
        now: Now,
        id: LegId,
        method: &Method,
        cseq: u32,
        status: u16,
    ) {
        let Some(leg) = self.legs.leg_mut(id) else { return };
        // The timeout of an abandoned INVITE says nothing about the current one.
        let former = *method == Method::Invite && cseq != leg.invite.cseq();
        let first =
            !former && matches!(leg.dialog.stage(), Stage::Inviting { .. } | Stage::Cancelling { .. });
        if first && *method == Method::Invite {
            self.legs.avoid_address(id);
            self.attempts.record_carrier_failure(&mut self.legs, id, 408);
        }
        match method {
            Method::Invite
                if first && self.dialling.dial_next_flow(&mut self.legs, &mut self.attempts, now, id) => {}
            Method::Invite | Method::Cancel if first => self.dialling.on_target_failed(
                &mut self.legs,
                &mut self.attempts,
                now,
                id,
                Cause::Unreachable,
            ),
            Method::Info => self.info_relay.complete(&mut self.legs, id, cseq, status),
            Method::Options => self.legs.on_ping_timeout(now, id, cseq),
            Method::Bye => self.legs.on_bye_timeout(id),
            Method::Invite if self.legs.is_pending_refresh(id, cseq) => {
                self.offers.on_refresh_timeout(&mut self.legs, now, id);
                self.follow_up(now);
                self.resume_deferred_offer(now);
            }
            Method::Invite | Method::Update => {
                match self.offers.take_undeliverable(&mut self.legs, id, cseq, status) {
                    Some((from, key, request)) => {
                        self.answer_offer_locally(now, from, key, &request);
                        if self.legs.find_leg(from).is_some_and(|leg| !leg.holds()) {
                            self.offers.take_off_hold(&mut self.legs, now, id);
                        }
                    }
                    None => self.offers.on_failure(&mut self.legs, id, cseq, status),
                }
            }
            _ => {}
        }
    }

    /// Dispatches a response by the request that it belongs to.
    pub(in crate::call) fn on_response(&mut self, now: Now, id: LegId, message: Message) {
        let Some(leg) = self.legs.leg_mut(id) else { return };
        let cseq = message.cseq().number;
        let first = leg.invite.message().is_some() && cseq == leg.invite.cseq();
        match message.method() {
            Method::Invite if !first && self.legs.handle_abandoned_response(id, &message) => {}
            Method::Invite if first => self.on_invite_response(now, id, message),
            Method::Invite if self.legs.is_pending_refresh(id, cseq) => {
                self.on_refresh_response(now, id, &message);
                self.follow_up(now);
                self.resume_deferred_offer(now);
            }
            Method::Invite | Method::Update => {
                match self.offers.take_refused_codec_change(&mut self.legs, id, &message) {
                    Some((from, key, request)) => self.answer_offer_locally(now, from, key, &request),
                    None => self.offers.on_response(&mut self.legs, now, id, cseq, &message),
                }
            }
            Method::Info => self.info_relay.on_response(&mut self.legs, id, cseq, &message),
            Method::Options => self.legs.on_ping_response(now, id, &message),
            Method::Bye => self.legs.on_bye_response(id, &message),
            _ => {}
        }
    }

    /// Handles an in-dialog request.
    pub(in crate::call) fn on_request(
        &mut self,
        now: Now,
        id: LegId,
        key: ServerKey,
        message: Message,
        flow: Flow,
    ) {
        let Some(leg) = self.legs.leg_mut(id) else { return };
        if matches!(message.method(), Method::Ack | Method::Cancel) {
            // The transaction layer handles both; neither gets a response here.
            return;
        }
        if *message.method() == Method::Invite && message.to().tag().is_none() {
            // The 200 for a pickup was lost with the previous owner.
            if !leg.refresh.is_done() {
                self.legs.resend_answer(now, id, message, Origin::Perhaps);
            }
            return;
        }
        if !leg.matches_dialog(&message) {
            return self.legs.respond_without_body(id, key, &message, 481, None);
        }
        if !leg.dialog.accept_cseq(&message) {
            return self.legs.respond_without_body(id, key, &message, 500, None);
        }
        leg.follow_flow(flow, &message);
        if !super::messages::unsupported_option_tags(&message).is_empty() && *message.method() != Method::Bye
        {
            return self.legs.respond_without_body(id, key, &message, 420, None);
        }
        let lost = leg.is_over();
        if matches!(message.method(), Method::Invite | Method::Update) {
            if session_timer::is_session_interval_too_small(&message) {
                return self.legs.respond_without_body(id, key, &message, 422, None);
            }
            leg.session.on_request(now, &message);
        }
        match message.method() {
            Method::Bye => self.on_bye(now, id, key, &message),
            _ if lost => self.legs.respond_without_body(id, key, &message, 481, None),
            Method::Invite | Method::Update => self.on_offer(now, id, key, message),
            Method::Prack => self.on_prack(now, id, key, &message),
            Method::Info => self.relay_info(now, id, key, message),
            Method::Refer => self.on_refer(now, id, key, &message),
            Method::Options => self.legs.respond_without_body(id, key, &message, 200, None),
            Method::Notify if self.legs.find_leg(id).is_some_and(Leg::is_teams) => {
                self.legs.respond_without_body(id, key, &message, 200, None)
            }
            Method::Other(_) => self.legs.respond_without_body(id, key, &message, 501, None),
            _ => self.legs.respond_without_body(id, key, &message, 405, None),
        }
    }

    /// Handles a re-INVITE or UPDATE, with or without an SDP offer.
    fn on_offer(&mut self, now: Now, id: LegId, key: ServerKey, message: Message) {
        self.offers.supersede_exchange(&mut self.legs, id, &message);
        self.legs.read_linked_party(id, &message);
        self.legs.read_linked_transfer(id, &message);
        self.follow_up(now);
        let sdp_body = super::messages::sdp_body(&message);
        if *message.method() == Method::Update && sdp_body.is_none() {
            return self.legs.on_update_without_sdp(id, key, &message);
        }
        if self
            .legs
            .find_leg(id)
            .zip(sdp_body.as_ref())
            .is_some_and(|(leg, offer)| leg.media.leaves_family(offer))
        {
            return self.legs.respond_without_body(id, key, &message, 488, None);
        }
        let early_offer = sdp_body.as_deref().filter(|_| *message.method() == Method::Update);
        if early_offer.is_some_and(|offer| self.legs.answer_early_update(id, &key, &message, offer)) {
            return;
        }
        self.follow_up(now);
        // The two calls of a link may retarget at once. A 491 would keep one of them from other work for up to 4 s.
        let is_crossing = |leg: &Leg| leg.refresh.is_sent() && leg.is_link_retarget(&message);
        if self.legs.find_leg(id).is_some_and(is_crossing) {
            return self.offers.on_link_retarget(&mut self.legs, now, id, key, &message);
        }
        let is_confirming = self.legs.find_leg(id).is_some_and(|leg| leg.awaits_confirmation());
        if (id == self.legs.caller.id && self.legs.is_in_flow())
            || (self.legs.is_transcoded() && !sdp_body.as_ref().is_some_and(SdpText::is_fax))
            || is_confirming
            || (self.transfers.is_transferor(id) && self.legs.is_in_flow())
        {
            return self.answer_offer_locally(now, id, key, &message);
        }
        if self.legs.leg_mut(id).is_some_and(|leg| leg.is_link_retarget(&message)) {
            return self.offers.on_link_retarget(&mut self.legs, now, id, key, &message);
        }
        self.offers.relay(&mut self.legs, id, key, message, sdp_body);
    }

    /// Handles the offer that waited for the answer, an ACK or our re-INVITE. If that has failed, its retry goes first.
    pub(in crate::call) fn resume_deferred_offer(&mut self, now: Now) {
        let Some((id, key, message)) = self.offers.take_deferred() else { return };
        let peer = self.legs.peer_of(id).and_then(|peer| self.legs.find_leg(peer));
        let has_failed = peer.is_some_and(|peer| peer.refresh.is_retrying());
        match self.legs.leg_mut(id).is_some_and(|leg| !leg.is_over()) {
            true if has_failed => self.legs.respond_without_body(id, key, &message, 491, None),
            true => self.on_offer(now, id, key, message),
            false => self.legs.respond_without_body(id, key, &message, 481, None),
        }
    }
}
