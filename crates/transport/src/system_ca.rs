//! The CA certificates that this host trusts: those in /etc/ssl/certs, or in `SSL_CERT_FILE`.

use std::sync::{Arc, LazyLock};

use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;

/// The usable certificates, in the two forms that TLS clients take.
pub(crate) struct SystemCa {
    pub(crate) roots: Arc<RootCertStore>,
    pub(crate) certificates: Vec<CertificateDer<'static>>,
}

/// Loaded on first use.
pub(crate) static SYSTEM_CA: LazyLock<SystemCa> = LazyLock::new(load);

fn load() -> SystemCa {
    let found = rustls_native_certs::load_native_certs();
    for error in &found.errors {
        tracing::warn!(%error, "cannot read the system's CA certificates");
    }
    let (mut roots, mut certificates) = (RootCertStore::empty(), found.certs);
    certificates.retain(|certificate| roots.add(certificate.clone()).is_ok());
    tracing::info!(added = certificates.len(), "loaded the system's CA certificates");
    SystemCa { roots: Arc::new(roots), certificates }
}
