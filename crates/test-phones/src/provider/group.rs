//! Some of the provider's phones: they register, then subscribe, and answer pings and NOTIFYs.

use super::Options;
use super::refresher::{Counts, Kind, Refresher};
use super::tenants::Phone;
use crate::endpoint::{Endpoint, Event};
use crate::message::Message;
use std::net::SocketAddrV4;
use std::time::Instant;

/// How the phones of a group reach their servers.
pub(super) trait Transport {
    /// Adds the phone's Via and Contact, and sends the request in a new client transaction.
    fn request(&mut self, request: Message, phone: Phone, server: SocketAddrV4, owner: usize);
}

impl<Due> Transport for Endpoint<Due> {
    fn request(&mut self, request: Message, phone: Phone, server: SocketAddrV4, owner: usize) {
        let contact = format!("<{}>", phone.contact(self.local()));
        self.send(request.with("Contact", &contact), server, owner);
    }
}

/// The counters of one or more groups.
#[derive(Debug, Clone, Default)]
pub(super) struct Totals {
    pub(super) registrations: Counts,
    pub(super) subscriptions: Counts,
    pub(super) pings: u64,
    pub(super) notifies: u64,
    pub(super) tls_connections: usize,
}

impl Totals {
    pub(super) fn plus(mut self, other: &Totals) -> Totals {
        self.registrations.merge(&other.registrations);
        self.subscriptions.merge(&other.subscriptions);
        self.pings += other.pings;
        self.notifies += other.notifies;
        self.tls_connections += other.tls_connections;
        self
    }

    /// Whether the servers have accepted every registration and every subscription.
    pub(super) fn is_complete(&self) -> bool {
        self.registrations.is_complete() && self.subscriptions.is_complete()
    }
}

pub(super) struct Group<'a> {
    registrations: Refresher<'a>,
    subscriptions: Refresher<'a>,
    pings: u64,
    notifies: u64,
}

impl<'a> Group<'a> {
    pub(super) fn new(options: &'a Options, phones: &[Phone]) -> Self {
        Group {
            registrations: Refresher::new(options, Kind::Registration, phones),
            subscriptions: Refresher::new(options, Kind::Subscription, phones),
            pings: 0,
            notifies: 0,
        }
    }

    pub(super) fn totals(&self) -> Totals {
        Totals {
            registrations: self.registrations.counts().clone(),
            subscriptions: self.subscriptions.counts().clone(),
            pings: self.pings,
            notifies: self.notifies,
            tls_connections: 0,
        }
    }

    pub(super) fn send_due(&mut self, transport: &mut impl Transport, now: Instant) {
        self.registrations.send_due(transport, now);
        if self.registrations.counts().is_complete() {
            self.subscriptions.send_due(transport, now);
        }
    }

    /// Makes the group's `nth` phone register at this time.
    pub(super) fn register_again(&mut self, nth: usize, at: Instant) {
        self.registrations.repeat(nth, at);
    }

    /// Handles an event of a UDP socket, or returns it if it is not for the group.
    pub(super) fn handle<Due>(
        &mut self,
        endpoint: &mut Endpoint<Due>,
        event: Event<Due>,
    ) -> Option<Event<Due>> {
        let is_handled = match &event {
            Event::Response { owner, message, .. } => self.on_response(endpoint, *owner, message),
            Event::Timeout { owner, method } => self.on_failure(*owner, method, "timeout"),
            // A retransmission gets the same response, so none is cached.
            Event::Request { message, from } => {
                self.on_request(message).map(|ok| endpoint.send_raw(&ok.to_bytes(), *from)).is_some()
            }
            Event::Due(_) => false,
        };
        (!is_handled).then_some(event)
    }

    /// Returns whether the request was the group's.
    pub(super) fn on_response(
        &mut self,
        transport: &mut impl Transport,
        owner: usize,
        response: &Message,
    ) -> bool {
        let refresher = response.cseq().and_then(|(_, method)| self.refresher(method));
        refresher.map(|refresher| refresher.on_response(transport, owner, response)).is_some()
    }

    /// A request will get no response. Returns whether it was the group's.
    pub(super) fn on_failure(&mut self, owner: usize, method: &str, cause: &str) -> bool {
        self.refresher(method).map(|refresher| refresher.on_failure(owner, cause)).is_some()
    }

    /// The response to a ping or a NOTIFY.
    pub(super) fn on_request(&mut self, request: &Message) -> Option<Message> {
        match request.method()? {
            "OPTIONS" => self.pings += 1,
            "NOTIFY" => self.notifies += 1,
            _ => return None,
        }
        Some(Message::response(request, 200, "OK", "phones"))
    }

    fn refresher(&mut self, method: &str) -> Option<&mut Refresher<'a>> {
        match method {
            "REGISTER" => Some(&mut self.registrations),
            "SUBSCRIBE" => Some(&mut self.subscriptions),
            _ => None,
        }
    }
}
