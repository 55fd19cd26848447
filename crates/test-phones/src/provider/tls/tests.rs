use super::*;
use crate::arrival::testing::{ANY_PORT, PATIENCE};
use crate::provider::tenants::{Home, phones_at};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

type Stream = StreamOwned<ServerConnection, TcpStream>;

struct Server {
    listener: TcpListener,
    config: Arc<ServerConfig>,
}

impl Server {
    /// A server, and the options of one TLS phone that trusts it.
    fn start() -> (Server, Options) {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let anchors = vec![made.cert.der().clone()];
        let config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(anchors.clone(), made.signing_key.serialize_der().try_into().unwrap());
        let listener = TcpListener::bind(ANY_PORT).unwrap();
        let port = listener.local_addr().unwrap().port();
        let tls =
            Some(TlsOptions { phones: 1, phones_per_connection: 1, port, sources: Vec::new(), anchors });
        let options = Options { targets: vec![ANY_PORT], subscriptions: 0, tls, ..Options::example() };
        (Server { listener, config: Arc::new(config.unwrap()) }, options)
    }

    /// Accepts a connection and its REGISTER.
    fn register(&self) -> Stream {
        let socket = self.listener.accept().unwrap().0;
        socket.set_read_timeout(Some(PATIENCE)).unwrap();
        let mut stream = StreamOwned::new(ServerConnection::new(Arc::clone(&self.config)).unwrap(), socket);
        let register = read(&mut stream);
        assert!(register.get("Contact").unwrap().ends_with(";transport=tls>"), "{register:?}");
        stream.write_all(&Message::response(&register, 200, "OK", "server").to_bytes()).unwrap();
        stream
    }
}

fn read(stream: &mut Stream) -> Message {
    let mut bytes = Vec::new();
    while !bytes.ends_with(b"\r\n\r\n") {
        let mut byte = [0];
        stream.read_exact(&mut byte).unwrap();
        bytes.extend(byte);
    }
    Message::parse(&bytes).unwrap()
}

/// Runs the phone until `is_done`.
fn run(options: &Options, is_done: impl Fn(&Group<'_>) -> bool) {
    let (phones, limit) = (phones_at(options, Home::Tls), Instant::now() + PATIENCE);
    let mut sockets = TlsSockets::new(options, options.tls.as_ref().unwrap(), &phones).unwrap();
    let mut group = Group::new(options, &phones);
    while !is_done(&group) {
        assert!(Instant::now() < limit, "{:?}", group.totals());
        sockets.step(&mut group);
    }
}

#[test]
fn a_phone_answers_pings_and_registers_again_when_its_connection_is_lost() {
    let (server, mut options) = Server::start();
    // The phone's share of the rate is then so small that no refresh comes between the steps.
    options.tenants = 10_000;
    let server = std::thread::spawn(move || {
        drop(server.register());
        let mut stream = server.register();
        stream.write_all(&Message::request("OPTIONS", "sip:phone").to_bytes()).unwrap();
        read(&mut stream).status()
    });
    run(&options, |_| server.is_finished());
    assert_eq!(server.join().unwrap(), Some(200));
}

#[test]
fn a_certificate_that_the_phone_does_not_trust_is_a_counted_failure() {
    let (server, mut options) = Server::start();
    options.tls.as_mut().unwrap().anchors.clear();
    std::thread::spawn(move || {
        let mut socket = server.listener.accept().unwrap().0;
        ServerConnection::new(server.config).unwrap().complete_io(&mut socket)
    });
    run(&options, |group| {
        group.totals().registrations.json()["failures"].to_string().contains("certificate")
    });
}
