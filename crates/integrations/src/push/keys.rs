//! The private keys of push services, and the JSON Web Tokens (RFC 7519) that they sign.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::error::Unspecified;
use ring::rand::SystemRandom;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _, RSA_PKCS1_SHA256, RsaKeyPair,
};
use serde_json::{Value, json};
use tandem_state::config::{PushKeys, PushKind, Secret};

use crate::RemoteError;
use crate::der::{pem_block, pem_blocks};

/// Why a push service has no usable private key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    #[error("must be a P-256 key that starts with -----BEGIN PRIVATE KEY-----, as in a .p8 file")]
    NotP256,
    #[error("must be the RSA key of the service account, which starts with -----BEGIN PRIVATE KEY-----")]
    NotRsa,
    #[error("the system gives no random numbers")]
    NoRandomness,
}

/// Validates a service's private key. For Web Push, generates it if it is empty, and derives the public key.
pub fn prepare_keys(kind: PushKind, private_key: &Secret) -> Result<PushKeys, KeyError> {
    let key =
        if private_key.is_none() && kind == PushKind::Webpush { generate()? } else { private_key.clone() };
    let public_key = match kind {
        PushKind::Webpush => URL_SAFE_NO_PAD.encode(p256(&key)?.public_key()),
        PushKind::Apns => p256(&key).map(|_| String::new())?,
        PushKind::Fcm => rsa(&key).map(|_| String::new())?,
    };
    Ok((key, public_key))
}

fn generate() -> Result<Secret, KeyError> {
    let der = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &SystemRandom::new());
    Ok(Secret(pem_block(der.map_err(|_| KeyError::NoRandomness)?.as_ref(), "PRIVATE KEY")))
}

/// Decodes PEM. A key that was pasted from a JSON file may have `\n` in place of its line breaks, and one that
/// format 4 has stored may lack its last line.
fn der(pem: &Secret) -> Vec<u8> {
    let blocks = pem_blocks(&(pem.0.replace("\\n", "\n") + "\n-----END PRIVATE KEY-----"), "PRIVATE KEY");
    blocks.into_iter().flatten().next().unwrap_or_default()
}

fn p256(pem: &Secret) -> Result<EcdsaKeyPair, KeyError> {
    EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &der(pem), &SystemRandom::new())
        .map_err(|_| KeyError::NotP256)
}

fn rsa(pem: &Secret) -> Result<RsaKeyPair, KeyError> {
    RsaKeyPair::from_pkcs8(&der(pem)).map_err(|_| KeyError::NotRsa)
}

/// With a `key_id`, the header has the form that APNs documents, without `typ`.
pub(super) fn es256(key: &Secret, key_id: Option<&str>, claims: &Value) -> Result<String, RemoteError> {
    let header =
        key_id.map_or(json!({"typ": "JWT", "alg": "ES256"}), |kid| json!({"alg": "ES256", "kid": kid}));
    let key = p256(key).map_err(unusable)?;
    token(&header, claims, |input| Ok(key.sign(&SystemRandom::new(), input)?.as_ref().to_vec()))
}

pub(super) fn rs256(key: &Secret, claims: &Value) -> Result<String, RemoteError> {
    let key = rsa(key).map_err(unusable)?;
    token(&json!({"typ": "JWT", "alg": "RS256"}), claims, |input| {
        let mut signature = vec![0; key.public().modulus_len()];
        key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), input, &mut signature).map(|()| signature)
    })
}

/// The compact form of a signed token (RFC 7515 section 7.1).
fn token(
    header: &Value,
    claims: &Value,
    sign: impl FnOnce(&[u8]) -> Result<Vec<u8>, Unspecified>,
) -> Result<String, RemoteError> {
    let input = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let signature = sign(input.as_bytes()).map_err(|_| unusable(KeyError::NoRandomness))?;
    Ok(format!("{input}.{}", URL_SAFE_NO_PAD.encode(signature)))
}

fn unusable(error: KeyError) -> RemoteError {
    format!("cannot sign with the private key: {error}").into()
}

#[cfg(test)]
mod tests {
    use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};

    use super::*;

    #[test]
    fn a_generated_key_is_kept_and_signs_tokens_that_its_public_key_verifies() {
        let (private, public) = prepare_keys(PushKind::Webpush, &Secret::default()).unwrap();
        assert_eq!(prepare_keys(PushKind::Webpush, &private).unwrap().1, public);
        let token = es256(&private, None, &json!({"iss": "a"})).unwrap();
        let (input, signature) = token.rsplit_once('.').unwrap();
        let verifier =
            UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, URL_SAFE_NO_PAD.decode(public).unwrap());
        assert!(verifier.verify(input.as_bytes(), &URL_SAFE_NO_PAD.decode(signature).unwrap()).is_ok());
    }

    #[test]
    fn a_key_needs_no_end_line() {
        let key = Secret(generate().unwrap().0.replace("-----END PRIVATE KEY-----", ""));
        assert!(prepare_keys(PushKind::Apns, &key).is_ok());
    }

    #[test]
    fn a_key_of_the_wrong_type_is_refused_and_escaped_line_breaks_are_accepted() {
        let key = generate().unwrap();
        assert!(prepare_keys(PushKind::Apns, &Secret(key.0.replace('\n', "\\n"))).is_ok());
        assert!(prepare_keys(PushKind::Fcm, &key).is_err());
        assert!(prepare_keys(PushKind::Apns, &Secret("key".into())).is_err());
    }
}
