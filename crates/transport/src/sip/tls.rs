//! SIP over TLS: the node's server and client certificates, which can be replaced at run time, and verification of
//! carriers' certificates.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use arc_swap::{ArcSwap, ArcSwapOption};
use rustls::pki_types::ServerName;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use crate::system_ca::SYSTEM_CA;

/// The replaceable TLS server configuration. Each new connection uses the current value.
pub type Certificate = Arc<ArcSwapOption<ServerConfig>>;

/// The replaceable certificates for peers that ask for one (mutual TLS). Each new connection uses the current ones.
pub type ClientCertificate = Arc<ClientCertificates>;

/// The node's client certificate, and the peers that get another one, or none.
#[derive(Debug, Default)]
pub struct ClientCertificates {
    own: ArcSwapOption<CertifiedKey>,
    by_peer: ArcSwap<HashMap<String, Option<Arc<CertifiedKey>>>>,
}

impl ClientCertificates {
    /// Replaces the node's certificate.
    pub fn store(&self, own: Option<Arc<CertifiedKey>>) {
        self.own.store(own);
    }

    /// Replaces the exceptions, which go by the peer's host in lower case.
    pub fn set_exceptions(&self, by_peer: HashMap<String, Option<Arc<CertifiedKey>>>) {
        self.by_peer.store(Arc::new(by_peer));
    }

    /// The certificate for the peer with this host.
    pub fn select(&self, host: &str) -> Option<Arc<CertifiedKey>> {
        self.by_peer.load().get(&host.to_ascii_lowercase()).cloned().unwrap_or_else(|| self.own.load_full())
    }
}

/// The settings of outgoing TLS connections.
#[derive(Debug, Clone, Default)]
pub struct ClientTls {
    /// The certificate that this node presents.
    pub certificate: ClientCertificate,
    /// The CA certificates that verify peers. If `None`, the system's.
    pub roots: Option<Arc<RootCertStore>>,
}

/// Performs the server side of a TLS handshake.
pub(super) async fn accept(
    stream: TcpStream,
    certificate: &Certificate,
) -> io::Result<server::TlsStream<TcpStream>> {
    let config = certificate.load_full().ok_or(io::ErrorKind::NotConnected)?;
    TlsAcceptor::from(config).accept(stream).await
}

/// Performs the client side of a TLS handshake, and verifies the peer's certificate against `name`.
pub(super) async fn connect(
    stream: TcpStream,
    name: ServerName<'static>,
    settings: ClientTls,
) -> io::Result<client::TlsStream<TcpStream>> {
    let config = settings.config(&name.to_str()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, stream).await
}

impl ClientTls {
    /// Each connection gets its own configuration, because a resumed session would keep a replaced certificate.
    fn config(self, host: &str) -> Result<ClientConfig, rustls::Error> {
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
        let roots = self.roots.unwrap_or_else(|| Arc::clone(&SYSTEM_CA.roots));
        let builder = builder.with_root_certificates(roots);
        Ok(match self.certificate.select(host) {
            Some(own) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own))),
            None => builder.with_no_client_auth(),
        })
    }
}
