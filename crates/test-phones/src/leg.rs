//! One phone's call leg: the dialog state (RFC 3261 section 12) as strings, and in-dialog requests.

use crate::digest::Challenge;
use crate::message::{Message, address_of, tag_of, uri_of};
use std::net::SocketAddrV4;

/// The state of a leg.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// INVITE sent or received, not answered.
    Early,
    /// Answered.
    Up,
    /// The phone has sent BYE.
    Ending,
    /// Ended.
    Over,
}

/// The dialog of one phone.
#[derive(Debug, Clone)]
pub struct Leg {
    /// The leg's pair in a load run.
    pub pair: usize,
    /// Whether this phone placed the call.
    pub caller: bool,
    /// The leg's state.
    pub phase: Phase,
    /// The dialog's Call-ID.
    pub call_id: String,
    /// The From header of this phone's requests, with its tag.
    pub local: String,
    /// The To header of this phone's requests, with its tag once that is known.
    pub remote: String,
    /// Request-URI of requests in the dialog.
    pub target: String,
    routes: Vec<String>,
    outbound: SocketAddrV4,
    /// The CSeq number of the last request.
    pub cseq: u32,
    /// The received INVITE, kept to build the response.
    pub invite: Option<Message>,
    /// The sent ACK, kept for retransmission.
    pub ack: Option<(Vec<u8>, SocketAddrV4)>,
    /// The 200 OK that is waiting for its ACK, with its destination and retransmission count.
    pub unacknowledged: Option<(Vec<u8>, SocketAddrV4, u32)>,
    /// The latest digest challenge.
    pub challenge: Option<Challenge>,
}

impl Leg {
    /// Creates a UAC leg that calls `uri` through the outbound proxy `outbound`.
    pub fn calling(pair: usize, from: &str, tag: &str, uri: &str, outbound: SocketAddrV4) -> Leg {
        Leg {
            pair,
            caller: true,
            phase: Phase::Early,
            call_id: format!("{tag}@phones"),
            local: format!("<{from}>;tag={tag}"),
            remote: format!("<{uri}>"),
            target: uri.to_owned(),
            routes: Vec::new(),
            outbound,
            cseq: 0,
            invite: None,
            ack: None,
            unacknowledged: None,
            challenge: None,
        }
    }

    /// Creates a UAS leg from a received INVITE.
    pub fn called(pair: usize, invite: &Message, tag: &str, from: SocketAddrV4) -> Option<Leg> {
        Some(Leg {
            pair,
            caller: false,
            phase: Phase::Early,
            call_id: invite.get("Call-ID")?.to_owned(),
            local: format!("{};tag={tag}", invite.get("To")?),
            remote: invite.get("From")?.to_owned(),
            target: uri_of(invite.get("Contact")?).to_owned(),
            routes: invite.routes("Record-Route"),
            outbound: from,
            cseq: 0,
            invite: Some(invite.clone()),
            ack: None,
            unacknowledged: None,
            challenge: None,
        })
    }

    /// The local tag, which identifies this leg in the peer's requests.
    pub fn tag(&self) -> &str {
        tag_of(&self.local).unwrap_or_default()
    }

    /// Takes the remote tag, the remote target and the route set from a 2xx.
    pub fn establish(&mut self, ok: &Message) {
        if let Some(to) = ok.get("To") {
            to.clone_into(&mut self.remote);
        }
        self.refresh(ok);
        self.routes = ok.routes("Record-Route");
        self.routes.reverse();
    }

    /// Target refresh (section 12.2.1.2).
    pub fn refresh(&mut self, message: &Message) {
        if let Some(contact) = message.get("Contact") {
            uri_of(contact).clone_into(&mut self.target);
        }
    }

    /// The destination of in-dialog requests: the first route, or else the remote target.
    pub fn next_hop(&self) -> SocketAddrV4 {
        let uri = self.routes.first().map_or(self.target.as_str(), String::as_str);
        if self.phase == Phase::Early { self.outbound } else { address_of(uri).unwrap_or(self.outbound) }
    }

    /// Builds an in-dialog request. Every method except ACK increments the CSeq.
    pub fn request(&mut self, method: &str) -> Message {
        if method != "ACK" {
            self.cseq += 1;
        }
        let mut request = Message::request(method, &self.target).with("Max-Forwards", "70");
        for route in &self.routes {
            request.add("Route", route);
        }
        request
            .with("From", &self.local)
            .with("To", &self.remote)
            .with("Call-ID", &self.call_id)
            .with("CSeq", &format!("{} {method}", self.cseq))
    }
}

/// The ACK for a non-2xx final response, with the response's Via and To (RFC 3261 section 17.1.1.3).
pub fn ack_of_failure(response: &Message, uri: &str) -> Message {
    let mut ack = Message::request("ACK", uri).with("Max-Forwards", "70");
    for name in ["Via", "From", "To", "Call-ID"] {
        ack.add(name, response.get(name).unwrap_or_default());
    }
    let number = response.cseq().map_or(0, |(number, _)| number);
    ack.with("CSeq", &format!("{number} ACK"))
}
