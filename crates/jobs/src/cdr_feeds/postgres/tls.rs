//! Starts TLS on a new connection to PostgreSQL, as `sslmode` asks.

use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use tandem_integrations::RemoteError;
use tandem_state::config::{DatabaseUrl, SslMode};
use tandem_transport::tls_client;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// The protocol's `SSLRequest`: its length, and the code 80877103.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Returns the stream on which the login follows. The caller bounds the time.
pub(super) async fn negotiate(
    mut tcp: TcpStream,
    url: &DatabaseUrl,
    ca: &str,
) -> Result<Box<dyn Stream>, RemoteError> {
    if url.ssl_mode == SslMode::Disable {
        return Ok(Box::new(tcp));
    }
    let failed = |error: io::Error| format!("the connection to the database failed: {error}");
    tcp.write_all(&SSL_REQUEST).await.map_err(failed)?;
    match (tcp.read_u8().await.map_err(failed)?, url.ssl_mode) {
        (b'S', SslMode::VerifyFull) => Ok(Box::new(tls_client::secure(tcp, &url.host, ca).await?)),
        (b'S', _) => {
            Ok(Box::new(encrypt_only(tcp, &url.host).await.map_err(|why| format!("TLS failed: {why}"))?))
        }
        (b'N', SslMode::Prefer) => Ok(Box::new(tcp)),
        (b'N', _) => Err("the database does not offer TLS, which `sslmode` requires".into()),
        _ => Err("the server does not answer as PostgreSQL does: check the host and port".into()),
    }
}

async fn encrypt_only(tcp: TcpStream, host: &str) -> io::Result<TlsStream<TcpStream>> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = Arc::new(AnyCertificate(provider.signature_verification_algorithms));
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder = builder.map_err(io::Error::other)?;
    let config = builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await
}

/// As in libpq, `prefer` and `require` encrypt without authenticating the server.
#[derive(Debug)]
struct AnyCertificate(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _end_entity: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
