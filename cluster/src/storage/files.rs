//! Content-addressed files that are too large for the Raft log: prompts, messages and recordings. A file's name is its
//! SHA-256, so it is immutable and readers can verify it.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use sha2::{Digest, Sha256};
use tandem_state::FileHash;
use tokio::sync::Semaphore;

use crate::files::RemoteFiles;
use crate::storage::disk::{Disk, replace_file};

/// The files of this node.
#[derive(Debug)]
pub(crate) struct Files {
    disk: Arc<dyn Disk>,
    directory: PathBuf,
    present: Mutex<BTreeSet<FileHash>>,
    /// Serializes writes, because two writers of the same content would share a temporary file.
    writing: Mutex<()>,
    /// One permit for each file that is being fetched from a peer, and is in memory until it is verified.
    pub(crate) fetches: Semaphore,
    /// Reads the files that have moved to an object store.
    pub(crate) remote: OnceLock<Arc<dyn RemoteFiles>>,
}

/// The number of files that a node fetches at once.
const FETCHES_MAX: usize = 4;

impl Files {
    /// Opens the store, and removes temporary files left by a crash.
    pub(crate) fn open(disk: &Arc<dyn Disk>, directory: PathBuf) -> io::Result<Files> {
        disk.make_directory(&directory)?;
        let mut present = BTreeSet::new();
        for name in disk.names(&directory)? {
            match name.parse() {
                Ok(hash) => drop(present.insert(hash)),
                Err(_) if name.ends_with(".new") => disk.remove(&directory.join(name))?,
                Err(_) => {}
            }
        }
        Ok(Files {
            disk: Arc::clone(disk),
            directory,
            present: Mutex::new(present),
            writing: Mutex::default(),
            fetches: Semaphore::new(FETCHES_MAX),
            remote: OnceLock::new(),
        })
    }

    /// Whether this node has the file.
    pub(crate) fn has(&self, hash: FileHash) -> bool {
        self.present().contains(&hash)
    }

    /// The hashes of all files on this node.
    pub(crate) fn all(&self) -> Vec<FileHash> {
        self.present().iter().copied().collect()
    }

    /// Writes a file durably.
    pub(crate) fn write(&self, bytes: &[u8]) -> io::Result<FileHash> {
        let hash = hash_of(bytes);
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        if !self.has(hash) {
            if !has_free_space(&self.directory) {
                return Err(io::Error::new(
                    io::ErrorKind::StorageFull,
                    "the remaining disk space is reserved for the Raft log",
                ));
            }
            replace_file(&*self.disk, &self.path(hash), bytes)?;
            self.present().insert(hash);
        }
        Ok(hash)
    }

    /// Reads a file. A corrupt file is deleted and reported as absent, because other nodes have a copy.
    pub(crate) fn read(&self, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        if !self.has(hash) {
            return Ok(None);
        }
        let Some(bytes) = self.unless_removed(hash, self.disk.read(&self.path(hash)))? else {
            return Ok(None);
        };
        if hash_of(&bytes) == hash {
            return Ok(Some(bytes));
        }
        tracing::error!(%hash, "a file is corrupt; it will be fetched from another node");
        self.remove(hash)?;
        Ok(None)
    }

    /// Returns the file's length and up to `max_bytes` bytes from `offset`. The caller must verify the assembled file.
    pub(crate) fn part(
        &self,
        hash: FileHash,
        offset: u64,
        max_bytes: usize,
    ) -> io::Result<Option<(u64, Vec<u8>)>> {
        if !self.has(hash) {
            return Ok(None);
        }
        let Some(file) = self.unless_removed(hash, File::open(self.path(hash)))? else { return Ok(None) };
        let length = file.metadata()?.len();
        let left = usize::try_from(length.saturating_sub(offset)).unwrap_or(usize::MAX);
        let mut bytes = vec![0; left.min(max_bytes)];
        file.read_exact_at(&mut bytes, offset)?;
        Ok(Some((length, bytes)))
    }

    /// A file can be removed between the check for it and its opening.
    fn unless_removed<T>(&self, hash: FileHash, opened: io::Result<T>) -> io::Result<Option<T>> {
        match opened {
            Err(_) if !self.has(hash) => Ok(None),
            opened => opened.map(Some),
        }
    }

    /// Removes a file.
    pub(crate) fn remove(&self, hash: FileHash) -> io::Result<()> {
        self.remove_if(hash, || true)
    }

    /// Removes a file if the condition holds. No write comes between the two.
    pub(crate) fn remove_if(&self, hash: FileHash, condition: impl FnOnce() -> bool) -> io::Result<()> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        if !condition() {
            return Ok(());
        }
        self.present().remove(&hash);
        self.disk.remove(&self.path(hash))
    }

    fn path(&self, hash: FileHash) -> PathBuf {
        self.directory.join(hash.to_string())
    }

    fn present(&self) -> MutexGuard<'_, BTreeSet<FileHash>> {
        self.present.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The free space that files leave for the Raft log, without which the node cannot work.
pub(crate) const RESERVE: u64 = 2_000_000_000;

/// The size of a file system, in bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DiskSpace {
    pub(crate) free: u64,
    pub(crate) total: u64,
}

impl DiskSpace {
    pub(crate) fn of(directory: &Path) -> std::io::Result<DiskSpace> {
        let disk = rustix::fs::statvfs(directory)?;
        let [free, total] = [disk.f_bavail, disk.f_blocks].map(|blocks| blocks.saturating_mul(disk.f_frsize));
        #[cfg(feature = "faults")]
        let free = Some(FREE_MAX.load(std::sync::atomic::Ordering::Relaxed))
            .filter(|set| *set != u64::MAX)
            .unwrap_or(free);
        Ok(DiskSpace { free, total })
    }

    /// Whether what is left above [`RESERVE`] is less than a tenth of the disk, within 1 to 14 GB.
    pub(crate) fn is_low(self) -> bool {
        self.free < RESERVE + (self.total / 10).clamp(1_000_000_000, 14_000_000_000)
    }
}

#[cfg(feature = "faults")]
static FREE_MAX: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(u64::MAX);

/// Makes this process see this much free disk space, whatever the machine has. `u64::MAX` ends that.
#[cfg(feature = "faults")]
pub fn limit_free_space(bytes: u64) {
    FREE_MAX.store(bytes, std::sync::atomic::Ordering::Relaxed);
}

/// Whether the disk has free space beyond [`RESERVE`].
pub(crate) fn has_free_space(directory: &Path) -> bool {
    DiskSpace::of(directory).is_ok_and(|space| space.free > RESERVE)
}

/// The hash that names a file.
pub(crate) fn hash_of(bytes: &[u8]) -> FileHash {
    FileHash(Sha256::digest(bytes).into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::disk::system;

    #[test]
    fn files_survive_a_restart_and_corrupt_files_are_dropped() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Files::open(&system(), directory.path().to_owned()).unwrap();
        let hash = open().write(b"hello").unwrap();
        std::fs::write(directory.path().join(format!("{hash}.new")), b"half").unwrap();
        let files = open();
        assert_eq!(files.all(), [hash]);
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1, "no temporary file is left");
        assert_eq!(files.read(hash).unwrap().as_deref(), Some(&b"hello"[..]));
        assert_eq!(files.part(hash, 3, 9).unwrap(), Some((5, b"lo".to_vec())));
        std::fs::write(directory.path().join(hash.to_string()), b"hallo").unwrap();
        assert_eq!(files.read(hash).unwrap(), None);
        assert!(!files.has(hash));
    }
}
