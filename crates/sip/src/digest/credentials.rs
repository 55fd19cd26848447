//! Parses and verifies the digest credentials in an Authorization header.

use subtle::ConstantTimeEq;

use super::{Algorithm, response};
use crate::params::{Split, unquote};
use crate::text::{split_at_blank, split_once, trim};

/// The maximum length of the header value, in bytes.
const VALUE_MAX: usize = 4096;
/// Room for the parameters of a usual header.
const USUAL_FIELDS: usize = 12;

/// The parameters of an Authorization or Proxy-Authorization header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Credentials<'a> {
    pub username: &'a str,
    pub realm: &'a str,
    pub nonce: &'a str,
    /// The URI that the digest covers.
    pub uri: &'a str,
    /// The digest.
    pub response: &'a str,
    /// MD5 if the header names none.
    pub algorithm: Algorithm,
    /// The nonce count as written, and the client's nonce. A digest without `qop` (RFC 2069) has neither.
    counted: Option<[&'a str; 2]>,
}

/// Why a header has no credentials that can be verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CredentialsError {
    /// The scheme is not Digest.
    #[error("authentication scheme is not Digest")]
    Scheme,
    /// A parameter is missing, empty or repeated.
    #[error("missing or repeated {0}")]
    Parameter(&'static str),
    /// The algorithm is not one that Tandem offers.
    #[error("unknown algorithm")]
    Algorithm,
    /// `qop` is not `auth`.
    #[error("qop is not auth")]
    Qop,
}

/// The stored form of a password: HA1 for each algorithm, in lowercase hex.
#[derive(Clone, Copy, Debug)]
pub struct StoredHa1<'a> {
    /// `None` if the operator forbids MD5.
    pub md5: Option<&'a str>,
    pub sha256: Option<&'a str>,
}

/// The result of verifying a digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DigestResult {
    Valid,
    Invalid,
    /// No HA1 is stored for the algorithm that the client chose.
    NoHa1,
}

impl<'a> Credentials<'a> {
    /// Parses one header value.
    pub fn parse(value: &'a str) -> Result<Self, CredentialsError> {
        let fields = Fields::parse(value).ok_or(CredentialsError::Scheme)?;
        let algorithm = match fields.optional("algorithm")? {
            Some(token) => Algorithm::parse(token).ok_or(CredentialsError::Algorithm)?,
            None => Algorithm::Md5,
        };
        let counted = match fields.optional("qop")? {
            None => None,
            Some(qop) if qop.eq_ignore_ascii_case("auth") => {
                Some([fields.required("nc")?, fields.required("cnonce")?])
            }
            Some(_) => return Err(CredentialsError::Qop),
        };
        Ok(Self {
            username: fields.required("username")?,
            realm: fields.required("realm")?,
            nonce: fields.required("nonce")?,
            uri: fields.required("uri")?,
            response: fields.required("response")?,
            algorithm,
            counted,
        })
    }

    /// The nonce count, for the caller's replay check. Without `qop` it is always 1, so each nonce is good once.
    pub fn nonce_count(&self) -> Option<u32> {
        let Some([nc, _]) = self.counted else { return Some(1) };
        u32::from_str_radix(nc, 16).ok().filter(|_| nc.len() == 8)
    }

    /// Verifies the digest for a request's method in constant time. The caller must check the nonce, realm, user and
    /// URI.
    pub fn verify(&self, method: &str, stored: StoredHa1<'_>) -> DigestResult {
        let ha1 = match self.algorithm {
            Algorithm::Sha256 => stored.sha256,
            Algorithm::Md5 => stored.md5,
        };
        let Some(ha1) = ha1 else { return DigestResult::NoHa1 };
        let expected = response(self.algorithm, ha1, (self.nonce, self.counted), method, self.uri);
        let same = expected.as_bytes().ct_eq(self.response.to_ascii_lowercase().as_bytes());
        if same.into() { DigestResult::Valid } else { DigestResult::Invalid }
    }
}

/// `Digest name=value, name="value"`, split into names and unquoted values.
pub(super) struct Fields<'a> {
    pairs: Vec<(&'a str, &'a str)>,
}

impl<'a> Fields<'a> {
    pub(super) fn parse(value: &'a str) -> Option<Self> {
        let (scheme, text) = split_at_blank(trim(value))?;
        if !scheme.eq_ignore_ascii_case("Digest") || value.len() > VALUE_MAX {
            return None;
        }
        let fields = Split::new(text, b',').filter_map(|field| split_once(field, b'='));
        let mut pairs = Vec::with_capacity(USUAL_FIELDS);
        pairs.extend(fields.map(|(name, value)| (trim(name), unquote(trim(value)))));
        Some(Self { pairs })
    }

    pub(super) fn optional(&self, name: &'static str) -> Result<Option<&'a str>, CredentialsError> {
        let mut values = self.pairs.iter().filter(|(n, _)| n.eq_ignore_ascii_case(name)).map(|(_, v)| *v);
        let value = values.next();
        if values.next().is_some() { Err(CredentialsError::Parameter(name)) } else { Ok(value) }
    }

    pub(super) fn required(&self, name: &'static str) -> Result<&'a str, CredentialsError> {
        let value = self.optional(name)?.filter(|value| !value.is_empty());
        value.ok_or(CredentialsError::Parameter(name))
    }
}
