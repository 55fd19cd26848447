//! A device's transaction layer (RFC 3261 section 17): it retransmits, and absorbs retransmissions. On a connection,
//! a retransmission stands for the device's next attempt to connect.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::status::reason_phrase;

use super::habits::Habits;

const T1_MS: u64 = 500;
const T2_MS: u64 = 4_000;
const TIMEOUT_MS: u64 = 64 * T1_MS;

/// Compact forms of header names (RFC 3261 section 7.3.3), and other cases.
const ODD_NAMES: [(&str, &str); 11] = [
    ("Via", "v"),
    ("From", "f"),
    ("To", "t"),
    ("Call-ID", "i"),
    ("Contact", "m"),
    ("Content-Type", "c"),
    ("Content-Length", "l"),
    ("Refer-To", "r"),
    ("Event", "o"),
    ("CSeq", "CSEQ"),
    ("Allow", "allow"),
];

/// How a device writes its messages.
#[derive(Debug, Clone, Copy)]
pub(super) struct Style {
    /// As a Via names it.
    pub(super) transport: &'static str,
    pub(super) is_odd: bool,
}

/// A SIP message between two addresses.
#[derive(Debug, Clone)]
pub struct Datagram {
    pub from: SocketAddr,
    pub to: SocketAddr,
    pub message: Message,
}

impl Datagram {
    /// `None` for anything but SIP, such as a keepalive.
    pub fn parse(from: SocketAddr, to: SocketAddr, bytes: &[u8]) -> Option<Datagram> {
        Some(Datagram { from, to, message: Message::parse(bytes.to_vec().into()).ok()? })
    }
}

/// The optional parts of a message.
#[derive(Debug, Clone, Default)]
pub(super) struct Content {
    /// Whole lines.
    pub(super) headers: String,
    body: String,
}

impl Content {
    pub(super) fn header(mut self, name: &str, value: &str) -> Content {
        self.headers += &format!("{name}: {value}\r\n");
        self
    }

    pub(super) fn body(self, media_type: &str, body: String) -> Content {
        Content { body, ..self.header("Content-Type", media_type) }
    }

    pub(super) fn sdp(self, sdp: Option<String>) -> Content {
        sdp.into_iter().fold(self, |content, sdp| content.body("application/sdp", sdp))
    }

    fn after(&self, head: &str, style: Style) -> Message {
        let mut head = format!("{head}{}Content-Length: {}\r\n\r\n", self.headers, self.body.len());
        for (usual, odd) in ODD_NAMES.iter().filter(|_| style.is_odd) {
            head = head.replace(&format!("\n{usual}: "), &format!("\n{odd}:"));
        }
        Message::parse((head + &self.body).into()).expect("a device writes valid SIP")
    }
}

/// The identifiers and addresses of a dialog, or of the request that begins one.
#[derive(Debug, Clone)]
pub(super) struct Dialog {
    pub(super) call_id: String,
    /// Our address, with its tag.
    pub(super) local: String,
    pub(super) remote: String,
    pub(super) target: String,
    pub(super) cseq: u32,
    pub(super) here: SocketAddr,
    pub(super) peer: SocketAddr,
}

#[derive(Debug)]
struct Retransmission {
    datagram: Datagram,
    next_ms: u64,
    interval_ms: u64,
    until_ms: u64,
}

#[derive(Debug)]
pub(super) struct Wire {
    pub(super) now_ms: u64,
    pub(super) style: Style,
    pub(super) habits: Habits,
    /// The user part of the device's Contact.
    user: String,
    /// Makes the device's IDs differ from those of all others.
    name: String,
    ids: u32,
    /// Requests without a response, and final responses to INVITE without an ACK.
    unconfirmed: Vec<Retransmission>,
    /// The last response to each request, by its key.
    responses: BTreeMap<String, Datagram>,
    /// The ACK for each final response, by its INVITE's key.
    acks: BTreeMap<String, Datagram>,
    pub(super) outbox: Vec<Datagram>,
}

fn key(message: &Message) -> String {
    format!("{} {}", message.via_top().branch.unwrap_or_default(), message.method().as_str())
}

impl Wire {
    pub(super) fn new(user: String, name: String, style: Style, habits: Habits) -> Wire {
        let (responses, acks) = Default::default();
        Wire {
            now_ms: 0,
            style,
            habits,
            user,
            name,
            ids: 0,
            unconfirmed: Vec::new(),
            responses,
            acks,
            outbox: Vec::new(),
        }
    }

    /// A new Call-ID, tag or branch.
    pub(super) fn new_id(&mut self) -> String {
        self.ids += 1;
        format!("{}-{}", self.name, self.ids)
    }

    fn contact(&self, here: SocketAddr) -> String {
        let here = self.habits.contact_host(here);
        match self.style.transport {
            "UDP" => format!("<sip:{}@{here}>", self.user),
            other => format!("<sip:{}@{here};transport={}>", self.user, other.to_lowercase()),
        }
    }

    fn build(&mut self, dialog: &Dialog, (method, cseq): (&str, u32), content: &Content) -> Datagram {
        let (Dialog { call_id, local, remote, target, here, peer, .. }, branch) = (dialog, self.new_id());
        let message = content.after(&format!(
            "{method} {target} SIP/2.0\r\nVia: SIP/2.0/{} {here};branch=z9hG4bK{branch}\r\nMax-Forwards: 70\r\n\
             From: {local}\r\nTo: {remote}\r\nCall-ID: {call_id}\r\nCSeq: {cseq} {method}\r\n\
             Contact: {}\r\n",
            self.style.transport, self.contact(*here)
        ), self.style);
        Datagram { from: *here, to: *peer, message }
    }

    pub(super) fn request(&mut self, dialog: &mut Dialog, method: &str, content: &Content) -> Datagram {
        if method == "BYE" {
            self.stop_answering(&dialog.call_id);
        }
        dialog.cseq += 1;
        let is_first = !dialog.remote.contains(";tag=");
        if is_first {
            self.habits.note_call_to(dialog.peer);
        }
        let content = self.habits.add_to_request(method, is_first, content.clone());
        let request = self.build(dialog, (method, dialog.cseq), &content);
        self.send_reliably(request.clone());
        request
    }

    pub(super) fn cancel(&mut self, invite: &Datagram) {
        self.send_reliably(sibling(invite, "CANCEL", &invite.message, self.style));
    }

    /// Acknowledges a 2xx.
    pub(super) fn ack(&mut self, dialog: &Dialog, response: &Message, content: &Content) {
        let ack = self.build(dialog, ("ACK", response.cseq().number), content);
        self.acks.insert(key(response), ack.clone());
        self.outbox.push(ack);
    }

    /// `tag` is for a request whose To header has none.
    pub(super) fn respond(&mut self, request: &Datagram, status: u16, tag: &str, content: Content) {
        let message = &request.message;
        let header = |name| message.header(name).unwrap_or_default();
        let tag = if message.to().tag().is_some() { String::new() } else { format!(";tag={tag}") };
        let content = match status {
            101..300 => self
                .habits
                .add_to_response(message, status, content)
                .header("Contact", &self.contact(request.to)),
            _ => content,
        };
        let response = content.after(
            &format!(
                "SIP/2.0 {status} {}\r\nVia: {}\r\nFrom: {}\r\nTo: {}{tag}\r\nCall-ID: {}\r\nCSeq: {}\r\n",
                reason_phrase(status),
                message.via_top_text(),
                header(Header::From),
                header(Header::To),
                message.call_id(),
                header(Header::CSeq),
            ),
            self.style,
        );
        let response = Datagram { from: request.to, to: request.from, message: response };
        self.responses.insert(key(message), response.clone());
        match status >= 200 && *message.method() == Method::Invite {
            true => self.send_reliably(response),
            false => self.outbox.push(response),
        }
    }

    fn send_reliably(&mut self, datagram: Datagram) {
        self.outbox.push(datagram.clone());
        let (next_ms, until_ms) = (self.now_ms + T1_MS, self.now_ms + TIMEOUT_MS);
        self.unconfirmed.push(Retransmission { datagram, next_ms, interval_ms: T1_MS, until_ms });
    }

    /// Whether a request is new. A retransmission gets the last response again.
    pub(super) fn on_request(&mut self, request: &Message) -> bool {
        if *request.method() == Method::Ack {
            let is_acknowledged = |sent: &Message| {
                sent.is_response()
                    && sent.call_id() == request.call_id()
                    && sent.cseq().number == request.cseq().number
            };
            return self.unconfirmed.extract_if(.., |sent| is_acknowledged(&sent.datagram.message)).count()
                > 0;
        }
        let repeated = self.responses.get(&key(request)).cloned();
        let is_new = repeated.is_none();
        self.outbox.extend(repeated);
        if is_new && matches!(request.method(), Method::Invite | Method::Bye) {
            self.stop_answering(request.call_id());
        }
        is_new
    }

    /// Stops retransmitting the dialog's 200, because a later INVITE or a BYE has overtaken it.
    fn stop_answering(&mut self, call_id: &str) {
        let is_answer = |sent: &Message| sent.status() == Some(200) && sent.call_id() == call_id;
        self.unconfirmed.retain(|sent| !is_answer(&sent.datagram.message));
    }

    /// Whether a response is new. It acknowledges a failure of an INVITE.
    pub(super) fn on_response(&mut self, response: &Message) -> bool {
        let (own, status) = (key(response), response.status().unwrap_or_default());
        let is_its =
            |sent: &Retransmission| sent.datagram.message.is_request() && key(&sent.datagram.message) == own;
        let is_invite = *response.method() == Method::Invite;
        if status < 200 {
            let invite = self.unconfirmed.iter_mut().find(|sent| is_its(sent)).filter(|_| is_invite);
            return invite.map(|sent| (sent.next_ms, sent.until_ms) = (u64::MAX, u64::MAX)).is_some();
        }
        let Some(sent) = self.unconfirmed.extract_if(.., |sent| is_its(sent)).next() else {
            self.outbox.extend(self.acks.get(&own).cloned());
            return false;
        };
        if is_invite && status >= 300 {
            let ack = sibling(&sent.datagram, "ACK", response, self.style);
            self.acks.insert(own, ack.clone());
            self.outbox.push(ack);
        }
        if status >= 500 {
            self.repeat_bye(&sent.datagram);
        }
        true
    }

    /// Follows a BYE that has failed with another, for whichever node has the call by then.
    fn repeat_bye(&mut self, Datagram { from, to, message }: &Datagram) {
        if !message.is_request() || *message.method() != Method::Bye {
            return;
        }
        let header = |name| message.header(name).unwrap_or_default().to_owned();
        let (call_id, target) = (message.call_id().to_owned(), message.request_uri().to_owned());
        let (local, remote) = (header(Header::From), header(Header::To));
        let dialog = Dialog { call_id, local, remote, target, cseq: 0, here: *from, peer: *to };
        let datagram = self.build(&dialog, ("BYE", message.cseq().number + 1), &Content::default());
        let next_ms = self.now_ms + 4 * T1_MS;
        self.unconfirmed.push(Retransmission {
            datagram,
            next_ms,
            interval_ms: T1_MS,
            until_ms: next_ms + TIMEOUT_MS,
        });
    }

    /// Whether a request or a 2xx is being retransmitted. The ACK for a failure changes nothing, and may never come.
    pub(super) fn is_waiting(&self) -> bool {
        let mut repeated = self.unconfirmed.iter().filter(|sent| sent.next_ms < u64::MAX);
        repeated.any(|sent| sent.datagram.message.status().is_none_or(|status| status < 300))
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.unconfirmed.iter().map(|sent| sent.next_ms.min(sent.until_ms)).filter(|at| *at < u64::MAX).min()
    }

    /// Retransmits, and returns the messages that have timed out.
    pub(super) fn handle_timeout(&mut self) -> Vec<Message> {
        let now_ms = self.now_ms;
        let late = self.unconfirmed.extract_if(.., |sent| sent.until_ms <= now_ms);
        let late: Vec<Datagram> = late.map(|sent| sent.datagram).collect();
        late.iter().for_each(|sent| self.repeat_bye(sent));
        for sent in self.unconfirmed.iter_mut().filter(|sent| sent.next_ms <= now_ms) {
            sent.interval_ms = (2 * sent.interval_ms).min(T2_MS);
            sent.next_ms = now_ms + sent.interval_ms;
            self.outbox.push(sent.datagram.clone());
        }
        late.into_iter().map(|sent| sent.message).collect()
    }
}

/// The CANCEL or ACK in an INVITE's own transaction, with the To header of `to`.
fn sibling(invite: &Datagram, method: &str, to: &Message, style: Style) -> Datagram {
    let sent = &invite.message;
    let message = Content::default().after(
        &format!(
            "{method} {} SIP/2.0\r\nVia: {}\r\nMax-Forwards: 70\r\nFrom: {}\r\nTo: {}\r\nCall-ID: {}\r\n\
         CSeq: {} {method}\r\n",
            sent.request_uri(),
            sent.via_top_text(),
            sent.header(Header::From).unwrap_or_default(),
            to.header(Header::To).unwrap_or_default(),
            sent.call_id(),
            sent.cseq().number,
        ),
        style,
    );
    Datagram { message, ..*invite }
}
