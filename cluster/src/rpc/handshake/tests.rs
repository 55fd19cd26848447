//! Both sides report each mismatch, and no client is admitted without a certificate or a token's secret.

use rustls::pki_types::CertificateDer;

use super::*;
use crate::security::tls::CertificateRequest;

const CLUSTER: ClusterId = ClusterId(7);
const SECRET: Key = [2; 32];
const HERE: ProcessStart = ProcessStart { incarnation: Incarnation(1), process: 7, term: 2, position: 3 };
const THERE: ProcessStart = ProcessStart { incarnation: Incarnation(4), process: 8, term: 5, position: 6 };

struct TestServer {
    cluster: ClusterId,
    fork: Fork,
    authority: Authority,
}

impl TestServer {
    fn new() -> TestServer {
        TestServer {
            cluster: CLUSTER,
            fork: Fork::default(),
            authority: Authority::generate(CLUSTER).unwrap(),
        }
    }

    fn certificate(&self, node: u64) -> PeerCertificate {
        let request = CertificateRequest::generate(self.cluster, NodeId(node)).unwrap();
        let issued = self.authority.issue(self.cluster, NodeId(node), &request.der, 4_000_000_000).unwrap();
        PeerCertificate::new(CertificateDer::from(issued))
    }
}

impl Admission for TestServer {
    fn me(&self) -> (ClusterId, NodeId, ProcessStart) {
        (self.cluster, NodeId(1), THERE)
    }

    fn fork(&self) -> Fork {
        self.fork
    }

    fn admit(&self, hello: &Hello) -> Result<Option<Key>, Refused> {
        match hello.purpose {
            Purpose::Lane { .. } if hello.fork != self.fork => Err(forked(hello.fork, self.fork)),
            Purpose::Lane { .. } => Ok(None),
            Purpose::Join { .. } => Ok(Some(SECRET)),
        }
    }

    fn grant(&self, _: &Hello) -> Result<Grant, Refused> {
        Ok(Grant {
            certificate: vec![1],
            until_s: 5,
            authority: self.authority.clone(),
            keys: vec![[9; 32]],
            generation: 1,
            role: Role::Full,
            members: Vec::new(),
            fork: self.fork,
            non_voting: false,
            encrypts: false,
            notes: Notes::default(),
        })
    }
}

fn client() -> Client {
    Client {
        cluster: CLUSTER,
        generation: 1,
        fork: Fork::default(),
        node: NodeId(2),
        start: HERE,
        address: "127.0.0.1:1".into(),
        name: "n2".into(),
        ..Client::default()
    }
}

fn forked(calling: Fork, called: Fork) -> Refused {
    Refused::Fork { generation: 1, calling, called }
}

type Outcomes<T> = (Result<T, String>, Result<Hello, String>);

async fn handshake(
    client: Client,
    target: u64,
    presented: PeerCertificate,
    server: &TestServer,
) -> Outcomes<ProcessStart> {
    let (mut here, mut there) = tokio::io::duplex(4096);
    let client_side = client.open(&mut here, Lane::Raft, NodeId(target));
    let (client_result, received) = tokio::join!(client_side, receive(&mut there, &presented, server));
    (client_result.map(|(start, _)| start).map_err(|e| e.to_string()), received.map_err(|e| e.to_string()))
}

async fn join_with(secret: Key) -> (Result<Grant, String>, Result<Hello, String>) {
    let (server, nothing) = (TestServer::new(), PeerCertificate::none());
    let (mut here, mut there) = tokio::io::duplex(4096);
    let client = client();
    let client_side = client.join(&mut here, (1, &secret), vec![3]);
    let (client_result, received) = tokio::join!(client_side, receive(&mut there, &nothing, &server));
    (client_result.map_err(|e| e.to_string()), received.map_err(|e| e.to_string()))
}

fn both_errors(outcomes: Outcomes<ProcessStart>) -> [String; 2] {
    [outcomes.0.unwrap_err(), outcomes.1.unwrap_err()]
}

fn errors_for(why: Refused) -> [String; 2] {
    [format!("refused by the other node: {why}"), format!("refused here: {why}")]
}

#[tokio::test]
async fn members_exchange_their_process_start() {
    let server = TestServer::new();
    let (client_result, received) = handshake(client(), 1, server.certificate(2), &server).await;
    assert_eq!(client_result, Ok(THERE));
    let hello = received.unwrap();
    assert_eq!((hello.node, hello.start), (NodeId(2), HERE));
}

#[tokio::test]
async fn a_lane_requires_the_certificate_of_the_node_in_the_hello() {
    let server = TestServer::new();
    let wanted = errors_for(Refused::Certificate(NodeId(2)));
    assert_eq!(both_errors(handshake(client(), 1, server.certificate(3), &server).await), wanted);
    assert_eq!(both_errors(handshake(client(), 1, PeerCertificate::none(), &server).await), wanted);
}

#[tokio::test]
async fn another_cluster_is_named_on_both_sides() {
    let server = TestServer::new();
    let other = Client { cluster: ClusterId(8), ..client() };
    let wanted = errors_for(Refused::Cluster { calling: ClusterId(8), called: CLUSTER });
    assert_eq!(both_errors(handshake(other, 1, server.certificate(2), &server).await), wanted);
}

#[tokio::test]
async fn another_fork_is_named_on_both_sides() {
    let server = TestServer { fork: Fork(8), ..TestServer::new() };
    let other = Client { fork: Fork(9), ..client() };
    let wanted = errors_for(forked(Fork(9), Fork(8)));
    assert_eq!(both_errors(handshake(other, 1, server.certificate(2), &server).await), wanted);
    assert!(wanted[0].contains("deploy/runbooks/quorum-lost.md"), "{wanted:?}");
    let same = Client { fork: Fork(8), ..client() };
    assert_eq!(handshake(same, 1, server.certificate(2), &server).await.0, Ok(THERE));
}

#[tokio::test]
async fn a_stale_address_is_named_on_both_sides() {
    let server = TestServer::new();
    let wanted = errors_for(Refused::Node { wanted: NodeId(3), called: NodeId(1) });
    assert_eq!(both_errors(handshake(client(), 3, server.certificate(2), &server).await), wanted);
}

#[tokio::test]
async fn an_incompatible_release_gets_the_version_error_even_if_its_hello_is_unreadable() {
    let (server, presented) = (TestServer::new(), PeerCertificate::none());
    let (mut here, mut there) = tokio::io::duplex(4096);
    let client_side = async {
        write_plain(&mut here, &Opening { magic: MAGIC, oldest: 8, newest: 9 }).await.unwrap();
        write_plain(&mut here, &"a hello of a later form".to_owned()).await.unwrap();
        read_plain::<Welcome>(&mut here).await.unwrap()
    };
    let (answer, received) = tokio::join!(client_side, receive(&mut there, &presented, &server));
    let why = Refused::Version { calling: (8, 9), called: (VERSION_OLDEST, VERSION) };
    assert_eq!(answer, Welcome::Refused(why.clone()));
    assert_eq!(received.unwrap_err().to_string(), format!("refused here: {why}"));
}

#[test]
fn versions_that_overlap_settle_on_the_newest_of_both() {
    let of = |oldest, newest| negotiate_version(Opening { magic: MAGIC, oldest, newest }).unwrap().ok();
    assert_eq!(of(VERSION, VERSION + 1), Some(VERSION));
    assert_eq!(of(VERSION_OLDEST.saturating_sub(1), VERSION_OLDEST), Some(VERSION_OLDEST));
    assert_eq!((of(VERSION + 1, VERSION + 2), of(0, VERSION_OLDEST - 1)), (None, None));
    assert!(negotiate_version(Opening { magic: *b"HTTP", oldest: VERSION, newest: VERSION }).is_err());
}

#[tokio::test]
async fn a_joining_node_with_the_right_secret_receives_its_credentials() {
    let (client_result, received) = join_with(SECRET).await;
    assert_eq!(client_result.unwrap().keys, [[9; 32]]);
    assert_eq!(received.unwrap().purpose, Purpose::Join { invitation: 1, request: vec![3] });
}

#[tokio::test]
async fn a_wrong_secret_is_refused_on_both_sides() {
    let (client_result, received) = join_with([3; 32]).await;
    let [by_other, here] = errors_for(Refused::Secret);
    assert_eq!((client_result.err(), received.err()), (Some(by_other), Some(here)));
}

#[test]
fn a_refusal_is_fatal_only_for_the_stale_or_removed_node() {
    let (me, other) = (NodeId(1), NodeId(2));
    let behind = Refused::Behind { node: me, shown: (1, 1), seen: (2, 2) };
    let older = Refused::Incarnation { node: me, shown: Incarnation(1), seen: Incarnation(2) };
    assert!(behind.is_fatal_for(me) && older.is_fatal_for(me));
    assert!(!behind.is_fatal_for(other) && !older.is_fatal_for(other));
    assert!(Refused::Removed(me).is_fatal_for(me) && !Refused::Removed(other).is_fatal_for(me));
}
