//! Parses certificate and key files as certificate authorities and their tools deliver them: PEM or DER, with the chain
//! in any order. An error names the file, its form and the command that converts it.

use std::path::PathBuf;

use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls::{Error, InconsistentKeys};

use crate::text_file;

type Chain = Vec<CertificateDer<'static>>;

#[derive(Clone, PartialEq, Eq)]
pub(super) struct File {
    /// The configuration key that names the file.
    pub(super) setting: &'static str,
    pub(super) path: PathBuf,
    pub(super) bytes: Vec<u8>,
}

impl File {
    fn text(&self) -> String {
        text_file::decode(&self.bytes).unwrap_or_else(|_| String::from_utf8_lossy(&self.bytes).into_owned())
    }

    /// A PKCS #12 file is a DER sequence that starts with the version 3.
    fn is_pkcs12(&self) -> bool {
        matches!(
            self.bytes.as_slice(),
            [0x30, 0x82, _, _, 2, 1, 3, 0x30, ..] | [0x30, 0x80, 2, 1, 3, 0x30, ..]
        )
    }
}

/// The chain, starting with the key's certificate, and the key.
pub(super) fn parse(certificate: &File, key: &File) -> Result<(Chain, PrivateKeyDer<'static>), String> {
    let (certificate_path, key_path) = (certificate.path.display(), key.path.display());
    let chain =
        chain(certificate).map_err(|why| format!("{}: {certificate_path} {why}", certificate.setting))?;
    let key = private_key(key).map_err(|why| format!("{}: {key_path} {why}", key.setting))?;
    let is_obsolete = chain.iter().any(|one| is_version_1(one) && has_public_key_of(one, &key));
    match own_certificate_first(chain, &key) {
        Ok(chain) => Ok((chain, key)),
        Err(_) if is_obsolete => Err(format!(
            "{}: the certificate in {certificate_path} is X.509 version 1; reissue it as version 3",
            certificate.setting
        )),
        Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => {
            Err(format!("no certificate in {certificate_path} belongs to the key in {key_path}"))
        }
        Err(error) => Err(format!("cannot use {certificate_path} with {key_path}: {error}")),
    }
}

const PKCS12: &str = "is a PKCS #12 (PFX) file; convert it to PEM with `openssl pkcs12 -in FILE -nodes -out both.pem`, \
    and use that file as the certificate and as the key";

fn chain(file: &File) -> Result<Chain, String> {
    let text = file.text();
    let chain = CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Chain, _>>();
    match (chain.map_err(|error| format!("is damaged: {error}"))?, file.bytes.as_slice()) {
        (chain, _) if !chain.is_empty() => Ok(chain),
        (_, [0x30, 0x82, _, _, 0x30, ..]) => Ok(vec![CertificateDer::from(file.bytes.clone())]),
        _ if file.is_pkcs12() => Err(PKCS12.to_owned()),
        _ => Err("has no certificate in PEM or DER form; convert a PKCS #7 (P7B) file with \
            `openssl pkcs7 -print_certs -in FILE -out cert.pem`"
            .to_owned()),
    }
}

fn private_key(file: &File) -> Result<PrivateKeyDer<'static>, &'static str> {
    let text = file.text();
    if text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED") {
        return Err("has a passphrase; remove it with `openssl pkey -in FILE -out key.pem`");
    }
    if file.is_pkcs12() {
        return Err(PKCS12);
    }
    let key = PrivateKeyDer::from_pem_slice(text.as_bytes()).ok();
    key.or_else(|| PrivateKeyDer::try_from(file.bytes.clone()).ok())
        .ok_or("has no unencrypted private key in PEM or DER form")
}

/// Version 1 has no version field, so the signed part starts with the serial number, an integer.
fn is_version_1(certificate: &[u8]) -> bool {
    matches!(sequence_content(certificate).and_then(sequence_content), Some([0x02, ..]))
}

/// The bytes after the tag and the length of a DER sequence.
fn sequence_content(der: &[u8]) -> Option<&[u8]> {
    match der {
        [0x30, 0..=0x7f, rest @ ..] => Some(rest),
        [0x30, length, rest @ ..] => rest.get(usize::from(*length & 0x7f)..),
        _ => None,
    }
}

/// Searches the bytes, because rustls cannot parse a certificate of version 1.
fn has_public_key_of(certificate: &[u8], key: &PrivateKeyDer<'static>) -> bool {
    let Ok(key) = ring::default_provider().key_provider.load_private_key(key.clone_key()) else {
        return false;
    };
    let public: Vec<u8> = key.public_key().map(|public| public.to_vec()).unwrap_or_default();
    !public.is_empty() && certificate.windows(public.len()).any(|bytes| bytes == public.as_slice())
}

fn own_certificate_first(mut chain: Chain, key: &PrivateKeyDer<'static>) -> Result<Chain, Error> {
    let provider = ring::default_provider();
    let check =
        |one: &CertificateDer<'static>| CertifiedKey::from_der(vec![one.clone()], key.clone_key(), &provider);
    let Some(own) = chain.iter().position(|one| check(one).is_ok()) else {
        return Err(chain.first().and_then(|one| check(one).err()).unwrap_or(Error::NoCertificatesPresented));
    };
    // The certificates before the node's own lead down from the root, and TLS sends them in the opposite order.
    if let Some(descending) = chain.get_mut(..=own) {
        descending.reverse();
    }
    Ok(chain)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(name: &str, bytes: impl Into<Vec<u8>>) -> File {
        File { setting: "tls.key", path: name.into(), bytes: bytes.into() }
    }

    fn generate() -> (rcgen::Certificate, rcgen::KeyPair) {
        let key = rcgen::KeyPair::generate().unwrap();
        let names = vec!["sip.example".to_owned()];
        (rcgen::CertificateParams::new(names).unwrap().self_signed(&key).unwrap(), key)
    }

    #[test]
    fn a_byte_order_mark_der_and_a_reversed_chain_are_read() {
        let ((own, key), (authority, _)) = (generate(), generate());
        let pem_key = file("key.pem", key.serialize_pem());
        let reversed = file("cert.pem", format!("\u{feff}{}\u{feff}{}", authority.pem(), own.pem()));
        assert_eq!(parse(&reversed, &pem_key).unwrap().0, [own.der().clone(), authority.der().clone()]);
        let der = parse(&file("cert.cer", own.der().to_vec()), &file("key.der", key.serialize_der()));
        assert_eq!(der.unwrap().0, [own.der().clone()]);
    }

    #[test]
    fn a_certificate_of_version_1_is_named_only_if_it_belongs_to_the_key() {
        let ((own, key), (_, other_key)) = (generate(), generate());
        let mut der = own.der().to_vec();
        let version = der.windows(5).position(|bytes| bytes == [0xa0, 3, 2, 1, 2]).unwrap();
        der.drain(version..version + 5);
        let certificate = file("old.cer", der);
        let why =
            |key: &rcgen::KeyPair| parse(&certificate, &file("key.pem", key.serialize_pem())).unwrap_err();
        assert!(why(&key).ends_with("old.cer is X.509 version 1; reissue it as version 3"));
        assert!(!why(&other_key).contains("version 1"));
    }

    #[test]
    fn an_error_names_the_file_and_its_form() {
        let ((own, _), (_, other_key)) = (generate(), generate());
        let certificate = file("cert.pem", own.pem());
        let why = |key: File| parse(&certificate, &key).unwrap_err();
        let mismatch = why(file("key.pem", other_key.serialize_pem()));
        assert_eq!(mismatch, "no certificate in cert.pem belongs to the key in key.pem");
        let encrypted = other_key.serialize_pem().replace("PRIVATE", "ENCRYPTED PRIVATE");
        assert!(why(file("key.pem", encrypted)).contains("key.pem has a passphrase"));
        let pfx = file("both.pfx", b"\x30\x82\x09\x00\x02\x01\x03\x30\x82".to_vec());
        assert!(parse(&pfx, &pfx).unwrap_err().contains("both.pfx is a PKCS #12"));
        assert!(why(pfx).contains("openssl pkcs12"));
    }
}
