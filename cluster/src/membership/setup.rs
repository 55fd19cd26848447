//! Prepares a data directory, for the first node of a cluster or for a joining node.

use std::ffi::{OsStr, OsString};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use tandem_state::{ClusterId, NodeId, Role};
use tandem_storage::segment::SegmentError;

use crate::config::CERTIFICATE_LIFETIME;
use crate::leadership::clock::wall_s;
use crate::membership::identity::{self, CopyDetection, DirectoryLock, Fork, Identity, LOCK};
use crate::membership::invitation::JoinToken;
use crate::rpc::handshake::{Client, Grant, HandshakeError, Key, random, random_number};
use crate::rpc::net;
use crate::security::secrets::NodeSecrets;
use crate::security::tls::{Authority, CertificateError, CertificateRequest, connect_pinned};

/// The result of [`init`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Initialised {
    /// The new cluster.
    pub cluster_id: ClusterId,
    /// Its first node.
    pub node_id: NodeId,
    /// Whether copies of the directory can be detected. This needs a file system with birth times.
    pub detects_copies: bool,
}

/// Why a directory could not be prepared.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// The directory already holds a node.
    #[error("{0} is not empty: it holds a node already")]
    Exists(String),
    /// The directory holds other files, which could conflict or be lost.
    #[error("{0} is not empty")]
    NotEmpty(String),
    /// Another process is preparing the directory or running its node.
    #[error("{0} is in use by another process")]
    InUse(String),
    /// A file operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The data directory.
        path: String,
        /// The cause.
        source: std::io::Error,
    },
    /// The CA or a certificate could not be created.
    #[error("{0}")]
    Certificate(String),
}

/// The result of [`join`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Joined {
    /// The cluster.
    pub cluster_id: ClusterId,
    /// The new node.
    pub node_id: NodeId,
    /// The role that the invitation granted.
    pub role: Role,
    /// Whether copies of the directory can be detected.
    pub detects_copies: bool,
}

/// Why a node could not join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// The data directory could not be prepared.
    #[error(transparent)]
    Directory(#[from] InitError),
    /// Not a join token.
    #[error("this is not a join token")]
    BadToken,
    /// The inviting node is unreachable, or does not belong to the token's cluster.
    #[error("the inviting node at {address}: {why}{}", expiry_hint(*.late))]
    Unreachable {
        /// The last address tried.
        address: String,
        /// The cause.
        why: String,
        /// By this machine's clock the token has expired.
        late: bool,
    },
    /// The inviting node refused.
    #[error("the inviting node refused: {0}")]
    Refused(String),
}

fn expiry_hint(late: bool) -> &'static str {
    if late { " (by this machine's clock the token has expired, too)" } else { "" }
}

/// The cluster whose node `data` holds. `None` if it holds none, or cannot be read.
pub fn cluster_of(data: &Path) -> Option<ClusterId> {
    Identity::read(data).ok().map(|(identity, _)| identity.cluster)
}

/// Prepares `data` as the first node of a new cluster, offline. The node gets its name, site and addresses at startup.
pub fn init(data: &Path) -> Result<Initialised, InitError> {
    init_with(data, || Ok(()))
}

/// Like [`init`], but `more` may add files to the directory. On failure, everything written is removed.
pub fn init_with(data: &Path, more: impl FnOnce() -> std::io::Result<()>) -> Result<Initialised, InitError> {
    let _lock = claim(data)?;
    let made = || {
        let identity = create_first_node_secrets(data, vec![random_bytes(data)?])?;
        more().map_err(|source| InitError::Io { path: data.display().to_string(), source })?;
        finish(data, &identity)
    };
    made().inspect_err(|_| undo(data))
}

/// Writes the secrets of a new cluster's first node, with the given cluster keys, oldest first. Returns the identity
/// without writing it, so the directory holds no node yet.
pub(crate) fn create_first_node_secrets(data: &Path, keys: Vec<Key>) -> Result<Identity, InitError> {
    let cluster = ClusterId(number(&random_bytes(data)?));
    let node = node_id(data)?;
    let authority = Authority::generate(cluster)?;
    let request = CertificateRequest::generate(cluster, node)?;
    let until_s = wall_s().saturating_add(CERTIFICATE_LIFETIME.as_secs());
    let certificate = authority.issue(cluster, node, &request.der, until_s)?;
    let certificate = request.with_certificate(certificate, until_s)?;
    let secrets = NodeSecrets { keys, authority, certificate, other_cas: Vec::new() };
    secrets.store(data).map_err(|e| io_error(data, e))?;
    Ok(Identity {
        cluster,
        generation: 1,
        fork: Fork::default(),
        node,
        role: Role::Full,
        non_voting: false,
        is_bootstrap: true,
        members: Vec::new(),
        lost: Vec::new(),
    })
}

/// Writes the identity, after which the directory holds a node.
pub(crate) fn finish(data: &Path, identity: &Identity) -> Result<Initialised, InitError> {
    let copies = identity.store(data).map_err(|e| io_error(data, e))?;
    let (cluster_id, node_id) = (identity.cluster, identity.node);
    Ok(Initialised { cluster_id, node_id, detects_copies: copies == CopyDetection::Supported })
}

/// Prepares `data` as an additional node called `name`, by contacting the node that issued `token`. Once started, the
/// node becomes a learner and then, unless it was invited as non-voting, a voter automatically.
pub async fn join(data: &Path, token: &str, name: &str) -> Result<Joined, JoinError> {
    let token = JoinToken::parse(token).ok_or(JoinError::BadToken)?;
    let _lock = claim(data)?;
    let node = node_id(data)?;
    let request = CertificateRequest::generate(token.cluster, node).map_err(InitError::from)?;
    let grant = request_grant_from_any(&token, (node, name), &request).await?;
    let certificate = request.with_certificate(grant.certificate, grant.until_s).map_err(InitError::from)?;
    let secrets =
        NodeSecrets { keys: grant.keys, authority: grant.authority, certificate, other_cas: Vec::new() };
    secrets.store(data).map_err(|e| io_error(data, e))?;
    grant.notes.store(data).map_err(|e| io_error(data, e))?;
    if grant.encrypts {
        crate::security::encryption::request(data).map_err(|e| io_error(data, e))?;
    }
    let identity = Identity {
        cluster: token.cluster,
        generation: grant.generation,
        fork: grant.fork,
        node,
        role: grant.role,
        non_voting: grant.non_voting,
        is_bootstrap: false,
        members: grant.members,
        lost: Vec::new(),
    };
    let copies = identity.store(data).map_err(|e| io_error(data, e))?;
    let detects_copies = copies == CopyDetection::Supported;
    Ok(Joined { cluster_id: identity.cluster, node_id: node, role: identity.role, detects_copies })
}

/// Tries the token's addresses in order until one answers. A refusal counts as an answer.
async fn request_grant_from_any(
    token: &JoinToken,
    joining: (NodeId, &str),
    request: &CertificateRequest,
) -> Result<Grant, JoinError> {
    let mut last = JoinError::BadToken;
    for address in &token.addresses {
        match request_grant(address, token, joining, request).await {
            Err(unreachable @ JoinError::Unreachable { .. }) => last = unreachable,
            answered => return answered,
        }
    }
    Err(last)
}

async fn request_grant(
    address: &str,
    token: &JoinToken,
    (node, name): (NodeId, &str),
    request: &CertificateRequest,
) -> Result<Grant, JoinError> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    let late = wall_s() > token.until_s;
    let unreachable = |why: String| JoinError::Unreachable { address: address.to_owned(), why, late };
    let introduction = Client { cluster: token.cluster, node, name: name.to_owned(), ..Client::default() };
    let handshake = tokio::time::timeout(TIMEOUT, async {
        let stream = net::connect(address).await?;
        let mut link = connect_pinned(stream, token.cluster, Some(token.pin)).await?;
        let invitation = (token.invitation, &token.secret);
        introduction.join(&mut link, invitation, request.der.clone()).await
    });
    match handshake.await {
        Ok(Ok(grant)) => Ok(grant),
        Ok(Err(HandshakeError::Refused(why))) => Err(JoinError::Refused(why.to_string())),
        Ok(Err(other)) => Err(unreachable(other.to_string())),
        Err(_) => Err(unreachable("timed out".into())),
    }
}

/// Removes the files of a failed preparation from a [claimed](claim) directory. The lock file goes last, because
/// another process may then claim the directory.
pub(crate) fn undo(data: &Path) {
    let entries = std::fs::read_dir(data).into_iter().flatten().flatten();
    let made = entries.filter(|entry| !is_ignorable(&entry.file_name())).map(|entry| entry.path());
    for path in made.chain([data.join(LOCK)]) {
        let removed =
            if path.is_dir() { std::fs::remove_dir_all(&path) } else { std::fs::remove_file(&path) };
        if let Err(error) = removed {
            tracing::warn!(path = %path.display(), %error, "cannot clean up after the failed preparation");
        }
    }
}

/// Creates the directory if necessary, and locks it. Refuses a directory that is not empty.
pub(crate) fn claim(data: &Path) -> Result<DirectoryLock, InitError> {
    let name = || data.display().to_string();
    let io = |source| InitError::Io { path: name(), source };
    std::fs::create_dir_all(data).map_err(io)?;
    let names = || -> std::io::Result<Vec<_>> {
        std::fs::read_dir(data)?.map(|entry| entry.map(|entry| entry.file_name())).collect()
    };
    // Check first, so that a directory in use is not changed, not even by a lock file.
    refuse_used(data, &names().map_err(io)?)?;
    std::fs::set_permissions(data, std::fs::Permissions::from_mode(0o700)).map_err(io)?;
    let lock = DirectoryLock::take(data).map_err(|e| io_error(data, e))?;
    let lock = lock.ok_or_else(|| InitError::InUse(name()))?;
    // Another process may have prepared it in between.
    refuse_used(data, &names().map_err(io)?)?;
    Ok(lock)
}

fn refuse_used(data: &Path, names: &[OsString]) -> Result<(), InitError> {
    let name = data.display().to_string();
    if identity::exists(data) {
        return Err(InitError::Exists(name));
    }
    match names.iter().all(|name| is_ignorable(name)) {
        true => Ok(()),
        false => Err(InitError::NotEmpty(name)),
    }
}

/// Entries that an empty directory may have: the lock file of a refused attempt, and the `lost+found` of a new disk.
pub(crate) fn is_ignorable(name: &OsStr) -> bool {
    name == LOCK || name == "lost+found"
}

fn random_bytes(data: &Path) -> Result<[u8; 32], InitError> {
    random().map_err(|source| InitError::Io { path: data.display().to_string(), source })
}

fn number(bytes: &[u8; 32]) -> u128 {
    bytes.first_chunk().map_or(0, |bytes| u128::from_le_bytes(*bytes))
}

/// Never 0, which means "no node".
fn node_id(data: &Path) -> Result<NodeId, InitError> {
    let generated = random_number();
    let number = generated.map_err(|source| InitError::Io { path: data.display().to_string(), source })?;
    Ok(NodeId(number.max(1)))
}

fn io_error(data: &Path, error: SegmentError) -> InitError {
    InitError::Io { path: data.display().to_string(), source: std::io::Error::other(error) }
}

impl From<CertificateError> for InitError {
    fn from(error: CertificateError) -> InitError {
        InitError::Certificate(error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn init_runs_once_and_writes_owner_only_files() {
        let dir = tempfile::tempdir().unwrap();
        let data = dir.path().join("data");
        let made = init(&data).unwrap();
        assert_eq!(Identity::load(&data).unwrap().node, made.node_id);
        assert_eq!((cluster_of(&data), cluster_of(dir.path())), (Some(made.cluster_id), None));
        for file in ["identity.json", "secrets.json"] {
            let mode = std::fs::metadata(data.join(file)).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{file}");
        }
        assert!(matches!(init(&data), Err(InitError::Exists(_))));
    }

    #[test]
    fn only_one_of_several_concurrent_inits_succeeds() {
        let dir = tempfile::tempdir().unwrap();
        let data = dir.path().join("data");
        let all_at_once = std::sync::Barrier::new(8);
        let attempt = || {
            all_at_once.wait();
            init(&data)
        };
        let made: Vec<_> = std::thread::scope(|scope| {
            let attempts: Vec<_> = (0..8).map(|_| scope.spawn(attempt)).collect();
            attempts.into_iter().filter_map(|attempt| attempt.join().unwrap().ok()).collect()
        });
        assert_eq!(made.len(), 1);
        assert_eq!(Identity::load(&data).unwrap().node, made[0].node_id);
    }

    #[test]
    fn a_failed_init_removes_only_its_own_files() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("lost+found")).unwrap();
        let full = || Err(std::io::Error::from(std::io::ErrorKind::StorageFull));
        assert!(matches!(init_with(dir.path(), full), Err(InitError::Io { .. })));
        let left: Vec<_> =
            std::fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(left, ["lost+found"]);
        init(dir.path()).unwrap();
    }

    #[test]
    fn init_does_not_touch_a_directory_that_is_not_empty() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("notes"), "mine").unwrap();
        assert!(matches!(init(dir.path()), Err(InitError::NotEmpty(_))));
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
        // The lock file of a refused attempt does not block `init`.
        std::fs::rename(dir.path().join("notes"), dir.path().join(LOCK)).unwrap();
        init(dir.path()).unwrap();
    }
}
