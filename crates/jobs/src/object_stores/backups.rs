//! Scheduled backups. The leader streams each one to the bucket, reads it back, and only then deletes older ones.

use std::io::{self, Write};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::buckets::{BACKUP_SUFFIX, BACKUPS, Bucket, BucketError, Hasher, Upload};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::CounterpartError;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::{ObjectStoreAction, StoredBackup};
use tandem_state::{ClusterTime, FileHash, TenantId};
use tokio::sync::mpsc;

use super::gauges::Gauges;
use super::{commit, counterpart};
use crate::runner::{Failure, Job};

/// A store's name, and the time of an operator's request. A new request skips the back-off.
type Key = (String, Option<ClusterTime>);

pub(crate) struct Backups {
    egress: Egress,
    gauges: Gauges,
}

impl Job for Backups {
    type Key = Key;
    const NAME: &'static str = "backups";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(60);

    fn keys(&self) -> Vec<Key> {
        let view = self.cluster().view();
        let due = view
            .all_of::<ObjectStore>(TenantId::PROVIDER)
            .filter(|store| view.object_stores.is_backup_due(store, view.time));
        due.filter_map(|store| {
            Some((store.name.clone(), view.object_stores.store_contents(&store.name)?.backup_requested))
        })
        .collect()
    }

    fn may_start<'a>((store, _): &Key, mut running: impl Iterator<Item = &'a Key>) -> bool {
        running.all(|(other, _)| other != store)
    }

    async fn run(&self, (name, _): &Key, _: u32) -> Result<(), RemoteError> {
        let Some(store) = self.cluster().view().object_store(name).cloned() else { return Ok(()) };
        let Err(BucketError { text, .. }) = self.back_up(&store).await else { return Ok(()) };
        let stored = CounterpartError::stored(&text);
        let is_news = self
            .cluster()
            .view()
            .object_stores
            .store_contents(name)
            .is_some_and(|known| known.backup_error != stored);
        if is_news && self.cluster().is_leader() {
            commit(self.cluster(), name, ObjectStoreAction::BackupFailed(stored.to_owned())).await?;
        }
        Err(text.into())
    }

    fn log_failure(&self, (store, _): &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(store, why = failure.error, "a scheduled backup failed; will retry");
        }
    }

    fn report(&self, _: Vec<(&Key, &Failure)>) {
        self.gauges.update(self.cluster());
    }
}

impl Backups {
    pub(crate) fn new(egress: &Egress) -> Backups {
        Backups { egress: egress.clone(), gauges: Gauges::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    async fn back_up(&self, store: &ObjectStore) -> Result<(), BucketError> {
        let bucket = Bucket::open(self.egress.http(), store)?;
        // The listing comes first, so that an unreachable bucket costs no backup.
        let older = bucket.backups().await;
        let older =
            older.inspect_err(|error| self.egress.report(counterpart(&store.name), Some(&error.text)))?;
        let missing = |file| format!("no reachable node has the file {file}");
        self.cluster().fetch_missing_files().await.map_err(missing)?;
        let time = self.cluster().view().time;
        let name = format!("{}{}", time.rfc3339().replace(':', "-"), self.own_suffix());
        let bytes = self.upload(&bucket, store, &format!("{BACKUPS}/{name}")).await?;
        tracing::info!(store = store.name, name, bytes, "backup completed");
        let done = ObjectStoreAction::BackedUp(store.location(), StoredBackup { name, time, bytes });
        commit(self.cluster(), &store.name, done).await?;
        let pruned = self.prune(&bucket, store, older).await;
        Ok(pruned.map_err(|error| format!("cannot delete an old backup: {}", error.text))?)
    }

    /// The end of the names of this cluster's backups.
    fn own_suffix(&self) -> String {
        format!("-{}{BACKUP_SUFFIX}", self.cluster().cluster_id())
    }

    /// Returns the size of the verified object.
    async fn upload(&self, bucket: &Bucket, store: &ObjectStore, key: &str) -> Result<u64, BucketError> {
        let mut upload = Upload::new(bucket, key);
        let result = match self.stream(&mut upload, store).await {
            Ok((hash, bytes)) => bucket.verify(key, hash, bytes).await.map(|()| bytes),
            Err(error) => Err(error),
        };
        if result.is_err() {
            upload.discard().await;
        }
        result
    }

    async fn stream(
        &self,
        upload: &mut Upload<'_>,
        store: &ObjectStore,
    ) -> Result<(FileHash, u64), BucketError> {
        let (sender, mut parts) = mpsc::channel(1);
        let (cluster, passphrase) = (self.cluster().clone(), store.backup_passphrase.clone());
        let writer = tokio::task::spawn_blocking(move || {
            let mut to = PartWriter { sender, part: Vec::new(), hash: Hasher::default(), bytes: 0 };
            cluster.backup(&passphrase.0, &mut to).map(|_| (to.part, to.hash.finish(), to.bytes))
        });
        while let Some(part) = parts.recv().await {
            self.check_leadership()?;
            upload.part(part).await?;
        }
        let written = writer.await.map_err(|error| error.to_string())?;
        let (last, hash, bytes) = written.map_err(|error| error.to_string())?;
        self.check_leadership()?;
        upload.finish(last).await?;
        Ok((hash, bytes))
    }

    /// The next leader makes the backup again, so this one gives up.
    fn check_leadership(&self) -> Result<(), RemoteError> {
        if self.cluster().is_leader() { Ok(()) } else { Err("this node is no longer the leader".into()) }
    }

    /// Deletes this cluster's backups beyond the number to keep, and none that the state lists.
    async fn prune(
        &self,
        bucket: &Bucket,
        store: &ObjectStore,
        mut older: Vec<String>,
    ) -> Result<(), BucketError> {
        let view = self.cluster().view();
        if view.object_store(&store.name) != Some(store) {
            return Ok(());
        }
        let listed = view
            .object_stores
            .store_contents(&store.name)
            .map(|contents| contents.backups.clone())
            .unwrap_or_default();
        let suffix = self.own_suffix();
        older.retain(|name| name.ends_with(&suffix));
        older.truncate((older.len() + 1).saturating_sub(store.backup_keep.into()));
        older.retain(|name| listed.iter().all(|backup| backup.name != *name));
        for name in older {
            bucket.delete(&format!("{BACKUPS}/{name}")).await?;
        }
        Ok(())
    }
}

/// Cuts the backup into parts, and blocks while the upload is slow. The last part, which is never empty, stays here.
struct PartWriter {
    sender: mpsc::Sender<Vec<u8>>,
    part: Vec<u8>,
    hash: Hasher,
    bytes: u64,
}

impl Write for PartWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.part.len() == Upload::PART_BYTES && !bytes.is_empty() {
            // A failure closes the channel, which the next lines detect.
            let _ = self.sender.blocking_send(std::mem::take(&mut self.part));
        }
        if self.sender.is_closed() {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let taken = bytes.get(..Upload::PART_BYTES - self.part.len()).unwrap_or(bytes);
        self.part.extend_from_slice(taken);
        self.hash.update(taken);
        self.bytes += taken.len() as u64;
        Ok(taken.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
