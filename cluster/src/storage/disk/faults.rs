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
    idle_syncs: bool,
    frozen: bool,
    files: BTreeMap<PathBuf, Account>,
    /// Files whose directory entries are not synced yet.
    unnamed: BTreeSet<PathBuf>,
}

type Account = Arc<Mutex<Kept>>;

/// How much of a file survives a power cut.
#[derive(Debug, Clone, Copy, Default)]
struct Kept {
    written: u64,
    synced: u64,
    /// A sync failed. Nothing beyond `synced` survives until it is rewritten.
    spoilt: bool,
}

impl Kept {
    fn wrote(&mut self, offset: u64, bytes: usize) {
        self.spoilt &= offset > self.synced;
        self.synced = self.synced.min(offset);
        self.written = self.written.max(offset.saturating_add(bytes as u64));
    }

    fn cut(&mut self, length: u64) {
        self.written = length;
        self.synced = self.synced.min(length);
    }

    fn sync(&mut self, fails: bool) {
        self.spoilt |= fails;
        if !self.spoilt {
            self.synced = self.written;
        }
    }

    fn left(&self, torn: u64) -> u64 {
        let torn = if self.spoilt { 0 } else { torn };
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

    pub(crate) fn sync_delay(&self) -> Duration {
        self.state().sync_delay
    }

    /// Fails the next `count` syncs.
    pub fn fail_syncs(&self, count: u32) {
        self.state().failing_syncs = count;
    }

    /// While set, syncs report success without doing anything.
    pub fn ignore_syncs(&self, ignore: bool) {
        self.state().idle_syncs = ignore;
    }

    /// While set, nothing reaches the disk. This models a killed process, whose destructors do not run.
    pub fn freeze(&self, frozen: bool) {
        self.state().frozen = frozen;
    }

    /// Simulates a power cut: drops unsynced data, except the first `torn` bytes of each file's unsynced tail. The
    /// caller must ensure that the files' owner does not touch them again.
    pub fn cut_power(&self, torn: u64) -> io::Result<()> {
        let (files, unnamed) = {
            let mut state = self.state();
            (std::mem::take(&mut state.files), std::mem::take(&mut state.unnamed))
        };
        for path in unnamed.iter().filter(|path| path.exists()) {
            std::fs::remove_file(path)?;
        }
        for (path, account) in files.iter().filter(|(path, _)| path.exists()) {
            let left = lock(account).left(torn);
            std::fs::OpenOptions::new().write(true).open(path)?.set_len(left)?;
        }
        Ok(())
    }

    /// The real file system with these faults injected.
    pub(crate) fn disk(&self) -> Arc<dyn Disk> {
        Arc::new(FaultyDisk { below: system(), faults: self.clone() })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.0)
    }

    fn room(&self) -> io::Result<()> {
        if self.state().full { Err(io::Error::from_raw_os_error(ENOSPC)) } else { Ok(()) }
    }

    fn alive(&self) -> io::Result<()> {
        if self.state().frozen { Err(io::Error::from_raw_os_error(EIO)) } else { Ok(()) }
    }

    /// Waits for the sync delay, then returns whether this sync fails.
    fn sync_fails(&self) -> bool {
        // In simulation, virtual time passes instead ([`crate::sim::sync_takes_time`]).
        if !crate::storage::thread::is_simulated() {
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
    below: Arc<dyn Disk>,
    faults: Faults,
}

#[derive(Debug)]
struct FaultyFile {
    below: Box<dyn DiskFile>,
    account: Account,
    faults: Faults,
}

impl FaultyDisk {
    fn file(&self, below: Box<dyn DiskFile>, account: Account) -> Box<dyn DiskFile> {
        Box::new(FaultyFile { below, account, faults: self.faults.clone() })
    }
}

impl Disk for FaultyDisk {
    fn make_directory(&self, path: &Path) -> io::Result<()> {
        self.below.make_directory(path)
    }

    fn names(&self, directory: &Path) -> io::Result<Vec<String>> {
        self.below.names(directory)
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.below.read(path)
    }

    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let below = self.below.open(path)?;
        let length = std::fs::metadata(path)?.len();
        let found = || Arc::new(Mutex::new(Kept { written: length, synced: length, spoilt: false }));
        let account = Arc::clone(self.faults.state().files.entry(path.to_owned()).or_insert_with(found));
        Ok(self.file(below, account))
    }

    fn create(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        self.faults.alive()?;
        self.faults.room()?;
        let below = self.below.create(path)?;
        let account = Account::default();
        let mut state = self.faults.state();
        state.files.insert(path.to_owned(), Arc::clone(&account));
        state.unnamed.insert(path.to_owned());
        drop(state);
        Ok(self.file(below, account))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.faults.alive()?;
        self.below.rename(from, to)?;
        let mut state = self.faults.state();
        let kept = state.files.remove(from).unwrap_or_default();
        state.files.insert(to.to_owned(), kept);
        state.unnamed.remove(from);
        state.unnamed.insert(to.to_owned());
        Ok(())
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.faults.alive()?;
        self.below.remove(path)?;
        let mut state = self.faults.state();
        state.files.remove(path);
        state.unnamed.remove(path);
        Ok(())
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        self.faults.alive()?;
        self.below.sync_directory(path)?;
        self.faults.state().unnamed.retain(|file| file.parent() != Some(path));
        Ok(())
    }
}

impl DiskFile for FaultyFile {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.faults.alive()?;
        if let Err(full) = self.faults.room() {
            // A full disk accepts part of the write.
            self.below.write_at(offset, bytes.get(..bytes.len() / 2).unwrap_or_default())?;
            return Err(full);
        }
        self.below.write_at(offset, bytes)?;
        lock(&self.account).wrote(offset, bytes.len());
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.faults.alive()?;
        self.below.truncate(length)?;
        lock(&self.account).cut(length);
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.faults.alive()?;
        if self.faults.state().idle_syncs {
            return Ok(());
        }
        let fails = self.faults.sync_fails();
        lock(&self.account).sync(fails);
        if fails { Err(io::Error::from_raw_os_error(EIO)) } else { self.below.sync() }
    }
}
