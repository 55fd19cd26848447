//! STI certificates (RFC 8226, ATIS-1000080): the path to a trusted root, and the numbers that a certificate covers.

use std::time::Duration;

use rustls_pki_types::{CertificateDer, UnixTime};
use webpki::{EndEntityCert, ExtendedKeyUsageValidator, KeyPurposeIdIter, anchor_from_trusted_cert};
use x509_parser::certificate::X509Certificate;

use crate::der::{content, elements, pem_blocks};

/// 1.3.6.1.5.5.7.1.26
const TN_AUTH_LIST: &[u8] = &[0x2b, 6, 1, 5, 5, 7, 1, 26];
const SERVICE_PROVIDER_CODE: u8 = 0xa0;
const NUMBER_RANGE: u8 = 0xa1;
const ONE_NUMBER: u8 = 0xa2;

/// Certificates in DER. In a chain, the signer's comes first.
pub(super) type Certificates = Vec<Vec<u8>>;

/// Why a certificate has no path to a trusted root.
#[derive(Debug, thiserror::Error)]
pub(super) enum PathError {
    #[error("no certificate")]
    Empty,
    #[error("it or its CA has expired")]
    Expired,
    #[error("it or its CA is not valid yet")]
    NotValidYet,
    #[error("its chain does not lead to one of `trusted_roots`")]
    UnknownIssuer,
    #[error("the root has expired")]
    RootExpired,
    #[error("{0}")]
    Invalid(webpki::Error),
}

pub(super) fn parse(der: &[u8]) -> Option<X509Certificate<'_>> {
    x509_parser::parse_x509_certificate(der).ok().map(|(_, certificate)| certificate)
}

/// The certificates in a PEM text. `None` if it has none, or a damaged one.
pub(super) fn read_pem(text: &str) -> Option<Certificates> {
    pem_blocks(text, "CERTIFICATE")
        .filter(|all| !all.is_empty() && all.iter().all(|der| parse(der).is_some()))
}

/// STI certificates have no extended key usage.
struct AnyUsage;

impl ExtendedKeyUsageValidator for AnyUsage {
    fn validate(&self, _: KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        Ok(())
    }
}

/// The path from the chain's first certificate to one of the roots, including both. All are valid at `now_s`.
pub(super) fn trusted_path(
    chain: &Certificates,
    roots_pem: &str,
    now_s: u64,
) -> Result<Certificates, PathError> {
    let wrap = |all: Certificates| all.into_iter().map(CertificateDer::from).collect::<Vec<_>>();
    let (chain, roots) =
        (wrap(chain.clone()), wrap(pem_blocks(roots_pem, "CERTIFICATE").unwrap_or_default()));
    let (roots, anchors): (Vec<_>, Vec<_>) =
        roots.iter().filter_map(|root| Some((root, anchor_from_trusted_cert(root).ok()?))).unzip();
    let (first, intermediates) = chain.split_first().ok_or(PathError::Empty)?;
    let signer = EndEntityCert::try_from(first).map_err(PathError::Invalid)?;
    let now = UnixTime::since_unix_epoch(Duration::from_secs(now_s));
    let path = signer
        .verify_for_usage(webpki::ALL_VERIFICATION_ALGS, &anchors, intermediates, now, AnyUsage, None, None)
        .map_err(describe)?;
    let root = roots
        .iter()
        .zip(&anchors)
        .find(|(_, anchor)| *anchor == path.anchor())
        .map(|(root, _)| root.to_vec());
    // `webpki` ignores a root's validity.
    let root = root.filter(|root| parse(root).is_some_and(|root| expiry_s(&root) >= now_s));
    let between = path.intermediate_certificates().map(|one| one.der().to_vec());
    Ok([first.to_vec()].into_iter().chain(between).chain([root.ok_or(PathError::RootExpired)?]).collect())
}

fn describe(error: webpki::Error) -> PathError {
    match error {
        webpki::Error::CertExpired { .. } => PathError::Expired,
        webpki::Error::CertNotValidYet { .. } => PathError::NotValidYet,
        webpki::Error::UnknownIssuer => PathError::UnknownIssuer,
        other => PathError::Invalid(other),
    }
}

/// When an X.509 certificate expires, in seconds since the Unix epoch.
pub fn expiry_of_der(der: &[u8]) -> Option<u64> {
    x509_parser::parse_x509_certificate(der).ok().map(|(_, certificate)| expiry_s(&certificate))
}

pub(super) fn expiry_s(certificate: &X509Certificate<'_>) -> u64 {
    u64::try_from(certificate.validity().not_after.timestamp()).unwrap_or(0)
}

pub(super) fn public_key<'a>(certificate: &'a X509Certificate<'_>) -> &'a [u8] {
    &certificate.public_key().subject_public_key.data
}

/// The entries of the `TNAuthList` extension.
pub(super) fn tn_auth_list<'a>(certificate: &X509Certificate<'a>) -> Option<&'a [u8]> {
    let extension = certificate.extensions().iter().find(|one| one.oid.as_bytes() == TN_AUTH_LIST)?;
    Some(content(extension.value)).filter(|entries| !entries.is_empty())
}

/// Whether the certificate may sign for a number.
pub(super) fn may_sign_for(certificate: &X509Certificate<'_>, number: &str) -> bool {
    let signs =
        certificate.key_usage().is_ok_and(|usage| usage.is_none_or(|one| one.value.digital_signature()));
    signs && covers(certificate, number)
}

/// Whether a CA may delegate a number. One with a `TNAuthList` has only that scope (RFC 9060 section 4).
pub(super) fn may_delegate(ca: &X509Certificate<'_>, number: &str) -> bool {
    ca.extensions().iter().all(|one| one.oid.as_bytes() != TN_AUTH_LIST) || covers(ca, number)
}

/// Whether the `TNAuthList` has the number. A service provider code covers every number.
fn covers(certificate: &X509Certificate<'_>, number: &str) -> bool {
    let has_number = |(tag, entry): (u8, &[u8])| match tag {
        SERVICE_PROVIDER_CODE => !content(entry).is_empty(),
        NUMBER_RANGE => is_in_range(content(entry), number).unwrap_or(false),
        ONE_NUMBER => content(entry) == number.as_bytes(),
        _ => false,
    };
    tn_auth_list(certificate).is_some_and(|entries| elements(entries).any(has_number))
}

fn is_in_range(range: &[u8], number: &str) -> Option<bool> {
    let mut parts = elements(range).map(|(_, content)| content);
    let start = std::str::from_utf8(parts.next()?).ok()?;
    let count =
        parts.next()?.iter().try_fold(0_u64, |all, byte| Some(all.checked_mul(256)? | u64::from(*byte)))?;
    let offset = number.parse::<u64>().ok()?.checked_sub(start.parse().ok()?)?;
    Some(start.len() == number.len() && offset < count)
}
