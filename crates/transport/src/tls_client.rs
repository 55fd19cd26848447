//! The client side of TLS, over a TCP connection that its caller has made.

use std::sync::Arc;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::system_ca::SYSTEM_CA;

/// Performs the handshake. The server's certificate must be valid for `host` under the PEM certificates in `ca` or, if
/// that is empty, under the system's. The caller bounds the time.
pub async fn secure(tcp: TcpStream, host: &str, ca: &str) -> Result<TlsStream<TcpStream>, String> {
    let roots = if ca.is_empty() { Arc::clone(&SYSTEM_CA.roots) } else { Arc::new(roots_of(ca)?) };
    let builder = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(|error| error.to_string())?;
    let connector = TlsConnector::from(Arc::new(builder.with_root_certificates(roots).with_no_client_auth()));
    let name = ServerName::try_from(host.to_owned()).map_err(|error| error.to_string())?;
    connector.connect(name, tcp).await.map_err(|error| format!("TLS failed: {error}"))
}

fn roots_of(pem: &str) -> Result<RootCertStore, String> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(CertificateDer::pem_slice_iter(pem.as_bytes()).flatten());
    if roots.is_empty() { Err("the CA certificate cannot be read".to_owned()) } else { Ok(roots) }
}
