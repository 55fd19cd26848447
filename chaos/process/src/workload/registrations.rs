//! Sends new registrations to all nodes in turn. Each has a unique Contact, so the loss of an acknowledged one is
//! detected.

use super::{ClientLog, REGISTERING_HOST, lock};
use crate::history::Registration;
use crate::world::World;
use crate::world::content::{PASSWORD, REGISTERING, REGISTERING_COUNT, TOWN};
use serde_json::Value;
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};
use tandem_test_phones::digest::{Algorithm, Challenge, Credentials};
use tandem_test_phones::endpoint::{Endpoint, Event};
use tandem_test_phones::message::Message;
use tandem_test_phones::monitor::Monitor;

/// How long a REGISTER waits for a response before the attempt is abandoned.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);

struct Phones<'a> {
    world: &'a World,
    endpoint: Endpoint<()>,
    attempts: Vec<Attempt>,
}

struct Attempt {
    number: String,
    contact: String,
    node: usize,
    tag: String,
    cseq: u32,
    challenge: Option<Challenge>,
}

/// Registers at this rate until stopped.
pub(super) fn run(
    world: &World,
    rate: f64,
    clients: &ClientLog,
    (clock, watch): (Instant, Monitor),
) -> std::io::Result<Value> {
    let local = SocketAddrV4::new(world.network_mode().phones(REGISTERING_HOST), 5060);
    let mut endpoint = Endpoint::bind(local)?;
    endpoint.set_transaction_timeout(RESPONSE_TIMEOUT);
    endpoint.monitor = Some(watch);
    let mut phones = Phones { world, endpoint, attempts: Vec::new() };
    let began = Instant::now();
    while !clients.is_stopped() || phones.endpoint.is_busy() {
        let next = began + Duration::from_secs_f64(phones.attempts.len() as f64 / rate);
        if !clients.is_stopped() && next <= Instant::now() {
            let (number, contact) = phones.begin();
            lock(&clients.registrations).push(Registration { number, contact, acknowledged_ms: None });
        }
        for event in phones.endpoint.poll(Instant::now() + Duration::from_millis(20)) {
            if let Some(attempt) = phones.handle(event) {
                let now = u64::try_from(clock.elapsed().as_millis()).unwrap_or(u64::MAX);
                if let Some(one) = lock(&clients.registrations).get_mut(attempt) {
                    one.acknowledged_ms.get_or_insert(now);
                }
            }
        }
    }
    Ok(Value::Null)
}

impl Phones<'_> {
    fn begin(&mut self) -> (String, String) {
        let index = self.attempts.len();
        let number = (REGISTERING + index as u64 % REGISTERING_COUNT).to_string();
        let contact = format!("c{index}");
        let tag = self.endpoint.unique_id();
        self.attempts.push(Attempt {
            number: number.clone(),
            contact: contact.clone(),
            node: index % self.world.layout().full_nodes(),
            tag,
            cseq: 0,
            challenge: None,
        });
        self.send(index);
        (number, contact)
    }

    fn send(&mut self, index: usize) {
        let local = self.endpoint.local();
        let Some(attempt) = self.attempts.get_mut(index) else { return };
        attempt.cseq += 1;
        let uri = format!("sip:{}", TOWN.domain);
        let aor = format!("<sip:{}@{}>", attempt.number, TOWN.domain);
        let mut request = Message::request("REGISTER", &uri)
            .with("Max-Forwards", "70")
            .with("From", &format!("{aor};tag={}", attempt.tag))
            .with("To", &aor)
            .with("Call-ID", &format!("{}@registrations", attempt.tag))
            .with("CSeq", &format!("{} REGISTER", attempt.cseq))
            .with("Contact", &format!("<sip:{}@{local}>", attempt.contact))
            .with("Expires", "3600");
        if let Some(challenge) = &mut attempt.challenge {
            let credentials = Credentials { user: attempt.number.clone(), password: PASSWORD.to_owned() };
            let (name, value) = challenge.answer(&credentials, "REGISTER", &uri);
            request.add(name, &value);
        }
        let to = self.world.sip(attempt.node);
        self.endpoint.send(request, to, index);
    }

    /// Returns the index of the attempt that this event acknowledges, if any.
    fn handle(&mut self, event: Event<()>) -> Option<usize> {
        match event {
            Event::Response { owner, message, .. } => self.on_response(owner, &message),
            Event::Request { message, from } => {
                let response = Message::response(&message, 200, "OK", "registrations");
                self.endpoint.respond(&message, &response, from);
                None
            }
            Event::Timeout { .. } | Event::Due(()) => None,
        }
    }

    fn on_response(&mut self, owner: usize, message: &Message) -> Option<usize> {
        let attempt = self.attempts.get_mut(owner)?;
        match message.status()? {
            200..300 => return Some(owner),
            401 if attempt.cseq < 3 => {
                attempt.challenge = Challenge::of(message, Algorithm::First);
                self.send(owner);
            }
            _ => {}
        }
        None
    }
}
