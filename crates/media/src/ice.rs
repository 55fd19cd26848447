//! ICE-lite (RFC 8445 section 2.5): Tandem answers a browser's connectivity checks. Media is exchanged only with the
//! address that the browser nominated last.

use std::fmt;
use std::net::SocketAddr;

use hmac::{Hmac, KeyInit, Mac};
use is::stun::{StunMessage, TransId};
use sha1::Sha1;

/// The ICE credentials of one end, as advertised in SDP.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    /// `a=ice-ufrag`
    pub ufrag: String,
    /// `a=ice-pwd`
    pub password: String,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Credentials {{ ufrag: {:?}, .. }}", self.ufrag)
    }
}

/// The result of an authenticated connectivity check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct CheckResponse {
    /// The check nominates this candidate pair (USE-CANDIDATE).
    pub(crate) is_nominated: bool,
    /// Length of the response in octets.
    pub(crate) len: usize,
}

/// Whether a datagram is STUN, judged by its first octet (RFC 7983).
pub fn is_stun(datagram: &[u8]) -> bool {
    matches!(datagram.first(), Some(0..=3))
}

/// Writes the response to a connectivity check into `out`. Returns `None` if it is malformed or fails authentication.
pub(crate) fn answer(
    ours: &Credentials,
    from: SocketAddr,
    check: &[u8],
    out: &mut [u8],
) -> Option<CheckResponse> {
    let check = StunMessage::parse(check).ok().filter(StunMessage::is_binding_request)?;
    let (ufrag, _) = check.split_username()?;
    let password = ours.password.as_bytes();
    if ufrag != ours.ufrag || !check.verify(password, hmac_sha1) {
        return None;
    }
    let answer = StunMessage::binding_reply(check.trans_id(), from);
    let len = answer.to_bytes(Some(password), out, hmac_sha1).ok()?;
    Some(CheckResponse { is_nominated: check.use_candidate(), len })
}

/// Builds a nominating connectivity check, as a browser sends it. `theirs` holds the credentials of the recipient.
pub fn check(theirs: &Credentials, own_ufrag: &str) -> Vec<u8> {
    const CONTROLLING: u64 = 1;
    const PRIORITY: u32 = 1 << 30;
    let (username, mut out) = (format!("{}:{own_ufrag}", theirs.ufrag), [0; 300]);
    let check = StunMessage::binding_request(&username, TransId::new(), true, CONTROLLING, PRIORITY, true);
    let len = check.to_bytes(Some(theirs.password.as_bytes()), &mut out, hmac_sha1).unwrap_or_default();
    out.get(..len).unwrap_or_default().to_vec()
}

fn hmac_sha1(key: &[u8], parts: &[&[u8]]) -> [u8; 20] {
    let mut mac = Hmac::<Sha1>::new_from_slice(key).expect("HMAC takes keys of any length");
    parts.iter().for_each(|part| mac.update(part));
    mac.finalize().into_bytes().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ours() -> Credentials {
        Credentials { ufrag: "ours".into(), password: "a password of 22 octets".into() }
    }

    fn check(username: &str, password: &str, is_nominated: bool) -> Vec<u8> {
        let message = StunMessage::binding_request(username, TransId::new(), true, 7, 99, is_nominated);
        let mut out = [0; 200];
        let len = message.to_bytes(Some(password.as_bytes()), &mut out, hmac_sha1).unwrap();
        out[..len].to_vec()
    }

    #[test]
    fn only_a_check_with_valid_credentials_is_answered() {
        let from = "192.0.2.7:4000".parse().unwrap();
        let mut out = [0; 200];
        let mut ask =
            |check: &[u8]| answer(&ours(), from, check, &mut out).map(|checked| checked.is_nominated);
        let password = ours().password;
        assert_eq!(ask(&check("ours:theirs", &password, true)), Some(true));
        assert_eq!(ask(&check("ours:theirs", &password, false)), Some(false));
        assert_eq!(ask(&check("other:theirs", &password, true)), None);
        assert_eq!(ask(&check("ours:theirs", "another password of 22", true)), None);
        assert_eq!(ask(&super::check(&ours(), "theirs")), Some(true));
        assert_eq!(ask(&[0; 20]), None);
        assert_eq!(ask(&[]), None);
    }

    #[test]
    fn the_response_has_the_mapped_address_and_valid_message_integrity() {
        let from = "192.0.2.7:4000".parse().unwrap();
        let mut out = [0; 200];
        let checked = answer(&ours(), from, &check("ours:theirs", &ours().password, true), &mut out).unwrap();
        let response = StunMessage::parse(&out[..checked.len]).unwrap();
        assert_eq!(response.mapped_address(), Some(from));
        assert!(
            response.is_successful_binding_response()
                && response.verify(ours().password.as_bytes(), hmac_sha1)
        );
    }
}
