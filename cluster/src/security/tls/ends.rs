//! The TLS client and server configuration for connections between members.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls::client::{Resumption, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    AlertDescription, CertificateError as Invalid, ClientConfig, Error, RootCertStore, ServerConfig, version,
};
use tandem_state::{ClusterId, NodeId};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::{Authority, CertificateError, NodeCertificate, node_name, server_name};
use crate::rpc::Link;

/// The TLS configuration for new connections. Replacing it does not affect established ones.
pub(crate) struct TlsContext {
    connector: TlsConnector,
    acceptor: TlsAcceptor,
    verifier: Arc<dyn ClientCertVerifier>,
}

/// The client certificate that the TLS handshake verified. A joining node has none.
pub(crate) struct PeerCertificate(Option<CertificateDer<'static>>);

impl PeerCertificate {
    pub(crate) fn new(certificate: CertificateDer<'static>) -> PeerCertificate {
        PeerCertificate(Some(certificate))
    }

    pub(crate) fn none() -> PeerCertificate {
        PeerCertificate(None)
    }

    /// Whether the certificate identifies this node of this cluster.
    pub(crate) fn identifies(&self, cluster: ClusterId, node: NodeId) -> bool {
        let name = server_name(&node_name(cluster, node));
        let parsed = self.0.as_ref().map(ParsedCertificate::try_from);
        matches!(parsed, Some(Ok(parsed)) if verify_server_name(&parsed, &name).is_ok())
    }
}

/// Selects ring explicitly, so that a process-wide default provider cannot change it.
pub(super) fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// A root store with only these CAs.
pub(super) fn roots<'a>(
    authorities: impl IntoIterator<Item = CertificateDer<'a>>,
) -> Result<Arc<RootCertStore>, Error> {
    let mut roots = RootCertStore::empty();
    for authority in authorities {
        roots.add(authority)?;
    }
    Ok(Arc::new(roots))
}

impl TlsContext {
    /// Builds a node's client and server configuration.
    pub(crate) fn new(authority: &Authority, own: &NodeCertificate) -> Result<TlsContext, CertificateError> {
        TlsContext::trusting(authority, own, &[])
    }

    /// Like [`TlsContext::new`], and accepts the certificates of other CAs too.
    pub(crate) fn trusting(
        authority: &Authority,
        own: &NodeCertificate,
        others: &[Vec<u8>],
    ) -> Result<TlsContext, CertificateError> {
        let others = others.iter().cloned().map(CertificateDer::from);
        let roots = roots(others.chain([authority.der()]))?;
        let chain = || vec![CertificateDer::from(own.certificate.clone()), authority.der()];
        let key = || PrivateKeyDer::from(PrivatePkcs8KeyDer::from(own.key.clone()));
        let mut client = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&version::TLS13])?
            .with_root_certificates(Arc::clone(&roots))
            .with_client_auth_cert(chain(), key())?;
        client.resumption = Resumption::disabled();
        // A joining node has no certificate. `rpc::handshake` decides what it may do without one.
        let verifier = WebPkiClientVerifier::builder_with_provider(roots, provider())
            .allow_unauthenticated()
            .build()
            .map_err(|e| Error::General(e.to_string()))?;
        let mut server = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&version::TLS13])?
            .with_client_cert_verifier(Arc::clone(&verifier))
            .with_single_cert(chain(), key())?;
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        Ok(TlsContext { connector: Arc::new(client).into(), acceptor: Arc::new(server).into(), verifier })
    }

    /// Whether a handshake at this Unix time would accept the certificate.
    pub(crate) fn accepts(&self, peer: &PeerCertificate, at_s: u64) -> bool {
        let at = UnixTime::since_unix_epoch(Duration::from_secs(at_s));
        peer.0
            .as_ref()
            .is_some_and(|certificate| self.verifier.verify_client_cert(certificate, &[], at).is_ok())
    }

    /// Connects to a member, whose certificate must name it.
    pub(crate) async fn connect(
        &self,
        stream: impl Link + 'static,
        cluster: ClusterId,
        node: NodeId,
    ) -> io::Result<Box<dyn Link>> {
        let name = server_name(&node_name(cluster, node));
        Ok(Box::new(self.connector.connect(name, stream).await?))
    }

    /// Accepts a connection, with or without a client certificate.
    pub(crate) async fn accept(
        &self,
        stream: impl Link + 'static,
    ) -> io::Result<(Box<dyn Link>, PeerCertificate)> {
        let stream = match self.acceptor.accept(stream).into_fallible().await {
            Ok(stream) => stream,
            Err((error, stream)) => {
                linger(stream).await;
                return Err(error);
            }
        };
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let presented = certificate
            .map_or_else(PeerCertificate::none, |first| PeerCertificate::new(first.clone().into_owned()));
        Ok((Box::new(stream), presented))
    }
}

/// Drains the connection briefly after a failed handshake. Closing with unread data sends a TCP reset, which could
/// overtake the TLS alert that gives the reason.
async fn linger(mut stream: impl Link) {
    const WAIT: Duration = Duration::from_millis(500);
    let drain = async {
        let mut rest = [0; 1024];
        let _ = stream.shutdown().await;
        for _ in 0..64 {
            if stream.read(&mut rest).await.unwrap_or(0) == 0 {
                return;
            }
        }
    };
    let _ = tokio::time::timeout(WAIT, drain).await;
}

/// Describes a TLS error for an operator.
pub(crate) fn explain(error: &io::Error) -> String {
    let Some(error) = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) else {
        return error.to_string();
    };
    let reason = match error {
        Error::InvalidCertificate(Invalid::Other(ours)) => return ours.0.to_string(),
        Error::InvalidCertificate(Invalid::UnknownIssuer | Invalid::BadSignature) => {
            "its certificate was issued by the CA of another cluster, or by one that was replaced"
        }
        Error::InvalidCertificate(Invalid::Expired | Invalid::ExpiredContext { .. }) => {
            "its certificate has expired, or this machine's clock is wrong; a witness must then join again"
        }
        Error::InvalidCertificate(Invalid::NotValidYet | Invalid::NotValidYetContext { .. }) => {
            "its certificate is not valid yet: this machine's clock is behind"
        }
        Error::InvalidCertificate(Invalid::NotValidForName | Invalid::NotValidForNameContext { .. }) => {
            "its certificate belongs to another node"
        }
        Error::AlertReceived(AlertDescription::UnknownCA | AlertDescription::DecryptError) => {
            "it rejects this node's certificate: it is a member of another cluster, or the CA was replaced"
        }
        Error::AlertReceived(AlertDescription::CertificateExpired) => {
            "it rejects this node's certificate as expired: check the clocks of both machines"
        }
        Error::AlertReceived(AlertDescription::CertificateUnknown | AlertDescription::BadCertificate) => {
            "it does not trust this cluster's CA or expects another node here (a join token of another cluster?)"
        }
        Error::InvalidMessage(_) => "it does not speak TLS",
        other => return other.to_string(),
    };
    format!("{reason} ({error})")
}
