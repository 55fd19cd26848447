//! A complete short call between two test phones, for tests in which any step may fail.

use std::time::{Duration, Instant};

use tandem_test_phones::digest::{Algorithm, Challenge};
use tandem_test_phones::leg::Leg;
use tandem_test_phones::message::Message;

use super::calls::{Call, cancel_of};
use super::{Phone, is_response_to, unique_id};

impl Phone {
    /// Calls `other`, which answers, then hangs up. Returns the step that failed instead of panicking.
    pub fn try_call(&mut self, other: &mut Phone, within: Duration) -> Result<(), String> {
        // If the owner dies as the call ends, its successor sends re-INVITEs for the finished call. They get 481.
        (self.rejects_reinvites, other.rejects_reinvites) = (true, true);
        while let Some(stale) = other.next(Duration::from_millis(30), |m| m.method() == Some("INVITE")) {
            other.reply(&stale, 486, "Busy Here");
        }
        let call = self.try_until_ended(other, within);
        self.inbox.clear();
        other.inbox.clear();
        call
    }

    fn try_until_ended(&mut self, other: &mut Phone, within: Duration) -> Result<(), String> {
        let missing = |what: &str| format!("no {what}");
        let is_final = |m: &Message, of_request: &Message| {
            is_response_to(m, of_request) && m.status().is_some_and(|s| s >= 200)
        };
        let uri = format!("sip:{}@{}", other.account.number, other.account.domain);
        let mut leg = self.new_leg(&self.account.number, &uri);
        let mut invite = self.invite(&mut leg, "sendrecv");
        let challenge = self.next(within, |m| is_final(m, &invite)).ok_or_else(|| missing("challenge"))?;
        self.acknowledge_failure(&Call { leg: leg.clone(), invite: invite.clone() }, &challenge);
        leg.challenge = Some(Challenge::of(&challenge, Algorithm::First).ok_or(challenge.start)?);
        invite = self.invite(&mut leg, "sendrecv");
        let deadline = Instant::now() + within;
        let mut inc = loop {
            if let Some(received) = other.next(Duration::from_millis(5), |m| m.method() == Some("INVITE")) {
                let leg = Leg::called(0, &received, &unique_id(), other.local)
                    .ok_or_else(|| missing("usable INVITE"))?;
                break Call { leg, invite: received };
            }
            let refusal = self.next(Duration::from_millis(5), |m| is_final(m, &invite));
            if let Some(refusal) = refusal {
                self.acknowledge_failure(&Call { leg, invite }, &refusal);
                return Err(refusal.start);
            }
            if Instant::now() > deadline {
                self.send(&cancel_of(&Call { leg, invite }));
                return Err(missing("INVITE at the other phone"));
            }
        };
        other.answer(&mut inc, 200, "OK");
        let deadline = Instant::now() + within;
        let answer = loop {
            if let Some(answer) = self.next(Duration::from_millis(5), |m| is_final(m, &invite)) {
                break answer;
            }
            if Instant::now() > deadline {
                self.send(&cancel_of(&Call { leg, invite }));
                return Err(format!("no answer\n{}", Phone::history()));
            }
            other.receive();
            other.retransmit();
        };
        if answer.status() != Some(200) {
            self.acknowledge_failure(&Call { leg, invite }, &answer);
            return Err(answer.start);
        }
        leg.establish(&answer);
        let ack = self.request(&mut leg, "ACK");
        self.send(&ack);
        let bye = self.request(&mut leg, "BYE");
        self.send(&bye);
        let received_bye = other
            .next(within, |m| m.method() == Some("BYE"))
            .ok_or_else(|| missing("BYE at the other phone"))?;
        other.reply(&received_bye, 200, "OK");
        let bye_response =
            self.next(within, |m| is_final(m, &bye)).ok_or_else(|| missing("answer to BYE"))?;
        if bye_response.status() == Some(200) { Ok(()) } else { Err(bye_response.start) }
    }
}
