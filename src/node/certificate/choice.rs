//! Chooses the certificate of a connection by the name that the client sends (SNI, RFC 6066 section 3). All TLS
//! listeners share one choice. A change affects only new connections.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use rustls::{ServerConfig, version};
use tandem_actors::Certificate;
use tandem_state::certificates::IssuedCertificate;

/// The certificates by ACME, by their names.
pub(super) type Issued = HashMap<String, Arc<IssuedCertificate>>;

/// The listeners' certificates. Clones share them.
#[derive(Clone)]
pub(super) struct Presented {
    slot: Certificate,
    choice: Arc<Mutex<Choice>>,
}

#[derive(Debug, Clone, Default)]
struct Choice {
    by_name: Arc<HashMap<String, Arc<Parsed>>>,
    /// The names whose certificate precedes the fallback, for a client that sends no known name.
    default_names: Vec<String>,
    /// From the files, or else from the cluster's CA.
    fallback: Option<Arc<CertifiedKey>>,
}

/// A key is parsed at its first use, because a cluster can have thousands.
#[derive(Debug)]
struct Parsed {
    issued: Arc<IssuedCertificate>,
    key: OnceLock<Option<Arc<CertifiedKey>>>,
}

impl Parsed {
    fn key(&self) -> Option<Arc<CertifiedKey>> {
        self.key.get_or_init(|| parse(&self.issued)).clone()
    }
}

pub(super) fn parse(issued: &IssuedCertificate) -> Option<Arc<CertifiedKey>> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(issued.chain.as_bytes()).collect();
    let key = PrivateKeyDer::from_pem_slice(issued.key.0.as_bytes()).ok()?;
    CertifiedKey::from_der(chain.ok()?, key, &ring::default_provider()).ok().map(Arc::new)
}

impl Choice {
    fn by_acme(&self, name: Option<&str>) -> Option<Arc<CertifiedKey>> {
        let named = |name: &str| self.by_name.get(name)?.key();
        let asked = name.and_then(|name| named(&name.trim_end_matches('.').to_ascii_lowercase()));
        asked.or_else(|| self.default_names.iter().find_map(|name| named(name)))
    }

    fn select(&self, name: Option<&str>) -> Option<Arc<CertifiedKey>> {
        self.by_acme(name).or_else(|| self.fallback.clone())
    }
}

impl ResolvesServerCert for Choice {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.select(hello.server_name())
    }
}

impl Presented {
    pub(super) fn new(slot: Certificate, default_names: Vec<String>) -> Presented {
        Presented { slot, choice: Arc::new(Mutex::new(Choice { default_names, ..Choice::default() })) }
    }

    pub(super) fn set_fallback(&self, key: CertifiedKey) -> Result<(), rustls::Error> {
        let mut choice = self.lock();
        choice.fallback = Some(Arc::new(key));
        self.publish(&choice)
    }

    pub(super) fn set_issued(&self, all: Issued) -> Result<(), rustls::Error> {
        let mut choice = self.lock();
        let known = |name: &str, issued: &Arc<IssuedCertificate>| {
            choice.by_name.get(name).filter(|parsed| parsed.issued == *issued).cloned()
        };
        if all.len() == choice.by_name.len() && all.iter().all(|(name, issued)| known(name, issued).is_some())
        {
            return Ok(());
        }
        let entry = |(name, issued): (String, Arc<IssuedCertificate>)| {
            let parsed =
                known(&name, &issued).unwrap_or_else(|| Arc::new(Parsed { issued, key: OnceLock::new() }));
            (name, parsed)
        };
        let by_name = all.into_iter().map(entry).collect();
        choice.by_name = Arc::new(by_name);
        self.publish(&choice)
    }

    /// The certificate for a client that sends this name.
    pub(super) fn select(&self, name: &str) -> Option<Arc<CertifiedKey>> {
        self.lock().select(Some(name))
    }

    /// The certificate by ACME for a client that sends no name.
    pub(super) fn default_by_acme(&self) -> Option<Arc<CertifiedKey>> {
        self.lock().by_acme(None)
    }

    fn lock(&self) -> MutexGuard<'_, Choice> {
        self.choice.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A new configuration has no sessions, so no client resumes one with the former certificate.
    fn publish(&self, choice: &Choice) -> Result<(), rustls::Error> {
        let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_protocol_versions(&[&version::TLS13, &version::TLS12])?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(choice.clone()));
        self.slot.store(Some(Arc::new(config)));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_state::config::Secret;

    use super::*;

    fn issued(name: &str) -> Arc<IssuedCertificate> {
        let key = rcgen::KeyPair::generate().unwrap();
        let chain = rcgen::CertificateParams::new(vec![name.to_owned()]).unwrap().self_signed(&key).unwrap();
        let (chain, key) = (chain.pem(), Secret(key.serialize_pem()));
        Arc::new(IssuedCertificate { chain, key, ..IssuedCertificate::default() })
    }

    fn presented(default_names: &[&str]) -> Presented {
        let names = default_names.iter().map(|name| (*name).to_owned()).collect();
        let presented = Presented::new(Certificate::default(), names);
        let fallback = Parsed { issued: issued("fallback.example"), key: OnceLock::new() }.key().unwrap();
        presented.set_fallback(CertifiedKey::clone(&fallback)).unwrap();
        presented
    }

    fn is_for(presented: &Presented, asked: &str, name: &str) -> bool {
        presented.select(asked).unwrap().cert[0].windows(name.len()).any(|bytes| bytes == name.as_bytes())
    }

    fn of(names: &[&str]) -> Issued {
        names.iter().map(|name| ((*name).to_owned(), issued(name))).collect()
    }

    #[test]
    fn a_name_gets_its_certificate_and_any_other_the_nodes() {
        let node = presented(&["sip.example", "n1.example"]);
        assert!(is_for(&node, "n1.example", "fallback.example"));
        node.set_issued(of(&["n1.example", "acme.example"])).unwrap();
        assert!(is_for(&node, "ACME.example.", "acme.example") && is_for(&node, "x.example", "n1.example"));
        node.set_issued(of(&["n1.example", "sip.example"])).unwrap();
        assert!(is_for(&node, "acme.example", "sip.example"));

        let with_files = presented(&[]);
        with_files.set_issued(of(&["n1.example"])).unwrap();
        assert!(is_for(&with_files, "n1.example", "n1.example"));
        assert!(is_for(&with_files, "x.example", "fallback.example"));
    }

    #[test]
    fn only_a_change_replaces_the_configuration() {
        let (node, all) = (presented(&[]), of(&["n1.example"]));
        node.set_issued(all.clone()).unwrap();
        let first = node.slot.load_full().unwrap();
        node.set_issued(all).unwrap();
        assert!(Arc::ptr_eq(&first, &node.slot.load_full().unwrap()));
        node.set_issued(of(&["n1.example"])).unwrap();
        assert!(!Arc::ptr_eq(&first, &node.slot.load_full().unwrap()));
    }
}
