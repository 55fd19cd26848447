//! The client side of digest authentication, for trunks, tests and load generators.

use super::credentials::Fields;
use super::{Algorithm, response};

/// A challenge from a 401 or 407.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerChallenge<'a> {
    pub realm: &'a str,
    pub nonce: &'a str,
    /// MD5 if the challenge names none.
    pub algorithm: Algorithm,
    /// Must be returned unchanged.
    pub opaque: Option<&'a str>,
    /// The credentials were rejected only because the nonce had expired.
    pub stale: bool,
    /// Whether the response uses `qop=auth` with a nonce count. RFC 2069 servers do not support that.
    pub uses_qop: bool,
}

/// The challenge is malformed or unsupported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("malformed or unsupported digest challenge")]
pub struct ChallengeError;

/// The client's inputs to a digest response.
#[derive(Clone, Copy, Debug)]
pub struct ClientCredentials<'a> {
    pub username: &'a str,
    /// HA1 by the challenge's algorithm, lowercase hex.
    pub ha1: &'a str,
    /// A random value that the client chooses.
    pub cnonce: &'a str,
    /// How often this nonce has been used, from 1.
    pub nc: u32,
}

impl<'a> ServerChallenge<'a> {
    /// Parses one header value. A challenge that offers only `qop=auth-int` is rejected.
    pub fn parse(value: &'a str) -> Result<Self, ChallengeError> {
        let fields = Fields::parse(value).ok_or(ChallengeError)?;
        let optional = |name| fields.optional(name).map_err(|_| ChallengeError);
        let algorithm = match optional("algorithm")? {
            Some(token) => Algorithm::parse(token).ok_or(ChallengeError)?,
            None => Algorithm::Md5,
        };
        let auth = |qops: &str| qops.split(',').any(|qop| qop.trim().eq_ignore_ascii_case("auth"));
        let qop = optional("qop")?;
        if !qop.is_none_or(auth) {
            return Err(ChallengeError);
        }
        Ok(Self {
            realm: fields.required("realm").map_err(|_| ChallengeError)?,
            nonce: fields.required("nonce").map_err(|_| ChallengeError)?,
            algorithm,
            opaque: optional("opaque")?,
            stale: optional("stale")?.is_some_and(|stale| stale.eq_ignore_ascii_case("true")),
            uses_qop: qop.is_some(),
        })
    }

    /// The value of the Authorization (Proxy-Authorization) header for a request.
    pub fn authorization(&self, client: ClientCredentials<'_>, method: &str, uri: &str) -> String {
        let ClientCredentials { username, ha1, cnonce, nc } = client;
        let nc = format!("{nc:08x}");
        let (realm, nonce, algorithm) = (self.realm, self.nonce, self.algorithm.as_str());
        let counted = self.uses_qop.then_some([nc.as_str(), cnonce]);
        let digest = response(self.algorithm, ha1, (nonce, counted), method, uri);
        let count = counted.map(|_| format!(", cnonce=\"{cnonce}\", qop=auth, nc={nc}")).unwrap_or_default();
        let opaque = self.opaque.map(|opaque| format!(", opaque=\"{opaque}\"")).unwrap_or_default();
        format!(
            "Digest username=\"{username}\", realm=\"{realm}\", nonce=\"{nonce}\", uri=\"{uri}\", \
             response=\"{digest}\", algorithm={algorithm}{count}{opaque}"
        )
    }
}
