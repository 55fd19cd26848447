//! Relays re-INVITE and UPDATE between the legs, one at a time (RFC 3264, RFC 3311), and handles
//! hold and glare.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::{Cause, LegId};

use crate::call::leg::{Leg, Origin};
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::call::media::stream_renewal::StreamRenewal;
use crate::call::setup::CSEQ_BLOCK;
use crate::call::{Output, Phase};
use crate::machine::Now;
use crate::refusal;

/// The offer/answer exchanges of a call: those that it relays, and its own re-INVITEs, which wait for them.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct OfferAnswer {
    exchange: Option<Exchange>,
    /// A re-INVITE or UPDATE that waits for an ACK, or for our own re-INVITE on the other leg, before it is relayed.
    deferred: Option<(LegId, ServerKey, Message)>,
    pub(in crate::call) stream_renewal: StreamRenewal,
}

impl OfferAnswer {
    pub(in crate::call) fn is_exchanging(&self) -> bool {
        self.exchange.is_some()
    }

    /// Whether no offer is being relayed or waits for that.
    pub(in crate::call) fn is_idle(&self) -> bool {
        self.exchange.is_none() && self.deferred.is_none()
    }

    /// Notes that a party has joined with audio alone.
    pub(in crate::call) fn note_joined(&mut self) {
        self.stream_renewal = StreamRenewal::Due;
    }

    pub(in crate::call) fn has_deferred_from(&self, id: LegId) -> bool {
        self.deferred.as_ref().is_some_and(|(from, ..)| *from == id)
    }

    pub(in crate::call) fn take_deferred(&mut self) -> Option<(LegId, ServerKey, Message)> {
        self.deferred.take()
    }
}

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

impl OfferAnswer {
    /// Relays an offer to the other leg, or defers or rejects it if another is pending.
    pub(in crate::call) fn relay(
        &mut self,
        legs: &mut Legs,
        id: LegId,
        key: ServerKey,
        message: Message,
        sdp_body: Option<SdpText>,
    ) {
        let is_being_answered = matches!(legs.phase, Phase::Answering { winner } if winner == id);
        if self.deferred.is_none()
            && (is_being_answered || self.lacks_only_an_ack(legs) || self.follows_refresh(legs, id, &message))
        {
            self.deferred = Some((id, key, message));
            return;
        }
        let (Some(peer), None) = (legs.peer_of(id), self.glare_response(legs, id)) else {
            let (status, retry) = self.glare_response(legs, id).unwrap_or((491, None));
            return legs.respond_without_body(id, key, &message, status, retry);
        };
        // T.38 would send the pages unencrypted, so the fax stays on audio.
        let is_encrypted = |id| legs.find_leg(id).is_some_and(Leg::is_encrypted);
        if sdp_body.as_ref().is_some_and(SdpText::is_fax) && (is_encrypted(id) || is_encrypted(peer)) {
            return legs.respond_without_body(id, key, &message, 488, None);
        }
        let previous_remotes = [legs.remote_state(id), legs.remote_state(peer)];
        if let Some(leg) = legs.leg_mut(id) {
            leg.refresh_target(&message);
        }
        let previous_sdp = legs.leg_mut(peer).and_then(|leg| leg.media.local.current());
        for id in [id, peer] {
            sdp_body.iter().for_each(|offer| legs.assign_extra_streams(id, offer));
        }
        let local = sdp_body.as_ref().and_then(|offer| legs.leg_mut(peer)?.relay_reoffer(offer));
        if sdp_body.is_some() && local.is_none() {
            return legs.respond_without_body(id, key, &message, 488, None);
        }
        let method = message.method().clone();
        let body = local.as_deref().map(|sdp| ("application/sdp", sdp));
        let Some(cseq) = legs.send_request(peer, &method, body) else {
            return legs.respond_without_body(id, key, &message, 500, None);
        };
        let stage = ExchangeStage::Relayed;
        let (from, to, request) = (id, peer, message);
        self.exchange =
            Some(Exchange { from, to, key, request, method, cseq, previous_sdp, previous_remotes, stage });
    }

    /// Acknowledges the winner's answer, unless that is done. If its UPDATE is waiting, the response to that goes
    /// first: Asterisk hangs up at an ACK that comes while its own offer is open.
    pub(in crate::call) fn acknowledge_answer(&self, legs: &mut Legs, winner: LegId) {
        let is_update = |(from, _, request): &(LegId, ServerKey, Message)| {
            *from == winner && *request.method() == Method::Update
        };
        match legs.leg_mut(winner).filter(|_| self.deferred.as_ref().is_some_and(is_update)) {
            Some(leg) => leg.acks.hold(),
            None => legs.send_ack_if_due(winner),
        }
    }

    /// Sends the ACK that has waited for the response to an UPDATE.
    pub(in crate::call) fn release_held_ack(&self, legs: &mut Legs) {
        let is_open =
            |id| self.has_deferred_from(id) || self.exchange.as_ref().is_some_and(|one| one.from == id);
        let held = legs.callees.iter().find(|leg| leg.acks.is_held() && !leg.is_over() && !is_open(leg.id));
        held.map(|leg| leg.id).into_iter().for_each(|id| legs.send_ack(id, None));
    }

    /// Whether only the ACK for our 2xx keeps an offer from being relayed. Carriers and PBXs send a re-INVITE right
    /// after their own ACK, while the other party's is still on its way, and not all of them retry after a 491.
    fn lacks_only_an_ack(&self, legs: &Legs) -> bool {
        let Some(winner) = legs.winner() else { return false };
        let legs = [&legs.caller, winner];
        let is_awaited = match &self.exchange {
            Some(exchange) => exchange.stage == ExchangeStage::Answered,
            None => legs.iter().any(|leg| leg.acks.is_required()),
        };
        is_awaited && legs.iter().all(|leg| leg.dialog.is_confirmed() && leg.refresh.is_done())
    }

    /// Whether only our own re-INVITE on the other leg keeps a re-INVITE from being relayed. The sender's dialog has no
    /// glare then, and JsSIP hangs up after a second 491. An UPDATE must be answered at once (RFC 3311 section 5.2).
    fn follows_refresh(&self, legs: &Legs, id: LegId, request: &Message) -> bool {
        let is_refreshing = |leg: &Leg| leg.refresh.is_sent();
        let is_free = |leg: &Leg| leg.dialog.is_confirmed() && !leg.acks.is_required() && !is_refreshing(leg);
        *request.method() == Method::Invite
            && self.exchange.is_none()
            && legs.find_leg(id).is_some_and(is_free)
            && legs.peer_of(id).and_then(|peer| legs.find_leg(peer)).is_some_and(is_refreshing)
    }

    /// The status and `Retry-After` for an offer that cannot be relayed yet: 500 if the leg's own request is pending,
    /// 491 if ours or the other leg's is (RFC 3261 section 14.2, RFC 3311 section 5.2).
    fn glare_response(&self, legs: &Legs, id: LegId) -> Option<(u16, Option<u32>)> {
        const OWN_REQUEST_PENDING: (u16, Option<u32>) = (500, Some(1));
        const OTHER_REQUEST_PENDING: (u16, Option<u32>) = (491, None);
        if id == legs.caller.id && legs.caller.dialog.is_invited() {
            return Some(OWN_REQUEST_PENDING);
        }
        if let Some(busy) = &self.exchange {
            return Some(if busy.from == id { OWN_REQUEST_PENDING } else { OTHER_REQUEST_PENDING });
        }
        let waits = |leg: &Leg| {
            let is_refreshing = leg.refresh.is_sent();
            is_refreshing || leg.acks.is_required() || !leg.dialog.is_confirmed()
        };
        let winner = legs.winner().is_none_or(waits);
        (winner || waits(&legs.caller)).then_some(OTHER_REQUEST_PENDING)
    }

    /// Handles a response to a relayed re-INVITE or UPDATE.
    pub(in crate::call) fn on_response(
        &mut self,
        legs: &mut Legs,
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
            if agreed && *message.method() == Method::Invite && legs.has_sent_request(id, cseq) {
                legs.repeat_ack(id, message);
            }
            // An UPDATE with the connected line also refreshes the session, or turns its timer off (RFC 4028).
            if let Some(leg) = legs.leg_mut(id).filter(|_| agreed && *message.method() == Method::Update) {
                leg.session.on_2xx(now, message);
            }
            return;
        };
        match message.status().unwrap_or(500) {
            0..=199 => {}
            200..=299 => self.on_accepted(legs, now, exchange, message),
            _ if legs.leg_mut(id).is_some_and(|leg| leg.meets_demand(message)) => self.resend(legs, exchange),
            status => self.on_rejected(legs, exchange, status),
        }
    }

    /// Resends the relayed request with what its receiver has asked for.
    fn resend(&mut self, legs: &mut Legs, exchange: Exchange) {
        let is_offer = super::messages::sdp_body(&exchange.request).is_some();
        let local_sdp =
            legs.leg_mut(exchange.to).and_then(|leg| leg.media.local.current()).filter(|_| is_offer);
        let body = local_sdp.as_deref().map(|sdp| ("application/sdp", sdp));
        match legs.send_request(exchange.to, &exchange.method, body) {
            Some(cseq) => self.exchange = Some(Exchange { cseq, ..exchange }),
            None => self.on_rejected(legs, exchange, 500),
        }
    }

    /// Handles the other leg's 2xx. Any change is committed before our response is sent.
    fn on_accepted(&mut self, legs: &mut Legs, now: Now, exchange: Exchange, message: &Message) {
        let offer = super::messages::sdp_body(&exchange.request);
        let mut answer = super::messages::sdp_body(message);
        if let Some(leg) = legs.leg_mut(exchange.to) {
            // Within a call, a party may end its streams. Without an offer of ours, the SDP is the offer.
            let is_useless = |sdp: &mut SdpText| match sdp.parsed() {
                Some(parsed) => offer.is_some() && !parsed.rejects_all() && leg.is_useless_answer(Some(sdp)),
                None => true,
            };
            if answer.take_if(is_useless).is_some() {
                // The party believes that it has agreed to a change, so it is offered the former session again.
                leg.refresh.schedule_optional(now.steady_ms);
            }
            leg.refresh_target(message);
            leg.session.on_2xx(now, message);
            leg.media.remote.receive(answer.clone());
            if exchange.method == Method::Invite {
                leg.acks.owe(exchange.cseq);
            }
        }
        if answer.is_none() {
            if exchange.method == Method::Invite {
                legs.send_ack(exchange.to, None);
            }
            return self.on_rejected(legs, exchange, 488);
        }
        let settings = legs.settings.clone();
        if let Some(leg) = legs.leg_mut(exchange.from) {
            leg.handle_ice_restart(offer.as_deref(), &settings);
            leg.media.remote.receive(offer.clone());
        }
        let local = answer.and_then(|answer| {
            let leg = legs.leg_mut(exchange.from)?;
            if offer.is_some() { leg.relay_answer(&answer) } else { leg.relay_sdp(&answer) }
        });
        if offer.is_some() && exchange.method == Method::Invite {
            legs.send_ack(exchange.to, None);
        }
        let Some(leg) = legs.leg_mut(exchange.from) else { return };
        let Some(response) = leg.response(&exchange.request, 200, None, local.as_deref()) else {
            return self.on_rejected(legs, exchange, 500);
        };
        legs.store_codecs();
        let note = legs.update_hold();
        legs.request(Due::Media);
        let is_same =
            exchange.previous_remotes == [legs.remote_state(exchange.from), legs.remote_state(exchange.to)];
        self.exchange = Some(Exchange { stage: ExchangeStage::Committing { response }, ..exchange });
        if (is_same && note.is_none()) || legs.is_unreplicated_emergency() {
            return self.on_outcome(legs, now);
        }
        legs.request(Due::CommitExchange(note));
    }

    /// Sends the 200 after the checkpoint, even if its outcome is unknown: a slow Raft log must not cut off the audio.
    pub(in crate::call) fn on_outcome(&mut self, legs: &mut Legs, now: Now) {
        let Some(exchange) = self.exchange.take() else { return };
        let ExchangeStage::Committing { response } = exchange.stage else {
            self.exchange = Some(exchange);
            return;
        };
        legs.emit(Output::Respond { key: exchange.key.clone(), message: response.clone() });
        if exchange.method != Method::Invite {
            return;
        }
        let key = exchange.key.clone();
        if let Some(leg) = legs.leg_mut(exchange.from) {
            leg.acks.wait(now.steady_ms, key, response, Origin::ThisOwner);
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

    /// Stops waiting for the ACK of a completed exchange when its sender begins another. If the sender is a call whose
    /// node has failed, that ACK never comes.
    pub(in crate::call) fn supersede_exchange(&mut self, legs: &mut Legs, id: LegId, request: &Message) {
        let is_complete = |exchange: &mut Exchange| {
            exchange.from == id
                && exchange.stage == ExchangeStage::Answered
                && super::messages::sdp_body(&exchange.request).is_some()
                // A successor begins a new block of CSeqs.
                && request.cseq().number / CSEQ_BLOCK > exchange.request.cseq().number / CSEQ_BLOCK
        };
        let leg = self.exchange.take_if(is_complete).and_then(|_| legs.leg_mut(id));
        // A released leg gets its BYE when the wait ends.
        if let Some(leg) = leg.filter(|leg| leg.dialog.is_confirmed()) {
            leg.acks.stop_waiting();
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

    /// The CSeq number of the relayed re-INVITE with an offer that is waiting for this leg's response.
    pub(in crate::call) fn pending_reinvite_cseq(&self, id: LegId) -> Option<u32> {
        let exchange = self.exchange_awaiting(id).filter(|exchange| exchange.method == Method::Invite)?;
        super::messages::sdp_body(&exchange.request).map(|_| exchange.cseq)
    }

    /// Ends the exchange if this response refuses a change of codec that Tandem may bridge by transcoding. Returns the
    /// request, which still needs its response.
    pub(in crate::call) fn take_refused_codec_change(
        &mut self,
        legs: &mut Legs,
        id: LegId,
        response: &Message,
    ) -> Option<(LegId, ServerKey, Message)> {
        let is_refused = |exchange: &Exchange| {
            exchange.cseq == response.cseq().number && matches!(response.status(), Some(488 | 606))
        };
        let exchange = self.exchange_awaiting(id).filter(is_refused)?;
        let offer = super::messages::sdp_body(&exchange.request).filter(|offer| !offer.is_fax())?;
        let current = legs.find_leg(exchange.from)?.negotiated_codec()?;
        if offer.parsed()?.audio()?.codecs().iter().any(|codec| codec.label() == current) {
            return None;
        }
        let refuser = legs.leg_mut(id)?;
        refuser.media.local.withdraw(exchange.previous_sdp.clone());
        if refuser.has_own_codec() { self.take_pending_exchange() } else { None }
    }

    /// Ends the exchange if its receiver has no connection, and Tandem can answer for it. Returns the request, which
    /// still needs its response. The audio goes on, so the other party must be able to hold and to refresh its session.
    pub(in crate::call) fn take_undeliverable(
        &mut self,
        legs: &mut Legs,
        id: LegId,
        cseq: u32,
        status: u16,
    ) -> Option<(LegId, ServerKey, Message)> {
        let exchange =
            self.exchange_awaiting(id).filter(|exchange| exchange.cseq == cseq && status == 503)?;
        let is_fax = super::messages::sdp_body(&exchange.request).is_some_and(|offer| offer.is_fax());
        if is_fax || !legs.bridged_legs().all(Leg::has_own_codec) {
            return None;
        }
        legs.leg_mut(id)?.media.local.withdraw(exchange.previous_sdp);
        self.take_pending_exchange()
    }

    /// Restores the previous SDP and relays the other leg's rejection.
    pub(in crate::call) fn on_rejected(&mut self, legs: &mut Legs, exchange: Exchange, status: u16) {
        self.exchange = None;
        if let Some(leg) = legs.leg_mut(exchange.to) {
            leg.media.local.withdraw(exchange.previous_sdp);
        }
        legs.respond_without_body(
            exchange.from,
            exchange.key,
            &exchange.request,
            refusal::relayed_status(status),
            None,
        );
        legs.on_dialog_lost(exchange.to, status);
    }

    pub(in crate::call) fn on_failure(&mut self, legs: &mut Legs, id: LegId, cseq: u32, status: u16) {
        let Some(exchange) = self.exchange.take() else { return };
        if exchange.to == id && exchange.cseq == cseq {
            self.on_rejected(legs, exchange, status);
        } else {
            self.exchange = Some(exchange);
        }
    }
}

impl Legs {
    /// Handles an UPDATE without SDP, which only refreshes the remote target (RFC 3311 section 5.2).
    pub(in crate::call) fn on_update_without_sdp(&mut self, id: LegId, key: ServerKey, update: &Message) {
        let previous_remote = self.remote_state(id);
        if let Some(leg) = self.leg_mut(id) {
            leg.refresh_target(update);
        }
        if self.remote_state(id) != previous_remote && self.is_answered() {
            self.request(Due::Checkpoint(None));
        }
        self.respond_without_body(id, key, update, 200, None);
    }

    fn remote_state(&mut self, id: LegId) -> Option<RemoteState> {
        let leg = self.leg_mut(id)?;
        Some(RemoteState { target: leg.dialog.remote_target.clone(), sdp_body: leg.media.remote.current() })
    }

    /// Whether this node or a previous owner sent the request with this CSeq. A previous owner may have failed before
    /// it acknowledged the 200.
    fn has_sent_request(&mut self, id: LegId, cseq: u32) -> bool {
        self.leg_mut(id).is_some_and(|leg| cseq > CSEQ_BLOCK && cseq <= leg.dialog.local_cseq)
    }

    /// Ends the call on 408 or 481 (RFC 3261 section 12.2.1.2). A phone that sent 481 needs no BYE.
    pub(in crate::call) fn on_dialog_lost(&mut self, id: LegId, status: u16) {
        if !matches!(status, 408 | 481) {
            return;
        }
        if status == 481 {
            self.terminate_leg(id);
        }
        self.request_end(Cause::Unreachable);
    }
}
