//! The next hop of a request within a carrier's dialog: its first `Route`, or else its Request-URI (RFC 3261 section
//! 12.2.1.1). The carrier writes both, so the trunk's `dialog_hosts` limits where they can lead.

use std::net::{IpAddr, SocketAddr};

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::uri::Uri;
use tandem_state::config::DialogHosts;
use tandem_state::{Flow, Transport};

use super::TrunkLine;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::endpoint::relay::flow_behind;

/// `None` leaves the message on the `known` flow, as for a host name, which a call cannot resolve. A TCP flow without a
/// connection number asks the node to open one.
pub(crate) fn next_hop(line: &TrunkLine, known: &Flow, request: &Message) -> Option<Flow> {
    request.to().tag().filter(|_| request.is_request() && *request.method() != Method::Cancel)?;
    let routes: Vec<String> = request.values(Header::Route).map(str::to_owned).collect();
    let uri = match request.routes(Header::Route).next() {
        // The former cluster of a moved tenant takes its requests only at the address that it has sent from.
        Some(_) if flow_behind(&routes).is_some() => return None,
        Some(route) if route.parse_uri().ok()?.is_loose_router() => route.parse_uri().ok()?,
        // A strict router is in the Request-URI (section 8.1.2).
        _ => Uri::parse(request.request_uri()).ok()?,
    };
    let remote = SocketAddr::new(uri.ip()?, uri.port.unwrap_or(DEFAULT_PORT));
    let (host, known_host) = (remote.ip(), known.remote.ip());
    let is_carriers = host == known_host || line.networks.iter().any(|network| network.contains(host));
    let is_allowed = match line.dialog_hosts {
        DialogHosts::From => is_carriers,
        DialogHosts::Any => {
            is_carriers || reach_of(host).is_some_and(|reach| Some(reach) >= reach_of(known_host))
        }
        DialogHosts::Proxy => false,
    };
    let transport = uri.transport().unwrap_or("udp").to_ascii_lowercase();
    let has_transport = match known.transport {
        Transport::Udp => transport == "udp",
        Transport::Tcp => transport == "tcp" && host != known_host,
        _ => false,
    };
    let is_usable = has_transport && host.is_ipv4() == known_host.is_ipv4() && remote != known.local;
    (is_allowed && is_usable).then(|| Flow { remote, connection: 0, ..known.clone() })
}

/// A carrier may name a host that is at least as public as itself. So none leads into the provider's own network.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    Machine,
    Private,
    Public,
}

fn reach_of(host: IpAddr) -> Option<Reach> {
    let (is_link_local, is_private) = match host.to_canonical() {
        IpAddr::V4(four) => {
            let [first, second, ..] = four.octets();
            (
                four.is_link_local() || four.is_broadcast(),
                four.is_private() || (first == 100 && second >> 6 == 1),
            )
        }
        IpAddr::V6(six) => (six.is_unicast_link_local(), six.is_unique_local()),
    };
    match host.to_canonical() {
        host if is_link_local || host.is_multicast() || host.is_unspecified() => None,
        host if host.is_loopback() => Some(Reach::Machine),
        _ if is_private => Some(Reach::Private),
        _ => Some(Reach::Public),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    fn destination(hosts: DialogHosts, transport: Transport, contact: &str, route: &str) -> String {
        let line = TrunkLine {
            networks: vec!["192.0.2.0/28".parse().unwrap()],
            dialog_hosts: hosts,
            ..TrunkLine::empty()
        };
        let route = if route.is_empty() { String::new() } else { format!("Route: <{route}>\r\n") };
        let bye = format!(
            "BYE {contact} SIP/2.0\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\n{route}From: <sip:1@h>;tag=1\r\n\
             To: <sip:2@h>;tag=2\r\nCall-ID: 1\r\nCSeq: 2 BYE\r\n\r\n"
        );
        let known = Flow { transport, remote: "192.0.2.1:5060".parse().unwrap(), ..fixture::flow(0) };
        next_hop(&line, &known, &Message::parse(bye.into()).unwrap()).unwrap_or(known).remote.to_string()
    }

    #[test]
    fn a_request_goes_to_the_first_route_or_the_contact_where_the_trunk_allows_it() {
        use DialogHosts::{Any, From, Proxy};
        use Transport::{Tcp, Tls, Udp};
        const PROXY: &str = "192.0.2.1:5060";
        for (hosts, transport, contact, route, expected) in [
            (From, Udp, "sip:gw@192.0.2.7:5080", "", "192.0.2.7:5080"),
            (From, Udp, "sip:gw@10.0.0.7", "sip:192.0.2.2;lr", "192.0.2.2:5060"),
            (From, Udp, "sip:strict@192.0.2.2", "sip:gw@192.0.2.7", "192.0.2.2:5060"),
            (From, Udp, "sip:gw@192.0.2.7", "sip:sbc.example;lr", PROXY),
            (From, Udp, "sip:gw@198.51.100.7", "", PROXY),
            (From, Udp, "sip:gw@192.0.2.7;transport=tcp", "", PROXY),
            (From, Tcp, "sip:gw@192.0.2.7;transport=TCP", "", "192.0.2.7:5060"),
            (From, Tcp, "sip:gw@192.0.2.1:5080;transport=tcp", "", PROXY),
            (From, Tls, "sips:gw@192.0.2.7", "", PROXY),
            (Any, Udp, "sip:gw@198.51.100.7", "", "198.51.100.7:5060"),
            (Any, Udp, "sip:gw@10.0.0.7", "", PROXY),
            (Any, Udp, "sip:gw@127.0.0.1:22", "", PROXY),
            (Any, Udp, "sip:gw@169.254.0.9", "", PROXY),
            (Proxy, Udp, "sip:gw@192.0.2.7", "", PROXY),
        ] {
            assert_eq!(
                destination(hosts, transport, contact, route),
                expected,
                "{hosts:?} {contact} {route}"
            );
        }
    }
}
