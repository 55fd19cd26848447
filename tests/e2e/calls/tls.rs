//! SIP over TLS, with a real phone and a certificate that changes while it is registered.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::subnet;
use crate::support::{SOON, eventually, scratch};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{RootCertStore, ServerConfig, ServerConnection, StreamOwned};
use std::io::Read;
use std::net::{SocketAddrV4, TcpListener};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;
use tandem_state::alerts::AlertKind;

const TLS_TABLE: &str = "[tls]\ncertificate = \"cert.pem\"\nkey = \"key.pem\"\n";

/// The subject and alternative names of the certificate that a node presents.
fn presented_names(at: SocketAddrV4) -> Option<String> {
    let script = "openssl s_client -connect \"$0\" </dev/null 2>/dev/null | openssl x509 -noout -subject -ext \
        subjectAltName";
    let output = Command::new("sh").args(["-c", script, &at.to_string()]).output().ok()?;
    let output = String::from_utf8_lossy(&output.stdout).into_owned();
    (!output.is_empty()).then_some(output)
}

/// Writes a self-signed certificate for this name and address. A node loads it at start or at its next check.
pub(crate) fn certificate(dir: &Path, name: &str, at: SocketAddrV4) {
    certificate_for_days(dir, name, at, "2");
}

fn certificate_for_days(dir: &Path, name: &str, at: SocketAddrV4, days: &str) {
    let subject = format!("/CN={name}");
    let names = format!("subjectAltName=DNS:{name},IP:{}", at.ip());
    let made = Command::new("openssl")
        .args([
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-days",
            days,
        ])
        .args(["-addext", &names, "-addext", "basicConstraints=critical,CA:FALSE"])
        .args(["-subj", &subject, "-keyout", "key.pem", "-out", "cert.pem"])
        .current_dir(dir)
        .output()
        .expect("openssl is installed");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
}

/// Configures the first node to use the certificate next to its config file.
pub(crate) fn with_its_certificate(demo: Demo) -> Demo {
    demo.reconfigured(|node, config| if node == 1 { config + TLS_TABLE } else { config })
}

/// The carrier uses TLS and SRTP, and presents a certificate for its IP address that the nodes trust.
#[test]
fn a_trunk_call_over_tls_and_srtp_survives_a_takeover() {
    let (net, number) = (subnet(), "+442071234567");
    let dir = scratch(&format!("carrier-{net}"));
    let at = SocketAddrV4::new([127, 0, net, 91].into(), 5060);
    certificate(&dir, "carrier.example", at);
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect("openssl's output file");
    let whole = dir.join("whole.pem");
    std::fs::write(&whole, read("cert.pem") + &read("key.pem")).expect("a file");
    let trusted = format!("SSL_CERT_FILE={}", dir.join("cert.pem").display());
    let demo = Demo::start_new_with_env(net, &vec![trusted]);
    let trunk = serde_json::json!({"trunks": [{"name": "carrier", "proxy": format!("sips:{}", at.ip()),
        "prefixes": ["+"],
        "srtp": true, "codecs": ["PCMA"], "headers": {"X-Account": "4711"}}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &trunk.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    let (low, high) = (500.0, 1300.0);
    let carrier = Baresip::start_pstn(at.into(), (number, "PCMA"), Some(&whole), high);
    let ann = demo.account();
    let caller = Baresip::start(&ann, demo.host(), demo.sip(1), low);
    demo.await_registrations(1, &ann, 1);
    caller.command("dial", &format!("sip:{number}@{}", ann.domain));
    let both_hear = |seconds: f64| {
        for (phone, remote_tone) in [(&caller, high), (&carrier, low)] {
            let heard = eventually(Duration::from_secs(20), "audio", || {
                phone.received_audio().filter(|heard| heard.seconds_of_audio() > seconds)
            });
            assert!(
                heard.energy_share(remote_tone) > 0.8,
                "the remote tone: {}\n{}",
                heard.energy_share(remote_tone),
                phone.log()
            );
        }
    };
    both_hear(3.0);
    let (code, ladder, error) = demo.cli(1, &["sip", "trace", "--number", number, "--full"]);
    assert!(
        code == 0 && ladder.contains("X-Account: 4711") && ladder.contains("RTP/SAVP"),
        "{ladder}{error}"
    );

    demo.kill(1);
    let before = caller.received_audio().map_or(0.0, |heard| heard.seconds_of_audio());
    both_hear(before + 4.0);
    carrier.hang_up();
    demo.await_no_calls(&ann);
}

#[test]
fn a_phone_over_tls_talks_to_one_over_udp_and_the_certificate_changes_meanwhile() {
    let mut demo = Demo::start();
    let secure = |demo: &Demo, node| SocketAddrV4::new(*demo.sip(node).ip(), 5061);
    let own = presented_names(secure(&demo, 1)).expect("the cluster's default certificate");
    assert!(own.contains("tandem.internal"), "{own}");

    let folder = demo.dir.join("n1");
    certificate(&folder, "sip.first.example", demo.sip(1));
    demo = with_its_certificate(demo);

    let (a, b) = (demo.account(), demo.account());
    let (low, high) = (500.0, 1300.0);
    let caller = Baresip::start_over("tls", &a, demo.host(), secure(&demo, 1), low);
    let callee = Baresip::start(&b, demo.host(), demo.sip(3), high);
    demo.await_registrations(1, &a, 1);
    demo.await_registrations(1, &b, 1);
    let registered = demo.items(2, "/v1/tenants/acme/registrations");
    let over = registered.iter().find(|one| one["number"] == a.number.as_str()).map(|one| &one["transport"]);
    assert_eq!(over.and_then(|text| text.as_str()), Some("tls"), "{registered:?}");
    caller.dial(&b);
    eventually(SOON, "the call is answered", || {
        demo.items(2, "/v1/tenants/acme/calls").iter().any(|call| call["state"] == "answered").then_some(())
    });

    assert!(
        presented_names(secure(&demo, 1))
            .is_some_and(|presented_names| presented_names.contains("sip.first.example"))
    );
    let alert = await_raised(&demo, 2, AlertKind::CertificateExpiring);
    assert!(alert["subject"].as_str().unwrap().starts_with("n1 "), "{alert}");
    certificate_for_days(&folder, "sip.second.example", demo.sip(1), "90");
    eventually(Duration::from_secs(20), "new connections get the new certificate", || {
        presented_names(secure(&demo, 1))?.contains("sip.second.example").then_some(())
    });
    await_cleared(&demo, 2, AlertKind::CertificateExpiring);
    std::fs::write(folder.join("key.pem"), "no key").expect("the file");
    let alert = await_raised(&demo, 2, AlertKind::CertificateExpiring);
    assert!(alert["message"].as_str().is_some_and(|text| text.contains("until its next start")), "{alert}");
    certificate_for_days(&folder, "sip.second.example", demo.sip(1), "90");
    await_cleared(&demo, 2, AlertKind::CertificateExpiring);
    for (phone, remote_tone) in [(&caller, high), (&callee, low)] {
        let heard = eventually(Duration::from_secs(20), "three seconds of audio", || {
            phone.received_audio().filter(|heard| heard.seconds_of_audio() > 3.0)
        });
        assert!(
            heard.energy_share(remote_tone) > 0.8,
            "the remote tone: {}\n{}",
            heard.energy_share(remote_tone),
            phone.log()
        );
    }
    caller.hang_up();
    demo.await_no_calls(&a);

    let (code, ladder, error) = demo.cli(2, &["sip", "trace", "--number", &a.number, "--full"]);
    assert_eq!(code, 0, "{error}");
    for expected in ["Tandem", "REGISTER", "INVITE", "200 OK", "BYE", " n1 ", " n3 ", "response=\"***\""] {
        assert!(ladder.contains(expected), "no {expected} in:\n{ladder}");
    }
    assert_eq!(ladder.matches("response=\"").count(), ladder.matches("response=\"***\"").count());

    std::fs::write(folder.join("key.pem"), "no key").expect("the file");
    demo.kill(1);
    demo.restart(1);
    let presents = |name: &str| {
        eventually(SOON * 3, name, || presented_names(secure(&demo, 1))?.contains(name).then_some(()));
    };
    presents("tandem.internal");
    await_raised(&demo, 2, AlertKind::CertificateExpiring);
    certificate_for_days(&folder, "sip.third.example", demo.sip(1), "90");
    presents("sip.third.example");
}

/// A TLS server with the certificate in `own`, which accepts only clients with the certificate in `client`.
fn requiring_client_certificate(own: &Path, client: &Path) -> Arc<ServerConfig> {
    let read = |dir: &Path| CertificateDer::from_pem_file(dir.join("cert.pem")).expect("a certificate");
    let key = PrivateKeyDer::from_pem_file(own.join("key.pem")).expect("a key");
    let mut roots = RootCertStore::empty();
    roots.add(read(client)).expect("a valid root certificate");
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider));
    let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let builder =
        builder.expect("TLS versions").with_client_cert_verifier(verifier.build().expect("a verifier"));
    Arc::new(builder.with_single_cert(vec![read(own)], key).expect("a matching key"))
}

#[test]
fn a_carrier_that_requires_mutual_tls_gets_the_nodes_certificate_unless_its_trunk_says_none() {
    let net = subnet();
    let (dir, at) = (scratch(&format!("carrier-{net}")), SocketAddrV4::new([127, 0, net, 91].into(), 5061));
    certificate(&dir, "carrier.example", at);
    let trusted = vec![format!("SSL_CERT_FILE={}", dir.join("cert.pem").display())];
    let unconfigured = Demo::start_new_with_env(net, &trusted);
    unconfigured.stop();
    let node = unconfigured.dir.join("n1");
    certificate(&node, "n1.example", unconfigured.sip(1));
    let config = std::fs::read_to_string(node.join("tandem.toml")).expect("the node's config");
    std::fs::write(node.join("tandem.toml"), config + TLS_TABLE).expect("the node's config");
    let demo = Demo::start_with_env(net, unconfigured.dir.clone(), &trusted);

    let (server, carrier) =
        (requiring_client_certificate(&dir, &node), TcpListener::bind(at).expect("a port"));
    carrier.set_nonblocking(true).expect("a socket option");
    let trunk = serde_json::json!({"name": "carrier", "proxy": format!("sips:{at}"), "options_ping": "5s"});
    demo.apply(&serde_json::json!({"trunks": [trunk]}));
    // The other nodes have no certificate, so their handshakes fail.
    let request_of_n1 = || {
        let (socket, _) = carrier.accept().ok().filter(|(_, from)| from.ip() == *demo.sip(1).ip())?;
        socket.set_read_timeout(Some(SOON)).ok()?;
        let (connection, mut method) = (ServerConnection::new(Arc::clone(&server)).ok()?, [0_u8; 7]);
        let read = StreamOwned::new(connection, socket).read_exact(&mut method);
        Some(read.map(|()| method).map_err(|error| error.to_string()))
    };
    let patience = Duration::from_secs(30);
    assert_eq!(eventually(patience, "a request over mutual TLS", request_of_n1), Ok(*b"OPTIONS"));

    demo.apply(&serde_json::json!({"trunks": [{"name": "carrier", "client_certificate": "none"}]}));
    let refusal = eventually(patience, "a connection without a certificate", || request_of_n1()?.err());
    assert!(refusal.contains("no certificates"), "{refusal}");
}
