//! A simulated carrier for demos. It accepts every registration, answers every call after a few rings, and echoes the
//! caller's audio. It keeps no dialogs, so it follows the re-INVITE that moves a call after a node fails.

use std::collections::HashMap;
use std::io;
use std::net::{SocketAddrV4, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::endpoint::{Endpoint, Event};
use crate::message::{Message, audio_sdp, tag_of};

/// The post-dial delay (PDD), and the time from the INVITE to the answer.
const RINGS_AFTER: Duration = Duration::from_millis(900);
const ANSWERS_AFTER: Duration = Duration::from_millis(2_500);
/// How often the threads check whether they must stop.
const STOP_INTERVAL: Duration = Duration::from_millis(200);
/// The To tag of all dialogs. Their Call-IDs tell them apart.
const TAG: &str = "carrier";

/// A running carrier. Dropping it stops it.
pub struct Carrier {
    stop: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl Carrier {
    /// Starts a carrier that receives SIP over UDP at `address`.
    ///
    /// # Errors
    /// Fails if the address cannot be bound.
    pub fn start(address: SocketAddrV4) -> io::Result<Carrier> {
        let rtp_socket = UdpSocket::bind(SocketAddrV4::new(*address.ip(), 0))?;
        rtp_socket.set_read_timeout(Some(STOP_INTERVAL))?;
        let rtp = SocketAddrV4::new(*address.ip(), rtp_socket.local_addr()?.port());
        let mut gateway = Gateway { endpoint: Endpoint::bind(address)?, rtp, ringing: HashMap::new() };
        let stop = Arc::new(AtomicBool::new(false));
        let (sip_stop, rtp_stop) = (Arc::clone(&stop), Arc::clone(&stop));
        let threads = vec![
            thread::spawn(move || gateway.run(&sip_stop)),
            thread::spawn(move || echo(&rtp_socket, &rtp_stop)),
        ];
        Ok(Carrier { stop, threads })
    }
}

impl Drop for Carrier {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}

fn echo(socket: &UdpSocket, stop: &AtomicBool) {
    let mut packet = [0_u8; 2048];
    while !stop.load(Ordering::Relaxed) {
        if let Ok((length, from)) = socket.recv_from(&mut packet) {
            // A failed send is only a lost packet.
            let _ = socket.send_to(packet.get(..length).unwrap_or_default(), from);
        }
    }
}

/// The timers of a call, with its Call-ID.
enum Due {
    Ring(String),
    Answer(String),
}

struct Gateway {
    endpoint: Endpoint<Due>,
    rtp: SocketAddrV4,
    /// The unanswered INVITEs and their sources, by Call-ID.
    ringing: HashMap<String, (Message, SocketAddrV4)>,
}

impl Gateway {
    fn run(&mut self, stop: &AtomicBool) {
        while !stop.load(Ordering::Relaxed) {
            for event in self.endpoint.poll(Instant::now() + STOP_INTERVAL) {
                match event {
                    Event::Request { message, from } => self.on_request(&message, from),
                    Event::Due(Due::Ring(call)) => self.respond_to_invite(&call, 180, "Ringing"),
                    Event::Due(Due::Answer(call)) => self.respond_to_invite(&call, 200, "OK"),
                    Event::Response { .. } | Event::Timeout { .. } => {}
                }
            }
        }
    }

    fn on_request(&mut self, request: &Message, from: SocketAddrV4) {
        let call = request.get("Call-ID").unwrap_or_default();
        let is_in_dialog = request.get("To").and_then(tag_of).is_some();
        let response = match request.method().unwrap_or_default() {
            "ACK" => return,
            "INVITE" if !is_in_dialog => {
                self.ringing.insert(call.to_owned(), (request.clone(), from));
                self.endpoint.after(RINGS_AFTER, Due::Ring(call.to_owned()));
                self.endpoint.after(ANSWERS_AFTER, Due::Answer(call.to_owned()));
                Message::response(request, 100, "Trying", TAG)
            }
            "REGISTER" => Message::response(request, 200, "OK", TAG)
                .with("Contact", request.get("Contact").unwrap_or_default())
                .with("Expires", request.get("Expires").unwrap_or("3600")),
            _ => self.response(request, 200, "OK"),
        };
        self.endpoint.respond(request, &response, from);
        if request.method() == Some("CANCEL") {
            self.respond_to_invite(call, 487, "Request Terminated");
        }
    }

    fn respond_to_invite(&mut self, call: &str, status: u16, reason: &str) {
        let Some((invite, from)) = self.ringing.remove(call) else { return };
        let response = self.response(&invite, status, reason);
        self.endpoint.respond(&invite, &response, from);
        if status < 200 {
            self.ringing.insert(call.to_owned(), (invite, from));
        }
    }

    fn response(&self, request: &Message, status: u16, reason: &str) -> Message {
        let response = Message::response(request, status, reason, TAG);
        let contact = format!("<sip:{}>", self.endpoint.local());
        let has_offer = !request.body.is_empty();
        match (request.method().unwrap_or_default(), status) {
            (method @ ("INVITE" | "UPDATE"), 200) if has_offer || method == "INVITE" => {
                response.with("Contact", &contact).with_sdp(&audio_sdp(self.rtp, 1, "sendrecv"))
            }
            ("INVITE" | "UPDATE", 180 | 200) => response.with("Contact", &contact),
            _ => response,
        }
    }
}
