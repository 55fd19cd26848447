//! Relays SIP INFO (RFC 6086) unchanged, and reads DTMF from it. INFO is independent of offer/answer, and several may
//! be pending at once.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::LegId;

use crate::call::{Call, Phase};
use crate::machine::Now;
use crate::refusal;

/// The maximum number of pending INFO requests. Further ones get 500 with `Retry-After`.
const INFOS_MAX: usize = 8;

/// A relayed INFO that is waiting for its response.
#[derive(Debug, Clone)]
pub(in crate::call) struct Passed {
    from: LegId,
    to: LegId,
    key: ServerKey,
    request: Message,
    /// The CSeq of our request to `to`.
    cseq: u32,
}

impl Call {
    pub(in crate::call) fn pass_info(&mut self, now: Now, id: LegId, key: ServerKey, message: Message) {
        let is_asked = self.leg(id).is_some_and(|leg| leg.is_asked());
        if is_asked || (id == self.caller.id && self.is_served()) {
            self.refuse(id, key, &message, 200, None);
            let end = self.leg(id).map(|leg| leg.media.end);
            return end
                .zip(digit(&message))
                .into_iter()
                .for_each(|(end, digit)| self.pressed(now, end, digit));
        }
        let peer = self.peer_of(id).filter(|_| matches!(self.phase, Phase::Talking { .. }));
        let (Some(peer), true) = (peer, self.infos.len() < INFOS_MAX) else {
            return self.refuse(id, key, &message, 500, Some(1));
        };
        let body = std::str::from_utf8(message.body()).ok().filter(|body| !body.is_empty());
        let kind = message.header(Header::ContentType).unwrap_or("application/dtmf-relay").to_owned();
        let Some(cseq) = self.ask(peer, &Method::Info, body.map(|body| (kind.as_str(), body))) else {
            return self.refuse(id, key, &message, 500, None);
        };
        let pressed = digit(&message);
        self.infos.push(Passed { from: id, to: peer, key, request: message, cseq });
        pressed.into_iter().for_each(|digit| self.keyed(now, id, digit));
    }

    pub(in crate::call) fn info_response(&mut self, now: Now, id: LegId, cseq: u32, message: &Message) {
        match message.status().unwrap_or(500) {
            0..=199 => {}
            status => self.info_answered(now, id, cseq, status),
        }
    }

    pub(in crate::call) fn info_unanswered(&mut self, now: Now, id: LegId, cseq: u32) {
        self.info_answered(now, id, cseq, 408);
    }

    /// The CSeq numbers of the INFO requests that wait for this leg's response.
    pub(in crate::call) fn asked_infos(&self, id: LegId) -> Vec<u32> {
        self.infos.iter().filter(|passed| passed.to == id).map(|passed| passed.cseq).collect()
    }

    pub(in crate::call) fn info_answered(&mut self, now: Now, id: LegId, cseq: u32, status: u16) {
        let Some(at) = self.infos.iter().position(|passed| passed.to == id && passed.cseq == cseq) else {
            return;
        };
        let passed = self.infos.remove(at);
        self.refuse(passed.from, passed.key, &passed.request, refusal::passed_on(status), None);
        self.dialog_lost(now, id, status);
    }

    /// Removes and returns the INFO requests that wait for our response.
    pub(in crate::call) fn open_infos(&mut self) -> Vec<(LegId, ServerKey, Message)> {
        let open = std::mem::take(&mut self.infos);
        open.into_iter().map(|passed| (passed.from, passed.key, passed.request)).collect()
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
    fn keys_are_read_as_phones_write_them() {
        let read = |kind: &str, body: &str| {
            let text = format!(
                "INFO sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:1@h>;tag=1\r\nTo: <sip:2@h>;tag=2\r\n\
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
