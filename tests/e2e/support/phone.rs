//! A SIP user agent that a test drives step by step, over UDP, TCP or WebSocket. It retransmits requests over UDP as
//! RFC 3261 requires, and repeats its response to a retransmitted request.

mod calls;
mod line;
mod subscriptions;
mod whole_call;

pub use calls::Call;

use super::SOON;
use super::demo::{Account, Demo};
use line::Transport;
pub use line::{Stream, frame};
use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};
use std::net::{SocketAddr, SocketAddrV4, TcpStream, UdpSocket};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tandem_test_phones::digest::{Algorithm, Challenge, Credentials};
use tandem_test_phones::leg::Leg;
pub use tandem_test_phones::message::Message;
use tandem_test_phones::message::{audio_sdp, tag_of};

pub struct Phone {
    pub account: Account,
    /// The digest user name. Defaults to the extension number.
    pub login: String,
    pub local: SocketAddrV4,
    /// Extra headers for its REGISTER requests.
    pub register_headers: Vec<(&'static str, &'static str)>,
    /// Extra headers for its INVITEs and its 200s to INVITEs.
    pub invite_headers: Vec<(&'static str, String)>,
    /// The challenge that the last REGISTER answered. While this is `None`, the request cannot have had any effect.
    pub last_challenge: Option<Challenge>,
    transport: Transport,
    inbox: VecDeque<Message>,
    sent_responses: HashMap<String, Vec<u8>>,
    retransmission: Option<(Vec<u8>, Instant, Duration)>,
    /// Whether its INVITEs carry an SDP offer. If not, the offer is in the peer's 200 and the answer in the ACK (late
    /// offer).
    pub sends_offer: bool,
    /// Whether its SDP has G.729 instead of G.711.
    pub has_only_g729: bool,
    /// The `m=` sections that follow the audio in its SDP.
    pub further_media: &'static str,
    /// Whether it answers every re-INVITE with 481.
    pub rejects_reinvites: bool,
    call_id: String,
    cseq: u32,
}

thread_local! {
    /// The latest messages of all phones on this thread.
    static HISTORY: RefCell<VecDeque<String>> = const { RefCell::new(VecDeque::new()) };
}

const HISTORY_LIMIT: usize = 60;

fn unique_id() -> String {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    format!("{}p{}", NEXT.fetch_add(1, Ordering::Relaxed), std::process::id())
}

impl Phone {
    /// A phone that uses UDP through this node.
    pub fn new(demo: &Demo, account: &Account, node: u8) -> Phone {
        let local = SocketAddrV4::new(demo.host(), 5060);
        Phone::at(account, local, demo.sip(node))
    }

    /// A UDP phone on the address `local`.
    pub fn at(account: &Account, local: SocketAddrV4, server: SocketAddrV4) -> Phone {
        // A child that is being forked may still hold the socket of a dropped phone.
        let socket = super::eventually(super::SOON, "the phone's address", || UdpSocket::bind(local).ok());
        Phone::with_transport(account, local, Transport::Udp(socket, server))
    }

    /// A phone that uses TCP through this node.
    pub fn over_tcp(demo: &Demo, account: &Account, node: u8) -> Phone {
        let stream = TcpStream::connect(demo.sip(node)).expect("the node listens on TCP");
        let Ok(SocketAddr::V4(local)) = stream.local_addr() else { panic!("IPv4") };
        Phone::with_transport(account, local, Transport::Tcp(stream, Vec::new()))
    }

    /// A phone that connects to this node by WebSocket, as a browser does. `wrap_stream` wraps the TCP stream.
    pub fn over_websocket(
        demo: &Demo,
        account: &Account,
        node: u8,
        wrap_stream: impl FnOnce(TcpStream) -> Box<dyn Stream>,
    ) -> Phone {
        Phone::over_websocket_at(account, SocketAddrV4::new(*demo.sip(node).ip(), 8080).into(), wrap_stream)
    }

    /// Like `over_websocket`, to this API address.
    pub fn over_websocket_at(
        account: &Account,
        api: SocketAddr,
        wrap_stream: impl FnOnce(TcpStream) -> Box<dyn Stream>,
    ) -> Phone {
        let (line, local) = Transport::connect_websocket(api, wrap_stream);
        Phone::with_transport(account, local, line)
    }

    fn with_transport(account: &Account, local: SocketAddrV4, transport: Transport) -> Phone {
        Phone {
            login: account.number.clone(),
            account: account.clone(),
            local,
            register_headers: Vec::new(),
            invite_headers: Vec::new(),
            last_challenge: None,
            transport,
            inbox: VecDeque::new(),
            sent_responses: HashMap::new(),
            retransmission: None,
            sends_offer: true,
            has_only_g729: false,
            further_media: "",
            rejects_reinvites: false,
            call_id: unique_id(),
            cseq: 0,
        }
    }

    /// Creates a UDP phone and registers it.
    pub fn registered(demo: &Demo, account: &Account, node: u8) -> Phone {
        let mut phone = Phone::new(demo, account, node);
        phone.register();
        demo.await_applied();
        phone
    }

    /// Sends further UDP messages to this server.
    pub fn set_server(&mut self, server: SocketAddrV4) {
        if let Transport::Udp(_, to) = &mut self.transport {
            *to = server;
        }
    }

    pub fn contact(&self) -> String {
        // A browser does not know its own address.
        let host = if self.transport.is_websocket() {
            "5x0cb2kd8f.invalid".to_owned()
        } else {
            self.local.to_string()
        };
        format!("<sip:{}@{host}{}>", self.account.number, self.transport.via_name_and_param().1)
    }

    /// Registers for ten minutes; must succeed.
    #[track_caller]
    pub fn register(&mut self) -> Message {
        let response = self.register_as(&self.contact(), 600);
        assert_eq!(response.status(), Some(200), "{response:?}");
        response
    }

    /// Sends REGISTER with this Contact (none if empty) and Expires. Returns the final response.
    #[track_caller]
    pub fn register_as(&mut self, contact: &str, expires: u32) -> Message {
        self.try_register(contact, expires, SOON).expect("an answer to REGISTER")
    }

    /// Like `register_as`, but returns `None` on timeout.
    pub fn try_register(&mut self, contact: &str, expires: u32, within: Duration) -> Option<Message> {
        self.last_challenge = None;
        for _ in 0..3 {
            self.send_register(contact, expires);
            let response = self.await_register_response(within)?;
            if response.status() != Some(401) || self.last_challenge.is_some() {
                return Some(response);
            }
            self.last_challenge = Challenge::of(&response, Algorithm::First);
        }
        None
    }

    /// Sends one REGISTER, with credentials for the last challenge.
    pub fn send_register(&mut self, contact: &str, expires: u32) {
        let uri = format!("sip:{}", self.account.domain);
        let aor = format!("<sip:{}@{}>", self.account.number, self.account.domain);
        let credentials = self.credentials();
        self.cseq += 1;
        let mut request = Message::request("REGISTER", &uri)
            .with("Via", &self.via())
            .with("Max-Forwards", "70")
            .with("From", &format!("{aor};tag={}", self.call_id))
            .with("To", &aor)
            .with("Call-ID", &self.call_id)
            .with("CSeq", &format!("{} REGISTER", self.cseq));
        if !contact.is_empty() {
            request = request.with("Contact", contact).with("Expires", &expires.to_string());
        }
        for (name, value) in &self.register_headers {
            request.add(name, value);
        }
        if let Some(challenge) = &mut self.last_challenge {
            let (name, value) = challenge.answer(&credentials, "REGISTER", &uri);
            request.add(name, &value);
        }
        self.send(&request);
    }

    /// Waits for the final response to the last REGISTER.
    pub fn await_register_response(&mut self, within: Duration) -> Option<Message> {
        let cseq = self.cseq;
        self.next(within, |m| m.status().is_some_and(|s| s >= 200) && m.cseq() == Some((cseq, "REGISTER")))
    }

    fn credentials(&self) -> Credentials {
        Credentials { user: self.login.clone(), password: self.account.password.clone() }
    }

    pub fn via(&self) -> String {
        format!(
            "SIP/2.0/{} {};branch=z9hG4bK{};rport",
            self.transport.via_name_and_param().0,
            self.local,
            unique_id()
        )
    }

    /// Begins a dialog with this caller ID.
    fn new_leg(&self, number: &str, uri: &str) -> Leg {
        let server = if let Transport::Udp(_, server) = self.transport { server } else { self.local };
        Leg::calling(0, &format!("sip:{number}@{}", self.account.domain), &unique_id(), uri, server)
    }

    /// The next request of a dialog.
    fn request(&self, leg: &mut Leg, method: &str) -> Message {
        let mut request = leg.request(method);
        request.headers.insert(0, ("Via".into(), self.via()));
        request
    }

    /// The same with credentials, if the dialog has had a challenge.
    fn authorized(&self, leg: &mut Leg, method: &str) -> Message {
        let answer = leg.challenge.as_mut().map(|one| one.answer(&self.credentials(), method, &leg.target));
        answer
            .into_iter()
            .fold(self.request(leg, method), |request, (name, value)| request.with(name, &value))
    }

    /// Sends a request, and waits for its final response.
    #[track_caller]
    fn exchange(&mut self, request: &Message) -> Message {
        self.send(request);
        let response = self.next(SOON, |m| is_response_to(m, request) && m.status() >= Some(200));
        response.unwrap_or_else(|| panic!("no answer to {}\n{}", request.start, Phone::history()))
    }

    /// The phone's RTP address.
    pub fn rtp_address(&self) -> SocketAddrV4 {
        SocketAddrV4::new(*self.local.ip(), 40_000)
    }

    pub fn sdp(&self, direction: &str) -> String {
        let sdp = audio_sdp(self.rtp_address(), 1, direction) + self.further_media;
        let sdp = if self.has_only_g729 { to_g729_sdp(&sdp) } else { sdp };
        if self.transport.is_websocket() { to_webrtc_sdp(&sdp) } else { sdp }
    }

    /// Sends a message. Over UDP, a request other than ACK is retransmitted until a response arrives.
    pub fn send(&mut self, message: &Message) {
        let bytes = message.to_bytes();
        self.write(&bytes);
        if message.method().is_some_and(|method| method != "ACK") {
            self.start_retransmitting(bytes);
        }
    }

    /// Over UDP, a request is retransmitted until its response arrives, and a 2xx until its ACK.
    fn start_retransmitting(&mut self, bytes: Vec<u8>) {
        if self.transport.is_udp() {
            let interval = Duration::from_millis(500);
            self.retransmission = Some((bytes, Instant::now() + interval, interval));
        }
    }

    /// The latest messages that this thread's phones sent and received, for failure messages.
    pub fn history() -> String {
        HISTORY.with_borrow(|lines| lines.iter().map(|line| format!("  {line}\n")).collect())
    }

    fn record_history(&self, arrow: &str, message: &Message) {
        static BEGAN: LazyLock<Instant> = LazyLock::new(Instant::now);
        let at = BEGAN.elapsed().as_secs_f64();
        let (call_id, branch) = (message.get("Call-ID").unwrap_or("-"), message.branch().unwrap_or("-"));
        let cseq = message.get("CSeq").unwrap_or("-");
        let (phone, start) = (format!("{}@{}", self.account.number, self.local), &message.start);
        HISTORY.with_borrow_mut(|lines| {
            lines.push_back(format!("{at:8.3} {phone} {arrow} {start} | {cseq} | {call_id} | {branch}"));
            if lines.len() > HISTORY_LIMIT {
                lines.pop_front();
            }
        });
    }

    fn write(&mut self, bytes: &[u8]) {
        if let Some(message) = Message::parse(bytes) {
            self.record_history("->", &message);
        }
        self.transport.write(bytes);
    }

    /// Answers any request with this status.
    pub fn reply(&mut self, request: &Message, status: u16, reason: &str) {
        let response = Message::response(request, status, reason, "reply");
        self.respond(request, &response);
    }

    fn respond(&mut self, request: &Message, response: &Message) {
        let bytes = response.to_bytes();
        self.write(&bytes);
        self.sent_responses.insert(transaction_key(request), bytes);
    }

    /// Waits until the node closes this phone's connection.
    pub fn await_connection_closed(&mut self, within: Duration) -> bool {
        let Transport::Tcp(stream, _) = &mut self.transport else { return false };
        stream.set_read_timeout(Some(within)).expect("a timeout");
        // Discard anything that arrives before the close.
        std::io::copy(stream, &mut std::io::sink()).is_ok()
    }

    /// Waits for the next request with this method.
    #[track_caller]
    pub fn await_request(&mut self, method: &str) -> Message {
        let found = self.next(SOON, |m| m.method() == Some(method));
        found.unwrap_or_else(|| panic!("{}: no {method}\n{}", self.account.number, Phone::history()))
    }

    /// Returns whether a request with this method arrives in time, and answers it with 200.
    pub fn receives(&mut self, method: &str, within: Duration) -> bool {
        let received = self.next(within, |m| m.method() == Some(method));
        if let Some(request) = &received {
            self.reply(request, 200, "OK");
        }
        received.is_some()
    }

    /// Waits for the first matching message. Others stay in the inbox.
    pub fn next(&mut self, within: Duration, predicate: impl Fn(&Message) -> bool) -> Option<Message> {
        let deadline = Instant::now() + within;
        loop {
            if let Some(found) = self.inbox.iter().position(&predicate) {
                self.retransmission = None;
                return self.inbox.remove(found);
            }
            if Instant::now() >= deadline {
                return None;
            }
            self.receive();
            self.retransmit();
        }
    }

    fn retransmit(&mut self) {
        let Some((bytes, at, interval)) = self.retransmission.clone() else { return };
        if Instant::now() >= at {
            self.write(&bytes);
            self.retransmission =
                Some((bytes, at + interval * 2, (interval * 2).min(Duration::from_secs(4))));
        }
    }

    fn receive(&mut self) {
        for message in self.transport.read() {
            self.handle_message(message);
        }
    }

    fn handle_message(&mut self, message: Message) {
        self.record_history("<-", &message);
        if message.method() == Some("OPTIONS") {
            return self.reply(&message, 200, "OK");
        }
        let in_dialog = message.get("To").and_then(tag_of).is_some();
        if self.rejects_reinvites && in_dialog && message.method() == Some("INVITE") {
            let gone = Message::response(&message, 481, "Call/Transaction Does Not Exist", &unique_id());
            return self.transport.respond(&message, &gone.to_bytes());
        }
        let cached_response = message
            .method()
            .is_some_and(|m| m != "ACK")
            .then(|| self.sent_responses.get(&transaction_key(&message)).cloned())
            .flatten();
        let is_retransmission =
            message.method() == Some("INVITE") && self.inbox.iter().any(|m| m.branch() == message.branch());
        match cached_response {
            Some(bytes) => self.write(&bytes),
            None if is_retransmission => {}
            None => self.inbox.push_back(message),
        }
    }
}

fn transaction_key(request: &Message) -> String {
    format!("{:?} {:?}", request.branch(), request.method())
}

/// Whether `response` belongs to `request`.
fn is_response_to(response: &Message, request: &Message) -> bool {
    response.status().is_some()
        && response.get("Call-ID") == request.get("Call-ID")
        && response.cseq() == request.cseq()
        && response.get("From").and_then(tag_of) == request.get("From").and_then(tag_of)
}

fn to_g729_sdp(sdp: &str) -> String {
    sdp.replace("RTP/AVP 0 8", "RTP/AVP 18")
        .replace("a=rtpmap:0 PCMU/8000", "a=rtpmap:18 G729/8000")
        .replace("a=rtpmap:8 PCMA/8000", "a=fmtp:18 annexb=no")
}

/// Converts SDP to what a browser sends: WebRTC requires DTLS-SRTP (RFC 8827).
fn to_webrtc_sdp(sdp: &str) -> String {
    let fingerprint = ["0A"; 32].join(":");
    sdp.replace("RTP/AVP", "UDP/TLS/RTP/SAVPF")
        + &format!(
            "a=mid:0\r\na=rtcp-mux\r\na=setup:actpass\r\na=ice-ufrag:abcd\r\na=ice-pwd:abcdefghijklmnopqrstuv\r\n\
             a=fingerprint:sha-256 {fingerprint}\r\n"
        )
}
