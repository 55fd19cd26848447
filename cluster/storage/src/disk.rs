//! The file system interface of the stores, so that test builds can inject faults.
//!
//! The segment stores and snapshots write only through this interface. Reads of single records bypass it
//! ([`crate::segment::Reader`] opens files directly). The faulty implementation is in `faults`.

#[cfg(any(test, feature = "fixtures"))]
pub mod faults;

use std::fmt::Debug;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;

/// A file system.
pub trait Disk: Debug + Send + Sync {
    /// Creates a directory and its parents.
    fn make_directory(&self, path: &Path) -> io::Result<()>;
    /// The names in a directory. Skips names that are not UTF-8.
    fn names(&self, directory: &Path) -> io::Result<Vec<String>>;
    /// Reads a whole file.
    fn read(&self, path: &Path) -> io::Result<Vec<u8>>;
    /// Opens an existing file for writing.
    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>>;
    /// Creates a file with mode 0600. An existing file is unlinked, never reused: its last sync may have failed, and
    /// readers may still have it open.
    fn create(&self, path: &Path) -> io::Result<Box<dyn DiskFile>>;
    /// Renames a file, replacing any file at `to`.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Removes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// Makes a directory's entries durable after a file in it was created, renamed or removed.
    fn sync_directory(&self, path: &Path) -> io::Result<()>;
}

/// An open file.
pub trait DiskFile: Debug + Send {
    /// Writes without syncing. After an error, some of the bytes may have been written.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Truncates the file.
    fn truncate(&mut self, length: u64) -> io::Result<()>;
    /// Makes the written data durable. After an error the kernel may have dropped that data. The file is then reliable
    /// only up to the last successful sync, even if a later sync succeeds.
    fn sync(&mut self) -> io::Result<()>;
}

/// Replaces a file atomically: writes and syncs a temporary file, renames it, and syncs the directory.
pub fn replace_file(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("new");
    let mut file = disk.create(&temporary)?;
    file.write_at(0, bytes)?;
    file.sync()?;
    rename_durably(disk, &temporary, path)
}

/// The last steps of [`replace_file`], for a temporary file that the caller has written and synced.
pub fn rename_durably(disk: &dyn Disk, temporary: &Path, path: &Path) -> io::Result<()> {
    disk.rename(temporary, path)?;
    path.parent().map_or(Ok(()), |parent| disk.sync_directory(parent))
}

/// Makes the next read of a file reach the disk. The page cache would hide damage until the next boot.
pub(crate) fn drop_from_cache(path: &Path) {
    // The read that follows reports a file that cannot be opened.
    let _ = open_past_cache(path);
}

/// Opens a file whose reads reach the disk, without read-ahead: a flush of the Raft log would wait behind that.
pub(crate) fn open_past_cache(path: &Path) -> io::Result<File> {
    let file = File::open(path)?;
    for advice in [rustix::fs::Advice::DontNeed, rustix::fs::Advice::Random] {
        let _ = rustix::fs::fadvise(&file, 0, None, advice);
    }
    Ok(file)
}

/// The real file system.
pub fn system() -> Arc<dyn Disk> {
    Arc::new(System)
}

#[derive(Debug)]
struct System;

#[derive(Debug)]
struct SystemFile(File);

impl Disk for System {
    fn make_directory(&self, path: &Path) -> io::Result<()> {
        std::fs::create_dir_all(path)
    }

    fn names(&self, directory: &Path) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(directory)? {
            names.extend(entry?.file_name().into_string());
        }
        Ok(names)
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        std::fs::read(path)
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        Ok(Box::new(SystemFile(OpenOptions::new().write(true).open(path)?)))
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let file = OpenOptions::new().create_new(true).write(true).mode(0o600).open(path)?;
        Ok(Box::new(SystemFile(file)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(path)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        File::open(path)?.sync_all()
    }
}

impl DiskFile for SystemFile {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all_at(bytes, offset)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.0.sync_data()
    }
}
