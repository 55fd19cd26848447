//! Follows a carrier's 3xx to another of its gateways (RFC 3261 section 8.1.3.4).
//!
//! The call keeps its trunk, credentials and price. So a Contact counts only if its host is the carrier's own and its
//! number is the one that was dialled: a callee's forward to a premium number must not be billed as a local call. A name
//! without digits, such as that of an announcement, leads to no other number.

use std::cmp::Reverse;
use std::net::SocketAddr;
use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::name_addr::NameAddr;
use tandem_sip::uri::Uri;
use tandem_state::{Flow, Transport};

use super::TrunkLine;
use crate::endpoint::nat::DEFAULT_PORT;
use crate::routing::Target;

/// How many redirects in a row are followed.
pub(super) const REDIRECTS_MAX: u8 = 2;
/// How many Contacts of one response are tried.
const CONTACTS_MAX: usize = 3;
/// A carrier may write the number without its country code, which has up to three digits.
const COUNTRY_CODE_MAX: usize = 3;

/// The targets to try, best first, after `tried` has redirected a call to `number`.
pub(crate) fn redirect_targets(tried: &Target, number: &str, response: &Message) -> Vec<Target> {
    let Some(line) = tried.trunk_line.as_deref().filter(|line| line.redirects_left > 0) else {
        return Vec::new();
    };
    let significant =
        number.strip_prefix('+').and_then(|digits| digits.get(COUNTRY_CODE_MAX..)).unwrap_or(number);
    let next_line = Arc::new(TrunkLine { redirects_left: line.redirects_left - 1, ..line.clone() });
    let target = |contact: &NameAddr<'_>| {
        let is_same_call =
            |user: &str| user.ends_with(significant) || !user.contains(|c: char| c.is_ascii_digit());
        let uri =
            contact.parse_uri().ok().filter(|uri| uri.number().is_some_and(|user| is_same_call(&user)))?;
        let flow = flow_to(tried, line, &uri)?;
        let contact = contact.uri.split('?').next()?.to_owned();
        let is_new = flow != tried.flow || contact != tried.contact;
        let is_allowed = flow.transport == Transport::Tls || contact.starts_with("sip:");
        (is_new && is_allowed).then(|| Target {
            flow,
            contact,
            trunk_line: Some(Arc::clone(&next_line)),
            ..tried.clone()
        })
    };
    let mut contacts: Vec<NameAddr<'_>> = response.routes(Header::Contact).collect();
    contacts.sort_by_key(|contact| Reverse(contact.q_thousandths()));
    contacts.iter().filter_map(target).take(CONTACTS_MAX).collect()
}

/// The flow to a Contact of the carrier. A call cannot open a connection, so only UDP reaches another address.
fn flow_to(tried: &Target, line: &TrunkLine, uri: &Uri<'_>) -> Option<Flow> {
    let flow = &tried.flow;
    let Some(ip) = uri.ip() else {
        let is_same_host =
            Uri::parse(&tried.contact).is_ok_and(|own| own.host.eq_ignore_ascii_case(uri.host));
        return is_same_host.then(|| flow.clone());
    };
    if flow.is_connection() {
        return (ip == flow.remote.ip() && uri.port.is_none_or(|port| port == flow.remote.port()))
            .then(|| flow.clone());
    }
    let is_carriers = ip == flow.remote.ip() || line.networks.iter().any(|network| network.contains(ip));
    let is_udp = uri.transport().is_none_or(|transport| transport.eq_ignore_ascii_case("udp"));
    let remote = SocketAddr::new(ip, uri.port.unwrap_or(DEFAULT_PORT));
    let is_usable = is_carriers && is_udp && ip.is_ipv4() == flow.remote.is_ipv4() && remote != flow.local;
    is_usable.then(|| Flow { remote, ..flow.clone() })
}

#[cfg(test)]
mod tests {
    use tandem_state::config::Trunk;

    use super::*;
    use crate::fixture;
    use crate::routing::trunks::trunk_line;

    fn followed(settings: &str, contacts: &str) -> Vec<String> {
        let trunk: Trunk =
            serde_json::from_str(&format!(r#"{{"from": ["192.0.2.0/28"]{settings}}}"#)).unwrap();
        let plain = Target::new(fixture::flow(0), String::new(), "sip:+447700900123@192.0.2.1".into());
        let tried = Target { trunk_line: Some(Arc::new(trunk_line(&fixture::state(), &trunk))), ..plain };
        let text = format!(
            "SIP/2.0 302 Moved\r\nVia: SIP/2.0/UDP h;branch=z9hG4bK1\r\nFrom: <sip:1@h>;tag=1\r\n\
             To: <sip:2@h>;tag=2\r\nCall-ID: 1\r\nCSeq: 1 INVITE\r\nContact: {contacts}\r\n\r\n"
        );
        let targets = redirect_targets(&tried, "+447700900123", &Message::parse(text.into()).unwrap());
        targets.iter().map(|target| target.flow.remote.to_string()).collect()
    }

    #[test]
    fn the_carriers_own_gateways_are_tried_in_its_order() {
        let contacts = "<sip:07700900123@192.0.2.2>;q=0.5, <sip:+447700900123@192.0.2.3:5070>;q=0.9";
        assert_eq!(followed("", contacts), ["192.0.2.3:5070", "192.0.2.2:5060"]);
        assert!(followed(r#", "follow_redirects": false"#, contacts).is_empty());
        assert_eq!(followed("", "<sip:not-in-service@192.0.2.1>"), ["192.0.2.1:5060"]);
    }

    #[test]
    fn another_host_another_number_and_the_same_target_are_not_tried() {
        for contact in [
            "<sip:+447700900123@198.51.100.7>",
            "<sip:+447700900123@elsewhere.example>",
            "<sip:+449098790123@192.0.2.2>",
            "<sip:+447700900123@192.0.2.1>",
        ] {
            assert!(followed("", contact).is_empty(), "{contact}");
        }
    }
}
