//! The DTLS certificates for WebRTC. All nodes derive the same two from a shared secret, so a call needs no new
//! handshake after a takeover. If it does need one, a change to the other certificate makes the browser start it.

use p256::ecdsa::signature::Signer;
use p256::ecdsa::{DerSignature, SigningKey};
use p256::pkcs8::EncodePrivateKey;
use rcgen::{
    CertificateParams, DnType, PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm, date_time_ymd,
};
use sha2::{Digest, Sha256};

/// A certificate with its key.
pub(super) struct Identity {
    /// X.509, DER.
    pub(super) certificate: Vec<u8>,
    /// PKCS #8, DER.
    pub(super) key: Vec<u8>,
    /// SHA-256 of the certificate.
    pub(super) fingerprint: [u8; 32],
}

/// A deterministic ECDSA signer (RFC 6979), so that every node produces the same self-signature.
struct DeterministicSigner {
    key: SigningKey,
    public: Vec<u8>,
}

impl PublicKeyData for DeterministicSigner {
    fn der_bytes(&self) -> &[u8] {
        &self.public
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

impl rcgen::SigningKey for DeterministicSigner {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        let signature: DerSignature = self.key.sign(message);
        Ok(signature.as_bytes().to_vec())
    }
}

impl Identity {
    /// Derives the first and the second certificate.
    pub(super) fn derive_both(secret: &[u8; 32]) -> Result<[Identity; 2], String> {
        let second = Sha256::new().chain_update(secret).chain_update(b"second certificate").finalize();
        Ok([Identity::derive(secret)?, Identity::derive(&second.into())?])
    }

    /// Derives the certificate and key from a shared secret.
    pub(super) fn derive(secret: &[u8; 32]) -> Result<Identity, String> {
        let key_bytes = Sha256::new().chain_update(secret).chain_update(b"browsers' key").finalize();
        let key = SigningKey::from_slice(&key_bytes).map_err(|error| error.to_string())?;
        let private = key.to_pkcs8_der().map_err(|error| error.to_string())?.as_bytes().to_vec();
        let public = key.verifying_key().to_sec1_point(false).as_bytes().to_vec();
        let mut params = CertificateParams::default();
        // Browsers check only the fingerprint, but Firefox also requires a unique serial number.
        params.serial_number = Some(Sha256::digest(&public).get(..16).unwrap_or_default().to_vec().into());
        params.not_before = date_time_ymd(2024, 1, 1);
        params.not_after = date_time_ymd(2124, 1, 1);
        params.distinguished_name.push(DnType::CommonName, "Tandem");
        let signed =
            params.self_signed(&DeterministicSigner { key, public }).map_err(|error| error.to_string())?;
        let certificate = signed.der().to_vec();
        let fingerprint = Sha256::digest(&certificate).into();
        Ok(Identity { certificate, key: private, fingerprint })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_certificate_depends_only_on_the_shared_secret() {
        let of = |octet: u8| Identity::derive(&[octet; 32]).unwrap();
        assert_eq!(of(1).certificate, of(1).certificate);
        assert_ne!(of(1).fingerprint, of(2).fingerprint);
        assert_eq!(of(1).key, of(1).key);
    }
}
