//! A single phone for demos. It registers, places and answers calls, and plays an audio clip in a loop. Like any phone,
//! it follows the re-INVITE that moves its call after a node fails.

use std::io;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::digest::{Algorithm, Challenge, Credentials};
use crate::endpoint::{Endpoint, Event};
use crate::leg::{Leg, Phase, ack_of_failure};
use crate::message::{Message, audio_address, audio_sdp, tag_of};

/// Samples per packet at 8 kHz.
const PACKET: usize = 160;
const PACKET_MS: u64 = 20;
/// The registration refresh interval. Expires is three times as long.
const REGISTER_INTERVAL: Duration = Duration::from_secs(20);

/// The phone's account and addresses.
#[derive(Debug, Clone)]
pub struct VoicePhone {
    /// The extension.
    pub number: String,
    /// The tenant's domain.
    pub domain: String,
    /// The SIP password.
    pub password: String,
    /// The phone's local address.
    pub host: Ipv4Addr,
    /// The SIP servers. The phone tries the next one when a registration fails.
    pub servers: Vec<SocketAddrV4>,
    /// The audio to play, in G.711 mu-law.
    pub voice: Arc<[u8]>,
}

/// A running phone. Dropping the handle stops it.
pub struct VoicePhoneHandle {
    calls: Sender<Order>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// A request from the handle to the phone.
enum Order {
    Call(String),
    HangUp,
}

impl VoicePhone {
    /// Starts the phone on its own thread.
    ///
    /// # Errors
    /// Fails if the local address cannot be bound.
    pub fn start(self) -> io::Result<VoicePhoneHandle> {
        let endpoint = Endpoint::bind(SocketAddrV4::new(self.host, 0))?;
        let rtp_socket = UdpSocket::bind(SocketAddrV4::new(self.host, 0))?;
        rtp_socket.set_nonblocking(true)?;
        let (calls, call_requests) = mpsc::channel();
        let stop = Arc::new(AtomicBool::new(false));
        let mut phone =
            Phone { config: self, endpoint, rtp_socket, leg: None, server: 0, cseq: 0, challenge: None };
        let stopped = Arc::clone(&stop);
        let thread = thread::spawn(move || phone.run(&call_requests, &stopped));
        Ok(VoicePhoneHandle { calls, stop, thread: Some(thread) })
    }
}

impl VoicePhoneHandle {
    /// Calls this extension, unless the phone is already in a call.
    pub fn call(&self, number: &str) {
        // The send fails only if the phone has stopped.
        let _ = self.calls.send(Order::Call(number.to_owned()));
    }

    /// Ends the phone's call, if it has one.
    pub fn hang_up(&self) {
        let _ = self.calls.send(Order::HangUp);
    }
}

impl Drop for VoicePhoneHandle {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

enum Due {
    Register,
}

/// The transaction owners: REGISTER requests, and requests in the call.
const REGISTRATION: usize = 0;
const CALL: usize = 1;

struct Phone {
    config: VoicePhone,
    endpoint: Endpoint<Due>,
    rtp_socket: UdpSocket,
    leg: Option<Leg>,
    server: usize,
    cseq: u32,
    /// The last challenge to a REGISTER.
    challenge: Option<Challenge>,
}

impl Phone {
    fn run(&mut self, call_requests: &Receiver<Order>, stop: &AtomicBool) {
        let mut rtp = RtpSender::default();
        self.register();
        while !stop.load(Ordering::Relaxed) {
            for event in self.endpoint.poll(Instant::now() + Duration::from_millis(PACKET_MS / 4)) {
                self.on_event(event, &mut rtp);
            }
            match call_requests.try_recv() {
                Ok(Order::Call(number)) => self.call(&number),
                Ok(Order::HangUp) => self.hang_up(),
                Err(_) => {}
            }
            rtp.send_due_packets(&self.rtp_socket, &self.config.voice);
        }
        self.hang_up();
    }

    fn server(&self) -> Option<SocketAddrV4> {
        self.config.servers.get(self.server % self.config.servers.len().max(1)).copied()
    }

    fn own_uri(&self) -> String {
        format!("sip:{}@{}", self.config.number, self.config.domain)
    }

    fn contact(&self) -> String {
        format!("<sip:{}@{}>", self.config.number, self.endpoint.local())
    }

    fn credentials(&self) -> Credentials {
        Credentials { user: self.config.number.clone(), password: self.config.password.clone() }
    }

    fn register(&mut self) {
        let Some(server) = self.server() else { return };
        self.cseq += 1;
        let (uri, own) = (format!("sip:{}", self.config.domain), self.own_uri());
        let mut request = Message::request("REGISTER", &uri)
            .with("Max-Forwards", "70")
            .with("From", &format!("<{own}>;tag=colleague"))
            .with("To", &format!("<{own}>"))
            .with("Call-ID", &format!("colleague-{}", self.endpoint.local()))
            .with("CSeq", &format!("{} REGISTER", self.cseq))
            .with("Contact", &self.contact())
            .with("Expires", &(REGISTER_INTERVAL.as_secs() * 3).to_string())
            .with("User-Agent", "Tandem demo colleague");
        let credentials = self.credentials();
        if let Some(challenge) = &mut self.challenge {
            let (name, value) = challenge.answer(&credentials, "REGISTER", &uri);
            request.add(name, &value);
        }
        self.endpoint.send(request, server, REGISTRATION);
    }

    fn call(&mut self, number: &str) {
        let Some(server) = self.server().filter(|_| self.leg.is_none()) else { return };
        let (tag, uri) = (self.endpoint.unique_id(), format!("sip:{number}@{}", self.config.domain));
        self.leg = Some(Leg::calling(0, &self.own_uri(), &tag, &uri, server));
        self.send_request("INVITE");
    }

    /// Sends a request in the call's dialog. Adds credentials if the leg has been challenged.
    fn send_request(&mut self, method: &str) {
        let (credentials, contact, sdp) = (self.credentials(), self.contact(), self.sdp());
        let Some(leg) = &mut self.leg else { return };
        let mut request = leg.request(method);
        if method == "INVITE" {
            request = request.with("Contact", &contact).with_sdp(&sdp);
        }
        if let Some(challenge) = &mut leg.challenge {
            let (name, value) = challenge.answer(&credentials, method, &leg.target);
            request.headers.insert(1, (name.into(), value));
        }
        let to = leg.next_hop();
        self.endpoint.send(request, to, CALL);
    }

    fn sdp(&self) -> String {
        let at = self.rtp_socket.local_addr().ok().map_or(0, |at| at.port());
        audio_sdp(SocketAddrV4::new(self.config.host, at), 1, "sendrecv")
    }

    fn hang_up(&mut self) {
        match &mut self.leg {
            Some(leg) if leg.phase == Phase::Up => {
                leg.phase = Phase::Ending;
                self.send_request("BYE");
            }
            _ => self.leg = None,
        }
    }

    fn on_event(&mut self, event: Event<Due>, rtp: &mut RtpSender) {
        match event {
            Event::Due(Due::Register) => self.register(),
            Event::Response { owner: REGISTRATION, message, .. } => self.on_register_response(&message),
            Event::Response { owner: CALL, message, .. } => self.on_call_response(&message, rtp),
            Event::Response { .. } => self.retransmit_ack(),
            Event::Timeout { owner: REGISTRATION, .. } => {
                self.server += 1;
                self.register();
            }
            Event::Timeout { .. } => self.end_call(rtp),
            Event::Request { message, from } => self.on_request(&message, from, rtp),
        }
    }

    fn on_register_response(&mut self, answer: &Message) {
        match answer.status() {
            Some(401 | 407) if self.challenge.is_none() => {
                self.challenge = Challenge::of(answer, Algorithm::First);
                self.register();
            }
            Some(200..) => {
                // A nonce expires, so the next refresh waits for a new challenge.
                self.challenge = None;
                self.server += usize::from(answer.status() != Some(200));
                self.endpoint.after(REGISTER_INTERVAL, Due::Register);
            }
            _ => {}
        }
    }

    fn on_call_response(&mut self, answer: &Message, rtp: &mut RtpSender) {
        let (via, _) = self.endpoint.via();
        let Some(leg) = &mut self.leg else { return };
        let is_invite = answer.cseq().is_some_and(|(_, method)| method == "INVITE");
        match answer.status().unwrap_or_default() {
            0..200 => {}
            200..300 if is_invite => {
                leg.phase = Phase::Up;
                leg.establish(answer);
                let mut ack = leg.request("ACK");
                ack.headers.insert(0, ("Via".into(), via));
                let ack = (ack.to_bytes(), leg.next_hop());
                self.endpoint.send_raw(&ack.0, ack.1);
                leg.ack = Some(ack);
                rtp.to = audio_address(&answer.body);
            }
            status if is_invite => {
                let (ack, to) = (ack_of_failure(answer, &leg.target).to_bytes(), leg.next_hop());
                self.endpoint.send_raw(&ack, to);
                let is_first = leg.challenge.is_none();
                leg.challenge = Challenge::of(answer, Algorithm::First);
                match status {
                    401 | 407 if is_first => self.send_request("INVITE"),
                    _ => self.end_call(rtp),
                }
            }
            _ => self.end_call(rtp),
        }
    }

    /// The peer retransmitted its 200 OK, so the ACK was lost.
    fn retransmit_ack(&mut self) {
        if let Some((ack, to)) = self.leg.as_ref().and_then(|leg| leg.ack.clone()) {
            self.endpoint.send_raw(&ack, to);
        }
    }

    fn on_request(&mut self, request: &Message, from: SocketAddrV4, rtp: &mut RtpSender) {
        let own = self.leg.as_ref().map(|leg| leg.tag().to_owned());
        let is_in_call = own.is_some() && request.get("To").and_then(tag_of) == own.as_deref();
        let tag = own.unwrap_or_else(|| self.endpoint.unique_id());
        let (contact, sdp) = (self.contact(), self.sdp());
        let with_sdp = |answer: Message| answer.with("Contact", &contact).with_sdp(&sdp);
        let ok = Message::response(request, 200, "OK", &tag);
        let answer = match request.method().unwrap_or_default() {
            "ACK" => return,
            "INVITE" | "UPDATE" if is_in_call => {
                if let Some(leg) = &mut self.leg {
                    leg.refresh(request);
                }
                rtp.to = audio_address(&request.body).or(rtp.to);
                with_sdp(ok)
            }
            "INVITE" if self.leg.is_some() => Message::response(request, 486, "Busy Here", "busy"),
            "INVITE" => {
                self.leg = Leg::called(0, request, &tag, from);
                self.leg.iter_mut().for_each(|leg| leg.phase = Phase::Up);
                rtp.to = audio_address(&request.body);
                with_sdp(ok)
            }
            "BYE" | "CANCEL" if is_in_call => {
                self.end_call(rtp);
                ok
            }
            "INFO" if is_in_call => ok,
            "OPTIONS" => ok,
            _ => Message::response(request, 481, "Call/Transaction Does Not Exist", &tag),
        };
        self.endpoint.respond(request, &answer, from);
    }

    fn end_call(&mut self, rtp: &mut RtpSender) {
        self.leg = None;
        rtp.to = None;
    }
}

/// Sends the audio clip, one RTP packet every 20 ms.
#[derive(Default)]
struct RtpSender {
    to: Option<SocketAddrV4>,
    since: Option<Instant>,
    sent: u32,
}

impl RtpSender {
    fn send_due_packets(&mut self, rtp_socket: &UdpSocket, voice: &[u8]) {
        let Some(to) = self.to else { return self.since = None };
        let since = *self.since.get_or_insert_with(|| {
            self.sent = 0;
            Instant::now()
        });
        while since.elapsed() >= Duration::from_millis(u64::from(self.sent) * PACKET_MS) {
            let at = usize::try_from(self.sent).unwrap_or(0) * PACKET % voice.len().max(1);
            let payload = voice.iter().cycle().skip(at).take(PACKET);
            let sequence = u16::try_from(self.sent & 0xffff).unwrap_or(0);
            let header = [0x80, 0].into_iter().chain(sequence.to_be_bytes());
            let header = header.chain((self.sent.wrapping_mul(160)).to_be_bytes()).chain(*b"demo");
            // A failed send is only a lost packet.
            let _ = rtp_socket.send_to(&header.chain(payload.copied()).collect::<Vec<u8>>(), to);
            self.sent += 1;
        }
        // Discard received RTP to keep the socket's buffer empty.
        while rtp_socket.recv(&mut [0; 2048]).is_ok() {}
    }
}
