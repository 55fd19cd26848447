//! Disk fault injection for test builds, switchable at run time: full disk, slow or failing syncs, and power cuts.
//!
//! It tracks what a power cut would leave: each file's bytes and each directory's names as of the last successful sync.
//! As on Linux, a failed sync *permanently* drops the data written since the last successful one. Later syncs of that
//! file report success but do not save that data.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::{Disk, DiskFile, system};

/// Controls the faults. Clones share the same state.
#[derive(Debug, Clone, Default)]
pub struct Faults(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    full: bool,
    sync_delay: Duration,
    failing_syncs: u32,
    ignore_syncs: bool,
    frozen: bool,
    files: BTreeMap<PathBuf, SharedDurability>,
    /// Files whose directory entries are not synced yet.
    unsynced_names: BTreeSet<PathBuf>,
}

type SharedDurability = Arc<Mutex<Durability>>;

/// How much of a file survives a power cut.
#[derive(Debug, Clone, Copy, Default)]
struct Durability {
    written: u64,
    synced: u64,
    /// A sync failed. Nothing beyond `synced` survives until it is rewritten.
    poisoned: bool,
}

impl Durability {
    fn wrote(&mut self, offset: u64, bytes: usize) {
        self.poisoned &= offset > self.synced;
        self.synced = self.synced.min(offset);
        self.written = self.written.max(offset.saturating_add(bytes as u64));
    }

    fn truncate(&mut self, length: u64) {
        self.written = length;
        self.synced = self.synced.min(length);
    }

    fn sync(&mut self, fails: bool) {
        self.poisoned |= fails;
        if !self.poisoned {
            self.synced = self.written;
        }
    }

    fn surviving_bytes(&self, torn: u64) -> u64 {
        let torn = if self.poisoned { 0 } else { torn };
        self.written.min(self.synced.saturating_add(torn))
    }
}

const ENOSPC: i32 = 28;
const EIO: i32 = 5;

impl Faults {
    /// While set, writes fail with `ENOSPC`.
    pub fn full(&self, full: bool) {
        self.state().full = full;
    }

    /// Delays each sync.
    pub fn slow_sync(&self, delay: Duration) {
        self.state().sync_delay = delay;
    }

    pub fn sync_delay(&self) -> Duration {
        self.state().sync_delay
    }

    /// Fails the next `count` syncs.
    pub fn fail_syncs(&self, count: u32) {
        self.state().failing_syncs = count;
    }

    /// While set, syncs report success without doing anything.
    pub fn ignore_syncs(&self, ignore: bool) {
        self.state().ignore_syncs = ignore;
    }

    /// While set, nothing reaches the disk. This models a killed process, whose destructors do not run.
    pub fn freeze(&self, frozen: bool) {
        self.state().frozen = frozen;
    }

    /// Simulates a power cut: drops unsynced data, except the first `torn` bytes of each file's unsynced tail. The
    /// caller must ensure that the files' owner does not touch them again.
    pub fn cut_power(&self, torn: u64) -> io::Result<()> {
        let (files, unsynced_names) = {
            let mut state = self.state();
            (std::mem::take(&mut state.files), std::mem::take(&mut state.unsynced_names))
        };
        for path in unsynced_names.iter().filter(|path| path.exists()) {
            std::fs::remove_file(path)?;
        }
        for (path, durability) in files.iter().filter(|(path, _)| path.exists()) {
            let left = lock(durability).surviving_bytes(torn);
            std::fs::OpenOptions::new().write(true).open(path)?.set_len(left)?;
        }
        Ok(())
    }

    /// The real file system with these faults injected.
    pub fn disk(&self) -> Arc<dyn Disk> {
        Arc::new(FaultyDisk { inner: system(), faults: self.clone() })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.0)
    }

    fn check_space(&self) -> io::Result<()> {
        if self.state().full { Err(io::Error::from_raw_os_error(ENOSPC)) } else { Ok(()) }
    }

    fn check_not_frozen(&self) -> io::Result<()> {
        if self.state().frozen { Err(io::Error::from_raw_os_error(EIO)) } else { Ok(()) }
    }

    /// Waits for the sync delay, then returns whether this sync fails.
    fn sync_fails(&self) -> bool {
        // In simulation, virtual time passes instead (`sim::sleep_for_sync` in `tandem-cluster`).
        if !crate::thread::is_simulated() {
            std::thread::sleep(self.sync_delay());
        }
        let mut state = self.state();
        let fails = state.failing_syncs > 0;
        state.failing_syncs = state.failing_syncs.saturating_sub(1);
        fails
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[derive(Debug)]
struct FaultyDisk {
    inner: Arc<dyn Disk>,
    faults: Faults,
}

#[derive(Debug)]
struct FaultyFile {
    inner: Box<dyn DiskFile>,
    durability: SharedDurability,
    faults: Faults,
}

impl FaultyDisk {
    fn file(&self, inner: Box<dyn DiskFile>, durability: SharedDurability) -> Box<dyn DiskFile> {
        Box::new(FaultyFile { inner, durability, faults: self.faults.clone() })
    }
}

impl Disk for FaultyDisk {
    fn make_directory(&self, path: &Path) -> io::Result<()> {
        self.inner.make_directory(path)
    }

    fn names(&self, directory: &Path) -> io::Result<Vec<String>> {
        self.inner.names(directory)
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.inner.read(path)
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let inner = self.inner.open(path)?;
        let length = std::fs::metadata(path)?.len();
        let found = || Arc::new(Mutex::new(Durability { written: length, synced: length, poisoned: false }));
        let durability = Arc::clone(self.faults.state().files.entry(path.to_owned()).or_insert_with(found));
        Ok(self.file(inner, durability))
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        self.faults.check_not_frozen()?;
        self.faults.check_space()?;
        let inner = self.inner.create(path)?;
        let durability = SharedDurability::default();
        let mut state = self.faults.state();
        state.files.insert(path.to_owned(), Arc::clone(&durability));
        state.unsynced_names.insert(path.to_owned());
        drop(state);
        Ok(self.file(inner, durability))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        self.inner.rename(from, to)?;
        let mut state = self.faults.state();
        let durability = state.files.remove(from).unwrap_or_default();
        state.files.insert(to.to_owned(), durability);
        state.unsynced_names.remove(from);
        state.unsynced_names.insert(to.to_owned());
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        self.inner.remove(path)?;
        let mut state = self.faults.state();
        state.files.remove(path);
        state.unsynced_names.remove(path);
        Ok(())
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        self.inner.sync_directory(path)?;
        self.faults.state().unsynced_names.retain(|file| file.parent() != Some(path));
        Ok(())
    }
}

impl DiskFile for FaultyFile {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        if let Err(full) = self.faults.check_space() {
            // A full disk accepts part of the write.
            self.inner.write_at(offset, bytes.get(..bytes.len() / 2).unwrap_or_default())?;
            return Err(full);
        }
        self.inner.write_at(offset, bytes)?;
        lock(&self.durability).wrote(offset, bytes.len());
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        self.inner.truncate(length)?;
        lock(&self.durability).truncate(length);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.faults.check_not_frozen()?;
        if self.faults.state().ignore_syncs {
            return Ok(());
        }
        let fails = self.faults.sync_fails();
        lock(&self.durability).sync(fails);
        if fails { Err(io::Error::from_raw_os_error(EIO)) } else { self.inner.sync() }
    }
}
