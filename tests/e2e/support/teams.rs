//! A scripted fake of Microsoft Teams Direct Routing: three hosts that require mutual TLS, and a client for its calls.

use std::io::{ErrorKind, Read, Write};
use std::net::{IpAddr, SocketAddrV4, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection, StreamOwned};

use super::demo::Demo;
use super::phone::{Message, frame};
use super::{SOON, eventually, scratch, subnet};

pub const FQDN: &str = "acme.sbc.example";
/// Teams gives each key a lifetime and an MKI.
const KEY: &str = "inline:MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkw|2^31|1:1";

/// Writes `cert.pem` and `key.pem`: a self-signed RSA certificate with these alternative names.
pub fn certificate(dir: &Path, names: &str) {
    let options = "req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=test \
        -keyout key.pem -out cert.pem -addext basicConstraints=critical,CA:FALSE -addext";
    let mut openssl = Command::new("openssl");
    let made =
        openssl.args(options.split(' ')).arg(format!("subjectAltName={names}")).current_dir(dir).output();
    assert!(made.expect("openssl is installed").status.success());
}

/// A message from Tandem, and the connection that it came on.
#[derive(Clone)]
pub struct Received {
    /// The fake's host, from 0 to 2. `None` on a connection that the fake opened.
    pub host: Option<usize>,
    /// The address of the connection's other end.
    pub node: IpAddr,
    pub message: Message,
    pub connection: Sender<Message>,
}

impl Received {
    /// Responds in the dialog with this tag.
    pub fn respond(&self, status: u16, tag: &str, sdp: Option<&str>) {
        let contact = "<sip:api.pstnhub.example:5061;transport=tls>";
        let response = Message::response(&self.message, status, "So", tag).with("Contact", contact);
        self.connection.send(sdp.into_iter().fold(response, Message::with_sdp)).expect("an open connection");
    }
}

type Inbox = Arc<Mutex<Vec<Received>>>;

pub struct Teams {
    pub hosts: [SocketAddrV4; 3],
    /// The folder of the nodes' certificate.
    sbc: PathBuf,
    inbox: Inbox,
}

impl Teams {
    /// Starts the fake, and a cluster that trusts it and has a wildcard certificate for [`FQDN`].
    pub fn start() -> (Teams, Demo) {
        let net = subnet();
        let hosts = [91, 92, 93].map(|host| SocketAddrV4::new([127, 0, net, host].into(), 5061));
        let (own, sbc) = (scratch(&format!("teams-{net}")), scratch(&format!("teams-sbc-{net}")));
        certificate(&own, &hosts.map(|host| format!("IP:{}", host.ip())).join(","));
        certificate(&sbc, "DNS:*.sbc.example");
        let (teams, config) =
            (Teams { hosts, sbc: sbc.clone(), inbox: Inbox::default() }, server_config(&own, &sbc));
        (0..3).for_each(|host| teams.listen(host, Arc::clone(&config)));
        (teams, cluster(net, &own, &sbc))
    }

    fn listen(&self, host: usize, config: Arc<ServerConfig>) {
        let (listener, inbox) =
            (TcpListener::bind(self.hosts[host]).expect("a port"), Arc::clone(&self.inbox));
        std::thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                let tls = ServerConnection::new(Arc::clone(&config)).expect("a TLS server");
                let Ok(node) = socket.peer_addr() else { continue };
                serve(StreamOwned::new(tls, with_timeout(socket)), (Some(host), node.ip()), &inbox);
            }
        });
    }

    /// Connects to a node, whose certificate must cover [`FQDN`].
    pub fn connect(&self, demo: &Demo, node: u8) -> Sender<Message> {
        let builder = ClientConfig::builder_with_provider(provider());
        let builder = builder.with_protocol_versions(&[&rustls::version::TLS12]).expect("TLS versions");
        let config = builder.with_root_certificates(roots(&self.sbc)).with_no_client_auth();
        let tls =
            ClientConnection::new(config.into(), FQDN.try_into().expect("a name")).expect("a TLS client");
        let mut stream =
            StreamOwned::new(tls, TcpStream::connect((*demo.sip(node).ip(), 5061)).expect("the node"));
        stream.conn.complete_io(&mut stream.sock).expect("a handshake");
        stream.sock = with_timeout(stream.sock);
        serve(stream, (None, (*demo.sip(node).ip()).into()), &self.inbox)
    }

    /// Waits for the first matching message. Others stay in the inbox.
    #[track_caller]
    pub fn next(&self, what: &str, matches: impl Fn(&Received) -> bool) -> Received {
        eventually(SOON * 2, what, || {
            let mut inbox = self.inbox.lock().expect("the inbox");
            let found = inbox.iter().position(&matches)?;
            Some(inbox.remove(found))
        })
    }

    #[track_caller]
    pub fn request(&self, method: &str) -> Received {
        self.next(method, |one| one.message.method() == Some(method))
    }

    /// The final response to a request of the fake.
    #[track_caller]
    pub fn response_to(&self, request: &Message) -> Message {
        let is_final = |one: &Message| one.status() >= Some(200) && one.branch() == request.branch();
        self.next("a final response", |one| is_final(&one.message)).message
    }

    /// SDP with these `a=crypto` tags and suites.
    pub fn sdp(&self, suites: &[&str]) -> String {
        let cryptos: String = suites.iter().map(|suite| format!("a=crypto:{suite} {KEY}\r\n")).collect();
        let ip = self.hosts[0].ip();
        format!(
            "v=0\r\no=- 1 1 IN IP4 {ip}\r\ns=-\r\nc=IN IP4 {ip}\r\nt=0 0\r\nm=audio 40000 RTP/SAVP 0\r\n{cryptos}"
        )
    }
}

fn cluster(net: u8, teams: &Path, sbc: &Path) -> Demo {
    let trusted = vec![format!("SSL_CERT_FILE={}", teams.join("cert.pem").display())];
    let unconfigured = Demo::start_new_with_env(net, &trusted);
    unconfigured.stop();
    let table = format!("[tls]\ncertificate = {:?}\nkey = {:?}\n", sbc.join("cert.pem"), sbc.join("key.pem"));
    for node in 1..=3 {
        let file = unconfigured.dir.join(format!("n{node}/tandem.toml"));
        std::fs::write(&file, std::fs::read_to_string(&file).expect("a config") + &table).expect("a config");
    }
    Demo::start_with_env(net, unconfigured.dir.clone(), &trusted)
}

/// Of the four suites that Teams has, all for TLS 1.2 and RSA, rustls knows these.
fn provider() -> Arc<CryptoProvider> {
    let cipher_suites = vec![
        ring::cipher_suite::TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        ring::cipher_suite::TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    ];
    Arc::new(CryptoProvider { cipher_suites, ..ring::default_provider() })
}

fn read_certificate(dir: &Path) -> CertificateDer<'static> {
    CertificateDer::from_pem_file(dir.join("cert.pem")).expect("a certificate")
}

fn roots(dir: &Path) -> RootCertStore {
    let mut roots = RootCertStore::empty();
    roots.add(read_certificate(dir)).expect("a valid certificate");
    roots
}

fn server_config(own: &Path, client: &Path) -> Arc<ServerConfig> {
    let provider = provider();
    let verifier =
        WebPkiClientVerifier::builder_with_provider(roots(client).into(), Arc::clone(&provider)).build();
    let builder =
        ServerConfig::builder_with_provider(provider).with_protocol_versions(&[&rustls::version::TLS12]);
    let builder = builder.expect("TLS versions").with_client_cert_verifier(verifier.expect("a verifier"));
    let key = PrivateKeyDer::from_pem_file(own.join("key.pem")).expect("a key");
    Arc::new(builder.with_single_cert(vec![read_certificate(own)], key).expect("a matching key"))
}

fn with_timeout(socket: TcpStream) -> TcpStream {
    socket.set_read_timeout(Some(Duration::from_millis(20))).expect("a timeout");
    socket
}

/// Serves a connection in a thread. Returns the channel for its outgoing messages.
fn serve(
    stream: impl Read + Write + Send + 'static,
    (host, node): (Option<usize>, IpAddr),
    inbox: &Inbox,
) -> Sender<Message> {
    let ((connection, outgoing), inbox) = (channel(), Arc::clone(inbox));
    let own = connection.clone();
    std::thread::spawn(move || {
        exchange(stream, &outgoing, |message| {
            let received = Received { host, node, message, connection: own.clone() };
            if received.message.method() == Some("OPTIONS") {
                let is_known = received.message.get("Contact").is_some_and(|contact| contact.contains(FQDN));
                received.respond(if is_known { 200 } else { 403 }, "ping", None);
            }
            inbox.lock().expect("the inbox").push(received);
        })
    });
    connection
}

/// Sends and receives until the connection fails.
fn exchange(
    mut stream: impl Read + Write,
    outgoing: &Receiver<Message>,
    on_message: impl Fn(Message),
) -> Option<()> {
    let (mut bytes, mut buffer) = (Vec::new(), [0; 16_384]);
    loop {
        outgoing.try_iter().try_for_each(|message| stream.write_all(&message.to_bytes())).ok()?;
        match stream.read(&mut buffer) {
            Ok(length @ 1..) => bytes.extend(&buffer[..length]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
            Ok(_) | Err(_) => return None,
        }
        std::iter::from_fn(|| frame(&mut bytes)).for_each(&on_message);
    }
}
