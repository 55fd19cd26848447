//! Snapshots as plain files: `TANDEMP1 | sha256 of the rest | meta length u32 | meta | state`.
//!
//! Snapshots are written and sent in chunks. The encoded state is in memory as a whole only briefly, on a node that
//! reads one.

mod parts;
mod writing;

pub(crate) use parts::IncomingSnapshot;

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use sha2::{Digest, Sha256};
use tandem_encoding::{ApplyVersion, encode};
use tandem_state::State;

use super::records::SnapshotMetaRecord;
use super::{Snapshot, SnapshotMeta};
use crate::storage::disk::{Disk, rename_durably};
use crate::storage::segment::SegmentError;
use crate::version::{is_newer_snapshot, newest, read_stored};
use writing::SnapshotWriter;

const MAGIC: &[u8; 8] = b"TANDEMP1";
const HEADER: usize = 8 + 32;

/// The snapshot directory.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotFiles {
    disk: Arc<dyn Disk>,
    directory: PathBuf,
}

/// An open snapshot file. It stays readable after it is unlinked.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotFile {
    path: PathBuf,
    file: Arc<File>,
    pub(crate) bytes: u64,
}

impl SnapshotFile {
    fn open(path: &Path) -> Result<SnapshotFile, SegmentError> {
        let io = |e| SegmentError::io(path, e);
        let file = File::open(path).map_err(io)?;
        let bytes = file.metadata().map_err(io)?.len();
        Ok(SnapshotFile { path: path.to_owned(), file: Arc::new(file), bytes })
    }

    /// Reads up to `size` bytes at `offset`.
    pub(crate) fn read_at(&self, offset: u64, size: usize) -> std::io::Result<Vec<u8>> {
        let left = usize::try_from(self.bytes.saturating_sub(offset)).unwrap_or(usize::MAX);
        let mut bytes = vec![0; size.min(left)];
        self.file.read_exact_at(&mut bytes, offset)?;
        Ok(bytes)
    }

    /// Verifies the checksum and decodes the metadata and the state.
    pub(crate) fn read(&self) -> Result<(SnapshotMeta, State), SegmentError> {
        let whole = usize::try_from(self.bytes).unwrap_or(usize::MAX);
        let bytes = self.read_at(0, whole).map_err(|e| SegmentError::io(&self.path, e))?;
        let (meta, state) = split(&bytes).map_err(|what| SegmentError::corrupt(&self.path, 0, what))?;
        let state = State::decode_snapshot(state, ApplyVersion(newest()));
        let state = state.map_err(|error| match is_newer_snapshot(&error) {
            true => SegmentError::newer(&self.path, error),
            false => SegmentError::corrupt(&self.path, 0, error.to_string()),
        });
        Ok((meta, state?))
    }

    /// Whether the checksum matches.
    pub(crate) fn has_valid_checksum(&self) -> std::io::Result<bool> {
        let head = self.read_at(0, HEADER)?;
        let (mut hash, mut at) = (Sha256::new(), HEADER as u64);
        while at < self.bytes {
            let chunk = self.read_at(at, 256 * 1024)?;
            hash.update(&chunk);
            at += chunk.len() as u64;
        }
        Ok(head.get(8..) == Some(hash.finalize().as_slice()))
    }

    /// Reads only the metadata.
    fn meta(&self) -> Result<SnapshotMeta, SegmentError> {
        const META_MAX: usize = 64 * 1024;
        let head = self.read_at(0, META_MAX).map_err(|e| SegmentError::io(&self.path, e))?;
        let meta = parse_meta(&head).map(|(meta, _)| meta);
        meta.map_err(|what| SegmentError::corrupt(&self.path, 0, what))
    }
}

impl SnapshotFiles {
    pub(crate) fn open(disk: &Arc<dyn Disk>, directory: &Path) -> Result<SnapshotFiles, SegmentError> {
        let io = |e| SegmentError::io(directory, e);
        disk.make_directory(directory).map_err(io)?;
        // Delete temporary files that a previous process left.
        for name in disk.names(directory).map_err(io)?.iter().filter(|name| !name.ends_with(".snap")) {
            disk.remove(&directory.join(name)).map_err(io)?;
        }
        Ok(SnapshotFiles { disk: Arc::clone(disk), directory: directory.to_owned() })
    }

    /// Stores a snapshot durably and deletes older ones. If a newer one exists, it stays and takes precedence.
    pub(crate) fn store(&self, meta: &SnapshotMeta, state: &State) -> Result<Snapshot, SegmentError> {
        let encoded = encode(&SnapshotMetaRecord::from(meta));
        self.put(meta, |writing| {
            writing.append(&u32::try_from(encoded.len()).unwrap_or(u32::MAX).to_le_bytes())?;
            writing.append(&encoded)?;
            state.write_snapshot(writing)
        })
    }

    /// Stores a snapshot that was received from a peer and verified by [`SnapshotFile::read`].
    pub(crate) fn store_received(
        &self,
        meta: &SnapshotMeta,
        from: &SnapshotFile,
    ) -> Result<Snapshot, SegmentError> {
        self.put(meta, |writing| {
            let mut at = HEADER as u64;
            while at < from.bytes {
                let chunk = from.read_at(at, 256 * 1024)?;
                writing.append(&chunk)?;
                at += chunk.len() as u64;
            }
            Ok(())
        })
    }

    fn put(
        &self,
        meta: &SnapshotMeta,
        write: impl FnOnce(&mut SnapshotWriter) -> std::io::Result<()>,
    ) -> Result<Snapshot, SegmentError> {
        let position = position(meta);
        let path = self.path(position);
        let temporary = path.with_extension("new");
        let made = || {
            let mut writing = SnapshotWriter::begin(self.disk.create(&temporary)?)?;
            write(&mut writing)?;
            writing.finish()?;
            rename_durably(&*self.disk, &temporary, &path)
        };
        made().map_err(|e| SegmentError::io(&path, e))?;
        let file = SnapshotFile::open(&path)?;
        for older in self.list()?.into_iter().filter(|other| *other < position) {
            let path = self.path(older);
            self.disk.remove(&path).map_err(|e| SegmentError::io(&path, e))?;
        }
        self.disk.sync_directory(&self.directory).map_err(|e| SegmentError::io(&self.directory, e))?;
        Ok(Snapshot { meta: meta.clone(), snapshot: file })
    }

    /// The newest snapshot. Its state is checked when it is read.
    pub(crate) fn newest(&self) -> Result<Option<Snapshot>, SegmentError> {
        let Some(position) = self.list()?.pop() else { return Ok(None) };
        let file = SnapshotFile::open(&self.path(position))?;
        Ok(Some(Snapshot { meta: file.meta()?, snapshot: file }))
    }

    /// Checks that the newest snapshot covers the entries up to `last`, which the log no longer has.
    pub(crate) fn check_covers(&self, last: u64) -> Result<(), SegmentError> {
        if self.list()?.last().copied().unwrap_or_default() >= last {
            return Ok(());
        }
        let what = format!("a snapshot of the entries up to {last}, and the log (raft/) begins after them");
        Err(SegmentError::Missing { path: self.directory.clone(), what })
    }

    /// Creates the file for a snapshot that is being received.
    pub(crate) fn incoming(
        &self,
    ) -> Result<(PathBuf, Box<dyn crate::storage::disk::DiskFile>), SegmentError> {
        let path = self.directory.join("incoming.part");
        let file = self.disk.create(&path).map_err(|e| SegmentError::io(&path, e))?;
        Ok((path, file))
    }

    fn list(&self) -> Result<Vec<u64>, SegmentError> {
        let names = self.disk.names(&self.directory).map_err(|e| SegmentError::io(&self.directory, e))?;
        let position = |name: &String| name.strip_suffix(".snap").and_then(|n| n.parse::<u64>().ok());
        let mut found: Vec<u64> = names.iter().filter_map(position).collect();
        found.sort_unstable();
        Ok(found)
    }

    fn path(&self, position: u64) -> PathBuf {
        self.directory.join(format!("{position:020}.snap"))
    }
}

fn position(meta: &SnapshotMeta) -> u64 {
    meta.last_log_id.map_or(0, |id| id.index)
}

fn parse_meta(bytes: &[u8]) -> Result<(SnapshotMeta, usize), &'static str> {
    let rest = bytes.strip_prefix(MAGIC).and_then(|rest| rest.get(32..)).ok_or("not a snapshot file")?;
    let (length, rest) = rest.split_first_chunk::<4>().ok_or("the snapshot is incomplete")?;
    let length =
        usize::try_from(u32::from_le_bytes(*length)).map_err(|_| "invalid snapshot metadata length")?;
    let meta = rest.get(..length).ok_or("the snapshot is incomplete")?;
    let meta = read_stored::<SnapshotMetaRecord>(meta).map_err(|_| "malformed snapshot metadata")?;
    Ok((meta.into(), HEADER + 4 + length))
}

fn split(bytes: &[u8]) -> Result<(SnapshotMeta, &[u8]), &'static str> {
    let checksum = bytes.get(8..HEADER).ok_or("not a snapshot file")?;
    let body = bytes.get(HEADER..).ok_or("the snapshot is incomplete")?;
    if Sha256::digest(body).as_slice() != checksum {
        return Err("the snapshot's checksum does not match");
    }
    let (meta, at) = parse_meta(bytes)?;
    Ok((meta, bytes.get(at..).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use tandem_state::ClusterTime;

    use super::*;
    use crate::raft::{LogId, StoredMembership};
    use crate::storage::disk::system;

    fn meta(index: u64) -> SnapshotMeta {
        let log_id = LogId::new(openraft::vote::RaftLeaderId::new(1, 1), index);
        SnapshotMeta { last_log_id: Some(log_id), last_membership: StoredMembership::default() }
    }

    fn state(time: u64) -> State {
        State { time: ClusterTime(time), ..State::default() }
    }

    #[test]
    fn the_newest_snapshot_is_kept_and_read_back() {
        let dir = tempfile::tempdir().unwrap();
        let files = SnapshotFiles::open(&system(), dir.path()).unwrap();
        assert!(files.newest().unwrap().is_none());
        for (index, time) in [(5, 50), (9, 90), (7, 70)] {
            files.store(&meta(index), &state(time)).unwrap();
        }
        let found = files.newest().unwrap().unwrap();
        assert_eq!(found.meta, meta(9));
        assert_eq!(found.snapshot.read().unwrap(), (meta(9), state(90)));
    }

    #[test]
    fn a_received_snapshot_is_stored_unchanged() {
        let (here, there) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let sent = SnapshotFiles::open(&system(), there.path())
            .unwrap()
            .store(&meta(5), &state(50))
            .unwrap()
            .snapshot;
        let files = SnapshotFiles::open(&system(), here.path()).unwrap();
        let kept = files.store_received(&meta(5), &sent).unwrap().snapshot;
        assert!(sent.has_valid_checksum().unwrap() && kept.has_valid_checksum().unwrap());
        assert_eq!(kept.read().unwrap(), (meta(5), state(50)));
        let bytes = |file: &SnapshotFile| file.read_at(0, usize::MAX).unwrap();
        assert_eq!(bytes(&kept), bytes(&sent));
    }

    #[test]
    fn a_missing_snapshot_is_reported() {
        let dir = tempfile::tempdir().unwrap();
        let files = SnapshotFiles::open(&system(), dir.path()).unwrap();
        files.check_covers(0).unwrap();
        files.store(&meta(5), &state(50)).unwrap();
        files.check_covers(5).unwrap();
        let message = files.check_covers(6).unwrap_err().to_string();
        assert!(message.starts_with(&dir.path().display().to_string()), "{message}");
        assert!(
            message.contains("a snapshot of the entries up to 6") && message.contains("cluster remove"),
            "{message}"
        );
    }

    #[test]
    fn the_error_for_a_corrupt_snapshot_names_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let files = SnapshotFiles::open(&system(), dir.path()).unwrap();
        files.store(&meta(5), &state(50)).unwrap();
        let path = files.path(5);
        let mut bytes = std::fs::read(&path).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(&path, bytes).unwrap();
        let found = files.newest().unwrap().unwrap();
        assert!(!found.snapshot.has_valid_checksum().unwrap());
        assert!(found.snapshot.read().unwrap_err().to_string().contains("00005.snap"));
    }
}
