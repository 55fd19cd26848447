//! The cluster's CA, and the certificates that it issues.

use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DnType, ExtendedKeyUsagePurpose,
    IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKeyData, SerialNumber, date_time_ymd,
};
use rustls::pki_types::{CertificateDer, CertificateSigningRequestDer, PrivatePkcs8KeyDer};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tandem_encoding::Record;
use tandem_state::{ClusterId, NodeId};

use super::{Pin, cluster_name, node_name};
use crate::rpc::handshake::random;

/// Why a certificate cannot be created or used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    /// This node has only the CA's certificate.
    #[error("this node does not hold the CA's key")]
    NoKey,
    /// Generating or signing failed.
    #[error("certificate: {0}")]
    Rcgen(#[from] rcgen::Error),
    /// Parsing or validation failed.
    #[error("certificate: {0}")]
    Rustls(#[from] rustls::Error),
    /// The system's random number generator failed.
    #[error("cannot generate random bytes: {0}")]
    Random(#[from] std::io::Error),
}

/// The CA's certificate in DER and, on nodes that may issue certificates, its key in PKCS #8. No `Debug`: the key is a
/// secret.
#[derive(Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub(crate) struct Authority {
    #[n(1)]
    pub(crate) certificate: Vec<u8>,
    #[n(2)]
    pub(crate) key: Option<Vec<u8>>,
}

/// A node's certificate with its key. No `Debug`: the key is a secret.
#[derive(Clone, PartialEq, Eq, Record, Serialize, Deserialize)]
pub(crate) struct NodeCertificate {
    /// In DER.
    #[n(1)]
    pub(crate) certificate: Vec<u8>,
    /// In PKCS #8. Generated on this machine, and never sent elsewhere.
    #[n(2)]
    pub(crate) key: Vec<u8>,
    /// Expiry in Unix seconds.
    #[n(3)]
    pub(crate) until_s: u64,
}

/// A new key and its certificate signing request.
pub(crate) struct CertificateRequest {
    key: KeyPair,
    /// The certificate signing request (PKCS #10) in DER.
    pub(crate) der: Vec<u8>,
}

impl Authority {
    /// Creates a CA for the cluster. It never expires, because trust rests on the pin and on membership.
    pub(crate) fn generate(cluster: ClusterId) -> Result<Authority, CertificateError> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::default();
        params.distinguished_name.remove(DnType::CommonName);
        params.distinguished_name.push(DnType::CommonName, format!("tandem cluster {cluster}"));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(9999, 12, 31));
        params.serial_number = Some(serial()?);
        let certificate = params.self_signed(&key)?.der().to_vec();
        Ok(Authority { certificate, key: Some(key.serialize_der()) })
    }

    /// The pin that join tokens carry.
    pub(crate) fn pin(&self) -> Result<Pin, CertificateError> {
        pin_of(&self.der())
    }

    pub(crate) fn der(&self) -> CertificateDer<'static> {
        CertificateDer::from(self.certificate.clone())
    }

    /// A copy without the key, for a node that must not issue certificates.
    pub(crate) fn without_key(&self) -> Authority {
        Authority { certificate: self.certificate.clone(), key: None }
    }

    /// Issues a certificate for the request's public key, and ignores the requested names and usages. The validity
    /// starts far in the past, so that a node whose clock is behind accepts it.
    pub(crate) fn issue(
        &self,
        cluster: ClusterId,
        node: NodeId,
        request: &[u8],
        until_s: u64,
    ) -> Result<Vec<u8>, CertificateError> {
        let key = self.key.as_deref().ok_or(CertificateError::NoKey)?;
        let key = KeyPair::try_from(&PrivatePkcs8KeyDer::from(key))?;
        let issuer = Issuer::from_ca_cert_der(&self.der(), key)?;
        let request =
            CertificateSigningRequestParams::from_der(&CertificateSigningRequestDer::from(request))?;
        let mut params = node_params(cluster, node)?;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.not_before = date_time_ymd(2020, 1, 1);
        params.not_after = date_time_ymd(1970, 1, 1) + std::time::Duration::from_secs(until_s);
        params.serial_number = Some(serial()?);
        params.use_authority_key_identifier_extension = true;
        Ok(params.signed_by(&request.public_key, &issuer)?.der().to_vec())
    }
}

impl CertificateRequest {
    /// Generates a key and a request for a node.
    pub(crate) fn generate(cluster: ClusterId, node: NodeId) -> Result<CertificateRequest, CertificateError> {
        let key = KeyPair::generate()?;
        let der = node_params(cluster, node)?.serialize_request(&key)?.der().to_vec();
        Ok(CertificateRequest { key, der })
    }

    /// Pairs the key with the issued certificate. Fails if the certificate is for another key.
    pub(crate) fn with_certificate(
        self,
        certificate: Vec<u8>,
        until_s: u64,
    ) -> Result<NodeCertificate, CertificateError> {
        let der = CertificateDer::from(certificate.as_slice());
        let issued = rustls::server::ParsedCertificate::try_from(&der)?.subject_public_key_info();
        if issued.as_ref() != self.key.subject_public_key_info() {
            return Err(CertificateError::Rustls(rustls::Error::InconsistentKeys(
                rustls::InconsistentKeys::KeyMismatch,
            )));
        }
        Ok(NodeCertificate { certificate, key: self.key.serialize_der(), until_s })
    }
}

/// The pin of a CA's certificate.
pub(super) fn pin_of(certificate: &CertificateDer<'_>) -> Result<Pin, CertificateError> {
    let parsed = rustls::server::ParsedCertificate::try_from(certificate)?;
    Ok(Sha256::digest(parsed.subject_public_key_info().as_ref()).into())
}

fn node_params(cluster: ClusterId, node: NodeId) -> Result<CertificateParams, CertificateError> {
    let mut params = CertificateParams::new([node_name(cluster, node), cluster_name(cluster)])?;
    params.distinguished_name.remove(DnType::CommonName);
    params.distinguished_name.push(DnType::CommonName, format!("tandem node {node}"));
    params.distinguished_name.push(DnType::OrganizationName, format!("tandem cluster {cluster}"));
    Ok(params)
}

/// 127 random bits, because a serial number must be positive.
fn serial() -> Result<SerialNumber, CertificateError> {
    let [first, rest @ ..] = random()?;
    let mut bytes = vec![first & 0x7f];
    bytes.extend(rest.iter().take(15));
    Ok(SerialNumber::from(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: ClusterId = ClusterId(7);

    #[test]
    fn the_ca_ignores_the_names_in_a_request() {
        let authority = Authority::generate(CLUSTER).unwrap();
        let other_nodes_request = CertificateRequest::generate(CLUSTER, NodeId(9)).unwrap();
        let issued = authority.issue(CLUSTER, NodeId(2), &other_nodes_request.der, 4_000_000_000).unwrap();
        let presented = super::super::PeerCertificate::new(CertificateDer::from(issued));
        assert!(presented.identifies(CLUSTER, NodeId(2)));
        assert!(!presented.identifies(CLUSTER, NodeId(9)) && !presented.identifies(ClusterId(8), NodeId(2)));
    }

    #[test]
    fn a_modified_request_is_rejected() {
        let authority = Authority::generate(CLUSTER).unwrap();
        let mut request = CertificateRequest::generate(CLUSTER, NodeId(2)).unwrap().der;
        let middle = request.len() / 2;
        request[middle] ^= 1;
        assert!(authority.issue(CLUSTER, NodeId(2), &request, 4_000_000_000).is_err());
        assert!(authority.issue(CLUSTER, NodeId(2), b"hello", 4_000_000_000).is_err());
    }

    #[test]
    fn without_the_key_nothing_is_issued_and_the_pin_stays() {
        let authority = Authority::generate(CLUSTER).unwrap();
        let request = CertificateRequest::generate(CLUSTER, NodeId(2)).unwrap();
        let keyless = authority.without_key();
        assert_eq!(keyless.pin().unwrap(), authority.pin().unwrap());
        let refused = keyless.issue(CLUSTER, NodeId(2), &request.der, 4_000_000_000);
        assert!(matches!(refused, Err(CertificateError::NoKey)));
        assert_ne!(Authority::generate(CLUSTER).unwrap().pin().unwrap(), authority.pin().unwrap());
    }

    #[test]
    fn a_certificate_for_another_key_is_rejected() {
        let authority = Authority::generate(CLUSTER).unwrap();
        let [mine, other] = [(), ()].map(|()| CertificateRequest::generate(CLUSTER, NodeId(2)).unwrap());
        let issued = authority.issue(CLUSTER, NodeId(2), &other.der, 4_000_000_000).unwrap();
        assert!(mine.with_certificate(issued.clone(), 4_000_000_000).is_err());
        assert!(other.with_certificate(issued, 4_000_000_000).is_ok());
    }
}
