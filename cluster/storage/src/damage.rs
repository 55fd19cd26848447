//! The damage that a store has found and that is not repaired yet. Readers report it, and the cluster's `repair` works
//! through it.

use std::collections::BTreeMap;
use std::fmt::{Debug, Display};
use std::io::{self, ErrorKind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustix::io::Errno;
use tokio::sync::Notify;

/// How long a reader waits for a repair.
const REPAIR_WAIT: Duration = Duration::from_secs(10);

/// Whether a failed read means that the data is lost. Other errors, such as too many open files, can pass.
pub(crate) fn is_damage(error: &io::Error) -> bool {
    // File systems report their own checksum failures with the last two.
    let is_of_disk = matches!(Errno::from_io_error(error), Some(Errno::IO | Errno::BADMSG | Errno::UCLEAN));
    is_of_disk
        || matches!(error.kind(), ErrorKind::NotFound | ErrorKind::UnexpectedEof | ErrorKind::InvalidData)
}

/// The damaged files of one store. It has at most one entry for each file.
#[derive(Debug)]
pub struct DamageList<K> {
    /// The label of the metrics.
    kind: &'static str,
    files: Mutex<BTreeMap<K, Repair>>,
    has_repairer: AtomicBool,
    attempted: Condvar,
    changed: Notify,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Repair {
    Pending,
    Failed,
}

impl<K: Ord + Copy + Debug> DamageList<K> {
    pub fn new(kind: &'static str) -> DamageList<K> {
        DamageList {
            kind,
            files: Mutex::new(BTreeMap::new()),
            has_repairer: AtomicBool::new(false),
            attempted: Condvar::new(),
            changed: Notify::new(),
        }
    }

    /// Adds a file, unless it is listed already.
    pub fn report(&self, file: K, why: &dyn Display) {
        let mut files = self.files();
        if files.contains_key(&file) {
            return;
        }
        files.insert(file, Repair::Pending);
        tracing::error!(alert = "data_damaged", kind = self.kind, %why, "stored data is damaged; repairing it from a peer");
        metrics::counter!("tandem_damage_found_total", "kind" => self.kind).increment(1);
        self.changed.notify_one();
    }

    pub fn contains(&self, file: K) -> bool {
        self.files().contains_key(&file)
    }

    pub fn all(&self) -> Vec<K> {
        self.files().keys().copied().collect()
    }

    /// Removes a file that is intact.
    pub fn note_repaired(&self, file: K) {
        if self.forget(file) {
            tracing::info!(kind = self.kind, "repaired damaged data");
            metrics::counter!("tandem_damage_repaired_total", "kind" => self.kind).increment(1);
        }
    }

    /// Ends the wait of the readers. Returns whether this is the file's first failure.
    pub fn note_failed(&self, file: K) -> bool {
        let before = self.files().get_mut(&file).map(|repair| std::mem::replace(repair, Repair::Failed));
        self.attempted.notify_all();
        before == Some(Repair::Pending)
    }

    /// Removes a file. Returns whether it was listed.
    pub fn forget(&self, file: K) -> bool {
        let was_listed = self.files().remove(&file).is_some();
        if was_listed {
            self.attempted.notify_all();
            self.changed.notify_one();
        }
        was_listed
    }

    /// Lets readers wait for repairs. A store that an offline command has opened has no repairer.
    pub fn attach_repairer(&self) {
        self.has_repairer.store(true, Ordering::Relaxed);
    }

    /// Blocks until the first attempt to repair the file has ended. Returns whether the file is intact.
    pub(crate) fn await_repair(&self, file: K) -> bool {
        let has_repairer = self.has_repairer.load(Ordering::Relaxed);
        let is_pending =
            |files: &mut BTreeMap<K, Repair>| has_repairer && files.get(&file) == Some(&Repair::Pending);
        let waited = self.attempted.wait_timeout_while(self.files(), REPAIR_WAIT, is_pending);
        let (files, _) = waited.unwrap_or_else(PoisonError::into_inner);
        !files.contains_key(&file)
    }

    /// Resolves once a file was added or removed since the last call.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    fn files(&self) -> MutexGuard<'_, BTreeMap<K, Repair>> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_waits_for_the_first_attempt_only() {
        let list = DamageList::<u8>::new("file");
        list.report(1, &"a test");
        assert!(!list.await_repair(1), "nobody repairs");
        list.attach_repairer();
        assert!(list.note_failed(1) && !list.note_failed(1));
        assert!(!list.await_repair(1));
        list.report(2, &"a test");
        std::thread::scope(|scope| {
            let reader = scope.spawn(|| list.await_repair(2));
            list.note_repaired(2);
            assert!(reader.join().unwrap());
        });
        assert_eq!(list.all(), [1]);
    }

    #[test]
    fn an_error_of_the_disk_is_damage_and_a_lack_of_descriptors_is_not() {
        assert!(is_damage(&Errno::IO.into()) && is_damage(&Errno::NOENT.into()));
        assert!(!is_damage(&Errno::MFILE.into()) && !is_damage(&Errno::ACCESS.into()));
    }
}
