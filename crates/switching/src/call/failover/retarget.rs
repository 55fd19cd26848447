//! Target refresh after failover. When a call has moved to this node, or a leg's flow node is lost, a re-INVITE gives
//! each affected phone the new Contact and media address. It is retried until it succeeds. An unreachable phone does
//! not normally end the call, because the parties may still have audio.

use std::net::SocketAddr;

use tandem_media::plan::{EndId, PayloadType};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::{Direction, Sdp, relay};
use tandem_state::{Cause, LegDirection, LegId, TenantId};

use crate::call::leg::{Leg, Origin, RETRY_MS, SignallingPath, Stage};
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::call::signalling::reinvite::OfferAnswer;
use crate::call::{Call, Effect, Output};
use crate::features::linked_calls::is_loopback_flow;
use crate::machine::Now;
use crate::routing::Phone;

/// How long the re-INVITE is deferred while another offer/answer exchange or an ACK is pending.
const BUSY_DELAY_MS: u64 = 250;
/// How long the re-INVITE is deferred after a 200 that the phone may not have received before.
const AFTER_ANSWER_DELAY_MS: u64 = 200;
/// The retries of a re-INVITE that a carrier refuses. They take 7 s, in which a trunk's new holder registers.
const REFUSED_RETRIES: u32 = 3;
/// A transport failure is treated as this status (RFC 3261 section 8.1.3.1).
const UNAVAILABLE: u16 = 503;

impl OfferAnswer {
    /// Starts the re-INVITEs of a takeover. If the previous owner is known to be dead (`is_proven`), both legs get
    /// theirs at once. Otherwise it may still be relaying, so the leg that is harder to reach goes first.
    pub(in crate::call) fn begin_refresh(&mut self, legs: &mut Legs, now: Now, exit_confirmed: bool) {
        let hard = |leg: &Leg| leg.path.is_guess() || leg.path.flow().is_connection();
        let callee_first = legs.callees.first().is_some_and(hard) && !hard(&legs.caller);
        match callee_first && !exit_confirmed {
            true => legs.caller.refresh.wait_for_peer(),
            false => legs.schedule_caller_refresh(now),
        }
        for callee in &mut legs.callees {
            match callee_first || exit_confirmed {
                true => callee.refresh.schedule(now.steady_ms),
                false => callee.refresh.wait_for_peer(),
            }
        }
        self.send_due_refreshes(legs, now);
    }

    /// Starts with the caller's re-INVITE, because the callee's ACK needs the caller's SDP answer.
    pub(in crate::call) fn begin_refresh_with_caller(&mut self, legs: &mut Legs, now: Now) {
        legs.schedule_caller_refresh(now);
        legs.callees.iter_mut().for_each(|callee| callee.refresh.wait_for_peer());
        self.send_due_refreshes(legs, now);
    }

    /// Sends each re-INVITE that is due.
    pub(in crate::call) fn send_due_refreshes(&mut self, legs: &mut Legs, now: Now) {
        let ids: Vec<LegId> = legs.leg_ids().collect();
        for id in ids {
            let busy = self.is_busy(legs, id);
            let Some(leg) = legs.leg_mut(id) else { continue };
            if leg.refresh.due_at_ms().is_none_or(|at_ms| at_ms > now.steady_ms) {
                continue;
            }
            if busy {
                leg.refresh.defer(now.steady_ms + BUSY_DELAY_MS);
                continue;
            }
            let offer = leg.switchover_offer().or_else(|| leg.renewed_offer());
            let body = offer.as_deref().map(|offer| ("application/sdp", offer));
            let cseq = legs.send_request(id, &Method::Invite, body);
            let Some(leg) = legs.leg_mut(id) else { continue };
            leg.refresh.on_sent(now, cseq);
            if cseq.is_none() {
                leg.retry_refresh(now, None);
            }
        }
    }

    /// Repeats the offer under a new SDP version, with the new port if there is one. A browser gets an ICE restart. The
    /// former port stays open, so a phone may reject the offer.
    pub(in crate::call) fn repeat_offer(
        &mut self,
        legs: &mut Legs,
        now: Now,
        end: EndId,
        address: Option<SocketAddr>,
    ) {
        let settings = legs.settings.clone();
        let Some(leg) = legs.moved_leg_at(end).and_then(|id| legs.leg_mut(id)) else { return };
        leg.media.local_address = address.unwrap_or(leg.media.local_address);
        leg.media.local.skip_version();
        leg.refresh.offer_again(now);
        if leg.is_webrtc() {
            leg.restore_webrtc(&settings);
            legs.request(Due::Media);
        }
        self.send_due_refreshes(legs, now);
    }

    fn is_busy(&mut self, legs: &mut Legs, id: LegId) -> bool {
        self.is_exchanging()
            || self.has_deferred_from(id)
            || legs.leg_mut(id).is_none_or(|leg| leg.acks.is_required())
    }

    /// Handles a re-INVITE that got no final response: it is retried, over the next path if there is one.
    pub(in crate::call) fn on_refresh_timeout(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let Some(leg) = legs.leg_mut(id).filter(|leg| leg.refresh.is_sent()) else { return };
        leg.path.rotate();
        leg.refresh.on_timeout();
        leg.retry_refresh(now, None);
        self.end_if_all_unresponsive(legs, now);
    }

    /// Ends a call whose phones have all stopped responding. On hold and in a call flow no media timeout does that, so
    /// the call would last until the maximum duration. If only one phone is gone, the leg that was waiting for it gets
    /// its re-INVITE, since there is no conversation to disturb.
    fn end_if_all_unresponsive(&mut self, legs: &mut Legs, now: Now) {
        let is_unresponsive = |leg: &Leg| leg.refresh.is_unresponsive();
        let is_gone = |leg: &Leg| leg.refresh.is_phone_gone(now);
        if !(legs.is_held() || legs.is_in_flow()) || !legs.legs_awaiting_refresh().any(is_unresponsive) {
            return;
        }
        if legs.all().all(|leg| !leg.dialog.is_confirmed() || is_gone(leg)) {
            let since_ms =
                legs.legs_awaiting_refresh().filter_map(|leg| leg.refresh.unanswered_since_ms()).min();
            let ago_ms = since_ms.map_or(0, |since_ms| now.steady_ms.saturating_sub(since_ms));
            return legs.request(Due::End { cause: Cause::Unreachable, ago_ms });
        }
        self.schedule_waiting_refreshes(legs, now);
    }

    /// The leg's phone has become reachable over this path. An outstanding target refresh is sent at once.
    pub(in crate::call) fn on_reachable(
        &mut self,
        legs: &mut Legs,
        now: Now,
        id: LegId,
        path: SignallingPath,
    ) {
        let Some(leg) = legs.leg_mut(id) else { return };
        if leg.is_trunk() && (path.is_guess || !leg.refresh.needs_path()) {
            return leg.path.keep_spare(path);
        }
        // The phone has a new connection or NAT mapping, and needs no target refresh.
        if leg.refresh.is_done() && leg.dialog.is_confirmed() && !leg.is_teams() && !path.is_guess {
            leg.path.add(path);
            if legs.is_answered() {
                legs.request(Due::Checkpoint(None));
            }
            return;
        }
        // Teams does not register, so the new path is that of another phone of its extension.
        if leg.is_teams() || !leg.refresh.needs_path() || !leg.path.add(path) {
            return;
        }
        leg.refresh.on_new_path(now);
        self.send_due_refreshes(legs, now);
    }

    /// Sends the re-INVITEs that were waiting for the other leg's.
    pub(in crate::call) fn schedule_waiting_refreshes(&mut self, legs: &mut Legs, now: Now) {
        legs.all_mut().for_each(|leg| leg.refresh.end_wait(now));
        self.send_due_refreshes(legs, now);
    }
}

impl Legs {
    /// Sends the further responses to a peer's INVITE over another path. A caller without one is gone, as in a
    /// takeover. A link is left to the successor of its other call.
    fn move_unanswered_invite(&mut self, id: LegId, paths: Vec<SignallingPath>) {
        let is_caller_gone = paths.is_empty() && id == self.caller.id;
        let Some(leg) = self.leg_mut(id).filter(|leg| !is_loopback_flow(leg.path.flow())) else { return };
        let Stage::Invited { invite, .. } = leg.dialog.stage().clone() else { return };
        leg.path.replace(paths);
        let flow = leg.path.flow().clone();
        if is_caller_gone {
            self.request_end(Cause::NodeLost)
        } else {
            self.emit(Output::Adopt { invite, flow })
        }
    }

    /// Schedules the caller's re-INVITE, slightly later if it may only just have got its 200.
    fn schedule_caller_refresh(&mut self, now: Now) {
        self.caller.refresh.schedule(now.steady_ms + self.caller.delay_after_answer_ms());
    }

    /// The leg at this end, if it has accepted this node's media address and has no re-INVITE pending.
    fn moved_leg_at(&self, end: EndId) -> Option<LegId> {
        let leg = self.confirmed_legs().find(|leg| leg.media.end == end && leg.refresh.has_settled());
        leg.filter(|_| self.is_answered()).map(|leg| leg.id)
    }

    /// Asks for another port for a phone that accepted the new media address but sends no RTP to it. The phone may have
    /// turned back to the previous owner, and PJSIP ignores an offer that changes nothing.
    pub(in crate::call) fn request_new_port(&mut self, end: EndId) {
        if self.moved_leg_at(end).is_some() {
            self.emit(Effect::OpenPort(end));
        }
    }

    /// The media ends of the parties that are expected to send audio. None is while the call is on hold.
    pub(in crate::call) fn sending_ends(&self) -> Vec<EndId> {
        let legs = std::iter::once(&self.caller).chain(self.winner());
        let legs = legs.filter(|leg| leg.dialog.is_confirmed() && !self.is_held());
        let sends_audio = |sdp: &Sdp| {
            let direction = sdp.audio().map(|line| sdp.direction(line));
            matches!(direction, Some(Direction::SendRecv | Direction::SendOnly))
        };
        legs.filter(|leg| leg.media.remote.parsed().is_some_and(sends_audio))
            .map(|leg| leg.media.end)
            .collect()
    }

    /// Whether this CSeq number is that of the leg's pending target refresh.
    pub(in crate::call) fn is_pending_refresh(&self, id: LegId, cseq: u32) -> bool {
        self.find_leg(id).is_some_and(|leg| leg.refresh.is_sent_as(cseq))
    }

    /// Whether a carrier keeps refusing this node's media address, although no other party still uses the former one.
    fn has_lost_audio_to_refusal(&self, id: LegId) -> bool {
        let is_final = |leg: &Leg| leg.refresh.is_refused() && leg.refresh.tries() >= REFUSED_RETRIES;
        self.bridged_legs().all(|leg| if leg.id == id { is_final(leg) } else { leg.refresh.has_moved() })
    }

    /// The cause with which the call ends. An end that follows from a carrier's refusal of the takeover has that cause.
    pub(in crate::call) fn blame_refused_takeover(&mut self, cause: Cause) -> Cause {
        let follows = matches!(
            cause,
            Cause::NormalClearing | Cause::NoMedia | Cause::Unreachable | Cause::TakeoverRefused
        );
        let refuser =
            self.bridged_legs().find(|leg| follows && leg.refresh.is_refused()).and_then(Leg::trunk);
        let Some(trunk) = refuser.map(|line| line.trunk.clone()) else { return cause };
        if self.info.tenant != TenantId::PROVIDER {
            self.emit(Effect::TakeoverRefused(trunk));
        }
        Cause::TakeoverRefused
    }

    /// The legs whose target refresh has not succeeded yet.
    pub(in crate::call) fn legs_awaiting_refresh(&self) -> impl Iterator<Item = &Leg> {
        let talking = self.is_answered();
        let legs = self.all().filter(move |_| talking);
        legs.filter(|leg| !leg.refresh.is_done())
    }

    pub(in crate::call) fn is_moving(&self) -> bool {
        self.legs_awaiting_refresh().next().is_some()
    }
}

impl Call {
    /// Handles a response to a target refresh.
    pub(in crate::call) fn on_refresh_response(&mut self, now: Now, id: LegId, message: &Message) {
        let Some(leg) = self.legs.leg_mut(id).filter(|leg| leg.refresh.is_sent()) else { return };
        let (status, tries) = (message.status().unwrap_or(500), leg.refresh.tries());
        if leg.path.is_guess() && status == 481 {
            return self.offers.on_refresh_timeout(&mut self.legs, now, id);
        }
        let is_optional = leg.refresh.on_response(status);
        if leg.meets_demand(message) {
            leg.refresh.defer(now.steady_ms);
            return self.offers.send_due_refreshes(&mut self.legs, now);
        }
        if !is_optional {
            leg.note_refused_takeover(status);
        }
        let (lacks_ack, delay_ms) = (leg.acks.awaited().is_some(), leg.delay_after_answer_ms());
        match status {
            0..=199 => {}
            200..=299 => self.on_refresh_accepted(now, id, message),
            // The phone may not have received the 200 yet. It is retransmitted before the next re-INVITE.
            481 if tries == 0 && lacks_ack => leg.retry_refresh(now, None),
            481 if self.transfers.is_transferor(id) => {
                self.transfers.on_transferor_hangup(&mut self.legs, &mut self.attempts, now, id);
            }
            // The phone hung up during the outage.
            481 => {
                if lacks_ack {
                    // The time spent on retrying after the first 481 is not billed.
                    self.attempts.outage_ms += delay_ms + RETRY_MS;
                }
                self.legs.terminate_leg(id);
                self.finish(now, Cause::NormalClearing);
            }
            491 => leg.refresh.retry_at(now.steady_ms + leg.glare_ms(tries)),
            // The phone refuses every codec in which it could hear its new peer.
            _ if is_optional && self.legs.has_no_usable_codec(id) && !self.control.is_changing_codec() => {
                self.finish(now, Cause::MediaNotAcceptable)
            }
            // The re-INVITE only asked for another codec or for T.38. The phone already has the right target.
            _ if is_optional => {
                if let Some(leg) = self.legs.leg_mut(id) {
                    leg.settle_switchover(None);
                    leg.refresh.withdraw_optional();
                    leg.refresh.cancel();
                    leg.refresh.on_retargeted();
                }
                self.offers.keep_agreed_media(&mut self.legs, now, id);
                if self.flow.is_faxing() {
                    self.flow.offer_switchover(&mut self.legs, now);
                }
                self.set_media();
            }
            _ if self.legs.has_lost_audio_to_refusal(id) => self.finish(now, Cause::TakeoverRefused),
            _ => {
                let after_s = message.header(Header::RetryAfter).and_then(|text| text.trim().parse().ok());
                let Some(leg) = self.legs.leg_mut(id) else { return };
                leg.retry_refresh(now, after_s);
                // The peer may still wait for an ACK that was lost with a node (RFC 3261 section 14.2).
                let ack = leg.acks.last_sent().filter(|_| status == 500);
                self.legs.send_once(id, ack);
            }
        }
    }

    /// Handles the loss of a leg's flow node: the phone gets a new Contact over another path. Its media is unchanged.
    pub(in crate::call) fn on_flow_lost(
        &mut self,
        now: Now,
        id: LegId,
        paths: Vec<SignallingPath>,
        ago_ms: u64,
    ) {
        if self.legs.leg_mut(id).is_some_and(|leg| leg.dialog.may_answer()) {
            return self.dialling.redial_after_flow_lost(&mut self.legs, &mut self.attempts, now, id, paths);
        }
        if self.legs.find_leg(id).is_some_and(|leg| leg.dialog.is_invited()) {
            return self.legs.move_unanswered_invite(id, paths);
        }
        if self.legs.find_leg(id).is_some_and(Leg::is_being_released) {
            return self.legs.repeat_release(id, paths);
        }
        if !self.legs.is_answered() {
            return;
        }
        let Some(leg) = self.legs.leg_mut(id).filter(|leg| leg.dialog.is_confirmed()) else { return };
        // Over UDP, the 200 is retransmitted from this node and gets another ACK.
        let mut answer = None;
        if leg.path.flow().is_connection() && !self.offers.is_negotiating() {
            answer = leg.acks.doubt();
            self.offers.end_exchange(id);
        }
        leg.path.replace(paths);
        // The lost node may have received the 200 to our re-INVITE. Without its ACK, Asterisk refuses the next one.
        let pending = leg.refresh.sent_cseq().or_else(|| self.offers.pending_reinvite_cseq(id));
        let ack = pending.filter(|_| leg.acks.owed().is_none()).and_then(|cseq| {
            leg.acks.note_sent(cseq, leg.ack(cseq, None));
            leg.acks.sent_for(cseq)
        });
        leg.refresh.on_flow_lost(now, ago_ms);
        self.legs.send_once(id, answer);
        self.legs.send_once(id, ack);
        self.fail_pending_requests(now, id);
        self.offers.send_due_refreshes(&mut self.legs, now);
    }

    /// Fails the requests that were pending on a lost flow. Their timeout would say nothing about the phone, and must
    /// not end its dialog. An offer gets 491, so that its sender repeats it after our re-INVITE (RFC 3261 section
    /// 14.1).
    fn fail_pending_requests(&mut self, now: Now, id: LegId) {
        if let Some(exchange) = self.offers.exchange_awaiting(id) {
            self.offers.on_rejected(&mut self.legs, exchange, 491);
        }
        self.follow_up(now);
        for cseq in self.info_relay.pending_cseqs(id) {
            self.info_relay.complete(&mut self.legs, id, cseq, UNAVAILABLE);
            self.follow_up(now);
        }
        self.legs.leg_mut(id).into_iter().for_each(|leg| leg.pending_ping = None);
    }

    /// Handles the 2xx to a target refresh.
    fn on_refresh_accepted(&mut self, now: Now, id: LegId, message: &Message) {
        let answer = crate::call::signalling::messages::sdp_body(message);
        let Some(leg) = self.legs.leg_mut(id) else { return };
        leg.refresh_target(message);
        leg.path.confirm();
        leg.refresh.on_retargeted();
        if let Stage::ByeAfterAck { cause } = *leg.dialog.stage() {
            // The peer has the dialog, so the BYE need not wait for its ACK.
            self.legs.send_ack(id, None);
            self.legs.send_bye(id, cause);
            return self.legs.complete_if_done();
        }
        leg.session.on_2xx(now, message);
        if !leg.settle_switchover(answer.as_deref()) {
            // The phone declined the only media stream: offer it the previous SDP again.
            leg.refresh.schedule(now.steady_ms);
            return self.legs.send_ack(id, None);
        }
        let answer = answer.filter(|answer| !leg.is_useless_answer(Some(answer)));
        leg.media.remote.receive(answer.clone());
        leg.media.local.fall_back_on(None);
        leg.store_negotiated_codec();
        leg.refresh.complete();
        leg.acks.stop_waiting();
        self.legs.send_ack(id, None);
        let held = self
            .legs
            .peer_of(id)
            .filter(|peer| self.legs.leg_mut(*peer).is_some_and(|leg| leg.acks.owes_answer()));
        match held {
            Some(peer) => self.legs.relay_answer_in_ack(id, peer, answer),
            None if self.legs.is_in_flow() => {
                self.legs.update_hold();
                self.flow.on_media_established(&mut self.legs, now);
            }
            None => {
                self.legs.update_hold();
                self.set_media();
            }
        }
        self.follow_up(now);
        self.offers.schedule_waiting_refreshes(&mut self.legs, now);
        if !self.legs.is_moving() {
            self.attempts.outage_ms = 0;
            self.checkpoint(None);
            self.offers.follow_link_off_hold(&mut self.legs, now);
        }
    }
}

impl Leg {
    /// How long the first re-INVITE of a takeover waits behind a resent 200.
    fn delay_after_answer_ms(&self) -> u64 {
        if self.acks.awaited().is_some_and(|origin| origin != Origin::PreviousOwner) {
            AFTER_ANSWER_DELAY_MS
        } else {
            0
        }
    }

    /// The remote party's number, Contact, flow and trunk.
    pub fn phone(&self) -> Phone<'_> {
        let (number, contact) = (self.reached_number(), &self.dialog.remote_target);
        let trunk = self.trunk().map_or("", |line| line.trunk.as_str());
        let route = self.dialog.route_set.first().map(String::as_str);
        Phone { number, contact, route, flow: self.path.flow(), trunk }
    }

    /// The payload type of the RTP keep-alives that this leg is sent, if it gets any.
    pub(in crate::call) fn keepalive(&self) -> Option<PayloadType> {
        self.refresh.has_moved().then(|| self.negotiated_payload().map(crate::call::media::payload)).flatten()
    }

    /// Notes a carrier's refusal of a takeover's re-INVITE, and turns to another path for the next try. If only the
    /// flow was lost, the audio goes on, so that only the end of the dialog counts.
    fn note_refused_takeover(&mut self, status: u16) {
        let Some(line) = self.trunk().filter(|_| status >= 400 && !matches!(status, 408 | 491 | 500)) else {
            return;
        };
        let is_takeover =
            self.refresh.offers_new_media() || (status == 481 && self.refresh.cut_off_at_ms().is_some());
        if line.names_refused_takeover && is_takeover {
            self.refresh.note_refusal();
        }
        if status == 403 {
            self.path.leave();
        }
    }

    fn retry_refresh(&mut self, now: Now, after_s: Option<u64>) {
        self.settle_switchover(None);
        self.refresh.retry(now, after_s);
    }

    /// The delay after 491 glare (RFC 3261 section 14.1): 2.1 to 4 s for the owner of the Call-ID, up to 2 s for the
    /// other side. The leg ID supplies the randomness.
    fn glare_ms(&self, tries: u32) -> u64 {
        let random = u64::try_from((self.id.0 >> (8 * (tries % 8))) & 0xff).unwrap_or(0);
        match self.direction {
            LegDirection::Out => 2_100 + random * 1_900 / 255,
            LegDirection::In => random * 2_000 / 255,
        }
    }

    /// Returns whether our SDP had put the leg on hold.
    pub(in crate::call) fn end_hold_in_local_sdp(&mut self) -> bool {
        let direction = self
            .media
            .local
            .parsed()
            .and_then(|sdp| Some(sdp.direction(sdp.media.get(relay::main_line(sdp)?)?)));
        let is_held = matches!(direction, Some(Direction::SendOnly | Direction::Inactive));
        is_held.then(|| self.set_local_direction(Direction::SendRecv)).is_some()
    }

    /// Changes the direction in our SDP, for the next re-INVITE.
    pub(in crate::call) fn set_local_direction(&mut self, direction: Direction) {
        let Some(mut sdp) = self.media.local.text().and_then(|text| Sdp::parse(text).ok()) else { return };
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            line.set_direction(direction);
        }
        self.set_local_sdp(sdp);
    }

    /// The last SDP sent on this leg, rewritten as an offer with this node's address and the negotiated formats.
    pub(in crate::call) fn renewed_offer(&mut self) -> Option<SdpText> {
        let last = Sdp::parse(self.media.local.text()?).ok()?;
        let mut sdp =
            self.with_local_ports(&last, |ours| relay::reoffer(&last, self.media.remote.parsed(), ours));
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            self.add_security_attributes(line);
        }
        Some(self.media.local.reissue(sdp))
    }
}

impl OfferAnswer {
    /// Lets a party send audio and DTMF again after the phone that had put it on hold has left the call.
    pub(in crate::call) fn take_off_hold(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let Some(leg) = legs.leg_mut(id) else { return };
        if !leg.end_hold_in_local_sdp() {
            return;
        }
        leg.refresh.schedule_optional(now.steady_ms);
        self.send_due_refreshes(legs, now);
    }
}
