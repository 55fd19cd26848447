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
const REGISTER: Duration = Duration::from_secs(20);

/// The phone's account and addresses.
#[derive(Debug, Clone)]
pub struct Colleague {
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
pub struct AtWork {
    calls: Sender<String>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Colleague {
    /// Starts the phone on its own thread.
    ///
    /// # Errors
    /// Fails if the local address cannot be bound.
    pub fn start(self) -> io::Result<AtWork> {
        let endpoint = Endpoint::bind(SocketAddrV4::new(self.host, 0))?;
        let sound = UdpSocket::bind(SocketAddrV4::new(self.host, 0))?;
        sound.set_nonblocking(true)?;
        let (calls, wanted) = mpsc::channel();
        let stop = Arc::new(AtomicBool::new(false));
        let mut phone = Phone { who: self, endpoint, sound, leg: None, server: 0, cseq: 0, proof: None };
        let stopped = Arc::clone(&stop);
        let thread = thread::spawn(move || phone.run(&wanted, &stopped));
        Ok(AtWork { calls, stop, thread: Some(thread) })
    }
}

impl AtWork {
    /// Calls this extension, unless the phone is already in a call.
    pub fn call(&self, number: &str) {
        // The send fails only if the phone has stopped.
        let _ = self.calls.send(number.to_owned());
    }
}

impl Drop for AtWork {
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
    who: Colleague,
    endpoint: Endpoint<Due>,
    sound: UdpSocket,
    leg: Option<Leg>,
    server: usize,
    cseq: u32,
    /// The last challenge to a REGISTER.
    proof: Option<Challenge>,
}

impl Phone {
    fn run(&mut self, wanted: &Receiver<String>, stop: &AtomicBool) {
        let mut talk = Talk::default();
        self.register();
        while !stop.load(Ordering::Relaxed) {
            for event in self.endpoint.poll(Instant::now() + Duration::from_millis(PACKET_MS / 4)) {
                self.happened(event, &mut talk);
            }
            if let Ok(number) = wanted.try_recv() {
                self.call(&number);
            }
            talk.speak(&self.sound, &self.who.voice);
        }
        self.hang_up();
    }

    fn server(&self) -> Option<SocketAddrV4> {
        self.who.servers.get(self.server % self.who.servers.len().max(1)).copied()
    }

    fn own_uri(&self) -> String {
        format!("sip:{}@{}", self.who.number, self.who.domain)
    }

    fn contact(&self) -> String {
        format!("<sip:{}@{}>", self.who.number, self.endpoint.local())
    }

    fn credentials(&self) -> Credentials {
        Credentials { user: self.who.number.clone(), password: self.who.password.clone() }
    }

    fn register(&mut self) {
        let Some(server) = self.server() else { return };
        self.cseq += 1;
        let (uri, own) = (format!("sip:{}", self.who.domain), self.own_uri());
        let mut request = Message::request("REGISTER", &uri)
            .with("Max-Forwards", "70")
            .with("From", &format!("<{own}>;tag=colleague"))
            .with("To", &format!("<{own}>"))
            .with("Call-ID", &format!("colleague-{}", self.endpoint.local()))
            .with("CSeq", &format!("{} REGISTER", self.cseq))
            .with("Contact", &self.contact())
            .with("Expires", &(REGISTER.as_secs() * 3).to_string())
            .with("User-Agent", "Tandem demo colleague");
        let who = self.credentials();
        if let Some(proof) = &mut self.proof {
            let (name, value) = proof.answer(&who, "REGISTER", &uri);
            request.add(name, &value);
        }
        self.endpoint.send(request, server, REGISTRATION);
    }

    fn call(&mut self, number: &str) {
        let Some(server) = self.server().filter(|_| self.leg.is_none()) else { return };
        let (tag, uri) = (self.endpoint.word(), format!("sip:{number}@{}", self.who.domain));
        self.leg = Some(Leg::calling(0, &self.own_uri(), &tag, &uri, server));
        self.ask("INVITE");
    }

    /// Sends a request in the call's dialog. Adds credentials if the leg has been challenged.
    fn ask(&mut self, method: &str) {
        let (who, contact, sdp) = (self.credentials(), self.contact(), self.sdp());
        let Some(leg) = &mut self.leg else { return };
        let mut request = leg.request(method);
        if method == "INVITE" {
            request = request.with("Contact", &contact).with_sdp(&sdp);
        }
        if let Some(challenge) = &mut leg.challenge {
            let (name, value) = challenge.answer(&who, method, &leg.target);
            request.headers.insert(1, (name.into(), value));
        }
        let to = leg.next_hop();
        self.endpoint.send(request, to, CALL);
    }

    fn sdp(&self) -> String {
        let at = self.sound.local_addr().ok().map_or(0, |at| at.port());
        audio_sdp(SocketAddrV4::new(self.who.host, at), 1, "sendrecv")
    }

    fn hang_up(&mut self) {
        match &mut self.leg {
            Some(leg) if leg.phase == Phase::Up => {
                leg.phase = Phase::Ending;
                self.ask("BYE");
            }
            _ => self.leg = None,
        }
    }

    fn happened(&mut self, event: Event<Due>, talk: &mut Talk) {
        match event {
            Event::Due(Due::Register) => self.register(),
            Event::Response { owner: REGISTRATION, message, .. } => self.registered(&message),
            Event::Response { owner: CALL, message, .. } => self.answered(&message, talk),
            Event::Response { .. } => self.acknowledge_again(),
            Event::Timeout { owner: REGISTRATION, .. } => {
                self.server += 1;
                self.register();
            }
            Event::Timeout { .. } => self.over(talk),
            Event::Request { message, from } => self.asked(&message, from, talk),
        }
    }

    fn registered(&mut self, answer: &Message) {
        match answer.status() {
            Some(401 | 407) if self.proof.is_none() => {
                self.proof = Challenge::of(answer, Algorithm::First);
                self.register();
            }
            Some(200..) => {
                // A nonce expires, so the next refresh waits for a new challenge.
                self.proof = None;
                self.server += usize::from(answer.status() != Some(200));
                self.endpoint.after(REGISTER, Due::Register);
            }
            _ => {}
        }
    }

    fn answered(&mut self, answer: &Message, talk: &mut Talk) {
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
                talk.to = audio_address(&answer.body);
            }
            status if is_invite => {
                let (ack, to) = (ack_of_failure(answer, &leg.target).to_bytes(), leg.next_hop());
                self.endpoint.send_raw(&ack, to);
                let is_first = leg.challenge.is_none();
                leg.challenge = Challenge::of(answer, Algorithm::First);
                match status {
                    401 | 407 if is_first => self.ask("INVITE"),
                    _ => self.over(talk),
                }
            }
            _ => self.over(talk),
        }
    }

    /// The peer retransmitted its 200 OK, so the ACK was lost.
    fn acknowledge_again(&mut self) {
        if let Some((ack, to)) = self.leg.as_ref().and_then(|leg| leg.ack.clone()) {
            self.endpoint.send_raw(&ack, to);
        }
    }

    fn asked(&mut self, request: &Message, from: SocketAddrV4, talk: &mut Talk) {
        let own = self.leg.as_ref().map(|leg| leg.tag().to_owned());
        let is_in_call = own.is_some() && request.get("To").and_then(tag_of) == own.as_deref();
        let tag = own.unwrap_or_else(|| self.endpoint.word());
        let (contact, sdp) = (self.contact(), self.sdp());
        let described = |answer: Message| answer.with("Contact", &contact).with_sdp(&sdp);
        let ok = Message::response(request, 200, "OK", &tag);
        let answer = match request.method().unwrap_or_default() {
            "ACK" => return,
            "INVITE" | "UPDATE" if is_in_call => {
                if let Some(leg) = &mut self.leg {
                    leg.refresh(request);
                }
                talk.to = audio_address(&request.body).or(talk.to);
                described(ok)
            }
            "INVITE" if self.leg.is_some() => Message::response(request, 486, "Busy Here", "busy"),
            "INVITE" => {
                self.leg = Leg::called(0, request, &tag, from);
                self.leg.iter_mut().for_each(|leg| leg.phase = Phase::Up);
                talk.to = audio_address(&request.body);
                described(ok)
            }
            "BYE" | "CANCEL" if is_in_call => {
                self.over(talk);
                ok
            }
            "INFO" if is_in_call => ok,
            "OPTIONS" => ok,
            _ => Message::response(request, 481, "Call/Transaction Does Not Exist", &tag),
        };
        self.endpoint.respond(request, &answer, from);
    }

    fn over(&mut self, talk: &mut Talk) {
        self.leg = None;
        talk.to = None;
    }
}

/// Sends the audio clip, one RTP packet every 20 ms.
#[derive(Default)]
struct Talk {
    to: Option<SocketAddrV4>,
    since: Option<Instant>,
    sent: u32,
}

impl Talk {
    fn speak(&mut self, sound: &UdpSocket, voice: &[u8]) {
        let Some(to) = self.to else { return self.since = None };
        let since = *self.since.get_or_insert_with(|| {
            self.sent = 0;
            Instant::now()
        });
        while since.elapsed() >= Duration::from_millis(u64::from(self.sent) * PACKET_MS) {
            let at = usize::try_from(self.sent).unwrap_or(0) * PACKET % voice.len().max(1);
            let said = voice.iter().cycle().skip(at).take(PACKET);
            let sequence = u16::try_from(self.sent & 0xffff).unwrap_or(0);
            let header = [0x80, 0].into_iter().chain(sequence.to_be_bytes());
            let header = header.chain((self.sent.wrapping_mul(160)).to_be_bytes()).chain(*b"demo");
            // A failed send is only a lost packet.
            let _ = sound.send_to(&header.chain(said.copied()).collect::<Vec<u8>>(), to);
            self.sent += 1;
        }
        // Discard received RTP to keep the socket's buffer empty.
        while sound.recv(&mut [0; 2048]).is_ok() {}
    }
}
