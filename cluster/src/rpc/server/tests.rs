//! Tests on a real port with real TLS: unauthenticated connections must not lock members out.

use std::path::Path;

use tandem_state::{ClusterId, Incarnation};
use tokio::io::AsyncReadExt;
use tokio::net::{TcpSocket, TcpStream};

use super::*;
use crate::membership::identity::Fork;
use crate::rpc::Lane;
use crate::rpc::handshake::{Client, Grant, Key, ProcessStart, Refused};
use crate::rpc::unauthenticated::UNKNOWN_MAX;
use crate::security::secrets::NodeSecrets;
use crate::security::tls::{Authority, CertificateRequest};

const CLUSTER: ClusterId = ClusterId(7);
const HERE: NodeId = NodeId(1);
const MEMBER: NodeId = NodeId(2);
const MEMBERS_HOST: [u8; 4] = [127, 0, 0, 1];

/// Echoes each request.
struct Echo;

impl Admission for Echo {
    fn me(&self) -> (ClusterId, NodeId, ProcessStart) {
        (CLUSTER, HERE, ProcessStart::default())
    }

    fn fork(&self) -> Fork {
        Fork::default()
    }

    fn admit(&self, _: &Hello) -> Result<Option<Key>, Refused> {
        Ok(None)
    }

    fn grant(&self, _: &Hello) -> Result<Grant, Refused> {
        Err(Refused::InvitationUnknown)
    }
}

impl Service for Echo {
    fn is_member_address(&self, host: IpAddr) -> bool {
        host == IpAddr::from(MEMBERS_HOST)
    }

    fn request(self: Arc<Self>, _: NodeId, _: Method, payload: Bytes) -> ResponseFuture {
        Box::pin(async move { Ok(payload) })
    }

    fn until_removed(self: Arc<Self>, _: NodeId) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(std::future::pending())
    }

    fn one_way(&self, _: NodeId, _: Method, _: Bytes) {}
}

/// The secrets of both nodes.
fn secrets(dir: &Path) -> [Arc<Secrets>; 2] {
    let authority = Authority::generate(CLUSTER).unwrap();
    [HERE, MEMBER].map(|node| {
        let data = dir.join(node.to_string());
        std::fs::create_dir(&data).unwrap();
        let request = CertificateRequest::generate(CLUSTER, node).unwrap();
        let issued = authority.issue(CLUSTER, node, &request.der, 4_000_000_000).unwrap();
        let certificate = request.with_certificate(issued, 4_000_000_000).unwrap();
        NodeSecrets { keys: vec![[1; 32]], authority: authority.clone(), certificate, other_cas: Vec::new() }
            .store(&data)
            .unwrap();
        Arc::new(Secrets::open(&data, CLUSTER, node).unwrap())
    })
}

async fn connect(from: [u8; 4], to: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind((from, 0).into()).unwrap();
    socket.connect(to).await.unwrap()
}

/// Opens `count` connections from fifty loopback addresses. Every second one starts a TLS handshake and then stalls.
async fn unauthenticated(count: usize, to: SocketAddr) -> Vec<TcpStream> {
    // The first bytes of a 512-byte TLS handshake record with a ClientHello.
    const PARTIAL_HELLO: [u8; 9] = [22, 3, 1, 2, 0, 1, 0, 1, 252];
    let mut all = Vec::new();
    for number in 0..count {
        let host = u8::try_from(number % 50).unwrap();
        let mut stream = connect([127, 0, 1, host + 1], to).await;
        if number % 2 == 0 {
            let _ = stream.write_all(&PARTIAL_HELLO).await;
        }
        all.push(stream);
    }
    all
}

async fn connect_member(secrets: &Secrets, to: SocketAddr) -> Result<Box<dyn Link>, HandshakeError> {
    let stream = connect(MEMBERS_HOST, to).await;
    let mut link = secrets.tls().connect(stream, CLUSTER, HERE).await?;
    let start = ProcessStart { incarnation: Incarnation(1), ..ProcessStart::default() };
    let (cluster, fork, address) = (CLUSTER, Fork::default(), String::new());
    let client = Client { cluster, generation: 1, fork, node: MEMBER, start, address, ..Client::default() };
    client.open(&mut link, Lane::Application, HERE).await?;
    Ok(link)
}

async fn call(link: &mut Box<dyn Link>, word: &'static str) -> Bytes {
    let mut buffer = BytesMut::new();
    let (kind, method) = (Kind::Request, Method::Call.byte());
    Frame { kind, id: 1, method, payload: Bytes::from(word) }.put(&mut buffer);
    link.write_all(&buffer).await.unwrap();
    link.flush().await.unwrap();
    read(link, &mut BytesMut::new()).await.unwrap().unwrap().payload
}

/// How many of the connections are still open.
async fn still_open(unauthenticated: &mut [TcpStream]) -> usize {
    let mut still_open = 0;
    for stream in unauthenticated {
        let first_byte = tokio::time::timeout(Duration::from_millis(1), stream.read_u8()).await;
        still_open += usize::from(first_byte.is_err());
    }
    still_open
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_connects_at_once_despite_many_unauthenticated_connections() {
    let dir = tempfile::tempdir().unwrap();
    let [here, member] = secrets(dir.path());
    let listener = Listener::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let address = listener.address().unwrap();
    let stop = watch::Sender::new(false);
    let serving = tokio::spawn(serve(listener, Arc::new(Echo), here, stop.subscribe()));

    let mut before = unauthenticated(CONNECTIONS_MAX + 50, address).await;
    let mut link = connect_member(&member, address).await.unwrap();
    assert_eq!(call(&mut link, "hello").await, "hello");
    assert!(still_open(&mut before).await <= UNKNOWN_MAX);
    drop(before);
    let _after = unauthenticated(CONNECTIONS_MAX + 50, address).await;
    assert_eq!(call(&mut link, "still here").await, "still here");
    connect_member(&member, address).await.unwrap();
    stop.send_replace(true);
    serving.await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_established_connection_is_closed_when_its_ca_is_retired() {
    let dirs = [(), ()].map(|()| tempfile::tempdir().unwrap());
    let ([here, member], [successor, _]) = (secrets(dirs[0].path()), secrets(dirs[1].path()));
    let listener = Listener::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
    let address = listener.address().unwrap();
    let stop = watch::Sender::new(false);
    tokio::spawn(serve(listener, Arc::new(Echo), Arc::clone(&here), stop.subscribe()));
    let mut link = connect_member(&member, address).await.unwrap();

    let new = successor.current();
    here.switch(new.authority, new.certificate).unwrap();
    assert_eq!(call(&mut link, "still trusted").await, "still trusted");
    here.retire_other_cas().unwrap();
    let closed = tokio::time::timeout(RETIREMENT_GRACE * 10, link.read_u8()).await;
    assert!(matches!(closed, Ok(Err(_))), "{closed:?}");
}
