//! Reads moved files on demand, for playback, downloads, e-mail and transcripts.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use futures_util::future::BoxFuture;
use tandem_cluster::RemoteFiles;
use tandem_state::Counterpart;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::ObjectId;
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
    fn read(&self, hash: FileHash) -> BoxFuture<'_, Option<Arc<Vec<u8>>>> {
        Box::pin(self.cached_or_downloaded(hash))
    }
}

impl MovedFileReader {
    /// Makes the cluster read moved files from their buckets.
    pub fn install(egress: &Egress) {
        egress.cluster().read_moved_files_with(Arc::new(MovedFileReader {
            egress: egress.clone(),
            cache: Arc::default(),
            downloads: Semaphore::new(DOWNLOADS_MAX),
        }));
    }

    async fn cached_or_downloaded(&self, hash: FileHash) -> Option<Arc<Vec<u8>>> {
        let cached = || lock(&self.cache).get(hash, Instant::now());
        if let Some(bytes) = cached() {
            return Some(bytes);
        }
        let _permit = tokio::time::timeout(TIMEOUT, self.downloads.acquire()).await.ok()?.ok()?;
        if let Some(bytes) = cached() {
            return Some(bytes);
        }
        let bytes = Arc::new(self.download(hash).await?);
        lock(&self.cache).insert(hash, Arc::clone(&bytes), Instant::now());
        tokio::spawn(expire(Arc::clone(&self.cache), hash));
        Some(bytes)
    }

    /// Reports only a failure. The leader's job clears it, because a successful read says nothing about writes.
    async fn download(&self, hash: FileHash) -> Option<Vec<u8>> {
        let view = self.egress.cluster().view();
        let moved = view.object_stores.moved_file(hash)?.clone();
        let store = view.object_store(&moved.store)?.clone();
        drop(view);
        let result = self.file(&store, ObjectId { hash, serial: moved.serial }).await;
        let label = if result.is_ok() { "ok" } else { "error" };
        metrics::counter!("tandem_object_store_downloads_total", "result" => label).increment(1);
        if let Err(error) = &result {
            self.egress
                .report(Counterpart::of::<ObjectStore>(TenantId::PROVIDER, &store.name), Some(&error.text));
        }
        result.ok()
    }

    async fn file(&self, store: &ObjectStore, id: ObjectId) -> Result<Vec<u8>, BucketError> {
        Bucket::open(self.egress.http(), store)?.file(id).await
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
