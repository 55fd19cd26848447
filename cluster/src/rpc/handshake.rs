//! The handshake inside TLS. It exchanges the cluster, node, incarnation, protocol version and purpose.
//!
//! The client sends `Opening` and `Hello`, and the server answers with `Welcome`. That completes a lane's handshake,
//! because TLS has authenticated the peer: the certificate must name the node in the hello, and that node must not have
//! been removed. A joining node has no certificate yet. It trusts the server through the CA pin in its token,
//! authenticates with the token's secret (HMAC-SHA256 over the hello and the welcome's nonce), and receives its
//! certificate, the CA and the cluster keys. Both sides report every mismatch.

use std::io;

use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use tandem_encoding::{Record, encode};
use tandem_state::{ClusterId, Incarnation, NodeId, Role};

use super::wire::{decode_plain, read_bytes, read_plain, write_plain};
use super::{Lane, Link};
use crate::membership::identity::Fork;
use crate::membership::lost::Progress;
use crate::recovery::notes::Notes;
use crate::security::tls::{Authority, PeerCertificate};

/// This release's protocol version. Each release supports its own and the previous one.
pub(crate) const VERSION: u16 = 2;
/// Version 1 was never released and did not use TLS.
const VERSION_OLDEST: u16 = 2;
const MAGIC: [u8; 4] = *b"TNDM";

/// A key or secret.
pub(crate) type Key = [u8; 32];

/// The first message. Its format is the same in all versions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct Opening {
    #[n(1)]
    magic: [u8; 4],
    #[n(2)]
    oldest: u16,
    #[n(3)]
    newest: u16,
}

impl Opening {
    const OURS: Opening = Opening { magic: MAGIC, oldest: VERSION_OLDEST, newest: VERSION };
}

/// Identifies one process of a node, and the state of its disk at startup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub(crate) struct ProcessStart {
    #[n(1)]
    pub(crate) incarnation: Incarnation,
    /// A random ID.
    #[n(2)]
    pub(crate) process: u64,
    /// The term of its Raft vote.
    #[n(3)]
    pub(crate) term: u64,
    /// Its last log position.
    #[n(4)]
    pub(crate) position: u64,
}

/// The client's identity and purpose.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct Hello {
    #[n(1)]
    pub(crate) cluster: ClusterId,
    #[n(2)]
    pub(crate) generation: u64,
    #[n(3)]
    pub(crate) node: NodeId,
    #[n(4)]
    pub(crate) start: ProcessStart,
    /// The address of the client's own cluster port.
    #[n(5)]
    pub(crate) address: String,
    #[n(6)]
    pub(crate) purpose: Purpose,
    #[n(7)]
    pub(crate) fork: Fork,
    /// The name that a joining node will have.
    #[n(8)]
    pub(crate) name: String,
    /// The client's starts before `start`, oldest first.
    #[n(9)]
    pub(crate) earlier: Vec<ProcessStart>,
    /// An older release omits this field and the following ones.
    #[n(10)]
    pub(crate) progress: Option<Progress>,
    /// The node on which the client's generation was forced.
    #[n(11)]
    pub(crate) survivor: Option<NodeId>,
    /// The newest state machine version that the client can apply.
    #[n(12)]
    pub(crate) apply_version: Option<u16>,
}

/// The purpose of a connection.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) enum Purpose {
    /// A lane to this node.
    #[n(1)]
    Lane {
        #[n(1)]
        lane: Lane,
        #[n(2)]
        target: NodeId,
    },
    /// Joins with an invitation and a certificate signing request (PKCS #10, DER).
    #[n(2)]
    Join {
        #[n(1)]
        invitation: u64,
        #[n(2)]
        request: Vec<u8>,
    },
}

/// The server's first message.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
enum Welcome {
    #[n(1)]
    Accepted {
        #[n(1)]
        version: u16,
        #[n(2)]
        node: NodeId,
        #[n(3)]
        start: ProcessStart,
        #[n(4)]
        nonce: [u8; 32],
        #[n(5)]
        fork: Fork,
        #[n(6)]
        earlier: Vec<ProcessStart>,
    },
    #[n(2)]
    Refused(#[n(1)] Refused),
}

#[derive(Debug, Record)]
struct Proof([u8; 32]);

#[derive(Record)]
enum JoinResponse {
    #[n(1)]
    Granted(#[n(1)] Box<Grant>),
    #[n(2)]
    Refused(#[n(1)] Refused),
}

/// The credentials and membership that a joining node receives. No `Debug`, because it holds secrets.
#[derive(Clone, PartialEq, Eq, Record)]
pub(crate) struct Grant {
    /// The certificate for the key in the signing request.
    #[n(1)]
    pub(crate) certificate: Vec<u8>,
    #[n(2)]
    pub(crate) until_s: u64,
    /// The CA. It includes the private key only for a full node.
    #[n(3)]
    pub(crate) authority: Authority,
    #[n(4)]
    pub(crate) keys: Vec<Key>,
    #[n(5)]
    pub(crate) generation: u64,
    #[n(6)]
    pub(crate) role: Role,
    /// Members and their addresses.
    #[n(7)]
    pub(crate) members: Vec<(NodeId, String)>,
    #[n(8)]
    pub(crate) fork: Fork,
    /// The node stays a Raft learner.
    #[n(9)]
    pub(crate) non_voting: bool,
    /// The inviting node encrypts its storage, so the new node does so from its first start.
    #[n(10)]
    pub(crate) encrypts: bool,
    #[n(11)]
    pub(crate) notes: Notes,
}

/// Why a node refuses a connection. Both sides show the same text.
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
pub(crate) enum Refused {
    #[error(
        "incompatible releases: the client supports protocol versions {} to {}, the server {} to {}",
        calling.0, calling.1, called.0, called.1
    )]
    #[n(1)]
    Version {
        #[n(1)]
        calling: (u16, u16),
        #[n(2)]
        called: (u16, u16),
    },
    #[error("the client belongs to cluster {calling}, the server to cluster {called}")]
    #[n(2)]
    Cluster {
        #[n(1)]
        calling: ClusterId,
        #[n(2)]
        called: ClusterId,
    },
    #[error("the client is in cluster generation {calling}, the server in generation {called}")]
    #[n(3)]
    Generation {
        #[n(1)]
        calling: u64,
        #[n(2)]
        called: u64,
        /// The server's. An older release omits this field and the next.
        #[n(3)]
        fork: Option<Fork>,
        #[n(4)]
        progress: Option<Progress>,
    },
    #[error("node {called} is at this address, not node {wanted}")]
    #[n(4)]
    Node {
        #[n(1)]
        wanted: NodeId,
        #[n(2)]
        called: NodeId,
    },
    #[error(
        "node {node} had incarnation {seen} and now reports {shown}: another process runs under its ID, or its \
         data directory is an older copy; salvage it, and then join it as a new node, in an empty directory"
    )]
    #[n(5)]
    Incarnation {
        #[n(1)]
        node: NodeId,
        #[n(2)]
        shown: Incarnation,
        #[n(3)]
        seen: Incarnation,
    },
    #[error(
        "node {node} reports term {} and log position {}, but had term {} and position {}: its data directory is an \
         older copy, or has lost writes; salvage it, and then join it as a new node, in an empty directory", shown.0, shown.1, seen.0, seen.1
    )]
    #[n(6)]
    Behind {
        #[n(1)]
        node: NodeId,
        #[n(2)]
        shown: (u64, u64),
        #[n(3)]
        seen: (u64, u64),
    },
    #[error("node {0} was removed from the cluster: join it as a new node, in an empty directory")]
    #[n(7)]
    Removed(#[n(1)] NodeId),
    #[error("the client's certificate does not belong to node {0}")]
    #[n(8)]
    Certificate(#[n(1)] NodeId),
    #[error(
        "the token is unknown to the node that issued it, which has restarted since; run `cluster invite` again"
    )]
    #[n(9)]
    InvitationUnknown,
    #[error("the token was used already: each admits one node; run `cluster invite` again")]
    #[n(10)]
    InvitationUsed,
    #[error("the token has expired; run `cluster invite` again")]
    #[n(11)]
    InvitationExpired,
    #[error("the token's secret is wrong: copy the whole token")]
    #[n(12)]
    Secret,
    #[error("cannot issue a certificate: {0}")]
    #[n(13)]
    NoCertificate(#[n(1)] String),
    #[error(
        "two survivors were forced apart in cluster generation {generation} (the client is in fork \
         {calling}, the server in fork {called}): discard one of the two clusters, see deploy/runbooks/quorum-lost.md"
    )]
    #[n(14)]
    Fork {
        #[n(1)]
        generation: u64,
        #[n(2)]
        calling: Fork,
        #[n(3)]
        called: Fork,
    },
    #[error("a node named {name} is already a member: run `cluster remove {name}` first, if it is lost")]
    #[n(15)]
    Name {
        #[n(1)]
        name: String,
    },
}

impl Refused {
    /// Whether the refusal is permanent for node `me`: it is a stale copy or was removed.
    pub(crate) fn is_fatal_for(&self, me: NodeId) -> bool {
        match self {
            Refused::Incarnation { node, .. } | Refused::Behind { node, .. } | Refused::Removed(node) => {
                *node == me
            }
            Refused::Version { .. }
            | Refused::Cluster { .. }
            | Refused::Generation { .. }
            | Refused::Node { .. }
            | Refused::Certificate(_)
            | Refused::InvitationUnknown
            | Refused::InvitationUsed
            | Refused::InvitationExpired
            | Refused::Secret
            | Refused::NoCertificate(_)
            | Refused::Fork { .. }
            | Refused::Name { .. } => false,
        }
    }
}

/// Why a handshake failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HandshakeError {
    #[error("{}", crate::security::tls::explain(.0))]
    Io(#[from] io::Error),
    #[error("refused by the other node: {0}")]
    Refused(Refused),
    #[error("refused here: {0}")]
    Refusing(Refused),
}

impl HandshakeError {
    /// Whether the server is another node than the wanted one.
    pub(crate) fn is_other_node(&self) -> bool {
        match self {
            HandshakeError::Io(error) => {
                crate::security::tls::explain(error).contains("belongs to another node")
            }
            HandshakeError::Refused(why) | HandshakeError::Refusing(why) => {
                matches!(why, Refused::Node { .. })
            }
        }
    }
}

/// The admission checks that the server's handshake delegates to its node.
pub(crate) trait Admission: Send + Sync {
    /// This node's cluster, ID and process.
    fn me(&self) -> (ClusterId, NodeId, ProcessStart);
    /// This node's starts before the current one, oldest first.
    fn earlier_starts(&self) -> Vec<ProcessStart> {
        Vec::new()
    }
    /// The cluster's fork ID.
    fn fork(&self) -> Fork;
    /// Checks a hello. For a lane, the certificate has already been matched to it. For a join, returns the secret that
    /// the client must authenticate with.
    fn admit(&self, hello: &Hello) -> Result<Option<Key>, Refused>;
    /// Issues the credentials of a joining node that has authenticated.
    fn grant(&self, hello: &Hello) -> Result<Grant, Refused>;
}

/// The client's side of a new connection.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub(crate) struct Client {
    #[n(1)]
    pub(crate) cluster: ClusterId,
    #[n(2)]
    pub(crate) generation: u64,
    #[n(3)]
    pub(crate) fork: Fork,
    #[n(4)]
    pub(crate) node: NodeId,
    #[n(5)]
    pub(crate) start: ProcessStart,
    #[n(6)]
    pub(crate) address: String,
    #[n(7)]
    pub(crate) name: String,
    #[n(8)]
    pub(crate) earlier: Vec<ProcessStart>,
    #[n(9)]
    pub(crate) progress: Option<Progress>,
    #[n(10)]
    pub(crate) survivor: Option<NodeId>,
}

/// The server's identity and nonce from an accepting `Welcome`.
struct ServerHello {
    node: NodeId,
    start: ProcessStart,
    nonce: [u8; 32],
    fork: Fork,
    earlier: Vec<ProcessStart>,
}

impl Client {
    fn hello(&self, purpose: Purpose) -> Hello {
        Hello {
            cluster: self.cluster,
            generation: self.generation,
            node: self.node,
            start: self.start,
            address: self.address.clone(),
            purpose,
            fork: self.fork,
            name: self.name.clone(),
            earlier: self.earlier.clone(),
            progress: self.progress,
            survivor: self.survivor,
            apply_version: Some(crate::version::newest()),
        }
    }

    /// Opens a lane to a node, and returns the start of its process and the earlier ones.
    pub(crate) async fn open(
        &self,
        link: &mut dyn Link,
        lane: Lane,
        target: NodeId,
    ) -> Result<(ProcessStart, Vec<ProcessStart>), HandshakeError> {
        let (_, called) = self.send_hello(link, Purpose::Lane { lane, target }).await?;
        if called.node != target {
            return Err(HandshakeError::Refusing(Refused::Node { wanted: target, called: called.node }));
        }
        // An older release does not check the fork itself.
        if called.fork != self.fork {
            let (generation, calling, called) = (self.generation, self.fork, called.fork);
            return Err(HandshakeError::Refusing(Refused::Fork { generation, calling, called }));
        }
        Ok((called.start, called.earlier))
    }

    /// Joins the cluster with an invitation.
    pub(crate) async fn join(
        &self,
        link: &mut dyn Link,
        (invitation, secret): (u64, &Key),
        request: Vec<u8>,
    ) -> Result<Grant, HandshakeError> {
        let (hello, called) = self.send_hello(link, Purpose::Join { invitation, request }).await?;
        write_plain(link, &Proof(mac(secret, &hello, &called.nonce).finalize().into_bytes().into())).await?;
        match read_plain::<JoinResponse>(link).await? {
            JoinResponse::Granted(grant) => Ok(*grant),
            JoinResponse::Refused(why) => Err(HandshakeError::Refused(why)),
        }
    }

    async fn send_hello(
        &self,
        link: &mut dyn Link,
        purpose: Purpose,
    ) -> Result<(Vec<u8>, ServerHello), HandshakeError> {
        let hello = self.hello(purpose);
        write_plain(link, &Opening::OURS).await?;
        write_plain(link, &hello).await?;
        match read_plain::<Welcome>(link).await? {
            Welcome::Accepted { node, start, nonce, fork, earlier, .. } => {
                Ok((encode(&hello), ServerHello { node, start, nonce, fork, earlier }))
            }
            Welcome::Refused(why) => Err(HandshakeError::Refused(why)),
        }
    }
}

/// The server's side of the handshake. Returns the client's hello. After a join, the connection is not used further.
pub(crate) async fn receive(
    link: &mut dyn Link,
    presented: &PeerCertificate,
    admission: &dyn Admission,
) -> Result<Hello, HandshakeError> {
    // Read both before refusing: closing a socket with unread data resets it, and the response would be lost.
    let (opening, hello_bytes) = (read_plain(link).await?, read_bytes(link).await?);
    let version = match negotiate_version(opening)? {
        Ok(version) => version,
        Err(why) => return refuse(link, &Welcome::Refused(why.clone()), why).await,
    };
    let hello: Hello = decode_plain(&hello_bytes)?;
    let secret = match check_hello(&hello, presented, admission) {
        Ok(secret) => secret,
        Err(why) => return refuse(link, &Welcome::Refused(why.clone()), why).await,
    };
    let (_, node, start) = admission.me();
    let nonce = random()?;
    let (fork, earlier) = (admission.fork(), admission.earlier_starts());
    write_plain(link, &Welcome::Accepted { version, node, start, nonce, fork, earlier }).await?;
    let Some(secret) = secret else { return Ok(hello) };
    let Proof(proof) = read_plain(link).await?;
    let verified = mac(&secret, &hello_bytes, &nonce).verify_slice(&proof).map_err(|_| Refused::Secret);
    match verified.and_then(|()| admission.grant(&hello)) {
        Ok(grant) => write_plain(link, &JoinResponse::Granted(Box::new(grant))).await?,
        Err(why) => return refuse(link, &JoinResponse::Refused(why.clone()), why).await,
    }
    Ok(hello)
}

/// The highest protocol version that both sides support.
fn negotiate_version(opening: Opening) -> io::Result<Result<u16, Refused>> {
    if opening.magic != MAGIC {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "invalid cluster handshake"));
    }
    let overlaps = opening.oldest <= VERSION && opening.newest >= VERSION_OLDEST;
    let (calling, called) = ((opening.oldest, opening.newest), (VERSION_OLDEST, VERSION));
    Ok(if overlaps { Ok(VERSION.min(opening.newest)) } else { Err(Refused::Version { calling, called }) })
}

fn check_hello(
    hello: &Hello,
    presented: &PeerCertificate,
    admission: &dyn Admission,
) -> Result<Option<Key>, Refused> {
    let (cluster, me, _) = admission.me();
    if hello.cluster != cluster {
        return Err(Refused::Cluster { calling: hello.cluster, called: cluster });
    }
    if let Purpose::Lane { target, .. } = hello.purpose {
        if !presented.identifies(cluster, hello.node) {
            return Err(Refused::Certificate(hello.node));
        }
        if target != me {
            return Err(Refused::Node { wanted: target, called: me });
        }
    }
    admission.admit(hello)
}

async fn refuse<T>(link: &mut dyn Link, say: &impl Record, why: Refused) -> Result<T, HandshakeError> {
    write_plain(link, say).await?;
    Err(HandshakeError::Refusing(why))
}

/// 32 random bytes from the operating system.
pub(crate) fn random() -> io::Result<[u8; 32]> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|e| io::Error::other(e.to_string()))?;
    Ok(bytes)
}

/// A random number from the operating system.
pub(crate) fn random_number() -> io::Result<u64> {
    let bytes = random()?;
    Ok(bytes.first_chunk().map_or(0, |first| u64::from_le_bytes(*first)))
}

/// Derives a key: the HMAC-SHA256 of a label and `purpose` under the cluster key.
pub(crate) fn derived_key(key: &Key, purpose: &str) -> [u8; 32] {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes keys of any length");
    mac.update(b"tandem derived key\0");
    mac.update(purpose.as_bytes());
    mac.finalize().into_bytes().into()
}

fn mac(secret: &Key, hello: &[u8], nonce: &[u8; 32]) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret).expect("HMAC takes keys of any length");
    mac.update(b"tandem join\0");
    mac.update(nonce);
    mac.update(hello);
    mac
}

#[cfg(test)]
mod tests;
