//! Certificate revocation lists (RFC 5280). In SHAKEN, the policy administrator signs one indirect list for all CAs,
//! which `webpki` cannot read.

use std::collections::{HashMap, HashSet};
use std::sync::OnceLock;

use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{CRLDistributionPoint, DistributionPointName, GeneralName, ParsedExtension};
use x509_parser::parse_x509_crl;

use crate::RemoteError;
use crate::der::{content, pem_blocks};

/// 2.5.29.29. The extension names the issuer of its entry, and of those that follow.
const CERTIFICATE_ISSUER: &[u8] = &[0x55, 29, 29];

pub(super) struct Crl {
    der: Vec<u8>,
    issuer: Vec<u8>,
    /// Serial numbers by the name of their CA.
    revoked: HashMap<Vec<u8>, HashSet<Vec<u8>>>,
    /// The key that is known to have signed the list.
    signer: OnceLock<Vec<u8>>,
}

impl Crl {
    /// Reads a list in DER or PEM.
    pub(super) fn read(body: &[u8]) -> Result<Crl, RemoteError> {
        let pem = std::str::from_utf8(body).ok().and_then(|text| pem_blocks(text, "X509 CRL")?.pop());
        let der = pem.unwrap_or_else(|| body.to_vec());
        let (_, list) = parse_x509_crl(&der).map_err(|_| "the response is not a revocation list")?;
        let issuer = list.issuer().as_raw().to_vec();
        let (mut revoked, mut of) = (HashMap::<_, HashSet<_>>::new(), issuer.as_slice());
        for entry in list.iter_revoked_certificates() {
            if let Some(names) =
                entry.extensions().iter().find(|one| one.oid.as_bytes() == CERTIFICATE_ISSUER)
            {
                of = content(content(names.value));
            }
            revoked.entry(of.to_vec()).or_default().insert(entry.raw_serial().to_vec());
        }
        Ok(Crl { der, issuer, revoked, signer: OnceLock::new() })
    }

    pub(super) fn is_signed_by(&self, signer: &X509Certificate<'_>) -> bool {
        let key = signer.public_key();
        if signer.subject().as_raw() != self.issuer.as_slice() {
            return false;
        }
        if let Some(known) = self.signer.get() {
            return known.as_slice() == key.raw;
        }
        let is_signed = parse_x509_crl(&self.der).is_ok_and(|(_, list)| list.verify_signature(key).is_ok());
        if is_signed {
            self.signer.get_or_init(|| key.raw.to_vec());
        }
        is_signed
    }

    pub(super) fn has(&self, certificate: &X509Certificate<'_>) -> bool {
        let serials = self.revoked.get(certificate.issuer().as_raw());
        serials.is_some_and(|serials| serials.contains(certificate.raw_serial()))
    }
}

/// The first HTTP URL among a certificate's CRL distribution points.
pub(super) fn url_of(certificate: &X509Certificate<'_>) -> Option<String> {
    certificate.extensions().iter().find_map(|extension| match extension.parsed_extension() {
        ParsedExtension::CRLDistributionPoints(points) => points.iter().find_map(url_of_point),
        _ => None,
    })
}

fn url_of_point(point: &CRLDistributionPoint<'_>) -> Option<String> {
    let DistributionPointName::FullName(names) = point.distribution_point.as_ref()? else { return None };
    names.iter().find_map(|name| match name {
        GeneralName::URI(url) if url.starts_with("http") => Some((*url).to_owned()),
        _ => None,
    })
}
