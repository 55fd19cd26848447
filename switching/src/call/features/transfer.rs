//! Transfer (RFC 3515, RFC 5589): one of two who talk puts the other one through to somebody, by the button of his phone. The switch
//! carries that out itself; nobody else sees a REFER.
//!
//! Who is put through becomes the caller, and hears ringing. Whoever did it stays until somebody answers, and has the other one back
//! if nobody does. If he has hung up by then, he is rung again.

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

/// A transfer under way.
#[derive(Debug, Clone)]
pub(in crate::call) struct Transfer {
    /// By this leg.
    by: LegId,
    /// Its party.
    pub(in crate::call) party: Party,
    /// CSeq of its REFER; `None` when keys did it.
    refer: Option<u32>,
    /// Who is wanted talks to this leg in another call, the consultation.
    pub(in crate::call) replaces: Option<LegId>,
    /// Nobody answered, and who transferred is rung again.
    is_recall: bool,
}

impl Transfer {
    /// The caller takes the place of this leg in another call. If that fails, his own is over.
    pub(in crate::call) fn in_place_of(leg: LegId, party: Party) -> Transfer {
        Transfer { by: leg, party, refer: None, replaces: Some(leg), is_recall: true }
    }
}

/// What is pressed to put somebody through: this, the number, and `#`.
const CODE: &str = "*2";
/// What is pressed to record the call, or to pause that.
const TAPE: &str = "*1";
/// Keys that are further apart are no code.
const APART_MS: u64 = 5_000;
/// The longest number.
const NUMBER_MAX: usize = 32;

/// What keys say that somebody pressed while he talks.
enum Code {
    /// The other one goes to this number.
    Transfer(String),
    /// The call is recorded, or no longer.
    Tape,
}

/// Keys that somebody pressed while he talks.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Keyed {
    keys: String,
    last_ms: u64,
}

impl Keyed {
    /// The code, once it is there.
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

/// Whom a REFER names.
struct Wanted {
    number: String,
    replaces: Option<LegId>,
}

impl Call {
    pub(in crate::call) fn referred(&mut self, now: Now, id: LegId, key: ServerKey, request: &Message) {
        let Some(wanted) = wanted(request) else { return self.refuse(id, key, request, 400, None) };
        let Some(leg) = self.leg(id) else { return };
        if leg.line.is_some() {
            // A carrier has no one here to put through.
            return self.refuse(id, key, request, 403, None);
        }
        let party = leg.party.clone();
        let Phase::Talking { winner, .. } = self.phase else {
            // Whoever hears the switch has nobody to put through.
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

    /// Somebody who talks has pressed a key.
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

    /// This leg puts the other one through.
    fn leave_to_others(&mut self, now: Now, id: LegId, winner: LegId, place: Place) {
        let own = self.leg(id).and_then(|leg| {
            Some(NameAddr::parse(&leg.dialog.remote).ok()?.parse_uri().ok()?.host.to_owned())
        });
        if id == self.caller.id {
            self.call_from(winner);
        }
        self.put_through(now, place, own.unwrap_or_default());
    }

    /// The caller hears the switch from now on, which rings somebody for him.
    pub(in crate::call) fn put_through(&mut self, now: Now, place: Place, domain: String) {
        let shown = caller_id::named(&self.caller.party, &domain);
        self.phase = Phase::Served { until_ms: self.end_ms(now) };
        self.running = Some(Box::new(Running::listening(place, shown, domain)));
        self.run(now, Event::Began);
    }

    /// Whether this leg put the caller through, and waits for what becomes of it.
    pub(in crate::call) fn has_transferred(&self, id: LegId) -> bool {
        self.transfer.as_ref().is_some_and(|transfer| transfer.by == id && !transfer.is_recall)
    }

    /// Who transferred has hung up: the caller stays. If it was he who had been called, that is over.
    pub(in crate::call) fn transferor_left(&mut self, now: Now, id: LegId) {
        self.leg_over(id);
        let party = self.transfer.as_ref().map(|transfer| transfer.party.clone()).unwrap_or_default();
        self.end_talks(now.cluster, |to| to.number == party.number);
    }

    /// Somebody took the caller: who put him through is done.
    pub(in crate::call) fn transferred(&mut self, now: Now) {
        if let Some(transfer) = &self.transfer {
            let by = transfer.by;
            self.tell_of_transfer("200 OK", true);
            self.transfer = None;
            self.leave(now, by, Cause::NormalClearing);
        }
    }

    /// Nobody answered: who put the caller through has him back, or is rung for him.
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

    /// A former owner was putting the caller through: who wanted that is left, and rung again if nobody answers.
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

/// `Refer-To: <sip:103@acme.example>`; with `?Replaces=` behind it, the one who talks to the leg that our tag in there names.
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
