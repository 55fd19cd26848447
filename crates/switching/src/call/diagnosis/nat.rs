//! Judges the media address in a party's SDP. The result explains missing audio, and is no fault by itself: latching
//! overcomes a wrong address once the party's RTP arrives.

use std::net::{IpAddr, SocketAddr};

use tandem_sip::sdp::Sdp;

/// The parts of a party's signalling that hold addresses.
pub(super) struct Signalling<'a> {
    pub(super) sdp: &'a str,
    /// The source of its SIP messages.
    pub(super) source: SocketAddr,
    /// SIP is not encrypted, so a router can rewrite it.
    pub(super) is_readable: bool,
    pub(super) contact: &'a str,
    /// Empty unless the party chose it.
    pub(super) call_id: &'a str,
}

/// The judgement of an SDP address.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Addressing {
    #[default]
    Plausible,
    /// The address is private, and SIP comes from another network.
    Private { sdp: SocketAddr, source: SocketAddr },
    /// The address is the NAT's, but `field` still has the party's own.
    Rewritten { sdp: SocketAddr, own: IpAddr, field: &'static str },
}

impl Signalling<'_> {
    pub(super) fn addressing(&self) -> Addressing {
        Sdp::parse(self.sdp).ok().and_then(|sdp| self.judge(&sdp)).unwrap_or_default()
    }

    fn judge(&self, sdp: &Sdp) -> Option<Addressing> {
        let line = sdp.audio()?;
        let (host, port) = sdp.destination(line)?;
        let address = SocketAddr::new(host.parse().ok()?, port);
        if self.is_behind_nat(address.ip()) {
            return Some(Addressing::Private { sdp: address, source: self.source });
        }
        // A phone that uses STUN or ICE names both addresses on purpose. An ALG rewrites every `c=` line.
        let has_own_connection = sdp.connection.as_ref().is_some_and(|session| session.address != host);
        let is_deliberate = has_own_connection || line.attribute("candidate").is_some();
        if !self.is_readable || address.ip() != self.source.ip() || is_deliberate {
            return None;
        }
        let rtcp = line.attribute("rtcp").and_then(|value| value.rsplit(' ').next());
        let fields = [
            ("the SDP origin", sdp.origin.address.as_str()),
            ("the SDP's RTCP address", rtcp.unwrap_or_default()),
            ("the Contact header", host_of(self.contact)),
            ("the Call-ID", host_of(self.call_id)),
        ];
        fields.into_iter().find_map(|(field, text)| {
            let own =
                text.parse().ok().filter(|own: &IpAddr| !own.is_loopback() && self.is_behind_nat(*own))?;
            Some(Addressing::Rewritten { sdp: address, own, field })
        })
    }

    /// A private address counts as reachable if SIP comes from the same /16 or /48.
    fn is_behind_nat(&self, address: IpAddr) -> bool {
        match (address, self.source.ip()) {
            (IpAddr::V4(own), source) => {
                let [first, second, ..] = own.octets();
                let is_shared = first == 100 && (64..128).contains(&second);
                let is_private = own.is_private() || own.is_link_local() || own.is_loopback() || is_shared;
                let is_near = matches!(source, IpAddr::V4(source)
                    if source.octets().starts_with(&[first, second]) || (source.is_loopback() && own.is_loopback()));
                is_private && !is_near
            }
            (IpAddr::V6(own), source) => {
                let is_near =
                    matches!(source, IpAddr::V6(source) if source.to_bits() >> 80 == own.to_bits() >> 80);
                (own.is_unique_local() || own.is_unicast_link_local()) && !is_near
            }
        }
    }
}

/// The IPv4 address or name in a SIP URI or a Call-ID.
fn host_of(text: &str) -> &str {
    let rest = text.split_once('@').or_else(|| text.split_once(':')).map_or("", |(_, rest)| rest);
    rest.split([':', ';', '>']).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAT: &str = "203.0.113.7";

    fn sdp(origin: &str, connection: &str, more: &str) -> String {
        format!(
            "v=0\r\no=- 1 1 IN IP4 {origin}\r\ns=-\r\nc=IN IP4 {connection}\r\nt=0 0\r\n\
             m=audio 4000 RTP/AVP 8\r\n{more}"
        )
    }

    fn from<'a>(source: &str, sdp: &'a str) -> Signalling<'a> {
        let source = SocketAddr::new(source.parse().unwrap(), 5060);
        Signalling { sdp, source, is_readable: true, contact: "sip:101@203.0.113.7:5060", call_id: "abc" }
    }

    fn field(signalling: &Signalling<'_>) -> Option<&'static str> {
        match signalling.addressing() {
            Addressing::Rewritten { field, .. } => Some(field),
            Addressing::Plausible | Addressing::Private { .. } => None,
        }
    }

    #[test]
    fn a_private_address_is_unreachable_only_from_another_network() {
        let is_private = |source, address| {
            matches!(from(source, &sdp(address, address, "")).addressing(), Addressing::Private { .. })
        };
        for address in ["192.168.1.5", "10.1.2.3", "100.64.0.9", "127.0.0.1"] {
            assert!(is_private(NAT, address), "{address}");
        }
        assert!(!is_private("10.1.9.9", "10.1.2.3"), "a media gateway beside its SIP server");
        assert!(!is_private("127.0.5.1", "127.1.0.1"));
        assert!(!is_private(NAT, "198.51.100.1"), "a carrier's media server");
        assert!(!is_private(NAT, "0.0.0.0"), "hold");
    }

    #[test]
    fn an_alg_shows_in_a_private_address_that_it_has_missed() {
        let (origin, rtcp) =
            (sdp("192.168.1.5", NAT, ""), sdp(NAT, NAT, "a=rtcp:4001 IN IP4 192.168.1.5\r\n"));
        assert_eq!(field(&from(NAT, &origin)), Some("the SDP origin"));
        assert_eq!(field(&from(NAT, &rtcp)), Some("the SDP's RTCP address"));
        let whole = sdp(NAT, NAT, "");
        assert_eq!(field(&from(NAT, &whole)), None);
        let contact = Signalling { contact: "sip:192.168.1.5:5060;ob", ..from(NAT, &whole) };
        assert_eq!(field(&contact), Some("the Contact header"));
        assert_eq!(
            field(&Signalling { call_id: "abc@192.168.1.5", ..from(NAT, &whole) }),
            Some("the Call-ID")
        );
    }

    #[test]
    fn stun_ice_and_tls_are_not_taken_for_an_alg() {
        let stun = sdp("192.168.1.5", "192.168.1.5", "c=IN IP4 203.0.113.7\r\n");
        let ice = sdp("192.168.1.5", NAT, "a=candidate:1 1 UDP 1 192.168.1.5 4000 typ host\r\n");
        let plain = sdp("192.168.1.5", NAT, "");
        for signalling in
            [from(NAT, &stun), from(NAT, &ice), Signalling { is_readable: false, ..from(NAT, &plain) }]
        {
            assert_eq!(signalling.addressing(), Addressing::Plausible, "{}", signalling.sdp);
        }
    }
}
