//! Outgoing SIP connections to a carrier that requires a client certificate.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{RootCertStore, ServerConfig};
use tandem_transport::sip::{ClientCertificate, ClientTls, SipConfig, SipTransport};
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

const OPTIONS: &[u8] = b"OPTIONS sip:a SIP/2.0\r\nContent-Length: 0\r\n\r\n";

pub(crate) fn self_signed(name: &str) -> Arc<CertifiedKey> {
    let made = rcgen::generate_simple_self_signed(vec![name.to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der()).into();
    Arc::new(CertifiedKey::from_der(vec![made.cert.der().clone()], key, &default_provider()).unwrap())
}

pub(crate) fn trusting(peer: &CertifiedKey) -> Arc<RootCertStore> {
    let mut roots = RootCertStore::empty();
    roots.add(peer.end_entity_cert().unwrap().clone()).unwrap();
    Arc::new(roots)
}

/// Sends a message to a new carrier that accepts only the certificate of `client`. Returns what the carrier reads.
async fn deliver(
    node: &SipTransport,
    carrier: &Arc<CertifiedKey>,
    client: &CertifiedKey,
) -> io::Result<Vec<u8>> {
    let provider = Arc::new(default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(trusting(client), Arc::clone(&provider));
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier.build().unwrap())
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(Arc::clone(carrier))));
    let listener = TcpListener::bind("127.0.0.12:0").await?;
    let path = node.connect(listener.local_addr()?, Some("carrier.example")).unwrap();
    node.send(&path, Bytes::from_static(OPTIONS)).unwrap();
    let mut stream = TlsAcceptor::from(Arc::new(config)).accept(listener.accept().await?.0).await?;
    let mut message = vec![0; OPTIONS.len()];
    stream.read_exact(&mut message).await?;
    Ok(message)
}

#[tokio::test]
async fn each_new_connection_presents_the_current_client_certificate() {
    let [carrier, first, renewed] = ["carrier.example", "node.example", "node.example"].map(self_signed);
    let certificate = ClientCertificate::default();
    let client_tls = ClientTls { certificate: Arc::clone(&certificate), roots: Some(trusting(&carrier)) };
    let config = SipConfig { tcp: vec!["127.0.0.11:0".parse().unwrap()], client_tls, ..SipConfig::default() };
    let (node, _incoming) = SipTransport::bind(config).unwrap();
    let steps = async {
        let refused = deliver(&node, &carrier, &first).await.unwrap_err();
        assert!(refused.to_string().contains("no certificates"), "{refused}");
        for own in [first, renewed] {
            certificate.store(Some(Arc::clone(&own)));
            assert_eq!(deliver(&node, &carrier, &own).await.unwrap(), OPTIONS);
        }
    };
    tokio::time::timeout(Duration::from_secs(20), steps).await.unwrap();
}
