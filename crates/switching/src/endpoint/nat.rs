//! NAT detection and symmetric signalling (`rport`): where to send responses and requests to a UDP peer.
//!
//! Most phones send and listen on one port. Others (Cisco 79xx, gateways) send from any port and listen where their
//! `Via` and `Contact` say. Tandem trusts those headers only if they contain the packet's source IP address. Behind
//! NAT, only the source address and port are reachable.

use std::net::SocketAddr;

use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_sip::via::Rport;
use tandem_state::Flow;

/// The default for a URI or `Via` without a port.
pub(crate) const DEFAULT_PORT: u16 = 5060;

/// The flow for responses to a request (RFC 3261 section 18.2.2, RFC 3581 section 4).
pub(crate) fn response_flow(flow: Flow, request: &Message) -> Flow {
    let via = request.via_top();
    if flow.is_connection() || via.rport != Rport::Absent || !via.is_from(flow.remote.ip()) {
        return flow;
    }
    Flow { remote: via.response_address(flow.remote), ..flow }
}

/// The flow for later requests to the sender's Contact.
pub(crate) fn request_flow(flow: &Flow, request: &Message, contact: &str) -> Flow {
    if flow.is_connection() {
        return flow.clone();
    }
    let contact = address_of(contact).filter(|address| address.ip() == flow.remote.ip());
    match contact {
        Some(remote) if !is_behind_nat(flow, request) => Flow { remote, ..flow.clone() },
        Some(_) | None => flow.clone(),
    }
}

/// Whether a UDP request has come from another address than its `Via` names.
pub(crate) fn is_behind_nat(flow: &Flow, request: &Message) -> bool {
    let via = request.via_top();
    !via.is_from(flow.remote.ip()) || via.port.unwrap_or(DEFAULT_PORT) != flow.remote.port()
}

/// The socket address of a URI whose host is an IP address.
pub(crate) fn address_of(uri: &str) -> Option<SocketAddr> {
    let uri = Uri::parse(uri).ok()?;
    Some(SocketAddr::new(uri.ip()?, uri.port.unwrap_or(DEFAULT_PORT)))
}

#[cfg(test)]
mod tests {
    use tandem_state::{NodeId, Transport};

    use super::*;

    fn flow(transport: Transport) -> Flow {
        let (local, remote) = ("192.0.2.1:5060".parse().unwrap(), "192.0.2.7:49152".parse().unwrap());
        Flow { node: NodeId(1), transport, local, remote, connection: 0 }
    }

    /// The destination ports for responses and for requests.
    fn destination_ports(via: &str, contact: &str, transport: Transport) -> (u16, u16) {
        let request = format!(
            "REGISTER sip:acme.example SIP/2.0\r\nVia: SIP/2.0/UDP {via};branch=z9hG4bK1\r\nTo: <sip:1@a>\r\n\
             From: <sip:1@a>;tag=1\r\nCall-ID: 1\r\nCSeq: 1 REGISTER\r\n\r\n"
        );
        let request = Message::parse(request.into()).unwrap();
        let responses = response_flow(flow(transport), &request);
        let requests = request_flow(&responses, &request, contact);
        (responses.remote.port(), requests.remote.port())
    }

    #[test]
    fn via_and_contact_ports_are_used_unless_the_phone_is_behind_nat() {
        let udp = |via: &str, contact: &str| destination_ports(via, contact, Transport::Udp);
        assert_eq!(udp("192.0.2.7:5060", "sip:1@192.0.2.7"), (5060, 5060));
        assert_eq!(udp("192.0.2.7", "sip:1@192.0.2.7:5070"), (5060, 5070));
        assert_eq!(udp("192.0.2.7:49152;rport", "sip:1@192.0.2.7:5070"), (49_152, 5070));
        assert_eq!(
            udp("192.0.2.7:5060;rport", "sip:1@192.0.2.7:5060"),
            (49_152, 49_152),
            "NAT changed the port"
        );
        assert_eq!(udp("10.0.0.7:5060", "sip:1@10.0.0.7:5060"), (49_152, 49_152));
        assert_eq!(
            udp("192.0.2.7:5060", "sip:1@192.0.2.9:5060"),
            (5060, 5060),
            "nothing is sent to a third party"
        );
        assert_eq!(destination_ports("192.0.2.7:5060", "sip:1@192.0.2.7", Transport::Tcp), (49_152, 49_152));
    }
}
