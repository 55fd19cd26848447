//! Interoperability workarounds for phones that violate the RFCs. Each entry records where the behaviour was seen.

use tandem_sip::uri::Uri;

/// `User-Agent` prefixes of phones that give up on a challenge if any `WWW-Authenticate` names an algorithm other than
/// MD5, instead of ignoring that header (RFC 8760 section 2.4).
///
/// Seen: baresip 1.0 with libre 1.1 (Debian 12) fails on a SHA-256 challenge with "Function not implemented", in either
/// order of the two headers.
const MD5_ONLY_USER_AGENTS: [&str; 2] = ["baresip v0.", "baresip v1."];

/// Whether a phone with this `User-Agent` may be offered SHA-256 in addition to MD5.
pub fn supports_sha256(user_agent: &str) -> bool {
    !MD5_ONLY_USER_AGENTS.iter().any(|old| user_agent.starts_with(old))
}

/// Whether the digest `uri` matches the Request-URI (RFC 7616 section 3.4.6), so that credentials for one number cannot
/// be used for another. Differences that occur in legitimate requests are ignored:
/// - Port, parameters and headers: phones and proxies add and remove them.
/// - The host, if either one is an IP address: a router rewrote the URI.
/// - Everything, if the digest URI has no user: such a phone signs the server's address, which protects no number. This
///   does not weaken phones that do sign a user.
///
/// Seen: SIPp 3.6 signs `sip:` with the destination address and port, in every request.
pub fn digest_uri_matches(digest_uri: &str, request_uri: &str) -> bool {
    if digest_uri == request_uri {
        return true;
    }
    let (Ok(digest_uri), Ok(request_uri)) = (Uri::parse(digest_uri), Uri::parse(request_uri)) else {
        return false;
    };
    let same_host = digest_uri.host.eq_ignore_ascii_case(request_uri.host)
        || digest_uri.ip().is_some()
        || request_uri.ip().is_some();
    match digest_uri.user_text() {
        Some(user) => request_uri.user_text() == Some(user) && same_host,
        None => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sha256_is_withheld_only_from_phones_known_to_fail() {
        assert!(!supports_sha256("baresip v1.0.0 (x86_64/linux)"));
        assert!(supports_sha256("baresip v3.5.0 (x86_64/linux)"));
        assert!(supports_sha256(""));
    }

    #[test]
    fn credentials_for_one_number_are_invalid_for_another() {
        assert!(digest_uri_matches("sip:102@acme.example", "sip:102@acme.example"));
        assert!(!digest_uri_matches("sip:102@acme.example", "sip:+449000@acme.example"));
        assert!(!digest_uri_matches("sip:102@acme.example", "sip:102@globex.example"));
        assert!(!digest_uri_matches("sip:101@acme.example", "sip:acme.example"));
        assert!(!digest_uri_matches("no uri", "sip:acme.example"));
        assert!(digest_uri_matches("*", "*"), "identical URIs match even if they cannot be parsed");
    }

    #[test]
    fn uri_changes_by_phones_and_routers_are_tolerated() {
        assert!(digest_uri_matches(
            "sip:102@ACME.example;user=phone",
            "sip:102@acme.example:5060;transport=tcp"
        ));
        assert!(digest_uri_matches("sip:%31%302@acme.example", "sip:102@192.0.2.7"));
        assert!(digest_uri_matches("sip:127.0.0.1:5060", "sip:102@acme.example"), "SIPp");
    }
}
