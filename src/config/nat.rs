//! The addresses of a node behind 1:1 NAT.

use std::net::{IpAddr, SocketAddr};

use serde::Deserialize;
use tandem_state::nodes::nat::{AddressPair, Nat};

use super::addresses::RtpAddress;
use super::file::SipTable;

/// An entry of `service.addresses`. Both addresses are the same without NAT.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(try_from = "toml::Value")]
pub(super) struct ServiceEntry(pub(super) AddressPair);

impl TryFrom<toml::Value> for ServiceEntry {
    type Error = &'static str;

    fn try_from(value: toml::Value) -> Result<ServiceEntry, Self::Error> {
        let address = |value: Option<&toml::Value>| value?.as_str()?.parse::<IpAddr>().ok();
        let both = match value.as_table() {
            Some(table) if table.len() == 2 => address(table.get("local")).zip(address(table.get("public"))),
            _ => address(Some(&value)).map(|address| (address, address)),
        };
        match both {
            Some((local, public)) if local.is_ipv4() == public.is_ipv4() => {
                Ok(ServiceEntry(AddressPair { local, public }))
            }
            _ => Err(
                "give an IP address, or two of one family: { local = \"10.0.0.11\", public = \"192.0.2.11\" }",
            ),
        }
    }
}

/// The node's NAT. The error is the offending key and the reason.
pub(super) fn of(
    sip: &SipTable,
    rtp: RtpAddress<IpAddr>,
    service: &[AddressPair],
) -> Result<Nat, (&'static str, &'static str)> {
    let is_mapped = |pair: &AddressPair| pair.local != pair.public;
    let own = AddressPair { local: rtp.listen, public: rtp.advertise };
    let mut pairs: Vec<AddressPair> = service.iter().copied().filter(is_mapped).collect();
    let is_repeated = |pair: &AddressPair| {
        service.iter().filter(|other| other.local == pair.local || other.public == pair.public).count() > 1
    };
    if pairs.iter().any(is_repeated) {
        return Err(("service.addresses", "each pair needs a `local` and a `public` address of its own"));
    }
    if !is_mapped(&own) && pairs.iter().any(|pair| pair.local.is_ipv4() == own.local.is_ipv4()) {
        return Err((
            "rtp.advertise",
            "must be the node's own public address, because [service] is behind NAT",
        ));
    }
    if pairs.iter().any(|pair| pair.public == own.public) {
        return Err(("rtp.advertise", "must differ from the service addresses, which move to other nodes"));
    }
    pairs.extend(Some(own).filter(is_mapped));
    if sip.local_networks.len() > Nat::ENTRIES_MAX {
        return Err(("sip.local_networks", "must name at most 32 networks"));
    }
    let mut listeners = sip.udp.iter().chain(&sip.tcp).map(SocketAddr::ip).chain([rtp.listen]);
    if !sip.local_networks.is_empty() && listeners.any(|address| address.is_unspecified()) {
        return Err((
            "sip.local_networks",
            "needs the node's own address in sip.udp, sip.tcp and rtp.listen",
        ));
    }
    Ok(Nat { pairs, local_networks: sip.local_networks.clone() })
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    const PAIR: &str = "{ local = '10.0.0.11', public = '192.0.2.11' }";
    const OWN: &str = "advertise = '192.0.2.1'";

    fn parse(rtp: &str, addresses: &str) -> Result<Config, String> {
        let text = format!(
            "[node]\nname = 'n1'\n[sip]\nudp = ['10.0.0.1:5060']\nlocal_networks = ['10.0.0.0/16']\n[rtp]\n{rtp}\n\
             [service]\naddresses = [{addresses}]\ncommand = 'move'\n"
        );
        Config::parse(&text, "/t.toml".into()).map_err(|error| format!("{error:#}"))
    }

    #[test]
    fn a_pair_is_advertised_by_its_public_address_and_moved_by_its_local_one() {
        let config = parse(OWN, &format!("{PAIR}, '2001:db8::11'")).unwrap();
        assert_eq!(config.sip_advertise, "192.0.2.11");
        assert_eq!(format!("{:?}", config.service.as_ref().unwrap().addresses), "[10.0.0.11, 2001:db8::11]");
        let nat = config.phone_access().unwrap().nat.unwrap();
        let pairs: Vec<String> =
            nat.pairs.iter().map(|pair| format!("{}>{}", pair.local, pair.public)).collect();
        assert_eq!(pairs, ["10.0.0.11>192.0.2.11", "10.0.0.1>192.0.2.1"]);
        assert!(nat.is_inside([10, 0, 7, 7].into()));
    }

    #[test]
    fn addresses_that_would_leave_calls_silent_are_refused() {
        for (rtp, addresses, expected) in [
            ("", PAIR, "rtp.advertise: must be the node's own public address"),
            ("advertise = '192.0.2.11'", PAIR, "rtp.advertise: must differ"),
            ("listen = '0.0.0.0'\nadvertise = '192.0.2.1'", PAIR, "sip.local_networks: needs"),
            (OWN, "{ local = '10.0.0.11' }", "give an IP address, or two"),
            (OWN, "{ local = '10.0.0.11', public = '2001:db8::1' }", "give an IP address, or two"),
            (OWN, "{ local = '10.0.0.11', public = '0.0.0.0' }", "service.addresses: phones can't reach"),
            (OWN, "{ local = '10.0.0.1', public = '192.0.2.11' }", "service.addresses: must differ"),
        ] {
            let error = parse(rtp, addresses).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn two_pairs_cannot_share_an_address() {
        for other in
            ["local = '10.0.0.12', public = '192.0.2.11'", "local = '10.0.0.11', public = '192.0.2.12'"]
        {
            let error = parse(OWN, &format!("{PAIR}, {{ {other} }}")).unwrap_err();
            assert!(error.contains("service.addresses: each pair needs"), "{error}");
        }
        assert!(parse(OWN, "'10.0.0.11', '10.0.0.11'").is_ok(), "released versions accept it");
    }
}
