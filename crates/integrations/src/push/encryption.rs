//! Message encryption for Web Push (RFC 8291), as one `aes128gcm` record (RFC 8188).

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use ring::agreement::{ECDH_P256, EphemeralPrivateKey, UnparsedPublicKey, agree_ephemeral};
use ring::hmac::{self, HMAC_SHA256};
use ring::rand::SystemRandom;

const RECORD_SIZE: u32 = 4_096;
/// The longest plaintext that every push service accepts.
const PLAINTEXT_MAX: usize = 3_993;
/// The padding delimiter of the last record.
const LAST_RECORD: u8 = 2;

/// The keys of a browser's subscription.
pub(super) struct Receiver {
    public_key: Vec<u8>,
    auth: Vec<u8>,
}

impl Receiver {
    /// Parses `P256DH.AUTH`.
    pub(super) fn parse(keys: &str) -> Option<Receiver> {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok();
        let (public_key, auth) = keys.split_once('.')?;
        Some(Receiver { public_key: decode(public_key)?, auth: decode(auth)? })
    }

    /// The body of a push message. `None` if the public key is no point of P-256, or the text is too long.
    pub(super) fn encrypt(&self, plaintext: &[u8]) -> Option<Vec<u8>> {
        let random = SystemRandom::new();
        let salt: [u8; 16] = ring::rand::generate(&random).ok()?.expose();
        let own = EphemeralPrivateKey::generate(&ECDH_P256, &random).ok()?;
        let own_public = own.compute_public_key().ok()?;
        let secret =
            agree_ephemeral(own, &UnparsedPublicKey::new(&ECDH_P256, &self.public_key), <[u8]>::to_vec)
                .ok()?;
        self.seal(&secret, own_public.as_ref(), &salt, plaintext)
    }

    fn seal(&self, ecdh_secret: &[u8], own_public: &[u8], salt: &[u8], plaintext: &[u8]) -> Option<Vec<u8>> {
        if plaintext.len() > PLAINTEXT_MAX {
            return None;
        }
        let info = [b"WebPush: info\0".as_slice(), &self.public_key, own_public].concat();
        let material = hkdf(&self.auth, ecdh_secret, &info);
        let key = hkdf(salt, material.as_ref(), b"Content-Encoding: aes128gcm\0");
        let nonce = hkdf(salt, material.as_ref(), b"Content-Encoding: nonce\0");
        let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, key.as_ref().get(..16)?).ok()?);
        let nonce = Nonce::try_assume_unique_for_key(nonce.as_ref().get(..12)?).ok()?;
        let mut record = [plaintext, &[LAST_RECORD]].concat();
        key.seal_in_place_append_tag(nonce, Aad::empty(), &mut record).ok()?;
        let key_length = [u8::try_from(own_public.len()).ok()?];
        Some([salt, &RECORD_SIZE.to_be_bytes(), &key_length, own_public, &record].concat())
    }
}

/// The first 32 bytes of HKDF-SHA-256 (RFC 5869).
fn hkdf(salt: &[u8], secret: &[u8], info: &[u8]) -> hmac::Tag {
    let key = hmac::sign(&hmac::Key::new(HMAC_SHA256, salt), secret);
    hmac::sign(&hmac::Key::new(HMAC_SHA256, key.as_ref()), &[info, &[1]].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: &str = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4.\
        BTBZMqHH6r4Tts7J_aSIgg";

    #[test]
    fn the_example_of_rfc_8291_gives_its_message() {
        let decode = |text: &str| URL_SAFE_NO_PAD.decode(text).unwrap();
        let secret = decode("kyrL1jIIOHEzg3sM2ZWRHDRB62YACZhhSlknJ672kSs");
        let own =
            decode("BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8");
        let (salt, text) = (decode("DGv6ra1nlYgDCS1FRnbzlw"), b"When I grow up, I want to be a watermelon");
        let message = Receiver::parse(KEYS).unwrap().seal(&secret, &own, &salt, text).unwrap();
        assert_eq!(
            URL_SAFE_NO_PAD.encode(message),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6P\
             Bru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
        );
    }

    #[test]
    fn the_longest_text_fills_4096_bytes_and_an_invalid_key_encrypts_nothing() {
        let receiver = Receiver::parse(KEYS).unwrap();
        assert_eq!(receiver.encrypt(&[0; PLAINTEXT_MAX]).map(|body| body.len()), Some(4_096));
        assert_eq!(receiver.encrypt(&[0; PLAINTEXT_MAX + 1]), None);
        assert_eq!(Receiver::parse("AAAA.AAAA").unwrap().encrypt(b"a"), None);
    }
}
