//! A node's secrets: the cluster keys, the CA, and the key of its own certificate. They are stored in one file with
//! mode 0600, never in the Raft log or a snapshot.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use arc_swap::ArcSwap;
use rustls::pki_types::CertificateDer;
use serde::{Deserialize, Serialize};
use tandem_state::{ClusterId, KeyId, NodeId};
use tandem_storage::segment::{SegmentError, replace_file};
use tokio::sync::watch;

use crate::membership::identity::{from_hex, to_hex};
use crate::rpc::handshake::{Key, derived_key};
use crate::security::keys::{KEYS_MAX, id_of};
use crate::security::tls::{
    Authority, CertificateError, CertificateRequest, NodeCertificate, PeerCertificate, TlsContext,
};

/// Does not implement `Debug`, so that the secrets cannot be logged.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct NodeSecrets {
    /// Cluster keys, oldest first.
    pub(crate) keys: Vec<Key>,
    pub(crate) authority: Authority,
    pub(crate) certificate: NodeCertificate,
    /// The certificates of the other CAs that this node trusts. Empty, except while the CA is being replaced.
    pub(crate) other_cas: Vec<Vec<u8>>,
}

/// The JSON form. Bytes are hexadecimal, as in the identity file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SecretsFile {
    layout: u32,
    cluster_keys: Vec<String>,
    ca_certificate: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    ca_key: Option<String>,
    certificate: String,
    certificate_key: String,
    certificate_until_s: u64,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    other_ca_certificates: Vec<String>,
}

/// Whether the node in `data` has recorded its removal from the cluster.
pub(crate) fn was_removed(data: &Path) -> bool {
    data.join(REMOVED).exists()
}

const REMOVED: &str = "removed";
const FILE: &str = "secrets.json";
const LAYOUT: u32 = 1;

impl NodeSecrets {
    /// Writes the secrets durably, with mode 0600.
    pub(crate) fn store(&self, data: &Path) -> Result<(), SegmentError> {
        let written = SecretsFile {
            layout: LAYOUT,
            cluster_keys: self.keys.iter().map(|key| to_hex(key)).collect(),
            ca_certificate: to_hex(&self.authority.certificate),
            ca_key: self.authority.key.as_deref().map(to_hex),
            certificate: to_hex(&self.certificate.certificate),
            certificate_key: to_hex(&self.certificate.key),
            certificate_until_s: self.certificate.until_s,
            other_ca_certificates: self.other_cas.iter().map(|certificate| to_hex(certificate)).collect(),
        };
        let text = serde_json::to_vec_pretty(&written).map_err(|e| SegmentError::Stopped(e.to_string()))?;
        replace_file(&data.join(FILE), &text)
    }

    fn load(data: &Path) -> Result<NodeSecrets, SegmentError> {
        let path = data.join(FILE);
        let text = std::fs::read(&path).map_err(|e| SegmentError::io(&path, e))?;
        let written: SecretsFile =
            serde_json::from_slice(&text).map_err(|e| SegmentError::corrupt(&path, 0, e.to_string()))?;
        NodeSecrets::from_file(&written).ok_or_else(|| SegmentError::corrupt(&path, 0, "a field is invalid"))
    }

    fn from_file(written: &SecretsFile) -> Option<NodeSecrets> {
        (written.layout == LAYOUT && !written.cluster_keys.is_empty()).then_some(())?;
        let key = |text: &String| from_hex(text)?.try_into().ok();
        let ca_key = match &written.ca_key {
            Some(text) => Some(from_hex(text)?),
            None => None,
        };
        Some(NodeSecrets {
            keys: written.cluster_keys.iter().map(key).collect::<Option<_>>()?,
            authority: Authority { certificate: from_hex(&written.ca_certificate)?, key: ca_key },
            certificate: NodeCertificate {
                certificate: from_hex(&written.certificate)?,
                key: from_hex(&written.certificate_key)?,
                until_s: written.certificate_until_s,
            },
            other_cas: written
                .other_ca_certificates
                .iter()
                .map(|text| from_hex(text))
                .collect::<Option<_>>()?,
        })
    }

    fn tls(&self) -> Result<TlsContext, CertificateError> {
        TlsContext::trusting(&self.authority, &self.certificate, &self.other_cas)
    }

    /// Whether the node's certificate is from the CA that it presents.
    fn is_consistent(&self) -> Result<bool, CertificateError> {
        let own = PeerCertificate::new(CertificateDer::from(self.certificate.certificate.clone()));
        let valid_at_s = self.certificate.until_s.saturating_sub(1);
        Ok(TlsContext::new(&self.authority, &self.certificate)?.accepts(&own, valid_at_s))
    }
}

/// The secrets of a running node, and the TLS configuration built from them.
pub(crate) struct Secrets {
    data: PathBuf,
    cluster: ClusterId,
    node: NodeId,
    current: Mutex<NodeSecrets>,
    tls: ArcSwap<TlsContext>,
    retirements: watch::Sender<()>,
}

/// The active key. Until the first rotation, this is the key that `init` generated.
fn active_key(keys: &[Key], in_use: Option<KeyId>) -> Option<&Key> {
    match in_use {
        Some(id) => keys.iter().find(|key| id_of(key) == id),
        None => keys.first(),
    }
}

/// Why the secrets can't be used or changed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SecretsError {
    #[error(transparent)]
    File(#[from] SegmentError),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("{}: cannot restrict mode {mode:04o} to the owner: {source}", path.display())]
    Exposed { path: PathBuf, mode: u32, source: std::io::Error },
    #[error("{}: the certificate does not belong to node {node} of cluster {cluster}", path.display())]
    NotOwn { path: PathBuf, cluster: ClusterId, node: NodeId },
    #[error("{} is missing: it has this node's keys", .0.display())]
    Missing(PathBuf),
    #[error("the certificate is not from this node's CA: complete `tandem cluster rotate-ca`")]
    OtherCa,
}

/// Removes group and other permissions. Refusing to start instead would leave the file exposed and the node down. After
/// an upgrade or a restore of the files, that could hit every node of a cluster.
fn restrict_to_owner(path: &Path) -> Result<(), SecretsError> {
    let found = std::fs::metadata(path).map_err(|e| SegmentError::io(path, e))?;
    let mode = found.permissions().mode() & 0o7777;
    if mode & 0o077 == 0 {
        return Ok(());
    }
    let permissions = std::fs::Permissions::from_mode(mode & 0o700);
    let open = |source| SecretsError::Exposed { path: path.to_owned(), mode, source };
    std::fs::set_permissions(path, permissions).map_err(open)?;
    tracing::warn!(
        path = %path.display(), mode = format!("{mode:04o}"),
        "restricted this file to its owner; if untrusted users could have read it, rotate the \
         cluster key (`tandem cluster rotate-key`) and rejoin this node"
    );
    Ok(())
}

impl Secrets {
    /// Loads the secrets from a node's data directory.
    pub(crate) fn open(data: &Path, cluster: ClusterId, node: NodeId) -> Result<Secrets, SecretsError> {
        let path = data.join(FILE);
        if matches!(path.try_exists(), Ok(false)) {
            return Err(SecretsError::Missing(path));
        }
        restrict_to_owner(&path)?;
        let held = NodeSecrets::load(data)?;
        let certificate = PeerCertificate::new(CertificateDer::from(held.certificate.certificate.clone()));
        if !certificate.identifies(cluster, node) {
            return Err(SecretsError::NotOwn { path, cluster, node });
        }
        let tls = ArcSwap::from_pointee(held.tls()?);
        // A cluster of one node still runs.
        if !tls.load().accepts(&certificate, held.certificate.until_s.saturating_sub(1)) {
            let path = path.display();
            tracing::error!(
                alert = "node_disk",
                "{path} is damaged: its certificate is not from its CA; replace this node"
            );
        }
        let retirements = watch::Sender::new(());
        Ok(Secrets { data: data.to_owned(), cluster, node, current: Mutex::new(held), tls, retirements })
    }

    pub(crate) fn tls(&self) -> Arc<TlsContext> {
        self.tls.load_full()
    }

    /// A copy of the current secrets.
    pub(crate) fn current(&self) -> NodeSecrets {
        self.lock().clone()
    }

    /// The node that owns these secrets.
    pub(crate) fn node(&self) -> NodeId {
        self.node
    }

    /// Generates a new key and a certificate signing request for this node.
    pub(crate) fn request(&self) -> Result<CertificateRequest, CertificateError> {
        CertificateRequest::generate(self.cluster, self.node)
    }

    /// Issues a certificate for a node's request. Fails if this node does not hold the CA's key.
    pub(crate) fn issue(
        &self,
        node: NodeId,
        request: &[u8],
        until_s: u64,
    ) -> Result<Vec<u8>, CertificateError> {
        let authority = self.lock().authority.clone();
        authority.issue(self.cluster, node, request, until_s)
    }

    /// Stores the certificate and uses it for new connections.
    pub(crate) fn renew(&self, certificate: NodeCertificate) -> Result<(), SecretsError> {
        self.change(|secrets| secrets.certificate = certificate)
    }

    /// Trusts exactly these CAs, besides this node's own.
    pub(crate) fn trust(&self, mut certificates: Vec<Vec<u8>>) -> Result<(), SecretsError> {
        self.change(|secrets| {
            certificates.retain(|certificate| *certificate != secrets.authority.certificate);
            secrets.other_cas = certificates;
        })
    }

    /// Presents a certificate of another CA from now on. The former CA stays trusted.
    pub(crate) fn switch(
        &self,
        authority: Authority,
        certificate: NodeCertificate,
    ) -> Result<(), SecretsError> {
        self.change(|secrets| {
            let former = std::mem::replace(&mut secrets.authority, authority);
            secrets.other_cas.push(former.certificate);
            secrets.other_cas.retain(|other| *other != secrets.authority.certificate);
            secrets.certificate = certificate;
        })
    }

    /// Stops trusting all other CAs, and tells the connections.
    pub(crate) fn retire_other_cas(&self) -> Result<(), SecretsError> {
        if !self.current().other_cas.is_empty() {
            self.trust(Vec::new())?;
            self.retirements.send_replace(());
        }
        Ok(())
    }

    /// Changes each time that a CA is retired. Subscribe before a handshake.
    pub(crate) fn retirements(&self) -> watch::Receiver<()> {
        self.retirements.subscribe()
    }

    /// Stores a change of the certificates, and uses it for new connections.
    fn change(&self, change: impl FnOnce(&mut NodeSecrets)) -> Result<(), SecretsError> {
        let mut held = self.lock();
        let mut changed = held.clone();
        change(&mut changed);
        if !changed.is_consistent()? {
            return Err(SecretsError::OtherCa);
        }
        let tls = changed.tls()?;
        changed.store(&self.data)?;
        *held = changed;
        self.tls.store(Arc::new(tls));
        Ok(())
    }

    /// Stores a cluster key. At the limit, evicts the oldest key that is not active.
    pub(crate) fn store_key(&self, key: Key, in_use: Option<KeyId>) -> Result<(), SecretsError> {
        let mut held = self.lock();
        if held.keys.contains(&key) {
            return Ok(());
        }
        let active_key = active_key(&held.keys, in_use).copied();
        let mut kept = held.clone();
        if kept.keys.len() >= KEYS_MAX
            && let Some(oldest) = kept.keys.iter().position(|key| Some(*key) != active_key)
        {
            kept.keys.remove(oldest);
        }
        kept.keys.push(key);
        kept.store(&self.data)?;
        *held = kept;
        Ok(())
    }

    /// Whether the key with this id is stored.
    pub(crate) fn has(&self, id: KeyId) -> bool {
        self.lock().keys.iter().any(|key| id_of(key) == id)
    }

    /// Derives a key for one purpose from the active key. All members derive the same one.
    pub(crate) fn derived_key(&self, purpose: &str, in_use: Option<KeyId>) -> Key {
        let held = self.lock();
        let newest = held.keys.last().expect("the secrets always contain a cluster key");
        derived_key(active_key(&held.keys, in_use).unwrap_or(newest), purpose)
    }

    /// Records in the data directory that this node was permanently removed from the cluster.
    pub(crate) fn mark_removed(&self) -> Result<(), SegmentError> {
        replace_file(&self.data.join(REMOVED), b"removed from its cluster for good\n")
    }

    fn lock(&self) -> MutexGuard<'_, NodeSecrets> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;
    use crate::rpc::Link;

    fn open(data: &Path) -> Secrets {
        Secrets::open(data, ClusterId(7), NodeId(2)).unwrap()
    }

    fn held() -> NodeSecrets {
        let authority = Authority::generate(ClusterId(7)).unwrap();
        let request = CertificateRequest::generate(ClusterId(7), NodeId(2)).unwrap();
        let issued = authority.issue(ClusterId(7), NodeId(2), &request.der, 4_000_000_000).unwrap();
        NodeSecrets {
            keys: vec![[1; 32]],
            authority,
            certificate: request.with_certificate(issued, 4_000_000_000).unwrap(),
            other_cas: Vec::new(),
        }
    }

    #[test]
    fn secrets_round_trip_and_have_mode_0600() {
        let dir = tempfile::tempdir().unwrap();
        let held = held();
        held.store(dir.path()).unwrap();
        assert!(open(dir.path()).current() == held);
        let mode = std::fs::metadata(dir.path().join(FILE)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let keyless = NodeSecrets { authority: held.authority.without_key(), ..held };
        keyless.store(dir.path()).unwrap();
        assert!(open(dir.path()).current() == keyless);
    }

    #[test]
    fn opening_the_secrets_removes_group_and_other_permissions() {
        let dir = tempfile::tempdir().unwrap();
        held().store(dir.path()).unwrap();
        let path = dir.path().join(FILE);
        for (found, left) in [(0o644, 0o600), (0o640, 0o600), (0o400, 0o400), (0o600, 0o600)] {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(found)).unwrap();
            open(dir.path());
            assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o7777, left, "{found:o}");
        }
    }

    #[test]
    fn the_secrets_of_another_node_or_cluster_are_refused_by_name() {
        let dir = tempfile::tempdir().unwrap();
        held().store(dir.path()).unwrap();
        for (cluster, node) in [(7, 3), (8, 2)] {
            let refused = Secrets::open(dir.path(), ClusterId(cluster), NodeId(node)).err().unwrap();
            assert!(matches!(refused, SecretsError::NotOwn { .. }), "{refused}");
            assert!(
                refused.to_string().contains("secrets.json: the certificate does not belong to"),
                "{refused}"
            );
        }
    }

    /// A connection from a node to itself exercises both the client and the server side.
    async fn connection(secrets: &Secrets) -> [Box<dyn Link>; 2] {
        let (here, there) = duplex(64 * 1024);
        let tls = secrets.tls();
        let (client, server) = tokio::join!(tls.connect(here, ClusterId(7), NodeId(2)), tls.accept(there));
        [client.unwrap(), server.unwrap().0]
    }

    async fn send_byte([one, other]: &mut [Box<dyn Link>; 2]) -> u8 {
        one.write_all(&[42]).await.unwrap();
        one.flush().await.unwrap();
        other.read_u8().await.unwrap()
    }

    #[tokio::test]
    async fn a_renewal_does_not_affect_established_connections() {
        let dir = tempfile::tempdir().unwrap();
        held().store(dir.path()).unwrap();
        let secrets = open(dir.path());
        let mut before = connection(&secrets).await;
        assert_eq!(send_byte(&mut before).await, 42);

        let request = secrets.request().unwrap();
        let issued = secrets.issue(NodeId(2), &request.der, 4_100_000_000).unwrap();
        secrets.renew(request.with_certificate(issued.clone(), 4_100_000_000).unwrap()).unwrap();
        assert_eq!(send_byte(&mut before).await, 42);
        assert_eq!(send_byte(&mut connection(&secrets).await).await, 42);
        let kept = open(dir.path()).current().certificate;
        assert!(kept.certificate == issued && kept.until_s == 4_100_000_000);
    }

    async fn connects(client: &Secrets, server: &Secrets) -> bool {
        let (here, there) = duplex(64 * 1024);
        let (client, server) = (client.tls(), server.tls());
        let (client, server) =
            tokio::join!(client.connect(here, ClusterId(7), NodeId(2)), server.accept(there));
        client.is_ok() && server.is_ok()
    }

    #[tokio::test]
    async fn the_old_ca_is_accepted_until_it_is_retired_also_across_a_restart() {
        let dirs = [(), ()].map(|()| tempfile::tempdir().unwrap());
        let (old, new) = (held(), held());
        dirs.iter().for_each(|dir| old.store(dir.path()).unwrap());
        let restarted = || [open(dirs[0].path()), open(dirs[1].path())];
        for node in restarted() {
            node.trust(vec![old.authority.certificate.clone(), new.authority.certificate.clone()]).unwrap();
            assert!(matches!(node.renew(new.certificate.clone()), Err(SecretsError::OtherCa)));
        }
        restarted()[0].switch(new.authority, new.certificate).unwrap();
        let [switched, behind] = restarted();
        assert!(connects(&switched, &behind).await && connects(&behind, &switched).await);
        switched.retire_other_cas().unwrap();
        assert!(!connects(&switched, &behind).await && !connects(&behind, &switched).await);
        let text = std::fs::read_to_string(dirs[0].path().join(FILE)).unwrap();
        assert!(!text.contains("other_ca"), "earlier releases refuse the field");
    }

    #[test]
    fn stored_keys_are_bounded_and_the_active_key_is_never_evicted() {
        let dir = tempfile::tempdir().unwrap();
        held().store(dir.path()).unwrap();
        let secrets = open(dir.path());
        let first = secrets.derived_key("p", None);
        assert_ne!(secrets.derived_key("q", None), first);
        for number in 2..=20 {
            secrets.store_key([number; 32], None).unwrap();
            secrets.store_key([number; 32], None).unwrap();
        }
        let kept = open(dir.path());
        assert!(kept.current() == secrets.current() && kept.current().keys.len() == KEYS_MAX);
        assert_eq!(kept.derived_key("p", None), first);
        let newest = id_of(&[20; 32]);
        assert!(kept.has(newest) && !kept.has(id_of(&[2; 32])));
        assert_eq!(kept.derived_key("p", Some(newest)), derived_key(&[20; 32], "p"));
    }

    #[test]
    fn the_error_for_a_corrupt_file_names_the_file() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join(FILE), "{}").unwrap();
        let error = Secrets::open(dir.path(), ClusterId(7), NodeId(2)).err().unwrap().to_string();
        assert!(error.contains("secrets.json is damaged"), "{error}");
    }
}
