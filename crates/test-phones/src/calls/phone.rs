//! The user agent of a call run: it places, answers, acknowledges and ends calls, and responds to other requests.

use super::{CallTimer, HangupSide, Run};
use crate::digest::{Algorithm, Challenge};
use crate::endpoint::Event;
use crate::leg::{Leg, Phase, ack_of_failure};
use crate::media::browser::{self, IceRemote};
use crate::message::{Message, audio_address, audio_sdp, tag_of, user_of};
use crate::monitor;
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};

impl Run<'_> {
    pub(super) fn handle(&mut self, event: Event<CallTimer>) {
        match event {
            Event::Response { owner, message, sent, received } => {
                self.on_response(owner, &message, received - sent)
            }
            Event::Request { message, from } => self.on_request(&message, from),
            Event::Timeout { owner, method } => self.on_timeout(owner, &method),
            Event::Due(CallTimer::Answer(leg)) => self.answer(leg),
            Event::Due(CallTimer::RetransmitOk(leg)) => self.retransmit_ok(leg),
            Event::Due(CallTimer::Hangup(pair)) => self.hang_up(pair),
        }
    }

    /// Places the call of a pair.
    pub(super) fn call(&mut self, pair: usize) {
        let (from, uri) = self.parties.next_call(pair);
        let tag = self.endpoint.unique_id();
        let leg = Leg::calling(pair, &from, &tag, &uri, self.options.callers.target(pair));
        let index = self.add_leg(leg);
        if let Some(state) = self.pairs.get_mut(pair) {
            state.caller = Some(index);
            state.callee = None;
            state.ending = false;
            state.begun = Some(Instant::now());
        }
        self.report_call_start(index, pair);
        self.invite(index);
    }

    fn report_call_start(&self, index: usize, pair: usize) {
        if let (Some(monitor), Some(leg)) = (&self.options.monitor, self.legs.get(index)) {
            monitor.record_call(monitor::Call {
                pair,
                from: self.options.callers.number(pair),
                to: self.options.callees.number(pair),
                domain: self.options.callers.domain.clone(),
                caller_id: leg.call_id.clone(),
                ..monitor::Call::default()
            });
        }
    }

    fn update_monitor(&self, pair: usize, note: impl FnOnce(&mut monitor::Call, u64)) {
        if let Some(monitor) = &self.options.monitor {
            monitor.update_call(pair, note);
        }
    }

    fn add_leg(&mut self, leg: Leg) -> usize {
        let index = self.legs.len();
        self.by_tag.insert(leg.tag().to_owned(), index);
        self.legs.push(leg);
        index
    }

    fn invite(&mut self, index: usize) {
        let Some(leg) = self.legs.get(index) else { return };
        let (pair, sdp) = (leg.pair, self.sdp(leg.pair, true, false));
        let contact = format!("<sip:{}@{}>", self.options.callers.number(pair), self.endpoint.local());
        self.send(index, "INVITE", |request| request.with("Contact", &contact).with_sdp(&sdp));
    }

    /// Sends a request in the leg's dialog. Adds credentials if the leg has been challenged.
    fn send(&mut self, index: usize, method: &str, complete: impl FnOnce(Message) -> Message) {
        let Some(leg) = self.legs.get_mut(index) else { return };
        let mut request = complete(leg.request(method));
        if let Some(challenge) = &mut leg.challenge {
            let credentials = self.parties.credentials(leg.pair, leg.caller);
            let (name, value) = challenge.answer(&credentials, method, &leg.target);
            request.headers.insert(1, (name.into(), value));
        }
        let to = leg.next_hop();
        self.endpoint.send(request, to, index);
    }

    fn sdp(&self, pair: usize, caller: bool, is_answer: bool) -> String {
        let side = pair * 2 + usize::from(!caller);
        let silent = SocketAddrV4::new(
            *self.endpoint.local().ip(),
            9000 + u16::try_from(side % 10_000).unwrap_or(0) * 2,
        );
        let address = self.media.as_ref().and_then(|media| media.address(side)).unwrap_or(silent);
        if self.options.browsers && caller {
            return browser::webrtc_sdp(address, 1, is_answer);
        }
        audio_sdp(address, 1, "sendrecv")
    }

    /// Starts to send RTP to the address in the SDP. Returns `false` if the SDP has no audio.
    fn apply_remote_sdp(&self, index: usize, sdp: &str) -> bool {
        let Some(to) = audio_address(sdp) else { return false };
        if let (Some(leg), Some(media), Some(remote)) =
            (self.legs.get(index), &self.media, IceRemote::of(sdp))
        {
            media.start_ice(leg.pair * 2 + usize::from(!leg.caller), remote);
        }
        self.send_rtp_to(index, Some(to));
        true
    }

    fn send_rtp_to(&self, index: usize, to: Option<SocketAddrV4>) {
        if let (Some(leg), Some(media)) = (self.legs.get(index), &self.media) {
            media.set_destination(leg.pair * 2 + usize::from(!leg.caller), to);
        }
    }

    fn on_response(&mut self, owner: usize, message: &Message, wait: Duration) {
        if owner == usize::MAX {
            return self.retransmit_ack(message);
        }
        let status = message.status().unwrap_or(0);
        let method = message.cseq().map(|(_, method)| method.to_owned()).unwrap_or_default();
        match (method.as_str(), status) {
            (_, 0..200) => {}
            ("INVITE", 200..300) => self.on_answer(owner, message, wait),
            ("INVITE", 401 | 407) => self.on_challenge(owner, message),
            ("INVITE", _) => self.on_rejection(owner, message),
            ("BYE", 401 | 407) => {
                self.take_challenge(owner, message);
                self.send(owner, "BYE", |request| request);
            }
            ("BYE", _) => {
                if status >= 300 {
                    self.endpoint.count_anomaly(format!("BYE answered {status}"));
                }
                self.end_leg(owner);
            }
            _ => {}
        }
    }

    fn retransmit_ack(&mut self, message: &Message) {
        let leg = message.get("From").and_then(tag_of).and_then(|tag| self.by_tag.get(tag));
        if let Some((bytes, to)) = leg.and_then(|leg| self.legs.get(*leg)).and_then(|leg| leg.ack.clone()) {
            self.endpoint.send_raw(&bytes, to);
        }
    }

    fn take_challenge(&mut self, owner: usize, message: &Message) -> bool {
        let algorithm: Algorithm = self.options.callers.algorithm;
        let Some(leg) = self.legs.get_mut(owner) else { return false };
        let first = leg.challenge.is_none();
        leg.challenge = Challenge::of(message, algorithm);
        first && leg.challenge.is_some()
    }

    fn on_challenge(&mut self, owner: usize, message: &Message) {
        self.acknowledge_failure(owner, message);
        if self.take_challenge(owner, message) {
            self.invite(owner);
        } else {
            self.fail_leg(owner, "INVITE refused after its challenge");
        }
    }

    fn acknowledge_failure(&mut self, owner: usize, message: &Message) {
        let Some(leg) = self.legs.get(owner) else { return };
        let (ack, to) = (ack_of_failure(message, &leg.target).to_bytes(), leg.next_hop());
        self.endpoint.send_raw(&ack, to);
    }

    fn on_rejection(&mut self, owner: usize, message: &Message) {
        self.acknowledge_failure(owner, message);
        let reason = message.start.trim_start_matches("SIP/2.0 ").to_owned();
        self.fail_leg(owner, &format!("INVITE: {reason}"));
    }

    fn on_answer(&mut self, owner: usize, message: &Message, wait: Duration) {
        let (via, _) = self.endpoint.via();
        let Some(leg) = self.legs.get_mut(owner) else { return };
        if leg.phase != Phase::Early {
            return self.endpoint.count_anomaly("a second answer");
        }
        leg.phase = Phase::Up;
        leg.establish(message);
        let mut ack = leg.request("ACK");
        ack.headers.insert(0, ("Via".into(), via));
        let (bytes, to, pair) = (ack.to_bytes(), leg.next_hop(), leg.pair);
        leg.ack = Some((bytes.clone(), to));
        self.endpoint.send_raw(&bytes, to);
        self.answered += 1;
        self.update_monitor(pair, |call, now| call.answered_ms = Some(now));
        self.setup.add_duration(wait);
        if !self.apply_remote_sdp(owner, &message.body) {
            self.endpoint.count_anomaly("an answer without audio");
        }
        if !self.options.plateau {
            self.endpoint.after(self.options.hold, CallTimer::Hangup(pair));
        }
    }

    fn on_request(&mut self, message: &Message, from: SocketAddrV4) {
        let leg = message.get("To").and_then(tag_of).and_then(|tag| self.by_tag.get(tag)).copied();
        let method = message.method().unwrap_or_default().to_owned();
        match (method.as_str(), leg) {
            ("INVITE", None) if message.get("To").is_some_and(|to| tag_of(to).is_none()) => {
                self.on_invite(message, from)
            }
            ("INVITE" | "UPDATE", Some(leg)) if self.is_over(leg) => {
                self.reply(message, 481, "Call/Transaction Does Not Exist", from)
            }
            ("INVITE" | "UPDATE", Some(leg)) => self.renegotiate(leg, message, from),
            ("ACK", Some(leg)) => self.on_ack(leg),
            ("ACK", None) => {}
            ("BYE", Some(leg)) => self.on_bye(leg, message, from),
            ("CANCEL", _) => self.on_cancel(message, from),
            ("OPTIONS" | "INFO" | "NOTIFY", _) => self.reply(message, 200, "OK", from),
            (method, _) => {
                self.endpoint.count_anomaly(format!("{method} outside any dialog"));
                self.reply(message, 481, "Call/Transaction Does Not Exist", from);
            }
        }
    }

    /// A dialog ends for a UA as soon as that UA sends BYE (RFC 3261 section 15).
    fn is_over(&self, index: usize) -> bool {
        self.legs.get(index).is_some_and(|leg| matches!(leg.phase, Phase::Ending | Phase::Over))
    }

    fn reply(&mut self, request: &Message, status: u16, reason: &str, to: SocketAddrV4) {
        let tag = self.endpoint.unique_id();
        let response = Message::response(request, status, reason, &tag);
        self.endpoint.respond(request, &response, to);
    }

    fn on_invite(&mut self, invite: &Message, from: SocketAddrV4) {
        let user = invite.uri().map(user_of).unwrap_or_default();
        let pair = self.parties.pair_of_callee(user);
        let tag = self.endpoint.unique_id();
        let leg = pair
            .filter(|pair| *pair < self.pairs.len())
            .and_then(|pair| Leg::called(pair, invite, &tag, from));
        let Some(leg) = leg else {
            self.endpoint.count_anomaly(format!("INVITE for nobody here: {user}"));
            return self.reply(invite, 404, "Not Found", from);
        };
        let pair = leg.pair;
        let index = self.add_leg(leg);
        if let Some(state) = self.pairs.get_mut(pair)
            && state.callee.replace(index).is_some()
        {
            self.endpoint.count_anomaly("a second INVITE for one call");
        }
        let call_id = invite.get("Call-ID").map(str::to_owned);
        self.update_monitor(pair, |call, _| call.callee_id = call_id);
        let ringing = Message::response(invite, 180, "Ringing", &tag);
        self.endpoint.respond(invite, &ringing, from);
        if self.options.ring.is_zero() {
            self.answer(index)
        } else {
            self.endpoint.after(self.options.ring, CallTimer::Answer(index))
        }
    }

    fn answer(&mut self, index: usize) {
        let Some(leg) = self.legs.get(index).filter(|leg| leg.phase == Phase::Early) else { return };
        let Some(invite) = leg.invite.clone() else { return };
        let (pair, tag, to) = (leg.pair, leg.tag().to_owned(), leg.next_hop());
        let contact = format!("<sip:{}@{}>", self.options.callees.number(pair), self.endpoint.local());
        let ok = Message::response(&invite, 200, "OK", &tag)
            .with("Contact", &contact)
            .with_sdp(&self.sdp(pair, false, true));
        self.endpoint.respond(&invite, &ok, to);
        self.update_monitor(pair, |call, now| call.callee_answered_ms = Some(now));
        if let Some(leg) = self.legs.get_mut(index) {
            leg.unacknowledged = Some((ok.to_bytes(), to, 0));
            leg.phase = Phase::Up;
        }
        self.endpoint.after(Duration::from_millis(500), CallTimer::RetransmitOk(index));
        if !self.apply_remote_sdp(index, &invite.body) {
            self.endpoint.count_anomaly("an offer without audio");
        }
    }

    /// Retransmits the 200 OK until the ACK arrives (RFC 3261 section 13.3.1.4).
    fn retransmit_ok(&mut self, index: usize) {
        let Some(leg) = self.legs.get_mut(index) else { return };
        let Some((bytes, to, times)) = &mut leg.unacknowledged else { return };
        *times += 1;
        let (bytes, to, times) = (bytes.clone(), *to, *times);
        if times > 10 || leg.phase == Phase::Over {
            leg.unacknowledged = None;
            return self.endpoint.count_anomaly("200 never acknowledged");
        }
        self.endpoint.send_raw(&bytes, to);
        self.endpoint.retransmissions += 1;
        self.endpoint.after(Duration::from_millis(500 << times.min(3)), CallTimer::RetransmitOk(index));
    }

    fn on_ack(&mut self, index: usize) {
        if let Some(leg) = self.legs.get_mut(index) {
            leg.unacknowledged = None;
        }
    }

    /// Answers a re-INVITE or UPDATE, and sends RTP to the new address.
    fn renegotiate(&mut self, index: usize, message: &Message, from: SocketAddrV4) {
        let Some(leg) = self.legs.get_mut(index) else { return };
        leg.refresh(message);
        let (pair, caller, tag) = (leg.pair, leg.caller, leg.tag().to_owned());
        let contact = format!("<sip:{}@{}>", self.options.callees.number(pair), self.endpoint.local());
        let mut ok = Message::response(message, 200, "OK", &tag).with("Contact", &contact);
        if !message.body.is_empty() || message.method() == Some("INVITE") {
            ok = ok.with_sdp(&self.sdp(pair, caller, true));
        }
        self.endpoint.respond(message, &ok, from);
        self.apply_remote_sdp(index, &message.body);
    }

    fn on_bye(&mut self, index: usize, message: &Message, from: SocketAddrV4) {
        self.reply(message, 200, "OK", from);
        let Some(leg) = self.legs.get_mut(index) else { return };
        // After a takeover, the callee can have a second dialog from the lost node. Its end leaves the call up.
        if !leg.caller
            && self.pairs.get(leg.pair).is_some_and(|pair| pair.callee.is_some_and(|own| own != index))
        {
            (leg.phase, leg.unacknowledged) = (Phase::Over, None);
            return;
        }
        let (pair, unexpected) = (leg.pair, !self.pairs.get(leg.pair).is_some_and(|pair| pair.ending));
        if unexpected {
            let reason = message.get("Reason").unwrap_or("no reason").to_owned();
            let cause = format!("ended by the switch: {reason}");
            self.update_monitor(pair, |call, now| {
                call.hung_up_ms = Some(now);
                call.failure.get_or_insert(cause.clone());
            });
            *self.failures.entry(cause).or_default() += 1;
            if let Some(pair) = self.pairs.get_mut(pair) {
                pair.ending = true;
            }
        }
        self.end_leg(index);
    }

    fn on_cancel(&mut self, message: &Message, from: SocketAddrV4) {
        self.reply(message, 200, "OK", from);
        let branch = message.branch().map(str::to_owned);
        let invited = |leg: &Leg| leg.invite.as_ref().and_then(Message::branch).map(str::to_owned) == branch;
        let Some(index) = self.legs.iter().rposition(|leg| leg.phase == Phase::Early && invited(leg)) else {
            return;
        };
        let Some(invite) = self.legs.get(index).and_then(|leg| leg.invite.clone()) else { return };
        self.endpoint.count_anomaly("CANCEL");
        self.reply(&invite, 487, "Request Terminated", from);
        self.end_leg(index);
    }

    fn on_timeout(&mut self, owner: usize, method: &str) {
        if method == "BYE" {
            self.endpoint.count_anomaly("BYE timed out");
            return self.end_leg(owner);
        }
        self.fail_leg(owner, &format!("{method}: timeout"));
    }

    /// Sends BYE from the side that the options select. The caller does so if the callee is in no call: a late INVITE
    /// of an earlier call can take the callee's place in the pair, and end there.
    pub(super) fn hang_up(&mut self, pair: usize) {
        let Some(state) = self.pairs.get_mut(pair) else { return };
        let is_up = |leg: &usize| self.legs.get(*leg).is_some_and(|leg| leg.phase == Phase::Up);
        let callee = state.callee.filter(is_up);
        let is_left = |caller: &usize| is_up(caller) && !self.options.plateau;
        let Some(caller) = state.caller.filter(|caller| !state.ending || is_left(caller)) else {
            return;
        };
        state.ending = true;
        self.hangups += 1;
        let (callee, is_even) = (callee.unwrap_or(caller), self.hangups.is_multiple_of(2));
        let leaving = match self.options.hangup_side {
            HangupSide::Caller => vec![caller],
            HangupSide::Callee => vec![callee],
            HangupSide::Both => vec![if is_even { caller } else { callee }],
            HangupSide::Each => vec![caller, callee],
        };
        let others = [state.caller, state.callee];
        self.update_monitor(pair, |call, now| call.hung_up_ms = call.hung_up_ms.or(Some(now)));
        others.into_iter().flatten().for_each(|leg| self.send_rtp_to(leg, None));
        for leg in leaving {
            let Some(state) = self.legs.get_mut(leg).filter(|leg| leg.phase == Phase::Up) else { continue };
            state.phase = Phase::Ending;
            self.send(leg, "BYE", |request| request);
        }
    }

    fn fail_leg(&mut self, index: usize, cause: &str) {
        let Some(leg) = self.legs.get_mut(index) else { return };
        leg.phase = Phase::Over;
        let pair = leg.pair;
        self.finish(pair, Some(cause));
    }

    /// Ends one leg. The call is finished when both legs have ended.
    fn end_leg(&mut self, index: usize) {
        self.send_rtp_to(index, None);
        let Some(leg) = self.legs.get_mut(index) else { return };
        leg.phase = Phase::Over;
        leg.unacknowledged = None;
        let pair = leg.pair;
        let Some(state) = self.pairs.get(pair) else { return };
        let legs = [state.caller, state.callee];
        let all_over = legs
            .into_iter()
            .flatten()
            .all(|leg| self.legs.get(leg).is_none_or(|leg| leg.phase == Phase::Over));
        if all_over {
            self.finish(pair, None);
        }
    }

    pub(super) fn finish(&mut self, pair: usize, cause: Option<&str>) {
        let Some(state) = self.pairs.get_mut(pair) else { return };
        let (Some(caller), callee) = (state.caller.take(), state.callee.take()) else { return };
        let failure = cause.map(str::to_owned);
        let begun = state.begun;
        self.update_monitor(pair, |call, now| {
            call.ended_ms = Some(now);
            call.failure = call.failure.take().or(failure);
        });
        self.up_seconds += begun.map_or(0.0, |begun| begun.elapsed().as_secs_f64());
        self.finished += 1;
        match cause {
            Some(cause) => *self.failures.entry(cause.to_owned()).or_default() += 1,
            None => self.ok += 1,
        }
        for leg in [Some(caller), callee].into_iter().flatten() {
            self.send_rtp_to(leg, None);
            if let Some(leg) = self.legs.get_mut(leg) {
                leg.phase = Phase::Over;
                leg.invite = None;
            }
        }
        if !self.options.plateau {
            self.free.insert(0, pair);
        }
    }
}
