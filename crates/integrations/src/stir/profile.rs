//! Validates a profile's certificates when it is configured, and writes its chain for other providers.

use std::net::IpAddr;

use tandem_callflow::{Reason, reason};
use tandem_state::ClusterTime;
use tandem_state::config::{StirShaken, ValidationError};
use x509_parser::certificate::X509Certificate;

use super::certificate::{self, Certificates, parse};
use super::fetch::check_x5u;
use super::sign::key_pair;
use crate::der::{pem_block, pem_blocks};

/// A new certificate may start this far in the future, because the CA's clock differs from the node's.
const CLOCK_SKEW_MS: u64 = 60_000;
/// The length of an uncompressed P-256 point.
const PUBLIC_KEY_BYTES: usize = 65;

/// The profile's chain in the strict PEM of RFC 7468. Tandem reads text with a BOM or without line breaks, but other
/// verifiers do not.
pub fn published_chain(profile: &StirShaken) -> String {
    let chain = pem_blocks(&profile.certificate, "CERTIFICATE").unwrap_or_default();
    chain.iter().map(|der| pem_block(der, "CERTIFICATE")).collect()
}

/// Validates a profile's certificates, key and URL. Returns the first expiry in its own chain.
pub fn check_certificates(
    profile: &StirShaken,
    now: ClusterTime,
) -> Result<Option<ClusterTime>, ValidationError> {
    read_field("trusted_roots", &profile.trusted_roots)?;
    read_field("crl_signers", &profile.crl_signers)?;
    let chain = read_field("certificate", &profile.certificate)?;
    let chain: Vec<_> = chain.iter().filter_map(|der| parse(der)).collect();
    let Some((own, issuers)) = chain.split_first() else { return Ok(None) };
    check_chain(own, issuers).map_err(|why| invalid("certificate", why))?;
    check_start(own, now)?;
    check_key(&profile.private_key.0, own).map_err(|why| invalid("private_key", why))?;
    check_url(profile)?;
    let expiry_s = chain.iter().map(certificate::expiry_s).min();
    Ok(expiry_s.map(|seconds| ClusterTime(seconds.saturating_mul(1_000))))
}

fn invalid(field: &'static str, why: Reason) -> ValidationError {
    ValidationError { field, why }
}

/// The certificates of a field that may be empty.
fn read_field(field: &'static str, pem: &str) -> Result<Certificates, ValidationError> {
    // The API shows these fields, and the nodes publish the certificate.
    if pem.contains("PRIVATE KEY") {
        return Err(invalid(
            field,
            reason!(BadCertificate, "contains a private key; give only certificates here"),
        ));
    }
    let read = if pem.is_empty() { Some(Vec::new()) } else { certificate::read_pem(pem) };
    let why = reason!(
        BadCertificate,
        "must be in PEM, which starts with -----BEGIN CERTIFICATE-----; convert DER or PKCS #7 first"
    );
    read.ok_or_else(|| invalid(field, why))
}

fn check_chain(own: &X509Certificate<'_>, issuers: &[X509Certificate<'_>]) -> Result<(), Reason> {
    let has_authority = |one: &X509Certificate<'_>| certificate::tn_auth_list(one).is_some();
    if !has_authority(own) {
        return Err(if issuers.iter().any(has_authority) {
            reason!(
                BadCertificate,
                "is in the wrong order; put your own certificate first, and then the CA's"
            )
        } else {
            reason!(BadCertificate, "has no TNAuthList extension, so it is not an STI certificate")
        });
    }
    if certificate::public_key(own).len() != PUBLIC_KEY_BYTES {
        return Err(reason!(BadCertificate, "is not for a P-256 key, which STIR/SHAKEN requires"));
    }
    if !issuers.is_empty() && issuers.iter().all(|one| one.subject().as_raw() != own.issuer().as_raw()) {
        return Err(reason!(
            BadCertificate,
            "has a chain without its own issuer; use the intermediate certificate that came with it"
        ));
    }
    Ok(())
}

/// Signing starts at once, and verifiers fail the calls of a certificate that is not valid yet.
fn check_start(own: &X509Certificate<'_>, now: ClusterTime) -> Result<(), ValidationError> {
    let start_s = u64::try_from(own.validity().not_before.timestamp()).unwrap_or(0);
    let start = ClusterTime(start_s.saturating_mul(1_000));
    if start.since_ms(now) > CLOCK_SKEW_MS {
        return Err(invalid(
            "certificate",
            reason!(BadCertificate, "is not valid until {}; add it then", start.rfc3339()),
        ));
    }
    Ok(())
}

fn check_key(pem: &str, own: &X509Certificate<'_>) -> Result<(), Reason> {
    match key_pair(pem, certificate::public_key(own)) {
        Some(_) => Ok(()),
        None if pem.contains("ENCRYPTED") => {
            Err(reason!(BadCertificate, "has a passphrase; remove it with `openssl pkey`"))
        }
        None => Err(reason!(BadCertificate, "does not belong to the certificate; give its P-256 key in PEM")),
    }
}

/// Verifiers refuse other URLs. A test network may use them with a private IP address.
fn check_url(profile: &StirShaken) -> Result<(), ValidationError> {
    let is_private = |address: IpAddr| match address {
        IpAddr::V4(address) => address.is_loopback() || address.is_private(),
        IpAddr::V6(address) => address.is_loopback() || address.is_unique_local(),
    };
    let field = if profile.public_url.is_empty() { "certificate_url" } else { "public_url" };
    check_x5u(&profile.x5u().unwrap_or_default(), is_private).map_err(|_| {
        invalid(
            field,
            reason!(BadUrl, "must be HTTPS on port 443 or 8443, because verifiers refuse other URLs"),
        )
    })
}
