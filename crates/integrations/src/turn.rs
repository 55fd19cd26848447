//! TURN servers (RFC 8656), which relay the media of browsers that have no UDP path to a node. The servers share a
//! secret with the nodes, from which both derive short-lived credentials. coturn calls that `use-auth-secret`.

mod probe;
mod stun;

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};
use std::str::FromStr;

use base64::Engine as _;
use ring::hmac;
use tandem_state::TenantId;

pub use self::probe::ProbeError;

/// The URL of a TURN server (RFC 7065).
#[derive(Debug, Clone, PartialEq, Eq, serde::Deserialize)]
#[serde(try_from = "String")]
pub struct TurnUrl {
    text: String,
    host: String,
    port: u16,
    transport: Transport,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Transport {
    Udp,
    Tcp,
    Tls,
}

/// The name under which a TURN server counts allocations for its quota.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TurnUser {
    /// All browser phones of a tenant.
    Tenant(TenantId),
    /// All line tests.
    LineTests,
    /// The nodes' own checks.
    Probe,
}

/// The long-term credentials of a TURN client.
pub struct TurnCredentials {
    /// The expiry in Unix seconds, a colon, and the [`TurnUser`].
    pub username: String,
    /// The HMAC-SHA1 of the user name, in Base64.
    pub password: String,
}

/// A node's TURN servers, with their secret.
pub struct Turn {
    urls: Vec<TurnUrl>,
    secret: hmac::Key,
    lifetime_s: u32,
}

impl Turn {
    /// Credentials are valid for at most `lifetime_s`, and for at least three quarters of it.
    pub fn new(urls: Vec<TurnUrl>, secret: &str, lifetime_s: u32) -> Turn {
        Turn {
            urls,
            secret: hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret.as_bytes()),
            lifetime_s,
        }
    }

    /// The servers, in the configured order.
    pub fn urls(&self) -> &[TurnUrl] {
        &self.urls
    }

    /// Fresh credentials. They use the wall clock, because the TURN server does.
    pub fn credentials(&self, user: TurnUser) -> TurnCredentials {
        self.credentials_at(user, jiff::Timestamp::now().as_second())
    }

    /// The expiry moves in steps, so that a browser that polls seldom has to reconfigure its calls.
    fn credentials_at(&self, user: TurnUser, now_s: i64) -> TurnCredentials {
        let lifetime_s = i64::from(self.lifetime_s);
        let expires_s = now_s - now_s.rem_euclid((lifetime_s / 4).max(1)) + lifetime_s;
        let username = match user {
            TurnUser::Tenant(tenant) => format!("{expires_s}:tenant-{}", tenant.0),
            TurnUser::LineTests => format!("{expires_s}:line-tests"),
            TurnUser::Probe => format!("{expires_s}:probe"),
        };
        let password =
            base64::engine::general_purpose::STANDARD.encode(hmac::sign(&self.secret, username.as_bytes()));
        TurnCredentials { username, password }
    }

    /// Checks that the server accepts fresh credentials, and would relay to `peer`. The error says what failed.
    pub async fn probe(&self, url: &TurnUrl, peer: IpAddr) -> Result<(), ProbeError> {
        probe::run(url, &self.credentials(TurnUser::Probe), peer).await
    }
}

/// A text that is not a TURN URL of RFC 7065.
#[derive(Debug, thiserror::Error)]
#[error("give a URL such as \"turns:turn.example.net:443\" or \"turn:turn.example.net:3478?transport=tcp\"")]
pub struct InvalidTurnUrl;

impl FromStr for TurnUrl {
    type Err = InvalidTurnUrl;

    /// A browser refuses to create a connection if one URL is malformed, so this accepts only what browsers do.
    fn from_str(text: &str) -> Result<TurnUrl, InvalidTurnUrl> {
        parse(text).ok_or(InvalidTurnUrl)
    }
}

fn parse(text: &str) -> Option<TurnUrl> {
    let (scheme, rest) = text.split_once(':')?;
    let (address, query) =
        rest.split_once('?').map_or((rest, None), |(address, query)| (address, Some(query)));
    let (transport, default_port) = match (scheme, query) {
        ("turn", None | Some("transport=udp")) => (Transport::Udp, 3478),
        ("turn", Some("transport=tcp")) => (Transport::Tcp, 3478),
        ("turns", None | Some("transport=tcp")) => (Transport::Tls, 5349),
        _ => return None,
    };
    let is_number = |port: &str| port.bytes().all(|b| b.is_ascii_digit());
    let (host, port) = match address.rsplit_once(':').filter(|(_, port)| is_number(port)) {
        Some((host, port)) => (host, port.parse::<u16>().ok().filter(|port| *port != 0)?),
        None => (address, default_port),
    };
    let is_name = !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-.".contains(&b));
    let host = match is_name {
        true => host.to_owned(),
        false => host.strip_prefix('[')?.strip_suffix(']')?.parse::<Ipv6Addr>().ok()?.to_string(),
    };
    Some(TurnUrl { text: text.to_owned(), host, port, transport })
}

impl TryFrom<String> for TurnUrl {
    type Error = InvalidTurnUrl;

    fn try_from(text: String) -> Result<TurnUrl, InvalidTurnUrl> {
        text.parse()
    }
}

impl fmt::Display for TurnUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_has_the_defaults_of_rfc_7065() {
        for (text, host, port, transport) in [
            ("turn:turn.example", "turn.example", 3478, Transport::Udp),
            ("turn:192.0.2.1:443?transport=tcp", "192.0.2.1", 443, Transport::Tcp),
            ("turns:turn.example:443", "turn.example", 443, Transport::Tls),
            ("turns:[2001:db8::1]?transport=tcp", "2001:db8::1", 5349, Transport::Tls),
            ("turn:[2001:db8::1]:80", "2001:db8::1", 80, Transport::Udp),
        ] {
            assert_eq!(parse(text), Some(TurnUrl { text: text.into(), host: host.into(), port, transport }));
        }
    }

    #[test]
    fn a_url_that_browsers_cannot_use_is_refused() {
        let wrong = "stun:a turn: turn://a turn:a: turn:a:0 turn:a:65536 turn:ann@a turn:2001:db8::1 a:443 \
                     turns:a?transport=udp turn:a?transport=tls turn:a?";
        for text in wrong.split(' ') {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn credentials_name_the_tenant_and_change_four_times_in_a_lifetime() {
        let turn = Turn::new(Vec::new(), "a-secret-of-the-turn-server", 3600);
        let at = |now_s| turn.credentials_at(TurnUser::Tenant(TenantId(7)), now_s);
        assert_eq!(at(1_800_000_899).username, "1800003600:tenant-7");
        assert_eq!(at(1_800_000_900).username, "1800004500:tenant-7");
        // From `openssl dgst -sha1 -hmac SECRET -binary | base64`.
        assert_eq!(at(1_800_000_000).password, "0otEmT6cryx8D8GYdbyM7UbqZQY=");
    }
}
