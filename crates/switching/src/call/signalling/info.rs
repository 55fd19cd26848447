//! Relays SIP INFO (RFC 6086), and reads DTMF from it. A digit for a leg that takes DTMF in its media is not relayed as
//! INFO. INFO is independent of offer/answer, and several may be pending at once.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::LegId;

use crate::call::legs::Legs;
use crate::call::{Call, Leg, Phase};
use crate::machine::Now;
use crate::refusal;

/// The maximum number of pending INFO requests. Further ones get 500 with `Retry-After`.
const INFOS_MAX: usize = 8;

/// The INFO requests that a call has relayed.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct InfoRelay {
    pending: Vec<RelayedInfo>,
}

impl InfoRelay {
    pub(in crate::call) fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }
}

/// A relayed INFO that is waiting for its response.
#[derive(Debug, Clone)]
struct RelayedInfo {
    from: LegId,
    to: LegId,
    key: ServerKey,
    request: Message,
    /// The CSeq of our request to `to`.
    cseq: u32,
}

impl InfoRelay {
    pub(in crate::call) fn on_response(&mut self, legs: &mut Legs, id: LegId, cseq: u32, message: &Message) {
        match message.status().unwrap_or(500) {
            0..=199 => {}
            status => self.complete(legs, id, cseq, status),
        }
    }

    /// The CSeq numbers of the INFO requests that wait for this leg's response.
    pub(in crate::call) fn pending_cseqs(&self, id: LegId) -> Vec<u32> {
        self.pending.iter().filter(|relayed| relayed.to == id).map(|relayed| relayed.cseq).collect()
    }

    pub(in crate::call) fn complete(&mut self, legs: &mut Legs, id: LegId, cseq: u32, status: u16) {
        let Some(at) = self.pending.iter().position(|relayed| relayed.to == id && relayed.cseq == cseq)
        else {
            return legs.on_generated_info_status(id, cseq, status);
        };
        let relayed = self.pending.remove(at);
        let is_played =
            digit(&relayed.request).is_some_and(|digit| legs.fall_back_to_tones(id, digit, status));
        let status = if is_played { 200 } else { status };
        legs.respond_without_body(
            relayed.from,
            relayed.key,
            &relayed.request,
            refusal::relayed_status(status),
            None,
        );
        legs.on_dialog_lost(id, status);
    }

    /// Removes and returns the INFO requests that wait for our response.
    pub(in crate::call) fn take_pending(&mut self) -> Vec<(LegId, ServerKey, Message)> {
        let open = std::mem::take(&mut self.pending);
        open.into_iter().map(|relayed| (relayed.from, relayed.key, relayed.request)).collect()
    }
}

impl Call {
    pub(in crate::call) fn relay_info(&mut self, now: Now, id: LegId, key: ServerKey, message: Message) {
        if digit(&message).is_some_and(|digit| self.legs.is_second_key_by_info(now, id, digit)) {
            return self.legs.respond_without_body(id, key, &message, 200, None);
        }
        let is_match = self.legs.leg_mut(id).is_some_and(|leg| leg.awaits_confirmation());
        if is_match || (id == self.legs.caller.id && self.legs.is_in_flow()) {
            self.legs.respond_without_body(id, key, &message, 200, None);
            let end = self.legs.leg_mut(id).map(|leg| leg.media.end);
            return end
                .zip(digit(&message))
                .into_iter()
                .for_each(|(end, digit)| self.on_dtmf(now, end, digit, false));
        }
        if let Some((callee, digit)) = self.dialling.early_dtmf_target(&self.legs, id).zip(digit(&message)) {
            self.legs.respond_without_body(id, key, &message, 200, None);
            return self.legs.send_dtmf_in_media(callee, digit);
        }
        let peer = self.legs.peer_of(id).filter(|_| matches!(self.legs.phase, Phase::Bridged { .. }));
        let (Some(peer), true) = (peer, self.info_relay.pending.len() < INFOS_MAX) else {
            return self.legs.respond_without_body(id, key, &message, 500, Some(1));
        };
        let is_in_media = self.legs.find_leg(peer).is_some_and(Leg::takes_dtmf_in_media);
        let sender = self.legs.find_leg(id).filter(|leg| leg.may_use_feature_codes());
        let may_be_code = |digit: char| sender.is_some_and(|leg| leg.dtmf.may_withhold(digit));
        if let Some(digit) = digit(&message).filter(|digit| is_in_media || may_be_code(*digit)) {
            self.legs.respond_without_body(id, key, &message, 200, None);
            self.legs.leg_mut(id).into_iter().for_each(Leg::note_dtmf_by_info);
            return self.on_in_call_dtmf(now, id, digit, false);
        }
        let body = std::str::from_utf8(message.body()).ok().filter(|body| !body.is_empty());
        let kind = message.header(Header::ContentType).unwrap_or("application/dtmf-relay").to_owned();
        let Some(cseq) = self.legs.send_request(peer, &Method::Info, body.map(|body| (kind.as_str(), body)))
        else {
            return self.legs.respond_without_body(id, key, &message, 500, None);
        };
        let dtmf = digit(&message);
        self.info_relay.pending.push(RelayedInfo { from: id, to: peer, key, request: message, cseq });
        dtmf.into_iter().for_each(|digit| self.on_in_call_dtmf(now, id, digit, true));
    }
}

/// The DTMF digit in an INFO: `Signal=5` in `application/dtmf-relay`, or `5` in `application/dtmf`.
fn digit(message: &Message) -> Option<char> {
    let body = message.body_text()?;
    let signal = body.lines().find_map(|line| {
        let (name, value) = line.split_once('=')?;
        name.trim().eq_ignore_ascii_case("signal").then_some(value)
    });
    let written = signal.unwrap_or(body).trim();
    match written {
        "10" => Some('*'),
        "11" => Some('#'),
        _ => written.parse().ok().filter(|digit: &char| "0123456789*#ABCD".contains(*digit)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dtmf_is_parsed_from_the_info_bodies_that_phones_send() {
        let read = |kind: &str, body: &str| {
            let text = format!(
                "INFO sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:1@h>;tag=1\r\n\
                 To: <sip:2@h>;tag=2\r\n\
                 Call-ID: 1\r\nCSeq: 1 INFO\r\nContent-Type: application/{kind}\r\nContent-Length: {}\r\n\r\n{body}",
                body.len()
            );
            digit(&Message::parse(text.into()).unwrap())
        };
        assert_eq!(read("dtmf-relay", "Signal= 5\r\nDuration= 160\r\n"), Some('5'));
        assert_eq!(read("dtmf-relay", "signal=11"), Some('#'));
        assert_eq!(read("dtmf", "*"), Some('*'));
        assert_eq!(read("dtmf", "12"), None);
        assert_eq!(read("dtmf-relay", "Duration=5"), None);
    }
}
