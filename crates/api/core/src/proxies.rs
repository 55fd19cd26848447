//! Reads what reverse proxies say about a request's client (RFC 7239, and the `X-Forwarded-*` headers).

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::http::{HeaderMap, header};
use tandem_state::config::Network;

const FOR: &str = "x-forwarded-for";

/// The networks of `api.trusted_proxies`.
#[derive(Debug, Clone, Default)]
pub struct TrustedProxies(Arc<[Network]>);

impl TrustedProxies {
    pub(crate) fn new(networks: &[Network]) -> TrustedProxies {
        TrustedProxies(networks.into())
    }

    pub(crate) fn has(&self, address: IpAddr) -> bool {
        self.0.iter().any(|network| network.contains(address))
    }

    /// The client that a trusted proxy names. A proxy passes on the header that it does not write itself, so a client
    /// can forge that one. Two headers that disagree therefore name nobody.
    pub(crate) fn client(&self, peer: IpAddr, headers: &HeaderMap) -> Option<IpAddr> {
        if !self.has(peer) {
            return None;
        }
        let standard = self
            .first_untrusted(values(headers, header::FORWARDED.as_str()).map(|hop| parameter(hop, "for")));
        let usual = self.first_untrusted(values(headers, FOR).map(Some));
        match (headers.contains_key(header::FORWARDED), headers.contains_key(FOR)) {
            (true, true) => usual.filter(|_| usual == standard),
            _ => usual.or(standard),
        }
    }

    /// Each proxy appends its peer, so the list is true from its end up to the first address that is no proxy's.
    fn first_untrusted<'a>(&self, hops: impl DoubleEndedIterator<Item = Option<&'a str>>) -> Option<IpAddr> {
        let mut client = None;
        for hop in hops.rev() {
            let address = address_of(hop?)?;
            client = Some(address);
            if !self.has(address) {
                break;
            }
        }
        client
    }
}

/// Whether a reverse proxy has marked the request.
pub fn is_proxied(headers: &HeaderMap) -> bool {
    headers.contains_key(header::FORWARDED) || headers.contains_key(FOR)
}

/// Whether a proxy says that its client has used HTTPS. A client that forges this only makes its own cookies `Secure`.
pub fn says_https(headers: &HeaderMap) -> bool {
    let standard = values(headers, header::FORWARDED.as_str()).filter_map(|hop| parameter(hop, "proto"));
    standard
        .chain(values(headers, "x-forwarded-proto"))
        .any(|scheme| scheme.eq_ignore_ascii_case("https") || scheme == "wss")
}

fn values<'a>(headers: &'a HeaderMap, name: &str) -> impl DoubleEndedIterator<Item = &'a str> + use<'a> {
    // A client's bytes before the proxy's own value must not hide that value.
    let parts =
        headers.get_all(name).into_iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b','));
    parts.map(|part| str::from_utf8(part).unwrap_or_default().trim())
}

fn parameter<'a>(hop: &'a str, wanted: &str) -> Option<&'a str> {
    let mut pairs = hop.split(';').filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| name.eq_ignore_ascii_case(wanted)).map(|(_, value)| value.trim_matches('"'))
}

/// Reads an address with or without brackets and a port.
fn address_of(text: &str) -> Option<IpAddr> {
    let bare = text.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    bare.or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip())).map(|address| address.to_canonical())
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderName, HeaderValue};

    use super::*;

    fn headers(lines: &str) -> HeaderMap {
        let pairs = lines.lines().map(|line| line.split_once(": ").unwrap());
        let pair = |(name, value): (&str, &str)| {
            (name.parse::<HeaderName>().unwrap(), HeaderValue::from_bytes(value.as_bytes()).unwrap())
        };
        pairs.map(pair).collect()
    }

    #[test]
    fn only_a_trusted_proxy_names_the_client() {
        let proxies = TrustedProxies::new(&["10.0.0.0/24".parse().unwrap()]);
        for (peer, lines, client) in [
            ("10.0.0.1", "X-Forwarded-For: 192.0.2.7", "192.0.2.7"),
            ("::ffff:10.0.0.1", "X-Forwarded-For: 192.0.2.7:50112", "192.0.2.7"),
            ("10.0.1.1", "X-Forwarded-For: 192.0.2.7", ""),
            ("10.0.0.1", "", ""),
            ("10.0.0.1", "X-Forwarded-For: 203.0.113.9, 192.0.2.7, 10.0.0.2", "192.0.2.7"),
            ("10.0.0.1", "X-Forwarded-For: 203.0.113.9\nX-Forwarded-For: 192.0.2.7", "192.0.2.7"),
            ("10.0.0.1", "X-Forwarded-For: gefälscht, 192.0.2.7", "192.0.2.7"),
            ("10.0.0.1", "X-Forwarded-For: 192.0.2.7, unknown", ""),
            ("10.0.0.1", "X-Forwarded-For: 10.0.0.9", "10.0.0.9"),
            ("10.0.0.1", "Forwarded: for=203.0.113.9, proto=https;For=\"[2001:db8::7]:4711\"", "2001:db8::7"),
            ("10.0.0.1", "Forwarded: for=192.0.2.7\nX-Forwarded-For: 192.0.2.7", "192.0.2.7"),
            ("10.0.0.1", "Forwarded: for=203.0.113.9\nX-Forwarded-For: 192.0.2.7", ""),
        ] {
            assert_eq!(
                proxies.client(peer.parse().unwrap(), &headers(lines)),
                client.parse().ok(),
                "{lines}"
            );
        }
    }

    #[test]
    fn either_header_says_that_the_client_has_used_https() {
        let lines =
            ["X-Forwarded-Proto: https", "Forwarded: for=192.0.2.7;proto=https", "X-Forwarded-Proto: http"];
        assert_eq!(lines.map(|line| says_https(&headers(line))), [true, true, false]);
    }
}
