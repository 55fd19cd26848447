//! Reads moved files on demand, for playback, downloads, e-mail and transcripts.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::future::BoxFuture;
use tandem_cluster::RemoteFiles;
use tandem_state::Counterpart;
use tandem_state::bundles::FileRef;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::StoredObject;
use tandem_state::{FileHash, TenantId};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::cache::Cache;
use super::{Bucket, BucketError, TIMEOUT};
use crate::Egress;

/// The downloads that a node runs at once. Each is in memory until it is verified.
const DOWNLOADS_MAX: usize = 8;

/// A node's reader of moved files.
pub struct MovedFileReader {
    egress: Egress,
    cache: Arc<Mutex<Cache>>,
    downloads: Semaphore,
}

impl RemoteFiles for MovedFileReader {
    fn read(&self, file: FileRef) -> BoxFuture<'_, Option<Arc<Vec<u8>>>> {
        Box::pin(self.cached_or_downloaded(file))
    }
}

impl MovedFileReader {
    /// Makes the cluster read moved files and segments from their buckets.
    pub fn install(egress: &Egress) {
        let objects = super::HistoryObjects::of(egress);
        egress.cluster().archive().connect(egress.cluster().node_id(), Arc::new(objects));
        egress.cluster().read_moved_files_with(Arc::new(MovedFileReader {
            egress: egress.clone(),
            cache: Arc::default(),
            downloads: Semaphore::new(DOWNLOADS_MAX),
        }));
    }

    async fn cached_or_downloaded(&self, file: FileRef) -> Option<Arc<Vec<u8>>> {
        let hash = file.hash;
        let cached = || lock(&self.cache).get(hash, Instant::now());
        if let Some(bytes) = cached() {
            return Some(bytes);
        }
        let _permit = tokio::time::timeout(TIMEOUT, self.downloads.acquire()).await.ok()?.ok()?;
        if let Some(bytes) = cached() {
            return Some(bytes);
        }
        let bytes = Arc::new(self.download(file).await?);
        lock(&self.cache).insert(hash, Arc::clone(&bytes), Instant::now());
        tokio::spawn(expire(Arc::clone(&self.cache), hash));
        Some(bytes)
    }

    /// Reports only a failure. The leader's job clears it, because a successful read says nothing about writes.
    async fn download(&self, file: FileRef) -> Option<Vec<u8>> {
        let view = self.egress.cluster().view();
        let (store, object) = view.object_of(file)?;
        let store = view.object_store(store)?.clone();
        drop(view);
        let mut result = self.file(&store, object).await;
        if file.bundle.is_none()
            && result.as_ref().is_err_and(|error| error.is_about_one_object)
            && let Some(later) = self.later_object_of(file.hash).await
        {
            result = self.file(&store, later).await.or(result);
        }
        let label = if result.is_ok() { "ok" } else { "error" };
        metrics::counter!("tandem_object_store_downloads_total", "result" => label).increment(1);
        if let Err(error) = &result {
            self.egress
                .report(Counterpart::of::<ObjectStore>(TenantId::PROVIDER, &store.name), Some(&error.text));
        }
        result.ok()
    }

    async fn later_object_of(&self, hash: FileHash) -> Option<StoredObject> {
        let view = self.egress.cluster().view();
        tokio::task::spawn_blocking(move || view.later_object_of(hash)).await.ok()?
    }

    async fn file(&self, store: &ObjectStore, object: StoredObject) -> Result<Vec<u8>, BucketError> {
        Bucket::open(self.egress.http(), store)?.file(object).await
    }
}

async fn expire(cache: Arc<Mutex<Cache>>, hash: FileHash) {
    let next_check = || lock(&cache).expire(hash, Instant::now());
    while let Some(until) = next_check() {
        tokio::time::sleep_until(until).await;
    }
}

fn lock(cache: &Mutex<Cache>) -> MutexGuard<'_, Cache> {
    cache.lock().unwrap_or_else(PoisonError::into_inner)
}
