//! SIP over TLS: the node's server certificate, which can be replaced at run time, and verification of carriers'
//! certificates.

use std::io;
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

/// The replaceable TLS server configuration. Each new connection uses the current value.
pub type Certificate = Arc<ArcSwapOption<ServerConfig>>;

/// Performs the server side of a TLS handshake.
pub(super) async fn accept(
    stream: TcpStream,
    certificate: &Certificate,
) -> io::Result<server::TlsStream<TcpStream>> {
    let config = certificate.load_full().ok_or(io::ErrorKind::NotConnected)?;
    TlsAcceptor::from(config).accept(stream).await
}

/// Performs the client side of a TLS handshake, and verifies `name` against the system's CA certificates.
pub(super) async fn connect(
    stream: TcpStream,
    name: ServerName<'static>,
) -> io::Result<client::TlsStream<TcpStream>> {
    static TRUSTED: OnceLock<Arc<ClientConfig>> = OnceLock::new();
    let config = match TRUSTED.get() {
        Some(config) => Arc::clone(config),
        None => Arc::clone(TRUSTED.get_or_init(|| Arc::new(system_roots_config()))),
    };
    TlsConnector::from(config).connect(name, stream).await
}

/// A client configuration that trusts the CA certificates in /etc/ssl/certs or SSL_CERT_FILE.
fn system_roots_config() -> ClientConfig {
    let mut roots = RootCertStore::empty();
    let found = rustls_native_certs::load_native_certs();
    for error in &found.errors {
        tracing::warn!(%error, "cannot read the system's CA certificates");
    }
    let (added, _) = roots.add_parsable_certificates(found.certs);
    tracing::info!(added, "loaded the system's CA certificates to verify carriers");
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    builder.expect("ring has TLS 1.2 and 1.3").with_root_certificates(roots).with_no_client_auth()
}
