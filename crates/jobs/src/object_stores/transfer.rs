//! Carries out a plan in small batches. Each batch is committed, so a new leader repeats at most one.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use tandem_cluster::Cluster;
use tandem_integrations::buckets::{Bucket, BucketError, file_key};
use tandem_state::FileHash;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::{ObjectId, ObjectStoreAction};
use tokio::time::Instant;

use super::commit;
use super::plan::Plan;

/// The files that are transferred at once. Each is in memory.
const TRANSFERS_MAX: usize = 4;
const DELETIONS_MAX: usize = 16;
/// After this time a pass ends, so that new deletions do not wait for a long backlog.
const PASS_TIME: Duration = Duration::from_secs(30);

/// One pass over the work of a store.
pub(super) struct Pass<'a> {
    cluster: &'a Cluster,
    store: &'a ObjectStore,
    bucket: &'a Bucket,
    started: Instant,
    /// The last error about a single file. Such an error does not end the pass.
    skipped: Option<BucketError>,
}

impl<'a> Pass<'a> {
    pub(super) fn new(cluster: &'a Cluster, store: &'a ObjectStore, bucket: &'a Bucket) -> Pass<'a> {
        Pass { cluster, store, bucket, started: Instant::now(), skipped: None }
    }

    pub(super) async fn run(mut self, plan: &Plan) -> Result<(), BucketError> {
        for ids in plan.deletions.chunks(DELETIONS_MAX) {
            if self.may_continue() {
                self.delete(ids, false).await?;
            }
        }
        for files in plan.uploads.chunks(TRANSFERS_MAX) {
            if self.may_continue() {
                self.upload(files).await?;
            }
        }
        for ids in plan.returns.chunks(TRANSFERS_MAX) {
            if self.may_continue() {
                self.delete(ids, true).await?;
            }
        }
        self.skipped.map_or(Ok(()), Err)
    }

    fn may_continue(&self) -> bool {
        self.started.elapsed() < PASS_TIME
            && self.cluster.is_leader()
            && self.cluster.view().object_store(&self.store.name) == Some(self.store)
    }

    async fn upload(&mut self, files: &[FileHash]) -> Result<(), BucketError> {
        commit(self.cluster, &self.store.name, ObjectStoreAction::Upload(files.to_vec())).await?;
        let ids: Vec<ObjectId> = files.iter().filter_map(|hash| self.announced(*hash)).collect();
        let results = join_all(ids.iter().map(|id| self.upload_one(*id))).await;
        let verified: BTreeMap<ObjectId, u64> = results.iter().flatten().copied().collect();
        if !verified.is_empty() {
            commit(
                self.cluster,
                &self.store.name,
                ObjectStoreAction::Verified(self.store.location(), verified),
            )
            .await?;
        }
        for id in ids {
            // Another leader has deleted the object meanwhile, and this upload may have created it again.
            if self
                .cluster
                .view()
                .object_stores
                .moved_files()
                .get(&id.hash)
                .is_none_or(|row| row.serial != id.serial)
            {
                self.bucket.delete(&file_key(id)).await?;
            }
        }
        self.check(results.into_iter().filter_map(Result::err).collect())
    }

    /// The object of an upload that the state has accepted.
    fn announced(&self, hash: FileHash) -> Option<ObjectId> {
        let view = self.cluster.view();
        let row = view.object_stores.moved_files().get(&hash)?;
        let is_open = row.store == self.store.name && row.bytes.is_none() && !row.is_released;
        is_open.then_some(ObjectId { hash, serial: row.serial })
    }

    async fn upload_one(&self, id: ObjectId) -> Result<(ObjectId, u64), BucketError> {
        let missing = || BucketError::of_one_object(format!("no reachable node has the file {}", id.hash));
        let bytes = self.cluster.file(id.hash).await.ok().flatten().ok_or_else(missing)?;
        let (key, length) = (file_key(id), bytes.len() as u64);
        self.bucket.put(&key, bytes).await?;
        self.bucket.verify(&key, id.hash, length).await?;
        Ok((id, length))
    }

    async fn delete(&mut self, ids: &[ObjectId], is_used: bool) -> Result<(), BucketError> {
        let results = join_all(ids.iter().map(|id| self.delete_one(*id, is_used))).await;
        let deleted: Vec<ObjectId> = results.iter().flatten().copied().collect();
        if !deleted.is_empty() {
            commit(self.cluster, &self.store.name, ObjectStoreAction::Deleted(deleted)).await?;
        }
        self.check(results.into_iter().filter_map(Result::err).collect())
    }

    async fn delete_one(&self, id: ObjectId, is_used: bool) -> Result<ObjectId, BucketError> {
        if is_used {
            self.bring_back(id).await?;
        }
        self.bucket.delete(&file_key(id)).await?;
        Ok(id)
    }

    /// Stores the file on two nodes. A former leader may have done so already, and deleted the object.
    async fn bring_back(&self, id: ObjectId) -> Result<(), BucketError> {
        let bytes = match self.bucket.file(id).await {
            Err(error) if error.is_about_one_object => {
                self.cluster.file(id.hash).await.ok().flatten().ok_or(error)?
            }
            result => result?,
        };
        let stored = self.cluster.store_file(bytes).await;
        Ok(stored.map(drop).map_err(|error| format!("a file cannot return to the nodes: {error}"))?)
    }

    fn check(&mut self, errors: Vec<BucketError>) -> Result<(), BucketError> {
        for error in errors {
            if !error.is_about_one_object {
                return Err(error);
            }
            self.skipped = Some(error);
        }
        Ok(())
    }
}
