//! One call of a device.

use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;

use super::sdp::Session;
use super::user_of;
use super::wire::{Content, Datagram, Dialog, Wire};
use crate::calls::system::{LineState, SeenLine};

pub(super) const ALLOW: &str = "INVITE, ACK, CANCEL, BYE, OPTIONS, INFO, UPDATE, REFER, NOTIFY";

#[derive(Debug, Clone)]
pub(super) enum Stage {
    Calling(Box<Attempt>),
    /// With the INVITE, and the answer to its offer if it has one.
    Ringing(Box<Datagram>, Option<String>),
    Connected,
    Over,
}

/// An outgoing INVITE.
#[derive(Debug, Clone)]
pub(super) struct Attempt {
    pub(super) invite: Datagram,
    /// Everything but the credentials.
    pub(super) content: Content,
    pub(super) nodes_tried: usize,
    pub(super) challenges: usize,
    pub(super) may_cancel: bool,
    pub(super) is_cancelled: bool,
}

/// An in-dialog request that the device repeats after a 491, or a 500 with `Retry-After`.
#[derive(Debug, Clone)]
pub(super) enum Intent {
    Offer,
    /// With the value of `Refer-To`.
    Refer(String),
}

#[derive(Debug, Clone)]
pub(super) struct Line {
    pub(super) dialog: Dialog,
    pub(super) stage: Stage,
    pub(super) session: Session,
    pub(super) shows: String,
    pub(super) remote_cseq: u32,
    pub(super) is_reinviting: bool,
    pub(super) intent: Option<Intent>,
    pub(super) retries: u64,
    pub(super) retry_ms: Option<u64>,
    /// The digits that are still to be sent by INFO, one after the other.
    pub(super) digits: String,
    /// When the device answered the call.
    pub(super) answered_ms: Option<u64>,
    pub(super) is_acknowledged: bool,
    /// The Call-ID of the line to which a carrier has forwarded this one, or from which.
    pub(super) partner: Option<String>,
}

impl Line {
    pub(super) fn new(dialog: Dialog, stage: Stage, session: Session, shows: String) -> Line {
        Line {
            dialog,
            stage,
            session,
            shows,
            remote_cseq: 0,
            is_reinviting: false,
            intent: None,
            retries: 0,
            retry_ms: None,
            digits: String::new(),
            answered_ms: None,
            is_acknowledged: false,
            partner: None,
        }
    }

    pub(super) fn state(&self) -> Option<LineState> {
        match &self.stage {
            Stage::Calling(attempt) => (!attempt.is_cancelled).then_some(LineState::Calling),
            Stage::Ringing(..) => Some(LineState::Ringing),
            Stage::Connected if self.session.holds => Some(LineState::Holding),
            Stage::Connected => Some(LineState::Connected),
            Stage::Over => None,
        }
    }

    pub(super) fn seen(&self) -> Option<SeenLine> {
        Some(SeenLine { state: self.state()?, shows: self.shows.clone() })
    }

    pub(super) fn tag(&self) -> String {
        tag_of(&self.dialog.local)
    }

    /// The `Replaces` header that names this dialog at its other end, escaped for a URI.
    pub(super) fn replaces(&self) -> String {
        let call_id = self.dialog.call_id.replace('@', "%40");
        format!("{call_id}%3Bto-tag%3D{}%3Bfrom-tag%3D{}", tag_of(&self.dialog.remote), self.tag())
    }

    /// Follows a target refresh, and displays the asserted identity.
    pub(super) fn refresh(&mut self, message: &Message) {
        if let Some(contact) = message.contact() {
            let uri = contact.parse_uri().ok();
            let peer = uri.and_then(|uri| Some(SocketAddr::new(uri.ip()?, uri.port.unwrap_or(5060))));
            (self.dialog.target, self.dialog.peer) =
                (contact.uri.to_owned(), peer.unwrap_or(self.dialog.peer));
        }
        let asserted =
            message.header(Header::PAssertedIdentity).and_then(|value| NameAddr::parse(value).ok());
        if let Some(number) = asserted.and_then(|asserted| user_of(asserted.uri)) {
            // A carrier keeps the number from its subscriber (RFC 3325 section 7).
            let is_withheld = message.headers("Privacy").any(|value| value == "id")
                && user_of(message.from().uri).is_some_and(|user| user == "anonymous");
            self.shows = if is_withheld { format!("anonymous{number}") } else { number };
        }
    }

    pub(super) fn respond(&self, wire: &mut Wire, request: &Datagram, status: u16, sdp: Option<String>) {
        wire.respond(request, status, &self.tag(), Content::default().header("Allow", ALLOW).sdp(sdp));
    }

    pub(super) fn answer(&mut self, wire: &mut Wire) {
        let Stage::Ringing(invite, answer) = self.stage.clone() else { return };
        let sdp = answer.unwrap_or_else(|| self.session.offer());
        self.respond(wire, &invite, 200, Some(sdp));
        (self.stage, self.answered_ms) = (Stage::Connected, Some(wire.now_ms));
    }

    /// Ends the line in whichever way its stage needs. A ringing one gets this response.
    pub(super) fn end(&mut self, wire: &mut Wire, status: u16, content: Content) {
        match &mut self.stage {
            Stage::Calling(attempt) => {
                if attempt.may_cancel && !attempt.is_cancelled {
                    wire.cancel(&attempt.invite);
                }
                attempt.is_cancelled = true;
                return;
            }
            Stage::Ringing(invite, _) => wire.respond(invite, status, &tag_of(&self.dialog.local), content),
            Stage::Connected => drop(wire.request(&mut self.dialog, "BYE", &Content::default())),
            Stage::Over => {}
        }
        self.stage = Stage::Over;
    }

    pub(super) fn hang_up(&mut self, wire: &mut Wire) {
        self.end(wire, 486, Content::default());
    }

    pub(super) fn pursue(&mut self, wire: &mut Wire, intent: Intent) {
        (self.intent, self.retries) = (Some(intent), 0);
        self.retry(wire);
    }

    /// Sends the request of the intent.
    pub(super) fn retry(&mut self, wire: &mut Wire) {
        self.retry_ms = None;
        match (&self.intent, &self.stage) {
            (Some(Intent::Offer), Stage::Connected) if self.is_reinviting || self.session.awaits_answer() => {
                self.retry_ms = Some(wire.now_ms + 100);
            }
            (Some(Intent::Offer), Stage::Connected) => {
                let content = Content::default().header("Allow", ALLOW).sdp(Some(self.session.offer()));
                wire.request(&mut self.dialog, "INVITE", &content);
                self.is_reinviting = true;
            }
            (Some(Intent::Refer(to)), Stage::Connected) => {
                wire.request(&mut self.dialog, "REFER", &Content::default().header("Refer-To", to));
            }
            _ => {}
        }
    }

    pub(super) fn send_next_digit(&mut self, wire: &mut Wire) {
        if !self.digits.is_empty() && matches!(self.stage, Stage::Connected) {
            let body = format!("Signal={}\r\nDuration=100\r\n", self.digits.remove(0));
            wire.request(&mut self.dialog, "INFO", &Content::default().body("application/dtmf-relay", body));
        }
    }

    /// Answers a re-INVITE or an UPDATE.
    pub(super) fn on_offer(&mut self, wire: &mut Wire, request: &Datagram, is_invite: bool) {
        let offer = sdp_of(&request.message);
        if (is_invite || offer.is_some()) && (self.is_reinviting || self.session.awaits_answer()) {
            return self.respond(wire, request, 491, None);
        }
        let sdp = match offer {
            Some(offer) => self.session.answer(offer),
            None => is_invite.then(|| self.session.offer()),
        };
        if offer.is_some() && sdp.is_none() {
            return self.respond(wire, request, 488, None);
        }
        self.refresh(&request.message);
        self.respond(wire, request, 200, sdp);
    }
}

pub(super) fn sdp_of(message: &Message) -> Option<&str> {
    message.body_text().filter(|_| message.has_body_of("application/sdp"))
}

fn tag_of(address: &str) -> String {
    NameAddr::parse(address).ok().and_then(|address| address.tag()).unwrap_or_default().to_owned()
}
