//! Scheduled backups. The leader streams each one to the bucket, reads it back, and only then deletes older ones.
//! A backup reuses the pieces of the one before it (decision 0162).

mod checks;
mod shelf;

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::{Cluster, PieceName, Pieces};
use tandem_integrations::buckets::{BucketError, Hasher, Upload};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::CounterpartError;
use tandem_state::config::ObjectStore;
use tandem_state::object_store::backup_names::backup_name;
use tandem_state::object_store::{ObjectStoreAction, StoredBackup};
use tandem_state::{ClusterTime, FileHash, TenantId};
use tokio::sync::mpsc;

use super::gauges::Gauges;
use super::{commit, counterpart};
use crate::runner::{Failure, Job};
pub(crate) use checks::BackupChecks;
use shelf::{Shelf, backup_key, piece_key};

/// A store's name, and the time of an operator's request. A new request skips the back-off.
type Key = (String, Option<ClusterTime>);

/// A piece that is dated further ahead is from before cluster time was set back.
const PRUNING_MAX_MS: u64 = 86_400_000;
const NOT_LEADER: &str = "this node is no longer the leader";

pub(crate) struct Backups {
    egress: Egress,
    gauges: Gauges,
    /// The pieces of each store's failed attempts, which the next one need not upload.
    unfinished: Mutex<BTreeMap<String, Pieces>>,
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
            .filter(|store| view.object_stores.is_backup_due(store, &view));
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

    fn stand_by(&self) {
        self.unfinished().clear();
    }
}

impl Backups {
    pub(crate) fn new(egress: &Egress) -> Backups {
        Backups { egress: egress.clone(), gauges: Gauges::default(), unfinished: Mutex::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    fn unfinished(&self) -> MutexGuard<'_, BTreeMap<String, Pieces>> {
        self.unfinished.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn back_up(&self, store: &ObjectStore) -> Result<(), BucketError> {
        let shelf = Shelf::open(&self.egress, store)?;
        // The listing comes first, so that an unreachable bucket costs no backup.
        let older = shelf.backups().await;
        let older =
            older.inspect_err(|error| self.egress.report(counterpart(&store.name), Some(&error.text)))?;
        let mut known = shelf.reusable_pieces(older.last(), store).await?;
        known.append(self.unfinished().get(&store.name).cloned().unwrap_or_default());
        known.retain_stored(&shelf.intact_pieces().await?);
        let (cluster, view) = (self.cluster(), self.cluster().view());
        let (time, name) = (view.time, backup_name(&view, cluster.cluster_id(), cluster.generation()));
        drop(view);
        let bytes = self.upload(&shelf, store, &name, known).await?;
        self.unfinished().remove(&store.name);
        tracing::info!(store = store.name, name, bytes, "backup completed");
        let done = ObjectStoreAction::BackedUp(store.location(), StoredBackup { name, time, bytes });
        commit(self.cluster(), &store.name, done).await?;
        let pruned = self.prune(&shelf, store, older, time).await;
        Ok(pruned.map_err(|error| format!("cannot delete an old backup: {}", error.text))?)
    }

    /// Returns the size of the verified backup, with its pieces.
    async fn upload(
        &self,
        shelf: &Shelf,
        store: &ObjectStore,
        name: &str,
        known: Pieces,
    ) -> Result<u64, BucketError> {
        let key = backup_key(name);
        let mut upload = Upload::new(&shelf.bucket, &key);
        let verified = async {
            let Written { hash, bytes, pieces } = self.stream(&mut upload, shelf, store, known).await?;
            shelf.bucket.verify(&key, hash, bytes).await?;
            // A former leader may have pruned before this backup's list was there.
            let intact = shelf.intact_pieces().await?;
            match pieces.names().find(|piece| !intact.contains_key(piece)) {
                Some(piece) => {
                    Err(BucketError::from(format!("the piece {piece} has gone during the backup")))
                }
                None => Ok(bytes + pieces.bytes()),
            }
        };
        let result = verified.await;
        if result.is_err() {
            upload.discard().await;
        }
        result
    }

    async fn stream(
        &self,
        upload: &mut Upload<'_>,
        shelf: &Shelf,
        store: &ObjectStore,
        mut known: Pieces,
    ) -> Result<Written, BucketError> {
        let (sender, mut parts) = mpsc::channel(1);
        let (cluster, passphrase, bucket) =
            (self.cluster().clone(), store.backup_passphrase.clone(), shelf.blocking());
        let writer = tokio::task::spawn_blocking(move || {
            let mut to =
                PartWriter { sender: sender.clone(), part: Vec::new(), hash: Hasher::default(), bytes: 0 };
            let mut put = |name: &PieceName, bytes: Vec<u8>| {
                if sender.is_closed() || !cluster.is_leader() {
                    return Err(io::Error::other(NOT_LEADER));
                }
                metrics::counter!("tandem_backup_uploaded_bytes_total").increment(bytes.len() as u64);
                bucket.put_verified(&piece_key(name), name.hash, bytes)
            };
            let pieces = cluster.incremental_backup(&passphrase.0, &mut known, &mut put, &mut to);
            (
                known,
                pieces.map(|pieces| (to.part, Written { hash: to.hash.finish(), bytes: to.bytes, pieces })),
            )
        });
        let mut sent = Ok(());
        while sent.is_ok()
            && let Some(part) = parts.recv().await
        {
            sent = async { upload.part(self.check_leadership().map(|()| part)?).await }.await;
        }
        drop(parts);
        let (known, written) = writer.await.map_err(|error| error.to_string())?;
        self.unfinished().insert(store.name.clone(), known);
        sent?;
        let (last, written) = written.map_err(|error| error.to_string())?;
        self.check_leadership()?;
        upload.finish(last).await?;
        metrics::counter!("tandem_backup_uploaded_bytes_total").increment(written.bytes);
        Ok(written)
    }

    /// The next leader makes the backup again, so this one gives up.
    fn check_leadership(&self) -> Result<(), RemoteError> {
        if self.cluster().is_leader() { Ok(()) } else { Err(NOT_LEADER.into()) }
    }

    /// Deletes this cluster's backups beyond the number to keep, and none that the state lists. Then deletes the
    /// pieces from before `time` that no backup needs.
    async fn prune(
        &self,
        shelf: &Shelf,
        store: &ObjectStore,
        mut older: Vec<String>,
        time: ClusterTime,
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
        older.truncate((older.len() + 1).saturating_sub(store.backup_keep.into()));
        older.retain(|name| listed.iter().all(|backup| backup.name != *name));
        for name in older {
            shelf.bucket.delete(&backup_key(&name)).await?;
        }
        shelf.delete_spare_pieces(time..=view.time.plus_ms(PRUNING_MAX_MS)).await
    }
}

/// A backup's own object, and the pieces that it needs.
struct Written {
    hash: FileHash,
    bytes: u64,
    pieces: Pieces,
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
