//! A strict carrier's additions to its messages, and its demands on Tandem's.

use std::net::SocketAddr;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;

use super::wire::{Content, Datagram};
use super::{Network, user_of};
use crate::calls::scenario::{FROM_DOMAIN, Habit, Party, Setup, TENANTS, Target, numbers_of};

/// The session interval of [`Habit::SessionTimer`], which is the shortest that RFC 4028 allows.
const INTERVAL_S: u32 = 90;

fn is_did(number: &str) -> bool {
    TENANTS.into_iter().flat_map(numbers_of).any(|own| Target::Did(own).dialled() == number)
}

/// The habits of one device. Only a carrier has any.
#[derive(Debug, Clone, Default)]
pub(super) struct Habits {
    all: Vec<Habit>,
    second_host: Option<SocketAddr>,
    /// The only address whose requests the carrier admits, until its node is lost.
    source: Option<SocketAddr>,
}

impl Habits {
    pub(super) fn of(party: Party, setup: &Setup, network: &Network) -> Habits {
        let Some(carrier) = party.carrier().filter(|_| network.has_variants) else {
            return Habits::default();
        };
        let (all, [_, second_host]) = (setup.habits(carrier), network.carrier(carrier));
        let source = network.nodes.first().copied().filter(|_| all.contains(&Habit::OneSource));
        Habits { all, second_host: Some(second_host), source }
    }

    pub(super) fn has(&self, habit: &Habit) -> bool {
        self.all.contains(habit)
    }

    pub(super) fn on_node_lost(&mut self, node: SocketAddr) {
        self.source.take_if(|source| *source == node);
    }

    /// The carrier calls its one source first. It admits any node that it has had to call itself.
    pub(super) fn source(&self) -> Option<SocketAddr> {
        self.source
    }

    pub(super) fn note_call_to(&mut self, node: SocketAddr) {
        self.source.take_if(|source| *source != node);
    }

    /// The address in the carrier's Contact.
    pub(super) fn contact_host(&self, here: SocketAddr) -> SocketAddr {
        self.second_host.filter(|_| self.has(&Habit::Gateway)).unwrap_or(here)
    }

    fn record_route(&self) -> Option<String> {
        self.second_host.filter(|_| self.has(&Habit::RecordRoute)).map(|host| format!("<sip:{host};lr>"))
    }

    pub(super) fn add_to_request(&self, method: &str, is_first: bool, mut content: Content) -> Content {
        if let Some(route) = self.record_route().filter(|_| is_first) {
            content = content.header("Record-Route", &route);
        }
        match method {
            "INVITE" if self.has(&Habit::SessionTimer) => content
                .header("Supported", "timer")
                .header("Session-Expires", &format!("{INTERVAL_S};refresher=uas")),
            "BYE" if self.has(&Habit::Progress) => content.header("Reason", "Q.850;cause=16"),
            _ => content,
        }
    }

    /// For a provisional response or a 2xx.
    pub(super) fn add_to_response(&self, request: &Message, status: u16, mut content: Content) -> Content {
        if let Some(route) = self.record_route().filter(|_| request.to().tag().is_none()) {
            content = content.header("Record-Route", &route);
        }
        let is_refresh = status == 200 && matches!(request.method(), Method::Invite | Method::Update);
        let has_timer = request.headers("Supported").any(|tags| tags.contains("timer"));
        if is_refresh && has_timer && self.has(&Habit::SessionTimer) {
            let interval = format!("{INTERVAL_S};refresher=uac");
            content = content.header("Require", "timer").header("Session-Expires", &interval);
        }
        content
    }

    /// Why the carrier would refuse the INVITE of a new call.
    pub(super) fn fault_of_invite(&self, invite: &Datagram) -> Option<&'static str> {
        let message = &invite.message;
        let asserted = message.header(Header::PAssertedIdentity).and_then(|one| NameAddr::parse(one).ok());
        let (from, asserted) = (message.from().uri, asserted.and_then(|one| user_of(one.uri)));
        let has_own_domain = from.contains(FROM_DOMAIN) || from.contains("anonymous.invalid");
        self.fault_of_source(invite).or_else(|| {
            self.all.iter().find_map(|habit| match habit {
                Habit::UserPhone if !message.request_uri().contains(";user=phone") => {
                    Some("lacks user=phone")
                }
                Habit::OwnDomain if !has_own_domain => Some("has a foreign From domain"),
                Habit::OwnIdentity if !asserted.as_deref().is_some_and(is_did) => {
                    Some("asserts a foreign number")
                }
                _ => None,
            })
        })
    }

    /// Why a request in a confirmed dialog would not reach the carrier's gateway.
    pub(super) fn fault_in_dialog(&self, request: &Datagram) -> Option<&'static str> {
        let (route, is_gateway) = (self.record_route(), self.has(&Habit::Gateway));
        match () {
            () if (route.is_some() || is_gateway) && Some(request.to) != self.second_host => {
                Some("goes to the proxy")
            }
            () if request.message.headers("Route").next() != route.as_deref() => Some("has a wrong Route"),
            () => self.fault_of_source(request),
        }
    }

    fn fault_of_source(&self, request: &Datagram) -> Option<&'static str> {
        self.source.filter(|source| *source != request.from).map(|_| "comes from another address")
    }
}
