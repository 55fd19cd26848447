//! A simulated phone: tracks its dialog with Tandem and builds the SIP messages that a test asks for.

use std::collections::BTreeMap;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::status::reason_phrase;
use tandem_state::LegId;

/// The remote end of one leg.
#[derive(Debug, Clone)]
pub(super) struct Phone {
    pub(super) name: String,
    pub(super) leg: LegId,
    number: u8,
    is_caller: bool,
    cseq: u32,
    /// Tandem's To tag, once known (caller only).
    switch_tag: Option<String>,
    /// The last request of each method that Tandem sent.
    last_requests: BTreeMap<Method, Message>,
    /// Tandem's first INVITE.
    initial_invite: Option<Message>,
    /// CSeq of the phone's last INVITE.
    invite_cseq: u32,
    requests: u32,
}

/// The options after a status or method in a transcript line: `sdp`, `sdp=sendonly`, `name=value`.
#[derive(Debug, Clone, Default)]
pub(super) struct Words(pub(super) Vec<String>);

impl Words {
    pub(super) fn has(&self, word: &str) -> bool {
        self.0.iter().any(|w| w == word)
    }

    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.0.iter().find_map(|w| w.strip_prefix(name)?.strip_prefix('='))
    }

    /// Headers given as `Name:value`; an underscore stands for a space.
    fn headers(&self) -> String {
        let headers = self.0.iter().filter_map(|w| w.split_once(':')).filter(|(name, _)| !name.contains('='));
        headers.map(|(name, value)| format!("{name}: {}\r\n", value.replace('_', " "))).collect()
    }
}

impl Phone {
    pub(super) fn new(name: &str, leg: LegId, number: u8, is_caller: bool) -> Self {
        Phone {
            name: name.to_owned(),
            leg,
            number,
            is_caller,
            cseq: 0,
            switch_tag: None,
            last_requests: BTreeMap::new(),
            initial_invite: None,
            invite_cseq: 0,
            requests: 0,
        }
    }

    /// Resets the phone so that it can ring on a new leg.
    pub(super) fn reset_for_leg(&mut self, leg: LegId) {
        (self.leg, self.initial_invite) = (leg, None);
    }

    /// Turns the phone into a caller, so that it can pick the call up with its own INVITE.
    pub(super) fn become_caller(&mut self) {
        (self.is_caller, self.initial_invite, self.switch_tag) = (true, None, None);
    }

    pub(super) fn address(&self) -> String {
        format!("192.0.2.{}:5060", self.number)
    }

    fn user(&self) -> &str {
        self.name.get(..3).unwrap_or(&self.name)
    }

    pub(super) fn contact(&self) -> String {
        format!("sip:{}@{}", self.user(), self.address())
    }

    /// Receives a request or response from Tandem.
    pub(super) fn receive(&mut self, message: &Message) {
        if message.is_request() {
            self.initial_invite.get_or_insert_with(|| message.clone());
            self.last_requests.insert(message.method().clone(), message.clone());
        } else if let Some(tag) = message.to().tag().filter(|_| self.is_caller) {
            self.switch_tag = Some(tag.to_owned());
        }
    }

    /// A response to the last request of a method, or to the first INVITE (`of=first`).
    pub(super) fn response(&self, status: u16, words: &Words) -> Option<Message> {
        let request = match words.value("of").unwrap_or("INVITE") {
            "first" => self.initial_invite.as_ref()?,
            method => self.last_requests.get(&Method::parse(method))?,
        };
        let tag = words.value("tag").map_or_else(|| format!("t{}", self.name), str::to_owned);
        let to = request.header(Header::To).unwrap_or_default();
        let to = if request.to().tag().is_some() { to.to_owned() } else { format!("{to};tag={tag}") };
        let contact = match words.value("contact") {
            Some("none") => String::new(),
            Some(other) => format!("Contact: <{other}>\r\n"),
            None => format!("Contact: <{}>\r\n", self.contact()),
        };
        let text = format!(
            "SIP/2.0 {status} {}\r\nVia: {}\r\nFrom: {}\r\nTo: {to}\r\nCall-ID: {}\r\nCSeq: {}\r\n{contact}{}{}",
            words
                .value("phrase")
                .map_or_else(|| reason_phrase(status).to_owned(), |word_value| word_value.replace('_', " ")),
            request.via_top_text(),
            request.header(Header::From).unwrap_or_default(),
            request.call_id(),
            request.header(Header::CSeq).unwrap_or_default(),
            words.headers(),
            self.body(words),
        );
        Message::parse(text.into()).ok()
    }

    /// A request of the phone in its dialog; an ACK takes the CSeq of its last INVITE.
    pub(super) fn try_request(&mut self, method: &str, words: &Words) -> Option<Message> {
        match method {
            "ACK" => {}
            _ if words.has("again") => {}
            _ => self.cseq += 1,
        }
        let cseq = match words.value("cseq") {
            Some(cseq) => cseq.parse().unwrap(),
            None if method == "ACK" => self.invite_cseq,
            None => self.cseq,
        };
        if method == "INVITE" {
            self.invite_cseq = cseq;
        }
        self.requests += 1;
        let (from, to, call_id, uri) = self.dialog();
        let text = format!(
            "{method} {uri} SIP/2.0\r\nVia: SIP/2.0/UDP {};branch=z9hG4bK{}x{}\r\nFrom: {from}\r\nTo: {to}\r\n\
             Call-ID: {call_id}\r\nCSeq: {cseq} {method}\r\nContact: <{}>\r\n{}{}",
            self.address(),
            self.name,
            self.requests,
            words.value("contact").map_or_else(|| self.contact(), str::to_owned),
            words.headers(),
            self.body(words),
        );
        Message::parse(text.into()).ok()
    }

    fn dialog(&self) -> (String, String, String, String) {
        if let Some(invite) = self.initial_invite.as_ref().filter(|_| !self.is_caller) {
            let own = format!("{};tag=t{}", invite.header(Header::To).unwrap(), self.name);
            let far = invite.header(Header::From).unwrap().to_owned();
            let uri = invite.contact().unwrap().uri.to_owned();
            return (own, far, invite.call_id().to_owned(), uri);
        }
        let own = format!("\"Ann\" <sip:{}@acme.example>;tag=t{}", self.user(), self.name);
        let to = self.switch_tag.as_ref().map_or(String::new(), |tag| format!(";tag={tag}"));
        (own, format!("<sip:102@acme.example>{to}"), "c1@ann".to_owned(), "sip:102@acme.example".to_owned())
    }

    fn body(&self, words: &Words) -> String {
        if let Some(text) = words.value("body") {
            let length = text.len();
            return format!("Content-Type: application/dtmf-relay\r\nContent-Length: {length}\r\n\r\n{text}");
        }
        let kind = match words.value("sdp") {
            Some(kind) => kind,
            None if words.has("sdp") => "sendrecv",
            None => return "Content-Length: 0\r\n\r\n".to_owned(),
        };
        let text = self.sdp(kind);
        if words.has("multipart") {
            let text = format!(
                "--part\r\nContent-Type: application/pidf+xml\r\n\r\n<presence/>\r\n\
                 --part\r\nContent-Type: application/sdp\r\n\r\n{text}\r\n--part--\r\n"
            );
            let length = text.len();
            return format!(
                "Content-Type: multipart/mixed;boundary=part\r\nContent-Length: {length}\r\n\r\n{text}"
            );
        }
        format!("Content-Type: application/sdp\r\nContent-Length: {}\r\n\r\n{text}", text.len())
    }

    /// Builds SDP of a kind: `sendrecv`, `sendonly`, `recvonly`, `inactive`, `nowhere` (RFC 2543 hold), `pcmu`, `g722`,
    /// `g729`, `video` or `fax`. `events` and `events96` add telephone-event as 101 or 96, and `moved` has another
    /// port. `two_lines` offers a G.729 line before the usual one, and `second_line` rejects that line.
    /// `wideband` has G.722 before G.711, and `opus` has only Opus. `ipv6` has an IPv6 address.
    /// `no_video` rejects the video line, and `srtp` has a key.
    fn sdp(&self, kind: &str) -> String {
        if kind == "no_video" {
            return self.sdp("video").replace("m=video 4002", "m=video 0");
        }
        if kind == "srtp" {
            let crypto = format!("a=crypto:1 AES_CM_128_HMAC_SHA1_80 inline:{}\r\n", "QUJD".repeat(10));
            return self.sdp("sendrecv").replace("RTP/AVP", "RTP/SAVP") + &crypto;
        }
        if kind == "ipv6" {
            return self.sdp("sendrecv").replace("IP4 192.0.2.", "IP6 2001:db8::");
        }
        if kind == "fax" {
            return format!(
                "v=0\r\no=phone 7 1 IN IP4 192.0.2.{0}\r\ns=-\r\nc=IN IP4 192.0.2.{0}\r\nt=0 0\r\n\
                 m=audio 0 RTP/AVP 8\r\nm=image 4004 udptl t38\r\na=T38FaxVersion:0\r\n",
                self.number
            );
        }
        let host = if kind == "nowhere" { "0.0.0.0".into() } else { format!("192.0.2.{}", self.number) };
        let (formats, maps) = match kind {
            "pcmu" => ("0", "a=rtpmap:0 PCMU/8000\r\n"),
            "g722" => ("9", "a=rtpmap:9 G722/8000\r\n"),
            "wideband" => ("9 8 0", "a=rtpmap:9 G722/8000\r\n"),
            "opus" => ("96", "a=rtpmap:96 opus/48000/2\r\n"),
            "ptime30" => ("8", "a=rtpmap:8 PCMA/8000\r\na=ptime:30\r\n"),
            "g729" => ("18", "a=rtpmap:18 G729/8000\r\n"),
            "events" => ("8 101", "a=rtpmap:8 PCMA/8000\r\na=rtpmap:101 telephone-event/8000\r\n"),
            "events96" => ("8 96", "a=rtpmap:8 PCMA/8000\r\na=rtpmap:96 telephone-event/8000\r\n"),
            _ => ("8 0", "a=rtpmap:8 PCMA/8000\r\na=rtpmap:0 PCMU/8000\r\n"),
        };
        let direction = match kind {
            "sendonly" | "recvonly" | "inactive" => kind,
            _ => "sendrecv",
        };
        let first_line = match kind {
            "two_lines" => "m=audio 4006 RTP/AVP 18\r\n",
            "second_line" => "m=audio 0 RTP/AVP 18\r\n",
            _ => "",
        };
        let port = if kind == "moved" { 4010 } else { 4000 };
        let video =
            if kind == "video" { "m=video 4002 RTP/AVP 96\r\na=rtpmap:96 H264/90000\r\n" } else { "" };
        format!(
            "v=0\r\no=phone 7 1 IN IP4 {host}\r\ns=-\r\nc=IN IP4 {host}\r\nt=0 0\r\n\
             {first_line}m=audio {port} RTP/AVP {formats}\r\n{maps}a={direction}\r\n{video}"
        )
    }
}
