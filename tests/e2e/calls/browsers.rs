//! SIP over WebSocket on the API's port, as browsers use it, and the API over HTTPS.

use crate::calls::tls::{certificate, with_its_certificate};
use crate::support::demo::{Account, Demo};
use crate::support::phone::{Phone, Stream};
use crate::support::{SOON, eventually};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::net::TcpStream;
use std::path::Path;
use std::sync::Arc;

/// A TLS client that trusts only this certificate.
fn tls(stream: TcpStream, certificate: &Path, name: &str) -> Box<dyn Stream> {
    let mut trusted = RootCertStore::empty();
    trusted
        .add(CertificateDer::from_pem_file(certificate).expect("a certificate"))
        .expect("a valid root certificate");
    let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("TLS versions")
        .with_root_certificates(trusted)
        .with_no_client_auth();
    let name = ServerName::try_from(name.to_owned()).expect("a name");
    let session = ClientConnection::new(Arc::new(config), name).expect("a session");
    Box::new(StreamOwned::new(session, stream))
}

fn transport_of(demo: &Demo, account: &Account) -> String {
    eventually(SOON, "the registration", || {
        let row = registration(demo, account)?;
        Some(row.get("transport")?.as_str()?.to_owned())
    })
}

fn registration(demo: &Demo, account: &Account) -> Option<serde_json::Value> {
    let rows = demo.items(3, &format!("/v1/tenants/{}/registrations", account.tenant));
    rows.into_iter().find(|row| row["number"] == account.number.as_str())
}

/// One complete call in each direction.
fn call_each_other(browser: &mut Phone, desk: &mut Phone) {
    browser.try_call(desk, SOON).expect("a complete call");
    desk.try_call(browser, SOON).expect("a complete call");
}

#[test]
fn a_browser_calls_a_desk_phone_and_is_called_over_websockets_plain_and_secure() {
    let demo = Demo::start();
    let folder = demo.dir.join("n1");
    certificate(&folder, "pbx.example", demo.sip(1));
    let demo = with_its_certificate(demo);

    let (a, b, c) = (demo.account(), demo.account(), demo.account());
    let mut desk = Phone::registered(&demo, &a, 3);
    let mut plain = Phone::over_websocket(&demo, &b, 2, |tcp| Box::new(tcp));
    plain.register();
    demo.await_registrations(3, &b, 1);
    demo.await_registrations(2, &a, 1);
    assert_eq!(transport_of(&demo, &b), "ws");
    call_each_other(&mut plain, &mut desk);

    let cert = folder.join("cert.pem");
    let mut secure = Phone::over_websocket(&demo, &c, 1, |tcp| tls(tcp, &cert, "pbx.example"));
    secure.register();
    for (node, account) in [(1, &a), (1, &b), (2, &c), (3, &c)] {
        demo.await_registrations(node, account, 1);
    }
    assert_eq!(transport_of(&demo, &c), "wss");
    call_each_other(&mut secure, &mut desk);
    call_each_other(&mut secure, &mut plain);

    let (code, ladder, error) = demo.cli(2, &["sip", "trace", "--number", &c.number, "--full"]);
    assert_eq!(code, 0, "{error}");
    assert!(ladder.contains("Via: SIP/2.0/WSS "), "{ladder}");

    drop(secure);
    eventually(SOON, "the closed tab is unregistered", || registration(&demo, &c).is_none().then_some(()));

    // The CLI trusts the certificates in `SSL_CERT_FILE`.
    let cluster_status = |api: &str, trusted: &Path| {
        let api = format!("{api}://127.0.{}.1:8080", demo.net);
        let ca = format!("SSL_CERT_FILE={}", trusted.display());
        demo.cli_with_env(&[ca], &["cluster", "status", "--api", &api])
    };
    let (code, status, error) = cluster_status("https", &cert);
    assert_eq!(code, 0, "{error}");
    assert!(status.contains("n1"), "{status}");
    let (code, _, error) = cluster_status("https", Path::new("/etc/ssl/certs/ca-certificates.crt"));
    assert!(code == 1 && error.contains("is not trusted") && error.contains("SSL_CERT_FILE"), "{error}");
    assert_eq!(cluster_status("http", &cert).0, 0, "plain HTTP works from the same machine");
}

#[test]
fn a_call_stops_ringing_when_the_browser_closes_its_websocket_at_another_node() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut desk = Phone::registered(&demo, &a, 1);
    let mut browser = Phone::over_websocket(&demo, &b, 2, |tcp| Box::new(tcp));
    browser.register();
    demo.await_registrations(1, &b, 1);
    let mut call = desk.call(&b.number);
    browser.ring_incoming();
    desk.await_response(&mut call, 180);
    drop(browser);
    desk.expect(&mut call, 480);
}
