//! SIP, SIPS and tel URIs (RFC 3261 section 19.1, RFC 3966): parsing, escaping, comparison.

use std::borrow::Cow;
use std::fmt;
use std::net::{IpAddr, Ipv6Addr};

use crate::params::Params;
use crate::text::{split_before, split_once, trim};

/// Longest URI that is parsed, in bytes.
pub const URI_MAX: usize = 2048;

/// The scheme of a URI.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scheme {
    /// `sip:`
    Sip,
    /// `sips:`
    Sips,
    /// `tel:`: the number is the user, and there is no host.
    Tel,
}

/// A parsed URI, borrowed from its text. Escapes stay until a method resolves them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uri<'a> {
    pub scheme: Scheme,
    /// The user part as written (for `tel` the number), with its own `;` parameters if it has some.
    pub user: Option<&'a str>,
    /// The password, which RFC 3261 advises against.
    pub password: Option<&'a str>,
    /// Name, IPv4, or IPv6 in brackets; empty for `tel`.
    pub host: &'a str,
    /// The port, when written.
    pub port: Option<u16>,
    /// The URI parameters.
    pub params: Params<'a>,
    /// The text after `?`, as written.
    pub headers: &'a str,
}

/// Why a text is not a supported URI.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UriError {
    /// Longer than [`URI_MAX`].
    #[error("URI too long")]
    TooLong,
    /// The scheme is not sip, sips or tel. Such a request gets 416.
    #[error("unknown URI scheme")]
    Scheme,
    /// An invalid character or escape.
    #[error("bad character in URI")]
    Character,
    /// No host, or a broken one.
    #[error("bad host in URI")]
    Host,
    /// An invalid `tel` number.
    #[error("bad number in URI")]
    Number,
}

impl<'a> Uri<'a> {
    /// Parses a URI without angle brackets.
    pub fn parse(text: &'a str) -> Result<Self, UriError> {
        if text.len() > URI_MAX {
            return Err(UriError::TooLong);
        }
        let (scheme, rest) = split_once(text, b':').ok_or(UriError::Scheme)?;
        let scheme = scheme_of(scheme).ok_or(UriError::Scheme)?;
        if rest.bytes().any(|b| b <= b' ' || b == 0x7f || matches!(b, b'<' | b'>' | b'"'))
            || !has_valid_escapes(rest)
        {
            return Err(UriError::Character);
        }
        match scheme {
            Scheme::Tel => Self::tel(rest),
            Scheme::Sip | Scheme::Sips => Self::sip(scheme, rest),
        }
    }

    fn tel(rest: &'a str) -> Result<Self, UriError> {
        let (number, params) = split_before(rest, b';');
        let digits = number.strip_prefix('+').unwrap_or(number);
        let valid = |b: u8| b.is_ascii_hexdigit() || b"-.()*#".contains(&b);
        if digits.is_empty() || !digits.bytes().all(valid) {
            return Err(UriError::Number);
        }
        let params = Params::new(params);
        let user = Some(number);
        Ok(Self { scheme: Scheme::Tel, user, password: None, host: "", port: None, params, headers: "" })
    }

    fn sip(scheme: Scheme, rest: &'a str) -> Result<Self, UriError> {
        let (userinfo, rest) = match split_once(rest, b'@') {
            Some((userinfo, rest)) => (Some(userinfo), rest),
            None => (None, rest),
        };
        let (user, password) = match userinfo.map(|u| split_once(u, b':').unwrap_or((u, ""))) {
            Some((user, "")) => (Some(user), None),
            Some((user, password)) => (Some(user), Some(password)),
            None => (None, None),
        };
        if user == Some("") {
            return Err(UriError::Host);
        }
        let (rest, headers) = split_before(rest, b'?');
        let (host, params) = split_before(rest, b';');
        let (host, port) = host_port(host).ok_or(UriError::Host)?;
        let headers = headers.strip_prefix('?').unwrap_or(headers);
        Ok(Self { scheme, user, password, host, port, params: Params::new(params), headers })
    }

    /// The user with escapes resolved.
    pub fn user_text(&self) -> Option<Cow<'a, str>> {
        self.user.map(unescape)
    }

    /// The dialled string: the unescaped user part without its parameters (`+1234` for `+1234;phone-context=x`). Visual
    /// separators are removed from a telephone number (RFC 3966 section 3: `+44-20-7586` becomes `+44207586`), as are
    /// the spaces and the national prefix `(0)` that address books add.
    pub fn number(&self) -> Option<Cow<'a, str>> {
        let user = unescape(split_before(self.user?, b';').0);
        let is_separator = |c: char| matches!(c, '-' | '.' | '(' | ')' | ' ' | '/');
        let is_of_number = |c: char| c.is_ascii_digit() || matches!(c, '+' | '*' | '#') || is_separator(c);
        let is_spelled = user.contains(is_separator) && user.contains(|c: char| c.is_ascii_digit());
        if is_spelled && user.chars().all(is_of_number) {
            let user = if user.starts_with('+') { user.replace("(0)", "") } else { user.into_owned() };
            return Some(Cow::Owned(user.replace(is_separator, "")));
        }
        Some(user)
    }

    /// A URI parameter's value, `""` when it has none.
    pub fn param(&self, name: &str) -> Option<&'a str> {
        self.params.get(name)
    }

    /// The `transport` parameter.
    pub fn transport(&self) -> Option<&'a str> {
        self.param("transport")
    }

    /// True for a loose router's URI (RFC 3261 section 16.12).
    pub fn is_loose_router(&self) -> bool {
        self.params.has("lr")
    }

    /// The host as an address, when it is one.
    pub fn ip(&self) -> Option<IpAddr> {
        unbracketed(self.host).parse().ok()
    }

    /// Compares two URIs by the rules of RFC 3261 section 19.1.4.
    pub fn is_same(&self, other: &Uri<'_>) -> bool {
        self.scheme == other.scheme
            && same_opt(self.user, other.user)
            && same_opt(self.password, other.password)
            && self.is_same_host(other)
            && self.port == other.port
            && same_params(self, other)
            && same_headers(self.headers, other.headers)
    }

    /// Whether both have the same host name or IP address, in any spelling.
    pub fn is_same_host(&self, other: &Uri<'_>) -> bool {
        self.host.eq_ignore_ascii_case(other.host) || (self.ip().is_some() && self.ip() == other.ip())
    }
}

impl fmt::Display for Uri<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.scheme {
            Scheme::Sip => "sip:",
            Scheme::Sips => "sips:",
            Scheme::Tel => "tel:",
        })?;
        if let Some(user) = self.user {
            f.write_str(user)?;
            if let Some(password) = self.password {
                write!(f, ":{password}")?;
            }
            if self.scheme != Scheme::Tel {
                f.write_str("@")?;
            }
        }
        f.write_str(self.host)?;
        if let Some(port) = self.port {
            write!(f, ":{port}")?;
        }
        for (name, value) in self.params.iter() {
            write!(f, ";{name}")?;
            if let Some(value) = value {
                write!(f, "={value}")?;
            }
        }
        if self.headers.is_empty() { Ok(()) } else { write!(f, "?{}", self.headers) }
    }
}

/// Writes `sip:user@host:port`; the user is escaped, an IPv6 host gets its brackets.
pub fn sip_uri(user: Option<&str>, host: &str, port: Option<u16>) -> String {
    let user = user.map(|u| format!("{}@", escape_user(u))).unwrap_or_default();
    let port = port.map(|p| format!(":{p}")).unwrap_or_default();
    match host.parse::<Ipv6Addr>() {
        Ok(ip) => format!("sip:{user}[{ip}]{port}"),
        Err(_) => format!("sip:{user}{host}{port}"),
    }
}

/// Escapes the characters that are not allowed in a user part (RFC 3261 section 25.1).
pub fn escape_user(user: &str) -> Cow<'_, str> {
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"-_.!~*'()&=+$,;?/".contains(&b);
    if user.bytes().all(plain) {
        return Cow::Borrowed(user);
    }
    let mut escaped = String::with_capacity(user.len().saturating_mul(3));
    for byte in user.bytes() {
        if plain(byte) {
            escaped.push(char::from(byte));
        } else {
            escaped.push_str(&format!("%{byte:02X}"));
        }
    }
    Cow::Owned(escaped)
}

/// Resolves `%41` escapes; a text that would not be UTF-8 afterwards stays as it is.
pub fn unescape(text: &str) -> Cow<'_, str> {
    if !text.contains('%') {
        return Cow::Borrowed(text);
    }
    let mut out = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let Some((&byte, tail)) = rest.split_first() {
        rest = tail;
        match (byte, tail) {
            (b'%', [high, low, after @ ..]) if hex(*high).is_some() && hex(*low).is_some() => {
                out.push(hex(*high).unwrap_or(0) << 4 | hex(*low).unwrap_or(0));
                rest = after;
            }
            _ => out.push(byte),
        }
    }
    String::from_utf8(out).map_or(Cow::Borrowed(text), Cow::Owned)
}

/// `host`, `host:port`, `[v6]:port`; white space around the colon is allowed in a Via.
pub(crate) fn host_port(text: &str) -> Option<(&str, Option<u16>)> {
    let (host, port) = match text.strip_prefix('[') {
        Some(rest) => {
            let end = rest.find(']')?.checked_add(2)?;
            text.split_at_checked(end)?
        }
        None => split_before(text, b':'),
    };
    let host = trim(host);
    let port = match trim(port) {
        "" => None,
        port => Some(number(trim(port.strip_prefix(':')?))?),
    };
    is_host(host).then_some((host, port))
}

/// The host without the brackets of IPv6.
pub(crate) fn unbracketed(host: &str) -> &str {
    host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host)
}

fn is_host(host: &str) -> bool {
    if host.starts_with('[') {
        return unbracketed(host).parse::<Ipv6Addr>().is_ok();
    }
    !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'.' | b'_'))
}

fn number(port: &str) -> Option<u16> {
    if port.bytes().all(|b| b.is_ascii_digit()) { port.parse().ok() } else { None }
}

fn scheme_of(text: &str) -> Option<Scheme> {
    [("sip", Scheme::Sip), ("sips", Scheme::Sips), ("tel", Scheme::Tel)]
        .into_iter()
        .find_map(|(name, scheme)| text.eq_ignore_ascii_case(name).then_some(scheme))
}

fn has_valid_escapes(text: &str) -> bool {
    !text.contains('%')
        || text.split('%').skip(1).all(|after| {
            let mut two = after.bytes().take(2);
            two.next().and_then(hex).is_some() && two.next().and_then(hex).is_some()
        })
}

fn hex(byte: u8) -> Option<u8> {
    match byte {
        b'0'..=b'9' => Some(byte.wrapping_sub(b'0')),
        b'a'..=b'f' => Some(byte.wrapping_sub(b'a').wrapping_add(10)),
        b'A'..=b'F' => Some(byte.wrapping_sub(b'A').wrapping_add(10)),
        _ => None,
    }
}

fn same_opt(a: Option<&str>, b: Option<&str>) -> bool {
    match (a, b) {
        (Some(a), Some(b)) => a == b || unescape(a) == unescape(b),
        (None, None) => true,
        _ => false,
    }
}

/// A parameter in both must agree; `user`, `ttl`, `method`, `maddr` and `transport` must be in both or in neither.
fn same_params(a: &Uri<'_>, b: &Uri<'_>) -> bool {
    let significant = ["user", "ttl", "method", "maddr", "transport"];
    let agrees = |name: &str, one: &Uri<'_>, other: &Uri<'_>| match (one.param(name), other.param(name)) {
        (Some(here), Some(there)) => unescape(there).eq_ignore_ascii_case(&unescape(here)),
        _ => !significant.iter().any(|t| t.eq_ignore_ascii_case(name)),
    };
    a.params.iter().all(|(name, _)| agrees(name, a, b)) && b.params.iter().all(|(name, _)| agrees(name, b, a))
}

fn same_headers(a: &str, b: &str) -> bool {
    if a == b {
        return true;
    }
    let sorted = |text: &str| {
        let mut all: Vec<String> = text.split('&').map(|h| unescape(h).to_ascii_lowercase()).collect();
        all.sort_unstable();
        all
    };
    sorted(a) == sorted(b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn visual_separators_are_removed_from_numbers_but_not_from_names() {
        for (uri, number) in [
            ("sip:102;phone-context=acme.example@acme.example;user=phone", "102"),
            ("tel:+44-20-7586-6660", "+442075866660"),
            ("sip:+44(0)20%207586%206660@a", "+442075866660"),
            ("sip:+44/20/75866660@a", "+442075866660"),
            ("sip:(020)7586.6660@acme.example", "02075866660"),
            ("sip:%31%30%32@acme.example", "102"),
            ("sip:*97@acme.example", "*97"),
            ("sip:jean-luc@acme.example", "jean-luc"),
        ] {
            assert_eq!(Uri::parse(uri).unwrap().number().as_deref(), Some(number), "{uri}");
        }
    }

    fn same(a: &str, b: &str) -> bool {
        Uri::parse(a).unwrap().is_same(&Uri::parse(b).unwrap())
    }

    #[test]
    fn every_component_is_parsed() {
        let uri = Uri::parse("SIP:j%40s;x=1:pw@[2001:db8::1]:5070;transport=tcp;lr?subject=a&b=c").unwrap();
        assert_eq!((uri.scheme, uri.user, uri.password), (Scheme::Sip, Some("j%40s;x=1"), Some("pw")));
        assert_eq!((uri.host, uri.port, uri.transport()), ("[2001:db8::1]", Some(5070), Some("tcp")));
        assert_eq!((uri.headers, uri.is_loose_router()), ("subject=a&b=c", true));
        assert_eq!(uri.number().as_deref(), Some("j@s"));
        assert_eq!(uri.to_string(), "sip:j%40s;x=1:pw@[2001:db8::1]:5070;transport=tcp;lr?subject=a&b=c");
    }

    #[test]
    fn tel_numbers_are_read() {
        let uri = Uri::parse("tel:+1-201-555-0123;phone-context=x").unwrap();
        assert_eq!((uri.user, uri.param("phone-context")), (Some("+1-201-555-0123"), Some("x")));
        assert_eq!(uri.to_string(), "tel:+1-201-555-0123;phone-context=x");
        assert_eq!(Uri::parse("tel:bob"), Err(UriError::Number));
    }

    #[test]
    fn invalid_uris_give_a_specific_error() {
        assert_eq!(Uri::parse("http://a"), Err(UriError::Scheme));
        assert_eq!(Uri::parse("sip"), Err(UriError::Scheme));
        assert_eq!(Uri::parse("sip:a b@c"), Err(UriError::Character));
        assert_eq!(Uri::parse("sip:a%4@c"), Err(UriError::Character));
        for text in [
            "sip:",
            "sip:@h",
            "sip:a@",
            "sip:a@b@c",
            "sip:a@h:99999",
            "sip:a@[::1",
            "sip:a@h:1:2",
            "sip:a@h:+1",
        ] {
            assert_eq!(Uri::parse(text), Err(UriError::Host), "{text}");
        }
    }

    #[test]
    fn uri_comparison_matches_the_examples_of_rfc_3261() {
        assert!(same("sip:%61lice@atlanta.com;transport=TCP", "sip:alice@AtLanTa.CoM;Transport=tcp"));
        assert!(same("sip:carol@chicago.com", "sip:carol@chicago.com;newparam=5"));
        assert!(same("sip:carol@chicago.com;security=on", "sip:carol@chicago.com;newparam=5"));
        assert!(same(
            "sip:alice@atlanta.com?subject=project%20x&priority=urgent",
            "sip:alice@atlanta.com?priority=urgent&subject=project%20x"
        ));
        assert!(!same("SIP:ALICE@AtLanTa.CoM;Transport=udp", "sip:alice@AtLanTa.CoM;Transport=UDP"));
        assert!(!same("sip:bob@biloxi.com", "sip:bob@biloxi.com:5060"));
        assert!(!same("sip:bob@biloxi.com", "sip:bob@biloxi.com;transport=udp"));
        assert!(!same("sip:carol@chicago.com", "sip:carol@chicago.com?Subject=next%20meeting"));
        assert!(!same("sip:carol@chicago.com;security=on", "sip:carol@chicago.com;security=off"));
        assert!(same("sip:a@[::1]", "sip:a@[0:0::1]"));
    }

    #[test]
    fn a_user_survives_escaping() {
        assert_eq!(sip_uri(Some("a b@c"), "::1", Some(5060)), "sip:a%20b%40c@[::1]:5060");
        assert_eq!(unescape(&escape_user("żółw %x")), "żółw %x");
        assert_eq!(unescape("%ff%zz"), "%ff%zz");
    }
}
