//! Target refresh after failover. When a call has moved to this node, or a leg's flow node is lost, a re-INVITE gives
//! each affected phone the new Contact and media address. It is retried until it succeeds. An unreachable phone does
//! not normally end the call, because the parties may still have audio.

use std::net::SocketAddr;

use tandem_media::plan::{EndId, PayloadType};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::{Direction, Media, Sdp, relay};
use tandem_state::{Cause, LegDirection, LegId};

use crate::call::leg::{Leg, SignallingPath, Stage};
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::call::signalling::reinvite::OfferAnswer;
use crate::call::{Call, Effect};
use crate::machine::Now;
use crate::routing::Phone;

/// The state of a leg's target refresh: the re-INVITE that updates its Contact and SDP.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum TargetRefresh {
    /// No re-INVITE is needed.
    #[default]
    Done,
    /// The re-INVITE follows the other leg's.
    Waiting,
    /// The re-INVITE is sent at `at_ms`.
    Due { at_ms: u64, tries: u32 },
    /// The re-INVITE with this CSeq number awaits its final response.
    Sent { cseq: u32, tries: u32 },
}

/// The stages in which a leg's media moves to the call's new owner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum MediaMove {
    /// The leg began at this node.
    #[default]
    None,
    /// The phone has not accepted this node's media address yet. The previous owner may still be relaying.
    Offered,
    /// The phone has accepted the address. From here on the relay sends it keep-alives.
    Accepted,
    /// The phone sent no RTP, and a re-INVITE with a new port is pending. That one is not retried if it fails.
    OfferedAgain,
}

/// A leg's re-INVITEs in a row that got no response.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::call) struct Unanswered {
    timeouts: u32,
    /// When the first of them was sent.
    since_ms: Option<u64>,
}

impl Unanswered {
    fn is_unresponsive(self) -> bool {
        self.timeouts >= REINVITE_TIMEOUTS_MAX
    }

    /// A re-INVITE for a phone without a connection fails at once. That phone gets as long to register again as another
    /// gets to respond.
    fn is_gone(self, now: Now) -> bool {
        let waited_ms = self.since_ms.map_or(0, |since_ms| now.steady_ms.saturating_sub(since_ms));
        self.is_unresponsive() && waited_ms >= u64::from(REINVITE_TIMEOUTS_MAX) * REINVITE_TIMEOUT_MS
    }
}

/// The first and the longest delay before a re-INVITE is retried.
const RETRY_MS: u64 = 1_000;
const RETRY_MAX_MS: u64 = 30_000;
/// A phone on hold counts as gone after this many consecutive re-INVITEs have timed out.
const REINVITE_TIMEOUTS_MAX: u32 = 3;
/// Timer B (RFC 3261 section 17.1.1.2).
const REINVITE_TIMEOUT_MS: u64 = 32_000;
/// How long the re-INVITE is deferred while another offer/answer exchange or an ACK is pending.
const BUSY_DELAY_MS: u64 = 250;
/// How long the re-INVITE is deferred after a 200 that the phone may not have received before.
const AFTER_ANSWER_DELAY_MS: u64 = 200;
/// A transport failure is treated as this status (RFC 3261 section 8.1.3.1).
const UNAVAILABLE: u16 = 503;

impl OfferAnswer {
    /// Starts the re-INVITEs of a takeover. If the previous owner is known to be dead (`is_proven`), both legs get
    /// theirs at once. Otherwise it may still be relaying, so the leg that is harder to reach goes first.
    pub(in crate::call) fn begin_refresh(&mut self, legs: &mut Legs, now: Now, exit_confirmed: bool) {
        let hard = |leg: &Leg| leg.path.is_guess() || leg.path.flow().is_connection();
        let callee_first = legs.callees.first().is_some_and(hard) && !hard(&legs.caller);
        let due = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
        let later = if exit_confirmed { due } else { TargetRefresh::Waiting };
        legs.caller.refresh = match (callee_first, exit_confirmed) {
            (true, false) => TargetRefresh::Waiting,
            (true, true) | (false, _) => legs.schedule_caller_refresh(now),
        };
        let callees = if callee_first { due } else { later };
        legs.callees.iter_mut().for_each(|callee| callee.refresh = callees);
        self.send_due_refreshes(legs, now);
    }

    /// Starts with the caller's re-INVITE, because the callee's ACK needs the caller's SDP answer.
    pub(in crate::call) fn begin_refresh_with_caller(&mut self, legs: &mut Legs, now: Now) {
        legs.caller.refresh = legs.schedule_caller_refresh(now);
        legs.callees.iter_mut().for_each(|callee| callee.refresh = TargetRefresh::Waiting);
        self.send_due_refreshes(legs, now);
    }

    /// Sends each re-INVITE that is due.
    pub(in crate::call) fn send_due_refreshes(&mut self, legs: &mut Legs, now: Now) {
        let ids: Vec<LegId> = legs.leg_ids().collect();
        for id in ids {
            let busy = self.is_busy(legs, id);
            let Some(leg) = legs.leg_mut(id) else { continue };
            let TargetRefresh::Due { at_ms, tries } = leg.refresh else { continue };
            if at_ms > now.steady_ms {
                continue;
            }
            if busy {
                leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms + BUSY_DELAY_MS, tries };
                continue;
            }
            leg.unanswered.since_ms.get_or_insert(now.steady_ms);
            let offer = leg.switchover_offer().or_else(|| leg.renewed_offer());
            let body = offer.as_deref().map(|offer| ("application/sdp", offer));
            match legs.send_request(id, &Method::Invite, body) {
                Some(cseq) => legs.set_refresh(id, TargetRefresh::Sent { cseq, tries }),
                None => legs.schedule_refresh_retry(now, id, tries, None),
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
        leg.media.version += 1;
        (leg.media_move, leg.refresh) =
            (MediaMove::OfferedAgain, TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 });
        if leg.media.webrtc.is_some() {
            leg.restore_webrtc(&settings);
            legs.request(Due::Media);
        }
        self.send_due_refreshes(legs, now);
    }

    fn is_busy(&mut self, legs: &mut Legs, id: LegId) -> bool {
        self.is_exchanging()
            || self.has_deferred_from(id)
            || legs.leg_mut(id).is_none_or(|leg| leg.awaits_ack())
    }

    /// Handles a re-INVITE that got no final response: it is retried, over the next path if there is one.
    pub(in crate::call) fn on_refresh_timeout(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let Some(TargetRefresh::Sent { tries, .. }) = legs.leg_mut(id).map(|leg| leg.refresh) else { return };
        if let Some(leg) = legs.leg_mut(id) {
            leg.path.rotate();
            leg.use_teams_name();
            leg.unanswered.timeouts = leg.unanswered.timeouts.saturating_add(1);
        }
        legs.schedule_refresh_retry(now, id, tries, None);
        self.end_if_all_unresponsive(legs, now);
    }

    /// Ends a call whose phones have all stopped responding. On hold and in a call flow no media timeout does that, so
    /// the call would last until the maximum duration. If only one phone is gone, the leg that was waiting for it gets
    /// its re-INVITE, since there is no conversation to disturb.
    fn end_if_all_unresponsive(&mut self, legs: &mut Legs, now: Now) {
        let is_unresponsive = |leg: &Leg| leg.unanswered.is_unresponsive();
        let is_gone = |leg: &Leg| leg.refresh != TargetRefresh::Done && leg.unanswered.is_gone(now);
        if !(legs.is_held() || legs.is_in_flow()) || !legs.legs_awaiting_refresh().any(is_unresponsive) {
            return;
        }
        let mut all = std::iter::once(&legs.caller).chain(&legs.callees);
        if all.all(|leg| leg.stage != Stage::Confirmed || is_gone(leg)) {
            let since_ms = legs.legs_awaiting_refresh().filter_map(|leg| leg.unanswered.since_ms).min();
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
        // Teams does not register, so the new path is that of another phone of its extension.
        if leg.is_teams() || matches!(leg.refresh, TargetRefresh::Done | TargetRefresh::Waiting) {
            return;
        }
        if !leg.path.add(path) {
            return;
        }
        leg.unanswered = Unanswered::default();
        leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
        self.send_due_refreshes(legs, now);
    }

    /// Sends the re-INVITEs that were waiting for the other leg's.
    pub(in crate::call) fn schedule_waiting_refreshes(&mut self, legs: &mut Legs, now: Now) {
        for leg in std::iter::once(&mut legs.caller).chain(&mut legs.callees) {
            if leg.refresh == TargetRefresh::Waiting {
                leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
            }
        }
        self.send_due_refreshes(legs, now);
    }
}

impl Legs {
    /// Schedules the caller's re-INVITE, slightly later if it may only just have got its 200.
    fn schedule_caller_refresh(&self, now: Now) -> TargetRefresh {
        TargetRefresh::Due { at_ms: now.steady_ms + self.caller.delay_after_answer_ms(), tries: 0 }
    }

    /// The leg at this end, if it has accepted this node's media address and has no re-INVITE pending.
    fn moved_leg_at(&self, end: EndId) -> Option<LegId> {
        let is_settled =
            |leg: &Leg| leg.media_move == MediaMove::Accepted && leg.refresh == TargetRefresh::Done;
        let leg = self.confirmed_legs().find(|leg| leg.media.end == end && is_settled(leg));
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
        let legs = legs.filter(|leg| leg.stage == Stage::Confirmed && !self.is_held());
        let sends_audio = |sdp: &Sdp| {
            let direction = sdp.audio().map(|line| sdp.direction(line));
            matches!(direction, Some(Direction::SendRecv | Direction::SendOnly))
        };
        legs.filter(|leg| leg.media.remote_sdp().is_some_and(sends_audio)).map(|leg| leg.media.end).collect()
    }

    fn set_refresh(&mut self, id: LegId, refresh: TargetRefresh) {
        if let Some(leg) = self.leg_mut(id) {
            leg.refresh = refresh;
        }
    }

    /// Whether this CSeq number is that of the leg's pending target refresh.
    pub(in crate::call) fn is_pending_refresh(&mut self, id: LegId, number: u32) -> bool {
        self.leg_mut(id)
            .is_some_and(|leg| matches!(leg.refresh, TargetRefresh::Sent { cseq, .. } if cseq == number))
    }

    fn schedule_refresh_retry(&mut self, now: Now, id: LegId, tries: u32, after_s: Option<u64>) {
        self.leg_mut(id).map(|leg| leg.settle_switchover(None));
        if let Some(leg) = self.leg_mut(id).filter(|leg| leg.media_move == MediaMove::OfferedAgain) {
            // The media timeout detects whether the phone is gone.
            (leg.media_move, leg.refresh) = (MediaMove::Accepted, TargetRefresh::Done);
            return;
        }
        let backoff_ms = RETRY_MS.saturating_mul(1 << tries.min(8)).min(RETRY_MAX_MS);
        let wait_ms = after_s.map_or(backoff_ms, |s| s.saturating_mul(1_000).clamp(RETRY_MS, RETRY_MAX_MS));
        self.set_refresh(
            id,
            TargetRefresh::Due { at_ms: now.steady_ms + wait_ms, tries: tries.saturating_add(1) },
        );
    }

    /// The legs whose target refresh has not succeeded yet.
    pub(in crate::call) fn legs_awaiting_refresh(&self) -> impl Iterator<Item = &Leg> {
        let talking = self.is_answered();
        let legs = std::iter::once(&self.caller).chain(&self.callees).filter(move |_| talking);
        legs.filter(|leg| leg.refresh != TargetRefresh::Done)
    }

    pub(in crate::call) fn is_moving(&self) -> bool {
        self.legs_awaiting_refresh().next().is_some()
    }
}

impl Call {
    /// Handles a response to a target refresh.
    pub(in crate::call) fn on_refresh_response(&mut self, now: Now, id: LegId, message: &Message) {
        let Some(leg) = self.legs.leg_mut(id) else { return };
        let TargetRefresh::Sent { tries, .. } = leg.refresh else { return };
        if leg.path.is_guess() && message.status() == Some(481) {
            return self.offers.on_refresh_timeout(&mut self.legs, now, id);
        }
        leg.unanswered = Unanswered::default();
        let is_optional = leg.reinvite_is_optional;
        // After a challenge or glare, the same offer is sent again.
        leg.reinvite_is_optional &= matches!(message.status(), Some(..200 | 401 | 407 | 491));
        match message.status().unwrap_or(500) {
            0..=199 => {}
            200..=299 => self.on_refresh_accepted(now, id, message),
            // The phone may not have received the 200 yet. It is retransmitted before the next re-INVITE.
            481 if tries == 0 && self.legs.leg_mut(id).is_some_and(|leg| leg.unacknowledged.is_some()) => {
                self.legs.schedule_refresh_retry(now, id, tries, None);
            }
            481 if self.transfers.is_transferor(id) => {
                self.transfers.on_transferor_hangup(&mut self.legs, &mut self.attempts, now, id);
            }
            // The phone hung up during the outage.
            481 => {
                if let Some(leg) =
                    self.legs.leg_mut(id).filter(|leg| tries > 0 && leg.unacknowledged.is_some())
                {
                    // The time spent on retrying after the first 481 is not billed.
                    self.attempts.outage_ms += leg.delay_after_answer_ms() + RETRY_MS;
                }
                self.legs.terminate_leg(id);
                self.finish(now, Cause::NormalClearing);
            }
            401 | 407 if self.legs.leg_mut(id).is_some_and(|leg| leg.accept_challenge(message)) => {
                self.legs.set_refresh(id, TargetRefresh::Due { at_ms: now.steady_ms, tries });
                self.offers.send_due_refreshes(&mut self.legs, now);
            }
            491 => {
                let wait_ms = self.legs.leg_mut(id).map_or(0, |leg| leg.glare_ms(tries));
                self.legs
                    .set_refresh(id, TargetRefresh::Due { at_ms: now.steady_ms + wait_ms, tries: tries + 1 });
            }
            // The phone refuses every codec in which it could hear its new peer.
            _ if is_optional && self.legs.has_no_usable_codec(id) && !self.control.is_changing_codec() => {
                self.finish(now, Cause::MediaNotAcceptable)
            }
            // The re-INVITE only asked for another codec or for T.38. The phone already has the right target.
            _ if is_optional => {
                if let Some(leg) = self.legs.leg_mut(id) {
                    leg.settle_switchover(None);
                    (leg.refresh, leg.reinvite_is_optional) = (TargetRefresh::Done, false);
                    leg.cut_off_at_ms = None;
                }
                self.offers.keep_agreed_media(&mut self.legs, now, id);
                if self.flow.is_faxing() {
                    self.flow.offer_switchover(&mut self.legs, now);
                }
                self.set_media();
            }
            _ => {
                let after_s = message.header(Header::RetryAfter).and_then(|text| text.trim().parse().ok());
                self.legs.schedule_refresh_retry(now, id, tries, after_s);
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
        if self.legs.leg_mut(id).is_some_and(|leg| matches!(leg.stage, Stage::Inviting { cancel: None, .. }))
        {
            return self.dialling.redial_after_flow_lost(&mut self.legs, &mut self.attempts, now, id, paths);
        }
        if !self.legs.is_answered() {
            return;
        }
        let Some(leg) = self.legs.leg_mut(id).filter(|leg| leg.stage == Stage::Confirmed) else { return };
        leg.cut_off_at_ms.get_or_insert(now.steady_ms.saturating_sub(ago_ms));
        leg.path.replace(paths);
        leg.use_teams_name();
        (leg.refresh, leg.reinvite_is_optional) =
            (TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 }, false);
        if leg.media_move == MediaMove::OfferedAgain {
            leg.media_move = MediaMove::Accepted;
        }
        self.fail_pending_requests(now, id);
        self.offers.send_due_refreshes(&mut self.legs, now);
    }

    /// Fails the requests that were pending on a lost flow. Their timeout would say nothing about the phone, and must
    /// not end its dialog. An offer gets 491, so that its sender repeats it after our re-INVITE (RFC 3261 section
    /// 14.1).
    fn fail_pending_requests(&mut self, now: Now, id: LegId) {
        if let Some(exchange) = self.offers.exchange_awaiting(id) {
            self.offers.on_rejected(&mut self.legs, exchange, 491);
            // The phone may have accepted that offer, and ignores another with the same version.
            self.legs.leg_mut(id).into_iter().for_each(|leg| leg.media.version += 1);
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
        leg.cut_off_at_ms = None;
        if let Stage::ByeAfterAck { cause } = leg.stage {
            // The peer has the dialog, so the BYE need not wait for its ACK.
            self.legs.send_ack(id, None);
            self.legs.send_bye(id, cause);
            return self.legs.complete_if_done();
        }
        leg.update_session_from_2xx(now, message);
        if !leg.settle_switchover(answer.as_deref()) {
            // The phone declined the only media stream: offer it the previous SDP again.
            leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
            return self.legs.send_ack(id, None);
        }
        leg.media.remote = answer.clone().or(leg.media.remote.take());
        leg.media.before_offer = None;
        leg.store_negotiated_codec();
        leg.refresh = TargetRefresh::Done;
        leg.unacknowledged = None;
        if leg.media_move != MediaMove::None {
            leg.media_move = MediaMove::Accepted;
        }
        self.legs.send_ack(id, None);
        let held = self
            .legs
            .peer_of(id)
            .filter(|peer| self.legs.leg_mut(*peer).is_some_and(|leg| leg.ack_due.is_some()));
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
        if self.unacknowledged.as_ref().is_some_and(|wait| !wait.is_old) { AFTER_ANSWER_DELAY_MS } else { 0 }
    }

    /// The remote party's number, Contact, flow and trunk.
    pub fn phone(&self) -> Phone<'_> {
        let (number, contact) = (self.reached_number(), &self.dialog.remote_target);
        let trunk = self.trunk_line.as_deref().map_or("", |line| line.trunk.as_str());
        let route = self.dialog.route_set.first().map(String::as_str);
        Phone { number, contact, route, flow: self.path.flow(), trunk }
    }

    /// The payload type of the RTP keep-alives that this leg is sent, if it gets any.
    pub(in crate::call) fn keepalive(&self) -> Option<PayloadType> {
        let has_moved = matches!(self.media_move, MediaMove::Accepted | MediaMove::OfferedAgain);
        has_moved.then(|| self.negotiated_payload().map(crate::call::media::payload)).flatten()
    }

    /// When this leg's next target refresh is due.
    pub(in crate::call) fn refresh_at(&self) -> Option<u64> {
        match self.refresh {
            TargetRefresh::Due { at_ms, .. } => Some(at_ms),
            TargetRefresh::Done | TargetRefresh::Waiting | TargetRefresh::Sent { .. } => None,
        }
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
        let Some(mut sdp) = self.media.local.as_deref().and_then(|text| Sdp::parse(text).ok()) else {
            return false;
        };
        let is_held = |line: &Media| matches!(sdp.direction(line), Direction::SendOnly | Direction::Inactive);
        let Some(at) = relay::main_line(&sdp).filter(|at| sdp.media.get(*at).is_some_and(is_held)) else {
            return false;
        };
        sdp.media.get_mut(at).into_iter().for_each(|line| line.set_direction(Direction::SendRecv));
        self.set_local_sdp(sdp);
        true
    }

    /// The last SDP sent on this leg, rewritten as an offer with this node's address and the negotiated formats.
    pub(in crate::call) fn renewed_offer(&mut self) -> Option<SdpText> {
        let last = Sdp::parse(self.media.local.as_deref()?).ok()?;
        let remote_sdp = self.media.remote.as_deref().and_then(|text| Sdp::parse(text).ok());
        let version = self.media.version;
        let mut sdp = self.with_local_ports(&last, |ours| relay::reoffer(&last, remote_sdp.as_ref(), ours));
        sdp.origin.address.clone_from(&last.origin.address);
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            self.add_security_attributes(line);
        }
        if last.origin.version == version && sdp != last {
            self.media.version += 1;
            sdp.origin.version = self.media.version;
        }
        let text: SdpText = sdp.to_string().into();
        self.media.local = Some(text.clone());
        Some(text)
    }
}

impl OfferAnswer {
    /// Lets a party send audio and DTMF again after the phone that had put it on hold has left the call.
    pub(in crate::call) fn take_off_hold(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let Some(leg) = legs.leg_mut(id) else { return };
        if !leg.end_hold_in_local_sdp() {
            return;
        }
        leg.reinvite_is_optional = true;
        leg.refresh = TargetRefresh::Due { at_ms: now.steady_ms, tries: 0 };
        self.send_due_refreshes(legs, now);
    }
}
