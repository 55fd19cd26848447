//! Stateless nonces: a timestamp, a salt that makes simultaneous nonces distinct, and an HMAC over both, the realm and
//! the challenged host. A nonce is invalid from any other host, so an eavesdropper cannot replay a phone's credentials
//! and a spoofed source address cannot get another host blamed for failed logins.

use std::fmt;
use std::net::IpAddr;

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use crate::text::{hex, push_hex};

const TIME_DIGITS: usize = 16;
const SALT_DIGITS: usize = 16;
const MAC_DIGITS: usize = 32;

/// The cluster's secret for nonces, as an HMAC whose key is already set up.
#[derive(Clone)]
pub struct NonceKey(Hmac<Sha256>);

/// The result of checking a nonce.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NonceState {
    /// Authentic and not expired.
    Fresh {
        /// When it was issued.
        issued_ms: u64,
    },
    /// Authentic, but expired or from a clock that is far ahead: challenge again with `stale=true`.
    Stale,
    /// Not issued with this key for this realm and host.
    Forged,
}

impl NonceKey {
    /// A key from 32 random bytes.
    pub fn new(key: [u8; 32]) -> Self {
        Self(Hmac::<Sha256>::new_from_slice(&key).expect("HMAC takes keys of any length"))
    }

    /// Issues a nonce for this realm and host. `now_ms` is from any clock that the verifying nodes share; `salt` must
    /// differ each time.
    pub fn issue(&self, to: (&str, IpAddr), now_ms: u64, salt: u64) -> String {
        let mut nonce = String::with_capacity(TIME_DIGITS + SALT_DIGITS + MAC_DIGITS);
        push_hex(&mut nonce, &now_ms.to_be_bytes());
        push_hex(&mut nonce, &salt.to_be_bytes());
        let signature = self.sign(to, &nonce);
        nonce + signature.as_str()
    }

    /// A number that every node derives from the text, and that nobody without the key can predict.
    pub fn keyed_hash(&self, text: &str) -> u64 {
        // A signed nonce starts with hex digits, so this reveals nothing about a signature.
        let tag = self.0.clone().chain_update(b"hash:").chain_update(text.as_bytes()).finalize().into_bytes();
        tag.iter().take(8).fold(0, |hash, byte| (hash << 8) | u64::from(*byte))
    }

    /// The salt in a nonce that Tandem issued.
    pub fn salt_of(nonce: &str) -> Option<u64> {
        u64::from_str_radix(nonce.get(TIME_DIGITS..TIME_DIGITS + SALT_DIGITS)?, 16).ok()
    }

    /// Checks a nonce received from this host. A timestamp up to `lifetime_ms` in the future is fresh, to allow for
    /// clock skew between nodes.
    pub fn check(&self, to: (&str, IpAddr), nonce: &str, now_ms: u64, lifetime_ms: u64) -> NonceState {
        let Some((payload, signature)) = nonce.split_at_checked(TIME_DIGITS + SALT_DIGITS) else {
            return NonceState::Forged;
        };
        if signature.len() != MAC_DIGITS || !self.is_authentic(to, payload, signature) {
            return NonceState::Forged;
        }
        match u64::from_str_radix(payload.get(..TIME_DIGITS).unwrap_or_default(), 16) {
            Ok(issued_ms) if now_ms.abs_diff(issued_ms) <= lifetime_ms => NonceState::Fresh { issued_ms },
            Ok(_) => NonceState::Stale,
            Err(_) => NonceState::Forged,
        }
    }

    fn is_authentic(&self, to: (&str, IpAddr), payload: &str, signature: &str) -> bool {
        let expected = self.sign(to, payload);
        subtle::ConstantTimeEq::ct_eq(expected.as_bytes(), signature.as_bytes()).into()
    }

    /// The truncated HMAC, in hex.
    fn sign(&self, (realm, host): (&str, IpAddr), payload: &str) -> String {
        let mut mac = self.0.clone();
        mac.update(payload.as_bytes());
        let host = match host.to_canonical() {
            IpAddr::V4(host) => host.to_ipv6_mapped(),
            IpAddr::V6(host) => host,
        };
        mac.update(&host.octets());
        mac.update(realm.as_bytes());
        let tag = mac.finalize().into_bytes();
        let tag: &[u8] = &tag;
        hex(tag.get(..MAC_DIGITS / 2).unwrap_or(tag))
    }
}

impl fmt::Debug for NonceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NonceKey(..)")
    }
}
