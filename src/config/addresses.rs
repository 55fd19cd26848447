//! Completes the SIP and RTP addresses of `tandem.toml`, for IPv4, IPv6 or both.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use super::file::{RtpTable, SipTable};

/// The offending key and the reason.
type Refusal = (&'static str, String);

/// Where media sockets bind, and what the SDP names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RtpAddress<A> {
    pub(crate) listen: A,
    pub(crate) advertise: A,
}

/// A node's addresses, with the defaults filled in.
pub(super) struct Addresses {
    pub(super) sip_advertise: String,
    /// The address for peers of the other family. A host name serves both.
    pub(super) second_sip_address: Option<IpAddr>,
    /// IPv4, unless the node has only IPv6.
    pub(super) rtp: RtpAddress<IpAddr>,
    pub(super) rtp_ipv6: Option<RtpAddress<Ipv6Addr>>,
}

impl Addresses {
    /// `service` has the service addresses as phones see them.
    pub(super) fn of(sip: &SipTable, rtp: &RtpTable, service: &[IpAddr]) -> Result<Addresses, Refusal> {
        let listeners: Vec<IpAddr> =
            sip.udp.iter().chain(&sip.tcp).chain(&sip.tls).map(SocketAddr::ip).collect();
        let own = first_of_each_family(&listeners);
        let (sip_advertise, second_sip_address) =
            sip_hosts(sip, &listeners, &[service, own.as_slice()].concat())?;
        // Media does not use service addresses: after a takeover, a re-INVITE gives the new media address.
        let public = sip_advertise.parse::<IpAddr>().ok().into_iter().chain(second_sip_address);
        let public: Vec<IpAddr> = public.filter(|_| service.is_empty()).collect();
        let mut media = rtp_addresses(rtp, own, &public)?;
        media.sort_by_key(|address| address.listen.is_ipv6());
        let rtp = *media.first().ok_or_else(|| unknown_rtp_address("phones"))?;
        let rtp_ipv6 = media.get(1).and_then(|second| match (second.listen, second.advertise) {
            (IpAddr::V6(listen), IpAddr::V6(advertise)) => Some(RtpAddress { listen, advertise }),
            _ => None,
        });
        Ok(Addresses { sip_advertise, second_sip_address, rtp, rtp_ipv6 })
    }
}

impl SipTable {
    /// Adds `0.0.0.0` for each `::` whose port has no IPv4 listener, so that `::` alone serves both families.
    pub(super) fn with_ipv4_wildcards(mut self) -> SipTable {
        for list in [&mut self.udp, &mut self.tcp, &mut self.tls] {
            let has_ipv4 = |port: u16| list.iter().any(|at| at.is_ipv4() && at.port() == port);
            let alone = list.iter().filter(|at| at.ip() == Ipv6Addr::UNSPECIFIED && !has_ipv4(at.port()));
            let added: Vec<SocketAddr> = alone.map(|at| (Ipv4Addr::UNSPECIFIED, at.port()).into()).collect();
            list.extend(added);
        }
        self
    }
}

fn in_family_of(like: IpAddr, among: &[IpAddr]) -> Option<IpAddr> {
    among.iter().copied().find(|address| address.is_ipv4() == like.is_ipv4())
}

/// The first listener, and the first of the other family. A loopback listener, such as the default for TCP, does not
/// give a node another family.
fn first_of_each_family(listeners: &[IpAddr]) -> Vec<IpAddr> {
    let Some(first) = listeners.first().copied() else { return Vec::new() };
    let is_second =
        |other: &IpAddr| other.is_ipv4() != first.is_ipv4() && (first.is_loopback() || !other.is_loopback());
    std::iter::once(first).chain(listeners.iter().copied().find(is_second)).collect()
}

/// The advertised host, and the address for the other family. `defaults` is in order of preference.
fn sip_hosts(
    sip: &SipTable,
    listeners: &[IpAddr],
    defaults: &[IpAddr],
) -> Result<(String, Option<IpAddr>), Refusal> {
    let (first, second) = match &sip.advertise {
        Some(hosts) => (hosts.first.clone(), hosts.second),
        None => match defaults.first().filter(|address| !address.is_unspecified()) {
            Some(address) => (address.to_string(), None),
            None => {
                return Err(("sip.advertise", "must say which host phones reach this node by".to_owned()));
            }
        },
    };
    let Ok(address) = first.parse::<IpAddr>() else { return Ok((first, None)) };
    let mut listed = second.into_iter().flat_map(|second| [address, second]);
    if let Some(unserved) = listed.find(|one| in_family_of(*one, listeners).is_none()) {
        let why =
            format!("has {unserved}, but sip.udp, sip.tcp and sip.tls have no {} address", name(unserved));
        return Err(("sip.advertise", why));
    }
    let is_default = |other: &IpAddr| other.is_ipv4() != address.is_ipv4() && !other.is_unspecified();
    Ok((first, second.or_else(|| defaults.iter().copied().find(is_default))))
}

/// The media address of each family. `own` has the SIP listeners' addresses, and `public` the advertised ones.
fn rtp_addresses(
    rtp: &RtpTable,
    own: Vec<IpAddr>,
    public: &[IpAddr],
) -> Result<Vec<RtpAddress<IpAddr>>, Refusal> {
    let given = rtp.advertise.as_ref().map(|list| list.0.as_slice()).unwrap_or_default();
    let mut listen = rtp.listen.as_ref().map_or(own, |list| list.0.clone());
    let is_listed = rtp.listen.is_some() && listen.len() > 1;
    if listen == [IpAddr::from(Ipv6Addr::UNSPECIFIED)] {
        listen.push(Ipv4Addr::UNSPECIFIED.into());
    }
    if let Some(unserved) = given.iter().find(|address| in_family_of(**address, &listen).is_none()) {
        let why = format!("has {unserved}, but rtp.listen has no {} address", name(*unserved));
        return Err(("rtp.advertise", why));
    }
    // A single `advertise` means a single family, unless `listen` names both.
    let has_defaults = is_listed || given.is_empty();
    let mut addresses = Vec::new();
    for listen in listen {
        let default = in_family_of(listen, public).or((!listen.is_unspecified()).then_some(listen));
        match in_family_of(listen, given).or(default.filter(|_| has_defaults)) {
            Some(advertise) => addresses.push(RtpAddress { listen, advertise }),
            None if is_listed => return Err(unknown_rtp_address(&format!("{} phones", name(listen)))),
            None => {}
        }
    }
    Ok(addresses)
}

fn unknown_rtp_address(phones: &str) -> Refusal {
    ("rtp.advertise", format!("must say which address {phones} send media to"))
}

/// The name of an address's family.
pub(crate) fn name(address: IpAddr) -> &'static str {
    if address.is_ipv4() { "IPv4" } else { "IPv6" }
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    const BOTH: &str = "udp = ['192.0.2.1:5060', '[2001:db8::1]:5060']";
    const WILDCARD: &str = "udp = ['[::]:5060']\ntcp = []";

    fn parse(sip: &str, rtp: &str) -> Result<Config, String> {
        let text = format!("[node]\nname = 'n1'\n[sip]\n{sip}\n[rtp]\n{rtp}\n");
        Config::parse(&text, "/t.toml".into()).map_err(|error| format!("{error:#}"))
    }

    /// The advertised SIP hosts, and each RTP address as `LISTEN>ADVERTISE`.
    fn shown(sip: &str, rtp: &str) -> String {
        let config = parse(sip, rtp).unwrap();
        let second = config.second_sip_address.map(|address| format!(" {address}")).unwrap_or_default();
        let ipv6 =
            config.rtp_ipv6.map(|rtp| format!(" {}>{}", rtp.listen, rtp.advertise)).unwrap_or_default();
        format!("{}{second}; {}>{}{ipv6}", config.sip_advertise, config.rtp_listen, config.rtp_advertise)
    }

    #[test]
    fn listeners_of_both_families_make_a_dual_stack_node() {
        let media = "192.0.2.1>192.0.2.1 2001:db8::1>2001:db8::1";
        assert_eq!(shown(BOTH, ""), format!("192.0.2.1 2001:db8::1; {media}"));
        let reversed = "udp = ['[2001:db8::1]:5060', '192.0.2.1:5060']";
        assert_eq!(shown(reversed, ""), format!("2001:db8::1 192.0.2.1; {media}"));
        assert_eq!(shown(&format!("{BOTH}\nadvertise = 'sip.example'"), ""), format!("sip.example; {media}"));
        let only_ipv6 = "udp = ['[2001:db8::1]:5060']";
        assert_eq!(shown(only_ipv6, ""), "2001:db8::1; 2001:db8::1>2001:db8::1", "TCP is on 127.0.0.1");
    }

    #[test]
    fn a_single_rtp_address_means_a_single_family() {
        for rtp in ["listen = '192.0.2.1'", "advertise = ['192.0.2.1']"] {
            assert_eq!(shown(BOTH, rtp), "192.0.2.1 2001:db8::1; 192.0.2.1>192.0.2.1");
        }
        let behind_nat = "listen = ['2001:db8::1', '192.0.2.1']\nadvertise = '203.0.113.1'";
        assert!(shown(BOTH, behind_nat).ends_with("; 192.0.2.1>203.0.113.1 2001:db8::1>2001:db8::1"));
    }

    #[test]
    fn the_ipv6_wildcard_serves_each_family_that_is_advertised() {
        let four = format!("{WILDCARD}\nadvertise = '192.0.2.1'");
        assert_eq!(format!("{:?}", parse(&four, "").unwrap().sip_udp), "[[::]:5060, 0.0.0.0:5060]");
        for rtp in ["", "listen = '::'"] {
            assert_eq!(shown(&four, rtp), "192.0.2.1; 0.0.0.0>192.0.2.1");
        }
        let both = format!("{WILDCARD}\nadvertise = ['192.0.2.1', '2001:db8::1']");
        assert_eq!(shown(&both, ""), "192.0.2.1 2001:db8::1; 0.0.0.0>192.0.2.1 ::>2001:db8::1");
    }

    #[test]
    fn each_family_advertises_its_first_service_address_in_sip_only() {
        let service =
            "[service]\naddresses = ['192.0.2.11', '192.0.2.12', '2001:db8::11']\ninterface = 'eth0'";
        assert_eq!(
            shown(BOTH, service),
            "192.0.2.11 2001:db8::11; 192.0.2.1>192.0.2.1 2001:db8::1>2001:db8::1"
        );
    }

    #[test]
    fn a_wrong_list_is_refused_with_its_key() {
        for (sip, rtp, expected) in [
            (BOTH, "listen = []", "rtp.listen: give one address, or a list with one IPv4 and one IPv6"),
            (BOTH, "listen = ['192.0.2.1', '192.0.2.2']", "rtp.listen: give one address, or a list"),
            (BOTH, "listen = 4", "rtp.listen: give one address, or a list"),
            (BOTH, "advertise = '[2001:db8::1]'", "rtp.advertise: `[2001:db8::1]` is not an IP address"),
            (BOTH, "advertise = 'n4.example.net'", "is not an IP address, and this key takes no host name"),
            ("advertise = ['sip.example', '::1']", "", "sip.advertise: a host name serves both"),
            ("advertise = ['192.0.2.1', '::']", "", "sip.advertise: phones can't reach"),
            ("advertise = ['192.0.2.1', '::1']", "", "sip.advertise: has ::1, but sip.udp"),
            ("", "advertise = ['192.0.2.1', '::1']", "rtp.advertise: has ::1, but rtp.listen has no IPv6"),
            ("", "listen = ['127.0.0.1', '::']", "rtp.advertise: must say which address IPv6 phones"),
        ] {
            let error = parse(sip, rtp).unwrap_err();
            assert!(error.contains(expected), "{error}\nexpected {expected}");
        }
    }
}
