//! Blind and attended transfer, by REFER (RFC 3515, RFC 5589) or by the DTMF code `*2`. Tandem handles the REFER itself
//! and never forwards it.
//!
//! The transferee becomes the caller and hears ringback. The transferor stays until the target answers, and is
//! reconnected if the transfer fails. A transferor that has hung up by then is recalled.

use tandem_callflow::Event;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::status::reason_phrase;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::{Uri, unescape};
use tandem_state::{Cause, LegId, LegRecord, Party};

use crate::call::failover::retarget::Way;
use crate::call::flow::Running;
use crate::call::flow::position::Place;
use crate::call::leg::Stage;
use crate::call::{Call, Creation, Phase};
use crate::machine::Now;
use crate::refusal;
use crate::routing::caller_id;

/// A transfer in progress.
#[derive(Debug, Clone)]
pub(in crate::call) struct Transfer {
    /// The transferor's leg.
    by: LegId,
    /// The transferor.
    pub(in crate::call) party: Party,
    /// The CSeq of the REFER; `None` for a transfer by DTMF.
    refer: Option<u32>,
    /// Attended transfer: the transferor's leg in the consultation call, whose peer is the target.
    pub(in crate::call) replaces: Option<LegId>,
    /// The target did not answer, and the transferor is being recalled.
    is_recall: bool,
}

impl Transfer {
    /// A transfer in which the caller replaces `leg` in another call. If it fails, the caller's own call ends.
    pub(in crate::call) fn in_place_of(leg: LegId, party: Party) -> Transfer {
        Transfer { by: leg, party, refer: None, replaces: Some(leg), is_recall: true }
    }
}

/// The DTMF transfer code, which is followed by the number and `#`.
const CODE: &str = "*2";
/// The DTMF code that starts or pauses call recording.
const TAPE: &str = "*1";
/// The inter-digit timeout of a code.
const APART_MS: u64 = 5_000;
/// The most digits of a transfer target.
const NUMBER_MAX: usize = 32;

/// An in-call DTMF feature code.
enum Code {
    /// Transfers the other party to this number.
    Transfer(String),
    Tape,
}

/// Collects a connected party's DTMF digits until they form a feature code.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Keyed {
    keys: String,
    last_ms: u64,
}

impl Keyed {
    /// Adds a digit, and returns the code once it is complete.
    fn press(&mut self, now: Now, key: char) -> Option<Code> {
        if now.steady_ms.saturating_sub(self.last_ms) > APART_MS || key == '*' {
            self.keys.clear();
        }
        self.last_ms = now.steady_ms;
        if key == '#' {
            let keys = std::mem::take(&mut self.keys);
            let number = keys.strip_prefix(CODE).filter(|number| !number.is_empty());
            return number.map(|number| Code::Transfer(number.to_owned()));
        }
        self.keys.push(key);
        if self.keys == TAPE {
            self.keys.clear();
            return Some(Code::Tape);
        }
        let is_code = self.keys.starts_with(CODE) || CODE.starts_with(&self.keys);
        if !is_code || self.keys.len() > CODE.len() + NUMBER_MAX {
            self.keys.clear();
        }
        None
    }
}

/// The transfer target that a REFER names.
struct Wanted {
    number: String,
    replaces: Option<LegId>,
}

impl Call {
    pub(in crate::call) fn referred(&mut self, now: Now, id: LegId, key: ServerKey, request: &Message) {
        let Some(wanted) = wanted(request) else { return self.refuse(id, key, request, 400, None) };
        let Some(leg) = self.leg(id) else { return };
        if leg.line.is_some() {
            // Carriers may not transfer calls.
            return self.refuse(id, key, request, 403, None);
        }
        let party = leg.party.clone();
        let Phase::Talking { winner, .. } = self.phase else {
            // A caller in a call flow has no peer to transfer.
            let (status, retry_after) = if self.is_served() { (403, None) } else { (500, Some(1)) };
            return self.refuse(id, key, request, status, retry_after);
        };
        let (Some(place), false) = (Place::put_through(&wanted.number), self.is_changing()) else {
            return self.refuse(id, key, request, 500, Some(1));
        };
        self.refuse(id, key, request, 202, None);
        let (refer, replaces) = (Some(request.cseq().number), wanted.replaces);
        self.transfer = Some(Transfer { by: id, party, refer, replaces, is_recall: false });
        self.tell_of_transfer("100 Trying", false);
        self.leave_to_others(now, id, winner, place);
    }

    fn is_changing(&self) -> bool {
        self.exchange.is_some() || self.is_moving() || self.create != Creation::Created
    }

    /// Handles DTMF from a connected party.
    pub(in crate::call) fn keyed(&mut self, now: Now, id: LegId, digit: char) {
        let Some(leg) = self.leg(id).filter(|leg| leg.may_key()) else { return };
        let number = match leg.keyed.press(now, digit) {
            Some(Code::Transfer(number)) => number,
            Some(Code::Tape) => return self.toggle_recording(id),
            None => return,
        };
        let party = leg.party.clone();
        let Phase::Talking { winner, .. } = self.phase else { return };
        if let Some(place) = Place::put_through(&number).filter(|_| !self.is_changing()) {
            self.transfer = Some(Transfer { by: id, party, refer: None, replaces: None, is_recall: false });
            self.leave_to_others(now, id, winner, place);
        }
    }

    /// Starts the transfer of the peer of leg `id`.
    fn leave_to_others(&mut self, now: Now, id: LegId, winner: LegId, place: Place) {
        let own = self.leg(id).and_then(|leg| {
            Some(NameAddr::parse(&leg.dialog.remote).ok()?.parse_uri().ok()?.host.to_owned())
        });
        if id == self.caller.id {
            self.call_from(winner);
        }
        self.put_through(now, place, own.unwrap_or_default());
    }

    /// Sends the answered caller into the call flow at `position`.
    pub(in crate::call) fn put_through(&mut self, now: Now, place: Place, domain: String) {
        let shown = caller_id::named(&self.caller.party, &domain);
        self.phase = Phase::Served { until_ms: self.end_ms(now) };
        self.running = Some(Box::new(Running::listening(place, shown, domain)));
        self.run(now, Event::Began);
    }

    /// Whether this leg is the transferor of a transfer in progress.
    pub(in crate::call) fn has_transferred(&self, id: LegId) -> bool {
        self.transfer.as_ref().is_some_and(|transfer| transfer.by == id && !transfer.is_recall)
    }

    /// The transferor has hung up, and the call continues. If the transferor was the callee, its attempt ends.
    pub(in crate::call) fn transferor_left(&mut self, now: Now, id: LegId) {
        self.leg_over(id);
        let party = self.transfer.as_ref().map(|transfer| transfer.party.clone()).unwrap_or_default();
        self.end_talks(now.cluster, |to| to.number == party.number);
    }

    /// Completes a transfer: sends the final NOTIFY and hangs up the transferor.
    pub(in crate::call) fn transferred(&mut self, now: Now) {
        if let Some(transfer) = &self.transfer {
            let by = transfer.by;
            self.tell_of_transfer("200 OK", true);
            self.transfer = None;
            self.leave(now, by, Cause::NormalClearing);
        }
    }

    /// The target did not answer: reconnects the transferor, or recalls it once if it has hung up.
    pub(in crate::call) fn transfer_failed(&mut self, now: Now, cause: Cause) {
        let status = refusal::answer_in(self.direction, cause).status;
        self.tell_of_transfer(&format!("{status} {}", reason_phrase(status)), true);
        let Some(transfer) = self.transfer.take() else { return };
        let by = transfer.by;
        if self.leg(by).is_some_and(|leg| leg.stage == Stage::Confirmed) {
            self.running = None;
            self.phase = Phase::Talking { winner: by, until_ms: self.end_ms(now) };
            self.update_hold();
            self.set_media();
            return self.checkpoint(None);
        }
        let place = Place::put_through(&transfer.party.number).filter(|_| !transfer.is_recall);
        let domain = self.running.take().map(|running| running.domain());
        let (Some(place), Some(domain)) = (place, domain) else { return self.finish(now, cause) };
        self.transfer = Some(Transfer { replaces: None, is_recall: true, ..transfer });
        self.put_through(now, place, domain);
    }

    /// Resumes a transfer after a takeover. The transferor is hung up, and recalled if the target does not answer.
    pub(in crate::call) fn goes_on_transferring(&mut self, rang: &[(LegRecord, Way)]) {
        if self.running.as_ref().is_some_and(|running| running.place.is_put_through()) {
            let by = rang.iter().find(|(leg, _)| leg.answered.is_some());
            self.transfer = by.map(|(leg, _)| {
                let (by, party) = (leg.id, leg.party.clone());
                Transfer { by, party, refer: None, replaces: None, is_recall: false }
            });
        }
    }

    fn tell_of_transfer(&mut self, status: &str, is_last: bool) {
        let Some(Transfer { by, refer: Some(refer), is_recall: false, .. }) = self.transfer else { return };
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(by).filter(|leg| leg.stage == Stage::Confirmed) else { return };
        let (message, flow) = (leg.notify(refer, status, is_last, &product), leg.flow.clone());
        message
            .into_iter()
            .for_each(|message| self.put(crate::call::Output::Request { message, flow: flow.clone() }));
    }
}

/// Parses `Refer-To: <sip:103@acme.example>`. With `?Replaces=`, the `to-tag` is the ID of the consultation leg, and
/// that leg's peer is the target.
fn wanted(refer: &Message) -> Option<Wanted> {
    let to = NameAddr::parse(refer.header(Header::ReferTo)?).ok()?;
    let uri = Uri::parse(to.uri).ok()?;
    let value = |header: &str| {
        let (name, value) = header.split_once('=')?;
        name.eq_ignore_ascii_case("Replaces").then(|| unescape(value).into_owned())
    };
    let replaces = uri.headers.split('&').find_map(value);
    let leg_of = |value: String| {
        let tag = value.split(';').find_map(|part| part.trim().strip_prefix("to-tag="))?;
        tag.trim().parse().ok()
    };
    let replaces = match replaces {
        Some(value) => Some(leg_of(value)?),
        None => None,
    };
    Some(Wanted { number: uri.number()?.into_owned(), replaces })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(refer_to: &str) -> Option<(String, Option<LegId>)> {
        let text = format!(
            "REFER sip:1@h SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:101@h>;tag=1\r\nTo: <sip:102@h>;tag=2\r\n\
             Call-ID: 1\r\nCSeq: 2 REFER\r\nRefer-To: {refer_to}\r\n\r\n"
        );
        wanted(&Message::parse(text.into()).unwrap()).map(|wanted| (wanted.number, wanted.replaces))
    }

    #[test]
    fn a_transfer_names_a_number_or_the_one_at_the_other_end_of_a_consultation() {
        assert_eq!(asked("<sip:103@acme.example>"), Some(("103".into(), None)));
        assert_eq!(asked("sip:%2B44207@acme.example;user=phone"), Some(("+44207".into(), None)));
        let leg = LegId(0x1f);
        let replaced = format!("<sip:103@h?Replaces=abc%40h%3Bto-tag%3D{leg}%3Bfrom-tag%3D77>");
        assert_eq!(asked(&replaced), Some(("103".into(), Some(leg))));
        assert_eq!(
            asked("<sip:103@h?Replaces=abc%3Bto-tag%3Dsomebody%3Bfrom-tag%3D7>"),
            None,
            "not our dialog"
        );
        assert_eq!(asked("<http://example.com>"), None);
    }
}
