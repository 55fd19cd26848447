//! The test phone's call operations. Each step panics unless it gets the expected response.

use std::net::SocketAddrV4;
use std::time::Duration;

use tandem_test_phones::digest::{Algorithm, Challenge};
use tandem_test_phones::leg::{Leg, Phase, ack_of_failure};
use tandem_test_phones::message::{Message, audio_address};

use super::{Phone, SOON, is_response_to, unique_id};

/// One call as this phone sees it.
pub struct Call {
    pub leg: Leg,
    /// The INVITE that created it, sent or received.
    pub invite: Message,
}

impl Phone {
    /// Calls a number and answers the digest challenge. Returns with the INVITE pending.
    pub fn call(&mut self, number: &str) -> Call {
        let uri = format!("sip:{number}@{}", self.account.domain);
        self.call_uri(&uri)
    }

    pub fn call_uri(&mut self, uri: &str) -> Call {
        let mut call = self.call_unauthenticated(uri);
        let challenge = self
            .next(SOON, |m| is_response_to(m, &call.invite) && m.status().is_some_and(|s| s != 100))
            .expect("an answer to INVITE");
        if !matches!(challenge.status(), Some(401 | 407)) {
            self.inbox.push_front(challenge);
            return call;
        }
        self.acknowledge_failure(&call, &challenge);
        call.leg.challenge = Challenge::of(&challenge, Algorithm::First);
        call.invite = self.invite(&mut call.leg, "sendrecv");
        call
    }

    /// Sends an INVITE without handling a digest challenge.
    pub fn call_unauthenticated(&mut self, uri: &str) -> Call {
        self.call_as(&self.account.number.clone(), uri)
    }

    /// Like `call_unauthenticated`, with this caller ID.
    pub fn call_as(&mut self, number: &str, uri: &str) -> Call {
        let mut leg = self.new_leg(number, uri);
        let invite = self.invite(&mut leg, "sendrecv");
        Call { leg, invite }
    }

    /// Sends a re-INVITE with this SDP.
    pub fn send_reinvite(&mut self, call: &mut Call, sdp: &str) {
        call.invite = self.invite_with(&mut call.leg, sdp);
    }

    pub(super) fn invite(&mut self, leg: &mut Leg, direction: &str) -> Message {
        let sdp = self.sdp(direction);
        self.invite_with(leg, &sdp)
    }

    fn invite_with(&mut self, leg: &mut Leg, sdp: &str) -> Message {
        let mut request = self.authorized(leg, "INVITE").with("Contact", &self.contact());
        self.invite_headers.iter().for_each(|(name, value)| request.add(name, value));
        let request = if self.sends_offer { request.with_sdp(sdp) } else { request };
        self.send(&request);
        request
    }

    pub(super) fn acknowledge_failure(&mut self, call: &Call, response: &Message) {
        let ack = ack_of_failure(response, &call.leg.target);
        self.send(&ack);
    }

    /// Waits for the next response to the call's INVITE with at least this status, and sends ACK if it is final.
    #[track_caller]
    pub fn await_response(&mut self, call: &mut Call, at_least: u16) -> Message {
        let found =
            self.next(SOON, |m| is_response_to(m, &call.invite) && m.status().is_some_and(|s| s >= at_least));
        let response =
            found.unwrap_or_else(|| panic!("{}: no response of at least {at_least}", self.account.number));
        match response.status() {
            Some(200..300) => {
                call.leg.phase = Phase::Up;
                call.leg.establish(&response);
                let ack = self.request(&mut call.leg, "ACK");
                let ack = if self.sends_offer { ack } else { ack.with_sdp(&self.sdp("sendrecv")) };
                self.send(&ack);
            }
            Some(300..) => self.acknowledge_failure(call, &response),
            _ => {}
        }
        response
    }

    /// Waits for the final response, which must have this status.
    #[track_caller]
    pub fn expect(&mut self, call: &mut Call, status: u16) -> Message {
        let response = self.await_response(call, 200);
        assert_eq!(response.status(), Some(status), "{}", response.start);
        response
    }

    /// Waits for the 200 to the call's INVITE, without sending ACK.
    #[track_caller]
    pub fn await_ok_without_ack(&mut self, call: &Call) -> Message {
        let found = self.next(SOON, |m| is_response_to(m, &call.invite) && m.status() == Some(200));
        found.unwrap_or_else(|| panic!("{}: no 200", self.account.number))
    }

    /// Sends a re-INVITE with this SDP direction, and returns its 200.
    #[track_caller]
    pub fn renegotiate(&mut self, call: &mut Call, direction: &str) -> Message {
        call.invite = self.invite(&mut call.leg, direction);
        self.expect(call, 200)
    }

    /// Sends CANCEL, which must be answered with 200.
    #[track_caller]
    pub fn cancel(&mut self, call: &Call) {
        assert_eq!(self.exchange(&cancel_of(call)).status(), Some(200));
    }

    /// The next incoming call.
    #[track_caller]
    pub fn incoming(&mut self) -> Call {
        let invite = self.await_request("INVITE");
        let (from, tag) = (self.local, unique_id());
        let leg = Leg::called(0, &invite, &tag, from).expect("an INVITE with Contact");
        Call { leg, invite }
    }

    /// The next incoming call, if one arrives in time.
    pub fn incoming_within(&mut self, within: Duration) -> Option<Call> {
        let invite = self.next(within, |message| message.method() == Some("INVITE"))?;
        let leg = Leg::called(0, &invite, &unique_id(), self.local)?;
        Some(Call { leg, invite })
    }

    /// Waits for the next incoming call and sends 180 Ringing.
    #[track_caller]
    pub fn ring_incoming(&mut self) -> Call {
        let mut call = self.incoming();
        self.answer(&mut call, 180, "Ringing");
        call
    }

    /// Responds to the call's INVITE. After an error response it waits for the ACK. The ACK of a 2xx is awaited when
    /// the call ends.
    #[track_caller]
    pub fn answer(&mut self, call: &mut Call, status: u16, reason: &str) {
        let has_sdp = status == 183 || (200..300).contains(&status);
        let sdp = if has_sdp { self.sdp("sendrecv") } else { String::new() };
        self.answer_as(call, status, reason, &sdp);
    }

    /// Redirects the call with 302.
    #[track_caller]
    pub fn redirect(&mut self, call: &Call, to: &str) {
        let moved = Message::response(&call.invite, 302, "Moved Temporarily", call.leg.tag());
        self.respond(&call.invite, &moved.with("Contact", to));
        self.await_ack(call);
    }

    /// Accepts a re-INVITE with this SDP.
    #[track_caller]
    pub fn answer_with(&mut self, call: &mut Call, sdp: &str) {
        self.answer_as(call, 200, "OK", sdp);
    }

    #[track_caller]
    fn answer_as(&mut self, call: &mut Call, status: u16, reason: &str, sdp: &str) {
        let mut response = Message::response(&call.invite, status, reason, call.leg.tag());
        if !sdp.is_empty() {
            response = response.with("Contact", &self.contact()).with_sdp(sdp);
            self.invite_headers.iter().for_each(|(name, value)| response.add(name, value));
        }
        self.respond(&call.invite, &response);
        if (200..300).contains(&status) {
            self.start_retransmitting(response.to_bytes());
        }
        if status >= 200 {
            call.leg.phase = Phase::Up;
        }
        if status >= 300 {
            self.await_ack(call);
        }
    }

    /// Waits for the ACK of this phone's final response.
    #[track_caller]
    pub fn await_ack(&mut self, call: &Call) -> Message {
        let id = call.leg.call_id.clone();
        let ack = self.next(SOON, |m| m.method() == Some("ACK") && m.get("Call-ID") == Some(&id));
        ack.unwrap_or_else(|| panic!("{}: no ACK\n{}", self.account.number, Phone::history()))
    }

    /// Accepts and returns the re-INVITE that the call's new owner sends after a takeover.
    #[track_caller]
    pub fn accept_takeover_reinvite(&mut self, call: &Call) -> Message {
        let mut reinvite = self.incoming();
        assert_eq!(reinvite.leg.call_id, call.leg.call_id, "the re-INVITE is in the existing dialog");
        reinvite.leg = call.leg.clone();
        self.answer(&mut reinvite, 200, "OK");
        // The new owner may also resend the previous owner's ACK.
        let cseq = reinvite.invite.cseq().map(|(number, _)| number);
        let is_its_ack =
            |m: &Message| m.method() == Some("ACK") && m.cseq().map(|(number, _)| number) == cseq;
        let ack = self.next(SOON, |m| is_its_ack(m) && m.get("Call-ID") == Some(&call.leg.call_id));
        assert!(ack.is_some(), "{}: no ACK\n{}", self.account.number, Phone::history());
        reinvite.invite
    }

    /// Sends a DTMF digit by SIP INFO, which must be answered with 200.
    #[track_caller]
    pub fn send_dtmf(&mut self, call: &mut Call, key: char) {
        let mut info = self.request(&mut call.leg, "INFO").with("Content-Type", "application/dtmf-relay");
        info.body = format!("Signal={key}\r\nDuration=160\r\n");
        assert_eq!(self.exchange(&info).status(), Some(200));
    }

    /// Transfers the peer with REFER (RFC 3515), which must be accepted.
    #[track_caller]
    pub fn refer(&mut self, call: &mut Call, to: &str) {
        let refer = self.request(&mut call.leg, "REFER").with("Refer-To", to);
        let answer = self.exchange(&refer.with("Contact", &self.contact()));
        assert_eq!(answer.status(), Some(202), "{}{answer:?}", Phone::history());
        self.await_refer_notify("SIP/2.0 100 ");
    }

    /// Waits for the NOTIFY that reports this transfer status.
    #[track_caller]
    pub fn await_refer_notify(&mut self, status: &str) {
        let notify = self.await_request("NOTIFY");
        assert!(notify.body.starts_with(status), "{notify:?}");
        assert!(notify.get("Event").is_some_and(|event| event.starts_with("refer")), "{notify:?}");
        self.reply(&notify, 200, "OK");
    }

    /// Ends the call; the BYE must be answered 200.
    #[track_caller]
    pub fn hang_up(&mut self, call: &mut Call) {
        if !call.leg.caller {
            self.await_ack(call);
        }
        let answer = self.bye(call);
        assert_eq!(answer.status(), Some(200), "{}", answer.start);
    }

    /// Sends BYE and returns the final response.
    #[track_caller]
    pub fn bye(&mut self, call: &mut Call) -> Message {
        self.exchange(&self.request(&mut call.leg, "BYE"))
    }

    /// Waits for the other side's BYE and answers it.
    #[track_caller]
    pub fn await_bye(&mut self, call: &Call) -> Message {
        if !call.leg.caller {
            self.await_ack(call);
        }
        let id = call.leg.call_id.clone();
        let bye = self.next(SOON, |m| m.method() == Some("BYE") && m.get("Call-ID") == Some(&id));
        let bye = bye.unwrap_or_else(|| panic!("{}: no BYE", self.account.number));
        self.reply(&bye, 200, "OK");
        bye
    }

    /// Answers a CANCEL and its INVITE (RFC 3261 section 9.2). Returns the CANCEL.
    #[track_caller]
    pub fn await_cancel(&mut self, call: &Call) -> Message {
        let cancel = self.await_request("CANCEL");
        assert_eq!(cancel.branch(), call.invite.branch());
        self.reply(&cancel, 200, "OK");
        self.send_487(call);
        cancel
    }

    /// Sends 487 for a call whose CANCEL was already received.
    pub fn send_487(&mut self, call: &Call) {
        let terminated = Message::response(&call.invite, 487, "Request Terminated", call.leg.tag());
        self.respond(&call.invite, &terminated);
    }
}

impl Call {
    /// The peer's RTP address, from the SDP in `message`.
    pub fn rtp_address_of(message: &Message) -> SocketAddrV4 {
        audio_address(&message.body).expect("SDP with an audio stream")
    }
}

pub(super) fn cancel_of(call: &Call) -> Message {
    let mut cancel = Message::request("CANCEL", &call.leg.target);
    for name in ["Via", "Max-Forwards", "From", "To", "Call-ID"] {
        cancel.add(name, call.invite.get(name).unwrap_or_default());
    }
    let number = call.invite.cseq().map_or(0, |(number, _)| number);
    cancel.with("CSeq", &format!("{number} CANCEL"))
}
