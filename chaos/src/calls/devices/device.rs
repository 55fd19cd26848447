//! The user agent of one party: a phone, a PBX, or a carrier acting for one subscriber.

use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;

use super::account::{Account, authorization};
use super::codes::{Codes, Entries};
use super::habits::Habits;
use super::line::{ALLOW, Attempt, Intent, Line, Stage, sdp_of};
use super::sdp::{Abilities, EVENTS, Session};
use super::wire::{Content, Datagram, Dialog, Style, Wire};
use super::{Network, ipv6_of, user_of};
use crate::calls::scenario::{Codecs, Habit, Party, Setting, Setup, Target, domain_of, tenant_of};
use crate::calls::system::{LineState, Refusal};

/// A carrier forwards this many calls of one subscriber at once. That ends a loop which Tandem does not find.
const FORWARDED_MAX: usize = 5;
const RETRIES_MAX: u64 = 4;

/// How a device sends DTMF.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dtmf {
    Events,
    Info,
    Tones,
}

/// A device's automatic response to a call.
#[derive(Debug, Clone, Copy)]
enum Reflex {
    Ring,
    Answer,
    Redirect(Target),
    Forward(Target),
}

#[derive(Debug)]
pub(super) struct Device {
    pub(super) party: Party,
    pub(super) address: SocketAddr,
    /// Where a carrier's proxy redirects calls to.
    second_host: Option<SocketAddr>,
    /// The nodes, in the order in which the device tries them.
    pub(super) nodes: Vec<SocketAddr>,
    abilities: Abilities,
    pub(super) dtmf: Dtmf,
    offers_late: bool,
    dials_account_code: bool,
    pub(super) codes: Codes,
    pub(super) entries: Entries,
    takes_replaces: bool,
    has_one_line: bool,
    reflex: Reflex,
    next_port: u16,
    pub(super) wire: Wire,
    pub(super) account: Account,
    pub(super) lines: Vec<Line>,
    pub(super) refusals: Vec<Refusal>,
    pub(super) diversions: usize,
    pub(super) is_invited: bool,
    /// The seconds of each call that the device has answered.
    pub(super) carried: Vec<u64>,
    pub(super) errors: Vec<String>,
    pub(super) rejections: Vec<String>,
}

impl Device {
    pub(super) fn new(of: Party, nth: u16, setup: &Setup, network: &Network) -> Device {
        let dtmf = match of {
            _ if setup.has(&Setting::DtmfInfo { of }) => Dtmf::Info,
            _ if setup.has(&Setting::DtmfTones { of }) => Dtmf::Tones,
            _ => Dtmf::Events,
        };
        let mut formats = match setup.codecs(of) {
            None => vec![(8, "pcma/8000"), (0, "pcmu/8000")],
            Some(Codecs::Pcmu) => vec![(0, "pcmu/8000")],
            Some(Codecs::G722) => vec![(9, "g722/8000")],
            Some(Codecs::Wideband) => vec![(111, "opus/48000/2"), (9, "g722/8000"), (8, "pcma/8000")],
        };
        formats.extend(
            (dtmf == Dtmf::Events).then_some((if of.carrier().is_some() { 100 } else { 101 }, EVENTS)),
        );
        let offers_srtp = setup.has_srtp(of);
        let reflex = (setup.redirect(of).map(Reflex::Redirect))
            .or_else(|| setup.forwards_back(of).map(|to| Reflex::Forward(Target::Did(to))))
            .or_else(|| setup.has(&Setting::Mailbox { of }).then_some(Reflex::Answer));
        let redirects =
            of.carrier().filter(|carrier| setup.has(&Setting::CarrierRedirects { carrier: *carrier }));
        let has = |setting: Setting| network.has_variants && setup.has(&setting);
        let in_family =
            |address: SocketAddr| if has(Setting::Ipv6 { of }) { ipv6_of(address) } else { address };
        let transports = [(Setting::Tcp { of }, "TCP"), (Setting::Tls { of }, "TLS")];
        let transport =
            transports.into_iter().find(|(setting, _)| has(setting.clone())).map_or("UDP", |(_, name)| name);
        let style = Style { transport, is_odd: setup.has(&Setting::Spelling { of }) };
        let mut nodes = Vec::from_iter(network.nodes.iter().copied().map(in_family));
        let habits = Habits::of(of, setup, network);
        if habits.source().is_none() {
            nodes.rotate_left(usize::from(nth) % network.nodes.len().max(1));
        }
        Device {
            party: of,
            address: in_family(network.address_of(of)),
            second_host: redirects.and_then(|carrier| network.carrier(carrier).last().copied()),
            nodes,
            abilities: Abilities {
                formats,
                offers_srtp,
                holds_by_address: style.is_odd,
                accepts_rtp: !offers_srtp || of.carrier().is_some(),
            },
            dtmf,
            offers_late: setup.has(&Setting::LateOffer { of }),
            dials_account_code: of
                .extension()
                .is_some_and(|own| setup.has(&Setting::AccountCodes { tenant: tenant_of(own) })),
            codes: Codes::of(of.extension().and_then(|own| setup.preset(tenant_of(own)))),
            entries: Entries::default(),
            takes_replaces: !setup.has(&Setting::NoReplaces { of }),
            has_one_line: setup.has(&Setting::OneLine { of }),
            reflex: reflex.unwrap_or(Reflex::Ring),
            next_port: 10_000 + 1_000 * nth,
            wire: Wire::new(of.number(), of.to_string(), style, habits),
            account: Account::default(),
            lines: Vec::new(),
            refusals: Vec::new(),
            diversions: 0,
            is_invited: false,
            carried: Vec::new(),
            errors: Vec::new(),
            rejections: Vec::new(),
        }
    }

    pub(super) fn must_register(&self) -> bool {
        self.party.extension().is_some() && !self.party.is_pbx() && !self.account.is_registered
    }

    pub(super) fn register(&mut self) {
        let Some(own) = self.party.extension() else { return };
        let mut dialog = self.new_dialog(&own.to_string(), &own.to_string());
        dialog.target = format!("sip:{}", domain_of(tenant_of(own)));
        self.account.send(&mut self.wire, dialog, "REGISTER", Content::default());
    }

    /// A URI in the device's domain.
    pub(super) fn uri(&self, user: &str) -> String {
        let host =
            self.party.extension().map_or(self.address.ip().to_string(), |own| domain_of(tenant_of(own)));
        match self.wire.style.is_odd {
            true => format!(
                "sip:{}@{};user=phone",
                user.replace("+44", "0").replace('*', "%2A"),
                host.to_uppercase()
            ),
            false => format!("sip:{user}@{host}"),
        }
    }

    pub(super) fn new_dialog(&mut self, from: &str, to: &str) -> Dialog {
        let (id, peer) = (self.wire.new_id(), self.nodes.first().copied().unwrap_or(self.address));
        let target = if self.party.carrier().is_some() { format!("sip:{to}@{peer}") } else { self.uri(to) };
        let (local, remote) = (format!("<{}>;tag={id}", self.uri(from)), format!("<{target}>"));
        Dialog { call_id: id, local, remote, target, cseq: 0, here: self.address, peer }
    }

    fn new_session(&mut self) -> Session {
        self.next_port += 2;
        Session::new(SocketAddr::new(self.address.ip(), self.next_port), self.abilities.clone())
    }

    /// The first line in the first of these states that has one.
    pub(super) fn line(&mut self, states: &[LineState]) -> Option<(&mut Line, &mut Wire)> {
        let at =
            states.iter().find_map(|state| self.lines.iter().position(|line| line.state() == Some(*state)));
        Some((self.lines.get_mut(at?)?, &mut self.wire))
    }

    pub(super) fn dial(&mut self, number: &str) {
        let line = self.invite(&self.party.number(), number, Content::default());
        self.lines.push(line);
    }

    pub(super) fn digits_for(&self, to: Target) -> String {
        let has_code = self.dials_account_code && matches!(to, Target::Outside(_));
        let code = if has_code { format!("{}4711*", self.codes.account_code) } else { String::new() };
        code + &self.codes.dialled(to)
    }

    pub(super) fn dial_target(&mut self, prefix: &str, to: Target) {
        self.dial(&format!("{prefix}{}", self.digits_for(to)));
        self.lines.last_mut().into_iter().for_each(|line| line.shows = to.dialled());
    }

    fn invite(&mut self, from: &str, to: &str, content: Content) -> Line {
        let (mut dialog, mut session) = (self.new_dialog(from, to), self.new_session());
        let content = content.header("Allow", ALLOW).sdp((!self.offers_late).then(|| session.offer()));
        let invite = self.wire.request(&mut dialog, "INVITE", &content);
        let attempt = Attempt {
            invite,
            content,
            nodes_tried: 1,
            challenges: 0,
            may_cancel: false,
            is_cancelled: false,
        };
        Line::new(dialog, Stage::Calling(Box::new(attempt)), session, to.to_owned())
    }

    pub(super) fn redirection(&self, to: Target) -> Content {
        Content::default().header("Contact", &format!("<{}>", self.uri(&self.codes.dialled(to))))
    }

    pub(super) fn receive(&mut self, datagram: &Datagram) {
        let message = &datagram.message;
        if !(if message.is_request() {
            self.wire.on_request(message)
        } else {
            self.wire.on_response(message)
        }) {
            return;
        }
        // An INVITE without a To tag is a new call, also if the answer to an earlier one is lost.
        if message.is_request() && *message.method() == Method::Invite && message.to().tag().is_none() {
            self.lines.retain(|line| {
                line.dialog.call_id != message.call_id()
                    || line.is_acknowledged
                    || !matches!(line.stage, Stage::Connected)
            });
        }
        let tag = if message.is_request() { message.to() } else { message.from() }.tag().unwrap_or_default();
        let at = self
            .lines
            .iter()
            .position(|line| line.dialog.call_id == message.call_id() && line.dialog.local.ends_with(tag));
        match at {
            Some(at) => {
                let mut line = self.lines.remove(at);
                match message.status() {
                    Some(status) => self.on_response(&mut line, status, message),
                    None => self.on_request(&mut line, datagram),
                }
                self.lines.insert(at.min(self.lines.len()), line);
            }
            None => self.on_message_without_line(datagram),
        }
        self.tidy();
    }

    fn on_message_without_line(&mut self, datagram: &Datagram) {
        let message = &datagram.message;
        let status = match (message.method(), self.party.extension()) {
            (_, Some(own)) if message.is_response() => {
                return self.account.on_response(&mut self.wire, own, message);
            }
            (method, _) if message.is_response() || *method == Method::Ack => return,
            (Method::Invite, _) if message.to().tag().is_none() => return self.on_invite(datagram),
            (Method::Notify, _) if self.account.owns(message.call_id()) => {
                self.account.on_notify(message);
                200
            }
            (Method::Options | Method::Notify, _) if message.to().tag().is_none() => {
                if let Some(waiting) =
                    message.body_text().and_then(|body| body.strip_prefix("Messages-Waiting: "))
                {
                    self.account.has_messages = waiting.starts_with("yes");
                }
                200
            }
            _ => 481,
        };
        self.wire.respond(datagram, status, "none", Content::default());
    }

    fn on_invite(&mut self, invite: &Datagram) {
        let (message, tag) = (&invite.message, self.wire.new_id());
        self.errors.extend(super::label::fault(self.party, message));
        let fault = self.wire.habits.fault_of_invite(invite);
        self.errors.extend(fault.map(|why| format!("the INVITE for {} {why}", self.party)));
        self.is_invited = true;
        if let Some(second) = self.second_host.filter(|second| *second != invite.to) {
            let user = if self.wire.habits.has(&Habit::UserPhone) { ";user=phone" } else { "" };
            let contact = format!("<sip:{}@{second}{user}>", self.party.number());
            return self.wire.respond(invite, 302, &tag, Content::default().header("Contact", &contact));
        }
        let replaced = message.header(Header::Replaces).and_then(|value| value.split(';').next());
        let at = replaced.map(|call_id| self.lines.iter().position(|line| line.dialog.call_id == call_id));
        let mut session = self.new_session();
        session.holds = at.flatten().and_then(|at| self.lines.get(at)).is_some_and(|line| line.session.holds);
        let answer = sdp_of(message).map(|offer| session.answer(offer));
        let refusal = match (at, &answer) {
            (Some(_), _) if !self.takes_replaces => Some(420),
            (Some(None), _) => Some(481),
            (_, Some(None)) => Some(488),
            (None, _) if self.has_one_line && !self.lines.is_empty() => Some(486),
            _ => None,
        };
        if let Some(status) = refusal {
            return self.wire.respond(invite, status, &tag, Content::default());
        }
        let header = |name| message.header(name).unwrap_or_default();
        let dialog = Dialog {
            call_id: message.call_id().to_owned(),
            local: format!("{};tag={tag}", header(Header::To)),
            remote: header(Header::From).to_owned(),
            target: String::new(),
            cseq: 0,
            here: invite.to,
            peer: invite.from,
        };
        let stage = Stage::Ringing(Box::new(invite.clone()), answer.flatten());
        let mut line = Line::new(dialog, stage, session, user_of(message.from().uri).unwrap_or_default());
        let presented = line.shows.clone();
        line.refresh(message);
        if self.wire.habits.has(&Habit::OwnIdentity) && presented != "anonymous" {
            line.shows = presented;
        }
        match at.flatten().and_then(|at| self.lines.get_mut(at)) {
            Some(former) => {
                line.answer(&mut self.wire);
                former.hang_up(&mut self.wire);
            }
            None => self.react(&mut line, invite),
        }
        self.lines.push(line);
    }

    fn react(&mut self, line: &mut Line, invite: &Datagram) {
        match self.reflex {
            Reflex::Ring => match &line.stage {
                Stage::Ringing(_, Some(answer)) if self.wire.habits.has(&Habit::Progress) => {
                    line.respond(&mut self.wire, invite, 183, Some(answer.clone()))
                }
                _ => line.respond(&mut self.wire, invite, 180, None),
            },
            Reflex::Answer => line.answer(&mut self.wire),
            Reflex::Redirect(to) => {
                self.diversions += 1;
                let content = self.redirection(to);
                line.end(&mut self.wire, 302, content);
            }
            Reflex::Forward(_) if self.lines.len() >= 2 * FORWARDED_MAX => {
                line.end(&mut self.wire, 482, Content::default());
            }
            Reflex::Forward(to) => {
                self.diversions += 1;
                line.respond(&mut self.wire, invite, 180, None);
                // The newest diversion comes first (RFC 5806).
                let own = format!("<{}>;reason=unconditional", self.uri(&self.party.number()));
                let history = std::iter::once(own.as_str()).chain(invite.message.headers("Diversion"));
                let content =
                    history.fold(Content::default(), |content, one| content.header("Diversion", one));
                let mut onward = self.invite(&line.shows, &to.dialled(), content);
                (line.partner, onward.partner) =
                    (Some(onward.dialog.call_id.clone()), Some(line.dialog.call_id.clone()));
                self.lines.push(onward);
            }
        }
    }

    fn on_request(&mut self, line: &mut Line, request: &Datagram) {
        let (message, wire) = (&request.message, &mut self.wire);
        // A CANCEL may cross the answer.
        if matches!(line.stage, Stage::Connected) && message.to().tag().is_some() {
            let (fault, method) = (wire.habits.fault_in_dialog(request), message.method().as_str());
            self.errors.extend(fault.map(|why| format!("the {method} for {} {why}", self.party)));
        }
        match (message.method(), &line.stage) {
            (Method::Ack, _) => {
                line.is_acknowledged = true;
                let accepted = if line.is_reinviting { Ok(()) } else { line.session.accept(sdp_of(message)) };
                // A successor that does not know the call has no answer for the ACK before its BYE.
                let faults = if sdp_of(message).is_some() { &mut self.errors } else { &mut self.rejections };
                faults.extend(accepted.err().map(|why| format!("{} {why}", self.party)));
            }
            (Method::Cancel, stage) => {
                let is_ringing = matches!(stage, Stage::Ringing(..));
                line.respond(wire, request, 200, None);
                if is_ringing {
                    line.end(wire, 487, Content::default());
                }
            }
            _ if message.cseq().number < line.remote_cseq => line.respond(wire, request, 500, None),
            (Method::Bye, _) => {
                line.respond(wire, request, 200, None);
                line.stage = Stage::Over;
            }
            (Method::Invite | Method::Update, Stage::Connected) => {
                line.remote_cseq = message.cseq().number;
                line.on_offer(wire, request, *message.method() == Method::Invite);
            }
            // Our INVITE has no final response yet (RFC 3261 section 14.2).
            (Method::Invite, _) => line.respond(wire, request, 491, None),
            (Method::Update, _) => {
                line.refresh(message);
                line.respond(wire, request, 200, None);
            }
            (Method::Notify, _) => {
                line.respond(wire, request, 200, None);
                if message.body_text().is_some_and(|status| status.starts_with("SIP/2.0 2")) {
                    line.hang_up(wire);
                }
            }
            (Method::Info, _) if self.dtmf == Dtmf::Tones => line.respond(wire, request, 415, None),
            _ => line.respond(wire, request, 200, None),
        }
    }

    fn on_response(&mut self, line: &mut Line, status: u16, response: &Message) {
        match (response.method(), &line.stage) {
            (Method::Invite, Stage::Calling(_)) => self.on_attempt_response(line, status, response),
            (Method::Cancel, _) => {}
            _ if status < 200 => {}
            (method, _) => {
                if *method == Method::Invite {
                    line.is_reinviting = false;
                    match status {
                        200..300 => self.acknowledge(line, response),
                        _ => line.session.withdraw_offer(),
                    }
                }
                if *method == Method::Info {
                    line.send_next_digit(&mut self.wire);
                }
                let is_temporary = status == 491 || response.header(Header::RetryAfter).is_some();
                if matches!(status, 408 | 481) {
                    line.hang_up(&mut self.wire);
                } else if is_temporary && *method != Method::Info && line.retries < RETRIES_MAX {
                    line.retries += 1;
                    line.retry_ms = Some(self.wire.now_ms + 370 * line.retries);
                } else if status >= 300 {
                    self.rejections.push(format!("{} got {status} for its {}", self.party, method.as_str()));
                }
            }
        }
    }

    /// Completes the exchange of a 2xx to our INVITE.
    fn acknowledge(&mut self, line: &mut Line, response: &Message) {
        line.refresh(response);
        let answer = match line.session.awaits_answer() {
            true => line.session.accept(sdp_of(response)).map(|()| None),
            false => (sdp_of(response).and_then(|offer| line.session.answer(offer)).map(Some))
                .ok_or("got no SDP offer that it can accept in the 200"),
        };
        self.errors.extend(answer.as_ref().err().map(|why| format!("{} {why}", self.party)));
        self.wire.ack(&line.dialog, response, &Content::default().sdp(answer.unwrap_or_default()));
    }

    fn on_attempt_response(&mut self, line: &mut Line, status: u16, response: &Message) {
        let Stage::Calling(mut attempt) = std::mem::replace(&mut line.stage, Stage::Over) else { return };
        let to = response.header(Header::To).unwrap_or_default().to_owned();
        let mut credentials = Content::default();
        match status {
            ..200 => {
                if !std::mem::replace(&mut attempt.may_cancel, true) && attempt.is_cancelled {
                    self.wire.cancel(&attempt.invite);
                }
                if response.to().tag().is_some() {
                    line.dialog.remote = to;
                }
                line.stage = Stage::Calling(attempt);
                return;
            }
            200..300 => {
                (line.dialog.remote, line.stage) = (to, Stage::Connected);
                self.acknowledge(line, response);
                if attempt.is_cancelled {
                    line.hang_up(&mut self.wire);
                }
                return;
            }
            _ if attempt.is_cancelled => return,
            401 if attempt.challenges < 2 * self.nodes.len() => {
                attempt.challenges += 1;
                let header =
                    self.party.extension().and_then(|own| authorization(own, response, &line.dialog.target));
                credentials = header.unwrap_or_default();
            }
            // RFC 3263 section 4.3.
            503 if !attempt.may_cancel && attempt.nodes_tried < self.nodes.len() => {
                line.dialog.peer = self.nodes.get(attempt.nodes_tried).copied().unwrap_or(line.dialog.peer);
                attempt.nodes_tried += 1;
            }
            _ => {
                let has_retry_after = response.header(Header::RetryAfter).is_some();
                return self.refusals.push(Refusal { party: self.party, status, has_retry_after });
            }
        }
        let mut content = attempt.content.clone();
        content.headers += &credentials.headers;
        line.dialog.remote = attempt.invite.message.header(Header::To).unwrap_or_default().to_owned();
        (attempt.invite, attempt.may_cancel) =
            (self.wire.request(&mut line.dialog, "INVITE", &content), false);
        line.stage = Stage::Calling(attempt);
    }

    /// Lets each forwarded call follow its partner, and forgets the lines that have ended.
    pub(super) fn tidy(&mut self) {
        let states: Vec<_> =
            self.lines.iter().map(|line| (line.dialog.call_id.clone(), line.state())).collect();
        for line in self.lines.iter_mut() {
            let Some(partner) = &line.partner else { continue };
            match states.iter().find(|(call_id, _)| call_id == partner).and_then(|(_, state)| *state) {
                None => line.end(&mut self.wire, 480, Content::default()),
                Some(LineState::Connected) => line.answer(&mut self.wire),
                Some(_) => {}
            }
        }
        let (now_ms, over) =
            (self.wire.now_ms, self.lines.extract_if(.., |line| matches!(line.stage, Stage::Over)));
        self.carried.extend(over.filter_map(|line| Some((now_ms - line.answered_ms? + 500) / 1_000)));
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        let retries = self.lines.iter().filter_map(|line| line.retry_ms);
        retries.chain(self.wire.poll_timeout()).chain(self.entries.due_ms).min()
    }

    pub(super) fn handle_timeout(&mut self) {
        for late in self.wire.handle_timeout() {
            let Some(line) = self.lines.iter_mut().find(|line| line.dialog.call_id == late.call_id()) else {
                continue;
            };
            if late.is_request() || late.status() == Some(200) {
                self.errors.push(format!(
                    "{}'s {} transaction timed out",
                    self.party,
                    late.method().as_str()
                ));
                line.hang_up(&mut self.wire);
            }
        }
        let now_ms = self.wire.now_ms;
        let due = self.lines.iter_mut().filter(|line| line.retry_ms.is_some_and(|at| at <= now_ms));
        due.for_each(|line| line.retry(&mut self.wire));
        self.tidy();
    }

    /// Sends a REFER on the line that the user talks on or holds.
    pub(super) fn transfer_blind(&mut self, to: Target) {
        let refer_to = format!("<{}>", self.uri(&self.codes.dialled(to)));
        if let Some((line, wire)) = self.line(&[LineState::Connected, LineState::Holding]) {
            line.pursue(wire, Intent::Refer(refer_to));
        }
    }

    /// Sends a REFER on the held line that names the other one (RFC 5589 section 7).
    pub(super) fn transfer_attended(&mut self) {
        let Some((second, _)) = self.line(&[LineState::Connected, LineState::Calling]) else { return };
        let (number, replaces) = (user_of(&second.dialog.remote).unwrap_or_default(), second.replaces());
        let refer_to = format!("<{}?Replaces={replaces}>", self.uri(&number));
        if let Some((line, wire)) = self.line(&[LineState::Holding]) {
            line.pursue(wire, Intent::Refer(refer_to));
        }
    }
}
