//! Signs PASSporTs with a profile's key.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::{Value, json};
use tandem_state::CallId;
use tandem_state::config::StirShaken;
use tandem_state::stir::Attestation;

use super::certificate::{self, parse};
use crate::der::{content, elements, pem_blocks};

/// A profile's key, with the URL of its certificate. Its methods take numbers without `+`, and return the value of an
/// `Identity` header.
pub struct Signer {
    key: EcdsaKeyPair,
    x5u: String,
}

impl Signer {
    pub fn of(profile: &StirShaken) -> Option<Signer> {
        let chain = pem_blocks(&profile.certificate, "CERTIFICATE")?;
        let key = key_pair(&profile.private_key.0, certificate::public_key(&parse(chain.first()?)?))?;
        Some(Signer { key, x5u: profile.x5u()? })
    }

    /// A `shaken` PASSporT (RFC 8588).
    pub fn shaken(
        &self,
        attest: Attestation,
        (orig, dest): (&str, &str),
        call: CallId,
        iat: u64,
    ) -> Option<String> {
        let claims = json!({
            "attest": attest.letter(), "dest": {"tn": [dest]}, "iat": iat, "orig": {"tn": orig}, "origid": origid(call)
        });
        self.sign("shaken", &claims)
    }

    /// A `div` PASSporT (RFC 8946) for a call that was meant for `div`.
    pub fn diversion(&self, div: &str, (orig, dest): (&str, &str), iat: u64) -> Option<String> {
        self.sign(
            "div",
            &json!({"dest": {"tn": [dest]}, "div": {"tn": div}, "iat": iat, "orig": {"tn": orig}}),
        )
    }

    /// The keys of `claims` must be sorted (RFC 8225 section 9).
    fn sign(&self, ppt: &str, claims: &Value) -> Option<String> {
        let header = json!({"alg": "ES256", "ppt": ppt, "typ": "passport", "x5u": self.x5u});
        let signed = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = URL_SAFE_NO_PAD.encode(self.key.sign(&SystemRandom::new(), signed.as_bytes()).ok()?);
        Some(format!("{signed}.{signature};info=<{}>;alg=ES256;ppt={ppt}", self.x5u))
    }
}

/// A version 4 UUID that is the same in all attempts of a call, and tells nothing about it.
fn origid(call: CallId) -> String {
    let hash = digest(&SHA256, &call.0.to_be_bytes());
    let mut digits = hash.as_ref().iter().filter_map(|byte| char::from_digit(u32::from(byte & 15), 16));
    let fill = |place| if place == 'x' { digits.next().unwrap_or('0') } else { place };
    "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".chars().map(fill).collect()
}

/// The value of the `Date` header (RFC 3261 section 20.17).
pub fn date(seconds: u64) -> String {
    let at = i64::try_from(seconds).ok().and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
    at.unwrap_or_default().strftime("%a, %d %b %Y %H:%M:%S GMT").to_string()
}

/// Reads a P-256 key in PKCS #8 or SEC 1, if it has this public key.
pub(super) fn key_pair(pem: &str, public_key: &[u8]) -> Option<EcdsaKeyPair> {
    let (algorithm, random) = (&ECDSA_P256_SHA256_FIXED_SIGNING, SystemRandom::new());
    if let Some(der) = pem_blocks(pem, "EC PRIVATE KEY")?.first() {
        let (_, scalar) = elements(content(der)).nth(1)?;
        return EcdsaKeyPair::from_private_key_and_public_key(algorithm, scalar, public_key, &random).ok();
    }
    let key = EcdsaKeyPair::from_pkcs8(algorithm, pem_blocks(pem, "PRIVATE KEY")?.first()?, &random).ok()?;
    (key.public_key().as_ref() == public_key).then_some(key)
}
