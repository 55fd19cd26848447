//! Reads the PASSporTs (RFC 8225) in `Identity` headers (RFC 8224), and orders those of a diverted call (RFC 8946).

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::Value;

use super::{Attestation, VerificationResult};

/// A `shaken` or `div` PASSporT whose signature has not been checked. Numbers have no `+`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Passport {
    /// The URL of the signer's certificate.
    pub x5u: String,
    pub orig: String,
    pub dest: Vec<String>,
    /// Seconds since 1970.
    pub iat: u64,
    /// Set in a `shaken` PASSporT.
    pub attestation: Option<Attestation>,
    /// The former destination. Set in a `div` PASSporT.
    pub div: Option<String>,
    /// The text that the signature covers.
    pub signed: String,
    pub signature: Vec<u8>,
}

impl Passport {
    /// Reads one `Identity` value. `Ok(None)` is a PASSporT of another type, such as `rcd`.
    fn parse(identity: &str) -> Result<Option<Passport>, VerificationResult> {
        let (token, parameters) = identity.split_once(';').unwrap_or((identity, ""));
        let header = token.trim().split('.').next().and_then(json);
        let declared = header.as_ref().and_then(|header| header.get("ppt")?.as_str());
        match declared.or_else(|| parameter(parameters, "ppt")) {
            Some("shaken" | "div") => {}
            None if header.is_none() => {}
            _ => return Ok(None),
        }
        let passport = header.and_then(|header| Passport::read(&header, token.trim(), parameters));
        passport.map(Some).ok_or(VerificationResult::Malformed)
    }

    fn read(header: &Value, token: &str, parameters: &str) -> Option<Passport> {
        let (signed, signature) = token.rsplit_once('.')?;
        let claims = json(signed.split_once('.')?.1)?;
        let (ppt, x5u) = (text(header, "/ppt")?, text(header, "/x5u")?);
        let agrees = |name: &str, value: &str| parameter(parameters, name).is_none_or(|given| given == value);
        let is_supported = text(header, "/alg")? == "ES256" && text(header, "/typ")? == "passport";
        if !(is_supported && agrees("alg", "ES256") && agrees("ppt", ppt) && agrees("info", x5u)) {
            return None;
        }
        let (attestation, div) = match ppt {
            "div" => (None, Some(number(claims.pointer("/div/tn")?)?)),
            _ => {
                text(&claims, "/origid")?;
                (Some(Attestation::from_letter(text(&claims, "/attest")?)?), None)
            }
        };
        Some(Passport {
            x5u: x5u.to_owned(),
            orig: number(claims.pointer("/orig/tn")?)?,
            dest: claims.pointer("/dest/tn")?.as_array()?.iter().map(number).collect::<Option<_>>()?,
            iat: claims.get("iat")?.as_u64()?,
            attestation,
            div,
            signed: signed.to_owned(),
            signature: URL_SAFE_NO_PAD.decode(signature).ok()?,
        })
    }

    /// Whether this PASSporT diverts the call that `former` describes.
    fn follows(&self, former: &Passport) -> bool {
        self.orig == former.orig && self.div.as_ref().is_some_and(|div| former.dest.contains(div))
    }
}

fn json(part: &str) -> Option<Value> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}

fn text<'a>(of: &'a Value, pointer: &str) -> Option<&'a str> {
    of.pointer(pointer)?.as_str()
}

/// Some signers keep the `+` that RFC 8224 section 8.3 removes.
fn number(value: &Value) -> Option<String> {
    Some(value.as_str()?.trim_start_matches('+').to_owned()).filter(|digits| !digits.is_empty())
}

/// A parameter of the header, without its quotes or angle brackets.
fn parameter<'a>(parameters: &'a str, name: &str) -> Option<&'a str> {
    let mut all = parameters.split(';').filter_map(|one| one.split_once('='));
    let (_, value) = all.find(|(key, _)| key.trim().eq_ignore_ascii_case(name))?;
    Some(value.trim().trim_matches(['"', '<', '>']))
}

/// The PASSporTs of a call: the originating provider's, and one for each diversion in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chain {
    pub first: Passport,
    pub diversions: Vec<Passport>,
}

impl Chain {
    /// Orders the values of a call's `Identity` headers. A `div` PASSporT that continues no other is left out.
    pub fn of(identities: &[String]) -> Result<Chain, VerificationResult> {
        let mut unused = Vec::new();
        for identity in identities {
            unused.extend(Passport::parse(identity)?);
        }
        let first = unused.iter().position(|one| one.attestation.is_some());
        let first = unused.remove(first.ok_or(VerificationResult::Unsigned)?);
        let mut chain = Chain { first, diversions: Vec::new() };
        while let Some(next) = unused.iter().position(|one| one.follows(chain.last())) {
            chain.diversions.push(unused.remove(next));
        }
        Ok(chain)
    }

    /// The PASSporT that names the call's present destination.
    pub fn last(&self) -> &Passport {
        self.diversions.last().unwrap_or(&self.first)
    }

    pub fn all(&self) -> impl Iterator<Item = &Passport> {
        std::iter::once(&self.first).chain(&self.diversions)
    }
}
