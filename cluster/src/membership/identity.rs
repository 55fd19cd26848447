//! This node's identity file, the lock on its data directory, and its incarnation number.
//!
//! The identity file records its own inode and birth time in nanoseconds. A copy of the directory has different ones,
//! so it cannot impersonate the original. The device number is left out, because it depends on the order in which disks
//! are detected.

use std::fmt;
use std::fs::File;
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

pub(crate) use base16ct::lower::encode_string as to_hex;
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use tandem_state::{ClusterId, Incarnation, NodeId, Role};
use tandem_storage::segment::{SegmentError, replace_file, sync_directory};

use super::lost::{LostNode, Progress};

/// A random id that `force-quorum` generates. Two survivors that are forced separately reach the same generation, and
/// only this id distinguishes their clusters. 0 if no quorum was forced, or if a release without fork ids forced it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub(crate) struct Fork(pub(crate) u64);

impl fmt::Display for Fork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// A voter that was declared lost when the quorum was forced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LostVoter {
    pub(crate) node: NodeId,
    pub(crate) name: String,
    pub(crate) address: String,
}

/// The content of the identity file. `init` or `join` writes it, and `force-quorum` rewrites it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) cluster: ClusterId,
    pub(crate) generation: u64,
    pub(crate) fork: Fork,
    pub(crate) node: NodeId,
    pub(crate) role: Role,
    /// The leader does not promote this node by itself: it stays a Raft learner.
    pub(crate) non_voting: bool,
    /// Created by `init`: this node bootstraps the cluster.
    pub(crate) is_bootstrap: bool,
    /// The members' addresses when this node joined.
    pub(crate) members: Vec<(NodeId, String)>,
    /// The members declared lost. Set only on the node on which the quorum was forced.
    pub(crate) lost: Vec<LostVoter>,
}

/// The inode and birth time that distinguish a file from its copies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct FileFingerprint {
    inode: u64,
    born_ns: u64,
}

/// The JSON form. Ids are text, so that operators can read the file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct IdentityFile {
    layout: u32,
    cluster_id: String,
    generation: u64,
    /// Absent if no quorum was forced, so that older releases can read the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fork: Option<String>,
    node_id: String,
    role: Role,
    /// Absent unless set, so that older releases can read the file.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    non_voting: bool,
    first: bool,
    members: Vec<(String, String)>,
    /// Id, name and address of each lost voter. Absent if no quorum was forced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    lost: Vec<(String, String, String)>,
    /// Of this file. `None` if the file system reports no birth time.
    birth: Option<FileFingerprint>,
}

/// Why the identity cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum IdentityError {
    #[error(transparent)]
    File(#[from] SegmentError),
    #[error("{0} is a copy of another node's data directory")]
    Copied(String),
}

/// Whether the file system allows copies of the directory to be detected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CopyDetection {
    Supported,
    Unsupported,
}

pub(crate) const FILE: &str = "identity.json";
const LAYOUT: u32 = 2;

/// Whether a directory holds a node.
pub(crate) fn exists(data: &Path) -> bool {
    data.join(FILE).exists()
}

impl Identity {
    /// The members that this node has declared lost when it had `forced_at`.
    pub(crate) fn lost_nodes(&self, forced_at: Progress) -> impl Iterator<Item = LostNode> {
        let (generation, survivor) = (self.generation.saturating_sub(1), self.node);
        self.lost.iter().cloned().map(move |LostVoter { node, name, address }| LostNode {
            node,
            name,
            address,
            generation,
            survivor,
            forced_at,
            ..LostNode::default()
        })
    }

    /// Writes the identity durably.
    pub(crate) fn store(&self, data: &Path) -> Result<CopyDetection, SegmentError> {
        let path = data.join(FILE);
        let temporary = path.with_extension("new");
        let write = || {
            let _ = std::fs::remove_file(&temporary);
            let copies = self.write_new(&temporary)?;
            std::fs::rename(&temporary, &path)?;
            Ok(copies)
        };
        let copies = write().map_err(|e| SegmentError::io(&path, e))?;
        sync_directory(data)?;
        Ok(copies)
    }

    /// Writes and flushes a new identity file. It stays valid when it is renamed.
    pub(crate) fn write_new(&self, path: &Path) -> io::Result<CopyDetection> {
        let mut file = File::options().create_new(true).write(true).mode(0o600).open(path)?;
        let birth = FileFingerprint::of(&file)?;
        file.write_all(&serde_json::to_vec_pretty(&self.to_file(birth))?)?;
        file.sync_all()?;
        Ok(if birth.is_some() { CopyDetection::Supported } else { CopyDetection::Unsupported })
    }

    fn to_file(&self, birth: Option<FileFingerprint>) -> IdentityFile {
        IdentityFile {
            layout: LAYOUT,
            cluster_id: self.cluster.to_string(),
            generation: self.generation,
            fork: (self.fork != Fork::default()).then(|| self.fork.to_string()),
            node_id: self.node.to_string(),
            role: self.role,
            non_voting: self.non_voting,
            first: self.is_bootstrap,
            members: self.members.iter().map(|(node, address)| (node.to_string(), address.clone())).collect(),
            lost: self.lost.iter().map(LostVoter::to_tuple).collect(),
            birth,
        }
    }

    /// Reads the identity. Fails if the file is a copy.
    pub(crate) fn load(data: &Path) -> Result<Identity, IdentityError> {
        match Identity::read(data)? {
            (identity, true) => Ok(identity),
            (_, false) => Err(IdentityError::Copied(data.display().to_string())),
        }
    }

    /// Reads the identity for inspection, even from a copy. The flag is true if the file is the original.
    pub(crate) fn read(data: &Path) -> Result<(Identity, bool), SegmentError> {
        let path = data.join(FILE);
        let io = |e| SegmentError::io(&path, e);
        let corrupt = |what: &str| SegmentError::corrupt(&path, 0, what);
        let file = File::open(&path).map_err(io)?;
        let json: serde_json::Value =
            serde_json::from_reader(io::BufReader::new(&file)).map_err(|e| corrupt(&e.to_string()))?;
        let layout = json.get("layout").and_then(serde_json::Value::as_u64);
        if let Some(layout) = layout.filter(|layout| *layout > u64::from(LAYOUT)) {
            return Err(SegmentError::newer(&path, format!("it has layout {layout}")));
        }
        let written: IdentityFile = serde_json::from_value(json).map_err(|e| corrupt(&e.to_string()))?;
        let identity = Identity::from_file(&written).ok_or_else(|| corrupt("a field is invalid"))?;
        let is_original =
            written.birth.is_none() || written.birth == FileFingerprint::of(&file).map_err(io)?;
        Ok((identity, is_original))
    }

    fn from_file(written: &IdentityFile) -> Option<Identity> {
        let member = |(node, address): &(String, String)| Some((node.parse().ok()?, address.clone()));
        (written.layout == LAYOUT).then_some(())?;
        Some(Identity {
            cluster: written.cluster_id.parse().ok()?,
            generation: written.generation,
            fork: match &written.fork {
                Some(text) => Fork(u64::from_str_radix(text, 16).ok()?),
                None => Fork::default(),
            },
            node: written.node_id.parse().ok()?,
            role: written.role,
            non_voting: written.non_voting,
            is_bootstrap: written.first,
            members: written.members.iter().map(member).collect::<Option<_>>()?,
            lost: written.lost.iter().map(LostVoter::from_tuple).collect::<Option<_>>()?,
        })
    }
}

impl LostVoter {
    fn to_tuple(&self) -> (String, String, String) {
        (self.node.to_string(), self.name.clone(), self.address.clone())
    }

    fn from_tuple((node, name, address): &(String, String, String)) -> Option<LostVoter> {
        Some(LostVoter { node: node.parse().ok()?, name: name.clone(), address: address.clone() })
    }
}

impl FileFingerprint {
    fn of(file: &File) -> io::Result<Option<FileFingerprint>> {
        let metadata = file.metadata()?;
        let born = match metadata.created() {
            Ok(born) => born.duration_since(UNIX_EPOCH).ok(),
            Err(error) if error.kind() == ErrorKind::Unsupported => None,
            Err(error) => return Err(error),
        };
        let born_ns = born.and_then(|since| u64::try_from(since.as_nanos()).ok()).filter(|ns| *ns > 0);
        Ok(born_ns.map(|born_ns| FileFingerprint { inode: metadata.ino(), born_ns }))
    }
}

/// The name of the lock file.
pub(crate) const LOCK: &str = "lock";

/// An exclusive lock on the data directory, released on drop or when the process exits.
#[derive(Debug)]
pub(crate) struct DirectoryLock {
    _file: File,
}

impl DirectoryLock {
    /// Takes the lock; `None` when another process has it.
    pub(crate) fn take(data: &Path) -> Result<Option<DirectoryLock>, SegmentError> {
        let path = data.join(LOCK);
        let io = |e| SegmentError::io(&path, e);
        let file = File::options().create(true).truncate(false).write(true).open(&path).map_err(io)?;
        match rustix::fs::flock(&file, rustix::fs::FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(Some(DirectoryLock { _file: file })),
            Err(rustix::io::Errno::WOULDBLOCK) => Ok(None),
            Err(error) => Err(io(error.into())),
        }
    }
}

/// The file that stores the incarnation number.
const INCARNATION: &str = "incarnation";

/// Whether a node was ever started in the directory.
pub(crate) fn has_run(data: &Path) -> bool {
    data.join(INCARNATION).exists()
}

/// The incarnation of the last start; 0 before the first.
pub(crate) fn last_incarnation(data: &Path) -> Result<Incarnation, SegmentError> {
    let path: PathBuf = data.join(INCARNATION);
    let last = match std::fs::read_to_string(&path) {
        Ok(text) => text.trim().parse().map_err(|_| SegmentError::corrupt(&path, 0, "it is not a number"))?,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => 0,
        Err(error) => return Err(SegmentError::io(&path, error)),
    };
    Ok(Incarnation(last))
}

/// Writes the file again if it is missing. The node would otherwise look like an older copy of its disk.
pub(crate) fn repair_incarnation(data: &Path, last: Option<Incarnation>) -> Result<(), SegmentError> {
    let Some(Incarnation(last)) = last.filter(|_| !has_run(data)) else { return Ok(()) };
    tracing::warn!("the file {INCARNATION} was missing, and is written again");
    replace_file(&data.join(INCARNATION), format!("{last}\n").as_bytes())
}

/// Increments the incarnation number durably. Requires the directory lock.
pub(crate) fn increment_incarnation(data: &Path, _lock: &DirectoryLock) -> Result<Incarnation, SegmentError> {
    let next = last_incarnation(data)?.0 + 1;
    replace_file(&data.join(INCARNATION), format!("{next}\n").as_bytes())?;
    Ok(Incarnation(next))
}

/// Decodes hexadecimal text.
pub(crate) fn from_hex(text: &str) -> Option<Vec<u8>> {
    base16ct::mixed::decode_vec(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity() -> Identity {
        Identity {
            cluster: ClusterId(5),
            generation: 1,
            fork: Fork::default(),
            node: NodeId(6),
            role: Role::Witness,
            non_voting: false,
            is_bootstrap: false,
            members: vec![(NodeId(7), "127.0.0.1:7400".into())],
            lost: Vec::new(),
        }
    }

    #[test]
    fn the_identity_file_keeps_its_old_format_until_a_quorum_is_forced() {
        let dir = tempfile::tempdir().unwrap();
        let older = r#"{"layout":2,"cluster_id":"00000000000000000000000000000005","generation":1,
            "node_id":"0000000000000006","role":"witness","first":false,
            "members":[["0000000000000007","127.0.0.1:7400"]],"birth":null}"#;
        std::fs::write(dir.path().join(FILE), older).unwrap();
        assert_eq!(Identity::load(dir.path()).unwrap(), identity());
        let again = serde_json::to_value(identity().to_file(None)).unwrap();
        assert_eq!(again, serde_json::from_str::<serde_json::Value>(older).unwrap());

        let lost = LostVoter { node: NodeId(7), name: "n7".into(), address: "127.0.0.1:7400".into() };
        let forced = Identity { generation: 2, fork: Fork(0xab), lost: vec![lost], ..identity() };
        forced.store(dir.path()).unwrap();
        assert_eq!(Identity::load(dir.path()).unwrap(), forced);
    }

    #[test]
    fn the_identity_file_records_that_a_node_does_not_vote() {
        let dir = tempfile::tempdir().unwrap();
        let non_voting = Identity { role: Role::Full, non_voting: true, ..identity() };
        non_voting.store(dir.path()).unwrap();
        assert_eq!(Identity::load(dir.path()).unwrap(), non_voting);
    }

    #[test]
    fn an_identity_reads_back_as_written_and_after_its_directory_was_moved() {
        let dir = tempfile::tempdir().unwrap();
        let [here, there] = ["here", "there"].map(|name| dir.path().join(name));
        std::fs::create_dir(&here).unwrap();
        identity().store(&here).unwrap();
        assert_eq!(Identity::load(&here).unwrap(), identity());
        std::fs::rename(&here, &there).unwrap();
        assert_eq!(Identity::load(&there).unwrap(), identity());
    }

    #[test]
    fn a_copied_identity_is_rejected_if_the_file_system_has_birth_times() {
        let dir = tempfile::tempdir().unwrap();
        let copy = tempfile::tempdir().unwrap();
        let copies = identity().store(dir.path()).unwrap();
        std::fs::copy(dir.path().join(FILE), copy.path().join(FILE)).unwrap();
        let loaded = Identity::load(copy.path());
        match copies {
            CopyDetection::Supported => {
                assert!(matches!(loaded, Err(IdentityError::Copied(_))), "{loaded:?}")
            }
            CopyDetection::Unsupported => assert_eq!(loaded.unwrap(), identity()),
        }
    }

    #[test]
    fn a_copy_is_not_detected_without_a_recorded_birth_time() {
        let dir = tempfile::tempdir().unwrap();
        let text = serde_json::to_vec(&identity().to_file(None)).unwrap();
        std::fs::write(dir.path().join(FILE), text).unwrap();
        assert_eq!(Identity::load(dir.path()).unwrap(), identity());
        let text =
            serde_json::to_vec(&identity().to_file(Some(FileFingerprint { inode: 1, born_ns: 1 }))).unwrap();
        std::fs::write(dir.path().join(FILE), text).unwrap();
        assert!(matches!(Identity::load(dir.path()), Err(IdentityError::Copied(_))));
    }

    #[test]
    fn the_directory_lock_is_exclusive_and_each_start_increments_the_incarnation() {
        let dir = tempfile::tempdir().unwrap();
        let lock = DirectoryLock::take(dir.path()).unwrap().unwrap();
        assert!(DirectoryLock::take(dir.path()).unwrap().is_none());
        assert_eq!(increment_incarnation(dir.path(), &lock).unwrap(), Incarnation(1));
        assert_eq!(increment_incarnation(dir.path(), &lock).unwrap(), Incarnation(2));
    }

    #[test]
    fn hexadecimal_digits_read_back() {
        assert_eq!(from_hex(&to_hex(&[0, 0x7f, 0xff])), Some(vec![0, 0x7f, 0xff]));
        assert_eq!((from_hex("abc"), from_hex("zz")), (None, None));
    }
}
