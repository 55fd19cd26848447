//! In-dialog requests. Relays re-INVITE and UPDATE between the legs, one at a time (RFC 3264, RFC 3311), and handles
//! hold and glare.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{CallEvent, Cause, Flow, LegId};

use super::session_timer;
use crate::call::failover::retarget::TargetRefresh;
use crate::call::leg::{Hold, Stage};
use crate::call::media::SdpText;
use crate::call::setup::CSEQ_BLOCK;
use crate::call::{Call, Output, Proposal};
use crate::machine::Now;
use crate::refusal;

/// A relayed re-INVITE or UPDATE that is in progress.
#[derive(Debug, Clone)]
pub(in crate::call) struct Exchange {
    /// The leg that sent the request.
    from: LegId,
    /// The leg that it was relayed to.
    to: LegId,
    key: ServerKey,
    request: Message,
    method: Method,
    /// The CSeq of our request to `to`.
    cseq: u32,
    /// Our previous SDP for `to`, which is restored if the offer is rejected.
    previous_sdp: Option<SdpText>,
    /// The remote target and SDP of `from` and `to` before the exchange.
    previous_remotes: [Option<RemoteState>; 2],
    stage: ExchangeStage,
}

/// A peer's remote target and SDP.
#[derive(Debug, Clone, PartialEq, Eq)]
struct RemoteState {
    target: String,
    sdp_body: Option<SdpText>,
}

#[derive(Debug, Clone, PartialEq)]
enum ExchangeStage {
    /// Waiting for the other leg's response.
    Relayed,
    /// The other leg has accepted. Our response waits for the checkpoint.
    Committing { response: Message },
    /// Our 2xx is waiting for its ACK.
    Answered,
}

impl Call {
    /// Handles an in-dialog request.
    pub(in crate::call) fn on_request(
        &mut self,
        now: Now,
        id: LegId,
        key: ServerKey,
        message: Message,
        flow: Flow,
    ) {
        let Some(leg) = self.leg_mut(id) else { return };
        if matches!(message.method(), Method::Ack | Method::Cancel) {
            // The transaction layer handles both; neither gets a response here.
            return;
        }
        if !leg.matches_dialog(&message) {
            return self.respond_without_body(id, key, &message, 481, None);
        }
        if !leg.accept_cseq(&message) {
            return self.respond_without_body(id, key, &message, 500, None);
        }
        if leg.sent_by.is_empty() {
            // No path to the phone was known at the takeover, so use the address on which its request arrived.
            leg.sent_by = flow.local.to_string();
        }
        leg.flow = flow;
        if !super::messages::unsupported_option_tags(&message).is_empty() && *message.method() != Method::Bye
        {
            return self.respond_without_body(id, key, &message, 420, None);
        }
        let lost = leg.is_over();
        if matches!(message.method(), Method::Invite | Method::Update) {
            if session_timer::is_session_interval_too_small(&message) {
                return self.respond_without_body(id, key, &message, 422, None);
            }
            leg.update_session_from_request(now, &message);
        }
        match message.method() {
            Method::Bye => self.on_bye(now, id, key, &message),
            _ if lost => self.respond_without_body(id, key, &message, 481, None),
            Method::Invite | Method::Update => self.on_offer(now, id, key, message),
            Method::Prack => self.on_prack(now, id, key, &message),
            Method::Info => self.relay_info(now, id, key, message),
            Method::Refer => self.on_refer(now, id, key, &message),
            Method::Options => self.respond_without_body(id, key, &message, 200, None),
            Method::Other(_) => self.respond_without_body(id, key, &message, 501, None),
            _ => self.respond_without_body(id, key, &message, 405, None),
        }
    }

    /// Responds to a request of leg `id` at once, without a body.
    pub(in crate::call) fn respond_without_body(
        &mut self,
        id: LegId,
        key: ServerKey,
        request: &Message,
        status: u16,
        retry_after_s: Option<u32>,
    ) {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg_mut(id) else { return };
        let Some(message) = leg.response(request, status, retry_after_s, None, &product) else { return };
        self.emit(Output::Respond { key, message });
    }

    /// Handles a re-INVITE or UPDATE, with or without an SDP offer.
    fn on_offer(&mut self, now: Now, id: LegId, key: ServerKey, message: Message) {
        self.read_linked_party(id, &message);
        let sdp_body = super::messages::sdp_body(&message);
        if *message.method() == Method::Update && sdp_body.is_none() {
            return self.on_update_without_sdp(id, key, &message);
        }
        if self.find_leg(id).zip(sdp_body.as_ref()).is_some_and(|(leg, offer)| leg.media.leaves_family(offer))
        {
            return self.respond_without_body(id, key, &message, 488, None);
        }
        let early_offer = sdp_body.as_deref().filter(|_| *message.method() == Method::Update);
        if early_offer.is_some_and(|offer| self.answer_early_update(id, &key, &message, offer)) {
            return;
        }
        let is_handover_target =
            self.find_leg(id).is_some_and(|leg| leg.control.is_handover_target && leg.awaits_confirmation());
        if (id == self.caller.id && self.is_in_flow()) || self.is_transcoded() || is_handover_target {
            return self.answer_offer_locally(now, id, key, &message);
        }
        if self.leg_mut(id).is_some_and(|leg| leg.is_link_retarget(&message)) {
            return self.on_link_retarget(now, id, key, &message);
        }
        if self.deferred_offer.is_none() && self.lacks_only_an_ack() {
            self.deferred_offer = Some((id, key, message));
            return;
        }
        let (Some(peer), None) = (self.peer_of(id), self.glare_response(id)) else {
            let (status, retry) = self.glare_response(id).unwrap_or((491, None));
            return self.respond_without_body(id, key, &message, status, retry);
        };
        let previous_remotes = [self.remote_state(id), self.remote_state(peer)];
        if let Some(leg) = self.leg_mut(id) {
            leg.refresh_target(&message);
        }
        let previous_sdp = self.leg_mut(peer).and_then(|leg| leg.media.local.clone());
        for id in [id, peer] {
            sdp_body.iter().for_each(|offer| self.assign_extra_streams(id, offer));
        }
        let local = sdp_body.as_ref().and_then(|offer| self.leg_mut(peer)?.relay_sdp(offer));
        if sdp_body.is_some() && local.is_none() {
            return self.respond_without_body(id, key, &message, 488, None);
        }
        let method = message.method().clone();
        let body = local.as_deref().map(|sdp| ("application/sdp", sdp));
        let Some(cseq) = self.send_request(peer, &method, body) else {
            return self.respond_without_body(id, key, &message, 500, None);
        };
        let stage = ExchangeStage::Relayed;
        let (from, to, request) = (id, peer, message);
        self.exchange =
            Some(Exchange { from, to, key, request, method, cseq, previous_sdp, previous_remotes, stage });
    }

    /// Whether only the ACK for our 2xx keeps an offer from being relayed. Carriers and PBXs send a re-INVITE right
    /// after their own ACK, while the other party's is still on its way, and not all of them retry after a 491.
    fn lacks_only_an_ack(&self) -> bool {
        let Some(winner) = self.winner() else { return false };
        let legs = [&self.caller, winner];
        let is_awaited = match &self.exchange {
            Some(exchange) => exchange.stage == ExchangeStage::Answered,
            None => legs.iter().any(|leg| leg.awaits_ack()),
        };
        is_awaited
            && legs.iter().all(|leg| leg.stage == Stage::Confirmed && leg.refresh == TargetRefresh::Done)
    }

    /// Handles the offer that waited for an ACK.
    pub(in crate::call) fn resume_deferred_offer(&mut self, now: Now) {
        let Some((id, key, message)) = self.deferred_offer.take() else { return };
        match self.leg_mut(id).is_some_and(|leg| !leg.is_over()) {
            true => self.on_offer(now, id, key, message),
            false => self.respond_without_body(id, key, &message, 481, None),
        }
    }

    /// Handles an UPDATE without SDP, which only refreshes the remote target (RFC 3311 section 5.2).
    fn on_update_without_sdp(&mut self, id: LegId, key: ServerKey, update: &Message) {
        let previous_remote = self.remote_state(id);
        if let Some(leg) = self.leg_mut(id) {
            leg.refresh_target(update);
        }
        if self.remote_state(id) != previous_remote && self.is_answered() {
            self.checkpoint(None);
        }
        self.respond_without_body(id, key, update, 200, None);
    }

    fn remote_state(&mut self, id: LegId) -> Option<RemoteState> {
        let leg = self.leg_mut(id)?;
        Some(RemoteState { target: leg.dialog.remote_target.clone(), sdp_body: leg.media.remote.clone() })
    }

    /// The status and `Retry-After` for an offer that cannot be relayed yet: 500 if the leg's own request is pending,
    /// 491 if ours or the other leg's is (RFC 3261 section 14.2, RFC 3311 section 5.2).
    fn glare_response(&self, id: LegId) -> Option<(u16, Option<u32>)> {
        const OWN_REQUEST_PENDING: (u16, Option<u32>) = (500, Some(1));
        const OTHER_REQUEST_PENDING: (u16, Option<u32>) = (491, None);
        if id == self.caller.id && matches!(self.caller.stage, Stage::Invited { .. }) {
            return Some(OWN_REQUEST_PENDING);
        }
        if let Some(busy) = &self.exchange {
            return Some(if busy.from == id { OWN_REQUEST_PENDING } else { OTHER_REQUEST_PENDING });
        }
        let waits = |leg: &crate::call::Leg| {
            let is_refreshing = matches!(leg.refresh, TargetRefresh::Sent { .. });
            is_refreshing || leg.awaits_ack() || leg.stage != Stage::Confirmed
        };
        let winner = self.winner().is_none_or(waits);
        (winner || waits(&self.caller)).then_some(OTHER_REQUEST_PENDING)
    }

    /// Sends an in-dialog request on leg `id`, and returns its CSeq number.
    pub(in crate::call) fn send_request(
        &mut self,
        id: LegId,
        method: &Method,
        body: Option<(&str, &str)>,
    ) -> Option<u32> {
        let product = self.settings.product.clone();
        let leg = self.leg_mut(id)?;
        let message = leg.request(method, body, None, &product)?;
        let (cseq, flow) = (leg.dialog.local_cseq, leg.flow.clone());
        self.emit(Output::Request { message, flow });
        Some(cseq)
    }

    /// Handles a response to a relayed re-INVITE or UPDATE.
    pub(in crate::call) fn on_exchange_response(
        &mut self,
        now: Now,
        id: LegId,
        cseq: u32,
        message: &Message,
    ) {
        let current = self
            .exchange
            .as_ref()
            .filter(|e| e.to == id && e.cseq == cseq && e.stage == ExchangeStage::Relayed);
        let Some(exchange) = current.cloned() else {
            let agreed = message.status().is_some_and(|status| (200..300).contains(&status));
            if agreed && *message.method() == Method::Invite && self.has_sent_request(id, cseq) {
                self.repeat_ack(id, message);
            }
            // An UPDATE with the connected line also refreshes the session, or turns its timer off (RFC 4028).
            if let Some(leg) = self.leg_mut(id).filter(|_| agreed && *message.method() == Method::Update) {
                leg.update_session_from_2xx(now, message);
            }
            return;
        };
        match message.status().unwrap_or(500) {
            0..=199 => {}
            200..=299 => self.on_exchange_accepted(now, exchange, message),
            401 | 407 if self.leg_mut(id).is_some_and(|leg| leg.accept_challenge(message)) => {
                self.resend_with_credentials(now, exchange);
            }
            status => self.on_exchange_rejected(now, exchange, status),
        }
    }

    /// Resends the relayed request with credentials after a carrier's challenge.
    fn resend_with_credentials(&mut self, now: Now, exchange: Exchange) {
        let is_offer = super::messages::sdp_body(&exchange.request).is_some();
        let local_sdp =
            self.leg_mut(exchange.to).and_then(|leg| leg.media.local.clone()).filter(|_| is_offer);
        let body = local_sdp.as_deref().map(|sdp| ("application/sdp", sdp));
        match self.send_request(exchange.to, &exchange.method, body) {
            Some(cseq) => self.exchange = Some(Exchange { cseq, ..exchange }),
            None => self.on_exchange_rejected(now, exchange, 500),
        }
    }

    /// Whether this node or a previous owner sent the request with this CSeq. A previous owner may have failed before
    /// it acknowledged the 200.
    fn has_sent_request(&mut self, id: LegId, cseq: u32) -> bool {
        self.leg_mut(id).is_some_and(|leg| cseq > CSEQ_BLOCK && cseq <= leg.dialog.local_cseq)
    }

    /// Handles the other leg's 2xx. Any change is committed before our response is sent.
    fn on_exchange_accepted(&mut self, now: Now, exchange: Exchange, message: &Message) {
        let offer = super::messages::sdp_body(&exchange.request);
        let answer = super::messages::sdp_body(message);
        if let Some(leg) = self.leg_mut(exchange.to) {
            leg.refresh_target(message);
            leg.media.remote = answer.clone().or(leg.media.remote.take());
            leg.ack_due = (exchange.method == Method::Invite).then_some(exchange.cseq);
        }
        if answer.is_none() {
            if exchange.method == Method::Invite {
                self.send_ack(exchange.to, None);
            }
            return self.on_exchange_rejected(now, exchange, 488);
        }
        let settings = self.settings.clone();
        if let Some(leg) = self.leg_mut(exchange.from) {
            leg.handle_ice_restart(offer.as_deref(), &settings);
            leg.media.remote = offer.clone().or(leg.media.remote.take());
        }
        let local = answer.and_then(|answer| {
            let leg = self.leg_mut(exchange.from)?;
            if offer.is_some() { leg.relay_answer(&answer) } else { leg.relay_sdp(&answer) }
        });
        if offer.is_some() && exchange.method == Method::Invite {
            self.send_ack(exchange.to, None);
        }
        let product = self.settings.product.clone();
        let Some(leg) = self.leg_mut(exchange.from) else { return };
        let Some(response) = leg.response(&exchange.request, 200, None, local.as_deref(), &product) else {
            return self.on_exchange_rejected(now, exchange, 500);
        };
        self.store_codecs();
        let note = self.update_hold();
        self.set_media();
        let is_same =
            exchange.previous_remotes == [self.remote_state(exchange.from), self.remote_state(exchange.to)];
        self.exchange = Some(Exchange { stage: ExchangeStage::Committing { response }, ..exchange });
        if (is_same && note.is_none()) || self.is_unreplicated_emergency() {
            return self.on_exchange_outcome(now);
        }
        self.checkpoint_state.mark_outdated(None);
        self.propose_checkpoint(Proposal::Exchange, self.current_change(note));
    }

    /// Sends the 200 after the checkpoint, even if its outcome is unknown: a slow Raft log must not cut off the audio.
    pub(in crate::call) fn on_exchange_outcome(&mut self, now: Now) {
        let Some(exchange) = self.exchange.take() else { return };
        let ExchangeStage::Committing { response } = exchange.stage else {
            self.exchange = Some(exchange);
            return;
        };
        self.emit(Output::Respond { key: exchange.key.clone(), message: response.clone() });
        if exchange.method != Method::Invite {
            return;
        }
        let cseq = exchange.request.cseq().number;
        let key = exchange.key.clone();
        if let Some(leg) = self.leg_mut(exchange.from) {
            leg.await_ack(now.steady_ms, key, response, cseq);
        }
        self.exchange = Some(Exchange { stage: ExchangeStage::Answered, ..exchange });
    }

    /// Whether an offer is still being negotiated. One that only lacks an ACK without SDP is not.
    pub(in crate::call) fn is_negotiating(&self) -> bool {
        let is_agreed = |exchange: &Exchange| {
            exchange.stage == ExchangeStage::Answered
                && super::messages::sdp_body(&exchange.request).is_some()
        };
        self.exchange.as_ref().is_some_and(|exchange| !is_agreed(exchange))
    }

    /// Ends the exchange when its ACK arrives.
    pub(in crate::call) fn end_exchange(&mut self, from: LegId) {
        if self.exchange.as_ref().is_some_and(|e| e.from == from && e.stage == ExchangeStage::Answered) {
            self.exchange = None;
        }
    }

    /// Ends the exchange, and returns its request if that still needs a response.
    pub(in crate::call) fn take_pending_exchange(&mut self) -> Option<(LegId, ServerKey, Message)> {
        let exchange = self.exchange.take()?;
        let open = exchange.stage != ExchangeStage::Answered;
        open.then_some((exchange.from, exchange.key, exchange.request))
    }

    /// The exchange that is waiting for this leg's response.
    pub(in crate::call) fn exchange_awaiting(&self, id: LegId) -> Option<Exchange> {
        self.exchange.clone().filter(|exchange| exchange.to == id && exchange.stage == ExchangeStage::Relayed)
    }

    /// Restores the previous SDP and relays the other leg's rejection.
    pub(in crate::call) fn on_exchange_rejected(&mut self, now: Now, exchange: Exchange, status: u16) {
        self.exchange = None;
        if let Some(leg) = self.leg_mut(exchange.to) {
            leg.media.local = exchange.previous_sdp;
        }
        self.respond_without_body(
            exchange.from,
            exchange.key,
            &exchange.request,
            refusal::relayed_status(status),
            None,
        );
        self.on_dialog_lost(now, exchange.to, status);
    }

    /// Ends the call on 408 or 481 (RFC 3261 section 12.2.1.2). A phone that sent 481 needs no BYE.
    pub(in crate::call) fn on_dialog_lost(&mut self, now: Now, id: LegId, status: u16) {
        if !matches!(status, 408 | 481) {
            return;
        }
        if status == 481 {
            self.terminate_leg(id);
        }
        self.finish(now, Cause::Unreachable);
    }

    pub(in crate::call) fn on_exchange_timeout(&mut self, now: Now, id: LegId, cseq: u32) {
        let Some(exchange) = self.exchange.take() else { return };
        if exchange.to == id && exchange.cseq == cseq {
            self.on_exchange_rejected(now, exchange, 408);
        } else {
            self.exchange = Some(exchange);
        }
    }

    /// Updates each leg's hold state from its remote SDP. Returns a note if the call was held or resumed.
    pub(in crate::call) fn update_hold(&mut self) -> Option<CallEvent> {
        let before = self.is_held();
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            if let Some(leg) = self.leg_mut(id) {
                let held = leg.media.remote_sdp().is_some_and(tandem_sip::sdp::Sdp::is_hold);
                leg.hold = if held { Hold::Held } else { Hold::Active };
            }
        }
        match (before, self.is_held()) {
            (false, true) => Some(CallEvent::Held),
            (true, false) => Some(CallEvent::Resumed),
            (true, true) | (false, false) => None,
        }
    }

    pub(in crate::call) fn is_held(&self) -> bool {
        self.bridged_legs().any(|leg| leg.hold == Hold::Held || leg.control.is_on_hold)
    }
}
