//! Digest authentication (RFC 3261 section 22, RFC 7616, RFC 8760). SHA-256 is offered first, then MD5 for older
//! phones.
//!
//! Tandem stores only HA1 (the hash of user, realm and password), never the password. Nonces are stateless: each
//! carries its timestamp and an HMAC, so any node of the cluster can verify any nonce. Each node tracks the nonce
//! counts that it has seen in [`UsedNonces`], for replay protection.

mod client;
mod credentials;
mod nonce;
mod used;

use md5::{Digest, Md5};
use sha2::Sha256;

use crate::text::hex;

pub use client::{ChallengeError, ClientCredentials, ServerChallenge};
pub use credentials::{Credentials, CredentialsError, DigestResult, StoredHa1};
pub use nonce::{NonceKey, NonceState};
pub use used::UsedNonces;

/// The hash algorithm of a challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Algorithm {
    /// RFC 8760.
    Sha256,
    /// RFC 3261; the only one that older phones support.
    Md5,
}

impl Algorithm {
    /// The token in the `algorithm` parameter.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Sha256 => "SHA-256",
            Self::Md5 => "MD5",
        }
    }

    /// Parses the token case-insensitively. The `-sess` variants are not supported.
    pub fn parse(token: &str) -> Option<Self> {
        [Self::Sha256, Self::Md5].into_iter().find(|a| a.as_str().eq_ignore_ascii_case(token))
    }

    fn hash(self, parts: &[&str]) -> String {
        match self {
            Self::Sha256 => hash_parts::<Sha256>(parts),
            Self::Md5 => hash_parts::<Md5>(parts),
        }
    }
}

/// HA1 with MD5, lowercase hex.
pub fn ha1_md5(user: &str, realm: &str, password: &str) -> String {
    Algorithm::Md5.hash(&[user, realm, password])
}

/// HA1 with SHA-256, lowercase hex.
pub fn ha1_sha256(user: &str, realm: &str, password: &str) -> String {
    Algorithm::Sha256.hash(&[user, realm, password])
}

/// The values of the two WWW-Authenticate (or Proxy-Authenticate) headers of a 401 (407), strongest first.
pub fn challenges(realm: &str, nonce: &str, stale: bool) -> [String; 2] {
    [Algorithm::Sha256, Algorithm::Md5].map(|algorithm| challenge(realm, nonce, algorithm, stale))
}

/// One challenge. Tandem supplies the realm and nonce, which contain no quotes.
pub fn challenge(realm: &str, nonce: &str, algorithm: Algorithm, stale: bool) -> String {
    let stale = if stale { ", stale=true" } else { "" };
    // Spaces around `=` are legal (RFC 3261 section 25.1, EQUAL). SIPp 3.6 uses the first `algorithm=` of all
    // challenges and aborts unless it is MD5. It skips this form, and any parser that does not allow the spaces falls
    // back to MD5.
    let algorithm = match algorithm {
        Algorithm::Sha256 => "algorithm = SHA-256",
        Algorithm::Md5 => "algorithm=MD5",
    };
    ["Digest ", algorithm, ", realm=\"", realm, "\", nonce=\"", nonce, "\", qop=\"auth\"", stale].concat()
}

/// The hash of the parts joined by colons, lowercase hex.
fn hash_parts<D: Digest>(parts: &[&str]) -> String {
    let mut hash = D::new();
    for (at, part) in parts.iter().enumerate() {
        if at > 0 {
            hash.update(b":");
        }
        hash.update(part.as_bytes());
    }
    hex(&hash.finalize())
}

/// RFC 7616 section 3.4.1 with `qop=auth`, which has a nonce count and the client's nonce. Without them, RFC 2069.
fn response(
    algorithm: Algorithm,
    ha1: &str,
    (nonce, counted): (&str, Option<[&str; 2]>),
    method: &str,
    uri: &str,
) -> String {
    let ha2 = algorithm.hash(&[method, uri]);
    match counted {
        Some([nc, cnonce]) => algorithm.hash(&[ha1, nonce, nc, cnonce, "auth", &ha2]),
        None => algorithm.hash(&[ha1, nonce, &ha2]),
    }
}

#[cfg(test)]
mod tests;
