//! Snapshots as files: `TANDEMP1 | sha256 of the rest | meta length u32 | meta | state`. On disk these bytes may be
//! encrypted ([`blocks`]).
//!
//! Snapshots are written and sent in chunks. The encoded state is in memory as a whole only briefly, on a node that
//! reads one.

mod blocks;
mod file;
mod parts;
mod writing;

pub(crate) use file::SnapshotFile;
pub(crate) use parts::IncomingSnapshot;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tandem_encoding::encode;
use tandem_state::State;

use super::records::SnapshotMetaRecord;
use super::{Snapshot, SnapshotMeta};
use crate::security::encryption::Encryption;
use blocks::BlockWriter;
use tandem_storage::disk::{Disk, rename_durably};
use tandem_storage::segment::SegmentError;
use writing::SnapshotWriter;

const MAGIC: &[u8; 8] = b"TANDEMP1";
const HEADER: usize = 8 + 32;

/// The snapshot directory.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotFiles {
    disk: Arc<dyn Disk>,
    directory: PathBuf,
    encryption: Arc<Encryption>,
}

impl SnapshotFiles {
    pub(crate) fn open(disk: &Arc<dyn Disk>, directory: &Path) -> Result<SnapshotFiles, SegmentError> {
        let io = |e| SegmentError::io(directory, e);
        disk.make_directory(directory).map_err(io)?;
        // Delete temporary files that a previous process left.
        for name in disk.names(directory).map_err(io)?.iter().filter(|name| !name.ends_with(".snap")) {
            disk.remove(&directory.join(name)).map_err(io)?;
        }
        Ok(SnapshotFiles {
            disk: Arc::clone(disk),
            directory: directory.to_owned(),
            encryption: Arc::default(),
        })
    }

    /// The same directory, read and written with the node's storage key.
    pub(crate) fn with(self, encryption: &Arc<Encryption>) -> SnapshotFiles {
        SnapshotFiles { encryption: Arc::clone(encryption), ..self }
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
            let mut writing = SnapshotWriter::new(self.create(&temporary)?);
            write(&mut writing)?;
            writing.finish()?;
            rename_durably(&*self.disk, &temporary, &path)
        };
        made().map_err(|e| SegmentError::io(&path, e))?;
        let file = SnapshotFile::open(&path, &self.encryption)?;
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
        let file = SnapshotFile::open(&self.path(position), &self.encryption)?;
        Ok(Some(Snapshot { meta: file.meta()?, snapshot: file }))
    }

    /// The file of this snapshot, if it is the newest one here.
    pub(crate) fn stored(&self, meta: &SnapshotMeta) -> Option<SnapshotFile> {
        self.newest().ok()?.filter(|own| own.meta == *meta).map(|own| own.snapshot)
    }

    /// Checks that the newest snapshot covers the entries up to `last`, which the log no longer has.
    pub(crate) fn check_covers(&self, last: u64) -> Result<(), SegmentError> {
        if self.list()?.last().copied().unwrap_or_default() >= last {
            return Ok(());
        }
        let what = format!("a snapshot of the entries up to {last}, and the log (raft/) begins after them");
        Err(SegmentError::Missing { path: self.directory.clone(), what })
    }

    /// Whether a snapshot of a position before this one is stored.
    pub(crate) fn has_older_than(&self, position: u64) -> Result<bool, SegmentError> {
        Ok(self.list()?.first().is_some_and(|oldest| *oldest < position))
    }

    /// Whether a snapshot is stored without encryption.
    pub(crate) fn has_plain(&self) -> Result<bool, SegmentError> {
        for path in self.list()?.into_iter().map(|position| self.path(position)) {
            match File::open(&path).and_then(|file| blocks::is_encrypted(&file)) {
                Ok(false) => return Ok(true),
                // A newer snapshot may just have replaced it.
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(SegmentError::io(&path, error));
                }
                Ok(true) | Err(_) => {}
            }
        }
        Ok(false)
    }

    fn create(&self, path: &Path) -> std::io::Result<BlockWriter> {
        Ok(BlockWriter::new(self.disk.create(path)?, self.encryption.writing_key().cloned()))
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

#[cfg(test)]
mod tests {
    use tandem_state::ClusterTime;
    use tandem_storage::disk::system;

    use super::*;
    use crate::raft::{LogId, StoredMembership};
    use crate::security::encryption::tests::active;

    fn meta(index: u64) -> SnapshotMeta {
        let log_id = LogId::new(openraft::vote::RaftLeaderId::new(1, 1), index);
        SnapshotMeta { last_log_id: Some(log_id), last_membership: StoredMembership::default() }
    }

    fn state(time: u64) -> State {
        let mut state = State::default();
        state.common.time = ClusterTime(time);
        state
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
        assert!(files.stored(&meta(5)).is_none());
        let kept = files.store_received(&meta(5), &sent).unwrap().snapshot;
        assert!(files.stored(&meta(5)).is_some() && files.stored(&meta(6)).is_none());
        assert!(sent.has_valid_checksum().unwrap() && kept.has_valid_checksum().unwrap());
        assert_eq!(kept.read().unwrap(), (meta(5), state(50)));
        let bytes = |file: &SnapshotFile| file.read_at(0, usize::MAX).unwrap();
        assert_eq!(bytes(&kept), bytes(&sent));
    }

    fn encrypted(data: &Path) -> SnapshotFiles {
        SnapshotFiles::open(&system(), &data.join("snapshots")).unwrap().with(&active(data))
    }

    #[test]
    fn a_snapshot_passes_between_nodes_with_different_keys_and_is_never_plain_on_their_disks() {
        let dirs = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let plain = SnapshotFiles::open(&system(), dirs[0].path()).unwrap();
        let mut sent = plain.store(&meta(5), &state(50)).unwrap().snapshot;
        let bytes = sent.read_at(0, usize::MAX).unwrap();
        assert!(plain.has_plain().unwrap());
        for files in dirs[1..].iter().map(|dir| encrypted(dir.path())) {
            let mut incoming = IncomingSnapshot::begin(&files, meta(5), sent.bytes).unwrap();
            for offset in (0..sent.bytes).step_by(7) {
                incoming.add(offset, &sent.read_at(offset, 7).unwrap()).unwrap();
            }
            let received = incoming.completed().unwrap().unwrap();
            assert!(received.has_valid_checksum().unwrap());
            sent = files.store_received(&meta(5), &received).unwrap().snapshot;
            assert_eq!(sent.read_at(0, usize::MAX).unwrap(), bytes);
            for path in [files.path(5), files.directory.join("incoming.part")] {
                let stored = std::fs::read(path).unwrap();
                assert!(!stored.windows(8).any(|part| bytes.windows(8).any(|known| known == part)));
            }
            assert!(!files.has_plain().unwrap());
        }
    }

    #[test]
    fn a_changed_or_truncated_encrypted_snapshot_is_corrupt_but_one_without_its_key_is_not() {
        let dir = tempfile::tempdir().unwrap();
        let files = encrypted(dir.path());
        files.store(&meta(5), &state(50)).unwrap();
        let read = |files: &SnapshotFiles| files.newest().and_then(|found| found.unwrap().snapshot.read());
        assert_eq!(read(&files).unwrap(), (meta(5), state(50)));
        let keyless = files.clone().with(&Arc::default());
        assert!(read(&keyless).unwrap_err().to_string().contains("its storage key was not found"));
        let whole = std::fs::read(files.path(5)).unwrap();
        for at in 0..whole.len() {
            let mut changed = whole.clone();
            changed[at] ^= 1;
            for bytes in [&changed[..], &whole[..at]] {
                std::fs::write(files.path(5), bytes).unwrap();
                assert!(matches!(read(&files), Err(SegmentError::Corrupt { .. })), "byte {at}");
            }
        }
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
