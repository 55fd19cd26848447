//! Target refresh after failover. When a call has moved to this node, or a leg's flow node is lost, a re-INVITE gives
//! each affected phone the new Contact and media address. It is retried until it succeeds. An unreachable phone does
//! not normally end the call, because the parties may still have audio.

use tandem_media::plan::{EndId, PayloadType};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::{Sdp, relay};
use tandem_state::{Cause, Flow, LegDirection, LegId};

use crate::call::Call;
use crate::call::leg::{Leg, Stage};
use crate::machine::Now;
use crate::routing::Phone;

/// A signalling path to a leg's phone: a flow and its local address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Way {
    pub flow: Flow,
    /// The `host:port` under which the phone knows the flow's node.
    pub sent_by: String,
}

/// The state of a leg's target refresh: the re-INVITE that updates its Contact and SDP.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(in crate::call) enum Refresh {
    /// No re-INVITE is needed.
    #[default]
    Done,
    /// The re-INVITE follows the other leg's.
    Waiting,
    /// The re-INVITE is sent at `at_ms`.
    Due { at_ms: u64, tries: u32 },
    /// The re-INVITE with this CSeq number awaits its final response.
    Asked { cseq: u32, tries: u32 },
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
    /// The phone sent no RTP, and a second re-INVITE is pending. That one is not retried if it fails.
    OfferedAgain,
}

/// The first and the longest delay before a re-INVITE is retried.
const AGAIN_MS: u64 = 1_000;
const AGAIN_MAX_MS: u64 = 30_000;
/// A phone on hold counts as gone after this many consecutive re-INVITEs have timed out, at 32 s each.
const UNHEARD_MAX: u32 = 3;
/// How long the re-INVITE is deferred while another offer/answer exchange or an ACK is pending.
const BUSY_MS: u64 = 250;
/// How long the re-INVITE is deferred after a 200 that the phone may not have received before.
const ANSWERED_MS: u64 = 200;
/// A transport failure is treated as this status (RFC 3261 section 8.1.3.1).
const UNAVAILABLE: u16 = 503;

impl Call {
    /// Starts the re-INVITEs of a takeover. If the previous owner is known to be dead (`is_proven`), both legs get
    /// theirs at once. Otherwise it may still be relaying, so the leg that is harder to reach goes first.
    pub(in crate::call) fn begin_refresh(&mut self, now: Now, is_proven: bool) {
        let hard = |leg: &Leg| leg.ways.is_empty() || leg.flow.is_connection();
        let callee_first = self.callees.first().is_some_and(hard) && !hard(&self.caller);
        let due = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
        let later = if is_proven { due } else { Refresh::Waiting };
        self.caller.refresh = match (callee_first, is_proven) {
            (true, false) => Refresh::Waiting,
            (true, true) | (false, _) => self.caller_is_due(now),
        };
        let callees = if callee_first { due } else { later };
        self.callees.iter_mut().for_each(|callee| callee.refresh = callees);
        self.refresh_due(now);
    }

    /// Starts with the caller's re-INVITE, because the callee's ACK needs the caller's SDP answer.
    pub(in crate::call) fn begin_refresh_by_caller(&mut self, now: Now) {
        self.caller.refresh = self.caller_is_due(now);
        self.callees.iter_mut().for_each(|callee| callee.refresh = Refresh::Waiting);
        self.refresh_due(now);
    }

    /// Schedules the caller's re-INVITE, slightly later if its 200 has only just been sent.
    fn caller_is_due(&self, now: Now) -> Refresh {
        let wait_ms = if self.caller.unacknowledged.is_some() { ANSWERED_MS } else { 0 };
        Refresh::Due { at_ms: now.steady_ms + wait_ms, tries: 0 }
    }

    /// Sends each re-INVITE that is due.
    pub(in crate::call) fn refresh_due(&mut self, now: Now) {
        let ids: Vec<LegId> = self.leg_ids().collect();
        for id in ids {
            let busy = self.is_busy(id);
            let Some(leg) = self.leg(id) else { continue };
            let Refresh::Due { at_ms, tries } = leg.refresh else { continue };
            if at_ms > now.steady_ms {
                continue;
            }
            if busy {
                leg.refresh = Refresh::Due { at_ms: now.steady_ms + BUSY_MS, tries };
                continue;
            }
            let offer = leg.switchover_offer().or_else(|| leg.renewed_offer());
            let body = offer.as_deref().map(|offer| ("application/sdp", offer));
            match self.ask(id, &Method::Invite, body) {
                Some(cseq) => self.set_refresh(id, Refresh::Asked { cseq, tries }),
                None => self.refresh_later(now, id, tries, None),
            }
        }
    }

    /// Repeats the offer under a new SDP version to a phone that accepted the new media address but sends no RTP to it.
    pub(in crate::call) fn offer_again(&mut self, now: Now, end: EndId) {
        if !self.is_up() {
            return;
        }
        let mut legs = std::iter::once(&mut self.caller).chain(&mut self.callees);
        let is_settled = |leg: &Leg| leg.media_move == MediaMove::Accepted && leg.refresh == Refresh::Done;
        let Some(leg) =
            legs.find(|leg| leg.media.end == end && leg.stage == Stage::Confirmed && is_settled(leg))
        else {
            return;
        };
        leg.media.version += 1;
        (leg.media_move, leg.refresh) =
            (MediaMove::OfferedAgain, Refresh::Due { at_ms: now.steady_ms, tries: 0 });
        self.refresh_due(now);
    }

    fn is_busy(&mut self, id: LegId) -> bool {
        self.exchange.is_some() || self.leg(id).is_none_or(|leg| leg.awaits_ack())
    }

    fn set_refresh(&mut self, id: LegId, refresh: Refresh) {
        if let Some(leg) = self.leg(id) {
            leg.refresh = refresh;
        }
    }

    /// Whether this CSeq number is that of the leg's pending target refresh.
    pub(in crate::call) fn is_refresh(&mut self, id: LegId, number: u32) -> bool {
        self.leg(id).is_some_and(|leg| matches!(leg.refresh, Refresh::Asked { cseq, .. } if cseq == number))
    }

    /// Handles a response to a target refresh.
    pub(in crate::call) fn refresh_response(&mut self, now: Now, id: LegId, message: &Message) {
        let Some(leg) = self.leg(id) else { return };
        let Refresh::Asked { tries, .. } = leg.refresh else { return };
        leg.unheard = 0;
        let may_refuse = leg.may_refuse;
        leg.may_refuse &= message.status() < Some(200);
        match message.status().unwrap_or(500) {
            0..=199 => {}
            200..=299 => self.refreshed(now, id, message),
            // The phone may not have received the 200 yet. It is retransmitted before the next re-INVITE.
            481 if tries == 0 && self.leg(id).is_some_and(|leg| leg.unacknowledged.is_some()) => {
                self.refresh_later(now, id, tries, None);
            }
            // The phone hung up during the outage.
            481 => {
                if tries > 0 && self.leg(id).is_some_and(|leg| leg.unacknowledged.is_some()) {
                    // The time spent on retrying after the first 481 is not billed.
                    self.outage_ms += ANSWERED_MS + AGAIN_MS;
                }
                self.leg_over(id);
                self.finish(now, Cause::NormalClearing);
            }
            401 | 407 if self.leg(id).is_some_and(|leg| leg.takes_challenge(message)) => {
                self.set_refresh(id, Refresh::Due { at_ms: now.steady_ms, tries });
                self.refresh_due(now);
            }
            491 => {
                let wait_ms = self.leg(id).map_or(0, |leg| leg.glare_ms(tries));
                self.set_refresh(id, Refresh::Due { at_ms: now.steady_ms + wait_ms, tries: tries + 1 });
            }
            // The re-INVITE only asked for another codec or for T.38. The phone already has the right target.
            _ if may_refuse => {
                self.leg(id).map(|leg| leg.settle_switchover(None));
                self.set_refresh(id, Refresh::Done);
                self.set_media();
            }
            _ => {
                let after_s = message.header(Header::RetryAfter).and_then(|text| text.trim().parse().ok());
                self.refresh_later(now, id, tries, after_s);
            }
        }
    }

    /// Handles a re-INVITE that got no final response: it is retried, over the next path if there is one.
    pub(in crate::call) fn refresh_unanswered(&mut self, now: Now, id: LegId) {
        let Some(Refresh::Asked { tries, .. }) = self.leg(id).map(|leg| leg.refresh) else { return };
        if let Some(leg) = self.leg(id) {
            leg.turn_to_next_way();
            leg.unheard = leg.unheard.saturating_add(1);
        }
        self.refresh_later(now, id, tries, None);
        self.give_up_unheard(now);
    }

    /// Ends a call whose phones have all stopped responding. On hold and in a call flow no media timeout does that, so
    /// the call would last until the maximum duration. If only one phone is gone, the leg that was waiting for it gets
    /// its re-INVITE, since there is no conversation to disturb.
    fn give_up_unheard(&mut self, now: Now) {
        let is_gone = |leg: &Leg| leg.refresh != Refresh::Done && leg.unheard >= UNHEARD_MAX;
        if !(self.is_held() || self.is_served()) || !self.legs_adrift().any(is_gone) {
            return;
        }
        let mut legs = std::iter::once(&self.caller).chain(&self.callees);
        if legs.all(|leg| leg.stage != Stage::Confirmed || is_gone(leg)) {
            return self.finish(now, Cause::Unreachable);
        }
        self.others_are_due(now);
    }

    fn refresh_later(&mut self, now: Now, id: LegId, tries: u32, after_s: Option<u64>) {
        self.leg(id).map(|leg| leg.settle_switchover(None));
        if let Some(leg) = self.leg(id).filter(|leg| leg.media_move == MediaMove::OfferedAgain) {
            // The media timeout detects whether the phone is gone.
            (leg.media_move, leg.refresh) = (MediaMove::Accepted, Refresh::Done);
            return;
        }
        let backoff_ms = AGAIN_MS.saturating_mul(1 << tries.min(8)).min(AGAIN_MAX_MS);
        let wait_ms = after_s.map_or(backoff_ms, |s| s.saturating_mul(1_000).clamp(AGAIN_MS, AGAIN_MAX_MS));
        self.set_refresh(id, Refresh::Due { at_ms: now.steady_ms + wait_ms, tries: tries.saturating_add(1) });
    }

    /// Handles the loss of a leg's flow node: the phone gets a new Contact over another path. Its media is unchanged.
    pub(in crate::call) fn flow_lost(&mut self, now: Now, id: LegId, ways: Vec<Way>) {
        if self.leg(id).is_some_and(|leg| matches!(leg.stage, Stage::Inviting { cancel: None, .. })) {
            return self.rung_by_lost_flow(now, id, ways);
        }
        if !self.is_up() {
            return;
        }
        let Some(leg) = self.leg(id).filter(|leg| leg.stage == Stage::Confirmed) else { return };
        leg.ways = ways.into();
        leg.take_way();
        (leg.refresh, leg.may_refuse) = (Refresh::Due { at_ms: now.steady_ms, tries: 0 }, false);
        if leg.media_move == MediaMove::OfferedAgain {
            leg.media_move = MediaMove::Accepted;
        }
        self.give_up_asking(now, id);
        self.refresh_due(now);
    }

    /// Fails the requests that were pending on a lost flow with 503. Their timeout would say nothing about the phone,
    /// and must not end its dialog.
    fn give_up_asking(&mut self, now: Now, id: LegId) {
        if let Some(exchange) = self.asked_exchange(id) {
            self.exchange_refused(now, exchange, UNAVAILABLE);
        }
        for cseq in self.asked_infos(id) {
            self.info_answered(now, id, cseq, UNAVAILABLE);
        }
        self.leg(id).into_iter().for_each(|leg| leg.question = None);
    }

    /// The legs that are confirmed or ringing.
    pub fn legs_in_use(&self) -> impl Iterator<Item = &Leg> {
        let legs = std::iter::once(&self.caller).chain(&self.callees);
        legs.filter(|leg| matches!(leg.stage, Stage::Confirmed | Stage::Inviting { cancel: None, .. }))
    }

    pub fn legs_that_talk(&self) -> impl Iterator<Item = &Leg> {
        let legs = std::iter::once(&self.caller).chain(&self.callees);
        legs.filter(|leg| leg.stage == Stage::Confirmed)
    }

    /// The leg's phone has become reachable over this path. An outstanding target refresh is sent at once.
    pub(in crate::call) fn reachable(&mut self, now: Now, id: LegId, way: Way) {
        let Some(leg) = self.leg(id) else { return };
        if matches!(leg.refresh, Refresh::Done | Refresh::Waiting) {
            return;
        }
        leg.ways.retain(|known| *known != way);
        leg.ways.push_front(way);
        leg.take_way();
        leg.unheard = 0;
        leg.refresh = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
        self.refresh_due(now);
    }

    /// Handles the 2xx to a target refresh.
    fn refreshed(&mut self, now: Now, id: LegId, message: &Message) {
        let answer = crate::call::signalling::messages::description(message);
        let Some(leg) = self.leg(id) else { return };
        leg.refresh_target(message);
        leg.session_by_answer(now, message);
        if !leg.settle_switchover(answer.as_deref()) {
            // The phone declined the only media stream: offer it the previous SDP again.
            leg.refresh = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
            return self.acknowledge(id, None);
        }
        leg.media.remote = answer.clone().or(leg.media.remote.take());
        leg.note_own_codec();
        leg.refresh = Refresh::Done;
        leg.unacknowledged = None;
        if leg.media_move != MediaMove::None {
            leg.media_move = MediaMove::Accepted;
        }
        self.acknowledge(id, None);
        let held = self.peer_of(id).filter(|peer| self.leg(*peer).is_some_and(|leg| leg.ack_due.is_some()));
        match held {
            Some(peer) => self.answer_held_offer(now, id, peer, answer),
            None if self.is_served() => {
                self.update_hold();
                self.is_listening(now);
            }
            None => {
                self.update_hold();
                self.set_media();
            }
        }
        self.others_are_due(now);
        if !self.is_moving() {
            self.outage_ms = 0;
            self.checkpoint(None);
        }
    }

    /// Sends the re-INVITEs that were waiting for the other leg's.
    pub(in crate::call) fn others_are_due(&mut self, now: Now) {
        for leg in std::iter::once(&mut self.caller).chain(&mut self.callees) {
            if leg.refresh == Refresh::Waiting {
                leg.refresh = Refresh::Due { at_ms: now.steady_ms, tries: 0 };
            }
        }
        self.refresh_due(now);
    }

    /// The legs whose target refresh has not succeeded yet.
    pub fn legs_adrift(&self) -> impl Iterator<Item = &Leg> {
        let talking = self.is_up();
        let legs = std::iter::once(&self.caller).chain(&self.callees).filter(move |_| talking);
        legs.filter(|leg| leg.refresh != Refresh::Done)
    }

    pub(in crate::call) fn is_moving(&self) -> bool {
        self.legs_adrift().next().is_some()
    }
}

impl Leg {
    /// The remote party's number, Contact, flow and trunk.
    pub fn phone(&self) -> Phone<'_> {
        let (number, contact) = (&self.party.number, &self.dialog.remote_target);
        let trunk = self.line.as_deref().map_or("", |line| line.trunk.as_str());
        Phone { number, contact, flow: &self.flow, trunk }
    }

    /// The payload type of the RTP keep-alives that this leg is sent, if it gets any.
    pub(in crate::call) fn keepalive(&self) -> Option<PayloadType> {
        let has_moved = matches!(self.media_move, MediaMove::Accepted | MediaMove::OfferedAgain);
        has_moved.then(|| self.agreed_payload().map(crate::call::media::payload)).flatten()
    }

    /// When this leg's next target refresh is due.
    pub(in crate::call) fn refresh_at(&self) -> Option<u64> {
        match self.refresh {
            Refresh::Due { at_ms, .. } => Some(at_ms),
            Refresh::Done | Refresh::Waiting | Refresh::Asked { .. } => None,
        }
    }

    fn turn_to_next_way(&mut self) {
        self.ways.rotate_left(usize::from(self.ways.len() > 1));
        self.take_way();
    }

    pub(in crate::call) fn take_way(&mut self) {
        if let Some(way) = self.ways.front() {
            (self.flow, self.sent_by) = (way.flow.clone(), way.sent_by.clone());
        }
    }

    /// The delay after 491 glare (RFC 3261 section 14.1): 2.1 to 4 s for the owner of the Call-ID, up to 2 s for the
    /// other side. The leg ID supplies the randomness.
    fn glare_ms(&self, tries: u32) -> u64 {
        let chance = u64::try_from((self.id.0 >> (8 * (tries % 8))) & 0xff).unwrap_or(0);
        match self.direction {
            LegDirection::Out => 2_100 + chance * 1_900 / 255,
            LegDirection::In => chance * 2_000 / 255,
        }
    }

    /// The last SDP sent on this leg, rewritten as an offer with this node's address and the negotiated formats.
    pub(in crate::call) fn renewed_offer(&mut self) -> Option<std::sync::Arc<str>> {
        let last = Sdp::parse(self.media.local.as_deref()?).ok()?;
        let theirs = self.media.remote.as_deref().and_then(|text| Sdp::parse(text).ok());
        let version = self.media.version;
        let mut sdp = self.said_from_here(&last, |ours| relay::renewed(&last, theirs.as_ref(), ours));
        sdp.origin.address.clone_from(&last.origin.address);
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            self.secure(line);
        }
        if last.origin.version == version && sdp != last {
            self.media.version += 1;
            sdp.origin.version = self.media.version;
        }
        let text: std::sync::Arc<str> = sdp.to_string().into();
        self.media.local = Some(text.clone());
        Some(text)
    }
}
