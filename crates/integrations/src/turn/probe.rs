//! Does what a browser does before its first packet: it allocates a relay, and creates a permission for the node.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use md5::{Digest as _, Md5};
use ring::rand::{SecureRandom as _, SystemRandom};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

use super::stun::{self, Attribute, Response, TransactionId};
use super::{Transport, TurnCredentials, TurnUrl};

/// The time for the whole probe.
const TIMEOUT: Duration = Duration::from_secs(5);
const RETRANSMIT_AFTER: Duration = Duration::from_millis(500);
/// The value of REQUESTED-TRANSPORT: the relay's side towards the node is always UDP.
const UDP: [u8; 4] = [17, 0, 0, 0];

/// Why a TURN server cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ProbeError {
    #[error("no connection: {0}")]
    NoConnection(io::Error),
    #[error("no response: {0}")]
    NoResponse(io::Error),
    #[error("no response within {} s", TIMEOUT.as_secs())]
    TimedOut,
    #[error("it asks for no credentials; set use-auth-secret")]
    NoChallenge,
    #[error("it refuses the credentials; compare the secrets and the clocks")]
    WrongCredentials,
    #[error("it refuses an allocation with error {0}")]
    NoAllocation(u16),
    #[error("it does not relay to {peer} (error {code}); check allowed-peer-ip")]
    NoPermission { peer: IpAddr, code: u16 },
    #[error("the system has no random numbers")]
    NoRandomness,
}

pub(super) async fn run(
    url: &TurnUrl,
    credentials: &TurnCredentials,
    peer: IpAddr,
) -> Result<(), ProbeError> {
    let probe = async {
        let connection = Connection::open(url).await.map_err(ProbeError::NoConnection)?;
        Client { connection, login: Vec::new(), key: None }.check(credentials, peer).await
    };
    timeout(TIMEOUT, probe).await.map_err(|_| ProbeError::TimedOut)?
}

struct Client {
    connection: Connection,
    /// USERNAME, REALM and NONCE, after the challenge.
    login: Vec<Attribute>,
    key: Option<Vec<u8>>,
}

impl Client {
    async fn check(mut self, credentials: &TurnCredentials, peer: IpAddr) -> Result<(), ProbeError> {
        let challenge = self.allocate().await?;
        self.log_in(&challenge, credentials).ok_or(ProbeError::NoChallenge)?;
        match self.allocate().await?.error_code() {
            None => {}
            Some(401) => {
                return Err(ProbeError::WrongCredentials);
            }
            Some(code) => return Err(ProbeError::NoAllocation(code)),
        }
        let address = |id| (stun::XOR_PEER_ADDRESS, stun::xor_address(peer, id));
        let permission = self.request(stun::CREATE_PERMISSION, address).await?;
        self.request(stun::REFRESH, |_| (stun::LIFETIME, vec![0; 4])).await?;
        match permission.error_code() {
            None => Ok(()),
            Some(code) => Err(ProbeError::NoPermission { peer, code }),
        }
    }

    async fn allocate(&mut self) -> Result<Response, ProbeError> {
        self.request(stun::ALLOCATE, |_| (stun::REQUESTED_TRANSPORT, UDP.to_vec())).await
    }

    /// Derives the key of the long-term mechanism (RFC 8489 section 9.2.2).
    fn log_in(&mut self, challenge: &Response, credentials: &TurnCredentials) -> Option<()> {
        let (realm, nonce) = (challenge.attribute(stun::REALM)?, challenge.attribute(stun::NONCE)?);
        let (username, password) = (credentials.username.as_bytes(), credentials.password.as_bytes());
        self.key = Some(Md5::digest([username, realm, password].join(&b':')).to_vec());
        self.login = vec![
            (stun::USERNAME, username.to_vec()),
            (stun::REALM, realm.to_vec()),
            (stun::NONCE, nonce.to_vec()),
        ];
        Some(())
    }

    async fn request(
        &mut self,
        method: u16,
        attribute: impl FnOnce(TransactionId) -> Attribute,
    ) -> Result<Response, ProbeError> {
        let mut id = TransactionId::default();
        SystemRandom::new().fill(&mut id).map_err(|_| ProbeError::NoRandomness)?;
        let attributes: Vec<Attribute> = std::iter::once(attribute(id)).chain(self.login.clone()).collect();
        let request = stun::request(method, id, &attributes, self.key.as_deref());
        self.connection.exchange(&request, id).await.map_err(ProbeError::NoResponse)
    }
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

enum Connection {
    Datagrams(UdpSocket),
    Stream(Box<dyn Stream>),
}

impl Connection {
    async fn open(url: &TurnUrl) -> io::Result<Connection> {
        let server = (url.host.as_str(), url.port);
        match url.transport {
            Transport::Udp => Ok(Connection::Datagrams(connect_udp(server).await?)),
            Transport::Tcp => Ok(Connection::Stream(Box::new(TcpStream::connect(server).await?))),
            Transport::Tls => {
                let tcp = TcpStream::connect(server).await?;
                let tls = tandem_transport::tls_client::secure(tcp, &url.host, "").await;
                Ok(Connection::Stream(Box::new(tls.map_err(io::Error::other)?)))
            }
        }
    }

    async fn exchange(&mut self, request: &[u8], id: TransactionId) -> io::Result<Response> {
        match self {
            Connection::Datagrams(socket) => loop {
                socket.send(request).await?;
                if let Ok(response) = timeout(RETRANSMIT_AFTER, receive(socket, id)).await {
                    return response;
                }
            },
            Connection::Stream(stream) => {
                stream.write_all(request).await?;
                stream.flush().await?;
                let mut message = vec![0; stun::HEADER_OCTETS];
                stream.read_exact(&mut message).await?;
                let mut body = vec![0; usize::from(stun::number_at(&message, 2).unwrap_or(0))];
                stream.read_exact(&mut body).await?;
                message.extend(body);
                Response::parse(&message, id).ok_or_else(|| io::Error::other("it does not speak TURN"))
            }
        }
    }
}

/// Connects to the first of the server's addresses to which this machine has a route.
async fn connect_udp(server: (&str, u16)) -> io::Result<UdpSocket> {
    for address in tokio::net::lookup_host(server).await? {
        let any: IpAddr =
            if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        if let Ok(socket) = UdpSocket::bind((any, 0)).await
            && socket.connect(address).await.is_ok()
        {
            return Ok(socket);
        }
    }
    Err(io::ErrorKind::NetworkUnreachable.into())
}

/// Skips late responses to earlier requests.
async fn receive(socket: &UdpSocket, id: TransactionId) -> io::Result<Response> {
    let mut datagram = vec![0; 1500];
    loop {
        let length = socket.recv(&mut datagram).await?;
        if let Some(response) = Response::parse(datagram.get(..length).unwrap_or_default(), id) {
            return Ok(response);
        }
    }
}
