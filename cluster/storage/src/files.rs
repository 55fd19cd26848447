//! Content-addressed files that are too large for the Raft log: prompts, messages and recordings. A file's name is its
//! SHA-256, so it is immutable and every read verifies it.
//!
//! A damaged file counts as absent until a write replaces it. It stays on the disk, because it may be the last copy.

pub(super) mod checksums;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use futures_util::future::BoxFuture;
use sha2::{Digest, Sha256};
use tandem_state::FileHash;
use tandem_state::bundles::FileRef;
use tokio::sync::Semaphore;

use crate::bundles::BundleFolders;
use crate::damage::{DamageList, is_damage};
use crate::disk::{Disk, replace_file};
pub use checksums::PART;
use checksums::{Checksums, PartReader, mismatch};

/// The files of this node.
#[derive(Debug)]
pub struct Files {
    disk: Arc<dyn Disk>,
    directory: PathBuf,
    /// Includes the damaged files.
    present: Mutex<BTreeSet<FileHash>>,
    pub damage: DamageList<FileHash>,
    parts: PartReader,
    /// Serializes writes, because two writers of the same content would share a temporary file.
    writing: Mutex<()>,
    /// Counts the damaged files that were replaced. A read that spans a repair may have seen the former copy.
    repairs: Mutex<u64>,
    /// One permit for each file that is being fetched from a peer, and is in memory until it is verified.
    pub fetches: Semaphore,
    /// Reads the files that have moved to an object store.
    pub remote: OnceLock<Arc<dyn RemoteFiles>>,
    pub bundles: BundleFolders,
}

/// The number of files that a node fetches at once.
const FETCHES_MAX: usize = 4;
/// With this many files, one that leaves a bundle is deleted at once. Each takes memory.
const ADOPTED_MAX: usize = 2_000_000;

impl Files {
    /// Opens the store, and removes temporary files left by a crash.
    pub fn open(disk: &Arc<dyn Disk>, directory: PathBuf) -> io::Result<Files> {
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
            bundles: BundleFolders::new(&directory),
            directory,
            present: Mutex::new(present),
            damage: DamageList::new("file"),
            parts: PartReader::default(),
            writing: Mutex::default(),
            repairs: Mutex::default(),
            fetches: Semaphore::new(FETCHES_MAX),
            remote: OnceLock::new(),
        })
    }

    /// Whether this node has the file, and knows of no damage to it.
    pub fn has(&self, hash: FileHash) -> bool {
        !self.damage.contains(hash) && self.present().contains(&hash)
    }

    /// The hashes of all files on this node, including the damaged ones.
    pub fn all(&self) -> Vec<FileHash> {
        self.present().iter().copied().collect()
    }

    /// The number of files on this node, including the damaged ones.
    pub fn count(&self) -> usize {
        self.present().len()
    }

    /// Writes a file durably.
    pub fn write(&self, bytes: &[u8]) -> io::Result<FileHash> {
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
            let mut repairs = self.repairs();
            *repairs += u64::from(self.damage.contains(hash));
            self.damage.note_repaired(hash);
        }
        Ok(hash)
    }

    /// Takes a file that leaves a bundle's folder.
    pub(super) fn adopt(&self, from: &Path, hash: FileHash) -> io::Result<()> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        if self.count() >= ADOPTED_MAX || self.present().contains(&hash) {
            return std::fs::remove_file(from);
        }
        std::fs::rename(from, self.path(hash))?;
        self.present().insert(hash);
        Ok(())
    }

    /// Like [`Files::read`], also for a file in a bundle.
    pub fn find(&self, FileRef { hash, bundle }: FileRef) -> io::Result<Option<Vec<u8>>> {
        let bundled = bundle.map(|(key, _)| self.bundles.read(key, hash)).transpose()?.flatten();
        if bundled.is_some() { Ok(bundled) } else { self.read(hash) }
    }

    /// Reads a file. `None` if it is absent or damaged.
    pub fn read(&self, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        if !self.has(hash) {
            return Ok(None);
        }
        let verified = |bytes: Vec<u8>| if hash_of(&bytes) == hash { Ok(bytes) } else { Err(mismatch()) };
        self.if_intact(hash, || self.disk.read(&self.path(hash)).and_then(verified))
    }

    /// Returns the file's length and up to [`PART`] bytes from `offset`. `None` if the file is absent or damaged.
    pub fn part(&self, hash: FileHash, offset: u64) -> io::Result<Option<(u64, Vec<u8>)>> {
        if !self.has(hash) {
            return Ok(None);
        }
        self.if_intact(hash, || self.parts.read(&self.path(hash), hash, offset))
    }

    /// Verifies a file on the disk, also one that is listed as damaged: an operator may have put it back. Calls
    /// `after_part` after each part. Returns the file's length, or `None` if it is absent or damaged.
    pub fn verify(&self, hash: FileHash, mut after_part: impl FnMut()) -> io::Result<Option<u64>> {
        let open = || super::disk::open_past_cache(&self.path(hash));
        let verified = self.if_intact(hash, || Checksums::verify(open()?, hash, &mut after_part))?;
        if verified.is_some() {
            self.damage.note_repaired(hash);
        }
        Ok(verified.map(|checksums| checksums.length))
    }

    /// Lists a file as damaged.
    pub fn report_damage(&self, hash: FileHash, why: &dyn Display) {
        self.damage.report(hash, &format_args!("{}: {why}", self.path(hash).display()));
        self.present().insert(hash);
    }

    fn if_intact<T>(&self, hash: FileHash, mut read: impl FnMut() -> io::Result<T>) -> io::Result<Option<T>> {
        loop {
            let before = *self.repairs();
            match read() {
                // A file can be removed between the check for it and its opening.
                Err(_) if !self.present().contains(&hash) => return Ok(None),
                Err(error) if is_damage(&error) => {
                    let repairs = self.repairs();
                    if *repairs == before {
                        self.report_damage(hash, &error);
                        return Ok(None);
                    }
                }
                read => return read.map(Some),
            }
        }
    }

    /// Removes a file.
    pub fn remove(&self, hash: FileHash) -> io::Result<()> {
        self.remove_if(hash, || true)
    }

    /// Removes a file if the condition holds. No write comes between the two.
    pub fn remove_if(&self, hash: FileHash, condition: impl FnOnce() -> bool) -> io::Result<()> {
        let _writing = self.writing.lock().unwrap_or_else(PoisonError::into_inner);
        if !condition() {
            return Ok(());
        }
        self.present().remove(&hash);
        let was_damaged = self.damage.forget(hash);
        match self.disk.remove(&self.path(hash)) {
            Err(error) if was_damaged && error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }

    pub fn path(&self, hash: FileHash) -> PathBuf {
        self.directory.join(hash.to_string())
    }

    fn repairs(&self) -> MutexGuard<'_, u64> {
        self.repairs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn present(&self) -> MutexGuard<'_, BTreeSet<FileHash>> {
        self.present.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The free space that files leave for the Raft log, without which the node cannot work.
pub const RESERVE: u64 = 2_000_000_000;

/// The size of a file system, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct DiskSpace {
    pub free: u64,
    pub total: u64,
}

impl DiskSpace {
    pub fn of(directory: &Path) -> std::io::Result<DiskSpace> {
        let disk = rustix::fs::statvfs(directory)?;
        let [free, total] = [disk.f_bavail, disk.f_blocks].map(|blocks| blocks.saturating_mul(disk.f_frsize));
        #[cfg(feature = "faults")]
        let free = Some(FREE_MAX.load(std::sync::atomic::Ordering::Relaxed))
            .filter(|set| *set != u64::MAX)
            .unwrap_or(free);
        Ok(DiskSpace { free, total })
    }

    /// Whether what is left above [`RESERVE`] is less than a tenth of the disk, within 1 to 14 GB.
    pub fn is_low(self) -> bool {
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
pub fn has_free_space(directory: &Path) -> bool {
    DiskSpace::of(directory).is_ok_and(|space| space.free > RESERVE)
}

/// The hash that names a file.
pub fn hash_of(bytes: &[u8]) -> FileHash {
    FileHash(Sha256::digest(bytes).into())
}

/// The reader of moved files.
pub trait RemoteFiles: Send + Sync {
    /// The verified content of a file, within a bounded time. `None` if its store cannot supply it.
    fn read(&self, file: FileRef) -> BoxFuture<'_, Option<Arc<Vec<u8>>>>;
}

impl std::fmt::Debug for dyn RemoteFiles {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RemoteFiles")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::system;

    #[test]
    fn a_verification_can_pause_after_each_part() {
        let directory = tempfile::tempdir().unwrap();
        let files = Files::open(&system(), directory.path().to_owned()).unwrap();
        let (hash, mut pauses) = (files.write(&vec![7; 2 * PART + 1]).unwrap(), 0);
        assert_eq!(files.verify(hash, || pauses += 1).unwrap(), Some(2 * PART as u64 + 1));
        assert_eq!(pauses, 3);
    }

    #[test]
    fn a_verification_of_the_former_copy_does_not_undo_a_repair() {
        let directory = tempfile::tempdir().unwrap();
        let files = Files::open(&system(), directory.path().to_owned()).unwrap();
        let hash = files.write(b"hello").unwrap();
        std::fs::write(files.path(hash), b"hallo").unwrap();
        assert_eq!(files.read(hash).unwrap(), None);
        let repair = || assert_eq!(files.write(b"hello").unwrap(), hash);
        assert_eq!(files.verify(hash, repair).unwrap(), Some(5));
        assert!(files.has(hash));
    }

    #[test]
    fn files_survive_a_restart_and_a_damaged_file_counts_as_absent() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Files::open(&system(), directory.path().to_owned()).unwrap();
        let hash = open().write(b"hello").unwrap();
        std::fs::write(directory.path().join(format!("{hash}.new")), b"half").unwrap();
        let files = open();
        assert_eq!((files.all(), files.count()), (vec![hash], 1));
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 1, "no temporary file is left");
        assert_eq!(files.read(hash).unwrap().as_deref(), Some(&b"hello"[..]));
        assert_eq!(files.part(hash, 3).unwrap(), Some((5, b"lo".to_vec())));
        std::fs::write(directory.path().join(hash.to_string()), b"hallo").unwrap();
        assert_eq!(files.read(hash).unwrap(), None);
        assert!(!files.has(hash) && files.path(hash).exists(), "it may be the last copy");
        files.write(b"hello").unwrap();
        assert!(files.read(hash).unwrap().is_some() && files.damage.all().is_empty());
    }

    #[test]
    fn no_part_of_a_damaged_file_is_returned_even_if_the_damage_comes_during_a_download() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Files::open(&system(), directory.path().to_owned()).unwrap();
        let whole = vec![7; 2 * PART + 5];
        let mut flipped = whole.clone();
        flipped[PART + 1] ^= 1;
        for damaged in [&flipped[..], &whole[..1_000]] {
            let (hash, files) = (open().write(&whole).unwrap(), open());
            assert_eq!(files.part(hash, 2 * PART as u64).unwrap(), Some((whole.len() as u64, vec![7; 5])));
            std::fs::write(files.path(hash), damaged).unwrap();
            assert_eq!(files.part(hash, PART as u64).unwrap(), None);
            assert_eq!(open().part(hash, 0).unwrap(), None);
            assert_eq!(files.damage.all(), [hash]);
            std::fs::write(files.path(hash), &whole).unwrap();
            assert!(files.verify(hash, || {}).unwrap().is_some() && files.has(hash));
        }
    }
}
