//! The keys, signing requests and certificates of an order.

use instant_acme::CertificateIdentifier;
use rcgen::{CertificateParams, DistinguishedName, KeyPair};
use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, Der, PrivateKeyDer, ServerName};
use tandem_state::ClusterTime;
use tandem_state::config::Secret;
use x509_parser::extensions::ParsedExtension;
use x509_parser::time::ASN1Time;

/// Checks an operator's key. `ring` signs with RSA keys, but cannot generate one.
pub fn check_rsa_key(pem: &str) -> Result<(), &'static str> {
    match KeyPair::from_pem(pem) {
        Ok(key) if key.is_compatible(&rcgen::PKCS_RSA_SHA256) => Ok(()),
        _ => Err("is not an unencrypted RSA key of 2048 to 4096 bits in PKCS #8 PEM"),
    }
}

/// A new RSA key from `openssl`, which Debian's `ca-certificates` brings.
pub async fn generate_rsa_key() -> Result<Secret, String> {
    let mut command = tokio::process::Command::new("openssl");
    command.args(["genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"]).kill_on_drop(true);
    let output =
        command.output().await.map_err(|error| format!("cannot run openssl for an RSA key: {error}"))?;
    let pem = String::from_utf8_lossy(&output.stdout).into_owned();
    check_rsa_key(&pem)
        .map(|()| Secret(pem))
        .map_err(|_| format!("openssl made no RSA key: {}", output.status))
}

/// Checks the CA certificates of a private directory.
pub fn check_ca(pem: &str) -> Result<(), &'static str> {
    chain_of(pem).map(drop).ok_or("has no certificate in PEM")
}

/// Whether a certificate lists its purposes, and authenticating a client is none of them.
pub fn is_for_servers_only(der: &[u8]) -> bool {
    let Ok((_, parsed)) = x509_parser::parse_x509_certificate(der) else { return false };
    parsed
        .extended_key_usage()
        .ok()
        .flatten()
        .is_some_and(|usage| !usage.value.client_auth && !usage.value.any)
}

fn chain_of(pem: &str) -> Option<Vec<CertificateDer<'static>>> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    chain.ok().filter(|chain| !chain.is_empty())
}

/// The key in PEM, and its signing request for the name in DER.
pub(super) fn signing_request(
    name: &str,
    rsa_key: Option<&Secret>,
) -> Result<(Secret, Vec<u8>), rcgen::Error> {
    let key = rsa_key.map_or_else(KeyPair::generate, |pem| KeyPair::from_pem(&pem.0))?;
    let mut params = CertificateParams::new(vec![name.to_owned()])?;
    params.distinguished_name = DistinguishedName::new();
    let request = params.serialize_request(&key)?;
    Ok((rsa_key.cloned().unwrap_or_else(|| Secret(key.serialize_pem())), request.der().to_vec()))
}

/// The period in which a chain is valid. A chain for another name or key is refused, so that it replaces no good one.
pub(super) fn validity(
    pem: &str,
    key: &Secret,
    name: &str,
) -> Result<(ClusterTime, ClusterTime), &'static str> {
    let unreadable = "the CA sent no readable certificate";
    let chain = chain_of(pem).ok_or(unreadable)?;
    let own = chain.first().ok_or(unreadable)?;
    let (_, parsed) = x509_parser::parse_x509_certificate(own).map_err(|_| unreadable)?;
    let time = |at: ASN1Time| cluster_time(at.timestamp());
    let period = (time(parsed.validity().not_before), time(parsed.validity().not_after));
    let subject = ServerName::try_from(name).map_err(|_| "the name is invalid")?;
    let entity = webpki::EndEntityCert::try_from(own).map_err(|_| unreadable)?;
    entity
        .verify_is_valid_for_subject_name(&subject)
        .map_err(|_| "the CA sent a certificate for another name")?;
    let key = PrivateKeyDer::from_pem_slice(key.0.as_bytes()).map_err(|_| "the key is unreadable")?;
    CertifiedKey::from_der(chain.clone(), key, &rustls::crypto::ring::default_provider())
        .map_err(|_| "the CA sent a certificate for another key")?;
    Ok(period)
}

pub(super) fn cluster_time(unix_s: i64) -> ClusterTime {
    ClusterTime(u64::try_from(unix_s).unwrap_or(0).saturating_mul(1_000))
}

/// The ID by which the CA knows the first certificate of a chain (RFC 9773 section 4.1).
pub(super) fn identifier(pem: &str) -> Option<CertificateIdentifier<'static>> {
    let chain = chain_of(pem)?;
    let (_, parsed) = x509_parser::parse_x509_certificate(chain.first()?).ok()?;
    let issuer = parsed.extensions().iter().find_map(|extension| match extension.parsed_extension() {
        ParsedExtension::AuthorityKeyIdentifier(authority) => authority.key_identifier.as_ref(),
        _ => None,
    })?;
    Some(CertificateIdentifier::new(Der::from(issuer.0), Der::from(parsed.raw_serial())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_must_fit_the_name_and_the_key() {
        let [key, other] = ["a.example"; 2].map(|name| signing_request(name, None).unwrap().0);
        let mut params = CertificateParams::new(vec!["a.example".to_owned()]).unwrap();
        (params.not_before, params.not_after) =
            (rcgen::date_time_ymd(1970, 1, 2), rcgen::date_time_ymd(1970, 1, 3));
        let chain = params.self_signed(&KeyPair::from_pem(&key.0).unwrap()).unwrap().pem();
        assert_eq!(
            validity(&chain, &key, "a.example"),
            Ok((ClusterTime(86_400_000), ClusterTime(172_800_000)))
        );
        assert_eq!(validity(&chain, &key, "b.example"), Err("the CA sent a certificate for another name"));
        assert_eq!(validity(&chain, &other, "a.example"), Err("the CA sent a certificate for another key"));
        assert_eq!(validity("<html>", &key, "a.example"), Err("the CA sent no readable certificate"));
        assert!(check_rsa_key(&key.0).is_err() && check_ca(&key.0).is_err() && check_ca(&chain).is_ok());
    }
}
