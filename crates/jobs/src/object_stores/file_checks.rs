//! Compares the moved files with their bucket, which has their only copy.
//!
//! Each run lists one folder: that of the recent files, or a bundle's. A file that a node or a cache still has is
//! uploaded again. An alert is up while any other is missing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_integrations::buckets::{Bucket, BucketError};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::bundles::{BundleKey, FileRef, folder_of};
use tandem_state::config::ObjectStore;
use tandem_state::{State, TenantId};
use tokio::time::Instant;

use crate::runner::{Failure, Job};

/// A bucket lists 1,000 objects with one request, and a store gets about one request in this time.
const REQUEST_INTERVAL: Duration = Duration::from_secs(30);
/// The missing files that one run tries to upload.
const REPAIRS_MAX: usize = 20;

/// A bundle, or `None` for the files that are in none.
type Folder = Option<BundleKey>;

pub(crate) struct FileChecks {
    egress: Egress,
    stores: Mutex<BTreeMap<String, Checked>>,
}

#[derive(Default)]
struct Checked {
    runs: usize,
    rests_until: Option<Instant>,
    missing: BTreeMap<Folder, usize>,
}

impl Job for FileChecks {
    type Key = String;
    const NAME: &'static str = "moved-file-checks";
    const INTERVAL: Duration = Duration::from_secs(5);
    const PAUSE: Duration = REQUEST_INTERVAL;
    const RETRY: Duration = REQUEST_INTERVAL;
    /// The next exchange of a call or a download reports a bucket that cannot be read.
    const HAS_OWN_ALERT: bool = true;

    fn keys(&self) -> Vec<String> {
        let view = self.egress.cluster().view();
        let has_files =
            |name: &str| view.object_stores.store_contents(name).is_some_and(|known| known.files > 0);
        let stores = view.all_of::<ObjectStore>(TenantId::PROVIDER);
        stores.map(|store| store.name.clone()).filter(|name| has_files(name)).collect()
    }

    async fn run(&self, name: &String, _: u32) -> Result<(), RemoteError> {
        let Some(folder) = self.next_folder(name) else { return Ok(()) };
        let (listed, missing) = self.check(name, folder).await.map_err(|error| error.text)?;
        let mut stores = self.stores();
        let checked = stores.entry(name.clone()).or_default();
        checked.rests_until =
            Some(Instant::now() + REQUEST_INTERVAL * u32::try_from(listed / 1_000).unwrap_or(0));
        checked.missing.insert(folder, missing);
        checked.missing.retain(|_, count| *count > 0);
        Ok(())
    }

    fn log_failure(&self, store: &String, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(store, why = failure.error, "cannot check the moved files; will retry");
        }
    }

    fn report(&self, _: Vec<(&String, &Failure)>) {
        let (keys, mut stores) = (self.keys(), self.stores());
        stores.retain(|name, _| keys.contains(name));
        let alerts = stores.iter().filter(|(_, checked)| !checked.missing.is_empty()).map(|(name, checked)| {
            let count: usize = checked.missing.values().sum();
            if self.egress.cluster().view().object_store(name).is_some_and(|store| store.read_only) {
                let message = format!(
                    "The read-only object store {name} lacks at least {count} recordings, messages or faxes. The \
                     bucket has lost them, or its own cluster has deleted them since the backup."
                );
                return Alert::warning(AlertKind::DataDamaged, name, message);
            }
            let message = format!(
                "Object store {name} lacks at least {count} recordings, messages or faxes, of which it had the only \
                 copy. Check the bucket's lifecycle rules, and restore the objects from its versions."
            );
            Alert::critical(AlertKind::DataDamaged, name, message)
        });
        self.egress.cluster().alert_board().set("moved files", alerts);
    }

    fn stand_by(&self) {
        self.stores().clear();
    }
}

impl FileChecks {
    pub(crate) fn new(egress: &Egress) -> FileChecks {
        FileChecks { egress: egress.clone(), stores: Mutex::default() }
    }

    fn stores(&self) -> MutexGuard<'_, BTreeMap<String, Checked>> {
        self.stores.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The folders take turns by cluster time, so a new leader goes on. Every other run returns to a faulty one.
    fn next_folder(&self, name: &str) -> Option<Folder> {
        let (view, mut stores) = (self.egress.cluster().view(), self.stores());
        let checked = stores.entry(name.to_owned()).or_default();
        if checked.rests_until.is_some_and(|until| until > Instant::now()) {
            return None;
        }
        checked.runs += 1;
        if checked.runs.is_multiple_of(2) && !checked.missing.is_empty() {
            return checked.missing.keys().nth(checked.runs / 2 % checked.missing.len()).copied();
        }
        let bundles = view.bundles.all().iter().filter(|(_, bundle)| bundle.store.as_deref() == Some(name));
        let folders: Vec<Folder> = bundles.map(|(key, _)| Some(*key)).chain([None]).collect();
        let turn = u128::from(view.time.0) / REQUEST_INTERVAL.as_millis() % folders.len() as u128;
        folders.get(turn as usize).copied()
    }

    async fn files_in(&self, view: &State, store: &str, folder: Folder) -> Result<Vec<FileRef>, BucketError> {
        let Some(key) = folder else {
            let moved = view.object_stores.moved_files().iter();
            let moved = moved.filter(|(_, file)| file.store == store && file.replaces_copies());
            return Ok(moved.map(|(hash, _)| FileRef::from(*hash)).collect());
        };
        let bundle = self.egress.cluster().edit_bundle(view, key).await.map_err(|error| error.to_string())?;
        Ok(bundle.rows().iter().flat_map(|row| row.files().map(|hash| row.file_in(key, hash))).collect())
    }

    /// Returns the numbers of the listed objects and of the missing ones.
    async fn check(&self, name: &str, folder: Folder) -> Result<(usize, usize), BucketError> {
        let (cluster, before) = (self.egress.cluster(), self.egress.cluster().view());
        let Some(store) = before.object_store(name) else { return Ok((0, 0)) };
        let (bucket, path) =
            (Bucket::open(self.egress.http(), store)?, folder.map_or("files".to_owned(), folder_of));
        let mut missing = self.files_in(&before, name, folder).await?;
        let listed: BTreeSet<String> =
            bucket.sizes(&path).await?.into_iter().map(|(object, _)| format!("{path}/{object}")).collect();
        let key_of =
            |file| before.object_of(file).filter(|(store, _)| *store == name).map(|(_, object)| object.key);
        // A file that has changed its place meanwhile is not missing.
        let stays = |file: FileRef| {
            let now = cluster.view();
            match folder {
                Some(key) => now.bundles.get(key) == before.bundles.get(key),
                None => now.object_stores.moved_file(file.hash) == before.object_stores.moved_file(file.hash),
            }
        };
        missing.retain(|file| key_of(*file).is_some_and(|key| !listed.contains(&key)) && stays(*file));
        if store.read_only {
            // A download also finds a file that the bucket's own cluster has put into a bundle since.
            let mut unreadable = 0;
            for file in missing.into_iter().take(REPAIRS_MAX) {
                unreadable += usize::from(!matches!(cluster.file(file).await, Ok(Some(_))));
            }
            return Ok((listed.len(), unreadable));
        }
        let mut repaired = 0;
        for file in missing.iter().copied().take(REPAIRS_MAX) {
            let (Some(key), Ok(Some(bytes))) = (key_of(file), cluster.file(file).await) else { continue };
            if stays(file) {
                bucket.put(&key, bytes).await?;
                repaired += 1;
                // Its deletion may have come first.
                if folder.is_none()
                    && cluster.view().object_of(file).is_none_or(|(_, object)| object.key != key)
                {
                    bucket.delete(&key).await?;
                }
            }
        }
        Ok((listed.len(), missing.len() - repaired))
    }
}
