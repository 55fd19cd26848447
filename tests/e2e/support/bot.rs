//! A voice agent that a test drives message by message, and a phone's audio that a test can recognise.

use std::collections::BTreeSet;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddrV4, TcpListener, TcpStream, UdpSocket};
use std::sync::mpsc::{Receiver, Sender, TryRecvError, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use tungstenite::handshake::server::{Callback, ErrorResponse, Request, Response};
use tungstenite::{Error, Message};

use super::demo::Demo;
use super::phone::{self, Call, Phone};
use super::{SOON, eventually};

/// A WebSocket server for streams.
pub struct Bot {
    pub url: String,
    sessions: Receiver<Session>,
}

/// One stream, as the bot sees it.
pub struct Session {
    /// The `X-Twilio-Signature` header.
    pub signature: Option<String>,
    pub connected: Instant,
    received: Arc<Mutex<Vec<Value>>>,
    outgoing: Sender<Message>,
}

impl Bot {
    pub fn start(demo: &Demo) -> Bot {
        Bot::start_with(demo, "ws", |tcp| tcp)
    }

    /// `wrap` can add TLS to each connection.
    pub fn start_with<S: Read + Write + Send + 'static>(
        demo: &Demo,
        scheme: &str,
        wrap: impl Fn(TcpStream) -> S + Send + 'static,
    ) -> Bot {
        let listener = TcpListener::bind((demo.host(), 0)).expect("the bot's address");
        let url = format!("{scheme}://{}/ws", listener.local_addr().expect("an address"));
        let (accepted, sessions) = channel();
        std::thread::spawn(move || {
            for tcp in listener.incoming().flatten() {
                let (accepted, raw, stream) =
                    (accepted.clone(), tcp.try_clone().expect("a handle"), wrap(tcp));
                std::thread::spawn(move || serve(stream, &raw, &accepted));
            }
        });
        Bot { url, sessions }
    }

    #[track_caller]
    pub fn next_session(&self) -> Session {
        self.sessions.recv_timeout(SOON).expect("a stream connects")
    }
}

struct ReadSignature<'a>(&'a mut Option<String>);

impl Callback for ReadSignature<'_> {
    fn on_request(self, request: &Request, response: Response) -> Result<Response, ErrorResponse> {
        *self.0 =
            request.headers().get("x-twilio-signature").map(|value| value.to_str().expect("text").to_owned());
        Ok(response)
    }
}

/// Runs until the connection breaks, or until the test drops the session, which looks like the bot's death.
fn serve(stream: impl Read + Write, raw: &TcpStream, accepted: &Sender<Session>) {
    let mut signature = None;
    let Ok(mut socket) = tungstenite::accept_hdr(stream, ReadSignature(&mut signature)) else { return };
    raw.set_read_timeout(Some(Duration::from_millis(10))).expect("a timeout");
    let (received, (outgoing, to_send)) = (Arc::<Mutex<Vec<Value>>>::default(), channel());
    let _ = accepted.send(Session {
        signature,
        connected: Instant::now(),
        received: Arc::clone(&received),
        outgoing,
    });
    loop {
        match to_send.try_recv() {
            Ok(message) => drop(socket.send(message)),
            Err(TryRecvError::Disconnected) => return,
            Err(TryRecvError::Empty) => match socket.read() {
                Ok(Message::Text(text)) => {
                    received.lock().expect("not poisoned").push(serde_json::from_str(&text).expect("JSON"));
                }
                Err(Error::Io(error))
                    if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
                Ok(_) => {}
                Err(_) => return,
            },
        }
    }
}

impl Session {
    pub fn send(&self, message: &Value) {
        self.send_text(&message.to_string());
    }

    pub fn send_text(&self, text: &str) {
        self.outgoing.send(Message::text(text)).expect("the stream is open");
    }

    /// Drops the messages that have arrived so far.
    pub fn forget(&self) {
        self.received.lock().expect("not poisoned").clear();
    }

    /// Sends this many frames of one mu-law octet.
    pub fn say(&self, octet: u8, frames: usize) {
        self.send(
            &json!({"event": "media", "media": {"payload": STANDARD.encode(vec![octet; 160 * frames])}}),
        );
    }

    pub fn mark(&self, name: &str) {
        self.send(&json!({"event": "mark", "mark": {"name": name}}));
    }

    /// Closes the WebSocket normally.
    pub fn close(&self) {
        self.outgoing.send(Message::Close(None)).expect("the stream is open");
    }

    /// The body of the first message of this event that `is_wanted` accepts.
    #[track_caller]
    pub fn find(&self, event: &str, is_wanted: impl Fn(&Value) -> bool) -> Value {
        eventually(SOON, &format!("the bot gets {event}"), || {
            let received = self.received.lock().expect("not poisoned");
            let mut bodies =
                received.iter().filter(|message| message["event"] == event).map(|message| &message[event]);
            bodies.find(|body| is_wanted(body)).cloned()
        })
    }

    #[track_caller]
    pub fn first(&self, event: &str) -> Value {
        self.find(event, |_| true)
    }

    /// Waits for a frame on a track that `is_wanted` accepts.
    #[track_caller]
    pub fn await_audio(&self, track: &str, is_wanted: impl Fn(&[u8]) -> bool) {
        let octets =
            |media: &Value| STANDARD.decode(media["payload"].as_str().expect("a payload")).expect("base64");
        self.find("media", |media| media["track"] == track && is_wanted(&octets(media)));
    }
}

/// A phone's RTP: it sends one mu-law octet all the time, and notes each octet that fills a received packet.
pub struct Voice(Arc<Mutex<VoiceState>>);

struct VoiceState {
    remote: SocketAddrV4,
    heard: BTreeSet<u8>,
}

impl Voice {
    /// `sdp` is the node's offer or answer.
    pub fn start(phone: &Phone, sdp: &phone::Message, octet: u8) -> Voice {
        let socket = UdpSocket::bind(phone.rtp_address()).expect("the phone's media address");
        socket.set_nonblocking(true).expect("a socket");
        let state =
            Arc::new(Mutex::new(VoiceState { remote: Call::rtp_address_of(sdp), heard: BTreeSet::new() }));
        let shared = Arc::downgrade(&state);
        std::thread::spawn(move || {
            for number in 0..u16::MAX {
                let Some(state) = shared.upgrade() else { return };
                state.lock().expect("not poisoned").exchange(&socket, number, octet);
                std::thread::sleep(Duration::from_millis(20));
            }
        });
        Voice(state)
    }

    /// Follows a re-INVITE, and forgets what it has heard.
    pub fn redirect(&self, sdp: &phone::Message) {
        *self.0.lock().expect("not poisoned") =
            VoiceState { remote: Call::rtp_address_of(sdp), heard: BTreeSet::new() };
    }

    #[track_caller]
    pub fn await_hearing(&self, octet: u8) {
        let has_heard = || self.0.lock().expect("not poisoned").heard.contains(&octet).then_some(());
        eventually(SOON, &format!("the phone hears {octet:#x}"), has_heard);
    }
}

impl VoiceState {
    fn exchange(&mut self, socket: &UdpSocket, number: u16, octet: u8) {
        let time = (u32::from(number) * 160).to_be_bytes();
        let packet =
            [&[0x80, 0][..], &number.to_be_bytes(), &time, &[0, 0, 0, octet], &[octet; 160]].concat();
        let (_, mut buffer) = (socket.send_to(&packet, self.remote), [0; 172]);
        while socket.recv(&mut buffer).is_ok() {
            self.heard.extend(Some(buffer[12]).filter(|first| buffer[12..].iter().all(|one| one == first)));
        }
    }
}

/// A call from a new phone at node 1 that a call flow has answered.
pub struct FlowCall {
    pub phone: Phone,
    pub call: Call,
    pub voice: Voice,
}

impl FlowCall {
    /// The octet that the caller sends.
    pub const OCTET: u8 = 0x21;

    pub fn begin(demo: &Demo, number: &str) -> FlowCall {
        let mut phone = Phone::registered(demo, &demo.account(), 1);
        let mut call = phone.call(number);
        let answer = phone.expect(&mut call, 200);
        FlowCall { voice: Voice::start(&phone, &answer, FlowCall::OCTET), phone, call }
    }

    #[track_caller]
    pub fn await_bye(&mut self) {
        self.phone.await_bye(&self.call);
    }
}
