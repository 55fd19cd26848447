//! The memory that an idle TLS connection holds.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;

use rustls::crypto::ring::default_provider;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, ClientConnection, ServerConfig, StreamOwned};
use tandem_transport::sip::{Incoming, SipConfig, SipTransport, Transport};

use crate::mutual_tls::{self_signed, trusting};

const PHONES: usize = 50;
/// It includes the 4,096 octets that rustls keeps for records, and the shares of the table and of the session cache.
const OCTETS_MAX: usize = 13_000;

/// Connects, sends a message of the size of a REGISTER, and waits for its echo.
fn phone(node: SocketAddr, certificate: &CertifiedKey) -> impl Send + use<> {
    let builder = ClientConfig::builder_with_provider(Arc::new(default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap();
    let config = builder.with_root_certificates(trusting(certificate)).with_no_client_auth();
    let tls = ClientConnection::new(Arc::new(config), "node.example".try_into().unwrap()).unwrap();
    let mut stream = StreamOwned::new(tls, TcpStream::connect(node).unwrap());
    let mut message = [b"OPTIONS sip:a SIP/2.0\r\nContent-Length: 700\r\n\r\n", &[b'x'; 700][..]].concat();
    stream.write_all(&message).unwrap();
    stream.read_exact(&mut message).unwrap();
    stream
}

#[test]
fn an_idle_tls_connection_holds_little_memory() {
    let certificate = self_signed("node.example");
    let builder = ServerConfig::builder_with_provider(Arc::new(default_provider()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let server = builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(Arc::clone(&certificate))));
    let config = SipConfig { tls: vec!["127.0.0.13:0".parse().unwrap()], ..SipConfig::default() };
    config.certificate.store(Some(Arc::new(server)));
    // Only this thread's allocations are counted: those of the node, and not those of the phones.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let (node, mut incoming) = runtime.block_on(async { SipTransport::bind(config) }).unwrap();
    let address = node.locals(Transport::Tls)[0];
    let phones = std::thread::spawn(move || [(); PHONES].map(|()| phone(address, &certificate)));
    let echo = async {
        while !phones.is_finished() {
            let next = tokio::time::timeout(std::time::Duration::from_millis(20), incoming.recv());
            if let Ok(Some(Incoming::Message { path, bytes })) = next.await {
                node.mark_authenticated(&path);
                node.send(&path, bytes).unwrap();
            }
        }
    };
    let held = allocation_counter::measure(|| runtime.block_on(echo)).bytes_current;
    let each = usize::try_from(held).unwrap() / phones.join().unwrap().len();
    println!("{each} octets for each connection");
    assert!(each <= OCTETS_MAX, "{each}");
}
