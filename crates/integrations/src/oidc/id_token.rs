//! Validates an ID token (OpenID Connect Core, section 3.1.3.7).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, RSA_PKCS1_2048_8192_SHA256, RSA_PSS_2048_8192_SHA256, RsaPublicKeyComponents,
    UnparsedPublicKey,
};
use serde_json::Value;

use super::{quoted, text};
use crate::RemoteError;

/// The tolerated difference between the clocks.
const LEEWAY_S: f64 = 60.0;
/// Each accepted algorithm, with the family of its keys.
const ALGORITHMS: [(&str, &str); 3] = [("RS256", "RSA"), ("PS256", "RSA"), ("ES256", "EC")];
/// Bounds the signature checks for one token.
const KEYS_TRIED_MAX: usize = 16;

pub(super) struct Expected<'a> {
    pub(super) issuer: &'a str,
    pub(super) client_id: &'a str,
    pub(super) nonce: &'a str,
    pub(super) now_s: i64,
}

/// Returns the claims of a valid token. `keys` is the issuer's JWK set.
pub(super) fn verify(token: &str, keys: &Value, expected: &Expected<'_>) -> Result<Value, RemoteError> {
    let claims = signed_claims(token, keys)?;
    match wrong_claim(&claims, expected) {
        Some(why) => Err(format!("the ID token {why}").into()),
        None => Ok(claims),
    }
}

/// Fails unless the set has a key of a supported type.
pub(super) fn check_keys(keys: &Value) -> Result<(), RemoteError> {
    if signing_keys(keys).any(|key| text(key, "kty") == "RSA" || text(key, "crv") == "P-256") {
        return Ok(());
    }
    Err("the server publishes no RSA or P-256 signing key".into())
}

/// RFC 7515 forbids padding, but some servers send it.
fn decode(part: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(part.trim_end_matches('=')).ok()
}

fn signing_keys(keys: &Value) -> impl Iterator<Item = &Value> {
    let all = keys.get("keys").and_then(Value::as_array).into_iter().flatten();
    all.filter(|key| ["", "sig"].contains(&text(key, "use")))
}

/// The claims of a token that one of the keys has signed.
fn signed_claims(token: &str, keys: &Value) -> Result<Value, RemoteError> {
    let header = token.split_once('.').and_then(|(part, _)| serde_json::from_slice(&decode(part)?).ok());
    let header: Value = header.ok_or("the server sent no valid ID token")?;
    let (name, id) = (text(&header, "alg"), text(&header, "kid"));
    let algorithm = ALGORITHMS.into_iter().find(|(known, _)| *known == name && header.get("crit").is_none());
    let (_, family) = algorithm.ok_or_else(|| {
        format!("the ID token is signed with {}; choose RS256, PS256 or ES256", quoted(name))
    })?;
    let (signed, signature) = token.trim_end_matches('=').rsplit_once('.').unwrap_or_default();
    let fits = |key: &&Value| ["", text(key, "kid")].contains(&id) && ["", name].contains(&text(key, "alg"));
    let candidates = signing_keys(keys).filter(fits).filter(|key| text(key, "kty") == family);
    let signature = decode(signature).unwrap_or_default();
    let has_signed = |key| verify_signature(name, key, signed.as_bytes(), &signature).is_some();
    if !candidates.take(KEYS_TRIED_MAX).any(has_signed) {
        return Err("the ID token's signature matches none of the server's keys".into());
    }
    let claims = signed.split_once('.').and_then(|(_, part)| serde_json::from_slice(&decode(part)?).ok());
    Ok(claims.ok_or("the server sent no valid ID token")?)
}

/// Verifies a signature by one of [`ALGORITHMS`], with a key of its family (RFC 7518 sections 3 and 6).
fn verify_signature(algorithm: &str, key: &Value, signed: &[u8], signature: &[u8]) -> Option<()> {
    let part = |name: &str| decode(text(key, name));
    let scheme = match algorithm {
        "RS256" => &RSA_PKCS1_2048_8192_SHA256,
        "PS256" => &RSA_PSS_2048_8192_SHA256,
        _ => {
            // An uncompressed point (SEC 1 section 2.3.3).
            let point = [vec![4], part("x")?, part("y")?].concat();
            return UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point).verify(signed, signature).ok();
        }
    };
    // Some servers write a leading zero, which `ring` refuses.
    let n: Vec<u8> = part("n")?.into_iter().skip_while(|byte| *byte == 0).collect();
    RsaPublicKeyComponents { n, e: part("e")? }.verify(scheme, signed, signature).ok()
}

fn wrong_claim(claims: &Value, expected: &Expected<'_>) -> Option<&'static str> {
    let audiences: Vec<&str> = match claims.get("aud") {
        Some(Value::Array(all)) => all.iter().filter_map(Value::as_str).collect(),
        _ => vec![text(claims, "aud")],
    };
    let needs_party = audiences.len() > 1 || claims.get("azp").is_some();
    let (time, now) = (|name: &str| claims.get(name).and_then(Value::as_f64), expected.now_s as f64);
    let checks = [
        (text(claims, "iss") == expected.issuer, "comes from another issuer"),
        (audiences.contains(&expected.client_id), "is for another client"),
        (!needs_party || text(claims, "azp") == expected.client_id, "was issued to another client"),
        (time("exp").is_some_and(|end| now < end + LEEWAY_S), "has expired; check the clocks"),
        (time("nbf").is_none_or(|start| start <= now + LEEWAY_S), "is not valid yet; check the clocks"),
        (text(claims, "nonce") == expected.nonce, "belongs to another login"),
        (!text(claims, "sub").is_empty(), "has no subject"),
    ];
    checks.into_iter().find(|(holds, _)| !holds).map(|(_, why)| why)
}

#[cfg(test)]
mod tests {
    use ring::rand::SystemRandom;
    use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING as ES256, EcdsaKeyPair, KeyPair};
    use serde_json::json;

    use super::*;

    const EXPECTED: Expected<'_> =
        Expected { issuer: "https://id", client_id: "pbx", nonce: "n", now_s: 1_000 };

    fn key() -> EcdsaKeyPair {
        let document = EcdsaKeyPair::generate_pkcs8(&ES256, &SystemRandom::new()).unwrap();
        EcdsaKeyPair::from_pkcs8(&ES256, document.as_ref(), &SystemRandom::new()).unwrap()
    }

    fn published(key: &EcdsaKeyPair) -> Value {
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        json!({"keys": [{"kty": "EC", "crv": "P-256", "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)}]})
    }

    fn token(key: &EcdsaKeyPair, algorithm: &str, (name, value): (&str, Value)) -> String {
        let mut claims = json!({"iss": "https://id", "aud": "pbx", "nonce": "n", "sub": "1", "exp": 1_100});
        claims[name] = value;
        let signed = [json!({"alg": algorithm}), claims]
            .map(|part| URL_SAFE_NO_PAD.encode(part.to_string()))
            .join(".");
        format!(
            "{signed}.{}",
            URL_SAFE_NO_PAD.encode(key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap())
        )
    }

    #[test]
    fn a_token_with_base64_padding_is_accepted() {
        use base64::engine::general_purpose::URL_SAFE;
        let key = key();
        let claims = json!({"iss": "https://id", "aud": "pbx", "nonce": "n", "sub": "1", "exp": 1_100});
        let signed = [json!({"alg": "ES256", "a": 10}), claims]
            .map(|part| URL_SAFE.encode(part.to_string()))
            .join(".");
        let token = format!(
            "{signed}.{}",
            URL_SAFE.encode(key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap())
        );
        assert!(token.split('.').all(|part| part.ends_with('=')), "{token}");
        assert_eq!(verify(&token, &published(&key), &EXPECTED).unwrap()["sub"], "1");
    }

    #[test]
    fn each_wrong_claim_is_refused() {
        let key = key();
        let check = |claim| verify(&token(&key, "ES256", claim), &published(&key), &EXPECTED);
        assert_eq!(check(("aud", json!(["pbx"]))).unwrap()["sub"], "1");
        for (claim, why) in [
            (("iss", json!("https://other")), "another issuer"),
            (("aud", json!("other")), "for another client"),
            (("aud", json!(["pbx", "other"])), "issued to another client"),
            (("azp", json!("other")), "issued to another client"),
            (("exp", json!(900)), "expired"),
            (("exp", Value::Null), "expired"),
            (("nbf", json!(1_100)), "not valid yet"),
            (("nonce", json!("m")), "another login"),
            (("sub", json!("")), "no subject"),
        ] {
            assert!(check(claim).unwrap_err().text.contains(why), "{why}");
        }
    }

    #[test]
    fn a_token_needs_a_signature_of_a_published_key() {
        let (own, other) = (key(), key());
        let error = |key, algorithm| {
            verify(&token(key, algorithm, ("name", json!("Ann"))), &published(&own), &EXPECTED)
                .unwrap_err()
                .text
        };
        assert!(
            error(&other, "ES256").contains("matches none") && error(&own, "RS256").contains("matches none")
        );
        assert!(
            error(&own, "none").contains("choose RS256") && error(&own, "HS256").contains("choose RS256")
        );
        let rsa = json!({"keys": [{"kty": "RSA", "n": "AQAB", "e": "AQAB"}]});
        assert!(
            verify(&token(&own, "ES256", ("name", json!("Ann"))), &rsa, &EXPECTED)
                .unwrap_err()
                .text
                .contains("matches none")
        );
        assert!(verify("garbage", &published(&own), &EXPECTED).is_err());
        assert!(check_keys(&published(&own)).is_ok() && check_keys(&json!({"keys": []})).is_err());
    }
}
